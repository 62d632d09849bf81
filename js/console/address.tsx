// A route's address, as the router confirms it.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Fields } from './api.js';
import { conclusionOf, explain, type Explained } from './explanation.js';
import { nameOf, namespaceOf } from './kinds.js';
import { versionOf } from './lists.js';
import { examplePath } from './module_test.js';
import type { Chain } from './route_chain.js';
import { hostsOf, stringsOf } from './sites.js';

const MAX_HOSTS = 20;

export function Address({ route, chain }: { route: Fields; chain: Chain }): JSX.Element | null {
    const [found, setFound] = useState<{ url: string; host: string; isOwn: boolean; explained: Explained }>();
    const [pattern = '/'] = stringsOf(route.paths);
    const named = hostsOf(route).length > 0 ? hostsOf(route) : chain.domains.flatMap(d => d.patterns);
    const hosts = named.length === 0 ? [location.hostname] : named.toSorted((a, b) => Number(a[0] === '*') - Number(b[0] === '*')).map(h => h.replace(/^\*\./, 'any.')).filter(h => /^[\w.-]+$/.test(h)).slice(0, MAX_HOSTS);
    const listener = chain.listeners.find(l => l.protocol?.startsWith('http') && !l.missing);
    const method = stringsOf(route.methods).some(m => m === '*' || m === 'GET') ? 'GET' : stringsOf(route.methods)[0];
    const hasSample = listener !== undefined && hosts.length > 0 && !route.when && !/^~|\{\w+:/.test(pattern);
    useEffect(() => {
        let isCurrent = true;
        const ask = async (): Promise<typeof found> => {
            let first: typeof found;
            for (const host of hosts) {
                const url = `${listener!.protocol}://${host}:${listener!.port}${examplePath(pattern)}`;
                const explained = await explain(method, url);
                const isOwn = explained.route?.name === nameOf(route) && explained.namespace === namespaceOf(route);
                if (isOwn) return { url, host, isOwn, explained };
                first ??= { url, host, isOwn, explained };
            }
            return first;
        };
        if (hasSample) ask().then(result => isCurrent && setFound(result), () => undefined);
        return () => void (isCurrent = false);
    }, [hosts.join(), pattern, method, listener?.port, hasSample, versionOf('route'), versionOf('domain')]);
    if (!hasSample) return <p>Matches <span class="mono">{pattern}</span>{named.length > 0 && ` on ${named.join(', ')}`}{route.when ? ', if its conditions hold' : ''}</p>;
    if (found === undefined) return null;
    const { url, host, isOwn, explained } = found;
    if (isOwn) return <p>Served at {method === 'GET' ? <a class="mono" href={url} target="_blank" rel="noreferrer">{url}</a> : <span class="mono">{url}</span>}</p>;
    if (named.length === 0 && explained.namespace !== namespaceOf(route)) return <p class="fault bad" role="status">Unreachable: namespace {namespaceOf(route)} has no <a href="#/domain/new">domain</a>.</p>;
    return <p class="fault" role="status">Not served at <span class="mono">{url}</span>. {conclusionOf(explained, host)}</p>;
}
