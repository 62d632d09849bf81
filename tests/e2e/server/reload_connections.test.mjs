// Long connections across reloads and upgrades.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import test from 'node:test';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { accessLine } from '../lib/tcp_routes.mjs';
import { withLongRequests } from '../lib/transfers.mjs';
import { echoUpgrade, echoes, openTunnel } from '../lib/tunnel.mjs';

const workers = (gateway) => gateway.children('worker').map((c) => c.pid).sort();
const route = (name, path) => ({ name, paths: [path], methods: ['GET'], service: 's' });

async function signal(gateway, name, pattern) {
    const at = gateway.log.length;
    writeFileSync(gateway.file, JSON.stringify(gateway.config));
    gateway.child.kill(name);
    await gateway.logged(pattern, at);
}

function withEcho(config, fn) {
    return withUpstream((req, res) => res.end('ok'), (url, upstream) => {
        upstream.on('upgrade', echoUpgrade);
        return withGateway({ services: [{ name: 's', urls: [url] }], routes: [route('r', '/')], ...config }, fn);
    });
}

test('a reload that changes only resources keeps the workers', () => withEcho({}, async (gateway) => {
    const before = workers(gateway);
    const tunnel = await openTunnel(gateway.proxyPort);
    gateway.config.routes.push(route('new', '/new'));
    await signal(gateway, 'SIGHUP', /reloaded: .*the workers stay/);
    assert.equal((await gateway.proxy('/new')).text, 'ok');

    gateway.config.routes.push({ ...route('broken', '/broken'), service: 'missing' });
    await signal(gateway, 'SIGHUP', /the previous configuration is in effect again|not reloaded: keeping/);
    assert.deepEqual(workers(gateway), before);
    await echoes(tunnel, 'still here');
    tunnel.close();
}));

test('the workers that stay follow the hosts that are redirected to HTTPS', () => withEcho({}, async (gateway) => {
    const before = workers(gateway);
    const statuses = () => Promise.all(Array.from({ length: 8 }, async () => (await gateway.proxy('/', { headers: { host: 'a.test' } })).status));
    for (const [hosts, status] of [[['a.test'], 307], [[], 200]]) {
        gateway.config.proxy.redirect_https = hosts;
        await signal(gateway, 'SIGHUP', /reloaded: .*the workers stay/);
        assert.deepEqual(new Set(await statuses()), new Set([status]));
    }
    assert.deepEqual(workers(gateway), before);
}));

const withLog = (url, fn) => withGateway({ workers: 1, proxy: { access_log: 'json' }, sites: { 'http://x': url } }, fn);

test('ten reloads and an upgrade cut no request, and end only tunnels and event streams', () => withLongRequests((url, open) => withLog(url, async (gateway) => {
    const tunnel = await openTunnel(gateway.proxyPort, '/tunnel');
    const events = await open(gateway, 'events');
    const requests = [];
    for (let round = 0; round <= 10; round++) {
        for (const kind of ['download', 'upload', 'model']) requests.push(await open(gateway, kind));
        gateway.config.tags = [`round-${round}`];
        await (round < 10 ? signal(gateway, 'SIGHUP', /reloaded: control and/) : signal(gateway, 'SIGUSR2', /upgraded from/));
        for (const request of [events, ...requests]) request.advance();
    }
    assert.equal(workers(gateway).length, 12);

    const beat = setInterval(() => [events, ...requests].forEach((request) => request.advance()), 1000);
    await tunnel.end(120000).finally(() => clearInterval(beat));
    assert.equal(await events.result, 'aborted');
    for (const target of ['/tunnel', events.path]) await accessLine(gateway, { target, error: 'shutting down' });
    assert.match(gateway.log, /worker-0 \(process \d+\) still drains, for at most 35\d\d s more/);
    await Promise.all(requests.map((request) => request.finish()));
    await until('one worker is left', () => workers(gateway).length === 1);
    assert.doesNotMatch(gateway.log, /ended with|cannot adopt|invalid handshake|closing its remaining/);
})));

test('a timeout in the file also ends earlier drains, and each aborted request is logged', () => withLongRequests((url, open) => withLog(url, async (gateway) => {
    const requests = [];
    for (const change of [{ tags: ['a'] }, { limits: { drain_timeout_ms: 100 } }]) {
        for (const kind of ['download', 'upload', 'model']) requests.push(await open(gateway, kind));
        Object.assign(gateway.config, change);
        await signal(gateway, 'SIGHUP', /reloaded: control and/);
    }
    for (const { path, result } of requests) {
        assert.notEqual(await result, 'complete');
        await accessLine(gateway, { target: path, error: 'shutting down' });
    }
    await until('one worker is left', () => workers(gateway).length === 1);
})));
