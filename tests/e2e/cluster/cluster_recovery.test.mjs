// What a recovery or a removal leaves for the nodes that come back later. tests/cluster/ adds power cuts.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { status } from '../lib/cluster.mjs';
import { allVote, eventually, withFleet } from '../lib/fleet.mjs';
import { changeHost, restoreDiskSnapshot, takeDiskSnapshot, wipeEtcdData } from '../lib/operator_actions.mjs';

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

test('a node rejoins from a disk snapshot that is older than its last rejoin', () => withFleet(async (fleet) => {
    const nodes = await fleet.cluster('abc');
    const [a, , c] = nodes;
    await c.stop();
    takeDiskSnapshot(c);
    wipeEtcdData(c);
    await c.start();
    await allVote(nodes);
    await c.stop();
    await a.route('missed');
    restoreDiskSnapshot(c);
    await c.start();
    await allVote(nodes);
    await c.serves('missed');
    assert.doesNotMatch(c.log, /this node was removed/);
}));

test('a restored node without a quorum serves nothing while another node has later changes', () => withFleet(async (fleet) => {
    const nodes = await fleet.cluster('abc');
    const [a, b, c] = nodes;
    await c.stop();
    takeDiskSnapshot(c);
    wipeEtcdData(c);
    await c.start();
    await allVote(nodes);
    await c.stop();
    await a.route('missed');
    await b.stop();
    restoreDiskSnapshot(c);
    await c.start();
    assert.equal((await c.proxy('/first')).json?.code, 'state_unavailable');
    await c.reports('this node rejects all requests until it catches up');
    assert.equal((await c.admin('GET', '/readyz')).status, 503);
    assert.ok(await a.has('missed'));

    await b.start();
    await c.serves('missed');
}));

test('so does one that starts first and is reloaded, and it rejoins when the quorum returns', () => withFleet(async (fleet) => {
    const nodes = await fleet.cluster('abc');
    const [a, b, c] = nodes;
    await c.stop();
    takeDiskSnapshot(c);
    wipeEtcdData(c);
    await c.start();
    await allVote(nodes);
    await c.stop();
    await a.route('missed', '?consistency=all');
    await Promise.all([a.stop(), b.stop()]);
    restoreDiskSnapshot(c);
    await c.start();
    c.config.log_level = 'debug';
    writeFileSync(c.file, JSON.stringify(c.config));
    c.child.kill('SIGHUP');
    await eventually('it has reloaded', () => c.log.split('no quorum: serving').length > 2);
    const started = a.launch();
    await c.reports('this node rejects all requests until it catches up');
    await Promise.all([started, b.start()]);
    await c.serves('missed');
    assert.doesNotMatch(c.log, /this node was removed/);
}));

test('a node that was removed while it was down stays removed', () => withFleet(async (fleet) => {
    const [a, , c] = await fleet.cluster('abc');
    await c.stop();
    await a.cluster('remove c');
    await c.start();
    await c.reports('this node was removed from the cluster');
    assert.equal((await status(c)).state, 'removed');
}));

test('a removed founder without join remembers its removal', () => withFleet(async (fleet) => {
    const [a, b, c] = await fleet.cluster('abc');
    await b.cluster('remove a');
    await a.reports('this node was removed from the cluster');
    await Promise.all([a, b, c].map((node) => node.stop()));
    await a.joins().start();
    assert.deepEqual([(await status(a)).state, (await a.admin('GET', '/readyz')).status], ['removed', 503]);
    assert.ok(!existsSync(join(a.config.storage.dir, 'cluster/ca.key')));
}));
