// The mcp policy. On a route without a service, it serves other routes as MCP tools. With a service,
// it guards that MCP server. It uses only the public module API, so a copy runs as a normal module.
//
// It has no computed member access (x[key]), which would make DGate buffer the server's streams.

import type { Context } from "dgate";
import { counter } from "dgate/metrics";
import storage from "dgate/storage";

interface Options {
    tools?: string[];
    groups?: Record<string, string[]>;
    instructions?: string;
    sessionSalt?: string;
}
type Ctx = Context<Options>;
type Value = any; // eslint-disable-line @typescript-eslint/no-explicit-any -- parsed JSON
type Json = Record<string, Value>;

/** A JSON-RPC message of the client. A notification has no id, and a response no method. */
interface Message {
    id: string | number | undefined;
    method: string | undefined;
    params: Json;
    version: string; // "": unknown
    isStateless: boolean;
}

const STATELESS_SINCE = "2026-07-28";
const HANDSHAKE_VERSIONS = ["2025-11-25", "2025-06-18", "2025-03-26"];
const VERSIONS = [STATELESS_SINCE, ...HANDSHAKE_VERSIONS];
const TTL_MS = 60_000;
const MESSAGE = "policies.mcp";

const PARSE_ERROR = -32700;
const INVALID_REQUEST = -32600;
const METHOD_NOT_FOUND = -32601;
const INVALID_PARAMS = -32602;
const SESSION_NOT_FOUND = -32001;
const HEADER_MISMATCH = -32020;
const UNSUPPORTED_VERSION = -32022;

const calls = counter("mcp_tool_calls_total", { labels: ["route", "tool", "outcome"] });

class RpcError extends Error {
    constructor(readonly status: number, readonly code: number, message: string, readonly data?: unknown) {
        super(message);
    }
}

const isObject = (value: unknown): value is Json => typeof value === "object" && value !== null && !Array.isArray(value);
const membersOf = (value: unknown): Map<string, Value> => new Map(isObject(value) ? Object.entries(value) : []);

function sendError(ctx: Ctx, id: Message["id"], error: unknown): void {
    if (!(error instanceof RpcError)) throw error;
    ctx.response().status(error.status).json({ jsonrpc: "2.0", id, error: { code: error.code, message: error.message, data: error.data } });
}

// --- Messages ---

function checkTransport(ctx: Ctx, hasService: boolean): void {
    const { method, headers, contentLength } = ctx.request();
    if (headers.has("Origin") && ctx.describeRoute(ctx.route().name)?.allowsOrigin !== true)
        throw new RpcError(403, INVALID_REQUEST, "origin is not allowed");
    // Servers of the revisions with sessions have a GET stream, and end a session on DELETE.
    const methods = hasService ? ["POST", "GET", "DELETE"] : ["POST"];
    if (!methods.includes(method)) {
        ctx.response().headers.set("Allow", methods.join(", "));
        throw new RpcError(405, INVALID_REQUEST, "method not allowed");
    }
    // The guard would not see the messages of a WebSocket.
    if (/websocket/i.test(headers.values("Upgrade").join())) throw new RpcError(400, INVALID_REQUEST, "WebSockets are not supported");
    if (method !== "POST" && contentLength !== 0 && ctx.request().readBody().byteLength > 0)
        throw new RpcError(400, INVALID_REQUEST, "only a POST may have a body");
    // In another charset, the server would read other names than the gateway.
    if (method === "POST" && !/^application\/json *(; *charset="?utf-8"?)? *$/i.test(headers.values("Content-Type").join()))
        throw new RpcError(415, INVALID_REQUEST, "Content-Type must be application/json, in UTF-8");
}

function readMembers(ctx: Ctx): Json {
    try {
        return ctx.request().members(["jsonrpc", "id", "method", "params"]);
    } catch (error) {
        if (!(error instanceof SyntaxError)) throw error;
        if (/^\s*\[/.test(new TextDecoder().decode(ctx.request().readBody().slice(0, 256))))
            throw new RpcError(400, INVALID_REQUEST, "batches are not supported");
        throw new RpcError(400, PARSE_ERROR, error.message);
    }
}

function readMessage(ctx: Ctx): Message {
    const { jsonrpc, id, method, params = {} } = readMembers(ctx);
    const hasId = typeof id === "string" || typeof id === "number";
    const isValid = method === undefined ? id !== undefined : typeof method === "string" && (hasId || id === undefined);
    if (jsonrpc !== "2.0" || !isValid || !isObject(params)) throw new RpcError(400, INVALID_REQUEST, "not a JSON-RPC 2.0 message");
    const version = ctx.request().headers.values("MCP-Protocol-Version").join();
    return { id, method, params, version, isStateless: version >= STATELESS_SINCE && method !== "initialize" };
}

function decodeHeader(value: string): string | undefined {
    const encoded = /^=\?base64\?(.*)\?=$/.exec(value)?.at(1);
    if (encoded === undefined) return value;
    try {
        return new TextDecoder("utf-8", { fatal: true }).decode(Uint8Array.from(atob(encoded), (c) => c.charCodeAt(0)));
    } catch {
        return undefined;
    }
}

/** The body decides. Headers that mirror it must agree, because the server or a proxy may trust them. */
function checkMirrors(ctx: Ctx, { id, method, params, isStateless }: Message): void {
    const isRequired = isStateless && id !== undefined && method !== undefined;
    const check = (name: string, expected: unknown, mustExist: boolean): void => {
        const values = ctx.request().headers.values(name).map((value) => (name === "Mcp-Name" ? decodeHeader(value) : value));
        if (values.length === 0 ? mustExist : expected === undefined || values.some((value) => value !== expected))
            throw new RpcError(400, HEADER_MISMATCH, `the header ${name} ${values.length === 0 ? "is missing" : "does not match the body"}`);
    };
    const version = params._meta?.["io.modelcontextprotocol/protocolVersion"];
    if (version !== undefined || isRequired) check("MCP-Protocol-Version", version, id !== undefined);
    check("Mcp-Method", method, isRequired);
    if (method === "tools/call" || method === "prompts/get") check("Mcp-Name", params.name, isRequired);
    if (method === "resources/read") check("Mcp-Name", params.uri, isRequired);
}

/** Returns the configured tools of the caller, in the order of the configuration. */
function toolsOf(ctx: Ctx): Set<string> {
    const groups = ctx.options.groups === undefined ? [] : (ctx.caller()?.groups ?? []);
    const byGroup = Object.entries(ctx.options.groups ?? {}).flatMap(([group, tools]) => (groups.includes(group) ? tools : []));
    return new Set([...(ctx.options.tools ?? []), ...byGroup]);
}

function count(ctx: Ctx, tool: string, outcome: string): void {
    calls.inc({ route: ctx.route().name, tool: /^[\w.-]{1,128}$/.test(tool) ? tool : "(other)", outcome });
}

/** The response does not tell a tool that is denied from one that does not exist. */
function deny(ctx: Ctx, name: unknown): RpcError {
    const isConfigured = Object.values(ctx.options.groups ?? {}).some((tools) => tools.includes(name as string));
    count(ctx, isConfigured ? (name as string) : "", "denied");
    return new RpcError(200, INVALID_PARAMS, `unknown tool: ${typeof name === "string" ? name.slice(0, 128) : "params.name is not a string"}`);
}

export function requestModifier(ctx: Ctx): void | Promise<void> {
    const hasService = ctx.service() !== null;
    let message: Message | undefined;
    try {
        checkTransport(ctx, hasService);
        if (ctx.request().method === "POST") {
            message = readMessage(ctx);
            checkMirrors(ctx, message);
            ctx.set(MESSAGE, message);
        }
        if (!hasService) return;
        const opening = openSession(ctx, message);
        if (opening === undefined) return guard(ctx, message);
        return opening.then(() => guard(ctx, message)).catch((error: unknown) => sendError(ctx, message?.id, error));
    } catch (error) {
        sendError(ctx, message?.id, error);
    }
}

// --- Guarding a server: sessions (decision 0083) ---

/** What a client's session ID holds. Readers ignore members that they do not know. */
interface Session {
    id: string; // the server's
}

const SESSION_HEADER = "Mcp-Session-Id";
const SESSION = "policies.mcp.session";
const SESSION_PREFIX = "dg1.";
const SEALED_SESSION = /^dg1\.[\w-]{40,4096}$/;
const SALT_ENTRY = "mcp/session-salt";
const IV_BYTES = 12;

let cached: { salt: string; key: CryptoKey } | undefined;

async function keyOf(salt: string): Promise<CryptoKey> {
    if (cached?.salt === salt) return cached.key;
    const bytes = await crypto.subtle.digest("SHA-256", Buffer.from(`mcp session\0${salt}`));
    const key = await crypto.subtle.importKey("raw", bytes, "AES-GCM", false, ["encrypt", "decrypt"]);
    cached = { salt, key };
    return key;
}

/** Another node may have stored the salt a moment ago. */
async function findSalt(ctx: Ctx): Promise<string | null> {
    return ctx.options.sessionSalt ?? storage.get<string>(SALT_ENTRY) ?? (await storage.read<string>(SALT_ENTRY));
}

async function createSalt(): Promise<string> {
    const salt = Buffer.from(crypto.getRandomValues(new Uint8Array(32))).toString("base64url");
    if (await storage.compareAndSet(SALT_ENTRY, null, salt)) return salt;
    return (await storage.read<string>(SALT_ENTRY)) ?? createSalt();
}

/** Without auth, the server gets the client's credential and knows the owner itself. */
function bindsSessions(ctx: Ctx): boolean {
    if (ctx.caller() !== null) return true;
    const route = ctx.describeRoute(ctx.route().name);
    return route === null || route.auth !== undefined;
}

/** The endpoint is known by its paths, because each of its methods may have its own route. */
function cipherOf(ctx: Ctx, iv: Uint8Array): { name: string; iv: Uint8Array; additionalData: Uint8Array } {
    const caller = ctx.caller();
    const client: unknown = caller?.by === "jwt" || caller?.by === "module" ? (caller.claims.client_id ?? caller.claims.azp) : null;
    const owner = [ctx.namespace().name, ctx.route().paths, caller?.id, client];
    return { name: "AES-GCM", iv, additionalData: Buffer.from(JSON.stringify(owner)) };
}

async function seal(ctx: Ctx, session: Session): Promise<string> {
    const key = await keyOf((await findSalt(ctx)) ?? (await createSalt()));
    const iv = crypto.getRandomValues(new Uint8Array(IV_BYTES));
    const data = await crypto.subtle.encrypt(cipherOf(ctx, iv), key, Buffer.from(JSON.stringify(session)));
    return SESSION_PREFIX + Buffer.concat([iv, new Uint8Array(data)]).toString("base64url");
}

/** Returns undefined unless this caller got the text from this endpoint. */
async function unseal(ctx: Ctx, text: string): Promise<Session | undefined> {
    const salt = SEALED_SESSION.test(text) ? await findSalt(ctx) : null;
    if (salt === null) return undefined;
    const bytes = Buffer.from(text.slice(SESSION_PREFIX.length), "base64url");
    return crypto.subtle.decrypt(cipherOf(ctx, bytes.subarray(0, IV_BYTES)), await keyOf(salt), bytes.subarray(IV_BYTES)).then(
        (data) => JSON.parse(new TextDecoder().decode(data)) as Session,
        () => undefined,
    );
}

/** Gives the server its own session ID. A request without a session needs no promise. */
function openSession(ctx: Ctx, message: Message | undefined): Promise<void> | undefined {
    const { headers } = ctx.request();
    const sealed = headers.values(SESSION_HEADER).join();
    if (sealed !== "" && !bindsSessions(ctx)) return undefined;
    headers.delete(SESSION_HEADER); // also Mcp_Session_Id, which some servers read as the same
    if (sealed === "") return undefined;
    return unseal(ctx, sealed).then((session) => {
        // Some clients keep the ended session's ID when they initialize again.
        if (session === undefined && message?.method === "initialize") return;
        if (session === undefined) throw new RpcError(404, SESSION_NOT_FOUND, "session not found");
        headers.set(SESSION_HEADER, session.id);
        ctx.set(SESSION, { id: session.id, sealed });
    });
}

/** Servers repeat the ID in every response, and clients expect it to stay the same. */
function sealSession(ctx: Ctx, headers: DGateUpstream["headers"]): void | Promise<void> {
    const id = headers.get(SESSION_HEADER);
    if (!id || !bindsSessions(ctx)) return;
    const opened = ctx.get<{ id: string; sealed: string }>(SESSION);
    if (opened?.id === id) headers.set(SESSION_HEADER, opened.sealed);
    else return seal(ctx, { id }).then((sealed) => void headers.set(SESSION_HEADER, sealed));
}

// --- Guarding a server: tools ---

/** Returns the index of the quote that ends the string at start. The text is valid JSON. */
function endOfString(text: string, start: number): number {
    for (let end = text.indexOf('"', start + 1); end >= 0; end = text.indexOf('"', end + 1)) {
        let backslashes = 0;
        while (text.charAt(end - 1 - backslashes) === "\\") backslashes++;
        if (backslashes % 2 === 0) return end;
    }
    return text.length;
}

/** Parsers differ on a repeated params.name, and some ignore case, so that must be the only one. */
function hasOneName(text: string): boolean {
    const token = /["{}]/g;
    const colon = /\s*:/y;
    let depth = 0;
    let isInParams = false;
    let names = 0;
    for (let found = token.exec(text); found !== null; found = token.exec(text)) {
        if (found.at(0) !== '"') {
            depth += found.at(0) === "{" ? 1 : -1;
            continue;
        }
        colon.lastIndex = token.lastIndex = endOfString(text, found.index) + 1;
        if (depth > 2 || !colon.test(text)) continue;
        const key = (JSON.parse(text.slice(found.index, token.lastIndex)) as string).toUpperCase();
        if (depth === 1) isInParams = key === "PARAMS";
        else if (isInParams && key === "NAME") names++;
    }
    return names === 1;
}

/** A stream that the client resumes may replay the response to an earlier tools/list. */
const mayList = (ctx: Ctx, message: Message | undefined): boolean =>
    message?.method === "tools/list" || (ctx.request().method === "GET" && ctx.request().headers.has("Last-Event-ID"));

function guard(ctx: Ctx, message: Message | undefined): void {
    const tools = toolsOf(ctx);
    // MCP forbids passing a token on to a server that it was not issued for.
    if (ctx.caller() !== null) ctx.request().removeCredentials();
    if (mayList(ctx, message)) ctx.request().headers.set("Accept-Encoding", "identity");
    if (message?.method !== "tools/call") return;
    const { name } = message.params;
    if (typeof name !== "string" || !(tools.has(name) || tools.has("*"))) throw deny(ctx, name);
    if (!hasOneName(new TextDecoder().decode(ctx.request().readBody()))) throw new RpcError(400, INVALID_REQUEST, "params has more than one name");
    count(ctx, name, "forwarded");
}

/** Returns the message without the tools that the caller may not use. */
function filterList(text: string, tools: Set<string>): string {
    const message = JSON.parse(text) as Json | null;
    const result = message?.result;
    if (!Array.isArray(result?.tools)) return text;
    result.tools = result.tools.filter((tool: Json | null) => tools.has("*") || tools.has(tool?.name));
    if (result.cacheScope !== undefined) result.cacheScope = "private";
    return JSON.stringify(message);
}

function filterEvent(event: string, tools: Set<string>): string {
    const lines = event.split("\n");
    const isData = (line: string): boolean => line.startsWith("data:");
    const data = lines.filter(isData).map((line) => line.slice("data:".length).trim()).join("");
    return !data.includes('"tools"') ? event : [...lines.filter((line) => !isData(line)), `data: ${filterList(data, tools)}`].join("\n");
}

function filterStream(tools: Set<string>, isEventStream: boolean): TransformStream<Uint8Array, Uint8Array> {
    const PENDING_MAX = 8 * 1024 * 1024;
    const decoder = new TextDecoder();
    const encoder = new TextEncoder();
    let pending = "";
    return new TransformStream({
        transform(chunk, controller) {
            pending += decoder.decode(chunk, { stream: true });
            if (pending.length > PENDING_MAX) throw new RangeError("a message of the server is larger than 8 MiB");
            if (!isEventStream) return;
            // A CR at the end may be the first half of a CRLF.
            const events = pending.replace(/\r\n|\r(?!$)/g, "\n").split("\n\n");
            pending = events.pop() as string;
            for (const event of events) controller.enqueue(encoder.encode(`${filterEvent(event, tools)}\n\n`));
        },
        flush(controller) {
            if (!isEventStream) controller.enqueue(encoder.encode(filterList(pending, tools)));
            else if (pending.endsWith("\n\r")) controller.enqueue(encoder.encode(`${filterEvent(pending.slice(0, -2), tools)}\n\n`));
        },
    });
}

function filterResponse(ctx: Ctx, upstream: DGateUpstream): void {
    if (!mayList(ctx, ctx.get<Message>(MESSAGE) ?? undefined) || upstream.statusCode !== 200) return;
    const tools = toolsOf(ctx);
    if (ctx.options.tools?.includes("*")) return;
    const isEventStream = /^text\/event-stream/i.test(upstream.headers.get("Content-Type"));
    if (upstream.body !== null) upstream.setBody(upstream.body.pipeThrough(filterStream(tools, isEventStream)));
}

export function responseModifier(ctx: Ctx): void | Promise<void> {
    const upstream = ctx.upstream();
    if (upstream === null) return;
    filterResponse(ctx, upstream);
    return sealSession(ctx, upstream.headers);
}

// --- Routes as tools: schemas ---

type Place = "path" | "query" | "header" | "body";

interface Argument {
    place: Place;
    name: string; // in the HTTP request
    schema: Json;
    isRequired: boolean;
}

interface Tool {
    route: DGateRouteDescription;
    method: string;
    path: string;
    args: Map<string, Argument>;
    defs: Map<string, unknown>;
}

// {name} or {name:regex} in a path pattern; the regular expression may have braces of its own.
const PARAMETER = /\{([^:{}]*)(?::(?:[^{}\\]|\\.|\{[^{}]*\})*)?\}/g;
const SCHEMA_MAPS = ["properties", "patternProperties", "dependentSchemas", "dependencies", "$defs", "definitions"];
const LITERALS = ["const", "enum", "default", "examples", "example"];
const RESERVED_HEADERS = /^(authorization|cookie|host|accept|accept-encoding|content-.*|transfer-encoding|connection|upgrade|te|dgate-.*)$/i;

const mapValues = (object: Json, fn: (value: Value, key: string) => unknown): Json =>
    Object.fromEntries(Object.entries(object).map(([key, value]) => [key, fn(value, key)]));

function rewriteRefs(schema: unknown, rewrite: (ref: string) => string): Value {
    if (Array.isArray(schema)) return schema.map((element) => rewriteRefs(element, rewrite));
    if (!isObject(schema)) return schema;
    return mapValues(schema, (value, key) => {
        if (key === "$ref" && typeof value === "string") return rewrite(value);
        if (SCHEMA_MAPS.includes(key) && isObject(value)) return mapValues(value, (inner) => rewriteRefs(inner, rewrite));
        return LITERALS.includes(key) ? value : rewriteRefs(value, rewrite);
    });
}

function freeName(taken: Map<string, unknown>, name: string, place: Place): string {
    return taken.has(name) ? freeName(taken, `${place}_${name}`, place) : name;
}

/** Moves a schema's definitions to the tool's $defs, and returns the rest, whose references point there. */
function embed(schema: unknown, place: Place, defs: Map<string, unknown>): Json {
    if (!isObject(schema)) return {};
    const { $defs, definitions, $id, ...rest } = schema;
    delete rest.$schema;
    const moves = new Map<string, { name: string; schema: unknown }>(); // by JSON pointer
    const move = (pointer: string, wanted: string, moved: unknown): string => {
        const name = freeName(defs, wanted.replace(/[^\w.-]/g, "_"), place);
        defs.set(name, true);
        moves.set(pointer, { name, schema: moved });
        return name;
    };
    const escape = (name: string): string => name.replaceAll("~", "~0").replaceAll("/", "~1");
    for (const [name, moved] of membersOf($defs)) move(`/$defs/${escape(name)}`, name, moved);
    for (const [name, moved] of membersOf(definitions)) move(`/definitions/${escape(name)}`, name, moved);
    const rewrite = (given: string): string => {
        const ref = typeof $id === "string" && `${given}#`.startsWith(`${$id}#`) ? given.slice($id.length) || "#" : given;
        if (ref !== "#" && !ref.startsWith("#/")) return ref; // an anchor
        const steps = ref.slice(1).split("/");
        const moved = moves.get(steps.slice(0, 3).map(decodeURIComponent).join("/"));
        if (moved !== undefined) return ["#/$defs", moved.name, ...steps.slice(3)].join("/");
        return `#/$defs/${moves.get("")?.name ?? move("", place, rest)}${ref.slice(1)}`;
    };
    const root = rewriteRefs(rest, rewrite) as Json;
    for (const moved of moves.values()) defs.set(moved.name, rewriteRefs(moved.schema, rewrite));
    return root;
}

function addParameters(tool: Tool, place: Place, given: unknown, inPath: string[] = []): void {
    const root = embed(given, place, tool.defs);
    const resolve = (schema: Json): Json => (tool.defs.get(String(schema?.$ref).replace("#/$defs/", "")) as Json | undefined) ?? {};
    const parts: Json[] = [root, ...(root.allOf ?? [])].flatMap((part) => [part, resolve(part)]);
    const schemas = new Map(parts.flatMap((part) => [...membersOf(part.properties)]));
    const keyOf = (name: string): string => (place === "header" ? name.toLowerCase() : name);
    const notes = new Map(tool.route.parameters.filter((p) => p.in === place).map((p) => [keyOf(p.name), p]));
    for (const name of new Set(place === "path" ? inPath : [...schemas.keys(), ...notes.keys()])) {
        if (place === "header" && RESERVED_HEADERS.test(name)) continue;
        const note = notes.get(name);
        const schema = isObject(schemas.get(name)) ? { ...schemas.get(name) } : { type: "string" };
        if (note?.description) schema.description = note.description;
        const isRequired = place === "path" || note?.required === true || parts.some((part) => part.required?.includes(name));
        tool.args.set(freeName(tool.args, name, place), { place, name, schema, isRequired });
    }
}

/** Returns undefined if the route cannot be a tool. It is called by its first method and plain path. */
function describeTool(ctx: Ctx, name: string): Tool | undefined {
    const route = ctx.describeRoute(name);
    const pattern = route?.paths.find((path) => !path.startsWith("~"));
    if (route === null || pattern === undefined) {
        console.warn(`tool ${name}: there is no such route, or it has only regular expressions as paths`);
        return undefined;
    }
    const { body, bodyOptional, path, query, headers } = route.validate ?? {};
    const method = route.methods.find((m) => m !== "*") ?? (body === undefined ? "GET" : "POST");
    const tool: Tool = { route, method, path: pattern.replace(/\/\*\*$|\*$/, "") || "/", args: new Map(), defs: new Map() };
    if (body === undefined ? ["POST", "PUT", "PATCH"].includes(method) : method !== "GET" && method !== "HEAD") {
        const isRequired = body !== undefined && !(bodyOptional ?? method === "DELETE");
        const schema = { description: "the JSON body of the request", ...embed(body, "body", tool.defs) };
        tool.args.set("body", { place: "body", name: "body", schema, isRequired });
    }
    let unnamed = 0;
    tool.path = tool.path.replace(PARAMETER, (_, given: string) => `{${given || `segment${++unnamed}`}}`);
    addParameters(tool, "path", path, [...tool.path.matchAll(PARAMETER)].map((found) => found.at(1) as string));
    addParameters(tool, "query", query);
    addParameters(tool, "header", headers);
    return tool;
}

function listEntry({ route, method, path, args, defs }: Tool): Json {
    const required = [...args].filter(([, arg]) => arg.isRequired).map(([name]) => name);
    return {
        name: route.name,
        description: [route.summary, route.description].filter((text) => text !== "").join("\n\n") || `${method} ${path}`,
        inputSchema: {
            $schema: "https://json-schema.org/draft/2020-12/schema",
            type: "object",
            properties: Object.fromEntries([...args].map(([name, arg]) => [name, arg.schema])),
            required: required.length > 0 ? required : undefined,
            additionalProperties: false,
            $defs: defs.size > 0 ? Object.fromEntries(defs) : undefined,
        },
        annotations: { readOnlyHint: method === "GET" || method === "HEAD" },
    };
}

/** Predicts the decision of the route's auth policy. A call still passes that policy. */
function mayUse(caller: DGateCaller | null, { auth }: DGateRouteDescription): boolean {
    if (auth === undefined || caller === null) return auth?.optional ?? true;
    const scopes: unknown[] = [caller.claims.scope ?? caller.claims.scp].flat().flatMap((scope) => String(scope).split(" "));
    const hasScopes = caller.by !== "jwt" || auth.scopes.every((scope) => scopes.includes(scope));
    return hasScopes && (auth.groups.length === 0 || auth.groups.some((group) => caller.groups.includes(group)));
}

// --- Routes as tools: calls ---

class ArgumentError extends Error {}

// A number would round a long integer, such as a 64-bit ID. So it travels as a string that begins with
// a lone surrogate, which no valid text has.
const LONG_INTEGER = /(?<!\\)"\\udbff(-?\d+)"/g;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

function readArguments(ctx: Ctx, params: Json): unknown {
    const text = new TextDecoder().decode(ctx.request().readBody());
    if (!/[:,[]\s*-?\d{16}/.test(text)) return params.arguments;
    return JSON.parse(text.replace(STRING_OR_NUMBER, (token) => (/^-?\d{16,}$/.test(token) ? `"\\udbff${token}"` : token))).params.arguments;
}

const jsonOf = (value: unknown): string => JSON.stringify(value).replace(LONG_INTEGER, "$1");
const textOf = (value: unknown): string => (typeof value === "string" ? value.replace(/^\udbff(?=-?\d+$)/, "") : jsonOf(value));

/** Some upstreams decode "%2F" or strip ";..." before they resolve dot segments. */
function encodeSegment(name: string, text: string): string {
    if (text === "" || text.split(/[/\\;]/).some((part) => part === "." || part === ".."))
        throw new ArgumentError(`${name} must not be empty, nor have "." or ".." as a segment`);
    return encodeURIComponent(text);
}

/** A comma between the items stays literal, because some upstreams split before they decode. */
function encodeQuery(name: string, texts: string[], separator: string | undefined): string[] {
    const items = texts.map(encodeURIComponent);
    const values = separator === undefined ? items : [items.join(separator === "," ? separator : encodeURIComponent(separator))];
    return values.map((value) => `${encodeURIComponent(name)}=${value}`);
}

function buildRequest(tool: Tool, given: unknown): { target: string; headers: Headers; body: string | undefined } {
    if (!isObject(given)) throw new ArgumentError("arguments must be an object");
    const values = membersOf(given);
    const separators = membersOf(tool.route.validate?.separators);
    const segments = new Map<string, string>();
    const query: string[] = [];
    const headers = new Headers({ Accept: "application/json, */*;q=0.8" });
    let body: string | undefined;
    for (const name of values.keys()) {
        if (!tool.args.has(name)) throw new ArgumentError(`unknown argument ${name.slice(0, 128)}; the tool takes: ${[...tool.args.keys()].join(", ") || "none"}`);
    }
    for (const [name, arg] of tool.args) {
        const value: unknown = values.get(name);
        if (value === undefined || (value === null && !(arg.place === "body" && arg.isRequired))) {
            if (arg.isRequired) throw new ArgumentError(`the argument ${name} is required`);
        } else if (arg.place === "body") {
            body = jsonOf(value);
            headers.set("Content-Type", "application/json");
        } else {
            const separator: string | undefined = separators.get(`${arg.place === "header" ? "headers" : arg.place}.${arg.name}`);
            const texts = (Array.isArray(value) ? value : [value]).map(textOf);
            const joined = texts.join(separator ?? ",");
            if (/[\ud800-\udfff]/u.test(joined) || (arg.place === "header" && /[^ -~]/.test(joined)))
                throw new ArgumentError(`${name} has characters that cannot be sent`);
            if (arg.place === "path") segments.set(arg.name, encodeSegment(name, joined));
            else if (arg.place === "header") headers.set(arg.name, joined);
            else query.push(...encodeQuery(arg.name, texts, separator));
        }
    }
    const path = tool.path.replace(PARAMETER, (_, name: string) => segments.get(name) as string);
    return { target: query.length > 0 ? `${path}?${query.join("&")}` : path, headers, body };
}

async function contentOf(response: Response, tool: Tool): Promise<Json> {
    const mimeType = (response.headers.get("Content-Type") ?? "text/plain").replace(/\s*;.*/, "").toLowerCase();
    if (!response.ok || /^text\/|[/+](json|x-ndjson|xml|yaml)$/.test(mimeType)) {
        const text = await response.text();
        return { type: "text", text: response.ok && text !== "" ? text : `HTTP ${response.status}${text === "" ? "" : `: ${text}`}` };
    }
    const data = Buffer.from(await response.arrayBuffer()).toString("base64");
    const type = /^(image|audio)\//.exec(mimeType)?.at(1);
    return type === undefined ? { type: "resource", resource: { uri: `dgate://tools/${tool.route.name}`, mimeType, blob: data } } : { type, mimeType, data };
}

/** A failure is a result too, so that the model can correct its call. */
async function callTool(ctx: Ctx, params: Json): Promise<Json> {
    const tool = toolsOf(ctx).has(params.name) ? describeTool(ctx, params.name) : undefined;
    if (tool === undefined) throw deny(ctx, params.name);
    let content: Json;
    let isError = true;
    try {
        const { target, headers, body } = buildRequest(tool, readArguments(ctx, params) ?? {});
        const response = await ctx.fetchRoute(target, { method: tool.method, headers, body, route: tool.route.name, hideCredentials: true });
        content = await contentOf(response, tool);
        isError = !response.ok;
    } catch (error) {
        if (!(error instanceof ArgumentError)) console.warn(`tool ${tool.route.name}: ${String(error)}`);
        content = { type: "text", text: error instanceof ArgumentError ? error.message : "the call failed, or its response is too large" };
    }
    count(ctx, tool.route.name, isError ? "error" : "ok");
    return { content: [content], isError };
}

async function resultOf(ctx: Ctx, { method, params, version, isStateless }: Message): Promise<Json> {
    const serverInfo = { name: ctx.route().name, version: "1" };
    const server = { capabilities: { tools: {} }, instructions: ctx.options.instructions };
    const caching = isStateless ? { ttlMs: TTL_MS, cacheScope: "private" } : {};
    if (method === "initialize")
        return { protocolVersion: HANDSHAKE_VERSIONS.find((v) => v === params.protocolVersion) ?? HANDSHAKE_VERSIONS.at(0), serverInfo, ...server };
    if (version !== "" && !VERSIONS.includes(version))
        throw new RpcError(400, UNSUPPORTED_VERSION, "unsupported protocol version", { supported: VERSIONS, requested: version });
    if (method === "server/discover") return { supportedVersions: VERSIONS, ...server, ...caching, _meta: { "io.modelcontextprotocol/serverInfo": serverInfo } };
    if (method === "ping" && !isStateless) return {};
    if (method === "tools/call") return callTool(ctx, params);
    if (method !== "tools/list") throw new RpcError(isStateless ? 404 : 200, METHOD_NOT_FOUND, "method not found");
    const caller = ctx.caller();
    const tools = [...toolsOf(ctx)].flatMap((name) => describeTool(ctx, name) ?? []).filter((tool) => mayUse(caller, tool.route));
    return { tools: tools.map(listEntry), ...caching };
}

export async function requestHandler(ctx: Ctx): Promise<void> {
    const message = ctx.get<Message>(MESSAGE) as Message;
    if (message.id === undefined || message.method === undefined) {
        ctx.response().status(202).end();
        return;
    }
    try {
        const result = await resultOf(ctx, message);
        ctx.response().json({ jsonrpc: "2.0", id: message.id, result: message.isStateless ? { resultType: "complete", ...result } : result });
    } catch (error) {
        sendError(ctx, message.id, error);
    }
}
