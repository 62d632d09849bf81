// make check, in a small repository whose tools only log their calls.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test, { after } from 'node:test';
import { buildSync } from 'esbuild';
import { temporaryDirectory } from '../lib/gateway.mjs';

const GATES = readdirSync('tools').filter((name) => name.startsWith('check-'));
const cwd = temporaryDirectory();
after(() => rmSync(cwd, { recursive: true }));
const git = (...args) => execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@localhost', ...args], { cwd });

function write(files, text = 'edited\n') {
    for (const file of files) {
        mkdirSync(dirname(join(cwd, file)), { recursive: true });
        writeFileSync(join(cwd, file), text, { mode: 0o755 });
    }
}

write([...GATES, 'ts.mjs', 'without-sudo', 'test-unit', 'test-e2e', 'fuzz'].map((name) => `tools/${name}`), '#!/bin/sh\necho "${0#*/}" "$@" >>build/calls\n[ "${0#*/}" != "$FAILS" ]\n');
write(['src/core/url.c', 'src/core/old.c', 'tests/e2e/cpu-limits.txt', 'tests/fuzz/url_fuzz.c', 'tests/e2e/cors.test.mjs', 'tests/mixed/upgrade.test.mjs'], '');
write(['url', 'url_paths', 'urlencoded'].map((name) => `tests/unit/core/${name}_test.c`), '');
write(['tests/e2e/sources.txt'], 'src/proxy/ | proxy/\nsrc/proxy/cache/ | *cache\njs/runtime/ | modules/\n');
const SECONDS = { 'proxy/cheap': 10, 'proxy/dear': 120, 'proxy/retries': 200, 'policies/big_cache': 1, 'modules/chain': 25 };
write(Object.keys(SECONDS).map((name) => `tests/e2e/${name}.test.mjs`), '');
write(['tests/e2e/times.txt'], Object.entries(SECONDS).map(([name, seconds]) => `tests/e2e/${name}.test.mjs | ${seconds} | ${seconds}\n`).join(''));
write(['.gitignore'], 'build\n');
git('init', '--quiet', '--initial-branch=main');
git('add', '--all');
git('commit', '--quiet', '--message=all');
git('checkout', '--quiet', '-b', 'work');
buildSync({ entryPoints: ['tools/check/main.ts'], bundle: true, platform: 'node', outfile: join(cwd, 'build/check.cjs') });

function check(env = {}, ...args) {
    write(['build/calls'], '');
    const result = spawnSync(process.execPath, ['build/check.cjs', ...args], { cwd, env: { PATH: process.env.PATH, ...env }, encoding: 'utf8' });
    git('reset', '--quiet', '--hard', 'main');
    git('clean', '-fdq');
    return { ...result, calls: readFileSync(join(cwd, 'build/calls'), 'utf8').split('\n').filter(Boolean).sort() };
}

test('a C file gets its gates and its unit tests, also after a commit on the branch', () => {
    write(['src/core/url.c']);
    git('commit', '--quiet', '--all', '--message=edit');
    rmSync(join(cwd, 'src/core/old.c'));
    const { status, stdout, calls } = check({ ONLY: 'cors' });
    assert.equal(status, 0);
    assert.deepEqual(calls, [
        'check-enums.mjs', 'check-format . src/core/url.c', 'check-layers', 'check-links.mjs', 'check-paths', 'check-symbols build/fast', 'check-tidy src/core/url.c',
        'test-e2e tests/e2e/cors.test.mjs', 'test-unit -R ^(core_url_paths_test|core_url_test)$',
        'ts.mjs tools/check/until.ts', 'without-sudo tools/build dev core_url_paths_test core_url_test', 'without-sudo tools/build fast',
    ]);
    assert.match(stdout, /\ncheck: passed; it left out 8 of 11 test files and \d+ of \d+ lint gates\n$/);
});

function endToEndOf(files, env) {
    write(files);
    const { stdout, calls } = check(env);
    const names = calls.find((call) => call.startsWith('test-e2e ')).match(/(?<=e2e\/)\S+(?=\.test)/g);
    return [names.sort().join(' '), /ALL=1 runs them: (.*)/.exec(stdout)?.[1]];
}

test('a source gets the end-to-end tests of its longest row', () => {
    assert.deepEqual(endToEndOf(['src/proxy/cache/key.c']), ['policies/big_cache', undefined]);
    assert.deepEqual(endToEndOf(['js/runtime/web/url.ts']), ['modules/chain', undefined]);
});

test('what does not fit into the time is named, and a test with the name of the file comes first', () => {
    assert.deepEqual(endToEndOf(['src/proxy/steps.c']), ['proxy/cheap proxy/dear', 'proxy/retries']);
    assert.deepEqual(endToEndOf(['src/proxy/proxy_retries.c', 'js/runtime/a.ts']), ['modules/chain proxy/cheap proxy/retries', 'proxy/dear']);
    assert.deepEqual(endToEndOf(['src/proxy/steps.c'], { ALL: '1' }), ['proxy/cheap proxy/dear proxy/retries', undefined]);
});

test('the real table has a row for each source, and names only what exists', async () => {
    buildSync({ entryPoints: ['tools/check/sources.ts'], bundle: true, platform: 'node', format: 'esm', outfile: join(cwd, 'build/sources.mjs') });
    const { readSources, sourceOf } = await import(join(cwd, 'build/sources.mjs'));
    const find = (...args) => execFileSync('find', [...args, '-type', 'f'], { encoding: 'utf8' }).trim().split('\n');
    const sources = readSources();
    const files = find('src', 'js', 'tools', 'examples');
    const tests = find('tests/e2e', '-name', '*.test.mjs');
    assert.deepEqual(files.filter((file) => /^(src|js)\/.*\.([ch]|tsx?)$/.test(file) && sourceOf(file, sources) === undefined), []);
    assert.deepEqual([...sources.keys()].filter((source) => !files.some((file) => file.startsWith(source))), []);
    assert.deepEqual([...sources.values()].flat().filter((pattern) => !tests.some((name) => pattern.test(name))), []);
});

test('a page builds nothing', () => {
    write(['docs/a page.md']);
    const { stdout, calls } = check();
    assert.deepEqual(calls, ['check-figures', 'check-links.mjs', 'check-paths', 'ts.mjs tools/check/until.ts']);
    assert.match(stdout, /No test ran/);
});

test('new and changed tests run, and those of other suites are named', () => {
    write(['js/new.ts', 'tests/e2e/new.test.mjs', 'tests/mixed/upgrade.test.mjs', 'tests/fuzz/corpus/url/input']);
    const { stdout, calls } = check();
    for (const call of ['check-types', 'test-e2e tests/e2e/new.test.mjs', 'fuzz 0 url']) assert.ok(calls.includes(call), call);
    assert.match(stdout, /upgrade.test.mjs did not run/);
});

test('it fails with a gate, a build or a test, and for a word or base that matches nothing', () => {
    for (const FAILS of ['check-tidy', 'without-sudo', 'test-unit']) {
        write(['src/core/url.c']);
        const { status, stdout } = check({ FAILS });
        assert.equal(status, 1);
        assert.match(stdout, /\ncheck: FAILED; .*\n$/);
    }
    for (const env of [{ ONLY: 'cors typo' }, { BASE: 'typo' }]) {
        const { status, stderr, calls } = check(env);
        assert.deepEqual([status, calls], [2, []]);
        assert.match(stderr, /"typo"/);
    }
});

test('make lint runs every gate in tools/, also after a failure', () => {
    const { status, stdout, calls } = check({ FAILS: 'check-tidy' }, '--lint');
    assert.equal(status, 1);
    assert.match(stdout, /\nlint: FAILED: check-tidy\n$/);
    assert.deepEqual(GATES.filter((gate) => !calls.some((call) => call.startsWith(gate))), []);
});

test('it does not guess a base', () => {
    git('branch', '--move', 'main', 'trunk');
    const { status, stderr } = spawnSync(process.execPath, ['build/check.cjs'], { cwd, env: { PATH: process.env.PATH }, encoding: 'utf8' });
    assert.equal(status, 2);
    assert.match(stderr, /set BASE/);
});
