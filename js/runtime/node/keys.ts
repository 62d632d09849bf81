// Key objects of node:crypto, over the keys of crypto.subtle.

import { Encoding, host, KeyKind, KeyPart } from "../host";
import { CURVES, type Params } from "../web/subtle/algorithms";
import { CryptoKey, keyOf, type Asymmetric, type Material } from "../web/subtle/crypto_key";
import { base64url, KTY, privateKeyOfJwk, privateMembers, publicKeyOfJwk, publicMembers } from "../web/subtle/jwk";
import { contents, element, ofPkcs1, ofSec1 } from "../web/subtle/pkcs8";
import { bufferOf, bytesOf, integerIn, nodeError, type NodeBuffer } from "./bytes";

// By KeyKind, and by Curve.
const KINDS = ["", "rsa", "ec", "ed25519", "ed448", "x25519", "x448"];
const OPENSSL_CURVES = ["prime256v1", "secp384r1", "secp521r1"];
const SEQUENCE = 0x30;

const constructorToken = {};
const unsupported = (message: string): Error => nodeError(Error, "ERR_OSSL_UNSUPPORTED", message);

export let materialOf: (key: KeyObject) => Material;

function toPem(label: string, der: ArrayBuffer): string {
    return `-----BEGIN ${label}-----\n${host.encodeBytes(der, Encoding.Base64).replace(/.{1,64}/g, "$&\n")}-----END ${label}-----\n`;
}

function toJwk(m: Material): Params {
    if ("secret" in m) return { kty: "oct", k: base64url(m.secret) };
    const name = (KINDS[m.kind] as string).replace(/^./, (first) => first.toUpperCase());
    return { kty: KTY[m.kind], ...publicMembers(m, { name, namedCurve: CURVES[m.size] }), ...(m.isPrivate === true && privateMembers(m)) };
}

export class KeyObject {
    readonly #material: Material;

    constructor(given: unknown, material: Material) {
        if (given !== constructorToken) throw new TypeError("Illegal constructor");
        this.#material = material;
    }

    static {
        materialOf = (key) => key.#material;
    }

    static from(key: unknown): KeyObject {
        if (!(key instanceof CryptoKey)) throw nodeError(TypeError, "ERR_INVALID_ARG_TYPE", "the key must be a CryptoKey");
        // A KeyObject can always be exported.
        if (!key.extractable) throw nodeError(TypeError, "ERR_INVALID_ARG_VALUE", "the CryptoKey must be extractable");
        return new KeyObject(constructorToken, keyOf(key));
    }

    get [Symbol.toStringTag](): string {
        return "KeyObject";
    }

    get type(): string {
        if ("secret" in this.#material) return "secret";
        return this.#material.isPrivate === true ? "private" : "public";
    }

    get symmetricKeySize(): number | undefined {
        return "secret" in this.#material ? this.#material.secret.length : undefined;
    }

    get asymmetricKeyType(): string | undefined {
        return "secret" in this.#material ? undefined : KINDS[this.#material.kind];
    }

    get asymmetricKeyDetails(): Params | undefined {
        const m = this.#material;
        if ("secret" in m) return undefined;
        if (m.kind !== KeyKind.Rsa) return m.kind === KeyKind.Ec ? { namedCurve: OPENSSL_CURVES[m.size] } : {};
        const exponent = host.encodeBytes(host.keyPart(m.key, KeyPart.Exponent) as ArrayBuffer, Encoding.Hex);
        return { modulusLength: m.size, publicExponent: BigInt(`0x${exponent}`) };
    }

    export({ format, type, cipher, passphrase }: Params = {}): NodeBuffer | string | Params {
        const m = this.#material;
        if ((cipher ?? passphrase) != null) throw unsupported("the options cipher and passphrase are not supported");
        if (format === "jwk") return toJwk(m);
        if ("secret" in m && (format ?? "buffer") !== "buffer") throw unsupported('a secret key is exported as "buffer" or "jwk"');
        if ("secret" in m) return bufferOf(m.secret);
        const own = m.isPrivate === true ? "pkcs8" : "spki";
        if (type !== own || (format !== "pem" && format !== "der"))
            throw unsupported(`a ${this.type} key is exported as "jwk", or as "${own}" in "pem" or "der"`);
        const der = host.keyPart(m.key, m.isPrivate === true ? KeyPart.Pkcs8 : KeyPart.Spki) as ArrayBuffer;
        return format === "der" ? bufferOf(der) : toPem(`${this.type.toUpperCase()} KEY`, der);
    }

    equals(other: KeyObject): boolean {
        return host.equalBytes(JSON.stringify(toJwk(this.#material)), JSON.stringify(toJwk(materialOf(other))));
    }
}

function ofHostKey(key: object | undefined, isPrivate: boolean): KeyObject {
    const kind = key === undefined ? KeyKind.None : host.keyKind(key);
    if (key === undefined || kind === KeyKind.None) throw unsupported("the key is invalid, or of an unsupported type");
    return new KeyObject(constructorToken, { key, kind, size: host.keySize(key), isPrivate });
}

const fieldsOf = (sequence: Uint8Array): Uint8Array[] => contents(contents(sequence)[0] as Uint8Array);

// RFC 5280, section 4.1. Version 1 omits the first field.
function spkiOfCertificate(der: Uint8Array): Uint8Array {
    const signed = fieldsOf(der)[0] as Uint8Array;
    return element(SEQUENCE, contents(signed)[signed[0] === 0xa0 ? 6 : 5] as Uint8Array);
}

// By PEM label.
const DECODERS: Readonly<Record<string, ((der: Uint8Array) => object | undefined) | undefined>> = {
    "PRIVATE KEY": (der) => host.keyPkcs8(der),
    "RSA PRIVATE KEY": (der) => host.keyPkcs8(ofPkcs1(der)),
    "EC PRIVATE KEY": (der) => host.keyPkcs8(ofSec1(der)),
    "PUBLIC KEY": (der) => host.keySpki(der),
    "RSA PUBLIC KEY": (der) => host.keyRsa(...(fieldsOf(der) as [Uint8Array, Uint8Array])),
    CERTIFICATE: (der) => host.keySpki(spkiOfCertificate(der)),
};

function decode(label: string, der: Uint8Array): KeyObject {
    let key: object | undefined;
    try {
        key = DECODERS[label]?.(der);
    } catch {
        // malformed DER lacks a field
    }
    return ofHostKey(key, label.endsWith("PRIVATE KEY"));
}

function parse(given: unknown, wantsPrivate: boolean): KeyObject {
    const isOptions = typeof given === "object" && given !== null && "key" in given;
    const { key, format, type, encoding } = isOptions ? (given as Params) : ({ key: given } as Params);
    if (key instanceof KeyObject) return key;
    if (key instanceof CryptoKey) return KeyObject.from(key);
    if (format === "jwk") return wantsPrivate ? ofHostKey(privateKeyOfJwk(key as Params), true) : ofHostKey(publicKeyOfJwk(key as Params), false);
    const bytes = bytesOf(key, encoding);
    if (format === "der") {
        const labels: Params = { pkcs8: "PRIVATE KEY", sec1: "EC PRIVATE KEY", spki: "PUBLIC KEY", pkcs1: `RSA ${wantsPrivate ? "PRIVATE" : "PUBLIC"} KEY` };
        return decode(String(labels[String(type)]), bytes);
    }
    const blocks = bufferOf(bytes).toString("latin1").matchAll(/-----BEGIN ([A-Z ]+)-----([\s\w+/=]*)-----END \1-----/g);
    for (const [, label = "", text = ""] of blocks)
        if (DECODERS[label] !== undefined && (!wantsPrivate || label.endsWith("PRIVATE KEY"))) return decode(label, bytesOf(text.replace(/\s/g, ""), "base64"));
    throw unsupported(`the PEM text has no ${wantsPrivate ? "unencrypted private" : "public"} key`);
}

function asymmetricOf(key: KeyObject, wantsPrivate: boolean): Asymmetric {
    const m = materialOf(key);
    if ("secret" in m || (wantsPrivate && m.isPrivate !== true))
        throw nodeError(TypeError, "ERR_CRYPTO_INVALID_KEY_OBJECT_TYPE", `a ${key.type} key cannot be used as a ${wantsPrivate ? "private" : "public"} key`);
    return m;
}

export const privateKeyOf = (given: unknown): Asymmetric => asymmetricOf(parse(given, true), true);
export const publicKeyOf = (given: unknown): Asymmetric => ({ ...asymmetricOf(parse(given, false), false), isPrivate: false });

export const createPrivateKey = (given: unknown): KeyObject => new KeyObject(constructorToken, privateKeyOf(given));
export const createPublicKey = (given: unknown): KeyObject => new KeyObject(constructorToken, publicKeyOf(given));

export function createSecretKey(key: unknown, encoding?: unknown): KeyObject {
    return new KeyObject(constructorToken, { secret: new Uint8Array(bytesOf(key, encoding)) });
}

// Returns the bytes of a secret that is given as data or as a key.
export function secretOf(key: unknown, encoding?: unknown): Uint8Array {
    if (!(key instanceof KeyObject) && !(key instanceof CryptoKey)) return bytesOf(key, encoding);
    const m = materialOf(key instanceof KeyObject ? key : KeyObject.from(key));
    if ("secret" in m) return m.secret;
    throw nodeError(TypeError, "ERR_CRYPTO_INVALID_KEY_OBJECT_TYPE", `a ${key.type} key cannot be used as a secret`);
}

function sizeOf(kind: KeyKind, { modulusLength, namedCurve, paramEncoding = "named" }: Params): number {
    if (paramEncoding !== "named") throw unsupported('paramEncoding must be "named"');
    if (kind === KeyKind.Rsa) return integerIn(modulusLength, "modulusLength", 512, 4096);
    const curve = Math.max(CURVES.indexOf(String(namedCurve)), OPENSSL_CURVES.indexOf(String(namedCurve)));
    if (kind === KeyKind.Ec && curve < 0) throw unsupported(`namedCurve must be one of ${CURVES.join(", ")}`);
    return Math.max(curve, 0);
}

export function generateKeyPairSync(type: unknown, options: Params = {}): { publicKey: unknown; privateKey: unknown } {
    const kind = KINDS.indexOf(String(type));
    if (kind <= 0) throw unsupported(`the key type must be one of ${KINDS.slice(1).join(", ")}`);
    const exponent = integerIn(options.publicExponent ?? 65537, "publicExponent", 3, 2 ** 32 - 1);
    const key = host.keyGenerate(kind, sizeOf(kind, options), bytesOf(exponent.toString(16).padStart(8, "0"), "hex"));
    const encoded = (k: KeyObject, encoding: unknown): unknown => (encoding === undefined ? k : k.export(encoding as Params));
    return { publicKey: encoded(ofHostKey(key, false), options.publicKeyEncoding), privateKey: encoded(ofHostKey(key, true), options.privateKeyEncoding) };
}
