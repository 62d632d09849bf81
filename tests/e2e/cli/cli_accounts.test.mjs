// dgate-cli with users and tokens: creation, login, and permission errors.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { CLI, cli } from '../lib/cli.mjs';
import { Gateway, until } from '../lib/gateway.mjs';

const HASH = '$2y$05$abcdefghijklmnopqrstuu7nFISH/8YdwlXD3lw69A4iBUf6fvWAW'; // Hello world!
const ROOT = { DGATE_ADMIN_AUTH: 'root:Hello world!' };

let gateway;
before(async () => {
    gateway = await new Gateway({ workers: 1, admin: { auth_method: 'basic', basic_auth: { users: [{ username: 'root', password: HASH }] } } }).start();
});
after(() => gateway?.remove());

async function run(args, options = {}) {
    const result = await cli(gateway.adminUrl, args, { env: ROOT, ...options });
    assert.equal(result.status, 0, `${args}: ${result.stdout}${result.stderr}`);
    return result.stdout;
}

test('users are created, listed, updated, edited and deleted', async () => {
    const ada = JSON.parse(await run('user create ada password=one roles=*:viewer,default:editor'));
    assert.deepEqual([ada.name, ada.password, ada.roles], ['ada', '**redacted**', { '*': 'viewer', default: 'editor' }]);
    await run(`user create bob --password '${HASH}' --roles viewer`);
    assert.equal(JSON.parse(await run(`usr patch bob roles:='{"default":"editor"}'`)).roles.default, 'editor');
    assert.match(await run('user list -o table'), /^name +roles\nada +\{.*\nbob +/);
    const edited = await run('user edit bob', { env: { ...ROOT, EDITOR: `sed -i 's/viewer/admin/; /default/d'` } });
    assert.equal(edited, '');
    assert.deepEqual(JSON.parse(await run('user get bob')).roles, { '*': 'admin' });
    await run('user rm bob');
    const typed = await cli(gateway.adminUrl, 'user create carl roles=viewer -o name', { env: ROOT, terminal: true, input: 'two words\ntwo words\n' });
    assert.match(typed.stdout, /^password: \r\nconfirm password: \r\nuser carl created\r\ncarl\r\n$/);
    await run('status', { env: { DGATE_ADMIN_AUTH: 'carl:two words' } });
    const missing = await cli(gateway.adminUrl, 'user create dora roles=viewer', { env: ROOT });
    assert.equal(missing.status, 2);
    assert.match(missing.stderr, /password/);
});

test('users change their own password and stay logged in', async () => {
    await run('user create hal password=one roles=viewer');
    const home = join(gateway.dir, 'hal');
    const env = { DGATE_ADMIN_API: '' };
    await run(`login ${gateway.adminUrl} --context hal`, { home, env: {}, input: 'hal\none\n' });
    const typed = await cli('', 'change-password', { home, env, terminal: true, input: 'one\ntwo\ntwo\n' });
    assert.match(typed.stdout, /^old password: \r\nnew password: \r\nconfirm password: \r\npassword changed for hal\r\n$/);
    await run('status', { home, env });
    const rejected = await cli('', 'change-password', { home, env, input: 'one\nthree\n' });
    assert.equal(rejected.status, 1);
    assert.match(rejected.stderr, /403 error from server: oldPassword is incorrect/);
    await run('change-password', { env: { DGATE_ADMIN_AUTH: 'hal:two' }, input: 'two\nthree\n' });
    await run('status', { env: { DGATE_ADMIN_AUTH: 'hal:three' } });
});

test('tokens are shown once and authenticate', async () => {
    const made = await cli(gateway.adminUrl, 'token create ci roles=viewer expiresAt=30d -o name', { env: ROOT });
    const [, token] = /shown only once\): (dgt_\S+)\n/.exec(made.stderr);
    assert.equal(made.stdout, 'ci\n');
    assert.match(JSON.parse(await run('token create other roles=viewer')).token, /^dgt_/);
    const home = gateway.dir;
    await run(`login ${gateway.adminUrl} --with-token --context ci`, { home, env: {}, input: `${token}\n` });
    assert.match(readFileSync(join(home, '.config/dgate/config.yaml'), 'utf8'), /token: dgt_/);
    const status = JSON.parse(await run('status', { home, env: { DGATE_ADMIN_API: '' } }));
    assert.deepEqual([status.context, status.user, status.roles], ['ci', 'token:ci', { '*': 'viewer' }]);
    assert.match(await run('token list -o table'), /^name +roles +expiresAt +lastUsedAt\nci +.*Z +\d{4}-.*Z\n/);

    const rejected = await cli(gateway.adminUrl, `login ${gateway.adminUrl} --with-token`, { home, input: 'dgt_wrong\n' });
    assert.equal(rejected.status, 1);
    assert.match(rejected.stderr, /401 .*invalid key or token\n.*dgate login/s);
});

test('a permission error names the missing role and who can grant it', async () => {
    const env = { DGATE_ADMIN_AUTH: 'ada:one' };
    await run('namespace create shop');
    await run('service create s urls=http://127.0.0.1:1 -n default', { env });
    const rejected = await cli(gateway.adminUrl, 'service create s urls=http://127.0.0.1:1 -n shop', { env });
    assert.equal(rejected.status, 1);
    assert.match(rejected.stderr, /403 error from server: to change service shop\/s needs the role editor in shop, and you have viewer there: ask an admin for it\n.*dgate status to see your user/);
    assert.equal((await cli(gateway.adminUrl, 'user list', { env })).status, 1);
    const anonymous = await cli(gateway.adminUrl, 'service list', {});
    assert.match(anonymous.stderr, /401 error from server: unauthorized: authentication required.*\n.*dgate login/);
    const login = await cli(gateway.adminUrl, `login ${gateway.adminUrl}`, { home: gateway.dir, terminal: true, input: 'ada\none\n' });
    assert.equal(login.status, 0, login.stdout);
    assert.match(login.stdout, /logged in as ada; the current context is 127\.0\.0\.1:\d+/);
    const status = JSON.parse(await run('status', { home: gateway.dir, env: { DGATE_ADMIN_API: '' } }));
    assert.deepEqual(status.roles, { '*': 'viewer', default: 'editor' });
});

test('the event stream survives changes to other accounts, and ends with its own account', async () => {
    await run('user create fay password=one roles=viewer');
    const child = spawn(CLI, ['events', 'changes', '-o', 'json'], { env: { PATH: process.env.PATH, HOME: '/nonexistent', DGATE_ADMIN_API: gateway.adminUrl, DGATE_ADMIN_AUTH: 'fay:one' } });
    const exited = new Promise((done) => child.on('exit', done));
    let text = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (text += chunk));
    try {
        let i = 0;
        const expectEvent = async (what) => until(`${what} is told`, async () => {
            await run(`service create ${what} urls=http://127.0.0.1:1 retries=${i++ % 50}`);
            return text.includes(`"${what}"`);
        });
        await expectEvent('before');
        await run('token create another roles=viewer');
        await expectEvent('after');
        await run('user delete fay');
        assert.equal(await exited, 1, text);
        assert.match(text, /401 error from server/);
    } finally {
        child.kill('SIGKILL');
    }
});
