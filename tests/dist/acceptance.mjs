// Acceptance suite for every release artifact. tests/dist/run starts this; the tests build on each other.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import dgram from 'node:dgram';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import { basename, join } from 'node:path';
import test from 'node:test';
import { TestCa } from '../e2e/lib/certificates.mjs';
import { resolveFrames, signalMainThread } from '../e2e/lib/crash_report.mjs';
import { childrenOf, request, until } from '../e2e/lib/gateway.mjs';
import { Load } from '../e2e/lib/load.mjs';
import { Pebble } from '../e2e/lib/pebble.mjs';
import { SYMBOLS, asUser, form, systemFile } from './forms.mjs';

const { FORM, HOME, VERSION } = process.env;
const PROJECT = join(HOME, 'project');
const [PROXY, ADMIN, UPSTREAM] = ['http://127.0.0.1:8080', 'http://127.0.0.1:9080', 'https://upstream.example.test:7443'];
const IS_IMAGE = FORM.startsWith('image');
const PATIENCE_MS = 120000;
const read = (...path) => readFileSync(join(...path), 'utf8');
const get = async (path) => (await request(PROXY + path)).text;

const children = [];

class Process {
    constructor(command, folder = PROJECT) {
        this.child = spawn(...asUser(folder, command));
        this.output = '';
        children.push(this.child);
        for (const stream of [this.child.stdout, this.child.stderr]) stream.on('data', (chunk) => (this.output += chunk));
        this.status = once(this.child, 'close').then(([status, signal]) => status ?? signal);
    }

    async until(what, check) {
        await until(what, check, PATIENCE_MS, 100).catch((error) => assert.fail(`${error.message}\n${this.output}`));
    }

    async ends(status = 0) {
        assert.equal(await this.status, status, this.output);
        return this.output;
    }

    stop(signal = 'SIGTERM') {
        this.child.kill(signal);
        return this.ends();
    }
}
const dgate = (...args) => new Process([...form.command, ...args]);

const ca = new TestCa();
const pebble = await new Pebble(ca).choosePorts();
const upstream = https.createServer(ca.issue(['upstream.example.test']), (_, response) => response.end('{"version":"upstream"}'));
let server;

function configure(more = '') {
    writeFileSync(join(PROJECT, 'production.yaml'), `
storage: { dir: data }
sandbox: { mode: require }
workers: 2
acme: { directory: "https://localhost:${pebble.port}/dir" }
proxy: { host: 127.0.0.1, port: 8080, tls: { port: 8443 }, enable_http3: ${FORM !== 'deb'} }
admin: { port: 9080 }
modules:
  - { name: app, payloadFile: app.ts }
  - { name: fetch, payloadRaw: "export const requestHandler = () => fetch('${UPSTREAM}').catch(() => new Response('', { status: 502 }))" }
services: [{ name: secure, urls: ["${UPSTREAM}"] }]
routes:
  - { name: app, paths: ["/hello/**"], modules: [app] }
  - { name: fetch, paths: [/fetch], modules: [fetch] }
  - { name: secure, paths: [/secure], service: secure }
${more}`);
}

async function start() {
    server = dgate('run', '-c', 'production.yaml');
    await server.until('it is ready', async () => (await request(`${ADMIN}/readyz`)).status === 200);
}

// The launcher of npm stays as the supervisor's parent.
const supervisor = () => (FORM === 'npm' ? childrenOf(server.child.pid)[0].pid : server.child.pid);
const workers = () => childrenOf(supervisor()).filter(({ role }) => role.startsWith('worker')).map(({ pid }) => pid);

function assertOwnLibraries() {
    const own = form.libraries ?? join(realpathSync(form.home), 'lib/dgate/');
    for (const pid of [supervisor(), ...childrenOf(supervisor()).map((child) => child.pid)]) {
        const libraries = read(`/proc/${pid}/maps`).split('\n').filter((line) => /\.so(\.\d+)*( \(deleted\))?$/.test(line));
        assert.ok(libraries.length > 0);
        assert.deepEqual(libraries.filter((line) => !line.includes(own)), []);
    }
}

// Each of the three HTTPS clients finds the CAs by itself. The CLI takes the upstream for an admin API.
async function callHttps() {
    const statuses = await Promise.all(['/secure', '/fetch'].map(async (path) => (await request(PROXY + path)).status));
    return [...statuses, await dgate('--admin', UPSTREAM, 'version').status];
}

const callSite = () => request('https://127.0.0.1:8443/hello/tls', { ca: pebble.root, servername: 'shop.example.test', headers: { Host: 'shop.example.test' } });

test.before(async () => {
    mkdirSync(PROJECT);
    systemFile('/etc/resolv.conf', 'nameserver 127.0.0.1\n');
    systemFile('/etc/hosts', '127.0.0.1 localhost\n');
    systemFile(form.bundles[0], ca.cert);
    pebble.dnsPort = 53; // its DNS server also resolves the upstream's name
    await pebble.start({ httpPort: 8080, tlsPort: 8443 });
    await once(upstream.listen(7443, '127.0.0.1'), 'listening');
});
test.after(() => {
    for (const child of children) child.kill(); // a failed step leaves its server running
    pebble.stop();
    upstream.close();
});

test('it has the version and a commit', async () => {
    assert.match(await dgate('--version').ends(), new RegExp(`^dgate version ${VERSION} \\(commit [0-9a-f]{12}(-dirty)?\\)\n$`));
});

if (!IS_IMAGE && FORM !== 'deb') test('every library has its licence, its source version and an entry in the SBOM', () => {
    const doc = join(form.home, 'share/doc/dgate');
    const rows = read(doc, 'SOURCES').split('SOURCE=VERSION\n')[1].trim().split('\n').map((line) => line.split(/ +/));
    assert.deepEqual(rows.map(([file]) => file).sort(), readdirSync(join(form.home, 'lib/dgate')).sort());
    const { components } = JSON.parse(read(doc, 'sbom.cdx.json'));
    for (const [, name, source] of rows) {
        assert.match(source, /^[a-z0-9][\w.+-]+=\d\S*$/);
        assert.ok(components.some((component) => component.name === name), name);
        assert.ok(read(doc, 'licenses', name).length > 0, name);
    }
    assert.match(read(doc, 'licenses/common-licenses/LGPL-2.1'), /LESSER GENERAL PUBLIC LICENSE/);
    assert.match(read(doc, 'NOTICES'), /typescript/);
});

if (FORM === 'tarball') test("the service's configuration is outside the folder that an upgrade replaces", () => {
    assert.match(read(form.home, 'lib/systemd/system/dgate.service'), /^ExecStart=\/opt\/dgate\/bin\/dgate-server -c \/etc\/dgate\/config\.yaml$/m);
});

test('a project with an npm import: init, check, test and dev', async (t) => {
    await dgate('init', '--template', 'hono').ends();
    cpSync('packages', join(PROJECT, 'node_modules'), { recursive: true });
    await dgate('check').ends();
    assert.match(await dgate('test').ends(), /^ok 1 /m);
    const dev = dgate('dev');
    t.after(() => dev.child.kill());
    await dev.until('it serves', async () => (await get('/hello/dev')) === '{"message":"Hello, dev!"}');
    for (const file of ['app.test.ts', 'app.ts']) writeFileSync(join(PROJECT, file), read(PROJECT, file).replace('Hello, ', 'Hi, '));
    await dev.until('the save is live', async () => (await get('/hello/dev')) === '{"message":"Hi, dev!"}');
    await dev.stop('SIGINT');
});

test('it serves the module in the sandbox, with its own libraries', async () => {
    configure();
    await start();
    assert.equal(await get('/hello/you'), '{"message":"Hi, you!"}');
    assert.deepEqual(workers().map((pid) => /^Seccomp:\s+(\d)/m.exec(read(`/proc/${pid}/status`))[1]), ['2', '2']);
    assertOwnLibraries();
});

test('an upload is compiled and tried, and has Intl', async () => {
    const source = 'export const requestHandler = (): Response => new Response(new Intl.NumberFormat("de").format(1234.5));';
    writeFileSync(join(PROJECT, 'number.ts'), source);
    writeFileSync(join(PROJECT, 'number.yaml'), 'modules: [{ name: number, payloadFile: number.ts }]\nroutes: [{ name: number, paths: [/number], modules: [number] }]\n');
    await dgate('apply', '-f', 'number.yaml').ends();
    assert.equal(await get('/number'), '1.234,5');
});

test('HTTPS by name: an upstream, fetch() and the CLI', async () => {
    assert.deepEqual(await callHttps(), [200, 200, 0], server.output);
});

test('the console', async () => {
    const script = /<script[^>]* src="([^"]+)"/.exec((await request(`${ADMIN}/ui/`)).text)[1];
    const { status, headers } = await request(new URL(script, `${ADMIN}/ui/`));
    assert.equal(status, 200);
    assert.match(headers['content-type'], /javascript/);
});

test('a reload replaces the workers, and a new domain gets its certificate by ACME', async () => {
    const before = workers();
    configure('log_level: debug\ndomains: [{ name: shop, patterns: [shop.example.test], acme: true }, { name: local, patterns: [127.0.0.1] }]\n');
    await dgate('reload', '-c', 'production.yaml').ends();
    await server.until('the workers are new', () => workers().every((pid) => !before.includes(pid)));
    await server.until('the certificate verifies', async () => (await callSite()).status === 200);
});

if (FORM !== 'deb') test("the release's symbols resolve a crash report", async () => {
    const report = () => /crashed with signal.*\n/.exec(server.output)?.[0];
    signalMainThread(workers()[0], 'SIGABRT');
    await server.until('the worker reports', report);
    assert.match(resolveFrames(report(), SYMBOLS), /worker\.c:\d+/);
});

test('a restart keeps the data and the certificate', async () => {
    pebble.children.pop().kill(); // the CA, but not its DNS server
    await server.stop();
    configure('domains: [{ name: shop, patterns: [shop.example.test], acme: true }, { name: local, patterns: [127.0.0.1] }]\n');
    await start();
    assert.equal(await get('/number'), '1.234,5');
    assert.equal((await callSite()).status, 200);
});

// This machine may have no HTTP/3 client. An unknown version gets Version Negotiation (RFC 9000 section 6).
if (FORM !== 'deb') test('it speaks QUIC, and announces HTTP/3', async (t) => {
    const socket = dgram.createSocket('udp4');
    t.after(() => socket.close());
    const packet = Buffer.concat([Buffer.from('c01a2a3a4a08', 'hex'), Buffer.alloc(1200)]);
    let reply;
    socket.on('message', (bytes) => (reply = bytes));
    await server.until('it lists its versions', () => reply ?? void socket.send(packet, 8443, '127.0.0.1'));
    assert.equal(reply.readUInt32BE(1), 0);
    await server.until('it sends Alt-Svc', async () => (await callSite()).headers['alt-svc'] === 'h3=":443"; ma=3600');
});

test('an upgrade under load loses no request', async () => {
    const load = new Load(`${PROXY}/hello/load`, { kept: 2, fresh: 2 });
    let failures;
    try {
        await load.more(20);
        const deleteOld = await form.replace?.();
        server.child.kill('SIGUSR2');
        await server.until('it is upgraded', () => /upgraded from/.test(server.output));
        await server.until('the old processes have ended', () => (assertOwnLibraries(), true));
        deleteOld?.();
        await load.more(20);
    } finally {
        failures = await load.stop();
    }
    assert.deepEqual(failures, []);
    const [killed] = workers();
    process.kill(killed, 'SIGKILL');
    await server.until('a new worker starts', () => workers().filter((pid) => pid !== killed).length === 2);
    assert.equal(await get('/number'), '1.234,5');
    await server.stop();
});

if (form.bundles.length !== 1) test("it finds each distribution's CAs, and warns if there are none", async () => {
    rmSync(join(form.files, form.bundles[0]));
    await start();
    assert.deepEqual(await callHttps(), [502, 502, 4]);
    assert.match(await server.stop(), /no CA certificates load/);
    for (const path of form.bundles.slice(1)) {
        systemFile(path, ca.cert);
        await start();
        assert.deepEqual(await callHttps(), [200, 200, 0], path);
        assert.doesNotMatch(await server.stop(), /no CA certificates load/);
        rmSync(join(form.files, path));
    }
});

if (FORM !== 'deb') test('a program without its libraries says what is missing', async () => {
    const alone = join(HOME, 'alone');
    const version = () => new Process([join(alone, 'bin/dgate-cli'), '--version']).ends(127);
    cpSync(join(form.home, 'bin/dgate-cli'), join(alone, 'bin/dgate-cli'));
    assert.match(await version(), /^dgate: keep the folders bin and lib together: cannot open .*ld\.so\n$/);
    mkdirSync(join(alone, 'lib/dgate'), { recursive: true });
    const loader = readFileSync(join(form.home, 'lib/dgate/ld.so'));
    for (const damaged of ['', 'text'.repeat(100), loader.subarray(0, 100), loader.subarray(0, 10000)]) {
        writeFileSync(join(alone, 'lib/dgate/ld.so'), damaged);
        assert.match(await version(), /^dgate: damaged file: .*ld\.so\n$/);
    }
});

if (IS_IMAGE) test("the image's entry point serves its example from a read-only root", async () => {
    assert.throws(() => writeFileSync(join(form.root, 'etc/new'), ''), { code: 'EROFS' });
    assert.equal(form.config.User, '10001:10001');
    assert.equal(form.config.Labels['org.opencontainers.image.version'], VERSION);
    assert.match(read(form.root, 'var/lib/dpkg/status.d/libc6'), /^Source: glibc/m);
    assert.ok(existsSync(join(form.root, 'usr/share/common-licenses/LGPL-2.1')));
    assert.equal(existsSync(join(form.root, 'usr/bin/etcd')), FORM === 'image-etcd');
    server = new Process(form.config.Entrypoint, form.config.WorkingDir);
    await server.until('it serves', async () => (await get('/hello/world')) === '{"message":"Hello, world!"}');
    await server.stop();
});

if (FORM === 'image-etcd') test('the image with etcd founds a cluster', async () => {
    const cluster = `{ enabled: true, bootstrap: true, host: 127.0.0.1, token: "${'0123456789abcdef'.repeat(2)}" }`;
    writeFileSync(join(PROJECT, 'cluster.yaml'), `node_id: a\nstorage: { dir: cluster }\nproxy: { port: 8080 }\nadmin: { port: 9080 }\ncluster: ${cluster}\n`);
    server = dgate('run', '-c', 'cluster.yaml');
    await server.until('it leads', async () => new RegExp(`^a +leader +\\S+ +${VERSION}\\+\\S+ +up$`, 'm').test(await dgate('cluster', 'status', '-o', 'table').ends()));
    await dgate('apply', '-f', 'number.yaml').ends();
    await server.stop();
});

if (FORM === 'npm') test('npx runs the launcher, which says what to do without a platform package', async () => {
    assert.match(await new Process(['npx', '--no', 'dgate', 'test']).ends(), /^ok 1 /m);
    const dev = new Process(['setsid', 'npx', '--no', 'dgate', 'dev']);
    await dev.until('it serves', async () => (await get('/hello/npx')) === '{"message":"Hi, npx!"}');
    process.kill(-dev.child.pid, 'SIGINT');
    await dev.status;
    await assert.rejects(get('/'), { code: 'ECONNREFUSED' });
    assert.ok(existsSync(join(HOME, 'node_modules/@dgate/types/js/types/index.d.ts')));
    await dgate('route', 'frobnicate').ends(3);
    const macos = 'data:text/javascript,Object.defineProperty(process, "platform", { value: "darwin" })';
    assert.match(await new Process(['node', '--import', macos, ...form.command]).ends(1), /^dgate: there is no package for darwin-\w+, so run .*\n$/);
    renameSync(form.home, join(HOME, basename(form.home)));
    assert.match(await dgate('--version').ends(1), new RegExp(`^dgate: the programs are missing, .* dgate-linux-${process.arch}-${VERSION}\\.tgz .*\n$`));
});
