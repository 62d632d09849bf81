// on() of node:events: the arguments of each event, as an async iterator. An "error" event, the signal or an
// event in `close` ends it, after the events that came before.

import { abortError, type Signal } from "./runtime";

type Listener = (...args: unknown[]) => void;
type Result = IteratorResult<unknown[], undefined>;

interface Source {
    on?(name: unknown, listener: Listener): unknown;
    removeListener(name: unknown, listener: Listener): unknown;
    addEventListener(name: unknown, listener: Listener): void;
    removeEventListener(name: unknown, listener: Listener): void;
    pause(): void;
    resume(): void;
}

interface Options {
    signal?: Signal;
    close?: unknown[];
    highWaterMark?: number;
    lowWaterMark?: number;
}

export function on(source: Source, name: unknown, { signal, close = [], highWaterMark = Infinity, lowWaterMark = 1 }: Options = {}): AsyncIterableIterator<unknown[]> {
    if (signal?.aborted === true) throw abortError(signal);
    const queue: unknown[][] = [];
    const readers: ((result: Result | Promise<Result>) => void)[] = [];
    const removers: (() => void)[] = [];
    let failure: { error: unknown } | undefined; // until a reader has seen it
    let isOpen = true;
    let isPaused = false;

    const last = (): Promise<Result> => {
        const seen = failure;
        failure = undefined;
        return seen === undefined ? Promise.resolve({ done: true, value: undefined }) : Promise.reject(seen.error as Error);
    };
    const finish = (): void => {
        isOpen = false;
        for (const remove of removers.splice(0)) remove();
        for (const reader of readers.splice(0)) reader(last());
    };
    const fail = (error: unknown): void => {
        failure = { error };
        finish();
    };
    const listen = (target: Source, event: unknown, listener: Listener): void => {
        const isEmitter = target.on !== undefined;
        target[isEmitter ? "on" : "addEventListener"]?.(event, listener);
        removers.push(() => void target[isEmitter ? "removeListener" : "removeEventListener"](event, listener));
    };

    listen(source, name, (...value) => {
        if (readers.length > 0) return readers.shift()?.({ done: false, value });
        if (queue.push(value) <= highWaterMark || isPaused) return;
        isPaused = true;
        source.pause();
    });
    if (name !== "error" && source.on !== undefined) listen(source, "error", fail);
    for (const event of close) listen(source, event, finish);
    if (signal !== undefined) listen(signal as unknown as Source, "abort", () => fail(abortError(signal)));

    return {
        next() {
            const value = queue.shift();
            if (value === undefined) return isOpen ? new Promise<Result>((resolve) => readers.push(resolve)) : last();
            if (isPaused && queue.length < lowWaterMark) {
                isPaused = false;
                source.resume();
            }
            return Promise.resolve({ done: false, value });
        },
        return() {
            finish();
            return Promise.resolve({ done: true, value: undefined });
        },
        throw(error: unknown) {
            fail(error);
            return last();
        },
        [Symbol.asyncIterator]() {
            return this;
        },
    };
}
