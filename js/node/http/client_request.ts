// ClientRequest of node:http: a Writable that becomes one fetch().

import { abortError, builtin, links, nodeError, notSupported, streams, type Done, type Listener, type Options, type Signal, type Stream } from "../runtime";
import { requirePlainConnection } from "./agent";
import { takeTurn, type Turn } from "./agent_queue";
import { TOKEN, validateHeaderName, validateHeaderValue } from "./headers";
import { IncomingMessage } from "./incoming_message";
import { SocketStandIn } from "./socket_stand_in";

// fetch() sets these itself.
const FRAMING = ["connection", "content-length", "expect", "keep-alive", "transfer-encoding"];

// ([url][, options][, callback])
function optionsOf([first, second]: unknown[]): Options {
    const hasUrl = typeof first === "string" || first instanceof URL;
    const own = hasUrl ? second : first;
    const { urlToHttpOptions } = builtin("url") as { urlToHttpOptions(url: URL): Options };
    return { ...(hasUrl && urlToHttpOptions(new URL(first as string))), ...(typeof own === "object" && own) };
}

function originOf(protocol: string, options: Options): URL {
    if ((options.protocol ?? protocol) !== protocol)
        throw nodeError(TypeError, "ERR_INVALID_PROTOCOL", `Protocol "${String(options.protocol)}" not supported. Expected "${protocol}"`);
    const name = String(options.hostname || options.host || "localhost");
    const port = String(options.port || options.defaultPort || "");
    if (/[/\\?#@]/.test(name) || /\D/.test(port)) throw nodeError(TypeError, "ERR_INVALID_ARG_VALUE", `"${name}:${port}" is not a host and port`);
    return new URL(`${protocol}//${name.includes(":") && !name.startsWith("[") ? `[${name}]` : name}:${port}`);
}

export class ClientRequest extends streams().Writable {
    readonly method: string;
    readonly host: string;
    readonly agent: Options;
    readonly socket = new SocketStandIn((error) => this.destroy(error));
    readonly reusedSocket = false;
    path: string;
    res: IncomingMessage | null = null;
    aborted = false;
    headersSent = false;
    readonly #origin: string;
    readonly #headers = new Map<string, [name: string, value: unknown]>();
    readonly #controller = new AbortController();
    readonly #chunks: Uint8Array[] = []; // of a body with a known length
    #upload: Stream | undefined; // a body of unknown length
    #turn: Turn | undefined;
    #isWhole = false; // end() came before any write()

    constructor(
        readonly protocol: string,
        args: unknown[],
        globalAgent: object = {},
    ) {
        super({ autoDestroy: false });
        const options = optionsOf(args);
        this.agent = (options.agent === false ? {} : (options.agent ?? globalAgent)) as Options;
        requirePlainConnection(options, this.agent);
        const url = originOf(protocol, options);
        this.#origin = url.origin;
        this.host = url.hostname;
        this.method = String(options.method || "GET").toUpperCase();
        this.path = String(options.path || "/");
        if (!TOKEN.test(this.method)) throw nodeError(TypeError, "ERR_INVALID_HTTP_TOKEN", `Method must be a valid HTTP token ["${this.method}"]`);
        if (/[^\x21-\xff]/.test(this.path)) throw nodeError(TypeError, "ERR_UNESCAPED_CHARACTERS", "Request path contains unescaped characters");
        this.#addHeaders(options.headers ?? {});
        if (options.auth && !this.hasHeader("authorization")) this.setHeader("Authorization", `Basic ${Buffer.from(String(options.auth)).toString("base64")}`);
        if (typeof args.at(-1) === "function") this.once("response", args.at(-1) as Listener);
        this.socket.on("timeout", () => [this.emit("timeout"), this.res?.emit("timeout")]);
        this.socket.setTimeout(Number(options.timeout ?? (this.agent.options as Options | undefined)?.timeout ?? 0));
        if (options.signal) this.#follow(options.signal as Signal);
        process.nextTick(() => this.emit("socket", this.socket));
    }

    #addHeaders(headers: object): void {
        if (!Array.isArray(headers)) for (const [name, value] of Object.entries(headers)) this.setHeader(name, value);
        else for (let list = headers.flat(), i = 0; i < list.length; i += 2) this.appendHeader(list[i] as string, list[i + 1]);
    }

    #follow(signal: Signal): void {
        const abort = (): void => void this.destroy(abortError(signal));
        if (signal.aborted) return abort();
        signal.addEventListener("abort", abort);
        this.once("close", () => signal.removeEventListener("abort", abort));
    }

    get connection(): SocketStandIn {
        return this.socket;
    }

    get finished(): boolean {
        return this.writableEnded;
    }

    setHeader(name: string, value: unknown): this {
        if (this.headersSent) throw nodeError(Error, "ERR_HTTP_HEADERS_SENT", "Cannot set headers after they are sent");
        validateHeaderName(name);
        validateHeaderValue(name, value);
        this.#headers.set(name.toLowerCase(), [name, value]);
        return this;
    }

    appendHeader(name: string, value: unknown): this {
        return this.setHeader(name, this.hasHeader(name) ? [this.getHeader(name), value].flat() : value);
    }

    getHeader(name: string): unknown {
        return this.#headers.get(name.toLowerCase())?.[1];
    }

    hasHeader(name: string): boolean {
        return this.#headers.has(name.toLowerCase());
    }

    removeHeader(name: string): void {
        this.#headers.delete(name.toLowerCase());
    }

    getHeaderNames(): string[] {
        return [...this.#headers.keys()];
    }

    getHeaders(): Options {
        return Object.fromEntries([...this.#headers].map(([key, [, value]]) => [key, value]));
    }

    setTimeout(ms: number, listener?: Listener): this {
        if (listener !== undefined) this.once("timeout", listener);
        this.socket.setTimeout(ms);
        return this;
    }

    // The headers leave with the first chunk, and the server owns the connection.
    flushHeaders(): void {
        if (/100-continue/i.test(String(this.getHeader("expect")))) process.nextTick(() => this.emit("continue"));
    }

    setNoDelay(): void {}

    setSocketKeepAlive(): void {}

    abort(): void {
        if (!this.aborted) process.nextTick(() => this.emit("abort"));
        this.aborted = true;
        this.destroy();
    }

    override end(...args: unknown[]): this {
        this.#isWhole = this.#upload === undefined;
        return super.end(...args);
    }

    #send(body: unknown): void {
        this.headersSent = true;
        if (this.hasHeader("upgrade")) return void this.destroy(notSupported("an upgrade through node:http"));
        const headers: [string, string][] = this.hasHeader("accept-encoding") ? [] : [["Accept-Encoding", "identity"]];
        for (const [key, [name, value]] of this.#headers)
            if (!FRAMING.includes(key)) headers.push([name, [value].flat().join(key === "cookie" ? "; " : ", ")]);
        const init = { method: this.method, headers, body, redirect: "manual", rawTarget: this.path, signal: this.#controller.signal };
        this.#fetchInTurn(init as DGateFetchOptions).then(
            (response) => this.#respond(response),
            (error: Error) => this.destroy(Object.assign(new Error(error.message), { code: links.fetchErrorCodes.get(error) })),
        );
    }

    #fetchInTurn(init: DGateFetchOptions): Promise<Response> {
        try {
            this.#turn = takeTurn(this.agent, this.#origin, (reason) => this.destroy(this.res === null ? reason : undefined));
        } catch (error) {
            return Promise.reject(error as Error);
        }
        if (this.#turn === undefined) return fetch(this.#origin, init);
        this.socket.setWaiting(true);
        const response = this.#turn.ready.then(() => {
            if (this.destroyed) throw new Error("the request was destroyed");
            this.socket.setWaiting(false);
            return fetch(this.#origin, init);
        });
        links.keepForFetch(response);
        return response;
    }

    #respond(response: Response): void {
        if (this.destroyed) return;
        this.res = new IncomingMessage(response, this, this.socket).once("close", () => this.destroy());
        this.socket.touch();
        if (!this.emit("response", this.res)) this.res.resume();
    }

    _write(chunk: Uint8Array, _encoding: unknown, done: Done): void {
        this.socket.touch();
        if (this.#isWhole || this.hasHeader("content-length") || chunk.length === 0) {
            this.#chunks.push(Buffer.from(chunk));
            return done();
        }
        if (this.#upload === undefined) {
            this.#upload = new (streams().PassThrough)().on("error", () => undefined); // the fetch reports it
            this.#send(this.#upload);
        }
        this.#upload.write(chunk, () => done());
    }

    _final(done: Done): void {
        const body = Buffer.concat(this.#chunks.splice(0));
        if (this.#upload !== undefined) this.#upload.end(body);
        else this.#send(body.length > 0 ? body : undefined);
        done();
    }

    _destroy(error: unknown, done: Done): void {
        const { res } = this;
        this.socket.release();
        if (res?.complete !== true) {
            this.#controller.abort();
            res?.destroy(nodeError(Error, "ECONNRESET", "aborted"));
        }
        this.#upload?.destroy();
        this.#turn?.release();
        done(error ?? (res === null ? nodeError(Error, "ECONNRESET", "socket hang up") : null));
    }
}
