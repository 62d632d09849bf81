// A clone keeps its node_id and starts while its original is down. Then the original returns.
import assert from 'node:assert/strict';
import test from 'node:test';
import { allVote, eventually, withFleet } from '../e2e/lib/fleet.mjs';
import { request } from '../e2e/lib/gateway.mjs';
import { cloneDisk } from '../e2e/lib/operator_actions.mjs';

async function withClone(fleet) {
    const [a, b, original] = await fleet.cluster('abc');
    await original.stop();
    const clone = (await fleet.define('c')).joins(a, b);
    cloneDisk(original, clone);
    await clone.start();
    await allVote([a, b, clone]);
    return { a, b, original, clone };
}

const runsEtcd = ({ config: { cluster } }) => request(`http://${cluster.host}:${cluster.client_port}/`).then(() => true, (error) => error.code !== 'ECONNREFUSED');

test('the original does not vote with outdated data', () => withFleet(async (fleet) => {
    const { a, b, original, clone } = await withClone(fleet);
    await clone.route('by-clone');
    await Promise.all([a.stop(), clone.stop()]);
    await original.launch();
    assert.equal(original.exit?.code, 1);
    await original.reports('is an outdated copy of node');

    await a.start();
    await original.start();
    await allVote([a, b, original]);
    for (const node of [b, original]) await node.serves('by-clone');
}));

test('the original takes its place back from a clone that is down', () => withFleet(async (fleet) => {
    const { a, b, original, clone } = await withClone(fleet);
    await clone.route('by-clone');
    await clone.stop();
    await original.start();
    await allVote([a, b, original]);
    await original.serves('by-clone');
}));

test('only one of the two votes after all have started at once', () => withFleet(async (fleet) => {
    const { a, b, original, clone } = await withClone(fleet);
    await clone.route('by-clone');
    await Promise.all([a, b, clone].map((node) => node.stop()));
    await Promise.all([original, clone].map((node) => node.launch()));
    await Promise.all([a.start(), b.start()]);
    // Which symptom appears depends on whether etcd or the lease detects the other one first.
    const symptoms = ['another live node has this node_id', 'this node was removed from the cluster'];
    await eventually('one has yielded', () => [original, clone].some((node) => node.exit || symptoms.some((text) => node.log.includes(text))));
    await eventually('one etcd runs', async () => await runsEtcd(original) !== await runsEtcd(clone));
    await a.route('after');
    for (const node of [a, b]) await node.serves('by-clone');
}));
