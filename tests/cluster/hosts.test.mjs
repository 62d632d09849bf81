// The namespaces of the cluster tests. Needs root.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { temporaryDirectory, until } from '../e2e/lib/gateway.mjs';

test('SIGTERM ends a run with its namespaces', { skip: process.getuid() !== 0 && 'needs root' }, async (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    const script = join(dir, 'run.mjs');
    writeFileSync(script, `import { isolate } from ${JSON.stringify(resolve('tests/cluster/hosts.mjs'))};
        isolate(); process.stdout.write(String(process.pid)); setTimeout(() => {}, 120000);`);
    const run = spawn(process.execPath, [script], { stdio: ['ignore', 'pipe', 'inherit'] });
    assert.equal(String(await once(run.stdout, 'data')), '1');
    run.kill('SIGTERM');
    await until('all its processes have closed their output', () => run.stdout.readableEnded);
});
