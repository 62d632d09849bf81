// members(), patchJson(), request().service, ctx.retry(), watchEvents() and errorFormats.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { assertError, coded } from '../lib/errors.mjs';
import { freePort, Gateway, until } from '../lib/gateway.mjs';

const BODY_MAX = 64 * 1024;
let gateway;
let upstream;
let url;
let respond; // for /custom
const outcomes = new Map();

before(async () => {
    upstream = http.createServer(async (req, res) => {
        const chunks = [];
        for await (const chunk of req) chunks.push(chunk);
        const body = Buffer.concat(chunks).toString();
        if (req.url === '/outcome') outcomes.set(JSON.parse(body).id, JSON.parse(body));
        if (req.url.includes('/custom')) return respond(res);
        res.statusCode = req.url.startsWith('/busy') ? 503 : 200;
        res.end(JSON.stringify({ url: req.url, headers: req.headers, body }));
    }).listen(0, '127.0.0.1');
    await once(upstream, 'listening');
    url = `http://127.0.0.1:${upstream.address().port}`;
    gateway = await new Gateway({ workers: 1, limits: { module_body_max: BODY_MAX } }).start();
    for (const name of ['ok', 'busy']) await gateway.put('service', { name, urls: [`${url}/${name}`] });
    await gateway.put('service', { name: 'down', urls: [`http://127.0.0.1:${await freePort()}`] });
});

after(async () => {
    await gateway.remove();
    upstream.closeAllConnections();
    upstream.close();
});

async function serve(name, source, more = {}) {
    await gateway.module(name, source);
    await gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], modules: [name], ...more });
}
const post = (path, body, headers) => gateway.proxy(path, { method: 'POST', body, headers });

test('members() and patchJson() leave all other bytes alone, and reject what parsers read differently', async () => {
    await serve('json', `export function requestModifier(ctx) {
        try {
            ctx.request().headers.set("X-Seen", JSON.stringify(ctx.request().members(["model", "absent"])));
            ctx.request().patchJson({ model: "b", gone: undefined, added: [1] });
        } catch (error) {
            return Response.json({ name: error.name, message: error.message }, { status: 400 });
        }
    }`, { service: 'ok' });
    const body = '{ "n" : 12345678901234567890, "mod\\u0065l":"a",\n"gone":1, "x":{"model":1.0} }';
    for (const response of [await post('/json/', body), await post('/json/', gzipSync(body), { 'Content-Encoding': 'gzip' })]) {
        assert.equal(response.json.body, '{ "n" : 12345678901234567890, "mod\\u0065l":"b", "x":{"model":1.0},"added":[1] }');
        assert.deepEqual([response.json.headers['x-seen'], response.json.headers['content-encoding']], ['{"model":"a"}', undefined]);
    }
    const rejected = ['', '[{}]', '{"model":"secret","m\\u006fdel":2}', '{"model":1,"Model":2}', '{"model":"secret\\q"}', '{"a":1}{"model":2}'].map((text) => post('/json/', text));
    rejected.push(post('/json/', '{}', { 'Content-Type': 'application/json; charset=utf-7' }), post('/json/', gzipSync(' '.repeat(2 * BODY_MAX) + '{}'), { 'Content-Encoding': 'gzip' }));
    for (const { status, json } of await Promise.all(rejected)) {
        assert.deepEqual([status, json.name], [400, 'SyntaxError']);
        assert.doesNotMatch(json.message, /secret/);
    }
});

const FALLBACK = `export function requestModifier(ctx) {
    const tried = ctx.get("tried") ?? [];
    const request = ctx.request();
    const names = request.query.get("to").split(",");
    request.service = names.at(tried.length % names.length);
    request.query.add("try", tried.length);
    request.headers.add("X-Tried", tried.join() + ">" + ctx.service().name);
    request.patchJson({ n: request.members(["n"]).n + 1 });
    ctx.response().headers.add("X-Service", request.service);
    ctx.set("tried", tried);
}
export function responseModifier(ctx) {
    ctx.get("tried").push(ctx.upstream().statusCode);
    if (ctx.upstream().statusCode === 503) ctx.retry();
}
export function errorHandler(ctx, error) {
    ctx.get("tried")?.push(error.code);
    if (error.code.startsWith("upstream_")) ctx.retry();
}`;

test('a retry starts over from the original request, with another service', async () => {
    await serve('retry', FALLBACK, { policies: { rewrite: { path: '/rewritten' }, headers: { request: { add: { 'X-Once': 'a' } } }, cache: {} } });
    const response = await post('/retry/?to=busy,down,ok', '{"n":1}');
    const { url: path, headers, body } = response.json;
    assert.deepEqual([path, body], ['/ok/rewritten?to=busy,down,ok&try=2', '{"n":2}']);
    assert.deepEqual([headers['x-tried'], headers['x-once'], headers['x-dgate-service'], headers.via], ['503,upstream_connect_failed>ok', 'a', 'ok', '1.1 dgate']);
    assert.equal(response.headers['x-service'], 'ok');

    const stats = (await gateway.admin('GET', '/metrics')).text;
    assert.match(stats, /^dgate_service_\w+\{[^}]*service="busy"[^}]*5xx[^}]*\} 1$/m, 'the discarded response counts for its service');

    const endless = await post('/retry/?to=busy', '{"n":1}');
    assert.deepEqual([endless.status, endless.json.url.split('&')[1]], [503, 'try=8']);
    assertError(await post('/retry/?to=down', '{"n":1}'), coded('upstream_connect_failed'));
});

test('a module can choose only services that its namespace may use, and their limits apply', async () => {
    await serve('choose', FALLBACK, { service: 'down' });
    await gateway.put('namespace', { name: 'other' });
    await gateway.put('service', { name: 'private', namespace: 'other', urls: [url] });
    await gateway.put('service', { name: 'shared', namespace: 'other', urls: [url], sharedWith: ['default'] });
    await gateway.put('service', { name: 'small', urls: [url], maxRequestBody: 4 });
    await gateway.put('service', { name: 'hasty', urls: [url], totalTimeout: '50ms' });
    for (const name of ['nothing', 'other/private', '']) assertError(await post(`/choose/?to=${name}`, '{}'), coded('module_failed'));
    assert.equal((await post('/choose/?to=other/shared', '{}')).headers['x-service'], 'other/shared');
    assertError(await post('/choose/?to=small', '{"n":1}'), coded('body_too_large'));
    respond = () => {};
    assertError(await post('/choose/custom?to=hasty', '{}'), coded('deadline_exceeded'));
});

const watcher = () => `export function responseModifier(ctx) {
    const seen = [];
    ctx.set("seen", seen);
    ctx.upstream().watchEvents({ member: ["usage", "meta"], only: ctx.request().headers.has("x-only") ? ["usage"] : undefined, onEvent(data) {
        seen[seen["length"] + ""] = data; // computed access does not make the stream wait
        if (data.fail) throw new Error("on purpose");
        return data.later ? new Promise((done) => setTimeout(done, 5, data.verdict)) : data.verdict;
    } });
}
export async function requestFinished(ctx, outcome) {
    await fetch("${url}/outcome", { method: "POST", body: { id: ctx.id, seen: ctx.get("seen"), ...outcome } });
}`;

async function watch(chunks, headers = {}, request = {}, path = '/watch/custom') {
    respond = async (res) => {
        res.writeHead(200, { 'Content-Type': 'text/event-stream', ...headers });
        for (const chunk of chunks) await new Promise((done) => res.write(chunk, () => setImmediate(done)));
        res.end();
    };
    const response = await gateway.proxy(path, { headers: request });
    return { response, ...(await until('the outcome', () => outcomes.get(response.headers['x-request-id']))) };
}

test('watchEvents() selects and drops events with any line ends, splits and codings', async () => {
    await serve('watch', watcher(), { service: 'ok' });
    for (const eol of ['\n', '\r\n', '\r']) {
        const events = [
            ': ping\n\n',
            'data: {"usage":null,"text":"é \\"usage\\":{"}\n\n',
            'event: a\ndata: {"usage":\ndata: {"n":1}}\n\n',
            'data: {"usage":{},"verdict":"drop"}\n\n',
            'data: {"meta":{},"later":true,"verdict":"drop"}\n\n',
            'data:{"meta":{},"later":true}\n\n',
            'data: [DONE]\n\n',
        ].map((text) => text.replaceAll('\n', eol));
        const all = Buffer.from(events.join(''));
        const bytesOf = (data) => [...data].map((byte) => Buffer.of(byte));
        const ways = [[[all], { 'Content-Length': all.length }], [bytesOf(all)], [bytesOf(gzipSync(all)), { 'Content-Encoding': 'gzip' }], [[brotliCompressSync(all)], { 'Content-Encoding': 'br' }]];
        for (const way of ways) {
            const { response, seen, events: counts } = await watch(...way);
            // The LF of a dropped event's last CRLF may follow on its own.
            assert.equal(response.text.replace(/(?<=\r\n\r\n)\n+/g, ''), events.filter((e) => !e.includes('drop')).join(''));
            assert.deepEqual(seen, [{ usage: { n: 1 } }, { usage: {}, verdict: 'drop' }, { meta: {}, later: true, verdict: 'drop' }, { meta: {}, later: true }]);
            assert.deepEqual([counts.count, counts.bytes, counts.unseen, counts.firstMs >= 0], [6, all.length, 0, true]);
        }
    }
});

test('events reach the client while the stream is open, also next to a module that may read bodies', async () => {
    await gateway.module('guess', 'export function requestModifier(ctx) { globalThis[ctx.id]; }');
    await gateway.put('route', { name: 'both', paths: ['/both/**'], methods: ['GET'], service: 'ok', modules: ['guess', 'watch'] });
    respond = (res) => res.writeHead(200, { 'Content-Type': 'text/event-stream' }).write('data: {"usage":{}}\n\ndata: {"incomplete');
    const [response] = await once(http.get(`${gateway.proxyUrl}/both/custom`), 'response');
    assert.equal(String((await once(response, 'data'))[0]), 'data: {"usage":{}}\n\n');
    response.destroy();
    const outcome = await until('the outcome', () => outcomes.get(response.headers['x-request-id']));
    assert.deepEqual([outcome.reason, outcome.events.count], ['disconnected', 1]);
});

test('an event past the body limit passes unseen and is counted', async () => {
    const text = `data: {"usage":{},"verdict":"drop","x":"${'x'.repeat(4 * BODY_MAX)}"}\n\ndata: {"usage":{}}`;
    const members = Buffer.concat([gzipSync(text.slice(0, 9)), gzipSync(text.slice(9))]);
    for (const way of [[[text]], [[gzipSync(text)], { 'Content-Encoding': 'gzip' }], [[members], { 'Content-Encoding': 'gzip' }]]) {
        const { response, seen, events } = await watch(...way);
        assert.deepEqual([response.text === text, seen, events.count, events.unseen], [true, [{ usage: {} }], 2, 1]);
    }
});

test('a JSON body is one event, also when another module has it buffered', async () => {
    await gateway.module('reader', 'export async function responseModifier(ctx) { await ctx.upstream().readBody(); }');
    await gateway.put('route', { name: 'buffered', paths: ['/buffered/**'], methods: ['GET'], service: 'ok', modules: ['reader', 'watch'] });
    const text = '{"data":[1,2],"usage":{"n":1},"verdict":"drop"}';
    const headers = { 'Content-Type': 'application/json', 'Content-Length': text.length };
    const only = await watch([text.slice(0, 9), text.slice(9)], headers, { 'X-Only': '1' });
    assert.deepEqual([only.response.text, only.response.headers['content-length'], only.seen], [text, `${text.length}`, [{ usage: { n: 1 } }]]);
    const buffered = await watch([text], headers, {}, '/buffered/custom');
    assert.deepEqual([buffered.response.text, buffered.seen], [text, [JSON.parse(text)]]);
    const other = await watch([text], { 'Content-Type': 'text/plain' });
    assert.deepEqual([other.response.text, other.seen, other.events.unseen], [text, [], 1]);
});

test('a failing onEvent or a truncated coding aborts the response', async () => {
    await assert.rejects(watch(['data: {"usage":{},"fail":true}\n\n']));
    await gateway.logged('on purpose');
    await assert.rejects(watch([gzipSync('data: 1\n\n').subarray(0, 14)], { 'Content-Encoding': 'gzip' }));
});

test("errorFormats shape the gateway's own errors", async () => {
    await serve('problem', `const TYPES = { rate_limited: "slow", "5xx": "ours" };
        export const errorFormats = [
            { pathSuffix: "/b", body: { list: ["{code}", -1] } },
            { body: { type: "{type}", status: "{status}", id: "{requestId}" }, types: TYPES, headers: { "429": { "Content-Type": "application/problem+json" } } },
        ];
        export function requestModifier() {}`, { service: 'down', rateLimit: 1, ratePeriod: '1h' });
    const failed = await gateway.proxy('/problem/a');
    assert.deepEqual(failed.json, { type: 'ours', status: 502, id: failed.headers['x-request-id'] });
    const limited = await gateway.proxy('/problem/a');
    assert.deepEqual([limited.json.type, limited.headers['content-type'], limited.headers['retry-after'] > 0], ['slow', 'application/problem+json', true]);
    assert.deepEqual((await gateway.proxy('/problem/b')).json, { list: ['rate_limited', -1] });
    for (const format of ['{ body: { a: Date.now() } }', '{ body: {}, typo: 1 }', '{ body: {}, headers: { "4xx": { "a b": "c" } } }'])
        await assert.rejects(gateway.module('wrong', `export const errorFormats = [${format}];`), /errorFormats/);
});
