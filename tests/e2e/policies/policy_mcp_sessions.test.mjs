// A session of a guarded MCP server belongs to its caller.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { Gateway, until } from '../lib/gateway.mjs';
import { AUTH, SessionServer, guardServer, mcpRoute, send } from '../lib/mcp_sessions.mjs';

const server = new SessionServer();
const upstream = http.createServer(server.handler);
let gateway, ada, bob;

const ask = (name, ...rest) => send(`${gateway.proxyUrl}/${name}`, ...rest);
const open = async (name, key) => (await ask(name, key, 'initialize')).session;

async function assertUnknown(name, key, session) {
    server.received.length = 0;
    for (const method of ['tasks/list', 'GET', 'DELETE']) {
        const { status, json } = await ask(name, key, method, session);
        assert.deepEqual([status, json?.error?.code], [404, -32001], `${method} ${session}`);
    }
    assert.deepEqual(server.received, []);
}

before(async () => {
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    gateway = await new Gateway({}).start();
    [ada, bob] = await guardServer(gateway, `http://127.0.0.1:${upstream.address().port}`);
});

after(async () => {
    upstream.close().closeAllConnections();
    await gateway.remove();
});

test('the first sessions, opened at once, work on all workers, after a rolling restart and after a restart', async () => {
    const sessions = await Promise.all(Array.from({ length: 12 }, () => open('mcp', ada)));
    const check = async () => {
        for (const session of sessions) {
            const response = await ask('mcp', ada, 'tools/list', session);
            assert.deepEqual([response.status, response.session, response.json.result.tools], [200, session, [{ name: 'read' }]]);
        }
    };
    await check();
    const old = gateway.children().map(({ pid }) => pid);
    gateway.child.kill('SIGUSR2');
    await until('all processes are replaced', () => gateway.children().every(({ pid }) => !old.includes(pid)), 60000);
    await check();
    await gateway.stop();
    gateway = Object.assign(await new Gateway({}, { dir: gateway.dir }).start(), { ownsDir: true });
    await check();
});

test('only the owner uses and ends a session', async () => {
    const session = await open('mcp', ada);
    const plain = [...server.sessions].at(-1);
    assert.ok(!session.includes(plain) && !Buffer.from(session.slice(4), 'base64url').includes(plain));
    await assertUnknown('mcp', bob, session);
    for (const text of [plain, 'dg1.', session.slice(0, -4), `dg1.${'A'.repeat(80)}`, [session, plain]]) await assertUnknown('mcp', ada, text);
    for (const own of [undefined, await open('mcp', bob)]) {
        await ask('mcp', bob, 'tasks/list', own, { Mcp_Session_Id: plain });
        assert.ok(!JSON.stringify(server.received.at(-1)).includes(plain));
    }
    assert.equal((await ask('mcp', ada, 'GET', session)).status, 200);
    assert.equal((await ask('mcp', ada, 'DELETE', session)).status, 204);
    assert.equal(server.received.at(-1)['mcp-session-id'], plain);
    assert.equal((await ask('mcp', ada, 'ping', session)).status, 404);
});

test('initialize ignores an unknown session', async () => {
    const { session } = await ask('mcp', bob, 'initialize', await open('mcp', ada));
    assert.equal(server.received.at(-1)['mcp-session-id'], undefined);
    assert.equal((await ask('mcp', bob, 'ping', session)).status, 200);
});

test('a session belongs to an endpoint, which may have a route for each method', async () => {
    for (const method of ['POST', 'GET']) await gateway.put('route', mcpRoute(`split-${method}`, {}, { paths: ['/split'], methods: [method] }));
    const session = await open('split', ada);
    assert.equal((await ask('split', ada, 'GET', session)).status, 200);
    await assertUnknown('mcp', ada, session);
});

test('anonymous clients cannot use the session of a caller, and without auth IDs pass unchanged', async () => {
    await gateway.put('route', mcpRoute('optional', { auth: { ...AUTH, optional: true } }));
    const session = await open('optional', ada);
    for (const text of [session, [...server.sessions].at(-1)]) await assertUnknown('optional', undefined, text);
    assert.equal((await ask('optional', undefined, 'ping', await open('optional'))).status, 200);

    await gateway.put('route', mcpRoute('open', { auth: undefined }));
    const plain = await open('open');
    assert.ok(server.sessions.has(plain));
    assert.equal((await ask('open', undefined, 'ping', plain)).session, plain);
    assert.equal((await ask('open', undefined, 'ping', session)).status, 404);
});

test('a refreshed JWT keeps the session, and another subject or client does not get it', async () => {
    const secret = 'a-signing-secret-of-more-than-32-bytes';
    const token = (claims) => {
        const text = [{ alg: 'HS256' }, { iss: 'test', aud: 'mcp', exp: 4e9, sub: 'ada', azp: 'editor', ...claims }].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
        return `${text}.${createHmac('sha256', secret).update(text).digest('base64url')}`;
    };
    await gateway.put('secret', { name: 'signing', data: secret });
    await gateway.put('route', mcpRoute('jwt', { auth: { jwt: { secret: 'signing', issuer: 'test', audience: 'mcp' } } }));
    const session = await open('jwt', token({ jti: '1' }));
    assert.equal((await ask('jwt', token({ jti: '2' }), 'ping', session)).session, session);
    for (const claims of [{ sub: 'bob' }, { azp: 'chat' }]) await assertUnknown('jwt', token(claims), session);
});

test('the session of a caller of auth.module belongs to its client too', async () => {
    await gateway.module('who', 'export const authenticate = (ctx) => ({ id: "ada", claims: { client_id: ctx.request().headers.get("Authorization") } });');
    await gateway.put('route', mcpRoute('module', { auth: { module: { name: 'who' } } }));
    const session = await open('module', 'editor');
    assert.equal((await ask('module', 'editor', 'ping', session)).session, session);
    await assertUnknown('module', 'chat', session);
});

test('a new sessionSalt ends the sessions, and one that cannot work is rejected', async () => {
    const salted = (sessionSalt, more) => mcpRoute('salted', { mcp: { tools: ['open'], sessionSalt } }, more);
    await gateway.put('route', salted('0123456789abcdef'));
    const session = await open('salted', ada);
    assert.equal((await ask('salted', ada, 'ping', session)).status, 200);
    await gateway.put('route', salted('fedcba9876543210'));
    await assertUnknown('salted', ada, session);
    assertError(await gateway.admin('PUT', '/api/v1/route', salted('short')), invalid('policies.mcp.sessionSalt', 'invalid_value'));
    const tools = mcpRoute('tools', { mcp: { tools: ['plain'], sessionSalt: '0123456789abcdef' } }, { service: undefined });
    await gateway.put('route', mcpRoute('plain', { mcp: undefined }));
    assertError(await gateway.admin('PUT', '/api/v1/route', tools), invalid('policies.mcp.sessionSalt', 'invalid_value'));
});
