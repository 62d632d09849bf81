// Probes for a route that a request has reached: they vary that request by the values in the route's settings.

import { listOf, type Fields } from "../offline/resources";
import type { Caller } from "../offline/server";
import { edgesOf } from "./addresses";
import type { Probe } from "./probe";
import { withHeaders, withValue } from "./route_probes";
import type { Side } from "./side";


const loginOf = (auth: Fields | undefined): Fields | undefined => auth?.login ?? auth?.oidc;

function callerOf(groups: string[], scopes: string[], domain = "caller.test"): Caller {
    const scope = scopes.join(" ") || undefined;
    return { name: "caller", groups, claims: { scope, email: `caller@${domain}`, email_verified: true, hd: domain } };
}

// The first caller meets all rules. Each of the others varies one.
function callersOf(auth: Fields | undefined): Caller[] {
    const [groups, scopes, domains] = [auth?.groups, auth?.jwt?.scopes, loginOf(auth)?.emailDomains].map((list) => listOf<string>(list));
    const group = groups.slice(0, 1);
    return [
        callerOf(group, scopes, domains[0]),
        callerOf([], scopes, domains[0]),
        ...groups.map((each) => callerOf([each], scopes, domains[0])),
        ...scopes.map((omitted) => callerOf(group, scopes.filter((scope) => scope !== omitted), domains[0])),
        ...[...domains, undefined].map((domain) => callerOf(group, scopes, domain)),
    ];
}

// Returns the probe as from a client that the route's guards should admit.
export function asInsider(probe: Probe, side: Side, route: Fields | undefined): Probe {
    const { access, auth, respond } = route === undefined ? ({} as Fields) : side.policiesOf(route);
    const [range] = [...listOf(access?.allow), ...listOf(respond?.unless), ...listOf(side.config.keys.proxy.allow_list)];
    const hasModules = route !== undefined && (route.modules ?? route.guards?.length ?? side.namespaceOf(route).modules) !== undefined;
    const hasClientCa = [side.lists.domains, side.lists.listeners].some((list) => list?.some((each) => each.clientCa));
    return {
        ...probe,
        remoteAddress: probe.remoteAddress ?? (range && edgesOf(range)[0]),
        country: probe.country ?? (range ? undefined : listOf(access?.allowCountries)[0]),
        caller: probe.caller ?? (auth || hasModules || hasClientCa ? callersOf(auth)[0] : undefined),
    };
}

function* clientProbes(probe: Probe, side: Side, { access, auth, respond }: Fields): Generator<Probe> {
    const ranges = [access?.allow, access?.deny, respond?.unless, side.config.keys.proxy.allow_list].flatMap((list) => listOf<string>(list));
    for (const remoteAddress of ranges.flatMap(edgesOf)) {
        yield { ...probe, remoteAddress, country: undefined };
    }
    for (const country of [...listOf(access?.allowCountries), ...listOf(access?.denyCountries)]) {
        yield { ...probe, country };
        yield { ...probe, country, remoteAddress: undefined };
    }
    if (ranges.length > 0) {
        const outsider = { ...probe, remoteAddress: undefined, country: undefined };
        yield outsider;
        yield withHeaders(outsider, { [side.config.keys.proxy.client_ip_header || "X-Forwarded-For"]: edgesOf(ranges[0])[0] ?? "" });
    }
    for (const caller of auth ? [undefined, ...callersOf(auth)] : []) yield { ...probe, caller };
}

function* corsProbes(probe: Probe, cors: Fields): Generator<Probe> {
    const origins = listOf(cors.origins).filter((origin) => typeof origin === "string" && origin !== "*");
    for (const origin of [...origins, "https://other.test"]) {
        const Origin = origin.replace(/:\*$/, ":1").replaceAll("*", "x");
        const preflight = withHeaders({ ...probe, method: "OPTIONS" }, { Origin, "Access-Control-Request-Method": probe.method });
        yield preflight;
        yield withHeaders(probe, { Origin });
        for (const method of [...listOf(cors.methods), "DELETE"]) yield withHeaders(preflight, { "Access-Control-Request-Method": method });
        for (const name of [...listOf(cors.headers), "X-Other"]) yield withHeaders(preflight, { "Access-Control-Request-Headers": name });
    }
}

// Returns the headers or parameters that rules replace or remove, each with a value.
function touchedBy(rules: Fields | undefined): Record<string, string> {
    const names = [...listOf(rules?.remove), ...Object.keys({ ...rules?.set, ...rules?.add })];
    return Object.fromEntries(names.map((name) => [name.replaceAll("*", "x"), "x"]));
}

function* messageProbes(probe: Probe, policies: Fields): Generator<Probe> {
    const { headers, rewrite, compress, errorPages, split, auth } = policies;
    yield Object.keys({ q: "", ...touchedBy(rewrite?.query) }).reduce((result, name) => withValue(result, "query", name, "x"), probe);
    yield { ...probe, url: probe.url.replace(/^https?/, (scheme) => (scheme === "http" ? "https" : "http")) };
    yield { ...probe, url: probe.url.replace(/\/x$/, "/%78%2Fx") };
    if (headers?.request) yield withHeaders(probe, touchedBy(headers.request));
    if (auth?.headers) yield withHeaders(probe, touchedBy({ set: auth.headers }));
    if (headers?.response) yield { ...probe, upstreamHeaders: touchedBy(headers.response) };
    if (compress) yield withHeaders(probe, { "Accept-Encoding": "gzip, br, zstd" });
    for (const [, place, name] of JSON.stringify(policies).matchAll(/\{request\.(header|cookie|query)\.([\w-]+)\}/g))
        yield withValue(probe, place === "query" ? place : `${place}s`, name, "x");
    for (const place of ["header", "cookie"].filter((each) => typeof split?.[each] === "string")) {
        const [name, value = "x"] = split[place].split("=");
        yield withValue(probe, `${place}s`, name, value);
    }
    for (const upstreamStatus of errorPages || headers?.response?.byStatus ? [404, 500, 0] : [])
        yield withHeaders({ ...probe, upstreamStatus }, { Accept: "text/html" });
}

export function* policyProbes(probe: Probe, side: Side, route: Fields): Generator<Probe> {
    const policies = side.policiesOf(route);
    yield* clientProbes(probe, side, policies);
    if (policies.cors) yield* corsProbes(probe, policies.cors);
    yield* messageProbes(probe, policies);
}

// Returns a probe that exceeds each limit by one byte or request.
export function limitProbes(probe: Probe, side: Side, route: Fields): Probe[] {
    const { keys } = side.config;
    const shared = listOf(route.sharedLimits).flatMap((name) => listOf(side.namespaceOf(route).rateLimits?.[name]?.windows));
    const windows = [...listOf(route.rateWindows), ...shared].map((text) => parseInt(/burst (\d+)/.exec(text)?.[1] ?? text, 10));
    const quotas = listOf<Fields>(side.policiesOf(route).quota).map((quota) => quota.limit);
    const counts = [route.rateBurst || route.rateLimit, keys.proxy.rate_limit?.burst || keys.proxy.rate_limit?.requests, ...windows, ...quotas];
    const bytes = route.maxRequestBody || side.serviceOf(route)?.maxRequestBody || keys.limits?.request_body_max;
    const method = listOf(route.methods).some((each) => each === "*" || each === "POST") ? "POST" : probe.method;
    return [
        ...(bytes > 0 ? [{ ...probe, method, bodyBytes: bytes + 1 }] : []),
        ...counts.filter((count) => count > 0).map((count) => ({ ...probe, repeat: count + 1 })),
    ];
}
