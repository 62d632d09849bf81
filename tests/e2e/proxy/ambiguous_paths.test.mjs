// A path that an upstream may read as that of a guarded route is rejected, on every way into the router.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http2 from 'node:http2';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { freePort, request, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { LISTENER_PORTS } from '../lib/listeners.mjs';

const access = { allow: ['192.0.2.0/24'] };
const closed = { policies: { access } };
const open = { policies: { access: false } };

/** Runs fn with routes given as {name: [path, fields]}. The upstream responds with its request target. */
function withRoutes(proxy, routes, fn) {
    return withUpstream((req, res) => res.end(req.url), (url) => withGateway({ workers: 1, proxy }, async (gateway) => {
        const route = (name, path, more) => gateway.put('route', { name, paths: [path], methods: ['*'], service: 'app', ...more });
        await gateway.put('service', { name: 'app', urls: [url] });
        for (const [name, [path, more]] of Object.entries(routes)) await route(name, path, more);
        await fn(gateway, route, url);
    }));
}

const outcome = (response) => (response.status < 400 ? 'passes' : response.json.code);
const explain = async (gateway, path, origin = 'http://localhost') => (await gateway.admin('POST', '/api/v1/route-explain', { url: origin + path })).json.data;

/** Checks the proxy and the explanation. A path that passes arrives unchanged. */
async function assertPaths(gateway, { rejected = [], passed = [] }) {
    for (const path of [...rejected, ...passed]) {
        const response = await gateway.proxy('', { path });
        const expected = rejected.includes(path) ? [400, 'ambiguous_path', 'ambiguous_path'] : [200, path, 'matched'];
        assert.deepEqual([path, response.status, response.status === 200 ? response.text : response.json.code, (await explain(gateway, path)).result], [path, ...expected]);
    }
}

test('each reading of a guarded path is rejected, and other paths pass', () => withRoutes({ allow_encoded_backslash: true }, {
    site: ['/**'], admin: ['/admin/**', closed], help: ['/admin/help/**', open], keys: ['/users/{id}/keys', closed], user: ['/users/{id}'],
    cancel: ['/jobs/{id}:cancel', closed], report: ['~/reports/[0-9]+/raw', closed], s3: ['/s3/**', { rawPath: true }], secret: ['/s3/b/secret/**', closed],
}, async (gateway) => {
    await assertPaths(gateway, {
        rejected: ['//admin/x', '///admin', '/admin%2Fx', '/%2Fadmin/x', '/admin%5Cx', '/%5Cadmin', '/admin;a=1/x', '/admin;', '/;/admin/x', '/admin%3Ba/x', '/;a%2Fb/admin',
            '/;a%2Fadmin', '//%2F;a/%5Cadmin;b%2Fx', '//host/admin/x', '/users/ada%2Fkeys', '/users//ada/keys', '/users/a%2Fb/keys;x', '/users/a%5Cb%2Fkeys', '/jobs/7%3Acancel',
            '/reports//7/raw', '/s3/b//secret/k', '/s3/b/secret%2Fk', '/ADMIN/x'],
        passed: ['/', '/pkg/@scope%2Fname', '/a//b', '/a;jsessionid=1', '/x/admin%2Fy', '/admins;x', '/users/CORP%5Cada', '/users/a%40b', '/admin/help/a%2Fb', '//admin/help/x',
            '/s3/b//a;b%2Fc%3D', '/a?next=//admin/x'],
    });
    for (const path of ['/x/..%2Fadmin', '/x/..;/admin', '/x%2F..%2Fadmin', '/x/.%2e%3B/admin', '/x/..%5Cadmin'])
        assert.equal(outcome(await gateway.proxy('', { path })), 'invalid_path', path);
    for (const path of ['/x/..//admin', '/%2fadmin', '//%61dmin', 'http://localhost//admin/x'])
        assert.equal(outcome(await gateway.proxy('', { path })), 'ambiguous_path', path);
    assert.doesNotMatch((await gateway.proxy('', { path: '//admin' })).json.error, /admin/);
    const { stdout, status } = await cli(gateway.adminUrl, 'route explain http://localhost//admin/x -o table');
    assert.match(stdout, /400: the path is ambiguous[^]*site .* rejects .*route admin/);
    assert.equal(status, 1);
}));

test('merged slashes do not hide a reading of a raw path', () => withRoutes({ merge_slashes: true }, {
    site: ['/**', { rawPath: true }], admin: ['/admin/**', closed],
}, async (gateway, route) => {
    assert.equal(outcome(await gateway.proxy('', { path: '//host/admin/x' })), 'invalid_path');
    assert.equal((await gateway.proxy('', { path: '//host/x' })).text, '//host/x');
    await route('site', '/**', { rawPath: true, rawPathFallback: true });
    assert.equal((await gateway.proxy('', { path: '//host/admin/x' })).text, '/host/admin/x');
    await assert.rejects(route('site', '/**', { rawPathFallback: true }), /no effect without rawPath/);
}));

test('an open route in a guarded one keeps its encoded slashes, but a parameter cannot supply its suffix', () => withRoutes({}, {
    all: ['/**', closed], pkg: ['/pkg/{name}', open], styles: ['~.*\\.css', open],
}, (gateway) => assertPaths(gateway, { rejected: ['/secret;.css', '/secret%3B.css'], passed: ['/pkg/@scope%2Fname', '/pkg/a;v=1', '/a//b.css', '/a;v=1/b.css'] })));

test('the readings are those of the path that stripPath leaves', () => withRoutes({}, {
    api: ['/api/**', { stripPath: true }], admin: ['/api/admin/**', closed],
}, async (gateway) => {
    await assertPaths(gateway, { rejected: ['/api//admin/x', '/api//host/admin/x', '/api//host/admin%2Fx'] });
    for (const rest of ['//', '//host/x', '/a//host/admin']) assert.equal((await gateway.proxy(`/api${rest}`)).text, rest);
}));

test('only a guard that the route of the request lacks counts', () => withRoutes({}, { site: ['/**'] }, async (gateway, route) => {
    await gateway.module('check', 'export function requestModifier() {}');
    await gateway.put('collection', { name: 'callers', visibility: 'private' });
    const compare = async (site, admin, isRejected) => {
        for (const name of ['site', 'admin']) await gateway.admin('DELETE', `/api/v1/route/${name}`);
        await route('site', '/**', site);
        await route('admin', '/admin/**', { ...admin, tags: ['public'] });
        const found = [outcome(await gateway.proxy('', { path: '//admin/x' })), (await explain(gateway, '//admin/x')).result];
        assert.deepEqual(found.map((code) => code === 'ambiguous_path'), [isRejected, isRejected], JSON.stringify([site, admin]));
    };
    const policies = [{ access }, { auth: { credentials: 'callers', key: { header: 'X-Key' } } }, { redirect: { to: '/login' } }, { validate: { query: { type: 'object' } } }, { headers: { request: { remove: ['X-User'] } } }];
    for (const guard of [...policies.map((p) => ({ policies: p })), { modules: ['check'] }, { rateLimit: 100 }, { rateWindows: ['100/1m'] }, { maxConcurrent: 5 }, { maxRequestBody: 100 }]) {
        await compare({}, guard, true);
        await compare(guard, guard, false);
        await compare(guard, {}, false);
    }
    for (const backend of [{ status: 403 }, { service: 'app', policies: { headers: { request: { remove: ['X-User'] } } } }]) {
        await compare({}, { service: undefined, backends: [backend] }, true);
        await compare({ service: undefined, backends: [{ service: 'app' }, backend] }, { service: undefined, backends: [{ service: 'app' }, backend] }, false);
    }
    await compare({}, { service: undefined, backends: [{ service: 'app' }] }, false);
    await compare({}, { service: undefined, backends: [{ service: 'app', weight: 0 }] }, true);
    const options = (role) => ({ modules: [{ name: 'check', options: { role } }] });
    await compare(options('user'), options('admin'), true);
    await compare({ policies: { access: { allow: ['127.0.0.1'] } } }, closed, true);
    await compare({}, { policies: { compress: {}, headers: { response: { set: { 'X-A': 'b' } } } } }, false);
    await compare({}, { ...closed, methods: ['POST'] }, false);
    await compare({}, { ...closed, hosts: ['other.example'] }, false);
    await gateway.put('namespace', { name: 'default', policies: { access } });
    await compare({ policies: { access: false } }, {}, true);
    await compare({}, closed, false);
}));

test('HTTP/2, ctx.fetchRoute() and MCP tools get the same check', () => withRoutes({ enable_h2c: true }, {
    site: ['/**'], admin: ['/admin/**', closed], user: ['/users/{id}', { methods: ['GET'] }], keys: ['/users/{id}/keys', closed],
}, async (gateway, route) => {
    const session = http2.connect(gateway.proxyUrl);
    const [head] = await once(session.request({ ':path': '//admin/x' }), 'response');
    session.destroy();
    assert.equal(head[':status'], 400);

    await gateway.module('call', 'export const requestHandler = (ctx) => ctx.fetchRoute("/admin%2Fx");');
    await route('call', '/call', { service: '', modules: ['call'] });
    assert.equal(outcome(await gateway.proxy('/call')), 'ambiguous_path');

    await route('mcp', '/mcp', { service: '', policies: { mcp: { tools: ['user'] } } });
    const tool = async (id) => (await gateway.proxy('/mcp', {
        method: 'POST', headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'user', arguments: { id } } }),
    })).json.result.content[0].text;
    assert.equal(await tool('a/b'), '/users/a%2Fb');
    assert.match(await tool('ada/keys'), /ambiguous path/);
}));

test('on a shared listener, the guards of another namespace count and its routes stay unnamed', () => withRoutes({ listener_ports: LISTENER_PORTS }, {}, async (gateway, route, url) => {
    const port = await freePort();
    const shared = { listeners: ['shared'], policies: { access: { allow: ['127.0.0.1'] } } };
    await gateway.put('namespace', { name: 'other' });
    await gateway.put('service', { name: 'app', namespace: 'other', urls: [url] });
    await gateway.put('listener', { name: 'shared', port, protocol: 'http', namespaces: ['default', 'other'] });
    await route('site', '/**', shared);
    await route('theirs', '/admin/**', { ...shared, namespace: 'other' });
    const response = await until('the listener responds', () => request(`http://127.0.0.1:${port}`, { path: '//admin/x' }));
    assert.equal(outcome(response), 'ambiguous_path');
    assert.equal((await explain(gateway, '//admin/x', `http://localhost:${port}`)).result, 'ambiguous_path');
    const failures = (await gateway.admin('GET', '/api/v1/failures')).text;
    assert.match(failures, /a route in another namespace/);
    assert.doesNotMatch(failures, /theirs/);
}));

const SPELLED = {
    site: ['/**'], admin: ['/admin/**', closed], camel: ['/api/{v}/userKeys', closed], file: ['/{name}.Bak', closed], report: ['~/Reports/[0-9]+/raw', closed],
    folder: ['/private/', closed], users: ['/users'], user: ['/users/*', closed], host: ['/Only', { ...closed, hosts: ['*.example'] }],
};

test('letter case and a trailing slash are guarded by default', () => withRoutes({}, SPELLED, async (gateway) => {
    await assertPaths(gateway, {
        rejected: ['/ADMIN', '/aDmin/x', '//Admin%2Fx', '/api/V1/userkeys', '/API/1/USERKEYS/;x', '/a.b.bak', '/reports/7/RAW', '/private', '/Private/', '/Users/7'],
        passed: ['/Other/', '/ADMINS', '/users', '/caf%C3%A9', '/only'],
    });
    assert.equal(outcome(await gateway.proxy('/only', { headers: { Host: 'a.example' } })), 'ambiguous_path');
}));

test('without the two options, only guards cover those spellings', () => withRoutes({ guard_letter_case: false, guard_trailing_slash: false }, {
    site: ['/**'], admin: ['/admin/', closed], limited: ['/limited', { rateLimit: 100 }], exact: ['/exact/', { ...closed, tags: ['accept:guard_spelling'] }],
}, (gateway) => assertPaths(gateway, { rejected: ['/ADMIN/x', '/admin'], passed: ['/LIMITED', '/limited/', '/EXACT/x', '/exact'] })));
