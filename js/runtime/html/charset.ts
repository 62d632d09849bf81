// Character encodings of a document: conversions between text and binary strings, which have one character per byte.

import { encode } from "../bytes";
import { TextDecoder } from "../encoding";
import { host } from "../host";

const NON_ASCII = /[^\0-\x7f]/;
const NOT_ASCII_COMPATIBLE = /^(?:utf-16|ucs-2|unicode(?:fffe|feff)?$|csunicode|iso-10646|(?:cs)?iso-?2022|hz-gb)/;

// toLowerCase() would also change bytes of UTF-8.
export function lowerAscii(text: string): string {
    for (let i = 0; i < text.length; i++) {
        const c = text.charCodeAt(i);
        if (c >= 0x41 && c <= 0x5a) return text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
    }
    return text;
}

export class Charset {
    readonly #label: string;
    readonly #decoder: TextDecoder | undefined; // undefined: only ASCII can be read
    #upperHalf: string | undefined; // the characters of the bytes from 0x80 on

    constructor(contentType: string | null) {
        this.#label = /;\s*charset="?([^";\s]+)/i.exec(contentType ?? "")?.[1]?.toLowerCase() ?? "utf-8";
        if (NOT_ASCII_COMPATIBLE.test(this.#label)) throw new TypeError(`HTMLRewriter cannot parse the charset ${this.#label}, which is not a superset of ASCII`);
        try {
            const decoder = new TextDecoder(this.#label, { ignoreBOM: true });
            this.#decoder = ["utf-8", "windows-1252"].includes(decoder.encoding) ? decoder : undefined;
        } catch {
            this.#decoder = undefined;
        }
    }

    decode(binary: string): string {
        if (!NON_ASCII.test(binary)) return binary;
        if (this.#decoder === undefined) throw new TypeError(`HTMLRewriter cannot decode the charset ${this.#label}, only utf-8 and windows-1252`);
        return this.#decoder.decode(host.htmlBytes(binary));
    }

    // Returns the bytes that a selector's text matches; undefined: none do. In an unsupported charset, a character is a byte.
    bytesOf(text: string): string | undefined {
        if (this.#decoder === undefined) return /[^\0-\xff]/.test(text) ? undefined : text;
        const binary = this.encode(text);
        return this.decode(binary) === text ? binary : undefined;
    }

    // A character that the charset lacks becomes a character reference. In a name or a comment, which cannot have one, it throws.
    encode(text: string, allowsReferences = true): string {
        if (!NON_ASCII.test(text)) return text;
        if (this.#decoder?.encoding === "utf-8") return host.htmlString(encode(text));
        const upperHalf = (this.#upperHalf ??= this.#decoder?.decode(Uint8Array.from({ length: 128 }, (_, i) => 128 + i)) ?? "");
        return text.replace(/[^\0-\x7f]/gu, (character) => {
            const at = upperHalf.indexOf(character);
            if (at < 0 && !allowsReferences) throw new TypeError(`"${character}" cannot be written in the charset ${this.#label}`);
            return at < 0 ? `&#${character.codePointAt(0)};` : String.fromCharCode(128 + at);
        });
    }
}
