// The route field guards: access, auth and guard modules precede every responder, and cover other spellings of the paths.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rmSync, symlinkSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { Gateway, temporaryDirectory, until, withUpstream } from '../lib/gateway.mjs';
import { connect } from '../lib/websockets.mjs';

const program = (body) => `export default { async fetch(request, env, ctx) { ${body} } };`;
const GUARDS = {
    modifier: 'export const NAME = "X-Pass"; export const requestModifier = (ctx) => ctx.request().headers.has(ctx.options?.header ?? NAME);',
    handler: 'export async function requestHandler(ctx) { if (!ctx.request().headers.has("X-Pass")) return 403; return true; }',
    middleware: program('return request.headers.has("X-Pass") && fetch(request);'),
    verdict: program('return request.headers.has("X-Pass") || 403;'),
};
const MODULES = {
    ...GUARDS,
    early: 'export const requestModifier = () => new Response("private");',
    late: 'export const requestHandler = () => new Response("private");',
    app: program('return new Response("private");'),
    pair: program('const [client, server] = new WebSocketPair(); server.accept(); return new Response(null, { status: 101, webSocket: client });'),
};
const root = temporaryDirectory();
const respond = { text: 'private' };
const auth = { credentials: 'keys', key: {} };
const post = (value) => ({ method: 'POST', body: JSON.stringify(value), headers: { 'Content-Type': 'application/json' } });
const upstream = http.createServer((req, res) => req.resume().on('end', () => res.writeHead(200, { 'Content-Type': 'application/json' }).end('{"from":"private"}')));
let gateway, pass;

before(async () => {
    writeFileSync(join(root, 'a.txt'), 'private');
    symlinkSync('a.txt', join(root, 'link.txt'));
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    gateway = await new Gateway({ workers: 1, proxy: { static_dirs: [`*:${root}`] } }).start();
    await gateway.put('service', { name: 'up', urls: [`http://127.0.0.1:${upstream.address().port}`] });
    await gateway.put('collection', { name: 'keys', visibility: 'private' });
    await gateway.put('route', { name: 'tool', tags: ['public'], paths: ['/tool'], methods: ['GET'], service: 'up' });
    pass = { 'X-Pass': '1', 'X-Api-Key': (await gateway.admin('POST', '/api/v1/credential', { collection: 'keys', caller: 'ann' })).json.data.key };
    for (const [name, source] of Object.entries(MODULES)) await gateway.module(name, source);
});
after(async () => {
    await gateway?.remove();
    upstream.close();
    rmSync(root, { recursive: true });
});

// Routes strip their paths and share an upstream. If all have this tag, it opens no guard of a path.
const put = (name, fields) => gateway.admin('PUT', '/api/v1/route', { name, paths: [`/${name}/**`], methods: ['*'], tags: ['public'], ...fields });
const get = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
const admitted = (path, options = {}) => gateway.proxy(path, { ...options, headers: { ...pass, ...options.headers } });
const statuses = async (path) => [(await gateway.proxy(path)).status, (await admitted(path)).status];

let count = 0;
// Returns the path of a new route.
async function route(fields) {
    const response = await put(`r${++count}`, { stripPath: true, ...fields });
    assert.ok(response.status < 300, response.text);
    return `/r${count}`;
}

const RESPONDERS = {
    'a service': { service: 'up' },
    'a cache hit': { service: 'up', policies: { cache: { ttl: '1h' } } },
    'a requestModifier': { modules: ['early'] },
    'a requestHandler': { modules: ['late'] },
    'a program': { modules: ['app'] },
    'a folder': { policies: { static: { root } } },
    mcp: { policies: { mcp: { tools: ['tool'] } }, options: post({ jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'tool' } }) },
    llm: { policies: { llm: { models: { m: [{ service: 'up' }] } } }, file: 'v1/chat/completions', options: post({ model: 'm', messages: [] }) },
    respond: { policies: { respond } },
    'respond before a module': { modules: ['late'], policies: { respond: { ...respond, status: 203 } }, status: 203 },
    redirect: { policies: { redirect: { to: '/private', status: 308 } }, status: 308 },
};

for (const [name, { file = 'a.txt', options, status = 200, ...fields }] of Object.entries(RESPONDERS)) {
    test(`guards precede ${name}`, async () => {
        const policies = { ...fields.policies, auth };
        const all = Object.keys(GUARDS);
        for (const guard of [{ guards: true, policies }, { guards: all.toReversed(), policies }, ...all.map((module) => ({ guards: [module] }))]) {
            const path = `${await route({ ...fields, ...guard })}/${file}`;
            const got = await admitted(path, options);
            assert.equal(got.status, status, `${guard.guards}: ${got.text}`);
            assert.match(got.headers.location ?? got.text, /private/);
            assert.equal((await gateway.proxy(path, options)).status, guard.policies ? 401 : 403, String(guard.guards));
        }
    });
}

test('guards precede a WebSocket handler', async () => {
    for (const guard of Object.keys(GUARDS)) {
        const url = `ws://127.0.0.1:${gateway.proxyPort}${await route({ guards: [guard], modules: ['pair'] })}`;
        await assert.rejects(connect(url), /403/);
        (await connect(url, undefined, { headers: pass })).terminate();
    }
});

test('a fixed response counts for limits, and preflights and the HTTPS redirect stay open', async () => {
    const fields = { guards: ['modifier'], policies: { respond, auth, cors: { origins: ['https://a.test'] } } };
    const path = await route({ ...fields, rateWindows: ['2/1d'] });
    assert.deepEqual([...await statuses(path), ...await statuses(path)], [401, 200, 429, 429]);
    assert.equal((await gateway.proxy(path, { method: 'OPTIONS', headers: { Origin: 'https://a.test', 'Access-Control-Request-Method': 'GET' } })).status, 204);
    assert.deepEqual(await statuses(await route({ ...fields, redirectHttps: true })), [307, 307]);
    assert.deepEqual(await statuses(await route({ service: 'up', policies: { auth, redirect: { scheme: 'https', status: 308 } } })), [308, 308]);
});

test('a held response survives a change of its route, and its guard sees no forged identity', async () => {
    const held = [];
    await gateway.module('who', 'export function requestHandler(ctx) { ctx.response().headers.set("X-Who", ctx.request().headers.get("Remote-User") + ctx.request().readBody().byteLength); return true; }');
    await withUpstream((req, res) => held.push(res), async (url) => {
        for (const [guards, who] of [[true, undefined], [['who'], 'ann3']]) {
            const path = await route({ guards, modules: ['late'], policies: { respond: { text: 'old' }, auth: { forward: { url, responseHeaders: ['Remote-User'] } } } });
            const pending = gateway.proxy(path, { method: 'POST', body: 'abc', headers: { 'Remote-User': 'root' } });
            const check = await until('the auth service has the request', () => held.shift());
            await gateway.admin('DELETE', `/api/v1/route/default${path}`);
            check.writeHead(200, { 'Remote-User': 'ann' }).end();
            const got = await pending;
            assert.deepEqual([got.text, got.headers['x-who']], ['old', who]);
        }
    });
});

test("a guard always runs, between the namespace's modules and the route's", async (t) => {
    t.after(() => gateway.put('namespace', { name: 'default', modules: [] }));
    await gateway.module('importer', 'import { NAME } from "modifier"; export const requestHandler = () => new Response(NAME);');
    assert.deepEqual(await statuses(await route({ guards: ['modifier'], modules: ['importer'] })), [403, 200]);
    await gateway.module('wrapper', 'export { requestModifier } from "modifier";');
    assert.deepEqual(await statuses(await route({ guards: ['wrapper'], modules: ['modifier'], policies: { respond } })), [403, 200]);
    assert.deepEqual(await statuses(await route({ guards: [{ name: 'modifier', options: { header: 'X-Other' } }], service: 'up' })), [403, 403]);
    await gateway.put('namespace', { name: 'default', modules: ['handler'] });
    assert.deepEqual(await statuses(await route({ guards: ['handler'], skipModules: ['handler'], service: 'up' })), [403, 200]);

    for (const name of 'ac') await gateway.module(name, program(`const next = new Request(request); next.headers.append("X-Order", "${name}"); return fetch(next);`));
    for (const name of 'bd') await gateway.module(name, `export function requestHandler(ctx) { const { headers } = ctx.request(); headers.set("X-Order", headers.get("X-Order") + ", ${name}"); return true; }`);
    await gateway.module('e', 'export const requestModifier = (ctx) => new Response(ctx.request().headers.get("X-Order"));');
    await gateway.put('namespace', { name: 'default', modules: ['a'] });
    for (const service of ['', 'up']) assert.equal((await gateway.proxy(await route({ guards: [...'bcd'], modules: ['e'], service }))).text, 'a, b, c, d');
    for (const guard of Object.keys(GUARDS)) assert.deepEqual(await statuses(await route({ guards: [guard], service: 'up' })), [403, 200], guard);
});

// The code of a function, its status under guard, and under module.
const RESULTS = [
    ['return true', 200, 200],
    ['return new Request("http://" + ctx.request().host + "/other")', 200, 200],
    ['', 403, 200],
    ...['false', 'null', '""', '0', 'NaN'].map((value) => [`return ${value}`, 403, 403]),
    ['return 401', 401, 401],
    ['return { status: 429 }', 429, 429],
    ['ctx.response().status(401)', 401, 401],
    ['return ctx.response().status(402)', 402, 402],
    ['ctx.response().statusCode = 404; return false', 404, 404],
    ['ctx.response().status(401); return true', 401, 401],
    ['ctx.response().status(202).end()', 202, 202],
    ...['"yes"', '1', '200', '{ admin: true }', '["a"]', 'ctx.response()'].map((value) => [`return ${value}`, 500, 200]),
    // None of our actions gives a value that rejects.
    ...['ctx.setLogField("a", 1)', 'ctx.set("a", 0)', 'ctx.request().removeTrailers()', 'ctx.request().setPrivateHeader("X-A", "1")', 'setCache("a", 0)', 'console.log()']
        .map((call) => [`return ${call}`, 403, 200]),
    ...['headers.set("X-A", "")', 'headers.add("X-A", "")', 'headers.del("X-A")', 'query.set("a", "")', 'query.del("a")', 'writeBody("")', 'writeJson(0)']
        .map((call) => [`return ctx.request().${call}`, undefined, 200]),
];

test('a guard must say yes, and another module must not say no', async () => {
    const checks = `import { setCache } from "dgate/storage"; const checks = [${RESULTS.map(([code]) => `(ctx) => { ${code}; }`)}];
        const check = (ctx) => checks[ctx.request().headers.get("X-Row")](ctx);`;
    await gateway.module('sync', `${checks} export const requestModifier = check;`, { moduleApi: 'dgate1' });
    await gateway.module('async', `${checks} export const requestModifier = async (ctx) => check(ctx);`, { moduleApi: 'dgate1' });
    await gateway.module('handles', `${checks} export const requestHandler = async (ctx) => check(ctx);`, { moduleApi: 'dgate1' });
    for (const [field, name, column] of [['guards', 'sync', 1], ['guards', 'async', 1], ['guards', 'handles', 1], ['modules', 'sync', 2], ['modules', 'async', 2]]) {
        const path = await route({ [field]: [name], service: 'up' });
        for (const [i, row] of RESULTS.entries()) {
            if (row[column] !== undefined) assert.equal((await gateway.proxy(path, { headers: { 'X-Row': i } })).status, row[column], `${field} ${name}: ${row[0]}`);
        }
    }
    await gateway.logged(/the guard returned nothing, so the request gets 403: return true to admit.* name=async/);

    await gateway.module('fetches', program('return [true, request, undefined, "", 401, {}][request.headers.get("X-Row")];'));
    await gateway.module('script', 'function requestModifier(ctx) { return [true, undefined, false, 401][ctx.request.headers["x-row"]]; }', { moduleApi: 'dgate2' });
    for (const [fields, expected] of [[{ guards: ['fetches'] }, [200, 200, 403, 403, 401, 500]], [{ guards: ['script'] }, [200, 403, 403, 401]], [{ modules: ['script'] }, [200, 200, 200, 200]]]) {
        const path = await route({ ...fields, service: 'up' });
        assert.deepEqual(await Promise.all(expected.map(async (_, i) => (await gateway.proxy(path, { headers: { 'X-Row': i } })).status)), expected, JSON.stringify(fields));
    }
});

test('a write reports a guard that can end without a result', async () => {
    for (const [body, isReported] of [
        ['if (!ok) return 401;', true],
        ['if (ok) return; return false;', true],
        ['return ok ? undefined : 401;', true],
        ['return ctx.caller()?.admin;', true],
        ['return await check(ctx);', true],
        ['switch (ok) { case 1: return true; default: break; }', true],
        ['return ctx.caller()?.admin ?? false;', false],
        ['try { check(ctx); return true; } catch { ctx.response().status(401).end(); }', false],
        ['switch (ok) { case 1: case 2: return true; default: throw new Error("no"); }', false],
        ['for (;;) { if ([1].some(() => { return; })) return true; }', false],
    ]) {
        await gateway.module(`ends${++count}`, `const ok = Date.now(); function check(ctx): void {}\nexport async function requestModifier(ctx) { ${body} }`);
        const warnings = (await put(`r${count}`, { guards: [`ends${count}`], service: 'up' })).json.warnings?.join() ?? '';
        assert.equal(/\(line 2\) can end requestModifier without a result.*return true to admit/.test(warnings), isReported, body + warnings);
    }
    assert.doesNotMatch((await put('ends', { modules: [`ends${count - 9}`], service: 'up' })).text, /without a result/);
});

test('a guard fails closed, and so does its canary', async () => {
    for (const [i, source] of [program('ctx.passThroughOnException(); throw new Error("planned");'), program('return "yes";'), 'module.exports = Object.fromEntries([["response" + "Modifier", () => {}]]);'].entries()) {
        await gateway.module(`broken${i}`, source, { moduleType: 'javascript' });
        assert.deepEqual(await statuses(await route({ guards: [`broken${i}`], service: 'up' })), [500, 500], source);
    }
    await gateway.module('stable', GUARDS.handler);
    const path = await route({ guards: ['stable'], service: 'up' });
    await gateway.module('next', GUARDS.handler.replace('403', '451'), { versionOf: 'stable', share: 100 });
    assert.deepEqual(await statuses(path), [451, 200]);
});

test('what cannot guard is rejected at the write', async () => {
    const idle = 'export const responseModifier = () => {};';
    await gateway.module('idle', idle);
    for (const [fields, error] of [
        [{ guards: 'modifier' }, invalid('guards', 'invalid_value', 'list')],
        [{ guards: ['modifier', 'modifier'] }, invalid('guards[1]', 'invalid_value', 'twice')],
        [{ guards: [{ name: 'modifier', option: {} }] }, invalid('guards[0]', 'unknown_field')],
        [{ guards: ['gone'] }, invalid('guards[0]', 'reference_not_found')],
        [{ guards: ['modifier'], modules: ['gone'] }, invalid('modules[0]', 'reference_not_found')],
        [{ guards: ['idle'] }, invalid('guards[0]', 'invalid_value', 'cannot reject')],
        [{ guards: [{ name: 'dgate:webhook', options: { format: 'github', secret: 'gone' } }] }, invalid('guards[0].options.secret', 'reference_not_found')],
        [{ guards: ['modifier'], modules: [{ name: 'modifier', options: { header: 'Host' } }] }, invalid('modules', 'invalid_value', 'runs once')],
    ]) assertError(await put('bad', { service: 'up', ...fields }), error);
    await gateway.module('used', GUARDS.handler);
    await route({ guards: ['used'], service: 'up' });
    assertError(await gateway.admin('PUT', '/api/v1/module', { name: 'used', payloadRaw: idle }), invalid('payload', 'invalid_value', 'cannot reject'));
    assertError(await gateway.admin('DELETE', '/api/v1/module/used'), coded('in_use'));
});

test('a PUT without the field keeps it, and false removes it', async () => {
    for (const [guards, expected] of [[['handler'], 403], [undefined, 403], [false, 200], [['handler'], 403], [[], 200]]) {
        await put('kept', { guards, service: 'up' });
        assert.equal((await gateway.proxy('/kept')).status, expected);
    }
    for (const guards of [[{ name: 'modifier', options: { header: 'A' } }], true, false]) {
        const applied = await cli(gateway.adminUrl, ['apply', '-f', '-'], { input: JSON.stringify({ routes: [{ name: 'filed', tags: ['public'], paths: ['/filed'], service: 'up', guards }] }) });
        assert.equal(applied.status, 0, applied.stderr);
        assert.deepEqual((await get('route/default/filed')).guards ?? false, guards);
    }
});

test('warnings, the status and the chain know guards', async () => {
    const warnings = async (name, fields) => (await put(name, fields)).json.warnings?.join() ?? '';
    assert.equal(await warnings('fixed', { guards: ['modifier'], policies: { respond, auth } }), '');
    const { guards, chain } = await get('route-status/default/fixed');
    assert.deepEqual([guards, chain.steps.map((step) => step.name), chain.steps[1].guard], [['key', 'guard'], ['auth', 'modifier', 'respond'], true]);

    await gateway.put('service', { name: 'own', urls: ['http://127.0.0.1:1'] });
    assert.equal(await warnings('staff', { guards: ['handler'], service: 'own' }), '');
    const inner = { paths: ['/staff/upload'], service: 'own' };
    assert.match((await put('inner', inner)).json.error, /needs the guards handler of route staff.*guard:false/);
    assert.equal(await warnings('inner', { ...inner, tags: ['guard:false'] }), '');
    assert.equal(await warnings('inner', { ...inner, guards: ['handler'] }), '');
});

test('other spellings do not bypass a route with guards', async () => {
    const check = async (paths, isRejected) => {
        for (const path of paths) {
            const explained = (await gateway.admin('POST', '/api/v1/route-explain', { url: `http://localhost${path}` })).json.data.result;
            assert.deepEqual([(await gateway.proxy('', { path })).status, explained === 'ambiguous_path'], [isRejected ? 400 : 200, isRejected], path);
        }
    };
    const bypasses = ['/ADMIN/x', '/Private/', '//Admin/x', '/ADMIN;a/x'];
    const admin = { paths: ['/admin/**', '/private'], service: 'up' };
    await put('site', { paths: ['/**'], service: 'up' });
    await put('health', { paths: ['/admin/health/**'], service: 'up', policies: { auth: false }, tags: ['guard:false'] });
    for (const guard of [{ guards: ['modifier'] }, { guards: true, policies: { auth } }, { guards: false, policies: { auth } }]) {
        await put('admin', { ...admin, ...guard });
        await check(bypasses, true);
        await check(['/other', '/admin/health', '/ADMIN/health'], false);
    }
    await put('admin', { ...admin, policies: {} });
    await put('tenant', { paths: ['/{tenant}/secret', '~/logs?/.*'], service: 'up', guards: ['modifier'] });
    await check(['/a/SECRET', '/LOGS/a'], true);
    await check(bypasses, false);

    await put('files', { stripPath: true, policies: { static: { root } } });
    assert.equal((await gateway.proxy('/files/link.txt')).status, 200);
    await put('file', { paths: ['/files/a.txt'], service: 'up', guards: ['modifier'] });
    assert.equal((await gateway.proxy('/files/link.txt')).status, 403);
});
