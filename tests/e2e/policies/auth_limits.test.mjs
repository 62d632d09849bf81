// Limits of authentication: response sizes, work per token, and the shares of namespaces.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import test from 'node:test';
import { gzipSync } from 'node:zlib';
import { until, withGateway } from '../lib/gateway.mjs';
import { keyPair } from '../lib/key_pair.mjs';
import { addGuardedRoute, beginLogin, echoUpstream, JWK, logIn, mockProvider, signToken } from '../lib/mock_provider.mjs';

const MIB = 2 ** 20;
const bearer = (token, headers) => ({ headers: { Authorization: `Bearer ${token}`, ...headers } });
const jwtAt = (provider, path) => ({ jwt: { issuer: provider.url, audience: 'app', jwks: provider.url + path } });
const loginAt = (provider) => ({ login: { issuer: provider.url, clientId: 'app' } });
const padded = (value, bytes) => JSON.stringify(value).padEnd(bytes);
const number = (bytes) => Buffer.concat([Buffer.of(0xff), randomBytes(bytes - 2), Buffer.of(1)]).toString('base64url');
const rsaKey = (bytes, e = 'AQAB') => ({ kty: 'RSA', n: number(bytes), e });
const A = { Host: 'a.test' };
const B = { Host: 'b.test' };

// Routes /r0, /r1, ... of namespace a, each with a JWKS URL of its own.
async function addIssuers(gateway, provider, count, upstream) {
    await addGuardedRoute(gateway, 'shared', jwtAt(provider, '/keys'), upstream, 'a');
    const routes = Array.from({ length: count }, (_, i) => ({ name: `r${i}`, namespace: 'a', paths: [`/r${i}`], methods: ['GET'], service: 'echo', policies: { auth: jwtAt(provider, `/keys/${i}`) } }));
    const applied = await gateway.admin('POST', '/api/v1/apply', { set: 'issuers', routes });
    assert.ok(applied.status < 300, applied.text);
    return routes.map((route) => route.paths[0]);
}

test('a response over 1 MiB fails at once, with a log line', (t) => withGateway({}, async (gateway) => {
    const upstream = await echoUpstream(t);
    const provider = await mockProvider(t);
    const set = { keys: [JWK] };
    const rows = [
        [[200, padded(set, MIB)], 200],
        [[200, padded(set, MIB + 1)], 503],
        [[200, padded(set, MIB + 1), { 'Content-Length': MIB + 1 }], 503],
        [[200, gzipSync(padded(set, MIB)), { 'Content-Encoding': 'gzip' }], 200],
        [[200, gzipSync(padded(set, 8 * MIB)), { 'Content-Encoding': 'gzip' }], 503],
    ];
    for (const [i, [response, status]] of rows.entries()) {
        const from = gateway.log.length;
        provider.keys = () => response;
        await addGuardedRoute(gateway, `r${i}`, jwtAt(provider, `/keys/${i}`), upstream);
        assert.equal((await gateway.proxy(`/r${i}`, bearer(provider.token()))).status, status, `row ${i}`);
        if (status === 503) await until(`row ${i} is logged`, () => gateway.log.includes(`JWKS of ${provider.url}: the response is too large`, from));
    }
    for (const endpoint of ['discovery', 'code', 'userinfo']) {
        const large = await mockProvider(t);
        large[endpoint] = () => [200, padded({}, MIB + 1)];
        await addGuardedRoute(gateway, endpoint, loginAt(large), upstream);
        const response = endpoint === 'discovery' ? await gateway.proxy('/discovery', { headers: { Accept: 'text/html' } }) : await (await beginLogin(gateway, `/${endpoint}`))();
        assert.equal(response.status, endpoint === 'userinfo' ? 302 : 503);
        await gateway.logged(new RegExp(`${large.url}\\b.*the response is too large`));
    }
    await addGuardedRoute(gateway, 'forward', { forward: { url: `${provider.url}/keys`, timeout: '60s' } }, upstream);
    for (const [bytes, status] of [[MIB, 403], [MIB + 1, 503]]) {
        provider.keys = () => [403, padded({}, bytes)];
        assert.equal((await gateway.proxy('/forward')).status, status);
    }
}));

test('a token is tried against 8 keys at most, and oversized RSA keys are ignored', (t) => withGateway({}, async (gateway) => {
    const upstream = await echoUpstream(t);
    const provider = await mockProvider(t);
    const other = keyPair('ec', { namedCurve: 'P-256' }).publicKey.export({ format: 'jwk' });
    const status = async (name, keys, header) => {
        provider.keys = () => [200, { keys }];
        await addGuardedRoute(gateway, name, jwtAt(provider, `/keys/${name}`), upstream);
        return (await gateway.proxy(`/${name}`, bearer(signToken({ iss: provider.url }, header)))).status;
    };
    assert.equal(await status('eighth', [...Array(20).fill(rsaKey(256)), ...Array(7).fill(other), JWK], {}), 200);
    assert.equal(await status('ninth', [...Array(8).fill(other), JWK], {}), 401);
    assert.equal(await status('named', [...Array(200).fill(other), JWK], { kid: 'one' }), 200);
    assert.equal(await status('same-kid', [...Array(8).fill({ ...other, kid: 'one' }), JWK], { kid: 'one' }), 401);
    assert.equal(await status('rsa', [rsaKey(1024, number(8)), rsaKey(1025), rsaKey(256, number(9)), JWK], {}), 200);
    await gateway.logged(`JWKS of ${provider.url}: 2 ignored`);
}));

test("the JWKS cache evicts, and never another namespace's keys", (t) => withGateway({ workers: 1 }, async (gateway) => {
    const upstream = await echoUpstream(t);
    const provider = await mockProvider(t);
    await addGuardedRoute(gateway, 'shared', jwtAt(provider, '/keys'), upstream, 'b');
    await addGuardedRoute(gateway, 'new', jwtAt(provider, '/keys/new'), upstream, 'b');
    const paths = await addIssuers(gateway, provider, 40, upstream);
    let n = 0;
    const status = async (path, host) => (await gateway.proxy(path, bearer(provider.token({ n: n++ }), host))).status;
    assert.deepEqual([await status('/shared', B), await status('/shared', A)], [200, 200]);
    const large = JSON.stringify({ keys: [JWK, { ...JWK, kid: 'x'.repeat(MIB - 1000) }] });
    provider.keys = () => [200, large];
    for (const path of paths) assert.equal(await status(path, A), 200);
    await gateway.logged('the JWKS cache is full: evicting the oldest of namespace a');
    provider.paths = [];
    assert.deepEqual([await status('/shared', A), await status('/shared', B), await status('/new', B), await status('/r0', A)], [200, 200, 200, 200]);
    assert.deepEqual(provider.paths, ['/keys/new', '/keys/0']);
}));

test('silent issuers and token endpoints of one namespace leave slots for the others', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const upstream = await echoUpstream(t);
    const [silent, healthy] = [await mockProvider(t), await mockProvider(t)];
    await addGuardedRoute(gateway, 'app', loginAt(silent), upstream, 'a');
    await addGuardedRoute(gateway, 'app', loginAt(healthy), upstream, 'b');
    const paths = await addIssuers(gateway, silent, 130, upstream);
    const finish = await beginLogin(gateway, '/app', A);
    let recover;
    const recovery = new Promise((done) => (recover = done));
    silent.keys = silent.code = () => recovery;
    const rejected = [];
    const requests = [...paths.map((path) => gateway.proxy(path, bearer(silent.token(), A))), ...paths.map(() => finish())]
        .map(async (response) => rejected.push((await response).json.code));
    await until('the requests past the share are rejected', () => rejected.length === 4);
    assert.deepEqual([...new Set(rejected)].sort(), ['auth_busy', 'signing_keys_unavailable']);
    await gateway.logged('namespace a has too many JWKS requests running');
    assert.equal((await gateway.proxy('/app', await logIn(gateway, '/app', B))).status, 200);
    recover([503, '']);
    await Promise.all(requests);
}));

test("sessions of one namespace do not fill the store or evict another's", (t) => withGateway({ limits: { store_map_mb: 16 } }, async (gateway) => {
    const upstream = await echoUpstream(t);
    const [greedy, modest] = [await mockProvider(t), await mockProvider(t)];
    await addGuardedRoute(gateway, 'app', loginAt(greedy), upstream, 'a');
    await addGuardedRoute(gateway, 'app', loginAt(modest), upstream, 'b');
    const oldest = await logIn(gateway, '/app', B);
    greedy.userinfo = () => [200, { sub: 'ada', padding: 'x'.repeat(400000) }];
    const sessions = [];
    for (let i = 0; i < 50; i++) sessions.push(await logIn(gateway, '/app', A));
    await gateway.logged('evicting the oldest of namespace a');
    const statuses = await Promise.all([oldest, sessions[0], sessions.at(-1)].map(async (session) => (await gateway.proxy('/app', session)).status));
    assert.deepEqual(statuses, [200, 401, 200]);
    await gateway.put('namespace', { name: 'still-writable' });
}));
