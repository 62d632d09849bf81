// Lazy body of the request or of the upstream's response: nothing is read before the first read().

import { currentRequest, requireOwner } from "../current";
import { host, Num, Side, type Gathered } from "../host";
import { BodyDecoder } from "./body_decoder";
import { NativeStream } from "./native_stream";
import { factsOf } from "./stream_facts";
import { isDisturbed, isStream, type Stream } from "./streams";

export class ReceivedBody extends NativeStream {
    #opened = false;
    #hasStream = false;
    #isReplaced = false;
    #decoder: BodyDecoder | undefined;
    #buffered: ArrayBuffer | undefined; // a fully buffered body, until it is read
    #copying: Promise<void> | undefined; // until the host has buffered it

    declare readonly side: Side;

    // buffer returns a promise if the host buffers the body, because other modules may read it.
    constructor(
        handle: number,
        side: Side,
        private readonly buffer?: () => Promise<void> | undefined,
    ) {
        super(handle, 0, "", side);
    }

    // Returns the ReceivedBody behind content if it is unread. Throws if it belongs to another
    // request: callers take "untouched" to mean that the host can pass on their own request's body.
    static untouched(content: unknown): ReceivedBody | undefined {
        const body = isStream(content) && !content.locked && !isDisturbed(content) ? factsOf(content)?.native : content;
        if (!(body instanceof ReceivedBody)) return undefined;
        requireOwner(body.handle, "the body");
        return body.#opened ? undefined : body;
    }

    // Requests the body from the host, as the first read does.
    open(): void {
        requireOwner(this.handle, "the body");
        if (this.#isReplaced) throw new TypeError("the service's body is gone: the program has responded with another");
        this.#opened = true;
        this.#copying = this.buffer?.()?.then(() => void (this.#buffered = host.bodyBytes(this.handle, this.side)));
        if (this.#copying !== undefined) return void this.#copying.catch(() => {}); // it may stay unread
        const decoder = this.side === Side.Upstream ? host.decoder(this.handle) : undefined;
        const id = host.bodyStream(this.handle, this.side);
        if (id === undefined) this.#buffered = host.bodyBytes(this.handle, this.side);
        else this.id = id;
        if (decoder !== undefined && id !== undefined) this.#decoder = new BodyDecoder(decoder, () => super.readChunk());
    }

    override ensureOpen(): void {
        if (!this.#opened) this.open();
    }

    // Opens it now if next, the body that replaces it, may read it later, when the host no longer gives it.
    keepFor(next: unknown): void {
        if (!this.#opened && (this.#hasStream || next === this)) this.open();
    }

    // The host has another body now, which a first read must not get.
    markReplaced(): void {
        this.#isReplaced = !this.#opened;
    }

    protected override async readChunk(): Promise<ArrayBuffer | undefined> {
        requireOwner(this.handle, "the body");
        this.ensureOpen();
        if (this.id > 0) return this.#decoder?.next() ?? super.readChunk();
        return this.#copying?.then(() => this.#takeBuffered()) ?? this.#takeBuffered();
    }

    #takeBuffered(): ArrayBuffer | undefined {
        const buffered = this.#buffered;
        this.#buffered = undefined;
        return buffered === undefined || buffered.byteLength === 0 ? undefined : buffered;
    }

    override peek(): Promise<number | ArrayBuffer | undefined> {
        return this.id > 0 && this.#decoder === undefined ? super.peek() : this.read();
    }

    override gather(form: number, max: number): Promise<Gathered> | undefined {
        requireOwner(this.handle, "the body");
        this.ensureOpen();
        if (this.id > 0) return this.#decoder === undefined ? super.gather(form, max) : undefined;
        return this.#copying === undefined ? Promise.resolve(this.#takeBuffered() ?? new ArrayBuffer(0)) : undefined;
    }

    protected override length(): number {
        return this.side === Side.Request ? host.number(this.handle, Num.ContentLength) : -1;
    }

    // The client may disconnect between two reads.
    protected override readNow(ticket: number, isPeek: boolean, form: number, max: number): ReturnType<typeof host.streamRead> {
        try {
            return super.readNow(ticket, isPeek, form, max);
        } catch (error) {
            throw currentRequest().abortReason ?? error;
        }
    }

    protected override failure(text: string): Error {
        return currentRequest().abortReason ?? super.failure(text);
    }

    override cancel(): void {
        if (this.#isReplaced) return;
        this.ensureOpen();
        if (this.id > 0) super.cancel();
        this.#buffered = undefined;
    }

    override toStream(): Stream {
        const stream = super.toStream();
        this.#hasStream = true;
        return stream;
    }
}
