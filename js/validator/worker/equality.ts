// Equality of JSON values, and a search for duplicates in linear time.

import { comparable } from "./integers";
import { hasMember, identityOf, isList, memberOf, namesOf, type List } from "./values";
import { spend } from "./work";

function areListsEqual(a: List, b: List): boolean {
    if (a.length !== b.length) return false;
    for (let i = 0; i < a.length; i++) if (!isEqual(memberOf(a, i), memberOf(b, i))) return false;
    return true;
}

export function isEqual(a: unknown, b: unknown): boolean {
    spend(1);
    if (typeof a === "bigint" || typeof b === "bigint") return comparable(a, b) === comparable(b, a);
    if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return a === b;
    if (isList(a) || isList(b)) return isList(a) && isList(b) && areListsEqual(a, b);
    const names = namesOf(a);
    const count = namesOf(b).length;
    spend(names.length + count);
    if (names.length !== count) return false;
    for (let i = 0; i < count; i++) {
        const name = names.at(i) as string;
        if (!hasMember(b, name) || !isEqual(memberOf(a, name), memberOf(b, name))) return false;
    }
    return true;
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
let kept: Map<unknown, number> | undefined;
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
    const known = kept?.get(identityOf(value));
    if (known !== undefined) return known;
    const before = steps;
    let hash = SEED + (isList(value) ? Tag.Array : Tag.Object);
    if (isList(value)) for (let i = 0; i < value.length; i++) hash = mix(hash + 1, hashOf(memberOf(value, i)));
    else
        for (let i = 0, names = namesOf(value); i < names.length; i++) {
            const name = names.at(i) as string;
            hash = (hash + mix(hashString(name) + 1, hashOf(memberOf(value, name)))) | 0; // in any order
        }
    hash = mix(hash, Tag.Object);
    if (steps - before >= KEEP_FROM_STEPS) {
        (kept ??= new Map()).set(identityOf(value), hash);
        steps = before;
    }
    return hash;
}

// The same as for the number, if there is one with that value.
function hashLong(value: bigint): number {
    spend(8);
    const nearest = Number(value);
    return BigInt(nearest) === value ? hashOf(nearest) : hashString(String(value));
}

function hashOf(value: unknown): number {
    steps++;
    spend(1);
    if (typeof value === "string") return hashString(value);
    if (typeof value === "object" && value !== null) return hashContainer(value);
    if (typeof value === "bigint") return hashLong(value);
    if (typeof value !== "number") return mix(mix(SEED, Tag.Constant), value === null ? 2 : Number(value));
    if ((value | 0) === value) return mix(mix(SEED, Tag.Integer), value);
    fraction[0] = value;
    return mix(mix(mix(SEED, Tag.Fraction), fractionWords[0] as number), fractionWords[1] as number);
}

// Typed arrays cost too much for a short list, and a plain array too much for a long one.
const SHORT_LIST = 64;
const zeros = (count: number): Int32Array | number[] => (count > SHORT_LIST ? new Int32Array(count) : new Array<number>(count).fill(0));

// Returns the indexes of the first two equal items.
export function findDuplicate(list: List): [number, number] | undefined {
    if (list.length < 2) return undefined;
    const mask = (4 << (31 - Math.clz32(list.length))) - 1;
    const slots = zeros(mask + 1); // an item's index + 1, and above the mask the rest of its hash
    const hashes = zeros(list.length);
    spend(4 + (list.length >> 2));
    // A loop of its own lets the CPU overlap the cache misses of the next one.
    for (let i = 0; i < list.length; i++) hashes[i] = hashOf(memberOf(list, i));
    for (let i = 0; i < list.length; i++) {
        const hash = hashes[i] as number;
        let slot = hash & mask;
        for (; slots[slot] !== 0; slot = (slot + 1) & mask) {
            const entry = slots[slot] as number;
            const other = (entry & mask) - 1;
            spend(1);
            if (((entry ^ hash) & ~mask) === 0 && hashes[other] === hash && isEqual(memberOf(list, other), memberOf(list, i))) return [other, i];
        }
        slots[slot] = (hash & ~mask) | (i + 1);
    }
    return undefined;
}
