// The static policy: extensions, deep links and X-Accel-Redirect.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Gateway, until } from '../lib/gateway.mjs';
import { Site } from '../lib/static_site.mjs';

const LARGE = randomBytes(1024 * 1024 + 3);
const BROWSER = { accept: 'text/html,*/*;q=0.8' };
const site = new Site({
    'public/index.html': 'home', 'public/about.html': 'about', 'public/about.html.gz': gzipSync('about'), 'public/v1.2.html': 'version', 'public/plain': 'plain', 'public/plain.html': 'no',
    'public/blog.html': 'blog', 'public/blog/index.html': 'index', 'public/report.html': 'report', 'public/secret.html': 'secret', 'public/.env': 'hidden',
    'private/a b.txt': '0123456789', 'private/large.bin': LARGE, 'private/.key': 'hidden', 'other/a.txt': 'other', 'outside.txt': 'outside',
});
site.link('private/link.txt', '../outside.txt');
const root = site.path('public');
const accelRedirect = { '/files/': site.path('private'), '/files/other/': site.path('other') };
const gateway = new Gateway({ workers: 1, proxy: { static_dirs: [`default:${site.dir}`] } });
let connections = 0;

// The query has the response's headers.
const server = http.createServer((req, res) => req.resume().on('end', () => {
    const { status = 200, ...headers } = Object.fromEntries(new URL(req.url, 'http://a').searchParams);
    res.writeHead(Number(status), { ...headers, 'x-saw': Object.keys(req.headers).filter((name) => /accel|sendfile/.test(name)).join() }).end('service');
})).on('connection', () => connections++);

const route = (name, options, more = {}) => gateway.put('route', { name, paths: [`/${name}/**`], stripPath: true, ...more, policies: { static: options, ...more.policies } });
const brief = (path, headers, method) => gateway.proxy(path, { headers, method }).then(({ status, text }) => [status, text]);
const accel = (target, more = {}, options = {}, name = 'accel') => gateway.proxy(`/${name}/download?${new URLSearchParams({ 'x-accel-redirect': target, ...more })}`, options);

before(async () => {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    await gateway.start();
    await gateway.put('service', { name: 'app', urls: [`http://127.0.0.1:${server.address().port}`] });
    await route('accel', { accelRedirect }, { service: 'app' });
});
after(async () => {
    await gateway.remove();
    server.close();
    site.remove();
});

test('extensions come after the file, and before the index and the service', async () => {
    await route('e', { root, extensions: ['htm', 'html'], precompressed: ['gzip'] }, { service: 'app' });
    const pages = { about: 'about', 'about.html': 'about', 'v1.2': 'version', plain: 'plain', blog: 'blog', 'blog/': 'index', 'about/': 'service', none: 'service' };
    for (const [path, text] of Object.entries(pages)) assert.deepEqual(await brief(`/e/${path}`), [200, text], path);
    const { headers } = await gateway.proxy('/e/about', { headers: { 'accept-encoding': 'gzip' } });
    assert.deepEqual([headers['content-type'], headers['content-encoding'], headers['cache-control']], ['text/html; charset=utf-8', 'gzip', 'no-cache']);
    assert.deepEqual(await brief('/e/about', {}, 'POST'), [200, 'service']);
});

test('a guard of one name of a page covers the other', async () => {
    const open = { root, extensions: ['html'] };
    await route('g', open);
    await gateway.put('route', { name: 'guarded', paths: ['/g/report', '/g/secret.html'], policies: { static: open, access: { allow: ['10.0.0.0/8'] } } });
    assert.equal((await gateway.proxy('/g/report.html')).json.code, 'file_forbidden');
    assert.equal((await gateway.proxy('/g/secret')).headers.location, '/g/secret.html');
    assert.deepEqual(await brief('/g/about.html'), [200, 'about']);
    await gateway.admin('DELETE', '/api/v1/route/guarded'); // later routes serve the same folder
});

test('every deep link gets the fallback, but no missing asset', async () => {
    await route('spa', { root, fallback: '/index.html' });
    for (const path of ['users/ada.lovelace', 'sites/example.com/', 'repo/blob/app.js', 'repo/blob/.gitignore', 'repo/.github/ci.yml', '.env', 'a%2Fb', 'about.html/edit', 'x'.repeat(300)])
        assert.deepEqual(await brief(`/spa/${path}`, BROWSER), [200, 'home'], path);
    for (const path of ['app.js', '.env']) assert.equal((await gateway.proxy(`/spa/${path}`)).status, 404, path);
});

test("X-Accel-Redirect sends the file with the upstream's headers", async () => {
    const given = { 'content-type': 'application/pdf', 'content-disposition': 'attachment', 'set-cookie': 'a=1', etag: '"app"', 'x-accel-buffering': 'no' };
    const { text, headers } = await accel('/files/a%20b.txt?v=1', given);
    assert.deepEqual([text, headers['content-type'], headers['content-disposition'], headers['set-cookie'], headers['cache-control']], ['0123456789', 'application/pdf', 'attachment', ['a=1'], 'private, no-cache']);
    assert.deepEqual(Object.keys(headers).filter((name) => name.startsWith('x-accel')), []);
    assert.equal((await accel('/files/a b.txt', {}, { headers: { 'if-none-match': headers.etag } })).status, 304);
    const part = await accel('/files/a b.txt', { 'cache-control': 'max-age=5' }, { headers: { range: 'bytes=2-4' } });
    assert.deepEqual([part.status, part.text, part.headers['content-type'], part.headers['cache-control']], [206, '234', 'text/plain; charset=utf-8', 'max-age=5']);
    assert.equal((await accel('/files/a b.txt', {}, { headers: { range: 'bytes=50-' } })).headers['content-range'], 'bytes */10');
    assert.equal((await accel('/files/a b.txt', {}, { method: 'POST', body: 'x', headers: { 'if-none-match': '*' } })).text, '0123456789');
    assert.equal((await accel('/files/a b.txt', {}, { method: 'HEAD' })).headers['content-length'], '10');
    assert.equal((await accel('/files/other/a.txt')).text, 'other');
    assert.ok((await accel('/files/large.bin')).bytes.equals(LARGE));
    const before = connections;
    for (let i = 0; i < 10; i++) {
        site.write({ 'private/new.txt': `version ${i}` });
        assert.equal((await accel('/files/new.txt')).text, `version ${i}`);
    }
    assert.ok(connections - before < 10, 'connections are reused');
});

test('X-Accel-Redirect stays within its roots, and is opt-in', async () => {
    for (const target of ['/elsewhere/a.txt', '/files/../outside.txt', '/files/%2e%2e/outside.txt', '/files/..%2Foutside.txt', '/files//a b.txt', '/files/.key', '@named', ''])
        assert.equal((await accel(target)).json.code, 'accel_redirect_invalid', target);
    for (const target of ['/files/none', '/files/', '/files/link.txt']) assert.equal((await accel(target)).json.code, 'file_not_found', target);
    const denied = await accel('/files/a b.txt', { status: 403 });
    assert.deepEqual([denied.status, denied.text, denied.headers['x-accel-redirect']], [403, 'service', undefined]);
    const direct = await gateway.proxy('/accel/files/large.bin', { headers: { 'X-Accel-Mapping': '/=/files/', X_Sendfile_Type: 'X-Accel-Redirect' } });
    assert.deepEqual([direct.text, direct.headers['x-saw']], ['service', '']);
    await route('off', { root }, { service: 'app' });
    assert.equal((await accel('/files/a b.txt', {}, {}, 'off')).text, 'service');
});

test('X-Accel-Redirect works beside a root, the cache, a module and error pages', async () => {
    await gateway.put('module', { name: 'mark', payloadRaw: `export function responseModifier(ctx) { ctx.response().headers.set('x-mark', '1'); }` });
    for (const modules of [[], ['mark']]) {
        const name = `all${modules.length}`;
        await route(name, { root, accelRedirect }, { service: 'app', modules, policies: { cache: {}, errorPages: { root, files: { 404: '/about.html' } } } });
        for (let i = 0; i < 3; i++) {
            const { bytes, headers } = await accel('/files/large.bin', { 'cache-control': 'max-age=60' }, {}, name);
            assert.deepEqual([bytes.equals(LARGE), headers['x-mark']], [true, modules.length ? '1' : undefined]);
        }
        const part = await accel('/files/large.bin', { 'cache-control': 'max-age=60' }, { headers: { range: 'bytes=100-109' } }, name);
        assert.deepEqual([part.status, part.bytes], [206, LARGE.subarray(100, 110)]);
        const missing = await accel('/files/none', {}, { headers: BROWSER }, name);
        assert.deepEqual([missing.status, missing.text], [404, 'about']);
    }
});

test('every request gets the maintenance page while it exists', async () => {
    const page = 'shared/system/maintenance.html';
    const BODY = { method: 'POST', body: LARGE };
    site.link('public/system', '../shared/system');
    await route('m', { root, accelRedirect, maintenance: '/system/maintenance.html', revalidate: '0s' }, { service: 'app' });
    await route('m2', { root, maintenance: '/system/maintenance.html' });
    const isOpen = async () => {
        assert.deepEqual([await brief('/m/about.html'), await brief('/m/none')], [[200, 'about'], [200, 'service']]);
        for (const { text } of await Promise.all([1, 2, 3].map(() => gateway.proxy('/m/none', BODY)))) assert.equal(text, 'service');
        assert.equal((await accel('/files/a b.txt', {}, {}, 'm')).text, '0123456789');
        await until('the files are served', async () => (await brief('/m2/about.html'))[1] === 'about');
    };
    await isOpen();
    site.write({ [page]: 'back soon' });
    const websocket = { connection: 'upgrade', upgrade: 'websocket' };
    const requests = [{}, { headers: { 'if-none-match': '*', range: 'bytes=0-1' } }, { method: 'POST', body: 'x' }, { headers: websocket }];
    for (const { status, text, headers } of await Promise.all(requests.map((options) => gateway.proxy('/m/about.html', options))))
        assert.deepEqual([status, text, headers['cache-control'], headers.etag], [503, 'back soon', 'no-store', undefined]);
    assert.deepEqual(await brief('/m/none', {}, 'HEAD'), [503, '']);
    await until('the page is sent', async () => (await brief('/m2/about.html'))[0] === 503);
    site.write({ [page]: LARGE });
    assert.ok((await gateway.proxy('/m/none')).bytes.equals(LARGE));
    rmSync(site.path(page));
    await isOpen();
});

test('a maintenance page outside the allowed directory closes the route', async () => {
    site.link('public/away', '../..');
    await route('m3', { root, maintenance: '/away/maintenance.html' }, { service: 'app' });
    assert.equal((await gateway.proxy('/m3/none', { method: 'POST' })).json.code, 'files_unavailable');
});

test('settings that cannot work are rejected', async () => {
    const cases = [
        [{ root, maintenance: '/../a.html' }, /maintenance.*file in the root/], [{ accelRedirect, maintenance: '/a.html' }, /no effect without root/],
        [{}, /root.*is required/], [{ accelRedirect, fallback: '/a.html' }, /no effect without root/], [{ accelRedirect: { '/files': root } }, /end with a slash/],
        [{ accelRedirect: { '/files/': '/elsewhere' } }, /accelRedirect.*static_dirs/], [{ root, extensions: ['.html'] }, /without dots/], [{ root, extensions: [...'abcde'] }, /at most 4/],
    ];
    for (const [options, message] of cases) await assert.rejects(route('bad', options, { service: 'app' }), message);
});
