// The header fields of a message, live: what a module changes is what is sent. Each byte of a value is the character of
// that number; a value with characters above U+00FF goes as UTF-8.

import { requireArguments } from "./arguments";
import { HeaderText, type Entry } from "./header_text";
import { host, type Side } from "./host";
import { postField } from "./outbox";
import { exposed } from "./web/interface";
import { iterateEntries, pairIterators } from "./web/pair_iterator";
import { workersMode } from "./workers_hook";

function fieldText(value: unknown): string {
    return value === null || value === undefined ? "" : String(value);
}

function isSpace(c: number): boolean {
    return c === 32 || c === 9 || c === 10 || c === 13;
}

// Not trim(): characters are bytes, and 0xA0 may be one of a letter.
export function trimField(text: string): string {
    let from = 0;
    let to = text.length;
    if (to === 0 || (!isSpace(text.charCodeAt(0)) && !isSpace(text.charCodeAt(to - 1)))) return text;
    while (from < to && isSpace(text.charCodeAt(from))) from++;
    while (to > from && isSpace(text.charCodeAt(to - 1))) to--;
    return text.slice(from, to);
}

export class Fields {
    readonly #handle: number;
    readonly #side: Side;

    constructor(handle: number, side: Side) {
        this.#handle = handle;
        this.#side = side;
    }

    get(name: string): string {
        return host.fieldGet(this.#handle, this.#side, String(name)) ?? "";
    }

    has(name: string): boolean {
        return host.fieldGet(this.#handle, this.#side, String(name)) !== undefined;
    }

    values(name: string): string[] {
        return host.fieldValues(this.#handle, this.#side, String(name));
    }

    set(name: string, value: unknown): void {
        const text = fieldText(value);
        if (!postField(this.#handle, this.#side, String(name), text))
            host.fieldSet(this.#handle, this.#side, String(name), text);
    }

    add(name: string, value: unknown): void {
        host.fieldAdd(this.#handle, this.#side, String(name), fieldText(value));
    }

    append(name: string, value: unknown): void {
        this.add(name, value);
    }

    del(name: string): void {
        host.fieldDelete(this.#handle, this.#side, String(name));
    }

    delete(name: string): void {
        this.del(name);
    }

    clone(): Headers {
        return new Headers(this.entries());
    }

    entries(): [name: string, value: string][] {
        return pairs(host.fieldList(this.#handle, this.#side));
    }

    keys(): string[] {
        const text = host.fieldNames(this.#handle, this.#side);
        return text === "" ? [] : [...new Set(text.toLowerCase().split("\n"))];
    }

    forEach(callback: (value: string, name: string, fields: this) => void): void {
        for (const [name, value] of this.entries()) callback(value, name, this);
    }

    [Symbol.iterator](): IterableIterator<[string, string]> {
        return this.entries()[Symbol.iterator]();
    }

    toJSON(): Record<string, string[]> {
        return grouped(this.entries());
    }
}

export function pairs(flat: readonly string[]): [name: string, value: string][] {
    const out: [string, string][] = [];
    for (let i = 0; i + 1 < flat.length; i += 2)
        out.push([(flat[i] as string).toLowerCase(), flat[i + 1] as string]);
    return out;
}

function grouped(entries: readonly [string, string][]): Record<string, string[]> {
    const out: Record<string, string[]> = {};
    for (const [name, value] of entries) (out[name] ??= []).push(value);
    return out;
}

const TOKEN = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;
const VALUE = /^[\t\x20-\x7e\x80-\uffff]*$/;

// Valid names, with their lower case. Applications use the same few names for every request.
const knownNames = new Map<string, string>();
const KNOWN_NAMES_MAX = 128;
const KNOWN_NAME_LENGTH_MAX = 64;

function headerName(name: unknown): string {
    const text = stringOf(name);
    const known = knownNames.get(text);
    if (known !== undefined) return known;
    if (!TOKEN.test(text)) throw new TypeError(`"${text}" is not a header name`);
    const lower = text.toLowerCase();
    if (text.length > KNOWN_NAME_LENGTH_MAX) return lower;
    if (knownNames.size === KNOWN_NAMES_MAX) knownNames.clear();
    knownNames.set(text, lower);
    return lower;
}

function headerValue(value: unknown): string {
    const text = trimField(stringOf(value));
    if (VALUE.test(text)) return text;
    throw new TypeError("a header value has control characters");
}

// Returns the index of the first entry of that name, or -1.
function indexIn(entries: readonly Entry[], key: string): number {
    for (let i = 0; i < entries.length; i++) if ((entries[i] as Entry)[0] === key) return i;
    return -1;
}

function isIn(names: readonly string[] | undefined, key: string): boolean {
    if (names !== undefined) for (let i = 0; i < names.length; i++) if (names[i] === key) return true;
    return false;
}

const SMALL_LIST = 16;

// Sorts a short list whose names are all different; otherwise returns undefined.
function sortedIfDistinct(entries: readonly Entry[]): Entry[] | undefined {
    if (entries.length > SMALL_LIST) return undefined;
    const out: Entry[] = [];
    for (let i = 0; i < entries.length; i++) {
        const entry = entries[i] as Entry;
        let at = i;
        for (; at > 0 && (out[at - 1] as Entry)[0] >= entry[0]; at--) {
            if ((out[at - 1] as Entry)[0] === entry[0]) return undefined;
            out[at] = out[at - 1] as Entry;
        }
        out[at] = entry;
    }
    return out;
}

// Combined by name and in its order, as the standard iterates; cookies stay apart.
function combined(entries: readonly Entry[]): readonly Entry[] {
    if (entries.length < 2) return entries;
    const sorted = sortedIfDistinct(entries);
    if (sorted !== undefined) return sorted;
    const out: [string, string][] = [];
    const seen = new Map<string, [string, string]>();
    for (const [name, value] of entries) {
        const known = name === "set-cookie" ? undefined : seen.get(name);
        if (known !== undefined) known[1] += `, ${value}`;
        else {
            const entry: [string, string] = [name, value];
            seen.set(name, entry);
            out.push(entry);
        }
    }
    return out.sort((a, b) => (a[0] < b[0] ? -1 : a[0] > b[0] ? 1 : 0));
}

// As a string; of a Symbol a TypeError.
const stringOf = (value: unknown): string => `${value as string}`;

function pairOf(pair: unknown): [name: string, value: unknown] {
    if (pair === null || typeof pair !== "object") throw new TypeError("a header must be a [name, value] pair");
    const list = Array.isArray(pair) ? pair : Array.from(pair as Iterable<unknown>);
    if (list.length !== 2) throw new TypeError("a header must be a [name, value] pair");
    return list as [string, unknown];
}

// The headers of a received message, from host.fieldText(). They are not validated again.
export let receivedHeaders: (handle: number, text: string) => Headers;

// Returns the request that received the headers, or those that they are a copy of. 0: a module made them.
export let receiverOf: (headers: unknown) => number;

// The entries as iteration gives them, which must not be changed; for the runtime only.
export let combinedEntries: (headers: Headers) => readonly Entry[];

// Returns the values of a name in lower case, as the lines that they were received or appended as; for the runtime only.
export let linesOf: (headers: Headers, name: string) => string[];

// A header that the runtime makes, unless there is one of that name (in lower case); for the runtime only.
export let addMissing: (headers: Headers, name: string, value: string) => void;

// Returns the spelling with dashes of a name in lower case.
export const usualOf = (name: string): string => name.replace(/[^a-z0-9]/g, "-");

const UNUSUAL = /[^a-z0-9-]/;
export const isUnusual = (name: string): boolean => UNUSUAL.test(name);

// These parse nothing, so they also count a received header that was removed.
export let mayHaveUnusualName: (headers: Headers) => boolean;
export let mayHaveCharacter: (headers: Headers, character: RegExp) => boolean;

// Where headers may differ from those that the host has. Set-Cookie is always included.
export interface Comparison {
    readonly current: HeaderText; // the host's
    readonly names: readonly string[]; // those of current that the headers may lack
    readonly entries: readonly Entry[]; // those of the headers that current may lack, as iteration gives them
}

// If the host still has the text that the headers were made from, only their edits can differ.
export let compareWithHost: (headers: Headers, handle: number, side: Side) => Comparison;

// What a module has done to headers, or to those that they are a copy of.
export interface HeaderEdits {
    readonly written: readonly string[]; // the names given to set() and delete()
    readonly isRebuilt: boolean; // the entries come from pairs or an object, which may have been edited
}

export let editsOf: (headers: Headers) => HeaderEdits;

// Repeats the edits of received headers on the message that they came from.
export let sendEdits: (headers: Headers, handle: number, side: Side) => void;

// Returns true if headers are a copy of the received original, and have that header (in lower case) as it came.
export let keepsReceived: (headers: Headers, original: Headers, name: string) => boolean;

// Removes a header without counting that as an edit; for the runtime only.
export let dropHeader: (headers: Headers, name: string) => void;

const NO_NAMES: readonly string[] = [];

export type HeadersInit = Headers | Fields | Iterable<readonly [string, string]> | Record<string, unknown>;

const { propertyIsEnumerable: isEnumerable } = Object.prototype;

const iterate = pairIterators<string>("Headers");

// Headers of the Fetch standard, with DGate 1's method names beside the standard ones.
export class Headers {
    // The headers are those of #text that are neither hidden nor written, followed by #entries. So a write never searches #text.
    #text: HeaderText | undefined;
    #hidden: string[] | undefined;
    #entries: Entry[] = [];
    #sorted: readonly Entry[] | undefined; // while nothing changes
    #written: string[] | undefined;
    // Host and Content-Length are readable by name, but neither listed nor copied: they belong to the received
    // message, not to one that is made from it.
    #hasImplied = false;
    // The constructor combines what it copies. #all() does that later, for #text and this many entries. -1: nothing.
    #copied = -1;

    constructor(init?: HeadersInit) {
        if (init === undefined) return;
        if (init === null || (typeof init !== "object" && typeof init !== "function"))
            throw new TypeError("Headers() takes [name, value] pairs or an object");
        const iterator = (init as Partial<Iterable<unknown>>)[Symbol.iterator];
        if (iterator === ownIterator && #entries in init) this.#copy(init, init.#entries.length);
        else if (typeof iterator === "function") for (const pair of init as Iterable<unknown>) this.#fill(...pairOf(pair));
        else this.#fillFrom(init as Record<PropertyKey, unknown>);
    }

    #copy(from: Headers, copied: number): void {
        this.#text = from.#text;
        this.#hidden = from.#hidden?.slice();
        if (from.#entries.length > 0) this.#entries = from.#entries.slice();
        this.#written = from.#written?.slice();
        this.#copied = copied;
    }

    #fillFrom(record: Record<PropertyKey, unknown>): void {
        const keys = Reflect.ownKeys(record);
        for (let i = 0; i < keys.length; i++) {
            const key = keys[i] as string;
            if (isEnumerable.call(record, key)) this.#fill(headerName(key), record[key]);
        }
    }

    #fill(name: string, value: unknown): void {
        if (Array.isArray(value)) value.forEach((v) => this.append(name, v));
        else this.append(name, value);
    }

    static {
        addMissing = (headers, name, value) => {
            if (!headers.#isListed(name)) headers.#add([name, value]);
        };
        receivedHeaders = (handle, text) => {
            const headers = new Headers();
            headers.#text = new HeaderText(handle, text);
            headers.#hasImplied = true;
            return headers;
        };
        combinedEntries = (headers) => headers.#combined();
        linesOf = (headers, name) => (#entries in headers ? headers.#withReceived(headers.#entries).filter((e) => e[0] === name).map((e) => e[1]) : []);
        editsOf = (headers) => ({ written: headers.#written ?? NO_NAMES, isRebuilt: headers.#text === undefined });
        receiverOf = (headers) => (typeof headers === "object" && headers !== null && #text in headers ? (headers.#text?.handle ?? 0) : 0);
        keepsReceived = (headers, original, name) => #text in headers && original.#text !== undefined && headers.#textFor(name) === original.#text && indexIn(headers.#entries, name) < 0;
        dropHeader = (headers, name) => headers.#remove(name);
        mayHaveUnusualName = (headers) => headers.#text?.hasUnusualName() === true || headers.#entries.some((e) => isUnusual(e[0])) || headers.#written?.some(isUnusual) === true;
        mayHaveCharacter = (headers, character) => character.test(headers.#text?.source ?? "") || headers.#entries.some((e) => character.test(e[1]));
        compareWithHost = (given, handle, side) => {
            const headers = #entries in given ? given : new Headers(given); // a subclass of Response may return a proxy
            const source = host.fieldText(handle, side);
            if (headers.#text?.source === source) return headers.#compareEdits(headers.#text);
            const current = new HeaderText(handle, source);
            return { current, names: current.entries().map((e) => e[0]), entries: headers.#combined() };
        };
        sendEdits = (headers, handle, side) => {
            const fields = new Fields(handle, side);
            const written = headers.#written ?? NO_NAMES;
            const entries = headers.#entries;
            for (let i = 0; i < written.length; i++) headers.#send(fields, written[i] as string);
            for (let i = 0; i < entries.length; i++) {
                const key = (entries[i] as Entry)[0];
                if (!isIn(written, key) && indexIn(entries, key) === i) headers.#send(fields, key);
            }
        };
    }

    #compareEdits(current: HeaderText): Comparison {
        const own = this.#entries;
        const names = this.#overridden().filter((key) => current.has(key));
        const kept: Entry[] = [];
        this.#textFor("set-cookie")?.collect("set-cookie", kept);
        if (kept.length > 0) names.push("set-cookie");
        for (let i = 0; i < own.length; i++) {
            const key = (own[i] as Entry)[0];
            if (current.has(key) && indexIn(kept, key) < 0) this.#textFor(key)?.collect(key, kept);
        }
        return { current, names, entries: combined(kept.length === 0 ? own : kept.concat(own)) };
    }

    #send(fields: Fields, key: string): void {
        if (key === "set-cookie") {
            fields.del(key);
            for (const value of this.#cookies()) fields.add(key, value);
            return;
        }
        const value = this.#joined(key);
        if (value === undefined) fields.del(key);
        else fields.set(key, value);
    }

    #textFor(key: string): HeaderText | undefined {
        return isIn(this.#written, key) || isIn(this.#hidden, key) ? undefined : this.#text;
    }

    // Returns the names whose entries in #text do not count.
    #overridden(): readonly string[] {
        const written = this.#written ?? NO_NAMES;
        return this.#hidden?.concat(written) ?? written;
    }

    // Returns the received entries that are left, followed by own.
    #withReceived(own: readonly Entry[]): readonly Entry[] {
        if (this.#text === undefined) return own;
        const received = this.#text.entries();
        if (this.#hidden === undefined && this.#written === undefined) return received.concat(own);
        const hidden = new Set(this.#overridden());
        return received.filter((e) => !hidden.has(e[0])).concat(own);
    }

    #all(): readonly Entry[] {
        if (this.#copied < 0) return this.#withReceived(this.#entries);
        return combined(this.#withReceived(this.#entries.slice(0, this.#copied))).concat(this.#entries.slice(this.#copied));
    }

    append(name: string, value: unknown): void {
        requireArguments(arguments.length, 2, "append");
        this.#add([headerName(name), headerValue(value)]);
    }

    #add(entry: [name: string, value: string]): void {
        this.#entries.push(entry);
        this.#sorted = undefined;
    }

    #isListed(key: string): boolean {
        return indexIn(this.#entries, key) >= 0 || this.#textFor(key)?.has(key) === true;
    }

    #implied(key: string): string | undefined {
        return this.#hasImplied ? this.#textFor(key)?.implied(key) : undefined;
    }

    #remove(key: string): void {
        const text = this.#textFor(key);
        if (text !== undefined && (text.has(key) || text.implied(key) !== undefined)) {
            (this.#hidden ??= []).push(key);
            this.#sorted = undefined;
        }
        if (indexIn(this.#entries, key) >= 0) this.#removeOwn(key);
    }

    #removeOwn(key: string): void {
        for (let i = this.#copied - 1; i >= 0; i--) if ((this.#entries[i] as Entry)[0] === key) this.#copied--;
        this.#entries = this.#entries.filter((e) => e[0] !== key);
        this.#sorted = undefined;
    }

    #overwrite(key: string): void {
        if (this.#written === undefined) this.#written = [key];
        else if (!isIn(this.#written, key)) this.#written.push(key);
        if (indexIn(this.#entries, key) >= 0) this.#removeOwn(key);
        this.#sorted = undefined;
    }

    add(name: string, value: unknown): void {
        this.append(name, value);
    }

    set(name: string, value: unknown): void {
        requireArguments(arguments.length, 2, "set");
        const entry: [string, string] = [headerName(name), headerValue(value)];
        this.#overwrite(entry[0]);
        this.#add(entry);
    }

    get(name: string): string | null {
        requireArguments(arguments.length, 1, "get");
        if (name === "" && workersMode() !== undefined) return null;
        const key = headerName(name);
        return this.#joined(key) ?? this.#implied(key) ?? null;
    }

    #joined(key: string): string | undefined {
        let found = this.#textFor(key)?.get(key);
        for (let i = 0; i < this.#entries.length; i++) {
            const entry = this.#entries[i] as Entry;
            if (entry[0] === key) found = found === undefined ? entry[1] : `${found}, ${entry[1]}`;
        }
        return found;
    }

    has(name: string): boolean {
        requireArguments(arguments.length, 1, "has");
        if (name === "" && workersMode() !== undefined) return false;
        const key = headerName(name);
        return this.#isListed(key) || this.#implied(key) !== undefined;
    }

    delete(name: string): void {
        requireArguments(arguments.length, 1, "delete");
        const key = headerName(name);
        this.#overwrite(key);
        if (this.#text === undefined) return;
        // A plain object that is made from these headers would not know of the deletion (header_spellings.ts).
        const entries = this.#text.hasUnusualName() ? this.#text.entries().concat(this.#entries) : this.#entries;
        for (let i = 0; i < entries.length; i++) {
            const other = (entries[i] as Entry)[0];
            if (other.length === key.length && isUnusual(other) && usualOf(other) === key && !isIn(this.#written, other)) this.#remove(other);
        }
    }

    del(name: string): void {
        this.delete(name);
    }

    // The standard's values() of everything; with a name, DGate 1's list of that name's values.
    values(name?: string): IterableIterator<string> | string[] {
        return name === undefined ? iterate((i) => this.#at(i)).values() : this.#valuesOf(name);
    }

    getSetCookie(): string[] {
        return this.#cookies();
    }

    #cookies(): string[] {
        const received: Entry[] = [];
        this.#textFor("set-cookie")?.collect("set-cookie", received);
        return received.concat(this.#entries.filter((e) => e[0] === "set-cookie")).map((e) => e[1]);
    }

    // As on Cloudflare Workers.
    getAll(name: string): string[] {
        if (headerName(name) !== "set-cookie") throw new TypeError(`getAll() takes only "Set-Cookie": use get("${name}")`);
        return this.getSetCookie();
    }

    clone(): Headers {
        const copy = new Headers();
        copy.#copy(this, this.#copied);
        return copy;
    }

    entries(): IterableIterator<[string, string]> {
        return iterate((i) => this.#at(i)).entries();
    }

    keys(): IterableIterator<string> {
        return iterate((i) => this.#at(i)).keys();
    }

    forEach(callback: (value: string, name: string, headers: Headers) => void, self?: unknown): void {
        if (typeof callback !== "function") throw new TypeError("forEach() takes a function");
        for (let i = 0, entry = this.#at(0); entry !== undefined; entry = this.#at(++i))
            callback.call(self, entry[1], entry[0], this);
    }

    declare [Symbol.iterator]: () => IterableIterator<[string, string]>;

    toJSON(): Record<string, string[]> {
        return grouped(this.#all());
    }

    #valuesOf(name: string): string[] {
        const key = headerName(name);
        return this.#all().filter((e) => e[0] === key).map((e) => e[1]);
    }

    // What changes during an iteration is seen by it.
    #at(i: number): [name: string, value: string] | undefined {
        return this.#combined()[i];
    }

    #combined(): readonly Entry[] {
        return (this.#sorted ??= combined(this.#withReceived(this.#entries)));
    }
}

iterateEntries(Headers);
const ownIterator = Headers.prototype[Symbol.iterator];
exposed("Headers", Headers);
