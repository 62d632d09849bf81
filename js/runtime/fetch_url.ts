// The URL that fetch() is given, as `URL` reads it: who looks at new URL(x).hostname and then fetches x means one host.

import { parse } from "./web/url_parse";
import { partOf } from "./web/url_parts";

let last: string | undefined; // the last http or https URL, which is usually the request's own

export function parseUrl(text: string): string {
    if (text === last) return text;
    let url;
    try {
        url = parse(text);
    } catch {
        throw new TypeError(`"${text}" is not an absolute URL`);
    }
    if (url.includes("@") && partOf(url, "username") + partOf(url, "password") !== "")
        throw new TypeError("a URL with a user name or password is not allowed");
    return url;
}

// Whether it is answered without a network.
export function isLocalUrl(url: string): boolean {
    return /^(?:data|blob):/.test(url);
}

// Checks fetch()'s option rawTarget.
export function requireRawTarget(target: unknown, url: string): string {
    if (isLocalUrl(url) || typeof target !== "string" || !/^\/[!"$-~]*$/.test(target))
        throw new TypeError('rawTarget needs an http or https URL, must start with "/", and may have only visible ASCII characters except "#"');
    return target;
}

export function fetchUrl(text: string, mayBeLocal = false): string {
    if (text === last) return text;
    const url = parseUrl(text);
    if (mayBeLocal && isLocalUrl(url)) return url;
    if (!/^https?:/.test(url)) throw new TypeError(`"${url}" is not an http or https URL`);
    return (last = url);
}

// The upstream that a module chooses. HOST:PORT means HTTP.
export function upstreamUrl(url: string): string {
    return url.includes("://") || url.startsWith("unix:/") ? url : `http://${url}`;
}
