// Allocation, views and copies of Buffers.
//
// Unlike in Node.js, allocUnsafe() has no pool, so the memory of a Buffer never holds another request's data.

import { asBuffer, Bytes, inherited, isIndex, plain, position, statics } from "./buffer_package";

const { set } = Uint8Array.prototype;

export const alloc = (size: unknown, value?: unknown, encoding?: unknown): unknown =>
    isIndex(size) && value === undefined ? new Bytes(size) : statics.alloc(size, value, encoding || undefined);

export const allocUnsafe = (size: unknown): unknown => (isIndex(size) ? new Bytes(size) : statics.allocUnsafe(size));

export function subarray(this: Uint8Array, start?: unknown, end?: unknown): Uint8Array {
    const size = this.length;
    const begin = start === undefined ? 0 : position(start, size);
    const stop = end === undefined ? size : position(end, size);
    return new Bytes(this.buffer, this.byteOffset + begin, stop > begin ? stop - begin : 0);
}

const whole = (value: unknown): number => Math.floor(Number(value)) || 0;

export function copy(this: Uint8Array, target: unknown, at: unknown = 0, begin: unknown = 0, given?: unknown): unknown {
    const size = this.length;
    const end = given === undefined ? size : given;
    if (!(target instanceof Uint8Array && isIndex(at) && isIndex(begin) && isIndex(end) && begin <= size))
        return whole(end) === 0 ? 0 : Math.max(inherited.copy.call(this, asBuffer(target), whole(at), whole(begin), whole(end)) as number, 0);
    const count = Math.min(end - begin, size - begin, target.length - at);
    if (count <= 0) return 0;
    set.call(target, count === size ? this : new Uint8Array(this.buffer, this.byteOffset + begin, count), at);
    return count;
}

export function copyBytesFrom(view: Uint8Array, offset = 0, length = view.length): Uint8Array {
    if (![offset, length].every((value) => Number.isInteger(value) && value >= 0))
        throw Object.assign(new RangeError(`offset and length must be integers from 0, not ${offset} and ${length}`), { code: "ERR_OUT_OF_RANGE" });
    const part = view.subarray(offset, offset + length);
    return new Bytes(part.buffer.slice(part.byteOffset, part.byteOffset + part.byteLength));
}

export function equals(this: Uint8Array, other: unknown): unknown {
    return inherited.equals.call(this, asBuffer(other));
}

// The package would take a negative end for four billion, and count up to that.
export function fill(this: Uint8Array, value: unknown, start?: unknown, end?: unknown, encoding?: unknown): unknown {
    return inherited.fill.call(this, value, plain(start), typeof end === "number" && end < 0 ? 0 : plain(end), plain(encoding));
}
