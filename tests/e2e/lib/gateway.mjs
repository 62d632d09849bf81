// Starts real dgate-server processes for tests: a config in a temporary directory, ports that the kernel picks, and
// helpers that wait for a condition with a deadline.
import { spawn } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync, readFileSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import http from 'node:http';
import https from 'node:https';

process.setMaxListeners(0);

const failFile = () => process.once('exit', () => { process.exitCode = 1; });

// A system call that the sandbox forbids kills its process, and fails the test file even if a restart hides it.
process.env.DGATE_SANDBOX_FATAL ??= '1';
export function reportViolation(log) {
    const line = /sandbox: forbidden system call.*|ended with signal \d+ \(Bad system call\)/.exec(log)?.[0];
    if (line === undefined) return;
    console.error(`SANDBOX VIOLATION: ${line}`);
    failFile();
}

export const BIN = process.env.DGATE_BIN ?? resolve('build/bin');
export const SERVER = join(BIN, 'dgate-server');

export async function until(what, check, ms = 15000, every = 20) {
    const end = Date.now() + ms;
    let last;
    for (;;) {
        try {
            const value = await check();
            if (value) return value;
        } catch (error) {
            if (error.fatal) throw error;
            last = error;
        }
        if (Date.now() > end) throw new Error(`not within ${ms} ms: ${what}${last ? ` (${last.message})` : ''}`);
        await new Promise((done) => setTimeout(done, every));
    }
}

export function temporaryDirectory() {
    return mkdtempSync(join(tmpdir(), 'dgate-e2e-'));
}

// One request on a connection of its own (agent: false) unless options.agent says otherwise.
export function request(url, options = {}) {
    return new Promise((done, fail) => {
        const { body, ...rest } = options;
        // Node frames no body of a DELETE by itself.
        if (body !== undefined) rest.headers = { 'Content-Length': Buffer.byteLength(body), ...rest.headers };
        const req = (String(url).startsWith('https:') ? https : http).request(url, { agent: false, ...rest }, (res) => {
            const chunks = [];
            res.on('data', (chunk) => chunks.push(chunk));
            res.on('end', () => {
                const bytes = Buffer.concat(chunks);
                const text = bytes.toString();
                done({
                    status: res.statusCode,
                    headers: res.headers,
                    rawHeaders: res.rawHeaders,
                    trailers: res.trailers,
                    bytes,
                    text,
                    get json() {
                        return JSON.parse(text);
                    },
                });
            });
            res.on('error', fail);
            res.on('aborted', () => fail(new Error('aborted')));
        });
        req.on('error', fail);
        req.setTimeout(options.timeout ?? 20000, () => req.destroy(new Error('timeout')));
        req.end(body);
    });
}

// The pids of a process's children.
export function childrenOf(pid) {
    const found = [];
    for (const name of readdirSync('/proc')) {
        if (!/^\d+$/.test(name)) continue;
        try {
            const stat = readFileSync(`/proc/${name}/stat`, 'utf8');
            const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
            if (Number(fields[1]) === pid && fields[0] !== 'Z') {
                const role = readFileSync(`/proc/${name}/cmdline`, 'utf8').split('\0')[2] ?? '';
                found.push({ pid: Number(name), role: role.split(':').slice(0, 2).join(':') });
            }
        } catch {
            // it ended while we looked
        }
    }
    return found;
}

// Under tools/sanitized, the same work takes several times the CPU time and the memory.
export const SANITIZED = process.env.DGATE_SANITIZED !== undefined;
const SANITIZED_LIMITS = SANITIZED ? { module_cpu_ms: 2000, module_cpu_burst_ms: 5000, module_startup_ms: 10000, module_heap_mb: 1024, hang_cpu_ms: 20000, compile_timeout_ms: 60000 } : {};

// Returns a source that an upload accepts although its top-level code fails: reading the host name ends a trial load.
export const untried = (source) => `void process.host; ${source}`;

export class Gateway {
    constructor(config, options = {}) {
        this.dir = options.dir ?? temporaryDirectory();
        this.ownsDir = options.dir === undefined;
        this.config = {
            version: 'v1',
            workers: 2,
            storage: { type: 'file', dir: join(this.dir, 'data') },
            ...config,
            limits: { ...SANITIZED_LIMITS, ...config?.limits },
            proxy: { host: '127.0.0.1', port: 0, ...config?.proxy },
            admin: { host: '127.0.0.1', port: 0, ...config?.admin },
        };
        this.options = options;
        this.log = '';
        this.file = join(this.dir, 'dgate.json');
    }

    async start() {
        writeFileSync(this.file, JSON.stringify(this.config, null, 2));
        return this.startFile();
    }

    // Starts with the file as it is. options.logFile takes standard output instead of a pipe.
    async startFile() {
        const { logFile } = this.options;
        const output = logFile === undefined ? 'pipe' : openSync(logFile, 'w');
        if (logFile !== undefined) Object.defineProperty(this, 'log', { get: () => readFileSync(logFile, 'utf8') });
        const command = this.options.command ?? [SERVER];
        this.child = spawn(command[0], [...command.slice(1), '-c', this.file], {
            cwd: this.dir,
            env: { ...process.env, ...this.options.env },
            stdio: ['ignore', output, logFile === undefined ? 'pipe' : output],
        });
        if (logFile !== undefined) closeSync(output);
        process.once('exit', () => this.exit ?? this.child.kill('SIGKILL'));
        const closed = new Promise((done) => this.child.on('close', done)); // with all that it said
        this.exited = new Promise((done) => {
            this.child.on('exit', (code, signal) => {
                this.exit = { code, signal };
                done(this.exit);
            });
        });
        for (const stream of [this.child.stdout, this.child.stderr])
            stream?.on('data', (chunk) => {
                this.log += chunk;
                reportViolation(chunk);
            });
        await until('the server is ready', () => {
            if (this.exit) throw Object.assign(new Error('it ended'), { fatal: true });
            return /ready: proxy on \S+:(\d+)/.test(this.log) && /admin API on \S+:(\d+)/.test(this.log);
        }, this.options.startMs ?? 20000).catch(async (error) => {
            if (this.exit) await closed;
            throw new Error(`${error.message}\n${this.log}`);
        });
        const last = (pattern) => Number([...this.log.matchAll(pattern)].at(-1)?.[1]);
        this.proxyPort = last(/ready: proxy on \S+:(\d+)/g);
        this.adminPort = last(/admin API on \S+:(\d+)/g);
        if (this.config.test_server)
            this.testPort = await until('the test server is named', () => last(/test server on \S+:(\d+)/g));
        return this;
    }

    // Waits for a text or pattern in the log from a place on: lines reach us after what the server did next.
    logged(what, from = 0) {
        const has = typeof what === 'string' ? (text) => text.includes(what) : (text) => what.test(text);
        return until(`the log has ${what}`, () => has(this.log.slice(from)));
    }

    get proxyUrl() {
        return `http://127.0.0.1:${this.proxyPort}`;
    }
    get adminUrl() {
        return `http://127.0.0.1:${this.adminPort}`;
    }
    get supervisorPid() {
        return this.child.pid;
    }
    children(role = '') {
        return childrenOf(this.child.pid).filter((c) => c.role.startsWith(role));
    }

    proxy(path, options) {
        return request(this.proxyUrl + path, options);
    }

    async admin(method, path, body, options = {}) {
        const text = body === undefined || typeof body === 'string' ? body : JSON.stringify(body);
        return request(this.adminUrl + path, { method, body: text, ...options });
    }

    // A PUT that must succeed; returns the stored object.
    async put(kind, resource) {
        const answer = await this.admin('PUT', `/api/v1/${kind}`, resource);
        if (answer.status !== 200 && answer.status !== 201)
            throw new Error(`PUT ${kind} ${resource.name}: ${answer.status} ${answer.text}`);
        return answer.json.data;
    }

    module(name, source, more = {}) {
        return this.put('module', { name, payload: Buffer.from(source).toString('base64'), ...more });
    }

    async stop() {
        if (!this.exit) {
            this.child.kill('SIGTERM');
            let wasKilled = false;
            const timer = setTimeout(() => (wasKilled = this.child.kill('SIGKILL')), this.options.stopMs ?? 30000);
            await this.exited;
            clearTimeout(timer);
            if (wasKilled) {
                failFile(); // also if the caller or an after() hook drops the error
                throw new Error(`the server ignored SIGTERM, and was killed\n${this.log.slice(-3000)}`);
            }
        }
        return this.exit;
    }

    // Kills every process of the server at once, as a power switch would.
    async killAll() {
        const pids = [this.child.pid, ...this.children().map((c) => c.pid)];
        for (const pid of pids) {
            try {
                process.kill(pid, 'SIGKILL');
            } catch {
                // already gone
            }
        }
        await this.exited;
        // A child holds the storage lock until its last thread has exited.
        const hasExited = (pid) => {
            try {
                return /^State:\s+Z[^]*^Threads:\s+1$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
            } catch {
                return true;
            }
        };
        await until('the children have exited', () => pids.every(hasExited));
    }

    async [Symbol.asyncDispose]() {
        await this.remove();
    }

    async remove() {
        await this.stop();
        if (this.ownsDir) rmSync(this.dir, { recursive: true, force: true });
    }
}

// Runs fn with a started gateway and always removes it; a failure shows the end of the log.
export async function withGateway(config, fn, options) {
    const gateway = new Gateway(config, options);
    try {
        await gateway.start();
        return await fn(gateway);
    } catch (error) {
        error.message += `\n--- log ---\n${gateway.log.slice(-6000)}`;
        throw error;
    } finally {
        await gateway.remove();
    }
}

// A server on that port; undefined if another one has it.
const occupy = (port) => new Promise((done) => {
    const server = http.createServer().on('error', () => done()).listen(port, '127.0.0.1', () => done(server));
});

export async function isFree(port) {
    const server = await occupy(port);
    if (server) await new Promise((done) => server.close(done));
    return server !== undefined;
}

// Test files run side by side. Each has a block of ports below those that the kernel hands out, and holds its first one as a sign.
const BLOCKS = { first: 13000, size: 100, count: 70 };
let block;
let portsGiven = 0;

async function claimBlock() {
    for (let i = 0; i < BLOCKS.count; i++) {
        const sign = await occupy(BLOCKS.first + ((process.pid + i) % BLOCKS.count) * BLOCKS.size);
        if (sign) return sign.unref().address().port;
    }
    throw new Error('all blocks of ports are taken');
}

// A port that nothing listens on, and that no other test file will take.
export async function freePort() {
    const first = (await (block ??= claimBlock())) + 1;
    for (let i = 1; i < BLOCKS.size; i++) {
        const port = first + (portsGiven++ % (BLOCKS.size - 1));
        if (await isFree(port)) return port;
    }
    throw new Error(`all ports from ${first} on are in use`);
}

// The block below the others is for ports that recorded data names. Waits until no other process holds it.
export async function claimFixedPorts() {
    const first = BLOCKS.first - BLOCKS.size;
    (await until(`port ${first} is free`, () => occupy(first), 600000, 200)).unref();
    return first + 1;
}

// An HTTP upstream in this process; handler as for http.createServer.
export async function withUpstream(handler, fn) {
    const server = http.createServer(handler);
    await new Promise((done) => server.listen(0, '127.0.0.1', done));
    const url = `http://127.0.0.1:${server.address().port}`;
    try {
        return await fn(url, server);
    } finally {
        server.closeAllConnections();
        await new Promise((done) => server.close(done));
    }
}

// The first port for TLS that a gateway's log names.
export const tlsPortOf = (gateway) => until('TLS is announced', () => Number(/TLS on https:\/\/\S+:(\d+)/.exec(gateway.log)?.[1]));
