// Settings that stand directly under a site or a path: short values, inheritance, and the lines that are rejected.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';
import Ajv from 'ajv';
import { cli } from '../lib/cli.mjs';
import { dgate } from '../lib/dgate.mjs';
import { SERVER, temporaryDirectory, withGateway, withUpstream } from '../lib/gateway.mjs';

const dir = temporaryDirectory();
after(() => rmSync(dir, { recursive: true }));
mkdirSync(join(dir, 'www/private'), { recursive: true });
for (const name of ['a', 'b']) writeFileSync(join(dir, `${name}.ts`), `export const requestModifier = (ctx) => ctx.request().headers.has("X-${name}") ? true : 401;`);

const OFFICE = '10.0.0.0/8';
const fileOf = (site) => ({ sites: { 'http://app.test': { upstream: 'localhost:3000', ...site } } });
const echo = (req, res) => res.setHeader('X-Powered-By', 'app').end(JSON.stringify(req.headers));

async function run(file, ...args) {
    writeFileSync(join(dir, 'dgate.yaml'), JSON.stringify(file));
    return dgate(dir, args);
}

// Returns the routes by pattern.
async function expand(site) {
    const { status, stdout, stderr } = await run(fileOf(site), 'expand', '-o', 'json');
    assert.equal(status, 0, stderr);
    return Object.fromEntries(JSON.parse(stdout).routes.map((route) => [route.paths[0], route]));
}

const check = (site) => run({ ...fileOf(site), storage: { type: 'memory' }, proxy: { host: '127.0.0.1', port: 0 }, admin: { port: 0 } }, 'check', '--strict');

// Calls fn with functions that apply a site, and that send it a request.
const withSite = (fn) => withUpstream(echo, (upstream) => withGateway({ workers: 1, secrets: [{ name: 'token', data: 'value' }] }, (gateway) => fn(async (site) => {
    const { status, stderr } = await run(fileOf({ upstream, ...site }), '--admin', gateway.adminUrl, 'apply', '-f', 'dgate.yaml');
    assert.equal(status, 0, stderr);
}, (path, headers) => gateway.proxy(path, { headers: { Host: 'app.test', ...headers } }), upstream)));

async function statuses(get, ...paths) {
    const all = [];
    for (const path of paths) all.push((await get(path)).status);
    return all;
}

const MAIN_VALUES = {
    'access.allow': OFFICE, 'auth.forward.url': 'http://localhost:9091/verify', 'cache.ttl': '5m', 'compress.encodings': 'gzip', 'cors.origins': 'https://web.example',
    'headers.request.set': { A: 'b' }, 'headers.response': { set: { A: 'b' } }, 'headers.response.set': { A: 'b' }, 'redirect.to': '/new', 'respond.status': 404, 'respond.text': 'ok', 'rewrite.path': '/v2/{*}',
};

test('each main field has a short form, which the schema accepts', async () => {
    const described = execFileSync(SERVER, ['--describe'], { encoding: 'utf8' }).split('\n').map((line) => line.split('\t'));
    const [policies, fields] = ['policy', 'field'].map((kind) => described.filter(([first]) => first === kind).map(([, json]) => JSON.parse(json)));
    const isValid = new Ajv.default({ strict: false, inlineRefs: false, code: { optimize: false } }).compile(JSON.parse((await cli('', 'schema')).stdout));
    const nest = (keys, value) => keys.reduceRight((inner, key) => ({ [key]: inner }), value);
    for (const { name, type } of policies.filter((f) => f.main)) {
        const [keys, value] = [name.split('.'), MAIN_VALUES[name]];
        const long = nest(keys, type === 'list of strings' ? [value] : value);
        for (const site of [long, nest(keys.slice(0, -1), value.set ?? value)]) {
            assert.deepEqual((await expand(site))['/**'].policies, long);
            assert.ok(isValid(fileOf(site)) && isValid(fileOf({ '/a/**': site })), name);
        }
    }
    for (const site of [{ compress: true }, { auth: false }, { rateLimit: ['1/1s'] }, { rateLimit: 5 }, { guard: './a.ts' }, { methods: 'GET' },
        { module: false }, { modules: false }, { module: [false, './a.ts'] }, { guard: [false, './a.ts'] }, { access: [false, OFFICE] }, { headers: [false, { A: 'b' }] }]) assert.ok(isValid(fileOf(site)), JSON.stringify(site));
    for (const site of [{ cors: true }, { cache: { tll: '5m' } }, { guard: true }, { guards: true }]) assert.ok(!isValid(fileOf(site)), JSON.stringify(site));
    assert.deepEqual(fields.filter((f) => /route|service|domain/.test(f.kind) && policies.some((p) => p.name === f.name.split('.')[0])), []);
});

test('the nearest setting counts, whatever the order of the lines', async () => {
    const site = {
        cache: '1m', '/a/**': { cache: '2m' }, '/a/b/**': { cache: false }, '/a/b/c': { retries: 1 }, '~/a/x.*': { retries: 1 }, '/ab': { retries: 1 },
        '/p/**': { policies: { cache: { ttl: '3m' } } }, '/p/q': { retries: 1 }, '/m/**': { methods: 'GET', cache: '4m' }, '/m/get': { methods: 'GET', retries: 1 }, '/m/put': { methods: 'PUT', retries: 1 },
    };
    const routes = await expand(site);
    assert.deepEqual(['/a/b/c', '~/a/x.*', '/ab', '/p/**', '/p/q', '/m/get', '/m/put'].map((path) => routes[path].policies.cache.ttl), [undefined, '2m', '1m', '3m', '3m', '4m', '1m']);
    assert.deepEqual(await expand(Object.fromEntries(Object.entries(site).reverse())), routes);
});

test('a target ends the response and the rewrite above it', async () => {
    const routes = await expand({ '/a/**': { redirect: '/new' }, '/a/b': { retries: 1 }, '/a/c': 'localhost:1', '/a/d': { respond: 'ok' },
        '/r/**': { rewrite: '/v2/{*}', respond: { status: 503, unless: OFFICE } }, '/r/b': 'localhost:1' });
    assert.deepEqual(['/a/b', '/a/c', '/a/d', '/r/b'].map((path) => Object.keys(routes[path].policies ?? {})), [['redirect'], [], ['respond'], ['respond']]);
});

test("a site's timeouts and retries skip its folders", async () => {
    const routes = await expand({ attemptTimeout: '5m', retryDelay: '1s', '/files/**': './www' });
    assert.deepEqual([routes['/**'].attemptTimeout, routes['/files/**'].attemptTimeout], ['5m', undefined]);
});

test('headers add up by name, and a secret stays with its upstream', () => withSite(async (apply, get, upstream) => {
    await apply({ headers: { A: 'site', B: 0, 'X-Powered-By': false, request: { Authorization: 'Bearer {secret.token}' } },
        '/a/**': { headers: { a: 'path', request: { C: 'c' } } }, '/a/b': { headers: { B: false, request: { authorization: 'own' } } }, '/a/other': upstream, '/none': { headers: false } });
    for (const [path, ...expected] of [['/', 'site', '0', '', 'Bearer value', ''], ['/a/x', 'path', '0', '', 'Bearer value', 'c'], ['/a/b', 'path', '', '', 'own', 'c'],
        ['/a/other', 'path', '0', '', '', 'c'], ['/none', '', '', 'app', '', '']]) {
        const { headers, json } = await get(path);
        assert.deepEqual([headers.a, headers.b, headers['x-powered-by'], json.authorization, json.c].map((value) => value ?? ''), expected, path);
    }
}));

test('a rate is one count for all that it covers', () => withSite(async (apply, get) => {
    await apply({ rateLimit: '2/1h', rateHeaders: 'standard', '/x': { retries: 1 }, '/a/**': { rateLimit: '2/1h', limitBy: 'header:K' }, '/a/b': { retries: 1 }, '/a/free': { rateLimit: false } });
    assert.deepEqual(await statuses(get, '/', '/x', '/x', '/a', '/a/b', '/a/b', '/a/free'), [200, 200, 429, 200, 200, 429, 200]);
    assert.equal((await get('/a/b', { K: 'other' })).status, 200);
}));

test('apply removes the settings whose lines are deleted', () => withSite(async (apply, get) => {
    await apply({ rateLimit: '1/1h', headers: { A: 'b' }, '/a': { guard: './a.ts', access: OFFICE } });
    await apply({ '/a': { retries: 1 }, '/b': { cache: '1m' } });
    assert.deepEqual([await statuses(get, '/', '/', '/a'), (await get('/')).headers.a], [[200, 200, 200], undefined]);
}));

test('an entry does not inherit the response for the requests that miss it', () => withSite(async (apply, get) => {
    const entry = { when: { headers: { A: 'b' } }, access: '127.0.0.1' };
    await apply({ '/a/**': [entry, { respond: 403 }], '/b/**': [entry, { redirect: { to: '/login', status: 302 } }] });
    assert.deepEqual(await statuses(get, '/a', '/b'), [403, 302]);
    assert.deepEqual(await statuses((path) => get(path, { A: 'b' }), '/a', '/b'), [200, 200]);
}));

test('guard modules add up', () => withSite(async (apply, get) => {
    await apply({ '/a/**': { guard: './a.ts' }, '/a/b/**': { guard: ['./b.ts', 'a.ts'] }, '/a/b/c': { respond: 'private' }, '/a/open/**': { guard: false }, '/a/open/b': { guard: './b.ts' } });
    for (const [headers, expected] of [[{}, [401, 401, 200, 401, 400]], [{ 'X-a': 1 }, [200, 401, 200, 401, 400]], [{ 'X-b': 1 }, [401, 401, 200, 200, 400]], [{ 'X-a': 1, 'X-b': 1 }, [200, 200, 200, 200, 400]]])
        assert.deepEqual(await statuses((path) => get(path, headers), '/a', '/a/b/c', '/a/open/x', '/a/open/b', '/A/x'), expected);
}));

// Beside a guarded /admin/**: the lines, the message, and the lines that follow its advice.
const PHP = 'localhost:9000';
const MISTAKES = [
    [{ '/{app}/pub/**': { access: false }, '/admin/pub/a': PHP }, 'whose access differs: set access here', { '/{app}/pub/**': { access: false }, '/admin/pub/a': { access: false } }],
    [{ '/en/**': { stripPath: true } }, 'add the path /en/admin/** with respond: 404', { '/en/**': { stripPath: true }, '/en/admin/**': { respond: 404 } }],
    [{ '/en/**': { rewrite: '/{*}' } }, 'reaches /admin of the same upstream', { '/en/**': { rewrite: '/docs/{*}' } }],
    [{ '/u/{a}/{b}': { rewrite: '/{b}/{a}' } }, 'reaches /admin/x', { '/u/{a}/{b:[0-9]+}': { rewrite: '/{b}/{a}' } }],
    [{ '~/v[0-9]/(.*)': { rewrite: '/v/{1}' }, '/v1/a': { access: OFFICE } }, 'of the same upstream as /v1/a', { '~/v1/(.*)': { rewrite: '/v/{1}' }, '/v1/a': { access: OFFICE }, '/v/**': { respond: 404 } }],
    [{ '/up': { rewrite: '/admin/up' } }, 'set access here', { '/up': { rewrite: '/admin/up', access: false } }],
    [{ '/x/**': '127.0.0.1:3000/admin' }, 'reaches /admin/x', { '/x/**': '127.0.0.1:3001/admin' }],
    [{ '/admin/files/**': './www/private', '/files/**': './www' }, 'add the path /files/private/** with', { '/admin/files/**': './www/private', '/files/**': './www', '/files/private/**': { respond: 404 } }],
    [{ '/api/**': { access: OFFICE, stripPath: true } }, 'accept this with /**: {tags: [accept:path_bypass]}', { '/api/**': { access: OFFICE, stripPath: true }, '/**': { tags: ['accept:path_bypass'] } }],
    [{ '/a/**': { auth: { users: {} } }, '~/[ab]/x': { auth: { users: {}, optional: true } } }, 'or admit anonymous clients with tags: [accept:groups_replaced]',
        { '/a/**': { auth: { users: {} } }, '~/[ab]/x': { auth: { users: {}, optional: true }, tags: ['accept:groups_replaced'] } }],
    ...['/a, /b', '/a,/b', '/a /a/*', '/(a|b)/**'].map((path) => [{ [path]: { access: OFFICE } }, 'is one pattern', { '/{x:a|b}/**': { access: OFFICE } }]),
    [{ '/${P}/**': { access: OFFICE } }, 'a path has no variables'],
    [{ '/staff/.*': { access: OFFICE } }, 'guards only the names that begin with a dot: write /staff/**', { '/staff/**': { access: OFFICE } }],
    [{ '/v1/**': { rewrite: '/v2/**' } }, 'write rewrite: /v2/{*}'],
    [{ '/v1/**': { redirect: 'https://b.test/{request.uri}' } }, 'write redirect: https://example.com/{*}', { '/v1/**': { redirect: '/login?next={request.uri}' } }],
    [{ compress: true, policies: { compress: false } }, 'is given twice'],
    [{ headers: { remove: 'Server' } }, 'remove needs a direction', { headers: { response: { remove: 'Server' } } }],
    [{ headers: { frameDeny: true } }, 'frameDeny would be sent as a header'],
    [{ headers: { access: OFFICE } }, 'guard nothing', { headers: { Access: OFFICE } }],
    [{ auth: { oidc: { issuer: 'https://localhost:1', clientId: 'a', clientSecret: 'pasted-value-0123456789' } } }, 'secret not found: past...;'],
    [{ headers: { A: '{secret.a}' } }, 'works only at the end of a request header'],
    [{ '/f/**': { folder: './www', headers: { request: { A: '{secret.a}' } } } }, 'only to the upstream beside it'],
    [{ rateLimit: '1/1s', rateBurst: 2 }, 'is part of the rate', { rateLimit: ['10/1s burst 20', '100/1m'] }],
];

for (const [lines, message, fixed] of MISTAKES) {
    test(`${JSON.stringify(lines)} gets its fix`, async () => {
        const wrong = await check({ '/admin/**': { access: OFFICE }, ...lines });
        assert.ok(wrong.status === 1 && (wrong.stdout + wrong.stderr).includes(message), wrong.stderr);
        assert.equal(wrong.stderr.includes('--strict allows none'), /begin with a dot/.test(message), wrong.stderr);
        const right = await check({ '/admin/**': { access: OFFICE }, ...fixed });
        assert.equal(right.status, 0, right.stderr);
    });
}

test('too many paths that may overlap are rejected', async () => {
    const paths = (pattern) => Object.fromEntries(Array.from({ length: 500 }, (_, i) => [pattern(i), { access: OFFICE }]));
    assert.equal((await check(paths((i) => `/p${i}/**`))).status, 0);
    assert.match((await check(paths((i) => `/{a}/p${i}`))).stderr, /more than 100000 pairs/);
});
