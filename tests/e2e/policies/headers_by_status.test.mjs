// headers.response.byStatus, for responses of upstreams, the cache, policies, modules and the gateway.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { withGateway, withUpstream } from '../lib/gateway.mjs';

const byStatus = [
    { status: ['2xx', 304], set: { 'X-Rule': 'immutable' } },
    { status: '5XX', set: { 'X-Rule': 'error' }, remove: ['X-Debug'] },
    { status: [404, '502', 308], add: { 'X-Rule': '{request.path}' } },
];

function upstream(req, res) {
    if (req.url === '/reset') return req.socket.destroy();
    return res.writeHead(Number(req.url.slice(1)), { 'X-Debug': '1', ETag: '"a"', 'Cache-Control': 'max-age=600' }).end('body');
}

test('a rule applies only to the statuses that it lists', () => withUpstream(upstream, (url) => withGateway({ workers: 1 }, async (gateway) => {
    const seen = async (path, headers) => {
        const response = await gateway.proxy(path, { headers });
        return [response.status, response.headers['x-rule'], response.headers['x-debug']];
    };
    await gateway.put('namespace', { name: 'default', policies: { headers: { response: { set: { 'X-Rule': 'any' }, byStatus } } } });
    assert.deepEqual(await seen('/none'), [404, 'any, /none', undefined]);
    await gateway.put('service', { name: 's', urls: [url], retries: 0 });
    await gateway.module('m', 'export const responseModifier = () => new Response("", { status: 503 });');
    await gateway.put('route', { name: 'r', paths: ['/**'], service: 's', policies: { cache: {} } });
    await gateway.put('route', { name: 'm', paths: ['/201'], service: 's', modules: ['m'] });
    await gateway.put('route', { name: 'fixed', paths: ['/fixed'], policies: { respond: { status: 404, text: 'gone' } } });
    await gateway.put('route', { name: 'b', paths: ['/202'], backends: [{ service: 's', policies: { headers: { response: { byStatus: [{ status: 202, add: { 'X-Rule': 'backend' } }] } } } }] });
    assert.deepEqual(await seen('/200'), [200, 'immutable', '1']);
    assert.deepEqual(await seen('/200', { 'If-None-Match': '"a"' }), [304, 'immutable', '1']);
    assert.deepEqual(await seen('/200', { Range: 'bytes=9-' }), [416, 'any', '1']);
    assert.deepEqual(await seen('/500'), [500, 'error', undefined]);
    assert.deepEqual(await seen('/201'), [503, 'error', undefined]);
    assert.deepEqual(await seen('/202'), [202, 'immutable, backend', '1']);
    assert.deepEqual(await seen('/fixed'), [404, 'any, /fixed', undefined]);
    assert.deepEqual(await seen('/reset'), [502, 'error, /reset', undefined]);

    const put = (rule) => gateway.admin('PUT', '/api/v1/route', { name: 'x', paths: ['/x'], service: 's', policies: { headers: { response: { byStatus: [rule] } } } });
    const at = 'policies.headers.response.byStatus[0]';
    for (const status of [[], 99, 600, '6xx', '20x', [200, true], 200.5]) assertError(await put({ status, remove: ['A'] }), invalid(`${at}.status`, 'invalid_value'));
    assertError(await put({ status: 200 }), invalid(at, 'invalid_value'));
    assertError(await put({ status: 200, set: { 'Content-Length': '1' } }), invalid(`${at}.set.Content-Length`, 'invalid_value'));
    assert.match((await put({ status: 200, set: { A: '{typo}' } })).text, /byStatus\[0\].set.A.*unknown variable/);
})));

test('only byStatus makes an error cacheable', () => withUpstream(upstream, (url) => withGateway({
    workers: 1, proxy: { global_headers: { 'CDN-Cache-Control': 'max-age=60', 'X-Global': '1' } },
}, async (gateway) => {
    const [FUTURE, PAST, YEAR] = ['Thu, 31 Dec 2099 23:55:55 GMT', 'Thu, 01 Jan 1970 00:00:01 GMT', 'public, max-age=31536000, immutable'];
    await gateway.put('service', { name: 's', urls: [url], retries: 0 });
    const put = (response) => gateway.put('route', { name: 'r', paths: ['/**'], service: 's', policies: { headers: { response } } });
    const seen = async (path) => {
        const { headers } = await gateway.proxy(path);
        return ['cache-control', 'expires', 'cdn-cache-control', 'x-global'].map((name) => headers[name]);
    };
    await put({ set: { 'cache-control': YEAR }, add: { Expires: FUTURE }, byStatus: [{ status: 410, set: { 'Cache-Control': YEAR } }] });
    for (const path of ['/200', '/308']) assert.deepEqual(await seen(path), [YEAR, FUTURE, 'max-age=60', '1']);
    for (const [path, control] of [['/400', 'max-age=600'], ['/reset', undefined], ['/410', YEAR]]) assert.deepEqual(await seen(path), [control, undefined, undefined, '1']);
    assert.deepEqual(await seen('/302'), [YEAR, FUTURE, 'max-age=60', '1']);
    const forward = { url: `${url}/401`, signInUrl: '/login' };
    await gateway.put('route', { name: 'login', paths: ['/guarded'], service: 's', policies: { auth: { forward }, headers: { response: { set: { 'Cache-Control': YEAR } } } } });
    const login = await gateway.proxy('/guarded', { headers: { Accept: 'text/html' } });
    assert.deepEqual([login.status, login.headers['cache-control'], login.headers['cdn-cache-control']], [302, 'no-store', undefined]);
    for (const [value, applies] of [['no-store', true], ['no-cache', true], ['private', true], ['public, max-age=0', true], ['private, max-age=9', false], ['public', false], ['max-age=0, s-maxage=9', false]]) {
        await put({ set: { 'Cache-Control': value, Expires: PAST } });
        assert.deepEqual((await seen('/500')).slice(0, 2), [applies ? value : 'max-age=600', PAST], value);
    }
})));
