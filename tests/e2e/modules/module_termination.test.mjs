// After a limit has terminated a run: the instance is discarded, and other requests go on.
import assert from 'node:assert/strict';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { Gateway, SANITIZED, until, withGateway } from '../lib/gateway.mjs';

let gateway, upstream, url;
const held = new Map(); // responses to /hold/NAME, by name
const hits = [];
before(async () => {
    gateway = await new Gateway({ workers: 1 }).start();
    upstream = http.createServer((request, response) => {
        hits.push(`${request.method} ${request.url}`);
        if (request.url.startsWith('/hold/')) held.set(request.url.slice(6), response);
        else response.end(JSON.stringify(request.headers));
    });
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    url = `http://127.0.0.1:${upstream.address().port}`;
});
after(async () => {
    await gateway.remove();
    upstream.closeAllConnections();
    upstream.close();
});

const putRoute = (name, modules, more) => gateway.put('route', { name, paths: [`/${name}`], methods: ['*'], modules, ...more });
// A limit of its own ends a loop soon.
const putModule = (name, source, more) => gateway.module(name, source, { limits: { cpu: '100ms' }, ...more });
async function deploy(name, source, route) {
    await putModule(name, source);
    await putRoute(name, [name], route);
}
const text = async (path, options) => (await gateway.proxy(path, options)).text;
const holding = (name) => until(`${name} is held`, () => held.get(name));
const loop = async (name, options) => assert.equal((await gateway.proxy(`/${name}?loop`, options)).json.code, 'module_cpu_limit');
const hitsOf = (line) => hits.filter((hit) => hit === line).length;

// With ?loop, the initialization waits for the upstream and then never ends.
const lazy = (name) => `
    let ready;
    async function init(target) {
        if (target.includes("loop")) { await fetch("${url}/hold/${name}"); for (;;); }
        return "ready";
    }`;
const COUNTER = `let n = 0;
    export async function requestHandler(ctx) {
        if (ctx.query().has("loop")) for (;;);
        if (ctx.query().has("hold")) await fetch(ctx.query().get("hold"));
        return new Response(String(++n));
    }`;

test('requests that await a terminated initialization start over, with their bodies', async () => {
    await deploy('lazy', `${lazy('lazy')}
        export default { async fetch(request) {
            console.log("entered " + request.method);
            return new Response(await (ready ??= init(request.url)) + await request.text());
        } };`);
    const looping = loop('lazy');
    const release = await holding('lazy');
    const waiting = [text('/lazy', { method: 'PUT', body: ' put' }), text('/lazy', { method: 'DELETE' })];
    for (const method of ['PUT', 'DELETE']) await gateway.logged(`entered ${method}`);
    release.end();
    await looping;
    assert.deepEqual(await Promise.all([...waiting, text('/lazy')]), ['ready put', 'ready', 'ready']);
    await until('the worker has published the reset', async () =>
        /^dgate_module_context_resets_total\{.*reason="terminated".*\} 1$/m.test((await gateway.admin('GET', '/metrics')).text));
    const findings = (await gateway.admin('GET', '/api/v1/doctor')).json.data.filter(({ check }) => check === 'module_reloaded');
    assert.deepEqual(findings.map(({ kind, name }) => [kind, name]), [['route', 'lazy']]);
});

for (const size of [10, 300000]) {
    test(`a request that has read its body of ${size} bytes starts over with it`, async () => {
        const name = `read-${size}`;
        await deploy(name, `${lazy(name)}
            export default { async fetch(request) {
                const body = await request.text();
                console.log("has read " + body.length + " bytes");
                return new Response(await (ready ??= init(request.url)) + body);
            } };`);
        const looping = loop(name);
        const release = await holding(name);
        const body = 'abcdefghij'.repeat(size / 10);
        const waiting = text(`/${name}`, { method: 'POST', body });
        await gateway.logged(`has read ${size} bytes`);
        release.end();
        await looping;
        assert.equal(await waiting, `ready${body}`);
    });
}

test('a request that starts over is forwarded once, without the changes of its first call', async () => {
    await gateway.put('service', { name: 'up', urls: [url] });
    await deploy('modifier', `${lazy('modifier')}
        export async function requestModifier(ctx) {
            ctx.request().headers.add("x-added", "1");
            console.log("modifying " + ctx.request().method);
            await (ready ??= init(ctx.request().url));
        }
        export function requestFinished(ctx) { console.log("finished " + ctx.request().method); }`, { service: 'up' });
    const looping = loop('modifier');
    const release = await holding('modifier');
    const waiting = gateway.proxy('/modifier', { method: 'POST', body: 'order' });
    await gateway.logged('modifying POST');
    release.end();
    await looping;
    const { json } = await waiting;
    assert.deepEqual([json['x-added'], json['content-length'], hitsOf('POST /modifier')], ['1', '5', 1]);
    await gateway.logged('finished POST');
    assert.equal(gateway.log.split('finished POST').length, 2);
});

test('a request with side effects is not repeated, and does not wait for the wall limit', async () => {
    await deploy('effects', `${lazy('effects')}
        export default { async fetch(request) {
            if (request.method === "POST") await (await fetch("${url}/charge", { method: "POST" })).text();
            console.log("charged " + request.method);
            return new Response(await (ready ??= init(request.url)));
        } };`);
    const looping = loop('effects');
    const release = await holding('effects');
    const waiting = gateway.proxy('/effects', { method: 'POST' });
    await gateway.logged('charged POST');
    release.end();
    await looping;
    const { status, json, headers } = await waiting;
    assert.deepEqual([status, json.code, headers['retry-after'], hitsOf('POST /charge')], [503, 'module_reloaded', '1', 1]);
});

test('the request that settles a shared promise does not pay for the loop of another', async () => {
    await deploy('settler', `let shared;
        export default { async fetch(request) {
            shared ??= fetch("${url}/" + (globalThis.hasHeld ? "free" : "hold/settler")).then((r) => r.text());
            globalThis.hasHeld = true;
            console.log("awaiting " + request.url);
            await shared;
            if (request.url.includes("loop")) for (;;);
            await null;
            return new Response("done");
        } };`);
    const first = text('/settler');
    const release = await holding('settler');
    const looping = loop('settler');
    await gateway.logged(/awaiting .*loop/);
    release.end();
    await looping;
    assert.equal(await first, 'done');
});

test('requests in flight finish in the discarded instance, and other routes keep theirs', async () => {
    await deploy('counter', COUNTER);
    await putRoute('other', ['counter']);
    assert.deepEqual([await text('/counter'), await text('/counter'), await text('/other')], ['1', '2', '1']);
    const inFlight = text(`/counter?hold=${url}/hold/flight`);
    const release = await holding('flight');
    await loop('counter');
    assert.deepEqual([await text('/counter'), await text('/other')], ['1', '2']);
    release.end();
    assert.equal(await inFlight, '3');
});

test('a shared instance is replaced on all its routes, and a canary alone', async () => {
    await putModule('shared', COUNTER, { scope: 'namespace' });
    await putModule('next', COUNTER, { canaryOf: 'shared', header: 'x-next', maxErrors: 100, maxCpu: 0 });
    for (const name of ['one', 'two']) await putRoute(name, ['shared']);
    const canary = { headers: { 'x-next': '1' } };
    assert.deepEqual([await text('/one'), await text('/two'), await text('/one', canary)], ['1', '2', '1']);
    await loop('one');
    assert.deepEqual([await text('/two'), await text('/one'), await text('/one', canary)], ['1', '2', '2']);
    await loop('one', canary);
    assert.deepEqual([await text('/one', canary), await text('/one')], ['1', '3']);
});

test('repeated terminations reload with backoff, and the last one is not forgotten', async () => {
    const LOOPS = 30;
    await putModule('often', `globalThis.loads = (globalThis.loads ?? 0) + 1;
        let isDamaged = false;
        export function requestHandler(ctx) {
            if (ctx.query().has("loop")) for (isDamaged = true; ; );
            return Response.json({ loads: globalThis.loads, isDamaged });
        }`, { limits: { cpu: '10ms' } });
    await putRoute('often', ['often']);
    for (let i = 0; i < LOOPS; i++) await loop('often');
    const { loads } = await until('the damaged instance is gone', async () => {
        const { json } = await gateway.proxy('/often');
        return json.isDamaged === false && json;
    });
    assert.ok(loads >= 2 && loads < LOOPS / 2, `${loads} loads`);
});

test('the old instance serves while its replacement awaits, and if that fails', async () => {
    await deploy('starting', `if (!(await fetch("${url}/hold/start")).ok) throw new Error("no settings");\n${COUNTER}`);
    const first = text('/starting');
    (await holding('start')).end();
    assert.equal(await first, '1');
    held.delete('start');
    await loop('starting');
    assert.equal(await text('/starting'), '2');
    (await holding('start')).writeHead(500).end();
    held.delete('start');
    await until('the next attempt', async () => {
        assert.equal((await gateway.proxy('/starting')).status, 200);
        return held.has('start');
    });
    await gateway.logged(/cannot reload its modules.*no settings/);
    held.get('start').end();
    await until('the replacement serves', async () => (await text('/starting')) === '1');
});

test('a replacement gets past a slow first call, though loops of two clients took the burst allowance', { skip: SANITIZED && 'it needs the usual speed' }, () =>
    withGateway({ workers: 1, limits: { module_cpu_ms: 10, module_cpu_burst_ms: 400 } }, async (server) => {
        // Each instance needs more than the limit, and the first one needs the most.
        await server.module('cold', `const id = (globalThis.colds = (globalThis.colds ?? 0) + 1);
            let n;
            export function requestHandler(ctx) {
                if (ctx.query().has("loop")) for (;;);
                if (n === undefined) for (let i = (n = 0); i < (id === 1 ? 120000 : 40000); i++) n += JSON.parse(JSON.stringify([i])).length;
                return Response.json(id);
            }`);
        await server.put('route', { name: 'cold', paths: ['/cold'], methods: ['GET'], modules: ['cold'] });
        assert.equal((await server.proxy('/cold')).json, 1);
        for (const [i, localAddress] of ['127.0.0.2', '127.0.0.3'].entries()) {
            assert.equal((await server.proxy('/cold?loop', { localAddress })).status, 503);
            await until('the reload', () => server.log.split('reloading its modules').length === i + 2);
        }
        assert.equal((await server.proxy('/cold')).json, 3);
    }));
