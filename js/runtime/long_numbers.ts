// Long numbers: modules see them as plain numbers, so their digits are noted beside the values, and written back.
// A reviver or a replacer would take several times as long as these walks.

import { jsonText } from "./body";
import { logLine } from "./console";
import { Level, type JsonSource } from "./host";

type Key = string | number; // a number in arrays
type Holder = Record<Key, unknown>;

const AMBIGUOUS = "";
const DEPTH_MAX = 1000; // also ends the walk of a cycle
const NOTE_SIZE_MIN = 16; // in characters

const isLarge = (value: number): boolean => Math.abs(value) > Number.MAX_SAFE_INTEGER;
const nameOf = (key: Key): string => (typeof key === "number" ? "" : key);
const warn = (text: string): void => logLine(Level.Warn, "", text);

const { hasOwnProperty } = Object.prototype; // the engine optimizes it in for...in
const mayBeLong = (value: unknown): boolean => typeof value === "object" || (typeof value === "number" && (value | 0) !== value);

// Visits the strings that start with mark, and the numbers that may equal a long one. It does not recurse.
function walk(root: Holder, mark: string, visit: (holder: Holder, key: Key, value: string | number) => void): void {
    const holders = [root];
    const first = mark.charCodeAt(0);
    const step = (holder: Holder, key: Key, value: unknown): void => {
        if (typeof value === "object") {
            if (value !== null) holders.push(value as Holder);
        } else if (typeof value === "string" ? value.length > mark.length && value.charCodeAt(0) === first && value.startsWith(mark) : mayBeLong(value)) {
            visit(holder, key, value as string | number);
        }
    };
    for (let holder = holders.pop(); holder !== undefined; holder = holders.pop()) {
        if (Array.isArray(holder)) for (let i = 0; i < holder.length; i++) step(holder, i, holder[i]);
        else for (const key in holder) if (hasOwnProperty.call(holder, key)) step(holder, key, holder[key]);
    }
}

function merge<K>(map: Map<K, string>, key: K, digits: string): void {
    map.set(key, (map.get(key) ?? digits) === digits ? digits : AMBIGUOUS);
}

// One entry per number in each list. The notes are compact, and retain no parsed objects.
class Notes {
    readonly holderIds = new WeakMap<object, number>();
    readonly holders: number[] = [];
    readonly keys: Key[] = [];
    readonly values: number[] = [];
    digits = ""; // each followed by a comma
}

// Finds the digits for one write.
class Writer {
    rounded: Key | undefined; // the first ambiguous member
    readonly #digits: string[];
    readonly #byValue = new Map<number, string>();
    #byKey: Map<string, string> | undefined;
    #byHolder: Map<number, number[]> | undefined;
    readonly #inPlace = new Map<Holder, Map<Key, number>>();

    constructor(
        private readonly notes: Notes,
        private readonly mark: string,
    ) {
        this.#digits = notes.digits.split(",");
        notes.values.forEach((value, i) => merge(this.#byValue, value, this.#digits[i] as string));
    }

    // Returns the value with marked strings for its long numbers. It copies only the objects that contain one.
    quote(holder: Holder, key: Key, given: unknown, depth: number): unknown {
        if (typeof given === "number") return this.#quoteNumber(holder, key, given);
        if (typeof given !== "object" || given === null || ArrayBuffer.isView(given)) return given;
        if (depth > DEPTH_MAX) throw new RangeError("too deep");
        const { toJSON } = given as Holder;
        const value: unknown = typeof toJSON === "function" ? toJSON.call(given, String(key)) : given;
        if (typeof value === "number") return this.#quoteNumber(holder, key, value);
        if (typeof value !== "object" || value === null) return value;
        return (Array.isArray(value) ? this.#quoteElements(value, depth + 1) : this.#quoteMembers(value as Holder, depth + 1)) ?? given;
    }

    #quoteElements(array: unknown[], depth: number): unknown[] | undefined {
        let copy: unknown[] | undefined;
        for (let i = 0; i < array.length; i++) {
            const value = array[i];
            if (!mayBeLong(value)) continue;
            const quoted = this.quote(array as unknown as Holder, i, value, depth);
            if (quoted !== value) (copy ??= [...array])[i] = quoted;
        }
        return copy;
    }

    #quoteMembers(holder: Holder, depth: number): Holder | undefined {
        let copy: Holder | undefined;
        for (const key in holder) {
            const value = hasOwnProperty.call(holder, key) ? holder[key] : undefined;
            if (!mayBeLong(value)) continue;
            const quoted = this.quote(holder, key, value, depth);
            if (quoted !== value) (copy ??= { ...holder })[key] = quoted;
        }
        if (typeof copy?.toJSON === "function") delete copy.toJSON; // it has been called
        return copy;
    }

    // A large number is an ID wherever it moves. A fraction under another key may be equal by chance.
    #quoteNumber(holder: Holder, key: Key, value: number): number | string {
        let digits = Number.isSafeInteger(value) ? undefined : this.#byValue.get(value);
        if (digits === undefined) return value;
        if (digits === AMBIGUOUS || !isLarge(value)) digits = this.#atPlace(holder, key, value) ?? this.#underKey(key, value);
        if (digits !== undefined && digits !== AMBIGUOUS) return this.mark + digits;
        if (digits === AMBIGUOUS || isLarge(value)) this.rounded ??= key;
        return value;
    }

    #underKey(key: Key, value: number): string | undefined {
        if (this.#byKey === undefined) {
            const byKey = (this.#byKey = new Map<string, string>());
            this.notes.keys.forEach((at, i) => merge(byKey, `${this.notes.values[i]} ${nameOf(at)}`, this.#digits[i] as string));
        }
        return this.#byKey.get(`${value} ${nameOf(key)}`);
    }

    #notesOf(holder: Holder): number[] {
        if (this.#byHolder === undefined) {
            const byHolder = (this.#byHolder = new Map<number, number[]>());
            this.notes.holders.forEach((id, i) => byHolder.get(id)?.push(i) ?? byHolder.set(id, [i]));
        }
        return this.#byHolder.get(this.notes.holderIds.get(holder) ?? -1) ?? [];
    }

    // An index says nothing once the elements of its array have moved.
    #atPlace(holder: Holder, key: Key, value: number): string | undefined {
        const { keys, values } = this.notes;
        let places = this.#inPlace.get(holder);
        if (places === undefined) {
            const all = this.#notesOf(holder);
            const hasMoved = Array.isArray(holder) && all.some((i) => holder[keys[i] as number] !== values[i]);
            places = new Map();
            if (!hasMoved) for (const i of all) places.set(keys[i] as Key, i);
            if (all.length > 1) this.#inPlace.set(holder, places);
        }
        const i = places.get(key);
        return i !== undefined && values[i] === value ? this.#digits[i] : undefined;
    }
}

export class LongNumbers {
    #notes = new Notes();
    #mark = "";

    // budget is the number of characters that it may note. Beyond that, all numbers are rounded.
    constructor(private budget = Infinity) {}

    parse(source: JsonSource): unknown {
        if (typeof source === "string") return JSON.parse(source);
        const [text, mark] = source;
        const root = { "": JSON.parse(text) as unknown };
        const fractions = new Set<number>();
        const restore: [Holder, Key, number][] = [];
        const noted: string[] = [];
        const note = (holder: Holder, key: Key, value: number, digits: string): void => {
            this.budget -= Math.max(digits.length + nameOf(key).length, NOTE_SIZE_MIN);
            if (this.budget < 0) return;
            this.#add(holder, key, value);
            noted.push(digits);
        };
        // Short numbers of equal value are noted too, or they would get the digits of a long one.
        walk(root, mark, (holder, key, found) => {
            if (typeof found === "number" && isLarge(found)) note(holder, key, found, String(found));
            if (typeof found !== "string") return;
            const digits = found.slice(mark.length);
            const value = Number(digits);
            // 4.99999999999999999999 is not kept: a module that has checked or assigned 5 must send 5.
            if (!Number.isSafeInteger(value)) note(holder, key, value, digits);
            if (isLarge(value) || Number.isInteger(value)) holder[key] = value;
            else restore.push([holder, key, value]);
        });
        for (const [, , value] of restore) fractions.add(value);
        if (fractions.size > 0) walk(root, mark, (holder, key, found) => typeof found === "number" && fractions.has(found) && note(holder, key, found, String(found)));
        for (const [holder, key, value] of restore) holder[key] = value;
        this.#mark = mark;
        if (this.budget < 0) this.#notes = new Notes();
        else if (noted.length > 0) this.#notes.digits += `${noted.join()},`;
        return root[""];
    }

    #add(holder: Holder, key: Key, value: number): void {
        const { holderIds, holders, keys, values } = this.#notes;
        let id = holderIds.get(holder);
        if (id === undefined) holderIds.set(holder, (id = holders.length));
        holders.push(id);
        keys.push(key);
        values.push(value);
    }

    // Lets a copy stand for its original in a write.
    alias(copy: object, original: object): void {
        const id = this.#notes.holderIds.get(original);
        if (id !== undefined) this.#notes.holderIds.set(copy, id);
    }

    stringify(value: unknown): string {
        if (this.budget < 0) warn("long numbers in JSON are rounded: the request has read too many. Use editJson()");
        if (this.#notes.values.length === 0) return jsonText(value);
        const writer = new Writer(this.#notes, this.#mark);
        let quoted = value;
        try {
            quoted = writer.quote({}, "", value, 0);
        } catch (error) {
            if (!(error instanceof RangeError)) throw error;
            warn(`long numbers in JSON are rounded: the value has more than ${DEPTH_MAX} levels`);
        }
        if (writer.rounded !== undefined)
            warn(`the JSON member ${JSON.stringify(String(writer.rounded).slice(0, 100))} is rounded: several long numbers have its value. Edit its object in place instead of copying it`);
        return jsonText(quoted)
            .split(`"${this.#mark}`)
            .map((part, i) => (i === 0 ? part : part.replace('"', "")))
            .join("");
    }
}
