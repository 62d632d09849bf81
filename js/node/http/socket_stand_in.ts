// Stand-in for the socket of a node:http request. It has the idle timeout, and no data.

import { builtin, type Emitter, type Listener } from "../runtime";

export class SocketStandIn extends (builtin("events") as new () => Emitter) {
    readonly connecting = false;
    destroyed = false;
    timeout = 0;
    #isWaiting = false;
    #timer: ReturnType<typeof setTimeout> | undefined;

    // abort ends the request.
    constructor(private readonly abort: (error?: unknown) => void) {
        super();
    }

    setTimeout(ms: number, listener?: Listener): this {
        this.timeout = ms;
        if (listener !== undefined) this.once("timeout", listener);
        this.touch();
        return this;
    }

    // Restarts the idle timeout.
    touch(): void {
        clearTimeout(this.#timer);
        if (this.timeout > 0 && !this.destroyed && !this.#isWaiting) this.#timer = setTimeout(() => this.emit("timeout"), this.timeout);
    }

    // The idle timeout does not run while the request waits for its turn.
    setWaiting(isWaiting: boolean): void {
        this.#isWaiting = isWaiting;
        this.touch();
    }

    release(): void {
        this.destroyed = true;
        clearTimeout(this.#timer);
    }

    destroy(error?: unknown): this {
        if (!this.destroyed) this.abort(error);
        return this;
    }

    setKeepAlive(): this {
        return this;
    }

    setNoDelay(): this {
        return this;
    }

    ref(): this {
        return this;
    }

    unref(): this {
        return this;
    }
}
