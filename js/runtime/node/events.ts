// node:events: the package events, and on().

import { streams } from "../web/streams";
import { loadPackage } from "./packages";

type Listener = (...args: unknown[]) => void;

interface Emitter {
    on(name: unknown, listener: Listener): unknown;
    off(name: unknown, listener: Listener): unknown;
}

interface Signal {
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

export const eventsModule: object = Object.assign(loadPackage("events") as object, { on });
