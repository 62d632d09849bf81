// https and wss upstreams.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import net from 'node:net';
import { join } from 'node:path';
import test from 'node:test';
import tls from 'node:tls';
import { assertError, invalid } from '../lib/errors.mjs';
import { octets } from '../lib/body_ways.mjs';
import { TestCa } from '../lib/certificates.mjs';
import { cli } from '../lib/cli.mjs';
import { request, tlsPortOf, until, withGateway } from '../lib/gateway.mjs';
import { echoUpgrade, echoes, openTunnel } from '../lib/tunnel.mjs';

const ca = new TestCa();
const local = ca.issue(['localhost', '127.0.0.1']);
const trusted = { env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') } };

async function withSecure(options, handler, fn) {
    const server = https.createServer({ cert: local.cert, key: local.key, ...options }, handler);
    server.listen(0, '127.0.0.1');
    await new Promise((done) => server.once('listening', done));
    try {
        return await fn(server, server.address().port);
    } finally {
        server.closeAllConnections();
        server.close();
    }
}

async function routeTo(gateway, url, more) {
    await gateway.put('service', { name: 's', urls: [url], retries: 0, ...more });
    await gateway.put('route', { name: 'r', paths: ['/*'], methods: ['*'], service: 's' });
}

test('bodies of all sizes, on reused connections and resumed sessions', async () => {
    const seen = { connections: 0, reused: 0, names: new Set() };
    await withSecure({}, async (req, res) => {
        const chunks = [];
        for await (const chunk of req) chunks.push(chunk);
        if (req.url === '/close') res.setHeader('Connection', 'close');
        res.end(Buffer.concat(chunks));
    }, async (server, port) => {
        server.on('secureConnection', (socket) => {
            seen.connections++;
            seen.reused += socket.isSessionReused();
            seen.names.add(socket.servername);
        });
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, `https://localhost:${port}`);
            for (let i = 0; i < 5; i++) assert.equal((await gateway.proxy('/')).status, 200);
            assert.equal(seen.connections, 1);
            for (const size of [0, 1, 16384, 100000, 5 << 20]) {
                const body = octets(size);
                const got = await gateway.proxy('/', { method: 'POST', body });
                assert.equal(got.status, 200, got.text.slice(0, 300));
                assert.ok(got.bytes.equals(body), `${size} bytes`);
            }
            // Each connection overlaps the next, so the host's state is retained.
            const two = () => Promise.all(['/close', '/close'].map((path) => gateway.proxy(path)));
            await two();
            for (let i = 0; i < 3; i++) await two();
            assert.ok(seen.reused > 0, JSON.stringify(seen));
            assert.deepEqual([...seen.names], ['localhost']);
        }, trusted);
    });
});

test('concurrent requests with TLS on both sides each get their own bytes', async () => {
    const secure = { workers: 1, proxy: { tls: { port: 0, cert_file: local.certFile, key_file: local.keyFile } } };
    await withSecure({}, (req, res) => req.pipe(res), (server, port) => withGateway(secure, async (gateway) => {
        await routeTo(gateway, `https://localhost:${port}`);
        const tlsPort = await tlsPortOf(gateway);
        const agent = new https.Agent({ keepAlive: true, ca: ca.cert });
        // Connects one by one. All 80 handshakes at once keep this process busy, and the last may miss connectTimeout.
        server.keepAliveTimeout = 0;
        const opened = [];
        for (let i = 0; i < 40; i++) {
            const upload = https.request(`https://localhost:${tlsPort}/`, { method: 'POST', agent });
            upload.write('x');
            const [response] = await once(upload, 'response');
            opened.push({ upload, body: response.toArray() });
        }
        for (const { upload } of opened) upload.end();
        for (const { body } of opened) assert.equal((await body).join(''), 'x');
        // Small records are batched with those of other connections. Large ones are not.
        const sizes = [1, 300, 3900, 4096, 20000];
        await Promise.all(Array.from({ length: 40 }, async (_, client) => {
            for (let i = 0; i < 10; i++) {
                const body = Buffer.alloc(sizes[(client + i) % sizes.length], `<${client}.${i}>`);
                const headers = i === 9 ? { Connection: 'close' } : {};
                const got = await request(`https://localhost:${tlsPort}/`, { method: 'POST', body, headers, agent });
                assert.ok(got.bytes.equals(body), `request ${i} of client ${client}: ${got.status}`);
            }
        }));
        agent.destroy();
    }, trusted));
});

test('the upstream\'s certificate is verified unless tlsSkipVerify is set', async () => {
    await withSecure({}, (req, res) => res.end('there'), async (server, port) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, `https://localhost:${port}`);
            const rejected = await gateway.proxy('/');
            assert.equal(rejected.status, 502);
            assert.equal(rejected.json.code, 'upstream_tls_failed');
            await gateway.logged(/127\.0\.0\.1: TLS handshake failed: .*(self.signed|unable to get local issuer)/);
            await routeTo(gateway, `https://localhost:${port}`, { tlsSkipVerify: true });
            assert.equal((await gateway.proxy('/')).text, 'there');
            // An unverified connection is not shared with other services.
            await routeTo(gateway, `https://localhost:${port}`);
            assert.equal((await gateway.proxy('/')).status, 502);
        });
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, `https://127.0.0.1:${port}`);
            assert.equal((await gateway.proxy('/')).text, 'there');
            await routeTo(gateway, `https://other.localhost:${port}`);
            assert.equal((await gateway.proxy('/')).status, 502);
            await gateway.logged(/TLS handshake failed: hostname mismatch/i);
        }, trusted);
    });
});

test('an address without TLS fails over to the next, and a trailing dot is ignored', async () => {
    await withSecure({}, (req, res) => res.end('there'), async (server, port) => {
        const plain = net.createServer((socket) => socket.on('error', () => {}).end('no TLS')).listen(port, '::1');
        await new Promise((done) => plain.once('listening', done));
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, `https://localhost:${port}`, { retries: 1 });
            for (let i = 0; i < 5; i++) assert.equal((await gateway.proxy('/')).text, 'there');
            await routeTo(gateway, `https://localhost.:${port}`, { retries: 1 });
            assert.equal((await gateway.proxy('/')).text, 'there');
        }, trusted);
        plain.close();
    });
});

test('a tunnel to a wss service', async () => {
    await withSecure({}, undefined, async (server, port) => {
        server.on('upgrade', echoUpgrade);
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, `wss://localhost:${port}`);
            const client = await openTunnel(gateway.proxyPort);
            await echoes(client, 'hello');
            client.socket.end();
            await client.end();
        }, trusted);
    });
});

test('active health checks use TLS too', async () => {
    const requests = [];
    await withSecure({}, (req, res) => {
        requests.push(req.url);
        res.end();
    }, async (server, port) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, `https://localhost:${port}`, { healthPath: '/health', healthInterval: '20ms' });
            await until('it is known to be up', async () => (await gateway.admin('GET', '/api/v1/service-health/s')).json.data.urls[0].state === 'up');
            assert.ok(requests.includes('/health'));
        }, trusted);
    });
});

test('a response that ends without close_notify is not treated as complete', async () => {
    const server = net.createServer((socket) => {
        const secure = new tls.TLSSocket(socket, { isServer: true, cert: local.cert, key: local.key });
        secure.on('error', () => {});
        secure.once('data', (data) => {
            const sendsCloseNotify = data.includes('/whole'); // "close notify"
            secure.write('HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nhalf', () => (sendsCloseNotify ? secure : socket).end());
        });
    }).listen(0, '127.0.0.1');
    await new Promise((done) => server.once('listening', done));
    await withGateway({ workers: 1 }, async (gateway) => {
        await routeTo(gateway, `https://localhost:${server.address().port}`);
        assert.equal((await gateway.proxy('/whole')).text, 'half');
        await assert.rejects(gateway.proxy('/cut'), /aborted|hang up|ECONNRESET/);
    }, trusted);
    server.close();
});

test('a non-TLS server or an aborted handshake is an upstream failure', async () => {
    await withSecure({ minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' }, (req, res) => res.end(), async (server, port) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, `https://127.0.0.1:${gateway.proxyPort}`);
            assert.equal((await gateway.proxy('/')).status, 502);
            await gateway.logged(/TLS handshake failed: (wrong version number|packet length)/);
            await routeTo(gateway, `https://localhost:${port}`, { connectTimeout: '5s' });
            assert.equal((await gateway.proxy('/')).status, 200);
        }, trusted);
    });
});

test('a missing or empty CA file is reported at startup', async () => {
    const empty = join(ca.dir, 'empty.pem');
    writeFileSync(empty, 'nothing');
    for (const [file, why] of [['/none/ca.pem', 'No such file'], [empty, 'the CA bundle is not PEM']])
        await withGateway({ workers: 1 }, (gateway) => gateway.logged(`SSL_CERT_FILE: ${file}: ${why}`), { env: { SSL_CERT_FILE: file } });
});

test("an empty SSL_CERT_FILE means the system's bundle, which loads without a warning", async () => {
    await withGateway({ workers: 1 }, (gateway) => assert.doesNotMatch(gateway.log, /SSL_CERT_FILE/), { env: { SSL_CERT_FILE: '' } });
});

test('a service has its own CA and server name', async () => {
    const named = ca.issue(['inner.test']);
    await withSecure({ cert: named.cert, key: named.key }, (req, res) => res.end(req.socket.servername || 'no name'), async (server, port) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            const url = `https://127.0.0.1:${port}`;
            await routeTo(gateway, url, { tlsCa: ca.cert, tlsServerName: 'inner.test' });
            assert.equal((await gateway.proxy('/')).text, 'inner.test');
            // Services with different TLS settings share no connection.
            await routeTo(gateway, url, { tlsCa: ca.cert });
            assert.equal((await gateway.proxy('/')).status, 502);
            await gateway.logged(/TLS handshake failed: IP address mismatch/i);
            await routeTo(gateway, url, { tlsCa: new TestCa().cert, tlsServerName: 'inner.test' });
            assert.equal((await gateway.proxy('/')).status, 502);
            await routeTo(gateway, url, { tlsServerName: 'inner.test' });
            assert.equal((await gateway.proxy('/')).status, 502);
            // The server's certificate itself can be the trust anchor.
            await routeTo(gateway, url, { tlsCa: named.cert, tlsServerName: 'inner.test' });
            assert.equal((await gateway.proxy('/')).text, 'inner.test');
        });
    });
});

test('the gateway presents a client certificate, whose key is never returned', async () => {
    const { cert, key, certFile, keyFile } = ca.issue(['gateway.test']);
    const options = { ca: ca.cert, requestCert: true, rejectUnauthorized: true };
    await withSecure(options, (req, res) => res.end(req.socket.getPeerCertificate().subject?.CN ?? 'nobody'), async (server, port) => {
        const url = `https://localhost:${port}`;
        await withGateway({ workers: 1 }, async (gateway) => {
            await routeTo(gateway, url, { tlsCa: ca.cert });
            assert.equal((await gateway.proxy('/')).status, 502);
            await routeTo(gateway, url, { tlsCa: ca.cert, tlsCert: cert, tlsKey: key, healthPath: '/up', healthInterval: '20ms' });
            assert.equal((await gateway.proxy('/')).text, 'gateway.test');
            await until('checks have it too', async () => (await gateway.admin('GET', '/api/v1/service-health/s')).json.data.urls[0].state === 'up');
            const shown = (await gateway.admin('GET', '/api/v1/service/s')).json.data;
            assert.equal(shown.tlsCert, cert);
            assert.doesNotMatch(JSON.stringify(shown), /PRIVATE KEY/);
            const change = await gateway.admin('PATCH', '/api/v1/service/s', { retries: 1 }, { headers: { 'Content-Type': 'application/merge-patch+json' } });
            assert.equal(change.status, 200, change.text);
            assert.equal((await gateway.proxy('/')).text, 'gateway.test');
            // Applying a file without the key, such as an export, preserves it.
            const file = join(gateway.dir, 'state.yaml');
            writeFileSync(file, (await cli(gateway.adminUrl, ['export'])).stdout);
            assert.doesNotMatch(readFileSync(file, 'utf8'), /PRIVATE KEY/);
            const applied = await cli(gateway.adminUrl, ['apply', '-f', file]);
            assert.equal(applied.status, 0, applied.stderr);
            assert.equal((await gateway.proxy('/')).text, 'gateway.test');
            for (const [fields, why] of [
                [{ tlsCert: cert }, invalid('tlsKey', 'invalid_value', 'tlsCert', 'tlsKey')],
                [{ tlsCert: cert, tlsKey: local.key }, invalid('tlsKey', 'invalid_value', 'certificate')],
                [{ tlsCa: 'none' }, invalid('tlsCa', 'invalid_value', 'PEM')],
                [{ tlsCa: cert, tlsSkipVerify: true }, invalid('tlsCa', 'invalid_value', 'tlsSkipVerify')],
                [{ tlsServerName: 'a:1' }, invalid('tlsServerName', 'invalid_value', 'port')],
                [{ tlsKeyFile: keyFile }, invalid('tlsKeyFile', 'unknown_field')],
            ]) {
                const rejected = await gateway.admin('PUT', '/api/v1/service', { name: 'x', urls: [url], ...fields });
                assert.equal(rejected.status, 400);
                assertError(rejected, why);
            }
        });
        const services = [{ name: 's', urls: [url], tlsCaFile: join(ca.dir, 'ca.pem'), tlsCertFile: certFile, tls_key_file: keyFile }];
        const routes = [{ name: 'r', paths: ['/*'], methods: ['*'], service: 's' }];
        await withGateway({ workers: 1, proxy: { init_resources: { services, routes } } }, async (gateway) => {
            assert.equal((await gateway.proxy('/')).text, 'gateway.test');
        });
    });
});

test('OpenSSL\'s key exchange groups are not narrowed for upstreams', () => withSecure({ ecdhCurve: 'P-521' }, (req, res) => res.end('ok'), (server, port) => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.put('service', { name: 's', urls: [`https://127.0.0.1:${port}`] });
    await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], service: 's' });
    assert.equal((await gateway.proxy('/')).text, 'ok');
}, trusted)));
