// Top-level lists that the last release ignores, because its store is from 0.1.0.
import assert from 'node:assert/strict';
import { copyFileSync, existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { Gateway, SERVER } from '../e2e/lib/gateway.mjs';
import { LAST_RELEASE, programIn, startReleased, upgrade } from './released.mjs';

const route = (name) => ({ name, paths: [`/${name}`], methods: ['GET'], policies: { respond: { text: name } } });

test('an upgrade is rejected while the file has ignored lists', async () => {
    const config = { workers: 1, proxy: { init_resources: { routes: [route('inner')] } } };
    const first = await startReleased(LAST_RELEASE, (options) => new Gateway(config, options).start());
    const program = programIn(first.dir);
    const marker = join(first.dir, 'data', 'top-level-resources');
    const node = new Gateway({ ...config, routes: [route('top')] }, { dir: first.dir, command: [program] });
    const served = async () => [(await node.proxy('/top')).status, (await node.proxy('/inner')).status];
    try {
        await first.stop();
        rmSync(marker);
        await node.start();
        await node.logged('routes: the resources at the top level are ignored');

        copyFileSync(SERVER, `${program}.new`);
        renameSync(`${program}.new`, program);
        node.child.kill('SIGUSR2');
        await node.logged(/:\d+: routes: the store's last server ignored this list/);
        await node.logged('--check ended with exit status');
        assert.deepEqual(await served(), [404, 200]);

        writeFileSync(node.file, JSON.stringify({ ...node.config, routes: undefined }));
        await upgrade(node);
        assert.deepEqual(await served(), [404, 200]);
        assert.ok(!existsSync(marker));
    } finally {
        await node.stop();
        await first.remove();
    }
});
