// Modules that are whole programs: "export default { fetch(request, env, ctx) }", as in Workers, Deno, Bun and Hono.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { Gateway, until, withGateway, withUpstream } from '../lib/gateway.mjs';

let gateway;
let upstream;
let received; // the last request that the upstream got

before(async () => {
    upstream = http.createServer((req, res) => {
        let body = '';
        req.on('data', (chunk) => (body += chunk));
        req.on('end', () => {
            received = { method: req.method, url: req.url, headers: req.headers, body };
            if (req.url.startsWith('/silent')) return;
            if (req.url.startsWith('/broken')) return req.socket.destroy();
            if (req.url.startsWith('/none')) return res.writeHead(204, { ETag: '"1"' }).end();
            if (req.headers['if-none-match'] === '"1"') return res.writeHead(304, { ETag: '"1"' }).end();
            res.writeHead(req.url.startsWith('/missing') ? 404 : 200, { 'Content-Type': 'text/plain', 'X-Up': 'yes', 'Content-Length': Buffer.byteLength(`${req.method} ${req.url} ${body}`), ETag: '"1"' });
            res.end(`${req.method} ${req.url} ${body}`);
        });
    });
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    gateway = await new Gateway(
        { workers: 1, proxy: { module_env: ['GREETING'] } },
        { env: { GREETING: 'hello' } },
    ).start();
    await gateway.put('service', { name: 'up', urls: [`http://127.0.0.1:${upstream.address().port}`], retries: 0 });
});

after(async () => {
    await gateway?.remove();
    upstream?.closeAllConnections();
    upstream?.close();
});

let count = 0;
async function route(source, more = {}) {
    const n = ++count;
    await gateway.module(`p${n}`, source, { moduleType: 'javascript' });
    await gateway.put('route', { name: `p${n}`, paths: [`/p${n}`, `/p${n}/**`], methods: ['*'], modules: [`p${n}`], ...more });
    return `/p${n}`;
}
const withService = { service: 'up', stripPath: true };

test('fetch() responds on a route without a service', async () => {
    const path = await route(`
        export default {
            async fetch(request, env, ctx) {
                const url = new URL(request.url);
                return Response.json({
                    method: request.method, path: url.pathname, query: url.search, host: request.headers.get("host"),
                    agent: request.headers.get("user-agent"), body: await request.text(), own: this.own, props: typeof ctx.props,
                    signal: request.signal.aborted, redirect: request.redirect,
                });
            },
            own: 1,
        };`);
    const got = await gateway.proxy(`${path}/a%20b?c=d`, { method: 'POST', body: 'hi', headers: { 'User-Agent': 'me' } });
    assert.deepEqual([got.status, got.json], [200, {
        method: 'POST', path: `${path}/a%20b`, query: '?c=d', host: `127.0.0.1:${gateway.proxyPort}`, agent: 'me', body: 'hi', own: 1,
        props: 'object', signal: false, redirect: 'manual',
    }]);
});

test('a body streams through a program', async () => {
    const path = await route('export default { fetch: (request) => new Response(request.body) };');
    const body = 'x'.repeat(12 << 20); // more than a module may buffer
    assert.equal((await gateway.proxy(path, { method: 'POST', body })).text.length, body.length);
    assert.equal((await gateway.proxy(path)).text, '');
});

test('env has the allowed variables and the secrets of the namespace', async () => {
    const path = await route(`export default { fetch: (request, env) =>
        Response.json({ ...env, has: "KEY" in env, names: Object.keys(env).sort(), path: env.PATH }) };`);
    await gateway.put('secret', { name: 'KEY', data: 'first' });
    const expected = { GREETING: 'hello', KEY: 'first', has: true, names: ['GREETING', 'KEY'] };
    assert.deepEqual((await gateway.proxy(path)).json, expected);
    await gateway.put('secret', { name: 'KEY', data: 'second' });
    assert.equal((await gateway.proxy(path)).json.KEY, 'second');
});

test('a result that is not a Response gives a clear error', async () => {
    for (const [source, what] of [
        ['() => "text"', 'a string'],
        ['async () => {}', 'undefined'],
        ['() => ({})', 'an object of type Object'],
    ]) {
        for (const more of [{}, withService]) {
            const path = await route(`export default { fetch: ${source} };`, more);
            assert.equal((await gateway.proxy(path)).status, 500);
            await until('the log says why', () => gateway.log.includes(`fetch() returned ${what} instead of a Response`));
        }
    }
});

test('DGate hooks in a default export are called', async () => {
    const gate = 'requestModifier(ctx) { if (!this.open) ctx.response().status(401).send("who are you?"); }';
    for (const source of [
        `export default { ${gate} };`,
        `const it = { ${gate} }; export { it as default };`,
        `export default new (class { ${gate} })();`,
        `class Gate { ${gate} } export default new Gate();`,
        `export default { ${gate}, fetch: (request) => fetch(request) };`,
    ]) {
        const path = await route(source, withService);
        assert.equal((await gateway.proxy(path)).status, 401, source);
    }
});

test('with a service, the request goes there when the program fetches it', async () => {
    const path = await route('export default { fetch: (request) => fetch(request) };', withService);
    const got = await gateway.proxy(`${path}/a?b=c`, { method: 'POST', body: 'hi', headers: { 'X-Mine': '1' } });
    assert.deepEqual([got.status, got.text, got.headers['x-up'], got.headers['content-length']], [200, 'POST /a?b=c hi', 'yes', '14']);
    assert.deepEqual([received.headers['x-mine'], received.headers['x-forwarded-for']], ['1', '127.0.0.1']);
    assert.equal((await gateway.proxy(`${path}/missing`)).status, 404);
    const head = await gateway.proxy(`${path}/a`, { method: 'HEAD' });
    assert.deepEqual([head.status, head.headers.etag], [200, '"1"']);
});

test('a proxy of the request is fetched as the request', async () => {
    const path = await route(`export default { fetch(request) {
        const get = (target, name) => target[name]?.bind?.(target) ?? target[name]; // itty-router's
        return fetch(new Proxy(request, { get }));
    } };`, withService);
    const got = await gateway.proxy(`${path}/a?b=c`, { method: 'POST', body: 'hi', headers: { 'X-Mine': '1' } });
    assert.deepEqual([got.status, got.text, received.headers['x-mine'], received.headers['content-length']], [200, 'POST /a?b=c hi', '1', '2']);
});

test('a program modifies the upstream request and the client\'s response', async () => {
    const path = await route(`export default { async fetch(request, env, ctx) {
        const url = new URL(request.url);
        if (url.pathname.endsWith("/closed")) return new Response("no", { status: 403 });
        url.pathname = url.pathname.replace("/old/", "/new/");
        url.searchParams.set("by", "program");
        const next = new Request(url, request);
        next.headers.set("X-Added", "1");
        next.headers.delete("X-Secret");
        const answer = await fetch(next);
        const changed = new Response(answer.body, answer);
        changed.headers.set("X-Seen", String(answer.status));
        changed.headers.delete("X-Up");
        return changed;
    } };`, withService);
    assert.equal((await gateway.proxy(`${path}/closed`)).status, 403);
    const got = await gateway.proxy(`${path}/old/a?x=1`, { method: 'PUT', body: 'hi', headers: { 'X-Secret': '1' } });
    assert.deepEqual([got.text, got.headers['x-seen'], got.headers['x-up']], ['PUT /new/a?x=1&by=program hi', '200', undefined]);
    assert.deepEqual([received.headers['x-added'], received.headers['x-secret']], ['1', undefined]);
});

test('a program reads and replaces both bodies', async () => {
    const path = await route(`export default { async fetch(request) {
        const text = await request.text();
        const answer = await fetch(request.url, { method: request.method, body: text.toUpperCase(), headers: { "Content-Type": "a/b" } });
        return new Response("<" + (await answer.text()) + ">", answer);
    } };`, withService);
    const got = await gateway.proxy(`${path}/a`, { method: 'POST', body: 'hi', headers: { 'X-Mine': '1' } });
    assert.equal(got.text, '<POST /a HI>');
    assert.deepEqual([received.headers['content-type'], received.headers['x-mine']], ['a/b', undefined]);
});

test('a bodiless upstream response stays bodiless and keeps its headers', async () => {
    for (const made of ['new Response(answer.body, answer)', 'new Response((await answer.text()) + "!", answer)']) {
        const path = await route(`export default { async fetch(request) {
            const answer = await fetch(request);
            const changed = ${made};
            changed.headers.set("X-Seen", String(answer.status));
            return changed;
        } };`, withService);
        for (const [page, options, status] of [['none', {}, 204], ['a', { method: 'DELETE', headers: { 'If-None-Match': '"1"' } }, 304]]) {
            const got = await gateway.proxy(`${path}/${page}`, options);
            assert.deepEqual([got.status, got.headers.etag, got.headers['x-seen'], got.text], [status, '"1"', String(status), ''], made);
        }
        // The body of a GET would be longer.
        const isChanged = made.includes('!');
        assert.equal((await gateway.proxy(`${path}/a`, { headers: { 'If-None-Match': '"1"' } })).status, isChanged ? 200 : 304);
        const head = await gateway.proxy(`${path}/a`, { method: 'HEAD' });
        assert.deepEqual([head.status, head.headers['content-length'], head.headers.etag], [200, isChanged ? undefined : '8', isChanged ? undefined : '"1"'], made);
    }
    // A program that compares validators itself.
    const path = await route(`export default { async fetch(request) {
        const answer = await fetch(request.url);
        return new Response(null, { status: 304, headers: { ETag: answer.headers.get("ETag") } });
    } };`, withService);
    const got = await gateway.proxy(`${path}/a`);
    assert.deepEqual([got.status, got.headers.etag, got.text], [304, '"1"', '']);
});

test('a service can be fetched several times', async () => {
    const path = await route(`export default { async fetch(request) {
        const [a, b] = await Promise.all([fetch(request), fetch(new URL("extra?x=1", request.url))]);
        return new Response([await a.text(), await b.text()].join("|"));
    } };`, withService);
    assert.equal((await gateway.proxy(`${path}/a`)).text, 'GET /a |GET /extra?x=1 ');
});

test('a program sees an upstream failure and can respond itself', async () => {
    const catching = await route(`export default { async fetch(request) {
        try { return await fetch(request); } catch (error) { return new Response(error.name, { status: 203 }); }
    } };`, withService);
    const got = await gateway.proxy(`${catching}/broken`);
    assert.deepEqual([got.status, got.text], [203, 'TypeError']);
    const plain = await route('export default { fetch: (request) => fetch(request) };', withService);
    assert.equal((await gateway.proxy(`${plain}/broken`)).status, 502);
});

test('a program need not wait for the service', async () => {
    for (const source of [
        'try { return await fetch(request, { signal: AbortSignal.timeout(50) }); } catch (e) { return new Response(e.name); }',
        'return Promise.race([fetch(request), new Promise((done) => setTimeout(() => done(new Response("TimeoutError")), 50))]);',
    ]) {
        const path = await route(`export default { async fetch(request) { ${source} } };`, withService);
        assert.equal((await gateway.proxy(`${path}/silent`)).text, 'TimeoutError');
    }
});

test('passThroughOnException() lets the request through', async () => {
    const source = (call) => `export default { fetch(request, env, ctx) { ${call} throw new Error("lost"); } };`;
    const closed = await route(source(''), withService);
    assert.equal((await gateway.proxy(closed)).status, 500);
    const open = await route(source('ctx.passThroughOnException();'), withService);
    assert.equal((await gateway.proxy(`${open}/a`)).text, 'GET /a ');
});

test('several programs and hooks on one route work together', async () => {
    const outer = `export default { async fetch(request) {
        const answer = await fetch(request);
        return new Response("[" + (await answer.text()) + "]", answer);
    } };`;
    await gateway.module('outer', outer, { moduleType: 'javascript' });
    await gateway.module('inner', outer.replace('"["', '"("').replace('"]"', '")"'), { moduleType: 'javascript' });
    await gateway.module('field', 'export const requestModifier = (ctx) => ctx.request().headers.set("X-Field", "1");');
    await gateway.put('route', { name: 'both', paths: ['/both/**'], methods: ['*'], modules: ['outer', 'field', 'inner'], ...withService });
    assert.equal((await gateway.proxy('/both/a')).text, '[(GET /a )]');
    assert.equal(received.headers['x-field'], '1');
});

test('waitUntil() continues after the response', async () => {
    for (const more of [{}, withService]) {
        const errors = [];
        await withUpstream((req, res) => {
            errors.push(req.url);
            res.end('ok');
        }, async (url) => {
            const path = await route(`export default { async fetch(request, env, ctx) {
                ctx.waitUntil((async () => {
                    await new Promise((done) => setTimeout(done, 100));
                    await (await fetch("${url}/first")).text();
                    await fetch("${url}/" + new URL(request.url).searchParams.get("n") + request.headers.get("x-n"));
                })());
                ctx.waitUntil(Promise.reject(new Error("this one is lost")));
                return new Response("answered");
            } };`, more);
            assert.equal((await gateway.proxy(`${path}?n=4`, { headers: { 'X-N': '2' } })).text, 'answered');
            assert.deepEqual(errors, []);
            await until('the program went on', () => errors.length === 2);
            assert.deepEqual(errors, ['/first', '/42']);
            await until('the rejection is logged', () => gateway.log.includes('ctx.waitUntil(): Error: this one is lost'));
        });
    }
});

test('waitUntil() ends at the wall limit', async () => {
    const path = await route(`export default { fetch(request, env, ctx) {
        ctx.waitUntil(new Promise(() => setInterval(() => 0, 1000)));
        return new Response("answered");
    } };`);
    await gateway.module(`p${count}`, `export default { fetch(request, env, ctx) {
        ctx.waitUntil(new Promise(() => {}));
        return new Response("answered");
    } };`, { moduleType: 'javascript', limits: { wall: '200ms' } });
    assert.equal((await gateway.proxy(path)).text, 'answered');
    await until('it was ended', () => gateway.log.includes('the promise passed to ctx.waitUntil() did not settle within 200 ms'));
});

test('a reload and a stop wait for waitUntil()', async () => {
    const errors = [];
    await withUpstream((req, res) => {
        errors.push(req.url);
        res.end('ok');
    }, (url) => withGateway({ workers: 1 }, async (own) => {
        await own.module('late', `export default { fetch(request, env, ctx) {
            const { search } = new URL(request.url);
            ctx.waitUntil(new Promise((done) => setTimeout(done, 1500)).then(() => fetch("${url}/late" + search)));
            return new Response("answered");
        } };`, { moduleType: 'javascript' });
        await own.put('route', { name: 'late', paths: ['/late'], methods: ['*'], modules: ['late'] });
        assert.equal((await own.proxy('/late?reload')).text, 'answered');
        const [{ pid }] = own.children('worker');
        writeFileSync(own.file, JSON.stringify({ ...JSON.parse(readFileSync(own.file)), tags: ['reloaded'] }));
        own.child.kill('SIGHUP');
        await until('the worker is replaced', () => own.log.includes('reloaded: control and 1 worker replaced') && own.children('worker').every((c) => c.pid !== pid));
        assert.deepEqual(errors, ['/late?reload']);
        assert.equal((await own.proxy('/late?stop')).text, 'answered');
        assert.deepEqual(await own.stop(), { code: 0, signal: null });
        assert.deepEqual(errors, ['/late?reload', '/late?stop']);
    }));
});
