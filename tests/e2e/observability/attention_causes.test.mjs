// GET /api/v1/attention?by=cause lists only what needs action, once per cause.
import assert from 'node:assert/strict';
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
