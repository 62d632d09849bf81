// A relay joins the client's connection with an upstream's. The callbacks of upstream().watchMessages() see its messages.

import { isThenable, settled } from "../budget";
import { logLine } from "../console";
import { describeAll } from "../error_report";
import { moduleOf, typeOf } from "../errors";
import { Level } from "../host";
import { isAbortError } from "../request_end";
import { toolHook } from "../tool_hook";
import { INTERNAL_ERROR, isBytes, requireCloseCode, type Channel, type Ending, type Message, type Receiver } from "./channel";
import type { Connection } from "./connection";

const GOING_AWAY = 1001;
const BAD_GATEWAY = 1014;

interface Peer {
    send(data: unknown): void;
    close(code?: unknown, reason?: unknown): void;
}

interface Peers {
    readonly client: Peer;
    readonly upstream: Peer;
}

type Callback = (data: Message, peers: Peers) => unknown;

function peerOf(channel: Channel): Peer {
    return {
        send(data) {
            if (!isBytes(data)) throw new TypeError(`send() takes a string or bytes, not ${typeOf(data)}`);
            channel.send(data);
        },
        close: (code, reason = "") => channel.close(requireCloseCode(code), String(reason)),
    };
}

// The next callback gets what the peer would get.
function messageOf(result: unknown): Message {
    if (!isBytes(result)) throw new TypeError(`it returned ${typeOf(result)}: expected a string, bytes, null or undefined`);
    return ArrayBuffer.isView(result) ? new Uint8Array(result.buffer, result.byteOffset, result.byteLength).slice().buffer : result;
}

class Direction implements Receiver {
    readonly callbacks: Callback[] = [];

    // lostCode: what the other side learns when this one ends without a close frame
    constructor(
        private readonly from: Connection,
        private readonly to: Channel,
        private readonly peers: Peers,
        private readonly lostCode: number,
    ) {}

    message(data: Message): void {
        this.#pass(data, undefined, 0);
    }

    // result is that of the callback before next.
    #pass(data: Message, result: unknown, next: number): void {
        try {
            while (result !== null && !isThenable(result)) {
                if (result !== undefined) data = messageOf(result);
                const callback = this.callbacks[next++];
                if (callback === undefined) return this.to.send(data);
                result = callback(data, this.peers);
            }
            if (result !== null) this.#await(data, result, next);
        } catch (error) {
            this.#fail(error);
        }
    }

    // Later messages wait, so that the order stays.
    #await(data: Message, promise: unknown, next: number): void {
        const resume = (result: unknown): void => {
            this.from.pause(false);
            this.#pass(data, result, next);
        };
        this.from.pause(true);
        settled(Promise.resolve(promise), resume, (error) => this.#fail(error));
    }

    // A callback may be a guard, so no message passes after its failure.
    #fail(error: unknown): void {
        this.from.close(INTERNAL_ERROR, "module failed");
        this.to.close(INTERNAL_ERROR, "module failed");
        if (isAbortError(error)) return;
        logLine(Level.Error, moduleOf(error), `in a watchMessages() callback: ${describeAll(error)}`, error);
        toolHook.lost?.(error);
    }

    closed({ code, reason, wasClean }: Ending): void {
        this.to.close(wasClean ? code : this.lostCode, wasClean ? reason : "");
    }
}

export class Relay {
    readonly #fromClient: Direction;
    readonly #fromUpstream: Direction;

    constructor(client: Connection, upstream: Connection) {
        const peers = Object.freeze({ client: peerOf(client), upstream: peerOf(upstream) });
        client.start((this.#fromClient = new Direction(client, upstream, peers, GOING_AWAY)));
        upstream.start((this.#fromUpstream = new Direction(upstream, client, peers, BAD_GATEWAY)));
    }

    // responseModifiers run in reverse order, so each caller is nearer to the client than the previous one.
    add({ fromClient, fromUpstream }: Callbacks): void {
        if (fromClient !== undefined) this.#fromClient.callbacks.unshift(fromClient);
        if (fromUpstream !== undefined) this.#fromUpstream.callbacks.push(fromUpstream);
    }
}

interface Callbacks {
    fromClient?: Callback | undefined;
    fromUpstream?: Callback | undefined;
}

// A misspelled name would leave messages unchecked.
export function requireCallbacks(options: unknown): Callbacks {
    const entries = Object.entries(typeof options === "object" ? (options ?? {}) : {}).filter(([, f]) => f !== undefined);
    if (entries.length === 0 || entries.some(([name, f]) => typeof f !== "function" || (name !== "fromClient" && name !== "fromUpstream")))
        throw new TypeError("watchMessages() takes an object with the functions fromClient, fromUpstream or both");
    return Object.fromEntries(entries);
}
