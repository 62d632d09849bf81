// Routes that share a provider, a client and the callback: each login ends under the route that began it.
import assert from 'node:assert/strict';
import test from 'node:test';
import { Clock } from '../lib/clock.mjs';
import { Gateway, freePort, until } from '../lib/gateway.mjs';
import { LISTENER_PORTS } from '../lib/listeners.mjs';
import { beginLogin, echoUpstream, logIn, mockProvider } from '../lib/mock_provider.mjs';

const OFFICE = { allow: ['192.0.2.0/24'] };
const many = (make) => Array.from({ length: 12 }, (_, i) => make(i + 1));

// A route's oidc and access become its policies.
async function start(t, routes, options) {
    const login = { issuer: (await mockProvider(t)).url, clientId: 'app' };
    const gateway = await new Gateway({
        proxy: { listener_ports: LISTENER_PORTS },
        services: [{ name: 'echo', urls: [await echoUpstream(t)] }],
        routes: routes.map(({ oidc, access, ...route }, i) => ({ name: `r${i}`, service: 'echo', policies: { access, auth: { oidc: { ...login, ...oidc } } }, ...route })),
    }, options).start();
    t.after(() => gateway.remove());
    return gateway;
}

async function minutesOfLogin(gateway, path, headers) {
    const response = await (await beginLogin(gateway, path, headers))();
    assert.equal(response.status, 302, response.text);
    return /Max-Age=(\d+)/.exec(response.headers['set-cookie'][0])[1] / 60;
}

test('the access lists of other paths stop no login and no logout', async (t) => {
    const gateway = await start(t, [{ paths: ['/**'], access: OFFICE }, ...many((i) => ({ paths: [`/admin${i}`], access: OFFICE })), { paths: ['/app'], access: false }]);
    for (const page of ['/app', '/_login?to=/app']) {
        const session = await logIn(gateway, page);
        assert.deepEqual([(await gateway.proxy('/app', session)).status, (await gateway.proxy('/admin1', session)).status], [200, 403]);
        assert.equal((await gateway.proxy('/_logout', session)).status, 200);
        assert.equal((await gateway.proxy('/app', session)).status, 401);
    }
    assert.equal((await gateway.proxy('/_login?to=/admin1')).status, 403);
});

test('a session gets the lifetime of its route, by host, path or query', async (t) => {
    const gateway = await start(t, [
        ...many((i) => ({ hosts: [`h${i}.test`], paths: ['/app'], oidc: { sessionTtl: `${i}m`, postLogoutRedirect: `/bye${i}` } })),
        ...many((i) => ({ hosts: ['one.test'], paths: [`/p${i}`], oidc: { sessionTtl: `${20 + i}m` } })),
        ...many((i) => ({ hosts: ['one.test'], paths: ['/q'], when: { query: { v: `${i}` } }, oidc: { sessionTtl: `${40 + i}m` } })),
    ]);
    for (const i of many(Number)) {
        const [own, one] = [{ Host: `h${i}.test` }, { Host: 'one.test' }];
        assert.equal(await minutesOfLogin(gateway, '/app', own), i);
        assert.equal(await minutesOfLogin(gateway, '/_login?to=/no-route', own), i);
        assert.equal(await minutesOfLogin(gateway, `/%70${i}`, one), 20 + i);
        assert.equal(await minutesOfLogin(gateway, `/q?v=${i}`, one), 40 + i);
        assert.equal((await gateway.proxy('/_logout', await logIn(gateway, '/app', { ...own, Accept: 'text/html' }))).headers.location, `/bye${i}`);
    }
});

test("each route checks a session's age itself", async (t) => {
    const clock = new Clock();
    const gateway = await start(t, [{ paths: ['/wiki'], oidc: { sessionTtl: '720h' } }, { paths: ['/admin'], oidc: { sessionTtl: '5m' } }], { env: clock.env });
    t.after(() => clock.remove());
    const statuses = (session) => Promise.all(['/wiki', '/admin'].map(async (path) => (await gateway.proxy(path, session)).status));
    const session = await logIn(gateway, '/wiki');
    assert.deepEqual(await statuses(session), [200, 200]);
    clock.advance(301);
    assert.deepEqual(await statuses(session), [200, 401]);
    const browser = { proxy: (path, { headers }) => gateway.proxy(path, { headers: { ...headers, Cookie: `${session.headers.Cookie}; ${headers.Cookie ?? ''}` } }) };
    assert.deepEqual(await statuses(await logIn(browser, '/admin')), [200, 200]);
    await until('the replaced session has ended', async () => (await statuses(session))[0] === 401);
});

test("a route of another listener does not serve this port's login", async (t) => {
    const gateway = await start(t, [{ paths: ['/app'], oidc: { sessionTtl: '9m' } }, { name: 'a', paths: ['/inner'], oidc: { sessionTtl: '7m' } }]);
    await gateway.put('listener', { name: 'inner', port: await freePort(), protocol: 'http', namespaces: ['default'] });
    await gateway.put('route', { ...(await gateway.admin('GET', '/api/v1/route/a')).json.data, listeners: ['inner'] });
    assert.equal(await minutesOfLogin(gateway, '/_login'), 9);
});
