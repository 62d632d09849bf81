// Routes made of modules, and requests to them.

import { Fake, fieldsOf, type Answers, type SocketHandler } from "./answers";
import { decodeBody, encodeBody, Message, type BodyInit } from "./bodies";
import { OfflineServer } from "../offline/server";
import { EventFeed } from "./events";
import { requireKnown } from "./options";
import {
    ask,
    fakeFetch as setFakeFetch,
    type DataEvent,
    type Fields,
    type ResponseEvent,
    type ToolEvent,
    type UpstreamEvent,
} from "./tool";
import { socketOfFetch, socketOfTunnel, takeEvent, type TestSocket } from "./websocket";

export class TestResponse extends Message {
    readonly status: number;

    constructor(
        event: ResponseEvent,
        readonly webSocket: TestSocket | null,
    ) {
        super(event.headers, event.body);
        this.status = event.status;
    }
}

export interface RouteOptions {
    path?: string;
    paths?: string[];
    moduleApi?: string;
    background?: boolean;
    routes?: Route[];
    guard?: unknown;
    upstream?: Answers | Fake;
    service?: { urls?: string[]; [field: string]: unknown };
    services?: Record<string, object>;
    [field: string]: unknown;
}

export interface RequestOptions {
    method?: string;
    path?: string;
    headers?: Record<string, string> | Iterable<readonly [string, string]>;
    query?: Record<string, string>;
    body?: BodyInit;
    json?: unknown;
    remoteAddress?: string;
    country?: string;
}

// An address has one country, so concurrent requests from two countries need two addresses.
function defaultAddress(country: string | undefined): string {
    if (!country) return "192.0.2.1";
    return `2001:db8:${(country.charCodeAt(0) * 256 + country.charCodeAt(1)).toString(16)}::1`;
}

// The files that the test file imports, and theirs: their modules by name.
let files: Record<string, () => unknown> = {};

export function registerFiles(all: Record<string, () => unknown>): void {
    files = all;
}

export function moduleName(module: unknown): string {
    if (typeof module === "string") return module;
    if (module !== null && (typeof module === "object" || typeof module === "function")) {
        const own = [module, (module as { default?: unknown }).default].filter((m) => m !== undefined);
        for (const exports of own)
            for (const name of Object.keys(files)) if ((files[name] as () => unknown)() === exports) return name;
    }
    throw new TypeError(
        'a module must be a path such as "./auth.ts", or the result of import * as name from "./auth"',
    );
}

interface ModuleEntry {
    module: unknown;
    options?: object;
    optionsSchema?: unknown;
}

// Returns true for { module, options }, which is not the exports of a file.
function isEntry(given: unknown): given is ModuleEntry {
    if (typeof given !== "object" || given === null || !("module" in given)) return false;
    return !Object.values(files).some((exportsOf) => exportsOf() === given);
}

function optionsOf(given: unknown): object | null {
    if (!isEntry(given)) return null;
    requireKnown("a module entry", given, "module", "options", "optionsSchema");
    return { options: given.options ?? {}, optionsSchema: given.optionsSchema };
}

// Returns fields in which the modules that policies select are named by their paths.
function withModuleNames(fields: Record<string, unknown>, path: readonly string[]): Record<string, unknown> {
    const [key, ...rest] = path as [string, ...string[]];
    const value = fields[key];
    if (typeof value !== "object" || value === null) return fields;
    return { ...fields, [key]: rest.length === 0 ? moduleName(value) : withModuleNames(value as Record<string, unknown>, rest) };
}

const SELECTED_MODULES = [
    ["policies", "auth", "module", "name"],
    ["policies", "upstreamModifier", "name"],
];

// --- what goes on in the test at hand ---

const INTERNAL_ERROR = 1011;

interface Waiting {
    resolve(response: TestResponse): void;
    reject(error: Error): void;
    receive?(part: DataEvent): void;
}

class Turn {
    readonly waiting = new Map<number, Waiting>();
    private readonly sockets = new Map<number, TestSocket>();
    failure: Error | undefined; // of a fake: the test fails with it
    trace: string | undefined; // of the last response, if a gateway sent it

    // Answers what comes, until the test ends.
    async pump(): Promise<void> {
        while (turn === this) this.take(await ask<ToolEvent>({ op: "next" }));
    }

    private take(event: ToolEvent): void {
        if (OfflineServer.take(event) || event.event === "ready") return;
        if (event.event === "exit") {
            for (const waiting of this.waiting.values()) waiting.reject(new Error("the gateway has stopped"));
            return;
        }
        if (event.event === "data") {
            this.waiting.get(event.id)?.receive?.(event);
            return;
        }
        if (event.event === "upstream") {
            void this.serve(event);
            return;
        }
        if (event.event !== "response") return takeEvent(this.sockets.get(event.id) as TestSocket, event);
        const waiting = this.waiting.get(event.id);
        this.waiting.delete(event.id);
        this.trace = event.trace;
        if (this.failure !== undefined) waiting?.reject(this.failure);
        else if (event.reset !== undefined)
            waiting?.reject(new Error(`the response was aborted: ${event.reset}`));
        else waiting?.resolve(new TestResponse(event, event.status === 101 ? this.open(event.id) : null));
    }

    private open(id: number): TestSocket {
        const socket = socketOfTunnel(id);
        this.sockets.set(id, socket);
        return socket;
    }

    // A handler that fails closes its socket, so that the test does not wait for it.
    async handleSocket(handler: SocketHandler, socket: TestSocket): Promise<void> {
        try {
            await handler(socket);
        } catch (error) {
            this.failure ??= error as Error;
            socket.close(INTERNAL_ERROR);
        }
    }

    private async serve(event: UpstreamEvent): Promise<void> {
        try {
            const fake = (event.gateway === undefined ? upstreams.get(event.route) : gatewayFakes.get(event.gateway)?.(event)) as Fake;
            const answer = await fake.handle(event);
            const answered = ask({ op: "answer", id: event.id, ...answer });
            if ("webSocket" in answer && answer.webSocket !== undefined) void this.handleSocket(answer.webSocket, this.open(event.id));
            await answered;
        } catch (error) {
            this.failure ??= error as Error;
            await ask({ op: "answer", id: event.id, fail: "CONNECT" });
        }
    }
}

const upstreams = new Map<number, Fake>();
export const gatewayFakes = new Map<number, (event: UpstreamEvent) => Fake>();
export let fetchFake: Fake | undefined;
export let turn = new Turn();

// A new test begins: nothing of the one before waits any more.
export function beginTurn(): void {
    turn = new Turn();
    fetchFake = undefined;
    turn.pump().catch(() => undefined); // the test has ended
}

// The first error that a fake threw in this test.
export function fakeFailure(): Error | undefined {
    return turn.failure;
}

// fetch() of modules, and of the test, is answered by this for the rest of the test.
export function fakeFetch(answers: Answers): Fake {
    return (fetchFake = new Fake(answers));
}

const FAILED: Record<string, string> = {
    CONNECT: "the connection was refused",
    CONNECT_TIMEOUT: "connecting timed out",
    RESOLVE: "the host name could not be resolved",
    TIMEOUT: "the response timed out",
};

async function answerFetch(
    url: string,
    method: string,
    flat: string[],
    body: string | ArrayBuffer | ArrayBufferView | undefined,
): Promise<{ status: number; headers: Fields; body: ArrayBuffer; webSocket?: object }> {
    const headers: Fields = [];
    for (let i = 0; i + 1 < flat.length; i += 2) headers.push([flat[i] as string, flat[i + 1] as string]);
    const own = turn;
    try {
        if (fetchFake === undefined)
            throw new Error(`no fake response for fetch() of ${method} ${url}: tests do not use the network, see fakeFetch()`);
        const sent = encodeBody({ body }).body ?? { text: "" };
        const answer = await fetchFake.handle({ method, url, headers, body: sent });
        if ("fail" in answer) throw new FetchFailure(`${url}: ${FAILED[answer.fail] ?? "the connection was closed"}`);
        if (answer.webSocket !== undefined) {
            const [socket, webSocket] = socketOfFetch();
            void own.handleSocket(answer.webSocket, socket);
            return { status: answer.status, headers: answer.headers, body: new ArrayBuffer(0), webSocket };
        }
        const bytes = decodeBody(answer.body);
        return { status: answer.status, headers: answer.headers, body: bytes.slice().buffer as ArrayBuffer };
    } catch (error) {
        if (!(error instanceof FetchFailure)) own.failure ??= error as Error;
        throw error;
    }
}

// What a test wants to happen, other than what is wrong with it.
class FetchFailure extends TypeError {
    override name = "TypeError";
}

setFakeFetch(answerFetch);

export function upstream(answers: Answers): Fake {
    return new Fake(answers);
}

function parseLine(line: string): { method: string; path: string } {
    const found = /^(?:([!#$%&'*+.^_`|~0-9A-Za-z-]+) )?((?:\/|(?:http|ws)s?:\/\/)\S*)$/.exec(line);
    if (found === null) throw new TypeError(`${JSON.stringify(line)} is not a request: expected "GET /path"`);
    return { method: found[1] ?? "GET", path: found[2] as string };
}

function targetOf(path: string, query: Record<string, string> | undefined): string {
    if (query === undefined) return path;
    const more = new URLSearchParams(query).toString();
    return path + (path.includes("?") ? "&" : "?") + more;
}

const HANDSHAKE: Fields = [
    ["Upgrade", "websocket"],
    ["Sec-WebSocket-Version", "13"],
    ["Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ=="],
];

export interface Destination {
    path: string;
    host?: string;
    members: object; // of the command "request"
}

// Sends requests to a route or a gateway.
export abstract class Client {
    protected abstract destination(path: string, options: RequestOptions): Promise<Destination>;

    async request(line: string | RequestOptions, options?: RequestOptions): Promise<TestResponse> {
        const own = turn;
        const id = await this.#start(typeof line === "string" ? { ...parseLine(line), ...options } : line, false);
        return new Promise((resolve, reject) => {
            own.waiting.set(id, { resolve, reject });
        });
    }

    async events(line: string, options?: RequestOptions): Promise<EventFeed> {
        const own = turn;
        const id = await this.#start({ ...parseLine(line), ...options }, true);
        const feed = new EventFeed(id);
        own.waiting.set(id, { receive: (part) => feed.receive(part), resolve: () => feed.end(), reject: (error) => feed.end(error) });
        return feed.open();
    }

    // Returns the ID of the request.
    async #start(given: RequestOptions, stream: boolean): Promise<number> {
        const { path = "/", method = given.json === undefined && given.body === undefined ? "GET" : "POST" } = given;
        const { body, type } = encodeBody(given);
        const headers = fieldsOf(given.headers);
        if (type !== undefined && !headers.some(([name]) => name.toLowerCase() === "content-type"))
            headers.push(["Content-Type", type]);
        const to = await this.destination(String(path), given);
        const target = targetOf(to.path, given.query);
        const host = headers.find(([name]) => name.toLowerCase() === "host")?.[1] ?? to.host ?? "gateway.test";
        const address = given.remoteAddress ?? defaultAddress(given.country);
        const country = given.country ?? "";
        const asked = { op: "request", ...to.members, method, target, host, address, country, headers, body, stream } as const;
        return (await ask<{ request: number }>(asked)).request;
    }

    get(path: string, options?: RequestOptions): Promise<TestResponse> {
        return this.request({ ...options, method: "GET", path });
    }

    connect(path = "/", options?: RequestOptions): Promise<TestResponse> {
        const headers = [...fieldsOf(options?.headers), ...HANDSHAKE];
        return this.request({ ...options, method: "GET", path, headers });
    }

    post(path: string, body?: BodyInit, options?: RequestOptions): Promise<TestResponse> {
        return this.request({ body, ...options, method: "POST", path });
    }
}

export class Route extends Client {
    readonly upstream: Fake | undefined;
    readonly #modules: string[];
    readonly #options: (object | null)[];
    readonly #guards: number; // the first of #modules
    readonly #targets: Route[];
    readonly #api: string;
    readonly #background: boolean;
    readonly #fields: Record<string, unknown>;
    readonly #service: object | null;
    readonly #services: object[];
    #id: number | undefined;
    #made: { turn: Turn; id: Promise<number> } | undefined;

    constructor(modules: unknown, options: RouteOptions) {
        super();
        const { path, moduleApi = "auto", background, routes = [], guard = [], upstream: answers, service, services, ...fields } = options;
        const entries: unknown[] = [guard, modules].flat();
        this.#guards = [guard].flat().length;
        this.#modules = entries.map((entry) => moduleName(isEntry(entry) ? entry.module : entry));
        this.#options = entries.map(optionsOf);
        if (!Array.isArray(routes) || !routes.every((r) => r instanceof Route)) throw new TypeError("routes must be a list of results of route()");
        this.#targets = routes;
        this.#api = String(moduleApi);
        this.#background = background === true;
        this.#fields = SELECTED_MODULES.reduce(withModuleNames, path === undefined ? fields : { paths: [path], ...fields });
        this.#services = Object.entries(services ?? {}).map(([name, given]) => ({ urls: [`http://${name}.test`], ...given, name }));
        const hasService = service !== undefined || (answers !== undefined && services === undefined);
        if (hasService || services !== undefined) this.upstream = answers instanceof Fake ? answers : new Fake(answers ?? 200);
        this.#service = hasService ? { urls: ["http://upstream.test"], ...service } : null;
    }

    // What was forwarded to the upstream, in its order.
    get forwarded(): Fake["requests"] {
        return this.upstream?.requests ?? [];
    }

    async #make(): Promise<number> {
        const targets: number[] = [];
        for (const target of this.#targets) targets.push(await target.#ready());
        const made = await ask<{ route: number }>({
            op: "route",
            modules: this.#modules,
            options: this.#options,
            guards: this.#guards,
            targets,
            api: this.#api,
            background: this.#background,
            route: this.#fields,
            service: this.#service,
            services: this.#services,
        });
        if (this.upstream !== undefined) upstreams.set(made.route, this.upstream);
        return (this.#id = made.route);
    }

    #ready(): Promise<number> {
        if (this.#id !== undefined) return Promise.resolve(this.#id);
        if (this.#made?.turn !== turn) this.#made = { turn, id: this.#make() };
        return this.#made.id;
    }

    protected async destination(path: string): Promise<Destination> {
        if (!path.startsWith("/")) throw new TypeError(`${JSON.stringify(path)} is not a path: it must begin with "/"`);
        return { path, members: { route: await this.#ready() } };
    }
}

export function route(modules: unknown, options: RouteOptions = {}): Route {
    return new Route(modules, options);
}

export function request(to: Client, line: string | RequestOptions, options?: RequestOptions): Promise<TestResponse> {
    return to.request(line, options);
}
