// Where the warnings about guard gaps appear, and the settings that close the gaps.
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { dgate } from '../lib/dgate.mjs';
import { Gateway, freePort, temporaryDirectory, withGateway, withUpstream } from '../lib/gateway.mjs';

const dir = temporaryDirectory();
after(() => rmSync(dir, { recursive: true }));

const SITE = `sites:
  http://app.test:
    upstream: localhost:3000
    /admin/**:
      policies: { access: { allow: [10.0.0.0/8] } }
`;
const SERVER = 'workers: 1\nstorage: { dir: data }\nproxy: { host: 127.0.0.1, port: 0 }\nadmin: { host: 127.0.0.1, port: 0 }\n';
const echo = (req, res) => res.end(JSON.stringify(req.headers));
const findings = async (gateway) => (await gateway.admin('GET', '/api/v1/doctor')).json.data.filter((f) => /guard|route_open/.test(f.check));
const warningsOf = async (gateway, kind, resource) => ((await gateway.admin('PUT', `/api/v1/${kind}`, resource)).json.warnings ?? []).join('\n');

async function run(text, ...args) {
    writeFileSync(join(dir, 'dgate.yaml'), text);
    const { status, stdout, stderr } = await dgate(dir, args);
    return { status, output: stdout + stderr };
}

test('each start, check, apply and doctor give the same warning', async (t) => {
    const file = `${SITE}    /admin/upload: { name: upload, maxRequestBody: 1MB }\n`;
    const message = 'policies.access: GET app.test/admin/upload is served from /admin/** of route default/app.test_admin without its access; '
        + 'repeat that here, or set policies.access to false if this is intended (guard gap path_bypass)';
    const assertOnce = (output) => assert.equal(output.replaceAll(`${dir}/`, '').split(`dgate.yaml:6 and dgate.yaml:4: route default/upload: ${message}`).length, 2, output);
    for (let i = 0; i < 2; i++) {
        for (const [status, ...flags] of [[0], [1, '--strict']]) {
            const check = await run(file + SERVER, 'check', ...flags);
            assertOnce(check.output);
            assert.equal(check.status, status);
        }
        const gateway = Object.assign(new Gateway({}, { dir }), { file: join(dir, 'dgate.yaml') });
        t.after(() => gateway.stop());
        await gateway.startFile();
        await gateway.logged(message);
        assertOnce(gateway.log);
        assert.deepEqual((await findings(gateway)).map((f) => f.message), [message]);
        await gateway.stop();
    }
    rmSync(join(dir, 'data'), { recursive: true });
    await withGateway({ workers: 1 }, async (gateway) => assertOnce((await run(file, '--admin', gateway.adminUrl, 'diff', '-f', 'dgate.yaml')).output));
});

test('a correct site passes --strict', async () => {
    const lines = ['/admin/health: { policies: { access: false } }', '/admin/public/**: { tags: [public] }', '/admin/public/img/**: localhost:4000',
        '/admin/vpn: { policies: { access: { allow: [172.16.0.0/12] } } }', '/admin/old: { policies: { respond: { status: 410 } } }',
        '~(?!/admin/).*\\.php: localhost:9000', '/api/**: { upstream: localhost:4000, stripPath: true }', '/docs/**: { policies: { rewrite: { prefix: /manual } } }'];
    const check = await run(SITE + lines.map((line) => `    ${line}\n`).join('') + SERVER, 'check', '--strict');
    assert.equal(check.status, 0, check.output);
});

test('lines that reach a guarded path in less obvious ways', async () => {
    writeFileSync(join(dir, 'guard.js'), 'export default { fetch: (r) => r.headers.has("x-ok") ? fetch(r) : new Response("", { status: 401 }) };');
    writeFileSync(join(dir, 'app.js'), 'export default { fetch: () => new Response("app") };');
    const site = (...lines) => SITE + lines.map((line) => `    ${line}\n`).join('');
    const blocked = (status, line) => site(`/old/**: { policies: { respond: { status: ${status} } } }`, line);
    for (const [file, expected] of [
        [site('policies: { access: false }', '/admin/up: { retries: 1 }'), /admin\/up is served from .* accept:path_bypass/],
        [site('policies: { access: false }')],
        [site('tags: [public]', '/admin/up: { retries: 1 }'), /admin\/up is served from/],
        [site('"~/api(/|$)(.*)": { policies: { rewrite: { path: "/{2}" } } }'), /api\/admin\S* reaches/],
        [site('"/u/{a}/{b}": { policies: { rewrite: { path: "/{b}/{a}" } } }'), /u\/x\/admin\S* reaches/],
        [site('"/u/{a}/{b}": { policies: { rewrite: { path: "/users/{b}/{a}" } } }')],
        [site('/u: { policies: { rewrite: { path: "/{request.query.page}.html" } } }'), /app.test\/u with a chosen \{request.query.page\} reaches/],
        [site('"~/u/(.*)": { policies: { rewrite: { path: "/{request.cookie.app}/{1}" } } }'), /chosen \{request.cookie.app\} reaches/],
        [site('"/u/{a}": { policies: { rewrite: { path: "/{a}/{request.header.X-Page}" } } }'), /u\/admin with a chosen/],
        [site('/u: { policies: { rewrite: { path: "/pages/{request.query.page}" } } }', '/v/**: { policies: { rewrite: { path: "/{request.host}/{*}" } } }')],
        [site('/u/**: { policies: { rewrite: { prefix: /Admin } } }'), /app.test\/u\S* reaches/],
        [blocked(403, '/old/up: { retries: 1 }'), /set policies.respond to false/],
        [blocked(403, '/old/up: { policies: { respond: false } }')],
        [blocked(410, '/old/up: { retries: 1 }')],
    ]) {
        const { status, output } = await run(file + SERVER, 'check', '--strict');
        assert.equal(status, expected ? 1 : 0, file + output);
        if (expected) assert.match(output, expected);
    }
});

test('a request that misses the conditions of a guarded path', async () => {
    mkdirSync(join(dir, 'www'));
    writeFileSync(join(dir, 'site.js'), 'export default { fetch: () => new Response("app") };');
    const allow = (range) => ({ access: { allow: [range] } });
    const [office, anyone] = [allow('10.0.0.0/8'), allow('0.0.0.0/0')];
    const keys = (more) => ({ auth: { credentials: 'keys', key: {}, ...more } });
    const basic = (more) => ({ auth: { credentials: 'keys', basic: {}, ...more } });
    const [get, post, when] = [{ methods: ['GET'] }, { methods: ['POST'] }, { when: { headers: { A: 'b' } } }];
    // p() spells policies.
    const open = (p) => [
        { ...p(anyone), '/a/**': { ...get, ...p(office) } },
        { ...p(anyone), '/a/**': [{ ...when, ...p(office) }, { retries: 1 }] },
        { '/**': p({ access: false }), '/a/**': { ...get, ...p(office) } },
        { '/a/**': p(anyone), '/a/b': { ...when, ...p(office) } },
        { ...p(keys()), '/a/**': { ...when, ...p(keys({ groups: ['staff'] })) } },
        { ...p(basic({ optional: true })), '/a/**': { ...when, ...p(keys()) } },
        { '/a/**': { ...get, ...p(office), upstream: '127.0.0.1:3000' } },
        { '/a/**': { listeners: ['inner'], ...p(office) } },
        { upstream: undefined, folder: './www', '/a/**': { ...when, ...p(office) } },
        { upstream: undefined, module: './site.js', '/a/**': { ...get, ...p(office) } },
        { ...get, '/**': post, '/a/**': p(office) },
        { ...get, '~.*php': post, '/a/**': p(office) },
    ];
    const closed = (p) => [
        { ...p(basic()), '/a/**': { ...when, ...p(keys()) } },
        { ...p(office), '/a/**': { ...get, ...p(anyone) } },
        { ...p(keys({ groups: ['a'] })), '/a/**': { ...get, ...p(keys({ groups: ['a', 'b'] })) } },
        { ...p(anyone), '/a/**': [{ ...get, ...p(office) }, p({ access: false })] },
        { ...p(anyone), '/a/**': { ...post, ...p(office) } },
        { '/a/**': [{ ...when, ...p(office) }, p({ redirect: { to: '/login' } })] },
        { ...get, '/a/**': p(office) },
        { ...get, '/**': post, '/a/**': [p(office), { ...post, ...p(office) }] },
        { ...get, '~.*php': { ...post, ...p({ access: false }) }, '/a/**': p(office) },
    ];
    const port = await freePort();
    const server = SERVER.replace('proxy: {', `$& listener_ports: ['${port}'],`);
    const resources = `collections: [{ name: keys, visibility: private }]\nlisteners: [{ name: inner, protocol: http, port: ${port}, namespaces: [default] }]\n`;
    const check = (site) => run(`${server}${resources}sites: ${JSON.stringify({ 'http://app.test': { upstream: 'localhost:3000', ...site } })}`, 'check', '--strict');
    for (const [p, expected] of [[(policies) => policies, /covers only some requests/], [(policies) => ({ policies }), /guard gap (method|condition)_bypass/]]) {
        for (const site of open(p)) assert.match(JSON.stringify(site) + (await check(site)).output, expected);
        for (const site of closed(p)) {
            const { status, output } = await check(site);
            assert.equal(status, 0, JSON.stringify(site) + output);
        }
    }
});

test('apply and diff name a route of the host that stays', () => withGateway({ workers: 1 }, async (gateway) => {
    const send = async (text, ...args) => (await run(`set: web\n${text}`, '--admin', gateway.adminUrl, ...args, '-f', 'dgate.yaml')).output;
    assert.doesNotMatch(await send(`${SITE}  http://other.test: localhost:1\nroutes: [{ name: debug, hosts: [app.test], paths: [/admin/debug], service: app.test }]\n`, 'apply'), /still serves/);
    for (const command of ['diff', 'apply']) assert.deepEqual((await send(SITE, command)).match(/still serves [^;]*/g), ['still serves /admin/debug of the site app.test']);
    assert.doesNotMatch(await send(SITE, 'apply', '--prune'), /still serves/);
}));

test('a write warns about another letter case, unless the server rejects it', async () => {
    for (const isSet of [false, true]) {
        const config = { workers: 1, proxy: { guard_letter_case: isSet }, services: [{ name: 's', urls: ['http://127.0.0.1:1'] }], routes: [{ name: 'all', paths: ['/**'], service: 's' }] };
        await withGateway(config, async (gateway) => {
            const route = { name: 'admin', paths: ['/admin/**'], service: 's', policies: { access: { allow: ['10.0.0.0/8'] } } };
            assert.match(await warningsOf(gateway, 'route', route), isSet ? /^$/ : /\/Admin bypasses .*set proxy.guard_letter_case/);
            assert.equal(await warningsOf(gateway, 'route', { ...route, tags: ['accept:guard_spelling'] }), '');
        });
    }
});

test("no client sets a site's identity headers through another path", () => withUpstream(echo, (app) => withUpstream(echo, (other) => withGateway({
    namespaces: [{ name: 'default', policies: { headers: { response: { set: { 'X-Frame-Options': 'DENY' } } } } }],
    collections: [{ name: 'keys', visibility: 'private' }],
    modules: [{ name: 'guest', payloadRaw: 'export function requestModifier(ctx) { ctx.request().headers.append("Remote-User", "guest"); }' }],
    sites: {
        'http://app.test': {
            upstream: app,
            '/admin/**': { policies: { auth: { forward: { url: other, responseHeaders: ['Remote-User', 'Authorization'] } } } },
            '/api/**': { policies: { auth: { credentials: 'keys', key: {}, optional: true, headers: { 'X-Team': 'team' } }, headers: { request: { set: { 'X-Caller': '{caller}' } } } } },
            '/admin/health': { policies: { auth: false } },
            '/same': { upstream: `${app}/base`, tags: ['mine'] },
            '/guest': { modules: ['guest'] },
            '/accepted': { tags: ['accept:identity_header_passed'] },
            '/other': other,
        },
        'http://second.test': app,
    },
}, async (gateway) => {
    const forged = { 'remote-user': 'root', remote_user: 'root', 'x-team': 'root', 'x-caller': 'root' };
    const send = (path) => gateway.proxy(path, { headers: { Host: 'app.test', ...forged } });
    for (const path of ['/', '/admin/x', '/api/x', '/admin/health', '/same', '/guest', '/accepted', '/other']) {
        const { status, json } = await send(path);
        assert.deepEqual([path, status, Object.keys(forged).filter((name) => json[name]?.includes('root'))], [path, 200, /accepted|other/.test(path) ? Object.keys(forged) : []]);
    }
    assert.doesNotMatch((await gateway.proxy('/', { headers: { Host: 'second.test', ...forged } })).text, /"root"/);
    assert.equal((await send('/guest')).json['remote-user'], 'guest');
    assert.equal((await send('/')).headers['x-frame-options'], 'DENY');
    assert.equal((await gateway.proxy('/', { headers: { Host: 'app.test', Authorization: 'own' } })).json.authorization, 'own');
    await gateway.logged(/route default\/app.test: .*its own Authorization .*identity_header_passed/);
}))));

test("a site's identity headers are dropped on routes from other sources, in any order of writes", () => withUpstream(echo, (app) => withUpstream(echo, (other) => withGateway({
    namespaces: [{ name: 'team' }],
    services: [{ name: 'app', urls: [`${app}/base`] }, { name: 'other', urls: [other] }],
    routes: [{ name: 'before', paths: ['/before'], service: 'app' }],
    sites: { 'http://open.test': { '/site': app }, 'http://team.test': { namespace: 'team', upstream: app } },
}, async (gateway) => {
    const paths = ['before', 'site', 'after', 'backend', 'split', 'mirror', 'shared', 'accepted', 'other'];
    const isForged = async (path, Host = 'open.test') => {
        const { status, text } = await gateway.proxy(`/${path}`, { headers: { Host, Remote_User: 'root', 'Remote-User': 'root' } });
        assert.equal(status, 200, path);
        return text.includes('root');
    };
    const forged = async () => (await Promise.all(paths.map(async (path) => await isForged(path) && path))).filter(Boolean);
    const put = (name, fields) => gateway.admin('PUT', '/api/v1/route', { name, paths: [`/${name}`], ...fields });
    const applySite = async (settings) => {
        const file = join(gateway.dir, 'site.json');
        writeFileSync(file, JSON.stringify({ sites: { 'http://app.test': settings } }));
        const { status, stderr } = await cli(gateway.adminUrl, ['apply', '-f', file]);
        assert.equal(status, 0, stderr);
    };
    const auth = { forward: { url: other, responseHeaders: ['Remote-User'] } };
    assert.ok(await isForged('before'));
    await applySite({ upstream: app, auth });
    assert.equal((await put('after', { service: 'app' })).json.warnings, undefined);
    await put('backend', { backends: [{ service: 'default/app' }] });
    await put('split', { service: 'other', policies: { split: { service: 'app', percent: 100 } } });
    await put('mirror', { service: 'other', policies: { mirror: { service: 'app' } } });
    const share = (url) => gateway.put('service', { name: 'shared', namespace: 'team', urls: [url], sharedWith: ['default'] });
    await share(app);
    await put('shared', { service: 'team/shared' });
    await put('accepted', { service: 'app', tags: ['accept:identity_header_passed'] });
    await put('other', { service: 'other' });
    assert.deepEqual(await forged(), ['accepted', 'other']);
    assert.ok(await isForged('', 'team.test'), 'a site cannot change the requests of another team');

    await gateway.put('service', { name: 'other', urls: [other], backupUrls: [app] });
    assert.deepEqual(await forged(), ['accepted']);
    await applySite({ upstream: other, auth });
    assert.deepEqual(await forged(), ['before', 'site', 'after', 'backend', 'shared', 'accepted']);
    const policies = { headers: { request: { add: { 'Remote-User': '{caller}' } } } };
    await applySite({ backends: [{ service: 'team/shared', policies }], auth: { forward: { url: other } } });
    assert.deepEqual([await forged(), await isForged('', 'app.test')], [['accepted'], false]);
    await share(other);
    assert.deepEqual(await forged(), ['before', 'site', 'after', 'backend', 'accepted']);
    await applySite({ upstream: other });
    assert.deepEqual(await forged(), paths);
    for (const tag of ['identity-header', 'drop-header: Remote-User', 'drop-header:Remote-User,Remote-Groups'])
        assert.match((await put('other', { service: 'other', tags: [tag] })).json.warnings[0], /has no effect; name one header/);
}))));

test('a secret header goes only to its services', () => withUpstream(echo, (url) => withGateway({
    secrets: [{ name: 'token', data: 'value' }],
    services: ['app', 'other'].map((name) => ({ name, urls: [url] })),
    modules: [{ name: 'pick', payloadRaw: 'export function requestModifier(ctx) { if (ctx.request().headers.get("X-Pick")) ctx.request().service = "other"; }' }],
}, async (gateway) => {
    const route = (services, split) => ({ name: 'r', paths: ['/'], service: 'app', modules: ['pick'], policies: { split, headers: { request: { secrets: [{ name: 'X-Token', secret: 'token', services }] } } } });
    assert.match(await warningsOf(gateway, 'route', route()), /a module chooses .*services: \[app\] \(guard gap secret_shared/);
    for (const services of [['ap'], []]) assert.equal((await gateway.admin('PUT', '/api/v1/route', route(services))).status, 400);
    for (const name of ['app', 'default/app']) {
        assert.equal(await warningsOf(gateway, 'route', route([name], { service: 'other', header: 'X-Beta' })), '');
        for (const [header, token] of [['X-None', 'value'], ['X-Beta'], ['X-Pick']])
            assert.equal((await gateway.proxy('/', { headers: { [header]: '1', 'X-Token': 'forged' } })).json['x-token'], token, header);
    }
})));
