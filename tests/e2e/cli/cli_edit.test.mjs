// dgate-cli KIND patch and edit, with shell commands as the editor.
import assert from 'node:assert/strict';
import { chmodSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { CLI, cli } from '../lib/cli.mjs';
import { Gateway } from '../lib/gateway.mjs';

let gateway;
const run = (args, options) => cli(gateway.adminUrl, args, { cwd: gateway.dir, ...options });
const get = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
const edit = (args, EDITOR, options) => run(args, { env: { EDITOR, TMPDIR: gateway.dir }, ...options });
const leftoverFiles = () => readdirSync(gateway.dir).filter((name) => /^dgate-\w+-\w+\.yaml$/.test(name));

before(async () => {
    gateway = new Gateway({ workers: 1 });
    await gateway.start();
    await gateway.put('service', { name: 'users', urls: ['http://h', 'http://j'], retries: 7, requestTimeout: '2s', tags: ['a'] });
    await gateway.put('secret', { name: 'token', data: 'abc' });
    await gateway.put('collection', { name: 'notes', schema: { type: 'object', properties: { a: { default: null }, b: { type: 'string' } } } });
    await gateway.admin('PUT', '/api/v1/document/1?collection=notes', { a: null, b: 'x' });
    await gateway.module('hi', 'export const requestHandler = (ctx: any) => ctx.response().json({ hi: "there" });\n');
});
after(() => gateway?.remove());

test('patch changes only the given fields', async () => {
    const { stdout, stderr, status } = await run('service patch users retries=2 tags=');
    assert.equal(status, 0, stderr);
    assert.match(stderr, /service default\/users patched/);
    const { retries, requestTimeout, tags } = JSON.parse(stdout);
    assert.deepEqual([retries, requestTimeout, tags], [2, 2000000000, undefined]);
    assert.equal((await run('service patch users retries:=null')).status, 0);
    assert.equal((await get('service/users')).retries, 3);
    assert.equal((await run(`document patch 1 -c notes data:='{"b":"old"}'`)).status, 0);
    assert.deepEqual((await get('document/1?collection=notes')).data, { a: null, b: 'old' });
    assert.match((await run('service patch users')).stderr, /no fields to update/);
    assert.match((await run('service patch nobody retries=1')).stderr, /404 error from server/);
});

test('edit shows the writable fields and sends only the changes', async () => {
    const shown = await edit('service edit users', 'cat');
    assert.equal(shown.stdout, 'name: users\nurls:\n- http://h\n- http://j\nattemptTimeout: 2s\n');
    assert.match(shown.stderr, /nothing was changed/);
    assert.equal((await edit('service edit users', `sed -i -e s/2s/3s/ -e '$a retries: 9'`)).status, 0);
    const { retries, requestTimeout, urls } = await get('service/users');
    assert.deepEqual([retries, requestTimeout, urls], [9, 3000000000, ['http://h', 'http://j']]);
    assert.equal((await edit('service edit users', 'sed -i /retries/d')).status, 0);
    assert.equal((await get('service/users')).retries, 3);

    assert.match((await edit('module edit hi', 'cat')).stdout, /payloadRaw: \|\n {2}export const/);
    assert.equal((await edit('module edit hi', 'sed -i s/there/you/')).status, 0);
    assert.match(Buffer.from((await get('module/hi')).payload, 'base64').toString(), /hi: "you"/);

    assert.match((await edit('secret edit token', `sed -i '$a tags: [a]'`)).stderr, /secret default\/token changed/);
    assert.match((await edit('collection edit notes', 'sed -i s/string/number/')).stderr, /changed/);
    assert.deepEqual((await get('collection/notes')).schema, { type: 'object', properties: { a: { default: null }, b: { type: 'number' } } });
    assert.match((await edit('document edit 1 -c notes', 'sed -i s/old/5/')).stderr, /changed/);
    assert.deepEqual((await get('document/1?collection=notes')).data, { a: null, b: 5 });
    assert.deepEqual(leftoverFiles(), []);
});

test('a rejected edit can be corrected and is never lost', async () => {
    const editor = join(gateway.dir, 'editor');
    // invalid input first, then valid input
    writeFileSync(editor, '#!/bin/sh\nif grep -q nonsense "$1"; then sed -i "s|nonsense|http://k|" "$1"; else sed -i "s|http://h|nonsense|" "$1"; fi\n');
    chmodSync(editor, 0o755);
    const corrected = await edit('service edit users', editor, { terminal: true, input: 'y\n' });
    assert.match(corrected.stdout, /urls\[0\]: .*[^]*Edit again\? \[y\/N\] [^]*service default\/users changed/);
    assert.deepEqual((await get('service/users')).urls, ['http://k', 'http://j']);
    assert.deepEqual(leftoverFiles(), []);

    const rejected = await edit('service edit users', 'sed -i s/http:..k/nonsense/');
    assert.equal(rejected.status, 1);
    const [, file] = /your edits are saved in (\S+)/.exec(rejected.stderr);
    assert.match(readFileSync(file, 'utf8'), /nonsense/);
    assert.equal(statSync(file).mode & 0o777, 0o600);
    assert.match((await edit('service edit users', 'echo "a: [" >')).stderr, /line \d+/);
});

test('concurrent changes are not overwritten', async () => {
    const editor = `${CLI} service patch users tags=theirs >/dev/null; sed -i 's/j$/mine/'`;
    const { status, stderr } = await edit('service edit users', editor);
    assert.equal(status, 5);
    assert.match(stderr, /412 error from server: service default\/users: modified since it was read\n.*retry the command\n.*your edits are saved in/);
    const { urls, tags } = await get('service/users');
    assert.deepEqual([urls, tags], [['http://k', 'http://j'], ['theirs']]);
});

test('an editor that fails changes nothing', async () => {
    const before = leftoverFiles();
    assert.match((await edit('service edit users', 'false')).stderr, /false exited with status 1; nothing was changed/);
    assert.match((await edit('service edit users', 'no-such-editor')).stderr, /editor not found: no-such-editor\n.*\$EDITOR/);
    assert.deepEqual(leftoverFiles(), before);
});
