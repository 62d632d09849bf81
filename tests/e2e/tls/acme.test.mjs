// Automatic certificates (ACME), against Pebble.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import https from 'node:https';
import { join } from 'node:path';
import test from 'node:test';
import tls from 'node:tls';
import { assertError, invalid } from '../lib/errors.mjs';
import { TestCa } from '../lib/certificates.mjs';
import { Gateway, tlsPortOf, until, withGateway } from '../lib/gateway.mjs';
import { Pebble } from '../lib/pebble.mjs';

const ca = new TestCa();
const trusted = { env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') } };

async function withAcme(config, fn, start = {}) {
    const pebble = await new Pebble(ca).choosePorts();
    const all = { acme: { directory: pebble.directory, email: 'ops@example.test', ...config.acme }, proxy: { tls: { port: 0, auto_generate: true }, ...config.proxy } };
    try {
        await withGateway(all, async (gateway) => {
            gateway.tlsPort = await tlsPortOf(gateway);
            await pebble.start({ httpPort: gateway.proxyPort, tlsPort: gateway.tlsPort, ...start });
            return fn(gateway, pebble);
        }, trusted);
    } finally {
        pebble.stop();
    }
}

// Returns the certificate that a client gets for a host, { subject, issuer, ... }, or an error.
function shown(gateway, pebble, servername) {
    return new Promise((done, fail) => {
        const socket = tls.connect({ port: gateway.tlsPort, host: '127.0.0.1', servername, ca: pebble.root }, () => {
            done(socket.getPeerCertificate());
            socket.destroy();
        });
        socket.on('error', fail);
    });
}

test('a domain gets a certificate for all of its hosts, and keeps it', async () => {
    await withAcme({ proxy: { redirect_https: ['*'] } }, async (gateway, pebble) => {
        await gateway.put('domain', { name: 'shop', patterns: ['shop.example.test', 'www.shop.example.test'], acme: true });
        await gateway.logged(/acme: domain default\/shop has a new certificate/);
        const { serialNumber, subjectaltname } = await until('it is shown', () => shown(gateway, pebble, 'www.shop.example.test'));
        assert.deepEqual(subjectaltname.split(', ').sort(), ['DNS:shop.example.test', 'DNS:www.shop.example.test']);
        await assert.rejects(shown(gateway, pebble, 'other.example.test'));

        const { json } = await gateway.admin('GET', '/api/v1/domain/shop');
        assert.equal(json.data.acme, true);
        assert.doesNotMatch(JSON.stringify(json), /BEGIN/);

        const expiry = () => gateway.admin('GET', '/api/v1/stats/server').then((got) => got.json.data.certificates.find((c) => c.name === 'domain default/shop'));
        assert.ok(Date.parse((await until('its end is known', expiry)).expiresAt) > Date.now());

        // A backup has the keys, unless it is asked to omit them.
        assert.match((await gateway.admin('GET', '/api/v1/backup')).text, /PRIVATE KEY/);
        const backup = await gateway.admin('GET', '/api/v1/backup?acme=false');
        assert.equal(backup.status, 200);
        assert.doesNotMatch(backup.text, /PRIVATE KEY/);

        // The same after a restart, without another order.
        await gateway.stop();
        const again = new Gateway({ ...gateway.config, proxy: { ...gateway.config.proxy, port: gateway.proxyPort } }, { dir: gateway.dir, ...trusted });
        try {
            await again.start();
            again.tlsPort = await tlsPortOf(again);
            assert.equal((await shown(again, pebble, 'shop.example.test')).serialNumber, serialNumber);

            // Adding a host needs a new certificate.
            await again.put('domain', { name: 'shop', patterns: ['shop.example.test', 'new.shop.example.test'], acme: true });
            await again.logged(/acme: domain default\/shop has a new certificate/);
            await until('it is shown', () => shown(again, pebble, 'new.shop.example.test'));
        } finally {
            await again.stop();
        }
    });
});

test('a host that is unreachable on port 80 is validated on port 443', async () => {
    await withAcme({}, async (gateway, pebble) => {
        await gateway.put('domain', { name: 'a', patterns: ['a.example.test'], acme: true });
        await gateway.logged(/acme: domain default\/a has a new certificate/);
        await until('it is shown', () => shown(gateway, pebble, 'a.example.test'));
        await gateway.logged(/info .*acme: domain default\/a: ACME challenge failed: .*; tls-alpn-01 is tried/);
    }, { httpPort: 1 });
});

test('an ACME server that has lost the account', async () => {
    await withAcme({}, async (gateway, pebble) => {
        await gateway.put('domain', { name: 'a', patterns: ['a.example.test'], acme: true });
        await gateway.logged(/acme: domain default\/a has a new certificate/);
        pebble.stop();
        await pebble.start({ httpPort: gateway.proxyPort });
        await gateway.put('domain', { name: 'b', patterns: ['b.example.test'], acme: true });
        await gateway.logged(/acme: domain default\/b has a new certificate/);
        assert.doesNotMatch(gateway.log, /no certificate for/);
    });
});

test('a failed order is reported, and retried only after a delay', async () => {
    await withAcme({}, async (gateway) => {
        const domain = { name: 'a', patterns: ['a.example.test'], acme: true };
        await gateway.put('domain', domain);
        await gateway.logged(/warn .*acme: no certificate for domain default\/a: ACME challenge failed: .*; next attempt at 20/);
        // Neither a domain update nor a control restart shortens the delay.
        const at = gateway.log.length;
        await gateway.put('domain', { ...domain, priority: 1 });
        writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, tags: ['other'] }));
        gateway.child.kill('SIGHUP');
        await gateway.logged(/reloaded: control and/, at);
        await gateway.put('domain', { name: 'b', patterns: ['b.example.test'], acme: true });
        await gateway.logged(/acme: no certificate for domain default\/b/, at);
        assert.doesNotMatch(gateway.log.slice(at), /default\/a/);
        // Other hosts are unaffected.
        await gateway.put('domain', { ...domain, patterns: ['mended.example.test'] });
        await gateway.logged(/acme: no certificate for domain default\/a/, at);
    }, { httpPort: 1, tlsPort: 1 });
});

test('external account binding', async () => {
    const secret = Buffer.alloc(32, 7).toString('base64url');
    await withAcme({ acme: { eab_kid: 'customer-1', eab_hmac_key: secret } }, async (gateway) => {
        await gateway.put('domain', { name: 'a', patterns: ['a.example.test'], acme: true });
        await gateway.logged(/acme: domain default\/a has a new certificate/);
    }, { binding: { 'customer-1': secret } });
});

test('hosts that ACME cannot validate are rejected', async () => {
    await withGateway({}, async (gateway) => {
        for (const host of ['*example.test', '*.*.example.test', '*.test', '/a.*/', 'localhost', '10.0.0.1']) {
            const { status, text } = await gateway.admin('PUT', '/api/v1/domain', { name: 'a', patterns: ['ok.example.test', host], acme: true });
            assert.equal(status, 400, host);
            assert.ok(text.includes(`ACME supports only public host names such as shop.example.com or *.example.com, not ${host}: set cert and key instead`), text);
        }
        const { cert, key } = ca.issue(['a.example.test']);
        const both = await gateway.admin('PUT', '/api/v1/domain', { name: 'a', patterns: ['a.example.test'], acme: true, cert, key });
        assertError(both, invalid('acme', 'invalid_value', 'cert'));
    });
});

test('a certificate is renewed when the ACME server suggests it (ARI)', async () => {
    // Pebble behind a server with ARI: renew the first certificate immediately, others in a month.
    const requests = [];
    const orders = [];
    const { cert, key } = ca.issue(['localhost']);
    const front = https.createServer({ cert, key }, (req, res) => {
        const body = [];
        req.on('data', (part) => body.push(part)).on('end', () => {
            const text = Buffer.concat(body).toString();
            if (req.url.startsWith('/renewal/')) {
                const id = req.url.slice('/renewal/'.length);
                const from = Date.now() + (requests.length === 0 || requests[0] === id ? -2 : 30 * 24) * 3600000;
                requests.push(id);
                res.end(JSON.stringify({ suggestedWindow: { start: new Date(from).toISOString(), end: new Date(from + 3600000).toISOString() } }));
                return;
            }
            const forwarded = https.request({ host: 'localhost', port: front.pebble.port, path: req.url, method: req.method, headers: req.headers, ca: ca.cert }, (response) => {
                const got = [];
                response.on('data', (part) => got.push(part)).on('end', () => {
                    const whole = Buffer.concat(got);
                    // Pebble rejects some nonces, to check that clients retry.
                    if (req.url === '/order-plz' && response.statusCode === 201) orders.push(JSON.parse(Buffer.from(JSON.parse(text).payload, 'base64url')));
                    const headers = { ...response.headers };
                    delete headers['content-length'];
                    res.writeHead(response.statusCode, headers);
                    res.end(req.url === '/dir' ? JSON.stringify({ ...JSON.parse(whole), renewalInfo: `https://${req.headers.host}/renewal` }) : whole);
                });
            });
            forwarded.on('error', () => res.destroy());
            forwarded.end(text);
        });
    });
    await new Promise((done) => front.listen(0, '127.0.0.1', done));
    try {
        await withAcme({ acme: { directory: `https://localhost:${front.address().port}/dir` } }, async (gateway, pebble) => {
            front.pebble = pebble;
            await gateway.put('domain', { name: 'a', patterns: ['a.example.test'], acme: true });
            await until('the second certificate was asked about', () => new Set(requests).size === 2);
            const { serialNumber } = await until('it is shown', () => shown(gateway, pebble, 'a.example.test'));
            const serial = (id) => Buffer.from(id.split('.')[1], 'base64url').toString('hex').replace(/^(00)+/, '').toUpperCase();
            assert.equal(serial(requests.at(-1)), serialNumber.replace(/^(00)+/, ''));
            assert.deepEqual(orders.map((order) => order.replaces), [undefined, requests[0]]);
        });
    } finally {
        front.closeAllConnections();
        front.close();
    }
});
