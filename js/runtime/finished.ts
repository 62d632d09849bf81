// requestFinished: called once for each module that a request has reached, after the request has
// ended (src/script/runs/script_finish.c). Only routes that have such a function load this file.

import { drain, isThenable, settled } from "./budget";
import type { Called, Link } from "./chain";
import { logLine } from "./console";
import { Context } from "./context";
import { describeAll } from "./error_report";
import { Kind, REQUEST_FINISHED, type AnyFunction } from "./exports";
import { host, Level } from "./host";
import { ScriptContext } from "./script_context";

// As src/proxy/request/modules/call/module_finish.c writes it.
type Events = [count: number, bytes: number, unseen: number, firstMicroseconds: number];
type Report = [status: number, received: number, sent: number, microseconds: number, reason: string, code: string, hasPassedModifiers: boolean, events: Events | null, lastEvent?: string | null];

interface Progress {
    lastModifier: number; // the last module whose requestModifier was called; -1: none
    handledError: number[]; // the modules whose errorHandler was called
    calls: number; // of next()
}

export class Finishers {
    readonly #modules: Called[]; // in the order of the calls: the route's, reversed
    readonly #progress = new WeakMap<Context, Progress>();

    // Makes the chains record how far each request gets.
    constructor(called: readonly Called[], chains: Link[][]) {
        this.#modules = called.filter((c) => c.functions.has(REQUEST_FINISHED)).reverse();
        const record = (kind: Kind, note: (progress: Progress, module: number) => unknown): void => {
            chains[kind] = (chains[kind] as Link[]).map(({ call, ...link }) => ({
                ...link,
                call: (ctx, error) => {
                    note(this.#progressOf(ctx), link.module);
                    return call(ctx, error);
                },
            }));
        };
        record(Kind.RequestModifier, (progress, module) => (progress.lastModifier = Math.max(progress.lastModifier, module)));
        record(Kind.ErrorHandler, (progress, module) => progress.handledError.push(module));
    }

    get count(): number {
        return this.#modules.length;
    }

    #progressOf(ctx: Context): Progress {
        let progress = this.#progress.get(ctx);
        if (progress === undefined) this.#progress.set(ctx, (progress = { lastModifier: -1, handledError: [], calls: 0 }));
        return progress;
    }

    // Calls the function of the next module, if the request has reached that module.
    next(ctx: Context, text: string): void {
        const progress = this.#progressOf(ctx);
        const called = this.#modules[progress.calls++];
        const [status, bytesReceived, bytesSent, microseconds, reason, code, hasPassed, events, last = null] = JSON.parse(text) as Report;
        if (called === undefined) return;
        if (!hasPassed && called.module > progress.lastModifier && !progress.handledError.includes(called.module)) return;
        const outcome: Record<string, unknown> = { status, bytesReceived, bytesSent, durationMs: microseconds / 1000, reason, code: code === "" ? null : code };
        if (events) outcome.events = { count: events[0], bytes: events[1], unseen: events[2], firstMs: events[0] > 0 ? events[3] / 1000 : null, last };
        const handle = Context.handleOf(ctx);
        const log = (error: unknown): void => logLine(Level.Error, called.name, `requestFinished: ${describeAll(error)}`, error);
        host.enter(handle, called.module);
        try {
            const value = invoke(called, ctx, outcome);
            if (isThenable(value)) {
                host.keep(handle, 1);
                const release = (): void => host.keep(handle, -1);
                settled(Promise.resolve(value), release, (error) => {
                    release();
                    log(error);
                });
            }
        } catch (error) {
            log(error);
        }
        drain();
    }
}

function invoke(called: Called, ctx: Context, outcome: object): unknown {
    const f = called.functions.get(REQUEST_FINISHED) as AnyFunction;
    if (!called.isScript) return f(ctx, outcome);
    const script = Context.scriptOf(ctx);
    ScriptContext.discard(script); // what a failed function has left
    ScriptContext.enter(script, called.name, false, false);
    return Promise.resolve(f(ScriptContext.viewOf(script), outcome)).then(() => ScriptContext.commit(script));
}
