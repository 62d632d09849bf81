// crypto.subtle: SubtleCrypto of the Web Cryptography API.

import { encode, utf8 } from "../../bytes";
import { hashForm, host, HashAlgorithm, KeyKind } from "../../host";
import { exposed } from "../interface";
import { dataError, familyOf, hashNamed, integer, invalidAccess, nameOf, normalize, octets, syntaxError, type Octets, type Params } from "./algorithms";
import { cipher } from "./ciphers";
import { CryptoKey, slotsFor, slotsOf } from "./crypto_key";
import { derivation } from "./derivations";
import { exportPair, generatePair, importPair, isPrivateKey, type CryptoKeyPair } from "./asymmetric_keys";
import { exportSecret, generateSecret, importSecret, lengthOf } from "./secret_keys";
import { sign, verify } from "./signatures";

export { CryptoKey };

const USAGES = ["encrypt", "decrypt", "sign", "verify", "deriveKey", "deriveBits", "wrapKey", "unwrapKey"];

function usagesOf(given: unknown, allowed: readonly string[]): string[] {
    if (given === null || typeof given !== "object" || !(Symbol.iterator in given))
        throw new TypeError("usages must be an array");
    const usages = Array.from(given as Iterable<unknown>, String);
    for (const usage of usages) {
        if (!USAGES.includes(usage)) throw new TypeError(`"${usage}" is not a key usage`);
        if (!allowed.includes(usage)) throw syntaxError(`this key cannot have the usage "${usage}"`);
    }
    return USAGES.filter((usage) => usages.includes(usage));
}

function formatOf(format: unknown): string {
    const form = String(format);
    if (!["raw", "spki", "pkcs8", "jwk"].includes(form)) throw new TypeError(`"${form}" is not a key format`);
    return form;
}

function importKey(format: unknown, data: unknown, algorithm: unknown, extractable: unknown, usages: unknown): CryptoKey {
    const form = formatOf(format);
    const normal = normalize("importKey", algorithm);
    const isBytes = data instanceof ArrayBuffer || ArrayBuffer.isView(data);
    if (form === "jwk" ? isBytes || typeof data !== "object" || data === null : !isBytes)
        throw new TypeError(form === "jwk" ? "a JWK must be an object" : "the key data must be an ArrayBuffer or a view of one");
    const family = familyOf(normal.name);
    const isSecret = family.kind === KeyKind.None;
    const allowed = isSecret || isPrivateKey(form, data) ? family.usages : family.publicUsages;
    const options = { algorithm: normal, extractable: Boolean(extractable), usages: usagesOf(usages, allowed) };
    return (isSecret ? importSecret : importPair)(form, data, options);
}

function exportKey(format: unknown, key: unknown): ArrayBuffer | Params {
    const form = formatOf(format);
    const slots = slotsOf(key);
    const { material } = slots;
    if (!slots.extractable) throw invalidAccess("the key is not extractable");
    return "secret" in material ? exportSecret(slots, material.secret, form) : exportPair(slots, material, form);
}

function generateKey(algorithm: unknown, extractable: unknown, usages: unknown): CryptoKey | CryptoKeyPair {
    const normal = normalize("generateKey", algorithm);
    const family = familyOf(normal.name);
    const allowed = [...family.usages, ...family.publicUsages];
    const options = { algorithm: normal, extractable: Boolean(extractable), usages: usagesOf(usages, allowed) };
    return (family.kind === KeyKind.None ? generateSecret : generatePair)(options);
}

function digest(algorithm: unknown, data: unknown): ArrayBuffer {
    // MD5 is an extension of Cloudflare Workers, for checksums: no key algorithm takes it.
    const isMd5 = /^md5$/i.test(nameOf(algorithm));
    const hash = isMd5 ? HashAlgorithm.Md5 : (hashNamed(normalize("digest", algorithm).name)?.hash as HashAlgorithm);
    return host.hashOnce(hashForm(hash), octets(data, "the data")) as ArrayBuffer;
}

function crypt(usage: "encrypt" | "decrypt", algorithm: unknown, key: unknown, data: unknown): ArrayBuffer {
    const normal = normalize(usage, algorithm);
    const run = cipher(usage === "encrypt", normal);
    const bytes = octets(data, "the data");
    return run(slotsFor(key, normal, usage), bytes);
}

// Serializes a JWK, padded with spaces to a multiple of 8 bytes for AES-KW.
function paddedJwk(jwk: Params): Uint8Array {
    const text = JSON.stringify(jwk);
    const remainder = encode(text).length % 8;
    return encode(remainder === 0 ? text : `${text.slice(0, -1)}${" ".repeat(8 - remainder)}}`);
}

function wrapKey(format: unknown, key: unknown, wrappingKey: unknown, algorithm: unknown): ArrayBuffer {
    const form = formatOf(format);
    const normal = normalize("wrapKey", algorithm);
    const run = cipher(true, normal);
    const slots = slotsFor(wrappingKey, normal, "wrapKey");
    const exported = exportKey(form, key);
    return run(slots, form === "jwk" ? paddedJwk(exported as Params) : (exported as ArrayBuffer));
}

function parseJwk(bytes: ArrayBuffer): unknown {
    let jwk: unknown;
    try {
        jwk = JSON.parse(utf8(new Uint8Array(bytes)));
    } catch {
        // reported below
    }
    if (typeof jwk !== "object" || jwk === null) throw dataError("the data is not a JWK");
    return jwk;
}

function unwrapKey(...args: [format: unknown, data: unknown, key: unknown, algorithm: unknown, keyAlgorithm: unknown, extractable: unknown, usages: unknown]): CryptoKey {
    const [format, data, key, algorithm, keyAlgorithm, extractable, usages] = args;
    const form = formatOf(format);
    const normal = normalize("unwrapKey", algorithm);
    const run = cipher(false, normal);
    const bytes: Octets = octets(data, "the data");
    normalize("importKey", keyAlgorithm);
    const result = run(slotsFor(key, normal, "unwrapKey"), bytes);
    return importKey(form, form === "jwk" ? parseJwk(result) : result, keyAlgorithm, extractable, usages);
}

function deriveBits(algorithm: unknown, key: unknown, length?: unknown): ArrayBuffer {
    const normal = normalize("deriveBits", algorithm);
    const run = derivation(normal);
    const bits = length === undefined || length === null ? undefined : integer(length, "length", 32);
    return run(slotsFor(key, normal, "deriveBits"), bits).buffer as ArrayBuffer;
}

function deriveKey(algorithm: unknown, key: unknown, keyAlgorithm: unknown, extractable: unknown, usages: unknown): CryptoKey {
    const normal = normalize("deriveBits", algorithm);
    const run = derivation(normal);
    const wanted = normalize("deriveKey", keyAlgorithm);
    const slots = slotsFor(key, normal, "deriveKey");
    return importKey("raw", run(slots, lengthOf(wanted)), keyAlgorithm, extractable, usages);
}

const constructorToken = {};

export class SubtleCrypto {
    constructor(given?: unknown) {
        if (given !== constructorToken) throw new TypeError("Illegal constructor");
    }

    // An extension of Cloudflare Workers. Unlike the other methods, it is synchronous.
    timingSafeEqual(a: unknown, b: unknown): boolean {
        const [first, second] = [octets(a, "the first argument"), octets(b, "the second argument")];
        if (first.byteLength !== second.byteLength) throw new TypeError("timingSafeEqual() takes buffers of the same length");
        return host.equalBytes(first, second);
    }
}

// Each method with its number of required arguments.
const METHODS: Readonly<Record<string, [count: number, run: (...args: never[]) => unknown]>> = {
    digest: [2, digest],
    importKey: [5, importKey],
    exportKey: [2, exportKey],
    generateKey: [3, generateKey],
    sign: [3, sign],
    verify: [4, verify],
    encrypt: [3, (...args: [unknown, unknown, unknown]) => crypt("encrypt", ...args)],
    decrypt: [3, (...args: [unknown, unknown, unknown]) => crypt("decrypt", ...args)],
    wrapKey: [4, wrapKey],
    unwrapKey: [7, unwrapKey],
    deriveBits: [2, deriveBits],
    deriveKey: [5, deriveKey],
};

// Validation errors also become rejections.
for (const [name, [count, run]] of Object.entries(METHODS)) {
    const method = (...args: never[]): Promise<unknown> =>
        new Promise((resolve) => {
            if (args.length < count) throw new TypeError(`${name}() takes ${count} arguments`);
            resolve(run(...args));
        });
    Object.defineProperty(SubtleCrypto.prototype, name, { value: exposed(name, method), writable: true, configurable: true });
}

export const subtle = new SubtleCrypto(constructorToken);
