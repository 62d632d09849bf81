// Usage page: what callers have used of their quotas, with a CSV export and the reset of a count.
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { selectedNamespace } from './account.js';
import { call, canWriteState, send } from './api.js';
import { ConfirmDialog, ErrorBox, notify, Tabs } from './components.js';
import { timeLeft } from './format.js';
import { Table, type Column } from './table.js';
import { queryOf, usePolled } from './use_api.js';

interface Row {
    namespace: string;
    quota: string;
    caller: string;
    callerId: string | null;
    used: number;
    unit: string;
    day?: string;
    month?: string;
    per?: string;
    limit?: number | null;
    resetsAt?: string;
}

const LIMIT = 10000;
const POLL_MS = 10000;
const TABS = [['', 'Current period'], ['day', 'By day'], ['month', 'By month']];
const amount = new Intl.NumberFormat('en', { maximumFractionDigits: 6 });
const isUsedUp = (r: Row): boolean => typeof r.limit === 'number' && r.used >= r.limit;

const COLUMNS: Column<Row>[] = [
    { id: 'caller', label: 'Caller', wraps: true, sortKey: r => r.caller, cell: r => <span title={r.callerId ?? undefined}>{r.caller} {isUsedUp(r) && <span class="tag bad">used up</span>}</span> },
    { id: 'quota', label: 'Quota', wraps: true, sortKey: r => r.quota, cell: r => <>{r.quota} <span class="faint">{r.unit}{r.namespace !== 'default' && ` in ${r.namespace}`}</span></> },
    { id: 'used', label: 'Used', number: true, sortKey: r => r.used, cell: r => amount.format(r.used) },
];
const WHEN: Column<Row> = { id: 'when', label: 'Date (UTC)', width: 120, sortKey: r => r.day ?? r.month ?? '', cell: r => r.day ?? r.month };

const periodColumns = (onReset: (r: Row) => void): Column<Row>[] => [
    ...COLUMNS,
    { id: 'limit', label: 'Limit', number: true, width: 170, minor: 1, sortKey: r => r.limit ?? Infinity, cell: r => (typeof r.limit === 'number' ? `${amount.format(r.limit)} / ${r.per}` : <span class="faint">none</span>) },
    { id: 'ends', label: 'Period ends', minor: 2, cell: r => <span title={r.resetsAt}>{timeLeft(r.resetsAt!)}</span> },
    { id: 'reset', label: 'Action', width: 90, cell: r => canWriteState(r.namespace) && <button type="button" class="plain" aria-label={`Reset ${r.quota} of ${r.caller}`} onClick={() => onReset(r)}>Reset</button> },
];

// A link cannot send the session header.
async function download(query: string): Promise<void> {
    const response = await send('GET', `api/v1/usage?format=csv&${query}`);
    if (!response.ok) throw new Error(`The export failed with status ${response.status}.`);
    const href = URL.createObjectURL(await response.blob());
    Object.assign(document.createElement('a'), { href, download: 'usage.csv' }).click();
    setTimeout(() => URL.revokeObjectURL(href), POLL_MS);
}

export function UsagePage({ parts: [view = ''] }: { parts: string[] }): JSX.Element {
    const [search, setSearch] = useState('');
    const [days, setDays] = useState({ from: '', to: '' });
    const [chosen, setChosen] = useState<Row>();
    const [resets, setResets] = useState(0);
    const [failure, setFailure] = useState<unknown>();
    const query = queryOf({ namespace: selectedNamespace.value, by: view || 'period', ...(view === '' ? {} : days) });
    const { data, error } = usePolled<Row[]>(`usage?limit=${LIMIT}&${query}`, { pause: POLL_MS, version: resets });
    const rows = useMemo(() => (data ?? []).map((r, index) => ({ ...r, index })).filter(r => `${r.caller} ${r.quota}`.toLowerCase().includes(search.toLowerCase())), [data, search]);
    const columns = useMemo(() => (view === '' ? periodColumns(setChosen) : [WHEN, ...COLUMNS]), [view]);
    const run = (action: Promise<unknown>): void => void action.then(() => setFailure(undefined), setFailure);
    const reset = async ({ namespace, quota, caller, callerId }: Row): Promise<void> => {
        setChosen(undefined);
        await call('POST', 'usage/reset', { namespace, quota, caller: callerId });
        notify(`The count of ${caller} is reset.`);
        setResets(n => n + 1);
    };
    const dayField = (name: 'from' | 'to', label: string): JSX.Element => (
        <label>{label} <input type="date" value={days[name]} onChange={e => setDays({ ...days, [name]: e.currentTarget.value })} /></label>
    );
    return (
        <>
            <header>
                <h1>Usage</h1>
                <input type="search" class="search" placeholder="Search" aria-label="Search callers and quotas" value={search} onInput={e => setSearch(e.currentTarget.value)} />
                <button type="button" onClick={() => run(download(query))}>Export CSV</button>
            </header>
            <Tabs base="#/usage" here={view} tabs={TABS} />
            {view !== '' && <div class="toolbar">{dayField('from', 'From')}{dayField('to', 'To')}{days.from + days.to === '' && <span class="faint">This month</span>}</div>}
            {data?.length === LIMIT && <p class="toolbar faint">Only the first {amount.format(LIMIT)} rows are shown. The export has all.</p>}
            {(error ?? failure) !== undefined && <ErrorBox error={error ?? failure} />}
            <Table<Row & { index: number }> key={view} label="Usage" rows={rows} columns={columns} keyOf={r => String(r.index)} sort={view === '' ? 'used' : 'when'}
                empty={data === undefined ? 'Loading …' : search ? 'No matches.' : 'No usage. Routes with the quota policy record it.'} />
            {chosen && (
                <ConfirmDialog title={`Reset the count of ${chosen.caller}?`} text={`The caller gets all of the quota ${chosen.quota} again. The reports keep what it has used.`}
                    action="Reset" onConfirm={() => run(reset(chosen))} onCancel={() => setChosen(undefined)} />
            )}
        </>
    );
}
