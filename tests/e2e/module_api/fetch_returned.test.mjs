// A module returns what it has fetched: length, compression and timeouts.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import test, { after, before } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { gunzipSync, gzipSync } from 'node:zlib';
import { Gateway, withGateway } from '../lib/gateway.mjs';

const PLAIN = { small: Buffer.from('hello '.repeat(50)), dense: Buffer.alloc(900000, 'ab'), large: randomBytes(400000) };
const PACKED = Object.fromEntries(Object.entries(PLAIN).map(([name, bytes]) => [name, gzipSync(bytes)]));

const upstream = createServer(async (request, response) => {
    const [, name, ...flags] = request.url.split('/');
    if (name === 'upload') return void request.resume().on('end', () => response.end(request.headers['content-length']));
    const body = (flags.includes('plain') ? PLAIN : PACKED)[name];
    if (flags.includes('slow')) await sleep(700);
    if (!flags.includes('plain')) response.setHeader('Content-Encoding', 'gzip');
    if (!flags.includes('chunked')) response.setHeader('Content-Length', body.length);
    response.writeHead(200, { 'Content-Type': 'text/plain', ETag: '"1"', 'Cache-Control': 'max-age=60' }).write(body.subarray(0, 20));
    if (flags.includes('late')) await sleep(flags.includes('slow') ? 700 : 5);
    if (flags.includes('cut')) response.write(body.subarray(20, -9), () => response.destroy());
    else response.end(body.subarray(20));
});

const source = () => `
    const UPSTREAM = "http://127.0.0.1:${upstream.address().port}";
    const fixed = (r, length) => r.body.pipeThrough(new FixedLengthStream(length));
    const ways = {
        direct: (r) => r,
        copy: (r) => new Response(r.body, r),
        later: (r) => scheduler.wait(30).then(() => r),
        read: async (r) => new Response(await r.arrayBuffer(), r),
        clone: (r) => r.clone(),
        cloneText: async (r) => new Response(new Response("é" + await r.text()).body).clone(),
        cloneBytes: async (r) => new Response(new Response(await r.arrayBuffer()).body).clone(),
        headers: (r) => Response.json([r.headers.get("content-encoding"), r.headers.get("content-length")]),
        fixed: (r) => new Response(fixed(r, 400000)),
        short: (r) => new Response(fixed(r, 400001)),
        upload: (r) => fetch(UPSTREAM + "/upload", { method: "POST", body: fixed(r, 400000) }),
    };
    export default { async fetch(request) {
        const [, , way, ...path] = new URL(request.url).pathname.split("/");
        return ways[way](await fetch(UPSTREAM + "/" + path.join("/"), { method: request.method }));
    } };`;

let gateway;
const route = (name, more) => ({ name, paths: [`/${name}/**`], methods: ['GET', 'HEAD'], modules: ['m'], ...more });
const get = (path, coding = 'gzip') => gateway.proxy(path, { headers: { 'Accept-Encoding': coding } });
const decoded = ({ headers, bytes }) => (headers['content-encoding'] === 'gzip' ? gunzipSync(bytes) : bytes);

before(async () => {
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.module('m', source());
    await gateway.put('route', route('m'));
});
after(async () => {
    await gateway?.remove();
    upstream.close();
});

test('an unread body keeps its length and compression', async () => {
    for (const way of ['direct', 'copy', 'later']) {
        for (const name of Object.keys(PLAIN)) {
            for (const flag of ['', 'late', 'chunked', 'plain']) {
                const path = `/m/${way}/${name}/${flag}`;
                const { headers, bytes } = await get(path);
                assert.ok(bytes.equals((flag === 'plain' ? PLAIN : PACKED)[name]), path);
                if (flag !== 'chunked') assert.equal(Number(headers['content-length']), bytes.length, path);
                if (flag !== 'plain') assert.deepEqual([headers['content-encoding'], headers.vary, headers.etag], ['gzip', 'Accept-Encoding', 'W/"1"']);
            }
        }
    }
    assert.equal((await get('/m/clone/large/plain')).headers['content-length'], '400000');
    assert.equal((await gateway.proxy('/m/direct/large/plain', { method: 'HEAD' })).headers['content-length'], '400000');
});

test('the stream of a body in memory keeps its length in a clone', async () => {
    for (const [way, expected] of [['cloneText', `é${PLAIN.small}`], ['cloneBytes', `${PLAIN.small}`]]) {
        const { headers, text } = await get(`/m/${way}/small/plain`);
        assert.deepEqual([text, Number(headers['content-length'])], [expected, Buffer.byteLength(expected)], way);
    }
});

test('modules, and clients without that coding, get the decoded body', async () => {
    for (const name of Object.keys(PLAIN)) {
        for (const [way, coding] of [['read', 'gzip'], ['clone', 'gzip'], ['direct', 'br'], ['copy', 'gzip;q=0, *']]) {
            const { headers, bytes } = await get(`/m/${way}/${name}`, coding);
            assert.ok(bytes.equals(PLAIN[name]) && headers['content-encoding'] === undefined, `${way} ${name}`);
        }
        assert.deepEqual((await get(`/m/headers/${name}`)).json, [null, null]);
    }
});

test('compress does not compress it again, and an outer program reads it decoded', async () => {
    await gateway.put('route', route('compress', { policies: { compress: {} } }));
    await gateway.module('outer', 'export default { async fetch(q) { const r = await fetch(q); return new Response(await r.arrayBuffer(), r); } };');
    await gateway.put('route', route('outer', { modules: ['outer', 'm'] }));
    for (const name of Object.keys(PLAIN))
        for (const path of [`/compress/direct/${name}`, `/compress/direct/${name}/plain`, `/outer/direct/${name}`]) assert.ok(decoded(await get(path)).equals(PLAIN[name]), path);
});

test('a truncated body never looks complete', async () => {
    for (const path of ['direct/large/cut', 'direct/large/cut/chunked', 'direct/large/cut/plain', 'short/large'])
        await assert.rejects(get(`/m/${path}`), /aborted|ECONNRESET|hang up/, path);
});

test('a FixedLengthStream gives a response or a fetch its length', async () => {
    assert.equal((await get('/m/fixed/large')).headers['content-length'], '400000');
    assert.equal((await get('/m/upload/large')).text, '400000');
});

test("a module's own wall limit extends the timeouts", () =>
    withGateway({ workers: 1, limits: { fetch_connect_timeout_ms: 500, fetch_idle_timeout_ms: 100, module_idle_ms: 100 } }, async (own) => {
        await own.module('m', source(), { limits: { wall: '1m' } });
        await own.put('route', route('m'));
        assert.equal((await own.proxy('/m/direct/small/slow/late')).text, String(PLAIN.small));
    }));
