// auth.jwt beyond one issuer and a bearer header: issuers, audiences, token places, key formats and stored keys.
import assert from 'node:assert/strict';
import { createHmac, createPublicKey, sign, X509Certificate } from 'node:crypto';
import { rmSync } from 'node:fs';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { keyPair } from '../lib/key_pair.mjs';
import { addGuardedRoute, echoUpstream, JWK, mockProvider } from '../lib/mock_provider.mjs';

const bearer = (token) => ({ headers: { Authorization: `Bearer ${token}` } });
const outcome = (response) => response.status === 200 ? 200 : response.json.code;
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
const inSeconds = (seconds) => Math.floor(Date.now() / 1000) + seconds;

function signed(header, claims, key) {
    const text = `${encode(header)}.${encode({ exp: inSeconds(600), ...claims })}`;
    const signature = header.alg === 'HS256' ? createHmac('sha256', key).update(text).digest() : sign('sha256', Buffer.from(text), { key, dsaEncoding: 'ieee-p1363' });
    return `${text}.${signature.toString('base64url')}`;
}

test('several issuers have their own keys, and the audience can be one of several, elsewhere, or absent', (t) => withGateway({}, async (gateway) => {
    const [a, b] = [await mockProvider(t), await mockProvider(t)];
    const upstream = await echoUpstream(t);
    const pair = keyPair('ec', { namedCurve: 'P-256' });
    b.keys = () => [200, { keys: [{ ...pair.publicKey.export({ format: 'jwk' }), kid: 'one' }] }];
    const ofB = (claims) => signed({ alg: 'ES256', kid: 'one' }, { iss: b.url, ...claims }, pair.privateKey);
    await addGuardedRoute(gateway, 'many', { jwt: { issuers: [a.url, b.url], audience: 'app', audiences: ['api'] } }, upstream);
    await addGuardedRoute(gateway, 'client', { jwt: { issuer: a.url, audience: 'app', audienceClaims: ['aud', 'client_id'] } }, upstream);
    await addGuardedRoute(gateway, 'any', { jwt: { issuer: a.url, allowAnyAudience: true } }, upstream);
    for (const [path, token, expected] of [
        ['/many', a.token(), 200],
        ['/many', ofB({ aud: ['x', 'api'] }), 200],
        ['/many', ofB({ aud: 'x' }), 'token_wrong_audience'],
        ['/many', ofB({ aud: '' }), 'token_wrong_audience'],
        ['/many', ofB({ aud: 'app', iss: a.url }), 'token_invalid'],
        ['/many', a.token({ iss: 'https://other.example' }), 'token_wrong_issuer'],
        ['/many', a.token({ iss: undefined }), 'token_wrong_issuer'],
        ['/many', a.token({ aud: undefined, client_id: 'app' }), 'token_wrong_audience'],
        ['/client', a.token(), 200],
        ['/client', a.token({ aud: undefined, client_id: 'app' }), 200],
        ['/client', a.token({ aud: undefined, client_id: 'other' }), 'token_wrong_audience'],
        ['/client', a.token({ aud: 'other', client_id: 'app' }), 'token_wrong_audience'],
        ['/client', a.token({ aud: undefined }), 'token_wrong_audience'],
        ['/any', a.token({ aud: undefined }), 200],
        ['/any', a.token({ exp: undefined }), 'token_invalid'],
    ]) assert.equal(outcome(await gateway.proxy(path, bearer(token))), expected, `${path} ${Buffer.from(token.split('.')[1], 'base64url')}`);
}));

test('a token in a cookie needs a trusted origin for unsafe requests', (t) => withGateway({}, async (gateway) => {
    const provider = await mockProvider(t);
    await addGuardedRoute(gateway, 'app', { jwt: { issuer: provider.url, audience: 'app', cookie: 'token', cookieOrigins: ['https://app.example'] } }, await echoUpstream(t));
    await gateway.admin('PATCH', '/api/v1/route/app', { methods: ['*'] });
    const Cookie = `a=b; token=${provider.token()}`;
    const foreign = { Origin: 'https://other.example' };
    for (const [method, headers, expected] of [
        ['GET', foreign, 200],
        ['POST', {}, 200],
        ['POST', { Origin: gateway.proxyUrl }, 200],
        ['POST', { Origin: 'https://app.example' }, 200],
        ['POST', { Origin: 'null', 'Sec-Fetch-Site': 'same-origin' }, 200],
        ['POST', { ...foreign, ...bearer(provider.token()).headers }, 200],
        ['POST', foreign, 'token_cross_origin'],
        ['DELETE', { Origin: 'null' }, 'token_cross_origin'],
        ['PUT', { Origin: gateway.proxyUrl.replace('http', 'https') }, 'token_cross_origin'],
        ['POST', { 'Sec-Fetch-Site': 'same-site' }, 'token_cross_origin'],
        ['GET', { ...foreign, Connection: 'Upgrade', Upgrade: 'websocket' }, 'token_cross_origin'],
        ['GET', { Cookie: 'token=' }, 'credential_required'],
        ['GET', { Cookie: `token="${provider.token()}"` }, 200],
        ['POST', { ...foreign, Cookie: `token="${provider.token()}"` }, 'token_cross_origin'],
        ['GET', { Cookie: 'token=""' }, 'credential_required'],
        ['GET', { Cookie: `token="${provider.token()}` }, 'token_malformed'],
        ['GET', { Cookie: 'token="' }, 'token_malformed'],
        ['GET', { Cookie: 'token=x' }, 'token_malformed'],
    ]) assert.equal(outcome(await gateway.proxy('/app', { method, headers: { Cookie, ...headers } })), expected, `${method} ${JSON.stringify(headers)}`);
}));

test('the upstream gets no token that was not verified', (t) => withGateway({}, async (gateway) => {
    const provider = await mockProvider(t);
    await addGuardedRoute(gateway, 'app', { optional: true, jwt: { issuer: provider.url, audience: 'app', cookie: 'token', query: 'jwt' } }, await echoUpstream(t));
    const token = provider.token();
    const { headers } = bearer(token);
    for (const [more, Cookie, expected] of [
        [{}, `a=b; token=${token}; token2=c`, `a=b; token=${token}; token2=c`],
        [{}, `token=${token}; token=other; token =other`, `token=${token}`],
        [{}, `token="${token}"; token="other"`, `token="${token}"`],
        [{}, 'token=; token=other; a=b', 'token=; a=b'],
        [headers, 'token=other', undefined],
        [headers, `token=${token}`, `token=${token}`],
    ]) {
        const response = await gateway.proxy('/app', { headers: { Cookie, ...more } });
        assert.deepEqual([response.status, response.json.cookie], [200, expected], Cookie);
    }
    assert.equal(outcome(await gateway.proxy('/app?%6Awt=other', { headers })), 'credential_ambiguous');
    assert.equal(outcome(await gateway.proxy('/app?%6Awt=other')), 'token_malformed');
}));

test('a token in the query is masked in logs and spans, and is part of the cache key', (t) => {
    let exported = '';
    const collect = (req, res) => req.on('data', (chunk) => (exported += chunk)).on('end', () => res.end());
    let served = 0;
    const count = (req, res) => res.setHeader('Cache-Control', 'max-age=60').end(`${++served}`);
    return withUpstream(collect, (endpoint) => withUpstream(count, (upstream) => withGateway({ workers: 1, otlp: { endpoint }, proxy: { access_log: 'text' } }, async (gateway) => {
        const provider = await mockProvider(t);
        await addGuardedRoute(gateway, 'app', { jwt: { issuer: provider.url, audience: 'app', query: 'access_token', cookie: 'token' } }, upstream);
        await gateway.admin('PATCH', '/api/v1/route/app', { policies: { cache: { ttl: '1m' }, rewrite: { query: { remove: ['access_token'] } } } });
        const [read, write] = [provider.token({ scope: 'read' }), provider.token({ scope: 'write' })];
        const bodies = [];
        for (const token of [read, write, read]) bodies.push((await gateway.proxy(`/app?access_token=${token}`)).text);
        for (const token of [read, write, read]) bodies.push((await gateway.proxy('/app', { headers: { Cookie: `token=${token}` } })).text);
        assert.deepEqual(bodies, ['1', '2', '1', '3', '4', '3']);
        assert.equal((await gateway.proxy(`/app?access_token=${read}`, bearer(read))).status, 200);
        assert.equal(outcome(await gateway.proxy(`/app?access_token=${read}`, bearer(write))), 'credential_ambiguous');
        assert.equal(outcome(await gateway.proxy('/app?access_token=opaque-secret')), 'token_malformed');
        await gateway.proxy(`/unrouted?t=${read}&last`, { headers: { Referer: `https://app.example/?t=${read}` } });
        await gateway.logged('/unrouted?t=***&last');
        await until('the spans arrive', () => exported.includes('/unrouted'));
        await gateway.logged(/\/app\?access_token=\*\*\*/);
        for (const secret of [read.split('.')[2], write.split('.')[2], 'opaque-secret'])
            assert.ok(!gateway.log.includes(secret) && !exported.includes(secret), secret);
    })));
});

test('padded and x5c-only keys work, and each unusable key is logged', (t) => withGateway({}, async (gateway) => {
    const ca = new TestCa();
    t.after(() => rmSync(ca.dir, { recursive: true }));
    const [rsa, ec, weak] = ['rsa', 'ec', 'weak'].map((type) => ca.issue(['issuer'], { type }));
    const x5c = ({ cert }) => [new X509Certificate(cert).raw.toString('base64')];
    const jwk = createPublicKey(rsa.key).export({ format: 'jwk' });
    const standard = Buffer.from(jwk.n, 'base64url').toString('base64');
    const provider = await mockProvider(t);
    provider.keys = () => [200, { keys: [
        { ...jwk, kid: 'padded', n: `${jwk.n}==` }, { ...jwk, kid: 'standard', n: standard },
        { kty: 'RSA', kid: 'rsa', x5c: x5c(rsa) }, { kty: 'EC', kid: 'ec', x5c: x5c(ec) },
        { kty: 'RSA', kid: 'weak', x5c: x5c(weak) }, { kty: 'oct', kid: 'hmac', k: 'AA' }, { ...JWK, kid: 'alg', alg: 'RS256' },
        { ...jwk, kid: 'encryption', use: 'enc', alg: 'RSA-OAEP' },
    ] }];
    await addGuardedRoute(gateway, 'app', { jwt: { issuer: provider.url, audience: 'app' } }, await echoUpstream(t));
    for (const [kid, alg, { key }, expected] of [['padded', 'RS256', rsa, 200], ['standard', 'RS256', rsa, 200], ['rsa', 'RS256', rsa, 200], ['ec', 'ES256', ec, 200], ['weak', 'RS256', weak, 'token_invalid']])
        assert.equal(outcome(await gateway.proxy('/app', bearer(signed({ alg, kid }, { iss: provider.url, aud: 'app' }, key)))), expected, kid);
    for (const line of ['key 5 (kid "weak") is ignored: x5c', 'key 6 (kid "hmac") is ignored: kty', 'key 7 (kid "alg") is ignored: alg']) await gateway.logged(line);
    assert.doesNotMatch(gateway.log, /"encryption"/);
}));

test('keyClaim verifies a token with the key of a stored credential', (t) => withGateway({}, async (gateway) => {
    const pair = keyPair('ec', { namedCurve: 'P-256' });
    const publicKey = pair.publicKey.export({ type: 'spki', format: 'pem' });
    await gateway.put('collection', { name: 'callers', visibility: 'private' });
    await gateway.put('secret', { name: 'shared', data: 'one of the two secrets' });
    const store = (key, data) => gateway.put('document', { id: `jwt:${key}`, collection: 'callers', data });
    await store('hmac', { caller: 'ada', groups: ['gold'], algorithm: 'HS256', secret: 'shared' });
    await store('ec', { caller: 'bob', groups: ['gold'], algorithm: 'ES256', publicKey });
    await store('plain', { caller: 'eve', algorithm: 'HS256', secret: 'shared' });
    await store('broken', { algorithm: 'ES256', publicKey: 'none' });
    const auth = { credentials: 'callers', groups: ['gold'], jwt: { keyClaim: 'kid', audience: 'app', maxExpiresIn: '1h' }, headers: { 'X-Subject': 'token.sub' } };
    await addGuardedRoute(gateway, 'app', auth, await echoUpstream(t));
    const send = (kid, alg, key, claims) => gateway.proxy('/app', bearer(signed({ alg, kid }, { aud: 'app', sub: 'job', ...claims }, key)));
    const { json } = await send('hmac', 'HS256', 'one of the two secrets', { caller: 'root' });
    assert.deepEqual([json['x-dgate-caller'], json['x-subject']], ['ada', 'job']);
    assert.equal((await send('ec', 'ES256', pair.privateKey)).json['x-dgate-caller'], 'bob');
    assert.equal(outcome(await send('ec', 'HS256', publicKey)), 'token_invalid');
    assert.equal(outcome(await send('hmac', 'HS256', 'another')), 'token_invalid');
    assert.equal(outcome(await send('nobody', 'HS256', 'one of the two secrets')), 'token_invalid');
    assert.equal(outcome(await send('ec', 'ES256', pair.privateKey, { exp: inSeconds(7200) })), 'token_invalid');
    assert.equal(outcome(await send('plain', 'HS256', 'one of the two secrets', { groups: ['gold'] })), 'group_required');
    assert.equal(outcome(await send('broken', 'ES256', pair.privateKey)), 'signing_keys_unavailable');
    await gateway.logged('credential default/jwt:broken has no usable publicKey');
    const token = bearer(signed({ alg: 'ES256', kid: 'ec' }, { aud: 'app' }, pair.privateKey));
    assert.equal((await gateway.proxy('/app', token)).status, 200);
    await store('ec', { groups: ['gold'], algorithm: 'ES256', publicKey, expires: '2020-01-01' });
    assert.equal(outcome(await gateway.proxy('/app', token)), 'token_invalid');
}));

test('settings that cannot work are rejected when they are written', () => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.put('secret', { name: 'public', data: '-----BEGIN PUBLIC KEY-----\nQUJD\n-----END PUBLIC KEY-----\n' });
    await gateway.put('secret', { name: 'signer', data: 'a secret' });
    await gateway.put('service', { name: 's', urls: ['http://127.0.0.1:8888'] });
    const put = (auth) => gateway.admin('PUT', '/api/v1/route', { name: 'r', paths: ['/'], methods: ['GET'], service: 's', policies: { auth } });
    const jwt = (more) => ({ jwt: { issuer: 'https://id.example', audience: 'app', ...more } });
    const oidc = (more) => ({ login: { issuer: 'https://id.example', clientId: 'app', ...more } });
    const forward = (more) => ({ forward: { url: 'https://id.example', ...more } });
    for (const [auth, path] of [
        [jwt({ secret: 'public' }), 'jwt.secret'], [jwt({ issuer: null }), 'jwt.issuer'], [jwt({ audience: null, allowAnyAudience: false }), 'jwt.audience'],
        [jwt({ allowAnyAudience: true }), 'jwt.allowAnyAudience'], [jwt({ issuers: ['name'] }), 'jwt.issuers'], [jwt({ keyClaim: 'iss' }), 'jwt.keyClaim'],
        [jwt({ cookieOrigins: ['https://a.example'] }), 'jwt.cookieOrigins'], [jwt({ cookie: 't', cookieOrigins: ['*'] }), 'jwt.cookieOrigins[0]'],
        [jwt({ secretIsBase64: true }), 'jwt.secretIsBase64'], [jwt({ tlsCa: 'text' }), 'jwt.tlsCa'],
        [oidc({ authParams: { redirect_uri: 'x' } }), 'login.authParams.redirect_uri'], [oidc({ emailDomains: ['@a.example'] }), 'login.emailDomains[0]'],
        [oidc({ postLogoutRedirect: '//a.example' }), 'login.postLogoutRedirect'], [oidc({ internalUrl: 'keycloak:8080' }), 'login.internalUrl'],
        [oidc({ postLogoutRedirect: '/', providerLogoutUrl: 'https://id.example/out' }), 'login.postLogoutRedirect'],
        [forward({ groupSeparator: '|' }), 'forward.groupSeparator'], [forward({ signInParam: 'to' }), 'forward.signInParam'],
    ]) {
        const response = await put(auth);
        assert.equal(response.status, 400, path);
        assert.deepEqual(response.json.errors.map((problem) => problem.path), [`policies.auth.${path}`]);
    }
    // A stored reference only warns.
    assert.ok((await put(jwt({ secret: 'signer' }))).status < 300);
    await gateway.put('secret', { name: 'signer', data: '-----BEGIN CERTIFICATE-----' });
    const again = await put(jwt({ secret: 'signer', scopes: ['read'] }));
    assert.equal(again.status, 200);
    assert.match(again.json.warnings.join(), /public key/);
}));
