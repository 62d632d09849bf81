// The response cache. tests/interop/http_cache.mjs also checks RFC 9111 with a third-party suite.
import assert from 'node:assert/strict';
import http from 'node:http';
import test from 'node:test';
import { withGateway, withUpstream } from '../lib/gateway.mjs';
import { parse } from '../lib/metrics.mjs';

// handler responds as the upstream, whose requests are recorded.
async function withCache(cache, handler, fn, { route = {}, config = {}, policies = {} } = {}) {
    const requests = [];
    const respond = (req, res) => {
        requests.push({ method: req.method, url: req.url, headers: req.headers });
        return handler(req, res, requests.length);
    };
    await withUpstream(respond, (url) => withGateway(config, async (gateway) => {
        await gateway.put('service', { name: 's', urls: [url], retries: 0 });
        const put = (more = {}) => gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's', policies: { cache, ...policies }, ...route, ...more });
        if (!route.modules) await put();
        await fn(gateway, requests, put);
    }));
}

const cacheStatus = (response) => response.headers['cache-status'];
const fresh = (body, more = {}) => (req, res, n) => res.writeHead(200, { 'Cache-Control': 'max-age=600', ...more }).end(`${body}${n}`);

test('a cached response is served by all workers: whole, as a range, and without a body', () => withCache({}, fresh('answer ', { ETag: '"a,b"', 'Content-Type': 'text/plain' }), async (gateway, requests) => {
    const first = await gateway.proxy('/x?a=1');
    assert.equal(cacheStatus(first), 'dgate; fwd=uri-miss; stored');
    for (let i = 0; i < 20; i++) {
        const again = await gateway.proxy('/x?a=1');
        assert.equal(again.text, 'answer 1');
        assert.match(cacheStatus(again), /^dgate; hit; ttl=\d+$/);
        assert.match(again.headers.age, /^\d+$/);
        assert.equal(again.headers['content-type'], 'text/plain');
    }
    const send = async (headers, method = 'GET') => {
        const { status, text, headers: got } = await gateway.proxy('/x?a=1', { method, headers });
        return [status, text, got['content-range'], got['content-length']];
    };
    assert.deepEqual(await send({}, 'HEAD'), [200, '', undefined, '8']);
    assert.deepEqual(await send({ 'If-None-Match': '"x", W/"a,b"' }), [304, '', undefined, undefined]);
    assert.deepEqual(await send({ 'If-None-Match': '"a"' }), [200, 'answer 1', undefined, '8']);
    assert.deepEqual(await send({ Range: 'bytes=0-2' }), [206, 'ans', 'bytes 0-2/8', '3']);
    assert.deepEqual(await send({ Range: 'bytes=-1' }), [206, '1', 'bytes 7-7/8', '1']);
    assert.deepEqual(await send({ Range: 'bytes=8-' }), [416, '', 'bytes */8', '0']);
    assert.deepEqual(await send({ Range: 'bytes=0-2', 'If-Range': '"old"' }), [200, 'answer 1', undefined, '8']);
    assert.equal(requests.length, 1);
    assert.equal((await gateway.proxy('/x?a=2')).text, 'answer 2');
    assert.equal((await gateway.proxy('/x?a=1', { headers: { Host: 'other.example' } })).text, 'answer 3');
}));

test('a module that maps a credential to a user does not leak another user\'s response', () => {
    const source = `export function requestModifier(ctx) {
        const { headers } = ctx.request();
        const user = headers.get('Authorization') || headers.get('X-Token') || 'nobody';
        headers.del('Authorization');
        headers.del('X-Token');
        headers.set('X-User', user);
    }`;
    const handler = (req, res) => res.writeHead(200, { 'Cache-Control': 'public, max-age=600' }).end(`for ${req.headers['x-user']}, ${req.headers.authorization}`);
    return withCache({ perCaller: false }, handler, async (gateway, requests, put) => {
        await gateway.module('who', source);
        for (const perCaller of [false, true]) {
            await put({ policies: { cache: { perCaller } } });
            requests.length = 0;
            for (let i = 0; i < 2; i++) {
                for (const name of ['Authorization', 'X-Token'])
                    for (const user of ['ada', 'bob']) {
                        const response = await gateway.proxy(`/${perCaller}`, { headers: { [name]: user } });
                        assert.equal(response.text, `for ${user}, undefined`);
                    }
                assert.equal((await gateway.proxy(`/${perCaller}`)).text, 'for nobody, undefined');
            }
            assert.equal(requests.length, 5, 'each of them is kept for the same user');
        }
    }, { route: { modules: ['who'] } });
});

test('upstream-authenticated responses are cached only if they allow it; known callers get their own entries', () => {
    const handler = (req, res) => res.writeHead(200, { 'Cache-Control': req.url === '/public' ? 'public, max-age=600' : 'max-age=600' }).end(`for ${req.headers.authorization ?? req.headers['x-dgate-caller']}`);
    return withCache({}, handler, async (gateway, requests, put) => {
        const send = async (path, headers) => {
            const { text } = await gateway.proxy(path, { headers });
            return `${text} ${requests.length}`;
        };
        const token = (text) => ({ Authorization: `Bearer ${text}` });
        assert.equal(await send('/own', token('a')), 'for Bearer a 1');
        assert.equal(await send('/own', token('a')), 'for Bearer a 2');
        assert.equal(await send('/public', token('a')), 'for Bearer a 3');
        assert.equal(await send('/public', token('a')), 'for Bearer a 3');
        assert.equal(await send('/public', token('b')), 'for Bearer b 4');
        await gateway.put('collection', { name: 'partners', visibility: 'private' });
        const keys = [];
        for (const caller of ['acme', 'best']) {
            const made = await gateway.admin('POST', '/api/v1/credential', { collection: 'partners', caller });
            keys.push({ 'X-Api-Key': made.json.data.key });
        }
        const auth = { credentials: 'partners', key: {} };
        await put({ policies: { auth, cache: {} } });
        assert.equal(await send('/key', keys[0]), 'for acme 5');
        assert.equal(await send('/key', keys[1]), 'for best 6');
        assert.equal(await send('/key', keys[0]), 'for acme 6');
        assert.equal((await gateway.proxy('/key')).status, 401);
        await put({ policies: { auth, cache: { perCaller: false }, headers: { request: { remove: ['X-Api-Key'] } } } });
        assert.equal(await send('/all', keys[0]), 'for acme 7');
        assert.equal((await gateway.proxy('/all')).status, 401);
    });
});

test('concurrent misses are coalesced into one upstream request', async () => {
    let release;
    const released = new Promise((done) => (release = done));
    const handler = async (req, res, n) => {
        if (req.url === '/slow') await released;
        res.writeHead(200, { 'Cache-Control': req.url === '/slow' ? 'max-age=600' : 'private' }).end(`${n}`);
    };
    await withCache({}, handler, async (gateway, requests) => {
        const all = Array.from({ length: 30 }, () => gateway.proxy('/slow'));
        await gateway.proxy('/other');
        release();
        const texts = new Set((await Promise.all(all)).map((response) => response.text));
        assert.equal(texts.size, 1);
        assert.equal(requests.filter((one) => one.url === '/slow').length, 1);
        // Requests do not wait for an uncacheable response.
        const own = await Promise.all(Array.from({ length: 10 }, () => gateway.proxy('/other')));
        assert.equal(new Set(own.map((response) => response.text)).size, 10);
    });
});

test('stale responses: stale-while-revalidate, stale-if-error and revalidation', async () => {
    let failing = false;
    const handler = (req, res, n) => {
        if (failing) return req.url === '/gone' ? req.socket.destroy() : res.writeHead(503).end('no');
        const headers = { 'Cache-Control': 'max-age=0', ETag: '"1"', 'X-N': n };
        if (req.url === '/held' && req.headers['if-none-match'] === '"1"') return res.writeHead(304, headers).end();
        return res.writeHead(200, headers).end(`n${n}`);
    };
    await withCache({ staleIfError: '1h' }, handler, async (gateway, requests, put) => {
        assert.equal((await gateway.proxy('/held')).text, 'n1');
        const held = await gateway.proxy('/held');
        assert.deepEqual([held.text, held.headers['x-n']], ['n1', '2']);
        assert.match(cacheStatus(held), /^dgate; fwd=stale; fwd-status=304; ttl=0$/);
        assert.equal((await gateway.proxy('/held', { headers: { 'If-None-Match': '"1"' } })).status, 304);
        await gateway.proxy('/gone');
        failing = true;
        assert.match(cacheStatus(await gateway.proxy('/held')), /fwd=stale; fwd-status=503/);
        const gone = await gateway.proxy('/gone');
        assert.deepEqual([gone.status, gone.text], [200, 'n4']);
        assert.equal((await gateway.proxy('/new')).status, 503);
        failing = false;
        await put({ policies: { cache: { staleWhileRevalidate: '1h' } } });
        const first = await gateway.proxy('/while');
        const count = requests.length;
        assert.equal((await gateway.proxy('/while')).text, first.text);
        while (requests.length === count) await new Promise((done) => setTimeout(done, 5));
        await gateway.logged('cache="refresh"');
        assert.notEqual((await gateway.proxy('/while')).text, first.text);
    }, { config: { proxy: { access_log: 'text' } } });
});

test('revalidation keeps the upstream connection', async () => {
    const ports = new Set();
    const handler = (req, res) => {
        ports.add(req.socket.remotePort);
        const headers = { 'Cache-Control': 'max-age=0', ETag: '"1"' };
        return req.headers['if-none-match'] ? res.writeHead(304, headers).end() : res.writeHead(200, headers).end('kept');
    };
    await withCache({}, handler, async (gateway, requests) => {
        for (let i = 0; i < 10; i++) assert.equal((await gateway.proxy('/')).text, 'kept');
        assert.equal(requests.length, 10);
        assert.ok(ports.size < 5, `${ports.size} connections`);
    }, { config: { workers: 1 } });
});

test('ttl, vary and uncacheable responses', () => {
    const headers = {
        '/plain': {},
        '/error': {},
        '/cookie': { 'Set-Cookie': 'a=b', 'Cache-Control': 'max-age=600' },
        '/private': { 'Cache-Control': 'private' },
        '/stream': { 'Content-Type': 'text/event-stream', 'Cache-Control': 'max-age=600' },
        '/all': { Vary: '*' },
        '/vary': { Vary: 'Accept-Language' },
    };
    const handler = (req, res, n) => res.writeHead(req.url === '/error' ? 500 : 200, headers[req.url]).end(`${n}`);
    return withCache({ ttl: '1h', vary: ['X-Plan'] }, handler, async (gateway) => {
        const same = async (path, one = {}, other = one) =>
            (await gateway.proxy(path, { headers: one })).text === (await gateway.proxy(path, { headers: other })).text;
        assert.equal(await same('/plain'), true);
        for (const path of ['/error', '/cookie', '/private', '/stream', '/all']) assert.equal(await same(path), false, path);
        assert.equal(await same('/plain', { 'X-Plan': 'a' }, { 'X-Plan': 'b' }), false);
        assert.equal(await same('/plain', { 'X-Other': 'a' }, { 'X-Other': 'b' }), true);
        assert.equal(await same('/plain', { Cookie: 'a=1' }, { Cookie: 'a=2' }), false);
        assert.equal(await same('/vary', { 'Accept-Language': 'de' }, { 'Accept-Language': 'fr' }), false);
        assert.equal(await same('/vary', { 'Accept-Language': 'de' }), true);
        assert.equal(await same('/plain', { Authorization: 'x' }), false);
    });
});

test('an unsafe request invalidates its URL, even if policies rewrite it', () => withCache({}, fresh('n'), async (gateway) => {
    const texts = [];
    for (const method of ['GET', 'GET', 'PUT', 'GET']) texts.push((await gateway.proxy('/a?x=1&y=2', { method })).text);
    assert.deepEqual(texts, ['n1', 'n1', 'n2', 'n3']);
}, { policies: { rewrite: { path: '/b', query: { remove: ['y'] } } } }));

test('changes and DELETE /api/v1/cache purge responses; log, metrics and statistics count them', () => withCache({}, fresh('n'), async (gateway, requests) => {
    const get = async (path = '/a') => (await gateway.proxy(path)).text;
    assert.deepEqual([await get(), await get()], ['n1', 'n1']);
    assert.equal(cacheStatus(await gateway.proxy('/a', { method: 'PUT', body: 'x' })), 'dgate; fwd=method');
    assert.deepEqual([await get(), await get('/b')], ['n3', 'n4']);
    assert.equal((await gateway.admin('DELETE', '/api/v1/cache/default/r')).status, 200);
    assert.deepEqual([await get(), await get('/b'), await get('/b')], ['n5', 'n6', 'n6']);
    assert.equal((await gateway.admin('DELETE', '/api/v1/cache/none')).status, 404);
    assert.equal((await gateway.admin('GET', '/api/v1/cache/r')).status, 405);
    assert.equal(requests.length, 6);
    await gateway.logged(/"cache":"hit"/);
    await gateway.logged(/"cache":"bypass"/);
    await gateway.logged(/"upstream":null,[^\n]*"cache":"hit"/);
    const route = (await gateway.admin('GET', '/api/v1/stats/route/default/r')).json.data;
    assert.equal(route.cached, 2);
    const counts = parse((await gateway.admin('GET', '/metrics')).text);
    assert.equal(counts.get('dgate_http_cache_entries').samples[''] >= 2, true);
}, { config: { proxy: { access_log: 'json' } } }));

test('modules see a cached response like an upstream response', () => {
    const source = `export async function responseModifier(ctx) {
        const name = ctx.request().headers.get('X-Name');
        const { headers } = ctx.upstream();
        const text = Buffer.from(await ctx.upstream().readBody()).toString();
        headers.set('X-Seen', headers.get('X-Kind') + ' ' + name);
        ctx.upstream().writeBody(text.toUpperCase() + ' for ' + name);
    }`;
    return withCache({}, fresh('body ', { 'X-Kind': 'kind', ETag: '"1"' }), async (gateway, requests, put) => {
        await gateway.module('upper', source);
        await put();
        for (const name of ['a', 'b']) {
            const response = await gateway.proxy('/', { headers: { 'X-Name': name, 'If-None-Match': '"1"' } });
            assert.deepEqual([response.status, response.text, response.headers['x-seen']], [200, `BODY 1 for ${name}`, `kind ${name}`]);
        }
        assert.equal(requests.length, 1);
    }, { route: { modules: ['upper'] } });
});

test('requests do not wait for a response that a module has replaced with a stream', () => {
    const source = `import { eventStream } from "dgate/pubsub";
        export const responseModifier = () => eventStream("news");`;
    const unfinished = (req, res) => res.writeHead(200, { 'Cache-Control': 'max-age=600' }).write('begin');
    return withCache({}, unfinished, async (gateway, requests, put) => {
        await gateway.module('events', source);
        await put();
        // The lock of the first request would hold the second for ten seconds.
        const open = () => fetch(gateway.proxyUrl, { signal: AbortSignal.timeout(8000) });
        for (const response of [await open(), await open()]) await response.body.cancel();
        assert.equal(requests.length, 2);
    }, { route: { modules: ['events'] } });
});

test('client disconnects and oversized responses leave nothing behind', async () => {
    const large = 'x'.repeat(1024 * 1024);
    const handler = (req, res, n) => {
        res.writeHead(200, { 'Cache-Control': 'max-age=600' });
        if (req.url === '/cut' && n === 1) return res.write('begin');
        return res.end(req.url === '/large' ? large : `n${n}`);
    };
    await withCache({}, handler, async (gateway, requests) => {
        await new Promise((done) => {
            const req = http.get(`${gateway.proxyUrl}/cut`, { agent: false }, (res) => res.once('data', () => req.destroy()).on('error', () => {}).on('close', done));
        });
        assert.equal((await gateway.proxy('/cut')).text, 'n2');
        assert.equal((await gateway.proxy('/cut')).text, 'n2');
        for (let i = 0; i < 2; i++) assert.equal((await gateway.proxy('/large')).text.length, large.length);
        assert.equal(requests.length, 4);
    });
});

test("a proxy's headers separate users and URLs, but not addresses or requests", () => withCache({}, fresh('page '), async (gateway, requests, put) => {
    let round = 1;
    const isShared = async (name) => {
        const get = (value) => gateway.proxy(`/${round}/${name}`, { headers: { [name]: value } });
        return (await get('ada')).text === (await get('bob')).text;
    };
    const users = ['X-User', 'X-Email', 'Remote-User', 'remote_user', 'X-Forwarded-User', 'X-Auth-Request-Email', 'Tailscale-User-Login', 'Cf-Access-Authenticated-User-Email'];
    const urls = ['X-Original-URL', 'X-Forwarded-Prefix'];
    const others = ['CF-Ray', 'CF-Connecting-IP', 'X-Forwarded-For', 'X-Forwarded-Server', 'True-Client-IP'];
    for (const name of [...users, ...urls, ...others]) assert.equal(await isShared(name), others.includes(name), name);
    round++;
    await put({ policies: { cache: { perCaller: false } } });
    for (const name of [...users, ...urls]) assert.equal(await isShared(name), users.includes(name), name);
}, { config: { workers: 1, proxy: { trusted_proxies: ['127.0.0.1'] } } }));

test('the upstream decides an If-Match or If-Unmodified-Since that the cached response fails', () => {
    const [OLD, NEW] = ['Mon, 01 Jan 2024 00:00:00 GMT', 'Tue, 02 Jan 2024 00:00:00 GMT'];
    let version = 'v1';
    const handler = ({ headers }, res) => {
        const fails = (headers['if-match'] ?? `"${version}"`) !== `"${version}"` || headers['if-unmodified-since'] === OLD;
        res.writeHead(fails ? 412 : 200, { ETag: `"${version}"`, 'Last-Modified': NEW, 'Cache-Control': 'max-age=600' }).end(fails ? '' : version);
    };
    return withCache({}, handler, async (gateway, requests) => {
        const send = async (headers) => {
            const { status, text } = await gateway.proxy('/a', { headers });
            return [status, text, requests.length];
        };
        assert.deepEqual(await send({ 'If-Match': '"v0"' }), [412, '', 1]);
        assert.deepEqual(await send({ 'If-Match': '"v1"' }), [200, 'v1', 2]);
        for (const headers of [{}, { 'If-Match': '"v0", "v1"' }, { 'If-Match': '*' }, { 'If-Unmodified-Since': NEW }]) assert.deepEqual(await send(headers), [200, 'v1', 2]);
        assert.deepEqual(await send({ 'If-Match': '"v0"', Range: 'bytes=1-' }), [412, '', 3]);
        assert.deepEqual(await send({ 'If-Match': 'W/"v1"' }), [412, '', 4]);
        assert.deepEqual(await send({ 'If-Unmodified-Since': OLD }), [412, '', 5]);
        assert.deepEqual(await send({}), [200, 'v1', 5]);
        version = 'v2';
        assert.deepEqual(await send({ 'If-Match': '"v2"' }), [200, 'v2', 6]);
    }, { config: { workers: 1 } });
});
