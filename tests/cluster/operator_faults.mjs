// Power cuts, and what operators do to machines. The faults are called like those of faults.mjs. Their third argument
// has the clients, a spare node, all encryption keys so far, and random().
import assert from 'node:assert/strict';
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newKey, reloadKeys, usesKey } from '../e2e/lib/encryption.mjs';
import { changeHost, cloneDisk, restoreDiskSnapshot, takeDiskSnapshot, wipeClusterDirectory, wipeDisk, wipeEtcdData } from '../e2e/lib/operator_actions.mjs';
import { assertCurrent, assertExcluded, assertReadOnly, changeSecret, reports, symptomOf } from './claims.mjs';
import { all, majority, minority, order, whileDown } from './faults.mjs';
import { allHealthy, eventually } from './nodes.mjs';

const REMOVED = 'this node was removed from the cluster';
const KEYS_MAX = 16; // of a key file
const hasSnapshot = (node) => existsSync(`${node.config.storage.dir}.snapshot`);
const clusterFilesOf = (node) => readdirSync(join(node.config.storage.dir, 'cluster'));
const backupsOf = (node) => readdirSync(node.config.storage.dir).filter((name) => name.startsWith('discarded-'));

async function powerOff(nodes) {
    await all(nodes, (node) => node.killAll());
    for (const node of nodes) node.host.disk.powerOff();
    await all(nodes, (node) => node.host.disk.powerOn());
}

// The power fails while every node has a write in flight.
const powerCut = (nodes, victims, hold, { clients }) => whileDown(victims, async () => {
    const off = hold().then(() => powerOff(victims));
    clients.press(nodes, off);
    await off;
    const others = nodes.filter((node) => !victims.includes(node));
    if (others.length > victims.length) await changeSecret(others[0]);
    else await all(others, assertReadOnly);
    await all(victims, (node) => node.start().then(assertCurrent));
});

// Applies the action to a node while it is off. The others must accept changes meanwhile.
const whileOff = ([node, other], action) => whileDown([node], async () => {
    await powerOff([node]);
    await changeSecret(other);
    action(node);
    node.host.disk.sync();
    await assertCurrent(await node.start());
});

// The node heals itself, or names a symptom. It then gets the runbook's cure.
const restore = (nodes, { keys }) => whileDown([nodes[0]], async () => {
    const [node, other] = nodes;
    const cures = {
        [REMOVED]: wipeClusterDirectory,
        'from another cluster': wipeClusterDirectory,
        'skips a minor version': wipeClusterDirectory,
        'the store is encrypted with the key': () => (node.keys = keys.filter((key, i) => i < KEYS_MAX - 1 || node.log.includes(key.id))),
    };
    await node.killAll();
    await changeSecret(other);
    restoreDiskSnapshot(node);
    for (;;) {
        node.host.disk.sync();
        const launched = node.launch();
        const symptom = await eventually(`${node.name} heals or says why not`, () => symptomOf(node, Object.keys(cures)) ?? node.isHealthy(nodes.length));
        if (symptom === true) return;
        console.log(`    ${node.name}: ${symptom}`);
        await assertExcluded(node);
        await node.stop();
        await launched;
        cures[symptom](node);
        delete cures[symptom];
    }
});

async function restoreRecent(nodes, hold, context) {
    await whileOff(nodes, takeDiskSnapshot);
    await allHealthy(nodes);
    await hold();
    await restore(nodes, context);
}

// The snapshot is from an earlier fault, so it can predate rotations, moves, removals and etcd upgrades.
function restoreOld(nodes, hold, context) {
    const node = nodes.find(hasSnapshot);
    return node ? restore([node, ...nodes.filter((other) => other !== node)], context) : restoreRecent(nodes, hold, context);
}

async function clone(nodes, hold, { spare, random }) {
    await whileOff(nodes, (node) => cloneDisk(node, spare));
    await allHealthy(nodes);
    spare.config.node_id = random(2) === 0 ? nodes[0].name : spare.name;
    spare.config.cluster.etcd = nodes[0].config.cluster.etcd;
    spare.keys = nodes[0].keys;
    const launched = spare.launch();
    await reports(spare, 'node_id and cluster.host have both changed', 'is a copy of node', 'another live node has this node_id');
    await assertExcluded(spare);
    await spare.stop();
    await launched;
    wipeDisk(spare);
}

function move(node) {
    node.host.renumber();
    changeHost(node, node.host.address);
}

const moveAll = (nodes) => whileDown(nodes, async () => {
    await powerOff(nodes);
    nodes.forEach(move);
    await all(nodes, (node) => node.start());
});

const rotated = (nodes, before) => all(nodes, (node) => eventually(`${node.name} has a new CA`, async () => {
    const { ca_fingerprint: now } = (await node.status()).certificates;
    return now !== before && /^dgate_cluster_ca_rotating 0$/m.test((await node.admin('GET', '/metrics')).text);
}));

async function rotateCa(nodes, meanwhile) {
    const before = (await nodes[0].status()).certificates.ca_fingerprint;
    await order(nodes[1], 'POST', 'rotate');
    await meanwhile();
    await rotated(nodes, before);
}

// The removed node runs on, and is restarted once, before it joins as a new node.
const removeAndAdd = ([node, ...others]) => whileDown([node], async () => {
    const before = (await node.status()).certificates.ca_fingerprint;
    await order(others[0], 'DELETE', `members/${node.name}`);
    await reports(node, REMOVED);
    await eventually(`${node.name} has recorded its removal`, () => clusterFilesOf(node).includes('revoked'));
    await assertExcluded(node);
    await rotated(others, before);
    await changeSecret(others[0]);
    const files = clusterFilesOf(node);
    await powerOff([node]);
    assert.deepEqual(clusterFilesOf(node), files, 'the power cut has undone a step of the removal');
    await node.start();
    await reports(node, REMOVED);
    await assertExcluded(node);
    await node.stop();
    wipeClusterDirectory(node);
    await assertCurrent(await node.start());
});

// The joiner's etcd hangs, so it dies as a learner. etcd admits one learner at a time, and a member needs that place.
async function deadJoiner(nodes, hold, { spare }) {
    const program = join(spare.dir, 'hanging-etcd');
    writeFileSync(program, `#!/bin/sh\n[ "$1" = --version ] && exec ${nodes[0].config.cluster.etcd} --version\nexec sleep 600\n`, { mode: 0o755 });
    spare.config.node_id = spare.name;
    spare.config.cluster.etcd = program;
    spare.keys = nodes[0].keys;
    const launched = spare.launch();
    await eventually(`${spare.name} is a learner`, async () => (await nodes[0].status()).members.some((member) => member.learner));
    await spare.killAll();
    await launched;
    wipeDisk(spare);
    await whileOff(nodes, wipeEtcdData);
}

// From its next start on, a node has only the new key.
async function rotateKey(nodes, { keys }, meanwhile) {
    keys.unshift(newKey());
    for (const node of nodes) {
        await allHealthy(nodes);
        node.keys = keys.slice(0, 2);
        await reloadKeys(node, node.keys);
    }
    await meanwhile();
    await eventually('all nodes use the new key', () => usesKey(nodes[0], keys[0]));
    for (const node of nodes) node.keys = [keys[0]];
}

// A recovery loses what only the lost nodes had. So the clients pause until the survivor has all of their changes.
// With isBehind, it then misses another change, which each returning node must save before it discards it.
const recover = ([survivor, ...lost], { clients }, isBehind) => whileDown([survivor, ...lost], async () => {
    const path = '/api/v1/document/default/ballast/missed';
    await clients.pauseFor(async () => {
        await changeSecret(survivor);
        if (isBehind) {
            await survivor.stop();
            await eventually('a change is missed', () => lost[0].put('document', { id: 'missed', collection: 'ballast', data: 1 }));
            await all(lost, (node) => eventually(`${node.name} has it`, async () => (await node.admin('GET', path)).status === 200));
        }
        await powerOff(lost);
    });
    if (isBehind) await survivor.start();
    await assertReadOnly(survivor);
    await order(survivor, 'POST', 'found-again', { node_id: survivor.name });
    await changeSecret(survivor);
    for (const node of lost) for (const name of backupsOf(node)) rmSync(join(node.config.storage.dir, name), { recursive: true });
    lost.forEach(isBehind ? wipeClusterDirectory : wipeDisk);
    await all(lost, (node) => node.start());
    await allHealthy([survivor, ...lost]);
    for (const node of isBehind ? lost : []) {
        assert.equal((await node.admin('GET', path)).status, 404, `${node.name} keeps a change that the cluster lacks`);
        assert.equal(backupsOf(node).length, 1, `the backups of ${node.name}`);
    }
});

const nothing = () => {};

export const OPERATOR_FAULTS = {
    'power-cut-all': (nodes, hold, context) => powerCut(nodes, nodes, hold, context),
    'wipe-etcd': (nodes) => whileOff(nodes, wipeEtcdData),
    'rotate-key': (nodes, hold, context) => rotateKey(nodes, context, nothing),
    'move-node': (nodes) => whileOff(nodes, move),
    'restore-snapshot': restoreRecent,
    clone,
    'rotate-ca': (nodes) => rotateCa(nodes, nothing),
    'wipe-disk': (nodes) => whileOff(nodes, wipeDisk),
    'power-cut-minority': (nodes, hold, context) => powerCut(nodes, minority(nodes), hold, context),
    'remove-and-add': removeAndAdd,
    'dead-joiner': deadJoiner,
    'move-all': moveAll,
    recover: (nodes, hold, context) => recover(nodes, context, false),
    'wipe-cluster-dir': (nodes) => whileOff(nodes, wipeClusterDirectory),
    'power-cut-majority': (nodes, hold, context) => powerCut(nodes, majority(nodes), hold, context),
    'restore-old-snapshot': restoreOld,
    'recover-behind': (nodes, hold, context) => recover(nodes, context, true),
    'rotate-ca-power-cut': (nodes, hold, context) => rotateCa(nodes, () => powerCut(nodes, nodes, hold, context)),
    'rotate-key-power-cut': (nodes, hold, context) => rotateKey(nodes, context, () => powerCut(nodes, nodes, async () => {}, context)),
};
