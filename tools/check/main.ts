// make check [ONLY=WORD] [ALL=1] [BASE=COMMIT]: lints and tests what changed. With --lint: all gates, and no tests.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { BUILD, jobsOf } from '../testing/e2e';
import { changedSince, gitPaths, tryGit } from '../testing/git';
import { type Job, runJobs } from '../testing/queue';
import { excerptOf, progressLine, readResult, type Result, summaryOf } from '../testing/results';
import { gateJobs, GATES, PRESET } from './gates';
import { E2E_TEST, FUZZ_TARGET, isTest, selectTests, UNIT_TEST } from './selection';
import { testsOfSources } from './sources';

const LOGS = `${BUILD}/check-logs`;
const EXCERPT_LINES = 80;
const BUILD_INPUT = /^(src|js|cmake|tools)\/|^CMake|^package/;

const job = (name: string, command: string[], more: Partial<Job>): Job => ({ name, command, load: 1, timeoutSeconds: 7200, ...more });
const build = (name: string, ...args: string[]): Job => job(name, ['tools/without-sudo', 'tools/build', ...args], { compiles: true });

async function run(jobs: Job[]): Promise<Result[]> {
    const results: Result[] = [];
    await runJobs(jobs, LOGS, (ended) => {
        const result = readResult(ended);
        console.log(progressLine(result, results.push(result), jobs.length));
        if (!result.ok) console.log(`${excerptOf(result, EXCERPT_LINES)}\nThe whole output is in ${LOGS}.`);
        else if (result.job.compiles) result.output.match(/^.*: warning: .*$/gm)?.forEach((line) => console.log(line));
    });
    return results;
}

function mergeBase(): string {
    const { BASE } = process.env;
    const name = BASE || (tryGit('rev-parse', '--verify', 'origin/main') === undefined ? 'main' : 'origin/main');
    const commit = tryGit('merge-base', '--end-of-options', 'HEAD', name);
    if (commit === undefined) throw new Error(`git finds no merge base with "${name}": set BASE to a commit or a branch, such as BASE=HEAD`);
    return commit;
}

/** Other suites have their own make targets, and so has HTTP/3 where its libraries are missing. */
function runnableOf(tests: string[]): string[] {
    const hasHttp3 = spawnSync('grep', ['-qs', 'DDGATE_HTTP3', `${BUILD}/dev/compile_commands.json`]).status === 0;
    return tests.filter((test) => E2E_TEST.test(test) || (test.endsWith('.c') && (hasHttp3 || !/\/http\/quic\/|\/fuzz\/quic_/.test(test))));
}

function testJobs(tests: string[]): Job[] {
    const namesOf = (pattern: RegExp): string[] => tests.flatMap((test) => pattern.exec(test)?.[1].replaceAll('/', '_') ?? []);
    const units = namesOf(UNIT_TEST);
    const fuzzers = namesOf(FUZZ_TARGET);
    const files = tests.filter((test) => E2E_TEST.test(test));
    const jobs: Job[] = [];
    if (units.length + fuzzers.length > 0) jobs.push(build('sanitized-build', 'dev', ...units, ...fuzzers.map((name) => `${name}_fuzz`)));
    if (units.length > 0) jobs.push(job('unit-tests', ['tools/test-unit', '-R', `^(${units.join('|')})$`], { after: ['sanitized-build'] }));
    if (fuzzers.length > 0) jobs.push(job('fuzz-corpora', ['tools/fuzz', '0', ...fuzzers], { after: ['sanitized-build'] }));
    if (files.length > 0) jobs.push(job('end-to-end', ['tools/test-e2e', ...files], { after: ['build'], isTimed: jobsOf(files).some((file) => file.isTimed) }));
    return jobs;
}

async function check(): Promise<boolean> {
    const base = mergeBase();
    const changed = changedSince(base);
    const tests = gitPaths('ls-files', '--cached', '--others', '--exclude-standard', 'tests').filter((file) => isTest(file) && existsSync(file));
    const runnable = runnableOf(tests);
    const words = process.env.ONLY?.match(/\S+/g) ?? [];
    const unknown = words.find((word) => selectTests(runnable, [], [word]).length === 0);
    if (unknown !== undefined) throw new Error(`ONLY has "${unknown}", but no test that can run here has that in its path: use a part of a path in tests/unit, tests/fuzz or tests/e2e, such as cors`);

    const { fitting, rest } = testsOfSources(runnable.filter((test) => E2E_TEST.test(test)), changed);
    const selected = [...new Set([...selectTests(runnable, changed, words), ...fitting, ...(process.env.ALL ? rest : [])])];
    const gates = gateJobs(changed);
    const jobs = [...testJobs(selected), ...gates];
    if (changed.some((file) => BUILD_INPUT.test(file)) || jobs.some(({ after }) => after?.includes('build'))) jobs.unshift(build('build', PRESET));
    console.log(`check: files changed since ${base.slice(0, 12)}: ${changed.length}; test files selected: ${selected.length}`);
    const results = await run(jobs);

    const ok = results.every((result) => result.ok);
    console.log(summaryOf(results));
    for (const test of selectTests(tests, changed, words)) if (!selected.includes(test)) console.log(`${test} did not run: its suite has its own make target`);
    const untimely = rest.filter((test) => !selected.includes(test)).map((test) => test.replace(/^tests\/e2e\/|\.test\.mjs$/g, ''));
    if (untimely.length > 0) console.log(`These concern the change too, but did not fit into the time; ALL=1 runs them: ${untimely.join(' ')}`);
    if (selected.length === 0) console.log('No test ran. ONLY=WORD adds the tests whose path contains the word.');
    console.log(`check: ${ok ? 'passed' : 'FAILED'}; it left out ${tests.length - selected.length} of ${tests.length} test files and ${GATES.length - gates.length} of ${GATES.length} lint gates`);
    return ok;
}

async function lint(): Promise<boolean> {
    const results = await run(gateJobs().map((gate) => ({ ...gate, after: [] }))); // make has built
    const failed = results.filter((result) => !result.ok).map((result) => result.job.name);
    console.log(failed.length > 0 ? `lint: FAILED: ${failed.join(' ')}` : 'lint: all gates passed');
    return failed.length === 0;
}

(process.argv.includes('--lint') ? lint() : check()).then(
    (ok: boolean) => (process.exitCode = ok ? 0 : 1),
    (error: Error) => {
        console.error(`check: ${error.message}`);
        process.exit(2);
    },
);
