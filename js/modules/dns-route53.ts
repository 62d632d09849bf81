// Creates the TXT records of ACME dns-01 challenges in Amazon Route 53.

import type { DnsContext, DnsRecord, OptionsSchema } from "dgate";
import { sha256 } from "dgate/crypto";
import { Api, possibleZones, StatusError, type ApiOptions } from "./lib/dns-api";
import { signV4 } from "./lib/sigv4";

export const optionsSchema = {
    $schema: "dgate:options",
    description: "DNS provider for ACME: Amazon Route 53.",
    type: "object",
    additionalProperties: false,
    required: ["secret"],
    properties: {
        secret: { type: "string", "x-reference": "secret", description: "the secret that holds the access key" },
        hostedZoneId: { type: "string", pattern: "^[A-Z0-9]+$", description: "the hosted zone of all records; if omitted, the public one is found by name" },
        ttl: { type: "integer", minimum: 1, maximum: 86400, default: 10, description: "the TTL of a new record, in seconds" },
        url: { type: "string", pattern: "^https?://[^\\s/?#@]+(/[^\\s?#]*)?$", default: "https://route53.amazonaws.com", description: "the URL of the API; differs in China and GovCloud" },
        region: { type: "string", pattern: "^[\\w-]+$", default: "us-east-1", description: "the region of that URL" },
        timeoutSeconds: { type: "number", minimum: 0.1, maximum: 25, default: 20, description: "how long the requests for one record may take" },
    },
} satisfies OptionsSchema;

interface Options extends ApiOptions {
    secret: string;
    hostedZoneId?: string;
    ttl: number;
    region: string;
}

interface RecordSet {
    ttl: string;
    values: string[]; // as XML text
}

// Returns the content of each element of that name. The API's elements have no attributes below the root.
const elements = (xml: string, name: string): string[] => [...xml.matchAll(new RegExp(`<${name}>([^]*?)</${name}>`, "g"))].map((match) => match[1] as string);
const element = (xml: string, name: string): string => elements(xml, name)[0]?.trim() ?? "";

class Route53 {
    readonly #api: Api;

    constructor(private readonly options: Options) {
        // The message of a wrong signature goes on to quote the session token.
        this.#api = new Api(options, [], (body) => element(body, "Message").split("\n")[0] || undefined);
    }

    // Returns the path of the zone's record sets, or undefined if there is no zone.
    async findZone(name: string): Promise<string | undefined> {
        let id = this.options.hostedZoneId;
        for (const zone of possibleZones(name)) id ??= await this.#publicZone(`${zone}.`);
        return id && `/hostedzone/${encodeURIComponent(id)}/rrset`;
    }

    async read(zone: string, name: string): Promise<RecordSet> {
        const xml = await this.#call("ListResourceRecordSets", `${zone}?name=${name}&type=TXT&maxitems=1`);
        const set = elements(xml, "ResourceRecordSet").find((s) => element(s, "Name") === name && element(s, "Type") === "TXT") ?? "";
        return { ttl: element(set, "TTL") || String(this.options.ttl), values: elements(set, "Value").map((value) => value.replace(/&quot;|&#34;/g, '"')) };
    }

    // Returns the ID of the change. A deletion must list the values that exist.
    async replace(zone: string, name: string, before: RecordSet, values: string[]): Promise<string> {
        const [action, list] = values.length > 0 ? ["UPSERT", values] : ["DELETE", before.values];
        const records = list.map((value) => `<ResourceRecord><Value>${value}</Value></ResourceRecord>`).join("");
        const set = `<Name>${name}</Name><Type>TXT</Type><TTL>${before.ttl}</TTL><ResourceRecords>${records}</ResourceRecords>`;
        const batch = `<ChangeBatch><Changes><Change><Action>${action}</Action><ResourceRecordSet>${set}</ResourceRecordSet></Change></Changes></ChangeBatch>`;
        const xml = await this.#call("ChangeResourceRecordSets", `${zone}/`, `<ChangeResourceRecordSetsRequest xmlns="https://route53.amazonaws.com/doc/2013-04-01/">${batch}</ChangeResourceRecordSetsRequest>`);
        return element(xml, "Id").replace("/change/", "");
    }

    async isInSync(change: string): Promise<boolean> {
        return element(await this.#call("GetChange", `/change/${encodeURIComponent(change)}`), "Status") === "INSYNC";
    }

    // The list begins at that name, and goes on with other zones.
    async #publicZone(name: string): Promise<string | undefined> {
        const zones = elements(await this.#call("ListHostedZonesByName", `/hostedzonesbyname?dnsname=${name}`), "HostedZone");
        const ids = zones.filter((z) => element(z, "Name") === name && element(z, "PrivateZone") !== "true").map((z) => element(z, "Id").replace("/hostedzone/", ""));
        if (ids.length > 1) throw new Error(`Route 53 has ${ids.length} public hosted zones ${name}; set hostedZoneId`);
        return ids[0];
    }

    async #call(action: string, target: string, body?: string): Promise<string> {
        const { region, secret } = this.options;
        const method = body === undefined ? "GET" : "POST";
        const path = `/2013-04-01${target}`;
        const { host, pathname, search } = this.#api.urlOf(path);
        const signed = signV4({ signingName: "route53", region, secret }, { method, host, path: pathname, query: search.slice(1), headers: [], payloadHash: sha256(body ?? "", "hex") });
        const xml = await this.#api.send(method, path, [...signed, ["Content-Type", "application/xml"]], body);
        if (!xml.includes(`<${action}Response`)) throw this.#api.unexpected();
        return xml;
    }
}

async function setRecord(options: Options, record: DnsRecord, isWanted: boolean): Promise<string | undefined> {
    const route53 = new Route53(options);
    const zone = await route53.findZone(record.name);
    if (zone === undefined) {
        if (isWanted) throw new Error("Route 53 has no public hosted zone for this name");
        return undefined;
    }
    const name = `${record.name}.`;
    const value = `"${record.value}"`;
    const before = await route53.read(zone, name);
    const others = before.values.filter((v) => v !== value);
    // A value that exists may still be pending. Writing it again gives a change to wait for.
    if (isWanted) return route53.replace(zone, name, before, [...others, value]);
    return before.values.includes(value) ? route53.replace(zone, name, before, others) : undefined;
}

export function present(ctx: DnsContext<Options>, record: DnsRecord): Promise<string | undefined> {
    return setRecord(ctx.options, record, true);
}

export async function propagated(ctx: DnsContext<Options>, record: DnsRecord): Promise<boolean | undefined> {
    try {
        return await new Route53(ctx.options).isInSync(record.change as string);
    } catch (error) {
        if (!(error instanceof StatusError) || error.status !== 403) throw error;
        console.warn("the key may not call route53:GetChange, so DGate waits for dns01.propagationDelay, or else 60 s");
        return undefined;
    }
}

export async function cleanup(ctx: DnsContext<Options>, record: DnsRecord): Promise<void> {
    await setRecord(ctx.options, record, false);
}
