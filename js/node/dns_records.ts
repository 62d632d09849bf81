// SRV and TXT lookups of node:dns.

import { host, nodeError } from "./runtime";

// Starts a lookup with the handle and ticket, and returns its result. fail makes its error from the host's reason.
export type Wait = (start: (handle: number, ticket: number) => string | undefined, fail: (reason: string, isDenied: boolean) => Error) => Promise<string>;

export function resolveRecords(wait: Wait, name: string, type: "SRV" | "TXT"): Promise<unknown[]> {
    const syscall = type === "SRV" ? "querySrv" : "queryTxt";
    const errorOf = (code: string, reason: string): Error => Object.assign(nodeError(Error, code, `${syscall} ${code} ${name}: ${reason}`), { syscall, hostname: name });
    let isBusy = false;
    const start = (handle: number, ticket: number): undefined => {
        isBusy = !host.lookupRecords(handle, ticket, name, type === "SRV");
        if (isBusy) throw new Error("too many queries are pending");
    };
    const fail = (text: string, isDenied: boolean): Error => {
        const space = text.indexOf(" ");
        return isDenied ? errorOf(isBusy ? "EBUSY" : "EACCES", text) : errorOf(text.slice(0, space), text.slice(space + 1));
    };
    return wait(start, fail).then((text) => {
        const records = JSON.parse(text) as unknown[];
        if (records.length === 0) throw errorOf("ENODATA", `it has no ${type} record`);
        return records;
    });
}
