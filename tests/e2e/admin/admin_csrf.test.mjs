// Admin API protection against CSRF, DNS rebinding and misspelled query parameters.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { Gateway, withGateway } from '../lib/gateway.mjs';

let gateway;
before(async () => {
    gateway = await new Gateway({ admin: { hosts: ['admin.example'] } }).start();
});
after(() => gateway?.remove());

const call = (method, path, headers, body) => gateway.admin(method, path, body, { headers });

test('a cross-origin page changes nothing', async () => {
    const own = `127.0.0.1:${gateway.adminPort}`;
    const put = (origin, host = own) => call('PUT', '/api/v1/namespace/n', { Host: host, Origin: origin, 'Content-Type': 'text/plain' }, '{}');
    for (const origin of ['http://evil.example', 'null', `http://127.0.0.1:${gateway.adminPort + 1}`, 'http://localhost', 'http://admin.example.evil'])
        assert.equal((await put(origin)).status, 403, origin);
    for (const method of ['DELETE', 'PATCH', 'POST']) {
        const rejected = await call(method, '/api/v1/namespace/default', { Host: own, Origin: 'http://evil.example' }, '{}');
        assert.equal(rejected.status, 403, method);
        assert.equal(rejected.json.success, false);
    }
    assert.equal((await call('GET', '/api/v1/namespace/n', { Host: own, Origin: 'http://evil.example' })).status, 404);
    assert.equal((await put(`http://${own}`)).status, 201);
    assert.equal((await put('https://admin.example', 'backend.internal')).status, 403); // a reverse proxy must preserve Host
    assert.equal((await put('https://admin.example')).status, 200);
});

test('on loopback, Host must be an address, localhost or a configured name', async () => {
    for (const [host, status] of [
        ['127.0.0.1', 200],
        ['[::1]:9080', 200],
        ['localhost:9080', 200],
        ['LOCALHOST', 200],
        ['Admin.Example:81', 200],
        ['evil.example', 403],
        ['127.0.0.1.evil.example', 403],
        ['localhost.evil.example', 403],
    ]) {
        const response = await call('GET', '/api/v1/namespace', { Host: host });
        assert.equal(response.status, status, `${host}: ${response.text}`);
        assert.equal((await call('GET', '/healthz', { Host: host })).status, 200);
        if (status === 403) assert.equal(response.json.code, 'host_not_allowed');
    }
});

test('with a password any Host is accepted, and without one on no address', async () => {
    const users = [{ username: 'ann', password: 'x' }];
    await withGateway({ workers: 1, admin: { auth_method: 'basic', basic_auth: { users } } }, async (other) => {
        const headers = { Host: 'admin.internal', Authorization: `Basic ${Buffer.from('ann:x').toString('base64')}` };
        assert.equal((await other.admin('GET', '/api/v1/namespace', undefined, { headers })).status, 200);
        assert.equal((await other.admin('PUT', '/api/v1/namespace/n', '{}', { headers: { ...headers, Origin: 'http://evil.example' } })).status, 403);
    });
    await withGateway({ workers: 1, admin: { host: '0.0.0.0', allow_list: ['127.0.0.1'] } }, async (other) => {
        assert.equal((await other.admin('GET', '/api/v1/namespace', undefined, { headers: { Host: 'admin.internal' } })).status, 403);
    });
});

test('a change with a misspelled query parameter is rejected', async () => {
    await gateway.put('service', { name: 'here', urls: ['http://127.0.0.1:1'] });
    for (const [method, path, body] of [
        ['DELETE', '/api/v1/service/here?namespase=shop'],
        ['PATCH', '/api/v1/service/here?Namespace=shop', { retries: 1 }],
        ['PUT', '/api/v1/service?x=1&namespac=shop', { name: 'here', urls: ['http://127.0.0.1:2'] }],
    ]) {
        const response = await gateway.admin(method, path, body);
        assert.equal(response.status, 400, `${method} ${path}`);
        assertError(response, invalid(/(\w+)=shop/.exec(path)[1], 'unknown_parameter', 'namespace'));
        assert.equal(response.json.warnings, undefined);
    }
    assert.deepEqual((await gateway.admin('GET', '/api/v1/service/here')).json.data.urls, ['http://127.0.0.1:1']);
    assert.deepEqual((await gateway.admin('DELETE', '/api/v1/service/here?x=1')).json.warnings, ['unknown query parameter x']);
});

test('unknown query parameters produce a warning', async () => {
    const list = await call('GET', '/api/v1/namespace?limt=1&x', {});
    assert.deepEqual(list.json.warnings, ['unknown query parameter limt; did you mean limit?', 'unknown query parameter x']);
    const one = await call('GET', '/api/v1/route/none?namespase=shop', {});
    assert.equal(one.status, 404);
    assert.deepEqual(one.json.warnings, ['unknown query parameter namespase; did you mean namespace?']);
    assert.equal((await call('GET', '/api/v1/namespace?limit=1', {})).json.warnings, undefined);
    assert.deepEqual(Object.keys((await call('GET', '/healthz?lb=1', {})).json), ['status', 'version']);
    await gateway.put('collection', { name: 'c' });
    await gateway.admin('PUT', '/api/v1/document/1?collection=c', 1);
    const misspelt = await call('DELETE', '/api/v1/document?collection=c&ide=2', {});
    assert.equal(misspelt.status, 400);
    assert.equal(misspelt.json.errors[0].path, 'ide');
});
