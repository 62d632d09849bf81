// node:tls, for clients. Each module instance has its own copy, as of node:net.

import type { Background } from "../background";
import { checkServerIdentity, linkedCertificates, parseCertificate, parseChain, type PeerCertificate } from "../sockets/certificates";
import { codedError, type TlsSettings } from "../sockets/connection";
import { CONNECTED, CONNECTION, FACTS, OPEN, SECURED, Socket, TAKE_OVER } from "../sockets/socket";
import { connectArguments, type SocketOptions } from "../sockets/socket_options";
import { SecureContext, tlsSettings, type TlsOptions } from "../sockets/tls_settings";
import { unsupported } from "./net";

interface Options extends SocketOptions, TlsOptions {
    socket?: unknown;
    isServer?: boolean;
    checkServerIdentity?: (name: string, cert: PeerCertificate) => unknown;
}

const UNSUPPORTED = [
    ...["enableTrace", "exportKeyingMaterial", "getEphemeralKeyInfo", "getFinished", "getPeerFinished", "getSharedSigalgs"],
    ...["renegotiate", "setKeyCert", "setMaxSendFragment", "setServername"],
];

class Base extends Socket {
    readonly encrypted = true;
    authorized = false;
    authorizationError: string | null = null;
    alpnProtocol: string | false | null = null;
    servername: string | false;
    readonly #options: Options;
    readonly #checkName: Options["checkServerIdentity"]; // undefined: the host checks it
    readonly #settings: TlsSettings;

    constructor(background: Background, plain: unknown, options: Options = {}) {
        super(background, options);
        if (options.isServer === true) throw codedError("ERR_OPTION_NOT_IMPLEMENTED", "the TLS option isServer is not supported");
        this.servername = options.servername || false;
        // connect() names the host, which may differ each time.
        this.#options = plain == null ? { ...options, host: "" } : options;
        this.#checkName = options.checkServerIdentity === checkServerIdentity ? undefined : (options.checkServerIdentity ?? undefined);
        this.#settings = tlsSettings(this.#options, this.#checkName !== undefined);
        if (plain === undefined || plain === null) return;
        if (!(plain instanceof Socket) || plain instanceof Base) throw codedError("ERR_INVALID_ARG_TYPE", "TLS runs only over a socket of node:net", TypeError);
        this.connecting = plain.connecting;
        this[TAKE_OVER](plain, () => this.#handshake());
    }

    override connect(...args: unknown[]): this {
        super.connect(...args);
        this.authorized = false;
        this.authorizationError = this.alpnProtocol = null;
        return this;
    }

    #handshake(): void {
        const wasConnecting = this.connecting;
        this.connecting = false;
        try {
            this[CONNECTION]?.startTls(this.#settings);
        } catch (error) {
            this.destroy(error);
        }
        if (wasConnecting && !this.destroyed) this.emit("connect");
    }

    override [CONNECTED](): void {
        this[FACTS] = this[CONNECTION]?.facts() ?? {};
        this.#handshake();
        if (!this.destroyed) this.emit("ready");
    }

    // No data is sent or delivered before the module's own check has passed.
    override [SECURED](): void {
        const { tls } = (this[FACTS] = this[CONNECTION]?.facts() ?? {});
        if (tls === undefined) return; // it has failed since, which is the next event
        const name = this.#options.servername || this.#options.host || (this[CONNECTION]?.hostname ?? "");
        const rejection = tls.error === null ? this.#checkName?.(name, this.getPeerCertificate(true)) : undefined;
        if (rejection && this.#options.rejectUnauthorized !== false) return void this.destroy(rejection);
        const { code, message } = (rejection ?? {}) as { code?: string; message?: string };
        this.authorized = tls.error === null && !rejection;
        this.authorizationError = tls.error ?? code ?? message ?? null;
        this.alpnProtocol = tls.alpn ?? false;
        this[OPEN]();
        this.emit("secure");
        this.emit("secureConnect");
    }

    getPeerCertificate(isDetailed = false): PeerCertificate {
        const chain = this[FACTS].tls?.chain ?? [];
        return isDetailed ? linkedCertificates(parseChain(chain)) : (parseChain(chain.slice(0, 1))[0]?.toLegacyObject() ?? {});
    }

    getPeerX509Certificate(): object | undefined {
        return parseChain(this[FACTS].tls?.chain ?? [])[0];
    }

    getX509Certificate(): ReturnType<typeof parseCertificate> | undefined {
        const { cert } = JSON.parse(this.#settings.json) as { cert: string };
        return cert === "" ? undefined : parseCertificate(cert);
    }

    getCertificate(): object {
        return this.getX509Certificate()?.toLegacyObject() ?? {};
    }

    // Renegotiation is always off.
    disableRenegotiation(): void {}

    getProtocol(): string | null {
        return this[FACTS].tls?.version ?? null;
    }

    getCipher(): object | undefined {
        const { tls } = this[FACTS];
        return tls && { name: tls.cipher, standardName: tls.standardCipher, version: tls.version };
    }

    // Sessions are not resumed.
    getSession(): undefined {
        return undefined;
    }

    getTLSTicket(): undefined {
        return undefined;
    }

    setSession(): void {}

    isSessionReused(): boolean {
        return false;
    }
}

for (const name of UNSUPPORTED) Object.defineProperty(Base.prototype, name, { value: unsupported(`TLSSocket.${name}`), writable: true, configurable: true });

export function makeTls(background: Background): object {
    class TLSSocket extends Base {
        constructor(plain?: unknown, options?: Options) {
            super(background, plain, options);
        }
    }

    function connect(...args: unknown[]): TLSSocket {
        const [options, listener] = connectArguments(args) as [Options, (() => void) | undefined];
        const socket = new TLSSocket(options.socket, options);
        if (listener !== undefined) socket.once("secureConnect", listener);
        if (!options.socket) return socket.connect(options);
        return options.timeout ? socket.setTimeout(options.timeout) : socket;
    }

    return {
        TLSSocket,
        SecureContext,
        connect,
        checkServerIdentity,
        createSecureContext: (options?: TlsOptions) => new SecureContext(options),
        DEFAULT_MIN_VERSION: "TLSv1.2",
        DEFAULT_MAX_VERSION: "TLSv1.3",
        ...Object.fromEntries(["Server", "createServer", "getCiphers", "getCACertificates"].map((name) => [name, unsupported(`tls.${name}`)])),
    };
}
