// dgate-cli import fails closed: what it cannot translate is reported, and is not served.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import test from 'node:test';
import { CLI } from '../lib/cli.mjs';
import { withKong } from '../lib/kong_import.mjs';

const KEY_AUTH = { name: 'key-auth' };
const plugin = (name, config, more) => ({ name, config, ...more });
const basic = (user, password) => ({ authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` });
const withKey = (username, more) => ({ username, keyauth_credentials: [{ key: username }], ...more });

function convert(file) {
    const input = JSON.stringify({ _format_version: '3.0', ...file });
    const { status, stdout, stderr } = spawnSync(CLI, ['import', '-o', 'json', '-'], { encoding: 'utf8', input, maxBuffer: 1 << 28 });
    return { status, stderr, made: stdout === '' ? undefined : JSON.parse(stdout) };
}

// [fields of the route, what is reported, fields of its service]
const UNTRANSLATED = [
    [{ plugin: [KEY_AUTH] }, 'plugin: unknown field'],
    [{ strip_path: 'never' }, 'strip_path: expected true or false'],
    [{ headers: { 'x-v': '2' } }, 'headers: expected'],
    [{ headers: { 'x-v': ['~*('] } }, 'headers: expected'],
    [{ headers: { 'x-v': ['${VERSION}'] } }, 'headers: expected'],
    [{ sources: [{ ip: '10.0.0.0/8' }] }, 'a route cannot match on sources'],
    [{ protocols: ['https'] }, 'protocols: a route cannot require TLS'],
    [{ methods: ['GET', 'GET,POST'] }, 'not a method name, or the file has over 30 methods: GET,POST'],
    [{ hosts: ['${DOMAIN}'] }, 'hosts: contains the placeholder ${DOMAIN}'],
    [{ filter_chains: [{ filters: [{ name: 'waf' }] }] }, "filter_chains: only Kong's default"],
    [{}, 'plugin: unknown field', { plugin: [KEY_AUTH] }],
    [{}, 'port: expected a number', { port: '8001' }],
    [{}, 'its ca_certificates are not in the file', { url: 'https://127.0.0.1:1', ca_certificates: ['gone'] }],
    [{}, 'urls[0]: is not an absolute URL', { url: 'http://a b' }],
    ...[
        [{ name: 'my-firewall' }, 'DGate has no equivalent'],
        [{ name: 'bot-detection' }, 'check User-Agent in a module'],
        [{ nmae: 'key-auth' }, 'nmae: unknown field'],
        [{ name: 'key-auth', enabled: 'false' }, 'enabled: expected true or false'],
        [{ name: 'key-auth', confg: {} }, 'confg: unknown field'],
        [{ name: 'key-auth', ordering: { after: { access: ['acl'] } } }, "ordering: only Kong's default"],
        [plugin('key-auth', 'text'), 'config: expected an object'],
        [plugin('key-auth', { key_in_header: false }), "key_in_header: only Kong's default"],
        [plugin('ip-restriction', { alow: ['192.0.2.1'] }), 'alow: unknown field'],
        [plugin('ip-restriction', { allow: '192.0.2.1' }), 'allow: expected a list'],
        [plugin('ip-restriction', { deny: ['nobody'] }), 'policies.access.deny[0]: must be an IP address'],
        [plugin('ip-restriction', {}), 'allow and deny are both empty'],
        [plugin('rate-limiting', { minute: 100, hour: 0 }), 'a limit needs 1 to 8 windows'],
        [plugin('rate-limiting', { minute: 100, limit_by: 'path' }), 'limit_by path'],
        [plugin('request-size-limiting', { allowed_payload_size: 0 }), 'allowed_payload_size must be'],
        [plugin('request-termination', { trigger: 'x' }), 'trigger needs a module'],
        [plugin('request-transformer', { add: { headers: ['A: $(headers.b)'] } }), 'A: templates'],
        [plugin('request-transformer', { add: { headers: ['A: {client}'] } }), 'A: templates and {NAME}'],
        [plugin('request-transformer', { remove: { header: ['A'] } }), 'remove.header: unknown field'],
        [plugin('request-transformer', { replace: { uri: '/$(uri_captures.id)' } }), 'replace.uri uses a capture'],
        [plugin('response-transformer', { append: { json: ['a:b'] } }), "append.json: only Kong's default"],
        [plugin('post-function', { body_filter: ['redact()'] }), 'port the Lua code to a module'],
        [plugin('request-validator', { version: 'draft4', body_schema: '{"minimum":1,"exclusiveMinimum":true}' }), 'body_schema: exclusiveMinimum'],
        [plugin('request-validator', { version: 'draft4', body_schema: '{"pattern":"\\\\_"}' }), 'body_schema: pattern'],
        [plugin('openid-connect', { issuer: 'https://id.example', audience_required: ['a'], roles_required: ['admin'] }), "roles_required: only Kong's default"],
    ].map(([one, text]) => [{ plugins: [one] }, text]),
    ...[
        [{ name: 'basic-auth' }, 'several authentication methods'],
        [plugin('acl', { allow: ['a'], deny: ['b'] }), 'only allow can be translated'],
        [plugin('key-auth', { anonymous: 'ada' }), 'it is set twice'],
    ].map(([one, text]) => [{ plugins: [KEY_AUTH, one] }, text]),
];

test('an unknown or untranslatable field closes its route, and no other', () => withKong(async (kong) => {
    const services = UNTRANSLATED.map(([route, , service], i) => ({ name: `c${i}`, url: kong.upstream, routes: [{ name: `c${i}`, paths: [`/c${i}/`], ...route }], ...service }));
    const { status, stderr } = await kong.load({ consumers: [withKey('ada')], services: [...services, { name: 'open', url: kong.upstream, routes: [{ paths: ['/'] }] }] });
    assert.equal(status, 1);
    for (const [i, [, text]] of UNTRANSLATED.entries()) {
        assert.ok(stderr.split('\n').some((line) => new RegExp(`^(route|service) c${i}:`).test(line) && line.includes(text)), `c${i}: ${text} is not in\n${stderr}`);
        assert.equal((await kong.send(`/c${i}/x`, { headers: { apikey: 'ada' } })).status, 503, text);
    }
    assert.equal((await kong.send('/other')).status, 200);
}));

test('a plugin guards only its route, also before a fixed response', () => withKong(async (kong) => {
    const routes = [
        { paths: ['/a'], plugins: [KEY_AUTH] },
        { paths: ['/a/open'] },
        { paths: ['/fixed'], plugins: [KEY_AUTH, plugin('request-termination', { status_code: 200, message: 'secret' })] },
        { paths: ['/moved'], plugins: [KEY_AUTH, plugin('redirect', { location: 'https://secret.example/' })] },
    ];
    assert.equal((await kong.load({ consumers: [withKey('ada')], services: [{ name: 's', url: kong.upstream, routes }] })).status, 0);
    const statuses = (headers) => Promise.all(routes.map(async ({ paths }) => (await kong.send(`${paths[0]}/x`, { headers })).status));
    assert.deepEqual([await statuses({}), await statuses({ apikey: 'ada' })], [[401, 200, 401, 401], [200, 200, 200, 301]]);
}));

test('the requests of a route that cannot be read do not fall through', () => withKong(async (kong) => {
    const service = (more) => ({ name: 'b', url: kong.upstream, ...more });
    const cases = [
        [{ services: [service({ route: [{ paths: ['/admin'] }] })] }, 200],
        [{ services: [service({ routes: [{ paths: '/admin' }] })] }, 200],
        [{ services: [service({ routes: [{ path: '/admin' }] })] }, 503],
        [{ services: [service({ routes: [{ paths: ['/admin/${AREA}'] }] })] }, 200],
        [{ services: [service({ routes: [{ paths: ['~/admin/(.*)\\1x$'] }] })] }, 200],
        [{ services: [service({ routes: [{ paths: ['/admin'], hosts: ['a.example:8443'] }] })] }, 200],
        [{ services: [service({ routes: [{ expression: 'http.path == "/admin/x" && net.dst.port == 80' }] })] }, 200],
        [{ services: [service({ routes: [{ expression: 'http.path == "/a" || !(http.path ^= "/other")' }] })] }, 503],
        [{ routes: [{ paths: ['/admin'], service: 'gone' }] }, 200],
        [{ plugins: [{ ...KEY_AUTH, route: 'misspelt' }] }, 503],
        [{ plugins: [{ name: 'cors', _config: 'gone' }] }, 503],
        [{ plugin: [KEY_AUTH] }, 503],
    ];
    for (const [file, other] of cases) {
        const { status } = await kong.load({ ...file, consumers: [withKey('ada')], services: [{ name: 'a', url: kong.upstream, routes: [{ paths: ['/'] }] }, ...file.services ?? []] });
        const send = async (path) => (await kong.send(path, { headers: { host: 'a.example', apikey: 'ada' } })).status;
        assert.deepEqual([status, await send('/admin/x'), await send('/other')], [1, 503, other], JSON.stringify(file));
    }
}));

test('placeholders, hashes and restricted consumers give no credentials', () => withKong(async (kong) => {
    const keys = ['$KEY', '${KEY}', '${{ env "DECK_KEY" }}', '{vault://env/key}', '{{ .Values.key }}'];
    const passwords = ['$PASSWORD', '5baa61e4c9b93f3f0682250b6cf8331b7ee68fd8'];
    const blocked = plugin('request-termination', { status_code: 403 });
    const { status, stderr } = await kong.load({
        services: [{ name: 's', url: kong.upstream, routes: [{ name: 'k', paths: ['/k'], plugins: [KEY_AUTH] }, { name: 'b', paths: ['/b'], plugins: [{ name: 'basic-auth' }] }] }],
        consumer_groups: [{ name: 'banned', plugins: [blocked], consumers: [{ username: 'listed' }] }],
        consumers: [
            withKey('good', { basicauth_credentials: [{ username: 'good', password: 'pa$$word' }] }),
            { username: 'templated', keyauth_credentials: keys.map((key) => ({ key })), basicauth_credentials: passwords.map((password, i) => ({ username: `u${i}`, password })) },
            { username: 'expiring', keyauth_credentials: [{ key: 'expiring', ttl: 60 }] },
            withKey('blocked', { plugins: [{ ...blocked, route: 'k' }] }),
            withKey('misspelt', { plugin: [blocked] }),
            withKey('member', { groups: [{ name: 'banned' }] }),
            withKey('listed'),
            withKey('twin'),
            { username: 'other-twin', keyauth_credentials: [{ key: 'twin' }] },
        ],
    });
    assert.equal(status, 1);
    for (const key of keys) assert.ok(stderr.includes(`consumer templated: key contains the placeholder ${key}`), stderr);
    assert.ok(!stderr.includes(passwords[1]));
    for (const apikey of [...keys, 'expiring', 'blocked', 'misspelt', 'member', 'listed', 'twin']) assert.equal((await kong.send('/k', { headers: { apikey } })).status, 401, apikey);
    for (const [i, password] of passwords.entries()) assert.equal((await kong.send('/b', { headers: basic(`u${i}`, password) })).status, 401, password);
    assert.equal((await kong.send('/k', { headers: { apikey: 'good' } })).status, 200);
    assert.equal((await kong.send('/b', { headers: basic('good', 'pa$$word') })).status, 200);
}));

test("upstreams get the true identity headers, never the client's", () => withKong(async (kong) => {
    const route = (name, ...plugins) => ({ name, paths: [`/${name}`], plugins });
    const { status } = await kong.load({
        services: [{ name: 's', url: kong.upstream, routes: [
            route('key', KEY_AUTH), route('acl', KEY_AUTH, plugin('acl', { allow: ['gold'] })), route('guest', plugin('key-auth', { anonymous: 'guest' })), route('open'),
        ] }],
        consumers: [
            { username: 'ada', id: 'id-1', custom_id: 'c-1', acls: [{ group: 'gold' }, { group: 'staff' }], keyauth_credentials: [{ id: 'k-1', key: 'ada' }] },
            withKey('bob'),
            { username: 'guest' },
        ],
    });
    assert.equal(status, 0);
    const names = ['X-Consumer-ID', 'X-Consumer-Custom-ID', 'X-Consumer-Username', 'X_Consumer_Username', 'X-Consumer-Groups', 'X-Credential-Identifier',
        'X-Credential-Username', 'X-Anonymous-Consumer', 'X-Authenticated-Groups', 'X-Authenticated-Scope', 'X-Authenticated-UserId'];
    const seen = async (path, apikey) => {
        const { json } = await kong.send(path, { headers: { ...Object.fromEntries(names.map((name) => [name, 'forged'])), ...(apikey && { apikey }) } });
        return Object.fromEntries(Object.entries(json).filter(([name]) => names.some((known) => known.toLowerCase() === name)));
    };
    const ada = { 'x-consumer-id': 'id-1', 'x-consumer-custom-id': 'c-1', 'x-consumer-username': 'ada', 'x-credential-identifier': 'k-1' };
    assert.deepEqual(await seen('/key', 'ada'), ada);
    assert.deepEqual(await seen('/acl', 'ada'), { ...ada, 'x-consumer-groups': 'gold, staff' });
    assert.deepEqual(await seen('/key', 'bob'), { 'x-consumer-username': 'bob' });
    assert.deepEqual(await seen('/guest'), {});
    assert.deepEqual(await seen('/open'), {});
}));

test("a dump with Kong's defaults is translated", () => withKong(async (kong) => {
    const common = { enabled: true, protocols: ['grpc', 'grpcs', 'http', 'https'], tags: null, created_at: 1 };
    const lists = { body: [], headers: [], querystring: [] };
    const { status, stderr } = await kong.load({
        _info: { select_tags: ['shop'], defaults: { route: { strip_path: false } } },
        upstreams: [{
            name: 'pool', algorithm: 'round-robin', slots: 10000, hash_on: 'none', hash_fallback: 'none', hash_on_cookie_path: '/', use_srv_name: false, host_header: 'inner.example',
            healthchecks: { threshold: 0, active: { concurrency: 10, type: 'http', http_path: '/', timeout: 1, healthy: { interval: 0, successes: 0, http_statuses: [200] } } },
            targets: [{ target: kong.upstream.slice('http://'.length), weight: 100 }],
        }],
        services: [{
            name: 's', host: 'pool', port: 80, protocol: 'http', enabled: true, retries: 5, connect_timeout: 60000, read_timeout: 60000, write_timeout: 60000,
            routes: [
                { name: 'r', paths: ['~/users/(?<id>[^#?/]+)$'], protocols: ['http', 'https'], https_redirect_status_code: 426, path_handling: 'v0', preserve_host: false,
                    regex_priority: 200, request_buffering: true, response_buffering: true, headers: {}, snis: null },
                { name: 'text', paths: ['/text'], plugins: [plugin('key-auth', {}, { enabled: false }), plugin('request-termination', { status_code: 403, message: '${PATH} $${PATH}', echo: false })] },
            ],
        }],
        plugins: [
            plugin('key-auth', { anonymous: null, hide_credentials: false, key_in_body: false, key_in_header: true, key_in_query: true, key_names: ['apikey'], realm: null, run_on_preflight: true }, common),
            plugin('request-transformer', { add: lists, append: lists, remove: lists, rename: lists, replace: { ...lists, uri: null }, http_method: null }, common),
            plugin('request-validator', { version: 'draft4', allowed_content_types: ['application/json'], verbose_response: false, parameter_schema: null,
                body_schema: '{"properties":{"a":{"$ref":"#/definitions/a"}},"definitions":{"a":{"type":"string","pattern":"^[a-z\\\\-]+\\\\d$"}}}' }, common),
            plugin('http-log', { http_endpoint: 'http://127.0.0.1:1' }, common),
            plugin('ip-restriction', { allow: ['192.0.2.1'] }, { protocols: ['tcp'] }),
        ],
        consumers: [withKey('ada', { plugins: [plugin('rate-limiting', { hour: 3, day: 72, minute: null, policy: 'local', fault_tolerant: true, redis: { port: 6379 } })] })],
    });
    assert.equal(status, 0, stderr);
    const send = (path) => kong.send(path, { headers: { apikey: 'ada' } });
    const response = await send('/users/7');
    assert.deepEqual([response.headers['x-url'], response.json.host], ['/users/7', 'inner.example']);
    assert.equal((await send('/text')).json.message, '${PATH} $${PATH}');
    assert.deepEqual([(await send('/users/7')).status, (await send('/users/7')).status], [200, 429]);
}));

test('paths keep their guard in other spellings, and their captures', () => withKong(async (kong) => {
    const guarded = (name, more) => ({ name, plugins: [KEY_AUTH], ...more });
    const rewrite = plugin('request-transformer', { replace: { uri: '/u/$(uri_captures.id)/$(uri_captures.rest)' } });
    const { status, stderr } = await kong.load({
        consumers: [withKey('ada')],
        services: [{ name: 's', url: `${kong.upstream}/base`, routes: [
            { name: 'all', paths: ['/'] },
            guarded('admin', { paths: ['/admin', '/things:batch'] }),
            guarded('tls', { paths: ['/tls/'], snis: ['tls.example'] }),
            { name: 'users', paths: ['~/users/(?<id>\\w+)/(?<rest>.*)'], plugins: [rewrite] },
            { name: 'me', paths: ['/users/me'] },
        ] }],
    });
    assert.equal(status, 1, stderr);
    assert.match(stderr, /route tls: snis: other hosts get 503.*\ndgate-cli: 1 item could/);
    for (const [path, expected] of [['/admin.php', 401], ['/%61dmin', 401], ['/things:batch', 401], ['//admin', 503], ['/tls/x', 503]]) assert.equal((await kong.send(path)).status, expected, path);
    assert.equal((await kong.send('/tls/x', { headers: { host: 'tls.example' } })).status, 401);
    const url = async (path) => (await kong.send(path, { headers: { apikey: 'ada' } })).headers['x-url'];
    assert.deepEqual([await url('/admin.php'), await url('/admin../x'), await url('/users/7/a/b'), await url('/users/me/a')], ['/base/.php', undefined, '/base/u/7/a/b', '/base/u/me/a']);
}));

test('routes on which Kong 2 and Kong 3 disagree are closed in old formats', () => {
    const routes = [{ name: 'docs', paths: ['/docs'] }, { name: 'tenants', hosts: ['*.example'], plugins: [KEY_AUTH] }];
    const file = { services: [{ name: 's', url: 'http://127.0.0.1:1', routes }] };
    assert.equal(convert(file).status, 0);
    const { status, stderr, made } = convert({ ...file, _format_version: '2.1' });
    assert.equal(status, 1);
    assert.match(stderr, /route docs: Kong 2 and Kong 3 disagree on its priority over route tenants/);
    assert.deepEqual(made.routes.filter((r) => r.name === 'docs').map((r) => [r.namespace, r.policies.respond?.status]), [['example', 503], [undefined, undefined]]);
});

test('files over the limits are closed or rejected', () => {
    const list = (n, make) => Array.from({ length: n }, (_, i) => make(i));
    const file = (routes) => ({ services: [{ name: 's', url: 'http://127.0.0.1:1', routes }] });
    const overlapping = convert(file(list(3000, (i) => ({ paths: [`~/a{${i + 1}}$`] }))));
    assert.match(overlapping.stderr, /too many paths overlap/);
    assert.ok(overlapping.made.routes.every((r) => r.policies.respond.status === 503));
    const pairs = convert(file(list(17, (i) => ({ hosts: [`a${i}.*`, `*.b${i}`] }))));
    assert.equal(pairs.status, 2);
    assert.match(pairs.stderr, /more than 256 pairs/);
});
