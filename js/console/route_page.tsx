// Route page: an overview with health, failures and the chain; policies, settings and traces in tabs.
import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { FaultBanner } from './activity.js';
import { Address } from './address.js';
import { encodePath, canWrite, hasRole, type Fields, type FileSource } from './api.js';
import { ErrorBox, Tabs } from './components.js';
import { EditForm, problemsOf } from './editing.js';
import { FailureList } from './failures.js';
import { faultOf, pollFaults } from './faults.js';
import { AccessTag, HealthDot, Warnings } from './indicators.js';
import { kindOf } from './kinds.js';
import { versionOf } from './lists.js';
import { RATE_FIELDS } from './policies.js';
import { PolicyCards } from './policy_cards.js';
import { DeleteButton, ResourceFields, suggesterFor, useResource } from './resource_page.js';
import { RouteChain, type Chain } from './route_chain.js';
import { guardNote, isHealthy, type RequestFailure, type RouteStatus } from './route_status.js';
import { isOfSite, routeTitle } from './sites.js';
import { FileNotice, FormSource, SourceObject, sourceOf } from './source.js';
import { TracePanel } from './trace_page.js';
import { Traffic } from './traffic.js';
import { queryOf, usePolled, type Polled } from './use_api.js';

type Status = RouteStatus & { chain: Chain };

function RecentResponses({ status: { recent, node } }: { status: RouteStatus }): JSX.Element | null {
    if (recent === undefined) return null;
    const parts = [[recent.ok, 'succeeded'], [recent.clientErrors, 'with 4xx'], [recent.serverErrors, 'with 5xx']].filter(([n]) => n);
    return <p>Recent responses{node && ` on node ${node}`}: {parts.map(p => p.join(' ')).join(', ')}.</p>;
}

const FIRST_FAILURES = 4;

function RecentFailures({ failures }: { failures: RequestFailure[] }): JSX.Element {
    const [showAll, setShowAll] = useState(false);
    const shown = showAll ? failures : failures.slice(0, FIRST_FAILURES);
    return (
        <section>
            <h2>Recent failures</h2>
            <FailureList failures={shown} />
            {shown.length < failures.length && <button type="button" onClick={() => setShowAll(true)}>Show {failures.length - shown.length} more</button>}
        </section>
    );
}

function Overview({ route, source, status }: { route: Fields; source?: FileSource; status: Polled<Status> }): JSX.Element {
    const failures = usePolled<RequestFailure[]>(`failures?${queryOf({ namespace: String(route.namespace), route: String(route.name), nodes: 'all' })}`);
    const error = status.error ?? failures.error;
    return (
        <div class="screen">
            {error !== undefined && <ErrorBox error={error} />}
            <Warnings of={status.warnings} />
            <div class="intro">
                <FaultBanner kind="route" value={route} status={status.data} />
                {sourceOf(route) && <p><SourceObject of={sourceOf(route)} /></p>}
                <FileNotice of={source} />
                {route.summary && <p>{String(route.summary)}</p>}
                {status.data && <Address route={route} chain={status.data.chain} />}
                {status.data && <RecentResponses status={status.data} />}
            </div>
            <div class="columns">
                <div>
                    {failures.data && failures.data.length > 0 && <RecentFailures failures={failures.data} />}
                    {status.data && <section><h2>Chain</h2><RouteChain route={route} chain={status.data.chain} failure={status.data.failure} /></section>}
                    {failures.data?.length === 0 && <p class="about">No failures are recorded.</p>}
                </div>
                <div><Traffic namespace={String(route.namespace)} resource="route" name={String(route.name)} /></div>
            </div>
        </div>
    );
}

function Editor({ r, tab, back, readonly }: { r: ReturnType<typeof useResource>; tab: string; back: string; readonly: boolean }): JSX.Element {
    const namespace = String(r.value!.namespace);
    const suggest = useMemo(() => suggesterFor(namespace), [namespace]);
    const isShown = (path: string): boolean => {
        const [field] = path.split(/[.[]/);
        return r.schema?.properties?.[field] !== undefined && (field === 'policies' || RATE_FIELDS.includes(field)) === (tab === 'policies');
    };
    return (
        <div class="page">
            <EditForm edit={r} submit={r.submit} label={tab} action={readonly ? undefined : 'Save'} back={back} shown={isShown}>
                <FileNotice of={r.source} />
                {r.schema && (tab === 'settings' ? <ResourceFields kind={kindOf('route')!} r={r} readonly={readonly} /> : (
                    <FormSource.Provider value={r.source}>
                        <PolicyCards key={r.loads} schema={r.schema} value={r.value!} set={r.setValue} problems={problemsOf(r.failure)} namespace={namespace} suggest={suggest} readonly={readonly} />
                    </FormSource.Provider>
                ))}
            </EditForm>
        </div>
    );
}

/** parts: namespace, name, tab and a trace's ID. */
export function RoutePage({ parts: [namespace, name, tab = '', trace] }: { parts: string[] }): JSX.Element {
    const kind = kindOf('route')!;
    const r = useResource(kind, [namespace, name], {});
    const base = `#/route/${encodePath(namespace, name)}`;
    const status = usePolled<Status>(r.stored && `route-status/${encodePath(namespace, name)}?nodes=all`, { version: `${r.etag} ${versionOf('namespace')} ${versionOf('domain')}` });
    const readonly = !canWrite(namespace);
    useEffect(pollFaults, []);
    const content = (route: Fields): JSX.Element => {
        if (tab === 'policies' || tab === 'settings') return <Editor key={tab} r={r} tab={tab} back={base} readonly={readonly} />;
        if (tab === 'trace') return <TracePanel base={`${base}/trace`} id={trace} namespace={namespace} route={name} />;
        return <>{r.failure && <div class="intro screen"><ErrorBox error={r.failure.error} /></div>}<Overview route={route} source={r.source} status={status} /></>;
    };
    return (
        <>
            <header>
                <div class="title">
                    <h1><a class="up" href="#/route">Routes</a> {r.stored ? routeTitle(r.stored, r.source?.site) : name}</h1>
                    {r.stored && isOfSite(r.stored, r.source?.site) && <span class="details" title="Name">{name}</span>}
                    {r.stored && status.data && <HealthDot fault={faultOf('route', r.stored, status.data)} isHealthy={isHealthy(status.data)} note={guardNote(status.data)} />}
                    <AccessTag status={status.data} />
                    {r.changed && <span class="tag poor">edits not applied</span>}
                </div>
                {!readonly && r.stored && <DeleteButton kind={kind} r={r} />}
            </header>
            <Tabs base={base} here={tab} tabs={[['', 'Overview'], ['policies', 'Policies'], ['settings', 'Settings'], ...(hasRole('editor', namespace) ? [['trace', 'Trace']] : [])]} />
            {r.stored && r.value ? content(r.stored) : <div class="page">{r.failure && <ErrorBox error={r.failure.error} />}</div>}
        </>
    );
}
