// The parts of the runtime library that these modules use, and the types of Node.js's base classes.

import type { Links } from "../runtime/node/library";

declare function require(name: "dgate:runtime"): Links;

export const links = require("dgate:runtime");
export const { builtin, bytesOf, bufferOf, host, nodeError, output } = links;

export type Done = (error?: unknown) => void;
export type Listener = (...args: never[]) => unknown;
export type Options = Record<string, unknown>;

export interface Signal {
    readonly aborted: boolean;
    readonly reason: unknown;
    addEventListener(type: "abort", listener: () => void): void;
    removeEventListener(type: "abort", listener: () => void): void;
}

export interface Emitter {
    on(name: string, listener: Listener): this;
    once(name: string, listener: Listener): this;
    emit(name: string, ...args: unknown[]): boolean;
    listenerCount(name: string): number;
}

export interface Stream extends Emitter {
    readonly destroyed: boolean;
    readonly writableEnded: boolean;
    push(chunk: Uint8Array | null): boolean;
    write(chunk: unknown, ...rest: unknown[]): boolean;
    end(...args: unknown[]): this;
    resume(): this;
    destroy(error?: unknown): this;
    _read(size: number): void;
}

export const streams = () => builtin("stream") as Record<"PassThrough" | "Readable" | "Transform" | "Writable", new (options?: object) => Stream>;

export const notSupported = (what: string): Error => nodeError(Error, "ERR_NOT_SUPPORTED", `${what} is not supported in DGate modules`);

export const invalidType = (what: string, expected: string): Error => nodeError(TypeError, "ERR_INVALID_ARG_TYPE", `${what} must be ${expected}`);

// Returns a function that throws when it is called or constructed.
export function failing(name: string): () => never {
    return function () {
        throw notSupported(name);
    };
}

export function abortError(signal: Signal): Error {
    return Object.assign(new Error("The operation was aborted", { cause: signal.reason }), { name: "AbortError", code: "ABORT_ERR" });
}
