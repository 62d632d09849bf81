// Applies a Fetch API Request to the request that is proxied to the service. Unchanged parts stay
// as received.

import { fetchUrl } from "./fetch_url";
import { compareWithHost, editsOf, Fields, type Headers } from "./fields";
import { host, Num, Side, Text, type Bytes } from "./host";
import { sourceOf, type Content } from "./web/body";
import { NativeStream } from "./web/native_stream";
import { isTooLarge, readAll, requestTooLarge } from "./web/read_all";
import { ReceivedBody } from "./web/received_body";
import type { Stream } from "./web/streams";
import { partOf } from "./web/url_parts";

export interface Forwarded {
    url: string;
    method: string;
    headers: Headers;
    body: Bytes | Content | Stream;
}

// Headers that the gateway sets. They stay even if the new headers omit them.
export const GATEWAY_HEADERS = /^x-(forwarded-|real-ip$|request-id$)/;

const NAME_MAX = 256; // src/script/host/host_headers.c

export function originOf(url: string): string {
    return `${partOf(url, "protocol")}//${partOf(url, "host")}`;
}

// Both are results of parseUrl(), and own is an http or https URL.
export function hasOriginOf(url: string, own: string): boolean {
    return url === own || url.startsWith(own.slice(0, own.indexOf("/", "https://".length) + 1));
}

export function forwardHeaders(handle: number, headers: Headers): void {
    const fields = new Fields(handle, Side.Request);
    // A name that was set to the value it had, or deleted while absent, may still come as a trailer.
    for (const name of editsOf(headers).written) if (name.length < NAME_MAX) host.fieldClaim(handle, Side.Request, name);
    const before = compareWithHost(headers, handle, Side.Request);
    for (const name of before.names) if (!headers.has(name) && !GATEWAY_HEADERS.test(name)) fields.del(name);
    // The host has also removed the other spellings of those names.
    const { current, entries } = before.current.hasUnusualName() ? compareWithHost(headers, handle, Side.Request) : before;
    for (const entry of entries) if (current.get(entry[0]) !== entry[1]) fields.set(entry[0], entry[1]);
}

export function servicePath(path: string, stripped: string): string {
    const rest = path.slice(stripped.length);
    if (stripped === "" || !path.startsWith(stripped) || (rest !== "" && !rest.startsWith("/"))) return path;
    return rest || "/";
}

function writeBody(handle: number, body: Bytes): void {
    if (body !== "" || host.number(handle, Num.ContentLength) !== 0) host.bodyWrite(handle, Side.Request, body);
}

export function forwardLine(handle: number, method: string, url: string): void {
    const current = fetchUrl(host.text(handle, Text.Url));
    if (method !== host.text(handle, Text.Method)) host.setText(handle, Text.Method, method);
    if (url === current) return;
    const path = partOf(url, "pathname");
    if (path !== partOf(current, "pathname")) host.setText(handle, Text.UrlPath, path);
    const search = partOf(url, "search");
    if (search !== partOf(current, "search")) host.setText(handle, Text.Query, search.slice(1));
}

// A stream that takes the place of the client's body is probably made of it.
function failUpload(handle: number, error: unknown): never {
    throw isTooLarge(error) && host.number(handle, Num.ContentLength) !== 0 ? requestTooLarge(error.message) : error;
}

export function forwardBody(handle: number, body: Forwarded["body"]): Promise<void> | undefined {
    if (ReceivedBody.untouched(body)?.side === Side.Request) return undefined;
    const source = sourceOf(body as Content | Stream);
    if (source !== undefined) return readAll(source, NativeStream.originOf(body)).then((bytes) => writeBody(handle, bytes), (error: unknown) => failUpload(handle, error));
    writeBody(handle, (body as Bytes | null) ?? "");
    return undefined;
}

// Returns a promise if the body must be read first.
export function forward(handle: number, to: Forwarded): Promise<void> | undefined {
    forwardLine(handle, to.method, to.url);
    forwardHeaders(handle, to.headers);
    return forwardBody(handle, to.body);
}
