// "dgate import traefik": translates Traefik's static configuration into the server's file for "dgate docker".
import { widensToIpv4 } from "../import/families";
import type { Fields } from "../import/model";
import { absolute } from "../import/nginx/includes";
import { attempt, InputError, type Report, Untranslatable } from "../import/report";
import { storedName } from "../import/sites/credentials";
import { comment, listed, present, writeYaml } from "../import/sites/yaml";
import { environment, MARK, printable } from "../import/template";
import { isInRange } from "../import/values";
import { Definitions, DOCUMENT } from "./definitions";
import { DnsChallenges, withDefaults } from "./dns_challenge";
import { type EntryPoint, listenerOf, readEntryPoints, TUNING } from "./entry_points";
import { type Disk, type Mount, readDefinitions } from "./file_provider";
import { effectsOf } from "./middlewares";
import { type Entry, entryOf, flatten, isTrue, Options } from "./options";
import { Separation } from "./separation";
import { trialOf } from "./trial";

interface ComposeService {
    image?: unknown;
    command?: unknown;
    environment?: unknown;
    env_file?: unknown;
    volumes?: unknown;
    labels?: unknown;
}

const NAMESPACE = "docker";
/** Below the provider's domains, which have the hosts that a wildcard certificate does not cover. */
const CERTIFICATE_PRIORITY = -900;
const TRANSLATED =
    /^((entrypoints|certificatesresolvers|serverstransport|providers\.file)\.|providers\.docker(\.(network|exposedbydefault|watch|endpoint))?$)/i;
const LEFT_OUT = /^(api|log|accesslog|global|ping|metrics|tracing|core|providers\.providersthrottleduration)\b/i;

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

/** Compose takes a list or a map. */
function entriesOf(given: unknown): Entry[] {
    return Array.isArray(given) ? given.map((item) => entryOf(String(item))) : flatten(given);
}

function environmentFlags({ environment: given }: ComposeService): Entry[] {
    const own = entriesOf(given).filter(([name]) => name.startsWith("TRAEFIK_"));
    return own.map(([name, value]) => [name.toLowerCase().split("_").slice(1).join("."), value]);
}

/** The variables of Compose become those of the server. */
function withVariables(text: string): string {
    return text.replace(/\$\$|\$(\w+)|\$\{(\w+)(?::?-([^}]*)|:?\?[^}]*)?\}/g, (whole, bare, name, fallback) =>
        whole === "$$" ? "$" : environment((bare ?? name) + (fallback === undefined ? "" : `:-${fallback}`)),
    );
}

/** Returns the bind mounts whose source is known. */
function mountsOf({ volumes }: ComposeService): Mount[] {
    return (Array.isArray(volumes) ? volumes : []).flatMap((volume): Mount[] => {
        const text = typeof volume === "string" ? volume : `${volume?.source}:${volume?.target}`;
        const [source, target] = withDefaults(withVariables(text)).split(":");
        return target && /^[./]/.test(source) && !source.includes(MARK) ? [[source, absolute("", target)]] : [];
    });
}

function traefikService(path: string, services: (ComposeService | null)[]): ComposeService {
    const found = services.filter((service) => /(^|\/)traefik([:@]|$)/.test(String(service?.image)));
    if (found.length !== 1)
        throw new InputError(`${path}: expected one service with the image traefik, but found ${found.length}`);
    return found[0]!;
}

/** Traefik reads only one source: its file, else its flags, else its environment. */
function composeFlags(path: string, service: ComposeService): Entry[] {
    const flags = listed(commandFlags(service)) ?? (service.env_file === undefined ? environmentFlags(service) : []);
    const mountsFile = /traefik\.(ya?ml|toml)|\/etc\/traefik\/?[:"]/.test(JSON.stringify(service.volumes ?? ""));
    if (flags.length === 0 || mountsFile || new Options(flags).get("configfile") !== undefined)
        throw new InputError(`${path}: Traefik reads its settings from another file: import its traefik.yml instead`);
    return flags.map(([key, value]) => [key, withVariables(value)]);
}

function readFlags(path: string, entries: Entry[]): Options {
    const flags = new Options(entries);
    if (!flags.enables("providers.docker"))
        throw new InputError(`${path}: expected a Compose file or a traefik.yml that enables providers.docker`);
    if (flags.below("entrypoints").isEmpty) flags.entries.push(["entrypoints.http.address", ":80"]);
    return flags;
}

/** Reports the flags without a translation, and returns the others. */
function translatedFlags(path: string, flags: Options, report: Report): Options {
    if (isTrue(flags.get("providers.docker.exposedbydefault") ?? "true"))
        report.note(path, "containers opt in: give each the label traefik.enable=true");
    const hasDnsChallenge = flags.keys(/\.acme\.dnschallenge/).length > 0;
    const kept = flags.entries.filter(([key, value]) => {
        const isTuning = /^entrypoints\./i.test(key) && TUNING.test(key.split(".").slice(2).join("."));
        if (isTuning && /\.tls\.domains/i.test(key) && hasDnsChallenge) return false;
        if (isTuning || LEFT_OUT.test(key) || (/\.swarmmode$/i.test(key) && !isTrue(value))) report.note(key, "left out");
        else if (TRANSLATED.test(key)) return true;
        else report.unsupported(key, "not translated");
        return false;
    });
    const withTls = flags
        .keys(/^entrypoints\.[^.]+\.http\.tls\.domains/)
        .map((key): Entry => [key.split(".", 4).join("."), "true"]);
    return new Options([...kept, ...withTls]);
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
            report.note(at, "its email is no address, and is left out: set acme.email");
            settings.email = undefined;
        }
        first ??= settings;
        if (settings.eab_hmac_key) report.note(at, "its key is not copied: set the environment variable EAB_HMAC_KEY to it");
        if (acme.isEmpty) report.unsupported(at, "only ACME is supported");
        else if (settings.directory !== first.directory)
            report.unsupported(at, "a server has one ACME directory: that of the first resolver");
        else report.note(at, "DGate orders new certificates");
    }
    return present(first ?? {});
}

function trustedBy({ options }: EntryPoint): string[] {
    const ranges = options.list("forwardedheaders.trustedips");
    // Only the public part of a range such as ::/0 stays, because all of it would trust IPv4 clients.
    if (!widensToIpv4(ranges)) return ranges;
    return ranges.flatMap((range) => (!widensToIpv4([range]) ? [range] : isInRange("2000::", range) ? ["2000::/3"] : []));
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
        host: "::",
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

function reportEntryPoints(path: string, entryPoints: EntryPoint[], report: Report): void {
    for (const { name, port, options, problem } of entryPoints) {
        const at = `entry point ${name}`;
        if (problem) report.unsupported(path, `${problem}. Its routers are closed`);
        else if (!port.isTls && port.number !== 80)
            report.note(at, "assumed to be plain HTTP: if its routers have tls, give it http.tls=true, and import again");
        if (options.enables("forwardedheaders.insecure"))
            report.note(
                at,
                "forwardedHeaders.insecure trusts no client, and closes routers with an allowlist: list trustedIPs",
            );
    }
}

function reportDefinitions(path: string, definitions: Definitions, report: Report): void {
    const tls = attempt(() => definitions.checkTlsOptions());
    if (tls instanceof Untranslatable) report.unsupported(path, `${tls.reason}. Routers with TLS are closed`);
    for (const [name, options] of definitions.middlewares) {
        const hasVariable = options.entries.some(([, value]) => value.includes(MARK) && storedName(value) === undefined);
        if (options.enables("chain") || hasVariable) continue;
        const effects = attempt(() => effectsOf([{ name: `${name}@file`, options }]));
        if (effects instanceof Untranslatable) report.unsupported(path, `${effects.reason}. Its routers are closed`);
    }
}

/** Those of the entry points, and of the routers in the Compose file. */
function tlsSections(flags: Options, services: (ComposeService | null)[]): Options[] {
    const labels = services.map(
        (service) => new Options(entriesOf(service?.labels).map(([key, value]) => [key, withVariables(value)])),
    );
    return [
        ...[...flags.below("entrypoints").sections().values()].map((entry) => entry.below("http.tls")),
        ...labels.flatMap((own) =>
            [...own.below("traefik.http.routers").sections().values()].map((router) => router.below("tls")),
        ),
    ];
}

function inNamespace({ data, ...resource }: Fields): Fields {
    return { ...resource, namespace: NAMESPACE, data };
}

export function importTraefik(path: string, input: unknown, disk: Disk, report: Report): { output: string; trial: string } {
    const services = Object.values((input as { services?: Record<string, ComposeService | null> } | null)?.services ?? {});
    const service = services.length > 0 ? traefikService(path, services) : undefined;
    const given = readFlags(path, service ? composeFlags(path, service) : flatten(input));
    const flags = translatedFlags(path, given, report);
    disk.mounts = mountsOf(service ?? {});
    const { settings, credentials, secrets, collections, documents } = new Separation(readDefinitions(flags, disk, report));
    const imported = { settings: present(settings), credentials: present(credentials) };
    const definitions = new Definitions(new Options(), imported);
    const entryPoints = readEntryPoints(flags, definitions);
    reportEntryPoints(path, entryPoints, report);
    reportDefinitions(path, definitions, report);
    const resolvers = flags.below("certificatesresolvers").sections();
    const variables = entriesOf(service?.environment).map(([name]) => name);
    const challenges = new DnsChallenges(resolvers, variables, report);
    const certified = challenges
        .domains(tlsSections(given, services))
        .map((domain, i) => ({ name: `certificate-${i + 1}`, namespace: NAMESPACE, priority: CERTIFICATE_PRIORITY, ...domain }));
    const data = present({ ...imported, dns01: present(Object.fromEntries(challenges.dns01)) });
    const copied = flags.entries.filter(([key]) => /^(entrypoints\.[^.]+\.|providers\.docker\.network$)/i.test(key));
    const tags = [...copied.flatMap(itemsOf), ...[...resolvers.keys()].map((name) => `certificatesresolvers.${name}`)];
    const document = {
        storage: { dir: "/var/lib/dgate/data" },
        admin: { host: "0.0.0.0", auth_method: "key", key_auth: { keys: [environment("ADMIN_KEY")] } },
        acme: present({ ...acmeSettings(resolvers, report), dns_resolvers: listed([...challenges.servers]) }),
        ...portSettings(
            entryPoints.filter(({ port }) => port.number !== 0),
            report,
        ),
        namespaces: [{ name: NAMESPACE, allowedHosts: ["*"], tags: [...new Set(tags)].map((tag) => `traefik.${tag}`) }],
        domains: [{ name: "other-hosts", namespace: NAMESPACE, patterns: ["*"], priority: -1000 }, ...certified],
        secrets: listed([...challenges.secrets, ...secrets].map(inNamespace)),
        collections: data && [{ name: DOCUMENT.collection }, ...collections].map(inNamespace),
        documents: data && [{ ...DOCUMENT, data }, ...documents].map(inNamespace),
    };
    comment(document, "domains", "other-hosts is for rules without Host");
    return { output: `# Imported from ${printable(path)}\n${writeYaml(document)}`, trial: trialOf(document) };
}
