// Routes on tcp listeners.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { cli } from '../lib/cli.mjs';
import { Dnsmasq, srv } from '../lib/dnsmasq.mjs';
import { assertError, invalid } from '../lib/errors.mjs';
import { freePort, temporaryDirectory, until, withGateway } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';
import { startProgram } from '../lib/programs.mjs';
import { Raw } from '../lib/raw.mjs';
import { accessLine, addListener, expose, greeter, greeting, listen, startTcpGateway, tcpConfig } from '../lib/tcp_routes.mjs';
import { stays } from '../lib/upstream.mjs';

const dir = temporaryDirectory();
let gateway, a, b;

before(async () => {
    [a, b] = [await greeter('a'), await greeter('b')];
    gateway = await startTcpGateway({ proxy: { unix_sockets: [`default:${dir}/*`] } });
});

after(async () => {
    await gateway.killAll();
    await gateway.remove();
    rmSync(dir, { recursive: true });
});

async function greetings(port, count) {
    const all = [];
    while (all.length < count) all.push(await greeting(port));
    return all.sort().join('');
}

test('Redis serves redis-cli through a TCP route, on a port and on a Unix socket', async () => {
    const redisPort = await freePort();
    const socket = join(dir, 'redis.sock');
    const stop = await startProgram('redis-server', ['--bind', '127.0.0.1', '--port', `${redisPort}`, '--unixsocket', socket, '--save', '', '--dir', dir], redisPort);
    try {
        const port = await expose(gateway, 'redis', { urls: [`tcp://127.0.0.1:${redisPort}`, `unix:${socket}`], retries: 0 });
        const redis = async (...args) => (await promisify(execFile)('redis-cli', ['-h', '127.0.0.1', '-p', `${port}`, ...args], { maxBuffer: 1 << 24 })).stdout.trim();
        const blocked = redis('BLPOP', 'jobs', '0');
        assert.equal(await redis('SETRANGE', 'big', '3000000', 'end'), '3000003');
        for (let i = 0; i < 2; i++) assert.equal((await redis('GET', 'big')).length, 3000003);
        await redis('RPUSH', 'jobs', 'one');
        assert.equal(await blocked, 'jobs\none');
    } finally {
        await stop();
    }
});

test('bytes pass unchanged, a half-close passes, and the log and metrics count them', async () => {
    const port = await expose(gateway, 'echo', { urls: [a.url] });
    const before = await metrics(gateway);
    const data = randomBytes(3 << 20);
    const client = await Raw.connect(port);
    client.socket.end(data);
    await client.end();
    assert.ok(client.data.equals(Buffer.concat([Buffer.from('a\n'), data])));
    const line = await accessLine(gateway, { route: 'echo' });
    assert.deepEqual(
        [line.protocol, line.target, line.status, line.request_bytes, line.response_bytes, line.upstream, line.service, line.error],
        ['TCP', `:${port}`, 200, data.length, data.length + 2, a.url, 'echo', null]);
    await until('the metrics count it', async () => {
        const now = await metrics(gateway);
        const added = (name, labels) => now.value(name, labels) - before.value(name, labels);
        return added('dgate_tcp_connections_total', 'result="relayed"') >= 1 && added('dgate_tcp_bytes_total', 'direction="sent"') >= data.length + 2;
    });
});

test('the upstream may close its side first, and resets pass in both directions', async () => {
    const server = await listen(net.createServer({ allowHalfOpen: true }));
    const port = await expose(gateway, 'ends', { urls: [server.url] });
    const pair = async () => {
        const accepted = once(server, 'connection');
        const client = await Raw.connect(port);
        return [client, new Raw((await accepted)[0])];
    };
    let [client, upstream] = await pair();
    upstream.socket.end('bye');
    await client.end();
    client.socket.end('still here');
    await upstream.end();
    assert.deepEqual([client.text, upstream.text], ['bye', 'still here']);

    [client, upstream] = await pair();
    upstream.send('fatal');
    await client.see(/fatal/);
    upstream.socket.resetAndDestroy();
    await client.wait('a reset', () => client.error?.code === 'ECONNRESET');

    [client, upstream] = await pair();
    client.send('x');
    await upstream.see(/x/);
    upstream.socket.write('last words', () => upstream.socket.resetAndDestroy());
    assert.equal((await client.end()).text, 'last words');

    [client, upstream] = await pair();
    upstream.send('x');
    await client.see(/x/);
    client.socket.resetAndDestroy();
    await upstream.wait('a reset', () => upstream.error?.code === 'ECONNRESET');
});

test('a client that does not read holds back the upstream', async () => {
    const TOTAL = 1024;
    const chunk = Buffer.alloc(1 << 18);
    let written = 0;
    const server = await listen(net.createServer((socket) => {
        const next = (error) => error || ++written > TOTAL || socket.write(chunk, next);
        next();
    }));
    const client = net.connect(await expose(gateway, 'flood', { urls: [server.url] }), '127.0.0.1').pause();
    await until('the upstream writes', () => written > 0);
    const stalled = await stays(() => written);
    assert.ok(stalled < TOTAL / 2, `${stalled} chunks`);
    client.resume();
    await until('it goes on', () => written > stalled);
    client.destroy();
});

test('connections are balanced over endpoints and backends, and a failed connect is retried', async () => {
    const dead = `tcp://127.0.0.1:${await freePort()}`;
    const port = await expose(gateway, 'pool', { urls: [dead, a.url, b.url], maxFails: 1, failTimeout: '1h' });
    assert.match(await greetings(port, 6), /^a+b+$/);
    await accessLine(gateway, { route: 'pool', retries: 1 });
    await gateway.logged(`${dead} is ejected`);

    await gateway.put('service', { name: 'pool', urls: [a.url, b.url], balance: 'least_conn' });
    const held = await (await Raw.connect(port)).see(/\n/);
    assert.notEqual(await greeting(port), held.text[0]);
    held.close();

    for (const [name, url] of [['only-a', a.url], ['only-b', b.url], ['dead', dead]]) await gateway.put('service', { name, urls: [url] });
    await gateway.put('route', { name: 'pool', listeners: ['pool'], backends: [{ service: 'only-a', weight: 0 }, { service: 'only-b', weight: 1 }] });
    assert.equal(await greetings(port, 3), 'bbb');
    await gateway.put('route', { name: 'pool', listeners: ['pool'], backends: [{ service: 'dead' }], retries: 1 });
    assert.equal(await greeting(port), null);
    assert.equal((await accessLine(gateway, { service: 'dead', status: 502 })).retries, 1);
});

test('healthConnect checks endpoints by connecting', async () => {
    const latePort = await freePort();
    const urls = [`tcp://127.0.0.1:${latePort}`, a.url];
    const port = await expose(gateway, 'checked', { urls, retries: 0, maxFails: 0, healthConnect: true, healthInterval: '30ms', healthyThreshold: 1, unhealthyThreshold: 1 });
    await gateway.logged(`checked: ${urls[0]} is down`);
    assert.equal(await greetings(port, 4), 'aaaa');
    await greeter('late', { port: latePort, host: '127.0.0.1' });
    await until('it gets connections', async () => (await greeting(port)) === 'late');
    await gateway.put('service', { name: 'checked', urls, healthConnect: false });
    assertError(await gateway.admin('PUT', '/api/v1/service', { name: 'x', urls, healthConnect: true, healthPath: '/' }), invalid('healthConnect', 'invalid_value'));
});

test('idleTimeout and totalTimeout end a connection', async () => {
    const port = await expose(gateway, 'idle', { urls: [a.url], idleTimeout: '100ms' });
    await (await Raw.connect(port)).end();
    assert.match((await accessLine(gateway, { route: 'idle' })).error, /idle/);
    await gateway.put('route', { name: 'idle', listeners: ['idle'], service: 'echo', totalTimeout: '300ms' });
    await (await Raw.connect(port)).end();
    assert.match((await accessLine(gateway, { route: 'idle', service: 'echo' })).error, /totalTimeout/);
});

test('maxConcurrent and rateLimit count connections', async () => {
    const port = await expose(gateway, 'limited', { urls: [a.url] }, { maxConcurrent: 1 });
    const held = await (await Raw.connect(port)).see(/a\n/);
    assert.equal(await greeting(port), null);
    await accessLine(gateway, { route: 'limited', status: 429 });
    held.close();
    await until('the slot is free', () => greeting(port));
    await gateway.put('route', { name: 'limited', listeners: ['limited'], service: 'limited', rateLimit: 2, ratePeriod: '1h' });
    assert.deepEqual([await greeting(port), await greeting(port), await greeting(port)], ['a', 'a', null]);
    await gateway.put('route', { name: 'limited', listeners: ['limited'], service: 'limited', rateWindows: ['1/1d'] });
    assert.deepEqual([await greeting(port), await greeting(port)], ['a', null]);
});

test('a route cannot relay to its own listener', async () => {
    const port = await expose(gateway, 'loop', { urls: [a.url] });
    await gateway.put('service', { name: 'loop', urls: [`tcp://127.0.0.1:${port}`] });
    assert.equal(await greeting(port), null);
    assert.match((await accessLine(gateway, { route: 'loop', status: 502 })).error, /own listener/);
});

test('access works, and an inherited guard that needs HTTP closes the route', async () => {
    const namespace = 'guarded';
    const port = await addListener(gateway, namespace, { namespaces: [namespace] });
    const setPolicies = (policies) => gateway.admin('PUT', '/api/v1/namespace', { name: namespace, policies });
    const setRoute = (policies, tags) => gateway.put('route', { name: namespace, namespace, listeners: [namespace], service: 's', policies, tags });
    await setPolicies({ cors: { origins: ['*'] }, compress: {}, access: { allow: ['127.0.0.1'] } });
    await gateway.put('service', { name: 's', namespace, urls: [a.url] });
    await setRoute({});
    assert.equal(await greeting(port), 'a');
    await setPolicies({ access: { deny: ['127.0.0.0/8'] } });
    assert.equal(await greeting(port), null);
    await accessLine(gateway, { namespace, status: 403 });
    await setRoute({ access: { allow: ['127.0.0.1'] } });
    assert.equal(await greeting(port), null, "it adds to the namespace's list");
    await setRoute({ access: { allow: ['127.0.0.1'] } }, ['accept:access_replaced']);
    assert.equal(await greeting(port), 'a');

    const guards = { auth: { forward: { url: a.url.replace('tcp', 'http') } }, respond: { status: 503 } };
    for (const [name, section] of Object.entries(guards)) {
        await setRoute({});
        const written = await setPolicies({ [name]: section });
        assert.match(written.text, /rejects all connections/);
        assert.equal(await greeting(port), null);
        await setRoute({ [name]: false });
        assert.equal(await greeting(port), 'a');
    }
});

test('withdrawing a shared service closes its connections', async () => {
    await gateway.put('namespace', { name: 'lender' });
    const service = { name: 'db', namespace: 'lender', urls: [b.url] };
    await gateway.put('service', { ...service, sharedWith: ['default'] });
    const port = await addListener(gateway, 'borrower');
    await gateway.put('route', { name: 'borrower', listeners: ['borrower'], service: 'lender/db' });
    const client = await (await Raw.connect(port)).see(/b\n/);
    await gateway.put('service', { ...service, sharedWith: [] });
    await client.end();
    assert.equal(await greeting(port), null);
});

test('what cannot work on a TCP route is rejected at the write', async () => {
    await addListener(gateway, 'strict');
    await addListener(gateway, 'web', { protocol: 'http' });
    const route = { name: 'strict', listeners: ['strict'], service: 'echo' };
    const cases = [
        ['methods', { methods: ['GET'] }],
        ['stripPath', { stripPath: true }],
        ['preserveHost', { preserveHost: true }],
        ['maxRequestBody', { maxRequestBody: 1 }],
        ['when', { when: { headers: { a: 'b' } } }],
        ['retryOn', { retryOn: [503] }],
        ['rateHeaders', { rateLimit: 1, rateHeaders: 'standard' }],
        ['attemptTimeout', { attemptTimeout: '1s' }],
        ['hosts', { hosts: ['db.example.com'] }],
        ['limitBy', { maxConcurrent: 1, limitBy: 'header:x' }],
        ['service', { service: '' }],
        ['policies.compress', { policies: { compress: {} } }],
        ['policies.auth', { policies: { auth: { forward: { url: 'http://127.0.0.1:1' } } } }],
        ['backends[0].policies', { service: '', backends: [{ service: 'echo', policies: { rewrite: { path: '/' } } }] }],
        ['listeners[0]', { listeners: ['web'] }],
        ['listeners[0]', { paths: ['/'], methods: ['GET'] }],
        ['methods', { listeners: ['web'], paths: ['/'], methods: [] }, 'required'],
        ['paths', { listeners: [] }, 'required'],
        ['listeners', { listeners: ['echo'] }, 'route_conflict'],
    ];
    for (const [field, change, code = 'invalid_value'] of cases)
        assertError(await gateway.admin('PUT', '/api/v1/route', { ...route, ...change }), invalid(field, code));
    for (const url of ['tcp://db', 'tcp://db:1/path', 'tls://:1'])
        assertError(await gateway.admin('PUT', '/api/v1/service', { name: 'x', urls: [url] }), invalid('urls[0]', 'invalid_value'));
});

test('the CLI creates, lists, exports and applies TCP routes', async () => {
    const port = await addListener(gateway, 'typed');
    const run = async (args) => {
        const result = await cli(gateway.adminUrl, args);
        assert.equal(result.status, 0, result.stderr);
        return result.stdout;
    };
    await run('route create typed listeners=typed service=echo');
    assert.equal(await greeting(port), 'a');
    assert.match(await run('route list'), /typed/);
    writeFileSync(join(dir, 'all.yaml'), await run('export'));
    assert.match(await run(['apply', '-f', join(dir, 'all.yaml')]), /0 to create, 0 to change, 0 to delete/);
});

test('discovered endpoints and backup servers serve TCP routes', async (t) => {
    const dns = new Dnsmasq();
    t.after(() => dns.remove());
    const found = await greeter('found');
    await dns.start([srv('_db._tcp.app.test', 'local.test', found.address().port)], { 'local.test': '127.0.0.1' });
    await withGateway(tcpConfig({ proxy: { client_transport: { dns_server: dns.address } } }), async (own) => {
        const port = await expose(own, 'db', { discover: { srv: '_db._tcp.app.test', scheme: 'tcp' }, backupUrls: [b.url] });
        await until('the endpoint is discovered', async () => (await greeting(port)) === 'found');
        found.close();
        assert.equal(await greeting(port), 'b');
    });
});

test('a PROXY header names the client to the limits and the upstream', async () => {
    await withGateway(tcpConfig({ proxy: { proxy_protocol: 'on', trusted_proxies: ['127.0.0.1'], max_connections_per_client: 1, allow_list: ['192.0.2.0/24'] } }), async (own) => {
        const port = await expose(own, 'db', { urls: [a.url], proxyProtocol: 'v1' });
        const header = (address) => `PROXY TCP4 ${address} 198.51.100.1 1234 5432\r\n`;
        const open = async (text) => (await Raw.connect(port)).send(text);
        const first = await (await open(`${header('192.0.2.1')}hello`)).see(/hello/);
        assert.equal(first.text, `a\n${header('192.0.2.1')}hello`);
        for (const text of [header('192.0.2.1'), header('203.0.113.1'), 'no header\r\n']) assert.equal((await (await open(text)).end()).text, '');
        first.close();
    });
});

test('disable_private_ips and limits.client_connections cover TCP routes', async () => {
    await withGateway(tcpConfig({ limits: { client_connections: 16 }, proxy: { unix_sockets: [`default:${dir}/*`], client_transport: { disable_private_ips: true } } }), async (own) => {
        const closed = await greeter('private');
        const port = await expose(own, 'db', { urls: [closed.url] });
        assert.equal(await greeting(port), null);
        assert.match((await accessLine(own, { route: 'db', status: 502 })).error, /disable_private_ips/);
        assert.equal(closed.sockets.length, 0);

        await greeter('socket', { path: join(dir, 'greeter.sock') });
        await own.put('service', { name: 'db', urls: [`unix:${dir}/greeter.sock`] });
        const clients = [];
        while (clients.length < 16) clients.push(await (await Raw.connect(port)).see(/socket/));
        assert.equal(await greeting(port), null);
        assert.equal((await own.proxy('/')).status, 503);
        for (const client of clients) client.close();
    });
});

test('a reload and a shutdown let open connections finish', async () => {
    await withGateway(tcpConfig({ limits: { drain_timeout_ms: '5m', shutdown_grace_ms: '5m' } }), async (own) => {
        const port = await expose(own, 'db', { urls: [a.url] });
        const old = await (await Raw.connect(port)).see(/a\n/);
        own.config.proxy.global_headers = { 'X-Version': 'two' };
        writeFileSync(own.file, JSON.stringify(own.config));
        own.child.kill('SIGHUP');
        await own.logged('reloaded');
        assert.equal(await greeting(port), 'a');
        await old.send('after the reload').see(/after the reload/);
        assert.equal(own.children('worker').length, 2);
        old.close();
        await until('the old worker exits', () => own.children('worker').length === 1);

        const last = await (await Raw.connect(port)).see(/a\n/);
        own.child.kill('SIGTERM');
        await until('the port is closed', () => greeting(port).then(() => false, (error) => error.code === 'ECONNREFUSED'));
        await last.send('during the stop').see(/during the stop/);
        last.close();
        assert.deepEqual(await own.exited, { code: 0, signal: null });
    });
});
