// Cache purges, module logs, events and init_resources across the nodes of a cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { settled, TIMEOUT_MS, withServers } from '../lib/cluster.mjs';
import { assertError, coded } from '../lib/errors.mjs';
import { Events } from '../lib/events.mjs';
import { until, withUpstream } from '../lib/gateway.mjs';

let body = 'old';
const upstream = (request, response) => response.end(body);
const names = (missing) => missing.map((one) => one.node);

test('purges and logs cover all nodes or name the missing ones, and deferred init_resources apply', () => withUpstream(upstream, (url) => withServers(async (servers) => {
    const a = await servers.node('a');
    const b = await servers.node('b', a);
    await settled([a, b]);
    await a.put('service', { name: 's', urls: [url] });
    await a.put('route', { name: 'k', paths: ['/k'], methods: ['GET'], service: 's', policies: { cache: { ttl: '1h' } } });
    await a.module('say', 'export const requestHandler = (ctx) => { console.log(ctx.request().path); ctx.response().send("ok"); };');
    await a.admin('PUT', '/api/v1/route?consistency=all', { name: 'say', paths: ['/say/*'], methods: ['GET'], modules: ['say'] });
    const cached = async () => [(await a.proxy('/k')).text, (await b.proxy('/k')).text];
    assert.deepEqual(await cached(), ['old', 'old']);
    body = 'new';
    assert.deepEqual(await cached(), ['old', 'old']);
    const purged = (await a.admin('DELETE', '/api/v1/cache/k?consistency=all')).json;
    assert.deepEqual([purged.missingNodes, purged.behind, purged.warnings], [[], [], undefined]);
    assert.deepEqual(await cached(), ['new', 'new']);

    await a.module('stored', `export async function requestHandler() {
        return (await caches.default.match("http://a/")) ?? (await caches.default.put("http://a/", new Response("hit", { headers: { "Cache-Control": "max-age=600" } })), new Response("miss"));
    }`);
    await a.admin('PUT', '/api/v1/route?consistency=all', { name: 'stored', paths: ['/stored'], methods: ['GET'], modules: ['stored'] });
    assert.deepEqual([(await b.proxy('/stored')).text, (await b.proxy('/stored')).text], ['miss', 'hit']);
    assert.deepEqual((await a.admin('DELETE', '/api/v1/module-caches/default')).json.missingNodes, []);
    assert.equal((await b.proxy('/stored')).text, 'miss');

    // A node whose control process misses a purge applies it when it catches up.
    const w = await servers.node('w', a, { cluster: { watch_only: true } });
    await settled([a, b, w]);
    assert.equal((await w.proxy('/k')).text, 'new');
    const [control] = w.children('control');
    process.kill(control.pid, 'SIGSTOP');
    body = 'newer';
    const missed = await a.admin('DELETE', '/api/v1/cache/k').finally(() => process.kill(control.pid, 'SIGKILL'));
    assert.deepEqual(names(missed.json.missingNodes), ['w']);
    await until('w has purged', async () => (await w.proxy('/k')).text === 'newer', TIMEOUT_MS);
    await w.stop();
    await settled([a, b]);

    const logs = async (query) => (await a.admin('GET', `/api/v1/logs?${query}`)).json;
    const lines = async (query) => (await logs(query)).data.map((line) => `${line.node} ${line.text}`);
    for (const [gateway, path] of [[b, '/say/1'], [a, '/say/2'], [b, '/say/3']]) {
        await gateway.proxy(path);
        await until('the line is listed', async () => (await lines('')).some((line) => line.endsWith(path)));
    }
    assert.deepEqual(await lines('module=say'), ['b /say/1', 'a /say/2', 'b /say/3']);
    assert.deepEqual(await lines('limit=2'), ['a /say/2', 'b /say/3']);
    assert.deepEqual(await lines('grep=1$'), ['b /say/1']);
    assert.deepEqual(await lines('namespace=other'), []);
    assert.deepEqual((await logs('nodes=local')).data.map((line) => line.text), ['/say/2']);
    assertError(await logs('nodes=b'), coded('invalid_parameter', 'nodes'));
    assert.match((await cli(a.adminUrl, 'logs')).stdout, /\[b\].*\/say\/3/);

    const events = await new Events(a, 'topics=logs').opened;
    try {
        assert.deepEqual((await events.next('nodes')).data.missingNodes, []);
        for (const path of ['/say/4', '/say/5']) {
            await b.proxy(path);
            await events.next('log', (line) => line.text === path && line.node === 'b');
        }
        assert.equal(events.of('log').length, 2);
        await b.stop();
        await events.next('nodes', (data) => names(data.missingNodes).includes('b'));
    } finally {
        events.close();
    }
    body = 'newest';
    const partial = (await a.admin('DELETE', '/api/v1/cache/k?consistency=all')).json;
    assert.deepEqual([names(partial.missingNodes), partial.behind, partial.warnings.length], [['b'], ['b'], 1]);
    assert.equal((await a.proxy('/k')).text, 'newest');
    const local = await logs('');
    assert.deepEqual([local.count, names(local.missingNodes)], [1, ['b']]);

    await a.stop();
    const alone = await servers.restart(a, { proxy: { init_resources: { namespaces: [{ name: 'late' }] } } });
    const exists = async () => (await alone.admin('GET', '/api/v1/namespace/late')).status === 200;
    assert.equal(await exists(), false);
    await servers.restart(b);
    await until('the changed file is applied', exists, TIMEOUT_MS);
})));
