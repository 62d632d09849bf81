// One end of a WebSocketPair. Messages reach the other end in microtasks. Once that end is returned in a Response, this one
// uses the client's connection instead.

import { bindCallback } from "../async_context";
import type { Bytes } from "../host";
import { LOST, type Channel, type Ending, type Message, type Receiver } from "./channel";

function copyOf(data: Bytes): Message {
    if (typeof data === "string") return data.toWellFormed();
    return (ArrayBuffer.isView(data) ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength) : new Uint8Array(data)).slice().buffer;
}

type Waiter = (handle: number, id: number) => void;
type Item = Message | Ending | Waiter;

function isMessage(item: Item): item is Message {
    return typeof item === "string" || item instanceof ArrayBuffer;
}

export class PairEnd implements Channel {
    #peer: PairEnd | undefined; // undefined: closed, or connected
    #connection: Channel | undefined;
    #receiver: Receiver | undefined;
    #deliver: (() => void) | undefined; // in the context of start()
    #inbox: Item[] = [];
    #waiters: Waiter[] | undefined;

    static create(): [PairEnd, PairEnd] {
        const [a, b] = [new PairEnd(), new PairEnd()];
        a.#peer = b;
        b.#peer = a;
        return [a, b];
    }

    // Puts a connection in the place of this end, which was not started.
    replaceWith(connect: () => Channel): void {
        let connection;
        try {
            if (this.#waiters?.length) throw new TypeError("the returned WebSocket is subscribed to a topic: subscribe the other end of the pair");
            connection = connect();
        } catch (error) {
            this.abandon();
            throw error;
        }
        const peer = this.#peer;
        this.#peer = undefined;
        for (const item of this.#inbox.splice(0))
            if (isMessage(item)) connection.send(item);
            else if (typeof item === "function") connection.whenConnected(item);
            else connection.close(item.code, item.reason);
        if (peer === undefined) return;
        peer.#peer = undefined;
        peer.#connection = connection;
        if (peer.#receiver !== undefined) connection.start(peer.#receiver);
        for (const waiter of peer.#waiters?.splice(0) ?? []) connection.whenConnected(waiter);
    }

    start(receiver: Receiver): void {
        this.#receiver = receiver;
        if (this.#connection !== undefined) return this.#connection.start(receiver);
        this.#deliver = bindCallback(() => {
            for (const item of this.#inbox.splice(0))
                if (isMessage(item)) receiver.message(item);
                else if (typeof item === "function") item(0, 0);
                else receiver.closed(item);
        });
        if (this.#inbox.length > 0) void Promise.resolve().then(this.#deliver);
    }

    #receive(item: Item): void {
        if (this.#inbox.push(item) === 1 && this.#deliver !== undefined) void Promise.resolve().then(this.#deliver);
    }

    send(data: Bytes): void {
        if (this.#connection !== undefined) this.#connection.send(data);
        else if (this.#peer !== undefined) this.#peer.#receive(copyOf(data));
    }

    close(code: number, reason: string): void {
        this.#connection?.close(code, reason);
        // If the other end gets a connection, published messages precede the close frame.
        const peer = this.#peer;
        if (peer !== undefined) for (const waiter of this.#waiters?.splice(0) ?? []) peer.#receive(waiter);
        this.#end({ code, reason, wasClean: true });
    }

    // This end was returned, but will get no connection.
    abandon(): void {
        this.#end(LOST);
    }

    #end(ending: Ending): void {
        const peer = this.#peer;
        if (peer === undefined) return;
        this.#peer = peer.#peer = undefined;
        for (const end of [peer, this]) {
            end.#receive(ending);
            for (const waiter of end.#waiters?.splice(0) ?? []) waiter(0, 0);
        }
    }

    queued(): number {
        return this.#connection?.queued() ?? 0;
    }

    whenConnected(callback: Waiter): void {
        if (this.#connection !== undefined) this.#connection.whenConnected(callback);
        else if (this.#peer === undefined) callback(0, 0);
        else (this.#waiters ??= []).push(callback);
    }
}
