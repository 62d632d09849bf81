// node:crypto: hashes, HMAC, random values, key derivation, signatures, ciphers and key objects.

import { hashForm, host } from "../host";
import { sleep } from "../timers";
import type { Params } from "../web/subtle/algorithms";
import { ecMember, ofEc, withoutLeadingZeros } from "../web/subtle/pkcs8";
import { bufferOf, bytesOf, callBack, concat, HASHES, hashNamed, integerIn, nodeError, output, type NodeBuffer } from "./bytes";
import { createPrivateKey, createPublicKey, createSecretKey, generateKeyPairSync, KeyObject, privateKeyOf, publicKeyOf, secretOf } from "./keys";
import { addLazily, loadNode } from "./library";
import { registry } from "./registry";
import { constants, Sign, sign, Verify, verify } from "./signatures";

// For the option secureOptions of node:tls.
const VERSION_OPTIONS = {
    SSL_OP_NO_SSLv2: 0,
    SSL_OP_NO_SSLv3: 0x02000000,
    SSL_OP_NO_TLSv1: 0x04000000,
    SSL_OP_NO_TLSv1_1: 0x10000000,
    SSL_OP_NO_TLSv1_2: 0x08000000,
    SSL_OP_NO_TLSv1_3: 0x20000000,
};

const RANDOM_MAX = 65536; // bytes per call of the host
const INT_MAX = 2 ** 31 - 1;
const RANDOM_INT_RANGE = 2 ** 48;

const { crypto: webcrypto } = globalThis as unknown as { crypto: { subtle: object; getRandomValues(view: unknown): unknown } };

const DIGEST_BYTES = [16, 20, 32, 48, 64, 28, 32]; // in the order of HASHES

class Digest {
    readonly #form: number;
    #state: object | undefined;

    constructor(form: number, state: object) {
        this.#form = form;
        this.#state = state;
    }

    protected open(): object {
        if (this.#state === undefined) throw nodeError(Error, "ERR_CRYPTO_HASH_FINALIZED", "digest() was already called");
        return this.#state;
    }

    update(data: unknown, encoding?: unknown): this {
        host.hashUpdate(this.open(), bytesOf(data, encoding));
        return this;
    }

    digest(encoding?: unknown): NodeBuffer | string {
        const bytes = host.hashDigest(this.#form, this.open()) as ArrayBuffer;
        this.#state = undefined;
        return output(bytes, encoding);
    }
}

class Hash extends Digest {
    readonly #algorithm: unknown;

    constructor(algorithm: unknown, options?: Params, original?: Hash) {
        const hash = hashNamed(algorithm);
        if ((options?.outputLength ?? DIGEST_BYTES[hash]) !== DIGEST_BYTES[hash])
            throw nodeError(Error, "ERR_OSSL_EVP_NOT_XOF_OR_INVALID_LENGTH", "outputLength must be the length of the digest");
        super(hashForm(hash), original === undefined ? host.hash(hashForm(hash)) : host.hashCopy(original.open()));
        this.#algorithm = algorithm;
    }

    copy(options?: Params): Hash {
        return new Hash(this.#algorithm, options, this);
    }
}

class Hmac extends Digest {
    constructor(algorithm: unknown, key: unknown, options?: Params) {
        const form = hashForm(hashNamed(algorithm));
        super(form, host.hmac(form, secretOf(key, options?.encoding)));
    }
}

// hash(algorithm, data[, encoding or options])
function hashOnce(algorithm: unknown, data: unknown, given?: unknown): NodeBuffer | string {
    const options = (typeof given === "object" ? given : { outputEncoding: given }) as Params | null;
    return new Hash(algorithm, options ?? {}).update(data).digest(options?.outputEncoding ?? "hex");
}

function randomFillSync<T>(target: T, offset: unknown = 0, size?: unknown): T {
    if (typeof target === "string") throw nodeError(TypeError, "ERR_INVALID_ARG_TYPE", "the target must be an ArrayBuffer or a view of one");
    const bytes = bytesOf(target);
    const unit = (target as { BYTES_PER_ELEMENT?: number }).BYTES_PER_ELEMENT ?? 1;
    const begin = integerIn(offset, "the offset", 0, bytes.length / unit) * unit;
    const end = size === undefined ? bytes.length : begin + integerIn(size, "the size", 0, (bytes.length - begin) / unit) * unit;
    for (let at = begin; at < end; at += RANDOM_MAX) host.randomFill(bytes.subarray(at, Math.min(at + RANDOM_MAX, end)));
    return target;
}

// Returns the value, or passes it to the callback if there is one.
function deliver<T>(value: T, callback: unknown): T | void {
    return callback === undefined ? value : callBack(callback, () => [value]);
}

function randomBytes(size: unknown, callback?: unknown): NodeBuffer | void {
    return deliver(bufferOf(randomFillSync(new ArrayBuffer(integerIn(size, "the size", 0, INT_MAX)))), callback);
}

// randomInt([min, ]max[, callback])
function randomInt(...args: unknown[]): number | void {
    const callback = typeof args.at(-1) === "function" ? args.pop() : undefined;
    const min = integerIn(args.length > 1 ? args[0] : 0, "min", Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
    const range = integerIn(args.at(-1), "max", min + 1, min + RANDOM_INT_RANGE - 1) - min;
    for (;;) {
        const value = randomFillSync(new Uint8Array(6)).reduce((sum, byte) => sum * 256 + byte, 0);
        if (value < RANDOM_INT_RANGE - (RANDOM_INT_RANGE % range)) return deliver(min + (value % range), callback); // without bias
    }
}

function timingSafeEqual(a: unknown, b: unknown): boolean {
    if (typeof a === "string" || typeof b === "string") throw nodeError(TypeError, "ERR_INVALID_ARG_TYPE", "timingSafeEqual() takes buffers");
    const [first, second] = [bytesOf(a), bytesOf(b)];
    if (first.length !== second.length) throw nodeError(RangeError, "ERR_CRYPTO_TIMING_SAFE_EQUAL_LENGTH", "timingSafeEqual() takes buffers of the same length");
    return host.equalBytes(first, second);
}

function pbkdf2Sync(password: unknown, salt: unknown, iterations: unknown, length: unknown, digest: unknown): NodeBuffer {
    const count = integerIn(iterations, "the iteration count", 1, INT_MAX);
    const bytes = host.pbkdf2(hashNamed(digest), bytesOf(password), bytesOf(salt), count, integerIn(length, "the key length", 1, INT_MAX));
    if (bytes === undefined) throw nodeError(Error, "ERR_CRYPTO_OPERATION_FAILED", "PBKDF2 does not support this digest or key length");
    return bufferOf(bytes);
}

// RFC 5869
function hkdfSync(digest: unknown, key: unknown, salt: unknown, info: unknown, length: unknown): ArrayBuffer {
    const form = hashForm(hashNamed(digest));
    const secret = host.hmacOnce(form, bytesOf(salt), secretOf(key)) as ArrayBuffer;
    const out = new Uint8Array(integerIn(length, "the key length", 0, 255 * secret.byteLength));
    let block = new Uint8Array(0);
    for (let at = 0, counter = 1; at < out.length; at += block.length, counter++) {
        block = new Uint8Array(host.hmacOnce(form, secret, concat([block, bytesOf(info), Uint8Array.of(counter)])) as ArrayBuffer);
        out.set(block.subarray(0, out.length - at), at);
    }
    return out.buffer;
}

// Makes the callback form of a function. The work is still done on the worker's thread.
function withCallback(f: (...args: never[]) => unknown): (...args: unknown[]) => void {
    return (...args) => deliver(f(...(args.slice(0, -1) as never[])), args.at(-1) ?? null);
}

function generateKeyPair(type: unknown, ...rest: unknown[]): void {
    const { publicKey, privateKey } = generateKeyPairSync(type, rest.length > 1 ? (rest[0] as Params) : undefined);
    callBack(rest.at(-1), () => [publicKey, privateKey]);
}

Object.defineProperty(generateKeyPair, Symbol.for("nodejs.util.promisify.custom"), {
    value: (type: unknown, options?: Params) => new Promise((resolve) => resolve(generateKeyPairSync(type, options))),
});

const ciphers = () => loadNode<typeof import("../../node/ciphers")>("ciphers");

const cipherMaker = (isEncrypt: boolean) => (algorithm: unknown, key: unknown, iv: unknown, options?: Params): object =>
    new (ciphers().Cipher)(isEncrypt, algorithm, secretOf(key, options?.encoding), iv, options);

const internals = () => ({
    ...{ callBack, createPrivateKey, createPublicKey, hashNamed, integerIn, KeyObject, privateKeyOf, publicKeyOf, sleep },
    der: { ecMember, ofEc, withoutLeadingZeros },
});
export type Internals = ReturnType<typeof internals>; // for js/node/crypto_links.ts
registry.crypto = internals;

export const cryptoModule = {
    // An undefined padding would select the default, so the unsupported ones have their values too.
    constants: { ...constants, ...VERSION_OPTIONS, RSA_NO_PADDING: 3, RSA_PKCS1_OAEP_PADDING: 4, RSA_X931_PADDING: 5 },
    createCipheriv: cipherMaker(true),
    createDecipheriv: cipherMaker(false),
    createHash: (algorithm: unknown, options?: Params): Hash => new Hash(algorithm, options),
    createHmac: (algorithm: unknown, key: unknown, options?: Params): Hmac => new Hmac(algorithm, key, options),
    createPrivateKey,
    createPublicKey,
    createSecretKey,
    createSign: (algorithm: unknown): Sign => new Sign(algorithm),
    createVerify: (algorithm: unknown): Verify => new Verify(algorithm),
    generateKeyPair,
    generateKeyPairSync,
    getCiphers: (): string[] => ciphers().getCiphers(),
    getHashes: (): string[] => [...HASHES],
    getRandomValues: (view: unknown): unknown => webcrypto.getRandomValues(view),
    hash: hashOnce,
    Hash,
    hkdf: withCallback(hkdfSync),
    hkdfSync,
    Hmac,
    KeyObject,
    pbkdf2: withCallback(pbkdf2Sync),
    pbkdf2Sync,
    randomBytes,
    randomFill: withCallback(randomFillSync),
    randomFillSync,
    randomInt,
    randomUUID: (): string => host.randomUUID(),
    sign,
    Sign,
    subtle: webcrypto.subtle,
    timingSafeEqual,
    verify,
    Verify,
    webcrypto,
};
addLazily(cryptoModule, "certificate", ["X509Certificate"]);
addLazily(cryptoModule, "keyAgreement", ["createECDH", "diffieHellman", "ECDH", "getCurves"]);
addLazily(cryptoModule, "rsaCipher", ["privateDecrypt", "publicEncrypt"]);
addLazily(cryptoModule, "scrypt", ["scrypt", "scryptSync"]);
