// Heap admission: large JSON bodies wait for room before a module parses them.
import assert from 'node:assert/strict';
import test from 'node:test';
import { gzipSync } from 'node:zlib';
import { SANITIZED, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';
import { addNamespace } from '../lib/overload.mjs';

const LENGTH = 50000;
const BODY = JSON.stringify(Array.from({ length: LENGTH }, () => ({ v: [0] })));
const AT_ONCE = 4; // such bodies in half of 64 MiB
const FILLS_HEAP = { skip: SANITIZED && 'ASan changes how memory is used' };
const times = (count, fn) => Array.from({ length: count }, fn);
const shortages = async (g, result) => (await metrics(g)).value('dgate_body_memory_shortages_total', `result="${result}"`);
const post = (g, path, options) => g.proxy(path, { method: 'POST', body: BODY, agent: false, timeout: 60000, ...options });

// Each parses a list, and keeps it until the upstream responds to /hold.
const keep = (parse) => `{ const list = ${parse}; await fetch(UP + '/hold'); return Response.json(list.length); }`;
const program = (parse) => `export default { async fetch(request, env, ctx) ${keep(parse)} };`;
const handler = (name, parse) => `export const ${name} = async (ctx) => ${keep(parse)};`;
const FETCHED = 'await (await fetch(UP + "/list")).json()';
const WAYS = {
    'fetch()': [[program(FETCHED)]],
    'fetch() after a request body': [[program(`(await request.text(), ${FETCHED})`)]],
    'fetchRoute()': [[handler('requestHandler', 'await (await ctx.fetchRoute("/list")).json()')]],
    'a transformed stream': [[program('await new Response(request.body.pipeThrough(new TransformStream())).json()')]],
    'the response of the service': [[program('await (await fetch(request)).json()')], 'up'],
    'request().readJson()': [[handler('requestHandler', 'ctx.request().readJson()')]],
    'upstream().readJson()': [[handler('responseModifier', 'await ctx.upstream().readJson()')], 'up'],
    'a buffered request': [['export const requestModifier = (ctx) => void ctx.request().readBody();', program('await request.json()')]],
};

function withModules(limits, fn) {
    const held = [];
    const up = { held, release: () => ((up.isOpen = true), held.splice(0).forEach((response) => response.end())) };
    const respond = (request, response) => request.resume().on('end', () => {
        if (request.url === '/hold' && !up.isOpen) held.push(response);
        else if (request.method === 'POST') response.setHeader('content-encoding', 'gzip').end(gzipSync(BODY));
        else response.end(request.url === '/hold' ? '' : BODY);
    });
    return withUpstream(respond, (url) => withGateway({ workers: 1, limits: { module_heap_mb: 64, body_wait_ms: 60000, ...limits } }, async (g) => {
        await g.put('service', { name: 'up', urls: [url] });
        await g.put('route', { name: 'list', paths: ['/list'], methods: ['*'], service: 'up' });
        up.route = async (name, sources, service, namespace = 'default') => {
            const modules = sources.map((_, i) => `${name}${i}`);
            for (const [i, source] of sources.entries()) await g.module(modules[i], `const UP = "${url}"; ${source}`, { namespace });
            await g.put('route', { name, namespace, paths: [`/${name}`], methods: ['*'], modules, service });
        };
        await fn(g, up);
    }));
}

async function assertServed(responses) {
    for (const { status, text } of await Promise.all(responses)) assert.deepEqual([status, text], [200, String(LENGTH)]);
}

// Fills the share, lets two more requests wait, and then serves all.
async function overlap(g, up, send) {
    const before = await shortages(g, 'waited');
    up.isOpen = false;
    const responses = times(AT_ONCE + 2, send);
    await until('two wait', async () => up.held.length >= AT_ONCE && await shortages(g, 'waited') === before + 2);
    assert.equal(up.held.length, AT_ONCE);
    up.release();
    await assertServed(responses);
}

test('every way to parse a body waits for room in the heap', FILLS_HEAP, (t) => withModules({}, async (g, up) => {
    for (const [i, [way, [sources, service]]] of Object.entries(WAYS).entries()) {
        await up.route(`m${i}-`, sources, service);
        await t.test(way, () => overlap(g, up, () => post(g, `/m${i}-`)));
    }
}));

test('a wait ends with 503; small bodies and other namespaces pass', FILLS_HEAP, () => withModules({ body_wait_ms: 50 }, async (g, up) => {
    const ways = [...Object.values(WAYS), [[program('await request.json()')]], [[handler('requestHandler', 'ctx.request().members(["list"])')]]];
    for (const [i, [sources, service]] of ways.entries()) await up.route(`m${i}-`, sources, service);
    await up.route('small', ['export const requestHandler = (ctx) => Response.json(ctx.request().readJson());']);
    await addNamespace(g, 'b');
    await up.route('other', [program(FETCHED)], undefined, 'b');
    const responses = times(AT_ONCE, () => post(g, '/m0-'));
    await until('the share is full', () => up.held.length === AT_ONCE);
    const body = `{"list":[${times(3, () => BODY)}]}`;
    responses.push(post(g, '/other', { headers: { host: 'b.example' } }));
    await until('the other namespace has parsed', () => up.held.length === AT_ONCE + 1);
    for (const i of ways.keys()) {
        const { status, json, headers } = await post(g, `/m${i}-`, { body });
        assert.deepEqual([i, status, json.code, headers['retry-after']], [i, 503, 'body_memory_exhausted', '2']);
    }
    assert.equal((await post(g, '/small', { body: '[1]' })).text, '[1]');
    const findings = (await g.admin('GET', '/api/v1/doctor')).json.data.filter((item) => item.check === 'body_memory_exhausted');
    assert.equal(findings.filter((item) => /limits.module_heap_mb/.test(item.message)).length, ways.length);
    up.release();
    await assertServed(responses);
    await assertServed([post(g, '/m0-')]);
}));

test('bodies that the module has dropped make room', FILLS_HEAP, () => withModules({}, async (g, up) => {
    const count = `await fetch(UP + '/list').then((response) => response.json()).then((list) => list.length)`;
    await up.route('pages', [`export const requestHandler = async () => {
        const lengths = [${count}, ${count}];
        await fetch(UP + '/hold');
        return Response.json(lengths[1]);
    };`]);
    const responses = times(2 * AT_ONCE, () => g.proxy('/pages', { agent: false, timeout: 60000 }));
    await until('all have parsed their pages', () => up.held.length === 2 * AT_ONCE, 50000);
    up.release();
    await assertServed(responses);
}));

const SECONDS = {
    'a second body': FETCHED,
    'two bodies at once': 'await Promise.all([0, 1].map(async () => (await fetch(UP + "/list")).json()))',
    'a subrequest that parses': 'await ctx.fetchRoute("/child")',
};
test('requests that fill the share do not wait for each other', FILLS_HEAP, (t) => withModules({}, async (g, up) => {
    await up.route('child', [program(FETCHED)]);
    for (const [i, [what, second]] of Object.entries(SECONDS).entries()) {
        await up.route(`m${i}-`, [`export const requestHandler = async (ctx) => {
            const list = ${FETCHED};
            await fetch(UP + '/hold');
            if ((${second}).ok === false) throw new Error('rejected');
            return Response.json(list.length);
        };`]);
        await t.test(what, () => overlap(g, up, () => g.proxy(`/m${i}-`, { agent: false, timeout: 60000 })));
    }
    assert.doesNotMatch(g.log, /modules exceed limits.module_heap_mb/);
}));

test('clients that leave while they wait or hold room release it', FILLS_HEAP, () => withModules({}, async (g, up) => {
    await up.route('m', WAYS['request().readJson()'][0]);
    await up.route('f', WAYS['fetch()'][0]);
    const abort = new AbortController();
    const send = (path) => fetch(g.proxyUrl + path, { method: 'POST', body: BODY, signal: abort.signal }).catch(() => {});
    times(AT_ONCE, () => send('/m'));
    await until('the share is full', () => up.held.length === AT_ONCE);
    ['/m', '/f'].forEach(send);
    await until('two wait', async () => await shortages(g, 'waited') === 2);
    abort.abort();
    await until('all have left', async () => (await metrics(g)).sum('dgate_body_memory_bytes') === 0);
    up.release();
    await assertServed(times(AT_ONCE, () => post(g, '/m')));
}));

test('parses of any size leave room for what a neighbour retains', FILLS_HEAP, (t) => withModules({}, async (g, up) => {
    await addNamespace(g, 'k');
    await up.route('keep', [`let kept, calls = 0;
        export const requestHandler = () => ((kept ??= new Uint8Array(36 << 20).fill(1)), Response.json(++calls));`], undefined, 'k');
    const calls = async () => (await g.proxy('/keep', { headers: { host: 'k.example' } })).json;
    let count = await calls();
    const [json, readJson] = [[program('await request.json()')], WAYS['request().readJson()'][0]];
    for (const [name, sources, length, requests] of [['large', json, LENGTH, 6], ['medium', json, LENGTH / 4, 30], ['buffered', readJson, LENGTH / 4, 30]]) {
        await up.route(name, sources);
        await t.test(name, async () => {
            const body = JSON.stringify(times(length, () => ({ v: [0] })));
            const before = await shortages(g, 'waited');
            up.isOpen = false;
            const responses = times(requests, () => post(g, `/${name}`, { body }));
            await until('each has parsed or waits', async () => up.held.length + await shortages(g, 'waited') - before >= requests, 50000);
            assert.ok(up.held.length < requests);
            up.release();
            for (const { status, text } of await Promise.all(responses)) assert.deepEqual([status, text], [200, String(length)]);
            assert.equal(await calls(), ++count);
        });
    }
}));
