// Large and compressed responses from the cache.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import test from 'node:test';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';

const text = (size) => Buffer.from(randomBytes(size / 2).toString('hex'));
const isHit = (response) => /\bhit\b/.test(response.headers['cache-status']);
const memoryFiles = (gateway) => readFileSync(`/proc/${gateway.children('worker')[0].pid}/maps`, 'utf8').match(/dgate-body/g)?.length ?? 0;

// origin has the body and the headers that the upstream sends, and counts its responses by status.
function withCache(origin, run, config = {}) {
    Object.assign(origin, { 200: 0, 304: 0 });
    const upstream = (req, res) => {
        const headers = { 'Content-Type': 'text/plain', 'Cache-Control': 'max-age=600', ETag: '"1"', ...origin.headers };
        const status = req.headers['if-none-match'] === headers.ETag ? 304 : 200;
        origin[status]++;
        res.writeHead(status, headers).end(status === 200 ? origin.body : undefined);
    };
    return withUpstream(upstream, (url) => withGateway({ workers: 1, proxy: { enable_h2c: true }, ...config }, async (gateway) => {
        await gateway.put('service', { name: 's', urls: [url] });
        await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's', policies: { cache: {}, compress: {} } });
        await run((headers, path = '/', method = 'GET') => gateway.proxy(path, { headers, method }), gateway);
    }));
}

test('a large entry serves ranges, conditions and HEAD, before and after it is popular', (t) => {
    const origin = { body: text(1e6) };
    return withCache(origin, async (get, gateway) => {
        const session = http2.connect(gateway.proxyUrl);
        t.after(() => session.destroy());
        await get();
        for (let round = 0; round < 4; round++) {
            for (const [from, to] of [[0, 9], [10, 20000], [500000, 500999], [300000, 999999]]) {
                const part = await get({ Range: `bytes=${from}-${to}` });
                assert.equal(part.headers['content-range'], `bytes ${from}-${to}/1000000`);
                assert.ok(part.bytes.equals(origin.body.subarray(from, to + 1)), `${from}-${to}`);
            }
            assert.equal((await get({ Range: 'bytes=1000000-' })).headers['content-range'], 'bytes */1000000');
            assert.equal((await get({ 'If-None-Match': '"1"' })).status, 304);
            assert.equal((await get({}, '/', 'HEAD')).headers['content-length'], '1000000');
            assert.ok((await get({ Range: 'bytes=0-9', 'If-Range': '"0"' })).bytes.equals(origin.body));
            assert.ok(Buffer.concat(await session.request({ ':path': '/' }).toArray()).equals(origin.body));
        }
        assert.deepEqual([origin[200], origin[304], memoryFiles(gateway)], [1, 0, 1]);
        session.close();
    });
});

test('an entry with 20 KB of headers is served', () => {
    const origin = { body: text(1e5), headers: { 'X-Long': 'x'.repeat(20000) } };
    return withCache(origin, async (_, gateway) => {
        const get = () => gateway.proxy('/', { maxHeaderSize: 1e5 });
        await get();
        const hit = await get();
        assert.ok(isHit(hit) && hit.bytes.equals(origin.body));
        assert.equal(hit.headers['x-long'], origin.headers['X-Long']);
    });
});

test('clients that stall share one copy, outlast a purge, and get their whole body', () => {
    const body = text(7e6);
    const origin = { body };
    return withCache(origin, async (get, gateway) => {
        const value = async (name) => (await metrics(gateway)).sum(name);
        for (let i = 0; i < 10; i++) await get();
        const stall = async () => (await once(http.get(`${gateway.proxyUrl}/`, { agent: false }), 'response'))[0];
        const stalled = [await stall(), await stall(), await stall()];
        assert.ok(stalled.every(isHit));
        await until('one copy is counted', async () => (await value('dgate_body_memory_bytes')) === body.length);
        origin.body = text(7e6);
        await gateway.admin('DELETE', '/api/v1/cache/r');
        assert.ok((await get()).bytes.equals(origin.body));
        assert.ok((await get()).bytes.equals(origin.body));
        for (const response of stalled) assert.ok(Buffer.concat(await response.toArray()).equals(body));
        await until('the copy is released', async () => (await value('dgate_body_memory_bytes')) === 0);
    }, { limits: { http_cache_bytes: 2 ** 29 } });
});

test('under eviction, each of two workers serves only whole and right bodies', () => {
    const bodies = Array.from({ length: 120 }, () => text(120000));
    const upstream = (req, res) => res.writeHead(200, { 'Content-Type': 'text/plain', 'Cache-Control': 'max-age=600' }).end(bodies[req.url.slice(1)]);
    return withUpstream(upstream, (url) => withGateway({ workers: 2, limits: { http_cache_bytes: 2 ** 23 } }, async (gateway) => {
        await gateway.put('service', { name: 's', urls: [url] });
        await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's', policies: { cache: {}, compress: {} } });
        await Promise.all(Array.from({ length: 3 }, async (_, client) => {
            for (let i = 0; i < bodies.length; i++) {
                const n = i % 3 === client ? i : i % 4;
                const { bytes } = await gateway.proxy(`/${n}`, { headers: i % 5 ? {} : { 'Accept-Encoding': 'gzip' } });
                assert.ok((i % 5 ? bytes : gunzipSync(bytes)).equals(bodies[n]));
            }
        }));
        assert.ok((await metrics(gateway)).value('dgate_http_cache_evictions_total') > 0);
    }));
});

// A stored variant has a length; a body that is compressed while it is sent has none.
const isStored = (response) => response.headers['content-length'] === `${response.bytes.length}`;
const GZIP = { 'Accept-Encoding': 'gzip' };

for (const size of [2000, 400000]) {
    test(`a body of ${size} bytes is compressed once for each coding, until it is purged`, () => {
        const origin = { body: text(size) };
        return withCache(origin, async (get, gateway) => {
            await get();
            for (const [coding, decode] of [['gzip', gunzipSync], ['br', brotliDecompressSync]]) {
                for (let i = 0; i < 12; i++) {
                    const hit = await get({ 'Accept-Encoding': coding });
                    assert.deepEqual([isStored(hit), hit.headers['content-encoding'], hit.headers.etag, hit.headers.vary], [i > 0, coding, 'W/"1"', 'Accept-Encoding']);
                    assert.ok(decode(hit.bytes).equals(origin.body));
                }
            }
            assert.ok((await get()).bytes.equals(origin.body));
            assert.ok((await get({ ...GZIP, Range: 'bytes=100-' })).bytes.equals(origin.body.subarray(100)));
            assert.equal((await get({ ...GZIP, 'If-None-Match': 'W/"1"' })).status, 304);

            const [{ pid }] = gateway.children('worker');
            process.kill(pid, 'SIGKILL');
            await until('the worker is replaced', () => gateway.children('worker').some((worker) => worker.pid !== pid));
            assert.ok(isStored(await get(GZIP)));

            for (const purge of [() => gateway.admin('DELETE', '/api/v1/cache/r'), () => get({}, '/', 'POST')]) {
                origin.body = text(size); // the same ETag and length
                await purge();
                for (let i = 0; i < 3; i++) assert.ok(gunzipSync((await get(GZIP)).bytes).equals(origin.body));
            }
        });
    });
}

test('a revalidation keeps the variants of an unchanged body, and only those', () => {
    const origin = { body: text(1e5), headers: { 'Cache-Control': 'no-cache' } };
    return withCache(origin, async (get) => {
        for (const tag of ['"1"', '"2"']) {
            Object.assign(origin, { body: text(1e5), headers: { ...origin.headers, ETag: tag } });
            for (let i = 0; i < 4; i++) {
                const response = await get(GZIP);
                assert.equal(isStored(response), i > 1);
                assert.ok(gunzipSync(response.bytes).equals(origin.body));
            }
        }
        assert.deepEqual([origin[200], origin[304]], [2, 6]);
    });
});

test('responses that vary have their own variants', () => {
    const origin = { headers: { Vary: 'Accept-Language' } };
    const bodies = { de: text(5e4), fr: text(5e4) };
    return withCache(origin, async (get) => {
        for (let i = 0; i < 3; i++) {
            for (const [language, body] of Object.entries(bodies)) {
                origin.body = body;
                assert.ok(gunzipSync((await get({ ...GZIP, 'Accept-Language': language })).bytes).equals(body));
            }
        }
        assert.equal(origin[200], 2);
    });
});
