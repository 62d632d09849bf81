// Modules that a namespace runs on all its routes.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import test, { after, before } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { freePort, Gateway } from '../lib/gateway.mjs';
import { LISTENER_PORTS } from '../lib/listeners.mjs';

const GUARD = `export const helper = 1;
    export function requestModifier(ctx) {
        const { headers } = ctx.request();
        if (headers.get("X-Pass") !== ctx.options.pass) return ctx.reject(403, "guarded", "no");
        ctx.set("order", [...ctx.get("order") ?? [], "guard" + ctx.request().readBody().byteLength]);
        ctx.response().headers.set("X-Guard", ctx.caller()?.name ?? "anonymous");
    }`;
const OWN = 'export const requestModifier = (ctx) => Response.json([...ctx.get("order") ?? [], "own"]);';
const pass = { headers: { 'X-Pass': 'a' } };
const GUARDED = [{ name: 'guard', options: { pass: 'a' } }];

let gateway;
const put = (kind, body) => gateway.admin('PUT', `/api/v1/${kind}`, body);
const route = (name, fields) => ({ name, paths: [`/${name}`], ...fields });
const setModules = (modules) => gateway.put('namespace', { name: 'default', modules });
const statuses = async (path) => [(await gateway.proxy(path)).status, (await gateway.proxy(path, pass)).status];

before(async () => {
    gateway = new Gateway({ workers: 1, test_server: { port: 0 } });
    gateway.config.proxy.listener_ports = LISTENER_PORTS;
    await gateway.start();
    await gateway.put('service', { name: 'echo', urls: [`http://127.0.0.1:${gateway.testPort}`] });
    await gateway.module('guard', GUARD, { scope: 'namespace', optionsSchema: { required: ['pass'] } });
    await gateway.module('own', OWN);
});
after(() => gateway.remove());

test('they guard every kind of route, from the write on and until they are removed', async () => {
    await gateway.put('collection', { name: 'keys', visibility: 'private' });
    const locked = { auth: { credentials: 'keys', key: {}, optional: true }, quota: { name: 'calls', limit: 1 } };
    const routes = {
        proxied: [200, { service: 'echo' }],
        cached: [200, { service: 'echo', policies: { cache: { ttl: '1h' } } }],
        chained: [200, { modules: ['own'] }],
        fixed: [203, { policies: { ...locked, respond: { status: 203, text: 'fixed' } } }],
        moved: [308, { policies: { redirect: { to: 'https://moved.test/', status: 308 } } }],
    };
    const check = async (isGuarded) => {
        for (const [name, [status]] of Object.entries(routes)) assert.deepEqual(await statuses(`/${name}`), [isGuarded ? 403 : status, status], name);
    };
    for (const [name, [, fields]] of Object.entries(routes)) await gateway.put('route', route(name, fields));
    await check(false);
    await setModules(GUARDED);
    await check(true);
    assert.match((await gateway.proxy('/cached', pass)).headers['cache-status'], /\bhit\b/);
    assert.deepEqual((await gateway.proxy('/chained', { ...pass, method: 'POST', body: 'abc' })).json, ['guard3', 'own']);
    const fixed = await gateway.proxy('/fixed', { ...pass, method: 'POST', body: 'abc' });
    assert.deepEqual([fixed.text, fixed.headers['x-guard']], ['fixed', 'anonymous']);

    await gateway.module('guard', GUARD.replace('403', '451'));
    for (const name of ['proxied', 'fixed']) assert.equal((await gateway.proxy(`/${name}`)).status, 451);
    await gateway.module('guard', GUARD);
    await setModules([]);
    await check(false);
});

test('a route skips one or gives it other options, and no other spelling of a path passes it', async () => {
    await setModules(GUARDED);
    await gateway.put('route', route('skips', { paths: ['/site/**'], service: 'echo', skipModules: ['guard'] }));
    await gateway.put('route', route('inner', { paths: ['/site/admin/**'], service: 'echo' }));
    assert.deepEqual(await statuses('/site/a'), [200, 200]);
    assert.equal((await gateway.proxy('/site/admin;v=1/a')).json.code, 'ambiguous_path');
    await gateway.put('route', route('other', { modules: ['own', { name: 'guard', options: { pass: 'b' } }] }));
    assert.deepEqual(await statuses('/other'), [403, 403]);
    assert.deepEqual((await gateway.proxy('/other', { headers: { 'X-Pass': 'b' } })).json, ['guard0', 'own']);
    assert.match((await put('route', route('skips', { service: 'echo', skipModules: ['gaurd'] }))).text, /gaurd is not in the modules/);
    assert.deepEqual(await statuses('/skips'), [403, 200]);
    await setModules([]);
    assert.match((await put('route', route('skips', { service: 'echo', skipModules: ['typo'] }))).text, /typo is not in the modules/);
});

test('a route that lists one without options gets those of the namespace', async () => {
    await gateway.module('lax', GUARD);
    await setModules([{ name: 'lax', options: { pass: 'a' } }]);
    await gateway.put('route', route('bare', { service: 'echo', modules: ['lax'] }));
    assert.deepEqual(await statuses('/bare'), [403, 200]);
});

test('a module for a policy is rejected in modules, with the right field', async () => {
    await gateway.put('secret', { name: 'key', data: 'k' });
    const source = 'export const authenticate = () => null;';
    await gateway.module('copy', `export const optionsSchema = { $schema: "dgate:options", type: "object" }; ${source}`);
    for (const [name, options, field] of [
        ['dgate:introspection', { url: 'http://127.0.0.1:1', clientId: 'c', clientSecret: 'key', audience: 'a' }, 'use policies.auth.module'],
        ['dgate:upstream-auth', { type: 'secret', service: 'echo', secret: 'key' }, 'use policies.upstreamModifier'],
        ['copy', {}, 'use policies.auth.module'],
    ]) {
        const modules = [{ name, options }];
        assertError(await put('namespace', { name: 'default', modules }), invalid('modules', 'invalid_value', field));
        assertError(await put('route', route('misplaced', { service: 'echo', modules })), invalid('modules[0]', 'invalid_value', field));
    }
    const policies = { auth: { module: { name: 'dgate:webhook', options: { format: 'github', secret: 'key' } } } };
    assertError(await put('route', route('misplaced', { service: 'echo', policies })), invalid('policies.auth.module.name', 'invalid_value', 'belongs in modules'));
    await gateway.module('plain', source);
    assert.match((await put('namespace', { name: 'default', modules: ['plain'] })).json.warnings.join(), /use policies.auth.module/);
});

test('a write that omits them keeps them, with their options', async () => {
    const stored = async () => (await gateway.admin('GET', '/api/v1/namespace/default')).json.data.moduleOptions;
    await setModules(GUARDED);
    await gateway.put('namespace', { name: 'default', tags: ['a'] });
    await setModules(['guard']);
    for (const file of [{ namespaces: [{ name: 'default' }] }, JSON.parse((await cli(gateway.adminUrl, ['export', '-o', 'json'])).stdout)]) {
        const applied = await cli(gateway.adminUrl, ['apply', '-f', '-'], { input: JSON.stringify({ namespaces: file.namespaces }) });
        assert.equal(applied.status, 0, applied.stderr);
    }
    assert.deepEqual(await stored(), { guard: { pass: 'a' } });
    assert.deepEqual(await statuses('/proxied'), [403, 200]);
    await gateway.admin('PATCH', '/api/v1/namespace/default', { modules: ['own'] });
    assert.equal(await stored(), undefined);
    assertError(await gateway.admin('DELETE', '/api/v1/module/own'), coded('in_use', 'namespace default'));
});

test('what would not run is rejected at the write', async () => {
    const tryModules = (modules) => put('namespace', { name: 'default', modules });
    await gateway.module('importer', 'import { helper } from "guard"; export const requestModifier = () => void helper;');
    await gateway.module('chooser', 'export const fetchUpstream = () => "http://127.0.0.1:1";');
    assertError(await tryModules(['gone']), invalid('modules[0]', 'reference_not_found', 'gone'));
    assertError(await tryModules([{ name: 'guard' }]), invalid('modules[0].options', 'schema_violation', 'pass'));
    assertError(await tryModules([{ name: 'dgate:webhook', options: { format: 'github', secret: 'gone' } }]), invalid('modules[0].options.secret', 'reference_not_found'));
    assertError(await tryModules(['importer']), invalid('modules', 'invalid_value', 'imports "guard"'));
    assertError(await tryModules(['chooser']), invalid('modules', 'invalid_value', 'fetchUpstream'));
    await setModules(GUARDED);
    assertError(await put('route', route('lib', { service: 'echo', modules: ['importer', ...GUARDED] })), invalid('modules[1]', 'invalid_value', 'never runs'));
    assertError(await put('module', { name: 'own', payloadRaw: `import "guard"; ${OWN}` }), invalid('payload', 'invalid_value', 'guard'));
});

test('a TCP route is closed unless it skips them', async () => {
    const port = await freePort();
    const relay = { name: 'relay', listeners: ['tcp'], service: 'raw' };
    const isRelayed = async () => {
        let text = '';
        const socket = net.connect(port, '127.0.0.1').on('data', (data) => (text += data)).on('error', () => {});
        socket.write('GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
        await once(socket, 'close').catch(() => {});
        return text.startsWith('HTTP/1.1 200');
    };
    await setModules(GUARDED);
    await gateway.put('listener', { name: 'tcp', port, protocol: 'tcp', namespaces: ['default'] });
    await gateway.put('service', { name: 'raw', urls: [`tcp://127.0.0.1:${gateway.testPort}`] });
    assert.match((await put('route', relay)).text, /rejects all connections/);
    assert.equal(await isRelayed(), false);
    await gateway.put('route', { ...relay, skipModules: ['guard'] });
    assert.equal(await isRelayed(), true);
});
