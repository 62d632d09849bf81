// WebSocket (WebSockets standard), with accept() and WebSocketPair as in Workers.

import { describeCall, send } from "../builtins/http";
import { isThenable, settled } from "../budget";
import { logLine } from "../console";
import { currentRequest } from "../current";
import { describeAll } from "../error_report";
import { moduleOf } from "../errors";
import { parseUrl } from "../fetch_url";
import { Headers, type HeadersInit } from "../fields";
import { Level, type Bytes } from "../host";
import { isAbortError, keepUntilSettled } from "../request_end";
import { toolHook } from "../tool_hook";
import { isBytes, LOST, NO_CODE, requireCloseCode, type Channel, type Ending } from "../websocket/channel";
import { PairEnd } from "../websocket/pair_end";
import { Blob, blobBytes } from "./blob";
import { domException } from "./dom_exception";
import { EventTarget, Event, fireEvent } from "./events";
import { messageEvent } from "./messages";
import type { Response } from "./response";
import { CloseEvent, ErrorEvent } from "./websocket_events";

for (const name of ["MessageEvent", "CloseEvent"]) void (globalThis as Record<string, unknown>)[name]; // gives them their public form

const STATES = { CONNECTING: 0, OPEN: 1, CLOSING: 2, CLOSED: 3 };
const NORMAL = 1000;

type Handler = (event: Event) => unknown;

// The work of an async listener goes on after the client has left, like that of ctx.waitUntil().
function keep(result: unknown): void {
    if (!isThenable(result)) return;
    const logged = Promise.resolve(result).catch((error: unknown) => {
        if (isAbortError(error)) return;
        logLine(Level.Error, moduleOf(error), `in a WebSocket listener: ${describeAll(error)}`, error);
        toolHook.lost?.(error);
    });
    keepUntilSettled(currentRequest().handle, logged);
}

function requireUrl(text: string): string {
    let url: string;
    try {
        url = parseUrl(text).replace(/^http/, "ws");
    } catch (error) {
        throw domException("SyntaxError", (error as Error).message);
    }
    if (!/^wss?:/.test(url) || url.includes("#")) throw domException("SyntaxError", `"${url}" is not a ws or wss URL without a fragment`);
    return url;
}

function requireProtocols(given: unknown): string[] {
    const list = given === undefined ? [] : typeof given === "string" ? [given] : [...(given as Iterable<unknown>)].map(String);
    if (list.some((name, i) => !/^[\w!#$%&'*+.^`|~-]+$/.test(name) || list.indexOf(name) !== i))
        throw domException("SyntaxError", "subprotocols must be distinct tokens");
    return list;
}

function bytesOf(data: unknown): Bytes {
    return isBytes(data) ? data : data instanceof Blob ? blobBytes(data) : String(data);
}

const INSIDE = {};

export let isWebSocket: (value: unknown) => value is WebSocket;
export let createSocket: (channel: Channel, url: string | null, protocol: string) => WebSocket;
// undefined: it is still connecting.
export let channelOf: (socket: WebSocket) => Channel | undefined;
// Takes the channel of a socket that is returned in a Response.
export let takeChannel: (socket: WebSocket) => Channel;
export let beforeClose: (socket: WebSocket, callback: () => void) => void;

export class WebSocket extends EventTarget {
    #channel: Channel | undefined;
    #state = STATES.OPEN;
    #use: "none" | "accepted" | "returned" = "none";
    #hasCalledClose = false;
    #givesBlobs = false;
    #url: string | null = null;
    #protocol = "";
    #handlers: Record<string, Handler | null> | undefined;
    #beforeClose: (() => void) | undefined;

    // As in Node.js and Bun, the second argument may also be { protocols, headers }.
    constructor(url?: unknown, init?: unknown) {
        super();
        if (url === INSIDE) return;
        if (url === undefined) throw new TypeError("new WebSocket() takes a URL; new WebSocketPair() makes the socket for a client");
        const isOptions = typeof init === "object" && init !== null && !(Symbol.iterator in init);
        const options = isOptions ? (init as { protocols?: unknown; headers?: HeadersInit }) : { protocols: init ?? undefined };
        this.#url = requireUrl(String(url));
        this.#state = STATES.CONNECTING;
        this.#use = "accepted";
        this.#connect(requireProtocols(options.protocols), new Headers(options.headers));
    }

    static {
        isWebSocket = (value): value is WebSocket => typeof value === "object" && value !== null && #use in value;
        channelOf = (socket) => socket.#channel;
        beforeClose = (socket, callback) => void (socket.#beforeClose = callback);
        createSocket = (channel, url, protocol) => {
            const socket = new WebSocket(INSIDE);
            socket.#channel = channel;
            socket.#url = url;
            socket.#protocol = protocol;
            return socket;
        };
        takeChannel = (socket) => {
            if (socket.#use === "accepted") throw new TypeError("the Response has a WebSocket that was accepted: return the other end of a WebSocketPair");
            if (socket.#use === "returned") throw new TypeError("the WebSocket was already returned in a Response");
            socket.#use = "returned";
            return socket.#channel as Channel;
        };
        for (const type of ["open", "message", "error", "close"])
            Object.defineProperty(WebSocket.prototype, `on${type}`, {
                configurable: true,
                get(this: WebSocket) {
                    return this.#handlers?.[type] ?? null;
                },
                set(this: WebSocket, handler: unknown) {
                    const handlers = (this.#handlers ??= {});
                    if (!(type in handlers)) this.addEventListener(type, (event: Event) => handlers[type]?.call(this, event));
                    handlers[type] = typeof handler === "function" ? (handler as Handler) : null;
                },
            });
    }

    #connect(protocols: string[], headers: Headers): void {
        headers.set("upgrade", "websocket");
        if (protocols.length > 0) headers.set("sec-websocket-protocol", protocols.join(", "));
        const call = describeCall((this.#url as string).replace("ws", "http"), { headers, redirect: "manual" });
        settled(
            send(call),
            (response) => this.#open(response as Response, protocols),
            (error) => this.#end(LOST, error as Error),
        );
    }

    #open(response: Response, offered: string[]): void {
        const socket = response.webSocket as WebSocket | null;
        if (socket === null) {
            void response.body?.cancel();
            return this.#end(LOST, new Error(`${this.#url}: the server responded with status ${response.status}, not 101`));
        }
        const channel = socket.#channel as Channel;
        const protocol = response.headers.get("sec-websocket-protocol") ?? "";
        const isAgreed = protocol === "" ? offered.length === 0 : offered.includes(protocol);
        if (!isAgreed || this.#hasCalledClose) {
            channel.close(NORMAL, "");
            return this.#end(LOST, new Error(`${this.#url}: ${isAgreed ? "closed while connecting" : "the server chose none of the offered subprotocols"}`));
        }
        this.#channel = channel;
        this.#protocol = protocol;
        this.#state = STATES.OPEN;
        this.#start(channel);
        fireEvent(this, new Event("open"), keep);
    }

    #start(channel: Channel): void {
        channel.start({
            message: (message) => {
                if (this.#hasCalledClose) return;
                const data = this.#givesBlobs && typeof message !== "string" ? new Blob([message]) : message;
                fireEvent(this, messageEvent(data), keep);
            },
            closed: (ending) => this.#end(ending, ending.wasClean || ending.reason === "" ? undefined : new Error(ending.reason)),
        });
    }

    #end(ending: Ending, error: Error | undefined): void {
        this.#state = STATES.CLOSED;
        if (error !== undefined) fireEvent(this, new ErrorEvent("error", { message: error.message, error }), keep);
        fireEvent(this, new CloseEvent("close", ending), keep);
    }

    #requireAccepted(what: string): void {
        if (this.#use === "none") throw new TypeError(`call accept() before ${what}`);
        if (this.#use === "returned") throw new TypeError(`${what} is not available on the WebSocket of a returned Response: use the other end of the pair`);
    }

    accept(): void {
        if (this.#use === "returned") this.#requireAccepted("accept()");
        if (this.#use === "accepted") return;
        this.#start(this.#channel as Channel);
        this.#use = "accepted";
    }

    // A message to a peer that has left is discarded, so that a loop over many sockets goes on.
    send(data?: unknown): void {
        if (this.#use !== "accepted") this.#requireAccepted("send()");
        if (this.#hasCalledClose) throw new TypeError("send() is not available after close()");
        if (this.#state === STATES.CONNECTING) throw domException("InvalidStateError", "the WebSocket is still connecting");
        this.#channel?.send(typeof data === "string" ? data : bytesOf(data));
    }

    close(code?: unknown, reason: unknown = ""): void {
        const text = String(reason);
        const number = requireCloseCode(code);
        this.#requireAccepted("close()");
        if (this.#state >= STATES.CLOSING) return;
        this.#state = STATES.CLOSING;
        this.#hasCalledClose = true;
        this.#beforeClose?.();
        this.#channel?.close(number === NO_CODE && text !== "" ? NORMAL : number, text);
    }

    get readyState(): number {
        return this.#state;
    }

    get url(): string | null {
        return this.#url;
    }

    get protocol(): string {
        return this.#protocol;
    }

    get extensions(): string {
        return "";
    }

    get bufferedAmount(): number {
        return this.#channel?.queued() ?? 0;
    }

    get binaryType(): string {
        return this.#givesBlobs ? "blob" : "arraybuffer";
    }

    set binaryType(type: unknown) {
        if (type === "blob" || type === "arraybuffer") this.#givesBlobs = type === "blob";
    }
}

for (const [name, value] of Object.entries(STATES)) {
    for (const owner of [WebSocket, WebSocket.prototype]) Object.defineProperty(owner, name, { value, enumerable: true });
    Object.defineProperty(WebSocket, `READY_STATE_${name}`, { value, enumerable: true });
}

export class WebSocketPair {
    readonly 0: WebSocket;
    readonly 1: WebSocket;

    constructor() {
        const [a, b] = PairEnd.create();
        this[0] = createSocket(a, null, "");
        this[1] = createSocket(b, null, "");
    }

    [Symbol.iterator](): Iterator<WebSocket> {
        return [this[0], this[1]].values();
    }
}
