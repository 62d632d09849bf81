// SRV and TXT lookups of node:dns.

import { host } from "./runtime";

export type ErrorOf = (code: string, why: string) => Error;

// Starts a lookup with the handle and ticket, and returns its result. If start throws, the code is EACCES.
export type Wait = (start: (handle: number, ticket: number) => string | undefined, errorOf: ErrorOf) => Promise<string>;

export function resolveRecords(wait: Wait, name: string, type: "SRV" | "TXT", errorOf: ErrorOf): Promise<unknown[]> {
    let isBusy = false;
    const start = (handle: number, ticket: number): undefined => {
        isBusy = !host.lookupRecords(handle, ticket, name, type === "SRV");
        if (isBusy) throw new Error("too many queries are pending");
    };
    return wait(start, (code, why) => errorOf(isBusy ? "EBUSY" : code, why)).then((text) => {
        const records = JSON.parse(text) as unknown[];
        if (records.length === 0) throw errorOf("ENODATA", `it has no ${type} record`);
        return records;
    });
}
