// The mcp policy: a task belongs to its caller, and stays on its replica.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { Gateway } from '../lib/gateway.mjs';
import { guardServer, mcpRoute, startReplicas } from '../lib/mcp_sessions.mjs';
import { TASK_CAPABILITIES, TASK_VERSION, TaskServer } from '../lib/mcp_tasks.mjs';
import { startAgain } from '../lib/store_folder.mjs';

const META = { 'io.modelcontextprotocol/protocolVersion': TASK_VERSION, 'io.modelcontextprotocol/clientCapabilities': TASK_CAPABILITIES };
const NOT_FOUND = { code: -32602, message: 'task not found' };
const METHODS = ['tasks/get', 'tasks/update', 'tasks/cancel'];

function clientOf(gateway, key) {
    const post = (body, headers) => gateway.proxy('/mcp', { method: 'POST', body, headers: { Authorization: `Bearer ${key}`, 'Content-Type': 'application/json', ...headers } });
    async function send(method, params, headers) {
        const response = await post(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }), headers);
        const messages = response.text.match(/\{.*/g).map((text) => JSON.parse(text));
        return { ...messages[0], messages, session: response.headers['mcp-session-id'] };
    }
    function call(method, params) {
        const name = params.name ?? params.taskId;
        return send(method, { ...params, _meta: META }, { 'MCP-Protocol-Version': TASK_VERSION, 'Mcp-Method': method, ...(name && { 'Mcp-Name': name }) });
    }
    const resume = async () => {
        const { text } = await gateway.proxy('/mcp', { headers: { Authorization: `Bearer ${key}`, 'Last-Event-ID': '1' } });
        return text.match(/\{.*/g).map((line) => JSON.parse(line).result);
    };
    return { post, send, call, resume, start: async () => (await call('tools/call', { name: 'read' })).result.taskId };
}

/** The second replica responds with event streams. */
async function begin(t, { policies, limits, count = 2 } = {}) {
    const gateway = await new Gateway({ workers: 2, ...(limits && { limits }) }).start();
    t.after(() => gateway.remove());
    const replicas = await startReplicas(t, count);
    const servers = replicas.map((replica, i) => {
        const server = Object.assign(new TaskServer(), { streams: i === 1 });
        replica.handler = server.handler;
        return server;
    });
    const [ada, bob] = (await guardServer(gateway, replicas[0].url)).map((key) => clientOf(gateway, key));
    await gateway.put('service', { name: 'server', urls: replicas.map(({ url }) => url) });
    await gateway.put('route', mcpRoute('mcp', policies));
    return { gateway, servers, ada, bob };
}

const LENIENT = { tools: ['read'], rejectUnknownTasks: false };
const CASES = {
    'stored records': { sealed: [false] },
    'no shared store': { sealed: [true], policies: { mcp: { tools: ['read'], sessionSalt: 's'.repeat(32) } } },
    'a store that fills': { sealed: [false, true], limits: { storage_entries: 6 } },
    'no auth': { sealed: [false], policies: { auth: null } },
};

for (const [name, options] of Object.entries(CASES)) {
    test(`two replicas and two callers, with ${name}`, async (t) => {
        const { servers, ada, bob } = await begin(t, options);
        const ids = [];
        while (ids.length < 6 || servers.some(({ tasks }) => tasks.size === 0)) ids.push(await ada.start());
        assert.deepEqual([...new Set(ids.map((id) => id.startsWith('dg1.')))], options.sealed);
        for (const taskId of ids) {
            const listen = (client) => client.call('subscriptions/listen', { notifications: { taskIds: [taskId] } });
            for (const method of METHODS) assert.equal((await ada.call(method, { taskId })).result.taskId, method === 'tasks/get' ? taskId : undefined);
            const [acknowledged, status] = (await listen(ada)).messages;
            assert.deepEqual([acknowledged.params.notifications.taskIds, status.params.taskId], [[taskId], taskId]);
            if (options.policies?.auth === null) continue;
            for (const method of METHODS) assert.deepEqual((await bob.call(method, { taskId })).error, NOT_FOUND);
            assert.deepEqual((await listen(bob)).error, NOT_FOUND);
        }
    });
}

for (const name of ['no shared store', 'a store that fills']) {
    test(`without rejectUnknownTasks, a random ID passes and a guessed one does not, with ${name}`, async (t) => {
        const policies = { mcp: { ...LENIENT, ...CASES[name].policies?.mcp } };
        const { servers: [server], ada, bob } = await begin(t, { ...CASES[name], policies, count: 1 });
        server.newId = () => String(server.tasks.size).padStart(server.tasks.size % 2 ? 32 : 1, '0');
        for (let i = 0; i < 6; i++) assert.ok((await ada.call('tasks/get', { taskId: await ada.start() })).result);
        for (const taskId of server.tasks.keys()) assert.deepEqual((await bob.call('tasks/cancel', { taskId })).error, NOT_FOUND);
        for (const taskId of ['786512e2-9e0d-44bd-8f29-789f320fe840', 'task_9f86d081884c7d659a2feaa0c55ad015']) {
            server.tasks.set(taskId, { taskId });
            assert.equal((await ada.call('tasks/get', { taskId })).result.taskId, taskId);
        }
    });
}

test('a full store opens no task to others, and fails a call only without the salt', async (t) => {
    const { gateway, servers: [server], ada, bob } = await begin(t, { ...CASES['a store that fills'], count: 1 });
    await gateway.module('store', `import storage from "dgate/storage";
        export async function requestHandler(ctx) {
            for (const key of "abcdef") await (ctx.request().method === "PUT" ? storage.put(key, 1).catch(() => {}) : storage.delete(key));
            return new Response("");
        }`);
    await gateway.put('route', { name: 'store', paths: ['/store'], methods: ['*'], modules: ['store'] });
    server.newId = () => String(server.tasks.size);
    await gateway.proxy('/store', { method: 'PUT' });
    assert.equal((await ada.call('tools/call', { name: 'read' })).error.code, -32603);
    await gateway.proxy('/store', { method: 'DELETE' });
    assert.equal(await ada.start(), '1');
    await gateway.proxy('/store', { method: 'PUT' });
    assert.ok((await ada.call('tasks/get', { taskId: await ada.start() })).result);
    assert.deepEqual((await bob.call('tasks/get', { taskId: '2' })).error, NOT_FOUND);
    const { session } = await bob.send('initialize', {});
    assert.deepEqual((await bob.send('tasks/list', {}, { 'Mcp-Session-Id': session })).result.tasks, []);
    await startAgain(gateway); // without its cache, like another node
    assert.deepEqual((await bob.call('tasks/get', { taskId: '2' })).error, NOT_FOUND);
});

test('other spellings do not pass the check', async (t) => {
    const { ada, bob } = await begin(t, { count: 1 });
    const id = await ada.start();
    for (const taskId of [id.toUpperCase(), [id]]) assert.deepEqual((await bob.send('tasks/get', { taskId })).error, NOT_FOUND);
    const cases = [
        ['tasks/get', `{"taskId":"${id}","taskId":"x"}`],
        ['tasks/get', `{"tas\u212aid":"${id}"}`],
        ['tasks/get', '{"taskId":"x"}', { 'Mcp-Name': id }],
        ['subscriptions/listen', `{"notifications":{"taskIds":["${id}"]},"notifications":{}}`],
    ];
    for (const [method, params, headers] of cases)
        assert.equal((await bob.post(`{"jsonrpc":"2.0","id":1,"method":"${method}","params":${params}}`, headers)).status, 400, params);
});

test('revision 2025-11-25: callers list and get only their tasks, and sessions may repeat an ID', async (t) => {
    const { servers, ada, bob } = await begin(t, { count: 1 });
    const start = async (client, headers) => (await client.send('tools/call', { name: 'read', task: {} }, headers)).result.task.taskId;
    const [hers, his] = [await start(ada), await start(bob)];
    assert.deepEqual((await bob.send('tasks/list', {})).result.tasks.map(({ taskId }) => taskId), [his]);
    const { task } = (await ada.send('resources/read', { uri: 'a://b', task: {} })).result;
    assert.deepEqual((await bob.send('tasks/get', { taskId: task.taskId })).error, NOT_FOUND);
    servers[0].newId = () => 'task-1';
    for (const [client, foreign] of [[ada, his], [bob, hers]]) {
        const headers = { 'Mcp-Session-Id': (await client.send('initialize', {})).session };
        assert.equal((await client.send('tasks/get', { taskId: await start(client, headers) }, headers)).result.taskId, 'task-1');
        assert.deepEqual((await client.send('tasks/result', { taskId: foreign }, headers)).error, NOT_FOUND);
    }
});

test('only tasks with a known owner pass', async (t) => {
    const { gateway, servers: [server], ada, bob } = await begin(t, { limits: { storage_entries: 6 }, count: 1 });
    const session = { 'Mcp-Session-Id': (await ada.send('initialize', {})).session };
    const startInSession = () => ada.send('tools/call', { name: 'read', task: {} }, session);
    const own = (await startInSession()).result.task.taskId;
    const taskId = server.newId();
    server.tasks.set(taskId, { taskId });
    for (const method of METHODS) assert.deepEqual((await bob.call(method, { taskId })).error, NOT_FOUND);
    assert.deepEqual((await bob.call('subscriptions/listen', { notifications: { taskIds: [taskId] } })).error, NOT_FOUND);
    assert.deepEqual((await ada.send('tasks/get', { taskId }, session)).error, NOT_FOUND);
    assert.deepEqual((await ada.send('tasks/list', {}, session)).result.tasks.map((task) => task.taskId), [own]);

    const ids = [await ada.start(), await ada.start()]; // the store fills
    assert.deepEqual(ids.map((id) => id.startsWith('dg1.')), [false, true]);
    for (const id of ids) assert.equal((await ada.call('tasks/get', { taskId: id })).result.taskId, id);
    for (const id of server.tasks.keys()) assert.deepEqual((await bob.call('tasks/get', { taskId: id })).error, NOT_FOUND);
    assert.equal((await startInSession()).error.code, -32603);

    const tools = mcpRoute('tools', { mcp: { rejectUnknownTasks: true, tools: ['plain'] } }, { service: undefined });
    await gateway.put('route', { name: 'plain', paths: ['/plain'], methods: ['GET'], service: 'server' });
    assertError(await gateway.admin('PUT', '/api/v1/route', tools), invalid('policies.mcp.rejectUnknownTasks', 'invalid_value'));
});

test('a task from before the route had auth is rejected', async (t) => {
    const { gateway, ada, bob } = await begin(t, { policies: { auth: null } });
    const taskId = await ada.start();
    assert.equal((await ada.call('tasks/get', { taskId })).result.taskId, taskId);
    await gateway.put('route', mcpRoute('mcp'));
    assert.deepEqual((await bob.call('tasks/get', { taskId })).error, NOT_FOUND);
});

test('a task that arrives on a GET stream belongs to the first caller that gets it', async (t) => {
    const { servers: [server], ada, bob } = await begin(t, { count: 1 });
    const taskId = server.newId();
    server.tasks.set(taskId, { taskId });
    server.replayed = [{ task: { taskId } }, { tasks: [{ taskId }, { taskId: 'unknown' }] }];
    for (const client of [ada, ada, bob]) assert.deepEqual(await client.resume(), [{ task: { taskId } }, { tasks: client === ada ? [{ taskId }] : [] }]);
    assert.equal((await ada.send('tasks/get', { taskId })).result.taskId, taskId);
    assert.deepEqual((await bob.send('tasks/get', { taskId })).error, NOT_FOUND);
});
