// WebSockets that modules serve: WebSocketPair, the protocol, limits and restarts.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http2 from 'node:http2';
import net from 'node:net';
import test, { after, before } from 'node:test';
import { WebSocket } from 'ws';
import { octets } from '../lib/body_ways.mjs';
import { TestCa } from '../lib/certificates.mjs';
import { Gateway, request, tlsPortOf, until, withGateway } from '../lib/gateway.mjs';
import { connect, exchangeFrames, frame, handshake, reading } from '../lib/websockets.mjs';

let gateway;

before(async () => {
    const { certFile, keyFile } = new TestCa().issue(['127.0.0.1']);
    gateway = await new Gateway({ workers: 1, proxy: { enable_h2c: true, tls: { port: 0, cert_file: certFile, key_file: keyFile } } }).start();
    await serve('echo', ECHO);
});

after(() => gateway.remove());

// body has the accepted socket as "socket". note() logs a line.
const program = (body) => `
    const sockets = new Set();
    export default { async fetch(request, env, ctx) {
        const [client, socket] = Object.values(new WebSocketPair());
        const note = (...what) => console.log(new URL(request.url).pathname, ...what);
        const headers = {};
        socket.accept();
        ${body}
        return new Response(null, { status: 101, webSocket: client, headers });
    } };`;

const ECHO = `
    const offered = request.headers.get("sec-websocket-protocol");
    if (offered) headers["sec-websocket-protocol"] = offered.split(",")[0];
    socket.addEventListener("message", (e) => socket.send(e.data));
    socket.addEventListener("close", (e) => note("closed", e.code, e.reason, e.wasClean));`;

async function serve(name, body, { module, route, on = gateway } = {}) {
    await on.module(name, program(body), module);
    await on.put('route', { name, paths: [`/${name}/**`], methods: ['GET'], modules: [name], ...route });
}

const open = (path, protocols, on = gateway) => connect(`ws://127.0.0.1:${on.proxyPort}${path}`, protocols);
const logged = (text) => until(`the log has ${text}`, () => gateway.log.includes(text));
const metric = async (series) => Number((await gateway.admin('GET', '/metrics')).text.split('\n').find((line) => line.startsWith(`${series} `)).split(' ')[1]);
const closeFrame = (code, reason = '') => frame(0x88, Buffer.concat([Buffer.from([code >> 8, code]), Buffer.from(reason)]));

test('text and binary messages of any size, with a subprotocol and without compression', async () => {
    const socket = await open('/echo/a', ['chat', 'other']);
    assert.deepEqual([socket.protocol, socket.extensions], ['chat', '']);
    for (const text of ['', 'hello', '\ufeffκόσμε 😀\0', 'x'.repeat(125), 'x'.repeat(126), 'é'.repeat(40000)]) assert.equal(await socket.ask(text), text);
    for (const size of [0, 65535, 65536, 1 << 20]) assert.ok((await socket.ask(octets(size))).equals(octets(size)));
    for (let i = 0; i < 2000; i++) socket.send(`${i}`);
    for (let i = 0; i < 2000; i++) assert.equal(await socket.next(), `${i}`);
    socket.close(4000, 'bye');
    assert.deepEqual(await socket.closed, [4000, 'bye']);
    await logged('/echo/a closed 4000 bye true');
    await until('the messages are counted', async () => (await metric('dgate_module_websocket_messages_total{direction="received"}')) === 2010);
});

test('over TLS and over HTTP/2', async () => {
    const secure = await connect(`wss://127.0.0.1:${await tlsPortOf(gateway)}/echo/tls`, [], { rejectUnauthorized: false });
    const session = http2.connect(`http://127.0.0.1:${gateway.proxyPort}`);
    await once(session, 'remoteSettings');
    const stream = session.request({ ':method': 'CONNECT', ':protocol': 'websocket', ':path': '/echo/h2', 'sec-websocket-version': '13' });
    assert.equal((await once(stream, 'response'))[0][':status'], 200);
    const multiplexed = reading(new WebSocket(null, undefined, { closeTimeout: 30000 }));
    multiplexed._isServer = false; // without an address it acts as a server
    multiplexed.setSocket(stream, Buffer.alloc(0), { allowSynchronousEvents: true, maxPayload: 1 << 24 });
    for (const socket of [secure, multiplexed]) {
        assert.ok((await socket.ask(octets(1 << 20))).equals(octets(1 << 20)));
        socket.close(1000);
        assert.equal((await socket.closed)[0], 1000);
    }
    session.close();
});

test('a trace shows the messages and the close code', async () => {
    const { id } = (await gateway.admin('POST', '/api/v1/traces', { count: 1 })).json.data;
    const socket = await open('/echo/traced');
    await socket.ask('a');
    socket.close(4000);
    const { steps } = await until('it is recorded', async () => (await gateway.admin('GET', `/api/v1/traces/${id}`)).json.data.requests[0]);
    assert.deepEqual([steps.at(-1).status, steps.at(-1).detail], [101, 'WebSocket messages: 1 received, 1 sent; the client closed with 4000']);
});

test('fragments, control frames, UTF-8 and close codes', async () => {
    const bye = closeFrame(1000);
    const cases = {
        'a ping between fragments': [[frame(0x01, 'a'), frame(0x89, 'p'), frame(0x00), frame(0x80, 'b'), bye], 'pong p', 'text ab', 'close 1000'],
        'a character in three fragments': [[frame(0x01, [0xe2]), frame(0x00, [0x82]), frame(0x80, [0xac]), bye], 'text €', 'close 1000'],
        'an unsolicited pong': [[frame(0x8a, 'p'), frame(0x82, 'b'), bye], 'binary b', 'close 1000'],
        'frames after the close': [[bye, frame(0x81, 'a'), frame(0x89, 'p')], 'close 1000'],
        'an empty close': [[frame(0x88)], 'close empty'],
        'a message before an error': [[frame(0x81, 'a'), frame(0xc1, 'b'), frame(0x89)], 'text a', 'close 1002'],
        'no mask': [[Buffer.from([0x81, 0])], 'close 1002'],
        'a reserved opcode': [[frame(0x83)], 'close 1002'],
        'a reserved control opcode': [[frame(0x8b)], 'close 1002'],
        'a long ping': [[frame(0x89, 'x'.repeat(126))], 'close 1002'],
        'a fragmented ping': [[frame(0x09), frame(0x80)], 'close 1002'],
        'a continuation of nothing': [[frame(0x80, 'a')], 'close 1002'],
        'a message within a message': [[frame(0x01, 'a'), frame(0x81, 'b')], 'close 1002'],
        'a close of one byte': [[frame(0x88, 'x')], 'close 1002'],
        'a surrogate in an unfinished message': [[frame(0x01, [0xed, 0xa0, 0x80, 0x61])], 'close 1007'],
        'a cut character': [[frame(0x81, [0x61, 0xc3])], 'close 1007'],
        'a reason that is not UTF-8': [[closeFrame(1000, [0xff])], 'close 1007'],
        'a length of 2^63': [[Buffer.from([0x82, 0xff, 0x80, 0, 0, 0, 0, 0, 0, 0, 1, 2, 3, 4])], 'close 1009'],
    };
    for (const code of [0, 999, 1004, 1005, 1006, 1015, 2999, 5000]) cases[`the code ${code}`] = [[closeFrame(code)], 'close 1002'];
    for (const code of [1001, 1007, 1014, 3000, 4999]) cases[`the code ${code}`] = [[closeFrame(code)], `close ${code}`];
    for (const [name, [bytes, ...expected]] of Object.entries(cases))
        assert.deepEqual(await exchangeFrames(gateway.proxyPort, '/echo/raw', bytes), expected, name);
});

test('an invalid handshake gets 400', async () => {
    const headers = { connection: 'upgrade', upgrade: 'websocket', 'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==', 'sec-websocket-version': '13' };
    for (const given of [{}, { ...headers, 'sec-websocket-version': '8' }, { ...headers, 'sec-websocket-key': 'short' }]) {
        const response = await request(`http://127.0.0.1:${gateway.proxyPort}/echo/plain`, { headers: given });
        assert.deepEqual([response.status, response.json.code, response.headers['sec-websocket-version']], [400, 'invalid_websocket_handshake', '13']);
    }
    await logged('/echo/plain closed 1006');
});

test('messages and a close before the response arrive in order, after the policies and headers', async () => {
    await serve('early', 'headers["set-cookie"] = "a=1"; socket.send("one"); socket.send(new Uint8Array([1, 2, 3]).subarray(1)); socket.close(4001, "é".repeat(100));', {
        route: { policies: { headers: { response: { set: { 'x-policy': 'yes' } } } } },
    });
    const socket = await open('/early/a');
    assert.deepEqual([socket.headers['set-cookie'], socket.headers['x-policy']], [['a=1'], 'yes']);
    assert.deepEqual([await socket.next(), [...(await socket.next())], await socket.closed], ['one', [2, 3], [4001, 'é'.repeat(61)]]);
});

test('other requests can send, and async listeners finish after a disconnect', async () => {
    await serve('room', `
        sockets.add(socket);
        socket.onmessage = (e) => sockets.forEach((s) => s.send(e.data));
        socket.onclose = async (e) => {
            sockets.delete(socket);
            await new Promise((done) => setTimeout(done, 20));
            sockets.forEach((s) => s.send("left " + e.code));
        };`);
    const [a, b] = [await open('/room/a'), await open('/room/b')];
    assert.deepEqual([await a.ask('hi'), await b.next()], ['hi', 'hi']);
    a.terminate();
    assert.equal(await b.next(), 'left 1006');
    const raw = net.connect(gateway.proxyPort, '127.0.0.1');
    raw.write(handshake('/room/c'));
    await once(raw, 'data');
    raw.resetAndDestroy();
    assert.equal(await b.next(), 'left 1006');
    (await open('/room/d')).close(1000);
    assert.equal(await b.next(), 'left 1000');
    b.close();
});

test('a socket closes if its client has left before the response', async () => {
    await serve('late', `${ECHO}
        note("waits");
        await new Promise((done) => request.signal.addEventListener("abort", done));`);
    const client = net.connect(gateway.proxyPort, '127.0.0.1');
    client.write(handshake('/late/a'));
    await logged('/late/a waits');
    client.resetAndDestroy();
    await logged('/late/a closed 1006');
});

test('a closed pair leaves its topics, and the returned end cannot subscribe', async () => {
    const subscribing = (body) => `import { subscribe } from "dgate/pubsub"; ${program(body)}`;
    await gateway.module('topics', subscribing(`
        for (let i = 0; i < 20; i++) {
            const [, end] = Object.values(new WebSocketPair());
            end.accept();
            subscribe(end, "t");
            end.close();
        }
        subscribe(request.url.endsWith("wrong") ? client : socket, "t");`));
    await gateway.put('route', { name: 'topics', paths: ['/topics/**'], modules: ['topics'] });
    (await open('/topics/right')).close();
    await assert.rejects(open('/topics/wrong'), /500/);
    await logged('subscribe the other end of the pair');
});

test('a pair works within a module, and misuse has clear errors', async () => {
    await serve('local', `
        const errors = [];
        const attempt = (f) => { try { f(); } catch (error) { errors.push(error.message); } };
        attempt(() => client.send("x"));
        attempt(() => socket.close(1004));
        attempt(() => new Response(null, { status: 101 }));
        attempt(() => new Response(null, { webSocket: client }));
        attempt(() => new Response(null, { status: 101, webSocket: {} }));
        client.accept();
        socket.send("hi");
        socket.close(3000);
        attempt(() => socket.send("late"));
        const events = [];
        await new Promise((done) => { client.onmessage = (e) => events.push(e.data); client.onclose = (e) => done(events.push(e.code, e instanceof CloseEvent)); });
        return Response.json({ events, errors });`);
    assert.deepEqual((await request(`http://127.0.0.1:${gateway.proxyPort}/local/a`)).json, {
        events: ['hi', 3000, true],
        errors: [
            'call accept() before send()',
            '1004 is not a close code: expected 1000 to 1003, 1007 to 1014, or 3000 to 4999',
            '101 is not a status from 200 to 599: a 101 needs the option webSocket',
            'a response with a WebSocket must have status 101',
            'webSocket must be a WebSocket',
            'send() is not available after close()',
        ],
    });
});

test('the limit body bounds messages and the send queue', async () => {
    await serve('small', `${ECHO}
        socket.onerror = (e) => note("error", e.message);
        socket.onmessage = (e) => {
            if (e.data === "large") socket.send("x".repeat(65537));
            if (e.data === "flood") setInterval(() => { for (let i = 0; i < 20; i++) socket.send(new Uint8Array(60000)); }, 1);
        };`, { module: { limits: { body: 65536 } } });
    const socket = await open('/small/size');
    assert.equal((await socket.ask(octets(65536))).length, 65536);
    await socket.ask('large');
    await logged('a message may have at most 65536 bytes (limit body)');
    socket.send(octets(65537));
    assert.deepEqual(await socket.closed, [1009, 'the message is too large']);
    await logged('/small/size error the message is too large');

    const slow = await open('/small/slow');
    slow.pause();
    slow.send('flood');
    await logged('/small/slow closed 1013');
    slow.resume();
    assert.equal((await slow.closed)[0], 1013);
});

test('a client that sends faster than it reads is slowed down, not disconnected', async () => {
    const socket = await open('/echo/eager');
    const message = octets(256 << 10);
    socket.pause();
    for (let i = 0; i < 128; i++) socket.send(message);
    let last = -1;
    await until('the gateway stops reading', () => last === (last = socket.bufferedAmount), 15000, 100);
    socket.resume();
    for (let i = 0; i < 128; i++) assert.equal((await socket.next()).length, message.length);
    socket.close();
});

test('the CPU limit applies to each message, and ends the instance', async () => {
    await serve('spin', 'socket.onmessage = (e) => { for (const end = Date.now() + Number(e.data); Date.now() < end; ); socket.send("done"); };', { module: { limits: { cpu: '50ms' } } });
    const [socket, other] = [await open('/spin/a'), await open('/spin/b')];
    for (let i = 0; i < 30; i++) socket.send('5');
    for (let i = 0; i < 30; i++) assert.equal(await socket.next(), 'done');
    socket.send('Infinity');
    assert.deepEqual(await socket.closed, [1011, 'module exceeded its CPU time limit']);
    assert.equal((await other.closed)[0], 1012);
    const next = await open('/spin/c');
    assert.equal(await next.ask('0'), 'done');
    next.close();
});

test('a new version of the module closes its sockets with 1012, and no others', async () => {
    await serve('old', ECHO);
    const [old, other] = [await open('/old/a'), await open('/echo/other')];
    await gateway.module('old', program(`${ECHO} /* changed */ socket.send("new");`));
    assert.deepEqual(await old.closed, [1012, 'restarting']);
    assert.equal(await other.ask('here'), 'here');
    other.close();
});

test('limits.module_websockets, the idle timeout, a reload and a shutdown', () =>
    withGateway({ workers: 1, limits: { module_websockets: 2, tunnel_idle_timeout_ms: 300 } }, async (own) => {
        await serve('idle', ECHO, { on: own });
        await own.put('service', { name: 'unused', urls: [`http://127.0.0.1:${gateway.proxyPort}`] });
        await serve('long', ECHO, { on: own, route: { service: 'unused', idleTimeout: '1h' } });
        const [first, second] = [await open('/long/a', [], own), await open('/long/b', [], own)];
        await assert.rejects(open('/long/c', [], own), /503 .*too many WebSockets/);
        second.close();
        await second.closed;
        assert.deepEqual(await (await open('/idle/a', [], own)).closed, [1001, 'idle timeout']);
        process.kill(own.supervisorPid, 'SIGUSR2');
        assert.deepEqual(await first.closed, [1012, 'restarting']);
        const last = await open('/long/d', [], own);
        await own.stop();
        assert.equal((await last.closed)[0], 1012);
    }));
