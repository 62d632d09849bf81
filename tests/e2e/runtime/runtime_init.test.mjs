// dgate init: the generated project passes its own tests and checks, and no file is overwritten.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { BIN, temporaryDirectory } from '../lib/gateway.mjs';

const FILES = ['.gitignore', '.vscode', 'dgate.yaml', 'hello.test.ts', 'hello.ts', 'package.json', 'timing.ts', 'tsconfig.json', 'types'];
const TYPES = ['dgate.d.ts', 'imports.d.ts', 'test.d.ts', 'web.d.ts'];

function withFolder(fn) {
    const folder = temporaryDirectory();
    try {
        fn(folder, (...args) => spawnSync(join(BIN, 'dgate-runtime'), args, { cwd: folder, encoding: 'utf8' }));
    } finally {
        rmSync(folder, { recursive: true, force: true });
    }
}

test('a new folder passes test, check and tsc', () => withFolder((folder, runtime) => {
    const made = runtime('init', 'first');
    assert.deepEqual([made.status, made.stderr], [0, '']);
    const first = join(folder, 'first');
    assert.deepEqual(readdirSync(first).sort(), FILES);
    assert.deepEqual(made.stdout.trim().split('\n').sort(), [...FILES.slice(0, -1).map((name) => name.replace('.vscode', '$&/launch.json')), ...TYPES.map((name) => `types/${name}`)].map((name) => `first/${name}`));

    const tested = runtime('test', 'first');
    assert.match(tested.stdout, /^ok 1 - hello > greets by name$/m);
    assert.equal(tested.status, 0);
    const checked = runtime('check', 'first');
    assert.deepEqual([checked.stdout, checked.status], ['', 0]);
    const tsc = () => spawnSync(process.execPath, [resolve('node_modules/typescript/bin/tsc'), '-p', first], { encoding: 'utf8' }).stdout;
    assert.equal(tsc(), '');
    appendFileSync(join(first, 'hello.ts'), 'export const errorHandler = (ctx: Context): number => ctx.request().path;\n');
    assert.match(tsc(), /hello\.ts\(\d+,\d+\): error TS2322: Type 'string' is not assignable to type 'number'/);
}));

test('nothing is written if one of the files exists', () => withFolder((folder, runtime) => {
    writeFileSync(join(folder, 'tsconfig.json'), '{}');
    const rejected = runtime('init');
    assert.deepEqual([rejected.status, rejected.stdout, rejected.stderr], [1, '', 'dgate init: ./tsconfig.json: File exists\n']);
    assert.deepEqual(readdirSync(folder), ['tsconfig.json']);
    assert.equal(readFileSync(join(folder, 'tsconfig.json'), 'utf8'), '{}');
    assert.match(runtime('init', 'tsconfig.json').stderr, /^dgate init: tsconfig.json: Not a directory$/m);
    assert.match(runtime('init', 'no/such').stderr, /^dgate init: no\/such: No such file or directory$/m);
    assert.equal(runtime('init', 'a', 'b').status, 2);
    assert.ok(!existsSync(join(folder, 'a')));
}));

test('--types updates the type declarations', () => withFolder((folder, runtime) => {
    mkdirSync(join(folder, 'types'));
    writeFileSync(join(folder, 'types/web.d.ts'), 'old');
    assert.equal(runtime('init', '--types').status, 0);
    assert.deepEqual(readdirSync(folder), ['types']);
    for (const name of TYPES) assert.equal(readFileSync(join(folder, 'types', name), 'utf8'), readFileSync(join('js/types', name), 'utf8'));
}));
