// Test results. They are read from a job's output, because only that leaves every chroot and namespace.
//
// Besides TAP, two kinds of lines count. Summaries consist of them too, so runners can be nested:
//     WHAT: SKIPPED: REASON
//     N passed, N failed, N skipped
import type { Run } from './queue';

export interface Skip {
    what: string;
    reason: string;
}

export interface Result extends Run {
    passed: number;
    failed: number;
    skips: Skip[];
}

const sum = (numbers: number[]): number => numbers.reduce((a, b) => a + b, 0);

export function readResult(run: Run): Result {
    const all = (pattern: RegExp): RegExpMatchArray[] => [...run.output.matchAll(pattern)];
    const count = (...patterns: RegExp[]): number => sum(patterns.flatMap(all).map(([, n]) => Number(n)));
    const failed = count(/^# (?:fail|cancelled) (\d+)$/gm, /^(?:\w+: )?\d+ passed, (\d+) failed/gm);
    const ofTests = all(/^ *(?:not )?ok \d+ - (.*) # (?:SKIP|TODO)\b ?(.*)$/gm);
    return {
        ...run,
        ok: run.ok && failed === 0,
        passed: count(/^# pass (\d+)$/gm, /^(?:\w+: )?(\d+) passed, \d+ failed/gm),
        failed: Math.max(failed, run.ok ? 0 : 1),
        skips: [
            ...ofTests.map(([, name, reason]) => ({ what: `${run.job.name}: ${name}`, reason: reason || 'no reason given' })),
            ...all(/^(.*): SKIPPED: (.*)$/gm).map(([, what, reason]) => ({ what, reason })),
        ],
    };
}

export function verdictOf({ ok, passed, skips }: Result): string {
    if (!ok) return 'FAILED';
    if (skips.length === 0) return 'passed';
    return passed === 0 ? 'skipped' : 'partly skipped';
}

export const skipLine = ({ what, reason }: Skip): string => `${what}: SKIPPED: ${reason}`;

export const progressLine = (result: Result, done: number, total: number): string =>
    `[${done}/${total}] ${result.job.name}: ${verdictOf(result)} in ${result.seconds.toFixed(0)} s`;

/** The first failures of TAP, or else the end of the output, as after a hang. It is quoted, so that its results do not count twice. */
export function excerptOf({ job, output }: Result, linesMax: number): string {
    const failures = output.match(/^ *not ok (?!- .* did not end in \d+ s$).*(?:\n(?! *(?:not ok |ok |# Subtest)).*){0,40}/gm);
    const lines = failures?.join('\n').split('\n').slice(0, linesMax) ?? output.trimEnd().split('\n').filter((line) => !/^\[\d+\/\d+\] .*: passed in /.test(line)).slice(-linesMax);
    return [`--- ${job.name}`, ...lines.filter((line) => !line.includes(': SKIPPED: ')).map((line) => `| ${line.slice(0, 300)}`)].join('\n');
}

/** The names of the files and tests that failed, also those that a nested runner has quoted. */
export const failuresOf = (output: string): string[] =>
    [...new Set([...output.matchAll(/^[| ]*(?:not ok \d+ - (.*)|([^\s[].*): FAILED)$/gm)].map(([, test, file]) => test ?? file))];

export function summaryOf(results: Result[]): string {
    const skips = results.flatMap((result) => result.skips);
    return [
        ...skips.map(skipLine),
        ...results.filter((result) => !result.ok).map((result) => `${result.job.name}: FAILED`),
        `${sum(results.map((result) => result.passed))} passed, ${sum(results.map((result) => result.failed))} failed, ${skips.length} skipped`,
    ].join('\n');
}
