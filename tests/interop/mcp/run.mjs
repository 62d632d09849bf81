// The tests of tests/interop/mcp.mjs, under Node.js 22.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import test, { after, before } from 'node:test';
import { promisify } from 'node:util';
import { Client, ClientCredentialsProvider, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { Client as OldClient } from '@modelcontextprotocol/sdk/client/index.js';
import { StreamableHTTPClientTransport as OldTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js';
import { createMcpHandler, McpServer } from '@modelcontextprotocol/server';
import { z } from 'zod';
import { Gateway, until } from '../../e2e/lib/gateway.mjs';
import { mockProvider } from '../../e2e/lib/mock_provider.mjs';
import { ADDRESS_SCHEMA, sessionHandler, TOOL_NAMES } from './server.mjs';

const INFO = { name: 'test', version: '1' };
const CLIENTS = {
    'client 2, revision 2026-07-28': () => [new Client(INFO, { versionNegotiation: { mode: { pin: '2026-07-28' } } }), StreamableHTTPClientTransport],
    'client 2, with initialize': () => [new Client(INFO, { versionNegotiation: { mode: 'legacy' } }), StreamableHTTPClientTransport],
    'SDK 1': () => [new OldClient(INFO), OldTransport],
};
// The routes that become the tools of the suite's scenarios: scenario, and the API's status and type.
const GENERATED = {
    test_simple_text: ['tools-call-simple-text', 200, 'text/plain'],
    test_image_content: ['tools-call-image', 200, 'image/png'],
    test_audio_content: ['tools-call-audio', 200, 'audio/wav'],
    test_embedded_resource: ['tools-call-embedded-resource', 200, 'application/pdf'],
    test_error_handling: ['tools-call-error', 500, 'text/plain'],
    json_schema_2020_12_tool: ['json-schema-2020-12', 200, 'text/plain'],
};
const auth = { credentials: 'callers', key: { header: 'Authorization' } };
const slow = { started: 0, aborted: 0 };
let gateway;

const stateless = createMcpHandler(() => {
    const server = new McpServer(INFO);
    server.registerTool('add', { inputSchema: z.object({ a: z.number(), b: z.number() }) }, ({ a, b }) => ({ content: [{ type: 'text', text: String(a + b) }] }));
    server.registerTool('erase', {}, () => ({ content: [] }));
    server.registerTool('wait', {}, () => new Promise(() => slow.started++));
    return server;
});

async function serveStateless(req, res) {
    res.on('close', () => (slow.aborted += res.writableFinished ? 0 : 1));
    const response = await stateless.fetch(new Request(`http://localhost${req.url}`, { method: req.method, headers: req.headers, body: req.method === 'POST' ? req : undefined, duplex: 'half' }));
    res.writeHead(response.status, Object.fromEntries(response.headers));
    if (response.body === null) res.end();
    else Readable.fromWeb(response.body).pipe(res);
}

const withSessions = sessionHandler();
const upstream = http.createServer((req, res) => {
    if (req.url === '/conformance') return withSessions(req, res);
    if (req.url === '/guarded') return serveStateless(req, res);
    const [, status, type] = GENERATED[req.url.slice(1)] ?? ['', 200, 'text/plain'];
    res.writeHead(status, { 'Content-Type': type }).end(`${req.url} for ${req.headers['x-dgate-caller']}`);
});

const route = (name, policies, more) => gateway.put('route', { name, paths: [`/${name}`], methods: ['*'], policies, ...more });

before(async () => {
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    gateway = await new Gateway({ workers: 2 }).start();
    await gateway.put('service', { name: 'up', urls: [`http://127.0.0.1:${upstream.address().port}`] });
    await gateway.put('collection', { name: 'callers', visibility: 'private' });
});

after(async () => {
    upstream.closeAllConnections();
    upstream.close();
    await gateway.remove();
});

async function connect(t, make, path, options) {
    const [client, Transport] = make();
    t.after(() => client.close());
    await client.connect(new Transport(new URL(path, gateway.proxyUrl), options));
    return client;
}

async function withKey() {
    const { key } = (await gateway.admin('POST', '/api/v1/credential', { collection: 'callers', caller: 'ada' })).json.data;
    return { requestInit: { headers: { Authorization: `Bearer ${key}` } } };
}

const namesOf = async (client) => (await client.listTools()).tools.map((tool) => tool.name);

for (const [name, make] of Object.entries(CLIENTS)) {
    test(`${name}: routes as tools, until the quota is used up`, async (t) => {
        await route('get-order', { auth, quota: { name: 'orders', limit: 1 } }, { paths: ['/orders/{id}'], methods: ['GET'], service: 'up' });
        await route('tools', { auth, mcp: { tools: ['get-order'] } });
        const client = await connect(t, make, '/tools', await withKey());
        assert.deepEqual(await namesOf(client), ['get-order']);
        const call = () => client.callTool({ name: 'get-order', arguments: { id: '7' } });
        assert.deepEqual((await call()).content, [{ type: 'text', text: '/orders/7 for ada' }]);
        const { isError, content } = await call();
        assert.deepEqual([isError, /quota_exceeded/.test(content[0].text)], [true, true]);
        await assert.rejects(client.callTool({ name: 'other' }), { code: -32602 });
    });

    test(`${name}: a guarded server, and a call that the client abandons`, async (t) => {
        await route('guarded', { auth, mcp: { tools: ['add', 'wait'], groups: { admins: ['*'] } } }, { service: 'up' });
        const client = await connect(t, make, '/guarded', await withKey());
        assert.deepEqual(await namesOf(client), ['add', 'wait']);
        assert.equal((await client.callTool({ name: 'add', arguments: { a: 2, b: 3 } })).content[0].text, '5');
        await assert.rejects(client.callTool({ name: 'erase' }), { code: -32602 });
        slow.started = slow.aborted = 0;
        const rejected = assert.rejects(client.callTool({ name: 'wait' }));
        await until('the tool runs', () => slow.started > 0);
        await client.close();
        await rejected;
        await until('the server sees the abort', () => slow.aborted > 0);
    });
}

test('a client finds the issuer from the 401, and gets a token for the resource', async (t) => {
    const provider = await mockProvider(t);
    const resource = `${gateway.proxyUrl}/oauth`;
    provider.metadata = { response_types_supported: ['code'], subject_types_supported: ['public'], id_token_signing_alg_values_supported: ['ES256'] };
    const others = provider.route.bind(provider);
    provider.route = async (req) => {
        if (req.url !== '/token') return others(req);
        const form = new URLSearchParams(Buffer.concat(await req.toArray()).toString());
        return [200, { token_type: 'Bearer', access_token: provider.token({ aud: form.get('resource'), scope: form.get('scope') }) }];
    };
    const jwt = { issuer: provider.url, resource, scopes: ['orders'] };
    await route('who', { auth: { jwt } }, { methods: ['GET'], service: 'up' });
    await route('oauth', { auth: { jwt }, mcp: { tools: ['who'] } });
    const authProvider = new ClientCredentialsProvider({ clientId: 'agent', clientSecret: 'secret', expectedIssuer: provider.url });
    const client = await connect(t, Object.values(CLIENTS)[0], '/oauth', { authProvider });
    assert.deepEqual(await namesOf(client), ['who']);
    assert.equal((await client.callTool({ name: 'who' })).content[0].text, '/who for ada');
});

/** Returns the number of checks that passed. None may fail. */
async function conformance(path, ...args) {
    const suite = join(import.meta.dirname, 'node_modules/@modelcontextprotocol/conformance/dist/index.js');
    const { stdout, code } = await promisify(execFile)(process.execPath, [suite, 'server', '--url', gateway.proxyUrl + path, ...args], { cwd: gateway.dir }).catch((error) => error);
    const [, passed, failed] = /^(?:Total|Passed): (\d+)(?: passed|\/\d+), (\d+) failed/m.exec(stdout) ?? [];
    assert.deepEqual([code, failed], [undefined, '0'], stdout);
    return Number(passed);
}

test('the whole conformance suite passes through the guarding form', async (t) => {
    await route('conformance', { mcp: { tools: TOOL_NAMES }, cors: { origins: [gateway.proxyUrl] } }, { service: 'up' });
    const passed = await conformance('/conformance', '--suite', 'all');
    t.diagnostic(`${passed} checks passed`);
    assert.ok(passed >= 40);
});

test('its scenarios for plain tools pass against routes', async (t) => {
    for (const name of Object.keys(GENERATED)) await route(name, name.startsWith('json') ? { validate: { query: ADDRESS_SCHEMA } } : {}, { methods: ['GET'], service: 'up' });
    await route('generated', { mcp: { tools: Object.keys(GENERATED) }, cors: { origins: [gateway.proxyUrl] } });
    for (const scenario of ['server-initialize', 'ping', 'tools-list', 'dns-rebinding-protection', ...Object.values(GENERATED).map(([name]) => name)])
        await t.test(scenario, async () => assert.ok(await conformance('/generated', '--scenario', scenario) > 0));
});
