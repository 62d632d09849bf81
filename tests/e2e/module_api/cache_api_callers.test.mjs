// The Cache API shares no response to a credential without permission.
import assert from 'node:assert/strict';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { request, tlsPortOf, until, withGateway } from '../lib/gateway.mjs';
import { logIn, mockProvider } from '../lib/mock_provider.mjs';

// Stores during its request or after it. A request without a key gets the outcome.
const SOURCE = `import { getCache, setCache } from "dgate/storage";
const elsewhere = (r) => "https://other.test/" + new URL(r.url).search;
const KEYS = {
    request: (r) => r,
    copy: (r) => new Request(elsewhere(r), r),
    headers: (r) => new Request(elsewhere(r), { headers: new Headers(r.headers) }),
    rebuilt: (r) => new Request(elsewhere(r), { headers: Object.fromEntries(r.headers) }),
    url: (r) => r.url,
    hono: (r) => new URL("/.hono/cache?key=" + encodeURIComponent(r.url), r.url).href,
    foreign: (r) => new Request(elsewhere(r), { headers: { Accept: "text/plain" } }),
};
export default { async fetch(request, env, ctx) {
    const { id, key, when, ...headers } = Object.fromEntries(new URL(request.url).searchParams);
    if (key === undefined) {
        const { url, isOwn } = getCache(id) ?? {};
        return new Response(!url ? "" : await caches.default.match(url) ? "shared" : isOwn ? "own" : "none");
    }
    const made = KEYS[key](request.clone());
    const store = async () => {
        await caches.default.put(made, new Response("x", { headers: { "Cache-Control": "max-age=600", ...headers } }));
        setCache(id, { url: made.url ?? made, isOwn: !!(await caches.default.match(made)) });
    };
    if (when === "later") ctx.waitUntil(new Promise((done) => setTimeout(done, 5)).then(store));
    else await store();
    return new Response("ok");
} };`;

const ca = new TestCa();
const { certFile, keyFile } = ca.issue(['a.test']);

test('a response to a credential is shared only with permission', (t) => withGateway({ workers: 1, proxy: { tls: { port: 0, cert_file: certFile, key_file: keyFile } } }, async (gateway) => {
    const provider = await mockProvider(t);
    await gateway.module('cache', SOURCE);
    await gateway.module('who', 'export const authenticate = (ctx) => ({ id: ctx.request().headers.get("X-Name") });');
    await gateway.put('collection', { name: 'keys', visibility: 'private' });
    await gateway.put('domain', { name: 'mtls', patterns: ['a.test'], clientCa: ca.cert });
    await gateway.put('domain', { name: 'open', patterns: ['*'], priority: -1 });
    const auths = { open: undefined, key: { credentials: 'keys', key: {} }, jwt: { jwt: { issuer: provider.url, audience: 'app' } }, oidc: { oidc: { issuer: provider.url, clientId: 'app' } }, module: { module: { name: 'who' } }, forward: { forward: { url: provider.url } } };
    for (const [name, auth] of Object.entries(auths)) await gateway.put('route', { name, paths: [`/${name}`], modules: ['cache'], policies: { auth }, tags: ['accept:mtls_bypass'] });
    const tlsUrl = `https://127.0.0.1:${await tlsPortOf(gateway)}/open`;
    const at = (path, headers) => [gateway.proxyUrl + path, { headers }];
    // [a request of that user, the outcome with the client's headers, the outcome with only its URL]
    const kinds = {
        'an API key': [async (caller) => at('/key', { 'X-Api-Key': (await gateway.admin('POST', '/api/v1/credential', { collection: 'keys', caller })).json.data.key }), 'none', 'own'],
        'a JWT': [(sub) => at('/jwt', { Authorization: `Bearer ${provider.token({ sub })}` }), 'none', 'own'],
        'an OIDC session': [async (sub) => Object.assign(provider.claims, { sub }) && at('/oidc', (await logIn(gateway, '/oidc')).headers), 'own', 'own'],
        'an auth module': [(name) => at('/module', { 'X-Name': name }), 'own', 'own'],
        'forward auth without a name': [(name) => at('/forward', { 'X-Name': name }), 'none', 'none'],
        'a client certificate': [(name) => [tlsUrl, { ...ca.issue([name]), ca: ca.cert, servername: 'a.test', headers: { Host: 'a.test' } }], 'own', 'own'],
        "the upstream's token": [(name) => at('/open', { 'Private-Token': name }), 'none', 'shared'],
        "the upstream's cookie": [(name) => at('/open', { Cookie: `sid=${name}` }), 'none', 'shared'],
        'no credential': [() => at('/open'), 'shared', 'shared'],
    };
    const get = async ([url, options], query) => (await request(`${url}?${new URLSearchParams(query)}`, options)).text;
    let id = 0;
    async function outcome(first, second, query) {
        assert.equal(await get(first, { id: ++id, key: 'request', ...query }), 'ok');
        const seen = await until('the module has tried to store', () => get(second, { id }));
        assert.equal(await get(at('/open'), { id }), seen, 'an anonymous client');
        return seen;
    }
    for (const [name, [as, withHeaders, withUrl]] of Object.entries(kinds)) {
        await t.test(name, async () => {
            const [ada, bob] = [await as('ada'), await as('bob')];
            const expected = { request: withHeaders, copy: withHeaders, headers: withHeaders, rebuilt: withHeaders, url: withUrl, hono: withUrl, foreign: 'shared' };
            for (const when of ['now', 'later'])
                for (const key of Object.keys(expected)) assert.equal(await outcome(ada, bob, { key, when }), expected[key], `${key} ${when}`);
            assert.equal(await outcome(ada, bob, { 'Cache-Control': 'public, max-age=600' }), 'shared');
        });
    }
    assert.equal(await outcome(at('/open', { Cookie: 'sid=1' }), at('/open'), { Vary: 'Accept, cookie' }), 'own');
}));
