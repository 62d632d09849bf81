// Changed certificate files take effect without a reload, and cut no connection.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import net from 'node:net';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import tls from 'node:tls';
import { WebSocket, WebSocketServer } from 'ws';
import { TestCa } from '../lib/certificates.mjs';
import { freePort, request, temporaryDirectory, tlsPortOf, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { shown } from '../lib/tls_client.mjs';

const ca = new TestCa();
const showsName = (port, servername, name) => until(`${name} is shown`, async () => (await shown(port, servername)).subject.CN === name);

function swapLink(target, path) {
    symlinkSync(target, `${path}.new`);
    renameSync(`${path}.new`, path);
}

// A directory like a Kubernetes volume: each file links into ..data, and an update swaps that link.
function volume(files) {
    const dir = temporaryDirectory();
    let version = 0;
    const update = (texts) => {
        mkdirSync(join(dir, `..${++version}`));
        for (const name of Object.keys(files)) writeFileSync(join(dir, `..${version}`, name), texts[name]);
        swapLink(`..${version}`, join(dir, '..data'));
        rmSync(join(dir, `..${version - 1}`), { recursive: true, force: true });
    };
    update(files);
    for (const name of Object.keys(files)) symlinkSync(join('..data', name), join(dir, name));
    return { update, path: (name) => join(dir, name) };
}

const pair = (...names) => {
    const { cert, key } = ca.issue(names);
    return { cert, key };
};

describe('certificate files', { concurrency: 3 }, () => {
    it('of the listeners are loaded while a stream and a WebSocket stay open', async () => {
        const files = volume(pair('first.test'));
        const keys = { cert_file: files.path('cert'), key_file: files.path('key') };
        const adminPort = await freePort();
        let events;
        await withUpstream((req, res) => (events = res).write('one\n'), (url, server) => withGateway({ proxy: { tls: { port: 0, ...keys } }, admin: { tls: { port: adminPort, ...keys } } }, async (gateway) => {
            const port = await tlsPortOf(gateway);
            await gateway.put('service', { name: 's', urls: [url] });
            await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], service: 's' });
            let received = '';
            const stream = https.get({ host: '127.0.0.1', port, ca: ca.cert, servername: 'first.test' }, (res) => res.on('data', (chunk) => (received += chunk)));
            await until('the stream is open', () => received === 'one\n');
            new WebSocketServer({ server }).on('connection', (peer) => peer.on('error', () => {}).on('message', (data) => peer.send(data)));
            const socket = new WebSocket(`wss://127.0.0.1:${port}/`, { ca: ca.cert, servername: 'first.test' });
            await once(socket, 'open');
            const pids = () => gateway.children().map((c) => c.pid).sort();
            const before = pids();
            const everyWorkerShows = (name) => until(`all show ${name}`, async () => (await Promise.all(Array.from({ length: 12 }, () => shown(port)))).every((c) => c.subject.CN === name));

            files.update(ca.issue(['second.test'], { days: 300 }));
            await everyWorkerShows('second.test');
            await showsName(adminPort, undefined, 'second.test');
            await until('the new expiry is known', async () => (await gateway.admin('GET', '/api/v1/stats/server')).json.data.certificates
                .every((c) => Date.parse(c.expiresAt) > Date.now() + 200 * 86400000));

            // As certbot does: one link after the other. The mismatched pair is not used.
            const third = ca.issue(['third.test']);
            swapLink(third.certFile, keys.cert_file);
            await gateway.logged(/warn .*proxy.tls keeps its certificates/);
            await everyWorkerShows('second.test');
            swapLink(third.keyFile, keys.key_file);
            await everyWorkerShows('third.test');

            events.end('two\n');
            await until('the stream goes on', () => received === 'one\ntwo\n');
            stream.destroy();
            let echoed;
            socket.on('message', (data) => (echoed = String(data))).send('still open');
            await until('the WebSocket goes on', () => echoed === 'still open');
            socket.terminate();
            assert.deepEqual(pids(), before);

            // New processes start with the configuration of the last reload.
            for (const pid of before) process.kill(pid, 'SIGKILL');
            assert.equal((await until('a new worker serves', () => shown(port))).subject.CN, 'third.test');
            assert.equal((await shown(adminPort)).subject.CN, 'third.test');
        }));
    });

    it('of init_resources are written into their resources, and nothing else is', async () => {
        const [oldCa, newCa] = [new TestCa(), new TestCa()];
        const shop = volume(pair('first.test', 'shop.test'));
        const trust = volume({ ca: oldCa.cert });
        const resources = {
            domains: [
                { name: 'shop', patterns: ['shop.test'], certFile: shop.path('cert'), key_file: shop.path('key') },
                { name: 'partners', patterns: ['partners.test'], clientCaFile: trust.path('ca') },
            ],
            services: [{ name: 's', urls: ['https://127.0.0.1:1'], tlsCaFile: trust.path('ca') }],
        };
        await withGateway({ workers: 1, proxy: { tls: { port: 0, auto_generate: true }, init_resources: resources } }, async (gateway) => {
            const port = await tlsPortOf(gateway);
            const read = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
            assert.equal((await gateway.admin('PATCH', '/api/v1/domain/shop', { priority: 7 })).status, 200);
            const second = pair('second.test', 'shop.test');
            shop.update({ cert: second.cert + second.key, key: second.key });
            trust.update({ ca: '' });
            await showsName(port, 'shop.test', 'second.test');
            const { priority, cert } = await read('domain/shop');
            assert.deepEqual([priority, cert], [7, second.cert]);

            // An empty file does not remove the CA.
            await gateway.logged(/warn .*domain default\/partners keeps its certificates/);
            assert.equal((await read('domain/partners')).clientCa, oldCa.cert);
            writeFileSync(trust.path('ca'), newCa.cert);
            const client = { ...newCa.issue(['client']), servername: 'partners.test', headers: { host: 'partners.test' }, rejectUnauthorized: false };
            await until('the new CA admits its client', async () => (await request(`https://127.0.0.1:${port}/`, client)).status === 404);
            await until('the service has it', async () => (await read('service/s')).tlsCa === newCa.cert);
        });
    });

    it('for an external etcd are used from the next request on', async () => {
        const [port, peerPort] = [await freePort(), await freePort()];
        const [client, peer] = [port, peerPort].map((n) => `http://127.0.0.1:${n}`);
        const dir = temporaryDirectory();
        const etcd = spawn('etcd', ['--name=one', `--data-dir=${dir}`, `--listen-client-urls=${client}`, `--advertise-client-urls=${client}`,
            `--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`, `--initial-cluster=one=${peer}`], { stdio: 'ignore' });
        // Terminates TLS for etcd, to see the client certificates.
        const seen = new Set();
        const front = tls.createServer({ ...pair('127.0.0.1'), ca: ca.cert, requestCert: true, ALPNProtocols: ['h2'] }, (socket) => {
            seen.add(socket.getPeerCertificate().subject.CN);
            const back = net.connect(port, '127.0.0.1').on('error', () => socket.destroy());
            socket.on('error', () => back.destroy()).pipe(back).pipe(socket);
        });
        try {
            await new Promise((done) => front.listen(0, '127.0.0.1', done));
            await until('etcd is healthy', async () => (await request(`${client}/health`)).status === 200);
            const files = volume({ ...pair('first'), ca: ca.cert });
            const cluster = { enabled: true, endpoints: `https://127.0.0.1:${front.address().port}`, ca_file: files.path('ca'), cert_file: files.path('cert'), key_file: files.path('key') };
            await withGateway({ workers: 1, node_id: 'a', cluster }, async (gateway) => {
                const at = gateway.log.length;
                files.update({ ...pair('second'), ca: ca.cert });
                await gateway.logged(/loaded the certificate files for etcd/, at);
                await gateway.put('namespace', { name: 'after' });
                assert.deepEqual([...seen], ['first', 'second']);
            });
        } finally {
            etcd.kill('SIGKILL');
            front.close();
            rmSync(dir, { recursive: true, force: true });
        }
    });
});
