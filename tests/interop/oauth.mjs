// make interop: dgate:introspection and dgate:upstream-auth with oidc-provider, also when it is slow, down or wrong.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import test, { after, afterEach } from 'node:test';
import Provider, { errors } from 'oidc-provider';
import { Gateway, request, until } from '../e2e/lib/gateway.mjs';

const EXCHANGE = 'urn:ietf:params:oauth:grant-type:token-exchange';
const ACCESS_TOKEN = 'urn:ietf:params:oauth:token-type:access_token';
const SECRET = 'a secret: with % and +';
const [SHOP, BILLING] = ['https://shop.test', 'https://billing.test'];

async function listen(respond) {
    const server = http.createServer(respond).listen(0, '127.0.0.1').unref();
    await once(server, 'listening');
    return `http://127.0.0.1:${server.address().port}`;
}

let calls = 0;
let intercept = null; // takes the provider's place
const issuer = await listen((req, res) => {
    calls++;
    (intercept ?? callback)(req, res);
});
const client = (id, more) => ({ client_id: id, client_secret: SECRET, redirect_uris: [], response_types: [], grant_types: ['client_credentials', EXCHANGE], ...more });
const server = (audience) => ({ audience, scope: 'read write', accessTokenFormat: 'opaque' });
const provider = new Provider(issuer, {
    clients: [client('gateway'), client('poster', { token_endpoint_auth_method: 'client_secret_post' }), client('app')],
    features: {
        clientCredentials: { enabled: true },
        devInteractions: { enabled: false },
        introspection: { enabled: true, allowedPolicy: () => true },
        resourceIndicators: { enabled: true, getResourceServerInfo: (ctx, resource) => server(resource) },
    },
    ttl: { AccessToken: 600, ClientCredentials: 600, Grant: 600, RefreshToken: 600 },
});

async function issue(accountId, { audience = SHOP, type = 'AccessToken', ...more } = {}) {
    const grantId = await new provider.Grant({ accountId, clientId: 'app' }).save();
    const token = new provider[type]({ accountId, grantId, client: await provider.Client.find('app'), scope: 'read', ...more });
    if (type === 'AccessToken') token.resourceServer = new provider.ResourceServer(audience, server(audience));
    return token.save();
}

// oidc-provider leaves the decisions of a token exchange to its user.
provider.registerGrantType(EXCHANGE, async (ctx, next) => {
    const { subject_token: value, subject_token_type: type, audience } = ctx.oidc.params;
    const subject = type === ACCESS_TOKEN && await provider.AccessToken.find(value);
    if (!subject) throw new errors.InvalidRequest(`unknown token ${value}`);
    ctx.body = { access_token: await issue(subject.accountId, { audience }), issued_token_type: ACCESS_TOKEN, token_type: 'Bearer', expires_in: 600 };
    await next();
}, ['subject_token', 'subject_token_type', 'requested_token_type', 'audience']);
const callback = provider.callback();

const find = async (value) => await provider.AccessToken.find(value) ?? provider.ClientCredentials.find(value);
const revoke = async (value) => (await find(value)).destroy();
const echo = await listen((req, res) => res.end(JSON.stringify(req.headers)));
// It accepts only the provider's tokens for it.
const billing = await listen(async (req, res) => {
    const value = req.headers.authorization?.slice('Bearer '.length);
    const token = await find(value);
    res.writeHead(token?.aud === BILLING ? 200 : 401).end(JSON.stringify({ value, owner: token?.accountId ?? token?.clientId, scope: token?.scope }));
});

// One slot, so that the second client that disconnects ends its request, and its call, at once.
const gateway = await new Gateway({ workers: 1, limits: { module_wait_until: 1 } }).start();
after(() => gateway.remove());
afterEach(() => (intercept = null));
await gateway.put('secret', { name: 'client', data: SECRET });
await gateway.put('service', { name: 'echo', urls: [echo] });
await gateway.put('service', { name: 'billing', urls: [billing] });

const login = { clientId: 'gateway', clientSecret: 'client' };
const introspection = (more) => ({ auth: { module: { name: 'dgate:introspection', options: { url: `${issuer}/token/introspection`, ...login, audience: SHOP, ...more } } } });
const upstreamAuth = (more) => ({ upstreamModifier: { name: 'dgate:upstream-auth', options: { service: 'billing', tokenUrl: `${issuer}/token`, ...login, ...more } } });
const credentials = (more) => upstreamAuth({ type: 'client_credentials', resource: BILLING, scopes: ['read'], ...more });
const exchange = (more) => upstreamAuth({ type: 'token_exchange', audience: BILLING, ...more });
const MODULES = {
    introspection: { policies: introspection, url: 'url', failure: 'auth_module_failed' },
    client_credentials: { policies: credentials, url: 'tokenUrl', failure: 'upstream_modifier_failed' },
    token_exchange: { policies: exchange, url: 'tokenUrl', failure: 'upstream_modifier_failed' },
};

let serial = 0;
const headersOf = (token) => (token ? { Authorization: `Bearer ${token}` } : {});

// Returns a function that sends a token to a new route.
async function routeWith(policies, more) {
    const name = `r${serial++}`;
    await gateway.put('route', { name, paths: [`/${name}`], service: policies.upstreamModifier ? 'billing' : 'echo', policies, ...more });
    return Object.assign((token) => gateway.proxy(`/${name}`, { headers: headersOf(token), agent: false }), { path: `/${name}` });
}

const unshared = () => ({ cacheSeconds: 100 + serial }); // other options, other tokens
const outcome = ({ status, json }) => (status === 200 ? 200 : `${status} ${json.code}`);

// Holds the provider's calls.
function hold() {
    const held = [];
    intercept = (req, res) => held.push(() => callback(req, res));
    return Object.assign(held, { release() {
        intercept = null;
        for (const resume of held) resume();
    } });
}

// Returns once the worker has the request: it serves connections in order.
async function open(path, token) {
    const outgoing = http.get(gateway.proxyUrl + path, { headers: headersOf(token), agent: false });
    const status = once(outgoing, 'response').then(([response]) => response.resume().statusCode, () => 'closed');
    await once(outgoing, 'finish');
    await request(`${gateway.proxyUrl}/none`, { agent: false });
    return { status, close: () => outgoing.destroy() };
}

test('introspection admits only active access tokens with the audience and scopes', async () => {
    const send = await routeWith(introspection({ scopes: ['read'] }));
    assert.equal((await send(await issue('ada'))).json['x-dgate-caller'], 'ada');
    assert.equal(outcome(await send(await issue('ada', { audience: BILLING }))), '401 token_wrong_audience');
    assert.equal(outcome(await send('invented')), '401 token_inactive');
    assert.equal(outcome(await send(await issue('ada', { jkt: 'key' }))), '401 token_type_unsupported');
    const lacking = await send(await issue('ada', { scope: 'write' }));
    assert.deepEqual([outcome(lacking), lacking.headers['www-authenticate']], ['403 scope_required', 'Bearer error="insufficient_scope", scope="read"']);
    const missing = await send();
    assert.deepEqual([outcome(missing), missing.headers['www-authenticate']?.split(' ')[0]], ['401 credential_required', 'Bearer']);

    const any = await routeWith(introspection({ audience: undefined, allowAnyAudience: true, clientId: 'poster', clientAuthentication: 'client_secret_post' }));
    assert.equal(outcome(await any(await issue('ada', { audience: BILLING }))), 200);
    assert.equal(outcome(await any(await issue('ada', { type: 'RefreshToken' }))), '401 token_type_unsupported');
});

test('introspection notices a revocation after cacheSeconds, and an expiry before', async () => {
    const [brief, long] = [await routeWith(introspection({ cacheSeconds: 1 })), await routeWith(introspection({ cacheSeconds: 3600 }))];
    const [revoked, expiring] = [await issue('ada'), await issue('ada', { expiresIn: 4 })];
    assert.deepEqual([await long(expiring), await brief(revoked), await long(revoked)].map(outcome), [200, 200, 200]);
    await revoke(revoked);
    await until('the revoked token is rejected', async () => outcome(await brief(revoked)) === '401 token_inactive');
    await until('the expired token is rejected', async () => outcome(await long(expiring)) === '401 token_inactive');
    assert.equal(outcome(await long(revoked)), 200);
});

test('routes share a result, but check their own audience; callers have their own limits', async () => {
    const [shop, other] = [await routeWith(introspection(), { rateWindows: ['1/1h'], limitBy: 'caller' }), await routeWith(introspection({ audience: BILLING }))];
    const [token, before] = [await issue('ada'), calls];
    assert.deepEqual([outcome(await shop(token)), outcome(await other(token)), calls - before], [200, '401 token_wrong_audience', 1]);
    assert.deepEqual([(await shop(await issue('ada'))).status, (await shop(await issue('bob'))).status], [429, 200]);
});

test('client credentials: a revoked token is replaced, and a rotated secret applies', async () => {
    await gateway.put('secret', { name: 'rotating', data: 'outdated' });
    const send = await routeWith(credentials({ clientSecret: 'rotating' }), { retryOn: [401] });
    assert.equal(outcome(await send()), '503 upstream_modifier_failed');
    await gateway.put('secret', { name: 'rotating', data: SECRET });
    const first = (await send('own')).json;
    assert.deepEqual([first.owner, first.scope], ['gateway', 'read']);
    assert.equal((await send()).json.value, first.value);
    await revoke(first.value);
    assert.equal(outcome(await send()), 200);
    await gateway.put('secret', { name: 'rotating', data: 'wrong' });
    await until('the token of the old secret is dropped', async () => outcome(await send()) === '503 upstream_modifier_failed');
    assert.equal((await (await routeWith(credentials({ clientId: 'poster', clientAuthentication: 'client_secret_post' })))()).json.owner, 'poster');
});

test('token exchange after introspection: each user has a token of their own', async () => {
    const send = await routeWith({ ...introspection(), ...exchange() });
    const tokens = [await issue('ada'), await issue('bob')];
    const first = (await Promise.all(tokens.map(send))).map(({ json }) => json);
    assert.deepEqual(first.map(({ owner }) => owner), ['ada', 'bob']);
    assert.deepEqual((await Promise.all(tokens.map(send))).map(({ json }) => json), first);
    assert.equal(outcome(await (await routeWith(exchange()))('invented-subject')), '401 subject_token_rejected');
    await until('the reason is logged without the token', () => gateway.log.includes('unknown token ***'));
});

test('no other service, mirror or server gets the credential', async () => {
    let mirrored;
    await gateway.put('service', { name: 'mirror', urls: [await listen((req, res) => res.end('', () => (mirrored = req.headers)))] });
    assert.equal(outcome(await (await routeWith({ ...credentials(), mirror: { service: 'mirror' } }))()), 200);
    await until('the mirror gets the request', () => mirrored !== undefined);
    assert.equal(mirrored.authorization, undefined);
    await gateway.put('module', { name: 'elsewhere', payloadRaw: `export const fetchUpstream = () => "${echo}";` });
    for (const more of [{ service: 'echo' }, { modules: ['elsewhere'] }]) {
        const { json } = await (await routeWith(credentials(), more))();
        assert.deepEqual([typeof json.host, json.authorization], ['string', undefined]);
    }
});

for (const [kind, { policies, url, failure }] of Object.entries(MODULES)) {
    test(`${kind}: a hundred concurrent requests on two routes cause one call`, async () => {
        const options = policies(unshared());
        const [routes, token, held, before] = [[await routeWith(options), await routeWith(options)], await issue('ada'), hold(), calls];
        const clients = await Promise.all(Array.from({ length: 100 }, (_, i) => open(routes[i % 2].path, token)));
        held.release();
        assert.deepEqual([...new Set(await Promise.all(clients.map(({ status }) => status)))], [200]);
        assert.equal(calls - before, 1);
    });

    for (const isSlotTaken of [false, true])
        test(`${kind}: the client that began a call disconnects${isSlotTaken ? ', which ends the call' : ''}`, async () => {
            const [{ path }, token, held] = [await routeWith(policies(unshared())), await issue('ada'), hold()];
            const first = await open(path, token);
            await until('the provider is called', () => held.length === 1);
            const [second, third, ...others] = [await open(path, token), await open(path, token), await open(path, token), await open(path, token)];
            for (const leaving of isSlotTaken ? [second, third, first] : [first]) {
                leaving.close();
                await request(`${gateway.proxyUrl}/none`, { agent: false });
            }
            if (isSlotTaken) await until('another request takes over', () => held.length > 1);
            held.release();
            assert.deepEqual(await Promise.all(others.map(({ status }) => status)), [200, 200]);
        });

    test(`${kind}: a provider that is slow, down or wrong gives 503 and a reason`, async () => {
        const [send, token] = [await routeWith(policies({ ...unshared(), timeoutSeconds: 1 })), await issue('ada')];
        const FAULTS = [
            [() => {}, 'did not respond within 1 s'],
            [(req, res) => res.write('{'), 'did not respond within 1 s'],
            [(req) => req.socket.destroy(), 'failed: '],
            [(req, res) => res.writeHead(500).end(), 'responded with 500'],
            [(req, res) => res.writeHead(307, { Location: echo }).end(), 'responded with 307'],
            [(req, res) => res.end('<html>'), kind === 'introspection' ? 'did not respond with JSON' : 'responded without a valid'],
            [(req, res) => res.end(' '.repeat(9 << 20)), 'failed: '],
        ];
        const expectFailure = async (sendOne, reason) => {
            const logged = gateway.log.length;
            assert.equal(outcome(await sendOne(token)), `503 ${failure}`, reason);
            await until(`the log says "${reason}"`, () => gateway.log.includes(reason, logged));
        };
        for (const [fault, reason] of FAULTS) {
            intercept = fault;
            await expectFailure(await routeWith(policies({ ...unshared(), timeoutSeconds: 1 })), reason);
        }
        await expectFailure(send, 'failed: ');
        intercept = null;
        assert.equal(outcome(await send(token)), 200);
        await expectFailure(await routeWith(policies({ clientId: 'unknown' })), 'responded with 401');
        await expectFailure(await routeWith(policies({ [url]: `${issuer}/wrong` })), 'responded with 404');
        assert.ok(!gateway.log.includes(token) && !gateway.log.includes(SECRET));
    });
}
