// dgate-cli apply and diff.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { withGateway } from '../lib/gateway.mjs';

const withFiles = (fn) => withGateway({ workers: 1 }, (gateway) => fn({
    gateway,
    run: (args, options) => cli(gateway.adminUrl, args, { cwd: gateway.dir, ...options }),
    write: (name, text) => writeFileSync(join(gateway.dir, name), text),
}));
async function expect(promise, status, pattern) {
    const result = await promise;
    assert.equal(result.status, status, result.stdout + result.stderr);
    assert.match(result.stdout + result.stderr, pattern);
}

const SHOP = `namespaces: [{name: shop}]
services: [{name: s, namespace: shop, urls: [http://h], retries: 2}, {name: old, namespace: shop, urls: [http://h]}]
secrets: [{name: t, namespace: shop, data: "\${TOKEN:-x}"}]
modules: [{name: m, namespace: shop, payloadFile: m.ts}]
`;

test('apply makes the state match the files, and diff reports like diff(1)', () => withFiles(async ({ gateway, run, write }) => {
    write('m.ts', 'export const requestHandler = () => {};');
    write('shop.yaml', SHOP);
    await expect(run('diff -f shop.yaml --set shop'), 1, /^\+ module shop\/m\n\+ namespace shop\n[^]*\n5 to create, 0 to change, 0 to delete, 0 unchanged\n/);
    assert.equal((await gateway.admin('GET', '/api/v1/namespace/shop')).status, 404);
    await expect(run('apply -f shop.yaml --set shop'), 0, /applied: revision \d+/);
    await expect(run('diff -f shop.yaml --set shop'), 0, /^0 to create, 0 to change, 0 to delete, 5 unchanged\n$/);

    await run('service patch s -n shop retries=4');
    write('m.ts', 'export const requestHandler = () => { 1; };');
    write('shop.yaml', SHOP.replace(/, \{name: old.*\}\]/, ']').replace('secrets', '# secrets'));
    await expect(run('diff -f shop.yaml --set shop'), 1, /~ module shop\/m\n {4}payload:\n {6}@@ -1,1 \+1,1 @@\n {6}-export .*\n {6}\+export .*\n~ service shop\/s\n {4}retries: 4 -> 2\n {4}! changed \d+ s ago, outside this set\n0 to create, 2 to change, 0 to delete/);
    const pruned = await run('diff -f shop.yaml --set shop --prune -o json');
    assert.equal(JSON.parse(pruned.stdout).delete, 2);
    await expect(run('apply -y -f shop.yaml --set shop --prune --max-deletes 1'), 1, /2 resources would be deleted; nothing was changed\n.*--max-deletes 2/);
    await expect(run('apply -f shop.yaml --set shop --prune'), 0, /- secret shop\/t\n- service shop\/old/);
    assert.equal((await gateway.admin('GET', '/api/v1/service/shop/old')).status, 404);
}));

test('folders, standard input, full configurations, and preserved secrets', () => withFiles(async ({ gateway, run, write }) => {
    mkdirSync(join(gateway.dir, 'all'));
    write('all/a.yaml', 'services: [{name: a, urls: [http://h]}]');
    write('all/b.json', '{"services":[{"name":"b","urls":["http://h"]}]}');
    write('all/notes.txt', 'nothing');
    await expect(run('apply -f all'), 0, /2 to create/);
    await expect(run('apply -f -', { input: 'secrets: [{name: t, data: one}]' }), 0, /1 to create/);
    await expect(run('diff -f -', { input: 'secrets: [{name: t}]' }), 0, /1 unchanged/);
    write('dgate.yaml', 'proxy:\n  port: ${NOWHERE}\n  init_resources:\n    services: [{name: c, urls: [http://h]}]\n');
    await expect(run('-n default apply -f dgate.yaml -f all/a.yaml'), 0, /1 to create, 0 to change, 0 to delete, 1 unchanged/);
}));

test('in an npm project, a folder may have JSON data, but no misspelled list', () => withFiles(async ({ gateway, run, write }) => {
    mkdirSync(join(gateway.dir, 'app'));
    write('app/package.json', '{}');
    write('app/data.json', '{"greetings": ["${UNSET}"]}');
    write('app/a.json', '{"Services": [{"name": "a", "urls": ["http://h"]}]}');
    await expect(run('diff -f app'), 1, /\+ service default\/a[^]*data\.json is skipped/);
    await expect(run('diff -f app/data.json'), 2, /greetings: unknown key/);
    write('app/a.json', '{"servics": []}');
    await expect(run('diff -f app'), 2, /a\.json:1: servics: unknown key; did you mean services/);
}));

test('invalid input changes nothing and is reported with its location', () => withFiles(async ({ run, write }) => {
    write('bad.yaml', 'services:\n  - {name: a, urls: [http://h]}\nroutes:\n  - {name: r, methods: [GET]}\n');
    await expect(run('apply -f bad.yaml'), 2, /bad\.yaml:4: routes\[0\]\.paths: is required/);
    await expect(run('diff -f -', { input: 'routes: [{name: r, paths: [/], methods: [GET], service: none}]' }), 6, /400 error from server: .*none/);
    await expect(run('apply -f -', { input: 'routes: [{name: r, paths: [/], methods: [GET], service: none}]' }), 1, /400 error from server/);
    write('a.yaml', 'routes: [{name: a, paths: [/a], policies: {respond: {text: a}}}]');
    write('b.yaml', 'proxy: {init_resources: {routes: [{name: b, paths: [/b], service: none}]}}\nroutes:\n  - {name: c, paths: [/c], service: none}');
    await expect(run('apply -f a.yaml -f b.yaml'), 1, /server: b\.yaml:1: proxy\.init_resources\.routes\[0\]\.service: .* \(and 1 more\)\n[^]*b\.yaml:3: routes\[0\]\.service: /);
    await expect(run('apply'), 2, /missing resource file; use --file FILE/);
    await expect(run('apply -f gone.yaml'), 2, /cannot read gone\.yaml/);
    await expect(run('apply -f bad.yaml --prune'), 2, /bad\.yaml:4/);
    write('good.yaml', 'services: [{name: a, urls: [http://h]}]');
    await expect(run('apply -f good.yaml --prune'), 2, /--prune requires a set; use --set NAME/);
    await expect(run('service list -o name'), 0, /^$/);
    // A misspelled list name would prune that list from the set.
    await expect(run('apply -f good.yaml --set s'), 0, /applied: revision/);
    write('misspelt.yaml', 'service: [{name: a, urls: [http://h]}]\nnamespaces: [{name: n}]');
    await expect(run('apply -f misspelt.yaml --set s --prune'), 2, /misspelt\.yaml:1: service: unknown key; did you mean services\?/);
    await expect(run('service list -o name'), 0, /a/);
}));

test('apply prompts on a terminal, and a concurrent change aborts it', () => withFiles(async ({ gateway, run, write }) => {
    await gateway.put('service', { name: 'a', urls: ['http://h'] });
    write('a.yaml', 'services: [{name: a, urls: [http://mine]}]');
    await expect(run('apply -f a.yaml', { terminal: true, input: 'n\n' }), 1, /urls: http:\/\/h -> http:\/\/mine[^]*Apply\? \[y\/N\] n/);
    assert.deepEqual((await gateway.admin('GET', '/api/v1/service/a')).json.data.urls, ['http://h']);
    // another client writes during the prompt
    const prompted = run('apply -f a.yaml', { terminal: true, input: 'y\n', beforeInput: () => gateway.put('service', { name: 'a', urls: ['http://theirs'] }) });
    await expect(prompted, 5, /412 error from server: the plan has changed/);
    assert.deepEqual((await gateway.admin('GET', '/api/v1/service/a')).json.data.urls, ['http://theirs']);
    await expect(run('apply -f a.yaml', { terminal: true, input: 'y\n' }), 0, /applied: revision/);
}));
