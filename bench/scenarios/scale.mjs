// Control with 100,000 routes in one namespace: its memory during and after the apply, and the CPU time of one PUT.
import { readFileSync } from 'node:fs';
import { Gateway } from '../../tests/e2e/lib/gateway.mjs';
import { cpuOf, median, privateDirty, RUNS, sleep } from '../lib/measure.mjs';
import { addValue } from '../lib/report.mjs';

export const names = ['scale-memory', 'scale-put'];

const FEW = 100;
const MANY = Number(process.env.SCALE_ROUTES ?? 100000);
const PUTS = 1000; // per round; /proc counts CPU time in ticks of 10 ms
const SETTLE_MS = 60000;
const MEMORY_TARGETS = { peak: 250, later: 40 }; // MiB

const route = (i, version = 0) => ({ name: `r${i}`, paths: [`/api/v${version}/r${i}/{id}`], methods: ['GET'], service: 'up' });
const pidsOf = (gateway, role) => gateway.children(role).map((c) => c.pid);
const statusMib = (pid, name) => Number(new RegExp(`${name}:\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) / 1024;

/** Returns control's peak in MiB. Anonymous memory is its private dirty memory, and much cheaper to sample. */
async function fill(gateway, upstream, count) {
    const [control] = pidsOf(gateway, 'control');
    const body = { services: [{ name: 'up', urls: [upstream.url] }], routes: Array.from({ length: count }, (_, i) => route(i)) };
    let peak = 0;
    const sampler = setInterval(() => (peak = Math.max(peak, statusMib(control, 'RssAnon'))), 2);
    const { status, text } = await gateway.admin('POST', '/api/v1/apply', body, { timeout: 600000 }).finally(() => clearInterval(sampler));
    if (status !== 200) throw new Error(`apply: ${status} ${text.slice(0, 500)}`);
    return peak;
}

/** Returns the CPU time per PUT of control and the worker, in microseconds. Each PUT moves a route to another path. */
async function putCost(gateway, count, version) {
    const pids = [...pidsOf(gateway, 'control'), ...pidsOf(gateway, 'worker')];
    const work = async () => {
        for (let i = 0; i < PUTS; i++) await gateway.put('route', route((i * 7919) % count, version * PUTS + i));
    };
    return (await cpuOf(() => pids, work)) / PUTS;
}

export async function run({ upstream, wanted }) {
    if (!names.some(wanted)) return;
    const [few, many] = [0, 1].map(() => new Gateway({ workers: 1, limits: { confirm_timeout_ms: 60000 } }));
    const count = MANY.toLocaleString('en-US');
    try {
        await fill(await few.start(), upstream, FEW);
        const peak = await fill(await many.start(), upstream, MANY);
        if (wanted('scale-memory')) {
            await sleep(SETTLE_MS);
            const later = privateDirty(pidsOf(many, 'control')) / 1024;
            addValue('scale-memory', `control's peak while applying ${count} routes`, peak, 'MiB', { target: MEMORY_TARGETS.peak });
            addValue('scale-memory', "control's memory a minute later", later, 'MiB', { target: MEMORY_TARGETS.later });
        }
        if (!wanted('scale-put')) return;
        const rounds = [];
        for (let round = 1; round <= RUNS; round++) rounds.push([await putCost(many, MANY, round), await putCost(few, FEW, round)]);
        addValue('scale-put', `CPU of a route PUT among ${count} routes, as a ratio to that among ${FEW}`, median(rounds.map(([a, b]) => a / b)), '', {
            target: 2,
            note: `${Math.round(median(rounds.map(([a]) => a)))} and ${Math.round(median(rounds.map(([, b]) => b)))} us`,
        });
    } finally {
        await Promise.all([few.remove(), many.remove()]);
    }
}
