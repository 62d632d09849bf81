// Buffer of Node.js: the package buffer, with the methods of buffer_memory.ts, buffer_search.ts and buffer_text.ts.
// Those are faster or more exact, and leave unusual arguments to the package. Import Buffer and Bytes from here.

import { alloc, allocUnsafe, copy, copyBytesFrom, equals, fill, subarray } from "./buffer_memory";
import { Buffer as Class, Bytes as Instance, inherited, type Call } from "./buffer_package";
import { indexOf, lastIndexOf } from "./buffer_search";
import { byteLength, from, isEncoding, toString, write } from "./buffer_text";

const methods = Object.defineProperties(Instance.prototype, Object.getOwnPropertyDescriptors(inherited)) as unknown as Record<string, Call>;

Object.assign(methods, { copy, equals, fill, indexOf, lastIndexOf, slice: subarray, toString, write });
Object.defineProperty(methods, "subarray", { value: subarray, writable: true, configurable: true });
for (const name of ["readBigUInt64BE", "readBigUInt64LE", "writeBigUInt64BE", "writeBigUInt64LE"]) methods[name.replace("UInt", "Uint")] = methods[name] as Call;

// Node.js does not document these, but packages such as busboy call them.
for (const encoding of ["ascii", "base64", "base64url", "hex", "latin1", "ucs2", "utf8"]) {
    methods[`${encoding}Slice`] = function (this: unknown, start, end): unknown {
        return toString.call(this as Uint8Array, encoding, start, end);
    };
    methods[`${encoding}Write`] = function (this: unknown, text, offset, length): unknown {
        return write.call(this as Uint8Array, text, offset ?? 0, length ?? (this as Uint8Array).length, encoding);
    };
}

Object.assign(Class, { prototype: methods, alloc, allocUnsafe, byteLength, copyBytesFrom, from, isEncoding });

export const Buffer = Object.defineProperty(Class, "name", { value: "Buffer" });
export const Bytes = Instance;
