// IP addresses and ports, as node:net validates them.

import { codedError } from "./connection";

const OCTET = "(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
const V4 = new RegExp(`^${OCTET}(?:\\.${OCTET}){3}$`);

export const isIPv4 = (text: unknown): boolean => V4.test(String(text));

// "1.2.3.4" is "102:304".
function asGroups(v4: string): string {
    const [a = 0, b = 0, c = 0, d = 0] = v4.split(".").map(Number);
    return `${(a * 256 + b).toString(16)}:${(c * 256 + d).toString(16)}`;
}

// Returns the eight numbers of an IPv6 address, or undefined.
function groupsOf(text: unknown): number[] | undefined {
    const address = String(text).replace(/%[\w.:-]+$/, "");
    const last = address.lastIndexOf(":") + 1;
    const hex = isIPv4(address.slice(last)) ? address.slice(0, last) + asGroups(address.slice(last)) : address;
    const [left = [], right, more] = hex.split("::").map((half) => (half === "" ? [] : half.split(":")));
    const missing = 8 - left.length - (right?.length ?? 0);
    if (more !== undefined || (right === undefined ? missing !== 0 : missing < 1)) return undefined;
    const groups = [...left, ...Array<string>(missing).fill("0"), ...(right ?? [])];
    return groups.every((group) => /^[\da-f]{1,4}$/i.test(group)) ? groups.map((group) => parseInt(group, 16)) : undefined;
}

export const isIPv6 = (text: unknown): boolean => groupsOf(text) !== undefined;

// An IPv6 address has several spellings.
export const isSameAddress = (a: string, b: string): boolean => String(groupsOf(a) ?? a) === String(groupsOf(b) ?? b);

export const isIP = (text: unknown): number => (isIPv4(text) ? 4 : isIPv6(text) ? 6 : 0);

export function portOf(value: unknown): number {
    if (value === undefined) throw codedError("ERR_MISSING_ARGS", "a socket needs a port", TypeError);
    const port = typeof value === "string" || typeof value === "number" ? Number(value) : NaN;
    if (Number.isInteger(port) && port >= 1 && port <= 65535) return port;
    throw codedError("ERR_SOCKET_BAD_PORT", `the port must be from 1 to 65535, not ${String(value)}`, RangeError);
}
