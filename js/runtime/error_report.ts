// Error reports for logs: the message, the code, the frames in modules, and the errors behind it. They never reach a client.

import { describe, describeLine, headline, modulePlaces, typeOf } from "./errors";

const FRAMES_MAX = 10;
const INNER_FRAMES_MAX = 3;
const INNER_MAX = 8; // causes and members of "errors", at all depths together
const MEMBERS_MAX = 5; // of one list or object
const INNER_TEXT_MAX = 300;
const DETAILS_MAX = 3000;

const cut = (text: string, max: number): string => (text.length > max ? `${text.slice(0, max)}...` : text);
const isPrimitive = (value: unknown): boolean => Object(value) !== value;

// Nested objects are left out: those of an HTTP client hold the request with its credentials.
function describeValue(value: unknown): string {
    if (isPrimitive(value)) return String(value);
    if (Object.getPrototypeOf(value) !== Object.prototype) return typeOf(value);
    const members = Object.entries(value as object).filter(([, member]) => isPrimitive(member));
    return `{${members.slice(0, MEMBERS_MAX).map(([name, member]) => `${name}: ${String(member)}`).join(", ")}}`;
}

function describeInner(value: unknown, seen: unknown[]): string {
    if (seen.length > INNER_MAX || (value instanceof Error && seen.includes(value))) return "...";
    seen.push(value);
    if (!(value instanceof Error)) return cut(describeValue(value), INNER_TEXT_MAX);
    return cut(headline(value), INNER_TEXT_MAX) + details(value, INNER_FRAMES_MAX, seen);
}

// The stack, code and causes. A getter that throws ends the text.
function details(error: Error, framesMax: number, seen: unknown[] = [error]): string {
    let text = "";
    try {
        for (const { name, at } of modulePlaces(error, framesMax)) text += name === "" ? ` at ${at}` : ` at ${name} (${at})`;
        const { code, cause, errors } = error as { code?: unknown; cause?: unknown; errors?: unknown };
        if (code && isPrimitive(code)) text += ` [code: ${cut(String(code), INNER_TEXT_MAX)}]`;
        if (cause !== undefined) text += ` [cause: ${describeInner(cause, seen)}]`;
        if (Array.isArray(errors) && errors.length > 0) {
            const shown = errors.slice(0, MEMBERS_MAX).map((member) => describeInner(member, seen));
            if (errors.length > MEMBERS_MAX) shown.push(`${errors.length - MEMBERS_MAX} more`);
            text += ` [errors: ${shown.join("; ")}]`;
        }
    } catch {
        text += " ...";
    }
    return cut(text, DETAILS_MAX);
}

// "TypeError: x at f (module:3:15) [cause: ...]". Never throws, though a proxy may when it is asked what it is.
export function describeAll(error: unknown): string {
    try {
        return error instanceof Error ? headline(error) + details(error, FRAMES_MAX) : describe(error);
    } catch {
        return describe(error);
    }
}

// describe() with the details, for an error that fails a call. That already has the place of a single frame. Never throws.
export function describeUncaught(error: unknown): string {
    try {
        if (!(error instanceof Error)) return describeLine(error);
        return describeLine(error) + describeLine(details(error, modulePlaces(error, 2).length > 1 ? FRAMES_MAX : 0));
    } catch {
        return describeLine(error);
    }
}
