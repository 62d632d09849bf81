// A Worker's env: one object for all requests, with its bindings and the current secrets.

import { readState } from "../ask";
import { StateOp } from "../host";
import { process } from "../node/process";

export type Members = Record<string | symbol, unknown>;

// Returns a view of target that calls update() before each use.
function updating(target: Members, update: (name?: unknown) => void): Members {
    const traps = ["get", "set", "has", "deleteProperty", "defineProperty", "ownKeys", "getOwnPropertyDescriptor"] as const;
    const trapOf = (trap: (typeof traps)[number]) => (...args: unknown[]): unknown => {
        update(args[1]);
        return Reflect.apply(Reflect[trap], undefined, args);
    };
    return new Proxy(target, Object.fromEntries(traps.map((trap) => [trap, trapOf(trap)])));
}

export class Environment {
    readonly env: Members;
    readonly processEnv: Members; // the values and secrets, as strings
    readonly #members: Members;
    readonly #strings: Members = {};
    #known: Members = {};
    #isCurrent = false;

    // A secret overrides one of values, but none of objects.
    constructor(
        private readonly values: Members,
        private readonly objects: Members,
    ) {
        this.#members = { ...objects };
        this.env = updating(this.#members, (name) => Object.hasOwn(objects, name as string) || this.#update());
        this.processEnv = updating(this.#strings, () => this.#update());
    }

    // The next use reads the secrets again.
    expire(): void {
        this.#isCurrent = false;
    }

    // Writes only changes, so that what the Worker has assigned stays.
    #update(): void {
        if (this.#isCurrent) return;
        const now: Members = { ...process.env, ...this.values, ...(readState(StateOp.GetSecrets, "", {}) as Members) };
        for (const name of Object.keys({ ...this.#known, ...now })) {
            const value = now[name];
            if (value === this.#known[name] || Object.hasOwn(this.objects, name)) continue;
            this.#members[name] = value;
            this.#strings[name] = typeof value === "string" ? value : JSON.stringify(value);
            if (value === undefined) for (const view of [this.#members, this.#strings]) Reflect.deleteProperty(view, name);
        }
        this.#known = now;
        this.#isCurrent = true;
    }
}
