// Stubs for the Node.js modules that DGate lacks. Packages import them for code that never runs here, so
// each member can be read, and throws with its name when it is used.

import { SUPPORTED } from "../shared/builtin_names";
import { builtin, failing, notSupported } from "./runtime";

const isBuiltin = (name: string): boolean => SUPPORTED.includes(name.replace(/^node:/, ""));

function createRequire(): (name: string) => unknown {
    return (name) => {
        const found = builtin(name.startsWith("node:") ? name : `node:${name}`);
        if (found === undefined) throw Object.assign(notSupported(`require("${name}") from createRequire()`), { code: "MODULE_NOT_FOUND" });
        return found;
    };
}

// The members that have a true value here.
const KNOWN: Record<string, object | undefined> = {
    cluster: { isMaster: true, isPrimary: true, isWorker: false, worker: undefined },
    fs: { existsSync: () => false },
    module: { builtinModules: SUPPORTED, createRequire, isBuiltin },
    worker_threads: { isMainThread: true, parentPort: null, threadId: 0, workerData: null },
};

function withAnyMember(name: string, target: object): object {
    return new Proxy(target, {
        get(_target, member, receiver): unknown {
            if (member === Symbol.toPrimitive) return failing(name);
            if (member in target || typeof member === "symbol" || member === "then" || member === "toJSON") return Reflect.get(target, member, receiver);
            return ((target as Record<string, unknown>)[member] = stub(`${name}.${member}`));
        },
        has: (_target, member) => typeof member === "string" || member in target,
    });
}

export function stub(name: string): object {
    return withAnyMember(name, failing(name));
}

const modules = new Map<string, object>();

// name has no "node:".
export function unsupportedModule(name: string): object {
    let module = modules.get(name);
    if (module === undefined) {
        module = withAnyMember(`node:${name}`, { ...KNOWN[name] });
        modules.set(name, Object.defineProperties(module, { __esModule: { value: true }, default: { value: module } }));
    }
    return module;
}
