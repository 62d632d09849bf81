// The Kong import of headers, expression routes, regular expressions that span segments, and shared rate limits.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withKong } from '../lib/kong_import.mjs';

const KEY_AUTH = { name: 'key-auth' };
const CONSUMERS = ['ada', 'bob'].map((key) => ({ username: key, keyauth_credentials: [{ key }] }));
const limit = (config) => ({ name: 'rate-limiting', config });

// Each route has a service of its own, so the upstream's path begins with the route's name.
async function load(kong, routes, more) {
    const services = routes.map((route) => ({ name: route.name, url: `${kong.upstream}/${route.name}`, routes: [route] }));
    const imported = await kong.load({ consumers: CONSUMERS, services, ...more });
    assert.equal(imported.status, 0, imported.stderr);
    return imported;
}

// rows: [path, the upstream's path or the status, headers, method]
async function check(kong, rows) {
    for (const [path, expected, headers, method] of rows) {
        const response = await kong.send(path, { headers, method });
        assert.equal(response.headers['x-url'] ?? response.status, expected, JSON.stringify([path, headers, method]));
    }
}

test('headers become conditions, and a later import can remove them', () => withKong(async (kong) => {
    const open = { name: 'open', paths: ['/api/users'], strip_path: false };
    const routes = [
        open,
        { name: 'v2', paths: ['/api'], headers: { 'X-Version': ['V2', 'v3'] }, plugins: [KEY_AUTH] },
        { name: 'phone', paths: ['/phone'], headers: { 'User-Agent': ['~*android|iphone'] } },
        { name: 'both', paths: ['/shop'], headers: { A: ['1'], B: ['1'] } },
        { name: 'host', paths: ['/shop'], headers: { C: ['1'] }, hosts: ['shop.example'] },
    ];
    await load(kong, routes);
    await check(kong, [
        ['/api/users', '/open/api/users', { 'X-Version': 'v1' }],
        ['/api/users', 401, { 'X-Version': 'v2' }],
        ['/api/users/7', '/v2/users/7', { 'x-version': 'V3', apikey: 'ada' }],
        ['/phone/x', '/phone/x', { 'User-Agent': 'Mozilla (iPhone)' }],
        ['/phone/x', 404, { 'User-Agent': 'curl' }],
        ['/shop/x', '/both/x', { A: '1', B: '1', Host: 'shop.example' }],
        ['/shop/x', '/host/x', { A: '1', B: '1', C: '1', Host: 'shop.example' }],
    ]);
    await load(kong, [{ name: 'v2', paths: ['/api'], plugins: [KEY_AUTH] }, { ...open, paths: ['/'] }]);
    await check(kong, [['/api/users', 401]]);
}));

test('expression routes keep their priority', () => withKong(async (kong) => {
    const route = (name, priority, expression) => ({ name, priority, expression, strip_path: false });
    await load(kong, [
        route('low', 1, 'http.path == "/a/b"'),
        route('high', 9, '(http.method == "GET" || http.method == "PUT") && http.path ^= "/a"'),
        route('beta', 20, 'http.path ^= "/a" && (lower(http.headers.x_beta) == "yes" || http.queries.beta ~ r#"^\\d"#)'),
        route('php', 30, 'http.path =^ ".php" && http.host =^ ".example"'),
        { name: 'classic', paths: ['~/a/b$'], methods: ['DELETE', 'POST'], regex_priority: 100 },
    ]);
    await check(kong, [
        ['/a/b', '/high/a/b'],
        ['/a/b', '/low/a/b', {}, 'POST'],
        ['/a/b', '/beta/a/b', { 'X-Beta': 'YES' }, 'POST'],
        ['/a/c?beta=1x', '/beta/a/c?beta=1x'],
        ['/a/c?beta=x1', '/high/a/c?beta=x1'],
        ['/a/c.php', '/php/a/c.php', { Host: 'www.example' }],
        ['/a/c.php', '/high/a/c.php'],
    ]);
}));

test('regular expressions that span segments keep their priority, captures and guard', () => withKong(async (kong) => {
    const rewrite = { name: 'request-transformer', config: { replace: { uri: '/$(uri_captures[2])/$(uri_captures.dir)' } } };
    await load(kong, [
        { name: 'all', paths: ['/'] },
        { name: 'png', paths: ['~/files/.*\\.png$'], strip_path: false, plugins: [KEY_AUTH] },
        { name: 'logo', paths: ['~/files/logo\\.png$'], regex_priority: 1, strip_path: false },
        { name: 'one', paths: ['~/files/[^/]+$'], regex_priority: 0, methods: ['POST'], strip_path: false },
        { name: 'cut', paths: ['~/v/.*/end'] },
        { name: 'moved', paths: ['~/m/(?<dir>.+)/(\\w+)\\.txt$'], plugins: [rewrite] },
        { name: 'digits', paths: ['~/d/.*/\\w$'], plugins: [KEY_AUTH] },
    ]);
    await check(kong, [
        ['/files/a/b.png', 401],
        ['/files/a/b.png', '/png/files/a/b.png', { apikey: 'ada' }],
        ['/files/a/b.gif', '/all/files/a/b.gif'],
        ['/files/logo.png', '/logo/files/logo.png'],
        ['/files/x.png', '/one/files/x.png', {}, 'POST'],
        ['//files/a.png', 503],
        ['/d/a/%C3%A9', 503],
        ['/d/a%20b/xy', '/all/d/a%20b/xy'],
        ['/v/1/2/end', '/cut'],
        ['/v/1/end/x/y', '/cut/x/y'],
        ['/m/a/b/c.txt', '/moved/c/a/b'],
    ]);
}));

test('a limit keeps its windows, and one counter for all its routes and hosts', () => withKong(async (kong) => {
    const statuses = async (requests) => {
        const all = [];
        for (const [path, headers] of requests) all.push((await kong.send(path, { headers })).status);
        return all;
    };
    const routes = [
        { name: 'a', paths: ['/a'] },
        { name: 'b', paths: ['/b'], hosts: ['b.example'] },
        { name: 'own', paths: ['/own'], hosts: ['b.example'], plugins: [limit({ minute: 100, year: 1 })] },
        { name: 'keys', paths: ['/keys'], plugins: [KEY_AUTH] },
    ];
    const { stderr } = await load(kong, routes, { plugins: [limit({ hour: 2, month: 1000 })] });
    const b = { Host: 'b.example' };
    assert.equal(stderr, '');
    assert.deepEqual(await statuses([['/b'], ['/a'], ['/b', b], ['/a', b], ['/own', b], ['/own', b]]), [404, 200, 200, 429, 200, 429]);
    assert.deepEqual(await statuses(['ada', 'ada', 'ada', 'bob'].map((apikey) => ['/keys', { apikey }])), [200, 200, 429, 200]);
    assert.equal((await kong.send('/a')).headers['x-ratelimit-limit-hour'], '2');
    await load(kong, routes);
    assert.deepEqual(await statuses([['/a'], ['/b', b], ['/b']]), [200, 200, 404]);
}));

test("a consumer's own limit has one counter for all routes, with or without a global limit", () => withKong(async (kong) => {
    const routes = [{ name: 'a', paths: ['/a'], plugins: [KEY_AUTH] }, { name: 'b', paths: ['/b'], hosts: ['b.example'], plugins: [KEY_AUTH] }];
    const rounds = [[{ day: 3 }, [limit({ day: 1 })], [200, 429, 429, 429]], [{ hour: 3 }, [], [200, 200, 200, 200]]];
    for (const [own, plugins, others] of rounds) {
        const { stderr } = await load(kong, routes, { plugins, consumers: [{ ...CONSUMERS[0], plugins: [limit(own)] }, CONSUMERS[1]] });
        assert.doesNotMatch(stderr, /rate-limiting/);
        for (const [apikey, expected] of [['ada', [200, 200, 200, 429]], ['bob', others]]) {
            const statuses = [];
            for (const path of ['/a', '/b', '/a', '/b']) statuses.push((await kong.send(path, { headers: { apikey, Host: 'b.example' } })).status);
            assert.deepEqual(statuses, expected, apikey);
        }
    }
}));
