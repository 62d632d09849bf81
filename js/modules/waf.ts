// Sends a copy of each request to a web application firewall in another process. Only 2xx admits it.

import type { Context, OptionsSchema, Rejection } from "dgate";
import { counter } from "dgate/metrics";

export const optionsSchema = {
    $schema: "dgate:options",
    description: "Asks an external web application firewall (WAF), such as ModSecurity, about each request.",
    type: "object",
    additionalProperties: false,
    required: ["url"],
    properties: {
        url: { type: "string", pattern: "^https?://([\\w.-]+|\\[[0-9a-fA-F:.]+\\])(:\\d{1,5})?/?$", description: "the WAF's URL, without a path" },
        mode: { type: "string", enum: ["block", "report"], default: "block", "x-streams-large": ["report"], description: "`report` only logs and counts what `block` would reject" },
        inspectBody: { type: "boolean", default: true, "x-buffers": "request", description: "sends the body too; without it, the body streams to the upstream" },
        maxBodyBytes: { type: "integer", minimum: 1, default: 131072, description: "the largest body that the WAF gets" },
        otherBodies: {
            type: "string",
            enum: ["reject", "skip"],
            default: "reject",
            "x-streams-large": ["skip"],
            description: "for a larger or compressed body: reject the request, or ask the WAF without the body",
        },
        timeoutMs: { type: "integer", minimum: 1, maximum: 25000, default: 2000, description: "how long to wait for the verdict" },
        maxConcurrent: { type: "integer", minimum: 1, maximum: 10000, default: 64, description: "requests that may wait for this URL, per worker and namespace" },
        failOpen: { type: "boolean", default: false, description: "admits requests while the WAF fails or `maxConcurrent` is reached" },
    },
} satisfies OptionsSchema;

interface Options {
    url: string;
    mode: "block" | "report";
    inspectBody: boolean;
    maxBodyBytes: number;
    otherBodies: "reject" | "skip";
    timeoutMs: number;
    maxConcurrent: number;
    failOpen: boolean;
}

const REJECTIONS = {
    blocked: [403, "the request was blocked by the firewall"],
    body_too_large: [413, "the request body is too large for the firewall"],
    body_compressed: [415, "the firewall cannot inspect a compressed request body"],
    unavailable: [503, "the firewall is unavailable"],
    overloaded: [503, "the firewall is overloaded"],
} as const;

// undefined: the request is admitted.
type Objection = { verdict: keyof typeof REJECTIONS; reason: string } | undefined;

interface Call {
    deadline: number;
}

const NOT_COPIED = /^(host|connection|keep-alive|proxy-connection|te|trailer|transfer-encoding|upgrade|expect|content-length)$/i;

const verdicts = counter("waf_requests_total", { labels: ["route", "mode", "verdict"] });

// The calls in progress, by URL.
const calls = new Map<string, Set<Call>>();

// Returns the function that ends the call, or undefined at the limit. A terminated request never
// calls it, so calls also expire.
function beginCall({ url, maxConcurrent, timeoutMs }: Options): (() => void) | undefined {
    const now = performance.now();
    const running = calls.get(url) ?? new Set<Call>();
    if (running.size >= maxConcurrent) for (const call of running) if (call.deadline < now) running.delete(call);
    if (running.size >= maxConcurrent) return undefined;
    const call = { deadline: now + timeoutMs };
    calls.set(url, running.add(call));
    return () => {
        if (running.delete(call) && running.size === 0) calls.delete(url);
    };
}

function copyHeaders(ctx: Context<Options>, hasBody: boolean): Headers {
    const request = ctx.request();
    const headers = new Headers();
    for (const [name, value] of request.headers) {
        // A WAF would fail to parse the absent body.
        if (!NOT_COPIED.test(name) && (hasBody || !/^content-(type|encoding)$/i.test(name))) headers.append(name, value);
    }
    if (headers.has("Cookie")) headers.set("Cookie", request.headers.values("Cookie").join("; "));
    if (request.host !== "") headers.set("Host", request.host);
    headers.set("X-Forwarded-For", request.remoteAddress);
    headers.set("X-Request-Id", ctx.id);
    return headers;
}

async function ask(ctx: Context<Options>, body: ArrayBuffer | null): Promise<Objection> {
    const { options } = ctx;
    const request = ctx.request();
    const endCall = beginCall(options);
    if (endCall === undefined) return { verdict: "overloaded", reason: `${options.maxConcurrent} requests are waiting for ${options.url}` };
    const abort = new AbortController();
    const timer = setTimeout(() => abort.abort(new Error(`${options.url} did not respond in ${options.timeoutMs} ms`)), options.timeoutMs);
    try {
        const { status, body: page } = await fetch(options.url, {
            method: body !== null && /^(GET|HEAD)$/i.test(request.method) ? "POST" : request.method, // fetch() sends no body with these
            rawTarget: request.target,
            headers: copyHeaders(ctx, body !== null),
            body,
            redirect: "manual",
            signal: abort.signal,
        });
        void page?.cancel().catch(() => undefined);
        if (status >= 200 && status < 300) return undefined;
        return { verdict: status < 500 ? "blocked" : "unavailable", reason: `${options.url} responded with ${status}` };
    } catch (error) {
        return { verdict: "unavailable", reason: (error as Error).message };
    } finally {
        clearTimeout(timer);
        endCall();
    }
}

// Returns undefined for a body above the gateway's limit, which streams.
function readBody(ctx: Context<Options>): ArrayBuffer | undefined {
    try {
        return ctx.request().readBody();
    } catch (error) {
        if ((error as { bodyStreams?: true }).bodyStreams) return undefined;
        throw error;
    }
}

function inspect(ctx: Context<Options>): Promise<Objection> | Objection {
    const { options } = ctx;
    const request = ctx.request();
    // fetch() cannot send these, and failOpen must not admit them for that.
    if (/^(CONNECT|TRACE|TRACK)$/i.test(request.method)) return { verdict: "blocked", reason: `${request.method} cannot be inspected` };
    const body = options.inspectBody ? readBody(ctx) : null;
    if (body === null || body?.byteLength === 0) return ask(ctx, null);
    const isCompressed = !/^(identity)?$/i.test(request.headers.values("Content-Encoding").join());
    if (!isCompressed && body !== undefined && body.byteLength <= options.maxBodyBytes) return ask(ctx, body);
    if (options.otherBodies === "skip") return ask(ctx, null);
    if (isCompressed) return { verdict: "body_compressed", reason: "the body has a Content-Encoding" };
    if (body === undefined) return { verdict: "body_too_large", reason: "the body exceeds limits.module_body_max" };
    return { verdict: "body_too_large", reason: `the body has ${body.byteLength} bytes, and maxBodyBytes is ${options.maxBodyBytes}` };
}

export async function requestModifier(ctx: Context<Options>): Promise<Rejection | true> {
    const { mode, failOpen } = ctx.options;
    const route = ctx.route().name; // ctx throws once the client has left
    if (mode === "block") ctx.request().removeTrailers(); // the WAF does not get them
    const objection = await inspect(ctx);
    verdicts.inc({ route, mode, verdict: objection?.verdict ?? "admitted" });
    if (objection === undefined) return true;
    const { verdict, reason } = objection;
    const [status, message] = REJECTIONS[verdict];
    const passes = mode === "report" || (failOpen && status === 503);
    if (passes || status === 503) console.warn(`waf_${verdict}${passes ? " (not enforced)" : ""}: ${reason}`);
    return passes || ctx.reject(status, `waf_${verdict}`, message, verdict === "overloaded" ? { "Retry-After": "1" } : undefined);
}
