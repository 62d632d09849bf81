// The cluster CA: rotation, removal of nodes, and renewal of node certificates.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { TIMEOUT_MS, settled, status, withServers } from '../lib/cluster.mjs';
import { temporaryDirectory, until, withGateway } from '../lib/gateway.mjs';

const DAY_S = 86400;
const cluster = { token: 'the token of this test' };
const nonVoting = { cluster: { ...cluster, non_voting: true } };

const path = (node, name) => join(node.dir, 'data/cluster', name);
const read = (node, name) => readFileSync(path(node, name), 'utf8');
const hasKey = (node) => existsSync(path(node, 'ca.key'));
const identityOf = (node) => ({ cert: read(node, 'node.pem'), key: read(node, 'node.key') });
const eventually = (what, check) => until(what, check, TIMEOUT_MS, 100);
const has = async (node, name) => (await node.admin('GET', `/api/v1/namespace/${name}`)).status === 200;

async function run(node, words, exit, text) {
    const done = await cli(node.adminUrl, `cluster ${words}`);
    assert.equal(done.status, exit, done.stderr);
    assert.match(done.stdout + done.stderr, text);
}

// Whether the node's etcd serves a client with that certificate.
const accepts = (node, identity) => new Promise((done) => {
    const options = { ...identity, ca: read(node, 'ca.pem'), agent: false };
    https.get(`https://127.0.0.1:${node.config.cluster.client_port}/version`, options, (response) => done(response.resume().statusCode === 200))
        .on('error', () => done(false));
});

async function expiryDays(node, certificate) {
    const { text } = await node.admin('GET', '/metrics');
    const [, seconds] = new RegExp(`^dgate_cluster_certificate_expiry_seconds\\{certificate="${certificate}"\\} (\\d+)`, 'm').exec(text);
    return Math.round((seconds - Date.now() / 1000) / DAY_S);
}

test('a rotation loses no write, and a removal revokes access', () => withServers(async (servers) => {
    const a = await servers.node('a', null, { cluster });
    const [b, c, w, away] = await Promise.all([servers.node('b', a, { cluster }), servers.node('c', a, { cluster }),
        servers.node('w', a, nonVoting), servers.node('away', a, nonVoting)]);
    await settled([a, b, c, w, away]);
    await eventually('the voters have the CA key', () => [a, b, c].every(hasKey));
    await away.stop();
    const nodes = [a, b, c, w];
    const before = nodes.map(identityOf);
    const oldKey = read(a, 'ca.key');
    assert.ok(await accepts(a, before[3]));

    let rotating = true;
    const writers = [a, w].map(async (node) => {
        const failures = [];
        for (let i = 0; rotating; i++) {
            const put = () => node.admin('PUT', '/api/v1/namespace/busy', { tags: [`t${i}`] });
            const response = await put();
            if (response.status >= 300 && (await put()).status >= 300) failures.push(response.text); // a busy machine may time out once
            await new Promise((done) => setTimeout(done, 50));
        }
        return failures;
    });
    await run(w, 'rotate', 0, /all node certificates were replaced/).finally(() => (rotating = false));
    assert.deepEqual((await Promise.all(writers)).flat(), []);
    const ca = new X509Certificate(read(a, 'ca.pem'));
    for (const [i, node] of nodes.entries()) {
        assert.equal(read(node, 'ca.pem'), ca.toString());
        assert.ok(new X509Certificate(read(node, 'node.pem')).verify(ca.publicKey));
        assert.notEqual(read(node, 'node.key'), before[i].key);
        assert.equal((await status(node)).certificates.ca_fingerprint, ca.fingerprint256.replaceAll(':', '').toLowerCase());
    }
    for (const node of [a, b, c]) {
        assert.deepEqual([await accepts(node, before[3]), await accepts(node, identityOf(w))], [false, true]);
        assert.notEqual(read(node, 'ca.key'), oldKey);
        assert.doesNotMatch(readFileSync(path(node, 'data/member/snap/db'), 'latin1'), /PRIVATE KEY/);
    }
    assert.equal(hasKey(w), false);

    // A node that missed the rotation gets a certificate with the token.
    await a.put('namespace', { name: 'missed' });
    const back = await servers.restart(away);
    await eventually('it catches up', () => has(back, 'missed'));
    await back.stop();

    // With a voter down, a restart would cost the quorum.
    await c.stop();
    const stolen = [c, w].map(identityOf);
    await run(a, 'remove nobody', 1, /no node "nobody"/);
    for (const name of ['w', 'away']) assert.equal((await a.admin('DELETE', `/api/v1/cluster/members/${name}`)).status, 200);
    await eventually('w knows', async () => (await status(w)).state === 'removed');
    await eventually('the cause is named', () => run(b, 'status -o table', 0, /it waits for c: it is down/).then(() => true));
    assert.ok(await accepts(a, stolen[0]));
    await run(b, 'remove c', 0, /no longer accepted[^]*cluster.token, the admin credentials and all secrets: change them/);
    for (const node of [a, b])
        for (const identity of stolen) assert.equal(await accepts(node, identity), false);

    // They still have the token. Two of them were down during their removal.
    await eventually('a write', () => a.put('namespace', { name: 'later' }));
    await w.stop();
    await Promise.all([c, w, away].map(async (node) => {
        const again = await servers.restart(node);
        await eventually('it knows', async () => (await status(again)).state === 'removed');
        assert.deepEqual([await has(again, 'later'), (await again.admin('GET', '/readyz')).status, hasKey(again)], [false, 503, false]);
        await again.stop();
    }));

    // Without its cluster directory, it is a new node.
    rmSync(path(w, ''), { recursive: true });
    const fresh = await servers.restart(w);
    await eventually('it has the state', () => has(fresh, 'later'));
    await settled([a, b, fresh]);
}));

// Replaces a stopped node's certificate with one that lasts that many days from now.
function age(node, issuer, days) {
    const openssl = (args, input) => execFileSync('openssl', args, { input, stdio: 'pipe' });
    const csr = openssl(['req', '-new', '-key', path(node, 'node.key'), '-subj', '/CN=old', '-addext', 'subjectAltName=IP:127.0.0.1']);
    const cert = openssl(['x509', '-req', '-CA', path(issuer, 'ca.pem'), '-CAkey', path(issuer, 'ca.key'), '-copy_extensions', 'copy',
        '-set_serial', '7', '-days', String(days)], csr);
    writeFileSync(path(node, 'node.pem'), cert);
}

test('node certificates renew themselves, also after they have expired', () => withServers(async (servers) => {
    const first = await servers.node('a');
    const others = await Promise.all(['w', 'x'].map((name) => servers.node(name, first, { cluster: { non_voting: true } })));
    assert.deepEqual([await expiryDays(others[0], 'node'), await expiryDays(first, 'ca')], [365, 3650]);
    await Promise.all([...others, first].map((node) => node.stop()));
    age(first, first, 0);
    age(others[0], first, 30);
    age(others[1], first, 0);
    const a = await servers.restart(first, { admin: { port: first.adminPort } });
    const nodes = [a, ...await Promise.all(others.map((node) => servers.restart(node)))];
    for (const node of nodes) {
        await eventually('it is renewed', async () => (await expiryDays(node, 'node')) === 365);
        await eventually('it takes a write', () => node.put('namespace', { name: node.config.node_id }));
    }
    assert.equal(await expiryDays(a, 'ca'), 3650);
}));

test('a protected context confirms every change of the cluster', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const home = temporaryDirectory();
    t.after(() => rmSync(home, { recursive: true }));
    const ask = (words) => cli('', words, { home });
    await ask(`context add prod --url ${gateway.adminUrl} --protect`);
    await ask('context use prod');
    for (const action of ['join 127.0.0.1:1', 'remove b', 'rotate', 'promote b', 'transfer b', 'recover b', 'found-again b']) {
        assert.match((await ask(`--yes cluster ${action}`)).stderr, /context prod is protected/);
        assert.match((await ask(`--context prod --yes cluster ${action}`)).stderr, /cluster.enabled is not set/);
    }
    assert.equal((await ask('cluster status')).status, 0);
}));
