// The stopped clusters and the backups of all releases, as tools/record-release recorded them.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { Clock } from '../lib/clock.mjs';
import { TIMEOUT_MS, settled, withServers } from '../lib/cluster.mjs';
import { claimFixedPorts, temporaryDirectory, tlsPortOf, until } from '../lib/gateway.mjs';
import { assertHas } from '../lib/stored.mjs';
import { shown } from '../lib/tls_client.mjs';

const FOLDER = 'tests/formats/clusters';
const OLDEST = 'f6f50a2';

await claimFixedPorts(); // etcd's membership names them

// The servers run at the time of the recording, when its session was valid.
const clock = new Clock();
const setClock = (ms) => clock.advance(Math.ceil((ms - Date.now()) / 1000) - clock.offset[0]);
after(() => clock.remove());

function unpack(t, file) {
    const home = temporaryDirectory();
    t.after(() => rmSync(home, { recursive: true }));
    execFileSync('tar', ['xf', join(FOLDER, file), '-C', home]);
    return { home, want: JSON.parse(readFileSync(join(home, 'want.json'), 'utf8')) };
}

async function assertServes(node, want) {
    for (const [path, resources] of Object.entries(want.resources)) assertHas((await node.admin('GET', `/api/v1/${path}`)).json.data, resources, path);
    for (const { path, options, status, text } of want.requests) {
        const response = await node.proxy(path, options);
        assert.deepEqual([response.status, text && response.text], [status, text], `${path} ${JSON.stringify(options)}`);
    }
    assert.equal((await shown(await tlsPortOf(node), 'uploaded.localhost')).fingerprint256, want.certificates.uploaded);
}

const assertServesOrdered = async (node, want) => assert.equal((await shown(await tlsPortOf(node), 'ordered.example.test')).fingerprint256, want.certificates.ordered);

async function assertAgree(nodes) {
    const compared = await cli(nodes[0].adminUrl, 'cluster compare');
    assert.equal(compared.status, 0, compared.stdout + compared.stderr);
}

for (const file of readdirSync(FOLDER)) {
    const [release] = file.split('.');

    test(`the stopped cluster of ${release} opens whole`, (t) => withServers(async (servers) => {
        const { home, want } = unpack(t, file);
        setClock(want.time);
        const nodes = await Promise.all(want.configs.map((config) => servers.start(config, { dir: join(home, config.node_id), env: clock.env })));
        await settled(nodes);
        for (const node of nodes) {
            await assertServes(node, want);
            await assertServesOrdered(node, want);
            assert.equal((await node.proxy('/private', want.session)).text, 'plain');
        }

        await nodes[1].put('route?consistency=all', { name: 'later', namespace: 'tls', paths: ['/later'], methods: ['GET'], policies: { respond: { text: 'later' } } });
        for (const node of nodes) assert.equal((await node.proxy('/later', { headers: { Host: 'uploaded.localhost' } })).text, 'later');
        await assertAgree(nodes);
        for (const node of nodes) assert.doesNotMatch(node.log, /damaged|unreadable|cannot decode|loaded the cluster snapshot/);
        if (release !== OLDEST) return;

        // An empty node loads the release's snapshot, and replays its changes. etcd checks its certificate by the real clock.
        setClock(Date.now());
        const { acme, proxy } = want.configs[0];
        const joined = await servers.node('d', nodes[0], { acme, proxy, cluster: { etcd: undefined } }); // the one in PATH, like the others
        await settled([...nodes, joined]);
        await until('it has the last change', async () => (await joined.proxy('/later', { headers: { Host: 'uploaded.localhost' } })).text === 'later', TIMEOUT_MS);
        await assertServes(joined, want);
        await assertServesOrdered(joined, want);
        await assertAgree([...nodes, joined]);
    }));

    test(`the backup of ${release} restores whole`, (t) => withServers(async (servers) => {
        const { home, want } = unpack(t, file);
        const node = await servers.start({ acme: want.configs[0].acme, proxy: { tls: { port: 0 } } });
        const restored = await node.admin('POST', '/api/v1/restore', readFileSync(join(home, 'backup.json'), 'utf8'));
        assert.equal(restored.status, 200, restored.text);
        await assertServes(node, want);
    }));
}
