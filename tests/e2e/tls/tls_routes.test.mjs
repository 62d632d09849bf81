// Routes on tls listeners: passthrough by SNI, and termination.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import { after, before, test } from 'node:test';
import tls from 'node:tls';
import { TestCa } from '../lib/certificates.mjs';
import { withGateway } from '../lib/gateway.mjs';
import { Raw } from '../lib/raw.mjs';
import { accessLine, addListener, expose, greeter, listen, startTcpGateway, tcpConfig } from '../lib/tcp_routes.mjs';

const ca = new TestCa();
const pair = (({ cert, key }) => ({ cert, key }))(ca.issue(['*.example.test', '*.db.example.test', '127.0.0.1']));
const passthrough = { protocol: 'tls' };
const terminate = { protocol: 'tls', tlsMode: 'terminate', ...pair };
let gateway;

before(async () => {
    gateway = await startTcpGateway();
});

after(async () => {
    await gateway.killAll();
    await gateway.remove();
});

const tlsGreeter = (name) => listen(tls.createServer({ ...pair, allowHalfOpen: true, ALPNProtocols: ['custom'] }, (socket) => {
    socket.on('error', () => {}).write(`${name}\n`, () => socket.pipe(socket));
}));

const connect = (port, servername, options) => new Raw(tls.connect({ host: '127.0.0.1', port, servername, ca: ca.cert, allowHalfOpen: true, ...options }));

// Resolves to the upstream's name, or null if the connection ends first.
async function reach(port, servername, options) {
    const client = connect(port, servername, options);
    await client.wait('a line or the end', () => client.text.includes('\n') || client.ended || client.closed);
    client.close();
    return client.text.trim() || null;
}

async function route(name, listener, more, namespace = 'default') {
    await gateway.put('service', { name, namespace, urls: [(await tlsGreeter(name)).url] });
    await gateway.put('route', { name, namespace, listeners: [listener], service: name, ...more });
}

test('passthrough picks the route by SNI, and leaves the handshake to the upstream', async () => {
    const port = await addListener(gateway, 'sni', passthrough);
    await route('exact', 'sni', { hosts: ['one.db.example.test'] });
    await route('wild', 'sni', { hosts: ['*.db.example.test'] });
    assert.equal(await reach(port, 'ONE.db.example.test'), 'exact');
    assert.equal(await reach(port, 'two.db.example.test'), 'wild');
    const unknown = await connect(port, 'other.example.test').end();
    assert.match(unknown.error.code, /UNRECOGNIZED_NAME/);
    await accessLine(gateway, { host: 'other.example.test', status: 404 });
    assert.equal(await reach(port, undefined), null);
    await route('rest', 'sni', {});
    assert.equal(await reach(port, undefined), 'rest');

    // An https URL starts no second TLS layer.
    await gateway.put('service', { name: 'exact', urls: [(await tlsGreeter('https')).url.replace('tcp', 'https')] });
    const client = await connect(port, 'one.db.example.test', { ALPNProtocols: ['custom'] }).see(/https\n/);
    assert.equal(client.socket.alpnProtocol, 'custom');
    client.close();
});

test('a ClientHello may come in many records and packets; other bytes reach no upstream', async () => {
    const recorder = await listen(net.createServer());
    const accepted = once(recorder, 'connection');
    const source = connect(recorder.address().port, 'split.example.test');
    const [hello] = await once((await accepted)[0], 'data');
    source.close();
    const records = [];
    for (let at = 5; at < hello.length; at += 40) {
        const part = hello.subarray(at, at + 40);
        records.push(Buffer.concat([Buffer.from([22, 3, 1, 0, part.length]), part]));
    }
    const echo = await greeter('echo');
    const port = await expose(gateway, 'split', { urls: [echo.url] }, { hosts: ['split.example.test'] }, passthrough);
    for (const bytes of ['GET / HTTP/1.1\r\n\r\n', '\x16\x03\x01\xff\xff']) assert.equal((await (await Raw.connect(port)).send(bytes).end()).text, '');
    assert.equal(echo.sockets.length, 0);
    const client = await Raw.connect(port);
    for (const record of records) await new Promise((done) => client.socket.write(record, done));
    const expected = Buffer.concat([Buffer.from('echo\n'), ...records]);
    await client.wait('the same bytes', () => client.data.equals(expected));
    client.close();
});

test('a silent client is closed after limits.header_timeout_ms', async () => {
    await withGateway(tcpConfig({ limits: { header_timeout_ms: 200 } }), async (own) => {
        const client = await Raw.connect(await addListener(own, 'slow', passthrough));
        assert.equal((await client.send('\x16\x03').end()).text, '');
    });
});

test('passthrough obeys the owner and the clientCa of a domain', async () => {
    const port = await addListener(gateway, 'owned', passthrough);
    await route('greedy', 'owned', { hosts: ['*.example.test'] });
    assert.equal(await reach(port, 'bank.example.test'), 'greedy');
    await gateway.put('namespace', { name: 'bank' });
    await gateway.put('domain', { name: 'bank', namespace: 'bank', patterns: ['bank.example.test'] });
    for (const name of ['bank.example.test', 'BANK.example.test.']) assert.equal(await reach(port, name), null);

    await gateway.put('domain', { name: 'staff', patterns: ['staff.example.test'], clientCa: ca.cert });
    assert.equal(await reach(port, 'staff.example.test', pair), null);
    await accessLine(gateway, { host: 'staff.example.test', status: 403 });
    assert.equal(await reach(port, 'shop.example.test'), 'greedy');
});

test('termination relays plaintext in bulk, with a half-close, and offers no HTTP', async () => {
    const port = await expose(gateway, 'ended', { urls: [(await greeter('plain')).url] }, {}, terminate);
    const client = await connect(port, 'db.example.test', { ALPNProtocols: ['h2', 'http/1.1'] }).see(/plain\n/);
    assert.equal(client.socket.alpnProtocol, false);
    const data = randomBytes(2 << 20);
    client.socket.end(data);
    await client.end();
    assert.ok(client.data.subarray('plain\n'.length).equals(data));
    assert.equal(await reach(port, 'db.example.test', { maxVersion: 'TLSv1.2' }), 'plain');
});

test('termination verifies client certificates, also for an ACME handshake', async () => {
    const upstream = await greeter('inside');
    const port = await expose(gateway, 'mtls', { urls: [upstream.url] }, {}, terminate);
    await gateway.put('domain', { name: 'mtls', patterns: ['mtls.example.test'], clientCa: ca.cert });
    assert.equal(await reach(port, 'mtls.example.test'), null);
    assert.equal(await reach(port, 'mtls.example.test', new TestCa().issue(['stranger'])), null);
    assert.equal(await reach(port, 'mtls.example.test', { ALPNProtocols: ['acme-tls/1'] }), null);
    assert.equal(upstream.sockets.length, 0);
    assert.equal(await reach(port, 'mtls.example.test', pair), 'inside');
});

test('a tls URL encrypts towards the upstream and verifies it', async () => {
    const urls = [(await tlsGreeter('secure')).url.replace('tcp', 'tls')];
    const port = await expose(gateway, 'again', { urls, tlsCa: ca.cert }, {}, terminate);
    const client = await connect(port, 'db.example.test').see(/secure\n/);
    await client.send('ping').see(/ping/);
    client.close();
    await gateway.put('service', { name: 'again', urls, tlsCa: ca.cert, tlsServerName: 'wrong.test' });
    assert.equal(await reach(port, 'db.example.test'), null);
    assert.match((await accessLine(gateway, { route: 'again', status: 502 })).error, /TLS/);
});
