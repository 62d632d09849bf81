// A node that returns with an old or empty disk lowers no quota count.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import test from 'node:test';
import { settled, withServers } from '../lib/cluster.mjs';
import { burst, quotaRoute, usage } from '../lib/quotas.mjs';
import { restart, snapshotDisk, untilUsed } from '../lib/restored_node.mjs';

const route = (name, more) => quotaRoute(name, { name, limit: 100000 }, more);

async function createTeam(node) {
    await node.put('namespace', { name: 'team' });
    await node.put('domain', { name: 'team', namespace: 'team', patterns: ['team.test'] });
    await node.put('route?consistency=all', route('team', { namespace: 'team' }));
}

async function askTeam(node, count) {
    for (let i = 0; i < count; i++) assert.equal((await node.proxy('/team', { headers: { Host: 'team.test' } })).status, 501);
}

test('a restored node adds what it counts before it catches up, and an emptied one goes on', () => withServers(async (servers) => {
    let a = await servers.node('a');
    let b = await servers.node('b', a, { cluster: { watch_only: true } });
    await settled([a, b]);
    await a.put('domain', { name: 'local', patterns: ['127.0.0.1'] });
    for (const name of ['known', 'new']) await a.put('route', route(name));
    await createTeam(a);
    await burst([b], '/known', 5, 1);
    await askTeam(b, 1);
    await untilUsed([a, b], { known: 5, team: 1 });

    const restore = await snapshotDisk(b);
    b = await restart(servers, b);
    await settled([a, b]);
    for (const name of ['known', 'new']) await burst([b], `/${name}`, 45, 4);
    // The restored node will see this deletion again.
    for (const path of ['route/team?namespace=team', 'domain/team?namespace=team', 'namespace/team?consistency=all']) assert.ok((await a.admin('DELETE', `/api/v1/${path}`)).status < 300, path);
    await untilUsed([a, b], { team: undefined });
    await createTeam(a);
    await askTeam(a, 7);
    await untilUsed([a, b], { known: 50, new: 45, team: 7 });

    await b.stop();
    await a.stop();
    restore();
    b = await restart(servers, b);
    for (const name of ['known', 'new']) assert.deepEqual(await burst([b], `/${name}`, 3, 1), { 501: 3 });
    a = await restart(servers, a);
    await settled([a, b]);
    await untilUsed([b, a], { known: 53, new: 48, team: 7 });

    await b.stop();
    rmSync(b.config.storage.dir, { recursive: true });
    b = await restart(servers, b);
    await settled([a, b]);
    await untilUsed([b], { known: 53 });

    // Each report starts a flush, and flushes that overlap conflict.
    const report = async () => {
        for (let i = 0; i < 15; i++) await usage(b);
    };
    await Promise.all([burst([b], '/known', 400, 4), report(), report(), report()]);
    await untilUsed([a, b], { known: 453, new: 48, team: 7 });
    assert.doesNotMatch(b.log, /cannot store the quota counts/);
}));
