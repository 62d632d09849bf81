// Clients that read and write the same few keys through all nodes. They record the time and result of each call: the
// history that checker/ verifies. Keys are rotated after some calls, which keeps each history short enough to check.
import http from 'node:http';
import { setTimeout as rest } from 'node:timers/promises';
import { SECRET_ROUTE } from '../e2e/lib/encryption.mjs';
import { eventually } from './nodes.mjs';

const CALLS_PER_KEY = 120;
const UNKNOWN_PER_KEY = 6;
const TIMEOUT_MS = 30000; // a slower node counts as hung

const MODULE = `
import * as storage from "dgate/storage";
const OPERATIONS = {
    read: (c) => storage.read(c.key),
    put: (c) => storage.put(c.key, c.value),
    delete: (c) => storage.delete(c.key),
    increment: (c) => storage.increment(c.key, c.value),
    compare: (c) => storage.compareAndSet(c.key, c.expected || null, c.value),
    lock: async (c) => (await storage.lock(c.key, { ttl: 86400 }))?.token,
};
export async function requestHandler(ctx) {
    const call = await ctx.request().readJson();
    try {
        ctx.response().json({ result: Number((await OPERATIONS[call.op](call)) ?? 0) });
    } catch (error) {
        ctx.response().status(503).json({ error: error.message });
    }
}`;

const options = { agent: new http.Agent({ keepAlive: true }), timeout: TIMEOUT_MS };
const now = () => Math.round(performance.now() * 1000);

function expect(response, ...statuses) {
    if (!statuses.includes(response.status)) throw Object.assign(new Error(`${response.status} ${response.text}`), { status: response.status });
    return response.status < 300;
}

async function throughModule(node, call) {
    const response = await node.proxy('/call', { ...options, method: 'POST', body: JSON.stringify(call) });
    expect(response, 200);
    return response.json.result;
}

const throughApi = (folder, write, read) => async (node, { key, op, value }) => {
    const call = (method, body, query = '') => node.admin(method, `/api/v1/${folder}/${key}${query}`, body, options);
    if (op === 'put') return expect(await call('PUT', write(value)), 200, 201), 0;
    if (op === 'patch') return Number(expect(await call('PATCH', write(value)), 200, 201, 404));
    if (op === 'delete') return Number(expect(await call('DELETE'), 200, 404));
    const response = await call('GET', undefined, '?consistency=linearizable');
    return expect(response, 200, 404) ? read(response.json.data) : 0;
};

// Few values, so that calls often compare with or write a recent one. last is the final call on each key.
const KINDS = {
    entry: { run: throughModule, ops: ['read', 'put', 'delete', 'compare', 'compare'], values: 3 },
    counter: { run: throughModule, ops: ['read', 'increment', 'increment'], values: 1e6 },
    lock: { run: throughModule, ops: ['lock', 'lock', 'delete'], values: 1, last: 'lock' },
    document: { run: throughApi('document/default/things', (n) => ({ data: { n } }), (d) => d.data.n), ops: ['read', 'put', 'put', 'delete'], values: 1e6 },
    service: {
        run: throughApi('service/default', (n) => ({ urls: [`http://localhost/${n}`] }), (s) => Number(s.urls[0].split('/').at(-1))),
        ops: ['read', 'read', 'put', 'put', 'patch', 'delete'],
        values: 3,
    },
};

export async function prepare(node, upstream) {
    await node.put('collection', { name: 'things' });
    await node.put('collection', { name: 'ballast' });
    await node.module('calls', MODULE);
    await node.put('route', { name: 'calls', paths: ['/call'], methods: ['POST'], modules: ['calls'] });
    await node.put('service', { name: 'upstream', urls: [upstream] });
    await node.put('route', { name: 'proxied', paths: ['/proxied'], methods: ['GET'], service: 'upstream' });
    await node.put('module', SECRET_ROUTE.modules[0]);
    await node.put('route', SECRET_ROUTE.routes[0]);
}

export class Clients {
    history = [];
    problems = [];
    counts = { answered: 0, refused: 0, unknown: 0, proxied: 0 };
    spared = []; // nodes on which no call may fail now
    #keys = [];
    #current = {};
    #going = true;
    #loops;
    #paused; // a promise
    #inFlight = 0;

    // random(n) returns an integer below n.
    constructor(nodes, random, restMs) {
        this.random = random;
        const repeat = async (fn) => {
            while (this.#going) await Promise.all([fn(), rest(random(2 * restMs))]);
        };
        this.#loops = nodes.flatMap((node) => [
            repeat(() => this.#proxy(node)),
            ...Object.keys(KINDS).map((kind) => repeat(() => this.#call(node, this.#keyOf(kind), KINDS[kind].ops[random(KINDS[kind].ops.length)]))),
        ]);
    }

    // Each node always has a write in flight until then. A sum reveals the outcome of each one.
    press(nodes, then) {
        let running = true;
        const stop = () => (running = false);
        then.then(stop, stop);
        this.#loops.push(...nodes.map(async (node) => {
            while (running) if (!await this.#call(node, this.#keyOf('counter'), 'increment')) await rest(20);
        }));
    }

    // Runs fn while no call is in flight.
    async pauseFor(fn) {
        this.#paused = eventually('all calls have ended', () => this.#inFlight === 0).then(fn);
        await this.#paused.finally(() => (this.#paused = undefined));
    }

    #keyOf(kind) {
        const key = this.#current[kind];
        if (key?.calls < CALLS_PER_KEY && key.unknown < UNKNOWN_PER_KEY) return key;
        this.#keys.push({ kind, name: `${kind}${this.#keys.length}`, calls: 0, unknown: 0 });
        return (this.#current[kind] = this.#keys.at(-1));
    }

    #complain(node, what, error) {
        this.problems.push(`${new Date().toISOString()} ${node.name}, ${what}: ${error.message}`);
    }

    async #proxy(node) {
        const { outages, mayStall } = node;
        try {
            const response = await node.proxy('/proxied', options);
            if ((mayStall || node.mayStall) && response.text.includes('state_unavailable')) return;
            expect(response, 200);
            this.counts.proxied++;
        } catch (error) {
            if (outages === node.outages && outages % 2 === 0) this.#complain(node, 'a proxied request', error);
        }
    }

    // Rejected calls stay out of the history. If one took effect anyway, the checker finds a value that was never
    // written. Returns true if the call was answered.
    async #call(node, key, op) {
        await this.#paused?.catch(() => {});
        this.#inFlight++;
        const { run, values } = KINDS[key.kind];
        const { spared } = this;
        const { outages } = node;
        const call = { key: key.name, op, value: 1 + this.random(values), expected: this.random(values + 1), node: node.name, began: now() };
        try {
            this.history.push({ ...call, result: await run(node, call), ended: now() });
            this.counts.answered++;
            key.calls++;
            return true;
        } catch (error) {
            const hangs = error.message === 'timeout' && outages % 2 === 0; // a starting node queues connections until it is ready
            if (error.status < 500 || hangs || (spared === this.spared && spared.includes(node))) this.#complain(node, `${op} ${key.name}`, error);
            const rejected = op === 'read' || error.syscall === 'connect' || error.status === 507 || /try again later|came in between|gave up after \d+ conflicts/.test(error.message);
            this.counts[rejected ? 'refused' : 'unknown']++;
            if (rejected) return false;
            this.history.push({ ...call, unknown: true, error: error.message });
            key.unknown++;
            return false;
        } finally {
            this.#inFlight--;
        }
    }

    // Finally reads every key on every node, which reveals any acknowledged write that was lost.
    async finish(nodes) {
        this.#going = false;
        await Promise.all(this.#loops);
        this.spared = [];
        for (const key of this.#keys)
            await Promise.all(nodes.map((node) => eventually(`${node.name} reads ${key.name}`, () => this.#call(node, key, KINDS[key.kind].last ?? 'read'))));
    }
}
