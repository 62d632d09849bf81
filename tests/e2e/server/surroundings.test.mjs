// What containers, service managers and hardened systems do to the server's processes.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { openFilesOf } from '../lib/descriptors.mjs';
import { SANITIZED, SERVER, childrenOf, temporaryDirectory, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { inPidNamespaceOf, unshare } from '../lib/linux_namespaces.mjs';
import { Raw } from '../lib/raw.mjs';

// All children of a process, those that ended and were not reaped included.
function familyOf(pid) {
    return readdirSync('/proc').filter((name) => {
        try {
            const stat = /^\d+$/.test(name) && readFileSync(`/proc/${name}/stat`, 'utf8');
            return stat && Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1]) === pid;
        } catch {
            return false; // it ended while we looked
        }
    }).map(Number);
}

test('as process 1 it reaps what is left to it', async () => {
    const command = [...unshare('--pid', '--fork', '--mount-proc', '--kill-child'), SERVER];
    await withGateway({}, async (gateway) => {
        const [{ pid }] = childrenOf(gateway.child.pid);
        const own = await until('its processes', () => familyOf(pid).length === 3 && familyOf(pid));
        execFileSync('env', [...inPidNamespaceOf(pid), 'sh', '-c', 'for i in 1 2 3; do sleep 600 >&- 2>&- & done']);
        const orphans = familyOf(pid).filter((child) => !own.includes(child));
        assert.equal(orphans.length, 3);
        for (const orphan of orphans) process.kill(orphan, 'SIGKILL');
        await until('they are reaped', () => familyOf(pid).length === 3);
        assert.equal((await gateway.proxy('/')).status, 404);
        process.kill(pid, 'SIGTERM');
        assert.deepEqual(await gateway.exited, { code: 0, signal: null });
    }, { command });
});

test('SIGTERM for every process at once: control stays until the last worker has finished', async () => {
    let release;
    await withUpstream((req, res) => {
        release = () => res.end('late');
        res.writeHead(200).write('early ');
    }, async (url) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await gateway.put('service', { name: 's', urls: [url] });
            await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], service: 's' });
            const client = await Raw.connect(gateway.proxyPort);
            client.send('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
            await client.see(/early /);
            for (const { pid } of gateway.children()) process.kill(pid, 'SIGTERM');
            gateway.child.kill('SIGTERM');
            await until('it stops', () => /stopping \(SIGTERM\)/.test(gateway.log));
            assert.equal((await gateway.admin('GET', '/healthz')).status, 200);
            await gateway.put('route', { name: 'another', paths: ['/a'], methods: ['GET'], service: 's' });
            assert.deepEqual(gateway.children().map((c) => c.role.split(':')[0]).filter((role) => role !== 'compiler').sort(), ['control', 'worker']);
            release();
            await client.see(/late/);
            await client.end();
            assert.deepEqual(await gateway.exited, { code: 0, signal: null });
            assert.doesNotMatch(gateway.log, /ended with|lost the link to control/);
        });
    });
});

test('without /proc it says so and ends', { skip: SANITIZED && 'ASan needs /proc' }, () => {
    const file = join(temporaryDirectory(), 'c.json');
    writeFileSync(file, JSON.stringify({ storage: { type: 'memory' }, proxy: { host: '127.0.0.1', port: 0 }, admin: { port: 0 } }));
    const [command, ...args] = [...unshare('--mount'), 'sh', '-c', 'mount -t tmpfs none /proc && exec "$0" -c "$1"', SERVER, file];
    const result = spawnSync(command, args, { encoding: 'utf8', timeout: 20000 });
    assert.equal(result.stderr, 'dgate-server: cannot start child processes: /proc is not mounted\n');
    assert.equal(result.status, 1);
});

test('without the permission for a low port, it says what is missing', () => {
    const file = join(temporaryDirectory(), 'c.json');
    writeFileSync(file, JSON.stringify({ storage: { type: 'memory' }, proxy: { host: '0.0.0.0', port: 80 }, admin: { enabled: false } }));
    const [command, ...args] = [...unshare('--net'), 'setpriv', '--bounding-set=-net_bind_service', '--inh-caps=-all', SERVER, '-c', file];
    const result = spawnSync(command, args, { encoding: 'utf8', timeout: 20000 });
    assert.match(result.stderr, /0\.0\.0\.0:80: permission denied; ports below 1024 need root or CAP_NET_BIND_SERVICE/);
    assert.equal(result.status, 1);
});

test('where executable memory is not allowed, one warning says that modules are slower', async () => {
    const program = join(temporaryDirectory(), 'deny');
    execFileSync('cc', ['-DDENY_MAIN', resolve('tests/e2e/shim/deny_executable_memory.c'), '-o', program]);
    const warning = /executable memory is not allowed/g;
    for (const command of [[program, SERVER], [SERVER]])
        await withGateway({}, async (gateway) => {
            await gateway.module('m', 'export const requestHandler = (ctx) => ctx.response().send("ok")');
            await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], modules: ['m'] });
            assert.equal((await gateway.proxy('/')).text, 'ok');
            if (command.length === 2) await gateway.logged('executable memory is not allowed');
            assert.equal([...gateway.log.matchAll(warning)].length, command.length - 1);
        }, { command });
});

// Many requests at once, and the workers' descriptors.
async function proxyMany(config, options) {
    return withUpstream((req, res) => res.end(req.url), (url) => withGateway({ workers: 1, ...config }, async (gateway) => {
        await gateway.put('service', { name: 's', urls: [url] });
        await gateway.put('route', { name: 'r', paths: ['/*'], methods: ['GET'], service: 's' });
        const paths = Array.from({ length: 50 }, (_, i) => `/${i}`);
        assert.deepEqual(await Promise.all(paths.map(async (path) => (await gateway.proxy(path)).text)), paths);
        const [{ pid }] = gateway.children('worker');
        const hasRing = openFilesOf(pid).some((file) => file.includes('io_uring'));
        await gateway.stop();
        return { hasRing, log: gateway.log };
    }, options));
}

test('workers write by io_uring, unless the configuration or the system says no', async () => {
    const usual = await proxyMany({ log_level: 'debug' });
    assert.equal(usual.hasRing, !usual.log.includes('io_uring is unavailable'));
    assert.equal((await proxyMany({ proxy: { io_uring: false } })).hasRing, false);
    // strace injects the error by replacing the call's number, which the sandbox would report.
    const command = ['env', 'DGATE_SANDBOX_FATAL=0', 'strace', '-D', '-f', '-o', '/dev/null', '-e', 'trace=io_uring_setup', '-e', 'inject=io_uring_setup:error=EPERM', SERVER];
    const refused = await proxyMany({ log_level: 'debug' }, { command });
    assert.equal(refused.hasRing, false);
    assert.match(refused.log, /io_uring is unavailable, using one system call per write: Operation not permitted/);
});
