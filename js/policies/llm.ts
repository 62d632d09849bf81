// The llm policy: one address for the endpoints of OpenAI and Anthropic, with model aliases, provider
// keys, fallback and budgets. Requests are passed on in their own format.
//
// This is an ordinary module. To change it, upload a copy, and give it the policy's section as its
// options: modules: [{ name: my-llm, options: { models: ... } }].

import { counter, histogram } from "dgate/metrics";
import { quota, type Reservation } from "dgate/quota";
import { getSecret } from "dgate/state";
import storage from "dgate/storage";

// --- configuration ---

interface TargetOptions {
    service: string;
    model?: string;
    secret?: string;
    basePath?: string;
    price?: { input?: number; cached?: number; cacheWrite?: number; output?: number }; // per million tokens
}

interface Options {
    models: Record<string, TargetOptions[] | { targets: TargetOptions[]; groups?: string[] }>;
    defaultOutputTokens?: number;
    responseDays?: number;
}

type Context = DGateContext<Options>;

interface Tokens {
    input: number; // without the next two
    cached: number;
    cacheWrite: number;
    output: number;
}

interface Target {
    service: string;
    model: string;
    secret: string | undefined;
    basePath: string;
    price: Tokens; // in millionths of the currency, per million tokens
    labels: { model: string; target: string };
    account: string; // identifies where responses are stored
    pauseKey: string;
}

interface Model {
    name: string;
    groups: string[] | undefined;
    targets: Target[];
}

const TIMEOUT_MS = 600_000; // as in the SDKs
const PAUSE_MAX_S = 60;
const BYTES_PER_TOKEN = 4;
const TOKENS_MAX = 1e9;
const MILLION = 1e6;

function readTarget(alias: string, { service, model = alias, secret, basePath = "/v1", price = {} }: TargetOptions): Target {
    const { input = 0, cached = input, cacheWrite = input, output = 0 } = price;
    const scaled = (amount: number) => Math.round(amount * MILLION);
    const account = `${service} ${secret ?? ""}`;
    return {
        service,
        model,
        secret,
        basePath: basePath.replace(/\/$/, ""),
        price: { input: scaled(input), cached: scaled(cached), cacheWrite: scaled(cacheWrite), output: scaled(output) },
        labels: { model: alias, target: `${service}/${model}` },
        account,
        pauseKey: `llm/pause/${account} ${model}`,
    };
}

function readModel([name, given]: [string, Options["models"][string]]): [string, Model] {
    const { targets, groups } = Array.isArray(given) ? { targets: given, groups: undefined } : given;
    return [name, { name, groups, targets: targets.map((target) => readTarget(name, target)) }];
}

// Each route has its own instance of the module.
let settings: { models: Map<string, Model>; defaultOutputTokens: number; responseDays: number } | undefined;

function settingsOf(ctx: Context): NonNullable<typeof settings> {
    if (settings !== undefined) return settings;
    const { models, defaultOutputTokens = 4096, responseDays = 7 } = ctx.options;
    return (settings = { models: new Map(Object.entries(models).map(readModel)), defaultOutputTokens, responseDays });
}

// --- endpoints ---

interface Endpoint {
    path: string;
    watch: Omit<DGateWatchOptions, "onEvent">; // the events that have the usage, and what is read of them
    eventBytes: number; // about what an event has besides its text
}

const CHAT: Endpoint = { path: "/chat/completions", watch: { member: "usage", only: ["usage"] }, eventBytes: 280 };
const RESPONSES: Endpoint = { path: "/responses", watch: { member: ["usage", "response"], only: ["usage", "response", "id"] }, eventBytes: 240 };
const EMBEDDINGS: Endpoint = { path: "/embeddings", watch: { member: "usage", only: ["usage"] }, eventBytes: Infinity };
const MESSAGES: Endpoint = { path: "/messages", watch: { member: ["usage", "message"], only: ["usage", "message"] }, eventBytes: 120 };
const ENDPOINTS = [CHAT, RESPONSES, EMBEDDINGS, MESSAGES];

const MEMBERS = [
    "model",
    "stream",
    "stream_options",
    "n",
    "max_tokens",
    "max_completion_tokens",
    "max_output_tokens",
    "background",
    "conversation",
    "previous_response_id",
    "store",
] as const;

type Members = Partial<Record<(typeof MEMBERS)[number], unknown>>;

// A usage object of any endpoint.
interface Usage {
    prompt_tokens?: unknown;
    completion_tokens?: unknown;
    input_tokens?: unknown;
    output_tokens?: unknown;
    prompt_tokens_details?: { cached_tokens?: unknown } | null;
    input_tokens_details?: { cached_tokens?: unknown } | null;
    cache_read_input_tokens?: unknown;
    cache_creation_input_tokens?: unknown;
}

// An event, or the body of a response that is not streamed.
interface UsageEvent {
    id?: unknown;
    usage?: Usage | null;
    choices?: unknown;
    message?: UsageEvent | null;
    response?: UsageEvent | null;
}

// --- errors ---

const OPENAI_TYPES = {
    "401": "authentication_error",
    "403": "permission_error",
    "429": "rate_limit_error",
    "4xx": "invalid_request_error",
    "5xx": "server_error",
    quota_exceeded: "insufficient_quota",
};
const ANTHROPIC_TYPES = {
    "401": "authentication_error",
    "403": "permission_error",
    "404": "not_found_error",
    "413": "request_too_large",
    "429": "rate_limit_error",
    "504": "timeout_error",
    "4xx": "invalid_request_error",
    "5xx": "api_error",
};
// The SDKs retry a 429 unless they are told not to.
const ERROR_HEADERS = { quota_exceeded: { "x-should-retry": "false" } };

// DGate applies these to its own errors, such as those of auth and quota.
export const errorFormats: DGateErrorFormat[] = [
    {
        pathSuffix: "/messages",
        body: { type: "error", error: { type: "{type}", message: "{message}", code: "{code}" }, request_id: "{requestId}" },
        types: ANTHROPIC_TYPES,
        headers: ERROR_HEADERS,
    },
    {
        body: { error: { message: "{message}", type: "{type}", param: null, code: "{code}" } },
        types: OPENAI_TYPES,
        headers: ERROR_HEADERS,
    },
];

function reject(ctx: Context, status: number, code: string, message: string, param: string | null = null): void {
    const isAnthropic = ctx.request().path.endsWith(MESSAGES.path);
    const types = new Map(Object.entries(isAnthropic ? ANTHROPIC_TYPES : OPENAI_TYPES));
    const type = types.get(code) ?? types.get(String(status)) ?? types.get(status < 500 ? "4xx" : "5xx");
    const response = ctx.response().status(status);
    if (code === "quota_exceeded") response.headers.set("x-should-retry", "false");
    response.json(isAnthropic ? { type: "error", error: { type, message, code }, request_id: ctx.id } : { error: { message, type, param, code } });
}

// --- accounting ---

const tokensTotal = counter("llm_tokens_total", { labels: ["model", "target", "kind"] });
const costTotal = counter("llm_cost_total", { labels: ["model", "target"] });
const callsTotal = counter("llm_calls_total", { labels: ["model", "target", "usage"] });
const fallbacksTotal = counter("llm_fallbacks_total", { labels: ["model", "target", "reason"] });
const firstEventSeconds = histogram("llm_first_event_seconds", {
    labels: ["model", "target"],
    buckets: [0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120, 300],
});

// One attempt at one target.
interface Call {
    endpoint: Endpoint;
    target: Target;
    fallbacks: Target[];
    inputEstimate: number;
    outputLimit: number | undefined; // the client's
    isStream: boolean;
    hidesUsage: boolean; // the client did not ask for the usage event
    needsOwner: boolean; // the provider stores the response, and its ID is not yet recorded
    reservations: { reservation: Reservation; isCost: boolean }[];
    status: number; // of the provider's response; 0: none yet
    reported: Partial<Tokens>;
    isFinal: boolean; // the provider has reported more than the start of a message
}

const CALL = Symbol("llm call");
const FALLBACKS = Symbol("llm fallbacks");
const NO_TOKENS: Tokens = { input: 0, cached: 0, cacheWrite: 0, output: 0 };

function countOf(value: unknown): number | undefined {
    return typeof value === "number" && value >= 0 ? Math.min(Math.ceil(value), TOKENS_MAX) : undefined;
}

const sumOf = (t: Tokens): number => t.input + t.cached + t.cacheWrite + t.output;

// In millionths of the currency.
function costOf(t: Tokens, price: Tokens): number {
    return Math.ceil((t.input * price.input + t.cached * price.cached + t.cacheWrite * price.cacheWrite + t.output * price.output) / MILLION);
}

function settle(call: Call, tokens: Tokens): void {
    for (const { reservation, isCost } of call.reservations) reservation.settle(isCost ? costOf(tokens, call.target.price) : sumOf(tokens));
}

// Returns false after rejecting the request.
function reserve(ctx: Context, call: Call, tokens: Tokens): boolean {
    for (const { name, unit } of quota.list()) {
        if (unit !== "tokens" && unit !== "cost") continue;
        const isCost = unit === "cost";
        const reservation = quota.reserve(name, isCost ? costOf(tokens, call.target.price) : sumOf(tokens));
        if (reservation.ok) {
            call.reservations.push({ reservation, isCost });
            continue;
        }
        settle(call, NO_TOKENS);
        const needed = `about ${tokens.input} input tokens and up to ${tokens.output} output tokens`;
        if (reservation.code === "quota_exceeded") reject(ctx, 429, "quota_exceeded", `quota "${name}" has too little left for ${needed}`);
        else reject(ctx, 503, "quota_unavailable", `quota "${name}" cannot be booked now`);
        return false;
    }
    return true;
}

// Events repeat and omit fields, so the last value of each wins. Zero is a value.
function mergeUsage(call: Call, usage: Usage): void {
    const { reported } = call;
    const input = countOf(usage.prompt_tokens ?? usage.input_tokens);
    reported.output = countOf(usage.completion_tokens ?? usage.output_tokens) ?? reported.output;
    if (call.endpoint === MESSAGES) {
        reported.input = input ?? reported.input;
        reported.cached = countOf(usage.cache_read_input_tokens) ?? reported.cached;
        reported.cacheWrite = countOf(usage.cache_creation_input_tokens) ?? reported.cacheWrite;
    } else if (input !== undefined) {
        // OpenAI's input includes the cached tokens.
        const cached = countOf((usage.prompt_tokens_details ?? usage.input_tokens_details)?.cached_tokens) ?? reported.cached;
        reported.cached = Math.min(cached ?? 0, input);
        reported.input = input - reported.cached;
    }
}

// An event has at least one token.
function estimateOutput(call: Call, events: DGateOutcome["events"]): number {
    if (events === undefined || call.endpoint === EMBEDDINGS) return 0;
    const textBytes = events.bytes - events.count * call.endpoint.eventBytes;
    return Math.min(Math.max(events.count, Math.ceil(textBytes / BYTES_PER_TOKEN)), call.outputLimit ?? TOKENS_MAX);
}

// A provider may be working on a request whose response never came.
const UNANSWERED = new Set([null, "upstream_timeout", "deadline_exceeded", "upstream_canceled", "shutting_down"]);

function usageOf(call: Call, outcome: DGateOutcome): { tokens: Tokens; usage: "reported" | "estimated" | "none" } {
    if (call.status === 0 ? !UNANSWERED.has(outcome.code) : call.status >= 300) return { tokens: NO_TOKENS, usage: "none" };
    const { input, cached = 0, cacheWrite = 0, output } = call.reported;
    const hasOutput = call.endpoint === EMBEDDINGS || (output !== undefined && call.isFinal);
    const tokens = {
        input: input ?? call.inputEstimate,
        cached,
        cacheWrite,
        output: Math.max(output ?? 0, hasOutput ? 0 : estimateOutput(call, outcome.events)),
    };
    return { tokens, usage: input !== undefined && hasOutput ? "reported" : "estimated" };
}

export function requestFinished(ctx: Context, outcome: DGateOutcome): void {
    const call = ctx.get<Call>(CALL);
    if (call === null) return;
    const { tokens, usage } = usageOf(call, outcome);
    settle(call, tokens);
    const { labels, price } = call.target;
    const { model, target } = labels;
    callsTotal.inc({ model, target, usage });
    if (usage === "none") return;
    tokensTotal.inc({ model, target, kind: "input" }, tokens.input + tokens.cacheWrite);
    tokensTotal.inc({ model, target, kind: "cached" }, tokens.cached);
    tokensTotal.inc({ model, target, kind: "output" }, tokens.output);
    costTotal.inc(labels, costOf(tokens, price) / MILLION);
    const firstMs = outcome.events?.firstMs;
    if (call.isStream && typeof firstMs === "number") firstEventSeconds.observe(labels, firstMs / 1000);
}

// --- stored responses ---

interface Owner {
    route: string; // a caller's ID is unique only among one route's credentials
    caller: string;
    account: string;
}

const isResponseId = (id: unknown): id is string => typeof id === "string" && /^[!-~]{1,200}$/.test(id);
const ownerKey = (id: string): string => `llm/response/${id}`;

// The client gets the ID only when it can use it on every node.
async function recordOwner(ctx: Context, call: Call, id: string): Promise<void> {
    const owner: Owner = { route: ctx.route().name, caller: ctx.caller()?.id ?? "", account: call.target.account };
    try {
        await storage.put(ownerKey(id), owner, { ttl: settingsOf(ctx).responseDays * 86_400 });
    } catch (error) {
        console.warn(`the response cannot be continued with previous_response_id: ${(error as Error).message}`);
    }
}

// Returns the only target that knows the response, if that is the caller's.
async function targetOfResponse(ctx: Context, model: Model, id: unknown): Promise<Target | undefined> {
    const owner = isResponseId(id) ? (storage.get<Owner>(ownerKey(id)) ?? (await storage.read<Owner>(ownerKey(id)))) : null;
    if (owner?.route !== ctx.route().name || owner.caller !== (ctx.caller()?.id ?? "")) return undefined;
    return model.targets.find((target) => target.account === owner.account);
}

// --- requests ---

const isGiven = (value: unknown): boolean => value !== undefined && value !== null;

function mayUse(ctx: Context, { groups }: Model): boolean {
    return groups === undefined || ctx.caller()?.groups.some((group) => groups.includes(group)) === true;
}

function listModels(ctx: Context): void {
    const ids = [...settingsOf(ctx).models.values()].filter((model) => mayUse(ctx, model)).map((model) => model.name);
    if (ctx.request().headers.has("anthropic-version")) {
        const data = ids.map((id) => ({ type: "model", id, display_name: id, created_at: "1970-01-01T00:00:00Z" }));
        ctx.response().json({ data, has_more: false, first_id: ids.at(0) ?? null, last_id: ids.at(-1) ?? null });
    } else {
        ctx.response().json({ object: "list", data: ids.map((id) => ({ id, object: "model", created: 0, owned_by: "dgate" })) });
    }
}

// Returns the member that could make the provider spend or reveal what the gateway does not see.
function invalidMember(given: Members): [param: string, problem: string] | undefined {
    if (typeof given.model !== "string") return ["model", "must be a string"];
    if (isGiven(given.stream) && typeof given.stream !== "boolean") return ["stream", "must be true or false"];
    if (isGiven(given.stream_options) && (typeof given.stream_options !== "object" || Array.isArray(given.stream_options)))
        return ["stream_options", "must be an object"];
    if (isGiven(given.background) && given.background !== false) return ["background", "is not supported: its usage cannot be counted"];
    if (isGiven(given.conversation)) return ["conversation", "is not supported: use previous_response_id"];
    const counts = { n: given.n, max_tokens: given.max_tokens, max_completion_tokens: given.max_completion_tokens, max_output_tokens: given.max_output_tokens };
    const wrong = Object.entries(counts).find(([, value]) => isGiven(value) && countOf(value) === undefined);
    return wrong && [wrong[0], "must be a number that is not negative"];
}

// Providers disagree on which limit wins, so the largest counts.
function outputLimitOf({ max_tokens, max_completion_tokens, max_output_tokens }: Members): number | undefined {
    const limit = Math.max(countOf(max_tokens) ?? 0, countOf(max_completion_tokens) ?? 0, countOf(max_output_tokens) ?? 0);
    return limit > 0 ? limit : undefined;
}

const isReady = (target: Target): boolean => storage.getCache(target.pauseKey) === null;

function setKey(request: DGateRequest, endpoint: Endpoint, { secret }: Target): void {
    request.removeCredentials();
    request.headers.del("x-api-key");
    if (secret === undefined) return;
    const key = getSecret(secret)?.trim();
    if (key === undefined) throw new Error(`secret ${secret} does not exist`);
    if (!/^[ -~]*$/.test(key)) throw new Error(`secret ${secret} is not a valid header value`);
    if (endpoint === MESSAGES) request.headers.set("x-api-key", key);
    else request.headers.set("Authorization", `Bearer ${key}`);
}

// Sends the request to the first target that is not paused, or else to the first.
function forward(ctx: Context, request: DGateRequest, endpoint: Endpoint, given: Members, targets: Target[]): void {
    const index = targets.length > 1 ? Math.max(targets.findIndex(isReady), 0) : 0;
    const target = targets.at(index) as Target;
    const isStream = given.stream === true;
    const options = given.stream_options as { include_usage?: unknown } | null | undefined;
    const hidesUsage = isStream && endpoint === CHAT && options?.include_usage !== true;
    request.patchJson(hidesUsage ? { model: target.model, stream_options: { ...options, include_usage: true } } : { model: target.model });
    request.service = target.service;
    request.path = target.basePath + endpoint.path;
    request.defaultTimeout = TIMEOUT_MS;
    setKey(request, endpoint, target);

    const length = request.contentLength;
    const choices = countOf(given.n) || 1;
    const limit = outputLimitOf(given);
    const output = Math.min((limit ?? settingsOf(ctx).defaultOutputTokens) * choices, TOKENS_MAX);
    const call: Call = {
        endpoint,
        target,
        fallbacks: targets.slice(index + 1),
        inputEstimate: Math.ceil((length >= 0 ? length : ctx.request().readBody().byteLength) / BYTES_PER_TOKEN),
        outputLimit: limit === undefined ? undefined : output,
        isStream,
        hidesUsage,
        needsOwner: endpoint === RESPONSES && given.store !== false,
        reservations: [],
        status: 0,
        reported: {},
        isFinal: false,
    };
    if (reserve(ctx, call, { ...NO_TOKENS, input: call.inputEstimate, output: endpoint === EMBEDDINGS ? 0 : output })) ctx.set(CALL, call);
}

export function requestModifier(ctx: Context): void | Promise<void> {
    const discarded = ctx.get<Call>(CALL); // by the retry of another module
    if (discarded !== null && (discarded.status === 0 || discarded.status >= 300)) settle(discarded, NO_TOKENS);
    const request = ctx.request();
    const { method, path } = request;
    if (method === "GET" && path.endsWith("/v1/models")) return listModels(ctx);
    const endpoint = method === "POST" ? ENDPOINTS.find((e) => path.endsWith(`/v1${e.path}`)) : undefined;
    if (endpoint === undefined) {
        const served = ENDPOINTS.map((e) => `POST /v1${e.path}`).join(", ");
        return reject(ctx, 404, "endpoint_not_found", `this gateway serves only ${served} and GET /v1/models`);
    }
    let given: Members;
    try {
        given = request.members(MEMBERS);
    } catch (error) {
        if (!(error instanceof SyntaxError)) throw error;
        return reject(ctx, 400, "invalid_body", error.message);
    }
    const invalid = invalidMember(given);
    if (invalid !== undefined) return reject(ctx, 400, "invalid_body", invalid.join(" "), invalid[0]);
    const model = settingsOf(ctx).models.get(given.model as string);
    if (model === undefined || !mayUse(ctx, model))
        return reject(ctx, 404, "model_not_found", "the model does not exist, or you may not use it; see GET /v1/models", "model");
    if (!isGiven(given.previous_response_id)) return forward(ctx, request, endpoint, given, ctx.get<Target[]>(FALLBACKS) ?? model.targets);
    return targetOfResponse(ctx, model, given.previous_response_id).then((target) => {
        if (target !== undefined) forward(ctx, request, endpoint, given, [target]);
        else reject(ctx, 400, "previous_response_not_found", "you have no such response at this model's providers", "previous_response_id");
    });
}

// --- responses ---

function pause({ pauseKey }: Target, headers: DGateFields): void {
    const text = headers.get("Retry-After");
    const seconds = /^[\d.]+$/.test(text) ? Number(text) : (Date.parse(text) - Date.now()) / 1000;
    if (seconds > 0) storage.setCache(pauseKey, true, { ttl: Math.min(seconds, PAUSE_MAX_S) });
}

// Starts over with the next target, if there is one.
function fallBack(ctx: Context, call: Call, reason: string): void {
    if (!call.fallbacks.some(isReady) || !ctx.retry()) return;
    settle(call, NO_TOKENS);
    fallbacksTotal.inc({ ...call.target.labels, reason });
    ctx.set(FALLBACKS, call.fallbacks);
    ctx.set(CALL, null);
}

function onEvent(ctx: Context, call: Call, event: UsageEvent): void | "drop" | Promise<void> {
    const { id, usage } = event.response ?? event.message ?? event;
    if (typeof usage === "object" && usage !== null) {
        mergeUsage(call, usage);
        call.isFinal = !isGiven(event.message);
    }
    if (call.needsOwner && isResponseId(id)) {
        call.needsOwner = false;
        return recordOwner(ctx, call, id);
    }
    // Clients read choices[0] of every event that they did not ask for.
    return call.hidesUsage && !(Array.isArray(event.choices) && event.choices.length > 0) ? "drop" : undefined;
}

export function responseModifier(ctx: Context): void {
    const call = ctx.get<Call>(CALL);
    const upstream = ctx.upstream();
    if (call === null || upstream === null) return;
    const status = (call.status = upstream.statusCode);
    if (status < 200) throw new Error("the provider switched protocols: its usage cannot be counted");
    if (status < 300) {
        const { member, only } = call.endpoint.watch;
        upstream.watchEvents({ member, only: call.hidesUsage ? ["usage", "choices"] : only, onEvent: (event: UsageEvent) => onEvent(ctx, call, event) });
    } else if (status === 429 || status >= 500) {
        pause(call.target, upstream.headers);
        fallBack(ctx, call, String(status));
    }
}

const CONNECTION_FAILURES = new Set([
    "no_upstream",
    "no_healthy_upstream",
    "upstream_dns_failed",
    "upstream_connect_failed",
    "upstream_connect_timeout",
    "upstream_tls_failed",
    "upstream_closed",
    "upstream_protocol_error",
    "upstream_refused",
    "upstream_overloaded",
]);

export function errorHandler(ctx: Context, error: Error & { code: string }): void {
    const call = ctx.get<Call>(CALL);
    if (call?.status === 0 && CONNECTION_FAILURES.has(error.code)) fallBack(ctx, call, error.code);
}
