// GET /api/v1/export and /api/v1/history, POST /api/v1/rollback.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { Gateway, withGateway } from '../lib/gateway.mjs';

let gateway;
before(async () => {
    gateway = await new Gateway({}).start();
});
after(() => gateway?.remove());

const call = (method, path, body, headers) => gateway.admin(method, `/api/v1/${path}`, body, headers && { headers });
const revision = async () => (await gateway.admin('GET', '/changelog')).json.count;
const COUNTS = ['create', 'update', 'delete', 'join'];
const counts = (response) => COUNTS.map((name) => response.json.data[name]);

async function ok(method, path, body) {
    const response = await call(method, path, body);
    assert.ok(response.status < 300, `${method} ${path}: ${response.text}`);
    return response;
}

const SOURCE = 'export const requestHandler = (ctx) => ctx.response().text("one");\n';

test('applying an export changes nothing', async () => {
    await ok('PUT', 'namespace/shop', {});
    await ok('PUT', 'service/shop/users', { urls: ['http://127.0.0.1:1'], requestTimeout: '2s' });
    await ok('PUT', 'route/shop/users', { paths: ['/u'], methods: ['GET'], service: 'users' });
    await ok('PUT', 'module/shop/hello', { payloadRaw: SOURCE, limits: { cpu: '20ms' } });
    await ok('PUT', 'secret/shop/token', { data: 'hush' });
    await ok('PUT', 'collection/shop/notes', { visibility: 'private' });
    await ok('PUT', 'document/shop/notes/1', { data: { a: 1 } });
    const all = await call('GET', 'export');
    assert.doesNotMatch(all.text, /hush|redacted|createdAt|retries|"a"/);
    assert.deepEqual(all.json.modules, [{ name: 'hello', namespace: 'shop', payloadRaw: SOURCE, limits: { cpu: 20e6 } }]);
    assert.deepEqual(all.json.services, [{ name: 'users', urls: ['http://127.0.0.1:1'], namespace: 'shop', requestTimeout: 2e9 }]);
    for (const again of ['export', 'export?namespace=*']) assert.equal((await call('GET', again)).text, all.text);
    const none = await call('GET', 'export?namespace=shpo');
    assert.equal(none.status, 404);
    assertError(none, coded('not_found', 'shpo'));
    assert.deepEqual(counts(await ok('POST', 'apply', all.text)), [0, 0, 0, 0]);
    assert.equal((await call('GET', 'export')).text, all.text);
    const start = await revision(); // the first apply has recorded its fields
    const yaml = await call('GET', 'export?namespace=shop', undefined, { Accept: 'application/yaml' });
    assert.match(yaml.headers['content-type'], /yaml/);
    assert.match(yaml.text, /^namespaces:\n- name: shop\n/);
    assert.deepEqual(counts(await ok('POST', 'apply', yaml.text)), [0, 0, 0, 0]);
    assert.equal(await revision(), start);
});

test('the export of a set includes its documents, and pruning with it changes nothing', async () => {
    const { json } = await call('GET', 'export?namespace=shop');
    await ok('POST', 'apply', { set: 'shop', ...json, documents: [{ id: '1', collection: 'notes', namespace: 'shop', data: { a: 1 } }] });
    const file = (await call('GET', 'export?set=shop')).json;
    assert.equal(file.set, 'shop');
    assert.deepEqual(file.documents, [{ id: '1', namespace: 'shop', collection: 'notes' }]); // of a private collection
    assert.deepEqual(counts(await ok('POST', 'apply', { ...file, prune: true })), [0, 0, 0, 0]);
    assert.equal((await call('GET', 'export?set=none')).status, 404);
    assert.equal((await call('GET', 'export?sett=shop')).status, 400);
});

test('history shows who changed which fields', async () => {
    await ok('PATCH', 'route/shop/users', { methods: ['GET', 'POST'], stripPath: true });
    await ok('PUT', 'secret/shop/token', { data: 'other' });
    await ok('DELETE', 'secret/shop/token');
    const { data, count } = (await call('GET', 'history?limit=3')).json;
    assert.ok(count > 3);
    assert.deepEqual(data.map((c) => c.changes.map((x) => `${x.action} ${x.resource} ${x.namespace}/${x.name}`)), [
        ['delete secret shop/token'],
        ['update secret shop/token'],
        ['update route shop/users'],
    ]);
    assert.deepEqual(data[1].changes[0].fields, [{ path: 'data', before: '**redacted**', after: '**redacted**' }]);
    assert.deepEqual(data[2].changes[0].fields, [
        { path: 'methods', before: ['GET'], after: ['GET', 'POST'] },
        { path: 'stripPath', before: false, after: true },
    ]);
    assert.match(data[0].time, /^\d{4}-/);
    assert.equal(data[0].source, 'admin');
    const ofRoute = (await call('GET', 'history?resource=route&namespace=shop&name=users')).json;
    assert.equal(ofRoute.count, 2);
    assert.deepEqual(ofRoute.data.map((c) => c.changes[0].action), ['update', 'create']);
    assert.equal((await call('GET', 'history?author=nobody')).json.count, 0);
    assert.equal((await call('GET', 'history?namespace=*')).json.count, count);
    assert.equal((await call('GET', 'history?resource=rout')).status, 400);
    const ofDocument = (await call('GET', 'history?resource=document')).json;
    assert.equal(ofDocument.data[0].changes[0].collection, 'notes');
});

test('plans and history show document fields only to callers who can read the documents', async () => {
    await ok('PUT', 'document/shop/notes/1', { data: { a: 'private' } });
    const plan = async () => (await ok('POST', 'plan', { documents: [{ id: '1', collection: 'notes', namespace: 'shop', data: {} }] })).json.data.changes[0];
    const past = async () => (await call('GET', 'history?resource=document&name=1&limit=1')).json.data[0].changes[0];
    for (const find of [plan, past]) {
        const change = await find();
        assert.equal(change.action, 'update');
        assert.equal(change.fields, undefined);
    }
    await ok('PATCH', 'collection/shop/notes', { visibility: 'public' });
    for (const find of [plan, past]) assert.match(JSON.stringify((await find()).fields), /private/);
    await ok('PATCH', 'collection/shop/notes', { visibility: 'private' });
});

test('rollback restores an earlier state, including secrets and modules', async () => {
    await ok('PUT', 'secret/shop/token', { data: 'first' });
    const good = await revision();
    await ok('PUT', 'secret/shop/token', { data: 'second' });
    await ok('PUT', 'module/shop/hello', { payloadRaw: SOURCE.replace('one', 'two') });
    await ok('DELETE', 'route/shop/users');
    await ok('DELETE', 'service/shop/users');
    await ok('PUT', 'route/shop/new', { paths: ['/new'], methods: ['GET'] });
    await ok('PUT', 'document/shop/notes/2', { data: 2 });
    const plan = await ok('POST', 'rollback', { to: good, secrets: 'restore', onlyPlan: true });
    assert.deepEqual(counts(plan), [2, 2, 1, 0]);
    assert.equal((await call('GET', 'route/shop/new')).status, 200);
    const done = await ok('POST', 'rollback', { to: good, secrets: 'restore', plan: plan.json.data.plan });
    assert.deepEqual(done.json.data.changes, plan.json.data.changes);
    assert.equal((await call('GET', 'route/shop/users')).status, 200);
    assert.equal((await call('GET', 'route/shop/new')).status, 404);
    const { payload } = (await call('GET', 'module/shop/hello')).json.data;
    assert.equal(Buffer.from(payload, 'base64').toString(), SOURCE);
    assert.deepEqual(counts(await ok('POST', 'rollback', { to: good })), [0, 0, 0, 0]);
    const [entry] = (await call('GET', 'history?limit=1')).json.data;
    assert.equal(entry.source, 'rollback');
    assert.equal(entry.changes.length, 5);
    // The secret has its first value again, so a PUT of that value changes nothing.
    const start = await revision();
    await ok('PUT', 'secret/shop/token', { data: 'first' });
    assert.equal(await revision(), start);
});

test('a single change is reverted unless a later change conflicts', async () => {
    await ok('PATCH', 'service/shop/users', { retries: 1 });
    const first = await revision();
    await ok('PATCH', 'route/shop/users', { tags: ['kept'] });
    assert.deepEqual(counts(await ok('POST', 'rollback', { undo: first })), [0, 1, 0, 0]);
    assert.equal((await call('GET', 'service/shop/users')).json.data.retries, 3);
    assert.deepEqual((await call('GET', 'route/shop/users')).json.data.tags, ['kept']);
    const again = await call('POST', 'rollback', { undo: first });
    assert.equal(again.status, 400);
    assertError(again, invalid('service shop/users', 'changed_since'));
    for (const body of [{}, { to: 1, undo: 2 }, { to: -1 }, { to: 1e9 }, { undo: 'x' }, { too: 1 }]) assert.equal((await call('POST', 'rollback', body)).status, 400, JSON.stringify(body));
});

test('a truncated history reports how far back it reaches', async () => {
    await withGateway({ workers: 1, limits: { history_bytes: 0 } }, async (other) => {
        const put = (data) => other.put('secret', { name: 'k', data });
        await put('1');
        await put('2');
        const rejected = await other.admin('POST', '/api/v1/rollback', { to: 1 });
        assert.equal(rejected.status, 400);
        assertError(rejected, invalid('to', 'invalid_value', '3'));
        assert.equal((await other.admin('GET', '/api/v1/history')).json.data[0].changes[0].resource, 'secret');
    });
});
