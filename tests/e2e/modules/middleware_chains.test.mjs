// Random chains of guards, middleware, programs, module functions, responders and failures respond like a short model.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { until } from '../lib/gateway.mjs';
import { Bench, middleware } from '../lib/middleware.mjs';
import { seeded } from '../lib/seeded.mjs';

const ROUTES = Number(process.env.ROUTES ?? 60);

const bench = new Bench();
before(async () => {
    await bench.start();
    await bench.gateway.put('service', { name: 'impatient', urls: [bench.upstreamUrl], attemptTimeout: '10ms' });
});
after(() => bench.stop());

// The query tells each module what to do. X-In and X-Out collect the modules that a message has passed.
const layer = (id) => `const action = new URL(request.url).searchParams.get("${id}");
    const pause = () => new Promise((done) => setTimeout(done, 5));
    const hanging = (init) => next(new Request(request.url.replace("/file", "/hang"), new Request(request, init))).catch(() => {});
    if (action === "late") await pause();
    if (action === "own") return new Response("${id}", { status: 418 });
    if (action === "throw") throw new Error("planned");
    if (action === "nothing") return;
    if (action === "timeout") await hanging({ signal: AbortSignal.timeout(5) });
    if (action === "race") await Promise.race([hanging(), pause()]);
    if (action === "hasty") void hanging();
    if (["timeout", "race", "hasty"].includes(action)) return new Response("${id}", { status: 504 });
    request.headers.append("X-In", "${id}");
    let response;
    if (action === "again") await next(request.clone());
    if (action === "both") [response] = await Promise.all([next(request.clone()), next(request)]);
    else if (action === "signal") response = await next(new Request(request, { signal: AbortSignal.timeout(60000) }));
    else if (action === "catch") response = await next(request).catch(() => new Response("caught", { status: 203 }));
    else response = await next(action === "copy" ? new Request(request.url, request) : request);
    if (action === "throwAfter") throw new Error("planned");
    if (action === "slow") await pause();
    if (action === "copy") response = new Response(response.body, response);
    if (action === "pipe") response = new Response(response.body?.pipeThrough(new TransformStream()), response);
    if (action === "read") response = new Response(await response.text(), response);
    if (action === "replace") response = new Response("${id}", { status: 201 });
    response.headers.append("X-Out", "${id}");
    return response;`;
const modifier = (id) => `export function requestModifier(ctx) {
    const action = ctx.query().get("${id}");
    if (action === "own") return new Response("${id}", { status: 418 });
    if (action === "throw") throw new Error("planned");
    ctx.request().headers.set("X-In", [ctx.request().headers.get("X-In"), "${id}"].filter(Boolean).join(", "));
    return true;
}`;
const WATCH = 'ctx.upstream().watchEvents({ member: "usage", onEvent: () => "drop" });';
const around = (id, more = '') => `${modifier(id)} export function responseModifier(ctx) { ctx.upstream().headers.add("X-Out", "${id}"); ${more} }`;

const SOURCES = {
    m: (id) => middleware(layer(id)),
    p: (id) => `const next = fetch; export default { async fetch(request) { ${layer(id)} } };`,
    b: modifier,
    a: around,
    w: (id) => around(id, `if (ctx.upstream().headers.get("Content-Type") === "text/event-stream") ${WATCH}`),
};
const IDS = ['m1', 'm2', 'm3', 'p1', 'p2', 'b1', 'a1', 'a2', 'w1'];
const PASSING = ['pass', 'pass', 'pass', 'late', 'slow', 'again', 'both', 'copy', 'signal', 'catch', 'pipe', 'read', 'replace', 'throwAfter'];
const ENDING = ['own', 'throw', 'nothing', 'timeout', 'race', 'hasty'];
const FAILED = { status: 500, body: 'module_failed', out: [] };
const USAGE = 'data: {"usage":{}}\n\n';

const RESPONDERS = [
    { fields: () => ({}), result: (trail, body) => [200, `upstream ${trail} ${body}`] },
    { fields: () => ({}), page: 'file/usage', result: () => [200, `${USAGE}data: 1\n\n`] },
    { fields: () => ({ service: 'dead' }), result: () => [502, 'upstream_connect_failed'] },
    { fields: () => bench.folder, result: (_, body) => (body ? [405, 'method_not_allowed'] : [200, 'file']) },
    { fields: () => ({ service: undefined, policies: { respond: { status: 202, text: 'fixed' } } }), result: () => [202, 'fixed'] },
    { fields: () => ({ service: undefined, policies: { redirect: { to: '/', status: 302 } } }), result: () => [302, ''] },
    { source: 'export const requestHandler = (ctx) => new Response("handler " + ctx.request().headers.get("X-In"));', result: (trail) => [200, `handler ${trail}`] },
    { source: 'export default { fetch: async (q) => new Response(`app ${q.headers.get("X-In")} ${await q.text()}`) };', result: (trail, body) => [200, `app ${trail} ${body}`] },
    { source: 'export function requestHandler() { throw new Error("planned"); }', result: () => [500, 'module_failed'] },
    { fields: () => ({ policies: { cache: { ttl: '1m' } } }), rounds: 2, result: (trail, body) => [200, `upstream ${trail} ${body}`] },
    { fields: () => ({ service: 'impatient' }), page: 'hang', result: () => [504, 'upstream_timeout'] },
    { fields: () => ({ service: 'dead', policies: { errorPages: { html: { 502: 'page' }, allClients: true } } }), result: () => [502, 'page'] },
    { fields: () => ({ service: 'dead' }), last: () => `export const fetchUpstream = () => "${bench.upstreamUrl}";`, result: (trail, body) => [200, `upstream ${trail} ${body}`] },
    {
        fields: () => ({ service: 'dead' }),
        last: () => 'export const errorHandler = (ctx, error) => (error.code === "upstream_connect_failed" ? new Response("rescued", { status: 207 }) : undefined);',
        result: () => [207, 'rescued'],
    },
];

// Returns [kind, id] for each function in the order of a request. Without a service, requestModifiers precede a program that is no guard.
function stepsOf(ids, hasService, guard) {
    const steps = [];
    let program = -1; // the first since the last middleware
    for (const id of ids) {
        if (id[0] === 'm') program = -1;
        if (id[0] === 'p' && id !== guard && !hasService && program < 0) program = steps.length;
        if ('mp'.includes(id[0])) steps.push([id[0], id]);
        else steps.splice(program < 0 ? steps.length : program++, 0, ['down', id]);
        if ('aw'.includes(id[0])) steps.push(['up', id]);
    }
    return steps;
}

// failure is "own" until it has left its request, which ends at a layer. A responseModifier gets no such failure,
// and the fetch() of a program before a service rejects with any.
function model([step, ...rest], route, trail) {
    if (step === undefined) {
        const [status, body] = route.responder.result(trail.join(', '), route.sent);
        return { status, body, out: [], failure: status >= 400 ? 'own' : undefined };
    }
    const [kind, id] = step;
    const action = kind === 'up' ? 'pass' : route.plan[id];
    if (action === 'own') return { status: 418, body: id, out: [] };
    if (action === 'throw' || action === 'nothing') return { ...FAILED, failure: kind === 'down' ? 'own' : 'inner' };
    if (ENDING.includes(action)) return { status: 504, body: id, out: [] };
    const inner = model(rest, route, kind === 'up' ? trail : [...trail, id]);
    if (kind === 'down' || (kind === 'up' && inner.failure === 'own')) return inner;
    if (kind === 'p' && route.hasService && inner.failure !== undefined) return action === 'catch' ? { status: 203, body: 'caught', out: [id] } : { ...inner, failure: 'inner' };
    if (action === 'throwAfter') return { ...FAILED, failure: 'inner' };
    if (action === 'replace') return { status: 201, body: id, out: [id] };
    return { status: inner.status, body: id[0] === 'w' ? inner.body.replace(USAGE, '') : inner.body, out: [...inner.out, id] };
}

test('random chains respond like the model', async () => {
    for (let seed = 0; seed < ROUTES; seed++) {
        const { below, pick } = seeded(seed);
        const ids = [];
        const isPure = seed % 4 === 3; // adjacent middleware shares a request
        for (const id of IDS) if (id === 'm1' || (isPure ? id[0] === 'm' : below(3) === 0)) ids.splice(below(ids.length + 1), 0, id);
        const responder = RESPONDERS[seed % 3 === 0 ? below(3) : seed % RESPONDERS.length];
        const fields = responder.fields?.() ?? { service: undefined };
        const hasService = !('service' in fields) || fields.service !== undefined;
        const guard = below(3) === 0 ? ids[0] : undefined;
        const guards = guard === undefined ? [] : [await bench.module(SOURCES[guard[0]](guard))];
        const listed = ids.slice(guards.length);
        const sources = listed.map((id) => SOURCES[id[0]](id));
        const first = listed.findLastIndex((id) => id[0] === 'p') + 1;
        if (responder.source) sources.splice(first + below(sources.length + 1 - first), 0, responder.source);
        if (responder.last) sources.push(responder.last());
        const path = await bench.route(sources, { ...fields, guards, tags: ['accept:path_bypass', ...(responder.source ? [] : ['application-modules:0'])] });
        await Promise.all(Array.from({ length: 12 }, async () => {
            const actionOf = (id) => ('mp'.includes(id[0]) ? pick(below(6) ? PASSING : ENDING.filter((action) => id !== guard || action !== 'nothing')) : pick(below(8) ? ['pass'] : ['own', 'throw']));
            const plan = Object.fromEntries(ids.map((id) => [id, actionOf(id)]));
            const sent = pick(['', 'data']);
            const { status, body, out } = model(stepsOf(ids, hasService, guard), { plan, responder, sent, hasService }, []);
            const context = { seed, guard, plan, sent };
            for (let round = 0; round < (responder.rounds ?? 1); round++) {
                const got = await bench.gateway.proxy(`${path}/${responder.page ?? 'file'}?${new URLSearchParams(plan)}`, sent ? { method: 'POST', body: sent } : {});
                assert.deepEqual([got.status, got.text.startsWith('{') ? got.json.code : got.text, got.headers['x-out'] ?? '', context], [status, body, out.join(', '), context]);
            }
        }));
    }
    await until('no upstream request is left', () => bench.open.size === 0);
    assert.doesNotMatch(bench.gateway.log, /unhandled rejection|ended with signal/);
});

const REPORT = middleware('const response = await next(request); return Response.json([response.status, await response.text()]);');

test('each of several middlewares has its own limits', async () => {
    await bench.gateway.module('limited', middleware(`const action = new URL(request.url).search.slice(1);
        const response = action.endsWith("After") ? await next(request) : undefined;
        if (action.startsWith("cpu")) for (;;);
        if (action.startsWith("wall")) await new Promise(() => {});
        await (await fetch("${bench.upstreamUrl}")).text();
        return new Response("fetched");`), { limits: { cpu: '50ms', wall: '1s', fetches: 1 } });
    const outer = middleware(`await (await fetch("${bench.upstreamUrl}")).text(); return next(request);`);
    const path = await bench.route([], { modules: [await bench.module(REPORT), await bench.module(outer), 'limited'] });
    for (const [action, text] of Object.entries({ fetch: /^fetched$/, wall: /module_timeout/, wallAfter: /module_timeout/, cpu: /module_cpu_limit/, cpuAfter: /module_cpu_limit/ }))
        assert.match((await bench.gateway.proxy(`${path}/file?${action}`)).json[1], text, action);
    await bench.gateway.logged(/limit wall.* module=limited/);
});

test('middleware gets the body of the next one decoded, and keeps its own request', async () => {
    const zip = middleware(`request.headers.set("X-In", "zip");
        const { body } = await next("/other" + new URL(request.url).pathname);
        return new Response(body.pipeThrough(new CompressionStream("gzip")), { headers: { "Content-Encoding": "gzip" } });`);
    const own = middleware('const response = await next(request); response.headers.set("X-Out", [new URL(request.url).pathname, request.headers.get("X-In")].join()); return response;');
    const edit = middleware('const response = await next(request); return new Response((await response.text()) + "!", response);');
    assert.deepEqual((await bench.gateway.proxy(`${await bench.route([REPORT, zip])}/file`)).json, [200, 'upstream zip ']);
    const path = await bench.route([own, zip]);
    const { headers, bytes } = await bench.gateway.proxy(`${path}/file`);
    assert.deepEqual([headers['x-out'], headers['content-encoding'], String(gunzipSync(bytes))], [`${path}/file,`, 'gzip', 'upstream zip ']);
    const edited = await bench.gateway.proxy(`${await bench.route([own, edit])}/gzip`);
    assert.deepEqual([edited.text, edited.headers.etag, edited.headers['content-encoding']], ['text!', undefined, undefined]);
});

test('middleware stops waiting for the next one through a promise of another request', async () => {
    const outer = middleware(`if (request.url.endsWith("/stop")) return new Response(String(stops.splice(0).map((stop) => stop(new Response("stopped"))).length));
        request.signal.addEventListener("abort", () => console.warn("outer aborted"));
        return Promise.race([next(request), new Promise((done) => stops.push(done))]);`, 'const stops = [];');
    const inner = middleware(`const action = new URL(request.url).search;
        request.signal.addEventListener("abort", () => console.warn(request.signal.reason.name + " at " + request.url + "!"));
        if (action === "?before") await new Promise(() => {});
        await next(request);
        console.warn("responded");
        return new Promise(() => {});`);
    const path = await bench.route([outer, inner]);
    for (const [page, isWaiting] of [['file?before', () => true], ['hang', () => bench.open.size > 0], ['file', () => bench.gateway.log.includes('responded')]]) {
        const waiting = bench.gateway.proxy(`${path}/${page}`);
        await until('the request waits', async () => isWaiting() && (await bench.gateway.proxy(`${path}/stop`)).text === '1');
        assert.equal((await waiting).text, 'stopped', page);
        await until(`the signal aborts for ${page}`, () => bench.gateway.log.includes(`AbortError at ${bench.gateway.proxyUrl}${path}/${page}!`));
    }
    assert.doesNotMatch(bench.gateway.log, /outer aborted/);
    await until('the upstream request is cancelled', () => bench.open.size === 0);
});

test('after a disconnect, a request ends with the last of its middlewares', async () => {
    await bench.gateway.module('waiting', middleware(`fetch("${bench.upstreamUrl}/hang").catch(() => {});
        await new Promise((done) => request.signal.addEventListener("abort", done));
        return new Response("late");`), { limits: { wall: '5m' } });
    const path = await bench.route([], { modules: [await bench.module(middleware('return next(request);')), 'waiting'] });
    const client = new AbortController();
    const response = fetch(`${bench.gateway.proxyUrl}${path}/file`, { signal: client.signal });
    await until('the inner middleware waits', () => bench.open.size > 0);
    client.abort();
    await assert.rejects(response, { name: 'AbortError' });
    await until('its fetch is cancelled', () => bench.open.size === 0);
});

test('a guard of another route is checked before the next middleware', async () => {
    const outer = middleware('request.headers.set("X-Role", "admin"); return next(request);');
    const path = await bench.route([outer, middleware('return new Response("reached");')]);
    await bench.route([], { paths: [`${path}/**`], when: { headers: { 'X-Role': 'admin' } }, policies: { access: { allow: ['10.0.0.0/8'] } } });
    assert.equal((await bench.gateway.proxy(`${path}/file`)).json.code, 'path_guarded');
});
