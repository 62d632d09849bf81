// import { fetch } from "dgate/http"

import { resume } from "../async_context";
import { jsonText, requireBytes } from "../body";
import { addWaiting, currentContext, currentRequest, nextTicket, removeWaiting, requireCurrent, requireOwner } from "../current";
import { fetchErrorCodes } from "../errors";
import { fetchHook } from "../fetch_hook";
import { fetchUrl, isLocalUrl, requireRawTarget } from "../fetch_url";
import { addMissing, Headers, type HeadersInit } from "../fields";
import { dropOverriddenSpellings } from "../header_spellings";
import { Encoding, host, Redirect, type Bytes } from "../host";
import { once } from "../once";
import { untrustedOriginError } from "../own_origin";
import { ClientSignal, isLate, keepUntilSettled, lateResult } from "../request_end";
import { extract, ownerOf, sourceOf, takeContent, type Content } from "../web/body";
import { givenSignal, isRequest, mayHaveBody, requestIn, requireDuplex, requireMethod, requireRedirect, requireSignal, type Request, type Signal } from "../web/request";
import { ofAnswer, setWebSocket, type Answer, type Response } from "../web/response";
import { NativeStream } from "../web/native_stream";
import { readAll } from "../web/read_all";
import { Upload } from "../web/upload";
import type { Stream } from "../web/streams";
import type { Source } from "../web/pump";
import { webSockets } from "../websocket_hook";
import { workersMode } from "../workers_hook";

declare function require(name: string): unknown;

const locals = once(() => require("../web/local_fetch") as typeof import("../web/local_fetch"));

const BEYOND_LATIN1 = /[^\0-\xff]/;

// Returns one character for each byte. The host would encode the whole head, and so the other values' bytes twice.
const utf8Bytes = (text: string): string => host.atob(host.encodeBytes(text, Encoding.Base64)) as string;

export interface FetchOptions {
    method?: string;
    headers?: HeadersInit;
    body?: unknown;
    redirect?: string;
    redirects?: string; // DGate 1's spelling
    signal?: Signal | null;
    duplex?: string;
    rawTarget?: unknown;
}

const REDIRECTS: Record<string, Redirect | undefined> = {
    __proto__: null as never,
    follow: Redirect.Follow,
    error: Redirect.Error,
    manual: Redirect.Manual,
};

export interface Call {
    url: string;
    method: string;
    headers: Headers;
    redirect: Redirect;
    body: Bytes | Content | Stream;
    signal: Signal | null;
    owner: number; // the request whose Request it was made from; 0: none
    rawTarget?: string;
    routeOf?: number; // for a subrequest: the request whose routes serve it
    position?: number; // for a continuation
}

// The body of an option; a plain object goes as JSON.
function bodyOf(body: unknown, headers: Headers): Bytes | Content | Stream {
    if (body === undefined || body === null) return null;
    if (body instanceof ArrayBuffer || ArrayBuffer.isView(body)) return requireBytes(body);
    const isPlain = Object.getPrototypeOf(body) === Object.prototype && !(Symbol.asyncIterator in (body as object));
    const { content, type } = isPlain ? { content: jsonText(body), type: "application/json" } : extract(body);
    if (type !== undefined) addMissing(headers, "content-type", type);
    return content;
}

function signalOf(from: Request | undefined, options: FetchOptions): Signal | null {
    const source = isRequest(options) ? options : options.signal === undefined ? from : undefined;
    if (source === undefined) return requireSignal(options.signal);
    const signal = givenSignal(source);
    return signal instanceof ClientSignal ? signal.inherited() : signal;
}

export function describeCall(input: unknown, options: FetchOptions): Call {
    const from = requestIn(input);
    const owner = (from === undefined ? 0 : ownerOf(from)) || (isRequest(options) ? ownerOf(options) : 0);
    requireOwner(owner, "the Request");
    const url = fetchUrl(from?.url ?? String(input), true);
    const method = options.method === undefined ? (from?.method ?? "GET") : requireMethod(options.method);
    requireDuplex(options.duplex);
    const mode = options.redirect ?? options.redirects ?? from?.redirect ?? "follow";
    const redirect = REDIRECTS[requireRedirect(mode)] as Redirect;
    const headers = new Headers(options.headers ?? from?.headers);
    dropOverriddenSpellings(headers, owner);
    workersMode()?.prepareFetch(headers, options, input);
    const signal = signalOf(from, options);
    const isAllowed = mayHaveBody(method, from ?? options);
    const body = bodyOf(options.body, headers) ?? (from === undefined ? null : takeContent(from));
    if (body !== null && !isAllowed) throw new TypeError(`a ${method} request cannot have a body`);
    return { url, method, headers, redirect, body, signal, owner };
}

function unlessAborted<T>(answered: Promise<T>, signal: Signal): Promise<T> {
    return new Promise((resolve, reject) => {
        signal.addEventListener("abort", () => reject(signal.reason as Error));
        answered.then(resolve, reject);
    });
}

function sentUrl({ url, rawTarget }: Call): string {
    return rawTarget === undefined ? url : url.slice(0, url.indexOf("/", "https://".length)) + rawTarget;
}

// Begins it; the promise fails when the signal is aborted first, and the body that comes later with it.
function start(call: Call, body: Bytes | undefined, upload?: Upload): Promise<Response> {
    const handle = requireCurrent("fetch()");
    if (isLate()) return lateResult();
    const { signal } = call;
    // Any request may use what top-level code has fetched. Untracked code cannot tell its request.
    const { isTopLevel, isTracked } = currentRequest();
    const owner = isTracked && !isTopLevel ? handle : 0;
    const isRoute = call.routeOf !== undefined;
    if (call.routeOf !== undefined) requireOwner(call.routeOf, "the ctx");
    const faked = isRoute ? undefined : fetchHook.fake?.(sentUrl(call), call.method, [...call.headers].flat(), body);
    if (faked !== undefined) {
        const answered = faked.then(({ status, headers, body, webSocket }) => {
            const { response } = ofAnswer(handle, owner, call.method, [`${status} 0 0 ${call.url}\n\n${headers.flat().join("\n")}`, body]);
            if (webSocket !== undefined) setWebSocket(response, () => webSocket);
            return response;
        });
        return signal === null ? answered : unlessAborted(answered, signal);
    }
    const untrusted = isRoute ? undefined : untrustedOriginError(handle, call.url);
    if (untrusted !== undefined) {
        upload?.stop();
        return Promise.reject(untrusted);
    }
    let head = `${call.method}\n${call.url}`;
    if (call.rawTarget !== undefined) head += ` ${call.rawTarget}`;
    let webSocketId = 0;
    call.headers.forEach((value, name) => {
        head += `\n${name}\n${BEYOND_LATIN1.test(value) ? utf8Bytes(value) : value}`;
        if (name === "upgrade" && value.toLowerCase() === "websocket" && call.method === "GET" && (!isRoute || call.position !== undefined)) webSocketId = nextTicket();
    });
    const response = new Promise<Response>((resolve, reject) => {
        let abortBody: ((reason: unknown) => void) | undefined;
        const onAbort = () => {
            signal?.removeEventListener("abort", onAbort);
            if (removeWaiting(handle, ticket)) host.fetchCancel(handle, ticket);
            reject(signal?.reason as Error);
            upload?.stop(signal?.reason);
            abortBody?.(signal?.reason);
        };
        const ticket = addWaiting(handle, {
            settle: (answer) => {
                const { response, native } = ofAnswer(handle, owner, call.method, answer as Answer);
                if (native === undefined) signal?.removeEventListener("abort", onAbort);
                else abortBody = (reason) => native.fail(reason);
                if (native === undefined) upload?.stop();
                if (webSocketId !== 0 && response.status === 101) {
                    const socket = webSockets().fetched(handle, webSocketId, response.url, response.headers.get("sec-websocket-protocol") ?? "");
                    setWebSocket(response, () => socket);
                }
                resolve(response);
            },
            fail: (text, code) => {
                signal?.removeEventListener("abort", onAbort);
                const error = new TypeError(text);
                if (code !== undefined) fetchErrorCodes.set(error, code);
                reject(error);
                upload?.stop(new TypeError(text));
            },
            abort: (reason) => {
                signal?.removeEventListener("abort", onAbort);
                reject(reason);
            },
        });
        try {
            host.fetch(handle, ticket, head, call.redirect, upload?.length ?? body, isRoute, webSocketId, call.position ?? 0);
        } catch (error) {
            removeWaiting(handle, ticket);
            upload?.stop(error);
            throw new TypeError((error as Error).message);
        }
        signal?.addEventListener("abort", onAbort);
        upload?.start(handle, ticket, (error) => {
            signal?.removeEventListener("abort", onAbort);
            if (removeWaiting(handle, ticket)) host.fetchCancel(handle, ticket);
            reject(error as Error);
            abortBody?.(error);
        });
    });
    if (currentContext().keepsFetches !== true) return response;
    keepUntilSettled(handle, response);
    return response.then(); // a rejection that the module ignores is still reported
}

export function throwIfAborted(signal: Signal | null): void {
    if (signal?.aborted === true) throw signal.reason;
}

// A fake fetch takes the request's body as a whole.
async function startWithAll(call: Call, source: Source): Promise<Response> {
    const saved = currentContext();
    const body = resume(await readAll(source), saved);
    throwIfAborted(call.signal);
    return start(call, body);
}

export function send(call: Call): Promise<Response> {
    const length = typeof call.body === "object" && call.body !== null ? NativeStream.lengthOf(call.body) : -1;
    const source = sourceOf(call.body as Content | Stream);
    if (source === undefined) return start(call, (call.body as Bytes | null) ?? undefined);
    return fetchHook.fake !== undefined && call.routeOf === undefined ? startWithAll(call, source) : start(call, undefined, new Upload(source, length));
}

export function fetch(input?: unknown, options?: FetchOptions | null): Promise<Response> {
    try {
        currentRequest().middleware?.checkFetch(input);
        const { route } = fetchHook;
        const rawTarget = options?.rawTarget;
        const passed = rawTarget === undefined ? route?.asIs(input, options) : undefined;
        if (passed !== undefined) return passed;
        const call = describeCall(input, options ?? {});
        throwIfAborted(call.signal);
        if (rawTarget !== undefined) return send({ ...call, rawTarget: requireRawTarget(rawTarget, call.url) });
        if (isLocalUrl(call.url)) return Promise.resolve(locals().fetchLocally(call.url, call.method, call.headers));
        return route?.ask(call) ?? send(call);
    } catch (error) {
        return Promise.reject(error as Error);
    }
}

export const http = { fetch };
