// The service worker syntax: addEventListener("fetch") and addEventListener("scheduled").

import { fetch } from "../builtins/http";
import { GatewayError } from "../errors";
import type { Request } from "../web/request";

type Listener = ((event: object) => unknown) | { handleEvent(event: object): unknown };

export interface WorkerContext {
    props: unknown;
    waitUntil(promise: unknown): void;
    passThroughOnException(): void;
}

const notify = (listener: Listener, event: object): unknown => (typeof listener === "function" ? listener(event) : listener.handleEvent(event));

export class Listeners {
    readonly #byType = new Map<string, Set<Listener>>();

    get isEmpty(): boolean {
        return !this.#byType.has("fetch") && !this.#byType.has("scheduled");
    }

    add(type: string, listener: Listener): void {
        this.#byType.set(type, (this.#byType.get(type) ?? new Set<Listener>()).add(listener));
    }

    remove(type: string, listener: Listener): void {
        this.#byType.get(type)?.delete(listener);
    }

    clear(): void {
        this.#byType.clear();
    }

    #of(type: string): Listener[] {
        const all = [...(this.#byType.get(type) ?? [])];
        if (all.length === 0) throw new GatewayError(`the Worker has no ${type} handler`);
        return all;
    }

    // A request that no listener responds to goes to the origin.
    fetch(request: Request, _env: unknown, ctx: WorkerContext): unknown {
        const responses: unknown[] = [];
        let isOver = false;
        const event = {
            type: "fetch",
            request,
            waitUntil: (promise: unknown) => ctx.waitUntil(promise),
            passThroughOnException: () => ctx.passThroughOnException(),
            respondWith(response: unknown): void {
                if (isOver || responses.length > 0) throw new TypeError("respondWith() must be called once, before the listener returns or awaits");
                responses.push(response);
            },
        };
        for (const listener of this.#of("fetch")) if (responses.length === 0) notify(listener, event);
        isOver = true;
        return responses.length > 0 ? responses[0] : fetch(request);
    }

    scheduled(controller: object, _env: unknown, ctx: WorkerContext): unknown {
        const event = { ...controller, waitUntil: (promise: unknown) => ctx.waitUntil(promise) };
        return Promise.all(this.#of("scheduled").map((listener) => notify(listener, event)));
    }
}
