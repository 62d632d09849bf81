// One account or namespace cannot lock the others out of control's tables and queues.
import assert from 'node:assert/strict';
import http from 'node:http';
import test from 'node:test';
import { assertError, coded } from '../lib/errors.mjs';
import { Events } from '../lib/events.mjs';
import { childrenOf, until, withUpstream } from '../lib/gateway.mjs';
import { withTwoTeams } from '../lib/teams.mjs';

const times = (n, make) => Array.from({ length: n }, (_, i) => make(i));

test('a silent upstream does not stop the health checks of others, and delays are logged', () =>
    withTwoTeams({ limits: { health_checks: 4 } }, (teams) => {
        const checks = { '/silent': 0, '/same': 0, '/other': 0 };
        const upstream = (req, res) => {
            checks[req.url]++;
            if (req.url !== '/silent') res.end();
        };
        return withUpstream(upstream, async (url) => {
            const service = (ns, name, urls) =>
                teams.ok(ns, 'PUT', `service/${ns}/${name}`, { urls, healthPath: `/${name}`, healthInterval: '20ms', healthTimeout: '24h' });
            await service('a', 'silent', times(8, (i) => `${url}/${i}`));
            await until('all slots are in use', () => checks['/silent'] === 4);
            await teams.gateway.logged(/service a\/silent: health checks are delayed: all 4 slots are in use/);
            await service('a', 'same', [url]);
            await service('b', 'other', [url]);
            await until('the others are checked', () => checks['/same'] >= 10 && checks['/other'] >= 10, 5000);
            const { data } = await teams.ok('a', 'GET', 'service-health/a/silent');
            assert.doesNotMatch(JSON.stringify(data), /"down"/, 'a preempted check is no failure');
        });
    }));

test('an account that opens many sessions evicts only its own', () =>
    withTwoTeams({}, async (teams) => {
        const agent = new http.Agent({ keepAlive: true, maxSockets: 4 });
        const open = async (who) => {
            const response = await teams.call(who, 'POST', 'session', undefined, { agent });
            return { Cookie: response.headers['set-cookie'][0].split(';')[0], 'X-DGate-Session': response.json.data.key };
        };
        const status = async (headers) => (await teams.gateway.admin('GET', '/api/v1/whoami', undefined, { headers })).status;
        const ofB = await open('b');
        const first = await open('a');
        const later = await Promise.all(times(1000, () => open('a')));
        agent.destroy();
        assert.deepEqual([await status(ofB), await status(first), await status(later.at(-1))], [200, 401, 200]);
    }));

test('accounts share the event streams', () =>
    withTwoTeams({ limits: { event_streams: 4 } }, async (teams) => {
        const streams = [];
        const open = async (who) => {
            streams.push(await new Events(teams.gateway, `namespace=${who}`, undefined, teams.headers[who]).opened);
            return streams.at(-1).response.statusCode;
        };
        const statuses = [];
        for (const who of 'aaaaabbba') statuses.push(await open(who));
        assert.deepEqual(statuses, [200, 200, 200, 200, 503, 200, 200, 503, 503]);
        for (const evicted of streams.slice(0, 2)) assert.match((await evicted.next('end')).data.reason, /limits\.event_streams/);
        await teams.ok('a', 'PUT', 'collection/a/c', {});
        await teams.ok('b', 'PUT', 'collection/b/c', {});
        for (const i of [2, 3, 5, 6]) await streams[i].next('change');
        for (const stream of streams) stream.close();
    }));

test('requests of one account that wait for statistics leave room for others', () =>
    withTwoTeams({}, async (teams) => {
        for (const name of ['v', 'w']) await teams.token(name, 'viewer');
        const agent = new http.Agent();
        const waiting = times(17, () => teams.call('v', 'GET', 'stats?seconds=60', undefined, { agent }).catch(() => {}));
        assert.equal((await Promise.race(waiting)).status, 503);
        await teams.ok('w', 'GET', 'stats?seconds=1');
        agent.destroy();
    }));

test('pending changes and the compiler queue of one account leave room for others', () =>
    withTwoTeams({ limits: { changes_pending: 6 } }, async (teams) => {
        const source = (n) => `export const requestModifier = () => ${n};`;
        await teams.ok('a', 'PUT', 'module/a/first', { payloadRaw: source(0) });
        const control = teams.gateway.children('control')[0].pid;
        const [compiler] = childrenOf(control);
        const done = [];
        const put = (who, i) => teams.call(who, 'PUT', `module/${who}/m${i}`, { payloadRaw: source(i) }).then((response) => {
            if (response.status === 201) done.push(who);
            return response.status;
        });
        let ofA, ofB;
        process.kill(compiler.pid, 'SIGSTOP');
        try {
            ofA = times(7, (i) => put('a', i));
            assert.equal(await Promise.race(ofA), 503);
            await teams.ok('b', 'PUT', 'collection/b/c', {});
            ofB = times(2, (i) => put('b', i));
            assert.equal(await Promise.race(ofB), 503); // so the other one is in the queue
        } finally {
            process.kill(compiler.pid, 'SIGCONT');
        }
        await Promise.all([...ofA, ...ofB]);
        assert.equal(done.length, 7);
        assert.ok(done.includes('b') && done.at(-1) === 'a', `the order was ${done}`);
    }));

test('the parsed bodies of one account are bounded in sum', () =>
    withTwoTeams({ limits: { admin_body_max: 4194304 } }, async (teams) => {
        await teams.ok('a', 'PUT', 'module/a/first', { payloadRaw: 'export const requestModifier = () => 0;' });
        const [compiler] = childrenOf(teams.gateway.children('control')[0].pid);
        const body = (name) => ({
            modules: [{ name, payloadRaw: 'export const requestModifier = () => 1;' }],
            collections: [{ name }],
            documents: [{ id: 'd', collection: name, data: times(200000, () => ({})) }], // 46 MB
        });
        let plans;
        process.kill(compiler.pid, 'SIGSTOP');
        try {
            plans = times(2, (i) => teams.call('a', 'POST', 'plan?namespace=a', body(`m${i}`)));
            assertError(await Promise.race(plans), coded('busy'));
            await teams.ok('b', 'POST', 'plan?namespace=b', { ...body('m'), modules: [] });
        } finally {
            process.kill(compiler.pid, 'SIGCONT');
        }
        await Promise.all(plans);
        await teams.ok('a', 'POST', 'plan?namespace=a', body('again'));
    }));

test('storage writes of one namespace leave room for others', () =>
    withTwoTeams({}, async (teams) => {
        const source = (n) => `
            import * as storage from 'dgate/storage';
            export const requestHandler = async () => {
                const writes = Array.from({ length: ${n} }, () => storage.put('k', 1));
                await Promise.race([...writes, new Promise((done) => setTimeout(done, 50))]).catch(() => {});
                const results = Promise.allSettled(writes);
                console.log('sent');
                return Response.json((await results).filter((result) => result.status === 'rejected').length);
            };`;
        await teams.serveModule('a', 'write', source(1100));
        await teams.serveModule('b', 'write', source(1));
        const control = teams.gateway.children('control')[0].pid;
        const responses = [];
        process.kill(control, 'SIGSTOP');
        try {
            for (const ns of ['a', 'b']) {
                const from = teams.gateway.log.length;
                responses.push(teams.get(ns, '/write'));
                await teams.gateway.logged('sent', from);
            }
        } finally {
            process.kill(control, 'SIGCONT');
        }
        assert.deepEqual((await Promise.all(responses)).map((response) => response.json), [1100 - 1024, 0]);
    }));

test('a log query has a bounded number of modules, and grep a CPU budget per account', () =>
    withTwoTeams({ limits: { module_log_rate: 1000 } }, async (teams) => {
        const query = (n) => teams.call('a', 'GET', `logs?namespace=a&${times(n, (i) => `module=m${i}`).join('&')}`);
        assert.deepEqual([(await query(100)).status, (await query(101)).status], [200, 400]);
        await teams.serveModule('a', 'log', `export const requestHandler = () => {
            for (let i = 0; i < 800; i++) console.log('a'.repeat(12) + '!');
            return new Response();
        };`);
        // This backtracks, but not so much that PCRE2 gives up.
        const grep = encodeURIComponent('^(a+)+$');
        const streams = await Promise.all(times(60, () => new Events(teams.gateway, `namespace=a&topics=logs&grep=${grep}`, undefined, teams.headers.a).opened));
        // The budget is per second, and a busy machine may give control less CPU time than that. So all lines arrive at once.
        const control = teams.gateway.children('control')[0].pid;
        process.kill(control, 'SIGSTOP');
        await teams.get('a', '/log').finally(() => process.kill(control, 'SIGCONT'));
        const end = await until('a stream is ended', () => streams.flatMap((s) => s.of('end'))[0]);
        assert.match(end.data.reason, /grep takes too long/);
        for (const stream of streams) stream.close();
    }));

test('module runs of one account leave room for others', () =>
    withTwoTeams({}, async (teams) => {
        const agent = new http.Agent();
        const run = (ns, ms) => {
            const payloadRaw = `export const requestHandler = () => new Promise((done) => setTimeout(() => done(new Response()), ${ms}));`;
            return teams.call(ns, 'POST', `module-run?namespace=${ns}`, { modules: [{ name: 'm', payloadRaw }], request: { path: '/' } }, { agent });
        };
        const runs = times(3, () => run('a', 20000).catch(() => {}));
        assert.equal((await Promise.race(runs)).status, 503);
        const response = await run('b', 0);
        agent.destroy();
        assert.equal(response.status, 200, response.text);
    }));
