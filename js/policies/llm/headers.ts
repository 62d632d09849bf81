// The headers that pass between callers and providers.

// With these a caller would send its key, choose the account that pays, or reach another endpoint.
const REMOVED_HEADER = /^((x[-_]|x[-_]goog[-_])?api[-_]key|openai[-_](organization|project)|anthropic[-_](workspace|user[-_]profile)[-_]id|x[-_](http[-_])?method([-_]override)?)$/;

// These name the provider's account, or describe its host, which a client would take for the gateway's.
const HIDDEN_HEADERS = new Set([
    "openai-organization",
    "openai-project",
    "anthropic-organization-id",
    "anthropic-workspace-id",
    "set-cookie",
    "alt-svc",
    "strict-transport-security",
    "nel",
    "report-to",
    "reporting-endpoints",
]);

export const PROVIDER_REQUEST_ID = "X-Provider-Request-Id";

// The earlier name wins: a provider may also echo the gateway's X-Request-Id.
const REQUEST_IDS = ["request-id", "x-amzn-requestid", "apim-request-id", "x-request-id"];

export function cleanRequestHeaders(request: DGateRequest): void {
    const { headers } = request;
    request.removeCredentials();
    request.hideClient();
    for (const name of headers.keys()) {
        // The gateway must be able to read the usage, and the client gets the decoded body anyway.
        if (name === "accept-encoding") headers.set(name, "identity");
        else if (REMOVED_HEADER.test(name)) headers.del(name);
    }
    headers.set("Content-Type", "application/json"); // as a form, the same bytes could name another model
}

export function cleanResponseHeaders(headers: DGateFields): void {
    const names = headers.keys();
    for (const name of names) if (HIDDEN_HEADERS.has(name)) headers.del(name);
    const idName = REQUEST_IDS.find((name) => names.includes(name));
    if (idName !== undefined) headers.set(PROVIDER_REQUEST_ID, headers.get(idName));
}
