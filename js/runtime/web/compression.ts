// CompressionStream and DecompressionStream (Compression standard), over the server's codecs.

import type * as Library from "web-streams-polyfill";
import { host } from "../host";
import { BodyDecoder } from "./body_decoder";
import { byteStream, streams, type Stream } from "./streams";

const FORMATS = ["gzip", "deflate", "deflate-raw"];
const CHUNK_MAX = 65536; // the most that the host takes at once
// Programs often write and close before they read.
const BUFFERED = { highWaterMark: 1024 * 1024, size: (chunk: Uint8Array): number => chunk.length };

type Pair = Library.TransformStream<unknown, Uint8Array>;

function requireFormat(format: unknown): string {
    const text = `${format as string}`;
    if (!FORMATS.includes(text)) throw new TypeError(`the format must be "gzip", "deflate" or "deflate-raw", not "${text}"`);
    return text;
}

function* slicesOf(chunk: unknown): Generator<Uint8Array> {
    if (!(chunk instanceof ArrayBuffer) && !ArrayBuffer.isView(chunk)) throw new TypeError("a chunk must be an ArrayBuffer or a view of one");
    const bytes = chunk instanceof ArrayBuffer ? new Uint8Array(chunk) : new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    for (let at = 0; at < bytes.length; at += CHUNK_MAX) yield bytes.subarray(at, at + CHUNK_MAX);
}

export class CompressionStream {
    readonly #pair: Pair;

    constructor(format?: unknown) {
        const compressor = host.compressor(requireFormat(format)) as object;
        const run = (slice: Uint8Array | undefined, controller: Library.TransformStreamDefaultController<Uint8Array>): void => {
            const output = host.compress(compressor, slice);
            if (output.byteLength > 0) controller.enqueue(new Uint8Array(output));
        };
        const transformer: Library.Transformer<unknown, Uint8Array> = {
            transform(chunk, controller) {
                for (const slice of slicesOf(chunk)) run(slice, controller);
            },
            flush: (controller) => run(undefined, controller),
        };
        this.#pair = new (streams().TransformStream)(transformer, undefined, BUFFERED);
    }

    get readable(): unknown {
        return this.#pair.readable;
    }

    get writable(): unknown {
        return this.#pair.writable;
    }
}

// It decodes on demand, so a small input cannot fill the memory.
export class DecompressionStream {
    readonly #input: Pair;
    readonly #readable: Stream;

    constructor(format?: unknown) {
        const coding = requireFormat(format) === "gzip" ? "gzip" : "deflate";
        let isEmpty = true;
        const transformer: Library.Transformer<unknown, Uint8Array> = {
            transform(chunk, controller) {
                for (const slice of slicesOf(chunk)) controller.enqueue(new Uint8Array(slice));
            },
        };
        this.#input = new (streams().TransformStream)(transformer, undefined, BUFFERED);
        const reader = this.#input.readable.getReader();
        let inputError: { reason: unknown } | undefined;
        const take = ({ value }: { value?: Uint8Array | undefined }): ArrayBuffer | undefined => {
            if (value === undefined && isEmpty) throw new Error("no data");
            isEmpty = false;
            return value?.buffer as ArrayBuffer | undefined;
        };
        const remember = (reason: unknown): never => {
            inputError = { reason };
            throw reason;
        };
        const cancel = (reason?: unknown): void => void reader.cancel(reason).catch(() => undefined);
        const fail = (): never => {
            const reason = inputError === undefined ? new TypeError("the compressed data is corrupt or incomplete") : inputError.reason;
            cancel(reason);
            throw reason;
        };
        const decoder = new BodyDecoder(host.decoderFor(coding), () => reader.read().then(take, remember));
        this.#readable = byteStream(() => decoder.next().catch(fail), cancel);
    }

    get readable(): unknown {
        return this.#readable;
    }

    get writable(): unknown {
        return this.#input.writable;
    }
}
