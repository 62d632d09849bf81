// ctx.upstream(): the response of the upstream, while a responseModifier runs.

import { resume } from "./async_context";
import { jsonText, requireBytes } from "./body";
import { currentContext } from "./current";
import { GatewayError } from "./errors";
import { parseSetCookie, type Cookie } from "./cookies";
import { Fields } from "./fields";
import { host, Num, Side, Text } from "./host";
import { lazy, snapshot } from "./lazy";
import { Query } from "./query";
import { encodeLocation, requireStatus } from "./response";
import { UpstreamBody } from "./upstream_body";
import { watchEvents, type OnEvent } from "./watch_events";
import { hasBody, isUntouched, nativeSource, readAll, type Body } from "./web/body";
import { NativeStream } from "./web/native_stream";
import { pump, type Source } from "./web/pump";
import { isDisturbed, isStream, type Stream } from "./web/streams";

// Rejects instead of throwing.
function promised<T>(make: () => T | Promise<T>): Promise<T> {
    return new Promise((resolve) => resolve(make()));
}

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
    #collected: Promise<void> | undefined; // all of that, once somebody asked for it
    #missed = false; // somebody waits for a body that there cannot be
    #onMissed: (() => void) | undefined;
    #onEvent: OnEvent | undefined;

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

    status(code: number): this {
        this.statusCode = code;
        return this;
    }

    readBody(): Promise<ArrayBuffer> {
        return this.#read(() => host.bodyBytes(this.#handle, Side.Upstream));
    }

    readJson(): Promise<unknown> {
        return this.#read(() => {
            const text = host.bodyText(this.#handle, Side.Upstream);
            return text === undefined ? undefined : (JSON.parse(text) as unknown);
        });
    }

    #read<T>(read: () => T | undefined): Promise<T> {
        const readable = () => {
            const value = read();
            return value === undefined ? this.#miss() : value;
        };
        return promised(() => Upstream.collect(this)?.then(readable) ?? readable());
    }

    // Nothing follows for who waits for it.
    #miss(): Promise<never> {
        this.#missed = true;
        this.#onMissed?.();
        return new Promise(() => {});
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
        return (u.#collected ??= u.#collect(u.body as Stream));
    }

    async #collect(out: Stream): Promise<void> {
        const saved = currentContext();
        const bytes = resume(await readAll(out.getReader() as Source), saved);
        if (this.#out === out) this.writeBody(bytes);
    }

    // The body piece by piece; what is read of it is not sent.
    get body(): Stream | null {
        if (this.#out instanceof NativeStream) this.#out = this.#out.toStream();
        return this.#out ?? (this.#body ??= new UpstreamBody(this.#handle)).stream;
    }

    setBody(data: unknown): this {
        if (!isStream(data) && !(data instanceof NativeStream)) return this.writeBody(data);
        if (isStream(data) && data.locked) throw new TypeError("the stream is locked");
        const isOwn = this.#body?.isLeft(data) === true && !isDisturbed(data as Stream);
        if (!isOwn) this.#body?.claim(); // the new one may be made of it
        this.#out = isOwn ? undefined : data;
        this.#collected = undefined;
        return this;
    }

    // Whether a Response has the body as it came, and says so.
    static isPassedBy(u: Upstream, response: Body): boolean {
        if (u.#body === undefined || u.#out !== undefined) return false;
        if (u.#body.stream === null) return !hasBody(response) && host.number(u.#handle, Num.UpstreamBare) !== 0;
        const coding = response.headers.get("content-encoding") ?? "";
        return u.#body.isLeft(u.#body.stream) && isUntouched(response, u.#body.stream) && coding === u.headers.get("content-encoding");
    }

    static send(u: Upstream): void {
        const out = u.#out;
        if (out !== undefined) pump(u.#handle, isStream(out) ? (out.getReader() as Source) : nativeSource(out));
    }

    watchEvents(options: unknown): void {
        this.#onEvent = watchEvents(this.#handle, options);
    }

    static onEventOf(u: Upstream): OnEvent | undefined {
        return u.#onEvent;
    }

    writeBody(data: unknown): this {
        host.bodyWrite(this.#handle, Side.Upstream, requireBytes(data));
        this.#body = this.#out = this.#collected = undefined;
        return this;
    }

    writeJson(value: unknown): this {
        this.writeBody(jsonText(value));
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
