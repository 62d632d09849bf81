// Which destinations the sockets of modules reach, who decides that, and how many a namespace may have.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { settled, withServers } from '../lib/cluster.mjs';
import { dgate, startDev } from '../lib/dgate.mjs';
import { freePort, until, withGateway } from '../lib/gateway.mjs';
import { LISTENER_PORTS } from '../lib/listeners.mjs';
import { writeFiles } from '../lib/npm_project.mjs';
import { callCase, caseModule, echo, PING, startTcpServer } from '../lib/tcp_servers.mjs';
import { Teams } from '../lib/teams.mjs';

const SOURCE = caseModule({
    ping: PING,
    hold: `async ({ port, keepAlive }) => {
        const socket = net.connect({ port, host: "127.0.0.1", keepAlive }).on("error", (error) => (state.error = error.message));
        await once(socket, "connect");
        return "open";
    }`,
    error: '() => state.error ?? null',
    lookup: '({ host }) => dns.promises.lookup(host, 4)',
});
const NOT_ALLOWED = /EACCES .* a global admin can add it to allowedSockets/;
const CLOSED = /EACCES .* (closed to sockets|admin API of this gateway)/;

let server, teams;
const allow = (...allowedSockets) => teams.ok('root', 'PUT', 'namespace/a', { allowedSockets });
const call = (ns, name, args) => callCase(teams.gateway, '/', name, { port: server.port, ...args }, { headers: { Host: `${ns}.example` } });
const ROUTE = { name: 'cases', paths: ['/'], methods: ['POST'], modules: ['cases'] };

before(async () => {
    server = await startTcpServer(echo);
    teams = await Teams.start({ owner: { a: 'admin' } }, {
        limits: { module_sockets: 3, module_socket_idle_ms: 1000 },
        proxy: { listener_ports: LISTENER_PORTS, trusted_proxies: ['127.0.0.1'], allowed_sockets: [`b:localhost:${server.port}`] },
        admin: { allow_modules: true },
    });
    for (const ns of ['a', 'b']) {
        await teams.addNamespace(ns);
        await teams.ok('root', 'PUT', `module/${ns}/cases`, { payloadRaw: SOURCE, moduleType: 'javascript' });
        await teams.ok('root', 'PUT', `route/${ns}/cases`, ROUTE);
    }
});
after(async () => {
    await teams?.remove();
    server?.stop();
});

test('nothing is allowed by default, and only a global admin allows something', async () => {
    assert.match((await call('a', 'ping')).message, NOT_ALLOWED);
    assert.match((await call('a', 'lookup', { host: 'localhost' })).message, NOT_ALLOWED);
    assert.match(await teams.forbidden('owner', 'PUT', 'namespace/a', { allowedSockets: ['*:*'] }), /change allowedSockets/);
    await teams.forbidden('owner', 'PATCH', 'namespace/a', { allowedSockets: ['*:*'] });
    assert.match((await teams.call('root', 'PUT', 'namespace/a', { allowedSockets: ['localhost'] })).text, /allowedSockets\[0\].*must be HOST:PORT/);
    assert.equal(server.accepted, 0);
    await allow(`127.0.0.1:${server.port}`);
    await teams.ok('owner', 'PUT', 'namespace/a', { tags: ['kept'] });
    assert.equal(await call('a', 'ping'), 'ping');
});

test('a range applies to the resolved address, and a name to the name', async () => {
    await allow('127.0.0.1/32:*');
    assert.equal(await call('a', 'ping', { host: 'localhost' }), 'ping');
    await allow('127.0.0.2/32:*');
    assert.match((await call('a', 'ping', { host: 'localhost' })).message, NOT_ALLOWED);
    assert.equal(await call('b', 'ping', { host: 'localhost' }), 'ping');
    assert.match((await call('b', 'ping')).message, NOT_ALLOWED);
});

test('the admin API and listeners with the PROXY protocol stay closed', async () => {
    const port = await freePort();
    await allow('*:*');
    await teams.ok('root', 'PUT', 'listener/front', { port, namespaces: ['a'], proxyProtocol: 'on', trustedProxies: ['127.0.0.1'] });
    for (const host of ['127.0.0.1', '::ffff:127.0.0.1', 'localhost'])
        for (const closed of [teams.gateway.adminPort, port]) assert.match((await call('a', 'ping', { host, port: closed })).message, CLOSED);
});

test('a namespace has a limit of its own, and withdrawing a destination closes its sockets', async () => {
    for (let i = 0; i < 3; i++) assert.equal(await call('a', 'hold', { keepAlive: true }), 'open');
    assert.match((await call('a', 'ping')).message, /EMFILE .*limits.module_sockets/);
    assert.equal(await call('b', 'ping', { host: 'localhost' }), 'ping');
    await allow();
    await until('they are closed', () => server.open.size === 0);
    assert.match(await call('a', 'error'), NOT_ALLOWED);
});

test('an idle socket is closed, unless it has keep-alive', async () => {
    await allow('127.0.0.1:*');
    await call('a', 'hold', { keepAlive: true });
    await call('a', 'hold');
    await until('the timeout', async () => /ETIMEDOUT .*module_socket_idle_ms/.test(await call('a', 'error')));
    await until('one is left', () => server.open.size === 1);
});

test('module tests and dgate dev allow loopback, and a run for the admin API nothing', async (t) => {
    const source = `import net from "node:net";
        setInterval(() => {}, 1000);
        export const requestHandler = () => new Promise((done) => setTimeout(() => {
            try { net.connect(${server.port}, "127.0.0.1").end("ping").on("data", (text) => done(new Response(text))); } catch (error) { done(new Response(error.message)); }
        }));`;
    const dir = join(teams.gateway.dir, 'project');
    writeFiles(dir, {
        'app.js': source,
        'dgate.yaml': 'modules: [{ name: app, payloadFile: app.js, background: true }]\nroutes: [{ name: app, paths: [/], methods: [GET], modules: [app] }]\n',
        'app.test.js': `import { expect, it, route } from "dgate/test";
            it("connects", async () => expect((await route("./app.js", { background: true }).get("/")).text()).toBe("ping"));`,
    });
    const tested = await dgate(dir, ['test']);
    assert.equal(tested.status, 0, tested.stdout + tested.stderr);
    assert.equal((await (await startDev(t, dir)).get('/')).text, 'ping');
    const run = await teams.call('root', 'POST', 'module-run', { modules: [{ name: 'm', payloadRaw: source }], background: true, request: { method: 'GET', path: '/' } });
    assert.match(run.text, /sockets are not available here/);
});

async function serve(gateway) {
    await gateway.put('namespace', { name: 'default', allowedSockets: ['127.0.0.1:*'] });
    await gateway.module('cases', SOURCE, { moduleType: 'javascript' });
    await gateway.put('route', ROUTE);
    return (port) => callCase(gateway, '/', 'ping', { port });
}

test('the rules of fetch() apply too', () => withGateway({ workers: 1, proxy: { client_transport: { disable_private_ips: true } } }, async (gateway) => {
    assert.match((await (await serve(gateway))(server.port)).message, /EACCES .*disable_private_ips/);
}));

test('the ports of etcd and of another node stay closed', () => withServers(async (servers) => {
    const first = await servers.node('n1');
    const second = await servers.node('n2', first, { proxy: { proxy_protocol: 'on', trusted_proxies: ['127.0.0.1'] } });
    await settled([first, second]);
    const ping = await serve(first);
    const portsOf = (node) => [node.adminPort, node.config.cluster.client_port, node.config.cluster.peer_port];
    for (const port of [...portsOf(first), ...portsOf(second), second.proxyPort]) assert.match((await ping(port)).message, CLOSED);
    assert.equal(await ping(server.port), 'ping');
}));
