// Policy cards: a short form for each policy of a route, backend or namespace, and the button that
// opens the picker.
import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { call, encodePath, message, type Fields, type Json } from './api.js';
import { notify } from './components.js';
import { EntriesField, isWithin, ShortFields, type CommonProps } from './form.js';
import { nameOf } from './kinds.js';
import { reload, resources } from './lists.js';
import { choicesOf, hasRateLimit, needsCredentials, RATE_FIELDS, RATE_LIMIT, rateSummaryOf, summaryOf, titleOf } from './policies.js';
import { PolicyPicker } from './policy_picker.js';
import { isMap, listSchemaOf, sectionOf, withAliases, type Schema } from './schema.js';
import { FileLine, FormSource } from './source.js';

interface Props extends CommonProps {
    /** The schema, value and path of the object that has the field `policies`. */
    schema: Schema;
    value: Fields;
    set: (value: Fields) => void;
    path?: string;
}

const DEFAULT_COLLECTION = 'callers';

function Card({ id, note, actions, summary, children }: { id: string; note?: string; actions: ComponentChildren; summary?: string; children?: ComponentChildren }): JSX.Element {
    return (
        <div class="card policy" role="group" aria-label={titleOf(id)} data-policy={id}>
            <div class="sub"><span><b>{titleOf(id)}</b> {note && <span class="tag">{note}</span>} <FileLine paths={id === RATE_LIMIT ? RATE_FIELDS : [`policies.${id}`]} /></span><span>{actions}</span></div>
            {summary && <p class="about">{summary}</p>}
            {children}
        </div>
    );
}

/** Offers to create the collection that an auth policy names. */
function MissingCollection({ namespace, name }: { namespace: string; name: string }): JSX.Element | null {
    const list = resources('collection', namespace).value;
    if (name === '' || list.state !== 'complete' || list.items.some(c => nameOf(c) === name)) return null;
    const create = (): Promise<void> => call('PUT', `collection/${encodePath(namespace, name)}`, { visibility: 'private' }, { 'If-None-Match': '*' })
        .catch(e => notify(message(e))).then(() => reload('collection'));
    return <p class="fault">The collection {name} for the callers' credentials does not exist. <button type="button" onClick={create}>Create collection</button></p>;
}

export function PolicyCards({ schema, value, set, path = '', ...common }: Props): JSX.Element {
    const box = useRef<HTMLDivElement>(null);
    const [picking, setPicking] = useState(false);
    const [focused, setFocused] = useState<{ id: string }>();
    const opened = useRef(new Set<string>()).current; // other cards show only a summary
    const all = schema.properties!.policies;
    const own = isMap(value.policies) ? value.policies : {};
    const base = path === '' ? 'policies' : `${path}.policies`;
    const { namespace } = common;
    const collections = namespace ? resources('collection', namespace).value.items : [];
    const isRoute = schema.properties![RATE_LIMIT] !== undefined;
    const inherited = (isRoute && resources('namespace').value.items.find(n => nameOf(n) === namespace)?.policies || {}) as Fields;
    const limited = useRef(false); // the card stays while the user clears a field
    const hasRateError = common.problems.some(e => RATE_FIELDS.some(n => isWithin(e.path, n)));
    limited.current ||= isRoute && (hasRateLimit(value) || hasRateError);
    for (const name of Object.keys(own)) if (common.problems.some(e => isWithin(e.path, `${base}.${name}`))) opened.add(name);
    if (isRoute && hasRateError) opened.add(RATE_LIMIT);
    useLayoutEffect(() => {
        const card = focused && box.current?.querySelector(`[data-policy="${focused.id.split('.')[0]}"]`);
        const method = focused?.id.includes('.') ? card?.querySelector<HTMLElement>(`input[name^="${base}.${focused.id}."]`) : undefined;
        (method ?? card?.querySelector<HTMLElement>('input, textarea, select'))?.focus();
        card?.scrollIntoView({ block: 'nearest' });
    }, [focused]);

    const change = (name: string, next: Json | undefined): void => {
        const policies = { ...own, [name]: next } as Fields;
        if (next === undefined) delete policies[name];
        const result: Fields = { ...value, policies };
        if (Object.keys(policies).length === 0) delete result.policies;
        set(result);
    };
    const open = (id: string): void => {
        opened.add(id.split('.')[0]);
        setFocused({ id });
    };
    const add = (id?: string): void => {
        setPicking(false);
        if (id === undefined) return;
        const [name, method] = id.split('.');
        open(id);
        // A route's policy replaces the inherited one as a whole, so start from that.
        const start = own[name] || inherited[name] || {};
        if (Array.isArray(start)) return change(name, start);
        const section: Fields = { ...start as Fields, ...(method ? { [method]: {} } : {}) };
        if (name === 'auth' && needsCredentials(section))
            section.credentials ??= nameOf(collections.find(c => c.visibility === 'private') ?? { name: DEFAULT_COLLECTION });
        if (id === RATE_LIMIT) set({ ...value, rateLimit: 100, ratePeriod: '1m' });
        else change(name, section);
    };
    const isAdded = (id: string): boolean => {
        const [name, method] = id.split('.');
        const section = own[name];
        return id === RATE_LIMIT ? limited.current : Boolean(section) && (method === undefined || (section as Fields)[method] !== undefined);
    };
    const removeLimit = (): void => {
        limited.current = false;
        set(Object.fromEntries(Object.entries(value).filter(([name]) => !RATE_FIELDS.includes(name))));
    };
    const action = (text: string, id: string, run: () => void): JSX.Element | false =>
        !common.readonly && <button type="button" class="plain" aria-label={`${text} ${titleOf(id)}`} onClick={run}>{text}</button>;
    const edit = (id: string): JSX.Element => <button type="button" class="plain" aria-label={`${common.readonly ? 'Show' : 'Edit'} ${titleOf(id)}`} onClick={() => open(id)}>{common.readonly ? 'Show' : 'Edit'}</button>;
    const errorsAt = (at: string): JSX.Element[] => common.problems.filter(e => e.path === at).map(e => <p class="error" role="alert">{e.error}</p>);

    const card = ([name, s]: [string, Schema]): JSX.Element | null => {
        const section = own[name];
        if (section === false)
            return <Card key={name} id={name} note="disabled here" actions={action(inherited[name] ? 'Inherit' : 'Remove', name, () => change(name, undefined))} />;
        const list = listSchemaOf(s); // some policies may occur several times
        const note = inherited[name] ? 'overrides the namespace' : undefined;
        const remove = action('Remove', name, () => change(name, undefined));
        if (section && !opened.has(name)) return <Card key={name} id={name} note={note} summary={summaryOf(withAliases(section, s))} actions={<>{edit(name)}{remove}</>} />;
        if (Array.isArray(section) && list)
            return <Card key={name} id={name} note={note} actions={remove}><EntriesField {...common} name={name} schema={list} path={`${base}.${name}`} value={section} set={v => change(name, v)} /></Card>;
        if (isMap(section))
            return (
                <Card key={name} id={name} note={note} actions={<>{list && action('Add another', name, () => change(name, [section, {}]))}{remove}</>}>
                    {errorsAt(`${base}.${name}`)}
                    {name === 'auth' && namespace && !common.readonly && <MissingCollection namespace={namespace} name={String(section.credentials ?? '')} />}
                    <ShortFields {...common} id={name} schema={sectionOf(s)} path={`${base}.${name}`} value={section} set={v => change(name, v)} />
                </Card>
            );
        if (!inherited[name]) return null;
        return <Card key={name} id={name} note="inherited" summary={summaryOf(withAliases(inherited[name], s))} actions={<>{action('Override', name, () => add(name))}{action('Disable', name, () => change(name, false))}</>} />;
    };
    const cards = Object.entries(all.properties ?? {}).map(card).filter(Boolean);
    const limits: Schema = { properties: Object.fromEntries(Object.entries(schema.properties!).filter(([name]) => RATE_FIELDS.includes(name))) };
    return (
        <div class="field" ref={box}>
            {errorsAt(base)}
            {path === '' ? cards : <FormSource.Provider value={undefined}>{cards}</FormSource.Provider>}
            {limited.current && !opened.has(RATE_LIMIT) && <Card id={RATE_LIMIT} summary={rateSummaryOf(value)} actions={<>{edit(RATE_LIMIT)}{action('Remove', RATE_LIMIT, removeLimit)}</>} />}
            {limited.current && opened.has(RATE_LIMIT) && (
                <Card id={RATE_LIMIT} actions={action('Remove', RATE_LIMIT, removeLimit)}>
                    <ShortFields {...common} id={RATE_LIMIT} schema={limits} path="" value={value} set={set} />
                </Card>
            )}
            {common.readonly ? cards.length === 0 && !limited.current && <p class="faint">No policies.</p> : <button type="button" onClick={() => setPicking(true)}>Add policy</button>}
            {picking && <PolicyPicker choices={choicesOf(all, isRoute)} isAdded={isAdded} onClose={add} />}
        </div>
    );
}
