// A guard covers its host and path, and all below it, whichever route serves the request.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { cli } from '../lib/cli.mjs';
import { Gateway } from '../lib/gateway.mjs';

const ca = new TestCa();
const app = http.createServer((req, res) => res.end(JSON.stringify(req.headers)));
let gateway;
let count = 0;
before(async () => {
    await once(app.listen(0, '127.0.0.1'), 'listening');
    gateway = await new Gateway({ workers: 1, proxy: { tls: { port: 0, auto_generate: true } } }).start();
});
after(async () => {
    await gateway?.remove();
    app.close();
    rmSync(ca.dir, { recursive: true });
});

const key = { credentials: 'keys', key: {} };
const auth = (more) => ({ policies: { auth: { ...key, ...more } } });
const office = { policies: { access: { allow: ['10.0.0.0/8'] } } };
const respond = (status, more) => ({ policies: { respond: { status, ...more } } });
const tags = (...list) => ({ tags: list });
const when = { when: { headers: { Version: '2' } } };
const STRIP = 'new URL(request.url).pathname.replace(/^\\/en\\//, "/")';
const MODULES = {
    deny: 'export const requestModifier = () => new Response("", { status: 418 });',
    middleware: `import { middleware } from "dgate";\nexport default middleware((request, next) => next(${STRIP}));`,
    program: `export default { fetch: (request) => fetch(new URL(${STRIP}, request.url), { method: request.headers.get("X-Method") ?? request.method }) };`,
    modifier: 'export function requestModifier(ctx) { const r = ctx.request(); r.path = r.path.replace(/^\\/en\\//, "/"); r.method = r.headers.get("X-Method") || r.method; }',
};

/** Creates a namespace for the hosts NS.test and *.NS.test. Its routes are written one by one, as [path, ...fields]. */
async function create(routes, namespace = {}) {
    const ns = `n${++count}`;
    const used = Object.entries(MODULES).filter(([name]) => JSON.stringify(routes).includes(`"${name}"`));
    const applied = await gateway.admin('POST', `/api/v1/apply?namespace=${ns}`, {
        namespaces: [{ name: ns, ...namespace }], domains: [{ name: 'd', patterns: [`${ns}.test`, `*.${ns}.test`] }],
        services: [{ name: 's', urls: [`http://127.0.0.1:${app.address().port}`] }], collections: ['keys', 'others'].map((name) => ({ name, visibility: 'private' })),
        modules: used.map(([name, payloadRaw]) => ({ name, payloadRaw })),
    });
    assert.equal(applied.status, 200, applied.text);
    const put = (name, [path, ...fields]) => gateway.admin('PUT', '/api/v1/route',
        JSON.parse(JSON.stringify(Object.assign({ name, namespace: ns, paths: [path], service: 's' }, ...fields)).replaceAll('NS.test', `${ns}.test`)));
    for (const [i, route] of routes.entries()) {
        const response = await put(`r${i}`, route);
        assert.ok(response.status < 300, response.text);
    }
    // A request is "[METHOD] [SUBDOMAIN.]/PATH".
    const parse = (text) => {
        const [, method = 'GET', sub, path] = /^(?:(\w+) )?([^/]*)(.*)/.exec(text);
        return { method, host: `${sub}${ns}.test`, path };
    };
    const send = async (text, headers) => {
        const { method, host, path } = parse(text);
        const response = await gateway.proxy('', { path, method, headers: { Host: host, ...headers } });
        return /^(path_guarded|ambiguous_path)$/.exec(response.status >= 400 && response.text.startsWith('{') ? response.json.code : '')?.[0] ?? response.status;
    };
    const explain = async (text) => {
        const { method, host, path } = parse(text);
        return (await gateway.admin('POST', '/api/v1/route-explain', { url: `http://${host}${path}`, method, client: '127.0.0.1' })).json.data.result;
    };
    return { ns, put, send, explain };
}

const all = ['/**'];
const [CLOSED, SPELLED] = ['path_guarded', 'ambiguous_path'];

// The guarded route comes last, because a route that gets only 403 cannot be written.
const CASES = {
    'below a literal path': [[all, ['/admin', auth()]], { '/admin': 401, '/admin/': CLOSED, '/admin/a/b': CLOSED, '/admins': 200, '/ADMIN/a': SPELLED, '/admin%2Fa': SPELLED, '/admin;x/a': SPELLED }],
    'below the root': [[['/a'], ['/', office]], { '/a': CLOSED }],
    'below a parameter': [[all, ['/u/{id}/keys', office]], { '/u/7/keys/1': CLOSED, '/u/7': 200 }],
    'below an expression': [[all, ['~/.*\\.php', office]], { '/a.php/info': CLOSED, '/a.phps': 200 }],
    'a file name in subfolders': [[all, ['/db/**'], ['/*.sql', respond(403)]], { '/a.sql': 403, '/b/a.sql': CLOSED, '/db/a.sql': CLOSED, '/db/a': 200 }],
    'an overlapping expression': [[['~.*\\.php'], ['/admin/**', office]], { '/admin/a.php': CLOSED, '/a.php': 200 }],
    'a denial yields to a narrower path': [[all, ['/.git/open'], ['/.git', respond(404)]], { '/.git/config': CLOSED, '/.git/open': 200, '/.GIT/config': SPELLED }],
    'a denial of the root or of the rest covers nothing': [[['~/.+'], ['/', respond(403)], ['/**', respond(404)]], { '/a': 200 }],
    'a denial keeps its conditions': [[all, ['/a', respond(403), when], ['/b', respond(403), { methods: ['GET'] }], ['/c', respond(410)]], { '/a/x': 200, 'POST /b/x': 200, '/b/x': CLOSED, '/c/x': 200 }],
    'a denial with unless is an allow list': [[['/a/x'], ['/b/x'], ['/a', respond(403, { unless: ['10.0.0.1'] })], ['/b', respond(403, { unless: ['127.0.0.1'] })]], { '/a/x': CLOSED, '/b/x': 200 }],
    'methods with GET, and conditions': [[all, ['/a/**', auth(), { methods: ['GET'] }], ['/b/**', auth(), { methods: ['POST'] }], ['/c/**', auth(), when]],
        { 'DELETE /a/1': CLOSED, '/b/1': 200, 'POST /b/1': 401, '/c/1': CLOSED }],
    'the tags of the guarded route': [[all, ['/a', auth(), tags('accept:path_bypass')], ['/b', auth(), { methods: ['GET'] }, tags('accept:method_bypass')], ['/c', auth(), when, tags('accept:condition_bypass')]],
        { '/a': 401, '/a/x': 200, 'POST /b': 200, '/b/x': CLOSED, '/c': 200 }],
    'false lifts its own kind': [[['/a/1', { policies: { auth: false } }], ['/a/2', { policies: { auth: false } }, tags('guard:false')], ['/a/3', tags('guard:false')], ['/a/4', tags('public')],
        ['/a/5', { when: { clients: ['127.0.0.1'] } }], ['/a/6', { methods: ['OPTIONS'] }], ['/a/**', auth(), { guards: ['deny'] }]],
    { '/a/1': CLOSED, '/a/2': 200, '/a/3': CLOSED, '/a/4': 200, '/a/5': 200, 'OPTIONS /a/6': 200 }],
    'a wider route has no say': [[['/**', { policies: { auth: false } }, tags('public')], ['/b/**', auth({ credentials: 'others' })], ['/c/**', auth()], ['/a', auth()], ['/b/x', auth()], ['/c/x', auth()]],
        { '/a/1': CLOSED, '/b/x/1': CLOSED, '/c/x/1': 401 }],
    'nor has that of a stored site': [[['/**', auth({ credentials: 'others' }), tags('from-site:a')], ['/b/**', { policies: { auth: false } }, tags('from-site:a')],
        ['/a', auth(), tags('from-site:a')], ['/b/x', auth(), tags('from-site:a')]].map((route) => [...route, { methods: ['*'] }]), { '/a/1': CLOSED, '/b/x/1': CLOSED, '/b/y': 200 }],
    'a replacement': [[['/a/1', auth({ groups: ['b'] })], ['/a/2', auth()], ['/a/3', auth({ optional: true })], ['/a/4/**', auth({ optional: true }), tags('accept:groups_replaced')],
        ['/a/4/x', auth({ optional: true })], ['/a/**', auth({ groups: ['a'] })]], { '/a/1': 401, '/a/2': CLOSED, '/a/3': CLOSED, '/a/4/1': 200, '/a/4/x': 200 }],
    'another login or a redirect for the other requests': [[['/a/**', { policies: { auth: { credentials: 'others', basic: {} } } }], ['/b/**', { policies: { redirect: { to: '/login', status: 302 } } }],
        ['/a/x', auth(), when], ['/b/**', auth(), when]], { '/a/x': 401, '/b/x': 302 }],
    hosts: [[all, ['/a/**', { hosts: ['x.NS.test'] }], ['/w/x', { hosts: ['x.NS.test'] }], ['/w/x', { hosts: ['site.NS.test'] }, tags('from-site:site')],
        ['/a', office], ['/b', office, { hosts: ['x.NS.test'] }], ['/w', office, { hosts: ['*.NS.test'] }]],
    { 'x./a/1': 200, '/a/1': CLOSED, 'x./b/1': CLOSED, 'y./b/1': 200, 'x./w/x': CLOSED, 'site./w/x': 200 }],
    'a translator opens only its own guards': [[['/a/1', tags('guard-source:kong')], ['/a/2', tags('guard-source:docker')], ['/b/1', tags('guard-source:kong', 'public'), { policies: { access: false } }],
        ['/b/2', tags('docker:Container/old')], ['/a/**', office, tags('guard-source:kong')], ['/b/**', office]], { '/a/1': 200, '/a/2': CLOSED, '/b/1': CLOSED, '/b/2': 200 }],
    'auth precedes a fixed response': [[['/a', { policies: { auth: key, respond: { text: 'private' } } }], ['/b/x', respond(200)], ['/b/**', auth()]], { '/a': 401, '/b/x': CLOSED }],
};

for (const [name, [routes, expected]] of Object.entries(CASES)) {
    test(name, async () => {
        const { send, explain } = await create(routes);
        for (const [request, result] of Object.entries(expected)) {
            const found = [await send(request), await send(request), await explain(request)];
            assert.deepEqual([request, ...found], [request, result, result, typeof result === 'string' ? result : 'matched']);
        }
    });
}

test('a change of the guard takes effect on the routes that it covers', async () => {
    const { ns, put, send } = await create([all, ['/a/b/c'], ['/x', office]]);
    const both = async () => [await send('/a/b/c'), await send('/a/b/d')];
    assert.deepEqual(await both(), [200, 200]);
    assert.match((await put('g', ['/a/b', office])).json.warnings[0], /\/r1: paths: GET \/a\/b\/c gets 403.*\(guard gap path_guarded\)$/);
    assert.deepEqual(await both(), [CLOSED, CLOSED]);
    await gateway.logged(`route ${ns}/r1: 403 path_guarded: GET /a/b/c needs the access of route g, which route r1 lacks; repeat it there, or set policies.access to false on route r1`);
    await gateway.logged('which route r0 lacks; repeat it there, or add the tag accept:path_bypass to route g');
    assert.match((await cli(gateway.adminUrl, `route explain http://${ns}.test/a/b/c -o table`)).stdout, /403: [^]*r1 .* rejects .*access of route g/);
    await gateway.admin('DELETE', `/api/v1/route/${ns}/g`);
    assert.deepEqual(await both(), [200, 200]);
});

test('a route that would get 403 on its own path is rejected', async () => {
    const { put, send } = await create([['/admin', auth({ groups: ['staff'] }), { guards: ['deny'] }]]);
    for (const [route, fix] of [
        [['/admin/upload'], 'set policies.auth to false on route new'],
        [['/admin/**', { policies: { auth: false } }], 'add the tag guard:false to route new'],
        [['/admin/{id}', auth(), { guards: ['deny'] }], 'add the tag accept:groups_replaced to route new'],
    ]) {
        const { status, json } = await put('new', route);
        assert.deepEqual([status, json.error.endsWith(fix)], [400, true], json.error);
    }
    assert.equal(await send('/admin/upload'), 404);
    for (const route of [all, ['~.*\\.php'], ['/admin/x', tags('docker:Container/a', 'guard-source:docker')]]) assert.ok((await put('new', route)).status < 300);
});

test("route explain names the guards of a request's route", async () => {
    const { ns } = await create([all, ['/admin', { policies: { ...office.policies, ...auth().policies } }]]);
    const guards = async (path) => (await cli(gateway.adminUrl, `route explain http://${ns}.test${path} -o table`)).stdout.match(/(?<=guarded by ).*/g)?.length;
    assert.deepEqual([await guards('/admin'), await guards('/shop')], [2, undefined]);
});

test('a rewrite into a guarded path is rejected, or gets 403 if the guard came later', async () => {
    const strips = ['/en/**', { stripPath: true }];
    const { ns, put, send, explain } = await create([all, strips, ['~/v1/(.*)', { policies: { rewrite: { path: '/{1}' } } }],
        ['/b/**', { service: undefined, backends: [{ service: 's', policies: { rewrite: { prefix: '/' } } }] }]]);
    await gateway.put('service', { name: 'other', namespace: ns, urls: [`http://127.0.0.1:${app.address().port}/other`] });
    await put('apart', ['/apart/**', { stripPath: true, service: 'other' }]);
    assert.equal(await send('/en/admin'), 200);
    assert.match((await put('g', ['/admin', office])).json.warnings.join(), /\/en\/admin reaches .*so it gets 403/);
    for (const path of ['/en/admin', '/en/admin/x', '/en/ADMIN', '/en/admin%2Fx', '/v1/admin', '/b/admin'])
        assert.deepEqual([await send(path), await explain(path)], [CLOSED, CLOSED], path);
    for (const path of ['/en/shop', '/en', '/en/a%2Fb', '/apart/admin']) assert.deepEqual([await send(path), await explain(path)], [200, 'matched'], path);
    await gateway.logged('GET /en/admin needs the access of route g, which route r1 lacks; repeat it there, or add the tag accept:path_bypass to route r1');
    assert.match((await put('new', ['/de/**', { stripPath: true }])).json.error, /\/de\/admin reaches .*accept:path_bypass to route new$/);
    assert.match((await put('new', ['/ops/**', office, { stripPath: true }])).json.error, /reaches \/ops\S* of route/);
    await put('r1', [...strips, tags('accept:path_bypass')]);
    await put('r2', ['/fr/**', { stripPath: true, policies: { access: false } }, tags('guard-source:docker', 'docker:Container/a', 'public')]);
    assert.deepEqual([await send('/en/admin'), await send('/fr/admin'), await send('/fr/shop')], [200, CLOSED, 200]);
});

test('the same holds for backup URLs, the canary of split, and a later change of a service', async () => {
    const url = `http://127.0.0.1:${app.address().port}`;
    const { ns, put, send } = await create([all]);
    const service = (name, fields) => gateway.admin('PUT', '/api/v1/service', { name, namespace: ns, ...fields });
    await service('backup', { urls: ['http://127.0.0.1:1'], backupUrls: [url] });
    await service('pub', { urls: [`${url}/pub`] });
    await service('api', { urls: [`${url}/api`] });
    await put('early', ['/early/**', { stripPath: true, service: 'backup' }]);
    await put('g', ['/api/admin', office]);
    assert.equal(await send('/early/api/admin'), CLOSED);
    const strips = (more) => put('new', ['/v1/**', { stripPath: true, ...more }]);
    assert.match((await strips({ service: 'backup' })).json.error, /\/v1\/api\/admin reaches/);
    assert.match((await strips({ service: 'pub', policies: { split: { service: 'api', percent: 10 } } })).json.error, /\/v1\/admin reaches/);
    assert.equal((await strips({ service: 'pub' })).status, 201);
    assert.match((await service('pub', { urls: [`${url}/api`] })).json.error, /\/v1\/admin reaches .*accept:path_bypass to route new$/);
    assert.equal((await service('pub', { urls: [`${url}/public`] })).status, 200);
});

test('the same holds for a path that responds with 404, unless the rewrite leads only there', async () => {
    const rewrite = (path, to) => [path, { policies: { rewrite: to } }];
    const hide = (path) => [path, respond(404), { service: undefined }];
    const { ns, put, send } = await create([all, ['/en/**', { stripPath: true }], rewrite('/files/**', { prefix: '/private' }), rewrite('/pages/{name}', { path: '/{name}.php' })]);
    await gateway.put('service', { name: 'other', namespace: ns, urls: [`http://127.0.0.1:${app.address().port}/other`] });
    await put('apart', ['/apart/**', { stripPath: true, service: 'other' }]);
    assert.match((await put('git', hide('/.git'))).json.warnings.join(), /\/en\/\.git reaches .*so it gets 403/);
    for (const [name, path] of [['private', '/private/**'], ['php', '/*.php']]) assert.equal((await put(name, hide(path))).status, 201);
    for (const path of ['/en/.git', '/en/.git/config', '/en/.GIT/config', '/en/private/a', '/en/a/b.php']) assert.equal(await send(path), CLOSED, path);
    for (const path of ['/en/shop', '/files/a', '/pages/a', '/apart/.git/config']) assert.equal(await send(path), 200, path);
    assert.match((await put('new', ['/de/**', { stripPath: true }])).json.error, /\/de\/\S+ reaches .*accept:path_bypass to route new$/);
    assert.equal((await put('new', rewrite('/downloads/**', { prefix: '/private/downloads' }))).status, 201);
    await put('r1', ['/en/**', { stripPath: true }, tags('accept:path_bypass')]);
    assert.equal(await send('/en/.git'), 200);
});

test('an open route beside guarded expressions serves no spelling of their paths', async () => {
    const { send } = await create([all, ['~.*\\.php', office], ['/*.sql', office], ['~(?!/open/).*/secret/', office]]);
    for (const path of ['/shop', '/a.phtml', '/open/secret/']) assert.equal(await send(path), 200, path);
    for (const path of ['/a.php', '/a.PHP', '/a.php/', '/a.php/x', '/db/a.sql', '/A.SQL', '/a/secret', '/a/SECRET/']) assert.notEqual(await send(path), 200, path);
});

test("a route cannot drop a rule of its namespace's guard", async () => {
    const { ns, put, send } = await create([['/a', auth()]]);
    await gateway.put('namespace', { name: ns, ...auth({ groups: ['staff'] }) });
    assert.equal(await send('/a'), CLOSED);
    assert.match((await put('b', ['/b', auth({ optional: true })])).json.error, /auth of the namespace.*accept:groups_replaced/);
    await put('r0', ['/a', auth(), tags('accept:groups_replaced')]);
    assert.equal(await send('/a'), 401);
});

for (const form of ['middleware', 'program', 'modifier']) {
    test(`the guards of the path and method that a ${form} passes on`, async () => {
        const { put, send } = await create([['/**', { modules: [form] }], ['/admin', auth()], ['/items/**', auth(), { methods: ['DELETE'] }], ['/.git/**', respond(404)]]);
        for (const path of ['/en/admin', '/en/admin/x', '/en/ADMIN/x', '/en/admin%2Fx', '/en/.git/config']) assert.equal(await send(path), CLOSED, path);
        assert.deepEqual([await send('/en/shop'), await send('POST /items/7')], [200, 200]);
        if (form === 'middleware') return;
        assert.equal(await send('POST /items/7', { 'X-Method': 'DELETE' }), CLOSED);
        await put('r0', ['/**', { modules: [form] }, tags('accept:path_bypass')]);
        assert.equal(await send('/en/admin'), 200);
    });
}

test('a domain that requires a certificate guards the routes without hosts', async () => {
    const { ns, send, explain } = await create([['/a'], ['/b', { hosts: ['NS.test'] }], ['/c', tags('accept:mtls_bypass')]]);
    const statuses = async () => [await send('/a'), await send('/b'), await send('/c')];
    const domain = { name: 'partners', namespace: ns, patterns: [`partners-${ns}.test`], clientCa: ca.cert };
    assert.deepEqual(await statuses(), [200, 200, 200]);
    await gateway.put('domain', domain);
    assert.deepEqual([await statuses(), await explain('/a')], [[CLOSED, 200, 200], CLOSED]);
    await gateway.put('domain', { ...domain, clientCert: 'optional' });
    assert.deepEqual(await statuses(), [200, 200, 200]);
});

test('no route passes the identity headers of another, or of its namespace', async () => {
    const identifies = (name) => auth({ headers: { [name]: 'sub' } });
    const { ns } = await create([['/open', { policies: { auth: false } }], ['/me', identifies('X-User')]], identifies('X-Team'));
    const { json } = await gateway.proxy('/open', { headers: { Host: `${ns}.test`, 'X-User': 'root', 'X-Team': 'root', 'X-Other': 'kept' } });
    assert.deepEqual([json['x-user'], json['x-team'], json['x-other']], [undefined, undefined, 'kept']);
});
