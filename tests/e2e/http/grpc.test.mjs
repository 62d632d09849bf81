// gRPC through the gateway with the standard Node.js client and server, and gRPC-Web as browsers send it.
import assert from 'node:assert/strict';
import http2 from 'node:http2';
import test from 'node:test';
import * as grpc from '@grpc/grpc-js';
import { TestCa } from '../lib/certificates.mjs';
import { freePort, request, tlsPortOf, until, withGateway } from '../lib/gateway.mjs';

const ca = new TestCa();
const { certFile, keyFile } = ca.issue(['localhost']);
const text = { requestSerialize: (s) => Buffer.from(s), requestDeserialize: String, responseSerialize: (s) => Buffer.from(s), responseDeserialize: String };
const method = (name, requestStream, responseStream) => ({ path: `/test.Echo/${name}`, requestStream, responseStream, ...text });
const Echo = { say: method('Say', false, false), list: method('List', false, true), join: method('Join', true, false), chat: method('Chat', true, true) };
const Client = grpc.makeGenericClientConstructor(Echo, 'test.Echo');

class Upstream {
    constructor() {
        this.cancelled = [];
        this.server = new grpc.Server();
        this.server.addService(Echo, {
            say: (call, done) => {
                const [what] = call.request.split(' ');
                call.on('cancelled', () => this.cancelled.push(call.request));
                if (what === 'fail') done({ code: grpc.status.ABORTED, details: 'no – 100 %' });
                else if (what !== 'wait') done(null, `${call.metadata.get('x-word')}${call.request}`, new grpc.Metadata());
            },
            list: (call) => {
                call.on('cancelled', () => this.cancelled.push(call.request));
                if (call.request === 'first') call.write('first');
                else for (let i = 0; i < Number(call.request); i++) call.write(`${i}`.padStart(1000));
                if (call.request !== 'first') call.end();
            },
            join: (call, done) => {
                let all = '';
                call.on('data', (part) => (all += part));
                call.on('end', () => done(null, all));
            },
            chat: (call) => {
                call.on('data', (part) => call.write(part.toUpperCase()));
                call.on('end', () => call.end());
            },
        });
    }

    async start(credentials = grpc.ServerCredentials.createInsecure()) {
        this.port = await new Promise((done, fail) => this.server.bindAsync('127.0.0.1:0', credentials, (error, port) => (error ? fail(error) : done(port))));
        return this;
    }
}

async function withEcho(config, fn) {
    const upstream = await new Upstream().start();
    try {
        await withGateway({ workers: 1, ...config, proxy: { enable_h2c: true, tls: { port: 0, cert_file: certFile, key_file: keyFile }, ...config.proxy } }, async (gateway) => {
            gateway.tlsPort = await tlsPortOf(gateway);
            await gateway.put('service', { name: 'echo', urls: [`h2c://127.0.0.1:${upstream.port}`], retries: 0 });
            await gateway.put('route', { name: 'echo', paths: ['/test.Echo/**'], methods: ['POST'], service: 'echo' });
            const secure = grpc.credentials.createSsl(Buffer.from(ca.cert));
            const clients = [new Client(`localhost:${gateway.tlsPort}`, secure), new Client(`127.0.0.1:${gateway.proxyPort}`, grpc.credentials.createInsecure())];
            try {
                await fn({ gateway, upstream, clients });
            } finally {
                for (const client of clients) client.close();
            }
        });
    } finally {
        upstream.server.forceShutdown();
    }
}

const unary = (client, name, what, ...more) => new Promise((done, fail) => client[name](what, ...more, (error, response) => (error ? fail(error) : done(response))));

test('unary and streaming calls, with and without TLS', async () => {
    await withEcho({}, async ({ clients }) => {
        for (const client of clients) {
            assert.equal(await unary(client, 'say', 'hello'), 'hello');
            const metadata = new grpc.Metadata();
            metadata.set('x-word', 'oh-');
            assert.equal(await unary(client, 'say', 'hello', metadata), 'oh-hello');
            const large = 'x'.repeat(3 << 20);
            assert.equal(await unary(client, 'say', large), large);
            assert.deepEqual(await Promise.all(Array.from({ length: 50 }, (_, i) => unary(client, 'say', `${i}`))), Array.from({ length: 50 }, (_, i) => `${i}`));

            const listed = [];
            for await (const part of client.list('300')) listed.push(Number(part));
            assert.deepEqual(listed, Array.from({ length: 300 }, (_, i) => i));

            const joined = await new Promise((done, fail) => {
                const call = client.join((error, all) => (error ? fail(error) : done(all)));
                for (const part of ['a', 'b', 'c']) call.write(part);
                call.end();
            });
            assert.equal(joined, 'abc');

            const chat = client.chat();
            const replies = chat[Symbol.asyncIterator]();
            for (const part of ['one', 'two']) {
                chat.write(part);
                assert.equal((await replies.next()).value, part.toUpperCase());
            }
            chat.end();
            assert.equal((await replies.next()).done, true);
        }
    });
});

test('a TLS service needs no HTTP/2 setting', async () => {
    const { cert, key } = ca.issue(['localhost']);
    const upstream = await new Upstream().start(grpc.ServerCredentials.createSsl(null, [{ cert_chain: Buffer.from(cert), private_key: Buffer.from(key) }]));
    try {
        await withEcho({}, async ({ gateway, clients }) => {
            await gateway.put('service', { name: 'echo', urls: [`https://localhost:${upstream.port}`], tlsCa: ca.cert, retries: 0 });
            for (const client of clients) assert.equal(await unary(client, 'say', 'hello'), 'hello');
        });
    } finally {
        upstream.server.forceShutdown();
    }
});

test('errors, deadlines and cancelled calls', async () => {
    await withEcho({}, async ({ gateway, upstream, clients: [client] }) => {
        const fails = (promise, code, details) => assert.rejects(promise, (error) => {
            assert.equal(error.code, code, error.message);
            assert.match(error.details, details);
            return true;
        });
        await fails(unary(client, 'say', 'fail'), grpc.status.ABORTED, /^no – 100 %$/);
        await fails(unary(client, 'say', 'wait 1', { deadline: Date.now() + 2000 }), grpc.status.DEADLINE_EXCEEDED, /./);
        await until('the upstream knows', () => upstream.cancelled.includes('wait 1'));

        const call = client.list('first');
        await new Promise((done) => call.once('data', done));
        call.on('error', () => {});
        call.cancel();
        await until('the upstream knows', () => upstream.cancelled.includes('first'));

        // The gateway's own errors.
        await gateway.put('service', { name: 'gone', urls: [`h2c://127.0.0.1:${await freePort()}`], retries: 0 });
        await gateway.put('route', { name: 'gone', paths: ['/test.Gone/**'], methods: ['POST'], service: 'gone' });
        const other = (path) => new Promise((done, fail) => client.makeUnaryRequest(path, text.requestSerialize, text.responseDeserialize, 'x', (error, response) => (error ? fail(error) : done(response))));
        await fails(other('/test.Gone/Say'), grpc.status.UNAVAILABLE, /upstream/);
        await fails(other('/elsewhere'), grpc.status.UNIMPLEMENTED, /no route matches this path/);
        await gateway.put('route', { name: 'echo', paths: ['/test.Echo/**'], methods: ['POST'], service: 'echo', maxRequestBody: 10 });
        await fails(unary(client, 'say', 'too much of it'), grpc.status.RESOURCE_EXHAUSTED, /exceeds the route's size limit/);
    });
});

// A gRPC server would end the call at the same time and race with the gateway, so this upstream never responds.
async function withMute(fn) {
    const calls = [];
    const mute = http2.createServer().on('stream', (stream) => calls.push(stream.on('error', () => {})));
    await new Promise((done) => mute.listen(0, '127.0.0.1', done));
    try {
        await withEcho({}, async ({ gateway }) => {
            await gateway.put('service', { name: 'echo', urls: [`h2c://127.0.0.1:${mute.address().port}`], retries: 0 });
            await fn(gateway, calls);
        });
    } finally {
        mute.close();
    }
}

test('the gateway enforces a deadline that client and service ignore', () => withMute(async (gateway, calls) => {
    const frame = Buffer.concat([Buffer.from([0, 0, 0, 0, 4]), Buffer.from('wait')]);
    const got = await request(`${gateway.proxyUrl}/test.Echo/Say`, { method: 'POST', body: frame, headers: { 'Content-Type': 'application/grpc', 'grpc-timeout': '1S' } });
    assert.equal(got.status, 200);
    assert.equal(got.headers['grpc-status'], '4');
    assert.equal(got.headers['grpc-message'], 'request exceeded its grpc-timeout');
    assert.equal(got.headers['x-dgate-error-code'], 'deadline_exceeded');
    await until('the upstream knows', () => calls[0]?.rstCode === http2.constants.NGHTTP2_CANCEL);
}));

test('a call that is cancelled before its first message is cancelled at the service', () => withMute(async (gateway, calls) => {
    const secure = http2.connect(`https://localhost:${gateway.tlsPort}`, { ca: ca.cert });
    const clients = [secure, http2.connect(gateway.proxyUrl)];
    try {
        for (const [i, client] of clients.entries()) {
            const call = new AbortController();
            client.request({ ':method': 'POST', ':path': '/test.Echo/Join', 'content-type': 'application/grpc' }, { signal: call.signal }).on('error', () => {});
            await until('the call arrives', () => calls[i]);
            call.abort();
            await until('the upstream knows', () => calls[i].rstCode === http2.constants.NGHTTP2_CANCEL);
        }
    } finally {
        for (const client of clients) client.destroy();
    }
}));

test('streams may be idle for longer than other requests', async () => {
    const limits = { client_idle_timeout_ms: 300, upstream_idle_timeout_ms: 300, request_timeout_ms: 300, request_body_rate_min: 1000 };
    await withEcho({ limits }, async ({ clients }) => {
        for (const client of clients) {
            const chat = client.chat();
            const replies = chat[Symbol.asyncIterator]();
            chat.write('one');
            assert.equal((await replies.next()).value, 'ONE');
            await new Promise((done) => setTimeout(done, 1200)); // the idle time is under test
            chat.write('two');
            assert.equal((await replies.next()).value, 'TWO');
            chat.end();
        }
    });
});

// Frames of a gRPC-Web body: { data: [...], trailers }.
function frames(bytes) {
    const found = { data: [], trailers: undefined };
    for (let at = 0; at < bytes.length; ) {
        const n = bytes.readUInt32BE(at + 1);
        const content = bytes.subarray(at + 5, at + 5 + n).toString();
        if (bytes[at] === 0x80) found.trailers = Object.fromEntries(content.trim().split('\r\n').map((line) => line.split(/:\s*/)));
        else found.data.push(content);
        at += 5 + n;
    }
    return found;
}

test('gRPC-Web in binary and text mode, with CORS', async () => {
    await withEcho({}, async ({ gateway }) => {
        const origin = 'https://app.example';
        await gateway.put('route', { name: 'echo', paths: ['/test.Echo/**'], methods: ['POST'], service: 'echo', policies: { cors: { origins: [origin] } } });
        const frame = (what) => Buffer.concat([Buffer.from([0, 0, 0, 0, what.length]), Buffer.from(what)]);
        const post = (path, body, type) => request(`${gateway.proxyUrl}${path}`, { method: 'POST', body, headers: { 'Content-Type': type, 'X-Grpc-Web': '1', Origin: origin } });

        const plain = await post('/test.Echo/Say', frame('hello'), 'application/grpc-web+proto');
        assert.equal(plain.headers['content-type'], 'application/grpc-web+proto');
        assert.equal(plain.headers['access-control-allow-origin'], origin);
        assert.deepEqual(frames(plain.bytes), { data: ['hello'], trailers: { 'grpc-status': '0', 'grpc-message': 'OK' } });

        // Each part is base64-encoded separately, as browsers expect.
        const decode = (body) => Buffer.concat(body.match(/[^=]+=*/g).map((part) => Buffer.from(part, 'base64')));
        const listed = await post('/test.Echo/List', frame('3').toString('base64'), 'application/grpc-web-text');
        assert.match(listed.headers['content-type'], /^application\/grpc-web-text(\+proto)?$/);
        const { data, trailers } = frames(decode(listed.text));
        assert.deepEqual(data.map(Number), [0, 1, 2]);
        assert.equal(trailers['grpc-status'], '0');
        const chunks = `${frame('hello').subarray(0, 4).toString('base64')}${frame('hello').subarray(4).toString('base64')}`;
        assert.deepEqual(frames(decode((await post('/test.Echo/Say', chunks, 'application/grpc-web-text')).text)).data, ['hello']);

        for (const type of ['application/grpc-web', 'application/grpc-web-text']) {
            const read = (got) => frames(type.endsWith('text') ? decode(got.text) : got.bytes).trailers;
            const body = type.endsWith('text') ? frame('fail').toString('base64') : frame('fail');
            assert.equal(read(await post('/test.Echo/Say', body, type))['grpc-status'], '10');
            const missing = await post('/elsewhere', body, type);
            assert.equal(missing.status, 200);
            assert.deepEqual(read(missing), { 'grpc-status': '12', 'grpc-message': 'no route matches this path', 'x-dgate-error-code': 'no_route' });
        }
        const broken = await post('/test.Echo/Say', '####', 'application/grpc-web-text');
        assert.equal(frames(decode(broken.text)).trailers['grpc-status'], '13');
        const cut = await post('/test.Echo/Say', frame('hello').toString('base64').slice(0, -2), 'application/grpc-web-text');
        assert.equal(frames(decode(cut.text)).trailers['grpc-status'], '13');
    });
});

test('modules see gRPC calls as ordinary requests', async () => {
    await withEcho({}, async ({ gateway, clients: [client] }) => {
        await gateway.module('guard', `export const requestModifier = (ctx: any) => { if (ctx.request().headers.get('x-word') === 'no') throw new Error('not you'); ctx.request().headers.set('x-word', 'module:'); };
            export const responseModifier = (ctx: any) => { ctx.upstream().headers.set('x-seen', 'yes'); };`);
        await gateway.put('route', { name: 'echo', paths: ['/test.Echo/**'], methods: ['POST'], service: 'echo', modules: ['guard'] });
        assert.equal(await unary(client, 'say', 'hello'), 'module:hello');
        const metadata = new grpc.Metadata();
        metadata.set('x-word', 'no');
        await assert.rejects(unary(client, 'say', 'hello', metadata), (error) => error.code === grpc.status.UNKNOWN);
        const call = client.list('2');
        const seen = new Promise((done) => call.once('metadata', (got) => done(got.get('x-seen')[0])));
        const parts = [];
        for await (const part of call) parts.push(Number(part));
        assert.deepEqual(parts, [0, 1]);
        assert.equal(await seen, 'yes');

        // A body that a module streams keeps its trailers.
        await gateway.module('stream', 'export const responseModifier = (ctx: any) => { ctx.upstream().setBody(ctx.upstream().body); };');
        await gateway.put('route', { name: 'echo', paths: ['/test.Echo/**'], methods: ['POST'], service: 'echo', modules: ['stream'] });
        assert.equal(await unary(client, 'say', 'hello'), 'hello');
    });
});
