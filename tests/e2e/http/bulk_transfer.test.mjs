// Bulk transfer: large downloads, TCP streams and files, judged by their bytes and their system calls.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, renameSync, statSync, truncateSync, utimesSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import test, { after, before } from 'node:test';
import { promisify } from 'node:util';
import { TestCa } from '../lib/certificates.mjs';
import { openFilesOf } from '../lib/descriptors.mjs';
import { Gateway, SERVER, tlsPortOf, until } from '../lib/gateway.mjs';
import { Site } from '../lib/static_site.mjs';
import { accessLine, expose, listen, tcpConfig } from '../lib/tcp_routes.mjs';

const KIB = 1024, SIZE = 8 * KIB * KIB;
const noise = randomBytes(2 * SIZE);
const bodyOf = (id) => noise.subarray(id, id + SIZE);
const SMALL = ['same', 'written', 'packed', 'moved/a'];
const site = new Site({ large: bodyOf(0), shrinks: noise, ...Object.fromEntries(SMALL.map((name) => [name, 'old'])) });
const scratch = new Site();
const ca = new TestCa();
const { certFile, keyFile } = ca.issue(['127.0.0.1']);
utimesSync(site.path('written'), 1, 1);

// Serves /ROUTE/ID[/FAULT].
function serve(req, res) {
    const [, , id, fault] = req.url.split('/');
    const body = bodyOf(Number(id));
    res.writeHead(200, { 'content-length': SIZE });
    if (fault === undefined) res.end(body);
    else if (fault === 'surplus') res.end(Buffer.concat([body, Buffer.from('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n')]));
    else res.write(body.subarray(0, SIZE / 2), () => fault === 'stall' || req.socket[fault]());
}

let upstream, echo, gateway;

async function addRoute(to, name, service = {}) {
    await to.put('service', { name, urls: [upstream.url.replace('tcp', 'http')], ...service });
    await to.put('route', { name, paths: [`/${name}/**`], methods: ['GET'], service: name });
}

// strace injects a result by replacing the call's number, which the sandbox would report.
async function start(inject) {
    const trace = scratch.path(`trace-${inject}`);
    const calls = 'trace=splice,recvfrom,sendto,sendmsg,ioctl,getsockopt,preadv2,openat,statx';
    const command = ['env', `DGATE_SANDBOX_FATAL=${inject ? 0 : 1}`, 'strace', '-D', '-f', '-s0', '-o', trace, '-e', calls, ...(inject ? ['-e', `inject=${inject}`] : []), SERVER];
    const proxy = { static_dirs: [`default:${site.dir}`], unix_sockets: [`default:${scratch.path('socket')}`], tls: { port: 0, cert_file: certFile, key_file: keyFile } };
    const started = await new Gateway(tcpConfig({ proxy }), { command }).start();
    await addRoute(started, 'up');
    return Object.assign(started, { trace, tcpPort: await expose(started, 'echo', { urls: [echo.url] }) });
}

async function callsOf(action) {
    const from = statSync(gateway.trace).size;
    await action();
    return readFileSync(gateway.trace, 'latin1').slice(from).split('\n');
}

const resultsOf = (calls, name) => calls.filter((line) => line.includes(name)).map((line) => Number(/= (\d+)$/.exec(line)?.[1])).filter((n) => n > 0);
const splicedIn = (calls) => resultsOf(calls, 'splice').reduce((sum, n) => sum + n, 0) / 2;
const open = async (path, origin = gateway.proxyUrl) => (await once((origin.startsWith('https') ? https : http).get(origin + path, { agent: false, ca: ca.cert }).on('error', () => {}), 'response'))[0];
const assertBytes = async (stream, expected) => assert.ok(Buffer.concat(await stream.toArray()).equals(expected));
const download = async (id, route = 'up', origin = undefined) => assertBytes(await open(`/${route}/${id}`, origin), bodyOf(id));
const echoed = (id, { tcpPort } = gateway) => assertBytes(net.connect(tcpPort, '127.0.0.1').end(bodyOf(id)), bodyOf(id));

async function assertAborted(response, whole) {
    const chunks = [];
    await assert.rejects(once(response.on('data', (chunk) => chunks.push(chunk)), 'end'));
    const got = Buffer.concat(chunks);
    assert.ok(got.equals(whole.subarray(0, got.length)));
}

before(async () => {
    upstream = await listen(http.createServer({ keepAliveTimeout: 600000 }, serve));
    echo = await listen(net.createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket)));
    gateway = await start();
    await gateway.put('route', { name: 'files', paths: ['/**'], methods: ['GET'], policies: { static: { root: site.dir, precompressed: ['gzip'] } } });
});
after(async () => {
    await gateway.remove();
    site.remove();
    scratch.remove();
});

test('a download is spliced and logged, and its upstream connection is reused', async () => {
    await download(1);
    const calls = await callsOf(() => download(2));
    assert.ok(splicedIn(calls) > SIZE / 2);
    assert.ok(resultsOf(calls, 'recvfrom').length < SIZE / (64 * KIB));
    assert.equal(upstream.sockets.length, 1);
    await accessLine(gateway, { target: '/up/2', response_bytes: SIZE });
});

test('a TCP stream is spliced and counted in both directions, across a half-close', async () => {
    assert.ok(splicedIn(await callsOf(() => echoed(3))) > SIZE);
    await accessLine(gateway, { route: 'echo', request_bytes: SIZE, response_bytes: SIZE });
});

test('a download from a Unix socket is spliced', async () => {
    await listen(http.createServer(serve), { path: scratch.path('socket') });
    await addRoute(gateway, 'unix', { urls: [`unix:${scratch.path('socket')}`] });
    assert.ok(splicedIn(await callsOf(() => download(4, 'unix'))) > 0);
});

test('TLS downloads and files are copied in large steps', async () => {
    const secure = await callsOf(async () => download(5, 'up', `https://127.0.0.1:${await tlsPortOf(gateway)}`));
    assert.ok(resultsOf(secure, 'recvfrom').includes(128 * KIB));
    const file = await callsOf(async () => assertBytes(await open('/large'), bodyOf(0)));
    assert.ok([...resultsOf(file, 'sendto'), ...resultsOf(file, 'sendmsg')].includes(256 * KIB) || file.some((line) => line.includes('EOPNOTSUPP')));
    assert.equal(splicedIn([...secure, ...file]), 0);
});

test('clients that stall or leave hold no pipe, and leave no bytes in one', async () => {
    const [{ pid }] = gateway.children('worker');
    const pipes = () => openFilesOf(pid).filter((file) => file.startsWith('pipe:'));
    const earlier = pipes();
    const ids = [10, 11, 12, 13, 14, 15];
    const stalled = await Promise.all(ids.map((id) => open(`/up/${id}`)));
    assert.ok(splicedIn(await callsOf(() => download(6))) > 0);
    assert.deepEqual(pipes(), earlier);
    await Promise.all(stalled.map((response, i) => (i % 2 ? response.destroy() : assertBytes(response, bodyOf(ids[i])))));
});

test('an upstream that closes, resets or stalls aborts the download', async () => {
    await addRoute(gateway, 'impatient', { idleTimeout: '500ms' });
    for (const path of ['/up/7/end', '/up/7/resetAndDestroy', '/impatient/7/stall']) await assertAborted(await open(path), bodyOf(7));
});

test('bytes after Content-Length reach no client', async () => {
    const socket = net.connect(new URL(gateway.proxyUrl).port, '127.0.0.1');
    socket.write('GET /up/8/surplus HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
    assert.ok(Buffer.concat(await socket.toArray()).subarray(-SIZE).equals(bodyOf(8)));
    await download(9);
});

// splice() never passes the urgent mark. Node.js cannot send one.
test('urgent data does not stall a TCP stream', async () => {
    const script = `$s = IO::Socket::INET->new("127.0.0.1:${gateway.tcpPort}");
        send $s, "a" x 300000 . "!", MSG_OOB; send $s, "b" x 1000, 0; read $s, $got, 301000; print $got`;
    const { stdout } = await promisify(execFile)('perl', ['-MIO::Socket::INET', '-e', script], { timeout: 30000 });
    assert.ok(stdout === 'a'.repeat(300000) + 'b'.repeat(1000));
});

for (const [what, inject] of [['without splice()', 'splice:error=ENOSYS'], ['if the socket takes nothing from the pipe', 'splice:error=EAGAIN:when=2+4']]) {
    test(`bytes are copied ${what}`, async (t) => {
        const other = await start(inject);
        t.after(() => other.remove());
        await Promise.all([download(20, 'up', other.proxyUrl), download(21, 'up', other.proxyUrl), echoed(22, other)]);
        assert.match(readFileSync(other.trace, 'latin1'), /INJECTED/);
    });
}

test('a truncated file aborts its download, and changes no byte that was sent', async () => {
    const response = await open('/shrinks');
    truncateSync(site.path('shrinks'), noise.length - 100);
    await assertAborted(response, noise);
});

test('a small file is revalidated without opening it, and each change is seen', async () => {
    const get = (name) => gateway.proxy(`/${name}`, { headers: { 'Accept-Encoding': 'gzip' } });
    await until('the files are no longer new', () => Date.now() - statSync(site.path('written')).ctimeMs > 3000);
    for (const name of SMALL) assert.equal((await get(name)).text, 'old');
    const lookup = await until('the file is looked up again', async () => {
        const calls = (await callsOf(() => get('same'))).filter((line) => line.includes(site.dir));
        return calls.length > 0 && calls;
    });
    assert.deepEqual(lookup.map((line) => /(\w+)\(/.exec(line)[1]), ['statx', 'statx', 'statx']);

    site.write({ written: 'new', 'packed.gz': 'new' });
    utimesSync(site.path('written'), 1, 1);
    renameSync(site.path('moved'), site.path('.hidden'));
    site.link('moved', '.hidden');
    for (const name of ['written', 'packed']) await until(`${name} is new`, async () => (await get(name)).text === 'new');
    await until('the hidden file is gone', async () => (await get('moved/a')).status === 404);
});
