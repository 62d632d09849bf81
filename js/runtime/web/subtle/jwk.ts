// JSON Web Keys (RFC 7517, RFC 7518 section 6, RFC 8037).

import { Encoding, host, KeyKind, KeyPart, type Curve } from "../../host";
import { CURVES, dataError, familyOf, FIELD_BYTES, hashNamed, type Algorithm, type Octets, type Params } from "./algorithms";
import type { Asymmetric, KeyOptions } from "./crypto_key";
import * as pkcs8 from "./pkcs8";

export const base64url = (bytes: Octets): string => host.encodeBytes(bytes, Encoding.Base64RawUrl);

export function member(jwk: Params, name: string): Uint8Array {
    const text = jwk[name];
    const bytes = typeof text === "string" ? host.decodeBytes(text, Encoding.Base64RawUrl) : undefined;
    if (bytes === undefined) throw dataError(`the JWK's "${name}" is not base64url`);
    return new Uint8Array(bytes);
}

// Octet key pair (OKP) kinds by curve name.
const OCTET_KINDS: Readonly<Record<string, KeyKind | undefined>> = {
    __proto__: null as never,
    Ed25519: KeyKind.Ed25519,
    Ed448: KeyKind.Ed448,
    X25519: KeyKind.X25519,
    X448: KeyKind.X448,
};

// "kty" values, indexed by KeyKind.
export const KTY = ["oct", "RSA", "EC", "OKP", "OKP", "OKP", "OKP"];

function ecPoint(jwk: Params, curve: number): Uint8Array | undefined {
    const [x, y] = [member(jwk, "x"), member(jwk, "y")];
    const size = FIELD_BYTES[curve] as number;
    if (x.length !== size || y.length !== size) return undefined;
    const point = new Uint8Array(1 + 2 * size);
    point[0] = 4;
    point.set(x, 1);
    point.set(y, 1 + size);
    return point;
}

// Returns the host key for a public JWK, or undefined if the JWK is invalid.
export function publicKeyOfJwk(jwk: Params): object | undefined {
    if (jwk.kty === "RSA") return host.keyRsa(member(jwk, "n"), member(jwk, "e"));
    if (jwk.kty === "OKP") {
        const kind = OCTET_KINDS[String(jwk.crv)];
        return kind === undefined ? undefined : host.keyRaw(kind, member(jwk, "x"));
    }
    const curve = jwk.kty === "EC" ? CURVES.indexOf(String(jwk.crv)) : -1;
    const point = curve < 0 ? undefined : ecPoint(jwk, curve);
    return point === undefined ? undefined : host.keyEc(curve as Curve, point);
}

// Returns the host key for a private JWK, or undefined if the JWK is invalid or its public part
// does not match.
export function privateKeyOfJwk(jwk: Params): object | undefined {
    const d = member(jwk, "d");
    if (jwk.kty === "RSA") return host.keyPkcs8(pkcs8.ofRsa(["n", "e", "d", "p", "q", "dp", "dq", "qi"].map((name) => member(jwk, name))));
    const kind = jwk.kty === "OKP" ? OCTET_KINDS[String(jwk.crv)] : undefined;
    const curve = jwk.kty === "EC" ? CURVES.indexOf(String(jwk.crv)) : -1;
    let privateKey: object | undefined;
    if (kind !== undefined) privateKey = host.keyPkcs8(pkcs8.ofOctets(kind, d));
    else if (d.length === FIELD_BYTES[curve]) privateKey = host.keyPkcs8(pkcs8.ofEc(curve, d));
    const publicKey = publicKeyOfJwk(jwk);
    if (privateKey === undefined || publicKey === undefined) return undefined;
    const [derivedPoint, givenPoint] = [privateKey, publicKey].map((key) => host.keyPart(key, KeyPart.Point) as ArrayBuffer) as [ArrayBuffer, ArrayBuffer];
    if (base64url(derivedPoint) !== base64url(givenPoint)) return undefined;
    return curve < 0 ? privateKey : host.keyPkcs8(pkcs8.ofEc(curve, d, new Uint8Array(derivedPoint)));
}

// Returns the valid "alg" values for an algorithm. Exports use the first.
function algNames({ name, hash, length, namedCurve }: Algorithm): string[] {
    const suffix = hashNamed((hash as Params | undefined)?.name)?.suffix ?? "";
    switch (name) {
        case "HMAC":
            return [`HS${suffix}`];
        case "RSASSA-PKCS1-v1_5":
            return [`RS${suffix}`];
        case "RSA-PSS":
            return [`PS${suffix}`];
        case "RSA-OAEP":
            return [suffix === "1" ? name : `${name}-${suffix}`];
        case "ECDSA":
            return [["ES256", "ES384", "ES512"][CURVES.indexOf(String(namedCurve))] as string];
        case "Ed25519":
        case "Ed448":
            return [name, "EdDSA"];
    }
    return name.startsWith("AES-") ? [`A${String(length)}${name.slice(4)}`] : [];
}

// Throws unless the JWK matches the algorithm and the requested usages and extractability.
export function checkJwk(jwk: Params, algorithm: Algorithm, r: KeyOptions): void {
    const { kind, usages, publicUsages } = familyOf(algorithm.name);
    const kty = KTY[kind] as string;
    const use = [...usages, ...publicUsages].includes("verify") ? "sig" : "enc";
    const alg = algNames(algorithm);
    if (jwk.kty !== kty) throw dataError(`the JWK's "kty" is not "${kty}"`);
    if (r.usages.length > 0 && jwk.use !== undefined && jwk.use !== use)
        throw dataError('the JWK\'s "use" does not allow these usages');
    const ops = jwk.key_ops;
    if (ops !== undefined) {
        if (!Array.isArray(ops) || new Set(ops).size !== ops.length) throw dataError('the JWK\'s "key_ops" is not a set');
        if (!r.usages.every((usage) => (ops as unknown[]).includes(usage)))
            throw dataError('the JWK\'s "key_ops" does not allow these usages');
    }
    if (jwk.ext === false && r.extractable) throw dataError("the JWK is not extractable");
    if (jwk.alg !== undefined && alg.length > 0 && !alg.includes(jwk.alg as string))
        throw dataError(`the JWK's "alg" is not "${alg.join('" or "')}"`);
    const crv = kind === KeyKind.Ec ? algorithm.namedCurve : algorithm.name;
    if (kind > KeyKind.Rsa && jwk.crv !== crv) throw dataError(`the JWK's "crv" is not "${String(crv)}"`);
}

export function privateMembers(p: Asymmetric): Params {
    const der = new Uint8Array(host.keyPart(p.key, KeyPart.Pkcs8) as ArrayBuffer);
    if (p.kind === KeyKind.Ec) return { d: base64url(pkcs8.ecMember(der)) };
    if (p.kind !== KeyKind.Rsa) return { d: base64url(pkcs8.octetsMember(der)) };
    const [d, first, second, dp, dq, qi] = pkcs8.rsaMembers(der).map(base64url);
    return { d, p: first, q: second, dp, dq, qi };
}

export function publicMembers(p: Asymmetric, algorithm: Algorithm): Params {
    const bytes = (part: KeyPart): ArrayBuffer => host.keyPart(p.key, part) as ArrayBuffer;
    if (p.kind === KeyKind.Rsa) return { n: base64url(bytes(KeyPart.Modulus)), e: base64url(bytes(KeyPart.Exponent)) };
    const point = new Uint8Array(bytes(KeyPart.Point));
    if (p.kind !== KeyKind.Ec) return { crv: algorithm.name, x: base64url(point) };
    const size = (point.length - 1) / 2;
    return { crv: algorithm.namedCurve, x: base64url(point.subarray(1, 1 + size)), y: base64url(point.subarray(1 + size)) };
}

// Builds a JWK from its key members.
function toJwk(algorithm: Algorithm, usages: readonly string[], members: Params): Params {
    const { kind } = familyOf(algorithm.name);
    const alg = kind === KeyKind.Ec ? undefined : algNames(algorithm)[0];
    return { kty: KTY[kind], ...members, ...(alg !== undefined && { alg }), key_ops: [...usages], ext: true };
}

export const jwkOfSecret = (secret: Uint8Array, algorithm: Algorithm, usages: readonly string[]): Params =>
    toJwk(algorithm, usages, { k: base64url(secret) });

export const jwkOfPair = (p: Asymmetric, algorithm: Algorithm, usages: readonly string[]): Params =>
    toJwk(algorithm, usages, { ...publicMembers(p, algorithm), ...(p.isPrivate === true && privateMembers(p)) });
