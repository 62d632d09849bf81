// Ordinary projects are bundled: assets, monorepos, and the settings in package.json.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import test, { after, before } from 'node:test';
import { CLI, cli } from '../lib/cli.mjs';
import { Gateway, until } from '../lib/gateway.mjs';
import { npmProject, writeFiles } from '../lib/npm_project.mjs';

let gateway;
before(async () => {
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.module('app', responding('', '0'));
    await gateway.put('route', { name: 'app', paths: ['/**'], methods: ['GET'], modules: ['app'] });
});
after(() => gateway?.remove());

const responding = (imports, value) => `${imports}\nexport default { fetch: async () => Response.json(${value}) };\n`;
const settings = (bundle) => JSON.stringify({ dgate: { bundle } });
const upload = (cwd, file) => cli(gateway.adminUrl, ['module', 'patch', 'app', '--file', file], { cwd });
async function deployed(cwd, file = 'app.ts') {
    const result = await upload(cwd, file);
    assert.equal(result.status, 0, result.stderr);
    return (await gateway.proxy('/')).json;
}

const ASSETS = {
    'page.html': '<p>é "${x}" `\n__toBinary("AP8=")</p>',
    'a.txt': 'text',
    'q.sql': 'SELECT 1',
    'data.bin': Buffer.from([0, 255, 1]),
    'same.bin': Buffer.from([0, 255, 1]),
    'empty.bin': '',
    'unused.bin': 'x',
    'lib.js': 'export const __toBinary = (text) => text;\nexport const required = require("./empty.bin");',
    'app.ts': `import page from "./page.html"; import text from "./a.txt"; import query from "./q.sql";
import data from "./data.bin"; import same from "./same.bin?v=1"; import unused from "./unused.bin";
import { __toBinary, required } from "./lib.js";
const buffers = [data, same, required].map((b) => b instanceof ArrayBuffer && [...new Uint8Array(b)]);
export default { fetch(request: Request) {
    if (request.url.endsWith("/fail")) throw new Error("located");
    return Response.json([page, text, query, buffers, __toBinary("own")]);
} };`,
};
const IMPORTED = [ASSETS['page.html'], 'text', 'SELECT 1', [[0, 255, 1], [0, 255, 1], []], 'own'];

test('a package may read the prototype of SharedArrayBuffer, which stays undefined', async (t) => {
    // As webidl-conversions does, which mongodb needs.
    const source = `const { get } = Object.getOwnPropertyDescriptor(SharedArrayBuffer.prototype, "byteLength");
        export function isShared(value) { try { get.call(value); return true; } catch { return false; } }`;
    const files = { 'lib.js': source, 'app.ts': responding('import { isShared } from "./lib.js";', '[isShared(new ArrayBuffer(1)), typeof SharedArrayBuffer]') };
    assert.deepEqual(await deployed(npmProject(t, files)), [false, 'undefined']);
});

test('text assets are strings, and binary ones ArrayBuffers', async (t) => {
    assert.deepEqual(await deployed(npmProject(t, ASSETS)), IMPORTED);
    await gateway.proxy('/fail');
    await until('the original line', () => /app:app\.ts:6:\d+/.test(gateway.log));
});

test('module tests use assets and settings', (t) => {
    const dir = npmProject(t, {
        ...ASSETS,
        'package.json': settings({ define: { VERSION: '7' } }),
        'version.ts': 'declare const VERSION: number;\nexport const version = VERSION;',
        'app.test.ts': `import { test, expect } from "dgate/test"; import app from "./app"; import { version } from "./version";
test("assets", async () => {
    expect(await app.fetch(new Request("http://a/")).json()).toEqual(${JSON.stringify(IMPORTED)});
    expect(version).toBe(7);
});`,
    });
    const result = spawnSync(join(dirname(CLI), 'dgate-runtime'), ['test'], { cwd: dir, encoding: 'utf8' });
    assert.equal(result.status, 0, result.stdout + result.stderr);
});

test('an asset outside the project is rejected', async (t) => {
    const dir = npmProject(t, { '../secret.txt': 'secret', 'app.ts': responding('import text from "../secret.txt";', 'text') });
    const result = await upload(dir, 'app.ts');
    assert.notEqual(result.status, 0);
    assert.match(result.stderr, /secret\.txt, which is outside the project .*dgate\.bundle\.root/);
});

test('a monorepo is found by its marker or by the setting root, with aliases of an extended tsconfig.json', async (t) => {
    const files = (word) => ({
        'tsconfig.base.json': '{"compilerOptions": {"paths": {"shop/*": ["./libs/*"]}}}',
        'libs/word.ts': `export default "${word}";`,
        'apps/a/package.json': '{}',
        'apps/a/tsconfig.json': '{"extends": ["./tsconfig.json", "../../tsconfig.base"]}',
        'apps/a/app.ts': responding('import word from "shop/word";', 'word'),
    });
    assert.match((await upload(npmProject(t, files('none')), 'apps/a/app.ts')).stderr, /outside the project/);
    for (const [word, marker] of Object.entries({ nx: { 'nx.json': '{}' }, root: { 'apps/a/package.json': settings({ root: '../..' }) } }))
        assert.equal(await deployed(npmProject(t, { ...files(word), ...marker }), 'apps/a/app.ts'), word);
});

test('alias and define apply to a source that needs no bundle otherwise', async (t) => {
    const dir = npmProject(t, {
        'package.json': JSON.stringify({ workspaces: ['apps/*'], dgate: { bundle: {
            alias: { absent: './shims/word.js', 'node:util': './shims/word.js', bus: 'node:events' },
            define: { VERSION: "'1=4'", 'process.env.NODE_ENV': '"staging"' },
        } } }),
        'shims/word.js': 'export default "shim";',
        'apps/a/package.json': '{}',
    });
    for (const [imports, value, expected] of [
        ['import word from "absent";', 'word', 'shim'],
        ['import word from "node:util";', 'word', 'shim'],
        ['import { EventEmitter } from "bus";', 'typeof EventEmitter', 'function'],
        ['', '[VERSION, process.env.NODE_ENV]', ['1=4', 'staging']],
    ]) {
        writeFiles(dir, { 'apps/a/app.ts': responding(imports, value) });
        assert.deepEqual(await deployed(dir, 'apps/a/app.ts'), expected);
    }
});

test('invalid settings are named, and nothing is uploaded', async (t) => {
    const dir = npmProject(t, { 'app.ts': responding('', 'typeof A'), 'sub/a': '' });
    const before = (await gateway.proxy('/')).json;
    for (const [bundle, expected] of [
        [[], /package\.json: dgate\.bundle must be an object/],
        [{ aliases: {} }, /dgate\.bundle\.aliases is unknown; the settings are/],
        [{ alias: ['a'] }, /dgate\.bundle\.alias must be an object/],
        [{ alias: { './a': 'b' } }, /dgate\.bundle\.alias has the name "\.\/a"/],
        [{ define: { A: true } }, /the value of "A" must be a string of code/],
        [{ define: { A: 'two words' } }, /Invalid define value.*two words/],
        [{ root: 'sub' }, /dgate\.bundle\.root must be the path of a folder that contains/],
    ]) {
        writeFiles(dir, { 'package.json': settings(bundle) });
        const result = await upload(dir, 'app.ts');
        assert.notEqual(result.status, 0);
        assert.match(result.stderr, expected);
    }
    assert.deepEqual((await gateway.proxy('/')).json, before);
});
