// The body of the upstream's response as a stream. Until somebody reads it, it stays with the host, and goes to the client
// as it came.

import { nextTicket, putWaiting } from "./current";
import { host, Num, Side } from "./host";
import { once } from "./once";
import { endedError } from "./request_end";
import { wholeBody } from "./web/body";
import { BodyDecoder } from "./web/body_decoder";
import { BodyOrigin } from "./web/body_origin";
import { NativeStream } from "./web/native_stream";
import type { Source } from "./web/pump";
import { chunkOf } from "./web/read_all";
import { withFacts } from "./web/stream_facts";
import { byteStream, type Stream } from "./web/streams";

// Returns the stream that an earlier module set without its content coding; itself if it has none. It stays unlocked until
// the first read.
export function decodedStream(handle: number, coded: Stream): Stream {
    const decoder = host.decoder(handle, true);
    return decoder === undefined ? coded : decodingStream(decoder, coded);
}

export function decodingStream(decoder: object, coded: Stream): Stream {
    const source = once(() => coded.getReader() as Source);
    const decoding = new BodyDecoder(decoder, () => source().read().then(chunkOf));
    return byteStream(
        () => decoding.next(),
        () => void source().cancel(undefined),
    );
}

// Resolves when the host has the whole body. undefined: there is nothing to wait for.
// after is called once the promise jobs that follow have run.
export function bufferBody(handle: number, after: () => void): Promise<void> | undefined {
    const id = host.bodyBuffer(handle);
    if (id === undefined) return undefined;
    return new Promise((resolve, reject) => {
        const ticket = nextTicket();
        host.streamRead(handle, id, ticket, false);
        const settle = (): void => {
            resolve();
            host.drain();
            after();
            host.drain();
        };
        putWaiting(handle, ticket, { settle, fail: () => reject(endedError()), abort: reject });
    });
}

export class UpstreamBody {
    readonly stream: Stream | null; // null: there is none
    readonly #handle: number;
    #native: NativeStream | undefined; // once it is ours
    #decoding: BodyDecoder | undefined;
    #copy: Promise<ArrayBuffer | undefined> | undefined; // the next chunk, if the host buffers the body

    constructor(handle: number, buffering: Promise<void> | undefined) {
        this.#handle = handle;
        if (buffering !== undefined) this.#copyAfter(buffering);
        if (host.number(handle, Num.UpstreamBare) !== 0) this.stream = null;
        else if (host.number(handle, Num.UpstreamWhole) !== 0)
            this.stream = wholeBody(handle, host.bodyBytes(handle, Side.Upstream) as ArrayBuffer);
        else this.stream = this.#open();
    }

    #open(): Stream {
        const origin = new BodyOrigin(this.#handle, Side.Upstream, -1);
        const stream = byteStream(
            () => (origin.waiting === undefined ? this.#read() : origin.readLater(() => this.#read())),
            () => this.claim()?.cancel(),
        );
        return withFacts(stream, { origin, claim: () => this.#claimUnencoded() });
    }

    #claimUnencoded(): NativeStream | undefined {
        const native = this.claim();
        return this.#decoding === undefined ? native : undefined;
    }

    // The host has begun to buffer the body, so the stream gives a copy.
    #copyAfter(buffering: Promise<void>): void {
        this.#copy = buffering.then(() => {
            const bytes = host.bodyBytes(this.#handle, Side.Upstream);
            return bytes?.byteLength === 0 ? undefined : bytes;
        });
        this.#copy.catch(() => {}); // nobody may read it
    }

    // Whether that is the stream, and the body still the host's.
    isLeft(stream: unknown): boolean {
        return stream === this.stream && this.#native === undefined;
    }

    // Takes it from the host, which is only possible while responseModifiers run. undefined: it is there as a whole.
    claim(): NativeStream | undefined {
        if (this.#native !== undefined || this.#copy !== undefined || host.number(this.#handle, Num.UpstreamWhole) !== 0) return this.#native;
        const decoder = host.decoder(this.#handle);
        const native = new NativeStream(this.#handle, host.bodyStream(this.#handle, Side.Upstream) as number);
        if (decoder !== undefined) this.#decoding = new BodyDecoder(decoder, () => native.read());
        return (this.#native = native);
    }

    #read(): Promise<ArrayBuffer | undefined> {
        const copy = this.#copy;
        if (copy !== undefined) {
            this.#copy = Promise.resolve(undefined);
            return copy;
        }
        const native = this.claim();
        if (native === undefined) throw new TypeError("the body was replaced");
        return this.#decoding?.next() ?? native.read();
    }
}
