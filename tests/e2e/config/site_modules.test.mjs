// The modules of sites: where a path's requests go after its module, module fields, and canaries of a file.
import assert from 'node:assert/strict';
import { chmodSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { dgate } from '../lib/dgate.mjs';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { npmProject, writeFiles } from '../lib/npm_project.mjs';

const FILES = {
    'request.js': 'export function requestModifier(ctx) { ctx.request().headers.set("X-User", "shop"); return true; }',
    'response.js': 'export async function responseModifier(ctx) { ctx.upstream().writeJson({ ...(await ctx.upstream().readJson()), seen: true }); }',
    'choose.js': 'export function requestModifier(ctx) { ctx.request().service = "other"; }',
    'url.js': 'export const fetchUpstream = (ctx) => ctx.request().headers.get("X-To");',
    'sign.js': 'export function upstreamModifier(ctx, request) { request.headers.set("X-Signed", "yes"); }',
    'retry.js': `export function requestModifier(ctx) { if (ctx.get("again")) ctx.request().service = "other"; }
        export function responseModifier(ctx) { if (!ctx.get("again")) { ctx.set("again", true); ctx.retry(); } }`,
    'handler.js': 'export const requestHandler = () => new Response("own");',
    'reject.js': 'export const requestModifier = () => new Response(null, { status: 418 });',
    'next.js': 'export const requestHandler = () => new Response("next");',
    'program.js': 'export default { fetch: (request) => fetch(request) };',
    'count.js': 'let n = 0; export const requestHandler = (ctx) => Response.json([++n, ctx.options.word]);',
    ...Object.fromEntries(['namespace', 'guard', 'site', 'path'].map((name) => [`${name}.js`, `import { middleware } from "dgate";
        export default middleware(async (request, next) => {
            if (request.headers.has("X-Twice")) await next();
            const response = await next(request);
            response.headers.append("X-Passed", "${name}");
            return response;
        });`])),
    'language.js': 'import { middleware } from "dgate"; export default middleware((request, next) => next(new URL(request.url).pathname.slice(3)));',
    'src/fails.js': 'export function requestModifier(ctx) {\n    console.log("about to fail");\n    return ctx.get("tenant").id;\n}',
    'url2.js': 'export const fetchUpstream = () => "http://127.0.0.1:1";',
    'pool.js': 'export const poolOf = () => (globalThis.shopPool ??= []);',
    'joins.js': 'import { poolOf } from "./pool.js"; export function requestModifier() { poolOf().push("joins"); }',
    'shows.js': 'import { poolOf } from "./pool.js"; export const requestHandler = () => Response.json(poolOf());',
    'balance.js': `import { middleware } from "dgate";
        export default middleware((request, next, ctx) => next(request, { url: ctx.service().endpoints.find((e) => e.healthy).url + "/" + ctx.service().name }));`,
    'service.js': 'export const requestHandler = (ctx) => Response.json(ctx.service());',
    'options.js': 'export const optionsSchema = { $schema: "dgate:options", type: "object", required: ["word"] }; export function requestModifier() {}',
    'slow.js': 'await null; let n = 0; export const requestHandler = () => Response.json([++n]);',
    'shard.js': 'import { middleware } from "dgate"; export default middleware((request, next) => next(request, { service: request.headers.get("X-Shard") }));',
    'fan_out.js': 'import { middleware } from "dgate"; export default middleware((request, next, ctx) => ctx.fetchService(request.headers.get("X-Shard"), "/"));',
    'refuses.js': `import { middleware } from "dgate";
        export default middleware(async (request, next) => {
            if (request.url.includes("/refused")) return new Response("no", { status: 403 });
            const response = await next(request);
            return request.url.includes("/late") ? new Response("bad", { status: 502 }) : response;
        });`,
    'changes.js': `import { middleware } from "dgate";
        export default middleware(async (request, next) => {
            const response = await next(request);
            return new Response(response.body, request.url.includes("/changed") ? { status: 404 } : response);
        });`,
    'www/request/a.txt': 'file',
    'www/handler/a.txt': 'file',
};
const SECRET = { request: { Authorization: 'Bearer {secret.token}' } };

let failures = 0;
function echo(req, res) {
    res.statusCode = req.url.endsWith('/flaky') && failures++ % 2 === 0 ? 503 : 200;
    if (req.url.endsWith('/stale')) res.setHeader('Cache-Control', 'max-age=1, stale-while-revalidate=60');
    res.end(JSON.stringify({ url: req.url, ...req.headers }));
}

function withSite(t, fn) {
    const dir = npmProject(t, FILES);
    return withUpstream(echo, (upstream) => withGateway({
        workers: 1, proxy: { static_dirs: [`default:${dir}/www`] }, secrets: [{ name: 'token', data: 'value' }], services: [{ name: 'other', urls: [`${upstream}/other`] }],
    }, (gateway) => fn({
        gateway,
        upstream,
        get: (path, headers) => gateway.proxy(path, { headers: { Host: 'app.test', ...headers } }),
        async apply(site, rest = {}, expected = 0) {
            writeFiles(dir, { 'dgate.yaml': JSON.stringify({ set: 'app', exact: true, sites: { 'http://app.test': site }, ...rest }) });
            const { status, stderr } = await dgate(dir, ['--admin', gateway.adminUrl, 'apply', '-f', 'dgate.yaml', '--prune', '--yes', '--max-deletes', '50']);
            assert.equal(status, expected, stderr);
            return stderr;
        },
    })));
}

const pathsOf = (...names) => Object.fromEntries(names.map((name) => [`/${name}/**`, `./${name}.js`]));

test('what a modifier passes on gets the target of the site, and a module that chooses gets no secret', (t) => withSite(t, async ({ apply, get, upstream }) => {
    const site = { upstream, folder: './www', headers: SECRET, upstreamModifier: { name: 'sign' }, retries: 1, retryOn: 503 };
    const paths = pathsOf('request', 'response', 'handler', 'program', 'choose', 'retry', 'url');
    for (const rest of [{}, { '/**': './request.js' }]) {
        assert.doesNotMatch(await apply({ ...site, ...paths, ...rest }, { modules: [{ name: 'sign', payloadFile: 'sign.js' }] }), /routes with a service|warning.*target-/);
        const { status, json, text } = await get('/request/flaky');
        assert.deepEqual([status, json['x-user'], json.host, json.authorization, json['x-signed']], [200, 'shop', 'app.test', 'Bearer value', 'yes'], text);
        const edited = (await get('/response/x', { Range: 'bytes=0-3' })).json;
        assert.deepEqual([edited.seen, edited.range], [true, undefined]);
        assert.deepEqual([(await get('/request/a.txt')).text, (await get('/handler/a.txt')).text, (await get('/x')).json.url], ['file', 'own', '/x']);
        const looped = await get('/program/x');
        assert.equal(looped.status, 508);
        assert.match(looped.text, /add upstream: HOST:PORT/);
        await withUpstream(echo, async (elsewhere) => {
            for (const name of ['choose', 'retry', 'url']) {
                const chosen = (await get(`/${name}/x`, { 'X-To': `${elsewhere}/other` })).json;
                assert.deepEqual([chosen.url, chosen.authorization, chosen['x-signed']], [`/other/${name}/x`, undefined, undefined]);
            }
        });
    }
    await apply({ upstream, policies: { headers: { request: { secrets: [{ name: 'Authorization', secret: 'token' }] } } }, ...pathsOf('request', 'choose') });
    assert.deepEqual([(await get('/request/x')).json.authorization, (await get('/choose/x')).json.authorization], ['value', undefined]);
}));

test('the target may be a folder, backends or a split, with the settings of the paths above', (t) => withSite(t, async ({ apply, get, upstream }) => {
    const path = pathsOf('request');
    await apply({ folder: './www', ...path });
    assert.deepEqual([(await get('/request/a.txt')).text, (await get('/request/b.txt')).status], ['file', 404]);
    await apply({ backends: [{ service: 'other', policies: { headers: { request: { set: { 'X-Backend': '1' } } } } }], cache: '1m', ...path });
    assert.equal((await get('/request/x')).json['x-backend'], '1');
    await apply({ upstream, split: { service: 'other', header: 'X-Beta' }, headers: SECRET, ...path, '/open/**': { split: false, headers: false }, '/open/x': './request.js' });
    const [beta, open] = [(await get('/request/x', { 'X-Beta': '1' })).json, (await get('/open/x', { 'X-Beta': '1' })).json];
    assert.deepEqual([beta.url, beta.authorization, open.url, open.authorization], ['/other/request/x', undefined, '/open/x', undefined]);
    await apply({ upstream, cache: true, ...path });
    const first = (await get('/request/stale')).text;
    await until('the response is revalidated', async () => (await get('/request/stale')).text !== first);
    assert.equal((await get('/request/stale')).json.host, 'app.test');
    await apply(path);
    assert.equal((await get('/request/x')).status, 501);
}));

test("a site's middleware runs before every responder, in the order namespace, guard, site, path", (t) => withSite(t, async ({ apply, get, gateway, upstream }) => {
    const paths = {
        '/own': { upstream }, '/files/**': { folder: './www' }, '/respond': { respond: 'fixed' }, '/redirect': { redirect: '/x' }, '/handler': { module: './handler.js' },
    };
    const STATUSES = { '/own': 200, '/files/request/a.txt': 200, '/respond': 200, '/redirect': 308, '/handler': 200, '/x': 200, '/request/a.txt': 200 };
    async function expectPassed(names, headers) {
        for (const [path, status] of Object.entries(STATUSES)) {
            const response = await get(path, headers);
            assert.deepEqual([path, response.status, response.headers['x-passed']], [path, status, names]);
        }
    }
    const site = { upstream, folder: './www', headers: SECRET, module: './site.js' };
    await apply({ ...site, ...paths });
    await expectPassed('site');

    // auth in policies precedes a fixed response too.
    await gateway.put('collection', { name: 'callers', visibility: 'private' });
    await apply({ ...site, ...paths, module: ['./site.js', './reject.js'], policies: { auth: { key: {}, credentials: 'callers' } } });
    const [fixed, rejected] = [await get('/respond'), await get('/x')];
    assert.deepEqual([fixed.status, fixed.headers['x-passed'], rejected.status, rejected.headers['x-passed']], [401, undefined, 401, undefined]);

    await gateway.put('module', { name: 'first', payloadRaw: FILES['namespace.js'] });
    await gateway.put('namespace', { name: 'default', modules: ['first'] });
    const own = Object.entries({ ...paths, '/x': {}, '/request/**': {} }).map(([path, settings]) => [path, { ...settings, module: ['./path.js', settings.module ?? []].flat() }]);
    await apply({ ...site, guard: './guard.js', ...Object.fromEntries(own) });
    for (const headers of [{}, { 'X-Twice': '1' }]) {
        await expectPassed('path, site, guard, namespace', headers);
        const { json } = await get('/x', headers);
        assert.deepEqual([json.host, json.authorization], ['app.test', 'Bearer value']);
    }
}));

test("middleware on a path may pass a path of the site, with the site's secret", (t) => withSite(t, async ({ apply, get, upstream }) => {
    await apply({ upstream, headers: SECRET, '/en/**': './language.js', '/admin/**': { access: '10.0.0.0/8' } });
    const { json } = await get('/en/shop');
    assert.deepEqual([json.url, json.authorization, (await get('/en/admin/a')).json.code], ['/shop', 'Bearer value', 'path_guarded']);
}));

test('a path stays closed if its requests would pass a guard, and forges no identity', (t) => withSite(t, async ({ apply, get, upstream }) => {
    await apply({
        upstream,
        '/admin/**': { access: '10.0.0.0/8' },
        '/admin/x': './request.js',
        '/en/**': { module: './request.js', stripPath: true },
        '/closed/**': { respond: 403 },
        '/closed/x': './request.js',
        '/user/**': { module: './request.js', auth: { keys: { ada: 'k'.repeat(32) } }, headers: { request: { 'Remote-User': '{caller}' } } },
    });
    assert.deepEqual([(await get('/admin/x')).status, (await get('/en/admin/x')).status, (await get('/closed/x')).status], [403, 501, 501]);
    assert.equal((await get('/user/x', { 'X-API-Key': 'k'.repeat(32) })).json['remote-user'], 'ada');
    assert.equal((await get('/x', { 'Remote-User': 'ada' })).json['remote-user'], undefined);
}));

test("the guard gap checks follow a path to the site's target, unless its module responds", (t) => withSite(t, async ({ apply, gateway, upstream }) => {
    const site = (module) => ({ upstream, '/admin/**': { module, access: '10.0.0.0/8' }, '/en/**': { stripPath: true } });
    assert.doesNotMatch(await apply(site('./handler.js')), /path_bypass/);
    await assert.rejects(apply({ ...site('./path.js'), '/de/**': { stripPath: true } }), /reaches \/admin.*path_bypass/);
    await apply({ upstream, '/admin/**': { access: '10.0.0.0/8' }, '/fr/**': './request.js' });
    assert.match((await gateway.admin('PUT', '/api/v1/route', {
        name: 'it', hosts: ['app.test'], paths: ['/it/**'], methods: ['*'], stripPath: true, modules: ['app.test_fr'], tags: ['fallback-route:app.test'],
    })).text, /\/it\/admin.*path_bypass/);
    await gateway.admin('DELETE', '/api/v1/route/it');
}));

test('a requestHandler cannot be listed beside an upstream, but a path with an upstream may inherit it', (t) => withSite(t, async ({ apply, get, upstream }) => {
    assert.match(await apply({ upstream, module: './handler.js', '/files/**': './www' }, {}, 1), /has only a requestHandler, which never runs beside an upstream/);
    await apply({ module: './handler.js', '/api/**': { upstream } });
    assert.deepEqual([(await get('/x')).text, (await get('/api/x')).json.url], ['own', '/api/x']);
}));

test('plan finds a rewrite into a guarded path that has a module, and names the path whose target changes', async (t) => {
    const file = (more, retries) => JSON.stringify({ sites: {
        'http://a.test': { upstream: '127.0.0.1:3000', '/admin/**': { module: './request.js', access: '10.0.0.0/8' }, ...more },
        'http://b.test': { upstream: '127.0.0.1:3001', retries, '/**': './request.js' },
    } });
    const dir = npmProject(t, { ...FILES, 'old.yaml': file({}, 1), 'new.yaml': file({ '/en/**': { stripPath: true, tags: ['accept:path_bypass'] } }, 2) });
    const { status, stdout } = await dgate(dir, ['plan', '--from', 'old.yaml', '-f', 'new.yaml', '--fail-on', 'guard']);
    assert.match(stdout, /! GET a\.test\/en\/admin[^]*retries of the target of b\.test/);
    assert.equal(status, 1);
});

test('module and guard take the fields of a module, and uses with one name share it', (t) => withSite(t, async ({ apply, get, gateway }) => {
    const count = (word) => ({ name: 'count', payloadFile: './count.js', options: { word } });
    await apply({
        guard: { name: './request.js', limits: { cpu: '50ms' } },
        '/a': { module: { ...count('a'), scope: 'namespace' } },
        '/b': { guard: './request.js', module: ['./request.js', count('b')] },
    });
    assert.deepEqual([(await get('/a')).json, (await get('/b')).json], [[1, 'a'], [2, 'b']]);
    const modules = (await gateway.admin('GET', '/api/v1/module')).json.data;
    assert.deepEqual(modules.filter(({ name }) => name.includes('guard')).map(({ limits }) => Object.keys(limits)), [['cpu']]);
    for (const [module, expected] of [
        [{ payloadFile: './count.js', scop: 'route' }, /\/b\.module\.scop: .*did you mean scope/],
        [{ ...count('b'), scope: 'route' }, /\/b\.module\.scope: differs from another use/],
        [{ name: 'count', payloadFile: './handler.js' }, /module count is already \.\/count\.js/],
        [{ payloadFile: './count.js', namespace: 'x' }, /namespace: belongs to the site/],
        [{ file: './count.js' }, /such as \{payloadFile: /],
        [[], /expected a path/],
    ]) assert.match(await apply({ '/a': { module: { ...count('a'), scope: 'namespace' } }, '/b': { module } }, {}, 2), expected);
}));

test('a canary of a file covers each use of it', (t) => withSite(t, async ({ apply, get }) => {
    const site = { '/a': './handler.js', '/b': 'www/../handler.js', '/c': { guard: './handler.js', respond: 'open' } };
    const canary = (canaryOf) => ({ modules: [{ name: 'next', payloadFile: './next.js', canaryOf, header: 'X-Canary' }] });
    const texts = (headers) => Promise.all(Object.keys(site).map(async (path) => (await get(path, headers)).text));
    await apply(site, canary('./handler.js'));
    assert.deepEqual([await texts(), await texts({ 'X-Canary': '1' })], [['own', 'own', 'own'], ['next', 'next', 'next']]);
    assert.match(await apply(site, canary('./count.js'), 1), /module not found: \.\/count\.js/);
    await apply(site);
    assert.deepEqual(await texts({ 'X-Canary': '1' }), ['own', 'own', 'own']);
}));

test('a file has one instance per site, options and fields', (t) => withSite(t, async ({ apply, gateway }) => {
    const count = (fields) => ({ module: { payloadFile: './count.js', ...fields } });
    const below = (path, block) => ({ [`${path}/**`]: block, [`${path}/x`]: { tags: ['x'] } });
    const site = {
        '/a': './count.js', '/b': './count.js', '/c': { module: ['./request.js', './count.js'] },
        '/d': count({ options: { word: 'd' } }), '/e': count({ options: { word: 'd' } }), '/f': count({ options: { word: 'f' } }),
        '/g': count({ limits: { cpu: '90ms' } }), '/h': './slow.js', '/i': './slow.js',
        ...below('/named', count({ name: 'named' })), ...below('/route', count({ scope: 'route' })),
    };
    const stored = { name: 'stored', payloadFile: './count.js' };
    await apply(site, { modules: [stored], sites: { 'http://app.test': site, 'http://two.test': { '/a': './count.js', '/named': count({ name: 'named' }), '/s': { modules: ['stored'] }, '/t': { modules: ['stored'] } } } });
    const counts = async (Host, ...paths) => {
        const found = [];
        for (const path of paths) found.push((await gateway.proxy(path, { headers: { Host } })).json[0]);
        return found;
    };
    assert.deepEqual(await counts('app.test', '/a', '/b', '/c', '/d', '/e', '/f', '/g', '/h', '/i'), [1, 2, 3, 1, 2, 1, 1, 1, 2]);
    assert.deepEqual(await counts('app.test', '/named/', '/named/x', '/route/', '/route/x'), [1, 2, 1, 1]);
    assert.deepEqual(await counts('two.test', '/a', '/named', '/s', '/t'), [1, 1, 1, 1]);
}));

test('people see the path of a file, and its stored name stays', (t) => withSite(t, async ({ apply, get, gateway, upstream }) => {
    await apply({ upstream, '/a': { module: ['./request.js', './src/fails.js'] }, '/b': './src/fails.js', '/c': './choose.js' });
    const run = async (...args) => (await dgate('.', ['--admin', gateway.adminUrl, '-o', 'table', ...args])).stdout;
    const data = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
    assert.deepEqual([(await get('/a')).status, (await get('/b')).status], [500, 500]);
    await until('the failures', async () => (await data('logs?module=./src/fails.js')).length === 4 && (await data('failures')).length === 2);
    const lines = await data('logs?module=src/fails.js');
    assert.deepEqual(lines.map((l) => [l.moduleFile, l.line]), [2, 3, 2, 3].map((line) => ['src/fails.js', line]));
    assert.match(lines.map((l) => l.module).join(' '), /^(app\.test_module-[0-9a-f]{8}) \1 (app\.test_b\S*) \2$/);
    for (const args of [['logs', 'src/fails.js'], ['failures'], ['stats', 'module']]) {
        const text = await run(...args);
        assert.match(text, /src\/fails\.js/);
        assert.doesNotMatch(text, /_module-/);
    }
    assert.match(await run('module', 'list'), / file [^]* src\/fails\.js /);
    await gateway.logged(/about to fail.* name=src\/fails\.js/);
    const [{ route }] = lines;
    const status = await data(`route-status/default/${route}`);
    assert.deepEqual(Object.values(status.moduleFiles), ['request.js', 'src/fails.js']);
    assert.deepEqual(status.chain.steps.flatMap((step) => step.moduleFile ?? []), ['request.js', 'src/fails.js']);
    const trace = run('trace', route, '--count', '1');
    let text;
    void trace.then((output) => (text = output));
    await until('the trace', async () => (await get('/a')) && text !== undefined);
    assert.match(text, /module src\/fails\.js/);

    const unused = async () => (await data('doctor')).find((f) => f.check === 'service_unused' && f.name === 'other');
    assert.equal((await unused()).severity, 'info');
    await get('/c');
    await until('the request is counted', async () => (await unused()) === undefined);
}));

test('doctor warns of an unused service only if no module may choose it', (t) => withSite(t, async ({ apply, gateway, upstream }) => {
    for (const [module, severity] of [['./shard.js', 'info'], ['./fan_out.js', 'info'], ['./site.js', 'warning']]) {
        await apply({ upstream, module });
        assert.equal((await gateway.admin('GET', '/api/v1/doctor')).json.data.find((f) => f.check === 'service_unused').severity, severity, module);
    }
}));

test('a failure names the middleware that chose the status', (t) => withSite(t, async ({ apply, get, gateway, upstream }) => {
    await apply({ upstream, module: ['./site.js', './changes.js', './refuses.js'] });
    const cases = [['/refused', 403, 'refuses.js'], ['/late', 502, 'refuses.js'], ['/refused/changed', 404, 'changes.js'], ['/changed', 404, 'changes.js']];
    for (const [path, status] of cases) assert.equal((await get(path)).status, status);
    const failures = async () => (await gateway.admin('GET', '/api/v1/failures')).json.data;
    await until('the failures', async () => (await failures()).length === cases.length);
    assert.deepEqual((await failures()).map((f) => [f.path, f.code, f.moduleFile, f.reason]).sort(),
        cases.map(([path, status, file]) => [path, 'module_status', file, `module ${file} responded with ${status}`]).sort());
}));

test('stats has one row for each file and site', (t) => withSite(t, async ({ apply, gateway }) => {
    const site = { '/a': './handler.js', '/b': './handler.js', '/c': { guard: './handler.js', respond: 'open' } };
    await apply(site, { sites: { 'http://app.test': site, 'http://two.test': { '/a': './handler.js' } } });
    for (const [Host, path] of [['app.test', '/a'], ['app.test', '/b'], ['app.test', '/b'], ['two.test', '/a']]) await gateway.proxy(path, { headers: { Host } });
    const data = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
    assert.deepEqual((await data('stats?sort=requests')).modules.map((m) => [m.site, m.moduleFile, m.names.length, m.requests, m.functions[0].requests]),
        [['app.test', 'handler.js', 3, 3, 3], ['two.test', 'handler.js', 1, 1, 1]]);
    assert.deepEqual((await data('stats/module?sort=requests')).map((m) => m.requests), [2, 1, 1, 0]);
    for (const args of [[], ['module']]) {
        const { stdout } = await dgate('.', ['--admin', gateway.adminUrl, '-o', 'table', 'stats', ...args]);
        assert.deepEqual(stdout.match(/\S+ handler\.js +\d+/g).map((row) => row.replace(/ +/g, ' ')), ['app.test handler.js 3', 'two.test handler.js 1']);
    }
}));

test('an error about a chain names its files', (t) => withSite(t, async ({ apply, upstream }) => {
    assert.match(await apply({ upstream, module: ['./url.js', './url2.js'] }, {}, 1), /modules "url\.js" and "url2\.js" both export fetchUpstream/);
    assert.match(await apply({ upstream, module: ['./request.js', './options.js'] }, {}, 1), /module options\.js: options must have required property 'word'/);
    const modules = [{ name: 'stored', payloadFile: './url.js', tags: ['site-file:url.js'] }];
    assert.match(await apply({ upstream }, { modules, namespaces: [{ name: 'default', modules: ['stored'] }] }, 1), /module "url\.js" exports fetchUpstream/);
    const pair = [{ name: 'check', payloadFile: './request.js', tags: ['site-file:request.js'] }, { name: 'user', payloadRaw: 'export * from "./check";' }];
    assert.match(await apply({ upstream, modules: ['check', 'user'] }, { modules: pair, namespaces: [{ name: 'default', modules: ['check'] }] }, 1), /both list module "request\.js"/);
}));

test("a path's middleware sees the service of the site, and a handler sees none", (t) => withSite(t, async ({ apply, get, upstream }) => {
    await apply({ upstream, '/balance': { module: './balance.js' }, '/service': './service.js' });
    assert.deepEqual([(await get('/balance')).json.url, (await get('/service')).text], ['/app.test/balance', 'null']);
}));

test('a file that many paths list is bundled and kept once', () => withGateway({ workers: 1 }, async (gateway) => {
    const { dir, file } = gateway;
    const paths = ['/a', '/b', '/c'];
    const deploy = async (word, listed) => {
        const sites = { 'http://app.test': Object.fromEntries(listed.map((path) => [path, './app.js'])) };
        writeFiles(dir, { 'word.js': `export const word = "${word}${' '.repeat(20_000)}";`, runs: '', 'dgate.json': JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), sites }) });
        const { status, stderr } = await dgate(dir, ['reload', file], { env: { PATH: `${dir}/bin:${process.env.PATH}` } });
        assert.equal(status, 0, stderr);
        assert.equal(readFileSync(join(dir, 'runs'), 'utf8'), 'run\n');
        assert.equal(readFileSync(join(dir, '.dgate/dgate.json.bundles.json'), 'utf8').split(word).length, 2);
        const texts = [];
        for (const path of listed) texts.push((await gateway.proxy(path, { headers: { Host: 'app.test' } })).text);
        return texts;
    };
    writeFiles(dir, {
        'app.js': 'import { word } from "./word.js"; let n = 0; export const requestHandler = () => new Response(word.trim() + ++n);',
        'bin/esbuild': `#!/bin/sh\necho run >> ${dir}/runs\nexec ${resolve('node_modules/.bin/esbuild')} "$@"`,
    });
    chmodSync(join(dir, 'bin/esbuild'), 0o755);
    assert.deepEqual(await deploy('first', paths), ['first1', 'first2', 'first3']);
    assert.deepEqual(await deploy('first', [...paths, '/d']), ['first4', 'first5', 'first6', 'first7']);
    assert.deepEqual(await deploy('other', paths), ['other1', 'other2', 'other3']);
}));

test('files share an object through globalThis, also after a deployment', (t) => withSite(t, async ({ apply, get, upstream }) => {
    await apply({ upstream, '/a': './joins.js', '/b': './shows.js' });
    await get('/a');
    assert.deepEqual((await get('/b')).json, ['joins']);
    await apply({ upstream, '/a': './joins.js', '/b': { module: ['./request.js', './shows.js'] } });
    assert.deepEqual((await get('/b')).json, ['joins']);
}));
