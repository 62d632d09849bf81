// node:http and node:https: the client, over fetch().

import { failing, type Options } from "../runtime";
import { Agent } from "./agent";
import { ClientRequest } from "./client_request";
import { validateHeaderName, validateHeaderValue } from "./headers";
import { IncomingMessage } from "./incoming_message";

declare function require(name: string): { METHODS: string[]; STATUS_CODES: Record<number, string> };

const { METHODS, STATUS_CODES } = require("unenv/node/internal/http/constants");

function moduleOf(name: string, OwnAgent: new (options?: Options) => Agent): object {
    const request = (...args: unknown[]): ClientRequest => new ClientRequest(`${name}:`, args, module.globalAgent);
    const module = {
        Agent: OwnAgent,
        globalAgent: new OwnAgent(),
        request,
        get: (...args: unknown[]) => request(...args).end(),
        createServer: failing(`node:${name}.createServer`),
        Server: failing(`node:${name}.Server`),
    };
    return module;
}

class SecureAgent extends Agent {
    override protocol = "https:";
    override defaultPort = 443;
}

export const https = moduleOf("https", SecureAgent);

export const http = Object.assign(moduleOf("http", Agent), {
    ClientRequest,
    IncomingMessage,
    OutgoingMessage: failing("node:http.OutgoingMessage"),
    ServerResponse: failing("node:http.ServerResponse"),
    METHODS,
    STATUS_CODES,
    maxHeaderSize: 16384,
    validateHeaderName,
    validateHeaderValue,
});
