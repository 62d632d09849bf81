// net.Socket: a Duplex over a Connection. Its listeners and callbacks run in the background of the module instance,
// whichever request causes them. Small writes and flowing reads bypass the queues of the Duplex.

import { callIn, type Background } from "../background";
import { currentContext } from "../current";
import { host } from "../host";
import { streamModule } from "../node/stream";
import type { Timer } from "../timer";
import { startTimer } from "../timers";
import { Bytes } from "../web/buffer";
import { NOT_ASCII } from "../web/buffer_text";
import { isIP, portOf } from "./addresses";
import { codedError, Connection, WRITE_MAX, type Facts, type Listener } from "./connection";
import { checkOptions, connectArguments, familyOf, type Done, type SocketOptions } from "./socket_options";

// The part of Duplex that this file uses.
interface DuplexStream {
    _readableState: { flowing: boolean | null; length: number; decoder: unknown; endEmitted: boolean };
    _writableState: { length: number; ending: boolean; corked: number; getBuffer(): { chunk: Uint8Array }[] };
    readonly allowHalfOpen: boolean;
    readonly destroyed: boolean;
    readonly readable: boolean;
    readonly writable: boolean;
    readonly writableFinished: boolean;
    emit(name: string, ...args: unknown[]): boolean;
    once(name: string, listener: (...args: never[]) => void): this;
    removeListener(name: string, listener: unknown): this;
    listenerCount(name: string): number;
    push(chunk: unknown): boolean;
    read(size: number): unknown;
    resume(): this;
    uncork(): void;
    write(chunk: unknown, encoding?: unknown, done?: unknown): boolean;
    end(chunk?: unknown, encoding?: unknown, done?: unknown): this;
    destroy(error?: unknown): this;
    _undestroy(): void;
}
const { Duplex, addAbortSignal } = streamModule as unknown as {
    Duplex: new (options: object) => DuplexStream;
    addAbortSignal(signal: unknown, stream: DuplexStream): void;
};

// The members that TLSSocket overrides or uses.
export const CONNECTED = Symbol("connected");
export const SECURED = Symbol("secured");
export const OPEN = Symbol("open");
export const FACTS = Symbol("facts");
export const TAKE_OVER = Symbol("takeOver");
export const CONNECTION = Symbol("connection");

export class Socket extends Duplex {
    connecting = false;
    bytesRead = 0;
    timeout: number | undefined;
    [FACTS]: Facts = {};
    declare [CONNECTION]: Connection | undefined; // emit() reads it during the constructor of Duplex
    readonly #background: Background;
    readonly #onread: SocketOptions["onread"];
    #bytesSent = 0;
    #isOpen = false; // it accepts data
    #wantsData = false;
    #keepsAlive: boolean;
    #whenOpen: (() => void) | undefined; // a write or the end
    #done: Done | undefined; // of the write or the end that has not completed
    #timer: Timer | undefined;
    #usedAt = 0;
    #partner: Socket | undefined; // the TLS socket that has taken it over, or the reverse

    constructor(background: Background, options: SocketOptions = {}) {
        super({ highWaterMark: WRITE_MAX, ...options, signal: undefined, allowHalfOpen: options.allowHalfOpen === true, emitClose: false, autoDestroy: true, decodeStrings: true, objectMode: false });
        checkOptions(options);
        this[CONNECTION] = undefined;
        this.#background = background;
        this.#onread = options.onread;
        this.#keepsAlive = options.keepAlive === true;
        // An aborted signal destroys the socket at once, which must not happen before connect().
        const { signal } = options;
        if (signal?.aborted === true) void Promise.resolve().then(() => addAbortSignal(signal, this));
        else if (signal) addAbortSignal(signal, this);
    }

    connect(...args: unknown[]): this {
        const [options, listener] = connectArguments(args);
        checkOptions(options);
        const [port, family] = [portOf(options.port), familyOf(options)];
        if (this.destroyed) this.#revive();
        if (this[CONNECTION] !== undefined) throw codedError("EISCONN", "the socket is already connected or connecting");
        this[CONNECTION] = new Connection(this.#background, String(options.host || "localhost"), port, this.#listener(), family);
        this.#keepsAlive ||= options.keepAlive === true;
        this.connecting = true;
        if (listener !== undefined) this.once("connect", listener);
        const timeout = options.timeout ?? this.timeout;
        return timeout === undefined ? this : this.setTimeout(timeout);
    }

    #revive(): void {
        this._undestroy();
        this[CONNECTION] = this.#partner = undefined;
        this[FACTS] = {};
        this.#wantsData = false;
        this.bytesRead = this.#bytesSent = 0;
    }

    #listener(): Listener {
        return {
            connected: () => this[CONNECTED](),
            secured: () => this[SECURED](),
            data: (bytes) => this.#receive(bytes),
            ended: () => {
                this.push(null);
                this.read(0);
            },
            failed: (error) => void this.destroy(error),
        };
    }

    [CONNECTED](): void {
        this[FACTS] = this[CONNECTION]?.facts() ?? {};
        this.connecting = false;
        this[OPEN]();
        this.emit("connect");
        this.emit("ready");
    }

    [SECURED](): void {}

    [OPEN](): void {
        const waiting = this.#whenOpen;
        this.#whenOpen = undefined;
        this.#isOpen = true;
        this.#touch();
        if (this.#keepsAlive) this[CONNECTION]?.setKeepAlive(true);
        if (this.#wantsData || this.#onread !== undefined) this[CONNECTION]?.setReading(true);
        else this.read(0); // notices the end even if nothing reads
        waiting?.();
    }

    // Continues the connection of plain once that has connected and passed on its writes. What plain has received
    // but not delivered stays there, so that plain text never passes for TLS data.
    [TAKE_OVER](plain: Socket, then: () => void): void {
        const connection = plain[CONNECTION];
        if (connection === undefined || plain.destroyed || plain.#partner !== undefined)
            throw codedError("ERR_SOCKET_CLOSED", "the option socket must be a connected or connecting socket without TLS");
        const take = (error?: unknown): void => {
            if (error != null || this.destroyed) return;
            plain.#isOpen = false;
            connection.setReading(false);
            connection.listener = this.#listener();
            this[FACTS] = plain[FACTS];
            this.#keepsAlive ||= plain.#keepsAlive;
            then();
        };
        this[CONNECTION] = connection;
        this.#partner = plain;
        plain.#partner = this;
        if (plain.#isOpen && plain._writableState.length === 0) take();
        else plain.write(new Uint8Array(0), take);
    }

    #receive(bytes: ArrayBuffer): void {
        const chunk = new Bytes(bytes);
        const state = this._readableState;
        this.bytesRead += chunk.length;
        this.#touch();
        if (this.#onread !== undefined) this.#copy(chunk, this.#onread);
        else if (state.flowing === true && state.length === 0 && !state.decoder && this.listenerCount("data") > 0) super.emit("data", chunk);
        else if (!this.push(chunk)) this[CONNECTION]?.setReading(false);
    }

    #copy(chunk: Uint8Array, onread: NonNullable<SocketOptions["onread"]>): void {
        for (let at = 0; at < chunk.length && !this.destroyed; ) {
            const buffer = typeof onread.buffer === "function" ? onread.buffer() : onread.buffer;
            const part = chunk.subarray(at, (at += buffer.length));
            buffer.set(part);
            if (onread.callback(part.length, buffer) === false || this._readableState.flowing === false) this[CONNECTION]?.setReading(false);
        }
    }

    override resume(): this {
        if (this.#onread !== undefined) this._read();
        return super.resume();
    }

    override emit(name: string, ...args: unknown[]): boolean {
        const context = this[CONNECTION]?.context;
        if (context === undefined || context === currentContext()) return super.emit(name, ...args);
        return callIn(context, () => super.emit(name, ...args));
    }

    #inBackground(done: unknown): unknown {
        if (typeof done !== "function") return done;
        return (error: unknown) => callIn(this[CONNECTION]?.context ?? currentContext(), () => (done as Done)(error));
    }

    override write(chunk: unknown, encoding?: unknown, done?: unknown): boolean {
        const connection = this[CONNECTION];
        const state = this._writableState;
        if (this.#isOpen && encoding === undefined && done === undefined && state.length === 0 && !state.ending && connection?.hasRoom === true) {
            const isText = typeof chunk === "string" && chunk.length <= WRITE_MAX && !NOT_ASCII.test(chunk);
            if (isText || (chunk instanceof Uint8Array && chunk.length <= WRITE_MAX)) {
                this.#bytesSent += chunk.length;
                this.#touch();
                if (state.corked > 0 && typeof chunk !== "string") connection.stage(chunk);
                else connection.writeNow(chunk);
                return true;
            }
        }
        if (!state.ending || this.allowHalfOpen || !this._readableState.endEmitted) return super.write(chunk, this.#inBackground(encoding), this.#inBackground(done));
        const error = codedError("EPIPE", "This socket has been ended by the other party");
        const callback = this.#inBackground(typeof encoding === "function" ? encoding : done);
        if (typeof callback === "function") void Promise.resolve(error).then(callback as Done);
        this.destroy(error);
        return false;
    }

    override uncork(): void {
        if (this._writableState.corked <= 1) this[CONNECTION]?.flush();
        super.uncork();
    }

    override end(chunk?: unknown, encoding?: unknown, done?: unknown): this {
        return super.end(this.#inBackground(chunk), this.#inBackground(encoding), this.#inBackground(done));
    }

    #send(done: Done, start: (connection: Connection, complete: () => void) => void): void {
        const connection = this[CONNECTION];
        if (connection === undefined) return done(codedError("ERR_SOCKET_CLOSED", "the socket is not connected"));
        const begin = (): void =>
            start(connection, () => {
                this.#done = undefined;
                this.#touch();
                done();
            });
        this.#done = done;
        if (this.#isOpen) begin();
        else this.#whenOpen = begin;
    }

    _write(chunk: Uint8Array, _encoding: unknown, done: Done): void {
        this.#bytesSent += chunk.length;
        this.#send(done, (connection, complete) => connection.write(chunk, complete));
    }

    _final(done: Done): void {
        if (this[CONNECTION] === undefined) done();
        else if (this.#partner?.[FACTS].tls !== undefined) this.#partner.end(done);
        else this.#send(done, (connection, complete) => connection.end(complete));
    }

    _read(): void {
        this.#wantsData = true;
        if (this.#isOpen) this[CONNECTION]?.setReading(true);
    }

    _destroy(error: unknown, done: Done): void {
        const pending = this.#done;
        const code = this.connecting ? "ERR_SOCKET_CLOSED_BEFORE_CONNECTION" : "ERR_SOCKET_CLOSED";
        const closed = (): void => {
            pending?.(error ?? codedError(code, "the socket was closed before the data was sent"));
            done(error);
            void Promise.resolve().then(() => this.emit("close", error != null));
            // The TLS socket also reports a failure of the plain one.
            this.#partner?.destroy("encrypted" in this ? undefined : error);
        };
        this.connecting = this.#isOpen = false;
        this.#done = this.#whenOpen = undefined;
        this.#timer?.stop();
        this.#timer = undefined;
        this[CONNECTION]?.close();
        callIn(this[CONNECTION]?.context ?? currentContext(), closed);
    }

    #touch(): void {
        if (this.timeout) this.#usedAt = host.now();
        if (this.timeout && this.#timer === undefined) this.#watch(this.timeout);
    }

    #watch(ms: number): void {
        const context = this[CONNECTION]?.context;
        const check = (): void => {
            const left = this.#usedAt + (this.timeout ?? 0) - host.now();
            this.#timer = undefined;
            if (left >= 1) this.#watch(left);
            else this.emit("timeout");
        };
        if (context !== undefined && !this.destroyed && host.alive(context.handle)) this.#timer = callIn(context, () => startTimer(check, ms));
    }

    setTimeout(ms: number, listener?: Done): this {
        if (typeof ms !== "number") throw codedError("ERR_INVALID_ARG_TYPE", "setTimeout() takes a number of milliseconds", TypeError);
        if (!(ms >= 0)) throw codedError("ERR_OUT_OF_RANGE", `the timeout must be 0 or more, not ${ms}`, RangeError);
        this.#timer?.stop();
        this.#timer = undefined;
        this.timeout = ms;
        this.#touch();
        if (listener !== undefined && ms === 0) this.removeListener("timeout", listener);
        else if (listener !== undefined) this.once("timeout", listener);
        return this;
    }

    // TCP keep-alive is always on. This exempts the socket from the idle timeout.
    setKeepAlive(isOn: unknown = false): this {
        this.#keepsAlive = Boolean(isOn);
        this[CONNECTION]?.setKeepAlive(this.#keepsAlive);
        return this;
    }

    // Nagle's algorithm is always off, and no socket keeps a worker running.
    setNoDelay(): this {
        return this;
    }

    ref(): this {
        return this;
    }

    unref(): this {
        return this;
    }

    destroySoon(): void {
        if (this.writable) this.end();
        if (this.writableFinished) this.destroy();
        else this.once("finish", () => this.destroy());
    }

    resetAndDestroy(): this {
        if (this[CONNECTION] === undefined || this.destroyed) return this.destroy(codedError("ERR_SOCKET_CLOSED", "the socket is not connected"));
        if (this.connecting) return this.once("connect", () => this.resetAndDestroy());
        this[CONNECTION].setReset();
        return this.destroy();
    }

    address(): object {
        const [address, port] = this[FACTS].local ?? [];
        return address === undefined ? {} : { address, family: this.localFamily, port };
    }

    get pending(): boolean {
        return this[CONNECTION] === undefined || this.connecting || this.destroyed;
    }

    get readyState(): string {
        if (this.connecting) return "opening";
        return this.readable ? (this.writable ? "open" : "readOnly") : this.writable ? "writeOnly" : "closed";
    }

    get bytesWritten(): number {
        return this._writableState.getBuffer().reduce((sum, { chunk }) => sum + chunk.length, this.#bytesSent);
    }

    get bufferSize(): number {
        return this._writableState.length;
    }

    get remoteAddress(): string | undefined {
        return this[FACTS].remote?.[0];
    }

    get remotePort(): number | undefined {
        return this[FACTS].remote?.[1];
    }

    get remoteFamily(): string | undefined {
        return this.remoteAddress && `IPv${isIP(this.remoteAddress)}`;
    }

    get localAddress(): string | undefined {
        return this[FACTS].local?.[0];
    }

    get localPort(): number | undefined {
        return this[FACTS].local?.[1];
    }

    get localFamily(): string | undefined {
        return this.localAddress && `IPv${isIP(this.localAddress)}`;
    }
}
