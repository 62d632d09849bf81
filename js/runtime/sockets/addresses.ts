// IP addresses and ports, as node:net validates them.

import { codedError } from "./connection";

const OCTET = "(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
const V4 = new RegExp(`^${OCTET}(?:\\.${OCTET}){3}$`);

export const isIPv4 = (text: unknown): boolean => V4.test(String(text));

export function isIPv6(text: unknown): boolean {
    const address = String(text).replace(/%[\w.:-]+$/, "");
    const last = address.lastIndexOf(":") + 1;
    const halves = (isIPv4(address.slice(last)) ? `${address.slice(0, last)}0:0` : address).split("::");
    const groups = halves.flatMap((half) => (half === "" ? [] : half.split(":")));
    const fits = halves.length === 1 ? groups.length === 8 : halves.length === 2 && groups.length < 8;
    return fits && groups.every((group) => /^[\da-f]{1,4}$/i.test(group));
}

export const isIP = (text: unknown): number => (isIPv4(text) ? 4 : isIPv6(text) ? 6 : 0);

export function portOf(value: unknown): number {
    const port = typeof value === "string" || typeof value === "number" ? Number(value) : NaN;
    if (Number.isInteger(port) && port >= 1 && port <= 65535) return port;
    throw codedError("ERR_SOCKET_BAD_PORT", `the port must be from 1 to 65535, not ${String(value)}`, RangeError);
}
