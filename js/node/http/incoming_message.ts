// IncomingMessage of node:http: a Response as a Readable.

import { bufferOf, nodeError, streams, type Done, type Listener } from "../runtime";
import type { SocketStandIn } from "./socket_stand_in";

export class IncomingMessage extends streams().Readable {
    readonly statusCode: number;
    readonly statusMessage: string;
    readonly httpVersion = "1.1";
    readonly httpVersionMajor = 1;
    readonly httpVersionMinor = 1;
    readonly headers: Record<string, string | string[]> = {};
    readonly rawHeaders: string[] = [];
    readonly trailers = {};
    readonly rawTrailers = [];
    url = "";
    complete = false;
    aborted = false;
    readonly #reader: ReturnType<ReadableStream<Uint8Array>["getReader"]> | undefined;

    constructor(
        response: Response,
        readonly req: object,
        readonly socket: SocketStandIn,
    ) {
        super();
        this.statusCode = response.status;
        this.statusMessage = response.statusText;
        for (const [name, value] of response.headers) {
            this.headers[name] = name === "set-cookie" ? response.headers.getSetCookie() : value;
            this.rawHeaders.push(name, value);
        }
        this.#reader = response.body?.getReader();
    }

    get connection(): SocketStandIn {
        return this.socket;
    }

    setTimeout(ms: number, listener?: Listener): this {
        if (listener !== undefined) this.on("timeout", listener);
        this.socket.setTimeout(ms);
        return this;
    }

    override _read(): void {
        const take = (chunk?: Uint8Array): void => {
            this.complete = chunk === undefined;
            if (this.complete) this.socket.release();
            else this.socket.touch();
            if (chunk?.length === 0) this._read();
            else this.push(chunk === undefined ? null : bufferOf(chunk));
        };
        if (this.#reader === undefined) return take();
        this.#reader.read().then(
            ({ value }) => take(value as Uint8Array | undefined),
            (cause: unknown) => this.destroy(Object.assign(nodeError(Error, "ECONNRESET", "aborted"), { cause })),
        );
    }

    // As in Node.js, an error without a listener is dropped.
    _destroy(error: unknown, done: Done): void {
        if (!this.complete) {
            this.aborted = true;
            this.#reader?.cancel().catch(() => undefined);
            this.emit("aborted");
        }
        done(this.listenerCount("error") > 0 ? error : null);
    }
}
