// Resources at the top level of the server's file. The same file works for the server and for apply.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { SERVER, until, withGateway } from '../lib/gateway.mjs';

const route = (name, more = {}) => ({ name, paths: [`/${name}`], methods: ['GET'], policies: { respond: { text: name } }, ...more });
const status = async (gateway, name) => (await gateway.proxy(`/${name}`)).status;

function check(gateway, more) {
    writeFileSync(join(gateway.dir, 'other.json'), JSON.stringify({ ...gateway.config, ...more }, null, 2));
    const { status, stdout, stderr } = spawnSync(SERVER, ['--check', '-c', 'other.json'], { cwd: gateway.dir, encoding: 'utf8' });
    return { status, output: stdout + stderr };
}

test('the server and apply read the same file', () => withGateway({
    workers: 1, set: 'shop', exact: true, routes: [route('top')], proxy: { init_resources: { routes: [route('inner')] } },
}, async (gateway) => {
    assert.deepEqual([await status(gateway, 'top'), await status(gateway, 'inner')], [200, 200]);
    assert.doesNotMatch(gateway.log, /unknown key/);
    const applied = await cli(gateway.adminUrl, ['apply', '-f', gateway.file]);
    assert.equal(applied.status, 0, applied.stderr);
    assert.doesNotMatch(applied.stderr, /warning/);
    assert.deepEqual((await gateway.admin('GET', '/api/v1/export?set=shop')).json.routes.map(({ name }) => name), ['inner', 'top']);

    for (const [more, error] of [
        [{ routes: [route('x', { paths: ['x'] })] }, /other\.json:\d+: routes\[0\]\.paths\[0\]: must begin with/],
        [{ routes: [route('x', { service: 'none' })] }, / routes\[0\]\.service: /],
        [{ routes: [route('inner')] }, /routes\[0\]: route default\/inner is already defined at .*init_resources\.routes\[0\]/],
        [{ servcies: [] }, /servcies: unknown key; did you mean services\?/],
        [{ routes: 5 }, /routes: expected a list/],
        [{ exact: 'very' }, /exact: expected true or false/],
        [{ set: ['a'] }, /set: expected a name/],
    ]) {
        const checked = check(gateway, more);
        assert.notEqual(checked.status, 0, checked.output);
        assert.match(checked.output, error);
    }
}));

test('a file can say that it is exact', () => withGateway({ workers: 1 }, async (gateway) => {
    const run = (line) => cli(gateway.adminUrl, line, { cwd: gateway.dir });
    const routes = [route('a', { policies: undefined })];
    await gateway.put('route', route('a'));
    writeFileSync(join(gateway.dir, 'plain.json'), JSON.stringify({ routes }));
    writeFileSync(join(gateway.dir, 'exact.json'), JSON.stringify({ exact: true, routes }));
    writeFileSync(join(gateway.dir, 'more.json'), JSON.stringify({ routes: [route('b')] }));
    assert.equal((await run('diff -f plain.json')).status, 0);
    assert.equal((await run('diff -f exact.json')).status, 1);
    assert.match((await run('apply -f exact.json -f more.json')).stderr, /only some of the files say exact: true/);
    assert.equal(await status(gateway, 'a'), 200);
    assert.equal((await run('apply -f exact.json')).status, 0);
    assert.notEqual(await status(gateway, 'a'), 200);
}));

test('on the store of an earlier release, the lists only warn until the file changes', () => withGateway({ workers: 1 }, async (first) => {
    await first.stop();
    rmSync(join(first.dir, 'data', 'top-level-resources'));
    const config = { ...first.config, routes: [route('top')], modules: [{ name: 'lost', payloadFile: 'lost.ts' }] };
    const isIgnored = async (gateway) => {
        await gateway.logged(/routes: the resources at the top level are ignored/);
        assert.equal(await status(gateway, 'top'), 404);
    };
    await withGateway(config, isIgnored, { dir: first.dir });
    await withGateway(config, async (gateway) => {
        await isIgnored(gateway);
        writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, modules: undefined }));
        process.kill(gateway.supervisorPid, 'SIGHUP');
        await until('the route is served', async () => (await status(gateway, 'top')) === 200);
        assert.equal(readFileSync(join(first.dir, 'data', 'top-level-resources'), 'utf8'), 'applied\n');
    }, { dir: first.dir });
}));
