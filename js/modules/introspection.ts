// Authenticates bearer tokens by asking their provider: OAuth 2.0 token introspection (RFC 7662).

import type { AuthenticateContext, Identity, OptionsSchema, Rejection } from "dgate";
import { sha256 } from "dgate/crypto";
import { getSecret } from "dgate/state";
import { Backoff, ProviderError } from "./lib/backoff";
import { shownUrl } from "./lib/shown-url";

export const optionsSchema = {
    $schema: "dgate:options",
    description: "Authenticates opaque OAuth 2.0 tokens by token introspection (RFC 7662).",
    type: "object",
    additionalProperties: false,
    required: ["url", "clientId", "clientSecret"],
    properties: {
        url: { type: "string", maxLength: 512, pattern: "^https?://[^\\s/?#@]+([/?][^\\s#]*)?$", description: "the provider's introspection endpoint" },
        clientId: { type: "string", minLength: 1, description: "the gateway's client ID at the provider" },
        clientSecret: { type: "string", "x-reference": "secret", description: "the secret that holds the client secret" },
        clientAuthentication: {
            type: "string",
            enum: ["client_secret_basic", "client_secret_post"],
            default: "client_secret_basic",
            description: "how the client secret is sent",
        },
        audience: { type: "string", minLength: 1, description: "the value that `aud` must contain; required unless allowAnyAudience is set" },
        allowAnyAudience: { type: "boolean", description: "do not check the audience; tokens for the provider's other APIs are then accepted too" },
        allowUntypedTokens: { type: "boolean", description: "with allowAnyAudience: also accept tokens without a stated type, which may be refresh tokens" },
        scopes: {
            type: "array",
            items: { type: "string", pattern: "^[!#-\\[\\]-~]+$" },
            description: "scopes that the token must all have; other callers get 403",
        },
        groupsClaim: { type: "string", minLength: 1, default: "groups", description: "the claim with the caller's groups; dots select a nested one" },
        cacheSeconds: {
            type: "integer",
            minimum: 0,
            maximum: 86400,
            default: 30,
            description: "how long a result is reused, and so how long a revoked token may still pass",
        },
        timeoutSeconds: { type: "number", minimum: 0.1, maximum: 25, default: 5, description: "how long the provider may take" },
    },
    if: { required: ["allowAnyAudience"], properties: { allowAnyAudience: { const: true } } },
    then: { properties: { audience: false } },
    else: { required: ["audience"], properties: { allowUntypedTokens: false } },
} satisfies OptionsSchema;

interface Options {
    url: string;
    clientId: string;
    clientSecret: string;
    clientAuthentication: "client_secret_basic" | "client_secret_post";
    audience?: string;
    allowUntypedTokens?: boolean;
    scopes?: string[];
    groupsClaim: string;
    cacheSeconds: number;
    timeoutSeconds: number;
}

type Claims = Record<string, unknown>;

// The provider's verdict on a token. Times are in milliseconds since 1970.
interface Result {
    size: number; // roughly, in bytes
    asked: number;
    expires: number; // when it must not be reused, whatever cacheSeconds is
    token?: Token; // undefined: not active
}

interface Token {
    identity: Identity;
    isBearer: boolean | undefined; // whether it is a plain access token; undefined: not stated
    audiences: unknown[];
    scopes: unknown[];
}

const TOKEN_MAX = 16384;
const INACTIVE_MS = 5000;
const CLOCK_SKEW_MS = 60000;
const ENTRY_BYTES = 512;

// Evicts the oldest results.
class Cache {
    readonly #results = new Map<string, Result>();
    #free: number;

    constructor(bytes: number) {
        this.#free = bytes;
    }

    get(key: string): Result | undefined {
        return this.#results.get(key);
    }

    delete(key: string): void {
        this.#free += this.#results.get(key)?.size ?? 0;
        this.#results.delete(key);
    }

    add(key: string, result: Result): void {
        this.#results.set(key, result);
        this.#free -= result.size;
        for (const [oldKey, old] of this.#results) {
            if (this.#free >= 0 && old.expires > result.asked) break;
            this.delete(oldKey);
        }
    }
}

// Two caches, so that invented tokens evict no valid ones.
const active = new Cache(16 << 20);
const inactive = new Cache(1 << 20);
const calls = new Map<string, Promise<Result>>();
const prefixes = new WeakMap<Options, string>();

// Routes that differ only in audience and scopes share results.
function prefixOf(options: Options): string {
    let prefix = prefixes.get(options);
    if (prefix === undefined) {
        const { url, clientId, clientSecret, clientAuthentication, groupsClaim, cacheSeconds, timeoutSeconds } = options;
        prefix = sha256(JSON.stringify([url, clientId, clientSecret, clientAuthentication, groupsClaim, cacheSeconds, timeoutSeconds]), "base64").slice(0, 22);
        prefixes.set(options, prefix);
    }
    return prefix;
}

const backoff = new Backoff();

const failure = (options: Options, problem: string, response?: Response, body?: string): Error =>
    new ProviderError(`the introspection endpoint ${shownUrl(options.url)} ${problem}`, response, body);

async function post(options: Options, secret: string, token: string): Promise<string> {
    const headers: Record<string, string> = { Accept: "application/json" };
    const body = new URLSearchParams({ token, token_type_hint: "access_token" });
    if (options.clientAuthentication === "client_secret_post") {
        body.set("client_id", options.clientId);
        body.set("client_secret", secret);
    } else {
        headers.Authorization = `Basic ${btoa(`${encodeURIComponent(options.clientId)}:${encodeURIComponent(secret)}`)}`;
    }
    const signal = AbortSignal.timeout(Math.round(options.timeoutSeconds * 1000));
    let response: Response, text: string;
    try {
        response = await fetch(options.url, { method: "POST", headers, body, redirect: "manual", signal });
        text = await response.text();
    } catch (error) {
        if (signal.aborted) throw failure(options, `did not respond within ${options.timeoutSeconds} s`);
        throw error instanceof TypeError ? failure(options, `failed: ${error.message}`) : error;
    }
    const { status } = response;
    if (status !== 200) throw failure(options, `responded with ${status}${status === 401 ? ": check clientId and clientSecret" : ""}`, response, text);
    return text;
}

function parse(options: Options, text: string): Claims {
    let claims: Claims | null = null;
    try {
        claims = JSON.parse(text) as Claims | null;
    } catch {
        // The parser's message could quote a token.
    }
    if (typeof claims?.active !== "boolean") throw failure(options, 'did not respond with JSON in which "active" is true or false');
    for (const name of ["exp", "nbf"])
        if (claims.active && typeof (claims[name] ?? 0) !== "number") throw failure(options, `responded with an "${name}" that is not a number`);
    return claims;
}

const listOf = (value: unknown): unknown[] => (Array.isArray(value) ? value : [value]);
const wordsOf = (value: unknown): unknown[] => (typeof value === "string" ? value.split(" ") : listOf(value));
const isText = (value: unknown): value is string => typeof value === "string" && value !== "";

function identityOf(options: Options, claims: Claims): Identity {
    // The claim's name is part of the ID, because a client may have the name of a user.
    const source = ["sub", "username", "client_id"].find((name) => (claims[name] ?? "") !== "");
    const name = source === undefined ? undefined : claims[source];
    if (!isText(name) && !Number.isSafeInteger(name)) throw failure(options, 'responded without a valid "sub", "username" or "client_id"');
    const { groupsClaim } = options;
    const groups = claims[groupsClaim] ?? groupsClaim.split(".").reduce<unknown>((parent, key) => (parent as Claims | undefined)?.[key], claims);
    if (claims.email_verified === false || claims.email_verified === "false") delete claims.email;
    const groupList = groupsClaim === "scope" || groupsClaim === "scp" ? wordsOf(groups) : listOf(groups);
    return { id: `${source}:${name}`, issuer: options.url, name: String(name), groups: groupList.filter(isText), claims };
}

// Providers also call refresh tokens active. A token with "cnf" is valid only with a proof of its key.
function isBearer(claims: Claims): boolean | undefined {
    const types = [claims.token_type, claims.token_use, claims.typ].filter(isText);
    if ((claims.cnf ?? null) !== null || types.some((type) => /refresh|offline|dpop|^id(_token)?$/i.test(type))) return false;
    return types.some((type) => /bearer|access/i.test(type)) || undefined;
}

async function introspect(options: Options, secret: string, token: string, key: string): Promise<Result> {
    const asked = Date.now();
    const text = await post(options, secret, token);
    const claims = parse(options, text);
    const end = ((claims.exp ?? Infinity) as number) * 1000;
    const start = ((claims.nbf ?? 0) as number) * 1000;
    const result: Result = { size: ENTRY_BYTES + key.length, asked, expires: asked + Math.min(options.cacheSeconds * 1000, INACTIVE_MS) };
    if (claims.active && Date.now() < end && start < Date.now() + CLOCK_SKEW_MS) {
        result.size += 3 * text.length;
        result.expires = Math.min(end, asked + options.cacheSeconds * 1000);
        result.token = { identity: identityOf(options, claims), isBearer: isBearer(claims), audiences: listOf(claims.aud), scopes: wordsOf(claims.scope ?? claims.scp) };
    }
    active.delete(key);
    inactive.delete(key);
    if (options.cacheSeconds > 0) (result.token === undefined ? inactive : active).add(key, result);
    return result;
}

function cached(key: string): Result | undefined {
    const result = active.get(key) ?? inactive.get(key);
    const now = Date.now();
    return result !== undefined && result.asked <= now && now < result.expires ? result : undefined;
}

// Requests with the same token share a call. It ends with the request that made it; another one then takes over.
async function ask(options: Options, token: string, key: string): Promise<Result> {
    for (let call = calls.get(key); call !== undefined; call = calls.get(key)) {
        try {
            return await call;
        } catch (error) {
            if (error instanceof ProviderError) throw error;
        }
    }
    const secret = getSecret(options.clientSecret)?.trim();
    if (!secret) throw new Error(`the secret ${options.clientSecret} is missing or empty`);
    const call = backoff.run(`${prefixOf(options)} ${secret}`, `${key} ${secret}`, () => introspect(options, secret, token, key)).finally(() => calls.delete(key));
    calls.set(key, call);
    return call;
}

function invalid(ctx: AuthenticateContext<Options>, code: string, message: string): Rejection {
    return ctx.reject(401, code, message, { "WWW-Authenticate": 'Bearer error="invalid_token"' });
}

function judge(ctx: AuthenticateContext<Options>, { token, expires }: Result): Identity | Rejection {
    const { audience, allowUntypedTokens, scopes } = ctx.options;
    if (token === undefined) return invalid(ctx, "token_inactive", "the token is not active");
    if (audience !== undefined && !token.audiences.includes(audience)) return invalid(ctx, "token_wrong_audience", "the token is for another audience");
    if (!(token.isBearer ?? (audience !== undefined || allowUntypedTokens))) return invalid(ctx, "token_type_unsupported", "the token is not a bearer access token");
    if (scopes !== undefined && !scopes.every((scope) => token.scopes.includes(scope))) {
        const challenge = `Bearer error="insufficient_scope", scope="${scopes.join(" ")}"`;
        return ctx.reject(403, "scope_required", "the token lacks a required scope", { "WWW-Authenticate": challenge });
    }
    ctx.reuseUntil(expires);
    return token.identity;
}

// A cached result needs no promise.
export function authenticate(ctx: AuthenticateContext<Options>): Identity | Rejection | null | Promise<Identity | Rejection> {
    const token = /^Bearer +([!-~]+)$/i.exec(ctx.request().headers.get("Authorization"))?.[1];
    if (token === undefined || token.length > TOKEN_MAX) return null;
    const key = prefixOf(ctx.options) + token;
    const result = cached(key);
    return result !== undefined ? judge(ctx, result) : ask(ctx.options, token, key).then((fresh) => judge(ctx, fresh));
}
