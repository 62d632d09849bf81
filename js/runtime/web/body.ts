// The body of a Request or Response: text or bytes that are there, a stream of the host, or a ReadableStream. It is only
// made a ReadableStream when somebody asks for one.

import { utf8, viewOf } from "../bytes";
import { currentRequest, requireOwner } from "../current";
import type { Headers } from "../fields";
import { host, type JsonSource, type Side } from "../host";
import { parseBody } from "../json_body";
import { once } from "../once";
import type { Blob } from "./blob";
import type { FormData } from "./form_data";
import { iterate } from "./iterable_body";
import { lock, producerOf } from "./lazy_stream";
import { isInstance } from "./load";
import { NativeStream } from "./native_stream";
import { readAll, type Use } from "./read_all";
import { ReceivedBody } from "./received_body";
import { factsOf, withFacts } from "./stream_facts";
import { byteStream, isDisturbed, isStream, streams, type Stream } from "./streams";
import type { Source } from "./pump";
import { WholeStream, wholeStreamOf, type Whole } from "./whole_stream";

export type Content = string | Uint8Array | NativeStream | null;

declare function require(name: string): unknown;

// Reading the global makes its class, if it is not there yet.
const scope = globalThis as unknown as { Blob: unknown; FormData: unknown };

const blobs = once(() => {
    void scope.Blob;
    return require("./blob") as typeof import("./blob");
});

const forms = once(() => {
    void scope.FormData;
    return require("./form_data") as typeof import("./form_data");
});

export interface Extracted {
    content: Content | Stream;
    type: string | undefined; // the Content-Type that goes with it
}

// Bytes that only the runtime has, so that a message need not copy them.
export class OwnedBytes {
    constructor(readonly bytes: Uint8Array) {}
}

function copyOf(data: ArrayBuffer | ArrayBufferView): Uint8Array {
    if (data instanceof ArrayBuffer) return new Uint8Array(data.slice(0));
    return new Uint8Array(data.buffer, data.byteOffset, data.byteLength).slice();
}

// What a constructor's body stands for.
export function extract(body: unknown): Extracted {
    if (body === null || body === undefined) return { content: null, type: undefined };
    if (typeof body === "string") return { content: body, type: "text/plain;charset=UTF-8" };
    // This comes first, because instanceof would create the stream.
    if (wholeStreamOf(body)?.isUntouched === true) return { content: body as Stream, type: undefined };
    if (body instanceof OwnedBytes) return { content: body.bytes, type: undefined };
    if (isStream(body)) {
        if (body.locked || isDisturbed(body)) throw new TypeError("the stream is locked, or was already read");
        return { content: body, type: undefined };
    }
    if (body instanceof ArrayBuffer || ArrayBuffer.isView(body)) return { content: copyOf(body), type: undefined };
    if (isInstance(body, "URLSearchParams"))
        return { content: String(body), type: "application/x-www-form-urlencoded;charset=UTF-8" };
    if (isInstance(body, "Blob")) {
        const blob = body as Blob;
        const { blobBytes, blobType } = blobs();
        return { content: blobBytes(blob).slice(), type: blobType(blob) || undefined };
    }
    if (isInstance(body, "FormData")) {
        const { bytes, contentType } = forms().formDataToBytes(body as FormData);
        return { content: bytes, type: contentType };
    }
    if (Symbol.asyncIterator in Object(body)) return { content: byteStream(...iterate(body as AsyncIterable<unknown>)), type: undefined };
    return { content: `${body as string}`, type: "text/plain;charset=UTF-8" };
}

export function nativeSource(native: NativeStream): Source {
    return {
        read: () =>
            native.read().then((bytes) =>
                bytes === undefined ? { done: true } : { done: false, value: new Uint8Array(bytes) },
            ),
        cancel: () => native.cancel(),
        peek: () => native.peek(),
        gather: (use, max) => native.gather(use, max),
    };
}

function bytesOf(content: string | Uint8Array): Uint8Array {
    return typeof content === "string" ? viewOf(content) : content;
}

// Without a byte order mark, whatever it was made of.
function textOf(content: string | Uint8Array): string {
    if (typeof content !== "string") return utf8(content);
    return content.startsWith("\ufeff") ? content.slice(1) : content;
}

// Takes a body that is in memory, or what readAll() gives for JSON.
function jsonOf(whole: Whole | JsonSource, isMarked: boolean): unknown {
    const source = whole instanceof Uint8Array ? (host.decodeJson(whole) ?? utf8(whole)) : isMarked ? whole : (host.markJson(whole as string) ?? whole);
    return parseBody(currentRequest().handle, typeof source === "string" ? textOf(source) : [textOf(source[0]), source[1]]);
}

function wholeStream(owner: number, make: () => Uint8Array): Stream {
    let isGiven = false;
    return byteStream(() => {
        if (isGiven) return undefined;
        requireOwner(owner, "the body");
        isGiven = true;
        return make();
    });
}

// Without content, the stream of a body that was already read.
function streamOf(owner: number, content: Whole | undefined): Stream {
    if (content !== undefined) return wholeStream(owner, () => bytesOf(content));
    const stream = wholeStream(0, () => new Uint8Array(0));
    void stream.cancel();
    stream.getReader(); // as the one that reads it has
    return stream;
}

// The body of a message of the host; null when it is there and empty.
export function bodyStream(handle: number, side: Side): Stream | null {
    const id = host.bodyStream(handle, side);
    if (id !== undefined) return new NativeStream(handle, id).toStream();
    return wholeBody(handle, host.bodyBytes(handle, side) as ArrayBuffer);
}

export function wholeBody(owner: number, buffer: ArrayBuffer): Stream | null {
    const bytes = new Uint8Array(buffer);
    return bytes.length === 0 ? null : wholeStream(owner, () => bytes);
}

// What reads a content piece by piece; undefined: it is there as a whole.
export function sourceOf(content: Content | Stream | undefined): Source | undefined {
    if (isStream(content)) return content.getReader() as Source;
    return content instanceof NativeStream ? nativeSource(content) : undefined;
}

// Like sourceOf(), for a caller that reads an unread content at once. It bypasses a stream that only passes on a body of the host.
export function directSourceOf(content: Content | Stream): Source | undefined {
    const native = factsOf(content)?.claim?.();
    if (native === undefined) return sourceOf(content);
    lock(content as Stream, producerOf(content as Stream), { wake() {} });
    return nativeSource(native);
}

const USED = "body already used";

// The insides of bodies, for the runtime only. All throw when the body was used, or is of another request.
// Takes the body out, which is used then.
export let takeContent: (b: Body) => Content | Stream;
// The body of another message, which it goes on with: it is used then.
export let moveBody: (b: Body) => Content | Stream;
// The body of a copy.
export let shareBody: (b: Body) => Content | Stream;
// The body as it is held, without using it or making a stream. Never throws.
export let peekContent: (b: Body) => Content | Stream;
export let hasBody: (b: Body) => boolean;
export let setEmptyBody: (b: Body) => void;
// Whether a copy of its body would have to buffer a stream.
export let isStreamed: (b: Body) => boolean;
// Whether it is that stream, and nobody has read of it.
export let isUntouched: (b: Body, stream: Stream | null | undefined) => boolean;

// The request that received the message, or the one that it is a copy of. 0: any request may use it.
export let ownerOf: (b: Body) => number;

export abstract class Body {
    readonly #owner: number;
    #content: Content;
    #stream: Stream | undefined;
    #used = false;

    protected constructor(content: Content | Stream, owner: number) {
        this.#owner = owner;
        if (typeof content === "object" && content !== null && isStream(content)) {
            this.#stream = content;
            this.#content = null;
        } else this.#content = content;
    }

    get body(): Stream | null {
        if (hasBody(this)) requireOwner(this.#owner, "the body");
        if (this.#stream !== undefined || this.#content === null) return this.#stream ?? null;
        const content = this.#content;
        if (this.#used) this.#stream = streamOf(0, undefined);
        else if (typeof content !== "string" && content instanceof NativeStream) this.#stream = content.toStream();
        else this.#stream = WholeStream.of(this.#owner, content, streamOf);
        return this.#stream;
    }

    get bodyUsed(): boolean {
        return this.#used || (this.#stream !== undefined && isDisturbed(this.#stream));
    }

    static {
        const requireUsable = (b: Body): void => {
            requireOwner(b.#owner, hasBody(b) ? "the body" : "the Request or Response");
            if (b.bodyUsed || b.#stream?.locked === true) throw new TypeError(USED);
        };
        ownerOf = (b) => b.#owner;
        peekContent = (b) => b.#stream ?? b.#content;
        hasBody = (b) => b.#stream !== undefined || b.#content !== null;
        setEmptyBody = (b) => void (b.#content = "");
        isStreamed = (b) => b.#stream !== undefined || b.#content instanceof NativeStream;
        isUntouched = (b, stream) => b.#stream !== undefined && b.#stream === stream && !b.bodyUsed && !stream.locked;
        // Takes the content of an untouched WholeStream, without creating the stream.
        const takeWhole = (b: Body): Whole | undefined => {
            const whole = b.#stream === undefined || b.#used ? undefined : wholeStreamOf(b.#stream);
            if (whole === undefined || !whole.isUntouched) return undefined;
            requireOwner(b.#owner, "the body");
            const content = whole.take();
            b.#used = true;
            return content;
        };
        takeContent = (b) => {
            const whole = takeWhole(b);
            if (whole !== undefined) return whole;
            requireUsable(b);
            const content = b.#stream ?? b.#content;
            if (content !== null) b.#used = true;
            return content;
        };
        moveBody = (b) => {
            const whole = takeWhole(b);
            if (whole !== undefined) return whole;
            requireUsable(b);
            const content = b.#stream ?? b.#content;
            if (content === null) return null;
            b.#used = true;
            if (!isStream(content)) return content;
            const received = ReceivedBody.untouched(content);
            if (received === undefined) return withFacts(content.pipeThrough(new (streams().TransformStream)()), { origin: NativeStream.originOf(content) });
            content.getReader(); // as the one that reads it has
            return received;
        };
        shareBody = (b) => {
            requireUsable(b);
            if (b.#stream === undefined && !(b.#content instanceof NativeStream))
                return b.#content instanceof Uint8Array ? b.#content.slice() : b.#content;
            const [own, other] = (b.body as Stream).tee();
            b.#stream = own;
            b.#content = null;
            return other;
        };
    }

    async #whole(use: Exclude<Use, "json"> = "bytes"): Promise<string | Uint8Array> {
        const content = takeContent(this);
        const source = directSourceOf(content);
        return source !== undefined ? readAll(source, NativeStream.originOf(content), use) : ((content as string | Uint8Array | null) ?? "");
    }

    // Without waiting when the body is there: that is what most of a fetch's time in JavaScript would be.
    #read<T>(convert: (whole: string | Uint8Array) => T): Promise<T> {
        const content = this.#content;
        const isThere = typeof content === "string" || content instanceof Uint8Array;
        if (!isThere || this.#stream !== undefined) return this.#whole("text").then(convert);
        return new Promise((resolve) => {
            resolve(convert(takeContent(this) as string | Uint8Array));
        });
    }

    text(): Promise<string> {
        return this.#read(textOf);
    }

    json(): Promise<unknown> {
        try {
            const content = takeContent(this);
            const source = directSourceOf(content);
            if (source === undefined) return Promise.resolve(jsonOf((content as Whole | null) ?? "", false));
            return readAll(source, NativeStream.originOf(content), "json").then((whole) => jsonOf(whole, true));
        } catch (error) {
            return Promise.reject(error as Error);
        }
    }

    async bytes(): Promise<Uint8Array> {
        return bytesOf(await this.#whole()).slice();
    }

    async arrayBuffer(): Promise<ArrayBuffer> {
        const bytes = bytesOf(await this.#whole());
        const { buffer } = bytes;
        const isAll = bytes.byteOffset === 0 && bytes.byteLength === buffer.byteLength;
        return (isAll ? buffer : buffer.slice(bytes.byteOffset, bytes.byteOffset + bytes.byteLength)) as ArrayBuffer;
    }

    async blob(): Promise<Blob> {
        const type = this.headers.get("content-type") ?? "";
        return new (blobs().Blob)([bytesOf(await this.#whole())], { type });
    }

    async formData(): Promise<FormData> {
        const type = this.headers.get("content-type") ?? "";
        return forms().parseFormData(bytesOf(await this.#whole()), type);
    }

    abstract get headers(): Headers;
}

// Makes the members of Body those of a class that extends it: in the standard it is a mixin.
export function mixInBody(type: { readonly prototype: Body }): void {
    const members: PropertyDescriptorMap = Object.getOwnPropertyDescriptors(Body.prototype);
    Reflect.deleteProperty(members, "constructor");
    Object.defineProperties(type.prototype, members);
    Object.setPrototypeOf(type.prototype, Object.prototype);
}
