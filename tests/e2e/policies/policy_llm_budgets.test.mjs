// The llm policy: a caller pays what the provider bills, and a call that fits its budgets passes.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import test, { after, before } from 'node:test';
import { Gateway, until } from '../lib/gateway.mjs';
import { LlmRig, send, sse, USAGE } from '../lib/llm_mock.mjs';
import { clockAt, usage } from '../lib/quotas.mjs';

const CHAT = '/ai/v1/chat/completions';
const TOKENS = USAGE.input + USAGE.output;
const PRICED = { service: 'a', price: { input: 3, cached: 0, cacheWrite: 3.75, output: 15 } };
const MODELS = { m: [PRICED], other: [PRICED], free: [{ service: 'b' }], own: [{ service: 'a', price: { input: 3, cacheWrite1h: 1 } }] };
const COUNTING = [{ name: 'tokens', unit: 'tokens' }, { name: 'spend', unit: 'cost' }];

const rig = new LlmRig();
const clock = clockAt('2031-03-10T12:00:00Z');
before(async () => {
    await rig.start({ proxy: { access_log: 'json' }, limits: { module_body_max: 1 << 20 } }, { env: clock.env });
    await rig.route('ai', MODELS, { quota: COUNTING });
});
after(() => rig.stop().finally(() => clock.remove()));

function begin(respond, credential) {
    rig.requests = [];
    rig.intercept = (...call) => respond !== undefined && respond(...call) !== false;
    return rig.caller(credential);
}
const chunk = (delta, more) => ({ choices: [{ index: 0, delta, finish_reason: null, ...more }] });
const inputEstimate = () => Math.ceil(rig.requests[0].text.length / 4);
const errorOf = ({ status, json, headers }) => [status, json.error?.code, headers['x-should-retry']];
const SPENT = [429, 'quota_exceeded', 'false'];
const LATER = [429, 'rate_limited', undefined];

// Reads these events of an open stream, and disconnects.
async function leaveAfter(events, body) {
    const caller = await begin((request, res) => send(res, events, { isOpen: true }));
    const [response] = await once(caller.open(CHAT, { model: 'm', stream: true, ...body }), 'response');
    let length = 0;
    for await (const data of response) if ((length += data.length) === events.map(sse).join('').length) break;
    return caller;
}

// The line is written when the call is booked.
const logOf = (caller) => until('the call is logged', () => {
    const line = rig.gateway.log.split('\n').find((text) => text.includes(`"caller":"${caller.name}"`));
    return line && JSON.parse(line);
});

test('a client that leaves pays for what it could not see (litellm#37558)', async () => {
    const finished = await leaveAfter([chunk({ content: '42' }, { finish_reason: 'stop' })], { max_completion_tokens: 32000 });
    assert.equal((await logOf(finished)).custom_output_tokens, 32000);
    await finished.booked(inputEstimate() + 32000);

    const stopped = await leaveAfter([chunk({ content: '4' })], { max_completion_tokens: 32000 });
    const { custom_output_tokens: output, custom_usage } = await logOf(stopped);
    assert.ok(output > 100 && output < 10_000 && custom_usage === 'estimated', `${output} tokens`);

    const plain = await begin(() => {});
    const request = plain.open(CHAT, { model: 'm', max_tokens: 32000 });
    await until('the provider has the request', () => rig.requests.length > 0);
    request.destroy();
    assert.equal((await logOf(plain)).custom_output_tokens, 32000);
});

test('a failure before the first token costs nothing, and partial output is booked', async () => {
    const error = { error: { message: 'overloaded' } };
    const start = { type: 'message_start', message: { usage: { input_tokens: 50, output_tokens: 1 } } };
    const block = { type: 'content_block_start', content_block: { type: 'text', text: '' } };
    const cases = [
        ['chat/completions', error, 0],
        ['chat/completions', [error, '[DONE]'], 0],
        ['chat/completions', [chunk({ role: 'assistant', content: '' }), error], 0],
        ['chat/completions', [], 0],
        ['messages', [start, block, { type: 'ping' }, { type: 'error', ...error }], 0],
        ['responses', [{ type: 'response.created', response: { status: 'in_progress' } }, { type: 'response.failed', response: { status: 'failed', ...error } }], 0],
        ['responses', [{ type: 'error', code: 'server_error' }], 0],
        ['chat/completions', [chunk({ content: 'a' }), error], 2],
        ['messages', [start, block, { type: 'content_block_delta', delta: { text: 'a' } }, { type: 'error', ...error }], 4],
        ['responses', [{ type: 'response.failed', response: { status: 'failed', usage: { input_tokens: 5, output_tokens: 9 } } }], 9],
    ];
    for (const [endpoint, result, output] of cases) {
        const caller = await begin((request, res) => send(res, result));
        const stream = Array.isArray(result);
        const { text } = await caller.post(`/ai/v1/${endpoint}`, { model: 'm', stream });
        assert.equal(text, stream ? result.map(sse).join('') : JSON.stringify(result));
        const line = await logOf(caller);
        assert.deepEqual([line.custom_output_tokens, line.custom_input_tokens > 0], [output, output > 0], JSON.stringify(result));
        await caller.booked(line.custom_input_tokens + output);
    }
});

test('a photo is not estimated by its bytes, but text that looks like one is', async () => {
    const data = `/9j/${'QUJD'.repeat(100_000)}`;
    const url = `data:image/jpeg;base64,${data}`;
    const cases = [
        [{ type: 'image_url', image_url: { url } }, 1600],
        [{ type: 'image', source: { type: 'base64', media_type: 'image/jpeg', data } }, 1600],
        [{ type: 'file', file: { file_data: `data:application/pdf;base64,${data}` } }, 12_500],
        [{ type: 'text', text: url }, 100_000],
        [{ type: 'text', text: `"url":"${url}` }, 100_000],
    ];
    for (const [part, tokens] of cases) {
        const caller = await leaveAfter([chunk({ content: 'a' })], { max_tokens: 1, messages: [{ role: 'user', content: [part] }] });
        const input = (await logOf(caller)).custom_input_tokens;
        assert.ok(input >= tokens && input < tokens + 100, `${input} for ${tokens}`);
    }
});

test('the usage of large responses, several choices and each kind of cache is read (litellm#29432)', async () => {
    const batch = await begin((request, res) => send(res, { data: Array(200).fill({ embedding: 'A"}'.repeat(4096) }), usage: { total_tokens: 200_000 } }));
    assert.equal((await batch.post('/ai/v1/embeddings', { model: 'm' })).json.data.length, 200);
    await batch.booked(200_000);

    const ofChoice = { choices: [], usage: { prompt_tokens: 10, completion_tokens: 50, total_tokens: 60 } };
    const choices = await begin((request, res) => send(res, [0, 1, 2, 3].flatMap((index) => [chunk({}, { index, finish_reason: 'length' }), ofChoice])));
    await choices.post(CHAT, { model: 'm', stream: true, n: 4 });
    await choices.booked(210);

    const hour = { input_tokens: 0, output_tokens: 0, cache_creation_input_tokens: 120_000, cache_creation: { ephemeral_1h_input_tokens: 100_000 } };
    const cases = [
        ['messages', 'm', hour, 0.675],
        ['messages', 'own', hour, 0.16],
        ['chat/completions', 'm', { prompt_tokens: 1000, completion_tokens: 0, prompt_cache_hit_tokens: 900 }, 0.0003],
        ['chat/completions', 'm', { prompt_tokens: 1000, completion_tokens: 0, prompt_tokens_details: { cache_creation_input_tokens: 1000 } }, 0.00375],
    ];
    for (const [endpoint, model, reported, cost] of cases) {
        const caller = await begin((request, res) => send(res, { usage: reported }));
        await caller.post(`/ai/v1/${endpoint}`, { model });
        await caller.booked(cost, 'spend');
    }
});

test('a call waits for the reservations of others, or is told to retry soon', async () => {
    const quota = { name: 'small', unit: 'tokens', limit: 10_000 };
    await rig.route('waits', MODELS, { quota, llm: { models: MODELS, budgetWaitSeconds: 240 } });
    await rig.route('hasty', MODELS, { quota, llm: { models: MODELS, budgetWaitSeconds: 0 } });
    const held = [];
    const caller = await begin((request, res, result) => held.push(() => send(res, result)));
    const call = (route, more) => caller.post(`/${route}/v1/chat/completions`, { model: 'm', ...more });
    const calls = [call('waits'), call('waits'), call('waits')];
    await until('two calls have arrived', () => held.length === 2);
    const rejected = await call('hasty');
    assert.deepEqual([...errorOf(rejected), rejected.headers['retry-after']], [...LATER, '1']);
    assert.deepEqual(errorOf(await call('waits', { max_tokens: 10_001 })), SPENT);
    rig.intercept = undefined;
    held.forEach((release) => release());
    assert.deepEqual((await Promise.all(calls)).map(({ status, headers }) => [status, headers['retry-after']]), Array(3).fill([200, undefined]));
    await caller.booked(3 * TOKENS, 'small');
    assert.deepEqual(errorOf(await call('waits', { max_tokens: 9900 })), SPENT);
});

test('a client that leaves while it waits pays nothing', async () => {
    const quota = [{ name: 'tokens', unit: 'tokens' }, { name: 'one', unit: 'tokens', limit: 5000 }];
    await rig.route('queue', MODELS, { quota, llm: { models: MODELS, budgetWaitSeconds: 240 } });
    let release;
    const caller = await begin((request, res, result) => (release = () => send(res, result)));
    const first = caller.post('/queue/v1/chat/completions', { model: 'm' });
    await until('the first call has arrived', () => release);
    const second = caller.open('/queue/v1/chat/completions', { model: 'm' });
    await until('the second call waits', async () => (await caller.used()) > 8000);
    second.destroy();
    assert.equal((await logOf(caller)).custom_usage, 'none');
    release();
    await first;
    await caller.booked(TOKENS);

    // The second call must not keep the room that it finds after its next pause, of at most 300 ms.
    rig.intercept = undefined;
    const noUsage = { 'x-usage': '{"input":0,"cached":0,"output":0}' };
    for (const end = Date.now() + 700; Date.now() < end; ) assert.equal((await caller.post('/queue/v1/chat/completions', { model: 'm', max_tokens: 1 }, noUsage)).status, 200);
    await caller.booked(TOKENS, 'one');
});

test("a call may wait for longer than the server's wall limit", async (t) => {
    const strict = await new LlmRig().start({ limits: { module_wall_ms: 500, module_raise_max: 100 } });
    t.after(() => strict.stop());
    await strict.route('ai', MODELS, { quota: { name: 'one', unit: 'tokens', limit: 5000 }, llm: { models: MODELS, budgetWaitSeconds: 1 } });
    strict.intercept = () => true;
    const caller = await strict.caller();
    const first = caller.open(CHAT, { model: 'm' });
    await until('the first call has arrived', () => strict.requests.length > 0);
    assert.deepEqual(errorOf(await caller.post(CHAT, { model: 'm' })), LATER);
    first.destroy();
});

test('a response that has only keep-alive whitespace costs nothing', async () => {
    const head = (res) => res.writeHead(200, { 'Content-Type': 'application/json' });
    const cases = [
        [(res) => head(res).end('\n\n'), 'none'],
        [(res) => head(res).write('\n \r\n', () => res.destroy()), 'none'],
        [(res) => head(res).end('\n\n{"choices":[{"message":{"content":"a"}}]}'), 'estimated'],
        [(res, result) => head(res).end(`\n\n${JSON.stringify(result)}`), 'reported'],
    ];
    for (const [respond, booked] of cases) {
        const caller = await begin((request, res, result) => void respond(res, result));
        await caller.post(CHAT, { model: 'm' }).catch(() => {});
        assert.equal((await logOf(caller)).custom_usage, booked, String(respond));
    }
});

test('what costs nothing fits a budget that is overspent', async () => {
    await rig.route('poor', MODELS, { quota: { name: 'poor', unit: 'cost', limit: 0.0001 } }, { tags: ['accept:llm_without_price'] });
    const caller = await begin();
    const call = (model) => caller.post('/poor/v1/chat/completions', { model, max_tokens: 1 });
    assert.equal((await call('m')).status, 200);
    await caller.booked(0.000285, 'poor');
    assert.deepEqual([errorOf(await call('m')), (await call('free')).status], [SPENT, 200]);
    assert.equal((await rig.gateway.proxy('/poor/v1/models', { headers: { 'x-api-key': caller.key } })).status, 200);
});

test('tokens per minute invite a retry, and return with the next minute', async () => {
    await rig.route('tpm', MODELS, { quota: { name: 'tpm', unit: 'tokens', limit: 150, per: 'minute' }, llm: { models: MODELS, budgetWaitSeconds: 0 } });
    const caller = await begin();
    const call = (max_tokens) => caller.post('/tpm/v1/chat/completions', { model: 'm', max_tokens });
    clock.set('2031-03-10T13:10:00Z');
    assert.equal((await call(100)).status, 200);
    await caller.booked(TOKENS, 'tpm');
    const rejected = await call(100);
    assert.deepEqual([errorOf(rejected), errorOf(await call(151))], [LATER, SPENT]);
    assert.match((await call()).json.error.message, /up to 4096 output tokens; set max_tokens to reserve fewer$/);
    assert.ok(rejected.headers['retry-after'] > 1 && rejected.headers['retry-after'] <= 60);
    clock.set('2031-03-10T13:11:00Z');
    assert.equal((await call(100)).status, 200);
    await caller.booked(2 * TOKENS, 'tpm');
    const [row] = await usage(rig.gateway, 'by=period&quota=tpm');
    assert.deepEqual([row.used, row.per, row.resetsAt.slice(0, 19)], [TOKENS, 'minute', '2031-03-10T13:12:00']);
});

test("a team's budget is above those of its keys", async () => {
    const team = { name: 'team', unit: 'tokens', limitBy: 'group', groups: { search: 3 * TOKENS, ads: 1000 }, limit: 0 };
    await rig.route('teams', MODELS, { quota: [{ name: 'key', unit: 'tokens', limit: 2 * TOKENS }, team] });
    const [ann, bob] = [await begin(undefined, { groups: ['staff', 'search'] }), await rig.caller({ groups: ['search'], quota: { team: 1e6 } })];
    const [cy, outsider] = [await rig.caller({ groups: ['ads'] }), await rig.caller()];
    const failed = [];
    for (const caller of [ann, ann, ann, bob, bob, cy, outsider]) {
        const { json } = await caller.post('/teams/v1/chat/completions', { model: 'm', max_tokens: 50 });
        failed.push(/"(\w+)"/.exec(json.error?.message)?.[1]);
        await usage(rig.gateway);
    }
    assert.deepEqual(failed, [undefined, undefined, 'key', undefined, 'team', undefined, 'team']);
    await bob.booked(TOKENS, 'key');
    assert.deepEqual((await usage(rig.gateway, 'quota=team')).map((row) => [row.caller, row.callerId, row.used]), [['ads', 'group:ads', TOKENS], ['search', 'group:search', 3 * TOKENS]]);
    const invalid = await rig.gateway.admin('PUT', '/api/v1/route', { name: 'bad', paths: ['/bad'], policies: { quota: { name: 'q', limitBy: 'group' } } });
    assert.match(invalid.text, /quota.groups.*is required with limitBy: group/);
});

test('the report splits by model, the access log has model and tokens, and a backup has the usage', async (t) => {
    const caller = await begin();
    for (const model of ['m', 'other', 'other']) await caller.post(CHAT, { model });
    await caller.booked(3 * TOKENS);
    const line = Object.entries(await logOf(caller)).filter(([name]) => name.startsWith('custom_')).map(([name, value]) => [name.slice(7), value]);
    assert.deepEqual(Object.fromEntries(line), { model: 'm', target: 'a/m', input_tokens: 100, cached_tokens: 40, output_tokens: 7, cost: 0.000285, usage: 'reported' });
    const split = async (gateway) => (await usage(gateway, `split=label&by=month&quota=spend&caller=${caller.name}`)).map((row) => [row.label, row.used]);
    assert.deepEqual(await split(rig.gateway), [['m', 0.000285], ['other', 0.00057]]);
    assert.match((await rig.gateway.admin('GET', '/api/v1/usage?split=label&format=csv')).text, /^namespace,.*,unit,label\r\n.*,cost,m\r\n/s);
    for (const query of ['split=model', 'split=label&by=period']) assert.equal((await rig.gateway.admin('GET', `/api/v1/usage?${query}`)).status, 400);

    const backup = (await rig.gateway.admin('GET', '/api/v1/backup')).json;
    const fresh = await new Gateway({ workers: 1 }, { env: clock.env }).start();
    t.after(() => fresh.remove());
    const restore = async (gateway) => assert.equal((await gateway.admin('POST', '/api/v1/restore', backup)).status, 200);
    await restore(fresh).then(() => restore(fresh));
    assert.deepEqual([await usage(fresh, 'by=month'), await split(fresh)], [await usage(rig.gateway, 'by=month'), await split(rig.gateway)]);
    await caller.post(CHAT, { model: 'm' });
    await caller.booked(4 * TOKENS);
    await restore(rig.gateway);
    assert.equal(await caller.used(), 4 * TOKENS, 'a restore lowers no count');
});
