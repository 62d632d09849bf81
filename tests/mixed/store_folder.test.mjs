// The last release hands over the store's open files and its lock, so the folder in shared memory may be gone.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import test from 'node:test';
import { Gateway, SERVER } from '../e2e/lib/gateway.mjs';
import { DAMAGES, checkRoutes, folderOf, readerTables, reload, startAgain, writeAndCheck } from '../e2e/lib/store_folder.mjs';
import { LAST_RELEASE, startReleased, upgrade } from './released.mjs';

async function start(t, from, config) {
    const gateway = await startReleased(from, (options) => new Gateway({ workers: 1, ...config }, options).start());
    t.after(() => gateway.remove());
    return gateway;
}

for (const type of ['file', 'memory']) {
    test(`an upgrade from ${LAST_RELEASE} keeps a ${type} store whose folder is gone`, async (t) => {
        const gateway = await start(t, LAST_RELEASE, type === 'memory' && { storage: { type } });
        const names = [];
        await writeAndCheck(gateway, names, 'before');
        const tables = readerTables(gateway);
        DAMAGES['is removed'](folderOf(gateway));
        await upgrade(gateway);
        await writeAndCheck(gateway, names, 'upgraded');
        assert.deepEqual(readerTables(gateway), tables);
        await reload(gateway);
        await writeAndCheck(gateway, names, 'reloaded');
        if (type === 'memory') return;
        assert.match(spawnSync(SERVER, ['-c', gateway.file], { encoding: 'utf8', timeout: 60000 }).stderr, /is in use by process/);
        await startAgain(gateway);
        await checkRoutes(gateway, names);
    });
}
