// Passes the TXT records of ACME dns-01 challenges to an HTTP endpoint, in the format of lego's httpreq.

import type { DnsContext, DnsRecord, OptionsSchema } from "dgate";
import { Api, credential, type ApiOptions } from "./lib/dns-api";

export const optionsSchema = {
    $schema: "dgate:options",
    description: "DNS provider for ACME: calls an HTTP hook, like lego's `httpreq`.",
    type: "object",
    additionalProperties: false,
    required: ["url"],
    properties: {
        url: { type: "string", pattern: "^https?://[^\\s/?#@]+(/[^\\s?#]*)?$", description: "the URL to which `/present` and `/cleanup` are appended" },
        mode: { type: "string", enum: ["default", "raw"], default: "default", description: "the format of the body" },
        secret: { type: "string", "x-reference": "secret", description: "the secret that holds `USER:PASSWORD` for basic authentication" },
        timeoutSeconds: { type: "number", minimum: 0.1, maximum: 25, default: 20, description: "how long the requests for one record may take" },
    },
} satisfies OptionsSchema;

interface Options extends ApiOptions {
    mode: "default" | "raw";
    secret?: string;
}

async function post(path: string, options: Options, record: DnsRecord): Promise<void> {
    const headers: Record<string, string> = { "Content-Type": "application/json" };
    const hidden: string[] = [];
    if (options.secret !== undefined) {
        const login = credential(options.secret);
        if (!/^[^:]+:./.test(login)) throw new Error(`the secret ${options.secret} must be USER:PASSWORD`);
        headers.Authorization = `Basic ${btoa(login)}`;
        hidden.push(btoa(login), login.slice(login.indexOf(":") + 1));
    }
    const body =
        options.mode === "raw"
            ? { domain: record.host.replace(/^\*\./, ""), token: record.token, keyAuth: record.keyAuthorization }
            : { fqdn: `${record.name}.`, value: record.value };
    await new Api(options, hidden, (text) => text).send("POST", path, headers, JSON.stringify(body));
}

export function present(ctx: DnsContext<Options>, record: DnsRecord): Promise<void> {
    return post("/present", ctx.options, record);
}

export function cleanup(ctx: DnsContext<Options>, record: DnsRecord): Promise<void> {
    return post("/cleanup", ctx.options, record);
}
