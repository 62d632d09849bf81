// make release-check: runs the stages that have no valid pass, one at a time, until the time is up.
import { existsSync, statSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { BUILD } from '../testing/e2e';
import { tryGit } from '../testing/git';
import { execute } from '../testing/queue';
import { excerptOf, failuresOf, readResult, type Result, skipLine, verdictOf } from '../testing/results';
import { Checkout, type Entry, readRecord, RECORD, type ReleaseRecord, type Status, statusOf, writeRecord } from './record';
import { buildsOf, forThisMachine, jobOf, RELEASE_BIN, type Stage, stagesNamed, type Step, type Table, TIMEOUT_SECONDS, withSeed } from './stage';

const LOGS = `${BUILD}/release-check`;
const EXCERPT_LINES = 40;
const FAILURES_MAX = 20;
const EXIT_STATUS = { passed: 0, failed: 1, incomplete: 3 };
// Stages get only the variables that describe the machine. With others, such as FILE, they would pass after a part of their work.
const MACHINE_VARIABLES = [
    /^(PATH|HOME|USER|LOGNAME|LANG|TERM|TMPDIR|CI|JOBS|BUILD|DGATE_BUILD|DGATE_WERROR|LLAMA_DIR|RIG_TOOLS)$/,
    /^(GO[A-Z]+$|(LC|XDG|SUDO|CCACHE|NPM_CONFIG|PIP|PYENV|JAVA|MAVEN|CONDA|MAMBA|HF)_)/i,
    /_PROXY$|^SSL_CERT_|_CA_(CERTS|BUNDLE)$|_CAINFO$/i,
];
// In a merge, each status replaces those before it. So no clock and no older clone can hide a failure.
const MERGE_ORDER: Status[] = ['not run', 'outdated', 'stopped', 'skipped', 'passed', 'failed'];
const BEGUN = { passed: 0, failed: 0, skips: [], seconds: 0, cpuSeconds: 0, output: '' };

function deadlineOf(minutes: string | undefined): number {
    if (minutes && !(Number(minutes) > 0)) throw new Error(`MINUTES is "${minutes}": use a number above 0`);
    return minutes ? Number(minutes) * 60 : Infinity;
}

function candidateOf(name: string): string {
    const commit = tryGit('rev-parse', '--verify', '--end-of-options', `${name}^{commit}`);
    if (commit === undefined || tryGit('merge-base', commit, 'HEAD') !== commit) throw new Error(`CANDIDATE is "${name}": use HEAD or a commit before it`);
    return commit;
}

class ReleaseCheck {
    readonly #checkout = new Checkout();
    readonly #built = new Map<string, Result>();

    /** The deadline is in seconds since the start of this process. */
    constructor(readonly table: Table, readonly record: ReleaseRecord, readonly deadline: number) {
        this.#checkout.requireUnchanged();
    }

    statusOf(stage: Stage): Status {
        return statusOf(stage, this.table, this.record, this.#checkout);
    }

    /** A failure comes first once it may be fixed. What would only end as before comes last, or it would use up each short run. */
    rankOf(stage: Stage): number {
        const entry = this.record.stages[stage.name];
        if (entry === undefined || entry.result === 'passed') return 1;
        return entry.result === 'failed' && entry.inputs !== this.#checkout.inputsOf(stage) ? 0 : 2;
    }

    /** Adds the results of another checkout that count here. Of two equal results, the later one stays. */
    merge(file: string): void {
        if (!existsSync(file) || !statSync(file).isFile()) throw new Error(`MERGE is "${file}": use the file ${RECORD} of another checkout`);
        const other = { ...readRecord(file), candidate: this.record.candidate };
        for (const stage of this.table.stages) {
            const [ours, theirs] = [this.record.stages[stage.name], other.stages[stage.name]];
            if (theirs === undefined || isDeepStrictEqual(ours, theirs)) continue;
            const status = statusOf(stage, this.table, other, this.#checkout);
            const lead = MERGE_ORDER.indexOf(status) - MERGE_ORDER.indexOf(this.statusOf(stage));
            const isTaken = status !== 'outdated' && (lead > 0 || (lead === 0 && (theirs.time ?? '') > (ours?.time ?? '')));
            const reason = status === 'outdated' ? 'it is outdated here' : `ours has ${this.statusOf(stage)}`;
            console.log(`${stage.name}: ${theirs.result} on ${theirs.commit.slice(0, 12)}: ${isTaken ? 'taken' : `ignored, because ${reason}`}`);
            if (isTaken) this.record.stages[stage.name] = theirs;
        }
        writeRecord(this.record, this.table);
    }

    async attempt(stage: Stage): Promise<void> {
        const here = forThisMachine(stage);
        if (process.uptime() + this.#expectedSeconds(here) > this.deadline) return;
        this.#save(stage, 'stopped', BEGUN); // however this attempt ends, an earlier pass no longer counts
        const result = await this.#buildAndRun(here);
        if (!result.ok) this.#save(stage, this.#wasStopped(result) ? 'stopped' : 'failed', result);
        this.#checkout.requireUnchanged();
        if (result.ok) this.#save(stage, result.skips.length > 0 ? 'skipped' : 'passed', result);
    }

    /** Prints the state of all stages, and returns the exit status. */
    report(): number {
        const rows = this.table.stages.map((stage) => ({ stage, status: this.statusOf(stage), entry: this.record.stages[stage.name] }));
        for (const { stage, status, entry } of rows) {
            const time = status === 'passed' ? '' : `needs about ${Math.ceil(this.#expectedSeconds(stage) / 60)} min`;
            console.log(`${stage.name.padEnd(28)}${status.padEnd(10)}${(entry?.commit.slice(0, 12) ?? '').padEnd(14)}${time}`.trimEnd());
            if (status === 'failed') entry?.failures?.forEach((name) => console.log(`    ${name}`));
            if (status === 'skipped') entry?.skips.forEach((skip) => console.log(`    ${skipLine(skip)}`));
        }
        const count = (wanted: Status): number => rows.filter(({ status }) => status === wanted).length;
        const verdict = count('failed') > 0 ? 'failed' : count('passed') < rows.length ? 'incomplete' : 'passed';
        const subject = `Release check of ${(this.record.candidate ?? this.#checkout.commit).slice(0, 9)}: ${verdict}, ${count('passed')} of ${rows.length} passed`;
        console.log(`The logs are in ${LOGS}. If another clone or the tag needs these results: git commit -m "${subject}" ${RECORD}`);
        console.log(`release-check: ${verdict} (of ${rows.length} stages, ${count('passed')} passed, ${count('failed')} failed, ${count('skipped')} skipped, ${count('outdated') + count('stopped') + count('not run')} to run)`);
        return EXIT_STATUS[verdict];
    }

    #expectedSeconds(stage: Stage): number {
        const entry = this.record.stages[stage.name];
        const missing = buildsOf(this.table, [stage]).filter(({ name, output }) => !this.#built.get(name)?.ok && !existsSync(output));
        const own = entry?.result === 'passed' ? entry.seconds : Math.max(stage.minutes * 60, entry?.result === 'stopped' ? entry.seconds : 0);
        return missing.reduce((sum, build) => sum + build.minutes * 60, own);
    }

    /** A failed build is the result of each stage that needs it. */
    async #buildAndRun(stage: Stage): Promise<Result> {
        for (const build of buildsOf(this.table, [stage])) {
            const result = this.#built.get(build.name) ?? await this.#run(build);
            this.#built.set(build.name, result);
            if (!result.ok) return result;
        }
        return this.#run(stage);
    }

    #wasStopped({ timedOut, job }: Result): boolean {
        return timedOut === true && job.timeoutSeconds < TIMEOUT_SECONDS;
    }

    async #run(step: Step): Promise<Result> {
        const timeoutSeconds = Math.min(TIMEOUT_SECONDS, Math.max(1, Math.ceil(this.deadline - process.uptime())));
        console.log(`${step.name}: ${step.run}`);
        const result = readResult(await execute({ ...jobOf(step), timeoutSeconds }, LOGS));
        console.log(`${step.name}: ${this.#wasStopped(result) ? 'stopped' : verdictOf(result)} after ${result.seconds.toFixed(0)} s`);
        if (!result.ok) console.log(excerptOf(result, EXCERPT_LINES));
        return result;
    }

    #save(stage: Stage, result: Entry['result'], { passed, failed, skips, seconds, cpuSeconds, output }: Pick<Result, keyof typeof BEGUN>): void {
        this.record.stages[stage.name] = {
            result,
            inputs: this.#checkout.inputsOf(stage),
            commit: this.#checkout.commit,
            time: new Date().toISOString(),
            candidate: this.record.candidate,
            seed: stage.seed,
            passed,
            failed,
            failures: result === 'failed' ? failuresOf(output).slice(0, FAILURES_MAX) : undefined,
            skips,
            seconds: Math.round(seconds),
            cpuSeconds: Math.round(cpuSeconds),
        };
        writeRecord(this.record, this.table);
    }
}

/** Named stages run even if they have passed. Returns the exit status, which always judges the whole table. */
export async function checkRelease(table: Table, names: string[]): Promise<number> {
    const { MINUTES, CANDIDATE, MERGE } = process.env;
    const stages = (names.length > 0 ? stagesNamed(table, names) : table.stages).map(withSeed);
    const record = readRecord();
    const check = new ReleaseCheck(table, record, deadlineOf(MINUTES));
    if (MERGE !== undefined) {
        if (MINUTES || CANDIDATE || names.length > 0) throw new Error('MERGE runs no stage: use it without MINUTES, CANDIDATE and STAGES');
        check.merge(MERGE);
        return check.report();
    }
    if (CANDIDATE) {
        record.candidate = candidateOf(CANDIDATE);
        console.log(`The candidate is ${record.candidate.slice(0, 12)}. Random searches from before it will run again, if their inputs have changed.`);
        writeRecord(record, table);
    }
    for (const name of Object.keys(process.env)) if (!MACHINE_VARIABLES.some((pattern) => pattern.test(name))) delete process.env[name];
    process.env.DGATE_BIN = RELEASE_BIN;

    console.log('Do not commit during this run: the programs contain the commit, and some stages compare two builds.');
    for (const stage of stages.sort((a, b) => check.rankOf(a) - check.rankOf(b)))
        if (names.length > 0 || check.statusOf(stage) !== 'passed') await check.attempt(stage);
    return check.report();
}
