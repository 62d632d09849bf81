// Callers page: the API keys and passwords in a private collection, with creation and revocation.
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { selectedNamespace } from './account.js';
import { call, encodePath, canWrite, hasRole, message, type Fields } from './api.js';
import { ConfirmDialog, ErrorBox, notify, ShownOnce } from './components.js';
import { ago, timeLeft } from './format.js';
import { SchemaFields } from './form.js';
import { nameOf, namespaceOf } from './kinds.js';
import { linkTo, targetNamespace } from './list_page.js';
import { keyOf, listOf, reload, resources } from './lists.js';
import { EditForm, problemsOf, useEdit } from './editing.js';
import { isMap, withoutEmpty, type Schema } from './schema.js';
import { Table, type Column } from './table.js';
import { displayName } from './sites.js';

interface Credential { id: string; type: 'key' | 'password' | 'jwt'; caller?: string; groups: string[]; expires?: string; rateLimit?: number; createdAt?: string }

const MAX_ROUTES_SHOWN = 8;
const HASH_SHOWN = 8;

const suffixOf = (c: Credential): string => c.id.slice(c.id.indexOf(':') + 1);
const callerOf = (c: Credential): string => c.caller ?? suffixOf(c);
const describe = (c: Credential): string => (c.type === 'key' ? `API key ${suffixOf(c).slice(0, HASH_SHOWN)}` : `${c.type === 'jwt' ? 'JWT key' : 'password of'} ${suffixOf(c)}`);
const linkOf = (namespace: string, collection: string): string => `#/callers/${encodePath(namespace, collection)}`;

const text = (description: string, ...examples: string[]): Schema => ({ type: 'string', description, examples });
const COMMON: Record<string, Schema> = {
    groups: { type: 'array', items: { type: 'string' }, description: 'a route can admit only callers of certain groups' },
    expires: text('a duration from now, or a date; empty: never', '90d'),
    rateLimit: { type: 'integer', minimum: 1, description: 'replaces the rate limit of routes that limit by caller' },
    quota: { type: 'object', additionalProperties: { type: 'number' }, description: "the caller's own limits, by quota name" },
};
const FORMS: Record<string, { title: string; schema: Schema }> = {
    key: { title: 'API key', schema: { required: ['caller'], properties: { caller: text('the name that upstreams and logs see; a caller may have several keys'), ...COMMON } } },
    password: { title: 'password', schema: { required: ['user', 'password'], properties: { user: text('user name for basic auth; an existing user is replaced'), password: text('only a hash is stored'), ...COMMON } } },
};

function NewCredential({ namespace, collection, type }: { namespace: string; collection: string; type: string }): JSX.Element {
    const { title, schema } = FORMS[type];
    const [key, setKey] = useState('');
    const back = linkOf(namespace, collection);
    const edit = useEdit({ kind: 'credential', id: `${back}/${type}`, initial: {}, write: value => call<Fields>('POST', 'credential', { ...withoutEmpty(value, schema), namespace, collection }) });
    const submit = async (): Promise<void> => {
        const { data, warnings } = await edit.save() ?? {};
        if (data === undefined) return;
        reload('credential');
        if (data.key !== undefined && warnings) notify('Created the key', warnings);
        if (data.key !== undefined) return setKey(String(data.key));
        notify(`Set the password of ${String(edit.value!.user)}`, warnings);
        location.hash = back;
    };
    return (
        <>
            <header><h1><a class="up" href={back}>Callers</a> New {title}</h1></header>
            <div class="page">
                {key ? <ShownOnce what="API key" secret={key} back={back} /> : (
                    <EditForm edit={edit} submit={submit} label={`New ${title}`} action={`Create ${title}`} back={back} shown={path => path in schema.properties!}>
                        <SchemaFields schema={schema} value={edit.value!} set={edit.setValue} problems={problemsOf(edit.failure)} />
                    </EditForm>
                )}
            </div>
        </>
    );
}

const authOf = (r: Fields | undefined): unknown => (isMap(r?.policies) ? r.policies.auth : undefined);

/** Names the routes whose effective auth policy reads the collection. */
function UsedBy({ namespace, collection }: { namespace: string; collection: string }): JSX.Element | null {
    const inherited = authOf(resources('namespace').value.items.find(n => nameOf(n) === namespace));
    const list = resources('route', namespace).value;
    const names = list.items.filter(r => ((authOf(r) ?? inherited) as Fields | undefined)?.credentials === collection).map(nameOf);
    if (names.length === 0) return list.state === 'complete' ? <>No route accepts these credentials. Add the policy "API key" or "Basic auth" to one.</> : null;
    return <>Accepted by {names.slice(0, MAX_ROUTES_SHOWN).map((n, i) => <>{i > 0 && ', '}<a href={linkTo('route', namespace, n)}>{displayName('route', namespace, n)}</a></>)}{names.length > MAX_ROUTES_SHOWN && ` and ${names.length - MAX_ROUTES_SHOWN} more`}</>;
}

function Expiry({ time }: { time?: string }): JSX.Element {
    if (time === undefined) return <span class="faint">never</span>;
    return Date.parse(time) > Date.now() ? <span title={time}>{timeLeft(time)}</span> : <span class="tag bad" title={time}>expired</span>;
}

function Credentials({ namespace, collection, all }: { namespace: string; collection: string; all: Fields[] }): JSX.Element {
    const [search, setSearch] = useState('');
    const [revoking, setRevoking] = useState<Credential>();
    const list = listOf(`credential?namespace=${encodeURIComponent(namespace)}&collection=${encodeURIComponent(collection)}`).value;
    const rows = useMemo(() => (list.items as unknown as Credential[]).filter(c => [c.id, c.caller, ...c.groups].join(' ').toLowerCase().includes(search.toLowerCase())), [list, search]);
    const here = linkOf(namespace, collection);
    const revoke = async (c: Credential): Promise<void> => {
        setRevoking(undefined);
        await call('DELETE', `document/${encodePath(namespace, collection, c.id)}`).then(({ warnings }) => notify(`Revoked ${describe(c)}`, warnings), e => notify(message(e)));
        reload('credential');
    };
    const columns: Column<Credential>[] = [
        { id: 'caller', label: 'Caller', wraps: true, sortKey: callerOf, cell: c => <b>{callerOf(c)}</b> },
        { id: 'id', label: 'Credential', wraps: true, sortKey: c => c.id, cell: c => <span title={c.id}>{describe(c)}</span> },
        { id: 'groups', label: 'Groups', minor: 1, sortKey: c => c.groups.join(), cell: c => c.groups.join(', ') },
        { id: 'limit', label: 'Rate limit', minor: 2, number: true, sortKey: c => c.rateLimit ?? 0, cell: c => c.rateLimit ?? <span class="faint">–</span> },
        { id: 'expires', label: 'Expires', minor: 1, sortKey: c => c.expires ?? 'never', cell: c => <Expiry time={c.expires} /> },
        { id: 'created', label: 'Created', minor: 2, sortKey: c => c.createdAt ?? '', cell: c => c.createdAt && ago(c.createdAt) },
        { id: 'revoke', label: 'Action', number: true, cell: c => <button type="button" class="plain danger" aria-label={`Revoke ${describe(c)} (${callerOf(c)})`} onClick={() => setRevoking(c)}>Revoke</button> },
    ];
    return (
        <>
            <header>
                <h1>Callers</h1>
                <input type="search" class="search" placeholder="Search" aria-label="Search callers" value={search} onInput={e => setSearch(e.currentTarget.value)} />
                <a class="button" href={`${here}/password`}>New password</a>
                <a class="button main" href={`${here}/key`}>New API key</a>
            </header>
            <div class="toolbar">
                <select aria-label="Collection" value={here} onChange={e => (location.hash = e.currentTarget.value)}>
                    {all.map(c => <option value={linkOf(namespaceOf(c), nameOf(c))}>{namespaceOf(c) === 'default' ? '' : `${namespaceOf(c)} / `}{nameOf(c)}</option>)}
                </select>
                <p class="about"><UsedBy namespace={namespace} collection={collection} /></p>
            </div>
            {list.state === 'failed' && <ErrorBox error={list.error} />}
            <Table label="Credentials" rows={rows} columns={columns} keyOf={c => c.id} sort="caller" empty={list.state === 'loading' ? 'Loading …' : search ? 'No matches.' : 'No API keys or passwords yet.'} />
            {revoking && <ConfirmDialog title={`Revoke ${describe(revoking)}?`} text={`Requests of ${callerOf(revoking)} with this credential get 401 at once. This cannot be undone.`} action="Revoke"
                onConfirm={() => revoke(revoking)} onCancel={() => setRevoking(undefined)} />}
        </>
    );
}

function NoCollection({ others }: { others: Fields[] }): JSX.Element {
    const namespace = targetNamespace();
    const create = (): Promise<void> => call('PUT', `collection/${encodePath(namespace, 'callers')}`, { visibility: 'private' }, { 'If-None-Match': '*' })
        .catch(e => notify(message(e))).then(() => reload('collection'));
    return (
        <div class="empty empty-state">
            <p>Callers use API keys or passwords on routes with authentication. A private collection stores their hashes.</p>
            <p>{canWrite(namespace) ? <button type="button" class="main" onClick={create}>Create the collection callers</button> : 'Credentials need the editor role.'}</p>
            {others.length > 0 && <p>Or keep them in {others.map((c, i) => <>{i > 0 && ', '}<a href={linkOf(namespaceOf(c), nameOf(c))}>{nameOf(c)}</a></>)}.</p>}
        </div>
    );
}

/** parts: namespace, collection and, for a new credential, its type. */
export function CallersPage({ parts }: { parts: string[] }): JSX.Element {
    const list = resources('collection', parts.length > 1 ? '*' : selectedNamespace.value).value;
    const all = list.items.filter(c => c.visibility === 'private' && hasRole('editor', namespaceOf(c)));
    const users = ['route', 'namespace'].map(kind => resources(kind).value);
    const used = new Set(users.flatMap(l => l.items).map(r => keyOf(String(r.namespace ?? r.name), String((authOf(r) as Fields | undefined)?.credentials))));
    const store = all.find(c => nameOf(c) === 'callers') ?? all.find(c => used.has(keyOf(namespaceOf(c), nameOf(c))));
    const [namespace, collection, type] = parts.length > 1 || store === undefined ? parts : [namespaceOf(store), nameOf(store)];
    if (collection === undefined) return <><header><h1>Callers</h1></header>{list.state === 'failed' ? <ErrorBox error={list.error} /> : [list, ...users].every(l => l.state !== 'loading') && <NoCollection others={all} />}</>;
    if (Object.hasOwn(FORMS, type)) return <NewCredential key={type} namespace={namespace} collection={collection} type={type} />;
    return <Credentials key={linkOf(namespace, collection)} namespace={namespace} collection={collection} all={all} />;
}
