// The module APIs over HTTP/3: request.cf, event streams, WebSockets, sockets, the Cache API and HTMLRewriter.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http2 from 'node:http2';
import net from 'node:net';
import { test } from 'node:test';
import { WebSocket } from 'ws';
import { until } from '../e2e/lib/gateway.mjs';
import { CODE, responseOf } from './client.mjs';
import { pattern, withOrigin } from './origin.mjs';
import { ca } from './site.mjs';

const ENABLE_CONNECT_PROTOCOL = 8;

const SOURCE = `import { connect } from "cloudflare:sockets";
    import { eventStream, publish } from "dgate/pubsub";
    let aborted = 0;
    const handlers = {
        cf: (request) => Response.json(request.cf),
        events: (request, topic) => eventStream(topic, { initial: [{ data: "hello" }] }),
        piped: (request, topic) => new Response(handlers.events(request, topic).body.pipeThrough(new TransformStream())),
        publish: async (request, topic) => (publish(topic, await request.text()), new Response(null, { status: 202 })),
        wait: (request) => (request.signal.addEventListener("abort", () => aborted++), fetch(new URL("/held", request.url), request)),
        aborted: () => Response.json(aborted),
        websocket() {
            const [client, server] = new WebSocketPair();
            server.accept();
            server.onmessage = ({ data }) => server.send(data);
            return new Response(null, { status: 101, webSocket: client });
        },
        socket(request, port, ctx) {
            const socket = connect("127.0.0.1:" + port, { allowHalfOpen: true });
            ctx.waitUntil(request.body.pipeTo(socket.writable));
            return new Response(socket.readable);
        },
        async cache(request) {
            const url = request.url;
            if (request.method === "GET") return (await caches.default.match(request)) ?? new Response(null, { status: 404 });
            await caches.default.put(url, new Response(await request.arrayBuffer(), { headers: { "cache-control": "max-age=600" } }));
            return new Response(null, { status: 204 });
        },
        html: (request) => new HTMLRewriter().on("b", { element: (e) => void e.setAttribute("id", "x") }).transform(new Response(request.body)),
    };
    export default { fetch(request, env, ctx) {
        const [, , name, rest] = new URL(request.url).pathname.split("/");
        return handlers[name](request, rest, ctx);
    } };`;

const withModule = (config, fn) => withOrigin(config, async (site) => {
    await site.gateway.module('app', SOURCE, { scope: 'namespace' });
    await site.route('app', { paths: ['/app/**'], modules: ['app'] });
    site.publish = (topic, body) => site.gateway.proxy(`/app/publish/${topic}`, { method: 'POST', body });
    site.isQuiet = () => until('no request is active', async () => await site.gauge('dgate_requests_active') === 0);
    await fn(site);
});

// Resolves with the stream once it has its first event. Its member text grows.
async function subscribe(session, path) {
    const stream = Object.assign(session.request({ ':path': path }, { endStream: true }), { text: '' });
    stream.on('error', () => {}).on('data', (chunk) => (stream.text += chunk));
    await until('the first event', () => stream.text.endsWith('data: hello\n\n'));
    return stream;
}

const echo = net.createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => {}).pipe(socket)).unref();
await once(echo.listen(0, '127.0.0.1'), 'listening');
const echoPort = echo.address().port;

test('module APIs', (t) => withModule({ proxy: { allowed_sockets: [`default:127.0.0.1:${echoPort}`] }, limits: { pubsub_backlog: 262144 } }, async (site) => {
    const session = site.connect();

    await t.test('request.cf has the protocol, the TLS version and the cipher', async () => {
        for (const cipher of ['AES_128_GCM_SHA256', 'CHACHA20_POLY1305_SHA256']) {
            const { json } = await site.connect({ cipher }).fetch('/app/cf');
            assert.deepEqual(json, { httpProtocol: 'HTTP/3', tlsVersion: 'TLSv1.3', tlsCipher: `TLS_${cipher}` });
        }
    });

    await t.test('event streams get each message at once, and end when their client leaves', async () => {
        const other = site.connect();
        const streams = await Promise.all([session, other].flatMap((client) => ['events', 'piped'].map((name) => subscribe(client, `/app/${name}/news`))));
        for (const data of ['one', 'x'.repeat(100000), 'three']) {
            assert.equal((await session.fetch('/app/publish/news', { method: 'POST', body: data })).status, 202);
            await until('each client has the message', () => streams.every(({ text }) => text.endsWith(`data: ${data}\n\n`)));
        }
        for (const stream of streams.slice(0, 2)) stream.destroy();
        other.destroy();
        await site.isQuiet();
    });

    await t.test('a slow subscriber is reset, and its connection stays', async () => {
        const [slow, fast] = await Promise.all([1, 2].map(() => subscribe(session, '/app/events/flood')));
        slow.command('pause', { paused: true });
        slow.pause();
        for (let sent = 0; !slow.destroyed; sent++) {
            assert.ok(sent < 100, 'the slow subscriber is still connected');
            await site.publish('flood', `${'x'.repeat(60000)}${sent}`);
            await until('the other has the message', () => fast.text.endsWith(`x${sent}\n\n`));
        }
        assert.ok([CODE.REQUEST_CANCELLED, CODE.INTERNAL_ERROR].includes(slow.rstCode), String(slow.rstCode));
        fast.destroy();
        await site.isQuiet();
    });

    await t.test('a canceled request aborts request.signal', async () => {
        const stream = session.request({ ':path': '/app/wait' }, { endStream: true });
        await site.nextHeld();
        stream.destroy();
        await until('the module knows', async () => (await session.fetch('/app/aborted')).json === 1);
    });

    await t.test('WebSockets are not announced, and work over TCP on the same port', async (t) => {
        assert.equal((await until('SETTINGS', () => session.settings))[ENABLE_CONNECT_PROTOCOL] ?? 0, 0);
        const tcp = http2.connect(`https://127.0.0.1:${site.port}`, { ca: ca.cert });
        t.after(() => tcp.destroy());
        const [quic, expected] = await Promise.all([session, tcp].map((client) => responseOf(client.request({ ':path': '/app/websocket' }, { endStream: true }))));
        assert.ok(expected.status >= 400, String(expected.status));
        assert.deepEqual([quic.status, quic.json.code], [expected.status, expected.json.code]);
        const socket = new WebSocket(`wss://127.0.0.1:${site.port}/app/websocket`, { ca: ca.cert });
        t.after(() => socket.terminate());
        socket.on('open', () => socket.send('ping'));
        assert.equal(String((await once(socket, 'message'))[0]), 'ping');
    });

    await t.test('both bodies stream through a socket', async () => {
        const stream = session.request({ ':method': 'POST', ':path': `/app/socket/${echoPort}` });
        const response = responseOf(stream);
        stream.write(pattern(300000).subarray(0, 10));
        await once(stream, 'data');
        stream.end(pattern(300000).subarray(10));
        assert.ok((await response).bytes.equals(pattern(300000)));
    });

    await t.test('the Cache API stores a body, and serves a range of it', async () => {
        assert.equal((await session.fetch('/app/cache/a')).status, 404);
        assert.equal((await session.fetch('/app/cache/a', { method: 'PUT', body: pattern(100000) })).status, 204);
        assert.ok((await session.fetch('/app/cache/a')).bytes.equals(pattern(100000)));
        const { status, bytes } = await session.fetch('/app/cache/a', { headers: { range: 'bytes=5-9' } });
        assert.deepEqual([status, bytes], [206, pattern(100000).subarray(5, 10)]);
    });

    await t.test('HTMLRewriter responds before the request has ended', async () => {
        const stream = session.request({ ':method': 'POST', ':path': '/app/html' });
        const response = responseOf(stream);
        stream.write('<b>a</b><');
        await once(stream, 'data');
        stream.end(`b>${'y'.repeat(200000)}</b>`);
        assert.equal((await response).text, `<b id="x">a</b><b id="x">${'y'.repeat(200000)}</b>`);
    });
}));

test('the client of an event stream is told when the time to drain is over', () => withModule({ limits: { drain_timeout_ms: 300, shutdown_grace_ms: 300 } }, async (site) => {
    for (const end of [() => site.reload(), () => site.gateway.stop()]) {
        const session = site.connect();
        const stream = await subscribe(session, '/app/events/news');
        await end();
        await until('the connection closes', () => session.destroyed);
        assert.equal(await session.ended, CODE.NO_ERROR);
        assert.ok(stream.rstCode, 'the stream looks complete');
    }
}));

test('an event stream gets the messages of the worker that replaces its own', () => withModule({}, async (site) => {
    const stream = await subscribe(site.connect(), '/app/events/news');
    await site.reload();
    await site.publish('news', 'later');
    await until('the message arrives', () => stream.text.endsWith('data: later\n\n'));
}));
