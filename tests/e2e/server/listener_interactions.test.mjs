// Listeners together with other features: each other, the cache, route explain and the drain timeouts.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { freePort, withGateway, withUpstream } from '../lib/gateway.mjs';
import { outcomeOf } from '../lib/listeners.mjs';
import { Raw } from '../lib/raw.mjs';
import { accessLine, addListener, expose, greeter, greeting, startTcpGateway, tcpConfig } from '../lib/tcp_routes.mjs';

let gateway, upstream;

before(async () => {
    upstream = await greeter('a');
    gateway = await startTcpGateway();
});

after(async () => {
    await gateway.killAll();
    await gateway.remove();
});

test('two TCP routes cannot relay to each other', async () => {
    const first = await expose(gateway, 'first', { urls: [upstream.url] });
    const second = await expose(gateway, 'second', { urls: [`tcp://127.0.0.1:${first}`] });
    await gateway.put('service', { name: 'first', urls: [`tcp://localhost:${second}`] });
    assert.equal(await greeting(first), null);
    await accessLine(gateway, { route: 'first', status: 502 });
});

test('a TCP route reaches an HTTP listener, and its own port on another address', async () => {
    const web = await addListener(gateway, 'web', { protocol: 'http' });
    await gateway.put('route', { name: 'web', listeners: ['web'], paths: ['/'], methods: ['GET'], policies: { respond: { text: 'web' } } });
    const port = await expose(gateway, 'front', { urls: [`tcp://127.0.0.1:${web}`] });
    assert.equal(await outcomeOf(`http://127.0.0.1:${port}/`), 'web');
    await greeter('b', { host: '127.0.0.2', port });
    await gateway.put('service', { name: 'front', urls: [`tcp://127.0.0.2:${port}`] });
    assert.equal(await greeting(port), 'b');
});

test('a tls listener cannot become tcp while a route has hosts', async () => {
    const port = await expose(gateway, 'sni', { urls: [upstream.url] }, { hosts: ['db.test'] }, { protocol: 'tls' });
    const tcp = { name: 'sni', port, protocol: 'tcp', namespaces: ['default'] };
    const { status, json } = await gateway.admin('PUT', '/api/v1/listener', tcp);
    assert.deepEqual([status, json.errors.map((p) => `${p.path} ${p.code}`)], [400, ['protocol in_use']]);
    await gateway.put('route', { name: 'sni', listeners: ['sni'], service: 'sni', hosts: [] });
    await gateway.put('listener', tcp);
    assert.equal(await greeting(port), 'a');
});

test('route explain knows tcp and tls listeners', async () => {
    const tls = await expose(gateway, 'wild', { urls: [upstream.url] }, { hosts: ['*.db.test'] }, { protocol: 'tls' });
    await gateway.put('route', { name: 'exact', listeners: ['wild'], service: 'wild', hosts: ['one.db.test'] });
    const tcp = await expose(gateway, 'plain', { urls: [upstream.url] });
    await gateway.put('route', { name: 'http', paths: ['/**'], methods: ['*'], service: 'wild' });
    for (const [url, route] of [
        [`tls://one.db.test:${tls}`, 'exact'], [`https://two.db.test:${tls}/x`, 'wild'], [`tcp://127.0.0.1:${tcp}`, 'plain'],
        [`tls://other.test:${tls}`, undefined], [`tcp://127.0.0.1:${await freePort()}`, undefined],
    ]) {
        const { status, stdout } = await cli(gateway.adminUrl, ['route', 'explain', url, '-o', 'json']);
        assert.deepEqual([status, JSON.parse(stdout).route?.name], [route ? 0 : 1, route], url);
    }
});

test('a response that names the port of one listener is not served from the cache on another', async () => {
    let count = 0;
    await withUpstream((req, res) => res.end(`${req.headers['x-forwarded-port']} ${++count}`), async (url) => {
        const inner = await addListener(gateway, 'inner', { protocol: 'http' });
        const outer = await addListener(gateway, 'outer', { protocol: 'http', publicPort: 80 });
        await gateway.put('service', { name: 'page', urls: [url] });
        await gateway.put('route', { name: 'page', listeners: ['inner', 'outer'], paths: ['/'], methods: ['GET'], service: 'page', policies: { cache: { ttl: '1h' } } });
        const seen = [];
        for (const port of [inner, outer, inner, outer]) seen.push(await outcomeOf(`http://127.0.0.1:${port}/`, 'shop.test'));
        assert.deepEqual(seen, [`${inner} 1`, '80 2', `${inner} 1`, '80 2']);
    });
});

test('connections that outlast a reload or a shutdown are reset and logged', async () => {
    await withGateway(tcpConfig({ limits: { drain_timeout_ms: 100, shutdown_grace_ms: 100 } }), async (own) => {
        const port = await expose(own, 'db', { urls: [upstream.url] });
        own.config.proxy.global_headers = { 'X-Version': 'two' };
        writeFileSync(own.file, JSON.stringify(own.config));
        for (const signal of ['SIGHUP', 'SIGTERM']) {
            const client = await (await Raw.connect(port)).send(signal).see(/a\nSIG(HUP|TERM)/);
            own.child.kill(signal);
            await client.end(60000);
            assert.equal(client.error?.code, 'ECONNRESET', signal);
            await accessLine(own, { route: 'db', status: 200, request_bytes: signal.length });
        }
        assert.deepEqual(await own.exited, { code: 0, signal: null });
    });
});
