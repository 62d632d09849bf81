// A class as the default export. Like a WorkerEntrypoint of Cloudflare Workers, it gets one instance
// per request, with this.ctx and this.env.

import { currentRequest } from "./current";
import { makeEnvironment } from "./environment";
import type { AnyFunction } from "./exports";

type Members = Record<string, unknown>;
type Constructor = new (ctx: unknown, env: unknown) => Members;

interface Instance {
    object: Members;
    ctx: unknown; // the value that DGate gave this.ctx
}

const instances = new WeakMap<object, WeakMap<object, Instance>>(); // by class and request

const sourceOf = (f: object): string => Function.prototype.toString.call(f);

export function isClass(value: object): boolean {
    return typeof value === "function" && /^class\b/.test(sourceOf(value));
}

// Fields exist only in instances, so this reads the source of the class and its bases.
export function hasField(constructor: object, name: string): boolean {
    const field = new RegExp(`\\b${name}\\s*=[^=>]`);
    for (let c = constructor; isClass(c); c = Object.getPrototypeOf(c) as object) if (field.test(sourceOf(c))) return true;
    return false;
}

function instanceOf(constructor: object, ctx: unknown, env: unknown): Instance {
    let byRequest = instances.get(constructor);
    if (byRequest === undefined) instances.set(constructor, (byRequest = new WeakMap()));
    const request = currentRequest();
    let instance = byRequest.get(request);
    if (instance !== undefined) return instance;
    env ??= makeEnvironment();
    instance = { object: new (constructor as Constructor)(ctx, env), ctx };
    if (instance.object.ctx === undefined) Reflect.set(instance.object, "ctx", ctx);
    if (instance.object.env === undefined) Reflect.set(instance.object, "env", env);
    byRequest.set(request, instance);
    return instance;
}

// Returns a function that calls the method on the instance of the current request.
export function classHandler(constructor: object, name: string): AnyFunction {
    const isProgram = name === "fetch" || name === "scheduled"; // (event, env, ctx)
    return (...args) => {
        const { object, ctx } = isProgram ? instanceOf(constructor, args[2], args[1]) : instanceOf(constructor, args[0], undefined);
        if (isProgram && object.ctx === ctx) Reflect.set(object, "ctx", args[2]); // after another handler, or a retry
        return Reflect.apply(object[name] as AnyFunction, object, args);
    };
}
