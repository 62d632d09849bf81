// Single sign-on for the console, at the admin API and with a scripted provider.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import test, { after, before, beforeEach } from 'node:test';
import { Clock } from '../lib/clock.mjs';
import { settled, withServers } from '../lib/cluster.mjs';
import { overwrite, pageSize, storeFile, usedPages } from '../lib/damage.mjs';
import { Events } from '../lib/events.mjs';
import { Gateway, SERVER, withGateway } from '../lib/gateway.mjs';
import { MockProvider } from '../lib/mock_provider.mjs';
import { completeLogin, ROOT, sessionOf, ssoConfig, startLogin, tryLogin, whoAmI } from '../lib/sso.mjs';

const ROLES = { ops: 'admin', '/Shop.Devs': 'shop:editor', readers: { '*': 'viewer' }, editors: '*:editor,shop:viewer' };
const provider = new MockProvider();
const normal = { ...provider };
let gateway;

before(async () => {
    await provider.start();
    gateway = await new Gateway({ ...ssoConfig(provider.url, { roles: ROLES, scopes: ['groups'] }), proxy: { client_transport: { disable_private_ips: true } } }).start();
});
beforeEach(() => Object.assign(provider, normal, { claims: { preferred_username: 'ada', groups: ['ops'] }, paths: [] }));
after(async () => {
    await gateway?.remove();
    await provider.stop();
});

const api = (headers, method, path, body, server = gateway) => server.admin(method, `/api/v1/${path}`, body, { headers });

async function logIn(claims, server = gateway) {
    Object.assign(provider.claims, claims);
    return sessionOf(await tryLogin(server));
}

function assertRejected(response, status, code, message) {
    assert.deepEqual([response.status, response.json.code, response.headers['set-cookie']], [status, code, undefined], response.text);
    assert.match(response.json.error, message);
}

async function reload(server, oidc) {
    const from = server.log.length;
    Object.assign(server.config.admin.oidc, oidc);
    writeFileSync(server.file, JSON.stringify(server.config));
    process.kill(server.supervisorPid, 'SIGHUP');
    await server.logged('reloaded: control and', from);
}

test('a login uses PKCE, state, nonce and the client secret', async () => {
    assert.deepEqual((await api({}, 'GET', 'sso')).json.data, { label: 'SSO', consoleUrl: 'https://ops.example/ui/' });
    const login = await startLogin(gateway);
    const { state, nonce, code_challenge: challenge, ...fixed } = login.params;
    assert.deepEqual(fixed, { response_type: 'code', client_id: 'app', redirect_uri: 'https://ops.example/ui/', scope: 'openid groups', code_challenge_method: 'S256' });
    const other = (await startLogin(gateway, '?prompt=login')).params;
    assert.equal(other.prompt, 'login');
    assert.equal(new Set([state, nonce, challenge, other.state, other.nonce, other.code_challenge]).size, 6);

    let sent;
    provider.code = (code, form, headers) => {
        sent = { ...Object.fromEntries(form), authorization: headers.authorization };
        return normal.code(code);
    };
    const response = await completeLogin(gateway, login, { 'X-Forwarded-Proto': 'https' });
    assert.equal(createHash('sha256').update(sent.code_verifier).digest('base64url'), challenge);
    assert.deepEqual([sent.redirect_uri, sent.authorization], ['https://ops.example/ui/', `Basic ${btoa('app:the%20secret')}`]);
    assert.match(response.headers['set-cookie'][0], /; HttpOnly; SameSite=Strict; Secure$/);
    const session = sessionOf(response);
    assert.deepEqual((await whoAmI(gateway, session)).json.data, { author: 'sso:ada', authenticated: true, roles: { '*': 'admin' } });
    for (const [name, value] of Object.entries(session)) assert.equal((await whoAmI(gateway, { [name]: value })).status, 401, `${name} alone`);
    await gateway.logged('login of sso:ada (sub ada) from 127.0.0.1');
});

test('a session that cannot be read gets 503, and stays valid', () => withServers(async (servers) => {
    const server = await servers.start(ssoConfig(provider.url, { roles: ROLES }));
    const session = await logIn({}, server);
    const bytes = readFileSync(storeFile(server));
    const offset = usedPages(bytes)['entries leaf'][0] * pageSize(bytes);
    overwrite(server, offset, Buffer.alloc(pageSize(bytes)));
    assert.equal((await whoAmI(server, session)).status, 503);
    overwrite(server, offset, bytes.subarray(offset, offset + pageSize(bytes)));
    assert.equal((await whoAmI(server, session)).status, 200);
}));

test('groups give the highest of their roles in each namespace, and history names the user', async () => {
    const rolesOf = async (groups) => (await whoAmI(gateway, await logIn({ groups }))).json.data.roles;
    assert.deepEqual(await rolesOf(['other', 'readers', '/Shop.Devs', 7]), { '*': 'viewer', shop: 'editor' });
    assert.deepEqual(await rolesOf(['editors', 'readers']), { '*': 'editor', shop: 'viewer' });
    assert.deepEqual(await rolesOf(['/Shop.Devs', 'ops']), { '*': 'admin' });
    assert.deepEqual(await rolesOf('readers'), { '*': 'viewer' });

    await api(ROOT, 'PUT', 'namespace/shop', {});
    const session = await logIn({ groups: ['/Shop.Devs'] });
    assert.equal((await api(session, 'PUT', 'collection/shop/notes', {})).status, 201);
    assert.equal((await api(session, 'PUT', 'collection/default/notes', {})).status, 403);
    assert.equal((await api(ROOT, 'GET', 'history?namespace=shop')).json.data[0].author, 'sso:ada');
});

test('a user without a mapped group gets no session', async () => {
    for (const [groups, message] of [[['OPS', 'ops ', 'shop.devs'], /lists none/], [[], /sent no groups/], [undefined, /sent no groups/], [{ ops: true }, /sent no groups/]]) {
        provider.claims.groups = groups;
        assertRejected(await tryLogin(gateway), 403, 'sso_no_role', message);
    }
});

test('userinfo supplies the claims that the ID token lacks', async () => {
    provider.userinfo = () => [200, { sub: 'ada', preferred_username: 'other', groups: ['readers'] }];
    assert.deepEqual((await whoAmI(gateway, await logIn({ groups: undefined }))).json.data, { author: 'sso:ada', authenticated: true, roles: { '*': 'viewer' } });
    provider.userinfo = () => [200, { sub: 'eve', groups: ['ops'] }];
    assertRejected(await tryLogin(gateway), 503, 'sso_provider_failed', /about another user/);
});

test('a failed userinfo request stops only a login that lacks the groups', async () => {
    for (const response of [[401, {}], [200, '<html>'], [0]]) {
        provider.userinfo = () => response;
        assert.equal((await whoAmI(gateway, await logIn({ sub: 'u-1', preferred_username: undefined, groups: ['ops'] }))).json.data.author, 'sso:u-1');
        provider.claims.groups = undefined;
        assertRejected(await tryLogin(gateway), 503, 'sso_provider_failed', /userinfo request failed/);
    }
});

test('an ID token with thousands of groups is called too large', async () => {
    provider.claims.groups = Array(2000).fill('x'.repeat(36));
    assertRejected(await tryLogin(gateway), 503, 'sso_provider_failed', /too large/);
});

test('an SSO user is not the local account of the same name', async () => {
    await api(ROOT, 'PUT', 'user/eve', { password: 'her password', roles: 'admin' });
    for (const name of ['root', 'eve', 'token:ci', 'key:1']) {
        const session = await logIn({ preferred_username: name, groups: ['readers'] });
        assert.deepEqual((await whoAmI(gateway, session)).json.data, { author: `sso:${name}`, authenticated: true, roles: { '*': 'viewer' } });
        assert.equal((await api(session, 'PUT', 'whoami/password', { oldPassword: 'her password', password: 'a new password' })).json.code, 'password_not_changeable');
        assert.equal((await api(session, 'POST', 'session')).json.code, 'session_not_applicable');
    }
    const user = { name: 'sso:ada', password: 'her password', roles: 'viewer' };
    assert.equal((await api(ROOT, 'PUT', 'user', user)).status, 400);
    assert.equal((await api(ROOT, 'POST', 'apply', { users: [user] })).status, 400);
});

test('sub replaces a name that is unusable', async () => {
    provider.userinfo = () => [200, { sub: 'u-1' }];
    for (const name of ['ada\nroot', '', 'x'.repeat(256), 7])
        assert.equal((await whoAmI(gateway, await logIn({ sub: 'u-1', preferred_username: name }))).json.data.author, 'sso:u-1');
});

test("a response to another attempt, or the provider's denial, causes no request", async () => {
    const [login, other] = [await startLogin(gateway), await startLogin(gateway)];
    provider.paths = [];
    for (const attempt of [other.attempt, '', 'x'.repeat(500)])
        assertRejected(await completeLogin(gateway, { ...login, attempt }), 400, 'sso_login_failed', /another tab/);
    const state = `state=${login.params.state}`;
    for (const [query, message] of [[`${login.query}&iss=https://other.example`, /another issuer/], [state, /no code/], [`${state}&error=access_denied&error_description=not+assigned`, /access_denied: not assigned/]])
        assertRejected(await completeLogin(gateway, { ...login, query }), 400, 'sso_login_failed', message);
    assertRejected(await completeLogin(gateway, { ...login, query: `${login.query}&code=2` }), 400, 'invalid_parameter', /code: is repeated/);
    assertRejected(await completeLogin(gateway, login, { Origin: 'https://other.example' }), 403, 'origin_not_allowed', /another origin/);
    assert.equal((await api({}, 'GET', 'sso/session')).status, 405);
    assert.equal((await api({}, 'POST', 'sso/login?prompt=none')).status, 400);
    assert.deepEqual(provider.paths, []);
    assertRejected(await completeLogin(gateway, { ...login, query: `code=${other.params.nonce}&${state}` }), 503, 'sso_provider_failed', /wrong nonce/);
});

test('a provider that is down or wrong opens no session', async () => {
    const idToken = (change) => ({ code: (nonce) => [200, { id_token: change((claims) => provider.token({ nonce, ...claims })) }] });
    const unsigned = (token) => `${Buffer.from('{"alg":"none"}').toString('base64url')}.${token.split('.')[1]}.`;
    const cases = [
        [{ discovery: () => [0] }, /discovery failed: no response$/],
        [{ discovery: () => [200, '<html>'] }, /not a JSON object/],
        [{ metadata: { issuer: 'https://other.example' } }, /another issuer/],
        [{ metadata: { authorization_endpoint: 'javascript:alert(1)' } }, /no usable authorization/],
        [{ code: () => [401, { error: 'invalid_client' }] }, /status 401, invalid_client/],
        [{ code: () => [200, { access_token: 'a' }] }, /no ID token/],
        [{ keys: () => [500, ''] }, /JWKS request failed: status 500/],
        [{ keys: () => [200, {}] }, /not a JWKS/],
        [{ keys: () => [200, { keys: [] }] }, /invalid signature/],
        [idToken(() => 'text'), /malformed/],
        [idToken((token) => unsigned(token())), /invalid ID token/],
        [idToken((token) => token({ groups: [] }).replace(/\..*\./, `.${token().split('.')[1]}.`)), /invalid signature/],
        [idToken((token) => token({ aud: 'other' })), /audience/],
        [idToken((token) => token({ iss: 'https://other.example' })), /issuer/],
        [idToken((token) => token({ exp: 1 })), /expired/],
        [idToken((token) => token({ sub: 'a\nb' })), /control characters/],
        [{ code: () => [400, { error: 'invalid_grant' }] }, /expired or was used/, 400, 'sso_login_failed'],
        [{ metadata: { authorization_response_iss_parameter_supported: true } }, /no iss/, 400, 'sso_login_failed'],
    ];
    for (const [fault, message, status = 503, code = 'sso_provider_failed'] of cases) {
        const login = await startLogin(gateway);
        Object.assign(provider, fault);
        assertRejected(await completeLogin(gateway, login), status, code, message);
        for (const name of Object.keys(fault)) provider[name] = normal[name];
    }
    await logIn();
});

test('local accounts and sessions work while logins wait for the provider', async () => {
    const session = await logIn();
    let release;
    const released = new Promise((done) => (release = done));
    provider.discovery = () => released.then(normal.discovery);
    const logins = Array.from({ length: 40 }, () => api({}, 'POST', 'sso/login'));
    assertRejected(await Promise.race(logins), 503, 'busy', /too many logins/);
    const local = sessionOf(await api(ROOT, 'POST', 'session'));
    for (const headers of [ROOT, local, session]) assert.equal((await api(headers, 'PUT', 'collection/default/open', {})).json.success, true);
    release();
    assert.ok((await Promise.all(logins)).filter(({ status }) => status === 200).length >= 32);
});

test('a provider that never responds times out, and delays no shutdown', () => withGateway({ ...ssoConfig(provider.url), limits: { fetch_connect_timeout_ms: 200, fetch_idle_timeout_ms: 200 } }, async (own) => {
    provider.discovery = () => new Promise(() => {});
    assertRejected(await api({}, 'POST', 'sso/login', undefined, own), 503, 'sso_provider_failed', /no response/);
    await own.logged(/single sign-on at \S+: .*discovery failed: no response: \w/);
    const abandoned = http.request(`${own.adminUrl}/api/v1/sso/login`, { method: 'POST' }).on('error', () => {}).end();
    await once(abandoned, 'finish');
    abandoned.destroy();
    assert.deepEqual(await own.stop(), { code: 0, signal: null });
    assert.doesNotMatch(own.log, /signal 11|signal 6/);
}));

test('a logout ends its session, also for a request whose body is still being sent', async () => {
    const [session, other] = [await logIn(), await logIn()];
    const slow = http.request(`${gateway.adminUrl}/api/v1/collection/default/late`, { method: 'PUT', headers: { ...session, Expect: '100-continue', 'Content-Length': 2 } });
    await once(slow, 'continue');
    assert.match((await api(session, 'DELETE', 'session')).headers['set-cookie'][0], /Max-Age=0/);
    const [response] = await once(slow.end('{}'), 'response');
    assert.equal(response.resume().statusCode, 401);
    assert.deepEqual([(await whoAmI(gateway, session)).status, (await whoAmI(gateway, other)).status], [401, 200]);
});

test('a logout ends the event streams of its session, and no others', async () => {
    const sessions = [await logIn(), sessionOf(await api(ROOT, 'POST', 'session'))];
    const others = [await logIn(), sessionOf(await api(ROOT, 'POST', 'session')), ROOT];
    const open = (list) => Promise.all(list.map((headers) => new Events(gateway, '', undefined, headers).opened));
    const [ending, staying] = [await open(sessions), await open(others)];
    for (const session of sessions) await api(session, 'DELETE', 'session');
    for (const stream of ending) assert.equal((await stream.next('end')).data.reason, 'accounts');
    await api(ROOT, 'PUT', 'collection/default/after-logout', {});
    for (const stream of staying) {
        await stream.next('change');
        stream.close();
    }
});

test('a session outlives a reload, follows the configuration, and expires', async (t) => {
    const clock = new Clock();
    t.after(() => clock.remove());
    await withGateway(ssoConfig(provider.url, { name_claim: 'email', groups_claim: 'clients.my.app.roles' }, { read_only: true }), async (own) => {
        const me = async (session) => (await whoAmI(own, session)).json.data;
        provider.claims = { email: 'ada@example.com', clients: { 'my.app': { roles: ['ops'] } } };
        const first = await logIn({}, own);
        assert.equal((await me(first)).author, 'sso:ada@example.com');
        assert.equal((await me(await logIn({ email_verified: false }, own))).author, 'sso:ada');
        await reload(own, { roles: { ops: 'viewer' }, session_ttl: '1h' });
        assert.deepEqual((await me(first)).roles, { '*': 'viewer' });
        clock.advance(3500);
        const second = await logIn({}, own);
        clock.advance(101);
        assert.equal((await whoAmI(own, first)).status, 401);
        assert.equal((await whoAmI(own, second)).status, 200);
        await reload(own, { roles: { others: 'admin' } });
        assert.equal((await whoAmI(own, second)).status, 401);
        await reload(own, { roles: { ops: 'admin' }, client_secret: 'a new secret' });
        assert.equal((await whoAmI(own, second)).status, 401);
    }, { env: clock.env });
});

test('in a cluster, each step of a login and its logout may reach another node', () => withServers(async (servers) => {
    const config = { ...ssoConfig(provider.url), cluster: { token: 'a token that is long enough to resist guessing' } };
    const a = await servers.node('a', undefined, config);
    const b = await servers.node('b', a, config);
    const balanced = (node) => ({ admin: (method, path, body, { headers } = {}) => node.admin(method, path, body, { headers: { Host: 'ops.example', ...headers } }) });
    await settled([a, b].map((node) => ({ admin: (method, path) => node.admin(method, path, undefined, { headers: ROOT }) })));
    const [first, second] = [a, b].map(balanced);
    const session = sessionOf(await completeLogin(second, await startLogin(first)));
    assert.equal((await whoAmI(first, session)).json.data.author, 'sso:ada');
    assert.equal((await api(session, 'DELETE', 'session', undefined, first)).status, 200);
    assert.equal((await whoAmI(second, session)).status, 401);

    // A local account's session is not stored, so only its own node accepts it.
    const local = sessionOf(await api(ROOT, 'POST', 'session', undefined, first));
    assert.deepEqual([(await whoAmI(first, local)).status, (await whoAmI(second, local)).status], [200, 401]);
}));

test('an incomplete or wrong configuration is rejected', () => {
    const cases = [
        [{ issuer: undefined }, 'admin.oidc.issuer: is required'],
        [{ roles: {} }, 'admin.oidc.roles: is required'],
        [{ roles: { ops: 'owner' } }, 'admin.oidc.roles.ops: role must be admin, editor or viewer'],
        [{ roles: ['ops'] }, 'expected a map of groups to roles'],
        [{ redirect_uri: 'https://ops.example/callback' }, "admin.oidc.redirect_uri: must be the console's URL"],
        [{ scopes: ['a b'] }, 'admin.oidc.scopes[0]: must be one word'],
        [{ tls_ca: '/etc/ca.pem' }, 'admin.oidc.tls_ca: '],
        [{ logout_url: 'javascript:1' }, 'admin.oidc.logout_url: '],
        [{ group_claim: 'x' }, 'admin.oidc.group_claim: unknown key'],
        [{}, 'admin.oidc: needs admin.auth_method', { auth_method: undefined, basic_auth: undefined }],
    ];
    for (const [oidc, message, admin] of cases) {
        writeFileSync(`${gateway.file}.json`, JSON.stringify({ version: 'v1', ...ssoConfig(provider.url, oidc, admin) }));
        const { status, stdout, stderr } = spawnSync(SERVER, ['--check', '-c', `${gateway.file}.json`], { encoding: 'utf8' });
        assert.notEqual(status, 0, message);
        assert.ok((stdout + stderr).includes(message), `${message} is not in ${stdout}${stderr}`);
    }
});
