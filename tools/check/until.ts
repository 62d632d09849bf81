// Rejects code that only an outdated release needs. "UNTIL X.Y" marks a branch for the upgrade from the release before X.Y.
//
//     tools/ts.mjs tools/check/until.ts [ROOT]
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { readNames } from '../testing/lists';

const LAST_RELEASE = 'tests/mixed/last-release';

/** The changelog's heading has it, so a clone without history can be checked. */
function versionOf(commit: string): string {
    const version = new RegExp(`^## (\\d+\\.\\d+)\\.\\d+ \\(${commit}\\)`, 'm').exec(readFileSync('CHANGELOG.md', 'utf8'))?.[1];
    if (version === undefined) throw new Error(`CHANGELOG.md needs a heading "## X.Y.Z (${commit})" for ${LAST_RELEASE}`);
    return version;
}

/** Each is "FILE:LINE:UNTIL X.Y". */
function findMarks(): string[] {
    const grep = spawnSync('git', ['grep', '-InoE', 'UNTIL [0-9]+\\.[0-9]+', '--', '.', ':!*.md'], { encoding: 'utf8' });
    if (grep.status !== 0 && grep.status !== 1) throw new Error(`git grep failed: ${grep.stderr}`);
    return grep.stdout.split('\n').filter(Boolean);
}

process.chdir(process.argv.at(2) ?? '.');
const released = versionOf(readNames(LAST_RELEASE)[0]);
for (const mark of findMarks()) {
    if (released.localeCompare(mark.slice(mark.lastIndexOf(' ') + 1), 'en', { numeric: true }) < 0) continue;
    console.error(`${mark}: the last release is ${released}, so delete the marked code`);
    process.exitCode = 1;
}
