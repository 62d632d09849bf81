// TextEncoder and TextDecoder (Encoding standard). "latin1" means windows-1252.

import { encode } from "./bytes";
import { host } from "./host";
import { findLegacyEncoding } from "./web/legacy_encodings";

export class TextEncoder {
    get encoding(): string {
        return "utf-8";
    }

    encode(text: unknown = ""): Uint8Array {
        return encode(String(text));
    }

    encodeInto(text: unknown, target: Uint8Array): { read: number; written: number } {
        if (!(target instanceof Uint8Array)) throw new TypeError("encodeInto() takes a Uint8Array");
        const source = String(text);
        const all = this.encode(source);
        let written = Math.min(all.length, target.length);
        // A character that does not fit is left out.
        while (written < all.length && ((all[written] as number) & 0xc0) === 0x80) written--;
        const bytes = all.subarray(0, written);
        target.set(bytes);
        const read = written === all.length ? source.length : (host.decode(bytes, false) as string).length;
        return { read, written };
    }
}

interface Encoding {
    name: string;
    converter?: string; // the name in ICU; undefined: UTF-8
}

// The bounds of the byte after a first one (Encoding standard, section 8.1.1).
function isSecond(first: number, second: number): boolean {
    const low = first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80;
    const high = first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf;
    return second >= low && second <= high;
}

// The bytes of a character that has only begun at the end.
function unfinishedUtf8(b: Uint8Array): number {
    for (let back = 1; back <= 3 && back <= b.length; back++) {
        const octet = b[b.length - back] as number;
        if (octet < 0x80 || octet > 0xf4) return 0;
        if (octet < 0xc2) continue; // may follow a first byte
        const length = octet < 0xe0 ? 2 : octet < 0xf0 ? 3 : 4;
        const isBegun = back === 1 || isSecond(octet, b[b.length - back + 1] as number);
        return isBegun && back < length ? back : 0;
    }
    return 0;
}

const UTF8: Encoding = { name: "utf-8" };
const UTF8_LABELS = ["utf-8", "utf8", "unicode-1-1-utf-8", "unicode11utf8", "unicode20utf8", "x-unicode20utf8"];

function findEncoding(label: unknown): Encoding {
    const name = String(label)
        .replace(/^[\t\n\f\r ]+|[\t\n\f\r ]+$/g, "")
        .toLowerCase();
    const found = UTF8_LABELS.includes(name) ? UTF8 : findLegacyEncoding(name);
    if (found === undefined) throw new RangeError(`the encoding "${name}" is not supported: use a label of the Encoding standard, such as utf-8 or gbk`);
    return found;
}

function octetsOf(input: unknown): Uint8Array {
    if (input === undefined) return new Uint8Array(0);
    if (input instanceof ArrayBuffer) return new Uint8Array(input);
    if (ArrayBuffer.isView(input)) return new Uint8Array(input.buffer, input.byteOffset, input.byteLength);
    throw new TypeError("decode() takes an ArrayBuffer or a view of one");
}

const NONE = new Uint8Array(0);

export class TextDecoder {
    readonly #encoding: Encoding;
    readonly #fatal: boolean;
    readonly #ignoreBOM: boolean;
    readonly #converter: object | undefined;
    #rest = NONE;
    #begun = false;

    constructor(label: unknown = "utf-8", options?: { fatal?: unknown; ignoreBOM?: unknown } | null) {
        this.#encoding = findEncoding(label);
        this.#fatal = Boolean(options?.fatal);
        this.#ignoreBOM = Boolean(options?.ignoreBOM);
        const { converter } = this.#encoding;
        if (converter !== undefined) this.#converter = host.charsetOpen(converter, this.#fatal);
    }

    get encoding(): string {
        return this.#encoding.name;
    }

    get fatal(): boolean {
        return this.#fatal;
    }

    get ignoreBOM(): boolean {
        return this.#ignoreBOM;
    }

    // The UTF-8 that has come so far, but for a character at the end that has only begun, if more follows.
    #take(input: unknown, more: boolean): Uint8Array {
        let all = octetsOf(input);
        if (this.#rest.length > 0) {
            const joined = new Uint8Array(this.#rest.length + all.length);
            joined.set(this.#rest);
            joined.set(all, this.#rest.length);
            all = joined;
        }
        const keep = more ? unfinishedUtf8(all) : 0;
        this.#rest = keep > 0 ? all.slice(all.length - keep) : NONE;
        return keep > 0 ? all.subarray(0, all.length - keep) : all;
    }

    #convert(input: unknown, more: boolean): string | undefined {
        if (this.#converter !== undefined) return host.charsetDecode(this.#converter, octetsOf(input), !more);
        return host.decode(this.#take(input, more), this.#fatal);
    }

    decode(input?: unknown, options?: { stream?: unknown } | null): string {
        const more = Boolean(options?.stream);
        const text = this.#convert(input, more);
        if (text === undefined) {
            this.#rest = NONE;
            throw new TypeError(`the data is not valid ${this.#encoding.name}`);
        }
        const drop = !this.#ignoreBOM && !this.#begun && text.startsWith("\ufeff");
        this.#begun = more && (this.#begun || text !== "");
        return drop ? text.slice(1) : text;
    }
}
