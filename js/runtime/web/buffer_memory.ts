// Allocation, views and copies of Buffers. The package buffer changes the prototype of each new array, and its views
// go through its constructor: that is several times slower. Unusual arguments still go to the package.
//
// Unlike in Node.js, allocUnsafe() has no pool, so the memory of a Buffer never holds another request's data.

type Call = (this: unknown, ...args: unknown[]) => unknown;

interface BufferClass {
    prototype: object;
    alloc: Call;
    allocUnsafe: Call;
}

// Its instances are Buffers after installMemory().
export class Bytes extends Uint8Array {
    constructor(source: ArrayBufferLike | number, offset?: number, length?: number) {
        super(source as ArrayBuffer, offset, length);
    }
}

const { set } = Uint8Array.prototype;
const SIZE_MASK = 0x3fffffff;

export const isIndex = (value: unknown): value is number => typeof value === "number" && (value & SIZE_MASK) === value;

// A negative index counts from the end.
function position(index: unknown, size: number): number {
    if (isIndex(index)) return index < size ? index : size;
    const at = Math.trunc(Number(index)) || 0;
    return at < 0 ? Math.max(size + at, 0) : Math.min(at, size);
}

function subarray(this: Uint8Array, start?: unknown, end?: unknown): Uint8Array {
    const size = this.length;
    const begin = start === undefined ? 0 : position(start, size);
    const stop = end === undefined ? size : position(end, size);
    return new Bytes(this.buffer, this.byteOffset + begin, stop > begin ? stop - begin : 0);
}

const whole = (value: unknown): number => (Number.isFinite(Number(value)) ? Math.floor(Number(value)) : 0);

function fastCopy(general: Call): Call {
    return function copy(this: unknown, target, at = 0, begin = 0, given): unknown {
        const source = this as Uint8Array;
        const size = source.length;
        const end = given === undefined ? size : given;
        if (!(target instanceof Uint8Array && isIndex(at) && isIndex(begin) && isIndex(end) && begin <= size))
            return Math.max(general.call(source, target, whole(at), whole(begin), end === Infinity ? size : whole(end)) as number, 0);
        const count = Math.min(end - begin, size - begin, target.length - at);
        if (count <= 0) return 0;
        set.call(target, count === size ? source : new Uint8Array(source.buffer, source.byteOffset + begin, count), at);
        return count;
    };
}

// Call it before the first Buffer is made: it replaces the prototype with an equal one.
export function installMemory(Buffer: BufferClass): void {
    const prototype = Object.defineProperties(Bytes.prototype, Object.getOwnPropertyDescriptors(Buffer.prototype)) as unknown as { copy: Call };
    const { alloc, allocUnsafe } = Buffer;
    Buffer.prototype = Object.assign(prototype, { slice: subarray, copy: fastCopy(prototype.copy) });
    Object.defineProperty(prototype, "subarray", { value: subarray, writable: true, configurable: true });
    Buffer.alloc = (size, fill, encoding): unknown => (isIndex(size) && fill === undefined ? new Bytes(size) : alloc(size, fill, encoding));
    Buffer.allocUnsafe = (size): unknown => (isIndex(size) ? new Bytes(size) : allocUnsafe(size));
}
