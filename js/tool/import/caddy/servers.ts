// The Caddy front end: the servers in the JSON of "caddy adapt". That has no lines, so places are sites.
import { rulesOf } from "../cases";
import { type Address, ALL_IPV4, ALL_IPV6, always, closed, type Fields, type Gateway, groupBy, type Site } from "../model";
import { attempt, InputError, type Report, Untranslatable } from "../report";
import { addressText } from "../sites/addresses";
import { compact, HOST, MARK, PATH, QUERY_SUFFIX } from "../template";
import { check, isIp, isPort, isSiteHost, splitPort } from "../values";
import { handle } from "./handlers";
import { Json } from "./json";
import { hostOf, wildcardOf } from "./matchers";
import { withPlainPaths } from "./plain_paths";
import { trustedProxies } from "./proxies";
import { Request } from "./request";
import { siteLines } from "./site_lines";
import { byHost, Certificates } from "./tls";

const DEPTH_MAX = 128;
const SERVER_MEMBERS =
    "listen routes errors logs metrics automatic_https tls_connection_policies strict_sni_host protocols listen_protocols " +
    "trusted_proxies trusted_proxies_strict client_ip_headers read_timeout read_header_timeout write_timeout idle_timeout " +
    "keepalive_interval max_header_bytes enable_full_duplex named_routes";

interface Config {
    path: string;
    root: Json;
    lineOf: (address: Address) => number | undefined;
    report: Report;
    certificates: Certificates;
    proxies: Fields;
    /** The HTTPS sites so far to which Caddy redirects plain HTTP. */
    redirected: Site[];
}

/** Also drops the labels "@id". */
function checkValue(value: unknown, depth: number): void {
    check(depth <= DEPTH_MAX, `the JSON is nested over ${DEPTH_MAX} deep`);
    check(
        typeof value !== "string" || !(value.includes(MARK) || value.includes("\ufffd")),
        "a string has a NUL character, or is not UTF-8",
    );
    if (typeof value !== "object" || value === null) return;
    Reflect.deleteProperty(value, "@id");
    for (const member of [...Object.keys(value), ...Object.values(value)]) checkValue(member, depth + 1);
}

function parse(text: string): Json {
    let value: unknown;
    try {
        value = JSON.parse(text);
    } catch {
        throw new Untranslatable("expected the JSON of caddy adapt, in UTF-8");
    }
    checkValue(value, 0);
    return new Json(value, "the configuration");
}

function socketsOf(server: Json, { report, path }: Config): { port: string; binds: string[] }[] {
    const sockets = server
        .get("listen")
        .texts()
        .flatMap((text) => {
            const [host, port = ""] = splitPort(text.replace(/^tcp[46]?\//, ""));
            const bind = host.replace(/^localhost$/, "127.0.0.1").replace(/^\[(.*)\]$/, "$1");
            const everywhere = [ALL_IPV4, ALL_IPV6].filter((all) => !text.startsWith(all === ALL_IPV4 ? "tcp6/" : "tcp4/"));
            if (isPort(port) && (bind === "" || isIp(bind)))
                return { port, binds: ["", ALL_IPV4, ALL_IPV6].includes(bind) ? everywhere : [bind] };
            report.unsupported(path, `the server on ${text} is left out: give it one port, on an IP address`);
            return [];
        });
    return [...groupBy(sockets, ({ port }) => port)].map(([port, same]) => ({
        port,
        binds: [...new Set(same.flatMap(({ binds }) => binds))],
    }));
}

/** The hosts of all matchers, at any depth. */
function namedHosts(value: unknown): string[] {
    if (typeof value !== "object" || value === null) return [];
    return Object.entries(value).flatMap(([key, member]) => {
        if (key === "host" && Array.isArray(member)) return member.filter((host) => typeof host === "string").map(hostOf);
        return /^(\d+|match|not|handle|routes)$/.test(key) ? namedHosts(member) : [];
    });
}

/** Empty if the route may match any host. */
function hostsOfRoute(route: Json): string[] {
    const lists = route
        .get("match")
        .items()
        .map((set) => set.get("host").texts());
    return lists.every((list) => list.length > 0) ? lists.flat() : [];
}

function addressMatchers(server: Json, { proxies }: Config): string[] {
    if (!server.get("trusted_proxies").exists) return ["remote_ip", "client_ip"];
    if (!proxies.trusted_proxies) return ["remote_ip"];
    return server.get("trusted_proxies_strict").value && server.get("client_ip_headers").items().length < 2 ? ["client_ip"] : [];
}

/** Automatic HTTPS redirects each host that has no site on the HTTP port. It prefers the HTTPS port as the target. */
function redirectSites(sites: Site[], { root, redirected }: Config): Site[] {
    const port = root.get("apps", "http", "http_port").text() || "80";
    const defaults = ["443", root.get("apps", "http", "https_port").text()];
    const served = new Set(sites.filter(({ address }) => address.port === port).map(({ address }) => address.host));
    const missing = redirected.filter(({ address: { host } }) => !served.has(host) && !served.has(wildcardOf(host)));
    return [...groupBy(missing, ({ address }) => address.host).values()].map((same) => {
        const { at, address } = same.find((site) => defaults.includes(site.address.port)) ?? same[0];
        const to = compact(["https://", HOST, defaults.includes(address.port) ? "" : `:${address.port}`, PATH, QUERY_SUFFIX]);
        const rules = always({ at, action: { kind: "redirect", status: 308, to } });
        return { at, address: { ...address, isHttps: false, port }, tls: {}, rules };
    });
}

function sitesOf(server: Json, config: Config): Site[] {
    const { root, report, certificates } = config;
    const http = root.get("apps", "http");
    const routes = server.get("routes").items();
    const routesFor = byHost(routes, hostsOfRoute);
    const policies = server.get("tls_connection_policies");
    const policiesFor = byHost(policies.items(), (policy) => policy.get("match", "sni").texts());
    const automatic = server.get("automatic_https");
    const skipped = new Set(automatic.get("skip").texts().map(hostOf));
    const uncertified = new Set(automatic.get("skip_certificates").texts().map(hostOf));
    const managed = new Set(
        automatic.get("disable").value
            ? []
            : routes
                  .flatMap(hostsOfRoute)
                  .map(hostOf)
                  .filter((host) => !skipped.has(host)),
    );
    const serverNames = policies.items().flatMap((policy) => policy.get("match", "sni").texts().map(hostOf));
    const named = [...new Set([...namedHosts(server.get("routes").value), ...serverNames])].filter(isSiteHost);
    const shared = {
        report,
        addressMatchers: addressMatchers(server, config),
        hasPhp: JSON.stringify(server.value).includes('"fastcgi"'),
    };
    const errorRoutesFor = byHost(server.get("errors", "routes").items(), hostsOfRoute);

    function siteOf(address: Address): Site {
        const { host, isHttps } = address;
        const own = routesFor(host);
        const first = { ...address, host: own.flatMap(hostsOfRoute)[0] ?? host };
        const line = config.lineOf(first);
        const at = `${line === undefined ? "" : `${config.path}:${line}: `}site ${addressText(first)}`;
        const isAutomatic =
            (managed.has(host) || managed.has(wildcardOf(host))) &&
            !uncertified.has(host) &&
            !automatic.get("disable_certificates").value;
        const tls = attempt(() => {
            root.only("admin logging storage apps");
            http.only("servers http_port https_port grace_period shutdown_delay metrics");
            server.only(SERVER_MEMBERS);
            const [policy] = policies.exists ? policiesFor(host) : [new Json({}, "the TLS policy")];
            check(!isHttps || policy !== undefined, "no TLS policy admits the host: add one");
            return isHttps ? certificates.fieldsOf(host, at, policy, isAutomatic) : {};
        });
        if (tls instanceof Untranslatable) return { at, address, tls: { acme: false }, rules: always(closed(at, tls.reason)) };
        const rules = rulesOf(at, (is) => handle(new Request(is, shared, address, at), own, errorRoutesFor(host)));
        return { at, address, tls, rules: withPlainPaths(rules) };
    }

    const hasAnyHost = routes.length === 0 || routesFor("").length > 0;
    return socketsOf(server, config).flatMap(({ port, binds }) => {
        const isTlsPort = port === (http.get("https_port").text() || "443") && !automatic.get("disable").value;
        const isHttps = port !== (http.get("http_port").text() || "80") && (policies.exists || managed.size > 0 || isTlsPort);
        const hosts = [...named.filter((host) => routesFor(host).length > 0), ...(hasAnyHost ? [""] : [])];
        const sites = hosts.map((host) => siteOf({ isHttps, host, port, binds }));
        if (isHttps && !automatic.get("disable").value && !automatic.get("disable_redirects").value)
            config.redirected = config.redirected.concat(sites.filter(({ address }) => !skipped.has(address.host)));
        return sites;
    });
}

function readConfig(path: string, root: Json, caddyfile: string, report: Report): Gateway {
    for (const app of root
        .get("apps")
        .keys()
        .filter((name) => !["http", "tls", "pki"].includes(name))) {
        report.unsupported(path, `the app ${app} is left out: write its effect as routes or modules`);
    }
    const servers = root.get("apps", "http", "servers").members();
    const proxies = trustedProxies(servers, path, report);
    const certificates = new Certificates(root.get("apps", "tls"), report);
    const config = { path, root, lineOf: siteLines(caddyfile), report, certificates, proxies, redirected: [] };
    const sites = servers.flatMap((server) => sitesOf(server, config));
    const log = servers.some((server) => server.get("logs").exists) ? "json" : undefined;
    const tls = certificates.isSelfSigned ? { auto_generate: true } : undefined;
    return {
        sites: [...sites, ...redirectSites(sites, config)],
        proxy: { access_log: log, tls, ...proxies },
        acme: certificates.acme,
    };
}

export function readCaddy(path: string, text: string, caddyfile: string, report: Report): Gateway {
    const gateway = attempt(() => readConfig(path, parse(text), caddyfile, report));
    if (gateway instanceof Untranslatable) throw new InputError(`${path}: ${gateway.reason}`);
    return gateway;
}
