// Signatures of node:crypto. The host has ECDSA signatures as r and s (IEEE P1363); Node.js
// defaults to DER.

import { HashAlgorithm, host, KeyKind, Scheme } from "../host";
import { FIELD_BYTES, type Params } from "../web/subtle/algorithms";
import type { Asymmetric } from "../web/subtle/crypto_key";
import { contents, element, integer, withoutLeadingZeros } from "../web/subtle/pkcs8";
import { bufferOf, bytesOf, callBack, concat, hashNamed, integerIn, nodeError, output, type NodeBuffer } from "./bytes";
import { privateKeyOf, publicKeyOf } from "./keys";

// OpenSSL's values.
export const constants = {
    RSA_PKCS1_PADDING: 1,
    RSA_PKCS1_PSS_PADDING: 6,
    RSA_PSS_SALTLEN_DIGEST: -1,
    RSA_PSS_SALTLEN_MAX_SIGN: -2,
    RSA_PSS_SALTLEN_AUTO: -2,
};

const SEQUENCE = 0x30;

interface Signing {
    scheme: Scheme;
    hash: HashAlgorithm;
    salt: number;
    isDer: boolean;
}

function signingOf(algorithm: unknown, key: Asymmetric, given: unknown): Signing {
    const { padding = constants.RSA_PKCS1_PADDING, saltLength = constants.RSA_PSS_SALTLEN_AUTO, dsaEncoding = "der" } = Object(given) as Params;
    const salt = integerIn(saltLength, "saltLength", -2, 2 ** 31 - 1);
    if (dsaEncoding !== "der" && dsaEncoding !== "ieee-p1363") throw nodeError(TypeError, "ERR_INVALID_ARG_VALUE", 'dsaEncoding must be "der" or "ieee-p1363"');
    if (key.kind === KeyKind.Ec) return { scheme: Scheme.Ecdsa, hash: hashNamed(algorithm ?? "sha256"), salt, isDer: dsaEncoding !== "ieee-p1363" };
    if (key.kind !== KeyKind.Rsa) {
        if (algorithm != null) throw nodeError(Error, "ERR_CRYPTO_UNSUPPORTED_OPERATION", "this key takes null as the algorithm");
        return { scheme: Scheme.Eddsa, hash: HashAlgorithm.None, salt, isDer: false };
    }
    if (padding !== constants.RSA_PKCS1_PADDING && padding !== constants.RSA_PKCS1_PSS_PADDING)
        throw nodeError(Error, "ERR_CRYPTO_UNSUPPORTED_OPERATION", "padding must be RSA_PKCS1_PADDING or RSA_PKCS1_PSS_PADDING");
    return { scheme: padding === constants.RSA_PKCS1_PADDING ? Scheme.Pkcs1 : Scheme.Pss, hash: hashNamed(algorithm ?? "sha256"), salt, isDer: false };
}

const toDer = (raw: Uint8Array): Uint8Array => element(SEQUENCE, integer(raw.subarray(0, raw.length / 2)), integer(raw.subarray(raw.length / 2)));

// Returns undefined unless der is the one valid encoding of its numbers.
function fromDer(der: Uint8Array, size: number): Uint8Array | undefined {
    if (der.length > 2 * size + 9) return undefined;
    const numbers = contents(contents(der)[0] ?? new Uint8Array(0)).map(withoutLeadingZeros);
    if (numbers.length !== 2 || numbers.some((n) => n.length > size)) return undefined;
    const raw = new Uint8Array(2 * size);
    numbers.forEach((n, i) => raw.set(n, (i + 1) * size - n.length));
    return host.equalBytes(toDer(raw), der) ? raw : undefined;
}

function signNow(algorithm: unknown, data: unknown, given: unknown): NodeBuffer {
    const key = privateKeyOf(given);
    const { scheme, hash, salt, isDer } = signingOf(algorithm, key, given);
    const signature = host.keySign(key.key, scheme, hash, salt, bytesOf(data));
    if (signature === undefined) throw nodeError(Error, "ERR_CRYPTO_OPERATION_FAILED", "this key cannot sign with this digest and salt");
    return bufferOf(isDer ? toDer(new Uint8Array(signature)) : signature);
}

function verifyNow(algorithm: unknown, data: unknown, given: unknown, signature: Uint8Array): boolean {
    const key = publicKeyOf(given);
    const { scheme, hash, salt, isDer } = signingOf(algorithm, key, given);
    const raw = isDer ? fromDer(signature, FIELD_BYTES[key.size] as number) : signature;
    return raw !== undefined && host.keyVerify(key.key, scheme, hash, salt, raw, bytesOf(data));
}

export function sign(algorithm: unknown, data: unknown, key: unknown, callback?: unknown): NodeBuffer | void {
    return callback === undefined ? signNow(algorithm, data, key) : callBack(callback, () => [signNow(algorithm, data, key)]);
}

export function verify(algorithm: unknown, data: unknown, key: unknown, signature: unknown, callback?: unknown): boolean | void {
    const run = (): boolean => verifyNow(algorithm, data, key, bytesOf(signature));
    return callback === undefined ? run() : callBack(callback, () => [run()]);
}

// The input of a Sign or Verify.
class Message {
    protected readonly parts: Uint8Array[] = [];

    constructor(protected readonly algorithm: unknown) {
        hashNamed(algorithm);
    }

    update(data: unknown, encoding?: unknown): this {
        this.parts.push(new Uint8Array(bytesOf(data, encoding)));
        return this;
    }

    write(data: unknown, encoding?: unknown): boolean {
        this.update(data, encoding);
        return true;
    }

    end(data?: unknown, encoding?: unknown): this {
        return data === undefined ? this : this.update(data, encoding);
    }
}

export class Sign extends Message {
    sign(key: unknown, encoding?: unknown): NodeBuffer | string {
        return output(signNow(this.algorithm, concat(this.parts), key), encoding);
    }
}

export class Verify extends Message {
    verify(key: unknown, signature: unknown, encoding?: unknown): boolean {
        return verifyNow(this.algorithm, concat(this.parts), key, bytesOf(signature, encoding));
    }
}
