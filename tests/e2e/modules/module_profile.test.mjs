// The profiler: dgate profile and its API.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { libraryCopy, renamed } from '../lib/altered_library.mjs';
import { handler, loop, underLoad } from '../lib/busy_modules.mjs';
import { cli } from '../lib/cli.mjs';
import { childrenOf, until, withGateway } from '../lib/gateway.mjs';
import { npmProject } from '../lib/npm_project.mjs';
import { withTeams } from '../lib/teams.mjs';

// The context switches of the sampler's threads in all workers.
const wakeUps = (gateway) => childrenOf(gateway.child.pid)
    .flatMap(({ pid }) => readdirSync(`/proc/${pid}/task`).map((thread) => readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8')))
    .filter((status) => status.startsWith('Name:\tthread\n')).map((status) => /voluntary_ctxt_switches:\t(\d+)/.exec(status)[1]).join();

test('a bundle is shown with its TypeScript lines and true shares, and sampling ends', (t) => withGateway({ workers: 2 }, async (gateway) => {
    const cwd = npmProject(t, {
        'dgate.yaml': 'modules: [{name: app, payloadFile: app.ts}]\nroutes: [{name: app, paths: [/], modules: [app]}]',
        'app.ts': `import { Hono } from "hono";\nimport { heavy, light } from "./lib/work";\nnew Hono();\n${handler('Array.from({ length: 50 }, () => heavy() + light())')}`,
        'lib/work.ts': loop('heavy', 30000) + loop('light', 10000), // shorter than a time slice, which would skew the shares
    });
    const run = (args) => cli(gateway.adminUrl, args, { cwd });
    assert.equal((await run('apply -f .')).status, 0);
    for (let i = 0; i < 50; i++) await gateway.proxy('/'); // until both functions are optimized
    const hits = { heavy: 0, light: 0 };
    let output = '';
    await underLoad(() => gateway.proxy('/'), () => until('there are enough samples', async () => {
        output += (await run('profile --seconds 1 -n default')).stdout;
        const { nodes } = JSON.parse(readFileSync(join(cwd, 'dgate.cpuprofile'), 'utf8'));
        for (const { callFrame, hitCount } of nodes) if (callFrame.functionName in hits) hits[callFrame.functionName] += hitCount;
        return hits.heavy + hits.light > 500;
    }, 120000));
    t.diagnostic(JSON.stringify(hits));
    assert.ok(hits.heavy > 1.5 * hits.light && hits.heavy < 6 * hits.light, output);
    assert.match(output, /% +heavy +default\/app:lib\/work\.ts:3\n.*% +light +default\/app:lib\/work\.ts:8\n/);
    assert.match(output, /% +\S+ +default\/app:app\.ts:6\n/);
    let last;
    await until('the samplers are blocked', () => last === (last = wakeUps(gateway)) && last !== '', 60000, 300);
    assert.match((await run('profile --seconds 61')).stderr, /--seconds.*1.*60/);
    assert.match((await run('profile -n none')).stderr, /none/);
}));

test('a caller sees only the namespaces that it may read', () => withTeams({}, { workers: 1 }, async (teams) => {
    for (const ns of ['a', 'b']) {
        await teams.addNamespace(ns);
        await teams.ok('root', 'PUT', `module/${ns}/m`, { payload: btoa(`enum Lowered {\n A }\n${loop(`work_${ns}`, 1000000)}${handler(`work_${ns}()`)}`) });
        await teams.ok('root', 'PUT', `route/${ns}/r`, { paths: ['/'], modules: ['m'] });
    }
    await teams.token('viewer', { a: 'viewer' });
    await teams.forbidden('viewer', 'POST', 'profile?namespace=b');
    const seen = { 'viewer *': new Set(), 'root b': new Set(), 'root *': new Set() };
    const record = async ([key, names]) => {
        const [who, ns] = key.split(' ');
        for (const { callFrame, positionTicks } of (await teams.ok(who, 'POST', `profile?seconds=1&namespace=${ns}`)).data.nodes)
            if (callFrame.functionName.startsWith('work_') && positionTicks?.some(({ line }) => line === 5)) names.add(callFrame.url);
    };
    let count = 0;
    await underLoad(() => teams.gateway.proxy('/', { headers: { Host: `${'ab'[count++ % 2]}.example` } }), async () => {
        while (Object.values(seen).flatMap((names) => [...names]).length < 4 && count < 5000) await Promise.all(Object.entries(seen).map(record));
    });
    assert.deepEqual(Object.values(seen).map((names) => [...names].sort()), [['a/m'], ['b/m'], ['a/m', 'b/m']]);
}));

test('a library without the profiler gives an error', (t) => withGateway({ workers: 1 }, async (gateway) => {
    assert.match((await cli(gateway.adminUrl, 'profile')).stderr, /library lacks the sampling profiler/);
}, { env: libraryCopy(t, renamed('JSContextGroupEnableSamplingProfiler')).env }));
