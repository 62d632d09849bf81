// The labels dgate.*: a site with an allowlist of direct settings.
import type { Fields, Value } from "../import/model";
import { check, isPort, isSiteHost, splitPort } from "../import/values";
import type { Port } from "../traefik/entry_points";
import { about } from "../traefik/middlewares";
import type { Options } from "../traefik/options";
import { call, type Resources } from "./host";

/** Each covers the settings below it. None names a module, file, socket, upstream or stored resource. */
const ALLOWED = [
    ...["access", "auth.users", "auth.keys", "auth.basic", "auth.forward", "cache", "compress", "cors", "headers"],
    ...["rateLimit", "limitBy", "maxConcurrent", "maxRequestBody", "buffering", "preserveHost", "redirectHttps", "http2Only"],
    ...["connectTimeout", "attemptTimeout", "idleTimeout", "totalTimeout", "retries", "balance", "hashOn", "sticky"],
    ...["healthPath", "healthInterval"],
];
const PLACEHOLDER_UPSTREAM = "container:80";
const DEPTH_MAX = 8;

export function readAddress(address: string): { host: string; port: Port } {
    const isTls = !address.startsWith("http://");
    const [host, port = isTls ? "443" : "80"] = splitPort(address.replace(/^https?:\/\//, ""));
    check(isSiteHost(host) && isPort(port), "dgate.site must list hosts, such as app.example.com or http://app.example.com");
    return { host: host.replace(/\.$/, ""), port: { number: Number(port), isTls } };
}

/** A list, a map, a number or a boolean is YAML. All else is text. */
function valueOf(text: string): Value {
    return /^(\[.*\]|\{.*:.*\}|true|false|0|[1-9]\d{0,14})$/s.test(text.trim()) ? call("yaml", { text }).value : text;
}

function isMap(value: Value): value is Fields {
    return typeof value === "object" && value !== null && !Array.isArray(value);
}

function set(settings: Fields, path: string[], value: Value): void {
    check(path.length <= DEPTH_MAX, "it has too many levels");
    if (isMap(value) && Object.keys(value).length > 0) {
        for (const [name, member] of Object.entries(value)) set(settings, [...path, name], member);
        return;
    }
    const isAllowed = ALLOWED.some((allowed) =>
        allowed.split(".").every((name, i) => name.toLowerCase() === path[i]?.toLowerCase()),
    );
    check(isAllowed, `labels cannot set ${path.join(".")}; allowed: site, port, ${ALLOWED.join(", ")}`);
    check(!/\$\{|\{secret\./i.test(JSON.stringify(value)), "labels cannot use environment variables or secrets");
    let section: Value = settings;
    for (const name of path.slice(0, -1)) {
        section = section[name] ??= Object.create(null) as Fields;
        check(isMap(section), `another label sets ${name}`);
    }
    check(section[path.at(-1)!] === undefined, "another label sets it too");
    section[path.at(-1)!] = isMap(value) ? Object.create(null) : value;
}

export function expandSite(address: string, settings: Fields): Resources {
    return call("expand", { file: { sites: { [address]: { ...settings, upstream: PLACEHOLDER_UPSTREAM } } } });
}

/** Returns a member, whatever the spelling of its name. */
export function memberAt(value: Value, ...path: string[]): Value {
    if (path.length === 0 || !isMap(value)) return path.length === 0 ? value : undefined;
    const found = Object.keys(value).filter((key) => key.toLowerCase().replace(/[-_]/g, "") === path[0]);
    check(found.length < 2, `${path[0]} is set in two spellings`);
    return memberAt(value[found[0]], ...path.slice(1));
}

/** name is for its users and its limitGroup, which allows no @. */
export function readSite(name: string, address: string, labels: Options): Resources {
    const settings: Fields = Object.create(null);
    for (const [key, text] of labels.entries) {
        if (!/^(site|port)$/i.test(key)) about(`label dgate.${key}`, () => set(settings, key.split("."), valueOf(text)));
    }
    const site = expandSite(address, { ...settings, name: name.replaceAll("@", "~") });
    check(memberAt(site.routes[0], "policies", "headers", "request", "secrets") === undefined, "labels cannot use secrets");
    return site;
}
