// GET /api/v1/traffic: a day of history, and the changes of that time.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import test from 'node:test';
import { Clock } from '../lib/clock.mjs';
import { settled, TIMEOUT_MS, withServers } from '../lib/cluster.mjs';
import { until, withGateway } from '../lib/gateway.mjs';
import { withTeamHosts } from '../lib/teams.mjs';

test('the history survives a reload, a crash and an upgrade, has gaps, and ends after a day', async (t) => {
    const clock = new Clock();
    t.after(() => clock.remove());
    await withGateway({ workers: 1 }, async (gateway) => {
        const day = async () => (await gateway.admin('GET', '/api/v1/traffic?minutes=1440&resource=route&name=r', undefined, { agent: false })).json.data;
        const counted = (n) => until(`${n} requests are counted`, async () => (await day()).total.requests === n);
        await gateway.put('route', { name: 'r', paths: ['/'], policies: { respond: { status: 503 } } });
        const reload = () => {
            writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, limits: { ...gateway.config.limits, change_log_keep: 999 } }));
            gateway.child.kill('SIGHUP');
            return gateway.logged('reloaded');
        };
        const upgrade = () => gateway.child.kill('SIGUSR2') && gateway.logged('upgraded from');
        for (const [i, replace] of [reload, upgrade, (pid) => process.kill(pid, 'SIGKILL')].entries()) {
            const [{ pid }] = gateway.children('control');
            await gateway.proxy('/', { agent: false }); // which the old process has not sampled
            await replace(pid);
            await until('control is replaced', () => gateway.children('control').some((c) => c.pid !== pid));
            await counted(i + 1);
        }

        clock.advance(23 * 3600);
        const { points, total, changes, stepSeconds } = await day();
        assert.deepEqual([points.length, stepSeconds, total.errors, total.responses['5xx'], changes[0].source], [144, 600, 3, 3, 'admin']);
        assert.match(points.map((p) => p.requests ?? '-').join(''), /^-+\d{1,2}-{137,138}0{1,2}$/);
        assert.match(points.map((p) => (p.partial ? 'p' : '-')).join(''), /^-+p{1,2}-{137,138}p-?$/, 'the start, and both ends of the gap');
        await gateway.proxy('/', { agent: false });
        await counted(4);
        clock.advance(2 * 3600);
        await counted(1);
        assert.deepEqual((await day()).changes, []);
    }, { env: clock.env });
});

test('a day of history crosses midnight and marks a restart', async (t) => {
    const clock = new Clock();
    t.after(() => clock.remove());
    clock.advance(86400 - Math.floor(Date.now() / 1000) % 86400 + 86400 - 540); // 23:51 UTC
    await withGateway({ workers: 1 }, async (gateway) => {
        const known = async () => (await gateway.admin('GET', '/api/v1/traffic?minutes=1440', undefined, { agent: false })).json.data.points
            .filter((p) => p.requests !== undefined).map((p) => `${p.time.slice(11, 16)} ${p.requests}${p.partial ? ' partial' : ''}`).join(', ');
        const count = async (expected) => {
            await gateway.proxy('/', { agent: false });
            await until(expected, async () => await known() === expected);
        };
        await count('23:50 1 partial');
        for (let i = 0; i < 10; i++) {
            clock.advance(60);
            await known();
        }
        await count('23:50 1 partial, 00:00 1');
        await gateway.stop();
        await Object.assign(gateway, { exit: null, log: '' }).start();
        await count('00:00 1 partial');
    }, { env: clock.env });
});

test("a node's restart marks the periods that lack its requests", (t) => withServers(async (servers) => {
    const clock = new Clock();
    t.after(() => clock.remove());
    clock.advance(86400 - Math.floor(Date.now() / 1000) % 86400 + 60); // 00:01 UTC
    const a = await servers.node('a', undefined, {}, { env: clock.env });
    const b = await servers.node('b', a, {}, { env: clock.env });
    await settled([a, b]);
    const known = async (nodes) => (await a.admin('GET', `/api/v1/traffic?minutes=1440&nodes=${nodes}`)).json.data.points
        .filter((p) => p.requests !== undefined).map((p) => `${p.time.slice(11, 16)} ${p.requests}${p.partial ? ' partial' : ''}`).join(', ');
    const expect = (nodes, expected) => until(expected, async () => (assert.equal(await known(nodes), expected), true), TIMEOUT_MS);
    const passPeriod = async () => {
        for (let i = 0; i < 10; i++) {
            clock.advance(60);
            await known('all');
        }
    };
    await passPeriod();
    for (const node of [a, b, b]) await node.proxy('/', { agent: false });
    await expect('all', '00:00 0 partial, 00:10 3');
    await passPeriod();
    await b.stop();
    await settled([a, await servers.restart(b)]); // a period in which a cannot ask b is partial too
    await expect('all', '00:00 0 partial, 00:10 1 partial, 00:20 0 partial');
    await passPeriod();
    await expect('all', '00:00 0 partial, 00:10 1 partial, 00:20 0 partial, 00:30 0');
    await expect('a', '00:00 0 partial, 00:10 1, 00:20 0, 00:30 0');
}));

test('users see the traffic and the changes of their namespaces', () => withTeamHosts(async (teams) => {
    const traffic = async (who, query = '') => (await teams.ok(who, 'GET', `traffic?${query}`)).data;
    for (const ns of ['a', 'b', 'b', 'unknown']) await teams.get(ns, '/');
    await until('all are counted', async () => (await traffic('root')).total.requests === 4);
    for (const [who, query, requests] of [['viewerA', '', 1], ['both', '', 3], ['root', 'namespace=b', 2], ['b', 'namespace=b&resource=route&name=all', 2]])
        assert.equal((await traffic(who, query)).total.requests, requests, `${who} ${query}`);
    for (const query of ['namespace=b', 'namespace=b&resource=route&name=all', 'resource=service&name=none']) await teams.forbidden('a', 'GET', `traffic?${query}`);

    const newest = async (who) => (await teams.ok('root', 'GET', `history?limit=1&to=${(await traffic(who)).changes[0].revision}`)).data[0].changes.map((c) => `${c.resource} ${c.namespace}`);
    assert.deepEqual([await newest('a'), await newest('root')], [['route a'], ['route b']]); // tokens came later
    for (const path of ['traffic?minutes=1441', 'traffic?minutes=0', 'traffic?name=all', 'traffic?resource=module&name=m', 'traffic?nodes=other', 'history?to=x', 'attention?by=route'])
        assert.equal((await teams.call('root', 'GET', path)).json.code, 'invalid_parameter', path);
    assert.equal((await teams.call('root', 'GET', 'traffic?resource=route&name=none')).status, 404);
}));
