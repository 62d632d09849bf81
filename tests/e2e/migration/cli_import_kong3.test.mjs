// dgate-cli import follows what Kong 3 does where that differs from its manual or from DGate's router.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { CLI } from '../lib/cli.mjs';
import { withKong } from '../lib/kong_import.mjs';

const KEY_AUTH = { name: 'key-auth' };
const CONSUMERS = [{ username: 'ada', keyauth_credentials: [{ key: 'ada' }] }];
const guarded = (name, more) => ({ name, plugins: [KEY_AUTH], ...more });

// Each route has a service of its own, whose path is the route's name.
const load = (kong, routes, more, flags) => kong.load({
    consumers: CONSUMERS,
    services: routes.map((route) => ({ name: route.name, url: `${kong.upstream}/${route.name}`, routes: [{ strip_path: false, ...route }] })),
    ...more,
}, flags);

// Each case is [path, the name of the route that serves it or a status, options of the request].
async function check(kong, cases) {
    for (const [path, expected, options] of cases) {
        const response = await kong.send(path, options);
        assert.equal(response.headers['x-url']?.split('/')[1] ?? response.status, expected, `${path} ${JSON.stringify(options)}`);
    }
}

test('regular expressions and plain hosts rank above more conditions, unless Kong has another order', () => withKong(async (kong) => {
    const routes = [
        { name: 'site', paths: ['/'], methods: ['GET'] },
        guarded('admin', { paths: ['~/admin/.*'] }),
        guarded('inner', { hosts: ['inner.example'] }),
        { name: 'socket', paths: ['~/socket$'] },
        guarded('api', { paths: ['/api'], methods: ['GET'] }),
        { name: 'health', paths: ['~/api/health$'] },
    ];
    const guards = [['/admin/x', 401], ['/admin/x', 'admin', { headers: { apikey: 'ada' } }], ['/x', 401, { headers: { host: 'inner.example' } }], ['/x', 'site']];
    const original = [...guards, ['/api/health', 'health'], ['/api/x', 401], ['/socket', 'socket'], ['/api/health', 'health', { method: 'POST' }]];
    const old = { _format_version: '2.1' };
    const { status, stderr } = await load(kong, routes);
    assert.equal(status, 0, stderr);
    assert.match(stderr, /route health: it takes requests from the guarded route api, .* --route-order/);
    await check(kong, original);

    const named = await load(kong, routes, old, '--route-order original ');
    assert.equal(named.status, 0, named.stderr);
    assert.doesNotMatch(named.stderr, /--route-order/);
    await check(kong, original);

    for (const order of ['strict', 'traditional']) {
        assert.equal((await load(kong, routes, {}, `--route-order ${order} `)).status, 0);
        await check(kong, [['/api/health', 401], ['/admin/x', 'site'], ['/admin/x', 401, { method: 'POST' }], ['/socket', 'site']]);
    }

    // Either major version may have served an old format, so its guards hold in all orders.
    const unnamed = await load(kong, routes, old);
    assert.equal(unnamed.status, 0);
    assert.match(unnamed.stderr, /route site: its priority over route admin depends on Kong's settings; route admin gets/);
    await check(kong, [...guards, ['/api/health', 401], ['/socket', 'site']]);

    const office = { name: 'office', paths: ['/'], methods: ['GET'], plugins: [{ name: 'ip-restriction', config: { allow: ['127.0.0.0/8', '::1'] } }] };
    assert.equal((await load(kong, [office, routes[1]])).status, 0);
    await check(kong, [['/admin/x', 401], ['/admin/x', 'admin', { headers: { apikey: 'ada' } }], ['/x', 'office']]);
    assert.equal((await load(kong, [office, routes[1]], old)).status, 1);
    await check(kong, [['/admin/x', 503, { headers: { apikey: 'ada' } }], ['/admin/x', 401, { method: 'POST' }], ['/x', 'office']]);
}));

test('--route-order traditional compares the kinds of conditions', () => withKong(async (kong) => {
    const routes = [{ name: 'docs', paths: ['/docs'] }, guarded('tenants', { hosts: ['*.example'] })];
    for (const [order, expected] of [['strict', 'docs'], ['traditional', 503]]) {
        await load(kong, routes, {}, `--route-order ${order} `);
        await check(kong, [['/docs', expected, { headers: { host: 'a.example' } }]]);
    }
    const { status, stdout, stderr } = spawnSync(CLI, ['import', '--route-order', 'newest', '-'], { encoding: 'utf8', input: '{"_format_version": "3.0"}' });
    assert.deepEqual([status, stdout], [2, '']);
    assert.match(stderr, /--route-order: expected original, strict, traditional or before-3\.3/);
}));

test('a guard holds where regex_priority overflows in Kong', () => withKong(async (kong) => {
    for (const priority of [-1, 3000]) {
        await load(kong, [{ name: 'site', paths: ['~/.*'], methods: ['GET'] }, guarded('admin', { paths: ['~/admin/.*'], regex_priority: priority })]);
        await check(kong, [['/admin/x', 401], ['/x', 'site']]);
    }
}));

test('a guard holds where Kong takes an empty list of hosts for plain hosts', () => withKong(async (kong) => {
    for (const flags of ['', '--route-order strict ']) {
        await load(kong, [guarded('all', { paths: ['/'], hosts: [] }), { name: 'docs', paths: ['/docs'] }], {}, flags);
        await check(kong, [['/docs', 401], ['/x', 401]]);
        await load(kong, [{ name: 'all', paths: ['/'], hosts: [] }, guarded('admin', { paths: ['/admin'] })], {}, flags);
        await check(kong, [['/admin', 401], ['/x', 'all']]);
    }
}));

test('X-Consumer-Groups has all groups', () => withKong(async (kong) => {
    // X-DGate-Caller-Groups has them too, so the upstream needs a higher header limit.
    kong.server.maxHeaderSize = 65536;
    const groups = Array.from({ length: 100 }, (_, i) => `cn=${i},ou=${'g'.repeat(85)}`);
    const consumers = [{ ...CONSUMERS[0], acls: groups.map((group) => ({ group })) }];
    const { status, stderr } = await load(kong, [{ name: 'a', paths: ['/'], plugins: [KEY_AUTH, { name: 'acl', config: { allow: [groups[99]] } }] }], { consumers });
    assert.equal(status, 0, stderr);
    assert.equal((await kong.send('/', { headers: { apikey: 'ada' } })).json['x-consumer-groups'], groups.join(', '));
}));

test('an expression that can match nothing overlaps every segment', () => withKong(async (kong) => {
    await load(kong, [guarded('pages', { paths: ['~/a[a-z]*/x$'], methods: ['GET'], regex_priority: 1 }), { name: 'digits', paths: ['~/\\d*'], methods: ['GET'] }, { name: 'all', paths: ['/'] }]);
    await check(kong, [['/ab/x', 401], ['/ab/y', 'digits']]);
}));

test('repeated slashes are closed only where they could bypass a guard', () => withKong(async (kong) => {
    const { status } = await load(kong, [{ name: 'site', paths: ['/'] }, guarded('admin', { paths: ['/api/admin'] }), guarded('edit', { paths: ['/pages/'], methods: ['PUT'] })]);
    assert.equal(status, 0);
    await check(kong, [
        ...['//api/admin', '/api//admin/x', '//api//admin', '///api/admin', '/api///admin', '//api/admin.php'].map((path) => [path, 503]),
        ...['//logo.png', '//api/items', '/api//items', '//pages/1'].map((path) => [path, 'site']),
        ['//pages/1', 503, { method: 'PUT' }], ['/pages//1', 401, { method: 'PUT' }], ['/api/admin//x', 401],
    ]);
    const many = Array.from({ length: 400 }, (_, i) => `/m${i}/x`);
    await load(kong, [{ name: 'site', paths: ['/'] }, guarded('many', { paths: many })]);
    await check(kong, [['//m7/x', 503], ['/m7//x', 503]]);
}));

test('characters that Kong decodes do not bypass a guarded expression', () => withKong(async (kong) => {
    const paths = ['~/users/(?<name>\\w+)/orders/\\d+$', '~/ids/\\d+', '~/files/[a-z ]+$', '~/codes/[^/]{3}$', `~/long/${'\\w\\d'.repeat(20)}$`];
    const { status, stderr } = await load(kong, [{ name: 'site', paths: ['/'] }, { name: 'ids', paths: ['~/ids/[^./]+'] }, guarded('private', { paths, methods: ['GET'] })]);
    assert.equal(status, 0, stderr);
    assert.match(stderr, /route encoded-characters:/);
    await check(kong, [
        ...['/users/josé/orders/1', '/users/ada/orders/١', '/users/josé/orders/١', '/ids/١', '/ids/١x/y', '/files/a b', '/codes/a é', `/long/${'é1'.repeat(20)}`].map((path) => [encodeURI(path), 503]),
        ...['/users/ada/orders/1', '/ids/7', '/ids/7é', '/files/a'].map((path) => [encodeURI(path), 401]),
        ...['/users/josé/photo', '/users/ada/orders/é', '/files/é'].map((path) => [encodeURI(path), 'site']),
        [encodeURI('/ids/é'), 'ids'], [encodeURI('/files/a b'), 'site', { method: 'POST' }],
    ]);
}));

test('a second import replaces the policies of the first', () => withKong(async (kong) => {
    for (const [plugins, expected] of [[[{ name: 'my-firewall' }], 503], [[], 'a'], [[KEY_AUTH], 401], [[], 'a']]) {
        await load(kong, [{ name: 'a', paths: ['/'], plugins }], { consumers: [] });
        await check(kong, [['/', expected]]);
    }
}));

test('yes, no, on and off are booleans, as in YAML 1.1', () => withKong(async (kong) => {
    const plugins = [{ ...KEY_AUTH, enabled: 'yes', config: { hide_credentials: 'On' } }, { name: 'my-firewall', enabled: 'off' }];
    const { status, stderr } = await load(kong, [{ name: 'no', paths: ['/a'], strip_path: 'no', plugins }]);
    assert.equal(status, 0, stderr);
    await check(kong, [['/a', 401]]);
    const response = await kong.send('/a/b', { headers: { apikey: 'ada' } });
    assert.deepEqual([response.headers['x-url'], response.json.apikey], ['/no/a/b', undefined]);
}));

test('--split warns if the folder may have files of an earlier import', (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'dgate-import-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const input = JSON.stringify({ _format_version: '3.0', services: [{ name: 's', url: 'http://127.0.0.1:1', routes: [{ paths: ['/'] }] }] });
    const run = () => spawnSync(CLI, ['import', '--split', folder, '-'], { encoding: 'utf8', input }).stderr;
    assert.doesNotMatch(run(), /is not empty/);
    assert.match(run(), /is not empty: routes and credentials of an earlier import stay/);
});
