// JSON bodies: what a request's modules read and write keeps its long numbers.

import { jsonText } from "./body";
import { rootOf } from "./current";
import { host, type JsonSource } from "./host";
import { LongNumbers } from "./long_numbers";

// The notes last as long as the request, outside the budget for parsed bodies.
const NOTED_CHARACTERS_MAX = 2 * 1024 * 1024;
const ALLOWED_MIN = 16384; // less would not earn a millisecond

// Raises the CPU limit of the running code for parsing or printing that much JSON.
export function allowForJson(length: number): void {
    if (length >= ALLOWED_MIN) host.jsonAllow(length);
}

export function parseBody(handle: number, source: JsonSource): unknown {
    allowForJson((typeof source === "string" ? source : source[0]).length);
    if (typeof source === "string") return JSON.parse(source);
    const root = rootOf(handle);
    return (root === undefined ? new LongNumbers(0) : (root.longNumbers ??= new LongNumbers(NOTED_CHARACTERS_MAX))).parse(source);
}

export function stringifyBody(handle: number, value: unknown): string {
    return rootOf(handle)?.longNumbers?.stringify(value) ?? jsonText(value);
}
