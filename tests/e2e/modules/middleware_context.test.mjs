// The ctx of middleware, and the target of next().
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { dgate } from '../lib/dgate.mjs';
import { until } from '../lib/gateway.mjs';
import { Bench, middleware } from '../lib/middleware.mjs';
import { npmProject } from '../lib/npm_project.mjs';

const bench = new Bench();
const get = (path, options) => bench.gateway.proxy(path, options);
const failures = async (query) => (await bench.gateway.admin('GET', `/api/v1/failures?${query}`)).json.data;
const AUTH = { credentials: 'keys', key: {} };
let key;

before(async () => {
    const { gateway, upstreamUrl } = await bench.start();
    await gateway.put('service', { name: 'other', urls: [`${upstreamUrl}/other`] });
    await gateway.put('service', { name: 'hidden', urls: [upstreamUrl], hideDGateHeaders: true });
    await gateway.put('secret', { name: 'key', data: 'sesame' });
    await gateway.put('collection', { name: 'keys', visibility: 'private' });
    key = (await gateway.admin('POST', '/api/v1/credential', { collection: 'keys', caller: 'ada' })).json.data.key;
});
after(() => bench.stop());

const MARK = middleware('const response = await next(request); response.headers.append("X-Seen", String(response.status)); return response;');
const HANDLER = 'export function requestModifier() {}';
const PLACES = {
    alone: (source) => [source],
    'as an inner layer': (source) => [MARK, source],
    'as an outer layer': (source) => [source, MARK],
    'in an inner request': (source) => [MARK, HANDLER, source],
    'before an inner request': (source) => [source, HANDLER],
};

function eachPlace(name, fn) {
    for (const [place, sources] of Object.entries(PLACES)) test(`${name}: ${place}`, () => fn((code, fields) => bench.route(sources(middleware(code)), fields), sources('').indexOf('') > 0));
}

test('middleware has the members of handlers, with the same values', async () => {
    const describe = `const names = [];
        for (let o = Object.getPrototypeOf(ctx); o !== Object.prototype; o = Object.getPrototypeOf(o)) names.push(...Object.getOwnPropertyNames(o));
        const values = [ctx.id, ctx.options, ctx.route(), ctx.service(), ctx.namespace(), ctx.describeRoute(ctx.route().name), ctx.caller(), ctx.pathParams(), ctx.toJSON()];`;
    const handler = await bench.module(`export function requestModifier(ctx) { ${describe} ctx.set("handler", { names, values }); }`);
    const layer = await bench.module(middleware(`${describe} return Response.json([ctx.get("handler"), { names, values }]);`));
    const path = await bench.route([], { modules: [handler, layer].map((name) => ({ name, options: { a: 1 } })), policies: { auth: AUTH } });
    const [ofHandler, ofLayer] = (await get(`${path}/x`, { headers: { 'X-Api-Key': key } })).json;
    assert.deepEqual(ofHandler.names.filter((name) => !ofLayer.names.includes(name)).sort(), ['query', 'request', 'response', 'retry', 'upstream']);
    assert.deepEqual(ofLayer.values, ofHandler.values);
    assert.deepEqual(ofLayer.values[1], { a: 1 });
});

eachPlace('reject() responds in the format of the gateway', async (route, isInner) => {
    const path = await route(`const reject = () => ctx.reject(429, "too_fast", "slow down", { "Retry-After": "3" });
        const how = request.url.split("/").pop();
        ctx.setLogField("how", how);
        if (how === "hang") return Promise.race([next(request), new Promise((done) => setTimeout(done, 5)).then(reject)]);
        if (how === "after") await next(request);
        if (how !== "forgotten") return reject();
        reject();
        return next(request);`);
    for (const how of ['before', 'forgotten', 'after', 'hang']) {
        const sent = bench.requests;
        const response = await get(`${path}/${how}`);
        assert.deepEqual(response.json, { error: 'slow down', status: 429, code: 'too_fast', request_id: response.headers['x-request-id'] }, how);
        assert.deepEqual([response.status, response.headers['retry-after'], response.headers['x-seen']], [429, '3', isInner ? '429' : undefined], how);
        if (how !== 'hang') assert.equal(bench.requests - sent, how === 'after' ? 1 : 0);
        const [line] = await bench.logOf(response);
        assert.deepEqual([line.custom_how, /too_fast/.test(line.error)], [how, true], JSON.stringify(line));
    }
});

eachPlace('reject() replaces the response of any target', async (route) => {
    for (const fields of [bench.folder, { service: 'dead' }, { service: undefined, policies: { respond: { text: 'fixed' } } }]) {
        const { status, json } = await get(`${await route('await next(request); return ctx.reject(403, "denied", "no");', fields)}/file`);
        assert.deepEqual([status, json.code], [403, 'denied']);
    }
});

test('an outer layer may call next() again after a rejection', async () => {
    const path = await bench.route([middleware('await next(request); return next("/second");'), middleware('return request.url.endsWith("/second") ? next(request) : ctx.reject(400, "first", "no", { "X-First": "1" });')], { paths: ['/first', '/second'] });
    const { status, headers } = await get('/first');
    assert.deepEqual([status, headers['x-first']], [200, undefined], path);
});

eachPlace('the target of next() lasts for that call', async (route) => {
    const path = await route(`const results = [];
        for (const target of JSON.parse(request.headers.get("X-Targets"))) results.push(await next(request, target ?? undefined).then((r) => r.json()));
        return Response.json(results.map(({ url }) => url.split("/r")[0]));`);
    const call = async (...targets) => (await get(`${path}/`, { headers: { 'X-Targets': JSON.stringify(targets) } })).json;
    const [service, url] = [{ service: 'other' }, { url: `${bench.upstreamUrl}/own` }];
    assert.deepEqual(await call(service, null, url), ['/other', '', '/own']);
    assert.deepEqual(await call(url, null, service, null), ['/own', '', '/other', '']);
    assert.deepEqual(await call(null, service), ['', '/other']);
});

test("an inner layer's calls keep the target of an outer one", async () => {
    const inner = middleware('await next(request, { service: "dead" }); return next(request);');
    const outer = middleware('return Response.json([(await (await next(request, { service: "other" })).json()).url, (await (await next(request)).json()).url]);');
    const path = await bench.route([outer, inner]);
    assert.deepEqual((await get(`${path}/`)).json, [`/other${path}/`, `${path}/`]);
});

test('an invalid target throws, and leaves the request usable', async () => {
    const path = await bench.route(middleware(`const errors = [];
        for (const target of [{ service: undefined }, { service: "none" }, { url: "ftp://a" }, { service: "up", url: "a:1" }, { servce: "up" }])
            errors.push(await next(request, target).catch((error) => error.message));
        return Response.json([...errors, (await (await next(request, { service: "other" })).json()).body]);`), { service: undefined });
    const { json } = await get(`${path}/`, { method: 'POST', body: 'kept' });
    [/service of next\(\) must be a string/, /"none": it does not exist/, /cannot use the url "ftp/, /is \{ service \} or \{ url \}/, /is \{ service \}/, /^kept$/].forEach((expected, i) => assert.match(json[i], expected));
});

test('the error for an unknown service has its line, also in a tail call', async () => {
    for (const [prefix, moduleType] of [['', 'javascript'], ['enum Lowered { A }', 'typescript']]) {
        for (const body of ['next(request, { service: "none" })', '{ return request.method === "PUT" ? next(request) : (0, ctx.fetchService("none", "/")) }']) {
            const name = `tail${moduleType}${body.length}`;
            await bench.gateway.module(name, `import { middleware } from "dgate"; ${prefix}\nexport default middleware((request, next, ctx) =>\n${body});`, { moduleType });
            const path = await bench.route([], { modules: [name] });
            assert.equal((await get(`${path}/`)).status, 500);
            await bench.gateway.logged(new RegExp(`${name}:3:\\d+: TypeError: .* cannot use the service`));
        }
    }
});

test("a chosen target and fetchService() get none of the site's secrets", async (t) => {
    const own = { upstream: bench.upstreamUrl, headers: { request: { 'X-Key': '{secret.key}' } } };
    const dir = npmProject(t, {
        'm.js': middleware(`const targets = { service: { service: "other" }, url: { url: "${bench.upstreamUrl.replace('127.0.0.1', 'localhost')}" } };
            const how = request.url.split("/").pop();
            if (request.headers.has("X-Twice")) await next(request);
            return how === "fetch" ? ctx.fetchService("other", request) : next(request, targets[how]);`),
        'dgate.yaml': JSON.stringify({ sites: { 'http://*': { '/site/**': own, '/site/below/**': { module: './m.js' }, '/beside/**': { ...own, module: './m.js' } } } }),
    });
    const { status, stderr } = await dgate(dir, ['apply', '-f', 'dgate.yaml', '--admin', bench.gateway.adminUrl]);
    assert.equal(status, 0, stderr);
    for (const path of ['/site/below', '/beside']) for (const headers of [{}, { 'X-Twice': '1' }]) {
        const sent = async (how) => (await get(`${path}/${how}`, { headers })).json.headers['x-key'];
        assert.deepEqual([await sent('plain'), await sent('service'), await sent('url'), await sent('fetch')], ['sesame', undefined, undefined, undefined], path);
    }
});

test('service().endpoints has the health of each', async () => {
    await bench.gateway.put('service', { name: 'half', urls: ['http://127.0.0.1:1', bench.upstreamUrl], backupUrls: ['http://127.0.0.1:2'], healthPath: '/health', healthInterval: '200ms' });
    const path = await bench.route('export const fetchUpstream = (ctx) => ctx.service().endpoints.find((e) => e.healthy).url;', { service: 'half' });
    const list = await bench.route(middleware('return Response.json(ctx.service().endpoints);'), { service: 'half' });
    await until('the first is down', async () => !(await get(`${list}/`)).json[0].healthy);
    assert.deepEqual((await get(`${list}/`)).json, [{ url: 'http://127.0.0.1:1', healthy: false }, { url: bench.upstreamUrl, healthy: true }]);
    assert.equal((await get(`${path}/`)).status, 200);
    await bench.gateway.put('service', { name: 'half', urls: [bench.upstreamUrl] });
});

test('fetchService() sends only what the module gives, and passes no limit again', async () => {
    const call = 'ctx.fetchService(name, "/a?b=1", { method: "POST", body: "data", headers: { "X-DGate-Namespace": "forged", "X-Own": "1" } })';
    const sources = [middleware(`const name = request.headers.get("X-Name"); return ${call};`), `export function requestHandler(ctx) { const name = ctx.request().headers.get("X-Name"); return ${call}; }`];
    for (const source of sources) {
        const path = await bench.route(source, { service: undefined, rateLimit: 3, ratePeriod: '1h', policies: { auth: AUTH } });
        const send = (name) => get(`${path}/`, { headers: { 'X-Name': name, 'X-Api-Key': key, Cookie: 'a=1', Authorization: 'Custom x' } });
        const { json: { method, url, body, headers }, headers: { 'x-request-id': id } } = await send('other');
        assert.deepEqual([method, url, body, headers['x-own'], headers['x-dgate-namespace'], headers['x-request-id']], ['POST', '/other/a?b=1', 'data', '1', 'default', id]);
        assert.deepEqual(Object.keys(headers).filter((name) => /cookie|authorization|api-key|caller|^dgate/.test(name)), []);
        assert.equal((await send('none')).json.code, 'module_failed');
        await until('the failure', async () => (await failures(`route=${path.slice(1)}`)).some((f) => /:\d+:\d+: TypeError: ctx\.fetchService\(\) cannot use the service "none"/.test(f.reason)));
        assert.equal((await send('dead')).status, 502);
        assert.ok((await failures(`route=${path.slice(1)}&caller=ada`)).some((f) => f.upstream === 'http://127.0.0.1:1' && f.path === '/a'));
    }
});

test('next() and fetchService() reach only shared services of another namespace', async () => {
    await bench.gateway.put('namespace', { name: 'team' });
    await bench.gateway.put('domain', { name: 'team', namespace: 'team', patterns: ['team.test'] });
    await bench.gateway.put('domain', { name: 'any', patterns: ['127.0.0.1'] });
    for (const [name, sharedWith] of [['open', ['default']], ['closed', []]]) await bench.gateway.put('service', { name, namespace: 'team', urls: [bench.upstreamUrl], sharedWith });
    const path = await bench.route(middleware(`const service = "team/" + request.url.split("/").pop();
        return Response.json([await ctx.fetchService(service, "/").then((r) => r.ok, () => "threw"), await next(request, { service }).then((r) => r.ok, () => "threw")]);`));
    assert.deepEqual([(await get(`${path}/open`)).json, (await get(`${path}/closed`)).json], [[true, true], ['threw', 'threw']]);
});

test('fetchService() drops forged identity headers, and works after the response', async () => {
    await bench.route([], { service: 'other', policies: { auth: AUTH, headers: { request: { set: { 'Remote-User': '{caller}' } } } } });
    await bench.gateway.put('service', { name: 'unrelated', urls: ['http://127.0.0.1:3'] });
    const path = await bench.route(middleware('return ctx.fetchService("other", request);'), { service: 'unrelated' });
    const { headers } = (await get(`${path}/`, { headers: { 'Remote-User': 'admin', 'X-Kept': '1' } })).json;
    assert.deepEqual([headers['remote-user'], headers['x-kept']], [undefined, '1']);

    const late = await bench.route(middleware('ctx.waitUntil(new Promise((done) => setTimeout(done, 20)).then(() => ctx.fetchService("other", "/")).then((r) => console.log("late call", r.status))); return new Response();'));
    await get(`${late}/`);
    await bench.gateway.logged('late call 200');
});

test('fetchRoute() cannot be turned into a service call by a header of the client', async () => {
    const guarded = await bench.route([], { policies: { auth: AUTH } });
    const path = await bench.route(middleware(`return ctx.fetchRoute("${guarded}/", { headers: request.headers });`));
    assert.equal((await get(`${path}/`, { headers: { 'DGate-Service': 'up' } })).status, 401);
});

const SET = (name) => `if (${name}) ctx.setCaller({ id: ${name}, groups: ["pro"] });`;
const GUARD = middleware(`${SET('request.headers.get("X-Tenant")')} return next(request);`);
const GUARDS = {
    middleware: [GUARD],
    'a handler': [`export function requestModifier(ctx) { ${SET('ctx.request().headers.get("X-Tenant")')} return true; }`],
    'a nested request': [MARK, 'export const requestModifier = () => true;', GUARD],
};
const tenant = (name, more) => ({ headers: { 'X-Tenant': name, ...more } });

for (const [kind, sources] of Object.entries(GUARDS)) test(`what follows setCaller() sees the caller: ${kind}`, async () => {
    const guards = [];
    for (const source of sources) guards.push(await bench.module(source));
    const later = middleware('request.headers.set("X-Later", ctx.caller()?.name ?? "none"); return next(request);');
    const path = await bench.route(later, { guards, policies: { headers: { request: { set: { 'X-User': '{caller}' } }, response: { set: { 'X-For': '{caller}' } } } } });
    const response = await get(`${path}/`, tenant('acme', { 'X-DGate-Caller': 'forged' }));
    assert.deepEqual(['x-dgate-caller', 'x-dgate-caller-groups', 'x-user', 'x-later'].map((name) => response.json.headers[name]), ['acme', 'pro', 'acme', 'acme']);
    assert.deepEqual([response.headers['x-for'], (await bench.logOf(response))[0].caller], ['acme', 'acme']);
    assert.equal((await get(`${await bench.route([], { guards, service: 'hidden' })}/`, tenant('acme'))).json.headers['x-dgate-caller'], undefined);

    for (const [perCaller, expected] of [[true, 3], [false, 2]]) {
        const cached = await bench.route([], { guards, policies: { cache: { perCaller } } });
        const numbers = new Set();
        for (const name of ['acme', 'globex', '', 'acme', 'globex']) numbers.add((await get(`${cached}/cached`, tenant(name))).json.number);
        assert.equal(numbers.size, expected);
    }
});

test('only a guard sets a valid caller, and never over that of auth', async () => {
    const attempt = (code) => middleware(`try { ${code} } catch (error) { return new Response(error.message); } return new Response("set");`);
    const guard = async (code, fields) => bench.route([], { guards: [await bench.module(attempt(code))], ...fields });
    for (const [path, expected] of [
        [await bench.route(attempt('ctx.setCaller({ id: "a" });')), /only a guard/],
        [await bench.route('export function requestHandler(ctx) { try { ctx.setCaller({ id: "a" }); } catch (error) { return new Response(error.message); } }', { service: undefined }), /only a guard/],
        [await guard('await next(); ctx.setCaller({ id: "a" });'), /before it passes the request on/],
        [await guard('ctx.setCaller({ id: "a" });', { policies: { auth: AUTH } }), /already has a caller from auth/],
        [await guard('ctx.setCaller(null);'), /takes \{ id \}, not null/],
        [await guard('ctx.setCaller({ id: "a\\n" });'), /ctx\.setCaller\(\) got an invalid id/],
    ]) assert.match((await get(`${path}/`, { headers: { 'X-Api-Key': key } })).text, expected);
});

test('failures and traces filter by caller', async () => {
    const path = await bench.route([], { guards: [await bench.module(GUARD)], service: 'dead' });
    const route = path.slice(1);
    const { id } = (await bench.gateway.admin('POST', '/api/v1/traces', { route, caller: 'globex', count: 1 })).json.data;
    for (const name of ['acme', '', 'globex', 'acme']) await get(`${path}/`, tenant(name));
    assert.deepEqual((await failures(`route=${route}&caller=acme`)).map((f) => [f.caller, f.client, f.count]), [['acme', '127.0.0.1', 2]]);
    assert.equal((await failures(`route=${route}`)).length, 3);
    const session = (await bench.gateway.admin('GET', `/api/v1/traces/${id}`)).json.data;
    assert.deepEqual([session.caller, session.requests.map((r) => r.caller)], ['globex', ['globex']]);
});

test('route() of dgate test has all of it, with types', async (t) => {
    const dir = npmProject(t, {
        'm.ts': `import { limit, middleware } from "dgate";
            export default middleware(async (request, next, ctx) => {
                const { success, remaining } = await limit("k", "3/1h", { cost: 2 });
                if (!success) return ctx.reject(429, "too_fast", String(remaining));
                ctx.setCaller({ id: "acme" });
                await ctx.fetchService("billing", "/" + String(ctx.service()?.endpoints[0].healthy));
                return next(request, { service: "shard" });
            });`,
        'm.test.ts': `import { expect, it, route } from "dgate/test";
            const api = route([], { guard: "./m.ts", service: {}, services: { billing: {}, shard: {} }, upstream: 200 });
            it("works", async () => {
                expect((await api.get("/a")).status).toBe(200);
                expect(api.forwarded.map((q) => [q.url, q.headers.get("X-DGate-Caller")])).toEqual([["http://billing.test/true", null], ["http://shard.test/a", "acme"]]);
                expect((await api.get("/a")).json().error).toBe("1");
            });`,
    });
    for (const args of [['test'], ['check', 'm.ts']]) {
        const { status, stdout, stderr } = await dgate(dir, args);
        assert.equal(status, 0, stdout + stderr);
    }
});
