// Namespaces share a worker's memory: context eviction, and the release of a leaking context.
import assert from 'node:assert/strict';
import test from 'node:test';
import { SANITIZED, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { addNamespace, getIn, metric } from '../lib/namespaces.mjs';

// Counts its requests. ?keep=N retains N MiB; ?wait=URL fetches first; ?forever grows within one request.
const COUNTER = `
    let count = 0;
    const kept = [];
    const keep = (mib) => { for (let i = 0; i < mib; i++) kept.push(new Uint8Array(2 ** 20).fill(1)); };
    export const requestHandler = async (ctx) => {
        const query = ctx.query();
        if (query.get("wait")) await fetch(query.get("wait"));
        keep(Number(query.get("keep") || 0));
        while (query.get("forever")) keep(1), await new Promise((resolve) => setTimeout(resolve, 5));
        ctx.response().json(++count);
    };`;

const count = async (gateway, namespace, query = '') => (await getIn(gateway, namespace, `/?${query}`)).json;
const resets = (gateway, reason) => metric(gateway, `dgate_module_context_resets_total{reason="${reason}"}`);

function withCounters(namespaces, limits, fn) {
    return withGateway({ workers: 1, limits: { module_cpu_ms: 1000, ...limits } }, async (gateway) => {
        await addNamespace(gateway, namespaces, COUNTER);
        await fn(gateway);
    });
}

/** Runs fn with a URL whose response waits for release(), and a promise for its first request. */
function withGate(fn) {
    let arrive, release;
    const arrived = new Promise((resolve) => (arrive = resolve));
    const released = new Promise((resolve) => (release = resolve));
    return withUpstream((req, res) => void (arrive(), released.then(() => res.end())), (url) => fn({ url, arrived, release }).finally(release));
}

test('the least recently used idle context is evicted', () => withCounters(['a', 'b', 'c'], { module_contexts: 2 }, async (gateway) => {
    const counts = [];
    for (const namespace of ['a', 'b', 'a', 'c', 'a', 'c', 'b', 'c', 'a']) counts.push(await count(gateway, namespace));
    assert.deepEqual(counts, [1, 1, 2, 1, 3, 2, 1, 3, 1]);
    await until('the evictions are counted', async () => (await resets(gateway, 'evicted')) === 3);
    await gateway.logged('limits.module_contexts');
}));

test('a context with a request is not evicted', () => withGate((gate) => withCounters(['a', 'b', 'c'], { module_contexts: 2 }, async (gateway) => {
    const waiting = count(gateway, 'a', `wait=${gate.url}`);
    await gate.arrived;
    assert.deepEqual([await count(gateway, 'b'), await count(gateway, 'c'), await count(gateway, 'b')], [1, 1, 1]);
    gate.release();
    assert.deepEqual([await waiting, await count(gateway, 'a')], [1, 2]);
})));

test('contexts do not count against the heap limit', () => {
    const all = Array.from({ length: 60 }, (_, i) => `n${i}`);
    return withCounters(all, { module_heap_mb: 32 }, async (gateway) => {
        for (const round of [1, 2, 3]) for (const namespace of all) assert.equal(await count(gateway, namespace), round, namespace);
    });
});

test('a leak resets only the namespace that leaks', () => withCounters(['a', 'leaky', 'z'], { module_heap_mb: 64 }, async (gateway) => {
    let rounds = 0;
    await until('the leaking context was released twice', async () => {
        assert.equal((await getIn(gateway, 'leaky', '/?keep=2')).status, 200);
        rounds++;
        assert.deepEqual([await count(gateway, 'a'), await count(gateway, 'z')], [rounds, rounds], 'lost state');
        return gateway.log.split('those of namespace leaky').length > 2;
    }, 60000, 1);
    await until('the releases are counted', async () => (await resets(gateway, 'released')) >= 2);
    assert.deepEqual([await count(gateway, 'a'), await resets(gateway, 'recycled')], [rounds + 1, 0]);
}));

test('a request that keeps growing fails, and a waiting one of another namespace does not', () =>
    withGate((gate) => withCounters(['a', 'leaky'], { module_heap_mb: 32 }, async (gateway) => {
        await count(gateway, 'a');
        const waiting = count(gateway, 'a', `wait=${gate.url}`);
        await gate.arrived;
        assert.equal((await count(gateway, 'leaky', 'forever=1')).code, 'module_memory_limit');
        gate.release();
        assert.deepEqual([await waiting, await count(gateway, 'a'), await count(gateway, 'leaky')], [2, 3, 1]);
    })));

test('requests of a released context may finish', () => withGate((gate) => withCounters(['a', 'leaky'], { module_heap_mb: 32 }, async (gateway) => {
    await count(gateway, 'a');
    const waiting = getIn(gateway, 'leaky', `/?wait=${gate.url}`);
    await gate.arrived;
    await count(gateway, 'leaky', 'keep=40');
    await gateway.logged('those of namespace leaky');
    assert.equal(await count(gateway, 'leaky'), 1);
    gate.release();
    assert.equal((await waiting).json, 2);
})));

// ASan's quarantine of freed memory is as large as this limit, so the worker may not get below it by resets.
test('namespaces that exceed the limit together are reset one by one, the largest first', { skip: SANITIZED && 'ASan replaces the allocator' }, () => {
    const all = Array.from({ length: 24 }, (_, i) => `n${i}`);
    return withCounters(['small', ...all], { module_heap_mb: 32 }, async (gateway) => {
        let rounds = 0;
        await until('as many contexts are released as there are', async () => {
            for (const namespace of all) await count(gateway, namespace, 'keep=1');
            assert.equal(await count(gateway, 'small'), ++rounds);
            return (await resets(gateway, 'released')) >= all.length;
        }, 60000, 100);
        assert.equal(await resets(gateway, 'recycled'), 0);
    });
});

// The spin stands for a pause of the garbage collector, which a test cannot place.
test("beside another namespace's large heap, a run may exceed its CPU limit by a quarter", () => withCounters(['large'], { module_heap_mb: 1024, module_cpu_burst_ms: 0, hang_cpu_ms: 60000 }, async (gateway) => {
    await addNamespace(gateway, 'small', `export function requestHandler(ctx) {
        for (const end = Date.now() + Number(ctx.query().get("ms")); Date.now() < end; );
        ctx.response().json("done");
    }`);
    for (let i = 0; i < 4; i++) await count(gateway, 'large', 'keep=40');
    assert.equal(await count(gateway, 'small', 'ms=0'), 'done');
    assert.equal(await count(gateway, 'small', 'ms=1100'), 'done');
    assert.equal((await getIn(gateway, 'small', '/?ms=1e9', { timeout: 60000 })).json.code, 'module_cpu_limit');
}));
