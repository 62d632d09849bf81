// limit(): the rate limiter for modules (src/proxy/setup/module_rate.h).

import { currentRequest } from "../current";
import { typeOf } from "../errors";
import { host } from "../host";

export interface LimitResult {
    success: boolean;
    retryAfter: number; // in seconds
    remaining: number;
}

function readOptions(options: unknown = {}): { isClusterWide: boolean; cost: number } {
    const { scope = "node", cost = 1, ...others } = (options ?? {}) as Record<string, unknown>;
    if (typeof options !== "object" || Object.keys(others).length > 0 || (scope !== "node" && scope !== "cluster"))
        throw new TypeError('the options of limit() are cost and scope, which is "node" or "cluster"');
    if (typeof cost !== "number" || !Number.isInteger(cost) || cost < 0) throw new TypeError(`the cost of limit() must be a whole number from 0, not ${String(cost)}`);
    return { isClusterWide: scope === "cluster", cost };
}

// Equal keys of different groups have separate counts. A group's name has no colon.
export async function limit(group: string, key: unknown, rate: unknown, options?: unknown): Promise<LimitResult> {
    if (typeof key !== "string") throw new TypeError(`limit() takes a string as its key, not ${typeOf(key)}`);
    if (typeof rate !== "string") throw new TypeError(`limit() takes a rate such as "100/1m", not ${typeOf(rate)}`);
    const { isClusterWide, cost } = readOptions(options);
    const request = currentRequest();
    const idOf = (): string => JSON.stringify([group, key, rate, isClusterWide]);
    // A look has admitted the request, so its cost counts even if other requests have taken the rest since.
    const [wait, remaining] = host.rateTake(`${group}:${key}`, rate, isClusterWide, cost, request.looks?.has(idOf()) === true);
    if (cost === 0 && wait === 0 && !request.isTopLevel) (request.looks ??= new Set()).add(idOf());
    return { success: wait === 0, retryAfter: Math.ceil(wait), remaining };
}
