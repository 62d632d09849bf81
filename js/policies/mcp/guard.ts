// Guarding a server: what passes to it, and back.

import { checkUnambiguous } from "./ambiguity";
import type { Call } from "./failures";
import { CALL, replaceServerError, watchCall } from "./failures";
import { filterResponse, mayList } from "./lists";
import type { Message } from "./messages";
import { MESSAGE, sendError } from "./messages";
import type { Ctx } from "./options";
import { count, countDenied, deny, toolsOf } from "./options";
import { hasLostSession, pinReplica, usesOldTransport } from "./replicas";
import { sealSession, sessionNotFound } from "./sessions";
import { openTasks, watchStreamedTasks, watchTasks } from "./tasks";

/** The client waits on the server's stream, so the server has to send the error. */
function denyOnStream(ctx: Ctx, name: unknown): void {
    countDenied(ctx, name);
    for (const header of ["Mcp-Method", "Mcp-Name"]) ctx.request().headers.delete(header);
    ctx.request().patchJson({ method: "tools/unknown", params: {} });
}

function admit(ctx: Ctx, message: Message | undefined, taskReplica?: string): void {
    const tools = toolsOf(ctx);
    const isOld = usesOldTransport(ctx);
    // MCP forbids passing a token on to a server that it was not issued for.
    if (ctx.caller() !== null) ctx.request().removeCredentials();
    if (mayList(ctx, message)) ctx.request().headers.set("Accept-Encoding", "identity");
    pinReplica(ctx, taskReplica);
    if (message?.method !== "tools/call") return;
    const { name } = message.params;
    if (typeof name !== "string" || !(tools.has(name) || tools.has("*"))) {
        if (isOld) return denyOnStream(ctx, name);
        throw deny(ctx, name);
    }
    checkUnambiguous(ctx, ["name"], name);
    count(ctx, name, "forwarded");
    if (!isOld && message.id !== undefined) ctx.set(CALL, { id: message.id, tool: name });
}

export function guard(ctx: Ctx, message: Message | undefined): Promise<void> | undefined {
    const opening = message && openTasks(ctx, message);
    return opening === undefined ? void admit(ctx, message) : opening.then((replica) => admit(ctx, message, replica));
}

export function guardResponse(ctx: Ctx, upstream: DGateUpstream): void | Promise<void> {
    const message = ctx.get<Message>(MESSAGE) ?? undefined;
    const call = ctx.get<Call>(CALL);
    if (hasLostSession(ctx, upstream)) return sendError(ctx, message?.id, sessionNotFound());
    if (call && upstream.statusCode >= 500) return replaceServerError(ctx, call, upstream);
    if (call) watchCall(ctx, call, upstream);
    else filterResponse(ctx, upstream, message);
    if (message !== undefined) watchTasks(ctx, upstream, message);
    else watchStreamedTasks(ctx, upstream);
    return sealSession(ctx, upstream);
}
