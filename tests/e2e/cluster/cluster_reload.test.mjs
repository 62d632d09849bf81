// Reloads of sites in a cluster that has no voter to spare. RELOADS=100 makes it a long trial.
import assert from 'node:assert/strict';
import test from 'node:test';
import { settled, status, withServers } from '../lib/cluster.mjs';
import { childrenOf, until } from '../lib/gateway.mjs';
import { Load } from '../lib/load.mjs';
import { folder, pids, reloadSites, withTransfers } from '../lib/site_reloads.mjs';

const RELOADS = Number(process.env.RELOADS ?? 4);

test('with one of three nodes down, reloads lose no request, transfer or quorum', (t) => withTransfers((url, transfers) => withServers(async (servers) => {
    const sites = { 'http://x': url };
    const a = await servers.node('a', undefined, { sites });
    const b = await servers.node('b', a, { sites });
    const c = await servers.node('c', a, { sites });
    await settled([a, b, c]);
    await c.stop();
    const nodes = [a, b];
    const write = (node, i) => node.put('service', { name: 'written', urls: [`${url}/${i}`] });
    for (const node of nodes) await until('it accepts writes', () => write(node, 0));
    const controlAndEtcd = () => nodes.flatMap((node) => pids(node, 'control')).map((pid) => [pid, childrenOf(pid).map((child) => child.pid)]);
    const before = [controlAndEtcd(), (await status(a)).leader_id];
    const open = [await transfers(a), await transfers(b)];
    const load = new Load((i) => nodes[i % 2].proxyUrl, { t, kept: 1, fresh: 1, options: { headers: { host: 'x' } } });

    const files = { 'http://files': folder(a.dir, 'www') };
    const named = (output) => [...output.matchAll(/node (\w) cannot serve \S+www yet/g)].map((match) => match[1]);
    assert.deepEqual(named(await reloadSites(a, files)), ['b', 'c']);
    assert.deepEqual(named(await reloadSites(b, files)), ['c']);
    for (const node of nodes) assert.equal((await node.proxy('/', { headers: { host: 'files' } })).text, 'www');

    for (let i = 0; i < RELOADS; i++) {
        const [node, other, host] = [nodes[i % 2], nodes[1 - (i % 2)], `s${i >> 1}`];
        const site = { upstream: url, '/admin/**': { access: { allow: ['10.0.0.0/8'] } } };
        await Promise.all([reloadSites(node, { [`http://${host}`]: site, [`http://s${(i >> 1) - 1}`]: undefined }), write(other, i)]);
        assert.equal((await node.proxy('/admin/a', { headers: { host } })).status, 403);
        for (const each of open) await each.advance();
    }
    assert.deepEqual(await load.stop(), []);
    for (const each of open) await each.finish();
    assert.deepEqual([controlAndEtcd(), (await status(a)).leader_id], before);
    t.diagnostic(`${load.count} requests`);
})));
