// ctx.fetchRoute() and ctx.fetchService(): a fetch whose transport is the proxy itself (src/proxy/request/modules/next/module_subrequest.c).

import { describeCall, send, throwIfAborted, type FetchOptions } from "./builtins/http";
import { requireOwner } from "./current";
import { fetchUrl } from "./fetch_url";
import { originOf } from "./forward";
import { host, Redirect } from "./host";
import { isLate, lateResult } from "./request_end";
import type { Response } from "./web/response";

type CallHeaders = ReturnType<typeof describeCall>["headers"];

// The service, and the options route and hideCredentials, travel as headers, which the proxy removes.
function setOptions(headers: CallHeaders, options: { route?: unknown; hideCredentials?: unknown }): void {
    headers.delete("DGate-Service");
    if (options.route === undefined) headers.delete("DGate-Route");
    else if (typeof options.route === "string" && options.route !== "") headers.set("DGate-Route", encodeURIComponent(options.route));
    else throw new TypeError("the option route of ctx.fetchRoute() must be the name of a route");
    if (options.hideCredentials) headers.set("DGate-Hide-Credentials", "1");
    else headers.delete("DGate-Hide-Credentials");
}

export function fetchRoute(handle: number, input: unknown, init: unknown): Promise<Response> {
    return fetchInside("ctx.fetchRoute()", handle, input, init, setOptions);
}

export function fetchService(handle: number, name: unknown, input: unknown, init: unknown): Promise<Response> {
    if (typeof name !== "string" || name === "") return Promise.reject(new TypeError("ctx.fetchService() takes the name of a service, and then a path or a Request"));
    return fetchInside("ctx.fetchService()", handle, input, init, (headers) => {
        if (host.lacksService(handle, name)) throw new TypeError(`ctx.fetchService() cannot use the service "${name}": it does not exist or is not shared`);
        setOptions(headers, {});
        headers.set("DGate-Service", encodeURIComponent(name));
    });
}

function fetchInside(what: string, handle: number, input: unknown, init: unknown, address: (headers: CallHeaders, options: object) => void): Promise<Response> {
    try {
        const options = (init ?? {}) as FetchOptions;
        if (isLate()) return lateResult();
        // The subrequest carries the credential of the request whose code is running.
        requireOwner(handle, "the ctx");
        const origin = originOf(fetchUrl(host.routeOrigin(handle)));
        const isPath = typeof input === "string" && input.startsWith("/");
        const call = describeCall(isPath ? origin + input : input, options);
        if (!call.url.startsWith(`${origin}/`))
            throw new TypeError(`${what} takes a path or a URL of ${origin}, not "${call.url}": use fetch() for other hosts`);
        const isExplicit = Object.getPrototypeOf(options) === Object.prototype && options.redirect !== undefined;
        if (call.redirect === Redirect.Follow && isExplicit) throw new TypeError(`${what} does not follow redirects: redirect is "manual" or "error"`);
        address(call.headers, options);
        throwIfAborted(call.signal);
        return send({ ...call, redirect: call.redirect === Redirect.Error ? Redirect.Error : Redirect.Manual, routeOf: handle });
    } catch (error) {
        return Promise.reject(error as Error);
    }
}
