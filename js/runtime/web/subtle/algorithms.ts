// Algorithm names and parameters of crypto.subtle.

import { workersMode } from "../../workers_hook";
import { Curve, HashAlgorithm, KeyKind } from "../../host";
import { domException } from "../dom_exception";

export type Octets = ArrayBuffer | Uint8Array;
export type Params = Record<string, unknown>;
export type Algorithm = Params & { name: string };

export const dataError = (message: string): Error => domException("DataError", message);
export const notSupported = (message: string): Error => domException("NotSupportedError", message);
export const operationError = (message: string): Error => domException("OperationError", message);
export const syntaxError = (message: string): Error => domException("SyntaxError", message);
export const invalidAccess = (message: string): Error => domException("InvalidAccessError", message);

export function octets(value: unknown, what: string): Octets {
    if (value instanceof ArrayBuffer) return value;
    if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
    throw new TypeError(`${what} must be an ArrayBuffer or a view of one`);
}

// Converts an optional byte parameter.
export const optionalOctets = (value: unknown, what: string): Octets =>
    value === undefined ? new Uint8Array(0) : octets(value, what);

// Converts a parameter to an unsigned integer of at most that many bits.
export function integer(value: unknown, name: string, bits: number): number {
    const n = Math.trunc(Number(value));
    if (!(n >= 0 && n < 2 ** bits)) throw new TypeError(`${name} must be an unsigned ${bits}-bit integer`);
    return n;
}

export interface Hash {
    name: string;
    hash: HashAlgorithm;
    bytes: number;
    block: number; // block size in bytes, the default length of an HMAC key
    suffix: string; // of JWK algorithm names
}

const HASHES: readonly Hash[] = [
    { name: "SHA-1", hash: HashAlgorithm.Sha1, bytes: 20, block: 64, suffix: "1" },
    { name: "SHA-256", hash: HashAlgorithm.Sha256, bytes: 32, block: 64, suffix: "256" },
    { name: "SHA-384", hash: HashAlgorithm.Sha384, bytes: 48, block: 128, suffix: "384" },
    { name: "SHA-512", hash: HashAlgorithm.Sha512, bytes: 64, block: 128, suffix: "512" },
];

// The key type and allowed usages of an algorithm.
export interface Family {
    kind: KeyKind; // None: a secret key
    usages: readonly string[]; // of a secret or private key
    publicUsages: readonly string[];
}

const CIPHER = ["encrypt", "decrypt", "wrapKey", "unwrapKey"];
const DERIVE = ["deriveKey", "deriveBits"];
const secret = (usages: readonly string[]): Family => ({ kind: KeyKind.None, usages, publicUsages: [] });
const signing = (kind: KeyKind): Family => ({ kind, usages: ["sign"], publicUsages: ["verify"] });
const keyAgreement = (kind: KeyKind): Family => ({ kind, usages: DERIVE, publicUsages: [] });

export const FAMILIES: Readonly<Record<string, Family>> = {
    HMAC: secret(["sign", "verify"]),
    "AES-GCM": secret(CIPHER),
    "AES-CBC": secret(CIPHER),
    "AES-CTR": secret(CIPHER),
    "AES-KW": secret(["wrapKey", "unwrapKey"]),
    HKDF: secret(DERIVE),
    PBKDF2: secret(DERIVE),
    "RSASSA-PKCS1-v1_5": signing(KeyKind.Rsa),
    "RSA-PSS": signing(KeyKind.Rsa),
    "RSA-OAEP": { kind: KeyKind.Rsa, usages: ["decrypt", "unwrapKey"], publicUsages: ["encrypt", "wrapKey"] },
    ECDSA: signing(KeyKind.Ec),
    ECDH: keyAgreement(KeyKind.Ec),
    Ed25519: signing(KeyKind.Ed25519),
    Ed448: signing(KeyKind.Ed448),
    X25519: keyAgreement(KeyKind.X25519),
    X448: keyAgreement(KeyKind.X448),
};

export const familyOf = (name: string): Family => FAMILIES[name] as Family;

const named = (has: (family: Family, name: string) => boolean): string[] =>
    Object.entries(FAMILIES)
        .filter(([name, family]) => has(family, name))
        .map(([name]) => name);
const forUsage = (usage: string): string[] => named((f) => f.usages.includes(usage) || f.publicUsages.includes(usage));

const NAMES: Readonly<Record<string, readonly string[]>> = {
    digest: HASHES.map((h) => h.name),
    sign: forUsage("sign"),
    verify: forUsage("verify"),
    encrypt: forUsage("encrypt"),
    decrypt: forUsage("decrypt"),
    wrapKey: forUsage("wrapKey"),
    unwrapKey: forUsage("unwrapKey"),
    deriveBits: forUsage("deriveBits"),
    deriveKey: named((f) => f.kind === KeyKind.None), // the algorithm of the derived key
    generateKey: named((_, name) => name !== "HKDF" && name !== "PBKDF2"),
    importKey: Object.keys(FAMILIES),
};

const PARAMETERS =
    "additionalData context counter hash info iterations iv label length modulusLength namedCurve public publicExponent salt saltLength tagLength".split(" ");

export function nameOf(algorithm: unknown): string {
    if (typeof algorithm === "string") return algorithm;
    const name = algorithm === null || algorithm === undefined ? undefined : (algorithm as Params).name;
    if (name === undefined) throw new TypeError("the algorithm must be a name or an object with a name");
    return String(name);
}

// Returns true if the operation reads the "hash" parameter; otherwise it is ignored.
function needsHash(operation: string, name: string): boolean {
    const createsKey = operation === "generateKey" || operation === "importKey" || operation === "deriveKey";
    return createsKey ? /^(?:HMAC|RSA)/.test(name) : /^(?:ECDSA|HKDF|PBKDF2)$/.test(name);
}

// The registered name and the parameters of an algorithm ("normalize an algorithm").
export function normalize(operation: string, algorithm: unknown): Algorithm {
    const given = workersMode()?.algorithmName(nameOf(algorithm)) ?? nameOf(algorithm);
    const supported = NAMES[operation] as readonly string[];
    const name = supported.find((n) => n.toLowerCase() === given.toLowerCase());
    if (name === undefined)
        throw notSupported(`${operation}() supports ${supported.join(", ")}, not "${given.slice(0, 40)}"`);
    const normal: Algorithm = { name };
    if (typeof algorithm !== "string")
        for (const parameter of PARAMETERS) {
            const value = (algorithm as Params)[parameter];
            if (value === undefined) continue;
            if (parameter !== "hash") normal[parameter] = value;
            else if (needsHash(operation, name)) normal.hash = normalize("digest", value);
        }
    return normal;
}

export const hashNamed = (name: unknown): Hash | undefined => HASHES.find((h) => h.name === name);

// The parameter "hash" of a normalized algorithm.
export function hashOf({ name, hash }: Algorithm): Hash {
    if (hash === undefined) throw new TypeError(`${name} needs the parameter "hash"`);
    return hashNamed((hash as Algorithm).name) as Hash;
}

export const CURVES = ["P-256", "P-384", "P-521"];
export const FIELD_BYTES = [32, 48, 66];

export function curveOf(params: Params): Curve {
    const curve = CURVES.indexOf(String(params.namedCurve));
    if (params.namedCurve === undefined) throw new TypeError("namedCurve is missing");
    if (curve < 0) throw notSupported(`namedCurve must be one of ${CURVES.join(", ")}`);
    return curve as Curve;
}
