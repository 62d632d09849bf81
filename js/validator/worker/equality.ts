// Equality of JSON values, and a search for duplicates in linear time.

import { spend } from "./work";

type Members = Record<string, unknown>;

export function isEqual(a: unknown, b: unknown): boolean {
    spend(1);
    if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return a === b;
    if (Array.isArray(a) || Array.isArray(b))
        return Array.isArray(a) && Array.isArray(b) && a.length === b.length && a.every((item, i) => isEqual(item, b[i]));
    const keys = Object.keys(a);
    const count = Object.keys(b).length;
    spend(keys.length + count);
    return keys.length === count && keys.every((key) => Object.hasOwn(b, key) && isEqual((a as Members)[key], (b as Members)[key]));
}

// Clients cannot predict the hashes. Collisions would only count against their own work limit.
const SEED = (Math.random() * 2 ** 32) | 0;

const enum Tag {
    String = 1,
    Integer,
    Fraction,
    Constant,
    Array,
    Object,
}

function mix(hash: number, value: number): number {
    const product = Math.imul(hash ^ value, 0x9e3779b1);
    const spread = Math.imul(product ^ (product >>> 15), 0x85ebca6b);
    return spread ^ (spread >>> 13);
}

const fraction = new Float64Array(1);
const fractionWords = new Int32Array(fraction.buffer);

// Nested lists with uniqueItems would hash their contents once per level, so costly hashes are kept.
const KEEP_FROM_STEPS = 32;
let kept: Map<object, number> | undefined;
let steps = 0; // that hashing the same values again would take

export function releaseHashes(): void {
    kept = undefined;
    steps = 0;
}

function hashString(text: string): number {
    let hash = SEED + Tag.String;
    for (let i = 0; i < text.length; i++) hash = mix(hash, text.charCodeAt(i));
    steps += text.length >> 2;
    spend(text.length >> 2);
    return hash;
}

function hashContainer(value: object): number {
    const known = kept?.get(value);
    if (known !== undefined) return known;
    const before = steps;
    let hash = SEED + (Array.isArray(value) ? Tag.Array : Tag.Object);
    if (Array.isArray(value)) for (let i = 0; i < value.length; i++) hash = mix(hash + 1, hashOf(value[i]));
    else for (const key in value) hash = (hash + mix(hashString(key) + 1, hashOf((value as Members)[key]))) | 0; // in any order
    hash = mix(hash, Tag.Object);
    if (steps - before >= KEEP_FROM_STEPS) {
        (kept ??= new Map()).set(value, hash);
        steps = before;
    }
    return hash;
}

function hashOf(value: unknown): number {
    steps++;
    spend(1);
    if (typeof value === "string") return hashString(value);
    if (typeof value === "object" && value !== null) return hashContainer(value);
    if (typeof value !== "number") return mix(mix(SEED, Tag.Constant), value === null ? 2 : Number(value));
    if ((value | 0) === value) return mix(mix(SEED, Tag.Integer), value);
    fraction[0] = value;
    return mix(mix(mix(SEED, Tag.Fraction), fractionWords[0] as number), fractionWords[1] as number);
}

// Typed arrays cost too much for a short list, and a plain array too much for a long one.
const SHORT_LIST = 64;
const zeros = (count: number): Int32Array | number[] => (count > SHORT_LIST ? new Int32Array(count) : new Array<number>(count).fill(0));

// Returns the indexes of the first two equal items.
export function findDuplicate(list: unknown[]): [number, number] | undefined {
    if (list.length < 2) return undefined;
    const mask = (4 << (31 - Math.clz32(list.length))) - 1;
    const slots = zeros(mask + 1); // an item's index + 1
    const hashes = zeros(list.length);
    spend(4 + (list.length >> 2));
    for (let i = 0; i < list.length; i++) {
        const hash = (hashes[i] = hashOf(list[i]));
        let slot = hash & mask;
        for (; slots[slot] !== 0; slot = (slot + 1) & mask) {
            const other = (slots[slot] as number) - 1;
            spend(1);
            if (hashes[other] === hash && isEqual(list[other], list[i])) return [other, i];
        }
        slots[slot] = i + 1;
    }
    return undefined;
}
