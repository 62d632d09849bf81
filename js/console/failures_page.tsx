// Failures page: the last failures of all routes, and of requests without a route.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { selectedNamespace } from './account.js';
import { ErrorBox, Tabs } from './components.js';
import { FailureList } from './failures.js';
import { Warnings } from './indicators.js';
import type { RequestFailure } from './route_status.js';
import { queryOf, usePolled } from './use_api.js';

const LIMIT = 100;
const VIEWS: [id: string, title: string, filter: Record<string, string>][] = [
    ['', 'All', {}], ['5xx', '5xx', { status: '5xx' }], ['4xx', '4xx', { status: '4xx' }], ['unmatched', 'Without a route', { unmatched: 'true' }],
];

export function FailuresPage({ parts: [view = ''] }: { parts: string[] }): JSX.Element {
    const [request, setRequest] = useState('');
    const filter = VIEWS.find(([id]) => id === view)?.[2];
    const { data, error, warnings } = usePolled<RequestFailure[]>(`failures?${queryOf({ namespace: selectedNamespace.value, limit: String(LIMIT), request: request.trim(), nodes: 'all', ...filter })}`);
    return (
        <>
            <header>
                <h1>Failures</h1>
                <input type="search" class="search" placeholder="Request ID" aria-label="Request ID" value={request} onInput={e => setRequest(e.currentTarget.value)} />
            </header>
            <Tabs base="#/failures" here={view} tabs={VIEWS.map(([id, title]) => [id, title])} />
            <div class="screen">
                {error !== undefined && <ErrorBox error={error} />}
                <Warnings of={warnings} />
                {data && (data.length > 0 ? <FailureList failures={data} showRoute /> : <p class="card">No failures{request && ' with this request ID'}.</p>)}
                <p class="about">{data?.length === LIMIT && `The newest ${LIMIT} are shown. `}A failure that repeats is counted, and shows its last request.</p>
            </div>
        </>
    );
}
