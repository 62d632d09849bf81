// The static policy: an index, fallback, precompressed variant or symlink obeys the guard of the file that is served.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, coded } from '../lib/errors.mjs';
import { withGateway } from '../lib/gateway.mjs';
import { Site } from '../lib/static_site.mjs';

const access = { allow: ['192.0.2.0/24'] };

function withSite(t, files, fn, proxy) {
    const site = new Site(files);
    t.after(() => site.remove());
    return withGateway({ workers: 1, proxy: { static_dirs: [`*:${site.dir}`], ...proxy } }, (gateway) => {
        const route = (name, path, options, policies, more) => gateway.put('route', { name, paths: [path], methods: ['GET'], policies: { static: { root: site.dir, ...options }, ...policies }, ...more });
        // Asks twice, because the second response comes from memory.
        const get = async (path, headers) => {
            const shown = (r) => (r.status === 200 ? r.text : `${r.status} ${r.headers.location ?? r.json.code}`);
            const first = shown(await gateway.proxy('', { path, headers }));
            assert.equal(shown(await gateway.proxy('', { path, headers })), first);
            return first;
        };
        return fn({ gateway, site, route, get, guard: (name, path) => route(name, path, {}, { access }) });
    });
}

test('a guarded index is served only by its own route', (t) => withSite(t, { 'report/index.html': 'private', 'open/index.html': 'open', 'é @/index.html': 'private' }, async ({ gateway, route, guard, get }) => {
    await route('site', '/**');
    await route('stripped', '/s/**', {}, {}, { stripPath: true });
    await route('rewritten', '/r/**', {}, { rewrite: { path: '/report/{*}' } });
    assert.equal(await get('/report/'), 'private');
    for (const [i, path] of ['/report', '/s/report', '/r', '/é @'].entries()) await guard(`g${i}`, `${path}/index.html`);
    for (const path of ['/report', '/s/report', '/r', '/%C3%A9%20@']) assert.equal(await get(`${path}/?a=1`), `302 ${path}/index.html?a=1`);
    assert.deepEqual([await get('/open/'), await get('/report/index.html')], ['open', '403 address_not_allowed']);
    assert.equal((await gateway.proxy('/report/', { method: 'HEAD', headers: { 'If-None-Match': '*' } })).status, 302);
    await route('g0', '/report/index.html');
    assert.equal(await get('/report/'), 'private');
}));

test('a guarded fallback is not served', (t) => withSite(t, { 'private/app.html': 'private' }, async ({ route, guard, get }) => {
    await guard('private', '/private/**');
    await route('site', '/**', { fallback: '/private/app.html' });
    for (const path of ['/orders/7', '/private%2F', '//private/x']) assert.equal(await get(path), '302 /private/app.html');
    await route('site', '/**', { fallback: '/private/app.html', fallbackStatus: 404 });
    assert.equal(await get('/orders/7'), '404 file_not_found');
}));

test('an open route in a guarded one serves its index and fallback', (t) => withSite(t, { 'index.html': 'home' }, async ({ route, guard, get }) => {
    await guard('site', '/**');
    await route('home', '/', {}, { access: false });
    await route('login', '/login/**', { fallback: '/index.html' }, { access: false });
    assert.deepEqual([await get('/'), await get('/login/x')], ['home', 'home']);
}));

test('a file and its precompressed variants do not reveal each other', (t) => withSite(t, {
    'a.txt': 'a', 'a.txt.br': 'a br', 'a.txt.gz': 'a gz', 'large.txt': 'large', 'large.txt.br': 'x'.repeat(200_000), 'b.txt': 'private', 'b.txt.gz': 'private', 'c.tar.gz': 'c',
}, async ({ route, guard, get }) => {
    const accepts = { 'Accept-Encoding': 'br, gzip' };
    await route('site', '/**', { precompressed: ['br', 'gzip'] });
    assert.equal(await get('/a.txt', accepts), 'a br');
    await guard('br', '/{name}.br');
    assert.deepEqual([await get('/a.txt', accepts), await get('/large.txt', accepts)], ['a gz', 'large']);
    await guard('gz', '/a.txt.gz');
    assert.equal(await get('/a.txt', accepts), 'a');
    await guard('b', '/b.txt');
    assert.deepEqual([await get('/b.txt.gz'), await get('/c.tar.gz')], ['403 file_forbidden', 'c']);
}));

test('a symlink does not lead around the guard of its target', (t) => withSite(t, { 'v2/internal/a.txt': 'private', 'v2/b.txt': 'b', '..2024/c.txt': 'c' }, async ({ site, route, guard, get }) => {
    for (const [name, target] of Object.entries({ latest: 'v2', 'v2/index.html': 'internal/a.txt', 'v2/b.txt.gz': 'internal/a.txt', '..data': '..2024', 'c.txt': '..data/c.txt' })) site.link(name, target);
    await route('site', '/**', { precompressed: ['gzip'] });
    await guard('internal', '/v2/internal/**');
    for (const path of ['/latest/internal/a.txt', '/v2/']) assert.equal(await get(path), '403 file_forbidden');
    assert.deepEqual([await get('/latest/b.txt', { 'Accept-Encoding': 'gzip' }), await get('/c.txt')], ['b', 'c']);
}));

test('proxy.guard_letter_case applies to files', (t) => withSite(t, { 'ADMIN/a.txt': 'private', 'Report/index.html': 'private' }, async ({ gateway, route, guard, get }) => {
    await route('site', '/**');
    await guard('admin', '/admin/**');
    await guard('report', '/report/index.html');
    assertError(await gateway.proxy('/ADMIN/a.txt'), coded('ambiguous_path'));
    assert.equal(await get('/Report/'), '302 /Report/index.html');
}, { guard_letter_case: true }));
