// ECDH and diffieHellman() of node:crypto, over OpenSSL.

import { createPrivateKey, der, KeyObject, privateKeyOf, publicKeyOf } from "./crypto_links";
import { bufferOf, bytesOf, host, nodeError, notSupported, output, type Options } from "./runtime";

const EC = 2; // KeyKind.Ec
const POINT = 3; // KeyPart.Point
const PKCS8 = 4; // KeyPart.Pkcs8

// In the order of Curve: the name, the bytes of a number, and the order of the group (SEC 2).
const CURVES: [name: string, size: number, order: bigint][] = [
    ["prime256v1", 32, 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n],
    ["secp384r1", 48, 0xffffffffffffffffffffffffffffffffffffffffffffffffc7634d81f4372ddf581a0db248b0a77aecec196accc52973n],
    ["secp521r1", 66, 0x1fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffa51868783bf2f966b7fcc0148f709a5d03bb5c9b8899c47aebb6fb71e91386409n],
];

export const getCurves = (): string[] => CURVES.map(([name]) => name);

function curveNamed(name: unknown): number {
    const curve = getCurves().indexOf(name as string);
    if (curve < 0) throw nodeError(TypeError, "ERR_CRYPTO_INVALID_CURVE", `the curve "${String(name)}" is not supported; getCurves() lists the others`);
    return curve;
}

// SEC 1, section 2.3.3
function pointOf(key: object, encoding: unknown, format: unknown = "uncompressed"): unknown {
    const point = new Uint8Array(host.keyPart(key, POINT) as ArrayBuffer);
    const parity = (point.at(-1) as number) & 1;
    if (format === "uncompressed") return output(point, encoding);
    if (format !== "compressed" && format !== "hybrid") throw nodeError(TypeError, "ERR_CRYPTO_ECDH_INVALID_FORMAT", `Invalid ECDH format: ${String(format)}`);
    point[0] = (format === "hybrid" ? 6 : 2) + parity;
    return output(format === "hybrid" ? point : point.subarray(0, (point.length + 1) / 2), encoding);
}

function peerOf(curve: number, given: Uint8Array): object {
    const isHybrid = given[0] === 6 + ((given.at(-1) ?? 0) & 1);
    const key = host.keyEc(curve, isHybrid ? Uint8Array.of(4, ...given.subarray(1, 140)) : given);
    if (key === undefined) throw nodeError(Error, "ERR_CRYPTO_ECDH_INVALID_PUBLIC_KEY", "Public key is not valid for specified curve");
    return key;
}

function secretOf(key: object, peer: object): ArrayBuffer {
    const secret = host.keyDerive(key, peer);
    if (secret === undefined) throw nodeError(Error, "ERR_CRYPTO_INCOMPATIBLE_KEY", "key agreement needs two keys of one curve: EC, X25519 or X448");
    return secret;
}

export class ECDH {
    readonly #curve: number;
    #key: object | undefined;

    constructor(curve: unknown) {
        this.#curve = curveNamed(curve);
    }

    static convertKey(key: unknown, curve: unknown, inputEncoding?: unknown, outputEncoding?: unknown, format?: unknown): unknown {
        return pointOf(peerOf(curveNamed(curve), bytesOf(key, inputEncoding)), outputEncoding, format);
    }

    #ownKey(): object {
        if (this.#key === undefined) throw nodeError(Error, "ERR_CRYPTO_OPERATION_FAILED", "call generateKeys() or setPrivateKey() first");
        return this.#key;
    }

    generateKeys(encoding?: unknown, format?: unknown): unknown {
        this.#key = host.keyGenerate(EC, this.#curve, "");
        return this.getPublicKey(encoding, format);
    }

    getPublicKey(encoding?: unknown, format?: unknown): unknown {
        return pointOf(this.#ownKey(), encoding, format);
    }

    getPrivateKey(encoding?: unknown): unknown {
        return output(der.withoutLeadingZeros(der.ecMember(new Uint8Array(host.keyPart(this.#ownKey(), PKCS8) as ArrayBuffer))), encoding);
    }

    setPrivateKey(key: unknown, encoding?: unknown): this {
        const [, size, order] = CURVES[this.#curve] as (typeof CURVES)[number];
        const hex = bufferOf(der.withoutLeadingZeros(bytesOf(key, encoding))).toString("hex").padStart(2 * size, "0");
        const number = hex.length > 2 * size ? 0n : BigInt(`0x${hex}`);
        if (number === 0n || number >= order) throw nodeError(RangeError, "ERR_CRYPTO_INVALID_KEYTYPE", "Private key is not valid for specified curve.");
        this.#key = privateKeyOf(createPrivateKey({ key: der.ofEc(this.#curve, bytesOf(hex, "hex")), format: "der", type: "pkcs8" })).key;
        return this;
    }

    setPublicKey(): never {
        throw notSupported("the deprecated ECDH.setPublicKey");
    }

    computeSecret(peer: unknown, inputEncoding?: unknown, outputEncoding?: unknown): unknown {
        return output(secretOf(this.#ownKey(), peerOf(this.#curve, bytesOf(peer, inputEncoding))), outputEncoding);
    }
}

export const createECDH = (curve: unknown): ECDH => new ECDH(curve);

export function diffieHellman({ privateKey, publicKey }: Options, callback?: unknown): Uint8Array {
    if (callback !== undefined) throw notSupported("node:crypto.diffieHellman with a callback");
    if (!(privateKey instanceof KeyObject) || !(publicKey instanceof KeyObject))
        throw nodeError(TypeError, "ERR_INVALID_ARG_VALUE", "privateKey and publicKey must be KeyObjects");
    return bufferOf(secretOf(privateKeyOf(privateKey).key, publicKeyOf(publicKey).key));
}
