// KV binding, on the key-value store of dgate/storage. An entry's key there is "kv:ID:KEY".

import { askState, readState } from "../ask";
import { encode, utf8 } from "../bytes";
import { Encoding, HashAlgorithm, hashForm, host, StateOp } from "../host";
import { Response } from "../web/response";
import { isStream } from "../web/streams";

const KEY_MAX = 512;
const HEAD_MAX = 140; // the store's 255 bytes also hold the ID and a hash
const METADATA_MAX = 1024;
const TTL_MIN = 60;
const BULK_MAX = 100;
const LIST_MAX = 1000;
const PAGE = 15; // so many of the largest values fit in a result of the store
const SCAN_MAX = 4 << 20; // the store lists values too, so a page of keys ends after that many characters

interface Entry {
    text?: string;
    base64?: string;
    name?: string | undefined; // if the store's key has only its head
    metadata?: string | undefined;
    expiration?: number | undefined;
}

type ReadOptions = string | { type?: string } | null;

interface WriteOptions {
    expiration?: unknown;
    expirationTtl?: unknown;
    metadata?: unknown;
}

const promised = <T>(f: () => T | Promise<T>): Promise<T> => new Promise((resolve) => resolve(f()));
const failure = (method: string, status: number, text: string): Error => new Error(`KV ${method} failed: ${status} ${text}`);
const wellFormed = (value: unknown): string => String(value).replace(/\p{Surrogate}/gu, "\ufffd");

function nameOf(method: string, key: unknown): string {
    const name = wellFormed(key);
    if (name === "") throw new TypeError("Key name cannot be empty.");
    if (name === "." || name === "..") throw new TypeError(`"${name}" is not allowed as a key name.`);
    const { length } = encode(name);
    if (length > KEY_MAX) throw failure(method, 414, `UTF-8 encoded length of ${length} exceeds key length limit of ${KEY_MAX}.`);
    return name;
}

// The start of a name that a key of the store can hold.
function headOf(name: string): string {
    let bytes = 0;
    let head = "";
    for (const character of name.replace(/[\p{Cc}\uffff].*/su, "")) {
        bytes += character < "\x80" ? 1 : encode(character).length;
        if (bytes > HEAD_MAX) break;
        head += character;
    }
    return head;
}

function contentOf(value: unknown): Entry | Promise<Entry> {
    if (isStream(value)) return new Response(value).arrayBuffer().then(contentOf);
    if (value instanceof ArrayBuffer || ArrayBuffer.isView(value)) return { base64: host.encodeBytes(value, Encoding.Base64) };
    if (typeof value === "object" || value === undefined) throw new TypeError("KV put() accepts only strings, ArrayBuffers, ArrayBufferViews, and ReadableStreams as values.");
    const text = wellFormed(value);
    return text.includes("\0") ? contentOf(encode(text)) : { text };
}

function valueOf(entry: Entry | null, options?: ReadOptions): unknown {
    const type = (typeof options === "string" ? options : options?.type) ?? "text";
    if (!["text", "json", "arrayBuffer", "stream"].includes(type)) throw new TypeError('Unknown response type. Possible types are "text", "arrayBuffer", "json", and "stream".');
    if (entry === null) return null;
    const bytes = (): Uint8Array => (entry.base64 === undefined ? encode(entry.text ?? "") : new Uint8Array(host.decodeBytes(entry.base64, Encoding.Base64) as ArrayBuffer));
    if (type === "arrayBuffer") return bytes().slice().buffer;
    if (type === "stream") return new Response(bytes()).body;
    const text = entry.text ?? utf8(bytes());
    return type === "json" ? JSON.parse(text) : text;
}

// In seconds; undefined: the entry does not expire.
function ttlOf({ expiration, expirationTtl }: WriteOptions, now: number): number | undefined {
    if (expirationTtl === undefined && expiration === undefined) return undefined;
    const ttl = Math.trunc(expirationTtl !== undefined ? Number(expirationTtl) : Number(expiration) - now);
    if (ttl >= TTL_MIN) return ttl;
    if (expirationTtl !== undefined) throw failure("PUT", 400, `Invalid expiration_ttl of ${ttl}. Expiration TTL must be at least ${TTL_MIN}.`);
    throw failure("PUT", 400, `Invalid expiration of ${ttl + now}. Expiration times must be at least ${TTL_MIN} seconds in the future.`);
}

// It is stored as text, because the store changes large numbers and rejects NUL.
function metadataText(metadata: unknown): string | undefined {
    if (metadata === undefined || metadata === null) return undefined;
    const text = JSON.stringify(metadata);
    const { length } = encode(text);
    if (length > METADATA_MAX) throw failure("PUT", 413, `Metadata length of ${length} exceeds limit of ${METADATA_MAX}.`);
    return text;
}

const metadataOf = (entry: Entry | null): unknown => JSON.parse(entry?.metadata ?? "null");

export class KvNamespace {
    readonly #module: string;
    readonly #prefix: string;

    constructor(module: string, id: string) {
        this.#module = module;
        this.#prefix = `kv:${id}:`;
    }

    #keyOf(name: string): string {
        const head = headOf(name);
        return this.#prefix + (head === name ? name : `${head}\uffff${host.hashOnce(hashForm(HashAlgorithm.Sha256, Encoding.Base64), name) as string}`);
    }

    #read(keys: unknown, convert: (entry: Entry | null) => unknown): Promise<unknown> {
        const read = (key: unknown): unknown => convert(readState(StateOp.StorageGet, this.#module, { key: this.#keyOf(nameOf("GET", key)) }) as Entry | null);
        return promised(() => {
            if (!Array.isArray(keys)) return read(keys);
            if (keys.length > BULK_MAX) throw failure("GET_BULK", 400, `You can request a maximum of ${BULK_MAX} keys`);
            return new Map(keys.map((key) => [key, read(key)]));
        });
    }

    #write(op: StateOp, name: string, args: object): Promise<void> {
        return askState("KV", op, this.#module, { key: this.#keyOf(name), ...args }).then(() => {});
    }

    get(key: unknown, options?: ReadOptions): Promise<unknown> {
        return this.#read(key, (entry) => valueOf(entry, options));
    }

    getWithMetadata(key: unknown, options?: ReadOptions): Promise<unknown> {
        return this.#read(key, (entry) => {
            const found = { value: valueOf(entry, options), metadata: metadataOf(entry) };
            return Array.isArray(key) ? entry && found : { ...found, cacheStatus: null };
        });
    }

    put(key: unknown, value: unknown, options?: WriteOptions | null): Promise<void> {
        return promised(() => {
            const name = nameOf("PUT", key);
            const now = Math.floor(Date.now() / 1000);
            const ttl = ttlOf(options ?? {}, now);
            const rest: Entry = { name: headOf(name) === name ? undefined : encodeURI(name), metadata: metadataText(options?.metadata), expiration: ttl && now + ttl };
            const write = (content: Entry) => this.#write(StateOp.StoragePut, name, { value: { ...content, ...rest }, ttl });
            const content = contentOf(value);
            return content instanceof Promise ? content.then(write) : write(content);
        });
    }

    delete(key: unknown): Promise<void> {
        return promised(() => this.#write(StateOp.StorageDelete, nameOf("DELETE", key), {}));
    }

    list(options?: { prefix?: unknown; limit?: unknown; cursor?: unknown } | null): Promise<object> {
        return promised(() => {
            const limit = Number(options?.limit) > 0 ? Number(options?.limit) : LIST_MAX;
            if (limit > LIST_MAX) throw failure("GET", 400, `Invalid key_count_limit of ${limit}. Please specify an integer less than ${LIST_MAX}.`);
            const cursor = host.decodeBytes(String(options?.cursor ?? ""), Encoding.Hex);
            if (cursor === undefined) throw failure("GET", 400, "Invalid cursor");
            return { ...this.#page(wellFormed(options?.prefix ?? ""), limit, utf8(new Uint8Array(cursor))), cacheStatus: null };
        });
    }

    #page(prefix: string, limit: number, after: string): object {
        const keys: object[] = [];
        for (let scanned = 0; ; ) {
            const query = { prefix: this.#prefix + headOf(prefix), after: this.#prefix + after, limit: PAGE };
            const found = readState(StateOp.StorageList, this.#module, query) as { key: string; value: Entry }[];
            for (const { key, value } of found) {
                if (keys.length >= limit || scanned > SCAN_MAX) return { keys, list_complete: false, cursor: host.encodeBytes(after, Encoding.Hex) };
                after = key.slice(this.#prefix.length);
                scanned += KEY_MAX + (value.text ?? value.base64 ?? "").length;
                const name = value.name === undefined ? after : decodeURI(value.name);
                const { expiration } = value;
                if (name.startsWith(prefix)) keys.push({ name, ...(expiration !== undefined && { expiration }), ...(value.metadata !== undefined && { metadata: metadataOf(value) }) });
            }
            if (found.length < PAGE) return { keys, list_complete: true };
        }
    }
}
