// Methods of Buffer that the package buffer lacks, or in which its results differ from those of Node.js.

import { host } from "../host";
import { Bytes, isIndex } from "./buffer_memory";

type Call = (this: unknown, ...args: unknown[]) => unknown;

const HEX_PAIRS = /^(?:[\da-f]{2})*/i;
const ENCODINGS = ["ascii", "base64", "base64url", "hex", "latin1", "ucs2", "utf8"];

// The package does not know base64url, but decodes it as base64.
export const plain = (encoding: unknown): unknown =>
    typeof encoding === "string" && encoding.toLowerCase() === "base64url" ? "base64" : encoding;

function checkIndex(name: string, value: unknown, most = Infinity): number {
    if (isIndex(value) && value <= most) return value;
    const message = `${name} must be an integer from 0${most === Infinity ? "" : ` to ${most}`}, not ${String(value)}`;
    throw Object.assign(new RangeError(message), { code: "ERR_OUT_OF_RANGE" });
}

// Writes only whole characters.
function writeUtf8(bytes: Uint8Array, text: string, offset: number, room: number): number {
    const encoded = new Uint8Array(host.encode(text.slice(0, room + 1)));
    let size = Math.min(encoded.length, room);
    while (((encoded[size] ?? 0) & 0xc0) === 0x80) size--;
    bytes.set(encoded.subarray(0, size), offset);
    return size;
}

function exactWrite(write: Call): Call {
    return function (this: unknown, text, offset, length, encoding): unknown {
        const bytes = this as Uint8Array;
        if (typeof text !== "string") throw Object.assign(new TypeError("write() takes a string"), { code: "ERR_INVALID_ARG_TYPE" });
        if (offset === undefined) [offset, length, encoding] = [0, undefined, undefined];
        else if (typeof offset === "string" && length === undefined) [offset, encoding] = [0, offset];
        else if (typeof length === "string") [length, encoding] = [undefined, length];
        const at = checkIndex("offset", offset, bytes.length);
        const room = Math.min(checkIndex("length", length ?? bytes.length), bytes.length - at);
        const name = String(encoding || "utf8").toLowerCase();
        if (name === "utf8" || name === "utf-8") return writeUtf8(bytes, text, at, room);
        if (name === "hex") return room === 0 ? 0 : write.call(bytes, HEX_PAIRS.exec(text)?.[0], at, room, name);
        return write.call(bytes, text, at, /^(ucs|utf-?16)/.test(name) ? room & ~1 : room, plain(name));
    };
}

function exactFill(fill: Call): Call {
    return function (this: unknown, value, start, end, encoding): unknown {
        if (typeof start === "number") checkIndex("offset", start);
        if (typeof end === "number") checkIndex("end", end);
        return fill.call(this, value, plain(start), plain(end), plain(encoding));
    };
}

// The package does not find an empty value, and searches backwards from 0 if an encoding takes the offset's place.
function exactSearch(search: Call, isForward: boolean): Call {
    return function (this: unknown, value, offset, encoding): unknown {
        if (typeof offset === "string") [offset, encoding] = [undefined, offset];
        const at = Math.trunc(Number(offset));
        if ((value as { length?: number } | undefined)?.length !== 0) return search.call(this, value, at, plain(encoding));
        const size = (this as Uint8Array).length;
        if (Number.isNaN(at)) return isForward ? 0 : size;
        return at < 0 ? Math.max(size + at, 0) : Math.min(at, size);
    };
}

function copyBytesFrom(view: Uint8Array, offset = 0, length = view.length): Uint8Array {
    const part = view.subarray(checkIndex("offset", offset), offset + checkIndex("length", length));
    return new Bytes(part.buffer.slice(part.byteOffset, part.byteOffset + part.byteLength));
}

export function installMethods(Buffer: { prototype: object }): void {
    const methods = Buffer.prototype as Record<string, Call> & Record<"write" | "fill" | "indexOf" | "lastIndexOf" | "toString", Call>;
    methods.write = exactWrite(methods.write);
    methods.fill = exactFill(methods.fill);
    methods.indexOf = exactSearch(methods.indexOf, true);
    methods.lastIndexOf = exactSearch(methods.lastIndexOf, false);
    for (const name of ["readBigUInt64BE", "readBigUInt64LE", "writeBigUInt64BE", "writeBigUInt64LE"])
        methods[name.replace("UInt", "Uint")] = methods[name] as Call;
    // Node.js does not document these, but packages such as busboy call them.
    const current = (): typeof methods => Buffer.prototype as typeof methods; // installMemory() replaces it
    for (const encoding of ENCODINGS) {
        methods[`${encoding}Slice`] = function (this: unknown, start, end): unknown {
            return current().toString.call(this, encoding, start, end);
        };
        methods[`${encoding}Write`] = function (this: unknown, text, offset, length): unknown {
            return current().write.call(this, text, offset ?? 0, isIndex(length) ? length : undefined, encoding);
        };
    }
    Object.defineProperty(Object.assign(Buffer, { copyBytesFrom }), "name", { value: "Buffer" });
}
