// "dgate import traefik": translates Traefik's static configuration into the server's file for "dgate docker".
import type { Fields } from "../import/model";
import { InputError, type Report } from "../import/report";
import { comment, listed, present, writeYaml } from "../import/sites/yaml";
import { environment, MARK, printable } from "../import/template";
import { type EntryPoint, listenerOf, readEntryPoints, TUNING } from "./entry_points";
import { type Entry, entryOf, isTrue, Options } from "./options";

interface ComposeService {
    image?: unknown;
    command?: unknown;
    environment?: unknown;
    env_file?: unknown;
    volumes?: unknown;
}

const NAMESPACE = "docker";
const TRANSLATED = /^(entrypoints\.|certificatesresolvers\.|providers\.docker(\.(network|exposedbydefault|watch|endpoint))?$)/i;
const LEFT_OUT = /^(api|log|accesslog|global|ping|metrics|tracing|core)\b/i;

function flatten(value: unknown, key = ""): Entry[] {
    if (typeof value !== "object" || value === null) return [[key, String(value ?? true)]];
    if (Array.isArray(value) && value.every((item) => typeof item !== "object")) return [[key, value.join(",")]];
    const members = Object.entries(value).flatMap(([name, member]) => flatten(member, key === "" ? name : `${key}.${name}`));
    return members.length > 0 ? members : [[key, "true"]];
}

function commandFlags({ command }: ComposeService): Entry[] {
    const split = (line: string): string[] => line.match(/(?:\$\{[^}]*\}|"[^"]*"|'[^']*'|\S)+/g) ?? [];
    const words = Array.isArray(command)
        ? command.map(String)
        : split(String(command ?? "")).map((word) => word.replace(/["']/g, ""));
    return words.flatMap((word, i) => {
        const hasNextAsValue = !word.includes("=") && words[i + 1]?.startsWith("-") === false;
        return word[0] === "-" ? [entryOf(word.replace(/^-+/, "") + (hasNextAsValue ? `=${words[i + 1]}` : ""))] : [];
    });
}

function environmentFlags({ environment: given }: ComposeService): Entry[] {
    const variables = Array.isArray(given) ? given.map((item) => entryOf(String(item))) : flatten(given);
    const own = variables.filter(([name]) => name.startsWith("TRAEFIK_"));
    return own.map(([name, value]) => [name.toLowerCase().split("_").slice(1).join("."), value]);
}

/** The variables of Compose become those of the server. */
function withVariables(text: string): string {
    return text.replace(/\$\$|\$(\w+)|\$\{(\w+)(?::?-([^}]*)|:?\?[^}]*)?\}/g, (whole, bare, name, fallback) =>
        whole === "$$" ? "$" : environment((bare ?? name) + (fallback === undefined ? "" : `:-${fallback}`)),
    );
}

/** Traefik reads only one source: its file, else its flags, else its environment. */
function composeFlags(path: string, services: Record<string, ComposeService | null>): Entry[] {
    const found = Object.values(services).filter((service) => /(^|\/)traefik([:@]|$)/.test(String(service?.image)));
    if (found.length !== 1)
        throw new InputError(`${path}: expected one service with the image traefik, but found ${found.length}`);
    const service = found[0]!;
    const flags = listed(commandFlags(service)) ?? (service.env_file === undefined ? environmentFlags(service) : []);
    const mountsFile = /traefik\.(ya?ml|toml)|\/etc\/traefik\/?[:"]/.test(JSON.stringify(service.volumes ?? ""));
    if (flags.length === 0 || mountsFile || new Options(flags).get("configfile") !== undefined)
        throw new InputError(`${path}: Traefik reads its settings from another file: import its traefik.yml instead`);
    return flags.map(([key, value]) => [key, withVariables(value)]);
}

function readFlags(path: string, document: unknown): Options {
    const services = (document as { services?: Record<string, ComposeService> } | null)?.services;
    const flags = new Options(services ? composeFlags(path, services) : flatten(document));
    if (!flags.enables("providers.docker"))
        throw new InputError(`${path}: expected a Compose file or a traefik.yml that enables providers.docker`);
    if (flags.below("entrypoints").isEmpty) flags.entries.push(["entrypoints.http.address", ":80"]);
    return flags;
}

/** Reports the flags without a translation, and returns the others. */
function translatedFlags(path: string, flags: Options, report: Report): Options {
    if (isTrue(flags.get("providers.docker.exposedbydefault") ?? "true"))
        report.differs(path, "containers opt in: give each the label traefik.enable=true");
    const kept = flags.entries.filter(([key]) => {
        const isTuning = /^entrypoints\./i.test(key) && TUNING.test(key.split(".").slice(2).join("."));
        if (isTuning || LEFT_OUT.test(key)) report.differs(key, "left out");
        else if (TRANSLATED.test(key)) return true;
        else if (/^providers\.file/i.test(key))
            report.unsupported(
                key,
                "not read: write its middlewares as tags of the namespace, and its routers and TLS options as sites and domains",
            );
        else report.unsupported(key, "not translated");
        return false;
    });
    return new Options(kept);
}

function acmeSettings(resolvers: Map<string, Options>, report: Report): Fields | undefined {
    let first: Fields | undefined;
    for (const [name, resolver] of resolvers) {
        const [at, acme] = [`certificate resolver ${name}`, resolver.below("acme")];
        const settings = {
            email: acme.get("email"),
            directory: acme.get("caserver")?.replace(/^http:/, "https:"), // RFC 8555 requires it
            eab_kid: acme.get("eab.kid"),
            eab_hmac_key: acme.get("eab.hmacencoded") && environment("EAB_HMAC_KEY"),
        };
        if (settings.email !== undefined && !settings.email.includes("@") && !settings.email.includes(MARK)) {
            report.differs(at, "its email is no address, and is left out: set acme.email");
            settings.email = undefined;
        }
        first ??= settings;
        if (settings.eab_hmac_key) report.differs(at, "its key is not copied: set the environment variable EAB_HMAC_KEY to it");
        if (acme.isEmpty) report.unsupported(at, "only ACME is supported");
        else if (acme.enables("dnschallenge"))
            report.unsupported(at, `for its DNS challenge, add a domain with dns01 to the namespace ${NAMESPACE}`);
        else if (settings.directory !== first.directory)
            report.unsupported(at, "a server has one ACME directory: that of the first resolver");
        else report.differs(at, "DGate orders a new certificate for each host");
    }
    return present(first ?? {});
}

function trustedBy({ options }: EntryPoint): string[] {
    return options.list("forwardedheaders.trustedips");
}

function portSettings(entryPoints: EntryPoint[], report: Report): { proxy: Fields; listeners?: Fields[] } {
    const main = entryPoints.filter(({ port }) => listenerOf(port) === undefined);
    const others = entryPoints.filter((entry) => !main.includes(entry));
    const ranges = [...new Set(main.flatMap(trustedBy))];
    const trusted = ranges.filter((range) => main.every((entry) => entry.redirectsTo || trustedBy(entry).includes(range)));
    if (trusted.length < ranges.length)
        report.unsupported(
            "forwardedHeaders.trustedIPs",
            "ports 80 and 443 share proxy.trusted_proxies, which has only the common ones",
        );
    const listeners = others.map((entry) => ({
        name: listenerOf(entry.port),
        port: entry.port.number,
        protocol: entry.port.isTls ? "https" : "http",
        namespaces: [NAMESPACE],
        trustedProxies: listed(trustedBy(entry)),
        clientIpHeader: trusted.length > 0 && trustedBy(entry).length === 0 ? "none" : undefined,
    }));
    const proxy = {
        port: 80,
        tls: { port: 443, auto_generate: true },
        trusted_proxies: listed(trusted),
        listener_ports: listed(others.map(({ port }) => String(port.number))),
    };
    return { proxy, listeners: listed(listeners) };
}

/** A tag is short, so a list gets one for each item. */
function itemsOf([key, value]: Entry): string[] {
    return (value.includes(MARK) ? [value] : value.split(",")).map((item) => `${key}=${item.trim()}`);
}

export function importTraefik(path: string, input: unknown, report: Report): string {
    const flags = translatedFlags(path, readFlags(path, input), report);
    const entryPoints = readEntryPoints(flags);
    for (const { problem } of entryPoints) if (problem) report.unsupported(path, `${problem}. Its routers are closed`);
    const resolvers = flags.below("certificatesresolvers").sections();
    const copied = flags.entries.filter(([key]) => /^(entrypoints\.[^.]+\.|providers\.docker\.network$)/i.test(key));
    const tags = [...copied.flatMap(itemsOf), ...[...resolvers.keys()].map((name) => `certificatesresolvers.${name}`)];
    const document = {
        storage: { dir: "/var/lib/dgate/data" },
        admin: { host: "0.0.0.0", auth_method: "key", key_auth: { keys: [environment("ADMIN_KEY")] } },
        acme: acmeSettings(resolvers, report),
        ...portSettings(
            entryPoints.filter(({ port }) => port.number !== 0),
            report,
        ),
        namespaces: [{ name: NAMESPACE, tags: tags.map((tag) => `traefik.${tag}`) }],
        domains: [{ name: "other-hosts", namespace: NAMESPACE, patterns: ["*"], priority: -1000 }],
    };
    comment(document, "domains", "for rules without Host");
    return `# Imported from ${printable(path)}\n${writeYaml(document)}`;
}
