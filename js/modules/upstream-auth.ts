// Authenticates the gateway to one service: with a stored secret, or with an OAuth 2.0 token from the client
// credentials grant (RFC 6749) or from token exchange (RFC 8693).

import type { OptionsSchema, Rejection, UpstreamModifierContext, UpstreamRequest } from "dgate";
import { sha256 } from "dgate/crypto";
import type { OAuthOptions, Token } from "./lib/oauth";
import { dropToken, secretOf, tokenFor } from "./lib/oauth";

export const optionsSchema = {
    $schema: "dgate:options",
    description: "Sends a credential to a service: a stored secret, or an OAuth 2.0 token from client credentials or token exchange.",
    type: "object",
    additionalProperties: false,
    required: ["type", "service"],
    properties: {
        type: { type: "string", enum: ["secret", "client_credentials", "token_exchange"], description: "where the credential comes from" },
        service: { type: "string", "x-reference": "service", description: "the only service that gets the credential" },
        header: {
            type: "string",
            pattern: "^[\\w!#$%&'*+.^`|~-]+$",
            // The gateway sets or removes these itself. A pattern has no flag to ignore case.
            not: {
                anyOf: [
                    { pattern: "^([Hh][Oo][Ss][Tt]|[Cc][Oo][Nn][Tt][Ee][Nn][Tt]-[Ll][Ee][Nn][Gg][Tt][Hh]|[Ee][Xx][Pp][Ee][Cc][Tt])$" },
                    { pattern: "^([Cc][Oo][Nn][Nn][Ee][Cc][Tt][Ii][Oo][Nn]|[Pp][Rr][Oo][Xx][Yy]-[Cc][Oo][Nn][Nn][Ee][Cc][Tt][Ii][Oo][Nn])$" },
                    { pattern: "^([Kk][Ee][Ee][Pp]-[Aa][Ll][Ii][Vv][Ee]|[Uu][Pp][Gg][Rr][Aa][Dd][Ee])$" },
                    { pattern: "^([Tt][Ee]|[Tt][Rr][Aa][Ii][Ll][Ee][Rr]|[Tt][Rr][Aa][Nn][Ss][Ff][Ee][Rr]-[Ee][Nn][Cc][Oo][Dd][Ii][Nn][Gg])$" },
                ],
            },
            default: "Authorization",
            description: "the header that carries it; not Host, Content-Length, Expect or a hop-by-hop header",
        },
        prefix: { type: "string", pattern: "^[ -~]*$", description: "the text before it; if omitted, `Bearer` and a space in Authorization, and none elsewhere" },
        secret: { type: "string", "x-reference": "secret", description: "type secret, required: the secret that holds the credential" },
        tokenUrl: { type: "string", pattern: "^https?://[^\\s/?#@]+([/?][^\\s#]*)?$", description: "OAuth, required: the provider's token endpoint" },
        clientId: { type: "string", minLength: 1, description: "OAuth, required: the gateway's client ID at the provider" },
        clientSecret: { type: "string", "x-reference": "secret", description: "OAuth, required: the secret that holds the client secret" },
        clientAuthentication: {
            type: "string",
            enum: ["client_secret_basic", "client_secret_post"],
            description: "OAuth: how the client secret is sent; client_secret_basic if omitted",
        },
        scopes: { type: "array", items: { type: "string", pattern: "^[!#-\\[\\]-~]+$" }, description: "OAuth: the scopes to request" },
        audience: { type: "string", minLength: 1, description: "OAuth: the `audience` to request" },
        resource: { type: "string", minLength: 1, description: "OAuth: the `resource` to request (RFC 8707)" },
        subjectTokenType: {
            type: "string",
            minLength: 1,
            description: "token_exchange: the type of the client's token; `urn:ietf:params:oauth:token-type:access_token` if omitted",
        },
        cacheSeconds: {
            type: "integer",
            minimum: 1,
            maximum: 2592000,
            description: "OAuth: the longest time that a token is reused; if omitted, 300 for token_exchange and for tokens without `expires_in`",
        },
        timeoutSeconds: { type: "number", minimum: 0.1, maximum: 25, description: "OAuth: how long the provider may take; 5 if omitted" },
    },
    // An option that the type does not use is an error, because its author relies on it.
    allOf: [
        {
            if: { required: ["type"], properties: { type: { const: "secret" } } },
            then: {
                required: ["secret"],
                properties: {
                    tokenUrl: false,
                    clientId: false,
                    clientSecret: false,
                    clientAuthentication: false,
                    scopes: false,
                    audience: false,
                    resource: false,
                    cacheSeconds: false,
                    timeoutSeconds: false,
                },
            },
        },
        {
            if: { required: ["type"], properties: { type: { enum: ["client_credentials", "token_exchange"] } } },
            then: { required: ["tokenUrl", "clientId", "clientSecret"], properties: { secret: false } },
        },
        { if: { properties: { type: { const: "token_exchange" } } }, else: { properties: { subjectTokenType: false } } },
    ],
} satisfies OptionsSchema;

interface CommonOptions {
    service: string;
    header: string;
    prefix?: string;
}

type Options = CommonOptions & (OAuthOptions | { type: "secret"; secret: string });
type Context = UpstreamModifierContext<Options>;

// Values derived from a route's options.
interface Plan {
    services: string[]; // the spellings of the service's name
    prefix: string;
    id: string; // routes with the same options share tokens
}

const SUBJECT_MAX = 16384;

const plans = new WeakMap<Options, Plan>();

function planOf(ctx: Context): Plan {
    const { options } = ctx;
    let plan = plans.get(options);
    if (plan === undefined) {
        const own = `${ctx.namespace().name}/`;
        const name = options.service.startsWith(own) ? options.service.slice(own.length) : options.service;
        const prefix = options.prefix ?? (options.header.toLowerCase() === "authorization" ? "Bearer " : "");
        const id = sha256(JSON.stringify(Object.entries(options).sort()), "base64").slice(0, 22);
        plan = { services: [name, own + name], prefix, id };
        plans.set(options, plan);
    }
    return plan;
}

function attach(request: UpstreamRequest, options: Options, prefix: string, token: Token): void {
    request.headers.set(options.header, prefix + token.value);
    request.reuseUntil(token.renews, { perClient: options.type === "token_exchange" });
    request.onStatus(401, () => dropToken(token));
}

// A cached token needs no promise.
export function upstreamModifier(ctx: Context, request: UpstreamRequest): Rejection | void | Promise<Rejection | void> {
    const { options } = ctx;
    const { services, prefix, id } = planOf(ctx);
    if (request.service === null || !services.includes(request.service)) return request.reuseUntil(Infinity);
    if (options.type === "secret") {
        const value = secretOf(options.secret);
        if (!/^[ -~]+$/.test(value)) throw new Error(`the secret ${options.secret} must be one line of printable ASCII`);
        request.headers.set(options.header, prefix + value);
        return request.reuseUntil(Infinity);
    }
    let subject = "";
    if (options.type === "token_exchange") {
        subject = /^Bearer +([!-~]+)$/i.exec(request.clientAuthorization)?.[1] ?? "";
        if (subject === "" || subject.length > SUBJECT_MAX) return ctx.reject(401, "subject_token_required", "a bearer token is required", { "WWW-Authenticate": "Bearer" });
        // Another value is a private header, such as the provider key of llm.
        if (request.headers.get("Authorization") === request.clientAuthorization) request.headers.del("Authorization");
    }
    const token = tokenFor({ options, key: id + subject, secret: secretOf(options.clientSecret), subject });
    if ("value" in token) return attach(request, options, prefix, token);
    return token.then((fresh) => {
        if (fresh !== null) return attach(request, options, prefix, fresh);
        return ctx.reject(401, "subject_token_rejected", "the provider does not exchange the token", { "WWW-Authenticate": 'Bearer error="invalid_token"' });
    });
}
