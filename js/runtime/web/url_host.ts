// URL host parser (https://url.spec.whatwg.org/#host-parsing). ICU maps international names: src/script/host/host_idna.c.

import { host } from "../host";

const invalid = (): TypeError => new TypeError("Invalid host");

// Forbidden host code points and forbidden domain code points.
const FORBIDDEN = /[\0\t\n\r #/:<>?@[\\\]^|]/;
const FORBIDDEN_DOMAIN = /[\0- #%/:<>?@[\\\]^|\x7f]/;

function asciiOf(domain: string): string | undefined {
    return /[^\0-\x7f]|xn--/i.test(domain) ? host.convertDomain(domain, false) : domain.toLowerCase();
}

function ipv4Number(text: string): number {
    if (/^0x[\da-f]*$/i.test(text)) return text.length === 2 ? 0 : Number(text);
    if (/^0[0-7]*$/.test(text)) return parseInt(text, 8);
    if (/^[1-9]\d*$/.test(text)) return Number(text);
    throw invalid();
}

// Returns undefined if the domain does not end in a number.
function ipv4(domain: string): string | undefined {
    const parts = domain.replace(/\.$/, "").split(".");
    if (!/^(?:\d+|0x[\da-f]*)$/i.test(parts.at(-1) as string)) return undefined;
    const numbers = parts.map(ipv4Number);
    const last = numbers.pop() as number;
    if (numbers.length > 3 || numbers.some((n) => n > 255) || last >= 256 ** (4 - numbers.length)) throw invalid();
    const all = numbers.reduce((sum, n, i) => sum + n * 256 ** (3 - i), last);
    return [24, 16, 8, 0].map((shift) => (all >>> shift) & 255).join(".");
}

// Parses the 16-bit pieces on one side of "::".
function ipv6Pieces(text: string): number[] {
    const pieces = text === "" ? [] : text.split(":");
    if (!pieces.every((piece) => /^[\da-f]{1,4}$/i.test(piece))) throw invalid();
    return pieces.map((piece) => parseInt(piece, 16));
}

const BYTE = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
const IPV4_END = new RegExp(`(?<=:)${[BYTE, BYTE, BYTE, BYTE].join("\\.")}$`);
const hex = (n: number): string => n.toString(16);

function ipv6(text: string): string {
    const plain = text.replace(IPV4_END, (_, ...b: string[]) => `${hex(Number(b[0]) * 256 + Number(b[1]))}:${hex(Number(b[2]) * 256 + Number(b[3]))}`);
    const [head, tail, more] = plain.split("::").map(ipv6Pieces) as [number[], number[]?, number[]?];
    const zeros = 8 - head.length - (tail?.length ?? 0);
    if (more !== undefined || (tail === undefined ? zeros !== 0 : zeros < 1)) throw invalid();
    const all = [...head, ...Array<number>(zeros).fill(0), ...(tail ?? [])];
    let [from, length] = [0, 1]; // the first longest run of zeros
    for (let i = 0, run = 0; i < all.length; i++) {
        run = all[i] === 0 ? run + 1 : 0;
        if (run > length) [from, length] = [i + 1 - run, run];
    }
    const show = (pieces: number[]): string => pieces.map(hex).join(":");
    return length === 1 ? show(all) : `${show(all.slice(0, from))}::${show(all.slice(from + length))}`;
}

export function parseHost(text: string, isSpecial: boolean): string {
    if (text.startsWith("[")) {
        if (!text.endsWith("]")) throw invalid();
        return `[${ipv6(text.slice(1, -1))}]`;
    }
    if (!isSpecial) {
        if (FORBIDDEN.test(text)) throw invalid();
        return text.replace(/[^\x20-\x7e]/gu, encodeURIComponent);
    }
    let domain;
    try {
        domain = asciiOf(decodeURIComponent(text));
    } catch {
        throw invalid();
    }
    if (!domain || FORBIDDEN_DOMAIN.test(domain)) throw invalid();
    return ipv4(domain) ?? domain;
}
