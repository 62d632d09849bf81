// ctx.reject(): the gateway responds with its own error format, and the module's code.

import { Fields, Headers } from "./fields";
import { host, Side } from "./host";
import { Response } from "./web/response";

const CODE = /^[a-z][a-z0-9_]{0,63}$/;
const MESSAGE_MAX = 512;
const NOT_TEXT = /[\p{Cc}\p{Cs}]/gu; // control characters and lone surrogates

export const REJECTION = Object.freeze({});

// An error that rejects the request, unless a module catches it.
export class RejectionError extends TypeError {
    readonly #status: number;
    readonly #code: string;

    constructor(status: number, code: string, message: string) {
        super(message);
        this.#status = status;
        this.#code = code;
    }

    static is(value: unknown): value is RejectionError {
        return typeof value === "object" && value !== null && #status in value;
    }

    get status(): number {
        return this.#status;
    }

    get code(): string {
        return this.#code;
    }

    // Hono catches all errors, and responds with 500 to those without this method.
    getResponse(): Response {
        return Response.json({ error: this.message, status: this.#status, code: this.#code }, { status: this.#status });
    }
}

export type RejectionArguments = [status: number, code: string, message: string, headers: Headers | undefined];

export function checkRejection(status: unknown, code: unknown, message: unknown, headers: unknown): RejectionArguments {
    if (typeof status !== "number" || !Number.isInteger(status) || status < 400 || status > 599)
        throw new RangeError(`ctx.reject(): the status must be a number from 400 to 599, not ${String(status)}`);
    if (typeof code !== "string" || !CODE.test(code))
        throw new TypeError('ctx.reject(): the code must have 1 to 64 lower-case letters, digits and "_", and begin with a letter');
    if (typeof message !== "string" || message === "") throw new TypeError("ctx.reject(): the message must be a string that is not empty");
    return [status, code, message, headers === undefined ? undefined : new Headers(headers as Headers)];
}

export function reject(handle: number, [status, code, message, given]: RejectionArguments): object {
    host.reject(handle, status, code, message.slice(0, MESSAGE_MAX).replace(NOT_TEXT, " "));
    const fields = new Fields(handle, Side.Response);
    given?.forEach((value, name) => (name === "set-cookie" ? fields.add(name, value) : fields.set(name, value)));
    return REJECTION;
}
