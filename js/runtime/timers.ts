// setTimeout and its kin, as modules and the runtime call them.

import { isLate, lateResult } from "./request_end";
import { Timeout } from "./timeout";
import { numberedTimer, Timer, type Callback } from "./timer";

function timeout(name: string, callback: unknown, ms: unknown, repeat: boolean, args: unknown[]): Timeout {
    if (typeof callback !== "function") throw new TypeError(`${name}() takes a function`);
    const timer = new Timer(name, callback as Callback, ms, repeat, args);
    timer.start();
    return (timer.receiver = new Timeout(timer));
}

function clear(timer: unknown): void {
    if (timer instanceof Timeout) timer.close();
    else if (timer !== undefined) numberedTimer(Number(timer))?.close();
}

// For the runtime's own timers, which end with the current request or background.
// abort is called if the request ends before the timer fires.
export function startTimer(callback: () => void, ms: unknown, abort?: (reason: Error) => void): Timer {
    const timer = new Timer("setTimeout", callback, ms, false, []);
    timer.abort = abort;
    timer.startInRequest();
    return timer;
}

// A timer that never fires, even on a fake clock. abort is called if the request ends before it is stopped.
export function startLease(abort: (reason: Error) => void): Timer {
    const timer = Object.assign(new Timer("setTimeout", () => undefined, 0, false, []), { delay: Infinity, abort });
    timer.startInRequest();
    return timer;
}

// Resolves after ms. Rejects with an AbortError if the request ends first.
export function sleep(ms: number): Promise<void> {
    if (isLate()) return lateResult();
    return new Promise((resolve, reject) => void startTimer(resolve, ms, reject));
}

export const timers = {
    setTimeout: (f?: unknown, ms?: unknown, ...args: unknown[]) => timeout("setTimeout", f, ms, false, args),
    setInterval: (f?: unknown, ms?: unknown, ...args: unknown[]) => timeout("setInterval", f, ms, true, args),
    setImmediate: (f?: unknown, ...args: unknown[]) => timeout("setImmediate", f, 0, false, args),
    clearTimeout: (timer?: unknown) => clear(timer),
    clearInterval: (timer?: unknown) => clear(timer),
    clearImmediate: (timer?: unknown) => clear(timer),
};
