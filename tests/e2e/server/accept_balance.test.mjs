// New connections go to the worker that has the fewest, and none is lost on the way.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import test from 'node:test';
import { openFilesOf } from '../lib/descriptors.mjs';
import { freePort, until, withGateway } from '../lib/gateway.mjs';
import { Load } from '../lib/load.mjs';
import { tcpConfig } from '../lib/tcp_routes.mjs';

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0', 'latin1');
const configOf = (workers) => tcpConfig({ workers, proxy: { enable_h2c: true, health_path: '/up', access_log: undefined } });

// Opens an HTTP/2 connection, and waits until a worker serves it.
async function connect(t, port) {
    const socket = net.connect(port, '127.0.0.1');
    t.after(() => socket.destroy());
    socket.write(PREFACE);
    await once(socket, 'data');
    socket.on('error', () => {});
    return socket;
}

function socketsOf(pid) {
    return openFilesOf(pid).filter((file) => file.startsWith('socket:')).length;
}

// A worker that waits 25 ms for a processor misses its turn, so the test does not demand equal shares.
// By chance alone, some worker is idle in nine runs of ten.
async function assertNoneIsIdle(t, gateway, port) {
    const pids = gateway.children('worker').map(({ pid }) => pid);
    const before = pids.map(socketsOf);
    for (let i = 0; i < 2 * pids.length; i++) await connect(t, port);
    const shares = pids.map((pid, i) => socketsOf(pid) - before[i]);
    assert.ok(Math.min(...shares) > 0, String(shares));
}

test('few connections leave no worker idle', (t) => withGateway(configOf(16), (gateway) => assertNoneIsIdle(t, gateway, gateway.proxyPort)));

test('the same holds for the port of a listener', (t) =>
    withGateway(configOf(8), async (gateway) => {
        const port = await freePort();
        const counts = () => gateway.children('worker').map(({ pid }) => socketsOf(pid));
        const before = counts();
        await gateway.put('listener', { name: 'extra', port, protocol: 'http', namespaces: ['default'] });
        await until('all workers have the socket', () => counts().every((n, i) => n > before[i]));
        await assertNoneIsIdle(t, gateway, port);
    }));

for (const signal of ['SIGSTOP', 'SIGKILL']) {
    test(`connections are served after ${signal} to the worker that has the fewest`, (t) =>
        withGateway(configOf(2), async (gateway) => {
            const pids = gateway.children('worker').map(({ pid }) => pid);
            const before = pids.map(socketsOf);
            await connect(t, gateway.proxyPort);
            const idle = pids.find((pid, i) => socketsOf(pid) === before[i]);
            process.kill(idle, signal);
            try {
                await Promise.all(Array.from({ length: 20 }, () => connect(t, gateway.proxyPort)));
            } finally {
                if (signal === 'SIGSTOP') process.kill(idle, 'SIGCONT');
            }
        }));
}

test('an upgrade loses no connection', () =>
    withGateway(configOf(3), async (gateway) => {
        const load = new Load(() => `${gateway.proxyUrl}/up`, { kept: 1, fresh: 2 });
        try {
            await load.more(10);
            const old = gateway.children('worker').map(({ pid }) => pid);
            process.kill(gateway.supervisorPid, 'SIGUSR2');
            await until('all workers are replaced', () => gateway.children('worker').every(({ pid }) => !old.includes(pid)), 60000);
            await load.more(10);
        } finally {
            await load.stop();
        }
        assert.deepEqual(load.failures, []);
    }));
