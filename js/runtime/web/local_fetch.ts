// fetch() of data: and blob: URLs, which needs no network.

import { Headers } from "../fields";
import { Encoding, host } from "../host";
import { blobBytes, blobType } from "./blob";
import { resolveBlobUrl } from "./blob_urls";
import { normalizeMime } from "../../shared/mime";
import { receivedResponse, type Response } from "./response";

interface LocalResponse {
    status: number;
    statusText: string;
    headers: [name: string, value: string][];
    bytes: Uint8Array;
}

const networkError = (message: string): TypeError => new TypeError(message);
const decodePercent = (text: string): string =>
    text.replace(/%([0-9a-f]{2})/gi, (_, digits: string) => String.fromCharCode(parseInt(digits, 16)));

// https://fetch.spec.whatwg.org/#data-url-processor
function fromData(url: string): LocalResponse {
    const comma = url.indexOf(",");
    if (comma < 0) throw networkError("invalid data: URL: no comma before the data");
    const given = url.slice("data:".length, comma).trim();
    const type = given.replace(/; *base64$/i, "");
    const text = decodePercent(url.slice(comma + 1));
    // Both strings hold one byte per character.
    const content = type === given ? text : host.atob(text);
    if (content === undefined) throw networkError("invalid data: URL: malformed base64");
    const bytes = new Uint8Array(host.decodeBytes(host.btoa(content) as string, Encoding.Base64) as ArrayBuffer);
    const mime = normalizeMime(type.startsWith(";") ? `text/plain${type}` : type) ?? "text/plain;charset=US-ASCII";
    return { status: 200, statusText: "OK", headers: [["content-type", mime]], bytes };
}

// Returns the first and last byte of a Range header.
function rangeOf(range: string, size: number): [first: number, last: number] {
    const [, first, last] = /^bytes[ \t]*=[ \t]*(\d*)[ \t]*-[ \t]*(\d*)$/.exec(range) ?? [];
    const from = first === "" ? Math.max(size - Number(last), 0) : Number(first);
    const to = first === "" || last === "" ? size - 1 : Math.min(Number(last), size - 1);
    if (first === undefined || (first === "" && last === "") || !(from <= to)) throw networkError(`invalid range "${range}" for a blob of ${size} bytes`);
    return [from, to];
}

function fromBlob(url: string, method: string, range: string | null): LocalResponse {
    if (method !== "GET") throw networkError(`a blob: URL must be fetched with GET, not ${method}`);
    const blob = resolveBlobUrl(url);
    if (blob === undefined) throw networkError(`"${url}" is not the URL of a blob of this request`);
    const bytes = blobBytes(blob);
    const headers: [string, string][] = [["content-type", blobType(blob)]];
    if (range === null) return { status: 200, statusText: "OK", headers: [["content-length", String(bytes.length)], ...headers], bytes: bytes.slice() };
    const [first, last] = rangeOf(range, bytes.length);
    headers.push(["content-length", String(last - first + 1)], ["content-range", `bytes ${first}-${last}/${bytes.length}`]);
    return { status: 206, statusText: "Partial Content", headers, bytes: bytes.slice(first, last + 1) };
}

// Throws a TypeError if the URL is invalid or unknown.
export function fetchLocally(href: string, method: string, given: Headers): Response {
    const url = href.replace(/#.*$/, "");
    const found = url.startsWith("data:") ? fromData(url) : fromBlob(url, method, given.get("range"));
    const content = method === "HEAD" ? null : found.bytes;
    return receivedResponse(found.status, found.statusText, url, () => new Headers(found.headers), content);
}
