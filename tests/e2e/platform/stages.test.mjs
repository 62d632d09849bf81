// tools/stages, on short stages in a repository of their own.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test, { after } from 'node:test';
import { buildSync } from 'esbuild';
import { temporaryDirectory, until } from '../lib/gateway.mjs';

const RECORD = 'tests/release-check.json';
const dir = temporaryDirectory();
after(() => rmSync(dir, { recursive: true }));

function bundle(name, contents) {
    buildSync({ stdin: { contents, resolveDir: resolve('tools/stages') }, bundle: true, platform: 'node', format: 'esm', outfile: join(dir, name) });
    return join(dir, name);
}

const RUNNER = bundle('runner.mjs', `import { runStages } from './ci'; import { checkRelease } from './release_check';
    const { table, names, isCi } = JSON.parse(process.argv[2], (key, value) => (key === 'ignores' ? new RegExp(value) : value));
    process.exitCode = await (isCi ? runStages : checkRelease)(table, names);`);

const step = (name, run = 'true', more = {}) => ({ name, run: `echo ${name} >>build/ran; ${run}`, minutes: 0.001, tier: 'release', lane: 'all', output: 'build/none', ...more });

let count = 0;
function repository(table, origin) {
    const cwd = join(dir, String(count++));
    const git = (...args) => execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@localhost', ...args], { cwd, encoding: 'utf8' }).trim();
    const commit = (files = {}) => {
        for (const [name, text] of Object.entries(files)) appendFileSync(join(cwd, name), text);
        git('add', '--all');
        git('commit', '--quiet', '--message=edit');
    };
    mkdirSync(origin ? cwd : join(cwd, 'tests'), { recursive: true });
    git(...(origin ? ['clone', origin.cwd, '.'] : ['init']), '--quiet');
    if (!origin) commit({ '.gitignore': 'build\n', 'tests/capabilities.txt': 'a GPU | false\na shell | true\n' });
    mkdirSync(join(cwd, 'build'));
    const run = ({ names = [], isCi, ...env } = {}) => {
        writeFileSync(join(cwd, 'build/ran'), '');
        const input = JSON.stringify({ table: { builds: [], ...table }, names, isCi });
        const result = spawnSync(process.execPath, [RUNNER, input], { cwd, env: { PATH: process.env.PATH, ...env }, encoding: 'utf8' });
        const verdict = /\nrelease-check: (\w+) .*\n$/.exec(result.stdout)?.[1];
        if (!isCi) assert.equal(result.status === 0, verdict === 'passed', result.stdout + result.stderr);
        return { ...result, outcome: `${readFileSync(join(cwd, 'build/ran'), 'utf8').replaceAll('\n', ' ')}=> ${isCi ? result.status : verdict}` };
    };
    return { cwd, git, commit, run, record: () => JSON.parse(readFileSync(join(cwd, RECORD), 'utf8')) };
}

test('the release check starts only what fits, and resumes in another clone', () => {
    const table = {
        builds: [step('quick'), step('slow', 'true', { minutes: 20, builds: ['quick'] })],
        stages: [step('a', 'echo "7 passed, 0 failed"', { builds: ['quick'] }), step('b', 'true', { minutes: 20 }), step('c', 'true', { builds: ['slow'] }), step('d', 'true', { builds: ['quick'], tier: 'ci' })],
    };
    const first = repository(table);
    const { outcome, stdout } = first.run({ MINUTES: '10' });
    assert.equal(outcome, 'quick a d => incomplete');
    assert.match(stdout, /^b +not run +needs about 20 min$/m);
    assert.deepEqual([first.record().stages.a.passed, first.record().stages.a.commit], [7, first.git('rev-parse', 'HEAD')]);
    first.commit();
    const second = repository(table, first);
    assert.equal(second.run().outcome, 'b quick slow c => passed');
    assert.equal(second.run().outcome, '=> passed');
    table.stages.shift();
    assert.equal(second.run({ names: ['b'], MINUTES: '10' }).outcome, 'b => passed'); // its recorded time fits
    assert.deepEqual(Object.keys(second.record().stages), ['b', 'c', 'd']);
});

test('the record names the failed tests for another clone', () => {
    const output = ['[1/2] x.test.mjs: FAILED in 4 s', 'ok 1 - fine', '    not ok 2 - direct', '| not ok 1 - quoted', '| not ok 1 - quoted', 'x.test.mjs: FAILED', '1 passed, 2 failed'];
    const table = { stages: [step('a', `test -e fix || echo '${output.join('\n')}'`)] };
    const first = repository(table);
    first.run();
    first.commit();
    const second = repository(table, first);
    assert.match(second.run({ MERGE: join(first.cwd, RECORD) }).stdout, /^a +failed .*\n {4}direct\n {4}quoted\n {4}x\.test\.mjs\nThe logs/m);
    second.commit({ fix: '' });
    assert.equal(second.run().outcome, 'a => passed');
    assert.equal(second.record().stages.a.failures, undefined);
});

test('MERGE takes the results of another clone that count, and hides no failure', () => {
    const table = { stages: [step('a', 'test ! -e build/broken'), step('b', '[ ! -e build/broken ] || echo "b: SKIPPED: needs a GPU"'), step('fuzz', 'true', { seed: 1 })] };
    const first = repository(table);
    first.run({ CANDIDATE: 'HEAD', names: ['a'] });
    first.commit();
    const second = repository(table, first);
    const MERGE = join(second.cwd, RECORD);
    assert.equal(first.run({ MERGE }).outcome, '=> incomplete');
    second.run();
    assert.equal(first.run({ MERGE }).outcome, '=> passed');

    writeFileSync(join(second.cwd, 'build/broken'), '');
    second.run({ names: ['a', 'b', 'fuzz'] });
    first.run({ names: ['a'] });
    const { outcome, stdout } = first.run({ MERGE });
    assert.equal(outcome, '=> failed');
    assert.match(stdout, /^a: failed on \w+: taken\nb: skipped on \w+: ignored, because ours has passed\nfuzz: passed on \w+: taken\n/);
    assert.equal(first.run().outcome, 'a => passed');
    assert.equal(second.run({ MERGE: join(first.cwd, RECORD) }).outcome, '=> failed');

    const before = first.record();
    second.commit({ 'a.c': 'x' });
    assert.equal(second.run({ CANDIDATE: 'HEAD' }).outcome, 'a b fuzz => failed');
    assert.match(first.run({ MERGE }).stdout, /^(.*: ignored, because it is outdated here\n){3}/);
    for (const path of ['', 'missing', second.cwd]) assert.match(first.run({ MERGE: path }).stderr, /Error: MERGE is "/);
    assert.match(first.run({ MERGE, names: ['a'] }).stderr, /Error: MERGE runs no stage/);
    writeFileSync(MERGE, JSON.stringify({ ...second.record(), stages: before.stages }));
    assert.ok(first.run({ MERGE }).stderr.includes(`${MERGE} was edited`));
    assert.deepEqual(first.record(), before);
});

test('a stage that overruns is stopped with its processes, loses its pass, and blocks no other', async () => {
    const { cwd, run, record } = repository({ stages: [step('a', '[ ! -e build/pid ] || { sleep 600 & echo $! >build/pid; wait; }'), step('b')] });
    run({ names: ['a'] });
    writeFileSync(join(cwd, 'build/pid'), '');
    assert.equal(run({ names: ['a', 'b'], MINUTES: '0.1' }).outcome, 'a => incomplete');
    assert.equal(record().stages.a.result, 'stopped');
    const pid = readFileSync(join(cwd, 'build/pid'), 'utf8').trim();
    await until('its child has ended', () => !existsSync(`/proc/${pid}/exe`));
    rmSync(join(cwd, 'build/pid'));
    assert.equal(run().outcome, 'b a => passed');
});

test('it continues after a failure, which comes first after a fix', () => {
    const { run, commit } = repository({
        builds: [step('make', 'test -e fix')],
        stages: [step('a'), step('b', 'test -e fix || echo "1 passed, 1 failed"'), step('c', 'true', { builds: ['make'] }), step('d', 'true', { minutes: 20 })],
    });
    assert.equal(run({ MINUTES: '10' }).outcome, 'a b make => failed');
    assert.equal(run().outcome, 'd b make => failed');
    commit({ fix: '' });
    assert.equal(run().outcome, 'b make c a d => passed');
});

test('a skip is never a pass; CI allows it for a missing capability', () => {
    for (const [stage, release, ci] of [
        [step('a', 'true', { needs: ['a shell', 'a GPU'], builds: ['make'] }), '=> incomplete', '=> 0'],
        [step('a', 'echo "a: SKIPPED: needs a shell"'), 'a => incomplete', 'a => 1'],
        [step('a', 'echo "ok 1 - x # SKIP"; echo "# pass 5"'), 'a => incomplete', 'a => 1'],
    ]) {
        const { run } = repository({ builds: [step('make')], stages: [{ ...stage, tier: 'ci' }] });
        assert.deepEqual([run().outcome, run({ isCi: true }).outcome], [release, ci]);
    }
});

test('a test may skip under sanitizers only if it has passed without them', () => {
    const skipping = (name, what) => step(name, `echo "${what}: SKIPPED: ASan"; echo "3 passed, 0 failed"`, { skipsCoveredBy: 'test' });
    const { run } = repository({ stages: [skipping('asan:1', 'tests/e2e/a.test.mjs: x'), skipping('asan:2', 'a suite'), step('test')] });
    assert.deepEqual(['asan:1', 'asan:2'].map((name) => run({ isCi: true, names: [name] }).status), [0, 1]);
    assert.match(run({ names: ['asan'] }).stdout, /^asan:1 +skipped[^]*^asan:2 +skipped/m);
    assert.match(run({ names: ['test'] }).stdout, /^asan:1 +passed[^]*^asan:2 +skipped/m);
});

test('a pass counts for its inputs, and that of a random search since the candidate', () => {
    const { run, git, commit, record } = repository({ stages: [step('all'), step('code', 'true', { ignores: 'md$' }), step('fuzz', 'echo $SEED >>build/ran', { seed: 7 })] });
    assert.equal(run().outcome, 'all code fuzz 7 => passed');
    commit({ 'a.md': 'x' });
    assert.equal(run({ CANDIDATE: 'HEAD' }).outcome, 'all fuzz 7 => passed');
    git('commit', '--amend', '--message=rebased');
    commit({ 'a.c': 'x' });
    assert.equal(run().outcome, 'all code => passed');
    assert.equal(run({ CANDIDATE: 'HEAD', SEED: '8' }).outcome, 'fuzz 15 => passed');
    assert.equal(record().stages.fuzz.seed, 15);
});

test('a pass ends when the command of its stage changes, and the advice names the result', () => {
    const table = { stages: [step('a'), step('b')] };
    const { run, git } = repository(table);
    assert.ok(run().stdout.includes(`"Release check of ${git('rev-parse', 'HEAD').slice(0, 9)}: passed, 2 of 2 passed"`));
    table.stages[1].run += ' longer';
    assert.equal(run().outcome, 'b => passed');
});

test('an edited test file outdates only the stages that may run it', () => {
    const { cwd, run, commit } = repository({ stages: [step('any'), step('none', 'true', { tests: [] }), ...['http', 'http3', 'mixed'].map((name) => step(name, 'true', { tests: [name] }))] });
    for (const name of ['http3', 'mixed']) mkdirSync(join(cwd, 'tests', name));
    run();
    commit({ 'tests/http3/a.test.mjs': 'x' });
    assert.equal(run().outcome, 'any http3 => passed');
    commit({ 'tests/mixed/differences.txt': 'x' });
    assert.equal(run().outcome, 'any mixed => passed');
    commit({ 'tests/http3/helper.mjs': 'x' });
    assert.equal(run().outcome, 'any none http http3 mixed => passed');
});

test('bad input, an edited record and an uncommitted change record nothing', () => {
    const { cwd, run, record } = repository({ stages: [step('a', 'test -z "${FILE:-}${FUZZ_SECONDS:-}"'), step('edits', 'touch stray')] });
    assert.match(run({ MINUTES: '1h' }).stderr, /Error: MINUTES is "1h"/);
    assert.match(run({ CANDIDATE: 'v9' }).stderr, /Error: CANDIDATE is "v9"/);
    assert.match(run({ names: ['b'] }).stderr, /no stage "b": use a, edits/);
    assert.equal(existsSync(join(cwd, RECORD)), false);
    assert.match(run({ FILE: 'one', FUZZ_SECONDS: '1' }).stderr, /commit or remove these changes: stray/);
    assert.deepEqual(Object.entries(record().stages).map(([name, { result }]) => [name, result]), [['a', 'passed'], ['edits', 'stopped']]);
    assert.equal(run().outcome, '=> undefined');
    rmSync(join(cwd, 'stray'));
    writeFileSync(join(cwd, RECORD), JSON.stringify({ ...record(), stages: { a: record().stages.a, edits: record().stages.a } }));
    assert.match(run().stderr, /release-check.json was edited/);
});

test('CI runs its tier with the builds that it needs, and writes no record', () => {
    const { cwd, run } = repository({ builds: [step('one'), step('two')], stages: [step('a', 'true', { tier: 'ci', builds: ['one'] }), step('soak:1', 'false', { builds: ['two'] }), step('soak:2')] });
    assert.equal(run({ isCi: true }).outcome, 'one a => 0');
    assert.equal(run({ isCi: true, names: ['soak'] }).outcome, 'two soak:1 soak:2 => 1');
    assert.equal(existsSync(join(cwd, RECORD)), false);
});

test('the real table has each suite of the Makefile, and names only what exists', async () => {
    const { TABLE } = await import(bundle('table.mjs', "export * from './table';"));
    const steps = [...TABLE.builds, ...TABLE.stages];
    const targets = readFileSync('Makefile', 'utf8').match(/^[a-z][\w -]*(?=:)/gm).flatMap((line) => line.split(' '));
    assert.equal(new Set(steps.map(({ name }) => name)).size, steps.length);
    for (const { run, needs = [] } of steps) {
        for (const [, name] of run.matchAll(/\bmake (?:-o \w+ )*([\w-]+)/g)) assert.ok(targets.includes(name), run);
        for (const file of run.match(/\b(tests|tools)\/[\w/.-]+(?= |$)/g) ?? []) assert.ok(existsSync(file), run);
        for (const name of needs) assert.ok(readFileSync('tests/capabilities.txt', 'utf8').includes(`\n${name} | `), name);
    }
    const unstaged = targets.filter((name) => /^(test|lint|soak|fuzz|interop)/.test(name) && !steps.some((other) => other.name.split(':')[0] === name));
    assert.deepEqual(unstaged, ['test-slow']); // "test" runs its files
    for (const { ignores } of TABLE.stages.filter(({ name }) => name.startsWith('soak-cluster:'))) {
        const watched = ['src/state/store/store.c', 'src/process/launch.c', 'src/core/io/loop.c', 'src/control/cluster/cluster.c', 'tests/cluster/faults.mjs', 'tools/etcd'];
        for (const file of watched) assert.ok(existsSync(file) && !ignores.test(file), file);
        assert.ok(ignores.test('src/proxy/request/proxy_request.h'));
    }
});
