// An update of JavaScriptCore that drops or changes a private function.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { boundLocally, libraryCopy, renamed, withoutEffect } from '../lib/altered_library.mjs';
import { cli } from '../lib/cli.mjs';
import { settled, withServers } from '../lib/cluster.mjs';
import { BIN, SANITIZED, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { Load } from '../lib/load.mjs';
import { signalAndWait } from '../lib/store_folder.mjs';

const REQUIRED = [
    'JSContextGroupSetExecutionTimeLimit', 'JSScriptCreateReferencingImmortalASCIIText', 'JSScriptEvaluate', 'JSScriptRelease',
    'JSSynchronousGarbageCollectForDebugging', 'JSConfigureSignalForGC', 'JSGlobalContextSetEvalEnabled', 'JSGlobalContextSetUnhandledRejectionCallback',
];
const HOOKS = [
    '_ZN8Gigacage9tryMallocENS_4KindEm', '_ZN8Gigacage15tryZeroedMallocENS_4KindEm', '_ZN8Gigacage4freeENS_4KindEPv',
    '_ZN8Gigacage29tryAllocateZeroedVirtualPagesENS_4KindEm', '_ZN8Gigacage16freeVirtualPagesENS_4KindEPvm', '_ZN3JSC4Heap26reportAbandonedObjectGraphEv',
    '_ZN3JSC4Yarr9interpretEPNS0_15BytecodePatternEN3WTF10StringViewEjPj',
];
const MODULES = {
    handler: 'export function requestHandler(ctx) { ctx.response().json("hello"); }',
    modifier: 'export function requestModifier() {}',
    filter: 'export function responseModifier() {}',
    login: 'export function authenticate() { return { id: "ada" }; }',
};
const WITH_JAVASCRIPT = {
    handler: { modules: ['handler'], service: undefined },
    modifier: { modules: ['modifier'] },
    filter: { modules: ['filter'] },
    login: { policies: { auth: { module: { name: 'login' }, optional: true } } },
    validate: { policies: { validate: { query: { type: 'object' } } } },
    llm: { service: undefined, policies: { llm: { models: { m: [{ service: 'up' }] } } } },
    mcp: { policies: { mcp: { tools: ['*'] } } },
};
const configFor = (url) => ({
    workers: 1,
    services: [{ name: 'up', urls: [url] }],
    modules: Object.entries(MODULES).map(([name, payloadRaw]) => ({ name, payloadRaw })),
    routes: Object.entries({ plain: {}, ...WITH_JAVASCRIPT }).map(([name, route]) => ({ name, paths: [`/${name}`], service: 'up', ...route })),
});
const ok = (req, res) => res.end('ok');

const run = ({ dir, env }, program, ...args) => spawnSync(join(BIN, program), args, { cwd: dir, env: { ...process.env, ...env }, encoding: 'utf8' });
function check(library) {
    writeFileSync(join(library.dir, 'dgate.yaml'), 'version: v1\nstorage: { type: memory }\n');
    return run(library, 'dgate-server', '--check', '-c', 'dgate.yaml');
}
function assertFails({ status, stdout, stderr }, pattern) {
    assert.equal(status, 1, stdout + stderr);
    assert.match(stdout + stderr, pattern);
}
const findings = async (gateway) => (await gateway.admin('GET', '/api/v1/doctor')).json.data.filter((f) => f.check === 'library_incompatible');

test('an unaltered copy passes', (t) => {
    const { status, stderr } = check(libraryCopy(t));
    assert.equal(status, 0, stderr);
});

test('the installed library passes without the JIT compiler, and with limited address space', { skip: SANITIZED && 'ASan changes how memory is used' }, (t) => {
    const { dir } = libraryCopy(t);
    spawnSync('cc', ['-DDENY_MAIN', 'tests/e2e/shim/deny_executable_memory.c', '-o', join(dir, 'deny')]);
    for (const [program, ...args] of [[join(dir, 'deny')], ['env', 'JSC_useJIT=0'], ['prlimit', `--as=${16 * 2 ** 30}`]]) {
        const { status, stdout } = spawnSync(program, [...args, join(BIN, 'dgate-server'), '--javascript-test'], { encoding: 'utf8' });
        assert.equal(status, 0, `${program}: ${stdout}`);
    }
});

for (const symbol of REQUIRED) {
    test(`without ${symbol}, only the routes that need JavaScript respond 503`, async (t) => {
        const library = libraryCopy(t, renamed(symbol));
        const message = new RegExp(`JavaScriptCore library lacks ${symbol}:`);
        const received = [];
        assertFails(check(library), message);
        await withUpstream((req, res) => res.end(String(received.push(req.url))), (url) => withGateway(configFor(url), async (gateway) => {
            await gateway.logged(message);
            for (const name of Object.keys(WITH_JAVASCRIPT)) assert.equal((await gateway.proxy(`/${name}`)).status, 503, name);
            assert.equal((await gateway.proxy('/plain')).status, 200);
            assert.deepEqual(received, ['/plain']);
            assertFails(await cli(gateway.adminUrl, 'doctor --no-connect'), message);
            assert.doesNotMatch(gateway.log, /ended with|exited unexpectedly/);
        }, { env: library.env }));
    });
}

test('dgate-runtime names the missing function', (t) => {
    const library = libraryCopy(t, renamed('JSConfigureSignalForGC'));
    writeFileSync(join(library.dir, 'a.ts'), MODULES.handler);
    writeFileSync(join(library.dir, 'a.test.ts'), 'import { it } from "dgate/test"; it("runs", () => {});');
    for (const args of [['run', 'a.ts'], ['bench', 'a.ts'], ['check', 'a.ts'], ['test', 'a.test.ts']])
        assertFails(run(library, 'dgate-runtime', ...args), /lacks JSConfigureSignalForGC/);
});

for (const symbol of HOOKS) {
    test(`the self-test fails if ${symbol} is renamed or bypassed`, (t) => {
        assertFails(check(libraryCopy(t, renamed(symbol))), new RegExp(`lacks ${symbol}:`));
        assertFails(check(libraryCopy(t, boundLocally(symbol))), /JavaScriptCore library (bypasses|does not|crashes)/);
    });
}

test('the self-test fails if a function has no effect', (t) => {
    assertFails(check(libraryCopy(t, withoutEffect('JSGlobalContextSetEvalEnabled'))), /does not disable eval/);
    assertFails(check(libraryCopy(t, withoutEffect('JSGlobalContextSetUnhandledRejectionCallback'))), /does not report unhandled/);
    assertFails(check(libraryCopy(t, withoutEffect('JSContextGroupSetExecutionTimeLimit'))), /crashes or hangs/);
    assertFails(check(libraryCopy(t, withoutEffect('_ZN3JSC2VM15drainMicrotasksEv'))), /does not run microtasks/);
});

const fullTest = (env) => run({ env: { ...env, DGATE_FULL_SELF_TEST: '1' } }, 'dgate-server', '--javascript-test');

test('the installed library passes the full self-test', () => {
    const { status, stdout, stderr } = fullTest();
    assert.equal(status, 0, stdout + stderr);
});

test('only the full self-test needs an optional symbol', (t) => {
    const library = libraryCopy(t, renamed('JSDisableGCTimer'));
    assert.equal(check(library).status, 0);
    assertFails(fullTest(library.env), /lacks JSDisableGCTimer: the engine's timers/);
});

for (const [name, alter] of [['a function', renamed('JSScriptEvaluate')], ['a hook', boundLocally(HOOKS[1])]]) {
    test(`an update that breaks ${name} keeps the old workers, and the next one replaces them`, (t) => {
        const library = libraryCopy(t);
        return withUpstream(ok, (url) => withGateway(configFor(url), async (gateway) => {
            assert.deepEqual(await findings(gateway), []);
            const workers = gateway.children('worker');
            const load = new Load(() => `${gateway.proxyUrl}/handler`, { kept: 1, fresh: 1, check: (response) => response.json === 'hello' });
            try {
                library.install(alter);
                await signalAndWait(gateway, 'SIGUSR2', /JavaScriptCore library[^]*upgrade failed/);
                writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, proxy: { ...gateway.config.proxy, global_headers: { 'X-A': 'b' } } }));
                await signalAndWait(gateway, 'SIGHUP', /config: the JavaScriptCore library[^]*not reloaded/);
                writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, routes: gateway.config.routes.slice(1) }));
                await signalAndWait(gateway, 'SIGHUP', /config: the JavaScriptCore library[^]*not reloaded/);
                assert.deepEqual((await findings(gateway)).map((finding) => finding.severity), ['error']);
                assert.deepEqual(gateway.children('worker'), workers);

                library.install();
                await signalAndWait(gateway, 'SIGUSR2', /upgraded from/);
                assert.deepEqual(await findings(gateway), []);
                await load.more(20);
            } finally {
                await load.stop();
            }
            assert.deepEqual(load.failures, []);
        }, { env: library.env }));
    });
}

test('doctor reports another node, which recovers with a whole library', (t) => withServers(async (servers) => {
    const library = libraryCopy(t, renamed('JSScriptRelease'));
    const a = await servers.node('a');
    const b = await servers.node('b', a, { cluster: { watch_only: true } }, { env: library.env });
    await settled([a, b]);
    const upload = await b.admin('PUT', '/api/v1/module', { name: 'm', payloadRaw: MODULES.handler });
    assert.match(upload.json.warnings[0], /lacks JSScriptRelease.*was not checked/);
    await b.module('next', MODULES.handler.replace('hello', 'canary'), { canaryOf: 'm', share: 100 });
    await b.put('route', { name: 'r', paths: ['/r'], modules: ['m'] });
    assert.equal((await b.proxy('/r')).json.code, 'module_disabled');
    await until('the other node runs the module', async () => (await a.proxy('/r')).status === 200);
    assert.deepEqual((await findings(a)).map((finding) => finding.name), ['b']);
    library.install();
    await signalAndWait(b, 'SIGUSR2', /upgraded from/);
    await until('the node runs the canary', async () => (await b.proxy('/r')).json === 'canary');
}));
