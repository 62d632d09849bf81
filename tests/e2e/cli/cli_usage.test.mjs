// Usage errors: their text, their exit status, and which of two comes first. The reference has the help texts.
import assert from 'node:assert/strict';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';

// The address is invalid, so no command can send a request.
const run = (line) => cli('ftp://', line, { env: { DOCKER_HOST: 'invalid' } });
const ADDRESS = /DGATE_ADMIN_API/;

async function assertRejected(line, message) {
    const { status, stdout, stderr } = await run(line);
    assert.deepEqual([status, stdout], [2, ''], `${line}: ${stderr}`);
    assert.match(stderr.split('\n')[0], message, line);
}

test('each command and action has help, and rejects a wrong option before its operands', async () => {
    const all = [...(await run('--describe')).stdout.matchAll(/^program\t\S+ ([^\t]+)/gm)].map(([, name]) => name);
    // The kinds share their actions, so one kind stands for all.
    const commands = new Map(all.filter((name) => !all.includes(`${name} list`)).map((name) => [name.replace(/^\S+ /, 'KIND '), name]));
    assert.ok(commands.has('apply') && commands.has('KIND explain'));
    for (const name of commands.values()) {
        const { status, stdout, stderr } = await run(`${name} --help -Z`);
        assert.deepEqual([status, stderr], [0, ''], name);
        const command = name === 'dev' ? 'dgate-cli dev' : `dgate ${name}`; // "dgate dev" is another command
        assert.ok(stdout.includes(command), stdout);
        await assertRejected(`${name} a b c d -Z --help`, new RegExp(`^${command}: unknown option -Z \\(allowed: .*--admin`));
    }
});

test('a surplus operand is named before the address is checked', async () => {
    for (const line of [
        'apply', 'backup a', 'completion a', 'context ls', 'context use a', 'credential a', 'dev a', 'dev -f a', 'docker', 'doctor', 'encryption',
        'expand a', 'export', 'failures a', 'failures --unmatched', 'health', 'history route a', 'import a', 'import nginx a', 'login ftp://',
        'logout', 'profile -o yaml', 'restore a', 'revert a', 'rollback', 'route explain a', 'schema a', 'service health a', 'stats route a',
        'status', 'top route', 'trace a -o yaml', 'usage --reset', 'version',
    ]) await assertRejected(`${line} surplus`, /^dgate-cli: unexpected argument 'surplus'; usage: (dgate|dgate-cli(?= dev)) /);
});

test('the first error ends the command', async () => {
    for (const [line, message] of [
        ['export a --set', /--set takes a value: --set NAME/],
        ['doctor a --strict=1', /--strict takes no value/],
        ['history -Z --limit 0', /unknown option -Z/],
        ['history --limit 0 --limit 1 -Z', /--limit takes a whole number from 1 to 1000, not 0/],
        ['logs --limit 1001 --help', /from 1 to 1000,/],
        ['stats --seconds 0', /from 1 to 60,/],
        ['top --seconds 61', /from 1 to 60,/],
        ['profile --seconds x', /from 1 to 60,/],
        ['trace --count 21', /from 1 to 20,/],
        ['apply --max-deletes -1', /from 0 to 1000000000,/],
        ['apply --watch x -Z', /--watch: expected a duration/],
        ['diff --adopt --take-over -Z', /--adopt is given twice/],
        ['plan --take-over --adopt', /--adopt is given twice/],
        ['plan --fail-on x -Z', /allowed: guard, change/],
        ['plan --from a --prune', /--from compares two files/],
        ['expand -f a -f b -Z', /--file is given twice/],
        ['credential --revoke a --revoke b -Z', /--revoke is given twice/],
        ['credential --list --user a', /--list takes only --caller/],
        ['import --route-order x -Z', /--route-order: expected/],
        ['import --issuer a', /--issuer needs --audience/],
        ['route explain -H x -Z', /--header: expected/],
        ['history a b c', /unknown resource kind a/],
        ['stats a b c', /expected server, .* not a/],
        ['top server b', /expected namespace, .* not server/],
        ['events -o yaml', /only text output/],
        ['usage --reset', /--reset needs --quota and --caller/],
        ['change-password a b', /do not pass a password/],
        ['hash-password a b', /do not pass a password/],
        ['backup', /missing file name/],
        ['cluster restore', /missing backup file/],
        ['completion', /missing shell/],
        ['credential', /missing collection/],
        ['import', /missing file/],
        ['revert', /missing revision/],
        ['rollback', /missing --to REVISION/],
        ['route explain', /missing URL/],
        ['rollback --to 0', ADDRESS],
        ['cluster a b c', ADDRESS],
        ['route get a b', ADDRESS],
    ]) await assertRejected(line, message);
});

test('only some commands check the operands before --help', async () => {
    for (const [name, expected] of [['status', 0], ['apply', 0], ['export', 2], ['history', 2]]) {
        const { status, stdout } = await run(`${name} a --help`);
        assert.equal(status, expected, name);
        assert.ok(stdout.includes(`dgate ${name}`), stdout);
    }
});
