// The expected differences from the last release, as edits of its tests. tests/mixed/differences.txt describes the format.
import type { Result } from './results';

export const DIFFERENCES = 'tests/mixed/differences.txt';
const QUOTED_WORDS_MIN = 3;

export interface Difference {
    line: number;
    /** The test file that fails without the edit. */
    test: string;
    /** The edited file. */
    file: string;
    reason: string;
    removed: string[];
    added: string[];
}

export const problemAt = ({ line }: { line: number }, text: string): string => `${DIFFERENCES}:${line}: ${text}`;

export function parseDifferences(list: string): Difference[] {
    const entries: Difference[] = [];
    for (const [i, text] of list.split('\n').entries()) {
        if (/^(#|\s*$)/.test(text)) continue;
        const [, test, reason] = /^(\w\S*) \| (.+)$/.exec(text) ?? [];
        const [, mark, rest = ''] = /^(in|-|\+)(?: (.*))?$/.exec(text) ?? [];
        const entry = entries.at(-1);
        if (test !== undefined) entries.push({ line: i + 1, test, file: test, reason: reason.trim(), removed: [], added: [] });
        else if (mark === 'in' && entry?.removed.length === 0) entry.file = rest.trim();
        else if (mark === '-' && entry?.added.length === 0) entry.removed.push(rest);
        else if (mark === '+' && entry !== undefined) entry.added.push(rest);
        else throw new Error(problemAt({ line: i + 1 }, 'an entry is "TEST FILE | REASON", then "- OLD TEXT", then "+ NEW TEXT"'));
    }
    return entries;
}

export function checkReasons(entries: Difference[], changelog: string): string[] {
    const wordsOf = (text: string): string[] => text.split(/\s+/);
    const notes = wordsOf(changelog.split(/^## /m)[1] ?? '').join(' ');
    return entries.flatMap((entry) => {
        const words = wordsOf(entry.reason.replace(/^"(.*)"$/, '$1'));
        const reason = words.join(' ');
        if (['wording', 'race'].includes(reason) || (words.length >= QUOTED_WORDS_MIN && notes.includes(reason))) return [];
        return problemAt(entry, `the reason must be "wording" or "race", or quote ${QUOTED_WORDS_MIN} or more words from the top section of CHANGELOG.md`);
    });
}

/** Applies the entries of one file. Each refers to the original text, so any of them can be left out. */
export function applyDifferences(original: string, entries: Difference[]): string {
    const edits = entries.map((entry) => {
        const old = entry.removed.join('\n');
        const start = original.indexOf(old);
        if (old === '') throw new Error(problemAt(entry, 'the entry has no old text'));
        if (start < 0) throw new Error(problemAt(entry, `the old text is not in ${entry.file}`));
        if (original.includes(old, start + 1)) throw new Error(problemAt(entry, `the old text is in ${entry.file} more than once`));
        return { entry, start, end: start + old.length };
    });
    let text = '';
    let position = 0;
    for (const { entry, start, end } of edits.sort((a, b) => a.start - b.start)) {
        if (start < position) throw new Error(problemAt(entry, 'the old text overlaps that of another entry'));
        text += original.slice(position, start) + entry.added.join('\n');
        position = end;
    }
    return text + original.slice(position);
}

/** Compares the passed run of an entry's test file with a run that lacks only this entry. */
export function checkNeeded(entry: Difference, withIt: Result, without: Result): string[] {
    if (without.ok && without.skips.length > 0) return [problemAt(entry, `the entry is not needed, or its test is skipped: ${without.skips[0].reason}`)];
    if (without.ok && entry.reason !== 'race') return [problemAt(entry, `the entry is not needed: ${entry.test} passes without it`)];
    return withIt.passed < without.passed + without.failed ? [problemAt(entry, 'the entry skips or removes a test')] : [];
}
