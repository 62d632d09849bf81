// Authenticates the gateway to a target: with a key, an OAuth 2.0 token or an AWS signature. Each goes into
// private headers, which only this attempt's upstream gets.

import { sha256 } from "dgate/crypto";
import { getSecret } from "dgate/state";
import { ProviderError } from "../../modules/lib/backoff";
import { dropToken, type OAuthOptions, secretOf, type Token, tokenFor } from "../../modules/lib/oauth";
import { type SigningOptions, signV4 } from "../../modules/lib/sigv4";
import type { Endpoint } from "./endpoints";
import type { Context } from "./settings";

export interface CredentialOptions {
    secret?: string;
    header?: string;
    prefix?: string;
    oauth?: Omit<OAuthOptions, "type">;
    sigv4?: SigningOptions;
}

interface Placement {
    header: string | undefined;
    prefix: string | undefined;
}

interface KeyCredential extends Placement {
    type: "key";
    secret: string;
    key: string | undefined; // the secret's value at readAt
    readAt: number;
}

interface TokenCredential extends Placement {
    type: "oauth";
    options: OAuthOptions;
    id: string; // targets with the same options share tokens
}

export type Credential = KeyCredential | TokenCredential | { type: "sigv4"; options: SigningOptions };

const KEY_REUSE_MS = 20;
const SENT_TOKEN = Symbol("llm token");

export function readCredential({ secret, header, prefix, oauth, sigv4 }: CredentialOptions): Credential | undefined {
    if (sigv4 !== undefined) return { type: "sigv4", options: sigv4 };
    if (oauth !== undefined) return { type: "oauth", header, prefix, options: { ...oauth, type: "client_credentials" }, id: JSON.stringify(Object.entries(oauth).sort()) };
    return secret === undefined ? undefined : { type: "key", header, prefix, secret, key: undefined, readAt: 0 };
}

// Names who the gateway is at the provider.
export const accountOf = ({ secret, oauth, sigv4 }: CredentialOptions): string => secret ?? sigv4?.secret ?? oauth?.clientId ?? "";

// Reading a secret takes a twentieth of a call's CPU time, so the calls of a burst share one read.
function keyOf(credential: KeyCredential): string {
    const now = Date.now();
    if (credential.key !== undefined && Math.abs(now - credential.readAt) < KEY_REUSE_MS) return credential.key;
    const { secret } = credential;
    const key = getSecret(secret)?.trim();
    if (key === undefined) throw new Error(`secret ${secret} does not exist`);
    if (!/^[ -~]*$/.test(key)) throw new Error(`secret ${secret} is not a valid header value`);
    credential.readAt = now;
    return (credential.key = key);
}

function place(request: DGateRequest, { header, prefix }: Placement, defaultHeader: string, value: string): string {
    const name = header ?? defaultHeader;
    const isBearer = name === "Authorization" || header?.toLowerCase() === "authorization";
    request.setPrivateHeader(name, (prefix ?? (isBearer ? "Bearer " : "")) + value);
    return value;
}

async function attachToken(ctx: Context, request: DGateRequest, credential: TokenCredential): Promise<string> {
    const { options, id } = credential;
    const token = (await tokenFor({ options, key: id, secret: asProviderError(() => secretOf(options.clientSecret)), subject: "" })) as Token;
    place(request, credential, "Authorization", token.value);
    ctx.set(SENT_TOKEN, token);
    return token.value;
}

function asProviderError<T>(read: () => T): T {
    try {
        return read();
    } catch (error) {
        throw new ProviderError((error as Error).message);
    }
}

const SERVICE_URL = /^https?:\/\/([^/?]+)([^?]*?)\/?(?:\?(.*))?$/i;

// The signature covers the host, so it must be known before the load balancer runs.
async function attachSignature(ctx: Context, request: DGateRequest, options: SigningOptions, path: string): Promise<string> {
    const { urls, backupUrls } = ctx.service() as DGateService;
    const [, authority, base, query = ""] = (urls.length === 1 && backupUrls.length === 0 ? SERVICE_URL.exec(urls[0] as string) : null) ?? [];
    if (authority === undefined) throw new ProviderError("sigv4 needs a service with exactly one http or https URL");
    // A caller must not use the key's rights for AWS's options, such as a guardrail or a surcharge.
    for (const name of request.headers.keys()) if (/^x[-_]amzn?[-_]/.test(name)) request.headers.del(name);
    for (const name of request.query.keys()) request.query.del(name);
    const body = ctx.request().readBody(); // so spelled, the compiler knows that no response is buffered
    const signed = { method: "POST", host: authority, path: base + encodeURI(path), query, headers: [], payloadHash: sha256(body, "hex") };
    const headers = new Map(asProviderError(() => signV4(options, signed)));
    for (const [name, value] of headers) request.setPrivateHeader(name, value);
    return headers.get("x-amz-security-token") ?? (headers.get("Authorization") as string);
}

// Call it when the request's service, path and body are final. The promise rejects with a ProviderError if the
// target has no usable credential. A key needs no promise. Returns what a response must not show.
export function attachCredential(ctx: Context, request: DGateRequest, credential: Credential, endpoint: Endpoint, basePath: string): string | Promise<string> {
    if (credential.type === "key") return place(request, credential, endpoint.keyHeader, keyOf(credential));
    return credential.type === "oauth" ? attachToken(ctx, request, credential) : attachSignature(ctx, request, credential.options, basePath + endpoint.path);
}

// Returns true if the status rejects the gateway's credential, and then drops its token. AWS responds with 403.
export function noteRejection(ctx: Context, credential: Credential | undefined, status: number): boolean {
    if (credential === undefined || (status !== 401 && (status !== 403 || credential.type !== "sigv4"))) return false;
    if (credential.type === "oauth") dropToken(ctx.get<Token>(SENT_TOKEN) as Token);
    return true;
}
