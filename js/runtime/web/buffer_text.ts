// Conversions between Buffers and text. The host does those with UTF-8, hex, base64 and base64url.

import { Encoding, host } from "../host";
import { Bytes, inherited, isIndex, plain, statics } from "./buffer_package";

const ENCODINGS: Record<string, Encoding | "utf8" | undefined> = {
    __proto__: null as never,
    utf8: "utf8",
    "utf-8": "utf8",
    hex: Encoding.Hex,
    base64: Encoding.Base64,
    base64url: Encoding.Base64RawUrl,
};

// Database clients convert many short ASCII texts, for which a loop is faster than a call of the host or the package.
const SHORT = 16;
export const NOT_ASCII = /[^\0-\x7f]/; // the length of other text is its size

const isUtf8 = (encoding: unknown): boolean => encoding === undefined || encoding === "utf8" || encoding === "utf-8";

const known = (encoding: unknown): Encoding | "utf8" | undefined =>
    isUtf8(encoding) ? "utf8" : typeof encoding === "string" ? ENCODINGS[encoding.toLowerCase()] : undefined;

export const isEncoding = (encoding: unknown): unknown => statics.isEncoding(plain(encoding));

// undefined: not what the host takes, though Node.js may.
function bytesOf(text: string, encoding: unknown): ArrayBuffer | undefined {
    const form = known(encoding);
    if (form === undefined) return undefined;
    if (form === "utf8") return host.encode(text);
    return host.decodeBytes(text, form === Encoding.Hex ? form : Encoding.Base64Url);
}

export function from(value: unknown, encoding?: unknown, length?: unknown): unknown {
    const bytes = typeof value === "string" ? bytesOf(value, encoding) : undefined;
    return bytes === undefined ? statics.from(value, plain(encoding), length) : new Bytes(bytes);
}

export function byteLength(text: unknown, encoding?: unknown): unknown {
    if (typeof text !== "string" || !isUtf8(encoding)) return statics.byteLength(text, plain(encoding));
    return NOT_ASCII.test(text) ? host.encode(text).byteLength : text.length;
}

function bound(value: unknown, size: number, otherwise: number): number {
    if (isIndex(value)) return value < size ? value : size;
    if (value === undefined) return otherwise;
    return Math.min(Math.max(Math.trunc(Number(value)) || 0, 0), size);
}

function shortAscii(bytes: Uint8Array, begin: number, end: number): string | undefined {
    if (end - begin > SHORT) return undefined;
    let text = "";
    for (let i = begin; i < end; i++) {
        const byte = bytes[i] as number;
        if (byte > 0x7f) return undefined;
        text += String.fromCharCode(byte);
    }
    return text;
}

export function toString(this: Uint8Array, encoding?: unknown, start?: unknown, stop?: unknown): unknown {
    const form = known(encoding);
    if (form === undefined) return inherited.toString.call(this, encoding, start, stop);
    const size = this.length;
    const begin = bound(start, size, 0);
    const end = Math.max(begin, bound(stop, size, size));
    const short = form === "utf8" ? shortAscii(this, begin, end) : undefined;
    if (short !== undefined) return short;
    const part = end - begin === size ? this : new Uint8Array(this.buffer, this.byteOffset + begin, end - begin);
    return form === "utf8" ? host.decode(part, false) : host.encodeBytes(part, form);
}

// Writes only whole characters and valid hex, unlike the package.
function writeWhole(bytes: Uint8Array, text: string, at: number, room: number, encoding: string): unknown {
    if (encoding === "hex") return room === 0 ? 0 : inherited.write.call(bytes, /^(?:[\da-f]{2})*/i.exec(text)?.[0], at, room, encoding);
    if (!isUtf8(encoding)) return inherited.write.call(bytes, text, at, /^(ucs|utf-?16)/.test(encoding) ? room & ~1 : room, plain(encoding));
    const encoded = new Uint8Array(host.encode(text.slice(0, room + 1)));
    let size = Math.min(encoded.length, room);
    while (((encoded[size] ?? 0) & 0xc0) === 0x80) size--;
    bytes.set(encoded.subarray(0, size), at);
    return size;
}

// Converts the offset and the length as the package does, where Node.js would throw.
function writeAny(bytes: Uint8Array, text: unknown, offset: unknown, length: unknown, encoding: unknown): unknown {
    if (typeof text !== "string" && !(text instanceof String)) throw Object.assign(new TypeError("write() takes a string"), { code: "ERR_INVALID_ARG_TYPE" });
    if (offset === undefined) [offset, length, encoding] = [0, undefined, undefined];
    else if (typeof offset === "string" && length === undefined) [offset, encoding] = [0, offset];
    else if (typeof length === "string" && !Number.isFinite(Number(length))) [length, encoding] = [undefined, length];
    const at = Math.trunc(Number(offset));
    if (!(at >= 0 && at <= bytes.length))
        throw Object.assign(new RangeError(`the offset must be from 0 to ${bytes.length}, not ${String(offset)}`), { code: "ERR_OUT_OF_RANGE" });
    const most = Math.trunc(Number(length));
    const room = most >= 0 ? Math.min(most, bytes.length - at) : bytes.length - at;
    return writeWhole(bytes, String(text), at >>> 0, room >>> 0, String(encoding || "utf8").toLowerCase());
}

// write(text, offset, encoding), or write(text, offset, length, encoding).
export function write(this: Uint8Array, text: unknown, offset?: unknown, third?: unknown, fourth?: unknown): unknown {
    const fits = typeof text === "string" && isIndex(offset) && offset + text.length <= this.length;
    if (!fits || fourth !== undefined || !isUtf8(third) || NOT_ASCII.test(text)) return writeAny(this, text, offset, third, fourth);
    for (let i = 0; i < text.length; i++) this[offset + i] = text.charCodeAt(i);
    return text.length;
}
