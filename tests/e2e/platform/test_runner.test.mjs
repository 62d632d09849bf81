// tools/testing: no failure and no skip counts as passed.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test, { after } from 'node:test';
import { buildSync } from 'esbuild';
import { BIN, temporaryDirectory } from '../lib/gateway.mjs';

const dir = temporaryDirectory();
chmodSync(dir, 0o755);
after(() => rmSync(dir, { recursive: true }));

function load(name) {
    const outfile = join(dir, `${name}.mjs`);
    buildSync({ entryPoints: [`tools/testing/${name}.ts`], bundle: true, platform: 'node', format: 'esm', outfile });
    return import(outfile);
}

function runFiles(...sources) {
    const files = sources.map((_, i) => join(dir, `${i}.test.mjs`));
    sources.forEach((source, i) => writeFileSync(files[i], `import test from 'node:test';\n${source}`));
    return spawnSync('tools/test-e2e', files, { env: { PATH: process.env.PATH, DGATE_BIN: BIN, DGATE_BUILD: dir }, encoding: 'utf8' });
}

test('the summary has each skip with its reason, also for the runner above', async () => {
    const { status, stdout } = runFiles(
        "test('a', () => {}); test('b', { skip: 'needs root' }); test('c', (t) => t.test('d', { skip: true }));",
        "test('e', () => { throw new Error('boom'); }); test('f', { todo: 'later' });",
        'process.exit(3);',
    );
    assert.equal(status, 1);
    assert.match(stdout, /boom[^]*\n2 passed, 2 failed, \d skipped\n$/);
    const result = (await load('results')).readResult({ job: { name: 'test' }, ok: true, output: stdout });
    assert.deepEqual([result.ok, result.passed, result.failed], [false, 2, 2]);
    assert.deepEqual(result.skips.filter(({ what }) => what.includes('.test.mjs')).map(({ what, reason }) => `${what.at(-1)} ${reason}`).sort(), ['b needs root', 'd no reason given', 'f later']);
});

test('a file fails if it exits early or has no test', () => {
    assert.match(runFiles("test('a', () => { throw new Error(); }); test('b', () => process.exit(0));", '').stdout, /\n0 passed, 2 failed/);
});

test('a server that must be killed fails its file, even if the test drops the error', () => {
    const { status, stdout } = runFiles(`import { withGateway } from '${resolve('tests/e2e/lib/gateway.mjs')}';
        test('stuck', () => withGateway({ workers: 1 }, (gateway) => gateway.child.kill('SIGSTOP'), { stopMs: 100 }).catch(() => {}));`);
    assert.equal(status, 1, stdout);
    assert.match(stdout, /\n1 passed, 1 failed/);
});

test('a skip is allowed only for a listed capability that is missing', async () => {
    const { isAllowed } = await load('capabilities');
    assert.equal(isAllowed({ reason: 'needs root' }), process.getuid() !== 0);
    assert.equal(isAllowed({ reason: 'needs x86-64' }), process.arch !== 'x64');
    for (const reason of ['needs a faster machine', 'needs chromium', 'root', '']) assert.equal(isAllowed({ reason }), false, reason);
});

test('the queue keeps its order, and fails what hangs or cannot run', async () => {
    const { runJobs } = await load('queue');
    const job = (name, script, more) => ({ name, command: ['sh', '-c', script], cwd: dir, load: 0, timeoutSeconds: 60, ...more });
    const passed = {};
    await runJobs([
        job('timed', 'test -e compiled', { isTimed: true }),
        job('compiler', 'sleep 0.2; touch compiled', { compiles: true, lane: 'a' }),
        job('next', 'test -e compiled', { lane: 'a' }),
        job('hangs', 'sleep 600', { timeoutSeconds: 0.2 }),
        job('dependent', 'true', { after: ['hangs'] }),
    ], dir, (run) => (passed[run.job.name] = run.ok));
    assert.deepEqual(passed, { timed: true, compiler: true, next: true, hangs: false, dependent: false });
    await assert.rejects(runJobs([job('a', 'true', { after: ['typo'] })], dir), /can never start: a/);
});

test('the excerpt of a hang shows the failures before it, or else the last output', async () => {
    const [{ execute }, { excerptOf }] = await Promise.all([load('queue'), load('results')]);
    // 124 is the status of timeout(1).
    const excerpt = async (line) => excerptOf(await execute({ name: 'hangs', command: ['sh', '-c', `echo '${line}'; seq 50; exit 124`], timeoutSeconds: 60 }, dir), 10);
    assert.match(await excerpt('ok 1 - a'), /\| 50\n[^]*did not end in 60 s$/);
    assert.match(await excerpt('not ok 1 - a'), /^--- hangs\n\| not ok 1 - a\n/);
});

test('a job is charged for the CPU time of its orphans', async () => {
    const { execute } = await load('queue');
    const script = `pid=$(perl -e '1 while (times)[0] < 0.3' >/dev/null & echo $!); while kill -0 $pid; do sleep 0.2; done`;
    const { cpuSeconds } = await execute({ name: 'orphan', command: ['sh', '-c', script], timeoutSeconds: 60 }, dir);
    assert.ok(cpuSeconds >= 0.29, String(cpuSeconds));
});

test('the parts of a list have each item once', async () => {
    const { partOf } = await load('lists');
    assert.deepEqual(['1/3', '2/3', '3/3'].map((part) => partOf([...'abcde'], part).join('')), ['ad', 'be', 'c']);
    for (const part of ['0/2', '3/2', '2', '1/0']) assert.throws(() => partOf([], part), /use N\/COUNT/);
});

test('the lists name files that exist', () => {
    for (const list of ['cpu-limits', 'root', 'sanitized-short', 'slow'])
        for (const file of readFileSync(`tests/e2e/${list}.txt`, 'utf8').match(/^[^#\s]+/gm)) assert.ok(existsSync(file), `${list}.txt: ${file}`);
});
