// Namespaces share a worker's thread: the fair queue and load shedding. The tests count runs of
// JavaScript instead of measuring time.
import assert from 'node:assert/strict';
import http from 'node:http';
import test from 'node:test';
import { until, untried, withGateway, withUpstream } from '../lib/gateway.mjs';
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

// A steady load can spread the spins over many turns of the event loop even without a queue.
// So these kinds also run as a burst, in which CLIENTS spins become ready in one turn.
const BURSTS = {
    handler: { requests: CLIENTS, holds: 'head', body: 'spin();' },
    timer: { requests: 1, body: `await fetch(GATE); await Promise.all(Array.from({ length: ${CLIENTS} }, () => asyncSleep(0.001).then(() => spin())));` },
    fetch: { requests: CLIENTS, body: 'await fetch(GATE); spin();' },
    'response stream': { requests: CLIENTS, body: `await fetch(GATE); ${HANDLERS['response stream']}` },
    'request stream': { requests: CLIENTS, holds: 'body', body: 'for await (const _ of request.body) spin();' },
    'end of the request': { requests: CLIENTS, namespace: 'ending' }, // proxied, so that no queued JavaScript ends them
};
const gated = []; // responses that the upstream holds back
const respond = (req, res) => (req.url === '/gate' ? gated.push(res) : res.end('ok'));

async function addBurstNamespaces(gateway, upstream) {
    const head = `import { asyncSleep } from "dgate"; const GATE = "${upstream}/gate";`;
    await addNamespace(gateway, 'late', `${head}
        export default { async fetch() { await fetch(GATE); await asyncSleep(0.005); console.log("<late>"); return new Response("done"); } };`);
    const spin = SPIN.replace('<spin>', '<burst>');
    await addNamespace(gateway, 'ending', `${head} ${spin}
        export function requestModifier() { console.log("<parked>"); asyncSleep(60).catch(() => spin()); }`, upstream);
    await addNamespace(gateway, 'burst', `${head} ${spin}
        const handlers = [${Object.values(BURSTS).map(({ body = '' }) => `async (request) => { ${body} }`)}];
        export default { async fetch(request) { console.log("<parked>"); return await handlers[request.headers.get("x-kind")](request) ?? new Response("done"); } };`);
}

/** Returns how many spins of a burst ran before the work of "late", which became ready after all of them. */
async function spinsBeforeLateWork(gateway, kind) {
    const { requests, holds, namespace = 'burst' } = BURSTS[kind];
    const from = gateway.log.length;
    const count = (mark, text = gateway.log.slice(from)) => text.split(mark).length - 1;
    const headers = { Host: `${namespace}.test`, 'X-Kind': Object.keys(BURSTS).indexOf(kind), 'Content-Length': holds ? 1 : 0 };
    const clients = Array.from({ length: requests }, () => http.request(`${gateway.proxyUrl}/gate`, { method: 'POST', agent: false, headers }));
    const statuses = Promise.all(clients.map((client) => new Promise((done) => {
        client.on('response', (res) => done(res.resume().statusCode)).on('error', done);
        if (holds === 'body') client.flushHeaders();
        if (!holds) client.end();
    })));
    const gates = holds ? 0 : requests;
    await until('the burst is connected', () => clients.every(({ socket }) => socket?.connecting === false));
    await until('the burst is parked', () => (holds === 'head' || count('<parked>') === requests) && gated.length === gates);
    const late = getIn(gateway, 'late');
    await until('the late request is parked', () => gated.length === gates + 1);

    // The worker is stopped meanwhile, so that it finds all these events at once.
    const [{ pid }] = gateway.children('worker');
    process.kill(pid, 'SIGSTOP');
    try {
        for (const message of [...(holds ? clients : []), ...gated.splice(0)])
            await new Promise((done) => message.end('x', done));
    } finally {
        process.kill(pid, 'SIGCONT');
    }
    assert.deepEqual(await statuses, clients.map(() => 200));
    assert.equal((await late).text, 'done');
    await until('all have run', () => count('<burst>') === CLIENTS && count('<late>') === 1);
    return count('<burst>', gateway.log.slice(from).split('<late>')[0]);
}

/** Returns how many spins the worker ran while one request of "quiet" was with its upstream. */
async function spinsDuringProbe(gateway) {
    const from = gateway.log.length;
    assert.equal((await getIn(gateway, 'quiet')).status, 200);
    await gateway.logged('<end>', from);
    return /<begin>([^]*)<end>/.exec(gateway.log.slice(from))[1].split('<spin>').length - 1;
}

test('a busy namespace does not hold up another one', (t) => withUpstream(respond, (upstream) =>
    withGateway({ workers: 1, limits: { module_queue_ms: 0, module_cpu_ms: 1000, module_log_rate: 10000 } }, async (gateway) => {
        await addNamespace(gateway, 'quiet', QUIET, upstream);
        await addNamespace(gateway, 'busy', `import { asyncSleep } from "dgate"; ${SPIN} const UPSTREAM = "${upstream}";
            const handlers = [${Object.values(HANDLERS).map((body) => `async (request) => { ${body} }`)}];
            export default { fetch: (request) => handlers[request.headers.get("x-kind")](request) };`);
        await addBurstNamespaces(gateway, upstream);
        await spinsDuringProbe(gateway);
        for (const [index, kind] of Object.keys(HANDLERS).entries()) {
            await t.test(kind, async () => {
                if (kind in BURSTS) {
                    const ahead = await spinsBeforeLateWork(gateway, kind);
                    assert.ok(ahead < CLIENTS / 2, `${ahead} of ${CLIENTS} spins ran before the other namespace`);
                }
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
                    // The worker rightly spins on while a busy machine delays the upstream, so a round may be retried.
                    const medians = [];
                    do {
                        const spins = [];
                        for (let i = 0; i < 5; i++) spins.push(await spinsDuringProbe(gateway));
                        medians.push(spins.sort((a, b) => a - b)[2]);
                    } while (medians.at(-1) >= CLIENTS / 3 && medians.length < 5);
                    assert.ok(medians.at(-1) < CLIENTS / 3, `spins during the probes: ${medians}`);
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

/** Calls act for CLIENTS connected requests at once. Checks that "late" overtakes most of their spins. */
async function overtake(gateway, namespace, pathOf, isParked, act) {
    const from = gateway.log.length;
    const count = (mark, text = gateway.log.slice(from)) => text.split(mark).length - 1;
    const clients = Array.from({ length: CLIENTS }, (_, i) =>
        http.request(`${gateway.proxyUrl}${pathOf(i)}`, { agent: false, headers: { Host: `${namespace}.test`, 'X-Beta': '1' } }));
    const statuses = clients.map((client) => new Promise((done) => {
        client.on('response', (res) => done(res.on('error', () => {}).resume().statusCode)).on('error', done);
        if (isParked) client.end();
    }));
    await until('the burst is ready', () => clients.every(({ socket }) => socket?.connecting === false) && count('<parked>') === (isParked ? CLIENTS : 0));
    const late = getIn(gateway, 'late');
    await until('the late request is parked', () => gated.length === 1);
    const [{ pid }] = gateway.children('worker');
    process.kill(pid, 'SIGSTOP');
    try {
        for (const client of clients) await new Promise((done) => act(client, done));
        await new Promise((done) => gated.pop().end('x', done));
    } finally {
        process.kill(pid, 'SIGCONT');
    }
    assert.equal((await late).text, 'done');
    await until('all have run', () => count('<spin>') === CLIENTS && count('<late>') === 1);
    const ahead = count('<spin>', gateway.log.slice(from).split('<late>')[0]);
    assert.ok(ahead < CLIENTS / 2, `${ahead} of ${CLIENTS} spins ran before the other namespace`);
    return { from, count, statuses: await Promise.all(statuses) };
}

test('cancellations and every kind of top-level code wait in the queue', (t) => withUpstream(respond, (upstream) =>
    withGateway({ workers: 1, limits: { module_queue_ms: 0, module_cpu_ms: 1000, module_log_rate: 10000 } }, async (gateway) => {
        await addBurstNamespaces(gateway, upstream);
        const CANCELS = {
            'abort listener': 'request.signal.addEventListener("abort", cleanUp); console.log("<parked>"); await new Promise((done) => request.signal.addEventListener("abort", done)); return new Response("");',
            'cancel() of a stream': 'return new Response(new ReadableStream({ pull() { console.log("<parked>"); return new Promise(() => {}); }, cancel: cleanUp }, { highWaterMark: 0 }));',
        };
        for (const [index, [kind, body]] of Object.entries(CANCELS).entries()) {
            for (const hasFinisher of [false, true]) {
                await t.test(hasFinisher ? `${kind}, then requestFinished` : kind, async () => {
                    const namespace = `cancel${index}${hasFinisher}`;
                    await addNamespace(gateway, namespace, `import { asyncSleep } from "dgate"; ${SPIN}
                        ${hasFinisher ? 'export const requestFinished = (ctx) => console.log(`<finished ${ctx.request().path}>`);' : ''}
                        export default { async fetch(request, env, ctx) {
                            const cleanUp = () => {
                                spin();
                                const path = new URL(request.url).pathname;
                                console.log("<cancelled " + path + " " + request.headers.get("x-beta") + ">");
                                ctx.waitUntil(asyncSleep(0.001).then(() => console.log("<kept>")));
                            };
                            ${body}
                        } };`);
                    const { from, count } = await overtake(gateway, namespace, (i) => `/${i}`, true, (client, done) => client.socket.once('close', done).resetAndDestroy());
                    await until('the work of waitUntil() has run', () => count('<kept>') === CLIENTS);
                    for (let i = 0; i < CLIENTS; i++)
                        await gateway.logged(new RegExp(`<cancelled /${i} 1>${hasFinisher ? `[^]*<finished /${i}>` : ''}`), from);
                });
            }
        }
        const STARTS = {
            canary: { canary: 'spin(); export const requestHandler = () => new Response("", { status: 201 });', status: 201 },
            'canary that fails': { canary: untried('spin(); throw new Error("broken");'), status: 200 },
            // No load succeeds, so each program is the first of its namespace.
            'first program': { base: untried('spin(); throw new Error("broken");'), status: 500 },
        };
        for (const [index, [kind, { base = 'export const requestHandler = () => new Response("");', canary, status }]] of Object.entries(STARTS).entries()) {
            await t.test(kind, async () => {
                const namespace = `start${index}`;
                await addNamespace(gateway, namespace, `${SPIN} ${base}`);
                if (canary) await gateway.put('module', { namespace, name: 'm2', moduleType: 'javascript', payloadRaw: `${SPIN} ${canary}`, versionOf: 'm', header: 'X-Beta' });
                for (let i = 0; i < CLIENTS; i++) await gateway.put('route', { namespace, name: `r${i}`, paths: [`/${i}`], methods: ['GET'], modules: ['m'] });
                const { from, statuses } = await overtake(gateway, namespace, (i) => `/${i}`, false, (client, done) => client.end(done));
                assert.deepEqual(statuses, statuses.map(() => status));
                if (kind === 'canary that fails') await until('all are rolled back', () => gateway.log.slice(from).split('is rolled back').length - 1 === CLIENTS);
            });
        }
    })));

test('an overloaded namespace sheds its own load', () =>
    withGateway({ workers: 1, limits: { module_queue_ms: 100, module_stops_max: 2, module_cpu_ms: 1000 } }, async (gateway) => {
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
        withGateway({ workers: 1, limits: { module_queue_ms: 100, module_cpu_ms: 1000 } }, async (gateway) => {
            await addNamespace(gateway, 'busy', `${SPIN} export const responseModifier = () => spin(30);`, upstream);
            const statuses = [];
            await Promise.all(Array.from({ length: CLIENTS }, async () => {
                while (!statuses.includes(503) && statuses.length < 200) statuses.push((await getIn(gateway, 'busy')).status);
            }));
            assert.deepEqual([...new Set(statuses)].sort(), [200, 503]);
            assert.equal(forwarded, statuses.filter((status) => status === 200).length);
        }));
});

test('requestFinished does not run for a shed request', (t) => withUpstream((req, res) => res.end('ok'), (upstream) =>
    withGateway({ workers: 1, limits: { module_queue_ms: 100, module_cpu_ms: 1000 } }, async (gateway) => {
        for (const name of ['requestModifier', 'requestHandler']) {
            await t.test(name, async () => {
                const namespace = name.toLowerCase();
                await addNamespace(gateway, namespace, `${SPIN} const finished = [];
                    export function ${name}(ctx) {
                        if (ctx.request().path === "/finished") return Response.json(finished);
                        spin(30);
                        ${name === 'requestHandler' ? 'return new Response("ok");' : ''}
                    }
                    export function requestFinished(ctx) { if (ctx.request().path !== "/finished") finished.push(ctx.request().path); }`,
                name === 'requestHandler' ? undefined : upstream);
                // The first requests are shed from the queue, and those that follow them on arrival.
                const served = [];
                let sent = 0;
                let shed = 0;
                await Promise.all(Array.from({ length: 2 * CLIENTS }, async () => {
                    while (shed < 2 * CLIENTS && sent < 300) {
                        const path = `/${sent++}`;
                        const response = await getIn(gateway, namespace, path);
                        if (response.status === 200) {
                            served.push(path);
                        } else {
                            assert.equal(response.json.code, 'module_overloaded');
                            shed++;
                        }
                    }
                }));
                assert.ok(shed > 0 && served.length > 0, `${shed} were shed, ${served.length} served`);
                // A namespace's queue keeps its order, so this request runs after all earlier calls.
                const finished = await until('the queue has drained', async () => {
                    const { status, json } = await getIn(gateway, namespace, '/finished');
                    return status === 200 && json.length >= served.length && json;
                });
                assert.deepEqual(finished.sort(), served.sort());
            });
        }
    })));

test('queued calls of clients that disconnect never run', () => withGateway({ workers: 1, limits: { module_queue_ms: 0, module_cpu_ms: 1000 } }, async (gateway) => {
    await addNamespace(gateway, 'busy', `${SPIN} let calls = 0;
        export const requestHandler = (ctx) => { if (ctx.request().path === "/") spin(50), calls++; return Response.json(calls); };`);
    const controller = new AbortController();
    const requests = Array.from({ length: 100 }, () => getIn(gateway, 'busy', '/', { signal: controller.signal }).catch(() => undefined));
    await Promise.race(requests);
    controller.abort();
    await Promise.all(requests);
    assert.ok((await getIn(gateway, 'busy', '/count')).json < 50);
}));

// Each stream takes three times the CPU limit if it is read in one run, and fits into one window.
test('a body stream that never waits yields between its chunks', () => withUpstream((req, res) => req.pipe(res), (upstream) =>
    withGateway({ workers: 1, limits: { module_cpu_ms: 200 } }, async (gateway) => {
        await addNamespace(gateway, 'streams', `export default { fetch(request) {
            let left = 600;
            const body = new ReadableStream({ pull(controller) {
                for (const end = performance.now() + 1; performance.now() < end; );
                if (left-- === 0) controller.close();
                else controller.enqueue(Uint8Array.of(97 + left % 26));
            } });
            return request.method === "GET" ? new Response(body) : fetch("${upstream}", { method: "POST", body }).then((r) => r.text()).then((text) => new Response(text));
        } };`);
        const expected = Array.from({ length: 600 }, (_, i) => String.fromCharCode(97 + ((599 - i) % 26))).join('');
        for (const method of ['GET', 'POST']) assert.equal((await getIn(gateway, 'streams', '/', { method, timeout: 60000 })).text, expected, method);
    })));
