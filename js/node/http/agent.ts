// Agent of node:http. The server owns the connections, so an agent only carries options. agent_queue.ts applies its limits.

import { builtin, notSupported, type Emitter, type Options } from "../runtime";

// These choose or check the peer. Ignoring one would send the request elsewhere, or with less protection.
const CONNECTION_OPTIONS = [
    ...["socketPath", "createConnection", "lookup", "localAddress", "localPort", "proxyEnv"],
    ...["ca", "cert", "key", "pfx", "crl", "checkServerIdentity", "secureContext", "servername"],
    ...["ciphers", "ecdhCurve", "maxVersion", "secureOptions", "secureProtocol", "sigalgs"],
];

// fetch() has only these values.
const FIXED_OPTIONS = { family: 0, insecureHTTPParser: false, joinDuplicateHeaders: false, maxHeaderSize: 16384, minVersion: "TLSv1.2", setHost: true, uniqueHeaders: null };

export class Agent extends (builtin("events") as new () => Emitter) {
    protocol = "http:";
    defaultPort = 80;
    readonly options: Options;
    readonly keepAlive: boolean;
    maxSockets: unknown;
    maxTotalSockets: unknown;
    readonly sockets = {};
    readonly freeSockets = {};
    readonly requests = {};

    constructor(options?: Options) {
        super();
        this.options = { ...options };
        this.keepAlive = options?.keepAlive === true;
        this.maxSockets = options?.maxSockets ?? Infinity;
        this.maxTotalSockets = options?.maxTotalSockets ?? Infinity;
    }

    destroy(): void {}
}

// Throws if the options of a request, or its agent, need control of the connection.
export function requirePlainConnection(options: Options, agent: Options): void {
    if (agent.addRequest !== undefined || agent.createConnection !== undefined) throw notSupported("a node:http agent that makes its own connections");
    for (const given of [options, (agent.options ?? {}) as Options]) {
        const name = CONNECTION_OPTIONS.find((option) => given[option] != null) ?? Object.entries(FIXED_OPTIONS).find(([option, value]) => (given[option] ?? value) !== value)?.[0];
        if (name !== undefined) throw notSupported(`the node:http option ${name}`);
        if (given.rejectUnauthorized === false) throw notSupported("the node:https option rejectUnauthorized: false");
    }
}
