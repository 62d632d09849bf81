// Handler lookup: a module's named exports, or the members of its default export. A default export
// with fetch() is a program (program_handlers.ts). An export that looks like a handler runs, or is
// reported. js/compiler/unusable_exports.ts finds at the write what the source alone reveals.

import { FOREIGN_HANDLER, GUARDS } from "../shared/guards";
import type { Context } from "./context";
import { classHandler, hasField, isClass } from "./exported_class";
import { middlewareOf } from "./middleware/definition";

export type AnyFunction = (...args: unknown[]) => unknown;
export type Handler = (ctx: Context, error?: unknown) => unknown;

// src/script/script.h: enum script_function, in its order.
export const FUNCTIONS = [
    "fetchUpstream",
    "requestModifier",
    "responseModifier",
    "errorHandler",
    "requestHandler",
] as const;

export const enum Kind {
    FetchUpstream,
    RequestModifier,
    ResponseModifier,
    ErrorHandler,
    RequestHandler,
    RequestFinished = 6, // it has no chain: see finished.ts
    Event = 7, // the same: watch_events.ts
    Authenticate = 8, // selected by a policy: policy_handlers.ts
    UpstreamModifier = 9, // the same
    Present = 13, // without a request: scheduled.ts
    Cleanup = 14, // the same
    Scheduled = 15, // the same
}

export const REQUEST_FINISHED = "requestFinished";

// DGate 2's name for fetchUpstream. If it returns nothing, the service's load balancer chooses.
export const FETCH_URL = "fetchUpstreamUrl";

const NAMES = [...FUNCTIONS, FETCH_URL, REQUEST_FINISHED];

export interface ModuleFunctions {
    functions: Map<string, AnyFunction>;
    fetch?: AnyFunction;
    middleware?: AnyFunction;
    warnings: string[]; // for the module's log
}

type Members = Record<string, unknown>;

function isObject(value: unknown): value is Members {
    return value !== null && (typeof value === "object" || typeof value === "function");
}

// Checks with "in" first, because a Proxy may return a value for any name.
function memberOf(object: Members, name: string): unknown {
    return name in object ? object[name] : undefined;
}

function isPlain(object: object): boolean {
    const prototype: unknown = Object.getPrototypeOf(object);
    return prototype === null || prototype === Object.prototype;
}

function bound(object: Members, f: AnyFunction): AnyFunction {
    return Function.prototype.bind.call(f, object) as AnyFunction;
}

// The handlers that the compiler exports because they are top-level functions (js/compiler/names.ts).
const IMPLICIT = Symbol.for("dgate.implicit");

interface Sources {
    named: Members;
    main: Members | undefined; // the default export
}

// An instance or class in module.exports counts as the default export.
function sourcesOf(exports: unknown): Sources {
    if (!isObject(exports)) return { named: {}, main: undefined };
    if (isObject(exports.default)) return { named: exports, main: exports.default };
    return isPlain(exports) ? { named: exports, main: undefined } : { named: {}, main: exports };
}

// Returns a member of the default export; a function is ready to be called.
function mainMember(main: Members | undefined, name: string): unknown {
    if (main === undefined) return undefined;
    const member = memberOf(main, name);
    if (typeof member === "function") return isGenerator(member) ? member : bound(main, member as AnyFunction);
    if (member !== undefined || typeof main !== "function") return member;
    const prototype: unknown = (main as Members).prototype;
    const method = isObject(prototype) ? memberOf(prototype, name) : undefined;
    return typeof method === "function" && !isGenerator(method) ? classHandler(main, name) : method;
}

// Calling one does not run its body.
function isGenerator(f: unknown): boolean {
    return Object.prototype.toString.call(f).endsWith("GeneratorFunction]");
}

function handlerOf({ named, main }: Sources, name: string, warnings: string[]): unknown {
    const own = named[name];
    if (own === undefined || own === null) return mainMember(main, name);
    if (main === undefined || memberOf(main, name) === own) return own;
    const member = mainMember(main, name);
    if (typeof member !== "function") return own;
    if ((named as { [IMPLICIT]?: string[] })[IMPLICIT]?.includes(name)) return member;
    warnings.push(`${name} of the default export is not called, because the named export takes precedence`);
    return own;
}

// Returns why a module without handlers seems to have one, if it does.
function missedHandler({ main }: Sources): string | undefined {
    if (main === undefined) return undefined;
    if ("fetch" in main) return "fetch of the default export is not a function";
    if (main instanceof Promise) return "the default export is a promise: write export default await ...";
    const field = isClass(main) ? ["fetch", ...NAMES].find((name) => mainMember(main, name) === undefined && hasField(main, name)) : undefined;
    return field === undefined ? undefined : `${field} is a field of the exported class: make it a method, or export an instance`;
}

export interface ExportFault {
    why: string;
    isCertain: boolean; // false: the export may also be a helper, or be left out on purpose
    lacksValue?: boolean; // a handler that must have a value is undefined
}

// Returns what a module exports in place of a request's handler, if anything. called has its real handlers.
function foreignHandler({ named, main }: Sources, called: readonly unknown[] = []): ExportFault | undefined {
    const isUnused = (value: unknown): boolean => typeof value === "function" && !called.includes(value);
    if (main !== undefined && isUnused(main) && !isClass(main) && !NAMES.some((name) => mainMember(main, name) !== undefined))
        return { why: "the default export is a function", isCertain: true };
    for (const [name, value] of [...Object.entries(named), ...Object.entries(main ?? {})]) {
        if (FOREIGN_HANDLER.test(name) && isUnused(Array.isArray(value) ? value[0] : value))
            return { why: `${name} is not a handler name`, isCertain: name !== "handler" };
        if (isObject(value) && typeof memberOf(value, "fetch") === "function") return { why: `fetch is only inside ${name}`, isCertain: false };
    }
    return undefined;
}

function nestedGuard({ named, main }: Sources): string | undefined {
    for (const [name, value] of [...Object.entries(named), ...Object.entries(main ?? {})]) {
        const inner = isObject(value) ? GUARDS.find((guard) => typeof memberOf(value, guard) === "function") : undefined;
        if (inner !== undefined) return `${inner} is only inside ${name}: export it itself`;
    }
    return undefined;
}

// Returns the function of a module whose default export is middleware.
export function exportedMiddleware(exports: unknown): AnyFunction | undefined {
    return ifLoaded("./middleware/definition") ? middlewareOf(sourcesOf(exports).main) : undefined;
}

// Top-level functions with a handler's name are helpers here, unless they have "export".
function besideMiddleware(named: Members, middleware: AnyFunction): ModuleFunctions | string {
    const exported = NAMES.filter((name) => typeof named[name] === "function" && (named as { [IMPLICIT]?: string[] })[IMPLICIT]?.includes(name) !== true);
    const other = exported.find((name) => name !== REQUEST_FINISHED);
    if (other !== undefined) return `the module exports both middleware and ${other}: move one of them to another module`;
    return { functions: new Map(exported.map((name) => [name, named[name] as AnyFunction])), middleware, warnings: [] };
}

function misplacedMiddleware({ named, main }: Sources): string | undefined {
    if (!ifLoaded("./middleware/definition")) return undefined;
    const members = [named, main ?? {}].flatMap((object) => Object.keys(object).map((name) => [name, object] as const));
    const name = members.find(([key, object]) => middlewareOf(object[key]) !== undefined)?.[0];
    return name === undefined ? undefined : `the middleware ${name} is not the default export, so it would never run: write export default middleware(...)`;
}

// Without one of these, a request would pass unchecked, or a response unredacted.
const mustHaveValue = (name: string): boolean => name === "responseModifier" || GUARDS.includes(name);

function isDeclared({ named, main }: Sources, name: string): boolean {
    return name in named || (main !== undefined && mainMember(main, "fetch") === undefined && name in main);
}

// Returns the module's handlers, or an error message. isOnly: no other module can import() it as a library.
export function functionsOf(exports: unknown, isOnly: boolean): ModuleFunctions | string {
    const sources = sourcesOf(exports);
    const { named, main } = sources;
    const middleware = exportedMiddleware(exports);
    if (middleware !== undefined) return besideMiddleware(named, middleware);
    const found: ModuleFunctions = { functions: new Map(), warnings: [] };
    let fetch = mainMember(main, "fetch");
    for (const name of NAMES) {
        // A framework's application object has its own errorHandler, which is not for DGate.
        const isOurs = name !== "errorHandler" || typeof fetch !== "function" || (main !== undefined && isPlain(main));
        const f = isOurs ? handlerOf(sources, name, found.warnings) : named[name];
        if (f === undefined && mustHaveValue(name) && isDeclared(sources, name)) return `${name} is exported but has no value`;
        if (f === undefined || f === null) continue;
        if (typeof f !== "function" && name === REQUEST_FINISHED) continue; // older modules may export anything by this name
        if (typeof f !== "function") return `${name} is exported but is not a function`;
        if (isGenerator(f)) return `${name} is a generator function, whose body would never run`;
        found.functions.set(name, f as AnyFunction);
    }
    const isAlone = found.functions.size === Number(found.functions.has(REQUEST_FINISHED));
    if (typeof fetch !== "function" && typeof named.fetch === "function") {
        // Beside other handlers, and in an ES module, it may be a helper.
        if (isAlone && named.__esModule !== true) fetch = isGenerator(named.fetch) ? named.fetch : bound(named, named.fetch as AnyFunction);
        else found.warnings.push("the named export fetch is not called: write export default { fetch }");
    }
    if (isGenerator(fetch)) return "fetch is a generator function, whose body would never run";
    if (typeof fetch === "function") found.fetch = fetch as AnyFunction;
    const missed = found.fetch === undefined ? missedHandler(sources) : undefined;
    if (missed !== undefined && isAlone) return missed;
    if (missed !== undefined) found.warnings.push(missed);
    if (found.fetch !== undefined || found.functions.size > 0 || scheduledOf(exports) !== undefined) return found;
    const misplaced = misplacedMiddleware(sources);
    if (misplaced !== undefined) return misplaced;
    const foreign = isOnly ? foreignHandler(sources) : undefined;
    if (foreign !== undefined) return `${foreign.why}, so the module would never run: write export default { fetch }`;
    const isDnsProvider = selectedOf(exports, "present") !== undefined && selectedOf(exports, "cleanup") !== undefined;
    if (!isDnsProvider) found.warnings.push("the module exports no handler, so it has no effect on the route");
    return found;
}

// The trial load rejects a certain fault. A worker only reports it, because a module that runs today must keep running.
export function exportFaultOf(exports: unknown): ExportFault | undefined {
    const given = functionsOf(exports, true);
    const sources = sourcesOf(exports);
    if (typeof given === "string") {
        const lacksValue = NAMES.some((name) => mustHaveValue(name) && isDeclared(sources, name) && handlerOf(sources, name, []) === undefined);
        return { why: given, isCertain: true, lacksValue };
    }
    if (given.middleware !== undefined) return undefined;
    const misplaced = misplacedMiddleware(sources);
    if (misplaced !== undefined) return { why: misplaced, isCertain: true };
    const hasGuard = given.fetch !== undefined || GUARDS.some((name) => given.functions.has(name));
    const missed = given.fetch === undefined ? missedHandler(sources) : undefined;
    if (missed !== undefined) return { why: missed, isCertain: !hasGuard };
    const foreign = hasGuard ? undefined : foreignHandler(sources, [...given.functions.values(), scheduledOf(exports)]);
    if (foreign !== undefined) return { ...foreign, why: `${foreign.why}: write export default { fetch }` };
    const nested = hasGuard ? undefined : nestedGuard(sources);
    if (nested !== undefined) return { why: nested, isCertain: false };
    const why = given.warnings[0];
    return why === undefined ? undefined : { why, isCertain: false };
}

// Returns the handler that a policy selects.
export function selectedOf(exports: unknown, name: string): AnyFunction | undefined {
    const f = handlerOf(sourcesOf(exports), name, []);
    return typeof f === "function" && !isGenerator(f) ? (f as AnyFunction) : undefined;
}

export function scheduledOf(exports: unknown): AnyFunction | undefined {
    const { named, main } = sourcesOf(exports);
    const f = typeof named.scheduled === "function" ? named.scheduled : mainMember(main, "scheduled");
    return typeof f === "function" ? (f as AnyFunction) : undefined;
}
