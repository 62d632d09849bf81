// Module instance: a module's code and top-level variables, CommonJS inside. It belongs to one route,
// or to all routes that share it (shared_instances.ts).

import { Background } from "./background";
import { builtinNamed, type MakeBuiltin } from "./builtins";
import { makeConsole, type Console } from "./console";
import { visitNumber } from "./current";
import { addSource, GatewayError, removeSource } from "./errors";
import { defineWasmGlobal, importWasm } from "./wasm/files";
import { Worker } from "./workers/worker";

export type Wrapper = (
    this: unknown,
    exports: unknown,
    require: (name: string, wanted?: unknown) => unknown,
    module: { exports: unknown },
    console: Console,
) => unknown;

export interface Import {
    name: string;
    line: number;
    column: number;
}

// What the host knows of a module before it evaluates the code.
export interface Definition {
    readonly name: string;
    readonly label: string; // for people: the path of a site's file, or else the name
    readonly id: string; // by which the host finds it in each program that shares it
    readonly siteKey: string; // equal for the uses that share a site's instance; "": none do
    readonly version: number; // src/script/modules/script_code.h
    readonly imports: readonly Import[];
    readonly isScript: boolean;
    readonly readsBody: boolean; // the upstream's, maybe
    readonly waits: boolean; // its top-level code has "await"
    readonly versionOf: string; // a module that others import by its name, in whose place it is; "": none
    readonly isShared: boolean; // its scope is the namespace
    readonly hasBackground: boolean; // its timers outlive their request
    readonly hasWasm: boolean;
    readonly usesMiddleware: boolean; // it takes middleware() from "dgate"
    readonly isWorker: boolean; // it has the field workersMode
    readonly bindings: string; // of a Worker, as JSON
}

// The program whose top-level code runs.
export interface Loader {
    // Returns the instance whose code ran until now.
    enter(instance: Instance | undefined): Instance | undefined;
    want(by: Instance, from: string, names: string[]): void;
}

// missing is called for an import that is neither built in nor a module of the route.
export const instanceHook: { missing?: (name: string) => void } = {};

let loader: Loader | undefined;
let loaderEntry = 0; // a limit may end the VM entry before it resets loader

export function setLoader(next: Loader | undefined): void {
    loader = next;
    loaderEntry = visitNumber();
}

const currentLoader = (): Loader | undefined => (loaderEntry === visitNumber() ? loader : undefined);

// "./b" seen from "lib/a" is "lib/b"; anything else is a name as it stands.
function resolveName(from: string, name: string): string {
    if (!/^\.\.?\//.test(name)) return name;
    const out = from.split("/").slice(0, -1);
    for (const part of name.split("/"))
        if (part === "..") {
            if (out.length === 0 || out[out.length - 1] === "..") out.push("..");
            else out.pop();
        } else if (part !== "." && part !== "") out.push(part);
    return out.join("/");
}

// Names that no module of a route stands in for.
export function isOurs(name: string): boolean {
    return name === "dgate" || name.startsWith("dgate/") || name.startsWith("node:") || name.startsWith("cloudflare:");
}

export class Instance {
    peers: readonly Instance[] = []; // the modules that it can import
    key = ""; // under which routes share it; "": it belongs to one route
    module: { exports: Record<string, unknown> } | undefined;
    isStarted = false; // its top-level code with "await" has succeeded
    program = 0; // the number of one that uses it
    worker: Worker | undefined; // in Workers mode, once it has code
    #background: Background | undefined;
    #url = "";
    #wrapper: Wrapper | undefined;
    #entry = 0; // the VM entry in which its top-level code is on the stack

    constructor(readonly definition: Definition) {}

    get hasCode(): boolean {
        return this.#wrapper !== undefined;
    }

    get background(): Background {
        return (this.#background ??= new Background(this.definition.id, this.program));
    }

    // A program no longer uses it. next is one that does, if any.
    leave(program: number, next: number | undefined): void {
        if (next === undefined) removeSource(this.#url);
        else if (program === this.program) this.program = next;
        this.#background?.leave(program, next);
    }

    // With background timers, wrapper first takes the timer functions (wrap() in src/script/modules/route_modules.c).
    setCode(url: string, wrapper: Wrapper, mappings: string): void {
        addSource(url, { name: this.definition.label, id: this.definition.id, mappings });
        this.#url = url;
        if (this.definition.isWorker) {
            this.worker = new Worker(this);
            wrapper = Reflect.apply(wrapper, undefined, [this.worker.scope]) as Wrapper;
        }
        this.#wrapper = this.definition.hasBackground ? (Reflect.apply(wrapper, undefined, this.background.timerFunctions()) as Wrapper) : wrapper;
        if (this.definition.hasWasm) defineWasmGlobal();
    }

    #find(name: string): Instance | undefined {
        const wanted = resolveName(this.definition.name, name);
        const bare = wanted.replace(/\.[jt]s$/, "");
        for (const candidate of [wanted, bare, `${bare}.ts`, `${bare}.js`]) {
            const found =
                this.peers.find((p) => p.definition.name === candidate) ??
                this.peers.find((p) => p.definition.versionOf === candidate && p !== this);
            if (found !== undefined) return found;
        }
        return undefined;
    }

    resolve(name: string): Instance | MakeBuiltin | undefined {
        const found = this.#find(name);
        return found !== undefined && !isOurs(name) ? found : (builtinNamed(name) ?? found);
    }

    // The modules of the route that it imports.
    imported(): Instance[] {
        return this.definition.imports.map((i) => this.resolve(i.name)).filter((found) => found instanceof Instance);
    }

    require(name: string): unknown {
        const file = this.definition.hasWasm && name.endsWith(".wasm") ? importWasm(this.definition.version, name) : undefined;
        if (file !== undefined) return file;
        const found = this.resolve(name);
        if (found instanceof Instance) return found.load();
        if (found !== undefined) return this.worker?.builtin(name) ?? found(this.definition.name, this);
        instanceHook.missing?.(name);
        const rule = this.key === "" ? "is not a module of this route" : "is not a static import, which a shared instance needs: import it at the top, or set scope: route";
        throw new GatewayError(`"${name}" ${rule}`);
    }

    // Runs the top-level code. Returns its promise if it has "await".
    evaluate(): unknown {
        const module = (this.module = { exports: {} });
        const require = (name: string, names?: unknown) => {
            if (Array.isArray(names)) currentLoader()?.want(this, name, names as string[]);
            return this.require(String(name));
        };
        const run = () => (this.#wrapper as Wrapper).call(globalThis, module.exports, require, module, makeConsole(this.definition.id));
        if (this.worker === undefined) return run();
        this.module = { exports: this.worker.exports };
        return this.worker.evaluate(module, run);
    }

    // Returns the exports. Runs the top-level code unless it has run; again if a limit terminated it.
    load(): Record<string, unknown> {
        const wasTerminated = this.#entry !== 0 && this.#entry !== visitNumber();
        if (this.module !== undefined && !wasTerminated) return this.module.exports;
        const outer = currentLoader()?.enter(this);
        this.#entry = visitNumber();
        try {
            this.evaluate();
        } catch (error) {
            this.module = undefined;
            throw error;
        } finally {
            this.#entry = 0;
            currentLoader()?.enter(outer);
        }
        return (this.module as { exports: Record<string, unknown> }).exports;
    }
}
