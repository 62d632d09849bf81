// make interop: programs made of popular npm packages, bundled by dgate-cli, must respond on DGate with its default
// limits as they do on workerd. Arguments select programs by name.
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { createServer } from 'node:http';
import { once } from 'node:events';
import { gunzipSync } from 'node:zlib';
import { cli } from '../e2e/lib/cli.mjs';
import { withGateway } from '../e2e/lib/gateway.mjs';
import { install, PROJECT } from './packages/install.mjs';
import { mockHandler } from './packages/mock.mjs';
import { startWorkerd } from './packages/workerd.mjs';

const COMPARED_HEADERS = ['content-type', 'content-encoding', 'etag', 'access-control-allow-origin'];

const pem = { publicKeyEncoding: { type: 'spki', format: 'pem' }, privateKeyEncoding: { type: 'pkcs8', format: 'pem' } };
const keys = { rsa: generateKeyPairSync('rsa', { modulusLength: 2048, ...pem }), ec: generateKeyPairSync('ec', { namedCurve: 'P-256', ...pem }) };

const post = (body, headers) => ({ method: 'POST', body: JSON.stringify(body), headers: { 'Content-Type': 'application/json', ...headers } });
const rpc = (method, params) => post({ jsonrpc: '2.0', id: 1, method, params }, { Accept: 'application/json, text/event-stream' });
const account = (password) => post({ name: 'Ada', email: 'ada@example.com', password }, { Origin: 'http://auth.example' });
const MCP = [
    ['/', /calculator/, rpc('initialize', { protocolVersion: '2025-06-18', capabilities: {}, clientInfo: { name: 'test', version: '1' } })],
    ['/', /"required":\["a","b"\]/, rpc('tools/list', {})],
    ['/', /sum 5/, rpc('tools/call', { name: 'add', arguments: { a: 2, b: 3 } })],
];

// The requests of each program: the path, a pattern that shows that it worked, and options of fetch().
const PROGRAMS = {
    hono: [
        ['/context/7', /"id":"7"/],
        ['/compressed', /^(payload ){1000}$/, { headers: { 'Accept-Encoding': 'gzip' } }],
        ['/tagged', /tagged/],
        ['/private', /Unauthorized/],
        ['/private', /welcome/, { headers: { Authorization: `Basic ${btoa('ada:secret')}` } }],
        ['/events', /data: b/],
        ['/form', /"name":"ada"/, { method: 'POST', body: new URLSearchParams({ name: 'ada' }) }],
    ],
    openai: [['/', /"pong to ping",\["po","ng",null\],\{"uploaded":true\},true/]],
    anthropic: [['/', /"pong"\}\],"pong"/]],
    'vercel-ai': [['/', /"pong to ping",3/], ['/stream', /^pong$/]],
    'mcp-sdk': MCP,
    'mcp-server': MCP,
    yoga: [
        ['/graphql', /hello ada/, post({ query: '{ hello(name: "ada") }' })],
        ['/graphql', /Cannot query field/, post({ query: '{ nothing }' })],
        ['/graphql', /"count":2/, post({ query: 'subscription { count }' }, { Accept: 'text/event-stream' })],
    ],
    trpc: [['/greet?input={"name":"ada"}', /hello ada/], ['/double', /42/, post(21)], ['/double', /BAD_REQUEST/, post('x')]],
    jose: [['/', /\{"sub":"ada"\},\{"n":1\}/, post(keys)]],
    jsonwebtoken: [['/', /(\{"sub":"ada"\},"invalid signature".*){3}/, post(keys)]],
    'better-auth': [
        ['/sign-up/email', /"name":"Ada"/, account('correct horse')],
        ['/sign-in/email', /"token"/, account('correct horse')],
        ['/sign-in/email', /INVALID_EMAIL_OR_PASSWORD/, account('wrong password')],
        ['/get-session', /ada@example.com/],
    ],
    sentry: [['/a', /"path":"\/sentry\/a".*"RangeError"/]],
    supabase: [['/', /id=eq\.7/]],
};

/** Sends the requests with a cookie jar, and returns the responses without random values and times. */
async function responsesOf(base, requests, mock) {
    const responses = [];
    let cookie = '';
    for (const [path, , init] of requests) {
        const response = await fetch(base + path, { ...init, headers: { 'Accept-Encoding': 'identity', ...init?.headers, 'X-Mock': mock, ...(cookie && { Cookie: cookie }) } });
        cookie = response.headers.get('set-cookie')?.split(';')[0] ?? cookie;
        const bytes = Buffer.from(await response.arrayBuffer());
        const isGzip = bytes[0] === 0x1f; // workerd compresses the output of Hono's compress() once more
        const body = (isGzip ? gunzipSync(bytes) : bytes).toString().replace(/"(\w{32}|\d{4}-\d\d-\d\dT[\d:.]+Z)"/g, '"..."').replace(/"ipAddress":"[^"]*"/, '"ipAddress":""');
        responses.push({ status: response.status, headers: COMPARED_HEADERS.map((name) => response.headers.get(name)), body });
    }
    return responses;
}

async function compare(gateway, name, mock) {
    const created = await cli(gateway.adminUrl, ['module', 'create', name, '--file', `programs/${name}.ts`, '-o', 'json'], { cwd: PROJECT });
    assert.equal(created.status, 0, created.stderr);
    const bundle = Buffer.from((await gateway.admin('GET', `/api/v1/module/${name}`)).json.data.payload, 'base64').toString();
    await gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], modules: [name] });
    const workerd = await startWorkerd(gateway.dir, bundle);
    try {
        const expected = await responsesOf(`${workerd.url}/${name}`, PROGRAMS[name], mock);
        PROGRAMS[name].forEach(([path, pattern], i) => assert.match(expected[i].body, pattern, `workerd, ${path}: ${expected[i].body}\n${workerd.log}`));
        assert.deepEqual(await responsesOf(`${gateway.proxyUrl}/${name}`, PROGRAMS[name], mock), expected);
    } finally {
        workerd.stop();
    }
    return bundle.lastIndexOf('//# sourceMappingURL=');
}

install();
const server = createServer(mockHandler(keys.rsa.publicKey)).listen(0, '127.0.0.1');
await once(server, 'listening');

await withGateway({ workers: 1 }, async (gateway) => {
    for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PROGRAMS)) {
        const logged = gateway.log.length;
        try {
            const size = await compare(gateway, name, `http://127.0.0.1:${server.address().port}`);
            console.log(`ok ${name} (${Math.round(size / 1024)} KiB)`);
        } catch (error) {
            console.log(`FAILED ${name}: ${error.message}\n${gateway.log.slice(logged)}`);
            process.exitCode = 1;
        }
    }
});
server.close();
server.closeAllConnections();
