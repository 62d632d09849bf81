// The llm policy against what providers and front proxies really send.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import test, { after, before } from 'node:test';
import { gzipSync } from 'node:zlib';
import { assertError, invalid } from '../lib/errors.mjs';
import { DEAD_KEYS, EMPTY_ACCOUNTS, ERROR_EVENTS, PROVIDER_KEY, TOO_LARGE } from '../lib/llm_errors.mjs';
import { encryptReasoning, LlmRig, send, sse, USAGE } from '../lib/llm_mock.mjs';

const CHAT = '/ai/v1/chat/completions';
const RESPONSES = '/ai/v1/responses';
const TOKENS = USAGE.input + USAGE.output;
const A = { service: 'a', secret: 'long' };
const B = { service: 'b', secret: 'key-b' };
const JSON_TYPE = { 'Content-Type': 'application/json' };
const ROLE = { choices: [{ index: 0, delta: { role: 'assistant', content: '' }, finish_reason: null }] };
const STREAM = { model: 'both', stream: true };

const rig = new LlmRig();
let serial = 0;
before(async () => {
    await rig.start({ workers: 2 });
    await rig.gateway.put('secret', { name: 'long', data: PROVIDER_KEY });
});
after(() => rig.stop());

// Each route has a new model at a, so no earlier pause applies.
async function begin(more = {}, target = { firstEventSeconds: 60 }) {
    const a = { ...A, model: `m${++serial}`, ...target };
    const models = { one: [a], both: [a, B], reversed: [B, a], weighted: [{ ...a, weight: 3 }, { ...B, weight: 1 }] };
    await rig.route('ai', undefined, { llm: { models, ...more } });
    rig.intercept = undefined;
    rig.requests = [];
    return rig.caller();
}

function atA(respond, otherwise) {
    rig.intercept = (request, res, result) => {
        if (request.service !== 'a') return otherwise?.(request, res, result);
        respond(res, result);
        return true;
    };
}

const fail = (status, body, headers) => (res) => res.writeHead(status, { ...JSON_TYPE, ...headers }).end(JSON.stringify(body));
/** Returns the services that got a request since the last call. */
const services = () => rig.requests.splice(0).map((request) => request.service).join('');

test("no response shows the provider's key, whatever its status, type and coding", async () => {
    const caller = await begin();
    const json = JSON.stringify({ error: { message: `é ${PROVIDER_KEY}!` } });
    const bodies = [['application/json', json], ['text/event-stream', sse(json)], ['text/html', json]];
    for (const status of [200, 302, 400, 401, 403, 429, 500]) {
        for (const [type, text] of bodies) {
            for (const isCoded of [false, true]) {
                const bytes = isCoded ? gzipSync(text) : Buffer.from(text);
                const headers = { 'Content-Type': type, 'Request-Id': PROVIDER_KEY, ...(isCoded && { 'Content-Encoding': 'gzip' }) };
                atA((res) => res.writeHead(status, headers).write(bytes.subarray(0, 35), () => res.end(bytes.subarray(35))));
                const response = await caller.post(CHAT, { model: 'one', stream: type === 'text/event-stream' });
                assert.doesNotMatch(response.text + JSON.stringify(response.headers), /0123456789=/);
                if (status === 302 || status === 401) continue;
                assert.deepEqual([response.status, response.headers['content-encoding'], response.text.replace(/\*+/, PROVIDER_KEY)], [status, undefined, text]);
            }
        }
    }
});

const escapeKey = (escape) => PROVIDER_KEY.replace(/\W/g, (mark) => escape(mark.charCodeAt(0), mark));
const ESCAPED_KEYS = [
    encodeURIComponent(PROVIDER_KEY),
    PROVIDER_KEY.replace('/', '\\/').replace('=', '\\u003D'),
    PROVIDER_KEY.replace('/', '\\\\\\/').replace('=', '\\\\u003d'),
    escapeKey((code) => `&#0${code};`),
    escapeKey((code) => `&#x${code.toString(16).toUpperCase()};`),
    escapeKey((code) => `\\u0026#${code};`),
    escapeKey((code, mark) => ({ '/': '&sol;', '+': '&plus;', '=': '&equals;' })[mark] ?? mark),
];

test('no response shows an escaped key', async () => {
    const caller = await begin();
    const other = PROVIDER_KEY.replace('/', '&#48;');
    for (const status of [200, 400]) {
        for (const key of ESCAPED_KEYS) {
            atA((res) => res.writeHead(status, { ...JSON_TYPE, Warning: key }).end(`{"error":"${key} ${other} ${key}"}`));
            const { headers, json } = await caller.post(CHAT, { model: 'one' });
            assert.deepEqual([headers.warning, json.error.replace(/\*+/g, '*')], ['***', `* ${other} *`], key);
        }
    }
});

test('a body that passes as it arrives does not show a key in two chunks', async () => {
    const caller = await begin();
    let open;
    atA((res) => (open = res).writeHead(200, { 'Content-Type': 'text/html' }).write('>'));
    const [response] = await once(caller.open(CHAT, { model: 'one' }), 'response');
    await once(response, 'data');
    let text = '';
    response.on('data', (chunk) => (text += chunk));
    for (const key of ESCAPED_KEYS) {
        for (let at = 1; at < key.length; at++) {
            text = '';
            for (const chunk of [`<${key.slice(0, at)}`, `${key.slice(at)}>`]) {
                open.write(chunk);
                await once(response, 'data');
            }
            assert.equal(text, `<${'*'.repeat(key.length)}>`);
        }
    }
    open.addTrailers({ 'X-Key': PROVIDER_KEY });
    open.end(PROVIDER_KEY.slice(0, 4));
    await once(response, 'end');
    assert.deepEqual([text.slice(-5), response.trailers['x-key']], [`>${PROVIDER_KEY.slice(0, 4)}`, '***']);
});

// OpenRouter: nodetool-ai/nodetool#5755, maximhq/bifrost#5425
test('an error with status 200 falls back in a call that is not streamed', async () => {
    const caller = await begin();
    const error = { code: 502, message: 'Provider returned error' };
    const choice = (content) => ({ choices: [{ message: { role: 'assistant', content }, finish_reason: 'error', error }] });
    const cases = [[{ error }, 'ab'], [choice(''), 'ab'], [choice('partial'), 'a'], [{ error: { code: 400 } }, 'a'], [{ error: '' }, 'a'], [{ data: 'x'.repeat(600_000) }, 'a']];
    for (const [body, expected] of cases) {
        atA((res) => res.writeHead(200, JSON_TYPE).write('\n   \n', () => res.end(JSON.stringify(body))));
        const { status, text } = await caller.post(CHAT, { model: 'both' });
        assert.deepEqual([status, services(), text.trim() === JSON.stringify(body)], [200, expected, expected === 'a']);
    }
});

test('an error may be empty, too large or endless', async () => {
    const caller = await begin();
    atA((res) => res.writeHead(404, { 'Content-Length': 0 }).end());
    assert.equal((await caller.post(CHAT, { model: 'one' })).status, 404);
    for (const respond of [fail(400, 'x'.repeat(1_200_000)), (res) => res.writeHead(400).write('{')]) {
        atA(respond);
        const { status, json } = await caller.post(CHAT, { model: 'one' });
        assert.deepEqual([status, json.error.code], [400, 'provider_failed']);
    }
});

test('dead keys count as 401 and empty accounts as 402, at one request for each call and target', async () => {
    for (const [counted, fixtures] of [[401, DEAD_KEYS], [402, EMPTY_ACCOUNTS]]) {
        const caller = await begin({ fallbackOn: [counted] });
        for (const [source, status, body] of fixtures) {
            atA(fail(status, body));
            for (const stream of [false, true, false]) assert.equal((await caller.post(CHAT, { model: 'both', stream })).status, 200, source);
            const last = await caller.post(CHAT, { model: 'one' });
            assert.deepEqual([last.status, services()], [counted === 401 ? 502 : status, 'abababa'], source);
        }
        await caller.booked(3 * fixtures.length * TOKENS);
    }
});

test('during a lasting failure, Retry-After spares the provider further requests', async () => {
    for (const [status, headers, expected] of [[429, { 'Retry-After': 60 }, 1], [503, { 'Retry-After': 60 }, 1], [500, {}, 20]]) {
        const caller = await begin();
        atA(fail(status, {}, headers));
        for (let i = 0; i < 20; i++) assert.equal((await caller.post(CHAT, { model: 'both' })).status, 200);
        assert.equal(services().replaceAll('b', '').length, expected);
    }
});

test("a caller's mistake pauses nothing, and a quoted error does not fall back", async () => {
    const caller = await begin();
    const quoted = { error: { type: 'invalid_request_error', message: "Invalid value: 'Your credit balance is too low'. API_KEY_INVALID" } };
    const cases = [
        [CHAT, fail(400, quoted, { 'Retry-After': 60 }), 'a'],
        [CHAT, (res) => send(res, [ROLE, quoted]), 'a'],
        [CHAT, fail(429, TOO_LARGE, { 'Retry-After': 60 }), 'ab'],
        ['/ai/v1/messages/count_tokens', fail(429, {}, { 'Retry-After': 60 }), 'ab'],
        [CHAT, send, 'a'],
    ];
    for (const [path, respond, expected] of cases) {
        atA(respond);
        await caller.post(path, STREAM);
        assert.equal(services(), expected);
    }
});

test('an error event falls back before the first content, and only then', async () => {
    for (const target of [{}, { firstEventSeconds: 60 }]) {
        const caller = await begin({}, target);
        for (const [source, endpoint, error] of ERROR_EVENTS) {
            const opening = (events) => (endpoint === 'chat/completions' ? [ROLE] : events.slice(0, 3));
            const outcome = async (model) => [(await caller.post(`/ai/v1/${endpoint}`, { model, stream: true })).text.includes(sse(error)), services()];
            atA((res, events) => send(res, [...opening(events), error]));
            assert.deepEqual([await outcome('both'), await outcome('one')], [[false, 'ab'], [true, 'a']], source);
            atA((res, events) => send(res, [...events.slice(0, 4), error]));
            assert.deepEqual(await outcome('both'), [true, 'a'], source);
        }
    }
});

test('a large opening, a broken one and an error as JSON fall back, and are not booked', async () => {
    const caller = await begin();
    const [, , error] = ERROR_EVENTS.at(-1);
    const cases = [
        (res) => send(res, [{ ...ROLE, padding: 'x'.repeat(200_000) }, error], { isOpen: true }),
        (res) => res.writeHead(200, { 'Content-Type': 'text/event-stream' }).write(sse(ROLE), () => res.destroy()),
        (res) => send(res, error),
    ];
    for (const respond of cases) {
        atA(respond);
        assert.deepEqual([(await caller.post(CHAT, STREAM)).status, services()], [200, 'ab']);
    }
    await caller.booked(cases.length * TOKENS);
});

test('a response that ends before its first content falls back as a closed connection', async () => {
    const events = (text, headers) => (res) => res.writeHead(200, { 'Content-Type': 'text/event-stream', ...headers }).end(text);
    const empty = [
        ...['', ': waiting\n\n', sse(ROLE), sse('[DONE]')].map((text) => [true, events(text)]),
        [true, events('', { 'Content-Length': 0 })],
        [true, (res) => res.writeHead(204).end()],
        ...['', '\n \n'].map((text) => [false, (res) => res.writeHead(200, JSON_TYPE).end(text)]),
    ];
    const complete = [
        [true, (res) => send(res, [ROLE, { choices: [{ delta: {}, finish_reason: 'length' }] }])],
        [true, (res, all) => send(res, all.slice(-2))],
        [false, (res) => send(res, { choices: [] })],
    ];
    for (const [options, target, cases, expected] of [[{}, {}, empty, 'ab'], [{}, undefined, empty, 'ab'], [{ fallbackOn: [429] }, {}, empty, 'a'], [{}, {}, complete, 'a']]) {
        const caller = await begin(options, target);
        for (const [index, [stream, respond]] of cases.entries()) {
            atA(respond);
            const { status } = await caller.post(CHAT, { model: 'both', stream });
            assert.deepEqual([index, status < 300, services()], [index, true, expected]);
        }
        if (expected === 'ab') await caller.booked(cases.length * TOKENS);
    }
});

test('a stream begins with its first content, or at a limit of the opening, and loses no byte', async () => {
    const patient = { firstEventSeconds: 3600 };
    const content = { choices: [{ delta: { content: 'x' } }] };
    for (const [target, events] of [[patient, [ROLE, content]], [patient, Array(70).fill(ROLE)], [patient, [{ ...ROLE, padding: 'x'.repeat(700_000) }]], [{}, [ROLE]]]) {
        const caller = await begin({}, target);
        let open;
        atA((res) => send((open = res), events, { isOpen: true }));
        const [response] = await once(caller.open(CHAT, STREAM), 'response');
        open.end(sse('[DONE]'));
        assert.equal(Buffer.concat(await response.toArray()).toString(), [...events, '[DONE]'].map(sse).join(''));
    }
});

test("front proxies' headers stay at the gateway, unless the route sets them", async () => {
    const caller = await begin();
    await rig.gateway.module('access', 'export function requestModifier(ctx) { ctx.request().headers.set("Cf-Access-Client-Secret", "module"); }');
    await rig.route('ai', { one: [A] }, { headers: { request: { set: { 'Cf-Access-Client-Id': 'policy' } } } }, { modules: ['access'] });
    const names = ['Cf-Access-Client-Id', 'Cf-Access-Client-Secret', 'CF-Connecting-IP', 'X-Amzn-Oidc-Data', 'X_Forwarded_Email', 'X-Ms-Client-Principal', 'Remote-User'];
    await caller.post(CHAT, { model: 'one' }, { ...Object.fromEntries(names.map((name) => [name, ['private', 'private too']])), 'cf-aig-cache-ttl': '60' });
    const { headers } = rig.requests[0];
    assert.doesNotMatch(JSON.stringify(headers), /private/);
    assert.deepEqual([headers['cf-access-client-id'], headers['cf-access-client-secret'], headers['cf-aig-cache-ttl']], ['policy', 'module', '60']);
});

test('a provider gets its own Host, and nothing about the caller but what headers sets', async () => {
    const caller = await begin();
    const described = async (policies) => {
        await rig.route('ai', { one: [A] }, policies, { preserveHost: true });
        assert.equal((await caller.post(CHAT, { model: 'one' })).status, 200);
        const { headers } = rig.requests.at(-1);
        assert.notEqual(headers.host, new URL(rig.gateway.proxyUrl).host);
        return Object.keys(headers).filter((name) => /^x-(forwarded|real|dgate)-/.test(name));
    };
    assert.deepEqual(await described({}), []);
    const set = { 'X-Forwarded-For': '{client}', 'X-DGate-Caller': '{caller}' };
    assert.deepEqual(await described({ headers: { request: { set } } }), ['x-forwarded-for', 'x-dgate-caller']);
});

// The ways in which a client gets an encrypted item.
const eventsOf = ({ text }) => text.match(/^data: .*/gm).map((line) => JSON.parse(line.slice(5)));
const TURNS = [
    [RESPONSES, false, ({ json }) => json.output.at(-1)],
    [RESPONSES, true, (response) => eventsOf(response).at(-2).item],
    [RESPONSES, true, (response) => eventsOf(response).at(-1).response.output.at(-1)],
    [`${RESPONSES}/compact`, false, ({ json }) => json.output.at(-1)],
];

test("each caller's encrypted reasoning stays with its account, also without IDs", async () => {
    const callers = [await begin(), await rig.caller()];
    rig.intercept = encryptReasoning;
    for (const [path, stream, itemOf] of TURNS) {
        for (const [caller, first, expected] of [[callers[0], 'both', 'aaaa'], [callers[1], 'reversed', 'bbbb']]) {
            const input = [];
            for (const model of [first, 'both', 'reversed', 'weighted'])
                input.push({ ...itemOf(await caller.post(path, { model, input, stream, store: false })), id: undefined });
            assert.equal(services(), expected);
        }
    }
    await callers[0].booked(4 * TURNS.length * TOKENS);
});

test('unknown content finds its account, and a busy account does not end a conversation', async () => {
    const caller = await begin();
    const turn = (input) => caller.post(RESPONSES, { model: 'reversed', input, store: false });
    rig.intercept = encryptReasoning;
    assert.deepEqual([(await turn([{ type: 'reasoning', encrypted_content: 'damaged' }])).status, services()], [400, 'ba']);
    const { output } = (await turn([{ type: 'reasoning', encrypted_content: 'a-old' }])).json;
    assert.equal(services(), 'ba');
    atA(fail(429, {}, { 'Retry-After': 60 }), encryptReasoning);
    const busy = await turn(output);
    assert.deepEqual([busy.status, busy.headers['retry-after'], services()], [429, '60', 'ab']);
    rig.intercept = encryptReasoning;
    assert.deepEqual([(await turn(output)).status, services()], [200, 'a']);
});

test("compaction needs the caller's own response, and decisions are booked", async () => {
    const [caller, other] = [await begin(), await rig.caller()];
    const body = { model: 'one', previous_response_id: (await caller.post(RESPONSES, { model: 'one' })).json.id };
    assert.equal((await other.post(`${RESPONSES}/compact`, body)).json.error.code, 'previous_response_not_found');
    await caller.post(`${RESPONSES}/compact`, body);
    await caller.post('/ai/v1/decisions', { model: 'one', input: 'x', questions: [] });
    await caller.booked(3 * TOKENS);
});

test("a new key takes over an old key's count and responses only with limitKey", async () => {
    const first = await begin();
    await rig.route('ai', { one: [A] }, { quota: { name: 'plan', limit: 10 } });
    const body = { model: 'one', previous_response_id: (await first.post(RESPONSES, { model: 'one' })).json.id };
    const second = await rig.caller({ limitKey: first.id });
    const third = await rig.caller({ limitKey: second.id });
    const namesake = await rig.caller({ caller: first.name });
    for (const [caller, ...expected] of [[second, 200, '8'], [third, 200, '7'], [first, 200, '6'], [namesake, 400, '9']]) {
        const { status, headers } = await caller.post(RESPONSES, body);
        assert.deepEqual([status, headers['x-ratelimit-remaining']], expected);
    }
    for (const limitKey of [first.key, first.id.slice(0, 20), '', 5])
        assertError(await rig.gateway.admin('POST', '/api/v1/credential', { collection: 'teams', caller: 'x', limitKey }), invalid('limitKey', 'invalid_value'));
});
