// The value that a callback of editJson() gets. It has real objects, whose large members are getters that parse on
// first use. src/core/codec/json/json_draft.h describes holes and tags.

import { utf8 } from "../bytes";
import { host, type JsonSource } from "../host";
import { allowForJson } from "../json_body";
import { LongNumbers } from "../long_numbers";
import { requireResult, runJob } from "./job";

type Holder = Record<string, unknown>;

interface Hole {
    readonly text: string; // stands for the member while it is unread
    readonly get: () => unknown;
    isRead: boolean; // or assigned
    value: unknown;
    parsed: unknown;
}

interface Part {
    readonly node: number;
    readonly source: JsonSource;
    readonly value: unknown;
}

const SEARCH_MAX = 1 << 24; // ends the search in a cycle

const isObject = (value: unknown): value is Holder => typeof value === "object" && value !== null;
const dataProperty = (value: unknown): PropertyDescriptor => ({ value, writable: true, enumerable: true, configurable: true });
const { getOwnPropertyDescriptor, hasOwn } = Object;

function put(holder: Holder, key: string, value: unknown): void {
    if (key === "__proto__") Object.defineProperty(holder, key, dataProperty(value));
    else holder[key] = value;
}

export class Draft {
    readonly value: unknown;
    readonly #numbers = new LongNumbers();
    readonly #parts: Part[] = [];
    readonly #holes = new Map<object, Map<string, Hole>>();
    readonly #tags = new Map<object, number>();
    #parsedLength = 0;
    #isClosed = false;

    private constructor(
        private readonly handle: number,
        private readonly text: Uint8Array,
        private readonly id: number,
        private readonly mark: string,
    ) {
        this.value = this.#open(0, 0, text.length);
    }

    // A draft must be closed.
    static of(handle: number, text: Uint8Array): Draft | Promise<Draft> {
        const create = ([id, mark]: [number, string]): Draft => new Draft(handle, text, id, mark);
        const indexed = runJob((id) => host.jsonDraft(handle, id, text));
        return Array.isArray(indexed) ? create(indexed) : indexed.then(create);
    }

    close(): void {
        if (!this.#isClosed) host.jsonClose(this.handle, this.id);
        this.#isClosed = true;
        this.#parts.length = 0;
    }

    // A value may outlive the edit, and the index with it.
    #open(node: number, from: number, to: number): unknown {
        const part = this.#isClosed ? undefined : host.jsonOpen(this.handle, this.id, this.text, node);
        if (part === undefined) return JSON.parse(utf8(this.text.subarray(from, to)));
        const [source, hasHoles, hasTags] = part;
        const value = this.#numbers.parse(source);
        this.#parsedLength += (typeof source === "string" ? source : source[0]).length;
        this.#parts.push({ node, source, value });
        if (hasTags) this.#takeTags(value as Holder, this.#tags);
        if (hasHoles) this.#addGetters(value as Holder);
        return value;
    }

    #takeTags(root: Holder, tags?: Map<object, number>): void {
        for (let pending = [root], holder = pending.pop(); holder !== undefined; holder = pending.pop()) {
            if (hasOwn(holder, this.mark)) {
                tags?.set(holder, holder[this.mark] as number);
                Reflect.deleteProperty(holder, this.mark);
            }
            for (const value of Object.values(holder)) if (isObject(value)) pending.push(value);
        }
    }

    #addGetters(holder: Holder): void {
        const holes = new Map<string, Hole>();
        for (const key of Object.keys(holder)) {
            const value = holder[key];
            if (typeof value === "string" && value.startsWith(this.mark)) holes.set(key, this.#addGetter(holder, key, value));
        }
        this.#holes.set(holder, holes);
    }

    // The first use makes the member a plain one, unless its object is sealed or frozen.
    #addGetter(holder: Holder, key: string, text: string): Hole {
        const settle = (value: unknown): void => {
            hole.isRead = true;
            hole.value = value;
            if (getOwnPropertyDescriptor(holder, key)?.get === get) Reflect.defineProperty(holder, key, { value, writable: true });
        };
        const get = (): unknown => {
            if (hole.isRead) return hole.value;
            const [from, to, node] = text.slice(this.mark.length).split(",").map(Number) as [number, number, number];
            settle((hole.parsed = this.#open(node, from, to)));
            return hole.value;
        };
        function set(this: object, value: unknown): void {
            if (this !== holder) Object.defineProperty(this, key, dataProperty(value));
            else if (Object.isFrozen(holder)) throw new TypeError("Attempted to assign to readonly property.");
            else settle(value);
        }
        const hole: Hole = { text, get, isRead: false, value: undefined, parsed: undefined };
        Object.defineProperty(holder, key, { get, set });
        return hole;
    }

    #unread(holder: Holder, key: string): Hole | undefined {
        const hole = this.#holes.get(holder)?.get(key);
        return hole !== undefined && !hole.isRead && getOwnPropertyDescriptor(holder, key)?.get === hole.get ? hole : undefined;
    }

    // Returns true if the value has that object at any depth.
    contains(wanted: object): boolean {
        const pending = isObject(this.value) ? [this.value] : [];
        for (let left = SEARCH_MAX, holder = pending.pop(); holder !== undefined && left > 0; holder = pending.pop()) {
            const own = holder;
            const values = this.#holes.has(own) ? Object.keys(own).map((key) => this.#unread(own, key)?.text ?? own[key]) : Object.values(own);
            left -= values.length;
            for (const value of values) {
                if (value === wanted) return true;
                if (isObject(value) && !ArrayBuffer.isView(value)) pending.push(value);
            }
        }
        return false;
    }

    #hasChangedPart({ source, value }: Part): boolean {
        const holes = this.#holes.get(value as object);
        const holder = value as Holder;
        const memberOf = (key: string): unknown => {
            const hole = holes?.get(key);
            return hole !== undefined && (this.#unread(holder, key) !== undefined || (hole.parsed !== undefined && holder[key] === hole.parsed)) ? hole.text : holder[key];
        };
        const now = JSON.stringify(holes === undefined ? value : Object.fromEntries(Object.keys(holder).map((key) => [key, memberOf(key)])));
        if (now === source) return false;
        const before = new LongNumbers().parse(source);
        if (this.#tags.size > 0 && isObject(before)) this.#takeTags(before);
        return now !== JSON.stringify(before);
    }

    hasChanged(): boolean {
        allowForJson(this.#parsedLength);
        return this.#parts.some((part) => this.#hasChangedPart(part));
    }

    // Returns a plain copy with holes and the tag. The engine prints that faster than an object with getters or toJSON().
    #printable(holder: Holder, copies: Map<object, Holder>): Holder {
        const known = copies.get(holder);
        if (known !== undefined || typeof holder.toJSON === "function") return known ?? holder;
        const copy: Holder = {};
        copies.set(holder, copy);
        this.#numbers.alias(copy, holder);
        for (const key of Object.keys(holder)) {
            const value = this.#unread(holder, key)?.text ?? holder[key];
            put(copy, key, this.#holes.has(value as object) ? this.#printable(value as Holder, copies) : value);
        }
        const tag = this.#tags.get(holder);
        if (tag !== undefined) copy[this.mark] = tag;
        return copy;
    }

    // An object with a tag may have moved anywhere, so it has a hidden toJSON() while the result is printed.
    #print(result: unknown): string {
        if (this.#holes.size === 0 && this.#tags.size === 0) return this.#numbers.stringify(result);
        const copies = new Map<object, Holder>();
        const root = isObject(result) && Object.getPrototypeOf(result) === Object.prototype ? this.#printable(result, copies) : result;
        const tagged = [...this.#tags.keys()].filter((holder) => !hasOwn(holder, "toJSON")).map((holder) => [holder, this.#printable(holder as Holder, copies)] as const);
        const hooked = tagged.filter(([holder, copy]) => Reflect.defineProperty(holder, "toJSON", { value: () => copy, configurable: true }));
        try {
            return this.#numbers.stringify(root);
        } finally {
            for (const [holder] of hooked) Reflect.deleteProperty(holder, "toJSON");
        }
    }

    // Returns the text of the result, which may have parts of the value.
    write(result: unknown): ArrayBuffer {
        allowForJson(this.#parsedLength);
        const partCount = this.#parts.length;
        let printed = this.#print(result);
        // It has met getters in the module's own objects. Their tags and long numbers were not known yet.
        if (this.#parts.length > partCount && (this.#tags.size > 0 || this.#parts.slice(partCount).some(({ source }) => typeof source !== "string"))) printed = this.#print(result);
        // The module's own toJSON() has printed an object with a tag into a string.
        if (this.#tags.size > 0 && printed.includes(`\\"${this.mark}`)) printed = this.#numbers.stringify(result);
        const node = this.#parts.find((part) => part.value === result)?.node ?? 0;
        const written = host.jsonWrite(this.handle, this.id, this.text, node, printed);
        this.#isClosed = true;
        return requireResult(written);
    }
}
