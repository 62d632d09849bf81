// The handlers that a policy selects: authenticate (src/proxy/policies/auth/module_auth.c) and upstreamModifier
// (src/proxy/policies/upstream_modifier/). Each is a program of its own. Only routes that have one load this file.

import { drain, isThenable, settled } from "./budget";
import { Context } from "./context";
import { currentRequest, type RequestState } from "./current";
import { describeUncaught } from "./error_report";
import { describe, GatewayError, typeOf } from "./errors";
import type { AnyFunction } from "./exports";
import { Fields } from "./fields";
import { host, Outcome, Side } from "./host";
import { identityText } from "./identity";
import type { RouteModules } from "./route_modules";

export interface PolicyHandler {
    readonly name: string;
    readonly call: AnyFunction;
    readonly options: object;
}

// As a result, it asks for the body. As the text of a call, it says that the body is there.
const BODY = "body";

// The part of a ctx that both handlers have.
class PolicyContext {
    readonly #ctx: Context;

    constructor(
        ctx: Context,
        readonly options: object,
    ) {
        this.#ctx = ctx;
    }

    static inner(ctx: PolicyContext): Context {
        return ctx.#ctx;
    }

    get id(): string {
        return this.#ctx.id;
    }

    pathParam(name: string): string {
        return this.#ctx.pathParam(name);
    }

    pathParams(): Record<string, string> {
        return this.#ctx.pathParams();
    }

    route(): unknown {
        return this.#ctx.route();
    }

    namespace(): unknown {
        return this.#ctx.namespace();
    }

    reject(status: unknown, code: unknown, message: unknown, headers?: unknown): object {
        return this.#ctx.reject(status, code, message, headers);
    }
}

// Returns the argument of reuseUntil() as the host reads it.
function reuseTime(time: unknown): number {
    if (typeof time !== "number" || Number.isNaN(time)) throw new TypeError("reuseUntil() takes a time in milliseconds since 1970, such as Date.now() + 30000");
    return Math.floor(Math.min(Math.max(time, 0), Number.MAX_SAFE_INTEGER));
}

class AuthenticateContext extends PolicyContext {
    #until = 0;

    reuseUntil(time: unknown): void {
        this.#until = reuseTime(time);
    }

    static result(ctx: AuthenticateContext, identity: unknown): string {
        return `${ctx.#until}\n${identityText(identity)}`;
    }

    request(): unknown {
        return PolicyContext.inner(this).request();
    }

    query(): unknown {
        return PolicyContext.inner(this).query();
    }
}

class UpstreamModifierContext extends PolicyContext {
    caller(): unknown {
        return PolicyContext.inner(this).caller();
    }
}

// The calls of the host for one run of a handler.
class Calls {
    #number: number | undefined; // of the call in progress
    #early: [outcome: Outcome, text: string | undefined, logText: string | undefined] | undefined; // the result, if it came between two calls
    isFinished = false;

    constructor(
        readonly handle: number,
        number: number,
    ) {
        this.#number = number;
    }

    end(outcome: Outcome, text?: string, logText?: string): void {
        const number = this.#number;
        this.#number = undefined;
        if (number === undefined) this.#early = [outcome, text, logText];
        else host.done(this.handle, number, outcome, text, logText);
    }

    resume(number: number): void {
        const early = this.#early;
        this.#number = number;
        this.#early = undefined;
        if (early !== undefined) this.end(...early);
    }

    // Ends the call with the text for what f returns or resolves to.
    complete(f: () => unknown, textOf: (value: unknown) => string | undefined): Outcome | string {
        const fail = (error: unknown): void => {
            this.isFinished = true;
            this.end(Outcome.Threw, describe(error), describeUncaught(error));
        };
        const succeed = (value: unknown): void => {
            this.isFinished = true;
            try {
                this.end(Outcome.Done, textOf(value));
            } catch (error) {
                fail(error);
            }
        };
        try {
            const value = f();
            if (isThenable(value)) settled((currentRequest().call = Promise.resolve(value)), succeed, fail);
            else succeed(value);
        } catch (error) {
            fail(error);
        }
        drain();
        return Outcome.Parked; // without effect if the call has ended
    }
}

// Records the names that the handler sets or deletes. The list alone does not show that it deleted an absent one.
class AttemptFields extends Fields {
    readonly #names = new Set<string>();

    override set(name: string, value: unknown): void {
        super.set(name, value);
        this.#names.add(String(name));
    }

    override del(name: string): void {
        super.del(name);
        this.#names.add(String(name));
    }

    static names(fields: AttemptFields): string {
        return [...fields.#names].filter((name) => !name.includes(",")).join();
    }
}

type OnStatus = (status: number) => unknown;

// The runs that the host may call again.
const attempts = new WeakMap<RequestState, UpstreamRequest>();

class UpstreamRequest {
    readonly method: string;
    readonly scheme: string;
    readonly host: string;
    readonly target: string;
    readonly service: string | null;
    readonly attempt: number;
    readonly clientAuthorization: string;
    readonly headers: AttemptFields;
    readonly #calls: Calls;
    readonly #request = currentRequest();
    #body: Promise<void> | undefined; // undefined: neither buffered nor asked for
    #onBody: (() => void) | undefined;
    #callbacks: [status: number, callback: OnStatus][] | undefined;
    #until = 0;
    #isPerClient = false;
    #hasReadBody = false;

    constructor(calls: Calls, text: string) {
        const lines = text.split("\n") as [string, string, string, string, string, string, string, string];
        [this.method, this.scheme, this.host, this.target] = lines;
        this.service = lines[4] === "" ? null : lines[4];
        this.attempt = Number(lines[5]);
        this.clientAuthorization = lines[7];
        this.headers = new AttemptFields(calls.handle, Side.Request);
        this.#calls = calls;
        if (lines[6] === "1") this.#body = Promise.resolve();
        Object.freeze(this); // an assignment would have no effect on the request
    }

    get path(): string {
        return this.target.split("?", 1)[0] as string;
    }

    get query(): string {
        return this.target.slice(this.path.length + 1);
    }

    get url(): string {
        return `${this.scheme}://${this.host}${this.target}`;
    }

    arrayBuffer(): Promise<ArrayBuffer> {
        const calls = this.#calls;
        if (calls.isFinished) return Promise.reject(new GatewayError("upstreamModifier has ended"));
        this.#hasReadBody = true;
        if (this.#body === undefined) {
            this.#body = new Promise((resolve) => (this.#onBody = resolve));
            attempts.set(this.#request, this);
            calls.end(Outcome.Done, BODY);
        }
        return this.#body.then(() => host.bodyBytes(calls.handle, Side.Request) as ArrayBuffer);
    }

    onStatus(statuses: unknown, callback: unknown): void {
        const list: unknown[] = Array.isArray(statuses) ? statuses : [statuses];
        if (!list.every((s) => Number.isInteger(s) && (s as number) >= 200 && (s as number) <= 599) || typeof callback !== "function")
            throw new TypeError("onStatus() takes a status from 200 to 599 or a list of them, and a function");
        if (this.#calls.isFinished) throw new GatewayError("upstreamModifier has ended");
        attempts.set(this.#request, this);
        for (const status of list) (this.#callbacks ??= []).push([status as number, callback as OnStatus]);
    }

    removeTrailers(): void {
        if (this.#calls.isFinished) throw new GatewayError("upstreamModifier has ended");
        host.removeTrailers(this.#calls.handle);
    }

    reuseUntil(time: unknown, options: unknown = {}): void {
        const isValid = typeof options === "object" && options !== null && Object.entries(options).every(([name, value]) => name === "perClient" && typeof value === "boolean");
        if (!isValid) throw new TypeError("the only option of reuseUntil() is perClient, which is true or false");
        this.#until = reuseTime(time);
        this.#isPerClient = (options as { perClient?: boolean }).perClient === true;
    }

    // Returns the text for reused_headers_parse_result() (src/proxy/policies/upstream_modifier/reused_headers.h).
    static result(r: UpstreamRequest): string {
        if (r.#hasReadBody && r.#until > 0) throw new GatewayError("upstreamModifier has read the body, so its result cannot be reused");
        const statuses = r.#callbacks === undefined ? "" : `,${r.#callbacks.map(([status]) => status).join()},`;
        return `${statuses}\n${r.#until}\n${r.#isPerClient ? "1" : ""}\n${AttemptFields.names(r.headers)}`;
    }

    // text is BODY, or a status such as ",401,".
    static resume(r: UpstreamRequest, call: number, text: string): Outcome | string {
        r.#calls.resume(call);
        if (text === BODY) {
            r.#onBody?.();
            drain();
            return Outcome.Parked;
        }
        const status = Number(text.slice(1, -1));
        const due = (r.#callbacks ?? []).filter(([wanted]) => wanted === status);
        return r.#calls.complete(
            () => Promise.all(due.map(([, callback]) => callback(status))),
            () => undefined,
        );
    }
}

export function runPolicyHandler(program: RouteModules, handle: number, call: number, text: string): Outcome | string {
    const { name, call: handler, options } = program.handler as PolicyHandler;
    if (text === BODY || text.startsWith(",")) return UpstreamRequest.resume(attempts.get(currentRequest()) as UpstreamRequest, call, text);
    const ctx = new Context(handle);
    const calls = new Calls(handle, call);
    if (name === "authenticate") {
        const own = new AuthenticateContext(ctx, options);
        return calls.complete(
            () => handler(own),
            (value) => (Context.hasRejected(ctx) ? undefined : AuthenticateContext.result(own, value)),
        );
    }
    const request = new UpstreamRequest(calls, text);
    return calls.complete(
        () => handler(new UpstreamModifierContext(ctx, options), request),
        (value) => {
            // A Response or false is probably meant to stop the request.
            if (value !== undefined && value !== null && !Context.hasRejected(ctx))
                throw new GatewayError(`upstreamModifier returned ${typeOf(value)}: return nothing, or ctx.reject()`);
            return UpstreamRequest.result(request);
        },
    );
}
