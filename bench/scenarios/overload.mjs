// Goodput of an upstream that gets twice its capacity, with and without the adaptive concurrency limit. Requests arrive at
// a fixed rate whatever the responses, and a client gives up after a second.
import http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { withGateway, withUpstream } from '../../tests/e2e/lib/gateway.mjs';
import { addService, threadPool } from '../../tests/e2e/lib/overload.mjs';
import { addValue } from '../lib/report.mjs';
import { WORKERS } from '../lib/sides.mjs';

const [THREADS, WORK_MS] = [10, 50];
const CAPACITY = THREADS * 1000 / WORK_MS;
const PATIENCE_MS = 1000;
const [SETTLE_SECONDS, SECONDS] = [3, 8];

export const names = ['overload'];

// Returns the successful responses per second. The overload begins with the first request.
async function goodput(gateway) {
    const agent = new http.Agent({ keepAlive: true });
    const began = performance.now();
    const seconds = () => (performance.now() - began) / 1000;
    const requests = [];
    let good = 0;
    function count({ status }) {
        if (status === 200 && seconds() >= SETTLE_SECONDS && seconds() < SETTLE_SECONDS + SECONDS) good++;
    }
    while (seconds() < SETTLE_SECONDS + SECONDS) {
        while (requests.length < seconds() * 2 * CAPACITY)
            requests.push(gateway.proxy('/api/', { agent, signal: AbortSignal.timeout(PATIENCE_MS) }).then(count, () => {}));
        await sleep(1);
    }
    await Promise.all(requests);
    agent.destroy();
    return good / SECONDS;
}

// On a busy machine the capacity is below CAPACITY, and the overload is larger.
async function percentOfCapacity(adaptiveConcurrency) {
    const pool = threadPool(THREADS, WORK_MS);
    const result = await withUpstream(pool.handler, (url) => withGateway({ workers: WORKERS, proxy: { access_log: 'off' } }, async (gateway) => {
        await addService(gateway, { name: 'api', urls: [url], adaptiveConcurrency });
        const good = await goodput(gateway);
        const capacity = THREADS * 1000 * pool.served / pool.workedMs;
        return { percent: 100 * good / capacity, capacity };
    }));
    pool.threads = 0;
    return result;
}

export async function run() {
    const [adaptive, plain] = [await percentOfCapacity(true), await percentOfCapacity(false)];
    addValue('overload', 'goodput with the upstream at twice its capacity, adaptive limit on', adaptive.percent, '% of its capacity',
        { least: 80, note: `capacity ${adaptive.capacity.toFixed(0)}/s; ${plain.percent.toFixed(0)} % without the limit` });
}
