// Resources at the top level of the server's file. The same file works for the server and for apply.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { SERVER, withGateway } from '../lib/gateway.mjs';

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

for (const [release, prepare] of Object.entries({
    '0.1.0': (data) => {
        rmSync(data, { recursive: true });
        execFileSync('tar', ['xf', 'tests/formats/8.tar.gz', '-C', join(data, '..')]);
    },
    '0.3.0': (data) => writeFileSync(join(data, 'top-level-resources'), 'ignored 0123456789abcdef\n'),
}))
    test(`lists that ${release} ignored stop a start until they are deleted or confirmed`, () => withGateway({ workers: 1 }, async (first) => {
        const data = join(first.dir, 'data');
        const marker = join(data, 'top-level-resources');
        const lists = { routes: [route('top')], services: [{ name: 's', urls: ['http://127.0.0.1:1'] }] };
        const sites = { 'http://site.localhost': { respond: 'site' } };
        const startWith = (more, expected) => withGateway({ ...first.config, ...more }, async (gateway) => {
            assert.equal(await status(gateway, 'top'), expected);
            assert.ok(!existsSync(marker));
        }, { dir: first.dir });
        await first.stop();

        prepare(data);
        for (const more of [lists, { ...lists, sites }]) {
            const checked = check(first, more);
            assert.notEqual(checked.status, 0);
            assert.deepEqual([...checked.output.matchAll(/other\.json:\d+: (\w+): the store's last server ignored this list/g)].map(([, list]) => list), ['routes', 'services']);
        }
        const started = spawnSync(SERVER, ['-c', 'other.json'], { cwd: first.dir, encoding: 'utf8', timeout: 60000 });
        assert.equal(started.status, 1);
        assert.ok(started.stderr.includes(`echo applied > ${marker}`), started.stderr);
        assert.equal(check(first, { sites }).status, 0);

        await startWith({}, 404);
        assert.equal(check(first, lists).status, 0);

        prepare(data);
        writeFileSync(marker, 'applied\n');
        await startWith(lists, 200);
        await startWith(lists, 200);
    }));

test('lists apply to a copy of only the data file, as mdb_copy makes it', () => withGateway({ workers: 1 }, async (first) => {
    await first.stop();
    for (const name of ['store-standalone', 'lock.mdb']) rmSync(join(first.dir, 'data', name), { force: true });
    await withGateway({ ...first.config, routes: [route('top')] }, async (gateway) => assert.equal(await status(gateway, 'top'), 200), { dir: first.dir });
}));

test('lists apply to a new store whose first start was interrupted', () => withGateway({ workers: 1 }, async (first) => {
    await first.stop();
    renameSync(join(first.dir, 'data', 'store-standalone'), join(first.dir, 'data', 'store-new'));
    await withGateway({ ...first.config, routes: [route('top')] }, async (gateway) => assert.equal(await status(gateway, 'top'), 200), { dir: first.dir });
}));
