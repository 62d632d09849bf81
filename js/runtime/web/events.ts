// Event, CustomEvent and EventTarget (DOM standard, section 2), for targets that are in no tree.

import { logLine } from "../console";
import { describeUncaught } from "../error_report";
import { Level } from "../host";
import { toolHook } from "../tool_hook";
import { domException } from "./dom_exception";
import { performance } from "./performance";

interface EventInit {
    bubbles?: unknown;
    cancelable?: unknown;
    composed?: unknown;
}

type Callback = ((event: Event) => unknown) | { handleEvent?: unknown };

interface Signal {
    readonly aborted: boolean;
    addEventListener(type: string, callback: () => void): void;
    removeEventListener(type: string, callback: () => void): void;
}

interface Listener {
    type: string;
    callback: Callback;
    capture: boolean;
    once: boolean;
    passive: boolean;
    removed: boolean;
    forget: (() => void) | undefined; // takes it from its signal
}

function requireDictionary(value: unknown): object {
    if (value === undefined || value === null) return {};
    if (typeof value !== "object" && typeof value !== "function") throw new TypeError("options must be an object");
    return value;
}

type OnResult = (result: unknown) => void;

function call(callback: Callback, target: EventTarget, event: Event, onResult: OnResult | undefined): void {
    try {
        const result = typeof callback === "function" ? callback.call(target, event) : (callback as { handleEvent: (event: Event) => unknown }).handleEvent(event);
        if (result !== undefined) onResult?.(result);
    } catch (error) {
        logLine(Level.Error, "", `in an event listener: ${describeUncaught(error)}`, error);
        toolHook.lost?.(error);
    }
}

let isEvent: (value: unknown) => value is Event;
let dispatch: (event: Event, target: EventTarget, isTrusted: boolean, onResult?: OnResult) => boolean;

// The engine keeps six fields in an object, and needs further allocations for more. Each WebSocket message is an event.
const enum Flag {
    Bubbles = 1,
    Cancelable = 2,
    Composed = 4,
    Trusted = 8,
    Stopped = 16,
    StoppedNow = 32,
    Canceled = 64,
    Passive = 128,
    Dispatched = 256,
}

export class Event {
    #type: string;
    #flags = 0;
    readonly #timeStamp = performance.now();
    #target: EventTarget | null = null;

    constructor(...args: [type?: unknown, init?: EventInit | null]) {
        if (args.length === 0) throw new TypeError("an event needs a type");
        const init = args[1] === undefined ? undefined : (requireDictionary(args[1]) as EventInit);
        this.#type = `${args[0] as string}`;
        if (init !== undefined) this.#flags = (init.bubbles ? Flag.Bubbles : 0) | (init.cancelable ? Flag.Cancelable : 0) | (init.composed ? Flag.Composed : 0);
    }

    static {
        isEvent = (value): value is Event => typeof value === "object" && value !== null && #type in value;
        dispatch = (event, target, isTrusted, onResult) => {
            if (event.#has(Flag.Dispatched)) throw domException("InvalidStateError", "the event is already being dispatched");
            event.#flags = (event.#flags & ~Flag.Trusted) | Flag.Dispatched | (isTrusted ? Flag.Trusted : 0);
            event.#target = target;
            const listeners = listenersOf(target);
            event.#tellAll(listeners, true, target, onResult);
            event.#tellAll(listeners, false, target, onResult);
            event.#flags &= ~(Flag.Dispatched | Flag.Stopped | Flag.StoppedNow);
            return !event.#has(Flag.Canceled);
        };
    }

    #has(flag: Flag): boolean {
        return (this.#flags & flag) !== 0;
    }

    #tellAll(listeners: Listener[], capture: boolean, target: EventTarget, onResult: OnResult | undefined): void {
        if (this.#has(Flag.Stopped)) return;
        for (let i = 0; i < listeners.length && !this.#has(Flag.StoppedNow); i++) {
            const listener = listeners[i] as Listener;
            if (listener.capture !== capture || listener.type !== this.#type || listener.removed) continue;
            if (listener.once) removeListener(target, listener);
            if (listener.passive) this.#flags |= Flag.Passive;
            call(listener.callback, target, this, onResult);
            this.#flags &= ~Flag.Passive;
        }
    }

    get type(): string {
        return this.#type;
    }

    get target(): EventTarget | null {
        return this.#target;
    }

    get srcElement(): EventTarget | null {
        return this.#target;
    }

    get currentTarget(): EventTarget | null {
        return this.#has(Flag.Dispatched) ? this.#target : null;
    }

    get eventPhase(): number {
        return this.#has(Flag.Dispatched) ? PHASES.AT_TARGET : PHASES.NONE;
    }

    get bubbles(): boolean {
        return this.#has(Flag.Bubbles);
    }

    get cancelable(): boolean {
        return this.#has(Flag.Cancelable);
    }

    get composed(): boolean {
        return this.#has(Flag.Composed);
    }

    get defaultPrevented(): boolean {
        return this.#has(Flag.Canceled);
    }

    get isTrusted(): boolean {
        return this.#has(Flag.Trusted);
    }

    get timeStamp(): number {
        return this.#timeStamp;
    }

    get returnValue(): boolean {
        return !this.#has(Flag.Canceled);
    }

    set returnValue(value: unknown) {
        if (!value) this.preventDefault();
    }

    get cancelBubble(): boolean {
        return this.#has(Flag.Stopped);
    }

    set cancelBubble(value: unknown) {
        if (value) this.#flags |= Flag.Stopped;
    }

    composedPath(): EventTarget[] {
        return this.#has(Flag.Dispatched) ? [this.#target as EventTarget] : [];
    }

    preventDefault(): void {
        if (this.#has(Flag.Cancelable) && !this.#has(Flag.Passive)) this.#flags |= Flag.Canceled;
    }

    stopPropagation(): void {
        this.#flags |= Flag.Stopped;
    }

    stopImmediatePropagation(): void {
        this.#flags |= Flag.Stopped | Flag.StoppedNow;
    }

    initEvent(type?: unknown, bubbles?: unknown, cancelable?: unknown): void {
        if (this.#has(Flag.Dispatched)) return;
        this.#type = `${type as string}`;
        this.#flags = (this.#flags & Flag.Composed) | (bubbles ? Flag.Bubbles : 0) | (cancelable ? Flag.Cancelable : 0);
        this.#target = null;
    }
}

const PHASES = { NONE: 0, CAPTURING_PHASE: 1, AT_TARGET: 2, BUBBLING_PHASE: 3 };
for (const [name, value] of Object.entries(PHASES))
    for (const owner of [Event, Event.prototype]) Object.defineProperty(owner, name, { value, enumerable: true });

export class CustomEvent extends Event {
    readonly #detail: unknown;

    constructor(...args: [type?: unknown, init?: (EventInit & { detail?: unknown }) | null]) {
        super(...args);
        this.#detail = args[1]?.detail ?? null;
    }

    get detail(): unknown {
        return this.#detail;
    }
}

function requireCallback(callback: unknown): Callback | null {
    if (callback === null || callback === undefined) return null;
    if (typeof callback !== "function" && typeof callback !== "object")
        throw new TypeError("a listener must be a function, or an object with handleEvent()");
    return callback as Callback;
}

function requireSignal(signal: unknown): Signal | undefined {
    if (signal === undefined) return undefined;
    const s = signal as Partial<Signal> | null;
    if (typeof s?.aborted !== "boolean" || typeof s.addEventListener !== "function")
        throw new TypeError("signal is not an AbortSignal");
    return s as Signal;
}

const isCapture = (options: unknown): boolean =>
    Boolean(typeof options === "object" && options !== null ? (options as { capture?: unknown }).capture : options);

let listenersOf: (target: EventTarget) => Listener[];
let removeListener: (target: EventTarget, listener: Listener) => void;

export class EventTarget {
    #listeners: Listener[] = []; // another array with each change

    static {
        listenersOf = (target) => target.#listeners;
        removeListener = (target, listener) => {
            listener.removed = true;
            listener.forget?.();
            target.#listeners = target.#listeners.filter((l) => l !== listener);
        };
    }

    #find(type: unknown, callback: Callback, capture: boolean): Listener | undefined {
        return this.#listeners.find((l) => l.type === type && l.callback === callback && l.capture === capture);
    }

    addEventListener(...args: unknown[]): void {
        if (args.length < 2) throw new TypeError("addEventListener() takes a type and a listener");
        const type = `${args[0] as string}`;
        const callback = requireCallback(args[1]);
        const options = (typeof args[2] === "object" && args[2] !== null ? args[2] : {}) as Record<string, unknown>;
        const capture = isCapture(args[2]);
        const signal = requireSignal(options.signal);
        if (callback === null || signal?.aborted === true || this.#find(type, callback, capture) !== undefined) return;
        const [once, passive] = [Boolean(options.once), Boolean(options.passive)];
        const listener: Listener = { type, callback, capture, once, passive, removed: false, forget: undefined };
        this.#listeners = [...this.#listeners, listener];
        if (signal === undefined) return;
        const remove = () => removeListener(this, listener);
        listener.forget = () => signal.removeEventListener("abort", remove);
        signal.addEventListener("abort", remove);
    }

    removeEventListener(...args: unknown[]): void {
        if (args.length < 2) throw new TypeError("removeEventListener() takes a type and a listener");
        const callback = requireCallback(args[1]);
        const found = callback === null ? undefined : this.#find(`${args[0] as string}`, callback, isCapture(args[2]));
        if (found !== undefined) removeListener(this, found);
    }

    dispatchEvent(event?: unknown): boolean {
        if (!isEvent(event)) throw new TypeError("dispatchEvent() takes an Event");
        return dispatch(event, this, false);
    }
}

// An event of the runtime's own.
export function fire(target: EventTarget, type: string): void {
    dispatch(new Event(type), target, true);
}

// Like fire(). onResult gets what each listener returns.
export function fireEvent(target: EventTarget, event: Event, onResult: OnResult): void {
    dispatch(event, target, true, onResult);
}
