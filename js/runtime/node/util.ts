// node:util: the package util, with the format() and inspect() of Node.js.

import { format as formatAsConsole } from "../format";
import { addLazily, loadNode } from "./library";
import { loadPackage } from "./packages";

const scope = globalThis as unknown as Record<string, unknown>;
const util = loadPackage("util") as { types: object; promisify: (f: unknown) => unknown };

// The package has a symbol of its own; libraries use the registered one.
const CUSTOM = Symbol.for("nodejs.util.promisify.custom");

function promisify(f: unknown): unknown {
    for (const name of ["setTimeout", "setImmediate"])
        if (f === scope[name]) return loadNode<{ promises: Record<string, unknown> }>("timers").promises[name];
    return (f as Record<symbol, unknown> | undefined)?.[CUSTOM] ?? util.promisify(f);
}

type Call = (...args: unknown[]) => unknown;
const forward = (part: "inspect" | "comparisons", name: string): Call => (...args) => (loadNode<Record<string, Call>>(part)[name] as Call)(...args);

const loadedInspect = () => loadNode<{ inspect: Record<string, unknown> }>("inspect").inspect;

// Many packages read inspect.custom, and never call inspect().
const inspect = Object.assign(forward("inspect", "checkedInspect"), { custom: Symbol.for("nodejs.util.inspect.custom") });
for (const name of ["colors", "defaultOptions", "styles"])
    Object.defineProperty(inspect, name, { get: () => loadedInspect()[name], set: (value: unknown) => void (loadedInspect()[name] = value) });

const formatWithOptions = forward("inspect", "formatWithOptions");

// The usual call has only strings and plain numbers. It need not load inspect().
function format(...values: unknown[]): unknown {
    const [first] = values;
    if (values.length === 1 && typeof first === "string") return first;
    const isPlain = values.every((value) => typeof value === "string" || (typeof value === "number" && !Object.is(value, -0)));
    return isPlain && !/%[^sd]/.test(String(first)) ? formatAsConsole(...values) : formatWithOptions({}, ...values);
}

export const utilModule = {
    ...util,
    format,
    formatWithOptions,
    inspect,
    isDeepStrictEqual: forward("comparisons", "isDeepStrictEqual"),
    promisify: Object.assign(promisify, { custom: CUSTOM }),
    stripVTControlCharacters: forward("inspect", "stripVTControlCharacters"),
    TextDecoder: scope.TextDecoder,
    TextEncoder: scope.TextEncoder,
};
addLazily(utilModule, "mime", ["MIMEParams", "MIMEType"]);
