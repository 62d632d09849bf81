// Failures, traces and findings: gRPC calls, service discovery, streams, and secrets in URLs.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import test, { after, before } from 'node:test';
import { Dnsmasq } from '../lib/dnsmasq.mjs';
import { assertError, invalid } from '../lib/errors.mjs';
import { freePort, Gateway, until } from '../lib/gateway.mjs';

const dns = new Dnsmasq();
const web = http.createServer((request, response) => {
    if (request.url === '/events') response.writeHead(200, { 'Content-Type': 'text/event-stream' }).write('data: 1\n\n');
    else response.writeHead(302, { Location: 'https://ada:hunter2@app.test/done?code=hunter2#token=hunter2' }).end();
});
// /test.Codes/N ends with that grpc-status: in the trailers, or with the header x-early in the response headers.
const grpc = http2.createServer((request, response) => {
    const status = { 'grpc-status': request.url.split('/')[2], 'grpc-message': 'hunter2' };
    const head = { ':status': 200, 'content-type': 'application/grpc' };
    if (request.headers['x-early']) return request.stream.respond({ ...head, ...status }, { endStream: true });
    response.writeHead(200, { 'content-type': 'application/grpc' }).addTrailers(status);
    response.end(Buffer.alloc(5));
});
let gateway;

const get = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
const failureOf = (route, path) => until(`${path} has failed`, async () => (await get(`failures?route=${route}`)).find((f) => f.path === path));

async function traceOf(options, send) {
    const { id } = (await gateway.admin('POST', '/api/v1/traces', { count: 1, ...options })).json.data;
    await send();
    return until('the request is traced', async () => (await get(`traces/${id}`)).requests[0]);
}

async function call(path, headers) {
    const session = http2.connect(gateway.proxyUrl);
    const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers', ...headers });
    await once(stream.end(Buffer.alloc(5)).resume(), 'close');
    session.close();
}

before(async () => {
    await Promise.all([dns.start([], {}), ...[web, grpc].map((server) => once(server.listen(0, '127.0.0.1'), 'listening'))]);
    gateway = await new Gateway({ workers: 1, proxy: { enable_h2c: true, client_transport: { dns_server: dns.address } } }).start();
    await gateway.put('service', { name: 'web', urls: [`http://127.0.0.1:${web.address().port}`] });
    await gateway.put('service', { name: 'grpc', urls: [`http://127.0.0.1:${grpc.address().port}`], http2Only: true });
    await gateway.put('service', { name: 'dead', urls: [`http://127.0.0.1:${await freePort()}`], http2Only: true, retries: 0 });
    for (const name of ['login', 'events']) await gateway.put('route', { name, paths: [`/${name}`], methods: ['GET'], service: 'web' });
    await gateway.put('route', { name: 'grpc', paths: ['/test.Codes/*'], methods: ['POST'], service: 'grpc' });
    await gateway.put('route', { name: 'dead', paths: ['/test.Dead/*'], methods: ['POST'], service: 'dead' });
});
after(async () => {
    await gateway?.remove();
    web.close().closeAllConnections();
    grpc.close();
    await dns.remove();
});

test('a gRPC call that fails with HTTP status 200 is a failure', async () => {
    await call('/test.Codes/0');
    await call('/test.Codes/5', { 'x-early': '1' });
    await call('/test.Codes/99');
    const trace = await traceOf({ route: 'grpc', status: '503' }, () => call('/test.Codes/14'));
    assert.deepEqual([trace.path, trace.failure.code, trace.failure.source], ['/test.Codes/14', 'grpc_status', 'upstream']);
    for (const [code, status, name] of [[5, 404, 'NOT_FOUND'], [14, 503, 'UNAVAILABLE'], [99, 500, 'UNKNOWN']]) {
        const failure = await failureOf('grpc', `/test.Codes/${code}`);
        assert.deepEqual([failure.code, failure.status], ['grpc_status', status]);
        assert.ok(failure.reason.includes(name), failure.reason);
    }
    assert.doesNotMatch(JSON.stringify([trace, await get('failures')]), /hunter2/);
    const { health, recent } = await get('route-status/grpc');
    assert.deepEqual([health, recent], ['failing', { ok: 1, clientErrors: 1, serverErrors: 2 }]);

    await call('/test.Dead/Call');
    const { code, status } = await failureOf('dead', '/test.Dead/Call');
    assert.deepEqual([code, status], ['upstream_connect_failed', 502]);
});

test('a client that leaves a stream does not make the route fail', async () => {
    const trace = await traceOf({ route: 'events' }, async () => {
        const [response] = await once(http.get(`${gateway.proxyUrl}/events`, { agent: false }), 'response');
        await once(response, 'data');
        response.destroy();
    });
    assert.deepEqual([trace.status, trace.failure], [200, undefined]);
    assert.equal((await get('route-status/events')).health, 'healthy');
});

test('URLs in shown headers and in exceptions lose their secrets, as do queries without a name', async () => {
    const headers = { Referer: 'https://app.test/start?session=hunter2', 'Sec-Fetch-User': '?1' };
    const trace = await traceOf({ route: 'login', showHeaders: ['Location', ...Object.keys(headers)] },
        () => gateway.proxy('/login?hunter2=&hunter2==&hunter2&page=hunter2', { headers }));
    const value = (name) => [...trace.requestHeaders, ...trace.responseHeaders].find((h) => h.name.toLowerCase() === name).value;
    assert.deepEqual(['location', 'referer', 'sec-fetch-user'].map(value), ['https://app.test/done?***', 'https://app.test/start?***', '?1']);
    assert.deepEqual(trace.query.map((p) => p.name), ['***', '***', '***', 'page']);
    assertError(await gateway.admin('POST', '/api/v1/traces', { showHeaders: ['x-goog-api-key'] }), invalid('showHeaders'));

    await gateway.module('leaky', `export function requestHandler() {
        throw new Error('order #7 of ada@app.test: no redis://ada:hunter2@db.test/0 or https://app.test/#token=hunter2 here');
    }`);
    await gateway.put('route', { name: 'leaky', paths: ['/leaky'], methods: ['GET'], modules: ['leaky'] });
    const thrown = await traceOf({ route: 'leaky' }, () => gateway.proxy('/leaky'));
    const { reason } = await failureOf('leaky', '/leaky');
    assert.ok(reason.endsWith('order #7 of ada@app.test: no redis://db.test/0 or https://app.test/ here'), reason);
    assert.doesNotMatch(JSON.stringify([trace, thrown]), /hunter2/);
});

test('a rejection by the validate policy names the field, but does not quote the request', async () => {
    const validate = { body: { type: 'object', properties: { age: { type: 'integer' } } } };
    await gateway.put('route', { name: 'checked', paths: ['/checked/*'], methods: ['POST'], service: 'web', policies: { validate } });
    const post = (path, body) => until(`${path} is rejected`, async () =>
        (await gateway.proxy(path, { method: 'POST', body, headers: { 'Content-Type': 'application/json' } })).status === 400);
    await post('/checked/syntax', 'hunter2');
    const trace = await traceOf({ route: 'checked', path: '/checked/type', status: '400' }, () => post('/checked/type', '{"age":"hunter2"}'));
    assert.deepEqual(trace.failure, { code: 'policy_status', source: 'policy', name: 'validate', reason: 'policy validate responded with 400: body/age must be integer' });
    assert.deepEqual(trace.steps.filter((s) => s.outcome === 'responded').map((s) => [s.type, s.name]), [['policy', 'validate']]);
    await until('the syntax error is kept', async () => (await get('failures?route=checked')).some((f) => f.reason.endsWith('body is not JSON')));
    assert.doesNotMatch(JSON.stringify(await get('failures?route=checked')), /hunter2/);
});

test('failed service discovery needs attention', async () => {
    const discover = { srv: '_missing._tcp.app.test' };
    await gateway.put('service', { name: 'lost', discover });
    await gateway.put('service', { name: 'spare', discover, backupUrls: [`http://127.0.0.1:${web.address().port}`] });
    const checks = await until('both are listed', async () => {
        const found = (await get('attention')).filter((f) => f.message.includes(discover.srv));
        return found.length === 2 && found.map((f) => `${f.name} ${f.check}`);
    }, 30000);
    assert.deepEqual(checks, ['lost service_unreachable', 'spare discovery_failed']);
});
