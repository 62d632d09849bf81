// Every site has a tag, and a site that is stored without one loses nothing when it gets it.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { settled, withServers } from '../lib/cluster.mjs';
import { dgate } from '../lib/dgate.mjs';
import { until, withGateway } from '../lib/gateway.mjs';

const host = 'app.localhost';
const TAG = `from-site:${host}`;
const access = { allow: ['10.0.0.0/8'] };
const OPEN = { policies: { respond: { text: 'ok' } } };
const CLOSED = { policies: { ...OPEN.policies, access } };
// No direct setting, and one host.
const site = (settings) => ({ [`http://${host}`]: settings });
const status = async (gateway, path) => (await gateway.proxy(path, { headers: { host } })).status;
const read = async (gateway, path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
const tags = async (gateway) => Object.fromEntries((await read(gateway, 'route')).map((route) => [route.paths[0], route.tags]));
const lastRevision = async (gateway) => (await read(gateway, 'history?limit=1'))[0].revision;

function output(result, expected = 0) {
    assert.equal(result.status, expected, result.stdout + result.stderr);
    return result.stdout + result.stderr;
}

const run = async (gateway, line, sites, expected) => output(await cli(gateway.adminUrl, `${line} -f -`, { input: JSON.stringify({ sites }) }), expected);

async function patch(gateway, name, fields) {
    const response = await gateway.admin('PATCH', `/api/v1/route/${name}`, fields);
    assert.equal(response.status, 200, response.text);
    return response.text;
}

async function storeWithoutTags(gateway, sites, set) {
    const lists = JSON.parse(await run(gateway, 'expand -o json', sites), (key, value) => (['tags', 'proxy'].includes(key) ? undefined : value));
    const response = await gateway.admin('POST', '/api/v1/apply', { ...lists, set });
    assert.equal(response.status, 200, response.text);
}

async function reload(gateway, sites = gateway.config.sites) {
    writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, sites }));
    return output(await dgate(gateway.dir, ['reload', '-c', gateway.file]));
}

test('apply deletes a removed path of any site', () => withGateway({ workers: 1 }, async (gateway) => {
    await run(gateway, 'apply', site({ '/a/**': OPEN, '/b/**': { ...OPEN, name: 'named', tags: 'own' } }));
    assert.deepEqual(await tags(gateway), { '/a/**': [TAG], '/b/**': ['own', TAG] });
    assert.match(await run(gateway, 'apply', site({ '/a/**': OPEN })), /- route default\/named\n/);
    assert.deepEqual([await status(gateway, '/a'), await status(gateway, '/b')], [200, 404]);
}));

test('a site without tags loses a path only with --prune, and a guard only with --exact', () => withGateway({ workers: 1 }, async (gateway) => {
    const upstream = `127.0.0.1:${gateway.adminPort}`;
    await storeWithoutTags(gateway, site({ upstream, '/admin/**': CLOSED }));
    for (const [command, code] of [['apply', 1], ['apply --set s --exact', 1], ['diff', 6]])
        assert.match(await run(gateway, command, site({ upstream }), code), /route default\/app.localhost_admin serves \/admin\/\*\* .* --prune\n.*nothing was changed/);
    await patch(gateway, host, { policies: { access } });
    assert.match(await run(gateway, 'apply --set s --prune', site({ upstream }), 1), /route default\/app.localhost has policies, .* --exact/);
    assert.deepEqual([await status(gateway, '/'), await status(gateway, '/admin')], [403, 403]);

    await run(gateway, 'apply --set s --prune --exact', site({ upstream }));
    assert.deepEqual(await tags(gateway), { '/**': [TAG] });
}));

test('the parts of a site without tags do not delete each other', () => withGateway({ workers: 1 }, async (gateway) => {
    const [guard, rest] = [{ name: 'guard', '/admin/**': CLOSED }, { name: 'rest', ...OPEN }];
    for (const part of [guard, rest]) await storeWithoutTags(gateway, site(part));
    assert.match(await run(gateway, 'apply', site(guard)), /route default\/rest .* still serves/);
    assert.match(await run(gateway, 'apply', site(rest), 1), /route default\/guard_admin serves/);
    assert.equal(await status(gateway, '/admin'), 403);
}));

const FILE = site({ ...OPEN, '/a/**': { ...OPEN, tags: ['own'] }, '/b/**': OPEN });

test("a reload adds the tags of the file's sites, and keeps what others added", () => withGateway({ workers: 1, sites: FILE }, async (gateway) => {
    assert.deepEqual(await tags(gateway), { '/**': [TAG], '/a/**': ['own', TAG], '/b/**': [TAG] });
    await run(gateway, 'diff', FILE);
    assert.match(await reload(gateway), /nothing to reload/);

    for (const [name, fields] of [['', { tags: ['theirs'] }], ['_a', { tags: ['own'] }], ['_b', { tags: null, policies: { access: false } }]])
        assert.doesNotMatch(await patch(gateway, host + name, fields), /a reload will restore/);
    for (let i = 0; i < 2; i++) {
        assert.doesNotMatch(await reload(gateway), /restored|removed/);
        assert.deepEqual(await tags(gateway), { '/**': ['theirs', TAG], '/a/**': ['own', TAG], '/b/**': undefined });
    }
    assert.equal((await read(gateway, `route/${host}_b`)).policies.access, false);

    assert.match(await patch(gateway, host, { policies: { access: false } }), /a reload will restore policies.access/);
    assert.match(await reload(gateway, site({ ...OPEN, '/a/**': OPEN })), /removed from route default\/app.localhost: policies.access/);
    assert.deepEqual(await tags(gateway), { '/**': ['theirs', TAG], '/a/**': [TAG] });
}));

test('a cluster node adds a missing tag only when its file changes', () => withServers(async (servers) => {
    const node = await servers.node('only', undefined, { sites: FILE });
    await settled([node]);
    await until('the file is applied', async () => (await read(node, 'route')).length === 3);
    await patch(node, `${host}_a`, { tags: ['own'] });
    const revision = await lastRevision(node);
    await reload(node);
    assert.equal(await lastRevision(node), revision);
    await reload(node, { ...FILE, 'http://other.localhost': OPEN });
    assert.deepEqual((await tags(node))['/a/**'], ['own', TAG]);
}));
