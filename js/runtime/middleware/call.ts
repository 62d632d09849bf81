// Middleware call: one request's way through one middleware. Its first next() leads down to the next layer of the segment, or
// ends the host's request phase, so that the client's own request goes on. The response phase then resolves it. Further calls
// are subrequests.

import { afterDrain, drain, settledUnbound } from "../budget";
import { send, throwIfAborted } from "../builtins/http";
import { logLine } from "../console";
import { Context, replaceFields } from "../context";
import { currentContext, currentRequest, switchContext, type AsyncContext, type RequestState } from "../current";
import { describeAll } from "../error_report";
import { GatewayError, typeOf } from "../errors";
import type { AnyFunction } from "../exports";
import { keepsReceived, sendEdits } from "../fields";
import { host, Level, Num, Side } from "../host";
import { ExecutionContext, type Loaded } from "../program_handlers";
import { requestOf, requestWith, responseOf } from "../received";
import type { RejectionArguments } from "../reject";
import { endedError, keepUntilSettled, lateResult, snapshotRequest, type ClientSignal } from "../request_end";
import { Upstream } from "../upstream";
import { hasBody, ownerOf, peekContent, takeContent } from "../web/body";
import { ReceivedBody } from "../web/received_body";
import { givenSignal, hasLine, isRequest, type Request } from "../web/request";
import { hasReadHeaders, isResponse, type Response } from "../web/response";
import { isStream } from "../web/streams";
import { MiddlewareContext } from "./context";
import { noteFurther, notePassed, noteReplaced } from "./further_responses";
import { handOver, restoreCoding } from "./handed_response";
import { HostPhase, type Resolvers } from "./host_phase";
import { applyToClientRequest, BODY_SENT, furtherCall, passedOf, type Passed } from "./passed_request";
import { targetOf } from "./target";

// Middleware, or a program that acts as such.
export interface Layer {
    readonly module: Loaded;
    readonly isProgram: boolean;
    create(context: Context, outer: MiddlewareCall | undefined): MiddlewareCall;
}

// What the layers of one request have in common.
interface Shared {
    layers: readonly Layer[];
    readonly method: string;
    phase: HostPhase | undefined; // while the host waits for next() or the result
    received: Response | undefined; // in the response phase
    status: number; // of the response that a first next() has given last; 0: none
    further: (Response | undefined)[] | undefined; // the responses of the other calls
    url: string | undefined; // of the last first call; undefined: the request's
    strippedLength: number | undefined; // before that call changed the path
}

const enum Phase {
    Request, // the client's request is still with the middleware
    Reading, // next() reads the body that it will send
    Upstream,
    Response,
    Abandoned, // it has failed, or an outer layer has stopped waiting for it
}

const enum Outcome {
    Pending,
    Returned,
    Threw,
}

// The host drops these with the body that they describe, unless a module sets them.
const BODY_HEADERS = ["accept-ranges", "content-range", "etag", "last-modified"];

const NO_LAYERS: readonly Layer[] = [];

function requireResponse(value: unknown): Response {
    if (isResponse(value) && value.bodyUsed) throw new GatewayError("middleware returned a Response whose body was already read: read response.clone(), or return new Response(body, response)");
    if (isResponse(value)) return value;
    throw new GatewayError(`middleware returned ${typeOf(value)} instead of a Response: write return next(request) to pass the request on`);
}

// Returns true if the host can still send the body of its response itself.
function hasHostBody(response: Response): boolean {
    return !hasBody(response) || (!response.bodyUsed && ReceivedBody.untouched(peekContent(response)) !== undefined);
}

// Returns true if result is that response, or has its unread body. An equal string proves nothing.
function passesOn(result: Response, response: Response | undefined): boolean {
    return response !== undefined && (response === result || (hasBody(result) && typeof peekContent(result) === "object" && peekContent(response) === peekContent(result)));
}

// Returns true if result differs from the host's response only in its headers, like new Response(first.body, first).
function isPlainCopy(result: Response, first: Response): boolean {
    if (result.status !== first.status || !passesOn(result, first) || result.bodyUsed) return false;
    return ReceivedBody.untouched(peekContent(result))?.side === Side.Upstream && keepsReceived(result.headers, first.headers, "content-encoding");
}

// Without class fields, for the same reason as RequestState.
export class MiddlewareCall {
    declare protected readonly state: RequestState; // its member middleware is the layer that runs
    declare protected readonly context: Context;
    declare protected readonly module: Loaded;
    declare protected readonly request: Request;
    declare private readonly outer: MiddlewareCall | undefined;
    declare private readonly index: number; // among the layers
    declare private readonly shared: Shared;
    declare private readonly body: unknown; // the client's; null: none
    declare private running: Promise<unknown> | undefined; // the middleware's result
    declare private outcome: Outcome;
    declare private result: unknown; // what it has returned or thrown
    declare private phase: Phase;
    declare private isBodySent: boolean; // by the host, which has not kept it
    declare private isPlain: boolean; // the first next() has changed only headers, and has no signal
    declare private hasFurther: boolean;
    declare private rejection: RejectionArguments | undefined; // of ctx.reject(); it takes the place of the result
    declare private first: Resolvers<Response> | undefined; // the next() that waits for its response

    constructor(context: Context, module: Loaded, outer: MiddlewareCall | undefined) {
        const state = currentRequest();
        const request = outer === undefined ? requestOf(state.handle) : requestWith(state.handle, outer.shared.method, outer.body !== null);
        this.state = state;
        this.context = context;
        this.module = module;
        this.request = request;
        this.outer = outer;
        this.index = outer === undefined ? 0 : outer.index + 1;
        this.shared = outer?.shared ?? { layers: NO_LAYERS, method: request.method, phase: undefined, received: undefined, status: 0, further: undefined, url: undefined, strippedLength: undefined };
        this.body = peekContent(request);
        this.running = undefined;
        this.outcome = Outcome.Pending;
        this.result = undefined;
        this.phase = Phase.Request;
        this.isBodySent = false;
        this.isPlain = false;
        this.hasFurther = false;
        this.rejection = undefined;
        this.first = undefined;
    }

    // The request phase. Gives the Response of the layers, or undefined to let the request go on.
    static down(context: Context, layers: readonly Layer[]): unknown {
        const call = (layers[0] as Layer).create(context, undefined);
        const shared = call.shared;
        shared.layers = layers;
        const phase = (shared.phase = new HostPhase());
        call.#start();
        return phase.isLeft ? undefined : phase.wait();
    }

    // The response phase. It comes again for the outer layers if an inner one fails.
    static up(context: Context): unknown {
        const state = currentRequest();
        let call = state.middleware as MiddlewareCall;
        const shared = call.shared;
        if (call.index > 0 && host.number(state.handle, Num.Layer) < call.index) {
            call = call.#abandon(host.number(state.handle, Num.Layer));
            if (Context.hasRejected(context)) Context.discardResponse(context); // it has become the upstream's
            Context.discardUpstream(context);
            Context.openUpstream(context);
        }
        while (call.phase === Phase.Abandoned && call.#return()) call = call.outer as MiddlewareCall;
        const upstream = context.upstream() as Upstream;
        const response = (shared.received = responseOf(state.handle, shared.url ?? call.request.url, Upstream.contentOf(upstream)));
        const phase = (shared.phase = new HostPhase());
        call.#receive(response);
        drain();
        // The first reads of a stream are promise jobs, which must run within this call's limit.
        return phase.isLeft && !Upstream.hasStream(upstream) ? undefined : phase.wait();
    }

    protected makeContext(): ExecutionContext {
        return new MiddlewareContext(this.context, this.module, this.request, this);
    }

    // The host learns of it with the result, because it may be waiting for the upstream or running an inner layer now.
    reject(rejection: RejectionArguments): void {
        if (this.rejection !== undefined || this.hasResult) throw new GatewayError("a response was already sent");
        this.rejection = rejection;
    }

    get hasPassedOn(): boolean {
        return this.phase !== Phase.Request;
    }

    protected invoke(ctx: ExecutionContext): unknown {
        const handler = this.module.middleware as AnyFunction;
        return handler(this.request, (input: unknown, more: unknown) => this.next(input, more), ctx);
    }

    protected get label(): string {
        return "middleware";
    }

    #start(): void {
        const ctx = this.makeContext();
        this.state.middleware = this;
        this.run(() => this.invoke(ctx), ctx);
    }

    // Makes the result of work that of the middleware.
    protected run(work: () => unknown, ctx?: ExecutionContext): void {
        this.outcome = Outcome.Pending;
        this.running = undefined;
        let running: Promise<unknown>;
        try {
            running = Promise.resolve(work());
        } catch (error) {
            running = Promise.reject(error as Error);
        }
        this.running = settledUnbound(running, (value) => this.#onSettled(Outcome.Returned, value, ctx), (error) => this.#onSettled(Outcome.Threw, error, ctx));
        if (this.phase === Phase.Upstream) this.#descend();
    }

    #onSettled(outcome: Outcome, result: unknown, ctx: ExecutionContext | undefined): void {
        const outer = currentContext();
        switchContext(this.state);
        try {
            if (outcome === Outcome.Threw && ctx !== undefined && this.#mayPassThrough(ctx)) this.#passThrough(result);
            else this.#onResult(outcome, result);
        } finally {
            switchContext(outer);
        }
    }

    #mayPassThrough(ctx: ExecutionContext): boolean {
        const isUntouched = this.phase === Phase.Request && !this.hasFurther && !this.request.bodyUsed && !this.hasEnded;
        return isUntouched && !this.module.isGuard && ExecutionContext.passesThrough(ctx);
    }

    #passThrough(error: unknown): void {
        logLine(Level.Error, this.module.name, `${this.label} failed, passing the request through: ${describeAll(error)}`, error);
        this.run(() => this.next(undefined, undefined));
    }

    #nextLayer(): Layer | undefined {
        return this.isPlain ? this.shared.layers[this.index + 1] : undefined;
    }

    // A layer that has timers or fetches of its own must be able to act while the rest runs, so the rest gets its own request.
    #descend(): void {
        const next = this.#nextLayer();
        if (next !== undefined) drain(); // a limit that terminates the next layer would drop this one's promise jobs
        if (this.phase !== Phase.Upstream) return;
        const isShared = next !== undefined && !this.hasResult && !this.hasEnded && !this.state.waiting?.size;
        try {
            if (isShared) void this.request.headers; // they load lazily, and must not show the next layer's changes
            if (isShared && host.enterLayer(this.state.handle, this.index + 1)) next.create(this.context, this).#start();
            else this.leave();
        } catch (error) {
            this.fail(error);
        }
    }

    #onResult(outcome: Outcome, result: unknown): void {
        this.outcome = outcome;
        this.result = result;
        if (this.phase === Phase.Abandoned) return;
        if (this.phase !== Phase.Upstream) return this.#finish();
        const active = this.state.middleware as MiddlewareCall;
        if (active === this || this.shared.phase === undefined) {
            for (let inner = active; inner !== this; inner = inner.outer as MiddlewareCall) inner.#cancel();
            return this.#cancelFirst(endedError());
        }
        for (let inner = active; inner !== this; inner = inner.outer as MiddlewareCall) {
            inner.#cancel();
            if (!inner.#return()) return this.hasEnded ? this.leave() : undefined; // an open phase would keep the request until wall
        }
        this.#rejectFirst(endedError());
        this.phase = Phase.Response;
        this.#finish();
    }

    #stop(): void {
        this.phase = Phase.Abandoned;
        this.#rejectFirst(endedError());
    }

    // An outer layer has stopped waiting. To this one that is a disconnect, as it would be in an inner request.
    #cancel(): void {
        this.#stop();
        if (this.hasEnded) return;
        snapshotRequest(this.request);
        (givenSignal(this.request) as ClientSignal).abort(endedError());
    }

    // Gives up the layers after the one with that index, and returns that one.
    #abandon(index: number): MiddlewareCall {
        if (this.index === index) return (this.state.middleware = this);
        this.#stop();
        return (this.outer as MiddlewareCall).#abandon(index);
    }

    // Makes the outer layer the running one. Returns false if a limit has ended this one meanwhile.
    #return(): boolean {
        if (this.hasEnded || !host.enterLayer(this.state.handle, this.index - 1)) return false;
        this.state.middleware = this.outer;
        return true;
    }

    #receive(response: Response): void {
        const failure = response.status >= 400 ? this.failure() : undefined;
        this.phase = Phase.Response;
        this.shared.status = response.status;
        if (failure === undefined) this.first?.resolve(response);
        else this.first?.reject(failure);
        this.first = undefined;
        if (this.hasResult) this.#finish();
    }

    // Returns the error with which next() rejects instead of giving an error response, if any.
    protected failure(): unknown {
        return undefined;
    }

    #finish(): void {
        try {
            if (this.rejection === undefined) return this.outcome === Outcome.Returned ? this.conclude(this.result) : this.fail(this.result);
            this.context.reject(...this.rejection);
            this.leave();
        } catch (error) {
            this.fail(error);
        }
    }

    protected conclude(value: unknown): void {
        this.respond(requireResponse(value));
    }

    // The host makes the failure a response, which the outer layers then get.
    protected fail(error: unknown): void {
        this.#takePhase()?.reject(error);
    }

    // Ends the host's phase without a Response.
    protected leave(): void {
        this.#takePhase()?.resolve(undefined);
    }

    #takePhase(): HostPhase | undefined {
        const { phase } = this.shared;
        this.shared.phase = undefined;
        return phase;
    }

    protected respond(result: Response): void {
        const { received, further } = this.shared;
        const outer = this.outer;
        if (result.status >= 400 && result.status !== this.shared.status) host.noteAuthor(this.state.handle, result.status);
        if (outer !== undefined) {
            const isReceived = passesOn(result, received) || further?.some((response) => passesOn(result, response)) === true;
            const handed = isReceived ? result : handOver(result, received);
            if (this.#return()) outer.#receive(handed);
            return;
        }
        const sent = this.shared.layers.length > 1 ? restoreCoding(result) : result;
        if (received === undefined) {
            const chosen = this.#choose(sent);
            return this.#takePhase()?.resolve(chosen);
        }
        this.#respond(this.context, received, sent);
        this.leave();
    }

    // The host then begins the response phase without an upstream.
    #cancelFirst(reason: unknown): void {
        if (this.first === undefined) return;
        this.#rejectFirst(reason);
        if (!this.hasEnded) host.recall(this.state.handle);
    }

    #rejectFirst(reason: unknown): void {
        this.first?.reject(reason);
        this.first = undefined;
    }

    protected get hasResult(): boolean {
        return this.outcome !== Outcome.Pending;
    }

    protected get hasEnded(): boolean {
        return this.state.isEnded || this.state.abortReason !== undefined;
    }

    protected get mayPassFirst(): boolean {
        return this.phase === Phase.Request && !this.hasEnded;
    }

    // A queue may call next() while the code of another request runs. Returns the context to restore.
    #becomeOwner(): AsyncContext {
        const outer = currentContext();
        if (outer.request !== this.state) switchContext(this.state);
        return outer;
    }

    protected asOwner<T>(work: () => T): T {
        const outer = this.#becomeOwner();
        try {
            return work();
        } finally {
            switchContext(outer);
        }
    }

    protected next(input: unknown, more: unknown): Promise<Response> {
        const outer = this.#becomeOwner();
        try {
            if (this.rejection !== undefined) throw new TypeError("next() cannot follow ctx.reject()");
            const isLeft = this.phase === Phase.Abandoned || (this.outer !== undefined && this.hasResult);
            return this.hasEnded || isLeft ? lateResult() : this.pass(passedOf(input, this.request, targetOf(this.state.handle, more)));
        } catch (error) {
            return Promise.reject(error as Error);
        } finally {
            switchContext(outer);
        }
    }

    protected pass(passed: Passed): Promise<Response> {
        throwIfAborted(passed.signal);
        if (this.phase === Phase.Request && this.state.abortReason !== undefined) throw this.state.abortReason;
        const hasClientBody = passed.body !== null && ReceivedBody.untouched(passed.body) === this.body;
        if (hasClientBody && this.isBodySent) throw new TypeError(BODY_SENT);
        // The client's request cannot go on without its unread body, which a later call may need.
        const leavesBody = this.body !== null && !hasClientBody && !isStream(passed.body) && ReceivedBody.untouched(this.body) !== undefined;
        const changesHead = (passed.request.method === "HEAD") !== (this.request.method === "HEAD");
        this.isBodySent ||= hasClientBody;
        if (!this.mayPassFirst || this.hasResult || leavesBody || changesHead) return this.trackFurther((number) => this.sendFurther(passed, number));
        const newUrl = passed.url === undefined || hasLine(this.request, passed.request.method, passed.url) ? undefined : passed.url;
        this.isPlain = newUrl === undefined && passed.signal === null && (hasClientBody || (passed.body === null && this.body === null));
        return this.#passFirst(passed, newUrl);
    }

    protected stripped(): number {
        return (this.shared.strippedLength ??= host.number(this.state.handle, Num.StrippedLength));
    }

    // Without newUrl, the method and the URL stay.
    #passFirst(passed: Passed, newUrl: string | undefined): Promise<Response> {
        this.phase = Phase.Reading; // also if the host rejects a part, and keeps the others
        if (newUrl !== undefined) {
            this.shared.url = newUrl;
            this.stripped();
            for (let outer = this.outer; outer !== undefined; outer = outer.outer) void outer.request.url;
        }
        const reading = applyToClientRequest(this.state.handle, passed, newUrl, this.request);
        return reading === undefined ? this.#proceed(passed) : reading.then(() => this.#proceed(passed));
    }

    // The next layer starts only after this one has returned, so that a limit terminates just one of them.
    #proceed({ signal }: Passed): Promise<Response> {
        if (this.hasResult || this.hasEnded || this.phase === Phase.Abandoned) throw endedError();
        throwIfAborted(signal);
        signal?.addEventListener("abort", () => this.asOwner(() => this.#cancelFirst(signal.reason)));
        this.phase = Phase.Upstream;
        if (this.running !== undefined) {
            if (this.#nextLayer() === undefined) this.leave();
            else afterDrain(() => this.#descend());
        }
        return new Promise((resolve, reject) => (this.first = { resolve, reject }));
    }

    // number counts the further calls of the request, from 1.
    protected trackFurther(begin: (number: number) => Promise<Response>): Promise<Response> {
        const further = (this.shared.further ??= []);
        const number = further.push(undefined);
        this.hasFurther = true;
        return begin(number).then((response) => (further[number - 1] = noteFurther(this.state.handle, number, response)));
    }

    protected sendFurther(passed: Passed, number: number): Promise<Response> {
        const { handle } = this.state;
        const call = furtherCall(handle, passed, this.request);
        host.saveContinuation(handle, number, this.stripped(), this.index, false, passed.target?.service, passed.target?.url);
        return send({ ...call, routeOf: handle, position: number });
    }

    // Tells the host whose trailers the result has, and cancels the responses that it certainly does not use.
    #choose(result: Response, first?: Response): Response {
        const { further } = this.shared;
        if (further === undefined || this.hasEnded) return result;
        const isSource = (response: Response | undefined): boolean => passesOn(result, response);
        const isTouched = (response: Response | undefined): boolean => response !== undefined && (response.bodyUsed || isStream(peekContent(response)));
        const isPassed = isSource(first) || further.some(isSource);
        if (isPassed) notePassed(this.state.handle, further);
        else noteReplaced(this.request, further, result);
        const index = further.findLastIndex(isPassed ? isSource : isTouched);
        if (index >= 0) host.chooseContinuation(this.state.handle, index + 1);
        if (isPassed && this.state.waitUntils === 0) for (const response of further) if (!isSource(response) && !isTouched(response)) void response?.body?.cancel();
        return result;
    }

    #respond(context: Context, first: Response, result: Response): undefined {
        if (this.hasEnded) return;
        this.#choose(result, first);
        if (result === first && hasHostBody(first)) {
            if (hasReadHeaders(first)) sendEdits(first.headers, this.state.handle, Side.Upstream);
            else if (this.state.waitUntils > 0) void first.headers; // that work may read them after the host has released them
            return;
        }
        if (isPlainCopy(result, first)) {
            takeContent(result);
            return void replaceFields(this.state.handle, result);
        }
        void first.headers; // they load lazily, and are about to be replaced
        // As an edit of the first response, it would lose the ETag or Content-Range that both have.
        if (result.status >= 200 && this.shared.further?.some((response) => passesOn(result, response)) === true) return void Context.respond(context, result);
        const dropsLength = this.request.method === "HEAD" && hasBody(result);
        const upstream = context.upstream() as Upstream;
        const hasSameBytes = result === first && !upstream.headers.has("content-encoding"); // it was only cloned
        Context.replaceUpstream(context, result, this.request.method === "HEAD");
        if (hasSameBytes) for (const name of BODY_HEADERS) if (first.headers.has(name)) upstream.headers.set(name, first.headers.get(name));
        if (dropsLength) upstream.writeBody("");
    }

    // fetch() is only the network, where the incoming request would come back to this route.
    checkFetch(input: unknown): void {
        const { request } = this;
        if (input === request || (isRequest(input) && ownerOf(input) === this.state.handle && input.url === request.url && input.method === request.method))
            throw new TypeError("middleware cannot fetch() its own request: call next(request) to continue the route");
    }

    // Copies what the layers need after the host has released the request.
    snapshot(): void {
        snapshotRequest(this.request);
        this.outer?.snapshot();
    }

    // The response will not come.
    abort(reason: unknown): void {
        this.#rejectFirst(reason);
        this.outer?.abort(reason);
    }

    disconnect(reason: Error): void {
        this.snapshot();
        if (this.running !== undefined) keepUntilSettled(this.state.handle, this.running);
        this.#rejectFirst(reason);
        this.outer?.disconnect(reason);
    }
}
