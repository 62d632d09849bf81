// WebAssembly files of modules: their imports, and the global that comes with them.

// It must have adopted the prototypes before a module gets any native object.
import "./api";

import { host } from "../host";
import { webAssembly } from "./api";
import { compileFile } from "./instantiate";

// The instances of a module share its compiled files.
const compiled = new Map<string, WeakRef<object>>();

// Returns the WebAssembly.Module of an import, or undefined if the module has no such file.
export function importWasm(version: number, name: string): object | undefined {
    const key = `${version} ${name}`;
    const known = compiled.get(key)?.deref();
    if (known !== undefined) return known;
    const module = compileFile(version, name);
    for (const [other, ref] of compiled) if (ref.deref() === undefined) compiled.delete(other);
    if (module !== undefined) compiled.set(key, new WeakRef(module));
    return module;
}

// Other routes of the namespace still see no global. Their libraries would try to compile code instead of using JavaScript.
export function defineWasmGlobal(): void {
    const now = Object.getOwnPropertyDescriptor(globalThis, "WebAssembly");
    if (now !== undefined && (now.value !== undefined || now.get !== undefined)) return;
    Object.defineProperty(globalThis, "WebAssembly", {
        configurable: true,
        get: () => (host.wasmIsUsed() ? webAssembly : undefined),
        set: (value: unknown) => void Object.defineProperty(globalThis, "WebAssembly", { value, writable: true }),
    });
}
