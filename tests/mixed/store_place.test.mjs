// The last release keeps a relative storage.dir in the working directory.
import assert from 'node:assert/strict';
import { copyFileSync, existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { Gateway, SERVER } from '../e2e/lib/gateway.mjs';
import { LAST_RELEASE, programIn, startReleased, upgrade } from './released.mjs';

test('an upgrade is rejected until the file names the running store', async (t) => {
    const node = await startReleased(LAST_RELEASE, (options) => {
        const gateway = new Gateway({ workers: 1, storage: undefined }, options);
        mkdirSync(join(gateway.dir, 'shop'));
        return Object.assign(gateway, { file: join(gateway.dir, 'shop/dgate.json') }).start();
    });
    t.after(() => node.remove());
    await node.put('route', { name: 'ping', paths: ['/ping'], methods: ['GET'], policies: { respond: { text: 'pong' } } });
    const program = programIn(node.dir);
    copyFileSync(SERVER, `${program}.new`);
    renameSync(`${program}.new`, program);
    node.child.kill('SIGUSR2');
    await node.logged('--check ended with exit status');
    assert.equal((await node.proxy('/ping')).text, 'pong');

    const [, dir] = /To keep that one, write: storage: \{ dir: "(.*?)" \}/.exec(node.log);
    writeFileSync(node.file, JSON.stringify({ ...node.config, storage: { dir } }));
    await upgrade(node);
    assert.equal((await node.proxy('/ping')).text, 'pong');
    assert.doesNotMatch(node.log, /needs a restart/);
    assert.deepEqual([existsSync(join(dir, '.gitignore')), existsSync(join(node.dir, 'shop/.dgate'))], [true, false]);
});
