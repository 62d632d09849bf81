// What many workers cost: their CPU time without traffic, and the cache lines that their requests share.
import { Gateway } from '../../tests/e2e/lib/gateway.mjs';
import { sharedWrites } from '../../tests/e2e/lib/shared_writes.mjs';
import { exactCpuOf, median, RUN_SECONDS, RUNS, sleep } from '../lib/measure.mjs';
import { addValue } from '../lib/report.mjs';
import { pidsOf } from '../lib/sides.mjs';

export const names = ['idle-cpu', 'shared-writes'];

const WORKERS = 32;
const SETTLE_MS = 7000; // each process trims its heap twice after it has started

async function idleCpu(gateway) {
    await sleep(SETTLE_MS);
    const rounds = [];
    for (let i = 0; i < RUNS; i++) rounds.push(await exactCpuOf(pidsOf(gateway), () => sleep(RUN_SECONDS * 1000)));
    addValue('idle-cpu', `CPU of a server with ${WORKERS} idle workers`, median(rounds) / RUN_SECONDS / 1e4, '% of a core', { target: 1 });
}

async function sharedLines(gateway) {
    addValue('shared-writes', 'cache lines that plain requests of two workers both write', await sharedWrites(gateway, 'plain'), '', { target: 0 });
    addValue('shared-writes', 'the same with `least_conn` and two endpoints', await sharedWrites(gateway, 'least', { balance: 'least_conn' }), '');
}

async function measure(workers, fn) {
    const gateway = new Gateway({ workers });
    try {
        await fn(await gateway.start());
    } finally {
        await gateway.remove();
    }
}

export async function run({ wanted }) {
    if (wanted('idle-cpu')) await measure(WORKERS, idleCpu);
    if (wanted('shared-writes')) await measure(2, sharedLines);
}
