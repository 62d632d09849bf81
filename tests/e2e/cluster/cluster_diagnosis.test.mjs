// Route health, service health and findings across the nodes of a cluster.
import assert from 'node:assert/strict';
import http from 'node:http';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { TIMEOUT_MS, settled, voters, withServers } from '../lib/cluster.mjs';
import { freePort, until } from '../lib/gateway.mjs';

const ROUTES = 520; // a node sends the details of 500

test('a node shows what only another has seen, a node that is down, and a lost quorum', (t) => withServers(async (servers) => {
    const a = await servers.node('a');
    const b = await servers.node('b', a);
    const c = await servers.node('c', a);
    await settled([a, b, c]);
    await until('all nodes vote', async () => (await voters(a)).length === 3, TIMEOUT_MS);
    const get = async (node, path) => (await node.admin('GET', `/api/v1/${path}`)).json.data;
    const route = (name, more) => ({ name, paths: [`/${name}`], methods: ['GET'], ...more });
    const routes = Array.from({ length: ROUTES }, (_, i) => route(`r${i}`, { policies: { respond: { status: 200 } } }));
    const services = [{ name: 'dead', urls: [`http://127.0.0.1:${await freePort()}`], retries: 0 }];
    const applied = await cli(a.adminUrl, 'apply -f -', { input: JSON.stringify({ services, routes: [...routes, route('dead', { service: 'dead' }), route('unused', { service: 'dead' })] }) });
    assert.equal(applied.status, 0, applied.stderr);
    await until('b has the routes', async () => (await b.proxy('/dead')).status === 502, TIMEOUT_MS);
    const agent = new http.Agent({ keepAlive: true, maxSockets: 8 });
    t.after(() => agent.destroy());
    await Promise.all(routes.map(({ name }) => until(`b serves ${name}`, async () => (await b.proxy(`/${name}`, { agent })).status === 200, TIMEOUT_MS)));

    const rows = await until('a knows all healthy routes of b', async () => {
        const all = await get(a, 'route-status');
        return all.filter((r) => r.health === 'healthy' && r.node === 'b').length === ROUTES && all;
    }, TIMEOUT_MS);
    assert.deepEqual(rows.filter((r) => r.health !== 'healthy').map((r) => `${r.name} ${r.health}`), ['dead failing', 'unused idle']);

    for (const command of ['service health', 'service health dead']) {
        await until(`${command} has the view of b`, async () =>
            /^dead +\S+ +(failing|ejected) +on node b: .*Connection refused$/m.test((await cli(a.adminUrl, `${command} -o table`)).stdout), TIMEOUT_MS);
    }
    const local = await get(a, 'service-health/dead');
    assert.deepEqual([local.otherNodes, local.urls[0].lastError], [undefined, undefined]);

    await b.killAll();
    await until('a reports b', async () => (await get(a, 'attention?nodes=local')).some((f) => f.check === 'node_down' && f.name === 'b'), TIMEOUT_MS, 200);
    await c.killAll();
    await until('doctor reports the lost quorum', async () => {
        const { status, stdout } = await cli(a.adminUrl, 'doctor');
        return status === 1 && stdout.includes('(cluster_problem)');
    }, TIMEOUT_MS, 200);
}));
