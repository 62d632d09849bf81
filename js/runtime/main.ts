// The runtime library: evaluated once in the JavaScript context of each namespace, before any module.

// The core, which every context needs. These files run first, in this order, and their top-level code
// may only use earlier ones. outbox.ts must run before a module can replace the constructors that
// receive its memory, which all namespaces share.
import "./host";
import "./errors";
import "./current";
import "./outbox";
import "./async_context";
import "./budget";
import "./console";
import "./exports";
import "./context";
import "./chain";
import "./web/interface";
import "./web/load";

import { host, Level } from "./host";
import { installAsyncContext } from "./async_context";
import { drain, installBudget, watchSource } from "./budget";
import { builtinNamed } from "./builtins";
import { fetch } from "./builtins/http";
import { run, sweepContexts } from "./chain";
import { logLine, makeConsole } from "./console";
import { beginCall, setCurrent, sweepRequests, takeWaiting, visitNumber, type Failure } from "./current";
import { TextDecoder, TextEncoder } from "./encoding";
import { installDigits } from "./digits";
import { makeFunction } from "./dynamic_function";
import { describeAll } from "./error_report";
import { describe, moduleOf } from "./errors";
import { Headers } from "./fields";
import { process } from "./node/process";
import { registry } from "./node/registry";
import { RouteModules } from "./route_modules";
import { disconnect, end, isAbortError } from "./request_end";
import { Request } from "./web/request";
import { Response } from "./web/response";
import { defineLazily } from "./web/load";
import { sweepTimers } from "./timer";
import { timers } from "./timers";
import { sweepBlobs } from "./web/blob_urls";
import { beginTrial } from "./trial";
import { toolHook } from "./tool_hook";
import { defineLazyGlobals } from "./web/globals";
import { exposed } from "./web/interface";

setEntryCounter(visitNumber);
installBudget();
installAsyncContext();
installDigits();
registry.builtin = (name) => builtinNamed(name);
registry.entry = visitNumber;

function queueMicrotask(callback: unknown): void {
    if (typeof callback !== "function") throw new TypeError("queueMicrotask() takes a function");
    void Promise.resolve().then(() => (callback as () => void)());
}

// The engine's own constructor always throws.
const DynamicFunction = function Function(...args: unknown[]): unknown {
    return makeFunction(args);
};
Object.defineProperty(DynamicFunction, "prototype", { value: Function.prototype, writable: false });
Object.defineProperty(Function.prototype, "constructor", { value: DynamicFunction });
Object.defineProperty(globalThis, "Function", { value: DynamicFunction });
Object.defineProperty(DynamicFunction, "name", { value: "Function" });

const globals: Record<string, unknown> = {
    ...timers,
    console: makeConsole(""),
    queueMicrotask,
};
for (const [name, value] of Object.entries(globals))
    Object.defineProperty(globalThis, name, {
        value: exposed(name, value),
        writable: true,
        enumerable: false,
        configurable: true,
    });
// The engine has no "using" yet: the compiler makes it calls of these.
for (const name of ["dispose", "asyncDispose"])
    if (!(name in Symbol)) Object.defineProperty(Symbol, name, { value: Symbol(`Symbol.${name}`) });
Object.defineProperty(globalThis, "self", { value: globalThis, writable: true, enumerable: false, configurable: true });
Object.defineProperty(globalThis, "global", { value: globalThis, writable: true, enumerable: false, configurable: true });
defineLazily(["fetch"], () => ({ fetch }));
defineLazily(["Headers"], () => ({ Headers }));
defineLazily(["Request"], () => ({ Request }));
defineLazily(["Response"], () => ({ Response }));
defineLazily(["TextDecoder", "TextEncoder"], () => ({ TextDecoder, TextEncoder }));
defineLazily(["process"], () => ({ process }));
defineLazyGlobals();

// What src/script/vm/realm.c calls, in the order of its enum realm_function.
host.install([
    run,

    function settle(handle: number, ticket: number, outcome: number, value: unknown): void {
        setCurrent(handle);
        const w = takeWaiting(handle, ticket, outcome === 2);
        if (w === undefined) return;
        if (outcome !== 0) w.settle(value);
        else if (value === null || typeof value !== "object") w.fail(String(value));
        else w.fail((value as Failure)[0], (value as Failure)[1]);
        drain();
    },

    function createProgram(isTracked: boolean, number: number, trial: string): RouteModules {
        setCurrent(0);
        if (trial !== "") beginTrial(trial);
        return new RouteModules(isTracked, number, trial !== "");
    },

    function addModule(p: RouteModules, ...module: Parameters<RouteModules["add"]>): void {
        p.add(...module);
    },

    function bindProgram(p: RouteModules): number[] {
        return p.bind();
    },

    function addCode(p: RouteModules, ...code: Parameters<RouteModules["setCode"]>): void {
        watchSource(code[2]);
        p.setCode(...code);
    },

    function linkProgram(p: RouteModules, hasService: boolean, handler: string, namespaceEnd: number, upstreamEnd: number): number[] | string {
        setCurrent(0);
        const linked = p.link(hasService, handler, namespaceEnd, upstreamEnd);
        drain();
        return linked;
    },

    function startProgram(p: RouteModules, handle: number, call: number): void {
        beginCall(handle, p.isTracked);
        p.start(handle, call);
        drain();
    },

    function dropProgram(p: RouteModules): void {
        p.drop();
    },

    function discardProgram(p: RouteModules): object {
        return p.discard();
    },

    function sweep(): void {
        const isAlive = (handle: number) => host.alive(handle);
        sweepContexts(isAlive);
        sweepRequests(isAlive);
        if (ifLoaded("./timer")) sweepTimers(isAlive);
        if (ifLoaded("./web/blob_urls")) sweepBlobs(isAlive);
    },

    function clientDisconnected(handle: number): void {
        setCurrent(handle);
        disconnect();
        drain();
    },

    function requestEnded(handle: number): void {
        setCurrent(handle);
        end();
        drain();
    },

    describe,

    function rejected(_promise: unknown, reason: unknown): void {
        if (isAbortError(reason)) return;
        logLine(Level.Error, moduleOf(reason), `unhandled rejection: ${describeAll(reason)}`, reason);
        toolHook.lost?.(reason);
    },
]);
