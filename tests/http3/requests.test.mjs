// Requests and responses over HTTP/3: bodies, flow control, cancellation, and what the proxy makes of them.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http2 from 'node:http2';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { until, withUpstream } from '../e2e/lib/gateway.mjs';
import { RawUpstream, answering, response as rawResponse, stays } from '../e2e/lib/upstream.mjs';
import { CODE, responseOf } from './client.mjs';
import { pattern, withOrigin } from './origin.mjs';
import { curl } from './site.mjs';

test('messages', (t) => withOrigin({ proxy: { access_log: 'json' }, limits: { http2_streams: 8 } }, async (site) => {
    const session = site.connect();

    await t.test('the upstream, modules, the log and the metrics see HTTP/3', async () => {
        const { headers } = (await session.fetch('/', { headers: { cookie: 'a=1' } })).json;
        assert.deepEqual([headers.via, headers['x-forwarded-proto'], headers['x-forwarded-for'], headers.cookie], ['3 dgate', 'https', '127.0.0.1', 'a=1']);
        await site.gateway.logged('"protocol":"HTTP/3.0"');
        await site.counts('dgate_client_requests_total', 'protocol="http3"');
        assert.equal(await site.metric('dgate_client_requests_total', 'protocol="http1"'), 0);
        await site.gateway.module('proto', 'export async function requestHandler(ctx) { ctx.response().send(`${ctx.request().proto} ${new TextDecoder().decode(await ctx.request().readBody())}`); }');
        await site.gateway.put('route', { name: 'proto', paths: ['/proto'], methods: ['POST'], modules: ['proto'] });
        assert.equal((await session.fetch('/proto', { method: 'POST', body: 'hello' })).text, 'HTTP/3.0 hello');
    });

    await t.test('the upstream gets the authority, and one Cookie header of all its parts', async () => {
        const cookies = ['a=1', `b=${'x'.repeat(8000)}`, 'c=3'];
        const head = [[':method', 'GET'], [':scheme', 'https'], [':authority', 'localhost'], [':path', '/'], ...cookies.map((cookie) => ['cookie', cookie])];
        const { headers } = (await responseOf(session.request(head, { endStream: true }))).json;
        assert.deepEqual([headers['x-forwarded-host'], headers.cookie], ['localhost', cookies.join('; ')]);
    });

    await t.test('curl sends and receives a body', async () => {
        assert.equal(await curl(`https://127.0.0.1:${site.port}/echo`, '-d', 'x'.repeat(100000)), `${'x'.repeat(100000)} 3`);
    });

    await t.test('bodies arrive whole, with and without Content-Length', async () => {
        for (const size of [0, 1, 70000, 700000]) {
            for (const headers of [{}, { 'content-length': size }]) {
                const { status, bytes } = await session.fetch('/echo', { method: 'PUT', headers, body: pattern(size) });
                assert.ok(status === 200 && bytes.equals(pattern(size)), `${size} bytes: ${status}, ${bytes.length} bytes`);
            }
        }
    });

    await t.test('a body ends with a FIN of its own, beside an upload that fills the packets', async () => {
        for (let i = 0; i < 10; i++) {
            const [large, small] = [1, 2].map(() => session.request({ ':method': 'PUT', ':path': '/echo' }));
            const responses = [large, small].map(responseOf);
            small.write('x');
            await once(small, 'data');
            large.end(pattern(60000));
            small.end();
            await until('both responses end', () => large.readableEnded && small.readableEnded);
            assert.deepEqual((await Promise.all(responses)).map(({ bytes }) => bytes.length), [60000, 1]);
        }
    });

    await t.test('a GET whose FIN comes in a later packet has no body', async () => {
        const stream = session.request({ ':path': '/' });
        await session.fetch('/');
        assert.equal((await responseOf(stream.end())).json.headers['transfer-encoding'], undefined);
        assert.equal((await session.fetch('/', { body: 'abc' })).json.size, 3);
    });

    await t.test('HEAD keeps its Content-Length, and a large head passes', async () => {
        const response = session.fetch('/held', { method: 'HEAD' });
        const many = Object.fromEntries(Array.from({ length: 60 }, (_, i) => [`X-${i}`, 'v'.repeat(100)]));
        (await site.nextHeld()).writeHead(200, { 'Content-Length': 1234, ...many }).end();
        const { headers, text } = await response;
        assert.deepEqual([headers['content-length'], headers['x-59'], text], ['1234', 'v'.repeat(100), '']);
    });

    await t.test('interim responses and trailers pass', async () => {
        const stream = session.request({ ':method': 'POST', ':path': '/held', expect: '100-continue', te: 'trailers', trailer: 'x-sum' });
        const response = responseOf(stream);
        await once(stream, 'headers');
        stream.write('body');
        stream.sendTrailers({ 'x-sum': '1' });
        const res = await site.nextHeld();
        await once(res.req.resume(), 'end');
        res.writeEarlyHints({ link: '</a.css>; rel=preload' });
        res.write('text');
        res.addTrailers({ 'X-Result': res.req.trailers['x-sum'] });
        res.end();
        const { interim, text, trailers } = await response;
        assert.deepEqual([interim.map((head) => head[':status']), text, trailers], [[100, 103], 'text', { 'x-result': '1' }]);
    });

    await t.test('limits.http2_streams bounds the open requests, and more follow', async () => {
        const responses = Array.from({ length: 12 }, () => session.fetch('/held'));
        await until('the limit is reached', () => site.held.length >= 8);
        assert.equal(await stays(() => site.held.length, 100), 8);
        for (let i = 0; i < 12; i++) (await site.nextHeld()).end('ok');
        assert.deepEqual((await Promise.all(responses)).map(({ text }) => text), Array(12).fill('ok'));
    });

    await t.test('a canceled request closes the upstream connection', async () => {
        for (const endStream of [true, false]) {
            const stream = session.request({ ':method': 'POST', ':path': '/held' }, { endStream });
            if (!endStream) stream.write('part');
            const res = await site.nextHeld();
            stream.destroy();
            await once(res, 'close');
        }
    });

    await t.test('a truncated response resets its stream only', async () => {
        const stream = session.request({ ':path': '/held' }, { endStream: true });
        const response = responseOf(stream);
        const res = await site.nextHeld();
        res.write('part');
        await once(stream, 'response');
        res.destroy();
        await assert.rejects(response, { code: CODE.INTERNAL_ERROR });
        assert.equal((await session.fetch('/')).status, 200);
    });

    await t.test('a client that does not read holds back its upstream, and no other stream', async () => {
        const stream = session.request({ ':path': '/held' }, { endStream: true });
        const res = await site.nextHeld();
        const chunk = Buffer.alloc(1 << 20);
        let written = 0;
        const write = (error) => error || res.write(chunk, write) + written++;
        write();
        assert.ok(await stays(() => written) < 30, `the upstream wrote ${written} MiB`);
        assert.ok((await session.fetch('/bytes/200000')).bytes.equals(pattern(200000)));
        stream.destroy();
    });

    await t.test('responses take turns with one that never ends', async () => {
        const stream = session.request({ ':path': '/held' }, { endStream: true }).resume();
        const res = await site.nextHeld();
        const write = (error) => error || res.write(Buffer.alloc(1 << 16), write);
        write();
        await once(stream, 'data');
        for (const { bytes } of await Promise.all([1, 2, 3].map(() => session.fetch('/bytes/150000')))) assert.ok(bytes.equals(pattern(150000)));
        stream.destroy();
    });

    await t.test("responses continue when the connection's window opens", async () => {
        const narrow = site.connect({ window: 3000 });
        for (const { bytes } of await Promise.all([1, 2, 3].map(() => narrow.fetch('/bytes/100000')))) assert.ok(bytes.equals(pattern(100000)));
        narrow.destroy();
    });

    await t.test('an early response is complete, and stops the upload', async () => {
        await site.route('early', { paths: ['/early'], service: undefined, policies: { respond: { status: 403, text: 'no' } } });
        const stream = session.request({ ':method': 'POST', ':path': '/early' });
        const stopped = once(stream, 'stop');
        stream.write(Buffer.alloc(300000));
        assert.equal((await responseOf(stream)).text, 'no');
        assert.deepEqual(await stopped, [CODE.NO_ERROR]);
    });

    await t.test('CONNECT gets an error response', async () => {
        const { status } = await responseOf(session.request([[':method', 'CONNECT'], [':authority', 'localhost:443']]));
        assert.ok(status >= 400, String(status));
    });

    await t.test('gRPC streams in both directions, and ends with its status', async (t) => {
        const server = http2.createServer().on('stream', (stream) => {
            stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
            stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).pipe(stream);
        });
        await once(server.listen(0, '127.0.0.1').on('connection', (socket) => t.after(() => socket.destroy())).unref(), 'listening');
        await site.gateway.put('service', { name: 'grpc', urls: [`h2c://127.0.0.1:${server.address().port}`] });
        await site.route('grpc', { paths: ['/a.B/C'], service: 'grpc' });
        const stream = session.request({ ':method': 'POST', ':path': '/a.B/C', 'content-type': 'application/grpc', te: 'trailers' });
        const response = responseOf(stream);
        stream.write('\0\0\0\0\x01a');
        await once(stream, 'data');
        stream.end('\0\0\0\0\x01b');
        const { text, trailers } = await response;
        assert.deepEqual([text, trailers], ['\0\0\0\0\x01a\0\0\0\0\x01b', { 'grpc-status': '0' }]);
    });

    await t.test("a PROXY header for the upstream has the connection's addresses", async (t) => {
        const upstream = await RawUpstream.listen((c) => c.text.endsWith('\r\n\r\n') && c.socket.end(rawResponse(c.text.split('\r\n')[0])));
        t.after(() => upstream.close());
        await site.gateway.put('service', { name: 'proxied', urls: [upstream.url], proxyProtocol: 'v1' });
        await site.route('proxied', { paths: ['/proxied'], service: 'proxied' });
        assert.match((await site.connect({ local: '127.0.0.2' }).fetch('/proxied')).text, new RegExp(`^PROXY TCP4 127.0.0.2 127.0.0.1 \\d+ ${site.port}$`));
    });

    await t.test('a connection that NTLM has authenticated serves no other request', async (t) => {
        const upstream = await RawUpstream.listen(answering((request, c) => rawResponse(String(c.index))));
        t.after(() => upstream.close());
        await site.gateway.put('service', { name: 'ntlm', urls: [upstream.url] });
        await site.route('ntlm', { paths: ['/ntlm'], service: 'ntlm' });
        const first = await session.fetch('/ntlm', { headers: { authorization: 'NTLM TlRMTVNTUAADAAAA' } });
        assert.notEqual((await session.fetch('/ntlm')).text, first.text);
    });

    await t.test('no request or connection is left', async () => {
        session.destroy();
        await until('the gauges fall', async () => await site.gauge('dgate_requests_active') === 0 && await site.gauge('dgate_connections_active') <= 1);
    });
}));

test('a span has the protocol version 3', async () => {
    const spans = [];
    const collect = async (req, res) => {
        const { resourceSpans } = await json(req);
        spans.push(...resourceSpans?.[0].scopeSpans[0].spans ?? []);
        res.end('{}');
    };
    await withUpstream(collect, (endpoint) => withOrigin({ otlp: { endpoint } }, async (site) => {
        await site.connect().fetch('/', { headers: { traceparent: `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01` } });
        const { attributes } = await until('the server span', () => spans.find(({ parentSpanId }) => parentSpanId === '2'.repeat(16)));
        const valueOf = (name) => attributes.find(({ key }) => key === name)?.value.stringValue;
        assert.deepEqual(['network.protocol.version', 'url.scheme', 'client.address'].map(valueOf), ['3', 'https', '127.0.0.1']);
    }));
});

test('a shutdown finishes the open requests, and rejects later ones', () => withOrigin({}, async (site) => {
    const session = site.connect();
    const response = session.fetch('/held');
    const res = await site.nextHeld();
    const stopped = site.gateway.stop();
    await until('the final GOAWAY', () => session.goaways.length === 2);
    assert.equal(session.goaways[1], 4);
    await assert.rejects(session.fetch('/'), { code: CODE.REQUEST_REJECTED });
    assert.equal(await site.connect().ended, CODE.CONNECTION_REFUSED);
    res.end(pattern(100000));
    assert.ok((await response).bytes.equals(pattern(100000)));
    assert.equal(await session.ended, CODE.NO_ERROR);
    assert.equal((await stopped).code, 0);
}));
