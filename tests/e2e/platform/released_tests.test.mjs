// tools/testing/released_tests.ts, in a small repository: an expected difference excuses one expectation.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test, { after } from 'node:test';
import { buildSync } from 'esbuild';
import { temporaryDirectory } from '../lib/gateway.mjs';

const cwd = temporaryDirectory();
after(() => rmSync(cwd, { recursive: true }));
const options = { cwd, env: { PATH: process.env.PATH }, encoding: 'utf8' };
const git = (...args) => execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], options);

function write(file, text) {
    mkdirSync(dirname(join(cwd, file)), { recursive: true });
    writeFileSync(join(cwd, file), text);
}

const [A, B, C] = ['a', 'b', 'c'].map((name) => `tests/e2e/docs/${name}.test.mjs`);
const HEAD = "import { equal } from 'node:assert';\nimport test from 'node:test';\nimport { LIMIT } from '../lib.mjs';\n";
write(A, `${HEAD}test('a', () => {\nequal(403, 401);\nequal('$& | new', 'old');\n});\n`);
// It expects the version of the new programs.
write(B, `${HEAD}import fs from 'node:fs';\ntest('b', () => equal(fs.readFileSync('CMakeLists.txt', 'utf8'), 'project(dgate VERSION 0.10.0)'));\n`);
write(C, `${HEAD}test('c', () => equal(2, LIMIT));\n`);
for (const file of ['docs/reference', 'other']) write(`tests/e2e/${file}.test.mjs`, 'throw new Error("not an example");');
write('tests/e2e/lib.mjs', 'export const LIMIT =\n    1;\n');
write('CMakeLists.txt', 'project(dgate VERSION 0.1.0)');
git('init', '--quiet');
git('add', '.');
git('commit', '--quiet', '-m', 'Release');
write('tests/mixed/last-release', git('rev-parse', '--short', 'HEAD'));
write('CMakeLists.txt', 'project(dgate VERSION 0.10.0)');
write('tests/e2e/times.txt', '');
write('tests/e2e/cpu-limits.txt', '');
write('CHANGELOG.md', '# Changelog\n\n## Unreleased\n\n### Action required\n\n- A guard responds\n  with 403.\n\n## 0.1.0\n\n- The first release.\n');
buildSync({ entryPoints: ['tools/testing/released_tests.ts'], bundle: true, platform: 'node', outfile: join(cwd, 'tool.cjs') });

function expectRun(list, files, status, pattern) {
    write('tests/mixed/differences.txt', list);
    const run = spawnSync(process.execPath, ['tool.cjs', ...files], options);
    assert.match(run.stdout + run.stderr, pattern);
    assert.equal(run.status, status, run.stdout);
}

const STATUS = `${A} | A guard responds with 403\n- 401\n+ 403\n`;
const TEXT = `${A} | wording\n- 'old'\n+ '$& | new'\n`;
const HELPER = `${C} | wording\nin tests/e2e/lib.mjs\n- =\n-     1\n+ = 2\n`;

test('the edited tests pass', () => expectRun(`# comment\n${TEXT}\n${STATUS}${HELPER}`, [], 0, /^3 passed, 0 failed, 0 skipped\ntest-released: passed$/m));

test('an entry does not excuse the rest of its test', () => expectRun(STATUS, [A], 1, /a\.test\.mjs: FAILED/));

test('an entry that is not needed fails, also beside one that is', () =>
    expectRun(`${HELPER}${C} | wording\n- 'c'\n+ 'd'\n`, [C], 1, /skipped\n\S+:6: the entry is not needed.*\ntest-released/));

test('a test may pass without the entry for a race, which cannot skip it either', async () => {
    await expectRun(`${HELPER}${C} | race\n- 'c'\n+ 'd'\n`, [C], 0, /test-released: passed/);
    await expectRun(`${HELPER}${C} | race\n- 'c',\n+ 'c', { skip: true },\n`, [C], 1, /:6: the entry skips or removes a test/);
});

test('an entry cannot skip a test', () => expectRun(`${C} | wording\n- 'c',\n+ 'c', { skip: true },\n`, [C], 1, /:1: the entry skips or removes a test/));

test('a bad entry fails, also if its file is not selected', () => {
    for (const [list, pattern] of [
        [`${A} | wording\n- 402`, /:1: the old text is not in/],
        [`${A} | wording\n- equal(`, /:1: .* more than once/],
        [`${A} | wording\n+ 403`, /:1: the entry has no old text/],
        [STATUS + STATUS, /:4: the old text overlaps/],
        [`${STATUS}- 'old'`, /:4: an entry is/],
        [`${A} | The first release\n- 401\n${A} | guard\n- 'old'`, /:1: the reason must.*\n.*:3: the reason must/],
        [`gone.mjs | wording\n- 1\n${A} | wording\nin gone.md\n- 1`, /:1: \w+ has no test .* gone.mjs\n.*:3: \w+ has no file gone.md/],
    ]) expectRun(list, [B], 1, pattern);
});

test('arguments select among the examples', () => {
    expectRun(STATUS, [B], 0, /^\[1\/1\] tests\/e2e\/docs\/b/);
    for (const file of ['gone.mjs', 'tests/e2e/other.test.mjs']) expectRun('', [file], 1, /has no test of its manual's examples named/);
});
