// The program behind "dgate plan" and "dgate reload --dry-run". src/programs/runtime/plan_tool.c runs it.

import { ask } from "dgate/tool";
import type { Config, Fields } from "../offline/resources";
import { OfflineServer, type Start } from "../offline/server";
import type { ToolEvent } from "../test/tool";
import { compareBypasses } from "./bypasses";
import { Comparison, type Pair } from "./comparison";
import { abbreviate, aliases, hasUncomparedGuard, hasUnreachedGuard, notCompared } from "./coverage";
import { parseRequests, UsageError, type GivenRequest } from "./given_requests";
import { changedCredentials, changedGuardModules, changesTrust } from "./guard_changes";
import { guardFields, type GuardFields } from "./guards";
import { serveStub, type Probe } from "./probe";
import { describeEffects, entriesOf, type Effects } from "./report";
import { RouteProbes } from "./route_probes";
import { changedIn, targetsOf, type Target } from "./scope";
import { Secrets } from "./secrets";
import { keyOf } from "./side";
import { startApply, startReload, type ApplyInput, type Sides } from "./sides";

interface ReloadInput {
    before: Start;
    after: Config;
    needsRestart?: string[];
    replacesWorkers?: boolean;
}

type Input = (ApplyInput | ReloadInput) & {
    variables: Record<string, string>;
    secrets: string[];
    guardFields: GuardFields;
    aliases: Record<string, string>;
    requests: { name: string; text: string }[];
    failOn?: string;
};

type Result = { plan?: Fields; effects: Effects; lines: string[] } | { error: string } | { usageError: string };

// The limit is on CPU time, so that a busy machine gives the same result. The other one ends modules that wait.
const LIMITS = { cpuSeconds: 5, wallSeconds: 120 };
const LIMITS_OF_CI = { cpuSeconds: 300, wallSeconds: 1800 };
const CHECK_EVERY_MS = 100;

async function pump(): Promise<void> {
    for (;;) {
        const event = (await ask({ op: "next" })) as ToolEvent;
        if (event.event === "upstream") serveStub(event).catch(() => undefined); // its probe fails too
        else OfflineServer.take(event);
    }
}

async function createTimeCheck(cpuSeconds: number): Promise<() => Promise<void>> {
    const cpuMs = (): Promise<number> => ask({ op: "cpu" }) as Promise<number>;
    const end = (await cpuMs()) + cpuSeconds * 1000;
    let checked = Date.now();
    return async () => {
        if (Date.now() - checked < CHECK_EVERY_MS) return;
        checked = Date.now();
        if ((await cpuMs()) > end) throw new Error(`the comparison took ${cpuSeconds} s of CPU time`);
    };
}

function withTimeout(work: Promise<void>, seconds: number): Promise<void> {
    return new Promise((resolve, reject) => {
        const timer = setTimeout(() => reject(new Error(`the comparison took ${seconds} s`)), seconds * 1000);
        work.finally(() => clearTimeout(timer)).then(resolve, reject);
    });
}

class Run {
    readonly targets: Target[];
    readonly #keys: Set<string>;
    readonly #explored = new Set<Pair>();
    done = 0; // targets
    untried: string[] = []; // bypasses

    constructor(
        private readonly sides: Sides,
        private readonly probes: RouteProbes,
        private readonly comparison: Comparison,
    ) {
        this.targets = targetsOf(sides);
        this.#keys = new Set(this.targets.map((target) => keyOf(target.route)));
    }

    async #compare(probes: Iterable<Probe>): Promise<void> {
        for (const probe of probes) await this.comparison.compare(probe);
        for (const pair of this.comparison.pairs.values()) {
            if (this.#explored.has(pair)) continue;
            this.#explored.add(pair);
            if ([pair.before, pair.after].some(({ route }) => route && this.#keys.has(keyOf(route)))) await this.comparison.explore(pair);
        }
    }

    // A log has no scheme, and its port may be that of a load balancer.
    #originOf(host: string): string {
        const [, name, port] = /^(.*?)(?::(\d+))?$/.exec(host) as RegExpExecArray;
        const listener = this.sides.before.lists.listeners?.find((each) => each.port === Number(port));
        return listener === undefined ? this.probes.origin(name) : `${listener.protocol ?? "http"}://${host}`;
    }

    *#given(requests: GivenRequest[]): Generator<Probe> {
        const affected = [...new Set(this.targets.flatMap((target) => target.hosts))];
        for (const { method, origin, host, target, client } of requests) {
            const origins = origin ? [origin] : (host ? [host] : affected).map((each) => this.#originOf(each));
            for (const each of origins) yield { method, url: each + target, remoteAddress: client, isGiven: true };
        }
    }

    async all(requests: GivenRequest[]): Promise<void> {
        for (; this.done < this.targets.length; this.done++) await this.#compare(await this.probes.of(this.targets[this.done]));
        if (this.sides.changes.length > 0) this.untried = await compareBypasses(this.sides, this.probes, this.comparison);
        await this.#compare(this.#given(requests));
    }

    get rest(): string {
        const names = [...new Set(this.targets.slice(this.done).map((target) => target.route.name))];
        if (names.length === 0) return "other ways to guarded paths, or the rest of --requests";
        return `the requests of ${abbreviate(names)}`;
    }
}

async function effectsOf(input: Input, sides: Sides, requests: GivenRequest[], secrets: Secrets): Promise<Effects> {
    const limits = input.failOn === undefined ? LIMITS : LIMITS_OF_CI;
    const comparison = new Comparison(sides, await createTimeCheck(limits.cpuSeconds));
    const run = new Run(sides, new RouteProbes(sides, "before" in input), comparison);
    const leftOut: string[] = [];
    try {
        await withTimeout(run.all(requests), limits.wallSeconds);
    } catch (error) {
        leftOut.push(`${run.rest}: ${(error as Error).message}`);
    }
    for (const [a, b] of changedIn(sides, "routes")) secrets.addReplaced(a?.paths, b?.paths);
    const changes = entriesOf(comparison.effects, secrets);
    const pairs = [...comparison.pairs.values()];
    for (const name of await changedGuardModules(sides, pairs)) leftOut.push(`the requests that guard module ${name} rejected`);
    leftOut.push(...run.untried);
    const uncovered = notCompared(sides, run.targets.slice(0, run.done), pairs);
    for (const label of changedCredentials(sides)) uncovered.push(`the callers who get in with ${label}`);
    return {
        complete: leftOut.length === 0 && !hasUncomparedGuard(pairs) && !changesTrust(sides) && !hasUnreachedGuard(sides, pairs),
        requests: comparison.requests,
        guardsLost: changes.filter((change) => change.lostGuard !== undefined).length,
        changes,
        notCompared: [...leftOut, ...uncovered].map((text) => secrets.text(text)),
    };
}

function planOf({ changes, after, unlisted }: Sides): Fields {
    const count = (action: string): number => changes.filter((change) => change.action === action).length;
    const written = changes.filter((change) => change.action !== "delete" && change.resource !== "document").length;
    const unchanged = Math.max(0, Object.values(after.lists).flat().length - written - unlisted);
    return { create: count("create"), update: count("update"), delete: count("delete"), join: 0, unchanged, changes };
}

async function compareReload(input: Input & ReloadInput, requests: GivenRequest[], secrets: Secrets): Promise<Result> {
    const { needsRestart, replacesWorkers } = input;
    const sides = await startReload(input.before, input.after);
    const effects = await effectsOf(input, sides, requests, secrets);
    const lines = describeEffects(effects);
    if (needsRestart?.length) lines.push(`Needs a restart: ${needsRestart.join(", ")}`);
    if (replacesWorkers !== undefined) lines.push(`The reload ${replacesWorkers ? "replaces" : "keeps"} the workers.`);
    return { plan: { ...planOf(sides), needsRestart, replacesWorkers }, effects, lines };
}

async function compare(input: Input): Promise<Result> {
    Object.assign(guardFields, input.guardFields);
    Object.assign(aliases, input.aliases);
    const secrets = new Secrets(input.variables, input.secrets);
    try {
        const requests = input.requests.flatMap(parseRequests);
        if ("before" in input) return await compareReload(input, requests, secrets);
        const effects = await effectsOf(input, await startApply(input), requests, secrets);
        const note = "Both sides ran with default settings and placeholder secrets, without documents and static files.";
        return { effects, lines: [...describeEffects(effects), note] };
    } catch (error) {
        const message = secrets.text((error as Error).message);
        if (error instanceof UsageError) return { usageError: message };
        if ("before" in input) return { error: message };
        const effects = { complete: false, requests: 0, guardsLost: 0, changes: [], notCompared: [`all requests: ${message}`] };
        return { effects, lines: [`Not compared: ${effects.notCompared[0]}`] };
    }
}

export async function requestHandler(ctx: { response(): { json(value: unknown): unknown } }): Promise<void> {
    pump().catch(() => undefined); // the session has ended
    ctx.response().json(await compare((await ask({ op: "tool" })) as Input));
}
