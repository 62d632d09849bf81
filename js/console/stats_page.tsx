// Statistics page: the traffic graphs, and the busiest, slowest and failing routes.
import { selectedNamespace } from './account.js';
import { hasRole } from './api.js';
import { count, ms } from './format.js';
import { Warnings } from './indicators.js';
import { linkTo } from './list_page.js';
import { displayName } from './sites.js';
import { useStats, type StatsRow } from './stats.js';
import { Traffic } from './traffic.js';

const TOP_COUNT = 8;

const RANKINGS = [
    { title: 'Busiest routes', value: (r: StatsRow) => r.requests, show: (r: StatsRow) => count(r.requests) },
    { title: 'Slowest routes', value: (r: StatsRow) => r.latencyMs.p99, show: (r: StatsRow) => ms(r.latencyMs.p99) },
    { title: 'Routes with errors', value: (r: StatsRow) => r.errors, show: (r: StatsRow) => `${count(r.errors)} (${count(100 * r.errors / r.requests)} %)` },
];

function Rankings() {
    const { rows: all, warnings } = useStats('route', selectedNamespace.value);
    return (
        <>
            <Warnings of={warnings} />
            <div class="tops">
                {RANKINGS.map(t => {
                    const rows = [...all.values()].filter(r => t.value(r) > 0).sort((a, b) => t.value(b) - t.value(a)).slice(0, TOP_COUNT);
                    return (
                        <section key={t.title}>
                            <h2>{t.title}</h2>
                            {rows.length === 0 && <p class="faint">None</p>}
                            <ol>{rows.map(r => <li><a class="cut" href={linkTo('route', r.namespace ?? '', r.name)}>{displayName('route', r.namespace, r.name)}</a> <span>{t.show(r)}</span></li>)}</ol>
                        </section>
                    );
                })}
            </div>
            <p class="about">These lists count from the start of each node.</p>
        </>
    );
}

export function StatsPage() {
    return (
        <>
            <header><h1>Statistics</h1></header>
            <div class="stats">
                <Traffic namespace={selectedNamespace.value} />
                {hasRole('viewer') && <Rankings />}
            </div>
        </>
    );
}
