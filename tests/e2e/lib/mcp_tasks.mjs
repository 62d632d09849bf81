// An MCP server whose tools start tasks. Source: modelcontextprotocol/ext-tasks, specification/2026-07-28/tasks.md.
import { randomUUID } from 'node:crypto';
import { json } from 'node:stream/consumers';

export const TASK_VERSION = '2026-07-28';
export const TASK_CAPABILITIES = { extensions: { 'io.modelcontextprotocol/tasks': {} } };
const TIME = '2026-01-01T00:00:00Z';
const LIST = { resultType: 'complete', ttlMs: 0, cacheScope: 'private' };

/** Keeps its tasks in memory. A call with params.task gets the form of revision 2025-11-25. */
export class TaskServer {
    tasks = new Map();
    streams = false;
    newId = randomUUID;
    replayed = []; // the results on a GET stream

    handler = async (req, res) => {
        if (req.method === 'GET') {
            const events = this.replayed.map((result, id) => `data: ${JSON.stringify({ jsonrpc: '2.0', id, result })}\n\n`);
            return res.writeHead(200, { 'Content-Type': 'text/event-stream' }).end(events.join(''));
        }
        const { id, method, params } = await json(req);
        const isMirrored = params.taskId === undefined || (req.headers['mcp-name'] ?? params.taskId) === params.taskId;
        const result = isMirrored ? this.#resultOf(method, params) : undefined;
        const response = result ? { id, result } : { id, error: { code: -32602, message: 'unknown at the server' } };
        const messages = method === 'subscriptions/listen' ? this.#notify(params.notifications.taskIds) : [response];
        const texts = messages.map((message) => JSON.stringify({ jsonrpc: '2.0', ...message }));
        if (method === 'initialize') res.setHeader('Mcp-Session-Id', randomUUID());
        if (!this.streams && method !== 'subscriptions/listen') return res.writeHead(200, { 'Content-Type': 'application/json' }).end(texts[0]);
        res.writeHead(200, { 'Content-Type': 'text/event-stream' }).end(texts.map((text) => `event: message\ndata: ${text}\n\n`).join(''));
    };

    #notify(wanted) {
        const taskIds = wanted.filter((id) => this.tasks.has(id));
        const acknowledged = { method: 'notifications/subscriptions/acknowledged', params: { notifications: { taskIds } } };
        return [acknowledged, ...taskIds.map((id) => ({ method: 'notifications/tasks', params: this.tasks.get(id) }))];
    }

    #resultOf(method, params) {
        if (method === 'server/discover') return { ...LIST, supportedVersions: [TASK_VERSION], capabilities: { tools: {}, ...TASK_CAPABILITIES } };
        if (method === 'tools/list') return { ...LIST, tools: [{ name: 'read', inputSchema: { type: 'object' } }] };
        if (method === 'tasks/list') return { tasks: [...this.tasks.values()] };
        if (method === 'tools/call' || params.task) {
            const task = { taskId: this.newId(), status: 'working', createdAt: TIME, lastUpdatedAt: TIME, ttlMs: null, pollIntervalMs: 10 };
            this.tasks.set(task.taskId, { ...task, status: 'completed', result: { resultType: 'complete', content: [{ type: 'text', text: 'done' }] } });
            return params.task ? { task } : { resultType: 'task', ...task };
        }
        const task = this.tasks.get(params.taskId?.toLowerCase());
        return task && { resultType: 'complete', ...(method === 'tasks/get' && task) };
    }
}
