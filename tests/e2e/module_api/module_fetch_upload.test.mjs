// fetch() streams request bodies, directly and through an HTTP proxy, and decodes whoever set Accept-Encoding.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Gateway, until } from '../lib/gateway.mjs';

const MIB = 1024 * 1024;
const sha = (bytes) => createHash('sha256').update(bytes).digest('hex');

const PROGRAM = `let produced = 0, cancelled = 0;
const chunks = (count, size) => new ReadableStream({
    async pull(c) {
        if (count-- === 0) return c.close();
        if (count % 16 === 1) await new Promise((done) => setTimeout(done));
        produced += size;
        c.enqueue(new Uint8Array(size));
    },
    cancel: () => void cancelled++,
});
const BODIES = {
    piped: (request) => request.body.pipeThrough(new TransformStream()),
    whole: () => new Blob(["abc"]).stream(),
    small: () => chunks(3, 10),
    large: () => chunks(40, 100000),
    endless: () => chunks(-1, 65536),
    failing: (request) => request.body.pipeThrough(new TransformStream({ transform(chunk, c) {
        if (chunk.length === 1) throw new RangeError("source");
        c.enqueue(chunk);
    } })),
    copied: async (request) => (await fetch(request.headers.get("x-target") + "/download")).body,
};
export default { async fetch(request) {
    const [, kind, path] = new URL(request.url).pathname.split("/"), url = request.headers.get("x-target") + "/" + path;
    if (kind === "counts") return Response.json({ produced, cancelled });
    try {
        const response = await (kind === "same" ? fetch(new Request(url, request)) : fetch(url, { method: "POST", body: await BODIES[kind](request) }));
        return path === "echo" ? response : new Response(await response.text(), response);
    } catch (error) {
        return new Response(error.name, { status: 502 });
    }
} };`;

let received = 0;
let incomplete = 0;
let held;

// It also serves as the proxy: a proxied request differs only in its absolute target.
const upstream = http.createServer((request, response) => {
    const path = new URL(request.url, 'http://upstream').pathname;
    const hash = createHash('sha256');
    let size = 0;
    if (path === '/hold') return void (held = request);
    if (path === '/echo') return void request.pipe(response);
    if (path === '/download') return void response.end(Buffer.alloc(2 * MIB));
    if (path === '/gzip') return void response.writeHead(200, { 'Content-Encoding': 'gzip' }).end(gzipSync('payload'));
    request.on('error', () => incomplete++).on('data', (chunk) => {
        size += chunk.length;
        received += chunk.length;
        hash.update(chunk);
    });
    request.on('end', () => {
        if (/^\/30\d$/.test(path)) response.writeHead(Number(path.slice(1)), { Location: '/sum' }).end();
        else response.end(JSON.stringify({ size, sha: hash.digest('hex'), length: request.headers['content-length'] ?? null, proxied: request.url !== path }));
    });
});

const gateways = {};
before(async () => {
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    const proxied = { http_proxy: `http://127.0.0.1:${upstream.address().port}`, no_proxy: '', NO_PROXY: '' };
    for (const [name, env] of Object.entries({ direct: {}, proxied })) {
        const gateway = (gateways[name] = await new Gateway({ workers: 1 }, { env }).start());
        await gateway.module('upload', PROGRAM);
        await gateway.put('route', { name: 'upload', paths: ['/**'], methods: ['*'], modules: ['upload'] });
    }
});
after(async () => {
    for (const gateway of Object.values(gateways)) await gateway.remove();
    upstream.closeAllConnections();
    upstream.close();
});

const target = () => ({ 'X-Target': `http://127.0.0.1:${upstream.address().port}` });

for (const way of ['direct', 'proxied']) {
    const post = (path, body) => gateways[way].proxy(path, { method: 'POST', body, headers: target(), timeout: 60000 });
    const counts = async () => (await gateways[way].proxy('/counts')).json;

    // Sends the last part once the upstream has the first. Returns the response's text.
    async function postInTwoParts(path, last) {
        const before = received;
        const client = http.request(gateways[way].proxyUrl + path, { method: 'POST', headers: target(), agent: false });
        client.write('first');
        await until('the first part arrives', () => received === before + 5);
        const [response] = await once(client.end(last), 'response');
        return String(await once(response, 'data'));
    }

    test(`${way}: a body beyond the module's body limit is streamed, with its length if that is known`, async () => {
        const body = randomBytes(20 * MIB);
        const expected = { size: body.length, sha: sha(body), proxied: way === 'proxied' };
        assert.deepEqual((await post('/same/sum', body)).json, { ...expected, length: String(body.length) });
        assert.deepEqual((await post('/piped/sum', body)).json, { ...expected, length: null });
        assert.equal((await post('/whole/sum')).json.length, '3');
        assert.equal((await post('/copied/sum')).json.length, String(2 * MIB));
        assert.equal(sha((await post('/same/echo', body.subarray(0, 3 * MIB))).bytes), sha(body.subarray(0, 3 * MIB)));
    });

    test(`${way}: the upstream gets the first bytes before the client sends the last`, async () => {
        assert.equal(JSON.parse(await postInTwoParts('/same/sum', 'last')).sha, sha('firstlast'));
    });

    test(`${way}: a redirect sends a small body again, and fails if it needs a large one`, async () => {
        assert.equal((await post('/small/307')).json.size, 30);
        assert.equal((await post('/large/303')).json.size, 0);
        assert.equal((await post('/large/307')).text, 'TypeError');
    });

    test(`${way}: a failing source aborts the request instead of ending it`, async () => {
        const before = incomplete;
        assert.equal(await postInTwoParts('/failing/sum', '!'), 'RangeError');
        await until('the upstream notices', () => incomplete === before + 1);
    });

    test(`${way}: an upstream that does not read holds the source back, and its failure cancels the source`, async () => {
        const before = await counts();
        held = undefined;
        const pending = post('/endless/hold');
        await until('the request arrives', () => held);
        let last = -1;
        await until('the source pauses', async () => last === (last = (await counts()).produced), 30000, 200);
        assert.ok(last - before.produced < 64 * MIB, String(last));
        held.socket.destroy();
        assert.equal((await pending).text, 'TypeError');
        assert.equal((await counts()).cancelled, before.cancelled + 1);
    });
}

test("a response is decoded although the client's Accept-Encoding was copied", async () => {
    const response = await gateways.direct.proxy('/same/gzip', { headers: { ...target(), 'Accept-Encoding': 'gzip' } });
    assert.deepEqual([response.text, response.headers['content-encoding']], ['payload', undefined]);
});
