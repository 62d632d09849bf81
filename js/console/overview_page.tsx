// Overview, the landing page: what needs attention, and the traffic.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { selectedNamespace } from './account.js';
import { canWriteAnywhere, get, type ApiResponse } from './api.js';
import { cluster, refreshCluster } from './nodes.js';
import { ErrorBox } from './components.js';
import { StatusCode, Warnings } from './indicators.js';
import { Attempts, RetryOrder } from './job_failure.js';
import { ago } from './format.js';
import { kindOf } from './kinds.js';
import { linkTo } from './list_page.js';
import { permittedPaths, poll, resources, versionOf } from './lists.js';
import type { RequestFailure } from './route_status.js';
import { SourceObject } from './source.js';
import { Traffic } from './traffic.js';
import { queryOf, usePolled } from './use_api.js';
import { displayName, displayText, isTargetOnly } from './sites.js';

interface Finding {
    check: string;
    severity: 'error' | 'warning' | 'info';
    kind: string;
    namespace?: string;
    name?: string;
    node?: string;
    message: string;
    hint?: string;
    sourceObject?: string;
    failure?: RequestFailure;
    related?: Finding[];
    job?: string;
    failedAt?: string;
    nextAttemptAt?: string;
}

const POLL_MS = 5000;
const FIRST_FINDINGS = 20;
const FIRST_RELATED = 6;
const ROUTE_HEALTH = ['route_failing', 'route_rejecting', 'route_degraded'];
const COUNTED_KINDS = ['route', 'service', 'module', 'domain'];
const CLI_HINT = 'see dgate'; // the finding's link replaces such a hint
const LEVELS = { error: 'bad', warning: 'poor', info: 'unknown' };

/** Returns the text and the address of the page that explains a finding. */
function subjectOf(f: Finding): [string, string] {
    if (f.check === 'unmatched_requests') return ['Requests without a route', '#/failures/unmatched'];
    if (f.check === 'tls_handshakes_failing') return ['TLS handshakes', '#/failures/unmatched'];
    if (f.check.startsWith('certificate_') || f.job === 'acme') return [`Certificate of ${f.kind} ${f.name ?? ''}`, '#/certificates'];
    if (f.kind === 'cluster') return [(f.node ?? f.name) ? `Node ${f.node ?? f.name}` : 'Cluster', '#/cluster'];
    if (f.kind === 'container') return [`Container ${f.name}`, '#/route'];
    if (kindOf(f.kind) && f.name) return [`${f.kind[0].toUpperCase()}${f.kind.slice(1)} ${displayName(f.kind, f.namespace, f.name)}`, linkTo(f.kind, f.namespace ?? '', f.name)];
    return ['Server', '#/stats'];
}

/** What else fails for the same cause. A site's route stands for its service. */
function Related({ of }: { of: Finding }): JSX.Element {
    const [showAll, setShowAll] = useState(false);
    const related = of.related ?? [];
    const isNamed = (f: Finding, kind: string, like: Finding): boolean => f.kind === kind && f.namespace === like.namespace && f.name === like.name;
    const own = related.filter(f => isNamed(f, of.kind, of));
    const others = related.filter(f => !own.includes(f) && !(f.kind === 'service' && related.some(r => isNamed(r, 'route', f))));
    const links = [...new Map(others.map(f => [subjectOf(f)[1], f]))];
    const shown = showAll ? links : links.slice(0, FIRST_RELATED);
    return (
        <>
            {own.map(f => <p>{displayText(f.message, f.namespace)}</p>)}
            {links.length > 0 && <p>Affects: {shown.map(([link, f], i) => <>{i > 0 && ', '}<a href={link}>{subjectOf(f)[0]}</a>{f.sourceObject && ' '}<SourceObject of={f.sourceObject} /></>)}
                {shown.length < links.length && <button type="button" class="plain" onClick={() => setShowAll(true)}>and {links.length - shown.length} more</button>}</p>}
        </>
    );
}

function Item({ f }: { f: Finding }): JSX.Element {
    const [subject, link] = subjectOf(f);
    return (
        <li>
            <span class={`dot ${LEVELS[f.severity]}`} role="img" aria-label={f.severity} />
            <div>
                <p class="what"><a href={link}>{subject}</a> <span class="faint">{[f.namespace !== 'default' && f.namespace, f.kind !== 'cluster' && f.node && `node ${f.node}`].filter(Boolean).join(', ')}</span> <SourceObject of={f.sourceObject} /></p>
                <p>{displayText(f.message, f.namespace)}</p>
                {f.failure && <p class="details">Last failure: <time dateTime={f.failure.time} title={f.failure.time}>{ago(f.failure.time)}</time></p>}
                <Related of={f} />
                {f.job && <p class="details">{f.job} <Attempts of={f} /></p>}
                {f.hint && !f.hint.startsWith(CLI_HINT) && <p class="details">{f.hint}</p>}
            </div>
            {f.failure && <StatusCode status={f.failure.status} />}
            {f.job === 'acme' && f.nextAttemptAt && <RetryOrder namespace={f.namespace!} name={f.name!} />}
        </li>
    );
}

function Findings({ label, data, count = 0, none }: { label: string; data: Finding[]; count?: number; none: string }): JSX.Element {
    const [showAll, setShowAll] = useState(false);
    const shown = showAll ? data : data.slice(0, FIRST_FINDINGS);
    if (data.length === 0) return <p class="card name"><span class="dot good" />{none}</p>;
    return (
        <>
            <ul class="items" aria-label={label}>{shown.map(f => <Item f={f} />)}</ul>
            {shown.length < data.length ? <p><button type="button" onClick={() => setShowAll(true)}>Show {data.length - shown.length} more</button></p>
                : count > data.length && <p class="about">{count - data.length} more are not listed.</p>}
        </>
    );
}

/** The checks of `dgate doctor` that "Needs attention" lacks. */
function ConfigurationCheck({ query, known }: { query: string; known: Finding[] }): JSX.Element {
    const [result, setResult] = useState<ApiResponse<Finding[]>>();
    const [error, setError] = useState<unknown>();
    const run = (): Promise<void> => get<Finding[]>(`doctor?${query}`).then(r => { setResult(r); setError(undefined); }, setError);
    const keyOf = (f: Finding): string => [f.check, f.kind, f.namespace, f.name].join('\n');
    const shown = new Set(known.flatMap(f => [f, ...f.related ?? []]).map(keyOf));
    const others = result?.data.filter(f => !shown.has(keyOf(f)) && !ROUTE_HEALTH.includes(f.check));
    return (
        <section>
            <div class="sub"><h2>Likely mistakes</h2><button type="button" onClick={run}>Check the configuration</button></div>
            {error !== undefined && <ErrorBox error={error} />}
            {others ? <Findings label="Likely mistakes" data={others} count={(result!.count ?? 0) - result!.data.length + others.length} none="No mistakes found." />
                : <p class="about">Finds shadowed routes and domains, open routes beside guarded ones, and unused services.</p>}
        </section>
    );
}

function ResourceCount({ kind, query }: { kind: string; query: string }): JSX.Element {
    const [count, setCount] = useState<number>();
    useEffect(() => {
        permittedPaths(`${kind}?${query}&limit=1`).then(paths => Promise.all(paths.map(get)))
            .then(all => setCount(all.reduce((sum, page) => sum + page.count!, 0)), () => undefined);
    }, [versionOf(kind)]);
    const hidden = kind === 'route' ? resources(kind, selectedNamespace.value).value.items.filter(isTargetOnly).length : 0;
    return <div><dt>{kindOf(kind)!.plural}</dt><dd>{count === undefined ? '–' : <a href={`#/${kind}`}>{(count - hidden).toLocaleString('en')}</a>}</dd></div>;
}

function ClusterSummary(): JSX.Element {
    useEffect(() => poll(() => refreshCluster(), POLL_MS), []);
    const members = cluster.value?.members ?? [];
    const up = members.filter(n => n.alive).length;
    return <div class={up < members.length || !cluster.value?.can_write ? 'bad' : ''}><dt>Nodes up</dt><dd><a href="#/cluster">{up} of {members.length}</a></dd></div>;
}

export function OverviewPage(): JSX.Element {
    const query = queryOf({ namespace: selectedNamespace.value });
    const attention = usePolled<Finding[]>(`attention?${query}&by=cause&nodes=all`, { pause: POLL_MS });
    return (
        <>
            <header><h1>Overview</h1>{canWriteAnywhere() && <a class="button main" href="#/route/new">New route</a>}</header>
            <div class="screen columns">
                <div>
                    <section>
                        <h2>Needs attention {attention.count ? <span class="tag">{attention.count}</span> : null}</h2>
                        {attention.error !== undefined && <ErrorBox error={attention.error} />}
                        <Warnings of={attention.warnings} />
                        {attention.data ? <Findings label="Needs attention" data={attention.data} count={attention.count} none="Nothing needs attention." /> : attention.error === undefined && <p class="faint">Loading …</p>}
                    </section>
                    <ConfigurationCheck key={query} query={query} known={attention.data ?? []} />
                </div>
                <div>
                    <section>
                        <h2>Resources</h2>
                        <dl class="facts">{COUNTED_KINDS.map(kind => <ResourceCount key={kind + query} kind={kind} query={query} />)}{cluster.value && <ClusterSummary />}</dl>
                    </section>
                    <Traffic namespace={selectedNamespace.value} />
                </div>
            </div>
        </>
    );
}
