// Compares two builds: control's CPU time per route write among many routes, and its memory.
//
//     ROUTES=100000 RUNS=5 tools/ts.mjs bench/write_cost.ts OLD/bin NEW/bin
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { Gateway } from '../tests/e2e/lib/gateway.mjs';
import { median } from './lib/statistics.mjs';

const ROUTES = Number(process.env.ROUTES ?? 100000);
const RUNS = Number(process.env.RUNS ?? 5);
const WRITES = 100; // per run
const SETTLE_MS = 10000;

const policies = { access: { allow: ['10.0.0.0/8'] } };

// The routes of each case stay for the later ones.
const CASES: Record<string, (i: number) => object> = {
    'open': (i) => ({ paths: [`/api/v1/r${i}/{id}`] }),
    'guarded': (i) => ({ paths: [`/g${i}/**`], policies }),
    'below a guarded route': (i) => ({ paths: [`/g${i}/upload`], policies }),
    'open below a guarded route': (i) => ({ paths: [`/g${i}/open`], policies: { access: false } }),
    'expression': (i) => ({ paths: [`~/e${i}/[0-9]+`] }),
    'stripPath': (i) => ({ paths: [`/s${i}/**`], stripPath: true, service: 'other' }),
    'rewrite': (i) => ({ paths: [`/w${i}/**`], policies: { rewrite: { prefix: `/v2/w${i}` } } }),
    'guarded among rewrites': (i) => ({ paths: [`/h${i}/**`], policies }),
    'stripPath, with a gap': (i) => ({ paths: [`/t${i}/**`], hosts: ['second.test'], stripPath: true }),
    'guarded among those, with ten gaps': (i) => ({ paths: [`/k${i}/**`], policies }),
};

function readControl(gateway: Gateway, file: string): string {
    return readFileSync(`/proc/${gateway.children('control')[0].pid}/${file}`, 'utf8');
}

const cpuMs = (gateway: Gateway): number => parseInt(readControl(gateway, 'schedstat')) / 1e6;
const memoryMib = (gateway: Gateway): number => Number(/RssAnon:\s+(\d+)/.exec(readControl(gateway, 'status'))?.[1]) / 1024;

async function fill(gateway: Gateway): Promise<void> {
    const services = ['up', 'other'].map((name, i) => ({ name, urls: [`http://127.0.0.1:${i + 1}`] }));
    const routes = Array.from({ length: ROUTES }, (_, i) => ({ name: `r${i}`, paths: [`/api/v0/r${i}/{id}`], service: 'up' }));
    const { status, text } = await gateway.admin('POST', '/api/v1/apply', { services, routes }, { timeout: 600000 });
    if (status !== 200) throw new Error(`apply: ${status} ${text.slice(0, 500)}`);
    await gateway.put('route', { name: 'first', paths: ['/first'], service: 'up' }); // builds the index
}

async function costOf(gateway: Gateway, label: string, run: number): Promise<number> {
    const before = cpuMs(gateway);
    for (let i = run * WRITES; i < (run + 1) * WRITES; i++)
        await gateway.put('route', { name: `${label.replace(/\W+/g, '-')}-${i}`, service: 'up', ...CASES[label](i) });
    return (cpuMs(gateway) - before) / WRITES;
}

function report(label: string, [old, current]: number[], unit: string): void {
    console.log(`${label.padEnd(36)} ${old.toFixed(2)} -> ${current.toFixed(2)} ${unit}, ratio ${(current / old).toFixed(2)}`);
}

async function main(folders: string[]): Promise<void> {
    if (folders.length !== 2) throw new Error('usage: tools/ts.mjs bench/write_cost.ts OLD/bin NEW/bin');
    const config = { workers: 1, limits: { confirm_timeout_ms: 60000 } };
    const gateways = folders.map((folder) => new Gateway(config, { command: [resolve(folder, 'dgate-server')] }));
    try {
        for (const gateway of gateways) await fill(await gateway.start());
        for (const label of Object.keys(CASES)) {
            const costs: number[][] = [[], []];
            for (let run = 0; run < RUNS; run++) {
                for (const [side, gateway] of gateways.entries()) costs[side].push(await costOf(gateway, label, run));
            }
            report(label, costs.map(median), 'ms');
        }
        await new Promise((done) => setTimeout(done, SETTLE_MS));
        report('anonymous memory', gateways.map(memoryMib), 'MiB');
    } finally {
        await Promise.all(gateways.map((gateway) => gateway.remove()));
    }
}

void main(process.argv.slice(2));
