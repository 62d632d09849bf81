// Own origin: the client chooses Host, and so the origin of request.url. A fetch never uses the network with a name or port
// from there that the configuration does not have (src/proxy/request/own_origin.h).

import { currentRequest, rootOf, type RequestState } from "./current";
import { host } from "./host";
import { parse } from "./web/url_parse";
import { partOf } from "./web/url_parts";

// enum own_origin_part
const enum Unknown {
    Name = 1,
    Port = 2,
}

export interface Untrusted {
    readonly origins: readonly { readonly href: string; readonly unknown: number }[];
    // The URL objects that began with an unknown port: their host now, or "" once the module has set a port.
    edited: Map<object, string> | undefined;
}

// The parser knows all spellings of a host, such as 2130706433 for 127.0.0.1.
function originsOf(entry: string): Untrusted["origins"] {
    try {
        return entry === "" ? [] : [{ href: parse(entry.slice(1)), unknown: Number(entry[0]) }];
    } catch {
        return []; // no URL has it
    }
}

function untrustedOf(state: RequestState): Untrusted {
    return (state.untrusted ??= { origins: host.untrustedOrigin(state.handle).split(" ").flatMap(originsOf), edited: undefined });
}

const isSame = (part: "host" | "hostname", a: string, b: string): boolean => partOf(a, part) === partOf(b, part);

function hasKeptPort({ edited }: Untrusted, url: string): boolean {
    return edited !== undefined && [...edited.values()].includes(partOf(url, "host"));
}

// A URL keeps its port when it gets another name. That port alone proves nothing, since a constant URL may have it too.
// given ends with the port that the module has asked for, if any. A URL ignores an invalid one.
export function noteHostEdit(url: object, before: string, after: string, given: string): void {
    const state = currentRequest();
    const port = partOf(before, "port");
    if (state.isTopLevel || state.isEnded || port === "") return;
    const setsPort = partOf(after, "port") !== port || given.endsWith(`:${port}`);
    const untrusted = untrustedOf(state);
    const isOfClient = hasKeptPort(untrusted, before) || untrusted.origins.some(({ href, unknown }) => (unknown & Unknown.Port) !== 0 && isSame("host", href, before));
    if (isOfClient && untrusted.edited?.get(url) !== "") (untrusted.edited ??= new Map()).set(url, setsPort ? "" : partOf(after, "host"));
}

// Returns an error if the client of that request may have chosen the server of url.
export function untrustedOriginError(handle: number, url: string): TypeError | undefined {
    const state = rootOf(handle);
    if (state === undefined) return undefined;
    const untrusted = untrustedOf(state);
    const error = (reason: string): TypeError => new TypeError(`fetch() of ${partOf(url, "host")} is not allowed: ${reason}`);
    if (untrusted.origins.some(({ href, unknown }) => isSame((unknown & Unknown.Name) !== 0 ? "hostname" : "host", href, url)))
        return error("the client has sent that Host, and the site does not name it. Call ctx.fetchRoute() for another route");
    return hasKeptPort(untrusted, url) ? error("the URL still has the port of the client's Host. Set its port too") : undefined;
}
