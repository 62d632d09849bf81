// CloseEvent (WebSockets standard, section 6) and ErrorEvent (HTML standard, section 8.1.4.6).

import { Event } from "./events";

void (globalThis as unknown as { Event: unknown }).Event; // gives the base class its public form

export class CloseEvent extends Event {
    readonly #code: number;
    readonly #reason: string;
    readonly #wasClean: boolean;

    constructor(...args: [type?: unknown, init?: { code?: unknown; reason?: unknown; wasClean?: unknown } | null]) {
        super(...(args as [unknown]));
        const { code = 0, reason = "", wasClean = false } = args[1] ?? {};
        this.#code = Number(code) & 0xffff;
        this.#reason = String(reason);
        this.#wasClean = Boolean(wasClean);
    }

    get code(): number {
        return this.#code;
    }

    get reason(): string {
        return this.#reason;
    }

    get wasClean(): boolean {
        return this.#wasClean;
    }
}

export class ErrorEvent extends Event {
    readonly #message: string;
    readonly #error: unknown;

    constructor(...args: [type?: unknown, init?: { message?: unknown; error?: unknown } | null]) {
        super(...(args as [unknown]));
        const { message = "", error } = args[1] ?? {};
        this.#message = String(message);
        this.#error = error;
    }

    get message(): string {
        return this.#message;
    }

    get error(): unknown {
        return this.#error;
    }
}
