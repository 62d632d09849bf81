// History page: the change log with diffs and undo.
import { signal } from '@preact/signals';
import { useEffect, useRef, useState } from 'preact/hooks';
import { encodePath, call, get, canWriteAnywhere, me, type Fields, type Json } from './api.js';
import { subscribe } from './events.js';
import { kindOf, pathOf } from './kinds.js';
import { targetNamespace, selectedNamespace } from './list_page.js';
import { keyOf, reload } from './lists.js';
import { ConfirmDialog, ErrorBox, notify } from './components.js';
import { ago, clock, decode } from './format.js';
import { jsonText } from './json.js';
import { memberOf, useSchema, withAliases } from './schema.js';
import { deletedRoutes, displayName } from './sites.js';
import { queryOf } from './use_api.js';

interface Difference { path: string; before?: Json; after?: Json; omitted?: boolean }
interface Change { action: 'create' | 'update' | 'delete' | 'join'; resource: string; namespace?: string; name: string; collection?: string; address?: Fields; fields?: Difference[] }
interface Entry { revision: number; time: string; author: string; source: string; changes: Change[]; more?: number }

const PAGE_SIZE = 50;
const COLLAPSED_COUNT = 8;
const ACTION_LABELS = { create: 'created', update: 'updated', delete: 'deleted', join: 'adopted' };

const formatValue = (path: string, v: Json | undefined): string => {
    if (v === undefined) return '';
    if (path === 'payload' && typeof v === 'string') return decode(v);
    return typeof v === 'string' ? v : jsonText(v, 1);
};

/** Returns the removed and added lines, without context lines. */
export function diffLines(before: string, after: string): { sign: '-' | '+'; text: string }[] {
    const a = before === '' ? [] : before.split('\n');
    const b = after === '' ? [] : after.split('\n');
    let start = 0;
    while (start < a.length && start < b.length && a[start] === b[start]) start++;
    let end = 0;
    while (end < a.length - start && end < b.length - start && a[a.length - 1 - end] === b[b.length - 1 - end]) end++;
    const left = a.slice(start, a.length - end);
    const right = b.slice(start, b.length - end);
    if (left.length * right.length > 1e6) return [...left.map(text => ({ sign: '-' as const, text })), ...right.map(text => ({ sign: '+' as const, text }))];
    // Longest common subsequence of the remaining lines, computed from the end.
    const common = Array.from({ length: left.length + 1 }, () => new Uint32Array(right.length + 1));
    for (let i = left.length - 1; i >= 0; i--)
        for (let k = right.length - 1; k >= 0; k--) common[i][k] = left[i] === right[k] ? common[i + 1][k + 1] + 1 : Math.max(common[i + 1][k], common[i][k + 1]);
    const all: { sign: '-' | '+'; text: string }[] = [];
    for (let i = 0, k = 0; i < left.length || k < right.length;) {
        if (i < left.length && k < right.length && left[i] === right[k]) { i++; k++; }
        else if (k === right.length || (i < left.length && common[i + 1][k] >= common[i][k + 1])) all.push({ sign: '-', text: left[i++] });
        else all.push({ sign: '+', text: right[k++] });
    }
    return all;
}

function Differences({ kind, fields: stored }: { kind: string; fields: Difference[] }) {
    const schema = useSchema(kind);
    const fields = stored.map(f => {
        const s = memberOf(schema, f.path);
        return { ...f, path: s?.alias ?? f.path, before: withAliases(f.before, s), after: withAliases(f.after, s) };
    });
    return (
        <dl class="differences">
            {fields.map(f => (
                <div>
                    <dt>{f.path}</dt>
                    <dd>
                        {f.omitted ? <span class="faint">too long to display</span> : diffLines(formatValue(f.path, f.before), formatValue(f.path, f.after)).map(l => (
                            l.sign === '-' ? <del><span aria-hidden="true">− </span>{l.text}</del> : <ins><span aria-hidden="true">+ </span>{l.text}</ins>
                        ))}
                    </dd>
                </div>
            ))}
        </dl>
    );
}

function ChangeItem({ change }: { change: Change }) {
    const kind = kindOf(change.resource);
    const namespace = change.namespace ?? '';
    const name = [change.collection, displayName(change.resource, namespace, change.name)].filter(Boolean).join('/');
    const path = change.collection ? `document/${encodePath(namespace, change.collection, change.name)}` : kind && pathOf(kind, { name: change.name, namespace });
    const link = path && change.action !== 'delete' ? <a href={`#/${path}`}>{name}</a> : <b>{name}</b>;
    return (
        <li>
            {ACTION_LABELS[change.action]} {change.resource} {link}{!kind?.global && namespace !== '' && namespace !== 'default' && <span class="faint"> in {namespace}</span>}
            {change.action === 'update' && change.fields && change.fields.length > 0 && <Differences kind={change.resource} fields={change.fields} />}
        </li>
    );
}

/** The changes of an entry. A long list is collapsed until the user expands it. */
function Changes({ entry: { changes, more = 0 } }: { entry: Entry }) {
    const [all, setAll] = useState(false);
    const visible = all ? changes : changes.slice(0, COLLAPSED_COUNT);
    const hidden = changes.length - visible.length;
    return (
        <ul>
            {visible.map(c => <ChangeItem key={JSON.stringify([c.resource, c.namespace, c.collection, c.name])} change={c} />)}
            {hidden > 0 ? <li><button type="button" class="plain" onClick={() => setAll(true)}>and {hidden + more} more</button></li> : more > 0 && <li>and {more} more</li>}
        </ul>
    );
}

const entries = signal<Entry[]>([]);

/** Returns one of the user's namespaces in which a revision changed something. */
async function namespaceOfChange(revision: string): Promise<string | undefined> {
    for (const namespace of Object.keys(me.value?.roles ?? {})) {
        const { data } = await get<Entry[]>(`history?${queryOf({ namespace, to: revision, limit: '1' })}`);
        if (String(data[0]?.revision) === revision) return namespace;
    }
    return undefined;
}

/** With a revision, the list begins at that change. */
export function HistoryPage({ parts: [revision] }: { parts: (string | undefined)[] }) {
    const [home, setHome] = useState<string>();
    const isGlobal = '*' in (me.value?.roles ?? {});
    useEffect(() => {
        setHome(undefined);
        if (revision && !isGlobal && selectedNamespace.value === '*') namespaceOfChange(revision).then(setHome, () => undefined);
    }, [revision, selectedNamespace.value]);
    const [count, setCount] = useState(0);
    const [error, setError] = useState<unknown>();
    const [pendingUndo, setPendingUndo] = useState<{ entry: Entry; plan: string; changes: Change[] }>();
    const scope = selectedNamespace.value === '*' && isGlobal ? '' : home ?? targetNamespace(); // the full history needs a role in all namespaces
    const query = scope && `&namespace=${encodeURIComponent(scope)}`;
    const reads = useRef(0);
    const read = async (offset: number) => {
        const own = ++reads.current;
        try {
            const page = await get<Entry[]>(`history?limit=${PAGE_SIZE}&offset=${offset}${query}${revision ? `&to=${encodeURIComponent(revision)}` : ''}`);
            if (own !== reads.current) return;
            for (const { namespace, name, address } of page.data.flatMap(e => e.changes))
                if (address) deletedRoutes.set(keyOf(namespace!, name), { ...address, name });
            entries.value = offset === 0 ? page.data : [...entries.value, ...page.data];
            setCount(page.count ?? 0);
            setError(undefined);
        } catch (e) {
            if (own === reads.current) setError(e);
        }
    };
    useEffect(() => {
        entries.value = [];
        void read(0);
        return subscribe(`topics=changes${query}`, event => event === 'change' && void read(0));
    }, [query, revision]);
    const plan = async (entry: Entry) => {
        try {
            const { data } = await call<{ plan: string; changes: Change[] }>('POST', 'rollback', { undo: entry.revision, onlyPlan: true });
            setPendingUndo({ entry, ...data });
            setError(undefined);
        } catch (e) {
            setError(e);
        }
    };
    const undo = async () => {
        const { entry, plan: hash } = pendingUndo!;
        setPendingUndo(undefined);
        try {
            const { warnings } = await call('POST', 'rollback', { undo: entry.revision, plan: hash });
            for (const kind of new Set(entry.changes.map(c => c.resource))) reload(kind);
            notify('Change undone', warnings);
            if (revision) location.hash = '#/history';
            else await read(0);
        } catch (e) {
            setError(e);
        }
    };
    const days = new Map<string, Entry[]>();
    for (const e of entries.value) {
        const day = new Date(e.time).toLocaleDateString('en-GB', { weekday: 'long', day: 'numeric', month: 'long' });
        days.set(day, [...(days.get(day) ?? []), e]);
    }
    return (
        <>
            <header><h1>History{scope && <span class="faint"> of {scope}</span>}</h1>{revision && <a class="button" href="#/history">Show newer changes</a>}</header>
            <div class="history">
                {error !== undefined && <ErrorBox error={error} />}
                {entries.value.length === 0 && error === undefined && <p class="faint">No changes yet.</p>}
                {[...days].map(([day, list]) => (
                    <section key={day}>
                        <h2>{day}</h2>
                        <ol>
                            {list.map(e => (
                                <li key={e.revision} class="change" aria-current={String(e.revision) === revision || undefined}>
                                    <div>
                                        <time dateTime={e.time} title={ago(e.time)}>{clock(e.time)}</time>
                                        <span class="author">{e.author || (e.source === 'admin' ? 'anonymous' : e.source)}</span>
                                    </div>
                                    <Changes entry={e} />
                                    {canWriteAnywhere() && e.changes.some(c => !['document', 'user', 'token'].includes(c.resource)) && <button type="button" class="plain" aria-label={`Undo change ${e.revision}`} onClick={() => plan(e)}>Undo</button>}
                                </li>
                            ))}
                        </ol>
                    </section>
                ))}
                {entries.value.length < count && <button type="button" onClick={() => read(entries.value.length)}>Load older changes</button>}
            </div>
            {pendingUndo && <ConfirmDialog title="Undo this change?" action="Undo" onCancel={() => setPendingUndo(undefined)} onConfirm={undo}
                text={pendingUndo.changes.length === 0 ? 'Nothing to undo: the resources are already in that state.' : `${pendingUndo.changes.map(c => `${c.resource} ${displayName(c.resource, c.namespace, c.name)} will be ${c.action === 'delete' ? 'deleted' : c.action === 'create' ? 'restored' : 'reverted'}`).slice(0, 8).join('; ')}${pendingUndo.changes.length > 8 ? ` and ${pendingUndo.changes.length - 8} more` : ''}.`} />}
        </>
    );
}
