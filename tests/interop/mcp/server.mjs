// An MCP server with sessions that has what the scenarios of the conformance suite ask for. It is built on the SDK.
import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { Server } from '@modelcontextprotocol/sdk/server/index.js';
import { StreamableHTTPServerTransport } from '@modelcontextprotocol/sdk/server/streamableHttp.js';
import * as types from '@modelcontextprotocol/sdk/types.js';

const DATA = Buffer.from('bytes').toString('base64');
const text = (value) => ({ type: 'text', text: value });
const image = { type: 'image', mimeType: 'image/png', data: DATA };
const resource = (uri) => ({ type: 'resource', resource: { uri, mimeType: 'text/plain', text: 'embedded' } });
const titled = (...values) => values.map((value) => ({ const: value, title: value.toUpperCase() }));
const OPTIONS = ['option1', 'option2', 'option3'];

export const ADDRESS_SCHEMA = {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    type: 'object',
    $defs: { address: { type: 'object', properties: { city: { type: 'string' } } } },
    properties: { name: { type: 'string' }, address: { $ref: '#/$defs/address' } },
    additionalProperties: false,
};

const elicit = (properties) => async (extra) => {
    const params = { message: 'Please answer', requestedSchema: { type: 'object', properties } };
    const result = await extra.sendRequest({ method: 'elicitation/create', params }, types.ElicitResultSchema);
    return [text(`Elicitation completed: ${JSON.stringify(result)}`)];
};

const notify = (method, paramsOf) => async (extra) => {
    for (const step of [0, 50, 100]) {
        await extra.sendNotification({ method, params: paramsOf(step, extra) });
        await delay(50);
    }
    return [text('done')];
};

const TOOLS = {
    test_simple_text: () => [text('simple')],
    test_image_content: () => [image],
    test_audio_content: () => [{ type: 'audio', mimeType: 'audio/wav', data: DATA }],
    test_embedded_resource: () => [resource('test://embedded-resource')],
    test_multiple_content_types: () => [text('mixed'), image, resource('test://mixed')],
    test_error_handling: () => [text('failed')],
    json_schema_2020_12_tool: () => [text('ok')],
    test_tool_with_logging: notify('notifications/message', (step) => ({ level: 'info', data: `step ${step}` })),
    test_tool_with_progress: notify('notifications/progress', (progress, extra) => ({ progressToken: extra._meta?.progressToken ?? 0, progress, total: 100 })),
    async test_sampling(extra) {
        const params = { messages: [{ role: 'user', content: text('hello') }], maxTokens: 100 };
        return [(await extra.sendRequest({ method: 'sampling/createMessage', params }, types.CreateMessageResultSchema)).content];
    },
    async test_reconnection(extra) {
        extra.closeSSEStream?.();
        await delay(100);
        return [text('resumed')];
    },
    test_elicitation: elicit({ username: { type: 'string' }, email: { type: 'string' } }),
    test_elicitation_sep1034_defaults: elicit({
        name: { type: 'string', default: 'John Doe' },
        age: { type: 'integer', default: 30 },
        score: { type: 'number', default: 95.5 },
        status: { type: 'string', enum: ['active', 'inactive', 'pending'], default: 'active' },
        verified: { type: 'boolean', default: true },
    }),
    test_elicitation_sep1330_enums: elicit({
        untitledSingle: { type: 'string', enum: OPTIONS },
        titledSingle: { type: 'string', oneOf: titled('value1', 'value2') },
        legacyEnum: { type: 'string', enum: ['opt1', 'opt2'], enumNames: ['One', 'Two'] },
        untitledMulti: { type: 'array', items: { type: 'string', enum: OPTIONS } },
        titledMulti: { type: 'array', items: { anyOf: titled('value1', 'value2') } },
    }),
};
export const TOOL_NAMES = Object.keys(TOOLS);

const PROMPTS = {
    test_simple_prompt: () => text('simple'),
    test_prompt_with_arguments: ({ arg1, arg2 }) => text(`arg1='${arg1}', arg2='${arg2}'`),
    test_prompt_with_embedded_resource: ({ resourceUri }) => resource(resourceUri),
    test_prompt_with_image: () => image,
};

function createServer() {
    const server = new Server({ name: 'fixture', version: '1' }, { capabilities: { tools: {}, prompts: {}, resources: { subscribe: true }, logging: {}, completions: {} } });
    const on = (name, handler) => server.setRequestHandler(types[`${name}RequestSchema`], ({ params }, extra) => handler(params, extra));
    on('ListTools', () => ({ tools: TOOL_NAMES.map((name) => ({ name, description: name, inputSchema: name.startsWith('json') ? ADDRESS_SCHEMA : { type: 'object' } })) }));
    on('CallTool', async ({ name }, extra) => ({ content: await TOOLS[name](extra), isError: name === 'test_error_handling' }));
    on('ListPrompts', () => ({ prompts: Object.keys(PROMPTS).map((name) => ({ name, description: name })) }));
    on('GetPrompt', (params) => ({ messages: [{ role: 'user', content: PROMPTS[params.name](params.arguments) }] }));
    on('ListResources', () => ({ resources: [{ uri: 'test://static-text', name: 'text', description: 'text' }] }));
    on('ReadResource', ({ uri }) => ({ contents: [uri.endsWith('binary') ? { uri, mimeType: 'image/png', blob: DATA } : { uri, mimeType: 'text/plain', text: uri }] }));
    on('Complete', () => ({ completion: { values: [] } }));
    on('Subscribe', () => ({}));
    on('Unsubscribe', () => ({}));
    return server;
}

function createEventStore() {
    const events = [];
    return {
        storeEvent: async (stream, message) => String(events.push({ stream, message }) - 1),
        async replayEventsAfter(last, { send }) {
            const { stream } = events[Number(last)];
            for (const [id, event] of events.entries())
                if (id > Number(last) && event.stream === stream) await send(String(id), event.message);
            return stream;
        },
    };
}

/** Returns a handler for node:http. It has no protection against DNS rebinding: that is the gateway's part. */
export function sessionHandler() {
    const sessions = new Map();
    return async (req, res) => {
        let transport = sessions.get(req.headers['mcp-session-id']);
        if (transport === undefined) {
            transport = new StreamableHTTPServerTransport({ sessionIdGenerator: randomUUID, eventStore: createEventStore(), retryInterval: 100, onsessioninitialized: (id) => sessions.set(id, transport) });
            await createServer().connect(transport);
        }
        await transport.handleRequest(req, res);
    };
}
