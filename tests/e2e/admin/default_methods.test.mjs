// A route without methods.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { withGateway } from '../lib/gateway.mjs';

const route = { name: 'r', paths: ['/r'], policies: { respond: { text: 'ok' } } };
const stored = async (gateway, name = 'r') => (await gateway.admin('GET', `/api/v1/route/${name}`)).json.data.methods;

test('a new route without methods takes all, and the same input can be written again', () => withGateway({}, async (gateway) => {
    await gateway.put('route', route);
    assert.deepEqual(await stored(gateway), ['*']);
    assert.equal((await gateway.proxy('/r', { method: 'DELETE' })).text, 'ok');
    await gateway.put('route', { ...route, paths: ['/other'] });
    assert.equal((await gateway.proxy('/other', { method: 'POST' })).text, 'ok');
    assert.equal((await cli(gateway.adminUrl, ['route', 'create', 'name=made', 'paths=/made'])).status, 0);
    assert.deepEqual(await stored(gateway, 'made'), ['*']);
}));

test('an update without methods does not widen a route, unless it is exact', () => withGateway({}, async (gateway) => {
    await gateway.put('route', { ...route, methods: ['GET'] });
    for (const [method, path, body] of [
        ['PUT', '/api/v1/route', route],
        ['PUT', '/api/v1/route', { ...route, methods: [] }],
        ['PATCH', '/api/v1/route/r', { methods: null }],
        ['POST', '/api/v1/apply', { routes: [route] }],
    ]) {
        const { status, json } = await gateway.admin(method, path, body);
        assert.equal(status, 400, `${method} ${path}`);
        assert.match(json.errors[0].path, /methods$/);
        assert.equal(json.errors[0].code, 'required');
    }
    assert.deepEqual(await stored(gateway), ['GET']);
    assert.equal((await gateway.admin('POST', '/api/v1/apply', { routes: [route], exact: true })).status, 200);
    assert.deepEqual(await stored(gateway), ['*']);
}));
