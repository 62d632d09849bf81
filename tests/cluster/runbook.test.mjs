// The slower entries of the cluster runbook work as written. tests/e2e/cluster has the others.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { status } from '../e2e/lib/cluster.mjs';
import { allVote, eventually, withFleet } from '../e2e/lib/fleet.mjs';
import { changeHost, restoreDiskSnapshot, takeDiskSnapshot, wipeClusterDirectory, wipeEtcdData } from '../e2e/lib/operator_actions.mjs';

const stop = (nodes) => Promise.all(nodes.map((node) => node.stop()));
const start = (nodes) => Promise.all(nodes.map((node) => node.start()));

describe('cluster runbook', { concurrency: 2 }, () => {
    it('one of two nodes has lost its etcd data, and then both have', () => withFleet(async (fleet) => {
        const nodes = await fleet.cluster('ab');
        const [a, b] = nodes;
        await b.stop();
        wipeEtcdData(b);
        const started = b.start();
        await b.reports('this node has lost its etcd data');
        await a.reports('quorum lost');
        await a.cluster('recover a');
        await started;
        await allVote(nodes);
        await b.route('second');
        await a.serves('second');

        await stop(nodes);
        nodes.forEach(wipeClusterDirectory);
        await a.joins().start();
        await b.start();
        await allVote(nodes);
        assert.ok(await b.has('second'));
    }));

    it('all nodes have moved, and one is lost', () => withFleet(async (fleet) => {
        const nodes = await fleet.cluster('abc');
        const [a, b] = nodes;
        const w = await (await fleet.define('w', { non_voting: true })).joins(a, b).start();
        await w.stop();
        changeHost(w, '127.0.0.29');
        await (await w.start()).route('moved');
        await stop(nodes);
        [a, b].forEach((node, i) => changeHost(node, `127.0.0.${20 + i}`));
        await start([a, b]);
        assert.equal((await status(a)).can_write, false);
        await a.cluster('recover a');
        await allVote([a, b]);
        await w.route('found'); // it knew only the old addresses
        await b.serves('found');
    }));

    it('two of three nodes have moved', () => withFleet(async (fleet) => {
        const nodes = await fleet.cluster('abc');
        const moving = nodes.slice(0, 2);
        await stop(moving);
        moving.forEach((node, i) => changeHost(node, `127.0.0.${20 + i}`));
        await start(moving);
        await allVote(nodes);
        for (const node of nodes) assert.doesNotMatch(node.log, /recover(ing|ed)/);
    }));

    it('a quorum of nodes was restored', () => withFleet(async (fleet) => {
        const [a] = await fleet.cluster('a');
        const w = await (await fleet.define('w', { non_voting: true })).joins(a).start();
        await a.stop();
        takeDiskSnapshot(a);
        await (await a.start()).route('later');
        await w.serves('later');
        await a.stop();
        restoreDiskSnapshot(a);
        await a.start();
        await w.reports('this node is ahead of the cluster log');
        await w.cluster('recover w');
        await a.serves('later');
    }));

    it('a node is gone for good', () => withFleet(async (fleet) => {
        const [a, b, c] = await fleet.cluster('abc');
        await c.killAll();
        await eventually('c is down', async () => /^c .* down$/m.test(await a.cluster('status -o table')));
        await a.cluster('remove c');
        await allVote([a, b, await (await fleet.define('d')).joins(a, b).start()]);
    }));
});
