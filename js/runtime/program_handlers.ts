// Programs: "export default { fetch(request, env, ctx) }", as Workers, Deno, Bun and Hono have them.
//
// On a route without a service fetch() answers. With one it runs where requestModifiers do. When it fetches from the
// request's own origin, the request goes on to the service with what that fetch changes; the response is that of the fetch,
// and what fetch() returns then takes its place.

import { isThenable, settled } from "./budget";
import { logLine } from "./console";
import { Context } from "./context";
import { currentRequest, requireOwner } from "./current";
import { makeEnvironment } from "./environment";
import { describeAll, GatewayError, typeOf } from "./errors";
import { Kind, type AnyFunction, type Handler } from "./exports";
import { host, Level, Text } from "./host";
import { Passage } from "./passage";
import { requestOf } from "./received";
import { snapshotRequest } from "./request_end";
import { hasBody } from "./web/body";
import { ReceivedBody } from "./web/received_body";
import { hasReadHeaders, isResponse, type Response } from "./web/response";

function requireResponse(value: unknown): Response {
    if (!isResponse(value)) throw new GatewayError(`fetch() returned ${typeOf(value)} and no Response`);
    return value;
}

function followed(value: unknown, after: (value: unknown) => unknown): unknown {
    return isThenable(value) ? Promise.resolve(value).then(after) : after(value);
}

// The third argument of fetch().
class ExecutionContext {
    readonly props = {};
    readonly #handle: number;
    readonly #request = currentRequest();
    readonly #module: string;
    readonly #beforeEnd: () => void; // reads what is gone when the request is
    #passes = false;

    constructor(handle: number, module: string, beforeEnd: () => void) {
        this.#handle = handle;
        this.#module = module;
        this.#beforeEnd = beforeEnd;
    }

    static passes(ctx: ExecutionContext): boolean {
        return ctx.#passes;
    }

    // The promise, and what it waits for, goes on after the answer.
    waitUntil(promise: unknown): void {
        const handle = this.#handle;
        const release = (): void => {
            this.#request.waitUntils--;
            host.keep(handle, -1);
        };
        if (this.#request.isTracked) requireOwner(handle, "the ctx");
        this.#beforeEnd();
        this.#request.waitUntils++;
        host.keep(handle, 1);
        settled(Promise.resolve(promise), release, (error) => {
            logLine(Level.Error, this.#module, `ctx.waitUntil(): ${describeAll(error)}`, error);
            release();
        });
    }

    // On a route with a service: the request goes there if fetch() fails before it has asked for that.
    passThroughOnException(): void {
        this.#passes = true;
    }
}

function answer(module: string, fetch: AnyFunction): Handler {
    return (context) => {
        const handle = Context.handleOf(context);
        const request = (currentRequest().received = requestOf(handle));
        const ctx = new ExecutionContext(handle, module, () => snapshotRequest(request));
        return followed(fetch(request, makeEnvironment(), ctx), requireResponse);
    };
}

// Whether a program gives the upstream's response back as it got it.
function isAsItCame(given: Response, response: unknown): boolean {
    if (response !== given || hasReadHeaders(given) || given.bodyUsed) return false;
    return given.body === null || ReceivedBody.untouched(given.body) !== undefined;
}

function isHead(context: Context): boolean {
    return host.text(Context.handleOf(context), Text.Method) === "HEAD";
}

function withService(module: string, fetch: AnyFunction): [kind: Kind, handler: Handler][] {
    const passages = new WeakMap<Context, Passage>();

    const modify: Handler = (context) => {
        const handle = Context.handleOf(context);
        const request = requestOf(handle);
        const passage = new Passage(handle, request);
        passages.set(context, passage);
        const ctx = new ExecutionContext(handle, module, () => passage.keep());
        const onValue = (value: unknown) => (passage.isAsked && value === undefined ? undefined : requireResponse(value));
        const onError = (error: unknown) => {
            if (!ExecutionContext.passes(ctx) || passage.isAsked || currentRequest().abortReason !== undefined) throw error;
            logLine(Level.Error, module, `fetch() failed, and the request passes: ${describeAll(error)}`, error);
        };
        try {
            const value = passage.begin(fetch(request, makeEnvironment(), ctx));
            return isThenable(value) ? Promise.resolve(value).then(onValue).catch(onError) : onValue(value);
        } catch (error) {
            return onError(error);
        }
    };

    const revise: Handler = (context) => {
        const answered = passages.get(context)?.answered();
        if (answered === undefined) return undefined;
        return followed(answered.next, (value) => {
            if (isAsItCame(answered.response, value)) return undefined;
            const response = requireResponse(value);
            if (!isHead(context)) return response;
            const isMade = hasBody(response);
            Context.replaceUpstream(context, response, true);
            if (isMade) context.upstream()?.writeBody(""); // of nothing: that of GET has another length
            return undefined;
        });
    };

    const rescue: Handler = (context, error) => {
        const reason = new TypeError((error as Error).message);
        const failed = passages.get(context)?.failed(reason);
        if (failed === undefined) return undefined;
        return Promise.resolve(failed.next).then(requireResponse, (thrown: unknown) => {
            if (thrown !== reason) throw thrown; // else it is as if there were no program
        });
    };
    return [
        [Kind.RequestModifier, modify],
        [Kind.ResponseModifier, revise],
        [Kind.ErrorHandler, rescue],
    ];
}

// The functions that DGate calls for a program.
export function programHandlers(module: string, fetch: AnyFunction, hasService: boolean): Map<Kind, Handler> {
    return new Map(hasService ? withService(module, fetch) : [[Kind.RequestHandler, answer(module, fetch)]]);
}
