// Formats: those of ajv-formats, in linear time. Its regular expressions repeat groups, so on a long string they
// backtrack or give up. The replacements here repeat only single characters.

import { fullFormats } from "ajv-formats/dist/formats";
import { spend } from "./work";

type Test = (value: never) => boolean;

export interface Format {
    type: "string" | "number";
    test: Test;
    compare?: (a: string, b: string) => number | undefined;
}

const BAD_ESCAPE = /%(?![0-9a-f]{2})/i;
const BAD_TILDE = /~(?![01])/;

const IP_LITERAL = /^(?:[a-z][a-z0-9+\-.]*:)?\/?\/(?:[\w\-.~!$&'()*+,;=:%]*@)?(\[[^\]]*\])(?::\d*)?(?=[/?#]|$)/i;
const PATH_QUERY_FRAGMENT = /^[\w\-.~!$&'"()*+,;=:@%/?]*$/;

function isUriReference(text: string): boolean {
    const [authority = "", literal] = (text.includes("[") ? IP_LITERAL.exec(text) : null) ?? [];
    if (literal !== undefined && !(fullFormats["uri-reference"] as RegExp).test(`//${literal}`)) return false;
    return PATH_QUERY_FRAGMENT.test(text.slice(authority.length).replace("#", "/")) && !BAD_ESCAPE.test(text);
}

const LITERALS = /[^\0-\x20"'<>\\^`{|}]*/y;
const OPENING = /\{[+#./;?&=,!@|]?/y;
const VARIABLE = /[\w%]+(?::[1-9]\d{0,3}|\*)?[,}]/y;

// Returns the end of the token, or -1 if it is not there.
function skip(token: RegExp, text: string, at: number): number {
    token.lastIndex = at;
    return at >= 0 && token.test(text) ? token.lastIndex : -1;
}

function isUriTemplate(text: string): boolean {
    let at = skip(LITERALS, text, 0);
    while (at >= 0 && at < text.length) {
        at = skip(OPENING, text, at);
        do at = skip(VARIABLE, text, at);
        while (at > 0 && text[at - 1] === ",");
        at = skip(LITERALS, text, at);
    }
    return at >= 0 && !BAD_ESCAPE.test(text);
}

const IPV4_LENGTH_MAX = 15;

function isUrlHost(host: string): boolean {
    if (host.length <= IPV4_LENGTH_MAX && /\d$/.test(host)) return (fullFormats.url as RegExp).test(`http://${host}`);
    const dot = host.lastIndexOf(".");
    return dot > 0 && !/[^a-z0-9\u00a1-\uffff.-]|^[.-]|[.-]{2}|[\ud800-\udbff]/i.test(host) && /^[a-z\u00a1-\uffff]{2,}$/i.test(host.slice(dot + 1));
}

const HOST_AND_PORT = /([^@/:]*)(?::\d{2,5})?(?=\/|$)/y;

// The user information may contain anything, so the host may follow any "@".
function isUrl(text: string): boolean {
    const start = /^(?:https?|ftp):\/\//i.exec(text)?.[0].length;
    if (start === undefined || /\s/.test(text)) return false;
    for (let at = start; at > 0; at = text.indexOf("@", Math.max(at, start + 1)) + 1) {
        spend(8);
        HOST_AND_PORT.lastIndex = at;
        if (isUrlHost(HOST_AND_PORT.exec(text)?.[1] ?? "")) return true;
    }
    return false;
}

function isEmail(text: string): boolean {
    if (!/^[\w!#$%&'*+/=?^`{|}~.-]+@[a-z0-9.-]+$/i.test(text) || /^\.|\.[.@]/.test(text)) return false;
    const domain = text.slice(text.indexOf("@") + 1);
    return domain.includes(".") && !/^[.-]|[.-]$|-\.|\.-/.test(domain);
}

// MIME breaks base64 into lines.
function isBase64(text: string): boolean {
    const joined = text.includes("\n") ? text.replace(/\r?\n/g, "") : text;
    return joined.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(joined);
}

// JavaScriptCore parses some constructs, such as a large character class, in quadratic time.
function isRegex(text: string): boolean {
    spend(Math.ceil(text.length ** 2 / 256));
    return (fullFormats.regex as (text: string) => boolean)(text);
}

const LINEAR: Record<string, (text: string) => boolean> = {
    "uri-reference": isUriReference,
    uri: (text) => /^[a-z][a-z0-9+\-.]*:[^?#]/i.test(text) && !text.includes('"') && isUriReference(text),
    "uri-template": isUriTemplate,
    url: isUrl,
    email: isEmail,
    "json-pointer": (text) => /^(?:\/|$)/.test(text) && !BAD_TILDE.test(text),
    "json-pointer-uri-fragment": (text) => /^#(?:$|\/[\w\-.!$&'()*+,;:=@%~/]*$)/.test(text) && !BAD_TILDE.test(text) && !BAD_ESCAPE.test(text),
    "relative-json-pointer": (text) => /^(?:0|[1-9]\d*)(?:#$|\/|$)/.test(text) && !BAD_TILDE.test(text),
    byte: isBase64,
    regex: isRegex,
};

// Only the fraction of a second can make a date or a time long.
const TIME_LENGTH_MAX = 64;

function bounded(test: (text: string) => boolean): Test {
    return (text: string) => {
        const short = text.length > TIME_LENGTH_MAX ? text.replace(/(\.\d{12})\d+/, "$1") : text;
        return short.length <= TIME_LENGTH_MAX && test(short);
    };
}

// Returns undefined for a format that allows every value.
export function formatOf(name: string): Format | undefined {
    if (Object.hasOwn(LINEAR, name)) return { type: "string", test: LINEAR[name] as Test };
    const format: unknown = Object.hasOwn(fullFormats, name) ? fullFormats[name as "date"] : true;
    if (format === true) return undefined;
    if (format instanceof RegExp) return { type: "string", test: (text: string) => format.test(text) };
    const { type = "string", validate, compare } = format as Partial<Format> & { validate: (value: unknown) => boolean };
    return { type, test: type === "string" ? bounded(validate) : validate, compare };
}
