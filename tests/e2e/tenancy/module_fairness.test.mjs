// Namespaces share a worker's thread: the fair queue and load shedding. The tests count runs of
// JavaScript instead of measuring time.
import assert from 'node:assert/strict';
import test from 'node:test';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { addNamespace, getIn, metric } from '../lib/namespaces.mjs';

const CLIENTS = 16;
const SPIN = 'const spin = (ms = 15) => { for (const end = Date.now() + ms; Date.now() < end; ); console.log("<spin>"); };';
const QUIET = 'export const requestModifier = () => console.log("<begin>"); export const responseModifier = () => console.log("<end>");';

// Each handler spins in another kind of continuation.
const HANDLERS = {
    handler: 'spin(); return new Response("done");',
    timer: 'await asyncSleep(0.001); spin(); return new Response("done");',
    interval: 'await new Promise((resolve) => { let n = 0; setInterval(() => (spin(), ++n === 2 && resolve()), 1); }); return new Response("done");',
    fetch: 'await fetch(UPSTREAM); spin(); return new Response("done");',
    'response stream': 'return new Response(new ReadableStream({ pull(c) { spin(); c.enqueue(Buffer.from("done")); c.close(); } }, { highWaterMark: 0 }));',
    'request stream': 'for await (const _ of request.body) spin(); return new Response("done");',
    'end of the request': 'asyncSleep(60).catch(() => spin()); return new Response("done");',
};

/** Returns how many spins the worker ran while one request of "quiet" was with its upstream. */
async function spinsDuringProbe(gateway) {
    const from = gateway.log.length;
    assert.equal((await getIn(gateway, 'quiet')).status, 200);
    await gateway.logged('<end>', from);
    return /<begin>([^]*)<end>/.exec(gateway.log.slice(from))[1].split('<spin>').length - 1;
}

test('a busy namespace does not hold up another one', (t) => withUpstream((req, res) => res.end('ok'), (upstream) =>
    withGateway({ workers: 1, limits: { module_queue_ms: 0, module_cpu_ms: 1000 } }, async (gateway) => {
        await addNamespace(gateway, 'quiet', QUIET, upstream);
        await addNamespace(gateway, 'busy', `import { asyncSleep } from "dgate"; ${SPIN} const UPSTREAM = "${upstream}";
            const handlers = [${Object.values(HANDLERS).map((body) => `async (request) => { ${body} }`)}];
            export default { fetch: (request) => handlers[request.headers.get("x-kind")](request) };`);
        await spinsDuringProbe(gateway);
        for (const [index, kind] of Object.keys(HANDLERS).entries()) {
            await t.test(kind, async () => {
                let isRunning = true;
                const from = gateway.log.length;
                const clients = Array.from({ length: CLIENTS }, async () => {
                    do {
                        const response = await getIn(gateway, 'busy', '/', { method: 'POST', body: 'x', headers: { 'X-Kind': index } });
                        assert.deepEqual([response.status, response.text], [200, 'done']);
                    } while (isRunning);
                });
                try {
                    await gateway.logged('<spin>', from);
                    const spins = [];
                    for (let i = 0; i < 5; i++) spins.push(await spinsDuringProbe(gateway));
                    assert.ok(spins.sort((a, b) => a - b)[2] < CLIENTS / 3, `spins during the probes: ${spins}`);
                } finally {
                    isRunning = false;
                    await Promise.all(clients);
                }
            });
        }
        await t.test('top-level code', async () => {
            const names = Array.from({ length: CLIENTS }, (_, i) => `start${i}`);
            await gateway.module('start', `${SPIN} spin(90); export const requestHandler = () => new Response("started");`, { namespace: 'busy' });
            for (const name of names) await gateway.put('route', { namespace: 'busy', name, paths: [`/${name}`], methods: ['GET'], modules: ['start'] });
            const from = gateway.log.length;
            const responses = Promise.all(names.map(async (name) => (await getIn(gateway, 'busy', `/${name}`)).text));
            await spinsDuringProbe(gateway);
            assert.deepEqual(await responses, names.map(() => 'started'));
            await gateway.logged(/<end>[^]*<spin>/, from); // the probe has overtaken some of them
        });
    })));

test('an overloaded namespace sheds its own load', () =>
    withGateway({ workers: 1, limits: { module_queue_ms: 100, module_stops_max: 2 } }, async (gateway) => {
        await addNamespace(gateway, 'quiet', 'export const requestHandler = () => new Response("quiet");');
        await addNamespace(gateway, 'busy', `${SPIN} let calls = 0;
            export const requestHandler = (ctx) => { if (ctx.request().path === "/") spin(30), calls++; return Response.json(calls); };
            export const errorHandler = () => new Response("handled");`);
        const requests = Array.from({ length: 60 }, () => getIn(gateway, 'busy'));
        assert.equal((await getIn(gateway, 'quiet')).text, 'quiet');
        const responses = await Promise.all(requests);
        const shed = responses.filter((r) => r.status !== 200);
        assert.ok(shed.length > 0 && shed.length < responses.length, `${shed.length} were shed`);
        for (const { status, json, headers } of shed) {
            assert.deepEqual([status, json.code, json.limit], [503, 'module_overloaded', 'queue']);
            assert.match(headers['retry-after'], /^[1-9]\d*$/);
        }
        // No code ran for them, and the circuit breaker did not count them.
        assert.equal((await getIn(gateway, 'busy', '/count')).json, responses.length - shed.length);
        await until('the requests are counted', async () => (await metric(gateway, 'dgate_module_limit_hits_total{limit="queue"}')) === shed.length);
    }));

test('a route with only a responseModifier is shed before it reaches the upstream', async () => {
    let forwarded = 0;
    await withUpstream((req, res) => res.end(String(++forwarded)), (upstream) =>
        withGateway({ workers: 1, limits: { module_queue_ms: 100 } }, async (gateway) => {
            await addNamespace(gateway, 'busy', `${SPIN} export const responseModifier = () => spin(30);`, upstream);
            const statuses = [];
            await Promise.all(Array.from({ length: CLIENTS }, async () => {
                while (!statuses.includes(503) && statuses.length < 200) statuses.push((await getIn(gateway, 'busy')).status);
            }));
            assert.deepEqual([...new Set(statuses)].sort(), [200, 503]);
            assert.equal(forwarded, statuses.filter((status) => status === 200).length);
        }));
});

test('queued calls of clients that disconnect never run', () => withGateway({ workers: 1, limits: { module_queue_ms: 0 } }, async (gateway) => {
    await addNamespace(gateway, 'busy', `${SPIN} let calls = 0;
        export const requestHandler = (ctx) => { if (ctx.request().path === "/") spin(50), calls++; return Response.json(calls); };`);
    const controller = new AbortController();
    const requests = Array.from({ length: 100 }, () => getIn(gateway, 'busy', '/', { signal: controller.signal }).catch(() => undefined));
    await Promise.race(requests);
    controller.abort();
    await Promise.all(requests);
    assert.ok((await getIn(gateway, 'busy', '/count')).json < 50);
}));
