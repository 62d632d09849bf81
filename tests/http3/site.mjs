// A gateway with HTTP/3 before an echoing upstream, and a relay that acts like a NAT or a lossy link.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import dgram from 'node:dgram';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TestCa } from '../e2e/lib/certificates.mjs';
import { SANITIZED, freePort, request, tlsPortOf, until, withGateway, withUpstream } from '../e2e/lib/gateway.mjs';
import { LISTENER_PORTS } from '../e2e/lib/listeners.mjs';
import { QuicGo } from './quic_go.mjs';

export const ca = new TestCa();
export const identity = ca.issue(['localhost', 'stream.localhost', '127.0.0.1', '127.0.0.2', '::1']);
const caFile = join(ca.dir, 'ca.pem');

// Returns the body and the HTTP version, as "ok 3", or curl's error.
export const curl = (url, ...more) => new Promise((done) => {
    execFile('curl', ['-sS', '--noproxy', '*', '--http3-only', '--cacert', caFile, '-m', '20', '-w', ' %{http_version}', ...more, url], (error, stdout, stderr) => done(error ? stderr : stdout));
});

export const altSvc = async (port, headers, path = '/') => (await request(`https://127.0.0.1:${port}${path}`, { ca: ca.cert, servername: 'localhost', headers })).headers['alt-svc'];

export async function bindUdp(port = 0, options = {}) {
    const socket = dgram.createSocket({ type: 'udp4', ...options });
    await once(socket.bind(port, '127.0.0.1'), 'listening');
    return socket.unref();
}

export const isUdpFree = (port) => bindUdp(port).then((socket) => once(socket.close(), 'close').then(() => true), () => false);

class Site {
    accepted = new Set(); // the X-Id of each request that reached the upstream
    held = []; // the responses to /held, which the test ends
    loads = [];

    respond(req, res) {
        this.accepted.add(req.headers['x-id']);
        if (req.url === '/held') this.held.push(res);
        else if (req.method === 'POST') req.pipe(res);
        else res.writeHead(200, { 'Alt-Svc': 'h3=":1"' }).end('ok');
    }

    listen(name, port, more = {}) {
        return this.gateway.put('listener', { name, port, protocol: 'https', namespaces: ['*'], cert: identity.cert, key: identity.key, ...more });
    }

    route(name, more = {}) {
        return this.gateway.put('route', { name, paths: ['/**'], methods: ['*'], service: 'up', tags: ['accept:mtls_bypass'], ...more });
    }

    // Its POST requests cannot be repeated, so the client hides no failure.
    load(flags = {}, port = this.port) {
        this.loads.push(new QuicGo({ url: 'https://localhost/', address: `127.0.0.1:${port}`, ca: caFile, post: 2000, pause: '5ms', ...flags }));
        return this.loads.at(-1);
    }

    // A request that meets a GOAWAY before it is sent may fail, or quic-go closes the connection under it.
    async assertNoLoss(load) {
        const totals = await load.stop();
        assert.deepEqual(totals.failures.filter(({ id, error }) => this.accepted.has(id) || !/graceful shutdown|H3_REQUEST_REJECTED|H3_NO_ERROR \(local\)/.test(error)), []);
        return totals;
    }

    async signal(name, text) {
        const from = this.gateway.log.length;
        this.gateway.child.kill(name);
        await until(`the log has ${text}`, () => this.gateway.log.includes(text, from), 60000);
    }

    // Replaces the workers, because a key changes.
    reload(proxy = {}) {
        const { config, file } = this.gateway;
        Object.assign(config.proxy, proxy);
        config.tags = [`reload-${this.gateway.log.length}`];
        writeFileSync(file, JSON.stringify(config));
        return this.signal('SIGHUP', 'reloaded: control and');
    }

    upgrade() {
        return this.signal('SIGUSR2', 'upgraded from');
    }
}

// config is merged into the gateway's; options are those of withGateway().
export async function withSite(config, fn, options) {
    const site = new Site();
    // Port 0 may give a number that a UDP client holds. HTTP/3 would then start late, or never.
    const tls = { port: await freePort(), cert_file: identity.certFile, key_file: identity.keyFile, ...config.proxy?.tls };
    const proxy = { enable_http3: true, listener_ports: LISTENER_PORTS, ...config.proxy, tls };
    return withUpstream((req, res) => site.respond(req, res), (url) => withGateway({ sandbox: { mode: SANITIZED ? 'off' : 'on' }, ...config, proxy }, async (gateway) => {
        Object.assign(site, { gateway, port: await tlsPortOf(gateway) });
        await gateway.put('service', { name: 'up', urls: [url] });
        await site.route('all');
        try {
            await fn(site);
        } finally {
            for (const load of site.loads) load.child.kill();
        }
    }, options));
}

// Relays one client to a port. It drops each dropEvery-th packet in either direction. After rebind(), the client's next
// packet leaves from another port, as with a NAT, and what arrives at the old one is lost.
export async function startRelay(port, dropEvery = Infinity) {
    const front = await bindUdp();
    const lossy = (send, count = 0) => (packet) => ++count % dropEvery === 0 || send(packet);
    let client;
    let back;
    let next;
    const toClient = lossy((packet) => front.send(packet, client.port, client.address));
    const toServer = lossy((packet) => back.send(packet, port, '127.0.0.1'));
    const rebind = async () => {
        next = (await bindUdp()).on('message', toClient);
    };
    await rebind();
    front.on('message', (packet, from) => {
        if (back !== next) back?.close();
        [client, back] = [from, next];
        toServer(packet);
    });
    return { port: front.address().port, rebind };
}
