// Resource page: a form generated from the schema, the activity panel and deletion.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { call, encodePath, get, hasRole, canWriteAnywhere, isReadOnly, type Fields, type Json } from './api.js';
import { EditForm, problemsOf, useEdit } from './editing.js';
import { SchemaFields } from './form.js';
import { nameOf, pathOf, type Kind } from './kinds.js';
import { targetNamespace } from './list_page.js';
import { reload, resources } from './lists.js';
import { Activity } from './activity.js';
import { Documents } from './documents.js';
import { NewRoute, OF_ROUTE_TAG } from './new_route.js';
import { ConfirmDialog, notify, ShownOnce } from './components.js';
import { RATE_FIELDS } from './policies.js';
import { withoutEmpty, withResets, REDACTED, mergePatch, schemaOf, type Schema } from './schema.js';
import { displayName, routeTitle, stringsOf } from './sites.js';
import { FileNotice, FormSource } from './source.js';

/** The resource kind that a field refers to, by field name. */
const REFERENCES: Record<string, string> = { service: 'service', modules: 'module', namespace: 'namespace', namespaces: 'namespace', listeners: 'listener', credentials: 'collection', secret: 'secret' };

export function suggesterFor(namespace: string) {
    return (path: string): string[] => {
        const field = path.split('.').at(-1)!.replace(/\[\d+\]$/, '');
        if (field === 'methods' && path === 'methods') return ['*', 'GET', 'POST', 'PUT', 'PATCH', 'DELETE'];
        const kind = REFERENCES[field];
        if (kind === undefined || (kind === 'listener' && !hasRole('viewer'))) return [];
        return resources(kind, kind === 'namespace' ? '*' : namespace).value.items.slice(0, 500).map(nameOf);
    };
}

/** Fields that the form omits because the module editor shows them. */
const OMITTED_FIELDS = ['payload', 'payloadRaw'];

/** These fields are rejected beside the rate limit 0, which means none. */
const OF_RATE = ['ratePeriod', 'rateBurst'];

/** Hook with the editing state of a resource. A new one has no parts. */
export function useResource(kind: Kind, parts: string[], initial: Fields) {
    const isNew = parts.length === 0;
    const [schema, setSchema] = useState<Schema>();
    const path = encodePath(kind.name, ...parts);
    const inputOf = (all: Fields): Fields => {
        const fields = withoutEmpty(Object.fromEntries(Object.entries(all).filter(([name]) => schema!.properties![name] !== undefined && !(all.rateLimit === 0 && OF_RATE.includes(name)))), schema);
        return isNew ? fields : withResets(fields, schema!);
    };
    const edit = useEdit({
        kind: kind.name, id: path, ...isNew ? { initial } : { read: () => get<Fields>(path) },
        async write(value, precondition, base) {
            const fields = inputOf(value);
            // Use PATCH to keep a redacted secret: the patch omits it.
            const usePatch = !isNew && Object.values(fields).includes(REDACTED);
            if (usePatch && precondition['If-None-Match']) throw new Error(`The secret values were deleted with the ${kind.title}. Type them again.`);
            return call<Fields>(usePatch ? 'PATCH' : 'PUT', path, usePatch ? mergePatch(inputOf(base), fields) : fields, precondition);
        },
    });
    useEffect(() => void schemaOf(kind.name).then(setSchema, error => edit.setFailure({ error })), []);
    /** Saves, and opens a new resource unless it has a token to show. */
    const submit = async (): Promise<Fields | undefined> => {
        const { data, warnings } = await edit.save() ?? {};
        if (data === undefined) return undefined;
        reload(kind.name);
        notify(isNew ? `Created ${kind.title} ${nameOf(data)}` : 'Saved and applied', warnings);
        if (isNew && data.token === undefined) location.hash = `#/${pathOf(kind, data)}`;
        return data;
    };
    const remove = async (companions: string[]) => {
        const { warnings = [] } = await call('DELETE', path, undefined, { 'If-Match': '*' });
        edit.discard();
        location.hash = `#/${kind.name}`;
        for (const other of companions) await call('DELETE', encodePath(other, ...parts)).catch(error => warnings.push(`its ${other} stays: ${error.message}`));
        [kind.name, ...companions].forEach(reload);
        notify(`Deleted ${kind.title} ${(kind.name === 'route' ? routeTitle : nameOf)(edit.value ?? {})}`, warnings);
    };
    return { ...edit, schema, submit, remove };
}

/** The form's fields: the primary ones, and the others under "More settings". */
export function ResourceFields({ kind, r, readonly }: { kind: Kind; r: ReturnType<typeof useResource>; readonly: boolean }) {
    const value = r.value!;
    const problems = problemsOf(r.failure);
    const namespace = kind.name !== 'namespace' ? String(value.namespace ?? 'default') : r.isNew ? undefined : nameOf(value);
    const suggest = useMemo(() => suggesterFor(namespace ?? 'default'), [namespace]);
    // A route's policy cards include its rate limit. Once the route exists, they have their own tab.
    const omitted = kind.name === 'route' ? [...RATE_FIELDS, ...(r.isNew ? [] : ['policies'])] : OMITTED_FIELDS;
    const others = Object.keys(r.schema!.properties ?? {}).filter(n => !kind.primaryFields.includes(n) && !omitted.includes(n) && (r.isNew || (n !== 'namespace' && n !== 'name')));
    const isOpen = others.some(n => problems.some(p => p.path === n || p.path.startsWith(`${n}.`) || p.path.startsWith(`${n}[`)));
    const set = others.filter(n => { const v = value[n] as Json; return n !== 'namespace' && v !== undefined && v !== false && v !== 0 && v !== '' && !(Array.isArray(v) && v.length === 0); });
    const common = { schema: r.schema!, value, set: r.setValue, problems, namespace, suggest, readonly };
    return (
        <FormSource.Provider key={r.loads} value={r.source}>
            <SchemaFields {...common} only={n => kind.primaryFields.includes(n) && !omitted.includes(n) && (r.isNew || n !== 'name')} />
            {others.length > 0 && (
                <details class="more" open={isOpen || undefined}>
                    <summary>More settings{set.length > 0 && <span class="faint"> {set.length} set</span>}</summary>
                    <SchemaFields {...common} only={n => others.includes(n)} />
                </details>
            )}
        </FormSource.Provider>
    );
}

export function DeleteButton({ kind, r }: { kind: Kind; r: ReturnType<typeof useResource> }) {
    const [confirming, setConfirming] = useState(false);
    const name = nameOf(r.stored ?? {});
    const companions = confirming && kind.name === 'route' ? ['service', 'module'].filter(k => resources(k, String(r.stored!.namespace)).value.items.some(o => nameOf(o) === name && stringsOf(o.tags).includes(OF_ROUTE_TAG))) : [];
    return (
        <>
            <button type="button" class="danger plain" onClick={() => setConfirming(true)}>Delete</button>
            {confirming && (
                <ConfirmDialog title={`Delete ${kind.title} ${kind.name === 'route' && r.stored ? routeTitle(r.stored) : displayName(kind.name, r.stored?.namespace as string, name)}?`} text={r.source ? 'A reload creates it again, unless you also remove it from the configuration file.' : kind.global ? 'This cannot be undone.' : `${companions.map(k => `The ${k} that was created with it is deleted too. `).join('')}You can undo this on the History page.`} action="Delete"
                    onCancel={() => setConfirming(false)} onConfirm={() => { setConfirming(false); r.remove(companions).catch(error => r.setFailure({ error })); }} />
            )}
        </>
    );
}

export function ResourcePage({ kind, parts }: { kind: Kind; parts: string[] }) {
    const initial: Fields = kind.global ? {} : { namespace: targetNamespace() };
    if (kind.name === 'route') initial.methods = ['*'];
    const r = useResource(kind, parts, initial);
    const [token, setToken] = useState('');
    const [quickForm, setQuickForm] = useState(kind.name === 'route' && r.isNew && r.value!.paths === undefined);
    const namespace = kind.global ? (kind.name === 'namespace' && !r.isNew ? parts[0] : '*') : String(r.value?.namespace ?? 'default');
    const readonly = isReadOnly() || (r.isNew ? !canWriteAnywhere() : !hasRole(kind.global ? 'admin' : 'editor', namespace));
    const title = r.isNew ? `New ${kind.title}` : displayName(kind.name, parts[0], parts.at(-1)!);
    const submit = () => r.submit().then(data => setToken(String(data?.token ?? '')));
    return (
        <>
            <header>
                <h1><a class="up" href={`#/${kind.name}`}>{kind.plural}</a> {title}</h1>
                {!r.isNew && !readonly && r.value && <DeleteButton kind={kind} r={r} />}
            </header>
            <div class="page">
                {quickForm ? <NewRoute schema={r.schema} showAll={typed => { r.setValue({ ...r.value, paths: [], ...typed }); setQuickForm(false); }} /> : token ? <ShownOnce what="Token" secret={token} back="#/token" /> : (
                    <EditForm edit={r} submit={submit} label={title} action={readonly ? undefined : r.isNew ? `Create ${kind.title}` : 'Save'} back={`#/${kind.name}`} shown={path => r.schema?.properties?.[path.split(/[.[]/)[0]] !== undefined}>
                        <FileNotice of={r.source} />
                        {r.schema && r.value && <ResourceFields kind={kind} r={r} readonly={readonly} />}
                    </EditForm>
                )}
                {r.stored && (kind.name === 'collection' ? <Documents collection={r.stored} /> : <Activity kind={kind} value={r.stored} />)}
            </div>
        </>
    );
}
