// upstream().watchEvents(): the proxy frames the events (src/proxy/modules/module_events.c), and
// makes a call of its own for each one that is selected.

import { drain, isThenable, settled } from "./budget";
import { currentRequest } from "./current";
import { describe } from "./errors";
import { host, Outcome } from "./host";
import { namesText } from "./json_members";

export type OnEvent = (event: unknown) => unknown;

const DROP = "drop";

// Returns the callback.
export function watchEvents(handle: number, options: unknown): OnEvent {
    const { member, only, onEvent } = (options ?? {}) as Record<string, unknown>;
    if (typeof onEvent !== "function") throw new TypeError("watchEvents() needs the function onEvent");
    const members = namesText(typeof member === "string" ? [member] : member, "member");
    host.watchEvents(handle, members, only === undefined ? "" : namesText(only, "only"));
    return onEvent as OnEvent;
}

export function runEvent(handle: number, call: number, onEvent: OnEvent, text: string): Outcome | string {
    const fail = (error: unknown): void => host.done(handle, call, Outcome.Threw, describe(error));
    let event: unknown;
    try {
        event = JSON.parse(text);
    } catch {
        return Outcome.Done; // the framer does not look into strings
    }
    try {
        const value = onEvent(event);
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
