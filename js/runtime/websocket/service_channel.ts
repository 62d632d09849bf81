// The WebSocket of a route's service. The proxy tunnels its bytes unless a module starts to read it.

import type { Bytes } from "../host";
import type { Channel, Receiver } from "./channel";
import { Connection } from "./connection";

export class ServiceChannel implements Channel {
    #opened: Connection | undefined;

    constructor(readonly handle: number) {}

    get #connection(): Connection {
        return (this.#opened ??= Connection.toUpstream(this.handle));
    }

    start(receiver: Receiver): void {
        this.#connection.start(receiver);
    }

    send(data: Bytes): void {
        this.#connection.send(data);
    }

    close(code: number, reason: string): void {
        this.#connection.close(code, reason);
    }

    queued(): number {
        return this.#opened?.queued() ?? 0;
    }

    whenConnected(callback: (handle: number, id: number) => void): void {
        this.#connection.whenConnected(callback);
    }
}
