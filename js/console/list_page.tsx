// List page: all resources of a kind, with live statistics.
import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { selectedNamespace } from './account.js';
import { hasRole, canWriteAnywhere, me, type Fields } from './api.js';
import type { Certificate } from './certificate_state.js';
import { kinds, nameOf, pathOf, namespaceOf, type Kind } from './kinds.js';
import { keyOf, resources } from './lists.js';
import { ErrorBox } from './components.js';
import { Table, type Column, type Groups } from './table.js';
import { sourceColumn, sourceOf } from './source.js';
import { jsonText } from './json.js';
import { ago, count, ms } from './format.js';
import { ListenerState, pollListeners } from './listener_state.js';
import { faultOf, faultText, healthOf, healths, pollFaults } from './faults.js';
import { HealthDot, Warnings } from './indicators.js';
import { guardNote, guardsOf, isHealthy, pollRouteStatuses, routeStatuses, type RouteStatus } from './route_status.js';
import { NodeSelect } from './nodes.js';
import { certificatesByHost, Guards, Match, SiteCertificate, Target, targetsOf } from './route_cells.js';
import { displayName, fileOf, isTargetOnly, routeTitle, siteOf, titleParts } from './sites.js';
import { useStats, type Stats } from './stats.js';
import { queryOf, usePolled } from './use_api.js';

/** Returns the namespace for new resources: the selected one, or one that the user may write to. */
export function targetNamespace(): string {
    if (selectedNamespace.value !== '*') return selectedNamespace.value;
    return hasRole('editor', 'default') ? 'default' : (Object.keys(me.value?.roles ?? {}).find(n => n !== '*' && hasRole('editor', n)) ?? 'default');
}

/** Returns true if the user may create this kind in any namespace. */
const canCreate = (kind: Kind) => !me.value?.readOnly && (kind.global ? hasRole('admin') : canWriteAnywhere());

const joined = (v: unknown) => (Array.isArray(v) ? v.join(', ') : typeof v === 'string' ? v : '');
const textColumn = (id: string, label: string, minor?: 1 | 2): Column<Fields> => ({ id, label, minor, sortKey: r => joined(r[id]), cell: r => <span class="mono cut">{joined(r[id])}</span> });

/** A service's URLs, or the name from which they are discovered. */
const upstreamsOf = (r: Fields): string => joined(r.urls) || joined(Object.values(r.discover ?? {})[0]);

const statusOf = (route: Fields): RouteStatus | undefined => routeStatuses.value.get(keyOf(namespaceOf(route), nameOf(route)));
const titleOf = (kind: Kind, r: Fields): string => (kind.name === 'route' ? routeTitle(r, statusOf(r)?.site) : (kind.name === 'module' && fileOf(r)) || displayName(kind.name, namespaceOf(r), nameOf(r)));
const accessOf = (route: Fields): string => { const s = statusOf(route); return s?.access === 'guarded' ? `guarded ${guardsOf(s)}` : s?.access ?? ''; };

const storedTexts = new WeakMap<Fields, string>();

/** Returns the text that a search looks in. */
function searchText(kind: Kind, r: Fields): string {
    if (!storedTexts.has(r)) storedTexts.set(r, jsonText({ ...r, payload: undefined }).toLowerCase());
    return storedTexts.get(r) + [titleOf(kind, r), ...kind.name === 'route' ? targetsOf(r, statusOf(r)) : []].join(' ').toLowerCase();
}

/** Groups routes by site, with the state of its certificate. */
function useSites(isEnabled: boolean): Groups<Fields> {
    const { data } = usePolled<Certificate[]>(isEnabled ? `certificates?${queryOf({ namespace: selectedNamespace.value })}` : undefined, { pause: 15000 });
    return useMemo(() => {
        const certificates = certificatesByHost(data);
        return { of: route => siteOf(route, statusOf(route)?.site), rest: 'Other routes', note: route => <SiteCertificate route={route} certificates={certificates} /> };
    }, [data, routeStatuses.value]);
}

/** The columns of each kind, apart from name and statistics. */
const columnsOf: Record<string, Column<Fields>[]> = {
    route: [
        { id: 'target', label: 'Target', wraps: true, minor: 1, sortKey: r => targetsOf(r, statusOf(r)).join(), cell: r => <Target route={r} status={statusOf(r)} /> },
        { id: 'access', label: 'Access', wraps: true, width: 100, sortKey: accessOf, cell: r => <Guards route={r} status={statusOf(r)} /> },
    ],
    service: [{ id: 'urls', label: 'URLs', wraps: true, minor: 1, sortKey: upstreamsOf, cell: r => <span class="mono">{upstreamsOf(r)}</span> }],
    module: [textColumn('moduleType', 'Language', 1)],
    domain: [textColumn('patterns', 'Hosts'), { id: 'priority', label: 'Priority', number: true, minor: 1, sortKey: r => Number(r.priority), cell: r => String(r.priority ?? 0) }],
    listener: [
        { id: 'port', label: 'Port', sortKey: r => Number(r.port), cell: r => <span class="mono">{String(r.port)}/{joined(r.protocol)}</span> },
        textColumn('hosts', 'Hosts', 1), textColumn('namespaces', 'Namespaces', 2),
        { id: 'state', label: 'State', cell: r => <ListenerState name={nameOf(r)} /> },
    ],
    collection: [textColumn('visibility', 'Visibility'), { id: 'schema', label: 'Schema', minor: 1, cell: r => (r.schema ? 'yes' : 'none') }],
    secret: [{ id: 'updatedAt', label: 'Updated', sortKey: r => joined(r.updatedAt), cell: r => ago(joined(r.updatedAt)) }],
    namespace: [textColumn('tags', 'Tags', 1)],
    user: [{ id: 'roles', label: 'Roles', cell: r => <Roles of={r.roles} /> }],
    token: [
        { id: 'roles', label: 'Roles', minor: 1, cell: r => <Roles of={r.roles} /> },
        { id: 'lastUsedAt', label: 'Last used', sortKey: r => joined(r.lastUsedAt), cell: r => (r.lastUsedAt ? ago(joined(r.lastUsedAt)) : 'never') },
        { id: 'expiresAt', label: 'Expires', minor: 1, sortKey: r => joined(r.expiresAt), cell: r => joined(r.expiresAt).slice(0, 10) || 'never' },
    ],
};

const Roles = ({ of }: { of: unknown }) => <span class="cut">{Object.entries((of ?? {}) as Record<string, string>).map(([n, role]) => `${n === '*' ? 'all' : n}: ${role}`).join(', ')}</span>;

const KINDS_WITH_STATS = ['route', 'service', 'module'];

function statsColumns(kind: Kind, statsByKey: Map<string, Stats>): Column<Fields>[] {
    const of = (r: Fields) => statsByKey.get(keyOf(namespaceOf(r), nameOf(r)));
    const column = (id: string, label: string, minor: 1 | 2 | undefined, value: (n: Stats) => number | undefined, show: (v: number) => ComponentChildren, width = 64): Column<Fields> => ({
        id, label, minor, width, number: true, sortKey: r => value(of(r) ?? ({} as Stats)) ?? -1,
        cell: r => {
            const v = of(r) && value(of(r)!);
            return v === undefined ? <span class="faint">–</span> : v === 0 ? <span class="faint">0</span> : show(v);
        },
    });
    const responses = (label: string, level: string, minor: 1 | undefined, ...classes: string[]) =>
        column(label, label, minor, n => n.responses && classes.reduce((sum, name) => sum + n.responses![name], 0), v => <span class={level}>{count(v)}</span>);
    return [
        column('rate', 'Req/s', kind.name === 'route' ? 2 : 1, n => n.rate, v => (v < 0.05 ? '<0.1' : count(v))),
        ...(kind.name === 'module' ? [column('requests', 'Requests', undefined, n => n.requests, count, 84), column('errors', 'Errors', undefined, n => n.errors, count)]
            : [responses('2–3xx', '', 1, '1xx', '2xx', '3xx'), responses('4xx', 'poor', kind.name === 'route' ? 1 : undefined, '4xx'), responses('5xx', 'bad', undefined, '5xx')]),
        column('p99', 'p99', 1, n => (n.requests ? n.latencyMs?.p99 : undefined), ms, 80),
        { id: 'used', label: 'Last used', minor: 2, width: 92, number: true, sortKey: r => of(r)?.lastUsedAt ?? '', cell: r => (of(r)?.lastUsedAt ? ago(of(r)!.lastUsedAt!) : <span class="faint">–</span>) },
    ];
}

const hasSucceeded = (n?: Stats) => n !== undefined && n.requests > (n.responses ? n.responses['4xx'] + n.responses['5xx'] : n.errors);

function Name({ kind, row, all, used }: { kind: Kind; row: Fields; all: boolean; used: boolean }) {
    const hasHealth = KINDS_WITH_STATS.includes(kind.name);
    const status = kind.name === 'route' ? statusOf(row) : undefined;
    const fault = hasHealth ? faultOf(kind.name, row, status) : undefined;
    const [address, title] = kind.name === 'route' ? titleParts(row, status?.site) : ['', titleOf(kind, row)];
    const isGood = kind.name === 'route' ? isHealthy(status) : used || (kind.name === 'service' && healthOf(row)?.urls.some(u => u.state === 'up') === true);
    return (
        <>
            <span class="name">
                {hasHealth && <HealthDot fault={fault} isHealthy={isGood} note={guardNote(status)} />}
                <span><a href={`#/${pathOf(kind, row)}`}>{address && <span class="host">{address}</span>}{title}</a>{all && !kind.global && namespaceOf(row) !== 'default' && <span class="faint"> {namespaceOf(row)}</span>}</span>
            </span>
            {kind.name === 'route' && <><Match route={row} site={status?.site} /><div class="narrow-only details"><Target route={row} status={status} /></div></>}
            {fault && <div class={`reason ${fault.level}`} title={fault.text}>{faultText(fault)}</div>}
        </>
    );
}

/** The route list's filters. */
const FILTERS: Record<string, [title: string, test: (route: Fields) => boolean]> = {
    '': ['All routes', () => true],
    unhealthy: ['Unhealthy', r => faultOf('route', r, statusOf(r)) !== undefined],
    open: ['Open', r => statusOf(r)?.access === 'open'],
    guarded: ['Guarded', r => statusOf(r)?.access === 'guarded'],
};

export function ListPage({ kind }: { kind: Kind }) {
    // The browser's Back button returns to the search.
    const kept = history.state?.author === me.value?.author ? history.state : undefined;
    const [text, setText] = useState<string>(kept?.text ?? '');
    const [filter, setFilter] = useState<string>(kept?.filter ?? '');
    const keep = (change: object): void => history.replaceState({ author: me.value?.author, text, filter, ...change }, '');
    const list = resources(kind.name, kind.global ? '*' : selectedNamespace.value).value;
    const hasStats = KINDS_WITH_STATS.includes(kind.name);
    const isLive = hasStats && list.items.length > 0 && list.state !== 'loading'; // polling must not delay the rows
    useEffect(() => (isLive && kind.name !== 'module' ? pollRouteStatuses(selectedNamespace.value) : undefined), [isLive, selectedNamespace.value, list.items]);
    const stats = useStats(isLive ? kind.name : undefined, selectedNamespace.value);
    const statsByKey = hasStats && hasRole('viewer') ? stats.rows : undefined;
    const sites = useSites(isLive && kind.name === 'route');
    useEffect(() => (isLive ? pollFaults() : undefined), [isLive]);
    useEffect(() => (kind.name === 'listener' ? pollListeners() : undefined), [kind]);
    const items = useMemo(() => list.items.filter(r => !isTargetOnly(r)), [list]);
    const total = list.count - list.items.length + items.length;
    const found = useMemo(() => {
        const words = text.toLowerCase().split(/\s+/).filter(Boolean);
        if (words.length === 0) return items;
        return items.filter(r => {
            const all = searchText(kind, r);
            return words.every(w => all.includes(w));
        });
    }, [list, text, routeStatuses.value, healths.value]);
    const rows = filter ? found.filter(FILTERS[filter][1]) : found;
    const all = selectedNamespace.value === '*';
    const columns: Column<Fields>[] = [
        { id: 'name', label: 'Name', wraps: true, sortKey: r => `${titleOf(kind, r)} ${namespaceOf(r)}`, cell: r => <Name kind={kind} row={r} all={all} used={hasSucceeded(statsByKey?.get(keyOf(namespaceOf(r), nameOf(r))))} /> },
        ...(columnsOf[kind.name] ?? []),
        ...(statsByKey ? statsColumns(kind, statsByKey) : []),
    ];
    if (list.items.some(sourceOf)) columns.splice(1, 0, sourceColumn);
    return (
        <>
            <header>
                <h1>{kind.plural}</h1>
                <input type="search" class="search" placeholder="Search" aria-label={`Search ${kind.plural.toLowerCase()}`} value={text} onInput={({ currentTarget: { value } }) => { setText(value); keep({ text: value }); }} />
                {kind.name === 'route' && <select class="filter" aria-label="Filter routes" value={filter} onChange={({ currentTarget: { value } }) => { setFilter(value); keep({ filter: value }); }}>{Object.entries(FILTERS).map(([id, [title]]) => <option value={id}>{title}</option>)}</select>}
                {statsByKey && <NodeSelect />}
                <span class="faint count" role="status">{text || filter ? `${rows.length} of ${total}` : total || ''}</span>
                {canCreate(kind) && <a class="button main" href={`#/${kind.name}/new`}>New {kind.title}</a>}
            </header>
            {list.state === 'failed' && <ErrorBox error={list.error} />}
            <Warnings of={stats.warnings} />
            <Table label={kind.plural} rows={rows} columns={columns} groups={kind.name === 'route' ? sites : undefined} keyOf={r => keyOf(namespaceOf(r), nameOf(r))}
                empty={list.state === 'failed' ? '' : list.state === 'loading' ? 'Loading …' : text || filter ? 'No matches.' : <EmptyState kind={kind} />} />
        </>
    );
}

function EmptyState({ kind }: { kind: Kind }) {
    return (
        <div class="empty-state">
            <p>{kind.description}</p>
            <p>{canCreate(kind) ? <a class="button main" href={`#/${kind.name}/new`}>Create the first {kind.title}</a> : `No ${kind.title}s yet.`}</p>
        </div>
    );
}

export const linkTo = (kind: string, namespace: string, name: string) => `#/${pathOf(kinds.find(k => k.name === kind)!, { namespace, name })}`;
