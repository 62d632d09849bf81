// Upper bounds on time that the manual states. The end-to-end tests check the same behavior without a clock.
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Clock } from '../../tests/e2e/lib/clock.mjs';
import { Gateway, withGateway } from '../../tests/e2e/lib/gateway.mjs';
import { GREEDY, LOOPS, handler } from '../../tests/e2e/lib/greedy_modules.mjs';
import { addGuardedRoute, echoUpstream, logIn, mockProvider } from '../../tests/e2e/lib/mock_provider.mjs';
import { quotaRoute } from '../../tests/e2e/lib/quotas.mjs';
import { addValue } from '../lib/report.mjs';

export const names = ['limit-pause', 'oidc-silent', 'quota-loss'];

const LIMITS = { module_cpu_burst_ms: 0, module_stops_max: 0, module_heap_mb: 96 };
const QUOTA = 1e9;

const mainThreadCpuMs = (pid) => Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[0]) / 1e6;

/** Returns the CPU time of a request to a module that exceeds a limit. */
function costOf(source) {
    return withGateway({ workers: 1, limits: LIMITS }, async (gateway) => {
        await gateway.module('greedy', `const keep: any[] = [];\n${source}`);
        await gateway.put('route', { name: 'greedy', paths: ['/'], methods: ['GET'], modules: ['greedy'] });
        const [{ pid }] = gateway.children('worker');
        const costs = [];
        while (costs.length < 3) {
            const before = mainThreadCpuMs(pid);
            const { status } = await gateway.proxy('/');
            if (status < 500) throw new Error(`${source}: status ${status}`);
            costs.push(mainThreadCpuMs(pid) - before);
        }
        return costs.sort((a, b) => a - b)[1];
    });
}

async function limitPause() {
    const leaks = GREEDY.map(([name, body]) => [name, handler(body)]);
    for (const [what, modules, target] of [['an endless loop', LOOPS, 140], ['a leak', leaks, 700]]) {
        let worst = { ms: 0 };
        for (const [name, source] of modules) {
            const ms = await costOf(source);
            if (ms > worst.ms) worst = { ms, name };
        }
        addValue('limit-pause', `CPU time until ${what} is terminated`, worst.ms, 'ms', { target, note: worst.name });
    }
}

async function silentProvider() {
    const clock = new Clock();
    const cleanups = [() => clock.remove()];
    const scope = { after: (cleanup) => cleanups.push(cleanup) };
    await withGateway({ workers: 1 }, async (gateway) => {
        const [provider, silent, upstream] = [await mockProvider(scope), await mockProvider(scope), await echoUpstream(scope)];
        await addGuardedRoute(gateway, 'app', { login: { issuer: provider.url, clientId: 'app', refresh: '1m' } }, upstream);
        await addGuardedRoute(gateway, 'cold', { login: { issuer: silent.url, clientId: 'app', callback: '/in', logout: '/out' } }, upstream);
        const session = await logIn(gateway, '/app');
        const page = { headers: { Accept: 'text/html' } };
        provider.refresh = silent.discovery = () => new Promise(() => {});
        clock.advance(61);
        const began = performance.now();
        await Promise.all([gateway.proxy('/app', session), gateway.proxy('/cold', page), gateway.proxy('/out', page)]);
        addValue('oidc-silent', 'delay by a silent identity provider', performance.now() - began, 'ms', { target: 2000 });
    }, { env: clock.env }).finally(() => Promise.all(cleanups.map((cleanup) => cleanup())));
}

function quotaLoss() {
    return withGateway({}, async (gateway) => {
        await gateway.put('route', quotaRoute('counted', { name: 'counted', limit: QUOTA }));
        const admitted = [];
        while (admitted.length === 0 || performance.now() - admitted[0] < 4900) {
            await gateway.proxy('/counted');
            admitted.push(performance.now());
            await sleep(20);
        }
        const killedAt = performance.now();
        await gateway.killAll();
        const restarted = await new Gateway(gateway.config, { dir: gateway.dir }).start();
        const { headers } = await restarted.proxy('/counted').finally(() => restarted.stop());
        const kept = QUOTA - 1 - Number(headers['x-ratelimit-remaining']);
        addValue('quota-loss', 'quota counts that kill -9 loses', killedAt - (admitted[kept] ?? killedAt), 'ms', { target: 2000, note: `${kept} of ${admitted.length} kept` });
    });
}

export async function run({ wanted }) {
    for (const [name, work] of [['limit-pause', limitPause], ['oidc-silent', silentProvider], ['quota-loss', quotaLoss]]) {
        if (wanted(name)) await work();
    }
}
