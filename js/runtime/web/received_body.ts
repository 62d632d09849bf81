// The body of the request, or of the upstream's response: nothing of it is read before somebody asks for a piece.

import { currentRequest, requireOwner } from "../current";
import { host, Side } from "../host";
import { Decoding } from "./decoding";
import { NativeStream } from "./native_stream";
import { isDisturbed, isStream, type Stream } from "./streams";

const streamsOf = new WeakMap<Stream, ReceivedBody>();

export class ReceivedBody extends NativeStream {
    #opened = false;
    #decoding: Decoding | undefined;
    #whole: ArrayBuffer | undefined; // when it is there as a whole, until it was read

    constructor(
        handle: number,
        readonly side: Side,
    ) {
        super(handle, 0);
    }

    // The one that content stands for, if nothing of it was read. Throws if it is of another request:
    // callers take "untouched" to mean that the host can pass on the body of their own.
    static untouched(content: unknown): ReceivedBody | undefined {
        const body = isStream(content) && !content.locked && !isDisturbed(content) ? streamsOf.get(content) : content;
        if (!(body instanceof ReceivedBody)) return undefined;
        requireOwner(body.handle, "the body");
        return body.#opened ? undefined : body;
    }

    // Has the host give it, as the first read does.
    open(): void {
        requireOwner(this.handle, "the body");
        this.#opened = true;
        const decoder = this.side === Side.Upstream ? host.decoder(this.handle) : undefined;
        const id = host.bodyStream(this.handle, this.side);
        if (id === undefined) this.#whole = host.bodyBytes(this.handle, this.side);
        else this.id = id;
        if (decoder !== undefined && id !== undefined) this.#decoding = new Decoding(decoder, () => super.read());
    }

    override async read(): Promise<ArrayBuffer | undefined> {
        requireOwner(this.handle, "the body");
        if (!this.#opened) this.open();
        if (this.id > 0) return this.#decoding?.next() ?? super.read();
        const whole = this.#whole;
        this.#whole = undefined;
        return whole === undefined || whole.byteLength === 0 ? undefined : whole;
    }

    protected override failure(text: string): Error {
        return currentRequest().abortReason ?? super.failure(text);
    }

    override cancel(): void {
        if (!this.#opened) this.open();
        if (this.id > 0) super.cancel();
        this.#whole = undefined;
    }

    override toStream(): Stream {
        const stream = super.toStream();
        streamsOf.set(stream, this);
        return stream;
    }
}
