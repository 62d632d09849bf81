// The request that middleware passes to next(), and the two ways in which it reaches the host.

import type { Call } from "../builtins/http";
import { fetchUrl } from "../fetch_url";
import { editsOf, Fields, Headers, sendEdits } from "../fields";
import { forwardBody, forwardHeaders, forwardLine, GATEWAY_HEADERS, hasOriginOf, originOf } from "../forward";
import { dropOverriddenSpellings } from "../header_spellings";
import { host, Redirect, Side } from "../host";
import { ClientSignal } from "../request_end";
import { hasBody, takeContent } from "../web/body";
import { isInstance } from "../web/load";
import { givenSignal, hasReadHeaders, isRequest, requestIn, type Request, type Signal } from "../web/request";
import { partOf } from "../web/url_parts";
import type { Target } from "./target";

export interface Passed {
    readonly request: Request | Call;
    readonly url: string | undefined; // undefined: the incoming request's
    readonly body: Call["body"];
    readonly signal: Signal | null;
    readonly redirect?: Redirect;
    readonly target?: Target | undefined;
}

export const BODY_SENT = "the request body was already read or sent: pass request.clone() to its first use";

function urlOf(input: unknown, incoming: Request): string {
    if (typeof input === "string" && input.startsWith("/")) {
        const path = input.replace(/#.*/s, "");
        return fetchUrl(originOf(incoming.url) + path + (path.includes("?") ? "" : partOf(incoming.url, "search")));
    }
    if (isInstance(input, "URL") || (typeof input === "string" && /^https?:/i.test(input))) return fetchUrl(String(input));
    throw new TypeError('next() takes a Request, a URL, a path that starts with "/", or nothing');
}

// Takes the body out of the request.
export function passedOf(input: unknown, incoming: Request, target?: Target): Passed {
    const given = input === undefined ? incoming : requestIn(input);
    const request = given ?? incoming;
    const url = given === incoming ? undefined : (given?.url ?? urlOf(input, incoming));
    if (url !== undefined && !hasOriginOf(url, incoming.url))
        throw new TypeError(`next() stays on ${originOf(incoming.url)}: use fetch() for ${originOf(url)}`);
    if (request.bodyUsed) throw new TypeError(BODY_SENT);
    const signal = givenSignal(request);
    return { request, url, body: takeContent(request), signal: signal instanceof ClientSignal ? null : signal, target };
}

function headersToSend(handle: number, request: Passed["request"]): Headers {
    const headers = isRequest(request) ? new Headers(request.headers) : request.headers; // a Call has its own copy
    dropOverriddenSpellings(headers, handle);
    return headers;
}

// Makes it the client's request. Returns a promise if the body must be read first.
export function applyToClientRequest(handle: number, { request, body, target }: Passed, newUrl: string | undefined, incoming: Request): Promise<void> | undefined {
    if (target !== undefined) host.chooseTarget(handle, target.service, target.url);
    if (newUrl !== undefined) forwardLine(handle, request.method, newUrl);
    if (request === incoming) {
        if (hasReadHeaders(incoming)) sendEdits(request.headers, handle, Side.Request);
        return body === null ? undefined : forwardBody(handle, body);
    }
    void incoming.headers; // a further call needs them as they came
    const headers = headersToSend(handle, request);
    forwardHeaders(handle, headers);
    for (const name of editsOf(headers).written) if (GATEWAY_HEADERS.test(name) && !headers.has(name)) new Fields(handle, Side.Request).del(name);
    return body === null && !hasBody(incoming) ? undefined : forwardBody(handle, body);
}

// Describes it as a subrequest.
export function furtherCall(handle: number, { request, url, body, signal, redirect }: Passed, incoming: Request): Call {
    const headers = headersToSend(handle, request);
    const { written } = editsOf(headers);
    for (const [name, value] of incoming.headers) if (GATEWAY_HEADERS.test(name) && !headers.has(name) && !written.includes(name)) headers.append(name, value);
    return { url: url ?? incoming.url, method: request.method, headers, body, signal, redirect: redirect === Redirect.Error ? redirect : Redirect.Manual, owner: handle };
}
