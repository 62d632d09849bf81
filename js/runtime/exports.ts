// Handler lookup: a module's named exports, or the members of its default export. A default export
// with fetch() is a program (program_handlers.ts).

import type { Context } from "./context";

export type AnyFunction = (...args: unknown[]) => unknown;
export type Handler = (ctx: Context, error?: unknown) => unknown;

// src/script/script.h: enum script_function, in its order.
export const FUNCTIONS = [
    "fetchUpstream",
    "requestModifier",
    "responseModifier",
    "errorHandler",
    "requestHandler",
] as const;

export const enum Kind {
    FetchUpstream,
    RequestModifier,
    ResponseModifier,
    ErrorHandler,
    RequestHandler,
    RequestFinished = 6, // it has no chain: see finished.ts
    Event = 7, // the same: watch_events.ts
    Scheduled = 15, // not in a chain: scheduled.ts
}

export const REQUEST_FINISHED = "requestFinished";

// DGate 2's name for fetchUpstream. If it returns nothing, the service's load balancer chooses.
export const FETCH_URL = "fetchUpstreamUrl";

const NAMES = [...FUNCTIONS, FETCH_URL, REQUEST_FINISHED];

export interface ModuleFunctions {
    functions: Map<string, AnyFunction>;
    fetch?: AnyFunction;
}

type Members = Record<string, unknown>;

function isObject(value: unknown): value is Members {
    return value !== null && (typeof value === "object" || typeof value === "function");
}

// Checks with "in" first, because a Proxy may return a value for any name.
function memberOf(object: Members, name: string): unknown {
    return name in object ? object[name] : undefined;
}

function isPlain(object: object): boolean {
    const prototype: unknown = Object.getPrototypeOf(object);
    return prototype === null || prototype === Object.prototype;
}

function bound(object: Members, f: AnyFunction): AnyFunction {
    return Function.prototype.bind.call(f, object) as AnyFunction;
}

// Returns the module's handlers, or an error message.
export function functionsOf(exports: unknown): ModuleFunctions | string {
    const found: ModuleFunctions = { functions: new Map() };
    if (!isObject(exports)) return found;
    const main = isObject(exports.default) ? exports.default : undefined;
    const fetch = main === undefined ? undefined : memberOf(main, "fetch");
    if (main !== undefined && typeof fetch === "function") found.fetch = bound(main, fetch as AnyFunction);
    for (const name of NAMES) {
        let f = exports[name];
        // A framework's application object has its own errorHandler, which is not for DGate.
        const isHandler = name !== "errorHandler" || found.fetch === undefined || (main !== undefined && isPlain(main));
        if ((f === undefined || f === null) && main !== undefined && isHandler) {
            const member = memberOf(main, name);
            f = typeof member === "function" ? bound(main, member as AnyFunction) : member;
        }
        if (f === undefined || f === null) continue;
        if (typeof f !== "function" && name === REQUEST_FINISHED) continue; // older modules may export anything by this name
        if (typeof f !== "function") return `${name} is exported but is not a function`;
        found.functions.set(name, f as AnyFunction);
    }
    return found;
}
