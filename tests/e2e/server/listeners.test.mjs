// The ports of listeners: binding and closing at run time, and keeping them while processes are replaced.
import assert from 'node:assert/strict';
import { copyFileSync, rmSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { cli } from '../lib/cli.mjs';
import { settled, withServers } from '../lib/cluster.mjs';
import { filesWith, newKey, storageWith, usesKey } from '../lib/encryption.mjs';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { freePort, Gateway, isFree, request, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { LISTENER_PORTS, outcomeOf, textRoute } from '../lib/listeners.mjs';
import { Load } from '../lib/load.mjs';
import { metrics } from '../lib/metrics.mjs';
import { Raw } from '../lib/raw.mjs';
import { shown } from '../lib/tls_client.mjs';

const CONFIG = { proxy: { listener_ports: LISTENER_PORTS } };
const urlOf = (port) => `http://127.0.0.1:${port}/`;
const statusOf = async (gateway) => (await gateway.admin('GET', '/api/v1/listener-status')).json.data;

async function addListener(gateway, name, port) {
    await gateway.put('listener', { name, port, namespaces: ['default'] });
    await gateway.put('route', textRoute(name, [name], name));
}

async function replaceProcesses(gateway, signal, done) {
    const from = gateway.log.length;
    writeFileSync(gateway.file, JSON.stringify(gateway.config));
    gateway.child.kill(signal);
    await until(`the log has ${done}`, () => gateway.log.includes(done, from), 60000);
}

test('no port is allowed by default', () => withGateway({ workers: 1 }, async (gateway) => {
    const port = await freePort();
    const response = await gateway.admin('PUT', '/api/v1/listener/l', { port, namespaces: ['default'] });
    assertError(response, invalid('port', 'invalid_value', 'proxy.listener_ports'));
    assert.equal(await isFree(port), true);
}));

test('a port is open when the PUT returns, and closed when the DELETE returns', async () => {
    const port = await freePort();
    await withGateway({ proxy: { ...CONFIG.proxy, host: ['127.0.0.2', '127.0.0.1'] } }, async (gateway) => {
        await addListener(gateway, 'l', port);
        assert.equal(await outcomeOf(urlOf(port)), 'l');
        assert.equal(await outcomeOf(`http://127.0.0.2:${port}/`), 'l');
        assert.equal(await outcomeOf(gateway.proxyUrl), '404 no_route', 'the route is only on its listener');
        assertError(await gateway.admin('DELETE', '/api/v1/listener/l'), coded('in_use', 'route default/l'));
        await gateway.admin('DELETE', '/api/v1/route/l');
        for (let i = 0; i < 10; i++) {
            assert.equal((await gateway.admin('DELETE', '/api/v1/listener/l')).status, 200);
            assert.equal(await outcomeOf(urlOf(port)), 'ECONNREFUSED');
            await gateway.put('listener', { name: 'l', port, namespaces: ['default'] });
            assert.equal(await outcomeOf(urlOf(port)), '404 no_route');
        }
    });
});

test('a moved listener finishes its requests and closes its idle connections', async () => {
    const [first, second] = [await freePort(), await freePort()];
    let held;
    await withUpstream((req, res) => (req.url === '/hold' ? (held = res) : res.end('now')), (url) => withGateway(CONFIG, async (gateway) => {
        await gateway.put('listener', { name: 'l', port: first, namespaces: ['default'] });
        await gateway.put('service', { name: 's', urls: [url] });
        await gateway.put('route', { name: 'r', listeners: ['l'], paths: ['/**'], methods: ['GET'], service: 's' });
        const idle = (await Raw.connect(first)).send('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
        await idle.see(/now$/);
        const busy = (await Raw.connect(first)).send('GET /hold HTTP/1.1\r\nHost: a\r\n\r\n');
        await until('the upstream has the request', () => held);
        await gateway.admin('PATCH', '/api/v1/listener/l', { port: second });
        assert.equal(await outcomeOf(urlOf(first)), 'ECONNREFUSED');
        assert.equal(await outcomeOf(urlOf(second)), 'now');
        await until('the idle connection is closed', () => idle.ended);
        held.end('late');
        await busy.see(/late$/);
        assert.match(busy.text, /^connection: close/im);
        busy.close();
        idle.close();
    }));
});

test('a stopped worker neither keeps a port nor misses its new socket', () => withGateway({ ...CONFIG, limits: { confirm_timeout_ms: 100 } }, async (gateway) => {
    const port = await freePort();
    const listener = { name: 'l', port, namespaces: ['default'] };
    const [one, other] = gateway.children('worker');
    await gateway.put('listener', listener);
    assert.equal(await outcomeOf(urlOf(port)), '404 no_route');
    try {
        process.kill(one.pid, 'SIGSTOP');
        await gateway.admin('DELETE', '/api/v1/listener/l');
        assert.equal(await isFree(port), true);
        await addListener(gateway, 'l', port);
        assert.equal(await outcomeOf(urlOf(port)), 'l');
        process.kill(other.pid, 'SIGSTOP');
        process.kill(one.pid, 'SIGCONT');
        assert.equal(await outcomeOf(urlOf(port)), 'l');
    } finally {
        for (const { pid } of [one, other]) process.kill(pid, 'SIGCONT');
    }
}));

test('a port in use is reported, and bound once it is free', () => withGateway({ ...CONFIG, workers: 1 }, async (gateway) => {
    const port = await freePort();
    const labels = `listener="l",port="${port}"`;
    const other = net.createServer();
    await new Promise((done) => other.listen(port, '127.0.0.1', done));
    try {
        await addListener(gateway, 'l', port);
        const [row] = await statusOf(gateway);
        assert.deepEqual({ ...row, error: undefined }, { name: 'l', port, protocol: 'http', state: 'failed', error: undefined });
        assert.match(row.error, /in use/);
        await gateway.logged(`listener l: cannot bind port ${port}`);
        const seen = await metrics(gateway);
        assert.equal(seen.value('dgate_listener_up', labels), 0);
        assert.ok(seen.value('dgate_listener_bind_failures_total') >= 1);
        assert.equal(seen.value('dgate_job_failing', 'name="listener"'), 1);
        assert.deepEqual(JSON.parse((await cli(gateway.adminUrl, ['listener', 'status'])).stdout), [row]);
    } finally {
        other.close();
    }
    await until('the port is bound', async () => (await statusOf(gateway))[0].state === 'listening');
    assert.equal(await outcomeOf(urlOf(port)), 'l');
    assert.equal((await metrics(gateway)).value('dgate_listener_up', labels), 1);
    assert.equal((await metrics(gateway)).value('dgate_job_failing', 'name="listener"'), 0);
}));

test('no request fails during changes, a reload, an upgrade and a crash of control', () => withGateway(CONFIG, async (gateway) => {
    const [port, other] = [await freePort(), await freePort()];
    await addListener(gateway, 'l', port);
    const load = new Load(urlOf(port), { kept: 1, fresh: 1 });
    try {
        for (let i = 0; i < 5; i++) {
            await gateway.put('listener', { name: 'l', port, namespaces: ['default'], strictMethods: i % 2 === 0 });
            await gateway.put('listener', { name: 'other', port: i % 2 === 0 ? other : port, hosts: ['other.example'], namespaces: ['*'] });
        }
        gateway.config.tags = ['reloaded'];
        await replaceProcesses(gateway, 'SIGHUP', 'reloaded: control');
        await load.more(10);
        await replaceProcesses(gateway, 'SIGUSR2', 'upgraded from');
        const [control] = gateway.children('control');
        process.kill(control.pid, 'SIGKILL');
        await until('the new control knows the ports', async () => (await statusOf(gateway)).filter((l) => l.state === 'listening').length === 2);
        await load.more(10);
    } finally {
        assert.deepEqual(await load.stop(), []);
    }
    await gateway.admin('DELETE', '/api/v1/listener/other');
    assert.equal(await isFree(other), true, 'the new supervisor knows the inherited sockets');
}));

test('connections wait for the replacement of the only worker, also without control', () => withGateway({ ...CONFIG, workers: 1 }, async (gateway) => {
    const port = await freePort();
    await addListener(gateway, 'l', port);
    const [[worker], [control]] = [gateway.children('worker'), gateway.children('control')];
    process.kill(control.pid, 'SIGSTOP');
    try {
        process.kill(worker.pid, 'SIGKILL');
        await gateway.logged('worker-0 ended with');
        assert.equal(await outcomeOf(urlOf(port)), 'l');
    } finally {
        process.kill(control.pid, 'SIGCONT');
    }
}));

test('a reload applies proxy.listener_ports to the stored listeners', () => withGateway({ ...CONFIG, workers: 1 }, async (gateway) => {
    const port = await freePort();
    await addListener(gateway, 'l', port);
    gateway.config.proxy.listener_ports = [];
    await replaceProcesses(gateway, 'SIGHUP', 'reloaded: control');
    assert.equal(await outcomeOf(urlOf(port)), 'ECONNREFUSED');
    assert.match((await statusOf(gateway))[0].error, /proxy\.listener_ports/);
    const again = await gateway.admin('PATCH', '/api/v1/listener/l', { tags: ['kept'] });
    assert.match(again.json.warnings[0], /proxy\.listener_ports/);
    gateway.config.proxy.listener_ports = [String(port)];
    await replaceProcesses(gateway, 'SIGHUP', 'reloaded: control');
    assert.equal(await outcomeOf(urlOf(port)), 'l');
}));

test('listeners are seeded, restarted, exported, applied, rolled back and restored', async () => {
    const port = await freePort();
    const resources = { listeners: [{ name: 'l', port, namespaces: ['default'] }], routes: [textRoute('r', ['l'], 'seeded')] };
    await withGateway({ workers: 1, proxy: { ...CONFIG.proxy, init_resources: resources } }, async (first) => {
        assert.equal(await outcomeOf(urlOf(port)), 'seeded');
        await first.stop();
        assert.equal(await isFree(port), true);
        const gateway = await new Gateway({ workers: 1, ...CONFIG }, { dir: first.dir }).start();
        try {
            const run = async (...args) => {
                const result = await cli(gateway.adminUrl, args);
                assert.equal(result.status, 0, result.stderr);
                return result.stdout;
            };
            const remove = async () => {
                await run('route', 'delete', 'r');
                await run('listener', 'delete', 'l');
                assert.equal(await isFree(port), true);
            };
            assert.equal(await outcomeOf(urlOf(port)), 'seeded');
            const file = join(gateway.dir, 'all.yaml');
            writeFileSync(file, await run('export'));
            const backup = (await gateway.admin('GET', '/api/v1/backup')).text;
            await remove();
            await run('apply', '-f', file);
            assert.equal(await outcomeOf(urlOf(port)), 'seeded');
            const [{ revision }] = (await gateway.admin('GET', '/api/v1/history')).json.data;
            await remove();
            assert.equal((await gateway.admin('POST', '/api/v1/rollback', { to: revision })).status, 200);
            assert.equal(await outcomeOf(urlOf(port)), 'seeded');
            await remove();
            const restored = await gateway.admin('POST', '/api/v1/restore', backup);
            assert.equal(restored.status, 200, restored.text);
            assert.equal((await request(urlOf(port))).text, 'seeded');
        } finally {
            await gateway.stop();
        }
    });
});

test('a certificate file is watched and monitored, and its key is encrypted at rest', async (t) => {
    const [ca, port, key] = [new TestCa(), await freePort(), newKey()];
    t.after(() => rmSync(ca.dir, { recursive: true }));
    const [first, second] = [ca.issue(['first.example']), ca.issue(['second.example'])];
    const listener = { name: 'l', port, protocol: 'https', namespaces: ['*'], certFile: first.certFile, keyFile: first.keyFile };
    const storage = storageWith(ca.dir, [key]);
    await withGateway({ workers: 1, storage, proxy: { ...CONFIG.proxy, init_resources: { listeners: [listener] } } }, async (gateway) => {
        assert.equal((await shown(port)).subject.CN, 'first.example');
        await usesKey(gateway, key);
        copyFileSync(second.certFile, first.certFile);
        copyFileSync(second.keyFile, first.keyFile);
        await until('the new certificate is served', async () => (await shown(port)).subject.CN === 'second.example', 30000, 100);
        await until('its expiry is known', async () => (await metrics(gateway)).value('dgate_certificate_expiry_seconds', 'certificate="listener l"'));
        assert.deepEqual(filesWith(storage.dir, second.key.split('\n')[1]), []);
    });
});

test('each node of a cluster binds by its own configuration', () => withServers(async (servers) => {
    const port = await freePort();
    const first = await servers.node('a', undefined, CONFIG);
    const second = await servers.node('b', first);
    await settled([first, second]);
    await first.put('listener?consistency=all', { name: 'l', port, namespaces: ['default'] });
    await second.put('route?consistency=all', textRoute('r', ['l'], 'replicated'));
    assert.equal(await outcomeOf(urlOf(port)), 'replicated');
    assert.equal((await statusOf(first))[0].state, 'listening');
    assert.match((await statusOf(second))[0].error, /proxy\.listener_ports/);
}));
