// Coverage: names the changes that the probes say nothing about. A field counts as compared only if it is listed here.

import { listOf, type Fields } from "../offline/resources";
import type { Pair } from "./comparison";
import { guardFields, rejectingGuard } from "./guards";
import { hasRegex } from "./path_samples";
import type { Observation } from "./probe";
import { changedIn, changedSettings, onlyInOne, type Target } from "./scope";
import { changedFields, keyOf } from "./side";
import type { Change, Sides } from "./sides";

const NAMES_MAX = 10;

const DESCRIPTIVE = /^(service\.)?(name|namespace|tags|summary|description|createdAt|updatedAt)$/;
const ALWAYS_PROBED = /^(redirectHttps|policies\.access\.(allow|deny)\w*)(\.|$)/;
const PROBED_SETTINGS = /^proxy\.(guard_letter_case|guard_trailing_slash|global_headers|allow_list)$/;
const FORWARDING = /^(preserveHost|stripPath|service|service\.(url|hideDGateHeaders|hideVia|disableQueryParams))$/;
const POLICIES = /^policies\.(cors|redirect|respond|rewrite|headers|auth\.(groups|optional|jwt\.scopes|login\.emailDomains))(\.|$)(?!.*byStatus)/;

// Fields of a guard that let no one else in.
const ADMITS_NO_ONE = /^policies\.auth\.(headers|failures|key\.|basic\.|forward\.(signIn|timeout)|login\.(sessionTtl|.*[lL]ogout|callback|keepFragment))/;

// These count as compared if a probe has shown such a status or header.
const BY_EFFECT: [RegExp, RegExp][] = [
    [/^(service\.)?maxRequestBody$/, /413/],
    [/^policies\.compress$/, /content-encoding/],
    [/^(rateLimit|rateBurst|rateWindows|sharedLimits)$/, /429/],
    [/^(guards|policies\.(access|auth))$/, /40[13]/],
];

// The manual's names by stored path, as in "module.share". Set once, from the tool's input.
export const aliases: Record<string, string> = {};

function listFields(kind: string, paths: string[]): string {
    const show = (parts: string[]): string[] => parts.map((part, i) => aliases[i === 0 ? `${kind}.${part}` : parts.slice(0, i + 1).join(".")] ?? part);
    return paths.map((path) => show(path.split(".")).join(".")).join(", ");
}

const nameOf = ({ namespace, name }: Fields): string => (!namespace || namespace === "default" ? name : `${namespace}/${name}`);

function settingsOf({ side, route = {} }: Observation): Fields {
    const { urls, ...service } = side.serviceOf(route) ?? {};
    const endpoints = listOf(urls).length === 1 ? { url: urls[0] } : { urls };
    return { ...route, policies: side.policiesOf(route), service: { ...service, ...endpoints } };
}

// Two checkouts have the same folder at different paths.
function relativeRoot({ side, route = {} }: Observation): string {
    const root = `${side.policiesOf(route).static?.root}/`;
    const folder = `${side.config.folder}/`;
    return root.startsWith(folder) ? root.slice(folder.length) : root;
}

function isCompared(field: string, pair: Pair): boolean {
    if (field === "policies.static.root") return relativeRoot(pair.before) === relativeRoot(pair.after);
    if (DESCRIPTIVE.test(field) || ALWAYS_PROBED.test(field) || guardFields.matching.includes(field.split(".")[0])) return true;
    const shown = JSON.stringify(pair.effects.map(({ differences }) => differences.status ?? Object.keys(differences)));
    if (BY_EFFECT.some(([fields, effect]) => fields.test(field) && effect.test(shown))) return true;
    const { before, after } = pair.admitted ?? pair;
    const hasFailed = [before, after].some((seen) => seen.trace.steps.some((step) => step.outcome === "failed"));
    const isBlocked = pair.admitted === undefined && (rejectingGuard(after) ?? "respond") !== "respond";
    const isModuleInFront = after.aspects.upstream === undefined && after.trace.steps.some((step) => step.type === "module" || step.name === "validate");
    return !hasFailed && !isBlocked && !isModuleInFront && (FORWARDING.test(field) || POLICIES.test(field));
}

function openFields(pair: Pair): string[] {
    if (pair.after.route === undefined) return [];
    return changedFields(settingsOf(pair.before), settingsOf(pair.after), 4).filter((field) => !isCompared(field, pair));
}

// Returns true if a guard may admit other callers in a way that no probe can try, as with another issuer.
export function hasUncomparedGuard(pairs: Pair[]): boolean {
    const isOfGuard = (field: string): boolean => guardFields.policies.some((name) => field.startsWith(`policies.${name}.`));
    return pairs.some((pair) => openFields(pair).some((field) => isOfGuard(field) && !ADMITS_NO_ONE.test(field)));
}

const routesOf = (pairs: Pair[]): Set<string> => new Set(pairs.flatMap((pair) => [pair.before.route ?? [], pair.after.route ?? []].flat().map(keyOf)));

// Returns true if the guards of a route have changed, and no request has reached it.
export function hasUnreachedGuard(sides: Sides, pairs: Pair[]): boolean {
    const reached = routesOf(pairs);
    const guardsOf = ({ guards, skipModules, policies }: Fields = {}): Fields =>
        ({ guards, skipModules, ...Object.fromEntries(guardFields.policies.map((name) => [name, policies?.[name]])) });
    return changedIn(sides, "routes").some(([a, b]) => a !== undefined && !reached.has(keyOf(a)) && changedFields(guardsOf(a), guardsOf(b)).length > 0);
}

function* ofPairs(pairs: Pair[]): Generator<string> {
    const routes = new Map<string, Set<string>>(); // by their fields
    for (const pair of pairs) {
        const name = nameOf(pair.after.route ?? { name: "(no route)" });
        const fields = listFields("route", openFields(pair)).replaceAll("policies.", "");
        if (fields !== "") routes.set(fields, (routes.get(fields) ?? new Set<string>()).add(name));
        if (pair.random.size > 0) yield `${[...pair.random].join(", ")} of ${name}: differs with each request`;
    }
    for (const [fields, names] of routes) yield `${fields} of ${abbreviate([...names])}`;
}

export function abbreviate(routes: string[]): string {
    return routes.slice(0, NAMES_MAX).join(", ") + (routes.length > NAMES_MAX ? ` and ${routes.length - NAMES_MAX} more routes` : "");
}

function* ofTargets(targets: Target[], pairs: Pair[], sides: Sides): Generator<string> {
    const reached = routesOf(pairs);
    const differing = routesOf(pairs.filter((pair) => pair.effects.length > 0));
    const users = new Map(pairs.flatMap(({ after }) => after.route ?? []).map((route) => [keyOf(sides.after.targetOf(route)), route]));
    for (const { route } of targets) {
        const key = keyOf(route);
        const [a, b] = [sides.before, sides.after].map((side) => side.index("routes").get(key));
        const fields = changedFields(a, b);
        const hasNewRegex = onlyInOne(a?.paths, b?.paths).some(hasRegex) || (fields.includes("when") && JSON.stringify([a?.when, b?.when]).includes('"regex"'));
        const user = users.get(key);
        if (!reached.has(key) && fields.length > 0)
            yield user === undefined ? `route ${nameOf(route)}: no request reached it` : `${a === undefined ? "settings" : listFields("route", fields)} of the target of ${nameOf(user)}`;
        else if (hasNewRegex && !differing.has(key)) yield `the regular expressions of ${nameOf(route)}, beyond samples`;
    }
}

// Routes and their services are covered by pairs. Certificates are not in every offline gateway.
function* ofChange(change: Change, services: Set<string>): Generator<string> {
    const { resource, action } = change;
    const label = `${resource} ${resource === "namespace" ? change.name : nameOf(change)}`;
    if (resource === "route" || action === "join") return;
    if (resource === "document") {
        yield `the documents or credentials in ${change.collection}`;
    } else if (action !== "update") {
        if (resource === "secret" || resource === "module" || resource === "listener") yield label;
    } else {
        const isPaired = resource === "service" && services.has(keyOf(change));
        const isOpen = (path: string): boolean => (isPaired ? /^(tls(Cert|Key)|discover)/.test(path) : !/^(patterns|priority|policies)$/.test(path));
        const fields = (change.fields ?? [{ path: "fields" }]).map(({ path }) => path).filter((path) => !DESCRIPTIVE.test(path) && isOpen(path));
        if (fields.length > 0) yield `${listFields(resource, fields).replace("payload", "other branches")} of ${label}`;
    }
}

export function notCompared(sides: Sides, targets: Target[], pairs: Pair[]): string[] {
    const routed = pairs.filter((pair) => pair.before.route !== undefined);
    const services = new Set(routed.flatMap(({ after }) => sides.after.serviceOf(after.route ?? {}) ?? []).map(keyOf));
    const settings = changedSettings(sides).filter((path) => !PROBED_SETTINGS.test(path));
    return [
        ...new Set([
            ...ofPairs(pairs),
            ...ofTargets(targets, pairs, sides),
            ...sides.changes.flatMap((change) => [...ofChange(change, services)]),
            ...(settings.length > 0 ? [`other effects of ${settings.join(", ")}`] : []),
            ...(sides.unlisted > 0 ? [`${sides.unlisted} more changed resources, unless they are routes`] : []),
        ]),
    ];
}
