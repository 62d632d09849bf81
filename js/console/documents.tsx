// Documents of a collection: the list on the collection's page, and a JSON editor for each.
import { useEffect, useState } from 'preact/hooks';
import { encodePath, call, get, canWrite, ApiError, type Fields } from './api.js';
import { ConfirmDialog, ErrorBox, notify } from './components.js';
import { EditForm, problemsOf, useEdit, type Version } from './editing.js';
import { ago } from './format.js';
import { jsonText } from './json.js';
import { resources, versionOf } from './lists.js';
import { queryOf } from './use_api.js';

const PAGE_SIZE = 100;
const PRIVATE = 'This collection is private: you can write its documents here, but only modules can read them.';

export function Documents({ collection }: { collection: Fields }) {
    const namespace = String(collection.namespace);
    const name = String(collection.name);
    const [documents, setDocuments] = useState<Fields[]>([]);
    const [count, setCount] = useState(0);
    const [error, setError] = useState<unknown>();
    const [wanted, setWanted] = useState(PAGE_SIZE);
    const isPrivate = collection.visibility === 'private';
    useEffect(() => {
        let isCurrent = true;
        const offsets = Array.from({ length: isPrivate ? 0 : Math.ceil(wanted / PAGE_SIZE) }, (_, i) => i * PAGE_SIZE);
        Promise.all(offsets.map(offset => get<Fields[]>(`document?${queryOf({ namespace, collection: name })}&limit=${PAGE_SIZE}&offset=${offset}`))).then(pages => {
            if (!isCurrent) return;
            setDocuments(pages.flatMap(page => page.data));
            setCount(pages[0]?.count ?? 0);
            setError(undefined);
        }, setError);
        return () => void (isCurrent = false);
    }, [namespace, name, isPrivate, wanted, versionOf('document')]);
    const link = (id: string) => `#/document/${encodePath(namespace, name, id)}`;
    return (
        <aside aria-label="Documents">
            <header class="sub">
                <h2>Documents {count > 0 && <span class="faint">{count}</span>}</h2>
                {canWrite(namespace) && <a class="button" href={`#/document/${encodePath(namespace, name)}/new`}>New document</a>}
            </header>
            {isPrivate ? <p class="faint">{PRIVATE}</p> : error !== undefined ? <ErrorBox error={error} /> : documents.length === 0 ? <p class="faint">No documents yet.</p> : (
                <ul class="documents">
                    {documents.map(d => <li key={String(d.id)}><a href={link(String(d.id))}>{String(d.id)}</a> <code class="cut faint">{jsonText(d.data)}</code></li>)}
                </ul>
            )}
            {documents.length < count && <button type="button" onClick={() => setWanted(documents.length + PAGE_SIZE)}>Load more</button>}
        </aside>
    );
}

/** A form holds the data as text, which goes to the server as typed. */
const asText = (response: Version): Version => ({ ...response, data: { ...response.data, data: jsonText(response.data.data, 2) ?? '' } });

/** A new document has no ID. */
export function DocumentPage({ parts: [namespace, collection, id] }: { parts: string[] }) {
    const isNew = id === undefined;
    const [confirming, setConfirming] = useState(false);
    const readonly = !canWrite(namespace);
    const isPrivate = resources('collection', namespace).value.items.some(c => c.name === collection && c.visibility === 'private');
    const back = `#/collection/${encodePath(namespace, collection)}`;
    const pathOf = (name: string): string => `document/${encodePath(name)}?${queryOf({ namespace, collection })}`;
    const read = (): Promise<Version> => get<Fields>(pathOf(id)).then(asText, error => (error.code === 'collection_private' ? { data: { id, data: '' }, etag: '' } : Promise.reject(error)));
    const edit = useEdit({
        kind: 'document', id: encodePath('document', namespace, collection, id ?? ''), ...isNew ? { initial: { id: '', data: '{\n  \n}' } } : { read },
        async write(value, precondition) {
            if (value.id === '') throw new ApiError(0, '', 'required', [{ path: 'id', error: 'required' }]);
            return asText(await call<Fields>('PUT', pathOf(String(value.id)), String(value.data), precondition));
        },
    });
    const { value } = edit;
    const idError = problemsOf(edit.failure).find(p => p.path === 'id' && isNew)?.error;
    const submit = async () => {
        const saved = await edit.save();
        if (saved === undefined) return;
        notify('Saved', saved.warnings);
        if (isNew || isPrivate) location.hash = isPrivate ? back : `#/document/${encodePath(namespace, collection, String(value!.id))}`;
    };
    const remove = async () => {
        setConfirming(false);
        try {
            const { warnings } = await call('DELETE', `document/${encodePath(namespace, collection, id)}`);
            edit.discard();
            location.hash = back;
            notify(`Deleted document ${id}`, warnings);
        } catch (error) {
            edit.setFailure({ error });
        }
    };
    return (
        <>
            <header>
                <h1><a class="up" href="#/collection">Documents</a> <a class="up" href={back}>{collection}</a> {isNew ? 'New document' : id}</h1>
                {!isNew && !readonly && <button type="button" class="danger plain" onClick={() => setConfirming(true)}>Delete</button>}
            </header>
            <div class="page">
                <EditForm edit={edit} submit={submit} label="Document" action={readonly ? undefined : isNew ? 'Create document' : 'Save'} back={back} shown={path => path === 'id' && isNew}>
                    {isNew && (
                        <div class="field">
                            <label for="id">ID</label>
                            <input id="id" autocomplete="off" spellcheck={false} aria-invalid={idError !== undefined} value={String(value!.id)} onInput={e => edit.setValue({ ...value, id: e.currentTarget.value })} />
                            {idError && <p class="error" role="alert">{idError}</p>}
                        </div>
                    )}
                    {value && (
                        <div class="field">
                            <label for="data">Data (JSON)</label>
                            <textarea id="data" class="code" rows={18} spellcheck={false} disabled={readonly} value={String(value.data)} onInput={e => edit.setValue({ ...value, data: e.currentTarget.value })} />
                            <p class="about">{isPrivate ? PRIVATE : edit.stored?.updatedAt && `Updated ${ago(String(edit.stored.updatedAt))}`}</p>
                        </div>
                    )}
                </EditForm>
            </div>
            {confirming && <ConfirmDialog title={`Delete document ${id}?`} text="This cannot be undone." action="Delete" onConfirm={remove} onCancel={() => setConfirming(false)} />}
        </>
    );
}
