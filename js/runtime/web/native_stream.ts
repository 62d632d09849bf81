// A body that the host has, and gives piece by piece.

import { nextTicket, putWaiting, requireOwner } from "../current";
import { host } from "../host";
import { byteStream, isDisturbed, isStream, type Stream } from "./streams";

const behind = new WeakMap<Stream, NativeStream>();

export class NativeStream {
    #failed: unknown;
    #hasFailed = false;
    #abort: ((reason: unknown) => void) | undefined; // of the read that waits

    constructor(
        readonly handle: number,
        public id: number,
        private readonly headerLines = "", // of a fetched response, which end with its length if it has one
    ) {}

    // Returns the length of content if that is an unread body of the host; else -1.
    static lengthOf(content: unknown): number {
        const native = isStream(content) && !isDisturbed(content) ? behind.get(content) : content;
        return native instanceof NativeStream ? native.length() : -1;
    }

    protected length(): number {
        const length = /(?:^|\n)content-length\n(\d+)\n$/.exec(this.headerLines)?.[1];
        return length === undefined ? -1 : Number(length);
    }

    // The next piece; undefined at the end.
    read(): Promise<ArrayBuffer | undefined> {
        return new Promise((resolve, reject) => {
            if (this.#hasFailed) throw this.#failed;
            requireOwner(this.handle, "the body");
            const ticket = nextTicket();
            const now = host.streamRead(this.handle, this.id, ticket);
            if (now !== undefined) {
                resolve(now ?? undefined);
                return;
            }
            this.#abort = reject;
            putWaiting(this.handle, ticket, {
                settle: (value) => {
                    this.#abort = undefined;
                    resolve(value as ArrayBuffer | undefined);
                },
                fail: (text) => {
                    this.#abort = undefined;
                    reject(this.failure(text));
                },
                abort: (reason) => this.fail(reason),
            });
        });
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
        this.#abort?.(reason);
        this.#abort = undefined;
    }

    toStream(): Stream {
        const stream = byteStream(
            () => this.read(),
            () => this.cancel(),
        );
        behind.set(stream, this);
        return stream;
    }
}
