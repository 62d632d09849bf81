// Buffer of Node.js: the package buffer, with base64url and with conversions of the host.

import * as feross from "buffer/";
import { atob, btoa } from "../base64";
import { Encoding, host } from "../host";
import { Blob, File } from "./blob";
import { Bytes, installMemory, isIndex } from "./buffer_memory";
import { installMethods, plain } from "./buffer_methods";

type Call = (this: unknown, ...args: unknown[]) => unknown;
interface BufferClass {
    prototype: { toString: Call; write: Call };
    from: Call;
    byteLength: Call;
    isEncoding: Call;
    alloc: Call;
    allocUnsafe: Call;
}

interface Package {
    Buffer: BufferClass;
    SlowBuffer: unknown;
    INSPECT_MAX_BYTES: number;
    kMaxLength: number;
}

const original = feross as unknown as Package;
export const { Buffer } = original;

const ENCODINGS: Record<string, Encoding | "utf8" | undefined> = {
    __proto__: null as never,
    utf8: "utf8",
    "utf-8": "utf8",
    hex: Encoding.Hex,
    base64: Encoding.Base64,
    base64url: Encoding.Base64RawUrl,
};

const isUtf8 = (encoding: unknown): boolean => encoding === undefined || encoding === "utf8" || encoding === "utf-8";

const known = (encoding: unknown): Encoding | "utf8" | undefined =>
    isUtf8(encoding) ? "utf8" : typeof encoding === "string" ? ENCODINGS[encoding.toLowerCase()] : undefined;

// undefined: not what the host takes, though Node.js may.
function bytesOf(text: string, encoding: unknown): ArrayBuffer | undefined {
    const form = known(encoding);
    if (form === undefined) return undefined;
    if (form === "utf8") return host.encode(text);
    return host.decodeBytes(text, form === Encoding.Hex ? form : Encoding.Base64Url);
}

installMethods(Buffer);

const methods = Buffer.prototype as Record<string, Call>;

// The package takes only a Buffer as their first argument, and Node.js any Uint8Array.
for (const name of ["equals", "copy", "indexOf", "lastIndexOf"]) {
    const method = methods[name] as Call;
    methods[name] = function (this: unknown, other, a, b, c): unknown {
        return method.call(this, asBuffer(other), a, b, c);
    };
}

const { alloc, byteLength, from, isEncoding } = Buffer;
const { toString, write } = Buffer.prototype;

Buffer.alloc = (size, fill, encoding): unknown => alloc(size, fill, plain(encoding));
Buffer.isEncoding = (encoding): unknown => isEncoding(plain(encoding));
installMemory(Buffer);

Buffer.from = function (value, encoding, length): unknown {
    const bytes = typeof value === "string" ? bytesOf(value, encoding) : undefined;
    if (bytes !== undefined) return new Bytes(bytes);
    return from(value, plain(encoding), length);
};

function bound(value: unknown, size: number, otherwise: number): number {
    if (isIndex(value)) return value < size ? value : size;
    if (value === undefined) return otherwise;
    return Math.min(Math.max(Math.trunc(Number(value)) || 0, 0), size);
}

// Database clients convert many short ASCII texts, for which a loop is faster than a call of the host or the package.
const SHORT = 16;
const NOT_ASCII = /[^\0-\x7f]/;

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

Buffer.prototype.toString = function (this: unknown, encoding, start, stop): unknown {
    const form = known(encoding);
    if (form === undefined) return toString.call(this, encoding, start, stop);
    const bytes = this as Uint8Array;
    const size = bytes.length;
    const begin = bound(start, size, 0);
    const end = Math.max(begin, bound(stop, size, size));
    const short = form === "utf8" ? shortAscii(bytes, begin, end) : undefined;
    if (short !== undefined) return short;
    const part = end - begin === size ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset + begin, end - begin);
    return form === "utf8" ? host.decode(part, false) : host.encodeBytes(part, form);
};

Buffer.byteLength = (text, encoding): unknown => {
    if (typeof text !== "string" || !isUtf8(encoding)) return byteLength(text, plain(encoding));
    return NOT_ASCII.test(text) ? host.encode(text).byteLength : text.length;
};

// write(text, offset, encoding), or write(text, offset, length, encoding).
Buffer.prototype.write = function (this: unknown, text, offset, third, fourth): unknown {
    const bytes = this as Uint8Array;
    const fits = typeof text === "string" && isIndex(offset) && offset + text.length <= bytes.length;
    if (!fits || fourth !== undefined || !isUtf8(third) || NOT_ASCII.test(text)) return write.call(this, text, offset, third, fourth);
    for (let i = 0; i < text.length; i++) bytes[offset + i] = text.charCodeAt(i);
    return text.length;
};

// Returns a Buffer over the memory of a typed array or DataView, and any other value as it is.
export function asBuffer(value: unknown): unknown {
    if (value instanceof Bytes || !ArrayBuffer.isView(value)) return value;
    return new Bytes(value.buffer, value.byteOffset, value.byteLength);
}

// Returns a Buffer over all of that memory.
export const bufferOver = (memory: ArrayBuffer): Uint8Array => new Bytes(memory);

const { INSPECT_MAX_BYTES, kMaxLength, SlowBuffer } = original;
export const bufferModule = {
    Buffer,
    SlowBuffer,
    INSPECT_MAX_BYTES,
    kMaxLength,
    constants: { MAX_LENGTH: kMaxLength, MAX_STRING_LENGTH: 2 ** 31 - 1 },
    atob,
    btoa,
    Blob,
    File,
};
