// node:util: the package util, with the formatting of console.

import { format } from "../format";
import { loadPackage } from "./packages";

const { TextDecoder, TextEncoder } = globalThis as unknown as Record<string, unknown>;
const util = loadPackage("util") as { types: object; inspect: object; promisify: (f: unknown) => unknown };

// The package has a symbol of its own; libraries use the registered one.
const CUSTOM = Symbol.for("nodejs.util.promisify.custom");

function promisify(f: unknown): unknown {
    return (f as Record<symbol, unknown> | undefined)?.[CUSTOM] ?? util.promisify(f);
}

Object.assign(util.inspect, { custom: Symbol.for("nodejs.util.inspect.custom") });

export const utilModule = { ...util, format, promisify: Object.assign(promisify, { custom: CUSTOM }), TextDecoder, TextEncoder };
