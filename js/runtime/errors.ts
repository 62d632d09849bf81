// Where in the source an error comes from, and how it reads in a log line.

import { originalPosition } from "../shared/mappings";

// An error that carries a message for users and needs no class name before it.
export class GatewayError extends Error {
    override name = "GoError"; // DGate 1's name for it

    get value(): string {
        return this.message;
    }
}

// Node's codes for the errors of fetch(), which have no such property themselves.
export const fetchErrorCodes = new WeakMap<Error, string>();

export interface Source {
    name: string; // the path of a site's file, or else the module's name
    id: string; // for the host
    mappings: string;
    places?: Map<string, string>; // that were asked for: the mappings of a bundle are long
}

const PLACES_MAX = 100;

// As they were before any module could change them.
const NativeError = Error as ErrorConstructor & { stackTraceLimit?: number; captureStackTrace: (target: object, above: unknown) => void };
const captureStack = NativeError.captureStackTrace;

// By the URL that a module's code was evaluated under.
const sources = new Map<string, Source>();

// Places by the stack of a call: a line of the log is written again and again.
const calls = new Map<string, string>();

// The wrapper around a module's code takes this many lines before it.
const LINES_BEFORE = 1;

export function addSource(url: string, source: Source): void {
    calls.clear();
    sources.set(url, source);
}

export function removeSource(url: string): void {
    calls.clear();
    sources.delete(url);
}

function findPlace(source: Source, line: number, column: number | undefined): string {
    const at = originalPosition(source.mappings, line - LINES_BEFORE, column);
    if (at === undefined) return source.name;
    const isOwn = at.file === undefined || `/${source.name}`.endsWith(`/${at.file}`);
    const file = isOwn ? source.name : `${source.name}:${at.file}`;
    return `${file}:${at.line}:${at.column}`;
}

function place(url: string, line: number, column: number | undefined): string | undefined {
    const source = sources.get(url);
    if (source === undefined || source.mappings === "") return undefined; // not a file of the user's
    const key = `${line}:${column}`;
    const places = (source.places ??= new Map<string, string>());
    let found = places.get(key);
    if (found === undefined) {
        if (places.size >= PLACES_MAX) places.clear();
        places.set(key, (found = findPlace(source, line, column)));
    }
    return found;
}

// "module:line:column" of one line of a stack, "function@url:line:column".
function framePlace(frame: string): string | undefined {
    const match = /^(?:.*?@)?(.*):(\d+):(\d+)$/.exec(frame);
    return match === null ? undefined : place(match[1] as string, Number(match[2]), Number(match[3]));
}

function frames(error: Error): string[] {
    return typeof error.stack === "string" ? error.stack.split("\n") : [];
}

function firstPlace(lines: readonly string[]): string | undefined {
    for (const frame of lines) {
        const found = framePlace(frame);
        if (found !== undefined) return found;
    }
    return undefined;
}

function where(error: Error): string | undefined {
    // A syntax error has its place in itself: its stack is only where evaluation began.
    const own = error as { sourceURL?: unknown; line?: unknown };
    if (error instanceof SyntaxError && typeof own.sourceURL === "string") {
        const found = place(own.sourceURL, Number(own.line), undefined);
        if (found !== undefined) return found;
    }
    return firstPlace(frames(error));
}

// "module:3:15", of an error that comes from a module; else "". Never throws.
export function placeOf(error: unknown): string {
    try {
        return (error instanceof Error && where(error)) || "";
    } catch {
        return "";
    }
}

// The one that calls may be an engine's function, as in list.forEach(console.log).
const CALL_FRAMES = 2;

// Who called f. What a module has set comes back as it was.
function shortStack(f: unknown): string {
    const called = { stack: "" };
    const { stackTraceLimit } = NativeError;
    NativeError.stackTraceLimit = CALL_FRAMES;
    captureStack(called, f);
    NativeError.stackTraceLimit = stackTraceLimit;
    return called.stack;
}

// The place in a module where f was called, which runs now; "" when it is not known. Never throws.
export function placeOfCall(f: unknown): string {
    try {
        const stack = shortStack(f);
        let found = calls.get(stack);
        if (found === undefined) {
            if (calls.size >= PLACES_MAX) calls.clear();
            calls.set(stack, (found = firstPlace(stack.split("\n")) ?? ""));
        }
        return found;
    } catch {
        return "";
    }
}

export function headline(error: unknown): string {
    if (!(error instanceof Error)) return typeof error === "string" ? error : safeString(error);
    const name = error instanceof GatewayError ? "" : String(error.name);
    const message = String(error.message);
    return name === "" ? message : message === "" ? name : `${name}: ${message}`;
}

function safeString(value: unknown): string {
    if (typeof value === "object" && value !== null) {
        const text = JSON.stringify(value) as string | undefined;
        if (text !== undefined) return text;
    }
    return String(value);
}

// What a value is, where something else was expected. Never throws.
export function typeOf(value: unknown): string {
    try {
        if (value === null || value === undefined) return String(value);
        if (typeof value === "object") return `an object of type ${value.constructor?.name ?? "Object"}`;
        return `a ${typeof value}`;
    } catch {
        return "an object";
    }
}

// "module:3:15: TypeError: x is not a function". Never throws.
export function describe(error: unknown): string {
    try {
        const at = error instanceof Error ? where(error) : undefined;
        return at === undefined ? headline(error) : `${at}: ${headline(error)}`;
    } catch {
        return "an error that cannot be shown";
    }
}

// For texts that go where a NUL would end them.
export function describeLine(error: unknown): string {
    return describe(error).replace(/\0/g, "\\u0000");
}

// The frames that are in modules: the function ("" when it has no name) and its place in the source.
export function modulePlaces(error: Error, max = Infinity): { name: string; at: string }[] {
    const places = [];
    for (const frame of frames(error)) {
        if (places.length >= max) break;
        const at = framePlace(frame);
        if (at !== undefined) places.push({ name: frame.slice(0, Math.max(0, frame.indexOf("@"))), at });
    }
    return places;
}

function moduleOfStack(error: Error): string {
    for (const frame of frames(error)) {
        const url = /^(?:.*?@)?(.*):\d+:\d+$/.exec(frame)?.[1];
        const source = url === undefined ? undefined : sources.get(url);
        if (source !== undefined) return source.id;
    }
    return "";
}

// The module that an error comes from, as far as its stack tells; else "". Never throws.
export function moduleOf(error: unknown): string {
    try {
        return error instanceof Error ? moduleOfStack(error) : "";
    } catch {
        return "";
    }
}
