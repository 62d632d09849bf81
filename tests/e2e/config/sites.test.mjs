// The short form "sites", in the server's file and in the CLI.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';
import Ajv from 'ajv';
import Ajv2020 from 'ajv/dist/2020.js';
import { cli } from '../lib/cli.mjs';
import { dgate } from '../lib/dgate.mjs';
import { Gateway, SERVER, freePort, request, temporaryDirectory, until, withGateway, withUpstream } from '../lib/gateway.mjs';

const dir = realpathSync(temporaryDirectory());
after(() => rmSync(dir, { recursive: true }));
const MODULE = 'export default { fetch: () => new Response("module") };';
writeFileSync(join(dir, 'app.ts'), MODULE);

function expand(content) {
    writeFileSync(join(dir, 'dgate.yaml'), typeof content === 'string' ? content : JSON.stringify(content));
    return cli('', ['expand', '-o', 'json'], { cwd: dir });
}

async function expanded(content) {
    const { status, stdout, stderr } = await expand(content);
    assert.equal(status, 0, stderr);
    return JSON.parse(stdout);
}

const check = (file) => spawnSync(SERVER, ['--check', '-c', file], { cwd: dir, encoding: 'utf8' });
const echo = (name) => (req, res) => res.end(`${name} ${req.headers.host} ${req.url}`);
const authority = (url) => new URL(url).host;

test('one line is a domain, a service, a route and the settings for HTTPS, however it is spelled', async () => {
    const name = 'app.example.com';
    for (const text of [
        'sites:\n  app.example.com: localhost:3000\n',
        '\ufeffsites:\r\n  APP.Example.com.: localhost:3000\r\n',
        'Sites:\n  HTTPS://app.example.com:443/:\n    Upstream: [http://localhost:3000]\n',
        'sites:\n  app.example.com:\n    /**: localhost:${NO_SUCH_PORT:-3000}\n',
    ]) {
        assert.deepEqual(await expanded(text), {
            proxy: { tls: { port: 443 }, redirect_https: [name] },
            domains: [{ name, patterns: [name], acme: true }],
            services: [{ name, urls: ['http://localhost:3000'] }],
            routes: [{ name, hosts: [name], paths: ['/**'], methods: ['*'], service: name, preserveHost: true, redirectHttps: true, tags: [`from-site:${name}`] }],
        }, text);
    }
});

test('settings of the file stay, and only public HTTPS sites use ACME', async () => {
    const own = await expanded({ proxy: { port: 8080, tls: { port: 8443 }, redirectHttps: [] }, sites: { 'a.example:8443': 'h:1', 'http://b.example:8080': 'h:1' } });
    assert.equal(own.proxy, undefined);
    assert.equal(own.listeners, undefined);
    const { proxy, domains } = await expanded({ sites: { 'http://a.example': 'unix:/run/a.sock', 'app.localhost': './public', 'http://*.example': 'h:1', 'http://[::1]:81': 'h:1' } });
    assert.deepEqual(proxy, { unix_sockets: ['default:/run/a.sock'], tls: { port: 443 }, redirect_https: ['app.localhost'], static_dirs: [`default:${dir}/public`], listener_ports: ['81'] });
    assert.deepEqual(domains.filter((d) => d.acme), []);
    assert.ok(domains.find((d) => d.name === '_.example').priority < 0, 'an exact host beats the wildcard');
});

test("the file's own proxy.redirect_https decides which sites redirect", async () => {
    const sites = { 'a.example': 'h:1', 'b.test': 'h:1', 'http://c.example': 'h:1' };
    for (const [hosts, wanted] of [[[], []], [['*.example'], ['a.example']], [['*'], ['a.example', 'b.test']]]) {
        const { routes } = await expanded({ proxy: { redirect_https: hosts }, sites });
        assert.deepEqual(routes.filter((r) => r.redirectHttps).map((r) => r.name), wanted);
    }
});

test('names depend only on the site and the path', async () => {
    const paths = { '/api/v1/**': 'h:1', '/static/*': 'h:1', '/_matrix/**': 'h:1', '/named': { name: 'mine', upstream: 'h:1' }, '/**': [{ upstream: 'h:1', methods: ['GET'] }] };
    const names = ['t.example_api_v1', 't.example_static-c92187df', 't.example_matrix-b655a7ab', 'mine', 't.example-83ae227a'];
    const namesOf = async (site) => (await expanded({ sites: { 't.example': site } })).routes.map((r) => r.name);
    assert.deepEqual(await namesOf(paths), names);
    assert.deepEqual(await namesOf(Object.fromEntries(Object.entries(paths).reverse())), names.toReversed());
    const similar = ['/a', '/a/', '/a*', '/a/*', '/a/**', '/A/**', '/a_b/**', '/a/b/**', '/a-b/**', '/é/**', '/è/**', `/${'x'.repeat(700)}/**`, `/${'x'.repeat(701)}/**`];
    assert.equal(new Set(await namesOf(Object.fromEntries(similar.map((p) => [p, 'h:1'])))).size, similar.length);
});

test('a path inherits route fields, policies and modules, but not the fields of another upstream', async () => {
    const access = { allow: ['10.0.0.0/8'] };
    const { routes, services } = await expanded({ sites: { 'a.example': {
        upstream: 'one:1', tlsSkipVerify: true, module: './app.ts', max_request_body: 5, policies: { access, Compress: {} },
        '/other/**': { upstream: 'two:2', maxRequestBody: 7, module: './app.ts', policies: { compress: false } },
        '/slow/**': { requestTimeout: '5m' },
    } } });
    assert.deepEqual(routes[0], {
        name: 'a.example_other', hosts: ['a.example'], paths: ['/other/**'], methods: ['*'], service: 'a.example_other', preserveHost: true, redirectHttps: true,
        modules: ['a.example', 'a.example_other'], maxRequestBody: 7, policies: { access, compress: false }, tags: ['from-site:a.example'],
    });
    assert.deepEqual(services, [
        { name: 'a.example', urls: ['http://one:1'], tlsSkipVerify: true },
        { name: 'a.example_other', urls: ['http://two:2'] },
        { name: 'a.example_slow', urls: ['http://one:1'], tlsSkipVerify: true, attemptTimeout: '5m' },
    ]);
});

// The lines below "sites:", and the only error.
const BAD = [
    ['bücher.example: h:1', /:2: sites\.bücher\.example: .*ASCII form \(xn--/],
    ['a.example b.example: h:1', /:2: .*several with commas/],
    ['a.example,: h:1', /:2: .*an address is empty/],
    ['a.example, http://a.example: h:1', /:2: .*redirectHttps: false/],
    ['${NO_SUCH_HOST}: h:1', /:2: .*NO_SUCH_HOST is not set/],
    ['${NO_SUCH_HOST:-}: h:1', /:2: .*an address is empty/],
    ['${NO_SUCH_HOST:-}:8443: h:1', /:2: .*the host is empty/],
    [':443: h:1', /:2: .*write https:\/\/:443/],
    ['https://:8443: h:1', /:2: .*set certFile and keyFile/],
    [':81: { upstream: "h:1", defaultPorts: true }', /:2: .*add the address :80/],
    ['a.example, http://b.example:\n  upstream: h:1\n  clientCaFile: ca.pem', /:4: .*needs HTTPS/],
    ['a.example, :81:\n  upstream: h:1\n  retries: many', /:4: .*retries/],
    ['a.example/api: h:1', /:2: .*a site has no path/],
    ['ftp://a.example: h:1', /:2: .*must be http or https/],
    ['a.example:0: h:1', /:2: .*port must be 1 to 65535/],
    ['"*.example": h:1', /:2: .*set dns01, or certFile and keyFile/],
    ['10.0.0.1: h:1', /:2: .*http:\/\//],
    ['a.example: public', /:2: .*a folder starts with \.\//],
    ['a.example: 3000', /:2: .*localhost:3000/],
    ['a.example:', /:2: .*got null/],
    ['a.example: h:1\nA.example: h:2', /:3: sites\.A\.example: is the same site as a\.example/],
    ['a.example: h:1\nhttp://a.example: h:2', /:3: .*same site/],
    ['a.example:81: h:1\nhttp://b.example:81: h:2', /:3: .*other scheme/],
    ['a.example:\n  - h:1\n  - h:99999', /:4: sites\.a\.example\[1\]: .*port/],
    ['a.example:\n  upstream: h:1\n  uptream: h:1', /:4: .*did you mean upstream\?/],
    ['a.example:\n  upstream: h:1\n  auth: {}', /:4: .*needs an authentication method/],
    ['a.example:\n  upstream: h:1\n  policies:', /:4: .*has no value/],
    ['a.example:\n  /a: h:1\n  /b: h:1\n  policies: [auth]', /:5: .*expected a map of policies/],
    ['a.example:\n  upstream: h:1\n  hosts: [b.example]', /:4: .*the key of the site is its host/],
    ['a.example:\n  upstream: h:1\n  service: s', /:2: .*cannot be combined/],
    ['a.example:\n  folder: ./public\n  requestTimeout: 1s', /:4: .*no effect without upstream/],
    ['http://a.example:\n  upstream: h:1\n  clientCaFile: ca.pem', /:4: .*needs HTTPS/],
    ['a.example:\n  /a:\n    upstream: h:1\n    clientCaFile: ca.pem', /:5: .*applies to the whole site/],
    ['a.example:\n  /a: h:1\n  /b: ./none.ts', /:4: sites\.a\.example\.\/b: cannot read/],
    ['a.example:\n  /a: h:1\n  /b: h:1\n  policies:\n    cors:\n      origin: x', /:7: sites\.a\.example\.policies\.cors\.origin: .*origins/],
];

test('an error names the line that the user wrote, once', async () => {
    for (const [lines, error] of BAD) {
        const { status, stderr } = await expand(`sites:\n${lines.replace(/^/gm, '  ')}\n`);
        assert.equal(status, 2, lines);
        assert.match(stderr, error);
        assert.equal(stderr.trim().split('\n').length, 1, stderr);
    }
    assert.match((await expand('site:\n  a.example: h:1\n')).stderr, /:1: site: unknown key; did you mean sites\?/);
    assert.match((await expand('sites:\n  a.example:\n    /: h:1\n')).stderr, /warning: .*:3: .*matches only \//);
    await expand('sites:\n  a.example: .\n');
    assert.match(check('dgate.yaml').stderr, /dgate\.yaml:2: sites\.a\.example: .* overlaps /);
});

test('a guard that would be lost is an error or a warning', async () => {
    const site = (lines, rest = '') => `sites:\n  http://a.example:\n    upstream: h:1\n${lines.replace(/^/gm, '    ')}\n${rest}`;
    const guards = 'policies:\n  access: { allow: [10.0.0.0/8] }\n  headers: { request: { remove: [X-User] } }\n/x:\n';
    for (const [content, status, message] of [
        [site('policies:\n  access:'), 1, /:4: .*access has no value/],
        [site('', '/admin/**:\n  policies: { access: { allow: [10.0.0.0/8] } }'), 1, /:5: \/admin\/\*\*: unknown key at the top level/],
        ['sites:\n\u00a0\u00a0a.example: h:1\n', 1, /indent it with plain spaces/],
        [site(`${guards}  policies: { access: { deny: [192.0.2.1] }, headers: { request: { remove: [X-Other] } } }`), 0, /^$/],
        [site('', 'routes: [{ name: r, paths: [/admin/**], policies: { respond: { status: 403 } } }]'), 0, /routes\[0\]: has no hosts, so the site a\.example takes/],
        [site(`${guards}  policies: { access: false, headers: { request: { remove: [x-user, X-Other] } } }`), 0, /^$/],
        [site(`${guards}  tags: ["accept:access_replaced"]\n  policies: { access: { deny: [192.0.2.1] } }`), 0, /^$/],
    ]) {
        const expansion = await expand(content);
        const server = check('dgate.yaml');
        assert.deepEqual([server.status, expansion.status], [status, status * 2], content + server.stderr);
        if (message.test('')) assert.equal(expansion.stderr, '');
        else assert.match(server.stdout + server.stderr, message);
    }
});

test('an error of the write path names the line too, from the server, apply and diff', () => withGateway({}, async (gateway) => {
    const own = 'routes:\n  - { name: own, paths: [/own] }\nproxy:\n  init_resources:\n    routes: [{ name: initial, paths: [/initial] }]\n';
    writeFileSync(join(dir, 'first.yaml'), 'sites:\n  http://first.example: h:1\n');
    writeFileSync(join(dir, 'late.yaml'), `${own}sites:\n  http://a.example:\n    /a: h:1\n    /b:\n      service: none\n`);
    const error = /late\.yaml:10: sites\.http:\/\/a\.example\.\/b\.service: service not found: none/;
    assert.match(check('late.yaml').stderr, error);
    for (const command of ['apply', 'diff'])
        assert.match((await cli(gateway.adminUrl, [command, '-f', 'first.yaml', '-f', 'late.yaml'], { cwd: dir })).stderr, error);
}));

test('the server serves upstreams, folders and modules, and apply finds nothing to change', () => withUpstream(echo('one'), (one) => withUpstream(echo('two'), async (two) => {
    const port = await freePort();
    const gateway = new Gateway({ sites: {
        'http://a.example': {
            upstream: authority(one),
            policies: { headers: { response: { set: { 'X-Site': 'a' } } } },
            '/api/**': [authority(two), two],
            '/assets/**': './public',
            '/both/**': { folder: 'public', upstream: two },
            '/hello': './app.ts',
            '/admin/**': { policies: { access: { allow: ['10.0.0.0/8'] } } },
        },
        [`http://a.example:${port}`]: two,
        'http://files.example': { folder: './public', policies: { static: { fallback: '/a.txt' } }, '/api/**': one },
    } });
    mkdirSync(join(gateway.dir, 'public/both'), { recursive: true });
    writeFileSync(join(gateway.dir, 'public/a.txt'), 'file');
    writeFileSync(join(gateway.dir, 'public/both/b.txt'), 'nested');
    writeFileSync(join(gateway.dir, 'app.ts'), MODULE);
    try {
        await gateway.start();
        for (const [path, text] of [['/x', 'one a.example /x'], ['/api/x', 'two a.example /api/x'], ['/assets/a.txt', 'file'], ['/both/b.txt', 'nested'], ['/both/c', 'two a.example /both/c'], ['/hello', 'module']]) {
            const response = await gateway.proxy(path, { headers: { host: 'a.example' } });
            assert.deepEqual([response.text, response.headers['x-site']], [text, 'a'], path);
        }
        const get = (host, path) => gateway.proxy(path, { headers: { host } });
        assert.equal((await get('a.example', '/admin/x')).status, 403);
        assert.equal((await get('a.example', '/ADMIN/x')).json.code, 'ambiguous_path');
        assert.equal((await get('files.example', '/page')).text, 'file');
        assert.equal((await get('files.example', '/api/x')).text, 'one files.example /api/x');
        assert.equal((await get('files.example', '/hello')).text, 'file');
        assert.equal((await get('other.example', '/x')).status, 404);
        const other = await until('the port is open', () => request(`http://127.0.0.1:${port}/x`, { headers: { host: 'a.example' } }));
        assert.equal(other.text, 'two a.example /x');
        const { status, stdout, stderr } = await cli(gateway.adminUrl, ['diff', '-f', gateway.file]);
        assert.equal(status, 0, stdout + stderr);
    } finally {
        await gateway.remove();
    }
})));

test('apply writes sites into the chosen namespace, and says what it leaves to the server', () => withUpstream(echo('one'), (one) => withGateway({}, async (gateway) => {
    await gateway.put('namespace', { name: 'shop' });
    const { status, stderr } = await cli(gateway.adminUrl, ['apply', '-n', 'shop', '-f', '-'], { input: `sites:\n  shop.localhost: ${authority(one)}\n` });
    assert.equal(status, 0, stderr);
    assert.match(stderr, /need proxy\.tls/);
    assert.equal((await gateway.admin('GET', '/api/v1/route/shop.localhost?namespace=shop')).status, 200);
    const { status: code, headers } = await gateway.proxy('/x?y', { headers: { host: 'shop.localhost' } });
    assert.deepEqual([code, headers.location], [307, 'https://shop.localhost/x?y']);
})));

test('what a site no longer has is removed by a reload', () => withUpstream(echo('one'), (one) => {
    const policies = { access: { allow: ['10.0.0.0/8'] } };
    const site = { upstream: one, policies, '/open/**': { policies: { access: false } }, '/other/**': { policies: { access: false } } };
    const sites = { 'http://a.example': site, 'http://b.example': { upstream: one, policies }, 'http://c.example': one };
    const route = { name: 'own', paths: ['/own'], policies: { access: false, respond: { text: 'own' } } };
    return withGateway({ sites, routes: [{ ...route, hosts: ['b.example'], methods: ['PUT'] }] }, async (gateway) => {
        const statuses = () => Promise.all([['a', '/open/x'], ['a', '/other/x'], ['b', '/'], ['c', '/']].map(async ([name, path]) => (await gateway.proxy(path, { headers: { host: `${name}.example` } })).status));
        assert.deepEqual(await statuses(), [200, 200, 403, 200]);
        writeFileSync(gateway.file, JSON.stringify({
            ...gateway.config,
            sites: { 'http://a.example': { upstream: one, policies, '/other/**': { retries: 1 } }, 'http://b.example': one },
            routes: [{ ...route, hosts: ['b.example'] }],
        }));
        const { status, stderr } = await dgate(gateway.dir, ['reload', '-c', gateway.file]);
        assert.equal(status, 0, stderr);
        assert.deepEqual(await statuses(), [403, 403, 200, 404]);
        assert.equal((await gateway.proxy('/own', { headers: { host: 'b.example' } })).text, 'own');
    });
}));

test('the printed expansion can take the place of the sites', async () => {
    const text = 'sites:\n  a.example:\n    upstream: h:1\n    description: $${literal}\n    /m: ./app.ts\n';
    await expand(text);
    const { stdout } = await cli('', ['expand'], { cwd: dir });
    assert.match(stdout, /\$\$\{literal\}/);
    writeFileSync(join(dir, 'long.yaml'), stdout);
    assert.equal(check('long.yaml').status, 0);
});

test('both editor schemas know sites', async () => {
    const site = (value) => ({ sites: { 'a.example': value } });
    const good = [{ module: ['./app.ts', { name: 'b', payloadFile: './app.ts', limits: { cpu: '5ms' } }] }, 'h:1', ['h:1', 'h:2'], { upstream: 'h:1', acme: false, requestTimeout: '1s', sticky: { cookie: 'c' }, '/a': './app.ts', '~/b': ['h:1'], '/c': [{ methods: ['GET'], folder: 'public' }] }];
    const bad = [3000, { uptream: 'h:1' }, { urls: ['http://h'] }, { '/a': { acme: true } }, { '/a': [{ methodz: ['GET'] }] }, { upstream: 'h:1', retries: 'many' }];
    for (const validate of [
        new Ajv.default({ strict: false, inlineRefs: false, code: { optimize: false } }).compile(JSON.parse((await cli('', 'schema')).stdout)),
        new Ajv2020.default({ strict: false, inlineRefs: false, code: { optimize: false } }).compile(JSON.parse(spawnSync(SERVER, ['--schema'], { encoding: 'utf8', maxBuffer: 1 << 24 }).stdout)),
    ]) {
        for (const value of good) assert.ok(validate(site(value)), JSON.stringify(validate.errors));
        for (const value of bad) assert.ok(!validate(site(value)), JSON.stringify(value));
    }
    for (const value of good) await expanded(site(value));
    for (const value of bad) assert.equal((await expand(site(value))).status, 2);
});
