// node:net, node:tls, node:dns and cloudflare:sockets. tests/databases has real clients and servers.
import assert from 'node:assert/strict';
import { constants } from 'node:crypto';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import test, { after, before } from 'node:test';
import tls from 'node:tls';
import { TestCa } from '../lib/certificates.mjs';
import { freePort, Gateway, until } from '../lib/gateway.mjs';
import { callCase, caseModule, echo, PING, startTcpServer } from '../lib/tcp_servers.mjs';

const CASES = {
    ping: PING,
    events: `async ({ port }) => {
        const socket = new net.Socket(), seen = [];
        for (const name of ["connect", "ready", "finish", "end", "close"]) socket.on(name, () => seen.push(name));
        socket.connect(port, "localhost").setEncoding("utf8").on("data", (text) => seen.push(text));
        seen.push(socket.readyState);
        socket.write("é");
        await once(socket, "data");
        seen.push(socket.readyState, socket.remoteAddress, socket.remotePort === port, socket.bytesWritten, socket.bytesRead);
        await once(socket.end(), "close");
        return seen;
    }`,
    bulk: `async ({ port, size }) => {
        const socket = net.connect(port, "127.0.0.1"), data = Buffer.alloc(size, "0123456");
        socket.write("<");
        await once(socket, "connect");
        socket.cork();
        for (let at = 0; at < 300000; at += 30000) socket.write(data.subarray(at, at + 30000));
        socket.uncork();
        socket.write(data.subarray(300000));
        socket.end(">");
        const chunks = [];
        for await (const chunk of socket) chunks.push(chunk);
        return Buffer.concat(chunks).toString() === "<" + data + ">";
    }`,
    fill: `async ({ port }) => {
        const socket = (state.full = net.connect(port, "127.0.0.1").on("error", () => {}));
        await once(socket, "connect");
        let sent = 0;
        for (const chunk = Buffer.alloc(32768); socket.write(chunk); ) sent += chunk.length;
        return sent;
    }`,
    drain: 'async () => (state.full.writableLength > 0 && await once(state.full, "drain"), state.full.destroy().writableLength)',
    corked: `async ({ port }) => {
        const socket = net.connect(port, "127.0.0.1"), bytes = Buffer.alloc(5, "-");
        await once(socket, "connect");
        socket.cork();
        for (const chunk of [Buffer.from("a"), "b", Buffer.from("c"), "é", bytes]) socket.write(chunk);
        const sizes = [bytes.write("d", 0), bytes.write("é", 1, "utf8"), bytes.write("xyz", 4), Buffer.byteLength("ab"), Buffer.byteLength("é")];
        return [await textOf(socket.end()), sizes, bytes.toString("utf8", 0, 3), bytes.toString("utf8", 3, 9)];
    }`,
    hold: `async ({ port }) => void await once((state.held = net.connect(port, "127.0.0.1")), "readable")`,
    release: `async () => {
        const before = state.held.bytesRead;
        await once(state.held.resume(), "end");
        return [before, state.held.bytesRead];
    }`,
    timeout: `async ({ port }) => {
        const socket = net.connect({ port, host: "127.0.0.1", timeout: 20 });
        await once(socket, "timeout");
        return textOf(socket.end("still open"));
    }`,
    throws: `async ({ port }) => {
        const socket = net.connect(port, "127.0.0.1").on("data", () => { throw new Error("lost its place"); });
        socket.write("x");
        return [(await once(socket, "error"))[0].message, socket.destroyed];
    }`,
    open: 'async (options) => void net.connect(options).destroy()',
    aborted: 'async ({ port }) => (await once(net.connect({ port, host: "127.0.0.1", signal: AbortSignal.abort() }), "error"))[0].code',
    ready: `async (options) => {
        const socket = tls.connect({ host: "127.0.0.1", ...options });
        await once(socket, "ready");
        return textOf(socket.end("ready"));
    }`,
    again: `async ({ port }) => {
        const socket = new net.Socket(), seen = [];
        socket.on("data", (chunk) => seen.push(String(chunk)));
        for (const text of ["one", "three"]) seen.push(await once(socket.connect(port, "127.0.0.1").end(text), "close").then(() => socket.bytesWritten));
        return seen;
    }`,
    afterEnd: `async ({ port }) => {
        const socket = net.connect(port, "127.0.0.1").resume();
        await once(socket, "close");
        return new Promise((done) => socket.write("late", (error) => done(error.code)));
    }`,
    reset: `async ({ port }) => {
        const socket = net.connect(port, "127.0.0.1");
        await once(socket, "data");
        return once(socket.resetAndDestroy(), "close");
    }`,
    chain: `async (options) => {
        const socket = tls.connect({ host: "127.0.0.1", ...options });
        await once(socket, "secureConnect");
        const leaf = socket.getPeerCertificate(true), root = leaf.issuerCertificate;
        const facts = [leaf.nistCurve, root.subject.CN, root.issuerCertificate === root, "issuerCertificate" in socket.getPeerCertificate(),
            socket.getPeerX509Certificate().issuerCertificate.subject, socket.getCertificate().subject.CN, ["::1", "::2"].map((host) => !tls.checkServerIdentity(host, leaf))];
        try { socket.exportKeyingMaterial(8, "a"); } catch (error) { facts.push(error.message); }
        socket.destroy();
        return facts;
    }`,
    secureAgain: `async ({ port, ca }) => {
        const socket = tls.connect({ host: "127.0.0.1", port, ca }).resume().end();
        await once(socket, "close");
        const first = socket.authorized;
        const error = await once(socket.connect(port, "localhost"), "secureConnect").catch(({ code }) => code);
        return [first, error, socket.authorized];
    }`,
    versionOptions: `() => Object.entries(process.getBuiltinModule("crypto").constants).filter(([name]) => name.startsWith("SSL_OP_"))`,
    addresses: '(list) => list.map(net.isIP)',
    secure: `async ({ pin, ...options }) => {
        if (pin !== undefined) options.checkServerIdentity = (host, cert) => (cert.subject.CN === pin ? undefined : new Error("not pinned"));
        const socket = tls.connect({ host: "127.0.0.1", ...options });
        const text = await textOf(socket.end("secret"));
        const cert = socket.getPeerCertificate();
        return { text, isSocket: socket instanceof net.Socket, error: socket.authorizationError, alpn: socket.alpnProtocol, version: socket.getProtocol(),
            names: cert.subjectaltname, checks: ["a.db.test", "a.b.db.test", "127.0.0.1", "127.0.0.2"].map((host) => !tls.checkServerIdentity(host, cert)) };
    }`,
    upgrade: `async ({ port, ca }) => {
        const plain = net.connect(port, "127.0.0.1");
        plain.write("STARTTLS");
        await once(plain, "readable");
        const closed = once(plain, "close");
        const text = await textOf(tls.connect({ socket: plain, ca }).end("secret"));
        await closed;
        return text;
    }`,
    web: `async ({ port, ...options }) => {
        let socket = connect("127.0.0.1:" + port, options);
        if (options.secureTransport === "starttls") {
            const plain = socket;
            await plain.writable.getWriter().write(Buffer.from("STARTTLS"));
            await plain.readable.getReader().read();
            socket = plain.startTls({ ca: options.ca });
            await plain.closed;
        }
        const writer = socket.writable.getWriter();
        const { remoteAddress } = await socket.opened;
        void writer.write(new Uint8Array(200000).fill(97)).then(() => writer.close());
        const text = await textOf(socket.readable);
        await socket.closed;
        return [text.length, remoteAddress === "127.0.0.1:" + port];
    }`,
    webEnd: `async ({ port }) => {
        const socket = connect({ hostname: "127.0.0.1", port });
        const text = await textOf(socket.readable);
        await socket.closed;
        return [text, await socket.writable.getWriter().write("late").catch((error) => error.message)];
    }`,
    lookup: `async () => [
        await dns.promises.lookup("localhost", 4),
        await new Promise((done) => dns.lookup("localhost", { family: 4 }, (...args) => done(args))),
        await dns.promises.resolve4("localhost"),
    ]`,
    resolver: `async () => {
        const resolver = new dns.promises.Resolver(), cancelled = resolver.resolve4("localhost").catch((error) => error.code === dns.CANCELLED && error.code);
        resolver.cancel();
        return [
            await cancelled,
            await resolver.resolve4("localhost"),
            await new Promise((done) => new dns.Resolver({ timeout: 1000 }).resolve4("localhost", (...args) => done(args))),
        ];
    }`,
    ownerless: '({ port }) => process.getBuiltinModule("net").connect(port, "127.0.0.1")',
    mx: '() => dns.resolveMx("a.test", () => {})',
};

let gateway, ca, pem, plain, secure, starttls;
const servers = [];
const serve = async (...args) => servers.at(servers.push(await startTcpServer(...args)) - 1);
const call = (name, args) => callCase(gateway, '/', name, args);

async function deploy(to) {
    await to.put('namespace', { name: 'default', allowedSockets: ['127.0.0.1:*'] });
    await to.module('cases', caseModule(CASES), { moduleType: 'javascript' });
    await to.put('route', { name: 'cases', paths: ['/'], methods: ['POST'], modules: ['cases'] });
}

before(async () => {
    ca = new TestCa();
    pem = ca.issue(['db.test', '*.db.test', '127.0.0.1']);
    plain = await serve(echo);
    secure = await serve(echo, { ...pem, ALPNProtocols: ['two'] });
    starttls = await serve((socket) => socket.once('data', () => socket.write('go ahead, and some injected text', () => {
        echo(new tls.TLSSocket(socket, { isServer: true, allowHalfOpen: true, ...pem }).on('error', () => {}));
    })));
    gateway = await new Gateway({ workers: 1 }).start();
    await deploy(gateway);
});
after(async () => {
    for (const server of servers) server.stop();
    await gateway?.remove();
    rmSync(ca.dir, { recursive: true });
});

test('net.Socket has the events and states of Node.js', async () => {
    assert.deepEqual(await call('events', plain), ['opening', 'connect', 'ready', 'é', 'open', '127.0.0.1', true, 2, 2, 'finish', 'end', 'close']);
    assert.equal(await call('timeout', plain), 'still open');
    assert.equal(await call('aborted', plain), 'ABORT_ERR');
    assert.equal(await call('ready', { port: secure.port, ca: ca.cert }), 'ready');
    assert.deepEqual(await call('addresses', ['1.2.3.4', '::1', '::ffff:1.2.3.4', 'fe80::1%eth0', '1.2.3', '01.2.3.4', '1::2::3', 'db']), [4, 6, 6, 6, 0, 0, 0, 0]);
});

test('a socket connects again after it has closed, and can send a reset', async () => {
    assert.deepEqual(await call('again', plain), ['one', 3, 'three', 5]);
    assert.equal(await call('afterEnd', await serve((socket) => socket.resume().end())), 'EPIPE');
    let failed;
    assert.deepEqual(await call('reset', await serve((socket) => (failed = once(socket.resume(), 'error'), socket.write('hello')))), [false]);
    assert.equal((await failed)[0].code, 'ECONNRESET');
});

test('large and small writes arrive in order', async () => {
    assert.equal(await call('bulk', { port: plain.port, size: 1 << 20 }), true);
    assert.deepEqual(await call('corked', plain), ['abcédé-x', [1, 2, 1, 2, 2], 'dé', '-x']);
});

test('a peer that does not read stops the writer, and a module that does not read stops the peer', async () => {
    const deaf = await serve((socket) => socket.pause());
    assert.ok((await call('fill', deaf)) < 32 << 20);
    await until('the peer accepts', () => deaf.open.size > 0);
    for (const socket of deaf.open) socket.resume();
    assert.equal(await call('drain'), 0);

    const SIZE = 16 << 20;
    await call('hold', await serve((socket) => socket.end(Buffer.alloc(SIZE))));
    for (let i = 0; i < 5; i++) await call('ping', plain);
    const [before, all] = await call('release');
    assert.ok(before <= 256 << 10, String(before));
    assert.equal(all, SIZE);
});

test('failures have the codes of Node.js, and unsupported options their names', async () => {
    const port = await freePort();
    assert.deepEqual(await call('ping', { port }), { code: 'ECONNREFUSED', message: `connect ECONNREFUSED 127.0.0.1:${port}: Connection refused` });
    assert.equal((await call('ping', await serve((socket) => socket.once('data', () => socket.resetAndDestroy())))).code, 'ECONNRESET');
    assert.equal((await call('ping', { port, host: 'not a host' })).code, 'EINVAL');
    assert.equal((await call('open', { port: 70000 })).code, 'ERR_SOCKET_BAD_PORT');
    assert.match((await call('open', { path: `${gateway.dir}/x.sock` })).message, /no Unix sockets/);
    assert.match((await call('open', { port, localAddress: '127.0.0.1' })).message, /localAddress is not supported/);
    assert.match((await call('secure', { port, pfx: 'x' })).message, /pfx is not supported/);
    assert.match((await call('mx')).message, /dns.resolveMx is not supported/);
    assert.match((await call('ownerless', plain)).message, /need an import or require/);
});

test('an exception in a listener closes the socket', async () => {
    assert.deepEqual(await call('throws', plain), ['lost its place', true]);
    await gateway.logged(/in a listener of the socket to 127.0.0.1:\d+: Error: lost its place/);
});

test('TLS verifies the chain and the name before it sends anything', async () => {
    let received = '';
    const { port } = await serve((socket) => echo(socket.on('data', (chunk) => (received += chunk))), pem);
    assert.equal((await call('secure', { port, ca: ca.cert, servername: 'other.test' })).code, 'ERR_TLS_CERT_ALTNAME_INVALID');
    assert.match((await call('secure', { port })).code, /^UNABLE_TO_/);
    assert.match((await call('secure', { port, pin: 'db.test' })).code, /^UNABLE_TO_/);
    assert.equal((await call('secure', { port, ca: ca.cert, pin: 'other' })).message, 'not pinned');
    assert.match((await call('secure', { port, ca: 'no PEM' })).message, /TLS handshake failed/);
    assert.equal((await call('secure', { port, ca: ca.cert, servername: 'other.test', pin: 'db.test' })).text, 'secret');
    assert.equal(received, 'secret');
    assert.match((await call('secure', { port, rejectUnauthorized: false })).error, /^UNABLE_TO_/);
    assert.equal((await call('secure', { port: (await serve((socket) => socket.end('plain text\n'))).port })).code, 'EPROTO');
    assert.equal((await call('secure', { port: (await serve((socket) => socket.resume().end())).port })).code, 'ECONNRESET');
});

test('TLS has ALPN, versions and client certificates', async () => {
    assert.deepEqual(await call('secure', { port: secure.port, ca: [ca.cert], ALPNProtocols: ['one', 'two'] }), {
        text: 'secret', isSocket: true, error: null, alpn: 'two', version: 'TLSv1.3', names: 'DNS:db.test, DNS:*.db.test, IP Address:127.0.0.1', checks: [true, false, true, false],
    });
    const mutual = await serve((socket) => socket.resume().end(`${socket.servername} ${socket.getProtocol()} ${socket.getPeerCertificate().subject.CN}`),
        { ...pem, ca: ca.cert, requestCert: true });
    const { text } = await call('secure', { port: mutual.port, ca: ca.cert, cert: pem.cert, key: pem.key, servername: 'a.db.test', maxVersion: 'TLSv1.2' });
    assert.equal(text, 'a.db.test TLSv1.2 db.test');
});

test('a TLS socket shows the chain, and secureOptions can forbid a version', async () => {
    const { port } = await serve(echo, ca.issue(['six.test', '127.0.0.1', '::1']));
    assert.deepEqual(await call('chain', { port, ca: ca.cert, cert: pem.cert, key: pem.key }),
        ['P-256', 'test authority', true, false, 'CN=test authority', 'db.test', [true, false], 'TLSSocket.exportKeyingMaterial is not supported in modules']);
    assert.equal((await call('secure', { port, ca: ca.cert, secureOptions: constants.SSL_OP_NO_TLSv1_3 })).version, 'TLSv1.2');
});

test('crypto.constants has the bits of secureOptions for each version', async () => {
    const names = ['SSLv2', 'SSLv3', 'TLSv1', 'TLSv1_1', 'TLSv1_2', 'TLSv1_3'].map((version) => `SSL_OP_NO_${version}`);
    assert.deepEqual(await call('versionOptions'), names.map((name) => [name, constants[name]]));
});

test('a TLS socket that connects again verifies the new host', async () => {
    assert.deepEqual(await call('secureAgain', { port: secure.port, ca: ca.cert }), [true, 'ERR_TLS_CERT_ALTNAME_INVALID', false]);
});

test('an empty list of CAs trusts nobody', async (t) => {
    const own = await new Gateway({ workers: 1 }, { env: { SSL_CERT_FILE: `${ca.dir}/ca.pem` } }).start();
    t.after(() => own.remove());
    await deploy(own);
    assert.equal((await callCase(own, '/', 'secure', { port: secure.port })).text, 'secret');
    assert.match((await callCase(own, '/', 'secure', { port: secure.port, ca: [] })).code, /^UNABLE_TO_/);
});

test('an upgraded socket does not deliver what came before the handshake', async () => {
    assert.equal(await call('upgrade', { port: starttls.port, ca: ca.cert }), 'secret');
});

test('cloudflare:sockets works plain, with TLS and with startTls()', async () => {
    assert.deepEqual(await call('web', { port: plain.port }), [200000, true]);
    assert.deepEqual(await call('web', { port: secure.port, secureTransport: 'on', ca: ca.cert }), [200000, true]);
    assert.deepEqual(await call('web', { port: starttls.port, secureTransport: 'starttls', ca: ca.cert }), [200000, true]);
    assert.match((await call('web', { port: secure.port, secureTransport: 'on' })).message, /TLS handshake failed/);
    assert.equal((await call('web', { port: await freePort() })).code, 'ECONNREFUSED');
    assert.match((await call('web', { port: plain.port, secureTransport: 'yes' })).message, /secureTransport must be/);
    let ended;
    assert.deepEqual(await call('webEnd', await serve((socket) => (ended = once(socket.resume().end('bye'), 'end')))), ['bye', 'the socket is closed']);
    await ended;
});

test('node:dns looks up addresses', async () => {
    assert.deepEqual(await call('lookup'), [{ address: '127.0.0.1', family: 4 }, [null, '127.0.0.1', 4], ['127.0.0.1']]);
});

test('a Resolver looks up addresses, and cancels its pending queries', async () => {
    assert.deepEqual(await call('resolver'), ['ECANCELLED', ['127.0.0.1'], [null, ['127.0.0.1']]]);
});

test('a trace shows the connections that the request opened', async () => {
    const { id } = (await gateway.admin('POST', '/api/v1/traces', { route: 'cases', count: 1 })).json.data;
    await call('ping', plain);
    const { steps } = await until('the trace', async () => (await gateway.admin('GET', `/api/v1/traces/${id}`)).json.data.requests[0]);
    assert.deepEqual(steps.filter((s) => s.type === 'fetch').map((s) => [s.name, s.phase, s.outcome]), [[`tcp://127.0.0.1:${plain.port}`, 'CONNECT', 'connected']]);
});

test('no connection is left', () => until('all are closed', () => [plain, secure, starttls].every((server) => server.open.size === 0)));
