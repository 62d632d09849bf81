// Request of the Fetch standard.

import { factsOf } from "../connection_facts";
import { currentRequest, isCurrent, requireOwner } from "../current";
import { parseUrl } from "../fetch_url";
import { addMissing, Headers, type HeadersInit } from "../fields";
import { once } from "../once";
import { workersMode } from "../workers_hook";
import type { AbortSignal } from "./abort";
import { Body, extract, hasBody, mixInBody, moveBody, ownerOf, shareBody, type Content } from "./body";
import { exposed } from "./interface";
import type { Stream } from "./streams";

export interface Signal {
    readonly aborted: boolean;
    readonly reason: unknown;
    addEventListener(type: "abort", listener: () => void): void;
    removeEventListener(type: "abort", listener: () => void): void;
}

export interface RequestInit {
    method?: string;
    headers?: HeadersInit;
    body?: unknown;
    redirect?: string;
    signal?: Signal | null;
    duplex?: string;
}

declare function require(name: string): unknown;

const scope = globalThis as unknown as { AbortSignal: unknown };

export function requireMethod(method: unknown): string {
    if (method === "GET" || method === "POST") return method;
    const text = String(method);
    if (!/^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/.test(text)) throw new TypeError(`"${text}" is not a method`);
    if (/^(connect|trace|track)$/i.test(text)) throw new TypeError(`the method ${text} is not allowed`);
    return /^(delete|get|head|options|post|put)$/i.test(text) || workersMode() !== undefined ? text.toUpperCase() : text;
}

export function requireRedirect(mode: unknown): string {
    const text = String(mode);
    if (text !== "follow" && text !== "error" && text !== "manual")
        throw new TypeError('redirect must be "follow", "error" or "manual"');
    return text;
}

// What is sent before an answer comes is always the whole of it.
export function requireDuplex(duplex: unknown): void {
    if (duplex !== undefined && String(duplex) !== "half") throw new TypeError('duplex must be "half"');
}

export function requireSignal(signal: unknown): Signal | null {
    if (signal === null || signal === undefined) return null;
    const s = signal as Partial<Signal>;
    if (typeof s.aborted !== "boolean" || typeof s.addEventListener !== "function")
        throw new TypeError("signal is not an AbortSignal");
    return signal as Signal;
}

// A client may send a body with GET, and the copies of its request keep that.
export function mayHaveBody(method: string, original: unknown): boolean {
    return (method !== "GET" && method !== "HEAD") || (isRequest(original) && original.method === method && hasBody(original));
}

function contentOf(from: Request | undefined, init: RequestInit, method: string, headers: Headers): Content | Stream {
    const isOwn = init.body !== undefined && init.body !== null;
    if ((isOwn || (from !== undefined && hasBody(from))) && !mayHaveBody(method, from ?? init))
        throw new TypeError(`a ${method} request cannot have a body`);
    if (!isOwn) return from === undefined ? null : moveBody(from);
    const { content, type } = extract(init.body);
    if (type !== undefined) addMissing(headers, "content-type", type);
    return content;
}

// Reading the global makes its class, if it is not there yet.
const signals = once(() => {
    void scope.AbortSignal;
    return require("./abort") as typeof import("./abort");
});

export let isRequest: (value: unknown) => value is Request;
// The signal that was given with it.
export let givenSignal: (request: Request) => Signal | null;

let copied: { from: Request; content: Content | Stream } | undefined; // for the constructor, from within
let received: Received | undefined; // the same

// A request that a client sent. Its parts are asked for when they are read.
export interface Received {
    owner: number;
    signal: Signal;
    url(owner: number): string;
    method: string;
    headers(owner: number): Headers;
    content: Content;
}

export function receivedRequest(parts: Received): Request {
    received = parts;
    return new Request();
}

// Whether somebody has looked at the headers of a received request, and may have changed them.
export let hasReadHeaders: (request: Request) => boolean;

// Returns true if it has that method and URL, and the URL was read. It ignores properties that a module has defined on it.
export let hasLine: (request: Request, method: string, url: string) => boolean;

// Untracked code may read its own Request in the context of another request.
function requireReadable(request: Request): void {
    const owner = ownerOf(request);
    if (!isCurrent(owner) && currentRequest().isTracked) requireOwner(owner, "the Request");
}

export class Request extends Body {
    #url: string | ((owner: number) => string);
    readonly #method: string;
    #headers: Headers | ((owner: number) => Headers);
    readonly #redirect: string;
    readonly #given: Signal | null;
    #signal: AbortSignal | undefined;

    constructor(input?: unknown, init?: RequestInit | null) {
        if (received !== undefined) {
            const parts = received;
            received = undefined;
            super(parts.content, parts.owner);
            this.#url = parts.url;
            this.#method = parts.method;
            this.#headers = parts.headers;
            this.#redirect = "manual"; // a redirect is the client's to follow
            this.#given = parts.signal;
            return;
        }
        const copy = copied;
        copied = undefined;
        const from = copy?.from ?? requestIn(input);
        const own = init ?? {};
        const method = own.method === undefined ? (from?.method ?? "GET") : requireMethod(own.method);
        const headers = new Headers(own.headers ?? from?.headers);
        const url = from?.url ?? parseUrl(String(input));
        requireDuplex(own.duplex);
        const redirect = requireRedirect(own.redirect ?? from?.redirect ?? "follow");
        const like = isRequest(own) ? own : own.signal === undefined ? from : undefined;
        const signal = like === undefined ? requireSignal(own.signal) : like.#given;
        const owner = (from === undefined ? 0 : ownerOf(from)) || (isRequest(own) ? ownerOf(own) : 0);
        super(copy !== undefined ? copy.content : contentOf(from, own, method, headers), owner);
        this.#url = url;
        this.#method = method;
        this.#headers = headers;
        this.#redirect = redirect;
        this.#given = signal;
        workersMode()?.initRequest(this, own, from);
    }

    static {
        isRequest = (value): value is Request => typeof value === "object" && value !== null && #url in value;
        givenSignal = (request) => request.#given;
        hasLine = (request, method, url) => request.#url === url && request.#method === method;
        hasReadHeaders = (request) => typeof request.#headers !== "function";
    }

    get url(): string {
        requireReadable(this);
        if (typeof this.#url === "function") this.#url = this.#url(ownerOf(this));
        return this.#url;
    }

    get method(): string {
        return this.#method;
    }

    get headers(): Headers {
        requireReadable(this);
        if (typeof this.#headers === "function") this.#headers = this.#headers(ownerOf(this));
        return this.#headers;
    }

    get redirect(): string {
        return this.#redirect;
    }

    get signal(): AbortSignal {
        return (this.#signal ??= signals().follow(this.#given));
    }

    // Only the client's request and its copies have it.
    get cf(): object | undefined {
        const owner = ownerOf(this);
        requireReadable(this);
        return owner === 0 ? undefined : factsOf(currentRequest(), owner);
    }

    // Frameworks assign their own.
    set cf(value: unknown) {
        Object.defineProperty(this, "cf", { value, writable: true, enumerable: true, configurable: true });
    }

    get duplex(): string {
        return "half";
    }

    clone(): Request {
        copied = { from: this, content: shareBody(this) };
        return new Request();
    }
}

mixInBody(Request);
exposed("Request", Request);

const { isPrototypeOf } = Object.prototype;

// The Request that it is, or that it stands for, as the proxy that itty-router gives to its handlers. Nothing else has its parts.
export function requestIn(input: unknown): Request | undefined {
    if (isRequest(input)) return input;
    if (!isPrototypeOf.call(Request.prototype, input as object)) return undefined;
    const { url, method, headers, body, redirect, signal } = input as Request;
    return new Request(url, { method, headers, body, redirect, signal });
}
