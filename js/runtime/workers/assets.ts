// A Worker's static assets. This file chooses the response, and a continuation reads the file from the route's folder.
// A file is served at one spelling of its path, so that no other spelling gets around run_worker_first.

import { escapeRegExp } from "../../shared/escape_regexp";
import { fillPlaceholders, parseHeaders, parseRedirects, type HeaderRule, type Redirect } from "../../shared/asset_rules";
import type { AssetsBinding } from "../../shared/bindings";
import { describeCall } from "../builtins/http";
import { currentRequest, servedRequest } from "../current";
import { GatewayError } from "../errors";
import type { AnyFunction } from "../exports";
import { originOf } from "../forward";
import { host } from "../host";
import { Position, sendDetached } from "../program_handlers";
import type { Request } from "../web/request";
import { Response } from "../web/response";
import { URL } from "../web/url";
import { AssetPaths, type Found } from "./asset_paths";

const PASSED_HEADERS = ["if-none-match", "range", "if-range"];

const encodePath = (path: string): string => path.split("/").map(encodeURIComponent).join("/");
const redirectTo = (location: string, status: number): Response => new Response(null, { status, headers: { location } });

function decodePath(path: string): string {
    try {
        return decodeURIComponent(path).replace(/\/+/g, "/");
    } catch {
        return path;
    }
}

function matcherOf(patterns: string[]): (path: string) => boolean {
    const all = new RegExp(`^(?:${patterns.map((pattern) => pattern.split(/\*+/).map(escapeRegExp).join(".*")).join("|")})$`, "s");
    return (path) => all.test(path);
}

export class Assets {
    readonly #paths: AssetPaths;
    readonly #redirects: Redirect[];
    readonly #headers: HeaderRule[];
    readonly #isForWorker: (path: string) => boolean;
    readonly #isExempt: (path: string) => boolean;
    readonly #origins = new WeakMap<object, string>(); // by request

    constructor(private readonly settings: AssetsBinding) {
        const patterns = settings.runWorkerFirst === true ? ["*"] : settings.runWorkerFirst || [];
        this.#paths = new AssetPaths(settings);
        this.#redirects = parseRedirects(settings.redirects ?? "");
        this.#headers = parseHeaders(settings.headers ?? "");
        this.#isForWorker = matcherOf(patterns.filter((pattern) => !pattern.startsWith("!")));
        this.#isExempt = matcherOf(patterns.filter((pattern) => pattern.startsWith("!")).map((pattern) => pattern.slice(1)));
    }

    // Returns the Worker's fetch handler for one route, whose folder has the files.
    place(fetch: AnyFunction): AnyFunction {
        return (request, ...rest) => {
            const state = currentRequest();
            this.#origins.set(state, originOf((request as Request).url));
            host.saveContinuation(state.handle, Position.Assets, 0, 0, true);
            return fetch(request, ...rest);
        };
    }

    // Returns true if the request is for the assets, not for the Worker's code.
    takes(request: Request): boolean {
        const url = new URL(request.url);
        const path = decodePath(url.pathname);
        if (this.#isExempt(url.pathname)) return true;
        if (this.#isForWorker(url.pathname) || this.#isForWorker(path)) return false;
        if (this.#redirectOf(url) !== undefined || this.#paths.find(path) !== undefined) return true;
        const isNavigation = this.settings.navigation !== "worker" && request.headers.get("sec-fetch-mode") === "navigate";
        return (isNavigation || Array.isArray(this.settings.runWorkerFirst)) && this.#paths.fallback(path) !== undefined;
    }

    fetch(request: Request): Promise<Response> {
        const url = new URL(request.url);
        return Promise.resolve(this.#respond(request, url)).then((response) => this.#addHeaders(response, url));
    }

    #redirectOf(url: URL): { to: string; status: number } | undefined {
        for (const { from, to, status } of this.#redirects) {
            const match = from.exec(url.hostname + url.pathname);
            // A placeholder must not turn a path into "//host".
            if (match !== null) return { to: fillPlaceholders(to, match).replace(/^[/\\]+/, "/"), status };
        }
        return undefined;
    }

    #respond(request: Request, url: URL): Response | Promise<Response> {
        const rule = this.#redirectOf(url);
        if (rule !== undefined && rule.status !== 200) return redirectTo(rule.to.includes("?") ? rule.to : rule.to.replace(/(?=#)|$/, () => url.search), rule.status);
        const given = rule === undefined ? url.pathname : new URL(rule.to, url.href).pathname;
        const exact = this.#paths.find(decodePath(given));
        const found = exact ?? this.#paths.fallback(decodePath(given));
        if (found === undefined) return new Response(null, { status: 404 });
        if (request.method !== "GET" && request.method !== "HEAD") return new Response(null, { status: 405 });
        if (exact !== undefined && encodePath(exact.path) !== given) return redirectTo(encodePath(exact.path) + url.search, 307);
        return this.#read(request, found);
    }

    #read(request: Request, { file, status }: Found): Promise<Response> {
        const state = servedRequest();
        const origin = this.#origins.get(state);
        if (origin === undefined) throw new GatewayError("assets are available only in requests to the Worker's own route");
        const headers = [...request.headers].filter(([name]) => status === 200 && PASSED_HEADERS.includes(name));
        const call = describeCall(origin + file.replace(/[%?#\\ ]/g, encodeURIComponent), { method: request.method, headers });
        return sendDetached(state.handle, Position.Assets, call).then((read) => (read.status === 200 && status !== 200 ? new Response(read.body, { status, headers: read.headers }) : read));
    }

    // The first rule with a header replaces the file's, and later rules add to it.
    #addHeaders(response: Response, url: URL): Response {
        const seen = new Set<string>();
        for (const rule of this.#headers) {
            const match = rule.url.exec(url.hostname + url.pathname);
            if (match === null) continue;
            for (const name of rule.remove) response.headers.delete(name);
            for (const [name, value] of rule.add) {
                response.headers[seen.has(name) ? "append" : "set"](name, fillPlaceholders(value, match));
                seen.add(name);
            }
        }
        return response;
    }
}
