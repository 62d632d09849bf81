// The static policy: what clients get for files.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, truncateSync, utimesSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { brotliCompressSync, gunzipSync, gzipSync } from 'node:zlib';
import { assertError, coded } from '../lib/errors.mjs';
import { openFilesOf } from '../lib/descriptors.mjs';
import { freePort, Gateway, request, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { LISTENER_PORTS } from '../lib/listeners.mjs';
import { metrics } from '../lib/metrics.mjs';
import { Site } from '../lib/static_site.mjs';

const SCRIPT = 'console.log("a line of the application");\n'.repeat(100);
const LARGE = randomBytes(1024 * 1024 + 17);
const site = new Site({
    'index.html': 'home', '404.html': 'lost', 'docs/index.html': 'docs', 'bare/start.htm': 'start', 'empty.txt': '',
    'digits.txt': '0123456789', 'a b+ü.TXT': 'odd', '@team/x.txt': 'team', 'model.xyz': 'x', 'large.bin': LARGE, 'large.txt': SCRIPT.repeat(100),
    'app.js': SCRIPT, 'app.js.gz': gzipSync(SCRIPT), 'app.js.br': brotliCompressSync(SCRIPT), 'orphan.js.gz': gzipSync('x'),
});
const gateway = new Gateway({ workers: 1, proxy: { static_dirs: [`default:${site.dir}`], listener_ports: LISTENER_PORTS, enable_h2c: true, global_headers: { 'X-Global': 'yes' } } });
const route = (name, options, more = {}) => gateway.put('route', {
    name, paths: [`/${name}`, `/${name}/**`], methods: ['*'], stripPath: true, tags: ['public'], ...more, policies: { static: { root: site.dir, ...options }, ...more.policies },
});
const get = (path, headers, method) => gateway.proxy(path, { headers, method });
const brief = async (...args) => get(...args).then((response) => [response.status, response.text]);

before(async () => {
    await gateway.start();
    await route('s');
});
after(async () => {
    await gateway.remove();
    site.remove();
});

test('files have their type, length and validators, also for HEAD', async () => {
    const script = await get('/s/app.js?v=1');
    assert.equal(script.text, SCRIPT);
    const pick = ({ headers: h }) => [h['content-type'], h['content-length'], h['accept-ranges'], h['x-global'], h['cache-control'], h.etag, h['last-modified']];
    assert.deepEqual(pick(script).slice(0, 5), ['text/javascript; charset=utf-8', `${SCRIPT.length}`, 'bytes', 'yes', undefined]);
    for (const path of ['/s/app.js', '/s/large.bin']) {
        const head = await get(path, {}, 'HEAD');
        assert.deepEqual([pick(head), head.text], [pick(await get(path)), '']);
    }
    assert.deepEqual(await brief('/s/empty.txt'), [200, '']);
    assert.equal((await get('/s/a%20b+%C3%BC.TXT')).headers['content-type'], 'text/plain; charset=utf-8');
    assert.deepEqual(await brief('/s/a%20b%2B%C3%BC.TXT'), [200, 'odd']);
    assert.equal((await get('/s/model.xyz')).headers['content-type'], 'application/octet-stream');
    await route('typed', { types: { XYZ: 'chemical/x-xyz' }, cacheControl: 'max-age=60' });
    const typed = await get('/typed/model.xyz');
    assert.deepEqual([typed.headers['content-type'], typed.headers['cache-control']], ['chemical/x-xyz', 'max-age=60']);
    assert.equal((await get('/typed/')).headers['cache-control'], 'no-cache');
    const post = await get('/s/app.js', {}, 'POST');
    assertError(post, coded('method_not_allowed'));
    assert.equal(post.headers.allow, 'GET, HEAD');
});

test('a directory has an index and a trailing slash, and is never listed', async () => {
    assert.deepEqual([await brief('/s/'), await brief('/s/docs/')], [[200, 'home'], [200, 'docs']]);
    for (const [path, location] of [['/s/docs?a=1', '/s/docs/?a=1'], ['/s', '/s/']]) {
        const response = await get(path);
        assert.deepEqual([response.status, response.headers.location], [301, location]);
    }
    for (const path of ['/s/bare/', '/s/bare', '/s/app.js/', '/s/none', `/s/${'x'.repeat(300)}`]) assertError(await get(path), coded('file_not_found'));
    await route('named', { index: ['none.html', 'start.htm'] });
    assert.deepEqual(await brief('/named/bare/'), [200, 'start']);
});

test('the fallback serves pages of an application, but not its missing assets', async () => {
    await route('spa', { fallback: '/index.html', cacheControl: 'max-age=31536000, immutable' });
    for (const path of ['/spa/orders/7', '/spa/users/john.doe', '/spa/files/a%2Fb', '/spa/bare/']) {
        const response = await get(path);
        assert.deepEqual([response.status, response.text, response.headers['cache-control']], [200, 'home', 'no-cache'], path);
    }
    assertError(await get('/spa/main.0ld.js', { Accept: '*/*' }), coded('file_not_found'));
    const page = await get('/spa/view/readme.md', { Accept: 'text/html,*/*' });
    assert.deepEqual([page.text, page.headers.vary, page.headers['content-type']], ['home', 'Accept', 'text/html; charset=utf-8']);
    assertError(await get('/spa/.env'), coded('file_not_found'));
    assertError(await get('/spa/.well-known/openid-configuration'), coded('file_not_found'));
    await route('errors', { fallback: '/404.html', fallbackStatus: 404 });
    assert.deepEqual(await brief('/errors/x.png', { 'If-None-Match': '*', Range: 'bytes=0-0' }), [404, 'lost']);
    await route('broken', { fallback: '/none.html' });
    assertError(await get('/broken/page'), coded('file_not_found'));
});

test('conditional requests', async () => {
    for (const path of ['/s/digits.txt', '/s/large.bin']) {
        const { etag, 'last-modified': date } = (await get(path, {}, 'HEAD')).headers;
        const early = 'Sat, 01 Jan 2000 00:00:00 GMT';
        for (const [headers, status] of [
            [{ 'If-None-Match': `"other", W/${etag}` }, 304], [{ 'If-None-Match': '*' }, 304], [{ 'If-Modified-Since': date }, 304],
            [{ 'If-None-Match': '"other"', 'If-Modified-Since': date }, 200], [{ 'If-Modified-Since': early }, 200], [{ 'If-Modified-Since': 'soon' }, 200],
            [{ 'If-Match': etag }, 200], [{ 'If-Match': `W/${etag}` }, 412], [{ 'If-Unmodified-Since': early }, 412],
            [{ Range: 'bytes=1-2', 'If-Range': etag }, 206], [{ Range: 'bytes=1-2', 'If-Range': date }, 206],
            [{ Range: 'bytes=1-2', 'If-Range': `W/${etag}` }, 200], [{ Range: 'bytes=1-2', 'If-Range': early }, 200],
        ]) {
            const response = await get(path, headers);
            assert.equal(response.status, status, JSON.stringify(headers));
            if (status === 304) assert.deepEqual([response.headers.etag, response.text], [etag, '']);
        }
    }
});

test('the ETag changes with the content, even if size and time do not', async () => {
    await route('fresh', { revalidate: '0s' });
    const tags = [];
    for (const text of ['one', 'two']) {
        site.write({ 'same.txt': text });
        utimesSync(join(site.dir, 'same.txt'), 1, 1);
        const response = await get('/fresh/same.txt', { 'If-Modified-Since': 'Sat, 01 Jan 2000 00:00:00 GMT' });
        assert.deepEqual([response.text, response.headers['last-modified']], [text, undefined]);
        tags.push(response.headers.etag);
    }
    assert.notEqual(tags[0], tags[1]);
});

test('ranges', async () => {
    for (const [range, status, text, described] of [
        ['2-4', 206, '234', 'bytes 2-4/10'], ['7-', 206, '789', 'bytes 7-9/10'], ['-2', 206, '89', 'bytes 8-9/10'],
        ['8-99,20-30', 206, '89', 'bytes 8-9/10'], ['4-2', 200, '0123456789'], ['0-,0-', 200, '0123456789'],
    ]) {
        const response = await get('/s/digits.txt', { Range: `bytes=${range}` });
        assert.deepEqual([response.status, response.text, response.headers['content-range']], [status, text, described], range);
    }
    const outside = await get('/s/digits.txt', { Range: 'bytes=10-' });
    assertError(outside, coded('range_not_satisfiable'));
    assert.equal(outside.headers['content-range'], 'bytes */10');
    assert.ok((await get('/s/large.bin', { Range: 'bytes=70000-900000' })).bytes.equals(LARGE.subarray(70000, 900001)));
    const several = await get('/s/large.bin', { Range: 'bytes=-5,10-200000' });
    const boundary = /^multipart\/byteranges; boundary=(\w+)$/.exec(several.headers['content-type'])[1];
    const part = (from, to) => [`\r\n--${boundary}\r\nContent-Type: application/octet-stream\r\nContent-Range: bytes ${from}-${to}/${LARGE.length}\r\n\r\n`, LARGE.subarray(from, to + 1)];
    const expected = [...part(LARGE.length - 5, LARGE.length - 1), ...part(10, 200000), `\r\n--${boundary}--\r\n`];
    assert.ok(several.bytes.equals(Buffer.concat(expected.map((each) => Buffer.from(each)))));
});

test('precompressed variants, and compression of other files', async () => {
    await route('pre', { precompressed: ['zstd', 'br', 'gzip'] }, { policies: { compress: { encodings: ['gzip'] } } });
    const tags = new Set();
    for (const [accepted, encoding, file] of [['gzip, br, zstd', 'br', 'app.js.br'], ['br;q=0.5, gzip', 'gzip', 'app.js.gz'], ['br;q=0', undefined, 'app.js']]) {
        const { headers, bytes } = await get('/pre/app.js', { 'Accept-Encoding': accepted });
        assert.deepEqual([headers['content-encoding'], headers.vary, headers['content-type']], [encoding, 'Accept-Encoding', 'text/javascript; charset=utf-8']);
        assert.ok(bytes.equals(readFileSync(join(site.dir, file))));
        assert.equal((await get('/pre/app.js', { 'Accept-Encoding': accepted, 'If-None-Match': headers.etag })).status, 304);
        tags.add(headers.etag);
    }
    assert.equal(tags.size, 3);
    const gzip = { 'Accept-Encoding': 'gzip' };
    assert.deepEqual(await brief('/pre/app.js', { ...gzip, Range: 'bytes=0-6' }), [206, 'console']);
    assertError(await get('/pre/orphan.js', gzip), coded('file_not_found'));
    assert.equal((await get('/s/app.js', gzip)).text, SCRIPT);
    const compressed = await get('/pre/large.txt', gzip);
    assert.equal(gunzipSync(compressed.bytes).toString(), SCRIPT.repeat(100));
    assert.equal((await get('/pre/large.txt', { ...gzip, 'If-None-Match': compressed.headers.etag })).status, 304);
});

test('authentication, rate limits, headers, CORS and rewrites apply', async () => {
    await gateway.put('collection', { name: 'callers', visibility: 'private' });
    const { key } = (await gateway.admin('POST', '/api/v1/credential', { collection: 'callers', caller: 'ada' })).json.data;
    await route('guarded', {}, {
        rateWindows: ['2/1d'],
        rateHeaders: 'legacy',
        policies: { auth: { credentials: 'callers', key: {} }, cors: { origins: ['https://app.test'] }, headers: { response: { set: { 'X-Who': '{caller}' } } } },
    });
    const send = (headers) => get('/guarded/digits.txt', { Origin: 'https://app.test', ...headers });
    const { text, headers } = await send({ 'X-Api-Key': key });
    assert.deepEqual([text, headers['x-who'], headers['access-control-allow-origin'], headers['x-ratelimit-remaining']], ['0123456789', 'ada', 'https://app.test', '1']);
    assertError(await send(), coded('credential_required'));
    assertError(await send({ 'X-Api-Key': key }), coded('rate_limited'));
    await route('manual', {}, { policies: { rewrite: { path: '/docs' } } });
    assert.deepEqual(await brief('/manual'), [200, 'docs']);
});

test('another spelling of a path does not get around the route that guards it', async () => {
    await gateway.put('route', { name: 'closed', paths: ['/s/@team/**'], methods: ['*'], policies: { respond: { status: 403 } } });
    const encoded = await get('/s/%40team/x.txt');
    assert.deepEqual([encoded.status, encoded.headers.location], [301, '/s/@team/x.txt']);
    for (const path of ['/s//@team/x.txt', '/s/@team%2Fx.txt', '/s/%2F@team/x.txt']) assertError(await get(path), coded('file_not_found'));
});

test('on a listener, the routes of that listener decide about another spelling', async () => {
    const port = await freePort();
    const file = () => request(`http://127.0.0.1:${port}/inner/%40team/x.txt`);
    await gateway.put('listener', { name: 'inner', port, protocol: 'http', namespaces: ['default'] });
    await route('inner', {}, { listeners: ['inner'] });
    assert.equal((await until('the listener responds', file)).text, 'team');
    await gateway.put('route', { name: 'inner-closed', listeners: ['inner'], paths: ['/inner/@team/**'], methods: ['*'], policies: { respond: { status: 403 } } });
    assert.equal((await file()).headers.location, '/inner/@team/x.txt');
});

test('modules run first, and a service or requestHandler gets what is not a file', () => withUpstream((req, res) => res.end(`${req.method} ${req.url}`), async (url) => {
    await gateway.put('service', { name: 'api', urls: [url] });
    await route('mixed', {}, { service: 'api' });
    assert.deepEqual([await brief('/mixed/digits.txt'), await brief('/mixed/orders?a'), await brief('/mixed/digits.txt', {}, 'DELETE')],
        [[200, '0123456789'], [200, 'GET /orders?a'], [200, 'DELETE /digits.txt']]);
    await gateway.module('m', `
        export function requestModifier(ctx) {
            if (ctx.request().headers.get("X-Stop")) return ctx.response().status(403).send("stopped");
            ctx.response().headers.set("X-Module", "ran");
        }
        export const requestHandler = (ctx) => ctx.response().send("handled");`);
    await route('scripted', {}, { modules: ['m'] });
    assert.equal((await get('/scripted/large.bin')).headers['x-module'], 'ran');
    assert.deepEqual([await brief('/scripted/digits.txt', { 'X-Stop': '1' }), await brief('/scripted/none')], [[403, 'stopped'], [200, 'handled']]);
}));

test('a module reads files through ctx.fetchRoute()', async () => {
    await gateway.module('reader', `export async function requestHandler(ctx) {
        const sizes = ["app.js", "large.bin"].map(async (name) => (await (await ctx.fetchRoute("/s/" + name)).arrayBuffer()).byteLength);
        ctx.response().json(await Promise.all(sizes));
    }`);
    await gateway.put('route', { name: 'reader', paths: ['/reader'], methods: ['GET'], modules: ['reader'] });
    assert.deepEqual((await get('/reader')).json, [SCRIPT.length, LARGE.length]);
});

test('concurrent downloads over HTTP/2 arrive intact', async () => {
    const session = http2.connect(gateway.proxyUrl);
    const download = async (path) => {
        const chunks = [];
        for await (const chunk of session.request({ ':path': path })) chunks.push(chunk);
        return Buffer.concat(chunks);
    };
    const all = await Promise.all(Array.from({ length: 12 }, (_, i) => download(i % 2 ? '/s/large.bin' : '/s/app.js')));
    session.close();
    for (const [i, bytes] of all.entries()) assert.ok(bytes.equals(i % 2 ? LARGE : Buffer.from(SCRIPT)));
});

test('a client that stops reading stops the reads, and leaves no open file', async () => {
    const [{ pid }] = gateway.children('worker');
    const bytesRead = () => Number(/^rchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))[1]);
    const isOpen = () => openFilesOf(pid).some((file) => file.startsWith(site.dir));
    const file = join(site.dir, 'huge.bin');
    site.write({ 'huge.bin': '' });
    truncateSync(file, 5 * 2 ** 30);
    assert.equal((await get('/s/huge.bin', { Range: `bytes=${2 ** 32}-${2 ** 32 + 1}` })).headers['content-range'], 'bytes 4294967296-4294967297/5368709120');
    const start = async () => (await once(http.get(`${gateway.proxyUrl}/s/huge.bin`, { agent: false }).on('error', () => {}), 'response'))[0];
    const began = bytesRead();
    const [left, cut] = [await start(), await start()];
    for (let i = 0; i < 50; i++) assert.equal((await get('/s/digits.txt')).status, 200);
    assert.ok(bytesRead() - began < 64 * 2 ** 20);
    left.destroy();
    // A file that shrinks must not look complete.
    truncateSync(file, 0);
    await assert.rejects(once(cut.resume(), 'end'));
    await gateway.logged('it became shorter');
    await until('the files are closed', () => !isOpen());
});

test('small files come from memory until they are revalidated', async () => {
    const counts = async () => (await metrics(gateway)).families.get('dgate_static_requests_total').samples;
    site.write({ 'news.txt': 'old' });
    await route('long', { revalidate: '1h' });
    assert.deepEqual([(await get('/long/news.txt')).text, (await get('/s/news.txt')).text], ['old', 'old']);
    site.write({ 'news.txt': 'new' });
    await until('the change is served', async () => (await get('/s/news.txt')).text === 'new');
    assert.equal((await get('/long/news.txt')).text, 'old');
    await until('each result is counted', async () => {
        const all = await counts();
        return ['memory', 'disk', 'not_found'].every((result) => all[`result="${result}"`] > 0);
    });
});

test('concurrent requests share one read, and survive the reset of the first', (t) => withGateway({ workers: 1, proxy: gateway.config.proxy }, async (own) => {
    await own.put('route', { name: 'all', paths: ['/**'], methods: ['GET'], policies: { static: { root: site.dir, fallback: '/index.html', revalidate: '1h' } } });
    const session = http2.connect(own.proxyUrl);
    t.after(() => session.destroy());
    await once(session, 'connect');
    const read = async (path) => Buffer.concat(await session.request({ ':path': path }).toArray());
    const readMany = async (path, count, expected) => {
        for (const body of await Promise.all(Array.from({ length: count }, () => read(path)))) assert.ok(body.equals(Buffer.from(expected)), path);
    };
    await readMany('/digits.txt', 20, '0123456789');
    await readMany('/orders/7', 20, 'home');
    const count = async (result) => (await metrics(own)).value('dgate_static_requests_total', `result="${result}"`);
    await until('all requests are counted', async () => (await count('memory')) + (await count('disk')) === 40);
    assert.equal(await count('disk'), 2);

    const first = session.request({ ':path': '/app.js' }).on('error', () => {});
    const others = readMany('/app.js', 5, SCRIPT);
    first.close(http2.constants.NGHTTP2_CANCEL);
    await others;
    await readMany('/large.bin', 3, LARGE);
    session.close();
}));
