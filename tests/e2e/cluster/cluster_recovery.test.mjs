// What a recovery leaves for the nodes that come back later. tests/cluster/ adds power cuts.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { allVote, withFleet } from '../lib/fleet.mjs';
import { changeHost, restoreDiskSnapshot, takeDiskSnapshot } from '../lib/operator_actions.mjs';

test('after a recovery, a member gets a snapshot, and rejoins from a disk that knows no current address', () => withFleet(async (fleet) => {
    const nodes = await fleet.cluster('abc');
    const [a, b, c] = nodes;
    await c.stop();
    takeDiskSnapshot(c);
    await a.route('missed'); // so the cluster does not continue from c
    await Promise.all([a.killAll(), b.killAll()]);
    nodes.forEach((node, i) => changeHost(node, `127.0.0.${20 + i}`));
    await Promise.all(nodes.map((node) => node.start()));
    await allVote(nodes);
    // The Raft log of a recovered etcd can lack changes that its database has, so no member may replay it.
    assert.ok(readdirSync(join(c.config.storage.dir, 'cluster/data/member/snap')).some((name) => name.endsWith('.snap')));

    await c.stop();
    restoreDiskSnapshot(c);
    await c.start();
    await c.reports('is damaged or was restored from an older snapshot');
    await allVote(nodes);
    await c.route('rejoined');
    await Promise.all([c.serves('missed'), a.serves('rejoined')]);
}));
