// Random sites with a guarded path, and with one more line that does not name its guard.
import { Agent } from 'node:http';
import { withUpstream } from './gateway.mjs';
import { seeded } from './seeded.mjs';

const OFFICE = ['192.0.2.0/24'];
const KEYS = { credentials: 'keys', key: {} };
const SITE_GUARDS = [{}, {}, {}, { access: { allow: ['127.0.0.0/8', ...OFFICE] } }, { access: { deny: ['198.51.100.1'] } }, { auth: KEYS }, { auth: { ...KEYS, optional: true } }];
const PATH_GUARDS = [{ access: { allow: OFFICE } }, { access: { deny: ['127.0.0.1'] } }, { auth: KEYS }, { auth: { ...KEYS, groups: ['staff'] } },
    { auth: { credentials: 'keys', basic: {} } }, { respond: { status: 403, unless: OFFICE } }];
const GUARDED = ['/admin/**', '/admin/**', '/admin/*', '/admin/users', '/{app}/users', '~/admin/[a-z]+', '/admin/api/**'];
const ADDED = ['/admin/api/**', '/admin/users', '/admin/{id}', '/admin/{id:[0-9]+}', '/admin/*', '/admin/**', '/admin*', '~.*\\.php', '~(?i)/ADMIN/.*', '~(?!/admin/).*\\.php',
    '~/[a-z]+/users', '/{app}/api/**', '/shop/**', '/en/**', '/en/**', '/en/**', '/en/*', '/en/admin/**'];
const PLAIN = ['/admin', '/admin/users', '/admin/7', '/admin/a.php', '/admin/api/x', '/shop/users', '/users'];
const PATHS = [...PLAIN, ...PLAIN.map((path) => `/en${path}`)];

function siteOf(seed, [app, other]) {
    const { pick, below } = seeded(seed);
    const site = { namespace: `n${seed}`, policies: pick(SITE_GUARDS), ...(below(5) === 0 ? { '/shop/**': app } : { upstream: app }) };
    const upstream = site.upstream === undefined ? app : undefined;
    site[pick(GUARDED)] = { name: 'guarded', upstream, policies: pick(PATH_GUARDS), stripPath: below(8) === 0 };
    if (below(3) === 0) site['/admin/health'] = { upstream, policies: { access: false, auth: false, respond: false } };
    const pattern = pick(ADDED);
    const rewrites = pattern.endsWith('*') && pattern[0] === '/' ? [{ stripPath: true }, { policies: { rewrite: { path: '/{*}' } } }, { policies: { rewrite: { prefix: '/admin' } } }, { upstream: `${app}/admin`, stripPath: true }] : [];
    const setting = pick([{ maxRequestBody: 1000 }, { upstream: other }, { policies: { compress: {} } }, { policies: { respond: { text: 'fixed' } } }, { policies: { rewrite: { path: '/admin/users' } } }, ...rewrites, ...rewrites]);
    const condition = pick([...(pattern in site ? [] : [{}, {}, {}, {}]), { methods: ['POST'] }, { when: { headers: { 'X-Beta': { regex: 'v[0-9]' } } } }]);
    const line = { name: 'added', upstream, ...setting, ...condition };
    site[pattern] = pattern in site ? [line, site[pattern] === app ? { upstream } : site[pattern]] : line;
    return site;
}

// The same site with fn(block) in place of each block of its paths. fn may return a list.
function mapBlocks(site, fn) {
    const blocks = (value) => [value].flat().flatMap((block) => fn(typeof block === 'string' ? { upstream: block } : block));
    const entries = Object.entries(site).map(([key, value]) => [key, /^[/~]/.test(key) ? blocks(value) : value]);
    return Object.fromEntries(entries.filter(([, value]) => value.length !== 0));
}

export const withoutLine = (site) => mapBlocks(site, (block) => (block.name === 'added' ? [] : block));

// The same site with conditions on its guarded path, which are its own or the site's, and perhaps a path for the other requests.
export function withConditions(site, seed) {
    const { pick, below } = seeded(seed + 1e6);
    const gate = { when: { headers: { 'X-Gate': 'on' } } };
    const condition = pick([{ methods: ['GET'] }, { methods: ['GET', 'PUT'] }, gate, { ...gate, methods: ['GET'] }, { when: { headers: { 'X-Beta': 'v2' } } }]);
    const { upstream = site.upstream, policies } = Object.values(site).flat().find((block) => block.name === 'guarded');
    if (below(6) === 0) return { ...site, methods: ['GET'], [pick(['/**', '/{any}/**', '~.*[0-9]'])]: [{ name: 'rest', upstream, methods: ['POST'] }] };
    const rest = pick([[], [], [{}], [{ policies }], [{ policies }], [{ policies, methods: ['DELETE'] }], [{ policies: { respond: { status: 403 } } }]]);
    const entries = (block) => [{ ...block, ...condition }, ...rest.map((more) => ({ ...block, name: 'rest', policies: undefined, ...more }))];
    return mapBlocks(site, (block) => (block.name === 'guarded' ? entries(block) : block));
}

// The same site with direct settings, and without the added line unless hasLine.
export function directOf(site, hasLine) {
    const lift = ({ policies, ...others }) => ({ ...others, ...policies, ...(policies?.respond?.unless && { respond: undefined, guard: 'closed' }) });
    return lift(mapBlocks(hasLine ? site : withoutLine(site), lift));
}

// Calls fn with the configuration of those sites. Each has the host and the namespace nSEED.
export const withSites = (seeds, fn) => withUpstream((req, res) => res.end(`app ${req.url}`), (app) => withUpstream((req, res) => res.end(`other ${req.url}`), (other) => fn({
    workers: 1,
    namespaces: seeds.map((seed) => ({ name: `n${seed}` })),
    collections: seeds.map((seed) => ({ name: 'keys', namespace: `n${seed}`, visibility: 'private' })),
    sites: Object.fromEntries(seeds.map((seed) => [`http://n${seed}`, siteOf(seed, [app, other])])),
})));

// Resolves to a function that sends each request to the site, without and with a key that is in no group.
export async function clientOf(gateway, seed, paths = PATHS) {
    const { key } = (await gateway.admin('POST', '/api/v1/credential', { namespace: `n${seed}`, collection: 'keys', caller: 'ada' })).json.data;
    const clients = [['GET', {}], ['POST', { 'X-Beta': 'v2' }], ['POST', { 'X-Beta': 'v2', 'X-Api-Key': key }]];
    return async () => {
        const agent = new Agent({ keepAlive: true, maxSockets: 4 });
        const responses = await Promise.all(clients.flatMap(([method, headers], client) => paths.map(async (path) => {
            const { status, text } = await gateway.proxy(path, { method, agent, headers: { Host: `n${seed}`, ...headers } });
            return { client, path, status, text: status === 200 ? text : '', isClosed: text.includes('path_guarded') };
        })));
        agent.destroy();
        return responses;
    };
}
