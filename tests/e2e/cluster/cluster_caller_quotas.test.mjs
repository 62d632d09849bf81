// The quota policy on three nodes.
import assert from 'node:assert/strict';
import test from 'node:test';
import { TIMEOUT_MS, settled, withServers } from '../lib/cluster.mjs';
import { until } from '../lib/gateway.mjs';
import { burst, clockAt, quotaRoute, usage } from '../lib/quotas.mjs';

test('three nodes pass a limit by at most one block each, and share usage and resets', (t) => withServers(async (servers) => {
    const clock = clockAt(new Date().toISOString().replace(/T.*/, 'T12:00:00Z'));
    t.after(() => clock.remove());
    const options = { env: clock.env };
    const a = await servers.node('a', undefined, {}, options);
    const others = [];
    for (const id of ['b', 'c']) others.push(await servers.node(id, a, { cluster: { watch_only: true } }, options));
    const nodes = [a, ...others];
    await settled(nodes);
    await a.put('route?consistency=all', quotaRoute('q', { name: 'plan', limit: 300, block: 10 }));

    let admitted = 0;
    await until('all nodes reject', async () => {
        const counts = await burst(nodes, '/q', admitted === 0 ? 400 : 64);
        admitted += counts[501] ?? 0;
        return counts[429] === 64;
    }, TIMEOUT_MS);
    t.diagnostic(`admitted ${admitted} of 300`);
    assert.ok(admitted >= 300 && admitted <= 330, `admitted ${admitted}`);
    for (const node of nodes) await until('the node reports the sum', async () => (await usage(node))[0].used === admitted, TIMEOUT_MS);

    assert.equal((await others[0].admin('POST', '/api/v1/usage/reset', { quota: 'plan', caller: 'anonymous' })).status, 200);
    for (const node of nodes) await until('the node admits again', async () => (await node.proxy('/q')).status === 501, TIMEOUT_MS);
    await others[1].stop();
    await until('a node that stops stores its counts', async () => (await usage(a))[0].used === admitted + 3, TIMEOUT_MS);

    // Without a quorum, a node admits what is left of its block, and then fails closed.
    await a.killAll();
    const counts = await burst([others[0]], '/q', 20, 20);
    assert.ok(counts[501] <= 10 && counts[501] + counts[503] === 20, JSON.stringify(counts));
}));
