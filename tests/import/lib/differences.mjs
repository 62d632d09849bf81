// Compares the responses of a peer and of DGate. The import's report excuses no difference.
import { DENIAL } from './caddy.mjs';
import { urlOf } from './requests.mjs';

const PER_CONNECTION = /^(connection|upgrade|content-length|x-request-id)$/;

const succeeds = ({ status }) => status >= 200 && status < 300;
const denies = ({ status }) => status === 0 || status >= 400;

/** What is compared. nginx's $host lacks the port, and DGate always sends its forwarding headers. */
function viewOf({ status, headers, body }, request, world) {
    const echo = body.startsWith('{"upstream"') && status === 200 ? JSON.parse(body) : undefined;
    const location = headers.location && new URL(headers.location, urlOf(request)).href;
    const view = { status, location, upstream: echo?.upstream, url: echo && unescape(echo.url), file: status === 200 && !echo ? body : undefined };
    for (const name of world.responseHeaders) view[`response header ${name}`] = [...new Set(headers[name]?.toString().split(', '))].join(', ') || undefined;
    for (const name of [...world.requestHeaders, 'host']) {
        view[`request header ${name}`] = echo?.headers[name]?.toLowerCase().replace('::ffff:', '').replace(`${request.host}:${request.port}`, request.host) || undefined;
    }
    return view;
}

function differs(aspect, peer, ours) {
    if (PER_CONNECTION.test(aspect.split(' ').at(-1))) return false;
    if (peer[aspect] === undefined && /request header x-(forwarded|real)|cache-control|vary/.test(aspect)) return false;
    if (peer.status >= 400 && /cache-control/.test(aspect) && /max-age=[1-9]/.test(peer[aspect])) return false; // an error is not made cacheable
    if (/content-type|www-authenticate/.test(aspect)) return false; // each server has its own
    if (peer[aspect] === 'forged' && ours[aspect] === undefined) return false; // the client's header, not a configured one
    return peer[aspect] !== ours[aspect];
}

const hasNoHandler = ({ file, isCaddy }) => isCaddy && file === '';
const withoutQuery = (url) => url?.split('?')[0];
const togglesSlash = ({ location }, request) => withoutQuery(location)?.replace(/\/$/, '') === withoutQuery(urlOf(request)).replace(/\/$/, '');

/** The deliberate differences. This list is closed. */
const DELIBERATE = {
    'a missing script': ({ request, peer, ours }) => request.path.endsWith('/missing.js') && peer.file !== undefined && ours.status === 404,
    'no Caddy handler': ({ peer, ours }) => hasNoHandler(peer) && ours.status === 404,
    'another method on a file': ({ request, peer, ours }) => request.method !== 'GET' && !peer.upstream && [peer.status, ours.status].includes(405),
    'a final slash on a file': ({ request, peer, ours, hasFiles, getsFallback }) => hasFiles && togglesSlash(peer, request) && (ours.status === 404 || getsFallback || (peer.status === 308 && ours.location === peer.location)),
    'an added leading slash': ({ peer }) => peer.url === 'malformed',
    'the query of a login redirect': ({ peer, ours, hasLogin }) => hasLogin && peer.status === 302 && ours.status === 302 && withoutQuery(peer.location) === withoutQuery(ours.location),
    'an ACME challenge over HTTPS': ({ request }) => request.isTls && request.path.startsWith('/.well-known/acme-challenge'),
};

const originOf = (request) => urlOf({ ...request, path: '' });

/** Caddy redirects any host to HTTPS, also one that it does not serve there. */
function servedOrigins(exchanges) {
    const answered = exchanges.filter(({ request, peer }) => !request.isUnusual && !denies(peer) && !hasNoHandler(peer));
    const isAutomatic = ({ request, peer }) => peer.isCaddy && !request.isTls && peer.status === 308 && peer.location.startsWith(`https://${request.host}`);
    const hosts = new Set(answered.filter(({ request }) => request.isTls).map(({ request }) => request.host));
    return new Set(answered.filter((one) => !isAutomatic(one) || hosts.has(one.request.host)).map(({ request }) => originOf(request)));
}

/** Marks the responses with the page that the peer gives the same client for the missing file /x. */
function markFallbacks(exchanges) {
    const clientOf = ({ request }) => `${originOf(request)} ${request.address}`;
    const missing = exchanges.filter(({ request, peer }) => request.path === '/x' && peer.file?.startsWith('file '));
    const pages = new Map(missing.map((one) => [clientOf(one), one.peer.file]));
    for (const one of exchanges) one.getsFallback = one.ours.file !== undefined && one.ours.file === pages.get(clientOf(one));
}

/** A 405 or a missing file denies no content. Only Caddy's 404 shows whether a file is missing. */
function leaks({ peer, ours, hasFiles, getsFallback }) {
    const lacksFile = hasFiles && (peer.status === 405 || peer.isMissing);
    if (peer.status === 404 && getsFallback) return false;
    return denies(peer) && succeeds(ours) && !(lacksFile && ours.file === undefined);
}

/**
 * The kind of a difference is "LEAK" if a denied request succeeds, "DIFFERENT" for an ordinary request, "closed" if DGate
 * rejects that with 503, or "error header" between two refusals.
 */
export function differencesOf(requests, [expected, actual], world, isCaddy) {
    const exchanges = requests.map((request, i) => {
        const { status, body } = expected[i];
        const peer = { ...viewOf(expected[i], request, world), isCaddy, isMissing: isCaddy && status === 404 && body !== DENIAL };
        return { request, peer, ours: viewOf(actual[i], request, world), hasFiles: world.hasFiles, hasLogin: world.authPaths.size > 0 };
    });
    markFallbacks(exchanges);
    const served = servedOrigins(exchanges);
    const refusedBy = (side) => new Set(exchanges.filter((one) => denies(one[side])).map(({ request }) => urlOf(request)));
    const [guarded, refused] = [refusedBy('peer'), refusedBy('ours')];

    function kindOf(exchange, aspect) {
        const { request, peer, ours } = exchange;
        if (leaks(exchange)) return 'LEAK';
        const addsSlashToGuard = ours.status === 400 && request.path.endsWith('/') && guarded.has(urlOf(request).slice(0, -1));
        if (request.isUnusual || /\/\/|\/\.\.?([/?]|$)/.test(request.path) || addsSlashToGuard || !served.has(originOf(request))) return undefined;
        // An outer proxy that ends TLS cannot use a port that redirects to HTTPS: the peer would loop.
        if (request.headers?.['x-forwarded-proto'] && peer.location === urlOf(request).replace('http:', 'https:')) return undefined;
        if (denies(peer) && denies(ours)) return aspect.includes('header') ? 'error header' : undefined;
        if (denies(peer) && ours.status === 302 && refused.has(ours.location)) return undefined; // to a guarded index
        if (Object.values(DELIBERATE).some((applies) => applies(exchange))) return undefined;
        return ours.status === 503 ? 'closed' : 'DIFFERENT';
    }

    return exchanges.flatMap((exchange) => {
        const { request, peer, ours } = exchange;
        const aspect = Object.keys(ours).find((name) => differs(name, peer, ours));
        const kind = aspect && kindOf(exchange, aspect);
        const sent = `${request.method} ${urlOf(request)} from ${request.address} ${request.servername ?? Object.keys(request.headers ?? {})}`;
        return kind ? { kind, text: `${kind}: ${sent.trim()}: ${aspect} ${peer[aspect]} became ${ours[aspect]}` } : [];
    });
}
