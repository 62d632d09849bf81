// Which processes are sandboxed, and what happens where a layer is missing. tests/unit/process/sandbox tests the rules.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { SANITIZED, BIN, SERVER, childrenOf, temporaryDirectory, until, withGateway } from '../lib/gateway.mjs';

const skip = SANITIZED ? 'a sanitized build has no sandbox' : process.arch !== 'x64' && 'needs x86-64'; // elsewhere it is opt-in
const filtersOf = (path) => Number(/^Seccomp_filters:\s*(\d+)/m.exec(readFileSync(`${path}/status`, 'utf8'))[1]);

// A container's own filter does not count.
function isSandboxed(pid) {
    return readdirSync(`/proc/${pid}/task`).every((id) => filtersOf(`/proc/${pid}/task/${id}`) > filtersOf('/proc/self'));
}

async function serveModule(gateway) {
    await gateway.module('m', 'export const requestHandler = (ctx) => ctx.response().send("ok")');
    await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], modules: ['m'] });
    assert.equal((await gateway.proxy('/')).text, 'ok');
}

async function reload(gateway, changes, line) {
    const from = gateway.log.length;
    writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, ...changes }));
    gateway.child.kill('SIGHUP');
    await gateway.logged(line, from);
}

function killingFilter(t, first, second) {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    const filter = join(dir, 'filter');
    execFileSync('cc', [`-DFIRST=SYS_${first}`, `-DSECOND=SYS_${second}`, resolve('tests/e2e/shim/old_unit_filter.c'), '-o', filter]);
    return filter;
}

test('all threads of workers and the compiler are sandboxed by default, and a reload turns that off', { skip }, () =>
    withGateway({ workers: 1 }, async (gateway) => {
        await serveModule(gateway);
        const [control] = gateway.children('control');
        const [compiler] = childrenOf(control.pid).filter((child) => child.role.startsWith('compiler'));
        assert.ok(isSandboxed(gateway.children('worker')[0].pid));
        assert.ok(isSandboxed(compiler.pid));
        assert.ok(!isSandboxed(control.pid));
        await reload(gateway, { sandbox: { mode: 'off' } }, 'reloaded:');
        await until('the new worker is not sandboxed', () => gateway.children('worker').some((worker) => !isSandboxed(worker.pid)));
    }));

test('module-run and its compilers are sandboxed', { skip }, async (t) => {
    const peer = http.createServer();
    await new Promise((done) => peer.listen(0, '127.0.0.1', done));
    t.after(() => peer.close());
    const held = new Promise((done) => peer.once('request', (_, response) => done(response)));
    await withGateway({ workers: 1, limits: { module_wall_ms: 30000 } }, async (gateway) => {
        const payloadRaw = `export default { fetch: () => fetch("http://127.0.0.1:${peer.address().port}/") }`;
        const run = gateway.admin('POST', '/api/v1/module-run', { modules: [{ name: 'm', payloadRaw }], request: { method: 'GET', path: '/' } });
        const response = await Promise.race([held, run.then((early) => assert.fail(early.text))]);
        const [runtime] = childrenOf(gateway.children('control')[0].pid)
            .filter(({ pid }) => readFileSync(`/proc/${pid}/comm`, 'utf8').startsWith('dgate-runtime'));
        const sandboxed = [runtime, ...childrenOf(runtime.pid)].map(({ pid }) => isSandboxed(pid));
        response.setHeader('Connection', 'close').end('fetched');
        assert.equal((await run).json.data.body, 'fetched');
        assert.deepEqual(sandboxed, [true, true, true]);
    });
});

test('dgate-runtime reads only the directory that the server names', { skip }, (t) => {
    const [dir, other] = [temporaryDirectory(), temporaryDirectory()];
    t.after(() => [dir, other].forEach((path) => rmSync(path, { recursive: true })));
    const file = join(dir, 'm.js');
    writeFileSync(file, 'export default { fetch: () => new Response("ran") }');
    const run = (named) => spawnSync(join(BIN, 'dgate-runtime'), ['run', '--root', dir, file], { env: { ...process.env, DGATE_SANDBOX_DIR: named }, encoding: 'utf8' });
    assert.match(run(dir).stdout, /ran$/);
    assert.match(run(other).stderr, /Permission denied/);
});

test('a missing layer gets one warning, even if asking for it kills; "require" rejects it', { skip }, async (t) => {
    const filter = killingFilter(t, 'seccomp', 'landlock_create_ruleset');
    await withGateway({}, async (gateway) => {
        await serveModule(gateway);
        await reload(gateway, { tags: ['new'] }, 'reloaded:');
        await reload(gateway, { sandbox: { mode: 'require' } }, /sandbox\.mode is require[^]*not reloaded/);
        assert.equal((await gateway.proxy('/')).text, 'ok');
        assert.deepEqual([...gateway.log.matchAll(/warn .*the kernel lacks (\w+)/g)].map((match) => match[1]), ['Landlock', 'seccomp']);
        for (const flags of [[], ['--check']]) {
            const result = spawnSync(filter, [SERVER, ...flags, '-c', gateway.file], { encoding: 'utf8', timeout: 20000 });
            assert.equal(result.status, 1);
            assert.match(result.stderr, /sandbox\.mode is require/);
        }
    }, { command: [filter, SERVER] });
});

test("modules and upgrades work where systemd's @system-service kills the callers of other system calls", { skip }, (t) =>
    withGateway({ workers: 1 }, async (gateway) => {
        await serveModule(gateway);
        assert.equal(gateway.log.match(/warn .*blocks mincore/g).length, 1);
        gateway.child.kill('SIGUSR2');
        await gateway.logged('upgraded from');
        assert.equal((await gateway.proxy('/')).text, 'ok');
        assert.doesNotMatch(gateway.log, /Bad system call|exited unexpectedly/);
    }, { command: [killingFilter(t, 'mincore', 'pidfd_getfd'), SERVER] }));
