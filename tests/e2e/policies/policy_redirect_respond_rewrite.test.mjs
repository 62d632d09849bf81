// The redirect, respond and rewrite policies.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { withGateway, withUpstream } from '../lib/gateway.mjs';

const echo = (req, res) => res.end(JSON.stringify({ url: req.url, host: req.headers.host }));
const withRoute = (route, fn) => withUpstream(echo, (url) => withGateway({}, async (gateway) => {
    await gateway.put('service', { name: 's', urls: [`${url}/base`] });
    await gateway.put('route', { name: 'r', methods: ['*'], service: 's', ...route });
    await fn(gateway);
}));

test('redirects keep the query, and never go to a client-supplied host', () => withGateway({}, async (gateway) => {
    const put = (name, path, redirect) => gateway.put('route', { name, paths: [path], methods: ['*'], policies: { redirect } });
    await put('films', '/films/**', { to: '/movies/{*}' });
    await put('root', '/old/**', { to: '/{*}', status: 302 });
    await put('away', '/away/{id}', { to: 'https://new.example/x?id={id}&from={client}', status: 301 });
    const rows = [
        ['/films/a/b?c=d', 308, '/movies/a/b?c=d'],
        ['/films', 308, '/movies/'],
        ['/old/a', 302, '/a'],
        ['/old//evil.example/a', 302, '/evil.example/a'],
        ['/old/%2Fevil.example', 302, '/%2Fevil.example'],
        ['/away/7?c=d', 301, 'https://new.example/x?id=7&from=127.0.0.1'],
        ['/away/a%20b&c+', 301, 'https://new.example/x?id=a%20b%26c%2B&from=127.0.0.1'],
    ];
    for (const [path, status, location] of rows) {
        const response = await gateway.proxy(path);
        assert.equal(response.status, status);
        assert.equal(response.headers.location, location);
    }
    const rejected = [[{ to: 'https://{*}/x' }, invalid('policies.redirect.to', 'invalid_value')], [{ to: '/a', status: 304 }, invalid('policies.redirect.status', 'invalid_value', '301', '302')], [{ to: '//{*}' }, invalid('policies.redirect.to', 'invalid_value')], [{ to: '/of/{caller}' }, invalid('policies.redirect.to', 'invalid_value', 'caller')], [{ to: '/{claims.sub}' }, invalid('policies.redirect.to', 'invalid_value', 'caller')]];
    for (const [redirect, text] of rejected) {
        const response = await gateway.admin('PUT', '/api/v1/route', { name: 'x', paths: ['/x/**'], methods: ['*'], policies: { redirect } });
        assertError(response, text);
    }
}));

test('a fixed response goes to all clients except exempt ones', () => withRoute({ paths: ['/**'] }, async (gateway) => {
    const put = (policies) => gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's', policies });
    await put({ respond: { status: 503, retryAfter: '10m', unless: ['127.0.0.2'], json: { error: 'back soon' } } });
    const closed = await gateway.proxy('/');
    assert.equal(closed.status, 503);
    assert.equal(closed.headers['retry-after'], '600');
    assert.equal(closed.headers['content-type'], 'application/json');
    assert.deepEqual(closed.json, { error: 'back soon' });
    assert.equal((await gateway.proxy('/', { localAddress: '127.0.0.2' })).status, 200);
    await put({ respond: { text: 'hällo' } });
    const text = await gateway.proxy('/');
    assert.deepEqual([text.status, text.text, text.headers['content-type']], [200, 'hällo', 'text/plain; charset=utf-8']);
    const head = await gateway.proxy('/', { method: 'HEAD' });
    assert.deepEqual([head.status, head.headers['content-length'], head.text], [200, '6', '']);
    await put({ respond: { status: 204 } });
    assert.equal((await gateway.proxy('/')).status, 204);
    await put({});
    assert.equal((await gateway.proxy('/')).json.url, '/base/');
}));

test('rewrite changes the upstream path, query and Host', () => withRoute({
    paths: ['/movies/{id}', '/files/{a}-{b}'],
    policies: { rewrite: { path: '/api/{id}{a}{b}', host: 'legacy.example:81', query: { set: { key: 'a b', id: '{id}' }, remove: ['debug'] } } },
}, async (gateway) => {
    const response = await gateway.proxy('/movies/42?debug=1&x=%26&key=mine&k%65y=mine&y');
    assert.deepEqual(response.json, { url: '/base/api/42?x=%26&y&key=a%20b&id=42', host: 'legacy.example:81' });
    assert.equal((await gateway.proxy('/files/x-y')).json.url, '/base/api/xy?key=a%20b&id=');
    // "." and "." would form "..", and escape /api/.
    assert.equal((await gateway.proxy('/files/.-.')).status, 400);
}));
