// Forward authentication: auth.forward.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { freePort, withGateway, withUpstream } from '../lib/gateway.mjs';

// The auth service: /login?who=ada sets a cookie, which every auth request renews.
const authService = (seen) => (req, res) => {
    seen.push({ method: req.method, headers: req.headers, letIn: () => res.end() });
    if (req.headers['x-slow']) return;
    const who = /who=(\w+)/.exec(req.headers.cookie ?? '')?.[1];
    if (!who) {
        res.writeHead(302, { Location: `https://login.example/?rd=${encodeURIComponent(req.headers['x-original-url'])}`, 'Set-Cookie': 'from=here' });
        return res.end('go there');
    }
    if (who === 'eve') {
        res.writeHead(403, { 'Content-Type': 'text/html' });
        return res.end('<h1>No, eve</h1>');
    }
    res.writeHead(200, { 'Remote-User': who, 'Remote-Groups': 'staff,eu', 'Set-Cookie': `who=${who}; Max-Age=60` });
    res.end('x'.repeat(100));
};

const withAuthService = (more, fn) => {
    const seen = [];
    return withUpstream(authService(seen), (authUrl) => withUpstream((req, res) => {
        req.resume().on('end', () => res.end(JSON.stringify(req.headers)));
    }, (url) => withGateway({}, async (gateway) => {
        const forward = { url: `${authUrl}/verify`, take: ['Remote-User', 'Remote-Groups'], groups: 'Remote-Groups' };
        await gateway.put('service', { name: 's', urls: [url] });
        await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's', policies: { auth: { forward, ...more } } });
        await fn({ gateway, seen, forward });
    })));
};

test('the auth service allows, redirects and denies', () => withAuthService({ groups: ['staff'] }, async ({ gateway, seen }) => {
    const redirect = await gateway.proxy('/a?b=c', { headers: { Host: 'shop.example' } });
    assert.equal(redirect.status, 302);
    assert.equal(redirect.headers.location, 'https://login.example/?rd=http%3A%2F%2Fshop.example%2Fa%3Fb%3Dc');
    assert.deepEqual(redirect.headers['set-cookie'], ['from=here']);
    assert.equal(redirect.text, 'go there');
    const rejected = await gateway.proxy('/a', { headers: { Cookie: 'who=eve' } });
    assert.equal(rejected.status, 403);
    assert.equal(rejected.headers['content-type'], 'text/html');
    assert.equal(rejected.text, '<h1>No, eve</h1>');
    seen.length = 0;
    const body = 'b'.repeat(300000);
    const served = await gateway.proxy('/a', { method: 'POST', body, headers: { Cookie: 'who=ada', 'Remote-User': 'root', remote_groups: 'root' } });
    assert.equal(served.status, 200, served.text);
    assert.equal(served.json['remote-user'], 'ada');
    assert.equal(served.json['x-dgate-caller'], 'ada');
    assert.equal(served.json['x-dgate-caller-groups'], 'staff,eu');
    assert.equal('remote_groups' in served.json, false);
    assert.deepEqual(served.headers['set-cookie'], ['who=ada; Max-Age=60']);
    assert.equal(seen.length, 1);
    assert.equal(seen[0].method, 'GET');
    assert.equal(seen[0].headers['x-forwarded-method'], 'POST');
    assert.equal('content-length' in seen[0].headers || 'transfer-encoding' in seen[0].headers, false);
}));

test('an unresponsive or unreachable auth service fails closed', () => withAuthService({}, async ({ gateway, forward }) => {
    const Cookie = 'who=ada';
    const patch = (more) => gateway.admin('PATCH', '/api/v1/route/r', { policies: { auth: { forward: more } } });
    assert.equal((await patch({ timeout: '100ms', send: ['Cookie', 'X-Slow'] })).status, 200);
    const silent = await gateway.proxy('/', { headers: { Cookie, 'X-Slow': '1' } });
    assert.equal(silent.status, 503);
    assert.equal(silent.json.code, 'forward_auth_unavailable');
    await patch({ timeout: '30s', send: ['Cookie'] });
    assert.equal((await gateway.proxy('/', { headers: { Cookie, 'X-Slow': '1' } })).status, 200); // the auth service was not called
    await patch({ url: `http://127.0.0.1:${await freePort()}/` });
    assert.equal((await gateway.proxy('/', { headers: { Cookie } })).status, 503);
    await gateway.logged('auth service unavailable: the connection was refused or failed');
    assert.ok(forward.url);
}));

test('a namespace\'s policy can be removed during an auth request', () => withAuthService({}, async ({ gateway, seen }) => {
    await gateway.admin('PATCH', '/api/v1/route/r', { policies: { auth: { forward: { timeout: '60s' } } } });
    await gateway.put('namespace', { name: 'default', policies: { validate: { query: true } } });
    const response = gateway.proxy('/', { headers: { 'X-Slow': '1' } });
    while (seen.length === 0) await new Promise(setImmediate);
    await gateway.put('namespace', { name: 'default', policies: {} });
    seen[0].letIn();
    assert.equal((await response).status, 200);
}));

test('API keys take precedence, and cached responses stay with their caller', () => withAuthService({}, async ({ gateway, seen, forward }) => {
    await gateway.put('collection', { name: 'keys', visibility: 'private' });
    const { json } = await gateway.admin('POST', '/api/v1/credential', { collection: 'keys', caller: 'robot' });
    await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's', policies: { cache: { ttl: '1h' }, auth: { forward, credentials: 'keys', key: {} } } });
    const callsBefore = seen.length;
    assert.equal((await gateway.proxy('/', { headers: { 'X-Api-Key': json.data.key } })).json['x-dgate-caller'], 'robot');
    assert.equal((await gateway.proxy('/', { headers: { 'X-Api-Key': 'wrong' } })).status, 401);
    assert.equal(seen.length, callsBefore);
    for (const who of ['ada', 'bob', 'ada']) {
        const response = await gateway.proxy('/', { headers: { Cookie: `who=${who}` } });
        assert.equal(response.json['remote-user'], who);
        assert.deepEqual(response.headers['set-cookie'], [`who=${who}; Max-Age=60`]);
    }
    assert.equal(seen.length, callsBefore + 3);
    // Callers that the service admits without a name do not share them either.
    await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's', policies: { cache: { ttl: '1h' }, auth: { forward: { url: forward.url, send: ['Cookie', 'X-Token'] } } } });
    for (const [token, agent, status] of [['a', 'one', 'uri-miss'], ['b', 'one', 'uri-miss'], ['a', 'two', 'hit']]) {
        const response = await gateway.proxy('/', { headers: { Cookie: 'who=ada', 'X-Token': token, 'User-Agent': agent } });
        assert.equal(response.json['x-token'], token);
        assert.ok(response.headers['cache-status'].includes(status), response.headers['cache-status']);
    }
}));

test('invalid auth.forward settings are rejected', () => withGateway({}, async (gateway) => {
    const url = 'http://auth.example/';
    const rows = [
        [{ forward: {} }, invalid('policies.auth.forward.url', 'required')],
        [{ forward: { url: 'auth.example' } }, invalid('policies.auth.forward.url', 'invalid_value')],
        [{ forward: { url, timeout: '0s' } }, invalid('policies.auth.forward.timeout', 'invalid_value', '1ms', '60s')],
        [{ forward: { url, take: ['Host'] } }, invalid('policies.auth.forward.take[0]', 'invalid_value')],
        [{ forward: { url, groups: 'G' } }, invalid('policies.auth.forward.groups', 'invalid_value', 'responseHeaders')],
        [{ forward: { url }, groups: ['a'] }, invalid('policies.auth.forward.groups', 'invalid_value', 'required', 'auth.groups')],
        [{ forward: { url }, optional: true }, invalid('policies.auth.optional', 'invalid_value', 'forward')],
        [{}, invalid('policies.auth', 'invalid_value', 'method', 'basic', 'jwt', 'oidc', 'forward')],
    ];
    for (const [auth, text] of rows) {
        const response = await gateway.admin('PUT', '/api/v1/namespace', { name: 'n', policies: { auth } });
        assert.equal(response.status, 400);
        assertError(response, text);
    }
}));
