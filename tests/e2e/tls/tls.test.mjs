// TLS clients: certificate selection, and parity with plain HTTP.
import assert from 'node:assert/strict';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import { join } from 'node:path';
import test from 'node:test';
import tls from 'node:tls';
import { assertError, invalid } from '../lib/errors.mjs';
import { octets } from '../lib/body_ways.mjs';
import { TestCa } from '../lib/certificates.mjs';
import { cli } from '../lib/cli.mjs';
import { Gateway, request, tlsPortOf, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';
import { Raw } from '../lib/raw.mjs';
import { echoUpgrade, echoes } from '../lib/tunnel.mjs';

const ca = new TestCa();
const local = ca.issue(['localhost', '127.0.0.1']);
const files = ({ certFile, keyFile }) => ({ cert_file: certFile, key_file: keyFile });

async function withTls(settings, fn, config = {}) {
    await withGateway({ ...config, proxy: { ...config.proxy, tls: { port: 0, ...files(local), ...settings } } }, async (gateway) => {
        gateway.tlsPort = await tlsPortOf(gateway);
        return fn(gateway);
    });
}

const get = (gateway, path, options) => request(`https://localhost:${gateway.tlsPort}${path}`, { ca: ca.cert, ...options });

// Returns a raw client after the TLS handshake.
async function connect(gateway, options = {}) {
    const socket = tls.connect({ port: gateway.tlsPort, host: '127.0.0.1', ca: ca.cert, servername: 'localhost', allowHalfOpen: true, ...options });
    await new Promise((done, fail) => {
        socket.once('secureConnect', done);
        socket.once('error', fail);
    });
    return new Raw(socket);
}

const shownName = async (gateway, servername) => {
    const client = await connect(gateway, { servername, rejectUnauthorized: false });
    const { subject } = client.socket.getPeerCertificate();
    client.close();
    return subject.CN;
};

async function reload(gateway, change, pattern = /reloaded: control and/) {
    const at = gateway.log.length;
    change?.(gateway.config);
    writeFileSync(gateway.file, JSON.stringify(gateway.config));
    gateway.child.kill('SIGHUP');
    await gateway.logged(pattern, at);
}

test('a TLS request is proxied like any other, and marked as secure', async () => {
    await withUpstream((req, res) => {
        const chunks = [];
        req.on('data', (chunk) => chunks.push(chunk));
        req.on('end', () => {
            res.setHeader('X-Proto', req.headers['x-forwarded-proto']);
            res.end(Buffer.concat(chunks));
        });
    }, async (url) => {
        await withTls({}, async (gateway) => {
            await gateway.put('service', { name: 's', urls: [url] });
            await gateway.put('route', { name: 'r', paths: ['/*'], methods: ['*'], service: 's' });
            for (const size of [0, 1, 16383, 16384, 16385, 100000, 5 << 20]) {
                const body = octets(size);
                const got = await get(gateway, '/a', { method: 'POST', body });
                assert.equal(got.status, 200);
                assert.equal(got.headers['x-proto'], 'https');
                assert.ok(got.bytes.equals(body), `${size} bytes`);
            }
            // Two pipelined requests, then a fragmented one, on one connection.
            const client = await connect(gateway);
            client.send('GET /1 HTTP/1.1\r\nHost: a\r\n\r\nGET /2 HTTP/1.1\r\nHost: a\r\n\r\n');
            await client.see(/(HTTP\/1\.1 200 OK[^]*){2}/);
            for (const chunk of ['POST /3 HTTP/1.1\r\nHo', 'st: a\r\nContent-Length: 5\r\nConnection: close\r\n\r\nab', 'cde']) {
                client.send(chunk);
                await new Promise(setImmediate);
            }
            await client.see(/abcde$/);
            await client.end();
        });
    });
});

test('a TLS tunnel carries both directions and supports half-close', async () => {
    const upstream = http.createServer().on('upgrade', echoUpgrade).listen(0, '127.0.0.1');
    await new Promise((done) => upstream.once('listening', done));
    await withTls({}, async (gateway) => {
        await gateway.put('service', { name: 's', urls: [`http://127.0.0.1:${upstream.address().port}`] });
        await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], service: 's' });
        const client = await connect(gateway);
        client.send('GET / HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n');
        await client.see(/^HTTP\/1\.1 101 [^]*\r\n\r\n/);
        await echoes(client, 'hello');
        client.data = Buffer.alloc(0);
        const sent = octets(3 << 20);
        client.send(sent);
        client.socket.end();
        await client.end(20000);
        assert.ok(client.data.equals(sent));
    });
    upstream.close();
});

test('only TLS 1.2 and 1.3 are accepted, and plain HTTP gets an error response', async () => {
    await withTls({}, async (gateway) => {
        for (const [version, protocol] of [['TLSv1.2', 'TLSv1.2'], ['TLSv1.3', 'TLSv1.3']]) {
            const client = await connect(gateway, { minVersion: version, maxVersion: version, ALPNProtocols: ['h2', 'http/1.1'] });
            assert.equal(client.socket.getProtocol(), protocol);
            assert.equal(client.socket.alpnProtocol, 'h2');
            client.close();
        }
        await assert.rejects(connect(gateway, { minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' }), /alert|version/i);
        for (const method of ['GET', 'DELETE', 'PROPFIND']) {
            const plain = await Raw.connect(gateway.tlsPort);
            plain.send(`${method} / HTTP/1.1\r\nHost: a\r\n\r\n${'x'.repeat(100000)}`);
            await plain.see(/\}$/);
            assert.match(plain.text, /^HTTP\/1\.1 400 Bad Request\r\n[^]*\r\n\r\n\{"error":"plain HTTP request sent to an HTTPS port","status":400,"code":"malformed_request"\}$/);
            plain.close();
        }
        const other = await Raw.connect(gateway.tlsPort);
        other.send('\0'.repeat(100));
        await other.end();
        assert.doesNotMatch(other.text, /HTTP/);
        // A silent client loses its connection.
        const silent = await Raw.connect(gateway.tlsPort);
        await silent.end();
        await until('the handshakes are counted', async () => {
            const m = await metrics(gateway);
            return m.value('dgate_tls_handshakes_total', 'result="ok"') > 0 && m.value('dgate_tls_handshakes_total', 'result="failed"') > 1;
        });
    }, { limits: { header_timeout_ms: 500 } });
});

test('a session resumes on any worker, and after a reload', async () => {
    await withTls({}, async (gateway) => {
        let session;
        const again = async () => {
            const client = await connect(gateway, { session, maxVersion: 'TLSv1.2' });
            session = client.socket.getSession();
            const reused = client.socket.isSessionReused();
            client.close();
            return reused;
        };
        assert.equal(await again(), false);
        for (let i = 0; i < 8; i++) assert.equal(await again(), true);
        await reload(gateway, (config) => (config.tags = ['two']));
        assert.equal(await again(), true);
    });
});

test('domain certificates are selected by SNI, and change without a restart', async () => {
    await withTls({}, async (gateway) => {
        const a = ca.issue(['a.test', '*.a.test']);
        const b = ca.issue(['b.test'], { type: 'rsa' });
        const put = (name, patterns, { cert, key }, more) => gateway.put('domain', { name, patterns, cert, key, ...more });
        await put('a', ['a.test', '*.a.test'], a);
        await put('b', ['b.test'], b);
        await gateway.put('domain', { name: 'plain', patterns: ['c.test'] });
        for (const [servername, shown] of [['a.test', 'a.test'], ['A.TEST', 'a.test'], ['x.a.test', 'a.test'], ['b.test', 'b.test'], ['c.test', 'localhost'], ['other.test', 'localhost'], [undefined, 'localhost']])
            assert.equal(await shownName(gateway, servername ?? ''), shown, servername);
        const open = await connect(gateway, { servername: 'b.test' });
        await put('b', ['b.test'], ca.issue(['new.test', 'b.test']));
        assert.equal(await shownName(gateway, 'b.test'), 'new.test');
        open.send('GET / HTTP/1.1\r\nHost: b.test\r\n\r\n');
        await open.see(/^HTTP\/1\.1 404/);
        open.close();
        // The key is never returned, and the returned resource can be sent back.
        const shown = (await gateway.admin('GET', '/api/v1/domain/a')).json.data;
        assert.equal(shown.cert, a.cert);
        assert.equal(shown.key, '**redacted**');
        assert.equal((await gateway.admin('PATCH', '/api/v1/domain/a', JSON.stringify({ priority: 3, key: shown.key }))).status, 200);
        assert.equal(await shownName(gateway, 'a.test'), 'a.test');
        assert.equal((await gateway.admin('DELETE', '/api/v1/domain/a')).status, 200);
        assert.equal(await shownName(gateway, 'a.test'), 'localhost');
        for (const [body, expected] of [
            [{ cert: a.cert }, invalid('key', 'invalid_value')], [{ key: a.key }, invalid('cert', 'invalid_value')], [{ cert: 'x', key: a.key }, invalid('cert', 'invalid_value', 'certificate', 'PEM')],
            [{ cert: a.cert, key: 'x' }, invalid('key', 'invalid_value', 'PEM')], [{ cert: a.cert, key: b.key }, invalid('key', 'invalid_value')], [{ certFile: a.certFile }, invalid('certFile', 'unknown_field')],
        ]) {
            const rejected = await gateway.admin('PUT', '/api/v1/domain/bad', JSON.stringify({ patterns: ['bad.test'], ...body }));
            assert.equal(rejected.status, 400, JSON.stringify(body));
            assertError(rejected, expected);
        }
    });
});

test('an export omits keys, and applying it preserves them', async () => {
    await withTls({}, async (gateway) => {
        const { cert, key } = ca.issue(['a.test']);
        await gateway.put('domain', { name: 'a', patterns: ['a.test'], cert, key });
        const file = join(gateway.dir, 'all.yaml');
        const text = (await cli(gateway.adminUrl, ['export'])).stdout;
        assert.doesNotMatch(text, /PRIVATE/);
        writeFileSync(file, text);
        assert.equal((await cli(gateway.adminUrl, ['diff', '-f', file])).status, 0);
        writeFileSync(file, text.replace('a.test', 'b.test'));
        assert.equal((await cli(gateway.adminUrl, ['apply', '-y', '-f', file])).status, 0);
        assert.equal(await shownName(gateway, 'b.test'), 'a.test');
        const other = ca.issue(['b.test']);
        const domain = { name: 'a', patterns: ['b.test'], cert: other.cert };
        const plan = (domains) => gateway.admin('POST', '/api/v1/plan', JSON.stringify({ domains }));
        assertError(await plan([domain]), invalid('domains[0].key', 'invalid_value', 'certificate'));
        assertError(await plan([{ ...domain, name: 'new' }]), invalid('domains[0].key', 'invalid_value'));
        assert.equal((await plan([{ name: 'a', patterns: ['b.test'] }])).status, 200);
    });
});

test('a reload reads a renewed certificate, and an invalid one changes nothing', async () => {
    const mine = ca.issue(['first.test', 'localhost']);
    await withTls(files(mine), async (gateway) => {
        assert.equal(await shownName(gateway, 'localhost'), 'first.test');
        const next = ca.issue(['second.test', 'localhost']);
        writeFileSync(mine.certFile, next.cert);
        await reload(gateway, undefined, /proxy\.tls: the key does not match the certificate[^]*not reloaded/);
        assert.equal(await shownName(gateway, 'localhost'), 'first.test');
        writeFileSync(mine.keyFile, next.key);
        await reload(gateway);
        assert.equal(await shownName(gateway, 'localhost'), 'second.test');
    });
});

test('invalid certificate files fail startup with the reason', async () => {
    const none = join(ca.dir, 'none.pem');
    const empty = join(ca.dir, 'empty.pem');
    const locked = join(ca.dir, 'locked.key');
    writeFileSync(empty, '');
    const weak = ca.issue(['weak.test'], { type: 'weak' });
    ca.run('pkey', '-in', local.keyFile, '-aes128', '-passout', 'pass:x', '-out', locked);
    for (const [settings, expected] of [
        [{ cert_file: local.certFile, key_file: undefined }, /proxy\.tls: cert_file and key_file go together: key_file is missing/],
        [{ cert_file: none }, /proxy\.tls\.cert_file: cannot read .*none\.pem/],
        [{ cert_file: empty }, /proxy\.tls: the certificate is not PEM/],
        [{ key_file: local.certFile }, /proxy\.tls: the key is not PEM/],
        [files(weak), /proxy\.tls: the certificate is too weak for TLS: ee key too small/],
        [{ key_file: locked }, /proxy\.tls: the key is encrypted/],
        [{ port: 70000 }, /proxy\.tls\.port/],
    ]) await assert.rejects(withTls(settings, () => {}), expected);
});

test('for development, the server generates and stores a self-signed certificate', async () => {
    const gateway = new Gateway({ proxy: { tls: { port: 0, auto_generate: true } } });
    const start = async () => {
        await gateway.start();
        gateway.tlsPort = await tlsPortOf(gateway);
        const client = await connect(gateway, { ca: undefined, rejectUnauthorized: false });
        const { fingerprint256, subjectaltname } = client.socket.getPeerCertificate();
        client.close();
        assert.match(subjectaltname, /DNS:localhost, IP Address:127\.0\.0\.1, /);
        return fingerprint256;
    };
    try {
        const first = await start();
        const dir = join(gateway.dir, 'data');
        assert.equal(statSync(join(dir, 'tls-key.pem')).mode & 0o777, 0o600);
        assert.equal((await request(`https://localhost:${gateway.tlsPort}/`, { ca: readFileSync(join(dir, 'tls-certificate.pem')) })).status, 404);
        await gateway.stop();
        delete gateway.exit;
        gateway.log = '';
        assert.equal(await start(), first);
    } finally {
        await gateway.remove();
    }
});

test('the admin API has its own TLS port, which modules cannot reach either', async () => {
    await withGateway({ admin: { tls: { port: 0, ...files(local) } } }, async (gateway) => {
        const port = await until('it is announced', () => Number(/admin API with TLS on https:\/\/\S+:(\d+)/.exec(gateway.log)?.[1]));
        const url = `https://localhost:${port}/api/v1/namespace`;
        assert.equal((await request(url, { ca: ca.cert })).json.data[0].name, 'default');
        assert.equal((await request(url, { ca: ca.cert, method: 'PUT', body: '{"name":"made"}' })).status, 201);
        assert.equal((await request(url, { ca: ca.cert, headers: { Host: 'evil.example' }, servername: 'localhost' })).status, 403);
        assert.equal((await gateway.admin('GET', '/api/v1/namespace/made')).status, 200);
        await gateway.module('m', `export const requestHandler = async (ctx) => ctx.response().send(await fetch("${url.replace("localhost", "127.0.0.1")}").then((r) => r.text(), (e) => e.message));
            export const fetchUpstream = () => "https://127.0.0.1:${port}";`);
        await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], modules: ['m'] });
        assert.match((await gateway.proxy('/')).text, /the admin API of this gateway/);
        await reload(gateway, (config) => (config.tags = ['two']));
        assert.equal((await request(url, { ca: ca.cert })).status, 200);
        const at = gateway.log.length;
        gateway.child.kill('SIGUSR2');
        await gateway.logged(/upgraded from/, at);
        assert.equal((await request(url, { ca: ca.cert })).status, 200);
    }, { env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') } });
    await assert.rejects(withGateway({ admin: { tls: { port: 0 } } }, () => {}), /admin\.tls: needs cert_file and key_file, or auto_generate/);
});

test('redirect_https redirects to the TLS port', async () => {
    await withTls({}, async (gateway) => {
        const got = await gateway.proxy('/a?b', { headers: { Host: 'secure.test:1' } });
        assert.deepEqual([got.status, got.headers.location], [307, `https://secure.test:${gateway.tlsPort}/a?b`]);
        assert.equal((await get(gateway, '/a', { headers: { Host: 'secure.test' }, servername: 'localhost' })).status, 404);
    }, { proxy: { redirect_https: ['secure.test'] } });
});

test('the PROXY header comes before TLS', async () => {
    await withTls({}, async (gateway) => {
        await gateway.module('m', 'export const requestHandler = (ctx) => ctx.response().send(ctx.request().headers.get("x") + " " + ctx.request().remoteAddress)');
        await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], modules: ['m'] });
        const socket = net.connect(gateway.tlsPort, '127.0.0.1');
        socket.write('PROXY TCP4 192.0.2.7 192.0.2.1 1 2\r\n');
        const client = await connect(gateway, { socket, port: undefined, host: undefined });
        client.send('GET / HTTP/1.1\r\nHost: a\r\nX: y\r\nConnection: close\r\n\r\n');
        await client.end();
        assert.match(client.text, /^HTTP\/1\.1 200 [^]*y 192\.0\.2\.7$/);
    }, { proxy: { proxy_protocol: 'on', trusted_proxies: ['127.0.0.1'] } });
});

test('a reload and an upgrade under load lose no request over TLS', async () => {
    await withTls({}, async (gateway) => {
        await gateway.module('m', 'export const requestHandler = (ctx) => ctx.response().send("ok")');
        await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], modules: ['m'] });
        let running = true;
        let count = 0;
        const client = async () => {
            while (running) {
                assert.equal((await get(gateway, '/')).text, 'ok');
                count++;
            }
        };
        const clients = [client(), client(), client()];
        await until('requests', () => count > 20);
        await reload(gateway, (config) => (config.tags = ['two']));
        const at = gateway.log.length;
        gateway.child.kill('SIGUSR2');
        await gateway.logged(/upgraded from/, at);
        const then = count;
        await until('more requests', () => count > then + 20);
        running = false;
        await Promise.all(clients);
    });
});
