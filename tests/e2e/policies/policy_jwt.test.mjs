// JWT authentication, with tokens signed by jose.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import http from 'node:http';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { Gateway, until, withGateway, withUpstream } from '../lib/gateway.mjs';

const ALGORITHMS = { RS256: {}, PS256: {}, ES256: {}, EdDSA: { crv: 'Ed25519' } };

// An issuer with a discovery document. It counts requests and can be down.
class Issuer {
    keys = new Map();
    fetches = 0;
    isDown = false;
    isSilent = false;
    silences = [];

    async start() {
        this.server = http.createServer((req, res) => {
            if (this.isDown) return req.socket.destroy();
            if (this.isSilent) return this.silences.push(req.socket);
            res.setHeader('Content-Type', 'application/json');
            if (req.url === '/realm/.well-known/openid-configuration')
                return res.end(JSON.stringify({ issuer: this.claims?.issuer ?? this.url, jwks_uri: `${this.url}/keys` }));
            this.fetches++;
            res.end(JSON.stringify({ keys: [...this.keys.values()].map((k) => k.jwk) }));
        });
        await new Promise((done) => this.server.listen(0, '127.0.0.1', done));
        this.url = `http://127.0.0.1:${this.server.address().port}/realm`;
        return this;
    }

    async add(kid, alg = 'RS256') {
        const pair = await generateKeyPair(alg, { extractable: true, ...ALGORITHMS[alg] });
        this.keys.set(kid, { alg, key: pair.privateKey, jwk: { ...(await exportJWK(pair.publicKey)), kid, alg, use: 'sig' } });
    }

    sign(kid, claims = {}, header = {}) {
        const { alg, key } = this.keys.get(kid);
        const now = Math.floor(Date.now() / 1000);
        return new SignJWT({ iss: this.url, aud: 'shop', sub: 'ada', exp: now + 600, ...claims }).setProtectedHeader({ alg, kid, ...header }).sign(key);
    }

    stop() {
        this.server.closeAllConnections();
        return new Promise((done) => this.server.close(done));
    }
}

async function withIssuer(fn, more = {}, options = undefined) {
    const issuer = await new Issuer().start();
    try {
        await issuer.add('one');
        await withUpstream((req, res) => res.end(JSON.stringify(req.headers)), (url) => withGateway({}, async (gateway) => {
            const jwt = { issuer: issuer.url, audience: 'shop', ...more };
            await gateway.put('service', { name: 's', urls: [url] });
            await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's', policies: { auth: { jwt, headers: { 'X-User': 'email' } } } });
            const send = (token) => gateway.proxy('/', { headers: token === undefined ? {} : { Authorization: `Bearer ${token}` } });
            await fn({ gateway, issuer, send });
        }, options));
    } finally {
        await issuer.stop();
    }
}

test('tokens of every algorithm are accepted, and their claims are validated', () => withIssuer(async ({ issuer, send }) => {
    for (const alg of Object.keys(ALGORITHMS)) await issuer.add(alg, alg);
    for (const kid of Object.keys(ALGORITHMS)) {
        const response = await send(await issuer.sign(kid, { email: 'ada@example.org', groups: ['a', 'b'] }));
        assert.equal(response.status, 200, `${kid}: ${response.text}`);
        assert.equal(response.json['x-dgate-caller'], 'ada');
        assert.equal(response.json['x-dgate-caller-groups'], 'a,b');
        assert.equal(response.json['x-user'], 'ada@example.org');
    }
    const none = await send();
    assert.equal(none.status, 401);
    assert.equal(none.headers['www-authenticate'], 'Bearer realm="dgate"');
    const now = Math.floor(Date.now() / 1000);
    const good = await issuer.sign('one');
    const [head, body, signature] = good.split('.');
    const encode = (json) => Buffer.from(JSON.stringify(json)).toString('base64url');
    const claims = JSON.parse(Buffer.from(body, 'base64url'));
    const publicKey = Buffer.from(JSON.stringify(issuer.keys.get('one').jwk));
    const asSecret = await new SignJWT(claims).setProtectedHeader({ alg: 'HS256', kid: 'one' }).sign(publicKey);
    const rows = [
        [await issuer.sign('one', { exp: now - 60 }), 'token_expired'],
        [await issuer.sign('one', { exp: undefined }), 'token_invalid'],
        [await issuer.sign('one', { nbf: now + 90 }), 'token_not_yet_valid'],
        [await issuer.sign('one', { iss: 'http://other' }), 'token_wrong_issuer'],
        [await issuer.sign('one', { aud: ['a', 'b'] }), 'token_wrong_audience'],
        [`${head}.${encode({ ...claims, sub: 'root' })}.${signature}`, 'token_invalid'],
        [`${encode({ alg: 'none' })}.${body}.`, 'token_algorithm_not_allowed'],
        [asSecret, 'token_algorithm_not_allowed'],
        [`${encode({ alg: 'PS256', kid: 'one' })}.${body}.${signature}`, 'token_invalid'],
        [`${head}.${body}`, 'token_malformed'],
        [`${head}.${body}.${signature}.x`, 'token_malformed'],
        [`${encode({ alg: 'RS256', kid: 'one', crit: ['b64'] })}.${body}.${signature}`, 'token_malformed'],
    ];
    for (const [token, code] of rows) {
        const response = await send(token);
        assert.equal(response.status, 401, code);
        assert.equal(response.json.code, code);
        assert.equal(response.headers['www-authenticate'], 'Bearer realm="dgate", error="invalid_token"');
    }
    assert.equal((await send(await issuer.sign('one', { exp: now - 10 }))).status, 200); // within the tolerance
    assert.equal((await send(await issuer.sign('one', { aud: ['a', 'shop'] }))).status, 200);
}));

test('a new key is fetched on first use, and unknown keys cause no repeated fetches', () => withIssuer(async ({ issuer, send }) => {
    assert.equal((await send(await issuer.sign('one'))).status, 200);
    assert.equal(issuer.fetches, 1);
    await issuer.add('two');
    const tokens = await Promise.all(Array.from({ length: 8 }, (_, i) => issuer.sign('two', { n: i })));
    // The JWKS was just fetched, so there is no new fetch for 30 seconds.
    for (const token of tokens) assert.equal((await send(token)).status, 401);
    assert.equal(issuer.fetches, 1);
}));

test('concurrent requests share the first JWKS fetch', () => withIssuer(async ({ issuer, send }) => {
    const tokens = await Promise.all(Array.from({ length: 20 }, (_, i) => issuer.sign('one', { n: i })));
    const responses = await Promise.all(tokens.map(send));
    assert.deepEqual([...new Set(responses.map((a) => a.status))], [200]);
    assert.equal(issuer.fetches, 1);
}));

test('cached keys keep working while the issuer is down, even after a restart', async () => {
    const issuer = await new Issuer().start();
    await issuer.add('one');
    const token = await issuer.sign('one');
    const send = (gateway) => gateway.proxy('/', { headers: { Authorization: `Bearer ${token}` } });
    try {
        await withUpstream((req, res) => res.end('ok'), async (url) => {
            const first = await new Gateway({}).start();
            const { dir } = first;
            first.ownsDir = false;
            await first.put('service', { name: 's', urls: [url] });
            await first.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's', policies: { auth: { jwt: { issuer: issuer.url, audience: 'shop' } } } });
            issuer.isDown = true;
            const missing = await send(first);
            assert.equal(missing.status, 503);
            assert.equal(missing.json.code, 'signing_keys_unavailable');
            await first.stop();
            issuer.isDown = false;
            const second = await new Gateway({}, { dir }).start();
            assert.equal((await send(second)).status, 200);
            await until('the keys are stored', async () => !second.log.includes('error'));
            await second.stop();
            issuer.isDown = true;
            const third = await new Gateway({}, { dir }).start();
            third.ownsDir = true;
            assert.equal((await send(third)).status, 200);
            await third.stop();
            third.cleanUp?.();
        });
    } finally {
        await issuer.stop();
    }
});

// The keys are ten minutes old, so they are refreshed. A token signed by one of them does not wait.
test('an unresponsive issuer delays no request after a restart', () => withIssuer(async ({ gateway, issuer, send }) => {
    const library = join(gateway.dir, 'later.so');
    const built = spawnSync('cc', ['-shared', '-fPIC', resolve('tests/e2e/shim/later.c'), '-o', library, '-ldl'], { encoding: 'utf8' });
    assert.equal(built.status, 0, built.stderr);
    assert.equal((await send(await issuer.sign('one'))).status, 200);
    await gateway.stop();
    issuer.isSilent = true;
    const later = await new Gateway({}, { dir: gateway.dir, env: { LD_PRELOAD: library, DGATE_SHIM_LATER_S: '600' } }).start();
    try {
        const token = await issuer.sign('one', { exp: Math.floor(Date.now() / 1000) + 6000 });
        assert.equal((await later.proxy('/', { headers: { Authorization: `Bearer ${token}` } })).status, 200);
        await until('the issuer is asked', () => issuer.silences.length > 0);
        assert.equal(issuer.silences[0].destroyed, false); // the fetch is still pending
    } finally {
        await later.stop();
    }
}));

test('scopes, groups from a nested claim, and a discovery document of another issuer', async () => {
    await withIssuer(async ({ gateway, issuer, send }) => {
        const missing = await send(await issuer.sign('one', { scope: 'read' }));
        assert.equal(missing.status, 403);
        assert.equal(missing.headers['www-authenticate'], 'Bearer realm="dgate", error="insufficient_scope"');
        const response = await send(await issuer.sign('one', { scope: 'read write', realm: { roles: ['admin'] } }));
        assert.equal(response.json['x-dgate-caller-groups'], 'admin');
        await gateway.admin('PATCH', '/api/v1/route/r', { policies: { auth: { groups: ['root'] } } });
        assert.equal((await send(await issuer.sign('one', { scope: 'read write', realm: { roles: ['admin'] } }))).status, 403);
    }, { scopes: ['read', 'write'], groups: 'realm.roles' });
    await withIssuer(async ({ gateway, issuer, send }) => {
        issuer.claims = { issuer: 'http://other' };
        assert.equal((await send(await issuer.sign('one'))).status, 503);
        await gateway.logged('discovery document is for another issuer');
    });
});

test('tokens signed with a shared secret', () => withGateway({}, async (gateway) => {
    const secret = 'a secret of at least 32 bytes, no less';
    const jwt = { issuer: 'me', audience: 'shop', secret: 'signing' };
    const route = { name: 'r', paths: ['/'], methods: ['GET'], policies: { auth: { jwt }, respond: { text: 'never' } } };
    const early = await gateway.admin('PUT', '/api/v1/route', route);
    assertError(early, invalid('policies.auth.jwt.secret', 'reference_not_found', 'secret', 'signing'));
    await gateway.put('secret', { name: 'signing', data: secret });
    await withUpstream((req, res) => res.end('ok'), async (url) => {
        await gateway.put('service', { name: 's', urls: [url] });
        await gateway.put('route', { ...route, service: 's', policies: { auth: { jwt } } });
        const sign = (key, alg = 'HS256') => new SignJWT({ iss: 'me', aud: 'shop', sub: 'a' }).setProtectedHeader({ alg }).setExpirationTime('1h').sign(new TextEncoder().encode(key));
        const send = async (token) => (await gateway.proxy('/', { headers: { Authorization: `Bearer ${token}` } })).status;
        assert.equal(await send(await sign(secret)), 200);
        assert.equal(await send(await sign(`${secret}.`)), 401);
        assert.equal(await send(await sign(secret, 'HS512')), 401);
        assertError(await gateway.admin('DELETE', '/api/v1/secret/signing'), coded('in_use', 'secret', 'default/signing', 'route', 'default/r'));
        // Anyone can sign with the text of a public key.
        for (const label of ['PUBLIC KEY', 'RSA PUBLIC KEY', 'CERTIFICATE']) {
            const pem = `-----BEGIN ${label}-----\n${'QUJD'.repeat(16)}\n-----END ${label}-----\n`;
            await gateway.put('secret', { name: 'signing', data: pem });
            assert.equal(await send(await sign(pem)), 503, label);
        }
        await gateway.logged('secret default/signing is a public key or certificate');
        await gateway.put('secret', { name: 'signing', data: 'another secret of at least 32 bytes' });
        assert.equal(await send(await sign(secret)), 401);
    });
}));

test('invalid auth.jwt settings are rejected', () => withGateway({}, async (gateway) => {
    const rows = [
        [{}, invalid('policies.auth.jwt.issuer', 'required')],
        [{ issuer: 'https://id.example' }, invalid('policies.auth.jwt.audience', 'required')],
        [{ issuer: 'me', audience: 'a' }, invalid('policies.auth.jwt.issuer', 'invalid_value')],
        [{ issuer: 'me', audience: 'a', jwks: 'ftp://x' }, invalid('policies.auth.jwt.jwks', 'invalid_value', 'https', 'http')],
        [{ issuer: 'https://id.example', audience: 'a', algorithms: ['HS256'] }, invalid('policies.auth.jwt.algorithms', 'invalid_value', 'secret')],
        [{ issuer: 'https://id.example', audience: 'a', algorithms: ['none'] }, invalid('policies.auth.jwt.algorithms[0]', 'invalid_value')],
    ];
    for (const [jwt, text] of rows) {
        const response = await gateway.admin('PUT', '/api/v1/namespace', { name: 'n', policies: { auth: { jwt } } });
        assert.equal(response.status, 400);
        assertError(response, text);
    }
}));
