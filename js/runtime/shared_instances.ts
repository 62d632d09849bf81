// Shared instances: a module with the scope "namespace" has one instance for all routes, and so have the
// modules that it imports. Routes on which an import is another module, such as a canary, get another instance.
// A file of a site has one for the site's routes with its siteKey, unless it imports a module that has one per route.

import { isOurs, type Instance } from "./instance";

interface Entry {
    readonly instance: Instance;
    readonly users: Set<number>; // program numbers
}

const current = new Map<string, Entry>(); // by key
const entries = new Map<Instance, Entry>(); // also the discarded ones that programs still use

// The instance, and all that it imports directly or indirectly.
function closureOf(instance: Instance): Instance[] {
    const all = new Set([instance]);
    for (const found of all) for (const next of found.imported()) all.add(next);
    return [...all];
}

const keyOf = (closure: readonly Instance[], ofNamespace: ReadonlySet<Instance>): string => {
    const [own, ...imported] = closure.map((i) => `${i.definition.version} ${ofNamespace.has(i) ? i.definition.name : i.definition.siteKey}`);
    return JSON.stringify([own, imported.sort()]);
};

// Returns the instances of a program, given new ones that are peers of each other.
export function share(fresh: readonly Instance[], program: number): Instance[] {
    const ofNamespace = new Set(fresh.filter((i) => i.definition.isShared).flatMap(closureOf));
    const shared = fresh.filter((i) => closureOf(i).every((part) => ofNamespace.has(part) || part.definition.siteKey !== ""));
    const closures = new Map(shared.map((i) => [i, closureOf(i)]));
    const chosen = new Map<Instance, Instance>();
    for (const [instance, closure] of closures) {
        const key = (instance.key = keyOf(closure, ofNamespace));
        const entry = current.get(key) ?? { instance, users: new Set<number>() };
        current.set(key, entry);
        entries.set(entry.instance, entry);
        entry.users.add(program);
        chosen.set(instance, entry.instance);
    }
    const choose = (instance: Instance): Instance => chosen.get(instance) ?? instance;
    const all = fresh.map(choose);
    for (const instance of fresh) instance.peers = closures.get(instance)?.map(choose) ?? all;
    return all;
}

function withdraw(entry: Entry): void {
    if (current.get(entry.instance.key) === entry) current.delete(entry.instance.key);
}

// Returns a program that still uses the instance, if any.
export function release(instance: Instance, program: number): number | undefined {
    const entry = entries.get(instance);
    if (entry === undefined) return undefined;
    entry.users.delete(program);
    if (entry.users.size > 0) return entry.users.values().next().value;
    withdraw(entry);
    entries.delete(instance);
    return undefined;
}

// Makes later programs get new instances in place of these, and of those that import them. Returns the
// numbers of the programs that use any. DGate's own modules stay: they keep no state of requests.
export function discard(instances: readonly Instance[]): number[] {
    const broken = instances.filter((i) => !isOurs(i.definition.name));
    const programs = new Set<number>();
    for (const entry of entries.values()) {
        if (!entry.instance.peers.some((peer) => broken.includes(peer))) continue;
        withdraw(entry);
        for (const program of entry.users) programs.add(program);
    }
    return [...programs];
}
