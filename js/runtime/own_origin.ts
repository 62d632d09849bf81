// Own origin: the client chooses Host, and so the origin of request.url. Unless the configuration names that origin, a fetch
// of it never uses the network (src/proxy/request/own_origin.h).

import { rootOf } from "./current";
import { host } from "./host";
import { parse } from "./web/url_parse";
import { partOf } from "./web/url_parts";

// The parser knows all spellings of a host, such as 2130706433 for 127.0.0.1.
function hostOf(origin: string): string {
    try {
        return origin === "" ? "" : partOf(parse(origin), "host");
    } catch {
        return ""; // no URL has it
    }
}

// Returns false if the client of that request may have chosen the server of url.
export function isTrustedOrigin(handle: number, url: string): boolean {
    const state = rootOf(handle);
    if (state === undefined) return true;
    const untrusted = (state.untrustedHosts ??= host.untrustedOrigin(handle).split(" ").map(hostOf));
    return !untrusted.some((name) => name !== "" && name === partOf(url, "host"));
}

export function untrustedOriginError(url: string): TypeError {
    return new TypeError(`fetch() of ${partOf(url, "host")} is not allowed: the client has sent that Host, and the site does not name it. Call ctx.fetchRoute() for another route`);
}
