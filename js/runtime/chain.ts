// The chain of a route: which functions run for one call, in which order, and how it ends.

import { endingWithoutBody } from "./bodiless";
import { drain, isThenable, settled, settledUnbound } from "./budget";
import { Context } from "./context";
import { beginCall, currentContext, currentRequest, SLOT_MASK, switchContext, visitNumber, type AsyncContext } from "./current";
import { FETCH_URL, FUNCTIONS, Kind, type AnyFunction, type Handler } from "./exports";
import { logLine } from "./console";
import { describeUncaught } from "./error_report";
import { describe, GatewayError, typeOf } from "./errors";
import { upstreamUrl } from "./fetch_url";
import { EARLY_HANDLER, GUARD_HANDLER } from "./guard";
import { host, Level, Num, Outcome } from "./host";
import { runPolicyHandler } from "./policy_handlers";
import type { RouteModules } from "./route_modules";
import { requireResponse } from "./program_handlers";
import { RejectionError } from "./reject";
import { foreignAbortHint } from "./request_end";
import { runDnsProvider, runScheduled } from "./scheduled";
import { ScriptContext } from "./script_context";
import { Upstream } from "./upstream";
import { applyStatus, applyVerdict, Verdict, type Source } from "./verdict";
import { runEvent } from "./watch_events";
import { isRequest } from "./web/request";
import { isFalseResponse, isResponse } from "./web/response";
import { webSockets } from "./websocket_hook";

const REVERSED: readonly boolean[] = [false, false, true, true, false];

// What a module that is no library exports.
export interface Called {
    readonly module: number; // its place among the route's
    readonly name: string;
    readonly isGuard: boolean;
    readonly isScript: boolean; // it gets DGate 2's ctx
    readonly readsBody: boolean; // it may read the upstream's body
    readonly functions: ReadonlyMap<string, AnyFunction>;
    readonly application: Handler | undefined; // calls its default export's fetch(), unless that is middleware
}

// A function and the module that it is of.
export interface Link extends Source {
    readonly module: number;
    readonly call: Handler;
    readonly mustRespond: boolean; // a promise that it returns must resolve to a Response
    around?: readonly Link[]; // the responseModifiers that get its response; undefined: none
}

// Given instead of a URL.
const SERVICE_CHOOSES = Symbol("the service chooses");

const orService = (url: unknown): unknown => (url === null || url === undefined || url === "" ? SERVICE_CHOOSES : url);

// f, and then what it returns through after().
function followed(value: unknown, after: (value: unknown) => unknown): unknown {
    return isThenable(value) ? Promise.resolve(value).then(after) : after(value);
}

function optionalUrl(f: Handler): Handler {
    return (ctx, error) => followed(f(ctx, error), orService);
}

// Stands for a guard's undefined, which the chain would take for "continue".
const NO_RESULT = Symbol("no result");

const orNoResult = (value: unknown): unknown => (value === undefined ? NO_RESULT : value);

function needingResult(f: Handler): Handler {
    return (ctx, error) => followed(f(ctx, error), orNoResult);
}

// A function of a script as one of the chain. Scripts read bodies without waiting: a stream is collected before.
function scriptHandler(called: Called, f: AnyFunction, kind: Kind): Handler {
    const isRevising = kind === Kind.ResponseModifier;
    const call: Handler = (ctx, error) => {
        const script = Context.scriptOf(ctx);
        ScriptContext.enter(script, called.name, isRevising, kind === Kind.RequestHandler);
        const view = ScriptContext.viewOf(script);
        const second = isRevising ? script.response : error;
        return followed(f(view, second), (value) => {
            ScriptContext.leave(script);
            return value;
        });
    };
    if (!isRevising || !called.readsBody) return call;
    return (ctx, error) => Context.collectUpstream(ctx)?.then(() => call(ctx, error)) ?? call(ctx, error);
}

// A read that f has begun and not awaited holds the upstream's body or the stream of an earlier module, so the chain waits for it.
function finishingReads(f: Handler): Handler {
    return (ctx, error) => {
        const upstream = ctx.upstream() as Upstream;
        return followed(f(ctx, error), (value) => {
            const read = Upstream.buffering(upstream) ?? (isResponse(value) ? undefined : Upstream.collecting(upstream));
            return read?.then(() => value) ?? value;
        });
    };
}

function handlerOf(called: Called, name: string, kind: Kind): Handler | undefined {
    const f = called.functions.get(name);
    if (f === undefined) return undefined;
    // Called as a function, so that its "this" is undefined.
    const plain: Handler = (ctx, error) => f(ctx, error);
    const handler = called.isScript ? scriptHandler(called, f, kind) : plain;
    if (called.isGuard && kind === Kind.RequestModifier) return needingResult(handler);
    return kind === Kind.ResponseModifier ? finishingReads(endingWithoutBody(handler)) : handler;
}

// A function that responds on the way down has only the earlier modules around it. The target has all others.
function linkAround(chains: Link[][]): Link[][] {
    const modifiers = chains[Kind.ResponseModifier] as Link[];
    for (const kind of [Kind.RequestModifier, Kind.FetchUpstream, Kind.RequestHandler, Kind.ErrorHandler]) {
        const isTarget = kind === Kind.RequestHandler || kind === Kind.FetchUpstream;
        for (const link of chains[kind] as Link[]) {
            const around = modifiers.filter(({ module }) => (isTarget ? module !== link.module : module < link.module));
            if (around.length > 0) link.around = around;
        }
    }
    return chains;
}

// The called modules' functions of each kind, in the order of the calls.
export function makeChains(called: readonly Called[]): Link[][] {
    const chains = FUNCTIONS.map((name, kind) => {
        const found: Link[] = [];
        for (const e of called) {
            const verdict = e.isGuard ? Verdict.Guard : e.isScript ? Verdict.Script : Verdict.Module;
            const add = (call: Handler | undefined, mustRespond = false): void => {
                if (call !== undefined) found.push({ module: e.module, call, verdict, mustRespond });
            };
            add(handlerOf(e, name, kind));
            if (e.isGuard && kind === Kind.RequestModifier) add(handlerOf(e, GUARD_HANDLER, kind));
            const early = kind === Kind.RequestModifier ? handlerOf(e, EARLY_HANDLER, Kind.RequestHandler) : undefined;
            if (early !== undefined) add((ctx) => followed(early(ctx), (value) => (isResponse(value) ? value : undefined)));
            const url = kind === Kind.FetchUpstream ? handlerOf(e, FETCH_URL, kind) : undefined;
            if (url !== undefined) add(optionalUrl(url));
            if (kind === Kind.RequestHandler) add(e.application, true);
        }
        if (REVERSED[kind] === true) found.reverse();
        // That there is one only is seen to when the route is put (src/change/validate/modules/change_chain.c).
        return kind === Kind.FetchUpstream ? found.slice(0, 1) : found;
    });
    return linkAround(chains);
}

// The ctx of each request, by the slot in its handle.
const contexts: (Context | undefined)[] = [];

function contextOf(handle: number, slot: number): Context {
    const known = contexts[slot];
    if (known !== undefined && Context.handleOf(known) === handle) return known;
    return (contexts[slot] = new Context(handle));
}

export function sweepContexts(isAlive: (handle: number) => boolean): void {
    for (let i = 0; i < contexts.length; i++) {
        const ctx = contexts[i];
        if (ctx !== undefined && !isAlive(Context.handleOf(ctx))) contexts[i] = undefined;
    }
    while (contexts.length > 0 && contexts[contexts.length - 1] === undefined) contexts.pop();
}

// Leaves one function of a chain for the next, which gets what that one has produced.
function handOver(kind: Kind, ctx: Context, next: Link): void {
    host.enter(Context.handleOf(ctx), next.module);
    Context.handOverRequest(ctx);
    if (kind === Kind.ResponseModifier) Context.handOverResponse(ctx);
}

// Without class fields, for the same reason as RequestState.
class Call {
    declare visit: number; // whose run() waits for it while promises settle
    declare result: Outcome | string | undefined; // then
    declare private readonly handle: number;
    declare private readonly call: number;
    declare private readonly kind: Kind;
    declare private readonly chain: readonly Link[];
    declare private readonly ctx: Context;
    declare private readonly error: unknown;
    declare private next: number;

    constructor(handle: number, call: number, kind: Kind, chain: readonly Link[], ctx: Context, error: unknown, next: number) {
        this.visit = 0;
        this.result = undefined;
        this.handle = handle;
        this.call = call;
        this.kind = kind;
        this.chain = chain;
        this.ctx = ctx;
        this.error = error;
        this.next = next;
    }

    wait(promise: PromiseLike<unknown>): void {
        const saved = currentContext();
        saved.request.call = settledUnbound(
            promise,
            (value) => this.continueIn(saved, true, value),
            (error) => this.continueIn(saved, false, error),
        );
    }

    private continueIn(saved: AsyncContext, isFulfilled: boolean, value: unknown): void {
        const outer = currentContext();
        switchContext(saved);
        try {
            if (isFulfilled) this.resume(value);
            else this.fail(value);
        } finally {
            switchContext(outer);
        }
    }

    // The functions have ended with that value; only what they wrote is waited for.
    waitCommitted(written: Promise<unknown>, value: unknown): void {
        settled(
            (currentRequest().call = written),
            () => this.finish(value),
            (error) => this.fail(error),
        );
    }

    private fail(error: unknown): void {
        if (RejectionError.is(error) && this.isOn() && !Context.hasResponded(this.ctx) && !Context.isRetrying(this.ctx))
            return this.finish(this.ctx.reject(error.status, error.code, error.message));
        host.done(this.handle, this.call, Outcome.Threw, describe(error), describeUncaught(error) + foreignAbortHint(error, this.handle));
    }

    private finish(value: unknown): void {
        if (!this.isOn()) return;
        try {
            const text = resultText(this.kind, this.ctx, value, this.chain[this.next - 1]);
            if (this.isInRun()) this.result = text ?? Outcome.Done;
            else host.done(this.handle, this.call, Outcome.Done, text);
        } catch (error) {
            this.fail(error);
        }
    }

    // A run() that was stopped has not put that back.
    private isInRun(): boolean {
        return this.visit === visitNumber();
    }

    // A limit may have ended it meanwhile.
    private isOn(): boolean {
        return this.isInRun() || host.calling(this.handle, this.call);
    }

    private resume(value: unknown): void {
        if (!this.isOn()) {
            if (isResponse(value) && value.status === 101) webSockets().abandon(value.webSocket);
            return;
        }
        try {
            if (this.chain[this.next - 1]?.mustRespond === true) requireResponse(value);
            const first = value === undefined ? undefined : apply(this.kind, this.ctx, value, this.chain[this.next - 1] as Link);
            if (first !== undefined) {
                this.wait(first);
                return;
            }
            while (!endsAfter(this.kind, this.ctx) && this.next < this.chain.length) {
                const link = this.chain[this.next++] as Link;
                handOver(this.kind, this.ctx, link);
                const { call } = link; // this is not for modules
                value = call(this.ctx, this.error);
                const more = isThenable(value) ? value : value === undefined ? undefined : apply(this.kind, this.ctx, value, link);
                if (more !== undefined) {
                    this.wait(more);
                    return;
                }
            }
            const written = conclude(this.kind, this.ctx, value);
            if (written === undefined) this.finish(value);
            else this.waitCommitted(written, value);
        } catch (error) {
            this.fail(error);
        }
    }
}

// All functions have succeeded. Returns what is still to be waited for.
function conclude(kind: Kind, ctx: Context, value: unknown): Promise<unknown> | undefined {
    if (kind === Kind.RequestHandler) {
        Context.answerFor(ctx);
        if (value !== undefined && value !== null && !Context.hasResponded(ctx))
            logLine(Level.Warn, "", `requestHandler returned ${typeOf(value)}, which is not a response: return a Response, or call ctx.response().send()`);
    }
    return Context.commit(ctx);
}

// After each function. Returns true if the chain ends there.
function endsAfter(kind: Kind, ctx: Context): boolean {
    if ((kind === Kind.ResponseModifier ? Context.hasRejected(ctx) : Context.hasResponded(ctx)) || Context.isRetrying(ctx)) return true;
    return kind === Kind.RequestModifier && applyStatus(ctx);
}

const FALSE_RESPONSE =
    "the returned value inherits from Response.prototype but is not a Response (a proxy, or made by Object.create()?)";

// The check that the returned function makes would never run.
const UNCALLED_FACTORY = "the handler returned a function, which is never called: if it is a factory, export its result, as in export const requestModifier = guard()";

// What a function returned: a Response is the answer, or takes the place of the upstream's; a Request is what is forwarded.
// Gives what is still to be waited for.
function apply(kind: Kind, ctx: Context, value: unknown, link: Link): Promise<void> | undefined {
    if (kind === Kind.FetchUpstream || Context.isRetrying(ctx)) return undefined;
    const isOurs = typeof value !== "object" || value === Context.ownResponse(ctx); // needs no class of the Fetch API
    if (kind === Kind.RequestModifier && !isOurs && isRequest(value)) return Context.forward(ctx, value);
    if (isOurs || !isResponse(value)) {
        if (!isOurs && isFalseResponse(value)) throw new GatewayError(FALSE_RESPONSE);
        if (typeof value === "function") throw new GatewayError(UNCALLED_FACTORY);
        if (kind === Kind.RequestModifier) applyVerdict(ctx, value === NO_RESULT ? undefined : value, link);
        return undefined;
    }
    if (kind === Kind.ResponseModifier) Context.replaceUpstream(ctx, value);
    else if (link.around !== undefined && mayPassUp(kind, ctx)) Context.respondLater(ctx, value);
    else Context.respond(ctx, value);
    return undefined;
}

// The responseModifiers run once, so not for the errorHandler that follows their own failure.
function mayPassUp(kind: Kind, ctx: Context): boolean {
    return kind !== Kind.ErrorHandler || host.number(Context.handleOf(ctx), Num.UpstreamStatus) === 0;
}

// Any text beside a response asks the host for the responseModifiers: see src/proxy/request/modules/steps/module_response.h.
const PASS_UP = "up";

// last is the function that has ended the chain.
function resultText(kind: Kind, ctx: Context, value: unknown, last: Link | undefined): string | undefined {
    if (last?.around !== undefined && (kind === Kind.RequestHandler || Context.hasResponded(ctx)) && mayPassUp(kind, ctx) && Context.passUp(ctx, last.around))
        return PASS_UP;
    if (kind === Kind.ResponseModifier) Context.sendUpstream(ctx);
    if (kind !== Kind.FetchUpstream || Context.hasResponded(ctx)) return undefined;
    if (value === SERVICE_CHOOSES) return undefined;
    const url = value === null || value === undefined ? "" : String(value);
    if (url === "") throw new GatewayError("fetchUpstream returned an invalid URL");
    return upstreamUrl(url);
}

// Lets promises settle; returns what the call has come to by then.
function park(call: Call): Outcome | string {
    call.visit = visitNumber();
    drain();
    call.visit = 0;
    return call.result ?? Outcome.Parked;
}

// One call from the host. What it returns: a URL, or an Outcome; a failure is told by host.done() before.
export function run(
    program: RouteModules,
    handle: number,
    slot: number,
    call: number,
    kind: Kind,
    errorText: string | undefined,
    parent?: number, // of a continuation: the handle of the request whose values it shares; 0: none
    segment?: number,
): Outcome | string {
    beginCall(handle, program.isTracked);
    if (kind > Kind.Event) return (kind === Kind.Scheduled ? runScheduled : kind >= Kind.Present ? runDnsProvider : runPolicyHandler)(program, handle, call, errorText as string);
    const ctx = contextOf(handle, slot);
    if (kind === Kind.Event) return runEvent(handle, call, Context.onEventOf(ctx), errorText as string);
    if (Context.isRetrying(ctx)) Context.restart(ctx);
    if (kind === Kind.ResponseModifier) Context.openUpstream(ctx);
    else Context.discardUpstream(ctx);
    if (parent !== undefined && parent !== 0 && host.alive(parent)) Context.share(ctx, contextOf(parent, parent & SLOT_MASK));
    const linked = program.segments?.[segment ?? 0] ?? program;
    if (kind === Kind.RequestFinished) {
        linked.finishers?.next(ctx, errorText as string);
        return Outcome.Done;
    }
    let chain = linked.chains[kind] as readonly Link[];
    let error: GatewayError | undefined;
    if (kind === Kind.ErrorHandler) {
        error = new GatewayError(errorText);
        Object.defineProperty(error, "code", { value: host.errorCode(handle), writable: true, configurable: true });
        Context.discardResponse(ctx); // what a function made before it failed
    }
    let i = 0;
    try {
        Context.handOverRequest(ctx);
        if (kind === Kind.ResponseModifier) chain = Context.takePassed(ctx) ?? chain;
        let value: unknown;
        while (i < chain.length) {
            if (i > 0) handOver(kind, ctx, chain[i] as Link);
            const { call: callLink } = chain[i++] as Link; // this is not for modules
            value = callLink(ctx, error);
            const more = isThenable(value) ? value : value === undefined ? undefined : apply(kind, ctx, value, chain[i - 1] as Link);
            if (more !== undefined) {
                const waiting = new Call(handle, call, kind, chain, ctx, error, i);
                waiting.wait(more);
                return park(waiting);
            }
            if (endsAfter(kind, ctx)) break;
        }
        const written = conclude(kind, ctx, value);
        if (written !== undefined) {
            const waiting = new Call(handle, call, kind, chain, ctx, error, i);
            waiting.waitCommitted(written, value);
            return park(waiting);
        }
        drain();
        return resultText(kind, ctx, value, chain[i - 1]) ?? Outcome.Done;
    } catch (failure) {
        if (RejectionError.is(failure)) {
            const waiting = new Call(handle, call, kind, chain, ctx, error, i);
            waiting.wait(Promise.reject(failure));
            return park(waiting);
        }
        host.done(handle, call, Outcome.Threw, describe(failure), describeUncaught(failure));
        return Outcome.Threw;
    }
}
