// make interop: gRPC's interoperability tests with its Go client and server, and our own greeter on the same library,
// through the gateway. Runs without TLS, and with TLS on both sides.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync } from 'node:fs';
import net from 'node:net';
import { join, resolve } from 'node:path';
import { TestCa } from '../e2e/lib/certificates.mjs';
import { freePort, tlsPortOf, until, withGateway } from '../e2e/lib/gateway.mjs';

const VERSION = 'v1.86.0';
const EXAMPLES = 'v0.0.0-20260825154716-030ee8becb20';
// cancel_after_begin is left out: its client also ends the request, so the response can overtake the cancellation, even
// without a gateway. tests/e2e/http/grpc.test.mjs has that case.
const CASES = [
    'empty_unary', 'large_unary', 'client_streaming', 'server_streaming', 'ping_pong', 'empty_stream', 'timeout_on_sleeping_server',
    'cancel_after_first_response', 'custom_metadata', 'special_status_message', 'status_code_and_message',
    'unimplemented_method', 'unimplemented_service',
];

const folder = resolve(process.env.DGATE_BUILD ?? 'build', 'interop', 'grpc');

function install(name) {
    const program = join(folder, name);
    if (existsSync(program)) return program;
    mkdirSync(folder, { recursive: true });
    execFileSync('go', ['install', `google.golang.org/grpc/interop/${name}@${VERSION}`], { env: { ...process.env, GOBIN: folder }, stdio: 'inherit' });
    return program;
}

function buildGreeter() {
    const dir = join(folder, 'greeter');
    const program = join(dir, 'greeter');
    if (existsSync(program)) return program;
    mkdirSync(dir, { recursive: true });
    copyFileSync('tests/interop/greeter/main.go', join(dir, 'main.go'));
    const go = (...args) => execFileSync('go', args, { cwd: dir, stdio: 'inherit' });
    if (!existsSync(join(dir, 'go.mod'))) go('mod', 'init', 'greeter');
    go('get', `google.golang.org/grpc@${VERSION}`, `google.golang.org/grpc/examples@${EXAMPLES}`);
    go('build', '-o', 'greeter', '.');
    return program;
}

const listens = (port) => new Promise((done) => {
    const socket = net.connect(port, '127.0.0.1', () => done(true));
    socket.on('error', () => done(false));
    socket.on('connect', () => socket.destroy());
});

let failed = 0;
const check = (name, { status, stdout, stderr }, wanted = '') => {
    const ok = status === 0 && stdout.includes(wanted);
    if (!ok) console.log(`FAILED: ${name}\n${stdout}${stderr}`);
    failed += !ok;
};

const authority = new TestCa();
const { certFile, keyFile } = authority.issue(['localhost']);
const [client, server, greeter] = [install('client'), install('server'), buildGreeter()];
const services = [];
async function serve(program, args, port) {
    services.push(spawn(program, args, { stdio: 'ignore' }));
    await until(`${program} listens`, () => listens(port));
}

try {
    await withGateway({ proxy: { enable_h2c: true, tls: { port: 0, cert_file: certFile, key_file: keyFile } } }, async (gateway) => {
        const tlsPort = await tlsPortOf(gateway);
        for (const secure of [false, true]) {
            const [port, greeting] = [await freePort(), await freePort()];
            const [scheme, to] = secure ? ['https', tlsPort] : ['h2c', gateway.proxyPort];
            const identity = secure ? ['-use_tls', `-tls_cert_file=${certFile}`, `-tls_key_file=${keyFile}`] : [];
            await serve(server, [`-port=${port}`, ...identity], port);
            await serve(greeter, [`-address=127.0.0.1:${greeting}`, ...(secure ? [`-cert=${certFile}`, `-key=${keyFile}`] : [])], greeting);
            const ca = join(authority.dir, 'ca.pem');
            const more = secure ? { tlsCa: authority.cert } : {};
            await gateway.put('service', { name: 's', urls: [`${scheme}://localhost:${port}`], ...more });
            await gateway.put('service', { name: 'greeter', urls: [`${scheme}://localhost:${greeting}`], ...more });
            await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['POST'], service: 's' });
            await gateway.put('route', { name: 'greeter', paths: ['/helloworld.Greeter/**'], methods: ['POST'], service: 'greeter' });
            const trust = secure ? ['-use_tls', '-use_test_ca', `-ca_file=${ca}`] : ['-use_tls=false'];
            for (const name of CASES)
                check(`${name} by ${scheme}`, spawnSync(client, [...trust, '-server_host=localhost', `-server_port=${to}`, `-test_case=${name}`], { timeout: 30000, encoding: 'utf8' }));
            check(`greeter by ${scheme}`, spawnSync(greeter, [`-address=localhost:${to}`, '-name=Ada', ...(secure ? [`-ca=${ca}`] : [])], { timeout: 30000, encoding: 'utf8' }), 'Hello Ada');
        }
    });
} finally {
    for (const one of services) one.kill();
}
const count = 2 * (CASES.length + 1);
console.log(`gRPC: ${count} tests, ${count - failed} passed`);
process.exit(failed === 0 ? 0 : 1);
