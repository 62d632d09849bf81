// A module that leaks as fast as the worker can run it, under a memory limit of 512 MiB. It is the only module, so the
// worker replaces its JavaScript engine. No process may die, and a plain route may fail no request.
// Without the right to create a cgroup, the server gets the limits that it would derive, and its memory is measured.
//   LEAKS_SECONDS (20) for each kind of leak
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { memoryCgroup } from '../e2e/lib/cgroup.mjs';
import { withGateway, withUpstream } from '../e2e/lib/gateway.mjs';

const SECONDS = Number(process.env.LEAKS_SECONDS ?? 20);
const CLIENTS = 100;
const MIB = 1024 * 1024;
const LIMIT = 512 * MIB;
const OBJECTS = 'kept.push(Array.from({ length: 20000 }, (_, i) => ({ i, text: "k" + i })));';
const BUFFERS = 'kept.push(new Uint8Array(2e6).fill(1));';
const LEAKS = {
    objects: OBJECTS,
    buffers: BUFFERS,
    'buffers in an endless loop': `for (;;) ${BUFFERS}`,
    'objects and buffers': OBJECTS + BUFFERS,
    'objects after a timer': `await new Promise((done) => setTimeout(done, 1)); ${OBJECTS}`,
};

const peakOf = (pid) => Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) * 1024;

function row(name, value, passes) {
    console.log(`${passes ? 'ok    ' : 'FAILED'} ${name}: ${value}`);
    if (!passes) process.exitCode = 1;
}

// Returns the number of requests by outcome.
async function load(gateway, path, clients) {
    const end = Date.now() + SECONDS * 1000;
    const outcomes = {};
    await Promise.all(Array.from({ length: clients }, async () => {
        for (; Date.now() < end; await sleep(20)) {
            const outcome = await gateway.proxy(path).then((r) => (r.status === 200 ? 'ok' : r.json.code), (error) => error.message);
            outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
        }
    }));
    return outcomes;
}

async function measure(gateway, cgroup, url, name) {
    const pids = () => [gateway.supervisorPid, ...['worker', 'control'].flatMap((role) => gateway.children(role).map((child) => child.pid))];
    await gateway.module('leak', `const kept: unknown[] = []; export default { async fetch() { ${LEAKS[name]} return new Response("x"); } };`);
    await gateway.put('service', { name: 'api', urls: [url] });
    await gateway.put('route', { name: 'plain', paths: ['/plain'], methods: ['GET'], service: 'api' });
    await gateway.put('route', { name: 'leak', paths: ['/leak'], methods: ['GET'], modules: ['leak'] });
    const before = pids();
    const [own, { ok, ...failed }] = await Promise.all([load(gateway, '/leak', CLIENTS), load(gateway, '/plain', 1)]);
    const died = before.filter((pid) => !pids().includes(pid)).length + (cgroup?.kills() ?? 0);
    const peak = cgroup?.peak() ?? pids().reduce((sum, pid) => sum + peakOf(pid), 0);
    console.log(`a leak of ${name} for ${SECONDS} s, ${cgroup ? 'in a cgroup of' : 'without a cgroup, sized for'} 512 MiB:`, own);
    row('processes that died', died, died === 0);
    row('peak memory', `${Math.round(peak / MIB)} MiB`, peak < LIMIT);
    const failures = Object.values(failed).reduce((sum, count) => sum + count, 0);
    row("a neighbour's failed requests during a leak", `${failures} of ${ok + failures}`, failures === 0);
}

await withUpstream((req, res) => res.end('ok'), async (url) => {
    for (const name of Object.keys(LEAKS)) {
        const cgroup = memoryCgroup(LIMIT);
        const config = cgroup ? { workers: 'auto', limits: { module_heap_mb: 'auto' } } : { workers: 1, limits: { module_heap_mb: 128 } };
        try {
            await withGateway(config, (gateway) => measure(gateway, cgroup, url, name), { command: cgroup?.command });
        } finally {
            await cgroup?.remove();
        }
    }
});
