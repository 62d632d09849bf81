// What counts as the JavaScript heap, and that unused memory returns to the system.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import net from 'node:net';
import test from 'node:test';
import { SANITIZED, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { addNamespace, getIn, metric } from '../lib/namespaces.mjs';

const MIB = 2 ** 20;
const OPTIONS = { skip: SANITIZED && 'ASan replaces the allocator' };
const COUNTER = 'let count = 0; export default { fetch: () => Response.json(++count) };';
const READER = 'export const requestHandler = (ctx) => ctx.response().json(ctx.request().readBody().byteLength);';

const heapMib = async (gateway) => (await metric(gateway, 'dgate_module_heap_bytes{worker="0"}')) / MIB;
function workerMib(gateway, kind) {
    const status = readFileSync(`/proc/${gateway.children('worker')[0].pid}/status`, 'utf8');
    return Number(status.match(new RegExp(`^${kind}:\\s+(\\d+) kB`, 'm'))[1]) / 1024;
}

/** Sends all of a body but its last byte, which makes the worker buffer it. */
function startUpload(gateway, namespace, size) {
    const socket = net.connect(gateway.proxyPort, '127.0.0.1').on('error', () => {});
    socket.write(`POST / HTTP/1.1\r\nHost: ${namespace}.test\r\nContent-Length: ${size + 1}\r\n\r\n`);
    socket.write(Buffer.alloc(size, 1));
    return socket;
}

test('cached responses and buffered bodies do not count', OPTIONS, () => withUpstream((req, res) => res.end(Buffer.alloc(MIB / 2)), (url) =>
    withGateway({ workers: 1, limits: { module_heap_mb: 16 } }, async (gateway) => {
        await addNamespace(gateway, 'a', COUNTER);
        await addNamespace(gateway, 'uploads', READER);
        await gateway.put('service', { name: 'images', urls: [url] });
        await gateway.put('route', { name: 'images', paths: ['/**'], methods: ['GET'], service: 'images', policies: { cache: { ttl: '1h' } } });
        await gateway.put('domain', { name: 'images', patterns: ['images.test'] });
        let count = 0;
        const keepsState = async () => assert.equal((await getIn(gateway, 'a')).json, ++count);
        await keepsState();
        for (let i = 0; i < 100; i++) await getIn(gateway, 'images', `/${i}`);
        const uploads = Array.from({ length: 8 }, () => startUpload(gateway, 'uploads', 6 * MIB));
        await until('both are in the worker', () => workerMib(gateway, 'RssShmem') > 32 && workerMib(gateway, 'RssAnon') > 48);
        const before = await heapMib(gateway);
        await addNamespace(gateway, 'b', 'const kept = new Uint8Array(4 << 20).fill(1); export default { fetch: () => Response.json(kept[0]) };');
        await getIn(gateway, 'b');
        await until('the heap is measured again', async () => (await keepsState(), (await heapMib(gateway)) > before + 2));
        assert.ok((await heapMib(gateway)) < 16);
        assert.doesNotMatch(gateway.log, /module_heap_mb/);
        for (const socket of uploads) socket.destroy();
    })));

test('an idle worker returns what a module no longer references', OPTIONS, () => withGateway({ workers: 1 }, async (gateway) => {
    await addNamespace(gateway, 'a', `let kept = []; export default { fetch(request) {
        if (request.method === "DELETE") kept = [];
        else for (let i = 0; i < 20000; i++) kept.push({ id: i, name: "user" + i, roles: ["r" + i] });
        return new Response("ok");
    } };`);
    await until('the heap is large', async () => (await getIn(gateway, 'a'), workerMib(gateway, 'RssAnon') > 80), 30000, 1);
    await getIn(gateway, 'a', '/', { method: 'DELETE' });
    await until('the memory has returned', () => workerMib(gateway, 'RssAnon') < 30, 60000);
}));

test('an evicted context is freed, with its globals', OPTIONS, () => withGateway({ workers: 1, limits: { module_contexts: 1 } }, async (gateway) => {
    await addNamespace(gateway, ['a', 'b'], 'globalThis.table = new Uint8Array(8 << 20).fill(1); export default { fetch: () => Response.json(table[0]) };');
    for (let i = 0; i < 10; i++) assert.equal((await getIn(gateway, 'ab'[i % 2])).json, 1);
    await until('the memory has returned', () => workerMib(gateway, 'RssAnon') < 40, 60000);
}));

test('a worker returns the buffers of a burst of requests', OPTIONS, () => withGateway({ workers: 1 }, async (gateway) => {
    await addNamespace(gateway, 'uploads', READER);
    await getIn(gateway, 'uploads');
    const before = workerMib(gateway, 'RssAnon');
    const uploads = Array.from({ length: 200 }, () => startUpload(gateway, 'uploads', MIB / 4));
    await until('they are buffered', () => workerMib(gateway, 'RssAnon') > before + 40);
    const last = startUpload(gateway, 'uploads', MIB / 2); // its buffer is above the others
    await until('all are in flight', async () => (await metric(gateway, 'dgate_requests_active{worker="0"}')) === 201);
    for (const socket of uploads) socket.destroy();
    await until('the memory has returned', () => workerMib(gateway, 'RssAnon') < before + 15, 60000);
    last.destroy();
}));
