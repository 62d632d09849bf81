// middleware() and next(). Each rule holds on all three ways that a call of next() can take.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import { json, text as textOf } from 'node:stream/consumers';
import test, { after, before } from 'node:test';
import { gzipSync } from 'node:zlib';
import WebSocket from 'ws';
import { until } from '../lib/gateway.mjs';
import { Bench, digest, LARGE, middleware } from '../lib/middleware.mjs';

const bench = new Bench();
const keys = {};
const AUTH = { credentials: 'keys', key: {} };
const as = (caller) => ({ headers: { 'X-Api-Key': keys[caller] } });
const get = (path, options) => bench.gateway.proxy(path, options);
const outcome = (response) => [response.status, response.json.code];

before(async () => {
    const { gateway } = await bench.start();
    await gateway.put('collection', { name: 'keys', visibility: 'private' });
    for (const caller of ['ada', 'bob']) keys[caller] = (await gateway.admin('POST', '/api/v1/credential', { collection: 'keys', caller })).json.data.key;
});
after(() => bench.stop());

const MARK = 'const response = await next(request); response.headers.set("X-Seen", String(response.status)); return response;';
const PASS = middleware('return next();');
const WAYS = {
    'the same request': (code, top) => [middleware(code, top)],
    'an inner request': (code, top) => [middleware(code, top), PASS, 'export function requestModifier() {}'],
    'a further call': (code, top) => [middleware(`await next(new Request(new URL("first", request.url), { method: request.method })); ${code}`, top)],
};

function eachWay(name, fn) {
    for (const [way, sources] of Object.entries(WAYS)) test(`${name}: ${way}`, (t) => fn((code, fields, top) => bench.route(sources(code, top), fields), t));
}

eachWay('headers change in place', async (route) => {
    const path = await route(`request.headers.set("X-User", "me"); request.headers.delete("X-Debug"); request.headers.delete("X-Real-IP");
        const response = await next();
        response.headers.delete("X-Internal"); response.headers.append("Set-Cookie", "c=3"); response.headers.set("X-Policy", "lost");
        return response;`, { policies: { headers: { response: { set: { 'X-Policy': 'outside' }, add: { 'X-Once': '1' } } } } });
    const { json: { headers: sent }, headers } = await get(`${path}/`, { headers: { X_User: 'forged', 'X-Debug': '1', 'X-Kept': '1' } });
    assert.deepEqual([sent['x-user'], sent.x_user, sent['x-debug'], sent['x-real-ip'], sent['x-kept'], sent.via], ['me', undefined, undefined, undefined, '1', '1.1 dgate']);
    assert.equal(sent['x-request-id'], headers['x-request-id']);
    assert.equal(headers.via, '1.1 dgate');
    assert.deepEqual([headers['set-cookie'], headers['x-internal'], headers['x-policy'], headers['x-once']], [['a=1', 'b=2', 'c=3'], undefined, 'outside', '1']);
});

eachWay('a path has the form of the client, and keeps the query unless it has one', async (route) => {
    const path = await route('return next(request.headers.get("X-To"));', { stripPath: true });
    for (const [to, url] of [['/b', '/b?q=1'], ['/b?r=2', '/b?r=2'], ['/b?', '/b']])
        assert.equal((await get(`${path}/a?q=1`, { headers: { 'X-To': path + to } })).json.url.replace(/\?$/, ''), url);
});

eachWay('bodies stream, whatever the source mentions', async (route) => {
    const path = await route(`void ctx[request.method]?.readJson(); ${MARK}`);
    const [events] = await once(http.get(`${bench.gateway.proxyUrl}${path}/events`), 'response');
    assert.equal(String(await once(events, 'data')), 'data: 1\n\n');
    events.destroy();
    await until('the upstream sees the disconnect', () => bench.open.size === 0);
    assert.equal(digest((await get(`${path}/large`)).bytes), digest(LARGE));
    const upload = http.request(`${bench.gateway.proxyUrl}${path}/`, { method: 'PUT', headers: { Expect: '100-continue' } });
    await once(upload, 'continue');
    assert.equal((await json((await once(upload.end(LARGE), 'response'))[0])).body, digest(LARGE));
    assert.notEqual(await get(`${path}/broken`).then((r) => r.status, () => 'aborted'), 200);
});

eachWay('a compressed body is read decoded', async (route) => {
    const path = await route('const response = await next(); return new Response((await response.text()).toUpperCase(), response);');
    const { text, headers } = await get(`${path}/gzip`, { headers: { 'Accept-Encoding': 'gzip' } });
    assert.deepEqual([text, headers['content-encoding']], ['TEXT', undefined]);
});

eachWay('a WebSocket passes', async (route) => {
    const socket = new WebSocket(`${bench.gateway.proxyUrl}${await route(MARK)}/`);
    const [[{ headers }]] = await Promise.all([once(socket, 'upgrade'), once(socket, 'open')]);
    assert.equal(headers['x-seen'], '101');
    socket.send('hi');
    assert.equal(String((await once(socket, 'message'))[0]), 'echo hi');
    socket.close(1000);
    assert.equal((await once(socket, 'close'))[0], 1000);
});

eachWay('middleware can accept the WebSocket of the upstream', async (route) => {
    const path = await route(`const { webSocket } = await next(), [client, server] = new WebSocketPair();
        webSocket.accept(); server.accept();
        server.onmessage = (event) => webSocket.send(event.data + "!");
        webSocket.onmessage = (event) => server.send(event.data);
        return new Response(null, { status: 101, webSocket: client });`);
    const socket = new WebSocket(`${bench.gateway.proxyUrl}${path}/`);
    await once(socket, 'open');
    socket.send('hi');
    assert.equal(String((await once(socket, 'message'))[0]), 'echo hi!');
    socket.terminate();
});

eachWay('gRPC streams both ways, and keeps its trailers', async (route, t) => {
    const session = http2.connect(bench.gateway.proxyUrl);
    t.after(() => session.destroy());
    const open = (path) => session.request({ ':method': 'POST', ':path': `${path}/Chat`, 'content-type': 'application/grpc', 'x-call': 'mine' });
    const path = await route(MARK, { service: 'grpc' });
    const call = open(path);
    for (const message of [Buffer.of(0, 0, 0, 0, 1, 7), Buffer.of(0, 0, 0, 0, 1, 8)]) {
        call.write(message);
        assert.deepEqual(await once(call, 'data'), [message]);
    }
    const [trailers] = await once(call.end(), 'trailers');
    assert.deepEqual([trailers['grpc-status'], trailers['x-call']], ['0', 'mine']);
    const web = await get(`${path}/Chat`, { method: 'POST', body: Buffer.of(0, 0, 0, 0, 1, 7), headers: { 'Content-Type': 'application/grpc-web' } });
    assert.deepEqual([web.headers['content-type'], web.text.match(/grpc-status: ?0/g)?.length], ['application/grpc-web', 1]);
    const [head, flags] = await once(open(await route(MARK, { service: 'dead' })).end('x'), 'response');
    assert.deepEqual([head['grpc-status'], head['x-seen'], flags & http2.constants.NGHTTP2_FLAG_END_STREAM], ['14', '200', 1]);
});

eachWay('the cache is inside, and keeps callers and changed headers apart', async (route) => {
    const path = await route(`request.headers.set("X-Group", request.headers.get("X-Wish") ?? ""); ${MARK}`, { policies: { auth: AUTH, cache: {} } });
    const numbers = [];
    for (const [caller, wish] of [['ada', 'a'], ['bob', 'a'], ['ada', 'b'], ['ada', 'a'], ['bob', 'a']]) {
        const response = await get(`${path}/cached`, { headers: { ...as(caller).headers, 'X-Wish': wish } });
        assert.deepEqual([response.json.headers['x-dgate-caller'], response.json.headers['x-group'], response.headers['x-seen']], [caller, wish, '200']);
        numbers.push(response.json.number);
    }
    assert.deepEqual(numbers.slice(3), numbers.slice(0, 2));
});

eachWay('a request that selects a further guard gets 403', async (route) => {
    const path = await route(`const url = new URL(request.url.replace("/en/", "/")), headers = new Headers(request.headers);
        if (url.searchParams.has("staff")) headers.set("X-Staff", "1");
        const response = await next(new Request(url, { method: url.searchParams.get("method") ?? "GET", headers }));
        response.headers.set("X-Seen", "1");
        return response;`);
    const other = (name, fields) => bench.gateway.put('route', { name: `${path.slice(1)}-${name}`, paths: [`${path}/${name}/**`], methods: ['*'], service: 'up', ...fields });
    await other('admin', { policies: { auth: AUTH }, guards: true });
    await other('metrics', { service: undefined, policies: { respond: { status: 404 } } });
    await other('old', { service: undefined, policies: { redirect: { to: '/' } } });
    await other('items', { methods: ['DELETE'], policies: { auth: AUTH } });
    await other('tools', { when: { headers: { 'X-Staff': '1' } }, policies: { auth: AUTH }, tags: ['accept:condition_bypass'] });
    for (const rest of ['en/admin/a', 'en/ADMIN/a', 'en//admin/a', 'en/admin%2Fa', 'en/metrics/a', 'items/1?method=DELETE', 'tools/1?staff']) {
        const response = await get(`${path}/${rest}`);
        assert.deepEqual([rest, ...outcome(response), response.headers['x-seen']], [rest, 403, 'path_guarded', '1']);
    }
    for (const rest of ['en/shop', 'en/old/a', 'items/1?method=PUT', 'shop?staff']) assert.equal((await get(`${path}/${rest}`)).status, 200, rest);
});

eachWay('a call that the middleware gives up is cancelled', async (route) => {
    for (const code of ['return Promise.race([next(), new Promise((done) => setTimeout(done, 20, own))]);',
        'return next(new Request(request, { signal: AbortSignal.timeout(20) })).catch(() => own);', 'void next(); return own;']) {
        assert.equal((await get(`${await route(`const own = new Response("own"); ${code}`)}/hang`)).text, 'own');
        await until('the upstream sees that', () => bench.open.size === 0);
    }
    const late = await get(`${await route(MARK, { attemptTimeout: '300ms' })}/hang`);
    assert.deepEqual([...outcome(late), late.headers['x-seen']], [504, 'upstream_timeout', '504']);
});

eachWay('a callback queue keeps each caller', async (route) => {
    const queue = `const tasks = [];
        const queued = (work) => new Promise((resolve) => {
            const task = async () => { resolve(await work()); tasks.shift(); tasks[0]?.(); };
            if (tasks.push(task) === 1) task();
        });`;
    const path = await route('return queued(() => next(request));', { policies: { auth: AUTH, headers: { request: { set: { 'X-User': '{caller}' } } } } }, queue);
    const callers = Array.from({ length: 40 }, (_, i) => (i % 2 ? 'ada' : 'bob'));
    assert.deepEqual(await Promise.all(callers.map(async (caller) => (await get(`${path}/`, as(caller))).json.headers?.['x-user'])), callers);
});

eachWay('a range that is passed on keeps its headers', async (route) => {
    for (const code of ['const response = await next(); return new Response(response.body, response);', 'await next(); return next();']) {
        const { status, text, headers } = await get(`${await route(code, bench.folder)}/file`, { headers: { Range: 'bytes=1-2' } });
        assert.deepEqual([status, text, headers['content-range'], 'etag' in headers], [206, 'il', 'bytes 1-2/4', true], code);
    }
});

eachWay('a range that is read or replaced becomes the whole body, unless the module asked for it', async (route) => {
    for (const [result, expected] of [
        ['new Response((await response.text()).replace(/,.*2/, ""), response)', '{"a":1}'],
        ['Response.json((await response.json()).a)', '1'],
        ['editJson(response, (body) => { delete body.secret; })', '{"a":1}'],
        ['new Response(response.body.pipeThrough(new TransformStream()), response)', '{"a":1,"secret":2}'],
        ['(await response.clone().text()).includes("secret") ? new Response("found") : response', 'found'],
        ['new Response(await (await next(new Request(request, { headers: { Range: "bytes=2-2" } }))).text())', 'a'],
    ]) {
        const path = await route(`const response = await next(); return ${result};`, bench.folder, 'import { editJson } from "dgate";');
        for (const file of result.startsWith('editJson') ? ['a.json'] : ['a.json', 'a.txt', 'a.bin']) {
            const { status, text, headers } = await get(`${path}/${file}`, { headers: { Range: 'bytes=1-2' } });
            assert.deepEqual([status, text, headers['content-range']], [200, expected, undefined], result + file);
        }
    }
});

eachWay('a range of a page passes the modules once, and cannot skip their edit', async (route) => {
    const code = `if (used.has(request.headers.get("Token"))) return new Response("replayed", { status: 403 });
        used.add(request.headers.get("Token"));
        const response = await next();
        if (response.status !== 200 || !response.headers.get("Content-Type").startsWith("text/html")) return response;
        return new HTMLRewriter().on("b", { element(e) { e.setInnerContent("new"); } }).transform(response);`;
    for (const [source, fields] of Object.entries({ upstream: {}, cache: { policies: { cache: {} } }, folder: bench.folder })) {
        const path = await route(code, fields, 'const used = new Set();');
        for (const [Token, Range] of ['bytes=3-5', undefined, 'bytes=3-5', 'bytes=0-', 'bytes=0-1,3-5', 'bytes=10-'].entries()) {
            const { status, text, headers } = await get(`${path}/a.html`, { headers: { Token, ...(Range && { Range }) } });
            assert.deepEqual([status, text, headers['content-range']], [200, '<b>new</b>', undefined], `${source} ${Range}`);
        }
    }
});

test('so does a range of other text, but a video keeps its own', async () => {
    const path = await bench.route(middleware('const response = await next(); return response.status === 200 ? new Response(`${await response.text()}!`, response) : response;'));
    for (const type of ['text/plain', 'text/css', 'application/javascript', 'application/xml', 'image/svg+xml', 'application/x-ndjson', 'application/vnd.apple.mpegurl', 'video/mp4']) {
        const { status, text } = await get(`${path}/a.html`, { headers: { Range: 'bytes=3-5', 'X-Type': type } });
        assert.deepEqual([status, text], type === 'video/mp4' ? [206, 'old'] : [200, '<b>old</b>!'], type);
    }
});

test('a page keeps its ranges behind middleware that names no reader', async () => {
    for (const fields of [{}, bench.folder]) {
        const { status, text } = await get(`${await bench.route(PASS, fields)}/a.html`, { headers: { Range: 'bytes=3-5' } });
        assert.deepEqual([status, text], [206, 'old']);
    }
});

eachWay('editJson() passes a failure of the gateway unedited, but no other error', async (route) => {
    const edit = (fields) => route('return editJson(await next(), (body) => ({ wrapped: body }));', fields, 'import { editJson } from "dgate";');
    assert.deepEqual(outcome(await get(`${await edit({ service: 'dead' })}/`)), [502, 'upstream_connect_failed']);
    assert.deepEqual((await get(`${await edit({})}/failed`)).json, { wrapped: { code: 'upstream_connect_failed' } });
});

test('a request body that expands beyond the limit gets 413', async () => {
    const path = await bench.route('export function requestModifier(ctx) { ctx.request().readJson(); }');
    const post = (length) => get(`${path}/`, { method: 'POST', headers: { 'Content-Encoding': 'gzip' }, body: gzipSync(JSON.stringify('a'.repeat(length))) });
    assert.deepEqual(outcome(await post(LARGE.length)), [413, 'module_body_too_large']);
    assert.equal((await post(10)).status, 200);
});

test('a request that fails because a queue has run its fetch as another one logs the fix', async () => {
    const path = await bench.route(middleware(`if (request.url.endsWith("/first")) return await turn.promise.then((task) => task()), new Response("first");
        return new Promise((resolve, reject) => turn.resolve(() => void fetch("${bench.upstreamUrl}/hang").then(resolve, reject)));`, 'const turn = Promise.withResolvers();'));
    const responses = await Promise.all(['first', 'second'].map((name) => get(`${path}/${name}`)));
    assert.deepEqual(responses.map(({ status }) => status), [200, 500]);
    await bench.gateway.logged(/the request has ended.*it ran as another request: in a shared queue/);
});

eachWay('a returning visitor gets the edited page, and 304 for the rest', async (route) => {
    const plain = await bench.route([], bench.folder);
    const path = await route(`const response = await next();
        if (!response.headers.get("Content-Type")?.startsWith("text/html")) return response;
        return new HTMLRewriter().on("b", { element(e) { e.setInnerContent("new"); } }).transform(response);`, bench.folder);
    for (const [file, status, text] of [['a.html', 200, '<b>new</b>'], ['a.json', 304, ''], ['large', 304, '']]) {
        const known = (await get(`${plain}/${file}`, { method: 'HEAD' })).headers;
        for (const headers of [{ 'If-None-Match': known.etag }, { 'If-Modified-Since': known['last-modified'] }]) {
            const response = await get(`${path}/${file}`, { headers });
            assert.deepEqual([response.status, response.text, response.headers.etag], [status, text, status === 304 ? known.etag : undefined], file);
        }
    }
    assert.equal((await get(`${path}/a.json`, { headers: { 'If-None-Match': '"other"' } })).status, 200);
});

test('a returning visitor gets a body that a loop has edited', async () => {
    const path = await bench.route(middleware(`const response = await next();
        if (response.body === null) return response;
        let length = 0;
        for await (const chunk of response.body) length += chunk.length;
        return new Response(String(length), response);`));
    const { status, text } = await get(`${path}/tagged`, { headers: { 'If-None-Match': '"1"' } });
    assert.deepEqual([status, text], [200, '5']);
});

eachWay('an upstream and its cache settle no range or condition of an edited response', async (route) => {
    for (const policies of [{}, { cache: {} }]) {
        const path = await route('const response = await next(); return request.url.includes("/edit/") ? new Response(await response.text() + "!", response) : response;', { policies });
        const known = { headers: { 'If-None-Match': '"1"' } };
        for (const [folder, options, expected] of [['pass', known, [304, '']], ['edit', known, [200, 'whole!']], ['edit', { headers: { Range: 'bytes=0-1' } }, [200, 'whole!']], ['pass', known, [304, '']]]) {
            const { status, text } = await get(`${path}/${folder}/tagged`, options);
            assert.deepEqual([status, text], expected, JSON.stringify([policies, folder, options]));
        }
    }
});

eachWay('a response keeps its missing type, header lines and trailers, and the target its bytes', async (route) => {
    const path = `${await route(MARK)}/{a}/untyped?f='a'`;
    const [response] = await once(http.get(bench.gateway.proxyUrl, { path, headers: { TE: 'trailers' } }), 'response');
    await once(response.resume(), 'end');
    const { headers, rawHeaders, trailers } = response;
    assert.deepEqual([headers['content-type'], rawHeaders.filter((text) => /^www-auth/i.test(text)).length, trailers['x-sum']], [undefined, 2, '1']);
    const [direct] = await once(http.get(bench.gateway.proxyUrl, { path: path.replace(/^\/\w+/, await bench.route([])) }), 'response');
    assert.equal(headers['x-target'].replace(/^\/\w+/, ''), direct.resume().headers['x-target'].replace(/^\/\w+/, ''));
});

eachWay('a prefix that is added, removed or replaced is mapped back in Location', async (route) => {
    const path = await route('return next(request.headers.get("X-To"));', { service: 'paths' });
    for (const to of ['/moved', `/b${path}/moved`, '/b/moved'])
        assert.equal((await get(`${path}/moved`, { headers: { 'X-To': to } })).headers.location, `${path}/moved/`, to);
    assert.equal((await get(`${path}/other`, { headers: { 'X-To': '/b/moved' } })).headers.location, '/b/moved/');
});

eachWay('a GET with a body can be copied and edited, and a header can be any text', async (route) => {
    const path = await route(`const copy = new Request(request, { headers: new Headers(request.headers) });
        copy.headers.set("X-User", "\\u0141ukasz");
        return next(await editJson(copy, (body) => { body.size = 10; }));`, {}, 'import { editJson } from "dgate";');
    const headers = { 'Content-Type': 'application/json', 'Content-Length': 2, 'X-Bytes': '\xe9' };
    const sent = await json((await once(http.request(`${bench.gateway.proxyUrl}${path}/`, { headers }).end(Buffer.from('{}')), 'response'))[0]);
    assert.deepEqual([sent.method, sent.body, Buffer.from(sent.headers['x-user'], 'latin1').toString(), sent.headers['x-bytes']], ['GET', '{"size":10}', '\u0141ukasz', '\xe9']);
});

test('request.url has the host that a trusted proxy names', async () => {
    const path = await bench.route(middleware(`if (request.url.endsWith("/outer")) return ctx.fetchRoute(new URL("inner", request.url));
        await next();
        return new Response(new URL((await next()).url).origin + " " + request.url);`));
    const headers = { 'X-Forwarded-For': '192.0.2.9', 'X-Forwarded-Proto': 'https', 'X-Forwarded-Host': 'shop.example' };
    for (const [localAddress, origin] of [['127.0.0.2', 'https://shop.example'], ['127.0.0.1', bench.gateway.proxyUrl]]) {
        const [response] = await once(http.get(`${bench.gateway.proxyUrl}${path}/outer`, { localAddress, headers }), 'response');
        assert.equal(await textOf(response), `${origin} ${origin}${path}/inner`);
    }
});

test('the time that a client takes for its body does not count for wall', async () => {
    await bench.gateway.module('patient', middleware('return next(request.clone());'), { limits: { wall: '100ms' } });
    await bench.gateway.module('stuck', middleware('await request.text(); await new Promise(() => {});'), { limits: { wall: '100ms' } });
    const [patient, stuck] = [await bench.route([], { modules: ['patient'] }), await bench.route([], { modules: ['stuck'] })];
    const upload = http.request(`${bench.gateway.proxyUrl}${patient}/`, { method: 'PUT', headers: { Expect: '100-continue' } });
    const responded = once(upload, 'response');
    await once(upload, 'continue');
    upload.write('a');
    for (let i = 0; i < 2; i++) assert.deepEqual(outcome(await get(`${stuck}/`, { method: 'PUT', body: 'a' })), [504, 'module_timeout']);
    upload.end('b');
    assert.equal((await json((await responded)[0])).body, 'ab');
});

test('a request counts once while it is active', async () => {
    const active = async () => Number(/^dgate_requests_active\S* (\d+)$/m.exec((await bench.gateway.admin('GET', '/metrics')).text)[1]);
    const request = http.get(`${bench.gateway.proxyUrl}${await bench.route(WAYS['an inner request'](MARK))}/hang`).on('error', () => {});
    await until('the upstream has it', () => bench.open.size === 1);
    await until('it counts once', async () => (await active()) === 1);
    request.destroy();
    await until('it has ended', async () => (await active()) === 0);
});

test('request.path keeps the escapes of its unchanged segments', async () => {
    const path = await bench.route(`export function requestModifier(ctx) {
        const request = ctx.request();
        request.path = request.headers.get("X-To").replace("*", () => request.path);
    }`);
    for (const rest of ['/group%2Frepo', '/a%3Bb/caf%E9/100%25']) {
        for (const to of ['/v2*', '*/raw', '*.json', '*'])
            assert.equal((await get(path + rest, { headers: { 'X-To': to } })).json.url, to.replace('*', path + rest));
    }
    assert.equal((await get(`${path}/a%2Fb`, { headers: { 'X-To': '/fixed/b' } })).json.url, '/fixed/b');
});

eachWay('the sticky cookie names the endpoint whose response is returned', async (route) => {
    await bench.gateway.put('service', { name: 'sticky', urls: ['a', 'b'].map((name) => `${bench.upstreamUrl}/${name}`), sticky: { cookie: 'at', salt: 'a salt that is long enough' } });
    const path = await route(MARK, { service: 'sticky' });
    const response = await get(`${path}/cached`);
    const [cookie, ...others] = response.headers['set-cookie'];
    assert.deepEqual([(await get(`${path}/cached`, { headers: { Cookie: cookie.split(';')[0] } })).json.url, others], [response.json.url, []]);
});

// Each result has the body of one call, which names the endpoint.
async function assertPinned(path, options, label) {
    const response = await get(`${path}/`, options);
    const [cookie, ...others] = response.headers['set-cookie'] ?? [''];
    assert.deepEqual([cookie.slice(0, 3), others], ['at=', []], label);
    const again = await get(`${path}/`, { ...options, headers: { Cookie: cookie.split(';')[0] } });
    assert.deepEqual([again.json.url, again.headers['set-cookie']], [response.json.url, undefined], label);
}
const putPinned = () => bench.gateway.put('service', { name: 'pinned', urls: ['a', 'b', 'c'].map((name) => `${bench.upstreamUrl}/${name}`), sticky: { cookie: 'at' } });

eachWay('a new response gets the sticky cookie of the call whose body it has', async (route) => {
    await putPinned();
    for (const [service, call, options] of [
        ['pinned', 'next()'],
        ['up', 'next(request, { service: "pinned" })'],
        ['pinned', 'next().then(() => next())'],
        ['pinned', 'next(new Request(request.url, { headers: request.headers }))', { method: 'POST', body: 'left unread' }],
    ]) await assertPinned(await route(`return new Response(await (await ${call}).text());`, { service }), options, call);
});

test('a new response gets the sticky cookie of a service that a later module chooses, and of any fetch of a program', async () => {
    await putPinned();
    const program = (code) => `export default { async fetch(request, env, ctx) { ${code} return new Response(await response.text()); } };`;
    const choosing = 'export function requestModifier(ctx) { ctx.request().service = "pinned"; }';
    for (const [service, ...sources] of [
        ['up', middleware('return new Response(await (await next()).text());'), choosing],
        ['pinned', program('const response = await fetch(request.url, { headers: Object.fromEntries(request.headers) });')],
        ['pinned', program('ctx.waitUntil(null); await fetch(request); const response = await fetch(request);')],
    ]) await assertPinned(await bench.route(sources, { service }), {}, sources[0]);
    const path = await bench.route(program('const response = await fetch(request.url);'), { service: 'pinned' });
    assert.equal((await get(`${path}/`, { headers: { Cookie: 'at=1' } })).headers['set-cookie'], undefined);
});

eachWay('work after the response can read its headers', async (route) => {
    const path = await route(`const response = await next();
        ctx.waitUntil(new Promise((done) => setTimeout(done, 50)).then(() => console.warn(request.url, "had", response.headers.get("X-Internal"))));
        return response;`);
    await get(`${path}/`);
    await bench.gateway.logged(`${path}/ had 1`);
});

test('misuse gets a message with the fix', async () => {
    const cases = [
        ['await next(request); await next(request);', /request\.clone\(\)/],
        ['await request.text(); await next();', /request\.clone\(\)/],
        ['await next(new Request(request.url, request)); await next(request);', /request\.clone\(\)/],
        ['await next("https://other.example/");', /use fetch\(\) for https:\/\/other\.example/],
        ['await next("relative");', /starts with "\/"/],
        ['await next(request, {});', /new Request\(request, options\)/],
        ['await fetch(request);', /call next\(request\)/],
        ['await fetch(request.clone());', /call next\(request\)/],
        ['for (;;) await next(new Request(request.url));', /limit fetches/],
    ];
    const branches = cases.map(([code], i) => `if (request.url.endsWith("/${i}")) { ${code} }`).join('\n');
    const path = await bench.route(middleware(`try { ${branches} } catch (error) { return new Response(error.message); }`));
    for (const [i, [, message]] of cases.entries()) assert.match((await get(`${path}/${i}`, { method: 'POST', body: 'data' })).text, message);
    assert.deepEqual(outcome(await get(`${path}/none`)), [500, 'module_failed']);
    await bench.gateway.logged('middleware returned undefined instead of a Response');
    assert.equal((await get(`${await bench.route(middleware('const response = await next(); await response.text(); return response;'))}/`)).status, 500);
    await bench.gateway.logged('a Response whose body was already read');
    await assert.rejects(bench.gateway.module('worker', PASS, { workersMode: true }), /remove workersMode/);
});

test('fetch() is the network, and next() ends with its request', async () => {
    const path = await bench.route(middleware(`if (saved) return new Response(await saved().catch((error) => error.name));
        saved = next;
        return fetch(request.url);`, 'let saved;'), { policies: { auth: AUTH } });
    assert.equal((await get(`${path}/`, as('ada'))).status, 401);
    assert.equal((await get(`${path}/`, as('bob'))).text, 'AbortError');
});

test('further calls count once for limits, and the body limit bounds a clone', async () => {
    const path = await bench.route(middleware('await next(request.clone()); await next(request.clone()); return next(request);'), { rateLimit: 2, ratePeriod: '1h' });
    assert.equal((await get(`${path}/`, { method: 'POST', body: 'data' })).json.body, 'data');
    const upload = http.request(`${bench.gateway.proxyUrl}${path}/`, { method: 'PUT' }).on('error', () => {});
    assert.equal((await json((await once(upload.end(LARGE), 'response'))[0])).code, 'module_body_too_large');
    assert.equal((await get(`${path}/`)).status, 429);
});

test('a folder obeys the passed request', async () => {
    const path = await bench.route(middleware(`if (request.headers.has("X-Whole")) request.headers.delete("Range"); ${MARK}`), bench.folder);
    const whole = await get(`${path}/file`, { headers: { Range: 'bytes=1-2', 'X-Whole': '1' } });
    assert.deepEqual([whole.text, whole.headers['x-seen'], whole.headers['content-length']], ['file', '200', '4']);
    assert.equal((await get(`${path}/file`, { headers: { Range: 'bytes=1-2' } })).text, 'il');
    assert.equal((await get(`${path}/file`, { headers: { 'If-None-Match': whole.headers.etag } })).headers['x-seen'], '304');
    assert.equal((await get(`${path}/file`, { method: 'HEAD' })).headers['content-length'], '4');
    assert.equal(digest((await get(`${path}/large`)).bytes), digest(LARGE));
});

test('it runs after auth, as a guard, and before a fixed response', async () => {
    const fixed = { service: undefined, policies: { auth: AUTH, respond: { status: 200, text: 'ok' } } };
    const guarded = await bench.route([], { ...fixed, guards: [await bench.module(middleware(MARK))] });
    const seen = async (...args) => get(...args).then((response) => [response.status, response.headers['x-seen']]);
    assert.deepEqual([await seen(`${guarded}/`), await seen(`${guarded}/`, as('ada'))], [[401, undefined], [200, '200']]);
    const source = 'export const requestModifier = () => new Response(null, { status: 400 });';
    const open = await bench.route(source, fixed);
    assert.deepEqual([await seen(`${open}/`), await seen(`${open}/`, as('ada'))], [[401, undefined], [400, undefined]]);
    await bench.gateway.module(await bench.module(source), middleware(MARK));
    assert.deepEqual(await seen(`${open}/`, as('ada')), [200, '200']);
});

test('ctx has options, parameters, secrets and the values of other modules', async () => {
    await bench.gateway.put('secret', { name: 'token', data: 'hidden' });
    const outer = middleware(`ctx.set("down", 1); await next();
        return Response.json([ctx.props, ctx.pathParam("id"), ctx.env.token, ctx.caller().name, ctx.get("up")]);`);
    const inner = 'export function requestModifier(ctx) { ctx.set("up", ctx.get("down") + ctx.pathParam("id") + ctx.caller().name); }';
    const modules = [{ name: await bench.module(outer), options: { a: 1 } }, await bench.module(PASS), await bench.module(inner)];
    await bench.route([], { paths: ['/items/{id}'], modules, policies: { auth: AUTH } });
    assert.deepEqual((await get('/items/7', as('ada'))).json, [{ a: 1 }, '7', 'hidden', 'ada', '17ada']);
    assert.equal((await get(`${await bench.route(middleware('ctx.passThroughOnException(); throw new Error("planned");'))}/`)).json.method, 'GET');
});

test('programs, retries and errorHandlers work on both sides', async () => {
    const program = (name) => `export default { async fetch(q) { await fetch(q); const r = await fetch(q); r.headers.append("X-Seen", "${name}"); return r; } };`;
    const appends = middleware(MARK.replace('.set', '.append'));
    assert.equal((await get(`${await bench.route([program('outer'), appends, program('inner')])}/`)).headers['x-seen'], 'inner, 200, outer');
    const retry = (hook) => `export function requestModifier(ctx) { if (ctx.get("failed")) ctx.request().service = "up"; }
        export function ${hook}(ctx) { if (!ctx.get("failed")) { ctx.set("failed", true); ctx.retry(); } }`;
    for (const sources of [[appends, retry('errorHandler')], [retry('responseModifier'), appends]])
        assert.equal((await get(`${await bench.route(sources, { service: 'dead' })}/`)).headers['x-seen'], '200');
    const rescue = 'export const errorHandler = (ctx, error) => new Response(error.code, { status: 203 });';
    for (const sources of [[rescue, appends], [appends, rescue]]) {
        const response = await get(`${await bench.route(sources, { service: 'dead' })}/`);
        assert.deepEqual([response.text, response.headers['x-seen']], ['upstream_connect_failed', '203']);
    }
});

test('a request has one log line and one trace', async () => {
    const { gateway } = bench;
    const path = await bench.route([middleware(MARK), PASS, 'export function requestFinished(ctx) { ctx.setLogField("end", 1); } export function requestModifier(ctx) { ctx.setLogField("start", 1); }']);
    const { id } = (await gateway.admin('POST', '/api/v1/traces', { route: path.slice(1), count: 1 })).json.data;
    const lines = await bench.logOf(await get(`${path}/`));
    assert.deepEqual(lines.map((l) => [l.status, l.upstream, l.service, l.custom_start, l.custom_end]), [[200, bench.upstreamUrl, 'up', 1, 1]]);
    const { steps } = await until('the trace has the request', async () => (await gateway.admin('GET', `/api/v1/traces/${id}`)).json.data.requests[0]);
    assert.equal(steps.find((s) => s.type === 'upstream').name, bench.upstreamUrl, JSON.stringify(steps));
    assert.deepEqual(steps.map((s) => s.type).filter((type) => type !== 'gateway'), ['route', 'module', 'module', 'module', 'upstream', 'module', 'module', 'response']);
});

test('a trace keeps the code of a rejection that middleware has replaced', async () => {
    const { gateway } = bench;
    const replaces = middleware('await (await next()).text(); await new Promise((done) => setTimeout(done, 1)); return new Response("mine");');
    const path = await bench.route([replaces, 'export function requestModifier(ctx) { return ctx.reject(403, "no_entry", "go away"); }']);
    const { id } = (await gateway.admin('POST', '/api/v1/traces', { route: path.slice(1), count: 1 })).json.data;
    assert.equal((await get(`${path}/`)).text, 'mine');
    const { steps } = await until('the trace has the request', async () => (await gateway.admin('GET', `/api/v1/traces/${id}`)).json.data.requests[0]);
    assert.deepEqual(steps.filter((s) => s.outcome === 'rejected').map((s) => s.code), ['no_entry']);
});

test('a canary that fails behind middleware is rolled back', async () => {
    const stable = middleware('return next(request); /* stable */');
    const path = await bench.route([middleware('await next(); return new Response("hidden");'), stable]);
    await bench.gateway.module('broken', middleware('throw new Error("planned");'), { versionOf: await bench.module(stable), share: 100 });
    await until('it is rolled back', async () => (await get(`${path}/`)) && /canary module default\/broken is rolled back/.test(bench.gateway.log));
});

test('a canary that is no middleware gets a warning', async () => {
    const stable = middleware('return next(request); /* replaced */');
    await bench.route(stable);
    const canary = { name: 'without', payloadRaw: 'export function responseModifier() {}', canaryOf: await bench.module(stable), percent: 5 };
    assert.match((await bench.gateway.admin('PUT', '/api/v1/module', canary)).json.warnings.join(), /lacks the requestModifier or middleware/);
});

test("the console's test request runs it", async () => {
    const modules = [{ name: 'mark', payloadRaw: middleware(`await next(); ${MARK}`) }];
    const { text } = await bench.gateway.admin('POST', '/api/v1/module-run', { modules, request: { path: '/file' }, upstream: bench.upstreamUrl });
    assert.match(text, /x-seen\W+200.*"body":"upstream/i);
});

test('each way to import it counts, and a misplaced one is rejected', async () => {
    const fixed = { service: undefined, policies: { respond: { status: 200 } } };
    const fn = '() => new Response(null, { status: 401 })';
    const library = `import { middleware } from "dgate"; export const deny = () => middleware(${fn});`;
    for (const sources of [`import * as d from "dgate"; export default d.middleware(${fn});`, `import d from "dgate"; export default d.middleware(${fn});`,
        `import { middleware as m } from "dgate"; function errorHandler() {} export default m(${fn});`, `module.exports = require("dgate").middleware(${fn});`,
        `const { middleware } = await import("dgate"); export default middleware(${fn});`, [library, `import { deny } from "${await bench.module(library)}"; export default deny();`]])
        assert.equal((await get(`${await bench.route(sources, fixed)}/`)).status, 401, sources);
    await assert.rejects(bench.route(`import { middleware } from "dgate"; export const check = middleware(${fn});`), /export default middleware/);
    await assert.rejects(bench.route(`${PASS} export function requestModifier() {}`), /both middleware and requestModifier/);
    await assert.rejects(bench.route(`export default require("dgate")["middle" + "ware"](${fn});`), /hides where its middleware comes from/);
});

test('a requestModifier whose path skips a guard gets 403, and causes one warning', async () => {
    const path = await bench.route('export function requestModifier(ctx) { ctx.request().path = ctx.request().path.replace("/en/", "/"); }');
    await bench.route([], { paths: [`${path}/admin/**`], policies: { auth: AUTH } });
    assert.equal((await get(`${path}/en/shop`)).json.url, `${path}/shop`);
    for (const rest of ['admin/a', 'admin/b']) assert.deepEqual(outcome(await get(`${path}/en/${rest}`)), [403, 'path_guarded']);
    await bench.logOf(await get(`${path}/`));
    await bench.gateway.logged(`passes ${path}/en/admin/a on as GET ${path}/admin/a`);
    assert.equal(bench.gateway.log.split(`passes ${path}/`).length, 2);
});

test("the namespace's middleware runs first, with one instance for all routes", async (t) => {
    const { gateway } = bench;
    const counts = middleware('const response = await next(); response.headers.append("X-Seen", `call ${++calls}`); return response;', 'let calls = 0;');
    await gateway.module('counts', counts, { scope: 'namespace' });
    const paths = [await bench.route(middleware(MARK)), await bench.route([], bench.folder), await bench.route([], { service: undefined, policies: { redirect: { to: '/' } } })];
    await gateway.put('namespace', { name: 'default', modules: ['counts'] });
    t.after(() => gateway.put('namespace', { name: 'default', modules: [] }));
    const seen = [];
    for (const path of paths) seen.push((await get(`${path}/file`)).headers['x-seen']);
    assert.deepEqual(seen, ['200, call 1', 'call 2', 'call 3']);
});

test('a queue with background timers keeps each caller', async () => {
    const queue = 'const tasks = []; setInterval(() => tasks.shift()?.(), 1);';
    await bench.gateway.module('paced', middleware('return new Promise((done) => tasks.push(() => done(next())));', queue), { background: true });
    const path = await bench.route([], { modules: ['paced'], policies: { auth: AUTH } });
    const callers = ['ada', 'bob', 'bob', 'ada'];
    assert.deepEqual(await Promise.all(callers.map(async (caller) => (await get(`${path}/`, as(caller))).json.headers?.['x-dgate-caller'])), callers);
});
