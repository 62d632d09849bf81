// domainToASCII() and domainToUnicode() of "url".

import { host } from "../host";
import { parse } from "../web/url_parse";
import { partOf } from "../web/url_parts";

// Reading the global makes its class, if it is not there yet.
void (globalThis as unknown as { URL: unknown }).URL;

// "" for what is not a host.
export function domainToASCII(domain?: unknown): string {
    const text = String(domain);
    if (text === "" || /[/\\?#@:\s]/.test(text)) return "";
    try {
        return partOf(parse(`http://${text}`), "hostname");
    } catch {
        return "";
    }
}

export function domainToUnicode(domain?: unknown): string {
    const ascii = domainToASCII(domain);
    return ascii.includes("xn--") ? (host.convertDomain(ascii, true) ?? "") : ascii;
}
