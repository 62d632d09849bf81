// An upload runs its top-level code, and is rejected if that cannot work.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test, { after, before } from 'node:test';
import { BIN, childrenOf, Gateway, SANITIZED, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { restoreWith } from '../lib/stored.mjs';

let gateway;
before(async () => (gateway = await new Gateway({ workers: 1, limits: { module_startup_ms: 300 }, proxy: { module_env: ['REGION'] } }).start()));
after(() => gateway.remove());

const HANDLER = 'export const requestHandler = () => new Response("works");';
const THROWS = `${HANDLER}\nconst settings: any = undefined;\nsettings.port;`;
const upload = (name, payloadRaw, query = '', more = {}) => gateway.admin('PUT', `/api/v1/module${query}`, { name, payloadRaw, ...more });
const routeOf = (name, modules = [name]) => ({ name, paths: [`/${name}`], methods: ['GET'], modules });
const warningsOf = (response) => JSON.stringify(response.json.warnings ?? []);

const REJECTED = {
    exception: [THROWS, /line 3, column \d+: top-level code throws: TypeError/],
    'not an Error': [`${HANDLER} throw "text";`, /top-level code throws: text/],
    'after await': [`${HANDLER}\nawait null;\nthrow new Error("late");`, /line 3, column \d+: .*Error: late/],
    'generated code': [`${HANDLER}\n(async () => {}).constructor("return 1");`, /line 2, .*not available in modules/],
    'a timer without await': [`${HANDLER}\nsetInterval(() => {}, 10);`, /line 2, .*not available while a module is loading/],
    'a variable that no module sees': [`${HANDLER}\nnew URL(process.env.OTHER!);`, /line 2, /],
    'an endless loop': [`${HANDLER} for (;;);`, /limit startup/],
    // ASan changes how memory is used.
    ...(!SANITIZED && { 'a huge buffer': [`${HANDLER} new Uint8Array(3e9).fill(1);`, /RangeError: Out of memory \(limit heap\)/] }),
};
const inconclusive = (url) => ({
    fetch: `if (!(await fetch("${url}")).ok) throw new Error("no"); ${HANDLER}`,
    caught: `const r = await fetch("${url}").catch(() => null); r!.ok; ${HANDLER}`,
    timer: `await new Promise((done) => setTimeout(done, 1)); ${HANDLER} throw new Error("no");`,
    secret: `import { getSecret } from "dgate/state"; getSecret("key")!.length; ${HANDLER}`,
    cache: `import { getCache } from "dgate/storage"; (getCache("key") as string).length; ${HANDLER}`,
    variable: `process.env.REGION!.length; ${HANDLER}`,
    loop: `while (!process.env.REGION); ${HANDLER}`,
    library: `import { value } from "./elsewhere"; value.length; ${HANDLER}`,
    dynamic: `const name = "./elsewhere"; await import(name); ${HANDLER}`,
    exports: 'export const requestHandler = 1 + 1; export default 5;',
    rejection: `void Promise.reject(new Error("only logged")); ${HANDLER}`,
});

test('a source whose top-level code fails is rejected, and the old version serves', async () => {
    await gateway.module('app', HANDLER);
    await gateway.put('route', routeOf('app'));
    for (const [name, [source, message]] of Object.entries(REJECTED)) {
        const response = await upload('app', source);
        assert.equal(response.status, 400, name);
        assert.match(response.text, message, name);
    }
    assert.match((await upload('app', THROWS, '?dry_run=true')).text, /top-level code throws/);
    assert.match((await upload('canary', THROWS, '', { canaryOf: 'app', percent: 5 })).text, /top-level code throws/);
    for (const path of ['plan', 'apply']) {
        const response = await gateway.admin('POST', `/api/v1/${path}`, { modules: [{ name: 'app', payloadRaw: THROWS }], routes: [routeOf('added', ['app'])] });
        assert.match(response.text, /modules\[0\]\.payload.*line 3/, path);
    }
    assert.deepEqual([(await gateway.proxy('/app')).text, (await gateway.proxy('/added')).status], ['works', 404]);
});

test('code that reaches for I/O, secrets or libraries passes, and has no effect', async () => {
    let requests = 0;
    await withUpstream((request, response) => response.end(String(++requests)), async (url) => {
        for (const [name, source] of Object.entries(inconclusive(url))) {
            const response = await upload(name, source);
            assert.equal(response.status, 201, `${name}: ${response.text}`);
            assert.doesNotMatch(warningsOf(response), /top-level/, name);
        }
    });
    assert.equal(requests, 0);
    const user = `import { double } from "util"; double(1); ${HANDLER}`;
    assert.equal((await upload('user', user)).status, 400);
    await gateway.module('util', 'export const double = (n: number) => 2 * n;');
    assert.equal((await upload('user', user)).status, 201);
});

test('trials do not see each other, and survive the death of their sandboxed process', async () => {
    await gateway.module('first', `(globalThis as any).left = 1; ${HANDLER}`);
    await gateway.module('second', `if ("left" in globalThis) throw new Error("shared"); ${HANDLER}`);
    const pollutes = 'Object.defineProperty(Array.prototype, "left", { value: 1 }); Object.freeze(Response.prototype); (process.env as any).LEFT = "1";';
    await gateway.module('pollutes', `import { EventEmitter } from "node:events"; (EventEmitter as any).left = 1; ${pollutes} process.env.REGION; ${HANDLER}`);
    const sees = '"left" in [] || "left" in EventEmitter || Object.isFrozen(Response.prototype) || process.env.LEFT';
    const clean = await upload('sees', `import { EventEmitter } from "node:events"; throw new Error((${sees}) ? "shared" : "clean"); ${HANDLER}`);
    assert.match(clean.text, /top-level code throws: Error: clean/, 'also conclusive after an inconclusive trial');
    await gateway.module('unusable', 'export const requestHandler = Number("1");');
    await gateway.module('usable', HANDLER);
    await gateway.put('route', routeOf('usable'));
    const isTrial = ({ pid }) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('--trial-load');
    const [control] = gateway.children('control');
    const { pid } = childrenOf(control.pid).find(isTrial);
    const seccomp = (id) => /^Seccomp_filters:.*$/m.exec(readFileSync(`/proc/${id}/status`, 'utf8'))?.[0];
    assert.equal(seccomp(pid), seccomp(gateway.children('worker')[0].pid));
    process.kill(pid, 'SIGKILL');
    await until('it is gone', () => !childrenOf(control.pid).some((child) => child.pid === pid));
    assert.equal((await upload('second', THROWS)).status, 400);
});

test('an unchanged source, a rollback and a restore only warn', () => withGateway({ workers: 1 }, async (server) => {
    await server.module('old', HANDLER);
    await restoreWith(server, btoa(HANDLER), btoa(THROWS));
    const same = await server.admin('PUT', '/api/v1/module', { name: 'old', payloadRaw: THROWS, tags: ['changed'] });
    assert.equal(same.status, 200, same.text);
    assert.match(warningsOf(same), /cannot load: line 3/);
    const backup = (await server.admin('GET', '/api/v1/backup')).text;
    const source = async () => Buffer.from((await server.admin('GET', '/api/v1/module/old')).json.data.payload, 'base64').toString();
    for (const undo of [['/api/v1/rollback', { to: Number(same.headers.etag.replaceAll('"', '')) }], ['/api/v1/restore', backup]]) {
        await server.module('old', HANDLER);
        const response = await server.admin('POST', ...undo);
        assert.equal(response.status, 200, response.text);
        assert.equal(await source(), THROWS);
    }
}));

test('dgate-runtime check finds the same, also in a package', () => {
    const dir = join(gateway.dir, 'project');
    mkdirSync(join(dir, 'node_modules/dependency'), { recursive: true });
    symlinkSync(resolve('node_modules/esbuild'), join(dir, 'node_modules/esbuild'));
    const files = {
        'package.json': '{}',
        'node_modules/dependency/index.js': '\nexports.word = require("fs").readFileSync("word.txt");',
        'bundled.js': 'import { word } from "dependency"; export const requestHandler = () => new Response(word);',
        'throws.ts': THROWS,
        'variable.ts': `process.env.ANY!.length; ${HANDLER}`,
        'secret.ts': inconclusive('').secret,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
    const { status, stdout } = spawnSync(join(BIN, 'dgate-runtime'), ['check'], { cwd: dir, encoding: 'utf8' });
    assert.equal(status, 1);
    const places = [...stdout.matchAll(/^(\S+:\d+):\d+: error: top-level code throws/gm)].map((match) => match[1]);
    assert.deepEqual(places.sort(), ['node_modules/dependency/index.js:2', 'throws.ts:3'], stdout);
});

test('an apply takes only the results of its own plan', async () => {
    const send = (path, payloadRaw) => gateway.admin('POST', `/api/v1/${path}`, { modules: [{ name: 'planned', payloadRaw }], routes: [routeOf('planned')] });
    assert.equal((await send('plan', HANDLER)).status, 200);
    assert.equal((await send('apply', THROWS)).status, 400);
    assert.equal((await send('apply', HANDLER)).status, 200);
    assert.equal((await gateway.proxy('/planned')).text, 'works');
    for (const path of ['plan', 'apply']) assert.equal((await send(path, THROWS)).status, 400);
});

test('modules of one apply with equal sources each get the result, and their own state', async () => {
    const apply = (modules, routes = []) => gateway.admin('POST', '/api/v1/apply', { modules, routes });
    const names = ['twin-a', 'twin-b'];
    const rejected = await apply(names.map((name) => ({ name, payloadRaw: THROWS })));
    assert.equal(rejected.status, 400);
    assert.match(rejected.text, /modules\[0\].*modules\[1\]/);
    const payloadRaw = 'let n: number = 0; export const requestHandler = () => new Response(String(++n));';
    const mixed = await apply([{ name: 'twin-a', payloadRaw }, { name: 'twin-b', payloadRaw, moduleType: 'javascript' }]);
    assert.equal(mixed.status, 400);
    assert.equal((await apply(names.map((name) => ({ name, payloadRaw })), names.map((name) => routeOf(name)))).status, 200);
    for (const name of names) assert.equal((await gateway.proxy(`/${name}`)).text, '1');
});
