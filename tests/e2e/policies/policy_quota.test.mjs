// The quota policy, dgate/quota and the usage reports, on one node.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { Gateway, until } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';
import { burst, clockAt, quotaRoute, usage } from '../lib/quotas.mjs';
import { withTwoTeams } from '../lib/teams.mjs';

const clock = clockAt('2035-01-30T10:10:00Z');
clock.env.DGATE_SHIM_SUSPEND = '1'; // the store's clock moves too
const auth = { credentials: 'callers', key: {} };
let gateway;

before(async () => {
    gateway = await new Gateway({ limits: { usage_days: 40 } }, { env: clock.env }).start();
    await gateway.put('collection', { name: 'callers', visibility: 'private' });
});

after(async () => {
    await gateway.stop();
    gateway.ownsDir = true;
    await gateway.remove();
    clock.remove();
});

async function restart() {
    gateway = await new Gateway(gateway.config, { env: clock.env, dir: gateway.dir }).start();
}

/** Returns the request options of a new caller. */
async function caller(name, more) {
    const response = await gateway.admin('POST', '/api/v1/credential', { collection: 'callers', caller: name, ...more });
    assert.equal(response.status, 201, response.text);
    return { headers: { 'X-Api-Key': response.json.data.key } };
}

const shown = ({ status, headers }) => [status, headers['x-ratelimit-limit'], headers['x-ratelimit-remaining']];
const get = async (path, options) => shown(await gateway.proxy(path, options));
const revision = async () => (await gateway.admin('GET', '/changelog')).json.count;
const used = async (quota, more = '') => (await usage(gateway, `quota=${quota}${more}`)).map((row) => row.used);

test('64 concurrent clients get exactly the limit, over two workers and two routes', async () => {
    await gateway.put('route', quotaRoute('exact', { name: 'exact', limit: 300 }));
    await gateway.put('route', quotaRoute('exact-too', { name: 'exact', limit: 300 }));
    const [a, b] = await Promise.all([burst([gateway], '/exact', 250, 32), burst([gateway], '/exact-too', 250, 32)]);
    assert.deepEqual([a[501] + b[501], (a[429] ?? 0) + (b[429] ?? 0)], [300, 200]);
    const rejected = await gateway.proxy('/exact');
    assertError(rejected, coded('quota_exceeded'));
    assert.deepEqual(shown(rejected), [429, '300', '0']);
    assert.equal(rejected.headers['retry-after'], rejected.headers['x-ratelimit-reset']);
    assert.ok(Math.abs(rejected.headers['retry-after'] - (37 * 60 + 50) * 60) < 600);
    assert.deepEqual(await usage(gateway, 'quota=exact'),
        [{ namespace: 'default', quota: 'exact', caller: 'anonymous', callerId: 'anonymous', day: '2035-01-30', used: 300, unit: 'requests' }]);
    await until('the rejections are counted', async () => (await metrics(gateway)).value('dgate_limit_hits_total', 'limit="quota"') === 201);
});

test("the limit is the credential's, else the highest of its groups, else the route's", async () => {
    await gateway.put('route', quotaRoute('plans', { name: 'plan', limit: 2, groups: { gold: 50, silver: 5, blocked: 0 } }, { policies: { auth } }));
    for (const [more, expected] of [
        [{}, [501, '2', '1']],
        [{ groups: ['silver', 'gold', 'other'] }, [501, '50', '49']],
        [{ groups: ['blocked'] }, [429, '0', '0']],
        [{ groups: ['gold'], quota: 7 }, [501, '7', '6']],
        [{ quota: { plan: 9 } }, [501, '9', '8']],
        [{ quota: { other: 9 } }, [501, '2', '1']],
    ]) assert.deepEqual(await get('/plans', await caller('ada', more)), expected, JSON.stringify(more));
    assert.deepEqual(await get('/plans'), [401, undefined, undefined]);
    const created = await cli(gateway.adminUrl, ['credential', 'callers', '--caller', 'bob', '--quota', 'plan=12', '-o', 'json']);
    assert.deepEqual(await get('/plans', { headers: { 'X-Api-Key': JSON.parse(created.stdout).key } }), [501, '12', '11']);
    assertError(await gateway.admin('POST', '/api/v1/credential', { collection: 'callers', caller: 'x', quota: { plan: -1 } }), invalid('quota', 'invalid_value'));
});

test('credentials with one limitKey share a count, however long it is', async () => {
    await gateway.put('route', quotaRoute('rotated', { name: 'rotated', limit: 5 }, { policies: { auth } }));
    for (const remaining of ['4', '3']) {
        const { id, key } = (await gateway.admin('POST', '/api/v1/credential', { collection: 'callers', caller: 'acme' })).json.data;
        await gateway.put('document', { id, collection: 'callers', data: { caller: 'acme', limitKey: 'x'.repeat(500) } });
        assert.deepEqual(await get('/rotated', { headers: { 'X-Api-Key': key } }), [501, '5', remaining]);
    }
    assert.deepEqual(await used('rotated'), [2]);
});

test('a new key continues the count of a callerId from the usage report', async () => {
    await gateway.put('route', quotaRoute('continued', { name: 'continued', limit: 5 }, { policies: { auth } }));
    for (const [limitKey, remaining] of [['team', '4'], ['limitKey:team', '3']]) {
        const { key } = (await gateway.admin('POST', '/api/v1/credential', { collection: 'callers', caller: 'acme', limitKey })).json.data;
        assert.deepEqual(await get('/continued', { headers: { 'X-Api-Key': key } }), [501, '5', remaining]);
    }
});

test('a request that one of several quotas rejects counts in none, and a quota without a limit only counts', async () => {
    await gateway.put('route', quotaRoute('several', [{ name: 'all' }, { name: 'large', limit: 100 }, { name: 'small', limit: 2, per: 'hour' }]));
    const responses = [];
    for (let i = 0; i < 4; i++) responses.push(await get('/several'));
    assert.deepEqual(responses, [[501, '2', '1'], [501, '2', '0'], [429, '2', '0'], [429, '2', '0']]);
    assert.deepEqual([await used('all'), await used('large')], [[2], [2]]);
    await gateway.put('route', quotaRoute('counted', { name: 'all' }));
    assert.deepEqual(await get('/counted'), [501, undefined, undefined]);
    await gateway.put('route', quotaRoute('rated', { name: 'large', limit: 100 }, { rateLimit: 5, ratePeriod: '1h', rateHeaders: 'legacy' }));
    assert.deepEqual(await get('/rated'), [501, '5', '4']);
});

test('invalid quotas are rejected with their path', async () => {
    for (const [quota, path, code = 'invalid_value'] of [
        [{ limit: 1 }, '.name', 'required'], [{ name: 'a b' }, '.name'], [{ name: 'a', per: 'week' }, '.per'], [{ name: 'a', unit: 'bytes' }, '.unit'],
        [{ name: 'a', limit: -1 }, '.limit'], [{ name: 'a', limit: 1.5 }, '.limit'], [{ name: 'a', unit: 'cost', limit: 1e-7 }, '.limit'],
        [{ name: 'a', unit: 'cost', limit: 2e9 }, '.limit'], [{ name: 'a', groups: { gold: '5' } }, '.groups.gold'], [{ name: 'a', block: 0 }, '.block'],
        [[], ''], [[{ name: 'a' }, { name: 'a' }], '[1].name'],
    ]) assertError(await gateway.admin('PUT', '/api/v1/route', quotaRoute('bad', quota)), invalid(`policies.quota${path}`, code));
});

test('modules reserve before they work, and settle later', async () => {
    await gateway.module('spender', `import { quota } from "dgate/quota";
        export function requestHandler(ctx) {
            const q = ctx.query();
            try {
                const r = quota.reserve(q.get("name") || "spend", Number(q.get("reserve")));
                ctx.set("r", r);
                ctx.response().status(r.ok ? 200 : 429).json({ code: r.code, list: quota.list() });
            } catch (e) { ctx.response().status(400).send(e.name); }
        }
        export async function requestFinished(ctx) {
            const actual = ctx.query().get("settle");
            await new Promise((done) => setTimeout(done, 200));
            if (actual) for (const n of [1, Number(actual)]) ctx.get("r").settle(n);
        }`);
    await gateway.put('route', quotaRoute('spend', [{ name: 'spend', unit: 'cost', limit: 1.5 }, { name: 'calls' }], { modules: ['spender'] }));
    assert.deepEqual(await burst([gateway], '/spend?reserve=600000', 30, 30), { 200: 2, 429: 28 });
    await until('the end of requestFinished closes both reservations', async () => (await gateway.proxy('/spend?reserve=600000')).headers['retry-after'] > 1);
    const rejected = await gateway.proxy('/spend?reserve=600000&settle=5');
    assert.deepEqual(rejected.json, { code: 'quota_exceeded', list: [{ name: 'spend', unit: 'cost' }] });
    assert.deepEqual([...shown(rejected), rejected.headers['retry-after']], [429, '1.5', '0.3', rejected.headers['x-ratelimit-reset']]);
    for (const [query, error] of [['reserve=-1', 'RangeError'], ['reserve=0.5', 'RangeError'], ['reserve=1&name=calls', 'TypeError'], ['reserve=1&name=none', 'TypeError']])
        assert.equal((await gateway.proxy(`/spend?${query}`)).text, error);
    assert.deepEqual(await get('/spend?reserve=200000&settle=15'), [200, '1.5', '0.1']);
    await until('it is settled', async () => (await used('spend'))[0] === 1.200015);
    assert.equal((await gateway.proxy('/spend?reserve=1&settle=900000')).status, 200);
    await until('it is settled past the limit', async () => (await used('spend'))[0] === 2.100015);
    assertError(await gateway.proxy('/spend?reserve=0'), coded('quota_exceeded'));
});

test("a caller's name cannot become a formula in CSV", async () => {
    await gateway.put('route', quotaRoute('csv', { name: 'csv' }, { policies: { auth } }));
    const names = { '=1+1': "'=1+1", '+1': "'+1", '-1': "'-1", '@a': "'@a", ' =1': "' =1", '\uff1d1': "'\uff1d1", 'a;=1': `"a;'=1"`, 'a,"b"': '"a,""b"""', 'a-b@c': 'a-b@c' };
    for (const [name, cell] of Object.entries(names)) {
        await gateway.proxy('/csv', await caller(name));
        const response = await gateway.admin('GET', `/api/v1/usage?format=csv&quota=csv&caller=${encodeURIComponent(name)}`);
        assert.equal(response.headers['content-type'], 'text/csv; charset=utf-8');
        assert.equal(response.text.replace(/key:[^,]+/, 'ID'), `namespace,quota,caller,callerId,day,used,unit\r\ndefault,csv,${cell},ID,2035-01-30,1,requests\r\n`);
    }
    assert.deepEqual((await usage(gateway, 'quota=csv')).map((row) => row.caller).sort(), Object.keys(names).sort());
    assert.equal((await usage(gateway, 'quota=csv&limit=2')).length, 2);
    const printed = await cli(gateway.adminUrl, ['usage', '--quota', 'csv', '--csv']);
    assert.equal(printed.stdout, (await gateway.admin('GET', '/api/v1/usage?format=csv&quota=csv')).text);
    for (const query of ['by=week', 'from=2035-02-30', 'from=2035-01-20&to=2035-01-10', 'format=xml', 'limit=0', 'by=period&from=2035-01'])
        assertError(await gateway.admin('GET', `/api/v1/usage?${query}`), coded('invalid_parameter'));
});

test('a reset frees the count and keeps the usage', async () => {
    await gateway.put('route', quotaRoute('reset', { name: 'reset', limit: 2, per: 'day' }, { policies: { auth } }));
    const [ada, bob] = [await caller('ada'), await caller('bob')];
    for (const who of [ada, ada, bob, bob]) await gateway.proxy('/reset', who);
    const reset = await cli(gateway.adminUrl, ['usage', '--reset', '--quota', 'reset', '--caller', 'ada']);
    assert.deepEqual(JSON.parse(reset.stdout), { reset: 1 }, reset.stderr);
    assert.deepEqual([await get('/reset', ada), await get('/reset', bob)], [[501, '2', '1'], [429, '2', '0']]);
    assert.deepEqual(await used('reset', '&caller=ada'), [3]);
    const [row] = JSON.parse((await cli(gateway.adminUrl, ['usage', '--by', 'period', '--quota', 'reset', '--caller', 'ada'])).stdout);
    assert.deepEqual([row.per, row.used, row.limit, row.resetsAt], ['day', 1, 2, '2035-01-31T00:00:00.000Z']);
    assertError(await gateway.admin('POST', '/api/v1/usage/reset', { quota: 'reset', caller: 'nobody' }), coded('not_found'));
    assertError(await gateway.admin('POST', '/api/v1/usage/reset', { quota: 'reset' }), coded('invalid_body'));
});

test('a restart loses nothing, and kill -9 only what was not stored yet', async () => {
    await gateway.put('route', quotaRoute('kept', { name: 'kept', limit: 100 }));
    await burst([gateway], '/kept', 20, 4);
    await gateway.stop();
    await restart();
    const before = await revision();
    assert.deepEqual(await get('/kept'), [501, '100', '79']);
    await until('the timer has stored the count', async () => await revision() > before);
    await gateway.killAll();
    await restart();
    assert.deepEqual(await get('/kept'), [501, '100', '78']);
});

test('counts are stored while traffic goes on, and kill -9 keeps them', async () => {
    await gateway.put('route', quotaRoute('killed', { name: 'killed', limit: 1e9 }));
    let admitted = 0;
    const sendUntilStored = async () => {
        const before = await revision();
        await until('counts are stored', async () => {
            assert.equal((await gateway.proxy('/killed')).status, 501);
            admitted++;
            return await revision() > before;
        });
    };
    await sendUntilStored();
    const stored = admitted;
    await sendUntilStored(); // this write may have begun before the last request
    await sendUntilStored();
    await gateway.killAll();
    await restart();
    const [kept] = await used('killed');
    assert.ok(kept >= stored && kept <= admitted, `${kept} of ${stored} to ${admitted}`);
});

test('periods follow the calendar, and old days expire', async () => {
    for (const per of ['hour', 'day', 'month']) await gateway.put('route', quotaRoute(per, { name: `per-${per}`, limit: 1, per }));
    for (const [time, expected] of [
        ['2035-01-30T10:30:00Z', [501, 501, 501]],
        ['2035-01-30T10:50:00Z', [429, 429, 429]],
        ['2035-01-30T11:00:00Z', [501, 429, 429]],
        ['2035-01-31T23:50:00Z', [501, 501, 429]],
        ['2035-02-01T00:00:00Z', [501, 501, 501]],
    ]) {
        clock.set(time);
        assert.deepEqual([(await get('/hour'))[0], (await get('/day'))[0], (await get('/month'))[0]], expected, time);
    }
    const days = async (query) => (await usage(gateway, `quota=per-hour&${query}`)).map((row) => `${row.day ?? row.month} ${row.used}`);
    assert.deepEqual(await days(''), ['2035-02-01 1']);
    assert.deepEqual(await days('from=2035-01'), ['2035-01-30 2', '2035-01-31 1', '2035-02-01 1']);
    assert.deepEqual(await days('from=2035-01&by=month'), ['2035-01 3', '2035-02 1']);
    assert.deepEqual(await days('to=2035-01-30'), ['2035-01-30 2']);
    clock.set('2035-03-12T12:00:00Z');
    assert.deepEqual(await days('from=2035-01'), ['2035-01-31 1', '2035-02-01 1']);
    clock.set('2035-03-20T12:00:00Z');
    await gateway.stop();
    gateway.config.limits.usage_days = 400; // shows whatever is still stored
    await restart();
    await until('January is deleted', async () => (await days('from=2035-01')).join() === '2035-02-01 1');
});

test('names, reports and resets are per namespace', () => withTwoTeams({}, async (teams) => {
    await teams.token('viewer', { a: 'viewer' });
    const addRoute = (ns) => teams.ok('root', 'PUT', `route/${ns}/q`, quotaRoute('q', { name: 'plan', limit: 1 }));
    for (const ns of ['a', 'b']) {
        await addRoute(ns);
        assert.deepEqual([(await teams.get(ns, '/q')).status, (await teams.get(ns, '/q')).status], [501, 429]);
    }
    const rows = async (who) => (await teams.ok(who, 'GET', 'usage')).data.map((row) => [row.namespace, row.callerId]);
    assert.deepEqual([await rows('a'), await rows('viewer')], [[['a', 'anonymous']], [['a', null]]]);
    await teams.forbidden('a', 'GET', 'usage?namespace=b');
    await teams.forbidden('a', 'POST', 'usage/reset', { namespace: 'b', quota: 'plan', caller: 'anonymous' });
    await teams.forbidden('viewer', 'POST', 'usage/reset', { namespace: 'a', quota: 'plan', caller: 'anonymous' });
    for (const path of ['route/b/q', 'domain/b/main', 'namespace/b']) await teams.ok('root', 'DELETE', path);
    await until('its usage is deleted', async () => (await rows('root')).length === 1);
    await teams.addNamespace('b');
    await addRoute('b');
    assert.equal((await teams.get('b', '/q')).status, 501);
}));

test('a namespace with too many usage records rejects new callers, and no other does', () => withTwoTeams({ limits: { usage_records: 3 } }, async (teams) => {
    const addRoute = (ns, name) => teams.ok('root', 'PUT', `route/${ns}/${name}`, quotaRoute(name, { name }));
    const statusOfNew = async (ns, name) => {
        await addRoute(ns, name);
        return (await teams.get(ns, `/${name}`)).status;
    };
    for (const name of ['one', 'two', 'three']) assert.equal(await statusOfNew('a', name), 501);
    await until('a is full', () => teams.gateway.log.includes('limits.usage_records'));
    await addRoute('a', 'four');
    assertError(await teams.get('a', '/four'), coded('quota_unavailable'));
    assert.deepEqual([(await teams.get('a', '/one')).status, await statusOfNew('b', 'four')], [501, 501]);
    assert.equal((await teams.ok('a', 'GET', 'usage')).count, 3);
    for (const path of ['route/a/one', 'route/a/two', 'route/a/three', 'route/a/four', 'domain/a/main', 'namespace/a']) await teams.ok('root', 'DELETE', path);
    await teams.addNamespace('a');
    assert.equal(await statusOfNew('a', 'five'), 501);
}));
