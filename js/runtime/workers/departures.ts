// Where workerd, the runtime of Cloudflare Workers, departs from the Fetch standard.

import { logLine } from "../console";
import { currentRequest } from "../current";
import { combinedEntries, dropHeader, mayHaveCharacter, type Headers } from "../fields";
import { Encoding, host, Level, Text } from "../host";
import { hasBody, setEmptyBody } from "../web/body";
import { ReceivedBody } from "../web/received_body";
import { isRequest, type Request } from "../web/request";
import { headerLines, Response } from "../web/response";

declare function require(name: string): { STATUS_CODES: Record<number, string> };

const NOT_ASCII = /[^\0-\x7f]/;
const encoded = new WeakSet<object>(); // responses whose body has their Content-Encoding already

// Returns undefined unless each character is a byte, and these are UTF-8.
function fromUtf8(value: string): string | undefined {
    try {
        return decodeURIComponent(escape(value));
    } catch {
        return undefined;
    }
}

// The headers of a fetched response have bytes already.
const toUtf8 = (value: string): string => (fromUtf8(value) !== undefined ? value : (host.atob(host.encodeBytes(value, Encoding.Base64)) as string));

function convertValues(headers: Headers, convert: (value: string) => string | undefined): void {
    if (!mayHaveCharacter(headers, NOT_ASCII)) return;
    const entries = combinedEntries(headers);
    if (!entries.some(([, value]) => NOT_ASCII.test(value))) return;
    const all = entries.slice();
    for (const [name] of all) dropHeader(headers, name);
    for (const [name, value] of all) headers.append(name, convert(value) ?? value);
}

// A received request reads its own cf when asked.
const givenFacts = (from: { cf?: unknown } | undefined): unknown => (isRequest(from) && !Object.hasOwn(from, "cf") ? undefined : from?.cf);

let hasWarnedOfCache = false;

function warnOfCacheOptions(cf: unknown): void {
    if (hasWarnedOfCache || typeof cf !== "object" || cf === null) return;
    const names = Object.entries(cf).flatMap(([name, value]) => (name.startsWith("cache") && value !== undefined && value !== false ? [`cf.${name}`] : []));
    hasWarnedOfCache = names.length > 0;
    if (hasWarnedOfCache) logLine(Level.Warn, "", `fetch() ignores ${names.join(", ")}: use caches.default, or the cache policy beside an upstream`);
}

export const departures = {
    isEmpty: (content: unknown): boolean => content === "" || (content instanceof Uint8Array && content.length === 0),
    isEncoded: (response: Response): boolean => encoded.has(response),
    algorithmName: (name: string): string => name.replace(/^node-(?=ed25519$)/i, ""),
    statusText: (status: number): string | undefined => require("unenv/node/internal/http/constants").STATUS_CODES[status],

    initRequest(request: Request, init: object, from: Request | undefined): void {
        const cf = givenFacts(init) ?? givenFacts(from);
        if (cf !== undefined) request.cf = cf;
    },

    initResponse(response: Response, init: object): void {
        if ((init as { encodeBody?: unknown }).encodeBody === "manual" || encoded.has(init)) encoded.add(response);
    },

    // The URL and the body decide on Host and Content-Length.
    prepareFetch(headers: Headers, init: object, input: unknown): void {
        warnOfCacheOptions(givenFacts(init) ?? (isRequest(input) ? givenFacts(input) : undefined));
        dropHeader(headers, "host");
        dropHeader(headers, "content-length");
        convertValues(headers, toUtf8);
    },
};

// Gives the client's request the headers and the body that it has on Cloudflare.
export function prepareRequest(request: Request): void {
    const { headers, method } = request;
    const { handle } = currentRequest();
    for (const name of ["host", "content-length"]) {
        const value = headers.get(name);
        dropHeader(headers, name);
        if (value !== null) headers.append(name, value); // now listed
    }
    // The host does not tell "Content-Length: 0" from none. Clients send it with these methods (RFC 9110 section 8.6).
    if (!hasBody(request) && /^(POST|PUT|PATCH)$/.test(method)) setEmptyBody(request);
    if (!hasBody(request) || method === "GET" || method === "HEAD") dropHeader(headers, "content-length");
    convertValues(headers, fromUtf8);
    headers.set("cf-connecting-ip", host.text(handle, Text.RemoteAddress));
    headers.set("cf-ipcountry", host.text(handle, Text.Country) || "XX");
    dropHeader(headers, "cf-connecting-ipv6");
}

// In a Worker's response, Content-Encoding is a request to compress the body.
export function prepareResponse(response: Response, acceptEncoding: string): Response {
    const lines = headerLines(response);
    if (lines !== undefined && !/^content-encoding$/im.test(lines)) return response;
    convertValues(response.headers, toUtf8);
    const coding = response.headers.get("content-encoding");
    if ((coding !== "gzip" && coding !== "br") || encoded.has(response) || response.status === 206 || !hasBody(response)) return response;
    const body = response.body as NonNullable<Response["body"]>;
    if (ReceivedBody.untouched(body) !== undefined) return response;
    const compresses = /\bgzip\b(?!\s*;\s*q=0(\.0*)?\s*(,|$))/i.test(acceptEncoding);
    const { CompressionStream } = globalThis as unknown as { CompressionStream: new (format: string) => never };
    const sent = new Response(compresses ? body.pipeThrough(new CompressionStream("gzip")) : body, response);
    sent.headers.delete("content-length");
    if (compresses) sent.headers.set("content-encoding", "gzip");
    else sent.headers.delete("content-encoding");
    if (!/accept-encoding/i.test(sent.headers.get("vary") ?? "")) sent.headers.append("vary", "Accept-Encoding");
    encoded.add(sent);
    return sent;
}
