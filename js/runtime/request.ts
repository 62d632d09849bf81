// ctx.request()

import { requireBytes } from "./body";
import { requireAlive } from "./current";
import { GatewayError } from "./errors";
import { Fields, pairs, usualOf } from "./fields";
import { isSentBy, type Entry } from "./header_spellings";
import { host, Num, Side, Text, type JsonSource } from "./host";
import { parseBody, stringifyBody } from "./json_body";
import { findBase64, patchMembers, readMembers } from "./json_members";
import { lazy, snapshot } from "./lazy";
import { encodeChangedPath } from "./path_encoding";
import { RequestQuery, type Query } from "./query";
import { requireDecoded } from "./web/read_all";
import { ReceivedBody } from "./web/received_body";
import type { Stream } from "./web/streams";

const TIMEOUT_MAX_MS = 3_600_000;

function requireTimeout(name: string, ms: number): number {
    if (!Number.isInteger(ms) || ms < 0 || ms > TIMEOUT_MAX_MS) throw new RangeError(`${name} must be 0 to ${TIMEOUT_MAX_MS} milliseconds`);
    return ms;
}

export class Request {
    declare readonly url: string;
    declare readonly host: string;
    declare readonly proto: string;
    declare readonly remoteAddress: string;
    declare readonly country: string | null;
    declare readonly clientCertificate: object | null;
    declare readonly contentLength: number;
    declare readonly headers: Fields;
    declare readonly query: Query;
    readonly #handle: number;
    #received: Entry[] | undefined; // the client's headers, in their usual spelling
    #headers: Fields | undefined;
    #query: Query | undefined;
    #body: Stream | null | undefined;
    #hasNewService = false;

    constructor(handle: number) {
        this.#handle = handle;
    }

    static {
        const text = (what: Text) => (r: Request) => host.text(r.#handle, what);
        lazy(Request.prototype, {
            url: text(Text.Url),
            host: text(Text.Host),
            proto: text(Text.Proto),
            remoteAddress: text(Text.RemoteAddress),
            country: (r) => host.text(r.#handle, Text.Country) || null,
            clientCertificate: (r) => JSON.parse(host.text(r.#handle, Text.Certificate) || "null"),
            contentLength: (r) => host.number(r.#handle, Num.ContentLength),
            headers: (r) => (r.#headers ??= new Fields(r.#handle, Side.Request)),
            query: (r) => {
                requireAlive(r.#handle);
                return (r.#query ??= new RequestQuery(r.#handle));
            },
        });
        for (const name of ["method", "path"])
            Object.defineProperty(Request.prototype, name, { enumerable: true });
    }

    // Both may be set: it is what is forwarded.
    get method(): string {
        return host.text(this.#handle, Text.Method);
    }

    set method(method: string) {
        host.setText(this.#handle, Text.Method, String(method));
    }

    get path(): string {
        return host.text(this.#handle, Text.Path);
    }

    set path(path: string) {
        host.setText(this.#handle, Text.RawPath, encodeChangedPath(String(path), host.text(this.#handle, Text.RawPath)));
    }

    get target(): string {
        return host.text(this.#handle, Text.Target);
    }

    get service(): string {
        return host.serviceName(this.#handle);
    }

    set service(name: string) {
        if (!host.chooseService(this.#handle, String(name))) throw new GatewayError(`service "${String(name)}" does not exist or is not shared`);
        this.#hasNewService = true;
    }

    pinEndpoint(id: string = ""): void {
        if (typeof id !== "string") throw new TypeError("pinEndpoint() takes the id of an upstream().endpoint");
        const before = this.service;
        host.pinEndpoint(this.#handle, id);
        this.#hasNewService ||= this.service !== before;
    }

    // Returns true once after each choice of a service.
    static takeServiceChange(r: Request): boolean {
        const isNew = r.#hasNewService;
        r.#hasNewService = false;
        return isNew;
    }

    // The next handler gets the query and the body as they are now. A stream from the client goes on where it is.
    static handOver(r: Request): void {
        r.#query = undefined;
        if (r.#body !== undefined && host.number(r.#handle, Num.RequestWhole) !== 0) r.#body = undefined;
    }

    get defaultTimeout(): number {
        return host.defaultTimeout(this.#handle);
    }

    set defaultTimeout(ms: number) {
        host.defaultTimeout(this.#handle, requireTimeout("defaultTimeout", ms));
    }

    get firstEventTimeout(): number {
        return host.firstEventTimeout(this.#handle);
    }

    set firstEventTimeout(ms: number) {
        host.firstEventTimeout(this.#handle, requireTimeout("firstEventTimeout", ms));
    }

    get failFast(): boolean {
        return host.failFast(this.#handle);
    }

    set failFast(isOn: boolean) {
        if (typeof isOn !== "boolean") throw new TypeError("failFast must be true or false");
        host.failFast(this.#handle, isOn);
    }

    removeCredentials(): void {
        host.removeCredentials(this.#handle);
        this.#query = undefined;
    }

    hideClient(): void {
        host.hideClient(this.#handle);
    }

    removeTrailers(): void {
        host.removeTrailers(this.#handle);
    }

    removeClientHeader(name: string): void {
        this.#received ??= pairs(host.fieldsOfClient(this.#handle) ?? []).map(([sent, value]) => [usualOf(sent), value]);
        const received = this.#received;
        const kept = this.headers.values(name).filter((value) => !isSentBy(received, [usualOf(name.toLowerCase()), value]));
        this.headers.del(name);
        for (const value of kept) this.headers.add(name, value);
    }

    setPrivateHeader(name: string, value: string): void {
        if (typeof value !== "string") throw new TypeError("setPrivateHeader() takes a name and a string");
        host.fieldSetPrivate(this.#handle, Side.Request, String(name), value);
    }

    members(names: unknown, filter?: unknown): unknown {
        return readMembers(this.#handle, names, filter);
    }

    base64Members(): unknown {
        return findBase64(this.#handle);
    }

    patchJson(changes: unknown): void {
        patchMembers(this.#handle, changes);
        this.#body = undefined;
    }

    readBody(): ArrayBuffer {
        return host.bodyBytes(this.#handle, Side.Request) as ArrayBuffer;
    }

    readJson(): unknown {
        return parseBody(this.#handle, requireDecoded(host.bodyText(this.#handle, Side.Request, 0)) as JsonSource);
    }

    // The body piece by piece, before the request goes to a service; null when there is none.
    get body(): Stream | null {
        if (this.#body === undefined)
            this.#body = this.contentLength === 0 ? null : new ReceivedBody(this.#handle, Side.Request).toStream();
        return this.#body;
    }

    writeBody(data: unknown): void {
        host.bodyWrite(this.#handle, Side.Request, requireBytes(data));
        this.#body = undefined;
    }

    writeJson(value: unknown): void {
        this.writeBody(stringifyBody(this.#handle, value));
        this.headers.set("Content-Type", "application/json");
    }

    toJSON(): Record<string, unknown> {
        return snapshot(this);
    }
}
