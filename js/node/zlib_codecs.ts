// The codecs behind node:zlib: those of the server, with Node.js's options and errors.

import { host, nodeError, notSupported, type Options } from "./runtime";

export type Format = "gzip" | "deflate" | "deflate-raw" | "br" | "zstd";

// The methods yield the output in small chunks, so that the caller can pause or give up.
export interface Codec {
    write(data: Uint8Array): Iterable<ArrayBuffer>;
    flush(): Iterable<ArrayBuffer>;
    end(): Iterable<ArrayBuffer>;
}

const CHUNK_MAX = 65536; // the most that the host takes at once
const WINDOW_BITS = 15;
const GZIP_MAGIC = 0x1f;
const Z_FINISH = 4;
const BROTLI_FINISH = 2; // zstd has the same value

function* slicesOf(data: Uint8Array): Generator<Uint8Array> {
    for (let at = 0; at < data.length; at += CHUNK_MAX) yield data.subarray(at, at + CHUNK_MAX);
}

// These options would change the format of the data or of the result.
function rejectOptions({ dictionary, info }: Options): void {
    if (dictionary !== undefined) throw notSupported("the node:zlib option dictionary");
    if (info === true) throw notSupported("the node:zlib option info");
}

export function compressor(format: Format, options: Options): Codec {
    rejectOptions(options);
    if ((options.windowBits ?? WINDOW_BITS) !== WINDOW_BITS) throw notSupported("compression with the node:zlib option windowBits");
    const state = host.compressor(format) as object;
    return {
        *write(data) {
            for (const slice of slicesOf(data)) yield host.compress(state, slice);
            if (options.flush) yield* this.flush();
        },
        flush: () => [host.compress(state, new Uint8Array(0), true)],
        end() {
            return isStrict(format, options) ? [host.compress(state, undefined)] : this.flush();
        },
    };
}

// Another finishFlush leaves the data unfinished, or accepts such data.
function isStrict(format: Format | "auto", { finishFlush }: Options): boolean {
    return finishFlush === undefined || finishFlush === (format === "br" || format === "zstd" ? BROTLI_FINISH : Z_FINISH);
}

const dataError = (message: string): Error => Object.assign(nodeError(Error, "Z_DATA_ERROR", message), { errno: -3 });
const endError = (): Error => Object.assign(nodeError(Error, "Z_BUF_ERROR", "unexpected end of file"), { errno: -5 });

// The host accepts deflate with and without the zlib header. Callers try one form and then the other.
function decoderFor(format: Format | "auto", first: number): object {
    const coding = format !== "auto" ? format : first === GZIP_MAGIC ? "gzip" : "deflate";
    const hasZlibHeader = (first & 15) === 8; // RFC 1950, section 2.2
    if (coding === (hasZlibHeader ? "deflate-raw" : "deflate")) throw dataError("incorrect header check");
    return host.decoderFor(coding === "deflate-raw" ? "deflate" : coding);
}

// "auto" is gzip or deflate.
export function decompressor(format: Format | "auto", options: Options): Codec {
    rejectOptions(options);
    let state: object | undefined;
    const next = (slice?: Uint8Array): ArrayBuffer | undefined => {
        try {
            return host.decodeNext(state as object, slice);
        } catch {
            throw dataError("the compressed data is corrupt");
        }
    };
    return {
        *write(data) {
            for (const slice of slicesOf(data)) {
                state ??= decoderFor(format, slice[0] as number);
                for (let chunk = next(slice); chunk !== undefined; chunk = next()) yield chunk;
            }
        },
        flush: () => [],
        end() {
            if (!isStrict(format, options)) return [];
            if (state === undefined) throw endError();
            try {
                host.decodeEnd(state);
            } catch {
                throw endError();
            }
            return [];
        },
    };
}
