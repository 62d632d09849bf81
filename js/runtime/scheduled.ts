// Scheduled calls: scheduled(controller, env, ctx) of a program's first module, or its function as a DNS provider
// (src/script/runs/script_scheduled.h).

import { drain, settled } from "./budget";
import { makeEnvironment } from "./environment";
import { describeUncaught } from "./error_report";
import { describeLine, GatewayError } from "./errors";
import { scheduledOf, selectedOf, type AnyFunction } from "./exports";
import { host, Outcome } from "./host";
import { parseOptions } from "./options";
import type { RouteModules } from "./route_modules";

function handlerOf(exports: unknown): AnyFunction {
    const handler = scheduledOf(exports);
    if (handler === undefined) throw new GatewayError("the module does not export scheduled()");
    return handler;
}

// event is "TIME CRON". The call ends when all its promises have settled, and fails with the first
// error.
export function runScheduled(program: RouteModules, handle: number, call: number, event: string): Outcome {
    let unsettled = 0;
    let failure: string | undefined;
    const release = (): void => {
        if (--unsettled === 0) host.done(handle, call, failure === undefined ? Outcome.Done : Outcome.Threw, failure);
    };
    const waitUntil = (promise: unknown): void => {
        unsettled++;
        settled(Promise.resolve(promise), release, (error) => {
            failure ??= describeUncaught(error);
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

const CHANGE_MAX = 1000;

// For src/control/acme/acme_dns.c: the change to wait for, or "true" or "false" from propagated().
function dnsResult(program: RouteModules, name: string, value: unknown): string | undefined {
    if (name === "propagated") return typeof value === "boolean" ? String(value) : undefined;
    if (name !== "present" || typeof value !== "string" || selectedOf(program.firstExports(), "propagated") === undefined) return undefined;
    if (value.length > CHANGE_MAX) throw new GatewayError(`present() returned more than ${CHANGE_MAX} characters`);
    return value;
}

// event is the JSON [function, options, record].
export function runDnsProvider(program: RouteModules, handle: number, call: number, event: string): Outcome {
    const [name, options, record] = parseOptions(event) as [string, object, object];
    const result = new Promise((resolve) => {
        const handler = selectedOf(program.firstExports(), name);
        if (handler === undefined) throw new GatewayError(`the module does not export ${name}()`);
        resolve(handler({ options }, record));
    });
    settled(
        result.then((value) => dnsResult(program, name, value)),
        (text) => host.done(handle, call, Outcome.Done, text as string | undefined),
        (error) => host.done(handle, call, Outcome.Threw, describeLine(error)),
    );
    drain();
    return Outcome.Parked;
}
