// Apply reads an export with more resources than the server's file may have, and more bytes than limits.admin_body_max.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { withGateway } from '../lib/gateway.mjs';
import { withTwoTeams } from '../lib/teams.mjs';

const MIB = 1024 * 1024;
const COUNT = 10001;

test('a large export can be applied', () => withGateway({ workers: 1 }, async (gateway) => {
    const routes = Array.from({ length: COUNT }, (_, i) => ({ name: `r${i}`, paths: [`/r${i}`], policies: { respond: { text: 'x'.repeat(1700) } } }));
    assert.equal((await gateway.admin('POST', '/api/v1/apply', { routes }, { timeout: 120000 })).status, 200);
    const { stdout } = await cli(gateway.adminUrl, 'export');
    assert.ok(stdout.length > 16 * MIB);
    writeFileSync(join(gateway.dir, 'all.yaml'), stdout);
    await gateway.admin('DELETE', '/api/v1/route/r7');
    const applied = await cli(gateway.adminUrl, 'apply -f all.yaml', { cwd: gateway.dir });
    assert.match(applied.stdout, new RegExp(`1 to create, 0 to change, 0 to delete, ${COUNT} unchanged`), applied.stderr);
    assert.equal((await gateway.proxy('/r7')).status, 200);
}));

test('only a global admin may exceed the limit, and only if it is not lowered', async () => {
    const body = `{${' '.repeat(17 * MIB)}}`;
    await withTwoTeams({}, async (teams) => {
        assert.equal((await teams.call('a', 'POST', 'plan?namespace=a', body)).status, 413);
        assert.equal((await teams.call('root', 'POST', 'plan', body)).status, 200);
    });
    await withGateway({ workers: 1, limits: { admin_body_max: 4096 } }, async (gateway) => {
        assert.equal((await gateway.admin('POST', '/api/v1/plan', `{${' '.repeat(4096)}}`)).status, 413);
    });
});
