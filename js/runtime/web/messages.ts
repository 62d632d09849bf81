// MessageChannel, MessagePort and MessageEvent (HTML standard, section 9.4), within one context.
// Messages arrive in microtasks, so they also work in top-level code.

import { structuredClone } from "./clone";
import { Event, EventTarget } from "./events";

void (globalThis as unknown as { Event: unknown }).Event; // gives the base classes their public form

interface MessageEventInit {
    data?: unknown;
    origin?: unknown;
    lastEventId?: unknown;
    ports?: Iterable<MessagePort>;
}

const DEFAULTS = { origin: "", lastEventId: "", ports: Object.freeze<MessagePort[]>([]) };

export let messageEvent: (data: unknown) => MessageEvent;

export class MessageEvent extends Event {
    #data: unknown = null;
    readonly #rest = DEFAULTS;

    constructor(...args: [type?: unknown, init?: MessageEventInit | null]) {
        super(...(args as [unknown]));
        if (args[1] === undefined || args[1] === null) return;
        const { data = null, origin = "", lastEventId = "", ports = [] } = args[1];
        this.#data = data;
        this.#rest = { origin: String(origin), lastEventId: String(lastEventId), ports: Object.freeze([...ports]) };
    }

    static {
        messageEvent = (data) => {
            const event = new MessageEvent("message");
            event.#data = data;
            return event;
        };
    }

    get data(): unknown {
        return this.#data;
    }

    get origin(): string {
        return this.#rest.origin;
    }

    get lastEventId(): string {
        return this.#rest.lastEventId;
    }

    get source(): null {
        return null;
    }

    get ports(): readonly MessagePort[] {
        return this.#rest.ports;
    }
}

type Handler = (event: Event) => void;

const constructorToken = {};
let entangle: (a: MessagePort, b: MessagePort) => void;

export class MessagePort extends EventTarget {
    #peer: MessagePort | undefined;
    #queue: unknown[] | undefined = []; // undefined: started
    #onmessage: Handler | null = null;
    #isListening = false;

    constructor(given?: unknown) {
        if (given !== constructorToken) throw new TypeError("Illegal constructor");
        super();
    }

    static {
        entangle = (a, b) => {
            a.#peer = b;
            b.#peer = a;
        };
    }

    #receive(data: unknown): void {
        if (this.#queue !== undefined) this.#queue.push(data);
        else void Promise.resolve().then(() => this.dispatchEvent(new MessageEvent("message", { data })));
    }

    postMessage(message?: unknown, options?: unknown): void {
        const data = structuredClone(message, (Array.isArray(options) ? { transfer: options } : options) as undefined);
        if (this.#peer !== undefined) this.#peer.#receive(data);
    }

    start(): void {
        const queued = this.#queue ?? [];
        this.#queue = undefined;
        for (const data of queued) this.#receive(data);
    }

    close(): void {
        if (this.#peer !== undefined) this.#peer.#peer = undefined;
        this.#peer = undefined;
    }

    get onmessage(): Handler | null {
        return this.#onmessage;
    }

    set onmessage(handler: unknown) {
        this.#onmessage = typeof handler === "function" ? (handler as Handler) : null;
        if (!this.#isListening) this.addEventListener("message", (event: Event) => this.#onmessage?.(event));
        this.#isListening = true;
        this.start();
    }
}

export class MessageChannel {
    readonly #port1 = new MessagePort(constructorToken);
    readonly #port2 = new MessagePort(constructorToken);

    constructor() {
        entangle(this.#port1, this.#port2);
    }

    get port1(): MessagePort {
        return this.#port1;
    }

    get port2(): MessagePort {
        return this.#port2;
    }
}
