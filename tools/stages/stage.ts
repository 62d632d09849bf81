// Stages: the row types of the stage table, and their conversion to jobs.
import { resolve } from 'node:path';
import { lacks } from '../testing/capabilities';
import { BUILD } from '../testing/e2e';
import type { Job } from '../testing/queue';
import { type Skip, skipLine } from '../testing/results';

export interface Step extends Pick<Job, 'name' | 'lane' | 'compiles' | 'isTimed'> {
    /** A shell command. */
    run: string;
    /** An estimate for two slow cores, without its builds. The release check prefers the time in its record. */
    minutes: number;
    /** The builds that must pass first. */
    builds?: string[];
}

export interface Build extends Step {
    /** If this file exists, the build is expected to take no time. It still runs. */
    output: string;
}

export interface Stage extends Step {
    /** The release check runs both tiers. */
    tier: 'ci' | 'release';
    /** Rows of tests/capabilities.txt. */
    needs?: string[];
    /** Tracked files that cannot change its result. */
    ignores?: RegExp;
    /** It runs only the *.test.mjs files and expected differences of these folders in tests/, so it ignores the others. Default: all. */
    tests?: string[];
    /** Marks a random search, which gets this as $SEED. Its pass counts from any commit since the release candidate. */
    seed?: number;
    /** It may skip end-to-end tests, if that stage has run them all. */
    skipsCoveredBy?: string;
}

export interface Table {
    /** Each stands after the builds that it needs. */
    builds: Build[];
    stages: Stage[];
}

export const RELEASE_BIN = resolve(BUILD, 'release/bin');
export const TIMEOUT_SECONDS = 7200;

/** "soak:leaks" belongs to the suite "soak". */
export const suiteOf = ({ name }: Step): string => name.split(':')[0];

/** The stages that have one of these names, or belong to such a suite. */
export function stagesNamed({ stages }: Table, names: string[]): Stage[] {
    const matches = (stage: Stage, name: string): boolean => name === stage.name || name === suiteOf(stage);
    const unknown = names.find((name) => !stages.some((stage) => matches(stage, name)));
    if (unknown !== undefined) throw new Error(`there is no stage "${unknown}": use ${stages.map((stage) => stage.name).join(', ')}`);
    return stages.filter((stage) => names.some((name) => matches(stage, name)));
}

/** Also those that the steps need indirectly, in the table's order. */
export function buildsOf({ builds }: Table, steps: Step[]): Build[] {
    const names = new Set(steps.flatMap((step) => step.builds ?? []));
    for (const name of names) {
        const build = builds.find((other) => other.name === name);
        if (build === undefined) throw new Error(`the table has no build "${name}"`);
        build.builds?.forEach((next) => names.add(next));
    }
    return builds.filter((build) => names.has(build.name));
}

/** A stage that cannot run on this machine builds nothing, and only reports its skip. */
export function forThisMachine(stage: Stage): Stage {
    const missing = stage.needs?.find(lacks);
    if (missing === undefined) return stage;
    return { ...stage, run: `echo '${skipLine({ what: stage.name, reason: `needs ${missing}` })}'`, builds: [], minutes: 0 };
}

/** A skip of the kind that skipsCoveredBy allows. */
export const isCoverable = ({ what, reason }: Skip): boolean => what.startsWith('tests/e2e/') && !reason.startsWith('needs ');

/** SEED in the environment is added to each stage's own seed, so that the stages still differ. */
export function withSeed(stage: Stage): Stage {
    const { SEED = '' } = process.env;
    if (!/^\d{0,9}$/.test(SEED)) throw new Error(`SEED is "${SEED}": use a whole number of up to nine digits`);
    return stage.seed === undefined ? stage : { ...stage, seed: stage.seed + Number(SEED) };
}

export function jobOf({ name, run, builds, lane, compiles, isTimed, seed }: Step & Pick<Stage, 'seed'>): Job {
    const env = seed === undefined ? undefined : { SEED: String(seed) };
    return { name, command: ['bash', '-euo', 'pipefail', '-c', run], env, after: builds, lane, compiles, isTimed, load: 0, timeoutSeconds: TIMEOUT_SECONDS };
}
