// headers.request.secrets: the value reaches the upstream, and nothing else.
import assert from 'node:assert/strict';
import test from 'node:test';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';

const VALUE = 'value-4f9a1c77e2';
const ENTRY = { name: 'X-Account', secret: 'key', prefix: 'Key ' };
const route = (policies = {}, more = {}, secrets = [ENTRY]) =>
    ({ name: 'api', paths: ['/**'], methods: ['GET', 'TRACE'], service: 'api', policies: { ...policies, headers: { request: { secrets, ...policies.headers } } }, ...more });

function withRecorder(fn) {
    const seen = [];
    return withUpstream((req, res) => {
        seen.push(req.headers);
        res.writeHead(req.url === '/flaky' && seen.length === 1 ? 503 : 200).end();
    }, (url) => fn({ url, seen }));
}

const withServers = (fn) => withRecorder((upstream) => withRecorder((other) => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.put('secret', { name: 'key', data: `${VALUE}\n` });
    await gateway.put('service', { name: 'api', urls: [upstream.url] });
    await gateway.put('service', { name: 'other', urls: [other.url] });
    await fn(gateway, upstream, other);
})));

test('the upstream gets the value; mirrors, modules, traces and the API do not', () => withServers(async (gateway, upstream, mirror) => {
    await gateway.module('spy', 'export function responseModifier(ctx) { ctx.upstream().headers.set("x-seen", String(ctx.request().headers.get("x-account"))); }');
    await gateway.put('route', route({ mirror: { service: 'other' }, headers: { set: { 'X-Text': 'secret:key' } } }, { modules: ['spy'] }));
    const { id } = (await gateway.admin('POST', '/api/v1/traces', { count: 1, showHeaders: ['X-Account'] })).json.data;
    const response = await gateway.proxy('/', { headers: { X_Account: 'forged' } });
    const [sent] = upstream.seen;
    assert.deepEqual([response.status, sent['x-account'], sent.x_account, sent['x-text']], [200, `Key ${VALUE}`, undefined, 'secret:key']);
    const copy = await until('the mirror has a copy', () => mirror.seen[0]);
    const trace = await until('the trace has ended', async () => (await gateway.admin('GET', `/api/v1/traces/${id}`)).json.data.requests[0]);
    assert.ok(trace.steps.some((s) => s.detail === 'from secrets: X-Account'));
    const read = await Promise.all(['route/api', 'export', 'history', 'route-status/default/api'].map(async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).text));
    assert.ok(!JSON.stringify([copy, trace, response.headers, read, gateway.log]).includes(VALUE));
}));

test('a retry has it, a change applies at once, and an unusable value fails closed', () => withServers(async (gateway, upstream) => {
    await gateway.put('route', route({}, { retries: 1, retryOn: [503] }));
    assert.equal((await gateway.proxy('/flaky')).status, 200);
    await gateway.put('secret', { name: 'key', data: 'next' });
    await gateway.proxy('/');
    await gateway.put('secret', { name: 'key', data: 'one\r\nX-Admin: 1' });
    assert.equal((await gateway.proxy('/')).status, 503);
    assert.deepEqual(upstream.seen.map((headers) => headers['x-account']), [`Key ${VALUE}`, `Key ${VALUE}`, 'Key next']);
    const [failure] = (await gateway.admin('GET', '/api/v1/failures?route=api')).json.data;
    assert.equal(failure.code, 'secret_unavailable');
    assert.match(failure.reason, /secret key is no header value/);
}));

test('a long token arrives whole', () => withServers(async (gateway, upstream) => {
    const data = 'x'.repeat(8000);
    await gateway.put('secret', { name: 'key', data });
    await gateway.put('route', route());
    await gateway.proxy('/');
    assert.ok(upstream.seen[0]['x-account'] === `Key ${data}`);
}));

test("the cache's background revalidation has it", () => withServers(async (gateway, upstream) => {
    await gateway.put('route', route({ cache: { ttl: '1s', staleWhileRevalidate: '1h' } }));
    await until('the response is revalidated', async () => await gateway.proxy('/') && upstream.seen.length > 1);
    assert.deepEqual(upstream.seen.slice(0, 2).map((headers) => headers['x-account']), [`Key ${VALUE}`, `Key ${VALUE}`]);
}));

test("TRACE and a module's own URL do not get it", () => withServers(async (gateway, upstream, other) => {
    await gateway.module('pick', `export const fetchUpstream = (ctx) => (ctx.request().path === '/away' ? '${other.url}' : ctx.service().urls[0]);`);
    await gateway.put('route', route({}, { modules: ['pick'] }));
    await gateway.proxy('/');
    await gateway.proxy('/', { method: 'TRACE' });
    await gateway.proxy('/away', { headers: { 'X-Account': 'forged' } });
    assert.deepEqual([...upstream.seen, ...other.seen].map((headers) => headers['x-account']), [`Key ${VALUE}`, undefined, undefined]);
}));

test('writes that cannot work are rejected', () => withServers(async (gateway) => {
    await gateway.put('namespace', { name: 'team' });
    await gateway.put('secret', { name: 'foreign', namespace: 'team', data: 'x' });
    await gateway.put('secret', { name: 'pem', data: 'a\nb' });
    const backend = { service: 'api', policies: { headers: { request: { secrets: [ENTRY] } } } };
    for (const [body, error] of [
        [route({}, {}, [{ ...ENTRY, secret: 'foreign' }]), /secret not found: foreign/],
        [route({}, {}, [{ ...ENTRY, secret: 'team/foreign' }]), /secret not found: team/],
        [route({}, {}, [{ ...ENTRY, secret: 'pem' }]), /is no header value/],
        [route({}, {}, [{ ...ENTRY, name: 'Host' }]), /secrets\[0\]\.name/],
        [route({}, {}, [{ ...ENTRY, prefix: 'a\nb' }]), /control characters/],
        [route({}, {}, [ENTRY, { ...ENTRY, name: 'x-account' }]), /given twice/],
        [route({ headers: { set: { 'x-account': '1' } } }), /given twice/],
        [route({}, { service: undefined, backends: [backend] }), /not allowed in a backend/],
    ]) {
        const response = await gateway.admin('PUT', '/api/v1/route', body);
        assert.equal(response.status, 400, response.text);
        assert.match(response.text, error);
    }
    await gateway.put('route', route());
    assert.equal((await gateway.admin('DELETE', '/api/v1/secret/key')).json.code, 'in_use');
}));
