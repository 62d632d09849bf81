// Lease: the part of a module's WebAssembly budget that some memories and tables take. It ends when they are collected.

import { logLine } from "../console";
import { host, Level } from "../host";
import { hiddenField } from "./native";

export const PAGE_BYTES = 65536;
export const ELEMENT_BYTES = 64; // of a table

// Each memory also has page tables, and one of a limited number of reservations.
const BASE_BYTES = 2 * PAGE_BYTES;

const EXCEEDED = "WebAssembly memories and tables exceed limits.module_wasm_memory_mb";

export class Lease {
    readonly #handle = host.wasmLease();
    #bytes = 0;

    constructor(bytes: number) {
        this.add(BASE_BYTES + bytes);
    }

    #resize(bytes: number): boolean {
        if (!host.wasmResize(this.#handle, bytes)) return false;
        this.#bytes = bytes;
        return true;
    }

    add(bytes: number): void {
        if (!this.#resize(this.#bytes + bytes)) throw new RangeError(EXCEEDED);
    }

    // For instructions, which fail without a reason.
    tryAdd(bytes: number): boolean {
        if (this.#resize(this.#bytes + bytes)) return true;
        logLine(Level.Warn, "", EXCEEDED);
        return false;
    }

    remove(bytes: number): void {
        this.#resize(this.#bytes - bytes);
    }
}

// The lease of each memory and table.
export const leases = hiddenField<Lease>();
