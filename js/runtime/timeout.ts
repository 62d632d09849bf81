// Timeout: the result of setTimeout() and its kin, as in Node.js. It converts to the timer's number.

import type { Timer } from "./timer";

export class Timeout {
    readonly #timer: Timer;
    #hasRef = true;

    constructor(timer: Timer) {
        this.#timer = timer;
    }

    // A timer never keeps a request or a worker alive, so these only record the wish.
    ref(): this {
        this.#hasRef = true;
        return this;
    }

    unref(): this {
        this.#hasRef = false;
        return this;
    }

    hasRef(): boolean {
        return this.#hasRef;
    }

    // Restarts the timer, also after it has fired.
    refresh(): this {
        if (this.#timer.isClosed) return this;
        this.#timer.stop();
        this.#timer.start();
        return this;
    }

    close(): this {
        this.#timer.close();
        return this;
    }

    toJSON(): number {
        return this.#timer.toNumber();
    }

    [Symbol.toPrimitive](): number {
        return this.#timer.toNumber();
    }
}
