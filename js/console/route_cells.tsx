// Cells of the route list: paths, guards, the target, and a site's certificate.
import type { JSX } from 'preact';
import type { Fields, Json } from './api.js';
import { resolve } from './backends.js';
import { expiryOf, stateOf, type Certificate } from './certificate_state.js';
import { earlyHealthOf, healthOf } from './faults.js';
import { AccessTag } from './indicators.js';
import { namespaceOf } from './kinds.js';
import { keyOf, resources } from './lists.js';
import { routeStatuses, type RouteStatus } from './route_status.js';
import { findRoute, hostsOf, isHashedModule, isOfSite, moduleNamesOf, stringsOf } from './sites.js';

const URLS_SHOWN = 3;
const FALLBACK_TAG = 'fallback-route:';

/** Shows the path of a site's file. Without one, leaves out the names that a site generated: the route's own, and those with a hash. */
const moduleNames = (route: Fields, v: Json | undefined, status?: RouteStatus): string =>
    moduleNamesOf(v).flatMap(name => status?.moduleFiles?.[name] ?? (!isOfSite(route) || (name !== route.name && !isHashedModule(name)) ? name : [])).join(', ');

const breakable = (path: string): JSX.Element[] => path.split(/(?=\/)/).map(segment => <>{segment}<wbr /></>);

/** What a route matches, apart from what its title says. */
export function Match({ route, site }: { route: Fields; site?: string }): JSX.Element {
    const methods = stringsOf(route.methods).filter(m => m !== '*');
    const isTitled = isOfSite(route, site);
    const when = Object.values((route.when ?? {}) as Fields).flatMap(source => (Array.isArray(source) ? source as string[] : Object.keys(source as Fields)));
    const conditions = [...isTitled ? methods : stringsOf(route.hosts), ...when];
    return (
        <div class="match">
            {!isTitled && stringsOf(route.paths).map((path, i) => <div class="mono">{i === 0 && methods.length > 0 && <span class="faint">{methods.join(', ')} </span>}{breakable(path)}</div>)}
            {conditions.length > 0 && <div class="details">only for {conditions.join(', ')}</div>}
        </div>
    );
}

export const Guards = ({ route, status }: { route: Fields; status?: RouteStatus }): JSX.Element => <><AccessTag status={status} /><div class="details">{moduleNames(route, route.guards, status)}</div></>;

function upstreamsOf(route: Fields, reference: string, find: typeof healthOf): string {
    const health = find(resolve(namespaceOf(route), reference)!);
    if (!health) return `service ${reference}`;
    const urls = health.urls.map(u => u.url.replace(/^http:\/\//, '') + (u.backup ? ' (backup)' : ''));
    return health.discovery?.target ?? urls.slice(0, URLS_SHOWN).join(', ') + (urls.length > URLS_SHOWN ? ` and ${urls.length - URLS_SHOWN} more` : '');
}

/** Describes the targets that the server reports, apart from modules. */
export const targetsOf = (route: Fields, status: RouteStatus | undefined, find = healthOf): string[] => (status?.targets ?? []).filter(t => !t.module).map(t => {
    const owner = t.inherited ? resources('namespace').value.items.find(n => n.name === route.namespace) : route;
    const { to, scheme, host, port, path, prefix, root } = ((owner?.policies as Fields | undefined)?.[t.policy ?? ''] ?? {}) as Record<string, string | undefined>;
    if (t.policy === 'redirect') return `redirect to ${to ?? [scheme && `${scheme}://`, host, port && `:${port}`, path ?? prefix].join('')}`;
    if (t.service === undefined) return t.policy === 'static' ? `folder ${root}` : t.policy ?? `status ${t.status}${t.weight === undefined ? '' : ` (${t.weight})`}`;
    const label = t.percent !== undefined ? `canary (${t.percent} %): ` : t.weight !== undefined ? `${t.service} (${t.weight}): ` : '';
    return label + upstreamsOf(route, t.service, find);
});

export function Target({ route, status }: { route: Fields; status?: RouteStatus }): JSX.Element | null {
    const [targets, modules] = [targetsOf(route, status, earlyHealthOf), status?.targets?.filter(t => t.module) ?? []];
    if (targets.length === 0 && modules.length === 0) return status ? <span class="faint">none</span> : null;
    const fallbackName = stringsOf(route.tags).find(tag => tag.startsWith(FALLBACK_TAG))?.slice(FALLBACK_TAG.length);
    const fallback = fallbackName && findRoute(namespaceOf(route), fallbackName);
    return (
        <>
            {targets.map(t => <div>{breakable(t)}</div>)}
            {modules.length > 0 && <div class={targets.length > 0 ? 'details' : ''}>{modules.length > 1 ? `${modules.length} modules` : 'module'} {moduleNames(route, modules.map(m => m.module!), status)}</div>}
            {fallback && <div class="details">may pass on to {targetsOf(fallback, routeStatuses.value.get(keyOf(namespaceOf(route), fallbackName))).join(', ') || fallbackName}</div>}
        </>
    );
}

/** Indexes the certificates of domains by namespace and host. A site's domain is named after its host. */
export function certificatesByHost(all: Certificate[] = []): Map<string, Certificate> {
    const ofDomains = all.filter(c => c.kind === 'domain');
    return new Map([
        ...ofDomains.flatMap(c => [...c.names ?? [], ...c.uncoveredHosts ?? []].map(host => [keyOf(c.namespace!, host), c] as const)),
        ...ofDomains.map(c => [keyOf(c.namespace!, c.name.replace(/^_/, '*')), c] as const),
    ]);
}

/** The worst state among the certificates of a route's hosts. */
export function SiteCertificate({ route, certificates }: { route: Fields; certificates: Map<string, Certificate> }): JSX.Element | null {
    const find = (host: string): Certificate | undefined => certificates.get(keyOf(namespaceOf(route), host));
    const all = hostsOf(route).flatMap(host => find(host) ?? find(host.replace(/^[^.]+/, '*')) ?? []);
    const worst = all.find(c => stateOf(c)[1] === 'bad') ?? all.find(c => c.problem) ?? all[0];
    if (worst === undefined) return null;
    const [text, level] = stateOf(worst);
    return <a class={`tag ${level}`} href="#/certificates" title={worst.failure?.error ?? expiryOf(worst)}>certificate: {text}</a>;
}
