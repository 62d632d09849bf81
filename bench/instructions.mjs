// make test-instructions: counts the worker's instructions per request with callgrind, and compares them with
// bench/instructions.json. docs/internals/benchmarks.md describes it.
//
//     [SITES=5000] node bench/instructions.mjs [--record | --guards]
//
// --guards prints only the counts of the guard cases, which also run on the last release (DGATE_BIN).
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Gateway, request, SERVER } from '../tests/e2e/lib/gateway.mjs';
import { bundle, ENTRIES, EVENTS } from './lib/module_workloads.mjs';
import { BODY, gatewayConfig, makeUsers, pathOf } from './lib/production_workload.mjs';
import { certificate, compile, module, OUT, SMALL, tlsPort } from './lib/sides.mjs';

const RECORDED = 'bench/instructions.json';
const [REQUESTS, WINDOWS, ATTEMPTS] = [40, 5, 200];
// DGate's own code depends only on the compiler. The libraries also change with their updates and with the CPU.
const TOLERANCES = { own: 0.03, all: 0.15 };
const PLATFORM = `${/^ID=(.*)/m.exec(readFileSync('/etc/os-release', 'utf8'))[1]} ${/^VERSION_ID="?([^"\n]*)/m.exec(readFileSync('/etc/os-release', 'utf8'))?.[1]} ${process.arch}`;

async function serve(server) {
    await once(server.listen(0, '127.0.0.1').unref(), 'listening');
    server.keepAliveTimeout = 0;
    return `127.0.0.1:${server.address().port}`;
}

// Valgrind supports neither the sandbox nor all of io_uring, and is too slow for the CPU limits.
function underCallgrind(config) {
    const limits = { ...config.limits, module_cpu_ms: 10000, module_startup_ms: 60000, hang_cpu_ms: 120000, compile_timeout_ms: 120000 };
    // Timers and other threads work by the clock, so their share would depend on the machine's load.
    const scope = ['--instr-atstart=no', '--toggle-collect=uv_run', '--collect-atstart=yes', '--separate-threads=yes'];
    const command = ['valgrind', '-q', '--tool=callgrind', ...scope, '--trace-children=yes', '--compress-strings=no', '--callgrind-out-file=callgrind.%p', SERVER];
    const env = { LD_PRELOAD: compile('valgrind_preload'), JSC_useConcurrentJIT: '0', JSC_useConcurrentGC: '0', OPENSSL_CONF: '/dev/null' };
    return new Gateway({ ...config, workers: 1, limits, sandbox: { mode: 'off' }, proxy: { ...config.proxy, io_uring: false } }, { command, env, startMs: 300000 });
}

// A cost line is "POSITION COUNT". The one after "calls=" is the callee's cost, which its own lines repeat.
function readProfile(file) {
    const program = realpathSync(SERVER);
    const counts = { own: 0, all: 0 };
    let [object, isCall] = ['', false];
    for (const line of readFileSync(file, 'utf8').split('\n')) {
        const count = /^[\d+*-]\S* (\d+)$/.exec(line)?.[1];
        if (line.startsWith('ob=')) object = line.slice(3);
        if (count !== undefined && !isCall) {
            counts.all += Number(count);
            if (object === program) counts.own += Number(count);
        }
        isCall = line.startsWith('calls=');
    }
    assert.ok(counts.own > 0, `${file} has no instructions of ${program}`);
    return { own: Math.round(counts.own / REQUESTS), all: Math.round(counts.all / REQUESTS) };
}

// Sends the requests one by one, so that each has the same turns of the event loop. The first ones fill caches and run the JIT.
async function count(name, gateway, warmUp, send) {
    const sendMany = async (times) => {
        for (let i = 0; i < times; i++) assert.equal((await send(i % REQUESTS)).status, 200, gateway.log.slice(-2000));
    };
    const { pid } = gateway.children().find(({ pid }) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('\0worker'));
    const control = (...words) => promisify(execFile)('vgdb', [`--pid=${pid}`, ...words]);
    await sendMany(warmUp);
    await control('instrumentation', 'on');
    await sendMany(10);
    const windows = [];
    for (let i = 0; i < ATTEMPTS && windows.length < WINDOWS; i++) {
        await control('zero');
        await sendMany(REQUESTS);
        await control('dump');
        const file = join(gateway.dir, readdirSync(gateway.dir).find((file) => file.startsWith(`callgrind.${pid}.`) && file.endsWith('-01')));
        // After a run that the kernel has preempted, calls go through the fair queue for a while, which costs more.
        if (!/^fn=run_call\b/m.test(readFileSync(file, 'utf8'))) {
            windows.push(readProfile(file));
            mkdirSync(OUT, { recursive: true });
            copyFileSync(file, join(OUT, `callgrind.${name}`));
        }
        rmSync(file);
    }
    assert.ok(windows.length > 0, `${name}: calls were queued in all ${ATTEMPTS} windows`);
    await control('instrumentation', 'off');
    // Some windows include a garbage collection or a compilation.
    return { own: Math.min(...windows.map(({ own }) => own)), all: Math.min(...windows.map(({ all }) => all)) };
}

async function plainAndModules() {
    const upstream = await serve(http.createServer(({ url }, response) => response.end(url === '/stream' ? EVENTS.join('') : SMALL)));
    const proxied = ['middleware', 'stream'];
    const gateway = await underCallgrind({
        modules: [{ name: 'json', payloadRaw: module('json') }, ...proxied.map((name) => ({ name, moduleType: 'javascript', payload: btoa(bundle(ENTRIES[name])) }))],
        services: [{ name: 'up', urls: [`http://${upstream}`] }],
        routes: [
            { name: 'plain', paths: ['/plain'], service: 'up' },
            { name: 'json', paths: ['/json'], modules: ['json'] },
            ...proxied.map((name) => ({ name, paths: [`/${name}`], service: 'up', modules: [name] })),
        ],
    }).start();
    const options = { agent: new http.Agent({ keepAlive: true }), timeout: 120000 };
    try {
        return {
            plain: await count('plain', gateway, REQUESTS, () => gateway.proxy('/plain', options)),
            module: await count('module', gateway, 10000, () => gateway.proxy('/json', options)),
            middleware: await count('middleware', gateway, 2000, () => gateway.proxy('/middleware', { ...options, headers: { 'X-Name': 'Ada' } })),
            stream: await count('stream', gateway, 1000, () => gateway.proxy('/stream', options)),
        };
    } finally {
        await gateway.stop();
    }
}

// Each site and the routes without hosts guard /admin. One more site has no guard, and one guards an expression.
async function guards() {
    const upstream = await serve(http.createServer((_, response) => response.end(SMALL)));
    const access = { allow: ['127.0.0.1'] };
    const hosts = Array.from({ length: Number(process.env.SITES ?? 20) }, (_, i) => `s${i}.localhost`);
    const gateway = await underCallgrind({
        domains: [{ name: 'routes', patterns: ['routes.localhost'] }],
        services: [{ name: 'up', urls: [`http://${upstream}`] }],
        routes: [{ name: 'all', paths: ['/**'], service: 'up' }, { name: 'admin', paths: ['/admin/**'], service: 'up', policies: { access } }],
        sites: {
            ...Object.fromEntries(hosts.map((host) => [`http://${host}`, { service: 'up', '/admin/**': { access } }])),
            'http://open.localhost': { service: 'up' },
            'http://regex.localhost': { service: 'up', '~.*\\.php': { access } },
        },
    }).start();
    const options = { agent: new http.Agent({ keepAlive: true }), timeout: 120000 };
    const requests = { guarded: [hosts[0], '/admin/x'], besideGuard: [hosts[0], '/shop'], besideRegex: ['regex.localhost', '/shop'], openSite: ['open.localhost', '/shop'], guardedRoute: ['routes.localhost', '/admin/x'] };
    const counts = {};
    try {
        for (const [name, [Host, path]] of Object.entries(requests)) counts[name] = await count(name, gateway, REQUESTS, () => gateway.proxy(path, { ...options, headers: { Host } }));
        return counts;
    } finally {
        await gateway.stop();
    }
}

async function production() {
    const { users, jwks } = await makeUsers(20);
    const keys = await serve(http.createServer((_, response) => response.end(jwks)));
    const upstream = await serve(https.createServer({ cert: certificate().cert, key: certificate().key }, (_, response) => response.end(BODY)));
    const gateway = await underCallgrind(gatewayConfig({ upstream: `https://${upstream}`, certificate: certificate(), jwksUri: `http://${keys}` })).start();
    const [url, agent] = [`https://127.0.0.1:${tlsPort(gateway)}`, new https.Agent({ keepAlive: true, ca: certificate().ca })];
    const send = (i) => request(url + pathOf(i), { agent, headers: users[i % users.length], timeout: 120000 });
    return { production: await count('production', gateway, REQUESTS, send).finally(() => gateway.stop()) };
}

// A count that fell also fails: otherwise a later change could use up the gain unnoticed.
function compare(measured, recorded) {
    let passed = true;
    for (const [name, counts] of Object.entries(measured)) {
        for (const [part, tolerance] of Object.entries(TOLERANCES)) {
            const change = counts[part] / recorded[name]?.[part] - 1;
            const within = Math.abs(change) <= tolerance;
            console.log(`${name}, ${part}: ${counts[part]} instructions, recorded ${recorded[name]?.[part]} (${(change * 100).toFixed(1)} %)${within ? '' : `: FAILED, the tolerance is ${tolerance * 100} %`}`);
            passed &&= within;
        }
    }
    return passed;
}

if (process.argv[2] === '--guards') {
    console.log(await guards());
    process.exit();
}
const measured = { ...(await plainAndModules()), ...(await guards()), ...(await production()) };
const recorded = JSON.parse(readFileSync(RECORDED, 'utf8'));
if (process.argv[2] === '--record') {
    writeFileSync(RECORDED, `${JSON.stringify({ ...recorded, [PLATFORM]: measured }, null, 2)}\n`);
    console.log(PLATFORM, measured);
} else if (recorded[PLATFORM] === undefined) {
    console.log(`instructions: SKIPPED: needs Debian 12 on x86-64\n${RECORDED} has no counts for ${PLATFORM}; RECORD=1 adds these:`, measured);
} else if (!compare(measured, recorded[PLATFORM])) {
    console.error(`"callgrind_annotate ${OUT}/callgrind.NAME" shows the functions. If the change is intended, run "make test-instructions RECORD=1".`);
    process.exitCode = 1;
}
