// auth.oidc with the providers' peculiarities: slow responses, long URLs, large tokens, private networks.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import http from 'node:http';
import { connect } from 'node:net';
import test, { after } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { Clock } from '../lib/clock.mjs';
import { request, until, withGateway } from '../lib/gateway.mjs';
import { addGuardedRoute, echoUpstream, logIn, mockProvider, signToken } from '../lib/mock_provider.mjs';

const clock = new Clock();
const options = { env: clock.env };
after(() => clock.remove());

const PAGE = { Accept: 'text/html' };
const loginAt = (provider, more) => ({ login: { issuer: provider.url, clientId: 'app', ...more } });
const paramsOf = (response) => Object.fromEntries(new URL(response.headers.location).searchParams);

// Keeps cookies as a browser does, by size and path.
function browser(gateway) {
    const jar = new Map();
    const open = async (path) => {
        const Cookie = [...jar].filter(([, cookie]) => path.startsWith(cookie.path)).map(([name, { value }]) => `${name}=${value}`).join('; ');
        const response = await request(gateway.proxyUrl, { path, headers: { ...PAGE, Cookie }, maxHeaderSize: 65536 });
        for (const line of response.headers['set-cookie'] ?? []) {
            const [, name, value, scope] = /^([^=]+)=([^;]*); Path=([^;]+)/.exec(line);
            if (line.includes('Max-Age=0')) jar.delete(name);
            else if (name.length + value.length <= 4096) jar.set(name, { value, path: scope });
        }
        return response;
    };
    const complete = (redirect) => open(`/_login?code=${paramsOf(redirect).nonce}&state=${paramsOf(redirect).state}`);
    return { jar, open, complete };
}

test('a silent provider holds neither a session nor a login nor a logout, and its late answer counts', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const [provider, silent] = [await mockProvider(t), await mockProvider(t)];
    const upstream = await echoUpstream(t);
    await addGuardedRoute(gateway, 'app', loginAt(provider, { refresh: '1m' }), upstream);
    await addGuardedRoute(gateway, 'cold', loginAt(silent, { callback: '/in', logout: '/out' }), upstream);
    const session = await logIn(gateway, '/app');
    let release;
    const released = new Promise((done) => (release = done));
    const discovery = silent.discovery;
    provider.refresh = () => released.then(() => [400, { error: 'invalid_grant' }]);
    silent.discovery = () => released.then(discovery);
    clock.advance(61);
    const [served, cold, out] = await Promise.all([gateway.proxy('/app', session), gateway.proxy('/cold', { headers: PAGE }), gateway.proxy('/out', { headers: PAGE })]);
    assert.deepEqual([served.status, cold.status, cold.headers.refresh, out.status, out.headers.refresh], [200, 503, '2', 200, undefined]);
    release();
    await until('the session ends', async () => (await gateway.proxy('/app', session)).status === 401);
    await until('the login begins', async () => (await gateway.proxy('/cold', { headers: PAGE })).status === 302);
    assert.equal(provider.refreshTokens.length, 1);
}, options));

test('a callback keeps its code while discovery is slow, and then waits for the tokens', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const provider = await mockProvider(t);
    const upstream = await echoUpstream(t);
    await addGuardedRoute(gateway, 'app', loginAt(provider), upstream);
    const { open, complete } = browser(gateway);
    const redirect = await open('/app');
    const { discovery, code } = provider;
    let release;
    const released = new Promise((done) => (release = done));
    provider.discovery = () => released.then(discovery);
    await addGuardedRoute(gateway, 'app', loginAt(provider, { internalUrl: provider.url }), upstream); // its metadata is not cached
    const early = await complete(redirect);
    assert.deepEqual([early.status, early.headers.refresh, provider.codes], [503, '2', 0]);
    provider.code = (nonce) => new Promise((done) => setTimeout(() => done(code(nonce)), 2100)); // longer than any other wait
    release();
    await until('the login completes', async () => (await complete(redirect)).headers.location === '/app');
    assert.equal(provider.codes, 1);
}));

test('the user returns to the page, whatever its URL', (t) => withGateway({}, async (gateway) => {
    const provider = await mockProvider(t);
    await addGuardedRoute(gateway, 'app', loginAt(provider), await echoUpstream(t));
    await gateway.admin('PATCH', '/api/v1/route/app', { paths: ['/**'] });
    const long = (length) => '/app?q='.padEnd(length, 'abcdefg');
    for (const [page, expected = page] of [[long(2001)], [long(5700)], [long(16000)], ['/app?path=C:\\dir&a={b}|c'], ['//a.example/b', '/.//a.example/b'], ['/_login?to=/caf%C3%A9%20noir', '/caf%C3%A9%20noir'], ['/_login?to=//a.example', '/']]) {
        const { jar, open, complete } = browser(gateway);
        const { location } = (await complete(await open(page))).headers;
        assert.equal(location, expected);
        assert.equal(new URL(location, gateway.proxyUrl).origin, gateway.proxyUrl);
        assert.equal(jar.size, 1, 'only the session cookie stays');
    }
    const { jar, open, complete } = browser(gateway);
    const pages = [long(5700), long(5699), long(2001), long(2001)];
    const redirects = [];
    for (const page of pages) redirects.push(await open(page));
    for (const [i, page] of pages.entries()) assert.equal((await complete(redirects[i])).headers.location, page);
    assert.equal(jar.size, 1, 'only the session cookie stays');
    // Beyond the cookies' room, an earlier URL keeps its path.
    jar.clear();
    const [first, second, last] = [await open(long(16000)), await open(long(16001)), await open(long(16002))];
    assert.equal((await complete(last)).headers.location, long(16002));
    assert.ok([await complete(first), await complete(second)].some(({ headers }) => headers.location === '/app'));
}));

test('a logout sends the ID token of any size, and has a page to return to', (t) => withGateway({}, async (gateway) => {
    const [provider, plain] = [await mockProvider(t), await mockProvider(t)];
    const upstream = await echoUpstream(t);
    provider.metadata = { end_session_endpoint: `${provider.url}/end?a=1&b="` };
    await addGuardedRoute(gateway, 'app', loginAt(provider, { postLogoutRedirect: '/bye' }), upstream);
    await addGuardedRoute(gateway, 'plain', loginAt(plain, { postLogoutRedirect: 'https://www.example/' }), upstream);
    await addGuardedRoute(gateway, 'own', loginAt(provider, { clientId: 'own', providerLogoutUrl: 'https://id.example/logout?logout_uri=x' }), upstream);
    const logOut = async (path) => {
        const session = await logIn(gateway, path, PAGE);
        const response = await gateway.proxy('/_logout', session);
        assert.equal((await gateway.proxy(path, session)).status, 302);
        return response;
    };
    const claimsOf = (token) => JSON.parse(Buffer.from(token.split('.')[1], 'base64url'));
    const small = paramsOf(await logOut('/app'));
    assert.deepEqual([small.client_id, small.post_logout_redirect_uri, claimsOf(small.id_token_hint).sub], ['app', `${gateway.proxyUrl}/bye`, 'ada']);
    provider.claims = { groups: Array.from({ length: 1000 }, (_, i) => `department-number-${i}`) };
    const { headers, text } = await logOut('/app');
    const fields = Object.fromEntries([...text.matchAll(/name="(\w+)" value="([^"]*)"/g)].map((match) => match.slice(1)));
    assert.deepEqual([headers['content-type'], headers['cache-control']], ['text/html; charset=utf-8', 'no-store']);
    assert.ok(text.includes(`method="post" action="${provider.url}/end?a=1&#38;b=&#34;"`), text.slice(0, 200));
    assert.deepEqual([fields.post_logout_redirect_uri, claimsOf(fields.id_token_hint).groups.length], [`${gateway.proxyUrl}/bye`, 1000]);
    assert.equal((await logOut('/plain')).headers.location, 'https://www.example/');
    provider.claims = { aud: 'own' };
    assert.equal((await logOut('/own')).headers.location, 'https://id.example/logout?logout_uri=x');
}));

test('authParams are sent, and a login without a refresh token is repeated once with prompt=consent', (t) => withGateway({}, async (gateway) => {
    const provider = await mockProvider(t);
    const login = loginAt(provider, { refresh: '1m', scopes: ['offline_access'], authParams: { audience: 'https://api.example/a b&c' } });
    await addGuardedRoute(gateway, 'app', login, await echoUpstream(t));
    let user = browser(gateway);
    const first = await user.open('/app?a=1');
    assert.deepEqual([paramsOf(first).audience, paramsOf(first).prompt], ['https://api.example/a b&c', undefined]);
    assert.equal((await user.complete(first)).headers.location, '/app?a=1');
    provider.code = (nonce) => [200, { id_token: provider.token({ nonce }) }];
    user = browser(gateway);
    const second = await user.complete(await user.open('/app?a=2'));
    assert.equal(paramsOf(second).prompt, 'consent');
    assert.equal((await user.complete(second)).headers.location, '/app?a=2');
    assert.equal((await user.open('/app')).status, 200);
    await gateway.logged('login.refresh has no effect without a refresh token');
}));

test('emailDomains needs a verified address, in every policy that shares the session', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const provider = await mockProvider(t);
    const upstream = await echoUpstream(t);
    const strict = loginAt(provider, { emailDomains: ['example.com'] });
    await addGuardedRoute(gateway, 'open', loginAt(provider), upstream);
    await addGuardedRoute(gateway, 'strict', { ...strict, jwt: { issuer: provider.url, audience: 'app' } }, upstream);
    await addGuardedRoute(gateway, 'lax', { ...strict, allowUnverifiedEmail: true }, upstream);
    for (const [email, email_verified, expected] of [
        ['ada@Example.COM', true, [200, 200]], ['ada@example.com', 'true', [200, 200]], ['ada@example.com', false, [403, 200]], ['ada@example.com', undefined, [403, 200]],
        ['ada@sub.example.com', true, [403, 403]], ['ada@notexample.com', true, [403, 403]], ['ada@example.com@other.example', true, [403, 403]], [undefined, true, [403, 403]],
    ]) {
        provider.claims = { email, email_verified };
        const session = await logIn(gateway, '/open');
        const responses = [await gateway.proxy('/strict', session), await gateway.proxy('/lax', session)];
        assert.deepEqual(responses.map(({ status }) => status), expected, `${email} ${email_verified}`);
        if (expected[0] === 403) assert.equal(responses[0].json.code, 'email_domain_not_allowed');
        const asToken = await gateway.proxy('/strict', { headers: { Authorization: `Bearer ${session.headers.Cookie.split('=')[1]}` } });
        assert.equal(asToken.json.code, 'token_malformed');
    }
}));

test('the upstream gets a current access token', (t) => withGateway({}, async (gateway) => {
    const provider = await mockProvider(t);
    const upstream = await echoUpstream(t);
    await addGuardedRoute(gateway, 'plain', loginAt(provider), upstream);
    const earlier = await logIn(gateway, '/plain');
    await addGuardedRoute(gateway, 'app', loginAt(provider, { accessTokenHeader: 'Authorization' }), upstream);
    await addGuardedRoute(gateway, 'own', { ...loginAt(provider, { accessTokenHeader: 'X-Token' }), optional: true }, upstream);
    assert.equal((await gateway.proxy('/app', earlier)).status, 401, 'that session has no access token');
    const tokens = (nonce, more) => [200, { access_token: 'first-token', expires_in: 300, id_token: provider.token({ nonce }), ...more }];
    provider.code = (nonce) => tokens(nonce, { refresh_token: 'r' });
    const session = await logIn(gateway, '/plain', { 'X-Token': 'mine' });
    provider.code = tokens;
    const brief = await logIn(gateway, '/app');
    assert.equal((await gateway.proxy('/app', session)).json.authorization, 'Bearer first-token');
    assert.equal((await gateway.proxy('/own', session)).json['x-token'], 'first-token');
    assert.equal((await gateway.proxy('/own', { headers: { 'X-Token': 'mine' } })).json['x-token'], undefined);
    assert.doesNotMatch((await gateway.proxy('/plain', session)).text, /first-token/);
    provider.refresh = () => [200, { access_token: 'second-token', expires_in: '300' }];
    clock.advance(280);
    await until('the token is renewed', async () => (await gateway.proxy('/app', session)).json.authorization === 'Bearer second-token');
    assert.equal((await gateway.proxy('/app', brief)).json.authorization, 'Bearer first-token');
    clock.advance(30);
    assert.equal((await gateway.proxy('/app', brief)).status, 401, 'its token has expired, and there is no refresh token');
    assert.equal((await gateway.proxy('/plain', brief)).status, 200);
    assert.equal(provider.refreshTokens.length, 1);
}, options));

// A forward proxy for CONNECT. Returns its URL, and lists the targets in seen.
async function tunnel(t, seen) {
    const server = http.createServer().on('connect', (req, client) => {
        seen.push(req.url);
        const target = connect(Number(req.url.split(':')[1]), '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
        for (const [from, to] of [[client, target], [target, client]]) from.on('error', () => to.destroy()).pipe(to);
    });
    await new Promise((done) => server.listen(0, '127.0.0.1', done));
    t.after(() => server.close());
    return `http://127.0.0.1:${server.address().port}`;
}

for (const isProxied of [false, true]) {
    test(`internalUrl and tlsCa apply to every request to the provider${isProxied ? ', through https_proxy' : ''}`, async (t) => {
        const ca = new TestCa();
        t.after(() => rmSync(ca.dir, { recursive: true }));
        const provider = await mockProvider(t, ca.issue(['127.0.0.1', 'id.internal']));
        const seen = [];
        const internalUrl = isProxied ? provider.url.replace('127.0.0.1', 'id.internal') : provider.url;
        const env = isProxied ? { ...clock.env, https_proxy: await tunnel(t, seen), no_proxy: '', NO_PROXY: '' } : clock.env;
        const issuer = provider.url = 'https://localhost:1'; // the public URL, where nothing listens
        await withGateway({}, async (gateway) => {
            const upstream = await echoUpstream(t);
            const transport = { issuer, internalUrl, tlsCa: ca.cert };
            provider.userinfo = () => [200, { sub: 'ada', name: `Ada ${provider.refreshTokens.length}` }];
            await addGuardedRoute(gateway, 'app', { login: { ...transport, clientId: 'app', refresh: '1m' }, jwt: { ...transport, audience: 'app' }, headers: { 'X-Name': 'name' } }, upstream);
            await addGuardedRoute(gateway, 'other', { jwt: { issuer, internalUrl, audience: 'app' } }, upstream, 'team');
            const token = { Authorization: `Bearer ${signToken({ iss: issuer })}` };
            assert.equal((await gateway.proxy('/app', { headers: token })).status, 200);
            assert.ok((await gateway.proxy('/app', { headers: PAGE })).headers.location.startsWith(`${issuer}/authorize?`));
            const session = await logIn(gateway, '/app');
            assert.equal((await gateway.proxy('/app', session)).json['x-name'], 'Ada 0');
            clock.advance(61);
            await until('the session is refreshed', async () => (await gateway.proxy('/app', session)).json['x-name'] === 'Ada 1');
            // A policy without that CA gets neither the keys nor the connection.
            assert.equal((await gateway.proxy('/other', { headers: { ...token, Host: 'team.test' } })).json.code, 'signing_keys_unavailable');
            assert.equal(seen.length > 0, isProxied);
        }, { env });
    });
}
