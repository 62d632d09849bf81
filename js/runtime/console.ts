// console: one line of the log for each call, named after the module that calls.

import { placeOf, placeOfCall } from "./errors";
import { formatLine } from "./format";
import { host, Level } from "./host";
import { loadNode } from "./node/library";

const LINE_MAX = 4096;

type Log = (...values: unknown[]) => void;
export interface Console {
    log: Log;
    info: Log;
    debug: Log;
    trace: Log;
    warn: Log;
    error: Log;
    assert: (condition: unknown, ...values: unknown[]) => void;
}

function write(level: Level, module: string, line: string, place: string, values: string): void {
    host.log(level, module, line.length > LINE_MAX ? `${line.slice(0, LINE_MAX)}...` : line, place, values);
}

// error: what the line tells of, for its place in the source.
export function logLine(level: Level, module: string, line: string, error?: unknown): void {
    if (host.logs(level, module)) write(level, module, line, placeOf(error), "");
}

const RARE = /^(clear|count(Reset)?|dir(xml)?|group(Collapsed|End)?|profile(End)?|table|time(End|Log|Stamp)?)$/;
const isRare = (name: string | symbol): boolean => typeof name === "string" && RARE.test(name);

// Adds the methods that few modules use, unless the module has set its own.
export function completeConsole(console: Console): object {
    const methods = loadNode<typeof import("../node/console")>("console").extend(console);
    return Object.assign(console, { ...methods, ...console });
}

// The prototype of each console. It adds those methods when the first one is read.
const rare = new Proxy(
    {},
    {
        get: (target, name, console: Console): unknown => Reflect.get(isRare(name) ? completeConsole(console) : target, name),
        has: (target, name) => isRare(name) || name in target,
    },
);

export function makeConsole(module: string): Console {
    const print = (level: Level, values: unknown[], called: unknown): void => {
        if (!host.logs(level, module)) return;
        const { text, objects } = formatLine(...values);
        write(level, module, text, placeOfCall(called), objects);
    };
    const at = (level: Level): Log => {
        const log: Log = (...values) => {
            print(level, values, log); // "return print()" would take the place of this call on the stack
        };
        return log;
    };
    const assert: Console["assert"] = (condition, ...values) => {
        if (!condition) print(Level.Error, ["assertion failed", ...values], assert);
    };
    return {
        __proto__: rare,
        log: at(Level.Info),
        info: at(Level.Info),
        debug: at(Level.Debug),
        trace: at(Level.Debug),
        warn: at(Level.Warn),
        error: at(Level.Error),
        assert,
    } as Console;
}
