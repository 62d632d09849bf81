// node:zlib: each codec as a function, a function with a callback, and a stream.

import { bufferOf, bytesOf, invalidType, nodeError, notSupported, streams, type Done, type Options, type Stream } from "./runtime";
import { Codec } from "./zlib_codecs";
import { constants, Format, RESULTS, settingsOf, type Settings } from "./zlib_options";

const CODECS: Record<string, [Format, isEncoder: boolean]> = {
    Gzip: [Format.Gzip, true],
    Gunzip: [Format.Gzip, false],
    Deflate: [Format.Deflate, true],
    Inflate: [Format.Deflate, false],
    DeflateRaw: [Format.Raw, true],
    InflateRaw: [Format.Raw, false],
    Unzip: [Format.Auto, false],
    BrotliCompress: [Format.Brotli, true],
    BrotliDecompress: [Format.Brotli, false],
    ZstdCompress: [Format.Zstd, true],
    ZstdDecompress: [Format.Zstd, false],
};

const NOTHING = new Uint8Array(0);

function convert(settings: Settings, data: Uint8Array): { buffer: Uint8Array; bytesWritten: number } {
    const codec = new Codec(settings.length < 0 ? { ...settings, length: data.length } : settings);
    const max = settings.maxOutputLength;
    const chunks: Uint8Array[] = [];
    let length = 0;
    try {
        for (const chunk of codec.end(data)) {
            length += chunk.byteLength;
            if (length > max) throw nodeError(RangeError, "ERR_BUFFER_TOO_LARGE", `Cannot create a Buffer larger than ${max} bytes`);
            chunks.push(new Uint8Array(chunk));
        }
    } finally {
        codec.close();
    }
    return { buffer: Buffer.concat(chunks), bytesWritten: codec.consumed };
}

function streamClass(format: Format, isEncoder: boolean): new (options?: Options | null) => Stream {
    const flushModes = new WeakMap<Uint8Array, number>(); // of the empty chunks that flush() writes
    return class extends streams().Transform {
        bytesWritten = 0;
        readonly #settings: Settings;
        #codec: Codec;
        #mayPause = true;
        #resume: (() => void) | undefined; // continues the output of a chunk

        constructor(options?: Options | null) {
            // A Transform would take "flush" for its own method.
            super({ ...options, flush: undefined, encoding: undefined, objectMode: false, writableObjectMode: false });
            this.#settings = settingsOf(format, isEncoder, options ?? {});
            this.#codec = new Codec(this.#settings);
        }

        // Pauses while the reader is behind, so that a small input cannot fill the memory.
        #pushAll(chunks: Iterator<ArrayBuffer>, done: Done): void {
            try {
                for (let next = chunks.next(); next.done !== true; next = chunks.next()) {
                    if (this.push(bufferOf(next.value)) || !this.#mayPause) continue;
                    this.#resume = () => this.#pushAll(chunks, done);
                    return;
                }
            } catch (error) {
                return done(error);
            }
            this.bytesWritten = this.#codec.consumed;
            done();
        }

        override _read(size: number): void {
            const resume = this.#resume;
            this.#resume = undefined;
            resume?.();
            if (this.#resume === undefined) super._read(size);
        }

        _transform(chunk: Uint8Array, _encoding: unknown, done: Done): void {
            this.#mayPause = !flushModes.has(chunk); // the caller may read only after the flush
            this.#pushAll(this.#codec.write(chunk, flushModes.get(chunk) ?? this.#settings.flush), done);
        }

        _flush(done: Done): void {
            this.#mayPause = false;
            this.#pushAll(this.#codec.end(NOTHING), done);
        }

        _destroy(error: unknown, done: Done): void {
            this.#codec.close();
            done(error);
        }

        // flush([mode, ][callback])
        flush(...args: unknown[]): void {
            const callback = args.find((arg) => typeof arg === "function") as Done | undefined;
            const mode = typeof args[0] === "number" ? settingsOf(format, isEncoder, { flush: args[0] }).flush : this.#settings.fullFlush;
            const mark = Buffer.alloc(0);
            flushModes.set(mark, mode);
            if (!this.writableEnded) this.write(mark, callback);
            else if (callback !== undefined) process.nextTick(callback);
        }

        reset(): void {
            this.#codec.close();
            this.#codec = Object.assign(new Codec(this.#settings), { consumed: this.bytesWritten });
        }

        params(): never {
            throw notSupported("params() of a node:zlib stream");
        }

        close(callback?: Done): void {
            if (callback !== undefined) process.nextTick(callback);
            this.destroy();
        }
    };
}

let crcTable: Uint32Array | undefined;

function crc32(data: unknown, value: unknown = 0): number {
    if (typeof value !== "number") throw invalidType("the initial value", "a number");
    if (value >>> 0 !== value) throw nodeError(RangeError, "ERR_OUT_OF_RANGE", "the initial value must be an unsigned 32-bit integer");
    const table = (crcTable ??= Uint32Array.from({ length: 256 }, (_, n) => {
        for (let bit = 0; bit < 8; bit++) n = n & 1 ? 0xedb88320 ^ (n >>> 1) : n >>> 1;
        return n;
    }));
    return ~bytesOf(data).reduce((crc, byte) => (table[(crc ^ byte) & 255] as number) ^ (crc >>> 8), ~value) >>> 0;
}

const codes = Object.freeze({ ...RESULTS, ...Object.fromEntries(Object.entries(RESULTS).map(([name, code]) => [code, name])) });
const zlib: Options = { ...constants, codes, constants, crc32 };

for (const [name, [format, isEncoder]] of Object.entries(CODECS)) {
    const verb = name.replace(/^./, (first) => first.toLowerCase());
    let type: ReturnType<typeof streamClass> | undefined; // made on first use, because it loads node:stream
    const typeOf = () => (type ??= streamClass(format, isEncoder));
    // Checks the arguments, and returns the work.
    const prepare = (data: unknown, options?: Options | null): (() => unknown) => {
        const [settings, bytes] = [settingsOf(format, isEncoder, options ?? {}), bytesOf(data)];
        return () => {
            const { buffer, bytesWritten } = convert(settings, bytes);
            return options?.info ? { buffer, engine: Object.assign(new (typeOf())(options).destroy(), { bytesWritten }) } : buffer;
        };
    };
    zlib[verb] = (data: unknown, ...rest: unknown[]): void => {
        const callback = rest.at(-1) as (error: unknown, result?: unknown) => void;
        if (typeof callback !== "function") throw invalidType("the callback", "a function");
        const run = prepare(data, rest.length > 1 ? (rest[0] as Options) : {});
        void new Promise((resolve) => resolve(run())).then((result) => callback(null, result), callback);
    };
    zlib[`${verb}Sync`] = (data: unknown, options?: Options) => prepare(data, options)();
    zlib[`create${name}`] = (options?: Options) => new (typeOf())(options);
    Object.defineProperty(zlib, name, { get: typeOf, enumerable: true });
}

export default zlib;
