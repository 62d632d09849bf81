// setTimeout and its kin. A timer belongs to the request that set it and ends with it, unless
// background.ts gives it to a module instance.

import { backgroundForTimer } from "./background";
import { addWaiting, currentContext, isCurrent, removeWaiting, requireCurrent, switchContext, type RequestState } from "./current";
import { logLine } from "./console";
import { describeAll, moduleOf } from "./errors";
import { host, Level } from "./host";
import { isLate, isParked, lateResult } from "./request_end";
import { Timeout } from "./timeout";
import { toolHook } from "./tool_hook";

type Callback = (...args: unknown[]) => void;

// By ticket: the request that it belongs to, to find it again in clearTimeout().
const owners = new Map<number, number>();
const LONGEST_MS = 2 ** 31 - 1;

function invoke(name: string, callback: Callback, args: unknown[]): void {
    try {
        callback(...args);
    } catch (error) {
        logLine(Level.Error, moduleOf(error), `in a ${name}() callback: ${describeAll(error)}`, error);
        toolHook.lost?.(error);
    }
}

// Returns 0 if an optional timer finds no room.
function add(handle: number, ms: unknown, repeat: boolean, fire: () => void, abort?: (reason: Error) => void, isOptional = false): number {
    const delay = Math.min(Math.max(Number(ms) || 0, repeat ? 1 : 0), LONGEST_MS);
    const settle = (): void => {
        if (!repeat) owners.delete(ticket);
        fire();
    };
    const ticket = addWaiting(handle, { settle, fail: () => undefined, abort });
    let isStarted = false;
    try {
        isStarted = host.timerStart(handle, ticket, delay, repeat, abort !== undefined, isOptional) !== false;
    } finally {
        if (isStarted) owners.set(ticket, handle);
        else removeWaiting(handle, ticket);
    }
    return isStarted ? ticket : 0;
}

// abort is called if the request ends before the timer fires.
function startInRequest(name: string, callback: Callback, ms: unknown, repeat: boolean, args: unknown[], abort?: (reason: Error) => void): number {
    const handle = requireCurrent(`${name}()`);
    if (isLate() && isParked()) return 0;
    const saved = currentContext();
    const fire = (): void => {
        switchContext(saved);
        invoke(name, callback, args);
    };
    return add(handle, ms, repeat, fire, abort);
}

// The callback runs as its request while that lasts, and in the background afterwards. Timers that requests forget to
// clear must not fail other requests, so beyond a limit a timer stays with its request: the result is then 0.
function startInBackground(background: RequestState, name: string, callback: Callback, ms: unknown, repeat: boolean, args: unknown[]): number {
    const saved = currentContext();
    const { request } = saved;
    const fire = (): void => {
        if (!request.isEnded && host.alive(request.handle))
            switchContext(request.isTopLevel ? saved : { ...(saved !== request && saved), request, keepsFetches: true });
        invoke(name, callback, args);
    };
    return add(background.handle, ms, repeat, fire, undefined, !request.isTopLevel && !request.isEnded);
}

function start(name: string, callback: unknown, ms: unknown, repeat: boolean, args: unknown[]): number {
    if (typeof callback !== "function") throw new TypeError(`${name}() takes a function`);
    const background = ifLoaded("./background") ? backgroundForTimer() : undefined;
    const ticket = background === undefined ? 0 : startInBackground(background, name, callback as Callback, ms, repeat, args);
    return ticket !== 0 ? ticket : startInRequest(name, callback as Callback, ms, repeat, args);
}

// For the runtime's own timers, which end with the current request or background.
export const startTimer = (name: string, callback: () => void, ms: unknown): number => startInRequest(name, callback, ms, false, []);
export const stopTimer = (ticket: number): void => stop(ticket);

function stop(timer: unknown): void {
    const ticket = Number(timer);
    const handle = owners.get(ticket);
    if (handle === undefined) return;
    owners.delete(ticket);
    if (removeWaiting(handle, ticket) && (isCurrent(handle) || host.alive(handle))) host.timerStop(handle, ticket);
}

// Resolves after ms. Rejects with an AbortError if the request ends first.
export function sleep(ms: number): Promise<void> {
    if (isLate()) return lateResult();
    return new Promise((resolve, reject) => void startInRequest("setTimeout", resolve as Callback, ms, false, [], reject));
}

// Forgets the timers of requests that have ended.
export function sweepTimers(isAlive: (handle: number) => boolean): void {
    for (const [ticket, handle] of owners) if (!isAlive(handle)) owners.delete(ticket);
}

const timeout = (name: string, callback: unknown, ms: unknown, repeat: boolean, args: unknown[]): Timeout =>
    new Timeout(() => start(name, callback, ms, repeat, args), stop);
const clear = (timer: unknown): void => (timer instanceof Timeout ? void timer.close() : stop(timer));

export const timers = {
    setTimeout: (f?: unknown, ms?: unknown, ...args: unknown[]) => timeout("setTimeout", f, ms, false, args),
    setInterval: (f?: unknown, ms?: unknown, ...args: unknown[]) => timeout("setInterval", f, ms, true, args),
    setImmediate: (f?: unknown, ...args: unknown[]) => timeout("setImmediate", f, 0, false, args),
    clearTimeout: (timer?: unknown) => clear(timer),
    clearInterval: (timer?: unknown) => clear(timer),
    clearImmediate: (timer?: unknown) => clear(timer),
};
