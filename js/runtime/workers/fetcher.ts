// The fetch() of a service or assets binding. It follows redirects within the binding, whatever their host.

import { requireResponse } from "../program_handlers";
import { hasBody, isStreamed, takeContent } from "../web/body";
import { Request, type RequestInit } from "../web/request";
import { setUrl, type Response } from "../web/response";
import { URL } from "../web/url";

type Respond = (request: Request) => unknown;

const REDIRECTS_MAX = 20;
const REDIRECT_STATUSES = [301, 302, 303, 307, 308];
const BODY_HEADERS = ["content-encoding", "content-language", "content-length", "content-location", "content-type"];

function nextRequest(request: Request, status: number, location: string): Request {
    const { method, headers, signal } = request;
    const url = new URL(location, request.url);
    const becomesGet = status === 303 ? method !== "HEAD" : status < 303 && method === "POST";
    if (!becomesGet && isStreamed(request)) throw new TypeError("cannot follow the redirect, because the request's body is a stream");
    const next = new Request(url.href, { headers, signal, ...(!becomesGet && { method, body: takeContent(request) }) });
    if (becomesGet) for (const name of BODY_HEADERS) next.headers.delete(name);
    if (url.origin !== new URL(request.url).origin) next.headers.delete("authorization");
    return next;
}

// The target sees a request as from a client, whose redirects are not its to follow.
function asReceived(request: Request): Request {
    if (request.redirect === "manual") return request;
    return new Request(hasBody(request) && !isStreamed(request) ? request.clone() : request, { redirect: "manual" });
}

function send(respond: Respond, request: Request, redirects: number): Promise<Response> {
    return Promise.resolve(respond(asReceived(request))).then((value) => {
        const response = requireResponse(value);
        const location = request.redirect !== "manual" && REDIRECT_STATUSES.includes(response.status) ? response.headers.get("location") : null;
        if (location === null) {
            setUrl(response, request.url, redirects > 0);
            return response;
        }
        response.body?.cancel().catch(() => undefined);
        if (request.redirect === "error") throw new TypeError('the response is a redirect, and the option redirect is "error"');
        if (redirects === REDIRECTS_MAX) throw new TypeError(`more than ${REDIRECTS_MAX} redirects`);
        return send(respond, nextRequest(request, response.status, location), redirects + 1);
    });
}

export function fetcher(respond: Respond): object {
    return { fetch: (input: unknown, init?: RequestInit) => new Promise((resolve) => resolve(send(respond, new Request(input, init), 0))) };
}
