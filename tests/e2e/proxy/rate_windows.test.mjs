// Rate limits with several windows, named limits, quota headers and IPv6 prefixes. The periods are long, so no token
// returns during a test.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { Gateway, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';
import { Raw } from '../lib/raw.mjs';
import { reload } from '../lib/store_folder.mjs';

const gateway = new Gateway({ proxy: { x_forwarded_for_depth: 1 } });
before(async () => {
    await gateway.start();
    await gateway.module('ok', 'export const requestHandler = (ctx) => ctx.response().send("ok");');
});
after(() => gateway.remove());

const fields = (name, more) => ({ name, paths: [`/${name}`], methods: ['GET'], modules: ['ok'], ...more });
const route = (name, more) => gateway.put('route', fields(name, more));
const define = async (rateLimits) => assert.equal((await gateway.admin('PATCH', '/api/v1/namespace/default', { rateLimits })).status, 200);
const get = (path, headers) => gateway.proxy(path, { headers });
const from = (address) => ({ 'X-Forwarded-For': address });

async function statuses(count, path, headers) {
    const all = [];
    while (all.length < count) all.push((await get(path, headers)).status);
    return all;
}

// The remaining requests in a RateLimit header, by name.
const remaining = (response) => Object.fromEntries([...response.headers.ratelimit.matchAll(/"([^"]+)";r=(\d+);t=\d+/g)].map(([, name, n]) => [name, Number(n)]));

function assertAbout(text, seconds) {
    assert.ok(Number(text) <= seconds && Number(text) > seconds - 120, `${text} is not about ${seconds}`);
}

test('a request that one window rejects consumes none of the others', async () => {
    await route('windows', { rateLimit: 7, ratePeriod: '24h', rateWindows: ['10/30d', '2/2d'], rateHeaders: 'standard' });
    assert.deepEqual(await statuses(6, '/windows'), [200, 200, 429, 429, 429, 429]);
    const rejected = await get('/windows');
    assertError(rejected, coded('rate_limited'));
    assert.deepEqual(remaining(rejected), { route: 5, 'route-30d': 8, 'route-2d': 0 });
    assert.equal(rejected.headers['ratelimit-policy'], '"route";q=7;w=86400, "route-30d";q=10;w=2592000, "route-2d";q=2;w=172800');
    assertAbout(rejected.headers['retry-after'], 86400);
    assert.equal(rejected.headers['x-ratelimit-limit'], undefined);
    // A window keeps its counters when the others change.
    await route('windows', { rateWindows: ['10/30d'], rateHeaders: 'standard' });
    assert.deepEqual(remaining(await get('/windows')), { 'route-30d': 7 });
});

test('Retry-After is that of the window that waits longest, and a burst caps a window', async () => {
    await route('longest', { rateWindows: ['1/h', '1/1d', '1/2h'] });
    assert.equal((await get('/longest')).headers.ratelimit, undefined);
    assertAbout((await get('/longest')).headers['retry-after'], 86400);
    await route('burst', { rateWindows: ['100/366d burst 2'] });
    assert.deepEqual(await statuses(3, '/burst'), [200, 200, 429]);
});

test('concurrent requests on several workers get exactly the quota', async () => {
    await route('race', { rateWindows: ['50/30d', '20/20d'], rateHeaders: 'standard' });
    const all = await Promise.all(Array.from({ length: 80 }, () => get('/race')));
    assert.equal(all.filter((response) => response.status === 200).length, 20);
    assert.deepEqual(remaining(await get('/race')), { 'route-30d': 30, 'route-20d': 0 });
});

test('the legacy and Kong headers describe the tightest window, and replace the upstream\'s', () => withUpstream((req, res) => res.setHeader('X-RateLimit-Limit', '999').end(), async (url) => {
    await gateway.put('service', { name: 'up', urls: [url] });
    const limit = { modules: [], service: 'up', rateWindows: ['9/1d', '3/1h'] };
    await route('both', { ...limit, rateHeaders: 'both' });
    const { headers } = await get('/both');
    assert.deepEqual([headers['x-ratelimit-limit'], headers['x-ratelimit-remaining'], headers['x-ratelimit-reset']], ['3', '2', '1200']);
    assert.equal(headers.ratelimit, '"route-1d";r=8;t=9600, "route-1h";r=2;t=1200');
    await route('kong', { ...limit, rateHeaders: 'kong' });
    const kong = Object.entries((await get('/kong')).headers).filter(([name]) => name.includes('ratelimit-'));
    assert.deepEqual(Object.fromEntries(kong), {
        'ratelimit-limit': '3', 'ratelimit-remaining': '2', 'ratelimit-reset': '1200', 'x-ratelimit-limit': '999',
        'x-ratelimit-limit-hour': '3', 'x-ratelimit-remaining-hour': '2', 'x-ratelimit-limit-day': '9', 'x-ratelimit-remaining-day': '8',
    });
}));

test('routes share a named limit within their namespace only', async () => {
    const rateLimits = { plan: { windows: ['3/1d'], limitBy: 'header:X-Team' } };
    await define(rateLimits);
    await route('one', { sharedLimits: ['plan'] });
    await route('two', { sharedLimits: ['plan'], rateWindows: ['9/1d'], rateHeaders: 'standard' });
    const red = { 'X-Team': 'red' };
    assert.deepEqual([...await statuses(2, '/one', red), ...await statuses(3, '/two', red)], [200, 200, 200, 429, 429]);
    assert.deepEqual(remaining(await get('/two', { 'X-Team': 'blue' })), { 'route-1d': 7, 'plan-1d': 2 });
    await until('the hits are counted', async () => (await metrics(gateway)).value('dgate_limit_hits_total', 'limit="shared_rate"') === 2);

    await gateway.put('namespace', { name: 'other' });
    await gateway.put('domain', { name: 'd', namespace: 'other', patterns: ['other.test'] });
    const foreign = fields('one', { namespace: 'other', modules: [], sharedLimits: ['plan'] });
    assertError(await gateway.admin('PUT', '/api/v1/route', foreign), invalid('sharedLimits[0]', 'reference_not_found', 'plan'));
    const applied = await gateway.admin('POST', '/api/v1/apply', { namespaces: [{ name: 'other', rateLimits }], routes: [foreign] });
    assert.equal(applied.status, 200, applied.text);
    assert.deepEqual(await statuses(4, '/one', { ...red, Host: 'other.test' }), [501, 501, 501, 429]);

    // A change reaches the routes at once, and a limit in use cannot be removed.
    await define({ plan: { windows: ['1/2d'] } });
    assert.deepEqual(await statuses(2, '/one', red), [200, 429]);
    assertError(await gateway.admin('PATCH', '/api/v1/namespace/default', { rateLimits: { plan: null } }), invalid('rateLimits.plan', 'in_use', 'default/one'));
});

test('a limit by caller returns the tokens that were taken before authentication', async () => {
    await gateway.put('collection', { name: 'callers', visibility: 'private' });
    const keyOf = async (caller, more) => ({ 'X-Api-Key': (await gateway.admin('POST', '/api/v1/credential', { collection: 'callers', caller, ...more })).json.data.key });
    const [ada, bob] = [await keyOf('ada'), await keyOf('bob', { rateLimit: 3 })];
    const policies = { auth: { credentials: 'callers', key: {} } };
    await define({ callers: { windows: ['2/1d'], limitBy: 'caller' } });
    await route('mixed', { policies, sharedLimits: ['callers'], rateWindows: ['10/1d'], rateHeaders: 'standard' });
    assert.deepEqual(await statuses(4, '/mixed', ada), [200, 200, 429, 429]);
    assert.deepEqual(remaining(await get('/mixed', ada)), { 'route-1d': 8, 'callers-1d': 0 });
    const anonymous = await get('/mixed');
    assert.deepEqual([anonymous.status, remaining(anonymous)], [401, { 'route-1d': 7 }]);
    assert.deepEqual(remaining(await get('/mixed', bob)), { 'route-1d': 6, 'callers-1d': 1 });
    // A credential overrides rateLimit, but not the windows.
    await route('own', { policies, limitBy: 'caller', rateLimit: 1, ratePeriod: '24h', rateWindows: ['5/1d'], rateHeaders: 'standard' });
    assert.deepEqual(remaining(await get('/own', bob)), { route: 2, 'route-1d': 4 });
});

test('IPv6 clients count by /64, unless a limit has another prefix', async () => {
    await define({ sites: { windows: ['1/1d'], limitIpv6Prefix: 48 } });
    await route('whole', { rateWindows: ['1/1d'], limitIpv6Prefix: 128 });
    await route('net', { rateWindows: ['1/1d'] });
    await route('site', { sharedLimits: ['sites'] });
    const clients = ['2001:db8:0:1::1', '2001:db8:0:1:ffff::2', '2001:db8:0:2::1', '192.0.2.1', '192.0.2.2'];
    for (const [path, expected] of [['/whole', [200, 200, 200, 200, 200]], ['/net', [200, 429, 200, 200, 200]], ['/site', [200, 429, 429, 200, 200]]]) {
        const all = [];
        for (const client of clients) all.push((await get(path, from(client))).status);
        assert.deepEqual(all, expected, path);
    }
});

test('a changed period starts new buckets, and a changed number of requests does not', async () => {
    await route('period', { rateLimit: 2, ratePeriod: '24h' });
    assert.deepEqual(await statuses(3, '/period'), [200, 200, 429]);
    await route('period', { rateLimit: 3, ratePeriod: '24h' });
    assert.deepEqual(await statuses(1, '/period'), [429]);
    await route('period', { rateLimit: 2, ratePeriod: '1h' });
    assert.deepEqual(await statuses(3, '/period'), [200, 200, 429]);
});

test('a reload that changes the period of proxy.rate_limit starts new buckets', () => withGateway({
    workers: 1, proxy: { rate_limit: { requests: 1, period: '24h' } },
}, async (g) => {
    const twice = async () => [(await g.proxy('/')).status, (await g.proxy('/')).status];
    assert.equal((await twice())[1], 429);
    g.config.proxy.rate_limit.period = '1h';
    await reload(g);
    assert.deepEqual(await twice(), [404, 429]);
}));

test('proxy.limit_ipv6_prefix covers the per-client limits, and is the default of routes', () => withGateway({
    workers: 1,
    proxy: { proxy_protocol: 'on', trusted_proxies: ['127.0.0.1'], limit_ipv6_prefix: 48, max_connections_per_client: 3, rate_limit: { requests: 2, period: '24h' } },
}, async (g) => {
    await g.put('route', fields('r', { modules: [], rateWindows: ['1/1d'] }));
    const open = [];
    const status = async (client, path) => {
        open.push(await Raw.connect(g.proxyPort));
        const c = await open.at(-1).send(`PROXY TCP6 ${client} ::1 1 2\r\nGET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`).see(/\r\n\r\n/);
        return [Number(c.text.split(' ')[1]), /connection: close/i.test(c.text)];
    };
    assert.deepEqual(await status('2001:db8::1', '/r'), [501, false]);
    assert.deepEqual(await status('2001:db8:0:2::2', '/r'), [429, false]);
    assert.deepEqual(await status('2001:db8::3', '/none'), [429, false]);
    assert.deepEqual(await status('2001:db8::4', '/none'), [429, true]);
    assert.deepEqual(await status('2001:db8:1::1', '/r'), [501, false]);
    for (const c of open) c.socket.destroy();
}));

test('a PUT that omits the new fields keeps them, and the CLI sets and clears them', async () => {
    await define({ kept: { windows: ['5/1d'] } });
    const limits = { rateWindows: ['1/1d'], sharedLimits: ['kept'], limitIpv6Prefix: 56 };
    await route('kept', limits);
    const { rateWindows, sharedLimits, limitIpv6Prefix } = await route('kept', { tags: ['old-client'] });
    assert.deepEqual({ rateWindows, sharedLimits, limitIpv6Prefix }, limits);
    assert.deepEqual((await gateway.put('namespace', { name: 'default' })).rateLimits.kept, { windows: ['5/1d'] });
    assert.deepEqual(await statuses(2, '/kept'), [200, 429]);
    const patched = await cli(gateway.adminUrl, 'route patch kept "rateWindows=2/2d,9/30d burst 3" sharedLimits= rateHeaders=standard');
    assert.equal(patched.status, 0, patched.stderr);
    assert.deepEqual(remaining(await get('/kept')), { 'route-2d': 1, 'route-30d': 2 });
    assert.equal((await route('kept', { rateWindows: [] })).limitIpv6Prefix, undefined);
    assert.deepEqual(await statuses(3, '/kept'), [200, 200, 200]);
});

test('an export applies unchanged, and a rollback restores a limit with its routes', async () => {
    const exported = await cli(gateway.adminUrl, 'export');
    assert.match(exported.stdout, /rateLimits/);
    const applied = await cli(gateway.adminUrl, 'apply -f -', { input: exported.stdout });
    assert.match(applied.stdout + applied.stderr, /0 to create, 0 to change/);
    await define({ undone: { windows: ['1/1d'] } });
    const { etag } = (await gateway.admin('PUT', '/api/v1/route', fields('undone', { sharedLimits: ['undone'] }))).headers;
    await route('undone', { sharedLimits: [] });
    await define({ undone: null });
    const rolledBack = await cli(gateway.adminUrl, `rollback --to ${etag.match(/\d+/)[0]} --yes`);
    assert.equal(rolledBack.status, 0, rolledBack.stderr);
    assert.deepEqual(await statuses(2, '/undone'), [200, 429]);
});

test('the routes of a limitGroup share their counts, until they leave it', async () => {
    for (const [limitGroup, limits] of [['rate', { rateLimit: 2, ratePeriod: '24h' }], ['window', { rateWindows: ['2/1d'] }]]) {
        for (const name of ['a', 'b']) await route(`${limitGroup}-${name}`, { ...limits, limitGroup });
        assert.deepEqual([...await statuses(1, `/${limitGroup}-a`), ...await statuses(2, `/${limitGroup}-b`)], [200, 200, 429]);
        await route(`${limitGroup}-b`, limits);
        assert.deepEqual([...await statuses(1, `/${limitGroup}-a`), ...await statuses(1, `/${limitGroup}-b`)], [429, 200]);
    }
});

test('wrong values are rejected with their field', async () => {
    for (const [more, path] of [
        [{ rateWindows: ['10'] }, 'rateWindows[0]'],
        [{ rateWindows: ['1/1m', '2/60s'] }, 'rateWindows[1]'],
        [{ rateWindows: Array.from({ length: 9 }, (_, i) => `1/${i + 1}s`) }, 'rateWindows'],
        [{ rateHeaders: 'both' }, 'rateHeaders'],
        [{ rateLimit: 1, rateHeaders: 'yes' }, 'rateHeaders'],
        [{ limitIpv6Prefix: 64 }, 'limitIpv6Prefix'],
        [{ limitGroup: 'g' }, 'limitGroup'],
        [{ rateLimit: 1, limitGroup: 'a b' }, 'limitGroup'],
        [{ rateLimit: 1, limitBy: 'route', limitIpv6Prefix: 64 }, 'limitIpv6Prefix'],
        [{ rateLimit: 1, limitIpv6Prefix: 129 }, 'limitIpv6Prefix'],
        [{ sharedLimits: ['a b'] }, 'sharedLimits[0]'],
    ])
        assertError(await gateway.admin('PUT', '/api/v1/route', fields('wrong', more)), invalid(path, 'invalid_value'));
    const windows = ['1/1s'];
    for (const [limit, path, code = 'invalid_value'] of [
        [{}, 'windows', 'required'],
        [{ windows: ['0/1s'] }, 'windows[0]'],
        [{ windows, limitBy: 'ip' }, 'limitBy'],
        [{ windows, rateScope: 'all' }, 'rateScope'],
        [{ windows, rateBlock: 5 }, 'rateBlock'],
        [{ windows, credentialRate: true }, 'credentialRate'],
        [{ windows, limitBy: 'caller', credentialRate: 3 }, 'credentialRate'],
        [{ windows: ['1/1s', '5/1m'], limitBy: 'caller', credentialRate: true }, 'credentialRate'],
        [{ windows, burst: 5 }, 'burst', 'unknown_field'],
    ])
        assertError(await gateway.admin('PUT', '/api/v1/namespace', { name: 'wrong', rateLimits: { a: limit } }), invalid(`rateLimits.a.${path}`, code));
});

test('a changed window keeps its used fraction, but a smaller burst locks nobody out', async () => {
    for (const [name, set] of [
        ['resized', (window) => route('resized', { rateWindows: [window] })],
        ['resized-shared', async (window) => {
            await define({ resized: { windows: [window] } });
            await route('resized-shared', { sharedLimits: ['resized'] });
        }],
    ]) {
        await set('2/300d');
        assert.deepEqual(await statuses(1, `/${name}`), [200]);
        await set('4/300d');
        assert.deepEqual(await statuses(3, `/${name}`), [200, 200, 429]);
        await set('1000/300d burst 2');
        assert.deepEqual(await statuses(3, `/${name}`), [200, 200, 429]);
    }
});
