// Buffer of Node.js: the package buffer, with base64url and with conversions of the host.

import * as feross from "buffer/";
import { atob, btoa } from "../base64";
import { Encoding, host } from "../host";
import { Blob, File } from "./blob";

type Call = (this: unknown, ...args: unknown[]) => unknown;
interface BufferClass {
    prototype: { toString: Call };
    from: Call;
    byteLength: Call;
    isEncoding: Call;
    alloc: Call;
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

const known = (encoding: unknown): Encoding | "utf8" | undefined =>
    encoding === undefined ? "utf8" : typeof encoding === "string" ? ENCODINGS[encoding.toLowerCase()] : undefined;

// undefined: not what the host takes, though Node.js may.
function bytesOf(text: string, encoding: unknown): ArrayBuffer | undefined {
    const form = known(encoding);
    if (form === undefined) return undefined;
    if (form === "utf8") return host.encode(text);
    return host.decodeBytes(text, form === Encoding.Hex ? form : Encoding.Base64Url);
}

// The package does not know base64url, but decodes it as base64.
const plain = (encoding: unknown): unknown =>
    typeof encoding === "string" && encoding.toLowerCase() === "base64url" ? "base64" : encoding;

const { from, isEncoding } = Buffer;
const toString = Buffer.prototype.toString as Call;

Buffer.from = function (...args: unknown[]): unknown {
    const [value, encoding] = args;
    const bytes = typeof value === "string" ? bytesOf(value, encoding) : undefined;
    if (bytes !== undefined) return from.call(Buffer, bytes);
    return from.call(Buffer, value, plain(encoding), args[2]);
};

Buffer.isEncoding = (encoding: unknown): unknown => isEncoding.call(Buffer, plain(encoding));

function bound(value: unknown, size: number, otherwise: number): number {
    if (value === undefined) return otherwise;
    return Math.min(Math.max(Math.trunc(Number(value)) || 0, 0), size);
}

// Database clients convert many short ASCII texts, for which a loop is faster than a call of the host or the package.
const SHORT = 16;
const NOT_ASCII = /[^\0-\x7f]/;
const isUtf8 = (encoding: unknown): boolean => encoding === undefined || encoding === "utf8" || encoding === "utf-8";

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

Buffer.prototype.toString = function (this: unknown, ...args: unknown[]): unknown {
    const form = known(args[0]);
    if (form === undefined) return toString.apply(this, args);
    const bytes = this as Uint8Array;
    const size = bytes.length;
    const begin = bound(args[1], size, 0);
    const end = Math.max(begin, bound(args[2], size, size));
    const short = form === "utf8" ? shortAscii(bytes, begin, end) : undefined;
    if (short !== undefined) return short;
    const part = args.length < 2 ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset + begin, end - begin);
    return form === "utf8" ? host.decode(part, false) : host.encodeBytes(part, form);
};

// The encoding is not their first argument.
function translated(target: object, name: string): void {
    const methods = target as Record<string, Call>;
    const method = methods[name] as Call;
    methods[name] = function (this: unknown, ...args: unknown[]): unknown {
        return method.apply(this, [args[0], ...args.slice(1).map(plain)]);
    };
}
for (const name of ["byteLength", "alloc"]) translated(Buffer, name);
for (const name of ["write", "fill", "indexOf", "lastIndexOf", "includes"]) translated(Buffer.prototype, name);

const { byteLength } = Buffer;
Buffer.byteLength = (...args: unknown[]): unknown => {
    const [text, encoding] = args;
    return typeof text === "string" && isUtf8(encoding) && !NOT_ASCII.test(text) ? text.length : byteLength.apply(Buffer, args);
};

const methods = Buffer.prototype as unknown as { write: Call };
const { write } = methods;
methods.write = function (this: unknown, ...args: unknown[]): unknown {
    const [text, offset, encoding] = args as [unknown, number, unknown];
    const bytes = this as Uint8Array;
    const fits = typeof text === "string" && Number.isInteger(offset) && offset >= 0 && offset + text.length <= bytes.length;
    if (!fits || args.length > 3 || !isUtf8(encoding) || NOT_ASCII.test(text)) return write.apply(this, args);
    for (let i = 0; i < text.length; i++) bytes[offset + i] = text.charCodeAt(i);
    return text.length;
};

// Returns a Buffer over the memory of a typed array or DataView, and any other value as it is.
export function asBuffer(value: unknown): unknown {
    if (value instanceof (Buffer as unknown as new () => object) || !ArrayBuffer.isView(value)) return value;
    return from.call(Buffer, value.buffer, value.byteOffset, value.byteLength);
}

// The package takes only a Buffer as their first argument, and Node.js any Uint8Array.
for (const name of ["equals", "copy", "indexOf", "lastIndexOf"]) {
    const prototype = Buffer.prototype as Record<string, Call>;
    const method = prototype[name] as Call;
    prototype[name] = function (this: unknown, other, a, b, c): unknown {
        return method.call(this, asBuffer(other), a, b, c);
    };
}

const { INSPECT_MAX_BYTES, kMaxLength, SlowBuffer } = original;
export const bufferModule = {
    Buffer,
    SlowBuffer,
    INSPECT_MAX_BYTES,
    kMaxLength,
    constants: { MAX_LENGTH: kMaxLength },
    atob,
    btoa,
    Blob,
    File,
};
