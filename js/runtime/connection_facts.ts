// request.cf: the facts of the client's connection, under the names of Cloudflare Workers.

import { host, Text } from "./host";

// By the state of a request: the host's text, until a module reads it.
const known = new WeakMap<object, string | object>();

// Copies the facts, which the host releases with the exchange.
export function snapshotFacts(request: { handle: number }): void {
    try {
        if (!known.has(request)) known.set(request, host.text(request.handle, Text.Connection));
    } catch {
        // too late: reading them fails in the same way
    }
}

export function factsOf(request: object, handle: number): object {
    const facts = known.get(request) ?? host.text(handle, Text.Connection);
    if (typeof facts !== "string") return facts;
    const [protocol = "", tlsCipher = "", country] = facts.split("\n");
    const tlsVersion = tlsCipher === "" ? "" : tlsCipher.startsWith("TLS_") ? "TLSv1.3" : "TLSv1.2";
    const cf = { httpProtocol: protocol.replace(/([23])\.0$/, "$1"), tlsVersion, tlsCipher, ...(country !== "" && { country }) };
    known.set(request, cf);
    return cf;
}
