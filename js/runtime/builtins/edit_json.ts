// editJson(): edits the JSON body of a Request, a Response, ctx.request() or ctx.upstream().

import { isJson, isListed, mediaTypeOf } from "../../modules/lib/media-type";
import { resume } from "../async_context";
import { viewOf } from "../bytes";
import { logLine } from "../console";
import { currentContext, requireCurrent } from "../current";
import { describeAll } from "../error_report";
import { typeOf } from "../errors";
import type { Fields, Headers } from "../fields";
import { host, Level, Side } from "../host";
import { Draft } from "../json_edit/draft";
import { JobError, Problem } from "../json_edit/job";
import { Plan } from "../json_edit/plan";
import { isFurtherOwnError } from "../middleware/further_responses";
import { RejectionError } from "../reject";
import { Request as ContextRequest } from "../request";
import { isAbortError } from "../request_end";
import { Upstream } from "../upstream";
import { directSourceOf, hasBody, OwnedBytes, peekContent, sourceOf, takeContent, type Content } from "../web/body";
import { BodyDecoder, DecodeError } from "../web/body_decoder";
import { NativeStream } from "../web/native_stream";
import { admit, isTooLarge, readAll, UNCOUNTED_MAX } from "../web/read_all";
import { ReceivedBody } from "../web/received_body";
import { Request, requestIn } from "../web/request";
import { hasNoBody, isResponse, Response } from "../web/response";
import type { Stream } from "../web/streams";

interface Message {
    readonly status: number | undefined; // undefined: it is a request
    readonly headers: Fields | Headers;
    readonly type: string; // the Content-Type headers, joined by commas
    readonly isBodiless: boolean;
    take(): Content | Stream;
    write(body: Uint8Array | Stream): { readonly headers: Fields | Headers }; // only a response takes a stream
}

type Callback = (value: unknown) => unknown;

// They describe the old bytes.
const BODY_HEADERS = ["content-length", ...host.bodyHeaders()];
const MEDIA_RANGE = /^(\*\/\*|[a-z0-9.+-]+\/(\*|[a-z0-9.+_-]+))$/;
const OTHER_CHARSET = /;\s*charset(?!="?utf-?8"?\s*(?:;|$))[\s="]*([\w.:-]*)[^;]*/gi;
const DECODER_INPUT_MAX = 16384;
const ALL_TYPES = ["*/*"];

const scope = globalThis as unknown as { TextDecoder: new (label: string, options: object) => { decode(bytes: Uint8Array): string } };
const headerOf = (m: Message, name: string): string => (m.headers.values(name) as string[]).join();
const typeIn = (headers: Fields | Headers): string => (headers.values("content-type") as string[]).join();
const isIdentity = (codings: string): boolean => /^(identity)?$/i.test(codings);
const owned = (body: Uint8Array | Stream): OwnedBytes | Stream => (body instanceof Uint8Array ? new OwnedBytes(body) : body);

function withoutBodyHeaders<T extends Request | Response>(message: T): T {
    for (const name of BODY_HEADERS) if (message.headers.has(name)) message.headers.delete(name);
    return message;
}

function messageOf(given: unknown): Message {
    if (given instanceof Upstream) {
        const status = given.statusCode;
        return { status, headers: given.headers, type: typeIn(given.headers), isBodiless: hasNoBody(status), take: () => Upstream.contentOf(given), write: (body) => given.setBody(body) };
    }
    if (given instanceof ContextRequest) {
        const write = (body: unknown): ContextRequest => {
            given.writeBody(body);
            return given;
        };
        return { status: undefined, headers: given.headers, type: typeIn(given.headers), isBodiless: given.contentLength === 0, take: () => ReceivedBody.untouched(given.body) ?? given.body, write };
    }
    if (isResponse(given)) {
        const { status, statusText, headers } = given;
        const write = (body: Uint8Array | Stream): Response => withoutBodyHeaders(new Response(owned(body), { status, statusText, headers }));
        return { status, headers, type: typeIn(headers), isBodiless: hasNoBody(status), take: () => takeContent(given), write };
    }
    const request = requestIn(given);
    if (request === undefined) throw new TypeError(`editJson() takes a Request, a Response, ctx.request() or ctx.upstream(), not ${typeOf(given)}`);
    const write = (body: Uint8Array | Stream): Request => withoutBodyHeaders(new Request(request, { body: owned(body) }));
    return { status: undefined, headers: request.headers, type: typeIn(request.headers), isBodiless: !hasBody(request), take: () => takeContent(request), write };
}

// Pages and images share the routes of JSON responses. A client could send JSON under another type to skip the edit.
function otherTypesOf(m: Message, options: unknown): string[] {
    const usual = m.status === undefined ? [] : ALL_TYPES;
    if (options === undefined) return usual;
    const { otherTypes = usual, ...others } = (options ?? {}) as Record<string, unknown>;
    const isValid = Array.isArray(otherTypes) && otherTypes.every((type) => typeof type === "string" && MEDIA_RANGE.test(type));
    if (typeof options === "object" && isValid && Object.keys(others).length === 0) return otherTypes as string[];
    throw new TypeError('the only option of editJson() is otherTypes, a list of lower-case media types such as ["multipart/form-data", "image/*"] or ["*/*"]');
}

const CODES = { 400: "json_request_invalid", 413: "json_request_too_large", 415: "json_unsupported_type" };
const RESPONSE_CODE = "json_response_invalid";

// The engine's own messages would quote the body.
function failure(m: Message, requestStatus: keyof typeof CODES, reason: string): RejectionError {
    if (m.status === undefined) return new RejectionError(requestStatus, CODES[requestStatus], `the request body ${reason}`);
    return new RejectionError(502, RESPONSE_CODE, `the response body ${reason}`);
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
function inUtf8(m: Message, bytes: Uint8Array): Uint8Array {
    if (m.type.search(OTHER_CHARSET) < 0) return bytes;
    const charset = [...m.type.matchAll(OTHER_CHARSET)][0]?.[1] ?? "";
    if (!/^utf-16/i.test(charset) && host.decode(bytes, true) !== undefined) return bytes;
    try {
        return viewOf(new scope.TextDecoder(charset, { fatal: true }).decode(bytes));
    } catch {
        throw failure(m, 400, "is not valid JSON");
    }
}

// Returns the body in UTF-8. isParsed: JavaScript values will be made of it.
async function read(m: Message, isParsed: boolean): Promise<Uint8Array> {
    const saved = currentContext();
    const content = m.take();
    const source = directSourceOf(content);
    if (content === null) return new Uint8Array(0);
    if (m.status === 206) throw failure(m, 400, "is a range, which cannot be edited");
    const origin = NativeStream.originOf(content);
    let bytes = source === undefined ? viewOf(content as string | Uint8Array) : resume(await readAll(source, origin), saved);
    const codings = headerOf(m, "content-encoding");
    // An upstream's response keeps this header when DGate has decoded its body. Compressed data is not UTF-8.
    const isPlain = isIdentity(codings) || (m.status !== undefined && (origin?.side === Side.Upstream || host.decode(bytes, true) !== undefined));
    if (!isPlain) bytes = resume(await decompress(m, bytes, codings), saved);
    if (isParsed && bytes.length > UNCOUNTED_MAX) resume(await admit(bytes, origin), saved);
    return inUtf8(m, bytes);
}

// A body of unknown length may turn out to be empty. Returns false if the message cannot have one.
async function requireEmpty(m: Message): Promise<boolean> {
    const content = m.take();
    if (content === null) return false;
    const length = NativeStream.lengthOf(content);
    const source = sourceOf(content);
    const isEmpty = source === undefined ? (content as string | Uint8Array).length === 0 : length <= 0 && (await source.read()).done;
    if (isEmpty) return true;
    if (m.status === undefined) throw failure(m, 415, "must be JSON, with a Content-Type such as application/json");
    Promise.resolve(source?.cancel(undefined)).catch(() => {});
    throw failure(m, 415, "is not JSON, and otherTypes does not list its type");
}

// "delete" gives a boolean. Any other primitive may be meant as the body, or be the result of an assignment.
function resultOf(draft: Draft, returned: unknown): unknown {
    const { value } = draft;
    if (returned === undefined || typeof returned === "boolean" || returned === value) return value;
    if (isResponse(returned)) throw new TypeError("the callback of editJson() cannot respond: do that after the call");
    if (Object(value) !== value) return returned;
    if (typeof returned !== "object" || returned === null)
        throw new TypeError(`the callback of editJson() returned ${typeOf(returned)}: return an object, an array or nothing, as in (value) => { value.n = 1; }`);
    if (draft.contains(returned) && draft.hasChanged())
        throw new TypeError("the callback of editJson() changed the value and returned a part of it: use braces, as in (value) => { value.meta = {}; }, or return a copy of the part");
    return returned;
}

async function editByCallback(text: Uint8Array, edit: Callback): Promise<ArrayBuffer> {
    const saved = currentContext();
    const indexed = Draft.of(requireCurrent("editJson()"), text);
    const draft = indexed instanceof Draft ? indexed : resume(await indexed, saved);
    try {
        const returned = edit(draft.value);
        return draft.write(resultOf(draft, Object(returned) === returned ? resume(await returned, saved) : returned));
    } finally {
        draft.close();
    }
}

function write(m: Message, body: Uint8Array | Stream, type = m.type.replace(OTHER_CHARSET, "; charset=utf-8")): unknown {
    const edited = m.write(body);
    if (type !== m.type) edited.headers.set("content-type", type);
    if (edited.headers.has("content-encoding")) edited.headers.delete("content-encoding");
    return edited;
}

// The host decodes the bodies that it receives, unless it does not know their coding. Events are always UTF-8.
function editEvents(m: Message, plan: Plan): Stream | undefined {
    const content = m.take();
    if (content === null) return undefined;
    const codings = headerOf(m, "content-encoding");
    if (m.status === 206) throw failure(m, 400, "is a range, which cannot be edited");
    if (!isIdentity(codings) && (NativeStream.originOf(content) === undefined || host.decoderFor(codings) === undefined)) throw failure(m, 415, "has an unsupported Content-Encoding");
    return plan.editEvents(content);
}

// A gateway's failure has nothing to redact, and lacks what the edit expects.
function isOwnError(m: Message, given: unknown): boolean {
    if ((m.status ?? 0) < 400 || !isResponse(given)) return false;
    const origin = NativeStream.originOf(peekContent(given));
    return isFurtherOwnError(given) || (origin?.side === Side.Upstream && host.isOwnError(origin.handle, 0));
}

// The client needs the status and headers of an error or a redirect. It must not get the body, as the edit may be a redaction.
function withholdBody(m: Message, error: unknown): unknown {
    const isExplained = RejectionError.is(error);
    if (!isExplained) logLine(Level.Warn, "", `editJson() failed for a response with status ${m.status}, whose body is withheld: ${describeAll(error)}`, error);
    const body = { error: isExplained ? error.message : "the response body could not be edited", status: m.status, code: RESPONSE_CODE };
    return write(m, viewOf(JSON.stringify(body)), "application/json");
}

// A response may have several types or ranges. After If-Range, it may lack its type (RFC 9110 section 15.3.7).
const mayHideJson = (m: Message, type: string | undefined): boolean =>
    type === undefined || /^multipart\/(x-)?byteranges$/.test(type) || (m.status === 206 && type === "");

export async function editJson(given: unknown, edit: unknown, options: unknown): Promise<unknown> {
    const m = messageOf(given);
    const otherTypes = otherTypesOf(m, options);
    const isRequest = m.status === undefined;
    // Go and ASP.NET read "ISADMIN" as "isAdmin", so a client must not escape a path that way.
    const plan = typeof edit === "function" ? undefined : Plan.of(edit, isRequest);
    const type = mediaTypeOf(m.type);
    const saved = currentContext();
    try {
        if (m.isBodiless || isOwnError(m, given)) return given;
        if (plan !== undefined && !isRequest && type === "text/event-stream") {
            const events = editEvents(m, plan);
            return events === undefined ? given : write(m, events);
        }
        if (!isJson(type ?? "") && (isRequest || !mayHideJson(m, type))) {
            if (type !== undefined && isListed(type, otherTypes)) return given;
            return resume(await requireEmpty(m), saved) ? write(m, new Uint8Array(0)) : given;
        }
        const text = resume(await read(m, plan === undefined).catch((error: unknown) => Promise.reject(readFailure(m, error))), saved);
        if (text.length === 0) return write(m, new Uint8Array(0));
        const edited = plan?.edit(text) ?? editByCallback(text, edit as Callback);
        return write(m, new Uint8Array(edited instanceof ArrayBuffer ? edited : resume(await edited, saved)));
    } catch (caught) {
        resume(undefined, saved);
        if (isAbortError(caught)) throw caught;
        const error = caught instanceof JobError ? failure(m, caught.problem === Problem.TooLarge ? 413 : 400, caught.message) : caught;
        if ((m.status ?? 0) >= 300) return withholdBody(m, error);
        // A module that catches the error must not pass on what it meant to remove.
        if (given instanceof Upstream || given instanceof ContextRequest) given.writeBody("");
        throw error;
    } finally {
        plan?.release();
    }
}
