// A three-node cluster on an external etcd that the test starts.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { Gateway, freePort, request, temporaryDirectory, until } from '../lib/gateway.mjs';

const home = temporaryDirectory();
const nodes = [];
let etcd;
let endpoint;

async function startEtcd() {
    const [client, peer] = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
    etcd = spawn('etcd', ['--name', 'one', '--data-dir', join(home, 'etcd'), '--listen-client-urls', client, '--advertise-client-urls', client,
        '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, '--initial-cluster', `one=${peer}`, '--logger', 'zap', '--log-level', 'error'], { stdio: 'ignore' });
    endpoint = client;
    await until('etcd is healthy', async () => (await request(`${client}/health`)).status === 200);
}

const startNode = (id) => new Gateway({ workers: 1, node_id: id, cluster: { enabled: true, endpoints: endpoint } }, { dir: join(home, id) });

const fixedRoute = (name) => ({ name, paths: [`/${name}`], methods: ['GET'], policies: { respond: { status: 200, text: name } } });
const serves = async (node, name) => (await node.proxy(`/${name}`)).text === name;

before(async () => {
    await startEtcd();
    for (const id of ['a', 'b', 'c']) nodes.push(startNode(id));
    for (const node of nodes) mkdirSync(node.dir, { recursive: true });
    await Promise.all(nodes.map((node) => node.start()));
});

after(async () => {
    await Promise.all(nodes.map((node) => node.stop()));
    etcd?.kill('SIGKILL');
    rmSync(home, { recursive: true, force: true });
});

test('a write on one node is served by all', async () => {
    for (const [i, node] of nodes.entries()) {
        await node.put('route', fixedRoute(`r${i}`));
        assert.ok(await serves(node, `r${i}`)); // as soon as it is acknowledged
        for (const other of nodes) {
            const response = await other.admin('GET', `/api/v1/route/default/r${i}?consistency=linearizable`);
            assert.equal(response.status, 200, response.text);
            await until('it is served', () => serves(other, `r${i}`));
        }
    }
    assert.equal((await nodes[0].admin('GET', '/api/v1/route?consistency=some')).status, 400);
});

test('each node reports its cluster membership', async () => {
    for (const node of nodes) {
        const { data } = (await node.admin('GET', '/api/v1/cluster/status')).json;
        assert.deepEqual([data.enabled, data.mode, data.can_write, data.node_id], [true, 'raft', true, node.config.node_id]);
        assert.match((await node.admin('GET', '/')).headers['x-dgate-raft-state'], /^(Leader|Follower)$/);
    }
});

test('a killed node returns without losing an acknowledged write', async () => {
    const acknowledged = [];
    const write = async (node, name) => {
        const response = await node.admin('PUT', '/api/v1/route', fixedRoute(name)).catch(() => undefined);
        if (response?.status === 200 || response?.status === 201) acknowledged.push(name);
    };
    let running = true;
    const writers = nodes.map(async (node, i) => {
        for (let n = 0; running || n < 5; n++) await write(node, `w${i}-${n}`);
    });
    await until('each has written', () => [0, 1, 2].every((i) => acknowledged.some((name) => name.startsWith(`w${i}`))));
    await nodes[2].killAll();
    const before = acknowledged.length;
    await until('the others go on', () => acknowledged.length > before + 10);
    running = false;
    await Promise.all(writers);
    const { dir } = nodes[2];
    nodes[2] = new Gateway(nodes[2].config, { dir });
    await nodes[2].start();
    for (const node of nodes) {
        const { json } = await node.admin('GET', '/api/v1/route?limit=1000&consistency=linearizable');
        const there = new Set(json.data.map((route) => route.name));
        assert.deepEqual(acknowledged.filter((name) => !there.has(name)), []);
    }
    await until('it serves them', () => serves(nodes[2], acknowledged.at(-1)));
});

test('a field is rejected while a live node cannot serve it', async () => {
    const kv = (verb, more) => request(`${endpoint}/v3/kv/${verb}`, { method: 'POST', body: JSON.stringify({ key: btoa('/dgate/dgate/nodes/old'), ...more }) });
    const limited = { ...fixedRoute('limited'), rateLimit: 1, rateScope: 'cluster' };
    await kv('put', { value: btoa('{"format":3}') });
    await until('a knows it', async () => (await nodes[0].admin('GET', '/api/v1/cluster/members')).text.includes('"old"'));
    await assert.rejects(nodes[0].put('route', limited), /409 .*some cluster nodes do not support/);
    await kv('put', { value: btoa('{"format":16}') });
    await until('it is taken', () => nodes[0].put('route', limited));
    await kv('deleterange');
});

test('a node that was in another cluster resynchronizes with this one', async () => {
    const moveTo = async (name) => {
        const { config, dir } = nodes[2];
        await nodes[2].stop();
        nodes[2] = await new Gateway({ ...config, cluster: { ...config.cluster, name } }, { dir }).start();
    };
    await moveTo('other');
    await nodes[2].put('route', fixedRoute('elsewhere'));
    await moveTo('dgate');
    assert.deepEqual([await serves(nodes[2], 'r0'), await serves(nodes[2], 'elsewhere')], [true, false]);
});

test('without etcd, nodes keep serving and reject changes promptly', async () => {
    etcd.kill('SIGSTOP');
    try {
        const response = await nodes[0].admin('PUT', '/api/v1/route', fixedRoute('late'));
        assert.equal(response.status, 503, response.text);
        assert.ok(response.headers['retry-after'] > 0);
        assert.ok(await serves(nodes[0], 'r1'));
        assert.equal((await nodes[0].admin('GET', '/readyz')).status, 200);
    } finally {
        etcd.kill('SIGCONT');
    }
    await until('changes are taken again', async () => (await nodes[0].admin('PUT', '/api/v1/route', fixedRoute('again'))).status < 300);
    await until('the others have them', () => serves(nodes[1], 'again'));
});
