// The WebAssembly object that modules see. Its classes have the engine's prototypes, but constructors of their own.

import { saved } from "../budget";
import { host } from "../host";
import { HOOKS, instantiate, isModule } from "./instantiate";
import { ELEMENT_BYTES, Lease, leases, PAGE_BYTES } from "./lease";
import { dictionary, native, type Dictionary } from "./native";

// Libraries and their users look for V8's words.
function rejectBytes(): never {
    throw new native.CompileError("Wasm code generation disallowed by embedder: import the .wasm file, which gives a WebAssembly.Module");
}

// Invalid counts cost nothing, because the engine rejects them.
const sizeOf = (count: number, unit: number): number => (count >= 1 ? (count - (count % 1)) * unit : 0);

// Reads each member once, so that the engine gets the size that was leased.
function copyLimits(descriptor: Dictionary<unknown>): Dictionary<unknown> {
    const { initial, maximum, shared, address } = descriptor;
    if (shared) throw new TypeError("shared WebAssembly memory is not supported");
    if (address !== undefined && address !== "i32") throw new TypeError("64-bit WebAssembly memories and tables are not supported");
    const copy = dictionary();
    copy.initial = +(initial as number);
    if (maximum !== undefined) copy.maximum = +(maximum as number);
    return copy;
}

function Module(): never {
    rejectBytes();
}

function Instance(module: unknown, imports?: unknown): object {
    return instantiate(module, imports);
}

function Memory(descriptor: Dictionary<unknown>): object {
    const limits = copyLimits(descriptor);
    const lease = new Lease(sizeOf(limits.initial as number, PAGE_BYTES));
    const memory = new native.Memory(limits);
    leases.set(memory, lease);
    return memory;
}

function Table(descriptor: Dictionary<unknown>, ...value: unknown[]): object {
    const limits = copyLimits(descriptor);
    limits.element = descriptor.element;
    const lease = new Lease(sizeOf(limits.initial as number, ELEMENT_BYTES));
    const table = value.length > 0 ? new native.Table(limits, value[0]) : new native.Table(limits);
    leases.set(table, lease);
    return table;
}

function limited(nativeGrow: unknown, unit: number): unknown {
    return function grow(this: unknown, delta: unknown, ...value: unknown[]): unknown {
        const lease = leases.get(this);
        if (lease === undefined) throw new TypeError("grow() needs a WebAssembly.Memory or WebAssembly.Table");
        const count = +(delta as number);
        const bytes = sizeOf(count, unit);
        lease.add(bytes);
        try {
            return saved.apply(nativeGrow as () => unknown, this, value.length > 0 ? [count, value[0]] : [count]);
        } catch (error) {
            lease.remove(bytes);
            throw error;
        }
    };
}

// Gives a native prototype our constructor, and removes the members that later engines add: toResizableBuffer() could grow a memory.
function adopt(constructor: (...args: never[]) => object, prototype: Dictionary<unknown>, known: Dictionary<true>): void {
    const keys = saved.ownKeys(prototype);
    saved.setPrototypeOf(known, null);
    for (let i = 0; i < keys.length; i++) {
        const key = keys[i];
        if (typeof key === "string" && key !== "constructor" && known[key] === undefined) delete prototype[key];
    }
    prototype.constructor = constructor;
    constructor.prototype = prototype;
}

adopt(Module, native.Module.prototype, {});
adopt(Instance, native.Instance.prototype, { exports: true });
adopt(Memory, native.Memory.prototype, { buffer: true, grow: true, type: true });
adopt(Table, native.Table.prototype, { length: true, get: true, set: true, grow: true, type: true });
native.Memory.prototype.grow = limited((native.growMemory ??= native.Memory.prototype.grow), PAGE_BYTES);
native.Table.prototype.grow = limited((native.growTable ??= native.Table.prototype.grow), ELEMENT_BYTES);

Module.imports = (module: unknown) => native.Module.imports(module).filter((i) => i.module !== HOOKS);
Module.exports = (module: unknown) => native.Module.exports(module);
Module.customSections = (module: unknown, name: unknown) => native.Module.customSections(module, name);

export const webAssembly = {
    [Symbol.toStringTag]: "WebAssembly",
    Module,
    Instance,
    Memory,
    Table,
    Global: native.Global,
    Tag: native.Tag,
    JSTag: native.JSTag,
    Exception: native.Exception,
    CompileError: native.CompileError,
    LinkError: native.LinkError,
    RuntimeError: native.RuntimeError,
    validate: (bytes: unknown): boolean => host.wasmSupports(bytes) && native.validate(bytes),
    compile: (): Promise<never> => new Promise(rejectBytes),
    instantiate: (module: unknown, imports?: unknown): Promise<object> =>
        new Promise((resolve) => resolve(isModule(module) ? instantiate(module, imports) : rejectBytes())),
};

// Minification renames functions.
for (const [name, value] of Object.entries({ Module, Instance, Memory, Table })) Object.defineProperty(value, "name", { value: name });
