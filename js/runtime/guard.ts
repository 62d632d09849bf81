// Guard modules: those in a route's "guards". They always run, in the request phase.

import type { AnyFunction } from "./exports";

// enum script_module_role, in its order.
export const enum Role {
    Listed,
    Guard,
}

// The key of a guard's requestHandler, which runs after its requestModifier and like one.
export const GUARD_HANDLER = "guardHandler";

// The key of a requestHandler that runs in the request phase, because a program follows it.
export const EARLY_HANDLER = "earlyHandler";

export const NOT_A_GUARD = "the guard cannot reject a request: export requestModifier, requestHandler or default { fetch }";

export function asGuard(functions: ReadonlyMap<string, AnyFunction>): Map<string, AnyFunction> {
    return new Map([...functions].map(([name, f]) => [name === "requestHandler" ? GUARD_HANDLER : name, f]));
}
