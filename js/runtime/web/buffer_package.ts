// The package buffer as it is before buffer.ts replaces methods, and what the replacements share.

import * as feross from "buffer/";

export type Call = (this: unknown, ...args: unknown[]) => unknown;

type Statics = Record<"alloc" | "allocUnsafe" | "byteLength" | "from" | "isEncoding", Call>;
type Methods = Record<"copy" | "equals" | "fill" | "indexOf" | "lastIndexOf" | "toString" | "write", Call>;

export const { Buffer } = feross as unknown as { Buffer: Statics & { prototype: Methods } };
export const inherited = Buffer.prototype;

const { alloc, allocUnsafe, byteLength, from, isEncoding } = Buffer;
export const statics: Statics = { alloc, allocUnsafe, byteLength, from, isEncoding };

// Its instances are Buffers. The package changes the prototype of each new array instead, which is several times slower.
export class Bytes extends Uint8Array {
    constructor(source: ArrayBufferLike | number, offset?: number, length?: number) {
        super(source as ArrayBuffer, offset, length);
    }
}

// Returns a Buffer over the memory of a typed array or DataView, and any other value as it is. The package takes only
// Buffers where Node.js takes any Uint8Array.
export function asBuffer(value: unknown): unknown {
    if (value instanceof Bytes || !ArrayBuffer.isView(value)) return value;
    return new Bytes(value.buffer, value.byteOffset, value.byteLength);
}

// The package does not know base64url, but decodes it as base64.
export const plain = (encoding: unknown): unknown => (typeof encoding === "string" && encoding.toLowerCase() === "base64url" ? "base64" : encoding);

// The fast paths take only these.
export const isIndex = (value: unknown): value is number => typeof value === "number" && (value & 0x3fffffff) === value;

// A negative index counts from the end.
export function position(index: unknown, size: number): number {
    if (isIndex(index)) return index < size ? index : size;
    const at = Math.trunc(Number(index)) || 0;
    return at < 0 ? Math.max(size + at, 0) : Math.min(at, size);
}
