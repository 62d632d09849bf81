// WebAssembly files on their way to a worker: the tools, the operator's permission, and backups.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { dgate, startDev } from '../lib/dgate.mjs';
import { withGateway } from '../lib/gateway.mjs';
import { npmProject, writeFiles } from '../lib/npm_project.mjs';
import { reload } from '../lib/store_folder.mjs';
import { assemble, constant, RESPONDS, withWasm } from '../lib/wasm.mjs';

const ALLOWED = { workers: 1, proxy: { wasm_namespaces: ['default'] } };
const ROUTE = { name: 'r', paths: ['/'], methods: ['GET'], modules: ['m'] };

const project = (t, more) => npmProject(t, {
    'dgate.yaml': `modules: [{ name: m, payloadFile: src/m.ts }]\nroutes: [${JSON.stringify(ROUTE)}]\n`,
    'src/m.ts': `import file from "../lib/a b.wasm?module";\n${RESPONDS}\n`,
    'lib/a b.wasm': assemble(constant(1)),
    ...more,
});

test('apply bundles the file, a second diff is empty, and an export has it', (t) => withGateway(ALLOWED, async (gateway) => {
    const cwd = project(t);
    const run = (args) => cli(gateway.adminUrl, args, { cwd });
    const applied = await run('apply -f dgate.yaml');
    assert.equal(applied.status, 0, applied.stderr);
    assert.equal((await gateway.proxy('/')).text, '1');
    assert.equal((await run('diff -f dgate.yaml')).status, 0);
    writeFiles(cwd, { 'exported.yaml': (await run('export')).stdout, 'lib/a b.wasm': assemble(constant(2)) });
    assert.equal((await run('apply -f dgate.yaml')).status, 0);
    assert.equal((await gateway.proxy('/')).text, '2');
    const again = await run('apply -f exported.yaml');
    assert.equal((await gateway.proxy('/')).text, '1', again.stderr);

    writeFiles(cwd, { '../outside.wasm': assemble(constant(3)), 'src/m.ts': `import file from "./link.wasm";\n${RESPONDS}` });
    symlinkSync(join(cwd, '../outside.wasm'), join(cwd, 'src/link.wasm'));
    assert.match((await run('apply -f dgate.yaml')).stderr, /\.wasm, which is outside the project/);
}));

test('tests, checks and dgate dev need no permission', async (t) => {
    const cwd = project(t, {
        'm.test.ts': `import { expect, it, route } from "dgate/test";
import * as m from "./src/m";
it("runs", async () => expect((await route(m).get("/")).text()).toBe("1"));`,
    });
    assert.match((await dgate(cwd, ['test', '--timeout', '30000'])).stdout, /^ok 1 - runs$/m);
    assert.deepEqual(await dgate(cwd, ['check', 'src/m.ts']), { status: 0, stdout: '', stderr: '' });
    const dev = await startDev(t, cwd);
    assert.equal((await dev.get('/')).text, '1');
    assert.match(await dev.save(() => writeFiles(cwd, { 'lib/a b.wasm': assemble(constant(2)) })), /b\.wasm saved: live/);
    assert.equal((await dev.get('/')).text, '2');
});

test('only listed namespaces may use it, and removing one takes effect', () => withGateway(ALLOWED, async (gateway) => {
    const module = { name: 'm', payloadRaw: withWasm(constant(1), RESPONDS) };
    const denied = /WebAssembly is not enabled for namespace \w+: the operator must add it to proxy\.wasm_namespaces/;
    const tryIn = async (ns) => (await gateway.admin('POST', `/api/v1/module-run?namespace=${ns}`, { modules: [module], request: { path: '/' } })).text;
    await gateway.put('namespace', { name: 'team' });
    assert.match((await gateway.admin('PUT', '/api/v1/module', { ...module, namespace: 'team' })).text, denied);
    assert.match((await gateway.admin('POST', '/api/v1/apply', { modules: [module, { ...module, namespace: 'team' }] })).text, denied);
    assert.match(await tryIn('team'), denied);
    assert.match(await tryIn('default'), /"body":"1"/);

    await gateway.put('module', module);
    await gateway.put('route', ROUTE);
    assert.equal((await gateway.proxy('/')).text, '1');
    for (const [names, status] of [[['team'], 500], [['*'], 200]]) {
        gateway.config.proxy.wasm_namespaces = names;
        await reload(gateway);
        assert.equal((await gateway.proxy('/', { agent: false })).status, status);
    }
    await gateway.logged(denied);
}));

test('a backup restores the file, and an edited compiled form is metered too', (t) => withGateway(ALLOWED, async (gateway) => {
    const file = join(project(t), 'backup.json');
    await gateway.module('m', withWasm(constant(1), RESPONDS));
    await gateway.put('route', ROUTE);
    assert.equal((await cli(gateway.adminUrl, ['backup', file])).status, 0);
    await gateway.module('m', withWasm(constant(2), RESPONDS));
    assert.equal((await cli(gateway.adminUrl, ['restore', file])).status, 0);
    assert.equal((await gateway.proxy('/')).text, '1');

    // A restore keeps the compiled form of a source that does not compile.
    const backup = JSON.parse(readFileSync(file, 'utf8'));
    delete backup.digest;
    const endless = assemble('(func (export "value") (loop br 0))').toString('base64');
    const js = 'exports.requestHandler = () => new WebAssembly.Instance(require("./a.wasm")).exports.value();';
    const compiled = { compiler: 'earlier', js, map: '', flavour: 'dgate1', exports: ['requestHandler'], imports: [], wasm: { './a.wasm': endless } };
    Object.assign(backup.modules[0], { payload: btoa('let = = 1'), compiled });
    writeFileSync(file, JSON.stringify({ ...backup, digest: createHash('sha256').update(JSON.stringify(backup)).digest('hex') }));
    const restored = await cli(gateway.adminUrl, ['restore', file]);
    assert.equal(restored.status, 0, restored.stderr);
    assert.equal((await gateway.proxy('/')).json?.limit, 'cpu');
}));
