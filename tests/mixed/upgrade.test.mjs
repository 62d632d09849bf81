// SIGUSR2 from the last release to this build under load: on a single server, and node by node in a cluster.
import assert from 'node:assert/strict';
import test from 'node:test';
import { TIMEOUT_MS, settled, withServers } from '../e2e/lib/cluster.mjs';
import { freePort, Gateway, until, withUpstream } from '../e2e/lib/gateway.mjs';
import { Load } from '../e2e/lib/load.mjs';
import { withLongRequests } from '../e2e/lib/transfers.mjs';
import { LAST_RELEASE, beginUpgrade, install, startReleased, upgrade } from './released.mjs';

const echo = (req, res) => res.end(`${req.headers['x-policy']} ${req.headers['x-module']}`);

// Upgrades the nodes in turn. After each, every node must accept a write. At the end, each has all records.
async function upgradeUnderLoad(nodes, url) {
    const [first] = nodes;
    const services = [await first.put('service', { name: 'up', urls: [url] })];
    await first.module('m', 'export const requestModifier = (ctx) => { ctx.request().headers.set("X-Module", "b"); };');
    const policies = { headers: { request: { set: { 'X-Policy': 'a' } } } };
    await first.put('route', { name: 'r', paths: ['/r'], methods: ['GET'], service: 'up', modules: ['m'], policies });
    await first.put('collection', { name: 'old' });
    const check = (response) => response.status === 200 && response.text === 'a b';
    for (const node of nodes) await until('the route is served', async () => check(await node.proxy('/r')), TIMEOUT_MS);

    const load = new Load((client) => `${nodes[client % nodes.length].proxyUrl}/r`, { kept: 3, fresh: 3, check });
    try {
        for (const [step, node] of nodes.entries()) {
            await load.more(100);
            await upgrade(node);
            if (nodes.length > 1) await settled(nodes);
            for (const [i, writer] of nodes.entries()) services.push(await writer.put('service', { name: `s${step}-${i}`, urls: [url] }));
            await node.put('collection', { name: `new${step}` });
        }
        await load.more(100);
    } finally {
        await load.stop();
    }
    assert.deepEqual(load.failures, []);
    for (const node of nodes) {
        const visibility = async (name) => (await node.admin('GET', `/api/v1/collection/${name}`)).json.data.visibility;
        assert.deepEqual([await visibility('old'), await visibility('new0')], ['public', 'namespace']);
        await node.logged('collection default/old is public');
        for (const { name, urls } of services) {
            const stored = await until(`the node has ${name}`, async () => (await node.admin('GET', `/api/v1/service/${name}`)).json.data, TIMEOUT_MS);
            assert.deepEqual(stored.urls, urls);
        }
    }
}

test('a single server upgrades without losing a request', () => withServers((servers) => withUpstream(echo, async (url) => {
    await upgradeUnderLoad([await startReleased(LAST_RELEASE, (options) => servers.start({}, options))], url);
})));

test('a cluster upgrades node by node without losing a request', () => withServers((servers) => withUpstream(echo, async (url) => {
    const nodes = [];
    for (const name of ['a', 'b', 'c']) nodes.push(await startReleased(LAST_RELEASE, (options) => servers.node(name, nodes[0], {}, options)));
    await settled(nodes);
    await upgradeUnderLoad(nodes, url);
})));

test('requests in the workers of the last release outlast the time of tunnels', () => withServers((servers) => withLongRequests(async (url, open) => {
    const node = await startReleased(LAST_RELEASE, (options) => servers.start({ workers: 1, sites: { 'http://x': url } }, options));
    const requests = [];
    for (const kind of ['download', 'upload', 'model']) requests.push(await open(node, kind));
    await beginUpgrade(node);
    const beat = setInterval(() => requests.forEach((request) => request.advance()), 1000);
    await until('the log says what waits', () => /still drains.*fields of the new version wait/.test(node.log), 120000).finally(() => clearInterval(beat));
    await Promise.all(requests.map((request) => request.finish()));
    await until('one worker is left', () => node.children('worker').length === 1, TIMEOUT_MS);
    assert.doesNotMatch(node.log, /ended with/);
})));

test('an upgrade is rejected while a listener takes a PROXY header from any peer', async () => {
    const port = await freePort();
    const node = await startReleased(LAST_RELEASE, (options) => new Gateway({ workers: 1, proxy: { listener_ports: [String(port)] } }, options).start());
    const listener = { name: 'front', port, protocol: 'http', namespaces: ['default'], proxyProtocol: 'on' };
    try {
        await node.put('listener', listener);
        await install(node.dir);
        node.child.kill('SIGUSR2');
        await node.logged('listener front would accept no PROXY header');
        await node.logged('--check ended with exit status');
        await node.put('listener', { ...listener, trustedProxies: ['127.0.0.1'] });
        await upgrade(node);
    } finally {
        await node.remove();
    }
});
