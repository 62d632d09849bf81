// pipeThrough() with pipeline stages behaves as with the polyfill's streams. ROUNDS=N tries more pipelines.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test, { after, before } from 'node:test';
import { randomOf } from '../../interop/html_rewriter/cases.mjs';
import { Gateway } from '../lib/gateway.mjs';

const ROUNDS = Number(process.env.ROUNDS ?? 200);
const RANDOM = readFileSync(new URL('../lib/random_pipelines.mjs', import.meta.url), 'utf8') + randomOf;

const PROGRAM = `
import { AsyncLocalStorage } from "node:async_hooks";
const store = new AsyncLocalStorage();
const textOf = (text) => new Blob([text]).stream().pipeThrough(new TextDecoderStream());
const through = (stream, transformer) => stream.pipeThrough(new TransformStream(transformer));
const upper = { transform: (text, c) => c.enqueue(text.toUpperCase()) };
const lettersOf = (text) => through(textOf(text), { transform(all, c) { for (const letter of all) c.enqueue(letter); } });
let shared;
const CASES = {
    // The number of promise jobs between the first and the last chunk.
    jobs() {
        let jobs = 0;
        const count = () => ++jobs < 100 && queueMicrotask(count);
        const letters = through(textOf("abcd"), { transform(text, c) { queueMicrotask(count); for (const letter of text) c.enqueue(letter); } });
        return through(letters, { transform: (letter, c) => c.enqueue(letter + jobs) });
    },
    unawaited: () => through(textOf("ab"), { transform: (text, c) => [...text].forEach(async (letter) => c.enqueue(await await await letter)) }),
    unawaitedOrder: () => through(lettersOf("abc"), { transform: (letter, c) => letter === "b" ? queueMicrotask(() => c.enqueue(letter)) : c.enqueue(letter) }),
    // The number of chunks that one read makes it take.
    unawaitedCount() {
        let count = 0;
        const read = through(lettersOf("a".repeat(100)), { transform: (letter, c) => queueMicrotask(() => c.enqueue(++count)) }).getReader().read();
        return through(textOf(""), { flush: (c) => read.then(() => c.enqueue(count)) });
    },
    reusedBuffer() {
        const buffer = new Uint8Array(1);
        return new Response(through(through(lettersOf("abcd"), { transform: (letter, c) => c.enqueue(buffer.fill(letter.charCodeAt(0))) })));
    },
    teedWhileLocked() {
        const source = textOf("ab");
        const piped = through(source);
        try { source.tee(); } catch { return piped; }
    },
    trapped: () => textOf("ab").pipeThrough(new Proxy(new TransformStream(), { get: (pair, key) => key === "readable" ? through(pair.readable, upper) : pair[key] })),
    logged() {
        const source = textOf("ab");
        const piped = store.run({ token: "hunter2" }, through, source, { key: "hunter2" });
        console.log(source, piped, "both streams");
        return piped;
    },
    fields() {
        const [plain, bytes] = [new ReadableStream(), new ReadableStream({ type: "bytes" })];
        const linksOf = (part, stream) => Object.keys(part).filter((key) => part[key] === stream);
        const links = [plain, bytes].flatMap((stream) => [stream._readableStreamController, stream.getReader()].flatMap((part) => linksOf(part, stream)));
        return textOf(JSON.stringify({ fields: Reflect.ownKeys(plain).map(String), links }));
    },
    long: () => Array.from({ length: 300 }).reduce((stream) => through(stream), textOf("ab")),
    overridden: () => textOf("ab").pipeThrough(new (class extends TransformStream { get readable() { return through(super.readable, upper); } })()),
    proxied: () => new Proxy(textOf("ab"), {}).pipeThrough(new Proxy(new TransformStream(upper), {})),
    teed: () => through(textOf("ab").tee()[1], upper),
    sides() {
        const pair = new TransformStream({ flush: (c) => c.enqueue([pair.readable === piped, pair.writable.locked].join()) });
        const piped = textOf("").pipeThrough(pair);
        return piped;
    },
    stores: () => ["1", "2"].reduce((stream, id) => store.run(id, through, stream, { transform: (text, c) => c.enqueue(text + store.getStore()) }), textOf("a")),
    listen(request) {
        const fed = through(new ReadableStream(), { start: (c) => void (shared = c) });
        return through(fed, { transform: async (text, c) => c.enqueue(text + await request.text()) });
    },
    publish() {
        shared.enqueue("for ");
        shared.terminate();
        return textOf("sent");
    },
    spin: () => through(textOf("a"), { transform() { for (;;); } }),
    cycle: () => through(through(new ReadableStream(), { start: (c) => (shared = c).enqueue("a") }), { transform: (text) => shared.enqueue(text) }),
    asyncCycle: () => through(through(new ReadableStream(), { start: (c) => (shared = c).enqueue("a") }), { transform: async (text) => shared.enqueue(text) }),
};
const responseOf = (result) => result instanceof Response ? result : new Response(result.pipeThrough(new TextEncoderStream()));
export default { fetch: (request) => responseOf(CASES[request.url.split("/").pop()](request)) };`;

const gateway = new Gateway({ workers: 1 });
before(async () => {
    await gateway.start();
    for (const [name, source] of [['random', RANDOM], ['cases', PROGRAM]]) {
        await gateway.module(name, source, { moduleType: 'javascript' });
        await gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], modules: [name] });
    }
});
after(() => gateway.remove());

const open = (name, init) => fetch(`${gateway.proxyUrl}/cases/${name}`, init);
const textOf = async (name) => (await open(name)).text();

/**
 * Returns a pipeline's logs. The standard leaves open how far a pipe reads ahead while a cancellation is on its way. The
 * polyfill may then also leave an inner stream locked.
 */
async function logsOf(seed, mode) {
    const { status, json: logs } = await gateway.proxy(`/random/${seed}/${mode}`);
    assert.equal(status, 200, gateway.log.slice(-2000));
    const cancelledAt = Math.min(...Object.values(logs).flat().filter((line) => line.includes(' cancel ')).map(parseFloat));
    const isDefined = (line) => parseFloat(line) < cancelledAt || !/^\d+ (transform|size|pull|locks)/.test(line);
    return Object.keys(logs).sort().flatMap((name) => logs[name].filter(isDefined).map((line) => `${name}: ${line}`));
}

test('random pipelines pull, transform, flush, fail and cancel as with the polyfill', async () => {
    let transforms = 0;
    for (let seed = 0; seed < ROUNDS; seed++) {
        const [fast, general] = await Promise.all([logsOf(seed, 'fast'), logsOf(seed, 'general')]);
        assert.deepEqual([`seed ${seed}`, ...fast], [`seed ${seed}`, ...general]);
        transforms += fast.filter((line) => line.includes(' transform ')).length;
    }
    assert.ok(transforms > ROUNDS);
    assert.doesNotMatch(gateway.log, /unhandled rejection/);
});

test('no promise job runs between the chunks of synchronous transformers', async () => {
    assert.match(await textOf('jobs'), /^a\d+b\d+c(\d+)d\1$/);
});

test('unusual pipelines give all their chunks', async () => {
    for (const [name, text] of Object.entries({ unawaited: 'ab', long: 'ab', overridden: 'AB', proxied: 'AB', teed: 'AB', sides: 'true,true' }))
        assert.equal(await textOf(name), text, name);
});

test('a transformer that does not return its promise keeps order and backpressure', async () => {
    assert.equal(await textOf('unawaitedOrder'), 'abc');
    assert.equal(await textOf('unawaitedCount'), '1');
});

test('a reused buffer, a failed tee() and a Proxy with a trap change no chunk', async () => {
    for (const [name, text] of Object.entries({ reusedBuffer: 'abcd', teedWhileLocked: 'ab', trapped: 'AB' })) assert.equal(await textOf(name), text, name);
});

test('a logged stream shows neither its transformer nor its async context', async () => {
    assert.equal(await textOf('logged'), 'ab');
    await gateway.logged('both streams');
    assert.doesNotMatch(gateway.log, /hunter2/);
});

test('the polyfill has exactly the fields that lazy_stream.ts sets', async () => {
    assert.deepEqual(JSON.parse(await textOf('fields')), {
        fields: ['_state', '_reader', '_storedError', '_disturbed', '_readableStreamController'],
        links: ['_controlledReadableStream', '_ownerReadableStream', '_controlledReadableByteStream', '_ownerReadableStream'],
    });
});

test('a transformer runs in the async context of its pipeThrough()', async () => {
    assert.equal(await textOf('stores'), 'a12');
    const listener = await open('listen', { method: 'POST', body: 'the listener' });
    assert.equal(await textOf('publish'), 'sent');
    assert.equal(await listener.text(), 'for the listener');
});

test('the CPU limit ends an endless pipeline, and others still work', async () => {
    for (const name of ['spin', 'cycle', 'asyncCycle']) {
        assert.match(await textOf(name).catch(() => 'aborted'), /aborted|"error"/, name);
        assert.equal(await textOf('teed'), 'AB');
    }
    await gateway.logged(/CPU/);
});
