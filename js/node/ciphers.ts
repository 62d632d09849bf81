// Cipheriv and Decipheriv of node:crypto, over OpenSSL.

import { builtin, bufferOf, bytesOf, host, nodeError, output, streams, type Done, type Options } from "./runtime";

interface Parameters {
    keyLength: number;
    ivLength: number; // 0: none. GCM takes other lengths too
    tagLengths?: readonly number[];
}

const GCM_TAGS = [4, 8, 12, 13, 14, 15, 16];
const TAG_LENGTH = 16;
const CIPHERS = new Map<string, Parameters>([["chacha20-poly1305", { keyLength: 32, ivLength: 12, tagLengths: [TAG_LENGTH] }]]);
for (const keyLength of [16, 24, 32]) {
    const prefix = `aes-${keyLength * 8}`;
    for (const mode of ["cbc", "cfb", "ctr", "ofb"]) CIPHERS.set(`${prefix}-${mode}`, { keyLength, ivLength: 16 });
    CIPHERS.set(`${prefix}-ecb`, { keyLength, ivLength: 0 });
    CIPHERS.set(`${prefix}-gcm`, { keyLength, ivLength: 12, tagLengths: GCM_TAGS });
}

export const getCiphers = (): string[] => [...CIPHERS.keys()].sort();

const stateError = (operation: string): Error => nodeError(Error, "ERR_CRYPTO_INVALID_STATE", `Invalid state for operation ${operation}`);
const tagError = (length: unknown): Error => nodeError(TypeError, "ERR_CRYPTO_INVALID_AUTH_TAG", `Invalid authentication tag length: ${String(length)}`);

interface TextOutput {
    write(bytes: Uint8Array): string;
    end(bytes: Uint8Array): string;
}

export class Cipher extends streams().Transform {
    readonly #isEncrypt: boolean;
    readonly #tagLength: number | undefined; // undefined: the cipher does not authenticate
    #state: object | undefined; // undefined after final()
    #tag: Uint8Array | undefined;
    #text: TextOutput | undefined; // keeps the bytes of an incomplete character
    #hasData = false;

    constructor(isEncrypt: boolean, algorithm: unknown, key: Uint8Array, givenIv: unknown, options?: Options) {
        super(options);
        const name = String(algorithm).toLowerCase().replace(/^aes-?(\d+)$/, "aes-$1-cbc");
        const cipher = CIPHERS.get(name);
        if (cipher === undefined) throw nodeError(Error, "ERR_CRYPTO_UNKNOWN_CIPHER", `the cipher "${name}" is not supported; getCiphers() lists the others`);
        const iv = givenIv === null ? new Uint8Array(0) : bytesOf(givenIv);
        if (key.length !== cipher.keyLength) throw nodeError(RangeError, "ERR_CRYPTO_INVALID_KEYLEN", "Invalid key length");
        const isValid = iv.length === cipher.ivLength || (name.endsWith("gcm") && iv.length > 0);
        this.#state = isValid ? host.cipherOpen(name, isEncrypt, key, iv) : undefined;
        if (this.#state === undefined) throw nodeError(TypeError, "ERR_CRYPTO_INVALID_IV", "Invalid initialization vector");
        this.#isEncrypt = isEncrypt;
        this.#tagLength = cipher.tagLengths === undefined ? undefined : Number(options?.authTagLength ?? TAG_LENGTH);
        if (cipher.tagLengths?.includes(this.#tagLength as number) === false) throw tagError(this.#tagLength);
    }

    #open(operation: string): object {
        if (this.#state === undefined) throw stateError(operation);
        return this.#state;
    }

    #output(bytes: ArrayBuffer, encoding: unknown, isLast: boolean): unknown {
        if (typeof encoding !== "string" || encoding === "buffer") return bufferOf(bytes);
        const { StringDecoder } = builtin("string_decoder") as { StringDecoder: new (encoding: string) => TextOutput };
        const isUrl = encoding.toLowerCase() === "base64url"; // the package lacks it
        this.#text ??= new StringDecoder(isUrl ? "base64" : encoding);
        const text = this.#text[isLast ? "end" : "write"](bufferOf(bytes));
        return isUrl ? output(bytesOf(text, "base64"), encoding) : text;
    }

    setAutoPadding(isOn = true): this {
        host.cipherPadding(this.#open("setAutoPadding"), Boolean(isOn));
        return this;
    }

    setAAD(data: unknown, options?: Options): this {
        if (this.#tagLength === undefined || this.#hasData) throw stateError("setAAD");
        if (host.cipherUpdate(this.#open("setAAD"), bytesOf(data, options?.encoding), true) === undefined) throw stateError("setAAD");
        return this;
    }

    // A shorter tag is easier to forge, so it needs the option authTagLength.
    setAuthTag(data: unknown, encoding?: unknown): this {
        if (this.#isEncrypt || this.#tagLength === undefined || this.#tag !== undefined || this.#state === undefined) throw stateError("setAuthTag");
        const tag = new Uint8Array(bytesOf(data, encoding));
        if (tag.length !== this.#tagLength) throw tagError(tag.length);
        this.#tag = tag;
        return this;
    }

    getAuthTag(): Uint8Array {
        if (!this.#isEncrypt || this.#tag === undefined) throw stateError("getAuthTag");
        return Buffer.from(this.#tag);
    }

    update(data: unknown, inputEncoding?: unknown, outputEncoding?: unknown): unknown {
        const bytes = host.cipherUpdate(this.#open("update"), bytesOf(data, inputEncoding), false);
        if (bytes === undefined) throw stateError("update");
        this.#hasData = true;
        return this.#output(bytes, outputEncoding, false);
    }

    final(encoding?: unknown): unknown {
        const state = this.#open("final");
        this.#state = undefined;
        if (this.#tagLength === undefined) {
            const bytes = host.cipherFinal(state, undefined);
            if (bytes !== undefined) return this.#output(bytes, encoding, true);
            throw this.#isEncrypt ? nodeError(Error, "ERR_OSSL_WRONG_FINAL_BLOCK_LENGTH", "wrong final block length") : nodeError(Error, "ERR_OSSL_BAD_DECRYPT", "bad decrypt");
        }
        const tag = this.#isEncrypt ? new Uint8Array(this.#tagLength) : this.#tag;
        const bytes = tag === undefined ? undefined : host.cipherFinal(state, tag);
        if (bytes === undefined) throw new Error("Unsupported state or unable to authenticate data");
        this.#tag = new Uint8Array(bytes);
        return this.#output(new ArrayBuffer(0), encoding, true);
    }

    #pushResult(run: () => unknown, done: Done): void {
        try {
            this.push(run() as Uint8Array);
        } catch (error) {
            return done(error);
        }
        done();
    }

    _transform(chunk: Uint8Array, _encoding: unknown, done: Done): void {
        this.#pushResult(() => this.update(chunk), done);
    }

    _flush(done: Done): void {
        this.#pushResult(() => this.final(), done);
    }
}
