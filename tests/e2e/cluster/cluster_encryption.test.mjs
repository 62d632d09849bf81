// Encryption at rest in a cluster.
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { settled, TIMEOUT_MS, withServers } from '../lib/cluster.mjs';
import { encryption, filesWith, newKey, reloadKeys, SECRET_ROUTE, storageWith, usesKey } from '../lib/encryption.mjs';
import { temporaryDirectory, until } from '../lib/gateway.mjs';
import { jobFails, jobRecovers } from '../lib/jobs.mjs';

const VALUE = 'a-value-that-nobody-may-read';
const directories = [];
after(() => directories.forEach((dir) => rmSync(dir, { recursive: true, force: true })));

function node(servers, id, first, keys, config = {}) {
    const dir = temporaryDirectory();
    directories.push(dir);
    return servers.node(id, first, { storage: storageWith(dir, keys), ...config }, { dir });
}

const serves = (gateway, value) => until('the secret is served', async () => (await gateway.proxy('/secret')).text === value, TIMEOUT_MS);

test('etcd and the nodes hold no secret, and keys change only when every node has them', () => withServers(async (servers) => {
    const [one, two] = [newKey(), newKey()];
    const a = await node(servers, 'a', undefined, [one], { proxy: { init_resources: { ...SECRET_ROUTE, secrets: [{ name: 's', data: VALUE }] } } });

    const refused = node(servers, 'keyless', a, []).catch(() => 'ended');
    await until('the join is refused', () => servers.all[1]?.log.includes(one.id), TIMEOUT_MS);
    await servers.all[1].stop();
    assert.equal(await refused, 'ended');

    const b = await node(servers, 'b', a, [one]);
    await settled([a, b]);
    await serves(b, VALUE);

    await reloadKeys(a, [two, one]);
    await until('b is named', async () => {
        const { state, keyId, waitingFor } = await encryption(a);
        return state === 'pending' && keyId === one.id && waitingFor.length === 1 && waitingFor[0].startsWith('node b:');
    }, TIMEOUT_MS, 100);
    await a.put('secret', { name: 's', data: `${VALUE}-2` });
    await serves(b, `${VALUE}-2`);
    await reloadKeys(b, [two, one]);
    await usesKey(a, two);
    await until('the stores are equal', async () => (await a.admin('GET', '/api/v1/cluster/compare')).json.data.equal, TIMEOUT_MS);

    // A new member needs only the new key, also to admit the next node.
    const c = await node(servers, 'c', a, [two]);
    await serves(c, `${VALUE}-2`);
    const d = await node(servers, 'd', c, [two], { cluster: { watch_only: true } });
    await serves(d, `${VALUE}-2`);

    for (const gateway of [a, b, c]) assert.ok(readFileSync(join(gateway.dir, 'data/cluster/ca.key'), 'utf8').startsWith(`encrypted:${two.id}:`));
    assert.notDeepEqual(filesWith(join(c.dir, 'data'), `"sealed":"encrypted:${two.id}:`), []);
    for (const gateway of [a, b, c, d]) {
        assert.deepEqual(filesWith(join(gateway.dir, 'data'), VALUE), []);
        assert.deepEqual(filesWith(join(gateway.dir, 'data'), 'PRIVATE KEY'), ['cluster/node.key']); // etcd reads this file
    }
}));

test('turning encryption on waits for every node, and a node that missed it stops replicating', () => withServers(async (servers) => {
    const key = newKey();
    const a = await node(servers, 'a', undefined, [], { proxy: { init_resources: SECRET_ROUTE } });
    const w = await node(servers, 'w', a, [], { cluster: { watch_only: true } });
    await a.put('secret', { name: 's', data: VALUE });
    await serves(w, VALUE);
    await reloadKeys(a, [key]);
    await until('w is named', async () => (await encryption(a)).waitingFor.some((why) => why.startsWith('node w:')), TIMEOUT_MS, 100);
    assert.equal((await encryption(a)).keyId, null);
    await jobFails(a, 'key_rotation', /cannot change the encryption key yet: (node w:|another node coordinates)/); // either may coordinate

    await w.stop();
    await usesKey(a, key);
    await jobRecovers(a, 'key_rotation');
    await a.put('secret', { name: 's', data: 'new' });
    const starting = servers.restart(w).catch(() => {});
    await until('w names the key', () => servers.all.at(-1).log.includes(key.id), TIMEOUT_MS);
    await servers.all.at(-1).stop();
    await starting;
    await serves(await servers.restart(w, { storage: storageWith(w.dir, [key]) }), 'new');
}));
