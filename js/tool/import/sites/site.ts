// The body of one site. Each rule is complete, but DGate's paths inherit: so shared settings move up to the site, and
// each path ends those of the wider paths that it lacks.
import {
    always,
    type Branch,
    closed,
    type Fields,
    groupBy,
    type Handling,
    identity,
    isGuarded,
    rejects,
    type Rule,
} from "../model";
import { implies, literal, mayOverlap } from "../paths";
import { attempt, Untranslatable } from "../report";
import { conditionFields, hasTies, ranked } from "./conditions";
import { withEscapeRules } from "./escapes";
import { closingNeighbours } from "./final_slash";
import { type Pattern, patternsOf } from "./patterns";
import { GUARDS, type Output, settingsOf } from "./settings";
import { comment, listed, present, shareRepeats } from "./yaml";

export interface Route {
    pattern: Pattern;
    /** The position of its rule. */
    rank: number;
    handling: Handling;
    match: Fields;
    settings: Fields;
}

/** The values that end an inheritance. The others end at the path's own target. */
const LIMIT_ENDS: Fields = { errorPages: false, maxConcurrent: 0, sharedLimits: [] };
const SERVING_ENDS: Fields = { ...LIMIT_ENDS, maxRequestBody: 0, cache: false, compress: false };
const PROXY_ENDS: Fields = { ...SERVING_ENDS, preserveHost: true, attemptTimeout: 0, idleTimeout: 0 };
/** The guards of the site then cover only their own requests, and neither its "false" nor its rewrites open a guard of another source. */
const SOURCE_TAG = "guard-source:import";
const REPEATED = ["request", "response", "auth", "access", "errorPages", "when"];
const UPSTREAM_FIELDS = [
    "preserveHost",
    "buffering",
    "connectTimeout",
    "attemptTimeout",
    "idleTimeout",
    "rewriteRedirects",
    "maxRequestBody",
];

function routesOf(rule: Rule, pattern: Pattern, rank: number, output: Output): Route[] {
    const route = (branch: Branch): Route => ({
        pattern,
        rank,
        handling: branch.handling,
        match: conditionFields(branch, output.credentials),
        settings: settingsOf(branch.handling, pattern, output),
    });
    const routes = attempt(() => ranked(rule.branches).map(route));
    if (!(routes instanceof Untranslatable)) return routes;
    return [route({ conditions: [], handling: closed(rule.branches.at(-1)!.handling.at, routes.reason) })];
}

function orderedRoutes(given: Rule[], output: Output): Route[] {
    const rules = withEscapeRules(given, true);
    const patterns = patternsOf(rules);
    const expressions = patterns.filter((pattern) => pattern.kind === "regex");
    const ordered: Route[] = [];
    const all = rules.flatMap((rule, i) => {
        const pattern = patterns[i];
        if (patterns.findIndex((other) => other.text === pattern.text) < i) return [];
        const routes = routesOf(rule, pattern, i, output);
        const competes =
            pattern.kind === "regex" && expressions.some((other) => other !== pattern && mayOverlap(other.tests, pattern.tests));
        if (competes || (routes.length > 1 && hasTies(ranked(rule.branches)))) ordered.push(...routes);
        return routes;
    });
    const digits = Math.max(2, String(ordered.length).length);
    ordered.forEach((route, i) => (route.match.order = String(i + 1).padStart(digits, "0")));
    return all;
}

/** Moves a setting that all these routes have to the site. With mayDiffer, that is its most frequent value. */
function hoist(site: Fields, name: string, routes: Route[], mayDiffer: boolean): void {
    if (routes.length < 2 || routes.some((route) => route.settings[name] === undefined)) return;
    const groups = [...groupBy(routes, (route) => JSON.stringify(route.settings[name])).values()];
    const [largest] = groups.sort((a, b) => b.length - a.length);
    if (largest.length < (mayDiffer ? 2 : routes.length)) return;
    site[name] = largest[0].settings[name];
    for (const route of largest) route.settings[name] = undefined;
}

function sharedSettings(routes: Route[]): Fields {
    const site: Fields = {};
    const open = routes.filter((route) => route.handling.action.kind !== "closed");
    const proxied = routes.filter((route) => route.settings.upstream);
    const serving = routes.filter((route) => route.settings.upstream ?? route.settings.folder);
    for (const name of GUARDS) hoist(site, name, routes, false);
    for (const name of UPSTREAM_FIELDS) hoist(site, name, proxied, true);
    for (const name of ["compress", "errorPages"]) hoist(site, name, serving, false);
    // A secret goes only to the upstream beside it, and a variable may need the route's pattern or login.
    const isLocal = (name: string): boolean =>
        open.some((route) => /"secrets"|\{([\d*]|caller|claims)/.test(JSON.stringify(route.settings[name] ?? "")));
    if (!isLocal("requestHeaders")) hoist(site, "requestHeaders", proxied, false);
    if (!isLocal("responseHeaders")) hoist(site, "responseHeaders", open, false);
    return site;
}

function mayLieBelow(inner: Route, outer: Route): boolean {
    if (inner === outer || !mayOverlap(inner.pattern.tests, outer.pattern.tests)) return false;
    if (inner.pattern === outer.pattern) return inner.match.methods !== undefined || inner.match.when !== undefined;
    if (inner.pattern.kind === "regex") return outer.pattern.kind !== "exact";
    // What covers a prefix also matches the prefix itself.
    return outer.pattern.kind !== "exact" && implies([literal("exact", inner.pattern.tests[0].text)], outer.pattern.tests);
}

/** Whether a changed path may lead to what the other route serves. */
function mayReach(route: Route, other: Route): boolean {
    const { upstream, folder } = route.settings;
    const isRewritten = ({ handling: { action } }: Route): boolean => "path" in action && action.path !== undefined;
    if (folder !== undefined && other.settings.folder !== undefined) {
        const [a, b] = [`${folder}/`, `${other.settings.folder}/`];
        return (a.startsWith(b) || b.startsWith(a)) && (a !== b || isRewritten(route) || isRewritten(other));
    }
    const isShared = [upstream ?? []].flat().some((url) => [other.settings.upstream].flat().includes(url));
    return isShared && (isRewritten(route) || isRewritten(other));
}

/** The routes whose changed path may lead to what this one denies. */
function waysAround({ pattern, settings }: Route, routes: Route[]): Route[] {
    if (![403, 404].includes(statusIn(settings.respond) as number) || ["/", "/**"].includes(pattern.text)) return [];
    const servers = routes.filter((other) => mayOverlap(other.pattern.tests, pattern.tests));
    return routes.filter((other) => servers.some((server) => other !== server && mayReach(other, server)));
}

/** Whether DGate would extend the route's guard or denial to paths below its pattern that the source leaves open. */
function coversMore(route: Route, routes: Route[]): boolean {
    const { pattern, handling, settings } = route;
    const denies = handling.action.kind === "respond" && [403, 404].includes(handling.action.status) && pattern.text !== "/";
    if (pattern.kind === "prefix" || (pattern.kind === "regex" && /[^\\]\.\*\)*$/.test(pattern.text))) return false;
    const below = pattern.kind === "exact" ? [literal("prefix", pattern.text.replace(/\/?$/, "/"))] : [];
    const lacks = (other: Route): boolean =>
        (denies && !rejects(other.handling)) ||
        GUARDS.some((name) => settings[name] && identity(settings[name]) !== identity(other.settings[name]));
    const candidates = routes.filter((other) => other.pattern !== pattern && mayOverlap(other.pattern.tests, below));
    const last = candidates.findIndex((other) => other.pattern.kind === "prefix" && implies(below, other.pattern.tests));
    return candidates.some((other, i) => (last < 0 || i <= last || other.pattern === candidates[last].pattern) && lacks(other));
}

/** A guard covers all below its path, whatever the conditions. In the source it does not, so the path says "open".
 * Adds the route to bypassing if its changed path may lead past a guard. */
function exceptionsOf(route: Route, routes: Route[], guarded: Route[], bypassing: Set<Route>, { report }: Output): Fields {
    const exceptions: Fields = {};
    const tags = new Set<string>(guarded.includes(route) && coversMore(route, routes) ? [SOURCE_TAG] : []);
    for (const other of guarded) {
        const blocks = rejects(other.handling) && other.pattern.text !== "/**" && other.pattern !== route.pattern;
        const isBelow = mayLieBelow(route, other);
        if (isBelow && other.pattern !== route.pattern && !route.settings.respond && statusIn(other.settings.respond) === 503) exceptions.respond = false;
        else if (blocks && !rejects(route.handling) && route.rank < other.rank && isBelow && route.pattern.kind === "regex") tags.add(SOURCE_TAG);
        const differing = GUARDS.filter(
            (name) => other.settings[name] && identity(other.settings[name]) !== identity(route.settings[name]),
        );
        if (differing.length > 0 && mayReach(route, other)) {
            bypassing.add(route);
            report.note(route.handling.at, `this path may reach what ${other.pattern.text} guards, as in the source: check that`);
        }
        for (const name of route.pattern === other.pattern || isBelow ? differing : []) {
            tags.add(SOURCE_TAG);
            if (route.settings[name] === undefined) exceptions[name] = false;
            else if (name === "access") tags.add("accept:access_replaced");
        }
    }
    if (bypassing.has(route)) tags.add(SOURCE_TAG);
    return { ...exceptions, tags: listed([...tags]) };
}

function statusIn(respond: Fields[string]): Fields[string] {
    return typeof respond === "object" ? (respond as Fields).status : respond;
}

function withHeaders({ requestHeaders, responseHeaders, ...others }: Fields): Fields {
    const short = (side: Fields | undefined): Fields | undefined => {
        const isSimple = side !== undefined && Object.keys(side).every((key) => key === "set" || key === "remove");
        if (!isSimple) return side;
        const names = {
            ...Object.fromEntries(((side.remove ?? []) as string[]).map((name) => [name, false])),
            ...(side.set as Fields),
        };
        return Object.keys(names).some((name) => /^(set|add|remove|secrets|by[-_]?status)$/i.test(name)) ? side : names;
    };
    return {
        ...others,
        headers: present({ request: short(requestHeaders as Fields), response: short(responseHeaders as Fields) }),
    };
}

/** The settings that keep those of the wider paths from the route. */
function endsOf({ settings }: Route, wider: Route[], shared: Fields): Fields {
    const ends = settings.upstream ? PROXY_ENDS : settings.folder ? SERVING_ENDS : LIMIT_ENDS;
    const all: Fields = { ...ends, static: settings.folder !== undefined, limitBy: settings.maxConcurrent && "client" };
    const isInherited = (name: string): boolean =>
        settings[name] === undefined && wider.some((other) => other.settings[name] !== undefined);
    return Object.fromEntries(Object.keys(all).filter(isInherited).map((name) => [name, shared[name] ?? all[name]]));
}

/** Header rules add up. So a path with other rules than a wider one starts again, and repeats the site's. */
function withOwnHeaders({ settings }: Route, wider: Route[], shared: Fields): Fields {
    const differs = (other: Route, side: string): boolean =>
        other.settings[side] !== undefined && identity(other.settings[side]) !== identity(settings[side]);
    if (!wider.some((other) => differs(other, "requestHeaders") || differs(other, "responseHeaders"))) return withHeaders(settings);
    const { requestHeaders = shared.requestHeaders, responseHeaders = shared.responseHeaders } = settings;
    const { headers, ...others } = withHeaders({ ...settings, requestHeaders, responseHeaders });
    return { ...others, headers: headers === undefined ? false : [false, headers] };
}

function entryOf(route: Route, routes: Route[], shared: Fields, exceptions: Fields): Fields {
    const wider = routes.filter((other) => other.pattern !== route.pattern && mayLieBelow(route, other));
    const settings = withOwnHeaders(route, wider, shared);
    return present({ ...route.match, ...settings, ...endsOf(route, wider, shared), ...exceptions })!;
}

function hasGuard(entry: Fields): boolean {
    const settings = { ...(entry.policies as Fields), ...entry };
    return GUARDS.some((name) => settings[name]) || [403, 404].includes(statusIn(settings.respond) as number);
}

/** Returns the site's tags. A path repeats the source if it has other tags, a guard or a way around one: those without it are the user's. */
function hoistSourceTag(entries: Fields[], bypassing: Fields[]): string[] | undefined {
    const tagsOf = (entry: Fields): string[] => (entry.tags ?? []) as string[];
    if (!entries.some((entry) => tagsOf(entry).includes(SOURCE_TAG))) return undefined;
    for (const entry of entries) {
        const own = tagsOf(entry).filter((tag) => tag !== SOURCE_TAG);
        entry.tags = own.length > 0 || hasGuard(entry) || bypassing.includes(entry) ? [...own, SOURCE_TAG] : undefined;
    }
    return [SOURCE_TAG];
}

/** A direct denial ignores guard_trailing_slash, and so does one below a direct response. Those go under "policies". */
function indirectOf(closing: Set<Route>, routes: Route[]): Set<Route> {
    const responding = routes.filter(({ settings }) => settings.respond);
    const marked = new Set([...closing].filter(({ handling }) => handling.action.kind === "respond" && rejects(handling)));
    for (const route of marked) for (const above of responding.filter((other) => mayLieBelow(route, other))) marked.add(above);
    return marked;
}

function withIndirectResponse({ respond, ...others }: Fields): Fields {
    return { ...others, policies: { respond: typeof respond === "number" ? { status: respond } : respond } };
}

function noteOf(routes: Route[]): string {
    const { at, action } = (routes.find((route) => route.handling.action.kind === "closed") ?? routes.at(-1)!).handling;
    return action.kind === "closed" ? `CLOSED: ${at}: ${action.reason}` : at;
}

function reportRoutes(name: string, routes: Route[], { report }: Output): void {
    for (const { handling, pattern } of routes) {
        if (handling.action.kind === "closed") {
            report.unsupported(handling.at, handling.action.reason);
            report.closed(`${name} ${pattern.text}`);
        }
    }
}

/** Writes /a and /a/* as /a/** if they differ in nothing, and no other pattern ranks between them. */
function joinSubtrees(paths: Map<string, Fields[]>, routes: Route[]): Map<string, string> {
    const names = new Map<string, string>();
    for (const { pattern, settings } of routes.filter((route) => route.pattern.kind === "exact")) {
        const { text, tests } = pattern;
        if (!settings.upstream || settings.folder || !paths.has(text) || !paths.has(`${text}/*`) || paths.has(`${text}*`))
            continue;
        if (routes.some((other) => other.pattern.kind === "regex" && mayOverlap(tests, other.pattern.tests))) continue;
        const own = identity(paths.get(text));
        if (![own, own.replaceAll('"rewrite":{"path":"/"}', '"stripPath":true')].includes(identity(paths.get(`${text}/*`))))
            continue;
        paths.delete(text);
        names.set(`${text}/*`, `${text}/**`);
    }
    return names;
}

/** A value that has only an upstream is written as that. */
export function shortened(entry: Fields): Fields[string] {
    return Object.keys(present(entry) ?? {}).join() === "upstream" && typeof entry.upstream === "string" ? entry.upstream : entry;
}

export function siteBody(
    site: { name: string; at: string; rules: Rule[]; fields: Fields },
    output: Output,
): { body: Fields; routes: number; needsExactSlash?: boolean } {
    const translated = attempt(() => orderedRoutes(site.rules, output));
    const routes =
        translated instanceof Untranslatable ? orderedRoutes(always(closed(site.at, translated.reason)), output) : translated;
    reportRoutes(site.name, routes, output);
    if (routes.length === 1 && routes[0].pattern.text === "/**") {
        const body = { ...site.fields, ...entryOf(routes[0], routes, {}, {}) };
        if (body.redirect) body.policies = undefined; // its own redirect replaces that of the address
        if (rejects(routes[0].handling)) comment(body, "respond", noteOf(routes));
        return { body, routes: 1 };
    }
    const closing = closingNeighbours(routes, output.report);
    const indirect = indirectOf(closing, routes);
    const shared = sharedSettings(routes);
    const body: Fields = { ...site.fields, ...withHeaders(shared) };
    const guarded = routes.filter((route) => isGuarded(route.handling));
    const byPath = groupBy(routes, (route) => route.pattern.text);
    const bypassing = new Set(routes.flatMap((route) => waysAround(route, routes)));
    const entry = (route: Route): Fields => {
        const fields = entryOf(route, routes, shared, exceptionsOf(route, routes, guarded, bypassing, output));
        return indirect.has(route) ? withIndirectResponse(fields) : fields;
    };
    const entryFor = new Map(routes.map((route) => [route, entry(route)]));
    const entriesOf = (list: Route[]): Fields[] => list.map((route) => entryFor.get(route)!);
    const paths = new Map([...byPath].map(([path, same]) => [path, entriesOf(same)]));
    body.tags = hoistSourceTag(entriesOf(routes), entriesOf([...bypassing]));
    const names = joinSubtrees(paths, routes);
    for (const [path, entries] of paths) {
        const [key, note] = [names.get(path) ?? path, noteOf(byPath.get(path)!)];
        body[key] = entries.length === 1 ? shortened(entries[0]) : entries;
        comment(body, key, note === site.at ? "" : note);
    }
    shareRepeats(body, REPEATED);
    return { body, routes: routes.length, needsExactSlash: closing.size > 0 };
}
