// The end-to-end tests of changed sources: what tests/e2e/sources.txt names, as far as the time allows.
import { basename } from 'node:path';
import { jobsOf, readTimes } from '../testing/e2e';
import { readRows } from '../testing/lists';

export const SOURCES = 'tests/e2e/sources.txt';
/** Two minutes on two cores. The build and the lint gates take about another. */
const CORE_SECONDS_MAX = 240;

/** Per SOURCE, the patterns of its tests. */
export const readSources = (): Map<string, RegExp[]> =>
    new Map(readRows(SOURCES).map(([source, tests]) =>
        [source, tests.split(' ').map((test) => new RegExp(`^tests/e2e/${test.replaceAll('.', '\\.').replaceAll('*', '.*')}`))]));

export const sourceOf = (file: string, sources: Map<string, RegExp[]>): string | undefined =>
    [...sources.keys()].filter((source) => file.startsWith(source)).sort((a, b) => b.length - a.length)[0];

/** How long each file occupies a core in the queue. */
function costsOf(tests: string[]): Map<string, number> {
    const times = readTimes();
    return new Map(jobsOf(tests).map(({ name, load }) => [name, load * (times.get(name)?.seconds ?? 0)]));
}

const wordsOf = (file: string): string[] => basename(file).split('.')[0].split('_').map((word) => word.replace(/s$/, ''));

/** The most telling first: those whose name shares a word with the file's, then by the row's order, then the cheapest. */
function testsOf(file: string, patterns: RegExp[], costs: Map<string, number>): string[] {
    const cheapestFirst = [...costs].sort(([, a], [, b]) => a - b).map(([test]) => test);
    const tests = [...new Set(patterns.flatMap((pattern) => cheapestFirst.filter((test) => pattern.test(test))))];
    const words = wordsOf(file);
    const sharedWords = (test: string): number => wordsOf(test).filter((word) => words.includes(word)).length;
    return tests.sort((a, b) => sharedWords(b) - sharedWords(a));
}

/** Splits the tests of the changed files into those that fit and the rest. The files take turns, so that each gets its best test. */
export function testsOfSources(tests: string[], changed: string[]): { fitting: string[]; rest: string[] } {
    const sources = readSources();
    const costs = costsOf(tests);
    const lists = changed.map((file) => testsOf(file, sources.get(sourceOf(file, sources) ?? '') ?? [], costs));
    const inTurns = new Set(tests.flatMap((_, rank) => lists.flatMap((list) => list[rank] ?? [])));
    let left = CORE_SECONDS_MAX;
    const fitting = [...inTurns].filter((test) => {
        const cost = costs.get(test) ?? 0;
        if (cost > left) return false;
        left -= cost;
        return true;
    });
    return { fitting, rest: [...inTurns].filter((test) => !fitting.includes(test)) };
}
