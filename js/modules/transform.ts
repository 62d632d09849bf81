// Removes, renames and adds fields of JSON bodies. It edits the text, so other values keep their digits.
// The schema has no x-buffers: only JSON bodies are read, through their streams.

import type { Context, OptionsSchema, Rejection } from "dgate";

const PATH = { type: "string", pattern: "^(([^.\\\\]|\\\\.)+\\.)*(?!\\*$)([^.\\\\]|\\\\.)+$" };
const MEDIA_TYPE = { type: "string", pattern: "^(\\*/\\*|[a-z0-9.+-]+/(\\*|[a-z0-9.+_-]+))$" };
const REMOVE = { type: "array", items: PATH, description: "paths of the fields to remove" };
const RENAME = { type: "object", propertyNames: PATH, additionalProperties: { type: "string", minLength: 1 }, description: "new names, by path" };
const VALUE = { minimum: -9007199254740991, maximum: 9007199254740991 }; // ctx.options rounds other integers
const SET = { type: "object", propertyNames: PATH, additionalProperties: VALUE, description: "values by path, which replace existing ones" };
const ADD = { type: "object", propertyNames: PATH, additionalProperties: VALUE, description: "values by path, for fields that are absent" };

export const optionsSchema = {
    $schema: "dgate:options",
    "x-since": 11,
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

interface Changes {
    remove?: string[];
    rename?: Record<string, string>;
    set?: Record<string, unknown>;
    add?: Record<string, unknown>;
    otherTypes: string[];
}

interface Options {
    request?: Changes;
    response?: Changes;
}

// A value stays JSON text until a path leads into it.
type Value = string | Value[] | { fields: Field[] };

interface Field {
    key: string; // for comparisons
    name: string; // as JSON text
    value: Value;
}

type Fold = (name: string) => string;

interface Edit {
    parents: (Field | null)[]; // null: every field
    creates: boolean; // missing parents
    apply(fields: Field[]): Field[];
}

const DEPTH_MAX = 32;

// Go and ASP.NET read "ISADMIN" as "isAdmin", so a client must not escape a rule that way.
const ignoringCase: Fold = (name) => name.toUpperCase().toLowerCase();
const exactly: Fold = (name) => name;

// --- JSON text, which JSON.parse() has accepted ---

// Returns the index of the quote that ends the string at start.
function stringEnd(text: string, start: number): number {
    for (let end = text.indexOf('"', start + 1); ; end = text.indexOf('"', end + 1)) {
        let before = end - 1;
        while (text[before] === "\\") before--;
        if ((end - before) % 2 === 1) return end;
    }
}

// Returns the elements of an array, or an object's names and values in turn.
function split(text: string): string[] {
    const parts: string[] = [];
    let start = 1;
    for (let i = 1, depth = 0; i < text.length - 1; i++) {
        const c = text[i];
        if (c === '"') i = stringEnd(text, i);
        else if (c === "{" || c === "[") depth++;
        else if (c === "}" || c === "]") depth--;
        else if (depth === 0 && (c === "," || c === ":")) {
            parts.push(text.slice(start, i).trim());
            start = i + 1;
        }
    }
    const last = text.slice(start, -1).trim();
    if (last !== "") parts.push(last);
    return parts;
}

function open(value: Value, fold: Fold): Value {
    if (typeof value !== "string" || (value[0] !== "{" && value[0] !== "[")) return value;
    const parts = split(value);
    if (value[0] === "[") return parts;
    const fields: Field[] = [];
    for (let i = 0; i < parts.length; i += 2) {
        const name = parts[i] as string;
        fields.push({ key: fold(name.includes("\\") ? (JSON.parse(name) as string) : name.slice(1, -1)), name, value: parts[i + 1] as string });
    }
    return { fields };
}

function write(value: Value): string {
    if (typeof value === "string") return value;
    if (Array.isArray(value)) return `[${value.map(write).join()}]`;
    return `{${value.fields.map((field) => `${field.name}:${write(field.value)}`).join()}}`;
}

// --- edits ---

const compiled = new WeakMap<Changes, Edit[]>();

function compile(changes: Changes, fold: Fold): Edit[] {
    const fieldOf = (name: string, value = "{}"): Field => ({ key: fold(name), name: JSON.stringify(name), value });
    const editOf = (path: string, value: unknown, apply: (fields: Field[], field: Field) => Field[]): Edit => {
        const segments = path.match(/(?:[^.\\]|\\.)+/g) as string[];
        const unescape = (segment: string): string => segment.replace(/\\(.)/g, "$1");
        const field = fieldOf(unescape(segments.pop() as string), JSON.stringify(value));
        const parents = segments.map((segment) => (segment === "*" ? null : fieldOf(unescape(segment))));
        return { parents, creates: value !== undefined, apply: (fields) => apply(fields, field) };
    };
    const without = (fields: Field[], { key }: Field): Field[] => fields.filter((field) => field.key !== key);
    const renameTo = (to: Field) => (fields: Field[], from: Field): Field[] => {
        const found = fields.findLast((field) => field.key === from.key);
        if (found === undefined) return fields;
        return fields.flatMap((field) => (field === found ? { ...to, value: found.value } : field.key === from.key || field.key === to.key ? [] : field));
    };
    return [
        ...(changes.remove ?? []).map((path) => editOf(path, undefined, without)),
        ...Object.entries(changes.rename ?? {}).map(([path, name]) => editOf(path, undefined, renameTo(fieldOf(name)))),
        ...Object.entries(changes.set ?? {}).map(([path, value]) => editOf(path, value, (fields, field) => [...without(fields, field), { ...field }])),
        ...Object.entries(changes.add ?? {}).map(([path, value]) =>
            editOf(path, value, (fields, field) => (fields.some(({ key }) => key === field.key) ? fields : [...fields, { ...field }])),
        ),
    ];
}

// level: the parents that were passed. depth: those and the arrays.
function applyEdit(given: Value, edit: Edit, fold: Fold, level: number, depth: number): Value {
    if (depth > DEPTH_MAX) throw new RangeError("too deep");
    const value = open(given, fold);
    if (typeof value === "string") return value;
    if (Array.isArray(value)) return value.map((element) => applyEdit(element, edit, fold, level, depth + 1));
    const parent = edit.parents[level];
    if (parent === undefined) return { fields: edit.apply(value.fields) };
    if (parent !== null && edit.creates && !edit.parents.includes(null, level) && !value.fields.some(({ key }) => key === parent.key)) value.fields.push({ ...parent });
    for (const field of value.fields) {
        if (parent === null || field.key === parent.key) field.value = applyEdit(field.value, edit, fold, level + 1, depth + 1);
    }
    return value;
}

// Returns undefined if the body is not JSON in UTF-8, or is too deep.
function transform(body: ArrayBuffer, changes: Changes, fold: Fold): string | undefined {
    if (body.byteLength === 0) return "";
    if (!compiled.has(changes)) compiled.set(changes, compile(changes, fold));
    try {
        const text = new TextDecoder("utf-8", { fatal: true }).decode(body);
        JSON.parse(text);
        return write((compiled.get(changes) as Edit[]).reduce<Value>((value, edit) => applyEdit(value, edit, fold, 0, 0), text.trim()));
    } catch {
        return undefined; // the engine's message would quote the body
    }
}

// --- messages ---

// Returns "" for none, and undefined if a recipient could choose among several.
function mediaTypeOf(headers: DGateFields): string | undefined {
    const value = headers.values("Content-Type").join().toLowerCase();
    return value.replace(/"[^"]*"/g, "").includes(",") ? undefined : (value.split(";")[0] as string).trim();
}

const isJson = (type: string): boolean => /[/+]json$/.test(type) || type.startsWith("application/x-amz-json-");

const isListed = (type: string, list: string[]): boolean => list.some((p) => p === "*/*" || p === type || (p.endsWith("/*") && type.startsWith(p.slice(0, -1))));

// Returns undefined above the body limit.
async function readAll(body: ReadableStream<Uint8Array>): Promise<ArrayBuffer | undefined> {
    try {
        return await new Response(body).arrayBuffer();
    } catch (error) {
        if (String(error).includes("the body is larger than")) return undefined;
        throw error;
    }
}

async function transformRequest(ctx: Context<Options>, changes: Changes): Promise<Rejection | void> {
    const request = ctx.request();
    const { headers } = request;
    const type = mediaTypeOf(headers);
    if (type !== undefined && !isJson(type) && isListed(type, changes.otherTypes)) return;
    // In UTF-7, the upstream would find names that this module does not.
    const isUtf8 = !/charset(?!="?utf-?8"?\s*(;|$))/i.test(headers.get("Content-Type"));
    const isPlain = /^(identity)?$/i.test(headers.values("Content-Encoding").join());
    const stream = request.body as ReadableStream<Uint8Array>;
    if (type === undefined || !isJson(type) || !isUtf8 || !isPlain) {
        if (request.contentLength < 0 && (await stream.getReader().read()).done) return request.writeBody("");
        return ctx.reject(415, "transform_unsupported_type", "the request body must be uncompressed JSON in UTF-8");
    }
    const body = await readAll(stream);
    if (body === undefined) return ctx.reject(413, "transform_request_too_large", "the request body is too large");
    const text = transform(body, changes, ignoringCase);
    if (text === undefined) return ctx.reject(400, "transform_request_invalid", "the request body is not valid JSON, or is nested too deeply");
    request.writeBody(text);
}

async function transformResponse(ctx: Context<Options>, upstream: DGateUpstream, changes: Changes): Promise<Rejection | void> {
    const fail = (reason: string): Rejection => ctx.reject(502, "transform_response_invalid", `the upstream's response ${reason}`);
    const stream = upstream.body;
    if (stream === null) return;
    if (upstream.statusCode === 206) return fail("is partial");
    const body = await readAll(stream);
    if (body === undefined) return fail("is too large");
    const text = transform(body, changes, exactly);
    if (text === undefined) return fail("is not valid JSON, or is nested too deeply");
    upstream.writeBody(text);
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
    const type = mediaTypeOf(upstream.headers);
    if (type === undefined || isJson(type)) return transformResponse(ctx, upstream, changes);
    if (!isListed(type, changes.otherTypes) && upstream.contentLength !== 0 && upstream.body !== null)
        return ctx.reject(502, "transform_response_invalid", "the upstream's response is not JSON");
}
