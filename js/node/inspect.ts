// inspect() and its kin of node:util: the package node-inspect-extracted.

import { notSupported } from "./runtime";

declare function require(name: string): { inspect: Inspect };

type Inspect = (value: unknown, ...options: unknown[]) => string;

// While it loads, the package copies the members of two globals that modules lack. It never uses them.
const scope = globalThis as Record<string, unknown>;
const { Atomics, FinalizationRegistry } = scope;
Object.assign(scope, { Atomics: {}, FinalizationRegistry: class {} });
const original = require("node-inspect-extracted");
Object.assign(scope, { Atomics, FinalizationRegistry });

// The package cannot see the state of these objects, and would show them as empty or pending.
function show<T>(prototype: object, describe: (value: T, inspect: (value: unknown) => string) => string): void {
    function value(this: T, depth: number | null, options: object): unknown {
        if (Object.hasOwn(this as object, "constructor") || this === prototype) return this;
        return describe(this, (part) => original.inspect(part, { ...options, depth }));
    }
    Object.defineProperty(prototype, Symbol.for("nodejs.util.inspect.custom"), { value, writable: true, configurable: true });
}

show(Promise.prototype, () => "Promise { <unknown> }");
show(Object.getPrototypeOf(new Map().keys()) as object, () => "[Map Iterator] { <unknown> }");
show(Object.getPrototypeOf(new Set().keys()) as object, () => "[Set Iterator] { <unknown> }");
show<Headers>(Headers.prototype, (headers, inspect) => `Headers ${inspect(Object.fromEntries([...headers.keys()].map((name) => [name, headers.get(name)])))}`);
show<URLSearchParams>(URLSearchParams.prototype, (params, inspect) => `URLSearchParams { ${[...params].map((pair) => pair.map(inspect).join(" => ")).join(", ")} }`);

function checkedInspect(value: unknown, ...options: unknown[]): string {
    if ((options[0] as { showProxy?: unknown } | null | undefined)?.showProxy === true) throw notSupported("the util.inspect option showProxy");
    return original.inspect(value, ...options);
}

export default { ...original, checkedInspect };
