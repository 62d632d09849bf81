// The module circuit breaker: exceeded limits disable a route only for the client that causes them, killed workers
// disable it for all, and both end without an operator.
import assert from 'node:assert/strict';
import test from 'node:test';
import { until, withGateway } from '../lib/gateway.mjs';
import { parse } from '../lib/metrics.mjs';
import { addNamespace, getIn } from '../lib/namespaces.mjs';

const SOURCE = `export function requestHandler(ctx) { if (ctx.query().get('loop')) for (;;); ctx.response().send('ok'); }`;

async function serve(gateway, limits, route) {
    await gateway.module('m', SOURCE, { limits });
    await gateway.put('route', { name: 'r', paths: ['/r'], methods: ['GET'], modules: ['m'], ...route });
}

const from = (address) => ({ headers: { 'X-Forwarded-For': address } });
const listed = async (gateway) => (await gateway.admin('GET', '/api/v1/disabled-routes')).json.data;
const findings = async (gateway) => (await gateway.admin('GET', '/api/v1/attention')).json.data.map((finding) => finding.check);
const samples = async (gateway, name) => parse((await gateway.admin('GET', '/metrics')).text).get(name)?.samples;
const loopUntilDisabled = (gateway, client) => until('the client is blocked', async () => {
    const response = await gateway.proxy('/r?loop=1', client);
    return response.json.code === 'module_disabled' && response;
});

const withStops = (limits, fn) => withGateway({ proxy: { x_forwarded_for_depth: 1, limit_ipv6_prefix: 64 }, limits: { module_stops_max: 2, ...limits } }, fn);

test('exceeded limits disable a route only for their client, on all workers', () => withStops({ module_backoff_ms: '1h' }, async (gateway) => {
    await serve(gateway, { cpu: '50ms' });
    const blocked = await loopUntilDisabled(gateway, from('192.0.2.1'));
    assert.equal(blocked.status, 503);
    assert.match(blocked.json.error, /2 of its calls exceeded a limit for this client/);
    assert.ok(blocked.headers['retry-after'] > 3000);
    await loopUntilDisabled(gateway, from('2001:db8::1'));
    for (let i = 0; i < 6; i++) {
        assert.equal((await gateway.proxy('/r', from('192.0.2.1'))).json.code, 'module_disabled');
        assert.equal((await gateway.proxy('/r', from('2001:db8::2'))).json.code, 'module_disabled', 'the same network');
        assert.equal((await gateway.proxy('/r', from('192.0.2.2'))).text, 'ok');
    }
    await gateway.logged(/the modules of route default\/r are disabled for the client of request \S+: 2 of its calls/);
    assert.deepEqual((await listed(gateway)).map(({ route, reason, clients }) => [route, reason, clients]), [['r', 'stops', 2]]);
    assert.deepEqual(await samples(gateway, 'dgate_module_blocked_clients'), { 'route="default/r"': 2 });
    assert.deepEqual(await samples(gateway, 'dgate_routes_switched_off'), { '': 0 });
    assert.deepEqual((await findings(gateway)).filter((check) => check.startsWith('module_')), ['module_clients_blocked', 'module_reloaded']);

    assert.equal((await gateway.admin('DELETE', '/api/v1/disabled-routes/r')).status, 200);
    assert.equal((await gateway.proxy('/r', from('192.0.2.1'))).text, 'ok');
    assert.deepEqual(await listed(gateway), []);
}));

// The default limits in every build. An endless loop uses up any CPU limit, so a higher one only lengthens the queue.
const FLOODED = { workers: 1, proxy: { x_forwarded_for_depth: 1 }, limits: { module_cpu_ms: undefined, module_cpu_burst_ms: undefined } };

test('a client with many endless loops is shed before other clients of the namespace', () =>
    withGateway(FLOODED, async (gateway) => {
        await serve(gateway);
        const codes = new Set();
        let left = 120;
        const flood = Promise.all(Array.from({ length: 40 }, async () => {
            while (left-- > 0) codes.add((await gateway.proxy('/r?loop=1', from('192.0.2.1'))).json.code);
        }));
        while (left > 0) assert.equal((await gateway.proxy('/r', from('192.0.2.2'))).text, 'ok');
        await flood;
        assert.deepEqual([...codes].sort(), ['module_cpu_limit', 'module_overloaded']);
    }));

test('so is a client whose calls loop after an await, and only now and then', () =>
    withGateway(FLOODED, async (gateway) => {
        await addNamespace(gateway, 'a', `export default { async fetch(request) {
            await new Promise((resolve) => setTimeout(resolve, 20));
            while (request.url.endsWith("?loop"));
            return new Response("ok");
        } };`);
        const ask = (path, address) => getIn(gateway, 'a', path, { ...from(address), timeout: 60000 });
        for (let i = 0; i < 2; i++) assert.equal((await ask('/?loop', '192.0.2.1')).json.code, 'module_cpu_limit');
        let left = 90;
        let isOver = false;
        const flood = Promise.all(Array.from({ length: 60 }, async () => {
            while (left-- > 0) await ask(left % 3 === 0 ? '/' : '/?loop', '192.0.2.1');
        })).finally(() => (isOver = true));
        await Promise.all([flood, ...Array.from({ length: 4 }, async () => {
            while (!isOver) assert.equal((await ask('/', '192.0.2.2')).text, 'ok');
        })]);
    }));

test("the first runs of a client's backtracking regular expression shed no other client", () =>
    // The engine gives up after a fixed number of steps, which take a slow CPU longer than the default hang_cpu_ms.
    withGateway({ workers: 1, proxy: { x_forwarded_for_depth: 1 }, limits: { hang_cpu_ms: 30000 } }, async (gateway) => {
        await addNamespace(gateway, 'a', `export default { async fetch(request) {
            await new Promise((resolve) => setTimeout(resolve, 20));
            if (request.url.endsWith("?loop")) /^(a+)+$/.test("a".repeat(40) + "!");
            return new Response("ok");
        } };`);
        const ask = (path, address) => getIn(gateway, 'a', path, { ...from(address), agent: false, timeout: 60000 });
        await ask('/', '192.0.2.2');
        let isOver = false;
        const loops = Promise.all(Array.from({ length: 5 }, () => ask('/?loop', '192.0.2.1'))).finally(() => (isOver = true));
        const others = [];
        await until('the expressions have ended', () => {
            others.push(ask('/', '192.0.2.2'));
            return isOver;
        }, Infinity); // they take seconds of CPU time, and their requests have a timeout
        await loops;
        for (const response of await Promise.all(others)) assert.equal(response.text, 'ok');
    }));

test('an authenticated client is its caller, not its address', () => withStops({ module_backoff_ms: '1h' }, async (gateway) => {
    await gateway.put('collection', { name: 'keys', visibility: 'private' });
    const keyOf = async (name) => ({ headers: { 'X-API-Key': (await gateway.admin('POST', '/api/v1/credential', { collection: 'keys', caller: name })).json.data.key } });
    const [heavy, other] = [await keyOf('heavy'), await keyOf('other')];
    await serve(gateway, { cpu: '50ms' }, { policies: { auth: { credentials: 'keys', key: {} } } });
    await loopUntilDisabled(gateway, heavy);
    assert.equal((await gateway.proxy('/r', other)).text, 'ok');
}));

test('a client is served again after the pause', () => withStops({ module_backoff_ms: '2s' }, async (gateway) => {
    await serve(gateway, { cpu: '50ms' });
    await loopUntilDisabled(gateway);
    await until('it is no longer listed', async () => (await listed(gateway)).length === 0);
    assert.equal((await gateway.proxy('/r')).text, 'ok');
}));

test('killed workers disable a route for all, until a probe succeeds', () =>
    withGateway({ workers: 1, limits: { module_cpu_ms: 60000, hang_cpu_ms: 300, module_kills_max: 1, module_backoff_ms: '1s' } }, async (gateway) => {
        await serve(gateway);
        const pauseOf = ({ since, nextProbe }) => Date.parse(nextProbe) - Date.parse(since);
        const kill = async () => {
            await assert.rejects(gateway.proxy('/r?loop=1', { timeout: 60000 }));
            return (await listed(gateway))[0];
        };
        const recover = () => until('a probe succeeds', async () => (await gateway.proxy('/r').catch(() => ({}))).text === 'ok', 60000);

        const first = await kill();
        assert.deepEqual([first.reason, first.count, pauseOf(first)], ['kills', 1, 1000]);
        assert.deepEqual(await samples(gateway, 'dgate_routes_switched_off'), { '': 1 });
        await recover();
        await gateway.logged('the modules of route default/r are enabled again');
        assert.deepEqual(await listed(gateway), []);

        assert.equal(pauseOf(await kill()), 2000);
        await until('a probe kills the worker', async () => {
            await gateway.proxy('/r?loop=1', { timeout: 60000 }).catch(() => {});
            return (await listed(gateway))[0].count === 3;
        }, 60000);
        assert.ok(pauseOf((await listed(gateway))[0]) >= 2000 + 4000);
        await recover();
    }));
