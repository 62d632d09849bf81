// A stream ends with the credential or session that admitted it (docs/guides/security/authentication.md#open-streams).
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import { describe, test } from 'node:test';
import { Clock } from '../lib/clock.mjs';
import { settled, withServers } from '../lib/cluster.mjs';
import { Gateway, until } from '../lib/gateway.mjs';
import { logIn, mockProvider } from '../lib/mock_provider.mjs';
import { SOURCE, onEachWorker } from '../lib/pubsub.mjs';
import { addCredential, assertOnlyOneStreamEnds, endings, openStream, revoke, watch } from '../lib/revocation.mjs';
import { stoppable } from '../lib/stoppable.mjs';
import { connect, startEchoServer } from '../lib/websockets.mjs';

const SECRET = 'a secret that is long enough for HS256';
const REVOKED = 'the credential was revoked';
const LOGGED_OUT = 'the login session has ended';
const beginEvents = (res) => res.writeHead(200, { 'content-type': 'text/event-stream' }).write('data: {"choices":[{"delta":{"content":"a"}}]}\n\n');

// Returns the provider, the WebSocket upstream, and the upstream's responses to /held/*, by path.
async function addRoutes(t, gateway) {
    const [provider, echo, held] = [await mockProvider(t), await startEchoServer(), {}];
    const server = http2.createServer((req, res) => {
        if (req.url.startsWith('/held/')) held[req.url] = res;
        else if (req.url === '/echo') req.pipe(res.writeHead(200, { 'content-type': req.headers['content-type'] ?? 'text/plain' }));
        else beginEvents(res);
    });
    const stop = stoppable(server);
    t.after(() => (echo.stop(), stop()));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const auth = { credentials: 'callers', key: {}, basic: {}, jwt: { keyClaim: 'iss', audience: 'app' }, oidc: { issuer: provider.url, clientId: 'app', refresh: '1m' } };
    const route = (name, paths, { policies, ...more }) => gateway.put('route?consistency=all', { name, paths, methods: ['*'], policies: { auth, ...policies }, ...more });
    await gateway.put('collection', { name: 'callers', visibility: 'private' });
    await gateway.put('secret', { name: 'hmac', data: SECRET });
    await gateway.put('service', { name: 'up', urls: [`h2c://127.0.0.1:${server.address().port}`] });
    await gateway.put('service', { name: 'echo', urls: [echo.url] });
    await route('up', ['/**'], { service: 'up' });
    await route('tunnel', ['/tunnel/*'], { service: 'echo' });
    await route('staff', ['/staff'], { service: 'up', policies: { auth: { ...auth, groups: ['staff'] } } });
    return { provider, echo, held, route };
}

async function start(t, config, options) {
    const gateway = await new Gateway({ workers: 1, proxy: { enable_h2c: true, access_log: 'json' }, ...config }, options).start();
    const site = await addRoutes(t, gateway).finally(() => t.after(() => gateway.remove()));
    const open = async (path, { headers }, json) => openStream(gateway.proxyUrl + path, headers, json);
    // Resolves once the only worker has checked the streams that are open now.
    const checked = async () => {
        const key = await addCredential(gateway);
        const stream = await open('/', key);
        await revoke(gateway, key);
        await endings([stream]);
    };
    return { ...site, gateway, open, checked };
}

async function openSocket(gateway, path, { headers }) {
    const socket = await connect(gateway.proxyUrl + path, [], { headers });
    socket.closed.then((result) => (socket.ended = result.join(' ').trim()));
    return socket;
}

const edit = (gateway, { id }, data) => gateway.put('document', { id, collection: 'callers', data });
const assertOpen = (streams) => assert.deepEqual(streams.map((stream) => stream.ended), streams.map(() => undefined));

async function addSigner(gateway, iss) {
    const text = [{ alg: 'HS256' }, { iss, aud: 'app', exp: Math.floor(Date.now() / 1000) + 300 }].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    const signer = { id: `jwt:${iss}`, headers: { authorization: `Bearer ${text}.${createHmac('sha256', SECRET).update(text).digest('base64url')}` } };
    await edit(gateway, signer, { algorithm: 'HS256', secret: 'hmac' });
    return signer;
}

describe('revocation', { concurrency: 3 }, () => {
    test('ends every kind of stream of that caller, on each worker', async (t) => {
        const { gateway, open, route, echo } = await start(t, { workers: 2 });
        await gateway.module('pubsub', SOURCE);
        await gateway.module('outer', 'export const requestHandler = (ctx) => ctx.fetchRoute("/inner");');
        await route('pubsub', ['/events', '/piped', '/socket'], { modules: ['pubsub'] });
        await route('outer', ['/outer'], { modules: ['outer'], policies: { auth: false } });
        await route('llm', ['/v1/**'], { policies: { llm: { models: { m: [{ service: 'up' }] } } } });
        await route('mcp', ['/mcp'], { service: 'up', policies: { mcp: { tools: ['*'] } } });
        const openAll = async (caller, i) => [
            await openSocket(gateway, `/tunnel/${i}`, caller),
            await openSocket(gateway, '/socket?topic=x', caller),
            ...await onEachWorker(2, () => open('/events?topic=x', caller).then((res) => Object.assign(res, { instance: res.headers['x-instance'], close: () => res.destroy() }))),
            ...await Promise.all(['/', '/piped?topic=x', '/outer', '/mcp'].map((path) => open(path, caller))),
            await open('/v1/chat/completions', caller, { model: 'm', stream: true, messages: [] }),
        ];
        const callers = [await addCredential(gateway), await logIn(gateway, '/'), await addCredential(gateway), await logIn(gateway, '/')];
        const streams = await Promise.all(callers.map(openAll));
        const expected = (why) => ['1006', `1008 ${why}`, ...Array(7).fill('aborted')];
        for (const [key, session] of [[0, 1], [2, 3]]) {
            assertOpen([...streams[key], ...streams[session]]);
            assert.equal(await streams[key][0].ask('hello'), 'hello');
            await revoke(gateway, callers[key]);
            await gateway.proxy('/_logout', callers[session]);
            assert.deepEqual(await endings(streams[key]), expected(REVOKED));
            assert.deepEqual(await endings(streams[session]), expected(LOGGED_OUT));
            await echo.sockets.get(`/tunnel/${key}`).closed;
        }
        for (const path of ['/tunnel/0', '/socket', '/events']) await gateway.logged(new RegExp(`${path}.*${REVOKED}`));
        const { data } = (await gateway.admin('GET', '/api/v1/failures?route=tunnel')).json;
        assert.deepEqual([...new Set(data.map(({ code }) => code))], ['credential_revoked']);
    });

    test('is any change after which the credential would be rejected, and no other', async (t) => {
        const clock = new Clock();
        const { gateway, open, checked, provider } = await start(t, {}, { env: clock.env });
        t.after(() => clock.remove());
        const staff = { caller: 'ada', groups: ['staff'] };
        const key = (more) => addCredential(gateway, { ...staff, ...more });
        const user = (name, password = 'the first password') => addCredential(gateway, { user: name, password });
        const refresh = (session) => open('/', session);
        const rows = [
            [await key(), (c) => edit(gateway, c, { ...staff, rateLimit: 5, groups: ['staff', 'more'] })],
            [await key({ expires: '1h' }), () => {}],
            [await user('kept'), () => {}],
            [await addSigner(gateway, 'kept'), (c) => edit(gateway, c, { algorithm: 'HS256', secret: 'hmac', note: 1 })],
            [await logIn(gateway, '/'), refresh],
            [await key(), (c) => edit(gateway, c, { ...staff, expires: '2020-01-01' }), 'has expired'],
            [await key(), (c) => edit(gateway, c, { caller: 'ada' }), 'required group'],
            [await user('deleted'), (c) => revoke(gateway, c), 'was revoked'],
            [await user('replaced'), () => user('replaced', 'the second password'), 'was replaced'],
            [await addSigner(gateway, 'deleted'), (c) => revoke(gateway, c), 'was revoked'],
            [await addSigner(gateway, 'replaced'), (c) => edit(gateway, c, { algorithm: 'HS256', secret: 'other' }), 'was replaced'],
            [await logIn(gateway, '/'), (c) => ((provider.refresh = () => [400, { error: 'invalid_grant' }]), assert.rejects(refresh(c))), LOGGED_OUT],
        ];
        const streams = await Promise.all(rows.map(([caller], i) => open(`/${caller.id?.startsWith('key:') ? 'staff' : ''}?row=${i}`, caller)));
        await checked();
        assertOpen(streams);
        clock.advance(600); // the JWTs expire, and the refreshes are due
        for (const [caller, change] of rows) await change(caller);
        assert.equal(provider.refreshTokens.length, 2);
        for (const [i, [, , why]] of rows.entries()) if (why) await gateway.logged(new RegExp(`row=${i}".*${why}`));
        await gateway.put('namespace', { name: 'unrelated' });
        await checked();
        assert.deepEqual(streams.map((stream) => stream.ended), rows.map(([, , why]) => why && 'aborted'));
        clock.advance(3600);
        await endings([streams[1]]);
    });

    test('reaches a stream that begins later, and spares responses that end', async (t) => {
        const { gateway, open, checked, held } = await start(t);
        const key = await addCredential(gateway);
        const [late, sized, short] = [open('/held/late', key), gateway.proxy('/held/sized', key), gateway.proxy('/held/short', key)];
        const upload = http.request(`${gateway.proxyUrl}/held/upload`, { method: 'POST', agent: false, headers: key.headers }).on('error', () => {});
        const rejection = once(upload, 'response');
        upload.write('a');
        await until('the upstream has the requests', () => Object.keys(held).length === 4);
        held['/held/sized'].writeHead(200, { 'content-length': 2 }).write('o');
        await revoke(gateway, key);
        await checked();
        const [res] = await rejection;
        assert.deepEqual([res.statusCode, JSON.parse(Buffer.concat(await res.toArray())).code], [401, 'credential_revoked']);
        upload.destroy();
        beginEvents(held['/held/late']);
        held['/held/sized'].end('k');
        held['/held/short'].end('ok');
        assert.deepEqual([(await sized).text, (await short).text, ...await endings([await late])], ['ok', 'ok', 'aborted']);
    });

    test('spares the HTTP/2 connection, and gives gRPC a status', async (t) => {
        const { gateway } = await start(t);
        const session = http2.connect(gateway.proxyUrl);
        const key = await addCredential(gateway);
        const call = watch(session.request({ ':method': 'POST', ':path': '/echo', 'content-type': 'application/grpc', te: 'trailers', ...key.headers }));
        const trailers = once(call, 'trailers');
        await Promise.all([once(call, 'data'), call.write(Buffer.alloc(5))]);
        await revoke(gateway, key);
        await assertOnlyOneStreamEnds(gateway, session, '/echo');
        assert.deepEqual(Object.entries((await trailers)[0]), [['grpc-status', '16'], ['grpc-message', REVOKED], ['x-dgate-error-code', 'credential_revoked']]);
        session.destroy();
    });

    test('includes a restore, and reaches the streams of a deleted route', async (t) => {
        const { gateway, open, checked } = await start(t);
        const [kept, replaced] = [await addCredential(gateway), await addCredential(gateway, { user: 'ada', password: 'the first password' })];
        const backup = (await gateway.admin('GET', '/api/v1/backup')).text;
        const streams = [await open('/', kept), await open('/', await addCredential(gateway, { user: 'ada', password: 'the second password' }))];
        await checked();
        assert.equal((await gateway.admin('POST', '/api/v1/restore', backup)).status, 200);
        await endings([streams.pop()]);
        streams.push(await open('/', replaced));
        assertOpen(streams);
        assert.ok((await gateway.admin('DELETE', '/api/v1/route/up')).status < 300);
        for (const credential of [kept, replaced]) await revoke(gateway, credential);
        await endings(streams);
    });

    test('reaches a draining worker', async (t) => {
        const { gateway } = await start(t);
        const callers = [await addCredential(gateway), await logIn(gateway, '/'), await addCredential(gateway)];
        const sockets = await Promise.all(callers.map((caller) => openSocket(gateway, '/tunnel/a', caller)));
        gateway.child.kill('SIGUSR2');
        await until('the upgrade is complete', () => gateway.log.includes('upgraded from'), 60000);
        assertOpen(sockets);
        await revoke(gateway, callers[0]);
        await gateway.proxy('/_logout', callers[1]);
        await endings(sockets.slice(0, 2));
        assert.equal(await sockets[2].ask('hello'), 'hello');
    });

    test('reaches the other nodes', (t) => withServers(async (servers) => {
        const a = await servers.node('a');
        const b = await servers.node('b', a);
        await settled([a, b]);
        await addRoutes(t, a);
        const callers = [await addCredential(a), await logIn(a, '/'), await addCredential(a)];
        const sockets = await Promise.all(callers.map((caller) => until('b knows the caller', () => openSocket(b, '/tunnel/a', caller))));
        await revoke(a, callers[0]);
        await a.proxy('/_logout', callers[1]);
        await endings(sockets.slice(0, 2));
        assert.equal(await sockets[2].ask('hello'), 'hello');
        sockets[2].terminate();
    }));
});
