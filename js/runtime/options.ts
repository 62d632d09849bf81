// Module options: what a route gives one of its modules, as ctx.options.

import type { AnyFunction } from "./exports";

// All requests of a route share its options, so they are frozen.
export function parseOptions(text: string): object {
    return JSON.parse(text, (_, value: unknown) => Object.freeze(value)) as object;
}

// The modules of a route share one ctx. A module with options gets a view of it, so that they stay
// its own in code that continues while another module runs.
export function withOptions(functions: ReadonlyMap<string, AnyFunction>, options: object): Map<string, AnyFunction> {
    const views = new WeakMap<object, object>();
    const traps: ProxyHandler<Record<PropertyKey, unknown>> = {
        get(ctx, name) {
            if (name === "options") return options;
            const value = ctx[name];
            // Methods need the ctx itself, which has the private fields.
            return typeof value === "function" && name !== "constructor" && !Object.hasOwn(ctx, name) ? value.bind(ctx) : value;
        },
        set: (ctx, name, value) => Reflect.set(ctx, name, value),
    };
    const viewOf = (ctx: object): object => {
        let view = views.get(ctx);
        if (view === undefined) views.set(ctx, (view = new Proxy(ctx, traps)));
        return view;
    };
    return new Map([...functions].map(([name, f]) => [name, (ctx, second) => f(viewOf(ctx as object), second)]));
}
