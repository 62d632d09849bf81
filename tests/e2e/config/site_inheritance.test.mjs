// What a path has from the namespace, the site and the wider paths, as a real server serves it. SEED and SITES choose other random sites.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import test from 'node:test';
import { dgate } from '../lib/dgate.mjs';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { npmProject } from '../lib/npm_project.mjs';
import { seeded } from '../lib/seeded.mjs';

const marker = (name) => `import { middleware } from "dgate";
    export default middleware((request, next) => next(new Request(request, { headers: [...request.headers, ["X-Seen", "${name}"]] })));`;
const FILES = {
    'a.js': marker('a'),
    'b.js': marker('b'),
    'app.js': 'export default { fetch: (request) => new Response(`app ${request.headers.get("X-Seen")}`) };',
    'deny.js': 'export const requestModifier = () => 418;',
    'pass.js': 'export const requestModifier = () => true;',
    'www/a.css': 'file a.css',
    'www/img/b.png': 'file img/b.png',
    'www/dump.sql': 'file dump.sql',
};
const KEY = 'k'.repeat(32);
const LOGIN = { auth: { keys: { ada: KEY } } };
const OFFICE = { access: '10.0.0.0/8' };
const mark = (value) => ({ headers: { request: { 'X-Mark': value } } });

// Responds with the path that it got, the modules that ran, and the header of mark().
const echo = (req, res) => res.end([req.url, req.headers['x-seen'], req.headers['x-mark']].filter(Boolean).join(' '));

// sitesOf(url, dir) gives {name: [site, {"METHOD PATH HEADER:VALUE": the text of a 200, or the status}]}.
function expectSites(t, sitesOf, config = {}) {
    const dir = npmProject(t, FILES);
    return withUpstream(echo, (url) => {
        const cases = Object.entries(sitesOf(url, dir));
        const sites = Object.fromEntries(cases.map(([name, [site]]) => [`http://${name}.test`, { upstream: `${url}/site`, ...site }]));
        return withGateway({ workers: 1, sites, ...config }, async (gateway) => {
            for (const [name, [, expected]] of cases) {
                const got = {};
                for (const line of Object.keys(expected)) {
                    const [method, path, ...headers] = (line.startsWith('/') ? `GET ${line}` : line).split(' ');
                    const body = method === 'POST' ? 'four' : undefined;
                    const { status, text } = await gateway.proxy(path, { method, body, headers: { Host: `${name}.test`, ...Object.fromEntries(headers.map((h) => h.split(':'))) } });
                    got[line] = status === 200 ? text : text.includes('path_guarded') ? 'path_guarded' : status;
                }
                assert.deepEqual({ [name]: got }, { [name]: expected });
            }
        });
    });
}

test('a path inherits its target, modules, fields and policies', (t) => expectSites(t, (url, dir) => ({
    all: [{
        '/v1/**': { upstream: `${url}/v1`, module: [`${dir}/a.js`, `${dir}/b.js`], maxRequestBody: 2, policies: { headers: { request: { set: { 'X-Mark': 'm' } } } } },
        '/v1/export': { attemptTimeout: '5m' },
        '/v1/status': { module: false },
        '/v1/only/**': { module: [false, `${dir}/b.js`], headers: [false, { A: 'b' }] },
        '/v1/other': `${url}/other`,
    }, { '/v1/export': '/v1/v1/export a, b m', 'POST /v1/export': 413, '/v1/status': '/v1/v1/status m', '/v1/only/x': '/v1/v1/only/x b', '/v1/other': '/other/v1/other a, b m' }],
    short: [{ '/app/**': `${dir}/app.js`, '/app/a': { module: `${dir}/a.js` }, '/app/slow': { rateLimit: '9/1s' }, '/app/api': `${url}/api`, '/app/none': { module: false } },
        { '/app/a': 'app a', '/app/slow': 'app null', '/app/api': '/api/app/api', '/app/none': '/site/app/none' }],
    passes: [{ '/api/**': { upstream: `${url}/api`, stripPath: true, retries: 1 }, '/api/a/**': `${dir}/a.js`, '/api/a/x': { attemptTimeout: '5m', ...mark('m') } },
        { '/api/a/y': '/api/a/y a', '/api/a/x': '/api/a/x a m' }],
    guards: [{ guard: `${dir}/deny.js`, '/a/**': { guard: [false, `${dir}/pass.js`] }, '/a/b': mark('m'), '/c': { guard: `${dir}/pass.js` } }, { '/a/b': '/site/a/b m', '/c': 418 }],
    deny: [{ access: { deny: '127.0.0.1' }, '/a': { access: '127.0.0.0/8' }, '/b': { access: [false, '127.0.0.0/8'] } }, { '/a': 403, '/b': '/site/b' }],
    allow: [{ '/a/**': OFFICE, '/a/b': { access: { deny: '192.0.2.1' } }, '/a/c': { access: '127.0.0.1' } }, { '/a/b': 403, '/a/c': '/site/a/c' }],
    lists: [{ '/o/**': [{ methods: 'GET', upstream: `${url}/replica` }, { when: { headers: { A: 'b' } }, name: 'plain' }, { upstream: `${url}/primary` }], '/o/x': mark('m') },
        { '/o/x': '/replica/o/x m', 'PUT /o/x': '/primary/o/x m', 'PUT /o/x A:b': '/site/o/x m', 'PUT /o/y A:b': '/site/o/y' }],
    methods: [{ '/a/**': { methods: 'GET' }, '/a/b': mark('m'), '/a/put': { methods: 'PUT' }, '/a/own': `${url}/own`, '/l/**': [{ methods: 'GET' }], '/s/**': { methods: 'GET', ...mark('m') } },
        { '/a/x': '/site/a/x', 'DELETE /a/x': 405, '/a/b': '/site/a/b m', 'DELETE /a/b': 405, 'PUT /a/put': '/site/a/put', 'PUT /a/own': '/own/a/own', 'PUT /l/x': 405, 'PUT /s/x': '/site/s/x' }],
    root: [{ '/**': { methods: 'PUT', upstream: `${url}/put` } }, { '/x': '/site/x', 'PUT /x': '/put/x' }],
})));

test('an inherited stripPath, folder, rewrite or redirect gives the path that the wider pattern would', (t) => expectSites(t, (url, dir) => {
    const below = { '/api/a': mark('m'), '/api/b/**': mark('m'), '/api/c/{id}': mark('m'), '/api/d/{id}/**': mark('m'), '/api/e*': mark('m'), '~/api/.*\\.php': mark('m'), '/api/own/**': url };
    const rests = ['/a', '/b', '/b/', '/b/x', '/c/7', '/d/7', '/d/7/x', '/ex/y', '/x/y.php', '/b/y.php'];
    const sent = (prefix) => ({ ...Object.fromEntries(rests.map((rest) => [`/api${rest}`, `${prefix}${rest} m`])), '/api/own/x': '/api/own/x' });
    return {
        strip: [{ '/api/**': { upstream: `${url}/up`, stripPath: true }, ...below }, sent('/up')],
        prefix: [{ '/api/**': { rewrite: { prefix: '/v2' } }, ...below }, sent('/site/v2')],
        template: [{ '/api/**': { rewrite: '/v2/{*}' }, ...below }, sent('/site/v2')],
        site: [{ rewrite: '/v2/{*}', ...below }, sent('/site/v2/api')],
        names: [{ '/u/{id}/**': { rewrite: '/users/{id}/{*}' }, '/u/me/a': mark('m'), '/u/{name}/b': mark('m'), '~/s/([0-9]+)/(.*)': { rewrite: '/{2}/{1}' }, '/s/1/a': mark('m') },
            { '/u/me/a': '/site/users/me/a m', '/u/7/b': '/site/users/7/b m', '/s/1/a': '/site/a/1 m' }],
        segment: [{ '/img*': { stripPath: true }, '~/.*\\.css': mark('m') }, { '/img/a.css': '/site/a.css m', '/imgs/a.css': '/site/imgs/a.css m' }],
        ended: [{ '/api/**': { stripPath: true }, '/api/a': { stripPath: false }, '/api/b/**': { rewrite: { query: { set: { q: '1' } } } } }, { '/api/a': '/site/api/a', '/api/b/x': '/site/b/x?q=1' }],
        folder: [{ '/assets/**': `${dir}/www`, '/assets/img/**': { compress: true }, '~/.*\\.css': mark('m') }, { '/assets/img/b.png': 'file img/b.png', '/assets/a.css': 'file a.css', '/b.css': '/site/b.css m' }],
    };
}));

test('a guard, 403 or 404 covers all below it, and the requests keep their target', (t) => expectSites(t, (url, dir) => ({
    login: [{ '/admin': LOGIN, '/admin/api/**': `${url}/api`, '/admin/open': { auth: false }, '/admin/tag': { tags: ['public'] }, '~.*\\.php': `${url}/php` },
        { '/admin/x': 401, [`/admin/x X-API-Key:${KEY}`]: '/site/admin/x', '/admin/api/x': 401, [`/admin/api/x X-API-Key:${KEY}`]: '/api/admin/api/x', '/admin/open': '/site/admin/open',
            '/admin/tag': '/site/admin/tag', '/admin/x.php': 401, [`/admin/x.php X-API-Key:${KEY}`]: '/php/admin/x.php', '/x.php': '/php/x.php', '/admins': '/site/admins' }],
    home: [{ '/': OFFICE, '/a': `${url}/a` }, { '/x': 403, '/a': 403 }],
    page: [{ '/admin': { ...OFFICE, tags: ['accept:path_bypass'] } }, { '/admin': 403, '/admin/x': '/site/admin/x' }],
    tags: [{ '/a/**': OFFICE, '/a/b': { tags: ['public', 'accept:path_bypass'] }, '/c': OFFICE, '/c/d/**': { tags: ['public'] }, '/c/d/e': mark('m') }, { '/a/b': 403, '/c/d/x': '/site/c/d/x', '/c/d/e': 403 }],
    opens: [{ ...OFFICE, '/': { access: { allow: '127.0.0.1', deny: '192.0.2.1' } }, '/a': { access: false } }, { '/': '/site/', '/x': 403, '/a/x': 403 }],
    listed: [{ '/a': { policies: { access: { allow: ['10.0.0.0/8'] } } }, '/a/b': `${url}/b` }, { '/a/x': 403, '/a/b': 403 }],
    closed: [{ '/': { respond: 404 }, '/.git': { respond: 404 }, '/.git/own': `${url}/own`, '/*.sql': { respond: 403 }, '/files/**': `${dir}/www`, '/u/{id}': `${url}/u`, '/dumps/**': { respond: false } },
        { '/x': '/site/x', '/.git/config': 404, '/.git/own': '/own/.git/own', '/a/b.sql': 403, '/files/dump.sql': 403, '/files/a.css': 'file a.css', '/u/a.sql': 403, '/u/7': '/u/u/7', '/dumps/a.sql': '/site/dumps/a.sql' }],
    when: [{ '/a/**': { when: { headers: { A: 'b' } }, upstream: `${url}/a`, ...LOGIN }, '/i': { when: { headers: { A: 'b' } }, respond: 403 } },
        { '/a/x': 401, [`/a/x X-API-Key:${KEY}`]: '/site/a/x', '/i/x': '/site/i/x', '/i/x A:b': 403 }],
    verbs: [{ '/r/**': { methods: 'GET', ...OFFICE }, '/w/**': { methods: 'PUT', ...OFFICE }, '/w/a': `${url}/a` }, { 'PUT /r/x': 403, '/w/x': '/site/w/x', '/w/a': '/a/w/a', 'PUT /w/a': 403 }],
    other: [{ ...LOGIN, '/a/**': { when: { headers: { A: 'b' } }, auth: { users: {} } } }, { [`/a/x X-API-Key:${KEY}`]: '/site/a/x', [`/a/x A:b X-API-Key:${KEY}`]: 401 }],
    limited: [{ '/a/**': { methods: 'GET', ...OFFICE, tags: ['accept:method_bypass'] }, '~/.*\\.css': mark('m') }, { '/a/x.css': 403, 'PUT /a/x.css': '/site/a/x.css m' }],
    reads: [{ ...LOGIN, '/**': [{ methods: 'GET', auth: false }], '/a': `${url}/a` }, { '/a': 401, '/a/x': '/site/a/x', 'PUT /a/x': 401 }],
    wider: [{ '~/.*': { access: false }, '/a/**': OFFICE }, { '/a/x': 403, '/x': '/site/x' }],
    unless: [{ '/a': { respond: { status: 403, unless: '10.0.0.0/8' } }, '/a/own': `${url}/own`, '/a/ok': { respond: 'ok' } }, { '/a/x': 403, '/a/own': 403, '/a/ok': 'ok' }],
    pages: [{ '/{app}/staff/**': OFFICE, '/shop/**': `${url}/shop` }, { '/shop/staff/x': 403, '/shop/x': '/shop/shop/x' }],
})));

test("the namespace's header rules and deny list add up, and its maintenance page reaches every path", (t) => expectSites(t, (url) => ({
    headers: [{ namespace: 'headers', headers: { A: 'b' }, '/own': { headers: [false, { A: 'b' }] } }, { '/x': '/site/x n', '/own': '/site/own' }],
    deny: [{ namespace: 'deny', access: '127.0.0.0/8', '/own': { access: [false, '127.0.0.0/8'] } }, { '/x': 403, '/own': '/site/own' }],
    down: [{ namespace: 'down', '/api/**': `${url}/api` }, { '/api/x': 503 }],
    site: [{ respond: 503, '/api/**': `${url}/api`, '/health': { respond: 'ok' }, '/hooks/**': { respond: false } }, { '/api/x': 503, '/health': 'ok', '/hooks/x': '/site/hooks/x' }],
}), { namespaces: [
    { name: 'headers', policies: { headers: { request: { set: { 'X-Mark': 'n' } } } } },
    { name: 'deny', policies: { access: { deny: ['127.0.0.1'] } } },
    { name: 'down', policies: { respond: { status: 503 } } },
] }));

test("the maintenance file of a site's folder closes the paths with other targets", (t) => withUpstream(echo, (url) => {
    const dir = npmProject(t, FILES);
    const site = { folder: `${dir}/www`, static: { maintenance: '/down.html', revalidate: '0s' }, '/api/**': url, '/img/**': `${dir}/www/img`, '/app': `${dir}/app.js`, '/up': { upstream: url, static: false } };
    return withGateway({ workers: 1, sites: { 'http://a.test': site, 'http://b.test': { ...site, '/**': url } } }, async (gateway) => {
        const texts = (Host) => Promise.all(['/api/x', '/img/b.png', '/app', '/up'].map(async (path) => (await gateway.proxy(path, { headers: { Host } })).text));
        for (const expected of [['/api/x', 'file img/b.png', 'app null', '/up'], ['down', 'down', 'down', '/up']]) {
            for (const host of ['a.test', 'b.test']) await until(`${host} serves ${expected}`, async () => String(await texts(host)) === String(expected));
            writeFileSync(`${dir}/www/down.html`, 'down');
        }
        rmSync(`${dir}/www/down.html`);
        await until('the page is gone', async () => (await texts('a.test'))[0] === '/api/x');
    });
}));

test('an overlap that no route can express is rejected, with the line to write', async (t) => {
    const on = (regex) => ({ when: { headers: { A: { regex } } } });
    const dir = npmProject(t, { 'dgate.yaml': JSON.stringify({ sites: { 'http://a.test': { upstream: 'a:1', '/a/**': { ...on('a.*'), upstream: 'b:1' }, '/a/b': { ...on('.*b'), cache: '1m' } } } }) });
    const { status, stderr } = await dgate(dir, ['expand']);
    assert.match(stderr, /\/a\/b: takes requests from \/a\/\*\*, .*name a target here, as in upstream: HOST:PORT/);
    assert.equal(status, 2);
});

// Each pattern with an expression for all that a guard on it covers.
const PATTERNS = {
    '/a': /^\/a(\/|$)/, '/a/**': /^\/a(\/|$)/, '/a/b/**': /^\/a\/b(\/|$)/, '/a/{id}': /^\/a\/[^/]+(\/|$)/, '/a/{id}/**': /^\/a\/[^/]+(\/|$)/, '/{x}/b': /^\/[^/]+\/b(\/|$)/,
    '/{x}/b/**': /^\/[^/]+\/b(\/|$)/, '/c/*': /^\/c\//, '/*.js': /\.js(\/|$)/, '~/.*\\.css': /\.css(\/|$)/, '~/[ac]/x.*': /^\/[ac]\/x/,
};
const REQUESTS = ['/x', '/a', '/a/', '/a/x', '/a/b', '/a/b/x', '/a/y/z', '/c/b', '/c/b/x', '/c/x', '/q/b/x', '/x.js', '/a/x.js', '/a/b/y.js', '/c/y.css', '/a/y.css', '/a/b/x.css', '/a/x.css', '/a/y.css/z']
    .flatMap((path) => [{ path, method: 'GET' }, { path, method: 'PUT' }, { path, method: 'GET', headers: { A: 'b' } }]);

test('a path without a target moves no request, and a guard covers all below it', (t) => withUpstream(echo, async (url) => {
    const seeds = Array.from({ length: Number(process.env.SITES ?? 12) }, (_, i) => i + Number(process.env.SEED ?? 1));
    const cases = seeds.map((seed) => {
        const { pick } = seeded(seed);
        const free = Object.keys(PATTERNS);
        const take = () => free.splice(free.indexOf(pick(free)), 1)[0];
        const condition = () => pick([{}, {}, {}, { methods: 'GET' }, { when: { headers: { A: 'b' } } }]);
        const base = { upstream: `${url}/site`, tags: ['accept:path_bypass'] };
        for (const name of ['t1', 't2', 't3']) base[take()] = { upstream: `http://${name}.localhost:${new URL(url).port}/${name}`, ...pick([{}, { stripPath: true }, { rewrite: { prefix: '/p' } }]), ...condition() };
        const guarded = take();
        return { seed, base, guarded, more: { ...base, [guarded]: { ...LOGIN, ...condition() }, [take()]: { compress: true, ...condition() }, [take()]: { cors: 'https://a.test', ...condition() } } };
    });
    const sites = Object.fromEntries(cases.flatMap(({ seed, base, more }) => [[`http://base${seed}`, base], [`http://more${seed}`, more]]));
    await withGateway({ workers: 1, sites }, async (gateway) => {
        for (const { seed, guarded, more } of cases) {
            await Promise.all(REQUESTS.map(async ({ path, method, headers }) => {
                const send = (host, extra) => gateway.proxy(path, { method, headers: { Host: `${host}${seed}`, ...headers, ...extra } });
                const [before, after, anonymous] = [await send('base'), await send('more', { 'X-API-Key': KEY }), await send('more')];
                const where = `seed ${seed}: ${method} ${path} ${JSON.stringify(headers)} in ${JSON.stringify(more)}`;
                // An expression that strips the whole path leaves a slash.
                assert.equal(after.text.replace(/^(\/t\d)\/$/, '$1'), before.text.replace(/^(\/t\d)\/$/, '$1'), where);
                assert.equal(anonymous.status, PATTERNS[guarded].test(path) ? 401 : 200, where);
            }));
        }
    });
    t.diagnostic(`${cases.length} sites`);
}));

test('mcp.tools is a target: without an upstream beside it, it offers routes', () => withUpstream(echo, (url) => {
    const site = { upstream: url, attemptTimeout: '5s', '/orders': { name: 'orders', methods: 'GET' }, '/mcp': { mcp: { tools: ['orders'] } } };
    return withGateway({ workers: 1, sites: { 'http://a.test': site } }, async (gateway) => {
        const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'orders' } });
        const { json } = await gateway.proxy('/mcp', { method: 'POST', body, headers: { Host: 'a.test', 'Content-Type': 'application/json' } });
        assert.deepEqual(json.result.content, [{ type: 'text', text: '/orders' }]);

        writeFileSync(`${gateway.dir}/guard.json`, JSON.stringify({ sites: { 'http://a.test': { upstream: url, '/mcp': { mcp: { tools: ['search'] } } } } }));
        const { status, stderr } = await dgate(gateway.dir, ['check', 'guard.json']);
        assert.equal(status, 1);
        assert.match(stderr, /search is not a route .* write its upstream or service beside mcp/);
    });
}));
