// An idle server sleeps, and keeps little memory for its file and for tunnels.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import net from 'node:net';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SANITIZED, until, withGateway } from '../lib/gateway.mjs';

const statusNumber = (path, name) => Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(readFileSync(`${path}/status`, 'utf8'))[1]);
const workerKib = (gateway) => statusNumber(`/proc/${gateway.children('worker')[0].pid}`, 'RssAnon');

// Of all threads of all processes. A slow machine only lowers the rate.
async function wakeupsPerSecond(gateway) {
    const pids = [gateway.supervisorPid, ...gateway.children().map(({ pid }) => pid)];
    const threads = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`));
    const count = () => threads.reduce((sum, path) => sum + statusNumber(path, 'voluntary_ctxt_switches'), 0);
    const [began, before] = [performance.now(), count()];
    await sleep(2000);
    return ((count() - before) * 1000) / (performance.now() - began);
}

const untilAsleep = (gateway, limit) => until('the server sleeps', async () => {
    const rate = await wakeupsPerSecond(gateway);
    assert.ok(rate < limit, `${rate} wake-ups a second`);
    return true;
}, 30000);

for (const workers of [1, 2]) {
    test(`an idle server wakes less than 10 times a second: ${workers} workers`, () => withGateway({ workers }, async (gateway) => {
        assert.equal((await gateway.proxy('/')).status, 404);
        await untilAsleep(gateway, 10);
    }));
}

test('a worker does not keep the resources of the file', async () => {
    const namespaces = [{ name: 'default' }];
    const routes = Array.from({ length: 2000 }, (_, i) => ({ name: `r${i}`, paths: [`/r${i}`], methods: ['GET'], policies: { respond: { text: 'ok' } } }));
    const empty = await withGateway({ workers: 1, proxy: { init_resources: { namespaces } } }, workerKib);
    await withGateway({ workers: 1, proxy: { init_resources: { namespaces, routes } } }, async (gateway) => {
        assert.equal((await gateway.proxy('/r1999')).text, 'ok');
        await until('the worker has trimmed its heap', () => {
            const kib = (workerKib(gateway) - empty) / routes.length;
            assert.ok(SANITIZED || kib < 0.9, `${kib} KiB per route`);
            return true;
        });
    });
});

test('an idle tunnel takes less than 9 KiB, and its heads may have any size', () => withGateway({ workers: 1 }, async (gateway) => {
    const UPGRADE = 'Connection: Upgrade\r\nUpgrade: echo\r\n';
    const BROWSER = Array.from({ length: 10 }, (_, i) => `X-${i}: ${'a'.repeat(i * 14)}\r\n`).join(''); // as many bytes and lines as one sends
    const sockets = [];
    let cookie, forwarded;
    const upstream = net.createServer((socket) => socket.on('error', () => {}).once('data', (data) => {
        forwarded = String(data);
        socket.write(`HTTP/1.1 101 Switching Protocols\r\n${UPGRADE}${cookie}\r\n`);
        socket.pipe(socket);
    }));
    const open = async (size) => {
        const socket = net.connect(gateway.proxyPort, '127.0.0.1').setEncoding('latin1');
        sockets.push(socket);
        cookie = `Set-Cookie: a=${'b'.repeat(size)}\r\n`;
        const headers = `${BROWSER}Cookie: a=${'c'.repeat(size)}\r\n`;
        socket.write(`GET / HTTP/1.1\r\nHost: localhost\r\n${headers}${UPGRADE}\r\n`);
        let head = '';
        while (!head.includes('\r\n\r\n')) head += await once(socket, 'data');
        assert.ok(head.startsWith('HTTP/1.1 101') && head.includes(cookie), head);
        assert.ok(forwarded.includes(headers), forwarded);
        socket.write('x');
        assert.deepEqual(await once(socket, 'data'), ['x']);
    };
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    try {
        await gateway.put('service', { name: 's', urls: [`http://127.0.0.1:${upstream.address().port}`] });
        await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], service: 's' });
        for (const size of [1, 3000, 8000]) await open(size);
        const before = workerKib(gateway);
        for (let i = 0; i < 200; i++) await open(1);
        const kib = (workerKib(gateway) - before) / 200;
        assert.ok(SANITIZED || kib < 9, `${kib} KiB`);
    } finally {
        for (const socket of sockets) socket.destroy();
        upstream.close();
    }
}));
