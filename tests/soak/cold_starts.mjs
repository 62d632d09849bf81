// Cold starts with default limits, beside a C compiler: the first request of a new server, to cheerio or to the AWS S3
// client, never gets 5xx.   COLD_STARTS (1000); COLD_BURST_MS sets limits.module_cpu_burst_ms, for comparison
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { cli } from '../e2e/lib/cli.mjs';
import { Gateway } from '../e2e/lib/gateway.mjs';
import { install, PROJECT } from '../interop/packages/install.mjs';
import { mockHandler } from '../interop/packages/mock.mjs';

const STARTS = Number(process.env.COLD_STARTS ?? 1000);
const PROGRAMS = Object.entries({ cheerio: '{"links":500}', s3: '["stored",true]' });
const limits = process.env.COLD_BURST_MS === undefined ? {} : { module_cpu_burst_ms: Number(process.env.COLD_BURST_MS) };

// Compiles without pause. Returns a function that stops it after the current file.
function startCompiler() {
    const source = Array.from({ length: 300 }, (_, i) => `int f${i}(int *a, int n) { int s = 0; while (n--) s += a[n] * ${i} / (s | 1); return s; }`).join('\n');
    let isStopped = false;
    const done = (async () => {
        while (!isStopped) {
            const child = spawn('cc', ['-O2', '-x', 'c', '-S', '-o', '-', '-'], { stdio: ['pipe', 'ignore', 'inherit'] });
            child.stdin.end(source);
            assert.equal((await once(child, 'exit'))[0], 0, 'the compiler fails');
        }
    })();
    return () => {
        isStopped = true;
        return done;
    };
}

async function deploy(gateway, name) {
    const created = await cli(gateway.adminUrl, ['module', 'create', name, '--file', `programs/${name}.ts`], { cwd: PROJECT });
    assert.equal(created.status, 0, created.stderr);
    await gateway.put('route', { name, paths: [`/${name}`], methods: ['GET'], modules: [name] });
}

install();
const { publicKey } = generateKeyPairSync('ed25519', { publicKeyEncoding: { type: 'spki', format: 'pem' } });
const mock = createServer(mockHandler(publicKey)).listen(0, '127.0.0.1');
await once(mock, 'listening');
const headers = { 'X-Mock': `http://127.0.0.1:${mock.address().port}` };
const first = await new Gateway({ workers: 1, limits }).start();
const stopCompiler = startCompiler();
let failures = 0;
try {
    for (const [name] of PROGRAMS) await deploy(first, name);
    await first.stop();
    for (let i = 0; i < STARTS; i++) {
        const [name, expected] = PROGRAMS[i % PROGRAMS.length];
        const gateway = await new Gateway({ workers: 1, limits }, { dir: first.dir }).start();
        const response = await gateway.proxy(`/${name}`, { headers }).finally(() => gateway.stop());
        if (response.status < 500) {
            assert.equal(response.text, expected);
        } else {
            failures++;
            console.log(`start ${i}, ${name}: ${response.text}`);
        }
    }
} finally {
    await stopCompiler();
    await first.remove();
    mock.close().closeAllConnections();
}
console.log(`5xx in cold starts of cheerio and the S3 client, beside a compiler: ${failures} of ${STARTS}`);
process.exitCode = failures > 0 ? 1 : 0;
