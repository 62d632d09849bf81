// Searches in a Buffer. The package does not find an empty value, and searches backwards from 0 if an encoding takes
// the offset's place.

import { asBuffer, inherited, plain, position, type Call } from "./buffer_package";

const exact = (search: Call, isForward: boolean): Call =>
    function (this: unknown, value, offset, encoding): unknown {
        if (typeof offset === "string") [offset, encoding] = [undefined, offset];
        const at = Math.trunc(Number(offset));
        const wanted = asBuffer(value);
        if ((wanted as { length?: number } | undefined)?.length !== 0) return search.call(this, wanted, at, plain(encoding));
        const size = (this as Uint8Array).length;
        return Number.isNaN(at) && !isForward ? size : position(at, size);
    };

export const indexOf = exact(inherited.indexOf, true);
export const lastIndexOf = exact(inherited.lastIndexOf, false);
