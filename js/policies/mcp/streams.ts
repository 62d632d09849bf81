// Response streams that stay open while a tool or a server is quiet.

import type { Ctx } from "./options";

const HEARTBEAT_MS = 15_000;
const COMMENT = ":\n\n";
export const CALL_MAX_MS = 3_600_000;
export const EVENT_MAX = 8 * 1024 * 1024;
export const STARTED = "policies.mcp.started";

export const isEventStream = (upstream: DGateUpstream): boolean => /^text\/event-stream/i.test(upstream.headers.get("Content-Type"));
export const eventOf = (message: string): string => `event: message\ndata: ${message}\n\n`;

/** Returns the time after which a call must end, if it is to respond before totalTimeout aborts it. */
export function timeLeft(ctx: Ctx): number | undefined {
    const total = (ctx.route().totalTimeout || ctx.service()?.totalTimeout || 0) / 1e6;
    if (total === 0) return undefined;
    return Math.max(0, total - Math.min(1000, total / 5) - (Date.now() - (ctx.get<number>(STARTED) as number)));
}

interface Relay {
    /** Returns what to send for a chunk, or for the end. */
    pass(chunk: Uint8Array | undefined): Uint8Array | undefined | Promise<Uint8Array | undefined>;
    isBetweenEvents(): boolean;
    /** Returns the end of a stream that has failed, or undefined to abort it. */
    recover?(error: unknown): string | undefined;
    timeout?: number | undefined;
}

/** Comments keep limits.module_idle_ms from ending the stream, so only the service's timeouts apply. */
export function relayEvents(body: ReadableStream<Uint8Array>, relay: Relay): ReadableStream<Uint8Array> {
    const reader = body.getReader();
    let heartbeat: ReturnType<typeof setInterval>;
    let deadline: ReturnType<typeof setTimeout> | undefined;
    let isOpen = true;
    const stop = (): void => {
        isOpen = false;
        clearInterval(heartbeat);
        if (deadline !== undefined) clearTimeout(deadline);
        reader.cancel().catch(() => undefined);
    };
    const fail = (controller: ReadableStreamDefaultController<Uint8Array>, error: unknown): void => {
        if (!isOpen) return;
        const end = relay.recover?.(error);
        stop();
        if (end === undefined) return controller.error(error);
        controller.enqueue(Buffer.from(end));
        controller.close();
    };
    return new ReadableStream<Uint8Array>({
        start(controller) {
            heartbeat = setInterval(() => {
                if (relay.isBetweenEvents() && (controller.desiredSize ?? 0) > 0) controller.enqueue(Buffer.from(COMMENT));
            }, HEARTBEAT_MS);
            if (relay.timeout !== undefined) deadline = setTimeout(() => fail(controller, new Error("totalTimeout has passed")), relay.timeout);
        },
        async pull(controller) {
            try {
                for (let output; output === undefined; ) {
                    const { done, value } = await reader.read();
                    if (!isOpen) return;
                    output = await relay.pass(value);
                    if (!isOpen) return;
                    if (output !== undefined) controller.enqueue(output);
                    if (!done) continue;
                    stop();
                    return controller.close();
                }
            } catch (error) {
                fail(controller, error);
            }
        },
        cancel: stop,
    });
}

type Rewrite = (text: string) => string | Promise<string>;

const tooLarge = (marker: string): Error => new RangeError(`a message of the server is larger than 8 MiB, and contains ${marker}`);

interface Rewriting {
    rewrite: Rewrite;
    /** An event without this text needs no rewriting, so it may be larger than EVENT_MAX. */
    marker: string;
    /** The stream ends normally if the server's fails between events. */
    endsQuietly: boolean;
}

/** Passes each complete event through rewrite, with LF as its line end. */
export function rewriteEvents(body: ReadableStream<Uint8Array>, { rewrite, marker, endsQuietly }: Rewriting): ReadableStream<Uint8Array> {
    const decoder = new TextDecoder();
    let pending = "";
    let sent: string | undefined; // the end of what the client has of a large event
    let endsLine = false;
    let endsWithCr = false;
    const passLarge = (part: string): string => {
        const text = (sent ?? "") + part;
        if (text.includes(marker)) throw tooLarge(marker);
        sent = text.slice(-marker.length);
        return part;
    };
    const passEvent = async (event: string): Promise<string> => {
        const text = sent === undefined ? await rewrite(event) : passLarge(event);
        sent = undefined;
        return `${text}\n\n`;
    };
    const pass = async (chunk: Uint8Array | undefined): Promise<Uint8Array | undefined> => {
        const decoded = chunk === undefined ? "" : decoder.decode(chunk, { stream: true });
        if (decoded === "") return undefined;
        const text = (endsWithCr ? decoded.replace(/^\n/, "") : decoded).replace(/\r\n?/g, "\n");
        const endsEvent = text.includes("\n\n") || (endsLine && text.startsWith("\n"));
        endsWithCr = decoded.endsWith("\r");
        endsLine = text === "" ? endsLine : text.endsWith("\n");
        pending += text;
        const events = endsEvent ? pending.split("\n\n") : [pending];
        pending = events.pop() as string;
        let output = "";
        for (const event of events) output += await passEvent(event);
        if (sent !== undefined || pending.length > EVENT_MAX) {
            // A final line end waits, because it may be the first half of the event's end.
            const end = pending.length - (pending.endsWith("\n") ? 1 : 0);
            output += passLarge(pending.slice(0, end));
            pending = pending.slice(end);
        }
        return output === "" ? undefined : Buffer.from(output);
    };
    const isBetweenEvents = (): boolean => sent === undefined;
    // Only a failed read is a TypeError.
    const recover = (error: unknown): string | undefined => (endsQuietly && isBetweenEvents() && error instanceof TypeError ? COMMENT : undefined);
    return relayEvents(body, { pass, isBetweenEvents, recover });
}

/** Rewrites the data of an event, if it has the marker. */
export async function rewriteData(event: string, marker: string, rewrite: Rewrite): Promise<string> {
    if (!event.includes(marker)) return event;
    const lines = event.split("\n");
    const isData = (line: string): boolean => line.startsWith("data:");
    const data = lines.filter(isData).map((line) => line.slice("data:".length).trim()).join("");
    return !data.includes(marker) ? event : [...lines.filter((line) => !isData(line)), `data: ${await rewrite(data)}`].join("\n");
}

/** Leading whitespace passes at once, because it keeps the connection open. So does a large body without the marker. */
function rewriteJson(body: ReadableStream<Uint8Array>, marker: string, rewrite: Rewrite): ReadableStream<Uint8Array> {
    const decoder = new TextDecoder();
    let pending = "";
    let sent = ""; // the end of what the client has of a large body
    const pass = async (chunk: Uint8Array | undefined): Promise<Uint8Array | undefined> => {
        if (chunk === undefined) return Buffer.from(pending.includes(marker) ? await rewrite(pending) : pending);
        const text = decoder.decode(chunk, { stream: true });
        if (pending === "" && text.trim() === "") return Buffer.from(text);
        pending += text;
        if (sent === "" && pending.length <= EVENT_MAX) return undefined;
        if ((sent + pending).includes(marker)) throw tooLarge(marker);
        const output = Buffer.from(pending);
        sent = (sent + pending).slice(-marker.length);
        pending = "";
        return output;
    };
    return relayEvents(body, { pass, isBetweenEvents: () => false });
}

/** Rewrites each JSON-RPC message that has the marker, in a JSON body or an event stream. */
export function rewriteMessages(upstream: DGateUpstream, marker: string, rewrite: Rewrite, endsQuietly = false): void {
    const { body } = upstream;
    if (body === null) return;
    if (endsQuietly && isEventStream(upstream)) upstream.handleBodyError();
    const rewriting = { rewrite: (event: string) => rewriteData(event, marker, rewrite), marker, endsQuietly };
    upstream.setBody(isEventStream(upstream) ? rewriteEvents(body, rewriting) : rewriteJson(body, marker, rewrite));
}
