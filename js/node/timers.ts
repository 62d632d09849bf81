// node:timers and node:timers/promises, over the global timers.

import { abortError, type Signal } from "./runtime";

interface TimerOptions {
    signal?: Signal;
}

function wait<T>(ms = 1, value?: T, { signal }: TimerOptions = {}): Promise<T | undefined> {
    return new Promise((resolve, reject) => {
        if (signal?.aborted === true) throw abortError(signal);
        const abort = (): void => {
            clearTimeout(timer);
            reject(abortError(signal as Signal));
        };
        const timer = setTimeout(() => {
            signal?.removeEventListener("abort", abort);
            resolve(value);
        }, ms);
        signal?.addEventListener("abort", abort);
    });
}

function repeat<T>(ms = 1, value?: T, options?: TimerOptions): AsyncIterableIterator<T | undefined> {
    let due: number | undefined;
    let isDone = false;
    const finish = (): Promise<IteratorResult<T | undefined>> => {
        isDone = true;
        return Promise.resolve({ done: true, value: undefined });
    };
    return {
        next() {
            if (isDone) return finish();
            due = (due ?? performance.now()) + ms;
            return wait(Math.max(due - performance.now(), 0), undefined, options).then(() => ({ done: false, value }));
        },
        return: finish,
        [Symbol.asyncIterator]() {
            return this;
        },
    };
}

export const promises = {
    setTimeout: wait,
    setImmediate: <T>(value?: T, options?: TimerOptions) => wait(0, value, options),
    setInterval: repeat,
    scheduler: { wait: (ms: number, options?: TimerOptions) => wait(ms, undefined, options), yield: () => wait(0) },
};

export const timers = { setTimeout, setInterval, setImmediate, clearTimeout, clearInterval, clearImmediate, promises };
