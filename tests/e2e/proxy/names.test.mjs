// Names of upstreams: the system's files, which change, and names of this machine.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import dgram from 'node:dgram';
import http from 'node:http';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { SERVER, temporaryDirectory, until, withGateway } from '../lib/gateway.mjs';

// Says at which address it was asked.
let upstream;
let port;
const folder = temporaryDirectory();

before(async () => {
    upstream = http.createServer((req, res) => res.end(req.socket.localAddress.replace('::ffff:', '')));
    await new Promise((done) => upstream.listen(0, '0.0.0.0', done));
    port = upstream.address().port;
});

after(() => {
    upstream.closeAllConnections();
    upstream.close();
    rmSync(folder, { recursive: true });
});

function withService(host, options, fn, proxy = {}) {
    return withGateway({ workers: 1, proxy }, async (gateway) => {
        await gateway.put('service', { name: 's', urls: [`http://${host}:${port}`] });
        await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's' });
        const ask = async () => {
            const answer = await gateway.proxy('/');
            assert.equal(answer.status, 200, answer.text);
            return answer.text;
        };
        await fn(ask, gateway);
    }, options);
}

test('a change of the hosts file is noticed under traffic', async () => {
    const hosts = join(folder, 'hosts');
    writeFileSync(hosts, '127.0.0.1 up.test\n');
    await withService('up.test', { env: { CARES_HOSTS: hosts } }, async (ask) => {
        assert.equal(await ask(), '127.0.0.1');
        writeFileSync(hosts, '127.0.0.2 up.test\n');
        await until('requests go there', async () => (await ask()) === '127.0.0.2');
    });
});

test('names below localhost are this machine, for services and for fetch', () =>
    withService('app.localhost', {}, async (ask, gateway) => {
        assert.equal(await ask(), '127.0.0.1');
        await gateway.module('m', `export const requestHandler = async (ctx) => ctx.response().send(await (await fetch('http://Other.App.localhost:${port}/')).text());`);
        await gateway.put('route', { name: 'f', paths: ['/fetch'], methods: ['*'], modules: ['m'] });
        assert.equal((await gateway.proxy('/fetch')).text, '127.0.0.1');
    }));

// A name server that answers every question for an IPv4 address with the same one, and says nothing to others.
async function nameServer(address, answer, port = 53) {
    const socket = Object.assign(dgram.createSocket('udp4'), { ignored: 0 });
    await new Promise((done, fail) => socket.once('error', fail).bind(port, address, done));
    socket.on('message', (m, from) => {
        const end = m.indexOf(0, 12) + 5;
        if (m[end - 3] !== 1) return socket.ignored++;
        const head = Buffer.from([m[0], m[1], 0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0]);
        const record = Buffer.from([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, ...answer]);
        socket.send(Buffer.concat([head, m.subarray(12, end), record]), from.port, from.address);
    });
    return socket;
}

test('dns_server is asked instead of those of resolv.conf', async () => {
    const server = await nameServer('127.0.0.1', [127, 0, 0, 3], 0);
    try {
        await withService('up.test', {}, async (ask) => assert.equal(await ask(), '127.0.0.3'), { client_transport: { dns_server: `127.0.0.1:${server.address().port}` } });
    } finally {
        server.close();
    }
});

test('a change of resolv.conf is noticed; a name server without answers for IPv6 costs no seconds', async (t) => {
    const conf = join(folder, 'resolv.conf');
    const mount = ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/resolv.conf && exec "$@"', conf];
    writeFileSync(conf, 'nameserver 127.0.0.1\n');
    if (spawnSync(mount[0], [...mount.slice(1), 'true']).status !== 0) return t.skip(process.getuid() === 0 ? 'needs namespaces' : 'needs root');
    const servers = [];
    try {
        for (const last of [1, 2]) servers.push(await nameServer(`127.0.0.${last}`, [127, 0, 0, last]));
    } catch {
        servers.forEach((s) => s.close());
        return t.skip('needs port 53');
    }
    try {
        await withService('up.test', { command: [...mount, SERVER] }, async (ask) => {
            assert.equal(await ask(), '127.0.0.1');
            assert.equal(servers[0].ignored, 1, 'the request does not wait for the AAAA query to time out and be repeated');
            writeFileSync(conf, 'nameserver 127.0.0.2\n');
            await until('the other server is asked', async () => (await ask()) === '127.0.0.2');
        });
        // With dns_domains, the first server is dns_server and the second that of resolv.conf.
        const sites = { 'http://in': `http://up.service.Consul:${port}`, 'http://out': `http://up.notconsul:${port}` };
        await withGateway({ workers: 1, sites, proxy: { client_transport: { dns_server: '127.0.0.1', dns_domains: ['consul'] } } }, async (gateway) => {
            for (const [host, address] of [['in', '127.0.0.1'], ['out', '127.0.0.2']]) assert.equal((await gateway.proxy('/', { headers: { host } })).text, address);
        }, { command: [...mount, SERVER] });
    } finally {
        servers.forEach((s) => s.close());
    }
});
