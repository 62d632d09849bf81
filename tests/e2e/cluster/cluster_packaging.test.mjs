// What the package, the image and the manual offer for clusters, as far as it works without Docker or the internet.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { TIMEOUT_MS, withServers } from '../lib/cluster.mjs';
import { freePort, Gateway, request, temporaryDirectory, until } from '../lib/gateway.mjs';

const text = (file) => readFileSync(file, 'utf8');

test('the documented command installs the etcd that the tests use', (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    const [, version] = /3\.6\) version=(\S+)/.exec(text('tools/etcd'));
    const [command] = /curl .*etcd-io.*\n.*/.exec(text('docs/guides/operations/clustering.md'));
    assert.ok(text('packaging/debian/dgate.README.Debian').includes(command));

    // The layout of a release archive.
    const release = `etcd-${version}-linux-amd64`;
    mkdirSync(join(dir, release, 'Documentation'), { recursive: true });
    mkdirSync(join(dir, 'bin'));
    for (const name of ['etcd', 'etcdctl', 'etcdutl', 'README.md']) writeFileSync(join(dir, release, name), name);
    execFileSync('bash', ['-o', 'pipefail', '-ec', `dpkg() { echo amd64; }; sudo() { "$@"; }
        curl() { [[ $2 == */${version}/${release}.tar.gz ]] && tar -cz ${release}; }
        ${command.replace('/usr/local/bin', 'bin')}`], { cwd: dir });
    assert.deepEqual(readdirSync(join(dir, 'bin')), ['etcd', 'etcdctl']);
});

// Each container is a loopback address here.
test('the nodes of the Compose file start together and form one cluster', () => withServers(async (servers) => {
    const compose = text('packaging/compose/compose.yaml');
    const names = [...compose.matchAll(/NODE: ([\w-]+)/g)].map((match) => match[1]);
    assert.match(text('Dockerfile'), new RegExp(` AS ${/target: ([\w-]+)/.exec(compose)[1]}$`, 'm'));
    const [proxy, admin, client, peer] = [await freePort(), await freePort(), await freePort(), await freePort()];
    const addressOf = (name) => `127.0.0.${31 + names.indexOf(name)}`;
    const env = { ADMIN_KEY: '0123456789abcdef0123456789abcdef', CLUSTER_TOKEN: '12345678901234567890123456789012' };
    await Promise.all(names.map((name) => {
        const node = new Gateway({ node_id: name }, { startMs: TIMEOUT_MS, env: { ...env, NODE: name } });
        const config = text('packaging/compose/config.yaml').replace(/host: .*/g, `host: ${addressOf(name)}`).replace(/node-\w(?=:)/g, addressOf)
            .replace(/\b[89]080\b/g, (port) => (port === '8080' ? proxy : admin)).replace('/var/lib/dgate', node.dir);
        node.file = join(node.dir, 'config.yaml');
        writeFileSync(node.file, `${config.replace('workers: auto', 'workers: 1')}  client_port: ${client}\n  peer_port: ${peer}\n`);
        servers.all.push(node);
        return node.startFile();
    }));
    await until('all three vote', async () => {
        const response = await request(`http://${addressOf(names[0])}:${admin}/api/v1/cluster/members`, { headers: { 'X-DGate-Key': env.ADMIN_KEY } });
        return response.json.data.filter((m) => m.alive && m.votes).length === 3;
    }, TIMEOUT_MS);
}));
