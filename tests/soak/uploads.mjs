// 500 slow uploads of 8 MB to a validated route and a program, under a memory limit of 512 MiB. No process may die, and
// neither a plain route nor a neighbour's validated route may fail a request. Rejected uploads are sent again.
// Without the right to create a cgroup, the server gets the limits that it would derive, and its memory is measured.
//   UPLOADS_SECONDS (60), UPLOADS_CLIENTS (500), UPLOADS_WORKERS (auto)
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { memoryCgroup } from '../e2e/lib/cgroup.mjs';
import { Gateway, until } from '../e2e/lib/gateway.mjs';
import { metrics } from '../e2e/lib/metrics.mjs';

const SECONDS = Number(process.env.UPLOADS_SECONDS ?? 60);
const CLIENTS = Number(process.env.UPLOADS_CLIENTS ?? 500);
const MIB = 1024 * 1024;
const LIMIT = 512 * MIB;
const BODY = Buffer.from(JSON.stringify({ text: 'x'.repeat(8e6 - 11) }));
const PROGRAM = 'export default { fetch: async (request) => new Response(String((await request.json()).text.length)) };';
const CHUNK = 100000; // ten per second

const upstream = http.createServer((req, res) => req.resume().on('end', () => res.end('ok')));
await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
const cgroup = memoryCgroup(LIMIT);
const config = cgroup
    ? { workers: process.env.UPLOADS_WORKERS ?? 'auto', limits: { module_heap_mb: 'auto' } }
    : { workers: 1, limits: { module_heap_mb: 128, body_memory: 128 * MIB } };
const gateway = new Gateway(config, { command: cgroup?.command });
const outcomes = {};
let end;

async function addRoutes() {
    for (const namespace of ['flooded', 'neighbour']) {
        const route = { namespace, methods: ['*'], service: 'api' };
        await gateway.put('namespace', { name: namespace });
        await gateway.put('domain', { name: namespace, namespace, patterns: [`${namespace}.test`] });
        await gateway.put('service', { name: 'api', namespace, urls: [`http://127.0.0.1:${upstream.address().port}`] });
        await gateway.put('route', { ...route, name: 'plain', paths: ['/plain'] });
        await gateway.put('route', { ...route, name: 'api', paths: ['/api'], policies: { validate: { body: { type: 'object' } } } });
        await gateway.module('program', PROGRAM, { namespace });
        await gateway.put('route', { namespace, methods: ['*'], name: 'program', paths: ['/program'], modules: ['program'] });
    }
}

// A third of the clients send no Content-Length, and a third stop before the end.
async function upload(path, kind) {
    const headers = { host: 'flooded.test', 'content-type': 'application/json', ...(kind !== 'chunked' && { 'content-length': BODY.length }) };
    const req = http.request(`${gateway.proxyUrl}${path}`, { method: 'POST', agent: false, headers });
    let outcome;
    req.on('response', (res) => (outcome ??= res.statusCode));
    req.on('error', (error) => (outcome ??= error.code));
    const last = kind === 'stalled' ? BODY.length - CHUNK : BODY.length;
    for (let at = 0; outcome === undefined && Date.now() < end; await sleep(100)) {
        if (at >= last || req.writableLength > 0) continue;
        req.write(BODY.subarray(at, (at += CHUNK)));
        if (at >= BODY.length) req.end();
    }
    if (outcome !== undefined) outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
    req.destroy();
}

async function flood(i) {
    for (; Date.now() < end; await sleep(2000)) await upload(i % 2 ? '/program' : '/api', ['sized', 'chunked', 'stalled'][i % 3]);
}

function send(host, path, body) {
    const options = { method: body ? 'POST' : 'GET', headers: { host, 'content-type': 'application/json' }, body };
    return gateway.proxy(path, options).then((response) => (response.status === 200 ? 'ok' : response.text), (error) => error.message);
}

async function probe(everyMs, ...request) {
    const results = [];
    for (; Date.now() < end; await sleep(everyMs)) results.push(await send(...request));
    return results;
}

const pids = () => [gateway.supervisorPid, ...['worker', 'control'].flatMap((role) => gateway.children(role).map((child) => child.pid))];
const peakOf = (pid) => Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) * 1024;

function row(name, value, passes) {
    console.log(`${passes ? 'ok    ' : 'FAILED'} ${name}: ${value}`);
    if (!passes) process.exitCode = 1;
}

function failuresRow(name, results) {
    const failed = results.filter((result) => result !== 'ok');
    row(name, `${failed.length} of ${results.length} ${failed[0] ?? ''}`, failed.length === 0 && results.length > 0);
}

try {
    await gateway.start();
    await addRoutes();
    const before = pids();
    end = Date.now() + SECONDS * 1000;
    const small = JSON.stringify({ text: 'x'.repeat(100000) });
    const [plain, own, program, ...neighbour] = await Promise.all([
        probe(20, 'flooded.test', '/plain'),
        probe(100, 'flooded.test', '/api', small),
        probe(100, 'flooded.test', '/program', small),
        probe(100, 'neighbour.test', '/api', small),
        probe(2000, 'neighbour.test', '/api', BODY),
        Promise.all(Array.from({ length: CLIENTS }, (_, i) => flood(i))).then(() => []),
    ]);
    const died = before.filter((pid) => !pids().includes(pid)).length + (cgroup?.kills() ?? 0);
    const peak = cgroup?.peak() ?? pids().reduce((sum, pid) => sum + peakOf(pid), 0);
    console.log(`${CLIENTS} slow 8 MB uploads for ${SECONDS} s, ${cgroup ? 'in a cgroup of' : 'without a cgroup, sized for'} 512 MiB:`, outcomes);
    row('processes that died', died, died === 0);
    row('peak memory', `${Math.round(peak / MIB)} MiB`, peak < LIMIT);
    failuresRow("a plain route's failed requests", plain);
    failuresRow("the flooded route's failed requests of 100 kB", own);
    failuresRow("the flooded program's failed requests of 100 kB", program);
    failuresRow("a neighbour's failed requests during the upload flood", neighbour.flat());
    await until('the budget is free', async () => (await metrics(gateway)).sum('dgate_body_memory_bytes') === 0, 30000);
    failuresRow('failed uploads after the flood', [await send('flooded.test', '/api', BODY), await send('flooded.test', '/program', BODY)]);
} finally {
    await gateway.remove();
    await cgroup?.remove();
    upstream.close();
}
