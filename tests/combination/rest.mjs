// What must hold once the load has ended, and after the server has stopped.
import { createReadStream, readdirSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../e2e/lib/gateway.mjs';
import { HIDDEN_VALUE, PROVIDER_KEY, UPSTREAM_KEY } from './features.mjs';
import { fault } from './ledger.mjs';

// Longer than the timeouts that end what the last requests left running.
const SETTLE_MS = 60000;
// The supervisor ends a replaced worker with signal 14 when its time to drain is over.
const CRASH = /Sanitizer|runtime error: |[Aa]ssertion|forbidden system call|crashed with signal|ended with signal (?!14)|restarting it/;

// Waits until problem() returns nothing. Otherwise the invariant is broken.
export async function eventually(invariant, problem, every = 250) {
    let last;
    await until(invariant, async () => !(last = await problem()), SETTLE_MS, every).catch((error) => fault(invariant, last ?? error.message));
}

export async function checkGauges(world) {
    await eventually('a gauge does not return to 0', async () => {
        const gauges = (await world.admin('GET', '/metrics')).match(/^dgate_(?!encryption)(\w+_active|body_memory_bytes|buffer_disk_bytes)\S* (?!0$).*/gm);
        return gauges ?? JSON.stringify(await world.admin('GET', 'service-health')).match(/"active":[1-9-]\d*/g);
    });
}

// The most descriptors that a process of the server has open.
export function descriptors(world) {
    return Math.max(...world.gateway.children().map(({ pid }) => readdirSync(`/proc/${pid}/fd`).length));
}

export async function memory(world) {
    const samples = (await world.admin('GET', '/metrics')).matchAll(/^dgate_process_resident\S+"(.+)"} (\d+)/gm);
    return [...samples].map(([, name, bytes]) => `${name} ${Math.round(bytes / 2 ** 20)} MiB`).join(', ');
}

export async function checkStore(world) {
    for (const [path, acknowledged] of world.acknowledged) {
        const stored = await world.admin('GET', path);
        if (!isDeepStrictEqual(stored, acknowledged)) fault('an acknowledged write is lost', { path, acknowledged, stored });
    }
    for (const path of ['history', 'changelog']) {
        if (JSON.stringify(await world.admin('GET', path))?.includes(HIDDEN_VALUE)) fault('the history has a hidden field', { path });
    }
}

export async function checkLogs(world) {
    const secrets = [HIDDEN_VALUE, PROVIDER_KEY, UPSTREAM_KEY, 'key-of-the-site', ...world.callers.flatMap(({ key, password, token }) => [key, password, token])];
    for (const file of [world.logFile, world.accessLog]) {
        for await (const line of createInterface({ input: createReadStream(file) })) {
            if (secrets.some((secret) => line.includes(secret))) fault('a log has a credential', line);
            if (file === world.logFile && CRASH.test(line)) fault('a process crashes', line);
            if (file === world.accessLog && !isJson(line)) fault('an access log line is damaged', line);
        }
    }
}

function isJson(text) {
    try {
        return typeof JSON.parse(text) === 'object';
    } catch {
        return false;
    }
}
