// mTLS: hosts that require a client certificate.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import http2 from 'node:http2';
import test from 'node:test';
import https from 'node:https';
import tls from 'node:tls';
import { TestCa } from '../lib/certificates.mjs';
import { request, tlsPortOf, until, withGateway, withUpstream } from '../lib/gateway.mjs';

const servers = new TestCa();
const clients = new TestCa();
const others = new TestCa();
const { certFile, keyFile } = servers.issue(['*.example.test']);
const ada = clients.issue(['ada']);
const eve = others.issue(['eve']);

const MODULE = 'export const requestHandler = (ctx: any) => ctx.response().json(ctx.request().clientCertificate);';

async function withClients(fn) {
    await withUpstream((req, res) => res.end(JSON.stringify(req.headers)), async (url) => {
        await withGateway({ workers: 1, proxy: { tls: { port: 0, cert_file: certFile, key_file: keyFile } } }, async (gateway) => {
            const port = await tlsPortOf(gateway);
            await gateway.put('service', { name: 's', urls: [url] });
            await gateway.put('route', { name: 'r', paths: ['/*'], methods: ['*'], service: 's', tags: ['accept:mtls_bypass'] });
            await gateway.module('who', MODULE);
            await gateway.put('route', { name: 'who', paths: ['/who'], methods: ['*'], modules: ['who'], tags: ['accept:mtls_bypass'] });
            await gateway.put('domain', { name: 'closed', patterns: ['closed.example.test'], clientCa: clients.cert });
            await gateway.put('domain', { name: 'either', patterns: ['either.example.test'], clientCa: clients.cert, clientCert: 'optional' });
            await gateway.put('domain', { name: 'open', patterns: ['*'], priority: -1 });
            const get = (host, options = {}) => request(`https://127.0.0.1:${port}${options.path ?? '/'}`, { ca: servers.cert, servername: host, ...options, headers: { Host: host, ...options.headers } });
            return fn({ gateway, port, get });
        });
    });
}

test('required, optional, and none', async () => {
    await withClients(async ({ gateway, get }) => {
        for (const version of ['TLSv1.2', 'TLSv1.3']) {
            const as = (who) => ({ cert: who?.cert, key: who?.key, maxVersion: version });
            const authenticated = await get('closed.example.test', { ...as(ada), headers: { 'Client-Cert': ':forged:', 'client_cert': ':forged:' } });
            assert.equal(authenticated.status, 200);
            const der = new X509Certificate(ada.cert).raw.toString('base64');
            assert.equal(authenticated.json['client-cert'], `:${der}:`);
            assert.equal(authenticated.json.client_cert, undefined);
            await assert.rejects(get('closed.example.test', as(undefined)), version);
            await assert.rejects(get('closed.example.test', as(eve)), version);
            await assert.rejects(get('either.example.test', as(eve)), version);
            assert.equal((await get('either.example.test', as(ada))).json['client-cert'], `:${der}:`);
            for (const host of ['either.example.test', 'open.example.test'])
                assert.equal((await get(host, { ...as(undefined), headers: { 'Client-Cert': ':forged:' } })).json['client-cert'], undefined, host);
        }
        const who = (await get('closed.example.test', { cert: ada.cert, key: ada.key, path: '/who' })).json;
        const x = new X509Certificate(ada.cert);
        assert.deepEqual(who, {
            subject: 'CN=ada',
            issuer: 'CN=test authority',
            serial: who.serial,
            fingerprint: x.fingerprint256.replaceAll(':', '').toLowerCase(),
            names: ['ada'],
            notBefore: new Date(x.validFrom).toISOString(),
            notAfter: new Date(x.validTo).toISOString(),
        });
        assert.equal(parseInt(who.serial, 16), parseInt(x.serialNumber, 16));
        assert.equal((await get('either.example.test', { path: '/who' })).text, 'null');

        // Plain HTTP has no client certificate.
        const plain = (host) => request(`${gateway.proxyUrl}/`, { headers: { Host: host, 'Client-Cert': ':forged:' } });
        assert.equal((await plain('closed.example.test')).status, 403);
        assert.equal((await plain('either.example.test')).json['client-cert'], undefined);
    });
});

test('mTLS cannot be bypassed through the connections or sessions of other hosts', async () => {
    await withClients(async ({ port, get }) => {
        // The SNI name differs from the request's host.
        assert.equal((await get('closed.example.test', { servername: 'open.example.test' })).status, 421);
        assert.equal((await get('either.example.test', { servername: 'open.example.test' })).status, 421);
        const other = await get('open.example.test', { servername: 'closed.example.test', cert: ada.cert, key: ada.key });
        assert.equal(other.json['client-cert'], undefined); // authenticated for another host
        // A session of the public host does not resume on the protected one.
        for (const maxVersion of ['TLSv1.2', 'TLSv1.3']) {
            const options = { port, host: '127.0.0.1', ca: servers.cert, maxVersion };
            const session = await new Promise((done, fail) => {
                const socket = tls.connect({ ...options, servername: 'open.example.test' });
                socket.once('session', (got) => {
                    done(got);
                    socket.destroy();
                });
                socket.once('error', fail);
                socket.write('GET / HTTP/1.1\r\nHost: open.example.test\r\n\r\n');
            });
            const response = await new Promise((done) => {
                const socket = tls.connect({ ...options, servername: 'closed.example.test', session });
                let text = '';
                socket.on('secureConnect', () => socket.write('GET / HTTP/1.1\r\nHost: closed.example.test\r\nConnection: close\r\n\r\n'));
                socket.on('data', (chunk) => (text += chunk));
                socket.on('error', (error) => done(error));
                socket.on('close', () => done(text));
            });
            assert.ok(response instanceof Error, `${maxVersion}: ${response}`);
        }
    });
});

test('HTTP/2, and CA replacement', async () => {
    await withClients(async ({ gateway, port }) => {
        const client = http2.connect(`https://closed.example.test:${port}`, { ca: servers.cert, cert: ada.cert, key: ada.key, host: '127.0.0.1', servername: 'closed.example.test', createConnection: () => tls.connect({ port, host: '127.0.0.1', ca: servers.cert, cert: ada.cert, key: ada.key, servername: 'closed.example.test', ALPNProtocols: ['h2'] }) });
        const get = (ca) => new Promise((done, fail) => {
            const stream = client.request({ ':path': '/', ':authority': ca });
            let status;
            stream.on('response', (headers) => (status = headers[':status']));
            stream.on('end', () => done(status));
            stream.on('error', fail);
            stream.resume();
        });
        assert.equal(await get('closed.example.test'), 200);
        assert.equal(await get('either.example.test'), 421);
        assert.equal(await get('open.example.test'), 200);
        // An update with the same values does not affect connected clients.
        await gateway.put('domain', { name: 'closed', patterns: ['closed.example.test'], clientCa: clients.cert, priority: 3 });
        assert.equal(await get('closed.example.test'), 200);
        await gateway.put('domain', { name: 'closed', patterns: ['closed.example.test'], clientCa: others.cert });
        assert.equal(await get('closed.example.test'), 421);
        await until('the gateway ends the outdated connection', () => client.closed || client.destroyed);
    });
});

test('a pooled connection closes when clientCa changes, so its client recovers', async (t) => {
    await withClients(async ({ gateway, get }) => {
        const agent = new https.Agent({ keepAlive: true });
        t.after(() => agent.destroy());
        const status = async () => (await get('closed.example.test', { cert: ada.cert, key: ada.key, agent })).status;
        assert.equal(await status(), 200);
        await gateway.put('domain', { name: 'closed', patterns: ['closed.example.test'], clientCa: clients.cert + others.cert });
        assert.deepEqual([await status(), await status()], [421, 200]);
    });
});

test('invalid settings are reported', async () => {
    await withGateway({}, async (gateway) => {
        const put = async (more) => (await gateway.admin('PUT', '/api/v1/domain', { name: 'a', patterns: ['a.test'], ...more })).text;
        assert.match(await put({ clientCa: 'x' }), /clientCa: the CA bundle is not PEM/);
        assert.match(await put({ clientCert: 'optional' }), /clientCert: has no effect without clientCa/);
        assert.match(await put({ clientCa: clients.cert, clientCert: 'maybe' }), /clientCert: must be required or optional, not/);
    });
});
