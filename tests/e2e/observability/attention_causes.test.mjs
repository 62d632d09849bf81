// GET /api/v1/attention?by=cause lists only what needs action, once per cause.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import test from 'node:test';
import { freePort, until, withGateway, withUpstream } from '../lib/gateway.mjs';

test('a cause is one item, and guards at work are none', () => withUpstream((req, res) => res.writeHead(req.url === '/denied' ? 403 : 200).end(), async (url) => {
    const dead = `127.0.0.1:${await freePort()}`;
    const sites = {
        'http://a.test': { upstream: dead, '/api/**': { compress: true } },
        'http://b.test': dead,
        'http://c.test': {
            upstream: url,
            '/gone/**': { respond: 404 },
            '/closed/**': { respond: 503 },
            '/admin/**': { access: '10.0.0.0/8' },
            '/sso/**': { auth: { forward: { url: `http://${dead}` } } },
        },
    };
    await withGateway({ workers: 1, sites }, async (gateway) => {
        await gateway.module('staff', 'export function requestModifier(ctx) { if (!ctx.query().get("staff")) ctx.response().status(404).end(); return true; }');
        await gateway.module('broken', 'export function requestModifier() { throw new Error("no"); }');
        for (const [name, guard] of [['never', 'staff'], ['before', 'staff'], ['one', 'broken'], ['two', 'broken']])
            await gateway.put('route', { name, hosts: ['c.test'], paths: [`/${name}`], service: 'c.test', guards: [guard] });
        const send = (site, path) => gateway.proxy(path, { headers: { Host: `${site}.test` } });
        assert.equal((await send('c', '/before?staff=1')).status, 200);
        for (let i = 0; i < 10; i++) {
            await Promise.all([send('a', '/'), send('a', '/api/'), send('b', '/')]);
            for (const path of ['/gone/', '/closed/', '/admin/', '/sso/', '/never', '/before', '/one', '/two', '/denied']) await send('c', path);
        }
        const get = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
        await until('doctor lists all routes', async () => (await get('doctor')).filter((f) => /^route_(failing|rejecting)/.test(f.check)).length === 12);
        const items = (await get('attention?by=cause')).filter((f) => f.kind !== 'server');
        assert.deepEqual(items.map((f) => [f, ...f.related].map((g) => `${g.kind} ${g.name}`).join(', ')), [
            'service a.test, service b.test, route a.test, route a.test_api, route b.test',
            'route c.test_sso',
            'route one, route two',
            'route before',
            'route c.test',
        ]);
        assert.deepEqual((await get('route-status')).filter((s) => s.expected).map((s) => s.name), ['c.test_admin', 'c.test_closed', 'c.test_gone', 'never']);
        const { text } = await gateway.admin('GET', '/metrics');
        assert.deepEqual([...text.matchAll(/^dgate_service_endpoints\{.*service="(.*)",state="(.*)"\} 1$/gm)].map((m) => `${m[1]} ${m[2]}`), ['a.test failing', 'b.test failing', 'c.test healthy']);
    });
}));

test('a stopped upstream is one item, which leaves when any path reaches it again', async (t) => {
    const port = await freePort();
    const url = `http://127.0.0.1:${port}`;
    await withGateway({ workers: 1, sites: { 'http://a.test': { upstream: url, '/idle/**': { compress: true } }, 'http://b.test': `${url}/b` } }, async (gateway) => {
        await gateway.module('pass', 'import { middleware } from "dgate"; export default middleware((request, next) => next(request));');
        await gateway.put('route', { name: 'wrapped', hosts: ['a.test'], paths: ['/wrapped'], service: 'a.test', modules: ['pass'] });
        const send = async (site, path) => (await gateway.proxy(path, { headers: { Host: `${site}.test` } })).status;
        const get = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
        const items = async () => (await get('attention?by=cause')).filter((f) => f.kind !== 'server');
        for (let i = 0; i < 5; i++) for (const [site, path] of [['a', '/'], ['a', '/idle/'], ['a', '/wrapped'], ['b', '/']]) await send(site, path);
        await until('all routes fail', async () => (await get('route-status')).filter((s) => s.health === 'failing').length === 4);
        assert.deepEqual((await items()).map((f) => f.related.length), [5]);

        const upstream = http.createServer((req, res) => res.end());
        await once(upstream.listen(port, '127.0.0.1'), 'listening');
        t.after(() => upstream.close().closeAllConnections());
        await until('one path succeeds', async () => await send('a', '/') === 200);
        await until('no item is left', async () => (await items()).length === 0);
        assert.deepEqual((await get('route-status')).map((s) => s.health), ['healthy', 'idle', 'idle', 'idle']);

        upstream.close().closeAllConnections();
        await until('it fails again', async () => await send('b', '/') >= 500 && (await items()).length === 1);
    });
});
