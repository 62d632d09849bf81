// The admin API names the lines of the server's file, and warns about writes that a reload will undo.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { settled, withServers } from '../lib/cluster.mjs';
import { dgate } from '../lib/dgate.mjs';
import { freePort, Gateway, withGateway } from '../lib/gateway.mjs';
import { LISTENER_PORTS } from '../lib/listeners.mjs';
import { withTeams } from '../lib/teams.mjs';

const FILE = `sites:
  http://a.test:
    upstream: 127.0.0.1:1
    rateLimit: 100/1m
    compress: true
    /x/**:
      name: x
      module: m.js
  http://a.test.example: 127.0.0.1:1
  "http://*.b.test":
    name: wild
    upstream: 127.0.0.1:1
routes:
  - name: own
    paths: [/own]
    strip_path: false
    policies:
      respond: {text: ok}
modules:
  - name: m
    payloadFile: m.js
`;
const PROGRAM = 'export const requestHandler = () => new Response("x");';
const urls = ['http://127.0.0.1:2'];
const restores = (label, what) => [`${label}: a reload will restore ${what}, unless you change that file too`];

async function call(gateway, method, path, body) {
    const response = await gateway.admin(method, `/api/v1/${path}`, body);
    assert.ok(response.status < 300, response.text);
    return response.json;
}

test('a server with sites and top-level entries', async (t) => {
    const gateway = new Gateway({ workers: 1, proxy: { listener_ports: LISTENER_PORTS, init_resources: { routes: [{ name: 'initial', paths: ['/i'], policies: { respond: {} } }] } } });
    const write = (head) => writeFileSync(gateway.file, head + FILE + Object.entries(gateway.config).map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`).join(''));
    const source = async (path) => (await call(gateway, 'GET', path)).source;
    // The routes without hosts lose to the sites, which is a warning of its own.
    const warnings = async (...args) => ((await call(gateway, ...args)).warnings ?? []).filter((text) => !/^route default\/(own|initial): it gets no requests/.test(text));
    const reload = async () => assert.equal((await dgate(gateway.dir, ['reload', '-c', gateway.file])).status, 0);
    t.after(() => gateway.remove());
    gateway.file = join(gateway.dir, 'dgate.yaml');
    writeFileSync(join(gateway.dir, 'm.js'), PROGRAM);
    write('');
    await gateway.startFile();

    await t.test('names the line of each field', async () => {
        assert.deepEqual(await source('service/a.test'), { file: 'dgate.yaml', line: 2, site: 'http://a.test', fields: { urls: 3 } });
        assert.deepEqual(await source('route/own'), { file: 'dgate.yaml', line: 14, fields: { paths: 15, stripPath: 16, 'policies.respond': 18 } });
        assert.deepEqual((await source('module/m')).fields, { payload: 21 });
        const { line, site, fields } = await source('route/x');
        assert.deepEqual([line, site, fields['policies.compress'], fields.modules, fields.rateWindows], [6, 'http://a.test', 5, 8, 4]);
        assert.equal((await source('domain/a.test.example')).site, 'http://a.test.example');
        assert.equal(await source('route/initial'), undefined);
    });

    await t.test('lists only the domains that reach a route', async () => {
        const domains = async (name) => (await call(gateway, 'GET', `route-status/default/${name}`)).data.chain.domains.flatMap((d) => d.patterns);
        assert.deepEqual([await domains('x'), await domains('wild'), (await domains('own')).length], [['a.test'], ['*.b.test'], 3]);
        await gateway.put('listener', { name: 'any', port: await freePort(), namespaces: ['default'] });
        await gateway.put('route', { name: 'any', paths: ['/**'], listeners: ['any'], service: 'wild' });
        assert.deepEqual(await domains('any'), []);
    });

    await t.test('does not warn about a write that a reload keeps', async () => {
        for (const path of ['service/a.test', 'route/x', 'route/own', 'module/m', 'domain/a.test'])
            assert.deepEqual(await warnings('PUT', path, (await call(gateway, 'GET', path)).data), [], path);
        assert.deepEqual(await warnings('PATCH', 'route/own', { tags: ['mine'], policies: { compress: {} } }), []);
        assert.deepEqual(await warnings('PATCH', 'route/initial', { paths: ['/j'] }), []);
    });

    await t.test('warns about each kind of write that a reload undoes', async () => {
        const expected = restores('service default/a.test', 'urls (dgate.yaml:3)');
        assert.deepEqual(await warnings('PATCH', 'dry-run/service/a.test', { urls }), expected);
        assert.deepEqual(await warnings('POST', 'apply', { services: [{ name: 'a.test', urls }] }), expected);
        const patch = await dgate(gateway.dir, ['--admin', gateway.adminUrl, 'route', 'patch', 'own', 'stripPath:=true']);
        assert.equal(patch.status, 0);
        assert.match(patch.stderr, /warning: route default\/own: a reload will restore stripPath \(dgate\.yaml:16\)/);
        assert.deepEqual(await warnings('DELETE', 'route/x'), restores('route default/x', 'it (dgate.yaml:6)'));
        await reload();
        const { data } = await call(gateway, 'GET', 'route/own');
        assert.deepEqual([Boolean(data.stripPath), data.tags, (await source('route/x')).line], [false, ['mine'], 6]);
    });

    await t.test('follows a comment that moves the lines', async () => {
        write('# a comment\n');
        await reload();
        assert.deepEqual((await source('service/a.test')).fields, { urls: 4 });
    });
});

test('an account learns neither the sites of other namespaces nor the value of a secret', () => withTeams({ a: 'a:editor' }, {
    namespaces: [{ name: 'a' }],
    secrets: [{ name: 's', namespace: 'a', data: 'right' }],
    sites: { 'http://other.test': '127.0.0.1:1', 'http://a.test': { namespace: 'a', upstream: '127.0.0.1:1' } },
}, async (teams) => {
    assert.equal((await teams.ok('a', 'GET', 'service/a/a.test')).source.file, 'dgate.json');
    assert.deepEqual((await teams.ok('a', 'GET', 'route-status')).data.map((r) => r.site), ['http://a.test']);
    await teams.forbidden('a', 'GET', 'service/default/other.test');
    const guess = async (data) => (await teams.ok('a', 'PUT', 'dry-run/secret/a/s', { data })).warnings;
    assert.match((await guess('wrong'))[0], /will restore data/);
    assert.deepEqual(await guess('right'), await guess('wrong'));
}));

test('a node names the node whose file is in effect', () => withServers(async (servers) => {
    const service = (name, port = 1) => ({ name, urls: [`http://127.0.0.1:${port}`] });
    const first = await servers.node('first', undefined, { workers: 1, services: [service('same'), service('differs'), service('absent')] });
    const second = await servers.node('second', first, { workers: 1, services: [service('same'), service('differs', 3)] });
    await settled([first, second]);
    assert.match((await call(second, 'PATCH', 'service/same', { urls })).warnings[0], /will restore urls \(dgate\.json:\d+\)/);
    for (const path of ['service/differs', 'service/absent']) {
        assert.equal((await call(first, 'GET', path)).source.file, 'dgate.json');
        assert.deepEqual((await call(second, 'GET', path)).source, { node: 'first' });
        assert.match((await call(second, 'PATCH', path, { urls })).warnings[0], /a reload of node first will restore/);
    }
    assert.equal((await call(second, 'PUT', 'service/theirs', { urls })).warnings, undefined);
}));

test("revoking a site's key warns that it will return", () => withGateway({
    workers: 1, sites: { 'http://a.test': { respond: 'ok', auth: { keys: { ci: 'k'.repeat(24) } } } },
}, async (gateway) => {
    const [{ name }] = (await call(gateway, 'GET', 'collection')).data;
    const [{ id }] = (await call(gateway, 'GET', `credential?collection=${name}`)).data;
    const { line } = (await call(gateway, 'GET', `collection/default/${name}`)).source;
    const { warnings } = await call(gateway, 'DELETE', `document/default/${name}/${encodeURIComponent(id)}`);
    assert.deepEqual(warnings, restores(`collection default/${name}`, `its users and keys (dgate.json:${line})`));
}));
