// Removes, renames and adds fields of JSON bodies. It edits the text, so other values keep their digits.
// The schema has no x-buffers: only JSON bodies are read, through their streams.

import type { Context, OptionsSchema, Rejection } from "dgate";
import type { Edits } from "./lib/json-plan";
import { compilePlan } from "./lib/json-plan";
import type { Plan } from "./lib/json-rewriter";
import { Rewriter, TooLarge } from "./lib/json-rewriter";
import { isJson, isListed, mediaTypeOf } from "./lib/media-type";

const PATH = { type: "string", pattern: "^(([^.\\\\]|\\\\.)+\\.)*(?!\\*$)([^.\\\\]|\\\\.)+$" };
const MEDIA_TYPE = { type: "string", pattern: "^(\\*/\\*|[a-z0-9.+-]+/(\\*|[a-z0-9.+_-]+))$" };
const REMOVE = { type: "array", items: PATH, description: "paths of the fields to remove" };
const RENAME = { type: "object", propertyNames: PATH, additionalProperties: { type: "string", minLength: 1 }, description: "new names, by path" };
const VALUE = { minimum: -9007199254740991, maximum: 9007199254740991 }; // ctx.options rounds other integers
const SET = { type: "object", propertyNames: PATH, additionalProperties: VALUE, description: "values by path, which replace existing ones" };
const ADD = { type: "object", propertyNames: PATH, additionalProperties: VALUE, description: "values by path, for fields that are absent" };

export const optionsSchema = {
    $schema: "dgate:options",
    description: "Adds, renames and removes JSON fields of requests and responses.",
    type: "object",
    additionalProperties: false,
    minProperties: 1,
    properties: {
        request: {
            type: "object",
            additionalProperties: false,
            description: "changes to the request body",
            properties: {
                remove: REMOVE,
                rename: RENAME,
                set: SET,
                add: ADD,
                otherTypes: { type: "array", items: MEDIA_TYPE, default: [], description: "media types besides JSON that pass unchanged, such as `image/*`" },
            },
        },
        response: {
            type: "object",
            additionalProperties: false,
            description: "changes to the response body",
            properties: {
                remove: REMOVE,
                rename: RENAME,
                set: SET,
                add: ADD,
                otherTypes: { type: "array", items: MEDIA_TYPE, default: ["*/*"], description: "media types besides JSON that pass unchanged" },
            },
        },
    },
} satisfies OptionsSchema;

interface Changes extends Edits {
    otherTypes: string[];
}

interface Options {
    request?: Changes;
    response?: Changes;
}

// --- bodies ---

const RUN_MS = 10;

const plans = new WeakMap<Changes, Plan | null>();

// Pauses between slices, so that a large body does not exceed the CPU limit of one run.
async function rewrite(rewriter: Rewriter): Promise<Uint8Array> {
    for (let resumed = performance.now(); ; ) {
        const result = rewriter.advance();
        if (result !== undefined) return result;
        if (performance.now() - resumed < RUN_MS) continue;
        await new Promise((resolve) => setTimeout(resolve, 0));
        resumed = performance.now();
    }
}

// Replaces the message's body. Returns the problem, if any.
async function transform(message: { writeBody(data: string | Uint8Array): void }, stream: ReadableStream<Uint8Array>, changes: Changes, ignoresCase: boolean): Promise<"size" | "syntax" | void> {
    let isParsing = false;
    try {
        const body = new Uint8Array(await new Response(stream).arrayBuffer());
        if (body.length === 0) return message.writeBody("");
        isParsing = true;
        if (!plans.has(changes)) plans.set(changes, compilePlan(changes, ignoresCase));
        const result = await rewrite(new Rewriter(body, plans.get(changes) as Plan | null));
        isParsing = false;
        message.writeBody(result);
    } catch (error) {
        if (isParsing) return error instanceof TooLarge ? "size" : "syntax";
        if (String(error).includes("body is larger than")) return "size";
        throw error;
    }
}

// --- messages ---

async function transformRequest(ctx: Context<Options>, changes: Changes): Promise<Rejection | void> {
    const request = ctx.request();
    const { headers } = request;
    const type = mediaTypeOf(headers.values("Content-Type").join());
    if (type !== undefined && !isJson(type) && isListed(type, changes.otherTypes)) return;
    // In UTF-7, the upstream would find names that this module does not.
    const isUtf8 = !/charset(?!="?utf-?8"?\s*(;|$))/i.test(headers.get("Content-Type"));
    const isPlain = /^(identity)?$/i.test(headers.values("Content-Encoding").join());
    const stream = request.body as ReadableStream<Uint8Array>;
    if (type === undefined || !isJson(type) || !isUtf8 || !isPlain) {
        if (request.contentLength < 0 && (await stream.getReader().read()).done) return request.writeBody("");
        return ctx.reject(415, "transform_unsupported_type", "the request body must be uncompressed JSON in UTF-8");
    }
    // Go and ASP.NET read "ISADMIN" as "isAdmin", so a client must not escape a rule that way.
    const problem = await transform(request, stream, changes, true);
    if (problem === "size") return ctx.reject(413, "transform_request_too_large", "the request body is too large");
    if (problem === "syntax") return ctx.reject(400, "transform_request_invalid", "the request body is not valid JSON, or is nested too deeply");
}

async function transformResponse(ctx: Context<Options>, upstream: DGateUpstream, changes: Changes): Promise<Rejection | void> {
    const fail = (reason: string): Rejection => ctx.reject(502, "transform_response_invalid", `the upstream's response ${reason}`);
    const stream = upstream.body;
    if (stream === null) return;
    if (upstream.statusCode === 206) return fail("is partial");
    const problem = await transform(upstream, stream, changes, false);
    if (problem === "size") return fail("is too large");
    if (problem === "syntax") return fail("is not valid JSON, or is nested too deeply");
}

export function requestModifier(ctx: Context<Options>): Promise<Rejection | void> | void {
    const { options } = ctx;
    const request = ctx.request();
    // A range could select the value of a removed field.
    if (options.response !== undefined) for (const name of ["Range", "If-Range"]) request.headers.del(name);
    if (options.request !== undefined && request.contentLength !== 0) return transformRequest(ctx, options.request);
}

export function responseModifier(ctx: Context<Options>): Promise<Rejection | void> | Rejection | void {
    const changes = ctx.options.response;
    if (changes === undefined) return;
    const upstream = ctx.upstream() as DGateUpstream;
    const type = mediaTypeOf(upstream.headers.values("Content-Type").join());
    if (type === undefined || isJson(type) || type === "multipart/byteranges") return transformResponse(ctx, upstream, changes);
    if (!isListed(type, changes.otherTypes) && upstream.contentLength !== 0 && upstream.body !== null)
        return ctx.reject(502, "transform_response_invalid", "the upstream's response is not JSON");
}
