// A channel carries the messages of one WebSocket: over a connection, or to the other end of a pair.

import type { Bytes } from "../host";

export type Message = string | ArrayBuffer;

export const NO_CODE = 1005;
export const ABNORMAL = 1006;
export const INTERNAL_ERROR = 1011;

export interface Ending {
    readonly code: number;
    readonly reason: string;
    readonly wasClean: boolean; // the peer sent a close frame
}

export const LOST: Ending = { code: ABNORMAL, reason: "", wasClean: false };

export interface Receiver {
    message(data: Message): void;
    closed(ending: Ending): void; // the last call
}

export interface Channel {
    // Begins to deliver, never from within this call.
    start(receiver: Receiver): void;
    // Has no effect on a channel that is closing, like close().
    send(data: Bytes): void;
    close(code: number, reason: string): void;
    queued(): number;
    whenConnected(callback: (handle: number, id: number) => void): void;
}

export function isBytes(value: unknown): value is Bytes {
    return typeof value === "string" || value instanceof ArrayBuffer || ArrayBuffer.isView(value);
}

// The codes of close events are accepted too, so that a listener can pass its own on.
export function requireCloseCode(value: unknown): number {
    const code = value === undefined ? NO_CODE : Number(value);
    if (code === ABNORMAL) return INTERNAL_ERROR;
    if (Number.isInteger(code) && ((code >= 1000 && code <= 1014 && code !== 1004) || (code >= 3000 && code <= 4999))) return code;
    throw new TypeError(`${String(value)} is not a close code: expected 1000 to 1003, 1007 to 1014, or 3000 to 4999`);
}
