// A site's folder: repeated slashes, symlinks that leave it, and PHP source.
import assert from 'node:assert/strict';
import test, { after } from 'node:test';
import { withGateway, withUpstream } from '../lib/gateway.mjs';
import { Site } from '../lib/static_site.mjs';

const files = new Site({
    'www/index.html': 'home', 'www/css/a.css': 'a', 'www/@staff/b.txt': 'private', 'www/asked/private/c.txt': 'private',
    'uploads/d.png': 'd', 'php/index.html': 'page', 'php/lib.php/a.css': 'a',
    ...Object.fromEntries(['index.php', 'config.php', 'config.php.gz', 'OLD.PHP', 'a.phtml', 'a.phar', 'a.php5'].map((name) => [`php/${name}`, 'secret'])),
});
const folder = files.path('www');
after(() => files.remove());

const withSite = (site, run) => withGateway({ workers: 1, sites: { 'http://localhost': site } }, (gateway) => run(async (path) => {
    const { status, headers, text } = await gateway.proxy(path, { headers: { host: 'localhost' } });
    return status === 200 ? text : headers.location ?? status;
}, gateway));

const byPath = (req, res) => res.writeHead(req.headers['x-forwarded-uri']?.startsWith('/asked/private') ? 403 : 200).end(`upstream ${req.url}`);

test('repeated slashes reach a file only through the guards of the merged path', () => withUpstream(byPath, (url) => withSite({
    folder,
    '/index.html': { redirect: '/' },
    '/@staff/**': { access: ['192.0.2.1'] },
    '/asked/**': { auth: { forward: { url } } },
    '/img/**': files.path('uploads'),
    '/app/**': { folder, upstream: url },
    '/home/**': { folder: files.path('uploads'), rewrite: { path: '/{request.header.x-user}/{*}' } },
}, async (get) => {
    for (const [path, expected] of Object.entries({
        '/': 'home', '/css//a.css': 'a', '///css///a.css': 'a', '/img//d.png': 'd', '//img/d.png?v=1': '/img/d.png?v=1', '/css//missing': 404,
        '//@staff/b.txt': 404, '//%40staff/b.txt': 404, '/@staff//b.txt': 403, '/css/%2Fa.css': 404,
        '/asked//private/c.txt': '/asked/private/c.txt', '/asked/private/c.txt': 403, '/app/a//b': 'upstream /app/a//b',
    })) assert.equal(await get(path), expected, path);
    assert.notEqual(await get('/home//d.png'), 'd');
})));

test('the log names a symlink that leaves the folder, and the path that serves it', async () => {
    files.link('www/css/storage', '../../uploads');
    let advice;
    await withSite({ '/s/**': folder }, async (get, gateway) => {
        assert.equal(await get('/s/css/storage/d.png'), 404);
        await gateway.logged(`the symlink ${folder}/css/storage is not followed`);
        advice = /to the site: (\S+): ([^\s"]+)/.exec(gateway.log);
    });
    await withSite({ '/s/**': folder, [advice[1]]: advice[2] }, async (get) => assert.equal(await get('/s/css/storage/d.png'), 'd'));
});

test('PHP source counts as missing, unless static.types lists its extension', () => withUpstream(byPath, (url) => {
    files.link('php/link.txt', 'config.php');
    const php = files.path('php');
    return withSite({
        '/app/**': { folder: php, upstream: url, rewrite: '/{*}' },
        '/plain/**': { folder: php, static: { index: ['index.php', 'index.html'], extensions: ['php'] } },
        '/source/**': { folder: php, static: { types: { PHP: 'text/plain' } } },
    }, async (get) => {
        for (const [path, expected] of Object.entries({
            '/app/config.php': 'upstream /config.php', '/plain/': 'page', '/plain/lib.php/a.css': 'a', '/source/config.php': 'secret', '/source/a.phtml': 404,
        })) assert.equal(await get(path), expected, path);
        for (const name of ['config.php', 'config', 'config.ph%70', 'config.php.gz', 'OLD.PHP', 'a.phtml', 'a.phar', 'a.php5', 'link.txt'])
            assert.equal(await get(`/plain/${name}`), 404, name);
    });
}));
