// ctx: what a module's functions get. Nothing in it is converted before it is read.

import type { Link } from "./chain";
import { requireAlive, requireOwner } from "./current";
import { GatewayError } from "./errors";
import { fetchRoute, fetchService } from "./fetch_route";
import { fetchUrl } from "./fetch_url";
import { combinedEntries, compareWithHost, Fields, Headers, linesOf } from "./fields";
import { forward, originOf } from "./forward";
import { dropOverriddenSpellings } from "./header_spellings";
import { host, Num, Resource, Side, Text } from "./host";
import { callerText } from "./identity";
import { postAnswer } from "./outbox";
import type { Query } from "./query";
import { setLogField } from "./log_fields";
import { checkRejection, reject } from "./reject";
import { Request } from "./request";
import { Response } from "./response";
import { ScriptContext } from "./script_context";
import { Upstream } from "./upstream";
import type { OnEvent } from "./watch_events";
import { hasBody, moveBody, ownerOf, peekContent, sourceOf, takeContent } from "./web/body";
import { takeEncoded } from "./web/encoded_body";
import { NativeStream } from "./web/native_stream";
import { pump } from "./web/pump";
import { ReceivedBody } from "./web/received_body";
import type { Request as WebRequest } from "./web/request";
import { hasReceivedHead, headerLines, JSON_LINES, TEXT_LINES, type Response as WebResponse } from "./web/response";
import { isStream, type Stream } from "./web/streams";
import { webSockets } from "./websocket_hook";
import { workersMode } from "./workers_hook";

// Sets a combined value as the lines that it consists of.
function setLines(fields: Fields, headers: Headers, [name, value]: readonly [string, string]): void {
    const lines = value.includes(", ") ? linesOf(headers, name) : undefined;
    fields.set(name, lines?.shift() ?? value);
    if (lines !== undefined) for (const line of lines) fields.add(name, line);
}

function setFields(fields: Fields, response: WebResponse): void {
    const lines = headerLines(response);
    if (lines === TEXT_LINES || lines === JSON_LINES) return fields.set("content-type", lines.slice(lines.indexOf("\n") + 1));
    const entries = combinedEntries(response.headers);
    for (let i = 0; i < entries.length; i++) {
        const entry = entries[i] as [name: string, value: string];
        if (entry[0] === "set-cookie") fields.add(entry[0], entry[1]);
        else setLines(fields, response.headers, entry);
    }
}

// Leaves what is the same as it came.
export function replaceFields(handle: number, { headers, status }: WebResponse): void {
    const fields = new Fields(handle, Side.Upstream);
    const { current, names, entries } = compareWithHost(headers, handle, Side.Upstream);
    for (const name of names) if (name === "set-cookie" || !headers.has(name)) fields.del(name);
    const isAbout = status === 304; // what the client has, and no new body
    for (const entry of isAbout ? [...headers] : entries) {
        if (entry[0] === "set-cookie") fields.add(entry[0], entry[1]);
        else if (isAbout || current.get(entry[0]) !== entry[1]) setLines(fields, headers, entry);
    }
}

// A fetched response to HEAD has a length, but no body. The host takes lengths from streams, and reads none for HEAD.
function keepHeadLength(handle: number, response: WebResponse): void {
    const length = response.headers.get("content-length") ?? "";
    if (/^\d+$/.test(length) && host.text(handle, Text.Method) === "HEAD") pump(handle, { read: () => Promise.resolve({ done: true }), cancel() {} }, Number(length));
}

function sendContent(handle: number, response: WebResponse, content: Uint8Array | NativeStream | Stream, isUntyped: boolean): void {
    ReceivedBody.untouched(content)?.open(); // the client may wait to be asked for it
    const decoded = sourceOf(content) ?? (content as Uint8Array);
    const fields = new Fields(handle, Side.Response);
    setFields(fields, response);
    const encoded = ifLoaded("./web/encoded_body") ? takeEncoded(handle, content, fields) : undefined;
    const body = encoded?.body ?? decoded;
    if (body instanceof Uint8Array) return host.send(handle, response.status, body, isUntyped);
    pump(handle, body, encoded?.length ?? NativeStream.fixedLengthOf(content));
    host.send(handle, response.status, undefined);
}

// Connects the client to the WebSocket of a Response whose status is below 200.
function upgrade(handle: number, response: WebResponse): void {
    requireOwner(ownerOf(response), "the Response");
    const socket = response.webSocket;
    if (socket === null) throw new TypeError("the returned Response is a network error");
    webSockets().respond(handle, socket);
}

export const NO_OPTIONS = Object.freeze({});

// Rarely used state. The engine keeps six fields in an object, and needs further allocations for more.
class Extras {
    params: Record<string, string> | undefined;
    values: Map<unknown, unknown> | undefined;
    resources: unknown[] | undefined;
    caller: unknown;
    script: ScriptContext | undefined;
    isRetrying = false;
    around: readonly Link[] | undefined; // the responseModifiers that get the response of a module
    unsent: { response: WebResponse; body: unknown } | undefined; // that response, unless the host has it
}

export class Context {
    readonly #handle: number;
    #request: Request | undefined;
    #response: Response | undefined;
    #upstream: Upstream | undefined;
    #extras: Extras | undefined;
    #answered: boolean | "rejected" = false; // true: with a Response that a function returned

    constructor(handle: number) {
        this.#handle = handle;
    }

    static #extrasOf(ctx: Context): Extras {
        return (ctx.#extras ??= new Extras());
    }

    static handleOf(ctx: Context): number {
        return ctx.#handle;
    }

    // Handlers often return ctx.response(). Recognizing it avoids loading the Fetch API classes.
    static ownResponse(ctx: Context): unknown {
        return ctx.#response;
    }

    // Whether a module has answered.
    static hasResponded(ctx: Context): boolean {
        return ctx.#answered !== false || (ctx.#response !== undefined && ctx.#response.headersSent);
    }

    // The status of ctx.response(), which a module may have set without responding.
    static unsentStatus(ctx: Context): number {
        return ctx.#response?.statusCode ?? 200;
    }

    static hasRejected(ctx: Context): boolean {
        return ctx.#answered === "rejected";
    }

    static isRetrying(ctx: Context): boolean {
        return ctx.#extras?.isRetrying === true;
    }

    // Only the values of set() survive a retry.
    static restart(ctx: Context): void {
        const extras = Context.#extrasOf(ctx);
        ctx.#request = ctx.#response = ctx.#upstream = extras.resources = extras.script = extras.around = extras.unsent = undefined;
        ctx.#answered = extras.isRetrying = false;
    }

    // The segments of a route have the same values.
    static share(ctx: Context, outer: Context): void {
        Context.#extrasOf(ctx).values = Context.#extrasOf(outer).values ??= new Map();
    }

    // Before each handler: see src/script/runs/script_handover.h.
    static handOverRequest(ctx: Context): void {
        if (ctx.#request !== undefined) Request.handOver(ctx.#request);
    }

    // Between two responseModifiers.
    static handOverResponse(ctx: Context): void {
        const isReplaced = ctx.#response?.headersSent === true;
        if (isReplaced) Response.reopen(ctx.#response as Response);
        ctx.#upstream = Upstream.handOver(ctx.#upstream as Upstream, isReplaced);
    }

    // The callback of watchEvents(). Its calls follow the responseModifiers.
    static onEventOf(ctx: Context): OnEvent {
        return Upstream.onEventOf(ctx.#upstream as Upstream) as OnEvent;
    }

    static discardResponse(ctx: Context): void {
        ctx.#response = undefined;
        ctx.#answered = false;
        if (ctx.#extras !== undefined) ctx.#extras.around = ctx.#extras.unsent = undefined;
        if (ctx.#extras?.script !== undefined) ScriptContext.discard(ctx.#extras.script);
    }

    // The same request for DGate 2's scripts; made when the first of them is called.
    static scriptOf(ctx: Context): ScriptContext {
        return (Context.#extrasOf(ctx).script ??= new ScriptContext(ctx.#handle, ctx));
    }

    // Returns the promise that the request must wait for, if any.
    static commit(ctx: Context): Promise<unknown> | undefined {
        return ctx.#extras?.script === undefined ? undefined : ScriptContext.commit(ctx.#extras.script);
    }

    // At the end of the handlers: a script's answer is there even if it set nothing.
    static answerFor(ctx: Context): void {
        const script = ctx.#extras?.script;
        if (script !== undefined && !Context.hasResponded(ctx)) ScriptContext.answer(script);
    }

    // Answers with a Response. The headers of ctx.response() stay, unless the Response has one of that name.
    static respond(ctx: Context, response: WebResponse, isPassedUp = false): void {
        const handle = ctx.#handle;
        if (Context.hasResponded(ctx)) throw new GatewayError("a response was already sent");
        if (response.status < 200) upgrade(handle, response);
        requireOwner(ownerOf(response), "the Response");
        // A type that was guessed for a received body could make a browser run an upload as a page.
        const isUntyped = (hasReceivedHead(response) || isStream(peekContent(response))) && !response.headers.has("content-type");
        const content = takeContent(response);
        const isText = typeof content === "string";
        if (isText && headerLines(response) === JSON_LINES && postAnswer(handle, response.status, true, content)) {
            ctx.#answered = true;
            return;
        }
        if (isText || content === null) {
            setFields(new Fields(handle, Side.Response), response);
            if (!isText && !isPassedUp) keepHeadLength(handle, response);
            if (!isText || isUntyped || !postAnswer(handle, response.status, false, content)) host.send(handle, response.status, content ?? undefined, isUntyped);
        } else sendContent(handle, response, content, isUntyped);
        ctx.#answered = true;
    }

    // The same if responseModifiers will get the Response. A stream must not flow before they have seen it.
    static respondLater(ctx: Context, response: WebResponse): void {
        const content = peekContent(response);
        if (response.status < 200 || content === null || typeof content === "string" || Context.hasResponded(ctx)) return Context.respond(ctx, response, true);
        requireOwner(ownerOf(response), "the Response");
        ReceivedBody.untouched(content)?.open(); // the client may wait to be asked for it
        Context.#extrasOf(ctx).unsent = { response, body: moveBody(response) };
        host.send(ctx.#handle, response.status, undefined);
        ctx.#answered = true;
    }

    // Leaves the response of a module to those responseModifiers. Returns false for a rejection, a retry or a WebSocket.
    static passUp(ctx: Context, around: readonly Link[]): boolean {
        if (Context.hasRejected(ctx) || Context.isRetrying(ctx) || host.number(ctx.#handle, Num.ResponseStatus) === 101) return false;
        Context.#extrasOf(ctx).around = around;
        return true;
    }

    // Makes that response the upstream's, and returns its responseModifiers. undefined: no module has responded.
    static takePassed(ctx: Context): readonly Link[] | undefined {
        const extras = ctx.#extras;
        if (extras?.around === undefined) return undefined;
        const { around, unsent } = extras;
        extras.around = extras.unsent = undefined;
        ctx.#answered = false;
        if (ctx.#response !== undefined) Response.reopen(ctx.#response);
        const { module } = around[0] as Link;
        host.enter(ctx.#handle, module);
        if (unsent === undefined) return around;
        const upstream = ctx.#upstream as Upstream;
        upstream.setBody(unsent.body);
        setFields(upstream.headers, unsent.response);
        host.enter(ctx.#handle, module); // from here on, the headers describe a received body
        return around;
    }

    // The request goes on as a Request says that a requestModifier returned.
    static forward(ctx: Context, request: WebRequest): Promise<void> | undefined {
        const handle = ctx.#handle;
        requireOwner(ownerOf(request), "the Request");
        const own = originOf(fetchUrl(host.text(handle, Text.Url)));
        if (originOf(request.url) !== own)
            throw new GatewayError(`the returned Request is for ${originOf(request.url)}, not for ${own}: fetchUpstream chooses upstreams`);
        const { url, method } = request;
        const headers = new Headers(request.headers);
        dropOverriddenSpellings(headers, handle);
        return forward(handle, { url, method, headers, body: takeContent(request) });
    }

    // A Response in the place of the upstream's. isOfProgram: to HEAD, one without a body may stand for the body of GET.
    static replaceUpstream(ctx: Context, response: WebResponse, isOfProgram = false): void {
        const upstream = ctx.upstream();
        if (upstream === null) return;
        if (response.status < 200) {
            upgrade(ctx.#handle, response);
            replaceFields(ctx.#handle, response);
            return host.setStatus(ctx.#handle, Side.Upstream, response.status);
        }
        requireOwner(ownerOf(response), "the Response");
        const isBare = !hasBody(response) && response.status === upstream.statusCode && Context.bareUpstream(ctx) !== undefined;
        const isNone = isBare && (isOfProgram || response.status === 204 || response.status === 304);
        const isPassed = isNone || Upstream.isPassedBy(upstream, response);
        const body = isPassed ? null : moveBody(response);
        const coding = response.headers.get("content-encoding") ?? "";
        // Nobody has read the body that a program got from the service.
        const isLeft = ReceivedBody.untouched(body)?.side === Side.Upstream && coding === upstream.headers.get("content-encoding");
        replaceFields(ctx.#handle, response);
        // A new body drops the upstream's Content-Encoding, unless a module has set it.
        if (coding !== "" && workersMode()?.isEncoded(response) === true) upstream.headers.set("content-encoding", coding);
        upstream.statusCode = response.status;
        if (!isPassed && !isLeft) upstream.setBody(body ?? "");
    }

    // undefined: the upstream's body is no stream that a module set.
    static collectUpstream(ctx: Context): Promise<void> | undefined {
        return ctx.#upstream === undefined ? undefined : Upstream.collect(ctx.#upstream);
    }

    // The upstream's response, if it cannot have a body.
    static bareUpstream(ctx: Context): Upstream | undefined {
        return host.number(ctx.#handle, Num.UpstreamBare) === 0 ? undefined : (ctx.upstream() ?? undefined);
    }

    // The responseModifiers are over: a stream that one of them set begins to flow.
    static sendUpstream(ctx: Context): void {
        if (ctx.#upstream !== undefined && !Context.hasResponded(ctx) && !Context.isRetrying(ctx)) Upstream.send(ctx.#upstream);
    }

    // A responseModifier always has a response, so upstream() need not ask the host.
    static openUpstream(ctx: Context): void {
        ctx.#upstream ??= new Upstream(ctx.#handle);
    }

    // The upstream's response is only there while responseModifiers run.
    static discardUpstream(ctx: Context): void {
        ctx.#upstream = undefined;
    }

    // The next service() asks the host again.
    static forgetService(ctx: Context): void {
        delete ctx.#extras?.resources?.[Resource.Service];
    }

    get id(): string {
        return host.text(this.#handle, Text.Id);
    }

    // A module that has options gets a view of the ctx instead: see options.ts.
    get options(): object {
        return NO_OPTIONS;
    }

    // Older modules may keep a value of their own here.
    set options(value: object) {
        Object.defineProperty(this, "options", { value, writable: true, enumerable: true, configurable: true });
    }

    fetchRoute(input: unknown, init?: unknown): Promise<WebResponse> {
        return fetchRoute(this.#handle, input, init);
    }

    fetchService(name: unknown, input: unknown, init?: unknown): Promise<WebResponse> {
        return fetchService(this.#handle, name, input, init);
    }

    describeRoute(name: unknown): unknown {
        requireOwner(this.#handle, "the ctx");
        return JSON.parse(host.describeRoute(this.#handle, String(name)));
    }

    retry(): boolean {
        return (Context.#extrasOf(this).isRetrying = host.retry(this.#handle));
    }

    reject(status: unknown, code: unknown, message: unknown, headers?: unknown): object {
        if (Context.isRetrying(this)) throw new GatewayError("the request is already being retried");
        const rejection = reject(this.#handle, checkRejection(status, code, message, headers));
        this.#answered = "rejected";
        return rejection;
    }

    setLogField(name: unknown, value: unknown): true | undefined {
        return setLogField(this.#handle, name, value) || undefined; // a requestModifier that returned false would reject
    }

    request(): Request {
        return (this.#request ??= new Request(this.#handle));
    }

    response(): Response {
        return (this.#response ??= new Response(this.#handle));
    }

    upstream(): Upstream | null {
        if (this.#upstream === undefined && host.number(this.#handle, Num.HasUpstream) !== 0)
            this.#upstream = new Upstream(this.#handle);
        return this.#upstream ?? null;
    }

    query(): Query {
        return this.request().query;
    }

    pathParams(): Record<string, string> {
        requireAlive(this.#handle);
        const extras = Context.#extrasOf(this);
        if (extras.params !== undefined) return extras.params;
        const flat = host.params(this.#handle);
        const params = Object.create(null) as Record<string, string>;
        for (let i = 0; i + 1 < flat.length; i += 2) params[flat[i] as string] = flat[i + 1] as string;
        return (extras.params = params);
    }

    pathParam(name: string): string {
        return this.pathParams()[name] ?? "";
    }

    caller(): unknown {
        requireAlive(this.#handle);
        return (Context.#extrasOf(this).caller ??= JSON.parse(host.text(this.#handle, Text.Caller) || "null") as unknown);
    }

    setCaller(identity: unknown): void {
        host.setCaller(this.#handle, callerText(identity));
        Context.#extrasOf(this).caller = undefined;
    }

    route(): unknown {
        return Context.#resource(this, Resource.Route);
    }

    service(): unknown {
        if (this.#request !== undefined && Request.takeServiceChange(this.#request)) Context.forgetService(this);
        return Context.#resource(this, Resource.Service);
    }

    namespace(): unknown {
        return Context.#resource(this, Resource.Namespace);
    }

    static #resource(ctx: Context, what: Resource): unknown {
        requireAlive(ctx.#handle);
        const resources = (Context.#extrasOf(ctx).resources ??= []);
        if (what in resources) return resources[what];
        const found = JSON.parse(host.resource(ctx.#handle, what)) as { name: string; endpoints?: unknown } | null;
        if (found !== null && what === Resource.Service) found.endpoints = JSON.parse(host.resource(ctx.#handle, Resource.Endpoints));
        if (found !== null)
            Object.defineProperty(found, "getName", { value: () => found.name, enumerable: false });
        return (resources[what] = found);
    }

    get(key: unknown): unknown {
        const value = this.#extras?.values?.get(key);
        return value === undefined ? null : value;
    }

    set(key: unknown, value: unknown): void {
        (Context.#extrasOf(this).values ??= new Map()).set(key, value);
    }

    toJSON(): { id: string } {
        return { id: this.id };
    }
}
