// How secrets get in: from a pipe, a watched file or a variable, without being shown.
import assert from 'node:assert/strict';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { temporaryDirectory, until, withGateway } from '../lib/gateway.mjs';

async function serveSecret(gateway) {
    await gateway.module('show', 'import { getSecret } from "dgate/state"; export const requestHandler = () => new Response(getSecret("key"));');
    await gateway.put('route', { name: 'show', paths: ['/'], methods: ['GET'], modules: ['show'] });
    return async () => (await gateway.proxy('/')).text;
}

test('a final newline warns, and --trim removes it', () => withGateway({ workers: 1 }, async (gateway) => {
    const value = await serveSecret(gateway);
    for (const [input, flag, stored, warns] of [['abc\n', '', 'abc\n', true], ['abc', '', 'abc', false], ['a\nb\n', '', 'a\nb\n', false], ['abc\n', '--trim', 'abc', false], ['abc\r\n', '--trim', 'abc', false]]) {
        const { status, stderr } = await cli(gateway.adminUrl, `secret create key data@=- ${flag}`, { input });
        assert.deepEqual([status, await value(), /ends with a newline/.test(stderr)], [0, stored, warns]);
    }
    assert.equal((await cli(gateway.adminUrl, 'route list --trim')).status, 2);
}));

test('a byte-order mark is no part of a secret, and UTF-16 is rejected', () => withGateway({ workers: 1 }, async (gateway) => {
    const create = (input) => cli(gateway.adminUrl, 'secret create key data@=-', { input });
    const value = await serveSecret(gateway);
    assert.equal((await create('\ufeffabc')).status, 0);
    assert.equal(await value(), 'abc');
    const wide = await create(Buffer.from('xyz', 'utf16le'));
    assert.equal(wide.status, 2);
    assert.match(wide.stderr, /line 1 column 2: not UTF-8; save it as UTF-8/);
}));

test('the server watches dataFile; the admin API cannot name a file', () => {
    const dir = temporaryDirectory();
    const dataFile = join(dir, 'key');
    const replace = (text) => {
        writeFileSync(`${dataFile}.new`, text);
        renameSync(`${dataFile}.new`, dataFile);
    };
    replace('first\n');
    return withGateway({ workers: 1, proxy: { init_resources: { secrets: [{ name: 'key', dataFile }] } } }, async (gateway) => {
        const value = await serveSecret(gateway);
        const failure = async () => (await gateway.admin('GET', '/api/v1/attention')).json.data.find((f) => f.job === 'file_watch');
        assert.equal(await value(), 'first');
        replace('');
        assert.match((await until('doctor reports the file', failure)).message, /secret default\/key keeps its value.*is empty/);
        assert.equal(await value(), 'first');
        replace('second\n');
        await until('the new value is served', async () => await value() === 'second');
        assert.equal(await failure(), undefined);
        assert.doesNotMatch(gateway.log, /first|second\b/);

        for (const [method, path, body] of [['PUT', 'secret', { name: 'other', dataFile }], ['POST', 'apply', { secrets: [{ name: 'other', data_file: dataFile }] }]]) {
            assert.match((await gateway.admin(method, `/api/v1/${path}`, body)).text, /dataFile: (unknown field|only a configuration file can name a file)/);
        }
        writeFileSync(join(dir, 'local'), 'third\n');
        writeFileSync(join(dir, 'secrets.yaml'), 'secrets: [{ name: key, dataFile: local }]');
        assert.equal((await cli(gateway.adminUrl, ['apply', '-f', join(dir, 'secrets.yaml')])).status, 0);
        assert.equal(await value(), 'third');
    });
});

test('plans hide old and new credentials, but no other variables', () => withGateway({ workers: 1 }, async (gateway) => {
    const file = (set) => JSON.stringify({
        services: [{ name: 'api', urls: ['http://127.0.0.1:${PORT}', 'http://127.0.0.1:1/${HOOK_TOKEN_PROD}'] }],
        routes: [{ name: 'api', paths: ['/'], methods: ['GET'], service: 'api', policies: { headers: { request: { set } } } }],
    });
    const input = file({ Authorization: 'Bearer ${A}', 'X-Account': '${A}', 'X-Plain': 'shown' });
    const env = (n) => ({ A: `a${n}-4f9a1c77e2`, HOOK_TOKEN_PROD: `h${n}-4f9a1c77e2`, PORT: `400${n}` });
    assert.equal((await cli(gateway.adminUrl, 'apply -f -', { input, env: env(1) })).status, 0);
    for (const [command, n] of [['diff', 2], ['diff -o json', 2], ['apply --dry-run', 2], ['apply', 2], ['apply -o yaml', 3]]) {
        const { stdout, stderr } = await cli(gateway.adminUrl, `${command} -f -`, { input, env: env(n) });
        assert.doesNotMatch(stdout + stderr, /4f9a1c77e2/, command);
        assert.match(stdout, /Authorization.*hidden, changed/, command);
        assert.ok(stdout.includes(`127.0.0.1:400${n}`), stdout);
    }
    const removal = await cli(gateway.adminUrl, 'diff -f -', { input: file({ 'X-Account': '${A}' }), env: env(3) });
    assert.match(removal.stdout, /Authorization/);
    assert.doesNotMatch(removal.stdout, /4f9a1c77e2/);
}));
