// Waterfall: the steps of one traced request on a common time axis.
import type { JSX } from 'preact';
import { ms } from './format.js';
import { StatusCode } from './indicators.js';
import { titleOf } from './policies.js';
import { displayName } from './sites.js';
import { SourceObject } from './source.js';

/** A header or query parameter. Without a value, the server has hidden it. */
interface Pair { name: string; value?: string }

interface Step {
    type: string;
    name: string;
    moduleFile?: string;
    phase?: string;
    path?: string;
    startMs: number;
    durationMs: number;
    outcome: string;
    status?: number;
    code?: string;
    detail?: string;
    headers?: (Pair & { of: string; change: 'added' | 'changed' | 'removed' })[];
}

export interface Trace {
    time: string;
    request: string;
    node?: string;
    route?: string;
    method: string;
    host: string;
    path: string;
    client: string;
    caller?: string;
    sourceObject?: string;
    status: number;
    durationMs: number;
    query: Pair[];
    requestHeaders: Pair[];
    responseHeaders: Pair[];
    failure?: { reason: string };
    truncated?: boolean;
    steps: Step[];
}

const CHANGES_SHOWN = 3; // a step with more shows them on a click
const LEVELS: Record<string, string | undefined> = { failed: 'bad', aborted: 'bad', rejected: 'poor', retried: 'poor', unfinished: 'poor' };

const levelOf = (s: Step): string => LEVELS[s.outcome] ?? ((s.status ?? 0) >= 500 ? 'bad' : (s.status ?? 0) >= 400 ? 'poor' : '');
/** Most steps take microseconds. */
const time = (n: number): string => (n < 1 ? `${Math.round(n * 1000)} µs` : ms(n));
const Value = ({ of }: { of: Pair }): JSX.Element => (of.value === undefined ? <i class="faint">hidden</i> : <>{of.value}</>);

function Row({ s, namespace, total }: { s: Step; namespace?: string; total: number }): JSX.Element {
    const percent = (n: number): string => `${Math.min(100, 100 * n / total)}%`;
    const changes = s.headers?.map(h => <p class="details">{h.change} {h.of} header <span class="mono">{h.name}{h.change !== 'removed' && <>: <Value of={h} /></>}</span></p>) ?? [];
    const isNamed = s.name !== '' && s.name !== s.type;
    return (
        <li class={levelOf(s)}>
            <span><span class="faint">{s.type}</span> {isNamed && <b>{s.type === 'policy' ? titleOf(s.name) : s.moduleFile ?? displayName(s.type, namespace, s.name)}</b>} <span class="faint">{s.phase}</span></span>
            <span class="outcome">{s.outcome} {s.status}</span>
            <span class="track" role="img" aria-label={`starts at ${time(s.startMs)}`} title={`starts at ${time(s.startMs)}`}><i style={{ left: percent(s.startMs), width: percent(s.durationMs) }} /></span>
            <span class="took">{time(s.durationMs)}</span>
            {s.path && <p class="details">path <span class="mono">{s.path}</span></p>}
            {(s.detail || s.code) && <p class="outcome">{s.detail} {s.code && <span class="faint mono">{s.code}</span>}</p>}
            {changes.length > CHANGES_SHOWN ? <details class="details"><summary>{changes.length} header changes</summary>{changes}</details> : changes}
        </li>
    );
}

function Pairs({ title, pairs }: { title: string; pairs: Pair[] }): JSX.Element | null {
    if (pairs.length === 0) return null;
    return <div><h2>{title}</h2><ul class="mono">{pairs.map(p => <li><span class="faint">{p.name}:</span> <Value of={p} /></li>)}</ul></div>;
}

export function Waterfall({ trace: t, namespace, open }: { trace: Trace; namespace?: string; open: boolean }): JSX.Element {
    const total = Math.max(t.durationMs, ...t.steps.map(s => s.startMs + s.durationMs), 0.001);
    return (
        <details class="card trace" open={open}>
            <summary>
                <StatusCode status={t.status} /> <b class="mono">{t.method} {t.path}</b> {t.failure?.reason}{' '}
                <span class="faint">{time(t.durationMs)} · {new Date(t.time).toLocaleTimeString('en-GB')}</span>
            </summary>
            <p class="details"><SourceObject of={t.sourceObject} /><span>host {t.host}</span><span>from {t.client}</span>{t.caller && <span>caller {t.caller}</span>}{t.node && <span>node {t.node}</span>}<span>ID <span class="mono">{t.request}</span></span></p>
            <div class="axis" aria-hidden="true"><span><span>0</span><span>{time(total / 2)}</span><span>{time(total)}</span></span></div>
            <ol class="waterfall" aria-label="Waterfall">{t.steps.map(s => <Row s={s} namespace={namespace} total={total} />)}</ol>
            {t.truncated && <p class="fault">The trace is too large: some steps or headers are missing.</p>}
            <div class="pairs">
                <Pairs title="Query" pairs={t.query} />
                <Pairs title="Request headers" pairs={t.requestHeaders} />
                <Pairs title="Response headers" pairs={t.responseHeaders} />
            </div>
        </details>
    );
}
