// The Node.js library of js/node/main.ts, linked to the runtime library.

import { fetchErrorCodes } from "../errors";
import { host } from "../host";
import { keepForFetch } from "../request_end";
import { startLease } from "../timers";
import { bufferOf, bytesOf, nodeError, output } from "./bytes";
import { findBuiltin, registry } from "./registry";

type Library = typeof import("../../node/main");

const links = () => ({ builtin: findBuiltin, bytesOf, bufferOf, crypto: () => registry.crypto(), fetchErrorCodes, host, keepForFetch, nodeError, output, startLease });
export type Links = ReturnType<typeof links>;

// The packages write "util/" to avoid Node.js's own module.
const external = (name: string): unknown => (name === "dgate:runtime" ? links() : findBuiltin(name.replace(/\/$/, "")));

function evaluate(): Library {
    const module = { exports: {} };
    host.nodeLibrary()(module, external);
    return module.exports as Library;
}

let library: Library | undefined;
let depth = 0; // of the loads on the stack
let entry = 0; // the VM entry of the outermost

export function loadNode<T = object>(name: keyof Library): T {
    // A limit has stopped an earlier load, and the bundle has cached the incomplete file.
    if (depth > 0 && entry !== registry.entry()) [library, depth] = [undefined, 0];
    entry = registry.entry();
    depth++;
    try {
        return (library ??= evaluate())[name]() as T;
    } finally {
        depth--; // a limit skips this
    }
}

// Adds members to a module that load their part of the library when they are read.
export function addLazily<T extends object>(module: T, from: keyof Library, names: readonly string[]): T {
    for (const name of names)
        Object.defineProperty(module, name, {
            configurable: true,
            enumerable: true,
            get: () => loadNode<Record<string, unknown>>(from)[name],
            set: (value: unknown) => void Object.defineProperty(module, name, { value, writable: true }),
        });
    return module;
}
