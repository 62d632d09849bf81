// A long run of JavaScript delays the other requests of its worker, but does not make their timeouts expire.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http2 from 'node:http2';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import test from 'node:test';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';

const TIMEOUT_MS = 1500;
// The module runs for longer than the timeouts. It starts when the request arrives, or in a timer.
const SOURCE = `export async function requestModifier(ctx) {
    if (ctx.query().get('skip')) return;
    if (ctx.query().get('later')) await new Promise((resolve) => setTimeout(resolve, 1));
    for (const end = Date.now() + ${TIMEOUT_MS + 200}; Date.now() < end;);
}`;

// Calls fn with a gateway whose /stall runs SOURCE, and with the responses that /held has not sent yet.
const withStalls = (limits, fn) => {
    const held = [];
    return withUpstream((req, res) => (req.url === '/held' ? held.push(res) : setTimeout(() => res.end('ok'), 50)), (url) =>
        withGateway({ workers: 1, proxy: { enable_h2c: true }, limits: { module_cpu_ms: 10000, hang_cpu_ms: 20000, ...limits } }, async (gateway) => {
            await gateway.module('stall', SOURCE);
            await gateway.put('service', { name: 's', urls: [url] });
            await gateway.put('route', { name: 'stall', paths: ['/stall'], methods: ['GET'], service: 's', modules: ['stall'] });
            await gateway.put('route', { name: 'plain', paths: ['/plain', '/held'], methods: ['GET'], service: 's' });
            await gateway.proxy('/stall?skip=1'); // loads the module, and leaves a connection in the pool
            await fn(gateway, held);
        }));
};

// Calls fn while the worker runs the module.
async function during(gateway, path, fn) {
    const [{ pid }] = gateway.children('worker');
    const ticks = () => Number(readFileSync(`/proc/${pid}/task/${pid}/stat`, 'utf8').split(') ')[1].split(' ')[11]);
    const before = ticks();
    let isOver = false;
    const stall = gateway.proxy(path).finally(() => (isOver = true));
    await until('the module runs', () => isOver || ticks() >= before + 5, 15000, 5);
    return (await Promise.all([fn(), stall]))[0];
}

for (const path of ['/stall', '/stall?later=1']) {
    test(`request headers that arrive during ${path} are served`, () => withStalls({ header_timeout_ms: TIMEOUT_MS }, async (gateway) => {
        const socket = net.connect(gateway.proxyPort, '127.0.0.1');
        await once(socket, 'connect');
        const response = await during(gateway, path, () => {
            socket.write('GET /plain HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
            return text(socket);
        });
        assert.match(response, /^HTTP\/1.1 200/);
    }));

    test(`responses that arrive during ${path} are forwarded`, () => withStalls({ request_timeout_ms: TIMEOUT_MS }, async (gateway, held) => {
        const session = http2.connect(gateway.proxyUrl);
        const statuses = Promise.all([
            gateway.proxy('/held').then((response) => response.status),
            once(session.request({ ':path': '/held' }).resume(), 'response').then(([headers]) => headers[':status']),
        ]).finally(() => session.destroy());
        await until('the upstream has both requests', () => held.length === 2);
        await during(gateway, path, () => held.forEach((res) => res.end('ok')));
        assert.deepEqual(await statuses, [200, 200]);
    }));

    test(`the upstream of ${path} gets its whole timeout`, () => withStalls({ request_timeout_ms: TIMEOUT_MS }, async (gateway) => {
        assert.equal((await gateway.proxy(path)).text, 'ok');
    }));
}
