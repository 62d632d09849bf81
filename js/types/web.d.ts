// Globals of modules: the supported web platform APIs, Buffer, console, process and timers.

declare class Headers {
    constructor(init?: Headers | DGateFields | Iterable<readonly [string, string]> | Record<string, unknown>);
    append(name: string, value: unknown): void;
    set(name: string, value: unknown): void;
    get(name: string): string | null;
    has(name: string): boolean;
    delete(name: string): void;
    getSetCookie(): string[];
    /** Only for "Set-Cookie", as on Cloudflare Workers. */
    getAll(name: string): string[];
    values(): IterableIterator<string>;
    values(name: string): string[];
    keys(): IterableIterator<string>;
    entries(): IterableIterator<[string, string]>;
    forEach(callback: (value: string, name: string, headers: Headers) => void): void;
    [Symbol.iterator](): IterableIterator<[string, string]>;
}

declare class Request implements DGateBody {
    constructor(input: string | URL | Request, init?: DGateRequestInit);
    readonly url: string;
    readonly method: string;
    readonly headers: Headers;
    readonly redirect: "follow" | "error" | "manual";
    readonly signal: AbortSignal;
    readonly duplex: "half";
    /** Facts of the client's connection. Only the client's request and its copies have them. */
    readonly cf?: {
        /** "HTTP/1.1", "HTTP/2" or "HTTP/3". */
        readonly httpProtocol: string;
        /** "TLSv1.2" or "TLSv1.3"; "" without TLS. */
        readonly tlsVersion: string;
        /** OpenSSL's name of the cipher suite; "" without TLS. */
        readonly tlsCipher: string;
        /** The ISO 3166-1 code, if the server has a GeoIP database that knows the client. */
        readonly country?: string;
    };
    clone(): Request;
    readonly body: ReadableStream<Uint8Array> | null;
    readonly bodyUsed: boolean;
    text(): Promise<string>;
    json<T = any>(): Promise<T>;
    arrayBuffer(): Promise<ArrayBuffer>;
    bytes(): Promise<Uint8Array>;
    formData(): Promise<any>;
    blob(): Promise<any>;
}

/**
 * The result of fetch(). A requestHandler, requestModifier or errorHandler can return one to
 * respond. A responseModifier can return one to replace the upstream's response.
 */
declare class Response implements DGateBody {
    /** Pass ctx.upstream() as init to copy the upstream's status and headers. */
    constructor(body?: DGateBodyInit, init?: DGateResponseInit | DGateUpstream);
    static json(data: unknown, init?: DGateResponseInit): Response;
    /** The status is 301, 302 (default), 303, 307 or 308. */
    static redirect(url: string | URL, status?: number): Response;
    static error(): Response;
    readonly type: string;
    readonly url: string;
    readonly redirected: boolean;
    readonly status: number;
    readonly ok: boolean;
    readonly statusText: string;
    readonly headers: Headers;
    clone(): Response;
    /** The socket of a 101 response. */
    readonly webSocket: WebSocket | null;
    readonly body: ReadableStream<Uint8Array> | null;
    readonly bodyUsed: boolean;
    text(): Promise<string>;
    json<T = any>(): Promise<T>;
    arrayBuffer(): Promise<ArrayBuffer>;
    bytes(): Promise<Uint8Array>;
    formData(): Promise<any>;
    blob(): Promise<any>;
}

interface QueuingStrategy<T = any> {
    highWaterMark?: number;
    size?(chunk: T): number;
}

interface StreamPipeOptions {
    preventClose?: boolean;
    preventAbort?: boolean;
    preventCancel?: boolean;
    signal?: DGateSignal;
}

type ReadableStreamReadResult<T> = { done: false; value: T } | { done: true; value: undefined };

interface ReadableStreamDefaultController<R = any> {
    /** Free space in the queue. 0 or less signals backpressure. */
    readonly desiredSize: number | null;
    enqueue(chunk: R): void;
    close(): void;
    error(reason?: any): void;
}

interface ReadableStreamDefaultReader<R = any> {
    readonly closed: Promise<undefined>;
    read(): Promise<ReadableStreamReadResult<R>>;
    cancel(reason?: any): Promise<void>;
    releaseLock(): void;
}

interface UnderlyingSource<R = any> {
    start?(controller: ReadableStreamDefaultController<R>): any;
    /**
     * Called when the consumer needs more data, but not before the previous call's promise settles.
     */
    pull?(controller: ReadableStreamDefaultController<R>): void | PromiseLike<void>;
    /** Called when the consumer cancels the stream, for example because the client disconnected. */
    cancel?(reason?: any): void | PromiseLike<void>;
    type?: undefined;
}

declare class ReadableStream<R = any> {
    constructor(source?: UnderlyingSource<R>, strategy?: QueuingStrategy<R>);
    static from<T>(source: Iterable<T> | AsyncIterable<T>): ReadableStream<T>;
    readonly locked: boolean;
    getReader(): ReadableStreamDefaultReader<R>;
    cancel(reason?: any): Promise<void>;
    pipeThrough<T>(
        pair: { readable: ReadableStream<T>; writable: WritableStream<R> },
        options?: StreamPipeOptions,
    ): ReadableStream<T>;
    pipeTo(destination: WritableStream<R>, options?: StreamPipeOptions): Promise<void>;
    tee(): [ReadableStream<R>, ReadableStream<R>];
    values(options?: { preventCancel?: boolean }): AsyncIterableIterator<R>;
    [Symbol.asyncIterator](options?: { preventCancel?: boolean }): AsyncIterableIterator<R>;
}

interface WritableStreamDefaultController {
    readonly signal: DGateSignal;
    error(reason?: any): void;
}

interface UnderlyingSink<W = any> {
    start?(controller: WritableStreamDefaultController): any;
    write?(chunk: W, controller: WritableStreamDefaultController): void | PromiseLike<void>;
    close?(): void | PromiseLike<void>;
    abort?(reason?: any): void | PromiseLike<void>;
}

interface WritableStreamDefaultWriter<W = any> {
    readonly closed: Promise<undefined>;
    readonly ready: Promise<undefined>;
    readonly desiredSize: number | null;
    write(chunk: W): Promise<void>;
    close(): Promise<void>;
    abort(reason?: any): Promise<void>;
    releaseLock(): void;
}

declare class WritableStream<W = any> {
    constructor(sink?: UnderlyingSink<W>, strategy?: QueuingStrategy<W>);
    readonly locked: boolean;
    getWriter(): WritableStreamDefaultWriter<W>;
    close(): Promise<void>;
    abort(reason?: any): Promise<void>;
}

interface TransformStreamDefaultController<O = any> {
    readonly desiredSize: number | null;
    enqueue(chunk: O): void;
    error(reason?: any): void;
    terminate(): void;
}

interface Transformer<I = any, O = any> {
    start?(controller: TransformStreamDefaultController<O>): any;
    transform?(chunk: I, controller: TransformStreamDefaultController<O>): void | PromiseLike<void>;
    flush?(controller: TransformStreamDefaultController<O>): void | PromiseLike<void>;
    cancel?(reason?: any): void | PromiseLike<void>;
}

declare class TransformStream<I = any, O = any> {
    constructor(transformer?: Transformer<I, O>, writable?: QueuingStrategy<I>, readable?: QueuingStrategy<O>);
    readonly readable: ReadableStream<O>;
    readonly writable: WritableStream<I>;
}

type CompressionFormat = "gzip" | "deflate" | "deflate-raw";

declare class CompressionStream {
    constructor(format: CompressionFormat);
    readonly readable: ReadableStream<Uint8Array>;
    readonly writable: WritableStream<DGateBufferSource>;
}

declare class DecompressionStream {
    constructor(format: CompressionFormat);
    readonly readable: ReadableStream<Uint8Array>;
    readonly writable: WritableStream<DGateBufferSource>;
}

declare class ByteLengthQueuingStrategy implements QueuingStrategy<ArrayBufferView> {
    constructor(init: { highWaterMark: number });
    readonly highWaterMark: number;
    size(chunk: ArrayBufferView): number;
}

declare class CountQueuingStrategy implements QueuingStrategy {
    constructor(init: { highWaterMark: number });
    readonly highWaterMark: number;
    size(): number;
}

declare class TextEncoderStream {
    readonly encoding: string;
    readonly readable: ReadableStream<Uint8Array>;
    readonly writable: WritableStream<string>;
}

declare class TextDecoderStream {
    constructor(label?: string, options?: { fatal?: boolean; ignoreBOM?: boolean });
    readonly encoding: string;
    readonly fatal: boolean;
    readonly ignoreBOM: boolean;
    readonly readable: ReadableStream<string>;
    readonly writable: WritableStream<ArrayBuffer | ArrayBufferView>;
}

declare class URLSearchParams {
    constructor(init?: string | Iterable<readonly [string, string]> | Record<string, string>);
    readonly size: number;
    append(name: string, value: string): void;
    delete(name: string, value?: string): void;
    get(name: string): string | null;
    getAll(name: string): string[];
    has(name: string, value?: string): boolean;
    set(name: string, value: string): void;
    sort(): void;
    toString(): string;
    forEach(callback: (value: string, name: string, params: URLSearchParams) => void): void;
    keys(): IterableIterator<string>;
    values(): IterableIterator<string>;
    entries(): IterableIterator<[string, string]>;
    [Symbol.iterator](): IterableIterator<[string, string]>;
}

declare class URL {
    constructor(url: string | URL, base?: string | URL);
    static canParse(url: string | URL, base?: string | URL): boolean;
    /** Returns null for an invalid URL. */
    static parse(url: string | URL, base?: string | URL): URL | null;
    /** Creates a blob: URL for fetch() within the same request. */
    static createObjectURL(blob: Blob): string;
    static revokeObjectURL(url: string): void;
    hash: string;
    host: string;
    hostname: string;
    href: string;
    readonly origin: string;
    password: string;
    pathname: string;
    port: string;
    protocol: string;
    search: string;
    readonly searchParams: URLSearchParams;
    username: string;
    toString(): string;
    toJSON(): string;
}

declare class TextEncoder {
    readonly encoding: string;
    encode(text?: string): Uint8Array;
    encodeInto(text: string, target: Uint8Array): { read: number; written: number };
}

declare class TextDecoder {
    /** utf-8, utf-16le, utf-16be, windows-1252, or another label of these, such as latin1. */
    constructor(label?: string, options?: { fatal?: boolean; ignoreBOM?: boolean });
    readonly encoding: string;
    readonly fatal: boolean;
    readonly ignoreBOM: boolean;
    decode(input?: ArrayBuffer | ArrayBufferView, options?: { stream?: boolean }): string;
}

/**
 * Each call logs a line with the module's name. The first argument may have placeholders, as in
 * util.format().
 */
interface DGateConsole {
    log(...values: unknown[]): void;
    /** The same as log(). */
    info(...values: unknown[]): void;
    debug(...values: unknown[]): void;
    /** The same as debug(). */
    trace(...values: unknown[]): void;
    warn(...values: unknown[]): void;
    error(...values: unknown[]): void;
    /** Logs an error if condition is falsy. */
    assert(condition: unknown, ...values: unknown[]): void;
    count(label?: string): void;
    countReset(label?: string): void;
    time(label?: string): void;
    timeLog(label?: string, ...values: unknown[]): void;
    timeEnd(label?: string): void;
    dir(value: unknown, options?: { depth?: number | null }): void;
    /** Logs the rows as one line. */
    table(rows: unknown): void;
    /** Logs the label. Later lines are not indented. */
    group(...label: unknown[]): void;
    groupCollapsed(...label: unknown[]): void;
    groupEnd(): void;
}
declare const console: DGateConsole;

/** The same as globalThis. */
declare const self: typeof globalThis;
/** The same as globalThis. */
declare const global: typeof globalThis;
declare const navigator: { readonly userAgent: string; readonly hardwareConcurrency: number; readonly language: string; readonly languages: readonly string[] };
declare const process: {
    /** The environment variables that proxy.module_env allows modules to read. */
    readonly env: Record<string, string | undefined>;
    /** The machine's host name. */
    readonly host: string;
    /** Calls callback in a microtask. */
    nextTick<A extends unknown[]>(callback: (...args: A) => void, ...args: A): void;
    /** The release of Node.js whose API the node: modules follow. */
    readonly version: string;
    readonly versions: Record<string, string | undefined>;
    readonly platform: string;
    readonly arch: string;
    cwd(): string;
    /** Seconds since the namespace's JavaScript context started. */
    uptime(): number;
    hrtime: { (since?: [number, number]): [number, number]; bigint(): bigint };
    /** Each write() is one log line. */
    readonly stdout: { write(data: string | Uint8Array): boolean };
    readonly stderr: { write(data: string | Uint8Array): boolean };
    emitWarning(warning: string | Error): void;
    getBuiltinModule(name: string): any;
};

declare function fetch(input: string | URL | Request, options?: DGateFetchOptions): Promise<Response>;
/** A timer, as in Node.js. It is an object that converts to a number. */
type DGateTimeout = number & {
    ref(): DGateTimeout;
    unref(): DGateTimeout;
    hasRef(): boolean;
    /** Restarts the timer, also after it has fired. */
    refresh(): DGateTimeout;
    close(): DGateTimeout;
};
declare function setTimeout(callback: (...args: any[]) => void, ms?: number, ...args: any[]): DGateTimeout;
declare function setInterval(callback: (...args: any[]) => void, ms?: number, ...args: any[]): DGateTimeout;
declare function setImmediate(callback: (...args: any[]) => void, ...args: any[]): DGateTimeout;
declare function clearTimeout(timer: number | undefined): void;
declare function clearInterval(timer: number | undefined): void;
declare function clearImmediate(timer: number | undefined): void;
declare function queueMicrotask(callback: () => void): void;
declare function atob(text: string): string;
declare function btoa(text: string): string;

declare class Event {
    constructor(type: string, init?: { bubbles?: boolean; cancelable?: boolean; composed?: boolean });
    readonly type: string;
    readonly target: EventTarget | null;
    readonly currentTarget: EventTarget | null;
    readonly bubbles: boolean;
    readonly cancelable: boolean;
    readonly composed: boolean;
    readonly defaultPrevented: boolean;
    readonly isTrusted: boolean;
    /** On the clock of performance.now(). */
    readonly timeStamp: number;
    preventDefault(): void;
    stopPropagation(): void;
    stopImmediatePropagation(): void;
    composedPath(): EventTarget[];
}

declare class CustomEvent<T = any> extends Event {
    constructor(type: string, init?: { detail?: T; bubbles?: boolean; cancelable?: boolean; composed?: boolean });
    readonly detail: T;
}

type DGateEventListener = ((event: Event) => void) | { handleEvent(event: Event): void };

declare class EventTarget {
    addEventListener(
        type: string,
        listener: DGateEventListener | null,
        options?: boolean | { once?: boolean; passive?: boolean; capture?: boolean; signal?: AbortSignal },
    ): void;
    removeEventListener(
        type: string,
        listener: DGateEventListener | null,
        options?: boolean | { capture?: boolean },
    ): void;
    dispatchEvent(event: Event): boolean;
}

declare class MessageEvent<T = any> extends Event {
    constructor(type: string, init?: { data?: T; origin?: string; lastEventId?: string; ports?: MessagePort[] });
    readonly data: T;
    readonly origin: string;
    readonly lastEventId: string;
    readonly source: null;
    readonly ports: readonly MessagePort[];
}

declare class MessagePort extends EventTarget {
    private constructor();
    onmessage: ((event: MessageEvent) => void) | null;
    postMessage(message: unknown, transfer?: ArrayBuffer[] | { transfer?: ArrayBuffer[] }): void;
    start(): void;
    close(): void;
}

declare class MessageChannel {
    readonly port1: MessagePort;
    readonly port2: MessagePort;
}

declare class CloseEvent extends Event {
    constructor(type: string, init?: { code?: number; reason?: string; wasClean?: boolean });
    /** 1005: the close frame had no code. 1006: the connection ended without a close frame. */
    readonly code: number;
    readonly reason: string;
    readonly wasClean: boolean;
}

declare class ErrorEvent extends Event {
    constructor(type: string, init?: { message?: string; error?: unknown });
    readonly message: string;
    readonly error: any;
}

interface WebSocketEventMap {
    open: Event;
    /** data is a string, or as binaryType says. */
    message: MessageEvent;
    error: ErrorEvent;
    close: CloseEvent;
}

declare class WebSocket extends EventTarget {
    /** Connects to a server. The socket ends with its request. */
    constructor(url: string | URL, init?: string | string[] | { protocols?: string | string[]; headers?: Headers | Record<string, string> });
    static readonly CONNECTING: 0;
    static readonly OPEN: 1;
    static readonly CLOSING: 2;
    static readonly CLOSED: 3;
    readonly readyState: number;
    readonly url: string | null;
    readonly protocol: string;
    readonly extensions: "";
    /** The length of the send queue in bytes. */
    readonly bufferedAmount: number;
    /** The default is "arraybuffer". */
    binaryType: "arraybuffer" | "blob";
    /** Starts the events of an end of a WebSocketPair, or of the socket of a Response. */
    accept(): void;
    send(data: DGateBytes | Blob): void;
    close(code?: number, reason?: string): void;
    onopen: ((event: Event) => unknown) | null;
    onmessage: ((event: MessageEvent) => unknown) | null;
    onerror: ((event: ErrorEvent) => unknown) | null;
    onclose: ((event: CloseEvent) => unknown) | null;
    addEventListener<K extends keyof WebSocketEventMap>(
        type: K,
        listener: (event: WebSocketEventMap[K]) => unknown,
        options?: Parameters<EventTarget["addEventListener"]>[2],
    ): void;
    addEventListener(...args: Parameters<EventTarget["addEventListener"]>): void;
    removeEventListener<K extends keyof WebSocketEventMap>(type: K, listener: (event: WebSocketEventMap[K]) => unknown): void;
    removeEventListener(...args: Parameters<EventTarget["removeEventListener"]>): void;
}

/** Two connected sockets. Accept one, and return the other in a Response with status 101. */
declare const WebSocketPair: new () => { 0: WebSocket; 1: WebSocket; [Symbol.iterator](): Iterator<WebSocket> };

type DGateUrlPart = "protocol" | "username" | "password" | "hostname" | "port" | "pathname" | "search" | "hash";
type URLPatternInput = string | URL | Partial<Record<DGateUrlPart | "baseURL", string>>;
type URLPatternResult = Record<DGateUrlPart, { input: string; groups: Record<string, string | undefined> }> & { inputs: URLPatternInput[] };

interface CacheQueryOptions {
    ignoreMethod?: boolean;
}

declare abstract class Cache {
    match(request: Request | URL | string, options?: CacheQueryOptions): Promise<Response | undefined>;
    /** Stores the response if its Cache-Control or Expires allows that. Consumes its body. */
    put(request: Request | URL | string, response: Response): Promise<void>;
    delete(request: Request | URL | string, options?: CacheQueryOptions): Promise<boolean>;
}

declare abstract class CacheStorage {
    readonly default: Cache;
    open(name: string): Promise<Cache>;
}

/** The namespace's response caches on this node. */
declare const caches: CacheStorage;

type HTMLRewriterContent = string | Response | ReadableStream<Uint8Array>;

interface ContentOptions {
    /** Inserts the content without escaping it. */
    html?: boolean;
}

interface HTMLRewriterToken {
    before(content: HTMLRewriterContent, options?: ContentOptions): this;
    after(content: HTMLRewriterContent, options?: ContentOptions): this;
    remove(): this;
}

interface HTMLRewriterNode extends HTMLRewriterToken {
    readonly removed: boolean;
    replace(content: HTMLRewriterContent, options?: ContentOptions): this;
}

interface Element extends HTMLRewriterNode {
    tagName: string;
    readonly attributes: IterableIterator<[string, string]>;
    readonly namespaceURI: string;
    getAttribute(name: string): string | null;
    hasAttribute(name: string): boolean;
    setAttribute(name: string, value: string): this;
    removeAttribute(name: string): this;
    prepend(content: HTMLRewriterContent, options?: ContentOptions): this;
    append(content: HTMLRewriterContent, options?: ContentOptions): this;
    setInnerContent(content: HTMLRewriterContent, options?: ContentOptions): this;
    removeAndKeepContent(): this;
    onEndTag(handler: (tag: EndTag) => unknown): void;
}

interface EndTag extends HTMLRewriterToken {
    name: string;
}

/** A chunk of a text node. */
interface Text extends HTMLRewriterNode {
    readonly text: string;
    readonly lastInTextNode: boolean;
}

interface Comment extends HTMLRewriterNode {
    text: string;
}

interface Doctype {
    readonly name: string | null;
    readonly publicId: string | null;
    readonly systemId: string | null;
}

interface DocumentEnd {
    append(content: HTMLRewriterContent, options?: ContentOptions): this;
}

interface HTMLRewriterElementContentHandlers {
    element?(element: Element): unknown;
    comments?(comment: Comment): unknown;
    text?(text: Text): unknown;
}

interface HTMLRewriterDocumentContentHandlers {
    doctype?(doctype: Doctype): unknown;
    comments?(comment: Comment): unknown;
    text?(text: Text): unknown;
    end?(end: DocumentEnd): unknown;
}

declare class HTMLRewriter {
    on(selector: string, handlers: HTMLRewriterElementContentHandlers): this;
    onDocument(handlers: HTMLRewriterDocumentContentHandlers): this;
    transform(response: Response): Response;
}

declare class URLPattern {
    constructor(pattern?: URLPatternInput, options?: { ignoreCase?: boolean });
    constructor(pattern: string, baseURL: string, options?: { ignoreCase?: boolean });
    readonly protocol: string;
    readonly username: string;
    readonly password: string;
    readonly hostname: string;
    readonly port: string;
    readonly pathname: string;
    readonly search: string;
    readonly hash: string;
    readonly hasRegExpGroups: boolean;
    test(input?: URLPatternInput, baseURL?: string): boolean;
    exec(input?: URLPatternInput, baseURL?: string): URLPatternResult | null;
}

declare class AbortSignal extends EventTarget {
    private constructor();
    static abort(reason?: any): AbortSignal;
    /** Aborts with a TimeoutError. Counts as one of the request's timers. */
    static timeout(ms: number): AbortSignal;
    /** Aborts when any of the signals aborts. */
    static any(signals: Iterable<AbortSignal>): AbortSignal;
    readonly aborted: boolean;
    readonly reason: any;
    onabort: ((event: Event) => void) | null;
    throwIfAborted(): void;
}

declare class AbortController {
    readonly signal: AbortSignal;
    abort(reason?: any): void;
}

declare class DOMException extends Error {
    constructor(message?: string, name?: string);
    readonly code: number;
}

declare class Blob {
    constructor(parts?: Iterable<DGateBytes | Blob>, options?: { type?: string; endings?: "transparent" | "native" });
    readonly size: number;
    readonly type: string;
    slice(start?: number, end?: number, type?: string): Blob;
    arrayBuffer(): Promise<ArrayBuffer>;
    bytes(): Promise<Uint8Array>;
    text(): Promise<string>;
    stream(): ReadableStream<Uint8Array>;
}

declare class File extends Blob {
    constructor(
        parts: Iterable<DGateBytes | Blob>,
        name: string,
        options?: { type?: string; endings?: "transparent" | "native"; lastModified?: number },
    );
    readonly name: string;
    readonly lastModified: number;
}

declare class FormData {
    append(name: string, value: unknown): void;
    append(name: string, value: Blob, filename?: string): void;
    set(name: string, value: unknown): void;
    set(name: string, value: Blob, filename?: string): void;
    delete(name: string): void;
    get(name: string): string | File | null;
    getAll(name: string): (string | File)[];
    has(name: string): boolean;
    forEach(callback: (value: string | File, name: string, form: FormData) => void): void;
    keys(): IterableIterator<string>;
    values(): IterableIterator<string | File>;
    entries(): IterableIterator<[string, string | File]>;
    [Symbol.iterator](): IterableIterator<[string, string | File]>;
}

declare function structuredClone<T>(value: T, options?: { transfer?: ArrayBuffer[] }): T;

interface PerformanceEntry {
    readonly name: string;
    readonly entryType: "mark" | "measure";
    readonly startTime: number;
    readonly duration: number;
    readonly detail: any;
    toJSON(): object;
}

declare const performance: {
    /** Returns the milliseconds since timeOrigin, from a monotonic clock. */
    now(): number;
    readonly timeOrigin: number;
    /** The modules of a namespace share the last 1,000 marks and measures. */
    mark(name: string, options?: { startTime?: number; detail?: unknown }): PerformanceEntry;
    measure(name: string, start?: string | { start?: string | number; end?: string | number; duration?: number; detail?: unknown }, end?: string): PerformanceEntry;
    getEntries(): PerformanceEntry[];
    getEntriesByName(name: string, type?: string): PerformanceEntry[];
    getEntriesByType(type: string): PerformanceEntry[];
    clearMarks(name?: string): void;
    clearMeasures(name?: string): void;
    toJSON(): { timeOrigin: number };
};

interface JsonWebKey {
    kty?: string;
    alg?: string;
    use?: string;
    key_ops?: string[];
    ext?: boolean;
    kid?: string;
    k?: string;
    n?: string;
    e?: string;
    crv?: string;
    x?: string;
    y?: string;
    [member: string]: unknown;
}

declare class CryptoKey {
    private constructor();
    readonly type: "secret" | "public" | "private";
    readonly extractable: boolean;
    readonly algorithm: { name: string; [parameter: string]: any };
    readonly usages: DGateKeyUsage[];
}

type DGateKeyUsage =
    | "encrypt"
    | "decrypt"
    | "sign"
    | "verify"
    | "deriveKey"
    | "deriveBits"
    | "wrapKey"
    | "unwrapKey";
type DGateBufferSource = ArrayBuffer | ArrayBufferView;
type DGateAlgorithm = string | { name: string; [parameter: string]: unknown };

/** The supported subset of the Web Cryptography API: docs/reference/module-api/crypto.md. */
interface DGateSubtleCrypto {
    digest(algorithm: DGateAlgorithm, data: DGateBufferSource): Promise<ArrayBuffer>;
    /** Compares in constant time. Throws if the lengths differ. */
    timingSafeEqual(a: DGateBufferSource, b: DGateBufferSource): boolean;
    /** Returns a key pair for RSA, elliptic curves, Ed25519, Ed448, X25519 and X448. */
    generateKey<T extends CryptoKey | { publicKey: CryptoKey; privateKey: CryptoKey } = CryptoKey>(
        algorithm: DGateAlgorithm,
        extractable: boolean,
        usages: DGateKeyUsage[],
    ): Promise<T>;
    importKey(
        format: "jwk",
        data: JsonWebKey,
        algorithm: DGateAlgorithm,
        extractable: boolean,
        usages: DGateKeyUsage[],
    ): Promise<CryptoKey>;
    importKey(
        format: "raw" | "spki" | "pkcs8",
        data: DGateBufferSource,
        algorithm: DGateAlgorithm,
        extractable: boolean,
        usages: DGateKeyUsage[],
    ): Promise<CryptoKey>;
    exportKey(format: "jwk", key: CryptoKey): Promise<JsonWebKey>;
    exportKey(format: "raw" | "spki" | "pkcs8", key: CryptoKey): Promise<ArrayBuffer>;
    sign(algorithm: DGateAlgorithm, key: CryptoKey, data: DGateBufferSource): Promise<ArrayBuffer>;
    verify(
        algorithm: DGateAlgorithm,
        key: CryptoKey,
        signature: DGateBufferSource,
        data: DGateBufferSource,
    ): Promise<boolean>;
    encrypt(algorithm: DGateAlgorithm, key: CryptoKey, data: DGateBufferSource): Promise<ArrayBuffer>;
    decrypt(algorithm: DGateAlgorithm, key: CryptoKey, data: DGateBufferSource): Promise<ArrayBuffer>;
    /** length is in bits. With ECDH, X25519 and X448, null returns all bits. */
    deriveBits(algorithm: DGateAlgorithm, key: CryptoKey, length?: number | null): Promise<ArrayBuffer>;
    deriveKey(
        algorithm: DGateAlgorithm,
        key: CryptoKey,
        keyAlgorithm: DGateAlgorithm,
        extractable: boolean,
        usages: DGateKeyUsage[],
    ): Promise<CryptoKey>;
    wrapKey(
        format: "raw" | "spki" | "pkcs8" | "jwk",
        key: CryptoKey,
        wrappingKey: CryptoKey,
        algorithm: DGateAlgorithm,
    ): Promise<ArrayBuffer>;
    unwrapKey(
        format: "raw" | "spki" | "pkcs8" | "jwk",
        data: DGateBufferSource,
        unwrappingKey: CryptoKey,
        algorithm: DGateAlgorithm,
        keyAlgorithm: DGateAlgorithm,
        extractable: boolean,
        usages: DGateKeyUsage[],
    ): Promise<CryptoKey>;
}

declare const crypto: {
    DigestStream: new (algorithm: string | { name: string }) => WritableStream<DGateBufferSource | string> & {
        readonly digest: Promise<ArrayBuffer>;
        readonly bytesWritten: bigint;
    };
    readonly subtle: DGateSubtleCrypto;
    /** At most 65536 bytes. */
    getRandomValues<T extends ArrayBufferView>(view: T): T;
    randomUUID(): string;
};

type DGateBufferEncoding =
    | "utf8"
    | "utf-8"
    | "hex"
    | "base64"
    | "base64url"
    | "base64Url"
    | "latin1"
    | "binary"
    | "ascii"
    | "utf16le"
    | "ucs2";

/**
 * Node.js's Buffer, from the "buffer" package. Only the common members are declared here; the
 * others work too.
 */
declare class Buffer extends Uint8Array {
    static from(text: string, encoding?: DGateBufferEncoding): Buffer;
    static from(data: ArrayBuffer, offset?: number, length?: number): Buffer;
    static from(data: Iterable<number> | ArrayLike<number>): Buffer;
    static alloc(size: number, fill?: string | number | Uint8Array, encoding?: DGateBufferEncoding): Buffer;
    static allocUnsafe(size: number): Buffer;
    static byteLength(data: DGateBytes, encoding?: DGateBufferEncoding): number;
    static compare(a: Uint8Array, b: Uint8Array): -1 | 0 | 1;
    static concat(list: readonly Uint8Array[], length?: number): Buffer;
    static isBuffer(value: unknown): value is Buffer;
    static isEncoding(name: string): boolean;
    toString(encoding?: DGateBufferEncoding, start?: number, end?: number): string;
    equals(other: Uint8Array): boolean;
    compare(other: Uint8Array): -1 | 0 | 1;
    copy(target: Uint8Array, targetStart?: number, start?: number, end?: number): number;
    write(text: string, offset?: number, length?: number, encoding?: DGateBufferEncoding): number;
    toJSON(): { type: "Buffer"; data: number[] };
    readUInt8(offset?: number): number;
    readUInt16BE(offset?: number): number;
    readUInt16LE(offset?: number): number;
    readUInt32BE(offset?: number): number;
    readUInt32LE(offset?: number): number;
    readInt8(offset?: number): number;
    readInt16BE(offset?: number): number;
    readInt16LE(offset?: number): number;
    readInt32BE(offset?: number): number;
    readInt32LE(offset?: number): number;
    writeUInt8(value: number, offset?: number): number;
    writeUInt16BE(value: number, offset?: number): number;
    writeUInt16LE(value: number, offset?: number): number;
    writeUInt32BE(value: number, offset?: number): number;
    writeUInt32LE(value: number, offset?: number): number;
}

/** Exists on routes with a module that imports a .wasm file. It does not compile bytes. */
declare namespace WebAssembly {
    type ValueType = "i32" | "i64" | "f32" | "f64" | "externref" | "anyfunc";
    type ImportExportKind = "function" | "global" | "memory" | "table" | "tag";
    type Imports = Record<string, Record<string, unknown>>;
    type Exports = Record<string, any>;
    class Module {
        private constructor();
        static imports(module: Module): { module: string; name: string; kind: ImportExportKind }[];
        static exports(module: Module): { name: string; kind: ImportExportKind }[];
        static customSections(module: Module, name: string): ArrayBuffer[];
    }
    class Instance {
        constructor(module: Module, imports?: Imports);
        readonly exports: Exports;
    }
    class Memory {
        constructor(descriptor: { initial: number; maximum?: number });
        readonly buffer: ArrayBuffer;
        grow(pages: number): number;
    }
    class Table {
        constructor(descriptor: { element: "anyfunc" | "externref"; initial: number; maximum?: number }, value?: unknown);
        readonly length: number;
        get(index: number): any;
        set(index: number, value?: unknown): void;
        grow(count: number, value?: unknown): number;
    }
    class Global {
        constructor(descriptor: { value: ValueType; mutable?: boolean }, value?: unknown);
        value: any;
    }
    class Tag {
        constructor(type: { parameters: ValueType[] });
    }
    class Exception {
        constructor(tag: Tag, payload: unknown[]);
        is(tag: Tag): boolean;
        getArg(tag: Tag, index: number): any;
    }
    class CompileError extends Error {}
    class LinkError extends Error {}
    class RuntimeError extends Error {}
    function instantiate(module: Module, imports?: Imports): Promise<Instance>;
    /** For feature detection: it takes at most 64 KiB. */
    function validate(bytes: ArrayBuffer | ArrayBufferView): boolean;
}

declare class IdentityTransformStream extends TransformStream<DGateBufferSource | string, Uint8Array> {
    constructor(strategy?: { highWaterMark?: number | bigint });
}

/** As a body, it is sent with Content-Length. More or fewer bytes are an error. */
declare class FixedLengthStream extends IdentityTransformStream {
    constructor(length: number | bigint, strategy?: { highWaterMark?: number | bigint });
}

declare const scheduler: {
    wait(ms: number, options?: { signal?: AbortSignal }): Promise<void>;
};
