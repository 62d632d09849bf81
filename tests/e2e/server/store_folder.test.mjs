// What a server keeps outside storage.dir can be removed or replaced at any time.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { SERVER, request, tlsPortOf, until, withGateway } from '../lib/gateway.mjs';
import { DAMAGES, checkRoutes, folderOf, readerTables, reload, signalAndWait, startAgain, writeAndCheck } from '../lib/store_folder.mjs';

async function crash(gateway, role) {
    const [{ pid }] = gateway.children(role);
    process.kill(pid, 'SIGKILL');
    await until(`${role} is back`, async () => gateway.children(role).some((child) => child.pid !== pid)
        && (await gateway.admin('GET', '/readyz')).status === 200);
}

const EVENTS = {
    worker: (gateway) => crash(gateway, 'worker'),
    control: (gateway) => crash(gateway, 'control'),
    reload,
    upgrade: (gateway) => signalAndWait(gateway, 'SIGUSR2', /upgraded from/),
};

for (const [type, damages] of [['file', Object.keys(DAMAGES)], ['memory', ['is removed', 'is replaced by one with other files']]]) {
    for (const damage of damages) {
        test(`a ${type} store survives when its folder ${damage}`, (t) => withGateway({ workers: 1, ...(type === 'memory' && { storage: { type } }) }, async (gateway) => {
            const names = [];
            const folder = folderOf(gateway);
            const tables = readerTables(gateway);
            t.after(() => rmSync(folder, { recursive: true, force: true }));
            await writeAndCheck(gateway, names, 'before');
            DAMAGES[damage](folder, gateway);
            for (const [name, event] of Object.entries(EVENTS)) {
                await event(gateway);
                await writeAndCheck(gateway, names, name);
            }
            await until('all use the first reader table', () => !assert.deepEqual(readerTables(gateway), tables));
            if (type === 'memory') return;
            const run = (...args) => spawnSync(SERVER, ['-c', gateway.file, ...args], { encoding: 'utf8', timeout: 60000 });
            assert.match(run().stderr, /is in use by process/);
            assert.equal(run('--backup', join(gateway.dir, 'backup')).status, 0);
            assert.ok(readFileSync(join(gateway.dir, 'backup/data.mdb')).includes('"/upgrade"'));
            await startAgain(gateway);
            await checkRoutes(gateway, names);
        }));
    }
}

test('a memory store keeps its generated certificate without its folder', () => withGateway({ workers: 1, storage: { type: 'memory' }, proxy: { tls: { port: 0, auto_generate: true } } }, async (gateway) => {
    const folder = folderOf(gateway);
    const ca = readFileSync(join(folder, 'tls-certificate.pem'));
    const url = `https://127.0.0.1:${await tlsPortOf(gateway)}/`;
    DAMAGES['is removed'](folder);
    await reload(gateway);
    assert.equal((await request(url, { ca })).status, 404);
}));

test('a server on a copy of the storage directory leaves the folder of the original', () => withGateway({ workers: 1 }, async (first) => {
    const dir = join(first.dir, 'copy');
    cpSync(join(first.dir, 'data'), join(dir, 'data'), { recursive: true });
    await withGateway({ workers: 1 }, () => {}, { dir });
    assert.ok(existsSync(join(folderOf(first), 'lock.mdb')));
}));

test('control acknowledges no write to a data file that has left the storage directory', () => withGateway({ workers: 1 }, async (gateway) => {
    const names = [];
    const data = join(gateway.dir, 'data/data.mdb');
    await writeAndCheck(gateway, names, 'before');
    renameSync(data, `${data}.away`);
    process.kill(gateway.children('control')[0].pid, 'SIGKILL');
    await gateway.logged(/data\.mdb was removed or replaced while the server ran/);
    assert.equal((await gateway.proxy('/before')).text, 'before');
    renameSync(`${data}.away`, data);
    await until('the admin API is back', async () => (await gateway.admin('GET', '/readyz')).status === 200);
    await writeAndCheck(gateway, names, 'after');
}));
