// dgate-cli completion in each supported shell.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { promisify } from 'node:util';
import { cli } from '../lib/cli.mjs';
import { BIN, Gateway, until, withGateway, withUpstream } from '../lib/gateway.mjs';

let gateway;
const env = () => ({ PATH: `${BIN}:${process.env.PATH}`, HOME: gateway.dir, TERM: 'xterm', LC_ALL: 'C.UTF-8', DGATE_ADMIN_API: gateway.adminUrl });
const shell = async (file, ...args) => (await promisify(execFile)(file, args, { env: env(), cwd: gateway.dir })).stdout;
const candidates = async (url, words, options) => (await cli(url, ['--complete', ...words], options)).stdout.split('\n').map((line) => line.split('\t')[0]).filter((name) => name !== '');
// Completion omits what the server does not return within 300 ms. That happens on a busy machine, so this retries.
const eventually = (check) => until('the completion is right', () => check().then(() => true), 30000);

before(async () => {
    gateway = new Gateway({ workers: 1 });
    await gateway.start();
    await gateway.put('namespace', { name: 'shop' });
    await gateway.put('service', { name: 'users', namespace: 'shop', urls: ['http://h'] });
    await gateway.put('service', { name: 'a $(x)', urls: ['http://h'] });
    await gateway.put('collection', { name: 'notes' });
    await gateway.module('greet', 'export const requestHandler = () => {};');
    await gateway.put('route', { name: 'greet', paths: ['/greet'], methods: ['GET'], modules: ['greet'] });
    await gateway.admin('PUT', '/api/v1/document/one?collection=notes', 1);
    writeFileSync(join(gateway.dir, 'hello.ts'), '');
});
after(() => gateway?.remove());

test('completion candidates', async () => {
    for (const [line, expected] of [
        ['ro', ['route', 'rollback']],
        ['st', ['stats', 'status']],
        ['rt cr', ['create']],
        ['service get ', ['a $(x)']],
        ['-n shop service get ', ['users']],
        ['service get -n shop ', ['users']],
        ['service delete -n ', ['default', 'shop']],
        ['service get -n shop users ', []],
        ['route create r -n shop --service ', ['users']],
        ['route create r -n shop service=', ['service=users']],
        ['route create r strip', ['stripPath=']],
        ['route create r --strip', ['--stripPath']],
        ['route create r stripPath=', ['stripPath=true', 'stripPath=false']],
        ['service create s balance=l', ['balance=least_conn']],
        ['service create s --balance h', ['hash']],
        ['document get -c notes ', ['one']],
        ['document get -c ', ['notes']],
        ['module create m -f ', [':files']],
        ['module create m payload@=', [':files']],
        ['-o ', ['table', 'wide', 'json', 'yaml', 'name']],
        ['context ', ['ls', 'use', 'add', 'rm']],
        ['logs ', ['greet']],
        ['logs --level ', ['debug', 'info', 'warn', 'error']],
        ['logs --route ', ['greet']],
        ['events ', ['logs', 'changes']],
        ['nonsense ', []],
    ])
        await eventually(async () => assert.deepEqual(await candidates(gateway.adminUrl, line.split(' ')), expected, line));
});

test('completion never waits for a server or prompts', async () => {
    await withUpstream(() => {}, async (url) => { // never responds
        const begun = process.hrtime.bigint();
        let found;
        const completion = candidates(url, ['service', 'get', '']).then((names) => (found = names));
        assert.deepEqual(await Promise.race([completion, until('it gives up', () => found)]), []);
        const ms = Number(process.hrtime.bigint() - begun) / 1e6;
        assert.ok(ms >= 250, `${ms} ms`);
    });
    await withGateway({ workers: 1, admin: { auth_method: 'basic', basic_auth: { users: [{ username: 'ada', password: 'b' }] } } }, async ({ adminUrl }) => {
        await eventually(async () => assert.deepEqual(await candidates(adminUrl, ['-a', 'ada:b', 'namespace', 'get', '']), ['default']));
        const { stdout, status } = await cli(adminUrl, ['--complete', '-a', 'ada', 'namespace', 'get', ''], { terminal: true });
        assert.deepEqual([stdout, status], ['', 0]);
    });
});

test('bash', async () => {
    const script = `. <(dgate-cli completion bash)
try() { COMP_WORDS=("$@"); COMP_CWORD=$((\${#COMP_WORDS[@]} - 1)); COMPREPLY=(); _dgate_cli 2>/dev/null; echo "\${COMPREPLY[*]}"; }
try dgate-cli route cr
try dgate-cli service get ''
try dgate-cli -n shop route create r service = u
try dgate-cli -n shop route create r service =
try dgate-cli module create m payload @= hel
try dgate-cli nonsense ''`;
    await eventually(async () => assert.equal(await shell('bash', '-c', script), 'create\na\\ \\$\\(x\\)\nusers\nusers\nhello.ts\n\n'));
});

test('fish', async () => {
    const script = ['rou', 'service get ', '-n shop route create r service=', 'module create m -f hel'].map((line) => `complete -C 'dgate-cli ${line}'`).join('; ');
    await eventually(async () => assert.deepEqual((await shell('fish', '-c', `dgate-cli completion fish | source; ${script}`)).split('\n').map((line) => line.split('\t')[0]), ['route', 'a $(x)', 'service=users', 'hello.ts', '']));
});

test('zsh', async () => {
    const typed = `zmodload zsh/zpty
zpty z zsh -f -i
zpty -w z "PS1='> '; autoload -U compinit; compinit -u -D; source <(dgate-cli completion zsh); print rea''dy"
zpty -r z shown '*ready*'
zpty -w -n z $'dgate-cli -n shop rou\\tcre\\tr service=u\\t'
zpty -r z shown '*service=users*'
zpty -w -n z $'\\C-udgate-cli service get a\\t'
zpty -r z shown2 '*x??*'
print -r -- "$shown2"
zpty -d z`;
    await eventually(async () => assert.match(await shell('timeout', '10', 'zsh', '-f', '-c', typed), /service get a\\ \\\$\\\(x\\\)/));
});

test('other shells', async () => {
    const { status, stderr } = await cli(gateway.adminUrl, 'completion csh');
    assert.equal(status, 2);
    assert.match(stderr, /unsupported shell csh; expected bash, zsh or fish/);
});
