// The programs that are compared: each from a committed configuration in bench/configs, with the same number of workers.
// What they ran with is written to build/bench/.
import { spawn, spawnSync } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { TestCa } from '../../tests/e2e/lib/certificates.mjs';
import { Gateway, childrenOf, freePort, request, until } from '../../tests/e2e/lib/gateway.mjs';

export const WORKERS = Number(process.env.WORKERS ?? 2);
export const OUT = resolve(process.env.DGATE_BUILD ?? 'build', 'bench');
export const CONFIGS = resolve('bench/configs');
export const SMALL = 'x'.repeat(100);

// Without the machine's own settings for OpenSSL, such as slow groups for all clients.
export const ENVIRONMENT = { ...process.env, PATH: `${process.env.PATH}:/usr/local/sbin:/usr/sbin:/sbin`, OPENSSL_CONF: '/dev/null' };
let verbose = false;
export const setVerbose = (value) => (verbose = value);

function write(name, file, text) {
    writeFileSync(file, text);
    mkdirSync(OUT, { recursive: true });
    writeFileSync(join(OUT, name), text);
    if (verbose) console.log(`--- ${name}\n${text}`);
}

export function fill(name, values) {
    return readFileSync(join(CONFIGS, name), 'utf8').replace(/\$\{([A-Z_]+)\}/g, (all, key) => {
        if (values[key] === undefined) throw new Error(`${name}: no value for ${all}`);
        return String(values[key]);
    });
}

let issued;
export function certificate() {
    if (issued) return issued;
    const ca = new TestCa();
    return (issued = { ...ca.issue(['localhost', '127.0.0.1']), ca: ca.cert, caFile: join(ca.dir, 'ca.pem') });
}

const LINK_FLAGS = { valgrind_preload: '-shared -fPIC', handshakes: '-lssl -lcrypto', http2_listed: '-lssl -lcrypto -lnghttp2' };

// A C program of bench/, compiled when it is older than its source.
export function compile(name) {
    mkdirSync(OUT, { recursive: true });
    const made = spawnSync('make', ['-s', '-f', '-', join(OUT, name)], {
        encoding: 'utf8',
        input: `${join(OUT, name)}: bench/${name}.c\n\tcc -std=gnu17 -D_GNU_SOURCE -O2 -Wall -Wextra -Werror -o $@ $< ${LINK_FLAGS[name] ?? ''}\n`,
    });
    if (made.status !== 0) throw new Error(`bench/${name}.c does not compile:\n${made.stderr}`);
    return join(OUT, name);
}

// A program that listens on port, with what is common to all sides. log is a file for its standard output.
export async function start(name, command, args, { port, path, dir, log, env, pollMs = 20 }) {
    const output = log ? openSync(log, 'a') : 'pipe';
    const child = spawn(command, args, { cwd: dir, env: { ...ENVIRONMENT, ...env }, stdio: ['ignore', output, 'pipe'] });
    if (log) closeSync(output);
    let text = '';
    let ended = null;
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => (text = (text + chunk).slice(-4000)));
    const exited = new Promise((done) => child.on('exit', () => done((ended = true))));
    const kill = () => child.kill(); // nginx ends its workers, which outlive it otherwise
    process.once('exit', kill);
    const url = `http://127.0.0.1:${port}`;
    await until(`${name} answers`, async () => {
        if (ended) throw Object.assign(new Error(`${name} has ended`), { fatal: true });
        return path === undefined || (await request(url + path)).status === 200;
    }, 60000, pollMs).catch((error) => {
        throw new Error(`${error.message}\n${text}`);
    });
    return {
        name,
        url,
        port,
        pid: child.pid,
        logTail: () => text,
        pids: () => [child.pid, ...childrenOf(child.pid).map((c) => c.pid)],
        workers: () => childrenOf(child.pid).map((c) => c.pid),
        stop: async () => {
            child.kill('SIGTERM');
            await exited;
            process.removeListener('exit', kill);
        },
    };
}

export async function startNginx(name, config, dir, values, path) {
    mkdirSync(dir, { recursive: true });
    const port = await freePort();
    const file = join(dir, 'nginx.conf');
    const user = process.getuid() === 0 ? 'user root;\n' : '';
    write(config, file, user + fill(config, { DIR: dir, PORT: port, WORKERS, CONFIGS, SMALL, ...values }));
    return start(name, 'nginx', ['-p', dir, '-c', file], { port, path, dir });
}

// Some 10 KB of JSON as an API has it.
const LIST = JSON.stringify(Array.from({ length: 64 }, (_, i) => ({ id: `${i * 7919}`, name: `Item ${i}`, price: ((i * 37) % 500) / 4, tags: ['new', `t${i % 9}`], in_stock: i % 3 > 0, updated: `2026-01-${10 + (i % 20)}T08:${10 + (i % 50)}:00Z` })));

export async function startUpstream(dir) {
    mkdirSync(dir, { recursive: true });
    writeFileSync(join(dir, '10k'), 'y'.repeat(10 * 1024));
    writeFileSync(join(dir, '1m'), 'z'.repeat(1024 * 1024));
    writeFileSync(join(dir, 'lists'), `[${Array(12).fill(LIST)}]`);
    writeFileSync(join(dir, 'large'), 'z'.repeat(1e6));
    return startNginx('upstream', 'upstream.conf', dir, {}, '/small');
}

export async function startProxyNginx(dir, upstream) {
    const tlsPort = await freePort();
    const { certFile, keyFile } = certificate();
    const side = await startNginx('nginx', 'nginx.conf', dir, {
        UPSTREAM_PORT: upstream.port,
        TLS_PORT: tlsPort,
        CERT: certFile,
        KEY: keyFile,
    }, '/up/small');
    return { ...side, tlsUrl: `https://127.0.0.1:${tlsPort}` };
}

export function startModulesNginx(dir) {
    return startNginx('nginx-modules', 'nginx-modules.conf', dir, {}, '/njs/json');
}

export async function startHaproxy(dir, upstream) {
    mkdirSync(dir, { recursive: true });
    const port = await freePort();
    const file = join(dir, 'haproxy.cfg');
    const tlsPort = await freePort();
    const pem = join(dir, 'haproxy.pem');
    writeFileSync(pem, certificate().cert + certificate().key);
    write('haproxy.cfg', file, fill('haproxy.cfg', { PORT: port, TLS_PORT: tlsPort, PEM: pem, WORKERS, UPSTREAM_PORT: upstream.port }));
    const side = await start('haproxy', 'haproxy', ['-db', '-f', file], { port, path: '/up/small', dir });
    return { ...side, tlsUrl: `https://127.0.0.1:${tlsPort}` };
}

export const BUN_VERSION = '1.5.0';

// Bun's own npm package, installed on first use. It is too large to be a dependency of every checkout.
export function bunProgram() {
    const name = `@oven/bun-linux-${process.arch === 'arm64' ? 'aarch64' : 'x64'}`;
    const prefix = join(OUT, `bun-${BUN_VERSION}`);
    const program = join(prefix, 'node_modules', name, 'bin', 'bun');
    if (existsSync(program)) return program;
    const args = ['install', '--prefix', prefix, '--no-save', '--ignore-scripts', '--no-audit', '--no-fund', `${name}@${BUN_VERSION}`];
    const installed = spawnSync('tools/npm', args, { encoding: 'utf8' });
    if (installed.status !== 0) throw new Error(`cannot install ${name}:\n${installed.stderr}`);
    return program;
}

// Returns the command that serves the default export of an ES module, in dir.
export function bunCommand(dir, source, port) {
    mkdirSync(dir, { recursive: true });
    writeFileSync(join(dir, 'app.mjs'), source);
    writeFileSync(join(dir, 'main.mjs'), `import app from './app.mjs';\nBun.serve({ hostname: '127.0.0.1', port: ${port}, development: false, fetch: app.fetch, websocket: app.websocket });\n`);
    return ['env', 'DO_NOT_TRACK=1', 'NODE_ENV=production', bunProgram(), 'main.mjs'];
}

// path must respond with 200.
export async function startBun(dir, source, path) {
    const port = await freePort();
    const [command, ...args] = bunCommand(dir, source, port);
    return start('bun', command, args, { port, path, dir });
}

// Parses nothing, so it passes the path on as it is: its requests go to the upstream's own paths.
export async function startRelay(dir, upstream) {
    const port = await freePort();
    const side = await start('relay', compile('relay'), [port, upstream.port, WORKERS].map(String), { port, path: '/small', dir });
    return { ...side, direct: true };
}

// Adds routes to dgate.yaml until there are count.
function withRoutes(text, count) {
    const there = (text.match(/service: up/g) ?? []).length;
    const route = (i) => `      - { name: many${i}, paths: ["/many/group-${i % 100}/item-${i}/{id}"], methods: [GET, POST], service: up }`;
    return text.replace(/^admin:/m, `${Array.from({ length: count - there }, (_, i) => route(i)).join('\n')}\n$&`);
}

export const pidsOf = (gateway) => [gateway.supervisorPid, ...descendants(gateway.supervisorPid)];
export const tlsPort = (gateway) => Number(/TLS on https:\/\/\S+:(\d+)/.exec(gateway.log)?.[1]);

// options: workers, routes (in all), command (another dgate-server), http3.
export async function startGateway(dir, upstream, name = 'dgate', options = {}) {
    mkdirSync(dir, { recursive: true });
    const gateway = new Gateway({}, { dir, command: options.command, env: { BENCH_WORKERS: String(options.workers ?? WORKERS), BENCH_UPSTREAM: upstream.url, BENCH_CERT: certificate().certFile, BENCH_KEY: certificate().keyFile } });
    gateway.file = join(dir, 'dgate.yaml');
    const text = readFileSync(join(CONFIGS, 'dgate.yaml'), 'utf8').replace(/^proxy:\n/m, options.http3 ? '$&  enable_http3: true\n' : '$&');
    if (options.routes === undefined) write('dgate.yaml', gateway.file, text);
    else writeFileSync(gateway.file, withRoutes(text, options.routes));
    await gateway.startFile();
    const side = {
        name,
        url: gateway.proxyUrl,
        port: gateway.proxyPort,
        tlsUrl: `https://127.0.0.1:${tlsPort(gateway)}`,
        gateway,
        pids: () => pidsOf(gateway),
        workers: () => gateway.children('worker').map((c) => c.pid),
        stop: () => gateway.stop(),
    };
    await until(`${name} answers`, async () => (await request(`${side.url}/up/small`)).status === 200);
    return side;
}

// Starts a server that was stopped again and again, with what is in its store. Returns the milliseconds from exec to the line
// that says that it is ready: by then every worker serves all of it, which check(gateway) may look at.
export async function restart({ file, options, dir }, times, check) {
    const list = [];
    for (let run = 0; run < times; run++) {
        const again = new Gateway({}, { ...options, dir });
        again.file = file;
        const began = performance.now();
        let took = 0;
        const starting = again.startFile();
        const look = () => (took ||= / ready: proxy /.test(again.log) ? performance.now() - began : 0);
        for (const stream of [again.child.stdout, again.child.stderr]) stream.on('data', look);
        await starting;
        list.push(took);
        await check(again);
        await again.stop();
    }
    return list;
}

// The compiler is control's child.
function descendants(pid) {
    return childrenOf(pid).flatMap((c) => [c.pid, ...descendants(c.pid)]);
}

export const module = (name) => readFileSync(join(CONFIGS, 'modules', `${name}.ts`), 'utf8');
