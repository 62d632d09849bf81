// dgate-cli bundles local and npm imports: apply, diff, dev, module create and module patch.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test, { after, before } from 'node:test';
import { CLI, cli } from '../lib/cli.mjs';
import { Gateway, until } from '../lib/gateway.mjs';
import { npmProject, writeFiles } from '../lib/npm_project.mjs';

let gateway;
before(async () => {
    gateway = await new Gateway({ workers: 1 }).start();
});
after(() => gateway?.remove());

const run = (cwd, args, env) => cli(gateway.adminUrl, args, { cwd, env });
async function succeeds(cwd, args, env) {
    const result = await run(cwd, args, env);
    assert.equal(result.status, 0, result.stderr);
    return result;
}
const sourceOf = async (name) => Buffer.from((await gateway.admin('GET', `/api/v1/module/${name}`)).json.data.payload, 'base64').toString();
const exists = async (name) => (await gateway.admin('GET', `/api/v1/module/${name}`)).status === 200;
const resources = (name, file = 'app.ts', more = {}) => JSON.stringify({
    modules: [{ name, payloadFile: file }, ...Object.entries(more).map(([other, payloadFile]) => ({ name: other, payloadFile }))],
    routes: [{ name, paths: [`/${name}/**`], methods: ['*'], modules: [name, ...Object.keys(more)] }],
});
const responding = (imports, value) => `${imports}\nexport default { fetch: async () => Response.json(${value}) };\n`;

// A project with esbuild and the packages among its files.
function projectWithPackages(t, files) {
    const dir = npmProject(t, files, { installed: false });
    mkdirSync(join(dir, 'node_modules'), { recursive: true });
    symlinkSync(resolve('node_modules/esbuild'), join(dir, 'node_modules/esbuild'));
    return dir;
}

test('a guard that the bundle drops gets a warning', async (t) => {
    for (const [guard, warns] of [
        ['async function requestModifier(ctx) {}', true],
        ['const requestModifier = () => {};', true],
        ['export async function requestModifier(ctx) {}', false],
        ['function requestModifier() {}\nexport { requestModifier };', false],
    ]) {
        const dir = projectWithPackages(t, { 'lib.ts': 'export const n = 1;', 'app.ts': `import { n } from "./lib";\n${guard}\nexport const responseModifier = () => void n;` });
        const { stderr } = await succeeds(dir, ['module', 'create', 'dropped', '--file', 'app.ts']);
        assert.equal(/app\.ts: requestModifier will not run/.test(stderr), warns, `${guard}: ${stderr}`);
    }
});

const HONO = {
    'dgate.yaml': resources('hono', 'src/app.ts'),
    'src/app.ts': `import { Hono } from "hono";
import { greet } from "./lib/greet.js";
import data from "./data.json";
const app = new Hono();
app.get("/hono/:name", (c) => c.json({ text: greet(c.req.param("name")), data }));
app.onError((error) => { throw error; });
export default app;
`,
    'src/data.json': '{"n": 1}',
    'src/lib/greet.ts': 'export function greet(name: string): string {\n    if (name === "nobody") throw new RangeError("no name");\n    return `hello ${name}`;\n}\n',
};

test('apply deploys a Hono project as written, reproducibly, and logs original lines', async (t) => {
    await succeeds(npmProject(t, HONO), 'apply -f .');
    assert.deepEqual((await gateway.proxy('/hono/ada')).json, { text: 'hello ada', data: { n: 1 } });
    const failed = await gateway.proxy('/hono/nobody');
    assert.deepEqual([failed.status, failed.json.code], [500, 'module_failed']);
    await until('the original line', () => /hono:src\/lib\/greet\.ts:2:\d+/.test(gateway.log));
    assert.doesNotMatch(gateway.log, /errorHandler/, "Hono's own errorHandler is not DGate's");
    const copy = npmProject(t, HONO);
    await succeeds(join(copy, 'src'), 'diff -f ../dgate.yaml');
    writeFiles(copy, { 'src/data.json': '{"n": 2}' });
    assert.notEqual((await run(copy, 'diff -f dgate.yaml')).status, 0);
});

test('listed modules stay separate, and sources without other imports stay as they are', async (t) => {
    const counter = 'let count = 0;\nexport const next = (): number => ++count;\n';
    const typesOnly = responding('import { Shape } from "./shape";\nconst shape: Shape = 1;', 'shape');
    const dir = projectWithPackages(t, {
        'dgate.yaml': resources('listed', 'app.ts', { utils: 'utils.ts' }),
        'types.yaml': resources('typed', 'typed.ts'),
        'app.ts': responding('import { next } from "./utils";\nimport { again } from "./helper";\nimport own from "pkg";', '[next(), again(), own]'),
        'helper.ts': 'export { next as again } from "./utils.ts";',
        'utils.ts': counter,
        'typed.ts': typesOnly,
        'shape.ts': 'export type Shape = number;',
        'node_modules/pkg/index.js': 'export { default } from "./utils";',
        'node_modules/pkg/utils.js': 'export default "of the package";',
    });
    await succeeds(dir, 'apply -f dgate.yaml -f types.yaml');
    assert.deepEqual((await gateway.proxy('/listed/')).json, [1, 2, 'of the package']);
    assert.deepEqual([await sourceOf('utils'), await sourceOf('typed')], [counter, typesOnly]);
    await gateway.module('utils', 'export const next = () => "new";');
    assert.deepEqual((await gateway.proxy('/listed/')).json, ['new', 'new', 'of the package']);
    await succeeds(dir, 'module patch listed --file app.ts');
    assert.deepEqual((await gateway.proxy('/listed/')).json, ['new', 'new', 'of the package'], 'a stored module stays an import');
});

test('module create follows export conditions, and maps require() to the node: modules', async (t) => {
    const dir = projectWithPackages(t, {
        'app.ts': responding('import old from "old";\nimport where from "where";', '[old.hash(), old.read(), where, process.env.NODE_ENV]'),
        'node_modules/old/index.js': `exports.hash = () => require("crypto").createHash("md5").update("a").digest("hex");
            exports.read = () => { if (exports.never) eval("1"); return exports.never ? require("fs").readFileSync("a") : "unused"; };`,
        'node_modules/where/package.json': '{"exports": {"node": "./node.js", "workerd": "./workerd.js", "default": "./node.js"}}',
        'node_modules/where/node.js': 'export default "node";',
        'node_modules/where/workerd.js': 'export default "workerd";',
    });
    await succeeds(dir, 'module create created --file app.ts');
    await gateway.put('route', { name: 'created', paths: ['/created'], methods: ['GET'], modules: ['created'] });
    assert.deepEqual((await gateway.proxy('/created')).json, ['0cc175b9c0f1b6a831c399e269772661', 'unused', 'workerd', 'production']);
    await succeeds(dir, 'module create verbatim payload@=app.ts');
    assert.match(await sourceOf('verbatim'), /^import old from "old";/);
});

test('an alias of tsconfig.json is enough to bundle, and file names may look like suffixes', async (t) => {
    const dir = projectWithPackages(t, {
        'tsconfig.json': `{ // "baseUrl": "elsewhere"
            "compilerOptions": { "baseUrl": "./src", /* " */ "paths": { "lib/*": ["./c#/*"], "exact": ["./c#/n.ts"], }, "types": [] } }`,
        'src/c#/n.ts': 'import n from "./n.json?v=1";\nexport default n + typeof require("process/browser").nextTick;',
        'src/c#/n.json': '"a "',
    });
    await gateway.module('aliased', responding('', '0'));
    await gateway.put('route', { name: 'aliased', paths: ['/aliased'], methods: ['GET'], modules: ['aliased'] });
    for (const specifier of ['lib/n', 'exact', 'c#/n']) {
        writeFiles(dir, { 'app.ts': responding(`import n from "${specifier}";`, `[n, "${specifier}"]`) });
        await succeeds(dir, 'module patch aliased --file app.ts');
        assert.deepEqual((await gateway.proxy('/aliased')).json, ['a function', specifier]);
    }
    const plain = responding('import n from "types";', 'n');
    writeFiles(dir, { 'app.ts': plain });
    await succeeds(dir, 'module create unaliased --file app.ts');
    assert.equal(await sourceOf('unaliased'), plain);
});

test('errors name the original file, and nothing is uploaded', async (t) => {
    const dir = npmProject(t, { 'dgate.yaml': resources('broken'), 'app.ts': responding('import { a } from "./lib/a";', 'a'), '../outside.json': '"secret"' });
    symlinkSync('../outside.json', join(dir, 'link.json'));
    for (const [text, expected] of [
        ['\nexport const a = (;', /lib\/a\.ts:2:19: /],
        ['\n\nexport { a } from "not-installed";', /lib\/a\.ts:3:19: .*npm install/],
        ['\nimport fs from "node:files";\nexport const a = fs;', /lib\/a\.ts:2:\d+: .*node:files/],
        ['export { default as a } from "../../outside.json";', /lib\/a\.ts: imports .*outside\.json/],
        ['export { default as a } from "../../outside.json?/../project/a";', /lib\/a\.ts: imports .*outside\.json/],
        ['export { default as a } from "../link.json#/../project/a";', /lib\/a\.ts: imports .*outside\.json/],
        ['export { default as a } from "../link.json";', /lib\/a\.ts: imports .*outside\.json/],
    ]) {
        writeFiles(dir, { 'lib/a.ts': text });
        const result = await run(dir, 'apply -f dgate.yaml');
        assert.notEqual(result.status, 0, text);
        assert.match(result.stderr, expected);
        assert.equal(await exists('broken'), false);
    }
});

test('esbuild comes from the project, else from PATH, else the CLI names the command that installs it', async (t) => {
    const files = { 'app.ts': responding('import n from "pkg";', 'n'), 'node_modules/pkg/index.js': 'export default 1;' };
    const dir = npmProject(t, files, { installed: false });
    const without = await run(dir, 'module create found --file app.ts', { PATH: '/nonexistent' });
    assert.equal(without.status, 2);
    assert.match(without.stderr, /npm install --save-dev esbuild/);
    assert.equal(await exists('found'), false);
    await succeeds(dir, 'module create found --file app.ts', { PATH: `${resolve('node_modules/.bin')}:${process.env.PATH}` });
    await succeeds(projectWithPackages(t, files), 'module create found --file app.ts', { PATH: '/nonexistent' });
});

test('dev watches every input, also one that is missing', async (t) => {
    const dir = npmProject(t, { ...HONO, 'dgate.yaml': resources('hono', 'src/app.ts') });
    const child = spawn(CLI, ['dev'], { cwd: dir, env: { PATH: process.env.PATH, HOME: dir, DGATE_ADMIN_API: gateway.adminUrl } });
    t.after(() => child.kill('SIGKILL'));
    let shown = '';
    child.stderr.on('data', (chunk) => (shown += chunk));
    const says = (text) => until(`it says ${text}`, async () => (await gateway.proxy('/hono/ada')).json.text === text, 60000);
    await until('it watches', () => shown.includes('watching for changes'), 60000);
    writeFiles(dir, { 'src/lib/greet.ts': 'export function greet() {\n    console.log("called");\n    return "changed";\n}' });
    await says('changed');
    await until('the log line', async () => (await gateway.proxy('/hono/ada')) && / src\/lib\/greet\.ts:2:\d+ called/.test(shown));
    writeFiles(dir, { 'src/lib/greet.ts': 'export { greet } from "./later";' });
    await until('the error', () => /not live\n {2}src\/lib\/greet\.ts:1:23: /.test(shown), 60000);
    await says('changed');
    writeFiles(dir, { 'src/lib/later.ts': 'export const greet = () => "later";' });
    await says('later');
});
