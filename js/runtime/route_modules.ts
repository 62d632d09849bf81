// A route's modules: their instances, linked by name, and the chains of their functions.

import { resume } from "./async_context";
import { drain, settled } from "./budget";
import { makeChains, type Called, type Link } from "./chain";
import { logLine } from "./console";
import { calledOf } from "./called";
import { currentContext, currentRequest } from "./current";
import { describeLine } from "./errors";
import { exportedMiddleware, exportFaultOf, functionsOf, Kind, REQUEST_FINISHED, selectedOf } from "./exports";
import { Finishers } from "./finished";
import { asGuard, NOT_A_GUARD, Role } from "./guard";
import { host, Level, Outcome } from "./host";
import { Instance, isOurs, setLoader, type Import, type Loader, type Wrapper } from "./instance";
import { makeSegments, type Segment } from "./middleware/segments";
import { parseOptions, withOptions } from "./options";
import type { PolicyHandler } from "./policy_handlers";
import { applicationOf, hasHandler, hasModifier, type Loaded } from "./program_handlers";
import { discard, release, share } from "./shared_instances";

// Names that a module imports, as the compiler has noted them.
interface Wanted {
    by: Instance;
    from: string;
    names: string[];
}

function isMissing(exports: unknown, name: string): boolean {
    if (exports === null || exports === undefined) return true;
    const all = Object(exports) as Record<string, unknown>;
    return !(name in all) && (name !== "default" || all.__esModule === true);
}

// The check reads all exports, and a getter that throws must not stop a module that runs.
function faultOf(exports: unknown): string | undefined {
    try {
        return exportFaultOf(exports)?.why;
    } catch {
        return undefined;
    }
}

// The write must have seen it: older workers must not get it.
const UNSEEN_MIDDLEWARE = 'the module hides where its middleware comes from: write import { middleware } from "dgate"';

function mayBeMiddleware(instance: Instance): boolean {
    const reached = new Set([instance]);
    for (const found of reached) for (const next of found.imported()) reached.add(next);
    return [...reached].some((i) => i.definition.usesMiddleware);
}

// A bit for each kind of function, and the module of each chain's first function.
function describeChains(chains: readonly Link[][], finishers: Finishers | undefined): number[] {
    const bits = chains.reduce((all, chain, kind) => (chain.length > 0 ? all | (1 << kind) : all), finishers === undefined ? 0 : 1 << Kind.RequestFinished);
    return [bits, ...chains.map((chain) => chain[0]?.module ?? 0)];
}

export class RouteModules implements Loader {
    chains: Link[][] = [];
    finishers: Finishers | undefined; // undefined: no module has requestFinished
    segments: Segment[] | undefined; // in place of those two; undefined: there is no middleware
    handler: PolicyHandler | undefined; // undefined: the modules form a chain
    #instances: Instance[] = []; // in the route's order
    readonly #options: (object | undefined)[] = []; // of each instance on this route
    readonly #roles: Role[] = []; // likewise
    readonly #names: string[] = []; // likewise: a shared one has the name of its first use
    #loading: Instance | undefined; // whose top-level code runs, while linking
    #wanted: Wanted[] = []; // while linking

    // isTracked: every "await" in its modules is instrumented.
    constructor(
        readonly isTracked: boolean,
        private readonly number: number,
        private readonly isTrial: boolean,
    ) {}

    add(
        name: string,
        version: number,
        imports: string,
        flavour: string,
        readsBody: boolean,
        waits: boolean,
        versionOf: string,
        isShared: boolean,
        options: string,
        hasBackground: boolean,
        hasWasm: boolean,
        role: Role,
        bindings: string,
        usesMiddleware: boolean,
        label: string,
        id: string,
        siteKey: string,
    ): void {
        const isScript = flavour === "dgate2";
        const instance = new Instance({ name, label, id, siteKey, version, imports: JSON.parse(imports) as Import[], isScript, readsBody, waits, versionOf, isShared, hasBackground, hasWasm, isWorker: bindings !== "", bindings, usesMiddleware });
        instance.program = this.number;
        instance.peers = this.#instances;
        this.#instances.push(instance);
        this.#names.push(name);
        this.#roles.push(role);
        this.#options.push(options === "" ? undefined : parseOptions(options));
    }

    // Adopts shared instances, after the last add(). Returns 1 for each module that needs setCode(), else 0.
    bind(): number[] {
        if (this.#instances.some((i) => i.definition.isShared || i.definition.siteKey !== "")) this.#instances = share(this.#instances, this.number);
        for (const instance of this.#instances) if (instance.definition.hasBackground) instance.background.addTimersOf(this.number);
        return this.#instances.map((i) => Number(!i.hasCode));
    }

    setCode(index: number, url: string, wrapper: Wrapper, mappings: string): void {
        this.#instances[index]?.setCode(url, wrapper, mappings);
    }

    // The exports of the first module, once linked.
    firstExports(): Record<string, unknown> | undefined {
        return this.#instances[0]?.module?.exports;
    }

    drop(): void {
        for (const instance of this.#instances) instance.leave(this.number, instance.key === "" ? undefined : release(instance, this.number));
    }

    // Returns an object whose keys are the numbers of the programs that share its instances.
    discard(): object {
        const numbers = this.#instances.some((i) => i.key !== "") ? discard(this.#instances) : [];
        return Object.fromEntries(numbers.map((number) => [number, true]));
    }

    // The host names the module when a limit terminates it.
    enter(instance: Instance | undefined): Instance | undefined {
        const outer = this.#loading;
        this.#loading = instance;
        if (instance !== undefined) host.load(this.#instances.indexOf(instance));
        return outer;
    }

    want(by: Instance, from: string, names: string[]): void {
        this.#wanted.push({ by, from, names });
    }

    // JavaScript would not load it. Modules that got undefined until now go on, and their authors are told.
    #warnOfMissing(): void {
        for (const { by, from, names } of this.#wanted) {
            const exports = by.require(from);
            const missing = names.filter((name) => isMissing(exports, name)).map((name) => `"${name}"`);
            if (missing.length > 0) logLine(Level.Warn, by.definition.id, `"${from}" does not export ${missing.join(", ")}, which is undefined here`);
        }
    }

    #missing(): string | undefined {
        for (const instance of this.#instances)
            for (const i of instance.definition.imports)
                if (instance.resolve(i.name) === undefined) {
                    if (this.isTrial) host.inconclusive();
                    const names = this.#instances.map((other) => other.definition.label);
                    const has = names.filter((name) => !isOurs(name)).map((name) => `"${name}"`).join(", ");
                    return `${instance.definition.label}:${i.line}:${i.column}: "${i.name}" is not a module of this route (it has ${has})`;
                }
        return undefined;
    }

    // Those that wait and have not started, each after what it imports.
    #waiting(): Instance[] {
        const found = new Set<Instance>();
        const seen = new Set<Instance>();
        const visit = (instance: Instance): void => {
            if (seen.has(instance)) return;
            seen.add(instance);
            instance.imported().forEach(visit);
            if (instance.definition.waits && !instance.isStarted) found.add(instance);
        };
        this.#instances.forEach(visit);
        return [...found];
    }

    async #startAll(handle: number): Promise<void> {
        const saved = currentContext();
        for (const instance of this.#waiting()) {
            host.enter(handle, this.#instances.indexOf(instance));
            setLoader({ enter: () => undefined, want: (by, from, names) => this.want(by, from, names) });
            const done = instance.evaluate();
            setLoader(undefined);
            resume(await done, saved);
            instance.isStarted = true;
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
    // The number of segments follows, and for each its functions, its number of layers, whether the first is a program, and whether it has functions that take a ctx.
    // handler names the only export to link, or is "". The namespace's modules end at namespaceEnd, and those beside an upstream at upstreamEnd.
    link(hasService: boolean, handler: string, namespaceEnd: number, upstreamEnd: number): number[] | string {
        const missing = this.#missing();
        if (missing !== undefined) return missing;
        if (this.isTrial) return this.#try();
        setLoader(this);
        const linked = handler === "" ? this.#linkCalled(hasService, namespaceEnd, upstreamEnd) : this.#linkHandler(handler);
        if (typeof linked !== "string") this.#warnOfMissing();
        this.#wanted = [];
        setLoader(undefined);
        return linked;
    }

    // An unusable export does not fail the trial, because a library may export anything.
    #try(): number[] | string {
        try {
            for (const instance of this.#instances) {
                const fault = exportFaultOf(instance.load());
                if (fault !== undefined) host.unusable(fault.why, fault.isCertain, fault.lacksValue);
                else if (exportedMiddleware(instance.load()) !== undefined && !mayBeMiddleware(instance)) host.unusable(UNSEEN_MIDDLEWARE, true);
            }
        } catch (error) {
            return describeLine(error);
        }
        return [];
    }

    #linkHandler(name: string): number[] | string {
        const instance = this.#instances[0] as Instance;
        try {
            const call = selectedOf(instance.load(), name);
            drain(); // promises of its top-level code
            if (call === undefined) return `${instance.definition.label}: the module does not export the function ${name}`;
            this.handler = { name, call, options: this.#options[0] ?? Object.freeze({}) };
        } catch (error) {
            return describeLine(error);
        }
        return [];
    }

    // With guards, the stages are the namespace's modules, each guard, and the rest.
    #stageOf(module: number, namespaceEnd: number): number {
        const guardEnd = this.#roles.lastIndexOf(Role.Guard) + 1;
        return guardEnd === 0 || module < namespaceEnd ? 0 : 1 + Math.min(module, guardEnd);
    }

    #linkCalled(hasService: boolean, namespaceEnd: number, upstreamEnd: number): number[] | string {
        const loaded: Loaded[] = [];
        // Of Workers that are bound to each other, only the last one gets requests.
        const unimported = calledOf(this.#instances, (i) => i.imported()).filter((i, at, all) => !all.slice(at + 1).some((later) => later.worker?.reaches(i)));
        const called = this.#instances.filter((instance, i) => this.#roles[i] === Role.Guard || unimported.includes(instance));
        const libraryReads = this.#instances.some((i) => i.definition.readsBody && !called.includes(i));
        for (const instance of called) {
            const { label, isScript, readsBody } = instance.definition;
            const module = this.#instances.indexOf(instance);
            const name = this.#names[module] as string;
            const options = this.#options[module];
            let exports: unknown;
            try {
                this.#loading = undefined;
                exports = instance.load();
                drain(); // promises of its top-level code
            } catch (error) {
                const text = describeLine(error);
                return text.startsWith(`${label}:`) ? text : `${label}: ${text}`;
            }
            const given = functionsOf(exports, this.#instances.length === 1);
            if (typeof given === "string") return `${label}: ${given}`;
            if (given.middleware !== undefined && !mayBeMiddleware(instance)) return `${label}: ${UNSEEN_MIDDLEWARE}`;
            const fault = faultOf(exports);
            for (const text of new Set(fault === undefined ? given.warnings : [...given.warnings, fault])) logLine(Level.Warn, name, text);
            host.exportFault(module, fault === undefined ? "" : `may skip a handler: ${fault}`);
            const isGuard = this.#roles[module] === Role.Guard;
            const functions = options === undefined ? given.functions : withOptions(given.functions, options);
            const entry: Loaded = {
                module,
                name,
                isGuard,
                stage: this.#stageOf(module, namespaceEnd),
                precedesAll: isGuard || module < namespaceEnd,
                isBesideUpstream: module < upstreamEnd,
                isScript,
                readsBody: readsBody || libraryReads,
                functions: isGuard ? asGuard(functions) : functions,
                fetch: given.fetch,
                middleware: given.middleware,
                assets: instance.worker?.assets,
                options,
            };
            if (isGuard && (entry.fetch ?? entry.middleware) === undefined && !hasModifier(entry)) return `${label}: ${NOT_A_GUARD}`;
            if (entry.assets !== undefined && loaded.some(hasHandler)) return `${label}: a Worker with assets would run before the requestHandler of an earlier module: make that module a guard`;
            loaded.push(entry);
        }
        const found = loaded.map((e): Called & Loaded => ({ ...e, application: applicationOf(e, loaded, hasService) }));
        this.chains = makeChains(found);
        if (found.some((e) => e.functions.has(REQUEST_FINISHED))) this.finishers = new Finishers(found, this.chains);
        if (found.some((e) => (e.middleware ?? e.fetch) !== undefined && e.application === undefined)) this.segments = makeSegments(found, hasService);
        const segments = (this.segments ?? []).map((s) => [...describeChains(s.chains, s.finishers), s.layers.length, Number(s.layers[0]?.isProgram === true), Number(s.hasFunctions)]);
        const hasPrograms = found.some((e) => e.fetch !== undefined);
        const hasFunctions = found.some((e) => e.functions.size > Number(e.functions.has(REQUEST_FINISHED)));
        return [...describeChains(this.chains, this.finishers), Number(hasPrograms), Number(hasFunctions), this.finishers?.count ?? 0, segments.length, ...segments.flat()];
    }
}
