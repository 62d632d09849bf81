// Searches in a Buffer. The package does not find an empty value, searches backwards from 0 if an encoding takes
// the offset's place, and miscounts in UTF-16.

import { asBuffer, inherited, plain, position, statics, type Call } from "./buffer_package";

const UTF16 = /^(ucs-?2|utf-?16le)$/i;

// As in Node.js, a match begins at an even offset.
function searchUnits(search: Call, bytes: Uint8Array, wanted: Uint8Array, at: number, isForward: boolean): number {
    const units = wanted.subarray(0, wanted.length & ~1);
    const start = at < 0 ? at + bytes.length : at;
    if (units.length === 0 || (start < 0 && !isForward)) return -1;
    let found = search.call(bytes, units, Number.isNaN(at) ? at : position(at, bytes.length) & ~1) as number;
    while (found > 0 && found % 2 === 1) found = search.call(bytes, units, isForward ? found + 1 : found - 1) as number;
    return found;
}

const exact = (search: Call, isForward: boolean): Call =>
    function (this: unknown, value, offset, encoding): unknown {
        if (typeof offset === "string") [offset, encoding] = [undefined, offset];
        const at = Math.trunc(Number(offset));
        const bytes = this as Uint8Array;
        const wanted = typeof value === "string" ? statics.from(value, plain(encoding)) : asBuffer(value);
        if (!(wanted instanceof Uint8Array)) return search.call(bytes, wanted, at);
        if (wanted.length === 0) return Number.isNaN(at) && !isForward ? bytes.length : position(at, bytes.length);
        return typeof encoding === "string" && UTF16.test(encoding) ? searchUnits(search, bytes, wanted, at, isForward) : search.call(bytes, wanted, at);
    };

export const indexOf = exact(inherited.indexOf, true);
export const lastIndexOf = exact(inherited.lastIndexOf, false);
