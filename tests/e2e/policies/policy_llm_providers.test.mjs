// The llm policy: authentication to providers, and the recipes of the manual. tests/interop/llm.mjs has AWS's signer.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { text as readText } from 'node:stream/consumers';
import test, { after, before } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { assertError, invalid } from '../lib/errors.mjs';
import { until } from '../lib/gateway.mjs';
import { LlmRig, USAGE } from '../lib/llm_mock.mjs';

const CHAT = '/ai/v1/chat/completions';
const B = { service: 'b', secret: 'key-b' };
const SIGV4 = { signingName: 'bedrock', region: 'eu-west-1', secret: 'aws-key' };
const SECRETS = { 'azure-key': 'hunter-az', 'entra-secret': 'hunter-entra', 'aws-key': 'AKID:hunter-aws:hunter-session', 'bedrock-key': 'hunter-br', 'gemini-key': 'hunter-g', 'vllm-key': 'hunter-v' };

const rig = new LlmRig();
// The token endpoint. While hold is set, it gets the requests instead.
const login = { url: '', requests: [], hold: undefined };
const issue = (res) => res.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify({ token_type: 'Bearer', expires_in: 3599, access_token: `hunter-token${login.requests.length}` }));
const loginServer = http.createServer(async (req, res) => {
    login.requests.push({ path: req.url, authorization: req.headers.authorization, form: Object.fromEntries(new URLSearchParams(await readText(req))) });
    (login.hold ?? issue)(res);
});

before(async () => {
    await Promise.all([rig.start({ log_level: 'debug' }), once(loginServer.listen(0, '127.0.0.1'), 'listening')]);
    login.url = `http://127.0.0.1:${loginServer.address().port}`;
    for (const [name, data] of Object.entries(SECRETS)) await rig.gateway.put('secret', { name, data });
});
after(async () => {
    await rig.stop();
    loginServer.close().closeAllConnections();
});

let serial = 0;
const oauth = () => ({ tokenUrl: `${login.url}/token`, clientId: `client${++serial}`, clientSecret: 'entra-secret' });

async function begin(targets, respond, policies, fields) {
    if (targets !== undefined) await rig.route('ai', { m: targets }, policies, fields);
    Object.assign(login, { requests: [], hold: undefined });
    rig.requests = [];
    rig.intercept = (request, res) => request.service === 'a' && respond !== undefined && respond(res) !== false;
    return rig.caller();
}
const errorOf = ({ status, json }) => [status, json.error.code];
const services = () => rig.requests.map((request) => request.service).join('');
const credentialsOf = ({ headers }) => ['authorization', 'api-key', 'x-api-key'].filter((name) => name in headers).map((name) => `${name}: ${headers[name]}`).join();

const SIGNED = /^authorization: AWS4-HMAC-SHA256 Credential=AKID\/\d{8}\/us-east-1\/bedrock-mantle\/aws4_request, SignedHeaders=host;\S+, Signature=[0-9a-f]{64}$/;
// For each recipe, its calls: the model and endpoint, and the path and credential that the provider expects.
const EXPECTED = {
    'Azure OpenAI with a key': [['chat', 'chat/completions', '/openai/v1', /^api-key: hunter-az$/]],
    'Azure OpenAI with Entra ID': [['chat', 'responses', '/openai/v1', /^authorization: Bearer hunter-token1$/]],
    'Bedrock with SigV4': [['chat', 'chat/completions', '/openai/v1', SIGNED], ['claude', 'messages', '/anthropic/v1', SIGNED]],
    'Bedrock with an API key': [['chat', 'chat/completions', '/openai/v1', /^authorization: Bearer hunter-br$/]],
    Gemini: [['chat', 'chat/completions', '/v1beta/openai', /^authorization: Bearer hunter-g$/]],
    vLLM: [['chat', 'chat/completions', '/v1', /^authorization: Bearer hunter-v$/], ['chat', 'messages', '/v1', /^authorization: Bearer hunter-v$/]],
    Ollama: [['chat', 'chat/completions', '/v1', /^$/]],
};

test("the manual's recipes work", async () => {
    const page = readFileSync('docs/guides/traffic/llm-providers.md', 'utf8');
    const recipes = [...page.matchAll(/^###? ([^\n]+)\n(?:(?!#)[^\n]*\n)*?```yaml recipe\n# Service (\w+): \S+\n([^]*?)^```$/gm)];
    assert.deepEqual(recipes.map(([, title]) => title), Object.keys(EXPECTED));
    for (const [, title, service, policies] of recipes) {
        const input = `services: [{ name: ${service}, urls: ["${rig.url}/a"] }]
routes:
  - name: recipe
    paths: ["/v1/**"]
    methods: [GET, POST]
    policies:
      auth: { credentials: teams, key: { header: [Authorization, x-api-key] } }
      quota: { name: tokens, unit: tokens }
${policies.replace('https://login.microsoftonline.com', login.url).replace(/^(?=.)/gm, '      ')}`;
        const { status, stderr } = await cli(rig.gateway.adminUrl, '-y apply -f -', { input });
        assert.equal(status, 0, stderr);
        const caller = await begin();
        for (const [model, endpoint, base, credential] of EXPECTED[title]) {
            assert.equal((await caller.post(`/v1/${endpoint}`, { model, stream: true }, { 'api-key': caller.key })).status, 200, title);
            assert.equal(rig.requests.at(-1).path, `${base}/${endpoint}`);
            assert.match(credentialsOf(rig.requests.at(-1)), credential);
        }
        await caller.booked(EXPECTED[title].length * (USAGE.input + USAGE.output));
        if (!title.includes('Entra')) continue;
        const form = { grant_type: 'client_credentials', scope: 'https://cognitiveservices.azure.com/.default', client_id: 'CLIENT_ID', client_secret: 'hunter-entra' };
        assert.deepEqual(login.requests, [{ path: '/TENANT_ID/oauth2/v2.0/token', authorization: undefined, form }]);
    }
});

test("header and prefix place a key or a token, and replace the caller's header", async () => {
    const cases = [
        [{ secret: 'key-a', header: 'X-Key', prefix: 'Key ' }, 'x-key', 'Key sk-a'],
        [{ secret: 'key-a', header: 'authorization', prefix: '' }, 'authorization', 'sk-a'],
        [{ oauth: oauth() }, 'authorization', 'Bearer hunter-token1'],
        [{ oauth: oauth(), header: 'X-Key' }, 'x-key', 'hunter-token1'],
    ];
    for (const [more, name, value] of cases) {
        await (await begin([{ service: 'a', ...more }])).post('/ai/v1/messages', { model: 'm' }, { 'X-Key': 'mine' });
        assert.deepEqual([rig.requests[0].headers[name], rig.requests[0].headers['x-api-key']], [value, undefined]);
    }
});

test('calls share a token, also if the first client leaves, and a 401 drops it', async () => {
    let rejected;
    const caller = await begin([{ service: 'a', oauth: oauth() }, B], (res) => rig.requests.at(-1).headers.authorization === rejected && res.writeHead(401).end());
    const held = [];
    login.hold = (res) => held.push(res);
    const first = caller.open(CHAT, { model: 'm' });
    await until('the token is requested', () => held.length === 1);
    const calls = Array.from({ length: 5 }, () => caller.post(CHAT, { model: 'm' }));
    await rig.gateway.proxy('/');
    first.destroy();
    await rig.gateway.proxy('/');
    login.hold = undefined;
    held.forEach(issue);
    assert.deepEqual((await Promise.all(calls)).map(({ status }) => status), Array(5).fill(200));
    const count = login.requests.length;
    assert.ok(count <= 2 && !services().includes('b'), `${count} token requests, ${services()}`);

    rejected = rig.requests.at(-1).headers.authorization;
    rig.requests = [];
    for (let i = 0; i < 3; i++) assert.equal((await caller.post(CHAT, { model: 'm' })).status, 200);
    assert.deepEqual([services(), login.requests.length], ['abaa', count + 1]);
});

test('a target without a token is left and paused; the last one gives 502', async () => {
    const refuse = (res) => res.writeHead(401, { 'Content-Type': 'application/json' }).end('{"error":"invalid_client","error_description":"AADSTS7000215 hunter-entra"}');
    const caller = await begin([{ service: 'a', model: 'big', oauth: oauth() }, B]);
    login.hold = refuse;
    assert.equal((await caller.post(CHAT, { model: 'm' })).json.model, 'm');
    await caller.post(CHAT, { model: 'm' });
    assert.deepEqual([services(), login.requests.length], ['bb', 1]);
    await caller.booked(2 * (USAGE.input + USAGE.output));
    await rig.gateway.logged('invalid_client: AADSTS7000215 ***');

    const alone = await begin([{ service: 'a', oauth: oauth() }]);
    login.hold = refuse;
    assert.deepEqual([errorOf(await alone.post(CHAT, { model: 'm' })), services()], [[502, 'provider_auth_failed'], '']);
});

test("a signature covers the body that is sent, and lends nothing to the caller's options", async () => {
    const caller = await begin([{ service: 'a', model: 'real', sigv4: SIGV4 }], undefined, {}, { stripPath: true });
    await caller.post(`${CHAT}?X-Amz-Expires=1&a=b`, { model: 'm', stream: true }, { 'X-Amz-Security-Token': 'mine', 'X-Amzn-Bedrock-Service-Tier': 'mine' });
    const [{ path, headers, text }] = rig.requests;
    assert.deepEqual([path, headers['x-amz-security-token']], ['/v1/chat/completions', 'hunter-session']);
    assert.equal(headers['x-amz-content-sha256'], createHash('sha256').update(text).digest('hex'));
    assert.doesNotMatch(JSON.stringify(headers), /mine/);
});

test("AWS's 403, which quotes the session token, reaches no caller; a target that cannot sign is left", async () => {
    const deny = (res) => res.writeHead(403).end(`The Canonical String should have been ${rig.requests[0].headers['x-amz-security-token']}`);
    const response = await (await begin([{ service: 'a', sigv4: SIGV4 }], deny)).post(CHAT, { model: 'm' });
    assert.deepEqual(errorOf(response), [502, 'provider_auth_failed']);
    assert.doesNotMatch(response.text, /hunter/);
    await rig.gateway.put('service', { name: 'two', urls: [`${rig.url}/a`, `${rig.url}/c`] });
    for (const target of [{ service: 'two', sigv4: SIGV4 }, { service: 'a', sigv4: { ...SIGV4, secret: 'key-a' } }])
        assert.deepEqual([(await (await begin([target, B])).post(CHAT, { model: 'm' })).status, services()], [200, 'b']);
    await rig.gateway.logged('sigv4 needs a service with exactly one');
});

test('credentials reach no other target, mirror, trace or log', async () => {
    await rig.gateway.put('service', { name: 'shadow', urls: [`${rig.url}/shadow`] });
    const targets = [{ service: 'a', oauth: oauth(), header: 'X-Ticket' }, { service: 'a', sigv4: SIGV4 }, { service: 'a', secret: 'azure-key', header: 'X-Other' }, { service: 'b' }];
    const caller = await begin(targets, (res) => res.writeHead(500).end(), { mirror: { service: 'shadow' } });
    const { id } = (await rig.gateway.admin('POST', '/api/v1/traces', { route: 'ai', count: 1, showHeaders: ['X-Ticket', 'X-Other'] })).json.data;
    const trace = await until('a call is traced', async () => {
        assert.equal((await caller.post(CHAT, { model: 'm' })).status, 200);
        return (await rig.gateway.admin('GET', `/api/v1/traces/${id}`)).json.data.requests[0];
    });
    await until('the mirror has a copy', () => services().includes('shadow'));
    const secretsOf = (request) => JSON.stringify(request).match(/hunter-[a-z]+|AWS4-/g)?.sort().join();
    assert.deepEqual(rig.requests.filter(({ service }) => service === 'a').slice(0, 3).map(secretsOf), ['hunter-token', 'AWS4-,hunter-session', 'hunter-az']);
    assert.equal(secretsOf([rig.requests.filter(({ service }) => service !== 'a'), trace, rig.gateway.log]), undefined);
});

test('invalid credentials are rejected, their secrets cannot be deleted, and an open route must say so', async () => {
    const put = (more, policies) => rig.gateway.admin('PUT', '/api/v1/route', { name: 'bad', paths: ['/bad'], methods: ['POST'], policies: { llm: { models: { m: [{ service: 'a', ...more }] } }, ...policies } });
    const cases = [
        [{ secret: 'key-a', sigv4: SIGV4 }, '', 'invalid_value'],
        [{ header: 'api-key' }, '.header', 'invalid_value'],
        [{ sigv4: SIGV4, prefix: 'x' }, '.prefix', 'invalid_value'],
        [{ secret: 'key-a', header: 'Host' }, '.header', 'invalid_value'],
        [{ secret: 'key-a', header: 'a b' }, '.header', 'invalid_value'],
        [{ secret: 'key-a', prefix: 'a\r\n' }, '.prefix', 'invalid_value'],
        [{ oauth: 'x' }, '.oauth', 'invalid_value'],
        [{ oauth: { ...oauth(), clientId: undefined } }, '.oauth.clientId', 'required'],
        [{ oauth: { ...oauth(), tokenUrl: 'ftp://a' } }, '.oauth.tokenUrl', 'invalid_value'],
        [{ oauth: { ...oauth(), scopes: 'a' } }, '.oauth.scopes', 'invalid_value'],
        [{ oauth: { ...oauth(), type: 'token_exchange' } }, '.oauth.type', 'unknown_field'],
        [{ oauth: { ...oauth(), clientSecret: 'nothing' } }, '.oauth.clientSecret', 'reference_not_found'],
        [{ sigv4: { ...SIGV4, region: 'a/b' } }, '.sigv4.region', 'invalid_value'],
        [{ sigv4: { ...SIGV4, secret: 'nothing' } }, '.sigv4.secret', 'reference_not_found'],
        [{ sigv4: SIGV4 }, '.sigv4', 'invalid_value', { rewrite: { host: 'a.example' } }],
    ];
    for (const [more, path, code, policies] of cases) assertError(await put(more, policies), invalid(`policies.llm.models.m[0]${path}`, code));
    await rig.gateway.put('secret', { name: 'used', data: 'a:b' });
    for (const more of [{ oauth: { ...oauth(), clientSecret: 'used' } }, { sigv4: { ...SIGV4, secret: 'used' } }]) {
        await rig.gateway.admin('DELETE', '/api/v1/route/bad');
        assert.match((await put(more)).text, /anyone can call model m/);
        assert.equal((await put(more, { auth: false })).json.success, true);
        assert.equal((await rig.gateway.admin('DELETE', '/api/v1/secret', { name: 'used' })).json.code, 'in_use');
    }
});
