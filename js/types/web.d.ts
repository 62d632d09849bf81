// Globals of modules: the supported web platform APIs, Buffer, console, process and timers, and the
// supported Node.js modules.

declare class Headers {
    constructor(init?: Headers | DGateFields | Iterable<readonly [string, string]> | Record<string, unknown>);
    append(name: string, value: unknown): void;
    set(name: string, value: unknown): void;
    get(name: string): string | null;
    has(name: string): boolean;
    delete(name: string): void;
    getSetCookie(): string[];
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

declare const performance: {
    /** Returns the milliseconds since timeOrigin, from a monotonic clock. */
    now(): number;
    readonly timeOrigin: number;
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

interface DGateBufferModule {
    Buffer: typeof Buffer;
    Blob: typeof Blob;
    File: typeof File;
    atob: typeof atob;
    btoa: typeof btoa;
    kMaxLength: number;
    constants: { MAX_LENGTH: number };
}
type DGateBuffer = Buffer;
type DGateBlob = Blob;
type DGateFile = File;

/** A subset of Node.js's buffer module: the globals of the same names. */
declare module "*.html" {
    const text: string;
    export default text;
}

declare module "*.txt" {
    const text: string;
    export default text;
}

declare module "*.sql" {
    const text: string;
    export default text;
}

declare module "*.bin" {
    const bytes: ArrayBuffer;
    export default bytes;
}

declare module "buffer" {
    export const Buffer: DGateBufferModule["Buffer"];
    export type Buffer = DGateBuffer;
    export const Blob: DGateBufferModule["Blob"];
    export type Blob = DGateBlob;
    export const File: DGateBufferModule["File"];
    export type File = DGateFile;
    export const atob: DGateBufferModule["atob"];
    export const btoa: DGateBufferModule["btoa"];
    /** The maximum size of a Buffer in bytes. */
    export const kMaxLength: number;
    export const constants: DGateBufferModule["constants"];
    const buffer: DGateBufferModule;
    export default buffer;
}

declare module "node:buffer" {
    export * from "buffer";
    export { default } from "buffer";
}

/** The global console. */
declare module "console" {
    export const log: DGateConsole["log"];
    export const info: DGateConsole["info"];
    export const debug: DGateConsole["debug"];
    export const trace: DGateConsole["trace"];
    export const warn: DGateConsole["warn"];
    export const error: DGateConsole["error"];
    export const assert: DGateConsole["assert"];
    const console: DGateConsole;
    export default console;
}

declare module "node:console" {
    export * from "console";
    export { default } from "console";
}

interface DGateUrlModule {
    URL: typeof URL;
    URLSearchParams: typeof URLSearchParams;
    domainToASCII(domain: string): string;
    domainToUnicode(domain: string): string;
}
type DGateUrl = URL;
type DGateUrlSearchParams = URLSearchParams;

/** A subset of Node.js's url module. */
declare module "url" {
    export const URL: DGateUrlModule["URL"];
    export type URL = DGateUrl;
    export const URLSearchParams: DGateUrlModule["URLSearchParams"];
    export type URLSearchParams = DGateUrlSearchParams;
    /** Converts "bücher.example" to "xn--bcher-kva.example". Returns "" for an invalid host. */
    export const domainToASCII: DGateUrlModule["domainToASCII"];
    /** Converts "xn--bcher-kva.example" to "bücher.example". Returns "" for an invalid host. */
    export const domainToUnicode: DGateUrlModule["domainToUnicode"];
    /** The legacy parser. Prefer URL. */
    export function parse(url: string, parseQuery?: boolean, slashesDenoteHost?: boolean): Record<string, any>;
    export function format(url: object | string, options?: object): string;
    export function resolve(from: string, to: string): string;
    export function fileURLToPath(url: string | DGateUrl): string;
    export function pathToFileURL(path: string): DGateUrl;
    export function urlToHttpOptions(url: DGateUrl): Record<string, any>;
    const url: typeof import("url");
    export default url;
}

declare module "node:url" {
    export * from "url";
    export { default } from "url";
}

/** A subset of Node.js's util module. */
declare module "util" {
    /**
     * Formats values as one line. In a leading string, %s, %d, %i, %f, %j, %o and %O format the
     * next value, %c skips one, and %% is "%".
     */
    export function format(...values: unknown[]): string;
    export function inspect(value: unknown, options?: { depth?: number | null; [option: string]: unknown }): string;
    export function isDeepStrictEqual(a: unknown, b: unknown): boolean;
    export function promisify(f: (...args: any[]) => unknown): (...args: any[]) => Promise<any>;
    export function callbackify(f: (...args: any[]) => Promise<unknown>): (...args: any[]) => void;
    export function deprecate<F extends (...args: any[]) => unknown>(f: F, message: string): F;
    export function inherits(child: unknown, parent: unknown): void;
    export const types: Record<`is${string}`, (value: unknown) => boolean>;
    const util: typeof import("util");
    export default util;
}

declare module "node:util" {
    export * from "util";
    export { default } from "util";
}

declare module "cloudflare:sockets" {
    import type { SecureContextOptions } from "node:tls";
    export interface SocketAddress {
        hostname: string;
        port: number;
    }
    export interface SocketOptions extends SecureContextOptions {
        secureTransport?: "off" | "on" | "starttls";
        allowHalfOpen?: boolean;
    }
    export interface Socket {
        readonly readable: ReadableStream<Uint8Array>;
        readonly writable: WritableStream<ArrayBuffer | ArrayBufferView | string>;
        readonly opened: Promise<{ remoteAddress: string; localAddress: string }>;
        readonly closed: Promise<void>;
        readonly upgraded: boolean;
        readonly secureTransport: "off" | "on" | "starttls";
        close(): Promise<void>;
        /** Returns the socket that replaces this one. Needs secureTransport "starttls". */
        startTls(options?: SecureContextOptions & { expectedServerHostname?: string }): Socket;
    }
    /** Opens a TCP connection to a destination that allowedSockets of the namespace lists. */
    export function connect(address: string | SocketAddress, options?: SocketOptions): Socket;
}

declare module "node:net" {
    import type { EventEmitter } from "node:events";
    type Done = (error?: Error | null) => void;
    export interface ConnectOptions {
        port: number;
        host?: string;
        timeout?: number;
        keepAlive?: boolean;
        allowHalfOpen?: boolean;
    }
    /** A Duplex of node:stream. Its listeners and callbacks run outside any request. */
    export class Socket extends EventEmitter {
        constructor(options?: Pick<ConnectOptions, "keepAlive" | "allowHalfOpen">);
        readonly connecting: boolean;
        readonly destroyed: boolean;
        readonly readable: boolean;
        readonly writable: boolean;
        readonly readyState: "opening" | "open" | "readOnly" | "writeOnly" | "closed";
        readonly bytesRead: number;
        readonly bytesWritten: number;
        readonly remoteAddress: string | undefined;
        readonly remotePort: number | undefined;
        readonly localAddress: string | undefined;
        readonly localPort: number | undefined;
        connect(options: ConnectOptions, listener?: () => void): this;
        connect(port: number, host?: string, listener?: () => void): this;
        write(data: string | Uint8Array, done?: Done): boolean;
        write(data: string, encoding: string, done?: Done): boolean;
        end(data?: string | Uint8Array, done?: Done): this;
        read(size?: number): any;
        pipe<T>(destination: T): T;
        pause(): this;
        resume(): this;
        destroy(error?: Error): this;
        setEncoding(encoding: string): this;
        setTimeout(ms: number, listener?: () => void): this;
        /** true exempts the socket from limits.module_socket_idle_ms. */
        setKeepAlive(enable?: boolean, initialDelay?: number): this;
        setNoDelay(noDelay?: boolean): this;
        ref(): this;
        unref(): this;
        [Symbol.asyncIterator](): AsyncIterableIterator<any>;
    }
    export function connect(options: ConnectOptions, listener?: () => void): Socket;
    export function connect(port: number, host?: string, listener?: () => void): Socket;
    export const createConnection: typeof connect;
    export function isIP(text: string): 0 | 4 | 6;
    export function isIPv4(text: string): boolean;
    export function isIPv6(text: string): boolean;
    const all: typeof import("node:net");
    export default all;
}

declare module "node:tls" {
    import type { ConnectOptions, Socket } from "node:net";
    type Pem = string | Uint8Array | (string | Uint8Array)[];
    export interface SecureContextOptions {
        ca?: Pem;
        cert?: Pem;
        key?: Pem;
        crl?: Pem;
        minVersion?: "TLSv1.2" | "TLSv1.3";
        maxVersion?: "TLSv1.2" | "TLSv1.3";
    }
    export interface PeerCertificate {
        subject: Record<string, string | string[] | undefined>;
        issuer: Record<string, string | string[] | undefined>;
        subjectaltname?: string;
        valid_from: string;
        valid_to: string;
        fingerprint256: string;
        serialNumber: string;
        raw: Uint8Array;
    }
    export interface ConnectionOptions extends Partial<ConnectOptions>, SecureContextOptions {
        /** A socket to upgrade, instead of host and port. */
        socket?: Socket;
        servername?: string;
        rejectUnauthorized?: boolean;
        checkServerIdentity?: (host: string, cert: PeerCertificate) => Error | undefined;
        ALPNProtocols?: string[];
        secureContext?: object;
    }
    export class TLSSocket extends Socket {
        readonly encrypted: true;
        readonly authorized: boolean;
        readonly authorizationError: string | null;
        readonly alpnProtocol: string | false | null;
        getPeerCertificate(): PeerCertificate;
        getProtocol(): string | null;
        getCipher(): { name: string; standardName: string; version: string } | undefined;
    }
    export function connect(options: ConnectionOptions, listener?: () => void): TLSSocket;
    export function connect(port: number, host?: string, options?: ConnectionOptions, listener?: () => void): TLSSocket;
    export function createSecureContext(options?: SecureContextOptions): object;
    export function checkServerIdentity(host: string, cert: PeerCertificate): Error | undefined;
    const all: typeof import("node:tls");
    export default all;
}

declare module "node:dns/promises" {
    export interface LookupAddress {
        address: string;
        family: 4 | 6;
    }
    export function lookup(host: string, options: { family?: 0 | 4 | 6; all: true }): Promise<LookupAddress[]>;
    export function lookup(host: string, options?: 0 | 4 | 6 | { family?: 0 | 4 | 6 }): Promise<LookupAddress>;
    export function resolve4(host: string): Promise<string[]>;
    export function resolve6(host: string): Promise<string[]>;
    const all: typeof import("node:dns/promises");
    export default all;
}

declare module "node:dns" {
    type Found = (error: Error | null, address: string, family: 4 | 6) => void;
    export function lookup(host: string, done: Found): void;
    export function lookup(host: string, options: 0 | 4 | 6 | { family?: 0 | 4 | 6 }, done: Found): void;
    export function resolve4(host: string, done: (error: Error | null, addresses: string[]) => void): void;
    export const resolve6: typeof resolve4;
    export const promises: typeof import("node:dns/promises");
    const all: typeof import("node:dns");
    export default all;
}

declare module "node:async_hooks" {
    export class AsyncLocalStorage<T> {
        constructor(options?: { name?: string; defaultValue?: T });
        static bind<F extends (...args: any[]) => unknown>(f: F): F;
        static snapshot(): <R, A extends unknown[]>(f: (...args: A) => R, ...args: A) => R;
        getStore(): T | undefined;
        run<R, A extends unknown[]>(store: T, f: (...args: A) => R, ...args: A): R;
        exit<R, A extends unknown[]>(f: (...args: A) => R, ...args: A): R;
    }
    export class AsyncResource {
        constructor(type?: string);
        static bind<F extends (...args: any[]) => unknown>(f: F): F;
        bind<F extends (...args: any[]) => unknown>(f: F): F;
        runInAsyncScope<R, A extends unknown[]>(f: (...args: A) => R, self?: unknown, ...args: A): R;
    }
}

/** A subset of Node.js's crypto module: docs/reference/module-api/node.md. */
declare module "node:crypto" {
    type Data = string | DGateBufferSource;
    type Key = Data | KeyObject | CryptoKey | { key: Data | KeyObject | object; [option: string]: unknown };
    type Callback<T> = (error: Error | null, result: T) => void;
    type ScryptOptions = { N?: number; r?: number; p?: number; maxmem?: number };
    export interface Hash {
        update(data: Data, encoding?: string): this;
        digest(): Buffer;
        digest(encoding: string): string;
    }
    export type Hmac = Hash;
    export interface Sign {
        update(data: Data, encoding?: string): this;
        sign(key: Key): Buffer;
        sign(key: Key, encoding: string): string;
    }
    export interface Verify {
        update(data: Data, encoding?: string): this;
        verify(key: Key, signature: Data, encoding?: string): boolean;
    }
    export class KeyObject {
        private constructor();
        static from(key: CryptoKey): KeyObject;
        readonly type: "secret" | "public" | "private";
        readonly symmetricKeySize?: number;
        readonly asymmetricKeyType?: string;
        readonly asymmetricKeyDetails?: { modulusLength?: number; publicExponent?: bigint; namedCurve?: string };
        export(options: { format: "jwk" }): Record<string, string>;
        export(options: { format: "pem"; type: "spki" | "pkcs8" }): string;
        export(options?: { format: "der"; type: "spki" | "pkcs8" }): Buffer;
        equals(other: KeyObject): boolean;
    }
    export interface Cipheriv {
        update(data: Data, inputEncoding?: string): Buffer;
        update(data: Data, inputEncoding: string | undefined, outputEncoding: string): string;
        final(): Buffer;
        final(outputEncoding: string): string;
        setAutoPadding(isOn?: boolean): this;
        setAAD(data: Data): this;
        getAuthTag(): Buffer;
    }
    export interface Decipheriv extends Omit<Cipheriv, "getAuthTag" | "setAAD" | "setAutoPadding"> {
        setAutoPadding(isOn?: boolean): this;
        setAAD(data: Data): this;
        setAuthTag(tag: Data, encoding?: string): this;
    }
    export function createCipheriv(algorithm: string, key: Data | KeyObject, iv: Data | null, options?: { authTagLength?: number }): Cipheriv;
    export function createDecipheriv(algorithm: string, key: Data | KeyObject, iv: Data | null, options?: { authTagLength?: number }): Decipheriv;
    export function getCiphers(): string[];
    export function publicEncrypt(key: Key, data: Data): Buffer;
    export function privateDecrypt(key: Key, data: Data): Buffer;
    export function createHash(algorithm: string): Hash;
    export function createHmac(algorithm: string, key: Data | KeyObject): Hmac;
    export function hash(algorithm: string, data: Data, encoding?: string): string;
    export function getHashes(): string[];
    export function randomBytes(size: number): Buffer;
    export function randomBytes(size: number, callback: Callback<Buffer>): void;
    export function randomFillSync<T extends DGateBufferSource>(target: T, offset?: number, size?: number): T;
    export function randomInt(minOrMax: number, max?: number): number;
    export function randomUUID(): string;
    export function timingSafeEqual(a: DGateBufferSource, b: DGateBufferSource): boolean;
    export function pbkdf2Sync(password: Data, salt: Data, iterations: number, length: number, digest: string): Buffer;
    export function pbkdf2(password: Data, salt: Data, iterations: number, length: number, digest: string, callback: Callback<Buffer>): void;
    export function hkdfSync(digest: string, key: Data | KeyObject, salt: Data, info: Data, length: number): ArrayBuffer;
    export function scryptSync(password: Data, salt: Data, length: number, options?: ScryptOptions): Buffer;
    export function scrypt(password: Data, salt: Data, length: number, ...rest: [Callback<Buffer>] | [ScryptOptions, Callback<Buffer>]): void;
    export function createSecretKey(key: Data, encoding?: string): KeyObject;
    export function createPublicKey(key: Key): KeyObject;
    export function createPrivateKey(key: Key): KeyObject;
    export function generateKeyPairSync(type: string, options?: Record<string, unknown>): { publicKey: any; privateKey: any };
    export function createSign(algorithm: string): Sign;
    export function createVerify(algorithm: string): Verify;
    export function sign(algorithm: string | null, data: Data, key: Key): Buffer;
    export function verify(algorithm: string | null, data: Data, key: Key, signature: DGateBufferSource): boolean;
    export const constants: Record<"RSA_PKCS1_PADDING" | "RSA_PKCS1_OAEP_PADDING" | "RSA_PKCS1_PSS_PADDING" | `RSA_PSS_SALTLEN_${"DIGEST" | "MAX_SIGN" | "AUTO"}`, number>;
    export const subtle: DGateSubtleCrypto;
    export const webcrypto: typeof crypto;
    const all: typeof import("node:crypto");
    export default all;
}

declare module "node:events" {
    type Listener = (...args: any[]) => void;
    export class EventEmitter {
        on(name: string | symbol, listener: Listener): this;
        once(name: string | symbol, listener: Listener): this;
        off(name: string | symbol, listener: Listener): this;
        addListener(name: string | symbol, listener: Listener): this;
        prependListener(name: string | symbol, listener: Listener): this;
        removeListener(name: string | symbol, listener: Listener): this;
        removeAllListeners(name?: string | symbol): this;
        emit(name: string | symbol, ...args: unknown[]): boolean;
        listeners(name: string | symbol): Listener[];
        listenerCount(name: string | symbol): number;
        eventNames(): (string | symbol)[];
        setMaxListeners(count: number): this;
    }
    export function once(emitter: EventEmitter | EventTarget, name: string | symbol, options?: { signal?: AbortSignal }): Promise<any[]>;
    export function on(emitter: EventEmitter, name: string | symbol, options?: { signal?: AbortSignal }): AsyncIterable<any[]>;
    export default EventEmitter;
}

declare module "cloudflare:workers" {
    /** The environment variables that modules may read, and the namespace's current secrets. */
    export const env: Readonly<Record<string, string | undefined>>;
    /** Lets the promise, and the work it awaits, continue after the response. */
    export function waitUntil(promise: Promise<unknown>): void;
    /** The base of a class that is the default export. Each request gets an instance. */
    export class WorkerEntrypoint<Env = Record<string, string | undefined>> {
        constructor(ctx: unknown, env: Env);
        protected ctx: import("dgate").ExecutionContext;
        protected env: Env;
    }
}

// These have the API of Node.js, without types of their own here.
declare module "node:assert";
declare module "node:assert/strict";
declare module "node:diagnostics_channel";
declare module "node:http";
declare module "node:https";
declare module "node:os";
declare module "node:path";
declare module "node:path/posix";
declare module "node:perf_hooks";
declare module "node:process";
declare module "node:querystring";
declare module "node:stream";
declare module "node:stream/consumers";
declare module "node:stream/promises";
declare module "node:stream/web";
declare module "node:string_decoder";
declare module "node:timers";
declare module "node:timers/promises";
declare module "node:tty";
declare module "node:util/types";
declare module "node:zlib";

/** A WebAssembly file. The operator must enable it with proxy.wasm_namespaces. */
declare module "*.wasm" {
    const compiled: WebAssembly.Module;
    export default compiled;
}
declare module "*.wasm?module" {
    const compiled: WebAssembly.Module;
    export default compiled;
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
