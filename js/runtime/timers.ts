// setTimeout and its kin. A timer belongs to the request that set it and ends with it.

import { addWaiting, currentContext, removeWaiting, requireCurrent, switchContext } from "./current";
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

// abort is called if the request ends before the timer fires.
function start(name: string, callback: unknown, ms: unknown, repeat: boolean, args: unknown[], abort?: (reason: Error) => void): number {
    if (typeof callback !== "function") throw new TypeError(`${name}() takes a function`);
    const handle = requireCurrent(`${name}()`);
    if (isLate() && isParked()) return 0;
    const saved = currentContext();
    const delay = Math.min(Math.max(Number(ms) || 0, repeat ? 1 : 0), LONGEST_MS);
    const ticket = addWaiting(handle, {
        settle: () => {
            if (!repeat) owners.delete(ticket);
            switchContext(saved);
            try {
                (callback as Callback)(...args);
            } catch (error) {
                logLine(Level.Error, moduleOf(error), `in a ${name}() callback: ${describeAll(error)}`, error);
                toolHook.lost?.(error);
            }
        },
        fail: () => undefined,
        abort,
    });
    try {
        host.timerStart(handle, ticket, delay, repeat, abort !== undefined);
    } catch (error) {
        removeWaiting(handle, ticket);
        throw error;
    }
    owners.set(ticket, handle);
    return ticket;
}

function stop(timer: unknown): void {
    const ticket = Number(timer);
    const handle = owners.get(ticket);
    if (handle === undefined) return;
    owners.delete(ticket);
    if (removeWaiting(handle, ticket)) host.timerStop(handle, ticket);
}

// Resolves after ms. Rejects with an AbortError if the request ends first.
export function sleep(ms: number): Promise<void> {
    if (isLate()) return lateResult();
    return new Promise((resolve, reject) => void start("setTimeout", resolve, ms, false, [], reject));
}

// Forgets the timers of requests that have ended.
export function sweepTimers(isAlive: (handle: number) => boolean): void {
    for (const [ticket, handle] of owners) if (!isAlive(handle)) owners.delete(ticket);
}

const timeout = (...timer: Parameters<typeof start>): Timeout => new Timeout(() => start(...timer), stop);
const clear = (timer: unknown): void => (timer instanceof Timeout ? void timer.close() : stop(timer));

export const timers = {
    setTimeout: (f?: unknown, ms?: unknown, ...args: unknown[]) => timeout("setTimeout", f, ms, false, args),
    setInterval: (f?: unknown, ms?: unknown, ...args: unknown[]) => timeout("setInterval", f, ms, true, args),
    setImmediate: (f?: unknown, ...args: unknown[]) => timeout("setImmediate", f, 0, false, args),
    clearTimeout: (timer?: unknown) => clear(timer),
    clearInterval: (timer?: unknown) => clear(timer),
    clearImmediate: (timer?: unknown) => clear(timer),
};
