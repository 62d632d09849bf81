// Verdicts: what the result of a function in the request phase means, if it is neither a Response nor a Request.
// A guard admits only with true. Another module also admits with nothing. In both, a falsy value rejects, since
// that is what a failed check such as token && token === key gives.

import { logLine } from "./console";
import { Context } from "./context";
import { GatewayError, typeOf } from "./errors";
import { Level } from "./host";

export const enum Verdict {
    Module,
    Guard,
    Script, // DGate 2's ctx, outside a guard: only objects count
}

// A function whose results are checked. Each logs a hint once.
export interface Source {
    readonly verdict: Verdict;
    hasLogged?: true;
}

function errorStatus(value: unknown): number | undefined {
    return (typeof value === "number" || typeof value === "string") && /^[45]\d\d$/.test(String(value)) ? Number(value) : undefined;
}

function deny(ctx: Context, status: number): void {
    ctx.reject(status, "request_rejected", "the request was rejected");
}

function hint(source: Source, text: string): void {
    if (source.hasLogged) return;
    source.hasLogged = true;
    logLine(Level.Warn, "", text);
}

// Rejects the request if a module has set an error status, and has not responded. Returns true if it did.
export function applyStatus(ctx: Context): boolean {
    const status = Context.unsentStatus(ctx);
    if (status < 400 || status > 599) return false;
    deny(ctx, status);
    return true;
}

function applyFalsy(ctx: Context, value: unknown, source: Source): void {
    if (source.verdict !== Verdict.Guard)
        hint(source, `requestModifier returned ${value === "" ? '""' : String(value)}, so the request gets 403: return true or nothing to continue`);
    else if (value === undefined) hint(source, "the guard returned nothing, so the request gets 403: return true to admit");
    deny(ctx, 403);
}

// Rejects the request, throws, or lets it continue.
export function applyVerdict(ctx: Context, value: unknown, source: Source): void {
    const isObject = typeof value === "object" && value !== null;
    if (value === true || (source.verdict === Verdict.Script && !isObject)) return;
    if (Context.hasResponded(ctx) || applyStatus(ctx)) return;
    if (!value) return applyFalsy(ctx, value, source);
    const result = value as { status?: unknown; statusCode?: unknown };
    const status = isObject ? (errorStatus(result.status) ?? errorStatus(result.statusCode)) : errorStatus(value);
    if (status !== undefined) return deny(ctx, status);
    if (value instanceof Error) throw value;
    if (source.verdict === Verdict.Guard) throw new GatewayError(`the guard returned ${typeOf(value)}: return true to admit, or false to reject`);
    if (value !== Context.ownResponse(ctx) && typeof (result.status ?? result.statusCode) === "number")
        hint(source, "requestModifier returned an object with a status, which does not reject the request: return a Response");
}
