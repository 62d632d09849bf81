// ctx.upstream(): the response of the upstream, while a responseModifier runs.

import { resume } from "./async_context";
import { requireBytes } from "./body";
import { currentContext, nextTicket } from "./current";
import { GatewayError } from "./errors";
import { parseSetCookie, type Cookie } from "./cookies";
import { Fields } from "./fields";
import { host, Num, Side, Text, type JsonSource } from "./host";
import { parseBody, stringifyBody } from "./json_body";
import { lazy, snapshot } from "./lazy";
import { Query } from "./query";
import { encodeLocation, requireStatus } from "./response";
import { bufferBody, decodedStream, UpstreamBody } from "./upstream_body";
import { watchEvents, type OnEvent } from "./watch_events";
import { hasBody, isUntouched, nativeSource, type Body } from "./web/body";
import { NativeStream } from "./web/native_stream";
import { pump, type Source } from "./web/pump";
import { readAll, roomFor } from "./web/read_all";
import { ReceivedBody } from "./web/received_body";
import { isDisturbed, isStream, type Stream } from "./web/streams";
import { webSockets } from "./websocket_hook";

// The response cannot have the body that is read.
class NoBody extends GatewayError {}

export class Upstream {
    declare readonly headers: Fields;
    declare readonly trailer: Fields;
    declare readonly statusText: string;
    declare readonly protocol: string;
    declare readonly contentLength: number;
    declare readonly transferEncoding: string[];
    declare readonly uncompressed: boolean;
    readonly #handle: number;
    #headers: Fields | undefined;
    #trailer: Fields | undefined;
    #body: UpstreamBody | undefined; // once somebody asked for it
    #out: Stream | NativeStream | undefined; // what a module set in its place
    #decoded: Stream | undefined; // that without its content coding, once somebody asked for it
    #collected: Promise<void> | undefined; // all of that, once somebody asked for it
    #buffering: Promise<void> | undefined; // while the host buffers the body for a read
    #onReadsDone: (() => void) | undefined;
    #received: ReceivedBody | undefined; // the body as the running program got it
    #missed = false; // somebody waits for a body that there cannot be
    #onMissed: (() => void) | undefined;
    #onEvent: OnEvent | undefined;
    #relay: object | undefined; // of watchMessages()

    constructor(handle: number) {
        this.#handle = handle;
    }

    static {
        lazy(Upstream.prototype, {
            headers: (u) => (u.#headers ??= new Fields(u.#handle, Side.Upstream)),
            trailer: (u) => (u.#trailer ??= new Fields(u.#handle, Side.UpstreamTrailers)),
            statusText: (u) => `${u.statusCode} ${host.text(u.#handle, Text.UpstreamReason)}`.trimEnd(),
            protocol: (u) => host.text(u.#handle, Text.UpstreamProto),
            contentLength: (u) => host.number(u.#handle, Num.UpstreamLength),
            transferEncoding: (u) => (u.contentLength < 0 ? ["chunked"] : []),
            uncompressed: () => false,
        });
    }

    get statusCode(): number {
        return host.number(this.#handle, Num.UpstreamStatus);
    }

    set statusCode(code: number) {
        host.setStatus(this.#handle, Side.Upstream, requireStatus(code));
    }

    get endpoint(): object | null {
        return JSON.parse(host.endpoint(this.#handle)) as object | null;
    }

    handleBodyError(): void {
        host.handleBodyError(this.#handle);
    }

    status(code: number): this {
        this.statusCode = code;
        return this;
    }

    readBody(): Promise<ArrayBuffer> {
        return this.#read(() => host.bodyBytes(this.#handle, Side.Upstream));
    }

    readJson(): Promise<unknown> {
        return this.#read(() => {
            const ticket = nextTicket();
            const text = host.bodyText(this.#handle, Side.Upstream, ticket);
            if (text === false) return this.#parseLater(ticket);
            return text === undefined ? undefined : parseBody(this.#handle, text);
        });
    }

    async #parseLater(ticket: number): Promise<unknown> {
        const saved = currentContext();
        resume(await roomFor(this.#handle, ticket), saved);
        return parseBody(this.#handle, host.bodyText(this.#handle, Side.Upstream, -1) as JsonSource);
    }

    #read<T>(read: () => T | undefined): Promise<T> {
        const readable = () => {
            const value = read();
            return value === undefined ? this.#miss() : value;
        };
        try {
            return (Upstream.collect(this) ?? this.#buffer())?.then(readable) ?? Promise.resolve(readable());
        } catch (error) {
            return Promise.reject(error as Error);
        }
    }

    #buffer(): Promise<void> | undefined {
        const buffering = bufferBody(this.#handle, () => this.#onReadsDone?.());
        if (buffering !== undefined) this.#waitFor(buffering);
        return this.#buffering;
    }

    // A failure stays, so that it fails the function.
    #waitFor(buffering: Promise<void>): void {
        const end = (): void => {
            if (this.#buffering === buffering) this.#buffering = undefined;
        };
        (this.#buffering = buffering).then(end, () => {});
    }

    // Resolves after the reads that wait for the upstream, and their callbacks. undefined: there is none.
    static buffering(u: Upstream): Promise<void> | undefined {
        const buffering = u.#buffering;
        if (buffering === undefined) return undefined;
        return new Promise((resolve, reject) => {
            u.#onReadsDone = resolve;
            buffering.catch(reject);
        });
    }

    // Nothing follows for who waits for it.
    #miss(): Promise<never> {
        this.#missed = true;
        this.#onMissed?.();
        return new Promise(() => {});
    }

    // Returns the next function's object. isReplaced: the last one has sent a response in the place of this one.
    static handOver(u: Upstream, isReplaced: boolean): Upstream {
        if (isReplaced) u.#forgetBody();
        if (u.#body?.isLeft(u.#body.stream) === true) u.#body = undefined;
        u.#decoded = u.#received = u.#onMissed = undefined;
        u.#missed = false;
        if (u.#out !== undefined || host.number(u.#handle, Num.UpstreamBare) === 0) return u;
        const next = new Upstream(u.#handle); // a late read by the last function must not end the next
        next.#onEvent = u.#onEvent;
        next.#relay = u.#relay;
        return next;
    }

    #forgetBody(): void {
        this.#body = this.#out = this.#decoded = this.#collected = this.#received = undefined;
    }

    // The body of the Response that a program gets.
    static contentOf(u: Upstream): ReceivedBody | Stream | null {
        if (u.#out !== undefined) return u.body;
        return host.number(u.#handle, Num.UpstreamBare) !== 0 ? null : (u.#received = new ReceivedBody(u.#handle, Side.Upstream, () => u.#buffer()));
    }

    // Calls back when a function waits for a body that there cannot be, or does already.
    static whenMissed(u: Upstream, callback: () => void): void {
        u.#onMissed = () => {
            u.#missed = false;
            u.#onMissed = undefined;
            callback();
        };
        if (u.#missed) u.#onMissed();
    }

    // Whether a function failed because there cannot be a body: it read it as text, or went on with the null that it got.
    static isMissing(u: Upstream, failure: unknown): boolean {
        return failure instanceof NoBody || (failure instanceof TypeError && u.#body?.stream === null);
    }

    // The body as text, for who cannot wait: a stream has to be collected before.
    static text(u: Upstream): string {
        if (u.#out !== undefined) throw new GatewayError("the response body is not available here");
        const text = host.bodyText(u.#handle, Side.Upstream);
        if (text === undefined) throw new NoBody("the response cannot have a body");
        return text;
    }

    // Makes a stream that a module set the body that is there as a whole. undefined: there is no such stream.
    static collect(u: Upstream): Promise<void> | undefined {
        if (u.#out === undefined) return undefined;
        return (u.#collected ??= u.#collect(u.#outStream()));
    }

    // undefined: nobody has begun to collect that stream, or it is done.
    static collecting(u: Upstream): Promise<void> | undefined {
        return u.#collected;
    }

    async #collect(out: Stream): Promise<void> {
        const saved = currentContext();
        const bytes = resume(await readAll(out.getReader() as Source, NativeStream.originOf(out)), saved);
        if (this.#out !== out) return;
        host.bodyCollected(this.#handle, bytes);
        this.#forgetBody();
    }

    #outStream(): Stream {
        if (this.#out instanceof NativeStream) this.#out = this.#out.toStream();
        return this.#out as Stream;
    }

    // The body piece by piece; what is read of it is not sent.
    get body(): Stream | null {
        if (this.#out !== undefined) return (this.#decoded ??= decodedStream(this.#handle, this.#outStream()));
        return (this.#body ??= new UpstreamBody(this.#handle, this.#buffer())).stream;
    }

    setBody(data: unknown): this {
        if (!isStream(data) && !(data instanceof NativeStream)) return this.writeBody(data);
        if (isStream(data) && data.locked) throw new TypeError("the stream is locked");
        if (this.#isCurrent(data) && !isDisturbed(data as Stream)) return this;
        this.#body?.claim(); // the new one may be made of it
        this.#received?.keepFor(data);
        host.bodySetStream(this.#handle);
        this.#forgetBody();
        this.#out = data;
        return this;
    }

    // Whether that is what the member "body" has given, so that setting it changes nothing.
    #isCurrent(stream: unknown): boolean {
        return this.#out !== undefined ? stream === this.#decoded : this.#body?.isLeft(stream) === true;
    }

    // Whether a Response has the body as it came, and says so.
    static isPassedBy(u: Upstream, response: Body): boolean {
        const stream = u.#decoded ?? u.#body?.stream;
        if (stream === undefined) return false;
        if (stream === null) return !hasBody(response) && host.number(u.#handle, Num.UpstreamBare) !== 0;
        const coding = response.headers.get("content-encoding") ?? "";
        return u.#isCurrent(stream) && isUntouched(response, stream) && coding === u.headers.get("content-encoding");
    }

    // Returns true if send() has a module's stream to pump.
    static hasStream(u: Upstream): boolean {
        return u.#out !== undefined;
    }

    static send(u: Upstream): void {
        const out = u.#out;
        if (out !== undefined) pump(u.#handle, isStream(out) ? (out.getReader() as Source) : nativeSource(out), NativeStream.fixedLengthOf(out));
    }

    watchEvents(options: unknown): void {
        this.#onEvent = watchEvents(this.#handle, options);
    }

    watchMessages(options: unknown): boolean {
        if (this.statusCode !== 101) return false;
        this.#relay = webSockets().watch(this.#handle, options, this.#relay);
        return true;
    }

    static onEventOf(u: Upstream): OnEvent | undefined {
        return u.#onEvent;
    }

    writeBody(data: unknown): this {
        const bytes = requireBytes(data);
        // A read that has begun gets the old body.
        if (this.#buffering !== undefined) this.#waitFor(this.#buffering.then(() => host.bodyWrite(this.#handle, Side.Upstream, bytes)));
        else host.bodyWrite(this.#handle, Side.Upstream, bytes);
        this.#received?.markReplaced();
        this.#forgetBody();
        return this;
    }

    writeJson(value: unknown): this {
        this.writeBody(stringifyBody(this.#handle, value));
        this.headers.set("Content-Type", "application/json");
        return this;
    }

    redirect(url: string): this {
        return this.#redirect(url, 307);
    }

    redirectPermanent(url: string): this {
        return this.#redirect(url, 301);
    }

    #redirect(url: unknown, status: number): this {
        const path = host.text(this.#handle, Text.Path);
        this.headers.set("Location", encodeLocation(String(url), path));
        this.headers.del("Content-Type");
        this.headers.del("Content-Encoding");
        this.statusCode = status;
        return this.writeBody("");
    }

    query(): Query {
        return new Query(host.text(this.#handle, Text.UpstreamQuery));
    }

    cookie(): Cookie[] {
        return host.fieldValues(this.#handle, Side.Upstream, "Set-Cookie").map(parseSetCookie);
    }

    toJSON(): Record<string, unknown> {
        return { statusCode: this.statusCode, ...snapshot(this) };
    }
}
