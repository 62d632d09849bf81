// Compares two responses, and finds each difference in the import's report.
import { urlOf } from './requests.mjs';

const PER_CONNECTION = /^(connection|upgrade|content-length|x-request-id)$/;

const succeeds = ({ status }) => status >= 200 && status < 300;
const denies = ({ status }) => status === 0 || status >= 400;
const normalized = (url = '') => unescape(url).replace('/y/..', '').replace(/\/+/g, '/');

/** What is compared. nginx's $host lacks the port, and DGate always sends its forwarding headers. */
function viewOf({ status, headers, body }, request, world) {
    const echo = body.startsWith('{"upstream"') && status === 200 ? JSON.parse(body) : undefined;
    const location = headers.location && new URL(headers.location, urlOf(request)).href;
    const view = { status, location, upstream: echo?.upstream, url: echo?.url, file: status === 200 && !echo ? body : undefined };
    for (const name of world.responseHeaders) view[`response header ${name}`] = [...new Set(headers[name]?.toString().split(', '))].join(', ') || undefined;
    for (const name of [...world.requestHeaders, 'host']) {
        view[`request header ${name}`] = echo?.headers[name]?.toLowerCase().replace('::ffff:', '').replace(`${request.host}:${request.port}`, request.host) || undefined;
    }
    return view;
}

function differs(aspect, peer, ours) {
    if (PER_CONNECTION.test(aspect.split(' ').at(-1))) return false;
    if (peer[aspect] === undefined && /request header x-(forwarded|real)|cache-control|vary/.test(aspect)) return false;
    if (/content-type|www-authenticate/.test(aspect)) return false; // each server has its own
    return peer[aspect] !== ours[aspect];
}

/** A name, the line of the report, and the differences that it explains. */
const EXPLANATIONS = [
    ['closed', /is closed/, ({ ours }) => ours.status === 503],
    ['no handler', /empty 200/, ({ peer, ours }) => peer.file === '' && [307, 404, 421].includes(ours.status)],
    ['guard beside return', /guards beside return/, ({ peer, ours }) => succeeds(peer) && !peer.upstream && [401, 403].includes(ours.status)],
    ['decoded slash', /%2F/, ({ aspect, peer, ours }) => aspect === 'url' && peer.url === ours.url.replaceAll('%2F', '/')],
    ['normalized path', /normalized/, ({ request, aspect, peer, ours }) => (aspect === 'url' ? !request.path.endsWith('/a//b') : /location|-uri/.test(aspect)) && normalized(peer[aspect]) === normalized(ours[aspect])],
    ['merged slashes', /repeated slashes/, ({ aspect, peer, ours }) => aspect === 'url' && peer.url.replace(/\/+/g, '/') === ours.url],
    ['444', /status 444/, ({ peer, ours }) => peer.status === 0 && ours.status === 444],
    ['307', /status 307/, ({ request, peer, ours }) => !request.isTls && (ours.status === 307 || (peer.status === 308 && ours.status === 404))],
    ['plain HTTP', /redirected to plain HTTP/, ({ request, ours }) => request.isTls && [0, 307, 401, 404].includes(ours.status)],
    ['leading slash', /leading slash/, ({ peer }) => peer.url === 'malformed'],
    ['header', /compress has|static files/, ({ aspect, peer }) => aspect === 'response header vary' && peer[aspect] === 'Accept-Encoding'],
    ['hidden path', /hidden path/, ({ peer, ours }) => peer.file !== undefined && ours.status === 404],
    ['header', /identity headers/, ({ aspect, peer, ours }) => peer[aspect] === 'forged' && ours[aspect] === undefined],
    ['other spelling', /other spellings/, ({ request, ours }) => !request.path.includes('%2F') && (!request.isPlain || /.\/$/.test(request.path)) && ours.status === 400],
    ['login redirect', /login redirect/, ({ peer, ours }) => ours.status === 302 && peer.location?.split('?')[0] === ours.location.split('?')[0]],
    ['other port', /on its other ports/, ({ ours }) => [0, 404, 421].includes(ours.status)],
    ['address', /does not listen on|listens only on/, ({ ours }) => ours.status === 0],
    ['error of a file', /static files|without proxy_pass or root/, ({ aspect, peer, ours }) => aspect === 'status' && [peer, ours].every(({ status }) => [403, 404, 405].includes(status))],
    ['error of a file', /static files/, ({ peer, ours }) => [peer.status, ours.status].sort().join() === '301,405'],
    ['directory', /without an index/, ({ request, peer, ours }) => peer.location?.includes(`${normalized(request.path).split('?')[0]}/`) && ours.status === 404],
    ['dotfile', /dotfiles/, ({ request, peer, ours }) => /\/\.(?!well-known(\/|$))\w/.test(unescape(request.path)) && !peer.upstream && (!denies(peer) || denies(ours))],
    ['final slash', /final slash by/, ({ peer, ours }) => peer.status === 308 && [301, 404, 405].includes(ours.status)],
    ['method of a file', /all methods but GET/, ({ peer, ours }) => peer.status === 405 && ours.upstream !== undefined],
    ['alias', /whole segments/, ({ ours }) => ours.status === 404],
    ['challenge', /ACME challenges/, ({ request }) => request.isTls && unescape(request.path).includes('/acme-challenge')],
    ['header', /headers of the (requested|named)/, ({ aspect, ours }) => aspect.startsWith('response header') && !ours.upstream],
    ['guarded file', /URL of a guarded file/, ({ request, peer, ours }) => denies(peer) && [301, 302].includes(ours.status) && ours.location.replace(/index\.\w+$/, '') === unescape(urlOf(request))],
    ['port 80', /also opens port 80/, ({ request, peer, ours }) => request.port === 80 && peer.status === 0 && ours.status === 404],
    ['fallback', /accepts HTML/, ({ request, peer, ours }) => request.headers?.accept && peer.file !== undefined && ours.status === 404],
    ['encoded slash', /%2F/, ({ request, peer, ours }) => request.path.includes('%2F') && !(denies(peer) && succeeds(ours))],
    ['line break', /line break/, ({ request, peer, ours }) => request.path.includes('%0A') && !(denies(peer) && succeeds(ours))],
];

function explain(difference, report) {
    if (difference.aspect.includes('header') && report.toLowerCase().includes(`the ${difference.aspect} `)) return 'header';
    return EXPLANATIONS.find(([, line, applies]) => applies(difference) && line.test(report))?.[0];
}

/** The kind of a difference is the name of its explanation, "LEAK" or "UNREPORTED". */
export function differencesOf(request, responses, world, report) {
    const [peer, ours] = responses.map((response) => viewOf(response, request, world));
    const aspects = Object.keys(peer).filter((aspect) => differs(aspect, peer, ours));
    return (aspects[0]?.includes('header') ? aspects : aspects.slice(0, 1)).map((aspect) => {
        const kind = explain({ request, aspect, peer, ours }, report) ?? (denies(peer) && succeeds(ours) ? 'LEAK' : 'UNREPORTED');
        const sent = `${request.method} ${urlOf(request)} from ${request.address} ${request.servername ?? Object.keys(request.headers ?? {})}`;
        return { kind, text: `${kind}: ${sent.trim()}: ${aspect} ${peer[aspect]} became ${ours[aspect]}` };
    });
}
