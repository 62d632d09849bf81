// The JavaScript heap that namespaces share: pauses of the garbage collector, and a neighbor's leak.
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import { request } from '../../tests/e2e/lib/gateway.mjs';
import { addNamespace } from '../../tests/e2e/lib/namespaces.mjs';
import { RUN_SECONDS } from '../lib/measure.mjs';
import { addValue } from '../lib/report.mjs';
import { startGateway } from '../lib/sides.mjs';

export const names = ['heap-pause', 'heap-leak'];

const NAMESPACES = 400;
const POLLS = 100;
const RELEASES = 2;

// Keeps 1,000 records, and copies them for each request.
const BUSY = `const table = Array.from({ length: 1000 }, (_, id) => ({ id, name: "user" + id, roles: ["r" + id] }));
    let count = 0;
    export default { async fetch(request) {
        if (request.url.endsWith("?poll")) await new Promise((resolve) => setTimeout(resolve, 2000));
        return Response.json({ count: ++count, size: JSON.parse(JSON.stringify(table)).length });
    } };`;
const LEAK = `const seen = new Map();
    export default { fetch() {
        for (let i = 0; i < 4000; i++) seen.set("k" + seen.size, { id: i, name: "user" + i, roles: ["r" + i] });
        return Response.json(seen.size);
    } };`;

const get = (side, namespace, path, agent) => request(side.url + path, { agent, headers: { Host: `${namespace}.test` } });

/** Returns the CPU time of the worker's main thread, and the time that it has waited for a CPU, in ms. */
const schedstat = (pid) => readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ').map((ns) => ns / 1e6);

/** Requests the namespaces in turn for a while. Returns the longest request, without waits for a CPU. */
async function longestRequest(side, namespaces, seconds) {
    const [pid] = side.workers();
    const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
    const longest = { ms: 0, cpuMs: 0, requests: 0 };
    const end = performance.now() + seconds * 1000;
    do {
        for (const namespace of namespaces) {
            const [before, began] = [schedstat(pid), performance.now()];
            const { status, text } = await get(side, namespace, '/', agent);
            const [took, after] = [performance.now() - began, schedstat(pid)];
            if (status !== 200) throw new Error(`${namespace}: ${status} ${text}`);
            longest.ms = Math.max(longest.ms, took - (after[1] - before[1]));
            longest.cpuMs = Math.max(longest.cpuMs, after[0] - before[0]);
            longest.requests++;
        }
    } while (performance.now() < end);
    agent.destroy();
    return longest;
}

async function pause(side) {
    const all = Array.from({ length: NAMESPACES }, (_, i) => `n${i}`);
    const report = (what, { ms, cpuMs, requests }) =>
        addValue('heap-pause', what, ms, 'ms', { target: 100, note: `${Math.round(cpuMs)} ms of CPU time; ${requests} requests` });
    await addNamespace(side.gateway, all, BUSY);
    await longestRequest(side, all, RUN_SECONDS);
    report(`longest pause of a worker with ${NAMESPACES} busy namespaces`, await longestRequest(side, all, 3 * RUN_SECONDS));
    await addNamespace(side.gateway, all[0], `${BUSY} // the old version is freed by a full collection`);
    report('the same, after a module was replaced', await longestRequest(side, all, 3 * RUN_SECONDS));
}

async function leak(side) {
    await addNamespace(side.gateway, 'leaky', LEAK);
    await addNamespace(side.gateway, 'neighbor', BUSY);
    const counts = [];
    let [failed, releases] = [0, 0];
    const repeat = async (work) => {
        while (releases < RELEASES) await work();
    };
    const neighbor = (path) => repeat(async () => {
        const { status, json } = await get(side, 'neighbor', path).catch(() => ({}));
        if (status === 200) counts.push(json.count);
        else failed++;
    });
    let size = 0;
    const leaky = repeat(async () => {
        const { status, json } = await get(side, 'leaky', '/');
        if (status !== 200) return;
        if (json < size) releases++;
        size = json;
    });
    await Promise.all([leaky, neighbor('/'), ...Array.from({ length: POLLS }, () => neighbor('/?poll'))]);
    addValue('heap-leak', "a neighbor's failed requests during a leak", failed, '', { target: 0, note: `of ${counts.length + failed}` });
    addValue('heap-leak', "resets of that neighbor's variables", counts.filter((count) => count === 1).length - 1, '', { target: 0 });
}

export async function run({ dir, upstream, wanted }) {
    for (const [name, work] of [['heap-pause', pause], ['heap-leak', leak]]) {
        if (!wanted(name)) continue;
        const side = await startGateway(join(dir, name), upstream, 'dgate', { workers: 1 });
        await work(side).finally(side.stop);
    }
}
