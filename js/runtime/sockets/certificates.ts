// Peer certificates as node:tls presents them, and its check of the server's name.

import { Encoding, HashAlgorithm, hashForm, host } from "../host";
import { Buffer } from "../web/buffer";
import { isIP } from "./addresses";
import { codedError, type Certificate } from "./connection";

type Name = Record<string, string | string[] | undefined>;

export interface PeerCertificate {
    subject?: Name;
    subjectaltname?: string;
}

function nameOf(attributes: [string, string][]): Name {
    const name = Object.create(null) as Name;
    for (const [key, value] of attributes) name[key] = name[key] === undefined ? value : [name[key], value].flat();
    return name;
}

// A comma in a name must not read as the start of another.
const quoted = (value: string): string => (/^[!#-+\--~]*$/.test(value) ? value : JSON.stringify(value).replaceAll(",", "\\u002c"));

export function peerCertificate(c: Certificate): PeerCertificate {
    const raw = Buffer.from(c.der, "base64") as Uint8Array;
    const fingerprint = (algorithm: HashAlgorithm): string =>
        (host.hashOnce(hashForm(algorithm, Encoding.Hex), raw) as string).toUpperCase().replace(/..(?!$)/g, "$&:");
    const all = {
        subject: nameOf(c.subject),
        issuer: nameOf(c.issuer),
        ...(c.names.length > 0 && { subjectaltname: c.names.map(([kind, value]) => `${kind}:${quoted(value)}`).join(", ") }),
        valid_from: c.from,
        valid_to: c.to,
        fingerprint: fingerprint(HashAlgorithm.Sha1),
        fingerprint256: fingerprint(HashAlgorithm.Sha256),
        fingerprint512: fingerprint(HashAlgorithm.Sha512),
        serialNumber: c.serial,
        raw,
    };
    return all;
}

const normal = (name: string): string => name.toLowerCase().replace(/\.$/, "");

// A wildcard stands for the first label, under a name of at least two.
function matches(name: string, pattern: string): boolean {
    const dot = name.indexOf(".");
    return name === pattern || (dot > 0 && pattern === `*${name.slice(dot)}` && name.includes(".", dot + 1));
}

export function checkServerIdentity(hostname: string, cert: PeerCertificate): Error | undefined {
    const name = normal(String(hostname));
    const entries = cert.subjectaltname?.split(", ") ?? [];
    const valuesOf = (kind: string): string[] => entries.filter((entry) => entry.startsWith(kind)).map((entry) => entry.slice(kind.length));
    const patterns = valuesOf("DNS:").length > 0 ? valuesOf("DNS:") : [cert.subject?.CN ?? []].flat();
    if (isIP(name) !== 0 ? valuesOf("IP Address:").includes(name) : patterns.some((pattern) => matches(name, normal(pattern)))) return undefined;
    const reason = `${name} is not among the certificate's names: ${cert.subjectaltname ?? patterns.join(", ")}`;
    return Object.assign(codedError("ERR_TLS_CERT_ALTNAME_INVALID", reason), { reason, host: hostname, cert });
}
