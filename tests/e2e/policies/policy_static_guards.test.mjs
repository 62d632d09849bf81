// The static policy: which directories and files may be served, in the sandbox and across reloads.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, linkSync, renameSync, truncateSync, writeFileSync } from 'node:fs';
import http2 from 'node:http2';
import { join } from 'node:path';
import test from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { Gateway, until, withGateway } from '../lib/gateway.mjs';
import { Site } from '../lib/static_site.mjs';

const fields = (name, root, options, more) => ({ name, paths: [`/${name}/**`], methods: ['GET'], stripPath: true, policies: { static: { root, revalidate: '0s', ...options } }, ...more });
const allowing = (...entries) => ({ workers: 1, proxy: { static_dirs: entries } });
const text = async (gateway, path) => (await gateway.proxy(path)).text;

function siteOf(t, files) {
    const site = new Site(files);
    t.after(() => site.remove());
    return site;
}

async function reload(gateway, entries = gateway.config.proxy.static_dirs) {
    const at = gateway.log.length;
    gateway.config.proxy.static_dirs = entries;
    writeFileSync(gateway.file, JSON.stringify(gateway.config));
    gateway.child.kill('SIGHUP');
    await gateway.logged(/reloaded: control and 1 worker/, at);
}

test('hidden files, special files and targets outside the root are not served', async (t) => {
    const site = siteOf(t, {
        'www/a.txt': 'a', 'www/.env': 'hidden', 'www/.git/config': 'hidden', 'www/.well-known/security.txt': 'known', 'www/.well-known/.x': 'hidden',
        'www/..2024/mounted.txt': 'mounted', 'www/sub/b.txt': 'b', 'www/locked.txt': 'locked', 'www-old/c.txt': 'outside', 'beside.txt': 'outside',
    });
    for (const [name, target] of Object.entries({
        inside: 'sub/b.txt', absolute: site.path('www/a.txt'), folder: 'sub', '..data': '..2024', 'mounted.txt': '..data/mounted.txt',
        out: '../beside.txt', sibling: '../www-old', env: '.env', loop: 'loop', 'a.txt.gz': '../beside.txt', 'sub/index.html': '../../beside.txt',
    }))
        site.link(`www/${name}`, target);
    execFileSync('mkfifo', [site.path('www/pipe')]);
    await withGateway(allowing(`default:${site.dir}`), async (gateway) => {
        linkSync(gateway.file, site.path('www/config.json'));
        linkSync(join(gateway.dir, 'data/data.mdb'), site.path('www/store'));
        await gateway.put('route', fields('s', site.path('www'), { precompressed: ['gzip'] }));
        for (const [path, expected] of Object.entries({ '.well-known/security.txt': 'known', inside: 'b', absolute: 'a', 'folder/b.txt': 'b', 'mounted.txt': 'mounted' }))
            assert.equal(await text(gateway, `/s/${path}`), expected);
        for (const path of ['.env', '%2eenv', '.git/config', '.well-known/.x', '..data/mounted.txt', 'out', 'sibling/c.txt', 'env', 'loop', 'sub/', 'pipe', 'config.json', 'store', 'a.txt%0A'])
            assertError(await gateway.proxy(`/s/${path}`), coded('file_not_found'));
        for (const path of ['..%2Fbeside.txt', 'sub/..%2F..%2Fbeside.txt', 'a.txt%00', '..%5Cbeside.txt'])
            assertError(await gateway.proxy(`/s/${path}`), coded('invalid_path'));
        assert.equal((await gateway.proxy('/s/a.txt', { headers: { 'Accept-Encoding': 'gzip' } })).text, 'a');
        await gateway.put('route', fields('raw', site.path('www'), {}, { stripPath: false, rawPath: true }));
        assert.ok((await gateway.proxy('', { path: '/raw/../../raw/../beside.txt' })).status >= 400);
        chmodSync(site.path('www/locked.txt'), 0);
        if (process.getuid() !== 0) assertError(await gateway.proxy('/s/locked.txt'), coded('file_forbidden'));
    });
});

test('a root must be allowed for its namespace, and reloads change that', async (t) => {
    const site = siteOf(t, { 'a/x.txt': 'a', 'ab/x.txt': 'ab', 'b/x.txt': 'b', 'all/x.txt': 'all', 'a/.git/x.txt': 'hidden' });
    await withGateway(allowing(), async (gateway) => {
        const rejected = async (root, ...mentions) => assertError(await gateway.admin('PUT', '/api/v1/route', fields('r', root)), invalid('policies.static.root', 'invalid_value', ...mentions));
        await rejected(site.path('a'), 'proxy.static_dirs', 'none');
        await reload(gateway, [`default:${site.path('a')}/`, `other:${site.path('b')}`, `*:${site.path('all')}`, `default:${site.path('late')}`]);
        for (const name of ['ab', 'b', 'a/.git', '']) await rejected(site.path(name), site.path('all'));
        for (const root of ['a', `${site.dir}/a/../b`, `${site.dir}/a//`]) await rejected(root);
        assertError(await gateway.admin('PUT', '/api/v1/namespace', { name: 'default', policies: { static: { root: site.path('b') } } }), invalid('policies.static.root', 'invalid_value'));
        for (const name of ['a', 'all', 'late']) await gateway.put('route', fields(name, site.path(name)));
        assert.deepEqual([await text(gateway, '/a/x.txt'), await text(gateway, '/all/x.txt')], ['a', 'all']);
        assertError(await gateway.proxy('/late/x.txt'), coded('files_unavailable'));

        // A directory that is new or was replaced needs no reload.
        site.write({ 'late/x.txt': 'late', 'next/x.txt': 'replaced' });
        renameSync(site.path('all'), site.path('former'));
        renameSync(site.path('next'), site.path('all'));
        const serves = async (path, want) => (await gateway.proxy(path)).text === want;
        await until('both are served', async () => (await serves('/late/x.txt', 'late')) && serves('/all/x.txt', 'replaced'));

        await reload(gateway, [`other:${site.path('a')}`]);
        assertError(await gateway.proxy('/a/x.txt'), coded('files_unavailable'));
        await gateway.logged('proxy.static_dirs does not allow it');
        const kept = await gateway.admin('PUT', '/api/v1/route', fields('a', site.path('a'), {}, { tags: ['t'] }));
        assert.deepEqual([kept.status, kept.json.warnings.length], [200, 1]);
    });
});

test('a deploy swaps the symlink of the root, or of the allowed directory', async (t) => {
    const site = siteOf(t, { 'elsewhere/v.txt': 'outside', 'app/.worktrees/3/v.txt': '3' });
    for (const app of ['app', 'direct']) {
        site.write({ [`${app}/releases/1/v.txt`]: '1', [`${app}/releases/2/v.txt`]: '2' });
        site.link(`${app}/current`, 'releases/1');
    }
    await withGateway(allowing(`default:${site.path('app')}`, `default:${site.path('direct/current')}`), async (gateway) => {
        for (const app of ['app', 'direct']) {
            await gateway.put('route', fields(app, site.path(`${app}/current`)));
            assert.equal(await text(gateway, `/${app}/v.txt`), '1');
            const during = Array.from({ length: 20 }, async (_, i) => {
                await gateway.proxy(`/${app}/v.txt`);
                site.link(`${app}/current`, `releases/${1 + (i % 2)}`);
                return text(gateway, `/${app}/v.txt`);
            });
            for (const version of await Promise.all(during)) assert.match(version, /^[12]$/);
            site.write({ [`${app}/releases/new/v.txt`]: 'new' });
            site.link(`${app}/current`, site.path(`${app}/releases/new`));
            assert.equal(await text(gateway, `/${app}/v.txt`), 'new');
            site.link(`${app}/current`, '../elsewhere');
            assertError(await gateway.proxy(`/${app}/v.txt`), coded('files_unavailable'));
        }
        await gateway.logged('a symlink leads out');
        site.link('app/current', '.worktrees/3');
        assert.equal(await text(gateway, '/app/v.txt'), '3');
    });
});

test('the server does not start with a directory that overlaps its own files', async (t) => {
    const site = siteOf(t, { 'keys/key': `${'k'.repeat(43)}=\n`, 'www/x': '' });
    site.link('alias', 'www');
    const storage = (dir, more) => ({ storage: { type: 'file', dir: site.path(dir), ...more } });
    for (const [entry, config, pattern] of [
        [(gateway) => `*:${gateway.dir}`, storage('data'), /overlaps \S+dgate\.json/],
        [() => `*:${site.path('alias')}`, storage('www/new/data'), /overlaps \S+new\/data/],
        [() => `*:${site.path('data/etcd')}`, storage('data'), /overlaps \S+\/data;/],
        [() => `*:${site.path('keys')}`, storage('data', { encryption_key_file: site.path('keys/key') }), /overlaps \S+keys\/key/],
        [() => site.path('www'), {}, /NAMESPACE:/],
    ]) {
        const gateway = new Gateway(config);
        t.after(() => gateway.remove());
        gateway.config.proxy.static_dirs = [entry(gateway)];
        await assert.rejects(gateway.start(), pattern);
    }
});

test('stalled downloads on one connection cannot take all file descriptors', (t) => {
    const site = siteOf(t, { 'large.bin': '', 'small.txt': 'small' });
    truncateSync(site.path('large.bin'), 2 ** 30);
    const config = { workers: 1, limits: { client_connections: 16 }, proxy: { enable_h2c: true, static_dirs: [`*:${site.dir}`] } };
    return withGateway(config, async (gateway) => {
        await gateway.put('route', fields('s', site.dir));
        const session = http2.connect(gateway.proxyUrl);
        const heads = await Promise.all(Array.from({ length: 12 }, () => once(session.request({ ':path': '/s/large.bin' }), 'response')));
        assert.deepEqual(heads.map(([head]) => head[':status']).sort(), [...Array(8).fill(200), ...Array(4).fill(503)]);
        assert.equal(await text(gateway, '/s/small.txt'), 'small');
        session.destroy();
        await until('large files are served again', async () => (await gateway.proxy('/s/large.bin', { method: 'HEAD' })).status === 200);
    });
});

test('wrong options are rejected with their field', (t) => {
    const site = siteOf(t);
    return withGateway(allowing(`*:${site.dir}`), async (gateway) => {
        for (const [options, field] of [
            [{ index: ['../x'] }, 'index[0]'], [{ fallback: 'index.html' }, 'fallback'], [{ fallback: '/.env' }, 'fallback'], [{ fallback: '/../x' }, 'fallback'],
            [{ fallbackStatus: 404 }, 'fallbackStatus'], [{ fallback: '/a', fallbackStatus: 301 }, 'fallbackStatus'],
            [{ precompressed: ['lz4'] }, 'precompressed[0]'], [{ precompressed: ['br', 'br'] }, 'precompressed'],
            [{ types: { '.x': 'a/b' } }, 'types..x'], [{ types: { x: 'plain' } }, 'types.x'], [{ revalidate: '2h' }, 'revalidate'],
        ])
            assertError(await gateway.admin('PUT', '/api/v1/route', fields('r', site.dir, options)), invalid(`policies.static.${field}`, 'invalid_value'));
    });
});
