// The heap limit: the namespace that retains the memory pays for it, and no other.
import assert from 'node:assert/strict';
import test from 'node:test';
import { SANITIZED, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { addNamespace, getIn } from '../lib/namespaces.mjs';

const MIB = 2 ** 20;
const OPTIONS = { skip: SANITIZED && 'ASan replaces the allocator' };

// Each adds about a megabyte to what the module retains.
const LEAKS = {
    objects: 'for (let i = 0; i < 6000; i++) kept.push({ id: i, name: "user" + i, roles: ["r" + i] })',
    global: '(globalThis.kept ??= []).push(new Array(2 ** 17).fill(0.5))',
    strings: 'kept.push(new TextDecoder().decode(new Uint8Array(2 ** 20).fill(97)))',
    buffers: 'kept.push(new Uint8Array(new ArrayBuffer(2 ** 20)).fill(1).buffer)',
    bodies: 'kept.push(await request.arrayBuffer())',
    weakmap: 'const key = {}; kept.push(key); weak.set(key, new Array(2 ** 17).fill(0.5))',
    compressors: 'for (let i = 0; i < 60; i++) kept.push(new CompressionStream("gzip"))',
    intl: 'for (let i = 0; i < 30; i++) kept.push(new Intl.DateTimeFormat("en", { dateStyle: "full" }))',
};
const leaker = (leak) => `const kept = [], weak = new WeakMap();
    export default { async fetch(request) { ${leak}; return new Response("ok"); } };`;

// Allocates more than any leaker, in objects and in buffers, and keeps the last few results.
const CHURN = `const recent = []; let count = 0;
    export default { async fetch(request) {
        const { searchParams } = new URL(request.url);
        if (searchParams.has("wait")) await fetch(searchParams.get("wait"));
        recent[count % 3] = [await request.arrayBuffer(), new Uint8Array(new ArrayBuffer(2 ** 20)).fill(1), Array.from({ length: 8000 }, (_, i) => ({ i }))];
        return Response.json(++count);
    } };`;
const COUNTER = 'let count = 0; export default { fetch: () => Response.json(++count) };';

const BODY = Buffer.alloc(MIB);
const post = (gateway, namespace, body) => getIn(gateway, namespace, '/', { method: 'POST', body });
const released = (gateway) => [...gateway.log.matchAll(/reloading those of namespace (\S+), which retain about (\d+) MiB/g)];
const withHeap = (mib, limits, fn) => withGateway({ workers: 1, limits: { module_heap_mb: mib, ...limits } }, fn);

test('a leak of any kind resets its own namespace, and fails no request of a busier one', OPTIONS, () => withHeap(48, {}, async (gateway) => {
    let arrive;
    await withUpstream((req, res) => arrive(res), async (url) => {
        await addNamespace(gateway, 'busy', CHURN);
        let count = 0;
        for (const [name, leak] of Object.entries(LEAKS)) {
            await addNamespace(gateway, name, leaker(leak));
            const arrived = new Promise((resolve) => (arrive = resolve));
            const waiting = getIn(gateway, 'busy', `/?wait=${url}`, { timeout: 120000 });
            const gate = await arrived;
            const before = released(gateway).length;
            await until(`the leak of ${name} is found`, async () => {
                await Promise.all([1, 2, 3].map(() => post(gateway, name, name === 'bodies' ? BODY : '')));
                assert.equal((await post(gateway, 'busy', BODY)).json, ++count, `beside ${name}`);
                return released(gateway).length > before;
            }, 60000, 1);
            const [, namespace, mib] = released(gateway)[before];
            assert.equal(namespace, name);
            assert.ok(mib > 16, `${name} retains ${mib} MiB`);
            gate.end();
            assert.equal((await waiting).json, ++count);
            await addNamespace(gateway, name, COUNTER);
        }
        assert.deepEqual(released(gateway).map((match) => match[1]), Object.keys(LEAKS));
        assert.doesNotMatch(gateway.log, /cannot measure|new JavaScript engine/);
    });
}));

test('the namespace that holds the most pays, even if another one crosses the limit', OPTIONS, () => withHeap(64, {}, async (gateway) => {
    // More namespaces than a census measures alone.
    const crowd = Array.from({ length: 36 }, (_, i) => `n${i}`);
    await addNamespace(gateway, crowd, COUNTER);
    await addNamespace(gateway, ['holder', 'grower'], leaker(LEAKS.weakmap));
    for (const namespace of crowd) await getIn(gateway, namespace);
    for (let i = 0; i < 56; i++) await getIn(gateway, 'holder');
    await until('a namespace is reset', async () => {
        assert.equal((await getIn(gateway, 'grower')).status, 200);
        return released(gateway).length > 0;
    }, 60000, 100);
    assert.deepEqual(released(gateway).map((match) => match[1]), ['holder']);
    for (const namespace of crowd) assert.equal((await getIn(gateway, namespace)).json, 2);

    const findings = async (query) => (await gateway.admin('GET', `/api/v1/attention${query}`)).text.match(/"module_heap_exceeded"/g)?.length;
    assert.deepEqual([await findings('?namespace=holder'), await findings('?namespace=grower')], [1, undefined]);
}));

test('leaks are found in the first and the last of several shards', OPTIONS, () => withHeap(32, {}, async (gateway) => {
    const crowd = Array.from({ length: 110 }, (_, i) => `n${i}`);
    await addNamespace(gateway, crowd, COUNTER);
    await addNamespace(gateway, ['first', 'last'], leaker(LEAKS.weakmap));
    await addNamespace(gateway, 'loop', 'export default { fetch() { for (;;); } };');
    for (const namespace of ['first', ...crowd, 'last']) await getIn(gateway, namespace);
    assert.equal((await getIn(gateway, 'loop')).status, 503);
    for (const namespace of ['last', 'first']) {
        await until(`${namespace} is reset`, async () => {
            await getIn(gateway, namespace);
            return released(gateway).some((match) => match[1] === namespace);
        }, 60000, 1);
    }
    assert.deepEqual(released(gateway).map((match) => match[1]), ['last', 'first']);
    for (const namespace of crowd) assert.equal((await getIn(gateway, namespace)).json, 2);
}));

test('a module on many routes resets no other namespace', OPTIONS, () => withHeap(32, {}, async (gateway) => {
    await addNamespace(gateway, 'a', COUNTER);
    await addNamespace(gateway, 'many', 'const table = new Uint8Array(4 << 20).fill(1); export default { fetch: () => Response.json(table[0]) };');
    const routes = Array.from({ length: 24 }, (_, i) => ({ namespace: 'many', name: `r${i}`, paths: [`/r${i}`], methods: ['GET'], modules: ['m'] }));
    assert.equal((await gateway.admin('POST', '/api/v1/apply', { routes })).status, 200);
    let count = 0;
    await until('it was reset five times', async () => {
        await getIn(gateway, 'many', routes[count % routes.length].paths[0]);
        assert.equal((await getIn(gateway, 'a')).json, ++count);
        return released(gateway).length >= 5;
    }, 60000, 1);
    assert.deepEqual(new Set(released(gateway).map((match) => match[1])), new Set(['many']));
}));

test('a long call that only makes garbage continues while the heap is above its limit', OPTIONS, () => withHeap(32, { module_cpu_ms: 1000 }, async (gateway) => {
    await addNamespace(gateway, 'long', `export default { fetch() {
        for (const end = Date.now() + 500; Date.now() < end; ) JSON.stringify(Array.from({ length: 1000 }, (_, i) => ({ i })));
        return new Response("done");
    } };`);
    await addNamespace(gateway, 'leaky', leaker('kept.push(new Uint8Array(60 * 2 ** 20).fill(1))'));
    assert.equal((await getIn(gateway, 'long')).text, 'done');
    await getIn(gateway, 'leaky');
    assert.equal((await getIn(gateway, 'long')).text, 'done');
    await gateway.logged('those of namespace leaky');
}));

test('a waiting call survives while a neighbor outgrows the release of its old engine', OPTIONS, () => withHeap(64, { module_stops_max: 0 }, async (gateway) => {
    let arrive;
    const arrived = new Promise((resolve) => (arrive = resolve));
    await withUpstream((req, res) => arrive(res), async (url) => {
        await addNamespace(gateway, 'patient', CHURN);
        await addNamespace(gateway, 'greedy', `export default { async fetch(request) {
            const kept = [], isFirst = request.url.endsWith("?first");
            for (;;) {
                for (let i = 0; i < 20; i++) kept.push(isFirst ? Array.from({ length: 1000 }, (_, n) => "n" + n) : new Uint8Array(1e6).fill(1));
                await new Promise((done) => setTimeout(done, 0));
            }
        } };`);
        const stopped = async (path) => assert.equal((await getIn(gateway, 'greedy', path, { timeout: 60000 })).json.code, 'module_memory_limit');
        await stopped('/?first');
        const waiting = getIn(gateway, 'patient', `/?wait=${url}`, { timeout: 120000 });
        const gate = await arrived;
        await Promise.all([stopped('/'), stopped('/'), stopped('/')]);
        gate.end();
        assert.equal((await waiting).json, 1);
    });
}));
