// Last failures and route health: each cause of a failure is found with one command in a terminal.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import http from 'node:http';
import net from 'node:net';
import test, { after, before } from 'node:test';
import { CLI, cli } from '../lib/cli.mjs';
import { assertError, coded } from '../lib/errors.mjs';
import { causes, startFailingGateway } from '../lib/failure_causes.mjs';
import { freePort, tlsPortOf, until, withUpstream } from '../lib/gateway.mjs';
import { LISTENER_PORTS } from '../lib/listeners.mjs';
import { shown } from '../lib/tls_client.mjs';

let g;
let gateway;
before(async () => {
    g = await startFailingGateway({ proxy: { tls: { port: 0 }, listener_ports: LISTENER_PORTS } });
    gateway = g.gateway;
    await g.provokeAll();
});
after(() => g?.stop());

const get = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
const run = (line, options) => cli(gateway.adminUrl, line, options);
const route = (name, more) => gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], service: 'shop', ...more });
const failure = (query, test) => until(`a failure in ${query}`, async () => (await get(`failures?${query}`)).find(test ?? (() => true)));
const becomes = (name, health) => until(`${name} is ${health}`, async () => {
    const status = await get(`route-status/${name}`);
    return status.health === health && status;
});

for (const cause of causes) {
    test(`${cause.name}: one command in a terminal shows the cause`, async () => {
        const ran = await run(['failures', cause.route ?? '--unmatched'], { terminal: true, env: { COLUMNS: '80' } });
        assert.equal(ran.status, 0, ran.stdout);
        const text = ran.stdout.replace(/\s+/g, ' ');
        assert.ok(text.includes(`${cause.status} ${cause.code} GET `) && text.includes(cause.path), text);
        assert.match(text, cause.reason);
        assert.doesNotMatch(text, /ada@example|email|eyJ/);
        for (const other of causes.filter((c) => c !== cause)) assert.ok(!text.includes(other.code), text);
        for (const line of ran.stdout.split(/\r?\n/)) assert.ok(line.length <= 80, line);
    });
}

test('failures lists all causes without a route, and takes filters', async () => {
    const codes = async (line) => JSON.parse((await run(`failures -o json ${line}`)).stdout).map((f) => f.code).sort();
    assert.deepEqual(await codes(''), causes.map((c) => c.code).sort());
    assert.deepEqual(await codes('--status 401,429'), ['rate_limited', 'token_expired']);
    assert.deepEqual(await codes('--limit 1'), ['upstream_tls_failed']);
    assert.deepEqual(await codes('--since 2999-01-01T00:00:00Z'), []);
    const { request, source, name } = await failure('route=account');
    assert.deepEqual([source, name], ['policy', 'auth']);
    assert.deepEqual(await codes(`--request ${request}`), ['token_expired']);
    assert.deepEqual([(await run('failures healthy')).status, (await run('failures helthy')).status], [0, 1]);
    for (const query of ['status=5x', 'status=,', 'unmatched=yes', 'unmatched=true&route=a', 'since=soon', 'nodes=some'])
        assertError(await gateway.admin('GET', `/api/v1/failures?${query}`), coded('invalid_parameter'));
});

test('logs --route includes the failures, once each, also while it follows', async () => {
    assert.match((await run('logs --route stock')).stdout, /^[\d: -]+ error upstream_connect_failed: .*Connection refused.* {3}GET \/stock 502\n$/);
    assert.match((await run('logs --route prices')).stdout, /^[\d: -]+ error pricing:1:\d+ Error: no price list {3}GET \/prices 500\n$/);
    assert.match((await run('logs --route account --grep EXPIRED')).stdout, / warn {2}token_expired: /);
    for (const filter of ['--level error', '--grep other']) assert.equal((await run(`logs --route account ${filter}`)).stdout, '');
    const child = spawn(CLI, ['logs', '-f', '--route', 'orders'], { env: { HOME: '/nonexistent', DGATE_ADMIN_API: gateway.adminUrl } });
    let text = '';
    child.stdout.on('data', (chunk) => (text += chunk));
    try {
        await until('the old failure is shown', () => text.includes('upstream responded with 503'));
        await gateway.proxy('/orders');
        await until('the new one is shown', () => text.includes('(2 times)'));
        assert.equal(text.match(/\n/g).length, 2, text);
    } finally {
        child.kill('SIGKILL');
    }
});

test('service health says why endpoints are down', async () => {
    await gateway.put('service', { name: 'checked', urls: [g.upstreamUrl], healthPath: '/?status=500', healthInterval: '100ms', unhealthyThreshold: 1 });
    await until('the check has failed', async () => (await get('service-health/checked')).urls[0].state === 'down');
    const { stdout } = await run('service health -o table');
    assert.match(stdout, /^SERVICE +ENDPOINT +HEALTH +REASON\n/);
    assert.match(stdout, /^checked +\S+ +down +health check: status 500$/m);
    assert.match(stdout, /^stock +\S+ +failing +.*Connection refused$/m);
    assert.match(stdout, /^payments +\S+ +failing +.*certificate$/m);
    assert.match(stdout, /^shop +\S+ +unknown *$/m);
    assert.equal(JSON.parse((await run('service health reports')).stdout).urls[0].lastError.reason, 'timed out waiting for the response');
    assert.equal((await run('service health none')).status, 1);
    await gateway.admin('DELETE', '/api/v1/service/checked');
});

test('health follows the recent responses, and recovers', async () => {
    const send = async (status, times) => {
        for (let i = 0; i < times; i++) await gateway.proxy(`/flaky?status=${status}`);
    };
    await route('flaky');
    assert.equal((await get('route-status/flaky')).health, 'idle');
    await send(503, 5);
    assert.equal((await becomes('flaky', 'failing')).failure.status, 503);
    await send(200, 10);
    await becomes('flaky', 'degraded');
    await send(200, 12);
    assert.equal((await becomes('flaky', 'healthy')).failure, undefined);
    assert.ok(!(await get('attention')).some((f) => f.name === 'flaky'));
    await send(401, 20);
    assert.equal((await becomes('flaky', 'rejecting')).failure.status, 401);
    const minutes = await until('all are counted', async () => {
        const row = await get('stats/route/default/flaky?minutes=5');
        return row.requests === 47 && row.minutes;
    });
    assert.deepEqual(['2xx', '4xx', '5xx'].map((c) => minutes.reduce((sum, m) => sum + m.responses[c], 0)), [22, 20, 5]);
    assert.match((await run('stats route flaky -o table')).stdout, / 4XX\nroute .* 20\n$/);
});

test('repeats are counted, and client errors do not displace a server error', async () => {
    await route('busy');
    for (let i = 0; i < 3; i++) await gateway.proxy('/busy?status=500');
    for (let i = 0; i < 12; i++) await gateway.proxy(`/busy/${i}?status=404`);
    await failure('route=busy', (f) => f.path === '/busy/11');
    assert.equal((await get('failures?route=busy&status=4xx')).length, 8);
    await failure('route=busy&status=5xx', (f) => f.count === 3);
});

test('a reason has no query and no key, and control characters are escaped', async () => {
    await gateway.module('leaky', `export function requestHandler() {
        throw new Error('\\u001b[2J cannot get https://a.test/b?token=hunter2 with dg_${'k'.repeat(43)}');
    }`);
    await route('leaky', { service: '', modules: ['leaky'] });
    await gateway.proxy('/leaky');
    assert.match((await failure('route=leaky')).reason, /cannot get https:\/\/a.test\/b with \*\*\*$/);
    assert.ok((await run('failures leaky')).stdout.includes('\\u001b[2J'));
});

test('a client that gives up, a truncated response and a fixed response have their reasons', async () => {
    const arrived = [];
    await withUpstream((request, response) => {
        arrived.push(request);
        if (request.url === '/odd/cut') response.write('part', () => response.destroy());
    }, async (url) => {
        await gateway.put('service', { name: 'odd', urls: [url] });
        await route('odd', { service: 'odd' });
        const request = http.get(`${gateway.proxyUrl}/odd/wait`, { agent: false }).on('error', () => {});
        await until('the upstream has the request', () => arrived.length > 0);
        request.socket.resetAndDestroy();
        assert.match((await failure('route=odd&status=aborted', (f) => f.code === 'client_closed')).reason, /before the upstream responded/);
        await gateway.proxy('/odd/cut').catch(() => {});
        await failure('route=odd', (f) => f.path === '/odd/cut' && f.source === 'upstream');
    });
    await route('closed', { policies: { respond: { status: 503 } } });
    await gateway.proxy('/closed');
    const fixed = await failure('route=closed');
    assert.deepEqual([fixed.code, fixed.name], ['policy_status', 'respond']);
});

test('a failed handshake of a client is kept with its host', async () => {
    await gateway.put('namespace', { name: 'bank' });
    await gateway.put('domain', { name: 'bank', namespace: 'bank', patterns: ['bank.test'], ...(({ cert, key }) => ({ cert, key }))(g.ca.issue(['bank.test'])), clientCa: g.ca.cert });
    await shown(await tlsPortOf(gateway), 'bank.test', { maxVersion: 'TLSv1.2' }).catch(() => {});
    const found = await failure('namespace=bank&unmatched=true');
    assert.deepEqual([found.code, found.host, found.status], ['tls_handshake_failed', 'bank.test', 0]);
    assert.match((await run('failures -n bank')).stdout, /tls_handshake_failed {2}bank.test\n.*did not return a certificate/);
    assert.ok((await get('attention?namespace=bank')).some((f) => f.check === 'tls_handshakes_failing'));
});

test('a TCP route keeps its failures too', async () => {
    const port = await freePort();
    await gateway.put('listener', { name: 'db', port, protocol: 'tcp', namespaces: ['default'] });
    await gateway.put('route', { name: 'db', listeners: ['db'], service: 'stock' });
    await until('a connection has ended', () => new Promise((done) => {
        const socket = net.connect(port, '127.0.0.1', () => socket.on('close', () => done(true))).on('error', (e) => done(e.code !== 'ECONNREFUSED')).resume();
    }));
    assert.equal((await becomes('db', 'failing')).failure.code, 'upstream_connect_failed');
});
