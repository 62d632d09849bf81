// Programs: modules with "export default { fetch(request, env, ctx) }", as in Workers, Deno, Bun
// and Hono.
//
// A fetch of the request's own origin goes to the rest of the route. So a program runs in the
// request phase if it is the namespace's or a guard, or if a service or a handler follows it.
// Otherwise it is the route's application, and runs in the handler phase, after folders and llm.

import { isThenable, settled } from "./budget";
import type { Call } from "./builtins/http";
import type { Called } from "./chain";
import { logLine } from "./console";
import { Context } from "./context";
import { continueRoute, Parent, saveRest } from "./continuation";
import { currentRequest, requireOwner, servedRequest, type RequestState } from "./current";
import { makeEnvironment } from "./environment";
import { describeAll } from "./error_report";
import { GatewayError, typeOf } from "./errors";
import { Kind, type AnyFunction, type Handler } from "./exports";
import { fetchHook, type ToService } from "./fetch_hook";
import { fetchRoute } from "./fetch_route";
import { hasOriginOf } from "./forward";
import { GUARD_HANDLER } from "./guard";
import { host, Level, Num } from "./host";
import { ServiceCall } from "./service_call";
import { requestOf } from "./received";
import { isLate, snapshotRequest } from "./request_end";
import type { Upstream } from "./upstream";
import { applyVerdict, Verdict, type Source } from "./verdict";
import { hasBody, peekContent } from "./web/body";
import { ReceivedBody } from "./web/received_body";
import { isRequest, type Request } from "./web/request";
import { hasReadHeaders, isResponse, type Response } from "./web/response";
import type { Assets } from "./workers/assets";

// A called module, before its program has handlers.
export interface Loaded extends Omit<Called, "program"> {
    readonly fetch: AnyFunction | undefined;
    readonly middleware: AnyFunction | undefined;
    readonly assets: Assets | undefined; // of a Worker
    readonly options: object | undefined;
}

// Where a program is in its route.
export interface Placement {
    readonly module: number;
    readonly lastModifier: number; // the requestModifiers up to this module run before it
    readonly precedesHandler: boolean; // a later module has a requestHandler or is a program
    readonly precedesGuard: boolean;
    readonly precedesModule: boolean; // one of the user's
    readonly needsCaller: boolean; // what follows may reject a caller that an anonymous fetch would hide
    readonly ownsFolder: boolean; // it is a Worker, and reaches the route's folder only through its assets
    readonly isAlwaysProxied: boolean; // each request that reaches it has a service
}

export function requireResponse(value: unknown): Response {
    if (!isResponse(value)) throw new GatewayError(`fetch() returned ${typeOf(value)} instead of a Response`);
    return value;
}

function andThen(value: unknown, after: (value: unknown) => unknown): unknown {
    return isThenable(value) ? Promise.resolve(value).then(after) : after(value);
}

// The third argument of fetch().
export class ExecutionContext {
    readonly props: object;
    readonly #handle: number;
    readonly #request = currentRequest();
    readonly #module: string;
    readonly #source: Request | ServiceCall; // its data is released with the request, unless copied
    #passThrough = false;

    constructor(handle: number, module: string, options: object | undefined, source: Request | ServiceCall) {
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
        if (isRequest(this.#source)) snapshotRequest(this.#source);
        else this.#source.snapshot();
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

    // In the request phase: passes the request on if fetch() throws before forwarding it.
    passThroughOnException(): void {
        this.#passThrough = true;
    }
}

function inHandlerPhase(module: string, fetch: AnyFunction, options: object | undefined, placement: Placement): Handler {
    return (context) => {
        const handle = Context.handleOf(context);
        if (placement.ownsFolder && host.number(handle, Num.IsHeld) !== 0) return undefined; // it precedes only its folder
        const state = currentRequest();
        const request = (state.received = requestOf(handle));
        state.receiver = placement;
        const ctx = new ExecutionContext(handle, module, options, request);
        const value = fetch(request, makeEnvironment(), ctx);
        return isThenable(value) ? value : requireResponse(value); // the chain checks what a promise resolves to
    };
}

// Returns true if the program returned the upstream's response unmodified.
function isUnmodified(upstream: Response, response: unknown): boolean {
    if (response !== upstream || hasReadHeaders(upstream) || upstream.bodyUsed) return false;
    return !hasBody(upstream) || ReceivedBody.untouched(peekContent(upstream)) !== undefined;
}

// Gives a program's own response to the programs that wait before it. Returns the outermost one's.
function passBack(from: ServiceCall, response: unknown): unknown {
    const outer = response === undefined ? undefined : from.passBack(response as Response);
    return outer === undefined ? response : andThen(outer.next, (value) => passBack(outer.serviceCall, requireResponse(value)));
}

// A guard that has not passed the request on may return a verdict in place of a Response.
function applyResult(context: Context, value: unknown, source: Source): Response | Promise<void> | undefined {
    if (isResponse(value)) return value;
    return isRequest(value) ? Context.forward(context, value) : void applyVerdict(context, value, source);
}

function inRequestPhase({ name: module, options, isGuard }: Loaded, fetch: AnyFunction, placement: Placement): [kind: Kind, handler: Handler][] {
    const source: Source = { verdict: Verdict.Guard };
    const begin = (context: Context, handle: number, serviceCall: ServiceCall): unknown => {
        const ctx = new ExecutionContext(handle, module, options, serviceCall);
        const onValue = (value: unknown): unknown => {
            if (isGuard && !serviceCall.isForwarded) return applyResult(context, value, source);
            return serviceCall.isProxied && serviceCall.isForwarded && value === undefined ? undefined : requireResponse(value);
        };
        const onError = (error: unknown) => {
            if (isGuard || !ExecutionContext.passesThrough(ctx) || serviceCall.isForwarded || currentRequest().abortReason !== undefined) throw error;
            logLine(Level.Error, module, `fetch() failed, passing the request through: ${describeAll(error)}`, error);
        };
        try {
            const value = serviceCall.begin(fetch, makeEnvironment(), ctx);
            return isThenable(value) ? Promise.resolve(value).then(onValue).catch(onError) : onValue(value);
        } catch (error) {
            return onError(error);
        }
    };

    const requestModifier: Handler = (context) => {
        const handle = Context.handleOf(context);
        const serviceCall = new ServiceCall(handle, requestOf(handle), placement);
        const result = begin(context, handle, serviceCall);
        return serviceCall.isFirst ? result : andThen(result, (response) => passBack(serviceCall, response));
    };

    const responseModifier: Handler = (context) => {
        const serviceCall = ServiceCall.of(Context.handleOf(context), placement);
        const received = serviceCall?.onResponse(context.upstream() as Upstream);
        if (received === undefined) return undefined;
        return andThen(received.next, (value) => {
            if (isUnmodified(received.response, value)) return undefined;
            const response = requireResponse(value);
            void received.response.headers; // they load lazily, and the program's are about to replace them
            if (serviceCall?.method !== "HEAD" || Context.bareUpstream(context) === undefined) return response;
            const hasOwnBody = hasBody(response);
            Context.replaceUpstream(context, response, true);
            if (hasOwnBody) context.upstream()?.writeBody(""); // HEAD has no body, and the upstream's length no longer applies
            return undefined;
        });
    };

    const errorHandler: Handler = (context, error) => {
        const reason = new TypeError((error as Error).message);
        const serviceCall = ServiceCall.of(Context.handleOf(context), placement);
        const failed = serviceCall?.onError(reason);
        if (serviceCall === undefined || failed === undefined) return undefined;
        const onValue = (value: unknown) => passBack(serviceCall, requireResponse(value));
        return Promise.resolve(failed.next).then(onValue, (thrown: unknown) => {
            if (thrown !== reason) throw thrown; // otherwise handle the error as if there were no program
        });
    };
    return [
        [Kind.RequestModifier, requestModifier],
        [Kind.ResponseModifier, responseModifier],
        [Kind.ErrorHandler, errorHandler],
    ];
}

// An application may call other routes of its host, so only a fetch of its own request stays in the route.
function fetchFromHandler({ handle, received, receiver, isTracked }: RequestState, call: Call): Promise<Response> | undefined {
    if (received === undefined || receiver === undefined || isLate()) return undefined;
    if (call.owner !== handle && (!isTracked || currentRequest().isTopLevel)) return undefined; // it may be for another request
    const isOwn = receiver.precedesHandler ? hasOriginOf(call.url, received.url) : call.method === received.method && call.url === received.url;
    if (isOwn && receiver.ownsFolder) throw new TypeError("the Worker fetches its own request, but its route has no upstream");
    if (!isOwn) return undefined;
    const position = saveRest(handle, receiver, Parent.Handles, host.number(handle, Num.StrippedLength));
    return continueRoute(handle, position, call, receiver);
}

const TO_ROUTE: ToService = {
    asIs(input, options) {
        if ((options !== undefined && options !== null) || servedRequest().passages === undefined) return undefined;
        const serviceCall = ServiceCall.current();
        return input === serviceCall.request ? serviceCall.fetchUnmodified() : undefined;
    },
    ask(call) {
        const state = servedRequest();
        return state.passages === undefined || state.received !== undefined ? fetchFromHandler(state, call) : ServiceCall.current().fetch(call);
    },
};

const isPolicy = (e: Loaded): boolean => e.name.startsWith("policies.");
const isLlmOrMcp = (e: Loaded): boolean => /^policies\.(llm|mcp)$/.test(e.name);
export const hasModifier = (e: Loaded): boolean => e.functions.has("requestModifier") || (e.isGuard && e.functions.has(GUARD_HANDLER));
export const hasHandler = (e: Loaded): boolean => e.functions.has("requestHandler");

// Without a service, a program follows every requestModifier of its stage, which may guard the program's own
// responses. Those of llm and mcp are responders. Returns the last such module, or 0.
export function lastModifierOf(all: readonly Loaded[], hasService: boolean, stage: number): number {
    return hasService ? 0 : (all.findLast((e) => e.stage === stage && hasModifier(e) && !isLlmOrMcp(e))?.module ?? 0);
}

// Returns the handlers that DGate calls for a program, which is one of all.
export function programHandlers(program: Loaded, all: readonly Loaded[], hasService: boolean, isOfNamespace: boolean): Map<Kind, Handler> {
    const { module, name, options, assets } = program;
    const later = all.filter((e) => e.module > module);
    const lastModifier = Math.max(module, lastModifierOf(all, hasService, program.stage));
    const precedesHandler = later.some((e) => e.fetch !== undefined || hasHandler(e));
    const precedesModifier = later.some((e) => e.module > lastModifier && hasModifier(e) && !isPolicy(e));
    const precedesGuard = later.some((e) => e.isGuard);
    const precedesModule = !later.every(isPolicy);
    // Before a service, released programs rely on anonymous fetches past other modules.
    const needsCaller = precedesGuard || later.some((e) => isLlmOrMcp(e) || e.middleware !== undefined) || (!hasService && (precedesHandler || precedesModifier));
    const followsHandler = all.some((e) => e.module <= module && hasHandler(e)); // which may reject requests
    const precedesAll = isOfNamespace || program.isGuard;
    const placement = { module, lastModifier, precedesHandler, precedesGuard, precedesModule, needsCaller, ownsFolder: assets !== undefined, isAlwaysProxied: hasService && !precedesAll };
    const fetch = assets?.place(program.fetch as AnyFunction, placement) ?? (program.fetch as AnyFunction);
    fetchHook.service = TO_ROUTE;
    if (hasService || precedesAll || (precedesHandler && !followsHandler)) return new Map(inRequestPhase(program, fetch, placement));
    return new Map([[placement.ownsFolder ? Kind.RequestModifier : Kind.RequestHandler, inHandlerPhase(name, fetch, options, placement)]]);
}
