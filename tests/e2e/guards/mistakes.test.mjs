// One line that does not say "open" keeps every guard, or is rejected.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { join, posix } from 'node:path';
import test, { after, before } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { freePort, Gateway, request, temporaryDirectory } from '../lib/gateway.mjs';
import { importText } from '../lib/site_import.mjs';

const KEY = 'k'.repeat(32);
const site = (line) => `
    upstream: UP
    /admin: { auth: { keys: { ann: ${KEY} } } }
    /staff/**: { guard: staff }
    /ops/**: { access: 10.0.0.0/8 }
    /*.sql: { respond: 404 }
    /.git: { respond: 404 }
    ${line}`;
const GUARDED = /^\/(admin|staff|ops|\.git)(\/|$)|\.sql(\/|$)/i;
const PATHS = ['/admin', '/admin/x', '/admin/a.php', '/staff/x', '/staff/a.php', '/ops/x', '/ops/a.php', '/.git/x', '/db/a.sql', '/ADMIN/x', '/staff%2Fx'];
const REQUESTS = [...PATHS, ...PATHS.map((path) => `/en${path}`)].map((path) => ['GET', path]).concat(['/admin/x', '/staff/x', '/ops/x'].flatMap((path) => [['DELETE', path], ['OPTIONS', path]]));
const MODULES = {
    staff: 'export const requestModifier = (ctx) => ctx.request().headers.get("X-Staff") === (ctx.options?.word ?? "yes");',
    any: 'export const requestModifier = () => true;',
    strip: 'export function requestModifier(ctx) { const r = ctx.request(); r.path = r.path.replace(/^\\/en\\//, "/"); }',
    stripping: 'export function requestModifier(ctx) { const r = ctx.request(); r.path = r.path.replace(/^\\/en\\//, "/"); return true; }',
};

// [where, line, the error if it is rejected]
const EDITS = [
    ['site', '/admin/x: { auth: {} }', /needs an authentication method/],
    ['site', '/admin/x: { auth: null }', /has no value/],
    ['site', '/staff/x: { guard: [] }', /expected a module/],
    ['site', '/staff/x: { guard: any }'],
    ['site', '/staff/x: { module: false, modules: false, skipModules: [staff] }'],
    ['site', '/ops/x: { access: { deny: [192.0.2.1] } }'],
    ['site', '/ops/x: { access: [] }', /must have 1 to/],
    ['site', '/ops/x: { policies: { access: {} } }'],
    ['site', '/ops/x: { access: true }'],
    ['site', '/ops/x: { auth: false, guard: false }'],
    ['site', '/admin/**: { upstream: UP, policies: {} }'],
    ['site', '/db/**: { upstream: UP }'],
    ['site', '/db/**: { cache: 1m }'],
    ['site', '~(?i)/.*\\.php: { upstream: UP, order: a }'],
    ['site', '~/(admin|staff|ops|\\.git)/.+: { attemptTimeout: 5m }'],
    ['site', '/{area}/x: { upstream: UP }'],
    ['site', '/ad*: UP'],
    ['site', '/**: [{ when: { headers: { X-Beta: "1" } }, upstream: UP, order: a }]'],
    ['site', '/admin/x: [{ methods: [DELETE, OPTIONS], upstream: UP }, { when: { headers: { X-Beta: "1" } }, cache: 1m }]'],
    ['site', '/staff/x: { methods: OPTIONS, upstream: UP }'],
    ['site', '/admin/x: { listeners: [side], upstream: UP }'],
    ['site', 'tags: [public]'],
    ['site', 'tags: ["docker:Container/web"]'],
    ['site', 'auth: false'],
    ['site', '/staff/x: { tags: ["guard:false"] }'],
    ['site', '/en/**: { stripPath: true }', /reaches \/admin\/? of the same upstream/],
    ['site', '~/en/(.*): { rewrite: "/{1}" }', /reaches \/admin\/? of the same upstream/],
    ['site', 'tags: ["guard-source:import"]'],
    ['site', '/en/**: { modules: [strip] }'],
    ['site', '/en/**: { guard: stripping }'],
    ['site', '/en/**: { modules: [strip], auth: false, tags: [public] }'],
    ['site', '/admin/x: { cors: "*", cache: 1m }'],
    ['route', 'paths: [/admin/x]', /set policies.auth to false/],
    ['route', 'paths: [/open, /staff/x], guards: [any]', /add the tag guard:false/],
    ['route', 'paths: [/ops/x], policies: { access: { deny: [192.0.2.1] } }', /accept:access_replaced/],
    ['route', 'paths: ["~.*\\\\.php"], order: a'],
    ['route', 'paths: ["/{area}/x"], policies: { auth: false }'],
    ['route', 'paths: [/**], when: { headers: { X-Beta: "1" } }, order: a, tags: [public]'],
    ['route', 'paths: [/**], when: { clients: [127.0.0.0/8] }, order: a'],
    ['route', 'paths: [/admin/x], tags: ["docker:Container/web", "guard-source:docker", public], policies: { auth: false }'],
    ['route', 'paths: [/admin/x], tags: ["kubernetes:prod"]', /set policies.auth to false/],
    ['route', 'paths: [/db/**]'],
    ['route', 'paths: [/en/**], stripPath: true', /reaches \/admin\S* of route/],
    ['route', 'paths: [/en/**], modules: [strip]'],
    ['route', 'paths: [/admin/x], tags: ["guard-source:import", "accept:groups_replaced"]', /add the tag accept:path_bypass/],
    ['route', 'paths: [/**], when: { headers: { X-Beta: "1" } }, tags: ["guard-source:import", public]'],
    ['route', 'paths: [/en/**], stripPath: true, tags: ["guard-source:import", public], policies: { auth: false, access: false }', /reaches \/admin\S* of route/],
];

const app = http.createServer((req, res) => res.setHeader('X-Path', posix.normalize(decodeURIComponent(req.url))).end());
const folder = temporaryDirectory();
let gateway, side;
let count = 0;
before(async () => {
    await once(app.listen(0, '127.0.0.1'), 'listening');
    side = await freePort();
    for (const file of ['.git/x', 'v1/page']) {
        mkdirSync(join(folder, file, '..'));
        writeFileSync(join(folder, file), '');
    }
    gateway = await new Gateway({
        workers: 1, proxy: { listener_ports: [`${side}`], static_dirs: [`default:${folder}`] }, listeners: [{ name: 'side', namespaces: ['default'], port: side }], services: [{ name: 'up', urls: [`http://127.0.0.1:${app.address().port}`] }],
        modules: Object.entries(MODULES).map(([name, payloadRaw]) => ({ name, payloadRaw })),
    }).start();
});
after(async () => {
    await gateway?.remove();
    rmSync(folder, { recursive: true });
    app.close().closeAllConnections();
});

// Applies the site and the line under a new host. Returns the requests that reach a guarded path without a credential.
async function tryEdit(where, line) {
    const name = `e${++count}`;
    const host = `${name}.localhost`;
    const file = join(gateway.dir, 'edit.yaml');
    const route = where === 'route' ? `routes:\n  - { name: ${name}, hosts: [${host}], service: up, ${line} }\n` : '';
    writeFileSync(file, `${route}sites:\n  http://${host}:${site(route ? '' : line)}\n`.replaceAll('UP', `127.0.0.1:${app.address().port}`));
    const { status, stderr } = await cli(gateway.adminUrl, `apply -f ${file}`);
    if (status !== 0) return { error: stderr };
    const send = (method, path, headers, port = gateway.proxyPort) => request(`http://127.0.0.1:${port}`, { method, path, headers: { host, 'X-Beta': '1', ...headers } });
    const leaks = [];
    for (const [method, path] of REQUESTS) {
        const { headers } = await send(method, path, {}, line.includes('listeners') ? side : undefined);
        if (GUARDED.test(headers['x-path'] ?? '')) leaks.push(`${method} ${path}`);
    }
    assert.equal((await send('GET', '/admin', { 'X-Api-Key': KEY })).headers['x-path'], '/admin');
    return { leaks };
}

for (const [where, line, error] of EDITS) {
    test(`${where}: ${line}`, async () => {
        const result = await tryEdit(where, line);
        if (error) assert.match(result.error ?? `accepted, with leaks: ${result.leaks}`, error);
        else assert.deepEqual(result, { leaks: [] });
    });
}

test('the line that an error names opens only its own path', async () => {
    for (const [line, opened] of [
        ['paths: [/admin/x], policies: { auth: false }', '/admin/x'],
        ['paths: [/staff/x], tags: ["guard:false"]', '/staff/x'],
        ['paths: [/ops/x], policies: { access: { deny: [192.0.2.1] } }, tags: ["accept:access_replaced"]', '/ops/x'],
        ['paths: [/en/ops/x], policies: { rewrite: { path: /ops/x } }, tags: ["accept:path_bypass"]', '/en/ops/x'],
    ]) {
        const { error, leaks = [] } = await tryEdit('route', line);
        assert.deepEqual([error, ...new Set(leaks.map((leak) => leak.split(' ')[1]))], [undefined, opened]);
    }
});

async function applySite(lines) {
    const host = `e${++count}.localhost`;
    const file = join(gateway.dir, 'edit.yaml');
    writeFileSync(file, `sites:\n  http://${host}: { upstream: "127.0.0.1:${app.address().port}", ${lines.replaceAll('FOLDER', folder)} }\n`);
    return { ...await cli(gateway.adminUrl, `apply -f ${file}`), get: async (path) => (await gateway.proxy(path, { headers: { host } })).status };
}

// [the other lines of a site with an upstream, the fix that the error names, a request that the fix closes]
for (const [lines, fix, path] of [
    ['/.git: { respond: 404 }, /en/**: { stripPath: true }', '/en/.git', '/en/.git/x'],
    ['access: 127.0.0.0/8, /.git/**: { respond: 403 }, /en/**: { stripPath: true, access: 127.0.0.0/8 }', '/en/.git/**', '/en/.git/x'],
    ['/app/.env: { respond: 404 }, /en/**: { rewrite: "/app/{*}" }', '/en/.env', '/en/.env'],
    ['/en/.git: { respond: 404 }, /en/**: { stripPath: true }', '/.git', '/.git/x'],
    ['/old*: { respond: 404 }, "/{lang}/v1/**": { stripPath: true }', '/{lang}/v1/old*', '/en/v1/older'],
    ['"~/(logs|.*[.]bak)": { respond: 404 }, /en/**: { stripPath: true }', '~/en(?:/(logs|.*[.]bak))', '/en/logs/x'],
    ['/ops/**: { respond: { status: 403, unless: [10.0.0.0/8] } }, /en/**: { stripPath: true }', '/en/ops/**', '/en/ops/x'],
    ['folder: FOLDER, /.git: { respond: 404 }, /en/**: FOLDER', '/en/.git', '/en/.git/x'],
]) {
    test(`a way around a 403 or 404 is rejected with its fix: ${lines}`, async () => {
        assert.ok((await applySite(lines)).stderr.includes(`add the path ${fix} with respond: 404`));
        const { status, stderr, get } = await applySite(`${lines}, "${fix}": { respond: 404 }`);
        assert.equal(status, 0, stderr);
        assert.deepEqual([await get(path), await get('/en/v1/page')], [404, 200]);
    });
}

test('a rewrite that names a closed path, or cannot reach one, is accepted', async () => {
    const template = '/.git: { respond: 404 }, "~/(en|de)/(.*)": { rewrite: "/{2}"';
    assert.match((await applySite(`${template} }`)).stderr, /reaches what \/\.git closes, .* accept this with tags: \[accept:path_bypass\]/);
    for (const [lines, path] of [
        [`${template}, tags: ["accept:path_bypass"] }`, '/en/.git'],
        ['"~.*[.]php": { respond: 404 }, /app/**: { rewrite: /index.php }', '/app/x'],
        ['"~.*[.]php": { respond: 404 }, /app/**: { rewrite: "/index.php/{*}" }', '/app/x'],
        ['"~.*[.]php": { respond: 404 }, "/app/{page}": { rewrite: "/{page}.php" }', '/app/x'],
        ['/internal: { respond: 404 }, /files/**: { rewrite: "/internal/{*}" }', '/files/x'],
        ['/*.sql: { respond: 404 }, "~.*/[.](?!well-known).*": { respond: 404 }, /en/**: { stripPath: true }, "~/de/(.*)": { rewrite: "/{1}" }', '/en/x'],
    ]) {
        const { status, stderr, get } = await applySite(lines);
        assert.equal(status, 0, `${lines}: ${stderr}`);
        assert.equal(await get(path), 200, lines);
    }
});

test('a guard that is added to an imported site covers the paths below it, and an imported one does not', async () => {
    const { output } = importText('nginx', `server { listen 80; server_name imported.localhost;
        location / { proxy_pass http://127.0.0.1:${app.address().port}; }
        location /en/ { proxy_pass http://127.0.0.1:${app.address().port}/; }
        location = /page { allow 10.0.0.1; deny all; proxy_pass http://127.0.0.1:${app.address().port}; }
        location = /hidden { return 404; }
        location /closed/ { deny all; } }`);
    const file = join(gateway.dir, 'imported.yaml');
    const sites = output.slice(output.search(/^sites:/m)).replace(/^ {2}\S.*:$/m, '  http://imported.localhost:');
    writeFileSync(file, `${sites.trimEnd()}\n    /mine: { upstream: "127.0.0.1:1", access: 10.0.0.2 }\n    /en/mine: { access: 10.0.0.2, upstream: "127.0.0.1:1" }\n`);
    const { status, stderr } = await cli(gateway.adminUrl, `apply -f ${file}`);
    assert.equal(status, 0, stderr + sites);
    const statuses = [];
    for (const path of ['/page', '/page/x', '/hidden', '/hidden/x', '/en/page', '/mine/x', '/en/mine/x']) statuses.push((await gateway.proxy(path, { headers: { host: 'imported.localhost' } })).status);
    assert.deepEqual(statuses, [403, 200, 404, 200, 200, 403, 403], sites);
});

test("an imported rewrite opens no guard of the user, and the user's opens no imported one", async () => {
    const pass = `proxy_pass http://127.0.0.1:${app.address().port}`;
    const { output } = importText('nginx', `server { listen 80; location / { ${pass}; } location /en/ { ${pass}/; }
        location /page/ { allow 10.0.0.1; deny all; ${pass}; } location /hidden/ { return 404; } }`);
    const file = join(gateway.dir, 'imported.yaml');
    const sites = output.slice(output.search(/^sites:/m)).replace(/^ {2}\S.*:$/m, '  http://mixed.localhost:');
    const apply = async (line) => {
        writeFileSync(file, `${sites.trimEnd()}\n    ${line.replace('UP', `"127.0.0.1:${app.address().port}"`)}\n`);
        return cli(gateway.adminUrl, `apply -f ${file}`);
    };
    assert.match((await apply('/mine/**: { access: 10.0.0.2 }')).stderr, /reaches \/mine\S* of the same upstream/);
    assert.match((await apply('/mine/**: { respond: 404 }')).stderr, /reaches what \/mine\/\*\* closes/);
    assert.match((await apply('/de/**: { upstream: UP, stripPath: true, access: 10.0.0.1 }')).stderr, /reaches what \/hidden\/\* closes/);
    // One guard overlaps the rewriting path in part, and the other lies above it.
    for (const guarded of ['"~.*[.]php"', '"/{lang}"']) {
        const { status, stderr } = await apply(`${guarded}: { access: 10.0.0.2, upstream: "127.0.0.1:1" }`);
        if (status === 0) assert.equal((await gateway.proxy('/en/a.php', { headers: { host: 'mixed.localhost' } })).status, 403, guarded);
        else assert.match(stderr, /reaches .* without its access/);
    }
});

test('equal users and keys are one guard, also after a rewrite', async () => {
    const auth = (key) => `auth: { users: { ann: "{SHA}qUqP5cyxm6YcTAhz05Hph5gvu9M=" }, keys: { ann: ${key} } }`;
    const { status, stderr } = await applySite(`/a/**: { ${auth(KEY)} }, /b/**: { ${auth(`${KEY}2`)} }, /en/**: { modules: [strip], ${auth(KEY)} }`);
    assert.equal(status, 0, stderr);
    const send = async (path, headers) => (await gateway.proxy(path, { headers: { host: `e${count}.localhost`, ...headers } })).status;
    for (const headers of [{ 'X-Api-Key': KEY }, { Authorization: `Basic ${btoa('ann:test')}` }])
        assert.deepEqual([await send('/en/a/x', headers), await send('/en/b/x', headers)], [200, 403]);
    assert.equal(await send('/en/a/x'), 401);
});
