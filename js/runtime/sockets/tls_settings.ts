// The TLS options of Node.js, translated for the host. An option that would change the security of the connection
// and has no translation is an error.

import { host } from "../host";
import { codedError, type TlsSettings } from "./connection";

type Pem = string | ArrayBufferView | { pem: Pem } | Pem[];

export interface TlsOptions {
    ca?: Pem;
    cert?: Pem;
    key?: Pem;
    crl?: Pem;
    servername?: string;
    host?: string;
    rejectUnauthorized?: boolean;
    minVersion?: string;
    maxVersion?: string;
    secureOptions?: number;
    ALPNProtocols?: string[] | Uint8Array;
    secureContext?: SecureContext;
}

const UNSUPPORTED = ["pfx", "passphrase", "ciphers", "sigalgs", "ecdhCurve", "secureProtocol", "pskCallback", "privateKeyEngine", "clientCertEngine", "requestOCSP"];
const VERSIONS = ["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"];
// The bits of secureOptions that forbid something here. The others concern older versions, or loosen a check.
const NO_TLS_1_2 = 0x08000000;
const NO_TLS_1_3 = 0x20000000;

function textOf(pem: Pem | null | undefined, name: string): string {
    if (pem === undefined || pem === null) return "";
    if (typeof pem === "string") return pem;
    if (Array.isArray(pem)) return pem.map((part) => textOf(part, name)).join("\n");
    if (ArrayBuffer.isView(pem)) return host.decode(pem, false) ?? "";
    if (typeof pem === "object" && "pem" in pem) return textOf(pem.pem, name);
    throw codedError("ERR_INVALID_ARG_TYPE", `the TLS option ${name} must be PEM text, a Buffer, or an array of them`, TypeError);
}

function versionOf(version: string | undefined, lowest: number): string | undefined {
    if (version == null || VERSIONS.indexOf(version) >= lowest) return version;
    throw codedError("ERR_TLS_INVALID_PROTOCOL_VERSION", `unsupported TLS version ${version}: use TLSv1.2 or TLSv1.3`, TypeError);
}

export class SecureContext {
    readonly #settings: object;

    constructor(options: TlsOptions = {}) {
        for (const name of UNSUPPORTED)
            if ((options as Record<string, unknown>)[name]) throw codedError("ERR_OPTION_NOT_IMPLEMENTED", `the TLS option ${name} is not supported`);
        const [ca, crl, cert, key] = (["ca", "crl", "cert", "key"] as const).map((name) => textOf(options[name], name));
        if (crl !== "" && ca === "") throw codedError("ERR_MISSING_OPTION", "the TLS option crl needs ca", TypeError);
        if ((cert === "") !== (key === "")) throw codedError("ERR_MISSING_OPTION", "the TLS options cert and key need each other", TypeError);
        const bits = options.secureOptions ?? 0;
        this.#settings = {
            trustsNoCa: ca === "" && Boolean(options.ca), // such as []
            ca: crl === "" ? ca : `${ca}\n${crl}`,
            cert,
            key,
            needsTls13: versionOf(options.minVersion, 0) === "TLSv1.3" || (bits & NO_TLS_1_2) !== 0,
            forbidsTls13: versionOf(options.maxVersion, 2) === "TLSv1.2" || (bits & NO_TLS_1_3) !== 0,
        };
    }

    static settingsOf(context: SecureContext): object {
        if (!(#settings in context)) throw codedError("ERR_TLS_INVALID_CONTEXT", "secureContext must come from tls.createSecureContext()", TypeError);
        return context.#settings;
    }
}

function protocolsOf(protocols: TlsOptions["ALPNProtocols"]): Uint8Array {
    if (protocols instanceof Uint8Array) return protocols;
    const names = (protocols ?? []).map((name) => new Uint8Array(host.encode(name)));
    if (names.some((name) => name.length === 0 || name.length > 255)) throw codedError("ERR_OUT_OF_RANGE", "an ALPN protocol must have 1 to 255 bytes", RangeError);
    return Uint8Array.from(names.flatMap((name) => [name.length, ...name]));
}

// skipsName: the caller checks the server's name itself.
export function tlsSettings(options: TlsOptions, skipsName: boolean): TlsSettings {
    const json = JSON.stringify({
        ...SecureContext.settingsOf(options.secureContext ?? new SecureContext(options)),
        name: String(options.servername || options.host || ""),
        allowsUnverified: options.rejectUnauthorized === false,
        skipsName,
    });
    return { json, protocols: protocolsOf(options.ALPNProtocols) };
}
