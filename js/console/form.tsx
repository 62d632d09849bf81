// Form fields generated from a JSON Schema. A path locates a value as in the API's validation
// errors: policies.cors.origins[0].
import { Fragment, type ComponentChildren } from 'preact';
import { useId, useRef, useState } from 'preact/hooks';
import { message, type Fields, type Json, type Problem } from './api.js';
import { ConditionsField } from './conditions.js';
import { ModulesField, OtherOptionsField } from './module_options.js';
import { policyIdOf, shortFieldsOf, titleOf } from './policies.js';
import { PolicyCards } from './policy_cards.js';
import { canBeDisabled, isUnset, REDACTED, labelOf, listSchemaOf, sectionOf, shapeOf, type Schema } from './schema.js';
import { FileLine } from './source.js';
import { duration } from './format.js';
import { ExactNumber, InvalidInput, jsonText, numberOf, objectOf, parseTyped } from './json.js';

export interface CommonProps {
    problems: Problem[];
    /** The namespace in which references are looked up. */
    namespace?: string;
    /** Returns autocomplete suggestions for a field. */
    suggest?: (path: string) => string[];
    readonly?: boolean;
}

export interface FieldProps extends CommonProps {
    schema: Schema;
    value: Json | undefined;
    set: (value: Json | undefined) => void;
    path: string;
    name: string;
    required?: boolean;
}

const fieldLabel = (p: FieldProps) => (policyIdOf(p.path)?.startsWith('auth.') && p.schema.properties ? titleOf(policyIdOf(p.path)!) : labelOf(p.schema.alias ?? p.name));

export const isWithin = (problem: string, path: string) => problem === path || problem.startsWith(`${path}.`) || problem.startsWith(`${path}[`);
const textOf = (v: Json | undefined) => (v === undefined || v === null ? '' : String(v));
const durationText = (v: Json | undefined): string => (typeof v === 'number' || v instanceof ExactNumber ? duration(v) : textOf(v));

/** A control with its label, description and validation errors. */
function Labelled({ p, errors, children }: { p: FieldProps; errors: Problem[]; children: (id: string, described: string) => ComponentChildren }) {
    const id = useId();
    return (
        <div class="field">
            <label for={id}>{fieldLabel(p)}{p.required && <span class="required" title="required"> *</span>}</label>
            {children(id, `${id}-about`)}
            <div id={`${id}-about`}>
                {errors.map(e => <p class="error" role="alert">{e.error}</p>)}
                {p.value === REDACTED && !p.required && !p.readonly && <button type="button" class="plain" onClick={() => p.set('')}>Remove {fieldLabel(p).toLowerCase()}</button>}
                {p.schema.description && <p class="about">{p.schema.description}</p>}
            </div>
        </div>
    );
}

function ScalarField(p: FieldProps) {
    const shape = shapeOf(p.schema);
    const errors = p.problems.filter(e => isWithin(e.path, p.path));
    const invalid = errors.length > 0;
    const suggestions = p.suggest?.(p.path) ?? [];
    const secret = useRef(false); // a stored secret is kept until the user types a new one
    secret.current ||= p.value === REDACTED;
    const isHidden = p.value === REDACTED;
    const isLong = useRef(shape === 'long'); // an input element would drop line breaks
    isLong.current ||= shape === 'text' && textOf(p.value).includes('\n');
    const byDefault = (shape === 'duration' ? durationText : textOf)(p.schema['x-default']);
    return (
        <Labelled p={p} errors={errors}>
            {(id, described) => {
                const common = { id, 'aria-describedby': described, 'aria-invalid': invalid, disabled: p.readonly, name: p.path };
                const onEdit = (e: Event) => p.set((e.target as HTMLInputElement).value || (secret.current ? REDACTED : ''));
                const hint = isHidden ? 'hidden; type to replace it' : byDefault ? `default: ${byDefault}` : undefined;
                if (shape === 'flag')
                    return (
                        <select {...common} value={textOf(p.value)} onChange={e => p.set(e.currentTarget.value === '' ? undefined : e.currentTarget.value === 'true')}>
                            <option value="">Default</option>
                            <option value="true">yes</option>
                            <option value="false">no</option>
                        </select>
                    );
                if (shape === 'choice')
                    return (
                        <select {...common} value={textOf(p.value)} onChange={onEdit}>
                            <option value="">{p.required ? 'Choose …' : byDefault ? `Default (${byDefault})` : 'Default'}</option>
                            {p.schema.enum!.map(o => <option value={String(o)}>{String(o)}</option>)}
                        </select>
                    );
                if (isLong.current) return <textarea {...common} rows={5} spellcheck={false} placeholder={hint} value={isHidden ? '' : textOf(p.value)} onInput={onEdit} />;
                if (shape === 'json') return <JsonText common={common} value={p.value} set={p.set} />;
                // Not type="number": it reports a mistyped number as empty, which would clear the field.
                if (shape === 'number')
                    return (
                        <input {...common} inputMode={(p.schema.minimum ?? 0) < 0 ? undefined : 'decimal'} autocomplete="off" placeholder={hint} value={textOf(p.value)}
                            onInput={e => p.set(e.currentTarget.value === '' ? undefined : numberOf(e.currentTarget.value))} />
                    );
                const display = isHidden ? '' : shape === 'duration' ? durationText(p.value) : textOf(p.value);
                const example = p.schema.anyOf?.[0].examples?.[0] ?? p.schema.examples?.[0];
                if (p.name === 'password') return <input {...common} type="password" autocomplete="new-password" placeholder={hint} value={display} onInput={onEdit} />;
                return (
                    <>
                        <input {...common} autocomplete="off" spellcheck={false} list={suggestions.length > 0 ? `${id}-list` : undefined}
                            placeholder={hint ?? (example ? `e.g. ${String(example)}` : undefined)} value={display} onInput={onEdit} />
                        {suggestions.length > 0 && <datalist id={`${id}-list`}>{suggestions.map(o => <option value={o} />)}</datalist>}
                    </>
                );
            }}
        </Labelled>
    );
}

/** A JSON text area. Keeps the raw text until it parses. */
function JsonText({ common, value, set }: { common: { 'aria-invalid': boolean }; value: Json | undefined; set: (v: Json | undefined) => void }) {
    const [text, setText] = useState(() => (value instanceof InvalidInput ? String(value.input) : value === undefined || value === null ? '' : jsonText(value, 2)));
    const onEdit = (next: string) => {
        setText(next);
        try {
            set(next.trim() === '' ? undefined : parseTyped<Json>(next));
        } catch (e) {
            set(new InvalidInput(message(e), next));
        }
    };
    return (
        <>
            <textarea {...common} class="code" rows={8} spellcheck={false} value={text} onInput={e => onEdit(e.currentTarget.value)} />
            {value instanceof InvalidInput && !common['aria-invalid'] && <p class="error" role="status">{value.problem}</p>}
        </>
    );
}

/** Shows the value in effect. A field that returns to its default is unset. */
function CheckboxField(p: FieldProps) {
    const byDefault = p.schema['x-default'] === true;
    const id = useId();
    const errors = p.problems.filter(e => isWithin(e.path, p.path));
    return (
        <div class="field flag">
            <label for={id}>
                <input id={id} name={p.path} type="checkbox" checked={(p.value ?? byDefault) === true} disabled={p.readonly} onChange={e => p.set(e.currentTarget.checked === byDefault ? undefined : !byDefault)} />
                {fieldLabel(p)}
            </label>
            {errors.map(e => <p class="error" role="alert">{e.error}</p>)}
            {p.schema.description && <p class="about">{p.schema.description}</p>}
        </div>
    );
}

/** One input per value, plus an empty one to add a value. */
function ListField(p: FieldProps) {
    const id = useId();
    const values = Array.isArray(p.value) ? p.value : p.value ? [p.value] : [];
    const items = listSchemaOf(p.schema)?.items ?? {};
    const set = (next: Json[]) => p.set(p.schema.anyOf && next.length === 1 ? next[0] : next);
    const numeric = shapeOf(items) === 'number';
    const suggestions = p.suggest?.(p.path) ?? [];
    const change = (i: number, text: string) => {
        const next = [...values];
        if (text === '' && i === values.length - 1) next.pop();
        else next[i] = numeric ? numberOf(text) : text;
        set(next);
    };
    const listErrors = p.problems.filter(e => e.path === p.path || (isWithin(e.path, p.path) && !/^\[\d+\]$/.test(e.path.slice(p.path.length))));
    return (
        <fieldset class="field list">
            <legend>{fieldLabel(p)}{p.required && <span class="required" title="required"> *</span>}</legend>
            {listErrors.map(e => <p class="error" role="alert">{e.error}</p>)}
            {[...values, ...(p.readonly ? [] : [''])].map((v, i) => {
                const errors = p.problems.filter(e => e.path === `${p.path}[${i}]`);
                return (
                    <div key={i}>
                        <span class="entry">
                            <input aria-label={`${fieldLabel(p)} ${i + 1}`} name={`${p.path}[${i}]`} inputMode={numeric ? 'decimal' : undefined} spellcheck={false} autocomplete="off"
                                aria-invalid={errors.length > 0 || (listErrors.length > 0 && i === 0)} disabled={p.readonly} list={suggestions.length > 0 ? `${id}-list` : undefined} value={textOf(v)}
                                placeholder={i === values.length && i > 0 ? 'add another' : undefined} onInput={e => change(i, e.currentTarget.value)} />
                            {i < values.length && !p.readonly && (
                                <button type="button" class="plain icon" aria-label={`Remove ${textOf(v)}`} onClick={() => set(values.filter((_, k) => k !== i))}>×</button>
                            )}
                        </span>
                        {errors.map(e => <p class="error" role="alert">{e.error}</p>)}
                    </div>
                );
            })}
            {suggestions.length > 0 && <datalist id={`${id}-list`}>{suggestions.map(o => <option value={o} />)}</datalist>}
            {p.schema.description && <p class="about">{p.schema.description}</p>}
        </fieldset>
    );
}

/** A list of objects: a group of fields for each, and a button that adds one. */
export function EntriesField(p: FieldProps) {
    const entries = (Array.isArray(p.value) ? p.value : []) as Fields[];
    // Fields keep state, so removing an entry must not hand its fields to the next one.
    const [removals, setRemovals] = useState(0);
    const label = fieldLabel(p);
    const errorsAt = (path: string) => p.problems.filter(e => e.path === path).map(e => <p class="error" role="alert">{e.error}</p>);
    const remove = (i: number) => {
        setRemovals(removals + 1);
        p.set(entries.length > 1 ? entries.filter((_, k) => k !== i) : undefined);
    };
    return (
        <fieldset class="field">
            <legend>{label}</legend>
            {p.schema.description && <p class="about">{p.schema.description}</p>}
            {errorsAt(p.path)}
            {entries.map((entry, i) => (
                <fieldset class="group on" key={`${removals} ${i}`}>
                    <legend>{label} {i + 1}</legend>
                    {errorsAt(`${p.path}[${i}]`)}
                    <SectionFields problems={p.problems} namespace={p.namespace} suggest={p.suggest} readonly={p.readonly} schema={p.schema.items!} path={`${p.path}[${i}]`} value={entry}
                        set={v => p.set(entries.map((e, k) => (k === i ? v : e)))} />
                    {!p.readonly && <button type="button" class="plain" name={`${p.path}[${i}]`} onClick={() => remove(i)}>Remove {label.toLowerCase()} {i + 1}</button>}
                </fieldset>
            ))}
            {!p.readonly && entries.length < (p.schema.maxItems ?? Infinity) && (
                <button type="button" class="plain" name={p.path} onClick={() => p.set([...entries, {}])}>Add to {label.toLowerCase()}</button>
            )}
        </fieldset>
    );
}

/** Name-value pairs, plus an empty row to add a pair. */
function MapField(p: FieldProps) {
    const [rows, setRows] = useState(() => (p.value instanceof InvalidInput ? p.value.input as [string, Json][] : Object.entries((p.value ?? {}) as Fields)));
    const item = typeof p.schema.additionalProperties === 'object' ? p.schema.additionalProperties : {};
    const change = (i: number, pair: [string, Json] | null) => {
        const next = [...rows];
        if (pair === null) next.splice(i, 1);
        else next[i] = pair;
        setRows(next);
        const typed = (v: Json) => (shapeOf(item) === 'number' ? numberOf(textOf(v)) : v);
        const used = next.filter(([name, v]) => name !== '' || (v !== '' && !item.enum));
        p.set(objectOf(used.map(([name, v]) => [name, typed(v)]), next));
    };
    const errors = p.problems.filter(e => isWithin(e.path, p.path));
    const defaultValue = item.enum ? String(item.enum.at(-1)) : '';
    return (
        <fieldset class="field list" name={p.path}>
            <legend>{fieldLabel(p)}{p.required && <span class="required" title="required"> *</span>}</legend>
            {errors.map(e => <p class="error" role="alert">{e.error}</p>)}
            {[...rows, ...(p.readonly ? [] : [['', defaultValue] as [string, Json]])].map(([name, value], i) => (
                <div class="pair" key={i}>
                    <input aria-label={`${fieldLabel(p)}: name ${i + 1}`} placeholder={p.name === 'roles' ? 'namespace, or *' : 'name'} spellcheck={false} disabled={p.readonly} value={name}
                        aria-invalid={errors.length > 0} onInput={e => change(i, [e.currentTarget.value, value])} />
                    {item.enum ? (
                        <select aria-label={`${fieldLabel(p)}: value ${i + 1}`} disabled={p.readonly} value={textOf(value)} onChange={e => change(i, [name, e.currentTarget.value])}>
                            {item.enum.map(o => <option>{String(o)}</option>)}
                        </select>
                    ) : (
                        <input aria-label={`${fieldLabel(p)}: value ${i + 1}`} placeholder="value" disabled={p.readonly} value={textOf(value)} onInput={e => change(i, [name, e.currentTarget.value])} />
                    )}
                    {i < rows.length && !p.readonly && <button type="button" class="plain icon" aria-label={`Remove ${name}`} onClick={() => change(i, null)}>×</button>}
                </div>
            ))}
            {p.schema.description && <p class="about">{p.schema.description}</p>}
        </fieldset>
    );
}

/** A group of fields. A nested section shows its fields only while it is enabled. */
function GroupField(p: FieldProps) {
    const inner = sectionOf(p.schema);
    const state = p.value === false ? 'off' : p.value === undefined || p.value === null ? 'unset' : 'on';
    const invalid = p.problems.some(e => isWithin(e.path, p.path));
    const errors = p.problems.filter(e => e.path === p.path);
    if (!p.path.includes('.') && !p.schema.anyOf)
        return (
            <fieldset class="field">
                <legend>{fieldLabel(p)}</legend>
                {p.schema.description && <p class="about">{p.schema.description}</p>}
                {errors.map(e => <p class="error" role="alert">{e.error}</p>)}
                <SchemaFields {...p} schema={inner} value={(p.value ?? {}) as Fields} set={v => p.set(Object.keys(v).length > 0 ? v : undefined)} />
            </fieldset>
        );
    const switchTo = (next: string) => p.set(next === 'on' ? {} : next === 'off' ? false : undefined);
    return (
        <fieldset class={`group ${state}${invalid ? ' invalid' : ''}`}>
            <legend>{fieldLabel(p)}</legend>
            <div class="switch">
                <select aria-label={`${fieldLabel(p)}: state`} name={p.path} disabled={p.readonly} value={state} onChange={e => switchTo(e.currentTarget.value)}>
                    <option value="unset">not set</option>
                    <option value="on">enabled</option>
                    {canBeDisabled(p.schema) && <option value="off">disabled</option>}
                </select>
                {p.schema.description && <p class="about">{p.schema.description}</p>}
            </div>
            {errors.map(e => <p class="error" role="alert">{e.error}</p>)}
            {state === 'on' && <SectionFields {...p} schema={inner} value={p.value as Fields} set={p.set} />}
        </fieldset>
    );
}

export function Field(p: FieldProps) {
    if (p.path === `when.${p.name}` && p.name !== 'clients') return <ConditionsField label={fieldLabel(p)} path={p.path} value={p.value} set={p.set} readonly={p.readonly} errors={p.problems.filter(e => isWithin(e.path, p.path))} />;
    const shape = shapeOf(p.schema);
    // A checkbox cannot show a default that depends on the request.
    const isCheckbox = shape === 'flag' && (p.schema['x-default'] !== undefined || policyIdOf(p.path) === undefined);
    const Shape = isCheckbox ? CheckboxField : shape === 'list' ? ListField : shape === 'entries' ? EntriesField : shape === 'map' ? MapField : shape === 'group' ? GroupField : ScalarField;
    return <Shape {...p} />;
}

const Member = (p: FieldProps) => <><FileLine paths={[p.path]} />{p.schema['x-modules'] ? <OtherOptionsField {...p} /> : <Field {...p} />}</>;

interface FieldsProps extends CommonProps {
    schema: Schema;
    value: Fields;
    set: (value: Fields) => void;
    path?: string;
    only?: (name: string) => boolean;
}

export function SchemaFields({ schema, value, set, path = '', only = () => true, ...rest }: FieldsProps) {
    return (
        <>
            {Object.entries(schema.properties ?? {}).filter(([name]) => only(name)).map(([name, s]) => name === 'policies' ? (
                <fieldset key={name}>
                    <legend>Policies</legend>
                    <PolicyCards problems={rest.problems} namespace={rest.namespace} suggest={rest.suggest} readonly={rest.readonly} schema={schema} value={value} set={set} path={path} />
                </fieldset>
            ) : name === 'modules' && path === '' ? (
                <Fragment key={name}>
                    <FileLine paths={[name]} />
                    <ModulesField {...rest} schema={s} name={name} path={name} resource={value} resourceSchema={schema} setResource={set} />
                </Fragment>
            ) : (
                <Member key={name} {...rest} schema={s} name={name} path={path === '' ? name : `${path}.${name}`} value={value[name]} required={schema.required?.includes(name)}
                    set={v => {
                        const next = { ...value };
                        if (v === undefined) delete next[name];
                        else next[name] = v;
                        set(next);
                    }} />
            ))}
        </>
    );
}

/** A policy's short form: its main fields and those with a value or an error. A button shows the rest. */
export function ShortFields({ id, ...p }: FieldsProps & { id: string }) {
    const [expanded, setExpanded] = useState(false);
    // A field stays in its place while the user edits or clears it.
    const shown = useRef(new Set<string>()).current;
    const names = Object.keys(p.schema.properties ?? {});
    const matters = (name: string) => !isUnset(p.value[name]) || p.problems.some(e => isWithin(e.path, p.path ? `${p.path}.${name}` : name));
    if (!expanded) for (const name of [...shortFieldsOf(id, p.schema, p.value), ...names.filter(matters)]) shown.add(name);
    const others = names.filter(name => !shown.has(name));
    return (
        <>
            <SchemaFields {...p} only={name => shown.has(name)} />
            {others.length > 0 && !p.readonly && (
                <button type="button" class="plain expand" aria-expanded={expanded} onClick={() => setExpanded(!expanded)}>{expanded ? 'Fewer' : 'More'} {titleOf(id)} options</button>
            )}
            {expanded && <SchemaFields {...p} only={name => others.includes(name)} />}
        </>
    );
}

/** The fields of a nested object: a short form within a policy, otherwise all. */
function SectionFields(p: FieldsProps) {
    const id = policyIdOf(p.path ?? '');
    return id === undefined ? <SchemaFields {...p} /> : <ShortFields {...p} id={id} />;
}
