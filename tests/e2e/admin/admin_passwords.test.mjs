// Admin API authentication: hashed and plain passwords, failed logins, and hash-password.
import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { until, withGateway } from '../lib/gateway.mjs';

const BCRYPT = '$2y$05$abcdefghijklmnopqrstuu7nFISH/8YdwlXD3lw69A4iBUf6fvWAW'; // as htpasswd -B writes it
const as = (user, password) => ({ headers: { Authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` } });

test('hashes can replace passwords, and failed logins are logged and throttled', async () => {
    const made = await cli('', 'hash-password', { input: 'p:ässword one\n' });
    assert.equal(made.status, 0, made.stderr);
    assert.match(made.stdout, /^\$y\$\S{70,}\n$/);
    const users = [
        { username: 'ann', password: made.stdout.trim() },
        { username: 'bob', password: BCRYPT },
        { username: 'carl', password: 'plain' },
        { username: 'dora', password: '$y$cut' },
    ];
    await withGateway({ workers: 1, admin: { auth_method: 'basic', basic_auth: { users } } }, async (gateway) => {
        const statusOf = async (user, password) => (await gateway.admin('GET', '/changelog', undefined, as(user, password))).status;
        assert.deepEqual(await Promise.all([statusOf('ann', 'p:ässword one'), statusOf('bob', 'Hello world!'), statusOf('carl', 'plain'), statusOf('dora', '$y$cut')]), [200, 200, 200, 200]);
        await gateway.logged(/warn .*users\[2\]\.password: is in plain text: replace it with the output of dgate hash-password/);
        await gateway.logged(/warn .*users\[3\]\.password: looks like a hash but is malformed/);
        assert.doesNotMatch(gateway.log, /users\[[01]\]\.password/);

        assert.equal(await statusOf('ann', 'p:ässword two'), 401);
        assert.equal(await statusOf('ann', made.stdout.trim()), 401); // the hash is not accepted as the password
        assert.equal(await statusOf('no\none', 'x'), 401);
        await until('they are logged', () => /failed login as "ann" from 127\.0\.0\.1, 2 so far/.test(gateway.log) && /as "no\\u000aone"/.test(gateway.log));

        // Failed attempts queue, and are rejected when they would wait too long. Other clients do not wait.
        const leaving = new AbortController();
        setMaxListeners(0, leaving.signal);
        const guess = (i) => gateway.admin('GET', '/changelog', undefined, { ...as('ann', `guess ${i}`), signal: leaving.signal });
        const guesses = Array.from({ length: 200 }, (_, i) => guess(i).then(({ status }) => status, () => 0));
        assert.equal(await statusOf('ann', 'p:ässword one'), 200);
        assert.equal((await gateway.proxy('/nothing')).status, 404);
        await Promise.any(guesses.map(async (response) => assert.equal(await response, 429)));
        leaving.abort();
        assert.equal(await statusOf('bob', 'Hello world!'), 200);
    });
});

test('hash-password reads one password, and prompts twice without echo on a terminal', async () => {
    const typed = await cli('', 'hash-password', { terminal: true, input: 'secret one\nsecret one\n' });
    assert.equal(typed.status, 0, typed.stdout);
    assert.match(typed.stdout, /^password: \r\nconfirm password: \r\n\$y\$\S+\r\n$/);
    const two = await cli('', 'hash-password', { terminal: true, input: 'secret one\nsecret two\n' });
    assert.equal(two.status, 2);
    assert.match(two.stdout, /the passwords do not match/);
    for (const [args, input, message] of [
        ['hash-password', '\n', /a password must have 1 to 511 bytes/],
        ['hash-password', `${'x'.repeat(512)}\n`, /a password must have 1 to 511 bytes/],
        ['hash-password', 'a\tb\n', /control characters/],
        ['hash-password secret', '', /do not pass a password on the command line/],
    ]) {
        const { status, stdout, stderr } = await cli('', args, { input });
        assert.equal(status, 2, args);
        assert.equal(stdout, '');
        assert.match(stderr, message);
    }
    assert.equal((await cli('', 'hash-password', { input: '' })).status, 2);
});
