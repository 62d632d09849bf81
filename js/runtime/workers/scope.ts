// A Worker's own globals. All modules of a namespace share the real global object, so the wrapper of its code
// takes these (scope_of() in src/script/modules/route_modules.c).

import { process } from "../node/process";
import type { Environment, Members } from "./env";
import type { Listeners } from "./listeners";

const real = globalThis as unknown as Members;

export function makeScope({ env, processEnv }: Environment, listeners: Listeners): Members {
    const own: Members = {
        __proto__: null,
        addEventListener: listeners.add.bind(listeners),
        removeEventListener: listeners.remove.bind(listeners),
        navigator: Object.create(real.navigator as object, { userAgent: { value: "Cloudflare-Workers" } }),
        process: Object.create(Object.prototype, { ...Object.getOwnPropertyDescriptors(process), env: { value: processEnv, enumerable: true, writable: true } }),
    };
    const holderOf = (name: string | symbol): Members => (name in own ? own : typeof name === "symbol" || name in real || !(name in env) ? real : env);
    const access: ProxyHandler<Members> = {
        get: (_, name) => holderOf(name)[name],
        set: (_, name, value) => Reflect.set(holderOf(name), name, value),
    };
    own.globalThis = own.self = own.global = new Proxy(real, { ...access, has: (_, name) => name in holderOf(name) });
    return new Proxy({}, { ...access, has: (_, name) => holderOf(name) !== real });
}
