// Joining a cluster: at runtime, as a non-voting node, and with the configuration files of DGate 1 and 2.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { addressOf, TIMEOUT_MS, settled, status, voters, withServers } from '../lib/cluster.mjs';
import { freePort, isFree, until } from '../lib/gateway.mjs';

const fixedRoute = (name) => ({ name, paths: [`/${name}`], methods: ['GET'], policies: { respond: { status: 200, text: name } } });
const serves = (node, name) => until(`${name} is served`, async () => (await node.proxy(`/${name}`)).text === name);

async function run(node, words, exit, text) {
    const done = await cli(node.adminUrl, `cluster ${words}`);
    assert.equal(done.status, exit, done.stderr);
    assert.match(done.stdout + done.stderr, text);
}

test('a running server joins, and a non-voting node is promoted', () => withServers(async (servers) => {
    const cluster = { token: 'the token of this test' };
    const [a, b, stranger] = await Promise.all([servers.node('a', null, { cluster }), servers.node('b', null, { cluster }), servers.node('x')]);
    await a.put('route', fixedRoute('ours'));
    for (let i = 0; i < 20; i++) await b.put('route', fixedRoute(`own${i}`)); // more changes than the cluster has
    process.kill(b.children('worker')[0].pid, 'SIGKILL'); // the next node must catch up before it serves
    await serves(b, 'own19');

    await run(b, `join ${addressOf(a)}`, 2, /add --yes to confirm/);
    await run(b, `join ${addressOf(b)} --yes`, 1, /this server is unchanged: .* names no other server/);
    await run(b, `join 127.0.0.1:${await freePort()} --yes`, 1, /this server is unchanged/);
    await run(stranger, `join ${addressOf(a)} --yes`, 1, /cluster.token does not match this cluster/);
    await serves(b, 'own0');
    await run(b, `join ${addressOf(a)} --yes`, 0, /is a voting member/);
    await serves(b, 'ours');
    assert.equal((await b.proxy('/own0')).status, 404);
    await settled([a, b]);
    await run(a, `join ${addressOf(stranger)} --yes`, 1, /one of 2 nodes/);

    const c = await servers.node('c', a, { cluster: { ...cluster, non_voting: true } });
    await settled([a, b, c]);
    await run(b, 'status -o table', 0, /^a +(leader|voter) +https:\S+ +\d+\.\d+\.\d+\+\S+ +up$[^]*^c +non-voter /m);
    await run(c, 'found-again c', 1, /is non-voting/);
    await run(b, 'promote nobody', 1, /no node "nobody"/);
    await run(b, 'promote c', 0, /c is a voting member/);
    await c.stop();
    await settled([a, b, await servers.restart(c)]);
    await a.killAll(); // the other two are a quorum only if c still votes
    await until('a write', () => b.put('route', fixedRoute('later')), TIMEOUT_MS);
    await run(b, 'compare', 1, /cannot compare a/);
    assert.match((await b.admin('GET', '/api/v1/stats?nodes=all')).json.warnings[0], /node a is omitted/);
}));

// Admin ports and the etcd ports derived from them, all below the ephemeral range.
let nextPort = 10000 + (process.pid % 2000);
async function adminPorts(count) {
    const ports = [];
    for (; ports.length < count; nextPort++) if ((await Promise.all([0, 10000, 20000].map((n) => isFree(nextPort + n)))).every(Boolean)) ports.push(nextPort);
    return ports;
}

test('DGate 1 files: three voting and two non-voting nodes', () => withServers(async (servers) => {
    const ports = await adminPorts(5);
    const nodes = await Promise.all(ports.map((port, i) => servers.start({
        admin: { port, watch_only: i > 2, replication: { id: `test${i + 1}`, bootstrap_cluster: i === 0, advert_address: `localhost:${port}`, cluster_address: [`localhost:${ports[0]}`] } },
    })));
    await settled(nodes);
    assert.deepEqual(await voters(nodes[4]), ['test1', 'test2', 'test3']);
    await nodes[1].put('route', fixedRoute('old'));
    await serves(nodes[4], 'old');
    assert.equal((await nodes[3].admin('PUT', '/api/v1/route', fixedRoute('new'))).status, 403);
    assert.equal((await nodes[3].admin('GET', '/')).headers['x-dgate-watchonly'], 'true');
}));

test('DGate 2 files: all nodes start at once, and the first bootstraps no second cluster after losing its disk', () => withServers(async (servers) => {
    const ports = await adminPorts(3);
    const members = ports.map((port, i) => ({ id: i + 1, addr: `127.0.0.1:${port}` }));
    const nodes = await Promise.all(members.map(({ id, addr }) => servers.start({
        admin: { port: ports[id - 1] },
        cluster: { enabled: true, mode: 'raft', bootstrap: true, node_id: id, advertise_addr: addr, initial_members: members },
    })));
    await settled(nodes);
    await nodes[2].put('route', fixedRoute('old'));
    assert.equal((await status(nodes[1])).members.filter((m) => m.is_leader).length, 1);
    await nodes[0].stop();
    rmSync(join(nodes[0].dir, 'data'), { recursive: true });
    await serves(await servers.restart(nodes[0]), 'old');
}));
