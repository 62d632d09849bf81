// CPU time per request of synchronous and async modules, in two builds side by side.
//
//     node bench/module_cost.mjs OLD/bin NEW/bin        RUNS=15 REQUESTS=50000 SCENARIO=sync,async
//
// Both servers run at once and get batches in turn. The result is the median ratio of neighbouring
// batches, with its quartiles. Give one folder twice to see the noise of the machine.
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { Gateway } from '../tests/e2e/lib/gateway.mjs';
import { median, sorted } from './lib/measure.mjs';
import { module } from './lib/sides.mjs';

const RUNS = Number(process.env.RUNS ?? 15);
const REQUESTS = Number(process.env.REQUESTS ?? 50000);

const SCENARIOS = {
    sync: { source: module('json'), target: 2 },
    'sync-proxied': { source: module('header'), service: 'up', target: 2 },
    async: {
        source: `const step = async (n: number) => n + 1;
            export const requestHandler = async (ctx) => { ctx.response().json({ n: await step(await step(await step(0))) }); };`,
        target: 5,
    },
    'async-fetch': { source: module('fetch'), target: 5 },
    'async-program': { source: 'export default { async fetch(request) { return await fetch(request); } };', service: 'up', target: 5 },
};

// Nanoseconds of all threads of the worker: the engine compiles and collects on its own.
function cpuNs(gateway) {
    const [{ pid }] = gateway.children('worker');
    const ofThread = (tid) => Number(readFileSync(`/proc/${pid}/task/${tid}/schedstat`, 'utf8').split(' ')[0]);
    return readdirSync(`/proc/${pid}/task`).reduce((sum, tid) => sum + ofThread(tid), 0);
}

async function batch(gateway, name) {
    const before = cpuNs(gateway);
    const { stdout } = await promisify(execFile)('h2load', ['--h1', '-c', '32', '-n', String(REQUESTS), `${gateway.proxyUrl}/${name}`]);
    if (!stdout.includes(`status codes: ${REQUESTS} 2xx`)) throw new Error(`${name}: requests failed\n${stdout}`);
    return (cpuNs(gateway) - before) / REQUESTS / 1000;
}

async function measure(sides, upstream, name, { source, service, target }) {
    for (const side of sides) {
        await side.module(name, source.replace('UPSTREAM', upstream.proxyUrl));
        await side.put('route', { name, paths: [`/${name}`], methods: ['GET'], modules: [name], service });
        await batch(side, name); // warms up the JIT
    }
    const us = [[], []];
    for (let run = 0; run < RUNS; run++) for (const i of run % 2 ? [1, 0] : [0, 1]) us[i].push(await batch(sides[i], name));
    const percent = sorted(us[1].map((value, run) => (value / us[0][run] - 1) * 100));
    const at = (share) => percent[Math.round((RUNS - 1) * share)].toFixed(1);
    console.log(`${name}: ${us.map((all) => median(all).toFixed(2)).join(' -> ')} µs, ${at(0.5)} % (${at(0.25)} to ${at(0.75)}), target ${target} %`);
}

const folders = process.argv.slice(2);
const names = process.env.SCENARIO?.split(',') ?? Object.keys(SCENARIOS);
if (folders.length !== 2 || names.some((name) => !(name in SCENARIOS))) {
    console.error(`usage: [SCENARIO=${Object.keys(SCENARIOS)}] node bench/module_cost.mjs OLD/bin NEW/bin`);
    process.exit(2);
}
const [upstream, ...sides] = [folders[0], ...folders].map((bin) => new Gateway({ workers: 1 }, { command: [join(resolve(bin), 'dgate-server')] }));
try {
    await upstream.start();
    await upstream.put('route', { name: 'all', paths: ['/**'], methods: ['GET'], policies: { respond: { status: 200, text: 'ok' } } });
    for (const side of sides) {
        await side.start();
        await side.put('service', { name: 'up', urls: [upstream.proxyUrl] });
    }
    for (const name of names) await measure(sides, upstream, name, SCENARIOS[name]);
} finally {
    await Promise.all([upstream, ...sides].filter((g) => g.child).map((g) => g.remove()));
}
