// Middlewares. Traefik runs them in the listed order, and DGate has a fixed one: guards, then changes to the request.
import { type Fields, type Guards, type Header, identity } from "../import/model";
import { encodePath, literal, type PathTest, restOf, search } from "../import/paths";
import { hasAlternatives, readRegex, tokensOf } from "../import/regex";
import { attempt, Untranslatable } from "../import/report";
import { listed } from "../import/sites/yaml";
import { PATH, type Template } from "../import/template";
import { check, isPort } from "../import/values";
import { corsPolicy, HEADER_OPTIONS, requestHeaders, responseHeaders } from "./headers";
import type { Options } from "./options";

export interface Rewrite {
    test: PathTest;
    path: Template;
    header: Header;
}

/** What a router's middlewares do together. */
export interface Effects {
    guards: Guards;
    requestHeaders: Header[];
    responseHeaders: Header[];
    policies: Fields;
    /** The first one whose test holds applies. */
    rewrites: Rewrite[];
    /** The HTTPS port to which plain HTTP is redirected. */
    redirectsTo?: number;
}

/** Returns a middleware's options, and how the names in them are found. Throws if there is none. */
export type Lookup = (name: string) => { options: Options; lookup: Lookup };

const STEPS_MAX = 64;

function setGuard<K extends keyof Guards>({ guards }: Effects, kind: K, guard: Guards[K]): void {
    check(guards[kind] === undefined || identity(guards[kind]) === identity(guard), "a router can have only one of this type");
    guards[kind] = guard;
    check(!guards.basic || !guards.forward, "a router cannot have both basicAuth and forwardAuth");
}

function setRewrites(effects: Effects, rewrites: Rewrite[]): void {
    check(effects.rewrites.length === 0, "only one middleware of a router can change the path");
    effects.rewrites = rewrites;
}

function basicAuth(options: Options, effects: Effects): void {
    options.allow(/^(users|realm|removeheader|headerfield)$/);
    const hashes = options.list("users").map((user) => user.split(":") as [string, string]);
    const isValid = hashes.length > 0 && hashes.every((parts) => parts.length === 2 && /^[${]/.test(parts[1]));
    check(isValid, "users must list USER:HASH; in a Compose file, write each $ as $$");
    check(!effects.requestHeaders.some(({ name }) => /^authorization$/i.test(name)), "list it before changes to Authorization");
    setGuard(effects, "basic", { realm: options.get("realm") ?? "traefik", hashes });
    const name = options.get("headerfield");
    if (name) effects.requestHeaders.push({ name, value: [{ variable: "caller" }] });
    if (options.flag("removeheader")) effects.requestHeaders.push({ name: "Authorization" });
}

function forwardAuth(options: Options, effects: Effects): void {
    options.allow(/^(address|trustforwardheader|auth(response|request)headers|tls\.insecureskipverify|maxresponsebodysize)$/);
    const isFirst = effects.rewrites.length === 0 && effects.requestHeaders.length === 0;
    check(isFirst, "the auth service gets the original request, so list it before the middlewares that change it");
    const fields = {
        responseHeaders: listed(options.list("authresponseheaders")),
        requestHeaders: listed(options.list("authrequestheaders")),
        tlsSkipVerify: options.flag("tls.insecureskipverify") || undefined,
    };
    setGuard(effects, "forward", { url: options.get("address") ?? "", headers: [], fields });
}

function ipAllowList(options: Options, effects: Effects): void {
    options.allow(/^sourcerange$/);
    const allow = options.list("sourcerange");
    check(allow.length > 0, "sourceRange is empty");
    check(!allow.includes("::/0") || allow.includes("0.0.0.0/0"), "::/0 would admit IPv4 too: write 2000::/3");
    setGuard(effects, "access", { allow, deny: [] });
}

function headers(options: Options, effects: Effects): void {
    options.allow(HEADER_OPTIONS);
    effects.requestHeaders.push(...requestHeaders(options));
    effects.responseHeaders.unshift(...responseHeaders(options));
    effects.policies.cors ??= corsPolicy(options);
    if (options.flag("sslredirect") || options.flag("ssltemporaryredirect")) effects.redirectsTo ??= 443;
}

function stripPrefix(options: Options, effects: Effects): void {
    options.allow(/^(prefixes|forceslash)$/);
    const prefixes = options.list("prefixes");
    check(prefixes.length > 0 && prefixes.every((prefix) => prefix[0] === "/"), "prefixes must list paths that start with /");
    const rewrites = prefixes.flatMap((prefix) =>
        (prefix.endsWith("/") ? [prefix] : [`${prefix}/`, prefix]).map((start) => {
            const test = literal("prefix", encodePath(start));
            return { test, path: ["/", ...restOf(test)], header: { name: "X-Forwarded-Prefix", value: [prefix] } };
        }),
    );
    setRewrites(effects, rewrites);
}

/** Traefik replaces every match, so the expression must allow only one. */
function replacePathRegex(options: Options, effects: Effects): void {
    options.allow(/^(regex|replacement)$/);
    const { source, ignoresCase, names } = readRegex(options.get("regex")?.trim() ?? "", false);
    const tokens = tokensOf(source);
    const [starts, ends] = [tokens[0] === "^", tokens.at(-1) === "$" || /[^\\]\.[*+]\)?$/.test(source)];
    check((starts || ends) && !hasAlternatives(tokens), "regex must start with ^ or end with $");
    const { test } = search(`${starts ? "" : "^(.*?)"}${source}${ends ? "" : "(.*)"}`, ignoresCase, true);
    const group = (number: number): Template => [{ of: test, group: starts ? number : number + 1 }];
    const replaced = (options.get("replacement")?.trim() ?? "").split(/\$(\w+|\{\w+\})/).flatMap((part, i) => {
        if (i % 2 === 0) return [encodePath(part).replace(/%25(?=[\dA-F]{2})/g, "%")];
        const name = part.replace(/[{}]/g, "");
        const number = /^\d+$/.test(name) ? Number(name) : names.indexOf(name) + 1;
        check(number > 0 && number <= names.length, `regex has no group ${name}`);
        return group(number);
    });
    const path = [...(starts ? [] : group(0)), ...replaced, ...(ends ? [] : group(names.length + 1))];
    setRewrites(effects, [{ test, path, header: { name: "X-Replaced-Path", value: [PATH] } }]);
}

function redirectScheme(options: Options, effects: Effects): void {
    options.allow(/^(scheme|port|permanent)$/);
    const port = options.get("port") ?? "443";
    check(options.get("scheme") === "https" && isPort(port), "scheme must be https, and port a number");
    effects.redirectsTo ??= Number(port);
}

function compress(options: Options, effects: Effects): void {
    options.allow(/^(encodings|minresponsebodybytes|(in|ex)cludedcontenttypes)$/);
    const excluded = options.list("excludedcontenttypes");
    check(
        excluded.every((type) => /^(text\/event-stream|application\/grpc)$/.test(type)),
        "write includedContentTypes instead",
    );
    const minSize = options.get("minresponsebodybytes") ?? "1024";
    check(/^\d{1,9}$/.test(minSize), "minResponseBodyBytes must be a number");
    effects.policies.compress = {
        encodings: listed(options.list("encodings")),
        types: listed(options.list("includedcontenttypes")),
        minSize: Number(minSize),
    };
}

const TYPES = Object.entries({
    basicAuth,
    forwardAuth,
    ipAllowList,
    ipWhiteList: ipAllowList,
    headers,
    stripPrefix,
    replacePathRegex,
    redirectScheme,
    compress,
});

/** Names the subject in the reason of a failure. */
export function about<T>(subject: string, translate: () => T): T {
    const result = attempt(translate);
    if (result instanceof Untranslatable) throw new Untranslatable(`${subject}: ${result.reason}`);
    return result;
}

export interface Step {
    name: string;
    options: Options;
}

/** Replaces each chain with its members. */
export function stepsOf(names: string[], lookup: Lookup, seen = { count: 0 }): Step[] {
    return names.flatMap((name) => {
        check(++seen.count <= STEPS_MAX, `middleware ${name}: a chain is circular, or has over ${STEPS_MAX} members`);
        const found = about(`middleware ${name}`, () => lookup(name));
        const members = found.options.list("chain.middlewares");
        const isChain = members.length > 0 && found.options.entries.every(([key]) => /^chain\.middlewares$/i.test(key));
        return isChain ? stepsOf(members, found.lookup, seen) : [{ name, options: found.options }];
    });
}

export function effectsOf(steps: Step[]): Effects {
    const effects: Effects = { guards: {}, requestHeaders: [], responseHeaders: [], policies: {}, rewrites: [] };
    for (const step of steps) {
        about(`middleware ${step.name}`, () => {
            const [[type, options], ...others] = step.options.sections();
            const translate = TYPES.find(([name]) => name.toLowerCase() === type)?.[1];
            check(others.length === 0, "it has several types");
            check(type !== "chain", "a chain needs middlewares, and no other option");
            check(
                translate !== undefined,
                `the type ${type} is not supported; allowed: ${TYPES.map(([name]) => name).join(", ")}, chain`,
            );
            translate(options, effects);
        });
    }
    return effects;
}
