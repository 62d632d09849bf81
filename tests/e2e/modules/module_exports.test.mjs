// An export that looks like a handler runs or is rejected, in the server and in dgate-runtime.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { BESIDE, DOUBTFUL, FAILING, REJECTED, RUNNING, SERVICE_WORKER } from '../lib/export_shapes.mjs';
import { BIN, Gateway, temporaryDirectory, untried } from '../lib/gateway.mjs';

const upstream = http.createServer((req, res) => res.end('private'));
let gateway;
let count = 0;

before(async () => {
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.put('service', { name: 'up', urls: [`http://127.0.0.1:${upstream.address().port}`] });
});
after(async () => {
    await gateway?.remove();
    upstream.closeAllConnections();
    upstream.close();
});

const putRoute = (name, modules) => gateway.admin('PUT', '/api/v1/route', { name, paths: [`/${name}`], methods: ['GET'], service: 'up', modules });

async function deploy(source) {
    const name = `m${++count}`;
    await gateway.module(name, source);
    return { name, written: await putRoute(name, [name]) };
}

test('classes, instances, prototypes and CommonJS exports run', async () => {
    for (const source of RUNNING) {
        const { name, written } = await deploy(source);
        assert.deepEqual([written.status, written.json.warnings], [201, undefined], `${source}: ${written.text}`);
        assert.equal((await gateway.proxy(`/${name}`)).status, 403, source);
    }
    assert.doesNotMatch(gateway.log, /is not called|exports no handler/);
});

test('a class gets one instance per request, with ctx and env', async () => {
    await gateway.put('secret', { name: 'word', data: 'open' });
    const { name } = await deploy(`export default class {
        calls = 0;
        constructor(ctx, env) { this.given = env.word; }
        async fetch(request) {
            this.id = request.headers.get("x-id");
            this.ctx.waitUntil(Promise.resolve());
            await fetch(request);
            return Response.json([this.id, ++this.calls, this.given, this.env.word]);
        }
        requestFinished() { console.log("finished", this.id, this.calls); }
    }`);
    await Promise.all(['a', 'b', 'c'].map(async (id) => {
        assert.deepEqual((await gateway.proxy(`/${name}`, { headers: { 'X-Id': id } })).json, [id, 1, 'open', 'open']);
        await gateway.logged(`finished ${id} 1`);
    }));
});

test('an export that cannot run is rejected by the write that would make a route call it', async () => {
    const { name: used } = await deploy(RUNNING[0]);
    for (const [source, expected] of [...REJECTED, ...FAILING, ...BESIDE]) {
        const { written } = await deploy(source);
        const replaced = await gateway.admin('PUT', '/api/v1/module', { name: used, payloadRaw: source });
        for (const [response, path] of [[written, 'modules[0]'], [replaced, 'payload']]) {
            assert.deepEqual([response.status, response.json.errors?.[0].path], [400, path], `${source}: ${response.text}`);
            assert.match(response.json.errors[0].error, expected, source);
        }
    }
    const worker = await gateway.admin('PUT', '/api/v1/module', { name: used, payloadRaw: SERVICE_WORKER });
    assert.equal(worker.status, 400);
    assert.match(worker.json.errors[0].error, /calls addEventListener\("fetch"\)/);
    assert.equal((await gateway.proxy(`/${used}`)).status, 403);
});

test('a write warns of an export that may have been meant as a handler', async () => {
    for (const [source, expected] of DOUBTFUL) {
        const { written } = await deploy(source);
        assert.equal(written.status, 201, `${source}: ${written.text}`);
        assert.match(written.json.warnings?.join() ?? '', expected, source);
    }
});

test('a foreign handler is rejected beside other modules, unless import() may load it', async () => {
    await gateway.module('foreign', 'export const onRequest = () => new Response("no", { status: 403 });');
    for (const [i, [target, status]] of [['"node:buffer"', 400], ['"./foreign"', 201], ['"./" + "foreign"', 201]].entries()) {
        await gateway.module(`importer${i}`, `export const requestModifier = async () => (await import(${target})).onRequest();`);
        const written = await putRoute(`beside${i}`, [`importer${i}`, 'foreign']);
        assert.equal(written.status, status, written.text);
        assert.match(written.text, /onRequest is not a handler/);
        assert.equal((await gateway.proxy(`/beside${i}`)).status, status === 201 ? 403 : 404);
    }
});

test('a library may export anything', async () => {
    await gateway.module('library', 'export const fetch = () => 403; export default function (request) {}');
    await gateway.module('user', 'import { fetch } from "./library"; export const requestModifier = () => new Response("no", { status: fetch() });');
    const written = await putRoute('library', ['user', 'library']);
    assert.deepEqual([written.status, written.json.warnings, (await gateway.proxy('/library')).status], [201, undefined, 403]);
});

test('a fault that only shows at run time fails the request, or is logged', async () => {
    for (const [source, expected] of FAILING) {
        const { name } = await deploy(untried(source));
        assert.equal((await gateway.proxy(`/${name}`)).status, 500, source);
        await gateway.logged(expected);
    }
    for (const [source, expected] of [
        ['export default Object({ handle() {} });', 'the module exports no handler'],
        ['export const requestModifier = () => {}; export default { requestModifier() {} };', 'requestModifier of the default export is not called'],
    ]) {
        await gateway.proxy(`/${(await deploy(source)).name}`);
        await gateway.logged(expected);
    }
});

test('dgate-runtime agrees with the server', (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    const runtime = (...args) => spawnSync(join(BIN, 'dgate-runtime'), args, { cwd: dir, encoding: 'utf8' });
    RUNNING.forEach((source, i) => writeFileSync(join(dir, `runs${i}.ts`), source));
    writeFileSync(join(dir, 'named.ts'), 'export const fetch = () => new Response("no");');
    writeFileSync(join(dir, 'library.ts'), 'export const fetch = () => new Response("no");');
    writeFileSync(join(dir, 'user.ts'), 'import { fetch } from "./library"; export default { fetch };');
    writeFileSync(join(dir, 'job.ts'), 'import { put } from "dgate/storage"; export default class { scheduled() { this.ctx.waitUntil(put("ran", 1)); } }');
    writeFileSync(join(dir, 'shapes.test.ts'), `import { expect, it, route, scheduled, storage } from "dgate/test";
        const send = async (file) => route([file], { service: {} }).request("/");
        it("runs", async () => { for (let i = 0; i < ${RUNNING.length}; i++) expect([i, (await send("./runs" + i + ".ts")).status]).toEqual([i, 403]); });
        it("rejects", async () => expect(await send("./named.ts").catch((e) => e.message)).toMatch(/exports fetch by name/));
        it("schedules", async () => { await scheduled("./job.ts"); expect(storage.get("ran")).toBe(1); });`);
    const tested = runtime('test', '--timeout', '30000', 'shapes.test.ts');
    assert.equal(tested.status, 0, tested.stdout + tested.stderr);
    const checked = runtime('check', 'named.ts', 'user.ts');
    assert.equal(checked.status, 1);
    writeFileSync(join(dir, 'pages.ts'), 'export const onRequest = () => new Response("no");');
    assert.match(runtime('check', 'pages.ts').stdout, /^pages\.ts: error: the module cannot run: onRequest is not a handler[^\n]*\n$/);
    assert.match(checked.stdout, /^named\.ts: error: the module \(line 1\) exports fetch by name[^\n]*\n$/);
});
