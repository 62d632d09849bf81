// The background of a module instance: shared connections, timers that outlive requests, and their end.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import test, { after, before } from 'node:test';
import { Gateway, until } from '../lib/gateway.mjs';
import { callCase, caseModule, echo, startTcpServer } from '../lib/tcp_servers.mjs';

// A client that pipelines lines over one connection, as Redis clients do.
const CLIENT = `
    const store = new AsyncLocalStorage(), waiting = [], fired = [];
    const client = (port) => (state.socket ??= net.connect(port, "127.0.0.1").setEncoding("utf8").on("data", (text) => {
        for (const line of text.split("\\n").slice(0, -1)) waiting.shift()(line);
    }));`;
const CASES = {
    ask: `({ port, id }) => store.run(id, async () => {
        const [line, inCallback] = await new Promise((done) => {
            waiting.push((line) => done([line, store.getStore() ?? null]));
            client(port).write(id + "\\n");
        });
        return [line, inCallback, store.getStore()];
    })`,
    // Each call is made by a request, and has a callback that would otherwise run as that request.
    callbacks: `({ port }) => store.run("secret", async () => {
        const socket = net.connect(port, "127.0.0.1"), seen = [], note = () => seen.push(store.getStore() ?? null);
        await once(socket, "connect");
        socket.write("x", note);
        await once(socket, "readable");
        await once(socket.on("data", note).resume(), "data");
        await once(socket.on("close", note).destroy(), "close");
        return seen;
    })`,
    later: `({ ms }) => store.run("secret", () => {
        setTimeout(() => fired.push(store.getStore() ?? "bare"), ms);
        globalThis.setTimeout(() => fired.push("global"), ms);
        clearTimeout(setTimeout(() => fired.push("cleared"), 0));
    })`,
    sleep: '({ ms }) => store.run("own", () => new Promise((done) => setTimeout(() => done([store.getStore(), fired]), ms)))',
    fired: '() => fired',
    post: '({ url, ms }) => void setTimeout(() => fetch(url), ms)',
    postNow: '({ url }) => new Promise((done) => setTimeout(() => done(void fetch(url).then(() => fired.push("posted")))))',
    readNow: `({ url, how }) => new Promise((done) => setTimeout(async () => {
        const response = await fetch(url);
        done();
        fired.push(await (how === "text" ? response.text() : textOf(response.body)).then((text) => how + text.length, String));
    }))`,
    forget: '() => { for (let i = 0; i < 90; i++) setTimeout(() => {}, 1e6); return "ok"; }',
    loop: '() => void setInterval(() => { for (;;); }, 200)',
    // Sends a line, and never gets its result.
    insert: '({ port }) => new Promise(() => net.connect(port, "127.0.0.1").write("insert"))',
    // The first version of the module leaves its function to the later ones.
    inherited: `({ port }) => textOf((globalThis.open ??= () => net.connect(port, "127.0.0.1"))().end("ping"))`,
    ticks: '() => state.ticks',
};

let gateway, server, http;
const calls = [];
const deploy = async (name, fields, topLevel = '', routes = [name]) => {
    await gateway.module(name, caseModule(CASES, CLIENT + topLevel), { moduleType: 'javascript', ...fields });
    for (const route of routes) await gateway.put('route', { name: route, paths: [`/${route}`], methods: ['POST'], modules: [name] });
};
const call = (route, name, args) => callCase(gateway, `/${route}`, name, { port: server.port, ...args });
const urlOf = (path) => `http://127.0.0.1:${http.address().port}${path}`;

before(async () => {
    server = await startTcpServer(echo);
    http = createServer((request, response) => calls.push({ path: request.url, response })).listen(0, '127.0.0.1');
    await once(http, 'listening');
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.put('namespace', { name: 'default', allowedSockets: [`127.0.0.1:${server.port}`] });
    await deploy('plain', { scope: 'namespace' }, '', ['a', 'b']);
    await deploy('timers', { background: true, limits: { cpu: '300ms' } }, 'state.ticks = 0; setInterval(() => state.ticks++, 10);');
});
after(async () => {
    await gateway?.remove();
    server?.stop();
    http?.close().closeAllConnections();
});

test('requests of two routes share one connection, whose callbacks see none of them', async () => {
    const ids = Array.from({ length: 40 }, (_, i) => `id${i}`);
    assert.deepEqual(await call('a', 'ask', { id: 'first' }), ['first', null, 'first']);
    assert.deepEqual(await Promise.all(ids.map((id, i) => call(i % 2 ? 'a' : 'b', 'ask', { id }))), ids.map((id) => [id, null, id]));
    assert.equal(server.accepted, 1);
    assert.deepEqual(await call('a', 'callbacks'), [null, null, null]);
});

test('a connection outlives the route that opened it, and ends with its instance', async () => {
    const { accepted } = server;
    await gateway.admin('DELETE', '/api/v1/route/a');
    assert.equal((await call('b', 'ask', { id: 'x' }))[0], 'x');
    assert.equal(server.accepted, accepted);
    assert.equal(await call('b', 'inherited'), 'ping');
    await deploy('plain', { scope: 'namespace' }, '// changed', ['b']);
    await until('it is closed', () => server.open.size === 0);
    assert.equal(await call('b', 'inherited'), 'ping');
});

test('timers outlive their request only with the field', async () => {
    await call('b', 'later', { ms: 200 });
    await call('timers', 'later', { ms: 200 });
    assert.deepEqual(await call('b', 'sleep', { ms: 250 }), ['own', []]);
    assert.deepEqual(await call('timers', 'sleep', { ms: 1 }), ['own', ['bare', 'global']]);
    assert.ok((await call('timers', 'ticks')) > 0);
});

test('a fetch of a timer is not cancelled by the end of its request', async () => {
    await call('timers', 'postNow', { url: urlOf('/now') });
    (await until('the fetch', () => calls.pop())).response.end();
    await until('its result', async () => (await call('timers', 'fired')).includes('posted'));
});

test('a body that a timer is reading is not cancelled by the end of its request', async () => {
    for (const how of ['text', 'stream']) {
        const ended = call('timers', 'readNow', { url: urlOf('/body'), how });
        const { response } = await until('the fetch', () => calls.pop());
        response.write('a');
        await ended;
        response.write('b'.repeat(100000));
        const before = (await call('timers', 'fired')).length;
        response.end('c');
        assert.equal(await until('its result', async () => (await call('timers', 'fired'))[before]), `${how}100002`);
    }
});

test('an endless loop in a timer ends the background, and the module starts over', async () => {
    await call('timers', 'ask', { id: 'x' });
    await call('timers', 'loop');
    await gateway.logged(/timers: \(background\) used more than its 300 ms of CPU time \(limit cpu\); its sockets and background timers are closed/);
    await until('the socket is closed', () => server.open.size === 0);
    await until('a new instance', async () => (await call('timers', 'fired')).length === 0);
    assert.equal((await call('timers', 'ask', { id: 'y' }))[0], 'y');
});

test('a request that may have written to a socket does not start over after a termination', async () => {
    await deploy('writer', { background: true, limits: { cpu: '300ms' } });
    const earlier = server.accepted;
    const waiting = gateway.proxy('/writer', { method: 'POST', body: JSON.stringify(['insert', { port: server.port }]) });
    await until('its connection', () => server.accepted > earlier);
    await call('writer', 'loop');
    assert.deepEqual([(await waiting).json.code, server.accepted - earlier], ['module_reloaded', 1]);
});

test('timers that requests forget do not fail later requests', async () => {
    for (let i = 0; i < 115; i++) assert.equal(await call('timers', 'forget'), 'ok');
    await gateway.logged('the limit "timers" was exceeded');
});

test('a worker that stops runs the timers that are soon due, and waits for their fetches', async () => {
    await deploy('timers', { background: true });
    await call('timers', 'post', { url: urlOf('/flush'), ms: 300 });
    const stopped = gateway.stop();
    const { path, response } = await until('the fetch', () => calls.pop());
    response.end();
    assert.equal(path, '/flush');
    await stopped;
    assert.deepEqual(gateway.exit, { code: 0, signal: null });
});
