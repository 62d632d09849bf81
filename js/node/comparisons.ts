// The deep comparisons of the package assert. It sees only enumerable properties, so it takes any two URLs for equal.

declare function require(name: string): unknown;

type Compare = (a: unknown, b: unknown) => boolean;
type Members = Record<string, unknown>;

const comparisons = require("assert/build/internal/util/comparisons") as Record<"isDeepEqual" | "isDeepStrictEqual", Compare>;

const scope = globalThis as unknown as { URL: new () => Members };
const isObject = (value: unknown): value is Members => typeof value === "object" && value !== null;
const tagOf = (value: object): unknown => (value as Record<symbol, unknown>)[Symbol.toStringTag];

// Returns the state of an object that has it in no enumerable property.
function hiddenState(value: Members): unknown {
    if (value instanceof Error) return [value.cause, value.errors];
    if (value instanceof scope.URL) return value.href;
    if (tagOf(value) === "KeyObject") return ((value as Members).export as (options: object) => unknown)({ format: "jwk" });
    return undefined;
}

// Walks two values that the package found equal. It cannot pair the objects in a Set, or those that are keys of a Map.
function withHiddenState(isEqual: Compare): Compare {
    const agree = (a: unknown, b: unknown, seen: Map<object, Set<object>>): boolean => {
        if (a === b || !isObject(a) || !isObject(b) || ArrayBuffer.isView(a) || seen.get(a)?.has(b) === true) return true;
        seen.set(a, (seen.get(a) ?? new Set<object>()).add(b));
        const [stateA, stateB] = [hiddenState(a), hiddenState(b)];
        if (!isEqual(stateA, stateB) || !agree(stateA, stateB, seen)) return false;
        if (a instanceof Map && b instanceof Map && ![...a].every(([key, value]) => agree(value, b.get(key), seen))) return false;
        return Object.keys(a).every((key) => agree(a[key], b[key], seen));
    };
    return (a, b) => isEqual(a, b) && agree(a, b, new Map());
}

for (const name of ["isDeepEqual", "isDeepStrictEqual"] as const) comparisons[name] = withHiddenState(comparisons[name]);

export default comparisons;
