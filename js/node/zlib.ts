// node:zlib: each codec as a function, a function with a callback, and a stream.

import { bufferOf, bytesOf, nodeError, streams, type Done, type Options, type Stream } from "./runtime";
import { compressor, decompressor, type Codec } from "./zlib_codecs";

type Open = (options: Options) => Codec;

const CODECS: Record<string, Open> = {
    Gzip: (options) => compressor("gzip", options),
    Gunzip: (options) => decompressor("gzip", options),
    Deflate: (options) => compressor("deflate", options),
    Inflate: (options) => decompressor("deflate", options),
    DeflateRaw: (options) => compressor("deflate-raw", options),
    InflateRaw: (options) => decompressor("deflate-raw", options),
    Unzip: (options) => decompressor("auto", options),
    BrotliCompress: (options) => compressor("br", options),
    BrotliDecompress: (options) => decompressor("br", options),
    ZstdCompress: (options) => compressor("zstd", options),
    ZstdDecompress: (options) => decompressor("zstd", options),
};

const numbered = (prefix: string, names: string, first = 0) => Object.fromEntries(names.split(" ").map((name, i) => [prefix + name, first + i]));

const constants = Object.freeze({
    ...numbered("Z_", "NO_FLUSH PARTIAL_FLUSH SYNC_FLUSH FULL_FLUSH FINISH BLOCK"),
    ...numbered("Z_", "VERSION_ERROR BUF_ERROR MEM_ERROR DATA_ERROR STREAM_ERROR ERRNO OK STREAM_END NEED_DICT", -6),
    ...numbered("Z_", "DEFAULT_COMPRESSION NO_COMPRESSION BEST_SPEED", -1),
    ...numbered("Z_", "DEFAULT_STRATEGY FILTERED HUFFMAN_ONLY RLE FIXED"),
    ...numbered("BROTLI_OPERATION_", "PROCESS FLUSH FINISH"),
    ...numbered("BROTLI_PARAM_", "MODE QUALITY LGWIN LGBLOCK DISABLE_LITERAL_CONTEXT_MODELING SIZE_HINT"),
    ...numbered("BROTLI_MODE_", "GENERIC TEXT FONT"),
    ...numbered("ZSTD_e_", "continue flush end"),
    Z_BEST_COMPRESSION: 9,
    Z_DEFAULT_WINDOWBITS: 15,
    Z_MAX_WINDOWBITS: 15,
    Z_DEFAULT_CHUNK: 16384,
    BROTLI_MIN_QUALITY: 0,
    BROTLI_MAX_QUALITY: 11,
});

function convert(open: Open, data: unknown, options?: Options | null): Uint8Array {
    const codec = open(options ?? {});
    const max = Number(options?.maxOutputLength ?? Infinity);
    const chunks: Uint8Array[] = [];
    let length = 0;
    const take = (output: Iterable<ArrayBuffer>): void => {
        for (const chunk of output) {
            length += chunk.byteLength;
            if (length > max) throw nodeError(RangeError, "ERR_BUFFER_TOO_LARGE", `Cannot create a Buffer larger than ${max} bytes`);
            chunks.push(new Uint8Array(chunk));
        }
    };
    take(codec.write(bytesOf(data)));
    take(codec.end());
    return Buffer.concat(chunks);
}

function convertLater(open: Open, data: unknown, ...rest: unknown[]): void {
    const callback = rest.at(-1) as (error: unknown, result?: unknown) => void;
    if (typeof callback !== "function") throw nodeError(TypeError, "ERR_INVALID_ARG_TYPE", "the callback must be a function");
    const options = rest.length > 1 ? (rest[0] as Options) : {};
    void new Promise((resolve) => resolve(convert(open, data, options))).then((result) => callback(null, result), callback);
}

function streamClass(open: Open): new (options?: Options) => Stream {
    const flushMark = Buffer.alloc(0);
    return class extends streams().Transform {
        bytesWritten = 0;
        readonly #codec: Codec;
        #resume: (() => void) | undefined; // continues the output of a chunk

        constructor(options?: Options) {
            super({ highWaterMark: options?.highWaterMark });
            this.#codec = open(options ?? {});
        }

        // Pauses while the reader is behind, so that a small input cannot fill the memory.
        #pushAll(chunks: Iterator<ArrayBuffer>, done: Done): void {
            try {
                for (let next = chunks.next(); next.done !== true; next = chunks.next()) {
                    if (next.value.byteLength === 0 || this.push(bufferOf(next.value))) continue;
                    this.#resume = () => this.#pushAll(chunks, done);
                    return;
                }
            } catch (error) {
                return done(error);
            }
            done();
        }

        override _read(size: number): void {
            const resume = this.#resume;
            this.#resume = undefined;
            resume?.();
            if (this.#resume === undefined) super._read(size);
        }

        _transform(chunk: Uint8Array, _encoding: unknown, done: Done): void {
            this.bytesWritten += chunk.length;
            this.#pushAll((chunk === flushMark ? this.#codec.flush() : this.#codec.write(chunk))[Symbol.iterator](), done);
        }

        _flush(done: Done): void {
            try {
                for (const chunk of this.#codec.end()) this.push(bufferOf(chunk));
            } catch (error) {
                return done(error);
            }
            done();
        }

        flush(...args: unknown[]): void {
            const callback = args.find((arg) => typeof arg === "function") as Done | undefined;
            if (!this.writableEnded) this.write(flushMark, callback);
            else if (callback !== undefined) process.nextTick(callback);
        }

        close(callback?: Done): void {
            if (callback !== undefined) process.nextTick(callback);
            this.destroy();
        }
    };
}

let crcTable: Uint32Array | undefined;

function crc32(data: unknown, value = 0): number {
    const table = (crcTable ??= Uint32Array.from({ length: 256 }, (_, n) => {
        for (let bit = 0; bit < 8; bit++) n = n & 1 ? 0xedb88320 ^ (n >>> 1) : n >>> 1;
        return n;
    }));
    return ~bytesOf(data).reduce((crc, byte) => (table[(crc ^ byte) & 255] as number) ^ (crc >>> 8), ~value) >>> 0;
}

const zlib: Options = { ...constants, constants, crc32 };

for (const [name, open] of Object.entries(CODECS)) {
    const verb = name.replace(/^./, (first) => first.toLowerCase());
    let type: ReturnType<typeof streamClass> | undefined; // made on first use, because it loads node:stream
    const typeOf = () => (type ??= streamClass(open));
    zlib[verb] = (data: unknown, ...rest: unknown[]) => convertLater(open, data, ...rest);
    zlib[`${verb}Sync`] = (data: unknown, options?: Options) => convert(open, data, options);
    zlib[`create${name}`] = (options?: Options) => new (typeOf())(options);
    Object.defineProperty(zlib, name, { get: typeOf, enumerable: true });
}

export default zlib;
