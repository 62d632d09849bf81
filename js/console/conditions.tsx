// A route's conditions on one source (headers, query or cookies): a row of name, test and value for each.
import { useState } from 'preact/hooks';
import type { Fields, Json, Problem } from './api.js';
import { InvalidInput, objectOf } from './json.js';

const TESTS = { exact: 'is', regex: 'matches', present: 'is present', absent: 'is absent' };
type Test = keyof typeof TESTS;

interface Row {
    name: string;
    test: Test;
    text: string; // for 'exact', one value per line
    ignoreCase: boolean;
    stored?: Json; // the condition, until the user edits it
}

interface Props {
    label: string;
    path: string;
    value: Json | undefined;
    set: (value: Json | undefined) => void;
    errors: Problem[];
    readonly?: boolean;
}

const EMPTY: Row = { name: '', test: 'exact', text: '', ignoreCase: false };

function rowOf([name, condition]: [string, Json | undefined]): Row {
    const c = (typeof condition === 'object' && !Array.isArray(condition) ? condition : { exact: condition }) as Fields;
    const test = c.regex !== undefined ? 'regex' : c.present === undefined ? 'exact' : c.present ? 'present' : 'absent';
    return { name, test, text: [c.regex ?? c.exact ?? ''].flat().join('\n'), ignoreCase: c.ignoreCase === true, stored: condition };
}

function conditionOf({ test, text, ignoreCase }: Row): Json {
    if (test === 'present' || test === 'absent') return { present: test === 'present' };
    const lines = text.replace(/\n$/, '').split('\n');
    const value = test === 'exact' && lines.length > 1 ? lines : lines.join('');
    return test === 'exact' && !ignoreCase ? value : { [test]: value, ...(ignoreCase && { ignoreCase }) };
}

export function ConditionsField({ label, path, value, set, errors, readonly }: Props) {
    const [rows, setRows] = useState<Row[]>(() => (value instanceof InvalidInput ? value.input as Row[] : Object.entries((value ?? {}) as Fields).map(rowOf)));
    const update = (next: Row[]): void => {
        const used = next.filter(row => row.name !== '' || row.text !== '');
        setRows(next);
        set(objectOf(used.map(row => [row.name, row.stored ?? conditionOf(row)]), next));
    };
    const all = readonly ? rows : [...rows, EMPTY];
    const change = (i: number, part: Partial<Row>): void => update(all.slice(0, Math.max(rows.length, i + 1)).map((row, k) => (k === i ? { ...row, ...part, stored: undefined } : row)));
    return (
        <fieldset class="field list" name={path}>
            <legend>{label}</legend>
            {errors.map(e => <p class="error" role="alert">{e.path}: {e.error}</p>)}
            {all.map((row, i) => (
                <div class="pair condition" key={i}>
                    <input aria-label={`${label}: name ${i + 1}`} placeholder="name" spellcheck={false} disabled={readonly} value={row.name} onInput={e => change(i, { name: e.currentTarget.value })} />
                    <select aria-label={`${label}: test ${i + 1}`} disabled={readonly} value={row.test} onChange={e => change(i, { test: e.currentTarget.value as Test })}>
                        {Object.entries(TESTS).map(([test, text]) => <option value={test}>{text}</option>)}
                    </select>
                    {(row.test === 'exact' || row.test === 'regex') && (
                        <>
                            <textarea aria-label={`${label}: value ${i + 1}`} placeholder={row.test === 'exact' ? 'one value per line' : 'regular expression'} rows={row.text.split('\n').length}
                                spellcheck={false} disabled={readonly} value={row.text} onInput={e => change(i, { text: e.currentTarget.value })} />
                            <label>
                                <input type="checkbox" aria-label={`${label}: ignore case ${i + 1}`} disabled={readonly} checked={row.ignoreCase} onChange={e => change(i, { ignoreCase: e.currentTarget.checked })} />
                                ignore case
                            </label>
                        </>
                    )}
                    {i < rows.length && !readonly && <button type="button" class="plain icon" aria-label={`Remove ${row.name}`} onClick={() => update(rows.filter((_, k) => k !== i))}>×</button>}
                </div>
            ))}
        </fieldset>
    );
}
