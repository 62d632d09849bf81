// Names that the runtime knows.

import { CLOUDFLARE, SUPPORTED, UNSUPPORTED } from "../shared/builtin_names";

export const FUNCTIONS = [
    "fetchUpstream",
    "fetchUpstreamUrl",
    "requestModifier",
    "responseModifier",
    "errorHandler",
    "requestHandler",
    "requestFinished",
];

const BUILTINS = [
    "dgate",
    "dgate/http",
    "dgate/state",
    "dgate/storage",
    "dgate/metrics",
    "dgate/quota",
    "dgate/pubsub",
    "dgate/crypto",
    "dgate/util",
    "dgate/exp",
    "dgate/x",
];

// What is wrong with an import's name, if anything. Names of other modules are checked when a route links them.
// more are built in too, for who runs the compiler elsewhere than in a server.
export function importProblem(name: string, more: readonly string[], isBundle: boolean): string | undefined {
    if (more.includes(name)) return undefined;
    if (name.includes("\0")) return "a module name cannot contain a NUL character (U+0000)";
    if (name.endsWith(".json"))
        return `JSON cannot be imported: make "${name}" a module that begins with "export default", or bundle it in`;
    const has = BUILTINS.map((n) => `"${n}"`).join(", ");
    if (name.startsWith("dgate/") && !BUILTINS.includes(name))
        return `unknown built-in module "${name}"; available: ${has}`;
    if (name.startsWith("node:") && !SUPPORTED.includes(name.slice(5)) && !(isBundle && UNSUPPORTED.includes(name.slice(5)))) {
        const node = SUPPORTED.map((n) => `"node:${n}"`).join(", ");
        return `unknown built-in module "${name}"; available: ${node}`;
    }
    if (name.startsWith("cloudflare:") && !CLOUDFLARE.includes(name))
        return `unknown built-in module "${name}"; available: ${CLOUDFLARE.map((n) => `"${n}"`).join(", ")}`;
    return undefined;
}

// A script exports its top-level functions of those names, unless it exports others by them.
export function exportTail(names: readonly string[]): string {
    return names
        .map((n) => `if (module.exports.${n} == null && typeof ${n} === "function") module.exports.${n} = ${n};\n`)
        .join("");
}

// Tells the runtime which handlers the source does not export itself, so that members of the default export take precedence
// (js/runtime/exports.ts). The first argument of the module's wrapper is "exports", whatever the module declares.
export function implicitTail(names: readonly string[]): string {
    return names.length === 0 ? "" : `\n;arguments[0][globalThis.Symbol.for("dgate.implicit")]=${JSON.stringify(names)};\n`;
}
