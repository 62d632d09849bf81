// Checks that what a node says about itself is true: /readyz, can_write and its metric, and the messages in its log.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { eventually } from './nodes.mjs';

const RUNBOOK = readFileSync('docs/guides/operations/cluster-runbook.md', 'utf8').replaceAll('\n', ' ');

let secret; // the last one that was acknowledged

const tryWrite = (node, data) => node.admin('PUT', '/api/v1/document', { id: 'claim', collection: 'ballast', data });
const served = async (node) => (await node.proxy('/secret')).text;

// The three ways in which a node says that it accepts changes.
async function claimsWritable(node) {
    const [ready, status, metrics] = await Promise.all([node.admin('GET', '/readyz'), node.status(), node.admin('GET', '/metrics')]);
    return [ready.json.can_write === true, status.can_write, /^dgate_cluster_writable 1$/m.test(metrics.text)];
}

// Changes the secret that all nodes serve. This shows that the node has a quorum.
export async function changeSecret(node) {
    const data = randomBytes(8).toString('hex');
    await eventually(`${node.name} accepts a change`, () => node.put('secret', { name: 's', data }));
    secret = data;
}

// Such a node rejects requests until it has caught up.
const startedBehind = (node) => node.log.includes('later changes, and there is no quorum');
// Such a node serves, but stalls if it learns of later changes before it has a quorum.
const startedWithLastState = (node) => node.log.includes('no quorum: serving');
export const startedWithoutQuorum = (node) => startedBehind(node) || startedWithLastState(node);

// A node that has just become ready has all earlier changes, unless it says that it found no quorum.
export async function assertCurrent(node) {
    if (startedWithLastState(node)) return;
    const text = await served(node);
    const isRejected = startedBehind(node) && text.includes('this node is out of date');
    if (!isRejected) assert.equal(text, secret, `${node.name} is ready with an old state`);
}

export const assertWritable = (node) => eventually(`${node.name} is ready, writable and current`, async () => {
    assert.equal((await node.admin('GET', '/readyz')).status, 200);
    assert.deepEqual(await claimsWritable(node), [true, true, true]);
    assert.equal((await tryWrite(node, node.name)).status < 300, true);
    assert.equal(await served(node), secret);
    return true;
});

// The node cannot commit. It must notice that, and must not claim otherwise afterwards.
export async function assertReadOnly(node) {
    await eventually(`${node.name} reports that it is not writable`, async () => !(await claimsWritable(node)).includes(true));
    assert.equal((await tryWrite(node, 'rejected')).status, 503, `${node.name} does not reject a change`);
    assert.deepEqual(await claimsWritable(node), [false, false, false], `${node.name} claims to be writable again`);
}

// The node is no part of the cluster: it has exited with an error, or is neither ready nor writable.
export async function assertExcluded(node) {
    await eventually(`${node.name} exits or fails /readyz`, async () => node.exit ?? (await node.admin('GET', '/readyz', undefined, { timeout: 1000 })).status === 503);
    if (node.exit) assert.equal(node.exit.code, 1);
    else await assertReadOnly(node);
}

// Returns the first of these symptoms that is in the node's log. The runbook must quote them all.
export function symptomOf(node, symptoms) {
    for (const symptom of symptoms) assert.ok(RUNBOOK.includes(symptom), `the runbook lacks "${symptom}"`);
    return symptoms.find((symptom) => node.log.includes(symptom));
}

export const reports = (node, ...symptoms) => eventually(`${node.name} logs "${symptoms.join('" or "')}"`, () => symptomOf(node, symptoms));
