// SRV and TXT lookups of node:dns.

import { host, nodeError } from "./runtime";

// Starts a lookup with the handle and ticket, and returns its result. fail makes its error from the host's reason.
export type Wait = (start: (handle: number, ticket: number) => string | undefined, fail: (reason: string, isDenied: boolean) => Error) => Promise<string>;

// Libraries retry by these codes. The host has only the message of c-ares.
const CODES: [RegExp, string][] = [
    [/not found/, "ENOTFOUND"],
    [/no data/, "ENODATA"],
    [/Timeout/, "ETIMEOUT"],
    [/refused/, "EREFUSED"],
    [/Could not contact/, "ECONNREFUSED"],
    [/Misformatted domain/, "EBADNAME"],
    [/malformed|Misformatted/, "EBADRESP"],
];

export function resolveRecords(wait: Wait, name: string, type: "SRV" | "TXT"): Promise<unknown[]> {
    const syscall = type === "SRV" ? "querySrv" : "queryTxt";
    const errorOf = (code: string, reason: string): Error => Object.assign(nodeError(Error, code, `${syscall} ${code} ${name}: ${reason}`), { syscall, hostname: name });
    let isBusy = false;
    const start = (handle: number, ticket: number): undefined => {
        isBusy = !host.lookupRecords(handle, ticket, name, type === "SRV");
        if (isBusy) throw new Error("too many queries are pending");
    };
    const fail = (reason: string, isDenied: boolean): Error =>
        errorOf(isBusy ? "EBUSY" : isDenied ? "EACCES" : (CODES.find(([pattern]) => pattern.test(reason))?.[1] ?? "ESERVFAIL"), reason);
    return wait(start, fail).then((text) => {
        const records = JSON.parse(text) as unknown[];
        if (records.length === 0) throw errorOf("ENODATA", `it has no ${type} record`);
        return records;
    });
}
