// A body that a module makes, on its way to the client: read as the client has room.

import { addWaiting, currentContext, currentRequest, removeWaiting, switchContext, type Waiting } from "../current";
import { settled } from "../budget";
import { describeUncaught } from "../error_report";
import { describeLine } from "../errors";
import { host } from "../host";
import { keepUntilSettled } from "../request_end";
import { END, WAIT, type ChunkInput, type Consumer } from "./chunk_input";
import { inputOf } from "./lazy_stream";
import type { NativeStream } from "./native_stream";

// What a piece is at most; a larger chunk goes in several.
const PIECE = 65536;

// Where the bytes come from.
export interface Source {
    read(): Promise<{ done: boolean; value?: unknown }>;
    cancel(reason: unknown): Promise<unknown> | void;
    peek?(): Promise<number | ArrayBuffer | undefined>; // see NativeStream
    gather?: NativeStream["gather"];
    handOver?(): void; // lets the host write the body; cancel() is still called
}

class Pump implements Waiting, Consumer {
    #room = 0;
    #input: ChunkInput | undefined;
    #context = currentContext();
    #isRunning = false;
    #over = false;
    #chunk: Uint8Array | undefined;
    #at = 0;
    ticket = 0;

    constructor(
        private readonly handle: number,
        private readonly source: Source,
        private unwritten: number, // negative: the length is unknown
    ) {}

    // The client has room.
    settle(room: unknown): void {
        this.#room = room as number;
        this.#context = currentContext();
        this.wake();
    }

    // Nobody wants it any more.
    fail(text: string): void {
        this.#stop(new Error(text));
    }

    #stop(reason: unknown): void {
        if (this.#over) return;
        this.#over = true;
        removeWaiting(this.handle, this.ticket);
        this.#cancel(reason);
    }

    #cancel(reason: unknown): void {
        try {
            const cancelled = (this.#input ?? this.source).cancel(reason);
            if (cancelled === undefined) return;
            // After a disconnect, an async cancel() and the "finally" of a generator run to their end.
            if (currentRequest().abortReason !== undefined) keepUntilSettled(this.handle, cancelled);
            else settled(cancelled, nothing, nothing);
        } catch {
            // there is nobody to tell
        }
    }

    #end(error: string | undefined): void {
        if (this.#over) return;
        this.#over = true;
        removeWaiting(this.handle, this.ticket);
        host.streamEnd(this.handle, error);
    }

    #write(): void {
        const chunk = this.#chunk as Uint8Array;
        const piece = chunk.length - this.#at <= PIECE && this.#at === 0 ? chunk : chunk.subarray(this.#at, this.#at + PIECE);
        const yields = host.streamWrite(this.handle, piece) === true;
        this.#room = yields ? 0 : this.#room - piece.length;
        this.#at += piece.length;
        if (this.#at >= chunk.length) this.#chunk = undefined;
        // A client that has all bytes may leave at once, which must not count as a disconnect.
        if ((this.unwritten -= piece.length) !== 0 || this.#chunk !== undefined) return;
        this.#end(undefined);
        this.#read(); // lets the source close
    }

    wake(): void {
        if (this.#isRunning) return;
        const outer = currentContext();
        this.#isRunning = true;
        switchContext(this.#context);
        try {
            while (this.#room > 0 && !this.#over)
                if (this.#chunk !== undefined) this.#write();
                else if (!this.#read()) break;
        } finally {
            this.#isRunning = false;
            switchContext(outer);
        }
    }

    // Returns false if it must wait.
    #read(): boolean {
        const input = (this.#input ??= inputOf(this.source, this));
        const value = input.poll();
        if (value === END) this.#end(input.failure && describeUncaught(input.failure.reason));
        else if (value !== WAIT) this.#take(value);
        return value !== WAIT;
    }

    #take(value: unknown): void {
        if (value instanceof ArrayBuffer) value = new Uint8Array(value);
        if (!(value instanceof Uint8Array)) {
            const error = new TypeError(`a chunk of the body is of type ${typeOf(value)}, expected Uint8Array`);
            this.#end(describeLine(error));
            this.#cancel(error);
            return;
        }
        this.#chunk = value.length > 0 ? value : undefined;
        this.#at = 0;
    }
}

function nothing(): void {}

function typeOf(value: unknown): string {
    if (value === null) return "null";
    return typeof value === "object" ? (value.constructor?.name ?? "object") : typeof value;
}

// The response's body is what source gives. length is -1 if it is unknown.
export function pump(handle: number, source: Source, length: number): void {
    const p = new Pump(handle, source, length);
    p.ticket = addWaiting(handle, p);
    try {
        host.streamOut(handle, p.ticket, length);
        source.handOver?.();
    } catch (error) {
        removeWaiting(handle, p.ticket);
        throw error;
    }
}
