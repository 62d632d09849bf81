// Response of the Fetch standard.

import { currentRequest } from "../current";
import { addMissing, Headers, pairs, type HeadersInit } from "../fields";
import { stringifyBody } from "../json_body";
import { webSockets } from "../websocket_hook";
import { workersMode } from "../workers_hook";
import { Body, extract, mixInBody, shareBody, type Content } from "./body";
import { encodedBodies } from "./encoded_body";
import { exposed } from "./interface";
import { NativeStream } from "./native_stream";
import type { Stream } from "./streams";
import { parse } from "./url_parse";

export interface ResponseInit {
    status?: number;
    statusText?: string;
    headers?: HeadersInit;
    webSocket?: unknown;
}

// What host.fetch() settles with (src/script/host/host_fetch.c): a head, and behind it the body if all of it is ASCII; or a head,
// and the body or the number of its stream. A head is "status redirected length url", the reason, and header names and
// values, a line each; the latter are length characters long if a body follows. For the other two, see encoded_body.ts.
export type Answer = string | [head: string, body: ArrayBuffer | number, coding?: string, encoded?: ArrayBuffer | number];

interface Origin {
    url: string;
    redirected: boolean;
    type: string;
    owner: number; // the request that received it; 0: any request may use it
    webSocket?: () => object; // of a 101
    isCloned?: true; // only of a received one
}

const OWN: Origin = { url: "", redirected: false, type: "default", owner: 0 };
const COPY: Origin = { ...OWN }; // made with the head of a received one

// What only the runtime may make.
interface Inside {
    status: number;
    statusText: string;
    headers: Headers | string | (() => Headers); // or the lines, or the function, to make them of when they are asked for
    content: Content | Stream;
    origin: Origin;
}

export function hasNoBody(status: number): boolean {
    return status === 101 || status === 103 || status === 204 || status === 205 || status === 304;
}

function requireStatus(value: unknown): number {
    const status = value === undefined ? 200 : Number(value);
    if (!Number.isInteger(status) || status < 200 || status > 599)
        throw new RangeError(`${String(value)} is not a status from 200 to 599${status === 101 ? ": a 101 needs the option webSocket" : ""}`);
    return status;
}

function requireReason(value: unknown): string {
    if (value === undefined || value === "") return "";
    const text = String(value);
    if (!/^[\t\x20-\x7e\x80-\xff]*$/.test(text)) throw new TypeError("statusText contains invalid characters");
    return text;
}

// The header lines of a Response that has only its default Content-Type.
export const JSON_LINES = "content-type\napplication/json";
export const TEXT_LINES = "content-type\ntext/plain;charset=UTF-8";

function makeUpgrade(body: unknown, init: ResponseInit, webSocket: unknown): Inside {
    if (!webSockets().isWebSocket(webSocket)) throw new TypeError("webSocket must be a WebSocket");
    if (Number(init.status) !== 101) throw new RangeError("a response with a WebSocket must have status 101");
    if (body !== undefined && body !== null) throw new TypeError("a response with status 101 cannot have a body");
    const origin = { ...OWN, webSocket: () => webSocket };
    return { status: 101, statusText: requireReason(init.statusText), headers: new Headers(init.headers), content: null, origin };
}

function make(body: unknown, init: ResponseInit | null | undefined, type?: "application/json"): Inside {
    if (init === undefined || init === null) {
        if (typeof body !== "string") return make(body, {}, type);
        return { status: 200, statusText: "", headers: type === undefined ? TEXT_LINES : JSON_LINES, content: body, origin: OWN };
    }
    const { webSocket } = init;
    if (webSocket !== undefined && webSocket !== null) return makeUpgrade(body, init, webSocket);
    // ctx.upstream(), as in new Response(body, ctx.upstream())
    const upstream = typeof init.status === "function" ? (init as unknown as { statusCode: number }) : undefined;
    const status = requireStatus(upstream === undefined ? init.status : upstream.statusCode);
    const statusText = upstream === undefined ? requireReason(init.statusText) : "";
    const headers = new Headers(init.headers);
    const extracted = extract(body);
    if (extracted.content !== null && hasNoBody(status)) {
        if (upstream === undefined && !isReceived(init) && workersMode()?.isEmpty(extracted.content) !== true) throw new TypeError(`a response with status ${status} cannot have a body`);
        return { status, statusText, headers, content: null, origin: OWN }; // made of a body that there was none of
    }
    const own = type ?? extracted.type;
    if (own !== undefined) addMissing(headers, "content-type", own);
    return { status, statusText, headers, content: extracted.content, origin: isResponse(init) && hasReceivedHead(init) ? COPY : OWN };
}

// An absolute URL is normalized. A relative one stays so, with what may not stand in it escaped.
function locationOf(url: string): string {
    const text = (url as string & { toWellFormed(): string }).toWellFormed().replace(/^[\0- ]+|[\0- ]+$|[\t\n\r]/g, "");
    if (/^[a-z][a-z0-9+.-]*:/i.test(text)) return parse(text);
    return text.replace(/[^\x21-\x7e]|["<>`{}]/gu, encodeURIComponent);
}

const { isPrototypeOf } = Object.prototype;

let inside: Inside | undefined; // for the constructor, from within

function construct(own: Inside): Response {
    inside = own;
    return new Response();
}

export let isResponse: (value: unknown) => value is Response;
// Whether it came from an upstream or by fetch().
let isReceived: (value: unknown) => boolean;
// Whether somebody has looked at its headers, and may have changed them.
export let hasReadHeaders: (response: Response) => boolean;

// Returns true if it is received, or made with the head of such a one.
export let hasReceivedHead: (response: Response) => boolean;
// Returns true for a received one that has a clone, or is one.
export let isCloned: (response: Response) => boolean;

// Returns the lines of its headers, if no Headers were made of them yet.
export let headerLines: (response: Response) => string | undefined;

// Records where a binding got the response.
export let setUrl: (response: Response, url: string, redirected: boolean) => void;

// Gives a received 101 its WebSocket.
export let setWebSocket: (response: Response, get: () => object) => void;

// What an upstream answered, for who asked it with fetch().
export function receivedResponse(status: number, statusText: string, url: string, headers: () => Headers, content: Content | Stream, owner = 0): Response {
    const origin = { url, redirected: false, type: "basic", owner };
    return construct({ status, statusText, headers, content: hasNoBody(status) ? null : content, origin });
}

// What looks like a Response to whoever made it, but has nothing of one inside.
export function isFalseResponse(value: unknown): boolean {
    return isPrototypeOf.call(Response.prototype, value as object);
}

export class Response extends Body {
    readonly #status: number;
    readonly #statusText: string;
    #headers: Headers | string | (() => Headers);
    #origin: Origin;

    constructor(body?: unknown, init?: ResponseInit | null) {
        const given = inside;
        inside = undefined;
        const own = given ?? make(body, init);
        super(own.content, own.origin.owner);
        this.#status = own.status;
        this.#statusText = own.statusText;
        this.#headers = own.headers;
        this.#origin = own.origin;
        if (init !== undefined && init !== null) workersMode()?.initResponse(this, init);
    }

    static json(data?: unknown, init?: ResponseInit | null): Response {
        return construct(make(stringifyBody(currentRequest().handle, data), init, "application/json"));
    }

    static redirect(...args: [url?: unknown, status?: unknown]): Response {
        if (args.length === 0) throw new TypeError("redirect() takes a URL");
        const location = locationOf(`${args[0] as string}`);
        const status = args[1] === undefined ? 302 : args[1];
        const code = Number(status);
        if (![301, 302, 303, 307, 308].includes(code))
            throw new RangeError(`${String(status)} is not a redirect status: 301, 302, 303, 307 or 308`);
        const headers = new Headers({ location });
        return construct({ status: code, statusText: "", headers, content: null, origin: OWN });
    }

    static error(): Response {
        const origin = { ...OWN, type: "error" };
        return construct({ status: 0, statusText: "", headers: new Headers(), content: null, origin });
    }

    get type(): string {
        return this.#origin.type;
    }

    get url(): string {
        return this.#origin.url;
    }

    get redirected(): boolean {
        return this.#origin.redirected;
    }

    get status(): number {
        return this.#status;
    }

    get ok(): boolean {
        return this.#status >= 200 && this.#status <= 299;
    }

    get statusText(): string {
        return this.#statusText || (workersMode()?.statusText(this.#status) ?? "");
    }

    get headers(): Headers {
        const own = this.#headers;
        if (typeof own === "object") return own;
        if (typeof own === "function") return (this.#headers = own());
        return (this.#headers = new Headers(own === "" ? [] : pairs(own.split("\n"))));
    }

    get webSocket(): object | null {
        return this.#origin.webSocket?.() ?? null;
    }

    clone(): Response {
        if (isReceived(this)) this.#origin.isCloned = true;
        const copy = construct({
            status: this.#status,
            statusText: this.#statusText,
            headers: new Headers(this.headers),
            content: shareBody(this),
            origin: this.#origin,
        });
        workersMode()?.initResponse(copy, this);
        return copy;
    }

    static {
        hasReadHeaders = (response) => typeof response.#headers !== "function";
        hasReceivedHead = (response) => response.#origin === COPY || response.#origin.type === "basic";
        isCloned = (response) => response.#origin.isCloned === true;
        headerLines = (response) => (typeof response.#headers === "string" ? response.#headers : undefined);
        setUrl = (response, url, redirected) => void (response.#origin = { ...response.#origin, url, redirected });
        setWebSocket = (response, get) => void (response.#origin.webSocket = get);
        isReceived = (value) => isResponse(value) && value.#origin.type === "basic";
        isResponse = (value): value is Response => typeof value === "object" && value !== null && #status in value;
    }
}

mixInBody(Response);
exposed("Response", Response);

function parseHead(head: string, isAll: boolean, owner: number): { own: Omit<Inside, "content">; end: number } {
    const lengthEnd = head.indexOf(" ", 6);
    const urlEnd = head.indexOf("\n", lengthEnd);
    const reasonEnd = head.indexOf("\n", urlEnd + 1);
    const end = isAll ? head.length : reasonEnd + 1 + Number(head.slice(6, lengthEnd));
    const own = {
        status: Number(head.slice(0, 3)),
        statusText: head.slice(urlEnd + 1, reasonEnd),
        headers: head.slice(reasonEnd + 1, end),
        origin: { url: head.slice(lengthEnd + 1, urlEnd), redirected: head[4] === "1", type: "basic", owner },
    };
    return { own, end };
}

// The response of a fetch with that method, and the stream of its body if that comes piece by piece.
export function ofAnswer(handle: number, owner: number, method: string, answer: Answer): { response: Response; native: NativeStream | undefined } {
    const isWhole = typeof answer === "string";
    const { own, end } = isWhole ? parseHead(answer, false, owner) : parseHead(answer[0], true, owner);
    const body = isWhole ? answer.slice(end) : answer[1];
    const native = typeof body === "number" ? new NativeStream(handle, body, own.headers as string) : undefined;
    const whole = typeof body === "string" ? body : new Uint8Array(body as ArrayBuffer);
    const content = native ?? (method === "HEAD" || hasNoBody(own.status) ? null : whole);
    if (!isWhole && answer[2] !== undefined && content !== null) encodedBodies.set(content as object, { handle, coding: answer[2], body: answer[3] as ArrayBuffer | number });
    return { response: construct({ ...own, content }), native };
}
