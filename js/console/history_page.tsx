// History page: the change log with diffs and undo.
import { useEffect, useRef, useState } from 'preact/hooks';
import { selectedNamespace } from './account.js';
import { encodePath, call, get, canWriteAnywhere, me, type Fields } from './api.js';
import { Differences, type Difference } from './differences.js';
import { subscribe } from './events.js';
import { kindOf, pathOf } from './kinds.js';
import { targetNamespace } from './list_page.js';
import { keyOf, reload } from './lists.js';
import { ConfirmDialog, ErrorBox, notify } from './components.js';
import { ago, clock } from './format.js';
import { deletedRoutes, displayName } from './sites.js';
import { queryOf } from './use_api.js';

interface Change { action: 'create' | 'update' | 'delete' | 'join'; resource: string; namespace?: string; name: string; collection?: string; address?: Fields; fields?: Difference[]; values?: Difference[] }
interface Entry { revision: number; time: string; author: string; source: string; changes: Change[]; more?: number }

const PAGE_SIZE = 50;
const COLLAPSED_COUNT = 8;
const ACTION_LABELS = { create: 'created', update: 'updated', delete: 'deleted', join: 'adopted' };

function ChangeItem({ change }: { change: Change }) {
    const kind = kindOf(change.resource);
    const namespace = change.namespace ?? '';
    const name = [change.collection, displayName(change.resource, namespace, change.name)].filter(Boolean).join('/');
    const path = change.collection ? `document/${encodePath(namespace, change.collection, change.name)}` : kind && pathOf(kind, { name: change.name, namespace });
    const link = path && change.action !== 'delete' ? <a href={`#/${path}`}>{name}</a> : <b>{name}</b>;
    const fields = (change.fields ?? change.values)?.length ? <Differences kind={change.resource} fields={change.fields ?? change.values!} /> : null;
    return (
        <li>
            {ACTION_LABELS[change.action]} {change.resource} {link}{!kind?.global && namespace !== '' && namespace !== 'default' && <span class="faint"> in {namespace}</span>}
            {change.action === 'update' ? fields : fields && <details><summary>Fields</summary>{fields}</details>}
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
    const [entries, setEntries] = useState<Entry[]>([]);
    const [count, setCount] = useState(0);
    const [refusal, setRefusal] = useState<{ revision: number; error: unknown }>();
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
            // Loaded entries stay, unless a gap would separate them from the new ones.
            const found = new Set(page.data.map(e => e.revision));
            setEntries(old => [...page.data, ...offset > 0 || old.some(e => found.has(e.revision)) ? old.filter(e => !found.has(e.revision)) : []].sort((a, b) => b.revision - a.revision));
            setCount(page.count ?? 0);
            setError(undefined);
        } catch (e) {
            if (own === reads.current) setError(e);
        }
    };
    useEffect(() => {
        setEntries([]);
        void read(0);
        return subscribe(`topics=changes${query}`, event => event === 'change' && void read(0));
    }, [query, revision]);
    const plan = async (entry: Entry) => {
        try {
            const { data } = await call<{ plan: string; changes: Change[] }>('POST', 'rollback', { undo: entry.revision, onlyPlan: true });
            setPendingUndo({ entry, ...data });
            setRefusal(undefined);
        } catch (e) {
            setRefusal({ revision: entry.revision, error: e });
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
            setRefusal({ revision: entry.revision, error: e });
        }
    };
    const days = new Map<string, Entry[]>();
    for (const e of entries) {
        const day = new Date(e.time).toLocaleDateString('en-GB', { weekday: 'long', day: 'numeric', month: 'long' });
        days.set(day, [...(days.get(day) ?? []), e]);
    }
    return (
        <>
            <header><h1>History{scope && <span class="faint"> of {scope}</span>}</h1>{revision && <a class="button" href="#/history">Show newer changes</a>}</header>
            <div class="history">
                {error !== undefined && <ErrorBox error={error} />}
                {entries.length === 0 && error === undefined && <p class="faint">No changes yet.</p>}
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
                                    {refusal?.revision === e.revision && <ErrorBox error={refusal.error} />}
                                </li>
                            ))}
                        </ol>
                    </section>
                ))}
                {entries.length < count && <button type="button" onClick={() => read(entries.length)}>Load older changes</button>}
            </div>
            {pendingUndo && <ConfirmDialog title="Undo this change?" action="Undo" onCancel={() => setPendingUndo(undefined)} onConfirm={undo}
                text={pendingUndo.changes.length === 0 ? 'Nothing to undo: the resources are already in that state.' : `${pendingUndo.changes.map(c => `${c.resource} ${displayName(c.resource, c.namespace, c.name)} will be ${c.action === 'delete' ? 'deleted' : c.action === 'create' ? 'restored' : 'reverted'}`).slice(0, 8).join('; ')}${pendingUndo.changes.length > 8 ? ` and ${pendingUndo.changes.length - 8} more` : ''}.`} />}
        </>
    );
}
