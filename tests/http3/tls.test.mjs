// The QUIC handshake: cipher suites, certificates by SNI, mTLS, resumption, and failures.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestCa } from '../e2e/lib/certificates.mjs';
import { until } from '../e2e/lib/gateway.mjs';
import { alertCode } from './client.mjs';
import { pattern, withOrigin } from './origin.mjs';
import { ca } from './site.mjs';

const [UNKNOWN_CA, CERTIFICATE_REQUIRED, NO_APPLICATION_PROTOCOL] = [48, 116, 120].map(alertCode);

test('handshakes', (t) => withOrigin({ workers: 2 }, async (site) => {
    const { gateway } = site;
    const failures = (reason) => site.counts('dgate_tls_handshake_failures_total', `reason="${reason}"`);
    const partners = new TestCa();
    const { certFile, keyFile } = partners.issue(['ada']);
    const own = ca.issue(['mtls.test']);
    const domain = { name: 'mtls', patterns: ['mtls.test'], cert: own.cert, key: own.key, clientCa: partners.cert };
    await gateway.put('domain', domain);
    await gateway.put('domain', { name: 'open', patterns: ['localhost', '127.0.0.1'] });

    await t.test('each cipher suite works, also after a key update and with a new ID', async () => {
        for (const cipher of ['AES_128_GCM_SHA256', 'AES_256_GCM_SHA384', 'CHACHA20_POLY1305_SHA256']) {
            const session = site.connect({ cipher });
            assert.equal((await session.fetch('/')).status, 200);
            session.command('update_key');
            session.command('change_id');
            assert.ok((await session.fetch('/bytes/50000')).bytes.equals(pattern(50000)), cipher);
        }
    });

    await t.test('a ticket resumes the session on any worker, without 0-RTT', async () => {
        for (let i = 0; i < 6; i++) {
            const session = site.connect({ ticket: 'open' });
            assert.equal((await session.fetch('/')).status, 200);
            assert.equal((await until('a ticket', () => session.ticket)).earlyData, 0);
            assert.equal(session.handshake.resumed, i > 0);
        }
    });

    await t.test("SNI selects the domain's certificate, and the upstream gets the client's", async () => {
        const session = site.connect({ servername: 'mtls.test', certFile, keyFile });
        assert.match((await session.fetch('/')).json.headers['client-cert'], /^:MII/);
        assert.equal(session.handshake.subject, 'CN=mtls.test');
    });

    await t.test('mTLS rejects a missing or foreign certificate', async () => {
        assert.equal(await site.connect({ servername: 'mtls.test' }).ended, CERTIFICATE_REQUIRED);
        assert.equal(await site.connect({ servername: 'mtls.test', certFile: own.certFile, keyFile: own.keyFile }).ended, UNKNOWN_CA);
        await failures('client_certificate_missing');
        await failures('client_certificate_invalid');
        await gateway.logged('client_certificate_missing, SNI mtls.test');
    });

    await t.test('a handshake for another name, or for none, does not reach an mTLS host', async () => {
        for (const options of [{}, { servername: '', ca: undefined }]) {
            const { status } = await site.connect(options).fetch('/', { headers: { ':authority': 'mtls.test' } });
            assert.ok(status === 421 || status === 403, String(status));
        }
    });

    await t.test('a connection is told to leave when its client CA is replaced', async () => {
        const session = site.connect({ servername: 'mtls.test', certFile, keyFile });
        assert.equal((await session.fetch('/')).status, 200);
        await gateway.put('domain', { ...domain, clientCa: ca.cert });
        assert.equal((await session.fetch('/')).status, 421);
        await until('GOAWAY', () => session.goaways.length > 0);
    });

    await t.test('ALPN must select h3', async () => {
        for (const alpn of [['h2'], ['acme-tls/1'], null]) assert.equal(await site.connect({ alpn }).ended, NO_APPLICATION_PROTOCOL, String(alpn));
    });

    await t.test("a client's alert is counted", async () => {
        await site.connect({ ca: partners.cert }).ended;
        await failures('client_alert');
    });
}));
