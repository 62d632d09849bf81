// PKCS #8: converts between the members of a private JWK (RFC 7518) and PrivateKeyInfo (RFC 5208).

import { KeyKind } from "../../host";

const INTEGER = 2;
const OCTETS = 4;
const BITS = 3;
const SEQUENCE = 0x30;
const TAGGED_1 = 0xa1;

type Bytes = Uint8Array;

const bytes = (...values: number[]): Bytes => new Uint8Array(values);

export function element(tag: number, ...parts: Bytes[]): Bytes {
    const length = parts.reduce((sum, p) => sum + p.length, 0);
    const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255];
    const out = new Uint8Array(1 + size.length + length);
    out.set([tag, ...size]);
    let at = 1 + size.length;
    for (const p of parts) {
        out.set(p, at);
        at += p.length;
    }
    return out;
}

export function withoutLeadingZeros(n: Bytes): Bytes {
    let from = 0;
    while (from < n.length - 1 && n[from] === 0) from++;
    return n.subarray(from);
}

export function integer(n: Bytes): Bytes {
    const plain = withoutLeadingZeros(n);
    return (plain[0] ?? 0) > 127 ? element(INTEGER, bytes(0), plain) : element(INTEGER, plain);
}

// Algorithm identifiers, without the sequence around them.
const RSA = bytes(6, 9, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 1, 1, 5, 0);
const EC = bytes(6, 7, 0x2a, 0x86, 0x48, 0xce, 0x3d, 2, 1);
// The last OID arc of each octet key pair kind (RFC 8410).
const OCTET_KINDS: Readonly<Partial<Record<KeyKind, number>>> = {
    [KeyKind.X25519]: 0x6e,
    [KeyKind.X448]: 0x6f,
    [KeyKind.Ed25519]: 0x70,
    [KeyKind.Ed448]: 0x71,
};
const CURVES = [
    bytes(6, 8, 0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7),
    bytes(6, 5, 0x2b, 0x81, 4, 0, 0x22),
    bytes(6, 5, 0x2b, 0x81, 4, 0, 0x23),
];

function privateKeyInfo(algorithm: Bytes[], key: Bytes): Bytes {
    return element(SEQUENCE, element(INTEGER, bytes(0)), element(SEQUENCE, ...algorithm), element(OCTETS, key));
}

// Wrap an RSAPrivateKey (RFC 8017) and an ECPrivateKey (RFC 5915), which names its curve.
export const ofPkcs1 = (der: Bytes): Bytes => privateKeyInfo([RSA], der);
export const ofSec1 = (der: Bytes): Bytes => privateKeyInfo([EC, contents(contents(der)[0] as Bytes)[2] as Bytes], der);

// n, e, d, p, q, dp, dq, qi
export const ofRsa = (members: readonly Bytes[]): Bytes =>
    privateKeyInfo([RSA], element(SEQUENCE, element(INTEGER, bytes(0)), ...members.map(integer)));

// If the public point is omitted, the host computes it from d.
export function ofEc(curve: number, d: Bytes, point?: Bytes): Bytes {
    const publicKey = point === undefined ? [] : [element(TAGGED_1, element(BITS, bytes(0), point))];
    return privateKeyInfo([EC, CURVES[curve] as Bytes], element(SEQUENCE, element(INTEGER, bytes(1)), element(OCTETS, d), ...publicKey));
}

export const ofOctets = (kind: KeyKind, d: Bytes): Bytes =>
    privateKeyInfo([bytes(6, 3, 0x2b, 0x65, OCTET_KINDS[kind] as number)], element(OCTETS, d));

// Returns the contents of consecutive DER elements.
export function contents(of: Bytes): Bytes[] {
    const out: Bytes[] = [];
    for (let at = 0; at < of.length; ) {
        let length = of[at + 1] as number;
        at += 2;
        if (length > 127) {
            const size = length & 127;
            length = of.subarray(at, at + size).reduce((sum, b) => sum * 256 + b, 0);
            at += size;
        }
        out.push(of.subarray(at, at + length));
        at += length;
    }
    return out;
}

// Returns the content of the inner private key: a sequence or an octet string, by key kind.
function innerKey(pkcs8: Bytes): Bytes {
    const parts = contents(contents(pkcs8)[0] as Bytes);
    return contents(parts[2] as Bytes)[0] as Bytes;
}

// d, p, q, dp, dq, qi
export const rsaMembers = (pkcs8: Bytes): Bytes[] => contents(innerKey(pkcs8)).slice(3).map(withoutLeadingZeros);
export const ecMember = (pkcs8: Bytes): Bytes => contents(innerKey(pkcs8))[1] as Bytes;
export const octetsMember = (pkcs8: Bytes): Bytes => innerKey(pkcs8);
