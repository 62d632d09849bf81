// limits.body_memory: one budget for all buffered bodies, with a share for each namespace.
import assert from 'node:assert/strict';
import http from 'node:http';
import http2 from 'node:http2';
import { once } from 'node:events';
import { describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { SANITIZED, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';

const KIB = 1024;
const MIB = 1024 * KIB;
const BUDGET = 16 * MIB;
const SIZE = 2 * MIB; // four fill a namespace's share
const MODULES = {
    read: 'export const requestHandler = async (ctx) => ctx.response().send(String((await ctx.request().readBody()).byteLength));',
    inspect: 'export const requestModifier = async (ctx) => { await ctx.request().readBody(); };',
    late: `export const requestModifier = (ctx) => void (async () => {
               await fetch(ctx.request().query.get('after'));
               console.log('read', (await ctx.request().readBody()).byteLength);
           })();`,
    both: `export const requestModifier = async (ctx) => { await ctx.request().readBody(); };
           export const responseModifier = async (ctx) => { await ctx.upstream().readBody(); };`,
    write: 'export const requestHandler = (ctx) => ctx.response().send(new Uint8Array(Number(ctx.request().query.get("n"))));',
    send: `export const requestHandler = async (ctx) => {
               const sent = await fetch(ctx.request().query.get('to'), { method: 'POST', body: new Uint8Array(${SIZE}) });
               ctx.response().send(String(sent.status));
           };`,
    // Like frameworks, it turns exceptions into responses.
    program: `export default { async fetch(request) {
                  const query = new URL(request.url).searchParams;
                  const how = query.get('how') ?? 'text';
                  try {
                      if (query.has('clone')) await request.clone().text();
                      const body = await (query.has('move') && request.body ? new Request(request) : request)[how]();
                      if (query.has('then')) await fetch(query.get('then'));
                      return new Response(String(body.length ?? body.byteLength ?? body.size));
                  } catch (error) {
                      return new Response(error.message, { status: 500 });
                  }
              } };`,
    download: `export default { async fetch(request) {
                   await request.text();
                   const abort = new AbortController();
                   const query = new URL(request.url).searchParams;
                   const text = (await fetch(query.get('from'), { signal: abort.signal })).text();
                   if (query.has('abort')) abort.abort(new Error('gave up'));
                   return new Response(await text.then(({ length }) => String(length), (error) => (query.has('abort') ? error.message : Promise.reject(error))));
               } };`,
    audit: `export default { fetch(request, env, ctx) {
                const query = new URL(request.url).searchParams;
                const [copy, body] = query.has('tee') ? request.body.tee() : [request.clone().body, request.body];
                ctx.waitUntil(new Response(copy).text());
                return fetch(query.get('to'), { method: 'POST', body });
            } };`,
    copy: `export default { async fetch(request, env, ctx) {
               const response = await fetch(request);
               ctx.waitUntil(response.clone().text().then(({ length }) => console.log('copied', length)));
               return new Response(response.body);
           } };`,
    relay: 'export default { fetch: async (request) => new Response(String((await (await fetch(request)).text()).length)) };',
    response: 'export const responseModifier = async (ctx) => { await ctx.upstream().readBody(); };',
    outerResponse: 'export const responseModifier = async (ctx) => { await ctx.upstream().readBody(); };',
    pass: `import { middleware } from 'dgate';
           export default middleware((request, next) => next(request));`,
    passRead: `import { middleware } from 'dgate';
               export default middleware(async (request, next) => next(new Request(request, { body: await request.arrayBuffer() })));`,
    passResponse: `import { middleware } from 'dgate';
                   export default middleware(async (request, next) => new Response(await (await next(request)).arrayBuffer()));`,
    watch: `export const responseModifier = (ctx) => ctx.upstream().watchEvents({ member: 'usage', only: ['usage'], onEvent: (e) => console.log('used', e.usage.n) });`,
};

// A namespace with a route for each of these modules, and one without any.
async function addNamespace(g, namespace, url, modules) {
    await g.put('namespace', { name: namespace });
    await g.put('domain', { name: namespace, namespace, patterns: [`${namespace}.test`] });
    await g.put('service', { name: 'up', namespace, urls: [url] });
    await g.put('route', { name: 'plain', namespace, paths: ['/plain'], methods: ['*'], service: 'up' });
    for (const name of modules) {
        await g.module(name, MODULES[name], { namespace });
        const service = MODULES[name].includes('requestHandler') || ['program', 'download'].includes(name) ? undefined : 'up';
        await g.put('route', { name, namespace, paths: [`/${name}`], methods: ['*'], modules: [name], service });
    }
}

function withRoutes(modules, limits, handler, fn) {
    return withUpstream(handler, (url) =>
        withGateway({ workers: 1, proxy: { enable_h2c: true }, limits: { body_memory: BUDGET, body_wait_ms: 60000, ...limits } }, async (g) => {
            await addNamespace(g, 'a', url, modules);
            await fn(g, url);
            await usedIs(g, 0);
        }));
}

const echo = (req, res) => req.toArray().then((chunks) => res.end(Buffer.concat(chunks)), () => {});
const used = async (g) => (await metrics(g)).sum('dgate_body_memory_bytes');
const usedIs = (g, bytes) => until(`${bytes} bytes are in use`, async () => (await used(g)) === bytes);
const shortages = async (g, result) => (await metrics(g)).value('dgate_body_memory_shortages_total', `result="${result}"`);
const counted = (g, result, n) => until(`${n} ${result}`, async () => (await shortages(g, result)) >= n);
const post = (g, path, size, host = 'a.test') => g.proxy(path, { method: 'POST', headers: { host }, body: Buffer.alloc(size, 'x') });

function open(g, path, headers = {}, method = 'POST') {
    const req = http.request(g.proxyUrl + path, { method, agent: false, headers: { host: 'a.test', ...headers } });
    req.on('error', () => {}).flushHeaders();
    req.response = new Promise((done) => req.on('response', (res) => done(res.on('error', () => {}))));
    return req;
}

// Fills the share of namespace a with uploads that are fast enough to stay. Returns a function that ends them.
async function fill(g, path = '/read') {
    const uploads = Array.from({ length: 4 }, () => open(g, path, { 'content-length': SIZE }));
    const timer = setInterval(() => uploads.forEach((upload) => upload.write(Buffer.alloc(2 * KIB))), 50).unref();
    await usedIs(g, 4 * SIZE);
    return () => {
        clearInterval(timer);
        for (const upload of uploads) upload.destroy();
    };
}

function assertExhausted(response) {
    assert.deepEqual([response.status, response.json.code, response.headers['retry-after']], [503, 'body_memory_exhausted', '2']);
}

describe('the body budget', { concurrency: 3 }, () => {
    test('stalled uploads lose their memory to one that waits', () =>
        withRoutes(['read'], {}, echo, async (g) => {
            const stalled = Array.from({ length: 4 }, () => open(g, '/read', { 'content-length': SIZE }));
            await usedIs(g, 4 * SIZE);
            assert.equal((await post(g, '/read', SIZE)).text, String(SIZE));
            const first = await Promise.race(stalled.map((upload) => upload.response));
            assert.deepEqual([first.statusCode, JSON.parse(Buffer.concat(await first.toArray())).code], [408, 'body_timeout']);
            await counted(g, 'evicted', 1);
            for (const upload of stalled) upload.destroy();
        }));

    test('an upload waits for memory, while other namespaces and small bodies are served', () =>
        withRoutes(['read'], {}, echo, async (g, url) => {
            await addNamespace(g, 'b', url, ['read']);
            const end = await fill(g);
            const waiting = open(g, '/read', { 'content-length': SIZE, expect: '100-continue' });
            let wasInvited = false;
            waiting.on('continue', () => (wasInvited = waiting.end(Buffer.alloc(SIZE))));
            const gone = open(g, '/read', { 'content-length': SIZE });
            await counted(g, 'waited', 2);
            gone.destroy();
            assert.equal((await post(g, '/read', SIZE, 'b.test')).text, String(SIZE));
            assert.equal((await post(g, '/read', 500 * KIB)).text, String(500 * KIB));
            assert.equal((await post(g, '/plain', 3 * SIZE)).bytes.length, 3 * SIZE);
            assert.equal(wasInvited, false);
            end();
            assert.equal((await waiting.response).statusCode, 200);
            assert.equal(await shortages(g, 'rejected'), 0);
        }));

    test('a wait ends with 503, which doctor reports, and service recovers', () =>
        withRoutes(['read', 'both'], { body_wait_ms: 50 }, (req, res) => res.end(Buffer.alloc(SIZE)), async (g) => {
            const end = await fill(g);
            const session = http2.connect(g.proxyUrl);
            const stream = session.request({ ':method': 'POST', ':path': '/read', ':authority': 'a.test', 'content-length': SIZE });
            stream.on('error', () => {}).write(Buffer.alloc(100 * KIB));
            const [headers] = await once(stream, 'response');
            session.destroy();
            assert.deepEqual([headers[':status'], headers['retry-after']], [503, '2']);
            assertExhausted(await g.proxy('/both', { headers: { host: 'a.test' } }));
            await counted(g, 'rejected', 2);
            const findings = (await g.admin('GET', '/api/v1/doctor')).json.data.filter((f) => f.check === 'body_memory_exhausted');
            assert.deepEqual(findings.map((f) => `${f.namespace}/${f.name}`).sort(), ['a/both', 'a/read']);
            end();
            await usedIs(g, 0);
            assert.equal((await g.proxy('/both', { headers: { host: 'a.test' } })).bytes.length, SIZE);
        }));

    test('half-read bodies, and requests that need memory for their responses, do not deadlock', () =>
        withRoutes(['both'], {}, echo, async (g) => {
            const sizes = Array.from({ length: 24 }, (_, i) => SIZE + i);
            const uploads = sizes.map((size, i) => open(g, '/both', i % 3 ? {} : { 'content-length': size }));
            for (const upload of uploads) upload.write(Buffer.alloc(600 * KIB, 'x'));
            await counted(g, 'waited', 1);
            assert.ok((await used(g)) <= BUDGET);
            await Promise.all(uploads.map(async (upload, i) => {
                upload.end(Buffer.alloc(sizes[i] - 600 * KIB, 'x'));
                const response = await upload.response;
                assert.equal(response.statusCode, 200);
                assert.ok(Buffer.concat(await response.toArray()).equals(Buffer.alloc(sizes[i], 'x')));
            }));
        }));

    // Two copies are more than the share, so the second one would wait for the first.
    for (const [modules, size] of [
        [['inspect', 'pass', 'both'], 4.5],
        [['passRead', 'inspect'], 4.5],
        [['outerResponse', 'pass', 'response'], 4.5],
        [['passResponse', 'response'], 7.98],
    ]) {
        test(`a request does not wait for its own memory across middleware: ${modules.join(', ')}`, () =>
            withRoutes(modules, { body_wait_ms: 1000 }, echo, async (g) => {
                await g.put('route', { name: 'chain', namespace: 'a', paths: ['/chain'], methods: ['*'], modules, service: 'up' });
                const bytes = Math.floor(size * MIB);
                const response = await post(g, '/chain', bytes);
                assert.deepEqual([response.status, response.text.length, await shortages(g, 'waited')], [200, bytes, 0]);
            }));
    }

    test('an upload waits for memory behind middleware that streams it', () =>
        withRoutes(['read', 'pass', 'inspect'], {}, echo, async (g) => {
            await g.put('route', { name: 'chain', namespace: 'a', paths: ['/chain'], methods: ['*'], modules: ['pass', 'inspect'], service: 'up' });
            const release = await fill(g);
            const response = post(g, '/chain', SIZE);
            await counted(g, 'waited', 1);
            release();
            assert.equal((await response).text.length, SIZE);
        }));

    test('HTTP/2 uploads of unknown length count with their windows, and wait in turn', () =>
        withRoutes(['read'], {}, echo, async (g) => {
            const session = http2.connect(g.proxyUrl, { maxSessionMemory: 100 });
            const streams = Array.from({ length: 20 }, () => session.request({ ':method': 'POST', ':path': '/read', ':authority': 'a.test' }));
            for (const stream of streams) stream.write(Buffer.alloc(20 * KIB));
            await counted(g, 'waited', 6);
            await usedIs(g, 14 * (64 + 512) * KIB);
            const sizes = await Promise.all(streams.map(async (stream) => Number(Buffer.concat(await stream.end(Buffer.alloc(MIB)).toArray()))));
            session.close();
            assert.deepEqual(sizes, Array(20).fill(MIB + 20 * KIB));
        }));

    test('a body above the share is served alone, and one above the budget is too large', () =>
        withRoutes(['read'], { body_memory: 4 * MIB }, echo, async (g) => {
            assert.equal((await post(g, '/read', 3 * MIB)).text, String(3 * MIB));
            const upload = open(g, '/read', { 'content-length': 5 * MIB });
            assert.equal((await upload.response).statusCode, 413);
            upload.destroy();
        }));

    test('bodies that modules write or fetch count', () => {
        const held = [];
        return withRoutes(['write', 'send'], {}, (req, res) => held.push(res) && req.resume(), async (g, url) => {
            const get = (path) => g.proxy(path, { headers: { host: 'a.test' } });
            const fetches = Array.from({ length: 3 }, () => get(`/send?to=${url}`));
            await until('three fetches are open', () => held.length === 3);
            await usedIs(g, 6 * SIZE);
            assertExhausted(await get(`/send?to=${url}`));
            assertExhausted(await get(`/write?n=${SIZE}`));
            assert.equal((await get('/write?n=100000')).bytes.length, 100000);
            for (const res of held) res.end();
            for (const response of await Promise.all(fetches)) assert.equal(response.text, '200');
            assert.equal((await get(`/write?n=${SIZE}`)).bytes.length, SIZE);
        });
    });

    test('a long response does not keep the request body', () =>
        withRoutes(['inspect'], {}, (req, res) => req.resume().on('end', () => res.write('data: 1\n\n')), async (g) => {
            const uploads = Array.from({ length: 6 }, () => open(g, '/inspect', { 'content-length': SIZE }).end(Buffer.alloc(SIZE)));
            for (const upload of uploads) assert.equal((await upload.response).statusCode, 200);
            await usedIs(g, 0);
            for (const upload of uploads) upload.destroy();
        }));

    test('a module with pending work can read the request body during the response', () => {
        let resolve;
        const relayed = new Promise((done) => (resolve = done));
        const handler = (req, res) => req.resume().on('end', () => (req.method === 'POST' ? res.write('data: 1\n\n') : relayed.then(() => res.end())));
        return withRoutes(['late'], {}, handler, async (g, url) => {
            const upload = open(g, `/late?after=${url}`, { 'content-length': SIZE }).end(Buffer.alloc(SIZE));
            await once(await upload.response, 'data');
            resolve();
            await g.logged(`read ${SIZE}`);
            upload.destroy();
        });
    });

    test('a watched response waits for memory, and does not pass unseen', () => {
        const body = JSON.stringify({ text: 'x'.repeat(SIZE), usage: { n: 7 } });
        return withRoutes(['read', 'watch'], {}, (req, res) => res.setHeader('content-type', 'application/json').end(body), async (g) => {
            const end = await fill(g);
            const response = g.proxy('/watch', { headers: { host: 'a.test' } });
            await counted(g, 'waited', 1);
            end();
            assert.equal((await response).text, body);
            await g.logged('used 7');
        });
    });

    test('copies for retries, mirrors and the cache are skipped, and their requests are served', () => {
        const held = [];
        const handler = (req, res) => req.resume().on('end', () => {
            if (req.method === 'POST') held.push(res);
            else res.setHeader('cache-control', 'max-age=600').end(Buffer.alloc(100 * KIB));
        });
        return withRoutes([], { body_memory: MIB }, handler, async (g) => {
            const route = { namespace: 'a', methods: ['*'], service: 'up' };
            await g.put('route', { ...route, name: 'copied', paths: ['/copied'], policies: { cache: {}, mirror: { service: 'up' } } });
            const cacheStatus = async () => (await g.proxy('/copied', { headers: { host: 'a.test' } })).headers['cache-status'];
            await until('the response is cached', async () => /hit/.test(await cacheStatus()));
            const posts = Array.from({ length: 20 }, () => post(g, '/plain', 60 * KIB));
            await until('all have arrived', () => held.length === 20);
            await counted(g, 'skipped', 15);
            assert.ok((await used(g)) <= MIB / 3);
            assert.doesNotMatch(await cacheStatus(), /hit/);
            posts.push(post(g, '/copied', 60 * KIB));
            await until('the copy is dropped', async () => (await metrics(g)).value('dgate_mirrored_requests_total', 'result="dropped"') === 1);
            await until('the last has arrived', () => held.length === 21);
            for (const res of held) res.end();
            for (const response of await Promise.all(posts)) assert.equal(response.status, 200);
        });
    });
});

describe('bodies that a program reads as a whole', { concurrency: 3 }, () => {
    const get = (g, path) => g.proxy(path, { headers: { host: 'a.test' } });
    const textOf = async (upload) => String(Buffer.concat(await (await upload.response).toArray()));

    test('every method reserves the length before the first byte, and a clone twice that', () =>
        withRoutes(['program'], {}, echo, async (g) => {
            const json = JSON.stringify('x'.repeat(SIZE - 2));
            const form = `size=${'x'.repeat(SIZE - 5)}`;
            for (const [query, copies, body, expected] of [
                ...['text', 'bytes', 'arrayBuffer', 'blob'].map((how) => [`how=${how}`, 1, json, SIZE]),
                ['how=json', 1, json, SIZE - 2],
                ['how=formData', 1, form, undefined],
                ['move', 1, json, SIZE],
                ['clone', 2, json, SIZE],
            ]) {
                const upload = open(g, `/program?${query}`, { 'content-length': SIZE, 'content-type': 'application/x-www-form-urlencoded' });
                await usedIs(g, copies * SIZE);
                assert.equal(await textOf(upload.end(body)), String(expected), query);
                await usedIs(g, 0);
            }
        }));

    test('an upload waits for memory, and small ones pass', () =>
        withRoutes(['program'], {}, echo, async (g) => {
            const end = await fill(g, '/program');
            const waiting = open(g, '/program', { 'content-length': SIZE, expect: '100-continue' });
            let wasInvited = false;
            waiting.on('continue', () => (wasInvited = waiting.end(Buffer.alloc(SIZE))));
            const gone = open(g, '/program', { 'content-length': SIZE });
            await counted(g, 'waited', 2);
            gone.destroy();
            for (const size of [10, 500 * KIB]) assert.equal((await post(g, '/program', size)).text, String(size));
            assert.equal(wasInvited, false);
            end();
            assert.equal(await textOf(waiting), String(SIZE));
        }));

    for (const how of ['clone', 'tee']) test(`a body does not stream on while the read of its ${how} waits`, () => {
        let received = 0;
        const handler = (req, res) => req.on('data', (chunk) => (received += chunk.length)).on('end', () => res.end(String(received)));
        return withRoutes(['program', 'audit'], {}, handler, async (g, url) => {
            const end = await fill(g, '/program');
            const audited = post(g, `/audit?${how}&to=${url}`, SIZE);
            await counted(g, 'waited', 1);
            for (let i = 0; i < 20; i++) await post(g, '/program', 10);
            assert.ok(received < SIZE / 2, `${received} bytes were forwarded`);
            end();
            assert.equal((await audited).text, String(SIZE));
        });
    });

    for (const level of [0, 9]) test(`a response with gzip level ${level} stays whole while the read of its clone waits`, () => {
        const text = 'abcdefghi\n'.repeat(150000);
        // The wait begins in the first member, and the second one arrives during it.
        const members = [text.slice(0, MIB), text.slice(MIB)].map((part) => gzipSync(part, { level }));
        let upstream;
        const handler = (req, res) => (upstream = res).setHeader('content-encoding', 'gzip').write(members[0]);
        return withRoutes(['program', 'copy'], {}, handler, async (g) => {
            const end = await fill(g, '/program');
            const response = get(g, '/copy');
            await counted(g, 'waited', 1);
            upstream.end(members[1]);
            end();
            assert.ok((await response).text === text);
            await g.logged(`copied ${text.length}`);
        });
    });

    test('a wait ends with 503, though the program catches exceptions', () =>
        withRoutes(['program', 'download', 'relay'], { body_wait_ms: 50 }, (req, res) => res.end(Buffer.alloc(SIZE)), async (g, url) => {
            const end = await fill(g, '/program');
            const upload = open(g, '/program', { 'content-length': SIZE });
            const { statusCode, headers } = await upload.response;
            assertExhausted({ status: statusCode, headers, json: JSON.parse(await textOf(upload)) });
            upload.destroy();
            assertExhausted(await get(g, `/download?from=${url}`));
            assertExhausted(await get(g, '/relay'));
            end();
        }));

    test('a stalled upload loses its memory', () =>
        withRoutes(['program'], {}, echo, async (g) => {
            const stalled = Array.from({ length: 4 }, () => open(g, '/program', { 'content-length': SIZE }));
            await usedIs(g, 4 * SIZE);
            assert.equal((await post(g, '/program', SIZE)).text, String(SIZE));
            const first = await Promise.race(stalled.map((upload) => upload.response));
            assert.deepEqual([first.statusCode, JSON.parse(Buffer.concat(await first.toArray())).code], [408, 'body_timeout']);
            for (const upload of stalled) upload.destroy();
        }));

    test('half-read uploads of unknown length do not deadlock', () =>
        withRoutes(['program'], {}, echo, async (g) => {
            const uploads = Array.from({ length: 24 }, (_, i) => open(g, i % 3 ? '/program' : '/program?clone'));
            for (const upload of uploads) upload.write(Buffer.alloc(600 * KIB));
            await counted(g, 'waited', 1);
            assert.ok((await used(g)) <= BUDGET);
            const sizes = await Promise.all(uploads.map((upload) => textOf(upload.end(Buffer.alloc(MIB)))));
            assert.deepEqual(sizes, Array(24).fill(String(MIB + 600 * KIB)));
        }));

    test('the request body counts until the handler returns, and does not block its fetches', () => {
        const held = [];
        const handler = (req, res) => (req.url === '/hold' ? held.push(res) : res.end(Buffer.alloc(SIZE)));
        return withRoutes(['program', 'download'], {}, handler, async (g, url) => {
            const posts = Array.from({ length: 3 }, () => post(g, `/program?then=${url}/hold`, SIZE));
            await until('three bodies are read', () => held.length === 3);
            await usedIs(g, 3 * SIZE);
            assert.equal((await post(g, `/download?from=${url}`, SIZE)).text, String(SIZE));
            for (const res of held) res.end();
            for (const response of await Promise.all(posts)) assert.equal(response.text, String(SIZE));
        });
    });

    test('responses of fetch() and of the service wait for memory, unless they are aborted', () => {
        const gzipped = gzipSync(Buffer.alloc(SIZE), { level: 0 });
        const handler = (req, res) => (req.url === '/plain' ? res.end(Buffer.alloc(SIZE)) : res.setHeader('content-encoding', 'gzip').end(gzipped));
        return withRoutes(['program', 'download', 'relay'], {}, handler, async (g, url) => {
            const end = await fill(g, '/program');
            const responses = [`/download?from=${url}/plain`, `/download?from=${url}/gzip`, '/relay'].map((path) => get(g, path));
            await counted(g, 'waited', 3);
            assert.equal((await get(g, `/download?abort&from=${url}/plain`)).text, 'gave up');
            end();
            for (const response of await Promise.all(responses)) assert.equal(response.text, String(SIZE));
        });
    });
});

test('json() waits until the heap has room for the values', { skip: SANITIZED && 'ASan changes how memory is used' }, () =>
    withGateway({ workers: 1, limits: { module_heap_mb: 76, body_memory: 64 * MIB, body_wait_ms: 60000 } }, async (g) => {
        await g.module('m', `let held = 0;
            export default { async fetch(request) {
                const list = await request.json();
                const atOnce = ++held;
                await new Promise((resolve) => setTimeout(resolve, 200));
                held--;
                return Response.json({ length: list.length, atOnce });
            } };`);
        await g.put('route', { name: 'm', paths: ['/m'], methods: ['POST'], modules: ['m'] });
        // Below and above the size of a small body. Their objects take 18 and 27 % of the heap.
        for (const length of [100000, 150000]) {
            const body = JSON.stringify(Array.from({ length }, () => ({ v: [0] })));
            for (const { status, json } of await Promise.all(Array.from({ length: 6 }, () => g.proxy('/m', { method: 'POST', body, agent: false, timeout: 60000 })))) {
                assert.deepEqual([status, json.length], [200, length]);
                assert.ok(json.atOnce <= 3, `${json.atOnce} at once`);
            }
        }
    }));

test('json() of ordinary bodies takes no more of the budget than their text', () => {
    const held = [];
    return withUpstream((_, response) => held.push(response), (url) => withGateway({ workers: 1 }, async (g) => {
        await g.module('m', `export default { async fetch(request) { await request.json(); return fetch("${url}"); } };`);
        await g.put('route', { name: 'm', paths: ['/m'], methods: ['POST'], modules: ['m'] });
        const body = JSON.stringify(Array.from({ length: 50000 }, () => ({ v: [0] })));
        const pending = g.proxy('/m', { method: 'POST', body });
        await until('it is parsed', () => held.length === 1);
        await usedIs(g, body.length);
        held[0].end();
        assert.equal((await pending).status, 200);
    }));
});
