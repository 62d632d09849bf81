// Scheduled calls: scheduled(controller, env, ctx) of a program's first module
// (src/script/script_scheduled.h).

import { drain, settled } from "./budget";
import { makeEnvironment } from "./environment";
import { describe, GatewayError } from "./errors";
import type { AnyFunction } from "./exports";
import { host, Outcome } from "./host";
import type { Program } from "./program";

// Finds the named export, or the member of the default export.
function handlerOf(exports: Record<string, unknown> | undefined): AnyFunction {
    const main = exports?.default as Record<string, unknown> | null | undefined;
    const named = exports?.scheduled;
    if (typeof named === "function") return named as AnyFunction;
    const member = main?.scheduled;
    if (typeof member !== "function") throw new GatewayError("the module does not export scheduled()");
    return (...args) => Reflect.apply(member, main, args) as unknown;
}

// event is "TIME CRON". The call ends when all its promises have settled, and fails with the first
// error.
export function runScheduled(program: Program, handle: number, call: number, event: string): Outcome {
    let unsettled = 0;
    let failure: string | undefined;
    const release = (): void => {
        if (--unsettled === 0) host.done(handle, call, failure === undefined ? Outcome.Done : Outcome.Threw, failure);
    };
    const waitUntil = (promise: unknown): void => {
        unsettled++;
        settled(Promise.resolve(promise), release, (error) => {
            failure ??= describe(error);
            release();
        });
    };
    const space = event.indexOf(" ");
    const controller = {
        type: "scheduled",
        cron: event.slice(space + 1),
        scheduledTime: Number(event.slice(0, space)),
        noRetry(): void {}, // runs are never retried
    };
    const ctx = { props: {}, waitUntil };
    waitUntil(new Promise((resolve) => resolve(handlerOf(program.firstExports())(controller, makeEnvironment(), ctx))));
    drain();
    return Outcome.Parked;
}
