// Measures the CPU time of commands, together with that of the server, at a usual size and at ten times that.
//
//     SCALE=1 tools/ts.mjs bench/command_cost.ts BIN [modules|sites|lists|plan|commands|kinds]...
//
// Without a group, it runs the first four. SCALE multiplies all sizes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { childrenOf, Gateway } from '../tests/e2e/lib/gateway.mjs';

const [BIN, ...CHOSEN] = process.argv.slice(2);
const SCALE = Number(process.env.SCALE ?? 1);
const TIMEOUT_MS = 900000;
const TICKS_PER_S = 100;
const dir = mkdtempSync(join(tmpdir(), 'dgate-bench-'));

// Waits also for the helper processes that outlive a command, which no shell's "time" counts.
const TIMER = `import ctypes, os, resource, subprocess, sys
ctypes.CDLL(None).prctl(36, 1, 0, 0, 0)  # PR_SET_CHILD_SUBREAPER
cpu = lambda: sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
before = cpu()  # of a launcher such as pyenv's
status = subprocess.call(sys.argv[1:])
try:
    while True: os.wait()
except ChildProcessError:
    os.write(3, str(cpu() - before).encode())
sys.exit(status)`;

const scaled = (size: number): number => Math.ceil(size * SCALE);
const range = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));
const write = (name: string, content: unknown): void => writeFileSync(join(dir, name), typeof content === 'string' ? content : JSON.stringify(content));
const report = (label: string, seconds: number): void => console.log(`${label.padEnd(52)} ${seconds.toFixed(2).padStart(7)} s`);

function reportGrowth(label: string, [small, large]: number[]): void {
    console.log(`${label.padEnd(52)} ${small.toFixed(2).padStart(7)} s -> ${large.toFixed(2)} s, ${(large / small).toFixed(1)} times`);
}

// Includes the children, also those that have exited.
function cpuOf(pid: number): number {
    const own = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ').slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0);
    return childrenOf(pid).reduce((sum: number, child: { pid: number }) => sum + cpuOf(child.pid), own / TICKS_PER_S);
}

async function run(line: string, gateway?: Gateway): Promise<{ seconds: number; output: string }> {
    const server = (): number => (gateway === undefined ? 0 : cpuOf(Number(gateway.supervisorPid)));
    const before = server();
    const env = { PATH: process.env.PATH, HOME: dir, DGATE_ADMIN_API: gateway?.adminUrl ?? 'http://127.0.0.1:1' };
    const child = spawn('python3', ['-c', TIMER, resolve(BIN, 'dgate'), ...line.split(' ')], { cwd: dir, env, stdio: ['ignore', 'pipe', 'pipe', 'pipe'] });
    const texts = ['', '', ''];
    for (const i of texts.keys()) child.stdio[i + 1]?.on('data', (chunk: Buffer) => (texts[i] += String(chunk)));
    const [status] = (await once(child, 'close')) as number[];
    if (status > (/^(diff|plan|doctor)/.test(line) ? 1 : 0)) throw new Error(`dgate ${line}: ${texts[1].slice(0, 1000)}`);
    return { seconds: Number(texts[2]) + server() - before, output: texts[0] };
}

async function withServer(config: object, work: (gateway: Gateway) => Promise<void> | void): Promise<void> {
    const gateway = new Gateway({ workers: 1, limits: { confirm_timeout_ms: 60000 }, ...config }, { command: [resolve(BIN, 'dgate-server')], startMs: TIMEOUT_MS });
    try {
        await work(await gateway.start());
    } finally {
        await gateway.remove();
    }
}

async function fill(gateway: Gateway, lists: object): Promise<void> {
    const { status, text } = await gateway.admin('POST', '/api/v1/apply', lists, { timeout: TIMEOUT_MS });
    if (status !== 200) throw new Error(`apply: ${status} ${text.slice(0, 500)}`);
}

const modulesOf = (count: number): object[] => range(count, (i) => ({ name: `m${i}`, payloadRaw: `export default { fetch: () => new Response("${i}") };` }));

async function modules(): Promise<void> {
    const [few, many] = [scaled(100), scaled(1000)];
    write('modules.json', { modules: modulesOf(few) });
    await withServer({}, async (gateway) => report(`apply of ${few} modules`, (await run('apply -f modules.json', gateway)).seconds));
    report(`check of ${few} modules`, (await run('check -c modules.json')).seconds);
    await withServer({ modules: modulesOf(many) }, (gateway) => report(`first start with ${many} modules`, cpuOf(Number(gateway.supervisorPid))));
}

function writeNginx(count: number): void {
    const server = (i: number): string => `server { listen 8080; server_name s${i}.localhost;
        location / { proxy_pass http://127.0.0.1:${10000 + i}; proxy_set_header Host $host; }
        location /api/ { proxy_pass http://127.0.0.1:${20000 + i}; client_max_body_size 10m; }
        location = /old { return 301 /new; } }`;
    write('nginx.conf', `events {}\nhttp {\n${range(count, server).join('\n')}\n}\n`);
}

async function sites(): Promise<void> {
    const count = scaled(2000);
    writeNginx(count);
    const imported = await run('import nginx nginx.conf');
    report(`import of ${count} nginx servers`, imported.seconds);
    write('imported.yaml', imported.output);
    report(`check of ${count} imported nginx servers`, (await run('check -c imported.yaml')).seconds);
}

// The server keeps its resources from one size to the next.
async function compareSizes(lines: string[], size: number, grow: (gateway: Gateway, from: number, to: number) => Promise<void>): Promise<void> {
    const times = lines.map((): number[] => []);
    await withServer({}, async (gateway) => {
        for (const [from, to] of [[0, size], [size, 10 * size]]) {
            await grow(gateway, from, to);
            for (const [i, line] of lines.entries()) times[i].push((await run(line, gateway)).seconds);
        }
    });
    for (const [i, line] of lines.entries()) reportGrowth(`${line} (${size})`, times[i]);
}

function lists(): Promise<void> {
    const lines = ['document list collection=keys', 'credential keys --list --caller c7'];
    return compareSizes(lines, scaled(20000), async (gateway, from, to) => {
        const key = (i: number): object => ({ id: `key:${i.toString(16).padStart(64, '0')}`, collection: 'keys', data: { caller: `c${i}` } });
        for (let first = from; first < to; first += 20000)
            await fill(gateway, { collections: [{ name: 'keys', visibility: 'public' }], documents: range(Math.min(20000, to - first), (i) => key(first + i)) });
    });
}

async function plan(): Promise<void> {
    for (const [name, rateLimit] of [['old', '1000/1m'], ['new', '500/1m']]) write(`${name}.json`, { sites: { 'http://app.localhost': { upstream: 'localhost:3000', rateLimit } } });
    const { seconds, output } = await run('plan --from old.json -f new.json');
    report(`plan for one changed limit, ${output.includes('Not compared') ? 'not ' : ''}compared`, seconds);
}

function commands(): Promise<void> {
    const lines = [
        'check -c sites.json', 'expand sites.json', 'apply -f sites.json --prune', 'diff -f sites.json', 'apply -f edited.json --prune', 'plan -f sites.json',
        'export', 'export --split split', 'diff -f split', 'backup saved', 'restore saved --dry-run', 'rollback --to 2 --dry-run', 'history', 'doctor', 'stats', 'status',
        'route list', 'route list -o table', 'service list', 'domain list', 'service health',
    ];
    return compareSizes(lines, scaled(200), (_gateway, _from, count) => {
        const site = (i: number, limit: number): [string, object] => [`http://s${i}.localhost`, { upstream: `127.0.0.1:${10000 + i}`, rateLimit: `${limit}/1m`, '/admin/**': { access: '10.0.0.0/8' } }];
        for (const [name, limit] of [['sites', 100], ['edited', 50]] as const)
            write(`${name}.json`, { set: 'bench', sites: Object.fromEntries(range(count, (i) => site(i, i === 0 ? limit : 100))) });
        return Promise.resolve();
    });
}

// Each item is a namespace with a resource of most kinds, or an entry of an imported file.
function kinds(): Promise<void> {
    const lines = [
        'namespace list', ...['secret', 'collection', 'route'].map((kind) => `${kind} list -n *`), 'route explain http://n7.localhost/', 'secret create name=one data=x',
        'export', 'doctor', 'history', 'failures', 'usage', 'import nginx nginx.conf', 'import openapi.json',
    ];
    return compareSizes(lines, scaled(100), (gateway, from, to) => {
        const each = (make: (namespace: string) => object): object[] => range(to - from, (i) => make(`n${from + i}`));
        const operation = { get: { parameters: [{ name: 'id', in: 'path', required: true, schema: { type: 'integer' } }], responses: { 200: { description: 'ok' } } } };
        const paths = Object.fromEntries(range(to, (i): [string, object] => [`/items${i}/{id}`, operation]));
        write('openapi.json', { openapi: '3.1.0', info: { title: 'api', version: '1' }, servers: [{ url: 'http://127.0.0.1:1' }], paths });
        writeNginx(to);
        return fill(gateway, {
            namespaces: each((name) => ({ name })),
            domains: each((namespace) => ({ name: 'host', namespace, patterns: [`${namespace}.localhost`] })),
            routes: each((namespace) => ({ name: 'all', namespace, paths: ['/**'], policies: { respond: { status: 204 } } })),
            secrets: each((namespace) => ({ name: 'key', namespace, data: 'x' })),
            collections: each((namespace) => ({ name: 'items', namespace })),
        });
    });
}

async function main(): Promise<void> {
    const groups: Record<string, () => Promise<void>> = { modules, sites, lists, plan, commands, kinds };
    const names = CHOSEN.length > 0 ? CHOSEN : ['modules', 'sites', 'lists', 'plan'];
    try {
        if (BIN === undefined || !names.every((name) => name in groups)) throw new Error(`usage: tools/ts.mjs bench/command_cost.ts BIN [${Object.keys(groups).join('|')}]...`);
        for (const name of names) await groups[name]();
    } finally {
        rmSync(dir, { recursive: true });
    }
}

void main();
