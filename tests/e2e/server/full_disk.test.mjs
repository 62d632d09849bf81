// A full disk: revocations still commit, and a cluster node that misses one serves nothing.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import test from 'node:test';
import { TIMEOUT_MS, settled, status, withServers } from '../lib/cluster.mjs';
import { SERVER, until, withGateway } from '../lib/gateway.mjs';
import { fillDisk, freeDisk, onSmallDisk } from '../lib/small_disk.mjs';
import { folderOf } from '../lib/store_folder.mjs';
import { Teams, teamsConfig } from '../lib/teams.mjs';

const MIB = 1 << 20;
const ballast = (bytes) => ({ data: randomBytes(bytes / 2).toString('hex') });
const metric = async (teams, name) => Number(new RegExp(`^${name} (\\d+)$`, 'm').exec((await teams.call('root', 'GET', '/metrics')).text)[1]);
const findings = async (teams, check) => (await teams.ok('root', 'GET', 'doctor')).data.filter((finding) => finding.check === check);
const statusWith = async (gateway, { key }) => (await gateway.proxy('/guarded', { headers: { 'X-Api-Key': key } })).status;
const revoke = (teams, { id }) => teams.ok('root', 'DELETE', `document/default/callers/${id}`);

// Adds a guarded route, and returns that many keys for it.
async function setUp(teams, count) {
    await teams.ok('root', 'PUT', 'collection', { name: 'callers', visibility: 'private' });
    await teams.ok('root', 'PUT', 'collection', { name: 'ballast' });
    await teams.ok('root', 'PUT', 'module', { name: 'ok', payloadRaw: 'export const requestHandler = () => new Response("ok");' });
    await teams.ok('root', 'PUT', 'route', { name: 'guarded', paths: ['/guarded'], methods: ['GET'], modules: ['ok'], policies: { auth: { credentials: 'callers', key: {}, basic: {} } } });
    const keys = [];
    while (keys.length < count) keys.push((await teams.ok('root', 'POST', 'credential', { collection: 'callers', caller: `c${keys.length}` })).data);
    return keys;
}

// Writes documents, ever smaller ones, until even the smallest is rejected. Returns that response.
async function writeUntilRejected(teams, idOf) {
    let response;
    for (const bytes of [100000, 2000]) {
        for (let i = 0; (response = await teams.call('root', 'PUT', 'document', { collection: 'ballast', id: idOf(), ...ballast(bytes) })).status < 300; i++)
            assert.ok(i < 2000, 'the writes are never rejected');
    }
    assert.equal(response.status, 507, response.text);
    return response;
}
const createUntilRejected = (teams, beforeEach) => writeUntilRejected(teams, () => {
    beforeEach?.();
    return randomBytes(8).toString('hex');
});

test('with a full disk, tokens and keys can be revoked, and the operator is told', () => withGateway(teamsConfig(), async (gateway) => {
    const teams = await new Teams(gateway).addTokens({ deleted: { '*': 'viewer' }, demoted: { '*': 'editor' } });
    const keys = await setUp(teams, 200);
    const setPassword = (password) => teams.ok('root', 'POST', 'credential', { collection: 'callers', user: 'ada', password });
    await setPassword('the leaked password');
    await teams.ok('root', 'PUT', 'document', { collection: 'ballast', id: 'updated', data: '' });
    assert.deepEqual([await metric(teams, 'dgate_storage_full'), await metric(teams, 'dgate_storage_reserve_bytes')], [0, 8 * MIB]);
    assert.deepEqual(await findings(teams, 'disk_full'), []);

    fillDisk(gateway);
    assert.deepEqual([await metric(teams, 'dgate_storage_full'), await metric(teams, 'dgate_storage_free_bytes')], [1, 0]);
    assert.equal((await findings(teams, 'disk_full'))[0].severity, 'error');
    assert.match((await createUntilRejected(teams)).json.error, /the disk of storage.dir is full.*only deletes and updates work/);

    // The reserve outlasts the processes. Without the view, the upgrade's check uses the reader table on the disk.
    rmSync(folderOf(gateway), { recursive: true, force: true });
    const from = gateway.log.length;
    gateway.child.kill('SIGUSR2');
    await gateway.logged(/upgraded/, from);
    await teams.ok('root', 'PUT', 'token', { name: 'demoted', roles: { '*': 'viewer' } });
    await teams.forbidden('demoted', 'DELETE', 'route/default/guarded');
    await setPassword('the new password');
    assert.equal((await gateway.proxy('/guarded', { headers: { Authorization: `Basic ${btoa('ada:the leaked password')}` } })).status, 401);

    // Updates that go on for ever leave enough for deletes.
    assert.match((await writeUntilRejected(teams, () => 'updated')).json.error, /only deletes work/);
    await teams.ok('root', 'DELETE', 'token/deleted');
    assert.equal((await teams.call('deleted', 'GET', 'whoami')).status, 401);
    for (const key of keys) {
        assert.equal(await statusWith(gateway, key), 200);
        await revoke(teams, key);
        assert.equal(await statusWith(gateway, key), 401);
    }
    assert.ok(await metric(teams, 'dgate_storage_reserve_bytes') < 5 * MIB);

    freeDisk(gateway);
    await teams.ok('root', 'PUT', 'collection', { name: 'after' });
    assert.deepEqual([await metric(teams, 'dgate_storage_full'), await metric(teams, 'dgate_storage_reserve_bytes')], [0, 8 * MIB]);
    assert.deepEqual(await findings(teams, 'disk_full'), []);
}, onSmallDisk(40)));

test('the writes of modules do not use the reserve', () => withGateway(teamsConfig(), async (gateway) => {
    const teams = new Teams(gateway);
    await teams.ok('root', 'PUT', 'collection', { name: 'ballast' });
    await teams.ok('root', 'PUT', 'module', { name: 'write', payloadRaw: `import storage from "dgate/storage";
        import { addDocument } from "dgate/state";
        const fill = async (write) => { try { for (let i = 0; ; i++) await write(i, "x".repeat(30000 + i)); } catch (error) { return error.message; } };
        export const requestHandler = async () => Response.json([
            await fill((i, data) => addDocument({ collection: "ballast", id: "one", data })),
            await fill((i, data) => storage.put("k" + i, data)),
        ]);` });
    await teams.ok('root', 'PUT', 'route', { name: 'write', paths: ['/write'], methods: ['GET'], modules: ['write'] });
    fillDisk(gateway);
    const { json } = await gateway.proxy('/write');
    assert.deepEqual(json.map((message) => /storage.dir is full/.test(message) || message), [true, true]);
    assert.equal(await metric(teams, 'dgate_storage_reserve_bytes'), 8 * MIB);
}, onSmallDisk(40)));

test('quota counts are stored on a full disk', () => withGateway(teamsConfig(), async (gateway) => {
    const teams = new Teams(gateway);
    const [key, ...others] = await setUp(teams, 30);
    await teams.ok('root', 'PATCH', 'route/default/guarded', { policies: { quota: [{ name: 'calls', limit: 20 }] } });
    fillDisk(gateway);
    await createUntilRejected(teams);
    for (const other of others) await revoke(teams, other);
    for (let i = 0; i < 20; i++) assert.equal(await statusWith(gateway, key), 200);
    const file = `/proc/${gateway.supervisorPid}/root${gateway.config.storage.dir}/data.mdb`;
    await until('the count is in the store', () => readFileSync(file, 'latin1').includes('"limit":20,"month"'));
}, onSmallDisk(40)));

test('a node with a full disk applies revocations, and serves nothing once it cannot', () => withServers(async (servers) => {
    const config = { workers: 1, admin: { health_port: 0 }, proxy: { health_path: '/ready' } };
    const a = await servers.node('a', undefined, config);
    const b = await servers.node('b', a, config);
    const full = await servers.node('c', a, config, onSmallDisk(300));
    await settled([a, b, full]);
    const [viaA, viaFull] = [a, full].map((node) => new Teams(node, { root: {} }));
    const [first, second, missed, kept] = await setUp(viaA, 4);
    await until('the key works', async () => await statusWith(full, kept) === 200);

    // etcd gives back its preallocated log when it fails.
    await createUntilRejected(viaFull, () => fillDisk(full));
    await revoke(viaA, first);
    await revoke(viaFull, second);
    for (const node of [a, full]) await until('both are revoked', async () => await statusWith(node, first) === 401 && await statusWith(node, second) === 401);
    await until('doctor names the node', async () => {
        fillDisk(full);
        return (await findings(viaA, 'disk_full')).map(({ name }) => name).join() === 'c';
    });
    assert.equal((await full.admin('GET', '/readyz')).status, 200);

    // The other nodes have space, and their writes use up the reserve.
    await until('it stops replicating', async () => {
        fillDisk(full);
        await a.put('document', { collection: 'ballast', id: randomBytes(8).toString('hex'), ...ballast(400000) });
        return full.log.includes('this node has stopped replicating') && full.log.includes('etcd ended');
    }, TIMEOUT_MS);
    await revoke(viaA, missed);
    await until('it rejects requests', async () => await statusWith(full, missed) === 503, TIMEOUT_MS);
    assert.equal((await full.proxy('/guarded')).json.code, 'state_unavailable');
    assert.deepEqual([(await full.admin('GET', '/readyz')).status, (await full.proxy('/ready')).status], [503, 503]);
    assert.match(spawnSync(SERVER, ['--ready', '-c', full.file], { encoding: 'utf8' }).stderr, /cannot apply its cluster's changes/);
    assert.equal((await full.admin('GET', '/api/v1/export')).json.code, 'node_unavailable');
    assert.match((await status(full)).problem, /No space left/);
    assert.equal(await metric(viaFull, 'dgate_cluster_stalled'), 1);
    assert.equal(await statusWith(a, kept), 200);

    // A new control process knows of the stall, also if no other node can tell it.
    const rejectsAfter = async (action) => {
        const from = full.log.length;
        action();
        await until('a new control process has started', async () => {
            const found = await statusWith(full, missed);
            if (found !== 503) throw Object.assign(new Error(`the revoked key gets ${found}`), { fatal: true });
            return /it was stalled/.test(full.log.slice(from));
        }, TIMEOUT_MS, 100);
        return from;
    };
    await rejectsAfter(() => process.kill(full.children('control')[0].pid, 'SIGKILL'));
    await Promise.all([a.stop(), b.stop()]);
    const from = await rejectsAfter(() => full.child.kill('SIGUSR2'));
    await until('it is upgraded', () => /upgraded/.test(full.log.slice(from)), TIMEOUT_MS);
    assert.deepEqual([await statusWith(full, missed), await metric(viaFull, 'dgate_cluster_stalled')], [503, 1]);
    await Promise.all([servers.restart(a), servers.restart(b)]);

    freeDisk(full);
    await until('it serves again', async () => {
        const found = await statusWith(full, missed);
        if (found === 200) throw Object.assign(new Error('the revoked key works'), { fatal: true });
        return found === 401;
    }, TIMEOUT_MS);
    assert.deepEqual([await statusWith(full, kept), (await full.admin('GET', '/readyz')).status, await metric(viaFull, 'dgate_cluster_stalled')], [200, 200, 0]);
    assert.ok(!existsSync(`/proc/${full.supervisorPid}/root${full.config.storage.dir}/stalled`));
}));

test('nodes that all fail at the same change keep serving', () => withServers(async (servers) => {
    const config = { limits: { store_map_mb: 16 } };
    const a = await servers.node('a', undefined, config);
    const nodes = [a, await servers.node('b', a, config)];
    await settled(nodes);
    const [key] = await setUp(new Teams(a, { root: {} }), 1);
    await until('the stores are full', async () => {
        await a.admin('PUT', '/api/v1/document', { collection: 'ballast', id: randomBytes(8).toString('hex'), ...ballast(400000) });
        return nodes.every((node) => node.log.includes('this node has stopped replicating'));
    }, TIMEOUT_MS);
    // Free pages differ, so one node may get further. Then only that one is current.
    const positions = await Promise.all(nodes.map(async (node) => (await status(node)).last_applied_log));
    const current = nodes.filter((_, i) => positions[i] === Math.max(...positions));
    for (const node of current) {
        await until('it knows that all nodes fail', async () => (await status(node)).members.every((member) => member.problem), TIMEOUT_MS);
        await until('it serves', async () => await statusWith(node, key) === 200);
    }
    const end = Date.now() + 6000; // longer than a stall takes to begin
    while (Date.now() < end) for (const node of current) assert.equal(await statusWith(node, key), 200);
}));
