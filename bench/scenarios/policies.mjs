// Policies: authentication overhead per request, and cached responses compared with nginx.
import { createHash, createHmac, createSign, generateKeyPairSync, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import { request } from '../../tests/e2e/lib/gateway.mjs';
import { compare, wrkListed } from '../lib/measure.mjs';
import { addDifference, addLoad, addRatio } from '../lib/report.mjs';
import { startGateway, startProxyNginx } from '../lib/sides.mjs';

const SECRET = 'a secret of the benchmark, long enough for HS256';
const ISSUER = 'https://issuer.bench.test';
const CLAIMS = { iss: ISSUER, aud: 'bench', sub: 'ada', exp: 4102444800 };
const keys = generateKeyPairSync('rsa', { modulusLength: 2048 });
const ecKeys = generateKeyPairSync('ec', { namedCurve: 'P-256' }); // signs many tokens quickly

function token(header, sign, claims = {}) {
    const text = [header, { ...CLAIMS, ...claims }].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    return `Bearer ${text}.${sign(text).toString('base64url')}`;
}

// field: the request header, also sent to the baseline route. target: the allowed overhead, in microseconds.
const AUTH_METHODS = [
    { name: 'policy-key', title: 'API key', auth: { credentials: 'callers', key: {} }, field: (key) => `X-Api-Key: ${key}` },
    {
        name: 'policy-hs256',
        title: 'token (HS256)',
        auth: { jwt: { issuer: ISSUER, audience: 'bench', secret: 'bench' } },
        field: () => `Authorization: ${token({ alg: 'HS256' }, (text) => createHmac('sha256', SECRET).update(text).digest())}`,
    },
    {
        name: 'policy-rs256',
        title: 'cached token (RS256)',
        auth: { jwt: { issuer: ISSUER, audience: 'bench' } },
        field: () => `Authorization: ${token({ alg: 'RS256', kid: 'one' }, (text) => createSign('sha256').update(text).sign(keys.privateKey))}`,
    },
];
const OVERHEAD_TARGET = 3;

const RESPONSES = [
    { name: 'policy-cache-large', title: 'cached response of 1 MB', path: '/kept/large', load: { connections: 16 }, target: 1.5 },
    { name: 'policy-cache-304', title: '304 for a cached response of 1 MB', path: '/kept/large', load: { args: ['-H', 'If-None-Match: *'] }, target: 1.5 },
    { name: 'policy-cache-range', title: '1,000 bytes of a cached response of 1 MB', path: '/kept/large', load: { args: ['-H', 'Range: bytes=500000-500999'] }, target: 1.5 },
];

const QUOTA_TARGET = 1;

const CROWDS = [{ name: 'few', users: 500, routes: 1 }, { name: 'many', users: 100000, routes: 100 }];
const CROWD_TARGET = 1.2;
const DOCUMENTS_PER_APPLY = 5000;

export const names = [...[...AUTH_METHODS, ...RESPONSES].map((s) => s.name), 'policy-quota', 'policy-cache-gzip', 'many-tokens', 'many-keys'];

async function startIssuer() {
    const jwk = { ...keys.publicKey.export({ format: 'jwk' }), kid: 'one', alg: 'RS256', use: 'sig' };
    const server = http.createServer((req, res) => res.end(JSON.stringify({ keys: [jwk, { ...ecKeys.publicKey.export({ format: 'jwk' }), kid: 'ec' }] })));
    await new Promise((done) => server.listen(0, '127.0.0.1', done));
    return server;
}

async function measureAuth({ gateway, ...side }, wanted) {
    const issuer = await startIssuer();
    const route = (name, policies) => gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], service: 'up', stripPath: true, tags: ['public'], policies });
    await gateway.put('secret', { name: 'bench', data: SECRET });
    await gateway.put('collection', { name: 'callers', visibility: 'private' });
    const made = await gateway.admin('POST', '/api/v1/credential', { collection: 'callers', caller: 'ada' });
    await route('policy-none', {});
    for (const s of AUTH_METHODS.filter((s) => wanted(s.name))) {
        if (s.name === 'policy-rs256') s.auth.jwt.jwks = `http://127.0.0.1:${issuer.address().port}/`;
        await route(s.name, { auth: s.auth });
        const sides = [s.name, 'policy-none'].map((name) => ({ ...side, name: name === s.name ? 'with it' : 'without', url: `${side.url}/${name}/small` }));
        const rows = await compare(sides, { args: ['-H', s.field(made.json.data.key)] }, 'without');
        addLoad(s.name, `${s.title}, proxied`, rows);
        addDifference(s.name, `${s.title}: CPU that it adds to a request`, rows[0], 'without', OVERHEAD_TARGET);
    }
    if (wanted('policy-quota')) {
        const { auth, field } = AUTH_METHODS[0];
        await route('policy-quota', { auth, quota: { name: 'plan', limit: 1e12 } });
        await route('policy-no-quota', { auth });
        const sides = [['with it', 'policy-quota'], ['without', 'policy-no-quota']].map(([name, path]) => ({ ...side, name, url: `${side.url}/${path}/small` }));
        const rows = await compare(sides, { args: ['-H', field(made.json.data.key)] }, 'without');
        addLoad('policy-quota', 'quota of an API key, proxied', rows);
        addDifference('policy-quota', 'quota: CPU that it adds to a request', rows[0], 'without', QUOTA_TARGET);
    }
    issuer.close();
}

const list = (n, make) => Array.from({ length: n }, (_, i) => make(i));

async function apply(gateway, body) {
    const { status, text } = await gateway.admin('POST', '/api/v1/apply', body, { timeout: 300000 });
    if (status !== 200) throw new Error(`apply: ${status} ${text}`);
}

// Both return a policy, and a request header for each user.
function issueTokens(gateway, users, issuer) {
    const sign = (text) => createSign('sha256').update(text).sign({ key: ecKeys.privateKey, dsaEncoding: 'ieee-p1363' });
    const claims = (i) => ({ sub: randomUUID(), jti: randomUUID(), scope: 'openid profile email', realm_access: { roles: ['customer'] }, email: `user${i}@bench.test` });
    return [{ jwt: { issuer: ISSUER, audience: 'bench', jwks: `http://127.0.0.1:${issuer.address().port}/` } }, list(users, (i) => `Authorization: ${token({ alg: 'ES256', kid: 'ec' }, sign, claims(i))}`)];
}

async function issueKeys(gateway, users) {
    const all = list(users, () => randomUUID());
    const documents = all.map((key, i) => ({ collection: 'crowd', id: `key:${createHash('sha256').update(key).digest('base64url')}`, data: { caller: `user${i}`, groups: ['customer'] } }));
    await gateway.put('collection', { name: 'crowd', visibility: 'private' });
    while (documents.length > 0) await apply(gateway, { documents: documents.splice(0, DOCUMENTS_PER_APPLY) });
    return [{ credentials: 'crowd', key: {} }, all.map((key) => `X-Api-Key: ${key}`)];
}

async function measureCrowds(name, what, issue, dir, upstream) {
    const issuer = await startIssuer();
    const sides = [];
    for (const crowd of CROWDS) {
        const file = join(dir, `${name}-${crowd.name}.requests`);
        const side = await startGateway(join(dir, `${name}-${crowd.name}`), upstream, crowd.name);
        const [auth, headers] = await issue(side.gateway, crowd.users, issuer);
        await apply(side.gateway, { routes: list(crowd.routes, (i) => ({ name: `r${i}`, paths: [`/r${i}/**`], methods: ['*'], service: 'up', stripPath: true, tags: ['public'], policies: { auth } })) });
        writeFileSync(file, headers.map((header) => `/r${Math.floor(Math.random() * crowd.routes)}/small\t${header}`).join('\n'));
        sides.push({ ...side, url: `${side.url}#${file}` });
    }
    const rows = await compare(sides, { by: wrkListed, warmSeconds: 20 }, 'few');
    addRatio(name, `CPU of a request with 100,000 ${what} on 100 routes, relative to 500 on one`, rows[1], 'few', CROWD_TARGET);
    await Promise.all(sides.map((side) => side.stop()));
    issuer.close();
}

async function measureResponses(dgate, nginx, wanted) {
    const route = (name, policies) => dgate.gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], service: 'up', stripPath: true, tags: ['public'], policies });
    await route('kept', { cache: {} });
    for (const s of RESPONSES.filter((s) => wanted(s.name))) {
        const sides = [dgate, nginx].map((side) => ({ ...side, url: side.url + s.path }));
        for (const { url } of sides) await request(url); // a range request does not fill the cache
        addLoad(s.name, s.title, await compare(sides, s.load ?? {}, 'nginx'), s.target);
    }
}

async function measureCompressedHits({ gateway, ...side }) {
    const policies = { compressed: { cache: {}, compress: {} }, uncompressed: { cache: {} } };
    for (const name of Object.keys(policies)) await gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], service: 'up', stripPath: true, tags: ['public'], policies: policies[name] });
    const sides = Object.keys(policies).map((name) => ({ ...side, name, url: `${side.url}/${name}/lists` }));
    addLoad('policy-cache-gzip', 'cached JSON of 100 KB with gzip', await compare(sides, { args: ['-H', 'Accept-Encoding: gzip'] }, 'uncompressed'), 1);
}

export async function run({ dir, upstream, wanted }) {
    const dgate = await startGateway(join(dir, 'dgate-policies'), upstream);
    await measureAuth(dgate, wanted);
    if (RESPONSES.some((s) => wanted(s.name))) {
        const nginx = await startProxyNginx(join(dir, 'nginx-policies'), upstream);
        await measureResponses(dgate, nginx, wanted);
        await nginx.stop();
    }
    if (wanted('policy-cache-gzip')) await measureCompressedHits(dgate);
    await dgate.stop();
    if (wanted('many-tokens')) await measureCrowds('many-tokens', 'tokens', issueTokens, dir, upstream);
    if (wanted('many-keys')) await measureCrowds('many-keys', 'API keys', issueKeys, dir, upstream);
}
