// Traffic panel: the totals and graphs of the last hour or day.
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { message } from './api.js';
import { Chart } from './chart.js';
import { count, ms } from './format.js';
import type { Timeline } from './graph.js';
import { Warnings } from './indicators.js';
import { NodeSelect, selectedNode } from './nodes.js';
import type { Stats } from './stats.js';
import { STATUS_CLASSES } from './status_classes.js';
import { queryOf, usePolled } from './use_api.js';

const RANGES = [{ minutes: 60, title: 'Last hour', pause: 5000 }, { minutes: 1440, title: 'Last 24 hours', pause: 30000 }];
const range = signal(0);

const Metric = ({ name, value, level = '' }: { name: string; value: string; level?: string }): JSX.Element => <div class={level}><dt>{name}</dt><dd>{value}</dd></div>;

export const StatsSummary = ({ n }: { n: Stats }): JSX.Element => (
    <dl class="facts">
        <Metric name="Requests" value={count(n.requests)} />
        {n.responses ? STATUS_CLASSES.filter(c => c.always || n.responses![c.name] > 0).map(c => <Metric name={c.name} value={count(n.responses![c.name])} level={n.responses![c.name] > 0 ? c.level : ''} />)
            : <Metric name="Errors" value={count(n.errors)} level={n.errors > 0 ? 'bad' : ''} />}
        {!n.responses && <Metric name="Median" value={n.requests > 0 ? ms(n.latencyMs.p50) : '–'} />}
        <Metric name="p99" value={n.requests > 0 ? ms(n.latencyMs.p99) : '–'} />
    </dl>
);

/** Without a resource, it shows a namespace; '*' stands for all that the user may read. */
export function Traffic(subject: { namespace: string; resource?: string; name?: string }): JSX.Element {
    const { minutes, pause } = RANGES[range.value];
    const { data, error, warnings } = usePolled<Timeline & { total: Stats }>(`traffic?${queryOf({ ...subject, minutes: String(minutes), nodes: selectedNode.value })}`, { pause });
    return (
        <section aria-label="Traffic" class="traffic">
            <div class="sub">
                <h2>Traffic</h2>
                <NodeSelect />
                <select class="filter" aria-label="Period" value={range.value} onChange={e => (range.value = Number(e.currentTarget.value))}>{RANGES.map((r, i) => <option value={i}>{r.title}</option>)}</select>
            </div>
            {error !== undefined && <p class="about">{message(error)}</p>}
            <Warnings of={warnings} />
            {data && <><StatsSummary n={data.total} /><Chart name="traffic" of={data} /></>}
        </section>
    );
}
