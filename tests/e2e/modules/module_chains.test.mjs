// Each module of a chain sees exactly what the one before it produced: all pairs of handler forms, with each kind of body.
import assert from 'node:assert/strict';
import http from 'node:http';
import test, { after, before } from 'node:test';
import zlib from 'node:zlib';
import { readAll } from '../lib/body_ways.mjs';
import { Gateway } from '../lib/gateway.mjs';
import { REQUEST_FORMS, RESPONSE_FORMS } from '../lib/handler_forms.mjs';

const TEXT = 'some text';
const GZIP = zlib.gzipSync(TEXT);
const PARALLEL = 8;

// A module that may read the body makes DGate buffer it for the whole route.
const BUFFERS = {
    request: 'export function requestModifier(ctx) { if (ctx.get("never")) ctx.request().readBody(); }',
    response: 'export function responseModifier(ctx) { if (ctx.get("never")) ctx.upstream().readBody(); }',
};
const BUFFERING = new Set(['reads', 'reads the stream of a buffered body', 'script that reads']);
// Runs before the pair, and replaces the body if the client asks for that.
const REPLACES = {
    request: 'export function requestModifier(ctx) { if (ctx.request().headers.has("X-Replace")) ctx.request().writeBody("replaced"); }',
    response: `export function responseModifier(ctx) {
        const how = ctx.request().headers.get("X-Replace");
        if (how !== "") ctx.upstream().setBody(how === "stream" ? new Response("replaced").body : "replaced"); }`,
};
const ECHO_HANDLER = `export async function requestHandler(ctx) {
    const r = ctx.request();
    const body = Buffer.from(await new Response(r.body).arrayBuffer()).toString("base64");
    return Response.json({ method: r.method, url: r.path + "?q=" + r.query.get("q"), headers: Object.fromEntries(r.headers), body }); }`;

// What the upstream sends, or what replaces it; `message` is what the first module of the pair gets.
const RESPONSES = {
    'a body with a length': { path: 'length', message: { body: TEXT, length: TEXT.length } },
    'a chunked body': { path: 'chunked', message: { body: TEXT } },
    'a gzip body': { path: 'gzip', message: { body: TEXT, gzip: true, length: GZIP.length } },
    'an empty body': { path: 'empty', message: { body: '', length: 0 } },
    'a buffered body': { path: 'chunked', lead: 'buffers', message: { body: TEXT } },
    'a buffered gzip body': { path: 'gzip', lead: 'buffers', message: { body: TEXT, gzip: true, length: GZIP.length } },
    'a body replaced with a text': { path: 'gzip', replace: 'text', message: { body: 'replaced', length: 8, etag: '' } },
    'a body replaced with a stream': { path: 'gzip', replace: 'stream', message: { body: 'replaced', etag: '', isStream: true } },
    'a 204': { path: '204', message: { status: 204, body: '' } },
    'a 304': { path: '304', message: { status: 304, body: '' } },
    'a response to HEAD': { path: 'length', method: 'HEAD', message: { body: '', length: TEXT.length } },
};

const REQUESTS = {
    'a body with a length': { chunks: [TEXT], message: { body: TEXT, length: TEXT.length } },
    'a chunked body': { chunks: ['some ', 'text'], message: { body: TEXT } },
    'a gzip body': { chunks: [GZIP], message: { body: TEXT, gzip: true, length: GZIP.length } },
    'an empty body': { chunks: [''], message: { body: '', length: 0 } },
    'a buffered body': { chunks: ['some ', 'text'], lead: 'buffers', message: { body: TEXT } },
    'a replaced body': { chunks: [GZIP], replace: 'text', message: { body: 'replaced', length: 8, etag: '' } },
    'a chunked body for a requestHandler': { chunks: ['some ', 'text'], lead: 'handler', message: { body: TEXT } },
};

let gateway;
let upstream;
const agent = new http.Agent({ keepAlive: true });

async function serve(req, res) {
    const body = await readAll(req);
    const how = req.url.slice(1);
    const headers = { 'X-Trail': '>', ETag: 'first' };
    if (req.method !== 'GET' && req.method !== 'HEAD')
        res.end(JSON.stringify({ method: req.method, url: req.url, headers: req.headers, body: body.toString('base64') }));
    else if (how === 'chunked') res.writeHead(200, headers).write('some ', () => res.end('text'));
    else if (how === 'gzip') res.writeHead(200, { ...headers, 'Content-Encoding': 'gzip', 'Content-Length': GZIP.length }).end(GZIP);
    else if (how === 'length') res.writeHead(200, { ...headers, 'Content-Length': TEXT.length }).end(TEXT);
    else if (how === 'empty') res.writeHead(200, { ...headers, 'Content-Length': 0 }).end();
    else res.writeHead(Number(how), headers).end();
}

function pairsOf(side, forms) {
    const all = Object.entries(forms).map(([name, form], i) => ({ name, i, ...form }));
    return all.flatMap((a) => all.map((b) => ({ id: `${side}-${a.i}-${b.i}`, title: `"${a.name}", then "${b.name}"`, a, b })));
}

const PAIRS = { request: pairsOf('request', REQUEST_FORMS), response: pairsOf('response', RESPONSE_FORMS) };
const hasProgram = ({ a, b }) => a.isProgram || b.isProgram;

function resourcesOf(side, forms) {
    const modules = Object.values(forms).flatMap(({ source }, i) => ['a', 'b'].map((label) => [`${side}-${label}${i}`, source.replaceAll('$', label)]));
    modules.push([`${side}-buffers`, BUFFERS[side]], [`${side}-replaces`, REPLACES[side]]);
    const route = (pair, lead, names, more) => ({
        name: `${pair.id}-${lead}`, paths: [`/${pair.id}-${lead}/**`], methods: ['*'], modules: side === 'response' ? names.reverse() : names, ...more,
    });
    const routes = PAIRS[side].flatMap((pair) => {
        const names = [`${side}-a${pair.a.i}`, `${side}-b${pair.b.i}`];
        const proxied = ['buffers', 'replaces'].map((lead) => route(pair, lead, [`${side}-${lead}`, ...names], { service: 'up', stripPath: true }));
        return side === 'request' && !hasProgram(pair) ? [...proxied, route(pair, 'handler', [...names, 'echo'])] : proxied;
    });
    return { modules: modules.map(([name, payloadRaw]) => ({ name, payloadRaw, moduleType: 'javascript' })), routes };
}

async function apply(resources) {
    const response = await gateway.admin('POST', '/api/v1/apply', resources, { timeout: 120000 });
    assert.equal(response.status, 200, response.text);
}

before(async () => {
    upstream = http.createServer((req, res) => serve(req, res).catch(() => res.destroy()));
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.put('service', { name: 'up', urls: [`http://127.0.0.1:${upstream.address().port}`] });
    await gateway.module('echo', ECHO_HANDLER);
    await apply(resourcesOf('request', REQUEST_FORMS));
    await apply(resourcesOf('response', RESPONSE_FORMS));
});

after(async () => {
    agent.destroy();
    await gateway?.remove();
    upstream?.closeAllConnections();
    upstream?.close();
});

function send(path, { method = 'GET', headers = {}, chunks = [] }) {
    return new Promise((done, fail) => {
        const req = http.request(gateway.proxyUrl + path, { method, headers, agent, timeout: 10000 }, (res) => {
            readAll(res).then((bytes) => done({ status: res.statusCode, headers: res.headers, bytes }), fail);
        });
        req.on('timeout', () => req.destroy(new Error('it hangs'))).on('error', fail);
        for (const chunk of chunks.slice(0, -1)) req.write(chunk);
        req.end(chunks.at(-1));
    });
}

// Runs check() for each pair, and reports all that fail.
async function checkAll(pairs, check) {
    const failures = [];
    const left = [...pairs];
    const work = async () => {
        for (let pair = left.shift(); pair !== undefined; pair = left.shift())
            await check(pair).catch((error) => failures.push(`${pair.title}: ${error.message.replace(/\s+/g, ' ').slice(0, 300)}`));
    };
    await Promise.all(Array.from({ length: PARALLEL }, work));
    assert.ok(failures.length === 0, `${failures.length} pairs fail:\n${failures.slice(0, 12).join('\n')}`);
}

// The model: the message that a form makes of the one that it gets. A length of null is not checked.
function produce(message, form, label) {
    const next = { ...message, trail: message.trail + label, status: form.status ?? message.status };
    if (form.body === undefined) return next;
    const body = form.body(message.body, label);
    if (form.status === 304) return { ...next, body, length: null, isStream: false }; // its headers describe the client's copy
    const length = form.stream ? undefined : form.gzip ? null : body.length;
    return { ...next, body, length, gzip: form.gzip === true, etag: form.etag ? label : '', isStream: form.stream === true };
}

function assertSaw(headers, label, first, { trail, gzip, length, etag }) {
    const saw = String(headers[`x-saw-${label}`]).split('|');
    assert.deepEqual(saw, [String(first), trail, gzip ? 'gzip' : '', length === null ? saw[3] : String(length ?? ''), etag]);
}

function assertArrived(headers, bytes, message) {
    assert.equal(headers['x-trail'], message.trail);
    assert.equal(headers['content-encoding'], message.gzip ? 'gzip' : undefined);
    assert.equal(headers.etag ?? '', message.etag);
    assert.equal(String(message.gzip ? zlib.gunzipSync(bytes) : bytes), message.body);
}

async function checkResponse({ id, a, b }, { path, lead = 'replaces', replace, method, message: first }) {
    const { status, headers, bytes } = await send(`/${id}-${lead}/${path}`, { method, headers: replace && { 'X-Replace': replace } });
    assert.ok(status < 400, `${status} ${bytes}`);
    const isBodiless = (m) => method === 'HEAD' || m.status === 204 || m.status === 304;
    let message = { status: 200, trail: '>', etag: 'first', ...first };
    for (const [label, form] of [['a', a], ['b', b]]) {
        // A script that may read a stream waits for all of it, and then knows its length.
        const isCollected = message.isStream && form.name === 'script that reads';
        // Beside a program, a module gets the true length of a body that is held whole.
        const isHeld = [a, b].some(({ name }) => name.startsWith('program')) && !message.gzip && String(headers[`x-saw-${label}`]).split('|')[3] === String(message.body.length);
        assertSaw(headers, label, message.status, isCollected || isHeld || isBodiless(message) ? { ...message, length: null } : message);
        const isBare = isBodiless(message) && message.body === '';
        // As with any fetch(), a program gets no body for HEAD, 204 or 304, even if a handler behind it wrote one.
        const skips = isBare ? form.reads || form.skipsBare : isBodiless(message) && form.name.startsWith('program');
        if (form.reads) assert.equal(headers[`x-read-${label}`], skips ? undefined : `[${message.body}]`);
        const isStream = message.isStream && !form.reads;
        const length = message.isStream && (form.reads || form.name === 'starts a read and returns') ? null : message.length;
        message = produce({ ...message, isStream, length }, skips ? {} : form, label);
    }
    assert.equal(status, message.status);
    if (isBodiless(message)) assert.deepEqual([headers['x-trail'], bytes.length], [message.trail, 0]);
    else assertArrived(headers, bytes, message);
}

async function checkRequest({ id, a, b }, { chunks, lead = 'replaces', replace, message: first }) {
    const prefix = `/${id}-${lead}`;
    const steps = [];
    let message = { method: 'POST', path: '/p', q: '0', trail: '>', etag: 'first', ...first };
    for (const [label, form] of [['a', a], ['b', b]]) {
        if (form.raw && message.gzip) return; // it would take the compressed bytes for text
        // A body that a program passes on whole has its length, also if the client sent none.
        if (label === 'b' && a.name === 'program that passes the body' && (lead === 'buffers' || BUFFERING.has(form.name))) message.length ??= message.body.length;
        steps.push([label, form, message]);
        const isSame = form.body?.(message.body, label) === message.body; // a body that is written back as it came
        message = {
            ...produce(message, isSame ? {} : form, label),
            method: form.method ?? message.method,
            path: form.moves ? `${message.path}/${label}` : message.path,
            q: form.moves || form.setsQuery ? label + message.q : message.q,
        };
    }
    const sent = { 'X-Trail': '>', ETag: 'first', ...(chunks[0] === GZIP && { 'Content-Encoding': 'gzip' }), ...(replace && { 'X-Replace': replace }) };
    const { status, bytes } = await send(`${prefix}/p?q=0`, { method: 'POST', headers: sent, chunks });
    assert.equal(status, 200, String(bytes));
    const { method, url, headers, body } = JSON.parse(bytes);
    for (const [label, form, got] of steps) {
        assertSaw(headers, label, `${got.method} ${prefix}${got.path}?${got.q}`, got);
        if (form.reads) assert.equal(headers[`x-read-${label}`], `[${got.body}]`);
    }
    assert.equal(`${method} ${url}`, `${message.method} ${lead === 'handler' ? prefix : ''}${message.path}?q=${message.q}`);
    assertArrived(headers, Buffer.from(body, 'base64'), message);
}

for (const [name, kind] of Object.entries(RESPONSES))
    test(`pairs of response handlers with ${name}`, () => checkAll(PAIRS.response, (pair) => checkResponse(pair, kind)));

for (const [name, kind] of Object.entries(REQUESTS)) {
    const pairs = PAIRS.request.filter((pair) => kind.lead !== 'handler' || !hasProgram(pair));
    test(`pairs of request handlers with ${name}`, () => checkAll(pairs, (pair) => checkRequest(pair, kind)));
}

async function addRoute(name, ...sources) {
    const modules = sources.map((payloadRaw, i) => ({ name: `${name}-${i}`, payloadRaw }));
    await apply({ modules, routes: [{ name, paths: [`/${name}/**`], methods: ['*'], service: 'up', stripPath: true, modules: modules.map((m) => m.name) }] });
}

test('the Request of a program does not show the changes of later modules', async () => {
    await addRoute('own', `export default { async fetch(request) {
        await fetch(request);
        return new Response(new URL(request.url).pathname + " " + request.headers.get("X-Later")); } };`,
    'export function requestModifier(ctx) { ctx.request().path = "/length"; ctx.request().headers.set("X-Later", "1"); }');
    assert.equal((await gateway.proxy('/own/a')).text, '/own/a null');
});

test("a program's fetch() gets the response of a later module that rejects the request", async () => {
    await addRoute('denied', 'export default { fetch: (request) => fetch(request).then(async (r) => new Response(`[${await r.text()}]`, { status: r.status })) };',
        'export const requestModifier = () => new Response("denied", { status: 403 });');
    const { status, text } = await gateway.proxy('/denied/length');
    assert.deepEqual([status, text], [403, '[denied]']);
});

test('a late read of a missing body does not end the next module', async () => {
    await addRoute('late', 'export async function responseModifier(ctx) { await ctx.get("read"); await new Promise((done) => setTimeout(done)); ctx.upstream().headers.set("X-Done", "1"); }',
        'export function responseModifier(ctx) { const u = ctx.upstream(); ctx.set("read", new Promise((done) => setTimeout(() => done(void u.readBody())))); }');
    assert.equal((await gateway.proxy('/late/204')).headers['x-done'], '1');
});

test('a TypeError fails the request, also after a module that got no body', async () => {
    await addRoute('fails', 'export function responseModifier(ctx) { ctx.get("missing").check(); }', 'export function responseModifier(ctx) { void ctx.upstream().body; }');
    assert.equal((await gateway.proxy('/fails/204')).status, 502);
});
