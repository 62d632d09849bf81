// Middleware call: one request's way through one middleware. The first next() ends the host's request phase, so that the
// client's own request goes on. The response phase then resolves it. Further calls are subrequests.

import { settled } from "../budget";
import { throwIfAborted } from "../builtins/http";
import { logLine } from "../console";
import { Context } from "../context";
import { currentContext, currentRequest, switchContext } from "../current";
import { describeAll } from "../error_report";
import { GatewayError, typeOf } from "../errors";
import type { AnyFunction } from "../exports";
import { sendEdits } from "../fields";
import { host, Level, Num, Side } from "../host";
import { ExecutionContext, type Loaded } from "../program_handlers";
import { requestOf, responseOf } from "../received";
import { endedError, keepUntilSettled, lateResult, snapshotRequest } from "../request_end";
import { Upstream } from "../upstream";
import { hasBody, ownerOf, peekContent } from "../web/body";
import { ReceivedBody } from "../web/received_body";
import { isRequest, type Request } from "../web/request";
import { hasReadHeaders, isResponse, type Response } from "../web/response";
import { isStream } from "../web/streams";
import { MiddlewareContext } from "./context";
import { noteFurther, notePassed, noteReplaced } from "./further_responses";
import { applyToClientRequest, BODY_SENT, chooseFurther, passedOf, sendFurther, type Passed } from "./passed_request";

interface Resolvers<T> {
    resolve(value: T): void;
    reject(reason: unknown): void;
}

const enum Phase {
    Request, // the client's request is still with the middleware
    Reading, // next() reads the body that it will send
    Upstream,
    Response,
}

// The host drops these with the body that they describe, unless a module sets them.
const BODY_HEADERS = ["accept-ranges", "content-range", "etag", "last-modified"];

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

export class MiddlewareCall {
    readonly #state = currentRequest();
    readonly #request: Request;
    readonly #body: unknown; // the client's; null: none
    #running: Promise<unknown> | undefined; // the middleware's result
    #hasResult = false;
    #phase = Phase.Request;
    #isBodySent = false; // by the host, which has not kept it
    #requestPhase: Resolvers<Response | undefined> | undefined; // while the host waits for next() or the result
    #first: Resolvers<Response> | undefined; // the next() that waits for the response phase
    #url: string | undefined; // of that call; undefined: the request's
    #strippedLength: number | undefined; // before that call changed the path
    #further: (Response | undefined)[] | undefined; // the responses of the other calls

    private constructor() {
        this.#request = requestOf(this.#state.handle);
        this.#body = peekContent(this.#request);
    }

    // The request phase. Gives the middleware's Response, or undefined to let the request go on.
    static begin(context: Context, module: Loaded): unknown {
        const call = new MiddlewareCall();
        const ctx = new MiddlewareContext(context, module, call.#request);
        call.#state.middleware = call;
        call.#run(module, ctx, module.middleware as AnyFunction);
        if (call.#phase === Phase.Upstream) return undefined;
        return new Promise((resolve, reject) => (call.#requestPhase = { resolve, reject }));
    }

    // The response phase.
    static resume(context: Context): unknown {
        const call = currentRequest().middleware as MiddlewareCall;
        const response = responseOf(call.#state.handle, call.#url ?? call.#request.url, Upstream.contentOf(context.upstream() as Upstream));
        call.#phase = Phase.Response;
        call.#first?.resolve(response);
        call.#first = undefined;
        return call.#running?.then((value) => call.#respond(context, response, requireResponse(value)));
    }

    #run(module: Loaded, ctx: MiddlewareContext, handler: AnyFunction): void {
        try {
            this.#running = Promise.resolve(handler(this.#request, (input: unknown, more: unknown) => this.#next(input, more), ctx));
        } catch (error) {
            this.#running = Promise.reject(error as Error);
        }
        const onError = (error: unknown): void => {
            const isUntouched = this.#phase === Phase.Request && this.#further === undefined && !this.#request.bodyUsed && !this.#hasEnded;
            if (module.isGuard || !ExecutionContext.passesThrough(ctx) || !isUntouched || handler !== module.middleware) return this.#onResult();
            logLine(Level.Error, module.name, `middleware failed, passing the request through: ${describeAll(error)}`, error);
            this.#run(module, ctx, () => this.#next(undefined, undefined));
        };
        settled(this.#running, () => this.#onResult(), onError);
    }

    #onResult(): void {
        this.#hasResult = true;
        if (this.#phase === Phase.Response) return;
        if (this.#phase === Phase.Upstream) return this.#cancelFirst(endedError());
        const { resolve, reject } = this.#requestPhase as Resolvers<Response>;
        this.#running?.then((value) => resolve(this.#choose(requireResponse(value)))).catch(reject);
    }

    // The host then begins the response phase without an upstream.
    #cancelFirst(reason: unknown): void {
        if (this.#first === undefined) return;
        this.abort(reason);
        if (!this.#hasEnded) host.recall(this.#state.handle);
    }

    get #hasEnded(): boolean {
        return this.#state.isEnded || this.#state.abortReason !== undefined;
    }

    // A queue may call next() while the code of another request runs.
    #asOwner<T>(work: () => T): T {
        const outer = currentContext();
        if (outer.request !== this.#state) switchContext(this.#state);
        try {
            return work();
        } finally {
            switchContext(outer);
        }
    }

    #next(input: unknown, more: unknown): Promise<Response> {
        try {
            if (more !== undefined) throw new TypeError("next() takes one argument: write next(new Request(request, options))");
            return this.#asOwner(() => (this.#hasEnded ? lateResult() : this.#pass(passedOf(input, this.#request))));
        } catch (error) {
            return Promise.reject(error as Error);
        }
    }

    #pass(passed: Passed): Promise<Response> {
        throwIfAborted(passed.signal);
        const hasClientBody = passed.body !== null && ReceivedBody.untouched(passed.body) === this.#body;
        if (hasClientBody && this.#isBodySent) throw new TypeError(BODY_SENT);
        // The client's request cannot go on without its unread body, which a later call may need.
        const leavesBody = this.#body !== null && !hasClientBody && !isStream(passed.body) && ReceivedBody.untouched(this.#body) !== undefined;
        const changesHead = (passed.request.method === "HEAD") !== (this.#request.method === "HEAD");
        this.#isBodySent ||= hasClientBody;
        return this.#phase !== Phase.Request || this.#hasResult || leavesBody || changesHead ? this.#passFurther(passed) : this.#passFirst(passed);
    }

    #stripped(): number {
        return (this.#strippedLength ??= host.number(this.#state.handle, Num.StrippedLength));
    }

    #passFirst(passed: Passed): Promise<Response> {
        this.#phase = Phase.Reading; // also if the host rejects a part, and keeps the others
        this.#url = passed.url;
        if (passed.url !== undefined) this.#stripped();
        const reading = applyToClientRequest(this.#state.handle, passed, this.#request);
        return reading === undefined ? this.#proceed(passed) : reading.then(() => this.#proceed(passed));
    }

    #proceed({ signal }: Passed): Promise<Response> {
        if (this.#hasResult || this.#hasEnded) throw endedError();
        throwIfAborted(signal);
        signal?.addEventListener("abort", () => this.#asOwner(() => this.#cancelFirst(signal.reason)));
        this.#phase = Phase.Upstream;
        this.#requestPhase?.resolve(undefined);
        return new Promise((resolve, reject) => (this.#first = { resolve, reject }));
    }

    #passFurther(passed: Passed): Promise<Response> {
        const further = (this.#further ??= []);
        const number = further.push(undefined);
        return sendFurther(this.#state.handle, passed, this.#request, number, this.#stripped()).then((response) => (further[number - 1] = noteFurther(this.#state.handle, response)));
    }

    // Tells the host whose trailers the result has, and cancels the responses that it certainly does not use.
    #choose(result: Response, first?: Response): Response {
        const further = this.#further;
        if (further === undefined || this.#hasEnded) return result;
        const isSource = (response: Response | undefined): boolean => passesOn(result, response);
        const isTouched = (response: Response | undefined): boolean => response !== undefined && (response.bodyUsed || isStream(peekContent(response)));
        const isPassed = isSource(first) || further.some(isSource);
        if (isPassed) notePassed(this.#state.handle, further);
        else noteReplaced(this.#request, further, result);
        const index = further.findLastIndex(isPassed ? isSource : isTouched);
        if (index >= 0) chooseFurther(this.#state.handle, index + 1);
        if (isPassed) for (const response of further) if (!isSource(response) && !isTouched(response)) void response?.body?.cancel();
        return result;
    }

    #respond(context: Context, first: Response, result: Response): undefined {
        if (this.#hasEnded) return;
        this.#choose(result, first);
        if (result === first && hasHostBody(first)) {
            if (hasReadHeaders(first)) sendEdits(first.headers, this.#state.handle, Side.Upstream);
            else if (this.#state.waitUntils > 0) void first.headers; // that work may read them after the host has released them
            return;
        }
        void first.headers; // they load lazily, and are about to be replaced
        // As an edit of the first response, it would lose the ETag or Content-Range that both have.
        if (result.status >= 200 && this.#further?.some((response) => passesOn(result, response)) === true) return void Context.respond(context, result);
        const dropsLength = this.#request.method === "HEAD" && hasBody(result);
        const upstream = context.upstream() as Upstream;
        const hasSameBytes = result === first && !upstream.headers.has("content-encoding"); // it was only cloned
        Context.replaceUpstream(context, result, this.#request.method === "HEAD");
        if (hasSameBytes) for (const name of BODY_HEADERS) if (first.headers.has(name)) upstream.headers.set(name, first.headers.get(name));
        if (dropsLength) upstream.writeBody("");
    }

    // fetch() is only the network, where the incoming request would come back to this route.
    checkFetch(input: unknown): void {
        const request = this.#request;
        if (input === request || (isRequest(input) && ownerOf(input) === this.#state.handle && input.url === request.url && input.method === request.method))
            throw new TypeError("middleware cannot fetch() its own request: call next(request) to continue the route");
    }

    // The response will not come.
    abort(reason: unknown): void {
        this.#first?.reject(reason);
        this.#first = undefined;
    }

    disconnect(reason: Error): void {
        snapshotRequest(this.#request);
        if (this.#running !== undefined) keepUntilSettled(this.#state.handle, this.#running);
        this.abort(reason);
    }
}
