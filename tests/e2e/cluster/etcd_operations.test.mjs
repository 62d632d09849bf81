// etcd as operators meet it: other versions, a polluted environment, a port in use, and a login.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import test from 'node:test';
import { TIMEOUT_MS, status, voters, withServers } from '../lib/cluster.mjs';
import { childrenOf, freePort, request, temporaryDirectory, until, withGateway } from '../lib/gateway.mjs';

const ETCD = process.env.DGATE_ETCD ?? 'etcd';
const MINOR = Number(/Version: 3\.(\d+)/.exec(execFileSync(ETCD, ['--version']))[1]);

const write = (node, name) => until(`${name} is written`, () => node.put('namespace', { name }), TIMEOUT_MS);
const etcdOf = (node) => childrenOf(node.children('control')[0].pid).find(({ pid }) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('--data-dir'));

function scratch(t) {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    return dir;
}

// The installed etcd, which claims another version.
const disguise = (file, minor) => writeFileSync(file,
    `#!/bin/sh\n[ "$1" != --version ] || exec echo 'etcd Version: 3.${minor}.99'\nexec '${ETCD}' "$@"\n`, { mode: 0o755 });

test('an etcd that skips a minor version neither joins nor starts', (t) => withServers(async (servers) => {
    const etcd = join(scratch(t), 'etcd');
    const refusal = new RegExp(`skips a minor version: the cluster runs 3.${MINOR}; upgrade all nodes to 3.${MINOR + 1} first`);
    disguise(etcd, MINOR);
    const a = await servers.node('a', null, { cluster: { etcd } });
    await write(a, 'first');

    disguise(etcd, MINOR + 2);
    await assert.rejects(servers.node('b', a, { cluster: { etcd } }), refusal);
    assert.deepEqual((await status(a)).members.map((m) => m.id), ['a']);

    // The package manager replaced the file under the running server.
    process.kill(etcdOf(a).pid, 'SIGKILL');
    await until('a refuses the new file', () => refusal.test(a.log));
    await a.stop();
    await assert.rejects(servers.restart(a), refusal);
    disguise(etcd, MINOR);
    assert.equal((await (await servers.restart(a)).admin('GET', '/api/v1/namespace/first')).status, 200);
}));

test('the managed etcd inherits no settings, and a port in use is named', () => withServers(async (servers) => {
    const env = { ETCD_NAME: 'other', ETCD_DATA_DIR: '/nonexistent', ETCD_CONFIG_FILE: '/nonexistent', GOMAXPROCS: '1' };
    const port = await freePort();
    const squatter = createServer().listen(port, '127.0.0.1').unref();
    const started = servers.node('a', null, { cluster: { client_port: port } }, { env });
    await until('the cure is logged', () => /etcd cannot listen .*change cluster.client_port/.test(servers.all[0]?.log), TIMEOUT_MS);
    squatter.close();
    const a = await started;
    await until('a votes', async () => (await voters(a)).join() === 'a');
    assert.doesNotMatch(readFileSync(`/proc/${etcdOf(a).pid}/environ`, 'utf8'), /ETCD_(NAME|DATA|CONFIG)|GOMAXPROCS|HOME=/);
}));

// An etcd whose tokens last two seconds, with a user that may use only DGate's keys.
async function startEtcd(dir, password) {
    const [client, peer] = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
    writeFileSync(join(dir, 'jwt'), 'the signing key of this test');
    const etcd = spawn(ETCD, ['--data-dir', join(dir, 'etcd'), '--listen-client-urls', client, '--advertise-client-urls', client,
        '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, '--initial-cluster', `default=${peer}`, '--bcrypt-cost', '4',
        '--auth-token', `jwt,priv-key=${join(dir, 'jwt')},sign-method=HS256,ttl=2s`], { stdio: 'ignore' });
    const call = async (path, body, token) => {
        const response = await request(`${client}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), headers: token ? { Authorization: token } : {} });
        assert.equal(response.status, 200, response.text);
        return JSON.parse(response.text);
    };
    process.once('exit', () => etcd.kill('SIGKILL'));
    await until('etcd responds', () => call('auth/role/add', { name: 'root' }), TIMEOUT_MS);
    await call('auth/role/add', { name: 'dgate' });
    await call('auth/role/grant', { name: 'dgate', perm: { permType: 'READWRITE', key: btoa('/dgate/'), range_end: btoa('/dgate0') } });
    for (const name of ['root', 'dgate']) {
        await call('auth/user/add', { name, password: name === 'root' ? 'root' : password });
        await call('auth/user/grant', { user: name, role: name });
    }
    await call('auth/enable', {});
    const login = async () => (await call('auth/authenticate', { name: 'root', password: 'root' })).token;
    return { client, call, login, kill: () => new Promise((done) => etcd.once('exit', done).kill('SIGKILL')) };
}

test('an external etcd with a login: tokens expire, and the password changes', (t) => withServers(async (servers) => {
    const dir = scratch(t);
    const file = join(dir, 'password');
    const etcd = await startEtcd(dir, 'hunter-one');
    try {
        const cluster = { enabled: true, endpoints: etcd.client, username: 'dgate' };
        writeFileSync(file, '\ufeffhunter-one\r\n');
        const a = await servers.start({ node_id: 'a', log_level: 'debug', cluster: { ...cluster, password_file: file } });
        const b = await servers.start({ node_id: 'b', cluster: { ...cluster, password: '${PASSWORD}' } }, { env: { PASSWORD: 'hunter-one' } });
        const token = await etcd.login();
        let count = 0;
        await until('a newer token than theirs has expired', async () => {
            const response = await a.admin('PUT', `/api/v1/namespace/n${count++}`, {});
            if (response.status !== 201) count = NaN;
            return etcd.call('auth/user/list', {}, token).then(() => false, () => true);
        }, TIMEOUT_MS, 200);
        assert.ok(count > 0, 'no write fails');
        await write(a, 'later');
        await until('b follows', async () => (await b.admin('GET', '/api/v1/namespace/later')).status === 200);
        await b.stop();

        await until('the password is changed', async () => etcd.call('auth/user/changepw', { name: 'dgate', password: 'hunter-two' }, await etcd.login()));
        await until('a names the cause', async () => /cannot log in to etcd as "dgate"/.test((await status(a)).problem), TIMEOUT_MS);
        assert.equal((await status(a)).can_write, false);
        writeFileSync(file, 'hunter-two\n');
        await write(a, 'last');
        await a.stop();
        assert.doesNotMatch(a.log + b.log, /hunter/);
    } finally {
        await etcd.kill();
    }
}));

test('incomplete login settings are rejected, and no message shows the password', async () => {
    const endpoints = 'http://127.0.0.1:1';
    for (const [cluster, key] of [
        [{ endpoints: 'http://dgate:hunter@127.0.0.1:1' }, 'endpoints'],
        [{ endpoints, password: 'hunter' }, 'username'],
        [{ endpoints, username: 'dgate' }, 'username'],
        [{ endpoints, username: 'dgate', password: 'hunter', password_file: '/dev/null' }, 'username'],
        [{ endpoints, username: 'dgate', password_file: '/nonexistent' }, 'password_file'],
        [{ username: 'dgate', password: 'hunter' }, 'username'],
        [{ compaction: 'never' }, 'compaction'],
    ]) {
        await assert.rejects(withGateway({ cluster: { enabled: true, ...cluster } }, () => {}),
            ({ message }) => message.includes(`cluster.${key}: `) && !message.includes('hunter'));
    }
});
