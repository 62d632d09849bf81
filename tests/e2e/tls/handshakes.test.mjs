// What a handshake selects and reports: certificates, client CAs, tickets, groups, upstream SNI.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import http2 from 'node:http2';
import net from 'node:net';
import { join } from 'node:path';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { request, tlsPortOf, until, withGateway } from '../lib/gateway.mjs';
import { shown } from '../lib/tls_client.mjs';

const ca = new TestCa();

function withTls(config, fn) {
    return withGateway({ workers: 1, ...config, proxy: { tls: { port: 0, auto_generate: true }, ...config.proxy } }, async (gateway) => fn(gateway, await tlsPortOf(gateway)));
}

function pair(...names) {
    const { cert, key } = ca.issue(names);
    return { cert, key };
}

const get = (port, host, options) => request(`https://127.0.0.1:${port}/`, { servername: host, headers: { host }, rejectUnauthorized: false, ...options });

// Returns a CA that parent has signed.
function intermediate(parent, name) {
    const sub = new TestCa();
    sub.run('req', '-x509', '-key', 'ca.key', '-subj', `/CN=${name}`, '-CA', join(parent.dir, 'ca.pem'), '-CAkey', join(parent.dir, 'ca.key'), '-out', 'ca.pem');
    sub.cert = readFileSync(join(sub.dir, 'ca.pem'), 'utf8');
    return sub;
}

function crlOf(issuer, revokedFile) {
    writeFileSync(join(issuer.dir, 'index'), '');
    writeFileSync(join(issuer.dir, 'crl.cnf'), '[ca]\ndefault_ca=own\n[own]\ndatabase=index\ncertificate=ca.pem\nprivate_key=ca.key\ndefault_md=sha256\ndefault_crl_days=5\n');
    issuer.run('ca', '-config', 'crl.cnf', '-revoke', revokedFile);
    return issuer.run('ca', '-config', 'crl.cnf', '-gencrl');
}

test('a certificate that is valid for the name goes first', async () => {
    const { certFile, keyFile } = ca.issue(['default.test', 'a.us.shop.test']);
    await withTls({ proxy: { tls: { port: 0, cert_file: certFile, key_file: keyFile } } }, async (gateway, port) => {
        await gateway.put('namespace', { name: 'platform' });
        await gateway.put('domain', { name: 'all', patterns: ['*.shop.test'], priority: 9, ...pair('all', '*.shop.test') });
        await gateway.put('domain', { name: 'eu', patterns: ['a.eu.shop.test'], ...pair('eu', 'a.eu.shop.test') });
        await gateway.put('domain', { name: 'shared', namespace: 'platform', patterns: ['*.test'], priority: -9, ...pair('shared', '*.asia.shop.test') });
        for (const [host, name] of [['a.shop.test', 'all'], ['a.eu.shop.test', 'eu'], ['a.asia.shop.test', 'shared'], ['a.us.shop.test', 'default.test'], ['a.other.shop.test', 'all']])
            assert.equal((await shown(port, host)).subject.CN, name, host);
    });
});

test('a write warns about a certificate that fits none of the hosts', async () => {
    await withTls({}, async (gateway) => {
        const certificate = pair('*.shop.test', 'Blog.test', '10.0.0.1');
        for (const [patterns, warns] of [
            [['a.shop.test'], false], [['*.shop.test'], false], [['*.test'], false], [['*'], false], [['other.test', 'blog.test'], false], [['10.0.0.1'], false], [['api.*.test'], false],
            [['shop.test'], true], [['a.b.shop.test'], true], [['*.eu.shop.test'], true], [['*.blog.test'], true], [['api.*.example'], true],
        ]) {
            const { status, json } = await gateway.admin('PUT', '/api/v1/domain', { name: 'a', patterns, ...certificate });
            assert.ok(status < 300, String(patterns));
            assert.equal(json.warnings?.length ?? 0, Number(warns), String(patterns));
        }
    });
});

test('an intermediate CA admits only its own clients, and can be revoked', async () => {
    const partners = intermediate(ca, 'partners');
    const staff = intermediate(ca, 'staff');
    const team = intermediate(partners, 'team');
    const [partner, revoked, member, employee] = [partners, partners, team, staff].map((issuer) => issuer.issue(['client']));
    await withTls({}, async (gateway, port) => {
        const admits = ({ cert, key }, chain = '') => get(port, 'p.test', { cert: cert + chain, key }).then(({ status }) => status === 404, () => false);
        const trust = (clientCa) => gateway.put('domain', { name: 'p', patterns: ['p.test'], clientCa });
        await trust(partners.cert + crlOf(partners, revoked.certFile));
        assert.deepEqual([await admits(partner), await admits(partner, partners.cert + ca.cert), await admits(member, team.cert)], [true, true, true]);
        assert.deepEqual([await admits(revoked), await admits(employee, staff.cert + ca.cert), await admits(ca.issue(['client']), ca.cert)], [false, false, false]);
        const crl = crlOf(ca, join(partners.dir, 'ca.pem'));
        for (const bundle of [ca.cert + partners.cert + team.cert, partners.cert + team.cert]) {
            await trust(bundle);
            assert.equal(await admits(member), true);
            await trust(bundle + crl);
            assert.equal(await admits(member), false);
        }
    });
});

test('a client without SNI is served only where the client certificate is optional', async () => {
    await withTls({}, async (gateway, port) => {
        await gateway.module('m', 'export const requestHandler = (ctx) => Response.json([ctx.request().clientCertificate, ctx.request().headers.get("Client-Cert") || null]);');
        await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], modules: ['m'], tags: ['accept:mtls_bypass'] });
        await gateway.put('domain', { name: 'optional', patterns: ['optional.test'], clientCa: ca.cert, clientCert: 'optional' });
        await gateway.put('domain', { name: 'required', patterns: ['required.test'], clientCa: ca.cert });
        assert.deepEqual((await get(port, 'optional.test', { servername: '', headers: { host: 'optional.test', 'client-cert': ':AA==:' } })).json, [null, null]);
        assert.equal((await get(port, 'required.test', { servername: '' })).status, 421);
        assert.equal((await get(port, 'optional.test', { servername: 'other.test' })).status, 421);
    });
});

test('resumed sessions get a new ticket, and OpenSSL\'s groups are not narrowed', async () => {
    await withTls({}, (gateway, port) => {
        const connect = (...args) => spawnSync('openssl', ['s_client', '-connect', `127.0.0.1:${port}`, '-tls1_3', '-ign_eof', ...args],
            { cwd: gateway.dir, encoding: 'utf8', input: 'GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n' }).stdout;
        connect('-sess_out', 'ticket0');
        for (const i of [0, 1]) assert.match(connect('-sess_in', `ticket${i}`, '-sess_out', `ticket${i + 1}`), /Reused, [^]*New Session Ticket arrived/);
        const hasMlKem = execFileSync('openssl', ['list', '-kem-algorithms'], { encoding: 'utf8' }).includes('X25519MLKEM768');
        for (const group of ['X25519', 'P-521', ...(hasMlKem ? ['X25519MLKEM768'] : [])]) assert.match(connect('-groups', group), /HTTP\/1.1 404/, group);
    });
});

test('failed handshakes are counted by reason, and logged at a limited rate', async () => {
    await withTls({ proxy: { tls: { port: 0 } }, limits: { header_timeout_ms: 2000 } }, async (gateway, port) => {
        await gateway.put('domain', { name: 'a', patterns: ['a.test'], ...pair('a.test') });
        await gateway.put('domain', { name: 'm', patterns: ['m.test'], clientCa: ca.cert, ...pair('m.test') });
        const raw = (use) => new Promise((done) => use(net.connect(port, '127.0.0.1').on('close', done).on('error', () => {}).resume()));
        const openssl = (...args) => spawnSync('openssl', ['s_client', '-connect', `127.0.0.1:${port}`, '-servername', 'a.test', ...args], { input: '' });
        const stranger = new TestCa().issue(['stranger']);
        const causes = {
            closed: () => raw((socket) => socket.end()),
            plain_http: () => raw((socket) => socket.end('GET / HTTP/1.1\r\n\r\n')),
            protocol_version: () => openssl('-tls1_1', '-cipher', 'ALL:@SECLEVEL=0'),
            no_shared_cipher: () => openssl('-tls1_2', '-cipher', 'AES128-SHA'),
            no_certificate: () => assert.rejects(shown(port, 'unknown.test')),
            client_certificate_missing: () => assert.rejects(get(port, 'm.test')),
            client_certificate_invalid: () => assert.rejects(get(port, 'm.test', stranger)),
            client_alert: () => openssl('-verify_return_error'),
            other: () => raw((socket) => socket.end(Buffer.alloc(20, 1))),
            timeout: () => raw((socket) => socket.write(Buffer.from([22]))),
        };
        const counted = (reason, n) => until(`${n} of ${reason}`, async () => (await gateway.admin('GET', '/metrics')).text.includes(`dgate_tls_handshake_failures_total{reason="${reason}"} ${n}\n`));
        await Promise.all(Array.from({ length: 5 }, causes.no_certificate));
        await counted('no_certificate', 5);
        for (const [reason, cause] of Object.entries(causes).filter(([name]) => name !== 'no_certificate')) {
            await cause();
            await counted(reason, 1);
        }
        await gateway.logged(/info .*TLS handshake with 127.0.0.1 failed: .*\(timeout,/);
        await gateway.logged(/unable to get local issuer certificate \(client_certificate_invalid, SNI m.test\)/);
        assert.equal(gateway.log.match(/\(no_certificate, SNI unknown.test\)/g).length, 1);
        assert.doesNotMatch(gateway.log, /\(closed,/);
    });
});

test('upstream SNI follows Host, and each name has its own connections', async () => {
    const upstream = http2.createSecureServer({ ...pair('a.test', 'b.test', 'fixed.test'), allowHTTP1: true }, (req, res) => res.end(`${req.socket.servername} ${req.socket.remotePort}`));
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    try {
        await withGateway({ workers: 1 }, async (gateway) => {
            const service = { name: 's', urls: [`https://127.0.0.1:${upstream.address().port}`], tlsCa: ca.cert, tlsServerName: 'fixed.test' };
            const seen = async (host) => (await gateway.proxy('/', { headers: { host } })).text;
            await gateway.put('service', service);
            await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], service: 's', preserveHost: true });
            assert.match(await seen('a.test'), /^fixed.test /);
            for (const protocol of [{}, { http2: true }, { http2Only: true }]) {
                await gateway.put('service', { ...service, ...protocol, tlsServerNameFromHost: true, failFast: true });
                const first = await seen('a.test');
                assert.match(first, /^a.test /);
                assert.match(await seen('b.test'), /^b.test /);
                assert.equal(await seen('A.test.:8080'), first);
                assert.match(await seen('127.0.0.1'), /^fixed.test /);
            }
            // A name that the upstream does not serve must not eject it.
            for (let i = 0; i < 5; i++) assert.equal((await gateway.proxy('/', { headers: { host: 'c.test' } })).json.code, 'upstream_tls_failed');
            assert.match(await seen('a.test'), /^a.test /);
        });
    } finally {
        upstream.close();
    }
});
