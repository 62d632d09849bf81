// A listed module runs around whatever responds: each kind of response, behind each form of module.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { Gateway } from '../lib/gateway.mjs';

const JSON_TEXT = '{"cost":{"usd":3},"name":"a"}';
const LARGE = JSON.stringify({ cost: { usd: 3 }, name: Array.from({ length: 90000 }, (_, i) => i).join() }); // it is read from a descriptor
const HEADERS = '{ headers: { "Content-Type": "application/json", ETag: \'"1"\' } }';
const middleware = (body) => `import { middleware } from "dgate"; export default middleware(async (request, next) => { ${body} });`;
const MODULES = {
    middleware: middleware('const r = await next(request); r.headers.set("X-Seen", String(r.status)); return r;'),
    modifier: 'export function responseModifier(ctx) { ctx.upstream().headers.set("X-Seen", String(ctx.upstream().statusCode)); }',
    reader: middleware('const r = await next(request); return new Response((await r.text()).toUpperCase(), r);'),
    collector: 'export async function responseModifier(ctx) { const u = ctx.upstream(); u.writeBody(new TextDecoder().decode(await u.readBody()).toUpperCase()); }',
    streamer: `export function responseModifier(ctx) {
        const upper = (chunk, out) => out.enqueue(new Uint8Array(chunk).map((c) => (c >= 97 && c <= 122 ? c - 32 : c)));
        const { body } = ctx.upstream();
        if (body !== null) ctx.upstream().setBody(body.pipeThrough(new TransformStream({ transform: upper })));
    }`,
    retrier: `export async function responseModifier(ctx) {
        if (ctx.get("again")) return void ctx.upstream().headers.set("X-Seen", "again");
        await ctx.upstream().body.getReader().read();
        ctx.set("again", true);
        ctx.retry();
    }`,
    watcher: 'export function responseModifier(ctx) { ctx.upstream().watchEvents({ member: "cost", onEvent() { console.log("watched", ctx.request().path); } }); }',
    check: 'export const requestModifier = () => new Response(null, { status: 418 });',
    ranger: middleware('const headers = new Headers(request.headers); headers.set("Range", "bytes=2-5"); return next(new Request(request, { headers }));'),
    thrower: middleware('await next(request); throw new Error("late");'),
    handler: `export const requestHandler = () => new Response('${JSON_TEXT}', ${HEADERS});`,
    stream: `export default { fetch: () => new Response(new Blob(['${JSON_TEXT}']).stream(), ${HEADERS}) };`,
    early: `export function requestModifier(ctx) { ctx.response().json(${JSON_TEXT}); }`,
    rescue: `export const errorHandler = () => new Response('${JSON_TEXT}', ${HEADERS});`,
    both: 'export const requestHandler = () => new Response("own"); export function responseModifier(ctx) { ctx.upstream().writeBody("edited"); }',
};
const PAGES = { errorPages: { html: { '4xx': 'page {error.status}', '5xx': 'page {error.status}' }, allClients: true } };

const dir = mkdtempSync(join(tmpdir(), 'way-back-'));
const folder = { policies: { static: { root: dir } } };
const json = { status: 200, text: JSON_TEXT };
// isFailure: only middleware gets it. isPage: handlers get it before it has its page.
const KINDS = {
    upstream: { route: { service: 'up' }, ...json },
    cache: { route: { service: 'up', policies: { cache: {} } }, ...json },
    file: { route: folder, ...json },
    'large file': { route: folder, path: '/large.json', status: 200, text: LARGE },
    'redirect of a folder': { route: folder, path: '/sub', status: 301, text: '' },
    respond: { route: { policies: { respond: { json: JSON.parse(JSON_TEXT) } } }, ...json },
    redirect: { route: { policies: { redirect: { to: '/b', status: 307 } } }, status: 307, text: '' },
    requestHandler: { route: { modules: ['handler'] }, ...json },
    "application's stream": { route: { modules: ['stream'] }, ...json },
    requestModifier: { route: { service: 'up', modules: ['early'] }, ...json },
    errorHandler: { route: { service: 'down', modules: ['rescue'] }, ...json },
    'page of respond': { route: { policies: { respond: { status: 403 }, ...PAGES } }, status: 403, text: 'page 403', isPage: true },
    'page of a failure': { route: { service: 'down', policies: PAGES }, status: 502, text: 'page 502', isFailure: true },
    'missing file': { route: { policies: { ...folder.policies, ...PAGES } }, path: '/none', status: 404, text: 'page 404', isFailure: true },
};

const upstream = http.createServer((req, res) => {
    if (req.url.startsWith('/down')) return void req.socket.destroy();
    res.writeHead(200, { 'Content-Type': 'application/json', 'Cache-Control': 'max-age=60' }).end(JSON_TEXT);
});
let gateway;

before(async () => {
    mkdirSync(join(dir, 'sub'));
    for (const [name, text] of Object.entries({ 'a.json': JSON_TEXT, 'large.json': LARGE, 'sub/index.html': 'index' })) writeFileSync(join(dir, name), text);
    await new Promise((resolve) => upstream.listen(0, '127.0.0.1', resolve));
    const url = `http://127.0.0.1:${upstream.address().port}`;
    gateway = await new Gateway({ workers: 1, proxy: { static_dirs: [`default:${dir}`] }, services: [{ name: 'up', urls: [url] }, { name: 'down', urls: [`${url}/down`] }] }).start();
    for (const [name, source] of Object.entries(MODULES)) await gateway.module(name, source);
});

after(async () => {
    await gateway?.remove();
    upstream.close();
    rmSync(dir, { recursive: true });
});

let count = 0;
// Puts a route with those modules before its own, and returns a function that requests it.
async function serve(modules, { route, path = '/a.json' }) {
    const name = `r${count++}`;
    await gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], stripPath: true, ...route, modules: [...modules, ...route.modules ?? []] });
    return (options) => gateway.proxy(`/${name}${path}`, options);
}

for (const [kind, expected] of Object.entries(KINDS)) {
    const { status, text, isFailure = false, isPage = false } = expected;
    test(`modules run around: ${kind}`, async () => {
        for (const form of ['middleware', 'modifier']) {
            const get = await serve([form], expected);
            const seen = isFailure && form === 'modifier' ? undefined : String(status);
            for (const method of ['GET', 'GET', 'HEAD']) {
                const response = await get({ method });
                assert.deepEqual([form, method, response.status, response.headers['x-seen']], [form, method, status, seen]);
                assert.ok(response.text === (method === 'GET' ? text : ''), `${form}: ${response.text.slice(0, 200)}`);
            }
        }
        for (const form of ['reader', 'collector', 'streamer']) {
            const response = await (await serve([form], expected))();
            const wanted = form !== 'reader' && (isFailure || isPage) ? text : text.toUpperCase();
            assert.ok(response.status === status && response.text === wanted, `${form}: ${response.status} ${response.text.slice(0, 200)}`);
        }
        assert.equal((await (await serve(['check'], expected))()).status, 418);
        const redacted = await (await serve([{ name: 'dgate:transform', options: { response: { remove: ['cost'] } } }], expected))({ headers: { Range: 'bytes=0-9' } });
        assert.equal(redacted.status, status);
        if (status === 200) assert.deepEqual([Object.keys(redacted.json), redacted.headers.etag], [['name'], undefined]);
    });
}

test('a file that modules leave unread keeps its ranges and validators, and has the range that middleware asks for', async () => {
    for (const form of ['middleware', 'modifier']) {
        const get = await serve([form], KINDS['large file']);
        const part = await get({ headers: { Range: 'bytes=200000-200009' } });
        assert.deepEqual([part.status, part.text], [206, LARGE.slice(200000, 200010)]);
        assert.equal((await get({ headers: { 'If-None-Match': part.headers.etag } })).status, 304);
    }
    assert.equal((await (await serve(['ranger'], KINDS.file))()).text, 'cost');
});

test('a responseModifier may watch a local response, or retry after it has read a part', async () => {
    for (const kind of ['large file', 'respond', 'requestHandler']) {
        const { text, path = '/a.json' } = KINDS[kind];
        const retried = await (await serve(['retrier'], KINDS[kind]))();
        assert.ok(retried.headers['x-seen'] === 'again' && retried.text === text, `${kind}: ${retried.text.slice(0, 200)}`);
        const watched = await (await serve(['watcher'], KINDS[kind]))();
        assert.ok(watched.text === text, `${kind}: ${watched.text.slice(0, 200)}`);
        await gateway.logged(`watched /r${count - 1}${path}`);
    }
});

test('header rules and compression apply once, after the modules', async () => {
    const policies = { ...folder.policies, compress: {}, headers: { response: { add: { 'X-Rule': '1' } } } };
    for (const form of ['reader', 'collector']) {
        const { headers, bytes } = await (await serve([form], { route: { policies }, path: '/large.json' }))({ headers: { 'Accept-Encoding': 'gzip' } });
        assert.equal(headers['x-rule'], '1');
        assert.ok(gunzipSync(bytes).toString() === LARGE.toUpperCase());
    }
});

test("a module's response keeps its headers, and passes neither its own responseModifier nor a later one", async () => {
    assert.equal((await (await serve(['modifier'], KINDS["application's stream"]))()).headers.etag, '"1"');
    assert.equal((await (await serve(['both'], { route: {} }))()).text, 'own');
    const later = await (await serve(['early', 'modifier'], KINDS.upstream))();
    assert.deepEqual([later.text, later.headers['x-seen']], [JSON_TEXT, undefined]);
});

test('middleware that fails after it has seen a page gets a page too', async () => {
    assert.equal((await (await serve(['thrower'], KINDS['missing file']))()).text, 'page 500');
});
