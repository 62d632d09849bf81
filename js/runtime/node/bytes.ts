// Arguments and results of node:crypto.

import { joinBytes } from "../bytes";
import { HashAlgorithm } from "../host";

export interface NodeBuffer extends Uint8Array {
    toString(encoding?: string): string;
}

const { Buffer } = globalThis as unknown as { Buffer: { from(data: unknown, encoding?: unknown): NodeBuffer } };

export function nodeError(Type: ErrorConstructor, code: string, message: string): Error {
    return Object.assign(new Type(message), { code });
}

export function bytesOf(data: unknown, encoding?: unknown): Uint8Array {
    if (typeof data === "string") return Buffer.from(data, encoding);
    if (data instanceof ArrayBuffer) return new Uint8Array(data);
    if (ArrayBuffer.isView(data)) return new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
    throw nodeError(TypeError, "ERR_INVALID_ARG_TYPE", "the data must be a string, an ArrayBuffer or a view of one");
}

export const bufferOf = (data: ArrayBuffer | Uint8Array): NodeBuffer => Buffer.from(data);
export const concat = (parts: Uint8Array[]): NodeBuffer => bufferOf(joinBytes(parts));

// Returns a string if there is an encoding, else a Buffer.
export function output(data: ArrayBuffer | Uint8Array, encoding?: unknown): NodeBuffer | string {
    return typeof encoding === "string" && encoding !== "buffer" ? bufferOf(data).toString(encoding) : bufferOf(data);
}

export function integerIn(value: unknown, name: string, min: number, max: number): number {
    if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max) return value;
    throw nodeError(RangeError, "ERR_OUT_OF_RANGE", `${name} must be an integer from ${min} to ${max}`);
}

// In the order of HashAlgorithm.
export const HASHES = ["md5", "sha1", "sha256", "sha384", "sha512", "sha512-224", "sha512-256"];

// Accepts OpenSSL's spellings, such as "SHA-256" and "RSA-SHA256".
export function hashNamed(name: unknown): HashAlgorithm {
    const hash = HASHES.indexOf(String(name).toLowerCase().replace(/^rsa-/, "").replace(/^sha-/, "sha").replace("/", "-"));
    if (hash < 0) throw nodeError(Error, "ERR_CRYPTO_INVALID_DIGEST", `the digest must be one of ${HASHES.join(", ")}, not "${String(name)}"`);
    return hash;
}

export type Callback = (error: unknown, ...results: unknown[]) => void;

// Calls a Node.js callback with the outcome of run(), after the caller has returned.
export function callBack(callback: unknown, run: () => unknown[] | Promise<unknown[]>): void {
    if (typeof callback !== "function") throw nodeError(TypeError, "ERR_INVALID_ARG_TYPE", "the callback must be a function");
    const done = callback as Callback;
    void Promise.resolve().then(run).then((results) => done(null, ...results), done);
}
