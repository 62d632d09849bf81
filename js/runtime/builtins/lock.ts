// Locks of "dgate/storage": an entry that holds a random name of its holder, and expires.

import { resume } from "../async_context";
import { currentContext } from "../current";
import { host } from "../host";
import { sleep } from "../timers";

// compareAndSet() on the lock's key; with fences, success is the number of the change.
type Compare = (args: { expected: string | null; value: string | null; ttl?: number; fences?: true }) => Promise<unknown>;

interface Lock {
    readonly token: number;
    extend(options?: unknown): Promise<boolean>;
    release(): Promise<boolean>;
}

const USUAL_TTL_S = 30;
const LONGEST_S = 86400;
const FIRST_PAUSE_MS = 5;
const LONGEST_PAUSE_MS = 200;

function seconds(options: unknown, name: string, least: number, usual: number): number {
    if (options !== undefined && typeof options !== "object") throw new TypeError("options of a lock are an object, such as {ttl: 30}");
    const given = (options as Record<string, unknown> | null | undefined)?.[name] ?? usual;
    if (typeof given === "number" && given >= least && given <= LONGEST_S) return given;
    throw new TypeError(`${name} of a lock must be a number of seconds from ${least} to ${LONGEST_S}`);
}

export async function lock(compare: Compare, options: unknown): Promise<Lock | null> {
    const ttl = seconds(options, "ttl", 0.001, USUAL_TTL_S);
    const other = Object.keys(options ?? {}).find((name) => name !== "ttl" && name !== "wait");
    if (other !== undefined) throw new TypeError(`a lock has the options ttl and wait, not ${other}`);
    const end = Date.now() + 1000 * seconds(options, "wait", 0, 0);
    const holder = host.randomUUID();
    const saved = currentContext();
    for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MS)) {
        const token = resume(await compare({ expected: null, value: holder, ttl, fences: true }), saved);
        if (typeof token === "number") {
            return {
                token,
                extend: async (next) => (await compare({ expected: holder, value: holder, ttl: seconds(next, "ttl", 0.001, ttl) })) === true,
                release: async () => (await compare({ expected: holder, value: null })) === true,
            };
        }
        const left = end - Date.now();
        if (left <= 0) return null;
        resume(await sleep(Math.min(left, pause * (0.5 + Math.random()))), saved);
    }
}
