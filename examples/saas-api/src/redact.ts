// Removes internal members from JSON responses, at any depth.
import { editJson, middleware } from "dgate";

function redact(value: unknown, members: readonly string[]): void {
    if (typeof value !== "object" || value === null) return;
    for (const member of members) delete (value as Record<string, unknown>)[member];
    for (const child of Object.values(value)) redact(child, members);
}

export default middleware(async (request, next, ctx) => editJson(await next(request), (body) => redact(body, ctx.options.members)));
