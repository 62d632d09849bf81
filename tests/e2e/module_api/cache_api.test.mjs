// The Cache API: its rules, its scope, and what operators can do.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { cli } from '../lib/cli.mjs';
import { BIN, Gateway, until } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';
import { npmProject } from '../lib/npm_project.mjs';

// Runs the posted calls. A body that is a number is a stream of that size.
const CALLS = `
const worker = crypto.randomUUID();
const streamOf = (size) => new ReadableStream({ pull: (c) => (size > 0 ? c.enqueue(new Uint8Array(Math.min((size -= 5e4) + 5e4, 5e4)).fill(97)) : c.close()) });
async function call({ op, cache: name, url = "http://a.example/", request, options, body = "body", ...init }) {
    const cache = name === undefined ? caches.default : await caches.open(name);
    const key = request === undefined ? url : new Request(url, request);
    if (op === "put") return cache.put(key, new Response(typeof body === "number" ? streamOf(body) : body, { headers: { "Cache-Control": "max-age=600" }, ...init }));
    const found = await cache[op](key, options);
    return found instanceof Response ? { status: found.status, statusText: found.statusText, headers: Object.fromEntries(found.headers), text: await found.text() } : found;
}
export default { async fetch(request) {
    const results = [];
    for (const given of await request.json()) results.push(await call(given).catch((error) => ({ error: error.message })));
    return Response.json(results, { headers: { "X-Worker": worker } });
} };`;

const PROXY = `export default { async fetch(request, env, ctx) {
    const cached = await caches.default.match(request.url);
    if (cached) return cached;
    const response = await fetch(request);
    ctx.waitUntil(caches.default.put(request.url, response.clone()));
    return response;
} };`;
const CODINGS = { gzip: gzipSync, br: brotliCompressSync, identity: (text) => text };
const PAGE = 'page '.repeat(20000);

let gateway;
let upstream;
before(async () => {
    upstream = http.createServer((req, res) => {
        const coding = req.headers['accept-encoding'] ?? 'identity';
        res.writeHead(200, { 'Cache-Control': 'max-age=600', ETag: '"1"', ...(coding !== 'identity' && { 'Content-Encoding': coding }) });
        if (req.url.endsWith('/truncated')) return void res.end(gzipSync(PAGE).subarray(0, -9));
        res.end(CODINGS[coding](req.url.endsWith('/large') ? PAGE.repeat(3) : PAGE));
    }).listen(0, '127.0.0.1');
    await once(upstream, 'listening');
    gateway = await new Gateway({ workers: 2, limits: { http_cache_bytes: 8 << 20 } }).start();
    for (const namespace of ['default', 'other']) {
        if (namespace === 'other') {
            await gateway.put('namespace', { name: namespace });
            await gateway.put('domain', { name: namespace, namespace, patterns: [namespace] });
        } else await gateway.put('domain', { name: namespace, namespace, patterns: ['127.0.0.1', namespace] });
        await gateway.module('calls', CALLS, { namespace });
        await gateway.put('route', { name: 'calls', namespace, paths: ['/'], methods: ['POST'], modules: ['calls'] });
    }
    await gateway.module('proxy', PROXY);
    await gateway.put('service', { name: 's', urls: [`http://127.0.0.1:${upstream.address().port}`] });
    await gateway.put('route', { name: 'proxy', paths: ['/proxy/*'], methods: ['GET'], modules: ['proxy'], service: 's' });
    await gateway.put('route', { name: 'policy', paths: ['/policy'], methods: ['GET'], service: 's', policies: { cache: {} } });
});
after(() => {
    upstream.close().closeAllConnections();
    return gateway?.remove();
});

const send = (calls, Host = 'default') => gateway.proxy('/', { method: 'POST', body: JSON.stringify(calls), headers: { Host } });
const last = async (...calls) => (await send(calls)).json.at(-1);
const put = (more) => ({ op: 'put', ...more });
const match = (more) => ({ op: 'match', ...more });
const control = (value, more) => ({ headers: { 'Cache-Control': value, ...more } });
let urls = 0;
const unique = () => `http://a.example/${urls++}`;

test('a response is stored, matched and deleted', async () => {
    const stored = put({ status: 404, statusText: 'Gone fishing', ...control('max-age=600', { Age: '100', 'X-Name': 'é' }) });
    const [before, , hit, ...rest] = (await send([match(), stored, match({ url: 'http://a.example/#x' }), match({ url: 'http://a.example/?q' }),
        match({ request: { method: 'HEAD' } }), { op: 'delete', request: { method: 'POST' } },
        { op: 'delete', request: { method: 'POST' }, options: { ignoreMethod: true } }, { op: 'delete' }, match()])).json;
    assert.deepEqual([before, ...rest], [null, null, null, false, true, false, null]);
    assert.ok(hit.headers.age >= 100);
    assert.deepEqual(hit, { status: 404, statusText: 'Gone fishing', text: 'body', headers: { age: hit.headers.age, 'cache-control': 'max-age=600',
        'cf-cache-status': 'HIT', 'content-length': '4', 'content-type': 'text/plain;charset=UTF-8', 'x-name': 'é' } });
});

test('only shareable responses with a lifetime are stored', async () => {
    const authorized = { request: { headers: { Authorization: 'secret' } } };
    for (const [given, isStored] of [
        [{ headers: {} }, false],
        [{ headers: { Expires: new Date(Date.now() + 6e5).toUTCString() } }, true],
        [control('max-age=0, s-maxage=600'), true],
        [control('max-age=600', { Age: '600', ETag: '"1"' }), false],
        ...['private', 'no-store', 'no-cache'].map((word) => [control(`max-age=600, ${word}`, { ETag: '"1"' }), false]),
        [control('max-age=600', { 'Set-Cookie': 'a=b' }), false],
        [control('private=Set-Cookie, max-age=600', { 'Set-Cookie': 'a=b' }), true],
        [authorized, false],
        [{ ...authorized, ...control('public, max-age=600') }, true],
        [{ status: 304, body: null }, false],
        [{ status: 204, body: null }, true],
        [{ body: 120000 }, true],
        [{ body: 1e15 }, false],
        [{ body: 1e15, ...control('no-store') }, false],
        [control('max-age=600', { 'X-Long': 'x'.repeat(40000) }), false],
    ]) {
        const url = unique();
        const [result, hit] = (await send([put({ url, ...given }), match({ url })])).json;
        assert.deepEqual([result, hit !== null, hit?.headers['set-cookie']], [null, isStored, undefined], JSON.stringify(given).slice(0, 200));
    }
});

test('invalid calls are rejected by name', async () => {
    for (const [call, pattern] of [
        [put({ request: { method: 'POST' } }), /POST request/],
        [put({ status: 206 }), /206/],
        [put(control('max-age=1', { Vary: 'a, *' })), /Vary: \*/],
        [match({ url: '/relative' }), /URL/],
        [match({ options: { ignoreSearch: true } }), /ignoreSearch is not supported/],
        [{ op: 'keys' }, /cache\.keys\(\) is not supported/],
        [match({ cache: 'x'.repeat(1025) }), /at most 1024/],
    ])
        assert.match((await last(call)).error, pattern);
});

test('conditions and ranges apply to a match', async () => {
    const url = unique();
    const modified = 'Mon, 01 Jan 2024 00:00:00 GMT';
    await send([put({ url, body: `01234${'x'.repeat(99990)}56789`, ...control('max-age=600', { ETag: '"1"', 'Last-Modified': modified }) })]);
    for (const [headers, ...expected] of [
        [{ 'If-None-Match': '"0", W/"1"' }, 304, '', undefined],
        [{ 'If-Modified-Since': modified }, 304, '', undefined],
        [{ 'If-None-Match': '"0"', Range: 'bytes=1-2', 'If-Range': '"1"' }, 206, '12', 'bytes 1-2/100000'],
        [{ Range: 'bytes=-3' }, 206, '789', 'bytes 99997-99999/100000'],
        [{ Range: 'bytes=100000-' }, 416, '', 'bytes */100000'],
        [{ Range: 'bytes=1-2', 'If-Range': '"0"' }, 200, '01234', undefined],
    ]) {
        const hit = await last(match({ url, request: { headers } }));
        assert.deepEqual([hit.status, hit.text.slice(0, 5), hit.headers['content-range']], expected);
    }
});

test('Vary separates variants, and delete() removes them all', async () => {
    const url = unique();
    const of = (language) => ({ url, request: { headers: { 'Accept-Language': language } } });
    const stored = (language) => put({ ...of(language), body: language, ...control('max-age=600', { Vary: 'Accept-Language' }) });
    const texts = async (...calls) => (await send([...calls, match(of('en')), match(of('fr')), match({ url })])).json.slice(-3).map((hit) => hit?.text);
    assert.deepEqual(await texts(stored('en'), stored('fr')), ['en', 'fr', undefined]);
    assert.deepEqual(await texts({ op: 'delete', url }, stored('fr')), [undefined, 'fr', undefined]);
});

test('workers share entries; names and namespaces do not', async () => {
    const url = unique();
    await send([put({ url, body: 'default' }), put({ url, cache: 'default', body: 'named' })]);
    const calls = [match({ url }), match({ url, cache: 'default' }), match({ url, cache: '' })];
    const workers = new Set();
    await until('both workers have responded', async () => {
        const response = await send(calls);
        assert.deepEqual(response.json.map((hit) => hit?.text), ['default', 'named', undefined]);
        return workers.add(response.headers['x-worker']).size === 2;
    });
    assert.deepEqual((await send([...calls, { op: 'delete', url }], 'other')).json, [null, null, null, false]);
});

test('a namespace that fills the cache does not evict a small one', async () => {
    const [url, evicted] = [unique(), unique()];
    await gateway.admin('DELETE', '/api/v1/module-caches/default');
    await send([put({ url })]);
    await send([put({ url: evicted, body: 1e5 })], 'other');
    for (let i = 0; i < 30; i++) await send(Array.from({ length: 10 }, () => put({ url: unique(), body: 1e5 })), 'other');
    assert.equal((await send([match({ url: evicted })], 'other')).json[0], null);
    assert.equal((await last(match({ url }))).text, 'body');
});

test("a service's response is stored decoded, and one that is too large still reaches the client", async () => {
    for (const coding of Object.keys(CODINGS)) {
        assert.equal((await gateway.proxy(`/proxy/${coding}`, { headers: { 'Accept-Encoding': coding } })).text, PAGE);
        const url = `${gateway.proxyUrl}/proxy/${coding}`;
        await until('it is stored', () => last(match({ url })));
        const { text, headers } = await gateway.proxy(`/proxy/${coding}`);
        assert.deepEqual([text, headers['cf-cache-status'], headers['content-encoding'], headers.etag], [PAGE, 'HIT', undefined, coding === 'identity' ? '"1"' : 'W/"1"']);
    }
    assert.equal((await gateway.proxy('/proxy/large')).text, PAGE.repeat(3));
});

test('a body that fails is not stored', async () => {
    await assert.rejects(gateway.proxy('/proxy/truncated', { headers: { 'Accept-Encoding': 'gzip' } }));
    await gateway.logged(/waitUntil.*incomplete|incomplete.*waitUntil/);
    assert.equal(await last(match({ url: `${gateway.proxyUrl}/proxy/truncated` })), null);
});

test('overlapping writes and reads of one URL never mix two responses', async () => {
    const url = unique();
    const calls = (letter) => Array.from({ length: 5 }, () => [put({ url, body: letter.repeat(40000), ...control('max-age=600', { ETag: letter }) }), match({ url })]).flat();
    const hits = (await Promise.all([...'abcdef'].map((letter) => send(calls(letter))))).flatMap((response) => response.json).filter(Boolean);
    assert.ok(hits.length > 0 && hits.every(({ headers, text }) => text === headers.etag.repeat(40000)));
});

test('a namespace that is created again has empty caches', async () => {
    const resources = { namespaces: [{ name: 'brief' }], domains: [{ name: 'brief', namespace: 'brief', patterns: ['brief'] }],
        modules: [{ name: 'calls', namespace: 'brief', payloadRaw: CALLS }], routes: [{ name: 'calls', namespace: 'brief', paths: ['/'], methods: ['POST'], modules: ['calls'] }] };
    for (let round = 0; round < 2; round++) {
        assert.equal((await gateway.admin('POST', '/api/v1/apply', resources)).status, 200);
        assert.deepEqual((await send([match(), put(), match()], 'brief')).json.map((hit) => hit?.text), [undefined, undefined, 'body']);
        for (const path of ['route/calls', 'module/calls', 'domain/brief', 'namespace/brief'])
            assert.ok((await gateway.admin('DELETE', `/api/v1/${path}${path.startsWith('namespace') ? '' : '?namespace=brief'}`)).status < 300, path);
    }
});

test('operators see and purge the caches of one namespace, without those of the policy', async () => {
    const command = async (line) => {
        const { status, stdout, stderr } = await cli(gateway.adminUrl, line);
        assert.equal(status, 0, stderr);
        return stdout;
    };
    const url = unique();
    await gateway.proxy('/policy');
    assert.equal(await last(match({ url: `${gateway.proxyUrl}/policy` })), null);
    await send([put({ url })], 'other');
    await command('namespace purge default');
    await send([put({ url: unique() }), put({ url: unique() }), put({ url, cache: 'pages', body: 5000 })]);
    const { entries, bytes, caches } = JSON.parse(await command('namespace caches default -o json'));
    assert.deepEqual([entries, bytes > 5000, caches.map((cache) => `${cache.name} ${cache.entries}`).sort()], [3, true, ['null 2', 'pages 1']]);
    assert.match(await command('namespace caches default -o table'), /\(default\)/);
    await command('namespace purge default');
    assert.equal(await last(match({ url, cache: 'pages' })), null);
    assert.equal((await send([match({ url })], 'other')).json[0].text, 'body');
    assert.match((await gateway.proxy('/policy')).headers['cache-status'], /hit/);
    for (const path of ['absent', 'default/x']) assert.equal((await gateway.admin('DELETE', `/api/v1/module-caches/${path}`)).status, 404);
});

test('traces and metrics show each result', async () => {
    const url = 'http://a.example/traced?key=hunter2';
    const { id } = (await gateway.admin('POST', '/api/v1/traces', { count: 1 })).json.data;
    await send([match({ url }), put({ url, headers: {} }), put({ url, body: 2e5 }), put({ url }), match({ url }), { op: 'delete', url }]);
    const trace = await until('the trace', async () => (await gateway.admin('GET', `/api/v1/traces/${id}`)).json.data.requests[0]);
    assert.deepEqual(trace.steps.filter((s) => s.type === 'cache').map((s) => `${s.phase} ${s.outcome}`),
        ['match miss', 'put uncacheable', 'put oversized', 'put stored', 'match hit', 'delete hit']);
    assert.doesNotMatch(JSON.stringify(trace), /hunter2/);
    await until('the counters', async () => Object.values((await metrics(gateway)).families.get('dgate_cache_api_calls_total').samples).every((n) => n > 0));
});

test('module tests have caches that follow the fake clock, and HTMLRewriter', (t) => {
    const dir = npmProject(t, { 'a.test.ts': `import { advanceTimersByTime, expect, storage, test, useFakeTimers } from "dgate/test";
const page = () => new HTMLRewriter().on("p", { element: (e) => void e.append("!") }).transform(new Response("<p></p>", { headers: { "Cache-Control": "max-age=60" } }));
test("expiry", async () => {
    useFakeTimers();
    await caches.default.put("http://a/", page());
    await advanceTimersByTime(59000);
    const hit = await caches.default.match("http://a/");
    expect([await hit?.text(), hit?.headers.get("age")]).toEqual(["<p>!</p>", "59"]);
    await advanceTimersByTime(1000);
    expect(await caches.default.match("http://a/")).toBe(undefined);
    await caches.default.put("http://b/", page());
});
test("clear", async () => {
    await storage.clear();
    expect(await caches.default.match("http://b/")).toBe(undefined);
});` });
    const result = spawnSync(join(BIN, 'dgate-runtime'), ['test'], { cwd: dir, encoding: 'utf8' });
    assert.equal(result.status, 0, result.stdout + result.stderr);
});
