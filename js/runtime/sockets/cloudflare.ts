// cloudflare:sockets: a Connection as a pair of web streams. It reads only on demand, so that startTls() finds no
// plain text that was read ahead.

import type * as Library from "web-streams-polyfill";
import type { Background } from "../background";
import { viewOf } from "../bytes";
import { host } from "../host";
import { streams } from "../web/streams";
import { portOf } from "./addresses";
import { Connection, type Listener, type TlsSettings } from "./connection";
import { tlsSettings, type TlsOptions } from "./tls_settings";

interface Options {
    secureTransport?: string;
    allowHalfOpen?: boolean;
}

interface Deferred<T> {
    promise: Promise<T>;
    resolve(value: T): void;
    reject(reason: unknown): void;
}

// A module need not look at it, so a rejection is not reported as unhandled.
function deferred<T>(): Deferred<T> {
    const made = {} as Deferred<T>;
    made.promise = new Promise((resolve, reject) => void Object.assign(made, { resolve, reject }));
    made.promise.catch(() => undefined);
    return made;
}

const endpoint = ([address, port]: [string, number] = ["", 0]): string => (address.includes(":") ? `[${address}]:${port}` : `${address}:${port}`);

function bytesOf(chunk: unknown): Uint8Array {
    if (typeof chunk === "string") return new Uint8Array(host.encode(chunk));
    if (chunk instanceof ArrayBuffer || ArrayBuffer.isView(chunk)) return viewOf(chunk);
    throw new TypeError("a socket takes an ArrayBuffer, a view of one, or a string");
}

class Socket {
    readonly readable: Library.ReadableStream<Uint8Array>;
    readonly writable: Library.WritableStream<unknown>;
    readonly #connection: Connection;
    readonly #opened = deferred<object>();
    readonly #closed = deferred<void>();
    readonly #allowsHalfOpen: boolean;
    #input: Library.ReadableByteStreamController | undefined; // undefined: that side has ended, like the next
    #output: Library.WritableStreamDefaultController | undefined;
    #sending: Deferred<void> | undefined;
    #whenOpen: (() => void)[] | undefined = []; // undefined: it is open
    #isOver = false;
    #isUpgraded = false;
    readonly #handshake: () => void;

    // With tls, the socket is open after the handshake.
    constructor(
        open: (listener: Listener) => Connection,
        readonly secureTransport: string,
        allowsHalfOpen: boolean,
        tls?: TlsSettings,
    ) {
        this.#allowsHalfOpen = allowsHalfOpen;
        this.#handshake = () => (tls === undefined ? this.#open() : this.#connection.startTls(tls));
        this.#connection = open({
            connected: this.#handshake,
            secured: () => this.#open(),
            data: (bytes) => {
                this.#connection.setReading(false);
                this.#input?.enqueue(new Uint8Array(bytes));
            },
            ended: () => this.#onEnd(),
            failed: (error) => this.#finish(error),
        });
        this.readable = new (streams().ReadableStream)({
            type: "bytes",
            start: (controller) => void (this.#input = controller),
            pull: () => this.#afterOpen(() => this.#connection.setReading(true)),
            cancel: () => {
                this.#input = undefined;
                this.#onEnd();
            },
        });
        this.writable = new (streams().WritableStream)({
            start: (controller) => void (this.#output = controller),
            write: (chunk) => {
                const bytes = bytesOf(chunk);
                return this.#send((done) => this.#connection.write(bytes, done));
            },
            close: () => this.#endOutput(),
            abort: () => this.#finish(),
        });
    }

    get opened(): Promise<object> {
        return this.#opened.promise;
    }

    get closed(): Promise<void> {
        return this.#closed.promise;
    }

    get upgraded(): boolean {
        return this.#isUpgraded;
    }

    close(): Promise<void> {
        this.#finish();
        return this.closed.catch(() => undefined);
    }

    startTls(options: TlsOptions & { expectedServerHostname?: string } = {}): Socket {
        if (this.secureTransport !== "starttls") throw new TypeError('startTls() needs a socket with secureTransport "starttls"');
        if (this.#isOver || this.#isUpgraded) throw new TypeError("startTls() needs an open socket, and works once");
        const tls = tlsSettings({ ...options, servername: options.expectedServerHostname ?? options.servername ?? "" }, false);
        const connection = this.#connection;
        let own: Listener;
        const take = (listener: Listener): Connection => {
            own = listener;
            return connection;
        };
        const next = new Socket(take, "on", this.#allowsHalfOpen, tls);
        const upgrade = (): void => {
            if (this.#isOver || next.#isOver) return next.#finish(new Error("the socket was closed before TLS began"));
            connection.setReading(false);
            connection.listener = own;
            this.#release();
            try {
                next.#handshake();
            } catch (error) {
                next.#finish(error);
            }
        };
        this.#isUpgraded = true;
        this.closed.catch((error: unknown) => next.#finish(error));
        if (this.#sending !== undefined) this.#sending.promise.then(upgrade, () => undefined);
        else this.#afterOpen(upgrade);
        return next;
    }

    #afterOpen(action: () => void): void {
        if (this.#whenOpen !== undefined) this.#whenOpen.push(action);
        else if (!this.#isOver) action();
    }

    #open(): void {
        const { remote, local } = this.#connection.facts();
        const waiting = this.#whenOpen ?? [];
        this.#whenOpen = undefined;
        this.#opened.resolve({ remoteAddress: endpoint(remote), localAddress: endpoint(local) });
        for (const action of waiting) this.#afterOpen(action);
    }

    // Returns undefined if the host has taken it at once.
    #send(start: (done: () => void) => void): Promise<void> | undefined {
        let isDone = false;
        this.#afterOpen(() =>
            start(() => {
                isDone = true;
                this.#sending?.resolve();
                this.#sending = undefined;
            }),
        );
        return isDone ? undefined : (this.#sending = deferred()).promise;
    }

    #endOutput(): Promise<void> | undefined {
        this.#output = undefined;
        return this.#send((done) =>
            this.#connection.end(() => {
                done();
                if (this.#input === undefined) this.#finish();
            }),
        );
    }

    #closeInput(): void {
        const input = this.#input;
        this.#input = undefined;
        input?.close();
        input?.byobRequest?.respond(0);
    }

    #onEnd(): void {
        this.#closeInput();
        this.#connection.setReading(false);
        if (this.#output === undefined) {
            if (this.#sending === undefined) this.#finish();
        } else if (!this.#allowsHalfOpen) {
            this.#output.error(new TypeError("the socket is closed"));
            if (this.#sending === undefined) void this.#endOutput();
            else this.#sending.promise.then(() => this.#endOutput()).catch(() => undefined);
        }
    }

    // Ends the streams and promises, but not the connection.
    #release(error?: unknown): void {
        const reason = error ?? new TypeError(this.#isUpgraded ? "the socket was upgraded by startTls()" : "the socket is closed");
        this.#isOver = true;
        if (error === undefined) this.#closeInput();
        this.#input?.error(error);
        this.#output?.error(reason);
        this.#sending?.reject(reason);
        this.#opened.reject(reason);
        if (error === undefined) this.#closed.resolve();
        else this.#closed.reject(error);
    }

    #finish(error?: unknown): void {
        if (this.#isOver) return;
        this.#connection.close();
        this.#release(error);
    }
}

function addressOf(address: unknown): [hostname: string, port: number] {
    const parts = typeof address === "string" ? /^(\[.*\]|[^:]*):(\d+)$/.exec(address) : undefined;
    const { hostname, port } = parts ? { hostname: parts[1], port: parts[2] } : (Object(address) as Record<string, unknown>);
    if (typeof hostname !== "string" || hostname === "") throw new TypeError('connect() takes "host:port" or { hostname, port }');
    return [hostname.replace(/^\[(.*)\]$/, "$1"), portOf(port)];
}

export function makeSockets(background: Background): object {
    function connect(address: unknown, options?: Options & TlsOptions): Socket {
        const [hostname, port] = addressOf(address);
        const mode = options?.secureTransport ?? "off";
        if (!["off", "on", "starttls"].includes(mode)) throw new TypeError(`secureTransport must be "off", "on" or "starttls", not "${mode}"`);
        const tls = mode === "on" ? tlsSettings(options ?? {}, false) : undefined;
        return new Socket((listener) => new Connection(background, hostname, port, listener), mode, options?.allowHalfOpen === true, tls);
    }
    return { connect };
}
