// Received headers are one text plus edits, and only the edits are sent. Random edits must give the same bytes as a full comparison.
import assert from 'node:assert/strict';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { Gateway } from '../lib/gateway.mjs';
import { seeded } from '../lib/seeded.mjs';

const USUAL = ['X-User', 'x-user', 'X-Use', 'A', 'Vary', 'ETag', 'Cookie', 'Set-Cookie', 'Content-Type', 'X-Forwarded-For', 'X-Real-IP'];
const UNUSUAL = ['X_User', 'x.user'];
const IMPLIED = ['Host', 'Content-Length'];
const VALUES = ['1', '2', '1, 2', '', 'a:x-user:1', 'café', 'v'.repeat(300)];
const STEPS = ['set', 'set', 'append', 'append', 'delete', 'delete', 'copy', 'clone', 'list'];

const EDIT = `
    const planOf = (request) => JSON.parse(new URL(request.url).searchParams.get("plan"));
    function edit(headers, steps, look = () => {}) {
        for (const [step, name, value] of steps) {
            const old = headers;
            if (step === "copy") headers = new Headers(old);
            else if (step === "clone") headers = old.clone();
            else if (step === "list") void [...headers];
            else headers[step](name, value);
            if (old !== headers) old.set(name, "not in the copy");
            look(headers);
        }
        return headers;
    }`;

// With "full", the host's headers change after the program has read them, and the URL gets another text.
const PROGRAM = `${EDIT}
    let ctx;
    export function requestModifier(given) { ctx = given; }
    export default { async fetch(request) {
        const plan = planOf(request), isFull = ctx.pathParam("way") === "full";
        const headers = edit(request.headers, plan.request);
        if (isFull) ctx.request().headers.set("X-Late", "1");
        const response = await fetch(new Request(request.url + (isFull ? "#full" : ""), request), { headers });
        const back = edit(response.headers, plan.response);
        if (isFull) ctx.upstream().headers.set("X-Late", "1");
        return new Response(response.body, { status: response.status, headers: back });
    } };`;

const MIDDLEWARE = `import { middleware } from "dgate"; ${EDIT}
    export default middleware(async (request, next, ctx) => {
        const plan = planOf(request), isFull = ctx.pathParam("way") === "full";
        if (isFull) request = new Request(request, { headers: [...request.headers] });
        edit(request.headers, plan.request);
        let response = await next(request);
        if (isFull) response = new Response(response.body, { status: response.status, headers: [...response.headers] });
        edit(response.headers, plan.response);
        return response;
    });`;

const READER = `${EDIT}
    export default { fetch(request) {
        const { names, steps } = planOf(request);
        const copies = [new Headers(request.headers), request.headers.clone()];
        const implied = [request.headers, ...copies].map((h) => [h.has("host"), h.get("content-length")]);
        const views = [new Headers(request.headers.toJSON()), request.headers].map((headers) => {
            const seen = [];
            edit(headers, steps, (h) => seen.push(names.map((n) => [h.get(n), h.has(n), h.values(n)]), h.getSetCookie(), [...h], h.toJSON()));
            return seen;
        });
        return Response.json({ implied, views });
    } };`;

let gateway;
let upstream;
let reply; // the upstream's next response
let seen; // its last request

before(async () => {
    upstream = http.createServer((req, res) => req.resume().on('end', () => {
        seen = { url: req.url.replace(/\/(edits|full)\?/, '?'), headers: req.rawHeaders, trailers: req.rawTrailers };
        res.writeHead(reply.status, ['Date', 'Sat, 02 Jan 2027 00:00:00 GMT', ...reply.headers.flat()]).end(Buffer.from('body'));
    }));
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.put('service', { name: 'up', urls: [`http://127.0.0.1:${upstream.address().port}`] });
    for (const [name, source] of Object.entries({ program: PROGRAM, middleware: MIDDLEWARE, reader: READER })) {
        await gateway.module(name, source, { moduleType: 'javascript' });
        await gateway.put('route', { name, paths: [`/${name}/{way}`], methods: ['*'], service: 'up', modules: [name] });
    }
});

after(async () => {
    await gateway?.remove();
    upstream?.closeAllConnections();
    upstream?.close();
});

const headersOf = ({ below, pick }, names, values = VALUES) => Array.from({ length: below(9) }, () => [pick(names), pick(values)]);
const stepsOf = (random, names, values, steps = STEPS) => headersOf(random, names, values).map((pair) => [random.pick(steps), ...pair]);
const pairsOf = (raw) => raw.flatMap((name, i) => (i % 2 === 0 ? [[name, /^x-request-id$/i.test(name) ? 'ID' : raw[i + 1]]] : []));

async function send(path, plan, headers) {
    const url = `${gateway.proxyUrl}${path}?plan=${encodeURIComponent(JSON.stringify(plan))}`;
    const res = await new Promise((done, fail) => {
        const req = http.request(url, { method: 'POST', headers: ['Host', 'example.com', ...headers.flat()] }, done);
        req.on('error', fail).addTrailers({ 'X-User': 'trailer', A: 'trailer' });
        req.end(Buffer.from('body'));
    });
    return { status: res.statusCode, headers: pairsOf(res.rawHeaders), body: Buffer.concat(await res.toArray()).toString() };
}

// Sends one random request both ways. view() returns what must be equal of a header list.
async function compare(route, seed, { names, values = VALUES, steps = STEPS, view = (list) => list }) {
    const random = seeded(seed);
    const plan = { request: stepsOf(random, [...names, ...IMPLIED], values, steps), response: stepsOf(random, [...names, ...IMPLIED], values, steps) };
    const headers = headersOf(random, names, values);
    reply = { status: random.pick([200, 200, 404, 304]), headers: headersOf(random, [...names, 'Set-Cookie'], values) };
    const results = [];
    for (const way of ['edits', 'full']) {
        const got = await send(`/${route}/${way}`, plan, headers);
        assert.equal(got.status, reply.status, `seed ${seed}: ${got.body}`);
        results.push({ seed, upstream: { ...seen, headers: view(pairsOf(seen.headers)) }, client: { ...got, headers: view(got.headers) } });
    }
    assert.deepEqual(results[0], results[1]);
}

test('a program sends the same bytes by edits and by a full comparison', async () => {
    for (let seed = 1; seed <= 200; seed++) await compare('program', seed, { names: seed % 3 === 0 ? [...USUAL, ...UNUSUAL] : USUAL });
});

test('middleware sends the same values by edits and by rebuilt headers', async () => {
    const names = USUAL.filter((name) => !name.endsWith('Cookie'));
    const values = VALUES.filter((value) => value !== ''); // rebuilding would trim "1, ", which is an edit
    const steps = ['set', 'append', 'delete', 'list'];
    for (let seed = 1; seed <= 80; seed++) await compare('middleware', seed, { names, values, steps, view: (list) => [...new Headers(list)] });
});

test('received headers read like built ones, and their copies lack Host and Content-Length', async () => {
    for (let seed = 1; seed <= 80; seed++) {
        const random = seeded(seed);
        const got = await send('/reader/edits', { names: USUAL, steps: stepsOf(random, USUAL) }, [['Content-Length', '4'], ...headersOf(random, USUAL)]);
        assert.equal(got.status, 200, got.body);
        const { implied, views } = JSON.parse(got.body);
        assert.deepEqual(implied, [[true, '4'], [false, null], [false, null]]);
        assert.deepEqual({ seed, view: views[1] }, { seed, view: views[0] });
    }
});

test('received headers of any size stay readable after their request', async () => {
    await gateway.module('keeper', `import { middleware } from "dgate";
        let kept;
        export default middleware(async (request, next) => {
            if (kept) return Response.json(kept.splice(0).map((h) => [h.get("A"), h.get("X-Set")]));
            request.headers.set("X-Set", "request");
            const response = await next(request);
            response.headers.set("X-Set", "response");
            kept = [request.headers, response.headers];
            return response;
        });`);
    await gateway.put('route', { name: 'keeper', paths: ['/keeper'], methods: ['*'], service: 'up', modules: ['keeper'] });
    const large = 'v'.repeat(5000);
    reply = { status: 200, headers: [['A', 'small']] };
    assert.equal((await gateway.proxy('/keeper', { headers: { A: large } })).headers['x-set'], 'response');
    assert.deepEqual((await gateway.proxy('/keeper')).json, [[large, 'request'], ['small', 'response']]);
});

test('each character of a received name is put into lower case, or makes it another spelling', async () => {
    await gateway.module('names', `export default { fetch({ headers }) {
        const before = [...headers.keys()];
        headers.delete(headers.get("usual"));
        return Response.json([before, [...headers.keys()]]);
    } };`);
    await gateway.put('route', { name: 'names', paths: ['/names'], modules: ['names'] });
    for (const [i, character] of [..."!#$%&'*+.^_`|~-09AZaz"].entries()) {
        const name = 'Q'.repeat(i) + character + 'Z'.repeat(i % 3);
        const lower = name.toLowerCase();
        const [before, after] = (await gateway.proxy('/names', { headers: { [name]: '1', Usual: lower.replace(/[^a-z0-9]/, '-') } })).json;
        assert.ok(before.includes(lower), name);
        assert.deepEqual(after, before.filter((other) => other !== lower));
    }
});

test('a header or query from middleware selects a guard as soon as a route has conditions', async () => {
    await gateway.module('staff', `import { middleware } from "dgate";
        export default middleware((request, next) => { request.headers.set("X-Staff", "1"); return next("/staff?all=1"); });`);
    await gateway.put('route', { name: 'staff', paths: ['/staff'], methods: ['*'], service: 'up', modules: ['staff'] });
    reply = { status: 200, headers: [] };
    assert.equal((await gateway.proxy('/staff')).status, 200);
    for (const when of [{ query: { all: '1' } }, { headers: { 'X-Staff': '1' } }]) {
        await gateway.put('route', { name: 'closed', paths: ['/staff'], methods: ['*'], when, policies: { respond: { status: 404 } } });
        assert.equal((await gateway.proxy('/staff')).status, 403);
    }
});
