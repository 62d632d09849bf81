// Hyperdrive binding: a connection string from a secret, and its parts. The driver connects to the database itself.

import { readState } from "../ask";
import { GatewayError } from "../errors";
import { StateOp } from "../host";
import { URL } from "../web/url";

const PARTS: Record<string, (url: URL) => unknown> = {
    connectionString: (url) => url.href,
    host: (url) => url.hostname.replace(/^\[|\]$/g, ""),
    port: (url) => Number(url.port || (url.protocol === "mysql:" ? 3306 : 5432)),
    user: (url) => decodeURIComponent(url.username),
    password: (url) => decodeURIComponent(url.password),
    database: (url) => decodeURIComponent(url.pathname.slice(1)),
};

function urlIn(secret: string): URL {
    const text = (readState(StateOp.GetSecrets, "", {}) as Record<string, string>)[secret];
    if (text === undefined || !URL.canParse(text)) throw new GatewayError(`Hyperdrive needs the secret ${secret}, with a URL such as postgres://user:password@host/database`);
    return new URL(text);
}

export function makeHyperdrive(secret: string): object {
    const binding = {};
    for (const [name, read] of Object.entries(PARTS)) Object.defineProperty(binding, name, { get: () => read(urlIn(secret)) });
    return binding;
}
