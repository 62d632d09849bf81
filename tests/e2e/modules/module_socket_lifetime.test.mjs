// Socket lifetime at the end of a request. tests/databases/lifetime.test.mjs has the same with real clients.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { Gateway, until } from '../lib/gateway.mjs';
import { callCase, caseModule, echo, startTcpServer } from '../lib/tcp_servers.mjs';

const SOURCE = caseModule({
    use: '({ port, name }) => ask((state[name] ??= open(port)))',
    hang: '({ name }) => ask(state[name]).then(() => new Promise(() => {}))',
    spin: 'async ({ name }) => { await ask(state[name]); for (;;); }',
    later: '({ port }, ctx) => { const socket = open(port); ctx.waitUntil(scheduler.wait(50).then(() => ask(socket)).then((reply) => events.push(reply))); }',
    events: '() => events',
}, `const events = [];
    const open = (port) => net.connect(port, "127.0.0.1").on("error", (error) => events.push(error.code));
    const ask = (socket) => (socket.write("ping"), once(socket, "data").then(String));`);

let gateway;
before(async () => {
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.put('namespace', { name: 'default', allowedSockets: ['127.0.0.1:*'] });
});
after(() => gateway?.remove());

async function serve(t, module, fields) {
    const server = await startTcpServer(echo);
    t.after(server.stop);
    await gateway.module(module, SOURCE, { moduleType: 'javascript', ...fields });
    await gateway.put('route', { name: module, paths: [`/${module}`], methods: ['POST'], modules: [module] });
    return { server, call: (what, name) => callCase(gateway, `/${module}`, what, { port: server.port, name }) };
}

const leaks = async () => (await gateway.admin('GET', '/api/v1/doctor')).json.data.filter(({ check }) => check === 'module_sockets_leaked');

test('a limit closes the sockets that the stopped request used last, and no others', async (t) => {
    const { server, call } = await serve(t, 'stopped', { limits: { cpu: '300ms', wall: '3s' } });
    const stop = async (what, name) => (await gateway.proxy('/stopped', { method: 'POST', body: JSON.stringify([what, { name }]) })).status;
    for (const name of 'abc') assert.equal(await call('use', name), 'ping');
    assert.equal(await stop('hang', 'a'), 504);
    await until('one is closed', () => server.open.size === 2);
    assert.deepEqual([await call('use', 'b'), await call('events')], ['ping', ['ECONNRESET']]);
    assert.equal(await stop('spin', 'c'), 503);
    await until('another is closed', () => server.open.size === 1);
});

test('in Workers mode, sockets close with their request, without an event', async (t) => {
    const { server, call } = await serve(t, 'worker', { workersMode: true });
    for (let i = 0; i < 12; i++) assert.equal(await call('use', i), 'ping');
    await call('later');
    await until('waitUntil() has used its socket', async () => (await call('events')).length > 0);
    await until('all are closed', () => server.open.size === 0);
    assert.deepEqual(await call('events'), ['ping']);
    assert.match((await call('use', 0)).message, /closed with the request that opened it/);
});

test('doctor reports sockets that pile up, but not those of a pool', async (t) => {
    const { call } = await serve(t, 'leaky');
    for (let i = 0; i < 24; i++) await call('use', `pooled ${i >> 1}`);
    assert.deepEqual(await leaks(), []);
    for (let i = 0; i < 11; i++) await call('use', i);
    assert.match(JSON.stringify(await leaks()), /module leaky left 10 sockets to 127\.0\.0\.1:\d+ open/);
});
