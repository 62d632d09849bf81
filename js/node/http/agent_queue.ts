// The options maxSockets and maxTotalSockets of an Agent: its requests beyond them wait for their turn.

import { links, type Options } from "../runtime";

export interface Turn {
    readonly ready: Promise<void>; // also resolves at release()
    release(): void; // idempotent
}

interface Place {
    readonly start: () => void;
    readonly isAlive: () => boolean;
}

// The requests to one origin.
interface Line {
    readonly active: Set<Place>;
    readonly waiting: Set<Place>;
}

const limitOf = (value: unknown): number => (Number(value) > 0 ? Number(value) : Infinity);

class Queue {
    readonly #lines = new Map<string, Line>();
    #active = 0;

    constructor(private readonly agent: Options) {}

    // A turn also ends with the gateway's request that has taken it, which may never read its response.
    take(origin: string, abort: (reason: Error) => void): Turn {
        let start!: () => void;
        const ready = new Promise<void>((resolve) => (start = resolve));
        const lease = links.startLease((reason) => [release(), abort(reason)]);
        const place = { start, isAlive: () => links.host.alive(lease.handle) };
        const line = this.#lines.get(origin) ?? { active: new Set(), waiting: new Set() };
        const release = (): void => {
            lease.stop();
            start();
            line.waiting.delete(place);
            if (line.active.delete(place)) this.#active--;
            this.#advance();
        };
        this.#lines.set(origin, line);
        line.waiting.add(place);
        this.#advance();
        if (line.waiting.has(place)) this.#dropTerminated();
        return { ready, release };
    }

    // A limit ends a request without telling its code.
    #dropTerminated(): void {
        for (const { active } of this.#lines.values())
            for (const place of active) if (!place.isAlive() && active.delete(place)) this.#active--;
        this.#advance();
    }

    #advance(): void {
        const [perOrigin, total] = [limitOf(this.agent.maxSockets), limitOf(this.agent.maxTotalSockets)];
        for (const [origin, { active, waiting }] of this.#lines) {
            for (const place of waiting) {
                if (active.size >= perOrigin || this.#active >= total) break;
                waiting.delete(place);
                if (!place.isAlive()) continue;
                active.add(place);
                this.#active++;
                place.start();
            }
            if (active.size + waiting.size === 0) this.#lines.delete(origin);
        }
    }
}

const queues = new WeakMap<object, Queue>();

// Returns undefined if the agent has no limit. abort is called if the gateway's request ends before release().
export function takeTurn(agent: Options, origin: string, abort: (reason: Error) => void): Turn | undefined {
    if (Math.min(limitOf(agent.maxSockets), limitOf(agent.maxTotalSockets)) === Infinity) return undefined;
    const queue = queues.get(agent) ?? new Queue(agent);
    queues.set(agent, queue);
    return queue.take(origin, abort);
}
