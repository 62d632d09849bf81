// A reload that changes only sites runs in the existing processes.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, readdirSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { newKey, reloadKeys, usesKey } from '../lib/encryption.mjs';
import { freePort, request, tlsPortOf, until, withGateway } from '../lib/gateway.mjs';
import { folder, pids, reloadSites, withTransfers } from '../lib/site_reloads.mjs';
import { shown } from '../lib/tls_client.mjs';
import { connect } from '../lib/websockets.mjs';

const get = (gateway, host, path = '/') => gateway.proxy(path, { headers: { host } });
const withSite = (config, fn, options) => withTransfers((url, transfers) =>
    withGateway({ workers: 1, sites: { 'http://x': url }, ...config }, (gateway) => fn(gateway, url, transfers), options));
const DENIED = { access: { allow: ['10.0.0.0/8'] } };
const TLS = { proxy: { tls: { port: 0 } } };

test('a guard, a socket and a port come and go without a new process', (t) => withSite({}, async (gateway, url, transfers) => {
    const before = pids(gateway);
    const open = await transfers(gateway);
    const [socket, port] = [join(gateway.dir, 'app.sock'), await freePort()];
    const app = http.createServer((req, res) => res.end('socket')).listen(socket);
    t.after(() => app.close());
    await once(app, 'listening');
    const sites = { 'http://guarded': { upstream: url, '/admin/**': DENIED }, 'http://socket': `unix:${socket}`, [`http://127.0.0.1:${port}`]: url };
    await reloadSites(gateway, sites);
    assert.equal((await get(gateway, 'guarded', '/admin/a')).status, 403);
    assert.equal((await get(gateway, 'guarded', '/ADMIN/a')).status, 400);
    assert.equal((await get(gateway, 'socket')).text, 'socket');
    await until('the port is open', async () => (await request(`http://127.0.0.1:${port}`)).text === 'ok');

    await reloadSites(gateway, Object.fromEntries(Object.keys(sites).map((key) => [key, undefined])));
    assert.equal((await get(gateway, 'socket')).status, 404);
    assert.match((await gateway.admin('PUT', '/api/v1/service', { name: 's', urls: [`unix:${socket}`] })).text, /proxy\.unix_sockets/);

    const descriptors = () => [gateway.supervisorPid, ...pids(gateway, 'control')].flatMap((pid) => readdirSync(`/proc/${pid}/fd`)).length;
    const count = descriptors();
    for (let i = 0; i < 3; i++) assert.match(await reloadSites(gateway, {}), /nothing to reload/);
    await until('no descriptor is left over', () => descriptors() <= count);
    await open.finish();
    assert.deepEqual(pids(gateway), before);
}));

test('a rejected file leaves no setting behind, also for the next control process', () => withSite(TLS, async (gateway, url) => {
    await reloadSites(gateway, { 'http://kept': url });
    const before = pids(gateway);
    const root = folder(gateway.dir, 'www');
    const output = await reloadSites(gateway, { 'http://kept': undefined, 'new.localhost': root, 'http://bad': { upstream: url, modules: ['none'] } }, 1);
    assert.match(output, /dgate\.json:\d+: sites\.http:\/\/bad\.modules/);
    assert.deepEqual(pids(gateway), before);
    for (const kills of [true, false]) {
        await until('control is ready', async () => (await gateway.admin('GET', '/readyz')).status === 200);
        const put = await gateway.admin('PUT', '/api/v1/route', { name: 'r', paths: ['/**'], methods: ['GET'], policies: { static: { root } } });
        assert.match(put.text, /proxy\.static_dirs/);
        assert.equal((await get(gateway, 'new.localhost')).status, 404);
        assert.equal((await get(gateway, 'kept')).text, 'ok');
        if (kills) process.kill(pids(gateway, 'control')[0], 'SIGKILL');
        await gateway.logged('control ended');
    }
}));

test('a reload ends if control dies before it replies', () => withSite({}, async (gateway, url) => {
    const [control] = pids(gateway, 'control');
    process.kill(control, 'SIGSTOP');
    const done = reloadSites(gateway, { 'http://bad': { upstream: url, modules: ['none'] } }, 1);
    await gateway.logged('reloading the configuration');
    process.kill(control, 'SIGKILL');
    await done;
    await reloadSites(gateway, { 'http://bad': url });
    assert.equal((await get(gateway, 'bad')).text, 'ok');
}));

test('new certificate files are watched, and new system CAs restart control', () => {
    const ca = new TestCa();
    const bundle = join(ca.dir, 'ca.pem');
    return withSite(TLS, async (gateway, url) => {
        const before = pids(gateway, 'control');
        const port = await tlsPortOf(gateway);
        const { certFile, keyFile } = ca.issue(['a.test']);
        await reloadSites(gateway, { 'a.test': { upstream: url, certFile, keyFile } });
        await shown(port, 'a.test', { ca: ca.cert });
        const renewed = ca.issue(['a.test', 'renewed.test']);
        writeFileSync(certFile, renewed.cert);
        writeFileSync(keyFile, renewed.key);
        await until('it is renewed', async () => (await shown(port, 'a.test')).subjectaltname.includes('renewed'));
        assert.deepEqual(pids(gateway, 'control'), before);

        appendFileSync(bundle, ca.cert);
        await reloadSites(gateway, {});
        assert.notDeepEqual(pids(gateway, 'control'), before);
    }, { env: { SSL_CERT_FILE: bundle } });
});

const ECHO = `export default { fetch() {
    const [client, server] = new WebSocketPair();
    server.accept();
    server.addEventListener("message", (event) => server.send(event.data));
    return new Response(null, { status: 101, webSocket: client });
} };`;

test('after a new folder, the old worker keeps its connections and follows revocations', () => withSite({ modules: [{ name: 'echo', payloadRaw: ECHO }] }, async (gateway, url, transfers) => {
    const control = pids(gateway, 'control');
    const keys = { ada: 'a'.repeat(32), bob: 'b'.repeat(32) };
    await reloadSites(gateway, { 'http://chat': { modules: ['echo'], auth: { keys } } });
    const open = await transfers(gateway);
    const [ada, bob] = await Promise.all(Object.values(keys).map((key) => connect(`ws://127.0.0.1:${gateway.proxyPort}`, [], { headers: { host: 'chat', 'x-api-key': key } })));
    await reloadSites(gateway, { 'http://files': folder(gateway.dir, 'www') });
    assert.equal((await get(gateway, 'files')).text, 'www');
    assert.equal(pids(gateway, 'worker').length, 2);

    delete keys.ada;
    await reloadSites(gateway, {});
    await until('the revoked socket is closed', () => ada.readyState === ada.CLOSED);
    await open.finish();
    assert.equal(bob.readyState, bob.OPEN);
    assert.deepEqual(pids(gateway, 'control'), control);

    const closed = once(bob, 'close');
    gateway.child.kill('SIGUSR2');
    assert.equal((await closed)[0], 1012);
    await gateway.logged('upgraded from');
    await until('the old workers have exited', () => pids(gateway, 'worker').length === 1);
}));

test('a timeout in the file ends the drain after a folder change, for which a new encryption key waits', () => withSite({}, async (gateway, url, transfers) => {
    const first = await transfers(gateway);
    await reloadSites(gateway, { 'http://a': folder(gateway.dir, 'a') });
    gateway.config.limits.drain_timeout_ms = 100;
    const key = newKey();
    await reloadKeys(gateway, [key]);
    await until('the old workers have exited', () => pids(gateway, 'worker').length === 1);
    await usesKey(gateway, key);
    assert.equal(await first.body, 'aborted');

    const second = await transfers(gateway);
    await reloadSites(gateway, { 'http://b': folder(gateway.dir, 'b') });
    await until('the old worker has exited', () => pids(gateway, 'worker').length === 1);
    assert.equal(await second.body, 'aborted');
}));

test('300 sites have HTTPS and folders, but not as many ports', () => withSite(TLS, async (gateway, url) => {
    const many = (site) => Object.fromEntries(Array.from({ length: 300 }, (_, i) => site(i)));
    await reloadSites(gateway, many((i) => [`s${i}.localhost`, { '/index.html': folder(gateway.dir, `www${i}`) }]));
    const last = await request(`https://127.0.0.1:${await tlsPortOf(gateway)}/index.html`, { headers: { host: 's299.localhost' }, rejectUnauthorized: false });
    assert.equal(last.text, 'www299');
    for (const host of ['s0.localhost', 'S77.localhost.', 's299.localhost']) assert.equal((await get(gateway, host, '/no-route')).status, 307, host);
    assert.equal((await get(gateway, 's300.localhost')).status, 404);
    assert.match(await reloadSites(gateway, many((i) => [`http://p:${30000 + i}`, url]), 1), /sites\.http:\/\/p:30256: sites can have at most 256 ports/);
}));
