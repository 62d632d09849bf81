// What a gateway for many teams needs: listeners for all namespaces, HTTPS beside passthrough, optional trust in
// client certificates, subject names of upstreams, sticky backends and open CORS.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import https from 'node:https';
import net from 'node:net';
import test, { after, before } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { assertError, invalid } from '../lib/errors.mjs';
import { freePort, Gateway, request, withGateway } from '../lib/gateway.mjs';
import { LISTENER_PORTS, outcomeOf, textRoute } from '../lib/listeners.mjs';
import { namedServer, namedServers, serve, spread } from '../lib/pool.mjs';

const [ca, otherCa] = [new TestCa(), new TestCa()];
const pem = ({ cert, key }) => ({ cert, key });
const server = pem(ca.issue(['*.shop.test', 'spiffe://shop.test/orders']));
const tlsServer = (t, name) => namedServer(t, name, { create: (handler) => https.createServer(server, handler) });
const secure = (port, host, options) => outcomeOf(`https://127.0.0.1:${port}/`, host, { servername: host, ca: ca.cert, ...options });
let gateway;

before(async () => {
    gateway = await new Gateway({ workers: 1, proxy: { listener_ports: LISTENER_PORTS } }).start();
});
after(async () => {
    await gateway?.remove();
    for (const { dir } of [ca, otherCa]) rmSync(dir, { recursive: true });
});

const tryPut = (kind, fields) => gateway.admin('PUT', `/api/v1/${kind}`, fields);

test('allNamespaces: the routes of every namespace share one table', async () => {
    const port = await freePort();
    const listener = { name: 'all', port, namespaces: ['default'], allNamespaces: true };
    const get = (path) => outcomeOf(`http://127.0.0.1:${port}${path}`);
    assertError(await tryPut('listener', { ...listener, namespaces: ['*'] }), invalid('allNamespaces', 'invalid_value'));
    await gateway.put('listener', listener);
    for (const namespace of ['b', 'a', 'c']) {
        await gateway.put('namespace', { name: namespace, policies: { headers: { response: { set: { Team: namespace } } } } });
        await gateway.put('route', textRoute('same', ['all'], namespace, { namespace, paths: ['/same'] }));
        await gateway.put('route', textRoute('own', ['all'], namespace, { namespace, paths: [`/${namespace}`] }));
    }
    assert.deepEqual([await get('/a'), await get('/c'), await get('/same'), await get('/none')], ['a', 'c', 'a', '404 no_route']);
    assert.equal((await request(`http://127.0.0.1:${port}/c`)).headers.team, 'c');
    await gateway.put('listener', { ...listener, strictMethods: true });
    const head = await request(`http://127.0.0.1:${port}/a`, { method: 'HEAD' });
    assert.deepEqual([head.status, head.headers['content-type']], [404, 'application/json; charset=utf-8']);
    await gateway.admin('DELETE', '/api/v1/route/a/same');
    assert.equal(await get('/same'), 'b');
    assertError(await tryPut('listener', { ...listener, allNamespaces: false }), invalid('namespaces', 'in_use'));
});

async function shareOnePort(t, to) {
    const port = await freePort();
    const upstream = await tlsServer(t, 'passed');
    await to.put('listener', { name: 'web', port, protocol: 'https', namespaces: ['default'], ...server });
    await to.put('route', textRoute('web', ['web'], 'terminated', { policies: { respond: { text: 'terminated' }, headers: { response: { set: { Client: '{client}' } } } } }));
    await to.put('listener', { name: 'pass', port, protocol: 'tls', hosts: ['db.shop.test'], namespaces: ['default'] });
    await to.put('service', { name: 'pass', urls: [`tcp://127.0.0.1:${upstream.port}`] });
    await to.put('route', { name: 'pass', listeners: ['pass'], service: 'pass' });
    return port;
}

test('https and tls listeners share a port', async (t) => {
    const port = await shareOnePort(t, gateway);
    assert.deepEqual([await secure(port, 'www.shop.test'), await secure(port, 'db.shop.test')], ['terminated', 'passed']);
    assert.equal(await secure(port, 'db.shop.test', { servername: 'www.shop.test' }), '421 misdirected_request');
    await gateway.admin('DELETE', '/api/v1/route/default/pass');
    await gateway.admin('DELETE', '/api/v1/listener/pass');
    assert.equal(await secure(port, 'db.shop.test'), 'terminated');
});

test('a shared port keeps the address from the PROXY header', async (t) => {
    await withGateway({ workers: 1, proxy: { listener_ports: LISTENER_PORTS, proxy_protocol: 'on', trusted_proxies: ['127.0.0.1'] } }, async (behind) => {
        const port = await shareOnePort(t, behind);
        const socket = net.connect(port, '127.0.0.1');
        await new Promise((done) => socket.write('PROXY TCP4 192.0.2.7 192.0.2.1 4000 443\r\n', done));
        const agent = new https.Agent({ socket, ca: ca.cert });
        const response = await request(`https://127.0.0.1:${port}/`, { agent, headers: { Host: 'www.shop.test' } });
        assert.equal(response.headers.client, '192.0.2.7');
    });
});

test('clientCert fallback: an invalid certificate counts as none', async (t) => {
    const port = await freePort();
    const upstream = await namedServer(t, 'up');
    const seen = [];
    upstream.server.on('request', ({ headers }) => seen.push('client-cert' in headers));
    const listener = { name: 'mtls', port, protocol: 'https', namespaces: ['default'], ...server, clientCa: ca.cert };
    await gateway.put('listener', { ...listener, clientCert: 'fallback' });
    await serve(gateway, 'mtls', { urls: [upstream.url] }, { listeners: ['mtls'], paths: ['/**'] });
    const stranger = pem(otherCa.issue(['client']));
    for (const client of [pem(ca.issue(['client'])), stranger, {}]) assert.equal(await secure(port, 'www.shop.test', client), 'up');
    assert.deepEqual(seen, [true, false, false]);
    await gateway.put('listener', { ...listener, clientCert: 'optional' });
    assert.notEqual(await secure(port, 'www.shop.test', stranger), 'up');
});

test('tlsSubjectNames replaces the server name in the verification', async (t) => {
    const upstream = await tlsServer(t, 'up');
    const service = { urls: [`https://127.0.0.1:${upstream.port}`], tlsCa: ca.cert, retries: 0, maxFails: 0 };
    const rows = [
        [{ tlsSubjectNames: ['spiffe://shop.test/orders'] }, 200],
        [{ tlsSubjectNames: ['other.test', 'a.shop.test'], tlsServerName: 'other.test' }, 200],
        [{ tlsSubjectNames: ['*.shop.test'] }, 200],
        [{ tlsSubjectNames: ['spiffe://shop.test/orders'], tlsCa: otherCa.cert }, 502],
        [{ tlsSubjectNames: ['spiffe://shop.test/order', 'shop.test'], tlsServerName: 'a.shop.test' }, 502],
        [{ tlsServerName: 'a.shop.test' }, 502], // omitting the field keeps it
        [{ tlsSubjectNames: [], tlsServerName: 'a.shop.test' }, 200],
    ];
    for (const [fields, status] of rows) {
        await serve(gateway, 'san', { ...service, ...fields });
        assert.equal((await gateway.proxy('/san/')).status, status, JSON.stringify(fields.tlsSubjectNames));
    }
    assertError(await tryPut('service', { name: 'san', ...service, tlsSubjectNames: ['a b'] }), invalid('tlsSubjectNames[0]', 'invalid_value'));
});

test('a sticky cookie keeps its client on a weighted backend', async (t) => {
    const servers = await namedServers(t, 'ab');
    for (const { name, url } of servers) await gateway.put('service', { name, urls: [url], sticky: { cookie: 'session' } });
    const route = (a, b) => gateway.put('route', { name: 'mix', paths: ['/mix/**'], methods: ['GET'], backends: [{ service: 'a', weight: a }, { service: 'b', weight: b }] });
    await route(0, 1);
    const headers = { Cookie: (await gateway.proxy('/mix/')).headers['set-cookie'][0].split(';')[0] };
    await route(1000, 1);
    assert.deepEqual(await spread(gateway, 'mix', 5, () => ({ headers })), { b: 5 });
    await route(1, 0);
    assert.deepEqual(await spread(gateway, 'mix', 5, () => ({ headers })), { a: 5 });
});

test('cors permits credentials for any origin only on request; long values', async () => {
    const long = 'x'.repeat(4096);
    const cors = { origins: ['*'], credentials: true, anyOriginWithCredentials: true, maxAge: '480h' };
    const route = (policy) => ({ name: 'cors', paths: ['/cors'], methods: ['PUT'], policies: { respond: {}, cors: policy, headers: { response: { set: { Long: long } } } } });
    assertError(await tryPut('route', route({ ...cors, anyOriginWithCredentials: false })), invalid('policies.cors.credentials', 'invalid_value'));
    assertError(await tryPut('route', route({ ...cors, credentials: false })), invalid('policies.cors.anyOriginWithCredentials', 'invalid_value'));
    await gateway.put('route', route(cors));
    const { headers } = await gateway.proxy('/cors', { method: 'OPTIONS', headers: { Origin: 'https://a.test', 'Access-Control-Request-Method': 'PUT' } });
    assert.deepEqual(
        ['access-control-allow-origin', 'access-control-allow-credentials', 'access-control-max-age', 'vary', 'long'].map((name) => headers[name]),
        ['https://a.test', 'true', '1728000', 'Origin', long]);
});
