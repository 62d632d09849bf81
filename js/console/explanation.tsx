// Routing explanation: why no route serves a request, and which paths resemble it.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { call, message } from './api.js';
import { linkTo } from './list_page.js';
import { resources } from './lists.js';
import { displayName } from './sites.js';

interface Verdict { namespace: string; name: string; pattern: string; reason: string; detail: string }
export interface Explained { result: string; namespace: string | null; path: string; allow?: string; route: Verdict | null; others: Verdict[] }

const MAX_SIMILAR = 3;
const MAX_CANDIDATES = 10;
const MAX_DISTANCE = 3;
const MAX_COMPARED = 64; // characters of a path

function editDistance(a: string, b: string): number {
    let row = Array.from({ length: b.length + 1 }, (_, i) => i);
    for (let i = 0; i < a.length; i++) {
        const next = [i + 1];
        for (let k = 0; k < b.length; k++) next.push(Math.min(next[k] + 1, row[k + 1] + 1, row[k] + (a[i] === b[k] ? 0 : 1)));
        row = next;
    }
    return row[b.length];
}

export const explain = async (method: string | undefined, url: string): Promise<Explained> => (await call<Explained>('POST', 'route-explain', { method, url })).data;

/** Returns a pattern whose variables and wildcards take the path's own segments. */
function fill(pattern: string, path: string): string {
    const segments = path.split('/');
    return pattern.split('/').flatMap((s, i) => (s === '**' ? segments.slice(i) : /^[{*]/.test(s) ? segments[i] ?? s : s)).join('/');
}

const distanceOf = (a: string, b: string): number =>
    (Math.abs(a.length - b.length) > MAX_DISTANCE ? Infinity : editDistance(a.slice(0, MAX_COMPARED).toLowerCase(), b.slice(0, MAX_COMPARED).toLowerCase()));

/** Asks the router which of the nearest paths this host serves. */
function SimilarPaths({ namespace, method, host, path }: { namespace: string; method?: string; host: string; path: string }): JSX.Element {
    const routes = resources('route', namespace).value.items;
    const [similar, setSimilar] = useState<Verdict[]>([]);
    useEffect(() => {
        const near = [...new Set(routes.flatMap(r => ((r.paths ?? []) as string[]).map(pattern => fill(pattern, path))))].map(each => ({ each, distance: distanceOf(each, path) }))
            .filter(c => c.distance <= MAX_DISTANCE && c.each.startsWith('/')).sort((a, b) => a.distance - b.distance).slice(0, MAX_CANDIDATES);
        void Promise.all(near.map(c => explain(method, `http://${host}${c.each}`).then(e => e.route ?? [], () => [])))
            .then(all => setSimilar([...new Map(all.flat().map(v => [v.name, v])).values()].slice(0, MAX_SIMILAR)));
    }, [routes, path]);
    return <>{similar.map(c => <p>Similar: <span class="mono">{c.pattern}</span> of route <a href={linkTo('route', namespace, c.name)}>{displayName('route', namespace, c.name)}</a></p>)}</>;
}

export function conclusionOf(e: Explained, host: string): string {
    if (e.result === 'no_namespace') return `No domain matches the host ${host}.`;
    if (e.result === 'no_route') return `No route of namespace ${e.namespace} matches ${e.path}.`;
    if (e.result === 'method_not_allowed') return `The path accepts only ${e.allow}.`;
    return e.route ? `Route ${displayName('route', e.route.namespace, e.route.name)} gets this URL, if the request has no further headers.` : `Routing stopped: ${e.result}.`;
}

export function Explanation({ method, host, path }: { method?: string; host: string; path: string }): JSX.Element {
    const [found, setFound] = useState<Explained>();
    const [error, setError] = useState('');
    const ask = (): Promise<void> => explain(method, `http://${host}${path}`).then(e => setFound({ ...e, others: e.others.filter(v => v.reason !== 'host') }), e => setError(message(e)));
    if (found === undefined) return <p><button type="button" class="plain expand" aria-label={`Explain ${path}`} onClick={ask}>Explain</button> {error && <span class="error" role="alert">{error}</span>}</p>;
    return (
        <div class="fault" role="status">
            <p>{conclusionOf(found, host)}</p>
            {found.others.map(v => <p>Route <a href={linkTo('route', v.namespace, v.name)}>{displayName('route', v.namespace, v.name)}</a> <span class="mono">{v.pattern}</span>: {v.detail}</p>)}
            {found.result === 'no_route' && found.others.length === 0 && found.namespace !== null && <SimilarPaths namespace={found.namespace} method={method} host={host} path={found.path} />}
        </div>
    );
}
