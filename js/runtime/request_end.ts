// Client disconnects and the end of a request. Both settle what the request waits for: other
// requests may wait for the same promises.

import { settled } from "./budget";
import { snapshotFacts } from "./connection_facts";
import { currentContext, currentRequest, type RequestState } from "./current";
import { host } from "./host";
import { domException } from "./web/dom_exception";
import type { Request, Signal } from "./web/request";

// A retry loop without a pause would spin until the CPU limit. After this many calls it is parked.
const LATE_CALLS_MAX = 100;

const abortErrors = new WeakMap<object, number>(); // to the handle of the aborted request

function abortError(message: string): Error {
    const error = domException("AbortError", message);
    abortErrors.set(error, currentRequest().handle);
    return error;
}

export const endedError = (): Error => abortError("the request has ended");

// Returns true for an abort error of the runtime, which is not a failure of the module.
export function isAbortError(reason: unknown): boolean {
    return abortErrors.has(reason as object);
}

// Returns the fix, if the end of another request has failed this one. Otherwise "".
export function foreignAbortHint(error: unknown, handle: number): string {
    if ((abortErrors.get(error as object) ?? handle) === handle) return "";
    return " (it ran as another request: in a shared queue, use fetch(request) or next(request), or do the work outside the task)";
}

// The abort signal of a client's request, without the cost of an AbortSignal.
export class ClientSignal implements Signal {
    declare private ownReason: Error | undefined; // set by abort(), which is rare

    // isInherited: a fetch has it from its Request, not from the module. That fetch may be what
    // ctx.waitUntil() waits for, so it is aborted only if there is no such promise.
    constructor(
        private readonly request: RequestState,
        private readonly isInherited = false,
        private readonly source?: ClientSignal,
    ) {}

    inherited(): ClientSignal {
        return new ClientSignal(this.request, true, this);
    }

    get aborted(): boolean {
        return this.reason !== undefined && !(this.isInherited && this.request.waitUntils > 0);
    }

    get reason(): unknown {
        return (this.source ?? this).ownReason ?? this.request.abortReason;
    }

    // Aborts it although the client stays: nobody waits for the middleware that has it.
    abort(reason: Error): void {
        this.ownReason ??= reason;
        const listeners = this.request.abortListeners;
        for (const [listener, signal] of listeners ?? []) if (signal.aborted && listeners?.delete(listener) === true) listener();
    }

    addEventListener(_type: "abort", listener: () => void): void {
        if (!this.isInherited) host.watchClient(this.request.handle);
        (this.request.abortListeners ??= new Map()).set(listener, this);
    }

    removeEventListener(_type: "abort", listener: () => void): void {
        this.request.abortListeners?.delete(listener);
    }
}

// Copies the parts of a client's Request that the host releases with the exchange.
export function snapshotRequest(request: Request): void {
    void request.url;
    void request.headers;
    snapshotFacts(currentRequest());
}

// Keeps the timers, fetches and store calls of a request going until the promise has settled.
export function keepUntilSettled(handle: number, promise: Promise<unknown>): void {
    const release = () => host.keep(handle, -1);
    host.keep(handle, 1);
    settled(promise, release, release);
}

// The end of a request does not cancel the fetch of a background timer, nor its waits for a turn or for the body.
export function keepForFetch(promise: Promise<unknown>): void {
    const { request, keepsFetches } = currentContext();
    if (keepsFetches === true && !request.isEnded) keepUntilSettled(request.handle, promise);
}

// The client of the current request has disconnected. The host still has the exchange.
export function disconnect(): void {
    const request = currentRequest();
    if (request.isTopLevel) return; // no function was called
    const reason = (request.abortReason = abortError("the client disconnected"));
    if (request.received !== undefined) snapshotRequest(request.received);
    if (request.call !== undefined) keepUntilSettled(request.handle, request.call);
    request.middleware?.disconnect(reason);
    for (const [listener, signal] of request.abortListeners ?? []) if (signal.aborted) listener();
    request.abortListeners = undefined;
}

// The current request has ended, and the host has cancelled its pending operations.
export function end(): void {
    const request = currentRequest();
    const { waiting } = request;
    const reason = endedError();
    request.isEnded = true;
    request.waiting = undefined;
    for (const w of waiting?.values() ?? []) w.abort?.(reason);
    request.middleware?.abort(reason);
}

// Returns true if the running code belongs to a request that has ended.
export function isLate(): boolean {
    const request = currentRequest();
    return request.isEnded && !request.isTopLevel;
}

// Counts a call of such code. Returns true if the call must never settle.
export function isParked(): boolean {
    return ++currentRequest().lateCalls > LATE_CALLS_MAX;
}

// The result of a fetch, store call or sleep of such code.
export function lateResult(): Promise<never> {
    return isParked() ? new Promise(() => {}) : Promise.reject(endedError());
}
