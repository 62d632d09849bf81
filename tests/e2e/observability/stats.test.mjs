// Request statistics: /api/v1/stats, dgate-cli stats and dgate-cli top.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import test from 'node:test';
import { assertError, coded } from '../lib/errors.mjs';
import { CLI, cli } from '../lib/cli.mjs';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';

const stats = async (gateway, path = '') => {
    const response = await gateway.admin('GET', `/api/v1/stats${path}`);
    assert.equal(response.status, 200, response.text);
    return response.json.data;
};
const nameOf = (row) => row.name;

async function withRoutes(config, fn) {
    await withUpstream((req, res) => {
        if (req.url.endsWith('/held')) return undefined;
        if (req.url.endsWith('/slow')) return setTimeout(() => res.end('slow'), 80);
        if (req.url.endsWith('/fail')) res.statusCode = 503;
        return req.resume().on('end', () => res.end('answer'));
    }, (url) => withGateway(config, async (gateway) => {
        await gateway.put('service', { name: 's', urls: [url], retries: 0 });
        await gateway.put('route', { name: 'a', paths: ['/a/**'], methods: ['*'], service: 's' });
        await gateway.put('route', { name: 'b', paths: ['/b/**'], methods: ['*'], service: 's' });
        await fn(gateway);
    }));
}

test('a request is counted for every resource that it involves', async () => {
    // The loop must outweigh the first use of the API in the second function, which took up to 50 ms.
    await withRoutes({ limits: { module_cpu_ms: 2000 } }, async (gateway) => {
        await gateway.module('m', `export const requestModifier = () => { for (let i = 0; i < 2e8; i++); };
            export const responseModifier = async (ctx) => { if (ctx.upstream().statusCode === 503) throw new Error("no"); };`);
        await gateway.put('route', { name: 'c', paths: ['/c/**'], methods: ['*'], service: 's', modules: ['m'] });
        await gateway.proxy('/a/x', { method: 'POST', body: '12345' });
        await gateway.proxy('/a/slow');
        await gateway.proxy('/a/fail');
        await gateway.proxy('/b/x');
        await gateway.proxy('/c/x');
        await gateway.proxy('/c/fail');
        await gateway.proxy('/nowhere');
        const all = await until('all are counted', async () => {
            const now = await stats(gateway);
            return now.server.requests === 7 && now;
        });
        assert.deepEqual(all.server.responses, { '1xx': 0, '2xx': 4, '3xx': 0, '4xx': 1, '5xx': 2, aborted: 0 });
        assert.deepEqual(all.namespaces.map((n) => [n.name, n.requests]), [['default', 7]]);
        assert.deepEqual(all.services.map((s) => [s.name, s.requests, s.errors]), [['s', 6, 2]]);
        assert.deepEqual(all.routes.map((r) => [r.name, r.requests, r.errors]), [['a', 3, 1], ['b', 1, 0], ['c', 2, 1]]);

        const a = all.routes[0];
        assert.equal(a.receivedBytes, 5);
        assert.equal(a.sentBytes, 'answer'.length * 2 + 'slow'.length);
        assert.ok(a.latencyMs.p99 >= 70 && a.latencyMs.p50 < a.latencyMs.p99, JSON.stringify(a));
        assert.ok(a.upstreamMs >= 75);
        assert.equal(a.modulesMs, 0);

        const c = all.routes[2];
        assert.ok(c.processorMs > 0 && c.modulesMs > 0);
        const [m] = all.modules;
        assert.deepEqual(m.functions.map((f) => [f.function, f.requests, f.errors]), [['requestModifier', 2, 0], ['responseModifier', 2, 1]]);
        assert.ok(m.functions[0].processorMs > m.functions[1].processorMs);
        assert.equal(m.requests, 4);
    });
});

test('lists are sorted, limited and filtered by namespace', async () => {
    await withRoutes({}, async (gateway) => {
        for (const path of ['/b/x', '/b/x', '/a/x']) await gateway.proxy(path);
        await gateway.put('namespace', { name: 'other' });
        await gateway.put('route', { name: 'a/b', namespace: 'other', paths: ['/'], methods: ['GET'] });
        await until('all are counted', async () => (await stats(gateway, '/server')).requests === 3);
        assert.deepEqual((await stats(gateway, '/routes')).map(nameOf), ['a', 'b', 'a/b']);
        assert.deepEqual((await stats(gateway, '/routes?namespace=*')).map(nameOf), ['a', 'b', 'a/b']);
        assert.deepEqual((await stats(gateway, '/route?sort=requests')).map(nameOf), ['b', 'a', 'a/b']);
        assert.deepEqual((await stats(gateway, '/route?sort=requests&limit=1&offset=1')).map(nameOf), ['a']);
        assert.deepEqual((await stats(gateway, '/route?namespace=other')).map(nameOf), ['a/b']);
        assert.deepEqual((await stats(gateway, '?namespace=other')).namespaces.map(nameOf), ['other']);
        assert.equal((await stats(gateway, '/route/b')).requests, 2);
        assert.equal((await stats(gateway, '/route/default/b')).requests, 2);
        assert.equal((await stats(gateway, '/route?namespace=other&name=a/b')).requests, 0);
        assert.equal((await stats(gateway, '/namespace/default')).requests, 3);
    });
});

test('invalid queries are rejected', async () => {
    await withRoutes({}, async (gateway) => {
        for (const [path, status, error] of [
            ['?sort=speed', 400, coded('invalid_parameter', 'sort', 'name', 'requests')],
            ['?seconds=61', 400, coded('invalid_parameter', '1', '60')],
            ['?seconds=x', 400, coded('invalid_parameter', 'seconds')],
            ['?limit=0', 400, coded('invalid_parameter', 'limit')],
            ['?colour=red', 400, coded('unknown_parameter', 'colour')],
            ['/domain', 404, coded('endpoint_not_found', 'namespace', 'service', 'route', 'module', 'domain')],
            ['/route/none', 404, coded('not_found', 'route', 'default/none')],
            ['/namespace/a/b', 404, coded('endpoint_not_found')],
            ['/server/a', 404, coded('endpoint_not_found')],
        ]) {
            const response = await gateway.admin('GET', `/api/v1/stats${path}`);
            assert.equal(response.status, status, path);
            assertError(response, error);
        }
    });
    await withGateway({ metrics: { series_max: 0 } }, async (gateway) => {
        assert.equal((await gateway.proxy('/')).status, 404);
        const response = await gateway.admin('GET', '/api/v1/stats');
        assert.deepEqual([response.status, response.json.code], [404, 'metrics_disabled']);
    });
});

test('series beyond the limit are aggregated', async () => {
    await withRoutes({ metrics: { series_max: 3 } }, async (gateway) => {
        await gateway.proxy('/a/x'); // its namespace, route and service
        await gateway.proxy('/b/x');
        await gateway.proxy('/b/x');
        const routes = await until('all are counted', async () => {
            const now = await stats(gateway);
            return now.server.requests === 3 && now.routes;
        });
        assert.deepEqual(routes.map((r) => [r.name, r.requests]), [['a', 1], ['b', 0], ['(other)', 2]]);
    });
});

test('a time window has only its own counts', async () => {
    await withRoutes({}, async (gateway) => {
        await gateway.proxy('/a/x');
        let seen;
        let sent = 0;
        const window = stats(gateway, '?seconds=1').then((data) => (seen = data));
        for (; seen === undefined; sent++) await gateway.proxy('/b/x');
        await window;
        assert.deepEqual(seen.routes.map((r) => r.name), ['a', 'b']);
        assert.equal(seen.routes[0].requests, 0);
        assert.ok(seen.routes[1].requests > 0 && seen.routes[1].requests <= sent);
        assert.equal(seen.server.requests, seen.routes[1].requests);
    });
});

test('counters survive process restarts and reloads, and no request stays active', async () => {
    await withRoutes({}, async (gateway) => {
        for (let i = 0; i < 20; i++) await gateway.proxy('/a/x');
        await until('all are counted', async () => (await stats(gateway, '/route/a')).requests === 20);
        const hanging = gateway.proxy('/a/held').catch(() => {});
        await until('one is active', async () => (await stats(gateway, '/route/a')).active === 1);
        for (const { pid } of gateway.children('worker')) process.kill(pid, 'SIGKILL');
        await hanging;
        await until('none is', async () => (await stats(gateway, '/route/a')).active === 0);
        process.kill(gateway.children('control')[0].pid, 'SIGKILL');
        const again = () => gateway.admin('GET', '/api/v1/stats/route/a').then((response) => response.status === 200, () => false);
        await until('control is back', again);
        const at = gateway.log.length;
        writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, tags: ['new'] }));
        gateway.child.kill('SIGHUP');
        await gateway.logged(/reloaded: control and 2 workers replaced/, at);
        await until('a worker serves', async () => (await gateway.proxy('/a/x').catch(() => ({}))).status === 200);
        await until('the numbers go on', async () => (await stats(gateway, '/route/a')).requests >= 21);
    });
});

test('dgate-cli shows them', async () => {
    await withRoutes({}, async (gateway) => {
        await gateway.proxy('/a/x');
        await until('it is counted', async () => (await stats(gateway, '/server')).requests === 1);
        const run = (...args) => cli(gateway.adminUrl, args);
        const table = await run('stats', '-o', 'table');
        assert.match(table.stdout, /^KIND +NAME +REQUESTS +ERRORS/);
        assert.match(table.stdout, /^server +1 +0 /m);
        assert.match(table.stdout, /^route +default\/a +1 +0 /m);
        assert.equal(JSON.parse((await run('stats', 'rt', 'a')).stdout).requests, 1);
        assert.deepEqual(JSON.parse((await run('stats', 'routes', '--sort', 'name', '--limit', '1')).stdout).map(nameOf), ['a']);
        const top = await run('top', 'service', '--seconds', '1');
        assert.equal(top.status, 0, top.stderr);
        assert.match(top.stdout, /^KIND +NAME +REQ\/S .*\nserver +0 .*\nservice +default\/s +0 /);
        for (const [args, status, error] of [
            [['stats', 'secret'], 2, /expected server, namespace, service, route or module, not secret/],
            [['stats', '--sort', 'speed'], 1, /sort must be one of/],
            [['stats', 'route', 'none'], 1, /route default\/none: not found/],
            [['top', 'server'], 2, /expected namespace, service, route or module, not server/],
            [['top', '--seconds', '0'], 2, /--seconds/],
        ]) {
            const rejected = await run(...args);
            assert.equal(rejected.status, status, args.join(' '));
            assert.match(rejected.stderr, error);
        }
    });
});

test('top refreshes its table on a terminal', async () => {
    await withGateway({}, async (gateway) => {
        const env = { PATH: process.env.PATH, TERM: 'xterm', NO_COLOR: '1', HOME: '/nonexistent', DGATE_ADMIN_API: gateway.adminUrl };
        const child = spawn('script', ['-qec', `'${CLI}' top --seconds 1`, '/dev/null'], { env, stdio: ['pipe', 'pipe', 'inherit'] });
        let shown = '';
        child.stdout.on('data', (chunk) => (shown += chunk));
        try {
            await until('there are two tables', () => shown.split('\x1b[H\x1b[JKIND').length === 3);
        } finally {
            child.stdin.write('\x03'); // as Ctrl-C
            await new Promise((done) => child.on('close', done));
        }
    });
});

test('the number of requests that wait for statistics is bounded', () => withGateway({ workers: 1 }, async (gateway) => {
    const agent = new http.Agent({ maxSockets: 16 });
    const send = (seconds, options) => gateway.admin('GET', `/api/v1/stats/server?seconds=${seconds}`, undefined, options);
    const waiting = Array.from({ length: 16 }, () => send(60, { agent, timeout: 120000 }).catch((error) => error));
    const rejected = await until('one too many', async () => {
        const response = await send(1);
        return response.status !== 200 && response;
    });
    assert.equal(rejected.status, 503);
    assertError(rejected, coded('busy', '16'));
    agent.destroy();
    for (const error of await Promise.all(waiting)) assert.ok(error instanceof Error);
    await until('there is room again', async () => (await send(1)).status === 200);
}));
