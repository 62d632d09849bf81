// The host's scan of one document (src/core/codec/html/html_scan.h). It is a cursor over the events of a chunk, and
// collects the output.

import { host } from "../host";
import type { SelectorCode } from "./selector_code";

export const CHUNK_MAX = 65536; // HTML_INPUT_CHUNK_MAX

export const enum Event {
    Done,
    Pause,
    Failure,
    StartTag,
    EndTag,
    Text,
    TextEnd,
    Comment,
    Doctype,
}

// See src/core/codec/html/html_events.h.
export const enum Cell {
    Event,
    Size,
    Start,
    Length,
    Source,
    Inner,
    InnerEnd,
    Count,
    Namespace,
    IsSelfClosing,
    HasEnd,
    Rules,
}

const NO_CELLS = new Int32Array(0);

export class Scan {
    cells = NO_CELLS;
    at = 0; // the current event, in cells
    #next = 0;
    #text = "";
    readonly #native: object;
    #passed = 0; // the input before this offset is in the output, or dropped
    #copies: number[] = []; // struct html_splice_copy
    #inserted = "";

    constructor({ tests, steps, strings }: SelectorCode, wants: number) {
        this.#native = host.htmlOpen(tests, steps, strings, wants);
    }

    close(): void {
        host.htmlClose(this.#native);
    }

    // --- events ---

    // undefined ends the input.
    write(chunk: Uint8Array | undefined): void {
        this.#load(chunk, chunk === undefined);
        this.#passed = 0;
    }

    #load(chunk: Uint8Array | undefined, isLast: boolean): void {
        const events = host.htmlScan(this.#native, chunk, isLast);
        this.cells = new Int32Array(events[0]);
        this.#text = events[1];
        this.#next = 0;
    }

    // Moves to the next event. After Done, the next chunk must be written.
    next(): Event {
        for (;;) {
            this.at = this.#next;
            this.#next += this.cell(Cell.Size);
            const event: Event = this.cell(Cell.Event);
            if (event === Event.Failure) throw new TypeError(`HTMLRewriter: ${this.inner()}`);
            if (event !== Event.Pause) return event;
            this.#load(undefined, false);
        }
    }

    cell(index: number): number {
        return this.cells[this.at + index] as number;
    }

    // The token, as a binary string.
    source(): string {
        const start = this.cell(Cell.Source);
        return this.#text.slice(start, start + this.cell(Cell.Length));
    }

    // A tag's name, or a declaration's text.
    inner(): string {
        const start = this.cell(Cell.Source);
        return this.#text.slice(start + this.cell(Cell.Inner), start + this.cell(Cell.InnerEnd));
    }

    // --- output ---

    get insertedLength(): number {
        return this.#inserted.length;
    }

    // Copies the input up to the token, or drops it.
    passBefore(isCopied: boolean): void {
        const end = this.cell(Cell.Start);
        if (isCopied && end > this.#passed) this.#copies.push(this.#inserted.length, this.#passed, end);
        this.#passed = end;
    }

    // Follows passBefore().
    dropToken(): void {
        this.#passed += this.cell(Cell.Length);
    }

    insert(binary: string): void {
        this.#inserted += binary;
    }

    // Call it before each wait: it also counts the scan in the body budget.
    takeOutput(): ArrayBuffer | undefined {
        const endsChunk = this.cell(Cell.Event) === Event.Done;
        const output = host.htmlOutput(this.#native, new Int32Array(this.#copies), this.#inserted, endsChunk);
        this.#copies = [];
        this.#inserted = "";
        return output;
    }
}
