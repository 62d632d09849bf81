// Uploads a module that imports the packages of tests/interop/packages.
import assert from 'node:assert/strict';
import { existsSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { cli } from '../e2e/lib/cli.mjs';
import { writeFiles } from '../e2e/lib/npm_project.mjs';
import { install, PROJECT } from '../interop/packages/install.mjs';

/** Serves source at /NAME with the fields of the templates, and allows loopback. Resolves to the bundle. */
export async function deploy(gateway, name, source, fields = {}) {
    const dir = join(gateway.dir, 'project');
    install();
    writeFiles(dir, {
        'package.json': '{}',
        [`${name}.js`]: source,
        'dgate.yaml': JSON.stringify({
            modules: [{ name, payloadFile: `${name}.js`, moduleType: 'javascript', scope: 'namespace', background: true, ...fields }],
            routes: [{ name, paths: [`/${name}`, `/${name}/**`], methods: ['GET'], modules: [name] }],
        }),
    });
    if (!existsSync(join(dir, 'node_modules'))) symlinkSync(join(PROJECT, 'node_modules'), join(dir, 'node_modules'));
    await gateway.put('namespace', { name: 'default', allowedSockets: ['127.0.0.1:*'] });
    const applied = await cli(gateway.adminUrl, ['apply', '-f', 'dgate.yaml'], { cwd: dir });
    assert.equal(applied.status, 0, applied.stdout + applied.stderr);
    return Buffer.from((await gateway.admin('GET', `/api/v1/module/${name}`)).json.data.payload, 'base64').toString();
}
