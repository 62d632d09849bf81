// The differences between two versions of a resource, by field and line.
import type { Json } from './api.js';
import { decode } from './format.js';
import { jsonText } from './json.js';
import { memberOf, useSchema, withAliases } from './schema.js';

export interface Difference { path: string; before?: Json; after?: Json; omitted?: boolean }

const formatValue = (path: string, v: Json | undefined): string => {
    if (v === undefined) return '';
    if (path === 'payload' && typeof v === 'string') return decode(v);
    return typeof v === 'string' ? v : jsonText(v, 1);
};

/** Returns the removed and added lines, without context lines. */
function diffLines(before: string, after: string): { sign: '-' | '+'; text: string }[] {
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

export function Differences({ kind, fields: stored }: { kind: string; fields: Difference[] }) {
    const schema = useSchema(kind);
    const fields = stored.map(f => {
        const s = memberOf(schema, f.path);
        return { ...f, path: f.path === 'payload' ? f.path : s?.alias ?? f.path, before: withAliases(f.before, s), after: withAliases(f.after, s) };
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
