// node:diagnostics_channel. The channels belong to the namespace, like its globals.

import { nodeError } from "./runtime";

type Name = string | symbol;
type Subscriber = (message: unknown, name: Name) => void;
type Call = (...args: unknown[]) => unknown;
type Trace = { result?: unknown; error?: unknown };

interface Store {
    run(value: unknown, f: () => unknown): unknown;
}

const channels = new Map<Name, Channel>();

// The failure of a subscriber is logged, and does not reach the publisher.
const report = (error: unknown): void => void Promise.reject(error as Error);

class Channel {
    #subscribers: readonly Subscriber[] = [];
    readonly #stores = new Map<Store, (message: unknown) => unknown>();

    constructor(readonly name: Name) {}

    get hasSubscribers(): boolean {
        return this.#subscribers.length > 0 || this.#stores.size > 0;
    }

    subscribe(subscriber: Subscriber): void {
        if (typeof subscriber !== "function") throw nodeError(TypeError, "ERR_INVALID_ARG_TYPE", "the subscriber must be a function");
        this.#subscribers = [...this.#subscribers, subscriber];
    }

    unsubscribe(subscriber: Subscriber): boolean {
        const at = this.#subscribers.indexOf(subscriber);
        this.#subscribers = this.#subscribers.filter((_, i) => i !== at);
        return at >= 0;
    }

    bindStore(store: Store, transform = (message: unknown) => message): void {
        this.#stores.set(store, transform);
    }

    unbindStore(store: Store): boolean {
        return this.#stores.delete(store);
    }

    publish(message: unknown): void {
        for (const subscriber of this.#subscribers)
            try {
                subscriber(message, this.name);
            } catch (error) {
                report(error);
            }
    }

    runStores(message: unknown, f: Call, self?: unknown, ...args: unknown[]): unknown {
        let run = (): unknown => {
            this.publish(message);
            return f.apply(self, args);
        };
        for (const [store, transform] of this.#stores)
            try {
                const [value, inner] = [transform(message), run];
                run = () => store.run(value, inner);
            } catch (error) {
                report(error);
            }
        return run();
    }
}

function channel(name: Name): Channel {
    if (typeof name !== "string" && typeof name !== "symbol") throw nodeError(TypeError, "ERR_INVALID_ARG_TYPE", "the channel's name must be a string or a symbol");
    return channels.get(name) ?? (channels.set(name, new Channel(name)).get(name) as Channel);
}

const EVENTS = ["start", "end", "asyncStart", "asyncEnd", "error"] as const;
type ByEvent<T> = Record<(typeof EVENTS)[number], T>;

class TracingChannel {
    declare readonly start: Channel;
    declare readonly end: Channel;
    declare readonly asyncStart: Channel;
    declare readonly asyncEnd: Channel;
    declare readonly error: Channel;

    constructor(from: string | ByEvent<Channel>) {
        for (const event of EVENTS) Object.assign(this, { [event]: typeof from === "string" ? channel(`tracing:${from}:${event}`) : from[event] });
    }

    get hasSubscribers(): boolean {
        return EVENTS.some((event) => this[event].hasSubscribers);
    }

    subscribe(subscribers: Partial<ByEvent<Subscriber>>): void {
        for (const event of EVENTS) if (subscribers[event] !== undefined) this[event].subscribe(subscribers[event]);
    }

    unsubscribe(subscribers: Partial<ByEvent<Subscriber>>): boolean {
        return EVENTS.map((event) => subscribers[event] === undefined || this[event].unsubscribe(subscribers[event])).every(Boolean);
    }

    #fail(trace: Trace, error: unknown): void {
        trace.error = error;
        this.error.publish(trace);
    }

    #trace(trace: Trace, run: () => unknown): unknown {
        return this.start.runStores(trace, () => {
            try {
                return run();
            } catch (error) {
                this.#fail(trace, error);
                throw error;
            } finally {
                this.end.publish(trace);
            }
        });
    }

    traceSync(f: Call, trace: Trace = {}, self?: unknown, ...args: unknown[]): unknown {
        return this.hasSubscribers ? this.#trace(trace, () => (trace.result = f.apply(self, args))) : f.apply(self, args);
    }

    tracePromise(f: Call, trace: Trace = {}, self?: unknown, ...args: unknown[]): unknown {
        if (!this.hasSubscribers) return f.apply(self, args);
        const finish = (): void => {
            this.asyncStart.publish(trace);
            this.asyncEnd.publish(trace);
        };
        const fulfilled = (result: unknown): unknown => {
            trace.result = result;
            finish();
            return result;
        };
        const rejected = (error: unknown): never => {
            this.#fail(trace, error);
            finish();
            throw error;
        };
        return this.#trace(trace, () => Promise.resolve(f.apply(self, args)).then(fulfilled, rejected));
    }

    traceCallback(f: Call, position = -1, trace: Trace = {}, self?: unknown, ...args: unknown[]): unknown {
        if (!this.hasSubscribers) return f.apply(self, args);
        const callback = args.at(position);
        if (typeof callback !== "function") throw nodeError(TypeError, "ERR_INVALID_ARG_TYPE", "the callback must be a function");
        const finish = (receiver: unknown, results: unknown[]): unknown => {
            if (results[0]) this.#fail(trace, results[0]);
            else trace.result = results[1];
            return this.asyncStart.runStores(trace, () => {
                try {
                    return (callback as Call).apply(receiver, results);
                } finally {
                    this.asyncEnd.publish(trace);
                }
            });
        };
        args.splice(position, 1, function (this: unknown, ...results: unknown[]) {
            return finish(this, results);
        });
        return this.#trace(trace, () => f.apply(self, args));
    }
}

export default {
    Channel,
    channel,
    hasSubscribers: (name: Name) => channels.get(name)?.hasSubscribers === true,
    subscribe: (name: Name, subscriber: Subscriber) => channel(name).subscribe(subscriber),
    unsubscribe: (name: Name, subscriber: Subscriber) => channel(name).unsubscribe(subscriber),
    tracingChannel: (from: string | ByEvent<Channel>) => new TracingChannel(from),
};
