// A route's modules: instantiated once, linked by name, CommonJS inside.

import { resume } from "./async_context";
import { drain, settled } from "./budget";
import { builtins, type MakeBuiltin } from "./builtins";
import { makeChains, type Called, type Link } from "./chain";
import { logLine, makeConsole, type Console } from "./console";
import { calledOf } from "./called";
import { currentContext, currentRequest } from "./current";
import { addSource, describeLine, GatewayError, removeSource } from "./errors";
import { functionsOf, REQUEST_FINISHED } from "./exports";
import { Finishers } from "./finished";
import { host, Level, Outcome } from "./host";
import { parseOptions, withOptions } from "./options";
import { programHandlers } from "./program_handlers";

type Wrapper = (
    this: unknown,
    exports: unknown,
    require: (name: string, wanted?: unknown) => unknown,
    module: { exports: unknown },
    console: Console,
) => unknown;

interface Import {
    name: string;
    line: number;
    column: number;
}

// Names that a module imports, as the compiler has noted them.
interface Wanted {
    by: Unit;
    from: string;
    names: string[];
}

function isMissing(exports: unknown, name: string): boolean {
    if (exports === null || exports === undefined) return true;
    const all = Object(exports) as Record<string, unknown>;
    return !(name in all) && (name !== "default" || all.__esModule === true);
}

interface Unit {
    name: string;
    url: string;
    wrapper: Wrapper;
    imports: Import[];
    console: Console;
    isScript: boolean;
    readsBody: boolean; // the upstream's, maybe
    waits: boolean; // its top-level code has "await"
    versionOf: string; // a module that others import by its name, in whose place it is; "": none
    options: object | undefined; // on this route
    module?: { exports: Record<string, unknown> };
}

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
function isOurs(name: string): boolean {
    return name === "dgate" || name.startsWith("dgate/") || name.startsWith("node:");
}

export class Program {
    chains: Link[][] = [];
    finishers: Finishers | undefined; // undefined: no module has requestFinished
    readonly #units: Unit[] = [];
    #loading: Unit | undefined; // whose top-level code runs, while linking
    #isLinking = false;
    #wanted: Wanted[] = []; // while linking

    // isTracked: every "await" in its modules is instrumented.
    constructor(readonly isTracked: boolean) {}

    add(
        name: string,
        url: string,
        wrapper: Wrapper,
        mappings: string,
        imports: string,
        flavour: string,
        readsBody: boolean,
        waits: boolean,
        versionOf: string,
        options: string,
    ): void {
        addSource(url, { name, mappings });
        this.#units.push({
            name,
            url,
            wrapper,
            imports: JSON.parse(imports) as Import[],
            console: makeConsole(name),
            isScript: flavour === "dgate2",
            readsBody,
            waits,
            versionOf,
            options: options === "" ? undefined : parseOptions(options),
        });
    }

    // The exports of the first module, once linked.
    firstExports(): Record<string, unknown> | undefined {
        return this.#units[0]?.module?.exports;
    }

    drop(): void {
        for (const u of this.#units) removeSource(u.url);
    }

    #find(from: Unit, name: string): Unit | undefined {
        const wanted = resolveName(from.name, name);
        const bare = wanted.replace(/\.[jt]s$/, "");
        for (const candidate of [wanted, bare, `${bare}.ts`, `${bare}.js`]) {
            const found =
                this.#units.find((u) => u.name === candidate) ??
                this.#units.find((u) => u.versionOf === candidate && u !== from);
            if (found !== undefined) return found;
        }
        return undefined;
    }

    #builtin(from: Unit, name: string): MakeBuiltin | undefined {
        if (!isOurs(name) && this.#find(from, name) !== undefined) return undefined;
        return builtins[name.replace(/^node:/, "")];
    }

    #require(from: Unit, name: string): unknown {
        const make = this.#builtin(from, name);
        if (make !== undefined) return make(from.name, from.console);
        const found = this.#find(from, name);
        if (found === undefined) throw new GatewayError(`"${name}" is not a module of this route`);
        return this.#instance(found);
    }

    #evaluate(unit: Unit, module: { exports: unknown }): unknown {
        const require = (name: string, names?: unknown) => {
            if (Array.isArray(names)) this.#wanted.push({ by: unit, from: name, names: names as string[] });
            return this.#require(unit, String(name));
        };
        return unit.wrapper.call(globalThis, module.exports, require, module, unit.console);
    }

    #instance(unit: Unit): Record<string, unknown> {
        if (unit.module === undefined) {
            unit.module = { exports: {} };
            const outer = this.#loading;
            this.#load(unit);
            try {
                this.#evaluate(unit, unit.module);
            } catch (error) {
                delete unit.module;
                throw error;
            } finally {
                if (outer !== undefined) this.#load(outer);
            }
        }
        return unit.module.exports;
    }

    // JavaScript would not load it. Modules that got undefined until now go on, and their authors are told.
    #warnOfMissing(): void {
        for (const { by, from, names } of this.#wanted) {
            const exports = this.#require(by, from);
            const missing = names.filter((name) => isMissing(exports, name)).map((name) => `"${name}"`);
            if (missing.length > 0) logLine(Level.Warn, by.name, `"${from}" does not export ${missing.join(", ")}, which is undefined here`);
        }
    }

    // For who is told when a limit ends it.
    #load(unit: Unit): void {
        if (!this.#isLinking) return; // the function that requires it has the limit
        this.#loading = unit;
        host.load(this.#units.indexOf(unit));
    }

    #missing(): string | undefined {
        for (const unit of this.#units)
            for (const i of unit.imports)
                if (this.#find(unit, i.name) === undefined && this.#builtin(unit, i.name) === undefined) {
                    const has = this.#units.filter((u) => !isOurs(u.name)).map((u) => `"${u.name}"`).join(", ");
                    return `${unit.name}:${i.line}:${i.column}: "${i.name}" is not a module of this route (it has ${has})`;
                }
        return undefined;
    }

    // The modules of the route that it imports.
    #imported(unit: Unit): Unit[] {
        const found = unit.imports.map((i) => (this.#builtin(unit, i.name) ? undefined : this.#find(unit, i.name)));
        return found.filter((u) => u !== undefined);
    }

    // Those that wait, each after what it imports.
    #waiting(): Unit[] {
        const found = new Set<Unit>();
        const seen = new Set<Unit>();
        const visit = (unit: Unit): void => {
            if (seen.has(unit)) return;
            seen.add(unit);
            this.#imported(unit).forEach(visit);
            if (unit.waits) found.add(unit);
        };
        this.#units.forEach(visit);
        return [...found];
    }

    async #startAll(handle: number): Promise<void> {
        const saved = currentContext();
        for (const unit of this.#waiting()) {
            host.enter(handle, this.#units.indexOf(unit));
            unit.module = { exports: {} };
            resume(await this.#evaluate(unit, unit.module), saved);
        }
    }

    // Runs the top-level code that waits, as the call of that request; link() comes after it.
    start(handle: number, call: number): void {
        const missing = this.#missing();
        if (missing !== undefined) {
            host.done(handle, call, Outcome.Threw, missing);
            return;
        }
        const request = currentRequest();
        const done = (outcome: Outcome, text?: string): void => {
            request.isEnded = true;
            host.done(handle, call, outcome, text);
        };
        request.isTopLevel = true;
        settled(
            this.#startAll(handle),
            () => done(Outcome.Done),
            (error) => done(Outcome.Threw, describeLine(error)),
        );
    }

    // Returns a set of bits, one for each function that there is, followed by the module of each chain's first function,
    // and by whether it has programs and whether it has anything else, and the number of requestFinished functions; or what is wrong.
    link(hasService: boolean): number[] | string {
        const missing = this.#missing();
        if (missing !== undefined) return missing;
        this.#isLinking = true;
        const linked = this.#linkCalled(hasService);
        if (typeof linked !== "string") this.#warnOfMissing();
        this.#wanted = [];
        this.#isLinking = false;
        return linked;
    }

    #linkCalled(hasService: boolean): number[] | string {
        const found: Called[] = [];
        const called = calledOf(this.#units, (u) => this.#imported(u));
        const libraryReads = this.#units.some((u) => u.readsBody && !called.includes(u));
        for (const unit of called) {
            let exports: unknown;
            try {
                this.#loading = undefined;
                exports = this.#instance(unit);
                drain(); // promises of its top-level code
            } catch (error) {
                const text = describeLine(error);
                return text.startsWith(`${unit.name}:`) ? text : `${unit.name}: ${text}`;
            }
            const given = functionsOf(exports, this.#units.length === 1);
            if (typeof given === "string") return `${unit.name}: ${given}`;
            for (const text of given.warnings) logLine(Level.Warn, unit.name, text);
            found.push({
                module: this.#units.indexOf(unit),
                name: unit.name,
                isScript: unit.isScript,
                readsBody: unit.readsBody || libraryReads,
                functions: unit.options === undefined ? given.functions : withOptions(given.functions, unit.options),
                program: given.fetch === undefined ? new Map() : programHandlers(unit.name, given.fetch, hasService, unit.options),
            });
        }
        this.chains = makeChains(found);
        if (found.some((e) => e.functions.has(REQUEST_FINISHED))) this.finishers = new Finishers(found, this.chains);
        const bits = this.chains.reduce((all, chain, kind) => (chain.length > 0 ? all | (1 << kind) : all), 0);
        const hasPrograms = found.some((e) => e.program.size > 0);
        const hasFunctions = found.some((e) => e.functions.size > Number(e.functions.has(REQUEST_FINISHED)));
        return [bits, ...this.chains.map((chain) => chain[0]?.module ?? 0), Number(hasPrograms), Number(hasFunctions), this.finishers?.count ?? 0];
    }
}
