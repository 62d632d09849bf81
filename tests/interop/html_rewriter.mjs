// make interop: HTMLRewriter must call the same handlers and give the same output as workerd's, on random documents.
//
//     node tests/interop/html_rewriter.mjs [COUNT [FIRST_SEED]]
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { withGateway } from '../e2e/lib/gateway.mjs';
import { caseOf } from './html_rewriter/cases.mjs';
import { install } from './packages/install.mjs';
import { startWorkerd } from './packages/workerd.mjs';

const BATCH = 5;
const [count = 500, first = 0] = process.argv.slice(2).map(Number);
const program = readFileSync(new URL('html_rewriter/program.mjs', import.meta.url), 'utf8');

async function rewrite(url, cases) {
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(cases) });
    assert.equal(response.status, 200);
    return response.json();
}

install();
await withGateway({ workers: 1 }, async (gateway) => {
    await gateway.module('rewrite', program);
    await gateway.put('route', { name: 'rewrite', paths: ['/'], methods: ['POST'], modules: ['rewrite'] });
    const workerd = await startWorkerd(gateway.dir, program);
    let calls = 0;
    try {
        for (let seed = first; seed < first + count; seed += BATCH) {
            const cases = Array.from({ length: BATCH }, (_, i) => caseOf(seed + i));
            const [actual, expected] = await Promise.all([rewrite(gateway.proxyUrl, cases), rewrite(workerd.url, cases)]);
            cases.forEach((given, i) => assert.deepEqual({ seed: seed + i, given, ...actual[i] }, { seed: seed + i, given, ...expected[i] }));
            calls += expected.flatMap((result) => result.calls ?? []).length;
        }
    } finally {
        workerd.stop();
    }
    assert.ok(calls > count);
    console.log(`ok HTMLRewriter: ${count} documents, ${calls} handler calls`);
});
