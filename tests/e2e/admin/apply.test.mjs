// POST /api/v1/plan and /api/v1/apply: declarative state, sets and pruning.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { Gateway, withGateway, withUpstream } from '../lib/gateway.mjs';

let gateway;
before(async () => {
    gateway = await new Gateway({}).start();
});
after(() => gateway?.remove());

const post = (path, body, headers) => gateway.admin('POST', `/api/v1/${path}`, body, headers && { headers });
const call = (method, path, body) => gateway.admin(method, `/api/v1/${path}`, body);
const revision = async () => (await gateway.admin('GET', '/changelog')).json.count;
const COUNTS = ['create', 'update', 'delete', 'join', 'unchanged'];
const counts = (response) => COUNTS.map((name) => response.json.data[name]);
const names = (response) => response.json.data.changes.map((c) => `${c.action} ${c.resource} ${c.namespace}/${c.name}`);

async function ok(path, body) {
    const response = await post(path, body);
    assert.equal(response.status, 200, response.text);
    return response;
}

test('an apply may have more modules than the limit of pending changes', () =>
    withGateway({ limits: { changes_pending: 2 } }, async (one) => {
        const modules = Array.from({ length: 8 }, (_, i) => ({ name: `m${i}`, payloadRaw: `export const requestModifier = () => ${i};` }));
        const response = await one.admin('POST', '/api/v1/apply', { modules });
        assert.equal(response.json.data?.create, 8, response.text);
    }));

const SHOP = {
    set: 'shop',
    namespaces: [{ name: 'shop' }],
    services: [{ name: 'users', namespace: 'shop', urls: ['http://127.0.0.1:1'] }],
    routes: [{ name: 'users', namespace: 'shop', paths: ['/users'], methods: ['get'], service: 'users', modules: ['hello'] }],
    modules: [{ name: 'hello', namespace: 'shop', payloadRaw: 'export const requestModifier = () => {};' }],
    secrets: [{ name: 'token', namespace: 'shop', data: 'hush' }],
    collections: [{ name: 'notes', namespace: 'shop', visibility: 'public' }],
    documents: [{ id: '1', collection: 'notes', namespace: 'shop', data: { a: 1 } }],
};

test('a plan changes nothing, an apply is one change, and the next plan is empty', async () => {
    const start = await revision();
    const plan = await ok('plan', SHOP);
    assert.deepEqual(counts(plan), [7, 0, 0, 0, 0]);
    assert.deepEqual(names(plan).slice(0, 2), ['create collection shop/notes', 'create document shop/1']);
    assert.equal(plan.json.data.set, 'shop');
    assert.equal(await revision(), start);
    const done = await ok('apply', { ...SHOP, plan: plan.json.data.plan });
    assert.equal(done.json.data.revision, start + 1);
    assert.deepEqual(done.json.data.changes, plan.json.data.changes);
    assert.equal(await revision(), start + 1);
    const [entry] = (await call('GET', 'changelog?limit=1')).json.data;
    assert.equal(entry.set, 'shop');
    assert.equal(entry.items.length, 7);

    // The spelling does not matter: defaults, aliases, another order, an omitted secret.
    const again = { ...SHOP, secrets: [{ name: 'token', namespace: 'shop' }], routes: [{ ...SHOP.routes[0], methods: ['GET'], strip_path: false, tags: [] }] };
    for (const path of ['plan', 'apply']) assert.deepEqual(counts(await ok(path, again)), [0, 0, 0, 0, 7]);
    assert.equal(await revision(), start + 1);
});

test('an update shows the changed fields and the last author, but no secret', async () => {
    await call('PATCH', 'route/shop/users', { tags: ['x'] });
    const plan = await ok('plan', { ...SHOP, routes: [{ ...SHOP.routes[0], methods: ['GET', 'POST'] }], secrets: [{ name: 'token', namespace: 'shop', data: 'other' }] });
    const [route, secret] = plan.json.data.changes;
    assert.deepEqual(route.fields, [{ path: 'methods', before: ['GET'], after: ['GET', 'POST'] }]);
    assert.deepEqual(plan.json.data.kept[0].fields, [{ path: 'tags', before: ['x'] }]); // none is the default
    assert.equal(route.last.source, 'admin');
    assert.equal(route.last.set, undefined); // outside the set
    assert.equal(secret.last.set, 'shop');
    assert.deepEqual(secret.fields, [{ path: 'data', before: '**redacted**', after: '**redacted**' }]);
    assert.doesNotMatch(plan.text, /hush|other/);
});

test('a reviewed plan is applied only if it is still current', async () => {
    const body = { set: 'shop', services: [{ name: 'users', namespace: 'shop', urls: ['http://127.0.0.1:2'] }] };
    const { plan } = (await ok('plan', body)).json.data;
    await call('PATCH', 'service/shop/users', { retries: 1 });
    const late = await post('apply', { ...body, plan });
    assert.equal(late.status, 412, late.text);
    assert.notEqual(late.json.data.plan, plan);
    assert.deepEqual(late.json.data.changes[0].fields.map((f) => f.path), ['urls']);
    assert.equal((await call('GET', 'service/shop/users')).json.data.retries, 1);
    assert.deepEqual(counts(await ok('apply', { ...body, plan: late.json.data.plan })), [0, 1, 0, 0, 0]);
});

test('prune deletes only set members that the input lacks', async () => {
    await gateway.put('route', { name: 'by-hand', namespace: 'shop', paths: ['/hand'], methods: ['GET'] });
    const { documents, secrets, ...rest } = SHOP;
    const input = { ...rest, documents, prune: true };
    const plan = await ok('plan', input);
    assert.deepEqual(names(plan).filter((n) => n.startsWith('delete')), ['delete secret shop/token']);
    assert.equal((await call('GET', 'secret/shop/token')).status, 200);
    await ok('apply', input);
    assert.equal((await call('GET', 'secret/shop/token')).status, 404);
    assert.equal((await call('GET', 'route/shop/by-hand')).status, 200);
    // A resource that is recreated manually is not a member.
    await gateway.put('secret', { name: 'token', namespace: 'shop', data: 'x' });
    assert.deepEqual(counts(await ok('apply', input)).slice(0, 4), [0, 0, 0, 0]);
    assert.equal((await call('GET', 'secret/shop/token')).status, 200);
    assert.ok(secrets.length);

    // A resource that is still referenced is not deleted, and the whole change fails.
    const { services, ...fewer } = input;
    assert.ok(services.length);
    const used = await post('apply', { ...fewer, routes: [{ ...SHOP.routes[0], methods: ['PUT'] }] });
    assert.equal(used.status, 400, used.text);
    assertError(used, invalid('routes[0].service', 'reference_not_found', 'service', 'users'));
    const left = await post('apply', { set: 'shop', prune: true, secrets: [{ name: 'token', namespace: 'shop', data: 'y' }] });
    assert.equal(left.status, 400);
    assertError(left, invalid('secrets[0].namespace', 'reference_not_found', 'namespace', 'shop'));
});

test('an empty input deletes a whole set only when explicitly allowed', async () => {
    await ok('apply', { set: 'small', secrets: [{ name: 'a', data: 'x' }, { name: 'b', data: 'x' }] });
    for (const resources of [undefined, {}, { secrets: [] }]) {
        const rejected = await post('apply', { set: 'small', prune: true, resources });
        assert.equal(rejected.status, 400);
        assertError(rejected, coded('validation_failed', 'small', 'allowEmpty'));
    }
    assert.deepEqual(counts(await ok('apply', { set: 'small', prune: true, allow_empty: true })), [0, 0, 2, 0, 0]);
});

test('a member of another set is rejected unless it is adopted', async () => {
    const input = { secrets: [{ name: 'mine', data: 'x' }] };
    await ok('apply', { set: 'one', ...input });
    const rejected = await post('apply', { set: 'two', secrets: [{ name: 'mine', data: 'y' }] });
    assert.equal(rejected.status, 400);
    assert.equal(rejected.json.errors[0].path, 'secrets[0]');
    assertError(rejected, invalid('secrets[0]', 'owned_by_set', 'secret', 'default/mine', 'adopt'));
    const taken = await ok('apply', { set: 'two', takeOver: true, ...input });
    assert.deepEqual(counts(taken), [0, 0, 0, 1, 0]);
    assert.equal(taken.json.data.changes[0].from, 'one');
    assert.deepEqual(names(await ok('plan', { set: 'one', prune: true, allowEmpty: true })), []);
    assert.deepEqual(names(await ok('plan', { set: 'two', prune: true, allowEmpty: true })), ['delete secret default/mine']);
    // An apply without a set needs no adoption, and membership stays.
    await ok('apply', { secrets: [{ name: 'mine', data: 'z' }] });
    assert.deepEqual(names(await ok('plan', { set: 'two', prune: true, allowEmpty: true })), ['delete secret default/mine']);
});

test('an apply of any size is atomic', async () => {
    const MANY = 1200;
    const routes = Array.from({ length: MANY }, (_, i) => ({ name: `r${i}`, namespace: 'many', paths: [`/${i}`], methods: ['GET'] }));
    const input = { set: 'many', prune: true, namespaces: [{ name: 'many' }], routes };
    const rejected = await post('apply', { ...input, routes: [...routes, { ...routes[0], name: 'twin' }] });
    assert.equal(rejected.status, 400, rejected.text);
    assert.equal((await call('GET', 'namespace/many')).status, 404);
    const logged = (await call('GET', 'changelog?limit=1')).json.count;
    assert.deepEqual(counts(await ok('apply', input)), [MANY + 1, 0, 0, 0, 0]);
    assert.equal((await call('GET', 'changelog?limit=1')).json.count, logged + 1);
    assert.equal((await call('GET', 'route?namespace=many&limit=1')).json.count, MANY);
    assert.deepEqual(counts(await ok('apply', { ...input, routes: routes.slice(1) })), [0, 0, 1, 0, MANY]);
    assert.deepEqual(counts(await ok('apply', { ...input, routes: [] })), [0, 0, MANY - 1, 0, 1]);
});

test('YAML, lists under resources, and a namespace in the query', async () => {
    const yaml = ['set: yaml', 'resources:', '  namespaces: [{ name: y }]', '  secrets:', '    - { name: k, data: "1" }', ''].join('\n');
    const done = await gateway.admin('POST', '/api/v1/apply?namespace=y', yaml, { headers: { 'Content-Type': 'application/x-www-form-urlencoded' } });
    assert.equal(done.status, 200, done.text);
    assert.deepEqual(names(done), ['create namespace y/y', 'create secret y/k']);
    const broken = await post('plan', 'routes:\n  - name: [', { 'Content-Type': 'application/yaml' });
    assert.equal(broken.status, 400);
    assertError(broken, coded('invalid_body', 'line'));
});

test('invalid input reports every error and changes nothing', async () => {
    const start = await revision();
    const response = await post('apply', {
        routes: [{ name: 'r', paths: ['x'], methods: ['GET'] }, { name: 's', paths: ['/s'], methods: ['FR OB'] }],
        secrets: [{ name: 'new' }, { name: 'new', data: 'x' }],
        modules: [{ name: 'm', payloadFile: 'm.ts' }],
    });
    assert.equal(response.status, 400);
    const paths = response.json.errors.map((e) => e.path);
    for (const path of ['routes[0].paths[0]', 'routes[1].methods[0]', 'secrets[0].data', 'secrets[1]', 'modules[0].payloadFile']) assert.ok(paths.includes(path), `${path} in ${paths}`);
    for (const [body, text] of [
        [{ prune: true }, invalid('prune', 'invalid_value')],
        [{ set: 'a\n' }, invalid('set', 'invalid_value')],
        [{ set: 5 }, invalid('set', 'invalid_value')],
        [{ route: [] }, coded('validation_failed', 'route', 'routes')],
        [{ resources: { rotues: [] } }, invalid('resources', 'unknown_field', 'routes')],
        [{ routes: {} }, invalid('routes', 'invalid_value')],
        ['[]', coded('invalid_body')],
        ['- a', coded('invalid_body')],
    ]) {
        const rejected = await post('plan', body);
        assert.equal(rejected.status, 400, JSON.stringify(body));
        assertError(rejected, text);
    }
    assert.equal((await post('plan?dry_run=1', {})).status, 400);
    assert.equal((await post('plan?limit=1', {})).status, 400);
    const get = await call('GET', 'plan');
    assert.equal(get.status, 405);
    assert.equal(get.headers.allow, 'POST');
    const module = await post('plan', { modules: [{ name: 'm', payloadRaw: 'export const x = (' }] });
    assertError(module, invalid('modules[0].payload', 'compile_error', 'line 1'));
    assert.equal(await revision(), start);
});

test('an apply takes effect immediately, and sets survive a restart', async () => {
    await withUpstream((req, res) => res.end('up'), async (url) => {
        await withGateway({ workers: 1 }, async (other) => {
            const input = { set: 's', prune: true, services: [{ name: 'u', urls: [url] }], routes: [{ name: 'r', paths: ['/r'], methods: ['GET'], service: 'u' }] };
            assert.equal((await other.admin('POST', '/api/v1/apply', input)).status, 200);
            assert.equal((await other.proxy('/r')).text, 'up');
            await other.stop();
            other.exit = undefined;
            other.log = '';
            await other.startFile();
            const next = await other.admin('POST', '/api/v1/apply', { ...input, routes: [] });
            assert.deepEqual(names(next), ['delete route default/r']);
            assert.equal((await other.proxy('/r')).status, 404);
            assert.doesNotMatch(other.log, / (warn|error) \S+ state/);
        });
    });
});
