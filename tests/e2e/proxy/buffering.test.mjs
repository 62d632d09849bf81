// A service's buffering: slow clients do not occupy the upstream, in either direction.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync, statSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { descriptorsOf } from '../lib/descriptors.mjs';
import { Gateway, until, withGateway } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';
import { fillDisk, freeDisk, onSmallDisk } from '../lib/small_disk.mjs';

const KIB = 1024;
const MIB = 1024 * KIB;
const DATA = randomBytes(24 * MIB); // more than the kernel's socket buffers hold
const digest = (bytes) => createHash('sha1').update(bytes).digest('hex');
const part = (size) => DATA.subarray(0, size);

// The upstream records each request by its query's id. It describes an upload, or sends ?size bytes.
const seen = new Map();
const upstream = http.createServer(async (req, res) => {
    const query = new URL(req.url, 'http://x').searchParams;
    const record = { req, res, attempts: (seen.get(query.get('id'))?.attempts ?? 0) + 1 };
    seen.set(query.get('id'), record);
    res.on('finish', () => { record.isSent = true; }).on('close', () => { record.isClosed = true; });
    if (query.has('size')) {
        const body = part(Number(query.get('size')));
        res.writeHead(200, { 'content-type': query.get('type') ?? 'text/plain', ...JSON.parse(query.get('headers') ?? '{}') });
        res.write(body);
        res.addTrailers({ 'x-digest': digest(body) });
        if (!query.has('open')) res.end();
        return;
    }
    const body = Buffer.concat(await req.toArray().catch(() => []));
    res.statusCode = record.attempts <= Number(query.get('fail')) ? 503 : 200;
    if (!query.has('open')) res.end(JSON.stringify({ digest: digest(body), headers: req.headers, trailers: req.trailers }));
});
let url;
before(async () => {
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    url = `http://127.0.0.1:${upstream.address().port}`;
});
after(() => upstream.close().closeAllConnections());

async function addRoute(g, name, service = {}, route = {}) {
    await g.put('service', { name, urls: [url], buffering: 'both', namespace: route.namespace, ...service });
    await g.put('route', { name, paths: [`/${name}`], service: name, ...route });
}

const gauge = async (g, name) => (await metrics(g)).sum(name);
const counted = (g, name, direction, n = 1) =>
    until(`${name} counts ${n}`, async () => (await metrics(g)).value(name, `direction="${direction}"`) >= n);
const onDisk = (g, bytes) => until(`${bytes} bytes are on disk`, async () => (await gauge(g, 'dgate_buffer_disk_bytes')) >= bytes);
const isIdle = (g) => until('nothing is buffered', async () => {
    const m = await metrics(g);
    return m.sum('dgate_buffer_disk_bytes') + m.sum('dgate_body_memory_bytes') + m.sum('dgate_requests_active') === 0;
});

// Starts a request. Its response stays unread until read().
function open(g, path, options = {}) {
    const req = http.request(g.proxyUrl + path, { agent: false, method: 'PUT', ...options });
    const response = once(req, 'response').then(([res]) => res);
    response.catch(() => {});
    req.on('error', () => {}).flushHeaders();
    return Object.assign(req, {
        response,
        async read() {
            const res = await response;
            const bytes = Buffer.concat(await res.toArray());
            return { status: res.statusCode, headers: res.headers, trailers: res.trailers, bytes, json: () => JSON.parse(bytes) };
        },
    });
}
const download = (g, path, options) => open(g, path, { method: 'GET', ...options }).end();
const upload = (g, path, size, options) => open(g, path, options).end(part(size)).read();
const isSent = (id) => until(`the upstream has sent ${id}`, () => seen.get(id)?.isSent);

function spillFileOf(g, dir) {
    return descriptorsOf(g.children('worker')[0].pid).find(({ target }) => target.startsWith(dir) && target.endsWith('(deleted)'))?.path;
}

describe('with default limits', () => {
    const g = new Gateway({ workers: 1, proxy: { enable_h2c: true } });
    before(async () => addRoute(await g.start(), 'app'));
    after(async () => {
        try {
            await isIdle(g);
            await until('the file is empty', () => statSync(spillFileOf(g, g.config.storage.dir)).size === 0);
        } finally {
            await g.remove();
        }
    });

    test('the upstream gets a request only when its body is complete, with a Content-Length', async () => {
        const req = open(g, '/app?id=slow');
        req.write(part(2 * MIB));
        await onDisk(g, MIB);
        assert.equal(seen.has('slow'), false);
        const got = (await req.end(DATA.subarray(2 * MIB, 3 * MIB + 1)).read()).json();
        assert.deepEqual([got.digest, got.headers['content-length'], got.headers['transfer-encoding']], [digest(part(3 * MIB + 1)), String(3 * MIB + 1), undefined]);
        await counted(g, 'dgate_buffered_bodies_total', 'request');
    });

    test('chunked bodies of all sizes arrive whole', async () => {
        for (const size of [0, 1, 16 * KIB, 64 * KIB, 64 * KIB + 1, 256 * KIB, 272 * KIB, 272 * KIB + 1]) {
            const got = (await upload(g, '/app', size)).json();
            assert.deepEqual([got.digest, got.headers['content-length']], [digest(part(size)), String(size)]);
        }
    });

    test('the gateway sends 100 Continue, unless it rejects the length', async () => {
        const req = open(g, '/app', { headers: { expect: '100-continue', 'content-length': MIB } });
        await once(req, 'continue');
        const got = (await req.end(part(MIB)).read()).json();
        assert.deepEqual([got.digest, got.headers.expect], [digest(part(MIB)), undefined]);

        const huge = open(g, '/app', { headers: { expect: '100-continue', 'content-length': 2 ** 31 } });
        huge.on('continue', () => assert.fail('100 Continue'));
        const res = await huge.read();
        assert.deepEqual([res.status, res.json().code], [413, 'body_too_large']);
        assert.match(res.json().error, /limits\.buffer_disk/);
    });

    test('a request with trailers keeps them, and stays chunked', async () => {
        const req = open(g, '/app', { headers: { trailer: 'x-sum' } });
        req.addTrailers({ 'x-sum': '7' });
        const got = (await req.end(part(MIB)).read()).json();
        assert.deepEqual([got.digest, got.trailers, got.headers['transfer-encoding']], [digest(part(MIB)), { 'x-sum': '7' }, 'chunked']);
    });

    test('a claim to be gRPC or an upgrade does not avoid the buffering of an HTTP/1 service', async () => {
        for (const headers of [{ 'content-type': 'application/grpc' }, { connection: 'upgrade', upgrade: 'websocket' }])
            assert.equal((await upload(g, '/app', MIB, { headers })).json().headers['content-length'], String(MIB));
    });

    test('a retry sends the body again from disk', async () => {
        await addRoute(g, 'retry', { retries: 2 }, { retryOn: [503] });
        const res = await upload(g, '/retry?id=retry&fail=2', 2 * MIB);
        assert.deepEqual([res.status, res.json().digest, seen.get('retry').attempts], [200, digest(part(2 * MIB)), 3]);
    });

    test("an upload uses neither the service's timeouts nor its concurrency limit", async () => {
        await addRoute(g, 'tight', { totalTimeout: '500ms', maxConcurrent: 1 });
        const slow = open(g, '/tight?open');
        slow.write(part(MIB));
        await onDisk(g, MIB / 2);
        const late = await upload(g, '/tight?open', 10); // begins later, and uses up the whole timeout
        assert.deepEqual([late.status, late.json().code], [504, 'deadline_exceeded']);
        const began = Date.now();
        assert.equal((await slow.end().read()).json().code, 'deadline_exceeded');
        assert.ok(Date.now() - began >= 450, 'the upstream had the whole timeout');
    });

    test('a mirror gets a small body, and an upstreamModifier can read a large one', async () => {
        await g.put('service', { name: 'copy', urls: [url] });
        await addRoute(g, 'mirrored', {}, { policies: { mirror: { service: 'copy' } } });
        await upload(g, '/mirrored?id=mirrored', 40 * KIB);
        await until('the mirror has it', () => seen.get('mirrored').attempts === 2);

        await g.module('sign', `export const upstreamModifier = async (ctx, request) =>
            request.headers.set('x-size', String((await request.arrayBuffer()).byteLength));`);
        await addRoute(g, 'signed', {}, { policies: { upstreamModifier: { name: 'sign' } } });
        const got = (await upload(g, '/signed', MIB)).json();
        assert.deepEqual([got.digest, got.headers['x-size']], [digest(part(MIB)), String(MIB)]);
    });

    test('the upstream finishes its response before the client reads, with trailers', async () => {
        const req = download(g, `/app?id=large&size=${DATA.length}`);
        await isSent('large');
        await onDisk(g, MIB);
        const res = await req.read();
        assert.deepEqual([digest(res.bytes), res.trailers['x-digest']], [digest(DATA), digest(DATA)]);
        await counted(g, 'dgate_buffered_bodies_total', 'response');
    });

    test('HTTP/2 clients are buffered in both directions', async () => {
        const session = http2.connect(g.proxyUrl);
        const got = JSON.parse(Buffer.concat(await session.request({ ':path': '/app', ':method': 'PUT' }).end(part(2 * MIB)).toArray()));
        assert.deepEqual([got.digest, got.headers['content-length']], [digest(part(2 * MIB)), String(2 * MIB)]);
        const stream = session.request({ ':path': `/app?id=h2&size=${4 * MIB}` });
        await onDisk(g, 3 * MIB);
        assert.equal(digest(Buffer.concat(await stream.toArray())), digest(part(4 * MIB)));
        session.close();
    });

    test('compressed responses and module streams are buffered too', async () => {
        await g.module('pipe', `export const responseModifier = (ctx) => ctx.upstream().setBody(ctx.upstream().body.pipeThrough(new TransformStream()));`);
        await addRoute(g, 'piped', {}, { modules: ['pipe'] });
        await addRoute(g, 'gzip', {}, { policies: { compress: {} } });
        const session = http2.connect(g.proxyUrl); // its small window stalls at once
        for (const [name, decode] of [['piped', (bytes) => bytes], ['gzip', gunzipSync]]) {
            await isIdle(g);
            const stream = session.request({ ':path': `/${name}?size=${2 * MIB}`, 'accept-encoding': 'gzip' });
            await onDisk(g, MIB);
            assert.equal(digest(decode(Buffer.concat(await stream.toArray()))), digest(part(2 * MIB)));
        }
        session.close();
    });

    test('the cache is filled while its first client is still reading', async () => {
        await addRoute(g, 'cached', {}, { policies: { cache: { ttl: '1m' } } });
        const path = `/cached?id=cached&size=${600 * KIB}&headers={%22content-length%22:${600 * KIB}}`;
        const session = http2.connect(g.proxyUrl);
        const stream = session.request({ ':path': path });
        await onDisk(g, 16 * KIB);
        assert.deepEqual([digest((await g.proxy(path)).bytes), seen.get('cached').attempts], [digest(part(600 * KIB)), 1]);
        assert.equal(digest(Buffer.concat(await stream.toArray())), digest(part(600 * KIB)));
        session.close();
    });

    test('data is not held back, and streams are not buffered', async () => {
        const first = download(g, '/app?size=5&open');
        assert.deepEqual((await once(await first.response, 'data'))[0], part(5));
        first.destroy();

        await isIdle(g);
        const written = await gauge(g, 'dgate_buffer_written_bytes_total');
        const session = http2.connect(g.proxyUrl);
        for (const query of ['type=text/event-stream', 'type=application/grpc', 'headers={"x-accel-buffering":"no"}']) {
            const stream = session.request({ ':path': `/app?size=${2 * MIB}&${query}` });
            await once(stream, 'readable');
            await upload(g, '/app', 1); // the worker had time to read ahead
            assert.equal(digest(Buffer.concat(await stream.toArray())), digest(part(2 * MIB)));
        }
        session.close();
        await isIdle(g);
        assert.equal(await gauge(g, 'dgate_buffer_written_bytes_total'), written);
    });

    test('a WebSocket passes in both directions', async () => {
        upstream.once('upgrade', (req, socket) => {
            socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n');
            socket.pipe(socket);
        });
        const req = http.get(`${g.proxyUrl}/app`, { agent: false, headers: { connection: 'upgrade', upgrade: 'websocket' } });
        const [, socket] = await once(req, 'upgrade');
        socket.write('ping');
        assert.equal(String((await once(socket, 'data'))[0]), 'ping');
        socket.end();
    });

    test('a gRPC call to an HTTP/2 service streams both ways', async (t) => {
        const server = http2.createServer().on('stream', (stream) => {
            stream.respond({ 'content-type': 'application/grpc' });
            stream.pipe(stream);
        });
        await once(server.listen(0, '127.0.0.1'), 'listening');
        server.on('session', (s) => t.after(() => s.destroy())).unref();
        await addRoute(g, 'grpc', { urls: [`h2c://127.0.0.1:${server.address().port}`] });
        const session = http2.connect(g.proxyUrl);
        const call = session.request({ ':path': '/grpc', ':method': 'POST', 'content-type': 'application/grpc' });
        call.write(Buffer.alloc(5));
        assert.deepEqual((await once(call, 'data'))[0], Buffer.alloc(5));
        session.destroy();
    });

    test('a disconnect on either side frees the buffer, and truncation stays visible', async () => {
        const sending = open(g, '/app?id=gone');
        sending.write(part(2 * MIB));
        await onDisk(g, MIB);
        sending.destroy();
        await isIdle(g);
        assert.equal(seen.has('gone'), false);

        const leaving = download(g, `/app?id=left&size=${DATA.length}&open`);
        await onDisk(g, MIB);
        leaving.destroy();
        await until('the upstream is released', () => seen.get('left').isClosed);
        await isIdle(g);

        const cut = download(g, `/app?id=cut&size=${DATA.length}&open`);
        await onDisk(g, MIB);
        seen.get('cut').res.destroy();
        await assert.rejects(cut.read());
    });

    test('buffered requests and responses survive a reload', async () => {
        const receiving = download(g, `/app?id=drain&size=${DATA.length}`);
        await isSent('drain');
        const sending = open(g, '/app', { headers: { expect: '100-continue' } });
        await once(sending, 'continue');
        sending.write(part(MIB));
        const [old] = g.children('worker');
        g.child.kill('SIGUSR2');
        await until('there is a new worker', () => g.children('worker').some(({ pid }) => pid !== old.pid));
        assert.equal((await sending.end().read()).json().digest, digest(part(MIB)));
        assert.equal(digest((await receiving.read()).bytes), digest(DATA));
        await until('the old worker has left', () => g.children('worker').every(({ pid }) => pid !== old.pid));
    });
});

test('neither a client nor a namespace can use up limits.buffer_disk', () =>
    withGateway({ workers: 1, limits: { buffer_disk: 12 * MIB } }, async (g) => {
        await addRoute(g, 'app');
        await g.put('namespace', { name: 'other' });
        await g.put('domain', { name: 'other', namespace: 'other', patterns: ['other.test'] });
        await g.put('domain', { name: 'own', patterns: ['127.0.0.1'] });
        await addRoute(g, 'app', {}, { namespace: 'other' });

        const first = download(g, `/app?id=first&size=${DATA.length}`);
        await counted(g, 'dgate_buffer_full_total', 'response');
        await onDisk(g, 4 * MIB);
        assert.ok((await gauge(g, 'dgate_buffer_disk_bytes')) <= 4 * MIB);
        const again = open(g, '/app');
        again.write(part(MIB));
        const res = await again.read();
        assert.deepEqual([res.status, res.json().code, res.headers['retry-after']], [503, 'buffer_unavailable', '5']);
        await g.logged('share of limits.buffer_disk is used up');
        await counted(g, 'dgate_buffer_full_total', 'request');
        assert.equal((await upload(g, '/app', 200 * KIB)).status, 200);
        assert.equal((await upload(g, '/app', MIB, { localAddress: '127.0.0.2' })).status, 200);

        const others = [3, 4, 5].map((n) => download(g, `/app?size=${DATA.length}`, { localAddress: `127.0.0.${n}` }));
        await counted(g, 'dgate_buffer_full_total', 'response', 4);
        assert.ok((await gauge(g, 'dgate_buffer_disk_bytes')) <= 6 * MIB);
        assert.equal((await upload(g, '/app', 2 * MIB, { localAddress: '127.0.0.2', headers: { host: 'other.test' } })).status, 200);

        for (const req of others) req.destroy();
        assert.equal(digest((await first.read()).bytes), digest(DATA));
        await isIdle(g);
    }));

test('on a full disk, uploads get 503 and downloads continue, until there is space again', () =>
    withGateway({ workers: 1 }, async (g) => {
        await addRoute(g, 'app');
        fillDisk(g);
        const req = open(g, '/app');
        req.write(part(MIB));
        assert.equal((await req.read()).json().code, 'buffer_unavailable');
        await g.logged('is nearly full');
        const slow = download(g, `/app?size=${DATA.length}`);
        await counted(g, 'dgate_buffer_full_total', 'response');
        assert.equal(digest((await slow.read()).bytes), digest(DATA));
        freeDisk(g);
        await until('an upload passes', async () => (await upload(g, '/app', MIB)).status === 200);
    }, onSmallDisk(16)));

test('a stalled upload gets 408, and a stalled download is dropped', () =>
    withGateway({ workers: 1, proxy: { enable_h2c: true }, limits: { client_idle_timeout_ms: 1000 } }, async (g) => {
        await addRoute(g, 'app');
        const sending = open(g, '/app?id=stalled');
        sending.write(part(MIB));
        const receiving = download(g, `/app?size=${DATA.length}`);
        const session = http2.connect(g.proxyUrl).on('error', () => {});
        const call = session.request({ ':path': '/app?id=stalled', ':method': 'POST', 'content-type': 'application/grpc' });
        const isEnded = new Promise((done) => call.on('error', done).on('close', done).resume().write('x'));
        assert.deepEqual([(await sending.response).statusCode, seen.has('stalled')], [408, false]);
        await isEnded;
        session.destroy();
        await isIdle(g);
        await assert.rejects(receiving.read());
    }));

test('a server without storage.dir finds a temporary directory', () =>
    withGateway({ workers: 1, storage: { type: 'memory' } }, async (g) => {
        await addRoute(g, 'app');
        assert.equal((await upload(g, '/app', 2 * MIB)).json().digest, digest(part(2 * MIB)));
        assert.ok(spillFileOf(g, '/var/tmp/'));
    }, { env: { TMPDIR: '/nonexistent' } }));

test('proxy.buffer_dir holds an unlinked file, and must be usable', async () => {
    const g = new Gateway({ workers: 1, limits: { body_memory: MIB } });
    const dir = join(g.dir, 'buffers');
    g.config.proxy.buffer_dir = dir;
    await assert.rejects(g.start(), /proxy\.buffer_dir: cannot create a file in .*buffers: No such file/);
    mkdirSync(dir);
    await withGateway(g.config, async (other) => {
        await addRoute(other, 'app');
        const uploads = Array.from({ length: 16 }, () => open(other, '/app'));
        for (const req of uploads) req.write(part(256 * KIB));
        await onDisk(other, 3 * MIB); // the memory budget holds only a few
        assert.ok((await gauge(other, 'dgate_body_memory_bytes')) <= MIB);
        assert.ok(statSync(spillFileOf(other, dir)).size > 2 * MIB);
        assert.deepEqual(readdirSync(dir), []);
        for (const req of uploads) assert.equal((await req.end().read()).json().digest, digest(part(256 * KIB)));
    }).finally(() => g.remove());
});
