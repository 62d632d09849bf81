// "dgate-cli export --split" with names that are no valid file names.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { withGateway } from '../lib/gateway.mjs';

test('the longest and the oddest names each get a file', () => withGateway({ workers: 1 }, async (gateway) => {
    const long = '語'.repeat(33);
    const names = [`${long}a`, `${long}b`, '/'.repeat(100), '.hidden', 'a.yaml', 'a', 'A', 'a.js', '%2Ehidden', '-', '~'];
    const each = (make) => names.flatMap((namespace) => [names[0], names[1], namespace].filter((name, i, all) => all.indexOf(name) === i).map((name) => make(name, namespace)));
    const all = {
        namespaces: names.map((name) => ({ name })),
        services: each((name, namespace) => ({ name, namespace, urls: ['http://127.0.0.1:8888'] })),
        collections: each((name, namespace) => ({ name, namespace })),
        documents: each((collection, namespace) => ['x', 'y'].map((end) => ({ id: `${'é'.repeat(127)}${end}`, collection, namespace, data: {} }))).flat(),
        modules: names.map((name, i) => ({ name, moduleType: 'javascript', payload: Buffer.from(`export const requestModifier = () => ${i};`).toString('base64') })),
    };
    const applied = await gateway.admin('POST', '/api/v1/apply', { set: 's', ...all });
    assert.equal(applied.status, 200, applied.text);
    const folder = join(gateway.dir, 'out');
    const exported = await cli(gateway.adminUrl, ['export', '--set', 's', '--split', folder]);
    assert.equal(exported.status, 0, exported.stderr);
    const diff = await cli(gateway.adminUrl, ['diff', '-f', folder]);
    assert.match(diff.stdout, new RegExp(`^0 to create, 0 to change, 0 to delete, ${Object.values(all).flat().length} unchanged`), diff.stderr);
}));
