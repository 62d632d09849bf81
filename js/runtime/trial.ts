// Trial load (src/script/modules/script_trial.h): notices when top-level code reaches for something that only a
// gateway has. A failure after that proves nothing.

import { host } from "./host";
import { instanceHook } from "./instance";

// Host functions that read or write state, or wait.
const IO = ["fetch", "state", "stateNow", "cacheGet", "cacheSet", "cacheDelete", "timerStart", "backgroundOpen", "publish", "eventsOpen"];

// Libraries read these variables to choose a debug mode.
const isUsuallyUnset = (name: string): boolean => name.startsWith("NODE_") || name.includes("DEBUG");

const reach = (): void => host.inconclusive();

function stop(): never {
    reach();
    throw new Error("not available in a trial load");
}

// settings is JSON: the names of the variables that modules may read, or null if they are unknown.
export function beginTrial(settings: string): void {
    for (const name of IO) Object.defineProperty(host, name, { value: stop });
    instanceHook.missing = (name) => {
        if (!name.startsWith("node:")) reach();
    };
    const { process } = globalThis as unknown as { process: { env: object } };
    process.env = watchEnvironment(JSON.parse(settings) as string[] | null);
    Object.defineProperty(process, "host", { get: stop, enumerable: false });
}

function watchEnvironment(names: readonly string[] | null): object {
    const read = (name: string | symbol): void => {
        if (typeof name === "string" && (names?.includes(name) ?? !isUsuallyUnset(name))) reach();
    };
    return new Proxy(
        {},
        {
            get(env, name) {
                read(name);
                return Reflect.get(env, name) as unknown;
            },
            has(env, name) {
                read(name);
                return Reflect.has(env, name);
            },
            getOwnPropertyDescriptor(env, name) {
                read(name);
                return Reflect.getOwnPropertyDescriptor(env, name);
            },
            ownKeys(env) {
                if (names?.length !== 0) reach();
                return Reflect.ownKeys(env);
            },
        },
    );
}
