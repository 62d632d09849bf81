// Creates the TXT records of ACME dns-01 challenges in PowerDNS Authoritative Server.

import type { DnsContext, DnsRecord, OptionsSchema } from "dgate";
import { Api, credential, possibleZones, StatusError, type ApiOptions } from "./lib/dns-api";

const TRIES = 5;
const PAUSE_MS = 100; // at most, times the number of tries

export const optionsSchema = {
    $schema: "dgate:options",
    description: "DNS provider for ACME: PowerDNS Authoritative Server.",
    type: "object",
    additionalProperties: false,
    required: ["url", "secret"],
    properties: {
        url: { type: "string", pattern: "^https?://[^\\s/?#@]+(/[^\\s?#]*)?$", description: "the URL of its web server, without `/api/v1`" },
        secret: { type: "string", "x-reference": "secret", description: "the secret that holds the API key" },
        serverId: { type: "string", pattern: "^[\\w][\\w.-]*$", default: "localhost", description: "the server's ID in the API" },
        ttl: { type: "integer", minimum: 1, maximum: 86400, default: 60, description: "the TTL of a new record, in seconds" },
        timeoutSeconds: { type: "number", minimum: 0.1, maximum: 25, default: 20, description: "how long the requests for one record may take" },
    },
} satisfies OptionsSchema;

interface Options extends ApiOptions {
    secret: string;
    serverId: string;
    ttl: number;
}

interface Zone {
    id: string;
    name: string;
    kind: string;
    soa_edit_api?: string;
    rrsets?: { name: string; type: string; ttl: number; records: { content: string; disabled: boolean }[] }[];
}

// The API replaces all values of a name, so the others are read and written back.
async function changeRecord(api: Api, key: string, options: Options, record: DnsRecord, isWanted: boolean): Promise<void> {
    const call = (method: string, path: string, body?: object): Promise<unknown> => api.json(method, `/api/v1/servers/${options.serverId}/zones${path}`, { "X-API-Key": key }, body);
    let zone: Zone | undefined;
    for (const name of possibleZones(record.name)) {
        const zones = await call("GET", `?zone=${name}.`);
        if (!Array.isArray(zones)) throw api.unexpected();
        zone = (zones as Zone[]).find((z) => z.name.toLowerCase() === `${name}.`);
        if (zone !== undefined) break;
    }
    if (zone === undefined) {
        if (isWanted) throw new Error("PowerDNS has no zone for this name");
        return;
    }

    const name = `${record.name}.`;
    const content = `"${record.value}"`;
    const path = `/${encodeURIComponent(zone.id)}`;
    const details = (await call("GET", `${path}?rrset_name=${name}&rrset_type=TXT`)) as Zone | undefined;
    const rrsets = details?.rrsets;
    if (!Array.isArray(rrsets)) throw api.unexpected();
    const stored = rrsets.find((set) => set.type === "TXT" && set.name.toLowerCase() === name);
    const before = stored?.records ?? [];
    if (before.some((r) => r.content === content) === isWanted) return;
    const records = isWanted ? [...before, { content, disabled: false }] : before.filter((r) => r.content !== content);
    const change = records.length > 0 ? { changetype: "REPLACE", ttl: stored?.ttl ?? options.ttl, records } : { changetype: "DELETE" };
    await call("PATCH", path, { rrsets: [{ name, type: "TXT", ...change }] });
    if (zone.kind !== "Master") return;
    if (isWanted && details?.soa_edit_api === "") {
        console.warn(`the serial of ${zone.name} does not change, so its secondaries may not get the record; run: pdnsutil set-meta ${zone.name} SOA-EDIT-API DEFAULT`);
    }
    // Without it, the secondaries get the record only later.
    await call("PUT", `${path}/notify`).catch((error: unknown) => console.warn(`cannot notify the secondaries: ${(error as Error).message}`));
}

// With SQLite, PowerDNS responds 500 to a write that overlaps another one. Random pauses separate them.
async function setRecord(options: Options, record: DnsRecord, isWanted: boolean): Promise<void> {
    const key = credential(options.secret);
    const api = new Api(options, [key], (body) => (JSON.parse(body) as { error?: string }).error);
    for (let tries = 1; ; tries++) {
        try {
            return await changeRecord(api, key, options, record, isWanted);
        } catch (error) {
            if (tries === TRIES || !(error instanceof StatusError) || error.status !== 500) throw error;
        }
        await new Promise<void>((resolve) => setTimeout(resolve, Math.random() * tries * PAUSE_MS));
    }
}

export function present(ctx: DnsContext<Options>, record: DnsRecord): Promise<void> {
    return setRecord(ctx.options, record, true);
}

export function cleanup(ctx: DnsContext<Options>, record: DnsRecord): Promise<void> {
    return setRecord(ctx.options, record, false);
}
