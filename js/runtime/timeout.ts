// Timeout: the result of setTimeout() and its kin, as in Node.js. It converts to the timer's number.

export class Timeout {
    readonly #start: () => number;
    readonly #stop: (ticket: number) => void;
    #ticket: number;
    #isClosed = false;
    #hasRef = true;

    constructor(start: () => number, stop: (ticket: number) => void) {
        this.#start = start;
        this.#stop = stop;
        this.#ticket = start();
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
        if (this.#isClosed) return this;
        this.#stop(this.#ticket);
        this.#ticket = this.#start();
        return this;
    }

    close(): this {
        this.#isClosed = true;
        this.#stop(this.#ticket);
        return this;
    }

    toJSON(): number {
        return this.#ticket;
    }

    [Symbol.toPrimitive](): number {
        return this.#ticket;
    }
}
