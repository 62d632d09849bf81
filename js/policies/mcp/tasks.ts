// Guarding a server: the task IDs in its messages, for the Tasks extension and for revision 2025-11-25.

import { checkUnambiguous, requestText } from "./ambiguity";
import type { Json } from "./json";
import type { Message } from "./messages";
import { encodeHeader, INTERNAL_ERROR, INVALID_PARAMS, RpcError } from "./messages";
import type { Ctx } from "./options";
import { bindsSessions } from "./sessions";
import { isEventStream, rewriteMessages } from "./streams";
import { adoptStreamedTask, createTask, findTask, isListed, type Task } from "./task_store";

const SEALED_TASKS = "policies.mcp.tasks";
const TASKS_MAX = 256; // in one request
const MARKER = '"taskId';
const STRING = /"(?:[^"\\]|\\.)*"/g;
const ID_MEMBER = new RegExp(`("taskIds?"\\s*:\\s*)(${STRING.source}|\\[(?:\\s*${STRING.source}\\s*,?)*\\])`, "g");

/** Replaces task IDs in JSON text. All other bytes stay, such as the digits of a large integer. */
function renameTasks(text: string, names: Map<string, string>): string {
    const rename = (quoted: string): string => {
        const name = names.get(JSON.parse(quoted) as string);
        return name === undefined ? quoted : JSON.stringify(name);
    };
    return text.replace(ID_MEMBER, (_, name: string, value: string) => name + value.replace(STRING, rename));
}

function namedTasks(ctx: Ctx, { method, params }: Message): unknown[] {
    if (method === "subscriptions/listen") {
        checkUnambiguous(ctx, ["notifications", "taskIds"], params.notifications?.taskIds);
        return [params.notifications?.taskIds ?? []].flat();
    }
    if (!method?.startsWith("tasks/")) return [];
    checkUnambiguous(ctx, ["taskId"], params.taskId);
    return params.taskId === undefined ? [] : [params.taskId];
}

/** The error does not tell another caller's task from one that does not exist. */
async function requireTask(ctx: Ctx, shown: unknown): Promise<Task> {
    const task = typeof shown === "string" ? await findTask(ctx, shown) : undefined;
    if (task === undefined) throw new RpcError(200, INVALID_PARAMS, "task not found");
    return task;
}

async function useTasks(ctx: Ctx, ids: unknown[]): Promise<string | undefined> {
    if (ids.length > TASKS_MAX) throw new RpcError(200, INVALID_PARAMS, `a request may name at most ${TASKS_MAX} tasks`);
    const tasks: Task[] = [];
    for (const id of ids) tasks.push(await requireTask(ctx, id));
    const sealed = tasks.filter(({ id, shown }) => id !== shown);
    if (sealed.length > 0) {
        const { headers } = ctx.request();
        ctx.request().writeBody(renameTasks(requestText(ctx), new Map(sealed.map(({ id, shown }) => [shown, id]))));
        if (headers.has("Mcp-Name")) headers.set("Mcp-Name", encodeHeader((tasks.at(0) as Task).id));
        ctx.set(SEALED_TASKS, sealed);
    }
    return tasks.find(({ endpoint }) => endpoint !== undefined)?.endpoint;
}

/** Authorizes the tasks that a request names, and resolves to their replica. Other requests need no promise. */
export function openTasks(ctx: Ctx, message: Message): Promise<string | undefined> | undefined {
    const ids = namedTasks(ctx, message);
    return ids.length > 0 ? useTasks(ctx, ids) : undefined;
}

function mayCreateTask({ method, params }: Message): boolean {
    const extensions = params._meta?.["io.modelcontextprotocol/clientCapabilities"]?.extensions;
    return params.task !== undefined || (method === "tools/call" && extensions?.["io.modelcontextprotocol/tasks"] !== undefined);
}

/** The client gets a new task only when it can use it on every node. */
async function adoptTask(ctx: Ctx, text: string, endpoint: string | undefined, create: typeof createTask = createTask): Promise<string> {
    const response = JSON.parse(text) as Json | null;
    const result = response?.result;
    const created = result?.resultType === "task" ? result : result?.task;
    if (typeof created?.taskId !== "string") return text;
    try {
        const { id, shown } = await create(ctx, created.taskId, endpoint, created.ttlMs ?? created.ttl);
        return id === shown ? text : renameTasks(text, new Map([[id, shown]]));
    } catch (error) {
        // After an aborted stream, clients wait until their timeout. Without auth, only the replica is lost.
        const message = "the gateway cannot store the task";
        console.warn(`${message}: ${String(error)}`);
        return bindsSessions(ctx) ? JSON.stringify({ jsonrpc: "2.0", id: response?.id, error: { code: INTERNAL_ERROR, message } }) : text;
    }
}

function filterTasks(ctx: Ctx, text: string): string {
    const message = JSON.parse(text) as Json | null;
    if (!Array.isArray(message?.result?.tasks)) return text;
    message.result.tasks = message.result.tasks.filter((task: Json | null) => isListed(ctx, task?.taskId));
    return JSON.stringify(message);
}

export function watchTasks(ctx: Ctx, upstream: DGateUpstream, message: Message): void {
    if (upstream.statusCode !== 200) return;
    const sealed = ctx.get<Task[]>(SEALED_TASKS);
    if (message.method === "tasks/list") {
        if (bindsSessions(ctx)) rewriteMessages(upstream, MARKER, (text) => filterTasks(ctx, text));
    } else if (sealed) {
        const names = new Map(sealed.map(({ id, shown }) => [id, shown]));
        rewriteMessages(upstream, MARKER, (text) => renameTasks(text, names));
    } else if (mayCreateTask(message)) {
        const { endpoint } = upstream;
        if (endpoint?.hasReplicas || bindsSessions(ctx)) rewriteMessages(upstream, MARKER, (text) => adoptTask(ctx, text, endpoint?.id));
    }
}

/** A GET stream has responses if the client resumes it, and in the HTTP+SSE transport. */
export function watchStreamedTasks(ctx: Ctx, upstream: DGateUpstream): void {
    const { method, headers } = ctx.request();
    if (method !== "GET" || upstream.statusCode !== 200 || !bindsSessions(ctx)) return;
    if (!isEventStream(upstream) && !headers.has("Last-Event-ID")) return;
    const endpoint = upstream.endpoint?.id;
    rewriteMessages(upstream, MARKER, (text) => adoptTask(ctx, filterTasks(ctx, text), endpoint, adoptStreamedTask), true);
}
