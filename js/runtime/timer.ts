// Timer: a timer of the host and its callback. It belongs to the request that set it and ends with it, unless
// background.ts gives it to a module instance.

import { backgroundForTimer } from "./background";
import { addWaiting, currentContext, isCurrent, removeWaiting, requireCurrent, switchContext, type AsyncContext, type Waiting } from "./current";
import { logLine } from "./console";
import { describeAll } from "./error_report";
import { moduleOf } from "./errors";
import { host, Level } from "./host";
import { isLate, isParked } from "./request_end";
import { toolHook } from "./tool_hook";

export type Callback = (...args: unknown[]) => void;

const LONGEST_MS = 2 ** 31 - 1;
// The running timers whose number a module has read, for clearTimeout(number).
const numbered = new Map<number, Timer>();

// A pool sets and clears a timer for each query, so a timer is one object without closures or class fields.
export class Timer implements Waiting {
    declare readonly name: string;
    declare readonly callback: Callback;
    declare readonly delay: number;
    declare readonly repeat: boolean;
    declare readonly args: unknown[];
    declare receiver: object | undefined; // `this` of the callback
    declare abort: ((reason: Error) => void) | undefined;
    declare saved: AsyncContext | undefined; // undefined: it is not running
    declare handle: number;
    declare ticket: number;
    declare number: number; // 0: it was not read
    declare isInBackground: boolean;
    declare isClosed: boolean;

    constructor(name: string, callback: Callback, ms: unknown, repeat: boolean, args: unknown[]) {
        this.name = name;
        this.callback = callback;
        this.delay = Math.min(Math.max(Number(ms) || 0, repeat ? 1 : 0), LONGEST_MS);
        this.repeat = repeat;
        this.args = args;
        this.receiver = undefined;
        this.abort = undefined;
        this.saved = undefined;
        this.handle = 0;
        this.ticket = 0;
        this.number = 0;
        this.isInBackground = false;
        this.isClosed = false;
    }

    // Timers that requests forget to clear must not fail other requests, so beyond a limit a timer stays with its request.
    start(): void {
        const background = ifLoaded("./background") ? backgroundForTimer() : undefined;
        const { request } = currentContext();
        this.isInBackground = background !== undefined && this.arm(background.handle, !request.isTopLevel && !request.isEnded);
        if (!this.isInBackground) this.startInRequest();
    }

    startInRequest(): void {
        const handle = requireCurrent(`${this.name}()`);
        if (!(isLate() && isParked())) this.arm(handle, false);
    }

    // Returns false if an optional timer finds no room.
    private arm(handle: number, isOptional: boolean): boolean {
        const ticket = addWaiting(handle, this);
        let isStarted = false;
        try {
            isStarted = host.timerStart(handle, ticket, this.delay, this.repeat, this.abort !== undefined, isOptional) !== false;
        } finally {
            if (!isStarted) removeWaiting(handle, ticket);
        }
        if (!isStarted) return false;
        this.handle = handle;
        this.ticket = ticket;
        this.saved = currentContext();
        if (this.number !== 0) numbered.set(this.number, this);
        return true;
    }

    private end(): void {
        this.saved = undefined;
        if (this.number !== 0) numbered.delete(this.number);
    }

    stop(): void {
        const { handle, ticket } = this;
        if (this.saved === undefined) return;
        this.end();
        if (removeWaiting(handle, ticket) && (isCurrent(handle) || host.alive(handle))) host.timerStop(handle, ticket);
    }

    close(): void {
        this.isClosed = true;
        this.stop();
    }

    // The number stays the same when the timer starts again.
    toNumber(): number {
        this.number ||= this.ticket;
        if (this.saved !== undefined) numbered.set(this.number, this);
        return this.number;
    }

    // The callback of a background timer runs as its request while that lasts, and in the background afterwards.
    settle(): void {
        const { saved, callback } = this;
        if (saved === undefined) return;
        const { request } = saved;
        if (!this.repeat) this.end();
        if (!this.isInBackground) switchContext(saved);
        else if (!request.isEnded && host.alive(request.handle))
            switchContext(request.isTopLevel ? saved : { ...(saved !== request && saved), request, keepsFetches: true });
        try {
            Reflect.apply(callback, this.receiver, this.args);
        } catch (error) {
            logLine(Level.Error, moduleOf(error), `in a ${this.name}() callback: ${describeAll(error)}`, error);
            toolHook.lost?.(error);
        }
    }

    fail(): void {}
}

export const numberedTimer = (number: number): Timer | undefined => numbered.get(number);

// Forgets the timers of requests that have ended.
export function sweepTimers(isAlive: (handle: number) => boolean): void {
    for (const [number, timer] of numbered) if (!isAlive(timer.handle)) numbered.delete(number);
}
