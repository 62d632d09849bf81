// node:events: the package events, and the functions that it lacks.

import { addLazily } from "./library";
import { loadPackage } from "./packages";

type Listener = (...args: unknown[]) => void;

interface Emitter {
    on(name: unknown, listener: Listener): unknown;
    removeListener(name: unknown, listener: Listener): unknown;
}

interface Signal {
    readonly aborted: boolean;
    readonly reason: unknown;
    addEventListener(type: "abort", listener: () => void): void;
    removeEventListener(type: "abort", listener: () => void): void;
}

interface Target {
    addEventListener(name: unknown, listener: Listener): void;
    removeEventListener(name: unknown, listener: Listener): void;
}

// Returns the function that removes the listener.
function listen(source: Emitter | Target, name: unknown, listener: Listener): () => void {
    if ("on" in source) source.on(name, listener);
    else source.addEventListener(name, listener);
    return () => void ("on" in source ? source.removeListener(name, listener) : source.removeEventListener(name, listener));
}

function once(source: Emitter | Target, name: unknown, { signal }: { signal?: Signal } = {}): Promise<unknown[]> {
    const removers: (() => void)[] = [];
    return new Promise((resolve, reject) => {
        const settle = <T>(how: (value: T) => void, value: T): void => {
            for (const remove of removers) remove();
            how(value);
        };
        const abort = (): void =>
            settle(reject, Object.assign(new Error("The operation was aborted", { cause: signal?.reason }), { name: "AbortError", code: "ABORT_ERR" }));
        if (signal?.aborted === true) return abort();
        removers.push(listen(source, name, (...args) => settle(resolve, args)));
        if (name !== "error" && "on" in source) removers.push(listen(source, "error", (error) => settle(reject, error)));
        if (signal !== undefined) removers.push(listen(signal, "abort", abort));
    });
}

function addAbortListener(signal: Signal, listener: Listener): object {
    if (signal.aborted) void Promise.resolve().then(() => listener());
    return { [(Symbol as unknown as { dispose: symbol }).dispose]: listen(signal, "abort", listener) };
}

interface Methods {
    _events?: Record<string, Listener | Listener[] | undefined>;
    emit(name: unknown, ...args: unknown[]): boolean;
    listenerCount(name: unknown, listener?: unknown): number;
    listeners(name: unknown): unknown[];
    rawListeners(name: unknown): ((...args: unknown[]) => unknown)[];
}

const Base = loadPackage("events") as { (this: object): void; defaultMaxListeners: number; prototype: Methods };
const capturing = new WeakSet<object>();
const captureRejectionSymbol = Symbol.for("nodejs.rejection");

// The package's constructor takes no options.
function EventEmitter(this: object, options?: { captureRejections?: boolean } | null): void {
    Base.call(this);
    if (options?.captureRejections === true || EventEmitter.captureRejections) capturing.add(this);
}
EventEmitter.captureRejections = false;
Object.defineProperties(EventEmitter, { ...Object.getOwnPropertyDescriptors(Base), name: { value: "EventEmitter" } } as PropertyDescriptorMap);
Base.prototype.constructor = EventEmitter;

function emitCapturing(emitter: Methods, name: unknown, args: unknown[]): boolean {
    const listeners = emitter.rawListeners(name);
    const report = (error: unknown): void => {
        const handler = (emitter as unknown as Record<symbol, Listener | undefined>)[captureRejectionSymbol];
        if (handler !== undefined) handler.call(emitter, error, name, ...args);
        else emitter.emit("error", error);
    };
    for (const listener of listeners) {
        const result = listener.apply(emitter, args) as Partial<PromiseLike<unknown>> | undefined;
        if (typeof result?.then === "function") result.then(undefined, report);
    }
    return listeners.length > 0;
}

// An EventTarget has no limit.
function setMaxListeners(count: number, ...sources: { setMaxListeners?(count: number): void }[]): void {
    if (sources.length === 0) Base.defaultMaxListeners = count;
    for (const source of sources) source.setMaxListeners?.(count);
}

function getEventListeners(source: { listeners?(name: unknown): unknown[] }, name: unknown): unknown[] {
    if (source.listeners === undefined) throw new TypeError("getEventListeners() of an EventTarget is not supported in DGate modules");
    return source.listeners(name);
}

const errorMonitor = Symbol("events.errorMonitor");
const { emit, listenerCount } = Base.prototype;

function emitAny(this: Methods, name: unknown, ...args: unknown[]): boolean {
    if (name !== "error") return capturing.has(this) ? emitCapturing(this, name, args) : emit.call(this, name, ...args);
    const [context] = args;
    emit.call(this, errorMonitor, ...args);
    if (this._events?.error !== undefined || context instanceof Error) return emit.call(this, name, ...args);
    const text = (context as { message?: unknown } | undefined)?.message ?? (typeof context === "object" ? "see its context" : context);
    throw Object.assign(new Error(`Unhandled error. (${String(text)})`), { code: "ERR_UNHANDLED_ERROR", context });
}

// Most events have at most one listener and two arguments. They need no array.
/* eslint-disable prefer-rest-params */
Base.prototype.emit = function (this: Methods, name, first, second) {
    const listeners = this._events?.[name as string];
    const count = arguments.length - 1;
    if (listeners === undefined && name !== "error") return false;
    if (typeof listeners !== "function" || name === "error" || count > 2 || capturing.has(this)) return Reflect.apply(emitAny, this, arguments) as boolean;
    if (count === 2) listeners.call(this, first, second);
    else if (count === 1) listeners.call(this, first);
    else listeners.call(this);
    return true;
};
/* eslint-enable prefer-rest-params */
Base.prototype.listenerCount = function (this: Methods, name, listener) {
    return listener == null ? listenerCount.call(this, name) : this.listeners(name).filter((other) => other === listener).length;
};

export const eventsModule: object = Object.assign(EventEmitter, {
    EventEmitter,
    addAbortListener,
    captureRejectionSymbol,
    errorMonitor,
    getEventListeners,
    once,
    setMaxListeners,
});
addLazily(eventsModule, "eventsOn", ["on"]);
