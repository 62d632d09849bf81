// The CLI of each release with the server of the other.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test from 'node:test';
import { SERVER, withGateway } from '../e2e/lib/gateway.mjs';
import { LAST_RELEASE, released } from './released.mjs';

const route = (policies) => ({ name: 'r', paths: ['/r'], methods: ['GET'], policies: { respond: { text: 'r' }, ...policies } });

for (const [title, cliBeside, server] of [['this CLI manages the last release', SERVER, released(LAST_RELEASE)], ["the last release's CLI manages this server", released(LAST_RELEASE), SERVER]])
    test(title, () => withGateway({ workers: 1 }, async (gateway) => {
        const run = (line) => {
            const env = { ...process.env, HOME: gateway.dir, XDG_CONFIG_HOME: gateway.dir };
            const { status, stdout, stderr } = spawnSync(join(dirname(cliBeside), 'dgate-cli'), line.split(' '), { cwd: gateway.dir, env, encoding: 'utf8' });
            assert.equal(status, 0, `${line}: ${stdout}${stderr}`);
        };
        const minSize = async () => (await gateway.admin('GET', '/api/v1/route/r')).json.data.policies.compress.min;
        writeFileSync(join(gateway.dir, 'r.json'), JSON.stringify({ routes: [route({ compress: { minSize: 7 } })] }));
        run(`login ${gateway.adminUrl}`);
        run('status');
        run('apply -f r.json --set first');
        run('diff -f r.json --set first');
        assert.equal(await minSize(), 7);
        run('apply -f r.json --set second --adopt');
        run('route patch r policies={"compress":{"minSize":8}}');
        assert.equal(await minSize(), 8);
        run(`revert ${(await gateway.admin('GET', '/api/v1/history')).json.data[0].revision} --yes`);
        assert.equal(await minSize(), 7);
    }, { command: [server] }));
