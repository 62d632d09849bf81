// isUtf8() and isAscii() of node:buffer.

import { bytesOf, host, invalidType } from "./runtime";

const CHUNK = 65536; // the host makes a string of what it checks

function checked(input: unknown): Uint8Array {
    if (typeof input === "string" || input instanceof DataView) throw invalidType("the input", "an ArrayBuffer, a Buffer or a typed array");
    return bytesOf(input);
}

export function isUtf8(input: unknown): boolean {
    const bytes = checked(input);
    for (let at = 0, end = 0; at < bytes.length; at = end) {
        end = at + CHUNK;
        for (let i = 0; i < 3 && ((bytes[end] ?? 0) & 0xc0) === 0x80; i++) end++; // to the end of a character
        if (host.decode(bytes.subarray(at, end), true) === undefined) return false;
    }
    return true;
}

export const isAscii = (input: unknown): boolean => checked(input).every((byte) => byte < 0x80);
