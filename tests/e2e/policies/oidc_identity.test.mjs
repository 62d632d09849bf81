// What auth.jwt and auth.login accept as an identity: groups, unverified emails, and the checks of RFC 9207 and RFC 9700.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { TestCa } from '../lib/certificates.mjs';
import { withGateway } from '../lib/gateway.mjs';
import { addGuardedRoute, beginLogin, echoUpstream, logIn, mockProvider } from '../lib/mock_provider.mjs';

const both = (provider, more) => ({ jwt: { issuer: provider.url, audience: 'app', ...more }, login: { issuer: provider.url, clientId: 'app', ...more } });
const bearer = (token) => ({ headers: { Authorization: `Bearer ${token}` } });

test('a groups claim that is one string is one group', (t) => withGateway({}, async (gateway) => {
    const provider = await mockProvider(t);
    const upstream = await echoUpstream(t);
    await addGuardedRoute(gateway, 'admins', { ...both(provider), groups: ['Admins'] }, upstream);
    await addGuardedRoute(gateway, 'printers', { ...both(provider), groups: ['Printer Admins'] }, upstream);
    await addGuardedRoute(gateway, 'scp', { ...both(provider, { groups: 'scp' }), groups: ['write'] }, upstream);
    provider.claims = { groups: 'Printer Admins', scp: 'read write' };
    for (const credential of [bearer(provider.token()), await logIn(gateway, '/admins')]) {
        assert.equal((await gateway.proxy('/admins', credential)).status, 403);
        assert.equal((await gateway.proxy('/printers', credential)).json['x-dgate-caller-groups'], 'Printer Admins');
        assert.equal((await gateway.proxy('/scp', credential)).json['x-dgate-caller-groups'], 'read,write');
    }
    // An upstream would trim these, or split them.
    const odd = provider.token({ groups: ['Printer Admins', ' Admins', 'x,Admins', 'x%2C', 'last'] });
    assert.equal((await gateway.proxy('/printers', bearer(odd))).json['x-dgate-caller-groups'], 'Printer Admins,%20Admins,x%2CAdmins,x%252C,last');
}));

test('an unverified email is withheld unless the policy allows it', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const provider = await mockProvider(t);
    const auth = { ...both(provider), headers: { 'X-User': 'email' } };
    await addGuardedRoute(gateway, 'app', auth, await echoUpstream(t));
    await gateway.module('claims', 'export const requestModifier = (ctx) => ctx.request().headers.set("X-Module", String(ctx.caller().claims.email));');
    await gateway.admin('PATCH', '/api/v1/route/app', { modules: ['claims'], policies: { headers: { request: { set: { 'X-Template': '{claims.email}' } } } } });
    const identityOf = async ({ headers }) => {
        const { json } = await gateway.proxy('/app', { headers: { ...headers, 'X-User': 'forged' } });
        return [json['x-dgate-caller'], json['x-user'], json['x-template'], json['x-module']];
    };
    const email = 'boss@example.org';
    const passed = ['ada', email, email, email];
    const withheld = ['ada', undefined, undefined, 'undefined'];
    for (const [flag, expected] of [[true, passed], ['true', passed], [undefined, passed], [false, withheld], ['false', withheld]])
        assert.deepEqual(await identityOf(bearer(provider.token({ email, email_verified: flag }))), expected, `${flag}`);
    const rows = [
        // ID token, userinfo
        [{ email, email_verified: true }, {}, passed],
        [{ email, email_verified: true }, { email: 'new@example.org', email_verified: false }, passed],
        [{ email, email_verified: false }, { email, email_verified: true }, withheld],
        [{ email, email_verified: true }, { email, email_verified: false }, withheld],
        [{ email_verified: true }, { email, email_verified: false }, withheld],
        [{ email }, { email_verified: 'false' }, withheld],
        [{}, { email, email_verified: false }, withheld],
    ];
    let session;
    for (const [claims, userinfo, expected] of rows) {
        provider.claims = claims;
        provider.userinfo = () => [200, { sub: 'ada', ...userinfo }];
        session = await logIn(gateway, '/app');
        assert.deepEqual(await identityOf(session), expected, JSON.stringify([claims, userinfo]));
    }
    await gateway.logged('email claim withheld because email_verified is false: namespace default, subject ada');
    assert.equal(gateway.log.match(/claim withheld/g).length, 1);
    // The policy decides at each request, so it covers stored sessions too.
    for (const allowUnverifiedEmail of [true, false]) {
        await gateway.admin('PATCH', '/api/v1/route/app', { policies: { auth: { allowUnverifiedEmail } } });
        assert.deepEqual(await identityOf(session), allowUnverifiedEmail ? passed : withheld);
    }
    const useless = await gateway.admin('PUT', '/api/v1/namespace', { name: 'n', policies: { auth: { forward: { url: provider.url }, allowUnverifiedEmail: true } } });
    assertError(useless, invalid('policies.auth.allowUnverifiedEmail', 'invalid_value', 'jwt', 'oidc'));
}));

test('the authorization response names its issuer (RFC 9207)', (t) => withGateway({}, async (gateway) => {
    const [modern, legacy] = [await mockProvider(t), await mockProvider(t)];
    const upstream = await echoUpstream(t);
    modern.metadata = { authorization_response_iss_parameter_supported: true };
    await addGuardedRoute(gateway, 'modern', both(modern), upstream);
    await addGuardedRoute(gateway, 'legacy', both(legacy), upstream);
    const iss = `&iss=${encodeURIComponent(modern.url)}`;
    const finish = await beginLogin(gateway, '/modern');
    const rows = [
        [(query) => query, 'iss '],
        [(query) => `${query.replace('code=', 'error=')}&iss=${legacy.url}`, 'issuer'],
        [(query) => `${query}&iss=`, 'issuer'],
        [(query) => `${query}${iss}%2F`, 'issuer'],
        [(query) => `${query}${iss}&iss=${legacy.url}`, 'repeats'],
        [(query) => `${query}${iss}&code=other`, 'repeats'],
    ];
    for (const [change, text] of rows) {
        const response = await finish(change);
        assert.equal(response.status, 400);
        assertError(response, coded('login_response_invalid', text));
    }
    assert.equal(modern.codes, 0);
    assert.equal((await finish((query) => query + iss)).headers.location, '/modern');
    const finishLegacy = await beginLogin(gateway, '/legacy');
    assert.equal((await finishLegacy((query) => query + iss)).status, 400);
    assert.equal((await finishLegacy()).headers.location, '/legacy');
    await gateway.logged(`login at ${legacy.url} in namespace default is open to mix-up attacks`);
    assert.equal(gateway.log.match(/mix-up/g).length, 1);
}));

test('an https issuer is never left for http, and its endpoints are URLs', async (t) => {
    const ca = new TestCa();
    t.after(() => rmSync(ca.dir, { recursive: true }));
    const certificate = ca.issue(['127.0.0.1']);
    await withGateway({}, async (gateway) => {
        const plain = await mockProvider(t);
        const upstream = await echoUpstream(t);
        const rows = [
            [{}, 302],
            [{ metadata: { jwks_uri: `${plain.url}/keys` } }, 503, 'jwks_uri must be a URL, and https if the issuer is'],
            [{ keys: () => [302, '', { Location: `${plain.url}/keys` }] }, 503, 'a redirect from https to http is not allowed'],
            [{ metadata: { token_endpoint: `${plain.url}/token` } }, 503, 'token_endpoint is ignored'],
            [{ metadata: { authorization_endpoint: 'https://127.0.0.1/\r\nSet-Cookie: a=b' } }, 503, 'authorization_endpoint is ignored'],
        ];
        for (const [i, [changes, status, line]] of rows.entries()) {
            const provider = Object.assign(await mockProvider(t, certificate), changes);
            await addGuardedRoute(gateway, `r${i}`, both(provider), upstream);
            assert.equal((await gateway.proxy(`/r${i}`, { headers: { Accept: 'text/html' } })).status, status, line);
            if (line) await gateway.logged(line);
        }
        assert.deepEqual(plain.paths, []);
    }, { env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem') } });
});
