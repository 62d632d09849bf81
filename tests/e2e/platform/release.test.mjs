// tools/release and tools/source-archive, in a temporary repository with this tree's manual and chart. The tests build on each other.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test, { after } from 'node:test';
import { buildSync } from 'esbuild';
import { temporaryDirectory } from '../lib/gateway.mjs';
import { pagesIn } from '../lib/manual.mjs';

const dir = temporaryDirectory();
after(() => rmSync(dir, { recursive: true }));
const cwd = join(dir, 'repository');
const options = { cwd, env: { PATH: `${dir}:${process.env.PATH}` }, encoding: 'utf8' };
const sh = (script) => execFileSync('sh', ['-ec', script], options).trim();
const commit = () => sh('git add --all; git commit --quiet --message=edit');

const FILES = ['CMakeLists.txt', 'README.md', 'packaging', 'tools/version', 'tools/source-archive', 'tests/mixed/last-release', '.gitignore', '.gitattributes'];
for (const file of [...FILES, ...pagesIn('docs')]) cpSync(file, join(cwd, file), { recursive: true });
const OLD = sh('tools/version');
writeFileSync(join(cwd, '.git-commit'), '$Format:%H$\n');
writeFileSync(join(cwd, 'CHANGELOG.md'), `# Changelog\n\n## Unreleased\n\n- A [fix](docs/index.md).\n\n## ${OLD}, 2020-01-01\n\n- Old.\n`);
sh('git init --quiet; git config user.name test; git config user.email test@localhost');
commit();

const bundle = (name, contents) => buildSync({ stdin: { contents, resolveDir: resolve('tools') }, bundle: true, platform: 'node', outfile: join(dir, name) });
bundle('release.cjs', "import './release/main';");
// Records a pass of each stage but the named one.
bundle('record.cjs', `import { Checkout, writeRecord } from './stages/record'; import { TABLE } from './stages/table';
    const checkout = new Checkout();
    const entry = (stage) => [stage.name, { result: stage.name === process.argv[2] ? 'skipped' : 'passed', inputs: checkout.inputsOf(stage) }];
    writeRecord({ stages: Object.fromEntries(TABLE.stages.map(entry)) }, TABLE);`);
writeFileSync(join(dir, 'gh'), '#!/bin/sh\nif [ "$1" = repo ]; then echo https://forge.test/dgate; else { echo "$@"; cat; } >../uploaded; fi\n', { mode: 0o755 });

function release(args, status = 0) {
    const result = spawnSync(process.execPath, ['../release.cjs', ...args.split(' ')], options);
    assert.equal(result.status, status, result.stderr);
    return result.stdout + result.stderr;
}

function withoutEffect(args, status) {
    const state = () => [sh('git status --porcelain; git tag'), existsSync(join(cwd, 'build/publish')), existsSync(join(dir, 'uploaded'))];
    const before = state();
    const output = release(args, status);
    assert.deepEqual(state(), before);
    return output;
}
const rejects = (args, pattern) => assert.match(withoutEffect(args, 1), pattern);
const dryAndReal = (args) => assert.equal(withoutEffect(`${args} --dry-run`).replaceAll('would ', ''), release(args));

test('--help prints the usage, and changes nothing', () => assert.match(withoutEffect('version 99.0.0 --help'), /^usage: /));

test('bad input changes nothing', () => {
    for (const version of ['v99.0.0', '99.01.0']) rejects(`version ${version}`, /use three numbers/);
    for (const version of [OLD, '0.0.10']) rejects(`version ${version}`, /use one above/);
    rejects('version 99.0.0 --dryrun', /usage/);
    rejects('tag', /"Unreleased": set the version first/);
});

test('the version is set everywhere, but not that of a launch.json', () => {
    dryAndReal('version 99.0.0');
    assert.equal(sh('tools/version'), '99.0.0');
    assert.match(sh('cat CHANGELOG.md'), /^## 99\.0\.0, \d{4}-\d\d-\d\d$/m);
    const left = sh(`git grep -E '(^|[^0-9.])${OLD.replaceAll('.', '\\.')}' -- ':!docs/guides/modules/debugging.md'`);
    // A sentence about that release keeps its number.
    const namesRelease = (line) => ['release, ', 'up to ', 'before ', 'older than ', 'lt-nl ', 'that ', 'only '].some((words) => line.includes(words + OLD));
    assert.deepEqual(left.split('\n').filter((line) => !namesRelease(line)), [`CHANGELOG.md:## ${OLD}, 2020-01-01`]);
    assert.equal(sh('git diff docs/guides/modules/debugging.md'), '');
    rejects('version 100.0.0', /list the changes under "Unreleased"/);
    commit();
});

test('a tag needs a committed pass of each stage, on these files', () => {
    rejects('tag', /\(not run\)/);
    sh('node ../record.cjs test-arm64');
    commit();
    rejects('tag', /no pass for test-arm64 \(skipped\):/);
    sh('echo >>CMakeLists.txt');
    commit();
    rejects('tag --dry-run', /\(outdated\)/);
    sh('node ../record.cjs');
    rejects('tag', /commit or remove these changes: tests\/release-check\.json/);
    commit();
    sh('git tag v98.0.0');
    rejects('draft', /HEAD does not have the tag v99\.0\.0/);
    dryAndReal('tag');
    assert.equal(sh('git describe'), 'v99.0.0');
});

test('a draft has the verified artifacts of both architectures, and the notes', () => {
    const dist = (name, before = ':', afterwards = ':') => sh(`rm -rf build/${name}; mkdir -p build/${name}; cd build/${name}
        ../../tools/version --commit >COMMIT; echo ${name} >${name}.tar.gz; echo same >install.sh; ${before}; sha256sum * >SHA256SUMS; ${afterwards}`);
    dist('dist');
    rejects('draft', /dist-arm64 has no release/);
    for (const [pattern, ...faults] of [
        [/is from commit \w+-dirty/, 'sed -i s/$/-dirty/ COMMIT'],
        [/install\.sh differs from/, 'echo >>install.sh'],
        [/install\.sh does not match its checksum/, ':', 'echo >>install.sh'],
    ]) {
        dist('dist-arm64', ...faults);
        rejects('draft', pattern);
    }
    dist('dist-arm64');
    dryAndReal('collect');
    assert.equal(sh('cd build/publish; sha256sum --check SHA256SUMS'), 'COMMIT: OK\ndist.tar.gz: OK\ninstall.sh: OK\ndist-arm64.tar.gz: OK');
    assert.ok(!existsSync(join(dir, 'uploaded')));
    dryAndReal('draft');
    const [command, ...notes] = readFileSync(join(dir, 'uploaded'), 'utf8').split('\n');
    assert.match(command, /^release create v99\.0\.0 --draft --verify-tag .* -( build\/publish\/\S+){5}$/);
    assert.deepEqual(notes, ['- A [fix](https://forge.test/dgate/blob/v99.0.0/docs/index.md).']);
});

test('the source archive knows its commit without git', () => {
    mkdirSync(join(dir, 'source'));
    const archived = sh('tools/source-archive ../source; cd ../source; tar -xf dgate-99.0.0-source.tar.gz; dgate-99.0.0/tools/version --commit');
    assert.equal(archived, sh('git rev-parse --short=12 HEAD'));
});
