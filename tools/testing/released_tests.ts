// make test-released: runs the examples of the last release's manual against the programs in $DGATE_BIN. Default: all files.
//
//     tools/ts.mjs tools/testing/released_tests.ts [FILE ...]
import { readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, normalize, resolve } from 'node:path';
import { versionEdits, versionOf } from '../release/version';
import { applyDifferences, checkNeeded, checkReasons, type Difference, DIFFERENCES, parseDifferences, problemAt } from './differences';
import { BUILD, findTestFiles, jobsOf } from './e2e';
import { git } from './git';
import { readNames } from './lists';
import { runJobs } from './queue';
import { excerptOf, progressLine, readResult, type Result, summaryOf } from './results';

const [COMMIT] = readNames('tests/mixed/last-release');
const FOLDER = resolve(BUILD, 'released', COMMIT);
const CHECKOUT = join(FOLDER, 'checkout');
const MANUAL_TESTS = 'tests/e2e/docs/';
// These compare the manual with the build, so any new feature would fail them.
const COMPARISONS = ['editor_schema', 'error_codes', 'reference', 'site'].map((name) => `${MANUAL_TESTS}${name}.test.mjs`);

function checkOut(): void {
    rmSync(CHECKOUT, { recursive: true, force: true });
    git('clone', '--quiet', '--shared', '--no-checkout', '.', CHECKOUT);
    git('-C', CHECKOUT, 'checkout', '--quiet', COMMIT);
    symlinkSync(resolve('node_modules'), join(CHECKOUT, 'node_modules'));
}

/** Leaves the checkout with exactly these edits, and with today's version, which its tests expect from the programs. */
function edit(entries: Difference[]): void {
    git('-C', CHECKOUT, 'checkout', '--quiet', '.');
    for (const file of new Set(entries.map((entry) => entry.file))) {
        const path = join(CHECKOUT, file);
        writeFileSync(path, applyDifferences(readFileSync(path, 'utf8'), entries.filter((entry) => entry.file === file)));
    }
    for (const [path, text] of versionEdits(CHECKOUT, versionOf('.'))) writeFileSync(path, text);
}

async function run(files: string[], logs: string, onEnd?: (result: Result, done: number) => void): Promise<Result[]> {
    const env = { DGATE_BUILD: resolve(BUILD), DGATE_BIN: resolve(process.env.DGATE_BIN ?? join(BUILD, 'release/bin')), PART: '' };
    const results: Result[] = [];
    await runJobs(jobsOf(files).map((job) => ({ ...job, cwd: CHECKOUT, env })), join(FOLDER, logs), (ended) => {
        const result = readResult(ended);
        results.push(result);
        onEnd?.(result, results.length);
    });
    return results;
}

function checkFiles(entries: Difference[], tests: string[]): string[] {
    const tracked = git('-C', CHECKOUT, 'ls-files', '-z').split('\0');
    return entries.flatMap((entry) => {
        if (!tests.includes(entry.test)) return problemAt(entry, `${COMMIT} has no test of its manual's examples named ${entry.test}`);
        return tracked.includes(entry.file) ? [] : problemAt(entry, `${COMMIT} has no file ${entry.file}`);
    });
}

async function findUnneeded(entries: Difference[], results: Result[]): Promise<string[]> {
    const problems: string[] = [];
    for (const entry of entries) {
        const result = results.find(({ job }) => job.name === entry.test);
        if (!result?.ok) continue;
        console.log(`running ${entry.test} without the entry in line ${entry.line}`);
        edit(entries.filter((other) => other !== entry));
        const [without] = await run([entry.test], `test-logs/without-${entry.line}`);
        problems.push(...checkNeeded(entry, result, without));
    }
    edit(entries);
    return problems;
}

/** Returns what is wrong. */
async function main(named: string[]): Promise<string[]> {
    const entries = parseDifferences(readFileSync(DIFFERENCES, 'utf8'));
    checkOut();
    const tests = findTestFiles(CHECKOUT).filter((file) => file.startsWith(MANUAL_TESTS) && !COMPARISONS.includes(file));
    const files = named.length > 0 ? named : tests;
    const problems = [
        ...named.filter((file) => !tests.includes(file)).map((file) => `${COMMIT} has no test of its manual's examples named ${file}`),
        ...(files.length === 0 ? ['no test file is selected'] : []),
        ...checkFiles(entries, tests),
        ...checkReasons(entries, readFileSync('CHANGELOG.md', 'utf8')),
    ];
    if (problems.length > 0) return problems;

    edit(entries);
    const results = await run(files, 'test-logs', (result, done) => console.log(progressLine(result, done, files.length)));
    const unneeded = await findUnneeded(entries, results);
    const failed = results.filter((result) => !result.ok);
    for (const result of failed) console.log(excerptOf(result, 40));
    console.log(summaryOf(results));
    return failed.length > 0 ? [...unneeded, `if a difference is intended, add it to ${DIFFERENCES}`] : unneeded;
}

void main(process.argv.slice(2).map(normalize)).catch((error: Error) => [error.message]).then((problems) => {
    console.log([...problems, `test-released: ${problems.length > 0 ? 'FAILED' : 'passed'}`].join('\n'));
    process.exitCode = problems.length > 0 ? 1 : 0;
});
