// Nodes whose log is wiped, restored or recovered from a survivor, and what the status says about nodes.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Clock } from '../lib/clock.mjs';
import { status } from '../lib/cluster.mjs';
import { assertError, coded } from '../lib/errors.mjs';
import { allVote, eventually, withFleet } from '../lib/fleet.mjs';
import { freePort, request, SERVER, temporaryDirectory, withGateway } from '../lib/gateway.mjs';
import { cloneDisk, restoreDiskSnapshot, takeDiskSnapshot, wipeClusterDirectory, wipeDisk } from '../lib/operator_actions.mjs';

const AHEAD = 'this node is ahead of the cluster log';
const OUTNUMBERED = 'half or more of the nodes are ahead of the cluster log';

// Runs fn with an external etcd. etcd.alter(action) applies an operator action while it is stopped.
async function withEtcd(fn) {
    const home = temporaryDirectory();
    const [url, peer] = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
    const disk = { config: { storage: { dir: join(home, 'etcd') } } };
    let child;
    const start = () => {
        child = spawn(process.env.DGATE_ETCD ?? 'etcd', ['--data-dir', disk.config.storage.dir, '--listen-client-urls', url, '--advertise-client-urls', url,
            '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, '--initial-cluster', `default=${peer}`,
            '--heartbeat-interval', '20', '--election-timeout', '200'], { stdio: 'ignore' });
        return eventually('etcd is healthy', async () => (await request(`${url}/health`)).status === 200);
    };
    const stop = () => child.kill('SIGKILL') && once(child, 'exit');
    try {
        await start();
        await withFleet((fleet) => fn(fleet, { url, alter: async (action) => { await stop(); action(disk); await start(); } }));
    } finally {
        await stop();
        rmSync(home, { recursive: true, force: true });
    }
}

const backupsOf = (node) => readdirSync(node.config.storage.dir).filter((name) => name.startsWith('discarded-')).map((name) => join(node.config.storage.dir, name));

async function assertAhead(node, route) {
    await node.reports(AHEAD);
    const ready = await node.admin('GET', '/readyz');
    assert.deepEqual([ready.status, ready.json.can_write], [200, false]);
    assert.equal(await node.metric('dgate_cluster_writable'), 0);
    assert.equal((await node.tryRoute('rejected')).status, 503);
    assert.ok(await node.has(route));
}

const assertBackupServes = (dir, route) => withGateway({ workers: 1, storage: { dir } }, async (copy) => assert.equal((await copy.proxy(`/${route}`)).text, route));

describe('cluster history', { concurrency: true }, () => {
    it('an external etcd is wiped while the nodes run', () => withEtcd(async (fleet, etcd) => {
        const [a, b, fresh] = [await fleet.define('a', { endpoints: etcd.url }), await fleet.define('b', { endpoints: etcd.url }), await fleet.define('c', { endpoints: etcd.url })];
        await Promise.all([a.start(), b.start()]);
        await a.route('first');
        await b.serves('first');
        assert.match(await a.cluster('recover a', 1), /needs no recovery/);
        await etcd.alter(wipeDisk);
        for (const node of [a, b]) await assertAhead(node, 'first');

        await eventually('etcd knows that a is ahead', async () => (await status(b)).members.some((m) => m.id === 'a' && m.diverged));
        const started = fresh.start(); // it must not create an empty gateway
        await fresh.reports('the cluster log was wiped, but other nodes have its state');
        assert.match(await a.cluster('recover b', 1), /this node is "a"/);
        assert.match(await a.cluster('recover a'), /continues with the state of a/);
        await started;
        await b.route('after');
        for (const node of [a, fresh]) await Promise.all([node.serves('first'), node.serves('after')]);
        assert.deepEqual(backupsOf(a), []);
        await a.cluster('compare');
    }));

    it('an external etcd is restored, and its log outgrows a stopped node', () => withEtcd(async (fleet, etcd) => {
        const [a, b] = [await fleet.define('a', { endpoints: etcd.url }), await fleet.define('b', { endpoints: etcd.url })];
        await Promise.all([a.start(), b.start()]);
        await a.route('first');
        await b.stop();
        await etcd.alter(takeDiskSnapshot);
        await a.route('lost');
        await a.stop();
        await etcd.alter(restoreDiskSnapshot);
        await b.start();
        for (let i = 0; i < 10; i++) await b.route(`new${i}`);
        await a.start();
        await assertAhead(a, 'lost');
        assert.ok(!await a.has('new9'));
        await b.reports(OUTNUMBERED);
        assert.deepEqual([(await b.tryRoute('doomed')).status, (await status(b)).can_write, await b.metric('dgate_cluster_writable')], [503, false, 0]);
        const third = await (await fleet.define('c', { endpoints: etcd.url })).start();
        await b.route('unharmed'); // they are the majority now
        await third.stop();

        await eventually('b knows', async () => (await status(b)).members.some((m) => m.diverged));
        await etcd.alter(takeDiskSnapshot);
        await eventually('a has a quorum', async () => (await status(a)).members.every((m) => m.alive));
        await a.cluster('recover a');
        await b.serves('lost');
        assert.ok(!await b.has('new9'));
        await b.reports('this node has changes that the cluster lacks');
        await assertBackupServes(backupsOf(b)[0], 'new9');

        await b.route('recovered');
        await a.serves('recovered');
        a.log = '';
        const current = { config: { storage: { dir: join(a.dir, 'etcd') } } };
        await etcd.alter((disk) => {
            cloneDisk(disk, current);
            restoreDiskSnapshot(disk); // from before the recovery, which therefore allows no discarding
        });
        await assertAhead(a, 'recovered');
        await etcd.alter((disk) => cloneDisk(current, disk));
        await a.route('resumed');
    }));

    it('an outnumbered node can be chosen, and old backups are pruned', () => withEtcd(async (fleet, etcd) => {
        const [a, b] = [await fleet.define('a', { endpoints: etcd.url }), await fleet.define('b', { endpoints: etcd.url })];
        const backup = (name, days) => {
            const dir = join(a.config.storage.dir, `discarded-${name}`);
            const time = Date.now() / 1000 - days * 86400;
            mkdirSync(dir, { recursive: true });
            writeFileSync(join(dir, 'data.mdb'), '');
            utimesSync(dir, time, time);
            return dir;
        };
        const [renamed, oldest, ...recent] = [backup('mine', 99), ...[3, 2, 1].map((days) => backup(`${days}-${'0'.repeat(16)}`, days))];
        await (await a.start()).route('first');
        await etcd.alter(takeDiskSnapshot);
        await a.route('lost');
        await etcd.alter(restoreDiskSnapshot);
        await a.reports(AHEAD);
        await (await b.start()).reports(OUTNUMBERED);
        await b.cluster('recover b');
        await a.route('after');
        assert.ok(!await a.has('lost'));
        assert.deepEqual([[renamed, oldest, ...recent].map(existsSync), backupsOf(a).length], [[true, false, true, true], 4]);

        await a.stop();
        const expired = backup(`2-${'0'.repeat(16)}`, 31);
        await a.start();
        assert.deepEqual([existsSync(expired), backupsOf(a).length], [false, 3]);
    }));

    it('a survivor was behind a non-voting node and a lost member', () => withFleet(async (fleet) => {
        const [a, b, c] = await fleet.cluster('abc');
        const w = await (await fleet.define('w', { non_voting: true })).joins(a, c).start();
        await c.stop();
        await a.route('missed');
        await w.serves('missed');
        await Promise.all([a.killAll(), b.killAll()]);
        await eventually('w knows of no live node but itself', async () => await w.metric('dgate_cluster_nodes') === 1);
        const started = c.start();
        await eventually('c responds', () => status(c));
        const caOf = (node) => readFileSync(join(node.config.storage.dir, 'cluster/ca.pem'), 'utf8');
        assert.match(await c.cluster('recover c'), /c is now the only member[^]*cluster.token/);
        await eventually('the lost nodes are not trusted', () => !caOf(c).includes(caOf(a)));
        await started;
        await c.route('new');
        await w.serves('new');
        assert.ok(!await w.has('missed'));
        assert.deepEqual([backupsOf(w).length, backupsOf(c).length], [1, 0]);

        await b.start(); // with its etcd data
        await eventually('b is unready', async () => (await b.admin('GET', '/readyz')).status === 503);
        assert.equal(await b.metric('dgate_cluster_writable'), 0);
        await b.stop();

        wipeClusterDirectory(a);
        await a.start();
        await allVote([a, c]);
        assert.deepEqual([await a.has('new'), await a.has('missed'), backupsOf(a).length], [true, false, 1]);
    }));

    it('a node that cannot save its backup keeps its state and turns unready', () => withEtcd(async (fleet, etcd) => {
        const [a, b] = [await fleet.define('a', { endpoints: etcd.url }), await fleet.define('b', { endpoints: etcd.url })];
        await Promise.all([a.start(), b.start()]);
        await b.stop();
        await a.route('only-a');
        await a.stop();
        takeDiskSnapshot(a);
        await etcd.alter(wipeDisk);
        await (await b.start()).reports(AHEAD);
        await b.cluster('recover b');
        await (await a.start()).stop();
        const [backup] = backupsOf(a);
        restoreDiskSnapshot(a);
        writeFileSync(backup, ''); // occupies the name
        const launched = a.launch();
        await a.reports('cannot back up this node\'s state');
        assert.equal((await a.admin('GET', '/readyz')).status, 503);
        assert.equal((await a.admin('GET', '/api/v1/route/default/only-a')).status, 200);
        rmSync(backup);
        await launched;
        await a.route('resumed');
        await assertBackupServes(backup, 'only-a');
    }));

    it('the status names clock skew, a duplicate name and a node that has just died', () => withEtcd(async (fleet, etcd) => {
        const clock = new Clock();
        try {
            const a = await (await fleet.define('a', { endpoints: etcd.url })).start();
            clock.advance(-600);
            const b = await (await fleet.define('b', { endpoints: etcd.url }, { env: clock.env })).start();
            await a.reports('clock skew at node');
            assert.match(await a.cluster('status -o table'), /b: its clock is 60\d s behind that of a/);
            assert.ok(Math.abs(await a.metric('dgate_cluster_clock_skew_seconds') - 600) < 3);
            await Promise.all([a.cluster('compare'), b.cluster('compare')]);
            assert.equal((await b.admin('GET', '/api/v1/stats?nodes=all')).json.warnings, undefined);
            clock.advance(600);
            await eventually('the skew is gone', async () => await a.metric('dgate_cluster_clock_skew_seconds') < 3);

            const twin = await (await fleet.define('a', { endpoints: etcd.url })).start();
            await twin.reports('another live node has this node_id');
            assert.equal((await twin.admin('GET', '/readyz')).status, 503);
            await eventually('--ready fails too', () => /not part of its cluster/.test(spawnSync(SERVER, ['--ready', '-c', twin.file], { encoding: 'utf8' }).stderr));
            assert.equal((await twin.tryRoute('twin')).status, 503);
            assert.equal((await a.admin('GET', '/readyz')).json.can_write, true);
            await twin.stop();

            const aliveIn = async (path) => {
                const { data } = (await a.admin('GET', `/api/v1/cluster/${path}`)).json;
                return (data.members ?? data).find((m) => m.id === 'b')?.alive;
            };
            await eventually('b is up', () => aliveIn('status'));
            await b.killAll();
            assert.ok(!(await Promise.all(['status', 'members', 'status?nodes=all'].map(aliveIn))).includes(true));
            assert.doesNotMatch(await a.cluster('status -o table'), /^b .* up$|unknown query/m);
            assertError(await a.admin('GET', '/api/v1/cluster/status?nodes=some'), coded('invalid_parameter'));
        } finally {
            clock.remove();
        }
    }));
});
