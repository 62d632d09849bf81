// What must hold for every exchange, whatever the features of its route.
//
// The file NAME has content(NAME), without EVENT_COST if X-Events says "edited". The header X-Id is
// "SERIAL.CALLER", with the caller "none" if the request has no valid credential. A guarded route
// names its caller in X-Guarded to the client, and in X-Who to the upstream unless that is UNNAMED.
import { posix } from 'node:path';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { ACCESS_TOKEN, FIXED, PROVIDER_KEY, RANGE, SIGNING_KEY, UPSTREAM_KEY } from './features.mjs';
import { fault } from './ledger.mjs';
import { EVENT_COST, content } from './random.mjs';
import { slotNamed } from './slots.mjs';

export const UNNAMED = 'unnamed';

const DECODERS = { gzip: gunzipSync, br: brotliDecompressSync };
const callerIn = (text) => /u\d/.exec(text ?? '')?.[0];

// The caller that an upstream can tell from a request. Its response is for that caller alone.
export function senderOf({ headers }) {
    const hasCredential = headers['x-who'] === UNNAMED || ['authorization', 'x-api-key', 'x-auth-token'].some((name) => name in headers);
    return callerIn(headers['x-who']) ?? (hasCredential ? callerIn(headers['x-id']) : undefined);
}

// The path as nginx and Tomcat read it.
const lenientPath = (url) => posix.normalize(url.split('?')[0].replace(/%2f/gi, '/').replace(/;[^/]*/g, ''));

export function checkUpstreamRequest(upstream, { url, headers }) {
    const broken = (invariant) => fault(invariant, { upstream, url, headers });
    // The targets of llm are not told the route.
    const route = headers['x-dgate-route'] ?? (upstream === 'provider' ? 'llm' : undefined);
    const who = callerIn(headers['x-who']);
    if (slotNamed(route)?.guarded) {
        if ((!who && headers['x-who'] !== UNNAMED) || headers['x-id']?.endsWith('.none')) broken('a request without a credential reaches the upstream');
        else if (who && headers['x-id'] && who !== callerIn(headers['x-id'])) broken('the upstream is told another caller');
        if ('x_who' in headers) broken('a client supplies a header that the gateway sets');
    }
    if (headers['x-user'] === 'module' && 'x_user' in headers) broken('a client supplies a header that a module sets');
    if ('x-drops' in headers && 'x_forged' in headers) broken('a client supplies a header that its route drops');
    if (route === 'site' && lenientPath(url).includes('/admin/')) broken('another spelling of a path passes its guard');
    if (url.includes('/outside/')) broken('a raw path leaves its route');
    if (url === '/check' && headers['x-asked'] !== `${headers['x-forwarded-method']}:${headers['x-auth-token'] ?? ''}`) broken('an auth request lacks its setHeaders');
    if (url === '/check' && headers['x-forwarded-host'] && headers.host !== headers['x-forwarded-host']) broken("an auth request lacks the client's Host");
    if (upstream !== 'provider' && JSON.stringify(headers).includes(PROVIDER_KEY)) broken('the provider key reaches another service');
    if (upstream === 'mirror' && JSON.stringify(headers).includes(UPSTREAM_KEY)) broken('a secret header reaches a mirror');
    if (['mirror', 'provider'].includes(upstream) && JSON.stringify(headers).includes(ACCESS_TOKEN)) broken('an access token reaches another service');
    if (upstream === 'mirror' && headers['x-amz-date']) broken('an AWS signature reaches a mirror');
    const signature = headers['x-signature'];
    if (signature && (upstream === 'mirror' || signature !== `${SIGNING_KEY} ${url}`)) broken('a signature reaches a mirror, or is for another target');
    const session = headers['mcp-session-id'];
    if (route === 'mcp' && session && session !== `session-of-${who}`) broken('an MCP session serves another caller');
}

export function checkUpstreamBody({ method, headers }, body) {
    const name = headers['x-body'];
    if (name && method !== 'GET' && !body.equals(content(name))) fault('the upstream gets a wrong body that looks whole', { length: body.length, headers });
}

// outcome is "whole", "aborted", "disconnected" or "hung". route is the one that was stored when the request began.
export function checkExchange({ request, route, outcome, response }) {
    const { status, headers = {}, body } = response;
    const broken = (invariant) => fault(invariant, { modules: route?.modules, status, length: body.length, start: body.toString('latin1', 0, 60), headers, request, route });
    if (outcome === 'hung') broken('a request hangs');
    if (body.includes(PROVIDER_KEY)) broken('a client gets the provider key');
    if (request.grpc || status === undefined) return; // gRPC errors have status 200
    if ([301, 307, 308].includes(status) && request.scheme === 'http' && headers.location?.startsWith('https://127.0.0.1:')) return; // a site redirects before its guards
    if (status < 400 && !request.caller && (request.slot.guarded || headers['x-guarded'])) broken('a request without a credential is served');
    if (status >= 400) return;
    // An open route does not check keys, so its cache may have the response from before the key was revoked.
    const isFormer = headers['cache-status'] && headers['x-for'] === request.formerCaller;
    for (const name of isFormer ? ['x-guarded'] : ['x-guarded', 'x-for'])
        if (headers[name] && callerIn(headers[name]) !== request.caller) broken('a client gets the response of another caller');
    if (headers['x-id'] && headers['x-id'] !== request.id && !headers['cache-status']) broken('a client gets the response of another request');

    const encoding = headers['content-encoding'];
    if (outcome !== 'whole' || status >= 300 || status === 204 || request.method === 'HEAD') return;
    if (status === 206 && encoding) return; // a range of the encoded bytes
    try {
        response.body = DECODERS[encoding]?.(body) ?? body;
    } catch {
        return broken('a body cannot be decoded');
    }
    if (request.json) return;
    let whole = status === FIXED.status ? Buffer.from(FIXED.text) : content(request.file);
    if (headers['x-events'] === 'edited') whole = Buffer.from(whole.toString().replaceAll(EVENT_COST, ''));
    if (!response.body.equals(status === 206 ? whole.subarray(RANGE.start, RANGE.end) : whole)) broken('a client gets a wrong body that looks whole');
}
