// A side's footprint: memory, idle CPU time and startup time.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../tests/e2e/lib/gateway.mjs';
import { h2load } from './requests';
import { scaled } from './settings';
import type { Side } from './side';
import type { Opener } from './sockets';

/** DGate trims its heaps twice after work. */
export const settle = (): Promise<void> => sleep(8000);

export const memoryMib = async (side: Side): Promise<number> => side.kib() / 1024;

export async function idleCpu(side: Side): Promise<number> {
    const seconds = 3;
    return await side.cpuOf(() => sleep(seconds * 1000)) / seconds;
}

export async function restartMs(side: Side): Promise<number> {
    await side.stop();
    const began = performance.now();
    await side.start();
    return performance.now() - began;
}

/** Each round adds connections. The warm-up round uses up the side's free memory. */
export const connectionKib = (opener: Opener) => async (side: Side): Promise<number> => {
    const before = side.kib();
    const steps = [];
    while (steps.length < scaled(250)) {
        const step = await opener(side);
        await step();
        steps.push(step);
    }
    await sleep(500);
    const added = side.kib() - before;
    await steps[0](); // fails if the side has closed it
    return added / steps.length;
};

/** Each of 96 connections requests 100 routes. */
export async function useRoutes(side: Side): Promise<void> {
    const { routes, ports } = side.setup;
    await until('all workers have started', async () => await side.cpuOf(() => sleep(500)) < 25e3, 120e3);
    const urls = Array.from({ length: 100 }, (_, i) => `http://127.0.0.1:${ports.plain}/${routes[Math.floor((i * routes.length) / 100)]}/a`);
    assert.equal((await h2load(side, urls, 9600, ['-c96', '--h1'])).ok, 9600);
    await settle();
}
