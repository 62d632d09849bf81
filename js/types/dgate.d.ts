// Types of DGate's module API. In tsconfig.json:
// { "compilerOptions": { "lib": ["es2023"], "types": ["@dgate/types"] } }

/// <reference path="./web.d.ts" />
/// <reference path="./imports.d.ts" />

/** The secrets that the configuration declares. dgate dev and dgate check add them in dgate-env.d.ts. */
interface DGateDeclaredEnv {} // eslint-disable-line @typescript-eslint/no-empty-object-type -- projects extend it

/** The type of env: any name, unless the configuration declares secrets. */
type DGateEnv = keyof DGateDeclaredEnv extends never ? Record<string, string> : DGateDeclaredEnv;

/** Data to send or hash. Strings are encoded as UTF-8. */
type DGateBytes = string | ArrayBuffer | ArrayBufferView;

/** The live headers of a request or response: changes are sent. Names are case-insensitive. */
interface DGateFields {
    /** Returns the first value, or "" if the header is absent. */
    get(name: string): string;
    /** Returns true if the header is present. */
    has(name: string): boolean;
    /** Returns all values, in order. */
    values(name: string): string[];
    /**
     * Replaces all values. Ignores framing and connection headers (Content-Length, Host,
     * Connection, …).
     */
    set(name: string, value: unknown): void;
    /** Appends a value. */
    add(name: string, value: unknown): void;
    /** The same as add(). */
    append(name: string, value: unknown): void;
    /** Removes all values. */
    del(name: string): void;
    /** The same as del(). */
    delete(name: string): void;
    /** Returns a detached copy. */
    clone(): Headers;
    /** Returns names and values in message order. */
    entries(): [name: string, value: string][];
    /** Returns the distinct names. */
    keys(): string[];
    /** Calls callback for each value. */
    forEach(callback: (value: string, name: string, fields: DGateFields) => void): void;
    [Symbol.iterator](): IterableIterator<[string, string]>;
}

/** The parameters of a query string. */
interface DGateQuery {
    /** Returns the first value, or "" if the parameter is absent. */
    get(name: string): string;
    /** Returns all values, in order. */
    getAll(name: string): string[];
    /** Returns true if the parameter is present. */
    has(name: string): boolean;
    /** Replaces all values. */
    set(name: string, value: unknown): void;
    /** Appends a value. */
    add(name: string, value: unknown): void;
    /** Removes all values. */
    del(name: string): void;
    /** Returns the distinct names. */
    keys(): string[];
    /** Returns the query string, without "?". */
    encode(): string;
}

/** A client certificate (mTLS). */
interface DGateCertificate {
    /** "CN=ada,O=Example". */
    readonly subject: string;
    readonly issuer: string;
    /** The serial number in hexadecimal. */
    readonly serial: string;
    /** The certificate's SHA-256 fingerprint in hexadecimal. */
    readonly fingerprint: string;
    /** Subject alternative names: hosts, email addresses and URIs. */
    readonly names: readonly string[];
    /** "2027-01-31T00:00:00.000Z". */
    readonly notBefore: string;
    readonly notAfter: string;
}

/** The request. */
interface DGateRequest {
    /** The HTTP method, such as "GET". A requestModifier can change it for the upstream. */
    method: string;
    /**
     * The decoded path, without the query. A requestModifier can change it for the upstream, also
     * with stripPath.
     */
    path: string;
    /** The absolute URL with the query, as in new Request(ctx.request().url, ctx.request()). */
    readonly url: string;
    /** The encoded path and query as they are forwarded, before stripPath and rewrites. */
    readonly target: string;
    /** The host and port that the client requested. */
    readonly host: string;
    /** "HTTP/1.0", "HTTP/1.1", "HTTP/2.0" or "HTTP/3.0". */
    readonly proto: string;
    /** The client's IP address, without the port. */
    readonly remoteAddress: string;
    /** The country of that address, such as "DE". Null if it is unknown, or without `proxy.geoip_file`. */
    readonly country: string | null;
    /** The verified client certificate if the domain uses mTLS (`clientCa`), otherwise null. */
    readonly clientCertificate: DGateCertificate | null;
    /** The body length in bytes, or -1 if unknown. */
    readonly contentLength: number;
    /** The request headers. Changes are sent to the upstream. */
    readonly headers: DGateFields;
    /** The query parameters. A requestModifier's changes are sent to the upstream. */
    readonly query: DGateQuery;
    /**
     * The body as a stream, or null if it is empty. For a requestHandler: with a service, the body
     * goes to the upstream. Reading it does not buffer the body.
     */
    readonly body: ReadableStream<Uint8Array> | null;
    readBody(): ArrayBuffer;
    /** Parses the body as JSON. Throws if it is invalid. */
    readJson<T = any>(): T;
    /** Replaces the body that is sent to the upstream. */
    writeBody(data: DGateBytes): void;
    /** Replaces the body with JSON and sets Content-Type. */
    writeJson(value: unknown): void;
    /**
     * Returns these top-level members of a JSON body, without parsing the others. Throws a
     * SyntaxError if the body is not an object, repeats a member, or has one of the names in
     * another case. Each member named in lists is returned too, as the list of its objects that have
     * a member named in having.
     */
    members<Name extends string>(
        names: readonly Name[],
        filter?: { lists: readonly Name[]; having: readonly string[] },
    ): Partial<Record<Name, any>>;
    /**
     * Replaces or adds top-level members of a JSON body; undefined removes one. All other bytes
     * stay. Throws like members().
     */
    patchJson(changes: Record<string, unknown>): void;
    /**
     * Lists the members of a JSON body, at any depth, whose values are base64 or a base64 data URL of
     * at least 4096 bytes. start has the first characters of the value.
     */
    base64Members(): { name: string; bytes: number; start: string }[];
    /**
     * The service, as NAME or NAMESPACE/NAME; "": none. A requestModifier can choose another, also
     * on a route without a service.
     */
    service: string;
    /**
     * Milliseconds to wait for the response headers and between reads, unless the route or service
     * sets its own timeouts; 0: the server's defaults. At most one hour.
     */
    defaultTimeout: number;
    /**
     * Milliseconds that an attempt may take to its response headers, and with watchEvents() to its
     * first event. The client gets nothing before that event. 0: no such limit. At most one hour.
     */
    firstEventTimeout: number;
    /** True: the request fails with no_healthy_upstream while no URL of the service is healthy. */
    failFast: boolean;
    /**
     * In a requestModifier: sends the request to the endpoint with this `upstream().endpoint.id`, unless
     * that is gone or accepts no connection. Without an ID, the balancer chooses.
     */
    pinEndpoint(id?: string): void;
    /** Removes Authorization, Cookie, and the headers and query parameters that `auth` reads. */
    removeCredentials(): void;
    /**
     * In a requestModifier: the upstream gets its own Host, and no header with the client's address
     * or identity from the gateway or a proxy in front of it. The `headers` policy can set them.
     */
    hideClient(): void;
    /** In a requestModifier: discards the client's trailers, which modules cannot read. */
    removeTrailers(): void;
    /** Removes the values of a header that the client has sent. Those of modules and policies stay. */
    removeClientHeader(name: string): void;
    /**
     * In a requestModifier: replaces a header with one that only the upstream and upstreamModifier
     * get. Cache keys, mirrors, traces and `headers` do not have it.
     */
    setPrivateHeader(name: string, value: string): void;
}

/** Attributes of a Set-Cookie header. */
interface DGateCookieOptions {
    /** The domain that the cookie is sent to. */
    domain?: string;
    /** The expiry time. Without expires and maxAge, the cookie ends with the browser session. */
    expires?: Date | string;
    /** Hides the cookie from page scripts. */
    httpOnly?: boolean;
    /** The lifetime in seconds. */
    maxAge?: number;
    /** The path prefix that the cookie is sent to. */
    path?: string;
    /** Controls whether cross-site requests carry the cookie. */
    sameSite?: "lax" | "strict" | "none";
    /** Sends the cookie over HTTPS only. */
    secure?: boolean;
}

/** A parsed cookie. */
interface DGateCookie {
    name: string;
    /** The value, without surrounding quotes. */
    value: string;
    /** "" if not set. */
    path: string;
    /** "" if not set. */
    domain: string;
    /** null if not set. */
    expires: Date | null;
    /** The unparsed Expires attribute. */
    rawExpires: string;
    /** In seconds; 0 if not set. */
    maxAge: number;
    secure: boolean;
    httpOnly: boolean;
    /** "" if not set. */
    sameSite: string;
    /** The original header value. */
    raw: string;
    /** Unknown attributes. */
    unparsed: string[];
}

/** The response that modules build. */
interface DGateResponse {
    /** The response headers. If no module sends a response, they are added to the upstream's. */
    readonly headers: DGateFields;
    /**
     * True once send(), end(), json() or a redirect was called. The client then gets this response.
     */
    readonly headersSent: boolean;
    /** Values that the route's modules share during this request. */
    readonly locals: Record<string, any>;
    /** From 200 to 999. The default is 200. */
    statusCode: number;
    /** Sets statusCode. */
    status(code: number): this;
    /**
     * Appends to the body. If Content-Type is not set, it is detected from the first call's data.
     */
    send(data?: DGateBytes | null): this;
    /** The same as send(). */
    end(data?: DGateBytes | null): this;
    /** Sends value as JSON and sets Content-Type. */
    json(value: unknown): this;
    /** Sets Location. */
    location(url: string): this;
    /** Redirects with status 307. */
    redirect(url: string): this;
    /** Redirects with status 301. */
    redirectPermanent(url: string): this;
    /** Adds a Set-Cookie header. */
    cookie(name: string, value: string | number | boolean, options?: DGateCookieOptions): this;
    /** Returns the request's cookies. */
    getCookies(): DGateCookie[];
    /** Returns the request's first cookie of that name, or null. */
    getCookie(name: string): DGateCookie | null;
}

/** The argument of watchEvents(). */
interface DGateWatchOptions {
    /** Selects the events whose data has an object in this top-level member, or in one of these. */
    member: string | readonly string[];
    /** The members that onEvent gets. The default is all. */
    only?: readonly string[];
    /** Gets the parsed data before the client does. "drop" withholds the event. */
    onEvent(data: any): void | "drop" | Promise<void | "drop">;
    /**
     * Gets each event from the first on, as long as it returns "hold". The client has nothing
     * meanwhile, so it can call ctx.retry(). Data that is not JSON comes as a string. It gets
     * undefined if the body is empty, or a stream ends while it is held. It does not get a JSON
     * response whose objects lack the string "error".
     */
    onOpening?: ((data: any) => void | "hold") | undefined;
    /** A secret that is replaced with asterisks in the headers and the body. */
    redact?: string | undefined;
}

/** One side of a proxied WebSocket. What is sent to it passes no callback. */
interface DGateMessagePeer {
    send(data: DGateBytes): void;
    /** The other side is then closed with the same code. */
    close(code?: number, reason?: string): void;
}

/** Returns a replacement, null to drop the message, or nothing to pass it on. An exception closes both sides. */
type DGateMessageCallback = (
    data: string | ArrayBuffer,
    peers: { readonly client: DGateMessagePeer; readonly upstream: DGateMessagePeer },
) => DGateBytes | null | void | Promise<DGateBytes | null | void>;

/** An element of a module's constant errorFormats, which shapes the gateway's errors on its route. */
interface DGateErrorFormat {
    /** Limits the format to paths that end with this. The first matching format applies. */
    pathSuffix?: string;
    /** The strings "{message}", "{code}", "{status}", "{type}" and "{requestId}" are replaced. */
    body: Record<string, unknown>;
    /** The value of "{type}" by error code, status or class ("4xx"). */
    types?: Record<string, string>;
    /** Response headers by error code, status or class. */
    headers?: Record<string, Record<string, string>>;
}

/** The upstream's response, in a responseModifier. */
interface DGateUpstream {
    /** Writable, from 200 to 999. */
    statusCode: number;
    /** The response headers. Changes are sent to the client. */
    readonly headers: DGateFields;
    /** The trailers, once the body has been buffered. */
    readonly trailer: DGateFields;
    /** Status and reason: "200 OK". */
    readonly statusText: string;
    /** "HTTP/1.1". */
    readonly protocol: string;
    /** The body length in bytes, or -1 if unknown. */
    readonly contentLength: number;
    /** ["chunked"] if the length is unknown. */
    readonly transferEncoding: string[];
    /** Always false. Bodies are decompressed when read, but the Content-Encoding header stays. */
    readonly uncompressed: boolean;
    /**
     * The endpoint that has responded, after pinEndpoint(); else null. The ID is equal on all nodes.
     * hasReplicas is false if the route has no other endpoint and no service discovery.
     */
    readonly endpoint: { readonly id: string; readonly hasReplicas: boolean } | null;
    /** Lets the stream of setBody() go on after `body` has failed. By default, DGate aborts the response. */
    handleBodyError(): void;
    /** Sets statusCode. */
    status(code: number): this;
    /**
     * The body as a stream, or null if it is empty. Data that you read is not sent to the client:
     * replace the body with setBody() or by returning a Response.
     */
    readonly body: ReadableStream<Uint8Array> | null;
    /** Replaces the body with bytes or a stream. */
    setBody(data: DGateBytes | ReadableStream<Uint8Array>): this;
    readBody(): Promise<ArrayBuffer>;
    /** Parses the body as JSON. Rejects if it is invalid. */
    readJson<T = any>(): Promise<T>;
    /** Replaces the body. */
    writeBody(data: DGateBytes): this;
    /** Replaces the body with JSON and sets Content-Type. */
    writeJson(value: unknown): this;
    /**
     * Passes Server-Sent Events on, and calls onEvent for the selected ones. A JSON body is one
     * event, which cannot be dropped.
     */
    watchEvents(options: DGateWatchOptions): void;
    /** Calls back for each message of a proxied WebSocket. Returns false, and does nothing, unless the status is 101. */
    watchMessages(callbacks: { fromClient?: DGateMessageCallback; fromUpstream?: DGateMessageCallback }): boolean;
    /** Turns the response into a 307 redirect. */
    redirect(url: string): this;
    /** Turns the response into a 301 redirect. */
    redirectPermanent(url: string): this;
    /** Returns the query parameters of the upstream request. */
    query(): DGateQuery;
    /** Returns the cookies that the response sets. */
    cookie(): DGateCookie[];
}

/** A route's condition on one header, query parameter or cookie. */
type DGateCondition = string | readonly string[] | {
    readonly exact?: string | readonly string[];
    readonly regex?: string;
    readonly present?: boolean;
    readonly ignoreCase?: boolean;
};

/** A route, with the fields of the admin API. */
interface DGateRoute {
    readonly name: string;
    readonly namespace: string;
    /** The path patterns. */
    readonly paths: readonly string[];
    /** ["*"] for all. */
    readonly methods: readonly string[];
    /** The hosts that the route is limited to; empty: all. */
    readonly hosts: readonly string[];
    /** Conditions by name. Absent if there are none. */
    readonly when?: Readonly<Partial<Record<"headers" | "query" | "cookies", Readonly<Record<string, DGateCondition>>>> & { clients?: readonly string[] }>;
    /** Breaks ties between equally specific routes; "": none. */
    readonly order: string;
    /** The listeners that serve the route; empty: the ports of the configuration. */
    readonly listeners: readonly string[];
    /** True if the ports of the configuration serve the route besides its listeners. */
    readonly defaultPorts: boolean;
    /** True if upstreams get the client's Host header. */
    readonly preserveHost: boolean;
    /** True if the pattern's literal prefix is stripped from the path before proxying. */
    readonly stripPath: boolean;
    /** True if the upstream gets the path byte for byte instead of the normalized path. */
    readonly rawPath: boolean;
    /** True if the normalized path replaces a raw path that could leave the route. */
    readonly rawPathFallback: boolean;
    readonly redirectHttps: boolean;
    readonly redirectHttpsStatus: number;
    /** The namespace's modules that do not run on this route. */
    readonly skipModules: readonly string[];
    /** Set if access and auth precede every responder; a list has the guard modules. */
    readonly guards?: true | readonly (string | { readonly name: string; readonly options: object })[];
    /** The service as NAME or NAMESPACE/NAME, or "" if the route has backends or none. */
    readonly service: string;
    /** The weighted backends, without their policies. Absent if there are none. */
    readonly backends?: readonly { readonly service?: string; readonly status?: number; readonly weight: number }[];
    /** The timeout for the whole request, in nanoseconds; 0: the service's. */
    readonly totalTimeout: number;
    /** The timeout for the response headers of each attempt; 0: the service's requestTimeout. */
    readonly attemptTimeout: number;
    /** The timeout between two reads of the response; 0: the service's. */
    readonly idleTimeout: number;
    /** The number of retries after the first attempt; -1: the service's. */
    readonly retries: number;
    /** Statuses after which an idempotent request is retried. */
    readonly retryOn: readonly number[];
    /** Methods that are retried although they are not idempotent. */
    readonly retryMethods: readonly string[];
    /** The delay between attempts; 0: the service's. */
    readonly retryTimeout: number;
    /** The module names, in order. */
    readonly modules: readonly string[];
    /** The options of its modules, by name. Absent if there are none. */
    readonly moduleOptions?: Readonly<Record<string, Readonly<Record<string, any>>>>;
    /** Requests per ratePeriod; 0: no limit. */
    readonly rateLimit: number;
    /** In nanoseconds. */
    readonly ratePeriod: number;
    /** The burst size in requests; 0: rateLimit. */
    readonly rateBurst: number;
    readonly rateScope: "node" | "cluster";
    readonly rateBlock: number;
    /** The maximum number of concurrent requests; 0: no limit. */
    readonly maxConcurrent: number;
    /** The key of these limits: "client" (or ""), "route", "caller", "header:NAME" or a variable in braces. */
    readonly limitBy: string;
    /** Further rate limits, such as "1000/1h". */
    readonly rateWindows: readonly string[];
    /** The prefix length by which limits count IPv6 clients; 0: the server's. */
    readonly limitIpv6Prefix: number;
    readonly limitGroup: string;
    /** The names of the namespace's rate limits that also apply. */
    readonly sharedLimits: readonly string[];
    readonly rateHeaders: "off" | "standard" | "legacy" | "both" | "kong";
    /** The maximum request body size in bytes; 0: the service's limit. */
    readonly maxRequestBody: number;
    /** A short description of the operation; "": none. */
    readonly summary: string;
    readonly description: string;
    /** The descriptions of its parameters. Absent if there are none. */
    readonly parameters?: readonly {
        readonly name: string;
        readonly in: "path" | "query" | "header" | "cookie";
        readonly description?: string;
        readonly required?: boolean;
        /** How a value becomes text, as in OpenAPI. "json" stands for JSON content. */
        readonly style?: "form" | "deepObject" | "spaceDelimited" | "pipeDelimited" | "simple" | "label" | "matrix" | "json";
        readonly explode?: boolean;
        /** The JSON Schema of the value. It is not enforced. */
        readonly schema?: Readonly<Record<string, any>>;
    }[];
    readonly tags: readonly string[];
    /** The same as name. */
    getName(): string;
}

/** A service, with the fields of the admin API. Durations are in nanoseconds. */
interface DGateService {
    readonly name: string;
    readonly namespace: string;
    /** The endpoints that get new clients, also discovered ones, with their health on this node. */
    readonly endpoints: readonly { readonly url: string; readonly healthy: boolean }[];
    /** The upstream URLs; empty with service discovery. */
    readonly urls: readonly string[];
    /** Service discovery: the DNS name of the SRV records ("": none), and the endpoints' scheme. */
    readonly discover: { readonly srv: string; readonly kubernetes: string; readonly scheme: string };
    /** URLs that get requests only when the other endpoints fail. */
    readonly backupUrls: readonly string[];
    /** URLs that keep their sticky sessions but get no new clients. */
    readonly draining: readonly string[];
    /** The time in which a new or recovered endpoint ramps up to its full share; 0: none. */
    readonly slowStart: number;
    /** The cookie for sticky sessions; cookie is "" if there is none. */
    readonly sticky: {
        readonly cookie: string;
        readonly maxAge: number;
        readonly path: string;
        readonly domain: string;
        readonly sameSite: "lax" | "strict" | "none";
        readonly salt: string;
    };
    /** True if active health checks use grpc.health.v1. */
    readonly healthGrpc: boolean;
    /** The service name in those checks; "": the whole server. */
    readonly healthGrpcService: string;
    /** The Host header of active health checks; "": the URL's host and port. */
    readonly healthHost: string;
    /** The port of active health checks; 0: the URL's. */
    readonly healthPort: number;
    /** The request headers of active health checks. Absent if there are none. */
    readonly healthHeaders?: Readonly<Record<string, string>>;
    /** The load-balancing algorithm. */
    readonly balance: "round_robin" | "least_conn" | "hash" | "peak_ewma";
    /** The key for balance "hash": "ip" (or ""), "path", "header:NAME", "cookie:NAME" or a variable in braces. */
    readonly hashOn: string;
    /** The weight of each URL; empty: equal weights. */
    readonly weights: readonly number[];
    /** Consecutive failures after which an upstream is ejected for failTimeout; 0: never. */
    readonly maxFails: number;
    readonly failTimeout: number;
    /** Statuses that count as failures. */
    readonly failStatuses: readonly number[];
    /** True if requests fail immediately while no upstream is healthy. */
    readonly failFast: boolean;
    /** The path of active health checks; "": no checks. */
    readonly healthPath: string;
    /** True if the active health check only connects. */
    readonly healthConnect: boolean;
    readonly healthInterval: number;
    readonly healthTimeout: number;
    /** Consecutive successful checks that mark an upstream as up. */
    readonly healthyThreshold: number;
    /** Consecutive failed checks that mark an upstream as down. */
    readonly unhealthyThreshold: number;
    /** Statuses that pass a health check; empty: 200 to 399. */
    readonly healthStatuses: readonly number[];
    /** The number of retries after the first attempt. */
    readonly retries: number;
    /** The delay between attempts. */
    readonly retryTimeout: number;
    /** The maximum retries in percent of the recent requests; 0: the default. */
    readonly retryBudget: number;
    /** Retries per second that are allowed beyond retryBudget. */
    readonly retryBudgetMin: number;
    /** Maximum concurrent requests per node; 0: no limit. */
    readonly maxConcurrent: number;
    /** Load is shed while the latency of the upstream rises with its load. */
    readonly adaptiveConcurrency: boolean;
    /** The namespaces that may use the service. Empty for modules of those namespaces. */
    readonly sharedWith: readonly string[];
    /** 0: the server's default. */
    readonly connectTimeout: number;
    /** The timeout for the response headers; 0: the server's default. */
    readonly requestTimeout: number;
    /** The timeout for the whole request, including retries and the response; 0: none. */
    readonly totalTimeout: number;
    /** The timeout between bytes of the response; 0: the server's default. */
    readonly idleTimeout: number;
    /** True if upstream certificates are not verified. */
    readonly tlsSkipVerify: boolean;
    /** CA certificates (PEM) to trust instead of the system's; "": none. */
    readonly tlsCa: string;
    /** The client certificate (PEM) for mTLS to upstreams; "": none. */
    readonly tlsCert: string;
    /** The name that upstream certificates must match; "": the URL's host. */
    readonly tlsServerName: string;
    /** True if the `Host` that the upstream gets replaces that name. */
    readonly tlsServerNameFromHost: boolean;
    /** DNS names or URIs of which the upstream's certificate must have one. */
    readonly tlsSubjectNames: readonly string[];
    /** True if https upstreams may negotiate HTTP/2. */
    readonly http2: boolean;
    readonly http2Only: boolean;
    /** True if upstreams get no X-DGate-* headers. */
    readonly hideDGateHeaders: boolean;
    /** True if the query string is not sent to upstreams. */
    readonly disableQueryParams: boolean;
    /** The version of the PROXY protocol header that upstream connections begin with. */
    readonly proxyProtocol: "off" | "v1" | "v2";
    /** True if neither upstreams nor clients get a Via header. */
    readonly hideVia: boolean;
    /** True if clients get the upstream's X-Request-Id instead of the gateway's. */
    readonly keepRequestId: boolean;
    /** Controls whether gRPC-Web is translated to gRPC or passed on. */
    readonly grpcWeb: "auto" | "translate" | "pass";
    /** Controls how redirects to the upstream are rewritten to point to the gateway. */
    readonly rewriteRedirects: "host" | "paths" | "off";
    /** Rules "FROM TO" for a prefix of the URL in Location and Refresh. */
    readonly locationRewrites: readonly string[];
    /** Rules "FROM TO" for a prefix of the Path in Set-Cookie. */
    readonly cookiePathRewrites: readonly string[];
    /** Rules "FROM TO" for the Domain in Set-Cookie. */
    readonly cookieDomainRewrites: readonly string[];
    /** The maximum request body size in bytes; 0: the server's limit. */
    readonly maxRequestBody: number;
    /** The maximum response body size in bytes; 0: no limit. */
    readonly maxResponseBody: number;
    /** The bodies that are buffered for slow clients. */
    readonly buffering: "off" | "chunked" | "requests" | "responses" | "both";
    readonly tags: readonly string[];
    /** The same as name. */
    getName(): string;
}

/** The namespace. */
interface DGateNamespace {
    readonly name: string;
    /** The same as name. */
    getName(): string;
}

/** The caller that an auth policy has authenticated. */
interface DGateCaller {
    /**
     * For API keys and basic auth, the credential's document ID, which is unique only within its
     * collection. For a JWT, "jwt:ISSUER#SUBJECT". For an OIDC login, "login:ISSUER#SUBJECT". For a
     * module, "module:NAME#ISSUER#ID".
     */
    readonly id: string;
    /** The authentication method: "key", "basic", "jwt", "login" (OIDC), "forward" or "module". */
    readonly by: string;
    readonly name: string;
    readonly groups: readonly string[];
    /** Credentials with the same limitKey share their limits. Absent if the credential has none. */
    readonly limitKey?: string;
    /**
     * The credential document's data, the token's claims, or the headers copied from the forward
     * auth response.
     */
    readonly claims: Readonly<Record<string, any>>;
}

/** How a request ended: the second argument of requestFinished. */
interface DGateOutcome {
    /** The response status, or 0 if none was sent. */
    readonly status: number;
    /** Bytes of the request body that were read. */
    readonly bytesReceived: number;
    /** Bytes of the response body that were sent. */
    readonly bytesSent: number;
    readonly durationMs: number;
    /**
     * "error": the gateway, a module or the upstream connection failed. "aborted": the gateway cut
     * the response short. "disconnected": the client left first.
     */
    readonly reason: "completed" | "error" | "aborted" | "disconnected";
    /** The gateway's error code, such as "module_failed", or null. */
    readonly code: string | null;
    /** The events that watchEvents() has passed on or dropped. Absent if the response was not watched. */
    readonly events?: {
        readonly count: number;
        /** Bytes after decompression, without the whitespace before a body that is not a stream. */
        readonly bytes: number;
        /** Events that were too large or unreadable, and passed without inspection. */
        readonly unseen: number;
        /** The time from the start of the request to the first event. */
        readonly firstMs: number | null;
        /** The JSON text of a stream's last object that onEvent did not get; "" if it exceeds 2 KiB. */
        readonly last: string | null;
    };
}

interface DGateFetchRouteOptions extends Omit<DGateFetchOptions, "redirect" | "redirects" | "rawTarget"> {
    /** Redirects are never followed. The default is "manual". */
    redirect?: "manual" | "error";
    /** The name of the route that must match. Otherwise the response is 404. */
    route?: string;
    /** The route authenticates the caller, but its modules and upstream get no credential. */
    hideCredentials?: boolean;
}

/** The result of ctx.describeRoute(). Policies include those inherited from the namespace. */
interface DGateRouteDescription extends Pick<DGateRoute, "name" | "paths" | "methods" | "summary" | "description" | "when"> {
    readonly parameters: NonNullable<DGateRoute["parameters"]>;
    /** False if this request's host, port, scheme, cookies or client address keep its subrequests from the route. */
    readonly isReachable: boolean;
    /** True if its service has disableQueryParams, and it has no module that could read the query. */
    readonly dropsQuery: boolean;
    /** The validate policy, with its schemas. */
    readonly validate?: Readonly<Record<string, any>>;
    /** The auth policy requires one of the groups, if any, and all scopes of a JWT. */
    readonly auth?: {
        readonly optional: boolean;
        readonly groups: readonly string[];
        readonly scopes: readonly string[];
        /** The collection of its credentials, or "". */
        readonly credentials: string;
        /** The issuers of its JWTs; empty: any. */
        readonly issuers: readonly string[];
        /** How it would authenticate this request, like the `by` of a caller. "other": by a module, login or server. */
        readonly by: "key" | "basic" | "jwt" | "other" | "none";
        /** Equal for two routes that would read the same credential from this request. */
        readonly digest: string;
    };
    /** Whether the cors policy allows this request's Origin. Absent without either. */
    readonly allowsOrigin?: boolean;
}

/** The result of ctx.reject(). */
interface DGateRejection {
    readonly __brand: "DGateRejection";
}

/** The caller that authenticate returns. Strings have 1 to 512 characters. */
interface DGateIdentity {
    /** Unique within the module and issuer. Limits, quotas and the cache count by it. */
    id: string;
    /** The source of the ID. Set it if the module's options choose among several. */
    issuer?: string;
    /** For logs and upstreams. The default is id. */
    name?: string;
    groups?: readonly string[];
    /** For ctx.caller(), auth.headers and variables. */
    claims?: object;
}

/** The context of the handlers that a policy selects. */
type DGatePolicyContext<Options> = Pick<DGateContext<Options>, "options" | "id" | "pathParam" | "pathParams" | "route" | "namespace" | "reject">;

/** The context of authenticate. It cannot change the request or read its body. */
interface DGateAuthenticateContext<Options = Record<string, any>> extends DGatePolicyContext<Options> {
    /** Returns the client's request. */
    request(): Readonly<Pick<DGateRequest, "method" | "path" | "url" | "host" | "proto" | "remoteAddress" | "country" | "clientCertificate" | "contentLength">> & {
        readonly headers: Omit<DGateFields, "set" | "add" | "append" | "del" | "delete">;
        readonly query: Omit<DGateQuery, "set" | "add" | "del">;
    };
    /** The same as request().query. */
    query(): Omit<DGateQuery, "set" | "add" | "del">;
    /**
     * Lets requests with the same credential headers get the returned identity without a call,
     * until time (milliseconds since 1970). It must depend only on those headers and the options.
     */
    reuseUntil(time: number): void;
}

/** The context of upstreamModifier. */
interface DGateUpstreamModifierContext<Options = Record<string, any>> extends DGatePolicyContext<Options> {
    /** Returns the authenticated caller, or null. */
    caller(): DGateCaller | null;
}

/** One attempt of the request, as the upstream gets it: the second argument of upstreamModifier. */
interface DGateUpstreamRequest {
    readonly method: string;
    readonly scheme: "http" | "https";
    /** The Host header. */
    readonly host: string;
    /** The encoded path and query. */
    readonly target: string;
    /** The encoded path. */
    readonly path: string;
    /** The encoded query, without "?". */
    readonly query: string;
    /** scheme, host and target together. */
    readonly url: string;
    /** The service, as NAME or NAMESPACE/NAME. null if fetchUpstream chose another server. */
    readonly service: string | null;
    /** 1 for the first attempt. */
    readonly attempt: number;
    /** The Authorization header, even after removeCredentials(). Never a private header; "": none. */
    readonly clientAuthorization: string;
    /** Changes apply only to this attempt. No cache key, mirror, trace or other module gets them. */
    readonly headers: DGateFields;
    /** Buffers the body and returns it. Without this call, the body is streamed. */
    arrayBuffer(): Promise<ArrayBuffer>;
    /** Calls callback if this attempt gets such a status, before the response or a retry continues. */
    onStatus(statuses: number | readonly number[], callback: (status: number) => unknown): void;
    /** Discards the client's trailers. */
    removeTrailers(): void;
    /**
     * Lets later attempts to this service get the same changes without a call, until time
     * (milliseconds since 1970) or a 401. They must depend only on the service and the options, and
     * with perClient on clientAuthorization and the Authorization header.
     */
    reuseUntil(time: number, options?: { perClient?: boolean }): void;
}

/** The request context that each handler receives. */
interface DGateContext<Options = Record<string, any>> {
    /** This module's options on the route. Frozen; {} if it has none. */
    readonly options: Readonly<Options>;
    /** The request ID (X-Request-Id). */
    readonly id: string;
    /** Returns the request, as it will be sent to the upstream. */
    request(): DGateRequest;
    /** Returns the response that modules build. */
    response(): DGateResponse;
    /** Returns the upstream's response in a responseModifier, otherwise null. */
    upstream(): DGateUpstream | null;
    /** The same as request().query. */
    query(): DGateQuery;
    /** Returns a decoded path parameter, or "" if it is absent. */
    pathParam(name: string): string;
    /** Returns all decoded path parameters. */
    pathParams(): Record<string, string>;
    /**
     * Returns the authenticated caller, or null without an auth policy or for an anonymous request.
     */
    caller(): DGateCaller | null;
    /**
     * Sends a request through the routes of this namespace, with the client's credential, address
     * and certificate. input is a path, or a URL or Request of the request's own origin.
     */
    fetchRoute(input: string | URL | Request, options?: DGateFetchRouteOptions): Promise<Response>;
    /**
     * Sends a request to a service, through its pool and balancer, without guards, policies or the
     * client's credentials. input is a path, or a URL or Request of the request's own origin.
     */
    fetchService(name: string, input: string | URL | Request, options?: DGateRequestInit): Promise<Response>;
    /** In a guard: sets the request's caller, unless auth has set one. */
    setCaller(identity: DGateIdentity): void;
    /**
     * In a responseModifier or errorHandler: discards the response or failure, and starts over from
     * the client's request with the first requestModifier. Only the values of set() remain. Returns
     * false if that is not possible, as after 8 retries.
     */
    retry(): boolean;
    /**
     * Adds custom_NAME to the request's line in the access log. Returns true if that log is on.
     * requestFinished can set fields if an earlier handler has set one.
     */
    setLogField(name: string, value: string | number): true | undefined;
    /**
     * Ends the request with an error in the gateway's format. status is 400 to 599. code, such as
     * "token_inactive", appears in logs and metrics. It does not throw, so return its result.
     */
    reject(status: number, code: string, message: string, headers?: DGateHeadersInit): DGateRejection;
    /** Describes a route of this namespace, for ctx.fetchRoute(). Returns null if there is none. */
    describeRoute(name: string): DGateRouteDescription | null;
    /** Returns the matched route. */
    route(): DGateRoute;
    /** Returns the request's service (with backends, the chosen one), or null if it has none. */
    service(): DGateService | null;
    /** Returns the route's namespace. */
    namespace(): DGateNamespace;
    /** Returns a value that set() stored for this request, or null. */
    get<T = any>(key: unknown): T | null;
    /** Stores a value for the other handlers of this request. */
    set(key: unknown, value: unknown): void;
}

/** The request in DGate 2's ctx. A requestModifier's changes are sent to the upstream. */
interface DGateScriptRequest {
    /** The method cannot be changed from or to HEAD. */
    method: string;
    /** The percent-encoded path, without the query. An assigned path is sent unchanged. */
    path: string;
    /**
     * Decoded parameters; the last value wins. Assign null or undefined, or use delete, to remove
     * one.
     */
    get query(): Record<string, string>;
    set query(all: Record<string, unknown>);
    /**
     * Headers by lower-case name; repeated values are joined. Assign null or undefined, or use
     * delete, to remove one.
     */
    get headers(): Record<string, string>;
    set headers(all: Record<string, unknown>);
    get body(): string;
    set body(data: DGateBytes | null);
}

/** ctx.response of DGate 2's ctx, and the res of its responseModifier. */
interface DGateScriptResponse {
    /** 200 to 999. */
    statusCode: number;
    get headers(): Record<string, string>;
    set headers(all: Record<string, unknown>);
    /** Unless this is assigned, the upstream's body passes through unchanged. */
    get body(): string;
    set body(data: DGateBytes | null);
}

/** DGate 2's ctx, for handlers of scripts and of modules with moduleApi "dgate2". */
interface DGateScriptContext {
    /** Assigning an object copies its members to the request. */
    get request(): DGateScriptRequest;
    set request(given: Partial<DGateScriptRequest>);
    /**
     * In a responseModifier, the upstream's response (the same as res). Assigning an object
     * replaces it.
     */
    get response(): DGateScriptResponse;
    set response(given: Partial<DGateScriptResponse>);
    params: Record<string, string>;
    route: string;
    namespace: string;
    service: string | null;
    /** The URL of the selected upstream, in a responseModifier or an errorHandler. */
    upstreamUrl: string | null;
    /** The authenticated caller, or null without an auth policy or for an anonymous request. */
    readonly caller: DGateCaller | null;
    /** This module's options on the route. Frozen; {} if it has none. */
    readonly options: Readonly<Record<string, any>>;
    /**
     * Sends a request through the routes of this namespace, with the client's credential, address
     * and certificate. input is a path, or a URL or Request of the request's own origin.
     */
    fetchRoute(input: string | URL | Request, options?: DGateFetchRouteOptions): Promise<Response>;
    /** Documents by "collection:id". They cannot be enumerated. */
    readonly documents: Record<string, any>;
    setHeader(name: string, value: unknown): void;
    setStatus(code: number): void;
    status(code: number): this;
    /** Appends to the body. */
    write(data: unknown): void;
    /** Replaces the body. */
    json(data: unknown): void;
    /** Redirects. The default status is 302. */
    redirect(url: string | URL, status?: number): void;
    pathParam(name: string): string | null;
    queryParam(name: string): string | null;
    /**
     * Reads synchronously from this node's replica. Use "namespace/collection" for a public
     * collection of another namespace.
     */
    getDocument<T = any>(collection: string, id: string): { data: T } | null;
    /** The write happens after the handler succeeds, before the request continues. */
    setDocument(collection: string, id: string, data: unknown): void;
    deleteDocument(collection: string, id: string): void;
    /** Returns a hash of 8 base-36 characters. */
    hashString(text: string): string;
}

/** The members of AbortSignal that DGate uses. */
interface DGateSignal {
    readonly aborted: boolean;
    readonly reason: any;
    addEventListener(type: "abort", listener: () => void): void;
    removeEventListener(type: "abort", listener: () => void): void;
}

type DGateHeadersInit = Headers | DGateFields | Iterable<readonly [string, string]> | Record<string, unknown>;

/** The body types of Request and Response, including FormData. */
type DGateBodyInit = DGateBytes | URLSearchParams | ReadableStream<Uint8Array> | AsyncIterable<DGateBytes> | Iterable<[string, any]> | null;

interface DGateRequestInit {
    method?: string;
    headers?: DGateHeadersInit;
    body?: DGateBodyInit;
    redirect?: "follow" | "error" | "manual";
    signal?: DGateSignal | null;
    duplex?: "half";
}

interface DGateFetchOptions extends Omit<DGateRequestInit, "body"> {
    /** A plain object is sent as JSON, URLSearchParams as a form. A stream is buffered first. */
    body?: DGateBodyInit | Record<string, unknown>;
    redirects?: "follow" | "error" | "manual";
    /** Replaces the URL's path and query, and is sent without normalization. */
    rawTarget?: string;
}

interface DGateResponseInit {
    /** From 200 to 599, or 101 with webSocket. The default is 200. */
    status?: number;
    statusText?: string;
    headers?: DGateHeadersInit;
    /** The socket that the client is connected to. */
    webSocket?: WebSocket | null;
}

/** The body members of Request and Response. A body can be read only once. */
interface DGateBody {
    readonly body: ReadableStream<Uint8Array> | null;
    readonly bodyUsed: boolean;
    /** Decodes the body as UTF-8. */
    text(): Promise<string>;
    /** Parses the body as JSON. Rejects if it is invalid. */
    json<T = any>(): Promise<T>;
    /** Returns the body's bytes. */
    arrayBuffer(): Promise<ArrayBuffer>;
    bytes(): Promise<Uint8Array>;
    /** Parses the body as FormData. */
    formData(): Promise<any>;
    /** Returns the body as a Blob. */
    blob(): Promise<any>;
}

declare module "dgate" {
    /** The request context that each handler receives. */
    export type Context<Options = Record<string, any>> = DGateContext<Options>;
    /** A JSON Schema with DGate's annotations. */
    export interface OptionSchema {
        /** The value names a secret or a service, which must exist. */
        "x-reference"?: "secret" | "service";
        /** Buffers that body: always at the root, and on an option while it is set. */
        "x-buffers"?: "request" | "response" | readonly ("request" | "response")[];
        /** The values of this option with which a request body that is too large to buffer streams, instead of getting 413. */
        "x-streams-large"?: readonly unknown[];
        /** In a built-in module: the store format that introduced the module or the option. */
        "x-since"?: number;
        /** The value in ctx.options if the route gives none. */
        default?: unknown;
        description?: string;
        properties?: Record<string, OptionSchema | boolean>;
        items?: OptionSchema | boolean;
        additionalProperties?: OptionSchema | boolean;
        [keyword: string]: unknown;
    }
    /** The type of "export const optionsSchema". */
    export interface OptionsSchema extends OptionSchema {
        $schema: "dgate:options";
        type: "object";
    }
    /** How a request ended: the second argument of requestFinished. */
    export type Outcome = DGateOutcome;
    /** The result of ctx.reject(). */
    export type Rejection = DGateRejection;
    /** What a guard's function returns. Only true and a Request admit; a number is an error status. */
    export type GuardResult = boolean | number | Request | Response | Rejection;
    /** The context of authenticate, which the policy auth.module selects. */
    export type AuthenticateContext<Options = Record<string, any>> = DGateAuthenticateContext<Options>;
    /** The caller that authenticate returns. */
    export type Identity = DGateIdentity;
    /** The context of upstreamModifier, which the policy of that name selects. */
    export type UpstreamModifierContext<Options = Record<string, any>> = DGateUpstreamModifierContext<Options>;
    /** The second argument of upstreamModifier. */
    export type UpstreamRequest = DGateUpstreamRequest;
    /** The third argument of a program's fetch(). */
    export interface ExecutionContext<Props = any> {
        /** Keeps the promise running after the response, within the module's limits. */
        waitUntil(promise: PromiseLike<unknown>): void;
        /**
         * On a route with a service: proxies the request if fetch() throws before forwarding it.
         */
        passThroughOnException(): void;
        /** This module's options on the route; {} if it has none. */
        props: Props;
        /** Returns the authenticated caller, or null. */
        caller(): DGateCaller | null;
        /**
         * Sends a request through the routes of this namespace, with the client's credential, address
         * and certificate. input is a path, or a URL or Request of the request's own origin.
         */
        fetchRoute(input: string | URL | Request, options?: DGateFetchRouteOptions): Promise<Response>;
        /**
         * Sends a request to a service, through its pool and balancer, without guards, policies or the
         * client's credentials. input is a path, or a URL or Request of the request's own origin.
         */
        fetchService(name: string, input: string | URL | Request, options?: DGateRequestInit): Promise<Response>;
    }
    /**
     * A Workers-style default export. Env holds the allowed environment variables and the
     * namespace's secrets.
     */
    export interface Program<Env = DGateEnv, Props = any> {
        fetch(request: Request, env: Env, ctx: ExecutionContext<Props>): Response | PromiseLike<Response>;
        /** Runs once after each request. Its ctx is that of handlers. */
        requestFinished?(ctx: Context<Props>, outcome: Outcome): unknown;
        scheduled?: ScheduledHandler<Env>;
    }
    /** The third argument of middleware. */
    export interface MiddlewareContext<Env = DGateEnv, Props = any>
        extends ExecutionContext<Props>, Omit<DGateContext<Props>, "request" | "query" | "response" | "upstream" | "retry"> {
        /** The allowed environment variables and the namespace's secrets. */
        readonly env: Env;
    }
    /**
     * Runs the rest of the route as this request's caller, and resolves to its response, also to an
     * error's. A path keeps the query unless it has one. target applies to this call.
     */
    export type Next = (request?: Request | URL | string, target?: { service: string; url?: never } | { url: string | URL; service?: never }) => Promise<Response>;
    /** Makes middleware, which must be the module's default export. */
    export function middleware<Env = DGateEnv, Props = any>(
        handler: (request: Request, next: Next, ctx: MiddlewareContext<Env, Props>) => Response | Rejection | PromiseLike<Response | Rejection>,
    ): object;
    /** The first argument of scheduled(). */
    export interface ScheduledController {
        readonly type: "scheduled";
        /** The expression that is due, as written in the module's schedules. */
        readonly cron: string;
        /** The due time, in milliseconds since 1970. */
        readonly scheduledTime: number;
        /** Has no effect, because runs are never retried. */
        noRetry(): void;
    }
    /** The third argument of scheduled(). The run lasts until all its promises have settled. */
    export type ScheduledContext = Pick<ExecutionContext, "waitUntil" | "props">;
    /** The scheduled() of a module with schedules: a named export, or a member of the default export. */
    export type ScheduledHandler<Env = DGateEnv> = (
        controller: ScheduledController,
        env: Env,
        ctx: ScheduledContext,
    ) => unknown;
    /** The first argument of a DNS provider's present(), propagated() and cleanup(). */
    export interface DnsContext<Options = Record<string, unknown>> {
        /** The domain's dns01.options. */
        readonly options: Options;
    }
    /** Their second argument: the TXT record of an ACME dns-01 challenge. */
    export interface DnsRecord {
        /** The record's name after following CNAMEs, in lower case and without a final dot. */
        readonly name: string;
        /** The record's text, without quotes. */
        readonly value: string;
        /** The certificate's host, such as "*.example.com". */
        readonly host: string;
        /** The challenge's token (RFC 8555). */
        readonly token: string;
        /** The text of which value is the hash. */
        readonly keyAuthorization: string;
        /** Only in propagated(): the string that present() returned. */
        readonly change?: string;
    }
    /** DGate 2's ctx, for modules with moduleApi "dgate2". */
    export type ScriptContext = DGateScriptContext;
    export type ScriptResponse = DGateScriptResponse;
    /** Throws an error with that message. */
    export function fail(message: string): never;
    /** Waits for a number of seconds, or for a duration such as "1.5s" or "300ms". */
    export function asyncSleep(duration: number | string): Promise<void>;
    export function sleep(duration: number | string): Promise<void>;
    /** Calls callback(i) up to count times. Returns the first truthy result, or null. */
    export function retry<T>(count: number, callback: (i: number) => T): T | null;
    /** Edits by path, such as "items.cost" or "users.*.key". They apply in this order. */
    export interface JsonEdits {
        remove?: readonly string[] | undefined;
        /** New names, by path. */
        rename?: Readonly<Record<string, string>> | undefined;
        /** Values that replace existing ones. */
        set?: Readonly<Record<string, unknown>> | undefined;
        /** Values for members that are absent. */
        add?: Readonly<Record<string, unknown>> | undefined;
    }
    /**
     * Edits a JSON body. What stays keeps its order and digits. Edits by path are fastest, and also apply to each event of an event stream.
     * A callback changes the value, or returns a new object or array.
     * Resolves to a new Request or Response; ctx.request() and ctx.upstream() change in place.
     */
    export function editJson<Message extends Request | Response | DGateRequest | DGateUpstream>(
        message: Message,
        edit: JsonEdits | ((value: any) => object | boolean | void | Promise<object | boolean | void>),
        options?: {
            /** Media types that pass unchanged, such as "image/*". Others are rejected. The default is none for a request, and all for a response. */
            otherTypes?: readonly string[];
        },
    ): Promise<Message>;
    /** Counts one request for the key, at a rate such as "100/1m". retryAfter is in seconds, and 0 on success. */
    export function limit(
        key: string,
        rate: string,
        options?: {
            /** Which workers share the count. The default is "node". */
            scope?: "node" | "cluster";
            /** How many requests this one counts as. The default is 1. 0 only looks; if that succeeds, the request's later costs always count. */
            cost?: number;
        },
    ): Promise<{ success: boolean; retryAfter: number; remaining: number }>;
    /** The module "dgate/http". */
    export const http: typeof import("dgate/http");
    /** The module "dgate/state". */
    export const state: typeof import("dgate/state");
    export const storage: typeof import("dgate/storage");
    export const crypto: typeof import("dgate/crypto");
    export const util: typeof import("dgate/util");
    export const x: Readonly<Record<string, never>>;
    const dgate: typeof import("dgate");
    export default dgate;
}

declare module "dgate/http" {
    export function fetch(input: string | URL | Request, options?: DGateFetchOptions): Promise<Response>;
    const http: typeof import("dgate/http");
    export default http;
}

declare module "dgate/state" {
    /** A collection, with the fields of the admin API. */
    export interface Collection {
        name: string;
        namespace?: string;
        schema?: unknown;
        type?: "document";
        visibility?: "namespace" | "public" | "private";
        tags?: string[];
    }
    /** A document, with the fields of the admin API. */
    export interface Document<T = any> {
        id: string;
        collection: string;
        namespace?: string;
        createdAt?: string;
        updatedAt?: string;
        data: T;
    }
    /** Rejects if the collection does not exist. Collections of other namespaces must be public. */
    export function getCollection(name: string, namespace?: string): Promise<Collection>;
    /** Returns the document, or null. Use "namespace/collection" for another namespace. */
    export function getDocument<T = any>(
        id: string,
        collection: string,
        namespace?: string,
    ): Promise<Document<T> | null>;
    /** Lists documents by ID: skips offset, and returns up to limit (default 100, maximum 1000). */
    export function getDocuments<T = any>(query: {
        collection: string;
        namespace?: string;
        limit?: number;
        offset?: number;
    }): Promise<Document<T>[]>;
    /** Creates or replaces a collection in the module's namespace. */
    export function addCollection(collection: Collection): Promise<Collection>;
    /**
     * Creates or replaces a document. Rejects if the data does not match the collection's schema.
     */
    export function addDocument<T = any>(document: Document<T>): Promise<Document<T>>;
    /** The same as addDocument(). */
    export function setDocument<T = any>(document: Document<T>): Promise<Document<T>>;
    /** Deletes an empty collection. Returns the argument, or { name } for a name. */
    export function deleteCollection(name: string): Promise<{ name: string }>;
    export function deleteCollection<T extends { name: string }>(collection: T): Promise<T>;
    /**
     * Deletes a document; rejects if it does not exist. Returns the argument, or { id, collection
     * }.
     */
    export function deleteDocument(id: string, collection: string): Promise<{ id: string; collection: string }>;
    export function deleteDocument<T extends { id: string; collection: string }>(document: T): Promise<T>;
    /** Returns the value of a secret in the module's namespace, or null. */
    export function getSecret(name: string): string | null;
    const state: typeof import("dgate/state");
    export default state;
}

declare module "dgate/metrics" {
    /** Label values. One that is missing or empty is left out. */
    export type Labels<Name extends string> = { readonly [N in Name]?: string | number | boolean | null | undefined };
    export interface Counter<Name extends string = string> {
        /** Adds a number that is not negative; by default 1. */
        inc(value?: number): void;
        inc(labels: Labels<Name>, value?: number): void;
    }
    export interface Histogram<Name extends string = string> {
        observe(value: number): void;
        observe(labels: Labels<Name>, value: number): void;
    }
    /** Defines the counter dgate_custom_NAME, with up to 8 labels. */
    export function counter<Name extends string = never>(name: `${string}_total`, options?: { labels?: readonly Name[] }): Counter<Name>;
    /** Defines the histogram dgate_custom_NAME. buckets are up to 20 upper bounds; by default 0.005 to 10. */
    export function histogram<Name extends string = never>(
        name: string,
        options?: { labels?: readonly Name[]; buckets?: readonly number[] },
    ): Histogram<Name>;
    const metrics: typeof import("dgate/metrics");
    export default metrics;
}

/** Publish and subscribe, between the modules of a namespace on all workers of a node. */
declare module "dgate/pubsub" {
    export type Data = string | ArrayBuffer | ArrayBufferView;
    /** Fields of a server-sent event. WebSockets get only the data. */
    export interface EventFields {
        event?: string;
        id?: string | number;
    }
    export interface EventStreamOptions {
        headers?: DGateHeadersInit;
        /** Milliseconds that a browser waits before it reconnects. */
        retry?: number;
        /** Events for this client alone, which precede the published ones. */
        initial?: readonly (EventFields & { data: Data })[];
    }
    /** Sends data to the topic's present subscribers, at most once. Does not wait for them. */
    export function publish(topic: string, data: Data, options?: EventFields & { except?: WebSocket }): void;
    /** Sends the topic's messages to the socket's peer, until it closes. */
    export function subscribe(socket: WebSocket, topic: string): void;
    /** Takes effect at once: messages that are still on their way are not sent. */
    export function unsubscribe(socket: WebSocket, topic: string): void;
    /** Returns an endless response that has the topics' messages as server-sent events. */
    export function eventStream(topics: string | readonly string[], options?: EventStreamOptions): Response;
    const all: typeof import("dgate/pubsub");
    export default all;
}

declare module "dgate/quota" {
    export interface Reservation {
        /** false: nothing was booked, and the module should reject the request. */
        readonly ok: boolean;
        /** Why it failed: the limit is reached (429), or the count cannot be booked now (503). */
        readonly code?: "quota_exceeded" | "quota_unavailable";
        /** If it failed: the cause is open reservations, a limit per minute, or counts that are being stored. */
        readonly isTemporary?: boolean;
        /** Seconds until another attempt may succeed; 0 if ok. */
        readonly retryAfter: number;
        /**
         * Replaces the reserved amount, even past the limit. 0 refunds it. No effect unless ok. Usage
         * reports can be split by the label, so use few different ones.
         */
        settle(actual: number, label?: string): void;
    }
    /** Returns the route's quotas that modules book. */
    export function list(): { name: string; unit: "tokens" | "cost" | "units" }[];
    /** Books an integer for the request's caller, if it fits the limit. A cost is in millionths. */
    export function reserve(name: string, amount: number): Reservation;
    /** Like reserve(), but waits up to wait seconds (default 10) while the failure is temporary. */
    export function acquire(name: string, amount: number, options?: { wait?: number }): Promise<Reservation>;
    export const quota: { list: typeof list; reserve: typeof reserve; acquire: typeof acquire };
    const all: typeof import("dgate/quota");
    export default all;
}

declare module "dgate/util" {
    /** Replaces the body with the result of callback(text), and returns the new body. */
    export function readWriteBody(
        message: DGateUpstream | DGateRequest,
        callback: (text: string) => string | PromiseLike<string>,
    ): Promise<string>;
    const util: typeof import("dgate/util");
    export default util;
}

/** Reserved for experimental APIs; currently empty. */
declare module "dgate/exp" {
    const experimental: Readonly<Record<string, never>>;
    export default experimental;
}
declare module "dgate/x" {
    const experimental: Readonly<Record<string, never>>;
    export default experimental;
}

declare module "dgate/storage" {
    export interface Lifetime {
        /** Time to live in seconds; fractions are allowed. */
        ttl?: number;
    }
    /** Returns a value from this node's cache, or null. */
    export function getCache<T = any>(id: string): T | null;
    /** Caches a JSON value for ttl seconds, or until it is evicted. A ttl of 0 deletes it. */
    export function setCache(id: string, value: unknown, options?: Lifetime): void;
    /** Deletes a cached value. Returns true if it existed. */
    export function deleteCache(id: string): boolean;

    export interface Entry<T = any> {
        key: string;
        value: T;
    }
    /** Returns a value from this node's replica of the store, or null. The value may be stale. */
    export function get<T = any>(key: string): T | null;
    /** Lists entries by key, up to limit (default 100, maximum 1000). */
    export function list<T = any>(query?: { prefix?: string; after?: string; limit?: number }): Entry<T>[];
    /** Returns a value, or null. The read sees every write that completed before it. */
    export function read<T = any>(key: string): Promise<T | null>;
    /** Returns what the namespace uses of its limits. The numbers may be a little too high. */
    export function usage(): Promise<{ entries: number; maxEntries: number; bytes: number; maxBytes: number }>;
    /** Stores a JSON value. Resolves once it is on disk. */
    export function put(key: string, value: unknown, options?: Lifetime): Promise<void>;
    function remove(key: string): Promise<boolean>;
    /** delete(key) deletes an entry and resolves to true if it existed. */
    export { remove as delete };
    /** Stores value if the current value equals expected (null: absent). A null value deletes. */
    export function compareAndSet(
        key: string,
        expected: unknown,
        value: unknown,
        options?: Lifetime,
    ): Promise<boolean>;
    /** Adds by (default 1) to a number and returns the sum. ttl applies only to a new entry. */
    export function increment(key: string, by?: number, options?: Lifetime): Promise<number>;
    export interface Lock {
        /**
         * Fencing token: larger than that of every earlier holder, so the guarded resource can
         * reject smaller ones.
         */
        readonly token: number;
        /**
         * Holds the lock for ttl seconds from now (default: the original ttl). Resolves to false if
         * the lock was lost.
         */
        extend(options?: Lifetime): Promise<boolean>;
        /** Releases the lock. Resolves to false if it was already lost. */
        release(): Promise<boolean>;
    }
    /**
     * Acquires a lock for ttl seconds (default 30). Resolves to null if it is still held after wait
     * seconds (default 0).
     */
    export function lock(key: string, options?: { ttl?: number; wait?: number }): Promise<Lock | null>;
    const storage: typeof import("dgate/storage");
    export default storage;
}

declare module "dgate/crypto" {
    /** The algorithms of createHash() and createHmac(). */
    export type Algorithm = "md5" | "sha1" | "sha256" | "sha384" | "sha512" | "sha512_224" | "sha512_256";
    /** The text encoding of a digest. The raw variants have no padding. */
    export type Encoding =
        | "hex"
        | "base64"
        | "b64"
        | "base64raw"
        | "b64raw"
        | "base64url"
        | "b64url"
        | "base64rawurl"
        | "b64rawurl";
    /** An incremental hash. */
    export interface Hash {
        update(data: DGateBytes): this;
        digest(): ArrayBuffer;
        digest(encoding: Encoding): string;
    }
    interface OneShot {
        (data: DGateBytes): ArrayBuffer;
        (data: DGateBytes, encoding: Encoding): string;
    }
    /** Creates an incremental hash. */
    export function createHash(algorithm: Algorithm | (string & {})): Hash;
    /** Creates an incremental HMAC. */
    export function createHmac(algorithm: Algorithm | (string & {}), key: DGateBytes): Hash;
    /** Returns the HMAC of data. */
    export function hmac(algorithm: Algorithm | (string & {}), key: DGateBytes, data: DGateBytes): ArrayBuffer;
    export function hmac(
        algorithm: Algorithm | (string & {}),
        key: DGateBytes,
        data: DGateBytes,
        encoding: Encoding,
    ): string;
    /** The digest of data. */
    export const md5: OneShot;
    /** The digest of data. */
    export const sha1: OneShot;
    /** The digest of data. */
    export const sha256: OneShot;
    /** The digest of data. */
    export const sha384: OneShot;
    /** The digest of data. */
    export const sha512: OneShot;
    /** The digest of data. */
    export const sha512_224: OneShot;
    /** The digest of data. */
    export const sha512_256: OneShot;
    /** Returns 1 to 65536 random bytes. */
    export function randomBytes(count: number): ArrayBuffer;
    /** Returns a random integer from min (default 0) up to, but not including, max. */
    export function randomInt(max: number): number;
    export function randomInt(min: number, max: number): number;
    /** Returns a random UUID, version 4. */
    export function randomUUID(): string;
    /** Returns the names of the supported hash algorithms. */
    export function getHashes(): string[];
    /** Encodes bytes as hexadecimal. */
    export function hexEncode(data: DGateBytes): string;
    export function hexDecode(text: string): ArrayBuffer;
    type Base64 = Exclude<Encoding, "hex">;
    export function base64Encode(data: DGateBytes, encoding?: Base64): string;
    /** Decodes base64 or base64url, with or without padding. */
    export function base64Decode(text: string): ArrayBuffer;
    /** Like base64Decode(), but returns a UTF-8 string. */
    export function base64DecodeText(text: string): string;
    /** Compares in constant time: the duration depends only on the lengths. */
    export function timingSafeEqual(a: DGateBytes, b: DGateBytes): boolean;

    export type JwtAlgorithm =
        | "HS256"
        | "HS384"
        | "HS512"
        | "RS256"
        | "RS384"
        | "RS512"
        | "PS256"
        | "PS384"
        | "PS512"
        | "ES256"
        | "ES384"
        | "ES512"
        | "EdDSA";
    export interface JwtOptions {
        /** The allowed signature algorithms. */
        algorithms: readonly JwtAlgorithm[];
        /** "iss" must be one of these. */
        issuer?: string | readonly string[];
        /** "aud" must contain one of these. */
        audience?: string | readonly string[];
        /** The allowed clock skew for "exp" and "nbf", in seconds. */
        clockTolerance?: number;
        /** false accepts secrets shorter than the hash, and tokens with "aud" if audience is not set. */
        strict?: boolean;
    }
    /** The error that verifyJwt() throws. */
    export interface JwtError extends Error {
        reason: "malformed" | "algorithm" | "key" | "signature" | "expired" | "not yet valid" | "claim";
    }
    /**
     * Verifies a signed JSON Web Token: format, algorithm, signature, "exp" and "nbf", and "iss"
     * and "aud" if the options set them. The key is a secret (string or bytes), a PEM public key, a
     * JWK, a JWKS or a CryptoKey.
     */
    export function verifyJwt<T = any>(
        token: string,
        key: DGateBytes | JsonWebKey | { keys: readonly JsonWebKey[] } | CryptoKey,
        options: JwtOptions,
    ): { readonly header: Readonly<Record<string, any>>; payload: T };
    const crypto: typeof import("dgate/crypto");
    export default crypto;
}
