// Certificates as node:tls presents them, and its check of the server's name.

import type { X509Certificate } from "../../node/certificate";
import { findBuiltin } from "../node/registry";
import { Buffer } from "../web/buffer";
import { isIP, isSameAddress } from "./addresses";
import { codedError } from "./connection";

export interface PeerCertificate {
    subject?: Record<string, string | string[] | undefined>;
    subjectaltname?: string;
    issuerCertificate?: PeerCertificate | undefined;
}

// data is PEM or DER.
export function parseCertificate(data: unknown): X509Certificate {
    return new (findBuiltin("crypto") as { X509Certificate: typeof X509Certificate }).X509Certificate(data);
}

// Each certificate of the result has the next as its issuerCertificate. chain is DER in base64.
export function parseChain(chain: string[]): X509Certificate[] {
    const all = chain.map((der) => parseCertificate(Buffer.from(der, "base64")));
    return all.map((certificate, i) => Object.defineProperty(certificate, "issuerCertificate", { value: all[i + 1] }));
}

// Returns the first certificate, linked to its issuers. A root is its own issuer.
export function linkedCertificates(chain: X509Certificate[]): PeerCertificate {
    const all = chain.map((certificate) => certificate.toLegacyObject() as PeerCertificate);
    for (const [i, certificate] of chain.entries()) {
        const issuer = all[i + 1] ?? (certificate.checkIssued(certificate) ? all[i] : undefined);
        if (issuer !== undefined) (all[i] as PeerCertificate).issuerCertificate = issuer;
    }
    return all[0] ?? {};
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
    const isListed = isIP(name) !== 0 ? valuesOf("IP Address:").some((ip) => isSameAddress(ip, name)) : patterns.some((pattern) => matches(name, normal(pattern)));
    if (isListed) return undefined;
    const reason = `${name} is not among the certificate's names: ${cert.subjectaltname ?? patterns.join(", ")}`;
    return Object.assign(codedError("ERR_TLS_CERT_ALTNAME_INVALID", reason), { reason, host: hostname, cert });
}
