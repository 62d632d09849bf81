// Activity panel of a route, service or module: statistics, last-hour graphs and faults.
import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { encodePath, call, get, hasRole, message, type Fields } from './api.js';
import { backendsOf } from './backends.js';
import { examplePath } from './module_test.js';
import { HourGraphs, type Minute } from './graph.js';
import { nameOf, namespaceOf, type Kind } from './kinds.js';
import { resources, poll, type Stats } from './lists.js';
import { count, ms } from './format.js';
import { notify } from './components.js';
import { healthOf, refreshFaults, faultOf, pollFaults } from './faults.js';

const KINDS_WITH_STATS = ['route', 'service', 'module'];

const Metric = ({ name, value, bad }: { name: string; value: string; bad?: boolean }) => <div class={bad ? 'bad' : ''}><dt>{name}</dt><dd>{value}</dd></div>;

export const StatsSummary = ({ n }: { n: Stats }) => (
    <dl class="facts">
        <Metric name="Requests" value={count(n.requests)} />
        <Metric name="Errors" value={count(n.errors)} bad={n.errors > 0} />
        <Metric name="Median" value={ms(n.latencyMs.p50)} />
        <Metric name="p99" value={ms(n.latencyMs.p99)} />
    </dl>
);

function Upstreams({ value }: { value: Fields }) {
    const health = healthOf(value);
    if (health === undefined) return null;
    return (
        <ul class="servers" aria-label="Upstreams">
            {health.discovery && <li class="faint">{health.discovery.pending ? 'Looking up' : 'Discovered from'} <span class="mono">{health.discovery.target}</span></li>}
            {health.urls.map(u => {
                const notes = [u.backup && 'backup', u.draining && 'draining', u.slowStart && `slow start at ${u.slowStart} %`, u.weight && `weight ${u.weight}`].filter(Boolean).map(n => `, ${n}`).join('');
                const status = u.state === 'down' ? 'down' : u.ejected ? 'ejected after failures' : u.fails > 0 ? `${u.fails} consecutive failures` : u.state === 'up' ? 'up' : 'not checked';
                return <li><span class={`dot ${u.state === 'down' || u.ejected ? 'bad' : u.fails > 0 ? 'poor' : u.state === 'up' ? 'good' : 'unknown'}`} /> <span class="mono">{u.url}</span> <span class="faint">{status}{notes}{u.active ? `, ${u.active} active requests` : ''}</span></li>;
            })}
        </ul>
    );
}

const ports = signal<{ port: number; tlsPort: number } | undefined>(undefined);

const stringsOf = (v: unknown) => (Array.isArray(v) ? v.map(String) : []);

/** The route's URL: on a host of its namespace's domains, or on any host if "default" has none. */
function Address({ value }: { value: Fields }) {
    useEffect(() => {
        if (ports.value === undefined) get<{ port: number; tlsPort: number }>('proxy').then(a => (ports.value = a.data), () => undefined);
    }, []);
    const namespace = namespaceOf(value);
    const domains = resources('domain', namespace).value;
    const namespaces = resources('namespace').value;
    if (stringsOf(value.listeners).length > 0) return <p>Served on the listeners <span class="mono">{stringsOf(value.listeners).join(', ')}</span></p>;
    if (!ports.value || domains.state !== 'complete' || namespaces.state !== 'complete') return null;
    const hosts = domains.items.flatMap(d => stringsOf(d.patterns));
    if (hosts.length === 0 && namespace !== 'default' && namespaces.items.length > 1)
        return <p class="fault bad" role="status">Unreachable: namespace {namespace} has no <a href="#/domain/new">domain</a>.</p>;
    const [pattern = '/'] = stringsOf(value.paths);
    if (value.hosts || value.when || pattern.startsWith('~'))
        return <p>Served at <span class="mono">{pattern}</span>{value.hosts ? ` on ${stringsOf(value.hosts).join(', ')}` : ''}{value.when ? ', if its conditions hold' : ''}</p>;
    const path = examplePath(pattern);
    const host = hosts.length === 0 ? location.hostname : hosts.find(h => /^[\w-]+(\.[\w-]+)*$/.test(h));
    if (host === undefined) return <p>Served at <span class="mono">{path}</span> on {hosts.join(', ')}</p>;
    const { port, tlsPort } = ports.value;
    const url = `${port ? 'http' : 'https'}://${host}:${port || tlsPort}${path}`;
    const allowsGet = stringsOf(value.methods).some(m => m === '*' || m === 'GET');
    return <p>Served at {allowsGet ? <a class="mono" href={url} target="_blank" rel="noreferrer">{url}</a> : <span class="mono">{url}</span>}</p>;
}

/** Links to the route's modules and service. */
function Target({ value }: { value: Fields }) {
    const all = [...stringsOf(value.modules).map(name => ['module', namespaceOf(value), name, name]),
        ...backendsOf(value).flatMap(b => (b.service ? [['service', b.service.namespace, b.service.name, b.label]] : []))];
    if (all.length === 0) return null;
    return <p>Routes to {all.map(([kind, namespace, name, label], i) => <>{i > 0 && ', '}{kind} <a href={`#/${encodePath(kind, namespace, name)}`}>{label}</a></>)}</p>;
}

async function reenable(route: Fields) {
    await call('DELETE', `switched-off/${encodePath(namespaceOf(route), nameOf(route))}`).catch(e => notify(message(e)));
    await refreshFaults();
}

export function Activity({ kind, value }: { kind: Kind; value: Fields }) {
    const [stats] = useState(() => signal<(Stats & { minutes?: Minute[] }) | undefined>(undefined));
    const hasStats = KINDS_WITH_STATS.includes(kind.name);
    useEffect(() => (hasStats ? poll(async () => {
        stats.value = (await get<Stats>(`stats/${encodePath(kind.name, namespaceOf(value), nameOf(value))}?minutes=60`)).data;
    }) : undefined), [kind, nameOf(value)]);
    useEffect(() => (hasStats ? pollFaults() : undefined), [hasStats]);
    if (!hasStats) return null;
    const fault = faultOf(kind.name, value);
    return (
        <aside aria-label="Activity">
            {fault && (
                <p class={`fault ${fault.level}`} role="status">
                    {fault.text}{' '}
                    {fault.disabled && kind.name === 'route' && hasRole('editor', namespaceOf(value)) && <button type="button" onClick={() => reenable(value)}>Re-enable</button>}
                </p>
            )}
            {kind.name === 'route' && <><Address value={value} /><Target value={value} /></>}
            {stats.value && <StatsSummary n={stats.value} />}
            {kind.name === 'service' && <Upstreams value={value} />}
            {kind.name !== 'module' && stats.value?.minutes && <HourGraphs minutes={stats.value.minutes} />}
        </aside>
    );
}
