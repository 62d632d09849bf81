// The streamed request body of a fetch: read as fast as the connection takes it.

import { settled } from "../budget";
import { nextTicket, putWaiting, removeWaiting } from "../current";
import { host } from "../host";
import type { Source } from "./pump";

const CHUNK_MAX = 65536; // FETCH_WRITE_MAX in src/http/fetch/fetch.h

function ignore(): void {}

export class Upload {
    #handle = 0;
    #ticket = 0; // of the fetch
    #writeTicket = 0;
    #isOver = false;
    #fail: (error: unknown) => void = ignore;

    // length is -1 if it is unknown.
    constructor(
        private readonly source: Source,
        readonly length: number,
    ) {}

    // fail is called if the source fails. It must end the fetch, whose body is then incomplete.
    start(handle: number, ticket: number, fail: (error: unknown) => void): void {
        this.#handle = handle;
        this.#ticket = ticket;
        this.#fail = fail;
        this.#read();
    }

    // Cancels the source: the fetch has ended first.
    stop(reason?: unknown): void {
        if (this.#isOver) return;
        this.#isOver = true;
        removeWaiting(this.#handle, this.#writeTicket);
        settled(new Promise((resolve) => resolve(this.source.cancel(reason))), ignore, ignore);
    }

    #abort(error: unknown): void {
        if (this.#isOver) return;
        this.stop(error);
        this.#fail(error);
    }

    #read(): void {
        const take = (result: unknown): void => {
            const { done, value } = result as { done: boolean; value?: unknown };
            if (done || value instanceof Uint8Array) this.#write(done ? undefined : (value as Uint8Array));
            else if (value instanceof ArrayBuffer) this.#write(new Uint8Array(value));
            else this.#abort(new TypeError("a chunk of the body is not a Uint8Array"));
        };
        settled(this.source.read(), take, (error) => this.#abort(error));
    }

    // Sends a chunk, or the end for undefined.
    #write(chunk: Uint8Array | undefined): void {
        try {
            if (this.#isOver) return;
            if (chunk !== undefined) return this.#writeSlices(chunk);
            this.#isOver = true;
            host.fetchWrite(this.#handle, this.#ticket, undefined, 0);
        } catch (error) {
            this.#abort(error); // the request has ended
        }
    }

    #writeSlices(chunk: Uint8Array): void {
        for (let at = 0; at < chunk.length; at += CHUNK_MAX) {
            this.#writeTicket = nextTicket();
            const isWritable = host.fetchWrite(this.#handle, this.#ticket, chunk.subarray(at, at + CHUNK_MAX), this.#writeTicket);
            if (isWritable === undefined) return this.stop();
            if (isWritable) continue;
            const settle = (): void => this.#write(chunk.subarray(at + CHUNK_MAX));
            return putWaiting(this.#handle, this.#writeTicket, { settle, fail: ignore, abort: (reason) => this.stop(reason) });
        }
        this.#read();
    }
}
