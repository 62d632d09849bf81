// Verifies the HMAC signatures of incoming webhooks over the raw bytes of the body.

import type { Context, OptionsSchema, Rejection } from "dgate";
import { base64Decode, createHmac, timingSafeEqual } from "dgate/crypto";
import { getSecret } from "dgate/state";

export const optionsSchema = {
    $schema: "dgate:options",
    "x-buffers": "request",
    description: "Verifies webhook signatures: GitHub, Stripe, Standard Webhooks or plain HMAC.",
    type: "object",
    additionalProperties: false,
    required: ["format", "secret"],
    properties: {
        format: { type: "string", enum: ["github", "stripe", "standard", "hmac"], description: "how the sender signs" },
        secret: { type: "string", "x-reference": "secret", description: "the secret that holds the signing key, as the sender shows it" },
        previousSecret: { type: "string", "x-reference": "secret", description: "a second secret that is also accepted, during a rotation" },
        toleranceSeconds: {
            type: "integer",
            minimum: 1,
            maximum: 604800,
            description: "stripe and standard: how far the signed time may be from now; 300 if omitted",
        },
        header: { type: "string", pattern: "^[\\w!#$%&'*+.^`|~-]+$", description: "hmac, required: the header that holds the signature" },
        prefix: { type: "string", description: "hmac: the text before the signature, such as `sha256=`" },
        algorithm: { type: "string", enum: ["sha1", "sha256", "sha384", "sha512"], description: "hmac: the hash function; sha256 if omitted" },
        encoding: { type: "string", enum: ["hex", "base64"], description: "hmac: the encoding of the signature; hex if omitted" },
    },
    // An option that the format does not use is an error, because its author relies on it.
    allOf: [
        {
            if: { required: ["format"], properties: { format: { const: "hmac" } } },
            then: { required: ["header"] },
            else: { properties: { header: false, prefix: false, algorithm: false, encoding: false } },
        },
        { if: { properties: { format: { enum: ["github", "hmac"] } } }, then: { properties: { toleranceSeconds: false } } },
    ],
} satisfies OptionsSchema;

interface Options {
    format: "github" | "stripe" | "standard" | "hmac";
    secret: string;
    previousSecret?: string;
    toleranceSeconds?: number;
    header?: string;
    prefix?: string;
    algorithm?: string;
    encoding?: "hex" | "base64";
}

// A request's unverified signature data.
interface Claim {
    signatures: string[];
    encoding: "hex" | "base64";
    preamble: string; // signed before the body
    time?: string; // in seconds since 1970; undefined: the format has none
}

type Header = (name: string) => string;

const TOLERANCE_SECONDS = 300;

const after = (prefix: string, items: string[]): string[] => items.filter((item) => item.startsWith(prefix)).map((item) => item.slice(prefix.length));

const FORMATS: Record<Options["format"], (header: Header, options: Options) => Claim> = {
    github: (header) => ({ signatures: after("sha256=", [header("X-Hub-Signature-256")]), encoding: "hex", preamble: "" }),
    stripe(header) {
        const items = header("Stripe-Signature").split(",").map((item) => item.trim());
        const time = after("t=", items)[0] ?? "";
        return { signatures: after("v1=", items), encoding: "hex", preamble: `${time}.`, time };
    },
    standard(header) {
        // Svix sends the same headers under its own name.
        const family = header("Webhook-Signature") === "" ? "Svix" : "Webhook";
        const time = header(`${family}-Timestamp`);
        const signatures = after("v1,", header(`${family}-Signature`).split(" "));
        return { signatures, encoding: "base64", preamble: `${header(`${family}-Id`)}.${time}.`, time };
    },
    hmac: (header, options) => ({ signatures: after(options.prefix ?? "", [header(options.header ?? "")]), encoding: options.encoding ?? "hex", preamble: "" }),
};

// Throws for an empty key, with which anyone could sign.
function keyOf(name: string, format: Options["format"]): string | ArrayBuffer {
    const text = getSecret(name) ?? "";
    let key: string | ArrayBuffer = text;
    try {
        if (format === "standard") key = base64Decode(text.replace(/^whsec_/, ""));
    } catch {
        throw new Error(`the secret ${name} must be base64, with or without "whsec_" before it`);
    }
    if ((typeof key === "string" ? key.length : key.byteLength) === 0) throw new Error(`the secret ${name} is missing or empty`);
    return key;
}

function isSigned(claim: Claim, body: ArrayBuffer, secret: string, options: Options): boolean {
    const mac = createHmac(options.algorithm ?? "sha256", keyOf(secret, options.format));
    const expected = mac.update(claim.preamble).update(body).digest(claim.encoding);
    return claim.signatures.some((given) => timingSafeEqual(claim.encoding === "hex" ? given.toLowerCase() : given, expected));
}

function isRecent(time: string, toleranceSeconds: number): boolean {
    return /^\d+$/.test(time) && Math.abs(Math.floor(Date.now() / 1000) - Number(time)) <= toleranceSeconds;
}

export function requestModifier(ctx: Context<Options>): Rejection | true {
    const { options } = ctx;
    const request = ctx.request();
    const claim = FORMATS[options.format]((name) => request.headers.get(name), options);
    if (claim.signatures.every((given) => given === "")) return ctx.reject(401, "webhook_signature_missing", "the webhook has no signature");
    const body = request.readBody();
    if (![options.secret, options.previousSecret].some((secret) => secret !== undefined && isSigned(claim, body, secret, options)))
        return ctx.reject(401, "webhook_signature_invalid", "the webhook's signature is invalid");
    if (claim.time !== undefined && !isRecent(claim.time, options.toleranceSeconds ?? TOLERANCE_SECONDS))
        return ctx.reject(401, "webhook_expired", "the webhook's timestamp is too far from the current time");
    return true;
}
