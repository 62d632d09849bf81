// OAuth 2.0 tokens from the client credentials grant (RFC 6749) and from token exchange (RFC 8693), and their cache.

import { getSecret } from "dgate/state";
import { Backoff, ProviderError } from "./backoff";
import { shownUrl } from "./shown-url";

export interface OAuthOptions {
    type: "client_credentials" | "token_exchange";
    tokenUrl: string;
    clientId: string;
    clientSecret: string;
    clientAuthentication?: "client_secret_basic" | "client_secret_post";
    scopes?: string[];
    audience?: string;
    resource?: string;
    subjectTokenType?: string;
    cacheSeconds?: number;
    timeoutSeconds?: number;
}

// The parameters of a token request.
export interface Grant {
    options: OAuthOptions;
    key: string;
    secret: string;
    subject: string; // the client's token; "" for client credentials
}

// Times are in milliseconds since 1970.
export interface Token {
    value: string;
    secret: string; // that it was requested with
    size: number; // roughly, in bytes
    renews: number;
    expires: number;
    options: OAuthOptions;
    received: number;
    keptUntil: number; // even after a 401
    isRejected: boolean;
    rejections: number; // of tokens in a row, including this one if it is rejected
}

const TIMEOUT_SECONDS = 5;
const CACHE_SECONDS = 300;
const RENEW_MS = 30000; // before a token expires
const PAUSE_MS = 1000; // between token requests that do not help
const KEEP_MAX_MS = 3600000;
const FRESH_MS = 300000; // a token that is first rejected later than this has worked, and was revoked
const REPORT_REJECTIONS = 3;
const REPORT_MS = 60000;
const CACHE_BYTES = 16 << 20;
const ENTRY_BYTES = 256;
const SUBJECT_ERRORS = ["invalid_request", "invalid_grant", "invalid_token", "access_denied"];

// Evicts the oldest tokens.
class Cache {
    readonly #tokens = new Map<string, Token>();
    #free = CACHE_BYTES;

    get(key: string, secret: string): Token | undefined {
        const token = this.#tokens.get(key);
        return token?.secret === secret ? token : undefined;
    }

    delete(key: string): void {
        this.#free += this.#tokens.get(key)?.size ?? 0;
        this.#tokens.delete(key);
    }

    set(key: string, token: Token): void {
        this.delete(key);
        this.#tokens.set(key, token);
        this.#free -= token.size;
        for (const [oldKey, old] of this.#tokens) {
            if (this.#free >= 0 && old.expires > Date.now()) break;
            this.delete(oldKey);
        }
    }
}

// Two caches, so that the tokens of many clients do not evict the gateway's own.
const caches = { client_credentials: new Cache(), token_exchange: new Cache() };
const calls = new Map<string, Promise<Token>>();
const lastReports = new WeakMap<OAuthOptions, number>();

// The provider rejects the client's token.
class SubjectError extends ProviderError {}

export function secretOf(name: string): string {
    const secret = getSecret(name)?.trim();
    if (!secret) throw new Error(`the secret ${name} is missing or empty`);
    return secret;
}

const backoff = new Backoff();

const failure = (options: OAuthOptions, problem: string, response?: Response): Error => new ProviderError(`the token endpoint ${shownUrl(options.tokenUrl)} ${problem}`, response);

function formOf({ options, subject }: Grant): URLSearchParams {
    const form = new URLSearchParams({ grant_type: "client_credentials" });
    if (options.type === "token_exchange") {
        form.set("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange");
        form.set("subject_token", subject);
        form.set("subject_token_type", options.subjectTokenType ?? "urn:ietf:params:oauth:token-type:access_token");
        form.set("requested_token_type", "urn:ietf:params:oauth:token-type:access_token");
    }
    for (const [name, value] of Object.entries({ scope: options.scopes?.join(" "), audience: options.audience, resource: options.resource }))
        if (value) form.set(name, value);
    return form;
}

// Returns {} for anything but a JSON object. The parser's message could quote a token.
function parse(text: string): Record<string, unknown> {
    try {
        return { ...(JSON.parse(text) as object) };
    } catch {
        return {};
    }
}

async function post(grant: Grant): Promise<[response: Response, reply: Record<string, unknown>]> {
    const { options, secret } = grant;
    const headers: Record<string, string> = { Accept: "application/json" };
    const body = formOf(grant);
    if (options.clientAuthentication === "client_secret_post") {
        body.set("client_id", options.clientId);
        body.set("client_secret", secret);
    } else {
        headers.Authorization = `Basic ${btoa(`${encodeURIComponent(options.clientId)}:${encodeURIComponent(secret)}`)}`;
    }
    const seconds = options.timeoutSeconds ?? TIMEOUT_SECONDS;
    const signal = AbortSignal.timeout(Math.round(seconds * 1000));
    try {
        const response = await fetch(options.tokenUrl, { method: "POST", headers, body, redirect: "manual", signal });
        return [response, parse(await response.text())];
    } catch (error) {
        if (signal.aborted) throw failure(options, `did not respond within ${seconds} s`);
        throw error instanceof TypeError ? failure(options, `failed: ${error.message}`) : error;
    }
}

// For the log, without the credentials that a provider may quote.
function describe({ secret, subject }: Grant, status: number, reply: Record<string, unknown>): string {
    let text = [status, reply.error, reply.error_description].filter(Boolean).join(": ");
    for (const hidden of [secret, subject].filter(Boolean)) text = text.replaceAll(hidden, "***").replaceAll(encodeURIComponent(hidden), "***");
    return `responded with ${text.slice(0, 300)}`;
}

// The "exp" of a JWT. It is not verified, and only shortens the reuse of the exchanged token.
function expiryOf(subject: string): number {
    try {
        const { exp } = parse(atob((subject.split(".")[1] ?? "").replaceAll("-", "+").replaceAll("_", "/")));
        return typeof exp === "number" ? exp * 1000 : Infinity;
    } catch {
        return Infinity;
    }
}

async function requestToken(grant: Grant): Promise<Token> {
    const { options, key, secret, subject } = grant;
    const cache = caches[options.type];
    const asked = Date.now();
    const [response, reply] = await post(grant);
    const { status } = response;
    if (subject !== "" && (status === 400 || status === 403) && SUBJECT_ERRORS.includes(reply.error as string)) {
        console.warn(`the token endpoint ${shownUrl(options.tokenUrl)} ${describe(grant, status, reply)}`);
        cache.delete(key);
        throw new SubjectError("the token endpoint rejects the subject token");
    }
    if (status !== 200) throw failure(options, describe(grant, status, reply), response);
    const value = reply.access_token;
    if (typeof value !== "string" || !/^[!-~]+$/.test(value)) throw failure(options, 'responded without a valid "access_token"');
    if (!/^bearer$/i.test(String(reply.token_type ?? "Bearer"))) throw failure(options, 'responded with a "token_type" other than Bearer');
    const seconds = Number(reply.expires_in) || undefined; // some providers send a string, or 0 for no expiry
    if (seconds !== undefined && seconds < 0) throw failure(options, "responded with a token that has expired");
    const limit = options.cacheSeconds ?? (subject !== "" || seconds === undefined ? CACHE_SECONDS : Infinity);
    const lifetime = Math.min(seconds ?? Infinity, limit) * 1000;
    const expires = Math.min(asked + lifetime, expiryOf(subject));
    const previous = cache.get(key, secret);
    const rejections = previous?.isRejected ? previous.rejections : 0;
    const token: Token = {
        value,
        secret,
        size: ENTRY_BYTES + key.length + value.length,
        renews: Math.min(expires, asked + lifetime - Math.min(RENEW_MS, lifetime / 4)),
        expires,
        options,
        received: Date.now(),
        // Providers count tokens, so a service that rejects every one must not use them up.
        keptUntil: rejections > 0 ? Date.now() + Math.min(PAUSE_MS * 2 ** (rejections - 1), KEEP_MAX_MS) : 0,
        isRejected: false,
        rejections,
    };
    cache.set(key, token);
    return token;
}

// Requests share a call. It ends with the request that made it; another one then takes over.
async function sharedToken(grant: Grant): Promise<Token> {
    const key = grant.key + " " + grant.secret;
    for (let call = calls.get(key); call !== undefined; call = calls.get(key)) {
        try {
            return await call;
        } catch (error) {
            if (error instanceof ProviderError) throw error;
        }
    }
    const endpoint = [grant.options.type, grant.options.tokenUrl, grant.options.clientId, grant.secret].join(" ");
    const call = backoff.run(endpoint, key, () => requestToken(grant)).finally(() => calls.delete(key));
    calls.set(key, call);
    return call;
}

// One request renews a token that expires soon. The others use the old one, unless it was rejected. If the
// provider fails, all use it: other paths of the service may accept it.
async function renew(grant: Grant, old: Token | undefined): Promise<Token | null> {
    if (old?.isRejected === false) old.renews = Math.min(old.expires, Date.now() + (grant.options.timeoutSeconds ?? TIMEOUT_SECONDS) * 1000);
    try {
        return await sharedToken(grant);
    } catch (error) {
        if (error instanceof SubjectError) return null;
        if (!(error instanceof ProviderError) || old === undefined || old.expires <= Date.now()) throw error;
        console.warn(`${error.message}; the previous token is still used`);
        old.renews = Math.min(old.expires, Date.now() + PAUSE_MS);
        return old;
    }
}

// Returns null if the provider rejects the client's token. A cached token needs no promise.
export function tokenFor(grant: Grant): Token | Promise<Token | null> {
    const token = caches[grant.options.type].get(grant.key, grant.secret);
    return token !== undefined && Date.now() < token.renews ? token : renew(grant, token);
}

// The line's first word makes it a finding of doctor: see src/core/shm/node_token_rejections.h.
function reportRejections({ options, rejections, renews }: Token): void {
    if (Math.abs(Date.now() - (lastReports.get(options) ?? 0)) < REPORT_MS) return;
    lastReports.set(options, Date.now());
    const seconds = Math.max(0, Math.ceil((renews - Date.now()) / 1000));
    console.warn(`token_rejected: the service responded 401 to ${rejections} tokens in a row from ${shownUrl(options.tokenUrl)}; the next one waits ${seconds} s`);
}

// Call it after a 401 from the service.
export function dropToken(token: Token): void {
    if (!token.isRejected) {
        if (Date.now() - token.received > FRESH_MS) token.rejections = token.keptUntil = 0;
        token.isRejected = true;
        token.rejections++;
        token.renews = Math.min(token.renews, token.keptUntil);
    }
    if (token.rejections >= REPORT_REJECTIONS) reportRejections(token);
}
