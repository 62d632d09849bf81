// The PROXY protocol to upstreams, against HAProxy. Its responses show what it read from the header.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { assertError, invalid } from '../lib/errors.mjs';
import { freePort, Gateway, until, withGateway } from '../lib/gateway.mjs';
import { startProgram } from '../lib/programs.mjs';
import { Raw } from '../lib/raw.mjs';
import { RawUpstream, response } from '../lib/upstream.mjs';

const ca = new TestCa();
let gateway, stopHaproxy, plainPort, tlsPort;

async function expose(name, service, route = {}, to = gateway) {
    await to.put('service', { name, ...service });
    await to.put('route', { name, paths: [`/${name}`], methods: ['*'], service: name, ...route });
}

before(async () => {
    [plainPort, tlsPort] = [await freePort(), await freePort()];
    const { cert, key } = ca.issue(['127.0.0.1']);
    writeFileSync(join(ca.dir, 'both.pem'), cert + key);
    writeFileSync(join(ca.dir, 'haproxy.cfg'), `global
    maxconn 200
    nbthread 1
defaults
    mode http
    timeout client 5m
frontend app
    bind 127.0.0.1:${plainPort} accept-proxy
    bind 127.0.0.1:${tlsPort} accept-proxy ssl crt ${ca.dir}/both.pem alpn h2,http/1.1
    http-request return status 200 content-type text/plain lf-string "%[src] %[src_port] %[dst] %[dst_port] %[fc_http_major]"
`);
    stopHaproxy = await startProgram('haproxy', ['-db', '-f', join(ca.dir, 'haproxy.cfg')], plainPort);
    gateway = await new Gateway({ workers: 1, proxy: { enable_h2c: true } }).start();
});

after(async () => {
    await gateway?.remove();
    await stopHaproxy?.();
});

// One keep-alive client. get() returns the upstream's view and what it should be.
function client(localAddress) {
    const agent = new http.Agent({ keepAlive: true, maxSockets: 1, localAddress });
    return {
        async get(path, major) {
            const [res] = await once(http.get(gateway.proxyUrl + path, { agent }), 'response');
            const expected = `${localAddress} ${res.socket.localPort} 127.0.0.1 ${gateway.proxyPort} ${major}`;
            let text = '';
            for await (const chunk of res) text += chunk;
            assert.equal(text, expected);
        },
        close: () => agent.destroy(),
    };
}

for (const proxyProtocol of ['v1', 'v2']) {
    test(`${proxyProtocol}: overlapping clients keep their own address with every upstream protocol`, async () => {
        const ways = [
            [{ urls: [`http://127.0.0.1:${plainPort}`] }, 1],
            [{ urls: [`h2c://127.0.0.1:${plainPort}`] }, 2],
            [{ urls: [`https://127.0.0.1:${tlsPort}`], tlsCa: ca.cert }, 1],
            [{ urls: [`https://127.0.0.1:${tlsPort}`], tlsCa: ca.cert, http2: true }, 2],
        ];
        for (const [service, major] of ways) {
            await expose('app', { ...service, proxyProtocol });
            const clients = ['127.0.0.2', '127.0.0.3', '127.0.0.3', '127.0.0.4'].map(client);
            for (let round = 0; round < 3; round++) await Promise.all(clients.map((c) => c.get('/app', major)));
            for (const c of clients) c.close();
        }
    });

    test(`${proxyProtocol}: health checks send a header without a client`, async () => {
        const name = `checked-${proxyProtocol}`;
        await gateway.put('service', { name, urls: [`h2c://127.0.0.1:${plainPort}`, `http://127.0.0.1:${plainPort}`], proxyProtocol, healthPath: '/', healthInterval: '50ms' });
        for (const scheme of ['h2c', 'http']) await gateway.logged(`${name}: ${scheme}://127.0.0.1:${plainPort} is up`);
        await gateway.admin('DELETE', `/api/v1/service/${name}`);
    });
}

const respondToEach = (c) => {
    for (c.count ??= 0; c.count < c.text.split('\r\n\r\n').length - 1; c.count++) c.socket.write(response('ok'));
};

test('a client reuses its upstream connection and that of its mirror, and both close with it', async () => {
    const [up, copy] = [await RawUpstream.listen(respondToEach), await RawUpstream.listen(respondToEach)];
    await gateway.put('service', { name: 'copy', urls: [copy.url], proxyProtocol: 'v1' });
    await expose('raw', { urls: [up.url], proxyProtocol: 'v1' }, { policies: { mirror: { service: 'copy' } } });
    const clients = [await Raw.connect(gateway.proxyPort), await Raw.connect(gateway.proxyPort)];
    const headers = clients.map((c) => `PROXY TCP4 127.0.0.1 127.0.0.1 ${c.socket.localPort} ${gateway.proxyPort}\r\n`);
    for (const round of [1, 2]) {
        for (const [i, c] of clients.entries()) {
            c.send(`GET /raw HTTP/1.1\r\nHost: x\r\nX-Client: ${i}\r\n\r\n`);
            await c.wait('the response', () => c.text.split('200 OK').length > round);
        }
    }
    await until('all copies', () => copy.connections.reduce((n, c) => n + (c.count ?? 0), 0) === 4);
    assert.equal(up.connections.length, 2);
    for (const c of [...up.connections, ...copy.connections]) {
        for (const [, i] of c.text.matchAll(/X-Client: (\d)/gi)) assert.ok(c.text.startsWith(headers[i]), c.text);
    }
    clients[0].close();
    await until('its connections close', () => [...up.connections, ...copy.connections].every((c) => c.ended || c.text.startsWith(headers[1])));
    assert.equal(up.connections[1].ended, false);
    clients[1].close();
    await Promise.all([up.close(), copy.close()]);
});

test('HTTP/2 upstream connections close with their client', async () => {
    const open = new Set();
    const server = http2.createServer((req, res) => res.end('ok'));
    const front = await RawUpstream.listen(() => {});
    front.accept = (socket) => {
        open.add(socket.on('close', () => open.delete(socket)).on('error', () => {}));
        socket.once('readable', () => {
            socket.read(28); // version 2 with IPv4 addresses
            server.emit('connection', socket);
        });
    };
    await expose('h2', { urls: [front.url], http2Only: true, proxyProtocol: 'v2' });
    const session = http2.connect(gateway.proxyUrl);
    const get = async () => (await once(session.request({ ':path': '/h2' }).end().resume(), 'response'))[0][':status'];
    assert.equal(await get(), 200);
    assert.deepEqual(await Promise.all([get(), get(), get()]), [200, 200, 200]);
    assert.equal(open.size, 1);
    session.close();
    await until('the upstream connection closes', () => open.size === 0);
    await front.close();
});

test('the header names the client and destination that a load balancer reported', async () => {
    await withGateway({ workers: 1, proxy: { proxy_protocol: 'on', trusted_proxies: ['127.0.0.1', '2001:db8::1'] } }, async (own) => {
        await expose('app', { urls: [`http://127.0.0.1:${plainPort}`], proxyProtocol: 'v2' }, {}, own);
        const c = await Raw.connect(own.proxyPort);
        await c.send('PROXY TCP6 2001:db8::1 2001:db8::2 1234 443\r\nGET /app HTTP/1.1\r\nHost: x\r\n\r\n').see(/2001:db8::1 1234 2001:db8::2 443 1/);
        for (let i = 10; i < 22; i++)
            await c.send(`GET /app HTTP/1.1\r\nHost: x\r\nX-Forwarded-For: 2001:db8::${i}\r\n\r\n`).see(new RegExp(`2001:db8::${i} 0? 2001:db8::2 443 1`));
        c.close();
    });
});

test('proxyProtocol is validated, and a PUT that omits it keeps it', async () => {
    const service = { name: 'kept', urls: [`http://127.0.0.1:${plainPort}`] };
    assertError(await gateway.admin('PUT', '/api/v1/service', { ...service, proxyProtocol: 'v3' }), invalid('proxyProtocol', 'invalid_value', 'v2'));
    await gateway.put('service', { ...service, proxyProtocol: 'v2' });
    assert.equal((await gateway.put('service', service)).proxyProtocol, 'v2');
    assert.equal((await gateway.put('service', { ...service, proxyProtocol: 'off' })).proxyProtocol, undefined);
});
