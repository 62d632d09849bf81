// dgate-cli import: converts Kong's declarative files to resources, and tests their behavior.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { BIN, temporaryDirectory, withGateway, withUpstream } from '../lib/gateway.mjs';

const CLI = join(BIN, 'dgate-cli');

function convert(input, ...options) {
    const { status, stdout, stderr } = spawnSync(CLI, ['import', '-o', 'json', ...options, '-'], { encoding: 'utf8', input });
    return { status, stderr, made: status <= 1 && stdout !== '' ? JSON.parse(stdout) : undefined };
}

const SHOP = (url) => `
_format_version: "3.0"
services:
  - name: orders
    url: ${url}/base
    retries: 2
    read_timeout: 5000
    plugins:
      - name: rate-limiting
        config: { minute: 3, policy: local }
    routes:
      - name: orders
        paths: [/orders]
        methods: [GET, POST]
        plugins:
          - name: key-auth
            config: { key_names: [X-Key], hide_credentials: true }
          - { name: acl, config: { allow: [gold] } }
      - name: item
        paths: ['~/items/(?<id>\\d+)$']
        strip_path: false
        plugins:
          - { name: request-transformer, config: { add: { headers: ["X-From:kong"] }, replace: { uri: "/thing/$(uri_captures['id'])" } } }
          - { name: rate-limiting, enabled: false, config: { second: 1 } }
  - name: admin
    url: ${url}
    routes:
      - { name: admin, hosts: [admin.example.com], paths: [/], plugins: [{ name: basic-auth }] }
consumers:
  - username: ada
    acls: [{ group: gold }]
    keyauth_credentials: [{ key: secret-of-ada }]
    basicauth_credentials: [{ username: ada, password: correct horse }]
  - username: bob
    keyauth_credentials: [{ key: secret-of-bob }]
plugins:
  - { name: response-transformer, config: { add: { headers: ["X-Gate:here"] } } }
  - { name: prometheus }
`;

test('an imported shop works as it did in Kong', (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    const respond = (req, res) => res.end(`${req.url} ${req.headers['x-from'] ?? ''} ${req.headers['x-key'] ?? ''}`);
    return withUpstream(respond, (url) => withGateway({}, async (gateway) => {
        const file = join(dir, 'kong.yml');
        writeFileSync(file, SHOP(url));
        const imported = spawnSync(CLI, ['import', file], { encoding: 'utf8' });
        assert.deepEqual(imported.stderr.trim().split('\n').sort(), [
            'plugin prometheus: built in: the admin API serves /metrics',
            'plugin response-transformer: add.headers also replaces existing values',
            'route item: plugin request-transformer: add.headers also replaces existing values',
        ]);
        assert.equal(imported.status, 0);
        const applied = spawnSync(CLI, ['--admin', gateway.adminUrl, '-y', 'apply', '-f', '-'], { encoding: 'utf8', input: imported.stdout });
        assert.equal(applied.status, 0, applied.stderr + imported.stdout);

        const send = (path, headers = {}) => gateway.proxy(path, { headers });
        assert.equal((await send('/orders/7')).status, 401);
        assert.equal((await send('/orders/7', { 'X-Key': 'secret-of-bob' })).status, 403);
        const order = await send('/orders/7', { 'X-Key': 'secret-of-ada' });
        assert.deepEqual([order.status, order.text.trim(), order.headers['x-gate']], [200, '/base/7', 'here']);
        assert.equal((await send('/items/42')).text.trim(), '/base/thing/42 X-From'.replace('X-From', 'kong'));
        assert.equal((await send('/items/x')).status, 404);
        const login = (password) => ({ Host: 'admin.example.com', Authorization: `Basic ${Buffer.from(`ada:${password}`).toString('base64')}` });
        assert.equal((await send('/any', login('wrong'))).status, 401);
        assert.equal((await send('/any', login('correct horse'))).status, 200);
        // Kong ranks a route with a host and a path above one with only a path.
        assert.equal((await send('/items/42', { Host: 'admin.example.com' })).status, 401);
        assert.equal((await send('/orders/7', { Host: 'other.example.com', 'X-Key': 'secret-of-bob' })).status, 403);
        assert.equal((await send('/any')).status, 404);
        const limited = [];
        for (let i = 0; i < 4; i++) limited.push((await send('/orders/7', { 'X-Key': 'secret-of-ada' })).status);
        assert.equal(limited.at(-1), 429);
    }));
});

test('upstreams, certificates, paths and plugins become fields and policies', () => {
    const { status, stderr, made } = convert(`
_format_version: "2.1"
services:
  - name: s
    host: pool
    protocol: https
    path: /v1
    tls_verify: true
    routes:
      - { name: r, paths: [/a/, "/u/[0-9]+", /b], protocols: [http, https], hosts: ["*.example.com"] }
upstreams:
  - name: pool
    algorithm: consistent-hashing
    hash_on: header
    hash_on_header: X-User
    targets: [{ target: "10.0.0.1:443", weight: 100 }, { target: "10.0.0.2:443", weight: 50 }, { target: "10.0.0.3:443", weight: 0 }]
    healthchecks: { active: { http_path: /up, healthy: { interval: 5, successes: 1 } }, passive: { unhealthy: { tcp_failures: 2 } } }
plugins:
  - { name: cors, config: { origins: ["https://a.example"], credentials: true, max_age: 3600 } }
  - { name: ip-restriction, config: { allow: [10.0.0.0/8] } }
  - { name: request-size-limiting, config: { allowed_payload_size: 2 } }
  - { name: proxy-cache, config: { cache_ttl: 60, strategy: memory } }
  - { name: rate-limiting, config: { hour: 100, limit_by: ip } }
`);
    assert.equal(stderr, '');
    assert.equal(status, 0);
    assert.deepEqual(made, {
        namespaces: [{ name: 'example.com' }],
        domains: [{ name: '*.example.com', patterns: ['*.example.com'], namespace: 'example.com' }],
        services: [{
            name: 's', urls: ['https://10.0.0.1:443/v1', 'https://10.0.0.2:443/v1'], weights: [100, 50], balance: 'hash', hashOn: 'header:X-User',
            healthPath: '/up', healthInterval: '5s', healthTimeout: '1s', healthyThreshold: 1, maxFails: 2, namespace: 'example.com',
        }],
        routes: [{
            name: 'r', paths: ['/a/*', '/u/{p2:[0-9]+}/**', '/b/**'], methods: ['*'], stripPath: true, service: 's',
            rateLimit: 100, ratePeriod: '3600s', maxRequestBody: 2097152, namespace: 'example.com',
            rateHeaders: 'kong', tags: ['guard-source:kong', 'accept:guard_spelling'], hosts: [], when: {}, rateWindows: [], sharedLimits: [],
            policies: {
                access: { allow: ['10.0.0.0/8'] }, cors: { origins: ['https://a.example'], credentials: true, maxAge: '3600s' }, cache: { ttl: '60s' },
            },
        }],
    });
});

test('unsupported features are listed, and leave no route open', () => {
    const { status, stderr, made } = convert(`
_format_version: "3.0"
services:
  - name: s
    url: http://10.0.0.1
    routes:
      - { name: tokens, paths: [/t], plugins: [{ name: oauth2 }] }
      - { name: own, paths: [/o], plugins: [{ name: my-auth-thing }] }
      - { name: lua, paths: [/l], plugins: [{ name: pre-function, config: { access: ["kong.response.exit(401)"] } }] }
      - { name: late, paths: [/late], plugins: [{ name: post-function, config: { access: [], log: ["kong.log(1)"] } }] }
      - { name: chosen, paths: [/c], sources: [{ port: 1 }] }
      - { name: twin, paths: [/t] }
  - { name: db, protocol: tcp, host: db, port: 5432, routes: [{ name: db, protocols: [tcp] }] }
plugins:
  - { name: cors, config: { credentials: true } }
  - { name: request-termination, consumer_group: gold, config: { status_code: 403 } }
  - { name: request-transformer, consumer_group: null, config: { add: { headers: ["A:b"] }, replace: { headers: ["A:b"], querystring: ["c:d"] } } }
consumer_groups: [{ name: gold, plugins: [{ name: rate-limiting, config: { minute: 1 } }] }]
vaults: [{ name: env, prefix: e }]
`);
    assert.equal(status, 1);
    for (const line of [
        'route tokens: plugin oauth2: use policies.auth.jwt with your token issuer; until then the route responds with 503',
        'route own: plugin my-auth-thing: DGate has no equivalent; until then the route responds with 503',
        'route lua: plugin pre-function: port the Lua code to a module with requestModifier; until then the route responds with 503',
        'plugin post-function: port the Lua code to a module',
        'route chosen: a route cannot match on sources',
        'route chosen is closed: it responds with 503',
        'route twin: route tokens has the same path and method; skipped',
        'service db: protocol tcp: only HTTP is supported',
        'plugin cors: credentials with all origins: every site could act as the user; list the origins',
        'consumer group gold: plugin request-termination: policies cannot differ per caller',
        'consumer group gold: plugin rate-limiting: policies cannot differ per caller',
        'plugin request-transformer: replace.querystring also adds missing values',
        'vaults: DGate has no equivalent',
        'could not be translated',
    ]) assert.ok(stderr.includes(line), `${line} is not in\n${stderr}`);
    assert.doesNotMatch(stderr, /headers also/); // add and replace together become set
    assert.deepEqual(made.routes.map((r) => [r.name, r.policies.respond?.status, r.rateLimit, r.policies.headers?.request.set]), [['tokens', 503, undefined, { A: 'b' }], ['own', 503, undefined, { A: 'b' }], ['lua', 503, undefined, { A: 'b' }], ['late', undefined, undefined, { A: 'b' }], ['chosen', 503, undefined, { A: 'b' }]]);
});

test('a route is public only if it was public in Kong', () => {
    const route = (name, ...plugins) => ({ name, paths: [`/${name}`], plugins });
    const way = (name, anonymous) => ({ name, config: { anonymous } });
    const { stderr, made } = convert(JSON.stringify({
        _format_version: '3.0',
        services: [{
            name: 's', url: 'http://10.0.0.1', routes: [
                route('free', way('key-auth', 'guest'), way('basic-auth', 'guest')),
                route('either', way('key-auth', 'nobody'), way('basic-auth', 'nobody')),
                route('both', way('key-auth'), way('basic-auth', 'guest')),
                route('members', way('key-auth', 'guest'), { name: 'acl', config: { allow: ['gold'] } }),
            ],
        }],
        consumers: [{ username: 'guest' }, { username: 'nobody', plugins: [{ name: 'request-termination', config: { status_code: 401 } }] }],
    }));
    assert.deepEqual(made.routes.map((r) => [r.name, r.policies.auth.optional]), [['free', true], ['either', undefined], ['both', undefined], ['members', undefined]]);
    assert.match(stderr, /route both: plugin basic-auth: a route cannot require several authentication methods at once/);
    assert.match(stderr, /route members: plugin acl: requests without a credential are in no group: they get 401/);
});

test('invalid files are rejected with the error location', () => {
    for (const [text, error] of [
        ['services: []', /-: _format_version is missing: a Kong declarative file must specify "1\.1", "2\.1" or "3\.0"/],
        ['_format_version: "5"', /_format_version: a Kong declarative file/],
        ['_format_version: "3.0"\nservices: {}', /services: expected a list/],
        ['_format_version: "3.0"\nservices: [a]', /services\[0\]: expected an object/],
        ['{', /-: /],
        ['', /expected an object/],
    ]) {
        const { status, stderr } = convert(text);
        assert.equal(status, 2, text);
        assert.match(stderr, error);
    }
});

test('the server checks the output', () => {
    const specification = JSON.stringify({
        openapi: '3.0.0', info: { title: 'shop', version: '1' }, servers: [{ url: 'http://127.0.0.1:1' }],
        components: { securitySchemes: { token: { type: 'http', scheme: 'bearer' } } }, security: [{ token: [] }],
        paths: { '/orders': { get: { responses: { 200: { description: 'ok' } } } } },
    });
    assert.equal(convert(specification, '--issuer', 'https://id.localhost', '--audience', 'shop').status, 0);
    const { status, stderr, made } = convert(specification, '--issuer', 'https://accounts.google.com', '--audience', 'shop');
    assert.deepEqual([status, made.routes.length > 0], [1, true], stderr);
    assert.match(stderr, /accept:public_issuer[^]*the server rejects the output/);
});
