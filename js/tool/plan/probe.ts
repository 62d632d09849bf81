// Probes: sends a request to one side, plays its upstreams, and records what a client and an upstream can see.

import { ask } from "dgate/tool";
import { listOf, type Fields } from "../offline/resources";
import { encodeCaller, splitUrl, type Caller } from "../offline/server";
import type { Trace } from "../offline/trace";
import type { Fields as Headers, ResponseEvent, UpstreamEvent } from "../test/tool";
import type { Side } from "./side";

export interface Probe {
    method: string;
    url: string;
    headers?: Record<string, string>;
    remoteAddress?: string;
    country?: string;
    caller?: Caller;
    bodyBytes?: number;
    repeat?: number; // the last response counts
    upstreamStatus?: number; // 0: the upstream is down
    upstreamHeaders?: Record<string, string>;
    isGiven?: boolean; // by --requests
}

// Values by "status", "upstream", "upstreamPath", "request.NAME", "response.NAME" and so on.
export type Aspects = Record<string, string | number | undefined>;

export interface Observation {
    side: Side;
    aspects: Aspects;
    trace: Trace;
    route: Fields | undefined;
    redirect?: string; // a URL on the same host
}

export const READS_BODY = "accepted"; // the status for a body that is too large to send

const CLIENT = "203.0.113.7";
const SENT_BODY_MAX = 256 * 1024;
const REDIRECTS_MAX = 10;
const STUB_BODY = JSON.stringify({ stub: "x".repeat(2000) }); // long enough to be compressed

// These differ between any two servers or moments, follow from the body, or name resources that the plan shows.
const IGNORED = /^(date|age|expires|etag|last-modified|content-length|cdn-loop|traceparent|x-dgate-(route|service)|(x-)?ratelimit(-reset)?)$/;

const running = new Map<number, { probe: Probe; calls: UpstreamEvent[] }>(); // by gateway
const lastRoutes = new Map<Side, unknown>();

// Anything but a service may be asked whether to admit the client, so it says no to an anonymous one.
function stubResponse(event: UpstreamEvent, probe: Probe | undefined): object {
    const json = ["Content-Type", "application/json"];
    if (event.kind === "fetch") return { status: probe?.caller ? 200 : 401, headers: [json], body: { text: "{}" } };
    if (probe?.upstreamStatus === 0) return { fail: "PROTOCOL" };
    const headers = [json, ...Object.entries(probe?.upstreamHeaders ?? {})];
    return { status: probe?.upstreamStatus ?? 200, headers, body: { text: STUB_BODY } };
}

export async function serveStub(event: UpstreamEvent): Promise<void> {
    const current = running.get(event.gateway as number);
    current?.calls.push(event);
    await ask({ op: "answer", id: event.id, ...stubResponse(event, current?.probe) });
}

function addHeaders(aspects: Aspects, prefix: string, headers: Headers = []): void {
    for (const [spelling, value] of headers) {
        const name = spelling.toLowerCase();
        const key = `${prefix}.${name}`;
        if (IGNORED.test(name) || (name === "retry-after" && aspects.status === 429)) continue;
        aspects[key] = key in aspects ? `${aspects[key]}, ${value}` : value;
    }
}

const addressOf = (call: UpstreamEvent): string => (call.url.startsWith("https") ? "https://" : "") + call.address;

function addCalls(aspects: Aspects, calls: UpstreamEvent[]): void {
    for (const kind of ["mirror", "fetch"]) {
        const addresses = new Set(calls.filter((call) => call.kind === kind).map(addressOf));
        aspects[kind] = [...addresses].sort().join(", ") || undefined;
    }
    const call = calls.find((each) => each.kind === "service");
    if (call === undefined) return;
    const [, host, target] = /^\w+:\/\/([^/]*)(.*)$/s.exec(call.url) as RegExpExecArray;
    Object.assign(aspects, { upstream: addressOf(call), upstreamMethod: call.method, upstreamPath: target });
    aspects.upstreamBody = JSON.stringify(call.body);
    aspects["request.host"] = call.address.startsWith(host) ? "(the upstream's)" : host;
    addHeaders(aspects, "request", call.headers);
}

function aspectsOf(response: ResponseEvent, calls: UpstreamEvent[], trace: Trace, probe: Probe): Aspects {
    const isAborted = (probe.bodyBytes ?? 0) > SENT_BODY_MAX && response.trace !== undefined;
    const aspects: Aspects = { status: response.status ?? (isAborted ? READS_BODY : "no response") };
    addCalls(aspects, calls);
    addHeaders(aspects, "response", response.headers);
    if (response.reset === undefined) aspects.body = JSON.stringify(response.body);
    for (const [name, value] of Object.entries(aspects))
        if (trace.request && typeof value === "string") aspects[name] = value.replaceAll(trace.request, "(request ID)");
    return aspects;
}

function redirectOf(aspects: Aspects, url: string): string | undefined {
    const location = aspects["response.location"];
    if (typeof location !== "string" || !String(aspects.status).startsWith("3") || !URL.canParse(location, url)) return undefined;
    const target = new URL(location, url);
    return target.hostname === new URL(url).hostname && splitUrl(target.href) ? target.href : undefined;
}

async function send(side: Side, probe: Probe, fresh: boolean, earlier = 0): Promise<Observation> {
    const calls: UpstreamEvent[] = [];
    const bytes = probe.bodyBytes ?? 0;
    running.set(side.server.id, { probe, calls });
    const response = await side.server.send({
        ...splitUrl(probe.url),
        ...(bytes > SENT_BODY_MAX ? { length: bytes } : { body: { text: "x".repeat(bytes) } }),
        method: probe.method,
        headers: Object.entries(probe.headers ?? {}),
        address: probe.remoteAddress ?? CLIENT,
        country: probe.country,
        caller: encodeCaller(probe.caller),
        probe: true,
        fresh,
        earlier,
        purge: lastRoutes.get(side),
    });
    const trace: Trace = response.trace === undefined ? { steps: [] } : JSON.parse(response.trace);
    const aspects = aspectsOf(response, calls, trace, probe);
    lastRoutes.set(side, [trace.namespace, trace.route]);
    const route = side.index("routes").get(`${trace.namespace}/${trace.route}`);
    return { side, aspects, trace, route, redirect: redirectOf(aspects, probe.url) };
}

async function loops(side: Side, probe: Probe, first: string): Promise<boolean> {
    const seen = new Set([probe.url]);
    let url: string | undefined = first;
    while (url !== undefined && !seen.has(url) && seen.size <= REDIRECTS_MAX) {
        seen.add(url);
        url = (await send(side, { ...probe, url }, true)).redirect;
    }
    return url !== undefined;
}

export const hasQuota = ({ side, route }: Observation): boolean => route !== undefined && listOf(side.policiesOf(route).quota).length > 0;

// Rate limits take the tokens of all repeats at once, so none refills meanwhile. A quota counts only requests that are sent.
export async function observe(side: Side, probe: Probe): Promise<Observation> {
    const earlier = (probe.repeat ?? 1) - 1;
    let result = await send(side, probe, true, earlier);
    if (earlier > 0 && hasQuota(result)) for (let i = 0; i <= earlier; i++) result = await send(side, probe, i === 0);
    if (result.redirect !== undefined && (await loops(side, probe, result.redirect))) result.aspects.redirects = "endless loop";
    return result;
}
