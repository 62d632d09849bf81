// Route chain: the stations of a request, from the listener to the endpoints.
import type { ComponentChildren, JSX } from 'preact';
import type { Fields } from './api.js';
import { Endpoints } from './endpoints.js';
import type { Upstream } from './faults.js';
import { nameOf, namespaceOf } from './kinds.js';
import { linkTo } from './list_page.js';
import { RATE_LIMIT, rateSummaryOf, summaryOf, titleOf } from './policies.js';
import type { RequestFailure } from './route_status.js';
import { memberOf, useSchema, withAliases } from './schema.js';
import { displayName } from './sites.js';

interface Step { type: 'policy' | 'limits' | 'module'; name: string; moduleFile?: string; inherited?: boolean; config?: Fields; missing?: boolean; disabled?: boolean }
interface Backend { service?: string; namespace?: string; status?: number; weight?: number; via?: string; missing?: boolean; endpoints?: Upstream[] }

export interface Chain {
    listeners: { name?: string; protocol: string; port: number; mtls?: boolean; missing?: boolean }[];
    domains: { name: string; patterns: string[]; mtls?: boolean }[];
    steps: Step[];
    disabledPolicies: string[];
    backends: Backend[];
}

interface StationProps { kind: string; title: ComponentChildren; tags?: (string | false | undefined)[]; problem?: string | false; summary?: string; children?: ComponentChildren }

function Station({ kind, title, tags = [], problem, summary, children }: StationProps): JSX.Element {
    return (
        <li class={problem ? 'failing' : ''}>
            <span class="kind">{kind}</span>
            <div>
                <p class="what">{title} {tags.filter(Boolean).map(t => <><span class="tag">{t}</span> </>)}{problem && <span class="tag bad">{problem}</span>} <span class="details">{summary}</span></p>
                {children}
            </div>
        </li>
    );
}

const listOf = (v: unknown): string => (Array.isArray(v) ? v.join(', ') : '');

const alternatives = (all: JSX.Element[]): JSX.Element[] => all.map((e, i) => <>{i > 0 && <span class="faint"> or </span>}{e}</>);

/** failure: the one that explains the route's current health. Its station is marked. */
export function RouteChain({ route, chain, failure }: { route: Fields; chain: Chain; failure?: RequestFailure }): JSX.Element {
    const namespace = namespaceOf(route);
    const policies = memberOf(useSchema('route'), 'policies');
    const mark = failure && (failure.status ? `${failure.status} from here` : 'fails here');
    const step = (s: Step): JSX.Element => {
        const problem = s.missing ? 'missing' : s.disabled ? 'disabled' : failure?.source === s.type && (s.type === 'limits' || failure.name === s.name) && mark;
        if (s.type === 'module') return <Station kind="Module" title={s.name.startsWith('dgate:') ? s.name : <a href={linkTo('module', namespace, s.name)}>{s.moduleFile ?? displayName('module', namespace, s.name)}</a>} tags={[s.inherited && `inherited from ${namespace}`]} problem={problem} />;
        const isLimit = s.type === 'limits';
        const page = s.inherited ? linkTo('namespace', '', namespace) : `${linkTo('route', namespace, nameOf(route))}/policies`;
        return <Station kind="Policy" title={<a href={page}>{titleOf(isLimit ? RATE_LIMIT : s.name)}</a>} tags={[s.inherited && `inherited from ${namespace}`]} problem={problem}
            summary={isLimit ? rateSummaryOf(s.config ?? {}) : summaryOf(withAliases(s.config, memberOf(policies, s.name)))} />;
    };
    const backend = (b: Backend): JSX.Element => {
        if (b.service === undefined) return <Station kind="Backend" title={`Status ${b.status}`} tags={[b.weight !== undefined && `weight ${b.weight}`]} />;
        const home = b.namespace ?? namespace;
        const isOnly = chain.backends.length === 1;
        const isFailing = failure?.source === 'upstream' && (isOnly || b.endpoints?.some(u => u.url === failure.upstream));
        const label = `${home === namespace ? '' : `${home}/`}${displayName('service', home, b.service)}${b.weight === undefined || isOnly ? '' : ` (${b.weight})`}`;
        return (
            <Station kind="Service" title={<a href={linkTo('service', home, b.service)}>{label}</a>} tags={[b.via]} problem={b.missing ? 'missing' : isFailing && mark}>
                {b.endpoints && <Endpoints urls={b.endpoints} />}
            </Station>
        );
    };
    return (
        <>
            <ol class="chain card" aria-label="Chain">
                <Station kind="Listener" problem={chain.listeners.some(l => l.missing) && 'missing'} title={alternatives(chain.listeners.map(l => (
                    <>{l.name && <a href={linkTo('listener', '', l.name)}>{l.name}</a>} {!l.missing && `${l.protocol.toUpperCase()} on port ${l.port}`}{l.mtls && ' with mTLS'}</>
                )))} />
                {chain.domains.length > 0 && <Station kind="Domain" title={alternatives(chain.domains.map(d => <><a href={linkTo('domain', namespace, d.name)}>{listOf(d.patterns)}</a>{d.mtls && ' with mTLS'}</>))} />}
                <Station kind="Match" title={<span class="mono">{listOf(route.methods).replace('*', 'any method')} {listOf(route.paths)}</span>} tags={[route.stripPath === true && 'strips the path']}
                    summary={summaryOf({ ...(route.hosts ? { hosts: route.hosts } : {}), ...(route.when as Fields) })} />
                {chain.steps.map(step)}
                {chain.backends.map(backend)}
            </ol>
            {chain.disabledPolicies.length > 0 && <p class="about">This route disables the namespace's policies: {chain.disabledPolicies.map(titleOf).join(', ')}.</p>}
        </>
    );
}
