// Wrangler projects in dev, run, check, diff and apply, and behind the guards of a site.
import assert from 'node:assert/strict';
import http from 'node:http';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { DGATE, FREE_PORTS, dgate, startDev } from '../lib/dgate.mjs';
import { freePort, request, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { npmProject, writeFiles } from '../lib/npm_project.mjs';

const HEAD = 'name = "shop"\nmain = "index.js"\n';
const CRON = '0 3 * * 1,2-6/2';
const responding = (code) => `export default { fetch: async (q, env) => Response.json(${code}), scheduled({ cron }) { if (cron !== "${CRON}") throw new Error(cron); } };`;

test('dev follows .dev.vars and new assets, and keeps KV data', async (t) => {
    const dir = npmProject(t, {
        'wrangler.toml': 'name = "shop"\nassets.directory = "public"\nkv_namespaces = [{ binding = "KV" }]\nroute = "shop.example.com/a"\n',
        'app.js': responding('[env.TOKEN, await env.KV.get("seen"), await env.KV.put("seen", "yes")].slice(0, 2)'),
        '.dev.vars': 'TOKEN=one', 'public/a.txt': 'a',
    });
    const args = [...FREE_PORTS, '--main', 'app.js'];
    const dev = await startDev(t, dir, args);
    assert.deepEqual((await dev.get('/')).json, ['one', null]);
    await dev.save(() => writeFiles(dir, { '.dev.vars': '' }));
    assert.deepEqual((await dev.get('/')).json, [null, 'yes']);
    await dev.save(() => writeFiles(dir, { 'public/new/b.txt': 'b' }));
    const { text, headers } = await dev.get('/new/b.txt');
    assert.equal(text, 'b');
    assert.equal((await dev.get('/new/b.txt', { headers: { 'if-none-match': headers.etag } })).status, 304);
    dev.child.kill('SIGINT');
    await dev.exited;
    assert.equal(readFileSync(join(dir, '.dgate/dev/.gitignore'), 'utf8'), '*\n');
    assert.deepEqual((await (await startDev(t, dir, args)).get('/')).json, [null, 'yes']);
});

test('dev follows the build that .wrangler/deploy names, leaves out named bindings, and warns once of cf cache options', async (t) => {
    const built = {
        name: 'shop', topLevelName: 'shop', definedEnvironments: [], legacy_env: true, main: 'out.js', assets: { directory: '../client' }, vars: { N: 1 },
        durable_objects: { bindings: [{ name: 'ROOMS', class_name: 'Room' }] }, ai: { binding: 'AI' }, services: [{ binding: 'USERS', service: 'absent' }],
    };
    const dir = npmProject(t, {
        'wrangler.toml': HEAD, 'index.js': responding('"source"'), '.dev.vars': 'TOKEN=one',
        '.wrangler/deploy/config.json': '{"configPath": "../../dist/shop/wrangler.json"}',
        'dist/shop/wrangler.json': JSON.stringify(built), 'dist/client/a.txt': 'a',
        'dist/shop/out.js': responding('await fetch("data:,", { cf: { cacheTtl: 5 } }).then(() => [env.N, env.TOKEN, "ROOMS" in env, "USERS" in env])'),
        'site.yaml': 'sites: { "http://shop.test": { module: { payloadFile: ./wrangler.toml, bindings: { ROOMS: false, AI: false, USERS: false } } } }',
    });
    assert.match((await dgate(dir, ['check'])).stderr, /use --omit ROOMS,AI/);
    assert.match((await dgate(dir, ['check', '--omit', 'ROOMS,AI,USER'])).stderr, /no binding USER to leave out/);
    assert.match((await dgate(dir, ['check', '--env', 'live'])).stdout, /is ignored, because .* another environment/);
    const strict = await dgate(dir, ['check', '--strict', '-c', 'site.yaml']);
    assert.equal(strict.status, 0, strict.stdout + strict.stderr);
    assert.match(strict.stderr, /using the build in/);
    const dev = await startDev(t, dir, [...FREE_PORTS, '--omit', 'ROOMS,AI', '--omit', 'USERS']);
    for (const path of ['/1', '/2']) assert.deepEqual((await dev.get(path)).json, [1, 'one', false, false]);
    assert.equal((await dev.get('/a.txt')).text, 'a');
    await dev.printed(/GET \/a\.txt 200/);
    assert.equal(dev.output.match(/fetch\(\) ignores cf\.cacheTtl/g).length, 1);
    assert.match(dev.output, /using the build in dist\/shop\/wrangler\.json/);
    assert.doesNotMatch(dev.output, /unknown key/);
});

test('check names what cannot work', async (t) => {
    const dir = npmProject(t, { 'index.js': responding('1'), 'public/a.txt': 'a' });
    for (const [text, expected, ...args] of [
        ['d1_databases = [{ binding = "DB" }]\ndurable_objects.bindings = [{ name = "ROOMS" }]\nfuture.binding = "NEW"', /support D1 \(DB\).*Durable Objects \(ROOMS\).*future: .*\(NEW\)/],
        ['[assets]\ndirectory = "public"\nrun_worker_frist = true', /assets\.run_worker_frist: unknown key/],
        ['assets.directory = "."', /assets\.directory: must not contain the wrangler file/],
        ['run_worker_first = true', /run_worker_first: unknown key, which may affect routing/],
        ['[env.live]', /no environment "life"; the file has live/, '--env', 'life'],
        ['vars = {', /wrangler\.toml: line 3/],
    ]) {
        writeFiles(dir, { 'wrangler.toml': HEAD + text });
        const { status, stderr } = await dgate(dir, ['check', ...args]);
        assert.match(stderr, expected);
        assert.equal(status, 1);
    }
});

test('each key of the schema of Wrangler is supported, harmless or reported', async (t) => {
    const SUPPORTED = `env name main compatibility_date compatibility_flags route routes triggers assets rules alias tsconfig jsx_factory jsx_fragment
        vars define kv_namespaces services hyperdrive ratelimits secrets`.split(/\s+/);
    const HARMLESS = `$schema account_id preserve_file_names base_dir workers_dev preview_urls migrations no_bundle minify keep_names first_party_worker logpush
        upload_source_maps placement observability compliance_region python_modules previews legacy_env send_metrics dev keep_vars`.split(/\s+/);
    const { definitions } = JSON.parse(readFileSync(new URL('../../../node_modules/wrangler/config-schema.json', import.meta.url), 'utf8'));
    const WARNED = { find_additional_modules: true, limits: { subrequests: 5 }, build: { command: 'make' }, cloudchamber: { image: 'a' }, streaming_tail_consumers: [{ service: 'a' }] };
    const rejected = Object.keys(definitions.RawConfig.properties).filter((key) => ![...SUPPORTED, ...HARMLESS, ...Object.keys(WARNED)].includes(key));
    const dir = npmProject(t, { 'index.js': responding('1') });
    const check = async (keys, more) => {
        const values = Object.fromEntries(keys.map((key) => [key, [{ binding: 'B' }]]));
        writeFiles(dir, { 'wrangler.json': JSON.stringify({ name: 'shop', main: 'index.js', ...values, ...more }) });
        return dgate(dir, ['check']);
    };
    const { status, stdout, stderr } = await check(HARMLESS, WARNED);
    assert.equal(status, 0, stderr);
    assert.deepEqual((stdout + stderr).match(/(?<=warn.*wrangler\.json: )\w+/g)?.sort(), Object.keys(WARNED).sort(), stdout + stderr);
    assert.doesNotMatch(stdout + stderr, /unknown key/);
    // An error has a limited length.
    for (let i = 0; i < rejected.length; i += 6) {
        const { stderr: errors } = await check(rejected.slice(i, i + 6));
        for (const key of rejected.slice(i, i + 6)) assert.match(errors, new RegExp(`\\b${key}: DGate does not support`));
    }
});

test('a Vite build without a Worker is served without its wrangler file, and unsafe.bindings may be a rate limit', async (t) => {
    const spa = { name: 'spa', assets: { not_found_handling: 'single-page-application' } };
    const limit = { name: 'LIMITER', type: 'ratelimit', namespace_id: '1', simple: { limit: 1, period: 60 } };
    const dir = npmProject(t, {
        'spa/wrangler.json': JSON.stringify(spa), 'spa/.wrangler/deploy/config.json': '{"configPath": "../../dist/wrangler.json"}',
        'spa/dist/wrangler.json': JSON.stringify({ ...spa, assets: { ...spa.assets, directory: '.' } }),
        'spa/dist/.assetsignore': 'wrangler.json\n', 'spa/dist/index.html': 'page',
        'api/wrangler.json': JSON.stringify({ name: 'api', main: 'index.js', unsafe: { bindings: [limit] } }),
        'api/index.js': responding('(await env.LIMITER.limit({ key: "a" })).success'),
        'dgate.yaml': 'sites:\n  http://spa.localhost: ./spa/wrangler.json\n  http://api.localhost: ./api/wrangler.json\n',
    });
    const dev = await startDev(t, dir);
    const get = async (host, path = '/') => (await dev.get(path, { headers: { host: `${host}.localhost` } })).text;
    assert.deepEqual([await get('spa'), await get('spa', '/wrangler.json'), await get('api'), await get('api')], ['page', 'page', 'true', 'false']);
    writeFiles(dir, { 'spa/dist/.assetsignore': '' });
    assert.match((await dgate(dir, ['check'])).stderr, /must not contain the wrangler file/);
});

test('apply needs a host, uses a namespace of its own, and leaves other hosts alone', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const dir = npmProject(t, {
        'wrangler.toml': `${HEAD}triggers.crons = ["${CRON}"]\n[env.live]\nvars.N = 1\nroutes = ["http://shop.test/api/*", "http://shop.test/v*"]`,
        'index.js': responding('env'), '.dev.vars': 'TOKEN=local',
    });
    const run = (...args) => dgate(dir, args, { env: { DGATE_ADMIN_API: gateway.adminUrl } });
    const get = (host, path) => gateway.proxy(path, { headers: { host } });
    await gateway.put('route', { name: 'old', paths: ['/**'], methods: ['GET'], policies: { respond: { text: 'old' } } });
    assert.match((await run('apply')).stderr, /needs a host/);
    assert.match((await run('apply', '--host', 'http://shop.test', '-n', 'default')).stderr, /would no longer serve the other hosts/);
    assert.match((await run('apply', '--env', 'live')).stderr, /applied/);
    assert.match((await run('apply', '--host', 'http://shop.test')).stderr, /namespace shop-live serves shop\.test/);
    assert.deepEqual([(await get('shop.test', '/api/a')).json, (await get('shop.test', '/v1/a')).json, (await get('shop.test', '/a')).status], [{ N: 1 }, { N: 1 }, 404]);
    assert.equal((await get('other.test', '/api/a')).text, 'old');
    assert.deepEqual((await gateway.admin('GET', '/api/v1/module/shop-live/shop-live')).json.data.schedules, ['0 3 * * 0,1-5/2']);
    assert.equal((await run('diff', '--env', 'live')).status, 0);
    assert.match((await run('module', 'run', 'shop-live', '-n', 'shop-live')).stdout, /succeeded/);
}));

test('apply and diff take no host with a wildcard, and stop if they cannot read the domains', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const dir = npmProject(t, { 'wrangler.toml': HEAD, 'index.js': responding('1') });
    const run = (command, admin = gateway.adminUrl) => dgate(dir, [command, '--host', 'http://*.shop.test'], { env: { DGATE_ADMIN_API: admin } });
    const failing = (req, res) => {
        if (req.url.startsWith('/api/v1/domain')) return res.writeHead(500).end('{"error":"planned"}');
        return req.pipe(http.request(gateway.adminUrl + req.url, { method: req.method, headers: req.headers }, (up) => up.pipe(res.writeHead(up.statusCode, up.headers))));
    };
    await gateway.put('domain', { name: 'api', patterns: ['api.shop.test'], priority: -1000 });
    for (const [command, failed] of [['apply', 1], ['diff', 6]]) {
        const { status, stderr } = await run(command);
        assert.match(stderr, /namespace default serves api\.shop\.test/);
        assert.equal(status, failed);
    }
    await withUpstream(failing, async (url) => assert.match((await run('apply', url)).stderr, /planned/));
    assert.equal((await gateway.admin('GET', '/api/v1/namespace/shop')).status, 404);
    await gateway.put('domain', { name: 'api', patterns: ['api.shop.test'], priority: 0 });
    assert.match((await run('apply')).stderr, /applied/);
    assert.equal((await gateway.proxy('/', { headers: { host: 'api.shop.test' } })).status, 404);
}));

test('an editor of one namespace deploys again and again, on an existing listener', async (t) => {
    const port = await freePort();
    const key = 'the-admin-key-of-this-test';
    await withGateway({
        workers: 1,
        admin: { auth_method: 'key', key_auth: { keys: [key] } },
        proxy: { listener_ports: [String(port)] },
        namespaces: [{ name: 'shop' }],
        sites: { [`http://other.test:${port}`]: { respond: 'other' } },
    }, async (gateway) => {
        const dir = npmProject(t, { 'wrangler.toml': HEAD });
        const run = (token, ...args) => dgate(dir, args, { env: { DGATE_ADMIN_API: gateway.adminUrl, DGATE_ADMIN_TOKEN: token } });
        const { token } = JSON.parse((await run(key, 'token', 'create', 'ci', 'roles=shop:editor', '-o', 'json')).stdout);
        for (const version of ['1', '2']) {
            writeFiles(dir, { 'index.js': responding(version) });
            assert.match((await run(token, 'apply', '-n', 'shop', '--host', `http://shop.test:${port}`)).stderr, /applied/);
            assert.equal((await request(`http://127.0.0.1:${port}/`, { headers: { host: 'shop.test' } })).text, version);
        }
    });
});

test('two projects share the listener of a port', async (t) => {
    const port = await freePort();
    await withGateway({ workers: 1, proxy: { listener_ports: [String(port)] } }, async (gateway) => {
        const dir = npmProject(t, { 'wrangler.toml': `${HEAD}env.a.vars.N = "a"\nenv.b.vars.N = "b"`, 'index.js': responding('env.N') });
        for (const [command, name] of [['apply', 'a'], ['apply', 'b'], ['diff', 'a'], ['diff', 'b']]) {
            const { status, stderr } = await dgate(dir, [command, '--prune', '--env', name, '--host', `http://${name}.test:${port}`], { env: { DGATE_ADMIN_API: gateway.adminUrl } });
            assert.equal(status, 0, stderr);
            await until('the Worker responds', () => request(`http://127.0.0.1:${port}`, { headers: { host: `${name}.test` } }).then(({ json }) => json === name, () => false));
        }
    });
});

test('a site guards the assets, and a reload keeps the environment of run', async (t) => {
    const port = await freePort();
    const wrangler = (n) => `${HEAD}env.live.vars.N = ${n}\n[assets]\ndirectory = "public"\nrun_worker_first = ["/paid/*"]\n`;
    const dir = npmProject(t, {
        'dgate.yaml': `workers: 1\nproxy: { host: 127.0.0.1, port: ${port} }\nadmin: { port: 0 }\nsites:\n  http://localhost:\n    module: app/wrangler.toml\n`
            + '    /staff/**: { access: 10.0.0.0/8 }\n    /plan.html: { access: 10.0.0.0/8 }\n    /team/**: { guard: ./team.js }\n',
        'team.js': 'export const requestModifier = (ctx) => ctx.request().headers.has("x-team");',
        'app/wrangler.toml': wrangler(1), 'app/index.js': responding('[env.N, env.TOKEN]'), 'app/.dev.vars': 'TOKEN=local', 'app/public/open.txt': 'open',
        ...Object.fromEntries(['staff/a.txt', 'staff/index.html', 'plan.html', 'paid/a.txt', 'team/a.txt'].map((name) => [`app/public/${name}`, 'private'])),
    });
    const server = spawn(DGATE, ['run', '--env', 'live'], { cwd: dir, stdio: ['ignore', 'ignore', 'inherit'] });
    const exited = once(server, 'close');
    const get = (path, headers) => request(`http://127.0.0.1:${port}`, { path, headers: { host: 'localhost', ...headers } });
    try {
        await until('the site is served', () => get('/open.txt').then(({ text }) => text === 'open', () => false), 60000);
        for (const path of ['/staff/a.txt', '/staff/', '/staff%2Fa.txt', '//staff/a.txt', '/plan', '/team/a.txt', '/paid/a.txt', '/%70aid/a.txt', '/paid%2Fa.txt', '//paid/a.txt'])
            assert.notEqual((await get(path)).text, 'private', path);
        assert.equal((await get('/team/a.txt', { 'x-team': '1' })).text, 'private');
        writeFiles(dir, { 'app/wrangler.toml': wrangler(2) });
        assert.equal((await dgate(dir, ['reload'])).status, 0);
        assert.deepEqual((await get('/')).json, [2, null]);
    } finally {
        server.kill();
        await exited;
    }
});
