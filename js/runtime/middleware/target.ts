// The second argument of next(): the service or URL of that call (src/proxy/request/modules/next/module_target.h).

import { typeOf } from "../errors";
import { upstreamUrl } from "../fetch_url";
import { host } from "../host";
import { isInstance } from "../web/load";

// It has exactly one of the two.
export interface Target {
    readonly service?: string;
    readonly url?: string;
}

const USAGE = "the second argument of next() is { service } or { url }: to change the request, write next(new Request(request, options))";

// A member without a value is an error, since a failed lookup must not send the request to the route's own target.
export function targetOf(handle: number, options: unknown): Target | undefined {
    if (options === undefined) return undefined;
    if (typeof options !== "object" || options === null || Object.getPrototypeOf(options) !== Object.prototype) throw new TypeError(USAGE);
    const [entry, more] = Object.entries(options) as [string, unknown][];
    const [name, given] = entry ?? [];
    if (more !== undefined || (name !== "service" && name !== "url")) throw new TypeError(USAGE);
    const value = name === "url" && isInstance(given, "URL") ? String(given) : given;
    if (typeof value !== "string" || value === "") throw new TypeError(`the option ${name} of next() must be a string that is not empty, not ${value === "" ? '""' : typeOf(value)}`);
    const target: Target = name === "url" ? { url: upstreamUrl(value) } : { service: value };
    const problem = host.checkTarget(handle, target.service, target.url);
    if (problem !== undefined) throw new TypeError(`next() cannot use the ${name} "${value}": ${problem}`);
    return target;
}
