// Request validation: the memory of a validated route, and the cost of a request among many such routes.
import http from 'node:http';
import { join } from 'node:path';
import { cpuOf, median, privateDirty, RUNS, sleep } from '../lib/measure.mjs';
import { addValue } from '../lib/report.mjs';
import { startGateway } from '../lib/sides.mjs';

export const names = ['validated-routes'];

const FEW = 200;
const MANY = 10000;
const BATCH = 500; // routes per apply
const CONNECTIONS = 8;
const SETTLE_MS = 1500;
const BODY = '{"id":1,"updated":"2026-01-01T10:00:00Z"}';

const schema = (i) => ({
    type: 'object',
    required: ['id'],
    properties: { id: { type: 'integer' }, [`field${i}`]: { type: 'string', maxLength: 200 }, updated: { type: 'string', format: 'date-time' } },
});

async function addRoutes({ gateway }, upstream, count) {
    await gateway.put('service', { name: 'validated', urls: [`${upstream.url}/small`] });
    for (let from = 0; from < count; from += BATCH) {
        const routes = Array.from({ length: Math.min(BATCH, count - from) }, (_, k) => from + k).map((i) => (
            { name: `v${i}`, paths: [`/v${i}`], methods: ['POST'], service: 'validated', stripPath: true, policies: { validate: { body: schema(i) } } }));
        const { status, text } = await gateway.admin('POST', '/api/v1/apply', { routes }, { timeout: 300000 });
        if (status !== 200) throw new Error(`apply: ${status} ${text}`);
    }
}

// Sends MANY requests, to the first count routes in turn. Returns the worker's CPU time per request, in microseconds.
async function visit(side, count) {
    const agent = new http.Agent({ keepAlive: true });
    const post = (path) => new Promise((done, fail) => {
        http.request(side.url + path, { method: 'POST', agent, headers: { 'Content-Type': 'application/json' } }, (response) => {
            response.resume().on('end', () => (response.statusCode === 200 ? done() : fail(new Error(`${path}: ${response.statusCode}`))));
        }).on('error', fail).end(BODY);
    });
    let sent = 0;
    const client = async () => {
        while (sent < MANY) await post(`/v${sent++ % count}`);
    };
    const used = await cpuOf(side.workers, () => Promise.all(Array.from({ length: CONNECTIONS }, client)));
    agent.destroy();
    return used / MANY;
}

async function measure(few, many, upstream) {
    await addRoutes(few, upstream, FEW);
    await addRoutes(many, upstream, MANY);
    const kibAfter = async (side, count) => {
        await visit(side, count);
        await sleep(SETTLE_MS);
        return privateDirty(side.workers());
    };
    const [base, stored, loaded] = [await kibAfter(few, FEW), await kibAfter(many, FEW), await kibAfter(many, MANY)];
    addValue('validated-routes', 'memory that its first request adds to a validated route', (loaded - stored) / (MANY - FEW), 'KiB', {
        target: 20,
        note: `${((loaded - base) / (MANY - FEW)).toFixed(1)} KiB with the route itself`,
    });
    const rounds = [];
    for (let run = 0; run < RUNS; run++) rounds.push([await visit(many, MANY), await visit(few, FEW)]);
    addValue('validated-routes', `CPU of a request among 10,000 validated routes, relative to ${FEW}`, median(rounds.map(([a, b]) => a / b)), '', {
        target: 1.5,
        note: `${median(rounds.map(([a]) => a)).toFixed(0)} and ${median(rounds.map(([, b]) => b)).toFixed(0)} µs`,
    });
}

export async function run({ dir, upstream }) {
    const start = (name) => startGateway(join(dir, name), upstream, name, { workers: 1 });
    const [few, many] = [await start('validated-few'), await start('validated-many')];
    await measure(few, many, upstream).finally(() => Promise.all([few.stop(), many.stop()]));
}
