// Errors about a site show the line to write, and that line works.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';
import { dgate } from '../lib/dgate.mjs';
import { ENV, exampleProject } from '../lib/example_project.mjs';
import { writeDatabases } from '../lib/geoip.mjs';

const dir = exampleProject('*.example.com');
after(() => rmSync(dir, { recursive: true }));
writeDatabases(dir, { countries: { networks: { '192.0.2.0/24': 'DE' } } });

const table = /ROWS\[\] = \{([^]*?)\n\};/.exec(readFileSync('src/config/file/sites/site_examples.c', 'utf8'))[1];
const ROWS = table.replace(/"\n\s*"/g, '').split('\n    {').slice(1)
    .map((row) => Object.fromEntries([...row.matchAll(/\.(\w+) =\s+("(?:\\.|[^"\\])*")/g)].map(([, name, text]) => [name, JSON.parse(text)])));

async function check(text, command = ['check']) {
    writeFileSync(join(dir, 'dgate.yaml'), text);
    const { status, stdout, stderr } = await dgate(dir, command, { env: ENV });
    return { status, output: stdout + stderr };
}

function site(lines, i = 0) {
    const target = /^(upstream|folder|module|discover|llm):/.test(lines) ? '# its own target' : 'upstream: localhost:3000';
    return `  s${i}.example.com:\n    ${target}\n${lines.replace(/^/gm, '    ')}\n`;
}

/** Returns the only error of each setting, without its file and site. It must name the setting's line. */
async function errorsOf(settings, command) {
    const { status, output } = await check(`sites:\n${settings.map(site).join('')}`, command);
    assert.notEqual(status, 0, settings.join());
    return settings.map((setting, i) => {
        const errors = output.split(`dgate.yaml:${3 * i + 4}: sites.s${i}.example.com.`).slice(1);
        assert.equal(errors.length, 1, `${setting}\n${output}`);
        return errors[0].split('\n')[0];
    });
}

test('every suggested line passes dgate check', async (t) => {
    assert.ok(ROWS.length > 70);
    for (const { line, address, top = '' } of ROWS.filter((row) => row.line ?? row.address ?? row.top)) {
        await t.test(line ?? address ?? top, async () => {
            const { status, output } = await check(`sites:\n${address ? `  ${address}\n` : site(line?.replaceAll(' and ', '\n') ?? '')}${top}\n`, ['check', '--strict']);
            assert.equal(status, 0, output);
        });
    }
});

test('a path with only methods needs no second entry', async () => {
    const strict = (path) => check(`sites:\n${site(`/a/**: ${path}`)}`, ['check', '--strict']);
    assert.equal((await strict('{methods: GET}')).status, 0);
    const { status, output } = await strict('[{methods: GET}, {respond: 405}]');
    assert.equal(status, 0, output);
});

test('every policy has an example', async () => {
    const [error] = await errorsOf(['policies: {zzz: {}}']);
    const policies = /valid sections: (.*)/.exec(error)[1].split(', ');
    assert.ok(policies.length > 15);
    for (const [i, text] of (await errorsOf(policies.map((name) => `${name}:`))).entries())
        assert.match(text, new RegExp(`write (.* and )?${policies[i]}: `));
});

test('every search word leads to its row', async () => {
    const settings = ['static', 'cert', 'key', 'client_ca']; // a wrong value of these gets the row
    const all = ROWS.flatMap((row) => (row.words?.split(' ') ?? []).map((word) => ({ word, row }))).filter(({ word }) => !settings.includes(word));
    while (all.length > 0) {
        const batch = all.splice(0, 20);
        const errors = await errorsOf(batch.map(({ word }) => `${word}: {}`), ['expand']);
        for (const [i, { row }] of batch.entries())
            assert.ok(errors[i].includes(row.line ?? row.address ?? row.top ?? row.note), errors[i]);
    }
});

const SECRET = 'hunter2';
/** @type {[string, RegExp][]} */
const GUESSES = [
    ['max_body_size: big', /^max_body_size: unknown key; with your own values, write maxRequestBody: 100MB$/],
    ['max_request_body: big', /^max_request_body: expected .*; with your own values, write max_request_body: 100MB$/],
    ['status: 301', /redirect: \{to: \/new, status: 301\}/],
    ['cors: true', /write cors: https:/],
    ['rateLimit: {requests: 10}', /write rateLimit: 100\/1m$/],
    ['rateLimit: 100 per minute', /^rateLimit: expected a rate, got a string; write rateLimit: 100\/1m$/],
    ['auth: {zzz: 1}', /valid fields: .*; a site also has users, usersFile and keys/],
    ['timeout: 45s', /write attemptTimeout: 45s$/],
    ['maxBodySize: 7MB', /write maxRequestBody: 7MB$/],
    ['auth: {basic: {zzz: 1}}', /valid fields: realm/],
    ['redirect: {to: "https://{request.host}/a"}', /write redirect: /],
    ['/a/**: {redirect: "https://example.com{request.path}"}', /write redirect: /],
    ['redirect: {host: "https://example.com"}', /write redirect: /],
    ['rateLimit: {rate: 10, per: minute}', /; write rateLimit: 10\/1m$/],
    ['rateLimit: {rate: 10, burst: 5}', /write rateLimit: 100\/1m burst 20$/],
    ['rateLimit: {rate: 2/1m, key: a}', /write limitBy: /],
    ['upstream: [{url: "localhost:1", weight: 9}]', /weights: /],
    ['timeouts: {connect: 1s, read: 1s}', /attemptTimeout: .*connectTimeout: /],
    [`auth: {jwt: {issuer: me, secret: ${SECRET}}}`, /write secrets: /],
    ['attemptTimeout: 300', /write "300s" or "300ms"$/],
    ['upstream: 3000', /write upstream: localhost:3000$/],
    ['tls: internal', /local CA; below sites, write app\.localhost: /],
    ['tls: false', /write http:\/\/example\.com: /],
    ['auth: {jwt: {audience: a}}', /write auth: \{jwt: \{issuer/],
    [`auth: {basic: {admin: ${SECRET}}}`, /^auth\.basic: .*hash-password prints, write auth: \{users: /],
    [`auth: {admin:${SECRET}}`, /write auth: \{users: /],
    [`auth: {key: {${SECRET}: deploy}}`, /write auth: \{keys: /],
    [`basicAuth: ["admin:${SECRET}"]`, /write auth: \{users: /],
    [`auth: {apiKey: ${SECRET}}`, /write auth: \{keys: /],
    ['plugins: [{name: rate-limiting}]', /write rateLimit: /],
    ['enableGzip: true', /Write compress: true$/],
    ['responseTimeout: 1m', /Write attemptTimeout: 1m$/],
    ['compres: true', /did you mean compress\? Write compress: true$/],
    ['X-Robots-Tag: none', /write headers: /],
    ['stale_if_error: 1m', /move staleIfError below cache$/],
    ['merge_slashes: true', /move merge_slashes below the top-level key proxy$/],
    ['/a.b/**: [{ssl_certificate: a}]', /below the host, write certFile: /],
    ['policies: {gzip: {}}', /outside policies, write compress: true$/],
    ['headers: {request: {X-Client: {client}}}', /put it in quotes$/],
    ['cors: {origins: "*", maxAge: 600}', /^cors\.maxAge: .*"10m"$/],
    ['headers: {request: {Host: a}}', /write rewrite: \{host: /],
    ['auth: {keys: {deploy: short}}', /openssl rand -hex 32; with your own values, write auth: \{keys: /],
    ['auth: {usrs: {}}', /^auth\.usrs: /],
    ['auth: {basic: {relm: a}}', /^auth\.basic\.relm: unknown field; did you mean realm\?/],
    ['cors: {origins: "*", credentials: true}', /list the origins$/],
    ['rawPathFallback: true', /without rawPath$/],
    ['certFile: ./none.pem', /cannot read [^;]*$/],
    ['match: {path: /a, headers: {X-Beta: "1"}}', /when: \{headers: /],
    ['log: false', /turning it off for a single site is not supported$/],
    ['gzip: off', /write compress: false$/],
    ['websockets: false', /turning that off in a site is not supported$/],
    ['public: false', /write auth: \{users: /],
    ['insecure: false', /verified by default/],
    ['lb_policy: random', /that method is not supported/],
    ['ip_hash: false', /remove the key$/],
    ['sticky: false', /remove the key$/],
    ['tls: {insecure: false}', /remove the key$/],
    ['allow: none', /to reject all clients, write respond: 403/],
    ['proxy_set_header: Host $host', /with your own values, write /],
    [`proxy_set_header: X-Api-Key ${SECRET}`, /with your own values, write headers: /],
    [`proxy_pass: http://u:${SECRET}@app`, /with your own values, write upstream: /],
    [`ssl_certificate_key: ${SECRET}`, /your own certificate, write certFile: /],
    ['zzz: 1', /"Common settings"/],
];

test('a guess gets one error with its fix, and no password', async (t) => {
    for (const [guess, expected] of GUESSES) {
        await t.test(guess, async () => {
            const [error] = await errorsOf([guess]);
            assert.match(error, expected);
            assert.ok(!error.includes(SECRET), error);
        });
    }
});

const KEPT = {
    'client_max_body_size: 25m': 'maxRequestBody: 25m',
    'proxy_read_timeout: 3600': 'attemptTimeout: 3600s',
    'read_timeout: 60000': 'attemptTimeout: 60000ms',
    'timeouts: {connect: 1s, read: 2s}': 'attemptTimeout: 2s and connectTimeout: 1s',
    'proxy_pass: http://localhost:4567': 'upstream: http://localhost:4567',
    'reverse_proxy: :4567 app:80': 'upstream: [localhost:4567, app:80]',
    'root: errors': 'folder: ./errors',
    'try_files: $uri /app.html': 'folder: ./public and static: {fallback: /app.html}',
    'healthcheck: {path: /up, interval: 3s}': 'healthPath: /up and healthInterval: 3s',
    'lb_policy: round-robin': 'balance: round_robin',
    'retry: off': 'retries: 0',
    'max_conns: 12': 'maxConcurrent: 12',
    'limit_req: 5r/s': 'rateLimit: 5/1s',
    'throttle: {requests: 5, window: 30, burst: 9}': 'rateLimit: 5/30s burst 9',
    'rate_limiting: {hour: 7}': 'rateLimit: 7/1h',
    'allow: 192.0.2.0/24 2001:db8::/32': 'access: [192.0.2.0/24, 2001:db8::/32]',
    'deny: 192.0.2.9': 'access: {deny: ["192.0.2.9"]}',
    'deny: all': 'respond: 403',
    'forward_auth: http://localhost:9/v': 'auth: {forward: {url: http://localhost:9/v, responseHeaders: [X-User]}}',
    'allowed_origins: [https://a.test, https://b.test]': 'cors: [https://a.test, https://b.test]',
    'add_header: X-A "b, c" always': 'headers: {X-A: "b, c"}',
    'X-Version: "2"': 'headers: {X-Version: "2"}',
    'header_up: {X-B: c}': 'headers: {request: {X-B: c}}',
    'proxy_hide_header: Server': 'headers: {response: {remove: [Server]}}',
    'expires: 7d': 'headers: {Cache-Control: max-age=604800}',
    'hsts: false': 'headers: {Strict-Transport-Security: false}',
    'encode: zstd gzip': 'compress: [zstd, gzip]',
    'gzip: {enabled: false}': 'compress: false',
    'ttl: 600': 'cache: 600s',
    'return: 301 https://b.test/new': 'redirect: {to: https://b.test/new, status: 301}',
    'return: 410': 'respond: 410',
    'redir: https://b.test': 'redirect: https://b.test',
    'strip_prefix: /api/': '/api/**: {stripPath: true}',
    'add_prefix: /v3': 'rewrite: /v3/{*}',
};

test("a hint has the user's values, and its lines work", async () => {
    const errors = await errorsOf(Object.keys(KEPT));
    assert.deepEqual(errors.filter((error) => error.includes('your own values')), []);
    assert.deepEqual(errors.map((error) => error.split('write ').at(-1)), Object.values(KEPT));
    const { status, output } = await check(`sites:\n${Object.values(KEPT).map((line, i) => site(line.replaceAll(' and ', '\n'), i)).join('')}`);
    assert.equal(status, 0, output);
});

test('a wrong shape gets the line to write, and no password', async () => {
    for (const [text, expected] of [
        [`a.test: http://u:${SECRET}@app\n    compress: true`, /:3: a key cannot have both .*write upstream: /],
        ['a.test:\n    upstream:\u00a0app:80\n    # comment\n    compress: true', /:3: a no-break space/],
        ['a.test: ./public # files\r\n\r\n    /api/**: app:80', /:4: a key cannot have both .*folder: /],
        ['a.test:\n    app:80\n    compress: true', /:4: .*write the line above as KEY: VALUE.*upstream: /],
        ['a.test:\n    upstream: app:80\n    compress true\n    cache: 1m', /:4: expected a colon/],
        ['a.test:\n    upstream: app:80\n   compress: true', /:4: .*indented like/],
        ['a.test: app:80\n  compress: true', /:3: sites.compress: is a setting, not a host/],
        ['a.test:\n    - upstream: app:80', /remove the dashes/],
        ['*.a.test: app:80', /:2: .*needs quotes; write "\*.example.com"/],
    ]) {
        const { status, output } = await check(`sites:\n  ${text}\n`);
        assert.deepEqual([status, output.split('\n').length, output.includes(SECRET)], [1, 2, false], output);
        assert.match(output, expected);
    }
});

test('the lines for a glob and a bare status work', async () => {
    const advice = async (lines) => (await errorsOf(lines)).map((error) => error.split('write ')[1]);
    const patterns = await advice(['"*.css": {cache: 1m}', '/v1.0/**/*.{css,js}: {cache: 1m}', '/**.min.js: {cache: 1m}']);
    assert.deepEqual(patterns, ['~/.*\\.css', '~/v1\\.0/.*\\.(css|js)', '~/.*\\.min\\.js']);
    const values = await advice(['/a: 404', '/a: "410"', '/a: 301 /b']);
    assert.deepEqual(values, ['{respond: 404}', '{respond: 410}', '{redirect: {to: /b, status: 301}}']);
    const lines = [...patterns.map((pattern) => `${pattern}: {cache: 1m}`), ...values.map((value) => `/a: ${value}`)];
    const { status, output } = await check(`sites:\n${lines.map(site).join('')}`);
    assert.equal(status, 0, output);
});

test('a conflict with an inherited setting names the path, and a wrong value does not', async () => {
    const paths = '\n/a/**: {cache: 1m}\n/b/**: {stripPath: true}';
    assert.match((await errorsOf([`rawPath: true${paths}`]))[0], /stripPath.*\(inherited by sites.s0.example.com.\/b\/\*\*\)$/);
    assert.doesNotMatch((await errorsOf([`rawPath: 7${paths}`]))[0], /inherited/);
});

test('a setting at the top level is sent to its place', async () => {
    const { output } = await check(`sites:\n${site('')}gzip: true\nrateLimit: 5/1s\nemail: a@example.com\nslowStart: 1s\nport: 8080\nlog: false\n`);
    assert.match(output, /:10: log: .*off by default; turning it off/);
    assert.match(output, /:5: gzip: .*in a site, write compress: true\n/);
    assert.match(output, /:6: rateLimit: .*in a site, write rateLimit: 5\/1s\n/i);
    assert.match(output, /:7: email: .*write acme: \{email: a@example\.com\}\n/);
    assert.match(output, /:8: slowStart: .*move it below a host\n/);
    assert.match(output, /:9: port: .*below the top-level key proxy\n/);
    const withoutSites = await check('upstream: localhost:3000\n');
    assert.equal(withoutSites.status, 1);
    assert.match((await check('tcp: {port: 5432}\n')).output, /sites serve only HTTP.*listeners.*write proxy: /);
    assert.match(withoutSites.output, /:1: upstream: unknown key; .*in a site, write upstream: localhost:3000\n/);
});
