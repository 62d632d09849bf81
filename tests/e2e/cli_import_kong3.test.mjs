// dgate-cli import follows what Kong 3 does where that differs from its manual or from DGate's router.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withKong } from './lib/kong_import.mjs';

const KEY_AUTH = { name: 'key-auth' };
const CONSUMERS = [{ username: 'ada', keyauth_credentials: [{ key: 'ada' }] }];
const guarded = (name, more) => ({ name, plugins: [KEY_AUTH], ...more });

// Each route has a service of its own, whose path is the route's name.
const load = (kong, routes, more) => kong.load({
    consumers: CONSUMERS,
    services: routes.map((route) => ({ name: route.name, url: `${kong.upstream}/${route.name}`, routes: [{ strip_path: false, ...route }] })),
    ...more,
});

// Each case is [path, the name of the route that serves it or a status, options of the request].
async function check(kong, cases) {
    for (const [path, expected, options] of cases) {
        const response = await kong.send(path, options);
        assert.equal(response.headers['x-url']?.split('/')[1] ?? response.status, expected, `${path} ${JSON.stringify(options)}`);
    }
}

test('regular expressions and plain hosts rank above more conditions, and guards hold in both orders', () => withKong(async (kong) => {
    const routes = [
        { name: 'site', paths: ['/'], methods: ['GET'] },
        guarded('admin', { paths: ['~/admin/.*'] }),
        guarded('inner', { hosts: ['inner.example'] }),
        { name: 'socket', paths: ['~/socket$'] },
        guarded('api', { paths: ['/api'], methods: ['GET'] }),
        { name: 'health', paths: ['~/api/health$'] },
    ];
    const guards = [['/admin/x', 401], ['/admin/x', 'admin', { headers: { apikey: 'ada' } }], ['/x', 401, { headers: { host: 'inner.example' } }], ['/api/health', 401], ['/x', 'site']];
    const { status, stderr } = await load(kong, routes);
    assert.equal(status, 0, stderr);
    assert.match(stderr, /route health: its priority over route api depends on Kong's settings; route api gets/);
    await check(kong, [...guards, ['/socket', 'socket'], ['/api/health', 'health', { method: 'POST' }]]);

    assert.equal((await load(kong, routes, { _format_version: '2.1' })).status, 0);
    await check(kong, [...guards, ['/socket', 'site']]);

    const office = { name: 'office', paths: ['/'], methods: ['GET'], plugins: [{ name: 'ip-restriction', config: { allow: ['127.0.0.0/8', '::1'] } }] };
    assert.equal((await load(kong, [office, routes[1]])).status, 1);
    await check(kong, [['/admin/x', 503, { headers: { apikey: 'ada' } }], ['/admin/x', 401, { method: 'POST' }], ['/x', 'office']]);
}));

test('an expression that can match nothing overlaps every segment', () => withKong(async (kong) => {
    await load(kong, [guarded('pages', { paths: ['~/a[a-z]*/x$'], methods: ['GET'], regex_priority: 1 }), { name: 'digits', paths: ['~/\\d*'], methods: ['GET'] }, { name: 'all', paths: ['/'] }]);
    await check(kong, [['/ab/x', 401], ['/ab/y', 'digits']]);
}));
