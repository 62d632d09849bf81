// Request tracing: starts a trace of a route or namespace, and shows the recorded requests.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { call, encodePath, message, type Fields } from './api.js';
import { ErrorBox, notify } from './components.js';
import { SchemaFields } from './form.js';
import { ago, timeLeft } from './format.js';
import { Warnings } from './indicators.js';
import { targetNamespace } from './list_page.js';
import { problemsOf, useFirstProblem, type Failure } from './editing.js';
import { suggesterFor } from './resource_page.js';
import { withoutEmpty, type Schema } from './schema.js';
import { queryOf, usePolled } from './use_api.js';
import { Waterfall, type Trace } from './waterfall.js';
import { displayName } from './sites.js';

interface Session {
    id: string;
    state: 'recording' | 'complete' | 'expired' | 'stopped';
    namespace: string;
    route?: string;
    unmatched?: boolean;
    status?: string;
    method?: string;
    path?: string;
    caller?: string;
    count: number;
    recorded: number;
    startedAt: string;
    endsAt: string;
    author?: string;
    requests?: Trace[];
}

/** base: the page's address, to which a trace's ID is appended. */
interface Props { base: string; namespace: string; route?: string }

const POLL_MS = 700;
const names = (description: string): Schema => ({ type: 'array', items: { type: 'string' }, description });
const FILTER: Schema = {
    properties: {
        namespace: { type: 'string' },
        status: { type: 'string', examples: ['5xx'] },
        method: { type: 'string', examples: ['POST'] },
        path: { type: 'string', alias: 'pathPrefix', examples: ['/orders'] },
        count: { type: 'integer', alias: 'requests', minimum: 1, maximum: 20 },
        seconds: { type: 'integer', minimum: 1, maximum: 600 },
    },
};
const MORE: Schema = {
    properties: {
        caller: { type: 'string', description: 'only requests of this authenticated caller' },
        unmatched: { type: 'boolean', alias: 'onlyRequestsWithoutRoute' },
        showHeaders: names('also record the values of these headers; every editor of the namespace can read them'),
        showQuery: names('also record the values of these query parameters'),
    },
};

const filterOf = (s: Session): string =>
    [s.route ? `route ${displayName('route', s.namespace, s.route)}` : s.unmatched ? 'requests without a route' : `namespace ${s.namespace}`, s.status && `status ${s.status}`, s.method, s.path, s.caller && `caller ${s.caller}`].filter(Boolean).join(', ');

function StartForm({ base, namespace, route }: Props): JSX.Element {
    const [value, setValue] = useState<Fields>({ namespace, count: 5, seconds: 60 });
    const [failure, setFailure] = useState<Failure>();
    const [busy, setBusy] = useState(false);
    const form = useFirstProblem(failure);
    const submit = async (event: Event): Promise<void> => {
        event.preventDefault();
        setBusy(true);
        try {
            const { data, warnings = [] } = await call<Session>('POST', 'traces', { ...withoutEmpty(value), unmatched: value.unmatched || undefined, route });
            if (warnings.length > 0) notify('Trace started', warnings);
            location.hash = `${base}/${encodePath(data.id)}`;
        } catch (error) {
            setFailure({ error });
            setBusy(false);
        }
    };
    const only = (name: string): boolean => route === undefined || (name !== 'namespace' && name !== 'unmatched');
    const common = { value, set: setValue, problems: problemsOf(failure), only, suggest: (path: string) => (path === 'status' ? ['5xx', '4xx', '4xx,5xx', '2xx'] : suggesterFor(namespace)(path)) };
    return (
        <form class="card" ref={form} onSubmit={submit} noValidate aria-label="New trace">
            {failure && <ErrorBox error={failure.error} shown={path => only(path) && path in FILTER.properties!} />}
            <p>A trace records the next matching requests on all nodes, step by step. It leaves out bodies, hides the values of most headers, and ends by itself.</p>
            <div class="row"><SchemaFields {...common} schema={FILTER} /></div>
            <details class="more"><summary>More options</summary><SchemaFields {...common} schema={MORE} /></details>
            <button class="main" disabled={busy}>Start trace</button>
        </form>
    );
}

function EarlierTraces({ base, namespace, route }: Props): JSX.Element | null {
    const sessions = usePolled<Session[]>(`traces?${queryOf({ namespace: route && namespace })}`).data?.filter(s => route === undefined || s.route === route) ?? [];
    if (sessions.length === 0) return null;
    return (
        <section>
            <h2>Recent traces</h2>
            <ul class="items">
                {sessions.map(s => (
                    <li key={s.id}>
                        <span class="tag">{s.state}</span>
                        <div><a href={`${base}/${encodePath(s.id)}`}>{filterOf(s)}</a> <span class="faint">{s.recorded} of {s.count} requests{s.author && `, by ${s.author}`}</span></div>
                        <span class="when">{ago(s.startedAt)}</span>
                    </li>
                ))}
            </ul>
        </section>
    );
}

function Recording({ base, id }: { base: string; id: string }): JSX.Element {
    const path = `traces/${encodePath(id)}`;
    const { data: s, error, warnings } = usePolled<Session>(`${path}?nodes=all`, { pause: POLL_MS, isFinal: data => data.state !== 'recording' });
    const isRecording = s?.state === 'recording';
    return (
        <>
            <div class="sub">
                <p role="status">{s && <><span class={`tag ${isRecording ? 'good' : ''}`}>{s.state}</span> {s.recorded} of {s.count} requests: {filterOf(s)}</>}</p>
                {isRecording ? <button type="button" onClick={() => call('DELETE', path).catch(e => notify(message(e)))}>Stop trace</button> : <a class="button" href={base}>New trace</a>}
            </div>
            {error !== undefined && <ErrorBox error={error} />}
            <Warnings of={warnings} />
            {s?.requests?.length === 0 && <p class="card">{isRecording ? `Waiting for a matching request. The trace ends ${timeLeft(s.endsAt)}.` : 'No request matched.'}</p>}
            {s?.requests?.map((t, i) => <Waterfall key={`${t.node} ${t.request} ${t.time}`} trace={t} namespace={s.namespace} open={i === 0} />)}
        </>
    );
}

export function TracePanel({ id, ...p }: Props & { id?: string }): JSX.Element {
    return <div class="screen">{id === undefined ? <><StartForm {...p} /><EarlierTraces {...p} /></> : <Recording key={id} base={p.base} id={id} />}</div>;
}

export function TracesPage({ parts: [id] }: { parts: string[] }): JSX.Element {
    return <><header><h1>Traces</h1></header><TracePanel key={targetNamespace()} base="#/traces" id={id} namespace={targetNamespace()} /></>;
}
