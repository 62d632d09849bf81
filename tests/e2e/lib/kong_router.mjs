// A model of Kong 3's router (traditional_compatible), and a generator of files for it.
import { random } from './url_table.mjs';

const isRegex = (path) => path.startsWith('~');

function hostMatches(pattern, host) {
    if (pattern.startsWith('*')) return host.endsWith(pattern.slice(1));
    return pattern.endsWith('*') ? host.startsWith(pattern.slice(0, -1)) : host === pattern;
}

// Kong's default order shifts these values within 32 bits, as JavaScript does, so they can run into each other and into the sign.
function wrapped({ conditions, plainHosts, headers, regex, regexPriority, length }) {
    const low = conditions << 61 | headers << 52 | regexPriority << 19 | length;
    return low < 0 ? [1, 1, 1, low] : [0, plainHosts, regex, low];
}

// Compared element by element; the higher one wins. order: 'original' (the default), 'wrapped' (the same with overflow) or 'strict'.
function priority(route, path, order) {
    const conditions = ['hosts', 'headers', 'paths', 'methods'].filter((key) => route[key] !== undefined).length;
    const plainHosts = +(route.hosts?.every((host) => !host.includes('*')) ?? false);
    const regex = +(path !== undefined && isRegex(path));
    const headers = Object.keys(route.headers ?? {}).length;
    const [regexPriority, length] = regex ? [route.regex_priority ?? 0, 0] : [0, path?.length ?? 0];
    if (order === 'wrapped') return wrapped({ conditions, plainHosts, headers, regex, regexPriority, length });
    const kind = order === 'strict' ? [conditions, plainHosts, headers, regex] : [plainHosts, regex, conditions, headers];
    return [...kind, regexPriority, length];
}

const compare = (a, b) => a.map((n, i) => n - b[i]).find((n) => n !== 0) ?? 0;

// The part of the request's path that a route's path matches; undefined if it does not.
function matched(path, requested) {
    if (path === undefined) return '';
    if (isRegex(path)) return new RegExp(`^${path.slice(1)}`).exec(requested)?.[0];
    return requested.startsWith(path) ? path : undefined;
}

// The matches of a request, the highest priority first, as {route, path, priority, isPartial, upstreamPath}.
// isPartial: the match ends inside a segment.
export function matches(routes, { method, host, path: raw, headers }, order = 'original') {
    const requested = raw.replace(/\/+/g, '/');
    return routes
        .filter((route) => (route.methods?.includes(method) ?? true) && (route.hosts?.some((pattern) => hostMatches(pattern, host)) ?? true)
            && Object.entries(route.headers ?? {}).every(([name, values]) => values.includes(headers[name])))
        .flatMap((route) => (route.paths ?? [undefined]).map((path) => ({ route, path, prefix: matched(path, requested) })))
        .filter((match) => match.prefix !== undefined)
        .map(({ route, path, prefix }) => {
            const rest = route.strip_path ? requested.slice(prefix.length) : requested;
            const isPartial = (/[^/]$/.test(prefix) || /\\d\*$/.test(path)) && /^[^/]/.test(requested.slice(prefix.length));
            return { route, path, priority: priority(route, path, order), isPartial, upstreamPath: rest.startsWith('/') ? rest : `/${rest}` };
        })
        .sort((a, b) => compare(b.priority, a.priority));
}

// The matches of the highest priority. Kong picks any one of them.
export function winners(routes, request, order = 'original') {
    const all = matches(routes, request, order);
    return all.filter((match) => compare(match.priority, all[0].priority) === 0);
}

const WORDS = ['a', 'ab', 'api', 'admin', '7', '42', 'v1', 'a.b'];
const SEGMENTS = ['\\d+', '[a-z]+', '[^/]+', '(?<id>\\w+)', '(a|api)', 'v\\d', 'a.b', '\\d*', 'a[a-z]*'];
const ENDINGS = ['', '', '', '$', '$', '/?$', '/.*', '(/.*)?$', '/.+', '(/|$)(.*)', '/'];
const HOSTS = ['a.example', 'b.example', 'x.a.example', '*.example', '*.a.example', 'a.*', 'x.*'];
const HEADERS = [{ 'x-v': ['2'] }, { 'x-v': ['3'] }, { 'x-v': ['2', '3'] }, { 'x-w': ['1'] }, { 'x-v': ['2'], 'x-w': ['1'] }];
const METHODS = ['GET', 'HEAD', 'POST', 'MOVE'];

// level 0: prefixes, hosts, methods and headers; 1: regular expressions instead of headers; 2: both, also expressions
// that span segments, and priorities that overflow.
export function generator(seed, level) {
    const below = random(seed);
    const pick = (list) => list[below(list.length)];
    const several = (max, make) => [...new Set(Array.from({ length: 1 + below(max) }, make))];
    const join = (max, make) => Array.from({ length: 1 + below(max) }, (_, i) => `/${make().replace('<id>', `<id${i}>`)}`).join('');
    const path = () => {
        if (level === 2 && below(5) === 0) return `~/${pick(WORDS)}${pick(['/.*/admin', '.*7$', '(?!/a)', '/[a-z/]+$'])}`;
        if (level > 0 && below(5) < 2) return `~${join(3, () => (below(2) ? pick(SEGMENTS) : pick(WORDS).replace('.', '\\.')))}${pick(ENDINGS)}`;
        return below(6) === 0 ? '/' : join(2, () => pick(WORDS)) + pick(['', '', '/']);
    };
    const route = (name) => ({
        name,
        strip_path: below(2) === 0,
        regex_priority: level === 2 ? pick([0, 1, 2, 0, 1, 2, -1, 3000]) : below(3),
        ...(below(10) > 0 ? { paths: several(2, path), ...(below(3) === 0 && { hosts: several(2, () => pick(HOSTS)) }) } : { hosts: [pick(HOSTS)] }),
        ...(below(3) === 0 && { methods: several(2, () => pick(METHODS)) }),
        ...(level !== 1 && below(3) === 0 && { headers: pick(HEADERS) }),
    });
    // Half of the requests start like a path of the file, since random ones rarely get deep.
    const request = (routes) => {
        const known = (pick(routes).paths?.[0] ?? '').replace(/^~/, '').replace('[^/]', '').split('/').slice(1).filter(Boolean);
        const segments = below(2) ? known.map((text) => (/^\w+$/.test(text) ? text : pick(WORDS))) : [];
        for (let n = below(3); n > 0; n--) segments.push(pick(WORDS));
        const text = segments.map((word) => (below(20) === 0 ? '//' : '/') + (below(8) === 0 ? word.replace('.', '/') + pick(['', 'x', '7', '.php']) : word)).join('');
        return {
            method: pick([...METHODS, 'GET', 'PROPFIND']),
            host: pick(['a.example', 'b.example', 'x.a.example', 'y.a.example', 'x.example', 'a.test', 'x.test', 'other.test']),
            path: text === '' || below(6) === 0 ? `${text}/` : text,
            headers: { ...(below(3) > 0 && { 'x-v': pick(['2', '2', '3']) }), ...(below(2) && { 'x-w': '1' }) },
        };
    };
    return { below, route, request };
}
