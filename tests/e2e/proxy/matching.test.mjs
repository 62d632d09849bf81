// Route matching by host, headers, query, cookies and whole-path expressions. Each request is also explained, and
// the explanation must name the route that served it.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import test, { after, before } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { cli } from '../lib/cli.mjs';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { Gateway, request, tlsPortOf } from '../lib/gateway.mjs';
import { withTeamHosts } from '../lib/teams.mjs';

const ca = new TestCa();
let gateway;
let upstream;
let served = 0;

before(async () => {
    const { certFile, keyFile } = ca.issue(['*.example.test']);
    upstream = http.createServer((req, res) => {
        served++;
        res.writeHead(200, { 'X-Route': req.headers['x-dgate-route'], 'X-Url': req.url, 'Cache-Control': 'max-age=600' }).end(req.headers['x-dgate-route']);
    }).listen(0, '127.0.0.1');
    await once(upstream, 'listening');
    gateway = await new Gateway({ workers: 1, proxy: { enable_h2c: true, tls: { port: 0, cert_file: certFile, key_file: keyFile } } }).start();
    await gateway.put('service', { name: 'up', urls: [`http://127.0.0.1:${upstream.address().port}`] });
});
after(async () => {
    await gateway.remove();
    upstream.closeAllConnections();
    upstream.close();
});

const route = (name, path, more) => ({ name, paths: [path], methods: ['*'], service: 'up', ...more });
const add = (name, path, more) => gateway.put('route', route(name, path, more));
const put = (name, path, more) => gateway.admin('PUT', '/api/v1/route', route(name, path, more));
const explain = async (path, { method, headers } = {}) => (await gateway.admin('POST', '/api/v1/route-explain', { url: gateway.proxyUrl + path, method, headers })).json.data;
const reasons = ({ others }) => Object.fromEntries(others.map(({ name, reason }) => [name, reason]));

// Returns the route that serves the request, or the status.
async function winner(path, headers = {}, method = 'GET') {
    const response = await gateway.proxy(path, { method, headers });
    const explained = await explain(path, { method, headers });
    assert.equal(explained.route?.name, response.headers['x-route'], JSON.stringify(explained));
    if (response.status !== 200) assert.equal(explained.result, response.json.code);
    return response.headers['x-route'] ?? response.status;
}

test('hosts: exact, wildcards by length, then any host, until a route matches', async () => {
    await add('any', '/h/**');
    await add('wide', '/h/wide/**', { hosts: ['*.example'] });
    await add('narrow', '/h/*', { hosts: ['*.shop.example'], methods: ['GET'] });
    await add('exact', '/h/wide/x', { hosts: ['A.shop.example', '::1'] });
    assert.equal(await winner('/h/wide/x', { Host: 'a.SHOP.example.:8443' }), 'exact');
    assert.equal(await winner('/h/wide/x', { Host: '[::1]:80' }), 'exact');
    assert.equal(await winner('/h/wide/y', { Host: 'a.shop.example' }), 'narrow');
    assert.equal(await winner('/h/wide/y', { Host: 'b.a.shop.example' }, 'POST'), 'wide');
    assert.equal(await winner('/h/wide/y', { Host: 'shop.example' }), 'wide');
    assert.equal(await winner('/h/wide/y', { Host: 'example' }), 'any');
    assert.deepEqual(reasons(await explain('/h/wide/x', { headers: { Host: 'b.shop.example' } })), { any: 'outranked_by_host', wide: 'outranked_by_host', exact: 'host' });
    await gateway.admin('DELETE', '/api/v1/route/default/narrow');
    assert.equal(await winner('/h/wide/y', { Host: 'a.shop.example' }), 'wide');
});

test('conditions: exact, lists, case, regular expressions, presence', async () => {
    await add('plain', '/c');
    await add('version', '/c', { when: { headers: { 'X-Version': ['v2', 'v3'] } } });
    await add('mobile', '/c', { when: { headers: { 'User-Agent': { regex: '.*mobile.*', ignoreCase: true } } } });
    await add('search', '/c', { when: { query: { 'a b': 'é&' } } });
    await add('debug', '/c', { when: { query: { debug: { present: true } }, cookies: { session: { present: false } } } });
    await add('beta', '/c', { when: { cookies: { beta: { regex: 'yes|1' } } } });
    await add('socket', '/c', { when: { headers: { Upgrade: { exact: 'websocket', ignoreCase: true } } } });
    assert.equal(await winner('/c', { 'x-version': 'v3' }), 'version');
    assert.equal(await winner('/c', { 'X-Version': ['v1', 'v2'] }), 'version');
    for (const value of ['V2', 'v22', 'v', '']) assert.equal(await winner('/c', { 'X-Version': value }), 'plain');
    assert.equal(await winner('/c', { 'User-Agent': 'An Mobile/1' }), 'mobile');
    assert.equal(await winner('/c?x=1&a+b=%C3%a9%26'), 'search');
    assert.equal(await winner('/c?a%20b=first&a+b=%C3%A9%26'), 'plain');
    assert.equal(await winner('/c?debug'), 'debug');
    assert.equal(await winner('/c?debug', { Cookie: 'session=1' }), 'plain');
    assert.equal(await winner('/c', { Cookie: 'a=b; beta=1' }), 'beta');
    for (const Cookie of ['beta=10', 'xbeta=1', 'a=beta=1', 'Beta=1']) assert.equal(await winner('/c', { Cookie }), 'plain');
    assert.equal(await winner('/c', { Connection: 'Upgrade', Upgrade: 'WebSocket' }), 'socket');

    const session = http2.connect(gateway.proxyUrl);
    const [head] = await once(session.request({ ':path': '/c', cookie: ['a=b', 'beta=yes'] }).resume(), 'response');
    session.destroy();
    assert.equal(head['x-route'], 'beta');
});

test('a line break in a query value does not evade an expression', async () => {
    await add('open', '/nl');
    await add('guarded', '/nl', { when: { query: { q: { regex: '.*admin.*' } } } });
    assert.equal(await winner('/nl?q=%0Aadmin%0D%0A'), 'guarded');
    assert.equal(await winner('/nl?q=%0Auser'), 'open');
});

test('precedence: path, method, headers, query, cookies, order, name', async () => {
    const [one, two] = [{ A: '1' }, { A: '1', B: '1' }];
    const ladder = [
        ['p7', '/p/x', {}, 'outranked_by_path'],
        ['p6', '/p/*', { methods: ['GET'] }, 'outranked_by_method'],
        ['p5', '/p/*', { when: { headers: two } }, 'outranked_by_conditions'],
        ['p4', '/p/*', { when: { headers: one, query: one } }, 'outranked_by_conditions'],
        ['p3', '/p/*', { when: { headers: one, cookies: two } }, 'outranked_by_conditions'],
        ['p2', '/p/*', { when: { headers: one }, order: '10' }, 'outranked_by_order'],
        ['p1', '/p/*', { when: { headers: one }, order: '9' }, 'outranked_by_order'],
        ['p0a', '/p/*', { when: { headers: { B: '1' } } }, 'outranked_by_name'],
        ['p0b', '/p/*', { when: { headers: one } }, 'outranked_by_conditions'],
        ['p00', '/p/*', { when: { headers: { A: { regex: '.*' } } } }],
    ];
    const headers = { ...two, Cookie: 'A=1; B=1' };
    for (const [name, path, more] of [...ladder].reverse()) await add(name, path, more);
    for (const [i, [name, , , reason]] of ladder.entries()) {
        assert.equal(await winner('/p/x?A=1', headers), name);
        assert.equal(reasons(await explain('/p/x?A=1', { headers }))[ladder[i + 1]?.[0]], reason);
        await gateway.admin('DELETE', `/api/v1/route/default/${name}`);
    }
});

test('expressions: after exact paths, before prefixes, with captures', async () => {
    await add('tree', '/r/**');
    await add('logo', '/r/img/logo.png');
    await add('png', '~/r/(.+)\\.(?<type>png|gif)', { policies: { rewrite: { path: '/{type}/{1}' } } });
    await add('short', '~/r/.*g');
    await add('moved', '~(?i)/old(?:/(v\\d+))?/(.*)', { service: '', policies: { redirect: { to: '/{2}?v={1}' } } });
    assert.equal(await winner('/r/img/logo.png'), 'logo');
    assert.equal(await winner('/r/img/a.png'), 'png');
    assert.equal(await winner('/r/img/a.png/x'), 'tree');
    assert.equal(await winner('/x/r/a.png'), 404);
    assert.equal((await gateway.proxy('/r/a/b%20c.gif?q=1')).headers['x-url'], '/gif/a/b%20c?q=1');
    assert.deepEqual((await explain('/r/a/b.gif')).route.params, { 1: 'a/b', 2: 'gif', type: 'gif' });
    assert.equal((await gateway.proxy('/r/a/...png')).status, 400, 'a capture must not become a dot segment');
    assert.equal((await gateway.proxy('/OLD/v2/a/b')).headers.location, '/a/b?v=v2');
    assert.equal((await gateway.proxy('/old/a')).headers.location, '/a?v=');
    assert.doesNotMatch((await gateway.proxy('/old//other.example')).headers.location ?? '', /^\/\//);
    await add('short', '~/r/.*g', { order: 'first' });
    assert.equal(await winner('/r/img/a.png'), 'short');
    assert.deepEqual(reasons(await explain('/r/img/a.png')), { png: 'outranked_by_order', tree: 'outranked_by_path' });
});

test('an expression that runs away fails its request, and does not fall through', async () => {
    const [regex, text] = ['(a|aa)+(b|bb)[cd]', `${'a'.repeat(60)}bx`];
    await add('open', '/slow/**');
    await add('slow-path', `~/slow/${regex}`);
    await add('slow-header', '/slow/h', { when: { headers: { 'X-A': { regex } } } });
    assert.equal(await winner(`/slow/${text}`), 500);
    assert.equal(await winner('/slow/h', { 'X-A': text }), 500);
    assert.equal(await winner('/slow/h', { 'X-A': 'abc' }), 'slow-header');
    await add('long', '/slow/long', { when: { headers: { 'X-A': { regex: '(?:[a-z]+,)*x' } } } });
    assert.equal(await winner('/slow/long', { 'X-A': `${'ab,'.repeat(2000)}x` }), 'long');
});

test('405 and Allow count only routes whose host and conditions match', async () => {
    await add('m-put', '/m', { methods: ['PUT'], when: { headers: { A: '1' } } });
    await add('m-get', '~/m|/n', { methods: ['GET'], hosts: ['m.example'] });
    assert.equal(await winner('/m', {}, 'PUT'), 404);
    assert.equal(await winner('/m', {}, 'POST'), 404);
    assert.equal(await winner('/m', { A: '1' }, 'POST'), 405);
    assert.equal(await winner('/n', { Host: 'm.example' }, 'HEAD'), 'm-get');
    assert.equal((await gateway.proxy('/m', { method: 'POST', headers: { A: '1', Host: 'm.example' } })).headers.allow, 'GET, HEAD, PUT');
    assert.equal((await explain('/m', { method: 'POST', headers: { A: '1' } })).allow, 'PUT');
});

test('a CORS preflight reaches the policy of a route with conditions, but never its upstream', async () => {
    const cors = (origin) => ({ policies: { cors: { origins: [origin] } }, methods: ['PUT'] });
    const preflight = (path, Origin, listed) => gateway.proxy(path, {
        method: 'OPTIONS', headers: { Origin, 'Access-Control-Request-Method': 'PUT', ...(listed && { 'Access-Control-Request-Headers': listed }) },
    });
    await add('tenant-a', '/cors', { when: { headers: { 'X-Tenant': 'a' } }, ...cors('https://a.example') });
    await add('tenant-b', '/cors', { when: { headers: { 'X-Tenant': 'b' } }, ...cors('https://b.example') });
    await add('by-cookie', '/cors/cookie', { when: { cookies: { beta: '1' } }, ...cors('https://a.example') });
    await add('no-policy', '/cors/secret', { when: { headers: { 'X-Tenant': 'a' } } });
    const count = served;
    for (const origin of ['https://a.example', 'https://b.example']) {
        const response = await preflight('/cors', origin, 'content-type,x-tenant');
        assert.deepEqual([response.status, response.headers['access-control-allow-origin']], [204, origin]);
    }
    assert.equal((await preflight('/cors', 'https://c.example', 'x-tenant')).status, 404);
    assert.equal((await preflight('/cors/cookie', 'https://a.example')).status, 204);
    assert.equal((await preflight('/cors/secret', 'https://a.example', 'x-tenant')).status, 404);
    assert.equal(served, count);
    const explained = await explain('/cors', { method: 'OPTIONS', headers: { Origin: 'https://b.example', 'Access-Control-Request-Method': 'PUT' } });
    assert.deepEqual([explained.preflight, explained.method, explained.route.name, reasons(explained)], [true, 'PUT', 'tenant-b', { 'tenant-a': 'preflight' }]);
});

test('the cache keeps the responses of each route apart', async () => {
    const policies = { cache: { ttl: '10m' } };
    await add('cache-all', '/cache', { policies });
    await add('cache-beta', '/cache', { policies, when: { headers: { 'X-Beta': '1' } } });
    const count = served;
    for (let i = 0; i < 2; i++) {
        assert.equal((await gateway.proxy('/cache', { headers: { 'X-Beta': '1' } })).text, 'cache-beta');
        assert.equal((await gateway.proxy('/cache')).text, 'cache-all');
    }
    assert.equal(served, count + 2);
});

test('a PUT that omits the fields keeps them; empty values, PATCH and edit remove them', async () => {
    const fields = { hosts: ['k.example'], when: { headers: { A: '1' } }, order: 'o' };
    const stored = async () => {
        const { hosts, when, order } = (await gateway.admin('GET', '/api/v1/route/default/keep')).json.data;
        return JSON.parse(JSON.stringify({ hosts, when, order }));
    };
    const removals = [
        () => add('keep', '/keep', { hosts: [], when: {}, order: '' }),
        () => gateway.admin('PATCH', '/api/v1/route/default/keep', { hosts: null, when: { headers: { A: null } }, order: null }),
        () => cli(gateway.adminUrl, 'route edit keep', { env: { EDITOR: "sed -i -E '/^(hosts|when|order):|k\\.example|^ +(headers|A):/d'" } }),
    ];
    for (const remove of removals) {
        await add('keep', '/keep', fields);
        await add('keep', '/keep', { tags: ['older-client'] });
        assert.deepEqual(await stored(), fields);
        assert.equal(await winner('/keep', { Host: 'k.example' }), 404);
        await remove();
        assert.deepEqual(await stored(), {});
        assert.equal(await winner('/keep'), 'keep');
    }
});

test('wrong values and conflicts are rejected with their field', async () => {
    const rows = [
        ...['a.example:80', '10.0.0.1:80', '[::1]', '[::1]:80', ' ::1', '*', 'a.*', '*example', 'a..b', 'a.example.', 'é.example', ''].map((host) => [{ hosts: [host] }, 'hosts[0]']),
        [{ when: 'x' }, 'when'],
        [{ when: { header: {} } }, 'when.header', 'unknown_field'],
        [{ when: { headers: ['A'] } }, 'when.headers'],
        ...['Host', 'Connection', 'a b'].map((name) => [{ when: { headers: { [name]: 'x' } } }, `when.headers.${name}`]),
        ...[true, 2, [], ' x', {}, { exact: 'a', regex: 'a' }].map((A) => [{ when: { headers: { A } } }, 'when.headers.A']),
        [{ when: { headers: { A: '1', a: '2' } } }, 'when.headers.a'],
        [{ when: { query: { q: { regex: '(' } } } }, 'when.query.q.regex'],
        [{ when: { query: { q: { prefix: 'a' } } } }, 'when.query.q.prefix', 'unknown_field'],
        [{ when: { cookies: { c: { present: true, ignoreCase: true } } } }, 'when.cookies.c.ignoreCase'],
        ...['~', '~/(', '~api/.*', '~ /api', '~/café', `~/${'(a)'.repeat(33)}`].map((path) => [{ paths: [path] }, 'paths[0]']),
        [{ hosts: Array.from({ length: 100 }, (_, i) => `h${i}`), paths: Array.from({ length: 100 }, (_, i) => `/${i}`) }, 'hosts'],
    ];
    for (const [fields, path, code = 'invalid_value'] of rows) assertError(await put('bad', '/bad', fields), invalid(path, code));
    await add('first', '/same', { hosts: ['a.example', 'b.example'], when: { headers: { A: '1' } } });
    const second = { hosts: ['B.example'], when: { headers: { a: { exact: ['1'] } } } };
    assertError(await put('second', '/same', second), invalid('paths[0]', 'route_conflict', 'first'));
    await add('second', '/same', { ...second, order: 'a' });
    assert.equal(await winner('/same', { Host: 'b.example', A: '1' }), 'second');
});

test('dgate-cli route explain', async () => {
    const run = (args) => cli(gateway.adminUrl, args);
    assert.equal((await run('route create e2 paths=/e/{id} methods=POST service=up hosts=e.example \'when={"headers":{"X-V":"2"},"cookies":{"c":"1"}}\'')).status, 0);
    await add('e1', '/e/**');
    const won = await run("route explain e.example/e/7?a=b -X POST -H 'X-V: 2' -b c=1 -o table");
    assert.equal(won.status, 0, won.stderr);
    assert.match(won.stdout, /^POST e\.example\/e\/7 -> route default\/e2\n {2}\{id\} = 7\n[^]*\ne1 +\/e\/\*\* +loses +.*e\.example/);
    const lost = JSON.parse((await run("route explain https://e.example/e/7 --method POST --header 'X-V: secret'")).stdout);
    assert.deepEqual([lost.route.name, reasons(lost)], ['e1', { e2: 'condition' }]);
    assert.doesNotMatch(lost.others[0].detail, /secret/);
    assert.equal((await run('route explain /nowhere')).status, 1);
    for (const args of ['', '/a /b', '/a -H nocolon']) assert.equal((await run(`route explain ${args}`)).status, 2);
    for (const [body, path] of [[{}, 'url'], [{ url: 'http://a/%zz' }, 'url'], [{ url: 'http://a', method: 'a b' }, 'method'], [{ url: 'http://a', headers: { A: 1 } }, 'headers']]) {
        assertError(await gateway.admin('POST', '/api/v1/route-explain', body), invalid(path, 'invalid_value'));
    }
});

test("a domain's clientCa holds for route hosts", async () => {
    const port = await tlsPortOf(gateway);
    const { cert, key } = ca.issue(['ada']);
    const get = (servername, Host, options) => request(`https://127.0.0.1:${port}/mtls`, { ca: ca.cert, servername, headers: { Host }, ...options });
    await gateway.put('domain', { name: 'rest', patterns: ['*'], priority: -1 });
    await gateway.put('domain', { name: 'closed', patterns: ['closed.example.test'], clientCa: ca.cert });
    await add('mtls', '/mtls', { hosts: ['closed.example.test'] });
    assert.equal((await get('closed.example.test', 'closed.example.test', { cert, key })).text, 'mtls');
    assert.equal((await get('open.example.test', 'open.example.test')).status, 404);
    for (const Host of ['closed.example.test', 'CLOSED.example.test.']) {
        assert.equal((await get('open.example.test', Host)).status, 421);
        assert.equal((await gateway.proxy('/mtls', { headers: { Host } })).status, 403);
    }
});

test("hosts take nothing from another namespace's domain, and explanations respect roles", () => withTeamHosts(async (teams) => {
    const fields = { paths: ['/**'], methods: ['*'], policies: { respond: { text: 'taken' } } };
    const { warnings } = await teams.ok('b', 'PUT', 'route/b/take', { ...fields, hosts: ['a.example', 'free.example', '*.example'] });
    assert.deepEqual(warnings.map((text) => /hosts\[\d\]/.exec(text)[0]), ['hosts[0]', 'hosts[1]']);
    assert.deepEqual([await teams.owner('a.example'), await teams.owner('free.example'), await teams.owner('b.example')], ['a', 404, 'taken']);
    const explainAs = (who, host) => teams.call(who, 'POST', 'route-explain', { url: `http://${host}/` });
    assert.deepEqual((await explainAs('viewerA', 'a.example')).json.data.others, []);
    assert.equal((await explainAs('b', 'b.example')).json.data.route.name, 'take');
    assert.equal((await explainAs('root', 'free.example')).json.data.namespace, 'default');
    assertError(await explainAs('b', 'a.example'), coded('forbidden'));
    assert.equal((await explainAs('anonymous', 'a.example')).status, 401);
}));
