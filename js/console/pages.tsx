// The pages that load after the first screen: all but the overview and the lists.
import type { JSX } from 'preact';
import { CallersPage } from './callers_page.js';
import { CertificatesPage } from './certificates_page.js';
import { ClusterPage } from './cluster_page.js';
import { DocumentPage } from './documents.js';
import { FailuresPage } from './failures_page.js';
import { HistoryPage } from './history_page.js';
import { kindOf } from './kinds.js';
import { ModulePage } from './module_page.js';
import { ProfilePage } from './profile_page.js';
import { ResourcePage } from './resource_page.js';
import { RoutePage } from './route_page.js';
import { StatsPage } from './stats_page.js';
import { TracesPage } from './trace_page.js';
import { UsagePage } from './usage_page.js';

/** A page gets the rest of its address. */
const PAGES = new Map<string, (p: { parts: string[] }) => JSX.Element>(Object.entries({
    callers: CallersPage, certificates: CertificatesPage, failures: FailuresPage, traces: TracesPage, profiler: ProfilePage, stats: StatsPage, usage: UsagePage, history: HistoryPage, cluster: ClusterPage,
}));

export function Page({ parts: [name, ...rest] }: { parts: string[] }): JSX.Element {
    // The address of a resource with that name has it encoded.
    const parts = location.hash.endsWith('/new') && rest.length === (name === 'document' ? 3 : 1) ? rest.slice(0, -1) : rest;
    const [Other, kind, key] = [PAGES.get(name), kindOf(name), JSON.stringify([name, parts])];
    if (Other !== undefined) return <Other parts={rest} />;
    if (name === 'route' && parts.length > 0) {
        const route = parts.length === 1 ? ['default', parts[0]] : parts;
        return <RoutePage key={JSON.stringify(route.slice(0, 2))} parts={route} />;
    }
    if (name === 'document' && rest.length === 3) return <DocumentPage key={key} parts={parts} />;
    if (name === 'module') return <ModulePage key={key} parts={parts} />;
    return kind ? <ResourcePage key={key} kind={kind} parts={parts} /> : <div class="page"><p>Page not found.</p></div>;
}
