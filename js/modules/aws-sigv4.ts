// Signs each attempt with AWS Signature Version 4.

import type { OptionsSchema, Rejection, UpstreamModifierContext, UpstreamRequest } from "dgate";
import { sha256 } from "dgate/crypto";
import type { Pair, SigningOptions } from "./lib/sigv4";
import { canonicalParameters, canonicalValue, isS3, signV4 } from "./lib/sigv4";

export const optionsSchema = {
    $schema: "dgate:options",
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
        allowParameters: {
            type: "array",
            "x-since": 17,
            items: { type: "string", pattern: "^response-([a-z-]+\\*?|\\*)$" },
            description: "for S3: the `response-` query parameters that a request may have, such as `response-content-disposition`; a final `*` matches any rest",
        },
    },
    if: { required: ["signingName"], properties: { signingName: { enum: ["lambda", "bedrock"] } } },
    then: { properties: { unsignedPayload: { const: false } } },
} satisfies OptionsSchema;

interface Options extends SigningOptions {
    service: string;
    unsignedPayload: boolean;
    allowHeaders: string[];
    allowParameters?: string[];
}

const REPLACED = ["x-amz-date", "x-amz-content-sha256", "x-amz-security-token"];

// SeaweedFS would check the signature against the URL that these describe.
const FORWARDED = ["x-forwarded-host", "x-forwarded-port", "x-forwarded-proto", "x-forwarded-prefix"];

// CloudFront adds it to every request.
const CLOUDFRONT_ID = "x-amz-cf-id";

function isForbidden(name: string, prefix: string, allowed: string[]): boolean {
    return name.startsWith(prefix) && !allowed.some((p) => (p.endsWith("*") ? name.startsWith(p.slice(0, -1)) : name === p));
}

export async function upstreamModifier(ctx: UpstreamModifierContext<Options>, request: UpstreamRequest): Promise<Rejection | void> {
    const { options } = ctx;
    const { headers } = request;
    const qualified = (name: string): string => (name.includes("/") ? name : `${ctx.namespace().name}/${name}`);
    if (request.service === null || qualified(request.service) !== qualified(options.service)) return;

    // With another payload hash, S3 would store the chunks' framing as part of the object.
    if (/aws-chunked/i.test(headers.values("Content-Encoding").join()) || headers.get("X-Amz-Content-Sha256").startsWith("STREAMING-"))
        return ctx.reject(400, "aws_chunked_unsupported", "aws-chunked bodies are not supported; send the plain body");
    // A signature cannot cover trailers. An announced checksum must not get lost without an error.
    if (headers.has("X-Amz-Trailer")) return ctx.reject(400, "aws_trailer_unsupported", "trailers are not supported; send the checksum as a header");
    request.removeTrailers();
    for (const name of REPLACED) headers.del(name);
    if (isS3(options.signingName)) for (const name of FORWARDED) headers.del(name);
    if (isForbidden(CLOUDFRONT_ID, "x-amz-", options.allowHeaders)) headers.del(CLOUDFRONT_ID);

    // The signature would lend the key's rights to such headers as x-amz-copy-source. S3 also reads them from the query.
    // With response-content-type, a visitor could turn an upload into a page of this site.
    const parameters = canonicalParameters(request.query).map(([name]) => name.toLowerCase());
    const given = [...new Set(headers.keys().map((name) => name.toLowerCase()))];
    const forbidden =
        [...given, ...parameters].find((name) => isForbidden(name, "x-amz-", options.allowHeaders)) ??
        (isS3(options.signingName) ? parameters.find((name) => isForbidden(name, "response-", options.allowParameters ?? [])) : undefined);
    if (forbidden !== undefined) return ctx.reject(400, "aws_header_not_allowed", `${forbidden} is not allowed on this route`);

    const payloadHash = options.unsignedPayload ? "UNSIGNED-PAYLOAD" : sha256(await request.arrayBuffer(), "hex");
    const covered = given.filter((name) => /^(x-amz-|content-(type|md5)$)/.test(name)).map((name): Pair => [name, canonicalValue(headers.values(name))]);
    const { method, host, path, query } = request;
    for (const [name, value] of signV4(options, { method, host, path, query, headers: covered, payloadHash })) headers.set(name, value);
}
