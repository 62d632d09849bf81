// The module fields workersMode and bindings. tests/e2e/migration/ compares Wrangler projects with Miniflare.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { Gateway, until, withUpstream } from '../lib/gateway.mjs';

const gateway = new Gateway({ workers: 1 });
before(() => gateway.start());
after(() => gateway.remove());

const responding = (code) => `export default { fetch: async (q, env, ctx) => Response.json(await (${code})) };`;
const worker = (name, source, bindings, more) => gateway.module(name, source, { workersMode: true, bindings, ...more });
const routeOf = (name, modules = [name]) => ({ name, paths: [`/${name}`], methods: ['*'], modules });

async function serve(name, source, bindings) {
    await worker(name, source, bindings);
    await gateway.put('route', routeOf(name));
    return async (options) => (await gateway.proxy(`/${name}`, options)).json;
}

test('invalid bindings are rejected', async () => {
    for (const [fields, expected] of [
        [{ workersMode: false, bindings: { A: { value: 1 } } }, /no effect without workersMode/],
        [{ bindings: { A: { d1: 'a' } } }, /bindings\.A.*value, kv, service/],
        [{ bindings: { A: { kv: 'a:b' } } }, /without a colon/],
        [{ bindings: { A: { kv: 'a', service: 'b' } } }, /service is not allowed beside kv/],
        [{ bindings: { A: { assets: [], htmlHandling: 'x' } } }, /one of auto-trailing-slash/],
        [{ payloadRaw: 'const a = 1;' }, /has no handler/],
    ]) assert.match((await gateway.admin('PUT', '/api/v1/module', { name: 'bad', workersMode: true, payloadRaw: responding('1'), ...fields })).text, expected);
});

test('env follows changes of bindings and secrets', async () => {
    const get = await serve('env', responding('[env.A]'), { A: { value: false } });
    assert.deepEqual(await get(), [false]);
    await worker('env', responding('[env.A]'), { A: { value: 2 } });
    assert.deepEqual(await get(), [2]);
    await gateway.put('secret', { name: 'A', data: 'secret' });
    assert.deepEqual(await get(), ['secret']);
    await gateway.admin('DELETE', '/api/v1/secret/default/A');
    assert.deepEqual(await get(), [2]);
});

test('other modules of the namespace see nothing of the mode', async () => {
    const code = '[typeof OWN, navigator.userAgent, new Response().statusText, q.headers.get("cf-connecting-ip"), q.headers.get("cf-ipcountry")]';
    const options = { headers: { 'cf-connecting-ip': '192.0.2.7', 'cf-ipcountry': 'CH' } };
    const get = await serve('old', `addEventListener("fetch", (e, q = e.request) => e.respondWith(Response.json(${code})));`, { OWN: { value: 1 } });
    assert.deepEqual(await get(options), ['number', 'Cloudflare-Workers', 'OK', '127.0.0.1', 'XX']);
    await gateway.module('plain', responding(code));
    await gateway.put('route', routeOf('plain'));
    assert.deepEqual((await gateway.proxy('/plain', options)).json, ['undefined', 'DGate', '', '192.0.2.7', 'CH']);
});

test('a header without a name is missing, as in workerd', async () => {
    const get = await serve('nameless', responding('[q.headers.get(""), q.headers.has("")]'), {});
    assert.deepEqual(await get(), [null, false]);
});

test('a large KV value is rejected with the limit', async () => {
    const get = await serve('kv', responding('env.KV.put("a", "x".repeat(200000)).catch(String)'), { KV: { kv: 'a' } });
    assert.match(await get(), /131072.*limits\.storage_value_max/);
});

test('the target of a service binding is a library in the same namespace, and loops end', async () => {
    await gateway.put('namespace', { name: 'other' });
    await worker('inner', responding('"foreign"'), {}, { namespace: 'other' });
    await worker('outer', responding('["outer", await (await env.INNER.fetch(q)).json()]'), { INNER: { service: 'inner', props: { name: 'inner' } } });
    assert.match((await gateway.admin('PUT', '/api/v1/route', routeOf('outer'))).text, /not one of the route's modules/);
    assert.match((await gateway.admin('PUT', '/api/v1/route', routeOf('outer', ['inner', 'outer']))).text, /module not found: inner/);
    await worker('inner', `await 0; ${responding('ctx.props.name')}`);
    await gateway.put('route', routeOf('outer', ['inner', 'outer']));
    assert.deepEqual((await gateway.proxy('/outer')).json, ['outer', 'inner']);
    const get = await serve('loop', responding('env.SELF.fetch(q).then((r) => r.json(), String)'), { SELF: { service: 'loop' } });
    assert.match(await get(), /at most 32/);
});

test('a scheduled run calls listeners, with bindings', async () => {
    await worker('clock', responding('"noon"'));
    const bindings = { KV: { kv: 'runs' }, CLOCK: { service: 'clock' } };
    await worker('job', 'addEventListener("scheduled", (e) => e.waitUntil(CLOCK.fetch("http://a/").then((r) => KV.put("last", r.body))));', bindings);
    const get = await serve('runs', responding('env.KV.get("last", "json")'), { KV: bindings.KV });
    assert.equal((await gateway.admin('POST', '/api/v1/module/job/run')).status, 202);
    await until('the run has written', async () => await get() === 'noon');
});

const compressed = (req, res) => res.setHeader('content-encoding', 'gzip').end(gzipSync('page'));

test("a new body for an upstream's compressed response is compressed again", () => withUpstream(compressed, async (url) => {
    await gateway.put('service', { name: 'origin', urls: [url] });
    await worker('edit', 'export default { async fetch(q) { const r = await fetch(q); return new Response(`${await r.text()}!`, r); } };');
    await gateway.put('route', { ...routeOf('edit'), service: 'origin' });
    const { headers, bytes } = await gateway.proxy('/edit', { headers: { 'accept-encoding': 'gzip' } });
    assert.deepEqual([headers['content-encoding'], String(gunzipSync(bytes))], ['gzip', 'page!']);
    assert.equal((await gateway.proxy('/edit')).text, 'page!');
}));
