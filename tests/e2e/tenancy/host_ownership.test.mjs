// Hosts belong to namespaces: takeover, tiers, allowedHosts, the fallback and bounded matching.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import test from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { TIMEOUT_MS, withServers } from '../lib/cluster.mjs';
import { until, withGateway } from '../lib/gateway.mjs';
import { Teams, teamsConfig, withTeamHosts } from '../lib/teams.mjs';

const warnings = (response) => JSON.stringify(response.warnings ?? []);

test('no write path takes a foreign host', () => withTeamHosts(async ({ call, ok, owner }) => {
    await ok('a', 'PUT', 'domain/a/secret-name', { patterns: ['*.a.example', '/^a[0-9]\\.test$/'] });
    for (const pattern of ['a.example', 'A.EXAMPLE.', '*.example', '*', 'a.*', '*a.ex*', 'x.a.example', '*.x.a.example', 'x.*.a.example', 'a1.test']) {
        const domain = { patterns: ['b.example', pattern], priority: 100 };
        for (const args of [['PUT', 'domain/b/first', domain], ['PATCH', 'domain/b/main', domain], ['POST', 'apply?namespace=b', { domains: [{ name: 'first', ...domain }] }]]) {
            const response = await call('b', ...args);
            assert.equal(response.status, 403, `${pattern}: ${response.text}`);
            assertError(response, coded('host_conflict', 'patterns[1]', 'domain', 'namespace'));
            assert.doesNotMatch(response.text, /secret-name|a\/main/);
        }
    }
    assertError(await call('reader', 'PUT', 'domain/b/x', { patterns: ['x.a.example'] }), coded('host_conflict', 'domain', 'a/secret-name'));

    // A rollback must not bring back a host that another namespace has by now.
    await ok('b', 'PUT', 'domain/b/old', { patterns: ['moved.example'], priority: 9 });
    await ok('b', 'DELETE', 'domain/b/old');
    const undo = (await ok('root', 'GET', 'history?limit=1')).data[0].revision;
    await ok('a', 'PUT', 'domain/a/new', { patterns: ['moved.example'] });
    assert.equal((await call('b', 'POST', 'rollback', { undo })).status, 403);
    for (const host of ['a.example', 'x.a.example', 'a1.test', 'moved.example']) assert.equal(await owner(host), 'a', host);

    // An editor of both may move a host, and gets a warning.
    assert.match(warnings(await ok('both', 'PUT', 'domain/b/first', { patterns: ['a.example'], priority: 1 })), /takes hosts from domain a\/main/);
    assert.equal(await owner('a.example'), 'b');
}));

test('undecidable and partial overlaps rank last, in the order of their writes', () => withTeamHosts(async ({ ok, owner }) => {
    await ok('a', 'PUT', 'domain/a/z', { patterns: ['/^a[0-9]\\./', '*.a.example'] });
    const response = await ok('b', 'PUT', 'domain/b/a', { patterns: ['b2.example', '/\\.(example|test)$/', '*.test', 'api.*'], priority: 100, patternTiers: [0, 0, 0, 0] });
    assert.match(warnings(response), /ranks below the domains of other namespaces/);
    assert.deepEqual(response.data.patternTiers, [0, 2, 2, 2]);
    const check = async () => {
        for (const [host, ns] of Object.entries({ 'a.example': 'a', 'a1.test': 'a', 'api.a.example': 'a', 'c.example': 'b', 'api.other': 'b' }))
            assert.equal(await owner(host), ns, host);
    };
    await check();
    // Nothing but an admin's decision lifts a pattern.
    await ok('b', 'PATCH', 'domain/b/a', { priority: 200, patternTiers: null });
    await ok('root', 'PATCH', 'domain/b/a', { tags: ['seen'] });
    await ok('root', 'PATCH', 'domain/b/a', { priority: 150 });
    await ok('root', 'DELETE', 'domain/b/a');
    await ok('root', 'POST', 'rollback', { undo: (await ok('root', 'GET', 'history?limit=1')).data[0].revision });
    await check();
    for (const who of ['root', 'b']) {
        const file = await ok(who, 'GET', 'export?namespace=b');
        assert.deepEqual((await ok(who, 'POST', 'apply', file)).data.changes, []);
    }
    const lifted = await ok('root', 'PATCH', 'domain/b/a', { priority: 300 });
    assert.equal(lifted.data.patternTiers, undefined);
    assert.match(warnings(lifted), /api\.\* no longer ranks below/);
    assert.equal(await owner('a.example'), 'b');
}));

test('stored overlaps keep serving, can be edited, and are logged at startup', () => withServers(async (servers) => {
    const { gateway, headers, call, ok, owner } = await new Teams(await servers.start(teamsConfig())).addHosts();
    await ok('root', 'PUT', 'domain/b/rest', { patterns: ['*.example'], priority: -5 });
    await ok('root', 'PUT', 'domain/b/regex', { patterns: ['/^w/'], priority: -5 });
    await ok('root', 'PUT', 'domain/a/wide', { patterns: ['*.a.example'] });
    await ok('b', 'PATCH', 'domain/b/rest', { tags: ['x'], priority: -1 });
    for (const name of ['rest', 'regex']) assert.equal((await call('b', 'PATCH', `domain/b/${name}`, { priority: 1 })).status, 403, name);
    // Renaming a domain keeps its hosts.
    await ok('root', 'PUT', 'domain/a/old', { patterns: ['/^old/'] });
    await ok('a', 'PUT', 'domain/a/renamed', { patterns: ['/^old/'] });
    await ok('a', 'DELETE', 'domain/a/old');
    assert.equal(await owner('old.example'), 'a');
    // a may subdivide what it has, but not take more from b.
    assert.equal((await ok('a', 'PUT', 'domain/a/part', { patterns: ['www.a.example'], priority: 7 })).data.patternTiers, undefined);
    assert.equal((await call('a', 'PUT', 'domain/a/more', { patterns: ['c.example'] })).status, 403);
    // b orders no certificate for a host that a serves.
    await ok('root', 'PUT', 'domain/b/shadowed', { patterns: ['a.example'], priority: -9 });
    assert.equal((await call('b', 'PATCH', 'domain/b/shadowed', { acme: true })).status, 403);
    assert.equal(await owner('c.example'), 'b');
    await gateway.stop();
    const again = new Teams(await servers.restart(gateway), headers);
    await again.gateway.logged('domain a/main (a.example) overlaps domain b/rest (*.example)');
    await again.gateway.logged('domain a/wide (*.a.example) may overlap domain b/regex');
    assert.deepEqual([await again.owner('a.example'), await again.owner('c.example')], ['a', 'b']);
}));

test('a domain with acme cannot add a host that another namespace serves', async (t) => {
    const ca = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1'); // fails every order
    t.after(() => ca.close());
    await once(ca, 'listening');
    await withTeamHosts(async ({ call, ok }) => {
        await ok('root', 'PUT', 'domain/a/wide', { patterns: ['*.example'], priority: -1 });
        await ok('a', 'PUT', 'domain/a/ordered', { patterns: ['a.example'], priority: -1, acme: true });
        await ok('a', 'PATCH', 'domain/a/ordered', { patterns: ['a.example', 'c.example'] });
        assert.equal((await call('a', 'PATCH', 'domain/a/ordered', { patterns: ['a.example', 'b.example'] })).status, 403);
    }, { acme: { directory: `https://127.0.0.1:${ca.address().port}/directory` } });
});

test('a slow JSON Schema check does not delay the domains of other namespaces', () => withTeamHosts(async ({ call, ok, owner }) => {
    const apply = (pattern, data) => call('a', 'POST', 'apply?namespace=a', {
        domains: [{ name: 'new', patterns: ['new.example'] }],
        collections: [{ name: 'c', schema: { type: 'string', pattern } }],
        documents: Array.from({ length: 100 }, (_, i) => ({ id: `${i}`, collection: 'c', data })),
    });
    const slow = apply('^(a+)+$', `${'a'.repeat(40)}!`);
    // The apply has begun when a write in its namespace waits for it.
    await until('the apply is validated', () => Promise.race([
        call('a', 'PUT', 'secret/a/probe', { data: 'x' }).then(() => false),
        new Promise((done) => setTimeout(done, 200, true)),
    ]));
    const quick = ok('b', 'PUT', 'domain/b/quick', { patterns: ['quick.example'] });
    assert.equal(await Promise.race([slow.then(() => 'slow'), quick.then(() => 'quick')]), 'quick');
    assert.equal((await slow).status, 504);

    // Without the shared lock, the guards decide a race.
    const responses = await Promise.all([apply('^a+$', 'a'), call('b', 'PUT', 'domain/b/new', { patterns: ['new.example'] })]);
    assert.equal(responses.filter((r) => r.status === 403).length, 1);
    assert.equal(await owner('new.example'), responses[0].status === 200 ? 'a' : 'b');
}, { limits: { validate_timeout_ms: 1500 } }));

async function race(left, right) {
    for (let i = 0; i < 10; i++) {
        const domain = { patterns: [`race${i}.example`] };
        const responses = await Promise.all([left.call('a', 'PUT', `domain/a/r${i}`, domain), right.call('b', 'PUT', `domain/b/r${i}`, domain)]);
        assert.deepEqual(responses.map((r) => r.status).sort(), [201, 403], responses.map((r) => r.text).join());
    }
}

test('of two requests for one host, one wins', () => withTeamHosts((teams) => race(teams, teams)));

test('of two nodes that write one host, one wins', () => withServers(async (servers) => {
    const config = teamsConfig({ cluster: { token: 'a-token-for-joining-the-cluster' } });
    const first = await new Teams(await servers.node('one', undefined, config)).addHosts();
    const second = new Teams(await servers.node('two', first.gateway, config), first.headers);
    await until('the second node takes writes', async () => (await second.call('b', 'PUT', 'domain/b/ready', { patterns: ['ready.example'] })).status < 300, TIMEOUT_MS);
    await race(first, second);
}));

test('allowedHosts', () => withTeamHosts(async ({ call, ok, owner }) => {
    const allowedHosts = ['*.a.example', 'shop.test'];
    const stored = async () => (await ok('root', 'GET', 'namespace/a')).data.allowedHosts;
    assert.equal((await call('adminA', 'PUT', 'namespace/a', { allowedHosts })).status, 403);
    assertError(await call('root', 'PUT', 'namespace/a', { allowedHosts: ['a:80'] }), invalid('allowedHosts[0]', 'invalid_value', 'port'));
    assert.match(warnings(await ok('root', 'PUT', 'namespace/a', { allowedHosts })), /a\/main: a.example is not within allowedHosts/);
    const undo = (await ok('root', 'GET', 'history?limit=1')).data[0].revision;

    await ok('a', 'PATCH', 'domain/a/main', { patterns: ['a.example', 'x.a.example', '*.y.a.example', 'v.*.a.example', 'SHOP.test.'] });
    assert.equal(await owner('a.example'), 'a');
    for (const pattern of ['c.example', '*a.example', 'x.a.example.*', '*.shop.test', '/\\.a\\.example$/']) {
        const response = await call('a', 'PUT', 'domain/a/more', { patterns: [pattern] });
        assert.equal(response.status, 403, pattern);
        assertError(response, coded('outside_allowed_hosts', 'allowedHosts'));
    }
    assert.match(warnings(await ok('root', 'PUT', 'domain/a/more', { patterns: ['c.example'] })), /not within allowedHosts/);

    for (const args of [['PUT', 'namespace/a', { allowedHosts: [] }], ['PATCH', 'namespace/a', { allowedHosts: null }], ['PATCH', 'namespace/a', { allowed_hosts: ['*'] }],
        ['POST', 'apply', { namespaces: [{ name: 'a', allowedHosts: ['*'] }] }], ['POST', 'rollback', { undo }]]) {
        const response = await call('adminA', ...args);
        assert.equal(response.status, 403, response.text);
        assert.match(response.text, /allowedHosts/);
    }
    for (const who of ['adminA', 'root']) {
        await ok(who, 'PUT', 'namespace/a', { tags: [who] });
        await ok(who, 'PUT', 'namespace/a', { allowedHosts });
        await ok(who, 'PATCH', 'namespace/a', { tags: ['patched'] });
        await ok(who, 'POST', 'apply', { namespaces: [{ name: 'a' }] });
        assert.deepEqual((await ok(who, 'POST', 'apply', { namespaces: [{ name: 'a' }] })).data.changes, []);
        assert.deepEqual(await stored(), allowedHosts);
    }
    // Deleting and creating the namespace would drop the list.
    for (const path of ['domain/a/main', 'domain/a/more', 'route/a/all']) await ok('a', 'DELETE', path);
    assert.equal((await call('adminA', 'DELETE', 'namespace/a')).status, 403);
    await ok('root', 'PATCH', 'namespace/a', { allowedHosts: null });
    assert.equal(await stored(), undefined);
    await ok('a', 'PUT', 'domain/a/more', { patterns: ['c.example'] });
}));

test('a team takes a host of default only with allowedHosts', () => withTeamHosts(async ({ call, ok, owner, serveName }) => {
    const rejects = async (pattern) => assert.match((await call('a', 'PUT', 'domain/a/new', { patterns: [pattern] })).json.error, /namespace default serves: .* allowedHosts/);
    await ok('root', 'PUT', 'route/default/all', { paths: ['/**'], hosts: ['www.shop.test'], policies: { respond: { text: 'default' } } });
    for (const pattern of ['www.shop.test', '*.shop.test', 'www.*', '/shop/']) await rejects(pattern);
    assert.equal(warnings(await ok('a', 'PUT', 'domain/a/one', { patterns: ['*.one.test'] })), '[]');
    await ok('root', 'DELETE', 'route/default/all');
    await serveName('default');
    await rejects('two.test');
    assert.equal(await owner('two.test'), 'default');
    await ok('a', 'PUT', 'domain/a/one', { patterns: ['*.one.test', 'x.one.test'], priority: 1 });
    assert.match(warnings(await ok('root', 'PUT', 'domain/b/three', { patterns: ['three.test'] })), /claims hosts that namespace default served/);
    await ok('root', 'PATCH', 'namespace/a', { allowedHosts: ['two.test'] });
    assert.equal(warnings(await ok('a', 'PUT', 'domain/a/two', { patterns: ['two.test'] })), '[]');
    assert.equal(await owner('two.test'), 'a');
}));

test("a team cannot take a host from default's site for any host", () => withTeamHosts(async ({ call, owner }) => {
    assert.equal(await owner('free.test'), 'any');
    assert.match((await call('a', 'PUT', 'domain/a/new', { patterns: ['free.test'] })).json.error, /namespace default serves/);
}, { sites: { 'http://www.localhost': { respond: { text: 'www' } }, ':80': { respond: { text: 'any' } } } }));

test('a plan does not reveal to a viewer which hosts are taken', () => withTeamHosts(async ({ call }) => {
    const file = { domains: [{ name: 'x', namespace: 'a', patterns: ['b.example'] }] };
    assert.equal((await call('viewerA', 'POST', 'plan', file)).status, 200);
    assert.equal((await call('a', 'POST', 'plan', file)).status, 403);
}));

test('expensive patterns are limited, and never hand a request to the fallback', () => withTeamHosts(async ({ gateway, call, ok, owner, serveName }) => {
    const host = 'orders-api.eu-west-1.internal.b.test';
    const slow = (n) => Array.from({ length: n }, (_, i) => `/^([a-z0-9.-]+)*\\d{5}$|^${i}$/`);
    assertError(await call('a', 'PUT', 'domain/a/slow', { patterns: slow(101) }), invalid('patterns', 'invalid_value', '101', 'patterns', 'hosts', 'limit', '100'));
    await ok('a', 'PUT', 'domain/a/slow', { patterns: [...slow(99), '/^own-/'] });
    await serveName('default');
    assert.equal(await owner(host), 503);
    await gateway.logged('domain a/slow: host matching exceeded its work limit');
    assert.equal(await owner(`own-${host}`), 'a');
    for (const pattern of [host, '*.b.test', '/\\.b\\.test$/']) {
        await ok('root', 'PUT', 'domain/b/orders', { patterns: [pattern] });
        assert.equal(await owner(host), 'b', pattern);
    }
}));

test('an admin\'s domains get no tiers', () => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.put('namespace', { name: 'a' });
    await gateway.put('domain', { name: 'one', patterns: ['/a/'] });
    const stored = await gateway.put('domain', { name: 'two', namespace: 'a', patterns: ['/b/'], patternTiers: [3], certRestricted: true });
    assert.deepEqual([stored.patternTiers, stored.certRestricted], [undefined, undefined]);
}));
