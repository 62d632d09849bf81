// Backup and restore: to the same server, to another one, and with invalid files.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { cli } from '../lib/cli.mjs';
import { Gateway, until, withGateway } from '../lib/gateway.mjs';

const HASH = '$2y$05$abcdefghijklmnopqrstuu7nFISH/8YdwlXD3lw69A4iBUf6fvWAW'; // Hello world!
const ROOT = { Authorization: `Basic ${Buffer.from('root:Hello world!').toString('base64')}` };
const ENV = { DGATE_ADMIN_AUTH: 'root:Hello world!' };
const make = () => new Gateway({ workers: 1, admin: { auth_method: 'basic', basic_auth: { users: [{ username: 'root', password: HASH }] } } }).start();
const call = (gateway, method, path, body, headers = ROOT) => gateway.admin(method, `/api/v1/${path}`, body, { headers });
async function ok(...args) {
    const response = await call(...args);
    assert.ok(response.status < 300, `${args.slice(1, 3)}: ${response.status} ${response.text}`);
    return response.json;
}
// The observable state, without server-specific values.
async function stateOf(gateway) {
    const state = await ok(gateway, 'GET', 'backup');
    for (const name of ['revision', 'time', 'history', 'digest']) delete state[name];
    for (const entry of state.storage) if (entry.expiresIn > 0) entry.expiresIn = 'a while';
    return state;
}

let from, to, file, token;
before(async () => {
    [from, to] = await Promise.all([make(), make()]);
    await ok(from, 'POST', 'apply', { set: 'shop', namespaces: [{ name: 'shop' }], services: [{ name: 's', namespace: 'shop', urls: ['http://127.0.0.1:1'] }],
        modules: [{ name: 'm', namespace: 'shop', payloadRaw: 'export const requestHandler = (ctx) => ctx.response().json({ secret: ctx.secret?.("key") ?? 1 });' }],
        routes: [{ name: 'r', namespace: 'shop', paths: ['/r'], methods: ['GET'], modules: ['m'] }] });
    await ok(from, 'PUT', 'domain', { name: 'd', namespace: 'shop', patterns: ['shop.example'] });
    await ok(from, 'PUT', 'secret', { name: 'key', namespace: 'shop', data: 'hush' });
    await ok(from, 'PUT', 'collection', { name: 'c', visibility: 'private' });
    await ok(from, 'POST', 'apply', { documents: Array.from({ length: 150 }, (_, i) => ({ id: `${i}`, collection: 'c', data: { i, text: `ä${i}`, half: i / 2 } })) });
    // A document that is older than the schema.
    await ok(from, 'PUT', 'collection', { name: 'grown' });
    await ok(from, 'PUT', 'document', { id: 'x', collection: 'grown', data: 'text' });
    await ok(from, 'PUT', 'collection', { name: 'grown', schema: { type: 'number' } });
    await ok(from, 'PUT', 'user', { name: 'ada', password: 'of ada', roles: 'shop:editor' });
    // A module that stores entries with and without a TTL.
    await ok(from, 'PUT', 'module', { name: 'keeps', payloadRaw: `import { put } from 'dgate/storage';
        export const requestHandler = async (ctx) => { await put('visits', { n: 12 }); await put('soon', 1, { ttl: 3600 }); ctx.response().json({}); };` });
    await ok(from, 'PUT', 'route', { name: 'keeps', paths: ['/keeps'], methods: ['GET'], modules: ['keeps'] });
    assert.equal((await from.proxy('/keeps')).status, 200);
    ({ token } = (await ok(from, 'PUT', 'token', { name: 'ci', roles: 'viewer' })).data);
    file = join(from.dir, 'state.json');
});
after(() => Promise.all([from?.remove(), to?.remove()]));

test('each route of a backup states a field of store format 16, which releases before 0.3.0 reject', async () => {
    assert.deepEqual((await stateOf(from)).routes.map((route) => route.redirectHttpsStatus), [307, 307]);
});

test('a restore gives another server the same state, including accounts and sets', async () => {
    const saved = await cli(from.adminUrl, ['backup', file], { env: ENV });
    assert.equal(saved.status, 0, saved.stderr);
    assert.match(saved.stderr, /^revision \d+ saved in .*state\.json\n$/);
    assert.equal(statSync(file).mode & 0o777, 0o600);
    assert.ok(JSON.parse(readFileSync(file, 'utf8')).history.length > 5);
    await ok(to, 'PUT', 'service', { name: 'old', urls: ['http://127.0.0.1:1'] });

    const restored = await cli(to.adminUrl, ['restore', file], { env: ENV });
    assert.equal(restored.status, 0, restored.stderr);
    assert.match(restored.stdout, /- service default\/old\n/);
    assert.match(restored.stdout, /\+ user ada\n/);
    assert.ok(!restored.stdout.includes('hush'));
    assert.deepEqual(await stateOf(to), await stateOf(from));
    assert.equal((await to.proxy('/r', { headers: { Host: 'shop.example' } })).status, 200);
    assert.equal((await call(to, 'GET', 'whoami', undefined, { Authorization: `Bearer ${token}` })).status, 200);
    assert.equal((await call(to, 'GET', 'whoami', undefined, { Authorization: `Basic ${Buffer.from('ada:of ada').toString('base64')}` })).status, 200);
    const pruned = await ok(to, 'POST', 'plan', { set: 'shop', prune: true, namespaces: [{ name: 'shop' }] });
    assert.deepEqual([pruned.data.delete, pruned.data.join], [3, 0]);
    const [last] = (await ok(to, 'GET', 'history?limit=1')).data;
    assert.deepEqual([last.author, last.source], ['root', 'restore']);

    assert.deepEqual((await stateOf(to)).storage.map(({ key, value }) => [key, value]), [['soon', 1], ['visits', { n: 12 }]]);

    // Sets and module storage are also restored when nothing else differs.
    await ok(to, 'POST', 'apply', { set: 'other', takeOver: true, services: [{ name: 's', namespace: 'shop', urls: ['http://127.0.0.1:1'] }] });
    const joined = await cli(to.adminUrl, ['restore', file], { env: ENV });
    assert.match(joined.stdout, /^= service shop\/s\n/);
    assert.deepEqual(await stateOf(to), await stateOf(from));
    await ok(to, 'PUT', 'module', { name: 'more', payloadRaw: `import { put } from 'dgate/storage';
        export const requestHandler = async (ctx) => { await put('visits', 1); await put('more', 1); ctx.response().json({}); };` });
    await ok(to, 'PUT', 'route', { name: 'more', paths: ['/more'], methods: ['GET'], modules: ['more'] });
    assert.equal((await to.proxy('/more')).status, 200);
    await ok(to, 'DELETE', 'route/more');
    await ok(to, 'DELETE', 'module/more');
    const kept = await cli(to.adminUrl, ['restore', file], { env: ENV });
    assert.match(kept.stdout, /^~ storage default\/\*\n0 to create, 1 to change/);
    assert.deepEqual(await stateOf(to), await stateOf(from));

    const again = await cli(to.adminUrl, ['restore', file], { env: ENV });
    assert.equal(again.status, 0, again.stderr);
    assert.match(again.stdout, /^0 to create, 0 to change, 0 to delete/);
});

test('truncated, modified and invalid files change nothing', async () => {
    const text = readFileSync(file, 'utf8');
    const before = await stateOf(to);
    const backup = JSON.parse(text);
    const other = (change) => {
        const copy = structuredClone(backup);
        change(copy);
        return JSON.stringify(copy);
    };
    for (const [name, body, message] of [
        ['cut', text.slice(0, -1000), coded('invalid_request', 'JSON')],
        ['empty', '', coded('validation_failed')],
        ['list', '[]', coded('invalid_request', 'JSON')],
        ['other', '{"services":[]}', coded('validation_failed')],
        ['less', other((b) => b.documents.pop()), invalid('digest', 'invalid_value')],
        ['changed', text.replace('"hush"', '"shout"'), invalid('digest', 'invalid_value')],
        ['newer', other((b) => (b.dgateBackup = 2)), invalid('dgateBackup', 'invalid_value', 'version')],
        ['unsigned', other((b) => delete b.digest), invalid('digest', 'invalid_value')],
        ['option', JSON.stringify({ file: backup, prune: true }), invalid('prune', 'unknown_field')],
    ]) {
        const response = await call(to, 'POST', 'restore', body);
        assert.equal(response.status, 400, `${name}: ${response.text}`);
        assertError(response, message);
        writeFileSync(`${file}.${name}`, body);
        if (name !== 'option') assert.notEqual((await cli(to.adminUrl, ['restore', `${file}.${name}`], { env: ENV })).status, 0, name);
    }
    assert.deepEqual(await stateOf(to), before);
});

test('a module that only an earlier compiler accepted is restored in its compiled form', async () => {
    const gateway = await make();
    try {
        await ok(gateway, 'PUT', 'module', { name: 'old', payloadRaw: 'export const requestHandler = (ctx) => ctx.response().send("old");' });
        const file = await ok(gateway, 'GET', 'backup');
        assert.equal(file.modules[0].compiled, undefined);
        const restore = (compiled) => {
            const copy = structuredClone(file);
            delete copy.digest;
            Object.assign(copy.modules[0], { payload: Buffer.from('export const = 1;').toString('base64'), compiled });
            copy.digest = createHash('sha256').update(JSON.stringify(copy)).digest('hex');
            return call(gateway, 'POST', 'restore', copy);
        };
        assertError(await restore(), invalid('modules[0].payload', 'compile_error', 'line 1'));
        const compiled = { js: '', exports: [], imports: [], importPositions: [], compiler: 'earlier' };
        const restored = await restore(compiled);
        assert.equal(restored.status, 200, restored.text);
        assert.deepEqual((await ok(gateway, 'GET', 'backup')).modules[0].compiled, compiled);
        assert.equal((await restore(compiled)).json.data.unchanged, 2);
    } finally {
        await gateway.remove();
    }
});

test('a certificate in a backup is validated like any other', async () => {
    const gateway = await make();
    try {
        const { digest, ...backup } = await ok(gateway, 'GET', 'backup');
        assert.ok(digest);
        backup.domains = [{ name: 'd', namespace: 'default', patterns: ['a'], priority: 0, cert: 'none', key: 'none' }];
        backup.digest = createHash('sha256').update(JSON.stringify(backup)).digest('hex');
        const { status, json } = await call(gateway, 'POST', 'restore', backup);
        assert.equal(status, 400);
        assertError(json, invalid('domains[0].cert', 'invalid_value', 'certificate', 'PEM'));
    } finally {
        await gateway.remove();
    }
});

test('files are read one at a time', async () => {
    const text = `{"dgateBackup":1,"documents":[${'0,'.repeat(2e6)}0]}`;
    await until('one meets another', async () => {
        const responses = await Promise.all([1, 2, 3].map(() => call(to, 'POST', 'restore', text)));
        for (const { status, json } of responses) assertError(json, status === 503 ? coded('busy') : invalid('digest', 'invalid_value'));
        return responses.some(({ status }) => status === 503);
    });
    assert.equal((await call(to, 'POST', 'restore', text)).status, 400);
});

test('a long change log does not block a backup, which includes the newest changes', async () => {
    const gateway = await make();
    try {
        await ok(gateway, 'PUT', 'collection', { name: 'c' });
        const last = 18;
        for (let i = 0; i <= last; i++) await ok(gateway, 'PUT', 'document', { id: 'large', collection: 'c', data: `${i}`.padEnd(1000000) });
        const { text, json } = await call(gateway, 'GET', 'backup');
        assert.ok(text.length > 16 * 1024 * 1024 && text.length < 34 * 1024 * 1024, text.length);
        assert.equal(json.history[0].after.data.trim(), `${last}`);
        assert.equal((await ok(gateway, 'POST', 'restore', { file: json, onlyPlan: true })).data.unchanged, 3);
    } finally {
        await gateway.remove();
    }
});

test('restore has the safeguards of apply and requires an admin', async () => {
    for (let i = 0; i < 11; i++) await ok(to, 'PUT', 'secret', { name: `s${i}`, data: 'x' });
    const many = await cli(to.adminUrl, ['restore', file], { env: ENV });
    assert.equal(many.status, 1);
    assert.match(many.stderr, /11 resources would be deleted; nothing was changed\n.*--max-deletes 11/);
    const backup = JSON.parse(readFileSync(file, 'utf8'));
    const { plan } = (await ok(to, 'POST', 'restore', { file: backup, onlyPlan: true })).data;
    await ok(to, 'DELETE', 'secret/s0');
    assert.equal((await call(to, 'POST', 'restore', { file: backup, plan })).status, 412);
    assert.equal((await cli(to.adminUrl, ['restore', file, '--max-deletes', '11'], { env: ENV })).status, 0);
    assert.deepEqual(await stateOf(to), await stateOf(from));

    const viewer = { Authorization: `Bearer ${token}` };
    assert.equal((await call(from, 'GET', 'backup', undefined, viewer)).status, 403);
    assert.equal((await call(from, 'POST', 'restore', backup, viewer)).status, 403);
    for (const args of [['backup'], ['restore'], ['backup', 'a', 'b'], ['restore', join(from.dir, 'none')]]) assert.equal((await cli(from.adminUrl, args, { env: ENV })).status, 2, args);
    assert.equal((await cli(from.adminUrl, ['backup', join(from.dir, 'none/x')], { env: ENV })).status, 1);
    const [undo] = (await ok(to, 'GET', 'history?limit=1')).data;
    await ok(to, 'POST', 'rollback', { undo: undo.revision });
    assert.equal((await call(to, 'GET', 'secret/s1')).status, 200);
});

test('a file that is not a backup is reported as such', async () => {
    await withGateway({ workers: 1 }, async (gateway) => {
        for (const [text, why] of [['services: []\n', /is not a backup, or is truncated: invalid JSON \(/], ['{}', /is not a backup; use dgate apply/]]) {
            const { status, stderr } = await cli(gateway.adminUrl, 'restore -', { input: text });
            assert.equal(status, 2);
            assert.match(stderr, why);
        }
    });
});

test('fencing tokens increase across a restore, also beyond those that came after the backup', async () => {
    await withGateway({ workers: 1 }, async (lost) => {
        await lost.module('locks', `import { lock } from 'dgate/storage';
            export const requestHandler = async (ctx) => { const held = await lock('job'); await held.release(); ctx.response().json(held.token); };`);
        await lost.put('route', { name: 'locks', paths: ['/lock'], modules: ['locks'] });
        const tokens = [(await lost.proxy('/lock')).json];
        const backup = (await lost.admin('GET', '/api/v1/backup')).json;
        await withGateway({ workers: 1 }, async (fresh) => {
            for (let i = 0; i < 3; i++) tokens.push((await lost.proxy('/lock')).json);
            assert.equal((await fresh.admin('POST', '/api/v1/restore', { file: backup })).status, 200);
            tokens.push((await fresh.proxy('/lock')).json);
        });
        assert.ok(tokens.every((each, i) => Number.isSafeInteger(each) && each > (tokens[i - 1] ?? 0)), tokens.join());
    });
});
