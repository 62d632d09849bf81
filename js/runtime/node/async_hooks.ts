// node:async_hooks: AsyncLocalStorage and AsyncResource, as on Cloudflare Workers. The stores are a
// part of the async context, so whatever carries the request also carries them
// (docs/internals/design/module-runtime.md).

import { currentContext, switchContext, type AsyncContext } from "../current";

type Stores = ReadonlyMap<AsyncLocalStorage, unknown>;
type Callback = (...args: unknown[]) => unknown;

interface StoreContext extends AsyncContext {
    readonly stores?: Stores | undefined;
}

const currentStores = (): Stores | undefined => (currentContext() as StoreContext).stores;

function requireFunction(value: unknown, what: string): Callback {
    if (typeof value !== "function") throw new TypeError(`${what} takes a function`);
    return value as Callback;
}

// The request stays the caller's, also if another request has captured the stores.
function callWith(stores: Stores | undefined, f: Callback, self: unknown, args: unknown[]): unknown {
    const outer = currentContext();
    const inner: StoreContext = { request: outer.request, stores };
    switchContext(inner);
    try {
        return Reflect.apply(f, self, args);
    } finally {
        switchContext(outer);
    }
}

export class AsyncResource {
    readonly #stores = currentStores();

    static bind(f: unknown, _type?: unknown, self?: unknown): Callback {
        return new AsyncResource().bind(f, self);
    }

    runInAsyncScope(f: unknown, self?: unknown, ...args: unknown[]): unknown {
        return callWith(this.#stores, requireFunction(f, "runInAsyncScope()"), self, args);
    }

    bind(f: unknown, self?: unknown): Callback {
        const callback = requireFunction(f, "bind()");
        const stores = this.#stores;
        return function (this: unknown, ...args: unknown[]): unknown {
            return callWith(stores, callback, self ?? this, args);
        };
    }

    // There are no hooks to notify.
    emitDestroy(): this {
        return this;
    }
}

export class AsyncLocalStorage {
    readonly name: string;
    readonly #defaultValue: unknown;

    constructor(options?: { name?: unknown; defaultValue?: unknown }) {
        this.name = String(options?.name ?? "");
        this.#defaultValue = options?.defaultValue;
    }

    static bind(f: unknown): Callback {
        return AsyncResource.bind(f);
    }

    static snapshot(): Callback {
        return AsyncResource.bind((f: Callback, ...args: unknown[]) => f(...args));
    }

    getStore(): unknown {
        const stores = currentStores();
        return stores?.has(this) === true ? stores.get(this) : this.#defaultValue;
    }

    run(store: unknown, f: unknown, ...args: unknown[]): unknown {
        return callWith(new Map(currentStores()).set(this, store), requireFunction(f, "run()"), undefined, args);
    }

    exit(f: unknown, ...args: unknown[]): unknown {
        return this.run(undefined, f, ...args);
    }

    // Both would change the context of the caller, which has saved it already.
    enterWith(): never {
        throw new Error("enterWith() is not supported: use run()");
    }

    disable(): never {
        throw new Error("disable() is not supported: use exit()");
    }
}
