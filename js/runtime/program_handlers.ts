// Programs: modules with "export default { fetch(request, env, ctx) }", as in Workers, Deno, Bun
// and Hono.
//
// A program before a target is middleware (middleware/program.ts). Any other is the route's
// application, and runs in the handler phase, after folders and llm.

import { isThenable, settled } from "./budget";
import { send, type Call } from "./builtins/http";
import type { Called } from "./chain";
import { logLine } from "./console";
import { Context } from "./context";
import { currentRequest, requireOwner, servedRequest } from "./current";
import { makeEnvironment } from "./environment";
import { describeAll } from "./error_report";
import { GatewayError, typeOf } from "./errors";
import type { AnyFunction, Handler } from "./exports";
import { fetchHook } from "./fetch_hook";
import { fetchRoute, fetchService } from "./fetch_route";
import { GUARD_HANDLER } from "./guard";
import { host, Level, Num, Redirect } from "./host";
import { requestOf } from "./received";
import { isLate, snapshotRequest } from "./request_end";
import type { Request } from "./web/request";
import { isResponse, type Response } from "./web/response";
import type { Assets } from "./workers/assets";

// A called module, before its program has a place.
export interface Loaded extends Omit<Called, "application"> {
    readonly stage: number; // in the request phase, no function precedes one of a lower stage
    readonly precedesAll: boolean; // it is a guard, or the namespace's
    readonly isBesideUpstream: boolean; // in its site; the route may have another target
    readonly fetch: AnyFunction | undefined;
    readonly middleware: AnyFunction | undefined;
    readonly assets: Assets | undefined; // of a Worker
    readonly options: object | undefined;
}

// Names a saved state of the request, as the number of a further call does (src/script/script.h).
export const enum Position {
    Kept = 1 << 28, // saved once, for any number of calls
    Assets = Kept + 1, // the same, for the files of a Worker
    Anonymous = 1 << 30, // added to another position
}

export function requireResponse(value: unknown): Response {
    if (!isResponse(value)) throw new GatewayError(`fetch() returned ${typeOf(value)} instead of a Response`);
    return value;
}

// The third argument of fetch().
export class ExecutionContext {
    readonly props: object;
    readonly #handle: number;
    readonly #request = currentRequest();
    readonly #module: string;
    readonly #source: Request; // its data is released with the request, unless copied
    #passThrough = false;

    constructor(handle: number, module: string, options: object | undefined, source: Request) {
        this.props = options ?? {};
        this.#handle = handle;
        this.#module = module;
        this.#source = source;
    }

    static passesThrough(ctx: ExecutionContext): boolean {
        return ctx.#passThrough;
    }

    // Lets the promise, and the work it awaits, continue after the response.
    waitUntil(promise: unknown): void {
        const handle = this.#handle;
        const release = (): void => {
            this.#request.waitUntils--;
            host.keep(handle, -1);
        };
        if (this.#request.isTracked) requireOwner(handle, "the ctx");
        snapshotRequest(this.#source);
        this.#request.middleware?.snapshot();
        this.#request.waitUntils++;
        host.keep(handle, 1);
        settled(Promise.resolve(promise), release, (error) => {
            logLine(Level.Error, this.#module, `ctx.waitUntil(): ${describeAll(error)}`, error);
            release();
        });
    }

    caller(): unknown {
        if (this.#request.isTracked) requireOwner(this.#handle, "the ctx");
        return JSON.parse(host.caller(this.#handle) || "null");
    }

    fetchRoute(input: unknown, init?: unknown): Promise<Response> {
        return fetchRoute(this.#handle, input, init);
    }

    fetchService(name: unknown, input: unknown, init?: unknown): Promise<Response> {
        return fetchService(this.#handle, name, input, init);
    }

    // In the request phase: passes the request on if fetch() throws before forwarding it.
    passThroughOnException(): void {
        this.#passThrough = true;
    }
}

// Sends a fetch to the rest of the route, which the host has saved at that position.
export function sendDetached(handle: number, position: number, call: Call): Promise<Response> {
    return send({ ...call, redirect: call.redirect === Redirect.Error ? Redirect.Error : Redirect.Manual, routeOf: handle, position });
}

// An application may call other routes of its host, so only a fetch of its own request stays in the route.
export function fetchFromApplication(call: Call): Promise<Response> | undefined {
    const { handle, received, isTracked } = servedRequest();
    if (received === undefined || isLate()) return undefined;
    if (call.owner !== handle && (!isTracked || currentRequest().isTopLevel)) return undefined; // it may be for another request
    if (call.method !== received.method || call.url !== received.url) return undefined;
    host.saveContinuation(handle, Position.Kept, host.number(handle, Num.StrippedLength), 0, true);
    return sendDetached(handle, Position.Kept | Position.Anonymous, call);
}

export const isPolicy = (e: Loaded): boolean => e.name.startsWith("policies.");
export const isLlmOrMcp = (e: Loaded): boolean => /^policies\.(llm|mcp)$/.test(e.name);
export const hasModifier = (e: Loaded): boolean => e.functions.has("requestModifier") || e.functions.has(GUARD_HANDLER);
export const hasHandler = (e: Loaded): boolean => e.functions.has("requestHandler");

// Returns true if a target follows a program, which is one of all.
export function precedesTarget(program: Loaded, all: readonly Loaded[], hasService: boolean): boolean {
    return hasService || program.precedesAll || program.isBesideUpstream || all.some((e) => e.module > program.module && (e.fetch !== undefined || hasHandler(e)));
}

// Returns the requestHandler of a module whose program is the route's application. A Worker with assets precedes its folder.
export function applicationOf(program: Loaded, all: readonly Loaded[], hasService: boolean): Handler | undefined {
    const { name, fetch, options, assets } = program;
    if (fetch === undefined || assets !== undefined || precedesTarget(program, all, hasService)) return undefined;
    fetchHook.route ??= { asIs: () => undefined, ask: fetchFromApplication };
    return (context) => {
        const handle = Context.handleOf(context);
        const request = (currentRequest().received = requestOf(handle));
        const value = fetch(request, makeEnvironment(), new ExecutionContext(handle, name, options, request));
        return isThenable(value) ? value : requireResponse(value); // the chain checks what a promise resolves to
    };
}
