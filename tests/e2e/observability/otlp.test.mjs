// Traces, logs and metrics for OpenTelemetry (docs/guides/operations/tracing.md), against a small collector.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { SERVER, childrenOf, freePort, request, temporaryDirectory, until, withGateway, withUpstream } from '../lib/gateway.mjs';

const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736';
const PARENT = '00f067aa0ba902b7';

// An OTLP collector that returns each span with its attributes as an object. respond(n) gives the response to the n-th
// export.
async function withCollector(fn, respond = () => ({ status: 200 })) {
    const collector = { exports: [], spans: [], logs: [], metrics: [] };
    await withUpstream((req, res) => {
        let text = '';
        req.on('data', (chunk) => (text += chunk)).on('end', () => {
            assert.deepEqual([req.method, req.headers['content-type']], ['POST', 'application/json']);
            if (req.url !== '/v1/traces') {
                const sent = JSON.parse(text);
                if (req.url === '/v1/logs') collector.logs.push(...sent.resourceLogs[0].scopeLogs[0].logRecords);
                else collector.metrics.push(sent.resourceMetrics[0].scopeMetrics[0].metrics);
                assert.match(req.url, /^\/v1\/(logs|metrics)$/);
                res.end('{}');
                return;
            }
            const { status, headers = {} } = respond(collector.exports.length);
            collector.exports.push({ status, headers: req.headers, text, socket: req.socket });
            if (status === 200) take(JSON.parse(text));
            res.writeHead(status, { 'Content-Type': 'application/json', ...headers }).end('{}');
        });
    }, (url) => fn(url, collector));
    function take({ resourceSpans: [{ resource, scopeSpans: [{ spans }] }] }) {
        const service = resource.attributes.find((a) => a.key === 'service.name').value.stringValue;
        for (const span of spans) {
            assert.match(span.traceId, /^[0-9a-f]{32}$/);
            assert.match(span.spanId, /^[0-9a-f]{16}$/);
            const [start, end] = [span.startTimeUnixNano, span.endTimeUnixNano].map((time) => {
                assert.equal(typeof time, 'string');
                return BigInt(time);
            });
            assert.ok(start <= end && start > BigInt(Date.now() - 60000) * 1000000n, `${start} to ${end}`);
            const attributes = Object.fromEntries(span.attributes.map(({ key, value }) => [key, value.stringValue ?? Number(value.intValue)]));
            collector.spans.push({ ...span, attributes, service });
        }
    }
}

// The upstream echoes its traceparent, and fails on request.
const upstream = (req, res) => {
    if (req.url.endsWith('/fail')) res.statusCode = 503;
    if (req.url.endsWith('/cut')) return req.socket.destroy();
    return res.end(JSON.stringify({ traceparent: req.headers.traceparent, tracestate: req.headers.tracestate }));
};

async function withTraces(tracing, fn, respond) {
    await withCollector((endpoint, collector) => withUpstream(upstream, (url) =>
        withGateway({ workers: 1, otlp: tracing && { endpoint, ...tracing } }, async (gateway) => {
            await gateway.put('service', { name: 's', urls: [url], retries: 1 });
            await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's' });
            await fn(gateway, collector);
        })), respond);
}

const spansOf = (collector, count) => until(`${count} spans`, () => collector.spans.length >= count && collector.spans);

test('a request produces a trace, and upstreams get the exported span as their parent', async () => {
    await withTraces({ service_name: 'edge', headers: { 'X-Key': 'k' } }, async (gateway, collector) => {
        await gateway.module('m', 'export const requestModifier = () => {}; export const responseModifier = () => {};');
        await gateway.put('route', { name: 'm', paths: ['/m'], methods: ['*'], service: 's', modules: ['m'] });
        const seen = (await gateway.proxy('/m?secret=1', { headers: { traceparent: `00-${TRACE}-${PARENT}-01`, tracestate: 'a=b' } })).json;
        const [server, ...rest] = await spansOf(collector, 4);
        assert.deepEqual([server.kind, server.traceId, server.parentSpanId, server.name], [2, TRACE, PARENT, 'GET default/m']);
        assert.deepEqual(rest.map((s) => [s.kind, s.name]), [[1, 'requestModifier'], [3, 'GET'], [1, 'responseModifier']]);
        for (const span of rest) assert.deepEqual([span.traceId, span.parentSpanId], [TRACE, server.spanId]);
        assert.deepEqual(seen, { traceparent: `00-${TRACE}-${rest[1].spanId}-01`, tracestate: 'a=b' });
        assert.equal(server.service, 'edge');
        assert.equal(collector.exports[0].headers['x-key'], 'k');
        assert.equal(server.attributes['http.response.status_code'], 200);
        assert.equal(server.attributes['url.path'], '/m');
        assert.equal(server.attributes['dgate.route'], 'm');
        assert.doesNotMatch(collector.exports[0].text, /secret/);
        assert.equal(server.status, undefined);
    });
});

test('upstream query strings are not exported', async () => {
    await withTraces({}, async (gateway, collector) => {
        const [url] = (await gateway.admin('GET', '/api/v1/service/s')).json.data.urls;
        await gateway.put('service', { name: 'k', urls: [`${url}/x?key=secret`] });
        await gateway.module('m', `export const fetchUpstream = () => ${JSON.stringify(`${url}/y?key=secret`)};`);
        await gateway.put('route', { name: 'k', paths: ['/k'], methods: ['*'], service: 'k' });
        await gateway.put('route', { name: 'm', paths: ['/m'], methods: ['*'], service: 's', modules: ['m'] });
        for (const path of ['/k', '/m']) assert.equal((await gateway.proxy(path)).status, 200);
        const spans = await spansOf(collector, 5);
        assert.deepEqual(spans.map((s) => s.attributes['url.full']).filter(Boolean), [`${url}/(hidden)`, `${url}/y/m`]);
        for (const { text } of collector.exports) assert.doesNotMatch(text, /secret/);
    });
});

test('a new trace does not inherit a foreign tracestate', async () => {
    await withTraces({}, async (gateway) => {
        for (const traceparent of [undefined, 'wrong', `00-${TRACE}-${'0'.repeat(16)}-01`]) {
            const headers = { tracestate: 'a=b', ...(traceparent && { traceparent }) };
            const seen = (await gateway.proxy('/', { headers })).json;
            assert.match(seen.traceparent, /^00-[0-9a-f]{32}-[0-9a-f]{16}-01$/);
            assert.equal(seen.tracestate, undefined);
        }
    });
});

test('each attempt has its own span, and errors are marked', async () => {
    await withTraces({}, async (gateway, collector) => {
        assert.equal((await gateway.proxy('/cut')).status, 502);
        const [server, first, second] = await spansOf(collector, 3);
        assert.equal(server.parentSpanId, undefined);
        assert.deepEqual([server, first, second].map((s) => s.status), [{ code: 2 }, { code: 2 }, { code: 2 }]);
        assert.notEqual(first.spanId, second.spanId);
        await gateway.proxy('/fail');
        const [, , , failed, attempt] = await spansOf(collector, 5);
        assert.deepEqual([failed.attributes['http.response.status_code'], attempt.attributes['http.response.status_code']], [503, 503]);
    });
});

test('an attempt\'s span ends at the request timeout, and excludes later module time', async () => {
    await withCollector((endpoint, collector) => withUpstream(() => {}, (url) => withGateway({ workers: 1, otlp: { endpoint } }, async (gateway) => {
        await gateway.module('m', `export const errorHandler = async (ctx) => {
            await new Promise((done) => setTimeout(done, 100));
            ctx.response().status(504).send("late");
        }`);
        await gateway.put('service', { name: 's', urls: [url], totalTimeout: '300ms' });
        await gateway.put('route', { name: 'r', paths: ['/'], methods: ['*'], service: 's', modules: ['m'] });
        // Loading the module counts toward the timeout, so an unsampled request does that first.
        const headers = { traceparent: `00-${TRACE}-${PARENT}-00` };
        await until('the module has loaded', async () => (await gateway.proxy('/', { headers })).text === 'late');
        assert.equal((await gateway.proxy('/')).status, 504);
        const spans = await spansOf(collector, 3);
        const attempt = spans.find((span) => span.attributes['url.full']);
        const handler = spans.find((span) => span.name === 'errorHandler');
        assert.ok(BigInt(attempt.endTimeUnixNano) <= BigInt(handler.startTimeUnixNano));
    })));
});

test('untraced requests keep their trace headers unchanged', async () => {
    const off = `00-${TRACE}-${PARENT}-00`;
    const on = `00-${TRACE}-${PARENT}-01`;
    await withTraces(undefined, async (gateway) => {
        assert.equal((await gateway.proxy('/', { headers: { traceparent: on } })).json.traceparent, on);
        assert.equal((await gateway.proxy('/')).json.traceparent, undefined);
    });
    await withTraces({ trace_percent: 0 }, async (gateway, collector) => {
        assert.equal((await gateway.proxy('/', { headers: { traceparent: off } })).json.traceparent, off);
        assert.equal((await gateway.proxy('/')).json.traceparent, undefined);
        assert.notEqual((await gateway.proxy('/', { headers: { traceparent: on } })).json.traceparent, on);
        assert.equal((await spansOf(collector, 2)).length, 2); // the sender decides
    });
});

test('only retryable export failures are retried', async () => {
    const responses = [{ status: 503, headers: { 'Retry-After': '1' } }, { status: 200 }, { status: 400 }, { status: 200 }];
    await withTraces({}, async (gateway, collector) => {
        await gateway.proxy('/first');
        await spansOf(collector, 2);
        assert.deepEqual(collector.exports.map((e) => e.status), [503, 200]);
        assert.equal(collector.exports[0].text, collector.exports[1].text);
        await gateway.proxy('/lost');
        await gateway.logged(/spans were dropped: the collector responded with 400/);
        await gateway.proxy('/last');
        await spansOf(collector, 4);
        assert.ok(!collector.spans.some((s) => s.attributes['url.path'] === '/lost'));
    }, (n) => responses[n] ?? { status: 200 });
});

test('data is buffered while the collector is down', async () => {
    const away = 6;
    await withTraces({}, async (gateway, collector) => {
        await gateway.proxy('/first');
        await gateway.logged('the collector responded with 503: still retrying /v1/traces (otlp.endpoint)');
        await gateway.proxy('/second');
        await spansOf(collector, 4);
        assert.ok(collector.exports.length > away);
        assert.doesNotMatch(gateway.log, /dropped/);
    }, (n) => n < away ? { status: 503, headers: { 'Retry-After': '1' } } : { status: 200 });
});

test('a backlog is sent in order, in requests of at most 1 MiB on one connection', async () => {
    let status = 503;
    await withTraces({}, async (gateway, collector) => {
        const paths = Array.from({ length: 200 }, (_, i) => `/${i}/${'x'.repeat(6000)}`);
        await gateway.proxy('/first');
        await until('an export fails', () => collector.exports.length > 0);
        for (const path of paths) await gateway.proxy(path);
        status = 200;
        const spans = await spansOf(collector, 2 * (paths.length + 1));
        assert.ok(spans.flatMap((s) => s.attributes['url.path'] ?? []).join() === ['/first', ...paths].join());
        assert.ok(spans.at(-1).attributes['url.full'].endsWith(paths.at(-1)));
        const backlog = collector.exports.filter((e) => e.status === 200).slice(1);
        assert.deepEqual(backlog.map((e) => e.text.length <= 1024 * 1024), [true, true, true]);
        assert.equal(new Set(backlog.map((e) => e.socket)).size, 1);
    }, () => ({ status, headers: { 'Retry-After': '1' } }));
});

test('the log says why an export fails', async () => {
    const untrusted = https.createServer(new TestCa().issue(['localhost']));
    await new Promise((done) => untrusted.listen(0, '127.0.0.1', done));
    // A stopping server makes its last attempt at once.
    const expectReason = (endpoint, reason) => withGateway({ workers: 1, otlp: { endpoint } }, async (gateway) => {
        await gateway.stop();
        await gateway.logged(new RegExp(`metrics were not sent: .*${reason}`));
    });
    try {
        await expectReason(`https://localhost:${untrusted.address().port}`, 'TLS with the peer failed: .*certificate');
        await expectReason(`http://127.0.0.1:${await freePort()}`, 'the connection was refused');
        await withUpstream((req, res) => res.writeHead(404).end(), (url) => expectReason(`${url}/v1/traces`, '404 to POST /v1/traces/v1/metrics'));
    } finally {
        untrusted.close();
    }
});

test('headers that would misdescribe an export are rejected, and the right type is accepted', async () => {
    const wrong = { 'Content-Type': 'application/x-protobuf', 'content-encoding': 'gzip', Host: 'other.test' };
    await assert.rejects(withTraces({ headers: wrong }, () => {}), ({ message }) =>
        Object.keys(wrong).every((name) => message.includes(`otlp.headers: remove ${name}: `)));
    await withTraces({ headers: { 'Content-Type': 'application/json', 'X-Key': 'k' } }, async (gateway, collector) => {
        await gateway.proxy('/');
        await spansOf(collector, 2);
        const [{ headers }] = collector.exports;
        assert.deepEqual([headers['content-type'], headers['x-key']], ['application/json', 'k']);
    });
});

test('all drops are logged, the last ones at shutdown', async () => {
    await withTraces({}, async (gateway, collector) => {
        await gateway.proxy('/first');
        await gateway.logged('2 spans were dropped: the collector responded with 400');
        const from = gateway.log.length;
        for (const exports of [2, 3]) {
            await gateway.proxy('/next');
            await until('another export', () => collector.exports.length >= exports);
        }
        await gateway.stop();
        await gateway.logged('4 spans were dropped: the collector responded with 400', from);
    }, () => ({ status: 400 }));
});

test('a stopping server flushes its data, and stops without a collector too', async () => {
    await withTraces({}, async (gateway, collector) => {
        await gateway.proxy('/');
        await gateway.stop();
        assert.equal(collector.spans.length, 2);
    });
    await withGateway({ otlp: { endpoint: 'http://127.0.0.1:1' } }, async (gateway) => {
        for (let i = 0; i < 5; i++) assert.equal((await gateway.proxy('/')).status, 404);
        assert.deepEqual(await gateway.stop(), { code: 0, signal: null });
    });
});

test('an export that the shutdown cuts off causes one warning', async () => {
    await withUpstream(() => {}, (endpoint) => withGateway({ workers: 1, otlp: { endpoint } }, async (gateway) => {
        await gateway.proxy('/');
        await gateway.stop();
        await gateway.logged('spans were dropped: not delivered before shutdown');
        await gateway.logged('metrics were not sent: no response from the collector before shutdown');
        assert.equal(gateway.log.match(/metrics were not sent/g).length, 1);
    }));
});

const attributesOf = (point) => Object.fromEntries(point.attributes.map(({ key, value }) => [key, value.stringValue ?? Number(value.intValue)]));

test('module log lines are exported, including the last ones', async () => {
    await withTraces({ trace_percent: 0 }, async (gateway, collector) => {
        await gateway.module('m', 'export const requestModifier = (ctx) => {\n    console.warn("seen", ctx.request().path);\n};');
        await gateway.put('route', { name: 'm', paths: ['/m/*'], methods: ['*'], service: 's', modules: ['m'] });
        const respond = await gateway.proxy('/m/1');
        assert.equal(respond.status, 200, respond.text);
        const [line] = await until('a line', () => collector.logs.length > 0 && collector.logs);
        assert.deepEqual([line.severityNumber, line.severityText, line.body.stringValue], [13, 'WARN', 'seen /m/1']);
        assert.match(line.timeUnixNano, /^\d{19}$/);
        const attributes = attributesOf(line);
        assert.deepEqual([attributes['dgate.namespace'], attributes['dgate.module'], attributes['dgate.route'], attributes['code.function.name'], attributes['code.line.number']],
            ['default', 'm', 'm', 'requestModifier', 2]);
        assert.equal(attributes['dgate.request_id'], respond.headers['x-request-id']);
        await gateway.proxy('/m/2');
        await gateway.stop();
        assert.equal(collector.logs.at(-1).body.stringValue, 'seen /m/2');
    });
});

test('an abandoned change still commits during the final flush', async () => {
    let sent = 0;
    const silent = (req) => req.on('data', () => {}).on('end', () => sent++);
    await withUpstream(silent, (endpoint) => withGateway({ workers: 1, otlp: { endpoint, trace_percent: 0, metrics_interval_ms: 0 } }, async (gateway) => {
        await gateway.module('m', 'export const requestHandler = () => console.log("seen");');
        await gateway.put('route', { name: 'm', paths: ['/m'], methods: ['GET'], modules: ['m'] });
        // The change waits for a schema check. Unlike compiling, that fits into the flush on a busy machine.
        await gateway.put('collection', { name: 'c', schema: { type: 'string' } });
        await gateway.put('document', { id: 'first', collection: 'c', data: 'x' });
        const late = '/api/v1/document/default/c/late';
        await gateway.proxy('/m');
        await until('lines are under way', () => sent > 0);
        const helpers = childrenOf(gateway.children('control')[0].pid);
        for (const { pid } of helpers) process.kill(pid, 'SIGSTOP');
        const put = http.request(`${gateway.adminUrl}/api/v1/document`, { method: 'PUT', agent: false }).on('error', () => {});
        await new Promise((done) => put.end(JSON.stringify({ id: 'late', collection: 'c', data: 'x' }), done));
        assert.equal((await gateway.admin('GET', late)).status, 404);
        put.destroy();
        gateway.child.kill('SIGTERM');
        await until('the workers have ended', () => gateway.children('worker').length === 0);
        for (const { pid } of helpers) process.kill(pid, 'SIGCONT');
        assert.deepEqual(await gateway.exited, { code: 0, signal: null });
        await withGateway({}, async (next) => assert.equal((await next.admin('GET', late)).status, 200), { dir: gateway.dir });
    }));
});

test('metrics are sent with exponential histograms', async () => {
    await withTraces({ trace_percent: 0, metrics_interval_ms: 200 }, async (gateway, collector) => {
        for (let i = 0; i < 3; i++) await gateway.proxy('/x');
        await gateway.proxy('/fail');
        const find = (name) => collector.metrics.at(-1)?.find((metric) => metric.name === name);
        const duration = await until('four requests', () => {
            const metric = find('dgate.route.duration');
            return metric?.exponentialHistogram.dataPoints[0].count === '4' && metric;
        });
        const [point] = duration.exponentialHistogram.dataPoints;
        assert.deepEqual(attributesOf(point), { namespace: 'default', route: 'r' });
        assert.deepEqual([duration.unit, duration.exponentialHistogram.aggregationTemporality, point.scale], ['s', 2, 3]);
        const counts = point.positive.bucketCounts.map(Number);
        assert.equal(counts.reduce((a, b) => a + b, Number(point.zeroCount)), 4);
        // The mean lies between the bounds of the outer buckets.
        const bound = (i) => 2 ** (i / 8);
        assert.ok(point.sum / 4 <= bound(point.positive.offset + counts.length) && point.sum / 4 >= bound(point.positive.offset) / 4, JSON.stringify(point));
        assert.deepEqual(find('dgate.route.errors').sum.dataPoints.map((p) => p.asDouble), [1]);
        assert.equal(find('dgate.route.errors').sum.isMonotonic, true);
        assert.deepEqual(find('dgate.service.responses').sum.dataPoints.map((p) => [attributesOf(p).class, p.asDouble]), [['2xx', 3], ['5xx', 1]]);
        await until('the counter has them', () => find('request.count').sum.dataPoints[0].asDouble >= 4);
        assert.equal(find('dgate.route.requests.active').gauge.dataPoints[0].asDouble, 0);
    });
});

test('module log lines are exported exactly once across a control restart', async () => {
    await withTraces({ trace_percent: 0 }, async (gateway, collector) => {
        await gateway.module('m', 'export const requestHandler = (ctx) => console.log(ctx.request().path);');
        await gateway.put('route', { name: 'm', paths: ['/m/*'], methods: ['GET'], modules: ['m'] });
        const expected = [];
        const log = async () => {
            expected.push(`/m/${expected.length}`);
            assert.equal((await gateway.proxy(expected.at(-1))).status, 204);
        };
        await log();
        await until('the first line', () => collector.logs.length > 0);
        const [control] = gateway.children('control');
        writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, limits: { module_log_keep: 500 } }));
        gateway.child.kill('SIGHUP');
        await until('the server is reloaded', async () => {
            await log();
            return /reloaded: control/.test(gateway.log);
        });
        assert.notEqual(gateway.children('control')[0].pid, control.pid);
        await log();
        await until('all lines', () => new Set(collector.logs.map((line) => line.body.stringValue)).size === expected.length);
        await gateway.stop();
        assert.deepEqual(collector.logs.map((line) => line.body.stringValue).sort(), expected.sort());
        assert.doesNotMatch(gateway.log, /dropped/);
    });
});

test('many resources are exported in several requests, with final values at shutdown', async () => {
    await withCollector((endpoint, collector) => withGateway({ workers: 1, otlp: { endpoint, trace_percent: 0 } }, async (gateway) => {
        const names = Array.from({ length: 600 }, (_, i) => `r${String(i).padStart(3, '0')}`);
        const module = { name: 'm', payloadRaw: 'export const requestHandler = (ctx) => ctx.response().send("ok");' };
        const routes = names.map((name) => ({ name, paths: [`/${name}`], methods: ['GET'], modules: ['m'] }));
        const applied = await gateway.admin('POST', '/api/v1/apply', { modules: [module], routes });
        assert.equal(applied.status, 200, applied.text);
        for (const name of names) assert.equal((await gateway.proxy(`/${name}`)).text, 'ok');
        await gateway.stop();
        const routesOf = (metrics) => metrics.find((metric) => metric.name === 'dgate.route.duration')?.exponentialHistogram.dataPoints.map((point) => attributesOf(point).route) ?? [];
        assert.ok(collector.metrics.length > 1 && collector.metrics.every((metrics) => routesOf(metrics).length < names.length / 2));
        assert.deepEqual(collector.metrics.flatMap(routesOf), names);
        assert.equal(collector.metrics.flat().filter((metric) => metric.name === 'dgate.request.duration').length, 1);
        for (const metric of collector.metrics.flat()) {
            for (const point of (metric.sum ?? metric.gauge ?? metric.exponentialHistogram).dataPoints)
                assert.ok(BigInt(point.startTimeUnixNano) <= BigInt(point.timeUnixNano));
        }
    }));
});

test('series beyond the limit are exported as one aggregate', async () => {
    await withCollector((endpoint, collector) => withGateway({ workers: 1, otlp: { endpoint }, metrics: { series_max: 1 } }, async (gateway) => {
        await gateway.module('m', 'export const requestHandler = (ctx) => ctx.response().send("ok");');
        await gateway.put('route', { name: 'r', paths: ['/'], methods: ['*'], modules: ['m'] });
        assert.equal((await gateway.proxy('/')).text, 'ok');
        await gateway.stop();
        const find = (name) => collector.metrics.at(-1).find((metric) => metric.name === name).exponentialHistogram.dataPoints.map(attributesOf);
        assert.deepEqual(find('dgate.module.duration'), [{ namespace: '', module: '(other)', function: '(other)' }]);
    }));
});

test('module log lines carry the trace ID', async () => {
    await withTraces({}, async (gateway, collector) => {
        await gateway.module('m', 'export const requestModifier = (ctx: any) => { console.log("here"); ctx.nothing.there; };');
        await gateway.put('route', { name: 'm', paths: ['/m'], methods: ['*'], service: 's', modules: ['m'] });
        await gateway.proxy('/m', { headers: { traceparent: `00-${TRACE}-${PARENT}-01` } });
        await gateway.proxy('/m', { headers: { traceparent: `00-${TRACE}-${PARENT}-00` } });
        const { data } = (await gateway.admin('GET', '/api/v1/logs')).json;
        assert.deepEqual(data.map((line) => line.trace), [TRACE, TRACE, undefined, undefined]);
        await until('the lines are exported', () => collector.logs.length >= 4);
        assert.deepEqual(collector.logs.map((line) => line.traceId), [TRACE, TRACE, undefined, undefined]);
    });
});

test('a collector can use https', async () => {
    const ca = new TestCa();
    const seen = [];
    const server = https.createServer(ca.issue(['localhost']), (req, res) => req.resume().on('end', () => {
        seen.push(req.url);
        res.end('{}');
    }));
    await new Promise((done) => server.listen(0, '127.0.0.1', done));
    try {
        await withGateway({ otlp: { endpoint: `https://localhost:${server.address().port}/otlp`, metrics_interval_ms: 200 } }, async (gateway) => {
            await gateway.proxy('/');
            await until('traces and metrics', () => seen.includes('/otlp/v1/traces') && seen.includes('/otlp/v1/metrics'));
        }, { env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') } });
    } finally {
        server.closeAllConnections();
        server.close();
    }
});

test('export works without the admin API', async () => {
    await withCollector(async (endpoint, collector) => {
        const config = {
            storage: { type: 'memory' },
            proxy: {
                host: '127.0.0.1', port: 0,
                init_resources: {
                    modules: [{ name: 'm', payloadRaw: 'export const requestHandler = () => console.log("seen");' }],
                    routes: [{ name: 'm', paths: ['/m'], methods: ['GET'], modules: ['m'] }],
                },
            },
            admin: { enabled: false },
            otlp: { endpoint, metrics_interval_ms: 200 },
        };
        const dir = temporaryDirectory();
        const file = join(dir, 'c.json');
        writeFileSync(file, JSON.stringify(config));
        const child = spawn(SERVER, ['-c', file], { cwd: dir });
        let log = '';
        child.stdout.on('data', (chunk) => (log += chunk));
        try {
            const port = await until('the server is ready', () => /ready: proxy on \S+:(\d+)/.exec(log)?.[1]);
            assert.equal((await request(`http://127.0.0.1:${port}/m`)).status, 204);
            await until('a line', () => collector.logs.some((line) => line.body.stringValue === 'seen'));
            await until('metrics', () => collector.metrics.some((all) => all.some((metric) => metric.name === 'dgate.route.duration')));
        } finally {
            child.kill('SIGTERM');
            await new Promise((done) => child.on('exit', done));
        }
    });
});
