// OIDC token refresh: rejections, outages, and the lease of a cluster.
import assert from 'node:assert/strict';
import test, { after } from 'node:test';
import { Clock } from '../lib/clock.mjs';
import { settled, withServers } from '../lib/cluster.mjs';
import { until, withGateway } from '../lib/gateway.mjs';
import { addGuardedRoute, echoUpstream, logIn, mockProvider } from '../lib/mock_provider.mjs';

const clock = new Clock();
const options = { env: clock.env };
after(() => clock.remove());

const loginAt = (provider) => ({ login: { issuer: provider.url, clientId: 'app', refresh: '1m' } });
const never = () => new Promise(() => {});

test('a rejected refresh token ends the session, an outage does not', (t) => withGateway({ limits: { fetch_connect_timeout_ms: 2000, fetch_idle_timeout_ms: 2000 } }, async (gateway) => {
    const provider = await mockProvider(t);
    await addGuardedRoute(gateway, 'app', loginAt(provider), await echoUpstream(t));
    const rows = [
        [[400, { error: 'invalid_grant' }], 401],
        [[403, { error: 'invalid_grant' }], 401], // Auth0
        [[400, { error: 'invalid_request' }], 401], // Dex
        [[400, { error: 'interaction_required' }], 401], // Entra ID
        [[200, { error: 'bad_refresh_token' }], 401], // GitHub
        [[403, 'Forbidden'], 401],
        [[401, { error: 'invalid_client' }], 200],
        [[400, { error: 'invalid_client' }], 200],
        [[429, { error: 'too_many_requests' }], 200],
        [[503, { error: 'invalid_grant' }], 200],
        [[404, 'no backend'], 200],
        [[0], 200],
        [never(), 200],
        [[200, { padding: 'x'.repeat(2 ** 20) }], 200],
    ];
    const sessions = [];
    for (let i = 0; i < rows.length; i++) sessions.push(await logIn(gateway, '/app'));
    provider.refresh = (token) => rows[Number(token.slice(1)) - 1][0];
    clock.advance(61);
    const statuses = () => Promise.all(sessions.map(async (session) => (await gateway.proxy('/app', session)).status));
    assert.deepEqual(await statuses(), rows.map(([, status]) => status));
    await gateway.logged('rejected its refresh token: status 403, error "invalid_grant"');
    await gateway.logged(/cannot refresh a session: .*too large/);
    await gateway.logged(/cannot refresh a session: .*(timed out|timeout|no response)/);
    // No worker retries before 30 seconds have passed.
    assert.deepEqual(await statuses(), rows.map(([, status]) => status));
    assert.equal(provider.refreshTokens.length, rows.length);
    provider.refresh = () => [400, { error: 'invalid_grant' }];
    clock.advance(31);
    assert.deepEqual([...new Set(await statuses())], [401]);
}, options));

test('a route with refresh checks a session that began on a route without', (t) => withGateway({}, async (gateway) => {
    const provider = await mockProvider(t);
    const upstream = await echoUpstream(t);
    await addGuardedRoute(gateway, 'lax', { login: { issuer: provider.url, clientId: 'app', callback: '/lax-login' } }, upstream);
    await addGuardedRoute(gateway, 'strict', loginAt(provider), upstream);
    const session = await logIn(gateway, '/lax');
    assert.equal((await gateway.proxy('/strict', session)).status, 200);
    provider.refresh = () => [400, { error: 'invalid_grant' }];
    clock.advance(61);
    assert.equal((await gateway.proxy('/strict', session)).status, 401);
    provider.code = (nonce) => [200, { id_token: provider.token({ nonce }) }];
    await logIn(gateway, '/strict');
    await gateway.logged('login.refresh has no effect without a refresh token');
}, options));

test('a refresh follows email_verified, and a logout during it wins', (t) => withGateway({}, async (gateway) => {
    const provider = await mockProvider(t);
    await addGuardedRoute(gateway, 'app', { ...loginAt(provider), headers: { 'X-User': 'email' } }, await echoUpstream(t));
    provider.claims = { email: 'ada@example.org', email_verified: true };
    const session = await logIn(gateway, '/app');
    for (const [claims, expected] of [[{ email: 'boss@example.org', email_verified: false }, undefined], [{ email: 'ada@new.example', email_verified: true }, 'ada@new.example']]) {
        provider.claims = claims;
        clock.advance(61);
        assert.equal((await gateway.proxy('/app', session)).json['x-user'], expected);
    }
    const rotate = provider.refresh;
    provider.refresh = (token) => gateway.proxy('/_logout', session).then(() => rotate(token));
    clock.advance(61);
    assert.equal((await gateway.proxy('/app', session)).status, 401);
}, options));

test('a silent provider of one namespace does not stop the refreshes of another', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const [silent, healthy] = [await mockProvider(t), await mockProvider(t)];
    const upstream = await echoUpstream(t);
    await addGuardedRoute(gateway, 'app', loginAt(silent), upstream, 'a');
    await addGuardedRoute(gateway, 'app', loginAt(healthy), upstream, 'b');
    const sessions = [];
    for (let i = 0; i < 13; i++) sessions.push(...await Promise.all(Array.from({ length: 10 }, () => logIn(gateway, '/app', { Host: 'a.test' }))));
    const blocked = await logIn(gateway, '/app', { Host: 'b.test' });
    let recover;
    const recovery = new Promise((done) => (recover = done));
    silent.refresh = () => recovery;
    healthy.refresh = () => [400, { error: 'invalid_grant' }];
    clock.advance(61);
    const waiting = Promise.all(sessions.map((session) => gateway.proxy('/app', session)));
    await gateway.logged('namespace a has too many refreshes running');
    assert.equal((await gateway.proxy('/app', blocked)).status, 401);
    recover([503, '']);
    assert.deepEqual([...new Set((await waiting).map((response) => response.status))], [200]);
}, options));

test('one node of a cluster refreshes a session at a time, even if it dies', (t) => withServers(async (servers) => {
    const a = await servers.node('a', undefined, {}, options);
    const b = await servers.node('b', a, { cluster: { watch_only: true } }, options);
    await settled([a, b]);
    const provider = await mockProvider(t);
    await addGuardedRoute(a, 'app', loginAt(provider), await echoUpstream(t));
    const session = await logIn(a, '/app');
    const groupsAt = async (node) => (await node.proxy('/app', session)).json['x-dgate-caller-groups'];
    await until('b has the session', async () => (await b.proxy('/app', session)).status === 200);

    // Both nodes get a page's requests at once.
    for (const round of ['1', '2', '3']) {
        provider.claims = { groups: [round] };
        clock.advance(61);
        const responses = await Promise.all([a, b, a, b].map((node) => node.proxy('/app', session)));
        assert.deepEqual(responses.map((response) => response.status), [200, 200, 200, 200]);
        await until('both have the new claims', async () => await groupsAt(a) === round && await groupsAt(b) === round);
    }
    assert.deepEqual(provider.refreshTokens, ['r1', 'r1+', 'r1++']);

    // b's control process dies with the lease, after the token was rotated.
    provider.userinfo = never;
    provider.paths = [];
    provider.claims = { groups: ['4'] };
    clock.advance(61);
    const cut = b.proxy('/app', session);
    await until('b asks for userinfo', () => provider.paths.includes('/userinfo'));
    process.kill(b.children('control')[0].pid, 'SIGKILL');
    await cut;
    provider.userinfo = () => [200, { sub: 'ada' }];
    assert.equal(await groupsAt(a), '3');
    assert.equal(provider.refreshTokens.length, 4);
    clock.advance(41);
    await until('a has taken over', async () => await groupsAt(a) === '4');
    assert.deepEqual(provider.refreshTokens.slice(3), ['r1+++', 'r1++++']);
}));
