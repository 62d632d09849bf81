// An export that looks like a handler runs or is rejected, in the server and in dgate-runtime.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { BESIDE, DOUBTFUL, FAILING, REJECTED, RUNNING, SERVICE_WORKER, UNTRIED } from '../lib/export_shapes.mjs';
import { BIN, Gateway, temporaryDirectory, untried } from '../lib/gateway.mjs';
import { restoreWith } from '../lib/stored.mjs';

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

const putRoute = (name, modules, more) => gateway.admin('PUT', '/api/v1/route', { name, paths: [`/${name}`], methods: ['GET'], service: 'up', modules, ...more });

async function deploy(source) {
    const name = `m${++count}`;
    await gateway.module(name, source);
    return { name, written: await putRoute(name, [name]) };
}

const putModule = (name, payloadRaw, more) => gateway.admin('PUT', '/api/v1/module', { name, payloadRaw, ...more });
const GUARD = '() => new Response("no", { status: 403 })';

function assertWarning(response, expected) {
    assert.ok(response.status < 300, response.text);
    assert.equal(response.json.warnings?.length, expected === undefined ? undefined : 1, response.text);
    if (expected !== undefined) assert.match(response.json.warnings[0], expected);
}

async function findingsOf(route) {
    const { data } = (await gateway.admin('GET', '/api/v1/doctor')).json;
    return data.filter(({ check, name }) => check === 'handler_skipped' && name === route).map(({ message }) => message).join('\n');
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

test("a write warns when an import turns off a module's guard", async () => {
    const named = `export const USER = 1; export const requestModifier = ${GUARD};`;
    const main = `export const USER = 1; export default { fetch: ${GUARD} };`;
    const common = `exports.USER = 1; exports.requestModifier = ${GUARD};`;
    const later = 'export const requestFinished = () =>';
    for (const [library, user, skipped] of [
        [named, `import { USER } from "./LIB"; ${later} USER;`, 'requestModifier'],
        [named, `import { USER, requestModifier } from "./LIB"; ${later} USER;`, 'requestModifier'],
        [named, `import * as all from "./LIB"; ${later} all.USER;`, 'requestModifier'],
        [named, `import "./LIB"; ${later} 0;`, 'requestModifier'],
        [main, `export * from "./LIB"; ${later} 0;`, 'default export'],
        [common, 'const { USER } = require("./LIB"); exports.requestFinished = () => USER;', 'requestModifier'],
        [named, `import { USER } from "./LIB"; ${later} 0 as typeof USER;`],
        [named, 'export * from "./LIB";'],
        [named, 'import * as all from "./LIB"; export default all;'],
        [named, 'import { requestModifier as guard } from "./LIB"; export const requestModifier = () => guard();'],
        [main, 'export { default } from "./LIB";'],
        [common, 'import all from "./LIB"; export const requestModifier = () => all.requestModifier();'],
        [common, 'module.exports = require("./LIB");'],
    ]) {
        const [name, importer] = [`m${++count}`, `m${++count}`];
        const expected = skipped && new RegExp(`"${name}" is a library because "${importer}" imports it, so its ${skipped} never runs`);
        await gateway.module(name, library);
        await gateway.module(importer, `${later} 0;`);
        assertWarning(await putRoute(name, [name, importer]));
        const source = user.replace('LIB', name);
        if (skipped) {
            assert.match((await putModule(importer, source)).json.error, expected);
            assert.equal((await gateway.proxy(`/${name}`)).status, 403, user);
            assertWarning(await putRoute(name, [name, importer], { tags: ['accept:handler_skipped'] }));
        }
        assertWarning(await putModule(importer, source));
        assertWarning(await putModule(name, library));
        assert.equal((await gateway.proxy(`/${name}`)).status, skipped ? 200 : 403, user);
        assert.equal(await findingsOf(name), '');
    }
});

test('a stored check that an import turns off fails its requests until it is fixed', async () => {
    const server = await new Gateway({ workers: 1 }).start();
    const app = 'import { USER } from "./check"; export const requestHandler = () => new Response(USER);';
    try {
        await server.module('check', `export const USER = "ada"; export const requestModifier = ${GUARD};`);
        await server.module('app', 'export const requestHandler = () => new Response("app");');
        await server.put('route', { name: 'r', paths: ['/r'], modules: ['check', 'app'], tags: ['accept:handler_skipped'] });
        await server.module('app', app);
        assert.equal((await server.proxy('/r')).text, 'ada');

        await restoreWith(server, 'accept:', 'former:');
        const { status, json } = await server.proxy('/r');
        assert.deepEqual([status, json.code], [503, 'known_mistake']);
        await server.logged(/route default\/r: module "check" is a library .* or import the handler too/);
        const findings = (await server.admin('GET', '/api/v1/doctor')).json.data.filter(({ check, name }) => name === 'r' && check !== 'route_failing');
        assert.deepEqual(findings.map(({ check, severity }) => [check, severity]), [['known_mistake', 'error']]);

        await server.module('app', `${app} export { requestModifier } from "./check";`);
        assert.equal((await server.proxy('/r')).status, 403);
    } finally {
        await server.remove();
    }
});

test('a write warns when a library lacks an imported name', async () => {
    for (const user of [
        'export { guard as requestModifier, type Absent, Shape } from "./LIB";',
        'import { guard, Gone } from "./LIB"; export const requestModifier: Gone = guard;',
        'import * as all from "./LIB"; export default { requestModifier: all.guard };',
        'exports.requestModifier = require("./LIB").guard;',
    ]) {
        const [library, name] = [`m${++count}`, `m${++count}`];
        const source = `export interface Shape {} export const guard = ${GUARD};`;
        const renamed = source.replace('guard', 'requireUser');
        const expected = new RegExp(`imports guard, which module "${library}" does not export`);
        await gateway.module(library, source);
        await gateway.module(name, user.replace('LIB', library));
        assertWarning(await putRoute(name, [library, name]));
        assertWarning(await putModule(`${library}-next`, renamed, { canaryOf: library, percent: 1 }), /imports guard, which module "m\d+-next"/);
        await gateway.admin('DELETE', `/api/v1/module/${library}-next`);
        assertWarning(await putModule(library, renamed), expected);
        assertWarning(await putRoute(name, [library, name]), expected);
        assert.match(await findingsOf(name), expected);
    }
});

test('a canary gets the checks of the module that it replaces', async () => {
    const { name } = await deploy(RUNNING[0]);
    const canary = { canaryOf: name, percent: 100 };
    for (const [source, expected] of [REJECTED[1], BESIDE[1], [`import "./absent"; ${RUNNING[0]}`, /not one of the route's modules/]]) {
        await gateway.module('next', source);
        for (const response of [await putModule('new', source, canary), await putModule('next', source, canary)]) {
            assert.deepEqual([response.status, response.json.errors?.[0].path], [400, 'payload'], response.text);
            assert.match(response.json.errors[0].error, expected);
        }
    }
    assert.equal((await gateway.proxy(`/${name}`)).status, 403);
    assertWarning(await putModule('next', 'export function check() {}', canary), /module "next" has none of the functions/);
    assertWarning(await putModule('next', RUNNING[1], canary));

    await gateway.module('unlisted', RUNNING[0]);
    assertWarning(await putModule('early', REJECTED[1][0], { canaryOf: 'unlisted', percent: 100 }));
    assertWarning(await putRoute('late', ['unlisted']), /module "early" .*exports fetch by name/);
    assert.match(await findingsOf('late'), /^module "early" .*exports fetch by name/);
});

test('after an inconclusive trial load, the write warns of what the source shows', async () => {
    for (const [source, expected] of UNTRIED) assertWarning((await deploy(untried(source))).written, expected);
    for (const source of RUNNING) assertWarning((await deploy(untried(source))).written);
});

test('what only a worker finds reaches the log and doctor, until it is corrected', async () => {
    await gateway.module('guards', 'module.exports = Object({});');
    await gateway.module('hidden', 'import guards from "./guards"; export default guards.check ? { requestModifier: guards.check } : { checks: { requestModifier() {} }, responseModifier() {} };');
    assertWarning(await putRoute('hidden', ['guards', 'hidden']));
    assert.equal((await gateway.proxy('/hidden')).status, 200);
    await gateway.logged(/requestModifier is only inside checks.* name=hidden/);
    assert.equal(await findingsOf('hidden'), 'module "hidden" may skip a handler: requestModifier is only inside checks: export it itself');
    await gateway.module('guards', `module.exports = Object({ check: ${GUARD} });`);
    assert.equal((await gateway.proxy('/hidden')).status, 403);
    assert.equal(await findingsOf('hidden'), '');

    const { name } = await deploy(untried(BESIDE[3][0]));
    await gateway.proxy(`/${name}`);
    assert.match(await findingsOf(name), /requestModifier is a field/);
    await gateway.module(name, RUNNING[0]);
    assert.equal(await findingsOf(name), '');

    const getter = await deploy(untried('export default { get other() { throw new Error("no"); }, responseModifier() {} };'));
    assert.equal((await gateway.proxy(`/${getter.name}`)).status, 200);
});

test('a requestModifier that returns a falsy value rejects, and logs the fix', async () => {
    for (const [handler, status, line] of [
        ['(ctx) => ctx.request().method === "POST" && ctx.request().headers.set("X-Write", "1")', 403, 'false, so the request gets 403: return true or nothing'],
        ['async () => null', 403, 'null, so the request gets 403'],
        ['() => ({ statusCode: 302 })', 200, 'an object with a status, which does not reject the request'],
    ]) {
        const { name, written } = await deploy(`export const requestModifier = ${handler};`);
        assertWarning(written, undefined);
        assert.equal((await gateway.proxy(`/${name}`)).status, status);
        await gateway.logged(new RegExp(`requestModifier returned ${line}.* name=${name}`));
    }
});

test('a requestModifier that returns an Error or an error status rejects', async () => {
    for (const [body, status] of [
        ['return { status: 401, body: "secret" }', 401],
        ['return { status: "denied", statusCode: 429 }', 429],
        ['return { status: "403" }', 403],
        ['return new (class extends Error { get status() { return 404; } })("secret")', 404],
        ['return new TypeError("secret")', 500],
        ['return new DOMException("secret")', 500],
        ['return { status: 204 }', 200],
        ['ctx.reject(402, "pay", "pay"); return false', 402],
        ['ctx.response().status(202).send("x"); return { status: 500 }', 202],
    ]) {
        for (const prefix of ['', 'async']) {
            const { name, written } = await deploy(`export ${prefix} function requestModifier(ctx) { ${body}; }`);
            assertWarning(written, undefined);
            const response = await gateway.proxy(`/${name}`);
            assert.equal(response.status, status, body);
            assert.doesNotMatch(response.text, /secret/);
        }
    }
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
