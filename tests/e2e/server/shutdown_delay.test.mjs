// limits.shutdown_delay_ms: a stopping server is not ready, but serves until the load balancer has noticed.
import assert from 'node:assert/strict';
import http2 from 'node:http2';
import { once } from 'node:events';
import { test } from 'node:test';
import { request, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { Raw } from '../lib/raw.mjs';

const GET = 'GET /ok HTTP/1.1\r\nHost: x\r\n\r\n';
const addRoute = (gateway) => gateway.put('route', { name: 'ok', paths: ['/ok'], methods: ['GET'], policies: { respond: { status: 200, text: 'fine' } } });

test('during the delay the server is not ready, accepts, and closes each connection after its response', async () => {
    const config = { workers: 1, limits: { shutdown_delay_ms: '10m', shutdown_grace_ms: 0 }, proxy: { health_path: '/health', enable_h2c: true } };
    await withGateway(config, async (gateway) => {
        await addRoute(gateway);
        const kept = await Raw.connect(gateway.proxyPort);
        await kept.send(GET).see(/fine/);
        assert.doesNotMatch(kept.text, /connection: close/i);
        const session = http2.connect(gateway.proxyUrl);
        const get = async () => (await once(session.request({ ':path': '/ok' }).end().resume(), 'response'))[0][':status'];
        assert.equal(await get(), 200);

        // A service manager may signal every process.
        for (const pid of [gateway.supervisorPid, ...gateway.children().map((c) => c.pid)]) process.kill(pid, 'SIGTERM');
        await until('the health path fails', async () => (await gateway.proxy('/health')).status === 503);
        await until('/readyz fails', async () => (await gateway.admin('GET', '/readyz')).status === 503);
        await gateway.logged('accepting connections for another 600000 ms');

        await kept.send(GET).see(/fine[^]*connection: close[^]*fine/i);
        await kept.end();
        const goaway = once(session, 'goaway');
        assert.equal(await get(), 200);
        await goaway;
        const fresh = await Raw.connect(gateway.proxyPort);
        await fresh.send(GET).see(/^HTTP\/1.1 200[^]*connection: close/i);
        for (const client of [kept, fresh, session]) client.close();

        gateway.child.kill('SIGTERM'); // a second signal ends the delay
        assert.deepEqual(await gateway.exited, { code: 0, signal: null });
    });
});

test('after the delay the port closes and requests in flight finish', async () => {
    let held;
    await withUpstream((req, res) => (held = res), async (url) => {
        await withGateway({ limits: { shutdown_delay_ms: 400, shutdown_grace_ms: 60000 } }, async (gateway) => {
            await gateway.put('service', { name: 's', urls: [url] });
            await gateway.put('route', { name: 'slow', paths: ['/slow'], methods: ['GET'], service: 's' });
            const slow = gateway.proxy('/slow');
            await until('the upstream has the request', () => held);
            const began = performance.now();
            gateway.child.kill('SIGTERM');
            await until('the port is closed', () => request(gateway.proxyUrl).then(() => false, (error) => error.code === 'ECONNREFUSED'));
            assert.ok(performance.now() - began >= 350);
            held.end('late');
            assert.equal((await slow).text, 'late');
            assert.deepEqual(await gateway.exited, { code: 0, signal: null });
            assert.doesNotMatch(gateway.log, /grace period/);
        });
    });
});
