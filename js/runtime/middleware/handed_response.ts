// The response that middleware returns to the middleware around it. It stays in JavaScript, so this does what the host does
// for a new body.

import { dropHeader, editsOf } from "../fields";
import { host } from "../host";
import { decodingStream } from "../upstream_body";
import { hasBody, peekContent } from "../web/body";
import { Response } from "../web/response";
import { isDisturbed, type Stream } from "../web/streams";

let bodyHeaders: string[] | undefined;

// By the stream that decodes a module's own Content-Encoding: what it decodes.
const coded = new WeakMap<object, { body: Stream; coding: string }>();

const isGzip = (content: unknown): boolean => content instanceof Uint8Array && content[0] === 0x1f && content[1] === 0x8b;

// Removes what described the body of received, unless the module has set it.
function dropStaleHeaders(result: Response, received: Response): void {
    const { headers } = result;
    const written = [...editsOf(headers).written, ...(isGzip(peekContent(result)) ? ["content-encoding"] : [])];
    for (const name of (bodyHeaders ??= host.bodyHeaders()))
        if (!written.includes(name) && headers.has(name) && headers.get(name) === received.headers.get(name)) dropHeader(headers, name);
}

// Returns the result of next() for a response with its module's own body. received is the host's response, if it has come.
export function handOver(result: Response, received: Response | undefined): Response {
    if (result.status === 0) throw new TypeError("the returned Response is a network error");
    if (!hasBody(result)) return result.status === 101 ? result : new Response(null, result); // the module may return it again
    if (received !== undefined) dropStaleHeaders(result, received);
    const coding = result.headers.get("content-encoding");
    const decoder = coding === null ? undefined : host.decoderFor(coding);
    if (coding === null || decoder === undefined) return result;
    const body = result.body as Stream;
    const decoded = new Response(decodingStream(decoder, body), result);
    dropHeader(decoded.headers, "content-encoding");
    coded.set(decoded.body as Stream, { body, coding });
    return decoded;
}

// Returns what to send for the outermost result: a body that was not read keeps its coding.
export function restoreCoding(result: Response): Response {
    const content = peekContent(result) as Stream;
    const original = coded.get(content);
    if (original === undefined || content.locked || isDisturbed(content) || result.headers.has("content-encoding")) return result;
    const restored = new Response(original.body, result);
    restored.headers.set("content-encoding", original.coding);
    return restored;
}
