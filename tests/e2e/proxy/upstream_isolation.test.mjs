// No single client ejects a healthy upstream or costs others their connection, and no namespace
// uses up another's pools.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import net from 'node:net';
import { after, before, describe, test } from 'node:test';
import { Gateway, until, withUpstream } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';
import { Raw } from '../lib/raw.mjs';

const { NGHTTP2_CANCEL, NGHTTP2_ENHANCE_YOUR_CALM, NGHTTP2_INTERNAL_ERROR, NGHTTP2_PROTOCOL_ERROR } = http2.constants;
const sleep = (ms) => new Promise((done) => setTimeout(done, ms));

// An HTTP/2 upstream that holds requests to */hold until release(). It passes others to onStream.
async function withHttp2(options, onStream, fn) {
    const server = http2.createServer(options);
    const up = { sessions: [], held: [] };
    const respond = (stream) => stream.destroyed || stream.respond({ ':status': 200 }, { endStream: true });
    up.release = () => up.held.splice(0).forEach(respond);
    server.on('session', (session) => up.sessions.push(session.on('error', () => {})));
    server.on('stream', (stream, headers, flags, raw) => {
        stream.on('error', () => {});
        if (headers[':path'].endsWith('/hold')) up.held.push(stream);
        else if (onStream(stream, headers, raw) === undefined) stream.resume().on('end', () => respond(stream));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    try {
        return await fn(`h2c://127.0.0.1:${server.address().port}`, up);
    } finally {
        for (const session of up.sessions) session.destroy();
        server.close();
    }
}

describe('upstream isolation', () => {
    const gateway = new Gateway({ workers: 1, limits: { upstream_connections: 2, upstream_streams: 0 } });
    let count = 0;
    before(async () => {
        await gateway.start();
        await gateway.put('namespace', { name: 'team' });
        await gateway.put('domain', { name: 'team', namespace: 'team', patterns: ['team.example'] });
        await gateway.put('domain', { name: 'rest', patterns: ['127.0.0.1', 'x'] });
    });
    after(() => gateway.remove());

    // A new service with a route; fails() is its count of failures in a row.
    async function serve(url, more = {}, route = {}) {
        const name = `s${count++}`;
        const { namespace } = more;
        await gateway.put('service', { name, urls: [url], retries: 0, ...more });
        await gateway.put('route', { name, namespace, paths: [`/${name}/**`], methods: ['*'], service: name, ...route });
        const fails = async () => (await gateway.admin('GET', `/api/v1/service-health/${name}`)).json.data.urls[0].fails;
        return { name, path: `/${name}/x`, hold: `/${name}/hold`, fails };
    }

    async function upload(path, headers = 'Transfer-Encoding: chunked') {
        const client = await Raw.connect(gateway.proxyPort);
        client.send(`POST ${path} HTTP/1.1\r\nHost: x\r\n${headers}\r\n\r\n`);
        return client;
    }

    const call = (path, timeout) => gateway.proxy(path, { method: 'POST', body: '\0\0\0\0\0', headers: { 'content-type': 'application/grpc', 'grpc-timeout': timeout } });

    test('grpc-timeout is no failure, whoever acts on it first', () => withHttp2({}, (stream) => stream.close(NGHTTP2_CANCEL) ?? true, async (url) => {
        const s = await serve(url);
        assert.equal((await call(s.hold, '30m')).headers['grpc-status'], '4');
        await call(s.path, '1H');
        assert.equal(await s.fails(), 0);
    }));

    // An h2c URL whose connections go to onSocket, and which never speaks HTTP/2.
    async function silentUpstream(t, onSocket) {
        const server = net.createServer((socket) => onSocket(socket.on('error', () => {}).resume().unref()));
        await once(server.listen(0, '127.0.0.1'), 'listening');
        t.after(() => void server.close());
        return `h2c://127.0.0.1:${server.address().port}`;
    }

    test('a frozen upstream is ejected although every call has a deadline', async (t) => {
        const s = await serve(await silentUpstream(t, () => {}));
        await until('it has failed maxFails times', async () => {
            await Promise.all(Array.from({ length: 4 }, () => call(s.path, '700m')));
            return (await s.fails()) >= 3;
        }, 30000);
    });

    test('a connection that closes before SETTINGS is a failure, whatever the request', async (t) => {
        const s = await serve(await silentUpstream(t, (socket) => socket.once('data', () => socket.destroy())));
        assert.equal((await gateway.proxy(s.path, { headers: { big: 'x'.repeat(5000) } })).status, 502);
        const client = await upload(s.path);
        await client.see(/ 502 /);
        client.close();
        assert.equal(await s.fails(), 2);
    });

    test('a full pool is 503, and no failure', () => withUpstream((req, res) => res.write('open'), (http1) => withHttp2({ settings: { maxConcurrentStreams: 1 } }, () => {}, async (url, up) => {
        for (const target of [http1, url]) {
            const s = await serve(target);
            const clients = [await upload(s.hold, 'Content-Length: 0'), await upload(s.hold, 'Content-Length: 0')];
            if (target === url) await until('both are held', () => up.held.length === 2);
            else for (const client of clients) await client.see(/open/);
            const retries = async () => (await metrics(gateway)).value('dgate_retries_total');
            const earlier = await retries();
            for (const [settings, status] of [[{ connectTimeout: '50ms', retries: 3 }, 503], [{ requestTimeout: '50ms' }, 504], [{ totalTimeout: '50ms' }, 504]]) {
                await gateway.put('service', { name: s.name, urls: [target], retries: 0, ...settings });
                assert.equal((await gateway.proxy(s.path)).status, status);
                assert.equal(await s.fails(), 0);
            }
            assert.equal(await retries(), earlier, 'it does not wait again at the same URL');
            for (const client of clients) client.close();
        }
        await gateway.logged('limits.upstream_connections');
    })));

    test('an upload that the upstream gives up on is no failure', () => withUpstream((req) => req.socket.destroy(), async (url) => {
        const s = await serve(url);
        const client = await upload(s.path);
        await client.see(/ 502 /);
        client.close();
        assert.equal(await s.fails(), 0);
    }));

    test('a slow upload leaves the upstream its time', () => withUpstream(() => {}, async (url, server) => {
        const total = await serve(url, { totalTimeout: '1s' });
        const arrived = once(server, 'request');
        let client = await upload(total.path);
        await arrived;
        await sleep(700);
        client.send('0\r\n\r\n');
        await client.see(/ 504 /);
        client.close();
        assert.equal(await total.fails(), 0);

        const head = await serve(url, { requestTimeout: '500ms' });
        client = await upload(head.path);
        await sleep(350);
        const ended = performance.now();
        client.send('0\r\n\r\n');
        await client.see(/ 504 /);
        client.close();
        assert.ok(performance.now() - ended >= 450, 'requestTimeout runs from the end of the body');
    }));

    test('an Expect that the upstream ignores is no failure', () => withUpstream(() => {}, async (url, server) => {
        server.on('checkContinue', () => {});
        const s = await serve(url, { requestTimeout: '50ms' });
        const client = await upload(s.path, 'Content-Length: 1\r\nExpect: 100-continue');
        await client.see(/ 504 /);
        client.close();
        assert.equal(await s.fails(), 0);
    }));

    test('the retries of one request count once', () => withUpstream((req) => req.socket.destroy(), async (url) => {
        const s = await serve(url, { retries: 3 });
        assert.equal((await gateway.proxy(s.path)).status, 502);
        assert.equal(await s.fails(), 1);
    }));

    test('large heads, sent or reflected, are no failure', () => withUpstream((req, res) => {
        if (req.headers.big) req.socket.destroy();
        else res.writeHead(302, { location: req.url.repeat(20) }).end();
    }, async (url) => {
        const s = await serve(url);
        assert.equal((await gateway.proxy(s.path, { headers: { big: 'x'.repeat(9000) } })).status, 502);
        assert.equal((await gateway.proxy(`${s.path}?${'x'.repeat(4000)}`)).status, 502);
        assert.equal(await s.fails(), 0);
    }));

    test('a rejected stream is no failure, and a lost connection is one', () => withHttp2({}, (stream, headers) => stream.close(Number(headers.code)) ?? true, async (url, up) => {
        const s = await serve(url, { maxFails: 100 });
        for (const code of [NGHTTP2_PROTOCOL_ERROR, NGHTTP2_ENHANCE_YOUR_CALM, NGHTTP2_INTERNAL_ERROR]) {
            assert.equal((await gateway.proxy(s.path, { headers: { code } })).status, 502);
            assert.equal(await s.fails(), code === NGHTTP2_INTERNAL_ERROR ? 1 : 0);
        }
        const others = Array.from({ length: 5 }, () => gateway.proxy(s.hold, { method: 'POST' }));
        await until('all are held', () => up.held.length === 5);
        up.sessions[0].destroy(new Error('crash'));
        await Promise.all(others);
        assert.equal(await s.fails(), 2);
    }));

    test('cookies are separate headers, and join to what was sent', async () => {
        let seen;
        await withHttp2({}, (stream, headers, raw) => void (seen = raw.filter((_, i) => i % 2 === 1 && raw[i - 1] === 'cookie')), async (url, up) => {
            const s = await serve(url);
            const large = [0, 1, 2, 3].map((i) => `c${i}=${'v'.repeat(3900)}`);
            for (const cookies of [['a=1', 'b=2'], large, ['a=1;b=2', 'c=3;  d ; e', ';']]) {
                assert.equal((await gateway.proxy(s.path, { headers: { cookie: cookies.join('; ') } })).status, 200);
                assert.deepEqual(seen, cookies);
            }
            const many = Array.from({ length: 800 }, (_, i) => `c${i}=${i}`).join('; ');
            assert.equal((await gateway.proxy(s.path, { headers: { cookie: many } })).status, 200);
            assert.equal(seen.join('; '), many);
            assert.ok(up.sessions.length <= 2);
        });
    });

    // As nginx and Go do, these upstreams end the connection for a request that they do not like.
    const fill = (n, size) => Object.fromEntries(Array.from({ length: n }, (_, i) => [`x-${i}`, 'x'.repeat(size)]));
    for (const [what, settings, suffix, headers] of [
        ['a large header', {}, '', fill(1, 9000)],
        ['a large cookie', {}, '', { cookie: `a=${'x'.repeat(9000)}` }],
        ['a long URL', {}, `?${'x'.repeat(9000)}`, {}],
        ['many headers', {}, '', fill(12, 3000)],
        ['a header list above the announced limit', { maxHeaderListSize: 3000 }, '', fill(2, 1500)],
    ]) {
        test(`${what} costs no other request its connection`, () => withHttp2({ settings }, (stream) => stream.session.destroy(new Error(what)) ?? true, async (url, up) => {
            const s = await serve(url);
            const other = gateway.proxy(s.hold, { method: 'POST' });
            await until('it is held', () => up.held.length === 1);
            assert.equal((await gateway.proxy(s.path + suffix, { headers })).status, 502);
            assert.equal(await s.fails(), 0);
            assert.equal(up.sessions.length, 2);
            up.release();
            assert.equal((await other).status, 200);
        }));
    }

    const token = (text) => ({ authorization: `Bearer ${text}` });

    test('long calls with large tokens share a connection once the upstream has accepted one', () => withHttp2({}, (stream) => stream.respond({ ':status': 200 }) ?? true, async (url, up) => {
        const s = await serve(url);
        const clients = [];
        // Each round has more calls than there are exclusive connections.
        for (const size of [5000, 12000]) {
            const round = await Promise.all(Array.from({ length: 10 }, () => upload(s.path, `Content-Length: 0\r\nAuthorization: Bearer ${'a'.repeat(size)}`)));
            for (const client of round) assert.match((await client.see(/\r\n/)).text, / 200 /);
            clients.push(...round);
        }
        assert.ok(up.sessions.length < 10, `${up.sessions.length}`);
        for (const client of clients) client.close();
    }));

    test('an accepted size covers no header that is larger, before or after Huffman coding', () => withHttp2({}, (stream, headers) => (headers.crash ? stream.session.destroy(new Error('too large')) ?? true : undefined), async (url, up) => {
        const s = await serve(url);
        assert.equal((await gateway.proxy(s.path, { headers: token('a'.repeat(9000)) })).status, 200);
        const other = gateway.proxy(s.hold, { method: 'POST' });
        await until('it is held', () => up.held.length === 1);
        for (const text of ['a'.repeat(9001), '~'.repeat(9000)])
            assert.equal((await gateway.proxy(s.path, { headers: { crash: 1, ...token(text) } })).status, 502);
        assert.equal(await s.fails(), 0);
        up.release();
        assert.equal((await other).status, 200);
    }));

    test('an accepted size counts as ordinary until a shared connection breaks', async () => {
        let isStrict = false;
        await withHttp2({}, (stream) => (isStrict ? stream.session.destroy(new Error('too large')) ?? true : undefined), async (url, up) => {
            const s = await serve(url);
            const post = async () => (await gateway.proxy(s.path, { method: 'POST', headers: token('a'.repeat(9000)) })).status;
            assert.equal(await post(), 200);
            isStrict = true;
            assert.equal(await post(), 502);
            assert.equal(await s.fails(), 1);
            const other = gateway.proxy(s.hold, { method: 'POST' });
            await until('it is held', () => up.held.length === 1);
            assert.equal(await post(), 502);
            up.release();
            assert.equal((await other).status, 200);
        });
    });

    test('trailers never go to a connection that others use', async () => {
        const seen = [];
        await withHttp2({}, (stream) => void stream.on('trailers', () => seen.push(stream.session)), async (url, up) => {
            const s = await serve(url);
            const other = gateway.proxy(s.hold);
            await until('it is held', () => up.held.length === 1);
            for (const announcement of ['', '\r\nTrailer: X-Sum']) {
                const client = await upload(s.path, `Transfer-Encoding: chunked${announcement}`);
                client.send('1\r\na\r\n0\r\nX-Sum: 1\r\n\r\n');
                await client.see(/ 200 /);
                client.close();
            }
            assert.deepEqual(seen.map((session) => up.sessions.indexOf(session)), [1]);
            up.release();
            assert.equal((await other).status, 200);
        });
    });

    test('Negotiate gets an HTTP/2 connection of its own, which closes', () => withHttp2({}, (stream, headers) => {
        stream.session.user ??= headers.authorization;
        stream.respond({ ':status': stream.session.user ? 200 : 401 }, { endStream: true });
        return true;
    }, async (url, up) => {
        const s = await serve(url);
        assert.equal((await gateway.proxy(s.path)).status, 401);
        assert.equal((await gateway.proxy(s.path, { headers: { authorization: 'Negotiate ada' } })).status, 200);
        assert.equal((await gateway.proxy(s.path)).status, 401);
        assert.equal((await gateway.proxy(s.path, { headers: fill(1, 9000) })).status, 401);
        await until('it is closed', () => up.sessions[1].destroyed);
    }));

    test('cancellations are spread over connections, which stay open for others', async () => {
        const resets = new Map();
        await withHttp2({}, (stream) => {
            resets.set(stream.session, (resets.get(stream.session) ?? 0) + 1);
            stream.respond({ ':status': 200 });
            return true;
        }, async (url, up) => {
            const s = await serve(url);
            const others = [];
            for (let i = 0; i < 330; i++) {
                if (i % 110 === 0) others.push(gateway.proxy(s.hold, { method: 'POST' }));
                const request = http.get(gateway.proxyUrl + s.path, { agent: false }).on('error', () => {});
                (await once(request, 'response'))[0].on('error', () => {});
                request.socket.resetAndDestroy();
            }
            assert.ok(Math.max(...resets.values()) < 200, `${[...resets.values()]}`);
            up.release();
            assert.deepEqual((await Promise.all(others)).map((respond) => respond.status), [200, 200, 200]);
        });
    });

    test('an upload that uses up the send window does not hold up later ones', async () => {
        // Like Go, this upstream opens the connection's window only for data that a handler reads.
        const frame = (type, flags, id, payload = []) => Buffer.from([0, 0, payload.length, type, flags, 0, 0, 0, id, ...payload]);
        const sockets = [];
        let unread = 0;
        const server = net.createServer((socket) => {
            let rest = Buffer.alloc(0);
            let at = 24; // behind the preface
            sockets.push(socket.on('error', () => {}));
            socket.write(Buffer.concat([frame(4, 0, 0), frame(4, 1, 0)]));
            socket.on('data', (chunk) => {
                socket.write(frame(6, 1, 0, Buffer.alloc(8))); // a PING acknowledgement: the connection is alive
                rest = Buffer.concat([rest, chunk]);
                for (let size; rest.length >= at + 9 && rest.length >= at + 9 + (size = rest.readUIntBE(at, 3)); at += 9 + size) {
                    if (rest[at + 3] !== 0) continue;
                    unread += size;
                    if (rest[at + 4] & 1) socket.write(frame(1, 5, rest[at + 8], [0x88])); // 200
                }
            });
        });
        await once(server.listen(0, '127.0.0.1'), 'listening');
        try {
            const s = await serve(`h2c://127.0.0.1:${server.address().port}`, { requestTimeout: '300ms' });
            const patient = await serve(`h2c://127.0.0.1:${server.address().port}`);
            const hog = await upload(patient.path, 'Content-Length: 100000');
            hog.send('x'.repeat(100000));
            await until('the window is empty', () => unread === 65535);
            const post = async () => (await gateway.proxy(s.path, { method: 'POST', body: 'x' })).status;
            await post();
            if (sockets.length === 1) assert.equal(await s.fails(), 0);
            await until('another upload succeeds', async () => (await post()) === 200);
            hog.close();
        } finally {
            for (const socket of sockets) socket.destroy();
            server.close();
        }
    });

    for (const [what, onStream, least] of [['reads them', (stream) => stream.resume(), 2], ['reads nothing', () => true, 1]]) {
        test(`concurrent uploads count against a hung upstream that ${what}`, () => withHttp2({}, onStream, async (url, up) => {
            const s = await serve(url, { requestTimeout: '1s', maxFails: 100 });
            const other = gateway.proxy((await serve(url)).hold);
            await until('it is held', () => up.held.length === 1);
            await Promise.all(Array.from({ length: 8 }, () => gateway.proxy(s.path, { method: 'POST', body: 'x'.repeat(200000) }).catch(() => {})));
            assert.ok((await s.fails()) >= least);
            up.release();
            await other;
        }));
    }

    test('a namespace has its own connections to an upstream', () => withUpstream((req, res) => (req.url.endsWith('/hold') ? res.write('open') : res.end()), async (url) => {
        const [own, team] = [await serve(url), await serve(url, { namespace: 'team' })];
        const clients = [await upload(own.hold, 'Content-Length: 0'), await upload(own.hold, 'Content-Length: 0')];
        for (const client of clients) await client.see(/open/);
        assert.equal((await gateway.proxy(team.path, { headers: { host: 'team.example' } })).status, 200);
        for (const client of clients) client.close();
    }));

    test('modules of two namespaces share no fetch() connection', () => withUpstream((req, res) => res.end(String(req.socket.remotePort)), async (url) => {
        for (const namespace of ['default', 'team']) {
            await gateway.module('m', `export async function requestHandler(ctx) { ctx.response().send(await (await fetch("${url}")).text()); }`, { namespace });
            await gateway.put('route', { name: 'm', namespace, paths: ['/m'], methods: ['GET'], modules: ['m'] });
        }
        const port = async (host) => (await gateway.proxy('/m', { headers: { host } })).text;
        assert.equal(await port('x'), await port('x'));
        assert.notEqual(await port('team.example'), await port('x'));
    }));
});
