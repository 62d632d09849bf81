// OAuth protected resource metadata (RFC 9728) of auth.jwt.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { withGateway } from '../lib/gateway.mjs';
import { mockProvider } from '../lib/mock_provider.mjs';

const WELL_KNOWN = '/.well-known/oauth-protected-resource';
const route = (name, jwt, more) => ({ name, paths: [`/${name}`], methods: ['POST'], policies: { auth: { jwt }, ...more } });

test('a client finds the issuer from a 401', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const provider = await mockProvider(t);
    const jwt = { issuer: provider.url, resource: 'https://api.example/mcp', scopes: ['read', 'write'] };
    await gateway.put('route', route('mcp', jwt, { cors: { origins: ['https://app.example'], credentials: true } }));
    const call = (claims) => gateway.proxy('/mcp', { method: 'POST', headers: claims && { Authorization: `Bearer ${provider.token(claims)}` } });
    const challenge = `Bearer realm="dgate", resource_metadata="https://api.example${WELL_KNOWN}/mcp", scope="read write"`;
    assert.equal((await call()).headers['www-authenticate'], challenge);
    assert.equal((await call({ aud: jwt.resource, scope: 'read' })).headers['www-authenticate'], `${challenge}, error="insufficient_scope"`);
    assertError(await call({ aud: 'other', scope: 'read write' }), coded('token_wrong_audience'));
    assertError(await call({ aud: jwt.resource, scope: 'read write' }), coded('no_handler'));

    for (const Origin of ['https://app.example', 'https://other.example']) {
        const { json, headers } = await gateway.proxy(`${WELL_KNOWN}/mcp`, { headers: { Origin } });
        assert.deepEqual(json, { resource: jwt.resource, authorization_servers: [provider.url], scopes_supported: ['read', 'write'], bearer_methods_supported: ['header'] });
        assert.deepEqual([headers['access-control-allow-origin'], headers['access-control-allow-credentials']], ['*', undefined]);
        const preflight = await gateway.proxy(`${WELL_KNOWN}/mcp`, { method: 'OPTIONS', headers: { Origin, 'Access-Control-Request-Method': 'GET', 'Access-Control-Request-Headers': 'mcp-protocol-version' } });
        assert.deepEqual([preflight.status, preflight.headers['access-control-allow-origin'], preflight.headers['access-control-allow-headers']], [204, '*', '*, Authorization']);
    }
    assertError(await gateway.proxy(`${WELL_KNOWN}/mcp`, { method: 'POST' }), coded('method_not_allowed'));
    for (const path of ['', '/other', 'mcp', '/mcp/x']) assertError(await gateway.proxy(WELL_KNOWN + path), coded('no_route'));

    await gateway.put('route', route('admin', { ...jwt, scopes: ['admin'] }));
    await gateway.put('route', route('second', { issuer: provider.url, resource: 'https://second.example/mcp' }));
    await gateway.put('route', route('root', { issuer: provider.url, resource: 'https://api.example/' }, { access: { deny: ['127.0.0.0/8'] } }));
    const of = async (Host) => (await gateway.proxy(`${WELL_KNOWN}/mcp`, { headers: { Host } })).json;
    assert.deepEqual((await of('api.example')).scopes_supported.sort(), ['admin', 'read', 'write']);
    assert.deepEqual([(await of('second.example')).resource, (await of('second.example')).scopes_supported], ['https://second.example/mcp', undefined]);
    assertError(await gateway.proxy(WELL_KNOWN), coded('address_not_allowed'));
    await gateway.admin('DELETE', '/api/v1/route/root');
    assertError(await gateway.proxy(WELL_KNOWN), coded('no_route'));

    for (const [change, field] of [
        [{ resource: '/mcp' }, 'resource'], [{ resource: 'https://a.example/x?y' }, 'resource'], [{ resource: 'https://a.example/x#y' }, 'resource'],
        [{ resource: 'https://a.example/a/../b' }, 'resource'], [{ issuer: 'name', jwksUri: `${provider.url}/keys` }, 'resource'], [{ scopes: ['a"b'] }, 'scopes'],
    ]) assertError(await gateway.admin('PUT', '/api/v1/route', route('bad', { ...jwt, ...change })), invalid(`policies.auth.jwt.${field}`, 'invalid_value'));
}));
