// Routers: for each declaration, the requests that it claims and what happens to them on each port.
import { type Fields, groupBy } from "../import/model";
import { attempt, Untranslatable } from "../import/report";
import { listed, present } from "../import/sites/yaml";
import { check } from "../import/values";
import { type EntryPoint, listenerOf, type Port } from "../traefik/entry_points";
import { about, type Effects, effectsOf, stepsOf } from "../traefik/middlewares";
import { isTrue, type Options } from "../traefik/options";
import { ANY, type Matches, readRule } from "../traefik/rule";
import type { Container } from "./engine";
import type { Resources } from "./host";
import { type Declarations, type Declared, workloadOf } from "./labels";
import type { Memo } from "./memo";
import type { Network, Target } from "./network";
import { memberAt, readAddress, readSite } from "./site_labels";

/** What outlasts a router's containers. Its routes store it in their description. */
export interface Claim {
    name: string;
    workload: string;
    /** One of the two. */
    rule?: string;
    site?: string;
    priority: number;
    ports: Port[];
    isGuarded: boolean;
    acme: boolean;
}

export type Behavior = { closed: string } | { redirectsTo: number } | { effects: Effects } | { site: Resources };

export interface Router {
    claim: Claim;
    /** One for each port of the claim. */
    behaviors: Behavior[];
    /** The names of its containers. */
    source: string;
    /** Absent if no container is ready. */
    service?: Fields;
    preservesHost?: boolean;
    /** It has had no ready container for the grace period. */
    isIdle?: boolean;
    isGone?: boolean;
}

export interface Scope {
    flags: Options;
    entryPoints: EntryPoint[];
    declarations: Declarations;
    network: Network;
    sites: Memo<Resources | Untranslatable>;
    report(container: string, message: string): void;
}

/** A router before its containers are known. */
interface Draft {
    claim: Omit<Claim, "name" | "workload">;
    behaviors: Behavior[];
    target: Target;
    fields?: Fields;
}

interface Endpoint {
    container: Container;
    url: string;
}

const HTTP: Port = { number: 80, isTls: false };
const HTTPS: Port = { number: 443, isTls: true };
const ROUTER_OPTIONS =
    /^(rule|rulesyntax|priority|entrypoints|service|middlewares|observability\..+|tls(\.(certresolver|domains\[.+))?)$/;
const SERVICE_OPTIONS =
    /^loadbalancer\.(server\.(port|scheme)|passhostheader|healthcheck\.(path|interval|timeout|hostname)|sticky\.cookie(\.(name|httponly|secure|samesite))?)$/;
const NAMES_SHOWN = 3;
const URLS_MAX = 256;

export function titleOf({ name, site }: Pick<Claim, "name" | "site">): string {
    return `${site ? "site" : "router"} ${name}`;
}

export function matchesOf({ rule, site }: Claim): Matches {
    return site === undefined ? readRule(rule ?? "") : { alternatives: [{ ...ANY, host: site }] };
}

function orClosed(translate: () => Behavior): Behavior {
    const behavior = attempt(translate);
    return behavior instanceof Untranslatable ? { closed: behavior.reason } : behavior;
}

function behaviorOn(entry: EntryPoint, declared: Declared, { declarations, network }: Scope): Behavior {
    const { options, service, problem, owner } = declared;
    check(entry.problem === undefined, entry.problem!);
    options.allow(ROUTER_OPTIONS);
    options.flag("tls");
    check(/^-?\d+$/.test(options.get("priority") ?? "0"), "priority must be an integer");
    const effects = effectsOf([
        ...about(`entry point ${entry.name}`, () => stepsOf(entry.options.list("http.middlewares"), declarations.lookup())),
        ...stepsOf(options.list("middlewares"), declarations.lookup(owner)),
    ]);
    if (effects.redirectsTo && !entry.port.isTls) return { redirectsTo: effects.redirectsTo };
    if (effects.guards.forward) network.checkAuthService(effects.guards.forward.url);
    check(problem === undefined, problem!);
    about("its service", () => service.allow(SERVICE_OPTIONS));
    check(/^(https?|h2c)$/.test(service.get("loadbalancer.server.scheme") ?? "http"), "the scheme must be http, https or h2c");
    return { effects };
}

/** Returns those on which the router gets requests, or why it is closed. */
function entryPointsOf({ options }: Declared, all: EntryPoint[]): { entries: EntryPoint[]; problem?: string } {
    const names = options.list("entrypoints").map((name) => name.toLowerCase());
    const defaults = all.filter((entry) => isTrue(entry.options.get("asdefault")));
    const wanted = names.length > 0 ? all.filter(({ name }) => names.includes(name)) : defaults.length > 0 ? defaults : all;
    const hasTls = options.enables("tls");
    const entries = wanted.filter(
        ({ port, options: own }) => port.number !== 0 && port.isTls === (hasTls || own.enables("http.tls")),
    );
    const missing = all.length === 0 ? (names[0] ?? "NAME") : names.find((name) => !all.some((entry) => entry.name === name));
    if (missing)
        return {
            entries,
            problem: `an entry point is not declared: the namespace needs the tag traefik.entrypoints.${missing}.address`,
        };
    if (entries.length > 0) return { entries };
    return {
        entries,
        problem:
            wanted[0].problem ??
            (hasTls ? "it has tls, but no HTTPS entry point" : "its entry points are for HTTPS: set tls=true"),
    };
}

function serviceFields(options: Options): Fields | undefined {
    const [health, cookie] = [options.below("healthcheck"), options.below("sticky.cookie")];
    const duration = (key: string): string | undefined => health.get(key)?.replace(/^\d+$/, "$&s");
    return present({
        healthPath: health.get("path"),
        healthHost: health.get("hostname"),
        healthInterval: duration("interval"),
        healthTimeout: duration("timeout"),
        sticky: options.enables("sticky.cookie")
            ? { cookie: cookie.get("name") ?? "sticky", sameSite: cookie.get("samesite") }
            : undefined,
    });
}

function usesAcme({ name, options, owner }: Declared, entries: EntryPoint[], scope: Scope): boolean {
    const inherited = entries.flatMap((entry) => entry.options.get("http.tls.certresolver") ?? []);
    const resolver = options.enables("tls") ? options.get("tls.certresolver") : inherited[0];
    if (!resolver) return false;
    const key = `certificatesresolvers.${resolver.toLowerCase()}`;
    if (!scope.flags.enables(key))
        scope.report(owner.name, `router ${name} gets no certificate: the namespace needs the tag traefik.${key}`);
    return scope.flags.enables(key);
}

function traefikDraft(declared: Declared, scope: Scope): Draft {
    const { options, network } = declared;
    const rule = options.get("rule");
    check(rule !== undefined, "it has no rule");
    const balancer = declared.service.below("loadbalancer");
    const { entries, problem } = entryPointsOf(declared, scope.entryPoints);
    const ports = entries.map(({ port }) => port);
    // The scheme is unknown. But a rule for all hosts without tls is the usual redirect, and must not close HTTPS.
    if (problem) ports.push(HTTP, ...(options.enables("tls") || /host\(/i.test(rule) ? [HTTPS] : []));
    const behaviors = ports.map((_, i) =>
        problem ? { closed: problem } : orClosed(() => behaviorOn(entries[i], declared, scope)),
    );
    const isGuarded = behaviors.some((behavior) =>
        "effects" in behavior
            ? Object.keys(behavior.effects.guards).length > 0
            : "closed" in behavior && options.get("middlewares") !== undefined,
    );
    return {
        claim: {
            rule,
            priority: Number(options.get("priority")) || rule.length,
            ports,
            isGuarded,
            acme: usesAcme(declared, entries, scope),
        },
        behaviors,
        target: { scheme: balancer.get("server.scheme") ?? "http", port: balancer.get("server.port"), network },
        fields: serviceFields(balancer),
    };
}

function siteDraft({ name: address, options, network }: Declared, name: string, scope: Scope): Draft {
    const { host, port } = readAddress(address);
    const site = scope.sites.get([name, address, options.entries], () => attempt(() => readSite(name, address, options)));
    const isValid = !(site instanceof Untranslatable);
    const servesBoth = isValid && port.isTls && listenerOf(port) === undefined && !memberAt(site.routes[0], "redirecthttps");
    const ports = servesBoth ? [port, HTTP] : [port];
    const behavior = orClosed(() => {
        if (!isValid) throw site;
        const entries = scope.entryPoints.filter((entry) => ports.some(({ number }) => number === entry.port.number));
        const guarded = entries.find((entry) => entry.problem ?? entry.options.get("http.middlewares"));
        check(
            guarded === undefined,
            guarded?.problem ?? `it would bypass the middlewares of the entry point ${guarded?.name}: use traefik labels`,
        );
        const forward = memberAt(site.routes[0], "policies", "auth", "forward");
        if (forward) scope.network.checkAuthService(String(memberAt(forward, "url")));
        return { site };
    });
    // A site ranks like its Host rule, and a wildcard below all of those.
    const priority = host[0] === "*" ? host.length / 256 : `Host('${host}')`.length;
    return {
        claim: { site: host, priority, ports, isGuarded: !isValid || site.routes[0].guards === true, acme: port.isTls },
        behaviors: ports.map(() => behavior),
        target: { scheme: "http", port: options.get("port"), network },
        fields: isValid ? site.services[0] : undefined,
    };
}

function endpointsOf({ replicas }: Declared, title: string, target: Target, scope: Scope): Endpoint[] {
    const isServed = replicas.some(({ state }) => state === "ready");
    return replicas.flatMap((container) => {
        const { name, state } = container;
        if (state !== "ready") {
            if (!isServed || state === "unhealthy") scope.report(name, `${title}: the container is ${state}`);
            return [];
        }
        const url = attempt(() => scope.network.urlOf(container, target, scope.flags.get("providers.docker.network")));
        if (!(url instanceof Untranslatable)) return [{ container, url }];
        scope.report(name, `${title}: ${url.reason}`);
        return [];
    });
}

/**
 * Returns those of older versions, once the newest has as many. Docker reports a stop signal only after sending it,
 * which is too late for a request on its way.
 */
function replaced(endpoints: Endpoint[]): Endpoint[] {
    return [...groupBy(endpoints, ({ container }) => container.project && container.service).values()].flatMap((all) => {
        const older = all.filter(({ container }) => container.version !== all.at(-1)!.container.version);
        return older.length <= all.length - older.length ? older : [];
    });
}

function urlsOf(endpoints: Endpoint[]): string[] {
    return [...new Set(endpoints.map(({ url }) => url))].sort();
}

/** serviceName is unique. Throws if the router claims no request. */
export function routerOf(declared: Declared, serviceName: string, scope: Scope): Router {
    const draft = declared.isSite ? siteDraft(declared, serviceName, scope) : traefikDraft(declared, scope);
    const claim = { name: declared.name, workload: workloadOf(declared.owner), ...draft.claim };
    const forwards = draft.behaviors.some((behavior) => "effects" in behavior || "site" in behavior);
    const endpoints = forwards ? endpointsOf(declared, titleOf(claim), draft.target, scope) : [];
    const backups = replaced(endpoints);
    for (const { container } of backups) scope.report(container.name, `${titleOf(claim)}: a newer version has replaced it`);
    const current = endpoints.filter((endpoint) => !backups.includes(endpoint));
    const names = current.map(({ container }) => container.name).sort();
    const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : "";
    const urls = urlsOf(current).slice(0, URLS_MAX);
    const backupUrls = listed(urlsOf(backups.filter(({ url }) => !urls.includes(url))).slice(0, URLS_MAX - urls.length));
    return {
        claim,
        behaviors: draft.behaviors,
        source: names.slice(0, NAMES_SHOWN).join(", ") + more || declared.owner.name,
        // A container without a health check refuses connections at first, and must not stay ejected for that.
        service: urls.length > 0 ? { ...draft.fields, name: serviceName, urls, backupUrls, failTimeout: "1s" } : undefined,
        preservesHost: isTrue(declared.service.get("loadbalancer.passhostheader") ?? "true"),
    };
}
