// Module code runs in the context of its own request, and cannot use what belongs to another.
import assert from 'node:assert/strict';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { Gateway, until, withUpstream } from '../lib/gateway.mjs';

let gateway;
let upstream;
let upstreamUrl;

before(async () => {
    upstream = http.createServer((req, res) => {
        req.resume().on('end', () => res.end(`for ${req.url}`));
    });
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    upstreamUrl = `http://127.0.0.1:${upstream.address().port}`;
    gateway = await new Gateway({ workers: 1, log_level: 'info' }).start();
    await gateway.put('service', { name: 'up', urls: [upstreamUrl] });
});

after(async () => {
    await gateway.remove();
    upstream.closeAllConnections();
    upstream.close();
});

async function serve(name, source, route = {}) {
    await gateway.module(name, source);
    await gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], modules: [name], ...route });
}

// Each gets a promise that all requests share, and calls here() where it must be in its own context.
const FORMS = {
    await: 'async (gate) => { await gate; here(); await null; here(); }',
    'expression body': 'async (gate) => here(await gate)',
    'operand of a call': 'async (gate) => { [await gate, here()]; here(await(await gate)); }',
    catch: 'async (gate) => { try { await failing(gate); } catch { here(); } }',
    finally: 'async (gate) => { try { try { await failing(gate); } finally { here(); } } catch {} }',
    'finally after catch': 'async (gate) => { try { try { throw 1; } catch { await failing(gate); } finally { here(); } } catch {} }',
    'for await': 'async (gate) => { for await (const x of [gate, 1]) here(); here(); }',
    'for await without items': 'async (gate) => { for await (const x of { [Symbol.asyncIterator]: () => ({ next: () => gate }) }); here(); }',
    'labeled for await': 'async (gate) => { a: for (const i of [1, 2]) { here(); b: for await (const x of (async function* () { try { yield; } finally { await gate; } })()) { if (i > 5) continue b; continue a; } } here(); }',
    yield: 'async (gate) => { const g = (async function* () { yield gate; here(); yield; here(); })(); await Promise.all([g.next(), g.next(), g.next()]); }',
    'yield*': 'async (gate) => { await (async function* () { yield* (async function* () { await gate; })(); here(); })().next(); }',
    'return of a generator': 'async (gate) => { const g = (async function* () { try { yield; } finally { here(); } })(); await g.next(); await g.return(gate); }',
    'method and computed name': 'async (gate) => new (class { async [(await gate, here(), "m")]() { await null; here(); } })().m()',
    then: '(gate) => gate.then(here).then(here)',
    'catch() and finally()': '(gate) => failing(gate).finally(here).catch(here)',
    combinators: '(gate) => Promise.all([Promise.race([gate]).then(here), Promise.any([gate]).then(here)]).then(here)',
    queueMicrotask: '(gate) => gate.then(() => new Promise((done) => queueMicrotask(() => done(here()))))',
    timer: '(gate) => gate.then(() => new Promise((done) => setTimeout(() => done(here()), 1)))',
    'awaited thenable': 'async (gate) => { await gate; await lazy(); }',
    'returned thenable': 'async (gate) => { await gate; return lazy(); }',
    'thenable from then()': '(gate) => gate.then(lazy)',
    'thenable in Promise.all()': 'async (gate) => { await gate; await Promise.all([lazy()]); }',
    'Array.fromAsync()': 'async (gate) => { await Array.fromAsync((async function* () { yield gate; here(); yield; })(), here); await Array.fromAsync([1, 2], here); }',
    'Promise subclass': 'async (gate) => { await gate; await new (class extends Promise { then(f) { here(); f(); } })(() => {}); }',
    stream: `(gate) => new ReadableStream({ start: () => gate, pull(c) { here(); c.enqueue(1); c.close(); } })
        .pipeThrough(new TransformStream({ transform(x, c) { here(); c.enqueue(x); } })).pipeTo(new WritableStream({ write() { here(); } }))`,
    'body of a stream': `async (gate) => { await new Response(new ReadableStream({ start: () => gate, pull(c) { here(); c.enqueue(new Uint8Array(1)); if (probes.length > 2) c.close(); } }, { highWaterMark: 0 })).text(); }`,
    'missing semicolons': 'async (gate) => { let n = 0\n await gate\n await n++\n (here)()\n return here(), 1 }',
};

// The URL of a blob can be fetched only in the context of the request that made it.
const formsModule = (prelude) => `${prelude}
const failing = (gate) => gate.then(() => { throw new Error("no"); });
let waiting = 0, gate, open;
export async function requestHandler(ctx) {
    const url = URL.createObjectURL(new Blob([""]));
    const probes = [];
    const here = () => void probes.push(fetch(url).then(() => "own", () => "foreign"));
    const lazy = () => ({ then(done) { done(here()); } });
    const forms = [${Object.values(FORMS).join(',\n')}];
    if (waiting++ % 3 === 0) gate = new Promise((done) => (open = done));
    if (waiting % 3 === 0) setTimeout(() => open({ done: true }), 1);
    await forms[Number(ctx.query().get("form"))](gate);
    return new Response([...new Set(await Promise.all(probes))].join());
}`;

const DIALECTS = { javascript: '', erased: 'let typed: number = 1;', lowered: 'enum Lowered { Yes }' };

for (const [dialect, prelude] of Object.entries(DIALECTS))
    test(`requests that share a promise continue in their own context: ${dialect}`, async () => {
        await serve(dialect, formsModule(prelude));
        for (const [i, name] of Object.keys(FORMS).entries()) {
            const all = await Promise.all([1, 2, 3].map(() => gateway.proxy(`/${dialect}/?form=${i}`)));
            assert.deepEqual(all.map((r) => r.text), ['own', 'own', 'own'], name);
        }
    });

for (const [dialect, prelude] of Object.entries(DIALECTS))
    test(`errors behind an await keep their line and column: ${dialect}`, async () => {
        const line = 'export const requestHandler = async () => { try { await 1; for await (const x of [await 2]) { await x; throw new Error("here"); } } finally { await 3; } };';
        await serve(`place-${dialect}`, `${prelude}\n${line}`);
        assert.equal((await gateway.proxy(`/place-${dialect}/`)).status, 500);
        await gateway.logged(`place-${dialect}:2:${line.indexOf('("here")') + 1}: Error: here`);
    });

for (const [dialect, prelude] of Object.entries(DIALECTS))
    test(`an async generator awaits what it returns: ${dialect}`, async () => {
        await serve(`return-${dialect}`, `${prelude}
            const promise = Promise.resolve(1), thenable = { then: (done) => done(2) };
            const generators = [
                async function* () { return promise },
                async function* () { return promise, thenable },
                async function* () { return Promise.reject(3) },
                async function* () { return"4" },
            ];
            export const requestHandler = async () =>
                Response.json(await Promise.all(generators.map((g) => g().next().catch((error) => ({ error })))));`);
        const results = (await gateway.proxy(`/return-${dialect}/`)).json;
        assert.deepEqual(results.map((r) => r.error ?? r.value), [1, 2, 3, '4']);
    });

test('"await using" and a top-level await of a call are instrumented', async () => {
    await serve('using', `
        import { sleep } from "dgate";
        await sleep(0.001);
        let waiting = 0, open;
        const gate = new Promise((done) => (open = done));
        export async function requestHandler(ctx) {
            if (++waiting === 2) setTimeout(open, 1);
            { await using held = { [Symbol.asyncDispose]: () => gate }; }
            return new Response(await new Promise((done) => setTimeout(done, waiting-- * 20, ctx.request().path)));
        }`);
    const all = await Promise.all(['a', 'b'].map((who) => gateway.proxy(`/using/${who}`)));
    assert.deepEqual(all.map((r) => r.text), ['/using/a', '/using/b']);
});

test('a shared generator and a loop of the top-level code serve one request after the other', async () => {
    await serve('shared', `
        const pause = () => new Promise((done) => setTimeout(done, 1));
        const numbers = (async function* () { for (let n = 1; ; n++) { await pause(); yield n; } })();
        let submit;
        (async () => { for (;;) { const done = await new Promise((wake) => (submit = wake)); await pause(); done("done"); } })();
        export const requestHandler = async () => new Response(\`\${(await numbers.next()).value} \${await new Promise(submit)}\`);`);
    for (const n of [1, 2, 3]) assert.equal((await gateway.proxy('/shared/')).text, `${n} done`);
});

test("a loop of the top-level code fetches the request's origin from the service, not from its Host", async () => {
    await serve('looped', `
        let submit;
        (async () => { for (;;) (await new Promise((wake) => (submit = wake)))(); })();
        export default { fetch: (request) => new Promise((done) =>
            submit(() => done(fetch(request.url.endsWith("url") ? request.url : request)))) };`, { service: 'up' });
    await withUpstream((req, res) => res.end('from the Host'), async (url) => {
        const headers = { Host: new URL(url).host };
        assert.equal((await gateway.proxy('/looped/request', { headers })).text, 'for /looped/request');
        assert.equal((await gateway.proxy('/looped/url')).text, 'for /looped/url');
        assert.equal((await gateway.proxy('/looped/url', { headers })).json.code, 'module_failed');
    });
});

test('headers, bodies and log lines go to their own request when several continue at once', async () => {
    await serve('outbox', `
        let waiting = 0, open;
        const gate = new Promise((done) => (open = done));
        export async function requestHandler(ctx) {
            const who = ctx.query().get("who");
            if (++waiting === 3) open();
            await gate;
            ctx.response().headers.set("X-Who", who);
            await null;
            console.log("line of", who);
            ctx.response().send(who);
        }`);
    const names = ['ada', 'bob', 'eve'];
    const all = await Promise.all(names.map((who) => gateway.proxy(`/outbox/?who=${who}`, { headers: { 'X-Request-Id': `id-${who}` } })));
    assert.deepEqual(all.map((r) => [r.headers['x-who'], r.text]), names.map((who) => [who, who]));
    const lines = await until('all lines are there', async () => {
        const { data } = (await gateway.admin('GET', '/api/v1/logs?module=outbox')).json;
        return data.length === names.length && data;
    });
    assert.deepEqual(lines.map((line) => `${line.text} ${line.request}`).sort(), names.map((who) => `line of ${who} id-${who}`));
});

test('the CPU limit stops the request whose code ran, not the one that woke it', async () => {
    await gateway.module('spin', `
        let open, isWaiting = false;
        const gate = new Promise((done) => (open = done));
        export async function requestHandler(ctx) {
            if (ctx.request().path === "/spin/wait") {
                isWaiting = true;
                await gate;
                for (;;) await null;
            }
            await new Promise((done) => setTimeout(done, 1));
            if (isWaiting) open();
            return new Response(String(isWaiting));
        }`, { limits: { cpu: '50ms' } });
    await gateway.put('route', { name: 'spin', paths: ['/spin/**'], methods: ['*'], modules: ['spin'] });
    const spinning = gateway.proxy('/spin/wait');
    const waker = await until('it was woken', () => gateway.proxy('/spin/open').then((r) => r.text !== 'false' && r));
    assert.equal(waker.text, 'true');
    assert.equal((await spinning).json.limit, 'cpu');
});

test('requests that continue together each have their own CPU limit', async () => {
    const count = 12;
    await gateway.module('budget', `
        let waiting = 0, open;
        const gate = new Promise((done) => (open = done));
        export async function requestHandler() {
            if (++waiting === ${count}) open();
            await gate;
            for (let i = 0; i < 3; i++, await null) for (const end = Date.now() + 10; Date.now() < end; );
            return new Response("done");
        }`, { limits: { cpu: '100ms', wall: '10s' } });
    await gateway.put('route', { name: 'budget', paths: ['/budget'], methods: ['*'], modules: ['budget'] });
    const all = await Promise.all(Array.from({ length: count }, () => gateway.proxy('/budget')));
    assert.deepEqual(all.map((r) => r.text), Array(count).fill('done'));
});

test('requests that wake each other without end are stopped', async () => {
    await gateway.module('pingpong', `
        let wake;
        export async function requestHandler() {
            for (;;) await new Promise((done) => { wake?.(); wake = done; });
        }`, { limits: { cpu: '20ms', wall: '2s' } });
    await gateway.put('route', { name: 'pingpong', paths: ['/pingpong'], methods: ['*'], modules: ['pingpong'] });
    const all = await Promise.all([1, 2].map(() => gateway.proxy('/pingpong')));
    assert.ok(all.some((r) => r.json.limit === 'cpu'), all.map((r) => r.text).join());
});

// The first request leaves something in a variable and waits; the second one uses it.
const lending = (take, use) => `
    let lent, release;
    export default { async fetch(request, env, ctx) {
        const who = new URL(request.url).pathname.split("/").pop();
        if (who === "ready") return new Response(String(lent !== undefined));
        if (who === "release") return new Response(String(release()));
        if (who === "bob") { ${use} }
        lent = ${take};
        await new Promise((done) => (release = done));
        return new Response("kept");
    } };`;

const LOANS = {
    'fetch() of a Request': ['request', 'return fetch(lent);'],
    'a copy of a Request': ['new Request(request)', 'return fetch(lent);'],
    'a Request as options': ['request', 'return fetch(request.url, lent);'],
    'the headers of a Request': ['(request.headers, request)', 'return new Response(lent.headers.get("x-secret"));'],
    'the text of a Request': ['request', 'return new Response(await lent.text());'],
    'the body of a Request, sent': ['request.body', 'return new Response(lent);'],
    'the body of a Request, forwarded': ['request.body', 'return fetch(request.url, { method: "POST", body: lent });'],
    "the service's Response": ['await fetch(request)', 'await fetch(request); return lent;'],
    "the service's body": ['(await fetch(request)).body', 'await fetch(request); return new Response(lent);'],
    'a fetched Response': ['await fetch("UP/ada")', 'return lent;'],
    'a clone of a fetched Response': ['(await fetch("UP/ada")).clone()', 'return new Response(await lent.text());'],
    'a fetched Response without a body': ['await fetch("UP/ada", { method: "HEAD" })', 'return lent;'],
    'ctx.waitUntil()': ['ctx', 'lent.waitUntil(null); return new Response("");'],
};

async function borrow(name) {
    const post = (who) => gateway.proxy(`/${name}/${who}`, { method: 'POST', body: `secret of ${who}`, headers: { 'X-Secret': who } });
    const ada = post('ada');
    await until('it is lent', async () => (await gateway.proxy(`/${name}/ready`)).text === 'true');
    const from = gateway.log.length;
    const bob = await post('bob');
    await gateway.proxy(`/${name}/release`);
    assert.equal((await ada).text, 'kept');
    assert.ok(bob.status === 500 || bob.status === 502, `${bob.status} ${bob.text}`);
    await gateway.logged('belongs to another request', from);
}

Object.entries(LOANS).forEach(([what, [take, use]], i) =>
    test(`another request cannot use ${what}`, async () => {
        await serve(`loan${i}`, lending(take.replace('UP', upstreamUrl), use), { service: 'up' });
        await borrow(`loan${i}`);
    }));

const CTX_LOANS = ['lent.request().readBody()', 'lent.request().headers.get("x-secret")', 'lent.response().send("from bob")', 'lent.caller()'];

CTX_LOANS.forEach((use, i) =>
    test(`another request cannot call ${use.replace('lent', 'ctx')}`, async () => {
        await serve(`ctx${i}`, `
            let lent, release;
            export async function requestHandler(ctx) {
                const who = ctx.request().path.split("/").pop();
                if (who === "ready") return new Response(String(lent !== undefined));
                if (who === "release") return new Response(String(release()));
                if (who === "bob") return new Response(String(${use}));
                lent = ctx;
                await new Promise((done) => (release = done));
                return new Response("kept");
            }`);
        await borrow(`ctx${i}`);
    }));

test('requests can share what a module made, and what its top-level code fetched', async () => {
    await serve('made', `
        const fetched = await fetch("${upstreamUrl}/start");
        let made;
        export default { async fetch() {
            made ??= new Response("made");
            return new Response(\`\${await made.clone().text()} \${await fetched.clone().text()}\`);
        } };`);
    for (let i = 0; i < 2; i++) assert.equal((await gateway.proxy('/made/')).text, 'made for /start');
});

test('a module cannot reach the requests of another namespace by their handles', async () => {
    await gateway.put('namespace', { name: 'other' });
    await gateway.put('domain', { name: 'other', namespace: 'other', patterns: ['other.example'] });
    await gateway.module('guess', `
        export function requestHandler(ctx) {
            const found = [];
            const own = __dgateAsync.save();
            for (let generation = 1; generation < 500; generation++)
                for (let slot = 0; slot < 16; slot++) {
                    const handle = generation * 65536 + slot;
                    __dgateAsync.resume(0, { request: { handle } });
                    try { found.push(new ctx.constructor(handle).request().path); } catch {}
                }
            __dgateAsync.resume(0, own);
            return new Response(found.join());
        }`, { namespace: 'other' });
    await gateway.put('route', { name: 'guess', namespace: 'other', paths: ['/**'], methods: ['GET'], modules: ['guess'] });
    await gateway.put('domain', { name: 'own', patterns: ['127.0.0.1'] });
    await serve('victim', lending('request', ''));
    const ada = gateway.proxy('/victim/ada');
    await until('it waits', async () => (await gateway.proxy('/victim/ready')).text === 'true');
    const guessed = await gateway.proxy('/itself', { headers: { Host: 'other.example' } });
    await gateway.proxy('/victim/release');
    await ada;
    assert.equal(guessed.text, '/itself');
});
