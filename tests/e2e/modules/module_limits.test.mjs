// Every limit of modules, broken on purpose on a server with one worker, while other connections of that worker are in
// use: the request gets 5xx with the reason, no other connection is closed, and the memory comes back.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { SANITIZED, Gateway, until, untried, withGateway, withUpstream } from '../lib/gateway.mjs';
import { GREEDY, LOOPS, asyncHandler, handler } from '../lib/greedy_modules.mjs';
import { parse } from '../lib/metrics.mjs';

const CPU_MS = 100;
const HEAP_MB = 96;
const LIMITS = { module_cpu_ms: CPU_MS, module_cpu_burst_ms: 0, module_backoff_ms: 0, module_startup_ms: CPU_MS, module_wall_ms: 2000, module_stops_max: 0, module_body_max: 1024 * 1024 };

let gateway;
let upstream;

before(async () => {
    upstream = http.createServer((req, res) => res.end('up'));
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    gateway = await new Gateway({ workers: 1, limits: LIMITS }).start();
    await setUp(gateway);
});

after(async () => {
    await gateway?.remove();
    upstream?.closeAllConnections();
    upstream?.close();
});

// A route without modules and one with a harmless module, for the others.
async function setUp(g) {
    await g.put('service', { name: 'up', urls: [`http://127.0.0.1:${upstream.address().port}`] });
    await g.put('route', { name: 'plain', paths: ['/plain'], methods: ['GET'], service: 'up' });
    await g.module('fine', 'export const requestHandler = (ctx: any) => ctx.response().send("fine");');
    await g.put('route', { name: 'fine', paths: ['/fine'], methods: ['GET'], modules: ['fine'] });
    assert.equal((await g.proxy('/fine')).text, 'fine');
}

let count = 0;
async function route(g, source, more = {}) {
    const n = ++count;
    await g.module(`bad${n}`, source, more.module);
    await g.put('route', { name: `r${n}`, paths: [`/r${n}`, `/r${n}/*`], methods: ['*'], modules: [`bad${n}`], ...more.route });
    return `/r${n}`;
}

// Keep-alive connections that are in use all the time.
class Others {
    constructor(g) {
        this.closed = 0;
        this.failures = [];
        this.served = 0;
        this.agent = new http.Agent({ keepAlive: true, maxSockets: 4 });
        const create = this.agent.createConnection;
        this.agent.createConnection = (...args) => {
            const socket = create.apply(this.agent, args);
            socket.on('close', () => this.running && this.closed++);
            return socket;
        };
        this.running = true;
        this.loops = ['/plain', '/fine', '/plain', '/fine'].map((path) => this.loop(g, path));
    }

    async loop(g, path) {
        while (this.running) {
            try {
                const answer = await g.proxy(path, { agent: this.agent });
                if (answer.status !== 200) this.failures.push(`${path}: ${answer.status} ${answer.text}`);
                else this.served++;
            } catch (error) {
                this.failures.push(`${path}: ${error.message}`);
            }
            await new Promise((done) => setTimeout(done, 5));
        }
    }

    async stop() {
        this.running = false;
        await Promise.all(this.loops);
        this.agent.destroy();
    }
}

// Runs fn while others use the worker; they must not notice more than a pause, which bench/ measures.
async function withOthers(g, fn) {
    const [worker] = g.children('worker');
    const others = new Others(g);
    try {
        await until('the others are served', () => others.served > 8);
        await fn(others);
        const served = others.served;
        await until('the others are served on', () => others.served > served + 8 || others.failures.length > 0);
    } finally {
        await others.stop();
    }
    assert.deepEqual(others.failures, []);
    assert.equal(others.closed, 0);
    assert.deepEqual(g.children('worker'), [worker]);
}

async function scrape(g) {
    const families = parse((await g.admin('GET', '/metrics')).text);
    return {
        value: (name, labels) => families.get(name)?.samples[Object.entries(labels).map(([k, v]) => `${k}="${v}"`).join(',')] ?? 0,
    };
}

const hits = async (g, limit) => (await scrape(g)).value('dgate_module_limit_hits_total', { limit });

function residentMb(g) {
    const [worker] = g.children('worker');
    return Number(readFileSync(`/proc/${worker.pid}/statm`, 'utf8').split(' ')[1]) * 4096 / 2 ** 20;
}

// ASan itself keeps about as much freed memory as this margin, so only the other builds can check it.
async function memoryIsBack(g, level, ms) {
    if (!SANITIZED) await until('the memory is back', () => residentMb(g) < level + HEAP_MB * 0.75, ms);
}

// Statuses that say: this one used too much.
for (const [name, source] of LOOPS) {
    test(`${name}: 503, limit cpu`, async () => {
        const path = await route(gateway, source);
        const before = await hits(gateway, 'cpu');
        await withOthers(gateway, async () => {
            const answer = await gateway.proxy(path);
            assert.equal(answer.status, 503, answer.text);
            assert.equal(answer.json.limit, 'cpu');
            assert.equal(answer.json.code, 'module_cpu_limit');
        });
        const module = `bad${count}`;
        await until('the log names module, function and limit', () =>
            gateway.log.split('\n').some((line) => line.includes(`${module}: requestHandler used more than its ${CPU_MS} ms of CPU time`) && line.includes('limit=cpu')));
        await until('it is counted', async () => (await hits(gateway, 'cpu')) > before);
    });
}

test('thenables without end while a module is loaded: 503, and nobody is lost', async () => {
    const path = await route(gateway, untried(`const make = (): any => ({ then(done: any) { done(make()); } }); void Promise.resolve(make());\n${handler('ctx.response().send("x");')}`));
    await withOthers(gateway, async () => {
        const answer = await gateway.proxy(path);
        assert.equal(answer.status, 503, answer.text);
        assert.equal(answer.json.limit, 'cpu');
    });
    await until('the log says why', () => gateway.log.includes(`route default/r${count}: bad${count}: (top-level code) used more than its ${CPU_MS} ms of CPU time (limit startup)`));
});

test('a loop in top-level code: 503, limit cpu', async () => {
    const path = await route(gateway, untried('export const requestModifier = () => 0; for (;;) {}'));
    await withOthers(gateway, async () => {
        const { status, json } = await gateway.proxy(path);
        assert.deepEqual([status, json.code, json.limit], [503, 'module_cpu_limit', 'cpu']);
    });
    await until('the log says why', () => gateway.log.split('\n').some((line) =>
        line.includes(`bad${count}: (top-level code) used more than its ${CPU_MS} ms of CPU time (limit startup)`) && line.includes('limit=cpu')));
});

test('endless recursion ends with a RangeError: 500', async () => {
    const path = await route(gateway, handler('const f = (n: number): number => f(n + 1) + 1; f(0);'));
    await withOthers(gateway, async () => assert.equal((await gateway.proxy(path)).status, 500));
    await until('it is logged', () => new RegExp(`bad${count}:1:\\d+: RangeError`).test(gateway.log));
});

test('a part of the runtime library still loads after it has failed on a full stack', async () => {
    const path = await route(gateway, handler(`const dive = (): string => { try { return dive(); } catch { return new FormData().constructor.name; } };
        ctx.response().send(dive());`));
    const { status, text } = await gateway.proxy(path);
    assert.deepEqual([status, text], [200, 'FormData']);
});

for (const [body, status, limit] of [['return new Promise(() => {});', 504, 'wall'], ['for (;;);', 503, 'cpu']]) {
    test(`errorHandler passes a limit: ${status}, limit ${limit}`, async () => {
        const path = await route(gateway, `${handler('throw new Error("first");')} export const errorHandler = (ctx: any): any => { ${body} };`);
        await withOthers(gateway, async () => {
            const answer = await gateway.proxy(path);
            assert.equal(answer.status, status);
            assert.equal(answer.json.limit, limit);
        });
    });
}

test('a promise that never settles: 504, limit wall', async () => {
    const path = await route(gateway, handler('return new Promise(() => {});'));
    await withOthers(gateway, async () => {
        const answer = await gateway.proxy(path);
        assert.equal(answer.status, 504);
        assert.equal(answer.json.limit, 'wall');
    });
});

for (const [name, expression] of [
    ['a string of 4 GB', '"x".repeat(2 ** 32)'],
    ['a typed array of 3 GB', 'new Uint8Array(3e9).fill(1)'],
    ['an array of 4 G elements', 'new Array(2 ** 32)'],
]) {
    test(`${name} ends with an error: 500`, { skip: SANITIZED && name.includes('typed') && 'ASan changes how memory is used' }, async () => {
        const path = await route(gateway, handler(`const it: any = ${expression}; ctx.response().send(String(it.length));`));
        await withOthers(gateway, async () => {
            const answer = await gateway.proxy(path);
            assert.equal(answer.status, 500, answer.text);
        });
    });
}

test('a bad regular expression ends by itself, or costs the worker, which is replaced', async () => {
    const path = await route(gateway, handler('/^(([a-z])+.)+[A-Z]([a-z])+$/.test("a".repeat(60)); ctx.response().send("matched");'));
    const answer = await gateway.proxy(path, { timeout: 60000 }).catch((error) => ({ status: 0, error }));
    assert.ok(answer.status === 0 || answer.status === 503 || answer.status === 200, `${answer.status}`);
    if (answer.status === 0) {
        await until('the supervisor says which function hung', () => new RegExp(`hangs in module function default/r${count} bad${count} requestHandler`).test(gateway.log));
        await until('its place is filled', async () => (await gateway.proxy('/fine')).text === 'fine', 30000);
    }
    assert.equal((await gateway.proxy('/fine')).text, 'fine');
});

async function greedy(g, body) {
    await setUp(g);
    return route(g, `const keep: any[] = [];\n${handler(`if (ctx.query().get("kept")) return ctx.response().send(String(keep.length)); ${body}`)}`);
}

// Each request is answered, others go on, and the process is as small as before.
for (const [name, body] of GREEDY) {
    test(`memory: ${name}: 503, limit heap`, async () => {
        const limits = { ...LIMITS, module_heap_mb: HEAP_MB, module_cpu_ms: 60000, hang_cpu_ms: 120000 };
        await withGateway({ workers: 1, limits }, async (g) => {
            const path = await greedy(g, body);
            const level = residentMb(g);
            await withOthers(g, async () => {
                const answer = await g.proxy(path, { timeout: 60000 });
                assert.ok(answer.status === 503 || answer.status === 500, answer.text);
                if (answer.status === 503) assert.equal(answer.json.limit, 'heap');
                assert.ok(residentMb(g) < level + 8 * HEAP_MB);
                await memoryIsBack(g, level, 30000);
            });
        });
    });
}

const STOPPED = `\\(top-level code\\) ran while the modules used more than their ${HEAP_MB} MB of memory \\(limit heap\\)`;
const DENIED = 'RangeError: Out of memory.* \\(limit heap\\)';

// The watchdog stops a slow leak. The hard limit may deny an allocation of a fast one first.
for (const [name, source, reason] of [
    ['a slow leak', `const a: any[] = [];
        for (;;) { a.push(Array.from({ length: 5000 }, (_, i) => ({ i }))); for (const end = Date.now() + 1; Date.now() < end;); }`, STOPPED],
    ['a fast leak', 'const a: any[] = []; for (;;) a.push({ a: a.length });', `${STOPPED}|${DENIED}`],
    ['a huge buffer', 'new Uint8Array(3e9).fill(1);', DENIED],
    ['a huge buffer after await', 'await new Promise((done) => setTimeout(done, 1)); new Uint8Array(3e9).fill(1);', DENIED],
]) {
    test(`memory: ${name} in top-level code: 503, limit heap`, { skip: SANITIZED && reason === DENIED && 'ASan changes how memory is used' }, async () => {
        const limits = { ...LIMITS, module_heap_mb: HEAP_MB, module_cpu_ms: 60000, hang_cpu_ms: 120000 };
        await withGateway({ workers: 1, limits }, async (g) => {
            await setUp(g);
            const path = await route(g, untried(`${source}\n${handler('')}`));
            const { status, json } = await g.proxy(path, { timeout: 60000 });
            assert.deepEqual([status, json.code, json.limit], [503, 'module_memory_limit', 'heap']);
            await until('the log says why', () => new RegExp(`bad${count}.*(${reason})`).test(g.log));
            assert.equal((await g.proxy('/fine')).text, 'fine');
        });
    });
}

// With the usual limit of CPU time it is that, or the memory, which ends them; nobody waits for the garbage either.
for (const [name, body] of GREEDY) {
    test(`memory within the CPU limit: ${name}`, async () => {
        await withGateway({ workers: 1, limits: { ...LIMITS, module_heap_mb: HEAP_MB } }, async (g) => {
            const path = await greedy(g, body);
            const level = residentMb(g);
            await withOthers(g, async (others) => {
                for (let i = 0; i < 5; i++) {
                    const { served } = others; // a request that is passed on comes to the worker twice
                    await until('the others are served', () => others.served > served + 8);
                    const answer = await g.proxy(path);
                    assert.ok(answer.status === 503 || answer.status === 500, answer.text);
                    if (answer.status === 503) assert.match(answer.json.limit, /^(cpu|heap)$/);
                }
                // The discarded instance retains its variables until a request loads its replacement.
                if (/\bkeep\b/.test(body))
                    await until('the instance is replaced', async () => (await g.proxy(`${path}?kept=1`)).text === '0');
                await memoryIsBack(g, level, 60000);
            });
        });
    });
}

test('memory: queued calls survive while their namespace outgrows the release of an old VM', { skip: SANITIZED && 'ASan changes how memory is used' }, async () => {
    await withGateway({ workers: 1, limits: { ...LIMITS, module_heap_mb: HEAP_MB, module_cpu_ms: 60000, hang_cpu_ms: 120000 } }, async (g) => {
        const slowToRelease = await greedy(g, 'for (;;) keep.push(new ArrayBuffer(64));');
        const sudden = await route(g, handler('const a = [new Uint8Array(3e8).fill(1)]; for (;;) a.push(new Uint8Array(1e6).fill(1));'));
        await g.module('fine', handler('for (const end = Date.now() + 10; Date.now() < end;); ctx.response().send("fine");')); // so that a call is always queued
        await withOthers(g, async () => {
            for (const path of [slowToRelease, sudden, slowToRelease, sudden])
                assert.ok((await g.proxy(path, { timeout: 60000 })).status >= 500);
        });
    });
});

// The engine aborts if it gets no memory for a small object, or for its list of array buffers.
for (const [name, clients, body] of [
    ['eight calls at once that keep objects', 8, 'for (;;) keep.push({ a: keep.length });'],
    ['eight calls at once that keep small buffers', 8, 'for (;;) keep.push(new ArrayBuffer(64));'],
    ['small buffers at the hard limit', 1, 'keep.push(new Uint8Array(4.6e8).fill(1)); for (;;) keep.push(new ArrayBuffer(64));'],
]) {
    test(`memory: the worker survives ${name}`, { skip: SANITIZED && 'ASan has no hard limit' }, async () => {
        await withGateway({ workers: 1, limits: { ...LIMITS, module_heap_mb: HEAP_MB, module_cpu_ms: 60000, hang_cpu_ms: 120000 } }, async (g) => {
            const path = await greedy(g, body);
            const workers = g.children('worker');
            const responses = await Promise.all(Array.from({ length: clients }, () => g.proxy(path, { timeout: 60000 })));
            for (const { status, text } of responses) assert.ok(status === 503 || status === 500, text);
            assert.equal((await g.proxy('/fine', { timeout: 60000 })).text, 'fine');
            assert.deepEqual(g.children('worker'), workers);
        });
    });
}

test('memory: what runs in the old VM may end, for a while', async () => {
    await withGateway({ workers: 1, limits: { ...LIMITS, module_heap_mb: HEAP_MB, module_cpu_ms: 60000, hang_cpu_ms: 120000, module_wall_ms: 60000 } }, async (g) => {
        await setUp(g);
        const slow = await route(g, asyncHandler('const ms = Number(ctx.query().get("ms")); await new Promise((done) => setTimeout(done, ms)); ctx.response().send("done");'));
        const eats = await route(g, handler('const a: any[] = []; for (;;) a.push({ a: a.length });'));
        const short = g.proxy(`${slow}?ms=1500`);
        const long = g.proxy(`${slow}?ms=50000`, { timeout: 60000 });
        await until('they wait', async () => (await scrape(g)).value('dgate_requests_active', { worker: '0' }) >= 2);
        const answer = await g.proxy(eats, { timeout: 60000 });
        assert.equal(answer.json.limit, 'heap');
        assert.equal((await g.proxy(`${slow}?ms=1`)).text, 'done');
        assert.equal((await short).text, 'done');
        const ended = await long;
        assert.equal(ended.status, 503);
        assert.equal(ended.json.limit, 'heap');
        assert.equal(g.children('worker').length, 1);
        assert.doesNotMatch(g.log, /restarting this worker/);
    });
});

test('10,000 timers: the request is told, and so is errorHandler', async () => {
    const path = await route(gateway, `${handler('for (let i = 0; i < 10000; i++) setTimeout(() => {}, 60000);')}
        export const errorHandler = (ctx: any, e: any) => { if (ctx.query().get("tell")) ctx.response().status(500).send(e.message); };`);
    await withOthers(gateway, async () => {
        const answer = await gateway.proxy(path);
        assert.equal(answer.status, 500);
        assert.equal(answer.json.limit, 'timers');
        assert.match((await gateway.proxy(`${path}?tell=1`)).text, /100 active timers \(limit timers\)/);
    });
    await until('both are counted', async () => (await hits(gateway, 'timers')) >= 2);
    await until('it is logged', () => new RegExp(`the limit "timers" was exceeded.*bad${count}.*function=requestHandler`).test(gateway.log));
});

test('1,000 fetches: the request is told, and the upstream sees no more than allowed', async () => {
    let seen = 0;
    await withUpstream((req, res) => { seen++; res.end('x'); }, async (url) => {
        const path = await route(gateway, asyncHandler(`await Promise.all(Array.from({ length: 1000 }, () => fetch(${JSON.stringify(url)})));`), { module: { limits: { cpu: '1s' } } });
        await withOthers(gateway, async () => {
            seen = 0;
            const answer = await gateway.proxy(path);
            assert.equal(answer.status, 500);
            assert.equal(answer.json.limit, 'fetches');
        });
        assert.ok(seen <= 32, `${seen}`);
    });
    await until('it is counted', async () => (await hits(gateway, 'fetches')) >= 1);
});

test('a huge body: written, 500; sent to be read, 413', async () => {
    const path = await route(gateway, handler('if (ctx.query().get("write")) { for (;;) ctx.response().send("x".repeat(100000)); } else ctx.response().send(String(ctx.request().readBody().byteLength));'));
    await withOthers(gateway, async () => {
        const written = await gateway.proxy(`${path}?write=1`);
        assert.equal(written.status, 500);
        assert.equal(written.json.limit, 'body');
        assert.equal((await gateway.proxy(path, { method: 'POST', body: 'x'.repeat(1024 * 1024) })).text, String(1024 * 1024));
        const sent = await gateway.proxy(path, { method: 'POST', body: 'x'.repeat(1024 * 1024 + 1) });
        assert.equal(sent.status, 413);
        assert.equal(sent.json.limit, 'body');
    });
    await until('both are counted', async () => (await hits(gateway, 'body')) >= 2);
});

test('what a module adds to a request is bounded by limits.module_request_memory, by calls and by short texts', async () => {
    const source = `
        const put: Record<string, (ctx: any, i: number) => void> = {
            header: (ctx, i) => ctx.response().headers.set("X-A", "v".repeat(1000) + i),
            short: (ctx, i) => ctx.response().headers.set("X-A", "v".repeat(100) + i),
            add: (ctx, i) => ctx.response().headers.add("X-A", "v".repeat(1000) + i),
        };
        export const requestHandler = (ctx: any) => {
            const q = ctx.query();
            for (let i = 0; i < Number(q.get("times")); i++) put[q.get("what")](ctx, i);
            ctx.response().send("done");
        };
        export const errorHandler = (ctx: any, e: any) => { if (ctx.query().get("tell")) ctx.response().status(500).send(e.message); };`;
    await withGateway({ workers: 1, limits: { module_request_memory: 65536 } }, async (g) => {
        const path = await route(g, source);
        for (const what of ['header', 'short', 'add']) {
            assert.equal((await g.proxy(`${path}?what=${what}&times=10`)).text, 'done', what);
            const refused = await g.proxy(`${path}?what=${what}&times=1000&tell=1`);
            assert.equal(refused.status, 500, what);
            assert.match(refused.text, /limits\.module_request_memory/, what);
            assert.equal((await g.proxy(`${path}?what=${what}&times=1000`)).json.code, 'module_failed', what);
        }
        const script = await route(g, `function requestHandler(ctx) {
            for (let i = 0; i < Number(ctx.queryParam("times")); i++) ctx.request.path = "/" + "p".repeat(1000) + i;
            ctx.status(200).json({});
        }`);
        assert.equal((await g.proxy(`${script}?times=10`)).status, 200);
        assert.equal((await g.proxy(`${script}?times=1000`)).status, 500);
        await until('it is logged', () => /Error: .*exceeds \d+ bytes or limits\.module_request_memory/.test(g.log));
    });
});

test('a console flood is cut, and what was dropped is told', async () => {
    const path = await route(gateway, handler('for (let i = 0; i < 3000; i++) console.log("flood", i); ctx.response().send("done");'), { module: { limits: { cpu: '1s' } } });
    const module = `bad${count}`;
    const lines = () => gateway.log.split('\n').filter((line) => line.includes('flood') && line.includes(module)).length;
    await withOthers(gateway, async () => assert.equal((await gateway.proxy(path)).text, 'done'));
    await until('it is told', () => new RegExp(`\\d+ lines were dropped \\(limit log: 100 lines per second\\).*${module}`).test(gateway.log));
    assert.ok(lines() >= 100 && lines() <= 900, `${lines()}`);
    await until('it is counted', async () => (await hits(gateway, 'log')) >= 1000);
});

test('console takes anything', async () => {
    const path = await route(gateway, handler(`
        const circle: any = { name: "circle" }; circle.self = circle;
        const deep: any = {}; let at = deep; for (let i = 0; i < 20000; i++) at = at.next = {};
        const rude: any = { toJSON() { throw { toString() { throw 1; } }; } };
        console.log("args", circle, Array.from({ length: 1e5 }, (_, i) => i), Object.create(null), Symbol("s"), 10n, undefined);
        console.log("deep", deep); console.log("rude", rude, new Proxy({}, { get() { throw new Error("no"); }, ownKeys() { throw new Error("no"); } }));
        console.log("%d %i %s", Symbol("x"), 1n, "y".repeat(1e6)); console.log("z".repeat(1e6));
        ctx.response().send("ok");`), { module: { limits: { cpu: '1s' } } });
    const answer = await gateway.proxy(path);
    assert.equal(answer.text, 'ok');
    const module = `bad${count}`;
    const line = await until('the line', () => gateway.log.split('\n').find((l) => l.includes('args') && l.includes(module)));
    assert.match(line, /\[Circular\].* 10n/);
    for (const l of gateway.log.split('\n').filter((x) => x.includes(module))) assert.ok(l.length < 9000);
});

test('rejections that nothing handles, and errors in timers, are logged with module, function and source', async () => {
    const path = await route(gateway, [
        'type T = {',
        '    a: number;',
        '};',
        'function later(t: T): void {',
        '    throw new Error(`lost ${t.a}`);',
        '}',
        'export const requestHandler = async (ctx: any) => {',
        '    void Promise.resolve({ a: 1 }).then(later);',
        '    setTimeout(() => later({ a: 2 }), 1);',
        '    await new Promise((done) => setTimeout(done, 20));',
        '    void Promise.reject(new TypeError("at the end"));',
        '    ctx.response().send("x");',
        '};'].join('\n'));
    const module = `bad${count}`;
    assert.equal((await gateway.proxy(path)).text, 'x');
    const find = (pattern) => until(String(pattern), () => gateway.log.split('\n').find((l) => pattern.test(l)));
    const first = await find(new RegExp(`unhandled rejection: Error: lost 1 at later \\(${module}:5:\\d+\\)`));
    assert.match(first, new RegExp(`name=${module}.*function=requestHandler`));
    const timer = await find(new RegExp(`in a setTimeout\\(\\) callback: Error: lost 2 at later \\(${module}:5:\\d+\\)`));
    assert.match(timer, new RegExp(`name=${module}.*function=requestHandler`));
    await find(new RegExp(`unhandled rejection: TypeError: at the end.*${module}:11:\\d+`));
});

test('a rejection with what cannot even be asked what it is, is logged', async () => {
    const path = await route(gateway, handler(`
        const { proxy, revoke } = Proxy.revocable({}, {});
        revoke();
        void Promise.reject(proxy);
        void Promise.reject(new Proxy(new Error("x"), { get() { throw new Error("no"); } }));
        ctx.response().send("x");`));
    assert.equal((await gateway.proxy(path)).text, 'x');
    const lines = () => gateway.log.split('\n').filter((l) => l.includes(`name=bad${count}`) && /unhandled rejection: an error that cannot be shown/.test(l));
    await until('both', () => lines().length === 2);
});

test("a module's own limits: lower, higher up to the ceiling, both spellings, checked", async () => {
    const spin = (ms) => handler(`const end = Date.now() + ${ms}; while (Date.now() < end); ctx.response().send("done");`);
    const low = await route(gateway, handler('for (;;) {}'), { module: { limits: { cpu_ms: 20 } } });
    const answer = await gateway.proxy(low);
    assert.equal(answer.json.limit, 'cpu');
    await until('its own limit is named', () => new RegExp(`bad${count}: requestHandler used more than its 20 ms`).test(gateway.log));
    const stored = (await gateway.admin('GET', `/api/v1/module/bad${count}`)).json.data;
    assert.deepEqual(stored.limits, { cpu: 20e6 });

    const high = await route(gateway, spin(4 * CPU_MS), { module: { limits: { cpu: '900ms' } } });
    assert.equal((await gateway.proxy(high)).text, 'done');
    const above = await route(gateway, handler('ctx.response().send("x");'), { module: { limits: { cpu: '1m' } } });
    assert.equal((await gateway.proxy(above)).text, 'x');
    await until('it is cut', () => new RegExp(`module default/bad${count}: limits.cpu is reduced from 60000 to the server's maximum of 1000`).test(gateway.log));

    const timers = await route(gateway, handler('setTimeout(() => {}, 1); setTimeout(() => {}, 1);'), { module: { limits: { timers: 1, logRate: 5, fetches: 1, body: 10, wall: '1s' } } });
    assert.equal((await gateway.proxy(timers)).json.limit, 'timers');
    const body = await route(gateway, handler('ctx.response().send(String(ctx.request().readBody().byteLength));'), { module: { limits: { body: 4 * 1024 * 1024 } } });
    assert.equal((await gateway.proxy(body, { method: 'POST', body: 'x'.repeat(3e6) })).text, '3000000');
    const answer100 = (what) => handler(`try { ctx.response().${what}; } catch (e: any) { ctx.response().status(500).end("refused"); }`);
    for (const what of ['send("y".repeat(100))', 'json({ t: "y".repeat(100) })', 'send("é".repeat(60))']) {
        const short = await route(gateway, answer100(what), { module: { limits: { body: 100 } } });
        assert.equal((await gateway.proxy(short)).text, what.startsWith('send("y') ? 'y'.repeat(100) : 'refused', what);
        await gateway.module('beside', 'export const requestModifier = () => undefined;');
        const path = await route(gateway, answer100(what), { module: { limits: { body: 50 } }, route: { modules: ['beside', `bad${count + 1}`] } });
        const refused = await gateway.proxy(path);
        assert.equal(refused.status, 500);
        assert.equal(refused.text, 'refused', what);
    }

    for (const [limits, problem] of [
        [{ cpus: 1 }, /limits\.cpus: unknown field; did you mean limits\.cpu/],
        [{ cpu: -1 }, /limits\.cpu: must not be negative/],
        [{ fetches: 1.5 }, /limits\.fetches: expected an integer/],
        [{ timers: 100000 }, /limits\.timers: must be 0 to 10000/],
        [{ cpu: '1s', cpu_ms: 3 }, /limits\.cpu(_ms)?: is given twice/],
        [3, /limits: expected an object/],
    ]) {
        const refused = await gateway.admin('PUT', '/api/v1/module', { name: 'refused', payloadRaw: 'export {}', limits });
        assert.equal(refused.status, 400, refused.text);
        assert.match(refused.text, problem);
    }
});

test('of several modules on a route each has its own limits', async () => {
    await gateway.module('quick', 'export const requestModifier = (ctx: any) => { if (ctx.query().get("quick")) for (;;) {} };', { limits: { cpu: '30ms' } });
    await gateway.module('heavy', `export const requestModifier = async (ctx: any) => { await null; const end = Date.now() + ${3 * CPU_MS}; while (Date.now() < end); ctx.response().send("heavy"); };`, { limits: { cpu: '900ms' } });
    await gateway.put('route', { name: 'two', paths: ['/two'], methods: ['GET'], modules: ['quick', 'heavy'], service: 'up' });
    assert.equal((await gateway.proxy('/two')).text, 'heavy');
    assert.equal((await gateway.proxy('/two?quick=1')).json.limit, 'cpu');
    await until('the module is named', () => /quick: requestModifier used more than its 30 ms/.test(gateway.log));
});

test('a client whose calls keep hitting limits is blocked until the module is changed', async () => {
    await withGateway({ workers: 1, limits: { ...LIMITS, module_cpu_ms: 20, module_stops_max: 5 } }, async (g) => {
        await setUp(g);
        const path = await route(g, handler('if (ctx.query().get("spin")) for (;;) {} ctx.response().send("ok");'));
        for (let i = 0; i < 5; i++) assert.equal((await g.proxy(`${path}?spin=1`)).json.limit, 'cpu');
        const off = await g.proxy(path);
        assert.equal(off.status, 503);
        assert.match(off.json.error, new RegExp(`^module bad${count} of route default/r${count} is disabled since 20\\d\\d-.*: 5 of its calls exceeded a limit`));
        assert.equal((await g.proxy('/fine')).text, 'fine');
        await g.logged(new RegExp(`warn.*the modules of route default/r${count} are disabled for the client`));
        assert.equal((await scrape(g)).value('dgate_module_blocked_clients', { route: `default/r${count}` }), 1);
        await g.module(`bad${count}`, handler('ctx.response().send("better");'));
        assert.equal((await g.proxy(path)).text, 'better');
    });
});

test('what is switched off is listed, and can be switched on again without a change', async () => {
    await withGateway({ workers: 2, limits: { ...LIMITS, module_cpu_ms: 20, module_stops_max: 2 } }, async (g) => {
        await setUp(g);
        const spin = handler('if (ctx.query().get("spin")) for (;;) {} ctx.response().send("ok");');
        const path = await route(g, spin);
        const name = `r${count}`;
        const one = `/api/v1/switched-off/${name}`;
        await g.put('namespace', { name: 'other' });
        const list = async (query = '') => (await g.admin('GET', `/api/v1/switched-off${query}`)).json;
        const spinUntilOff = () => until('it is switched off', async () => (await g.proxy(`${path}?spin=1`)).json.limit === undefined);

        assert.deepEqual(await list(), { data: [], count: 0, status_code: 200, success: true });
        assert.equal((await scrape(g)).value('dgate_module_blocked_clients', { route: `default/${name}` }), 0);
        const before = Date.now();
        await spinUntilOff();
        const { data, count: listed } = await list();
        assert.equal(listed, 1);
        assert.match(data[0].since, /^20\d\d-\d\d-\d\dT.*Z$/);
        const { since, ...rest } = data[0];
        assert.deepEqual(rest, { namespace: 'default', route: name, module: `bad${count}`, reason: 'stops', count: 2, clients: 1 });
        assert.ok(before <= Date.parse(since) && Date.parse(since) <= Date.now());
        assert.equal((await scrape(g)).value('dgate_module_blocked_clients', { route: `default/${name}` }), 1);
        assert.deepEqual((await list('?namespace=default&limit=5')).data, data);
        assert.deepEqual((await list('?namespace=other')).data, []);
        assert.deepEqual(await list('?offset=1'), { data: [], count: 1, status_code: 200, success: true });
        for (const at of [one, `/api/v1/switched-off/default/${name}`, `${one}?namespace=default`])
            assert.deepEqual((await g.admin('GET', at)).json.data, data[0], at);

        for (const [method, at, status, code] of [
            ['GET', '/api/v1/switched-off/none', 404, 'route_not_disabled'],
            ['DELETE', '/api/v1/switched-off/none', 404, 'route_not_disabled'],
            ['DELETE', `/api/v1/switched-off/other/${name}`, 404, 'route_not_disabled'],
            ['DELETE', '/api/v1/switched-off', 405, 'method_not_allowed'],
            ['PUT', one, 405, 'method_not_allowed'],
            ['GET', '/api/v1/switched-off/a/b/c', 404, 'endpoint_not_found'],
            ['GET', '/api/v1/switched-off/', 404, 'endpoint_not_found'],
            ['GET', '/api/v1/switched-off?limit=x', 400, 'invalid_parameter'],
        ]) {
            const answer = await g.admin(method, at);
            assert.equal(answer.status, status, `${method} ${at}: ${answer.text}`);
            assert.equal(answer.json.code, code, answer.text);
        }
        assert.equal((await g.admin('PUT', one)).headers.allow, 'DELETE, GET, HEAD');
        assert.equal((await g.proxy(path)).status, 503);

        assert.deepEqual((await g.admin('DELETE', one)).json, { data: null, status_code: 200, success: true });
        await until('it is logged', () => new RegExp(`the modules of route default/${name} were enabled by \\S`).test(g.log));
        for (let i = 0; i < 4; i++) assert.equal((await g.proxy(path)).text, 'ok');
        assert.equal((await list()).count, 0);
        assert.equal((await g.admin('DELETE', one)).status, 404);

        await spinUntilOff();
        assert.equal((await list()).count, 1);
        await g.module(`bad${count}`, handler('ctx.response().send("better");'));
        assert.equal((await g.proxy(path)).text, 'better');
        assert.equal((await list()).count, 0);
        assert.equal((await scrape(g)).value('dgate_module_blocked_clients', { route: `default/${name}` }), 0);

        await g.module(`bad${count}`, spin);
        await spinUntilOff();
        assert.equal((await scrape(g)).value('dgate_module_blocked_clients', { route: `default/${name}` }), 1);
        assert.equal((await g.admin('DELETE', `/api/v1/route/${name}`)).status, 200);
        assert.equal((await list()).count, 0);
        assert.equal((await scrape(g)).value('dgate_module_blocked_clients', { route: `default/${name}` }), 0);
    });
});

test('a route whose modules cost workers is switched off on the whole node', async () => {
    const limits = { ...LIMITS, module_cpu_ms: 60000, hang_cpu_ms: 300, module_kills_max: 2 };
    await withGateway({ workers: 2, limits }, async (g) => {
        await setUp(g);
        const path = await route(g, handler('for (;;) {}'));
        for (let i = 0; i < 2; i++) {
            await assert.rejects(g.proxy(path, { timeout: 30000 }));
            await until('both workers serve', async () => {
                const all = await scrape(g);
                return all.value('dgate_worker_up', { worker: '0' }) + all.value('dgate_worker_up', { worker: '1' }) === 2;
            });
        }
        for (let i = 0; i < 6; i++) {
            const off = await g.proxy(path);
            assert.equal(off.status, 503);
            assert.match(off.json.error, new RegExp(`^module bad${count} of route default/r${count} is disabled since .*: 2 workers hung in it`));
        }
        const all = await scrape(g);
        assert.ok(all.value('dgate_module_switched_off', { route: `default/r${count}` }) > 1e9);
        assert.equal(all.value('dgate_worker_kills_total', { worker: '0' }) + all.value('dgate_worker_kills_total', { worker: '1' }), 2);
        await g.put('route', { name: `r${count}`, paths: [path], methods: ['GET'], modules: ['fine'] });
        assert.equal((await g.proxy(path)).text, 'fine');
    });
});
