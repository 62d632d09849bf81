// A body that the host has, and gives piece by piece.

import { nextTicket, putWaiting, requireOwner } from "../current";
import { host, type Gathered, type Side } from "../host";
import { keepForFetch } from "../request_end";
import { BodyOrigin } from "./body_origin";
import { factsOf, withFacts } from "./stream_facts";
import { byteStream, isDisturbed, isStream, type Stream } from "./streams";
import { wholeStreamOf } from "./whole_stream";

export class NativeStream {
    #failed: unknown;
    #hasFailed = false;
    #abort: ((reason: unknown) => void) | undefined; // of the read that waits
    #origin: BodyOrigin | undefined;

    constructor(
        readonly handle: number,
        public id: number,
        private readonly headerLines = "", // of a fetched response, which end with its length if it has one
        readonly side?: Side,
    ) {}

    // Returns the unread body of the host that content is, if any.
    static of(content: unknown): NativeStream | undefined {
        const native = isStream(content) && !isDisturbed(content) ? factsOf(content)?.native : content;
        return native instanceof NativeStream ? native : undefined;
    }

    // Returns the length of an unread stream; -1: unknown.
    static lengthOf(content: unknown): number {
        const declared = isStream(content) && !isDisturbed(content) ? (factsOf(content)?.length ?? wholeStreamOf(content)?.byteLength) : undefined;
        return declared ?? NativeStream.of(content)?.length() ?? -1;
    }

    // Like lengthOf(), but not for the bodies of the exchange, which a module may still replace.
    static fixedLengthOf(content: unknown): number {
        return NativeStream.of(content)?.side === undefined ? NativeStream.lengthOf(content) : -1;
    }

    // Returns undefined unless content carries a body of the host.
    static originOf(content: unknown): BodyOrigin | undefined {
        const native = content instanceof NativeStream ? content : factsOf(content)?.native;
        if (native === undefined) return factsOf(content)?.origin;
        try {
            return (native.#origin ??= new BodyOrigin(native.handle, native.side, native.length(), native));
        } catch {
            return undefined; // its request has ended or is another one, which a read reports
        }
    }

    protected length(): number {
        const length = /(?:^|\n)content-length\n(\d+)\n$/.exec(this.headerLines)?.[1];
        return length === undefined ? -1 : Number(length);
    }

    // Takes the body from the host as the first read would, but requests no data.
    ensureOpen(): void {}

    // The next piece; undefined at the end.
    read(): Promise<ArrayBuffer | undefined> {
        if (this.#origin?.waiting !== undefined) return this.#origin.readLater(() => this.read());
        return this.readChunk();
    }

    protected readChunk(): Promise<ArrayBuffer | undefined> {
        return this.#next(false) as Promise<ArrayBuffer | undefined>;
    }

    // Like read(), but the piece stays with the host, and the stream's ID stands for it.
    peek(): Promise<number | ArrayBuffer | undefined> {
        return this.#next(true);
    }

    // Reads a body of at most max bytes in one operation. A larger one stays with the host, as after peek().
    // It gives no promise if the body must be read piece by piece.
    gather(form: number, max: number): Promise<Gathered> | undefined {
        return this.#origin?.waiting === undefined ? (this.#next(true, form, max) as Promise<Gathered>) : undefined;
    }

    #next(isPeek: boolean, form = 0, max = 0): Promise<number | ArrayBuffer | undefined> {
        const piece = new Promise<number | ArrayBuffer | undefined>((resolve, reject) => {
            if (this.#hasFailed) throw this.#failed;
            requireOwner(this.handle, "the body");
            const ticket = nextTicket();
            const now = this.readNow(ticket, isPeek, form, max);
            if (now !== undefined) {
                resolve(now ?? undefined);
                return;
            }
            this.#abort = reject;
            putWaiting(this.handle, ticket, {
                settle: (value) => {
                    this.#abort = undefined;
                    resolve(value as number | ArrayBuffer | undefined);
                },
                fail: (text) => {
                    this.#abort = undefined;
                    reject(this.failure(text));
                },
                abort: (reason) => this.fail(reason),
            });
        });
        if (this.side === undefined) keepForFetch(piece);
        return piece;
    }

    protected readNow(ticket: number, isPeek: boolean, form: number, max: number): ReturnType<typeof host.streamRead> {
        return host.streamRead(this.handle, this.id, ticket, isPeek, form, max);
    }

    protected failure(text: string): Error {
        return new TypeError(text);
    }

    cancel(): void {
        host.streamCancel(this.handle, this.id);
    }

    // Cancels it; reads fail from now on.
    fail(reason: unknown): void {
        this.#hasFailed = true;
        this.#failed = reason;
        this.cancel();
        this.#origin?.abort?.(reason);
        this.#abort?.(reason);
        this.#abort = undefined;
    }

    toStream(): Stream {
        const stream = byteStream(
            () => this.read(),
            () => this.cancel(),
        );
        return withFacts(stream, { native: this });
    }
}
