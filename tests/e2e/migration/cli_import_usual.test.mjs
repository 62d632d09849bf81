// The usual Kong files: the jwt plugin, generated paths, consumers with several keys, and many routes.
import assert from 'node:assert/strict';
import { createHmac, sign } from 'node:crypto';
import { readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { temporaryDirectory } from '../lib/gateway.mjs';
import { keyPair } from '../lib/key_pair.mjs';
import { withKong } from '../lib/kong_import.mjs';

const now = Math.floor(Date.now() / 1000);
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
const bearer = (token) => ({ headers: { Authorization: `Bearer ${token}` } });

function token(claims, key, header = {}) {
    const alg = key.type === 'private' ? 'RS256' : 'HS256';
    const text = `${encode({ alg, ...header })}.${encode(claims)}`;
    return `${text}.${(alg === 'HS256' ? createHmac('sha256', key).update(text).digest() : sign('sha256', Buffer.from(text), key)).toString('base64url')}`;
}

test('the jwt plugin accepts the tokens of jwt_secrets', () => withKong(async ({ upstream, load, send }) => {
    const pair = keyPair('rsa', { modulusLength: 2048 });
    const binary = Buffer.from([0, 255, 128, 10, 200, 1]);
    const route = (name, config, ...more) => ({ name, paths: [`/${name}`], plugins: [{ name: 'jwt', config }, ...more] });
    const { status, stderr } = await load({
        consumers: [
            { username: 'ada', acls: [{ group: 'gold' }], jwt_secrets: [{ key: 'ada-key', secret: 'ada-secret' }, { key: 'binary', secret: binary.toString('base64') }] },
            { username: 'bob', jwt_secrets: [{ key: 'https://bob.example/', algorithm: 'RS256', secret: 'unused', rsa_public_key: pair.publicKey.export({ type: 'spki', format: 'pem' }) }] },
        ],
        services: [{ name: 's', url: upstream, routes: [
            route('default'),
            route('strict', { claims_to_verify: ['exp', 'nbf'], maximum_expiration: 600, uri_param_names: [], cookie_names: ['t'], header_names: ['authorization'] }),
            route('kid', { key_claim_name: 'kid', secret_is_base64: true }),
            route('gold', {}, { name: 'acl', config: { allow: ['gold'] } }),
        ] }],
    });
    assert.equal(status, 0, stderr);
    assert.match(stderr, /route default: plugin jwt: claims_to_verify lacks exp/);
    assert.doesNotMatch(stderr, /ada-secret/);
    const ada = (claims) => token({ iss: 'ada-key', ...claims }, 'ada-secret');
    const bob = token({ iss: 'https://bob.example/', groups: ['gold'], 'kong.username': 'ada' }, pair.privateKey);
    const { json } = await send('/gold', bearer(ada()));
    assert.deepEqual([json['x-consumer-username'], json['x-credential-identifier'], json['x-consumer-groups']], ['ada', 'ada-key', 'gold']);
    assert.equal((await send('/default', bearer(bob))).json['x-consumer-username'], 'bob');
    for (const [path, options, expected] of [
        [`/default?jwt=${ada()}`, {}, 200],
        ['/default', {}, 401],
        ['/default', bearer(token({ iss: 'https://bob.example/' }, 'unused')), 401],
        ['/default', bearer(token({ iss: 'binary' }, 'ada-secret')), 401],
        ['/default', bearer(ada({ exp: now - 5 })), 401],
        ['/gold', bearer(bob), 403],
        ['/strict', { headers: { Cookie: `t=${ada({ exp: now + 500 })}` } }, 200],
        [`/strict?jwt=${ada({ exp: now + 500 })}`, {}, 401],
        ['/strict', bearer(ada()), 401],
        ['/strict', bearer(ada({ exp: now + 5000 })), 401],
        ['/kid', bearer(token({}, binary, { kid: 'binary' })), 200],
    ]) assert.equal((await send(path, options)).status, expected, `${path} ${JSON.stringify(options)}`);
}));

test('unusable jwt_secrets are reported and left out, and the rest applies', () => withKong(async ({ upstream, load, send }) => {
    const secrets = [
        { key: 'good', secret: 'good' }, { key: 'none' }, { secret: 'keyless' }, { key: 'env', secret: '${SECRET}' }, { key: 'curve', algorithm: 'ES256K' },
        { key: 'pem', algorithm: 'RS256', rsa_public_key: 'text' }, { key: 'twice', secret: 'a' }, { key: 'twice', secret: 'b' }, { key: 'typo', secret: 'typo', algoritm: 'RS256' },
    ];
    const { status, stderr } = await load({
        consumers: secrets.map((secret, i) => ({ username: `c${i}`, jwt_secrets: [secret] })),
        services: [{ name: 's', url: upstream, plugins: [{ name: 'jwt', config: { header_names: ['X-Token'] } }], routes: [{ name: 'r', paths: ['/'] }] }],
    });
    assert.equal(status, 1);
    for (const where of ['c1', 'c2', 'c3', 'c4', 'c5', 'c7', 'c8']) assert.match(stderr, new RegExp(`consumer ${where}: .*not imported`));
    assert.match(stderr, /header_names: tokens in X-Token are not read/);
    for (const [iss, key, expected] of [['good', 'good', 200], ['env', '${SECRET}', 401], ['twice', 'a', 401], ['twice', 'b', 401], ['typo', 'typo', 401]])
        assert.equal((await send('/', bearer(token({ iss }, key)))).status, expected, iss);
}));

test('--split keeps imported secrets from other users', async (t) => {
    const folder = temporaryDirectory();
    t.after(() => rmSync(folder, { recursive: true }));
    const input = JSON.stringify({ _format_version: '3.0', consumers: [{ username: 'a', jwt_secrets: [{ key: 'k', secret: 's' }] }], routes: [{ name: 'r', paths: ['/'], plugins: [{ name: 'jwt' }] }] });
    assert.equal((await cli('http://127.0.0.1:1', ['import', '--split', folder, '-'], { input })).status, 0);
    const file = readdirSync(join(folder, 'default')).find((name) => name.startsWith('secret.'));
    assert.equal(statSync(join(folder, 'default', file)).mode & 0o777, 0o600);
});

test("the paths of decK, Insomnia and the ingress controller are served, with the upstream's host_header", () => withKong(async ({ upstream, load, send }) => {
    const rows = [
        ['~/a/(?<id>[^#?/]+)$', '/a/1', '/a/1/2'],
        ['~/b/(?<id>[^\\/]+)/items$', '/b/1/items', '/b/1/2/items'],
        ['~/c/(?<id>[^\\/\\s]+)$', '/c/1', '/c/'],
        ['~/d/(?<name>[^#?/]+)\\.(?<type>[^#?/]+)$', '/d/a.png', '/d/a'],
        ['~/e/(?<name>[^#?/]+):cancel$', '/e/1:cancel', '/e/1'],
        ['~/f\\-g/(?<id>[^#?/]*)$', '/f-g/', '/f-g'],
        ['~/h/(?<id>\\S+)$', '/h/1/2', '/h'],
        ['~/i$', '/i', '/i/'],
        ['~/j(/|$)(.*)', '/j/k', '/jk'],
    ];
    const { status, stderr } = await load({
        upstreams: [{ name: 'pool', host_header: 'inner.example', targets: [{ target: new URL(upstream).host }] }],
        services: [{ name: 's', host: 'pool', routes: rows.map(([path], i) => ({ name: `r${i}`, paths: [path], methods: ['GET'], regex_priority: 100, strip_path: false })) }],
    });
    assert.deepEqual([status, stderr], [0, '']);
    for (const [, served, unknown] of rows) {
        const response = await send(served);
        assert.deepEqual([response.headers['x-url'], response.json.host], [served, 'inner.example']);
        assert.equal((await send(unknown)).status, 404, unknown);
    }
}));

test('a parameter that spans segments serves any number, and keeps its guard', () => withKong(async ({ upstream, load, send }) => {
    const tracks = { name: 'tracks', paths: ['~/tracks/(?<a>\\S+)/parts/(?<b>\\S+)$'], strip_path: false, plugins: [{ name: 'key-auth' }] };
    const file = (...routes) => ({ consumers: [{ username: 'a', keyauth_credentials: [{ key: 'k' }] }], services: [{ name: 's', url: upstream, routes }] });
    const statuses = () => Promise.all(['/tracks/1/parts/2?apikey=k', '/tracks/1/parts/2', '/tracks/1/2/3/4/5/parts/3', '/tracks/1/name', '/tracks/1/2/3/4/parts/5?apikey=k', '/tracks/1/parts/2/3?apikey=k', '/tracks/1/2/parts/3'].map(async (path) => (await send(path)).status));
    const sibling = { name: 'name', paths: ['~/tracks/(?<a>[^/]+)/name$'] };
    assert.equal((await load(file(tracks, sibling))).status, 0);
    assert.deepEqual(await statuses(), [200, 401, 401, 200, 200, 200, 401]);
    await load(file(tracks, sibling, { name: 'rest', paths: ['/'] }));
    assert.deepEqual(await statuses(), [200, 401, 401, 200, 200, 200, 401]);
}));

test('routes keep methods such as PROPFIND, with their guards', () => withKong(async ({ upstream, load, send }) => {
    const file = (...routes) => ({ consumers: [{ username: 'a', keyauth_credentials: [{ key: 'k' }] }], services: [{ name: 's', url: upstream, routes }] });
    const read = { name: 'read', paths: ['/dav'], methods: ['GET', 'PROPFIND'] };
    const write = { name: 'write', paths: ['/dav'], methods: ['PUT', 'MOVE', 'MKCOL'], plugins: [{ name: 'key-auth' }] };
    const statuses = (path) => Promise.all(['PROPFIND', 'MOVE', 'MKCOL', 'LOCK'].map(async (method) => (await send(path, { method })).status));
    assert.equal((await load(file(read, write))).status, 0);
    assert.deepEqual(await statuses('/dav/a'), [200, 401, 401, 405]);
    assert.deepEqual(await statuses('/dav/a?apikey=k'), [200, 200, 200, 405]);
    await load(file(write, { name: 'public', paths: ['/dav/public'] }));
    assert.deepEqual(await statuses('/dav/public/a'), [200, 401, 401, 200]);
    const methods = (n) => Array.from({ length: n }, (_, i) => `X${String.fromCharCode(65 + i)}`);
    assert.equal((await load(file({ ...read, methods: [...methods(20), 'PROPFIND'] }))).status, 0);
    assert.deepEqual(await statuses('/dav/a'), [200, 405, 405, 405]);
    assert.equal((await load(file({ ...read, methods: [...methods(21), 'PROPFIND'] }))).status, 1);
    assert.deepEqual(await statuses('/dav/a'), [503, 503, 503, 503]);
}));

test('the keys of a consumer share its rate limit, unless Kong counts by credential', () => withKong(async ({ upstream, load, send }) => {
    for (const [limit_by, expected] of [['consumer', [200, 429, 200]], ['credential', [200, 200, 200]]]) {
        await load({
            consumers: [{ username: 'a', keyauth_credentials: [{ key: 'a1' }, { key: 'a2' }] }, { username: 'b', keyauth_credentials: [{ key: 'b1' }, { key: 'b2' }] }],
            services: [{ name: 's', url: upstream, routes: [{ name: limit_by, paths: ['/'], plugins: [{ name: 'key-auth' }, { name: 'rate-limiting', config: { hour: 1, limit_by } }] }] }],
        });
        const statuses = [];
        for (const key of ['a1', 'a2', 'b1']) statuses.push((await send(`/?apikey=${key}`)).status);
        assert.deepEqual(statuses, expected, limit_by);
    }
}));

test('Kong before 3.3 ranks all paths of a route alike', () => withKong(async ({ upstream, load, send }) => {
    const routes = [{ name: 'guarded', paths: ['/api', '/a-much-longer-path'], plugins: [{ name: 'key-auth' }] }, { name: 'open', paths: ['/api/docs'] }];
    const file = { services: [{ name: 's', url: upstream, routes }] };
    assert.match((await load(file)).stderr, /route open: it takes requests from the guarded route guarded.*--route-order/);
    assert.equal((await send('/api/docs')).status, 200);
    await load(file, '--route-order before-3.3 ');
    assert.equal((await send('/api/docs')).status, 401);
}));

test('a YAML dump of over 10,000 routes is imported', async () => {
    const route = (i) => `  - { name: r${i}, paths: [/p${i}], protocols: [http, https], strip_path: true, preserve_host: false, regex_priority: 0, tags: [a, b] }\n`;
    const input = `_format_version: "3.0"\nservices:\n- name: s\n  url: http://127.0.0.1:8888\n  routes:\n${Array.from({ length: 10001 }, (_, i) => route(i)).join('')}`;
    const { status, stdout, stderr } = await cli('http://127.0.0.1:1', '-o json import -', { input });
    assert.equal(status, 0, stderr);
    assert.equal(JSON.parse(stdout).routes.length, 10001);
});

test('the algorithm latency becomes peak_ewma', () => withKong(async ({ load }) => {
    const { status, stdout, stderr } = await load({
        services: [{ name: 's', host: 'pool', routes: [{ name: 'r', paths: ['/'] }] }],
        upstreams: [{ name: 'pool', algorithm: 'latency', targets: [{ target: '127.0.0.1:1' }, { target: '127.0.0.1:2' }] }],
    });
    assert.equal(status, 0, stderr);
    assert.match(stdout, /balance: peak_ewma/);
}));
