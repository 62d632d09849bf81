// Service discovery by DNS SRV records, against dnsmasq.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import http2 from 'node:http2';
import https from 'node:https';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { cli } from '../lib/cli.mjs';
import { Dnsmasq, srv } from '../lib/dnsmasq.mjs';
import { assertError, coded } from '../lib/errors.mjs';
import { freePort, until, withGateway } from '../lib/gateway.mjs';
import { Load } from '../lib/load.mjs';
import { metrics } from '../lib/metrics.mjs';
import { healthOf, namedServer, namedServers, serve, spread } from '../lib/pool.mjs';

const NAME = '_http._tcp.app.test';
const discover = { srv: NAME };
const LOCAL = { 'local.test': '127.0.0.1' };

async function withDns(t, lines, hosts, fn, { transport, ttl, ...config } = {}) {
    const dns = new Dnsmasq();
    t.after(() => dns.remove());
    await dns.start(lines, hosts, { ttl });
    const proxy = { client_transport: { dns_server: dns.address, ...transport } };
    await withGateway({ workers: 1, ...config, proxy }, (gateway) => fn(gateway, dns));
}

const urlsOf = async (gateway, name) => (await healthOf(gateway, name)).urls.map((u) => u.url);
const errorOf = async (gateway, name) => (await healthOf(gateway, name)).discovery.error?.code;
const hasError = (gateway, name, code) => until(`${name} has the error ${code}`, async () => (await errorOf(gateway, name)) === code, 30000);
const hasUrls = (gateway, name, servers) => until(`${name} has ${servers.map((s) => s.name)}`,
    async () => String(await urlsOf(gateway, name)) === String(servers.map((s) => s.url)), 30000);

// Servers on one port of 127.0.0.1, 127.0.0.2 and so on.
async function onOnePort(t, names, options) {
    const port = await freePort();
    return Promise.all([...names].map((name, i) => namedServer(t, name, { host: `127.0.0.${i + 1}`, port, ...options })));
}

test('weights spread the requests, and higher priorities are backups', async (t) => {
    const [a, b, c, d] = await namedServers(t, 'abcd');
    // The additional section has no address for an alias, so the gateway must resolve it.
    const lines = [srv(NAME, 'local.test', a.port, 10, 3), srv(NAME, 'alias.test', b.port, 10, 1), srv(NAME, 'local.test', c.port, 20, 0), 'cname=alias.test,local.test', 'log-queries'];
    await withDns(t, lines, { 'local.test': ['127.0.0.1', '::1'] }, async (gateway, dns) => {
        await serve(gateway, 'app', { discover, backupUrls: [d.url], maxFails: 1, failTimeout: '1h' });
        assert.deepEqual(await spread(gateway, 'app', 8), { a: 6, b: 2 }, 'the first request waits for the first answer');
        const { urls, discovery } = await healthOf(gateway, 'app');
        assert.deepEqual(urls.slice(2).map((u) => [u.url, u.priority, u.backup]), [[c.url, 20, true], [d.url, undefined, true]]);
        assert.deepEqual({ ...discovery, changedAt: Date.parse(discovery.changedAt) > 0 }, { source: 'srv', target: NAME, pending: false, changedAt: true, error: null });
        const { stdout } = await cli(gateway.adminUrl, 'service endpoints app -o table');
        assert.match(stdout, new RegExp(`^${a.url} +active +unknown +0 +300$[^]*^${c.url} +backup`, 'm'));

        a.close();
        b.close();
        assert.deepEqual(await spread(gateway, 'app', 3), { c: 3 });
        c.close();
        assert.deepEqual(await spread(gateway, 'app', 3), { d: 3 });
        assert.ok(dns.log.match(/query\[SRV\]/g).length <= 2, 'the answer is used for its TTL');
    }, { ttl: 3600 });
});

test('a program that waits during a change gets the new endpoints', async (t) => {
    const [a, b] = await onOnePort(t, 'ab');
    await withDns(t, [srv(NAME, 'app.test', a.port)], { 'app.test': a.host }, async (gateway, dns) => {
        // Only a fetch of top-level code uses the list of endpoints that modules have.
        await gateway.module('waits', `const { promise, resolve } = Promise.withResolvers();
            const second = promise.then((url) => fetch(url)).then((response) => response.text());
            export default { async fetch(request) {
                if (!request.url.endsWith("/wait")) return fetch(request);
                await (await fetch("${a.url}/hold")).text();
                const first = await (await fetch(request)).text();
                resolve(request.url);
                return new Response(first + await second);
            } };`);
        await serve(gateway, 'app', { discover }, { modules: ['waits'] });
        assert.equal((await gateway.proxy('/app/')).text, 'a');
        const waiting = gateway.proxy('/app/wait');
        await until('the program waits', () => a.held.length === 1);
        dns.setHosts({ 'app.test': b.host });
        await until('the worker has the change', async () => (await gateway.proxy('/app/')).text === 'b', 30000);
        a.held[0]();
        assert.equal((await waiting).text, 'bb');
    });
});

test('a change keeps requests, health and sessions, writes nothing, and closes idle connections', async (t) => {
    const [a, b, c] = await onOnePort(t, 'abc');
    const [x, y] = await onOnePort(t, 'xy', { create: http2.createServer });
    const lines = [srv(NAME, 'app.test', a.port), srv('_h2._tcp.app.test', 'h2.test', x.port)];
    await withDns(t, lines, { 'app.test': [a.host, b.host], 'h2.test': x.host }, async (gateway, dns) => {
        await serve(gateway, 'app', { discover, retries: 0, sticky: { cookie: 'pin' } });
        await serve(gateway, 'h2', { discover: { srv: '_h2._tcp.app.test', scheme: 'h2c' } });
        await gateway.put('service', { name: 'checked', discover, healthPath: '/', healthInterval: '1h', slowStart: '1h' });
        assert.deepEqual(await spread(gateway, 'h2', 1), { x: 1 });
        const responses = [await gateway.proxy('/app/'), await gateway.proxy('/app/')];
        const [toA, toB] = ['a', 'b'].map((name) => ({ headers: { cookie: responses.find((r) => r.text === name).headers['set-cookie'][0].split(';')[0] } }));
        const held = gateway.proxy('/app/hold', toA);
        await until('a holds a request', () => a.held.length === 1);
        await until('both are checked', async () => (await healthOf(gateway, 'checked')).urls.filter((u) => u.state === 'up').length === 2);
        const changes = async () => (await gateway.admin('GET', '/api/v1/changelog')).json;
        const before = await changes();
        const load = new Load(`${gateway.proxyUrl}/app/`, { t, kept: 2, fresh: 0 });

        dns.setHosts({ 'app.test': [b.host, c.host], 'h2.test': y.host });
        await hasUrls(gateway, 'app', [b, c]);
        await load.more(10);
        assert.deepEqual(await load.stop(), []);
        await until('only the busy connection to a is open', () => a.sockets.size === 1);
        a.held[0]();
        assert.equal((await held).text, 'a');
        await until('the connections to removed endpoints are closed', () => a.sockets.size + x.sockets.size === 0);

        assert.deepEqual(await spread(gateway, 'h2', 1), { y: 1 });
        assert.deepEqual(await spread(gateway, 'app', 4, () => toB), { b: 4 });
        assert.deepEqual(await spread(gateway, 'app', 4, () => toA), { b: 2, c: 2 });
        await hasUrls(gateway, 'checked', [b, c]);
        const [stayed, added] = (await healthOf(gateway, 'checked')).urls;
        assert.deepEqual([stayed.state, stayed.slowStart, added.slowStart < 20], ['up', undefined, true]);
        await until('the new endpoint is checked', async () => (await healthOf(gateway, 'checked')).urls[1].state === 'up');
        assert.deepEqual(await changes(), before);
        assert.equal((await metrics(gateway)).value('dgate_discovery_changes_total'), 6);

        await gateway.admin('PATCH', '/api/v1/service/app', { draining: [b.url] });
        assert.deepEqual([await spread(gateway, 'app', 2), await spread(gateway, 'app', 2, () => toB)], [{ c: 2 }, { b: 2 }]);
    });
});

test('endpoints outlive DNS, control, a worker and a reload, but not their records', async (t) => {
    const [a] = await namedServers(t, 'a');
    await withDns(t, [srv(NAME, 'local.test', a.port)], LOCAL, async (gateway, dns) => {
        await serve(gateway, 'app', { discover });
        assert.deepEqual(await spread(gateway, 'app', 1), { a: 1 });
        await dns.stop();
        await hasError(gateway, 'app', 'lookup_failed');
        assert.match((await cli(gateway.adminUrl, 'service endpoints app -o table')).stderr, /lookup_failed/);
        assert.equal((await metrics(gateway)).value('dgate_discovery_services', 'status="lookup_failed"'), 1);
        const findings = (await gateway.admin('GET', '/api/v1/attention')).json.data.filter((f) => f.job === 'discovery');
        assert.deepEqual(findings.map((f) => [f.check, f.nextAttemptAt > f.failedAt]), [['discovery_failed', true]]);

        for (const role of ['control', 'worker']) {
            const [{ pid }] = gateway.children(role);
            process.kill(pid, 'SIGKILL');
            await until(`${role} is replaced`, () => gateway.children(role).some((child) => child.pid !== pid));
            await hasUrls(gateway, 'app', [a]);
            assert.deepEqual(await spread(gateway, 'app', 1), { a: 1 });
        }
        writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, tags: ['reloaded'] }));
        const from = gateway.log.length;
        gateway.child.kill('SIGHUP');
        await gateway.logged('reloaded', from);
        assert.deepEqual(await spread(gateway, 'app', 1), { a: 1 });

        await dns.start([]);
        await hasError(gateway, 'app', 'no_records');
        await until('the worker has no endpoint', async () => (await gateway.proxy('/app/')).status === 503);
        assertError(await gateway.proxy('/app/'), coded('no_healthy_upstream'));
    }, { limits: { dns_timeout_ms: 300 } });
});

test('large answers arrive over TCP, and one namespace cannot fill the table', async (t) => {
    const [a] = await namedServers(t, 'a');
    // No request or health check goes to these endpoints.
    const many = (name, count) => Array.from({ length: count }, (_, i) => srv(name, 'local.test', i + 1));
    const lines = [...many('_many._tcp.test', 256), ...many('_some._tcp.test', 100), srv(NAME, 'local.test', a.port),
        srv('_part._tcp.test', 'local.test', a.port), srv('_part._tcp.test', 'missing.test', a.port), 'srv-host=_none._tcp.test'];
    await withDns(t, lines, LOCAL, async (gateway) => {
        await gateway.put('namespace', { name: 'big' });
        await gateway.put('service', { name: 'many', namespace: 'big', discover: { srv: '_many._tcp.test' } });
        await until('it has all its endpoints', async () => (await urlsOf(gateway, 'big/many')).length === 256, 30000);
        await gateway.put('service', { name: 'some', namespace: 'big', discover: { srv: '_some._tcp.test' } });
        await hasError(gateway, 'big/some', 'table_full');
        assert.equal((await urlsOf(gateway, 'big/some')).length, 48);
        await gateway.put('service', { name: 'more', namespace: 'big', discover });
        assert.equal(await errorOf(gateway, 'big/more'), 'table_full');

        await serve(gateway, 'app', { discover });
        await serve(gateway, 'part', { discover: { srv: '_part._tcp.test' } });
        await serve(gateway, 'none', { discover: { srv: '_none._tcp.test' } });
        assert.deepEqual([await spread(gateway, 'app', 1), await spread(gateway, 'part', 1)], [{ a: 1 }, { a: 1 }]);
        await hasError(gateway, 'part', 'target_unresolved');
        await hasError(gateway, 'none', 'no_records');

        await gateway.admin('DELETE', '/api/v1/service/big/many');
        await hasUrls(gateway, 'big/more', [a]);
        await until('the other service has all its endpoints', async () => (await urlsOf(gateway, 'big/some')).length === 100);
    }, { limits: { node_endpoints: 640 } });
});

test('a service has up to 4,096 endpoints, and each gets requests', async (t) => {
    const servers = await namedServers(t, Array.from({ length: 300 }, (_, i) => `s${i}`));
    // No request or health check goes to the endpoints of _huge.
    const huge = Array.from({ length: 513 }, (_, i) => srv('_huge._tcp.test', 'eight.test', i + 1));
    const hosts = { ...LOCAL, 'eight.test': Array.from({ length: 8 }, (_, i) => `127.0.0.${i + 1}`) };
    await withDns(t, [...servers.map(({ port }) => srv(NAME, 'local.test', port)), ...huge], hosts, async (gateway) => {
        await gateway.put('service', { name: 'huge', discover: { srv: '_huge._tcp.test' } });
        await hasError(gateway, 'huge', 'too_many_endpoints');
        assert.equal((await urlsOf(gateway, 'huge')).length, 4096);

        await serve(gateway, 'app', { discover, balance: 'least_conn' });
        assert.equal(Object.keys(await spread(gateway, 'app', 300)).length, 300);
        // Retries track the endpoints beyond the first 256 too.
        const last = (await urlsOf(gateway, 'app')).slice(-3);
        for (const server of servers.filter(({ url }) => last.includes(url))) server.status = 503;
        await serve(gateway, 'app', { discover }, { retryOn: [503] });
        assert.equal(Object.keys(await spread(gateway, 'app', 300)).length, 297);
    }, { ttl: 60 });
});

test('disable_private_ips leaves out discovered endpoints', async (t) => {
    const [a] = await namedServers(t, 'a');
    await withDns(t, [srv(NAME, 'local.test', a.port)], LOCAL, async (gateway) => {
        await serve(gateway, 'app', { discover });
        assertError(await gateway.proxy('/app/'), coded('no_healthy_upstream'));
        await hasError(gateway, 'app', 'private_address');
        assert.deepEqual([await urlsOf(gateway, 'app'), a.sockets.size], [[], 0]);
    }, { transport: { disable_private_ips: true } });
});

test('https endpoints are verified by tlsServerName, and modules reach discovered endpoints', async (t) => {
    const ca = new TestCa();
    t.after(() => rmSync(ca.dir, { recursive: true }));
    const { cert, key } = ca.issue(['app.test']);
    const secure = await namedServer(t, 's', { create: (handler) => https.createServer({ cert, key }, handler) });
    const [a] = await namedServers(t, 'a');
    await withDns(t, [srv('_https._tcp.test', 'local.test', secure.port), srv(NAME, 'local.test', a.port)], LOCAL, async (gateway) => {
        const created = await cli(gateway.adminUrl, ['service', 'create', 'tls', 'discover.srv=_https._tcp.test', 'discover.scheme=https', `tlsCa=${ca.cert}`]);
        assert.equal(created.status, 0, created.stderr);
        await gateway.put('route', { name: 'tls', paths: ['/tls/**'], methods: ['GET'], service: 'tls' });
        assertError(await gateway.proxy('/tls/'), coded('upstream_tls_failed'));
        await gateway.admin('PATCH', '/api/v1/service/tls', { tlsServerName: 'app.test' });
        assert.deepEqual(await spread(gateway, 'tls', 1), { s: 1 });

        await gateway.module('twice', `export default { async fetch(request) {
            const first = await (await fetch(request)).text();
            return new Response(first + await (await fetch(request.url)).text());
        } };`);
        await serve(gateway, 'app', { discover, sticky: { cookie: 'pin' } });
        await spread(gateway, 'app', 1);
        await gateway.admin('PATCH', '/api/v1/route/app', { modules: ['twice'] });
        const response = await gateway.proxy('/app/');
        assert.deepEqual([response.text, response.headers['set-cookie'].length], ['aa', 1]);
    });
});
