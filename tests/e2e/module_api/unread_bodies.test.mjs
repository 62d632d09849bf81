// A body streams unless code reads it, whatever the module imports.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import { buffer, json } from 'node:stream/consumers';
import test, { after, before } from 'node:test';
import { build } from 'esbuild';
import { Gateway, until } from '../lib/gateway.mjs';

const LARGE = randomBytes(9 << 20);
const SECRET = '{"name":"ada","secret":1}';
const digest = (bytes) => createHash('sha1').update(bytes).digest('hex');
const held = []; // responses that lack their end

async function respond(req, res) {
    const hash = createHash('sha1');
    await new Promise((done) => req.on('data', (chunk) => hash.update(chunk)).on('end', done));
    const how = req.url.split('/').pop();
    if (how === 'upload') return res.end(JSON.stringify(hash.digest('hex')));
    if (how === 'events') return res.writeHead(200, { 'Content-Type': 'text/event-stream' }).write('data: 1\n\n');
    if (how === 'event') return res.writeHead(200, { 'Content-Type': 'text/event-stream' }).write('data: ', () => res.end('1\n\n'));
    if (how === 'download') return res.writeHead(200).end(LARGE);
    if (req.headers.range !== undefined) return res.writeHead(206, { 'Content-Type': 'multipart/byteranges' }).end(SECRET);
    if (req.headers['if-none-match'] !== undefined) return res.writeHead(304).end();
    res.writeHead(200, { 'Content-Type': 'application/json' }).write(SECRET, () => how === 'broken' && res.destroy());
    res.addTrailers({ 'X-Sum': '42' });
    if (how === 'held') held.push(res);
    else if (how !== 'broken') res.end(how === 'large' ? LARGE : '');
}

const upstream = http.createServer(respond);
const grpc = http2.createServer((req, res) => req.pipe(res.writeHead(200, { 'content-type': 'application/grpc' })));
let gateway;

before(async () => {
    await Promise.all([upstream, grpc].map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));
    gateway = await new Gateway({ workers: 1, proxy: { enable_h2c: true } }).start();
    const urls = [`http://127.0.0.1:${upstream.address().port}`];
    await gateway.put('service', { name: 'up', urls });
    await gateway.put('service', { name: 'spooled', urls, buffering: 'requests' });
    await gateway.put('service', { name: 'grpc', urls: [`http://127.0.0.1:${grpc.address().port}`], http2Only: true });
});

after(async () => {
    await gateway?.remove();
    upstream.closeAllConnections();
    upstream.close();
    grpc.close();
});

let count = 0;
async function route(sources, fields = {}, moduleFields = {}) {
    const name = `r${++count}`;
    const modules = [];
    for (const source of [sources].flat()) {
        modules.push(`m${++count}`);
        await gateway.module(modules.at(-1), source, { moduleType: 'javascript', ...moduleFields });
    }
    await gateway.put('route', { name, paths: [`/${name}/*`], methods: ['*'], service: 'up', modules, ...fields });
    return `/${name}`;
}

// Bundles the source with lodash's propertyOf(), which is object[key].
async function withPackage(source, sourcefile) {
    const stdin = { contents: `import propertyOf from "lodash-es/_basePropertyOf.js"; export { propertyOf }; ${source}`, resolveDir: '.', sourcefile };
    const options = { bundle: true, write: false, format: 'esm', minifyWhitespace: true, sourcemap: 'inline', sourcesContent: false };
    return (await build({ stdin, banner: { js: '/* DGate bundle */' }, ...options })).outputFiles[0].text;
}

// An expression for a name that the compiler does not see.
const hidden = (name) => `atob("${btoa(name)}")`;
const modifier = (code) => `export async function responseModifier(ctx) { const u = ctx.upstream(); ${code} }`;
const SET_HEADER = modifier('u.headers.set("X-Seen", "1");');
const REDACT = 'u.writeJson({ name: (await u.readJson()).name });';
const IF_JSON = modifier(`if (u.headers.get("Content-Type") === "application/json") ${REDACT}`);
const PADDING = `export const padding = "${'x'.repeat(600000)}";`;

async function assertResponsesStream(path) {
    const [events] = await once(http.get(`${gateway.proxyUrl}${path}/events`), 'response');
    assert.equal(String(await once(events, 'data')), 'data: 1\n\n');
    events.destroy();
    assert.equal(digest((await gateway.proxy(`${path}/download`)).bytes), digest(LARGE));
}

async function uploadChunked(path) {
    const req = http.request(`${gateway.proxyUrl}${path}/upload`, { method: 'PUT', headers: { 'Transfer-Encoding': 'chunked' } });
    return json((await once(req.end(LARGE), 'response'))[0]);
}

// Returns the status of a rejection that precedes the body.
async function announceUpload(path, type = 'application/json') {
    const headers = { 'Content-Length': LARGE.length, 'Content-Type': type, Expect: '100-continue' };
    const req = http.request(`${gateway.proxyUrl}${path}/upload`, { method: 'PUT', headers }).on('error', () => {});
    const [res] = await Promise.race([once(req, 'response'), once(req, 'continue')]);
    req.destroy();
    return res?.statusCode;
}

test('code that names no reader changes nothing about bodies, ranges or validators', async () => {
    const computed = `export const f = (m, key) => m[key] ?? Reflect.get(m, key); ${SET_HEADER}`;
    for (const source of [computed, await withPackage(SET_HEADER), await withPackage(SET_HEADER + PADDING)]) {
        const path = await route(source);
        assert.equal((await gateway.proxy(`${path}/x`, { headers: { Range: 'bytes=0-1' } })).status, 206);
        assert.equal((await gateway.proxy(`${path}/x`, { headers: { 'If-None-Match': '"a"' } })).status, 304);
        await assertResponsesStream(path);
        assert.equal((await gateway.proxy(`${path}/upload`, { method: 'PUT', body: LARGE })).json, digest(LARGE));
        assert.equal(await uploadChunked(path), digest(LARGE));
    }
});

test('gRPC streams in both directions beside a package', async (t) => {
    const path = await route(await withPackage(SET_HEADER), { service: 'grpc' });
    const session = http2.connect(gateway.proxyUrl);
    t.after(() => session.destroy());
    const call = session.request({ ':method': 'POST', ':path': `${path}/Chat`, 'content-type': 'application/grpc' });
    for (const message of [Buffer.of(0, 0, 0, 0, 1, 7), Buffer.of(0, 0, 0, 0, 1, 8)]) {
        call.write(message);
        assert.deepEqual(await once(call, 'data'), [message]);
    }
});

test('the start of an upload that outgrows the buffer reaches a spool and a stream', async () => {
    const optional = `export const optionsSchema = { $schema: "dgate:options", type: "object", "x-buffers": "request",
        properties: { large: { type: "string", default: "skip", "x-streams-large": ["skip"] } } };`;
    assert.equal(await uploadChunked(await route(optional + SET_HEADER, { service: 'spooled' })), digest(LARGE));
    const relay = await withPackage(`${optional} export const requestHandler = (ctx) =>
        fetch("http://127.0.0.1:${upstream.address().port}/upload", { method: 'PUT', body: propertyOf(ctx.request())(${hidden('body')}), duplex: "half" });`);
    assert.equal(await uploadChunked(await route(relay, { service: undefined })), digest(LARGE));
});

test('a hidden read fails the request, also inside try, and the log names the fix', async () => {
    const read = (message) => `try { await ${message}[${hidden('readJson')}](); } catch {}`;
    for (const [side, source, status] of [['request', `export async function requestModifier(ctx) { ${read('ctx.request()')} }`, 500], ['response', modifier(read('u')), 502]]) {
        assert.equal((await gateway.proxy(`${await route(source)}/x`, { method: 'PUT', body: '1' })).status, status);
        await gateway.logged(`the ${side} body is not buffered: call readBody() or readJson() by name`);
    }
});

test('a named reader and the validate policy require the request body', async () => {
    for (const padding of ['', PADDING]) {
        assert.equal(await announceUpload(await route(await withPackage(`${SET_HEADER} export const f = (m) => propertyOf(m)("readBody"); ${padding}`))), 413);
        assert.equal(await announceUpload(await route(await withPackage(modifier('await ctx.upstream().readBody();') + padding))), undefined);
    }
    const guess = await withPackage(SET_HEADER);
    assert.equal(await announceUpload(await route([guess, 'export function requestModifier(ctx) { ctx.request().readBody(); }'])), 413);
    const validate = { body: { type: 'object' }, otherTypes: ['image/*'] };
    const validated = await route(guess, { policies: { validate } });
    assert.equal(await announceUpload(validated), 413);
    assert.equal(await announceUpload(validated, 'image/png'), undefined);
    assert.equal(await announceUpload(await route(guess, { policies: { validate: { ...validate, mode: 'report' } } })), undefined);
});

test('only the responses that are read are buffered, and no range or condition passes a redaction', async () => {
    const path = await route(IF_JSON);
    await assertResponsesStream(path);
    for (const headers of [{}, { Range: 'bytes=0-1,2-' }, { 'If-None-Match': '"a"' }])
        assert.equal((await gateway.proxy(`${path}/x`, { headers })).text, '{"name":"ada"}');
});

test('a response is buffered at the read, wherever that is', async () => {
    const ifJson = (code, prefix = '') => `export ${prefix} function responseModifier(ctx) {
        const u = ctx.upstream(); if (u.headers.get("Content-Type") === "application/json") { ${code} } }`;
    const helper = `async function redact(u) { ${REDACT} }`;
    const later = '.then((v) => v)'.repeat(20);
    for (const sources of [
        helper + ifJson('await redact(u);', 'async'),
        helper + ifJson('return redact(u);'),
        `export const redact = async (u) => { ${REDACT} }; ${ifJson('await redact(u);', 'async')} export function errorHandler() {}`,
        ifJson('return u.readJson().then(({ name }) => u.writeJson({ name }));'),
        ifJson(`u.readJson()${later}.then(({ name }) => u.setBody(new Blob([JSON.stringify({ name })]).stream()));`),
        ifJson('const v = await u.readJson(); for (const key of ["secret", "body"]) delete v[key]; u.writeJson(v);', 'async'),
        `import { readWriteBody } from "dgate/util"; ${ifJson('return readWriteBody(u, (text) => text.replace(/,.*1/, ""));')}`,
        ['export default { fetch: (request) => fetch(request) };', IF_JSON],
        [IF_JSON, `export default { async fetch(request) {
            const response = await fetch(request);
            if (request.url.endsWith("/x")) await response.clone().json();
            return response;
        } };`],
    ]) {
        const path = await route(sources);
        for (const headers of [{}, { Range: 'bytes=0-1,2-' }, { 'If-None-Match': '"a"' }])
            assert.equal((await gateway.proxy(`${path}/x`, { headers })).text, '{"name":"ada"}', String(sources));
        await assertResponsesStream(path);
    }
    assert.equal((await gateway.proxy(`${await route(ifJson(`u.readJson()${later}.then(() => ctx.reject(403, "no", "no"));`))}/x`)).status, 403);
});

test('a read that is not awaited finishes before other waits', async () => {
    const read = 'u.readJson().then((v) => (name = v.name))';
    const waiting = (start) => modifier(`let name, kept; ${start} for (let i = 0; i < 9; i++) await null; u.writeBody(name);`);
    for (const start of [
        `${read};`, `const unused = ${read};`, `kept = ${read};`, `u && ${read};`, `await Promise.race([${read}, null]);`,
        'const load = async () => ({ name } = await u.readJson()); load();',
    ])
        assert.equal((await gateway.proxy(`${await route(waiting(start))}/x`)).text, 'ada', start);
    await gateway.module('loader', 'export const load = (u) => u.readJson();');
    await gateway.module('user', `import { load } from "loader"; ${waiting('load(u).then((v) => (name = v.name));')}`);
    assert.equal((await gateway.proxy(`${await route([], { modules: ['loader', 'user'] })}/x`)).text, 'ada');
});

test('a first read works after the modifiers have ended', async (t) => {
    const failing = modifier('ctx.set("upstream", u); throw new Error("planned");');
    const handler = `export const errorHandler = async (ctx) =>
        new Response(await ctx.get("upstream").readBody(), { headers: { "Content-Type": "application/grpc" } });`;
    for (const sources of [failing + handler, [failing, handler]]) {
        const path = await route(sources);
        assert.deepEqual([(await gateway.proxy(`${path}/x`)).text, (await gateway.proxy(`${path}/event`)).text], [SECRET, 'data: 1\n\n']);
    }
    const session = http2.connect(gateway.proxyUrl);
    t.after(() => session.destroy());
    const path = await route(failing + handler, { service: 'grpc' });
    const message = Buffer.of(0, 0, 0, 0, 1, 7);
    assert.deepEqual(await buffer(session.request({ ':method': 'POST', ':path': `${path}/Get`, 'content-type': 'application/grpc' }).end(message)), message);
});

test('beside a reader, `body` is a copy in one chunk, also of an event stream', async () => {
    const redact = 'u.body.pipeThrough(new TransformStream({ transform: (chunk, c) => c.enqueue(chunk.slice(6)) }))';
    for (const [code, expected] of [['await new Response(u.body).text();', 'data: 1\n\n'], [`u.setBody(${redact});`, '1\n\n'], [`return new Response(${redact});`, '1\n\n']])
        assert.equal((await gateway.proxy(`${await route([IF_JSON, modifier(code)])}/event`)).text, expected, code);
});

test('a read that may be late, or x-buffers, buffers every response', async () => {
    const late = modifier('setTimeout(async () => await u.readBody(), 1000);');
    const declared = `export const optionsSchema = { $schema: "dgate:options", type: "object", "x-buffers": "response", properties: {} }; ${IF_JSON}`;
    for (const sources of [late, declared])
        assert.equal((await gateway.proxy(`${await route(sources)}/download`)).status, 502);
});

test('a module cannot pass on a body that it failed to read', async () => {
    const careless = modifier(`try { ${REDACT} } catch {}`);
    const plain = await route(careless);
    const handled = await route(`${careless} export const errorHandler = (ctx, error) => new Response(error.code);`);
    for (const [how, code] of [['large', 'upstream_response_too_large'], ['broken', 'upstream_closed']]) {
        assert.equal((await gateway.proxy(`${plain}/${how}`)).status, 502);
        assert.equal((await gateway.proxy(`${handled}/${how}`)).text, code);
    }
    const retried = await route(`${careless} export function errorHandler(ctx) { ctx.set("again", true); ctx.retry(); }
        export function requestModifier(ctx) { if (ctx.get("again")) ctx.request().path = "/x"; }`);
    assert.equal((await gateway.proxy(`${retried}/broken`)).text, '{"name":"ada"}');
});

test('reads work in any order, awaited or not', async () => {
    const reading = (code) => modifier(`if (!u) await u.readBody(); ${code}`);
    for (const [code, expected] of [
        ['u.readJson().then((v) => u.writeBody(v.name));', 'ada'],
        ['(async () => { for (let i = 0; i < 20; i++) await null; u.writeBody((await u.readJson()).name); })();', 'ada'],
        ['const [a, b] = await Promise.all([u.readJson(), u.readJson()]); u.writeBody(a.name + b.name);', 'adaada'],
        ['const old = u.readJson(); u.writeJson("new"); u.writeBody((await old).name + await u.readJson());', 'adanew'],
        ['u.readBody(); return new Response("own");', 'own'],
        ['const s = u.body; await u.readBody(); u.setBody(s.pipeThrough(new TransformStream()));', SECRET],
        ['u.readBody(); u.setBody(u.body.pipeThrough(new TransformStream()));', SECRET],
        ['const v = await new Response(u.body).json(); u.writeBody(v.name + (await u.readJson()).name);', 'adaada'],
        ['await new Response(u.body).json();', SECRET],
        ['u.writeBody(u.trailer.get("X-Sum"));', '42'],
    ])
        assert.equal((await gateway.proxy(`${await route(reading(code))}/x`)).text, expected, code);
    const chain = await route([modifier('u.writeJson([await u.readJson()]);'), modifier('u.readJson().then((v) => u.writeJson(v.name));')]);
    assert.deepEqual((await gateway.proxy(`${chain}/x`)).json, ['ada']);
    assert.equal((await gateway.proxy(`${await route(modifier('u.readBody(); throw new Error("planned");'))}/events`)).status, 502);
});

test('a package that is written for DGate keeps its buffered response', async () => {
    const source = await withPackage(modifier('if (!u) await u.readBody(); u.writeBody(u.trailer.get("X-Sum"));'), 'node_modules/plugin/index.js');
    assert.equal((await gateway.proxy(`${await route(source)}/x`)).text, '42');
});

test("the route's timeout bounds a read, and the wall limit does not", async () => {
    const source = `${IF_JSON} export const errorHandler = (ctx, error) => new Response(error.code);`;
    const path = await route(source, { totalTimeout: '500ms' }, { limits: { wall: '100ms' } });
    assert.equal((await gateway.proxy(`${path}/held`)).text, 'deadline_exceeded');
});

test('a disconnect ends the read and the upstream request', async () => {
    const path = await route(modifier('try { console.warn("read begins"); await u.readBody(); } catch (error) { console.warn(`read ends: ${error.name}`); }'));
    const req = http.get(`${gateway.proxyUrl}${path}/held`).on('error', () => {});
    await gateway.logged('read begins');
    req.socket.resetAndDestroy();
    await gateway.logged('read ends: AbortError');
    await until('the upstream requests are closed', () => held.every((res) => res.destroyed));
});
