// A WebSocket connection of the host (src/script/host/host_websocket.c). It ends with its request.

import { settled } from "../budget";
import { currentContext, currentRequest, nextTicket, putWaiting, removeWaiting, switchContext, type AsyncContext, type RequestState, type Waiting } from "../current";
import { host, type Bytes } from "../host";
import { snapshotRequest } from "../request_end";
import { LOST, type Channel, type Ending, type Message, type Receiver } from "./channel";

const CLEAN = "0"; // enum websocket_ending
const REASON_MAX = 123; // the host cuts it to as many bytes
const ALWAYS = { aborted: true };

export class Connection implements Channel, Waiting {
    readonly #handle: number;
    readonly #id: number;
    #receiver: Receiver | undefined;
    #context: AsyncContext | undefined; // of start(), if that is one of the same request
    #ending: Ending | undefined;
    #request: RequestState | undefined; // of a client's connection
    #onDisconnect: (() => void) | undefined;

    // The host already has the connection.
    constructor(handle: number, id: number) {
        this.#handle = handle;
        this.#id = id;
        putWaiting(handle, id, this);
    }

    static #connect(handle: number, isUpstream: boolean): Connection {
        const id = nextTicket();
        host.webSocketConnect(handle, id, isUpstream);
        return new Connection(handle, id);
    }

    static toUpstream(handle: number): Connection {
        return Connection.#connect(handle, true);
    }

    static toClient(handle: number): Connection {
        const c = Connection.#connect(handle, false);
        c.#request = currentRequest();
        // Listeners may read the Request after the exchange has ended.
        if (c.#request.received !== undefined) snapshotRequest(c.#request.received);
        c.#request.middleware?.snapshot();
        c.#onDisconnect = () => {
            removeWaiting(handle, c.#id);
            host.webSocketRelease(handle, c.#id);
            c.#end(LOST);
        };
        (c.#request.abortListeners ??= new Map()).set(c.#onDisconnect, ALWAYS);
        return c;
    }

    start(receiver: Receiver): void {
        const ending = this.#ending;
        this.#receiver = receiver;
        if (currentRequest().handle === this.#handle) this.#context = currentContext();
        if (ending === undefined) this.pause(false);
        else settled(Promise.resolve(), () => receiver.closed(ending), String);
    }

    pause(isPaused: boolean): void {
        host.webSocketPause(this.#handle, this.#id, isPaused);
    }

    send(data: Bytes): void {
        host.webSocketSend(this.#handle, this.#id, data);
    }

    close(code: number, reason: string): void {
        host.webSocketClose(this.#handle, this.#id, code, reason.slice(0, REASON_MAX));
    }

    queued(): number {
        return host.webSocketQueued(this.#handle, this.#id);
    }

    whenConnected(callback: (handle: number, id: number) => void): void {
        callback(this.#handle, this.#id);
    }

    settle(data: unknown): void {
        if (this.#context !== undefined) switchContext(this.#context);
        this.#receiver?.message(data as Message);
    }

    // text is "code ending reason".
    fail(text: string): void {
        if (this.#context !== undefined) switchContext(this.#context);
        this.#end({ code: Number(text.slice(0, 4)), wasClean: text[5] === CLEAN, reason: text.slice(7) });
    }

    abort(): void {
        this.#end(LOST);
    }

    #end(ending: Ending): void {
        if (this.#ending !== undefined) return;
        this.#ending = ending;
        if (this.#onDisconnect !== undefined) this.#request?.abortListeners?.delete(this.#onDisconnect);
        this.#receiver?.closed(ending);
        this.#receiver = this.#context = this.#request = this.#onDisconnect = undefined;
    }
}
