// Checks: what keywords compile to, and the state of the validation that is running.

import type { Seen } from "./seen";
import { memberOf, type Key } from "./values";

export type SchemaObject = Record<string, unknown>;
export type Schema = SchemaObject | boolean;

// value is holder[key], where type coercion stores its result. seen is set below a schema with unevaluatedProperties
// or unevaluatedItems.
export type Check<T = unknown> = (value: T, holder: object, key: Key, seen: Seen | undefined) => boolean;

// What a keyword needs from the schema compiler.
export interface Scope {
    readonly is2020: boolean;
    readonly coerces: boolean;
    compile(schema: unknown): Check;
    reference(uri: string, isDynamic: boolean): Check;
    localTarget(uri: string): Schema | undefined; // undefined: it has another base URI
}

// Returns undefined if the keyword has no effect.
export type Keyword<T = unknown> = (argument: never, schema: SchemaObject, scope: Scope) => Check<T> | undefined;

// The first violation. Its path grows, innermost key first, while the checks return.
export const violation = {
    text: "",
    detail: undefined as unknown,
    path: [] as Key[],
    isAlternative: false,
    muted: 0, // above 0, failures are expected and not recorded
};

export function fail(text: string, detail?: unknown): false {
    if (violation.muted > 0) return false;
    violation.text = text;
    violation.detail = detail;
    violation.path = [];
    violation.isAlternative = false;
    return false;
}

export function checkMember(check: Check, holder: object, key: Key): boolean {
    if (check(memberOf(holder, key), holder, key, undefined)) return true;
    if (violation.muted === 0) violation.path.push(key);
    return false;
}

// Runs a check without recording its failure.
export function passes(check: Check, value: unknown, holder: object, key: Key, seen: Seen | undefined): boolean {
    violation.muted++;
    const isValid = check(value, holder, key, seen);
    violation.muted--;
    return isValid;
}
