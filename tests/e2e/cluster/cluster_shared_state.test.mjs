// Cluster-wide features: counters, locks, rate limits, statistics and backups. Only a votes, so pausing its etcd
// removes the quorum.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { assertError, coded } from '../lib/errors.mjs';
import { cli } from '../lib/cli.mjs';
import { TIMEOUT_MS, Servers, settled, status } from '../lib/cluster.mjs';
import { childrenOf, until } from '../lib/gateway.mjs';

const servers = new Servers();
let nodes, a, b, c;

const MODULE = `
import * as storage from "dgate/storage";
export async function requestHandler(ctx) {
    const [name, ...args] = await ctx.request().readJson();
    if (name !== "guarded") return ctx.response().json((await storage[name](...args)) ?? null);
    const held = await storage.lock("guard", { wait: 20 });
    await storage.put("tokens", [...((await storage.read("tokens")) ?? []), held.token]);
    ctx.response().json([await held.extend(), await held.release(), await held.release(), await held.extend()]);
}`;

async function call(node, ...words) {
    const response = await node.proxy('/call', { method: 'POST', body: JSON.stringify(words) });
    assert.equal(response.status, 200, response.text + node.log.slice(-500));
    return response.json;
}
const times = (n, fn) => Promise.all(Array.from({ length: n }, (_, i) => fn(i)));
const route = (name, more) => a.put('route?consistency=all', { name, paths: [`/${name}`], methods: ['GET'], modules: ['named'], ...more });
const passes = async (node, path, who = 'ada') => (await node.proxy(path, { headers: { 'X-Who': who } })).status === 200;

before(async () => {
    a = await servers.node('a');
    [b, c] = await Promise.all(['b', 'c'].map((id) => servers.node(id, a, { workers: 2, cluster: { watch_only: true } })));
    await settled((nodes = [a, b, c]));
    await a.module('calls', MODULE);
    await a.module('named', 'export const requestHandler = (ctx) => ctx.response().send(ctx.route().name);');
    await a.put('route?consistency=all', { name: 'calls', paths: ['/call'], methods: ['POST'], modules: ['calls'] });
});
after(() => servers.remove());

test('a stale replica decides nothing', async () => {
    for (let i = 1; i <= 30; i++) {
        await call(a, 'put', 'x', i);
        assert.equal(await call(b, 'compareAndSet', 'x', i, null), true);
        await a.put('service', { name: 's', urls: ['http://a'] });
        await b.put('service', { name: 's', urls: ['http://b'] }); // b's previous value
        assert.deepEqual((await c.admin('GET', '/api/v1/service/s?consistency=linearizable')).json.data.urls, ['http://b']);
    }
});

test('a counter that all nodes increment continuously loses and rejects nothing', async () => {
    const sums = [];
    await times(24, async (i) => {
        for (let n = 0; n < 40; n++) sums.push(await call(nodes[i % 3], 'increment', 'hot'));
    });
    assert.deepEqual(sums.sort((x, y) => x - y), Array.from({ length: 960 }, (_, i) => i + 1));
});

test('a lock has one holder at a time, and its fencing tokens increase', async () => {
    for (const response of await times(9, (i) => call(nodes[i % 3], 'guarded'))) assert.deepEqual(response, [true, true, false, false]);
    const tokens = await call(a, 'read', 'tokens');
    assert.equal(tokens.length, 9);
    assert.ok(tokens.every((token, i) => i === 0 || token > tokens[i - 1]), tokens.join());
    assert.ok(await call(a, 'lock', 'kept'));
    assert.equal(await call(b, 'lock', 'kept', { wait: 0.05 }), null);
    const expired = await call(a, 'lock', 'short', { ttl: 0.1 });
    assert.ok((await call(c, 'lock', 'short', { wait: 10 })).token > expired.token);
});

test('a cluster-wide rate limit is off by at most one block per node', async () => {
    const limit = { rateLimit: 60, ratePeriod: '24h', limitBy: 'header:X-Who' };
    await route('each', limit);
    await route('all', { ...limit, rateScope: 'cluster', rateBlock: 5 });
    const flood = async (path) => (await times(300, (i) => passes(nodes[i % 3], path))).filter(Boolean).length;
    assert.equal(await flood('/each'), 180);
    let passed = 0;
    await until('no node has a token left', async () => {
        passed += await flood('/all');
        const last = await Promise.all(nodes.map((node) => node.proxy('/all', { headers: { 'X-Who': 'ada' } })));
        passed += last.filter((response) => response.status === 200).length;
        return last.every((response) => response.headers['retry-after'] > 1);
    }, TIMEOUT_MS);
    assert.ok(passed >= 60 && passed <= 60 + 3 * 5, `${passed} passed`);
    assert.ok(await passes(b, '/all', 'grace'));
    for (const [invalid, text] of [[{ rateScope: 'cluster' }, /without rateLimit/], [{ rateLimit: 1, rateBlock: 1 }, /without rateScope/], [{ rateLimit: 1, rateScope: 'all' }, /node.*cluster/]])
        await assert.rejects(route('wrong', invalid), text);
});

test('statistics are the sums of all nodes', async () => {
    await route('counted');
    for (const [i, node] of nodes.entries()) await times(i + 1, () => node.proxy('/counted'));
    const get = async (node, path) => (await node.admin('GET', `/api/v1/stats${path}`)).json;
    const sum = await until('all are counted', () => get(b, '/route/default/counted?nodes=all').then((s) => s.data.requests === 6 && s));
    assert.deepEqual([sum.data.responses['2xx'], sum.data.sentBytes, sum.warnings], [6, 6 * 'counted'.length, undefined]);
    assert.equal((await get(b, '/route/default/counted')).data.requests, 2);
    const each = await Promise.all(nodes.map(async (node) => (await get(node, '')).data));
    const all = JSON.parse((await cli(c.adminUrl, 'stats --cluster')).stdout);
    for (const pick of [(s) => s.server, (s) => s.namespaces[0], (s) => s.modules[0].functions[0]])
        assert.equal(pick(all).requests, each.reduce((n, one) => n + pick(one).requests, 0));
    assert.equal(JSON.parse((await cli(a.adminUrl, 'top --cluster --seconds 1 -o json')).stdout).server.requests, 0);
    assertError(await get(a, '?nodes=some'), coded('invalid_parameter', 'all'));
    assertError(await get(a, '/server?nodes=all&minutes=5'), coded('invalid_parameter', 'nodes'));
});

test('a snapshot of one node is restored on all', async () => {
    const file = join(a.dir, 'snapshot.json');
    await call(a, 'put', 'saved', 1);
    assert.equal((await cli(b.adminUrl, `cluster snapshot ${file}`)).status, 0);
    await call(a, 'put', 'saved', 2);
    await route('later');
    const restored = await cli(c.adminUrl, `cluster restore ${file} --yes`);
    assert.equal(restored.status, 0, restored.stderr);
    for (const node of nodes) {
        assert.equal(await call(node, 'read', 'saved'), 1);
        await until('the route is gone', async () => !(await passes(node, '/later')));
    }
});

test('without a quorum, nodes report it and admit one block of a rate limit', async () => {
    await route('apart', { rateLimit: 60, ratePeriod: '24h', rateScope: 'cluster', rateBlock: 5 });
    const etcd = childrenOf(a.children('control')[0].pid).find((child) => child.role.startsWith('--data-dir')).pid;
    process.kill(etcd, 'SIGSTOP');
    try {
        await until('b knows', async () => (await status(b)).state === 'candidate');
        const ready = await b.admin('GET', '/readyz');
        assert.deepEqual([ready.status, ready.json.can_write, ready.headers['x-raft-state']], [200, false, 'Candidate']);
        assert.match((await b.admin('GET', '/metrics')).text, /^dgate_cluster_writable 0$/m);
        await b.logged('quorum lost');
        let passed = 0;
        for (let i = 0; i < 20; i++) passed += await passes(b, '/apart');
        assert.equal(passed, 5);
        assert.equal((await b.admin('GET', '/api/v1/stats?nodes=all')).status, 503);
    } finally {
        process.kill(etcd, 'SIGCONT');
    }
    await settled(nodes);
});

test('compare finds nodes equal during writes, and detects a corrupted byte on disk', async () => {
    let running = true;
    const writing = times(3, async (i) => {
        while (running) await call(nodes[i], 'increment', `busy${i}`);
    });
    const same = await cli(b.adminUrl, 'cluster compare');
    running = false;
    await writing;
    assert.equal(same.status, 0, same.stdout + same.stderr);
    assert.deepEqual(JSON.parse(same.stdout).map((node) => node.id), ['a', 'b', 'c']);

    await call(c, 'put', 'text', 'as it was written');
    await c.stop();
    const file = join(c.dir, 'data', 'data.mdb');
    writeFileSync(file, readFileSync(file, 'latin1').replaceAll('as it was written', 'as it was wriTten'), 'latin1');
    await settled([a, b, await servers.restart(c)]);
    const other = await cli(b.adminUrl, 'cluster compare');
    assert.equal(other.status, 1);
    assert.match(other.stderr, /the nodes differ/);
});
