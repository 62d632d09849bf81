// Follows a call from its reservation to its booking.

import { counter, histogram } from "dgate/metrics";
import { reserve, settle } from "./budget";
import { CALL, type Call } from "./call";
import { CHOICES, COMPACT, type Endpoint, LIMITS, type Members, MESSAGES, promptsOf, RESPONSES, RESPONSES_WITH_ITEMS } from "./endpoints";
import { estimateInput, estimateOutput, hasGenerated, largestOf } from "./estimate";
import { isGiven } from "./json";
import { newIdsOf, recordOwner } from "./owners";
import { SECRET_MIN } from "./redaction";
import { type Context, settingsOf } from "./settings";
import { costOf, inputOf, MILLION, NO_TOKENS, type Tokens, TOKENS_MAX } from "./tokens";
import { readUsage, type UsageEvent } from "./usage";

const tokensTotal = counter("llm_tokens_total", { labels: ["model", "target", "kind"] });
const costTotal = counter("llm_cost_total", { labels: ["model", "target"] });
const callsTotal = counter("llm_calls_total", { labels: ["model", "target", "usage"] });
const firstEventSeconds = histogram("llm_first_event_seconds", {
    labels: ["model", "target"],
    buckets: [0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120, 300],
});

let hasAccessLog = true; // until a call finds that it is off, which lasts as long as the worker

// The request goes out only if the call fits the caller's quotas.
export function beginCall(ctx: Context, request: DGateRequest, given: Members, plan: Pick<Call, "endpoint" | "target" | "fallbacks" | "isStream" | "hidesUsage">, secret: string): void | Promise<void> {
    const { endpoint, target, fallbacks, isStream, hidesUsage } = plan;
    // Providers disagree on which limit wins, so the largest counts. One of another API may be ignored.
    const hasLimit = largestOf(given, endpoint.limits) > 0;
    const limit = Math.max(largestOf(given, LIMITS), hasLimit ? 0 : settingsOf(ctx).defaultOutputTokens);
    const choices = (largestOf(given, CHOICES) || 1) * promptsOf(given);
    const output = endpoint.output === "none" ? 0 : Math.min(limit * choices, TOKENS_MAX);
    const input = endpoint.isFree ? 0 : estimateInput(ctx, request);
    const call: Call = {
        endpoint,
        target,
        fallbacks,
        secret,
        inputEstimate: input,
        outputReserved: output,
        outputLimit: hasLimit ? output : undefined,
        choices,
        isStream,
        hidesUsage,
        isStored: endpoint === RESPONSES ? given.store !== false : isGiven(given.thread),
        recorded: [],
        hasEncryptedItem: false,
        reservations: [],
        isSettled: false,
        sentAt: 0,
        status: 0,
        reported: {},
        compaction: NO_TOKENS,
        isFinal: false,
        outputOfChoices: 0,
        hasOutput: false,
        hasFailed: false,
    };
    hasAccessLog &&= ctx.setLogField("model", target.labels.model) === true;
    ctx.set(CALL, call);
    return reserve(ctx, call, { input, cached: 0, cacheWrite: 0, cacheWrite1h: 0, output });
}

// Ends a call that failed, before the request starts over.
export function abandonCall(ctx: Context, call: Call): void {
    settle(call, NO_TOKENS);
    ctx.set(CALL, null);
}

// Ends the call that the retry of another module has discarded.
export function endDiscardedCall(ctx: Context): void {
    const call = ctx.get<Call>(CALL);
    if (call !== null && (call.status === 0 || call.status >= 300)) settle(call, NO_TOKENS);
}

function onEvent(ctx: Context, call: Call, event: UsageEvent): void | "drop" | Promise<void> {
    readUsage(call, event);
    if (call.endpoint === RESPONSES || call.endpoint === MESSAGES || call.endpoint === COMPACT) {
        const ids = newIdsOf(call, event);
        return ids.length > 0 ? recordOwner(ctx, call, ids) : undefined;
    }
    // Clients read choices[0] of every event that they did not ask for.
    return call.hidesUsage && !isGiven(event.error) && !(Array.isArray(event.choices) && event.choices.length > 0) ? "drop" : undefined;
}

type Names = readonly string[];

// The runtime converts a frozen list only once.
const watchedNames = new Map<Endpoint, { member: Names; only: Names; onlyOfStream: Names }>();

function watchedNamesOf(endpoint: Endpoint): { member: Names; only: Names; onlyOfStream: Names } {
    const withError = (...names: (string | Names)[]): Names => Object.freeze([...names.flat(), "error"]);
    const { member, only = [] } = endpoint.watch;
    const names = { member: withError(member), only: withError(only), onlyOfStream: withError(only, endpoint.output === "choices" ? "choices" : []) };
    watchedNames.set(endpoint, names);
    return names;
}

export function watchUsage(ctx: Context, call: Call, upstream: DGateUpstream, onOpening: DGateWatchOptions["onOpening"]): void {
    const endpoint = call.endpoint === RESPONSES && call.target.hasOtherAccounts ? RESPONSES_WITH_ITEMS : call.endpoint;
    const { member, only, onlyOfStream } = watchedNames.get(endpoint) ?? watchedNamesOf(endpoint);
    upstream.watchEvents({
        member,
        only: call.isStream ? onlyOfStream : only,
        onEvent: (event: UsageEvent) => onEvent(ctx, call, event),
        onOpening,
        redact: call.secret.length < SECRET_MIN ? "" : call.secret,
    });
}

// A call that fails before it generates anything costs nothing, whatever its status.
function isUnbilled(call: Call, outcome: DGateOutcome): boolean {
    if (call.sentAt === 0 || call.status >= 300 || (call.endpoint.isFree && call.reported.input === undefined)) return true;
    if (!call.hasFailed && outcome.reason === "disconnected") return false;
    if (call.status === 0 || outcome.events?.bytes === 0) return true;
    const isCutShort = outcome.reason !== "completed" || (call.isStream && !call.isFinal && outcome.events !== undefined);
    return (call.hasFailed || isCutShort) && !hasGenerated(call, outcome);
}

function usageOf(call: Call, outcome: DGateOutcome): { tokens: Tokens; usage: "reported" | "estimated" | "none" } {
    if (isUnbilled(call, outcome)) return { tokens: NO_TOKENS, usage: "none" };
    const { input, cached = 0, cacheWrite = 0, cacheWrite1h = 0, output } = call.reported;
    // The usage of one choice looks like that of all.
    const isFinal = outcome.reason === "completed" ? call.isFinal || (call.endpoint.output === "choices" && !call.hasFailed) : call.isFinal && (call.choices === 1 || !call.isStream);
    // Some providers send zeros until the last event.
    const hasInput = input !== undefined && (isFinal || input + cached + cacheWrite + cacheWrite1h > 0);
    const hasOutput = call.endpoint.output === "none" || (output !== undefined && isFinal);
    const { compaction } = call;
    const tokens = {
        input: compaction.input + (hasInput ? input : call.inputEstimate),
        cached: compaction.cached + cached,
        cacheWrite: compaction.cacheWrite + cacheWrite,
        cacheWrite1h: compaction.cacheWrite1h + cacheWrite1h,
        output: compaction.output + Math.max(output ?? 0, hasOutput ? 0 : estimateOutput(call, outcome)),
    };
    return { tokens, usage: hasInput && hasOutput ? "reported" : "estimated" };
}

function logCall(ctx: Context, { target }: Call, tokens: Tokens, usage: string): void {
    ctx.setLogField("target", target.labels.target);
    ctx.setLogField("input_tokens", inputOf(tokens));
    ctx.setLogField("cached_tokens", tokens.cached);
    ctx.setLogField("output_tokens", tokens.output);
    ctx.setLogField("cost", costOf(tokens, target.price) / MILLION);
    ctx.setLogField("usage", usage);
}

export function finishCall(ctx: Context, outcome: DGateOutcome): void {
    const call = ctx.get<Call>(CALL);
    if (call === null) return;
    const { tokens, usage } = usageOf(call, outcome);
    settle(call, tokens);
    if (hasAccessLog) logCall(ctx, call, tokens, usage);
    const { labels, price } = call.target;
    const { model, target } = labels;
    callsTotal.inc({ model, target, usage });
    if (usage === "none") return;
    tokensTotal.inc({ model, target, kind: "input" }, inputOf(tokens) - tokens.cached);
    tokensTotal.inc({ model, target, kind: "cached" }, tokens.cached);
    tokensTotal.inc({ model, target, kind: "output" }, tokens.output);
    costTotal.inc(labels, costOf(tokens, price) / MILLION);
    const firstMs = outcome.events?.firstMs;
    if (call.isStream && typeof firstMs === "number") firstEventSeconds.observe(labels, firstMs / 1000);
}
