// Modules run what is written: the newest syntax, bundles, and top-level code that waits.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { build } from 'esbuild';
import ts from 'typescript';
import { Gateway, SERVER, temporaryDirectory, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { jobFails, jobRecovers } from '../lib/jobs.mjs';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

let gateway;

before(async () => {
    gateway = await new Gateway({ workers: 1, limits: { module_wall_ms: 1000, compile_timeout_ms: 60000 } }).start();
});

after(() => gateway?.remove());

let count = 0;
async function route(source, more) {
    const name = `m${++count}`;
    await gateway.module(name, source, more);
    await gateway.put('route', { name, paths: [`/${name}`], methods: ['*'], modules: [name] });
    return `/${name}`;
}

const SYNTAX = `
class Failed extends Error {
    code = "E1";
    constructor(text) { super(text), (this.name = "Failed"); }
}
class Base { static #n = 1; static n() { return this.#n; } hi() { return "base"; } }
class Own extends Base {
    #x = 5;
    sets = 0;
    get #y() { return 1; }
    set #y(v) { this.sets++; }
    #hi() { return super.hi() + this.#x; }
    run() { this.#y ??= 2; return [this.#hi(), this.sets, #x in this, this?.#x]; }
}
async function* inner() { yield 1; return 2; }
async function* outer() { const r = yield* inner(); yield r; }
export const requestHandler = async () => {
    const failed = new Failed("x");
    const all = [];
    for await (const v of outer()) all.push(v);
    const spread = { ...{ a: 1 }, get b() { return 2; } };
    const given = await new Promise((done) => queueMicrotask((...args) => done(args.length)));
    const disposed = [];
    { USING }
    return Response.json([failed.name, failed.code, Base.n(), ...new Own().run(), all, typeof Object.getOwnPropertyDescriptor(spread, "b").get, given, disposed]);
};`;
const RESULT = ['Failed', 'E1', 1, 'base5', 0, true, 5, [1, 2], 'function', 0];

for (const moduleType of ['typescript', 'javascript']) {
    test(`${moduleType}: the syntax of today`, async () => {
        const plain = await gateway.proxy(await route(SYNTAX.replace('USING', ''), { moduleType }));
        assert.deepEqual(plain.json, [...RESULT, []], plain.text);
        const using = 'using a = { [Symbol.dispose]: () => disposed.push("a") }; disposed.push("in");';
        const lowered = await gateway.proxy(await route(SYNTAX.replace('USING', using), { moduleType }));
        assert.deepEqual(lowered.json, [...RESULT, ['in', 'a']], lowered.text);
    });
}

test('functions in class fields keep their names, "this" and "super"', async () => {
    const path = await route(`
        class Base { hi() { return "base"; } }
        class Own extends Base {
            n = 1;
            arrow = () => super.hi() + this.n;
            plain = function () { return this.n; };
            named = function other() {};
            #hidden = x => x;
            waits = async (p) => await p;
            __proto__ = () => 2;
            unended = async (p) => await p
            nested = () => class { inner = () => 3; };
            get hidden() { return this.#hidden; }
        }
        export const requestHandler = async () => {
            const o = new Own();
            const { inner } = new (o.nested())();
            const names = [...Object.values(o).slice(1), o.hidden, inner].map((f) => f.name);
            return Response.json([names, o.arrow(), o.plain(), await o.waits(4), await o.unended(5), inner(), o.arrow === new Own().arrow]);
        };`, { moduleType: 'javascript' });
    const names = ['arrow', 'plain', 'other', 'waits', '__proto__', 'unended', 'nested', '#hidden', 'inner'];
    assert.deepEqual((await gateway.proxy(path)).json, [names, 'base1', 1, 4, 5, 3, false]);
});

test('names of exports are as anyone likes, and eval may be named', async () => {
    // As minifiers and libraries write it: "var k=…;export{k as default}", "export const get", and a table of the engine's own.
    const path = await route('var k={fetch:()=>Response.json([get, m, o, f()])};const get=1,m=2,o=3;function f(){return typeof intrinsics.eval}' +
        'const intrinsics={eval,Function};export{k as default,get,m,o,f};');
    assert.deepEqual((await gateway.proxy(path)).json, [1, 2, 3, 'function']);
    const calls = await route('const e = eval; export const requestHandler = () => { try { return Response.json(e("1")); } catch (error) { return new Response(error.name); } };');
    assert.equal((await gateway.proxy(calls)).text, 'EvalError');
});

test('top-level code waits for timers and fetch(), and the first requests for it', async () => {
    let asked = 0;
    await withUpstream((req, res) => (asked++, res.end('settings')), async (url) => {
        const path = await route(`
            await new Promise((done) => setTimeout(done, 100));
            const text = await (await fetch(${JSON.stringify(url)})).text();
            export const requestHandler = () => new Response(text);`);
        const answers = await Promise.all(Array.from({ length: 5 }, () => gateway.proxy(path)));
        assert.deepEqual(answers.map((a) => a.text), Array(5).fill('settings'));
        assert.equal(asked, 1);
    });
});

test('top-level code that does not end, or fails, is an error, and is tried again', async () => {
    const stuck = await gateway.proxy(await route('await new Promise(() => {});\nexport const requestHandler = () => new Response("x");'));
    assert.equal(stuck.status, 500, stuck.text);
    await until('the log says why', () => /the promise of \(top-level code\) did not settle within 1000 ms \(limit wall\)/.test(gateway.log));
    let isUp = false;
    await withUpstream((req, res) => { res.statusCode = isUp ? 200 : 503; res.end('up'); }, async (url) => {
        const path = await route(`const r = await fetch(${JSON.stringify(url)});\nif (!r.ok) throw new Error("no settings");\nexport const requestHandler = () => new Response("x");`);
        assert.equal((await gateway.proxy(path)).status, 500);
        const line = new RegExp(`proxy: route default/m${count}: m${count}:2:\\d+: Error: no settings\\n`);
        await until('the log says why', () => line.test(gateway.log));
        isUp = true;
        await until('it is tried again', async () => (await gateway.proxy(path)).text === 'x');
    });
});

// Some 500 KB of libraries that this project has installed.
const LIBRARIES = 'import Ajv from "ajv/dist/2020.js";\nimport * as streams from "web-streams-polyfill";\nimport * as graphql from "graphql";\nimport * as buffer from "buffer";\nexport const used = [Ajv, streams, graphql, buffer];\n';

async function bundle(files, options) {
    const folder = temporaryDirectory();
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    const { outputFiles } = await build({
        entryPoints: [join(folder, 'main.ts')], bundle: true, write: false, format: 'esm', outdir: folder,
        nodePaths: [join(ROOT, 'node_modules')], absWorkingDir: folder, ...options,
    });
    return outputFiles[0].text;
}

test('bundles of half a megabyte are taken, and run', async () => {
    const files = { 'main.ts': `${LIBRARIES}export const requestHandler = () => new Response(typeof used[0]);` };
    const text = await bundle(files, { minify: true });
    const filler = '"\\'.repeat((512 * 1024 - text.length - 4) >> 1); // its compiled form, as JSON, is twice as long
    const source = `${text}/*${filler}*/`;
    assert.ok(source.length > 512 * 1024 - 2 && source.length <= 512 * 1024, String(source.length));
    const answer = await gateway.proxy(await route(source));
    assert.equal(answer.text, 'function', gateway.log.slice(-500));
});

test('an error in a bundle with a source map is shown in the original file', async () => {
    const files = {
        'lib.ts': 'export function fail(a: any): never {\n    // a comment\n    return a.b.c;\n}\n',
        'main.ts': 'import { fail } from "./lib";\nexport const requestHandler = () => fail({});\n',
    };
    const source = await bundle(files, { minify: true, sourcemap: 'inline' });
    const answer = await gateway.proxy(await route(source));
    assert.equal(answer.status, 500);
    await until('the log has it', () => new RegExp(`m${count}:lib\\.ts:3:\\d+: TypeError`).test(gateway.log));
});

function isCompiler(bytes) {
    try {
        return gunzipSync(bytes).includes('JSX is not JavaScript');
    } catch {
        return false;
    }
}

test('a program with another compiler compiles the stored modules again; one that is refused stays as it was', async () => {
    const dir = temporaryDirectory();
    const program = join(dir, 'dgate-server');
    const bytes = readFileSync(SERVER);
    // The compiler is told by the bytes of its bundle, which gzip made: another time in their head makes it another one.
    const head = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0]);
    let at = bytes.indexOf(head);
    while (at > 0 && !isCompiler(bytes.subarray(at))) at = bytes.indexOf(head, at + 1);
    assert.ok(at > 0);
    bytes.writeUInt32LE(1, at + 4);
    writeFileSync(program, bytes, { mode: 0o755 });
    const first = await new Gateway({ workers: 1 }, { dir }).start();
    for (const [name, more] of [['small', ''], ['large', `/*${'x'.repeat(2000)}*/`]]) {
        await first.module(name, `export const requestHandler = () => new Response("${name}");${more}`);
        await first.put('route', { name, paths: [`/${name}`], methods: ['GET'], modules: [name] });
    }
    await first.stop();
    const second = await new Gateway({ workers: 1, limits: { module_source_max: 1024 } }, { dir, command: [program] }).start();
    try {
        await until('it is done', () => /that were compiled again: 1\n/.test(second.log), 60000);
        await second.logged(/cannot recompile, keeping the previous compiled code: module default\/large.*module_source_max/);
        for (const name of ['small', 'large']) assert.equal((await second.proxy(`/${name}`)).text, name);
        assert.equal((await jobFails(second, 'recompile', /previous compiled code runs.*module_source_max/)).name, 'large');
        await second.module('large', 'export const requestHandler = () => new Response("short");');
        await jobRecovers(second, 'recompile');
    } finally {
        await second.stop();
        rmSync(dir, { recursive: true });
    }
});

test('stored code whose async functions 0.1.0 lowered to generators runs', () => withGateway({ workers: 1 }, async (own) => {
    const source = `async function* count() { yield await 1; yield await 2; }
        export async function requestHandler() {
            let sum = await Promise.reject(100).catch(async (n) => n);
            for await (const n of count()) sum += n;
            return new Response(String(sum));
        }`;
    const js = ts.transpile(source, { target: ts.ScriptTarget.ES2016, module: ts.ModuleKind.CommonJS });
    assert.match(js, /__awaiter\(this/);
    const compiled = { js, map: '', exports: ['requestHandler'], imports: [], importPositions: [], flavour: 'dgate1' };
    await own.module('m', 'export const requestHandler = () => new Response("new");');
    await own.put('route', { name: 'r', paths: ['/r'], methods: ['GET'], modules: ['m'] });
    const file = (await own.admin('GET', '/api/v1/backup')).json;
    // A restore keeps the compiled form only if the source does not compile.
    Object.assign(file.modules[0], { payload: btoa('not a module'), compiled });
    delete file.digest;
    file.digest = createHash('sha256').update(JSON.stringify(file)).digest('hex');
    const restored = await own.admin('POST', '/api/v1/restore', { file });
    assert.equal(restored.status, 200, restored.text);
    assert.equal((await own.proxy('/r')).text, '103');
}));
