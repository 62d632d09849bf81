// A body that the host has, and gives piece by piece.

import { nextTicket, putWaiting, requireOwner } from "../current";
import { host } from "../host";
import { byteStream, type Stream } from "./streams";

export class NativeStream {
    #failed: unknown;
    #hasFailed = false;
    #abort: ((reason: unknown) => void) | undefined; // of the read that waits

    constructor(
        readonly handle: number,
        public id: number,
    ) {}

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
        return byteStream(
            () => this.read(),
            () => this.cancel(),
        );
    }
}
