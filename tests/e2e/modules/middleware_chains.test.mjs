// Random chains of middleware, module functions, responders and failures respond like a short model.
import assert from 'node:assert/strict';
import test from 'node:test';
import { Bench, middleware } from '../lib/middleware.mjs';
import { seeded } from '../lib/seeded.mjs';

const ROUTES = Number(process.env.ROUTES ?? 60);

// The query tells each module what to do. X-In and X-Out collect the modules that a message has passed.
const wrapper = (id) => middleware(`const action = new URL(request.url).searchParams.get("${id}");
    if (action === "late") await new Promise((done) => setTimeout(done));
    if (action === "own") return new Response("${id}", { status: 418 });
    if (action === "throw") throw new Error("planned");
    if (action === "nothing") return;
    request.headers.append("X-In", "${id}");
    let response;
    if (action === "again") await next(request.clone());
    if (action === "both") [response] = await Promise.all([next(request.clone()), next(request)]);
    else response = await next(action === "copy" ? new Request(request.url, request) : request);
    if (action === "throwAfter") throw new Error("planned");
    if (action === "copy") response = new Response(response.body, response);
    if (action === "pipe") response = new Response(response.body?.pipeThrough(new TransformStream()), response);
    if (action === "read") response = new Response(await response.text(), response);
    if (action === "replace") response = new Response("${id}", { status: 201 });
    response.headers.append("X-Out", "${id}");
    return response;`);
const before = (id) => `export function requestModifier(ctx) {
    const action = ctx.query().get("${id}");
    if (action === "own") return new Response("${id}", { status: 418 });
    if (action === "throw") throw new Error("planned");
    ctx.request().headers.set("X-In", [ctx.request().headers.get("X-In"), "${id}"].filter(Boolean).join(", "));
}`;
const around = (id) => `${before(id)} export function responseModifier(ctx) { ctx.upstream().headers.add("X-Out", "${id}"); }`;

const SOURCES = { m: wrapper, b: before, a: around };
const IDS = ['m1', 'm2', 'm3', 'b1', 'a1', 'a2'];
const PASSING = ['pass', 'late', 'again', 'both', 'copy', 'pipe', 'read', 'replace', 'throwAfter'];
const FAILED = { status: 500, body: 'module_failed', out: [] };

const responders = (bench) => [
    { result: (trail, body) => [200, `upstream ${trail} ${body}`] },
    { fields: { service: 'dead' }, result: () => [502, 'upstream_connect_failed'] },
    { fields: bench.folder, result: (_, body) => (body ? [405, 'method_not_allowed'] : [200, 'file']) },
    { fields: { service: undefined, policies: { respond: { status: 202, text: 'fixed' } } }, result: () => [202, 'fixed'] },
    { fields: { service: undefined, policies: { redirect: { to: '/', status: 302 } } }, result: () => [302, ''] },
    { source: 'export const requestHandler = (ctx) => new Response("handler " + ctx.request().headers.get("X-In"));', result: (trail) => [200, `handler ${trail}`] },
    { source: 'export default { fetch: async (q) => new Response(`app ${q.headers.get("X-In")} ${await q.text()}`) };', result: (trail, body) => [200, `app ${trail} ${body}`] },
    { source: 'export function requestHandler() { throw new Error("planned"); }', result: () => [500, 'module_failed'] },
];

// A responseModifier gets no failure, unless later middleware has made it a response.
function model([id, ...rest], plan, responder, trail, sent) {
    if (id === undefined) {
        const [status, body] = responder.result(trail.join(', '), sent);
        return { status, body, out: [], isFailure: status >= 400 };
    }
    const action = plan[id];
    const isMiddleware = id[0] === 'm';
    if (action === 'own') return { status: 418, body: id, out: [] };
    if (['throw', 'nothing', 'throwAfter'].includes(action)) return { ...FAILED, isFailure: !isMiddleware };
    if (action === 'replace') return { status: 201, body: id, out: [id] };
    const inner = model(rest, plan, responder, [...trail, id], sent);
    return isMiddleware || (id[0] === 'a' && !inner.isFailure) ? { ...inner, out: [...inner.out, id], isFailure: false } : inner;
}

test('random chains respond like the model', async (t) => {
    const bench = new Bench();
    t.after(() => bench.stop());
    await bench.start();
    for (let seed = 0; seed < ROUTES; seed++) {
        const { below, pick } = seeded(seed);
        const ids = [];
        for (const id of IDS) if (id === 'm1' || below(5) < 2) ids.splice(below(ids.length + 1), 0, id);
        const responder = responders(bench)[seed % 3 === 0 ? 0 : below(8)];
        const sources = ids.map((id) => SOURCES[id[0]](id));
        if (responder.source) sources.splice(below(sources.length + 1), 0, responder.source);
        const path = await bench.route(sources, responder.source ? { service: undefined } : responder.fields);
        await Promise.all(Array.from({ length: 12 }, async () => {
            const actionOf = (id) => (id[0] === 'm' ? pick(below(8) ? PASSING : ['own', 'throw', 'nothing']) : pick(below(8) ? ['pass'] : ['own', 'throw']));
            const plan = Object.fromEntries(ids.map((id) => [id, actionOf(id)]));
            const sent = pick(['', 'data']);
            const got = await bench.gateway.proxy(`${path}/file?${new URLSearchParams(plan)}`, sent ? { method: 'POST', body: sent } : {});
            const { status, body, out } = model(ids, plan, responder, [], sent);
            const context = { seed, plan, sent };
            assert.deepEqual([got.status, got.text.startsWith('{') ? got.json.code : got.text, got.headers['x-out'] ?? '', context], [status, body, out.join(', '), context]);
        }));
    }
    assert.doesNotMatch(bench.gateway.log, /unhandled rejection|ended with signal/);
});
