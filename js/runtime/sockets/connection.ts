// Connection: a TCP socket of the host (src/script/host/host_socket.c), on which node:net, node:tls and
// cloudflare:sockets are built. Any request may use it. Its events run in the background of its module instance.

import { callIn, type Background } from "../background";
import { logLine } from "../console";
import { currentRequest, nextTicket, putWaiting, removeWaiting, type RequestState } from "../current";
import { describeAll } from "../error_report";
import { moduleOf } from "../errors";
import { host, Level, SocketCommand } from "../host";
import { toolHook } from "../tool_hook";

// src/http/tcp/tcp_client.h has the same list.
const enum Event {
    Connected = 1,
    Secured,
    Drained,
    End,
}

export const WRITE_MAX = 64 * 1024;

const ERRNO: Record<string, number | undefined> = {
    EACCES: -13, EINVAL: -22, EMFILE: -24, EPIPE: -32, EPROTO: -71, EADDRNOTAVAIL: -99, ENETUNREACH: -101,
    ECONNRESET: -104, ETIMEDOUT: -110, ECONNREFUSED: -111, EHOSTUNREACH: -113, ENOTFOUND: -3008,
};

export interface Listener {
    connected(): void;
    secured(): void;
    data(bytes: ArrayBuffer): void;
    ended(): void; // the peer has closed its side
    failed(error: Error): void; // the connection is closed
}

export interface Facts {
    remote?: [address: string, port: number];
    local?: [address: string, port: number];
    tls?: { error: string | null; alpn: string | null; version: string; cipher: string; standardCipher: string; chain: string[] };
}

export interface TlsSettings {
    json: string;
    protocols: Uint8Array;
}

export const codedError = (code: string, message: string, type: ErrorConstructor = Error): Error => Object.assign(new type(message), { code });

// The bytes of stage(), which belong to one connection at a time.
const staged: { bytes?: Uint8Array; size: number; owner: Connection | undefined } = { size: 0, owner: undefined };

export class Connection {
    readonly context: RequestState;
    readonly #handle: number;
    readonly #ticket = nextTicket();
    readonly #id: number;
    #isConnected = false;
    #isClosed = false;
    #isExpired = false; // closed with its request, and the listener does not know
    #isReading = false;
    #isFull = false;
    #lastWriter = 0; // the handle of a request
    #onDrained: (() => void) | undefined;

    constructor(
        background: Background,
        readonly hostname: string,
        readonly port: number,
        public listener: Listener,
        family = 0,
    ) {
        this.context = background.state();
        this.#handle = this.context.handle;
        this.#id = host.socketConnect(this.#handle, this.#ticket, hostname, port, family);
        putWaiting(this.#handle, this.#ticket, { settle: () => this.#poll(), fail: () => undefined });
    }

    // False from a write that fills the host's buffer until that is drained.
    get hasRoom(): boolean {
        return !this.#isFull && !this.#isClosed;
    }

    // Writes at most WRITE_MAX bytes, if hasRoom.
    writeNow(data: string | Uint8Array): void {
        this.flush();
        this.#send(data);
    }

    // Like writeNow(), but may keep the chunk until flush(). One call of the host costs more than joining a few chunks.
    stage(chunk: Uint8Array): void {
        if (staged.owner !== this || staged.size + chunk.length > WRITE_MAX) staged.owner?.flush();
        (staged.bytes ??= new Uint8Array(WRITE_MAX)).set(chunk, staged.size);
        staged.owner = this;
        staged.size += chunk.length;
    }

    flush(): void {
        const { bytes, size, owner } = staged;
        if (owner !== this || bytes === undefined) return;
        staged.owner = undefined;
        staged.size = 0;
        this.#send(bytes.subarray(0, size));
    }

    #send(data: string | Uint8Array): void {
        if (this.#isClosed) return;
        if (!currentRequest().isTopLevel) this.#lastWriter = currentRequest().handle;
        const result = host.socketWrite(this.#handle, this.#id, data);
        this.#isFull = result !== true;
        if (result === undefined) this.#lose();
    }

    // Calls done, possibly at once, when the host has all bytes; never if the connection closes first. One at a time.
    write(bytes: Uint8Array, done: () => void): void {
        let rest = bytes;
        this.#rejectIfExpired();
        while (rest.length > 0 && this.hasRoom) {
            this.writeNow(rest.length > WRITE_MAX ? rest.subarray(0, WRITE_MAX) : rest);
            rest = rest.subarray(WRITE_MAX);
        }
        if (rest.length === 0) done();
        else this.#onDrained = () => this.write(rest, done);
    }

    // Closes the write side, and calls done when all data is sent.
    end(done: () => void): void {
        this.flush();
        this.#onDrained = done;
        this.#command(SocketCommand.End);
    }

    setReading(isReading: boolean): void {
        if (isReading !== this.#isReading) this.#command(isReading ? SocketCommand.Resume : SocketCommand.Pause);
        this.#isReading = isReading;
    }

    setKeepAlive(isOn: boolean): void {
        this.#command(isOn ? SocketCommand.KeepAlive : SocketCommand.NoKeepAlive);
    }

    startTls({ json, protocols }: TlsSettings): void {
        this.flush();
        if (this.#isClosed || !host.socketStartTls(this.#handle, this.#id, json, protocols)) this.#lose();
    }

    facts(): Facts {
        return this.#isClosed ? {} : (JSON.parse(host.socketFacts(this.#handle, this.#id)) as Facts);
    }

    close(): void {
        if (this.#isClosed) return;
        this.#isClosed = true; // the host may give its ID to another socket
        this.#onDrained = undefined;
        removeWaiting(this.#handle, this.#ticket);
        host.socketCommand(this.#handle, this.#id, SocketCommand.Close);
    }

    // Makes close() send a TCP reset.
    setReset(): void {
        this.#command(SocketCommand.ResetOnClose);
    }

    #command(command: SocketCommand): void {
        this.#rejectIfExpired();
        if (!this.#isClosed && !host.socketCommand(this.#handle, this.#id, command)) this.#lose();
    }

    // The background has ended, which the host does not report.
    #lose(cause = "the instance of its module"): void {
        this.close();
        const error = codedError("ECONNRESET", `${this.hostname}:${this.port}: the socket was closed with ${cause}`);
        callIn(this.context, () => void Promise.resolve().then(() => this.listener.failed(error)));
    }

    // An event would make the client reconnect. So only a later request that uses the socket learns of its end.
    #rejectIfExpired(): void {
        if (!this.#isExpired || currentRequest().isTopLevel || currentRequest().isEnded) return;
        this.#isExpired = false;
        this.#lose("the request that opened it: in Workers mode, create a client in each request");
    }

    #fail(text: string): void {
        const code = text.slice(0, text.indexOf(" "));
        this.#isExpired = code === "ECANCELED" && !host.alive(this.#lastWriter);
        if (this.#isExpired) return this.close();
        const syscall = this.#isConnected ? (code === "EPIPE" ? "write" : "read") : code === "ENOTFOUND" ? "getaddrinfo" : "connect";
        const place = code === "ENOTFOUND" ? { hostname: this.hostname } : undefined;
        this.close();
        this.listener.failed(Object.assign(codedError(code, `${syscall} ${text}`), { errno: ERRNO[code], syscall, address: this.hostname, port: this.port }, place));
    }

    #dispatch(event: ArrayBuffer | string | Event): void {
        if (typeof event === "object") this.listener.data(event);
        else if (typeof event === "string") this.#fail(event);
        else if (event === Event.Secured) this.listener.secured();
        else if (event === Event.End) this.listener.ended();
        else if (event === Event.Connected) {
            this.#isConnected = true;
            this.listener.connected();
        } else if (event === Event.Drained) {
            const done = this.#onDrained;
            this.#onDrained = undefined;
            this.#isFull = false;
            done?.();
        }
    }

    // After an exception a driver has lost its place in the stream, and could give one request the result of another.
    #poll(): void {
        try {
            this.#dispatch(host.socketPoll(this.#handle, this.#id));
        } catch (error) {
            logLine(Level.Error, moduleOf(error), `in a listener of the socket to ${this.hostname}:${this.port}: ${describeAll(error)}`, error);
            toolHook.lost?.(error);
            if (this.#isClosed) return;
            this.close();
            void Promise.resolve().then(() => this.listener.failed(error instanceof Error ? error : new Error(String(error))));
        }
    }
}
