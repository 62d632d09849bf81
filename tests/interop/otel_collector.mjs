// make interop-collector: an OpenTelemetry Collector receives all signals over TLS, and passes on what it understood.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import { TestCa } from '../e2e/lib/certificates.mjs';
import { freePort, request, until, withGateway, withUpstream } from '../e2e/lib/gateway.mjs';

const VERSION = 'v0.165.0';
const STABLE_VERSION = 'v1.71.0'; // of the same release
const dir = resolve(process.env.DGATE_BUILD ?? 'build', 'interop', `otel-collector-${VERSION}`);
const program = join(dir, 'otel_collector');
if (!existsSync(program)) {
    const go = (...args) => execFileSync('go', args, { cwd: dir, stdio: 'inherit', env: { ...process.env, CGO_ENABLED: '0' } });
    const modules = ['otelcol', 'receiver/otlpreceiver', 'exporter/otlphttpexporter', 'processor/memorylimiterprocessor'].map((name) => `${name}@${VERSION}`);
    mkdirSync(dir, { recursive: true });
    copyFileSync('tests/interop/otel_collector/main.go', join(dir, 'main.go'));
    if (!existsSync(join(dir, 'go.mod'))) go('mod', 'init', 'otel_collector');
    go('get', ...[...modules, `confmap/provider/fileprovider@${STABLE_VERSION}`].map((name) => `go.opentelemetry.io/collector/${name}`));
    go('build', '-mod=mod', '-buildvcs=false', '-o', program, '.');
}

const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736';
const PARENT = '00f067aa0ba902b7';
const ca = new TestCa();
const { certFile, keyFile } = ca.issue(['localhost']);
const port = await freePort();
const endpoint = `https://localhost:${port}`;
const trusting = { env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') } };

// The backend behind the Collector. Each item gets its resource, and attributes become objects.
const got = { spans: [], metrics: [], logRecords: [] };
const flat = (attributes = []) => Object.fromEntries(attributes.map(({ key, value }) => [key, value.stringValue ?? Number(value.intValue)]));
async function backend(req, res) {
    const [[name, resources]] = Object.entries(await json(req));
    for (const { resource, [name.replace('resource', 'scope')]: scopes } of resources) {
        for (const kind of Object.keys(got)) {
            for (const item of scopes.flatMap((scope) => scope[kind] ?? []))
                got[kind].push({ ...item, attributes: flat(item.attributes), resource: flat(resource.attributes) });
        }
    }
    res.end();
}

async function withCollector(backendUrl, processors, fn) {
    const pipeline = { receivers: ['otlp'], processors: Object.keys(processors), exporters: ['otlp_http'] };
    const file = join(ca.dir, 'collector.json');
    writeFileSync(file, JSON.stringify({
        receivers: { otlp: { protocols: { http: { endpoint: `127.0.0.1:${port}`, tls: { cert_file: certFile, key_file: keyFile }, max_request_body_size: 1024 * 1024 } } } },
        processors,
        exporters: { otlp_http: { endpoint: backendUrl, encoding: 'json', compression: 'none' } },
        service: { telemetry: { metrics: { level: 'none' }, logs: { level: 'error' } }, pipelines: { traces: pipeline, metrics: pipeline, logs: pipeline } },
    }));
    const child = spawn(program, [`--config=file:${file}`], { stdio: 'inherit' });
    const exited = once(child, 'exit');
    try {
        await until('the Collector responds', () => request(endpoint, { ca: ca.cert, family: 4 }));
        await fn();
    } finally {
        child.kill();
        await exited;
    }
}

async function checkSignals(gateway, url) {
    const seen = (await gateway.proxy('/users/7?secret', { headers: { traceparent: `00-${TRACE}-${PARENT}-01` } })).json;
    const metric = (name) => got.metrics.findLast((m) => m.name === name);
    await until('all signals arrive', () => got.spans.length >= 3 && got.logRecords.length > 0 && metric('dgate.route.duration') && metric('dgate.custom.amount'));
    for (const { resource } of Object.values(got).flat())
        assert.deepEqual([resource['service.name'], resource['service.instance.id'], resource['host.name']], ['edge', 'edge-7', hostname()]);

    const [internal, server, client] = [1, 2, 3].map((kind) => got.spans.find((span) => span.kind === kind));
    assert.deepEqual([server, client, internal].map((span) => [span.traceId, span.parentSpanId]), [[TRACE, PARENT], [TRACE, server.spanId], [TRACE, server.spanId]]);
    assert.deepEqual(['http.request.method', 'url.scheme', 'url.path', 'http.route', 'http.response.status_code'].map((key) => server.attributes[key]), ['GET', 'http', '/users/7', '/users/{id}', 200]);
    assert.deepEqual(client.attributes, {
        'http.request.method': 'GET', 'url.full': `${url}/users/7`, 'server.address': '127.0.0.1', 'server.port': Number(new URL(url).port), 'http.response.status_code': 200,
    });
    assert.equal(seen.traceparent, `00-${TRACE}-${client.spanId}-01`);

    const [line] = got.logRecords;
    assert.deepEqual([line.traceId, line.severityNumber, line.body.stringValue], [TRACE, 13, `fetch sent 00-${TRACE}-${server.spanId}-01`]);

    const CUMULATIVE = 2;
    const { unit, exponentialHistogram: { aggregationTemporality, dataPoints: [point] } } = metric('dgate.route.duration');
    assert.deepEqual([unit, aggregationTemporality, point.count, point.positive.bucketCounts], ['s', CUMULATIVE, '1', ['1']]);
    const bound = (index) => 2 ** (index / 2 ** point.scale);
    assert.ok(bound(point.positive.offset) < point.sum && point.sum <= bound(point.positive.offset + 1), JSON.stringify(point));
    const responses = metric('dgate.route.responses');
    assert.deepEqual([responses.unit, responses.sum.aggregationTemporality, responses.sum.isMonotonic, responses.sum.dataPoints[0].asDouble], ['{response}', CUMULATIVE, true, 1]);
    const [amount] = metric('dgate.custom.amount').histogram.dataPoints;
    assert.deepEqual([amount.explicitBounds, amount.bucketCounts, amount.sum], [[10, 100], ['0', '1', '0'], 42]);
}

await withUpstream(backend, (backendUrl) => withUpstream((req, res) => res.end(JSON.stringify(req.headers)), (url) =>
    withGateway({ workers: 1, node_id: 'edge-7', otlp: { endpoint, service_name: 'edge', metrics_interval_ms: 500 } }, async (gateway) => {
        await gateway.module('m', `import { histogram } from "dgate/metrics";
            const amount = histogram("amount", { buckets: [10, 100] });
            export async function requestModifier() {
                amount.observe(42);
                console.warn("fetch sent", (await (await fetch("${url}")).json()).traceparent);
            }`);
        await gateway.put('service', { name: 's', urls: [url] });
        await gateway.put('route', { name: 'users', paths: ['/users/{id}'], methods: ['GET'], service: 's', modules: ['m'] });
        await withCollector(backendUrl, {}, () => checkSignals(gateway, url));

        // The Collector is short of memory, then restarts. The backlog exceeds its limit for one request.
        const paths = Array.from({ length: 500 }, (_, i) => `/late/${i}/${'x'.repeat(4000)}`);
        await withCollector(backendUrl, { memory_limiter: { check_interval: '10ms', limit_mib: 2, spike_limit_mib: 1 } }, async () => {
            await until('the Collector rejects data', async () => (await request(`${endpoint}/v1/logs`, {
                ca: ca.cert, family: 4, method: 'POST', headers: { 'Content-Type': 'application/json' }, body: '{"resourceLogs":[{"scopeLogs":[{"logRecords":[{}]}]}]}',
            })).status === 503);
            for (const path of paths) await gateway.proxy(path);
            await until('DGate reports it', () => /responded with 503: data refused due to high memory usage: still retrying \/v1\/traces/.test(gateway.log), 30000);
        });
        await withCollector(backendUrl, {}, async () => {
            const late = () => got.spans.map((span) => span.attributes['url.path']).filter((path) => path?.startsWith('/late/'));
            await until('the backlog arrives', () => late().length >= paths.length, 60000);
            assert.ok(late().sort().join() === paths.sort().join(), 'each span arrives once');
        });
        assert.doesNotMatch(gateway.log, /dropped/);
    }, trusting)));
console.log('OpenTelemetry Collector: all passed');
