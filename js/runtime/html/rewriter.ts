// HTMLRewriter of Cloudflare Workers (docs/internals/design/module-runtime.md).

import { bindCallback, resume } from "../async_context";
import { currentContext } from "../current";
import { dropHeader } from "../fields";
import { host } from "../host";
import { takeContent } from "../web/body";
import type { Source } from "../web/pump";
import { isResponse, Response } from "../web/response";
import { byteStream, type Stream } from "../web/streams";
import { Charset } from "./charset";
import { Document, wantsOf, type Handlers } from "./document";
import { encodeRules, type Rule } from "./selector_code";
import { parseSelector } from "./selectors";
import { sourceOfBody } from "./source";

const TRACED_MAX = 120;
const DECODED = /^\s*(?:identity|(?:x-)?gzip|deflate|br|zstd)?\s*$/i;

function bindHandlers(object: unknown, kinds: readonly (keyof Handlers)[]): Handlers {
    const handlers: Handlers = {};
    for (const kind of kinds) {
        const handler = (object as Record<string, unknown> | null | undefined)?.[kind];
        if (handler === undefined) continue;
        if (typeof handler !== "function") throw new TypeError(`the handler "${kind}" is not a function`);
        handlers[kind] = (content) => Reflect.apply(handler, object, [content]) as unknown;
    }
    return handlers;
}

// Handlers run in the async context of transform(), whichever code reads the stream.
function outputOf(document: Document, source: Source): Stream {
    const saved = currentContext();
    const work = document.rewrite(source);
    let isStopped = false;
    const advance = async (): Promise<Uint8Array | undefined> => {
        for (let value: unknown; !isStopped; ) {
            const step = work.next(value);
            if (step.done === true) break;
            if (step.value instanceof Uint8Array) return step.value;
            value = resume(await step.value, saved);
        }
        return undefined;
    };
    const stop = (reason?: unknown): void => {
        isStopped = true;
        document.close();
        for (const open of document.reading) new Promise((resolve) => resolve(open.cancel(reason))).catch(() => undefined);
    };
    const fail = (error: unknown): never => {
        stop(error);
        throw error;
    };
    const next = bindCallback(() => advance().catch(fail));
    // As in workerd, the first chunk is rewritten without a reader.
    let first: Promise<Uint8Array | undefined> | undefined = next();
    first.catch(() => undefined);
    const take = (): Promise<Uint8Array | undefined> => {
        const chunk = first ?? next();
        first = undefined;
        return chunk;
    };
    return byteStream(take, bindCallback(() => stop()));
}

function withoutLength(body: Stream | Uint8Array | null, init: Response): Response {
    const response = new Response(body, init);
    dropHeader(response.headers, "content-length");
    return response;
}

// Without a body of its own, the response to HEAD would keep the length of the service's page.
function emptyBodyOf(response: Response): Uint8Array | null {
    return response.type === "basic" && response.status === 200 ? new Uint8Array(0) : null;
}

// No handler would see the markup of such a body, which would get past a sanitizer.
function requireDecodable(codings: string | null): void {
    if (codings?.split(",").every((coding) => DECODED.test(coding)) === false)
        throw new TypeError(`HTMLRewriter cannot decode Content-Encoding: ${codings}, only gzip, deflate, br and zstd`);
}

export class HTMLRewriter {
    readonly #selectors: string[] = [];
    readonly #rules: Rule[] = [];
    readonly #bySelector: Handlers[] = [];
    readonly #forDocument: Handlers[] = [];

    on(selector: unknown, handlers?: unknown): this {
        const text = `${selector as string}`;
        const bound = bindHandlers(handlers, ["element", "comments", "text"]);
        this.#rules.push({ steps: parseSelector(text), wants: wantsOf(bound) });
        this.#bySelector.push(bound);
        this.#selectors.push(text);
        return this;
    }

    onDocument(handlers?: unknown): this {
        this.#forDocument.push(bindHandlers(handlers, ["doctype", "comments", "text", "end"]));
        return this;
    }

    transform(response: unknown): Response {
        if (!isResponse(response)) throw new TypeError("transform() takes a Response");
        if (response.status < 200) throw new TypeError("transform() cannot take a network error or a WebSocket upgrade");
        const charset = new Charset(response.headers.get("content-type"));
        const content = takeContent(response);
        if (content === null) return withoutLength(emptyBodyOf(response), response);
        requireDecodable(response.headers.get("content-encoding"));
        host.htmlTrace(this.#selectors.join(", ").slice(0, TRACED_MAX));
        const rules = { code: encodeRules(this.#rules, charset), bySelector: [...this.#bySelector], forDocument: [...this.#forDocument] };
        return withoutLength(outputOf(new Document(rules, charset), sourceOfBody(content)), response);
    }
}
