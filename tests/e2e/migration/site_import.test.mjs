// "dgate import nginx|caddy": the command, its inputs and its limits. tests/import compares the result with the peers.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test from 'node:test';
import YAML from 'yaml';
import { cli } from '../lib/cli.mjs';
import { dgate } from '../lib/dgate.mjs';
import { temporaryDirectory } from '../lib/gateway.mjs';
import { importText, parse } from '../lib/site_import.mjs';

const PROXY = 'proxy_pass http://app:3000;';
const CADDY_PROXY = { handler: 'reverse_proxy', upstreams: [{ dial: 'app:3000' }] };

function folderWith(t, files) {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    for (const [name, text] of Object.entries(files)) {
        mkdirSync(dirname(join(dir, name)), { recursive: true });
        writeFileSync(join(dir, name), text);
    }
    return dir;
}

const sitesOf = (output) => YAML.parse(output).sites;
const caddyJson = (server, apps) => JSON.stringify({ apps: { http: { servers: { srv0: server } }, ...apps } });
const dump = (files) => Object.entries(files).map(([name, text]) => `# configuration file /etc/nginx/${name}:\n${text}\n\n`).join('');

const TREE = {
    'nginx.conf': '\ufeffevents {}\r\nhttp {\r\n  include mime.types;\r\n  include sites-enabled/*;\r\n  include snippets/*.none;\r\n}\r\n',
    'sites-enabled/shop': `server {\n  location / { include proxy_params; ${PROXY} }\n  location /admin { include snippets/deny; }\n}`,
    'snippets/deny': 'deny all;',
};

test('a tree of includes, one of its sites and its dump give the same sites, with their lines', async (t) => {
    const dir = folderWith(t, TREE);
    const input = `nginx: the configuration file /etc/nginx/nginx.conf syntax is ok\n${dump(TREE)}`;
    const results = [
        await dgate(dir, ['import', 'nginx', 'nginx.conf']),
        await dgate(dir, ['import', 'nginx', 'sites-enabled/shop']),
        await cli('http://127.0.0.1:9', ['import', 'nginx', '-'], { input }),
    ];
    for (const { status, stdout, stderr } of results) {
        assert.equal(status, 0, stderr);
        assert.deepEqual(sitesOf(stdout)[':80'], { '/admin*': { respond: 403 }, '/**': { upstream: 'app:3000', buffering: 'both', maxRequestBody: '1MB' } });
        assert.match(stdout, /\/admin\*: # sites-enabled\/shop:3$/m);
    }
});

test('a missing file or folder closes the block that includes it', async (t) => {
    const dir = folderWith(t, { site: `location /a { include gone; ${PROXY} }\nlocation /b { include away/*.conf; ${PROXY} }` });
    const { status, stderr } = await dgate(dir, ['import', 'nginx', 'site']);
    assert.equal(status, 1);
    assert.match(stderr, /site:1: the include gone is missing.*\nsite:2: .*\nroute :80 \/a\* is closed.*\nroute :80 \/b\* is closed.*\ndgate: 3 items/);
});

test('bad input and usage give status 2 and no output', async (t) => {
    const dir = folderWith(t, { a: 'include b;', b: '\ninclude a;', big: ' '.repeat(2 ** 24 + 1), Caddyfile: ':80', nginx: '[]' });
    for (const [args, message] of [
        ['nginx a', /a:1: include cycle/],
        ['nginx big', /over 16 MiB/],
        ['nginx gone', /gone: No such file/],
        ['nginx a --split out', /--split has no effect/],
        ['nginx a -o json', /only YAML/],
        ['caddy Caddyfile', /caddy adapt --config Caddyfile > caddy\.json/],
        ['nginx', /nginx: expected an object/],
    ]) {
        const { status, stdout, stderr } = await dgate(dir, ['import', ...args.split(' ')], { env: { PATH: dir } });
        assert.deepEqual([status, stdout], [2, ''], args);
        assert.match(stderr, message);
    }
});

test('errors name the line, or the limit', () => {
    const doubling = Object.fromEntries(Array.from({ length: 25 }, (_, i) => [i, `include ${i + 1}; include ${i + 1};`]));
    for (const [format, text, message] of [
        ['nginx', 'server {\n  listen 80\n}', /^input:2: .*";"/],
        ['nginx', '\nserver {\n', /^input:2: a block is not closed/],
        ['nginx', '\n\na "b;\n', /^input:3: a quote/],
        ['nginx', 'a;\n}', /^input:2: "}"/],
        ['nginx', 's\0e\0', /not UTF-8/],
        ['nginx', 'a {'.repeat(100_000), /over 32 deep/],
        ['nginx', dump(doubling), /over 1000000 directives/],
        ['nginx', '', /no HTTP server/],
        ['caddy', `{"apps":${'['.repeat(200)}${']'.repeat(200)}}`, /over 128 deep/],
        ['caddy', '{"apps":', /JSON of caddy adapt/],
    ]) {
        assert.match(importText(format, text).error, message);
    }
});

test('the parser reads the vectors of Ingress snippets, and skips Lua', () => {
    for (const [text, expected] of JSON.parse(readFileSync('tests/vectors/nginx_syntax.json', 'utf8'))) {
        assert.deepEqual(parse(text, 'file').map(({ name, args }) => [name, ...args]), expected);
    }
    const lua = 'access_by_lua_block { t = {"}", [=[ } ]=]} -- it\'s }\n } deny all;';
    assert.deepEqual(parse(lua, 'file').map(({ name }) => name), ['access_by_lua_block', 'deny']);
});

test('a template keeps its variables, and passes the check with their values', async (t) => {
    const text = 'server { listen ${PORT}; server_name ${DOMAIN}; client_max_body_size ${MAX}; location / { proxy_pass http://$APP:3000; } }';
    const { output, failures } = importText('nginx', text);
    assert.equal(failures, 0);
    assert.equal(sitesOf(output)['http://${DOMAIN}:${PORT}, :${PORT}'].upstream, 'http://${APP}:3000');
    const env = { PORT: '8080', DOMAIN: 'example.com', APP: 'app', MAX: '10m' };
    const { status, stderr } = await dgate(folderWith(t, { 'dgate.yaml': output }), ['check', '--strict'], { env });
    assert.equal(status, 0, stderr);
});

test('text stays text', () => {
    for (const body of ['${HOME}', 'a\nb: c', '#', 'true', '1e3', '- x', "'\"", '*a', '\u2028\u0085', 'a: ']) {
        const { output } = importText('caddy', caddyJson({ listen: [':80'], routes: [{ handle: [{ handler: 'static_response', body }] }] }));
        assert.equal(sitesOf(output)[':80'].respond.text, body.split('${').join('$${'));
    }
});

test('a site gets ACME only if the source had it', () => {
    const server = { listen: [':443'], routes: [{ match: [{ host: ['a.example.com'] }], handle: [{ handler: 'static_response' }] }] };
    const acmeOf = (...input) => Object.values(sitesOf(importText(...input).output))[0].acme;
    assert.equal(acmeOf('caddy', caddyJson(server)), undefined);
    assert.equal(acmeOf('caddy', caddyJson(server, { tls: { automation: { policies: [{ issuers: [{ module: 'internal' }] }] } } })), false);
    assert.equal(acmeOf('caddy', caddyJson({ ...server, automatic_https: { disable_certificates: true } })), false);
    assert.equal(acmeOf('nginx', 'server { listen 443 ssl; server_name a.example.com; }'), false);
});

test('client certificates and rates stay guards', () => {
    const { output } = importText('nginx', `limit_req_zone $http_x_team zone=api:1m rate=5r/m;
        server { listen 443 ssl; ssl_certificate c; ssl_certificate_key k; ssl_client_certificate ca; ssl_verify_client on;
            limit_req zone=api burst=2; location / { ${PROXY} } }`);
    const { sites: { 'https://:443': site }, namespaces } = YAML.parse(output);
    assert.deepEqual([site.clientCaFile, site.sharedLimits], ['/etc/nginx/ca', ['api']]);
    assert.deepEqual(namespaces[0].rateLimits.api, { windows: ['5/1m burst 3'], limitBy: '{request.header.X-Team}' });
});

test('a loss is a to-do, with its line and its fix in the report and in the output', () => {
    const certbot = 'listen 443 ssl; server_name a.example; ssl_certificate /etc/letsencrypt/live/a/c; ssl_certificate_key k;';
    for (const [line, fix] of [
        ['add_header X-Time $msec;', /X-Time is left out.*write/],
        ['proxy_cookie_path ~^/a /b;', /write cookiePathRewrites/],
        ['proxy_cache a; proxy_no_cache $cookie_id;', /write cache/],
        [`location /in/ { internal; ${PROXY} }`, /write static\.accelRedirect/],
        ['location /in/ { internal; alias /srv/; allow 10.0.0.1; deny all; }', /write static\.accelRedirect/],
        ['location /status { stub_status; }', /\/metrics/],
        ['location /a { deny all; return 200; }', /guards beside return/],
        ['location /a/ { allow 10.0.0.1; deny all; root /srv; }', /"\/a: { redirect: \/a\/ }"/],
        ['proxy_intercept_errors on; error_page 301 302 = @follow;', /for 301, 302: write a module/],
        ['error_page 497 https://$host$request_uri;', /for 497/],
        ['auth_request /v; location = /v { internal; proxy_pass https://a; proxy_ssl_certificate c; }', /auth request lacks tlsCertFile: write/],
        ['autoindex on;', /index\.html/],
        ['} server { listen 81; listen [::]:81;', /proxy\.host: "::"/],
        [`} server { ${certbot}`, /renew.*delete certFile and keyFile, and delete the address https:\/\/:443/],
        [`} server { ${certbot} location / { fastcgi_pass a:1; }`, /127\.0\.0\.1:8081; set_real_ip_from 127\.0\.0\.1; real_ip_header X-Real-IP;.*\n.*HTTPS on;.*SERVER_PORT 443;.*\n.*ssl_certificate/],
    ]) {
        const { output, report, failures } = importText('nginx', `server { location / { ${PROXY} }\n${line} }`);
        const todos = output.match(/(?<=^# TODO: )input:2: .*/gm) ?? [];
        assert.match(todos.join('\n'), fix);
        assert.ok(failures > 0 && todos.every((todo) => report.includes(todo)), line);
    }
});

test("the server name of Caddy's auth request and a class of health statuses are to-dos", () => {
    const auth = {
        transport: { tls: { server_name: 'id.example' } },
        rewrite: { method: 'GET', uri: '/verify' },
        handle_response: [{ match: { status_code: [2] }, routes: [{ handle: [{ handler: 'vars' }] }] }],
    };
    const handle = [auth, { health_checks: { active: { uri: '/up', expect_status: 4 } } }].map((fields) => ({ ...CADDY_PROXY, ...fields }));
    assert.match(importText('caddy', caddyJson({ listen: [':80'], routes: [{ handle }] })).output, /TODO.*lacks tlsServerName.*\n# TODO.*4xx: write healthStatuses/);
});

test('the default HTTPS server is one site, also with a permanent redirect', () => {
    const sites = sitesOf(importText('nginx', readFileSync('tests/import/cases/spa.conf', 'utf8')).output);
    assert.deepEqual(Object.keys(sites).sort(), [':80', 'app.example.com, https://:443']);
});

test('without a loss, the report has one line, which names a section of the manual', () => {
    const { output, report } = importText('nginx', `server { access_log a; ssl_ciphers a; location / { proxy_cache a; ${PROXY} } }`);
    const [, section, page] = /^[^\n]*"(.+)".*: (\S+)$/.exec(report.join('\n'));
    assert.ok(readFileSync(page, 'utf8').includes(`# ${section}\n`));
    assert.deepEqual([YAML.parse(output).proxy, sitesOf(output)[':80'].cache], [{ access_log: 'text' }, true]);
});

test("Caddy's prefixes become plain paths, except for guards, and its timeouts and error pages stay", () => {
    const strip = (prefix, ...path) => ({ match: [{ path }], handle: [{ handler: 'rewrite', strip_path_prefix: prefix }, CADDY_PROXY] });
    const denial = { match: [{ path: ['/c/*'] }], handle: [{ handler: 'static_response', status_code: 403 }] };
    const page = [{ handler: 'rewrite', uri: '/{http.error.status_code}.html' }, { handler: 'file_server', root: 'pages' }];
    const errors = { routes: [{ match: [{ expression: '{http.error.status_code} in [502]' }], handle: page }] };
    const { output } = importText('caddy', caddyJson({ listen: [':80'], routes: [strip('/a', '/a', '/a/*'), strip('/b', '/b*'), denial], errors }));
    assert.deepEqual(sitesOf(output)[':80'], {
        attemptTimeout: '24h',
        idleTimeout: '24h',
        errorPages: { root: './pages', files: { 502: '/{error.status}.html' }, allClients: true },
        '/a/**': { upstream: 'app:3000', stripPath: true },
        '/b*': { upstream: 'app:3000', rewrite: { path: '{*}' } },
        '~(?i)/c/.*': { respond: 403 },
        '/**': { respond: 404 },
    });
});

test("a handler's trusted proxies do not reach another handler or an address matcher", () => {
    const trusting = { handle: [{ ...CADDY_PROXY, trusted_proxies: ['10.0.0.0/8'] }] };
    const resultOf = (...routes) => {
        const { output, failures } = importText('caddy', caddyJson({ listen: [':80'], routes }));
        return [YAML.parse(output).proxy.trusted_proxies, failures];
    };
    assert.deepEqual(resultOf(trusting), [['10.0.0.0/8'], 0]);
    assert.deepEqual(resultOf({ match: [{ path: ['/a'] }], handle: [CADDY_PROXY] }, trusting), [undefined, 1]);
    assert.deepEqual(resultOf({ match: [{ client_ip: { ranges: ['127.0.0.1'] } }], ...trusting }), [undefined, 1]);
});

test('a caching header that the source also sends with errors gets a note', () => {
    const nginx = (header) => importText('nginx', `server { location / { add_header ${header}; ${PROXY} } }`);
    const caddy = (value) => importText('caddy', caddyJson({ listen: [':80'], routes: [{ handle: [{ handler: 'headers', response: { set: { 'Cache-Control': [value] } } }, CADDY_PROXY] }] }));
    const notedIn = ({ report }) => /errors do not get (\S+), so that no cache keeps them; byStatus can set it/.exec(report)?.[1];
    assert.equal(notedIn(nginx('Cache-Control max-age=60 always')), 'Cache-Control');
    assert.equal(notedIn(nginx('Expires "Thu, 31 Dec 2099 23:55:55 GMT" always')), 'Expires');
    assert.equal(notedIn(caddy('public, max-age=60')), 'Cache-Control');
    for (const header of ['Cache-Control max-age=60', 'Cache-Control max-age=0 always', 'Cache-Control "no-store, max-age=60" always', 'Expires "Thu, 01 Jan 1970 00:00:01 GMT" always']) {
        assert.equal(notedIn(nginx(header)), undefined, header);
    }
    assert.equal(notedIn(caddy('no-cache')), undefined);
});

test('the server checks the output, without the files and variables that it names', async (t) => {
    const strip = { handler: 'rewrite', strip_path_prefix: '/api' };
    const dir = folderWith(t, {
        local: `server { listen 192.0.2.1:443 ssl; server_name a.localhost; ssl_certificate /gone/a.crt; ssl_certificate_key /gone/a.key; root /gone/www;
            location /a/ { auth_basic on; auth_basic_user_file /gone/users; proxy_set_header X-Api-Key tangerine1; ${PROXY} } }`,
        stripped: caddyJson({ listen: [':80'], routes: [{ match: [{ path: ['/api*'] }], handle: [strip, CADDY_PROXY] }] }),
        taken: `server { listen 9080; location / { ${PROXY} } }`,
    });
    for (const args of [['nginx', 'local'], ['caddy', 'stripped']]) {
        const { status, stderr } = await dgate(dir, ['import', ...args]);
        assert.equal(status, 0, stderr);
    }
    const { status, stdout, stderr } = await dgate(dir, ['import', 'nginx', 'taken']);
    assert.deepEqual([status, Object.keys(sitesOf(stdout))], [1, [':9080']]);
    assert.match(stderr, /9080.*\ndgate: the server rejects the output/);
});

test('5,000 servers', async (t) => {
    const servers = Array.from({ length: 5000 }, (_, i) => `server { server_name s${i}.example.com; location / { ${PROXY} } }\n`);
    const { status, stdout } = await dgate(folderWith(t, { many: servers.join('') }), ['import', 'nginx', 'many'], { maxBuffer: 2 ** 24 });
    assert.equal(status, 0);
    assert.equal(stdout.match(/upstream: app:3000/g).length, 5000);
});
