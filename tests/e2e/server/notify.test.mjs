// What a service manager hears: Type=notify and WatchdogSec= of systemd, on a socket that the test makes.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { temporaryDirectory, until, withGateway } from '../lib/gateway.mjs';

const directory = temporaryDirectory();
const program = join(directory, 'notify_socket');
test.before(() => execFileSync('cc', ['-D_GNU_SOURCE', resolve('tests/e2e/shim/notify_socket.c'), '-o', program]));

// Messages, but for those of the watchdog and the timeouts, as [pid, text].
class Manager {
    constructor(name) {
        this.name = name;
        this.lines = '';
        this.child = spawn(program, [name], { stdio: ['ignore', 'pipe', 'inherit'] });
        this.child.stdout.on('data', (chunk) => (this.lines += chunk));
    }
    get all() {
        return this.lines.split('\n').slice(1, -1).map((line) => [Number(line.slice(0, line.indexOf(' '))), line.slice(line.indexOf(' ') + 1)]);
    }
    get messages() {
        return this.all.map(([, text]) => text).filter((text) => !/^(WATCHDOG|EXTEND_TIMEOUT_USEC)=/.test(text));
    }
    get beats() {
        return this.all.filter(([, text]) => text === 'WATCHDOG=1').length;
    }
    async next(count) {
        return until(`message ${count}`, () => this.messages.length >= count && this.messages[count - 1], 30000);
    }
}

async function withManager(name, env, fn) {
    const manager = new Manager(name);
    try {
        await until('the socket is there', () => manager.lines.startsWith('open\n'));
        await withGateway({}, (gateway) => fn(gateway, manager), { env: { NOTIFY_SOCKET: name, ...env } });
    } finally {
        manager.child.kill('SIGKILL');
    }
}

const microseconds = () => Number(process.hrtime.bigint() / 1000n);

test('a service manager is told of the start, reloads, upgrades and the end, and that the server lives', async () => {
    await withManager(join(directory, 'notify'), { WATCHDOG_USEC: '200000' }, async (gateway, manager) => {
        const ready = `READY=1|STATUS=proxy on 127.0.0.1:${gateway.proxyPort}, 2 workers`;
        assert.equal(await manager.next(1), ready);
        assert.ok(manager.all.slice(0, 3).some(([, text]) => text === 'EXTEND_TIMEOUT_USEC=30000000'), manager.lines);
        for (const { pid } of gateway.children()) assert.doesNotMatch(readFileSync(`/proc/${pid}/environ`, 'utf8'), /NOTIFY_SOCKET|WATCHDOG/);

        const rows = [
            ['SIGHUP', () => {}, /nothing to reload/, 'reloading the configuration'],
            ['SIGHUP', (config) => (config.tags = ['two']), /reloaded: control and 2 workers/, 'reloading the configuration'],
            ['SIGHUP', (config) => (config.log_level = 'loud'), /the configuration is not reloaded/, 'reloading the configuration'],
            ['SIGUSR2', () => {}, /upgrade failed/, 'upgrading the program'],
            ['SIGUSR2', (config) => delete config.log_level, /upgraded from/, 'upgrading the program'],
            ['SIGHUP', (config) => (config.tags = ['three']), /reloaded: control and 2 workers/, 'reloading the configuration'],
        ];
        let count = 1;
        for (const [signal, change, logged, status] of rows) {
            const at = gateway.log.length;
            const before = microseconds();
            change(gateway.config);
            writeFileSync(gateway.file, JSON.stringify(gateway.config));
            gateway.child.kill(signal);
            const begun = /^RELOADING=1\|MONOTONIC_USEC=(\d+)\|STATUS=(.*)$/.exec(await manager.next(++count));
            assert.equal(begun?.[2], status);
            assert.ok(Number(begun[1]) >= before && Number(begun[1]) <= microseconds(), begun[1]);
            assert.equal(await manager.next(++count), ready);
            await gateway.logged(logged, at);
            const beats = manager.beats;
            await until('it lives', () => manager.beats > beats + 1);
            for (const { pid } of gateway.children()) assert.doesNotMatch(readFileSync(`/proc/${pid}/environ`, 'utf8'), /NOTIFY_SOCKET|WATCHDOG/);
        }
        gateway.child.kill('SIGTERM');
        assert.deepEqual(await gateway.exited, { code: 0, signal: null });
        assert.equal(await manager.next(++count), 'STOPPING=1|STATUS=finishing what is in flight');
        assert.equal(manager.messages.length, count);
        // The manager listens to the main process only.
        for (const [pid] of manager.all) assert.equal(pid, gateway.supervisorPid);
    });
});

test('abstract sockets work too; the watchdog of another process is not ours', async () => {
    await withManager(`@dgate-notify-${process.pid}`, { WATCHDOG_USEC: '1000', WATCHDOG_PID: '1' }, async (gateway, manager) => {
        assert.match(await manager.next(1), /^READY=1\|/);
        await gateway.stop();
        assert.match(await manager.next(2), /^STOPPING=1\|/);
        assert.equal(manager.beats, 0);
    });
});

test('a manager that is gone, or a name that is none, costs a line in the log', async () => {
    for (const [name, line] of [[join(directory, 'gone'), /cannot notify the service manager: \S+gone: No such file/], ['vsock:1', /cannot notify the service manager: invalid NOTIFY_SOCKET vsock:1/]])
        await withGateway({}, async (gateway) => {
            await until('it is logged', () => line.test(gateway.log));
            assert.equal((await gateway.proxy('/')).status, 404);
        }, { env: { NOTIFY_SOCKET: name } });
});
