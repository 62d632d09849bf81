// The admin API without a login: who is an admin, and what tokens, other users and other machines get.
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import test, { after, before } from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { freePort, Gateway, SERVER, withGateway } from '../lib/gateway.mjs';

const NEEDS_ROOT = process.getuid() !== 0 && 'needs root';
const NEEDS_NAMESPACES = NEEDS_ROOT || (spawnSync('unshare', ['--net', 'true']).status !== 0 && 'needs namespaces');
const NOBODY = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'];

let gateway;
before(async () => {
    gateway = await new Gateway({ workers: 1 }).start();
});
after(() => gateway?.remove());

const tokenOf = async (name, roles) => (await gateway.put('token', { name, roles })).token;
const bearer = (token) => ({ headers: { Authorization: `Bearer ${token}` } });

// Runs curl behind the command prefix. Returns the status, followed by the error's code if there is one.
function curl(prefix, url, ...options) {
    const [command, ...args] = [...prefix, 'curl', '-sk', '--noproxy', '*', '-w', '\n%{http_code}', ...options, url];
    const output = execFileSync(command, args, { cwd: '/', encoding: 'utf8' });
    return [output.slice(-3), /"code":"(\w+)"/.exec(output)?.[1]].join(' ').trim();
}

test('a token has only its roles, and a deleted one has none', async () => {
    const viewer = bearer(await tokenOf('viewer', '*:viewer'));
    assert.deepEqual((await gateway.admin('GET', '/api/v1/whoami', undefined, viewer)).json.data, { author: 'token:viewer', authenticated: true, roles: { '*': 'viewer' } });
    assert.equal((await gateway.admin('PUT', '/api/v1/namespace/n', {}, viewer)).json.code, 'role_required');
    await gateway.admin('DELETE', '/api/v1/token/viewer');
    assert.equal((await gateway.admin('GET', '/api/v1/whoami', undefined, viewer)).json.code, 'credential_invalid');
    assert.equal((await gateway.admin('PUT', '/api/v1/namespace/n', {}, bearer('for-a-proxy-in-front'))).status, 201);
});

test('another user needs a token, except for health checks and metrics', { skip: NEEDS_ROOT }, async () => {
    const get = (path, ...options) => curl(NOBODY, gateway.adminUrl + path, ...options);
    assert.equal(get('/api/v1/backup'), '401 token_required');
    assert.equal(get('/metrics/../api/v1/backup', '--path-as-is'), '401 token_required');
    assert.equal(get('/api/v1/backup', '-H', 'Authorization: Bearer guessed'), '401 credential_invalid');
    for (const path of ['/healthz', '/readyz', '/metrics', '/ui/']) assert.equal(get(path), '200', path);
    assert.equal(get('/api/v1/backup', '-H', `Authorization: Bearer ${await tokenOf('admin', '*:admin')}`), '200');
});

test('the console offers its token login to another user', { skip: NEEDS_ROOT || missing }, async (t) => {
    const port = await freePort();
    const relay = `net.createServer((s) => s.on('error', () => {}).pipe(net.connect(${gateway.adminPort}, '127.0.0.1').on('error', () => {})).pipe(s))
        .listen(${port}, '127.0.0.1', () => (process.setuid(65534), console.log()))`;
    const child = spawn(process.execPath, ['-e', relay]);
    t.after(() => child.kill());
    await once(child.stdout, 'data');
    const browser = await driveChromium();
    t.after(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(60000);
    await page.goto(`http://127.0.0.1:${port}/ui/`);
    await page.getByText(/sudo dgate token create/).waitFor();
    await page.getByLabel('Key or token').fill(await tokenOf('browser', '*:admin'));
    await page.getByRole('button', { name: 'Log in' }).click();
    await page.getByText('token:browser').waitFor();
});

test('a route to the admin port responds with the fix', async () => {
    await gateway.put('service', { name: 'admin', urls: [gateway.adminUrl] });
    await gateway.put('route', { name: 'admin', paths: ['/**'], service: 'admin' });
    for (const host of ['127.0.0.1', 'localhost', '0.0.0.0']) {
        await gateway.put('service', { name: 'admin', urls: [`http://${host}:${gateway.adminPort}`] });
        const { status, json } = await gateway.proxy('/api/v1/backup');
        assert.deepEqual([status, /set admin\.auth_method/.test(json.error)], [502, true], `${host}: ${json.error}`);
    }
});

test('other machines need TLS and a known Host; a network address helps no local user or service', { skip: NEEDS_NAMESPACES }, async (t) => {
    const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat']);
    t.after(() => holder.kill());
    await once(holder.stdout, 'data');
    const admin = { host: '0.0.0.0', port: 9080, allow_list: ['127.0.0.1', '192.0.2.0/24'], tls: { port: 9443, auto_generate: true } };
    const resources = { services: [{ name: 's', urls: ['https://192.0.2.3:9443'], tlsSkipVerify: true }], routes: [{ name: 'r', paths: ['/**'], service: 's' }] };
    const setup = `ip link set lo up && ip link add near type veth peer name far netns ${holder.pid} &&
        ip addr add 192.0.2.1/24 dev near && ip addr add 192.0.2.3/24 dev near && ip link set near up && exec "$@"`;
    await withGateway({ workers: 1, admin, ...resources }, (server) => {
        const [local, remote] = [server.supervisorPid, holder.pid].map((pid) => ['nsenter', '--target', String(pid), '--net']);
        execFileSync(remote[0], [...remote.slice(1), 'sh', '-c', 'ip addr add 192.0.2.2/24 dev far && ip link set far up']);
        const [plain, secure] = ['http://192.0.2.1:9080', 'https://192.0.2.1:9443'];
        assert.equal(curl(remote, `${secure}/api/v1/backup`), '200');
        assert.equal(curl(remote, `${secure}/api/v1/backup`, '-H', 'Host: page.example'), '403 host_not_allowed');
        for (const path of ['/api/v1/backup', '/metrics', '/ui/']) assert.equal(curl(remote, plain + path), '403 tls_required', path);
        assert.equal(curl(remote, `${plain}/readyz`), '200');
        assert.doesNotMatch(curl(remote, `${plain}/api/v1/cluster/join`, '-H', 'Host: node.example', '-d', '{}'), /tls_required|host_not_allowed/);
        assert.equal(curl(local, 'http://127.0.0.1:9080/api/v1/backup'), '200');
        assert.equal(curl([...local, ...NOBODY], `${secure}/api/v1/backup`), '401 token_required');
        assert.equal(curl(local, `${server.proxyUrl}/api/v1/backup`), '502 upstream_connect_failed');
    }, { command: ['unshare', '--net', 'sh', '-c', setup, 'sh', SERVER] });
});
