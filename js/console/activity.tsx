// Activity panel of a route, service or module: statistics, graphs and faults.
import { useEffect } from 'preact/hooks';
import { encodePath, call, canWriteState, hasRole, message, type Fields } from './api.js';
import { Endpoints } from './endpoints.js';
import type { Verdict } from './canary_verdict.js';
import { Chart } from './chart.js';
import { displayName } from './sites.js';
import { Warnings } from './indicators.js';
import { nameOf, namespaceOf, type Kind } from './kinds.js';
import { pollRouteStatuses, type RouteStatus } from './route_status.js';
import { usePolled } from './use_api.js';
import { cluster, NodeSelect, statsNodes } from './nodes.js';
import type { Stats } from './stats.js';
import { StatsSummary, Traffic } from './traffic.js';
import { notify } from './components.js';
import { healthOf, refreshFaults, faultOf, faultText, pollFaults } from './faults.js';

function Upstreams({ value }: { value: Fields }) {
    const health = healthOf(value);
    if (health === undefined) return null;
    return (
        <Endpoints urls={health.urls}>
            {health.discovery && <li class="faint">{health.discovery.pending ? 'Looking up' : 'Discovered from'} <span class="mono">{health.discovery.target}</span></li>}
        </Endpoints>
    );
}

async function reenable(route: Fields) {
    await call('DELETE', `switched-off/${encodePath(namespaceOf(route), nameOf(route))}`).catch(e => notify(message(e)));
    await refreshFaults();
}

export function FaultBanner({ kind, value, status }: { kind: string; value: Fields; status?: RouteStatus }) {
    const fault = faultOf(kind, value, status);
    if (fault === undefined) return null;
    return (
        <p class={`fault ${fault.level}`} role="status">
            {faultText(fault)}{' '}
            {fault.disabled && kind === 'route' && canWriteState(namespaceOf(value)) && <button type="button" onClick={() => reenable(value)}>Re-enable</button>}
        </p>
    );
}

/** They need the viewer role in all namespaces. */
function ModuleStats({ value }: { value: Fields }) {
    const { data, warnings } = usePolled<Stats & { verdicts?: Verdict[] }>(hasRole('viewer') ? `stats/${encodePath('module', namespaceOf(value), nameOf(value))}?nodes=${encodeURIComponent(statsNodes())}` : undefined);
    return (
        <>
            {cluster.value && <p><NodeSelect /></p>}
            <Warnings of={warnings} />
            {data && <StatsSummary n={data} />}
            {data?.verdicts?.map(v => <Chart key={v.route} name="verdict" of={{ ...v, route: displayName('route', namespaceOf(value), v.route) }} />)}
        </>
    );
}

/** The side panel of a service or module. */
export function Activity({ kind, value }: { kind: Kind; value: Fields }) {
    const hasStats = kind.name === 'service' || kind.name === 'module';
    useEffect(() => (hasStats ? pollFaults() : undefined), [hasStats]);
    useEffect(() => (kind.name === 'service' ? pollRouteStatuses(namespaceOf(value)) : undefined), [kind]);
    if (!hasStats) return null;
    return (
        <aside aria-label="Activity">
            <FaultBanner kind={kind.name} value={value} />
            {kind.name === 'service' && <Upstreams value={value} />}
            {kind.name === 'service' ? <Traffic namespace={namespaceOf(value)} resource="service" name={nameOf(value)} /> : <ModuleStats value={value} />}
        </aside>
    );
}
