// Reads a body as a whole. One that comes from the host and is not small is collected outside the
// heap, within the body budget: src/script/host/host_collector.c.

import { resume } from "../async_context";
import { joinBytes } from "../bytes";
import { currentContext, isCurrent, nextTicket, putWaiting, requireCurrent } from "../current";
import { host, Num, Side, type JsonSource } from "../host";
import { RejectionError } from "../reject";
import { keepForFetch } from "../request_end";
import type { BodyOrigin } from "./body_origin";
import type { Source } from "./pump";
import type { Whole } from "./whole_stream";

export const UNCOUNTED_MAX = 16384; // BODY_BUDGET_FREE

// The form in which the caller uses a body.
export type Use = "bytes" | "text" | "json";

const FORMS = { bytes: 0, text: 1, json: 2 }; // enum host_stream_form

class TooLargeError extends TypeError {}

export const requestTooLarge = (text: string): Error => new RejectionError(413, "module_body_too_large", text);

// Takes the result of host.bodyText() for the request.
export function requireDecoded<T>(text: T | null): T {
    if (text === null) throw requestTooLarge("the decompressed request body is larger than the module's body limit");
    return text;
}

const tooLarge = (origin: BodyOrigin | undefined, text: string): Error => (origin?.side === Side.Request ? requestTooLarge(text) : new TooLargeError(text));

// Returns true if readAll() has failed at the body limit.
export const isTooLarge = (error: unknown): error is Error => error instanceof TooLargeError || (RejectionError.is(error) && error.status === 413);

// Returns undefined at the end.
export function chunkOf({ done, value }: { done: boolean; value?: unknown }): Uint8Array | undefined {
    if (done) return undefined;
    if (value instanceof ArrayBuffer) return new Uint8Array(value);
    if (!(value instanceof Uint8Array)) throw new TypeError("a chunk of the body is not a Uint8Array");
    return value;
}

// Resolves when there is memory to read on; after null, to parse the body as JSON.
function add(origin: BodyOrigin, id: number, chunk: Uint8Array | number | null): Promise<void> {
    let isWaiting = false as boolean;
    const granted = new Promise<void>((resolve, reject) => {
        const ticket = nextTicket();
        const fail = (text: string) => reject(new TypeError(text));
        const added = host.collectorAdd(origin.handle, id, chunk, ticket);
        if (added === true) resolve();
        else if (added !== false) reject(tooLarge(origin, added));
        else {
            origin.abort = reject;
            putWaiting(origin.handle, ticket, { settle: () => resolve(), fail, abort: reject });
            isWaiting = true;
        }
    });
    const end = (): undefined => (origin.waiting = undefined);
    if (isWaiting) keepForFetch((origin.waiting = granted.then(end, end)));
    return granted;
}

// Resolves when the heap has room for the values of a JSON body (src/script/limits/script_values.h).
export function roomFor(handle: number, ticket: number): Promise<void> {
    const room = new Promise<void>((resolve, reject) => {
        putWaiting(handle, ticket, { settle: () => resolve(), fail: (text) => reject(new TypeError(text)), abort: reject });
    });
    keepForFetch(room);
    return room;
}

// Returns JSON that no collector has read, once it may be parsed.
export function admit(json: Uint8Array, origin: BodyOrigin | undefined): Uint8Array | Promise<Uint8Array> {
    const handle = requireCurrent("a body");
    const ticket = nextTicket();
    return host.valuesReserve(handle, json, origin?.side, ticket) ? json : roomFor(handle, ticket).then(() => json);
}

// Reads the rest of a body, whose start is first, into that collector.
async function collect(source: Source, origin: BodyOrigin, id: number, first: Uint8Array | number, use: Use): Promise<Whole | JsonSource> {
    const saved = currentContext();
    const stop = (error: unknown): never => {
        Promise.resolve(source.cancel(error)).catch(() => {});
        throw error;
    };
    try {
        for (let chunk: Uint8Array | ArrayBuffer | number | undefined = first; chunk !== undefined; ) {
            resume(await add(origin, id, chunk instanceof ArrayBuffer ? new Uint8Array(chunk) : chunk).catch(stop), saved);
            chunk = source.peek !== undefined ? resume(await source.peek(), saved) : chunkOf(resume(await source.read(), saved));
        }
        if (use === "json") resume(await add(origin, id, null), saved);
        const whole = host.collectorTake(origin.handle, id, FORMS[use]);
        return whole instanceof ArrayBuffer ? new Uint8Array(whole) : whole;
    } finally {
        origin.abort = undefined;
        host.collectorClose(origin.handle, id);
    }
}

const aboveMax = (origin: BodyOrigin | undefined, max: number): Error => tooLarge(origin, `the body is larger than ${max} bytes (limits.module_body_max)`);

// Reads it to its end, within what a module may collect. Without an origin, a module produces it.
// Unless it is used as bytes, the result may be decoded already. Decoded JSON has its long numbers marked.
export function readAll(source: Source, origin?: BodyOrigin): Promise<Uint8Array>;
export function readAll(source: Source, origin: BodyOrigin | undefined, use: "bytes" | "text"): Promise<Whole>;
export function readAll(source: Source, origin: BodyOrigin | undefined, use: Use): Promise<Whole | JsonSource>;
export async function readAll(source: Source, origin?: BodyOrigin, use: Use = "bytes"): Promise<Whole | JsonSource> {
    const max = host.number(requireCurrent("a body"), Num.BodyMax);
    const pieces: Uint8Array[] = [];
    const saved = currentContext();
    let uncounted = origin !== undefined && isCurrent(origin.handle) ? origin : undefined;
    let length = 0;
    const gathering = uncounted !== undefined && uncounted.length <= UNCOUNTED_MAX ? source.gather?.(FORMS[use], Math.min(max, UNCOUNTED_MAX)) : undefined;
    const gathered = gathering === undefined ? undefined : resume(await gathering, saved);
    const peeked = typeof gathered === "number" ? gathered : undefined;
    if (gathered instanceof ArrayBuffer) {
        if (gathered.byteLength <= Math.min(max, UNCOUNTED_MAX)) return new Uint8Array(gathered);
        if (gathered.byteLength > max) throw aboveMax(origin, max);
        return use === "json" ? resume(await admit(new Uint8Array(gathered), origin), saved) : new Uint8Array(gathered);
    }
    if (gathered !== undefined && typeof gathered !== "number") return gathered;
    for (;;) {
        if (uncounted !== undefined && (peeked !== undefined || Math.max(length, uncounted.length) > UNCOUNTED_MAX)) {
            uncounted.source?.ensureOpen(); // the host may not give it after a wait
            // The first reader has reserved memory for the clones too.
            const isCounted = uncounted.counted !== undefined && resume(await uncounted.counted, saved);
            const { handle, side, copies } = uncounted;
            const id = isCounted ? undefined : host.collectorOpen(handle, side, uncounted.length, max, copies);
            if (id !== undefined) {
                const first = peeked ?? (pieces.length === 1 ? (pieces.pop() as Uint8Array) : joinBytes(pieces.splice(0)));
                const whole = collect(source, uncounted, id, first, use);
                uncounted.counted = whole.then(() => true, () => false);
                return resume(await whole, saved);
            }
            uncounted = undefined;
        }
        const chunk = chunkOf(resume(await source.read(), saved));
        if (chunk === undefined) {
            const whole = joinBytes(pieces.splice(0)); // not what may still be the producer's
            return use === "json" && length > UNCOUNTED_MAX ? resume(await admit(whole, origin), saved) : whole;
        }
        length += chunk.length;
        if (length > max) {
            const error = aboveMax(origin, max);
            void source.cancel(error);
            throw error;
        }
        pieces.push(chunk);
    }
}
