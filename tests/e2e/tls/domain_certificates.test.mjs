// Certificates of domains: sharing between namespaces, private keys in PEM fields, CRLs and mTLS.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import { join } from 'node:path';
import test from 'node:test';
import tls from 'node:tls';
import { TestCa } from '../lib/certificates.mjs';
import { withServers } from '../lib/cluster.mjs';
import { alter, unseal } from '../lib/damage.mjs';
import { request, tlsPortOf, withGateway } from '../lib/gateway.mjs';
import { withTeamHosts } from '../lib/teams.mjs';

const ca = new TestCa();
const own = ca.issue(['server']);
const TLS = { workers: 1, proxy: { tls: { port: 0, cert_file: own.certFile, key_file: own.keyFile } } };
const pair = ({ cert, key }) => ({ cert, key });

// The subject of the certificate that a client sees.
const shown = (port, servername) => new Promise((done, fail) => {
    const socket = tls.connect({ port, host: '127.0.0.1', servername, rejectUnauthorized: false }, () => {
        done(socket.getPeerCertificate().subject.CN);
        socket.destroy();
    }).on('error', fail);
});

test('another namespace\'s certificate is used only if valid and written by a global admin', () => withTeamHosts(async ({ gateway, ok }) => {
    const port = await tlsPortOf(gateway);
    const [wildcard, renewed] = [ca.issue(['*.shop.test']), ca.issue(['renewed', '*.shop.test'])];
    await ok('b', 'PATCH', 'domain/b/main', { patterns: ['b.shop.test'] });
    await ok('root', 'PUT', 'domain/a/wrong', { patterns: ['*'], priority: -1, ...pair(ca.issue(['other.test'])) });
    assert.equal(await shown(port, 'b.shop.test'), 'server');
    await ok('root', 'PUT', 'domain/a/platform', { patterns: ['*.shop.test'], priority: -2, ...pair(wildcard) });
    assert.equal(await shown(port, 'b.shop.test'), '*.shop.test');
    await ok('a', 'PATCH', 'domain/a/platform', { tags: ['edited'] });
    assert.equal(await shown(port, 'b.shop.test'), '*.shop.test');

    await ok('root', 'PUT', 'domain/b/own', { patterns: ['b.shop.test'], priority: -9, ...pair(ca.issue(['b.shop.test'])) });
    assert.equal(await shown(port, 'b.shop.test'), 'b.shop.test');
    await ok('b', 'DELETE', 'domain/b/own');

    const response = await ok('a', 'PATCH', 'domain/a/platform', { ...pair(renewed), certRestricted: false });
    assert.equal(response.data.certRestricted, true);
    assert.match(JSON.stringify(response.warnings), /only a global admin can write a shared certificate/);
    await ok('root', 'PATCH', 'domain/a/platform', { priority: 0, patterns: ['*.shop.test', 'more.test'] });
    await ok('root', 'PATCH', 'domain/b/main', { priority: 1 });
    assert.deepEqual((await ok('root', 'POST', 'apply', await ok('root', 'GET', 'export'))).data.changes, []);
    assert.deepEqual([await shown(port, 'a.shop.test'), await shown(port, 'b.shop.test')], ['renewed', 'server']);
}, TLS));

test('private keys are removed from certificate fields', () => withGateway({ workers: 1 }, async (gateway) => {
    const both = own.key + own.cert;
    const file = {
        domains: [{ name: 'd', patterns: ['d.test'], cert: both, key: both, clientCa: ca.cert + own.key }],
        services: [{ name: 's', urls: ['https://127.0.0.1:1'], tlsCert: both, tlsKey: both, tlsCa: ca.cert + own.key }],
    };
    const domain = await gateway.put('domain', file.domains[0]);
    const service = await gateway.put('service', file.services[0]);
    assert.deepEqual([domain.cert, domain.clientCa, service.tlsCert, service.tlsCa], [own.cert, ca.cert, own.cert, ca.cert]);
    assert.deepEqual((await gateway.admin('POST', '/api/v1/apply', file)).json.data.changes, []);
    delete file.domains[0].key;
    assert.deepEqual((await gateway.admin('POST', '/api/v1/apply', file)).json.data.changes, []);
    // An empty clientCa would disable mTLS.
    assert.equal((await gateway.admin('PATCH', '/api/v1/domain/d', { clientCa: own.key })).status, 400);
}));

test('private keys that an older release stored are not shown', () => withServers(async (servers) => {
    // The label is repaired in the file, where the server cannot remove the block.
    const hidden = '-----BEGIN PRIVATE_KEY-----\nU0VDUkVU\n-----END PRIVATE_KEY-----\n';
    const old = await servers.start({});
    await old.put('domain', { name: 'd', patterns: ['*'], cert: own.cert + hidden, key: own.key });
    await old.admin('PATCH', '/api/v1/domain/d', { clientCa: ca.cert + hidden, clientCert: 'optional' });
    await old.admin('POST', '/api/v1/apply', { services: ['s', 't'].map((name) => ({ name, urls: ['https://127.0.0.1:1'], tlsCert: own.cert + hidden, tlsKey: own.key, tlsCa: ca.cert + hidden })) });
    await old.module('m', 'export const requestModifier = (ctx: any) => ctx.response().json(ctx.service());');
    await old.put('route', { name: 'r', paths: ['/'], methods: ['GET'], service: 's', modules: ['m'] });
    await old.stop();
    unseal(old);
    alter(old, 'PRIVATE_KEY', 'PRIVATE KEY');

    const gateway = await servers.restart(old);
    const responses = await Promise.all([
        ...['domain/d', 'domain', 'service/s', 'service', 'export', 'history', 'changelog'].map((path) => gateway.admin('GET', `/api/v1/${path}`)),
        gateway.admin('POST', '/api/v1/plan', { domains: [{ name: 'd', patterns: ['*'] }] }),
        gateway.proxy('/'),
    ]);
    for (const response of responses) {
        assert.match(response.text, /BEGIN CERTIFICATE/);
        assert.doesNotMatch(response.text, /U0VDUkVU/);
    }
}));

// A CRL of the CA whose files in ca.dir are NAME.pem and NAME.key.
function crl(ca, name, revoked, ...options) {
    writeFileSync(join(ca.dir, 'index'), '');
    writeFileSync(join(ca.dir, 'crl.cnf'), `[ca]\ndefault_ca=a\n[a]\ndatabase=index\ncertificate=${name}.pem\nprivate_key=${name}.key\ndefault_md=sha256\ndefault_crl_days=30\n`);
    for (const file of revoked) ca.run('ca', '-config', 'crl.cnf', '-revoke', file);
    return ca.run('ca', '-config', 'crl.cnf', '-gencrl', ...options);
}

// A certificate of ca, or of its intermediate `by`.
function issue(name, by, extension) {
    ca.run('req', '-x509', '-config', '/dev/null', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '9', '-subj', `/CN=${name}`,
        '-keyout', `${name}.key`, '-out', `${name}.pem`, '-addext', extension, '-CA', `${by}.pem`, '-CAkey', `${by}.key`);
    return { cert: readFileSync(join(ca.dir, `${name}.pem`), 'utf8'), key: readFileSync(join(ca.dir, `${name}.key`), 'utf8') };
}

const withMtls = (fn) => withGateway(TLS, async (gateway) => {
    const port = await tlsPortOf(gateway);
    await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], policies: { respond: { text: 'in' } }, tags: ['accept:mtls_bypass'] });
    const status = (host, options) => request(`https://127.0.0.1:${port}/`, { servername: host, rejectUnauthorized: false, headers: { Host: host }, ...options })
        .then((response) => response.status, () => 'rejected');
    const put = (name, domain) => gateway.admin('PUT', `/api/v1/domain/${name}`, domain);
    await fn({ gateway, status, put });
});

test('CRLs in clientCa are enforced', () => withMtls(async ({ gateway, status, put }) => {
    const twin = new TestCa(); // the same name, and the same serial numbers
    const [good, lost] = [ca.issue(['good']), ca.issue(['lost'])];
    twin.count = Number.parseInt(new X509Certificate(lost.cert).serialNumber, 16) - 1;
    const other = twin.issue(['other']);
    const intermediate = issue('intermediate', 'ca', 'basicConstraints=critical,CA:TRUE');
    const leaf = issue('leaf', 'intermediate', 'basicConstraints=CA:FALSE');
    const chained = { cert: leaf.cert + intermediate.cert, key: leaf.key };
    const trust = (clientCa) => put('d', { patterns: ['d.test'], clientCa });
    const statuses = (...clients) => Promise.all(clients.map((client) => status('d.test', pair(client))));

    // Neither a session nor an open connection outlives the revocation.
    await trust(ca.cert);
    const agents = [['TLSv1.2', false], ['TLSv1.3', false], ['TLSv1.3', true]].map(([maxVersion, keepAlive]) => new https.Agent({ maxVersion, keepAlive }));
    const again = () => Promise.all(agents.map((agent) => status('d.test', { ...pair(lost), agent })));
    assert.deepEqual(await again(), [200, 200, 200]);
    const revoked = crl(ca, 'ca', [lost.certFile]);
    assert.equal((await trust(ca.cert + revoked + lost.key)).json.data.clientCa, ca.cert + revoked);
    assert.deepEqual(await again(), ['rejected', 'rejected', 421]);
    for (const agent of agents) agent.destroy();
    assert.deepEqual(await statuses(good, lost, chained), [200, 'rejected', 200]);

    await trust(twin.cert + revoked + ca.cert);
    assert.deepEqual(await statuses(lost, other), ['rejected', 200]);
    await trust(ca.cert + crl(ca, 'ca', ['intermediate.pem']) + revoked);
    assert.deepEqual(await statuses(good, lost, chained), [200, 'rejected', 'rejected']);
    await trust(ca.cert + crl(ca, 'intermediate', ['leaf.pem']));
    assert.deepEqual(await statuses(lost, chained), [200, 'rejected']);

    const expired = crl(ca, 'ca', [lost.certFile], '-crl_lastupdate', '20200101000000Z', '-crl_nextupdate', '20200201000000Z');
    assert.match(JSON.stringify((await trust(ca.cert + expired)).json.warnings), /CRL of .* expired at 2020-02-01/);
    assert.deepEqual(await statuses(good, lost), [200, 'rejected']);
    await gateway.logged(/tls.* domain default\/d: clientCa: the CRL of .* expired/);

    assert.match((await trust(twin.cert + revoked)).text, /not signed by the CA/);
    const damaged = await trust(`${ca.cert}-----BEGIN X509 CRL-----\nQUJD\n-----END X509 CRL-----\n`);
    assert.equal(damaged.status, 400);
    assert.match(damaged.text, /a CRL is damaged/);
}));

test('CRLs in tlsCa are enforced', () => withGateway({ workers: 1 }, async (gateway) => {
    const identity = ca.issue(['127.0.0.1']);
    const upstream = https.createServer(pair(identity), (req, res) => res.end());
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    try {
        const service = { name: 's', urls: [`https://127.0.0.1:${upstream.address().port}`], retries: 0 };
        await gateway.put('service', { ...service, tlsCa: ca.cert + crl(ca, 'ca', []) });
        await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], service: 's' });
        assert.equal((await gateway.proxy('/')).status, 200);
        await gateway.put('service', { ...service, tlsCa: ca.cert + crl(ca, 'ca', [identity.certFile]) });
        assert.equal((await gateway.proxy('/')).status, 502);
    } finally {
        upstream.closeAllConnections();
        upstream.close();
    }
}));

test('a wider domain does not disable mTLS; a narrower one can exempt hosts', () => withMtls(async ({ gateway, status, put }) => {
    const others = new TestCa();
    const [client, stranger] = [pair(ca.issue(['client'])), pair(others.issue(['stranger']))];
    await put('partners', { patterns: ['*.partners.test'], clientCa: ca.cert });
    await put('public', { patterns: ['www.partners.test'], priority: 200 });
    for (const wider of [{ patterns: ['*'] }, { patterns: ['*.test'], priority: 100 }, { patterns: ['/./'] },
        { patterns: ['*'], clientCa: others.cert, clientCert: 'optional' }, { patterns: ['*'], clientCa: others.cert }]) {
        await put('all', wider);
        const got = [await status('a.partners.test'), await status('a.partners.test', stranger), await status('a.partners.test', client), await status('www.partners.test')];
        assert.deepEqual(got, ['rejected', 'rejected', 200, 200], JSON.stringify(wider));
        assert.equal((await gateway.proxy('/', { headers: { Host: 'a.partners.test' } })).status, 403);
    }
    // The clientCa of another namespace does not apply.
    await gateway.put('namespace', { name: 'other' });
    assert.match((await put('other/guard', { patterns: ['www.partners.test'], clientCa: others.cert })).text, /clientCa does not apply to www.partners.test/);
    assert.equal(await status('www.partners.test'), 200);
    // Neither an earlier name nor a second catch-all is an exemption.
    await put('a-twin', { patterns: ['*.partners.test'] });
    await put('all-open', { patterns: ['*'], priority: 1 });
    assert.deepEqual([await status('a.partners.test'), await status('else.test')], ['rejected', 'rejected']);
}));
