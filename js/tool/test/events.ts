// The client of a response with server-sent events.

import type { ServerSentEvent } from "dgate/test";
import { decodeBody } from "./bodies";
import { ask, type WireBody } from "./tool";

export class EventFeed {
    status = 0;
    headers = new Headers();
    readonly #id: number;
    readonly #decoder = new TextDecoder();
    #text = "";
    #hasEnded = false;
    #error: Error | undefined;
    readonly #waiting: (() => void)[] = [];

    constructor(id: number) {
        this.#id = id;
    }

    #notify(): void {
        for (const wake of this.#waiting.splice(0)) wake();
    }

    #changed(): Promise<void> {
        return new Promise((wake) => this.#waiting.push(wake));
    }

    receive(part: { status: number; headers: [string, string][]; body: WireBody }): void {
        this.status = part.status;
        this.headers = new Headers(part.headers);
        this.#text += this.#decoder.decode(decodeBody(part.body), { stream: true }).replaceAll("\r", "");
        this.#notify();
    }

    end(error?: Error): void {
        this.#hasEnded = true;
        this.#error = error;
        this.#notify();
    }

    // Waits for the head of the response.
    async open(): Promise<this> {
        while (this.status === 0 && !this.#hasEnded) await this.#changed();
        if (this.status === 0 && this.#error !== undefined) throw this.#error;
        return this;
    }

    async next(): Promise<ServerSentEvent | undefined> {
        for (;;) {
            const end = this.#text.indexOf("\n\n");
            if (end >= 0) {
                const event = parseEvent(this.#text.slice(0, end));
                this.#text = this.#text.slice(end + 2);
                if (event !== undefined) return event;
            } else if (this.#error !== undefined) throw this.#error;
            else if (this.#hasEnded) return undefined;
            else await this.#changed();
        }
    }

    async close(): Promise<void> {
        await ask({ op: "disconnect", id: this.#id });
        this.end();
    }
}

// Returns undefined for a block without data, such as a comment.
function parseEvent(block: string): ServerSentEvent | undefined {
    const data: string[] = [];
    const fields: { event?: string; id?: string } = {};
    for (const line of block.split("\n")) {
        const [, name, value = ""] = /^([^:]*)(?:: ?(.*))?$/s.exec(line) ?? [];
        if (name === "data") data.push(value);
        else if (name === "event" || name === "id") fields[name] = value;
    }
    return data.length > 0 ? { data: data.join("\n"), ...fields } : undefined;
}
