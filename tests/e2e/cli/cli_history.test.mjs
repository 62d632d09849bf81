// dgate-cli export, history, revert and rollback.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { withGateway } from '../lib/gateway.mjs';

const withRun = (fn) => withGateway({ workers: 1 }, (gateway) => fn(gateway, async (args, options) => {
    const result = await cli(gateway.adminUrl, args, { cwd: gateway.dir, ...options });
    return { ...result, all: result.stdout + result.stderr };
}));
const source = 'export const requestHandler = () => {};\n';

test('applying an export changes nothing', () => withRun(async (gateway, run) => {
    await gateway.put('namespace', { name: '..' });
    await gateway.put('service', { name: 'a/b.c', namespace: '..', urls: ['http://h'], requestTimeout: '2s' });
    await gateway.put('secret', { name: 'key', data: 'abc' });
    await gateway.module('greet', source);
    const whole = await run('export');
    assert.equal(whole.status, 0, whole.all);
    assert.match(whole.stdout, /attemptTimeout: 2s/);
    assert.match(whole.stdout, /payloadRaw: \|\n/);
    assert.doesNotMatch(whole.stdout, /abc|redacted/);
    assert.match((await run('diff -f -', { input: whole.stdout })).all, /^0 to create, 0 to change, 0 to delete, [1-9]/);

    const split = await run('export --split out');
    assert.equal(split.status, 0, split.all);
    assert.deepEqual(readdirSync(join(gateway.dir, 'out')).sort(), ['%2E.', '.dgate-export', 'default']);
    assert.ok(existsSync(join(gateway.dir, 'out/%2E./service.a%2Fb.c.yaml')));
    assert.equal(readFileSync(join(gateway.dir, 'out/default/module.greet.ts'), 'utf8'), source);
    assert.match((await run('diff -f out')).all, /^0 to create, 0 to change, 0 to delete, [1-9]/);
}));

test('an export of a set names it', () => withRun(async (gateway, run) => {
    await run('apply -f - --set shop', { input: 'services: [{name: a, urls: [http://h]}]' });
    await gateway.put('service', { name: 'other', urls: ['http://h'] });
    await run('apply -f - --set data', { input: 'collections: [{name: c, visibility: private}]\ndocuments: [{id: "1", collection: c, data: {a: 1}}]' });
    const hidden = (await run('export --set data')).stdout;
    assert.doesNotMatch(hidden, /data:\n/);
    assert.match((await run('diff -f -', { input: hidden })).all, /^0 to create, 0 to change, 0 to delete, 2 unchanged\n$/);
    const { stdout } = await run('export --set shop');
    assert.equal(stdout, 'set: shop\nservices:\n- name: a\n  urls:\n  - http://h\n');
    assert.match((await run('diff -f - --prune', { input: stdout })).all, /^0 to create, 0 to change, 0 to delete, 1 unchanged\n$/);
    assert.equal((await run('export --set none')).status, 1);
}));

test('history shows changes, and revert and rollback undo them', () => withRun(async (gateway, run) => {
    const urls = async () => (await gateway.admin('GET', '/api/v1/service/a')).json.data?.urls;
    await gateway.put('service', { name: 'a', urls: ['http://one'] });
    await gateway.put('service', { name: 'a', urls: ['http://two'] });
    await gateway.put('service', { name: 'b', urls: ['http://h'] });
    const shown = await run('history service a -o table');
    assert.match(shown.stdout, /^revision {2}time {22}author {2}source\n\d+ +\d{4}-\S+ {2}- {7}admin\n {2}~ service default\/a\n {6}urls: http:\/\/one -> http:\/\/two\n\d+ .*\n {2}\+ service default\/a\n/);
    const [second, first] = JSON.parse((await run('history service a')).stdout).map((entry) => entry.revision);

    assert.match((await run(`revert ${second}`)).all, /urls: http:\/\/two -> http:\/\/one[^]*applied: revision \d+/);
    assert.deepEqual(await urls(), ['http://one']);
    assert.equal((await run(`revert ${second}`)).status, 1, 'it was changed again since');

    assert.match((await run(`rollback --to ${second}`)).all, /- service default\/b[^]*applied/);
    assert.deepEqual(await urls(), ['http://two']);
    assert.match((await run(`rollback --to ${first}`, { terminal: true, input: 'n\n' })).all, /Apply\? \[y\/N\] n/);
    assert.deepEqual(await urls(), ['http://two']);

    const unknown = await run('revert 99999');
    assert.equal(unknown.status, 1);
    assert.match(unknown.all, /error from server: change 99999 not found: the history covers \d+ to \d+\n/);
    for (const [line, pattern] of [['rollback', /--to REVISION/], ['revert', /revert REVISION/], ['revert first', /invalid revision first/], ['history nothing', /unknown resource kind nothing/]]) {
        const { status, all } = await run(line);
        assert.equal(status, 2, line);
        assert.match(all, pattern);
    }
}));
