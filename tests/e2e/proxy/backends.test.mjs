// Weighted backends and several mirrors.
import assert from 'node:assert/strict';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';

const ALL = { name: 'r', paths: ['/a/**'], methods: ['*'] };

// The services one, two and three are paths of one upstream, which returns and records what it gets.
function withServices(fn) {
    const seen = [];
    const echo = (req, res) => {
        seen.push(req.url);
        res.writeHead(200, { 'Cache-Control': 'max-age=600' }).end(JSON.stringify({ url: req.url, headers: req.headers }));
    };
    return withUpstream(echo, (url) => withGateway({ workers: 1 }, async (gateway) => {
        for (const name of ['one', 'two', 'three']) await gateway.put('service', { name, urls: [`${url}/${name}`] });
        await fn(gateway, seen, url);
    }));
}

async function tally(gateway, count, keyOf) {
    const counts = {};
    for (let i = 0; i < count; i++) {
        const key = keyOf(await gateway.proxy('/a/x?q=1'));
        counts[key] = (counts[key] ?? 0) + 1;
    }
    return counts;
}

const assertNear = (actual, expected, margin) => assert.ok(Math.abs(actual - expected) <= margin, `${actual} is not about ${expected}`);

test('each request gets a backend by weight, and counts for its service', () => withServices(async (gateway) => {
    await gateway.put('route', { ...ALL, backends: [{ service: 'three', weight: 0 }, { service: 'one', weight: 6 }, { service: 'two', weight: 3 }, { status: 500 }] });
    const counts = await tally(gateway, 100, (r) => (r.status === 200 ? r.json.headers['x-dgate-service'] : `${r.status} ${r.json.code}`));
    assert.deepEqual(Object.keys(counts).sort(), ['500 backend_status', 'one', 'two']);
    assertNear(counts.one, 60, 5);
    assertNear(counts.two, 30, 5);
    assertNear(counts['500 backend_status'], 10, 5);
    for (const name of ['one', 'two'])
        await until(`${name} is counted`, async () => (await gateway.admin('GET', `/api/v1/stats/service/default/${name}`)).json.data.requests === counts[name]);

    assertError(await gateway.admin('DELETE', '/api/v1/service/three'), coded('in_use', 'default/r'));
    const closed = await gateway.admin('PATCH', '/api/v1/route/r', { backends: [{ service: 'one', weight: 0 }] });
    assert.match(JSON.stringify(closed.json.warnings), /weight 0/);
    assertError(await gateway.proxy('/a'), coded('no_backend'));
    assert.equal((await gateway.admin('DELETE', '/api/v1/service/three')).status, 200);
}));

test("a backend's policies follow the route's and the namespace's", () => withServices(async (gateway) => {
    await gateway.put('namespace', { name: 'default', policies: { headers: { request: { set: { 'X-All': 'ns', 'X-Who': 'ns' } } } } });
    const policies = {
        headers: { request: { set: { 'X-Who': '{brace.open}client}' } }, response: { set: { 'X-Version': '2' } } },
        rewrite: { prefix: '/new', query: { set: { v: '2' } } },
    };
    await gateway.put('route', { ...ALL, policies: { rewrite: { host: 'inner', prefix: '/old' } }, backends: [{ service: 'one' }, { service: 'two', policies }] });
    const describe = ({ headers, json }) => [json.url, json.headers.host, json.headers['x-all'], json.headers['x-who'], headers['x-version']].join(' ');
    const expected = ['/one/old/x?q=1 inner ns ns ', '/two/new/x?q=1&v=2 inner ns {client} 2'];
    assert.deepEqual(Object.keys(await tally(gateway, 6, describe)).sort(), expected);
    // Without any other policy.
    await gateway.put('namespace', { name: 'default', policies: {} });
    await gateway.put('route', { ...ALL, policies: {}, backends: [{ service: 'two', policies }] });
    assert.equal((await gateway.proxy('/a/x')).json.url, '/two/new/x?v=2');
    // A canary replaces the backend, with its policies.
    await gateway.admin('PATCH', '/api/v1/route/r', { policies: { split: { service: 'three', header: 'X-Beta' } } });
    assert.equal((await gateway.proxy('/a/x', { headers: { 'X-Beta': '1' } })).json.url, '/three/a/x');
}));

test('the cache keeps the responses of backends apart, even with the same URL', () => withServices(async (gateway, seen, url) => {
    await gateway.put('service', { name: 'two', urls: [`${url}/one`] });
    await gateway.put('route', { ...ALL, policies: { cache: {} }, backends: [{ service: 'one' }, { service: 'two' }] });
    const counts = await tally(gateway, 20, (r) => r.json.headers['x-dgate-service']);
    assertNear(counts.one, 10, 3);
    assertNear(counts.two, 10, 3);
    assert.equal(seen.length, 2);
}));

test('modules and limits use the chosen service', () => withServices(async (gateway, seen, url) => {
    await gateway.module('m', `export const requestModifier = (ctx) =>
        ctx.request().headers.set('X-Seen', JSON.stringify([ctx.service().name, ctx.route().backends]));`);
    const policies = { headers: { request: { set: { 'X-Key': 'secret' } } } };
    await gateway.put('route', { ...ALL, modules: ['m'], backends: [{ service: 'one', policies }, { service: 'two' }] });
    for (let i = 0; i < 4; i++) {
        const { headers } = (await gateway.proxy('/a')).json;
        assert.deepEqual(JSON.parse(headers['x-seen']), [headers['x-dgate-service'], [{ service: 'one', weight: 1 }, { service: 'two', weight: 1 }]]);
    }
    await gateway.put('service', { name: 'two', urls: [url], maxRequestBody: 1 });
    const statuses = new Set();
    for (let i = 0; i < 4; i++) statuses.add((await gateway.proxy('/a', { method: 'POST', body: 'xx' })).status);
    assert.deepEqual([...statuses].sort(), [200, 413]);
}));

test('several mirrors get their own fractions', () => withServices(async (gateway, seen) => {
    const mirror = { service: 'two', percent: 0.0001, targets: [{ service: 'three', percent: 49.5 }, { service: 'one' }] };
    await gateway.put('service', { name: 'live', urls: [`${(await gateway.admin('GET', '/api/v1/service/one')).json.data.urls[0]}-live`] });
    const stored = await gateway.put('route', { ...ALL, service: 'live', policies: { mirror } });
    assert.deepEqual(stored.policies.mirror, { service: 'two', share: 0.0001, targets: mirror.targets });
    await tally(gateway, 60, (r) => r.status);
    const copies = (name) => seen.filter((url) => url.startsWith(`/${name}/`)).length;
    await until('the copies came', () => copies('one') === 60 && copies('three') > 15);
    assert.ok(copies('three') < 45, `${copies('three')}`);
    assert.equal(copies('two'), 0);
    assert.equal((await metrics(gateway)).value('dgate_mirrored_requests_total', 'result="dropped"'), 0);
    assertError(await gateway.admin('DELETE', '/api/v1/service/three'), coded('in_use', 'default/r'));
}));

test('invalid backends and mirrors are rejected, and the CLI writes valid ones', () => withServices(async (gateway) => {
    const one = { service: 'one' };
    const mirror = (section) => ({ ...one, policies: { mirror: section } });
    const rows = [
        [{ backends: one }, invalid('backends', 'invalid_value', 'list')],
        [{ backends: Array(65).fill(one) }, invalid('backends', 'invalid_value', '64')],
        [{ backends: ['one'] }, invalid('backends[0]', 'invalid_value')],
        [{ ...one, backends: [one] }, invalid('backends', 'invalid_value', 'service')],
        [{ backends: [one, { service: 'none' }] }, invalid('backends[1].service', 'reference_not_found', 'none')],
        [{ backends: [{ weight: 1 }] }, invalid('backends[0].service', 'required')],
        [{ backends: [{ ...one, wieght: 1 }] }, invalid('backends[0].wieght', 'unknown_field', 'weight')],
        [{ backends: [{ ...one, weight: -1 }] }, invalid('backends[0].weight', 'invalid_value', '1000000')],
        [{ backends: [{ status: 200 }] }, invalid('backends[0].status', 'invalid_value', '400', '599')],
        [{ backends: [{ ...one, status: 500 }] }, invalid('backends[0].status', 'invalid_value')],
        [{ backends: [{ status: 500, policies: { headers: {} } }] }, invalid('backends[0].policies', 'invalid_value')],
        [{ backends: [{ ...one, policies: { access: { allow: ['10.0.0.1'] } } }] }, invalid('backends[0].policies.access', 'unknown_field', 'headers', 'rewrite')],
        [{ backends: [{ ...one, policies: { headers: false } }] }, invalid('backends[0].policies.headers', 'invalid_value')],
        [{ backends: [{ ...one, policies: { rewrite: { path: '/a/../b' } } }] }, invalid('backends[0].policies.rewrite.path', 'invalid_value')],
        [mirror({ targets: [] }), invalid('policies.mirror.targets', 'invalid_value', '16')],
        [mirror({ targets: [{}] }), invalid('policies.mirror.targets[0].service', 'required')],
        [mirror({ targets: [one, { service: 'none' }] }), invalid('policies.mirror.targets[1].service', 'reference_not_found')],
        [mirror({ targets: [{ ...one, percent: 0.00015 }] }), invalid('policies.mirror.targets[0].percent', 'invalid_value')],
        [mirror({ targets: [one], percent: 5 }), invalid('policies.mirror.share', 'invalid_value')],
        [mirror({ ...one, percent: 100.5 }), invalid('policies.mirror.percent', 'invalid_value', '100')],
    ];
    for (const [fields, error] of rows) assertError(await gateway.admin('PUT', '/api/v1/route', { ...ALL, ...fields }), error);

    const run = async (line, input) => {
        const result = await cli(gateway.adminUrl, line, { input });
        assert.equal(result.status, 0, result.stderr);
        return result.stdout + result.stderr;
    };
    await run(`route create r paths=/a methods=GET retryOn=502,503 attemptTimeout=30s 'backends:=[{"service":"two"}]'`);
    assert.equal((await gateway.proxy('/a')).json.url, '/two/a');
    assert.match(await run('route list -o table'), /BACKENDS[^]*two/i);
    const exported = await run('export');
    assert.match(await run('apply -f -', exported), /0 to create, 0 to change/);
}));
