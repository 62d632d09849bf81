// The steps of a release, which CONTRIBUTING.md describes. Each checks everything before it changes anything.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { Checkout, readRecord, RECORD, statusOf } from '../stages/record';
import { TABLE } from '../stages/table';
import { BUILD } from '../testing/e2e';
import { changedSince, git, tryGit } from '../testing/git';
import { readArtifacts, writeArtifacts } from './artifacts';
import { versionEdits, versionOf } from './version';

const USAGE = `usage: tools/ts.mjs tools/release/main.ts COMMAND [--dry-run]

  version X.Y.Z    sets the version, and gives it the top section of the changelog
  tag              tags the commit, if the release check has passed
  collect          joins the tagged commit's artifacts in ${BUILD}/publish
  draft            also uploads them to a draft release on GitHub, with gh`;
const CHANGELOG = 'CHANGELOG.md';
const PUBLISH = `${BUILD}/publish`;
const NAMES_SHOWN = 5;

interface Action {
    description: string;
    run(): void;
}

const commitOfTag = (version: string): string | undefined => tryGit('rev-parse', '--verify', `refs/tags/v${version}^{commit}`);
const firstOf = (names: string[]): string => names.slice(0, NAMES_SHOWN).join(', ') + (names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : '');

function topSection(): { heading: string; notes: string } {
    const [heading, ...lines] = (readFileSync(CHANGELOG, 'utf8').split(/^## /m)[1] ?? '').split('\n');
    const notes = lines.join('\n').trim();
    if (notes === '') throw new Error(`the top section of ${CHANGELOG} is empty`);
    return { heading, notes };
}

function setVersion(version: string): Action[] {
    const old = versionOf('.');
    if (!/^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}$/.test(version)) throw new Error(`the version is "${version}": use three numbers, such as ${old}`);
    if (version.localeCompare(old, 'en', { numeric: true }) <= 0) throw new Error(`the version is ${version}: use one above ${old}`);
    if (commitOfTag(version) !== undefined) throw new Error(`the tag v${version} exists: use a higher version`);
    const { heading } = topSection();
    if (heading !== 'Unreleased') throw new Error(`the top section of ${CHANGELOG} is "${heading}": list the changes under "Unreleased"`);

    const today = new Date().toISOString().slice(0, 10);
    const edits = versionEdits('.', version).set(CHANGELOG, readFileSync(CHANGELOG, 'utf8').replace(/^## Unreleased$/m, `## ${version}, ${today}`));
    return [...edits].map(([file, text]) => ({ description: `write ${version} into ${file}`, run: () => writeFileSync(file, text) }));
}

/** Returns the version of a commit that may be released. */
function checkedVersion(): string {
    const changed = changedSince('HEAD');
    if (changed.length > 0) throw new Error(`commit or remove these changes: ${firstOf(changed)}`);
    const version = versionOf('.');
    const { heading } = topSection();
    if (!heading.startsWith(`${version}, `)) throw new Error(`the top section of ${CHANGELOG} is "${heading}": set the version first`);
    const [record, checkout] = [readRecord(), new Checkout()];
    const open = TABLE.stages.flatMap((stage) => {
        const status = statusOf(stage, TABLE, record, checkout);
        return status === 'passed' ? [] : `${stage.name} (${status})`;
    });
    if (open.length > 0) throw new Error(`${RECORD} has no pass for ${firstOf(open)}: run "make release-check"`);
    return version;
}

function tag(): Action[] {
    const version = checkedVersion();
    if (commitOfTag(version) !== undefined) throw new Error(`the tag v${version} exists`);
    return [{ description: `tag HEAD as v${version}`, run: () => git('tag', '--annotate', `--message=DGate ${version}`, `v${version}`) }];
}

function draft(version: string, files: string[]): void {
    const repository = execFileSync('gh', ['repo', 'view', '--json', 'url', '--jq', '.url'], { encoding: 'utf8' }).trim();
    const notes = topSection().notes.replaceAll('](#', `](${CHANGELOG}#`).replace(/\]\((?!\w+:)/g, `](${repository}/blob/v${version}/`);
    const args = ['release', 'create', `v${version}`, '--draft', '--verify-tag', '--title', `DGate ${version}`, '--notes-file', '-', ...files];
    execFileSync('gh', args, { input: notes, stdio: ['pipe', 'inherit', 'inherit'] });
}

function collect({ withDraft }: { withDraft: boolean }): Action[] {
    const version = checkedVersion();
    const commit = git('rev-parse', 'HEAD');
    if (commitOfTag(version) !== commit) throw new Error(`the version is ${version}, but HEAD does not have the tag v${version}`);
    const artifacts = readArtifacts([`${BUILD}/dist`, `${BUILD}/dist-arm64`], commit);
    let files: string[] = [];
    return [
        { description: `write ${artifacts.size} files and their checksums to ${PUBLISH}`, run: () => (files = writeArtifacts(artifacts, PUBLISH)) },
        ...(withDraft ? [{ description: `upload them to a draft release v${version}`, run: () => draft(version, files) }] : []),
    ];
}

function actionsOf([command, ...operands]: string[]): Action[] {
    if (command === 'version' && operands.length === 1) return setVersion(operands[0]);
    if (command === 'tag' && operands.length === 0) return tag();
    if (['collect', 'draft'].includes(command) && operands.length === 0) return collect({ withDraft: command === 'draft' });
    throw new Error(USAGE);
}

try {
    const args = process.argv.slice(2);
    if (args.includes('--help')) {
        console.log(USAGE);
        process.exit(0);
    }
    const isDryRun = args.includes('--dry-run');
    for (const { description, run } of actionsOf(args.filter((arg) => arg !== '--dry-run'))) {
        console.log(`release: ${isDryRun ? 'would ' : ''}${description}`);
        if (!isDryRun) run();
    }
} catch (error) {
    console.error(`release: ${(error as Error).message}`);
    process.exitCode = 1;
}
