// Rate windows and named limits with rateScope cluster.
import assert from 'node:assert/strict';
import test from 'node:test';
import { TIMEOUT_MS, settled, withServers } from '../lib/cluster.mjs';
import { until } from '../lib/gateway.mjs';

test('nodes share windows and named limits, and rejected requests count nowhere', () => withServers(async (servers) => {
    const a = await servers.node('a');
    const b = await servers.node('b', a, { cluster: { watch_only: true } });
    await settled([a, b]);
    await a.put('namespace?consistency=all', { name: 'default', rateLimits: { plan: { windows: ['3/1d'], rateScope: 'cluster' } } });
    // The routes have no handler, so a request that passes gets 501.
    const route = (name, more) => a.put('route?consistency=all', { name, paths: [`/${name}`], methods: ['GET'], sharedLimits: ['plan'], rateHeaders: 'standard', ...more });
    await route('one', { rateWindows: ['10/10d'], rateScope: 'cluster' });
    await route('two', { rateWindows: ['1/10d'] });
    assert.equal((await b.proxy('/two')).status, 501);
    for (let i = 0; i < 2; i++) assert.equal((await a.proxy('/one')).status, 501);
    // Its own window rejects each of these requests, so they only look at the shared one.
    await until('b has the counts of a', async () => /"plan-1d";r=0;/.test((await b.proxy('/two')).headers.ratelimit), TIMEOUT_MS);
    await until('a has no token left', async () => (await a.proxy('/two')).headers.ratelimit.includes('"plan-1d";r=0;'), TIMEOUT_MS);
    for (const node of [a, b, a, b]) {
        await until('the node has the count of the window', async () => {
            const response = await node.proxy('/one');
            assert.equal(response.status, 429);
            return /"route-10d";r=8;/.test(response.headers.ratelimit);
        }, TIMEOUT_MS);
    }
}));
