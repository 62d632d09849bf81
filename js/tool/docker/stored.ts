// The namespace's stored state: the claims in the descriptions of the provider's routes, and the operator's routes and domains.
import type { Fields } from "../import/model";
import type { Claim, Router } from "./routers";

const SOURCE = "docker:Container/";
const CLAIM = "From Docker labels: ";
/** A label guards only its own router, and opens no path that a site or another route guards. */
const GUARD_SOURCE = "guard-source:docker";
const TAG_MAX = 100;

/** For routes and domains. The names that sites generate have no @. */
export function isFromLabels({ name }: Fields): boolean {
    return String(name).includes("@");
}

export function sourceTag({ source }: Router): string {
    return (SOURCE + source).slice(0, TAG_MAX);
}

/** The redirect of an entry point has no container. */
export function claimFields(router: Router): Fields {
    if (router.source === "") return { tags: [GUARD_SOURCE] };
    return { tags: [sourceTag(router), GUARD_SOURCE], description: CLAIM + JSON.stringify(router.claim) };
}

function tagOf({ tags = [] }: Fields, prefix: string): string | undefined {
    return (tags as string[]).find((tag) => tag.startsWith(prefix))?.slice(prefix.length);
}

function readClaim(text: string): Claim | undefined {
    try {
        const claim: Claim = JSON.parse(text);
        const isValid = [claim.name, claim.site ?? claim.rule].every((member) => typeof member === "string");
        return isValid && claim.ports.every((port) => port.number > 0) ? claim : undefined;
    } catch {
        return undefined;
    }
}

export function keyOf({ workload, name }: Claim): string {
    return `${workload} ${name}`;
}

export interface StoredClaim {
    claim: Claim;
    source: string;
}

export function claimsOf(routes: Fields[]): Map<string, StoredClaim> {
    const claims = new Map<string, StoredClaim>();
    for (const route of routes) {
        const claim = readClaim(String(route.description).slice(CLAIM.length));
        if (claim) claims.set(keyOf(claim), { claim, source: tagOf(route, SOURCE) ?? claim.name });
    }
    return claims;
}

export function certifiedHosts(domains: Fields[]): Set<string> {
    return new Set(domains.filter((domain) => domain.acme && isFromLabels(domain)).map(({ patterns }) => String(patterns)));
}

function isWithin(host: string, pattern: string): boolean {
    return host === pattern || (pattern.startsWith("*.") && host.endsWith(pattern.slice(1)));
}

/** The operator's part of the namespace. */
export class Reserved {
    readonly #routed: string[];
    readonly #patterns: string[];
    readonly #certified: string[];

    constructor(routes: Fields[] = [], domains: Fields[] = []) {
        const lowered = (lists: unknown[]): string[] => lists.flat().map((host) => String(host).toLowerCase());
        const own = domains.filter((domain) => !isFromLabels(domain));
        this.#patterns = lowered(own.map(({ patterns }) => patterns));
        this.#certified = lowered(own.filter(({ acme, cert, dns01 }) => acme || cert || dns01).map(({ patterns }) => patterns));
        const others = routes.filter((route) => !isFromLabels(route));
        this.#routed = lowered(others.map(({ hosts }) => hosts ?? this.#patterns));
    }

    hasRoutes(host: string): boolean {
        return this.#routed.some((pattern) => isWithin(host, pattern));
    }

    hasDomain(host: string): boolean {
        return this.#patterns.includes(host) || this.#certified.includes(host.replace(/^[^.]+/, "*"));
    }

    get hasWildcard(): boolean {
        return this.#patterns.some((pattern) => /[*/]/.test(pattern));
    }
}
