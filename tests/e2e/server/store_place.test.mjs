// A file has one store, wherever it is started.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { dgate } from '../lib/dgate.mjs';
import { Gateway, SERVER, temporaryDirectory } from '../lib/gateway.mjs';

const CONFIG = { workers: 1, proxy: { host: '127.0.0.1', port: 0 }, admin: { port: 0 } };
const PING = { name: 'ping', paths: ['/ping'], policies: { respond: { text: 'pong' } } };

function project(t) {
    const home = temporaryDirectory();
    t.after(() => rmSync(home, { recursive: true, force: true }));
    mkdirSync(join(home, 'shop'));
    writeFileSync(join(home, 'shop/dgate.json'), JSON.stringify(CONFIG));
    return home;
}

// Starts the file from cwd, and returns the status of /ping.
async function ping(cwd, file, { creates = false } = {}) {
    const gateway = Object.assign(new Gateway({}, { dir: cwd }), { file });
    try {
        await gateway.startFile();
        if (creates) await gateway.put('route', PING);
        return (await gateway.proxy('/ping')).status;
    } finally {
        await gateway.stop();
    }
}

test('the store is beside the file as it was named, and git ignores it', async (t) => {
    const home = project(t);
    await ping(join(home, 'shop'), 'dgate.json', { creates: true });
    assert.equal(await ping(home, 'shop/dgate.json'), 200);
    assert.ok(!existsSync(join(home, '.dgate')));

    mkdirSync(join(home, 'other'));
    symlinkSync('../shop/dgate.json', join(home, 'other/dgate.json'));
    assert.equal(await ping(home, 'other/dgate.json'), 404);

    writeFileSync(join(home, 'shop/here.json'), JSON.stringify({ ...CONFIG, storage: { dir: '.' } }));
    await ping(home, 'shop/here.json');
    assert.equal((await dgate(home, ['-c', 'shop/dgate.json', '--backup', 'copy'], { program: SERVER })).status, 0);
    const git = (...args) => execFileSync('git', args, { cwd: home, encoding: 'utf8' });
    git('init', '-q');
    assert.equal(git('ls-files', '--others', '--exclude-standard'), 'other/dgate.json\nshop/.gitignore\nshop/dgate.json\nshop/here.json\n');
});

test('a store in the working directory is not left behind, unless it belongs to another file', async (t) => {
    const home = project(t);
    writeFileSync(join(home, 'dgate.json'), JSON.stringify(CONFIG));
    await ping(home, 'dgate.json', { creates: true });
    assert.equal(await ping(home, 'shop/dgate.json'), 404);

    renameSync(join(home, 'dgate.json'), join(home, 'shop/dgate.json'));
    const { status, stderr } = await dgate(home, ['-c', 'shop/dgate.json'], { program: SERVER });
    const [keep, leave] = [...stderr.matchAll(/storage: \{ dir: "(.*?)" \}/g)].map(([, dir]) => dir);
    assert.equal(status, 1);
    for (const [dir, expected] of [[keep, 200], [leave, 404]]) {
        writeFileSync(join(home, 'shop/dgate.json'), JSON.stringify({ ...CONFIG, storage: { dir } }));
        assert.equal(await ping(home, 'shop/dgate.json'), expected);
    }
    assert.equal(readFileSync(join(keep, '.gitignore'), 'utf8'), '*\n');
});

test('without a regular file, the working directory counts', async (t) => {
    const home = project(t);
    await ping(home, 'shop/dgate.json');
    const copies = (script, env) => dgate(join(home, 'shop'), ['-c', script, SERVER], { program: 'sh', env }).then(({ stdout, stderr }) => stdout + stderr);
    assert.match(await copies('"$0" --backup a', { DG_CONFIG_DATA: btoa('{}') }), /a copy of \.dgate\/data /);
    assert.match(await copies('"$0" -c /dev/stdin --backup b < dgate.json', { DG_CONFIG_TYPE: 'json' }), /a copy of \.dgate\/data /);
});
