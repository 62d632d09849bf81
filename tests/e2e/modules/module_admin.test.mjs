// Modules cannot reach their own gateway's admin API, by any address.
import assert from 'node:assert/strict';
import test from 'node:test';
import { freePort, withGateway, withUpstream } from '../lib/gateway.mjs';
import { withTeams } from '../lib/teams.mjs';

// Returns the result of a module's fetch() of url.
async function send(gateway, url, options = '{}') {
    await gateway.module('asking', `
        export async function requestHandler(ctx) {
            try {
                const answer = await fetch(${JSON.stringify(url)}, ${options});
                ctx.response().status(answer.status).send(await answer.text());
            } catch (error) { ctx.response().status(599).send(error.message); }
        }`, { moduleType: 'javascript' });
    await gateway.put('route', { name: 'asking', paths: ['/asking'], methods: ['*'], modules: ['asking'] });
    return gateway.proxy('/asking');
}

const REFUSED = /the admin API of this gateway \(admin\.allow_modules\)/;
const write = '{ method: "PUT", body: { name: "made-by-a-module" } }';

test('fetch() does not reach the admin API', () =>
    withUpstream((req, res) => {
        res.writeHead(307, { Location: req.url.slice(1) });
        res.end();
    }, (redirecting) => withGateway({ workers: 1 }, async (gateway) => {
        const port = gateway.adminPort;
        const path = '/api/v1/namespace';
        const hosts = ['127.0.0.1', 'localhost', '[::ffff:127.0.0.1]', '0.0.0.0', '2130706433', '0x7f.1', 'LOCALHOST', '[::ffff:0:0]'];
        for (const host of hosts) {
            const got = await send(gateway, `http://${host}:${port}${path}`, write);
            assert.equal(got.status, 599, host);
            assert.match(got.text, /localhost/i.test(host) ? /refused/ : REFUSED, host); // which has several addresses
        }
        const redirected = await send(gateway, `${redirecting}/http://127.0.0.1:${port}${path}`, write);
        assert.match(redirected.text, REFUSED);
        const secure = await send(gateway, `https://127.0.0.1:${port}${path}`, write);
        assert.match(secure.text, REFUSED);
        const names = (await gateway.admin('GET', path)).json.data.map((ns) => ns.name);
        assert.deepEqual(names, ['default']);
    })));

test('every address of the admin API is blocked', () =>
    withGateway({ workers: 1, admin: { host: '0.0.0.0', allow_list: ['127.0.0.0/8'] } }, async (gateway) => {
        for (const host of ['127.0.0.1', '127.0.0.9', '0.0.0.0'])
            assert.match((await send(gateway, `http://${host}:${gateway.adminPort}/`)).text, REFUSED, host);
    }));

test('other ports are unaffected, and so are services if there is a login', () =>
    withUpstream((req, res) => res.end('other'), async (url) => {
        await withGateway({ workers: 1 }, async (gateway) => assert.equal((await send(gateway, url)).text, 'other'));
        await withTeams({ viewer: '*:viewer' }, {}, async ({ gateway, headers, ok }) => {
            const status = async () => (await gateway.proxy('/api/v1/namespace', { headers: headers.viewer })).status;
            await ok('root', 'PUT', 'service/admin', { urls: [gateway.adminUrl] });
            await ok('root', 'PUT', 'route/admin', { paths: ['/api/**'], service: 'admin' });
            assert.equal(await status(), 200);
            await ok('root', 'PUT', 'module/chooser', { payloadRaw: `export const fetchUpstream = () => "${gateway.adminUrl}";` });
            await ok('root', 'PATCH', 'route/admin', { modules: ['chooser'] });
            assert.equal(await status(), 502);
        });
    }));

test('admin.allow_modules allows access to modules, and not to services', async () => {
    const port = await freePort();
    await withGateway({ workers: 1, admin: { port, allow_modules: true } }, async (gateway) => {
        assert.equal((await send(gateway, `${gateway.adminUrl}/api/v1/namespace`, write)).status, 201);
        await gateway.put('service', { name: 'admin', urls: [gateway.adminUrl] });
        await gateway.put('route', { name: 'admin', paths: ['/api/**'], service: 'admin' });
        assert.equal((await gateway.proxy('/api/v1/namespace')).status, 502);
        await gateway.module('chooser', `export const fetchUpstream = () => "${gateway.adminUrl}";`);
        await gateway.put('route', { name: 'admin', paths: ['/api/**'], service: 'admin', modules: ['chooser'] });
        assert.equal((await gateway.proxy('/api/v1/namespace')).status, 200);
    });
});
