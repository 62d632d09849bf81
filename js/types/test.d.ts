// Types of "dgate/test", for test files that dgate-runtime runs.

declare module "dgate/test" {
    /** An object of headers, [name, value] pairs, or Headers. */
    export type HeadersInit = Record<string, string> | Iterable<readonly [name: string, value: string]>;
    /** A string, bytes, or an object that is sent as JSON. */
    export type BodyInit = string | ArrayBuffer | ArrayBufferView | object | null;

    /** A group of tests. Groups nest; the names are joined as "group > test". */
    export const describe: Suite;
    /**
     * Defines a test. It passes if the function returns or its promise resolves. timeout is in
     * milliseconds.
     */
    export const it: TestFunction;
    /** The same as it. */
    export const test: TestFunction;

    /** Runs once before the group's first test. */
    export function beforeAll(body: () => unknown): void;
    /** Runs before each test of the group, outer groups first. */
    export function beforeEach(body: () => unknown): void;
    /** Runs after each test of the group, even a failed one, inner groups first. */
    export function afterEach(body: () => unknown): void;
    /** Runs once after the group's last test. */
    export function afterAll(body: () => unknown): void;

    export interface Suite {
        (name: string, body: () => void): void;
        /** Skips the group's tests. */
        skip: Suite;
        /** Runs only the groups and tests marked with only in this file. */
        only: Suite;
        each: EachSuite;
    }
    export interface TestFunction {
        (name: string, body: () => unknown, timeout?: number): void;
        /** Skips the test. */
        skip: TestFunction;
        /** Runs only the groups and tests marked with only in this file. */
        only: TestFunction;
        /** Marks a test that is not written yet. */
        todo(name: string): void;
        /**
         * Defines one test per row. In the name, %s, %d, %i and %j are the row's values and %# is
         * its index.
         */
        each: Each;
    }
    export interface Each {
        <T extends readonly [unknown, ...unknown[]]>(
            rows: readonly T[],
        ): (name: string, body: (...values: T) => unknown, timeout?: number) => void;
        <T>(rows: readonly T[]): (name: string, body: (value: T) => unknown, timeout?: number) => void;
    }
    export interface EachSuite {
        <T extends readonly [unknown, ...unknown[]]>(
            rows: readonly T[],
        ): (name: string, body: (...values: T) => void) => void;
        <T>(rows: readonly T[]): (name: string, body: (value: T) => void) => void;
    }

    /** Starts an assertion. A matcher throws if the assertion fails. */
    export function expect(actual: unknown): Expectation<void>;

    export interface Expectation<R> extends Matchers<R> {
        /** Negates the matcher. */
        readonly not: Matchers<R>;
        /** Applies the matcher to the promise's resolved value. */
        readonly resolves: PromiseMatchers;
        /**
         * Applies the matcher to the promise's rejection reason. Also accepts an async function,
         * and calls it.
         */
        readonly rejects: PromiseMatchers;
    }
    export interface PromiseMatchers extends Matchers<Promise<void>> {
        readonly not: Matchers<Promise<void>>;
    }
    export interface Matchers<R> {
        /** Identity, as with Object.is(). */
        toBe(expected: unknown): R;
        /** Deep equality. Undefined members count as absent. */
        toEqual(expected: unknown): R;
        /** Deep equality, including undefined members and types. */
        toStrictEqual(expected: unknown): R;
        /** Deep match of the members of expected. Extra members are allowed. */
        toMatchObject(expected: object): R;
        toBeTruthy(): R;
        toBeFalsy(): R;
        toBeNull(): R;
        toBeUndefined(): R;
        toBeDefined(): R;
        toBeNaN(): R;
        toBeInstanceOf(type: new (...args: any[]) => unknown): R;
        toBeTypeOf(type: string): R;
        toBeGreaterThan(expected: number | bigint): R;
        toBeGreaterThanOrEqual(expected: number | bigint): R;
        toBeLessThan(expected: number | bigint): R;
        toBeLessThanOrEqual(expected: number | bigint): R;
        /** Equality to that many decimal places (default 2). */
        toBeCloseTo(expected: number, digits?: number): R;
        /** Contains a substring, or an item compared as with toBe. */
        toContain(item: unknown): R;
        /** Contains an item compared as with toEqual. */
        toContainEqual(item: unknown): R;
        toHaveLength(length: number): R;
        /** The path is "a.b" or an array of keys. */
        toHaveProperty(path: string | readonly string[], value?: unknown): R;
        /** Matches a substring or a regular expression. */
        toMatch(expected: string | RegExp): R;
        /**
         * The function throws. expected is a substring or pattern of the message, an error class,
         * or an object of members.
         */
        toThrow(expected?: string | RegExp | Error | object | (new (...args: any[]) => unknown)): R;
        /** The same as toThrow. */
        toThrowError(expected?: string | RegExp | Error | object | (new (...args: any[]) => unknown)): R;
    }

    /** A received request or response. */
    export interface Message {
        readonly headers: Headers;
        readonly bytes: Uint8Array;
        text(): string;
        json(): any;
    }
    export interface TestResponse extends Message {
        readonly status: number;
        /** The client's socket, if the status is 101. */
        readonly webSocket: TestSocket | null;
    }
    /** The test's end of a WebSocket. Iterating it yields messages until it closes. */
    export interface TestSocket extends AsyncIterable<string | Uint8Array> {
        send(data: string | ArrayBuffer | ArrayBufferView): void;
        close(code?: number, reason?: string): void;
        /** Resolves to the next message. Rejects if the socket closes first. */
        next(): Promise<string | Uint8Array>;
        readonly closed: Promise<{ code: number; reason: string }>;
    }
    /** A request as a fake received it. */
    export interface FakeRequest extends Message {
        readonly method: string;
        readonly url: string;
        readonly host: string;
        readonly path: string;
        readonly query: URLSearchParams;
    }

    /** A network failure that a fake simulates. */
    export type Failure =
        | "CONNECT"
        | "CONNECT_TIMEOUT"
        | "RESOLVE"
        | "TIMEOUT"
        | "PEER_CLOSED"
        | "PEER_RESET"
        | "PROTOCOL";
    export interface AnswerInit {
        /** The default is 200. */
        status?: number;
        headers?: HeadersInit;
        body?: BodyInit;
        /** A body that is sent as JSON. */
        json?: unknown;
        fail?: Failure;
        /** Accepts a WebSocket, and gets the server's end. */
        webSocket?(socket: TestSocket): unknown;
    }
    /** A response, a body with status 200, or a status code. */
    export type Answer = AnswerInit | string | number | null | undefined;
    export type Answerer = (request: FakeRequest) => Answer | Promise<Answer>;
    /**
     * One response for all requests, a function, or a table keyed by "GET /path", "/path" or a URL.
     * A trailing * is a wildcard.
     */
    export type Answers = Answer | Answerer | { readonly [request: string]: Answer | Answerer };

    /** A fake upstream, or a fake for fetch(). */
    export interface Fake {
        /** The received requests, in order. */
        readonly requests: readonly FakeRequest[];
        /** Replaces the fake's responses. */
        answer(answers: Answers): void;
    }
    /** Creates a fake upstream that several routes can share. */
    export function upstream(answers: Answers): Fake;
    /**
     * Fakes fetch() in modules and in the test, until the test ends. Without it fetch() fails:
     * tests do not use the network.
     */
    export function fakeFetch(answers: Answers): Fake;

    /** A module with its options on the route. With optionsSchema, they are checked first. */
    export interface ModuleEntry {
        module: object | string;
        options?: object;
        optionsSchema?: unknown;
    }
    export interface RouteOptions {
        /** A single path pattern. The default is "/**" if paths is not set either. */
        path?: string;
        paths?: string[];
        methods?: string[];
        stripPath?: boolean;
        preserveHost?: boolean;
        /** The modules' moduleApi field, which selects their ctx. The default is "auto". */
        moduleApi?: "auto" | "dgate1" | "dgate2";
        /** The modules' background field: their timers outlive a request. The default is false. */
        background?: boolean;
        /** Modules that run first, as guards: they admit only by returning true, a Request or next(). */
        guard?: ModuleEntry | object | string | readonly (ModuleEntry | object | string)[];
        /** The routes that ctx.fetchRoute() reaches besides this one. The first match wins. */
        routes?: readonly Route[];
        /** Gives the route a service with this fake upstream. */
        upstream?: Answers | Fake;
        /** Service fields, as in the admin API. urls defaults to ["http://upstream.test"]. */
        service?: { urls?: string[]; [field: string]: unknown };
        /**
         * Services that modules can choose, by name; upstream answers for all of them. urls defaults
         * to ["http://NAME.test"]. The route itself then has a service only with `service`.
         */
        services?: Record<string, { urls?: string[]; [field: string]: unknown }>;
        /**
         * Other route fields, as in the admin API. The name in policies.auth.module and
         * policies.upstreamModifier is a path, or the result of import * as name.
         */
        [field: string]: unknown;
    }
    export interface RequestOptions {
        method?: string;
        path?: string;
        headers?: HeadersInit;
        /** Added to the path's query. */
        query?: Record<string, string>;
        body?: BodyInit;
        json?: unknown;
        /** The default is "192.0.2.1", or with `country` an address in 2001:db8::/32. */
        remoteAddress?: string;
        /** The country of the client's address, such as "DE". By default it is unknown. */
        country?: string;
    }
    export interface ServerSentEvent {
        data: string;
        event?: string;
        id?: string;
    }
    /** A response with server-sent events. It is closed at the end of the test. */
    export interface EventFeed {
        readonly status: number;
        readonly headers: Headers;
        /** Waits for the next event. Returns undefined at the end, and rejects after an abort. */
        next(): Promise<ServerSentEvent | undefined>;
        /** Disconnects the client. */
        close(): Promise<void>;
    }
    export interface Route {
        /** Sends a request, given as "GET /path", "/path" or options. */
        request(line: string | RequestOptions, options?: RequestOptions): Promise<TestResponse>;
        get(path: string, options?: RequestOptions): Promise<TestResponse>;
        post(path: string, body?: BodyInit, options?: RequestOptions): Promise<TestResponse>;
        /** Sends a WebSocket handshake. */
        connect(path?: string, options?: RequestOptions): Promise<TestResponse>;
        /** Like request(), but resolves with the headers, and reads the body as server-sent events. */
        events(line: string, options?: RequestOptions): Promise<EventFeed>;
        /** The requests that the upstream received, in order. */
        readonly forwarded: readonly FakeRequest[];
        readonly upstream: Fake | undefined;
    }
    /**
     * Creates a route with these modules, in order. Each is the result of import * as name from
     * "./file", a path relative to the test file, or a ModuleEntry.
     */
    export function route(
        modules: ModuleEntry | object | string | readonly (ModuleEntry | object | string)[],
        options?: RouteOptions,
    ): Route;

    export interface GatewayOptions {
        /**
         * Fakes by the address in the file, such as "localhost:3000", "api.example.com" or
         * "unix:/run/app.sock"; "*" stands for all others. A service without one responds 200.
         * They also get the requests of fetch() and of policies; otherwise fakeFetch() does.
         */
        upstreams?: Record<string, Answers | Fake>;
        /** Adds or replaces secrets, by "name" or "namespace/name". */
        secrets?: Record<string, string>;
    }
    export interface Caller {
        name: string;
        groups?: readonly string[];
        /** Such as scope, email and email_verified. */
        claims?: Record<string, unknown>;
    }
    export interface GatewayRequestOptions extends RequestOptions {
        /** Authenticates a request that has no credential. Groups, scopes and email domains are still checked. */
        caller?: string | Caller;
    }
    /** A whole configuration. Requests take a URL, or a path for the host gateway.test. */
    export interface Gateway {
        request(line: string | GatewayRequestOptions, options?: GatewayRequestOptions): Promise<TestResponse>;
        get(url: string, options?: GatewayRequestOptions): Promise<TestResponse>;
        post(url: string, body?: BodyInit, options?: GatewayRequestOptions): Promise<TestResponse>;
        connect(url?: string, options?: GatewayRequestOptions): Promise<TestResponse>;
        events(line: string, options?: GatewayRequestOptions): Promise<EventFeed>;
        /** The requests that services received in this test, in order. upstream is the address. */
        readonly forwarded: readonly (FakeRequest & { readonly upstream: string })[];
        /** Adds resources such as secrets and documents, like POST /api/v1/apply. */
        apply(resources: Record<string, readonly object[]>): Promise<void>;
        /** Creates an API key or a password, like POST /api/v1/credential, and returns that response's data. */
        createCredential(fields: Record<string, unknown>): Promise<any>;
    }
    /** Runs a configuration file in an offline gateway. file is relative to the test file. */
    export function gateway(file: string, options?: GatewayOptions): Gateway;

    /** The same as route.request(). */
    export function request(
        route: Route | Gateway,
        line: string | RequestOptions,
        options?: RequestOptions,
    ): Promise<TestResponse>;

    /**
     * Freezes the clock for modules and the test until the test ends. This covers setTimeout(),
     * setInterval(), setImmediate(), AbortSignal.timeout(), Date, performance.now(), TTLs of
     * dgate/storage and document timestamps. The clock starts at options.now or the real time.
     * Module limits still use real time. Call it in a test or in beforeEach().
     */
    export function useFakeTimers(options?: { now?: Date | number | string }): void;
    /** Restores real time; pending fake timers never fire. Runs automatically after each test. */
    export function useRealTimers(): void;
    /**
     * Sets the time for Date and storage TTLs without firing timers. The default is the real time.
     */
    export function setSystemTime(time?: Date | number | string): void;
    /**
     * Advances the fake clock by ms milliseconds. Due timers fire in order, each at its own time
     * and after the previous one's work (promises, requests, fake responses) has settled.
     */
    export function advanceTimersByTime(ms: number): Promise<void>;
    /** Advances the fake clock until no timer is left. Fails after 10,000 timers. */
    export function runAllTimers(): Promise<void>;

    /**
     * The in-memory collections and documents behind dgate/state, shared by all tests of a file.
     */
    export const documents: {
        /**
         * Stores documents by ID, creating the collection if needed. With a JSON Schema in schema,
         * it creates or replaces the collection; later invalid writes fail with the server's
         * message.
         */
        put(collection: string, documents: Record<string, unknown>, options?: { schema?: unknown }): Promise<void>;
        /** Returns a document's data, or undefined. */
        get(collection: string, id: string): Promise<any>;
        /** Returns the data of all documents, by ID. */
        all(collection: string): Promise<Record<string, any>>;
        /**
         * Removes all test state of this file: collections, documents, storage, cache, secrets and metrics.
         */
        clear(): Promise<null>;
    };

    /** The in-memory store behind dgate/storage, shared by all tests of a file. */
    export const storage: {
        /** Stores values by key; ttl in seconds. */
        put(entries: Record<string, unknown>, options?: { ttl?: number }): Promise<void>;
        /** Returns a key's value, or undefined. */
        get(key: string): any;
        /** Returns the values of all keys with this prefix, by key. */
        all(prefix?: string): Record<string, any>;
        /** The same as documents.clear(). */
        clear(): Promise<null>;
    };

    /**
     * Calls a module's scheduled(), as a server does. module is a path, or the result of
     * "import * as". Rejects if the run fails.
     */
    export function scheduled(module: string | object, options?: { cron?: string; scheduledTime?: number | Date }): Promise<void>;

    /** A series of dgate/metrics. A counter has value, a histogram the members after it. */
    export interface MetricSeries {
        module: string;
        name: string;
        labels: Record<string, string>;
        value?: number;
        count?: number;
        sum?: number;
        /** Cumulative counts. */
        buckets?: [bound: number, count: number][];
    }

    /** What modules have recorded with dgate/metrics, shared by all tests of a file. */
    export const metrics: {
        /** Sums the series that have these labels: a counter's values, or a histogram's counts. */
        value(name: string, labels?: Record<string, string | number | boolean>): Promise<number>;
        /** Returns all series, sorted by name. */
        all(): Promise<MetricSeries[]>;
        /** The same as documents.clear(). */
        clear(): Promise<null>;
    };

    /** The in-memory secrets behind getSecret(), shared by all tests of a file. */
    export const secrets: {
        /** Creates or replaces a secret. Rejects an invalid name or value, like the admin API. */
        put(name: string, value: string): Promise<void>;
        /** The same as documents.clear(). */
        clear(): Promise<null>;
    };
}
