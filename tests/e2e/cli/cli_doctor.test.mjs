// dgate-cli doctor, and what the admin API says about guards, chains and certificates.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { cli } from '../lib/cli.mjs';
import { freePort, Gateway, until } from '../lib/gateway.mjs';
import { LISTENER_PORTS } from '../lib/listeners.mjs';

const upstream = http.createServer((request, response) => response.end());
const auth = { credentials: 'keys', key: {} };
let gateway;
let ca;
let url;
before(async () => {
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    url = `http://127.0.0.1:${upstream.address().port}`;
    ca = new TestCa();
    gateway = await new Gateway({ workers: 1, proxy: { listener_ports: LISTENER_PORTS }, limits: { module_stops_max: 1, module_backoff_ms: 0 } }).start();
});
after(async () => {
    upstream.close().closeAllConnections();
    rmSync(ca.dir, { recursive: true });
    await gateway?.remove();
});

const get = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
const route = (name, path, more) => ({ name, paths: [path].flat(), methods: ['GET'], service: 's', ...more });
const certificate = (names, days) => (({ cert, key }) => ({ cert, key }))(ca.issue(names, { days }));

// Applies resources to a new namespace with the host NAME.test, the service "s" and the collection "keys".
async function apply(name, { policies, services = [], domains = [{ name, patterns: [`${name}.test`] }], ...rest }) {
    const response = await gateway.admin('POST', `/api/v1/apply?namespace=${name}`, {
        namespaces: [{ name, policies }], domains, services: [{ name: 's', urls: [url] }, ...services], collections: [{ name: 'keys', visibility: 'private' }], ...rest,
    });
    assert.equal(response.status, 200, response.text);
}

async function findings(ns, options = '') {
    const { stdout, stderr } = await cli(gateway.adminUrl, `doctor -o json -n ${ns} ${options}`);
    assert.equal(stderr, '');
    return JSON.parse(stdout);
}
const names = (list) => list.map((f) => `${f.check} ${f.name}`);

test('a sound gateway has no findings', async () => {
    await apply('sound', {
        routes: [route('all', '/**'), route('user', '/users/{id}'), route('me', '/users/me'), route('number', '/users/{n:[a-z0-9]+}'), route('re', '~/files/(\\d+|x/y)'),
            route('one', '/files/{f}'), route('v2', '/users/{id}', { when: { headers: { V: ['2', '3'] } } }), route('v2b', '/users/{id}', { when: { headers: { V: '2' } }, order: '1' }),
            route('any', '/users/me', { methods: ['*'] })],
    });
    const ran = await cli(gateway.adminUrl, 'doctor --strict');
    assert.deepEqual([ran.stdout, ran.status], ['no problems found\n', 0]);

    const [, minor] = execFileSync('pkg-config', ['--modversion', 'javascriptcoregtk-4.1'], { encoding: 'utf8' }).split('.');
    assert.match(ran.stderr, minor < 52 ? new RegExp(`^warning: .*JavaScriptCore 2\\.${minor} gets no security updates`) : /^$/);
});

test('shadowed and unreachable routes', async () => {
    const when = { headers: { A: '1' }, query: { b: ['x y', 'z'] }, cookies: { c: { present: true } } };
    await apply('shadow', {
        routes: [route('parts', ['/a', '/a/*']), route('tree', '/a/**'), route('regex', '~/b/.*'), route('wild', '/b/*'),
            route('early', '/c', { when, order: '1' }), route('late', '/c', { when, order: '2' }),
            route('hosted', '/d/**', { hosts: ['shadow.test'] }), route('hostless', '/d/admin'), route('elsewhere', '/e', { hosts: ['sound.test'] })],
    });
    const found = await findings('shadow');
    assert.deepEqual(names(found), ['route_shadowed hostless', 'route_shadowed late', 'route_shadowed tree', 'route_shadowed wild', 'route_unreachable elsewhere']);
    for (const [i, winner] of ['hosted', 'early', 'parts', 'regex'].entries()) assert.ok(found[i].message.includes(`route ${winner} `), found[i].message);
    await apply('hostless', { domains: [], routes: [route('r', '/r')] });
    assert.deepEqual(names(await findings('hostless')), ['route_unreachable r']);
    const ran = await cli(gateway.adminUrl, 'doctor -n hostless');
    assert.match(ran.stdout, /^warning {2}route hostless\/r \(route_unreachable\)\n {9}.*no domain\n {9}add a domain.*\n\n0 errors, 1 warning\n$/);
    assert.deepEqual([ran.status, (await cli(gateway.adminUrl, 'doctor -n hostless --strict')).status], [0, 1]);
});

test('shadowed domains', async () => {
    await apply('wide', { domains: [{ name: 'wide', patterns: ['*.shop.test'], priority: 5 }], routes: [route('r', '/r')] });
    const domains = [{ name: 'lost', patterns: ['a.shop.test'] }, { name: 'won', patterns: ['b.shop.test'], priority: 9 }, { name: 'partly', patterns: ['api.*'] }];
    await apply('narrow', { domains, routes: [route('r', '/r')] });
    const found = await findings('narrow');
    assert.deepEqual(names(found), ['domain_shadowed lost']);
    assert.match(found[0].message, /wide\/wide/);
});

test('open routes beside guarded ones', async () => {
    await apply('mixed', {
        services: [{ name: 'site', urls: [url] }],
        routes: [route('users', '/api/users', { policies: { auth } }), route('bypass', '/debug'), route('orders', '/api/orders', { service: 'site' }),
            route('home', '/home', { service: 'site' }), route('status', '/api/status', { tags: ['public'] })],
    });
    assert.deepEqual(names(await findings('mixed')), ['route_open bypass', 'route_open orders']);
});

test('unused and unreachable services, before any request', async () => {
    const dead = `http://127.0.0.1:${await freePort()}`;
    await apply('services', {
        services: [{ name: 'dead', urls: [dead] }, { name: 'half', urls: [url, dead] }, { name: 'plain', urls: [url.replace('http', 'https')] },
            { name: 'spare', urls: [url] }, { name: 'shared', urls: [url], sharedWith: ['sound'] }],
        routes: [route('a', '/a', { policies: { mirror: { service: 'dead' } } }), route('b', '/b', { service: '', backends: [{ service: 'half' }, { service: 'plain' }] })],
    });
    const found = await findings('services');
    assert.deepEqual(names(found), ['service_unreachable dead', 'service_unreachable plain', 'endpoint_down half', 'service_unused spare']);
    assert.match(found[0].message, /Connection refused/);
    assert.match(found[1].message, /TLS/);
    assert.deepEqual(names(await findings('services', '--no-connect')), ['service_unused spare']);
    assert.equal((await cli(gateway.adminUrl, 'doctor -n services')).status, 1);
});

test('a connection test disproves an earlier failure to connect', async (t) => {
    const port = await freePort();
    await apply('late', { services: [{ name: 'late', urls: [`http://127.0.0.1:${port}`] }], routes: [route('a', '/a', { service: 'late' })] });
    assert.equal((await gateway.proxy('/a', { headers: { Host: 'late.test' } })).status, 502);
    assert.equal((await get('service-health/late?namespace=late')).urls[0].lastError.code, 'connect_failed');
    const late = http.createServer();
    await new Promise((done) => late.listen(port, '127.0.0.1', done));
    t.after(() => late.close().closeAllConnections());
    const isUnreachable = async (options) => names(await findings('late', options)).includes('service_unreachable late');
    assert.deepEqual([await isUnreachable('--no-connect'), await isUnreachable()], [true, false]);
});

test('certificates that do not fit or expire', async () => {
    await apply('certs', {
        domains: [{ name: 'good', patterns: ['a.good.test', '*.good.test'], ...certificate(['*.good.test'], 90) }, { name: 'soon', patterns: ['soon.test'], ...certificate(['soon.test'], 5) },
            { name: 'past', patterns: ['past.test'], ...certificate(['past.test'], 0) }, { name: 'other', patterns: ['other.test', 'a.b.other.test'], ...certificate(['other.test', '*.other.test'], 90) }],
        routes: [route('r', '/r')],
    });
    await until('the certificates are scanned', async () => (await get('attention?namespace=certs')).length === 2);
    const found = await findings('certs');
    assert.deepEqual(names(found), ['certificate_expired past', 'certificate_mismatch other', 'certificate_expiring soon']);
    assert.match(found[1].message, /not valid for a\.b\.other\.test;/);
    const list = await get('certificates?namespace=certs');
    assert.deepEqual(list.map((c) => [c.name, c.problem, c.issuer]), [['good', undefined], ['other', 'mismatch'], ['past', 'expired'], ['soon', 'expiring']].map((row) => [...row, 'CN=test authority']));
    assert.doesNotMatch(JSON.stringify(list), /PRIVATE/);
});

test('disabled modules and listeners without a port need attention', async () => {
    await apply('stuck', {
        modules: [{ name: 'spin', payloadRaw: 'export function requestHandler() { for (;;); }', limits: { cpu: '50ms' } }],
        routes: [route('r', '/r', { service: '', modules: ['spin'] }), route('s', '/s')],
    });
    await until('the module is disabled', async () => (await gateway.proxy('/r', { headers: { Host: 'stuck.test' } })).json.code === 'module_disabled');
    assert.deepEqual(names(await get('attention?namespace=stuck')), ['route_failing r', 'module_clients_blocked r', 'module_reloaded r']);
    assert.deepEqual((await get('route-status/stuck/r')).chain.steps, [{ type: 'module', name: 'spin' }]);
    const port = await freePort();
    const squatter = http.createServer();
    await new Promise((done) => squatter.listen(port, '127.0.0.1', done));
    try {
        await gateway.put('listener', { name: 'taken', port, protocol: 'http', namespaces: ['stuck'] });
        await until('the listener has failed', async () => names(await get('attention')).includes('listener_down taken'));
    } finally {
        squatter.close();
    }
});

test('guards and the chain include what a route inherits', async () => {
    await apply('chain', {
        policies: { auth, compress: {}, cors: { origins: ['https://a.test'] } },
        services: [{ name: 'next', urls: [url] }],
        modules: [{ name: 'm', payloadRaw: 'export function requestModifier() {}' }],
        routes: [route('full', '/full', { modules: ['m'], rateLimit: 5, policies: { cors: false, access: { allow: ['10.0.0.0/8'] }, split: { service: 'next', share: 5 }, rewrite: { path: '/x' } } }),
            route('off', '/off', { policies: { auth: false, access: { deny: ['10.0.0.1'] } } }), route('optional', '/optional', { policies: { auth: { ...auth, optional: true } }, tags: ['accept:groups_replaced'] }),
            route('fixed', '/fixed', { policies: { respond: { text: 'after auth' } } })],
    });
    const guards = async (ns) => (await get(`route-status?namespace=${ns}`)).map((r) => [r.name, r.access, ...r.guards].join(' '));
    assert.deepEqual(await guards('chain'), ['fixed guarded key', 'full guarded ip key', 'off guarded deny', 'optional open']);
    const { chain } = await get('route-status/chain/full');
    assert.deepEqual(chain.steps.map((s) => `${s.name}${s.inherited ? '*' : ''}`), ['access', 'limits', 'auth*', 'split', 'm', 'rewrite', 'compress*']);
    assert.deepEqual([chain.listeners, chain.domains, chain.disabledPolicies], [[{ protocol: 'http', port: gateway.proxyPort }], [{ name: 'chain', patterns: ['chain.test'] }], ['cors']]);
    assert.deepEqual(chain.backends.map((b) => [b.service, b.via, b.endpoints[0].url]), [['s', undefined, url], ['next', 'split', url]]);
    await apply('mtls', { domains: [{ name: 'd', patterns: ['mtls.test'], clientCa: ca.cert }], routes: [route('r', '/r')] });
    assert.deepEqual(await guards('mtls'), ['r guarded mtls']);
    await gateway.put('domain', { namespace: 'mtls', name: 'e', patterns: ['plain.test'] });
    assert.deepEqual(await guards('mtls'), ['r guarded mtls']);
    await gateway.put('route', route('r', '/r', { namespace: 'mtls', tags: ['accept:mtls_bypass'] }));
    assert.deepEqual(await guards('mtls'), ['r open']);
});

test('a check lists a hundred findings, and counts the rest', async () => {
    await apply('many', { domains: [], routes: Array.from({ length: 120 }, (_, i) => route(`r${i}`, `/r${i}`)) });
    const { data, count } = (await gateway.admin('GET', '/api/v1/doctor?namespace=many')).json;
    assert.deepEqual([data.length, count], [100, 120]);
    assert.equal((await get('route-status?namespace=many')).length, 120);
    assert.deepEqual((await get('route-status?namespace=many&limit=1&offset=1')).map((r) => r.name), ['r1']);
});
