// Checks of how this build treats a release before the last one.
import assert from 'node:assert/strict';
import { TIMEOUT_MS } from '../e2e/lib/cluster.mjs';
import { until } from '../e2e/lib/gateway.mjs';
import { Load } from '../e2e/lib/load.mjs';

export const ROUTE = { name: 'r', paths: ['/r'], methods: ['GET'], policies: { respond: { status: 200, text: 'kept' } } };
export const serves = (node) => until('the route is served', async () => (await node.proxy('/r')).text === 'kept', TIMEOUT_MS);

// Sends SIGUSR2 under load. The server must keep its processes, its requests and its admin API. Returns the new log lines.
export async function rejectedUpgrade(node) {
    await node.put('route', ROUTE);
    await serves(node);
    const children = node.children();
    const from = node.log.length;
    const load = new Load(`${node.proxyUrl}/r`, { kept: 1, fresh: 1, check: (response) => response.text === 'kept' });
    try {
        await load.more(20);
        node.child.kill('SIGUSR2');
        await node.logged(/cannot take over from this version: a restart is needed/, from);
        await load.more(20);
    } finally {
        await load.stop();
    }
    assert.deepEqual(load.failures, []);
    assert.deepEqual(node.children(), children);
    await node.put('route', { ...ROUTE, name: 'later', paths: ['/later'] });
    return node.log.slice(from);
}

export const STOP_AND_START = /the new program: .*Stop an older server and start it again/;

// start() starts a node of this build. Returns that node once it waits for the node oldId, with the promise of its start.
export async function startWaiting(servers, oldId, start) {
    const index = servers.all.length;
    const started = start();
    const advice = `node "${oldId}" is older than 0.3.0, too old for a rolling upgrade: stop all nodes, then start all`;
    await Promise.race([
        until('the node names the old one', () => servers.all[index]?.log.includes(advice), TIMEOUT_MS),
        started.then(() => assert.fail('the node has started')),
    ]);
    return { node: servers.all[index], started };
}
