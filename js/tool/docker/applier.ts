// Applies the parts as one pruned set. A part that the gateway rejects gives way to its fallback, and blocks no other.
import type { Fields } from "../import/model";
import { type Admin, Rejection } from "./admin";
import { log, type Resources } from "./host";
import type { Part } from "./routes";
import type { Problem } from "./status";
import { isFromLabels } from "./stored";

interface Counts {
    create: number;
    update: number;
    delete: number;
}

/** A domain has its certificate, and CAs limit the orders. So one without a container stays for a week. */
const DOMAIN_KEEP_MS = 7 * 24 * 3600 * 1000;

/** A message starts with the label of its resource. */
const LABELED = /^(service|collection|secret) [^/ ]+\/(\S+): ([^;\n]+)/;
/** What remains of a resource that others use. Docker reuses addresses, so a service gets a closed port. */
const EMPTIED: Record<string, Fields> = {
    service: { urls: ["http://127.0.0.1:1"] },
    collection: { visibility: "private" },
    secret: {},
};

function nameOf(item: Fields): string {
    return String(item.name ?? `${item.collection}/${item.id}`);
}

function keysOf({ resources }: Part): string[] {
    return Object.entries(resources).flatMap(([kind, list]) => list.map((item) => `${kind} ${nameOf(item)}`));
}

function merged(all: Resources[]): Resources {
    const kinds = new Map<string, Map<string, Fields>>();
    for (const resources of all) {
        for (const [kind, list] of Object.entries(resources)) {
            if (!kinds.has(kind)) kinds.set(kind, new Map());
            for (const item of list) kinds.get(kind)!.set(nameOf(item), item);
        }
    }
    return Object.fromEntries([...kinds].map(([kind, items]) => [kind, [...items.values()]]));
}

export class Applier {
    /** Absent: the gateway may have anything. */
    #applied?: Set<Part>;
    #accepted = new WeakSet<Part>();
    #rejections = new WeakMap<Part, string>();
    /** The domains with ACME, by name. */
    #certified = new Map<string, { part: Part; usedAt: number }>();
    /** They take the place of resources that cannot be deleted, by key. */
    readonly #placeholders = new Map<string, { resources: Resources; problem: Problem }>();

    constructor(readonly admin: Admin) {}

    /** Makes the next apply undo the changes of others, and try the rejected parts again. */
    reset(domains: Fields[]): void {
        this.#applied = undefined;
        this.#rejections = new WeakMap();
        this.#placeholders.clear();
        const own = domains.filter((domain) => domain.acme && isFromLabels(domain));
        this.#certified = new Map(
            own.map(({ name, patterns, priority, tags, dns01 }) => {
                const resources = { domains: [{ name, patterns, priority, tags, dns01, acme: true }] };
                const part = { container: "-", title: `domain ${name}`, host: String(patterns), resources };
                return [String(name), this.#certified.get(String(name)) ?? { part, usedAt: Date.now() }];
            }),
        );
    }

    /** Returns the parts that are in effect. */
    apply(given: Part[], problems: Problem[]): Part[] {
        const wanted = [...given, ...this.#unusedDomains(given)];
        for (;;) {
            const parts = this.#effective(wanted);
            const rejection = this.#write(parts);
            if (rejection === undefined) {
                this.#accepted = this.#applied = new Set(parts);
                for (const part of given) {
                    const reason = part.problem ?? this.#rejections.get(part);
                    if (reason) problems.push({ container: part.container, message: `${part.title} is closed: ${reason}` });
                }
                for (const [key, { problem }] of this.#placeholders)
                    if (!parts.some((part) => keysOf(part).includes(key))) problems.push(problem);
                return parts;
            }
            this.#blame(parts, rejection);
        }
    }

    #unusedDomains(parts: Part[]): Part[] {
        const used = new Set<string>();
        for (const part of parts) {
            for (const { name, acme } of part.resources.domains ?? []) {
                used.add(String(name));
                if (acme && this.#accepted.has(part)) this.#certified.set(String(name), { part, usedAt: Date.now() });
            }
        }
        return [...this.#certified].flatMap(([name, { part, usedAt }]) =>
            used.has(name) || Date.now() - usedAt > DOMAIN_KEEP_MS ? [] : [part],
        );
    }

    #effective(parts: Part[]): Part[] {
        const denied = new Set(
            parts.filter((part) => part.resources.domains && this.#rejections.has(part)).map(({ host }) => host),
        );
        const usable = (part?: Part): Part[] =>
            part === undefined ? [] : this.#rejections.has(part) ? usable(part.fallback) : [part];
        return parts.filter(({ host }) => !denied.has(host)).flatMap(usable);
    }

    /** Only a deletion needs the whole set. */
    #write(parts: Part[]): Rejection | undefined {
        const [applied, current] = [this.#applied, new Set(parts)];
        const added = parts.filter((part) => !applied?.has(part));
        const written = new Set(added.flatMap(keysOf));
        const deletes = (part: Part): boolean => !current.has(part) && keysOf(part).some((key) => !written.has(key));
        if (applied === undefined || [...applied].some(deletes)) return this.#send("apply", parts);
        return added.length > 0 ? this.#send("apply", added, false) : undefined;
    }

    #send(action: "plan" | "apply", parts: Part[], prune = true): Rejection | undefined {
        const options = { set: `docker-${this.admin.namespace}`, exact: true, prune, allowEmpty: prune };
        try {
            const counts = this.admin.send<Counts>("POST", action, {
                ...options,
                ...merged([...(prune ? this.#placeholders.values() : []), ...parts].map(({ resources }) => resources)),
            });
            if (action === "apply" && counts.create + counts.update + counts.delete > 0)
                log(`${counts.create} created, ${counts.update} changed, ${counts.delete} deleted`);
            return undefined;
        } catch (error) {
            if (!(error instanceof Rejection)) throw error;
            return this.#addPlaceholder(error) ? this.#send(action, parts, prune) : error;
        }
    }

    /** Returns false if no new one would help. */
    #addPlaceholder({ code, message }: Rejection): boolean {
        const [, kind, name, users] = LABELED.exec(message) ?? [];
        const key = `${kind}s ${name}`;
        if (code !== "in_use" || kind === undefined || this.#placeholders.has(key)) return false;
        this.#placeholders.set(key, {
            resources: { [`${kind}s`]: [{ name, ...EMPTIED[kind] }] },
            problem: { container: "-", message: `${kind} ${name} has no container, but is ${users}` },
        });
        return true;
    }

    /** Marks at least one part as rejected, or throws. The new parts are the first suspects. */
    #blame(parts: Part[], rejection: Rejection): void {
        const sound = [parts.filter((part) => this.#accepted.has(part)), []].find(
            (some) => this.#send("plan", some) === undefined,
        );
        if (sound === undefined) throw rejection;
        const bisect = (suspects: Part[]): void => {
            const failure = this.#send("plan", [...sound, ...suspects]);
            if (failure === undefined) sound.push(...suspects);
            else if (suspects.length === 0) throw failure;
            else if (suspects.length === 1) this.#rejections.set(suspects[0], failure.message.replace(/^\w+\[\d+\][.:] ?/, ""));
            else [suspects.slice(0, suspects.length >> 1), suspects.slice(suspects.length >> 1)].forEach(bisect);
        };
        const known = new Set(sound);
        bisect(parts.filter((part) => !known.has(part)));
        if (sound.length === parts.length) throw rejection;
    }
}
