// The back end: writes a server's file with sites. It knows nothing about the source.
import { type Fields, type Gateway, groupBy, identity } from "../model";
import { InputError, type Report } from "../report";
import { printable } from "../template";
import { addressText, type PlacedSite, placeSites } from "./addresses";
import { reportCertbot } from "./certbot";
import { Credentials } from "./credentials";
import { shortened, siteBody } from "./site";
import { trialOf } from "./trial";
import { comment, listed, present, valueCount, writeYaml } from "./yaml";

const KEY_LENGTH_MAX = 200;
const ADDRESSES_MAX = 64;
const ROUTES_MAX = 10_000;
const VALUES_MAX = 100_000;

/** The status of the redirect does not concern https://:443. Taking it spares a copy of the site, which later edits would miss. */
function withSharedStatus(sites: PlacedSite[]): PlacedSite[] {
    return sites.map((site) => {
        if (addressText(site.address) !== "https://:443") return site;
        const named = sites.find(
            ({ at, rules, fields }) =>
                at === site.at && typeof fields?.redirectHttps === "number" && identity(rules) === identity(site.rules),
        );
        return named ? { ...site, fields: named.fields } : site;
    });
}

/** Groups the addresses that can share a key. Any host comes last, because the first address names the site. */
function keysOf(sites: PlacedSite[]): PlacedSite[][] {
    const sameness = ({ at, rules, tls, fields, address }: PlacedSite): string =>
        JSON.stringify([at, rules, address.isHttps && tls, fields]);
    return [...groupBy(withSharedStatus(sites), sameness).values()].flatMap((same) => {
        const keys: PlacedSite[][] = [];
        let length = Infinity;
        for (const site of same.sort((a, b) => Number(a.address.host === "") - Number(b.address.host === ""))) {
            if (length > KEY_LENGTH_MAX || keys.at(-1)!.length === ADDRESSES_MAX) {
                keys.push([]);
                length = 0;
            }
            keys.at(-1)!.push(site);
            length += addressText(site.address).length;
        }
        return keys;
    });
}

export function gatewayDocument(gateway: Gateway, source: string, report: Report, credentials = new Credentials(report)): Fields {
    const placed = gateway.sites.length > 0 ? placeSites(gateway, report) : undefined;
    if (!placed?.sites.length)
        throw new InputError(`${source}: no HTTP server to import. ${report.failures > 0 ? report.lines().at(-1) : ""}`.trim());
    reportCertbot(placed.sites, report);
    const output = { report, credentials };
    const sites: Fields = Object.create(null);
    let routeCount = 0;
    for (const group of keysOf(placed.sites)) {
        const [{ at, address, rules, tls }] = group;
        const key = group.map((site) => addressText(site.address)).join(", ");
        const fields = { ...(address.isHttps && tls), ...group[0].fields };
        const { body, routes, needsExactSlash } = siteBody({ name: addressText(address), at, rules, fields }, output);
        sites[key] = shortened(body);
        comment(sites, key, at);
        if (needsExactSlash) placed.proxy.guard_trailing_slash = false;
        routeCount += routes;
    }
    const rateLimits = present(gateway.rateLimits ?? {});
    const document = {
        proxy: present({ ...placed.proxy, ...gateway.proxy }),
        acme: present(gateway.acme ?? {}),
        sites,
        namespaces: rateLimits && [{ name: "default", rateLimits }],
        secrets: listed(credentials.secrets),
    };
    if (routeCount > ROUTES_MAX || valueCount(document) > VALUES_MAX) {
        report.unsupported(
            "output",
            `over the ${ROUTES_MAX} routes or ${VALUES_MAX} values of one YAML file: import the servers in parts, and apply each`,
        );
    }
    return document;
}

/** Only an import without losses has a trial. */
export function writeGateway(gateway: Gateway, source: string, report: Report): { output: string; trial?: string } {
    const credentials = new Credentials(report);
    const document = gatewayDocument(gateway, source, report, credentials);
    const yaml = writeYaml(document);
    const inPlace = new Set(yaml.match(/(?<= # CLOSED: ).*/g));
    const todos = report.todos.filter((todo) => !inPlace.has(todo)).map((todo) => `# TODO: ${todo}\n`);
    const output = `# Imported from ${printable(source)}\n${todos.join("")}${yaml}`;
    return { output, trial: report.failures === 0 ? trialOf(document, credentials) : undefined };
}
