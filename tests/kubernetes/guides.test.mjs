// Follows the two Kubernetes guides on the rig, each without a release. So it also tests Ingress, Module and Policy
// against the real API server.
//
// - A code block whose first line is a comment with a file name is saved under that name.
// - Every "$ COMMAND" must print the lines below it, where "…" matches anything.
// - A command that only reads is repeated until it does.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { promisify } from 'node:util';
import { temporaryDirectory, until } from '../e2e/lib/gateway.mjs';

const READS = /^(curl |kubectl -n \w+ (get|events) )/;

const blocksOf = (file) => [...readFileSync(file, 'utf8').matchAll(/^```\w+\n([^]*?)^```$/gm)].map(([, block]) => block);

class Shell {
    cwd = temporaryDirectory();
    env = { ...process.env };

    async run(command) {
        const { stdout } = await promisify(execFile)('bash', ['-o', 'pipefail', '-c', command], { cwd: this.cwd, env: this.env, timeout: 300000 });
        return stdout.trim();
    }

    async expect(command, output) {
        const parts = output.split('…').map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
        const once = async () => {
            const printed = await this.run(command.replace(/^curl /, 'curl -m 3 '));
            assert.match(printed, new RegExp(`^${parts.join('[^]*?')}$`), `$ ${command}\n${printed}`);
            return true;
        };
        await (READS.test(command) ? until(command, once, 90000, 500) : once());
    }

    async follow(file) {
        for (const block of blocksOf(file)) {
            const name = /^# ([\w-]+\.yaml)\n/.exec(block)?.[1];
            if (name !== undefined) writeFileSync(join(this.cwd, name), block);
            for (const step of block.startsWith('$ ') ? block.replaceAll('\\\n', '').split(/^\$ /m).slice(1) : []) {
                const [command, ...lines] = step.split('\n');
                const variable = /^([A-Z]+)=/.exec(command)?.[1];
                if (variable) this.env[variable] = await until(command, () => this.run(`${command}; echo "$${variable}"`), 90000, 500);
                else await this.expect(command, lines.join('\n').trim());
            }
        }
    }
}

async function withoutRelease(t) {
    const shell = new Shell();
    t.after(() => rmSync(shell.cwd, { recursive: true }));
    symlinkSync(resolve('packaging'), join(shell.cwd, 'packaging'));
    await shell.run('kubectl delete namespace shop legacy --ignore-not-found');
    await shell.run('helm uninstall dgate --namespace dgate --ignore-not-found');
    await shell.expect('kubectl -n dgate get deployments,pods -o name', '');
    return shell;
}

test('from helm install to a route with a module and TLS', async (t) => {
    const shell = await withoutRelease(t);
    await shell.follow('docs/guides/kubernetes/getting-started.md');

    // The API server accepts the examples of the CRDs, rejects a wrong type, and keeps a misspelled guard.
    const examples = blocksOf('docs/guides/kubernetes/modules-and-policies.md').filter((block) => block.startsWith('apiVersion'));
    writeFileSync(join(shell.cwd, 'examples.yaml'), examples.join('---\n'));
    await shell.run('kubectl -n shop create secret generic partner-keys --from-literal ada=key-of-ada && kubectl apply -f examples.yaml');
    const status = (more = '') => `curl -s -o /dev/null -w '%{http_code}' --cacert tls.crt --connect-to "::$ADDRESS:" ${more} https://shop.example/orders?tenant=a`;
    await shell.expect(status(), '401');
    await shell.expect(status('-H X-Api-Key:key-of-ada'), '200');
    const patch = (spec) => shell.run(`kubectl -n shop patch policy partners --type merge -p '${JSON.stringify({ spec })}'`);
    await assert.rejects(patch({ limits: { rateLimit: 'many' } }), /spec\.limits\.rateLimit/);
    await patch({ access: { alow: ['10.0.0.0/8'] } });
    await shell.expect('kubectl -n shop get modules,policies --no-headers', '…sign…False…RefNotFound…tenant…True…partners…False…Invalid…');
    await shell.expect(status('-H X-Api-Key:key-of-ada'), '500');
});

test('from ingress-nginx', async (t) => {
    await (await withoutRelease(t)).follow('docs/guides/migration/from-ingress-nginx.md');
});
