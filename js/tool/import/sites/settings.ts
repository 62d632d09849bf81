// The settings of one route.
import {
    type Action,
    type Fields,
    type Files,
    type ForwardAuth,
    groupBy,
    type Guards,
    type Handling,
    type Header,
    type Upstream,
} from "../model";
import type { Report } from "../report";
import {
    AUTHORITY,
    CLIENT,
    compact,
    constantOf,
    HOST,
    isCapture,
    isOnly,
    MARK,
    type Part,
    PATH,
    QUERY,
    QUERY_SUFFIX,
    SCHEME,
    splitQuery,
    type Template,
} from "../template";
import { check, folderPath, isAuthority, isHost, isOneLine, isRange, isToken } from "../values";
import { type Credentials, isCredential } from "./credentials";
import type { Pattern } from "./patterns";
import { listed, present } from "./yaml";

export interface Output {
    report: Report;
    credentials: Credentials;
}

interface Context extends Output {
    at: string;
    pattern: Pattern;
}

export const GUARDS = ["access", "auth"];
/** The longest one. DGate's default is much shorter than that of the sources. */
const AUTH_TIMEOUT = "1m";
const MANAGED_HEADER = /^(host|connection|upgrade|content-length|keep-alive|proxy-connection|te|trailer|transfer-encoding)$/i;
/** What DGate sends anyway. */
const DEFAULT_HEADERS = new Map<string, Part[]>([
    ["x-forwarded-for", [CLIENT]],
    ["x-real-ip", [CLIENT]],
    ["x-forwarded-proto", [SCHEME]],
    ["x-forwarded-host", [HOST, AUTHORITY]],
]);

export function isSentByDefault(name: string): boolean {
    return DEFAULT_HEADERS.has(name.toLowerCase());
}

function render(template: Template, { pattern }: Context): string {
    const parts = template.map((part) => {
        if (typeof part === "string") return part.replaceAll("{", "{brace.open}");
        return `{${isCapture(part) ? pattern.parameter(part) : part.variable}}`;
    });
    const text = parts.join("").replaceAll("{request.path}{?}", "{request.uri}").replaceAll("{?}", "?{request.query}");
    check(isOneLine(text), "a value has a control character or over 8,000 characters: correct it");
    return text;
}

function headerValues(headers: Header[], context: Context): Fields | undefined {
    const entries = [...groupBy(headers, (header) => header.name.toLowerCase()).values()].map((same) => {
        const { name } = same[0];
        const isCookie = /^set-cookie$/i.test(name);
        check(!isCookie || same.length === 1, "several Set-Cookie headers cannot be added: write a module");
        const hide = (part: Part): Part =>
            typeof part === "string" && !isCookie && isCredential(name, part)
                ? context.credentials.variable(context.at, name, part)
                : part;
        return [name, same.map((header) => render(header.value!.map(hide), context).trim()).join(", ")];
    });
    return present(Object.fromEntries(entries));
}

function headerChanges(given: Header[], context: Context): Fields {
    const headers = given.filter((header) => !MANAGED_HEADER.test(header.name));
    check(
        headers.every((header) => isToken(header.name)),
        "a header name is invalid: correct it",
    );
    return {
        set: headerValues(
            headers.filter((header) => header.value && !header.adds),
            context,
        ),
        add: headerValues(
            headers.filter((header) => header.value && header.adds),
            context,
        ),
        remove: listed([...new Set(headers.filter((header) => !header.value).map((header) => header.name))]),
    };
}

function withoutDefaults(headers: Header[]): Header[] {
    return headers.filter(({ name, value }) => !isOnly(value, ...(DEFAULT_HEADERS.get(name.toLowerCase()) ?? [])));
}

function requestHeaders(headers: Header[], context: Context): Fields | undefined {
    const plain: Header[] = [];
    const secrets: Fields[] = [];
    for (const header of withoutDefaults(headers)) {
        const { name } = header;
        const text = header.value && constantOf(header.value);
        if (text && isToken(name) && isCredential(name, text))
            secrets.push({ name, secret: context.credentials.secret(context.at, name, text) });
        else plain.push(header);
    }
    return present({ ...headerChanges(plain, context), secrets: listed(secrets) });
}

function isCachingHeader(name: string, value: string): boolean {
    return /^expires$/i.test(name) ? Date.parse(value) > Date.now() : /(cache|^surrogate)-control$/i.test(name) && /max-?age=0*[1-9]/i.test(value) && !/no-(store|cache)/i.test(value);
}

function responseHeaders(headers: Header[], context: Context): Fields | undefined {
    const onSuccess = present(
        headerChanges(
            headers.filter((header) => header.skipsErrors),
            context,
        ),
    );
    const onAll = headerChanges(
        headers.filter((header) => !header.skipsErrors),
        context,
    );
    for (const { name, value, skipsErrors } of headers) {
        if (value && !skipsErrors && isCachingHeader(name, constantOf(value) ?? ""))
            context.report.note(context.at, `errors do not get ${name}, so that no cache keeps them; byStatus can set it`);
    }
    return present({ ...onAll, byStatus: onSuccess && [{ status: ["2xx", "3xx"], ...onSuccess }] });
}

function isOrigin(url: string): boolean {
    return url.startsWith(MARK) || isAuthority(/^(?:https?|h2c):\/\/(.*)$/.exec(url)?.[1] ?? "");
}

/** Of an upstream's TLS fields, auth.forward has only one. */
export function authTlsFields({ tlsSkipVerify, ...others }: Fields, at: string, report: Report): Fields {
    const lost = Object.keys(others).filter((name) => name.startsWith("tls") && others[name] !== undefined);
    if (lost.length > 0) {
        const fix = "write an auth.forward.url that needs no such setting";
        report.unsupported(at, `the auth request lacks ${lost.join(", ")}: ${fix}`);
    }
    return { tlsSkipVerify };
}

function forwardAuth({ url, headers, fields }: ForwardAuth, context: Context): Fields {
    const isValid = url.startsWith(MARK) || isOrigin(/^https?:\/\/[^/?]*/.exec(url)?.[0] ?? "");
    check(isValid && isOneLine(url) && !/[ #]/.test(url), "the auth service needs an HTTP URL: write auth.forward");
    const hide = (whole: string, mark: string, name: string, value: string): string =>
        isCredential(name, value) ? `${mark}${name}=${context.credentials.variable(context.at, name, value)}` : whole;
    const { set, remove } = headerChanges(
        withoutDefaults(headers).map((header) => ({ ...header, adds: false })),
        context,
    );
    const host = headers.find((header) => /^host$/i.test(header.name));
    const preserveHost = isOnly(host?.value, HOST, AUTHORITY) || undefined;
    if (host && !preserveHost)
        context.report.unsupported(context.at, "the auth service gets the Host of its URL: write that name in auth.forward.url");
    return {
        url: url.replace(/([?&])([^=&]+)=([^&]*)/g, hide),
        preserveHost,
        setHeaders: set,
        removeHeaders: remove,
        timeout: AUTH_TIMEOUT,
        ...fields,
    };
}

function guardSettings({ access, basic, forward }: Guards, context: Context): Fields {
    check(
        !basic || !forward,
        "a password and an auth service are both required: keep one in auth, and check the other in a guard module",
    );
    check(!access || [...access.allow, ...access.deny].every(isRange), "an address is no IP address or range: write access");
    const users = basic?.hashes?.map(([user, hash]) => {
        check(user !== "" && isOneLine(user) && !/:|\$\{/.test(user), "a user name is invalid: write auth.users");
        return [user, context.credentials.variable(context.at, `${user}_HASH`, hash, `the password hash of ${user}`)];
    });
    const realm = basic?.realm?.replace(/[^ -~]|["\\]/g, "").slice(0, 100) || undefined;
    return {
        access: access && { allow: listed(access.allow), deny: listed(access.deny) },
        auth: present({
            users: users && Object.fromEntries(users),
            usersFile: basic?.usersFile,
            credentials: basic?.credentials,
            basic: realm || basic?.credentials ? { realm } : undefined,
            forward: forward && forwardAuth(forward, context),
        }),
    };
}

function redirect(to: Template, status: number, context: Context): Fields {
    check([301, 302, 303, 307, 308].includes(status), `a redirect cannot have the status ${status}: write respond and headers`);
    const { path: base, query } = splitQuery(to);
    const keepsQuery = isOnly(query, QUERY);
    const text = render(keepsQuery ? base : to, context).replaceAll(" ", "%20");
    const common = { status, dropQuery: query === undefined || undefined };
    const url =
        /^(https?|\{request\.scheme\}):\/\/(\{request\.(?:host|authority)\}|[^/{?:]+)(?::(\d+))?((?:[/?]|\{request\.(?:path|uri)\}).*)?$/.exec(
            text,
        );
    if (url === null || !/^[^/]*(\/\/[^/]*)?\{/.test(text)) {
        const isValid = url !== null ? isHost(url[2]) : /^\/(?!\/)/.test(text) || (text.startsWith(MARK) && !text.includes("{"));
        check(isValid, "the target of the redirect needs a fixed host or a leading slash: write redirect");
        return { to: text, ...common };
    }
    const [, scheme, host, port, path = "/"] = url;
    const fixed = (part: string): string | undefined => (part.startsWith("{") ? undefined : part);
    const isPlain = /^(\{request\.path\}|\/(?!\/)[^?#]*)$/.test(path) && isHost(fixed(host) ?? "a");
    check(isPlain, "this target of a redirect is not translated: write redirect with a fixed host, and {*} for the path");
    const parts = {
        scheme: fixed(scheme),
        host: fixed(host),
        port: port && Number(port),
        path: path === "{request.path}" ? undefined : path,
    };
    check(present(parts) !== undefined, "the redirect has its own URL as the target: remove it");
    return { ...parts, ...common };
}

export function isHttpsRedirect(action: Action, host: string): boolean {
    if (action.kind !== "redirect" || action.to.at(-1) !== QUERY_SUFFIX || action.to.at(-2) !== PATH) return false;
    const origin = action.to.slice(0, -2).map((part) => (part === HOST || part === AUTHORITY ? host : part));
    return constantOf(origin)?.replace(/:443$/, "") === `https://${host}`;
}

function pathSettings(given: Template, stripsByDefault: boolean, context: Context): { stripPath?: boolean; path?: string } {
    const { kind, tests } = context.pattern;
    const parts = compact(given);
    const path = parts.length === 0 ? "/" : render(parts, context);
    const unstripped = stripsByDefault && kind === "prefix" && tests[0].text !== "/" ? false : undefined;
    const same = { exact: tests[0].text, prefix: `${tests[0].text}{*}`, regex: undefined }[kind];
    if (isOnly(parts, PATH) || path === same) return { stripPath: unstripped };
    if (path === "/{*}" && tests[0].text.endsWith("/")) return { stripPath: stripsByDefault ? undefined : true };
    const isNormal =
        /^[/{]/.test(path) && !/\/\.\.?(\/|$)|%5C|%(?![\dA-F]{2})|[^!-~]|["#<>?[\\\]^`|]/.test(path.replaceAll(MARK, ""));
    check(isNormal, "the new path is not normalized: write rewrite");
    return { stripPath: unstripped, path };
}

function upstreamSettings({ urls, host, fields }: Upstream): Fields {
    const isValid = (url: string): boolean => isOrigin(url) || /^unix:(\/[\w.@+-]+)+$/.test(url.replaceAll(MARK, ""));
    check(
        urls.length > 0 && urls.length <= 256 && urls.every(isValid),
        "the upstream needs 1 to 256 fixed addresses: write upstream",
    );
    check(typeof host === "string" || isAuthority(host.fixed), "the Host for the upstream is invalid: write rewrite.host");
    const short = urls.map((url) => url.replace(/^http:\/\/(?=[\w.-]+:\d+$)/, ""));
    return { upstream: short.length === 1 ? short[0] : short, preserveHost: host === "upstream" ? false : undefined, ...fields };
}

function fileSettings({ root, fields }: Files, { report, at }: Context): Fields {
    const folder = folderPath(root);
    if (folder.startsWith(".")) report.note(at, `${folder} is now relative to DGate's file: save that file beside it`);
    // The list cannot be empty, so it names a file that does not exist.
    const index = Array.isArray(fields.index) && fields.index.length === 0 ? ["no-index"] : fields.index;
    return { folder, static: present({ ...fields, index }) };
}

function actionSettings(action: Action, context: Context): Fields {
    if (action.kind === "closed") return { respond: 503 };
    if (action.kind === "redirect") return { redirect: redirect(action.to, action.status, context) };
    if (action.kind === "respond") {
        const { status, text } = action;
        check(
            status >= 200 && status < 600 && (text ?? "").length <= 16_384,
            "the response has an invalid status or too much text: write respond",
        );
        return { respond: text && ![204, 205, 304].includes(status) ? { status, text } : status };
    }
    const upstream = action.kind === "proxy" ? action.upstream : undefined;
    const { stripPath, path } = pathSettings(action.path ?? [PATH], upstream === undefined, context);
    return {
        ...(action.files && fileSettings(action.files, context)),
        ...(upstream && upstreamSettings(upstream)),
        stripPath,
        rewrite: present({ path, host: typeof upstream?.host === "object" ? upstream.host.fixed : undefined }),
    };
}

/** The two directions of the headers policy are the settings requestHeaders and responseHeaders. */
export function settingsOf(handling: Handling, pattern: Pattern, output: Output): Fields {
    const context = { ...output, pattern, at: handling.at };
    return {
        ...actionSettings(handling.action, context),
        ...guardSettings(handling.guards ?? {}, context),
        ...handling.limits,
        ...handling.policies,
        requestHeaders: handling.action.kind === "proxy" ? requestHeaders(handling.requestHeaders ?? [], context) : undefined,
        responseHeaders: responseHeaders(handling.responseHeaders ?? [], context),
    };
}
