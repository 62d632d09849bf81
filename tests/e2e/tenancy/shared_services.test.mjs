// Services that other namespaces use by consent.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import test from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { until, withUpstream } from '../lib/gateway.mjs';
import { withTwoTeams } from '../lib/teams.mjs';
import { echoUpgrade } from '../lib/tunnel.mjs';

const ALL = { paths: ['/**'], methods: ['*'] };
const echo = (req, res) => res.writeHead(200, { 'Cache-Control': 'max-age=600' }).end(JSON.stringify({ url: req.url, headers: req.headers }));

test('a foreign service needs consent, and errors do not show whether it exists', () => withUpstream(echo, (url) => withTwoTeams({}, async (teams) => {
    const uses = [
        ['service', { service: 'a/api' }],
        ['backends[0].service', { backends: [{ service: 'a/api' }] }],
        ['policies.mirror.targets[0].service', { policies: { mirror: { targets: [{ service: 'a/api' }] } } }],
        ['policies.split.service', { policies: { split: { service: 'a/api', percent: 1 } } }],
    ];
    const errors = () => Promise.all(uses.map(async ([path, fields]) => {
        const response = await teams.call('b', 'PUT', 'route/b/r', { ...ALL, ...fields });
        assertError(response, invalid(path, 'reference_not_found', 'a/api'));
        return [response.status, response.json.error, response.json.errors];
    }));
    const missing = await errors();
    await teams.ok('a', 'PUT', 'service/a/api', { urls: [url], sharedWith: ['c'] });
    assert.deepEqual(await errors(), missing);
    await teams.forbidden('b', 'PATCH', 'service/a/api', { sharedWith: ['b'] });
    assertError(await teams.call('a', 'PATCH', 'service/a/api', { sharedWith: ['*'] }), invalid('sharedWith[0]', 'invalid_value'));

    await teams.ok('a', 'PATCH', 'service/a/api', { sharedWith: ['b', 'c'], tags: ['private'] });
    await teams.ok('root', 'PATCH', 'namespace/a', { policies: { access: { allow: ['192.0.2.1'] } } });
    await teams.ok('b', 'PUT', 'module/b/m', { payloadRaw: `export const requestModifier = (ctx) => {
        const { namespace, name, sharedWith, tags } = ctx.service();
        ctx.request().headers.set('X-Seen', JSON.stringify([namespace, name, sharedWith, tags]));
    };` });
    await teams.ok('b', 'PUT', 'route/b/r', { ...ALL, service: 'a/api', modules: ['m'] });
    const { headers } = (await teams.get('b', '/x')).json;
    assert.deepEqual([headers['x-dgate-namespace'], headers['x-dgate-service'], headers['x-seen']], ['b', 'api', '["a","api",[],[]]']);
    await until('it counts for the shared service', async () => (await teams.ok('root', 'GET', 'stats/service/a/api')).data.requests === 1);

    // A name with a slash in the route's own namespace comes first, as before. The own namespace may be named.
    await teams.ok('b', 'PUT', `service/b/${encodeURIComponent('a/api')}`, { urls: [`${url}/own`] });
    assert.equal((await teams.get('b', '/x')).json.url, '/own/x');
    await teams.ok('a', 'PUT', 'route/a/r', { ...ALL, service: 'a/api', policies: { access: false } });
    assert.equal((await teams.get('a', '/x')).json.url, '/x');
    const used = await teams.call('a', 'DELETE', 'service/a/api');
    assertError(used, coded('in_use', 'a/r'));
    assert.doesNotMatch(used.text, /b\/r/);
})));

test('withdrawing consent closes routes, cached responses and open connections, and nothing blocks it', () => {
    const held = [];
    const upstream = (req, res) => (req.url === '/hang' ? held.push(res) : echo(req, res));
    return withUpstream(upstream, (url, server) => withTwoTeams({}, async (teams) => {
        server.on('upgrade', echoUpgrade);
        await teams.ok('a', 'PUT', 'service/a/api', { urls: [url], sharedWith: ['b'] });
        await teams.ok('b', 'PUT', 'route/b/r', { ...ALL, backends: [{ service: 'a/api' }], policies: { cache: {} } });
        assert.equal((await teams.get('b', '/cached')).status, 200);
        const waiting = teams.get('b', '/hang');
        const tunnel = await new Promise((done, fail) => {
            const headers = { Host: 'b.example', Connection: 'Upgrade', Upgrade: 'echo' };
            http.get(teams.gateway.proxyUrl, { headers, agent: false }).on('upgrade', (res, socket) => done(socket)).on('error', fail).on('response', fail);
        });
        const closed = new Promise((done) => tunnel.on('error', () => {}).on('close', done).resume());
        await until('the request waits', () => held.length === 1);

        const withdrawn = await teams.ok('a', 'PUT', 'service/a/api', { urls: [url] });
        assert.match(JSON.stringify(withdrawn.warnings), /no longer shared with b/);
        const unshared = await teams.get('b', '/cached');
        assertError(unshared, coded('service_not_found'));
        assertError(await waiting, coded('service_not_found'));
        await closed;

        // The closed route can still be changed, backed up, restored and rolled back.
        const patched = await teams.call('b', 'PATCH', 'route/b/r', { tags: ['x'] });
        assert.match(JSON.stringify(patched.json.warnings), /a\/api/);
        const revision = Number(/\d+/.exec(patched.headers.etag)[0]);
        const file = await teams.ok('root', 'GET', 'backup');
        await teams.ok('b', 'DELETE', 'route/b/r');
        await teams.ok('root', 'POST', 'restore', { file });
        await teams.ok('b', 'DELETE', 'route/b/r');
        await teams.ok('b', 'POST', 'rollback?namespace=b', { to: revision });
        assertError(await teams.get('b', '/x'), coded('service_not_found'));

        await teams.ok('a', 'PATCH', 'service/a/api', { sharedWith: ['b'] });
        assert.equal((await teams.get('b', '/x')).status, 200);
        await teams.ok('a', 'DELETE', 'service/a/api');
        assert.equal((await teams.get('b', '/x')).json.error, unshared.json.error);
    }));
});

test("another namespace's short timeout does not eject the owner's endpoint", () =>
    withUpstream((req, res) => req.url === '/hang' || res.end(), (url) => withTwoTeams({}, async (teams) => {
        await teams.ok('a', 'PUT', 'service/a/api', { urls: [url], sharedWith: ['b'], maxFails: 1, failFast: true, failTimeout: '1h' });
        await teams.ok('a', 'PUT', 'route/a/r', { ...ALL, service: 'api' });
        for (const timeout of [{ attemptTimeout: '20ms' }, { totalTimeout: '20ms' }]) {
            await teams.ok('b', 'PUT', 'route/b/r', { ...ALL, service: 'a/api', retries: 0, ...timeout });
            assert.equal((await teams.get('b', '/hang')).status, 504);
            assert.equal((await teams.get('a', '/')).status, 200);
        }
    })));

test("sharing lends the client certificate, but only for the service's own servers", async () => {
    const ca = new TestCa();
    const options = { ...ca.issue(['localhost']), ca: ca.cert, requestCert: true, rejectUnauthorized: false };
    const servers = [0, 1].map(() => https.createServer(options, (req, res) => res.end(req.socket.getPeerCertificate().subject?.CN ?? 'nobody')));
    try {
        const [own, other] = await Promise.all(servers.map((server) => new Promise((done) => server.listen(0, '127.0.0.1', () => done(`https://127.0.0.1:${server.address().port}`)))));
        await withTwoTeams({}, async (teams) => {
            const { cert, key } = ca.issue(['a.test']);
            await teams.ok('a', 'PUT', 'service/a/api', { urls: [own], sharedWith: ['b'], tlsSkipVerify: true, tlsCert: cert, tlsKey: key });
            await teams.ok('b', 'PUT', 'module/b/m', { payloadRaw: `export const fetchUpstream = (ctx) => ctx.request().path === '/other' ? '${other}' : '${own}';` });
            await teams.ok('b', 'PUT', 'route/b/plain', { ...ALL, service: 'a/api' });
            await teams.ok('b', 'PUT', 'route/b/chosen', { paths: ['/own', '/other'], methods: ['*'], service: 'a/api', modules: ['m'] });
            const names = [];
            for (const path of ['/', '/own', '/other']) names.push((await teams.get('b', path)).text);
            assert.deepEqual(names, ['a.test', 'a.test', 'nobody']);
        });
    } finally {
        for (const server of servers) server.close().closeAllConnections();
        rmSync(ca.dir, { recursive: true });
    }
});
