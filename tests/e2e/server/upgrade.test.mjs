import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test from 'node:test';
import { openFilesOf } from '../lib/descriptors.mjs';
import { Gateway, SERVER, childrenOf, request, temporaryDirectory, until, withUpstream } from '../lib/gateway.mjs';
import { Load } from '../lib/load.mjs';
import { echoUpgrade, echoes, openTunnel } from '../lib/tunnel.mjs';

const versionOf = (program) => spawnSync(program, ['--version'], { encoding: 'utf8' }).stdout.trim().split(' ')[1];

// A copy of the server whose version ends in "x".
const NEXT = join(temporaryDirectory(), 'dgate-server-next');
test.before(() => {
    const old = versionOf(SERVER);
    const next = old.replace(/.$/, 'x');
    writeFileSync(NEXT, readFileSync(SERVER, 'latin1').replaceAll(`${old}\0`, `${next}\0`), { encoding: 'latin1', mode: 0o755 });
    assert.equal(versionOf(NEXT), next);
});
test.after(() => rmSync(dirname(NEXT), { recursive: true }));

// As a package manager does it: the new file takes the name of the old one, which lives on in the processes.
function install(gateway, program) {
    const temporary = `${gateway.program}.new`;
    copyFileSync(program, temporary);
    chmodSync(temporary, 0o755);
    renameSync(temporary, gateway.program);
}

function installScript(gateway, text) {
    const temporary = `${gateway.program}.new`;
    writeFileSync(temporary, text, { mode: 0o755 });
    renameSync(temporary, gateway.program);
}

// A gateway whose program is a copy of its own, that may be replaced.
async function withOwnProgram(config, fn, before = []) {
    const gateway = new Gateway(config);
    gateway.program = join(gateway.dir, 'dgate-server');
    gateway.options.command = [...before, gateway.program];
    copyFileSync(SERVER, gateway.program);
    try {
        await gateway.start();
        return await fn(gateway);
    } catch (error) {
        error.message += `\n--- log ---\n${gateway.log.slice(-6000)}`;
        throw error;
    } finally {
        await gateway.remove();
    }
}

async function upgrade(gateway, pattern = /upgraded from \S+ to \S+: control and 2 workers replaced/) {
    const at = gateway.log.length;
    gateway.child.kill('SIGUSR2');
    await until(`the log says ${pattern}`, () => pattern.test(gateway.log.slice(at)), 30000);
    return gateway.log.slice(at);
}

const version = async (gateway) => (await gateway.admin('GET', '/')).headers['x-dgate-version'];

async function addRoute(gateway, url) {
    await gateway.put('service', { name: 's', urls: [url] });
    await gateway.put('route', { name: 'r', paths: ['/*'], methods: ['GET'], service: 's' });
}

test('an upgrade keeps the statistics', async () => {
    await withUpstream((req, res) => res.end('ok'), (url) => withOwnProgram({}, async (gateway) => {
        const requests = async () => (await gateway.admin('GET', '/api/v1/stats/route/r')).json.data.requests;
        await addRoute(gateway, url);
        for (let i = 0; i < 5; i++) assert.equal((await gateway.proxy('/x')).status, 200);
        await until('five are counted', async () => (await requests()) === 5);
        install(gateway, NEXT);
        await upgrade(gateway);
        assert.equal((await gateway.proxy('/x')).status, 200);
        await until('six are counted', async () => (await requests()) === 6);
    }));
});

test('an upgrade keeps every address that the servers listen on', async () => {
    const host = ['::1', '127.0.0.1'];
    await withOwnProgram({ proxy: { host }, admin: { host } }, async (gateway) => {
        const { proxyPort, adminPort } = gateway;
        const all = async () => {
            for (const address of ['127.0.0.1', '[::1]']) {
                for (let i = 0; i < 4; i++) assert.equal((await request(`http://${address}:${proxyPort}/`)).status, 404);
                assert.equal((await request(`http://${address}:${adminPort}/readyz`)).status, 200);
            }
        };
        await all();
        install(gateway, NEXT);
        await upgrade(gateway);
        await all();
        gateway.child.kill('SIGUSR2');
        await until('it is upgraded again', () => gateway.log.split('upgraded from').length === 3, 30000);
        await all();
    });
});

test('the log says if an upgrade finds the binary that is running', () => withOwnProgram({}, async (gateway) => {
    assert.match(await upgrade(gateway), /dgate-server has not changed: the running binary starts again/);
    install(gateway, SERVER);
    assert.doesNotMatch(await upgrade(gateway), /has not changed/);
}));

test('an upgrade under load keeps the process, the state and every request', async (t) => {
    await withUpstream((req, res) => res.end('ok'), async (url, upstream) => {
        upstream.on('upgrade', echoUpgrade);
        await withOwnProgram({ limits: { replace_grace_ms: 4000 } }, async (gateway) => {
            await addRoute(gateway, url);
            const [old, next] = [versionOf(SERVER), versionOf(NEXT)];
            assert.notEqual(old, next);
            assert.match(await version(gateway), new RegExp(`^${old}$`));
            const pid = gateway.supervisorPid;
            const before = gateway.children().map((c) => c.pid);
            const tunnel = await openTunnel(gateway.proxyPort);
            const load = new Load(`${gateway.proxyUrl}/`, { t, check: (a) => a.status === 200 && a.text === 'ok' });
            const admin = new Load(`${gateway.adminUrl}/api/v1/route`, { t, kept: 1, fresh: 1 });
            await load.more(100);

            install(gateway, NEXT);
            const log = await upgrade(gateway);
            assert.match(log, new RegExp(`upgrading from ${old} to ${next}`));
            assert.match(log, new RegExp(`upgraded from ${old} to ${next}: control and 2 workers replaced`));
            assert.equal(gateway.exit, undefined);
            assert.equal(await version(gateway), next);
            await echoes(tunnel, 'still');
            await load.more(100);
            await gateway.put('route', { name: 'r2', paths: ['/two'], methods: ['GET'], service: 's' });
            assert.equal((await gateway.proxy('/two')).text, 'ok');

            // And again, to see that an upgraded one can be upgraded. It waits for the tunnel.
            install(gateway, SERVER);
            const second = await upgrade(gateway);
            assert.match(second, new RegExp(`upgraded from ${next} to ${old}`));
            await tunnel.end();
            assert.equal(await version(gateway), old);
            await load.more(100);
            assert.deepEqual(await load.stop(), []);
            assert.deepEqual(await admin.stop(), []);
            assert.equal((await gateway.admin('GET', '/api/v1/route/r2')).status, 200);
            await until('the old processes are gone', () => childrenOf(pid).filter((c) => c.role !== '').length === 3);
            for (const c of gateway.children()) assert.ok(!before.includes(c.pid));
            assert.doesNotMatch(gateway.log, /cannot adopt|restarting it/);
            tunnel.close();

            gateway.child.kill('SIGTERM');
            assert.deepEqual(await gateway.exited, { code: 0, signal: null });
            await assert.rejects(request(`${gateway.proxyUrl}/`, { timeout: 1000 }), { code: 'ECONNREFUSED' });
        });
    });
});

test('ten upgrades in a row keep the lock of the storage, and open nothing twice', async () => {
    await withOwnProgram({ workers: 1 }, async (gateway) => {
        const files = () => openFilesOf(gateway.supervisorPid);
        let first;
        for (let i = 0; i < 10; i++) {
            await upgrade(gateway, /upgraded from \S+ to \S+: control and 1 worker replaced/);
            await until('the old processes are gone', () => gateway.children().length === 2);
            assert.equal(files().filter((file) => file === join(gateway.dir, 'data', 'lock')).length, 1, `upgrade ${i + 1}`);
            first ??= files().length;
        }
        await until('no more descriptors than after the first', () => files().length <= first);
        const second = spawnSync(SERVER, ['-c', gateway.file], { encoding: 'utf8', timeout: 20000 });
        assert.equal(second.status, 1);
        assert.match(second.stderr, /storage: .* is in use by process/);
        for (const role of ['control', 'worker']) {
            const [{ pid }] = gateway.children(role);
            process.kill(pid, 'SIGKILL');
            await until(`${role} is started again`, () => gateway.children(role).some((c) => c.pid !== pid));
        }
        await until('it serves', async () => (await gateway.proxy('/')).status === 404);
        gateway.child.kill('SIGTERM');
        assert.deepEqual(await gateway.exited, { code: 0, signal: null });
    }, ['sh', '-c', 'exec "$0" "$@" 5</dev/null 7</dev/null 9</dev/null']);
});

test('what cannot take over is refused and all goes on', async (t) => {
    await withUpstream((req, res) => res.end('ok'), async (url) => {
        await withOwnProgram({}, async (gateway) => {
            await addRoute(gateway, url);
            const pids = gateway.children().map((c) => c.pid);
            const rows = [
                ['#!/bin/sh\necho broken beyond repair >&2\nexit 1\n', /the new program: broken beyond repair[^]*ended with exit status 1/],
                ['#!/bin/sh\nexit 0\n', /does not report which versions it can take over from/],
                ['#!/bin/sh\necho dgate-upgrade 1000 1001 9.9.9\n', /\(9\.9\.9\) cannot take over from this version: a restart is needed/],
                ['#!/bin/sh\nif [ "$1" = --upgrade-version ]; then echo dgate-upgrade 1 2 9.9.9; echo store-format 99; exit 0; fi\necho "$3:1: no such key"; exit 1\n',
                    /the new program: \S+dgate\.json:1: no such key[^]*--check ended with exit status 1/],
                ['#!/bin/sh\nseq 51\nexit 1\n', /the new program: 50\n.*output may be truncated/],
                ['#!/bin/sh\nseq -f %01000g 20 | while read -r line; do echo "$line"; done\nexit 1\n', /output may be truncated/],
                ['#!/bin/sh\nseq -f %01000g 20 | dd bs=64k iflag=fullblock status=none\nexit 1\n', /the new program: 0+1\n[^]*output may be truncated/],
                ['#!/bin/sh\nseq -f %01000g 15\nexit 1\n', /the new program: 0+15\n(?![^]*truncated)/],
                ['#!/bin/sh\nkill -9 $$\n', /ended with signal 9/],
                ['no program\n', /upgrade failed/],
                // It passes the checks and cannot be executed then: a script whose interpreter is gone.
                ['#!INTERPRETER\n', /upgrade failed, version \S+ keeps running: \S+dgate-server: /],
            ];
            const load = new Load(`${gateway.proxyUrl}/`, { t });
            for (const [text, expected] of rows) {
                const interpreter = join(gateway.dir, 'interpreter');
                // Removes itself with the second question, so that the execve() after it fails.
                writeFileSync(interpreter, `#!/bin/sh\ncase "$2" in --upgrade-version) echo dgate-upgrade 1 2 9.9.9; echo store-format 99;; *) rm "$0";; esac\n`, { mode: 0o755 });
                installScript(gateway, text.replace('INTERPRETER', interpreter));
                const log = await upgrade(gateway, /upgrade failed, version \S+ keeps running: .*\n/);
                assert.match(log, expected);
            }
            await load.more(50);
            assert.deepEqual(await load.stop(), []);
            assert.deepEqual(gateway.children().map((c) => c.pid), pids);
            install(gateway, NEXT);
            await upgrade(gateway);
            assert.equal(await version(gateway), versionOf(NEXT));
        });
    });
});

test('a configuration that is bad by now stops the upgrade', async () => {
    await withOwnProgram({}, async (gateway) => {
        writeFileSync(gateway.file, '{\n"log_level": "loud"}');
        const log = await upgrade(gateway, /upgrade failed, version \S+ keeps running: .*\n/);
        assert.match(log, /the new program: dgate-server: \S+dgate\.json:2: log_level/);
        await until('doctor reports it', async () => (await gateway.admin('GET', '/api/v1/attention')).json.data.some((f) => f.job === 'upgrade'));
        assert.equal((await gateway.admin('GET', '/readyz')).status, 200);
    });
});

test('the log has the reason if a module stops the upgrade', async () => {
    await withOwnProgram({}, async (gateway) => {
        writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, modules: [{ name: 'broken', payloadRaw: 'const = ;' }] }));
        const log = await upgrade(gateway, /upgrade failed, version \S+ keeps running: .*\n/);
        assert.match(log, /the new program: .*line 1, column 7: Variable declaration expected/);
        assert.doesNotMatch(log, /output may be truncated/);
    });
});

test('an upgrade takes a changed configuration with it', async () => {
    await withUpstream((req, res) => res.end('ok'), async (url) => {
        await withOwnProgram({ proxy: { global_headers: { 'X-Version': 'one' } } }, async (gateway) => {
            await addRoute(gateway, url);
            gateway.config.proxy.global_headers['X-Version'] = 'two';
            gateway.config.workers = 3;
            writeFileSync(gateway.file, JSON.stringify(gateway.config));
            const log = await upgrade(gateway);
            assert.match(log, /workers needs a restart: keeping 2, the file has 3/);
            for (let i = 0; i < 10; i++) assert.equal((await gateway.proxy('/')).headers['x-version'], 'two');
        });
    });
});

test('a second SIGUSR2 during the checks is ignored with a line', async () => {
    await withOwnProgram({}, async (gateway) => {
        gateway.child.kill('SIGUSR2');
        await until('it checks', () => /checking \S+ \(SIGUSR2\)/.test(gateway.log));
        gateway.child.kill('SIGUSR2');
        gateway.child.kill('SIGUSR1');
        await until('the second is ignored', () => /SIGUSR2: ignored, one is already running/.test(gateway.log));
        await until('the first is done', () => /upgraded from/.test(gateway.log), 30000);
        await until('the old processes ended', () => gateway.children().length === 3);
        assert.equal((await gateway.admin('GET', '/readyz')).status, 200);
        assert.equal(gateway.exit, undefined);
    });
});

test('a child that dies after an upgrade is replaced', async () => {
    await withOwnProgram({}, async (gateway) => {
        install(gateway, NEXT);
        await upgrade(gateway);
        const [control] = gateway.children('control');
        process.kill(control.pid, 'SIGKILL');
        await until('a new control', () => gateway.children('control').some((c) => c.pid !== control.pid));
        await until('it is ready', async () => (await gateway.admin('GET', '/readyz')).status === 200);
        assert.equal(await version(gateway), versionOf(NEXT));
    });
});

test('kill -9 of an upgraded supervisor ends all children, old ones too', async () => {
    await withUpstream((req, res) => res.end('ok'), async (url, upstream) => {
        upstream.on('upgrade', echoUpgrade);
        await withOwnProgram({}, async (gateway) => {
            await addRoute(gateway, url);
            const tunnel = await openTunnel(gateway.proxyPort);
            install(gateway, NEXT);
            await upgrade(gateway);
            await until('of the old ones only the worker with the tunnel is left', () => gateway.children().length === 4);
            const children = gateway.children().map((c) => c.pid);
            gateway.child.kill('SIGKILL');
            await gateway.exited;
            await until('all are gone', () => children.every((pid) => {
                try {
                    process.kill(pid, 0);
                    return false;
                } catch {
                    return true;
                }
            }));
            tunnel.close();
        });
    });
});
