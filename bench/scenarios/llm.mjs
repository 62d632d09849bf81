// The llm policy with auth and a cost quota: the worker's CPU time as a ratio to a plain route to
// the same mock provider, and 2,000 concurrent streams in one worker.
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../tests/e2e/lib/gateway.mjs';
import { LlmRig, send, sse, USAGE } from '../../tests/e2e/lib/llm_mock.mjs';
import { median, privateDirty, RUN_SECONDS, RUNS, spread } from '../lib/measure.mjs';
import { addValue } from '../lib/report.mjs';

const STREAMS = 2000;
const CONNECTIONS = 16;
const EVENTS_PER_STREAM = 1000;
const PATHS = { plain: '/plain/v1/chat/completions', llm: '/ai/v1/chat/completions' };
const LINE = 'He said: "The quick brown fox jumps over the lazy dog", and then he said it again, a little louder.\n';

export const names = ['llm-event', 'llm-small', 'llm-large', 'llm-streams'];

function promptOf(bytes, more) {
    const message = { role: 'user', content: LINE.repeat(9) };
    return JSON.stringify({ model: 'fast', messages: Array(Math.round(bytes / 1000)).fill(message), ...more });
}

// Of all threads: the JavaScript engine compiles and collects on its own.
function cpuUs(pid) {
    const ofThread = (tid) => Number(readFileSync(`/proc/${pid}/task/${tid}/schedstat`, 'utf8').split(' ')[0]);
    return readdirSync(`/proc/${pid}/task`).reduce((sum, tid) => sum + ofThread(tid), 0) / 1000;
}

async function complete(request) {
    const [response] = await once(request, 'response');
    if (response.statusCode !== 200) throw new Error(`llm: status ${response.statusCode}`);
    await once(response.resume(), 'end');
}

// Returns the CPU time per call.
async function round({ pid, caller, agent }, path, body) {
    const end = Date.now() + RUN_SECONDS * 1000;
    const before = cpuUs(pid);
    let calls = 0;
    await Promise.all(Array.from({ length: CONNECTIONS }, async () => {
        for (; Date.now() < end; calls++) await complete(caller.open(path, body, {}, agent));
    }));
    return (cpuUs(pid) - before) / calls;
}

async function compare(side, { name, title, body, target, per = 1 }) {
    const us = { plain: [], llm: [] };
    for (const path of Object.values(PATHS)) await round(side, path, body); // warms up the JIT
    for (let run = 0; run < RUNS; run++)
        for (const kind of run % 2 ? ['llm', 'plain'] : ['plain', 'llm']) us[kind].push((await round(side, PATHS[kind], body)) / per);
    const ratios = us.llm.map((value, run) => value / us.plain[run]);
    const note = `${median(us.llm).toFixed(1)} us, ${median(us.plain).toFixed(1)} us; ${spread(ratios).map((n) => n.toFixed(2)).join('–')}, ${RUNS} rounds`;
    addValue(name, `${title}: CPU, llm / plain route`, median(ratios), '', { target, note });
}

// Events of 300 bytes arrive one by one.
function trickle(request, res, events) {
    const event = sse({ ...events[0], obfuscation: 'x'.repeat(100) });
    (async () => {
        send(res, [], { isOpen: true });
        for (let i = 0; i < EVENTS_PER_STREAM; i++) res.write(await sleep(1, event));
        res.end(events.slice(-2).map(sse).join(''));
    })();
    return true;
}

async function holdStreams(rig, { pid, caller }) {
    const held = [];
    rig.intercept = (request, res, events) => {
        send(res, events.slice(0, 1), { isOpen: true });
        held.push(() => res.end(events.slice(1).map(sse).join('')));
        return true;
    };
    const [usedBefore, sizeBefore] = [await caller.used(), privateDirty([pid])];
    const responses = [];
    while (responses.length < STREAMS) {
        const batch = Array.from({ length: 100 }, () => once(caller.open(PATHS.llm, promptOf(1000, { stream: true })), 'response'));
        responses.push(...(await Promise.all(batch)).map(([response]) => response));
    }
    const note = `${((privateDirty([pid]) - sizeBefore) / STREAMS).toFixed(1)} KiB each`;
    held.forEach((release) => release());
    const ends = await Promise.allSettled(responses.map((response) => once(response.resume(), 'end')));
    const failed = ends.filter((end, i) => end.status !== 'fulfilled' || responses[i].statusCode !== 200).length;
    addValue('llm-streams', `failures among ${STREAMS} concurrent streams in one worker`, failed, '', { target: 0, note });
    await until('all streams are booked', async () => (await caller.used()) - usedBefore === STREAMS * (USAGE.input + USAGE.output));
}

export async function run({ wanted }) {
    const rig = new LlmRig();
    const agent = new http.Agent({ keepAlive: true });
    try {
        await rig.start();
        rig.requests = undefined;
        const models = { fast: [{ service: 'a', model: 'real', secret: 'key-a', price: { input: 0.15, output: 0.6 } }, { service: 'b', price: {} }] };
        await rig.route('ai', models, { quota: { name: 'spend', unit: 'cost', limit: 1e6 } });
        await rig.gateway.put('route', { name: 'plain', paths: ['/plain/**'], methods: ['POST'], service: 'a' });
        const side = { pid: rig.gateway.children('worker')[0].pid, caller: await rig.caller(), agent };
        if (wanted('llm-small')) await compare(side, { name: 'llm-small', title: 'a call of 1 KB', body: promptOf(1000), target: 4 });
        if (wanted('llm-large')) await compare(side, { name: 'llm-large', title: 'a call of 430 KB', body: promptOf(430_000), target: 3 });
        rig.intercept = trickle;
        const body = promptOf(1000, { stream: true });
        if (wanted('llm-event')) await compare(side, { name: 'llm-event', title: 'a metered event', body, target: 1.15, per: EVENTS_PER_STREAM });
        await rig.route('ai', models);
        if (wanted('llm-streams')) await holdStreams(rig, { ...side, caller: await rig.caller() });
    } finally {
        agent.destroy();
        await rig.stop();
    }
}
