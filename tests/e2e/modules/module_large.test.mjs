// Modules of 4 MiB, on one node and in a cluster; the start-up limit, and the retry of a failed start.
import assert from 'node:assert/strict';
import test from 'node:test';
import { settled, TIMEOUT_MS, withServers } from '../lib/cluster.mjs';
import { until, withGateway } from '../lib/gateway.mjs';

const MIB = 1024 * 1024;
const limits = { compile_timeout_ms: 60000, hang_cpu_ms: 60000, module_cpu_ms: 1000, module_startup_ms: 20000 };
const route = (name) => ({ name, paths: [`/${name}`], methods: ['GET'], modules: [name] });

// A source of exactly that size, which responds with the letter that fills it.
function sourceOf(size, letter) {
    const code = (text) => `const text = "${text}";\nexport default { fetch: () => new Response(text.at(-1)) };\n`;
    return code(letter.repeat(size - code('').length));
}

const mapComment = (size) => `//# sourceMappingURL=data:application/json;base64,${btoa(JSON.stringify({ sources: ['a.ts'], mappings: 'AAAA', padding: ' '.repeat(size) }))}\n`;

test('a module may have 4 MiB apart from its source map, survives a restart, and can be rolled back', () => withGateway({ workers: 1, limits }, async (gateway) => {
    const first = sourceOf(4 * MIB, 'a') + mapComment(MIB);
    assert.equal((await gateway.admin('PUT', '/api/v1/module', { name: 'large', payloadRaw: first }, { timeout: TIMEOUT_MS })).status, 201);
    await gateway.put('route', route('large'));
    assert.equal((await gateway.proxy('/large')).text, 'a');
    const refused = await gateway.admin('PUT', '/api/v1/module', { name: 'large', payloadRaw: sourceOf(4 * MIB + 1, 'b') });
    assert.deepEqual([refused.status, refused.json.errors[0].path], [400, 'payload']);
    const revision = (await gateway.admin('GET', '/changelog')).json.count;
    const put = await gateway.admin('PUT', '/api/v1/module', { name: 'large', payloadRaw: sourceOf(4 * MIB, 'c') }, { timeout: TIMEOUT_MS, headers: { 'Idempotency-Key': 'large' } });
    assert.equal(put.status, 200, put.text.slice(0, 300));
    await gateway.stop();
    delete gateway.exit;
    gateway.log = '';
    await gateway.start();
    assert.equal((await gateway.proxy('/large')).text, 'c');
    const back = await gateway.admin('POST', '/api/v1/rollback', { to: revision }, { timeout: TIMEOUT_MS });
    assert.equal(back.status, 200, back.text.slice(0, 300));
    assert.equal((await gateway.proxy('/large')).text, 'a');
    assert.ok(atob((await gateway.admin('GET', '/api/v1/module/large')).json.data.payload) === first);
}));

test('a cluster replicates a module of 4 MiB, also to a node that joins later', () => withServers(async (servers) => {
    const config = { workers: 1, limits };
    const a = await servers.node('a', undefined, config);
    const b = await servers.node('b', a, config);
    await settled([a, b]);
    const put = await b.admin('PUT', '/api/v1/module', { name: 'large', payloadRaw: sourceOf(4 * MIB, 'a') }, { timeout: TIMEOUT_MS });
    assert.equal(put.status, 201, put.text.slice(0, 300));
    await b.put('route', route('large'));
    for (const node of [a, b, await servers.node('c', a, config)])
        await until('the node serves it', async () => (await node.proxy('/large')).text === 'a', TIMEOUT_MS);
}));

// Math.random() keeps the engine from removing the loop.
const WORK = 'let sum = 0; const work = () => { for (let i = 0; i < 6e7; i++) sum += Math.random(); };';

test('top-level code has its own CPU limit, with and without await', () => withGateway({ workers: 1, limits: { module_cpu_ms: 60, module_startup_ms: 20000, hang_cpu_ms: 60000 } }, async (gateway) => {
    for (const [name, start] of Object.entries({ plain: 'work();', waits: 'work(); await new Promise((done) => setTimeout(done)); work();' })) {
        await gateway.module(name, `${WORK} ${start}
            export function requestHandler(ctx) { while (ctx.query().has("loop")) work(); ctx.response().send("started"); }`);
        await gateway.put('route', route(name));
        assert.equal((await gateway.proxy(`/${name}`)).text, 'started');
        assert.equal((await gateway.proxy(`/${name}?loop`)).json.code, 'module_cpu_limit');
        await until('the limit of a call', () => gateway.log.includes(`${name}: requestHandler used more than its 60 ms`));
    }
}));

test('a failed start is retried after a pause that doubles', () => withGateway({ workers: 1, limits: { module_cpu_ms: 300, module_startup_ms: 400 } }, async (gateway) => {
    await gateway.module('flaky', `import { getCache, setCache } from "dgate/storage";
        const starts = [...(getCache("starts") ?? []), Date.now()];
        setCache("starts", starts);
        while (starts.length === 1) {}
        if (starts.length === 2) throw new Error("not yet");
        export function requestHandler(ctx) { ctx.response().json(starts); }`);
    await gateway.put('route', route('flaky'));
    const codes = new Set();
    const starts = await until('it starts', async () => {
        const { status, json } = await gateway.proxy('/flaky');
        return status === 200 ? json : void codes.add(json.code);
    }, 60000);
    assert.deepEqual([...codes], ['module_cpu_limit', 'module_load_failed']);
    assert.ok(starts[1] - starts[0] >= 1000 && starts[2] - starts[1] >= 2000, String(starts));
    await gateway.logged(/400 ms of CPU time \(limit startup\)/);
}));
