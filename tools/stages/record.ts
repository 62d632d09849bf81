// The committed record of the release check: the latest result of each stage, and whether it still counts.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { DIFFERENCES } from '../testing/differences';
import { changedSince, git, gitPaths } from '../testing/git';
import type { Skip } from '../testing/results';
import { isCoverable, type Stage, type Table } from './stage';

export const RECORD = 'tests/release-check.json';

export interface Entry {
    /** "stopped": it began, but did not end. */
    result: 'passed' | 'failed' | 'skipped' | 'stopped';
    /** The hash of the stage's command, and of the tracked files that it does not ignore. */
    inputs: string;
    commit: string;
    /** When it was recorded, in ISO 8601 and UTC. */
    time?: string;
    /** The release candidate at that time. */
    candidate?: string;
    seed?: number;
    passed: number;
    failed: number;
    /** The first names of what failed. The logs do not reach another clone. */
    failures?: string[];
    skips: Skip[];
    seconds: number;
    cpuSeconds: number;
}

export interface ReleaseRecord {
    candidate?: string;
    stages: Partial<Record<string, Entry>>;
}

export type Status = Entry['result'] | 'outdated' | 'not run';

const hashOf = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 32);

export function readRecord(file: string = RECORD): ReleaseRecord {
    if (!existsSync(file)) return { stages: {} };
    try {
        const { checksum, ...record } = JSON.parse(readFileSync(file, 'utf8'));
        if (checksum === hashOf(record)) return record;
    } catch {
        // Broken JSON, as after a merge conflict, gets the same advice.
    }
    const advice = file === RECORD ? 'restore it from git, or delete it to start again' : 'copy the record again';
    throw new Error(`${file} was edited, but only the release check may write it: ${advice}`);
}

/** Drops the stages that the table no longer has. The checksum reveals an edit or a merge; it is no signature. */
export function writeRecord({ candidate, stages }: ReleaseRecord, table: Table): void {
    const record = { candidate, stages: Object.fromEntries(table.stages.map(({ name }) => [name, stages[name]])) };
    writeFileSync(`${RECORD}.new`, `${JSON.stringify({ ...record, checksum: hashOf(record) }, null, 2)}\n`);
    renameSync(`${RECORD}.new`, RECORD);
}

/** The commit that is being checked. */
export class Checkout {
    readonly commit: string = git('rev-parse', 'HEAD');
    readonly #files: string[][] = gitPaths('ls-tree', '-r', this.commit).map((line) => line.split('\t'));

    inputsOf({ run, ignores, tests }: Stage): string {
        const isTest = (path: string): boolean => path.endsWith('.test.mjs') || path === DIFFERENCES;
        const isOthersTest = (path: string): boolean => isTest(path) && tests?.every((folder) => !path.startsWith(`tests/${folder}/`)) === true;
        return hashOf([run, this.#files.filter(([, path]) => path !== RECORD && !ignores?.test(path) && !isOthersTest(path))]);
    }

    /** A result belongs to a commit, so the work tree must equal it. */
    requireUnchanged(): void {
        const changed = changedSince(this.commit).filter((path) => !path.startsWith(RECORD));
        if (changed.length > 0) throw new Error(`the work tree differs from commit ${this.commit.slice(0, 12)}; commit or remove these changes: ${changed.slice(0, 10).join(', ')}`);
    }
}

export function statusOf(stage: Stage, table: Table, record: ReleaseRecord, checkout: Checkout): Status {
    const entry = record.stages[stage.name];
    if (entry === undefined) return 'not run';
    const isSearchSinceCandidate = stage.seed !== undefined && record.candidate !== undefined && [entry.candidate, entry.commit].includes(record.candidate);
    if (entry.inputs !== checkout.inputsOf(stage) && !isSearchSinceCandidate) return 'outdated';
    const cover = table.stages.find(({ name }) => name === stage.skipsCoveredBy);
    const isCovered = entry.result === 'skipped' && entry.passed > 0 && entry.skips.every(isCoverable) &&
        cover !== undefined && statusOf(cover, table, record, checkout) === 'passed';
    return isCovered ? 'passed' : entry.result;
}
