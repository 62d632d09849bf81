// WebSockets from modules to servers: watchMessages(), fetch() and new WebSocket().
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { octets } from '../lib/body_ways.mjs';
import { Gateway, request, until } from '../lib/gateway.mjs';
import { connect, startEchoServer } from '../lib/websockets.mjs';

let gateway;
let server;

before(async () => {
    server = await startEchoServer();
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.put('service', { name: 'up', urls: [server.url] });
});

after(async () => {
    server.stop();
    await gateway.remove();
});

async function serve(name, sources, route = { service: 'up' }, module = {}) {
    const modules = [sources].flat().map((_, i) => `${name}${i}`);
    for (const [i, source] of [sources].flat().entries()) await gateway.module(modules[i], `const UP = "${server.url}";\n${source}`, module);
    await gateway.put('route', { name, paths: [`/${name}/**`], methods: ['GET'], modules, ...route });
}

const watching = (options, before = '') => `export async function responseModifier(ctx) { ${before} ctx.upstream().watchMessages(${options}); }`;
const program = (body) => `export default { async fetch(request, env, ctx) { ${body} } };`;
const open = (path, protocols) => connect(`ws://127.0.0.1:${gateway.proxyPort}${path}`, protocols);
const get = (path) => request(`http://127.0.0.1:${gateway.proxyPort}${path}`);
const logged = (text) => until(`the log has ${text}`, () => gateway.log.includes(text));

test('watchMessages() passes, changes, drops and answers messages, in order', async () => {
    await serve('watch', watching(`{
        fromClient(data, { client }) {
            if (data === "drop") return null;
            if (data === "local") return client.send("answered"), null;
            if (data === "leave") return client.close(1008, "no"), null;
            if (data === "slow") return new Promise((done) => setTimeout(done, 30, "slower"));
            if (data === "throw") throw new Error("broken guard");
            if (data === "false") return false;
        },
        fromUpstream: (data) => (typeof data === "string" ? data.toUpperCase() : undefined),
    }`));
    const socket = await open('/watch/a', ['chat']);
    assert.deepEqual([socket.protocol, socket.extensions], ['chat', '']);
    assert.equal(await socket.ask('local'), 'answered');
    for (const text of ['drop', 'slow', 'fast']) socket.send(text);
    assert.deepEqual([await socket.next(), await socket.next()], ['SLOWER', 'FAST']);
    assert.ok((await socket.ask(octets(2 << 20))).equals(octets(2 << 20)));
    socket.send('leave');
    assert.deepEqual([await socket.closed, await server.sockets.get('/watch/a').closed], [[1008, 'no'], [1008, 'no']]);
    assert.equal((await get('/watch/plain')).status, 404);
    await assert.rejects(open('/watch/deny'), /401/);

    for (const [text, line] of [['throw', 'broken guard'], ['false', 'expected a string, bytes, null or undefined']]) {
        const failing = await open(`/watch/${text}`);
        failing.send(text);
        failing.send('after');
        await assert.rejects(failing.next(), /closed with 1011/);
        assert.equal((await server.sockets.get(`/watch/${text}`).closed)[0], 1011);
        await logged(line);
    }
});

test('each side learns how the other has ended', async () => {
    const endings = [
        [(client) => client.close(4000, 'bye'), 'upstream', [4000, 'bye']],
        [(client) => client.terminate(), 'upstream', [1001, '']],
        [(_, upstream) => upstream.close(), 'client', [1005, '']],
        [(_, upstream) => upstream.terminate(), 'client', [1014, '']],
    ];
    for (const [i, [end, side, expected]] of endings.entries()) {
        const client = await open(`/watch/${i}`);
        const upstream = server.sockets.get(`/watch/${i}`);
        end(client, upstream);
        assert.deepEqual(await { client, upstream }[side].closed, expected);
    }
});

test('a client that does not read slows the upstream down', async () => {
    const socket = await open('/watch/eager');
    const upstream = server.sockets.get('/watch/eager');
    const message = octets(256 << 10);
    socket.pause();
    for (let i = 0; i < 128; i++) upstream.send(message);
    let last = -1;
    await until('the gateway stops reading', () => last === (last = upstream.bufferedAmount), 15000, 100);
    socket.resume();
    for (let i = 0; i < 128; i++) assert.equal((await socket.next()).length, message.length);
    socket.close();
});

test("a chain sees messages in the route's order, and none before all its modules have run", async () => {
    const tagging = (tag, before) => watching(`{ fromClient: (m) => m + " ${tag}", fromUpstream: (m) => m + " ${tag.toUpperCase()}" }`, before);
    await serve('chain', [tagging('a', 'await fetch(UP + "/wait");'), tagging('b')]);
    const opening = open('/chain/a');
    (await until('the upstream has it', () => server.sockets.get('/chain/a'), 15000, 1)).send('first');
    const socket = await opening;
    assert.deepEqual([await socket.next(), await socket.ask('m')], ['first B A', 'm a b B A']);
    socket.close();
});

test('a retry watches the new connection', async () => {
    await serve('again', watching('{ fromClient: (m) => m + "!" }').replace(/}$/, 'if (!ctx.get("once")) { ctx.set("once", true); ctx.retry(); } }'));
    const socket = await open('/again/a');
    assert.equal(await socket.ask('m'), 'm!');
    socket.close();
});

for (const [name, service] of Object.entries({ maxConcurrent: { maxConcurrent: 1 }, least_conn: { balance: 'least_conn' } })) {
    test(`a retry after watchMessages() releases the count of ${name}`, async () => {
        await gateway.put('service', { name, urls: [server.url, `${server.url}/other`], ...service });
        await serve(name, watching('{ fromClient: (m) => m + "!" }').replace(/}$/, 'if (!ctx.get("once")) { ctx.set("once", true); ctx.retry(); } }'), { service: name });
        const socket = await open(`/${name}/a`);
        assert.equal(await socket.ask('m'), 'm!');
        if (service.maxConcurrent) await assert.rejects(open(`/${name}/b`), /503/);
        socket.close();
        await until('nothing is counted', async () => !/"active":[1-9]/.test((await gateway.admin('GET', '/api/v1/service-health')).text));
        (await until('it admits the next connection', () => open(`/${name}/c`))).close();
    });
}

test('an errorHandler can return a pair after watchMessages()', async () => {
    await serve('rescue', watching('{ fromClient: (m) => m + "!" }').replace(/}$/, 'throw new Error("broken"); }') + `
        export function errorHandler(ctx, error) {
            const [client, socket] = Object.values(new WebSocketPair());
            socket.accept();
            socket.addEventListener("message", (e) => socket.send(e.data + " " + error.code));
            return new Response(null, { status: 101, webSocket: client });
        }`);
    const socket = await open('/rescue/a');
    assert.equal((await server.sockets.get('/rescue/a').closed)[0], 1001);
    assert.equal(await socket.ask('m'), 'm response_modifier_failed');
    socket.close();
});

test('a misspelled callback and a promise that never settles fail closed', async () => {
    await serve('typo', watching('{ fromclient() {} }'));
    await assert.rejects(open('/typo/a'), /502/);
    await serve('stuck', watching('{ fromClient: () => new Promise(() => {}) }'), undefined, { limits: { wall: '500ms' } });
    const socket = await open('/stuck/a');
    await assert.rejects(socket.ask('m'), /closed with 1011 module timed out/);
});

test('a program that only changes headers keeps the tunnel, with its compression', async () => {
    await serve('tunnel', program('const response = new Response(null, await fetch(request)); response.headers.set("x-seen", "1"); return response;'));
    const socket = await open('/tunnel/a');
    assert.deepEqual([socket.headers['x-seen'], socket.extensions, await socket.ask('m')], ['1', 'permessage-deflate', 'm']);
    socket.close();
});

test("a program accepts its service's socket, as in Workers", async () => {
    await serve('between', program(`
        const upstream = (await fetch(request)).webSocket;
        upstream.accept();
        upstream.send("login");
        const greeting = await new Promise((done) => upstream.addEventListener("message", (e) => done(e.data), { once: true }));
        if (request.url.endsWith("/json")) return Response.json({ greeting });
        const [client, socket] = new WebSocketPair();
        socket.accept();
        socket.send(greeting);
        socket.onmessage = (e) => upstream.send("<" + e.data);
        upstream.onmessage = (e) => socket.send(e.data + ">");
        socket.onclose = (e) => upstream.close(e.code, e.reason);
        return new Response(null, { status: 101, webSocket: client });`));
    const socket = await open('/between/a');
    assert.deepEqual([await socket.next(), await socket.ask('m')], ['login', '<m>']);
    socket.close(4002, 'done');
    assert.deepEqual(await server.sockets.get('/between/a').closed, [4002, 'done']);
    await assert.rejects(open('/between/json'), /200 {"greeting":"login"}/);
    assert.equal((await server.sockets.get('/between/json').closed)[0], 1001);
});

test('the response of fetch() joins the client to another server', async () => {
    await serve('join', program('return fetch(UP + new URL(request.url).pathname, request);'), {});
    const socket = await open('/join/a', ['chat']);
    assert.deepEqual([socket.protocol, await socket.ask('m')], ['chat', 'm']);
    server.sockets.get('/join/a').close(4003);
    assert.equal((await socket.closed)[0], 4003);
    await assert.rejects(open('/join/deny'), /401/);
});

test('new WebSocket() connects, reports failures, and ends with its request', async () => {
    await serve('client', program(`
        const path = new URL(request.url).pathname;
        const socket = new WebSocket(UP.replace("http", "ws") + path, { protocols: ["p"], headers: { "x-key": "k" } });
        const events = [socket.readyState];
        socket.binaryType = "blob";
        await new Promise((done) => {
            socket.onopen = () => { events.push(socket.protocol); socket.send(new Blob(["bytes"])); };
            socket.onmessage = async (e) => done(events.push(await e.data.text()));
            socket.onerror = (e) => events.push(e.message.replace(/.*: /, ""));
            socket.onclose = (e) => done(events.push(e.code));
        });
        return Response.json(events);`), {});
    assert.deepEqual((await get('/client/a')).json, [0, 'p', 'bytes']);
    const peer = server.sockets.get('/client/a');
    assert.deepEqual([peer.headers['x-key'], await peer.closed], ['k', [1001, '']]);
    assert.deepEqual((await get('/client/deny')).json, [0, 'the server responded with status 401, not 101', 1006]);
});

test('the limit fetches starts over with each message', async () => {
    await serve('fetches', watching('{ fromClient: async () => String((await fetch(UP)).status) }'), undefined, { limits: { fetches: 1 } });
    const socket = await open('/fetches/a');
    for (let i = 0; i < 3; i++) assert.equal(await socket.ask('m'), '404');
    socket.close();
});

test('a socket of a background timer lasts as long as the module instance', async () => {
    const source = (version) => `let last = "none";
        setTimeout(() => { new WebSocket(UP + "/feed/${version}").onmessage = (e) => (last = e.data); }, 0);
        ${program('return new Response(last);')}`;
    await serve('feed', source(1), {}, { background: true });
    await get('/feed/a');
    const peer = await until('it has connected', () => server.sockets.get('/feed/1'));
    peer.send('price');
    await until('the module has it', async () => (await get('/feed/a')).text === 'price');
    await serve('feed', source(2), {}, { background: true });
    await get('/feed/a');
    assert.equal((await peer.closed)[0], 1001);
});
