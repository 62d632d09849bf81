// Where the warnings about guard gaps appear, and the settings that close the gaps.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { dgate } from '../lib/dgate.mjs';
import { Gateway, temporaryDirectory, withGateway, withUpstream } from '../lib/gateway.mjs';

const dir = temporaryDirectory();
after(() => rmSync(dir, { recursive: true }));

const SITE = `sites:
  http://app.test:
    upstream: localhost:3000
    /admin/**:
      policies: { access: { allow: [10.0.0.0/8] } }
`;
const ROUTES = `services: [{ name: app, urls: [http://localhost:3000] }]
routes:
  - { name: admin, hosts: [app.test], paths: [/admin/**], service: app, policies: { access: { allow: [10.0.0.0/8] } } }
`;
const withRoutes = (...routes) => ROUTES + routes.map((fields, i) => `  - { name: r${i}, hosts: [app.test], service: app, ${fields} }\n`).join('');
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
    // The guard has no hosts, so the other route is a second host for its upstream.
    const file = withRoutes('paths: [/en/**], stripPath: true').replace('hosts: [app.test], ', '');
    const message = 'paths: GET app.test/en/admin/x reaches /admin/x of route default/admin without its access; '
        + 'repeat that, or add the tag accept:path_bypass to route r0 (guard gap path_bypass)';
    const assertOnce = (output) => assert.equal(output.replaceAll(`${dir}/`, '').split(`dgate.yaml:4 and dgate.yaml:3: route default/r0: ${message}`).length, 2, output);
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
    const lines = ['/admin/health: { policies: { access: false } }', '/admin/public/**: { access: false }', '/admin/public/img/**: localhost:4000',
        '/admin/vpn: { policies: { access: { allow: [172.16.0.0/12] } } }', '/admin/old: { policies: { respond: { status: 410 } } }',
        '~(?!/admin/).*\\.php: localhost:9000', '/api/**: { upstream: localhost:4000, stripPath: true }', '/docs/**: { policies: { rewrite: { prefix: /manual } } }'];
    const check = await run(SITE + lines.map((line) => `    ${line}\n`).join('') + SERVER, 'check', '--strict');
    assert.equal(check.status, 0, check.output);
});

test('routes that reach a guarded path in less obvious ways', async () => {
    const rewrite = (path, to) => `paths: ["${path}"], policies: { rewrite: ${JSON.stringify(to)} }`;
    for (const [routes, expected] of [
        [[rewrite('~/api(/|$)(.*)', { path: '/{2}' })], /api\/admin\S* reaches/],
        [[rewrite('/u/{a}/{b}', { path: '/{b}/{a}' })], /u\/x\/admin\S* reaches/],
        [[rewrite('/u/{a}/{b}', { path: '/users/{b}/{a}' })]],
        [[rewrite('/u', { path: '/{request.query.page}.html' })], /app.test\/u with a chosen \{request.query.page\} reaches/],
        [[rewrite('~/u/(.*)', { path: '/{request.cookie.app}/{1}' })], /chosen \{request.cookie.app\} reaches/],
        [[rewrite('/u/{a}', { path: '/{a}/{request.header.X-Page}' })], /u\/admin with a chosen/],
        [[rewrite('/u', { path: '/pages/{request.query.page}' }), rewrite('/v/**', { path: '/{request.host}/{*}' })]],
        [[rewrite('/u/**', { prefix: '/Admin' })], /app.test\/u\S* reaches/],
        [['paths: [/admin/upload]'], /route default\/r0: GET app.test\/admin\/upload gets 403/],
    ]) {
        const file = withRoutes(...routes);
        const { status, output } = await run(file + SERVER, 'check', ...(expected ? [] : ['--strict']));
        assert.equal(status, expected ? 1 : 0, file + output);
        if (expected) assert.match(output, expected);
    }
});

test('apply and diff name a route of the host that stays', () => withGateway({ workers: 1 }, async (gateway) => {
    const send = async (text, ...args) => (await run(`set: web\n${text}`, '--admin', gateway.adminUrl, ...args, '-f', 'dgate.yaml')).output;
    assert.doesNotMatch(await send(`${SITE}  http://other.test: localhost:1\nroutes: [{ name: debug, hosts: [app.test], paths: [/admin/debug], service: app.test, policies: { access: false } }]\n`, 'apply'), /still serves/);
    for (const command of ['diff', 'apply']) assert.deepEqual((await send(SITE, command)).match(/still serves [^;]*/g), ['still serves /admin/debug of the site app.test']);
    assert.doesNotMatch(await send(SITE, 'apply', '--prune'), /still serves/);
}));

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
