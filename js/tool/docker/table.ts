// The route table of one host: Traefik's order of routers, as rules for the importers' back end.
import { type Handling, type Header, identity, type Rule } from "../import/model";
import { implies, mayOverlap, type PathTest } from "../import/paths";
import { listenerOf } from "../traefik/entry_points";
import type { Effects, Rewrite } from "../traefik/middlewares";
import type { Match } from "../traefik/rule";
import type { Behavior, Router } from "./routers";

/** The host of the table for all that have none of their own. */
export const OTHER_HOSTS = "*";

export interface Candidate {
    router: Router;
    match: Match;
}

export interface Row extends Rule {
    router: Router;
    behavior: Behavior;
    hostTests: string[];
    /** The ports of "proxy" share their routes, so a row for only one scheme redirects the other. */
    scheme?: "http" | "https";
}

/** Keeps the last of each name. */
function effective(headers: Header[]): Header[] {
    return [...new Map(headers.map((header) => [header.name.toLowerCase(), header])).values()];
}

function forwarding(effects: Effects, rewrite?: Rewrite): Handling {
    return {
        at: "",
        action: { kind: "proxy", upstream: { urls: ["http://container"], host: "client", fields: {} }, path: rewrite?.path },
        guards: effects.guards,
        requestHeaders: effective([...(rewrite ? [rewrite.header] : []), ...effects.requestHeaders]),
        responseHeaders: effective(effects.responseHeaders),
        policies: effects.policies,
    };
}

function rowsOf({ router, match }: Candidate, behavior: Behavior): Row[] {
    const row = (path: PathTest[], handling: Handling): Row => ({
        router,
        behavior,
        hostTests: match.hostTests,
        path,
        branches: [{ conditions: [], handling }],
    });
    if (!("effects" in behavior)) return [row(match.path, { at: "", action: { kind: "closed", reason: "" } })];
    const rewrites = behavior.effects.rewrites.filter(({ test }) => mayOverlap(match.path, [test]));
    return [
        ...rewrites.map((rewrite) => row([...match.path, rewrite.test], forwarding(behavior.effects, rewrite))),
        row(match.path, forwarding(behavior.effects)),
    ];
}

function covers(outer: Row, inner: Row): boolean {
    return outer.hostTests.every((test) => inner.hostTests.includes(test)) && implies(inner.path, outer.path);
}

/** After the grace period, a removed router stays only to keep its guarded requests from a wider one. */
function isNeeded(row: Row, i: number, rows: Row[]): boolean {
    if (!row.router.isGone || !row.router.isIdle) return true;
    const takesOver = (other: Row): boolean =>
        !other.router.isGone && !("redirectsTo" in other.behavior) && mayOverlap(other.path, row.path);
    const heir = rows.slice(i + 1).filter(takesOver);
    return (
        row.router.claim.isGuarded &&
        heir.length > 0 &&
        !(covers(row, heir[0]) && covers(heir[0], row) && heir[0].router.claim.isGuarded)
    );
}

function reachable(rows: Row[]): Row[] {
    return rows.filter((row, i) => !rows.slice(0, i).some((earlier) => covers(earlier, row)));
}

function meaningOf({ router, behavior, branches }: Row): string {
    return identity([router.service?.urls, router.preservesHost, behavior, branches]);
}

/** Whether plain HTTP treats all requests that reach this HTTPS row alike. */
function isShared(row: Row, earlier: Row[], plain: Row[]): boolean {
    const first = plain.find((other) => mayOverlap(other.path, row.path) && !earlier.some((taken) => covers(taken, other)));
    return first !== undefined && covers(first, row) && meaningOf(first) === meaningOf(row);
}

export interface Table {
    rows: Row[];
    /** The routers that others leave some requests. */
    winners: Router[];
}

/** The candidates are sorted by rank. listener is absent for the ports of "proxy". */
export function tableOf(candidates: Candidate[], listener: string | undefined): Table {
    const [secure, plain] = [true, false].map((isTls) => {
        const rows = candidates.flatMap((candidate) => {
            const i = candidate.router.claim.ports.findIndex((port) => port.isTls === isTls && listenerOf(port) === listener);
            return i < 0 ? [] : rowsOf(candidate, candidate.router.behaviors[i]);
        });
        return reachable(rows.filter(isNeeded));
    });
    const all = [...secure, ...plain];
    if (listener === undefined) {
        for (const row of plain) row.scheme = "http";
        secure.forEach((row, i) => (row.scheme = isShared(row, secure.slice(0, i), plain) ? undefined : "https"));
    }
    return { rows: reachable(all), winners: all.map(({ router }) => router) };
}
