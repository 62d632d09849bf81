// The CPU limit where the engine's own watchdog cannot see: it measures one entry into JavaScript, and every
// microtask is one. So jobs are counted here, and the host is asked now and then.

import { bindCallback } from "./async_context";
import { currentContext, switchContext, visitNumber } from "./current";
import { host } from "./host";

const JOBS_PER_TICK = 128;
let jobs = JOBS_PER_TICK;

function tick(): void {
    jobs = JOBS_PER_TICK;
    if (!host.tick()) return;
    jobs = 0; // until it is answered otherwise, every job asks
    throw new Error("the CPU limit is reached");
}

const nativeThen = Promise.prototype.then;
let used = false; // promises, in this entry

function then(this: Promise<unknown>, fulfilled: never, rejected: never): Promise<unknown> {
    if (--jobs <= 0) tick();
    used = true;
    return nativeThen.call(this, bindCallback(fulfilled), bindCallback(rejected));
}

function seal(target: object, name: PropertyKey, value: unknown): void {
    Object.defineProperty(target, name, { value, writable: false, enumerable: false, configurable: false });
}

// What would run code outside of the limits, or block the thread.
const REMOVED = ["Atomics", "FinalizationRegistry", "SharedArrayBuffer", "WebAssembly"];

// For wasm/, which may load after a module has replaced these.
export const saved = {
    webAssembly: (globalThis as { WebAssembly?: unknown }).WebAssembly,
    apply: Reflect.apply,
    ownKeys: Reflect.ownKeys,
    setPrototypeOf: Object.setPrototypeOf,
};

export function installBudget(): void {
    seal(Promise.prototype, "then", then);
    // Deleting one of them would make the engine create all its lazy globals.
    for (const name of REMOVED) Object.defineProperty(globalThis, name, { value: undefined, writable: true, configurable: true });
}

// A promise that is resolved with somebody's own thenable has its "then" called by a job without any then() of ours, and so
// has whoever is resolved by that: an endless chain that is not counted. So is "await" in a loop, where nobody calls then().
// To make such promises code has to name them, or to have an async function.
const NAMES = ["async", "Promise", "constructor", "fromAsync"];
const { apply } = Reflect;
const { includes } = String.prototype;
const { toString } = Function.prototype;
let named = false; // in the code of a module of this context

export function watchSource(wrapper: unknown): void {
    const source: string = apply(toString, wrapper, []);
    for (const name of NAMES) named = named || apply(includes, source, [name]);
}

let drainingEntry = 0; // the VM entry whose promise jobs run
const afterJobs: ((value: undefined) => void)[] = [];

// At the end of an entry: what promises put off runs now, as a part of it, and so within its limit.
export function drain(): void {
    if ((!used && !named) || drainingEntry === visitNumber()) return;
    const context = currentContext();
    drainingEntry = visitNumber();
    host.drain();
    drainingEntry = 0;
    used = false;
    while (afterJobs.length > 0) {
        afterJobs.shift()?.(undefined);
        drain();
    }
    switchContext(context);
}

// Calls back once the promise jobs that are queued have run, and those that they queue.
export function afterDrain(callback: () => void): void {
    const bound = bindCallback(callback);
    settled(Promise.resolve(), () => (drainingEntry === visitNumber() ? afterJobs.push(bound) : callback()), () => {});
}

// Without the counting: for the runtime's own continuations.
export function settled(p: Promise<unknown>, fulfilled: (v: unknown) => void, rejected: (e: unknown) => void): void {
    used = true;
    nativeThen.call(p, bindCallback(fulfilled) as never, bindCallback(rejected) as never);
}

// As settled(), for callbacks that restore their context themselves. Returns the promise.
export function settledUnbound(value: PromiseLike<unknown>, fulfilled: (v: unknown) => void, rejected: (e: unknown) => void): Promise<unknown> {
    const promise = (value as { then: unknown }).then === then ? (value as Promise<unknown>) : Promise.resolve(value);
    used = true;
    nativeThen.call(promise, fulfilled as never, rejected as never);
    return promise;
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
    if (value === null || (typeof value !== "object" && typeof value !== "function")) return false;
    return typeof (value as { then?: unknown }).then === "function";
}
