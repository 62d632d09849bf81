// node:events: the package events, and the functions that it lacks.

import { streams } from "../web/streams";
import { loadPackage } from "./packages";

type Listener = (...args: unknown[]) => void;

interface Emitter {
    on(name: unknown, listener: Listener): unknown;
    off(name: unknown, listener: Listener): unknown;
    removeListener(name: unknown, listener: Listener): unknown;
}

interface Signal {
    readonly aborted: boolean;
    readonly reason: unknown;
    throwIfAborted(): void;
    addEventListener(type: "abort", listener: () => void): void;
    removeEventListener(type: "abort", listener: () => void): void;
}

// Returns an async iterator of the arguments of each event. An "error" event or the signal ends it.
function on(emitter: Emitter, name: unknown, { signal }: { signal?: Signal } = {}): AsyncIterable<unknown[]> {
    signal?.throwIfAborted();
    let stop = (): void => undefined;
    const events = new (streams().ReadableStream)<unknown[]>({
        start(controller) {
            const take: Listener = (...args) => controller.enqueue(args);
            const fail: Listener = (error) => {
                stop();
                controller.error(error);
            };
            const abort = (): void => fail(signal?.reason);
            emitter.on(name, take);
            if (name !== "error") emitter.on("error", fail);
            signal?.addEventListener("abort", abort);
            stop = () => {
                emitter.off(name, take);
                emitter.off("error", fail);
                signal?.removeEventListener("abort", abort);
            };
        },
        cancel: () => stop(),
    });
    return events.values();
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

const EventEmitter = loadPackage("events") as { defaultMaxListeners: number; prototype: { emit: Listener } };

// An EventTarget has no limit.
function setMaxListeners(count: number, ...sources: { setMaxListeners?(count: number): void }[]): void {
    if (sources.length === 0) EventEmitter.defaultMaxListeners = count;
    for (const source of sources) source.setMaxListeners?.(count);
}

function getEventListeners(source: { listeners?(name: unknown): unknown[] }, name: unknown): unknown[] {
    if (source.listeners === undefined) throw new TypeError("getEventListeners() of an EventTarget is not supported in DGate modules");
    return source.listeners(name);
}

const errorMonitor = Symbol("events.errorMonitor");
const { emit } = EventEmitter.prototype;
EventEmitter.prototype.emit = function (this: unknown, ...args) {
    if (args[0] === "error") emit.call(this, errorMonitor, ...args.slice(1));
    return emit.apply(this, args);
};

export const eventsModule: object = Object.assign(EventEmitter, { addAbortListener, errorMonitor, getEventListeners, on, once, setMaxListeners });
