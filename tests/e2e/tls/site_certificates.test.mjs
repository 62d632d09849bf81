// The certificates of sites: from Pebble, and from the local CA for *.localhost.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { Gateway, freePort, request, tlsPortOf, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { Pebble } from '../lib/pebble.mjs';

const ca = new TestCa();
const trusted = { env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') } };
const echoHost = (req, res) => res.end(req.headers.host);
const get = (port, host, root) => request(`https://127.0.0.1:${port}/`, { servername: host, headers: { host }, ca: root });
const localCa = (gateway) => readFileSync(join(gateway.dir, 'data/local-ca.pem'), 'utf8');

async function withPebble(fn) {
    const pebble = await new Pebble(ca).choosePorts();
    const ports = { httpPort: await freePort(), tlsPort: await freePort() };
    try {
        await pebble.start(ports);
        await fn(pebble, ports);
    } finally {
        pebble.stop();
    }
}

test('two lines get a certificate, a redirect and the Host of the client', () => withUpstream(echoHost, (url) => withPebble(async (pebble, { httpPort, tlsPort }) => {
    const gateway = new Gateway({}, trusted);
    gateway.file = join(gateway.dir, 'dgate.yaml');
    writeFileSync(gateway.file, `sites:
  app.example.com: localhost:${new URL(url).port}
acme: { directory: "${pebble.directory}" }
proxy: { port: ${httpPort}, tls: { port: ${tlsPort} } }
admin: { port: 0 }
`);
    try {
        await gateway.startFile();
        await gateway.logged('has a new certificate');
        assert.equal((await until('it is served', () => get(tlsPort, 'app.example.com', pebble.root))).text, 'app.example.com');
        const plain = await gateway.proxy('/a?b', { headers: { host: 'app.example.com' } });
        assert.deepEqual([plain.status, plain.headers.location], [307, `https://app.example.com:${tlsPort}/a?b`]);
        assert.doesNotMatch(gateway.log, /warn +supervisor config/);
    } finally {
        await gateway.remove();
    }
})));

test('localhost names get no ACME order, also with acme: true', () => withPebble((pebble, { httpPort, tlsPort }) => withGateway({
    acme: { directory: pebble.directory },
    proxy: { port: httpPort, tls: { port: tlsPort } },
    sites: { 'site.localhost': { policies: { respond: { text: 'site' } } } },
    domains: [{ name: 'a', patterns: ['Only.Localhost'], acme: true }, { name: 'b', patterns: ['mixed.localhost', 'mixed.example.test'], acme: true }],
}, async (gateway) => {
    await gateway.logged('domain default/b has a new certificate');
    await until('it is served', () => get(tlsPort, 'mixed.example.test', pebble.root));
    for (const host of ['site.localhost', 'only.localhost', 'mixed.localhost']) await get(tlsPort, host, localCa(gateway));
    assert.doesNotMatch(pebble.log, /\.localhost/i);
    assert.doesNotMatch(gateway.log, /no certificate for|default\/a has/);
    const { json } = await gateway.admin('GET', '/api/v1/certificates');
    assert.doesNotMatch(JSON.stringify(json.data), /only\.localhost|"name":"a"/i);
}, trusted)));

test('the local CA serves only the localhost names of domains, and survives a restart', () => withUpstream(echoHost, (url) => {
    const { certFile, keyFile } = ca.issue(['own.localhost']);
    const sites = { 'localhost': url, 'App.localhost': url, '*.team.localhost': url, 'own.localhost': { upstream: url, certFile, keyFile } };
    return withGateway({ proxy: { tls: { port: 0 } }, sites }, async (gateway) => {
        const port = await tlsPortOf(gateway);
        const root = localCa(gateway);
        for (const host of ['localhost', 'app.localhost', 'a.team.localhost', 'b.c.team.localhost']) assert.equal((await get(port, host, root)).text, host);
        await gateway.logged(`local CA in ${join(gateway.dir, 'data/local-ca.pem')}`);
        assert.equal((await get(port, 'own.localhost', ca.cert)).status, 200);
        for (const host of ['other.localhost', 'example.com', 'a,DNS:b.team.localhost']) await assert.rejects(get(port, host, root), /alert/);
        assert.equal(statSync(join(gateway.dir, 'data/local-ca-key.pem')).mode & 0o777, 0o600);

        await gateway.stop();
        Object.assign(gateway, { log: '', exit: undefined });
        await gateway.start();
        assert.equal((await get(await tlsPortOf(gateway), 'app.localhost', root)).status, 200);
    });
}));

test('the local CA cannot vouch for other names or for addresses', () => withGateway({ proxy: { tls: { port: 0 } } }, (gateway) => {
    const cwd = join(gateway.dir, 'data');
    const verify = (name) => {
        const input = execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '../key.pem', '-subj', '/CN=a test',
            '-CA', 'local-ca.pem', '-CAkey', 'local-ca-key.pem', '-addext', `subjectAltName=${name}`], { cwd, stdio: 'pipe' });
        const { stdout, stderr } = spawnSync('openssl', ['verify', '-CAfile', 'local-ca.pem'], { cwd, input, encoding: 'utf8' });
        return stdout + stderr;
    };
    assert.match(verify('DNS:app.localhost'), /OK/);
    for (const name of ['DNS:example.com', 'DNS:notlocalhost', 'IP:192.0.2.1', 'IP:2001:db8::1']) assert.match(verify(name), /subtree violation/, name);
}));
