// make test-too-old: the real release that RELEASE names is upgraded only by a stop and a start.
import assert from 'node:assert/strict';
import test from 'node:test';
import { settled, voters, withServers } from '../../e2e/lib/cluster.mjs';
import { install, startReleased } from '../released.mjs';
import { ROUTE, STOP_AND_START, rejectedUpgrade, serves, startWaiting } from '../too_old.mjs';

const OLD = process.env.RELEASE;

async function startOldCluster(servers) {
    const nodes = [];
    for (const name of ['a', 'b', 'c']) nodes.push(await startReleased(OLD, (options) => servers.node(name, nodes[0], {}, options)));
    await settled(nodes);
    await nodes[0].put('route', ROUTE);
    for (const node of nodes) await serves(node);
    for (const node of nodes) await install(node.dir);
    return nodes;
}

async function assertWorks(nodes) {
    await settled(nodes);
    for (const node of nodes) {
        await serves(node);
        await node.put('route', { ...ROUTE, name: node.config.node_id, paths: [`/${node.config.node_id}`] });
    }
}

test(`${OLD} rejects SIGUSR2, keeps serving, and logs what to do`, () => withServers(async (servers) => {
    const node = await startReleased(OLD, (options) => servers.start({}, options));
    await install(node.dir);
    assert.match(await rejectedUpgrade(node), STOP_AND_START);
    await node.stop();
    await serves(await servers.restart(node));
}));

test(`a node neither starts nor joins beside ${OLD}, whose nodes go on`, () => withServers(async (servers) => {
    const [a, b, c] = await startOldCluster(servers);
    assert.match(await rejectedUpgrade(c), STOP_AND_START);
    await c.stop();
    const waiting = [await startWaiting(servers, 'a', () => servers.restart(c)), await startWaiting(servers, 'a', () => servers.node('d', a))];
    await b.put('route', { ...ROUTE, name: 'meanwhile', paths: ['/meanwhile'] });
    assert.deepEqual(await voters(a), ['a', 'b', 'c']);
    for (const { node } of waiting) assert.doesNotMatch(node.log, /ready: proxy/);

    await Promise.all([a.stop(), b.stop()]);
    await assertWorks(await Promise.all([servers.restart(a), servers.restart(b), ...waiting.map(({ started }) => started)]));
}));

// Killed nodes leave their records in etcd, and that of c is not taken over.
test(`a majority starts right after all nodes of ${OLD} were killed`, () => withServers(async (servers) => {
    const [a, b, c] = await startOldCluster(servers);
    await Promise.all([a, b, c].map((node) => node.killAll()));
    const majority = await Promise.all([a, b].map((node) => servers.restart(node)));
    await assertWorks([...majority, await servers.restart(c)]);
}));
