// The llm policy: the endpoints beside chat, the options that pass, and the provider's response headers.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { LlmRig, send, USAGE } from '../lib/llm_mock.mjs';

const TOKENS = USAGE.input + USAGE.output;
const A = { service: 'a', model: 'real', secret: 'key-a', price: { input: 1, output: 1 } };
const MODELS = { m: [A], 'org/m:1': [A], gold: { groups: ['gold'], targets: [A] } };
const FREE = ['messages/count_tokens', 'responses/input_tokens', 'moderations'];

const rig = new LlmRig();
before(async () => {
    await rig.start();
    await rig.route('ai', MODELS);
    await rig.route('small', MODELS, { quota: { name: 'small', unit: 'tokens', limit: 1000 } });
});
after(() => rig.stop());

function begin(respond, credential) {
    rig.requests = [];
    rig.intercept = (...call) => respond !== undefined && respond(...call) !== false;
    return rig.caller(credential);
}
const errorOf = ({ status, json }) => [status, json.error.code];

test('token counts and moderations cost nothing, and need no room in the budget (envoyproxy/ai-gateway#1360)', async () => {
    const caller = await begin();
    for (const endpoint of FREE) assert.equal((await caller.post(`/small/v1/${endpoint}?beta=true`, { model: 'm', instructions: 'x'.repeat(40_000) })).status, 200);
    assert.deepEqual(rig.requests.map(({ path, json, headers }) => [path, json.model, headers['x-api-key'] ?? headers.authorization]), [
        ['/v1/messages/count_tokens?beta=true', 'real', 'sk-a'],
        ['/v1/responses/input_tokens?beta=true', 'real', 'Bearer sk-a'],
        ['/v1/moderations?beta=true', 'real', 'Bearer sk-a'],
    ]);
    await caller.post('/small/v1/embeddings', { model: 'm' });
    await caller.booked(USAGE.input, 'small');
});

test('a moderation is booked if the provider reports a usage, and has a default model', async () => {
    await rig.route('moderate', { 'omni-moderation-latest': [A] });
    const caller = await begin((request, res, result) => send(res, { ...result, usage: { prompt_tokens: 9, total_tokens: 9 } }));
    assert.equal((await caller.post('/moderate/v1/moderations', { input: 'Hi' })).json.model, 'real');
    await caller.booked(9);
    assert.deepEqual(errorOf(await caller.post('/ai/v1/moderations', { input: 'Hi' })), [404, 'model_not_found']);
});

test('completions are booked like chat, and each prompt reserves its output', async () => {
    const caller = await begin();
    assert.equal((await caller.post('/ai/v1/completions', { model: 'm', prompt: 'Hi' })).status, 200);
    const { text } = await caller.post('/ai/v1/completions', { model: 'm', prompt: 'Hi', stream: true });
    assert.deepEqual([text.includes('usage'), text.endsWith('data: [DONE]\n\n')], [false, true]);
    await caller.booked(2 * TOKENS);
    for (const [prompt, status] of [[['a', 'b', 'c'], 429], [[[1], [2], [3]], 429], [[1, 2, 3], 200], ['abc', 200]])
        assert.equal((await caller.post('/small/v1/completions', { model: 'm', prompt, max_tokens: 400 })).status, status, JSON.stringify(prompt));
});

test('a rerank books its total as input, or else an estimate (litellm#13797, bifrost#4239)', async () => {
    const body = { model: 'm', query: 'q', documents: ['word '.repeat(80)] };
    const caller = await begin();
    assert.equal((await caller.post('/small/v1/rerank', body)).json.results.length, 1);
    await caller.booked(USAGE.input, 'small');
    const other = await begin((request, res) => send(res, { results: [], meta: { billed_units: { search_units: 1 } } }));
    await other.post('/ai/v1/rerank', body);
    await other.booked(Math.ceil(rig.requests[0].text.length / 4));
});

test("every endpoint serves only the caller's models and stored IDs", async () => {
    const caller = await begin();
    for (const endpoint of [...FREE, 'completions', 'rerank']) {
        for (const model of ['gold', 'real']) assert.deepEqual(errorOf(await caller.post(`/ai/v1/${endpoint}`, { model })), [404, 'model_not_found'], endpoint);
        assert.deepEqual(errorOf(await caller.post(`/ai/v1/${endpoint}`, { model: 'm', Model: 'gold' })), [400, 'invalid_body'], endpoint);
    }
    for (const more of [{ previous_response_id: 'resp_1' }, { input: [{ id: 'msg_1' }] }, { conversation: 'conv_1' }])
        assert.equal((await caller.post('/ai/v1/responses/input_tokens', { model: 'm', ...more })).status, 400);
    assert.deepEqual(rig.requests, []);
    const path = '/ai/v1/messages/count_tokens';
    assert.deepEqual([(await caller.post(path, { model: 'gold' })).json.type, (await rig.gateway.proxy(path, { method: 'POST' })).json.type], ['error', 'error']);
});

test('GET /v1/models/ID describes a model that the caller may use', async () => {
    const [caller, member] = [await begin(), await begin(undefined, { groups: ['gold'] })];
    const get = ({ key }, id, headers) => rig.gateway.proxy(`/ai/v1/models/${id}`, { headers: { 'x-api-key': key, ...headers } });
    assert.deepEqual((await get(caller, 'm')).json, { id: 'm', object: 'model', created: 0, owned_by: 'dgate' });
    for (const id of ['org/m:1', 'org%2Fm%3A1']) assert.equal((await get(caller, id)).json.id, 'org/m:1');
    for (const id of ['gold', 'real', 'constructor']) assert.deepEqual(errorOf(await get(caller, id)), [404, 'model_not_found']);
    const anthropic = { 'anthropic-version': '2023-06-01' };
    assert.deepEqual([(await get(member, 'gold', anthropic)).json.type, (await get(caller, 'gold', anthropic)).json.error.type], ['model', 'not_found_error']);
    assert.deepEqual(rig.requests, []);
});

test('options without a surcharge pass a cost budget', async () => {
    await rig.route('paid', MODELS, { quota: { name: 'spend', unit: 'cost', limit: 10 } }, { tags: ['accept:llm_without_price'] });
    const caller = await begin();
    for (const more of [{ service_tier: 'on_demand' }, { service_tier: 'standard' }, { service_tier: null, max_tokens: null, stream: null }, { models: [], fallbacks: [] }])
        assert.equal((await caller.post('/paid/v1/chat/completions', { model: 'm', ...more })).status, 200, JSON.stringify(more));
    assert.equal((await caller.post('/paid/v1/chat/completions', { model: 'm', models: [], fallbacks: ['gold'] })).status, 400);
});

test("the provider's account, cookies and host do not reach callers, but its request ID does", async () => {
    const hidden = ['OpenAI-Organization', 'openai-project', 'anthropic-organization-id', 'Set-Cookie', 'Alt-Svc', 'Strict-Transport-Security', 'NEL'];
    const sent = { ...Object.fromEntries(hidden.map((name) => [name, ['a=private', 'b=private']])), 'x-ratelimit-remaining-tokens': '5', 'X-Request-Id': 'other' };
    for (const [status, name] of [[200, 'X-Request-Id'], [400, 'request-id'], [500, 'x-amzn-RequestId'], [401, 'apim-request-id'], [307, 'X-Request-Id']]) {
        const caller = await begin((request, res) => res.writeHead(status, { ...sent, [name]: 'req_1', 'Content-Type': 'application/json' }).end('{}'));
        const { headers } = await caller.post('/ai/v1/chat/completions', { model: 'm' }, { 'X-Request-Id': 'mine' });
        assert.doesNotMatch(JSON.stringify(headers), /private/);
        assert.deepEqual([headers['x-provider-request-id'], headers['x-request-id']], ['req_1', 'mine'], String(status));
        if (status === 200) assert.equal(headers['x-ratelimit-remaining-tokens'], '5');
    }
});
