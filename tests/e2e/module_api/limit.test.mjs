// limit(): rate limits in modules.
import assert from 'node:assert/strict';
import test from 'node:test';
import { TIMEOUT_MS, settled, withServers } from '../lib/cluster.mjs';
import { FREE_PORTS, dgate, startDev } from '../lib/dgate.mjs';
import { until, withGateway } from '../lib/gateway.mjs';
import { npmProject } from '../lib/npm_project.mjs';

// It makes the calls that the request lists.
const SOURCE = `import { limit } from "dgate";
    export default { fetch: async (q) => Response.json(await Promise.all((await q.json()).map((args) => limit(...args).catch(String)))) };`;

async function serve(gateway, namespace) {
    await gateway.put('namespace', { name: namespace });
    await gateway.put('domain', { name: namespace, namespace, patterns: [`${namespace}.test`] });
    await gateway.module('m', SOURCE, { moduleType: 'javascript', namespace });
    await gateway.put('route?consistency=all', { name: 'm', namespace, paths: ['/'], methods: ['POST'], modules: ['m'] });
}

const call = async (gateway, namespace, calls) => (await gateway.proxy('/', { method: 'POST', headers: { host: `${namespace}.test` }, body: JSON.stringify(calls) })).json;
const passes = async (gateway, namespace, ...args) => (await call(gateway, namespace, [args]))[0].success;

test('a count belongs to a namespace, key and window, and a flood of keys evicts only its own', () => withGateway({ workers: 2, limits: { node_rate_buckets: 1024 } }, async (gateway) => {
    for (const namespace of ['a', 'b']) await serve(gateway, namespace);
    const results = (await Promise.all(Array.from({ length: 20 }, () => call(gateway, 'a', [['k', '3/3h']])))).flat();
    assert.deepEqual(results.filter((r) => r.success).map((r) => r.retryAfter), [0, 0, 0]);
    const costs = await call(gateway, 'a', [3, 3, 0, 2, 0].map((cost) => ['costly', '5/5h', { cost }]));
    const brief = (r) => [r.success, r.remaining, Math.round(r.retryAfter / 3600)];
    assert.deepEqual(costs.map(brief), [[true, 2, 0], [false, 2, 1], [true, 2, 0], [true, 0, 0], [false, 0, 1]]);
    // After a look, the costs of that request and key count even if they do not fit. The debt has a limit.
    const owe = async (key, ...list) => (await call(gateway, 'a', list.map((cost) => [key, '5/5h', { cost }]))).map(brief);
    assert.deepEqual(await owe('owed', 0, 3, 3, 1), [[true, 5, 0], [true, 2, 0], [false, 0, 2], [false, 0, 3]]);
    assert.deepEqual(await owe('owed', 0, 1, 0), [[false, 0, 3], [false, 0, 3], [false, 0, 3]]);
    assert.deepEqual(await owe('huge', 0, 1e15, 6), [[true, 5, 0], [false, 0, 5], [false, 0, 5]]);
    assert.match((await call(gateway, 'a', [['looked', '5/5h', { cost: 0 }], ['other', '5/5h', { cost: 6 }]]))[1], /cost 6 exceeds 5/);
    assert.ok(results.every((r) => r.success || (r.retryAfter > 3000 && r.retryAfter <= 3600)));
    assert.equal(await passes(gateway, 'a', 'k', '3/180m'), false);
    for (const args of [['b', 'k', '3/3h'], ['a', 'K', '3/3h'], ['a', 'k', '1/1h'], ['b', 'k', '1/1h']]) assert.equal(await passes(gateway, ...args), true, String(args));

    await gateway.put('route', { name: 'limited', namespace: 'a', paths: ['/limited'], methods: ['GET'], rateWindows: ['1/1h'] });
    const limited = async () => (await gateway.proxy('/limited', { headers: { host: 'a.test' } })).status;
    assert.equal(await limited(), 501);
    for (let n = 0; n < 10; n++) await call(gateway, 'a', Array.from({ length: 500 }, (_, i) => [`${n} ${i}`, '1/1d']));
    assert.deepEqual([await limited(), await passes(gateway, 'b', 'k', '1/1h'), await passes(gateway, 'a', 'k', '1/1h')], [429, false, true]);

    for (const [args, expected] of [
        [[null, '1/1m'], /string as its key, not null/],
        [['k', 100], /takes a rate such as/],
        [['k', '100/min'], /rate "100\/min": must be REQUESTS\/PERIOD/],
        [['k', '1/1m', { cluster: true }], /options of limit\(\) are cost and scope/],
        [['k', '1/1m', { cost: 0.5 }], /must be a whole number/],
        [['k', '1/1m', { cost: 2 }], /cost 2 exceeds 1/],
    ])
        assert.match((await call(gateway, 'a', [args]))[0], expected);
}));

test('nodes share a count with the scope cluster', () => withServers(async (servers) => {
    const a = await servers.node('a');
    const b = await servers.node('b', a, { cluster: { watch_only: true } });
    await settled([a, b]);
    await serve(a, 'shop');
    // Each look at b takes a token, so it uses a key of its own.
    const calls = Array.from({ length: 600 }, (_, i) => [`k${i}`, '1/1d', { scope: 'cluster' }]);
    assert.ok((await call(a, 'shop', [['k', '1/1d'], ...calls])).every((r) => r.success));
    await until('b has the counts of a', async () => (await passes(b, 'shop', ...calls.pop())) === false, TIMEOUT_MS, 100);
    assert.equal(await passes(b, 'shop', 'k', '1/1d'), true);
    // The cost is larger than a node's block.
    assert.equal((await call(a, 'shop', [['costly', '100/100d', { scope: 'cluster', cost: 60 }]]))[0].remaining, 40);
    await until('b has that cost', async () => (await call(b, 'shop', [['costly', '100/100d', { scope: 'cluster', cost: 0 }]]))[0].remaining === 40, TIMEOUT_MS, 100);
    await call(a, 'shop', [0, 70].map((cost) => ['costly', '100/100d', { scope: 'cluster', cost }]));
    await until('b has the debt', async () => Math.round((await call(b, 'shop', [['costly', '100/100d', { scope: 'cluster', cost: 0 }]]))[0].retryAfter / 86400) === 31, TIMEOUT_MS, 100);
}));

test('in dgate test, counts follow the fake clock, and storage.clear() resets them', async (t) => {
    const dir = npmProject(t, {
        'm.ts': `import { editJson, limit, type Context } from "dgate";
            export async function requestHandler(ctx: Context) {
                await editJson(ctx.request(), () => limit("k", "1/1m"));
                return Response.json(ctx.request().readJson());
            }`,
        'm.test.ts': `import { advanceTimersByTime, expect, it, route, storage, useFakeTimers } from "dgate/test";
            const limited = route("./m.ts");
            const wait = async () => (await limited.post("/", {})).json().retryAfter;
            for (const name of ["first", "second"]) it(name, async () => {
                await storage.clear();
                useFakeTimers();
                expect([await wait(), await wait()]).toEqual([0, 60]);
                await advanceTimersByTime(61000);
                expect(await wait()).toBe(0);
                expect((await limited.post("/", "text")).status).toBe(415);
            });`,
    });
    const { status, stdout, stderr } = await dgate(dir, ['test']);
    assert.equal(status, 0, stdout + stderr);
});

test("Wrangler's ratelimits count by namespace_id and key", async (t) => {
    const ratelimits = [['A', '1'], ['B', '1'], ['C', '2']].map(([name, id]) => ({ name, namespace_id: id, simple: { limit: 1, period: 60 } }));
    const dir = npmProject(t, {
        'wrangler.json': JSON.stringify({ name: 'shop', main: 'index.js', ratelimits }),
        'index.js': 'export default { fetch: async (q, env) => Response.json(await Promise.all(["Ax", "Bx", "Cx", "Ay"].map(([name, key]) => env[name].limit({ key })))) };',
    });
    assert.deepEqual((await (await startDev(t, dir, FREE_PORTS)).get('/')).json, [true, false, true, true].map((success) => ({ success })));
});
