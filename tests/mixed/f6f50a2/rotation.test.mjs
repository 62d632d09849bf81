// A CA rotation in a cluster that release f6f50a2 founded.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../../e2e/lib/cli.mjs';
import { TIMEOUT_MS, settled, status, withServers } from '../../e2e/lib/cluster.mjs';
import { until } from '../../e2e/lib/gateway.mjs';
import { released } from '../released.mjs';

const OLD = released('f6f50a2');
const path = (node, name) => join(node.dir, 'data/cluster', name);
const hasKey = (node) => existsSync(path(node, 'ca.key'));

test('a rotation waits until all nodes are upgraded', () => withServers(async (servers) => {
    const restart = async (node) => {
        await node.stop();
        return servers.start(node.config, { dir: node.dir });
    };
    const old = await servers.node('a', null, {}, { command: [OLD] });
    const oldWatcher = await servers.node('w', old, { cluster: { watch_only: true } }, { command: [OLD] });
    const b = await servers.node('b', old);
    await old.put('namespace', { name: 'kept' });
    await until('all have the key', () => [oldWatcher, b].every(hasKey), TIMEOUT_MS);
    const before = readFileSync(path(b, 'ca.pem'), 'utf8');

    const blocked = await cli(b.adminUrl, 'cluster rotate');
    assert.equal(blocked.status, 1);
    assert.match(blocked.stderr, /waits for a: its version cannot rotate[^]*waits for w[^]*resumes by itself/);
    assert.equal(readFileSync(path(b, 'ca.pem'), 'utf8'), before);

    const a = await restart(old);
    const w = await restart(oldWatcher);
    assert.equal(hasKey(w), false);
    await until('it is complete', async () => (await status(b)).certificates.rotation === null, TIMEOUT_MS);
    for (const node of [a, b, w]) assert.ok(!readFileSync(path(node, 'ca.pem'), 'utf8').includes(before));

    // The log is the same one, although the CA that named it is gone.
    const again = await restart(a);
    await settled([again, b, w]);
    assert.doesNotMatch(again.log, /loaded the cluster snapshot|bootstraps/);
    assert.equal((await again.admin('GET', '/api/v1/namespace/kept')).status, 200);
}));
