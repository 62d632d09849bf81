// The result of authenticate or the argument of ctx.setCaller(), checked and as policy_caller_from_module() reads it (src/proxy/policy_api/policy_caller.h).

import { GatewayError, typeOf } from "./errors";

const MEMBERS = ["id", "issuer", "name", "groups", "claims"];
const NOT_TEXT = /[\p{Cc}\p{Cs}]/u; // control characters and lone surrogates
const TEXT_MAX = 512;
const JSON_MAX = 16 * 1024; // UTF-16 code units, so that ctx.caller() has room for them as UTF-8

function requireText(source: string, member: string, value: unknown): string {
    if (typeof value === "string" && value !== "" && value.length <= TEXT_MAX && !NOT_TEXT.test(value)) return value;
    throw new GatewayError(`${source} an invalid ${member}: it must be a string of 1 to ${TEXT_MAX} characters, without control characters`);
}

// JSON.stringify() escapes these. The gateway's parser would reject them.
const UNREADABLE = /\\(?:u0000|ud[89a-f])/;

const isIdentity = (value: unknown): value is object => typeof value === "object" && value !== null && "id" in value;

export function identityText(value: unknown): string {
    if (value === null) return "null";
    if (!isIdentity(value)) throw new GatewayError(`authenticate returned ${typeOf(value)}: return { id }, null or ctx.reject()`);
    return encode("authenticate returned", value);
}

export function callerText(value: unknown): string {
    if (!isIdentity(value)) throw new GatewayError(`ctx.setCaller() takes { id }, not ${typeOf(value)}`);
    return encode("ctx.setCaller() got", value);
}

// source begins the error messages.
function encode(source: string, value: object): string {
    const unknown = Object.keys(value).find((member) => !MEMBERS.includes(member));
    if (unknown !== undefined) throw new GatewayError(`${source} the unknown member "${unknown}"; allowed: ${MEMBERS.join(", ")}`);
    const { id, issuer, name = id, groups = [], claims = {} } = value as Record<string, unknown>;
    if (!Array.isArray(groups)) throw new GatewayError(`${source} invalid groups: they must be a list of strings`);
    let claimsText = JSON.stringify(claims) as string | undefined;
    if (claimsText?.[0] !== "{") throw new GatewayError(`${source} invalid claims: they must be an object`);
    if (UNREADABLE.test(claimsText)) claimsText = claimsText.replace(/\\(?:u0000|ud[89a-f]..|\\)/g, (escape) => (escape === "\\\\" ? escape : "\ufffd"));
    const head = JSON.stringify({
        id: requireText(source, "id", id),
        issuer: issuer === undefined ? "" : requireText(source, "issuer", issuer),
        name: requireText(source, "name", name),
        groups: Array.from(groups, (group) => requireText(source, "group", group)),
    });
    if (head.length + claimsText.length > JSON_MAX) throw new GatewayError(`${source} more than ${JSON_MAX} characters of JSON`);
    return `${head.slice(0, -1)},"claims":${claimsText}}`;
}
