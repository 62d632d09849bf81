// The functions that src/script/ gives the runtime library. A request is named by its handle (0: none); what ends
// later is named by a ticket, and comes back through Runtime.settle().

export type Bytes = string | ArrayBuffer | ArrayBufferView;

// JSON text. In a pair, its long numbers are strings that start with the mark.
export type JsonSource = string | [text: string, mark: string];

// A whole body in the form that was asked for, or the ID of its stream if it is too large. undefined: the stream is gone.
export type Gathered = ArrayBuffer | JsonSource | number | undefined;

// src/script/host/host_message.h has the same lists.
export const enum Text {
    Id,
    Method,
    Path,
    Host,
    Proto,
    RemoteAddress,
    Country,
    Query,
    UpstreamUrl,
    UpstreamReason,
    UpstreamProto,
    RawPath,
    RouteName,
    ServiceName,
    NamespaceName,
    UpstreamQuery,
    Url,
    Caller,
    Certificate,
    UrlPath, // write only: like RawPath, but stripPath applies to it
    Target,
    Connection, // a line each for the protocol, the TLS cipher suite and the country
}

export const enum Num {
    ContentLength,
    ResponseStatus,
    UpstreamStatus,
    UpstreamLength,
    HasUpstream,
    BodyMax,
    UpstreamWhole,
    UpstreamBare,
    StrippedLength, // of the path, what the service is not asked with
    RequestWhole,
    Layer, // the index of the running one
    IsHeld,
}

export const enum Side {
    Request,
    Response,
    Upstream,
    UpstreamTrailers,
}

export const enum Resource {
    Route,
    Service,
    Namespace,
    Endpoints,
}

export const enum Level {
    Debug,
    Info,
    Warn,
    Error,
}

export const enum StateOp {
    GetCollection,
    GetDocument,
    GetDocuments,
    PutCollection,
    PutDocument,
    DeleteCollection,
    DeleteDocument,
    GetSecret,
    GetSecrets,
    StorageGet,
    StorageList,
    StorageRead,
    StoragePut,
    StorageDelete,
    StorageCompare,
    StorageIncrement,
    StorageUsage,

    Tool = 1000,
}

// How a call of a function ended.
export const enum Outcome {
    Done,
    Parked,
    Threw,
}

// src/script/host/host_socket.c has the same list.
export const enum SocketCommand {
    Pause,
    Resume,
    End,
    Close,
    KeepAlive,
    NoKeepAlive,
    ResetOnClose,
}

export const enum Redirect {
    Follow,
    Error,
    Manual,
}

// src/script/crypto/host_crypto.c, host_encoding.h, host_text.c, host_subtle.h, host_subtle.c and host_cipher.c have the same lists.
export const enum HashAlgorithm {
    None = -1, // a signature that hashes by itself
    Md5,
    Sha1,
    Sha256,
    Sha384,
    Sha512,
    Sha512_224,
    Sha512_256,
}

export const enum Encoding {
    Bytes, // an ArrayBuffer
    Hex,
    Base64,
    Base64Raw, // raw: without padding
    Base64Url,
    Base64RawUrl,
}

// An algorithm and what its result is to be, in one number.
export function hashForm(algorithm: HashAlgorithm, encoding: Encoding = Encoding.Bytes): number {
    return algorithm + 16 * encoding;
}

export const enum KeyKind {
    None,
    Rsa,
    Ec,
    Ed25519,
    Ed448,
    X25519,
    X448,
}

export const enum KeyPart {
    Spki,
    Modulus,
    Exponent,
    Point,
    Pkcs8,
}

export const enum AesMode {
    Gcm,
    Cbc,
    Ctr,
    Wrap,
}

export const enum Curve {
    P256,
    P384,
    P521,
}

export const enum Scheme {
    Pkcs1,
    Pss,
    Ecdsa,
    Eddsa,
}

export interface Host {
    install(runtime: object): void;
    find(name: string): unknown; // creates one of these functions
    outbox(): ArrayBuffer; // src/script/vm/outbox.h
    tick(): boolean; // true: this visit is over its CPU limit
    drain(): void; // runs what promises have put off, within this visit
    alive(handle: number): boolean; // whether that request goes on
    calling(handle: number, call: number): boolean; // whether that call of a request goes on
    done(handle: number, call: number, outcome: Outcome, text?: string, logText?: string): void;
    // So many more (or fewer) promises keep what belongs to the request after its end.
    keep(handle: number, change: number): void;
    resume(handle: number): boolean; // code of that request runs from here on; false: it has ended
    watchClient(handle: number): void; // a module listens to request.signal
    recall(handle: number): void; // the upstream's response is not waited for any more
    enter(handle: number, module: number): void; // a function of that module of the route comes next
    enterLayer(handle: number, layer: number): boolean; // the same for the layer before or after the running one; false: not possible
    noteAuthor(handle: number, status: number): void; // the running layer has chosen that error status
    failure(handle: number): string | undefined; // its text, if the upstream's response stands for a failure of the service
    passFailure(handle: number): boolean; // the request fails like its last fetch of the service; false: none has failed
    load(module: number): void; // that module's top-level code comes, or goes on
    // Whether a line is to be given to log(), which then gets it with its place and the objects in it, as JSON. module "": the
    // one that runs.
    logs(level: Level, module: string): boolean;
    log(level: Level, module: string, text: string, place: string, values: string): void;

    text(handle: number, what: Text): string;
    // Of the request: Method, RawPath, UrlPath or Query (percent-encoded); throws what is wrong with the value.
    setText(handle: number, what: Text, value: string): void;
    number(handle: number, what: Num): number;
    setStatus(handle: number, side: Side, status: number): void;
    params(handle: number): string[];
    resource(handle: number, what: Resource): string;

    fieldGet(handle: number, side: Side, name: string): string | undefined;
    fieldValues(handle: number, side: Side, name: string): string[];
    fieldSet(handle: number, side: Side, name: string, value: string): void;
    fieldAdd(handle: number, side: Side, name: string, value: string): void;
    fieldDelete(handle: number, side: Side, name: string): void;
    fieldClaim(handle: number, side: Side, name: string): void; // as fieldSet() with the value that it has
    fieldsOfClient(handle: number): string[] | undefined; // as received; undefined: the request has ended
    fieldList(handle: number, side: Side): string[];
    fieldNames(handle: number, side: Side): string; // one per line
    fieldText(handle: number, side: Side): string; // see src/script/host/host_headers.c

    // undefined: the upstream's response cannot have a body.
    bodyBytes(handle: number, side: Side): ArrayBuffer | undefined;
    bodyText(handle: number, side: Side.Request, ticket?: 0): JsonSource | undefined | null; // null: see requireDecoded()
    bodyText(handle: number, side: Side): string | undefined;
    // For parseBody(). false: wait for the ticket, and call it again with -1. A ticket of 0 throws instead.
    bodyText(handle: number, side: Side, ticket: number): JsonSource | undefined | false;
    bodyWrite(handle: number, side: Side, data: Bytes): void;
    bodyBuffer(handle: number): number | undefined; // an empty stream that ends once the upstream's body is buffered
    bodySetStream(handle: number): void; // a stream replaces the upstream's body
    bodyCollected(handle: number, data: Bytes): void; // all data of that stream
    send(handle: number, status: number, data: Bytes | undefined, isUntyped?: boolean): void;

    // Lists of names are JSON. Both return the reason if the request body is not acceptable.
    jsonMembers(handle: number, names: string, lists?: string, having?: string): string; // else the text of an object
    jsonBase64(handle: number): string;
    jsonPatch(handle: number, changes: string, removed?: string): string | undefined;
    jsonDecoded: () => ArrayBuffer | "size" | "coding"; // of the running request
    jsonTape: (bytes: ArrayBuffer) => [cells: ArrayBuffer, chars: string]; // throws if they are not JSON

    chooseService(handle: number, name: string): boolean;
    serviceName(handle: number): string;
    pinEndpoint(handle: number, id: string): void;
    endpoint(handle: number): string; // JSON
    handleBodyError(handle: number): void;
    defaultTimeout(handle: number, ms?: number): number;
    firstEventTimeout(handle: number, ms?: number): number;
    failFast(handle: number, isOn?: boolean): boolean;
    removeCredentials(handle: number): void;
    hideClient(handle: number): void;
    removeTrailers(handle: number): void;
    fieldSetPrivate(handle: number, side: Side, name: string, value: string): void;
    retry(handle: number): boolean;
    reject(handle: number, status: number, code: string, message: string): void;
    errorCode(handle: number): string;
    watchEvents(handle: number, members: string, only: string, secret: string, seesOpening: boolean): void;

    // isAwaited: the runtime is told when the request ends before the timer fires.
    timerStart(handle: number, ticket: number, ms: number, repeat: boolean, isAwaited: boolean, isOptional?: boolean): false | undefined; // false: no room for an optional one
    timerStop(handle: number, ticket: number): void;
    // Time stands still at that wall-clock time, for tools: timers wait for the tool to move it.
    clockStop(wallMs: number): void;
    clockResume(): void;
    clockWall(): number | undefined; // undefined: time is not stopped
    state(handle: number, ticket: number, op: StateOp, module: string, args: string, missingOk: boolean): void;
    stateNow(op: StateOp, module: string, args: string): string; // reads only; throws the reason
    cacheGet(key: string): string | undefined;
    cacheSet(key: string, text: string, ttl: number): void;
    cacheDelete(key: string): boolean;
    // src/script/host/host_caches.c. Headers are a line for each name and value.
    cachesMatch(name: string | undefined, url: string, request: string): [head: string, body: ArrayBuffer] | undefined;
    cachesBodyMax(name: string | undefined, url: string, request: string, isFromClient: boolean, status: number, reason: string, headers: string): number;
    cachesPut(name: string | undefined, url: string, request: string, isFromClient: boolean, status: number, reason: string, headers: string, body: Uint8Array | undefined): void;
    cachesDelete(name: string | undefined, url: string, request: string): boolean;
    htmlString(bytes: Uint8Array): string; // one character for each byte
    htmlBytes(binary: string): ArrayBuffer;
    htmlOpen(tests: Int32Array, steps: Int32Array, strings: string, wants: number): object;
    htmlScan(scan: object, chunk: Uint8Array | undefined, isLast: boolean): [cells: ArrayBuffer, text: string];
    htmlOutput(scan: object, copies: Int32Array, inserted: string, endsChunk: boolean): ArrayBuffer | undefined;
    htmlClose(scan: object): void;
    htmlTrace(selectors: string): void;
    metricsLog(): Float64Array | undefined;
    metricsSeries(text: string, ...bounds: number[]): number;
    metricsFlush(): void;
    fetch(
        handle: number,
        ticket: number,
        head: string, // a line each for the method, the URL, and the headers' names and values
        redirect: Redirect,
        body: Bytes | number | undefined, // a number: the length of a body that fetchWrite() sends; -1: unknown
        isRoute: boolean, // for ctx.fetchRoute(), after routeOrigin(), and for a continuation
        webSocketId: number, // makes it a handshake, and names the connection after a 101; 0: none
        position: number, // of a continuation, after saveContinuation(); 0: none
    ): void;
    // The ticket id is settled with each message, and rejected at the end. A connection begins paused.
    webSocketConnect(handle: number, id: number, isUpstream: boolean): void;
    webSocketSend(handle: number, id: number, data: Bytes): void;
    webSocketClose(handle: number, id: number, code: number, reason: string): void;
    webSocketPause(handle: number, id: number, isPaused: boolean): void;
    webSocketQueued(handle: number, id: number): number;
    webSocketRelease(handle: number, id: number): void;
    // Sends at most 64 KiB, or the end for undefined. false: wait for writeTicket. undefined: the fetch has ended.
    fetchWrite(handle: number, ticket: number, chunk: Uint8Array | undefined, writeTicket: number): boolean | undefined;
    // No effect once its response has come: then the stream of its body is cancelled.
    fetchCancel(handle: number, ticket: number): void;

    // program is the number of one that has the module.
    backgroundOpen(program: number, module: string): number; // its handle
    backgroundMove(program: number, module: string, handle: number): void;
    backgroundRunning(): string | undefined; // "PROGRAM MODULE" of the running module, if it has background timers
    // These take the handle of a background. The ticket is settled whenever socketPoll() has an event.
    socketConnect(handle: number, ticket: number, host: string, port: number, family: number): number; // its ID
    socketPoll(handle: number, id: number): ArrayBuffer | string | number; // data, "CODE message", or another event
    socketWrite(handle: number, id: number, data: Bytes): boolean | undefined; // false: wait; undefined: it has ended
    socketCommand(handle: number, id: number, command: SocketCommand): boolean; // false: it has ended, like the next
    socketStartTls(handle: number, id: number, settings: string, protocols: Uint8Array): boolean;
    socketFacts(handle: number, id: number): string; // JSON
    lookup(handle: number, ticket: number, name: string): string | undefined; // the addresses; undefined: wait
    lookupRecords(handle: number, ticket: number, name: string, isSrv: boolean): boolean; // false: too many are pending

    // These also work after the response.
    routeOrigin(handle: number): string;
    lacksService(handle: number, name: string): boolean;
    saveContinuation(handle: number, position: number, strippedLength: number, layer: number, isDetached: boolean, service?: string, url?: string): void;
    checkTarget(handle: number, service: string | undefined, url: string | undefined): string | undefined; // why next() cannot go there
    chooseTarget(handle: number, service: string | undefined, url: string | undefined): void;
    setCaller(handle: number, identity: string): void;
    untrustedOrigin(handle: number): string; // see src/proxy/request/own_origin.h; "": those of the request are trusted
    chooseContinuation(handle: number, position: number): void;
    markPartial(handle: number, isUsed: boolean): void;
    describeRoute(handle: number, name: string): string; // JSON
    caller(handle: number): string; // JSON; "": anonymous
    hasIdentity(handle: number): boolean; // a caller or a client certificate

    publish(topic: string, data: Bytes, event: string | undefined, id: string | undefined, except: number): void;
    eventsOpen(handle: number, retryMs: number): number;
    eventsAdd(handle: number, id: number, data: Bytes, event: string | undefined, eventId: string | undefined): void;
    eventsSubscribe(handle: number, id: number, topic: string): void;
    eventsSend(handle: number, id: number): void;
    eventsRead(handle: number, id: number): number;
    eventsClose(handle: number, id: number): void;
    subscriberOpen(handle: number): number;
    subscriberDrain(handle: number, number: number): void;
    subscriberConnect(handle: number, number: number, socketHandle: number, socketId: number): void;
    subscriberSet(handle: number, number: number, topic: string, subscribes: boolean): void;
    rateTake(key: string, window: string, isClusterWide: boolean, cost: number, isOwed: boolean): [wait: number, remaining: number]; // wait is in seconds; 0: success
    quotaList(handle: number): string; // JSON
    quotaReserve(handle: number, name: string, amount: number): number; // see src/script/script_quotas.h
    quotaRetryAfter(handle: number): number;
    quotaSettle(handle: number, reservation: number, amount: number, label?: string): void;
    setLogField(handle: number, name: string, text: string, isNumber: boolean): boolean;

    inconclusive(): void; // the trial load proves nothing

    // src/script/host/host_wasm.c
    wasmFile(version: number, name: string): [instrumented: ArrayBuffer, pages: number, tableElements: number] | undefined;
    wasmSupports(bytes: unknown): boolean;
    wasmIsUsed(): boolean; // by the running program
    wasmLease(): object;
    wasmResize(lease: object, bytes: number): boolean;

    unusable(why: string, isCertain: boolean, lacksValue?: boolean): void; // the trial load found an export that looks like a handler, but does not run
    exportFault(module: number, why: string): void; // a worker found the same; "": it found none
    namespaceName(): string; // of this JavaScript context
    environment(): string[]; // host name, then names and values of variables

    // A chunk, null at the end, or undefined: then the ticket is settled with a chunk, or undefined at the end.
    // With isPeek the chunk stays with the host, and the ID stands for it.
    streamRead(handle: number, id: number, ticket: number, isPeek: boolean, form?: number, max?: number): ArrayBuffer | number | null | undefined;
    streamEncoded(handle: number, id: number): ArrayBuffer | undefined;
    streamCancel(handle: number, id: number): void;
    // The ID of a collector, or undefined if the body needs none. Without a side it is the response of a fetch().
    collectorOpen(handle: number, side: Side | undefined, length: number, max: number, copies: number): number | undefined;
    collectorAdd(handle: number, id: number, chunk: Uint8Array | number | null, ticket: number): boolean | string; // false: wait; a string: failed
    collectorTake(handle: number, id: number, form: number): ArrayBuffer | JsonSource;
    collectorClose(handle: number, id: number): void;
    valuesReserve(handle: number, json: Uint8Array, side: Side | undefined, ticket: number): boolean; // false: wait
    // The number of a stream, or undefined when the body is there as a whole.
    bodyStream(handle: number, side: Side): number | undefined;
    // For the coding of the upstream's body; undefined when it has none that is known.
    decoder(handle: number, ofStream?: boolean): object | undefined;
    decoderFor(coding: "gzip" | "deflate"): object; // deflate: with or without the zlib header
    decoderFor(codings: string): object | undefined;
    // What comes next, or undefined when the next piece is needed; the piece is undefined while more may come of the last.
    decodeNext(decoder: object, piece: ArrayBuffer | Uint8Array | undefined): ArrayBuffer | undefined;
    decodeEnd(decoder: object): void; // throws when the body may not end here
    // The response's body comes from here: the ticket is settled with the room that the client has, again and again.
    streamOut(handle: number, ticket: number, length: number): void;
    streamWrite(handle: number, data: Uint8Array): boolean | undefined; // true: wait for the next window
    streamEnd(handle: number, error: string | undefined): void;

    compressor(format: string): object | undefined;
    compress(compressor: object, chunk: Uint8Array | undefined): ArrayBuffer; // at most 64 KiB; undefined: the end
    // src/script/host/host_zlib.c
    zlibOpen(format: number, isEncoder: boolean, parameters: Int32Array, dictionary: Uint8Array, length: number): object | undefined;
    zlibRun(codec: object, input: Uint8Array, flush: number, capacity: number): [status: number, consumedOrError: number, outputOrMessage: ArrayBuffer | string];
    zlibClose(codec: object): void;
    packages(): (module: { exports: unknown }, require: (name: string) => unknown) => void; // js/packages/main.ts
    nodeLibrary: Host["packages"]; // js/node/main.ts
    architecture(): string;
    makeFunction(parameters: string, body: string): unknown; // undefined: this is not top-level code

    encode(text: string): ArrayBuffer;
    decode(bytes: ArrayBuffer | ArrayBufferView, fatal: boolean): string | undefined;
    bodyHeaders(): string[];
    decodeJson(bytes: Uint8Array): JsonSource | undefined; // undefined: not UTF-8
    markJson(text: string): JsonSource | undefined; // undefined: it has no long number
    // src/script/host/host_json_edit.c. A negative number is a failure, and a positive one the ID of a paused job.
    jsonPlan(edits: string, ignoresCase: boolean): object;
    jsonPlanClose(plan: object): void;
    jsonEdit(handle: number, id: number, text: Uint8Array, plan: object): ArrayBuffer | number;
    jsonEventsOpen(handle: number, plan: object): number;
    jsonEvents(handle: number, id: number, chunk: Uint8Array | ArrayBuffer | undefined, plan: object): ArrayBuffer | number;
    jsonDraft(handle: number, id: number, text: Uint8Array): [id: number, mark: string] | number;
    jsonOpen(handle: number, id: number, text: Uint8Array, node: number): [source: JsonSource, hasHoles: boolean, hasTags: boolean] | undefined;
    jsonWrite(handle: number, id: number, text: Uint8Array, node: number, printed: string): ArrayBuffer | number;
    jsonClose(handle: number, id: number): void;
    jsonAllow(bytes: number): void;
    isOwnError(handle: number, position: number): boolean; // 0: of the first call
    charsetOpen(name: string, fatal: boolean): object;
    charsetDecode(converter: object, bytes: Uint8Array, isLast: boolean): string | undefined;
    convertDomain(name: string, toUnicode: boolean): string | undefined; // undefined: invalid
    findBytes(bytes: Uint8Array, wanted: Uint8Array, from: number): number; // -1: not there
    now(): number; // milliseconds of a clock that only goes forward

    encodeBytes(data: Bytes, encoding: Encoding): string;
    decodeBytes(text: string, encoding: Encoding): ArrayBuffer | undefined; // Base64RawUrl: strictly, RFC 7515
    decodeText(text: string, encoding: Encoding): string | undefined;
    btoa(text: string): string | undefined; // of one byte for each character
    atob(text: string): string | undefined;

    hash(form: number): object; // form: hashForm()
    hmac(form: number, key: Bytes): object;
    hashCopy(hash: object): object;
    hashUpdate(hash: object, data: Bytes): void;
    hashDigest(form: number, hash: object): ArrayBuffer | string;
    hashOnce(form: number, data: Bytes): ArrayBuffer | string;
    hmacOnce(form: number, key: Bytes, data: Bytes): ArrayBuffer | string;
    hmacVerify(form: number, key: Bytes, data: Bytes, signature: Bytes): boolean;
    jwtHmac(form: number, key: Bytes, token: string): unknown; // false: wrong; else the payload, if it is JSON
    equalBytes(a: Bytes, b: Bytes): boolean; // in constant time
    randomBytes(count: number): ArrayBuffer;
    randomFill(view: ArrayBufferView): void;
    randomUUID(): string;

    keyRsa(modulus: Bytes, exponent: Bytes): object | undefined;
    keyEc(curve: Curve, point: Bytes): object | undefined;
    keyRaw(kind: KeyKind, bytes: Bytes): object | undefined; // of a kind whose keys are octets
    keySpki(der: Bytes): object | undefined;
    keyPkcs8(der: Bytes): object | undefined; // a private key
    // size: bits of RSA, or the Curve; exponent: of RSA
    keyGenerate(kind: KeyKind, size: number, exponent: Bytes): object | undefined;
    keySign(key: object, scheme: Scheme, hash: HashAlgorithm, salt: number, data: Bytes): ArrayBuffer | undefined;
    keyKind(key: object): KeyKind;
    keySize(key: object): number; // bits of RSA, or the Curve
    keyPart(key: object, part: KeyPart): ArrayBuffer | undefined;
    keyVerify(
        key: object,
        scheme: Scheme,
        hash: HashAlgorithm,
        salt: number,
        signature: Bytes,
        data: Bytes,
    ): boolean;
    // undefined: it failed, as what follows.
    aes(
        encrypt: boolean,
        mode: AesMode,
        tagBytes: number, // of Gcm, else 0
        key: Bytes,
        iv: Bytes,
        additionalData: Bytes,
        data: Bytes,
    ): ArrayBuffer | undefined;
    cipherOpen(name: string, encrypt: boolean, key: Uint8Array, iv: Uint8Array): object | undefined;
    cipherPadding(cipher: object, isOn: boolean): void;
    cipherUpdate(cipher: object, data: Uint8Array, isAdditionalData: boolean): ArrayBuffer | undefined;
    cipherFinal(cipher: object, tag: Uint8Array | undefined): ArrayBuffer | undefined; // the last block, or the tag
    keyOaep(key: object, encrypt: boolean, hash: HashAlgorithm, label: Bytes, data: Bytes): ArrayBuffer | undefined;
    // src/script/crypto/host_certificate.c
    certificateOpen(der: Uint8Array): object | undefined;
    certificateFacts(certificate: object): string; // JSON
    certificateDer(certificate: object, ofKey: boolean): ArrayBuffer;
    certificateMatch(certificate: object, kind: number, name: string, flags: number): string | undefined | false;
    certificateIssued(certificate: object, issuer: object): boolean;
    certificateVerify(key: object, certificate: object): boolean;
    keyDerive(key: object, peer: object): ArrayBuffer | undefined;
    pbkdf2(hash: HashAlgorithm, password: Bytes, salt: Bytes, iterations: number, bytes: number): ArrayBuffer | undefined;
}

const scope = globalThis as unknown as { dgateHost?: Host };
export const host = scope.dgateHost as Host;
delete scope.dgateHost;

// The functions that most contexts never call are created on first use. They are stored in a
// prototype, so that the host object keeps its shape and compiled code stays valid.
const { create, defineProperty } = Object;
const missing = {
    __proto__: null,
    get(_target: object, name: string): unknown {
        const value = host.find(name);
        defineProperty(created, name, { __proto__: null, value } as PropertyDescriptor);
        return value;
    },
};
const created = create(new Proxy({}, missing)) as object;
Object.setPrototypeOf(host, created);
