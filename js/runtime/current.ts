// The async context: the request that the running code belongs to. Each VM entry sets it, and
// async_context.ts carries it across promises and timers.

import { GatewayError } from "./errors";
import { host, Num } from "./host";
import type { LongNumbers } from "./long_numbers";
import type { MiddlewareCall } from "./middleware/call";
import type { Untrusted } from "./own_origin";
import type { Request } from "./web/request";

// What the host rejects with, unless it has only a text.
export type Failure = [text: string, code: string];

export interface Waiting {
    settle(value: unknown): void;
    fail(text: string, code?: string): void;
    abort?: ((reason: Error) => void) | undefined; // the request has ended first
}

// The state of one request, or of the top-level code of a route's modules. It is also the
// request's initial context.
//
// The engine sizes an object by the assignments in its constructor. Class fields would not fit,
// and would cost further allocations for each request.
export class RequestState implements AsyncContext {
    declare readonly request: RequestState;
    declare readonly handle: number;
    // False if the route has a module whose "await" is not instrumented. Such code may continue in
    // the context of another request.
    declare readonly isTracked: boolean;
    declare isTopLevel: boolean;
    declare isEnded: boolean; // set once JavaScript learns of it, which may be never
    declare waiting: Map<number, Waiting> | undefined; // by ticket
    declare call: Promise<unknown> | undefined; // the promise that the running call waits for
    declare received: Request | undefined; // given to an application
    declare middleware: MiddlewareCall | undefined; // the layer that runs
    declare untrusted: Untrusted | undefined;
    declare waitUntils: number; // unsettled promises of ctx.waitUntil()
    declare abortReason: Error | undefined; // set when the client disconnects
    declare abortListeners: Map<() => void, { readonly aborted: boolean }> | undefined;
    declare lateCalls: number; // fetches, store calls and timers attempted after the end
    declare longNumbers?: LongNumbers; // rare, so the constructor leaves it out
    declare looks?: Set<string>; // likewise: the limits that have admitted it with a cost of 0

    constructor(handle: number, isTracked: boolean) {
        this.request = this;
        this.handle = handle;
        this.isTracked = isTracked;
        this.isTopLevel = false;
        this.isEnded = false;
        this.waiting = undefined;
        this.call = undefined;
        this.received = undefined;
        this.untrusted = undefined;
        this.middleware = undefined;
        this.waitUntils = 0;
        this.abortReason = undefined;
        this.abortListeners = undefined;
        this.lateCalls = 0;
    }
}

// Immutable, so that saving it is copying a reference. Values that are scoped more narrowly than
// a request, as the stores of AsyncLocalStorage are, belong here, in a derived context.
export interface AsyncContext {
    readonly request: RequestState;
    readonly keepsFetches?: boolean; // of a background timer: its fetches outlive the request
}

export const SLOT_MASK = 0xffff; // the slot in a handle: src/script/vm/script_vm.c

const NO_REQUEST: AsyncContext = Object.assign(new RequestState(0, false), { isTopLevel: true, isEnded: true });

let context = NO_REQUEST;
let current = 0; // the handle that host functions are called with
let entered = 0; // the handle of the VM entry
let visits = 0;
let tickets = 0;
// The initial context of each request, by slot.
const roots: (RequestState | undefined)[] = [];

export function rootOf(handle: number): RequestState | undefined {
    const root = roots[handle & SLOT_MASK];
    return root !== undefined && root.handle === handle ? root : undefined;
}

// Begins a VM entry for a request that has been called before; 0: for none.
export function setCurrent(handle: number): void {
    context = rootOf(handle) ?? NO_REQUEST;
    current = entered = handle;
    visits++;
}

// Begins a VM entry that calls a function, which may be the first one of the request.
export function beginCall(handle: number, isTracked: boolean): void {
    context = rootOf(handle) ?? (roots[handle & SLOT_MASK] = new RequestState(handle, isTracked));
    current = entered = handle;
    visits++;
}

// Adds the state of a run that no call begins: a background.
export function addRoot(handle: number): RequestState {
    return (roots[handle & SLOT_MASK] = new RequestState(handle, true));
}

// The run that the VM entry began for.
export function enteredRequest(): RequestState | undefined {
    return rootOf(entered);
}

export function currentContext(): AsyncContext {
    return context;
}

export function currentRequest(): RequestState {
    return context.request;
}

// The request that fetches count for. For top-level code, that is the one that woke it.
export function servedRequest(): RequestState {
    const { request } = context;
    return request.isTopLevel ? (rootOf(current) ?? request) : request;
}

export function switchContext(next: AsyncContext): void {
    if (next === context) return;
    context = next;
    const { request } = next;
    // Top-level code that outlives the load, such as a queue's loop, has no request of its own.
    // Its timers and fetches count for the request that woke it.
    const handle = request.isTopLevel && request.isEnded ? entered : request.handle;
    if (handle === current) return;
    current = handle;
    if (!host.resume(handle)) request.isEnded = true;
}

// Each visit has a number of its own.
export function visitNumber(): number {
    return visits;
}

export function isCurrent(handle: number): boolean {
    return handle === current;
}

// The request at hand. what is named in the error when there is none.
export function requireCurrent(what: string): number {
    if (current === 0) throw new GatewayError(`${what} is not available while a module is loading, unless its top-level code has an "await"`);
    return current;
}

// Throws when that request is over: what was read of it before is not given any more, either.
export function requireAlive(handle: number): void {
    if (handle !== current) host.number(handle, Num.ContentLength);
}

// Throws unless the running code belongs to owner. An owner of 0 means any request.
export function requireOwner(owner: number, what: string): void {
    if (owner !== current && owner !== 0) throw new TypeError(`${what} belongs to another request`);
}

export function nextTicket(): number {
    return ++tickets;
}

export function putWaiting(handle: number, ticket: number, w: Waiting): void {
    const request = rootOf(handle);
    if (request !== undefined) (request.waiting ??= new Map()).set(ticket, w);
}

export function addWaiting(handle: number, w: Waiting): number {
    const ticket = nextTicket();
    putWaiting(handle, ticket, w);
    return ticket;
}

export function removeWaiting(handle: number, ticket: number): boolean {
    return rootOf(handle)?.waiting?.delete(ticket) === true;
}

export function takeWaiting(handle: number, ticket: number, keep: boolean): Waiting | undefined {
    const waiting = rootOf(handle)?.waiting;
    const w = waiting?.get(ticket);
    if (!keep) waiting?.delete(ticket);
    return w;
}

// Releases the state of requests that have ended.
export function sweepRequests(isAlive: (handle: number) => boolean): void {
    for (let i = 0; i < roots.length; i++) {
        const request = roots[i];
        if (request === undefined || isAlive(request.handle)) continue;
        request.isEnded = true;
        request.waiting = request.call = request.abortListeners = undefined;
        roots[i] = undefined;
    }
    while (roots.length > 0 && roots[roots.length - 1] === undefined) roots.pop();
}
