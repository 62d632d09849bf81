// Nodes that are started together, wiped, cloned, restored and moved. The tests mostly wait for etcd, so they run side by side.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { status } from '../lib/cluster.mjs';
import { assertError, coded } from '../lib/errors.mjs';
import { allVote, eventually, withFleet } from '../lib/fleet.mjs';
import { freePort, request, SERVER } from '../lib/gateway.mjs';
import { changeHost, cloneDisk, restoreDiskSnapshot, takeDiskSnapshot, wipeClusterDirectory, wipeEtcdData } from '../lib/operator_actions.mjs';

function check(node) {
    writeFileSync(node.file, JSON.stringify(node.config));
    return spawnSync(SERVER, ['--check', '-c', node.file], { encoding: 'utf8' });
}

async function assertRefused(node, symptom) {
    await node.launch();
    assert.equal(node.exit?.code, 1);
    await node.reports(symptom);
}

describe('node identity', { concurrency: true }, () => {
    it('one file with bootstrap forms one cluster, which survives new addresses for all', () => withFleet(async (fleet) => {
        const healthPort = await freePort();
        const a = await fleet.define('a', { bootstrap: true });
        const b = await fleet.define('b', { bootstrap: true }, { admin: { health_port: healthPort } });
        const c = await fleet.define('c', { bootstrap: true });
        const nodes = [a, b, c];
        for (const node of nodes) node.joins(...nodes);
        const started = [c.start(), b.start()];
        await Promise.all([b, c].map((node) => node.reports('to bootstrap the cluster, because it precedes this node')));
        for (const base of [b.adminUrl, `http://127.0.0.1:${healthPort}`]) {
            assert.equal((await request(`${base}/healthz`)).status, 200);
            assert.equal((await request(`${base}/readyz`)).status, 503);
        }
        assertError(await b.tryRoute('early'), coded('node_unavailable'));
        const forged = await b.admin('POST', '/api/v1/cluster/join', { survey: 'x', proof: 'y' });
        assert.equal(forged.status, 403);
        await Promise.all([...started, a.start()]);
        await allVote(nodes);
        assert.deepEqual(nodes.map((node) => node.log.includes('bootstrapping the cluster')), [true, false, false]);

        await a.stop();
        await b.route('missed'); // by a, so a must not be the one that the cluster continues from
        await Promise.all([b.stop(), c.stop()]);
        nodes.forEach((node, i) => changeHost(node, `127.0.0.${20 + i}`));
        const moved = [a.start(), b.start()];
        await a.reports('no quorum since cluster.host or cluster.peer_port changed');
        await Promise.all([...moved, c.start()]);
        await allVote(nodes);
        await a.serves('missed');
        await a.route('moved');
        await c.serves('moved');
    }));

    it('the first node with an empty disk waits for a majority of the others', () => withFleet(async (fleet) => {
        const nodes = [];
        for (const name of 'abc') nodes.push(await fleet.define(name, { bootstrap: true }));
        const [a, b] = nodes.map((node) => node.joins(...nodes));
        const launched = [b.launch()];
        await b.reports('because it precedes this node');
        launched.push(a.launch());
        await a.reports('waiting for a majority of the others in cluster.join');
        assertError(await a.tryRoute('doomed'), coded('node_unavailable'));
        await a.stop();
        await a.joins().start();
        await Promise.all(launched);
        await allVote([a, b]);
    }));

    it('a clone is refused, and a restored or moved node keeps its place', () => withFleet(async (fleet) => {
        const nodes = await fleet.cluster('abc');
        const [a, b, c] = nodes;
        await c.stop();
        takeDiskSnapshot(c);
        const clone = (await fleet.define('d')).joins(a);
        cloneDisk(c, clone);
        assert.match(check(clone).stderr, /have both changed/);
        await assertRefused(clone, 'node_id and cluster.host have both changed'); // even while its original is down

        changeHost(c, '127.0.0.30');
        await c.start();
        await allVote(nodes);
        clone.config.node_id = 'c';
        await assertRefused(clone, 'is a copy of node');
        await b.route('later', '?consistency=all');

        await c.stop();
        restoreDiskSnapshot(c);
        await c.start();
        await allVote(nodes); // its etcd panics, unless a new leader has forgotten what it had acknowledged
        await c.serves('later');
        assert.doesNotMatch(c.log, /etcd ended/);
        await eventually('the old data is removed', () => !existsSync(join(c.config.storage.dir, 'cluster/data.old')));

        wipeClusterDirectory(clone);
        clone.config.node_id = 'd';
        await clone.start();
        await allVote([...nodes, clone]);
    }));

    it('a founder without etcd data waits for the others', () => withFleet(async (fleet) => {
        const nodes = await fleet.cluster('abc');
        const [a, b, c] = nodes;
        await Promise.all(nodes.map((node) => node.stop()));
        wipeEtcdData(a);
        a.joins(); // its stored member list suffices
        const started = a.start();
        await a.reports('this node has lost its etcd data');
        assert.equal((await status(a)).can_write, false);
        assert.match(await a.cluster('recover a', 1), /use another member/);
        await Promise.all([started, b.start(), c.start()]);
        await allVote(nodes);
        await a.route('back');
        await c.serves('back');

        await Promise.all(nodes.map((node) => node.stop()));
        wipeClusterDirectory(a);
        a.joins(...nodes).config.cluster.bootstrap = true; // now only its store shows that it was a member
        const waiting = a.launch();
        await a.reports('this node was a member of a cluster');
        await a.logged('cannot join yet');
        await a.stop();
        await waiting;
        assert.doesNotMatch(a.log, /bootstrapping/);

        await a.joins().start();
        await allVote([a]);
        assert.ok(await a.has('back'));
        await a.stop();
        changeHost(a, '127.0.0.40');
        await a.start();
        await allVote([a]);
        await a.route('alone');

        await a.stop();
        const wal = join(a.config.storage.dir, 'cluster/data/member/wal');
        writeFileSync(join(wal, readdirSync(wal).find((name) => name.endsWith('.wal'))), 'damage', { flag: 'r+' });
        await a.start();
        await a.reports('is damaged or was restored from an older snapshot');
        await a.route('repaired');
        assert.ok(await a.has('alone'));
    }));

    it('a joiner that died blocks nobody', () => withFleet(async (fleet) => {
        const [a] = await fleet.cluster('a');
        const broken = join(a.dir, 'broken-etcd');
        writeFileSync(broken, `#!/bin/sh\n[ "$1" = --version ] && exec ${spawnSync('sh', ['-c', `command -v ${process.env.DGATE_ETCD ?? 'etcd'}`], { encoding: 'utf8' }).stdout.trim()} --version\nexit 1\n`, { mode: 0o755 });
        const b = (await fleet.define('b', { etcd: broken })).joins(a);
        const launched = b.launch();
        await eventually('b is a learner', async () => (await status(a)).members.some((m) => m.learner));
        await b.killAll();
        await launched;
        const c = await (await fleet.define('c')).joins(a).start();
        await a.reports('failed while it joined');
        await allVote([a, c]);
    }));

    it('--check rejects what the start rejects', () => withFleet(async (fleet) => {
        const missing = join(process.cwd(), 'missing');
        for (const [cluster, config, why] of [
            [{}, { storage: { type: 'memory' } }, /requires storage.type file/],
            [{ etcd: missing }, {}, /missing/],
            [{ non_voting: true }, {}, /must name another server/],
            [{ endpoints: 'ftp://127.0.0.1:1' }, {}, /not a valid etcd URL/],
            [{ endpoints: `https://127.0.0.1:${await freePort()}`, ca_file: missing }, {}, /missing/],
        ]) {
            const node = await fleet.define('a', cluster, config);
            const checked = check(node);
            assert.equal(checked.status, 1);
            assert.match(checked.stderr, why);
            await node.launch();
            assert.equal(node.exit?.code, 1);
            assert.match(node.log, why);
        }
        const port = await freePort();
        for (const [config, why] of [
            [{ proxy: { port }, admin: { port } }, /proxy and admin both listen/],
            [{ proxy: { host: 'fe80::1' } }, /proxy: .*fe80::1/],
            [{ storage: { dir: SERVER } }, /is not a directory/],
        ]) {
            const checked = check(await fleet.define('a', { enabled: false }, config));
            assert.equal(checked.status, 1);
            assert.match(checked.stderr, why);
        }
        const good = await fleet.define('a');
        assert.equal(check(good).status, 0);
        assert.ok(!existsSync(good.config.storage.dir));
    }));
});
