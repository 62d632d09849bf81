// "dgate plan" and "reload --dry-run": the report, secrets, the three kinds of old side, and isolation.
import assert from 'node:assert/strict';
import dgram from 'node:dgram';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import test from 'node:test';
import { dgate } from '../lib/dgate.mjs';
import { withGateway } from '../lib/gateway.mjs';
import { linkPackages, npmProject, writeFiles } from '../lib/npm_project.mjs';
import { effectsOf, planFiles, runTests } from '../lib/plan.mjs';

const folder = (t, files = {}) => npmProject(t, files, { installed: false });
const site = (settings, more) => ({ sites: { 'http://app.test': { upstream: 'localhost:3000', ...settings } }, ...more });
const ACCESS = { policies: { access: { allow: ['10.0.0.0/8'] } } };

test('the report has lost guards first, their lines, and what was not compared', async (t) => {
    const before = 'sites:\n  http://app.test:\n    /api/**: localhost:1\n    upstream: localhost:3000\n    /z/**:\n      policies: { access: { allow: [10.0.0.0/8] } }\n';
    const after = `${before.replace('localhost:1', 'http://localhost:1/v2')}    /z/export/**:\n      totalTimeout: 5m\n      access: false\n`;
    const { status, stdout, stderr } = await planFiles(folder(t), before, after);
    assert.equal(status, 1, stderr);
    assert.match(stdout, /^\+ route default\/app.test_z_export$/m);
    assert.match(stdout, /unchanged\n\n! GET app.test\/z\/export\/x, and \d+ similar \(new.yaml:7\)\n {4}403 -> 200: access of \/z\/\*\* no longer applies\n/);
    assert.match(stdout, /~ GET app.test\/api\/x, and \d+ similar \(new.yaml:3\)\n {4}upstream path: \/api\/x -> \/v2\/api\/x\n/);
    assert.match(stdout, /requests compared: 1 guard lost, 1 other change\nNot compared: totalTimeout of app.test_z_export\n$/);
});

test('--fail-on change fails for a change that was not compared', async (t) => {
    const { status, stderr } = await planFiles(folder(t), site({ totalTimeout: '1m' }), site({ totalTimeout: '5m' }), ['--fail-on', 'change']);
    assert.equal(status, 1, stderr);
    assert.match(stderr, /a change was not compared/);
});

test('a changed rate limit of any size is compared', async (t) => {
    const { stdout, stderr } = await planFiles(folder(t), site({ rateLimit: '1000/1m' }), site({ rateLimit: '50000/1m' }));
    assert.match(stdout, /1001 times.*\n +(status: )?429 -> 200/, stderr);
    assert.doesNotMatch(stdout, /Not compared/);
});

test('a second checkout is no change', async (t) => {
    const file = JSON.stringify(site({ folder: './public' }));
    const dir = folder(t, { 'dgate.json': file, 'public/a.txt': 'a', 'base/dgate.json': file, 'base/public/a.txt': 'a' });
    const { status, stdout, stderr } = await dgate(dir, 'plan --from base/dgate.json -f dgate.json --fail-on change'.split(' '));
    assert.equal(status, 0, stdout + stderr);
});

test('each kind of lost guard is reported', async (t) => {
    const auth = (section) => ({ policies: { auth: section } });
    const key = { credentials: 'keys', key: {} };
    const jwt = { issuer: 'https://id.test', audience: 'api' };
    const oidc = { issuer: 'https://id.test', clientId: 'app' };
    const versions = {
        group: [auth({ ...key, groups: ['staff'] }), auth({ ...key, groups: ['staff', 'guests'] })],
        optional: [auth(key), auth({ ...key, optional: true })],
        scope: [auth({ jwt: { ...jwt, scopes: ['read', 'write'] } }), auth({ jwt: { ...jwt, scopes: ['read'] } })],
        email: [auth({ oidc: { ...oidc, emailDomains: ['a.test'] } }), auth({ oidc })],
        forward: [auth({ forward: { url: 'http://auth.test/check' } }), { retries: 1 }],
        range: [48, 32].map((bits) => ({ policies: { access: { allow: [`2001:db8::/${bits}`] } } })),
        country: [{ policies: { access: { denyCountries: ['AQ', 'BV'] } } }, { policies: { access: { denyCountries: ['AQ'] } } }],
        rewrite: [{ retries: 1 }, { stripPath: true, tags: ['accept:path_bypass'] }],
        hidden: [{ respond: 404 }, { retries: 1 }],
        module: [{ guard: './rare.js' }, { retries: 1 }],
    };
    const more = { collections: [{ name: 'keys', visibility: 'private' }], proxy: { geoip_file: 'none.mmdb' } };
    const file = (i) => site(Object.fromEntries(Object.entries(versions).map(([name, pair]) => [`/${name}/**`, pair[i]])), more);
    const dir = folder(t, { 'rare.js': 'export const requestModifier = (ctx) => { if (ctx.query().get("evil")) return 403; return true; };' });
    const { changes } = await effectsOf(dir, file(0), file(1));
    const lost = changes.filter((change) => change.lostGuard).map((change) => change.request.url.split('/')[3].toLowerCase());
    assert.deepEqual([...new Set(lost)].sort(), Object.keys(versions).sort());
    const untried = await planFiles(dir, site(auth({ jwt })), site(auth({ jwt: { ...jwt, audience: 'other', tolerance: '1s' } })));
    assert.match(untried.stdout, /Not compared: auth.jwt.audience, auth.jwt.clockTolerance of app.test/);
    assert.deepEqual([untried.status, /incomplete/.test(untried.stderr)], [1, true]);
});

test('--fail-on guard fails for a change of a guard that no request shows', async (t) => {
    const guard = 'import { key } from "./rules"; export const requestModifier = (ctx) => { if (ctx.query().get("k") !== key) throw new Error("no"); return true; };';
    const withKey = (key) => site({ modules: ['guard', 'rules'] }, {
        modules: [{ name: 'guard', payloadRaw: guard }, { name: 'rules', payloadRaw: `export const key = "${key}";` }],
    });
    const withRole = (role) => site({ guard: { name: 'g', options: { role } } }, { modules: [{ name: 'g', payloadRaw: 'export const requestModifier = () => true;' }] });
    const behind = (range) => site(ACCESS, { proxy: { trusted_proxies: [range] } });
    const withCaller = (name) => site({ auth: { module: { name: 'who' } } }, { modules: [{ name: 'who', payloadRaw: `export const authenticate = (ctx) => ctx.query().get("${name}") ? { name: "x" } : undefined;` }] });
    const rare = (settings) => site({ '~/(?=.*7q)[a-z0-9]{9}': settings });
    for (const [before, after, message] of [
        [withKey('a'), withKey('b'), /incomplete/],
        [withCaller('a'), withCaller('b'), /incomplete/],
        [withRole('admin'), withRole('guest'), /incomplete/],
        [behind('192.0.2.0/28'), behind('192.0.2.0/24'), /incomplete/],
        [rare({ ...ACCESS, tags: ['accept:path_bypass'] }), rare({ retries: 1 }), /incomplete/],
        [site({ respond: 410 }), site({}), /a guard is lost/],
    ]) {
        const { status, stdout, stderr } = await planFiles(folder(t), before, after);
        assert.deepEqual([status, message.test(stderr)], [1, true], stdout + stderr);
    }
});

test('no variable is printed, except for an address or a name', async (t) => {
    const env = { HOOK: '/services/hunter1', CHAT: 'http://chat.test/hunter2', ROOM: 'hunter3', NEXT: 'next.test:81', STAGE: 'eu-west-1', UNUSED: 'app.test' };
    const before = site({ rewrite: '/hunter', '/a': 'http://chat.test', '/b': { rewrite: '/bot${ROOM}' }, '/c': 'last.test:81', '/d': { rewrite: '/old' } });
    const { stdout, stderr } = await planFiles(folder(t), before, site({ rewrite: '${HOOK}', '/a': '${CHAT}', '/c': '${NEXT}', '/d': { rewrite: '/${STAGE}' } }), [], env);
    assert.match(stdout, /upstream path: \/old -> \/eu-west-1/, stderr);
    assert.match(stdout, /GET app.test\/c.*\n {4}upstream: last.test:81 -> next.test:81/, stderr);
    assert.match(stdout, /upstream path: changed/, stderr);
    assert.doesNotMatch(stdout + stderr, /hunter/);
});

test('no secret is printed, and random output is no change', async (t) => {
    const dir = folder(t, {
        'sign.js': `export const requestModifier = (ctx) => {
            ctx.request().headers.set("X-Nonce", crypto.randomUUID());
            if (ctx.options.signs) ctx.request().headers.set("X-Proof", "hunter5");
        };`,
    });
    const signer = (signs) => ({ modules: [{ name: 'sign', options: { signs } }] });
    const headers = { request: { 'X-Stored': '{secret.stored}', 'X-Variable': '${TENANT}', Authorization: 'Bearer hunter3' } };
    const file = (settings, data) => site(settings, { secrets: [{ name: 'stored', data }], modules: [{ name: 'sign', payloadFile: 'sign.js' }] });
    const pool = { upstream: ['localhost:1', 'localhost:2', 'localhost:3'], ...signer(false) };
    const before = file({ '/a': { headers: { request: { 'X-Variable': 'a' } } }, '/b': signer(false), '/pool/**': pool }, 'hunter0');
    const after = file({ '/a': { headers }, '/b': signer(true), '/pool/**': { ...pool, totalTimeout: '5m' } }, 'hunter1');
    const { stdout, stderr } = await planFiles(dir, before, after, ['-o', 'json'], { TENANT: 'hunter2' });
    assert.doesNotMatch(stdout + stderr, /hunter/);
    const { changes, notCompared } = JSON.parse(stdout || assert.fail(stderr)).effects;
    const aspects = new Set(changes.flatMap((change) => Object.keys(change.differences)));
    assert.deepEqual([...aspects].sort(), ['authorization', 'x-proof', 'x-stored', 'x-variable'].map((name) => `request.${name}`), JSON.stringify(changes));
    assert.match(notCompared.join('\n'), /x-nonce of app.test_pool: differs with each request[^]*data of secret stored/);
});

test('--requests takes URLs and access logs', async (t) => {
    const lines = [
        'POST http://app.test/rare/401?id=hunter',
        '{"client":"10.0.0.1","method":"GET","target":"/rare/402","host":"app.test:8080"}',
        '10.0.0.1 - - [22/Nov/2026:06:03:43 +0000] "GET /rare/403 HTTP/1.1" 200 2 "-" "curl" host=app.test request_bytes=0',
        '10.0.0.1 - John Doe [22/Nov/2026:06:03:43 +0000] "GET /rare/404 HTTP/1.1" 200 2 "-" "curl"',
    ];
    const dir = folder(t, {
        'rare.js': 'export const requestModifier = (ctx) => { const [, a, b] = ctx.request().path.split("/"); if (a === "rare") return Number(b); return true; };',
        'requests.log': lines.join('\n'),
        'log.gz': '\x1f\0',
        'bad.log': '/a\nnot a request',
    });
    const { changes } = await effectsOf(dir, site({}), site({ guard: './rare.js' }), ['--requests', 'requests.log']);
    assert.deepEqual(changes.filter((change) => change.request.url.includes('rare')).map((change) => change.differences.status.after), [401, 402, 403, 404]);
    assert.doesNotMatch(JSON.stringify(changes), /hunter/);
    for (const [args, message] of [[['--requests', 'bad.log'], /bad.log:2/], [['--requests', 'log.gz'], /unpack/], [['--from', 'lost.yaml'], /lost.yaml/], [['--requests', 'none'], /none/], [['--fail-on', 'x'], /guard, change/], [['--prune'], /--from/]]) {
        const { status, stderr } = await planFiles(dir, site({}), site({}), args);
        assert.deepEqual([status, message.test(stderr)], [2, true], stderr);
    }
    const rejected = await planFiles(dir, site({}), { routes: [{ name: 'r', paths: ['/'], service: 'gone' }] });
    assert.deepEqual([rejected.status, /gone/.test(rejected.stderr)], [1, true], rejected.stderr);
});

test('the old side is the server, and --fail-on decides the status', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const more = { set: 'app', secrets: [{ name: 'stored', data: 'hunter' }] };
    more.routes = [{ name: 'hook', paths: ['/hook/${ROOM:-hunter1}'], policies: { respond: { status: 204 } } }];
    const file = (settings) => JSON.stringify(site(settings, more));
    const dir = folder(t, { 'old.json': file({ '/admin/**': ACCESS }), 'new.json': file({ '/admin/**': ACCESS, preserveHost: false }), 'open.json': file({}) });
    const run = async (line, status, pattern, env) => {
        const result = await dgate(dir, line.split(' '), { env: { DGATE_ADMIN_API: gateway.adminUrl, ...env } });
        assert.deepEqual([result.status, pattern.test(result.stdout)], [status, true], `${line}\n${result.stdout}${result.stderr}`);
    };
    await run('apply -f old.json', 0, /to create/);
    await run('plan -f old.json --fail-on change', 0, /unchanged\n$/);
    await run('plan -f new.json --fail-on guard', 0, /request header host: app.test -> /);
    await run('plan -f new.json --fail-on change', 1, /^(?![^]*hunter)[^]*hook[^]*placeholder secrets/i, { ROOM: 'hunter2' });
    await run('plan -f open.json --fail-on guard', 1, /403 -> 200: access of \/admin/);
    await run('plan -f new.json', 0, /Not compared: all requests/, { TMPDIR: join(dir, 'none') });
    await run('plan -f new.json --fail-on guard', 1, /Not compared: all requests/, { TMPDIR: join(dir, 'none') });
    assert.equal((await gateway.proxy('/admin/x', { headers: { host: 'app.test' } })).status, 403);
}));

for (const storage of [{}, { storage: { type: 'memory' } }]) {
    const upstream = '${BACKEND}'; // only the server has it
    test(`reload --dry-run changes nothing, with ${storage.storage?.type ?? 'file'} storage`, () => withGateway(site({ upstream, '/admin/**': ACCESS }, { workers: 1, ...storage }), async (gateway) => {
        const preview = (config) => {
            writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, ...config }));
            return dgate(gateway.dir, ['reload', '-c', gateway.file, '--dry-run', '--fail-on', 'guard']);
        };
        const same = await preview({});
        assert.match(same.stdout, /^0 to create, 0 to change, 0 to delete[^]*keeps the workers/, same.stderr);
        const { status, stdout, stderr } = await preview(site({ upstream }, { workers: 3, tags: ['new'] }));
        assert.equal(status, 1, stderr);
        assert.match(stderr, /a guard is lost/);
        assert.match(stdout, /- route default\/app.test_admin\n[^]*403 -> 200[^]*Needs a restart: workers\nThe reload replaces the workers/);
        const diff = await dgate(gateway.dir, ['diff', '-f', gateway.file], { env: { DGATE_ADMIN_API: gateway.adminUrl, BACKEND: 'localhost:3000' } });
        assert.match(diff.stderr, /a reload of .* would delete route default\/app.test_admin/);
        assert.match((await preview({ workers: 'many' })).stderr, /workers/);
        assert.equal((await dgate(gateway.dir, ['reload', '-c', gateway.file, '--fail-on', 'guard'])).status, 2);
        if (storage.storage) {
            linkPackages(gateway.dir);
            writeFiles(gateway.dir, { 'app.js': 'import status from "./status.json"; export default { fetch: () => new Response("", { status }) };', 'status.json': '418' });
            const bundled = await preview(site({ module: './app.js' }));
            assert.match(bundled.stdout, /200 -> 418/, bundled.stderr);
            assert.ok(!existsSync(join(gateway.dir, '.dgate')));
        }
        assert.equal((await gateway.proxy('/admin/x', { headers: { host: 'app.test' } })).status, 403);
    }, { env: { BACKEND: 'localhost:3000' } }));
}

test('no outgoing feature reaches its listener, and no file stays', async (t) => {
    const dir = folder(t);
    const arrivals = [];
    const listen = async (...address) => {
        const server = net.createServer((socket) => socket.end(String(arrivals.push(address)))).listen(...address);
        t.after(() => server.close());
        await once(server, 'listening');
        return server.address();
    };
    const { port } = await listen(0, '127.0.0.1');
    const path = await listen(join(dir, 'app.sock'));
    const dns = dgram.createSocket('udp4', () => arrivals.push('DNS')).bind(0, '127.0.0.1');
    t.after(() => dns.close());
    await once(dns, 'listening');
    const [host, url] = [`127.0.0.1:${port}`, `http://127.0.0.1:${port}`];
    mkdirSync(join(dir, 'tmp'));
    writeFiles(dir, {
        'out.js': `import { connect } from "cloudflare:sockets";
            import dns from "node:dns";
            const all = () => Promise.allSettled([
                () => fetch("${url}/"), () => fetch("https://name.test/"), () => fetch("${url}/", { headers: { Upgrade: "websocket" } }),
                () => connect("${host}").opened, () => dns.promises.lookup("name.test"), () => dns.promises.resolveTxt("name.test"),
            ].map(async (attempt) => attempt()));
            export default { scheduled: all, fetch: async () => new Response("", { status: 210 + (await all()).length }) };`,
        'out.test.js': `import { expect, gateway, it } from "dgate/test";
            const app = gateway("./new.yaml", { upstreams: { "*": 500 } });
            it("asks the provider", async () => {
                const token = [{ alg: "RS256" }, { iss: "${url}", aud: "a", exp: 9e9 }, "s"].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"));
                expect((await app.get("/jwt", { headers: { Authorization: "Bearer " + token.join(".") } })).status).toBe(503);
                expect((await app.get("/oidc", { headers: { Accept: "text/html" } })).status).toBeGreaterThan(499);
            });`,
    });
    const services = {
        plain: { urls: [url], healthPath: '/', healthInterval: '10ms' }, tls: { urls: [`https://${host}`] }, h2: { urls: [`h2c://${host}`] },
        named: { urls: [`http://name.test:${port}`] }, unix: { urls: [`unix:${path}`] }, srv: { discover: { srv: '_http._tcp.name.test' } },
    };
    const policies = {
        mirror: { mirror: { service: 'h2' } }, forward: { auth: { forward: { url } } },
        jwt: { auth: { jwt: { issuer: url, audience: 'a' } } }, oidc: { auth: { oidc: { issuer: url, clientId: 'a' } } },
    };
    const settings = {
        storage: { dir: 'data' }, otlp: { endpoint: url }, acme: { directory: `https://${host}/` }, cluster: { enabled: true, endpoints: url, name: 'a' },
        proxy: { port, tls: {}, access_log: 'json', access_log_file: 'access.log', client_transport: { dns_server: `127.0.0.1:${dns.address().port}` }, unix_sockets: [`*:${path}`], allowed_sockets: [`*:${host}`, '*:name.test:1'] },
    };
    const after = {
        ...settings,
        domains: [{ name: 'd', patterns: ['name.example'], acme: true }, { name: 'g', patterns: ['gateway.test'] }],
        modules: [{ name: 'out', payloadFile: 'out.js', schedules: ['* * * * *'] }],
        services: Object.entries(services).map(([name, fields]) => ({ name, ...fields })),
        routes: [
            ...Object.keys(services).map((name) => ({ name, paths: [`/${name}`], service: name })),
            ...Object.keys(policies).map((name) => ({ name, paths: [`/${name}`], service: 'plain', policies: policies[name] })),
            { name: 'out', paths: ['/out'], modules: ['out'] },
        ],
    };
    const env = { TMPDIR: join(dir, 'tmp'), https_proxy: url, http_proxy: url };
    const { changes } = await effectsOf(dir, settings, after, [], env);
    const has = (name, status) => changes.some((change) => change.request.url.endsWith(`/${name}`) && change.differences.status?.after === status);
    for (const name of Object.keys({ ...services, ...policies })) assert.ok(has(name, 200), name);
    assert.ok(has('out', 216));
    const tested = await runTests(dir, env);
    assert.equal(tested.status, 0, tested.stdout);
    await once(net.connect(port, '127.0.0.1').resume(), 'close'); // after all earlier connections
    assert.deepEqual(arrivals, [[0, '127.0.0.1']]);
    assert.deepEqual([readdirSync(env.TMPDIR), existsSync(join(dir, 'data')), existsSync(join(dir, 'access.log'))], [[], false, false]);
});
