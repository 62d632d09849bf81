// Removes, renames and adds fields of JSON bodies, with editJson(). Other values keep their text.
// The schema has no x-buffers: only JSON bodies are read, through their streams.

import { editJson, type Context, type JsonEdits, type OptionsSchema, type Rejection } from "dgate";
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
                events: { type: "boolean", "x-since": 17, description: "also edit the JSON data of each server-sent event" },
                otherTypes: { type: "array", items: MEDIA_TYPE, default: ["*/*"], description: "media types besides JSON that pass unchanged" },
            },
        },
    },
} satisfies OptionsSchema;

interface Changes extends JsonEdits {
    events?: boolean;
    otherTypes: string[];
}

interface Options {
    request?: Changes;
    response?: Changes;
}

const CODES: Record<string, string | undefined> = {
    json_request_invalid: "transform_request_invalid",
    json_request_too_large: "transform_request_too_large",
    json_response_invalid: "transform_response_invalid",
};

// editJson() compiles frozen edits only once.
const frozenEdits = new WeakMap<Changes, JsonEdits>();

async function transform(ctx: Context<Options>, message: DGateRequest | DGateUpstream, changes: Changes, edits: JsonEdits | (() => void) = editsOf(changes)): Promise<Rejection | void> {
    try {
        await editJson(message, edits, { otherTypes: changes.otherTypes });
    } catch (error) {
        const { status, code, message: text } = error as Error & { status: number; code: string };
        const own = CODES[code];
        if (own === undefined) throw error;
        return ctx.reject(status, own, text);
    }
}

function editsOf(changes: Changes): JsonEdits {
    let edits = frozenEdits.get(changes);
    if (edits === undefined) frozenEdits.set(changes, (edits = Object.freeze({ remove: changes.remove, rename: changes.rename, set: changes.set, add: changes.add })));
    return edits;
}

async function transformRequest(ctx: Context<Options>, changes: Changes): Promise<Rejection | void> {
    const request = ctx.request();
    const { headers } = request;
    const type = mediaTypeOf(headers.values("Content-Type").join());
    if (type !== undefined && !isJson(type) && isListed(type, changes.otherTypes)) return;
    // In UTF-7, the upstream would find names that this module does not.
    const isUtf8 = !/charset(?!="?utf-?8"?\s*(;|$))/i.test(headers.get("Content-Type"));
    const isPlain = /^(identity)?$/i.test(headers.values("Content-Encoding").join());
    if (type === undefined || !isJson(type) || !isUtf8 || !isPlain) {
        if (request.contentLength < 0 && (await (request.body as ReadableStream<Uint8Array>).getReader().read()).done) return request.writeBody("");
        return ctx.reject(415, "transform_unsupported_type", "the request body must be uncompressed JSON in UTF-8");
    }
    return transform(ctx, request, changes);
}

export function requestModifier(ctx: Context<Options>): Promise<Rejection | void> | void {
    const { options } = ctx;
    const request = ctx.request();
    // A range could select the value of a removed field.
    if (options.response !== undefined) for (const name of ["Range", "If-Range"]) request.headers.del(name);
    if (options.request !== undefined && request.contentLength !== 0) return transformRequest(ctx, options.request);
}

export function responseModifier(ctx: Context<Options>): Promise<Rejection | void> | void {
    const changes = ctx.options.response;
    if (changes === undefined || ctx.request().method === "HEAD") return;
    const upstream = ctx.upstream() as DGateUpstream;
    const type = mediaTypeOf(upstream.headers.values("Content-Type").join());
    // With a callback, editJson() takes an event stream for another type.
    if (type === "text/event-stream" && changes.events !== true) return transform(ctx, upstream, changes, () => {});
    return transform(ctx, upstream, changes);
}
