// Signs each attempt with AWS Signature Version 4.

import type { OptionsSchema, Rejection, UpstreamModifierContext, UpstreamRequest } from "dgate";
import { hmac, sha256 } from "dgate/crypto";
import { getSecret } from "dgate/state";

export const optionsSchema = {
    $schema: "dgate:options",
    "x-since": 11,
    description: "Signs upstream requests with AWS Signature Version 4: S3, Lambda function URLs, Bedrock.",
    type: "object",
    additionalProperties: false,
    required: ["service", "signingName", "region", "secret"],
    properties: {
        service: { type: "string", "x-reference": "service", description: "the DGate service whose requests are signed" },
        signingName: { type: "string", pattern: "^[a-z0-9-]+$", description: "the AWS service, such as `s3`, `lambda` or `bedrock`" },
        region: { type: "string", pattern: "^[\\w-]+$", description: "the region, such as `eu-west-1`" },
        secret: { type: "string", "x-reference": "secret", description: "the secret that holds the access key" },
        unsignedPayload: { type: "boolean", default: false, description: "leaves the body out of the signature, so that it streams; for S3" },
        allowHeaders: {
            type: "array",
            items: { type: "string", pattern: "^x-amz-([a-z0-9-]+\\*?|\\*)$" },
            default: ["x-amz-meta-*", "x-amz-checksum-*", "x-amz-sdk-checksum-algorithm", "x-amz-user-agent"],
            description: "the `x-amz-` headers that a request may have, in lower case; a final `*` matches any rest",
        },
    },
    if: { required: ["signingName"], properties: { signingName: { enum: ["lambda", "bedrock"] } } },
    then: { properties: { unsignedPayload: { const: false } } },
} satisfies OptionsSchema;

interface Options {
    service: string;
    signingName: string;
    region: string;
    secret: string;
    unsignedPayload: boolean;
    allowHeaders: string[];
}

interface Signer {
    secret: string; // the text that it was made from
    scope: string;
    keyId: string;
    token: string; // "": none
    key: ArrayBuffer;
}

type Pair = [name: string, value: string];

const REPLACED = ["x-amz-date", "x-amz-content-sha256", "x-amz-security-token"];

// SeaweedFS would check the signature against the URL that these describe.
const FORWARDED = ["x-forwarded-host", "x-forwarded-port", "x-forwarded-proto", "x-forwarded-prefix"];

const isS3 = (signingName: string): boolean => /^s3($|-|express$)/.test(signingName);

const signers = new WeakMap<object, Signer>();

// Returns the key ID, the secret key and the session token. Errors never quote the secret.
function parseCredentials(text: string, name: string): [string, string, string] {
    let parts: unknown[] = text.trim().split(":");
    try {
        const json = JSON.parse(text) as Record<string, unknown>;
        parts = [json.AccessKeyId, json.SecretAccessKey, json.SessionToken];
    } catch {
        if (text.trimStart().startsWith("{")) parts = [];
    }
    const [keyId, key, token] = [parts[0], parts[1], parts[2] ?? ""];
    if (parts.length > 3 || typeof keyId !== "string" || typeof key !== "string" || typeof token !== "string" || !/^[^\s/,]+$/.test(keyId) || key === "" || /[^!-~]/.test(token))
        throw new Error(`the secret ${name} must be KEY_ID:SECRET_KEY[:SESSION_TOKEN], or JSON with AccessKeyId and SecretAccessKey`);
    return [keyId, key, token];
}

function signerFor(options: Options, day: string): Signer {
    const secret = getSecret(options.secret) ?? "";
    const scope = `${day}/${options.region}/${options.signingName}/aws4_request`;
    const known = signers.get(options);
    if (known?.secret === secret && known.scope === scope) return known;
    const [keyId, secretKey, token] = parseCredentials(secret, options.secret);
    const key = scope.split("/").reduce<string | ArrayBuffer>((last, part) => hmac("sha256", last, part), `AWS4${secretKey}`) as ArrayBuffer;
    const signer = { secret, scope, keyId, token, key };
    signers.set(options, signer);
    return signer;
}

function encodeCharacter(c: string): string {
    return c > "\x7f" ? encodeURIComponent(c) : `%${c.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`;
}

// Decodes and encodes again, byte by byte, because escapes need not be UTF-8.
function recode(text: string): string {
    return text.replace(/%([0-9a-fA-F]{2})|[^\w.~-]/gu, (match, hex?: string) => {
        if (hex === undefined) return encodeCharacter(match);
        const c = String.fromCharCode(parseInt(hex, 16));
        return /[\w.~-]/.test(c) ? c : match.toUpperCase();
    });
}

// S3 signs the object's key. Other services normalize the path, and encode its escapes again.
function canonicalPath(path: string, signingName: string): string {
    if (isS3(signingName)) return recode(path).replaceAll("%2F", "/");
    const segments: string[] = [];
    for (const segment of path.split("/")) {
        if (segment === "..") segments.pop();
        else if (segment !== "" && segment !== ".") segments.push(segment.replace(/[^\w.~-]/gu, encodeCharacter));
    }
    return `/${segments.join("/")}${segments.length > 0 && path.endsWith("/") ? "/" : ""}`;
}

function canonicalParameters(query: string): Pair[] {
    const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
    const parse = (item: string): Pair => {
        const [name = "", ...value] = item.replaceAll("+", " ").split("=");
        return [recode(name), recode(value.join("="))];
    };
    return query.split("&").filter((item) => item !== "").map(parse).sort((a, b) => compare(a[0], b[0]) || compare(a[1], b[1]));
}

function isForbidden(name: string, allowed: string[]): boolean {
    return name.startsWith("x-amz-") && !allowed.some((p) => (p.endsWith("*") ? name.startsWith(p.slice(0, -1)) : name === p));
}

// Header values have one character per byte.
const bytesOf = (text: string): string | Uint8Array => (/[\x80-\xff]/.test(text) ? Uint8Array.from(text, (c) => c.charCodeAt(0)) : text);

export async function upstreamModifier(ctx: UpstreamModifierContext<Options>, request: UpstreamRequest): Promise<Rejection | void> {
    const { options } = ctx;
    const { headers } = request;
    const qualified = (name: string): string => (name.includes("/") ? name : `${ctx.namespace().name}/${name}`);
    if (request.service === null || qualified(request.service) !== qualified(options.service)) return;

    // With another payload hash, S3 would store the chunks' framing as part of the object.
    if (/aws-chunked/i.test(headers.values("Content-Encoding").join()) || headers.get("X-Amz-Content-Sha256").startsWith("STREAMING-"))
        return ctx.reject(400, "aws_chunked_unsupported", "aws-chunked bodies are not supported; send the plain body");
    for (const name of REPLACED) headers.del(name);
    if (isS3(options.signingName)) for (const name of FORWARDED) headers.del(name);

    // The signature would lend the key's rights to such headers as x-amz-copy-source. S3 also reads them from the query.
    const parameters = canonicalParameters(request.query);
    const given = [...new Set(headers.keys().map((name) => name.toLowerCase()))];
    const forbidden = [...given, ...parameters.map(([name]) => name.toLowerCase())].find((name) => isForbidden(name, options.allowHeaders));
    if (forbidden !== undefined) return ctx.reject(400, "aws_header_not_allowed", `${forbidden} is not allowed on this route`);

    const payload = options.unsignedPayload ? "UNSIGNED-PAYLOAD" : sha256(await request.arrayBuffer(), "hex");
    const time = new Date().toISOString().replace(/[-:]|\.\d+/g, ""); // after the upload, which may be slow
    const signer = signerFor(options, time.slice(0, 8));
    const added: Pair[] = [["x-amz-date", time], ["x-amz-content-sha256", payload]];
    if (signer.token !== "") added.push(["x-amz-security-token", signer.token]);

    const valueOf = (name: string): string => headers.values(name).map((value) => value.replace(/[ \t]+/g, " ").replace(/^ | $/g, "")).join();
    const kept = given.filter((name) => /^(x-amz-|content-(type|md5)$)/.test(name)).map((name): Pair => [name, valueOf(name)]);
    const signed = [["host", request.host] as Pair, ...kept, ...added].sort((a, b) => (a[0] < b[0] ? -1 : 1));
    const names = signed.map(([name]) => name).join(";");
    const canonical = [
        request.method,
        canonicalPath(request.path, options.signingName),
        parameters.map((pair) => pair.join("=")).join("&"),
        signed.map(([name, value]) => `${name}:${value}\n`).join(""),
        names,
        payload,
    ].join("\n");
    const signature = hmac("sha256", signer.key, `AWS4-HMAC-SHA256\n${time}\n${signer.scope}\n${sha256(bytesOf(canonical), "hex")}`, "hex");
    for (const [name, value] of added) headers.set(name, value);
    headers.set("Authorization", `AWS4-HMAC-SHA256 Credential=${signer.keyId}/${signer.scope}, SignedHeaders=${names}, Signature=${signature}`);
}
