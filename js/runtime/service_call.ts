// Service call: a client request that a program passes on to its route's service with fetch(), and
// the response. RequestState.passages lists those of a request.

import { isThenable, settled } from "./budget";
import { send, type Call } from "./builtins/http";
import { currentRequest, servedRequest } from "./current";
import { fetchHook } from "./fetch_hook";
import { forward, originOf, servicePath, strippedPrefix } from "./forward";
import { host, Resource } from "./host";
import { responseOf } from "./received";
import { ClientSignal, endedError, keepUntilSettled, snapshotRequest } from "./request_end";
import { Upstream } from "./upstream";
import { hasReadHeaders, type Request } from "./web/request";
import type { Response } from "./web/response";
import { partOf } from "./web/url_parts";

interface PendingFetch {
    resolve(response: Response): void;
    reject(reason: unknown): void;
}

type Outcome = { value: unknown } | { error: unknown };

export class ServiceCall {
    readonly #handle: number;
    readonly #state = currentRequest();
    readonly #method: string;
    readonly #stripped: string; // path prefix that is stripped before proxying
    #isForwarded = false; // the request was sent to the service, or is about to be
    #hasReturned = false; // the program's fetch() has returned
    #running: Promise<unknown> | undefined; // the promise that it returned
    #waiting: PendingFetch | undefined; // the fetch that awaits the service's response
    #outcome: Outcome | undefined; // the program's result
    #wake: (() => void) | undefined; // resumes the handler that awaits the program
    #urls: string[] | undefined; // the service's endpoints, loaded on demand
    #nextUrl = 0; // round-robin index into #urls

    constructor(
        handle: number,
        readonly request: Request,
    ) {
        this.#handle = handle;
        this.#method = request.method;
        this.#stripped = strippedPrefix(handle);
        (this.#state.passages ??= []).push(this);
        fetchHook.service = { asIs: fetchUnmodified, ask: fetchFromService };
    }

    // Returns the service call of the request that the running code belongs to.
    static current(): ServiceCall | undefined {
        const all = servedRequest().passages;
        return all?.findLast((p) => !p.#isForwarded) ?? all?.[0];
    }

    get isForwarded(): boolean {
        return this.#isForwarded;
    }

    // Takes the program's return value, which may be a promise. Returns the result of the current
    // handler: that value, or undefined if the request goes to the service.
    begin(value: unknown): unknown {
        this.#hasReturned = true;
        if (isThenable(value))
            settled(
                (this.#running = Promise.resolve(value)),
                (v) => this.#end({ value: v }),
                (error) => this.#end({ error }),
            );
        else this.#end({ value });
        return this.#next();
    }

    // Resolves the program's fetch with the service's response.
    onResponse(upstream: Upstream): { response: Response; next: unknown } | undefined {
        const waiting = this.#waiting;
        if (waiting === undefined) return undefined;
        this.#waiting = undefined;
        const response = responseOf(this.#handle, this.request.url, Upstream.contentOf(upstream));
        waiting.resolve(response);
        return { response, next: this.#next() };
    }

    // Rejects the program's fetch: the request to the service failed.
    onError(error: unknown): { next: unknown } | undefined {
        const waiting = this.#waiting;
        if (waiting === undefined) return undefined;
        this.#waiting = undefined;
        waiting.reject(error);
        return { next: this.#next() };
    }

    // The service will not respond.
    abort(reason: Error): void {
        this.#waiting?.reject(reason);
        this.#waiting = undefined;
    }

    // The client has disconnected, and the proxy has cancelled the request to the service.
    disconnect(reason: Error): void {
        this.snapshot();
        if (this.#running !== undefined) keepUntilSettled(this.#handle, this.#running);
        this.abort(reason);
    }

    #end(outcome: Outcome): void {
        this.#outcome = outcome;
        if (this.#wake !== undefined) this.#wake();
        else if (this.#waiting !== undefined) host.recall(this.#handle);
    }

    #next(): unknown {
        if (this.#outcome !== undefined || this.#waiting !== undefined) return this.#result();
        return new Promise((resolve, reject) => {
            this.#wake = () => {
                this.#wake = undefined;
                try {
                    resolve(this.#result());
                } catch (error) {
                    reject(error as Error);
                }
            };
        });
    }

    #result(): unknown {
        const outcome = this.#outcome;
        if (outcome === undefined) return undefined;
        if ("error" in outcome) throw outcome.error;
        if (this.#waiting !== undefined && outcome.value !== undefined) this.abort(endedError());
        return outcome.value;
    }

    // True if the client's request can still be sent to the service.
    get #canForward(): boolean {
        return !this.#isForwarded && this.#outcome === undefined;
    }

    // Top-level code, and code without instrumented "await", may run for another request, whose
    // fetch must not replace this request. Only a fetch made from this request's own Request is
    // known to belong to it.
    #isOwn(call: Call): boolean {
        if (call.owner === this.#handle) return true;
        return currentRequest() === this.#state && (this.#state.isTracked || !this.#hasReturned);
    }

    // Handles fetch(request) with the unmodified request.
    fetchUnmodified(): Promise<Response> | undefined {
        return !this.#canForward || this.request.bodyUsed || hasReadHeaders(this.request) ? undefined : this.#forward(null);
    }

    fetch(call: Call): Promise<Response> | undefined {
        if (originOf(call.url) !== originOf(this.request.url)) return undefined;
        const isHead = call.method === "HEAD";
        if (!this.#canForward || isHead !== (this.#method === "HEAD") || !this.#isOwn(call)) return this.#fetchSeparately(call);
        if (this.#state.abortReason !== undefined) throw this.#state.abortReason;
        this.#isForwarded = true;
        void this.request.url; // cache the original URL and headers before they change
        void this.request.headers;
        return forward(this.#handle, call)?.then(() => this.#forward(call.signal)) ?? this.#forward(call.signal);
    }

    #forward(signal: Call["signal"]): Promise<Response> {
        this.#isForwarded = true;
        return new Promise((resolve, reject) => {
            if (this.#state.abortReason !== undefined) throw this.#state.abortReason;
            if (this.#state.isEnded) throw endedError();
            this.#waiting = { resolve, reject };
            if (!(signal instanceof ClientSignal)) signal?.addEventListener("abort", () => reject(signal.reason as Error));
            this.#wake?.();
        });
    }

    #serviceUrls(): string[] {
        return (this.#urls ??= JSON.parse(host.resource(this.#handle, Resource.Endpoints)) as string[]);
    }

    // Copies what the program needs to continue after the response.
    snapshot(): void {
        snapshotRequest(this.request);
        this.#serviceUrls();
    }

    // The client's request is already used: further fetches to the service are module requests.
    #fetchSeparately(call: Call): Promise<Response> {
        const urls = this.#serviceUrls();
        if (urls.length === 0) return Promise.reject(new TypeError("fetch failed: service discovery has found no endpoint"));
        const base = (urls[this.#nextUrl++ % urls.length] as string).replace(/^(?!\w+:\/)/, "http://").replace(/\/$/, "");
        const url = `${base}${servicePath(partOf(call.url, "pathname"), this.#stripped)}${partOf(call.url, "search")}`;
        return send({ ...call, url });
    }
}

function fetchUnmodified(input: unknown, options: unknown): Promise<Response> | undefined {
    if (options !== undefined && options !== null) return undefined;
    const serviceCall = ServiceCall.current();
    return serviceCall !== undefined && input === serviceCall.request ? serviceCall.fetchUnmodified() : undefined;
}

function fetchFromService(call: Call): Promise<Response> | undefined {
    return ServiceCall.current()?.fetch(call);
}
