// Runs a bundle on workerd, the runtime of Cloudflare Workers.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort, until } from '../../e2e/lib/gateway.mjs';
import { PROJECT } from './install.mjs';

/**
 * Starts workerd with the bundle, and the .wasm files in dir that it imports. wrangler would provide require() for the
 * node: modules. The header X-CF becomes request.cf, and cacheUrl names the server behind the Cache API.
 */
export async function startWorkerd(dir, bundle, { wasm = [], date = '2026-01-01', cacheUrl } = {}) {
    const port = await freePort();
    const modules = ['(name = "worker.js", esModule = embed "worker.js")', ...wasm.map((name) => `(name = "${name}", wasm = embed "${name}")`)];
    writeFileSync(join(dir, 'worker.js'), `const require = (name) => process.getBuiltinModule(name);\n${bundle}`);
    writeFileSync(join(dir, 'workerd.capnp'), `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
    services = [
        (name = "main", worker = (modules = [${modules}], compatibilityDate = "${date}", compatibilityFlags = ["nodejs_compat"]${cacheUrl ? ', cacheApiOutbound = "cache"' : ''})),
        (name = "internet", network = (allow = ["local"])),
        ${cacheUrl ? `(name = "cache", external = (address = "${new URL(cacheUrl).host}", http = ())),` : ''}
    ],
    sockets = [(name = "http", address = "127.0.0.1:${port}", http = (cfBlobHeader = "X-CF"), service = "main")],
);`);
    const binary = join(PROJECT, `node_modules/@cloudflare/workerd-linux-${process.arch === 'arm64' ? 'arm64' : '64'}/bin/workerd`);
    const child = spawn(binary, ['serve', '--control-fd=3', 'workerd.capnp'], { cwd: dir, stdio: ['ignore', 'ignore', 'pipe', 'pipe'] });
    const workerd = { url: `http://127.0.0.1:${port}`, log: '', stop: () => child.kill('SIGKILL') };
    let listens = false;
    child.stderr.on('data', (chunk) => (workerd.log += chunk));
    child.stdio[3].on('data', () => (listens = true));
    await until('workerd listens or exits', () => listens || child.exitCode !== null, 60000);
    assert.ok(listens, workerd.log);
    return workerd;
}
