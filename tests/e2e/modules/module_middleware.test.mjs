// A program's fetch(request) goes to the rest of its route, whatever responds there, and also the second time.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { build } from 'esbuild';
import { Gateway, temporaryDirectory, until, withUpstream } from '../lib/gateway.mjs';
import { connect, startEchoServer } from '../lib/websockets.mjs';

const HONO = `import { Hono } from "hono";
    const app = new Hono();
    app.use(async (c, next) => {
        if (c.req.header("X-Pass") !== "yes") return c.text("no", 401);
        await next();
        c.header("X-Seen", String(c.res.status), { append: true });
    });
    app.all("*", (c) => fetch(c.req.raw));
    export default app;`;
const program = (body) => `export default { async fetch(request, env, ctx) { ${body} } };`;
const MODULES = {
    guard: program(`if (request.headers.get("X-Pass") !== "yes") return new Response("no", { status: 401 });
        const got = await fetch(request), response = new Response(got.body, got);
        response.headers.append("X-Seen", String(got.status));
        return response;`),
    twice: program('await (await fetch(request.clone())).text(); return fetch(request);'),
    handler: 'export const requestHandler = () => new Response("handler");',
    app: program('return new Response("app");'),
    echo: program('return new Response(request.body);'),
    relay: program('return fetch(new Request(ctx.props.url + new URL(request.url).pathname, request));'),
};
const LARGE = randomBytes(1 << 20).toString('hex');
const PASS = { 'X-Pass': 'yes' };
const LLM = { llm: { models: { fast: [{ service: 'up' }] } } };
const post = (value) => ({ method: 'POST', body: JSON.stringify(value), headers: { 'Content-Type': 'application/json' } });
const CHAT = { model: 'fast', messages: [] };

const root = temporaryDirectory();
const seen = []; // the upstream's requests
const held = []; // the responses that it leaves to the test
const upstream = http.createServer(async (req, res) => {
    const body = (await req.toArray()).join('');
    seen.push({ url: req.url, headers: req.headers, body });
    if (req.url.endsWith('/broken')) req.socket.destroy();
    else if (req.url.endsWith('/hold') || body.includes('"hold"')) held.push(res);
    else res.writeHead(200, { 'Content-Type': 'application/json' }).end('{"from":"upstream","usage":{"prompt_tokens":40,"completion_tokens":2}}');
});
let gateway;
let relay;

before(async () => {
    writeFileSync(join(root, 'a.txt'), 'file');
    writeFileSync(join(root, 'large.txt'), LARGE);
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${upstream.address().port}`;
    relay = { name: 'relay', options: { url } };
    gateway = await new Gateway({ workers: 1, proxy: { static_dirs: [`*:${root}`] } }).start();
    await gateway.put('service', { name: 'up', urls: [url], retries: 0 });
    await gateway.put('collection', { name: 'keys', visibility: 'private' });
    const { outputFiles } = await build({ stdin: { contents: HONO, resolveDir: process.cwd() }, bundle: true, format: 'esm', write: false });
    for (const [name, source] of Object.entries({ ...MODULES, hono: outputFiles[0].text })) await gateway.module(name, source, { moduleType: 'javascript' });
    await gateway.put('route', { name: 'tool', paths: ['/tool'], methods: ['GET'], service: 'up', skipModules: ['guard', 'hono'] });
});

after(async () => {
    await gateway?.remove();
    upstream.closeAllConnections();
    upstream.close();
    rmSync(root, { recursive: true });
});

let count = 0;
// Returns the path of a new route. modules are the namespace's.
async function route(modules, fields) {
    const name = `r${++count}`;
    await gateway.put('namespace', { name: 'default', modules });
    await gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], stripPath: true, ...fields });
    seen.length = 0;
    return `/${name}`;
}
const admitted = (path, options = {}) => gateway.proxy(path, { ...options, headers: { ...PASS, ...options.headers } });
const keyOf = async (caller) => ({ 'X-Api-Key': (await gateway.admin('POST', '/api/v1/credential', { collection: 'keys', caller })).json.data.key });
const nextHeld = () => until('the upstream has the request', () => held.shift());

// isFirst: it precedes a route's own program.
const RESPONDERS = {
    'a service': { fields: { service: 'up' }, text: /upstream/ },
    'a handler': { fields: { modules: ['handler'] }, text: /handler/ },
    'a program': { fields: { modules: ['app'] }, text: /app/ },
    'a program before a service': { fields: { modules: ['app'], service: 'up' }, text: /app/ },
    'a folder before a handler': { fields: { modules: ['handler'], policies: { static: { root } } }, text: /file/ },
    mcp: { fields: { policies: { mcp: { tools: ['tool'] } } }, options: post({ jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'tool' } }), text: /upstream/ },
    'a folder': { isFirst: true, fields: { policies: { static: { root } } }, text: /file/ },
    llm: { isFirst: true, fields: { policies: LLM }, file: 'v1/chat/completions', options: post(CHAT), text: /upstream/ },
    respond: { isFirst: true, fields: { policies: { respond: { text: 'fixed' } } }, text: /fixed/ },
    'respond before a service': { fields: { service: 'up', policies: { respond: { text: 'fixed' } } }, text: /fixed/ },
    'respond.afterValidation': { isFirst: true, fields: { policies: { respond: { text: 'fixed', afterValidation: true } } }, text: /fixed/ },
    redirect: { isFirst: true, fields: { policies: { redirect: { to: 'https://moved.test/', status: 308 } } }, status: 308, text: /^$/ },
};

for (const [name, { isFirst, fields, file = 'a.txt', options, status = 200, text }] of Object.entries(RESPONDERS)) {
    test(`middleware and ${name}`, async () => {
        for (const guard of ['guard', 'hono']) {
            for (const place of ['namespace', 'route']) {
                const prefix = await (place === 'namespace' ? route([guard], fields) : route([], { ...fields, modules: [guard, ...fields.modules ?? []] }));
                const runs = place === 'namespace' || !isFirst;
                if (runs) assert.deepEqual([(await gateway.proxy(`${prefix}/${file}`, options)).status, seen], [401, []], `${guard} of the ${place}`);
                const got = await admitted(`${prefix}/${file}`, options);
                assert.deepEqual([got.status, got.headers['x-seen']], [status, runs ? String(status) : undefined], `${guard} of the ${place}: ${got.text}`);
                assert.match(got.text, text);
            }
        }
    });
}

test("a package's errorHandler in the user's own bundle is no handler", async () => {
    const source = (file) => `// node_modules/a/a.js\nvar a;\n// ${file}\nvar b;\nvar errorHandler = () => new Response("handled");\n// main.js\nexport function requestModifier() {}`;
    for (const [file, isHandler] of [['node_modules/b/b.js', false], ['errors.js', true]]) {
        await gateway.module('bundled', source(file), { moduleType: 'javascript' });
        assert.equal((await gateway.proxy(`${await route([], { modules: ['bundled'], service: 'up' })}/broken`)).text === 'handled', isHandler);
    }
});

test("a program's other path leads to no file that another route guards", async () => {
    await gateway.module('language', program('return fetch(new Request(request.url.replace("/en/", "/"), request));'));
    const path = await route(['language'], { policies: { static: { root } } });
    await gateway.put('route', { name: 'closed', paths: [`${path}/large.txt`], policies: { static: { root }, access: { allow: ['10.0.0.0/8'] } } });
    for (const [file, status] of [['a.txt', 200], ['large.txt', 403], ['%6carge.txt', 403], ['/large.txt', 301]]) {
        assert.equal((await gateway.proxy(`${path}/en/${file}`)).status, status, file);
    }
    assert.equal((await gateway.proxy(`${path}/en//large.txt`)).headers.location, `${path}/en/large.txt`);
    await gateway.admin('DELETE', '/api/v1/route/closed'); // later routes serve the same folder
});

test('programs nest deeper than subrequests may, and an earlier handler stays first', async () => {
    const names = ['g1', 'g2', 'g3', 'g4', 'g5'];
    for (const name of names) await gateway.module(name, MODULES.guard);
    await gateway.module('caller', program('return ctx.fetchRoute("/tool");'));
    assert.equal((await admitted(`${await route([], { modules: [...names, 'caller'] })}/a`)).headers['x-seen'], '200, 200, 200, 200, 200');
    await gateway.module('first', 'export const requestHandler = (ctx) => ctx.request().path.endsWith("/closed") ? ctx.reject(403, "closed", "no") : undefined;');
    const path = await route([], { modules: ['first', 'guard', 'handler'] });
    assert.deepEqual([(await gateway.proxy(`${path}/closed`)).status, (await gateway.proxy(`${path}/a`)).status, (await admitted(`${path}/a`)).text], [403, 401, 'handler']);
});

test('files keep their ranges, conditions and error pages, and a program may choose another', async () => {
    const path = await route(['guard'], { policies: { static: { root }, errorPages: { html: { 404: 'lost' } } } });
    const whole = await admitted(`${path}/large.txt`);
    assert.ok(whole.text === LARGE);
    for (const [options, status, text, range] of [
        [{ method: 'HEAD' }, 200, ''],
        [{ headers: { 'If-None-Match': whole.headers.etag } }, 304, ''],
        [{ headers: { Range: 'bytes=1-3' } }, 206, LARGE.slice(1, 4), `bytes 1-3/${LARGE.length}`],
        [{ headers: { Range: 'bytes=99999999-' } }, 416, undefined, `bytes */${LARGE.length}`],
    ]) {
        const got = await admitted(`${path}/large.txt`, options);
        assert.deepEqual([got.status, got.text, got.headers['content-range']], [status, text ?? got.text, range]);
    }
    assert.equal((await admitted(`${path}/missing`, { headers: { Accept: 'text/html' } })).text, 'lost');

    await gateway.module('rename', program('return fetch(new URL(request.headers.get("X-File"), request.url));'));
    const renamed = await route(['rename'], { policies: { static: { root } } });
    assert.equal((await gateway.proxy(`${renamed}/x`, { headers: { 'X-File': 'a.txt' } })).text, 'file');
});

test('bodies stream in both directions', async () => {
    const body = LARGE.repeat(6); // more than a module may buffer
    const { text } = await admitted(`${await route(['hono'], { modules: ['echo'] })}/a`, { method: 'POST', body });
    assert.ok(text === body, `${text.length} bytes: ${text.slice(0, 200)}`);
});

test('events arrive one by one, and a disconnect reaches the upstream', async () => {
    for (const [fields, file] of [[{ policies: LLM }, 'v1/chat/completions'], [{ modules: [relay] }, 'hold']]) {
        const path = await route(['hono'], fields);
        for (const hasHead of [false, true]) {
            const client = http.request(`${gateway.proxyUrl}${path}/${file}`, { method: 'POST', headers: { ...PASS, 'Content-Type': 'application/json' } });
            client.on('error', () => {}).end(JSON.stringify({ ...CHAT, stream: true, user: 'hold' }));
            const res = await nextHeld();
            if (hasHead) {
                res.writeHead(200, { 'Content-Type': 'text/event-stream' }).write('data: {"choices":[{"delta":{"content":"one"}}]}\n\n');
                const [response] = await once(client, 'response');
                assert.match(String(await once(response, 'data')), /one/);
            }
            client.destroy();
            await until('the upstream request is cancelled', () => res.destroyed);
        }
    }
});

test('a broken stream does not look complete', async () => {
    const pending = fetch(`${gateway.proxyUrl}${await route(['guard'], { modules: [relay] })}/hold`, { headers: PASS });
    const res = await nextHeld();
    res.write('start');
    const response = await pending;
    res.destroy();
    await assert.rejects(response.text());
});

test('the wall limit does not count the rest of the route', async () => {
    await gateway.module('hasty', program('return request.method === "GET" ? new Promise(() => {}) : fetch(request);'), { limits: { wall: '500ms' } });
    const path = `${await route(['hasty'], { policies: LLM })}/v1/chat/completions`;
    const pending = gateway.proxy(path, post({ ...CHAT, user: 'hold' }));
    const res = await nextHeld();
    assert.equal((await gateway.proxy(path)).status, 504);
    res.writeHead(200, { 'Content-Type': 'application/json' }).end('{}');
    assert.equal((await pending).status, 200);
});

test('WebSockets pass to a program, and to a service in a later fetch', async (t) => {
    const server = await startEchoServer();
    t.after(server.stop);
    await gateway.put('service', { name: 'sockets', urls: [server.url] });
    await gateway.module('probe', program('await (await fetch(request.url)).text(); return fetch(request);'));
    await gateway.module('pair', program(`const [client, server] = new WebSocketPair();
        server.accept();
        server.onmessage = (e) => server.send(e.data);
        return new Response(null, { status: 101, webSocket: client });`));
    for (const fields of [{ modules: ['pair'] }, { modules: ['pair'], service: 'up' }, { modules: ['probe'], service: 'sockets' }]) {
        const url = `ws://127.0.0.1:${gateway.proxyPort}${await route(['hono'], fields)}/a`;
        await assert.rejects(connect(url), /401/);
        const socket = await connect(url, undefined, { headers: PASS });
        assert.equal(socket.headers['x-seen'], '101');
        for (const message of ['hello', LARGE.slice(0, 300000)]) {
            socket.send(message);
            assert.ok(String((await once(socket, 'message'))[0]) === message);
        }
        socket.close(4000);
        assert.equal((await once(socket, 'close'))[0], 4000);
    }
    assert.equal((await server.sockets.get('/a').closed)[0], 4000);
});

test('overlapping requests keep their caller, parameters and values, and each step runs once', async () => {
    const counting = (name) => `
        export const requestModifier = (ctx) => ctx.set("order", [...ctx.get("order") ?? [], "${name}" + ctx.pathParam("n")]);
        export const requestFinished = (ctx) => console.log("finished ${name} " + ctx.pathParam("n") + ".");`;
    for (const name of ['early', 'late']) await gateway.module(name, counting(name));
    await gateway.module('who', `export async function requestHandler(ctx) {
        await new Promise((done) => setTimeout(done, Math.random() * 20));
        return Response.json([ctx.caller().name, ...ctx.get("order"), ctx.request().headers.has("User-Agent")]);
    }`);
    const policies = { auth: { credentials: 'keys', key: {} }, quota: { name: 'calls', limit: 5 }, headers: { response: { add: { 'X-Once': '1' } } } };
    await route(['early', 'guard'], { paths: ['/who/{n}'], stripPath: false, modules: ['late', 'who'], policies });
    const keys = [await keyOf('u0'), await keyOf('u1')];
    await Promise.all(Array.from({ length: 10 }, async (_, n) => {
        const got = await admitted(`/who/${n}`, { headers: keys[n % 2] });
        assert.deepEqual([got.json, got.headers['x-once']], [[`u${n % 2}`, `early${n}`, `late${n}`, false], '1']);
    }));
    assert.equal((await admitted('/who/0', { headers: keys[0] })).status, 429);
    const finished = () => gateway.log.match(/finished (early|late) \d\./g) ?? [];
    await until('all have finished', () => new Set(finished()).size === 20);
    assert.equal(finished().length, 20);
});

test("without a service, a later requestModifier guards a program's own responses", async () => {
    await gateway.module('check', 'export const requestModifier = (ctx) => ctx.request().headers.has("X-Pass") ? undefined : new Response("no", { status: 403 });');
    for (const [ofNamespace, modules] of [[['app'], ['check']], [['app', 'check'], []], [[], ['app', 'check', 'handler']], [['guard'], ['app', 'check', 'handler']]]) {
        const path = await route(ofNamespace, { modules });
        assert.deepEqual([(await gateway.proxy(path)).status, (await admitted(path)).text], [403, 'app']);
    }
});

test('llm charges its budget, and an earlier responseModifier runs once', async () => {
    await gateway.module('mark', 'export const responseModifier = (ctx) => void ctx.upstream().headers.add("X-Mark", "1");');
    const path = await route(['mark', 'guard'], { policies: { ...LLM, auth: { credentials: 'keys', key: {} }, quota: { name: 'tokens', unit: 'tokens', limit: 100000 } } });
    const headers = { ...await keyOf('spender'), 'Content-Type': 'application/json' };
    assert.equal((await admitted(`${path}/v1/chat/completions`, { ...post(CHAT), headers })).headers['x-mark'], '1');
    await until('the tokens are booked', async () => (await admitted(`${path}/v1/models`, { headers })).headers['x-ratelimit-remaining'] === '99958');
});

test('the upstream cannot tell a later fetch from the first', async () => {
    await gateway.put('secret', { name: 'token', data: 'for-the-app' });
    await gateway.module('private', 'export const requestModifier = (ctx) => void ctx.request().setPrivateHeader("X-Private", "1");');
    await gateway.module('add', 'export const requestModifier = (ctx) => void ctx.request().headers.set("X-Later", "1");');
    await gateway.module('afterwards', program(`const copy = new Request(request, { body: await request.clone().text() });
        ctx.waitUntil(new Promise((done) => setTimeout(done, 50)).then(() => fetch(copy)));
        return fetch(copy.clone());`));
    const policies = { rewrite: { prefix: '/v2' }, headers: { request: { remove: ['X-User'], add: { 'X-Added': '{client}' }, secrets: [{ name: 'X-Token', secret: 'token' }] } } };
    for (const modules of [['twice'], ['afterwards'], ['private', 'twice', 'add'], ['guard', 'twice'], ['twice', 'guard']]) {
        const path = await route([], { service: 'up', modules, policies });
        const got = await admitted(`${path}/a?b=c`, { method: 'POST', body: 'data', headers: { 'X-User': 'admin', X_Later: 'forged', 'Content-Type': 'a/b' } });
        assert.deepEqual([got.headers['x-seen'], got.headers.via], [modules.includes('guard') ? '200' : undefined, '1.1 dgate']);
        await until('both have arrived', () => seen.length >= 2);
        const [{ url, headers, body }] = seen;
        assert.deepEqual([url, headers['x-token'], headers['x-user'], body], ['/v2/a?b=c', 'for-the-app', undefined, 'data']);
        assert.deepEqual(seen, [seen[0], seen[0]], modules.join());
    }
});

test('a retry passes the later guards, and rejects if the service fails', async () => {
    const guarded = await route([], { service: 'up', modules: ['twice', 'guard'] });
    assert.deepEqual([(await gateway.proxy(`${guarded}/a`)).status, seen], [401, []]);
    await gateway.module('retry', program('return fetch(request).catch(() => fetch(request)).catch((error) => new Response(error.name));'));
    await gateway.put('service', { name: 'failing', urls: [relay.options.url], retries: 0 });
    assert.equal((await gateway.proxy(`${await route([], { service: 'failing', modules: ['retry'] })}/broken`)).text, 'TypeError');
});

test('a request keeps its route if that is deleted before the fetch', async () => {
    await gateway.module('waiting', program(`await fetch("${relay.options.url}/hold"); return fetch(request);`));
    const path = await route([], { modules: ['waiting', 'handler'] });
    const pending = gateway.proxy(`${path}/a`);
    const res = await nextHeld();
    await gateway.admin('DELETE', `/api/v1/route/default${path}`);
    assert.equal((await gateway.proxy(`${path}/a`)).status, 404);
    res.end();
    assert.equal((await pending).text, 'handler');
});

test("the client's Host does not choose the server", () => withUpstream((req, res) => res.end('bystander'), async (url) => {
    for (const [fields, text] of [
        [{ modules: ['guard', 'app'] }, /^app/],
        [{ modules: ['twice'], service: 'up' }, /upstream/],
        [{ modules: ['guard'], policies: { static: { root } } }, /file_not_found/],
        [{ modules: ['guard'] }, /loop_detected/],
    ]) {
        assert.match((await admitted(`${await route([], fields)}/missing`, { headers: { Host: new URL(url).host } })).text, text);
    }
}));
