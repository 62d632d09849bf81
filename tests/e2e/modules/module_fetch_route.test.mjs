// ctx.fetchRoute(): subrequests through the routes of a namespace.
import assert from 'node:assert/strict';
import { createHmac, X509Certificate } from 'node:crypto';
import http from 'node:http';
import net from 'node:net';
import test, { after, before } from 'node:test';
import { gzipSync } from 'node:zlib';
import { TestCa } from '../lib/certificates.mjs';
import { Gateway, request, tlsPortOf, until, withGateway } from '../lib/gateway.mjs';
import { addGuardedRoute, echoUpstream, logIn, mockProvider } from '../lib/mock_provider.mjs';

let gateway;
let upstream;
let url;
const keys = {};
const held = new Map();

// Calls the path in X-Call with the init in X-Init, and returns the response.
const RELAY = `export async function requestHandler(ctx) {
    const { headers } = ctx.request();
    return ctx.fetchRoute(headers.get("x-call"), JSON.parse(headers.get("x-init") || "{}")).catch((e) => new Response(e.name, { status: 599 }));
}`;
const route = (name, more, to = gateway) => to.put('route', { name, paths: [`/${name}/**`], methods: ['*'], ...more });
const call = (path, headers = {}, init = {}, from = '/relay/') => gateway.proxy(from, { headers: { 'X-Call': path, 'X-Init': JSON.stringify(init), ...headers } });

before(async () => {
    upstream = http.createServer((req, res) => {
        if (req.url === '/check') return res.writeHead(req.headers['x-token'] === 'good' ? 200 : 403).end();
        if (req.url.endsWith('/echo')) return req.pipe(res);
        if (req.url.endsWith('/moved')) return res.writeHead(302, { Location: '/open/x' }).end();
        if (req.url.endsWith('/gzip')) return res.writeHead(200, { 'Content-Encoding': 'gzip' }).end(gzipSync('unpacked'));
        if (!req.url.endsWith('/held')) return res.end(JSON.stringify({ ...req.headers, url: req.url }));
        held.set(req.url, res.on('close', () => held.delete(req.url)));
        res.write('begun');
    });
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    url = `http://127.0.0.1:${upstream.address().port}`;
    gateway = await new Gateway({ workers: 1, proxy: { x_forwarded_for_depth: 1 }, limits: { module_queue_ms: 0 } }).start();
    await gateway.put('domain', { name: 'own', patterns: ['127.0.0.1'] });
    await gateway.put('service', { name: 'up', urls: [url] });
    await gateway.put('collection', { name: 'partners', visibility: 'private' });
    for (const [caller, groups] of [['ada', ['gold']], ['bob', []]])
        keys[caller] = (await gateway.admin('POST', '/api/v1/credential', { collection: 'partners', caller, groups })).json.data.key;
    await gateway.module('relay', RELAY);
    await route('relay', { modules: ['relay'] });
    await route('open', { service: 'up' });
    await route('gold', { service: 'up', policies: { auth: { credentials: 'partners', key: { query: 'key' }, groups: ['gold'] } } });
});

after(async () => {
    await gateway.remove();
    upstream.closeAllConnections();
    upstream.close();
});

test('the target authenticates the original credential itself', async () => {
    await route('members', { modules: ['relay'], policies: { auth: { credentials: 'partners', key: {} } } });
    assert.equal((await call('/gold/x')).json.code, 'credential_required');
    assert.equal((await call('/gold/x', { 'X-Api-Key': keys.ada }, {}, '/members/')).json['x-dgate-caller'], 'ada');
    assert.equal((await call('/gold/x', { 'X-Api-Key': keys.bob }, {}, '/members/')).status, 403);
    assert.equal((await call('/gold/x?a=1', {}, {}, `/relay/?other=2&key=${keys.ada}`)).json['x-dgate-caller'], 'ada');
    assert.equal((await call('/gold/x', { 'X-Api-Key': keys.bob }, { headers: { 'X-Api-Key': keys.ada } })).json['x-dgate-caller'], 'ada');
    assert.equal((await call('/gold/x', {}, { headers: { 'X-DGate-Caller': 'ada' } })).status, 401);
    const plain = (await call('/open/x', { 'X-Api-Key': keys.ada, Authorization: 'Bearer t', Cookie: 'a=1; b=2' }, { headers: { Cookie: 'b=3' } })).json;
    assert.deepEqual([plain['x-api-key'], plain['x-call'], plain.authorization, plain.cookie], [undefined, undefined, 'Bearer t', 'b=3; a=1']);
});

test('a token in a cookie is inherited, and so is its CSRF protection', async () => {
    const secret = 's'.repeat(40);
    const signed = [{ alg: 'HS256' }, { sub: 'ada', iss: 'me', aud: 'api', exp: 4e9 }].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    const Cookie = `token=${signed}.${createHmac('sha256', secret).update(signed).digest('base64url')}`;
    await gateway.put('secret', { name: 'jwt', data: secret });
    await route('jwt', { service: 'up', policies: { auth: { jwt: { secret: 'jwt', issuer: 'me', audience: 'api', cookie: 'token' } } } });
    const init = { method: 'POST', headers: { 'Sec-Fetch-Site': 'same-origin' } };
    assert.equal((await call('/jwt/x', { Cookie }, init)).json['x-dgate-caller'], 'ada');
    assert.equal((await call('/jwt/x', { Cookie, 'Sec-Fetch-Site': 'cross-site' }, init)).status, 403);
});

test('an OIDC session is inherited, although modules do not see its cookie', (t) => withGateway({ workers: 1 }, async (own) => {
    const provider = await mockProvider(t);
    await addGuardedRoute(own, 'app', { login: { issuer: provider.url, clientId: 'app' } }, await echoUpstream(t));
    await own.module('copy', `export default { async fetch(request, env, ctx) {
        const response = await ctx.fetchRoute("/app", { headers: request.headers });
        return Response.json([request.headers.get("cookie"), response.status, (await response.json())["x-dgate-caller"]]);
    } };`);
    await route('copy', { modules: ['copy'] }, own);
    const session = Object.values((await logIn(own, '/app')).headers).join('; ');
    assert.deepEqual((await own.proxy('/copy/', { headers: { Cookie: `a=1; ${session}` } })).json, ['a=1', 200, 'ada']);
    assert.equal((await own.proxy('/copy/')).json[1], 401);
}));

test('forward authentication gets the headers that it lists', async () => {
    await route('forward', { service: 'up', policies: { auth: { forward: { url: `${url}/check`, send: ['X-Token'] } } } });
    assert.equal((await call('/forward/x', { 'X-Token': 'good' })).status, 200);
    assert.equal((await call('/forward/x', { 'X-Token': 'bad' })).status, 403);
});

test("the target's policies and limits see the client's address, which a module cannot change", async () => {
    await route('office', { service: 'up', rateLimit: 1, ratePeriod: '1h', policies: { access: { allow: ['192.0.2.0/24'] } } });
    const forged = { headers: { 'X-Forwarded-For': '192.0.2.9', Host: 'other.test' } };
    assert.equal((await call('/office/x', { 'X-Forwarded-For': '198.51.100.1' }, forged)).status, 403);
    const { json } = await call('/office/x', { 'X-Forwarded-For': '192.0.2.7', 'X-Request-Id': 'one-request' }, forged);
    assert.deepEqual([json['x-forwarded-for'], json['x-forwarded-host'], json['x-request-id']], ['192.0.2.7', `127.0.0.1:${gateway.proxyPort}`, 'one-request']);
    assert.equal((await call('/office/x', { 'X-Forwarded-For': '192.0.2.7' })).status, 429);
});

test('it stays in the namespace', async () => {
    await gateway.put('namespace', { name: 'other' });
    await gateway.put('domain', { name: 'other', namespace: 'other', patterns: ['other.test'] });
    await route('theirs', { namespace: 'other', policies: { respond: { status: 200, text: 'theirs' } } });
    assert.equal((await gateway.proxy('/theirs/x', { headers: { Host: 'other.test' } })).text, 'theirs');
    assert.equal((await call('/theirs/x', {}, { headers: { Host: 'other.test' } })).json.code, 'no_route');
    assert.equal((await call('//other.test/theirs/x')).status, 404);
    assert.equal((await call('http://other.test/theirs/x')).text, 'TypeError');
    assert.equal((await call(`http://127.0.0.1:${gateway.proxyPort}/open/x`)).json.url, '/open/x');

    await gateway.put('domain', { name: 'moving', patterns: ['moving.test'] });
    await gateway.module('wait', 'export async function requestHandler(ctx) { await (await ctx.fetchRoute("/open/moving/held")).text(); return ctx.fetchRoute("/theirs/x"); }');
    await route('wait', { modules: ['wait'] });
    const pending = gateway.proxy('/wait/', { headers: { Host: 'moving.test' } });
    const open = await until('it waits', () => held.get('/open/moving/held'));
    await gateway.admin('DELETE', '/api/v1/domain/moving');
    await gateway.put('domain', { name: 'moving', namespace: 'other', patterns: ['moving.test'] });
    open.end();
    assert.equal((await pending).json.code, 'route_changed');
});

test('depth is at most 4, and a request makes at most 1000', async () => {
    await gateway.module('deep', `export async function requestHandler(ctx) {
        const response = await ctx.fetchRoute("/deep/");
        return new Response(response.ok ? "." + await response.text() : (await response.json()).code);
    }`);
    await route('deep', { modules: ['deep'] });
    assert.equal((await gateway.proxy('/deep/')).text, '....loop_detected');
    await gateway.module('wide', `let served = 0;
    export async function requestHandler(ctx) {
        served++;
        for (let i = 0; i < 10; i++) if (!(await ctx.fetchRoute("/wide/", { method: "HEAD" })).ok) break;
        return new Response(String(served));
    }`);
    await route('wide', { modules: ['wide'] });
    assert.equal((await gateway.proxy('/wide/')).text, '1001');
});

test('bodies pass in both directions, and redirects are returned', async () => {
    await gateway.module('pipe', 'export default { fetch: (request, env, ctx) => ctx.fetchRoute(new Request(new URL("/open/echo", request.url), request)) };');
    await route('pipe', { modules: ['pipe'] });
    const body = Buffer.alloc(20_000_000, 'more than a module may buffer');
    assert.ok((await gateway.proxy('/pipe/', { method: 'POST', body })).bytes.equals(body));
    assert.equal((await call('/open/echo', {}, { method: 'POST', body: '' })).status, 200);
    assert.equal((await call('/open/gzip')).text, 'unpacked');
    assert.equal((await call('/open/moved')).status, 302);
    for (const redirect of ['follow', 'error']) assert.equal((await call('/open/moved', {}, { redirect })).text, 'TypeError');
});

test('a stream arrives as it is sent, and a break at either end reaches the other', async () => {
    for (const side of ['client', 'upstream']) {
        const path = `/open/${side}/held`;
        let text = '';
        const socket = net.connect(gateway.proxyPort, '127.0.0.1').on('error', () => {}).on('data', (data) => (text += data));
        socket.write(`GET /relay/ HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Call: ${path}\r\n\r\n`);
        await until('the first chunk', () => text.includes('begun'));
        if (side === 'client') socket.resetAndDestroy();
        else held.get(path).destroy();
        await until('both ends are closed', () => socket.destroyed && !held.has(path));
        assert.doesNotMatch(text, /\r\n0\r\n/);
    }
});

test('programs have caller() and fetchRoute(), also after the response', async () => {
    await gateway.module('late', `const who = async (ctx) => (await (await ctx.fetchRoute("/gold/x")).json())["x-dgate-caller"];
    export default {
        fetch(request, env, ctx) {
            ctx.waitUntil(new Promise((done) => setTimeout(done, 20)).then(async () => console.log("later", ctx.caller().name, await who(ctx))));
            return Response.json(ctx.caller());
        },
    };`);
    await gateway.module('last', 'export const requestFinished = async (ctx) => console.log("last", (await ctx.fetchRoute("/gold/x")).status);');
    const policies = { auth: { credentials: 'partners', key: {} } };
    await route('late', { modules: ['late'], policies });
    await route('last', { modules: ['last'], service: 'up' });
    assert.equal((await gateway.proxy('/late/', { headers: { 'X-Api-Key': keys.ada } })).json.name, 'ada');
    await gateway.logged('later ada ada');
    await gateway.proxy('/last/', { headers: { 'X-Api-Key': keys.bob } });
    await gateway.logged('last 403');
});

test("the ctx of another request does not lend its credential", async () => {
    await gateway.module('lend', `let first;
    export async function requestHandler(ctx) {
        if (first !== undefined) return first.fetchRoute("/gold/x").catch((e) => new Response(e.name));
        first = ctx;
        return ctx.fetchRoute("/open/lend/held");
    }`);
    await route('lend', { modules: ['lend'] });
    const first = gateway.proxy('/lend/', { headers: { 'X-Api-Key': keys.ada } });
    const open = await until('it waits', () => held.get('/open/lend/held'));
    assert.equal((await gateway.proxy('/lend/')).text, 'TypeError');
    open.end();
    await first;
});

test('the target sees the client certificate, and per-client limits count once', async () => {
    const [servers, clients] = [new TestCa(), new TestCa()];
    const { certFile, keyFile } = servers.issue(['*.example.test']);
    const ada = clients.issue(['ada']);
    const config = { workers: 1, proxy: { max_requests_per_client: 1, tls: { port: 0, cert_file: certFile, key_file: keyFile } } };
    await withGateway(config, async (own) => {
        await own.put('domain', { name: 'closed', patterns: ['closed.example.test'], clientCa: clients.cert });
        await own.put('service', { name: 'up', urls: [url] });
        await own.module('relay', RELAY);
        await route('relay', { modules: ['relay'] }, own);
        await route('open', { service: 'up' }, own);
        const headers = { Host: 'closed.example.test', 'X-Call': '/open/x', 'X-Init': JSON.stringify({ headers: { 'Client-Cert': ':forged:' } }) };
        const { json } = await request(`https://127.0.0.1:${await tlsPortOf(own)}/relay/`, { ca: servers.cert, servername: headers.Host, cert: ada.cert, key: ada.key, headers });
        assert.equal(json['client-cert'], `:${new X509Certificate(ada.cert).raw.toString('base64')}:`);
        assert.equal(json['x-forwarded-proto'], 'https');
    });
});

test('a worker stops cleanly with open subrequests', () => withGateway({ workers: 1, limits: { shutdown_grace_ms: 1000 } }, async (own) => {
    await own.put('service', { name: 'up', urls: [url] });
    await own.module('hold', 'export default { fetch(request, env, ctx) { ctx.waitUntil(ctx.fetchRoute("/open/stop/held").then((r) => r.text())); return new Response(""); } };');
    await route('hold', { modules: ['hold'] }, own);
    await route('open', { service: 'up' }, own);
    await own.proxy('/hold/');
    await until('it waits', () => held.has('/open/stop/held'));
    await own.stop();
    assert.equal(own.exit.code, 0);
    assert.doesNotMatch(own.log, /Assertion|SIGSEGV|SIGABRT|signal (6|11)/);
}));
