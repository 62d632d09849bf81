// editJson(): edits the JSON body of a Request, a Response, ctx.request() or ctx.upstream().

import { isJson, isListed, mediaTypeOf } from "../../modules/lib/media-type";
import { resume } from "../async_context";
import { viewOf } from "../bytes";
import { currentContext } from "../current";
import { typeOf } from "../errors";
import type { Fields, Headers } from "../fields";
import { host, Side, type JsonSource } from "../host";
import { LongNumbers } from "../long_numbers";
import { RejectionError } from "../reject";
import { Request as ContextRequest } from "../request";
import { isAbortError } from "../request_end";
import { Upstream } from "../upstream";
import { hasBody, sourceOf, takeContent, type Content } from "../web/body";
import { BodyDecoder, DecodeError } from "../web/body_decoder";
import { NativeStream } from "../web/native_stream";
import { admit, isTooLarge, readAll, UNCOUNTED_MAX } from "../web/read_all";
import { Request, requestIn } from "../web/request";
import { hasNoBody, isResponse, Response } from "../web/response";
import type { Stream } from "../web/streams";

interface Message {
    readonly status: number | undefined; // undefined: it is a request
    readonly headers: Fields | Headers;
    readonly isBodiless: boolean;
    take(): Content | Stream;
    write(text: string): { readonly headers: Fields | Headers };
}

// They describe the old bytes.
const BODY_HEADERS = ["content-length", ...host.bodyHeaders()];
const MEDIA_RANGE = /^(\*\/\*|[a-z0-9.+-]+\/(\*|[a-z0-9.+_-]+))$/;
const OTHER_CHARSET = /;\s*charset(?!="?utf-?8"?\s*(?:;|$))[\s="]*([\w.:-]*)[^;]*/gi;
const DECODER_INPUT_MAX = 16384;

const scope = globalThis as unknown as { TextDecoder: new (label: string, options: object) => { decode(bytes: Uint8Array): string } };
const headerOf = (m: Message, name: string): string => (m.headers.values(name) as string[]).join();

function withoutBodyHeaders<T extends Request | Response>(message: T): T {
    for (const name of BODY_HEADERS) if (message.headers.has(name)) message.headers.delete(name);
    return message;
}

function messageOf(given: unknown): Message {
    if (given instanceof Upstream) {
        const status = given.statusCode;
        return { status, headers: given.headers, isBodiless: hasNoBody(status), take: () => Upstream.contentOf(given), write: (text) => given.writeBody(text) };
    }
    if (given instanceof ContextRequest) {
        const write = (text: string): ContextRequest => {
            given.writeBody(text);
            return given;
        };
        return { status: undefined, headers: given.headers, isBodiless: given.contentLength === 0, take: () => given.body, write };
    }
    if (isResponse(given)) {
        const { status, statusText, headers } = given;
        const write = (text: string): Response => withoutBodyHeaders(new Response(text, { status, statusText, headers }));
        return { status, headers, isBodiless: hasNoBody(status), take: () => takeContent(given), write };
    }
    const request = requestIn(given);
    if (request === undefined) throw new TypeError(`editJson() takes a Request, a Response, ctx.request() or ctx.upstream(), not ${typeOf(given)}`);
    const write = (text: string): Request => withoutBodyHeaders(new Request(request, { body: text || new Uint8Array(0) }));
    return { status: undefined, headers: request.headers, isBodiless: !hasBody(request), take: () => takeContent(request), write };
}

function otherTypesOf(options: unknown = {}): string[] {
    const { otherTypes = [], ...others } = (options ?? {}) as Record<string, unknown>;
    const isValid = Array.isArray(otherTypes) && otherTypes.every((type) => typeof type === "string" && MEDIA_RANGE.test(type));
    if (typeof options === "object" && isValid && Object.keys(others).length === 0) return otherTypes as string[];
    throw new TypeError('the only option of editJson() is otherTypes, a list of lower-case media types such as ["multipart/form-data", "image/*"] or ["*/*"]');
}

const CODES = { 400: "json_request_invalid", 413: "json_request_too_large", 415: "json_unsupported_type" };

// The engine's own messages would quote the body.
function failure(m: Message, requestStatus: keyof typeof CODES, reason: string): RejectionError {
    if (m.status === undefined) return new RejectionError(requestStatus, CODES[requestStatus], `the request body ${reason}`);
    return new RejectionError(502, "json_response_invalid", `the response body ${reason}`);
}

function readFailure(m: Message, error: unknown): unknown {
    if (error instanceof DecodeError) return failure(m, 400, "is corrupt");
    return isTooLarge(error) ? failure(m, 413, "is too large") : error;
}

// The body limit applies to the output.
function decompress(m: Message, coded: Uint8Array, codings: string): Promise<Uint8Array> {
    const native = host.decoderFor(codings);
    if (native === undefined) throw failure(m, 415, "has an unsupported Content-Encoding");
    let at = 0;
    const decoder = new BodyDecoder(native, () => Promise.resolve(at < coded.length ? coded.subarray(at, (at += DECODER_INPUT_MAX)) : undefined));
    const fail = (): Promise<never> => Promise.reject(failure(m, 400, "is corrupt"));
    return readAll({ read: () => decoder.next().then((value) => ({ done: value === undefined, value }), fail), cancel() {} });
}

// JSON is UTF-8 (RFC 8259 section 8.1), so a charset counts only if the bytes are not.
function decode(m: Message, bytes: Uint8Array): JsonSource {
    const charset = [...headerOf(m, "content-type").matchAll(OTHER_CHARSET)][0]?.[1] ?? "utf-8";
    const hasMark = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;
    const source = /^utf-16/i.test(charset) ? undefined : host.decodeJson(hasMark ? bytes.subarray(3) : bytes);
    return source ?? (host.decodeJson(viewOf(new scope.TextDecoder(charset, { fatal: true }).decode(bytes))) as JsonSource);
}

// Returns undefined for an empty body.
async function read(m: Message, numbers: LongNumbers): Promise<{ value: unknown } | undefined> {
    const saved = currentContext();
    const content = m.take();
    const source = sourceOf(content);
    if (content === null) return undefined;
    if (m.status === 206) throw failure(m, 400, "is a range, which cannot be edited");
    const origin = NativeStream.originOf(content);
    let bytes = source === undefined ? viewOf(content as string | Uint8Array) : resume(await readAll(source, origin), saved);
    const codings = headerOf(m, "content-encoding");
    // An upstream's response keeps this header when DGate has decoded its body. Compressed data is not UTF-8.
    const isPlain = /^(identity)?$/i.test(codings) || (m.status !== undefined && (origin?.side === Side.Upstream || host.decode(bytes, true) !== undefined));
    if (!isPlain) bytes = resume(await decompress(m, bytes, codings), saved);
    if (bytes.length === 0) return undefined;
    if (bytes.length > UNCOUNTED_MAX) resume(await admit(bytes, origin), saved);
    try {
        return { value: numbers.parse(decode(m, bytes)) };
    } catch {
        throw failure(m, 400, "is not valid JSON");
    }
}

// A body of unknown length may turn out to be empty.
async function requireEmpty(m: Message): Promise<undefined> {
    const content = m.take();
    const length = NativeStream.lengthOf(content);
    const source = sourceOf(content);
    const isEmpty = source === undefined ? (content as string | Uint8Array).length === 0 : length <= 0 && (await source.read()).done;
    if (!isEmpty) throw failure(m, 415, "must be JSON, with a Content-Type such as application/json");
}

// "delete" gives a boolean. Any other primitive may be meant as the body, or be the result of an assignment.
function resultOf(value: unknown, returned: unknown): unknown {
    if (returned === undefined || typeof returned === "boolean") return value;
    if (isResponse(returned)) throw new TypeError("the callback of editJson() cannot respond: do that after the call");
    if ((typeof returned === "object" && returned !== null) || Object(value) !== value) return returned;
    throw new TypeError(`the callback of editJson() returned ${typeOf(returned)}: return an object, an array or nothing, as in (value) => { value.n = 1; }`);
}

function write(m: Message, text: string): unknown {
    const type = headerOf(m, "content-type");
    const edited = m.write(text);
    const inUtf8 = type.replace(OTHER_CHARSET, "; charset=utf-8");
    if (inUtf8 !== type) edited.headers.set("content-type", inUtf8);
    if (edited.headers.has("content-encoding")) edited.headers.delete("content-encoding");
    return edited;
}

// A response may have several types or ranges. After If-Range, it may lack its type (RFC 9110 section 15.3.7).
const mayHideJson = (m: Message, type: string | undefined): boolean =>
    type === undefined || /^multipart\/(x-)?byteranges$/.test(type) || (m.status === 206 && type === "");

export async function editJson(given: unknown, edit: unknown, options: unknown): Promise<unknown> {
    const m = messageOf(given);
    const otherTypes = otherTypesOf(options);
    if (typeof edit !== "function") throw new TypeError(`editJson() takes a function as its second argument, not ${typeOf(edit)}`);
    const isRequest = m.status === undefined;
    const type = mediaTypeOf(headerOf(m, "content-type"));
    const isEdited = isJson(type ?? "") || (!isRequest && mayHideJson(m, type));
    if (m.isBodiless || (!isEdited && (!isRequest || (type !== undefined && isListed(type, otherTypes))))) return given;
    const saved = currentContext();
    const numbers = new LongNumbers();
    try {
        const body = resume(await (isEdited ? read(m, numbers) : requireEmpty(m)).catch((error: unknown) => Promise.reject(readFailure(m, error))), saved);
        return write(m, body === undefined ? "" : numbers.stringify(resultOf(body.value, resume(await edit(body.value), saved))));
    } catch (error) {
        resume(undefined, saved);
        // A module that catches the error must not pass on what it meant to remove.
        if ((given instanceof Upstream || given instanceof ContextRequest) && !isAbortError(error)) given.writeBody("");
        throw error;
    }
}
