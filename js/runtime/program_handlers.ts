// Programs: modules with "export default { fetch(request, env, ctx) }", as in Workers, Deno, Bun
// and Hono.
//
// On a route without a service, fetch() produces the response. With a service it runs in the
// requestModifier phase. If it fetches from the request's own origin, the request is proxied to the
// service with that fetch's changes. That fetch resolves to the service's response, which the
// program's return value then replaces.

import { isThenable, settled } from "./budget";
import { logLine } from "./console";
import { Context } from "./context";
import { currentRequest, requireOwner } from "./current";
import { makeEnvironment } from "./environment";
import { describeAll, GatewayError, typeOf } from "./errors";
import { Kind, type AnyFunction, type Handler } from "./exports";
import { fetchRoute } from "./fetch_route";
import { host, Level, Text } from "./host";
import { ServiceCall } from "./service_call";
import { requestOf } from "./received";
import { snapshotRequest } from "./request_end";
import type { Upstream } from "./upstream";
import { hasBody } from "./web/body";
import { ReceivedBody } from "./web/received_body";
import { isRequest, type Request } from "./web/request";
import { hasReadHeaders, isResponse, type Response } from "./web/response";

export function requireResponse(value: unknown): Response {
    if (!isResponse(value)) throw new GatewayError(`fetch() returned ${typeOf(value)} instead of a Response`);
    return value;
}

function andThen(value: unknown, after: (value: unknown) => unknown): unknown {
    return isThenable(value) ? Promise.resolve(value).then(after) : after(value);
}

// The third argument of fetch().
class ExecutionContext {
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

    // On a route with a service: proxies the request if fetch() throws before forwarding it.
    passThroughOnException(): void {
        this.#passThrough = true;
    }
}

function withoutService(module: string, fetch: AnyFunction, options: object | undefined): Handler {
    return (context) => {
        const handle = Context.handleOf(context);
        const request = (currentRequest().received = requestOf(handle));
        const ctx = new ExecutionContext(handle, module, options, request);
        const value = fetch(request, makeEnvironment(), ctx);
        return isThenable(value) ? value : requireResponse(value); // the chain checks what a promise resolves to
    };
}

// Returns true if the program returned the upstream's response unmodified.
function isUnmodified(upstream: Response, response: unknown): boolean {
    if (response !== upstream || hasReadHeaders(upstream) || upstream.bodyUsed) return false;
    return upstream.body === null || ReceivedBody.untouched(upstream.body) !== undefined;
}

function isHead(context: Context): boolean {
    return host.text(Context.handleOf(context), Text.Method) === "HEAD";
}

function withService(module: string, fetch: AnyFunction, options: object | undefined): [kind: Kind, handler: Handler][] {
    const serviceCalls = new WeakMap<Context, ServiceCall>();

    const requestModifier: Handler = (context) => {
        const handle = Context.handleOf(context);
        const request = requestOf(handle);
        const serviceCall = new ServiceCall(handle, request);
        serviceCalls.set(context, serviceCall);
        const ctx = new ExecutionContext(handle, module, options, serviceCall);
        const onValue = (value: unknown) => (serviceCall.isForwarded && value === undefined ? undefined : requireResponse(value));
        const onError = (error: unknown) => {
            if (!ExecutionContext.passesThrough(ctx) || serviceCall.isForwarded || currentRequest().abortReason !== undefined) throw error;
            logLine(Level.Error, module, `fetch() failed, passing the request through: ${describeAll(error)}`, error);
        };
        try {
            const value = serviceCall.begin(fetch(request, makeEnvironment(), ctx));
            return isThenable(value) ? Promise.resolve(value).then(onValue).catch(onError) : onValue(value);
        } catch (error) {
            return onError(error);
        }
    };

    const responseModifier: Handler = (context) => {
        const received = serviceCalls.get(context)?.onResponse(context.upstream() as Upstream);
        if (received === undefined) return undefined;
        return andThen(received.next, (value) => {
            if (isUnmodified(received.response, value)) return undefined;
            const response = requireResponse(value);
            if (!isHead(context) || Context.bareUpstream(context) === undefined) return response;
            const hasOwnBody = hasBody(response);
            Context.replaceUpstream(context, response, true);
            if (hasOwnBody) context.upstream()?.writeBody(""); // HEAD has no body, and the upstream's length no longer applies
            return undefined;
        });
    };

    const errorHandler: Handler = (context, error) => {
        const reason = new TypeError((error as Error).message);
        const failed = serviceCalls.get(context)?.onError(reason);
        if (failed === undefined) return undefined;
        return Promise.resolve(failed.next).then(requireResponse, (thrown: unknown) => {
            if (thrown !== reason) throw thrown; // otherwise handle the error as if there were no program
        });
    };
    return [
        [Kind.RequestModifier, requestModifier],
        [Kind.ResponseModifier, responseModifier],
        [Kind.ErrorHandler, errorHandler],
    ];
}

// Returns the handlers that DGate calls for a program.
export function programHandlers(module: string, fetch: AnyFunction, hasService: boolean, options: object | undefined): Map<Kind, Handler> {
    return new Map(hasService ? withService(module, fetch, options) : [[Kind.RequestHandler, withoutService(module, fetch, options)]]);
}
