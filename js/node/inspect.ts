// inspect() and its kin of node:util: the package node-inspect-extracted.

declare function require(name: string): object;

// While it loads, the package copies the members of two globals that modules lack. It never uses them.
const scope = globalThis as Record<string, unknown>;
const { Atomics, FinalizationRegistry } = scope;
Object.assign(scope, { Atomics: {}, FinalizationRegistry: class {} });
export default require("node-inspect-extracted");
Object.assign(scope, { Atomics, FinalizationRegistry });
