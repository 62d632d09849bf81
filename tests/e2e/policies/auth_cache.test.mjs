// A cached credential passes only where, and while, a new one would.
import assert from 'node:assert/strict';
import { constants, createHmac, sign } from 'node:crypto';
import test from 'node:test';
import { until, withGateway } from '../lib/gateway.mjs';
import { keyPair } from '../lib/key_pair.mjs';
import { addGuardedRoute, echoUpstream, mockProvider } from '../lib/mock_provider.mjs';

const ISSUER = 'https://id.example';
const SECRET = 'a secret that is long enough for HS256';
const bearer = (token, headers) => ({ headers: { Authorization: `Bearer ${token}`, ...headers } });
const encode = (text) => Buffer.from(text).toString('base64url');

function hmacToken(claims, secret = SECRET) {
    const text = `${encode('{"alg":"HS256"}')}.${encode(JSON.stringify({ iss: ISSUER, aud: 'app', exp: 4102444800, ...claims }))}`;
    return `${text}.${createHmac('sha256', secret).update(text).digest('base64url')}`;
}

// The distinct outcomes on new connections, which reach every worker.
async function outcomes(gateway, path, { headers }) {
    const responses = await Promise.all(Array.from({ length: 16 }, () => gateway.proxy(path, { headers: { ...headers, Connection: 'close' } })));
    return [...new Set(responses.map(({ status, json }) => (status === 200 ? 'ok' : json.code)))].join();
}

test('a token that one route verified is rejected by routes with other rules or keys', (t) => withGateway({ workers: 2 }, async (gateway) => {
    const upstream = await echoUpstream(t);
    const provider = await mockProvider(t);
    const other = { ...keyPair('ec', { namedCurve: 'P-256' }).publicKey.export({ format: 'jwk' }), kid: 'one' };
    const own = provider.keys;
    provider.keys = (url) => (url === '/keys/other' ? [200, { keys: [other] }] : own());
    const jwt = { issuer: provider.url, audience: 'app', jwks: `${provider.url}/keys` };
    const token = provider.token({ scope: 'read', groups: ['staff'] });
    const rows = [
        [{ jwt }, 'ok'],
        [{ jwt: { ...jwt, scopes: ['read'], groups: 'groups' }, groups: ['staff'] }, 'ok'],
        [{ jwt: { ...jwt, jwks: `${provider.url}/keys/other` } }, 'token_invalid'],
        [{ jwt: { ...jwt, issuer: ISSUER } }, 'token_wrong_issuer'],
        [{ jwt: { ...jwt, audience: 'other' } }, 'token_wrong_audience'],
        [{ jwt: { ...jwt, algorithms: ['RS256'] } }, 'token_algorithm_not_allowed'],
        [{ jwt: { ...jwt, maxExpiresIn: '1h' } }, 'token_invalid'],
        [{ jwt: { ...jwt, scopes: ['write'] } }, 'scope_required'],
        [{ jwt: { ...jwt, groups: 'roles' }, groups: ['staff'] }, 'group_required'],
    ];
    for (const [i, [auth]] of rows.entries()) await addGuardedRoute(gateway, `r${i}`, auth, upstream);
    for (const [i, [, expected]] of rows.entries()) assert.equal(await outcomes(gateway, `/r${i}`, bearer(token)), expected, `row ${i}`);
    const [header, claims, signature] = token.split('.');
    const [, otherClaims, otherSignature] = provider.token({ sub: 'eve' }).split('.');
    for (const mixed of [[header, otherClaims, signature], [header, claims, otherSignature]]) {
        assert.equal(await outcomes(gateway, '/r0', bearer(mixed.join('.'))), 'token_invalid');
    }
}));

test('one RSA key verifies several algorithms in turn, each by its own rules', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const provider = await mockProvider(t);
    const { publicKey, privateKey } = keyPair('rsa', { modulusLength: 2048 });
    const algorithms = ['RS256', 'PS256', 'RS512', 'PS384'];
    provider.keys = () => [200, { keys: [{ ...publicKey.export({ format: 'jwk' }), kid: 'one' }] }];
    await addGuardedRoute(gateway, 'r', { jwt: { issuer: provider.url, audience: 'app', algorithms } }, await echoUpstream(t));
    let serial = 0;
    for (const alg of algorithms) {
        for (const used of [...algorithms, alg]) {
            const text = [{ alg, kid: 'one' }, { iss: provider.url, aud: 'app', exp: 4102444800, jti: serial++ }].map((part) => encode(JSON.stringify(part))).join('.');
            const pss = used.startsWith('PS') && { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST };
            const signature = sign(`sha${used.slice(2)}`, Buffer.from(text), { key: privateKey, ...pss }).toString('base64url');
            assert.equal((await gateway.proxy('/r', bearer(`${text}.${signature}`))).status, used === alg ? 200 : 401, `${used} as ${alg}`);
        }
    }
}));

test('a cached token ends with its expiry or its secret, and stays in its namespace', (t) => withGateway({ workers: 2 }, async (gateway) => {
    const upstream = await echoUpstream(t);
    const auth = { jwt: { issuer: ISSUER, audience: 'app', secret: 'key', tolerance: '0s' } };
    for (const [namespace, data] of [['a', SECRET], ['b', `${SECRET} too`]]) {
        await gateway.put('namespace', { name: namespace });
        await gateway.put('secret', { name: 'key', namespace, data });
        await addGuardedRoute(gateway, 'r', auth, upstream, namespace);
    }
    const at = (namespace, token) => outcomes(gateway, '/r', bearer(token, { Host: `${namespace}.test` }));
    assert.deepEqual([await at('a', hmacToken()), await at('b', hmacToken())], ['ok', 'token_invalid']);

    let exp;
    await until('a token is accepted shortly before its expiry', async () => await at('a', hmacToken({ exp: exp = Math.ceil(Date.now() / 1000) + 1 })) === 'ok');
    await until('its time has passed', () => Date.now() > exp * 1000 + 50);
    assert.equal(await at('a', hmacToken({ exp })), 'token_expired');

    await gateway.put('secret', { name: 'key', namespace: 'a', data: `${SECRET} now` });
    assert.deepEqual([await at('a', hmacToken()), await at('a', hmacToken({}, `${SECRET} now`))], ['token_invalid', 'ok']);
}));

test('a cached API key stays in its collection and namespace, and follows its document at once', (t) => withGateway({ workers: 2 }, async (gateway) => {
    const upstream = await echoUpstream(t);
    for (const [namespace, name] of [['a', 'one'], ['a', 'two'], ['b', 'one']]) {
        await gateway.put('namespace', { name: namespace });
        await gateway.put('collection', { name, namespace, visibility: 'private' });
        await addGuardedRoute(gateway, name, { credentials: name, key: {}, groups: ['staff'] }, upstream, namespace);
    }
    const create = async () => (await gateway.admin('POST', '/api/v1/credential', { namespace: 'a', collection: 'one', caller: 'ada', groups: ['staff'] })).json.data;
    const [first, second] = [await create(), await create()];
    const at = (namespace, path, { key }) => outcomes(gateway, path, { headers: { Host: `${namespace}.test`, 'X-Api-Key': key } });
    assert.deepEqual([await at('a', '/one', first), await at('a', '/one', second), await at('a', '/two', first), await at('b', '/one', first)], ['ok', 'ok', 'key_invalid', 'key_invalid']);

    await gateway.put('document', { namespace: 'a', collection: 'one', id: first.id, data: { caller: 'ada' } });
    assert.equal(await at('a', '/one', first), 'group_required');
    assert.equal((await gateway.admin('DELETE', '/api/v1/document', { namespace: 'a', collection: 'one', id: first.id })).status, 200);
    assert.deepEqual([await at('a', '/one', first), await at('a', '/one', second)], ['key_invalid', 'ok']);
}));

// A client that is locked out gets no password check, so only a shared result lets it in.
test('a password that one worker verified is known to all, until it changes', (t) => withGateway({ workers: 4 }, async (gateway) => {
    await gateway.put('collection', { name: 'users', visibility: 'private' });
    await addGuardedRoute(gateway, 'r', { credentials: 'users', basic: {}, failures: 1 }, await echoUpstream(t));
    const create = (user, password) => gateway.admin('POST', '/api/v1/credential', { collection: 'users', user, password });
    const basic = (text) => ({ headers: { Authorization: `Basic ${Buffer.from(text).toString('base64')}` } });
    await create('ada', 'password one');
    await create('bob', 'password two');
    assert.equal((await gateway.proxy('/r', basic('ada:password one'))).status, 200);
    assert.equal((await gateway.proxy('/r', basic('bob:password one'))).status, 401);
    assert.equal(await outcomes(gateway, '/r', basic('ada:password one')), 'ok');
    await gateway.put('document', { collection: 'users', id: 'user:ada', data: { password: '{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=' } });
    assert.notEqual((await gateway.proxy('/r', basic('ada:password one'))).status, 200);
}));
