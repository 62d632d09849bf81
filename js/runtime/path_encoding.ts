// Path encoding: request.path is read decoded, which loses the difference between "%2F" and "/". So a path that is set keeps the
// bytes of the old one's segments at its unchanged start and end.

import { utf8 } from "./bytes";

function encode(path: string): string {
    return encodeURI((path as string & { toWellFormed(): string }).toWellFormed()).replace(/[?#]/g, encodeURIComponent);
}

function decode(part: string): string {
    return part.replace(/(?:%[0-9a-f]{2})+/gi, (escapes) => utf8(Uint8Array.from(escapes.slice(1).split("%"), (digits) => parseInt(digits, 16))));
}

// Returns how many of the parts path begins or ends with, and their length.
function countSame(path: string, parts: readonly string[], isEnd: boolean): [count: number, length: number] {
    let count = 0;
    let length = 0;
    for (; count < parts.length; count++) {
        const part = parts[isEnd ? parts.length - 1 - count : count] as string;
        // The path's first slash must be a real one.
        const isSame = isEnd ? path.endsWith(part, path.length - length) && (part === "/" || length + part.length < path.length) : path.startsWith(part, length);
        if (!isSame) break;
        length += part.length;
    }
    return [count, length];
}

// path is decoded, and old is not.
export function encodeChangedPath(path: string, old: string): string {
    if (encode(old) === old) return encode(path);
    const raw = old.match(/\/|[^/]+/g) ?? [];
    const parts = raw.map(decode);
    let [starts, from] = countSame(path, parts, false);
    let [ends, length] = countSame(path, parts, true);
    if (from >= length) [ends, length] = countSame(path.slice(from), parts.slice(starts), true);
    else [starts, from] = countSame(path.slice(0, path.length - length), parts.slice(0, parts.length - ends), false);
    return raw.slice(0, starts).join("") + encode(path.slice(from, path.length - length)) + raw.slice(raw.length - ends).join("");
}
