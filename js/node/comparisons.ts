// Deep comparison, for node:assert and node:util. It replaces that of the package assert, which sees only
// enumerable properties and so takes any two URLs for equal.

declare function require(name: string): object;

type Members = Record<PropertyKey, unknown>;
type Entry = [key: unknown, value: unknown];

const isObject = (value: unknown): value is Members => typeof value === "object" && value !== null;
const tagOf = (value: object): string => Object.prototype.toString.call(value).slice(8, -1);
const isEnumerable = (value: object, key: PropertyKey): boolean => Object.prototype.propertyIsEnumerable.call(value, key);
const bytesIn = (view: ArrayBufferView): Uint8Array => new Uint8Array(view.buffer, view.byteOffset, view.byteLength);

// Their state cannot be read, or not at once. Each equals only itself.
const OPAQUE = ["Blob", "CryptoKey", "File", "Promise", "Request", "Response", "WeakMap", "WeakRef", "WeakSet"];
const BOXES = [Number, String, Boolean, BigInt, Symbol, Date] as unknown as (new () => object)[];

// Returns the state that an object has in no enumerable property. Primitives in it are compared strictly.
function hiddenState(value: Members, tag: string): unknown[] {
    if (value instanceof Error) return [value.name, value.message, value.cause, value.errors];
    if (value instanceof RegExp) return [value.source, value.flags, value.lastIndex];
    const box = BOXES.find((type) => value instanceof type);
    if (box !== undefined) return [(box.prototype as object).valueOf.call(value)];
    if (tag === "URL") return [value.href];
    if (tag === "Headers" || tag === "URLSearchParams" || tag === "FormData") return [...(value as unknown as Iterable<Entry>)].flat();
    if (tag === "KeyObject") return [JSON.stringify((value.export as (options: object) => unknown)({ format: "jwk" }))];
    return Array.isArray(value) ? [value.length] : [];
}

class Comparison {
    readonly #open = new Map<object, Set<object>>(); // the pairs on the stack, which count as equal

    constructor(readonly isStrict: boolean) {}

    equal(a: unknown, b: unknown): boolean {
        if (Object.is(a, b)) return true;
        if (!isObject(a) || !isObject(b)) return !this.isStrict && !isObject(a) && !isObject(b) && a == b;
        const partners = this.#open.get(a) ?? new Set<object>();
        if (partners.has(b)) return true;
        this.#open.set(a, partners.add(b));
        const result = this.#objects(a, b);
        partners.delete(b);
        if (partners.size === 0) this.#open.delete(a);
        return result;
    }

    #objects(a: Members, b: Members): boolean {
        const tag = tagOf(a);
        if (tag !== tagOf(b) || OPAQUE.includes(tag) || (this.isStrict && Object.getPrototypeOf(a) !== Object.getPrototypeOf(b))) return false;
        const [first, second] = [hiddenState(a, tag), hiddenState(b, tag)];
        if (first.length !== second.length || !first.every((value, i) => (isObject(value) ? this.equal(value, second[i]) : Object.is(value, second[i])))) return false;
        return this.#contents(a, b, tag) && this.#properties(a, b);
    }

    #contents(a: object, b: object, tag: string): boolean {
        if (a instanceof ArrayBuffer) return b instanceof ArrayBuffer && this.#contents(new Uint8Array(a), new Uint8Array(b), "");
        if (ArrayBuffer.isView(a)) {
            if (!ArrayBuffer.isView(b)) return false;
            const [first, second] = !this.isStrict && tag.startsWith("Float") ? [a as Uint8Array, b as Uint8Array] : [bytesIn(a), bytesIn(b)];
            return first.length === second.length && first.every((number, i) => number === second[i]);
        }
        if (a instanceof Set) return b instanceof Set && this.#entries(new Map([...a].map((key) => [key, 0])), new Map([...b].map((key) => [key, 0])));
        return !(a instanceof Map) || (b instanceof Map && this.#entries(a, b));
    }

    // Pairs each entry with a different one of b: by its key if possible, else by comparing it with the rest.
    #entries(a: Map<unknown, unknown>, b: Map<unknown, unknown>): boolean {
        if (a.size !== b.size) return false;
        const rest = new Map(b);
        const unpaired = [...a].filter(([key, value]) => !(rest.has(key) && this.equal(value, rest.get(key)) && rest.delete(key)));
        return unpaired.every(([key, value]) => {
            for (const [otherKey, otherValue] of rest) if (this.equal(key, otherKey) && this.equal(value, otherValue)) return rest.delete(otherKey);
            return false;
        });
    }

    #keysOf(value: Members): PropertyKey[] {
        const names = Object.keys(value).slice(ArrayBuffer.isView(value) ? Number(value.length ?? 0) : 0); // without the indices
        return this.isStrict ? [...names, ...Object.getOwnPropertySymbols(value).filter((key) => isEnumerable(value, key))] : names;
    }

    #properties(a: Members, b: Members): boolean {
        const keys = this.#keysOf(a);
        return keys.length === this.#keysOf(b).length && keys.every((key) => isEnumerable(b, key) && this.equal(a[key], b[key]));
    }
}

export default Object.assign(require("assert/build/internal/util/comparisons"), {
    isDeepEqual: (a: unknown, b: unknown): boolean => new Comparison(false).equal(a, b),
    isDeepStrictEqual: (a: unknown, b: unknown): boolean => new Comparison(true).equal(a, b),
});
