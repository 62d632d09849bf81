// Each recipe of the manual, against a mock with the issuer, claims and conditions that the provider documents.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withGateway, withUpstream } from '../lib/gateway.mjs';
import { echoUpstream, logIn, mockProvider, signToken } from '../lib/mock_provider.mjs';
import { applyRecipe, RECIPES } from '../lib/recipes.mjs';

const staff = ['staff'];
const offline = (query) => query.scope.includes('offline_access');

// origin and path form the issuer. id and access are token claims. refreshes tells if an authorization request gets a refresh token.
const PROVIDERS = {
    Keycloak: { origin: 'https://id.example', path: '/realms/shop', id: { groups: staff }, access: { aud: 'account', azp: 'app', realm_access: { roles: staff } }, refreshes: () => true },
    'Entra ID': { origin: 'https://login.microsoftonline.com', path: '/TENANT-ID/v2.0', id: { roles: staff }, access: { roles: staff }, refreshes: offline },
    Google: {
        origin: 'https://accounts.google.com', path: '', id: { groups: staff, email: 'ada@example.com', email_verified: true }, logout: /^\/goodbye$/,
        refreshes: (query) => !offline(query) && query.access_type === 'offline' && query.prompt === 'consent',
    },
    Auth0: {
        origin: 'https://TENANT.auth0.com', path: '/', id: { 'https://app.example/roles': staff }, access: { aud: ['https://api.example', 'userinfo'], permissions: staff },
        refreshes: (query) => offline(query) && query.audience === 'https://api.example',
    },
    Cognito: {
        origin: 'https://cognito-idp.REGION.amazonaws.com', path: '/POOL-ID', id: { 'cognito:groups': staff }, access: { aud: undefined, client_id: 'app', 'cognito:groups': staff },
        refreshes: (query) => !offline(query), logout: /\/logout\?client_id=app&logout_uri=[^&]+$/,
    },
    Dex: { origin: 'https://id.example', path: '/dex', id: { groups: staff }, access: { groups: staff }, refreshes: (query) => offline(query) && query.scope.includes('groups'), logout: /^\/goodbye$/ },
    Authentik: { origin: 'https://id.example', path: '/application/o/SLUG/', id: { groups: staff }, access: { groups: staff }, refreshes: offline },
};

async function issuerAt(t, path) {
    const provider = await mockProvider(t);
    provider.metadata = { issuer: provider.url + path };
    provider.claims = { iss: provider.url + path };
    return provider;
}

test('the recipes log in, accept access tokens and log out', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const upstream = await echoUpstream(t);
    const groupsOf = async (options) => (await gateway.proxy('/app', options)).json['x-dgate-caller-groups'];
    const bearer = (claims) => ({ headers: { Authorization: `Bearer ${signToken(claims)}` } });
    const page = { Accept: 'text/html' };
    const version1 = await issuerAt(t, '/TENANT-ID/');
    assert.deepEqual(Object.keys(RECIPES), [...Object.keys(PROVIDERS), 'Authentik as an auth service']);
    for (const [name, { origin, path, id, access, refreshes, logout }] of Object.entries(PROVIDERS)) {
        const provider = await issuerAt(t, path);
        const { iss } = provider.claims;
        if (logout === undefined) provider.metadata.end_session_endpoint = `${provider.url}/end`;
        Object.assign(provider.claims, id);
        await applyRecipe(gateway, name, upstream, { [origin]: provider.url, 'https://sts.windows.net': version1.url });
        const redirect = await gateway.proxy('/app', { headers: page });
        assert.ok(refreshes(Object.fromEntries(new URL(redirect.headers.location).searchParams)), name);
        assert.ok(provider.paths.includes(`${path.replace(/\/$/, '')}/.well-known/openid-configuration`), name);
        const session = await logIn(gateway, '/app', page);
        assert.equal(await groupsOf(session), 'staff', name);
        if (access !== undefined) {
            assert.equal(await groupsOf(bearer({ iss, ...access })), 'staff', name);
            assert.equal((await gateway.proxy('/app', bearer({ iss, aud: 'other', azp: 'other', client_id: 'other' }))).json.code, 'token_wrong_audience', name);
        }
        if (name === 'Entra ID') assert.equal(await groupsOf(bearer({ ...version1.claims, aud: 'api://app', roles: staff })), 'staff');
        assert.match((await gateway.proxy('/_logout', session)).headers.location, logout ?? /\/end\?client_id=app&id_token_hint=/, name);
    }
    const outpost = (req, res) => res.writeHead(200, { 'X-authentik-username': 'ada', 'X-authentik-groups': 'authentik Admins|staff' }).end();
    await withUpstream(outpost, async (url) => {
        await applyRecipe(gateway, 'Authentik as an auth service', upstream, { 'http://authentik:9000': url });
        assert.equal(await groupsOf(), 'authentik Admins,staff');
    });
}));
