// What applications need from the proxy: signed headers, raw paths, upgrades with a body, any method, and consistent response headers.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http2 from 'node:http2';
import test, { after, before } from 'node:test';
import { gzipSync } from 'node:zlib';
import { assertError, invalid } from '../lib/errors.mjs';
import { Gateway, withGateway, withUpstream } from '../lib/gateway.mjs';
import { Raw } from '../lib/raw.mjs';
import { RawUpstream, answering, response } from '../lib/upstream.mjs';
import { restoreWith } from '../lib/stored.mjs';

let gateway;
let echo; // responds with the request's bytes

before(async () => {
    echo = await RawUpstream.listen(answering((_, c) => {
        const text = c.text.slice(c.echoed ?? 0);
        c.echoed = c.text.length;
        return response(text, 'X-Request-Id: own\r\n');
    }));
    gateway = await new Gateway({ workers: 1, proxy: { enable_h2c: true, allow_encoded_backslash: true, merge_slashes: true } }).start();
    await gateway.put('service', { name: 'echo', urls: [echo.url] });
});
after(async () => {
    await gateway.remove();
    await echo.close();
});

const route = (name, more = {}) => ({ name, paths: [`/${name}/**`], methods: ['*'], service: 'echo', ...more });
const put = (resource) => gateway.admin('PUT', '/api/v1/route', resource);
const all = ({ rawHeaders }, name) => rawHeaders.filter((_, i) => i % 2 === 1 && rawHeaders[i - 1].toLowerCase() === name);

async function add(name, url, more, service) {
    await gateway.put('service', { name, urls: [url], ...service });
    await gateway.put('route', route(name, { service: name, ...more }));
}

// Returns the status, and the request as the upstream got it.
async function send(line, headers = '', to = gateway) {
    const client = await Raw.connect(to.proxyPort);
    const { text } = await client.send(`${line} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n${headers}\r\n`).end();
    client.close();
    return { status: Number(text.slice(9, 12)), seen: text.slice(text.indexOf('\r\n\r\n') + 4) };
}

async function pathAt(path, to) {
    const { status, seen } = await send(`GET ${path}`, '', to);
    return status === 200 ? seen.split(' ')[1] : status;
}

test('Content-Length: 0 and Expect arrive as received, over both HTTP versions', async () => {
    await gateway.put('route', route('signed'));
    for (const method of ['GET', 'DELETE', 'PUT']) assert.match((await send(`${method} /signed`, 'Content-Length: 0\r\n')).seen, /\r\nContent-Length: 0\r\n/);
    assert.doesNotMatch((await send('GET /signed')).seen, /Content-Length|Expect/);
    assert.match((await send('PUT /signed', 'Content-Length: 0\r\nExpect: 100-continue\r\n')).seen, /\r\nExpect: 100-continue\r\n/);

    const server = http2.createServer((request, reply) => reply.writeHead(200, { 'x-length': request.headers['content-length'] ?? 'none' }).end()).listen(0, '127.0.0.1').unref();
    await once(server, 'listening');
    await add('signed2', `h2c://127.0.0.1:${server.address().port}`);
    const session = http2.connect(gateway.proxyUrl);
    const length = async (more) => (await once(session.request({ ':path': '/signed2', ...more }).resume(), 'response'))[0]['x-length'];
    assert.deepEqual([await length({ 'content-length': 0 }), await length()], ['0', 'none']);
    session.close();
});

test('the query, other headers and the body arrive as received', async () => {
    await gateway.put('route', route('signed'));
    const query = '?b=%7e%2f+&a&a=&&c=[1]|%2B;d=/../';
    const headers = 'x-amz-Z: a  b\r\nAuthorization: AWS4 a=b, c=d\r\nX-Amz-A: 2\r\nX-Empty: \r\nx-amz-a: 1\r\nCookie: b=1\r\nCookie: a=2\r\nAccept-Encoding: x, GZIP;q=0.50\r\nContent-Encoding: aws-chunked\r\n';
    const { seen } = await send(`PUT /signed${query}`, `${headers}Content-Length: 6\r\n\r\n\0\xff\r\n`);
    assert.equal(seen.split(' ')[1], `/signed${query}`);
    assert.ok(seen.includes(`\r\n${headers}`), seen);
    assert.ok(seen.endsWith('\r\n\r\n\0\xff\r\n\r\n'), seen);
    assert.doesNotMatch(seen, /^(User-Agent|Accept|Content-Type):/im);
});

test('a chunked body stays chunked on a retry', async () => {
    const up = await RawUpstream.listen(answering((_, c) => (c.index === 0 ? void c.socket.destroy() : response(c.text))));
    await add('again', up.url);
    assert.match((await send('PUT /again', 'Transfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n')).seen, /Transfer-Encoding: chunked\r\n[^]*\r\nhi\r\n/);
    await up.close();
});

test('%5C passes like %2F if allowed, and hides no dot segment', async () => {
    await gateway.put('route', route('users'));
    await gateway.put('route', route('moved', { policies: { rewrite: { path: '/v2/{*}' } } }));
    assert.equal(await pathAt('/users/CORP%5cada'), '/users/CORP%5Cada');
    assert.equal(await pathAt('/moved/CORP%5Cada'), '/v2/CORP%5Cada');
    for (const path of ['..%5Cadmin', 'a%5C..%5C..%5Cadmin', 'a%5c%2e%2e/admin', 'a%5C..', 'a%2F.%5Cb', 'a\\b']) assert.equal(await pathAt(`/users/${path}`), 400, path);
    await withGateway({ workers: 1 }, async (strict) => assert.equal(await pathAt('/users/CORP%5Cada', strict), 400));
});

test('rawPath forwards the path byte for byte, within the route', async () => {
    await gateway.put('route', route('s3', { rawPath: true }));
    await gateway.put('route', route('private', { paths: ['/s3/private/**'], policies: { respond: { status: 403 } } }));
    await gateway.put('route', route('tenant', { paths: ['/t/{tenant}/**'], rawPath: true }));
    await gateway.put('route', route('root', { paths: ['/**'], rawPath: true }));
    await gateway.module('guard', 'export function requestModifier() {}');
    await gateway.put('route', route('guarded', { rawPath: true, modules: ['guard'] }));
    for (const path of ['/s3/%7eada/a%2fb%5cc', '/s3/a//b', '/s3/a/./b/../c?x=%7e', '/s3/a%2Eb', '/s3/[a]|', '/t/a/x/../y', '/guarded/%7e//a']) assert.equal(await pathAt(path), path);
    for (const path of ['/s3/a/../private/k', '/s3/%70rivate/k', '/s3//private/k']) assert.equal(await pathAt(path), 403, path);
    const escapes = ['/s3/private/../k', '/s3/../k', '/k/../s3/k', '/../k', '/t/a/../b/k', '/s3/a//../k', '/s3/a/;/../private/k', '/s3/a/%2F/../private/k',
        '/s3/a/%2e%2e/k', '/s3/..%2Fk', '/s3/..;/k', '/s3/private#', '//s3/k', '/guarded/a/../b'];
    for (const path of escapes) assert.equal(await pathAt(path), 400, path);
    await gateway.admin('DELETE', '/api/v1/route/root');
    assertError(await put(route('both', { rawPath: true, stripPath: true })), invalid('rawPath', 'invalid_value'));
});

test('Upgrade works with a request body', async () => {
    const up = await RawUpstream.listen((c, chunk) => {
        if (c.isOpen) return void c.socket.write(chunk.toString().toUpperCase());
        c.isOpen = /\r\nUpgrade: tcp\r\n/.test(c.text) && (c.text.includes('/early') || /\{\}$|\r\n0\r\n\r\n$/.test(c.text));
        if (c.isOpen) c.socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n');
    });
    await add('exec', up.url);
    const start = async (path, rest) => (await Raw.connect(gateway.proxyPort)).send(`POST /exec/${path} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n${rest}`);
    for (const rest of ['Content-Length: 2\r\n\r\n{}', 'Transfer-Encoding: chunked\r\n\r\n2\r\n[]\r\n0\r\n\r\n']) {
        const client = await (await start('start', rest)).see(/^HTTP\/1.1 101/);
        (await client.send('ls').see(/\r\n\r\nLS$/)).close();
    }
    // A 101 before the end of the body: the rest of a sized body follows unchanged.
    const early = await (await start('early', 'Content-Length: 4\r\n\r\n')).see(/^HTTP\/1.1 101/);
    (await early.send('bodyls').see(/\r\n\r\nBODYLS$/)).close();
    (await (await start('early', 'Transfer-Encoding: chunked\r\n\r\n')).see(/^HTTP\/1.1 502[^]*upstream_protocol_error/)).close();
    await up.close();
});

test('routes name any method', async () => {
    assert.equal((await put(route('dav', { methods: ['propfind', 'QUERY', 'VERSION-CONTROL'] }))).json.warnings, undefined);
    for (const method of ['PROPFIND', 'QUERY', 'VERSION-CONTROL']) assert.equal((await send(`${method} /dav`)).seen.split(' ')[0], method);
    assert.equal((await gateway.proxy('/dav')).headers.allow, 'PROPFIND, QUERY, VERSION-CONTROL');
    assert.match((await put(route('dav', { methods: ['GTE'] }))).json.warnings[0], /methods\[0\]/);
    for (const method of ['GET, POST', 'G*']) assertError(await put(route('dav', { methods: [method] })), invalid('methods[0]', 'invalid_value'));
});

test('keepRequestId keeps the X-Request-Id of the upstream', async () => {
    const ids = async () => all(await gateway.proxy('/id', { headers: { 'X-Request-Id': 'ours' } }), 'x-request-id');
    await add('id', echo.url);
    assert.deepEqual(await ids(), ['ours']);
    await add('id', echo.url, {}, { keepRequestId: true });
    assert.deepEqual(await ids(), ['own']);
    await withUpstream((_, reply) => reply.end(), async (url) => {
        await add('id', url, {}, { keepRequestId: true });
        assert.deepEqual(await ids(), ['ours']);
    });
});

test('setting a header replaces it on the responses of the gateway too', async () => {
    const set = { 'Content-Type': 'text/html', 'Retry-After': '7', Location: '/set' };
    const routes = {
        fixed: { policies: { respond: { status: 503, text: 'x', retryAfter: '1m' } } },
        away: { policies: { redirect: { to: '/own' } } },
        limited: { rateLimit: 1, ratePeriod: '1h' },
    };
    for (const [name, more] of Object.entries(routes)) {
        await gateway.put('route', route(name, { ...more, policies: { ...more.policies, headers: { response: { set } } } }));
        await gateway.proxy(`/${name}`);
        const got = await gateway.proxy(`/${name}`);
        assert.ok(got.status >= 300);
        for (const [header, value] of Object.entries(set)) assert.deepEqual(all(got, header.toLowerCase()), [value], `${name} ${header}`);
    }
});

test('setting a header replaces it on upstream, cached and module responses', async () => {
    const own = { 'Content-Type': 'text/plain', 'Cache-Control': 'max-age=60', 'X-Mode': 'own' };
    const set = { 'Content-Type': 'text/html', 'Cache-Control': 'max-age=5', 'X-Mode': 'set' };
    const headers = { response: { set } };
    await gateway.module('own', `export const requestHandler = () => new Response('x', { headers: ${JSON.stringify(own)} });`);
    await gateway.put('route', route('made', { modules: ['own'], policies: { headers } }));
    await withUpstream((_, reply) => reply.writeHead(200, { ...own, 'X-Mode': ['one', 'two'] }).end('x'), async (url) => {
        await add('stored', url, { policies: { headers, cache: {} } });
        const responses = [await gateway.proxy('/stored'), await gateway.proxy('/stored'), await gateway.proxy('/made')];
        assert.match(responses[1].headers['cache-status'], /hit/);
        for (const got of responses) for (const [header, value] of Object.entries(set)) assert.deepEqual(all(got, header.toLowerCase()), [value], header);
    });
});

test('the cache serves only codings that the client accepts', async () => {
    const handler = (request, reply) => {
        const packs = request.url.endsWith('always') || /^gzip$/.test(request.headers['accept-encoding']);
        reply.writeHead(200, packs ? { 'Content-Encoding': 'gzip' } : {}).end(packs ? gzipSync('hello') : 'hello');
    };
    await withUpstream(handler, async (url) => {
        await add('cached', url, { policies: { cache: { ttl: '1h' } } });
        const get = async (path, accepted) => (await gateway.proxy(`/cached/${path}`, { headers: accepted ? { 'Accept-Encoding': accepted } : {} })).headers;
        for (const [i, accepted] of [undefined, 'identity', 'br', 'gzip;q=0', '*, gzip;q=0'].entries()) {
            await get(i, 'gzip');
            const hit = await get(i, 'gzip');
            assert.deepEqual([hit['content-encoding'], /hit/.test(hit['cache-status'])], ['gzip', true]);
            assert.equal((await get(i, accepted))['content-encoding'], undefined, accepted);
        }
        await get('always');
        assert.doesNotMatch((await get('always'))['cache-status'], /hit|stored/);
    });
});

test('compression keeps Vary, validators and digests right', async () => {
    const handler = (request, reply) => {
        const more = { digest: { 'Content-Digest': 'sha-256=:x:', 'Content-MD5': 'x' }, fixed: { 'Cache-Control': ['max-age=1', 'no-transform'] }, varies: { Vary: 'accept-encoding' }, image: { 'Content-Type': 'image/png' } };
        if (request.headers['if-none-match']) return void reply.writeHead(304, { ETag: '"1"' }).end();
        reply.writeHead(200, { 'Content-Type': 'text/plain', ETag: '"1"', ...more[request.url.split('/')[2]] }).write('x'.repeat(3000));
        reply.addTrailers({ 'Repr-Digest': 'sha-256=:x:', 'X-Rows': '1' });
        reply.end();
    };
    await withUpstream(handler, async (url) => {
        for (const policies of [{ compress: {} }, { compress: {}, cache: { ttl: '1h' } }]) {
            await add('packed', url, { policies });
            for (const [path, accepted, etag] of [['text', 'gzip', 'W/"1"'], ['text', 'identity', '"1"'], ['image', 'gzip', '"1"']]) {
                const get = (more) => gateway.proxy(`/packed/${path}`, { headers: { 'Accept-Encoding': accepted, ...more } });
                const [full, again] = [await get(), await get({ 'If-None-Match': etag })];
                assert.deepEqual([full.headers.etag, again.status, again.headers.etag, again.headers.vary], [etag, 304, etag, full.headers.vary]);
            }
        }
        const get = (path, accepted = 'gzip') => gateway.proxy(`/packed/${path}`, { headers: { 'Accept-Encoding': accepted } });
        const [packed, plain] = [await get('digest'), await get('digest', 'identity')];
        assert.deepEqual([packed.headers['content-digest'], packed.headers['content-md5'], { ...packed.trailers }], [undefined, undefined, { 'x-rows': '1' }]);
        assert.deepEqual([plain.headers['content-digest'], plain.trailers['repr-digest']], ['sha-256=:x:', 'sha-256=:x:']);
        assert.equal((await get('fixed')).headers['content-encoding'], undefined);
        assert.deepEqual(all(await get('varies'), 'vary'), ['accept-encoding']);
    });
});

test('a rewrite that cannot work is rejected, and so is an unknown variable', async () => {
    const item = (policies) => route('item', { paths: ['/item/{id}'], policies });
    for (const path of ['/item.php?id={id}', '/café/{id}', '/%7eada/{id}', '/a b', '/a#b', '/a/../{id}', '/a/..;/b', '/{id']) {
        assertError(await put(item({ rewrite: { path } })), invalid('policies.rewrite.path', 'invalid_value'));
    }
    assert.equal((await put(item({ rewrite: { path: '/caf%C3%A9/{id}.json', query: { set: { by: '{caller}{client}{claims.sub}' } } } }))).json.warnings, undefined);
    const unknown = { rewrite: { rewrite: { path: '/v2/{ids}' } }, headers: { headers: { request: { set: { 'X-Id': '{*}' } } } }, redirect: { redirect: { to: '/{ids}' } } };
    for (const [name, policies] of Object.entries(unknown)) assert.match((await put(item(policies))).json.error, new RegExp(`policies\\.${name}\\.`));

    const shared = async (value) => (await gateway.admin('PUT', '/api/v1/namespace', { name: 'default', policies: { headers: { request: { set: { 'X-Id': value } } } } })).json.error;
    assert.match(await shared('{request.clientIp}'), /\{request.clientIp\}/);
    assert.equal(await shared('{id}'), undefined);
});

test('a rewrite that an older release accepted can be written again', async () => {
    const old = { name: 'old', paths: ['/old'], methods: ['GET'], service: 'echo', policies: { rewrite: { path: '/a?b' } } };
    await withGateway({ workers: 1, services: [{ name: 'echo', urls: [echo.url] }] }, async (own) => {
        await own.put('route', { ...old, policies: { rewrite: { path: '/a-b' } } });
        await restoreWith(own, '/a-b', '/a?b');
        const again = await own.admin('PUT', '/api/v1/route', { ...old, tags: ['edited'] });
        assert.match(again.json.warnings[0], /policies\.rewrite\.path/);
    });
});
