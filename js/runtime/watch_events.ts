// upstream().watchEvents(): the proxy frames the events (src/proxy/request/modules/body/module_events.c), and
// makes a call of its own for each one that is selected.

import { drain, isThenable, settled } from "./budget";
import { currentRequest } from "./current";
import { describeUncaught } from "./error_report";
import { host, Outcome } from "./host";
import { namesText } from "./json_members";

export type OnEvent = (event: unknown, isOpening: boolean) => unknown;

const DROP = "drop";
const HOLD = "hold";
const OPENING_MARK = "?"; // precedes the data for onOpening (first_event.c)
const END_MARK = "."; // the body has ended while onOpening held it

function decideOpening(event: unknown, result: unknown): typeof DROP | undefined {
    if (isThenable(result)) throw new TypeError("onOpening must not return a promise");
    return result === HOLD && event !== undefined ? DROP : undefined; // the proxy only tells whether there is a result
}

// Returns the callback.
export function watchEvents(handle: number, options: unknown): OnEvent {
    const { member, only, onEvent, onOpening, redact = "" } = (options ?? {}) as Record<string, unknown>;
    if (typeof onEvent !== "function") throw new TypeError("watchEvents() needs the function onEvent");
    if (onOpening !== undefined && typeof onOpening !== "function") throw new TypeError("onOpening must be a function");
    if (typeof redact !== "string") throw new TypeError("redact must be a string");
    const members = namesText(typeof member === "string" ? [member] : member, "member");
    host.watchEvents(handle, members, only === undefined ? "" : namesText(only, "only"), redact, onOpening !== undefined);
    return (event, isOpening) => (isOpening ? decideOpening(event, onOpening?.(event)) : onEvent(event));
}

export function runEvent(handle: number, call: number, onEvent: OnEvent, text: string): Outcome | string {
    const fail = (error: unknown): void => host.done(handle, call, Outcome.Threw, describeUncaught(error));
    const isEnd = text === END_MARK;
    const isOpening = isEnd || text.startsWith(OPENING_MARK);
    let event: unknown;
    try {
        if (!isEnd) event = JSON.parse(isOpening ? text.slice(1) : text);
    } catch {
        if (!isOpening) return Outcome.Done; // the framer does not look into strings
        event = text.slice(1);
    }
    try {
        const value = onEvent(event, isOpening);
        if (isThenable(value)) {
            const done = (result: unknown): void => host.done(handle, call, Outcome.Done, result === DROP ? DROP : undefined);
            settled((currentRequest().call = Promise.resolve(value)), done, fail);
        }
        drain();
        if (isThenable(value)) return Outcome.Parked;
        return value === DROP ? DROP : Outcome.Done;
    } catch (error) {
        fail(error);
        return Outcome.Threw;
    }
}
