// Comparison: sends each probe to both sides, and groups equal differences.

import { listOf, type Fields } from "../offline/resources";
import { splitUrl } from "../offline/server";
import { isAdmitted, isSameForward, lostGuard, lostRestriction, rejectingGuard } from "./guards";
import { asInsider, limitProbes, policyProbes } from "./policy_probes";
import { hasQuota, observe, type Aspects, type Observation, type Probe } from "./probe";
import { keyOf } from "./side";
import type { Sides } from "./sides";

export type Differences = Record<string, { before: string | number | null; after: string | number | null }>;

// A probe with what both sides made of it.
export interface Outcome {
    probe: Probe;
    before: Observation;
    after: Observation;
}

// The requests that go to one route before, and to one after. The outcome is that of the first.
export interface Pair extends Outcome {
    random: Set<string>; // aspects that differ between equal requests
    admitted?: Outcome; // the first that the new side let in
    effects: Effect[];
}

export interface Effect extends Outcome {
    differences: Differences;
    guard?: string; // the one that is lost
    count: number;
}

const CONFIRMATIONS = 3;
const SAMPLES = 64;
const SENT_REPEATS_MAX = 1001;
const CHOICES_MAX = 12; // an aspect with more values is random

// If the request takes another way, all its other aspects differ too.
const DECISIVE = ["status", "upstream", "redirects", "response.location", "response.access-control-allow-origin"];

function differencesOf(before: Aspects, after: Aspects, ignored: Set<string>): Differences {
    const isOtherWay = before.status !== after.status || (before.upstream === undefined) !== (after.upstream === undefined);
    const names = (isOtherWay ? DECISIVE : Object.keys({ ...before, ...after })).filter((name) => before[name] !== after[name] && !ignored.has(name));
    return Object.fromEntries(names.map((name) => [name, { before: before[name] ?? null, after: after[name] ?? null }]));
}

// Values that contain a part of the request count as equal.
function signatureOf(differences: Differences): string {
    const isFixed = (name: string): boolean => name === "status" || name === "upstream";
    return JSON.stringify(Object.entries(differences).map(([name, { before, after }]) => (isFixed(name) ? [name, before, after] : [name, !before, !after])));
}

const routeKey = ({ route }: Observation): string => (route === undefined ? "" : keyOf(route));

function isWeighted({ side, route }: Observation): boolean {
    if (route === undefined) return false;
    const { split, mirror } = side.policiesOf(route);
    return Boolean(route.backends ?? route.modules ?? split ?? mirror) || listOf(side.serviceOf(route)?.urls).length > 1;
}

// Chance does not explain a value that one side has often, and the other never.
function hasOwnValue(values: unknown[], others: unknown[]): boolean {
    return values.filter((value) => !others.includes(value)).length >= values.length * 0.3;
}

export class Comparison {
    readonly pairs = new Map<string, Pair>();
    readonly #effects = new Map<string, Effect | undefined>(); // undefined: the difference was chance
    readonly #sent = new Set<string>();
    requests = 0;

    // checkTime throws when the time is up.
    constructor(
        private readonly sides: Sides,
        private readonly checkTime: () => Promise<void>,
    ) {}

    get effects(): Effect[] {
        return [...this.pairs.values()].flatMap((pair) => pair.effects);
    }

    async #observe(probe: Probe): Promise<Outcome> {
        await this.checkTime();
        const [before, after] = await Promise.all([observe(this.sides.before, probe), observe(this.sides.after, probe)]);
        return { probe, before, after };
    }

    // Repeats the probe, and returns the differences that remain. Values that vary are compared as sets.
    async #confirm(first: Outcome, differences: Differences, pair: Pair): Promise<Differences> {
        const names = Object.keys(differences);
        const all = [first];
        const valuesOf = (side: "before" | "after", name: string) => all.map((outcome) => outcome[side].aspects[name] ?? null);
        const choices = (name: string): number => Math.max(new Set(valuesOf("before", name)).size, new Set(valuesOf("after", name)).size);
        const mayVary = (): boolean => isWeighted(first.before) || isWeighted(first.after) || names.some((name) => choices(name) > 1);
        while (first.probe.repeat === undefined && all.length < (mayVary() ? SAMPLES : CONFIRMATIONS)) all.push(await this.#observe(first.probe));
        const confirmed: Differences = {};
        for (const name of names) {
            const [before, after] = [valuesOf("before", name), valuesOf("after", name)];
            const asSet = (values: unknown[]): string => [...new Set(values.map((value) => value ?? "(none)"))].sort().join(" or ");
            const isOnBoth = before[0] !== null && after[0] !== null;
            if (choices(name) > CHOICES_MAX && isOnBoth) pair.random.add(name);
            else if (choices(name) === 1 || choices(name) > CHOICES_MAX) confirmed[name] = differences[name];
            else if (hasOwnValue(before, after) || hasOwnValue(after, before)) confirmed[name] = { before: asSet(before), after: asSet(after) };
        }
        return confirmed;
    }

    async #record(outcome: Outcome, pair: Pair): Promise<void> {
        const found = differencesOf(outcome.before.aspects, outcome.after.aspects, pair.random);
        const guard = await lostGuard(outcome.probe, outcome.before, outcome.after);
        if (guard === undefined && Object.keys(found).length === 0) return;
        const key = JSON.stringify([routeKey(pair.before), routeKey(pair.after), guard ?? signatureOf(found)]);
        if (!this.#effects.has(key)) this.#effects.set(key, await this.#effectOf(outcome, found, guard, pair));
        const effect = this.#effects.get(key);
        if (effect !== undefined) effect.count++;
    }

    async #effectOf(outcome: Outcome, found: Differences, guard: string | undefined, pair: Pair): Promise<Effect | undefined> {
        const differences = guard === undefined ? await this.#confirm(outcome, found, pair) : found;
        if (guard === undefined && Object.keys(differences).length === 0) return undefined;
        const isEqual = (effect: Effect): boolean => effect.guard === guard && signatureOf(effect.differences) === signatureOf(differences);
        if (!pair.effects.some(isEqual)) pair.effects.push({ ...outcome, differences, guard, count: 0 });
        return pair.effects.find(isEqual);
    }

    async #send(probe: Probe): Promise<{ outcome: Outcome; pair: Pair } | undefined> {
        const text = JSON.stringify(probe);
        if (this.#sent.has(text) || splitUrl(probe.url) === undefined) return undefined;
        this.#sent.add(text);
        const outcome = await this.#observe(probe);
        const key = JSON.stringify([routeKey(outcome.before), routeKey(outcome.after)]);
        const pair: Pair = this.pairs.get(key) ?? { ...outcome, random: new Set(), effects: [] };
        this.pairs.set(key, pair);
        this.requests++;
        if (isAdmitted(outcome.after)) pair.admitted ??= outcome;
        await this.#record(outcome, pair);
        return { outcome, pair };
    }

    // Also compares what lies behind a guard or a redirect.
    async compare(probe: Probe): Promise<void> {
        const outcome = (await this.#send(probe))?.outcome;
        for (const seen of outcome === undefined ? [] : [outcome.before, outcome.after]) {
            if (rejectingGuard(seen) !== undefined) await this.#send(asInsider(probe, seen.side, seen.route));
            if (seen.redirect !== undefined) await this.#send({ ...probe, url: seen.redirect });
        }
    }

    // Records the lost guard of a compared probe, if the new side gives it to that route. A renamed route opens nothing.
    async addBypass(probe: Probe, route: string, guard: string, isIndirect: boolean): Promise<void> {
        const outcome = await this.#observe(probe);
        const { before, after } = outcome;
        const pair = this.pairs.get(JSON.stringify([routeKey(before), route]));
        const differences = differencesOf(before.aspects, after.aspects, new Set());
        const policiesOf = (seen: Observation): string => JSON.stringify(seen.side.policiesOf(seen.route ?? {}));
        const isRenamed =
            (!isIndirect || policiesOf(before) === policiesOf(after)) &&
            routeKey(before) !== route && isAdmitted(before) && before.aspects.upstream !== undefined && isSameForward(before, after);
        if (pair === undefined || routeKey(after) !== route || isRenamed || pair.effects.some((effect) => effect.guard !== undefined)) return;
        pair.effects.push({ ...outcome, differences, guard, count: 1 });
    }

    // Tries the values in the settings of both routes.
    async explore(pair: Pair): Promise<void> {
        const routed = [pair.before, pair.after].filter((seen) => seen.route !== undefined);
        const base = (pair.admitted ?? pair).probe;
        for (const insider of routed.map((seen) => asInsider(base, seen.side, seen.route))) {
            await this.#send(insider);
            for (const { side, route } of routed) for (const probe of policyProbes(insider, side, route as Fields)) await this.#send(probe);
        }
        if (routed.length < 2) return;
        const limits = routed.map(({ side, route }) => limitProbes(base, side, route as Fields));
        const affordable = limits.flat().filter((probe) => (probe.repeat ?? 0) <= SENT_REPEATS_MAX || !routed.some(hasQuota));
        if (JSON.stringify(limits[0]) !== JSON.stringify(limits[1])) for (const probe of affordable) await this.#send(probe);
        await this.#checkRestrictions(pair);
    }

    async #checkRestrictions(pair: Pair): Promise<void> {
        const mayAdmit = pair.admitted !== undefined || rejectingGuard(pair.after) !== undefined;
        if (!mayAdmit || pair.effects.some((effect) => effect.guard !== undefined)) return;
        const guard = await lostRestriction(pair.before, pair.after);
        // The probes have tried the edges of each range, which says more than their spelling.
        const isDisproved = pair.admitted !== undefined && /^access\.(allow|deny)\b/.test(guard ?? "");
        if (guard !== undefined && !isDisproved) pair.effects.push({ ...(pair.admitted ?? pair), differences: {}, guard, count: 1 });
    }
}
