// Configurations and modules as people save and type them, and guards that must not vanish with them.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { BIN, SERVER, request, temporaryDirectory, until, withGateway } from '../lib/gateway.mjs';

const dir = temporaryDirectory();
test.after(() => rmSync(dir, { recursive: true, force: true }));

const run = (program, args) => spawnSync(program, args, { encoding: 'utf8', cwd: dir, timeout: 60000 });

function check(name, bytes) {
    writeFileSync(join(dir, name), bytes);
    const { status, stdout, stderr } = run(SERVER, ['--check', '-c', name]);
    return { status, text: stdout + stderr };
}

const memory = 'storage: {type: memory}\n';

test('files in other encodings, with other spellings, are read or their cause is named', () => {
    const utf16 = Buffer.concat([Buffer.from([0xff, 0xfe]), Buffer.from(memory, 'utf16le')]);
    const services = (more) => `${memory}proxy: {init_resources: {services: [{name: a, urls: ["http://127.0.0.1:1"], ${more}}]}}\n`;
    const rows = [
        ['a.yaml', `\ufeff${memory}`, /ok/],
        ['a.json', '\ufeff{"storage": {"type": "memory"}}', /ok/],
        ['a.json', '{"storage": {"type": "memory"}, "proxy": {"global_headers": {"X-Mood": "\\ud83d\\ude00"}}}', /ok/],
        ['a.yaml', 'storage: {type: memory}\r\nproxy: {allowList: [10.0.0.0/8]}\r\n', /ok/],
        ['a.yaml', utf16, /a\.yaml:1: not UTF-8; save it as UTF-8/],
        ['a.yaml', 'storage:\n\ttype: memory\n', /a\.yaml:2: tab in indentation: use spaces/],
        ['a.yaml', `${memory}proxy: {port: \${PORT:-8080}}\n`, /a\.yaml:2: \$\{\.\.\.\} within \{\} or \[\] needs quotes/],
        ['a.yaml', 'storage:\n  type: file\n  dir: "C:\\new\\temp"\n', /a\.yaml:3: storage\.dir: must not contain control characters/],
        ['a.yaml', 'storage:\n  type: file\n  dir: "C:\\dgate"\n', /a\.yaml:3: .*a backslash is written \\\\/],
        ['a.yaml', `${memory}proxy:\n  allowlist: [10.0.0.0/8]\n`, /a\.yaml:3: proxy\.allowlist: unknown key; did you mean allow_list/],
        ['a.yaml', `${memory}admin:\n  colour: red\n`, /a\.yaml:3: admin\.colour: unknown key/],
        ['a.yaml', services('requestTimeout: 5000'), /services\[0\]\.requestTimeout: 5000 is 5 µs: write "5s"/],
        ['a.yaml', services('request_timeout_ms: 5000'), /ok/],
        ['a.yaml', services('requestTimeout: 5000000000'), /ok/],
    ];
    for (const [name, bytes, expected] of rows) {
        const { status, text } = check(name, bytes);
        assert.match(text, expected);
        assert.equal(status, expected.source === 'ok' ? 0 : 1, text);
    }
});

test('a file without keys is refused, {} stands for the defaults', () => {
    for (const text of ['', '\n \n', '# all gone\n']) {
        const empty = check('empty.yaml', text);
        assert.equal(empty.status, 1);
        assert.match(empty.text, /empty\.yaml.*: has no keys: write \{\} to use the defaults/);
        assert.equal(run(SERVER, ['-c', 'empty.yaml']).status, 1);
    }
    assert.equal(check('empty.yaml', '{}').status, 0);
    const unnamed = run(SERVER, ['-c', '', '--check']);
    assert.equal(unnamed.status, 1);
    assert.match(unnamed.stderr, /-c "": the configuration file name is empty/);
});

test('a module in another code page is refused with its place, one with a mark works', () => {
    const source = 'export const requestHandler = (ctx: any) => {\r\n  ctx.response().json("Grüße");\r\n};\r\n';
    const file = (name) => `${memory}proxy: {init_resources: {modules: [{name: m, payloadFile: ${name}}]}}\n`;
    writeFileSync(join(dir, 'old.ts'), Buffer.from(source, 'latin1'));
    writeFileSync(join(dir, 'marked.ts'), `\ufeff${source}`);
    const expected = /old\.ts: (error: )?line 2 column 26: not UTF-8; save it as UTF-8/;
    assert.match(check('m.yaml', file('old.ts')).text, expected);
    assert.equal(check('m.yaml', file('marked.ts')).status, 0);
    const runtime = join(BIN, 'dgate-runtime');
    const old = run(runtime, ['check', 'old.ts']);
    assert.notEqual(old.status, 0);
    assert.match(old.stdout + old.stderr, expected);
    assert.match(run(runtime, ['run', 'marked.ts']).stdout, /Grüße/);
});

test('a reload with an emptied file leaves every guard in place', async () => {
    await withGateway({ proxy: { allow_list: ['10.0.0.0/8'] }, admin: { auth_method: 'key', key_auth: { keys: ['k'] } } }, async (gateway) => {
        for (const text of ['', '# {}\n', '{"proxy": {"allowlist": []}}']) {
            const at = gateway.log.length;
            writeFileSync(gateway.file, text);
            gateway.child.kill('SIGHUP');
            await until('it is refused', () => /keeping the current one/.test(gateway.log.slice(at)));
            assert.equal((await gateway.proxy('/')).status, 403);
            assert.equal((await gateway.admin('GET', '/api/v1/route')).status, 401);
        }
    });
});

test('the servers listen on every address of a list, also after a reload', async () => {
    const host = ['127.0.0.1', '::1'];
    await withGateway({ proxy: { host }, admin: { host } }, async (gateway) => {
        const all = async () => {
            for (const address of ['127.0.0.1', '[::1]']) {
                for (let i = 0; i < 4; i++) assert.equal((await request(`http://${address}:${gateway.proxyPort}/`)).status, 404);
                assert.equal((await request(`http://${address}:${gateway.adminPort}/readyz`)).status, 200);
            }
        };
        await gateway.logged(/proxy on 127\.0\.0\.1:(\d+), \[::1\]:\1, 2 workers/);
        await all();
        gateway.config.tags = ['two'];
        writeFileSync(gateway.file, JSON.stringify(gateway.config));
        gateway.child.kill('SIGHUP');
        await until('it is reloaded', () => /reloaded: control and 2 workers replaced/.test(gateway.log));
        await all();
        await assert.rejects(request(`http://127.0.0.2:${gateway.proxyPort}/`), { code: 'ECONNREFUSED' });
    });
});

test('"::" stands for both families, and an IPv4 client is called by its IPv4 address', async () => {
    await withGateway({ proxy: { host: '::', allow_list: ['127.0.0.1'] } }, async (gateway) => {
        assert.equal((await request(`http://127.0.0.1:${gateway.proxyPort}/`)).status, 404);
        assert.equal((await request(`http://[::1]:${gateway.proxyPort}/`)).status, 403);
    });
});

test('a proxy in front that nobody configured is told of once', async () => {
    const headers = { 'X-Forwarded-For': '198.51.100.7' };
    const count = (gateway) => gateway.log.split('add it to proxy.trusted_proxies').length - 1;
    await withGateway({}, async (gateway) => {
        await gateway.proxy('/');
        assert.equal(count(gateway), 0);
        for (let i = 0; i < 20; i++) await gateway.proxy('/', { headers });
        await until('it is told', () => count(gateway) > 0);
        await gateway.stop();
        assert.equal(count(gateway), 1);
    });
    await withGateway({ proxy: { x_forwarded_for_depth: 1 } }, async (gateway) => {
        await gateway.proxy('/', { headers });
        await gateway.stop();
        assert.equal(count(gateway), 0);
    });
});
