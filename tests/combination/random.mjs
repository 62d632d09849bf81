// Seeded choices, test bodies, and a writer that stalls.
import { setTimeout as sleep } from 'node:timers/promises';
import { seeded } from '../e2e/lib/seeded.mjs';

export const SEED = Number(process.env.SEED ?? 1);
export const ignore = () => {};

// Each stream is a sequence of its own. The seed fixes the choices, not the timing.
export function random(stream) {
    const { below, pick } = seeded(SEED * 100003 + stream * 7);
    const odds = (p) => below(1e6) < p * 1e6;
    const some = (p, object) => Object.fromEntries(Object.entries(object).filter(() => odds(p)));
    const shuffle = (list) => list.map((item) => [below(1e6), item]).sort((a, b) => a[0] - b[0]).map(([, item]) => item);
    return { below, pick, odds, some, shuffle };
}

// Around the sizes at which the gateway changes its way of buffering.
export const SIZES = [0, 1, 700, 700, 700, 5000, 5000, 5000, 16384, 65536, 70000, 140000, 600000];

export const isEvents = (name) => name.startsWith('events_');
export const EVENT_COST = '"cost":0.50,';

// The body that belongs to a name such as "k1_5000.txt". It is also a valid event stream, but its last
// event is whole only under a name such as "events_5000.txt".
export function content(name) {
    const size = Number(/_(\d+)/.exec(name)?.[1] ?? 0);
    if (isEvents(name)) return Buffer.from(`data: {"usage":{${EVENT_COST}"of":"${name.padEnd(600)}"}}\n\n`.repeat(Math.ceil(size / 640)));
    return Buffer.alloc(size, `data: {"usage":{"of":"${name}"}}${' '.repeat(600)}\n\n`);
}

// Writes data in chunks with pauses. With the odds cutOdds it stops early and calls cut().
export async function dribble(r, out, data, cutOdds, cut) {
    const isCut = r.odds(cutOdds);
    const end = isCut ? r.below(data.length + 1) : data.length;
    for (let at = 0; at < end && !out.destroyed;) {
        const size = r.odds(0.5) ? end - at : 1 + r.below(end - at);
        out.write(data.subarray(at, at + size));
        at += size;
        if (r.odds(0.3)) await sleep(r.odds(0.03) ? 900 : r.below(30));
    }
    if (!isCut) return void out.end();
    await sleep(r.below(20));
    cut();
}
