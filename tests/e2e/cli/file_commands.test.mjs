// The commands agree about the configuration file, and check tells what matters in it.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { dgate, FREE_PORTS, startDev } from '../lib/dgate.mjs';
import { temporaryDirectory, withGateway } from '../lib/gateway.mjs';

const SITE = 'sites: {"http://a.test": {respond: hello}}';

function folderWith(t, files) {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
    return dir;
}

async function expect(dir, line, status, pattern, env) {
    const result = await dgate(dir, line.split(' '), { env });
    assert.match(result.stdout + result.stderr, pattern, line);
    assert.equal(result.status, status, `${line}\n${result.stderr}`);
}

test('the file is an operand, and only apply does not find dgate.yaml', async (t) => {
    const dir = folderWith(t, { 'dgate.yaml': SITE.replace('a.test', 'found.test'), 'a.yml': SITE, 'bad.json': '{"workers": "x"}' });
    const dev = await startDev(t, dir, ['a.yml', ...FREE_PORTS]);
    assert.equal((await dev.get('/', { headers: { Host: 'a.test' } })).text, 'hello');
    for (const row of [
        ['check --strict a.yml', 0, /^a.yml: ok\n$/], ['check bad.json', 1, /workers: /], ['run bad.json', 1, /workers: /],
        ['reload bad.json', 4, /no server runs with bad.json/], ['expand a.yml', 0, /a\.test/], ['diff a.yml', 0, /0 to create/],
        ['diff', 1, /found\.test/], ['plan', 0, /found\.test/], ['plan --from a.yml bad.json', 2, /workers: /],
        ['apply', 2, /missing resource file/], ['check a.yml a.ts', 2, /unexpected argument/], ['run -c bad.json a.yml', 2, /unexpected argument/],
    ]) await expect(dir, ...row, { DGATE_ADMIN_API: dev.url('console +http') });
});

test('each command points out a dgate.yml', async (t) => {
    const dir = folderWith(t, { 'dgate.yml': SITE });
    for (const command of ['check', 'plan', 'diff', 'expand', 'dev', 'run', 'reload']) {
        const { stderr } = await dgate(dir, [command], { env: { DG_CONFIG_PATH: 'missing.yaml' } });
        assert.match(stderr, /dgate.yml is not read: rename it to dgate.yaml/, command);
    }
    await expect(dir, 'check dgate.yml', 0, /^dgate.yml: ok\n$/);
});

test('the help has groups, and the words of other tools lead to a command', async () => {
    await expect('/', '--help', 0, /\n\nDeploy:\n {2}apply [^]*\n\nManage single resources:\n {2}namespace /);
    for (const [word, command] of [['start', 'run'], ['validate', 'check'], ['deploy', 'apply']]) await expect('/', word, 2, new RegExp(`dgate ${command} `));
});

test('a plan works with any admin section', (t) => {
    const admin = 'admin: {host: 0.0.0.0, auth_method: basic, basic_auth: {users: [{username: a, password: correct-horse}]}, health_port: 9081, health_host: 0.0.0.0, health_metrics: true}';
    const dir = folderWith(t, { 'old.yaml': `${admin}\n${SITE}`, 'dgate.yaml': `${admin}\n${SITE.replace('hello', '404')}` });
    return expect(dir, 'plan --from old.yaml', 0, /404[^]*requests compared/);
});

test('check rejects a file whose module cannot load', async (t) => {
    const dir = folderWith(t, { 'dgate.yaml': 'sites: {":8080": ./a.js}', 'a.js': 'throw new Error("x"); export const requestHandler = () => new Response("");' });
    await expect(dir, 'check', 1, /dgate.yaml:1: sites.*Error: x/);
});

test('--strict counts only the removals that may weaken a guard', (t) => {
    const ca = new TestCa();
    t.after(() => rmSync(ca.dir, { recursive: true }));
    const [upstream, access] = ['127.0.0.1:9', { allow: ['10.0.0.0/8'] }];
    const many = Object.fromEntries(Array.from({ length: 60 }, (_, i) => [`/p${i}`, { cache: '1m' }]));
    const [a, b, c, d] = ['http://a.test', 'http://b.test', 'http://c.test', 'd.test'];
    const sites = {
        [a]: { upstream, compress: true, rateLimit: '5/1s', auth: { keys: { ada: 'a'.repeat(32), bob: 'b'.repeat(32) } }, '/open': { auth: false, when: { clients: access.allow } } },
        [b]: { upstream: `${upstream}1`, '/admin/**': { access }, '/admin/upload': { compress: true }, '/metrics': { respond: 404 }, '/hi': { respond: 'hi' }, '/old': { redirect: '/new' } },
        [c]: { upstream: `${upstream}2`, access, ...many },
        [d]: { upstream: `${upstream}3`, ...(({ cert, key }) => ({ cert, key }))(ca.issue([d])), clientCa: ca.cert },
    };
    return withGateway({ workers: 1, sites, proxy: { tls: { port: 0, auto_generate: true } } }, async (gateway) => {
        const check = (deleted, status, pattern) => {
            const config = structuredClone(gateway.config);
            for (const keys of deleted) delete keys.slice(0, -1).reduce((map, key) => map[key], config.sites)[keys.at(-1)];
            writeFileSync(gateway.file, JSON.stringify(config));
            return expect(gateway.dir, 'check --strict dgate.json', status, pattern);
        };
        await check([[a, 'auth', 'keys', 'bob'], [a, 'compress'], [a, '/open'], [b, '/admin/upload'], [b, '/hi'], [b, '/old'], [c]], 0, /note: would remove .*compress[^]*would delete .*bob/);
        for (const keys of [[a, 'auth'], [a, 'rateLimit'], [a, '/open', 'when'], [b, '/admin/**'], [b, '/metrics'], [d, 'clientCa']])
            await check([[c], keys], 1, /may weaken a guard/);
    });
});
