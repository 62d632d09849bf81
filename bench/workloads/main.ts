// make bench-workloads: what ordinary workloads cost in DGate, nginx and HAProxy. docs/internals/benchmarks.md has the method.
//
//     ROUNDS=9 SCALE=1 WORKLOAD=small,static-* tools/ts.mjs bench/workloads/main.ts [--record]
//
// --record also writes the run to bench/results.
import { execFileSync } from 'node:child_process';
import { copyFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { SERVER, temporaryDirectory } from '../../tests/e2e/lib/gateway.mjs';
import { describeWorkloads, RECORDED, SIDES, type WorkloadResult, type WorkloadRun } from '../../tools/figures/workloads';
import { machine, toJson } from '../lib/report.mjs';
import { OUT } from '../lib/sides.mjs';
import { ROUNDS, SCALE } from './settings';
import { PEERS, reserveCore, Side } from './side';
import { closeAll } from './sockets';
import { type Group, GROUPS, type Workload } from './table';
import { startUpstreams, type Upstreams } from './upstreams';

const PATTERNS: string[] = (process.env.WORKLOAD || '*').split(',');
const RECORDS: boolean = process.argv.includes('--record');
const failed = new Set<Workload>();

const matches = (name: string, pattern: string): boolean => (pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern);
const isWanted = ({ name }: Workload): boolean => PATTERNS.some((pattern) => matches(name, pattern));

function checkSettings(): void {
    const all = GROUPS.flatMap((group) => group.workloads);
    const unknown = PATTERNS.find((pattern) => !all.some(({ name }) => matches(name, pattern)));
    if (unknown !== undefined) throw new Error(`WORKLOAD: ${unknown} is none of ${all.map(({ name }) => name).join(', ')}`);
    const version = execFileSync(SERVER, ['--version'], { encoding: 'utf8' }).trim();
    const isRelease = !version.includes(' build ');
    if (RECORDS && !(isRelease && SCALE === 1 && all.every(isWanted))) throw new Error('a recorded run needs the release build, and neither SCALE nor WORKLOAD');
    if (!isRelease) console.error(`${SERVER} is not the release, but ${version}`);
}

function fail(workloads: Workload[], reason: string): void {
    for (const workload of workloads) failed.add(workload);
    console.error(`${workloads.map(({ name }) => name).join(', ')}: FAILED: ${reason}`);
}

/** The sides take turns, in an order that rotates. Round 0 warms up. */
async function measureRound(workload: Workload, all: Side[], round: number, { rounds }: WorkloadResult): Promise<void> {
    const sides = all.filter(({ name }) => name !== 'haproxy' || !workload.lacksHaproxy);
    for (let i = 0; i < sides.length && !failed.has(workload); i++) {
        const side = sides[(i + round) % sides.length];
        try {
            const value = await workload.measure(side);
            if (round > 0) (rounds[side.name] ??= []).push(value);
        } catch (error) {
            fail([workload], `${side.name}: ${(error as Error).message}`);
        }
    }
}

async function measureGroup(group: Group, upstreams: Upstreams): Promise<WorkloadResult[]> {
    const workloads = group.workloads.filter(isWanted);
    const results = workloads.map(({ name, title, unit, sizes }): WorkloadResult => ({ name, title, unit, sizes, rounds: {} }));
    const sides: Side[] = [];
    console.log(`measuring ${workloads.map(({ name }) => name).join(', ')}`);
    try {
        for (const name of SIDES) sides.push(await Side.create(name, upstreams, group));
        for (const side of sides) await side.start();
        await Promise.all(sides.map((side) => group.prepare?.(side)));
        for (let round = group.prepare ? 1 : 0; round <= Math.min(ROUNDS, group.roundsMax ?? ROUNDS); round++) {
            for (const [i, workload] of workloads.entries()) await measureRound(workload, sides, round, results[i]);
        }
    } catch (error) {
        fail(workloads, (error as Error).message);
    }
    closeAll();
    await Promise.all(sides.map((side) => side.stop()));
    return results.filter((_, i) => !failed.has(workloads[i]));
}

async function main(): Promise<void> {
    checkSettings();
    const dir = temporaryDirectory();
    process.once('exit', () => rmSync(dir, { recursive: true, force: true }));
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
    reserveCore();
    const upstreams = await startUpstreams(dir);
    const workloads: WorkloadResult[] = [];
    for (const group of GROUPS.filter((group) => group.workloads.some(isWanted))) workloads.push(...await measureGroup(group, upstreams));
    const { date, commit, cpu, cores, kernel, memoryMb, minutes, versions } = machine();
    const peers = `${PEERS.map(({ title }) => title).join(' and ')}; with DGate's OpenSSL, nginx ${versions.nginx} and HAProxy ${versions.haproxy}`;
    const run: WorkloadRun = { about: { date, commit, cpu, cores, kernel, memoryMb, minutes, runs: ROUNDS, peers }, workloads };
    const file = join(dirname(OUT), 'bench-workloads.json');
    writeFileSync(file, toJson(run));
    console.log(`\n${describeWorkloads(run)}\n\nresults: ${file}`);
    if (failed.size > 0) throw new Error(`not measured: ${[...failed].map(({ name }) => name).join(', ')}`);
    if (RECORDS) copyFileSync(file, RECORDED);
}

main().then(() => process.exit(0), (error: Error) => {
    console.error(`bench-workloads: ${error.message}`);
    process.exit(1);
});
