// make interop: step-ca issues a certificate although port 80 is closed and one host is dead.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { TestCa } from '../e2e/lib/certificates.mjs';
import { freePort, request, tlsPortOf, until, withGateway } from '../e2e/lib/gateway.mjs';
import { shown } from '../e2e/lib/tls_client.mjs';

const VERSION = 'v0.31.0';
const dir = resolve(process.env.DGATE_BUILD ?? 'build', 'interop', `step-ca-${VERSION}`);
const stepCa = join(dir, 'step_ca');
if (!existsSync(stepCa)) {
    const go = (...args) => execFileSync('go', args, { cwd: dir, stdio: 'inherit', env: { ...process.env, CGO_ENABLED: '0' } });
    mkdirSync(dir, { recursive: true });
    copyFileSync('tests/interop/step_ca/main.go', join(dir, 'main.go'));
    if (!existsSync(join(dir, 'go.mod'))) go('mod', 'init', 'step_ca');
    go('get', `github.com/smallstep/certificates@${VERSION}`);
    go('build', '-mod=mod', '-buildvcs=false', '-tags', 'nobadger,nomysql,nopgx', '-o', stepCa, '.');
}

const ca = new TestCa();
const root = join(ca.dir, 'ca.pem');
ca.run('req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=issuer', '-CA', root, '-CAkey', 'ca.key', '-keyout', 'issuer.key', '-out', 'issuer.pem');
const [port, dnsPort, hostsPort, closedPort] = await Promise.all(Array.from({ length: 4 }, freePort));
writeFileSync(join(ca.dir, 'ca.json'), JSON.stringify({
    root, crt: 'issuer.pem', key: 'issuer.key', address: `127.0.0.1:${port}`, dnsNames: ['127.0.0.1'],
    db: { type: 'bbolt', dataSource: 'ca.db' },
    authority: { provisioners: [{ type: 'ACME', name: 'acme' }] },
}));

const directory = `https://127.0.0.1:${port}/acme/acme/directory`;
const children = [];
const run = (program, args) => children.push(spawn(program, args, { cwd: ca.dir, stdio: 'ignore', env: { ...process.env, STEPPATH: ca.dir } }));
try {
    await withGateway({ workers: 1, acme: { directory }, proxy: { tls: { port: 0, auto_generate: true } } }, async (gateway) => {
        const tlsPort = await tlsPortOf(gateway);
        run('pebble-challtestsrv', ['-defaultIPv4', '127.0.0.1', '-defaultIPv6', '', '-dns01', `127.0.0.1:${dnsPort}`, '-management', `127.0.0.1:${hostsPort}`, '-http01', '', '-https01', '', '-tlsalpn01', '']);
        run(stepCa, [`--resolver=127.0.0.1:${dnsPort}`, `--acme-http-port=${closedPort}`, `--acme-tls-port=${tlsPort}`, 'ca.json']);
        await until('step-ca responds', async () => (await request(directory, { ca: ca.cert })).status === 200);
        await until('the host is dead', () => request(`http://127.0.0.1:${hostsPort}/set-servfail`, { method: 'POST', body: '{"host":"dead.example.test."}' }));
        await gateway.put('domain', { name: 'a', patterns: ['dead.example.test', 'a.example.test'], acme: true });
        const { subjectaltname } = await until('it is shown', () => shown(tlsPort, 'a.example.test', { ca: ca.cert }), 60000);
        assert.equal(subjectaltname, 'DNS:a.example.test');
        await gateway.logged(/tls-alpn-01 is tried[^]*host dead.example.test failed/);
    }, { env: { SSL_CERT_FILE: root } });
} finally {
    for (const child of children) child.kill();
}
console.log('step-ca: all passed');
