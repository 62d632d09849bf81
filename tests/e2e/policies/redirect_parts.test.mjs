// Redirects by scheme, host, port, path and prefix, and rewrite.prefix.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { withGateway, withUpstream } from '../lib/gateway.mjs';
import { Raw } from '../lib/raw.mjs';

// pattern, prefix, request path, result. Most rows are from Gateway API's table for ReplacePrefixMatch.
const PREFIXES = [
    ['/foo/**', '/xyz', '/foo/bar', '/xyz/bar'],
    ['/foo/**', '/xyz/', '/foo/bar', '/xyz/bar'],
    ['/foo/*', '/xyz/', '/foo/bar', '/xyz/bar'],
    ['/foo/**', '/xyz', '/foo', '/xyz'],
    ['/foo/**', '/xyz', '/foo/', '/xyz/'],
    ['/foo/**', '/', '/foo/bar', '/bar'],
    ['/foo/**', '/', '/foo/', '/'],
    ['/foo/**', '/', '/foo', '/'],
    ['/**', '/xyz', '/bar', '/xyz/bar'],
    ['/foo', '/xyz/', '/foo', '/xyz/'],
    ['/{tenant}/foo/**', '/xyz', '/t/foo/a%2Fb/c%20d', '/xyz/a%2Fb/c%20d'],
    ['/foo/**', '/xyz', '/%66oo/a/../b', '/xyz/b'],
];

const upstream = (req, res) => {
    const to = req.headers['x-redirect'];
    res.writeHead(to ? 302 : 200, to ? { Location: to, 'Set-Cookie': 'a=1; Path=/new' } : {}).end(req.url);
};

const withService = (config, fn) => withUpstream(upstream, (url) => withGateway({ workers: 1, ...config }, async (gateway) => {
    await gateway.put('service', { name: 's', urls: [url], rewriteRedirects: 'paths' });
    await fn(gateway, (path, policies, more) => gateway.put('route', { name: 'r', paths: [path], methods: ['*'], policies, ...more }));
}));

test('a prefix replaces whole segments, with one slash', () => withService({}, async (gateway, put) => {
    for (const [pattern, prefix, path, expected] of PREFIXES) {
        const get = () => gateway.proxy('', { path: `${path}?q=1` });
        await put(pattern, { rewrite: { prefix } }, { service: 's' });
        assert.equal((await get()).text, `${expected}?q=1`);
        await put(pattern, { redirect: { prefix } });
        assert.equal((await get()).headers.location, `${expected}?q=1`);
    }
    await put('/foo/**', { redirect: { prefix: '/' } });
    assert.equal((await gateway.proxy('/foo//other.example/')).headers.location, '/other.example/');

    // The upstream's redirects and cookies get the client's prefix back.
    await put('/old/**', { rewrite: { prefix: '/new' } }, { service: 's' });
    const redirected = async (to) => (await gateway.proxy('/old/x', { headers: { 'X-Redirect': to } })).headers;
    assert.equal((await redirected('/new/x/?a')).location, '/old/x/?a');
    assert.equal((await redirected('/newer')).location, '/newer');
    assert.deepEqual((await redirected('/'))['set-cookie'], ['a=1; Path=/old']);
}));

test('a redirect keeps the parts that it does not set', () => withService({ proxy: { x_forwarded_for_depth: 1 } }, async (gateway, put) => {
    const rows = [
        [{ scheme: 'https' }, 'a.example:8080', 'https://a.example/x/7?q'],
        [{ scheme: 'https', port: 8443 }, 'a.example', 'https://a.example:8443/x/7?q'],
        [{ scheme: 'https', port: 80 }, 'a.example', 'https://a.example:80/x/7?q'],
        [{ scheme: 'https' }, '[::1]:8080', 'https://[::1]/x/7?q'],
        [{ host: 'b.example' }, 'a.example:8080', 'http://b.example:8080/x/7?q'],
        [{ host: '[::1]', port: 80 }, 'a.example:8080', 'http://[::1]/x/7?q'],
        [{ host: 'b.example', path: '/y/{id}/' }, 'a.example', 'http://b.example/y/7/?q'],
        [{ path: '/y' }, 'a.example', '/y?q'],
    ];
    for (const [redirect, Host, expected] of rows) {
        await put('/x/{id}', { redirect: { ...redirect, status: 301 } });
        const response = await gateway.proxy('/x/7?q', { headers: { Host } });
        assert.deepEqual([response.status, response.headers.location], [301, expected]);
    }
    // A request that is at the target already goes on to the service, also behind a proxy that ends TLS.
    await put('/**', { redirect: { scheme: 'https' } }, { service: 's' });
    assert.equal((await gateway.proxy('/x', { headers: { Host: 'a.example' } })).status, 308);
    assert.equal((await gateway.proxy('/x', { headers: { Host: 'a.example', 'X-Forwarded-Proto': 'https' } })).text, '/x');
    const raw = (await Raw.connect(new URL(gateway.proxyUrl).port)).send('GET /x HTTP/1.0\r\n\r\n');
    await raw.see(/ 400 [^]*host_required/);
}));

test('invalid parts are rejected', () => withGateway({}, async (gateway) => {
    const rows = [
        ['redirect', {}, 'to', 'required'],
        ['redirect', { to: '/a', host: 'b' }, 'host'],
        ['redirect', { scheme: 'ftp' }, 'scheme'],
        ['redirect', { host: 'a:1' }, 'host'],
        ['redirect', { host: '{x}.example' }, 'host'],
        ['redirect', { port: 0 }, 'port'],
        ['redirect', { path: '//a' }, 'path'],
        ['redirect', { path: '/\\a' }, 'path'],
        ['redirect', { path: '/{caller}' }, 'path'],
        ['redirect', { path: '/a', prefix: '/b' }, 'prefix'],
        ['rewrite', { path: '/a', prefix: '/b' }, 'prefix'],
        ...['a', '/a/..', '/{x}', '/a?b', '/a b'].map((prefix) => ['rewrite', { prefix }, 'prefix']),
    ];
    for (const [name, section, field, code = 'invalid_value'] of rows) {
        const response = await gateway.admin('PUT', '/api/v1/route', { name: 'r', paths: ['/'], methods: ['*'], policies: { [name]: section } });
        assertError(response, invalid(`policies.${name}.${field}`, code));
    }
}));
