// Creates the TXT records of ACME dns-01 challenges at Cloudflare.

import type { DnsContext, DnsRecord, OptionsSchema } from "dgate";
import { Api, credential, possibleZones, type ApiOptions } from "./lib/dns-api";

export const optionsSchema = {
    $schema: "dgate:options",
    description: "DNS provider for ACME: Cloudflare.",
    type: "object",
    additionalProperties: false,
    required: ["secret"],
    properties: {
        secret: { type: "string", "x-reference": "secret", description: "the secret that holds the API token" },
        zoneId: { type: "string", pattern: "^[0-9a-f]{32}$", description: "the zone of all records; if omitted, it is found by name" },
        ttl: { type: "integer", minimum: 60, maximum: 86400, default: 60, description: "the TTL of a record, in seconds" },
        url: { type: "string", pattern: "^https?://[^\\s/?#@]+(/[^\\s?#]*)?$", default: "https://api.cloudflare.com/client/v4", description: "the URL of the API" },
        timeoutSeconds: { type: "number", minimum: 0.1, maximum: 25, default: 20, description: "how long the requests for one record may take" },
    },
} satisfies OptionsSchema;

interface Options extends ApiOptions {
    secret: string;
    zoneId?: string;
    ttl: number;
}

interface Item {
    id: string;
    name: string;
    content?: string;
}

interface Envelope {
    success?: boolean;
    errors?: { code: number; message: string }[];
    result?: unknown;
}

class Cloudflare {
    readonly #api: Api;
    readonly #headers: Record<string, string>;

    constructor(private readonly options: Options) {
        const token = credential(options.secret);
        this.#headers = { Authorization: `Bearer ${token}` };
        this.#api = new Api(options, [token], (body) => (JSON.parse(body) as Envelope).errors?.map((e) => `${e.message} (${e.code})`).join("; "));
    }

    async change(method: string, path: string, body?: object): Promise<void> {
        const response = (await this.#api.json(method, path, this.#headers, body)) as Envelope | undefined;
        if (response?.success === false || !response?.result) throw this.#api.unexpected();
    }

    // Returns the path of the zone's records, or undefined if there is no zone.
    async findZone(name: string): Promise<string | undefined> {
        let id = this.options.zoneId;
        for (const zone of possibleZones(name)) id ??= (await this.#list(`/zones?name=${zone}&status=active`, zone))[0]?.id;
        return id && `/zones/${encodeURIComponent(id)}/dns_records`;
    }

    // The API returns the content with or without quotes, as it was written.
    async findRecords(zone: string, { name, value }: DnsRecord): Promise<Item[]> {
        const all = await this.#list(`${zone}?type=TXT&name.exact=${name}&per_page=1000`, name);
        return all.filter(({ content }) => content === value || content === `"${value}"`);
    }

    async #list(path: string, name: string): Promise<Item[]> {
        const items = ((await this.#api.json("GET", path, this.#headers)) as Envelope | undefined)?.result;
        if (!Array.isArray(items)) throw this.#api.unexpected();
        return (items as Item[]).filter((item) => item.name.toLowerCase() === name);
    }
}

export async function present({ options }: DnsContext<Options>, record: DnsRecord): Promise<void> {
    const cloudflare = new Cloudflare(options);
    const zone = await cloudflare.findZone(record.name);
    if (zone === undefined) throw new Error("Cloudflare has no active zone for this name that the token may read");
    if ((await cloudflare.findRecords(zone, record)).length === 0)
        await cloudflare.change("POST", zone, { type: "TXT", name: record.name, content: `"${record.value}"`, ttl: options.ttl });
}

export async function cleanup({ options }: DnsContext<Options>, record: DnsRecord): Promise<void> {
    const cloudflare = new Cloudflare(options);
    const zone = await cloudflare.findZone(record.name);
    if (zone === undefined) return;
    for (const { id } of await cloudflare.findRecords(zone, record)) await cloudflare.change("DELETE", `${zone}/${encodeURIComponent(id)}`);
}
