// OTLP as its specification and the semantic conventions define it.
import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { describe, it } from 'node:test';
import { freePort, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { stays } from '../lib/upstream.mjs';

const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736';
const flat = (attributes) => Object.fromEntries(attributes.map(({ key, value }) => [key, value.stringValue ?? Number(value.intValue)]));

// respond(path) returns [status, headers, body]. The collector has the bodies by path.
function withOtlp(config, fn, respond = () => [200]) {
    const got = { '/v1/traces': [], '/v1/metrics': [], '/v1/logs': [] };
    const collector = (req, res) => {
        let text = '';
        req.on('data', (chunk) => (text += chunk)).on('end', () => {
            const [status, headers, body = {}] = respond(req.url);
            got[req.url].push(Object.values(JSON.parse(text))[0][0]);
            res.writeHead(status, headers).end(JSON.stringify(body));
        });
    };
    const upstream = (req, res) => res.writeHead(req.url.includes('fail') ? 500 : 200).end(JSON.stringify(req.headers));
    const spans = (n) => until(`${n} spans`, () => {
        const all = got['/v1/traces'].flatMap((body) => body.scopeSpans[0].spans);
        return all.length >= n && all.map((span) => ({ ...span, attributes: flat(span.attributes) }));
    });
    return withUpstream(collector, (endpoint) => withUpstream(upstream, (url) =>
        withGateway({ workers: 1, ...config, otlp: { endpoint, metrics_interval_ms: 1000 } }, async (gateway) => {
            await gateway.put('service', { name: 's', urls: [url] });
            await gateway.module('log', 'export const requestModifier = () => console.log("seen");');
            await gateway.put('route', { name: 'users', paths: ['/other', '/users/{id}'], methods: ['*'], service: 's' });
            await gateway.put('route', { name: 'log', paths: ['/log'], methods: ['*'], service: 's', modules: ['log'] });
            await fn({ gateway, got, spans, url });
        })));
}

const allSignals = (got) => until('all signals arrive', () => Object.values(got).every((bodies) => bodies.length > 0));

describe('OTLP', { concurrency: 3 }, () => {
    it("keeps a client's quotes and invalid UTF-8 inside their strings", () => withOtlp({}, async ({ gateway, spans }) => {
        await gateway.proxy('/users/1', { headers: { traceparent: `00-${TRACE}-00f067aa0ba902b7-01`, tracestate: 'a="\\,b=\xff' } });
        for (const span of await spans(2)) assert.equal(span.traceState, 'a="\\,b=\ufffd');
    }));

    it('names the node in every signal, and gives metrics their units', () => withOtlp({ node_id: 'edge-7' }, async ({ gateway, got }) => {
        await gateway.proxy('/log');
        await allSignals(got);
        for (const [{ resource }] of Object.values(got)) {
            const attributes = flat(resource.attributes);
            assert.deepEqual([attributes['service.instance.id'], attributes['host.name']], ['edge-7', hostname()]);
        }
        const units = await until('the route has metrics', () => {
            const all = Object.fromEntries(got['/v1/metrics'].at(-1).scopeMetrics[0].metrics.map((m) => [m.name, m.unit]));
            return all['dgate.route.duration'] && all;
        });
        for (const [name, unit] of Object.entries(units)) assert.match(unit, /^(s|By|\{[a-z]+\})$/, name);
        assert.deepEqual([units['dgate.route.requests.active'], units['dgate.route.duration'], units['dgate.route.sent'], units['dgate.tcp.bytes']], ['{request}', 's', 'By', 'By']);
    }));

    it('gives spans the attributes of the HTTP conventions', () => withOtlp({}, async ({ gateway, got, spans, url }) => {
        await gateway.proxy('/users/fail?secret', { method: 'PROPFIND', headers: { host: 'shop.test:8080' } });
        const [server, client] = await spans(2);
        const common = { 'http.request.method': '_OTHER', 'http.request.method_original': 'PROPFIND', 'http.response.status_code': 500, 'error.type': '500' };
        assert.deepEqual(Object.fromEntries(Object.entries(server.attributes).filter(([key]) => !key.startsWith('dgate.'))), {
            ...common, 'url.scheme': 'http', 'url.path': '/users/fail', 'http.route': '/users/{id}', 'server.address': 'shop.test', 'server.port': 8080,
            'client.address': '127.0.0.1', 'network.protocol.version': '1.1',
        });
        assert.deepEqual(client.attributes, { ...common, 'url.full': `${url}/users/fail`, 'server.address': '127.0.0.1', 'server.port': Number(new URL(url).port) });
        assert.equal(client.name, 'HTTP');
        assert.equal(flat(got['/v1/traces'][0].resource.attributes)['service.instance.id'], `${hostname()}:0`);

        await gateway.put('service', { name: 's', urls: [`http://127.0.0.1:${await freePort()}`], retries: 1 });
        const { code } = (await gateway.proxy('/users/7')).json;
        const [, , failed, ...attempts] = await spans(5);
        assert.deepEqual([failed.attributes['error.type'], failed.attributes['dgate.error_code']], ['502', code]);
        assert.deepEqual(attempts.map(({ attributes: a }) => [a['error.type'], a['http.request.resend_count']]), [['connect', undefined], ['connect', 1]]);
    }));

    it('continues the trace in a module\'s fetch', () => withOtlp({}, async ({ gateway, spans, url }) => {
        await gateway.module('m', `let later;
            export default { async fetch(request, env, ctx) {
                const send = async (headers) => (await globalThis.fetch('${url}', { headers })).json();
                const before = await later;
                later = new Promise((done) => setTimeout(done, 50)).then(() => send());
                ctx.waitUntil(later);
                return Response.json({ plain: await send(), own: await send({ traceparent: 'mine' }), before });
            } };`);
        await gateway.put('route', { name: 'm', paths: ['/m'], methods: ['GET'], modules: ['m'] });
        const call = async (flags) => (await gateway.proxy('/m', { headers: { traceparent: `00-${TRACE}-00f067aa0ba902b7-${flags}`, tracestate: ['a=b', 'c=d'] } })).json;
        const { plain, own } = await call('01');
        const expected = [`00-${TRACE}-${(await spans(2))[0].spanId}-01`, 'a=b,c=d'];
        assert.deepEqual([plain.traceparent, plain.tracestate], expected);
        assert.deepEqual([own.traceparent, own.tracestate], ['mine', undefined]);
        const unsampled = await call('00');
        assert.deepEqual([unsampled.before.traceparent, unsampled.before.tracestate], expected);
        assert.equal(unsampled.plain.traceparent, `00-${TRACE}-00f067aa0ba902b7-00`);
        const long = Array.from({ length: 20 }, (_, i) => `k${i}=${'x'.repeat(250)}`).join();
        const headers = { traceparent: plain.traceparent, tracestate: long };
        assert.equal((await gateway.proxy('/m', { headers })).json.plain.tracestate, long);
    }));

    it('gives spans the tracestate of their parent', () => withOtlp({}, async ({ gateway, spans }) => {
        const traceparent = `00-${TRACE}-00f067aa0ba902b7-01`;
        const long = `a=${'x'.repeat(256)},b=${'x'.repeat(256)}`;
        for (const headers of [{ traceparent, tracestate: ['ot=th:8', 'a=b'] }, { tracestate: 'a=b' }, { traceparent, tracestate: long }]) await gateway.proxy('/other', { headers });
        assert.deepEqual((await spans(6)).map((span) => span.traceState ?? ''), ['ot=th:8,a=b', 'ot=th:8,a=b', '', '', '', '']);
    }));

    it('honours a long Retry-After, and one that is a date', () => withOtlp({}, async ({ gateway, got }) => {
        await gateway.proxy('/log');
        await allSignals(got);
        assert.equal(await stays(() => Object.values(got).flat().length, 2000), 3);
    }, (path) => [503, { 'Retry-After': path === '/v1/traces' ? new Date(Date.now() + 90000).toUTCString() : 120 }]));

    it('logs a partial success, and does not send it again', () => withOtlp({}, async ({ gateway, got }) => {
        await gateway.proxy('/log');
        for (const [n, signal] of [[2, 'traces'], [3, 'metrics'], [1, 'logs']]) await gateway.logged(`dropped ${n} items sent to /v1/${signal}: too old`);
        assert.equal(await stays(() => got['/v1/traces'].length, 1500), 1);
    }, (path) => {
        const rejected = { '/v1/traces': { rejectedSpans: '2' }, '/v1/metrics': { rejectedDataPoints: 3 }, '/v1/logs': { rejectedLogRecords: '1' } }[path];
        return [200, {}, { partialSuccess: { ...rejected, errorMessage: 'too old' } }];
    }));
});

it('a stream counts as latency only until its headers', async () => {
    const upstream = (req, res) => {
        res.writeHead(200, req.url === '/sized' ? { 'Content-Length': 2 } : { 'Content-Type': 'text/event-stream' }).write('a');
        setTimeout(() => res.end('b'), 1300);
    };
    await withUpstream(upstream, (url) => withGateway({ workers: 1 }, async (gateway) => {
        const [stream, sized] = await Promise.all(['stream', 'sized'].map(async (name) => {
            await gateway.put('service', { name, urls: [url] });
            await gateway.put('route', { name, paths: [`/${name}`], methods: ['GET'], service: name });
            const began = performance.now();
            await gateway.proxy(`/${name}`);
            const total = (performance.now() - began) / 1000;
            const pattern = new RegExp(`dgate_service_duration_seconds_sum\\{.*service="${name}"\\} (\\S+)`);
            return { total, counted: await until('it is counted', async () => Number(pattern.exec((await gateway.admin('GET', '/metrics')).text)?.[1] ?? NaN) + 1e-9) };
        }));
        assert.ok(stream.counted < stream.total - 1, JSON.stringify(stream));
        assert.ok(sized.counted >= 1.2, JSON.stringify(sized));
    }));
});
