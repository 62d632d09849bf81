// The guards of a site hold beyond the file that has it.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { settled, withServers } from '../lib/cluster.mjs';
import { dgate } from '../lib/dgate.mjs';
import { freePort, request, tlsPortOf, until, withGateway, withUpstream } from '../lib/gateway.mjs';

const respond = (text) => ({ policies: { respond: { text } } });
const outcome = ({ status, headers, text }) => (status === 200 ? text : headers.location ?? status);
const get = async (gateway, host, path = '/') => outcome(await gateway.proxy(path, { headers: { host } }));

async function reload(gateway, changes) {
    writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, ...changes }));
    const { status, stderr } = await dgate(gateway.dir, ['reload', '-c', gateway.file]);
    assert.equal(status, 0, stderr);
    return stderr;
}

test('a node whose file lacks an HTTPS site does not serve it in plain text', () => withServers(async (servers) => {
    const first = await servers.node('first', undefined, { workers: 1, proxy: { tls: { port: 0 } }, sites: { 'a.localhost': respond('a') } });
    const second = await servers.node('second', first, { workers: 1, proxy: { tls: { port: 0 } } });
    await settled([first, second]);
    assert.equal(await get(second, 'a.localhost', '/x?y'), `https://a.localhost:${await tlsPortOf(second)}/x?y`);
}));

test('only the routes of HTTPS sites redirect, and to the TLS port of the server', async () => {
    const [plain, secure] = [await freePort(), await freePort()];
    const sites = {
        'b.localhost': respond('b'),
        [`http://b.localhost:${plain}`]: respond('listener'),
        [`other.localhost:${secure}`]: respond('other'),
        'c.localhost': { ...respond('c'), '/open': { redirectHttps: false } },
        '*.d.localhost': respond('wildcard'),
        'http://x.d.localhost': { '/own': respond('own') },
    };
    await withGateway({ proxy: { tls: { port: 0 } }, sites }, async (gateway) => {
        const port = await tlsPortOf(gateway);
        assert.equal(outcome(await until('the port is open', () => request(`http://127.0.0.1:${plain}/`, { headers: { host: 'b.localhost' } }))), 'listener');
        for (const host of ['b', 'c', 'x.d', 'y.d']) assert.equal(await get(gateway, `${host}.localhost`, '/a?b'), `https://${host}.localhost:${port}/a?b`);
        assert.equal(await get(gateway, 'c.localhost', '/open'), 'c');
        assert.equal(await get(gateway, 'x.d.localhost', '/own'), 'own');

        await gateway.put('route', { name: 'b.localhost', paths: ['/**'], ...respond('replaced') });
        assert.equal(await get(gateway, 'b.localhost'), `https://b.localhost:${port}/`, 'a PUT that omits the field keeps it');
        await reload(gateway, { sites: { 'http://c.localhost': respond('c') } });
        assert.equal(await get(gateway, 'c.localhost'), 'c');
    });
});

test('redirectHttps takes a status, which precedes the guards', () => {
    const site = { respond: 'ok', '/admin/**': { respond: 'ok', auth: { keys: { ada: 'k'.repeat(32) } } }, '/new': { respond: 'ok', redirectHttps: true } };
    const sites = { 'a.localhost': { ...site, redirectHttps: 301 }, 'b.localhost': { ...site, redirect_https: '308', '/open': { respond: 'ok', redirectHttps: false } } };
    return withGateway({ workers: 1, proxy: { tls: { port: 0 } }, sites }, async (gateway) => {
        const statuses = (host) => Promise.all(['/', '/admin/x', '/new', '/open'].map(async (path) => (await gateway.proxy(path, { headers: { host } })).status));
        const put = (more) => gateway.admin('PUT', '/api/v1/route', { name: 'b.localhost', paths: ['/**'], ...respond('ok'), ...more });
        assert.equal((await put()).status, 200);
        for (const wrong of [{ redirectHttps: 301 }, { redirectHttpsStatus: 304 }]) assert.equal((await put(wrong)).status, 400);
        assert.deepEqual(await statuses('a.localhost'), [301, 301, 307, 301]);
        assert.deepEqual(await statuses('b.localhost'), [308, 308, 307, 200]);
        await reload(gateway, { sites: { 'a.localhost': site } });
        assert.deepEqual(await statuses('a.localhost'), [307, 307, 307, 307]);
        await assert.rejects(reload(gateway, { sites: { 'a.localhost': { ...site, redirectHttps: 302 } } }), /redirectHttps: expected true, false, 301, 307 or 308/);
    });
});

test('a redirect guards other spellings of its path, but not its target', () => withUpstream((req, res) => res.end('upstream'), (upstream) => {
    const moves = {
        '/app': '/app/?from={client}', '/old/': { path: '/old' }, '/Shop/**': { prefix: '/shop' }, '/u/{id}': '/u/{id}/', '~/(docs/.*[^/])/': '/{1}',
        '/é': '/é/', '/own': 'http://a.localhost/own/', '/away': 'http://b.localhost/away/', '/hidden': '/',
    };
    const paths = Object.fromEntries(Object.entries(moves).map(([path, redirect]) => [path, { redirect }]));
    const sites = { 'http://a.localhost': { upstream, ...paths, '/keys': { redirect: '/keys/', access: ['192.0.2.1'] } } };
    return withGateway({ workers: 1, sites }, async (gateway) => {
        for (const path of ['/app/', '/old', '/shop/a', '/u/7/', '/docs/a/b', '/docs/A%40b;c', '/%C3%A9/', '/own/']) assert.equal(await get(gateway, 'a.localhost', path), 'upstream', path);
        for (const path of ['/APP', '/app;x', '/SHOP/a', '/away/', '/hidden/']) assert.equal(await get(gateway, 'a.localhost', path), 400, path);
        assert.equal(await get(gateway, 'a.localhost', '/keys/'), 403);
    });
}));

test('a deleted mTLS site keeps its domain while that guards a route of others', () => {
    const mtls = { ...respond('site'), clientCaFile: join(new TestCa().dir, 'ca.pem') };
    const sites = { 'm.localhost': mtls, 'n.localhost': mtls, 'o.localhost': mtls };
    return withGateway({ proxy: { tls: { port: 0 } }, sites }, async (gateway) => {
        await gateway.put('route', { name: 'any', paths: ['/any'], ...respond('any') });
        await gateway.put('route', { name: 'named', hosts: ['n.localhost'], paths: ['/named'], ...respond('named') });
        const first = await reload(gateway, { sites: { 'm.localhost': mtls } });
        assert.match(first, /deleted domain default\/o\.localhost.*its clientCa no longer guards/);
        assert.match(first, /n\.localhost is no longer in the file, but stays: its clientCa guards route default\/named/);
        assert.equal(await get(gateway, 'n.localhost', '/named'), 403);

        await gateway.admin('DELETE', '/api/v1/route/named');
        assert.match(await reload(gateway, { sites: {} }), /m\.localhost is no longer in the file, but stays: its clientCa guards route default\/any/);
        assert.deepEqual([await get(gateway, 'm.localhost', '/any'), await get(gateway, 'x', '/any')], [403, 404]);

        await gateway.admin('DELETE', '/api/v1/route/any');
        await reload(gateway, { sites: { 'http://p.localhost': respond('p') } });
        assert.deepEqual((await gateway.admin('GET', '/api/v1/domain')).json.data.map((d) => d.name), ['p.localhost']);
    });
});

test('pruning an mTLS site warns about the routes that stay', () => withGateway({ proxy: { tls: { port: 0 } } }, async (gateway) => {
    const apply = (sites, ...more) => {
        writeFileSync(join(gateway.dir, 'f.json'), JSON.stringify({ set: 's', sites }));
        return dgate(gateway.dir, ['--admin', gateway.adminUrl, 'apply', '-f', 'f.json', '--prune', '-y', ...more]);
    };
    assert.equal((await apply({ 'm.localhost': { ...respond('site'), clientCaFile: join(new TestCa().dir, 'ca.pem') } })).status, 0);
    await gateway.put('route', { name: 'any', paths: ['/any'], ...respond('any') });
    assert.match((await apply({}, '--allow-empty', '--dry-run')).stderr, /warning: without the clientCa of domain default\/m\.localhost, route default\/any may serve any client/);
}));

test("the file's own route gets a warning if its host is not redirected as a whole", () => withGateway({
    proxy: { tls: { port: 0 } },
    sites: { 'a.localhost': { ...respond('a'), '/open': { redirectHttps: false } } },
    namespaces: [{ name: 'team' }],
    routes: [{}, { redirectHttps: true }, { hosts: ['other'] }, { namespace: 'team', hosts: undefined }].map((more, i) => ({ name: `r${i}`, hosts: ['a.localhost'], paths: [`/${i}`], ...respond('r'), ...more })),
}, (gateway) => assert.deepEqual(gateway.log.match(/routes\[\d\](?=: serves a\.localhost over plain HTTP)/g), ['routes[0]'])));

test("apply warns about the file's own route on the host of an HTTPS site", () => withGateway({}, async (gateway) => {
    const routes = [{ hosts: ['A.localhost'] }, { hosts: ['*.localhost'] }, { hosts: ['a.localhost'], redirectHttps: true }, { hosts: ['other'] }, {}]
        .map((more, i) => ({ name: `r${i}`, paths: [`/${i}`], ...respond('r'), ...more }));
    writeFileSync(join(gateway.dir, 'f.json'), JSON.stringify({ sites: { 'a.localhost': respond('a') }, routes }));
    const { stderr } = await dgate(gateway.dir, ['--admin', gateway.adminUrl, 'apply', '-f', 'f.json', '--dry-run']);
    assert.deepEqual(stderr.match(/routes\[\d\](?=: serves a\.localhost over plain HTTP)/g), ['routes[0]', 'routes[1]']);
}));

const echo = (req, res) => res.end(`${req.headers['x-key']} ${req.headers['x-site']}`);

test("a site's secret header reaches only its own upstream", () => withUpstream(echo, (one) => withUpstream(echo, (two) => {
    const policies = { headers: { request: { set: { 'X-Site': 'a' }, Secrets: [{ name: 'X-Key', secret: 'key' }] } } };
    const onlySecret = { headers: { request: { secrets: [{ name: 'X-Key', secret: 'key' }] } } };
    return withGateway({
        secrets: [{ name: 'key', data: 'value' }],
        services: [{ name: 'two', urls: [two] }],
        sites: {
            'http://a.example': {
                upstream: one, policies,
                '/other': two, '/service': { service: 'two' }, '/backends': { backends: [{ service: 'two' }] },
                '/slow': { requestTimeout: '5m' }, '/own': { upstream: two, policies },
            },
            'http://b.example': { policies, '/other': two },
            'http://c.example': { upstream: one, policies: onlySecret, '/other': two },
        },
    }, async (gateway) => {
        for (const path of ['/other', '/service', '/backends']) assert.equal(await get(gateway, 'a.example', path), 'undefined a', path);
        for (const path of ['/', '/slow', '/own']) assert.equal(await get(gateway, 'a.example', path), 'value a', path);
        assert.equal(await get(gateway, 'b.example', '/other'), 'value a');
        assert.equal(await get(gateway, 'c.example', '/other'), 'undefined undefined');
    });
})));
