// Namespaces that share one worker: their memory, their state, and latency beside a busy neighbor.
import { join } from 'node:path';
import { request } from '../../tests/e2e/lib/gateway.mjs';
import { median, privateDirty, RUNS, RUN_SECONDS, sleep, sorted } from '../lib/measure.mjs';
import { addValue } from '../lib/report.mjs';
import { startGateway } from '../lib/sides.mjs';

export const names = ['namespace-memory', 'namespace-state', 'namespace-fairness'];

const NAMESPACES = 500;
const WARM = 10; // the first namespaces pay for the VM and the shared bytecode
const SAMPLE = 100;
const SETTLE_MS = 25000; // until the start-up code is freed

const get = (side, namespace, path) => request(side.url + path, { headers: { Host: `${namespace}.bench.test` } });

async function apply({ gateway }, namespaces, resourcesOf) {
    const body = { namespaces: namespaces.map((name) => ({ name })) };
    for (const namespace of namespaces) {
        const resources = { domains: [{ name: 'd', patterns: [`${namespace}.bench.test`] }], ...resourcesOf(namespace) };
        for (const [kind, list] of Object.entries(resources)) (body[kind] ??= []).push(...list.map((r) => ({ ...r, namespace })));
    }
    const { status, text } = await gateway.admin('POST', '/api/v1/apply', body, { timeout: 300000 });
    if (status !== 200) throw new Error(`apply: ${status} ${text}`);
}

/** Requests each namespace once, and returns how many requests each has seen. */
async function visit(side, namespaces) {
    const counts = [];
    for (const namespace of namespaces) {
        const { status, text } = await get(side, namespace, '/');
        if (status !== 200) throw new Error(`${namespace}: ${status} ${text}`);
        counts.push(JSON.parse(text).count);
    }
    return counts;
}

async function density(side, wanted) {
    const all = Array.from({ length: wanted('namespace-state') ? NAMESPACES : WARM + SAMPLE }, (_, i) => `n${i}`);
    await apply(side, all, (namespace) => ({
        modules: [{ name: 'm', payloadRaw: `let count = 0; export const requestHandler = (ctx) => ctx.response().json({ in: "${namespace}", count: ++count });` }],
        routes: [{ name: 'r', paths: ['/'], methods: ['GET'], modules: ['m'] }],
    }));
    const kibAfter = async (namespaces) => {
        await visit(side, namespaces);
        await sleep(SETTLE_MS);
        return privateDirty(side.workers());
    };
    const before = await kibAfter(all.slice(0, WARM));
    const after = await kibAfter(all.slice(WARM, WARM + SAMPLE));
    if (wanted('namespace-memory'))
        addValue('namespace-memory', 'memory per namespace with a small module, after 25 s', (after - before) / SAMPLE, 'KiB', { target: 600 });
    if (!wanted('namespace-state')) return;
    const kib = await kibAfter(all.slice(WARM + SAMPLE));
    const kept = (await visit(side, all)).filter((count) => count === 2).length;
    addValue('namespace-state', `namespaces of ${NAMESPACES} that lose their state, with default limits`, NAMESPACES - kept, '', {
        target: 0,
        note: `${kept} keep it; the worker has ${Math.round(kib / 1024)} MiB`,
    });
}

const CLIENTS = 16;
const PROBES_PER_SECOND = 30;
const BUSY = `
    const spin = () => { for (const end = Date.now() + 80; Date.now() < end; ); };
    export const requestHandler = async (ctx) => {
        if (ctx.request().path === "/later") await new Promise((resolve) => setTimeout(resolve, 1));
        spin();
        ctx.response().send("done");
    };`;

// Probes start at fixed times, each on a new connection, and count from when they were due. Probes
// that waited for each other would all slip into the same pause of the neighbor.
async function probe(side, busyPath) {
    let isRunning = true;
    let calls = 0;
    const clients = Array.from({ length: CLIENTS }, async () => {
        while (isRunning) {
            if ((await get(side, 'busy', busyPath)).status === 200) calls++;
            else await sleep(50);
        }
    });
    await sleep(1000);
    const [began, callsBefore] = [performance.now(), calls];
    const probes = Array.from({ length: RUN_SECONDS * PROBES_PER_SECOND }, async (_, i) => {
        const due = began + ((i + Math.random()) * 1000) / PROBES_PER_SECOND;
        await sleep(due - began);
        const { status } = await get(side, 'quiet', '/small');
        if (status !== 200) throw new Error(`the probe got ${status}`);
        return performance.now() - due;
    });
    const times = sorted(await Promise.all(probes));
    const rate = ((calls - callsBefore) * 1000) / (performance.now() - began);
    isRunning = false;
    await Promise.all(clients);
    return { p95: times[Math.floor(times.length * 0.95)], rate };
}

async function fairness(side, upstream) {
    const route = { name: 'r', paths: ['/**'], methods: ['GET'] };
    await apply(side, ['quiet'], () => ({ services: [{ name: 'up', urls: [upstream.url] }], routes: [{ ...route, service: 'up' }] }));
    await apply(side, ['busy'], () => ({ modules: [{ name: 'm', payloadRaw: BUSY }], routes: [{ ...route, modules: ['m'] }] }));
    for (const [path, when] of [['/now', 'in the handler'], ['/later', 'after a timer']]) {
        const runs = [];
        for (let run = 0; run < RUNS; run++) runs.push(await probe(side, path));
        const p95 = runs.map((r) => r.p95);
        addValue('namespace-fairness', `p95 of a proxied route beside ${CLIENTS} calls of 80 ms ${when}`, median(p95), 'ms', {
            target: 120,
            note: `${Math.round(Math.min(...p95))}–${Math.round(Math.max(...p95))}; the neighbor gets ${median(runs.map((r) => r.rate)).toFixed(1)} of 12.5 calls/s`,
        });
    }
}

export async function run({ dir, upstream, wanted }) {
    const withWorker = async (name, work) => {
        const side = await startGateway(join(dir, name), upstream, 'dgate', { workers: 1 });
        await work(side).finally(side.stop);
    };
    if (wanted('namespace-memory') || wanted('namespace-state')) await withWorker('density', (side) => density(side, wanted));
    if (wanted('namespace-fairness')) await withWorker('fairness', (side) => fairness(side, upstream));
}
