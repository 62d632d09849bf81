// Custom metrics (docs/guides/modules/metrics.md).
import assert from 'node:assert/strict';
import test from 'node:test';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';

const OWN = 'namespace="default",module="m"';
const SOURCE = `import { counter, histogram } from "dgate/metrics";
    const hits = counter("hits_total", { labels: ["user", "kind"] });
    const sizes = histogram("size", { buckets: [1, 10] });
    export default { async fetch(request) {
        const { users = [], size } = await request.json();
        for (const user of users) hits.inc({ user }, 2);
        if (size !== undefined) sizes.observe(size);
        return new Response("ok");
    } };`;

async function deploy(gateway, source = SOURCE, namespace = 'default') {
    await gateway.module('m', source, { namespace });
    await gateway.put('route', { name: 'r', namespace, paths: ['/'], methods: ['POST'], modules: ['m'] });
}

async function send(gateway, body, headers) {
    const response = await gateway.proxy('/', { method: 'POST', body: JSON.stringify(body), headers });
    assert.equal(response.status, 200, response.text);
    return response;
}

const samples = async (gateway, name) => (await metrics(gateway)).families.get(`dgate_custom_${name}`)?.samples;

test('all workers add to one series, in Prometheus and OTLP; label values stay text', async () => {
    const exported = new Map();
    const collect = (req, res) => {
        let text = '';
        req.setEncoding('utf8').on('data', (chunk) => (text += chunk)).on('end', () => {
            for (const metric of JSON.parse(text).resourceMetrics?.[0].scopeMetrics[0].metrics ?? []) exported.set(metric.name, metric);
            res.end('{}');
        });
    };
    await withUpstream(collect, (endpoint) => withGateway({ otlp: { endpoint, metrics_interval_ms: 1000 } }, async (gateway) => {
        await deploy(gateway);
        await Promise.all(Array.from({ length: 20 }, (_, size) => send(gateway, { users: ['ann'], size })));
        await send(gateway, { users: ['a"} 1\nup{b="\\', 'é\0\r\ud800', '', null, 7, 'x'.repeat(5000)] });
        assert.deepEqual(await samples(gateway, 'hits_total'), {
            [`${OWN},user="ann"`]: 40,
            [`${OWN},user="a\\"} 1\\nup{b=\\"\\\\"`]: 2,
            [`${OWN},user="é\ufffd\ufffd\ufffd"`]: 2,
            [OWN]: 4,
            [`${OWN},user="7"`]: 2,
            [`${OWN},otel_metric_overflow="true"`]: 2,
        });
        assert.deepEqual(await samples(gateway, 'size'), {
            [`bucket ${OWN},le="1"`]: 2, [`bucket ${OWN},le="10"`]: 11, [`bucket ${OWN},le="+Inf"`]: 20, [`sum ${OWN}`]: 190, [`count ${OWN}`]: 20,
        });
        await until('the export', () => exported.get('dgate.custom.hits_total')?.sum.dataPoints.length === 6);
        const ann = exported.get('dgate.custom.hits_total').sum.dataPoints.find((p) => p.attributes[2]?.value.stringValue === 'ann');
        assert.deepEqual([ann.asDouble, ann.attributes.map((a) => a.key)], [40, ['namespace', 'module', 'user']]);
        const [point] = exported.get('dgate.custom.size').histogram.dataPoints;
        assert.deepEqual([point.count, point.sum, point.explicitBounds, point.bucketCounts], ['20', 190, [1, 10], ['2', '9', '9']]);

        await deploy(gateway, SOURCE.replace('[1, 10]', '[5]'));
        await send(gateway, { users: ['ann'], size: 3 });
        assert.equal((await samples(gateway, 'hits_total'))[`${OWN},user="ann"`], 42);
        assert.equal((await samples(gateway, 'size'))[`bucket ${OWN},le="5"`], 1);
        await gateway.admin('DELETE', '/api/v1/route/r');
        await gateway.admin('DELETE', '/api/v1/module/m');
        await until('the series are freed', async () => (await samples(gateway, 'hits_total')) === undefined);
    }));
});

test('a module has 1,000 series and an overflow series, and leaves room for other namespaces', () => withGateway({ metrics: { custom_series_max: 6000 } }, async (gateway) => {
    await deploy(gateway);
    for (let batch = 0; batch < 15; batch++) await send(gateway, { users: Array.from({ length: 100 }, (_, i) => `${batch}-${i}`) });
    await send(gateway, { users: Array(600).fill('0-0') }); // more than the update log holds
    const own = await samples(gateway, 'hits_total');
    assert.deepEqual([Object.keys(own).length, own[`${OWN},otel_metric_overflow="true"`], own[`${OWN},user="0-0"`]], [1001, 1000, 1202]);
    await gateway.logged('overflow series');

    await gateway.put('namespace', { name: 'other' });
    await gateway.put('domain', { name: 'd', namespace: 'other', patterns: ['other.test'] });
    await deploy(gateway, SOURCE, 'other');
    await send(gateway, { users: ['bob'] }, { Host: 'other.test' });
    assert.equal((await samples(gateway, 'hits_total'))['namespace="other",module="m",user="bob"'], 2);
}));

test('invalid definitions and updates throw, and record nothing', () => withGateway({ workers: 1 }, async (gateway) => {
    const cases = {
        'counter("hits")': 'TypeError',
        'counter("a b_total")': 'TypeError',
        'counter("a_total", { labels: ["namespace"] })': 'TypeError',
        'counter("a_total", { labels: ["a", "a"] })': 'TypeError',
        'counter("a_total", { labelNames: ["a"] })': 'TypeError',
        'counter("a_total").inc(-1)': 'RangeError',
        'counter("a_total").inc({}, NaN)': 'RangeError',
        'counter("a_total").inc({ typo: 1 })': 'TypeError',
        'counter("a_total", { labels: ["other"] })': 'TypeError',
        'histogram("a_count")': 'TypeError',
        'histogram("a", { buckets: [2, 1] })': 'TypeError',
        'histogram("a").observe(Infinity)': 'RangeError',
    };
    await deploy(gateway, `import { counter, histogram } from "dgate/metrics";
        const thrown = (f) => { try { f(); } catch (error) { return error.name; } };
        export default { fetch: () => Response.json([${Object.keys(cases).map((code) => `thrown(() => ${code})`)}]) };`);
    assert.deepEqual((await send(gateway, {})).json, Object.values(cases));
    assert.deepEqual([...(await metrics(gateway)).families.keys()].filter((name) => name.startsWith('dgate_custom_')), []);
}));
