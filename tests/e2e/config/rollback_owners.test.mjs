// A rollback restores who owns a resource. deployment_model.test.mjs covers longer sequences.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { settled, withServers } from '../lib/cluster.mjs';
import { dgate } from '../lib/dgate.mjs';
import { SECRET_ROUTE } from '../lib/encryption.mjs';
import { until, withGateway } from '../lib/gateway.mjs';
import { withTwoTeams } from '../lib/teams.mjs';

const route = (name, namespace) => ({ name, namespace, paths: [`/${name}`], policies: { respond: { text: name } } });
const members = async (gateway, set) => ((await gateway.admin('GET', `/api/v1/export?set=${set}`)).json.routes ?? []).map((r) => r.name);

async function post(gateway, path, body) {
    const response = await gateway.admin('POST', `/api/v1/${path}`, body);
    assert.equal(response.status, 200, response.text);
    return { ...response.json.data, warnings: response.json.warnings };
}

async function deploy(gateway, lists) {
    writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, ...lists }));
    const result = await dgate(gateway.dir, ['reload', '-c', gateway.file]);
    assert.equal(result.status, 0, result.stderr);
    return { output: result.stderr + result.stdout, revision: (await post(gateway, 'plan', { routes: [route('x')] })).revision };
}

test('a rollback and an undo reverse an adoption', () => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.put('route', route('free'));
    const { revision: to } = await post(gateway, 'apply', { set: 'a', routes: [route('r')] });
    for (const isUndo of [false, true]) {
        const { revision } = await post(gateway, 'apply', { set: 'b', adopt: true, routes: [route('r'), route('free')] });
        assert.equal((await post(gateway, 'rollback', isUndo ? { undo: revision } : { to })).join, 2);
        assert.deepEqual([await members(gateway, 'a'), await members(gateway, 'b')], [['r'], []]);
    }
}));

test('a rollback adds nothing to a set that another team has since taken', () => withTwoTeams({}, async ({ ok }) => {
    const { revision: to } = (await ok('a', 'POST', 'apply', { set: 's', routes: [route('mine', 'a')] })).data;
    await ok('a', 'POST', 'apply', { set: 's', prune: true, allowEmpty: true, routes: [] });
    await ok('b', 'POST', 'apply', { set: 's', routes: [route('theirs', 'b')] });
    const { data, warnings } = await ok('a', 'POST', 'rollback?namespace=a', { to });
    assert.equal(data.create, 1);
    assert.match(String(warnings), /no resource returns to the set s/);
    assert.deepEqual((await ok('root', 'GET', 'export?set=s')).routes.map((r) => r.name), ['theirs']);
}));

test('the file deletes a restored route again', () => withGateway({ workers: 1 }, async (gateway) => {
    const { revision: to } = await deploy(gateway, { routes: [route('shop'), route('debug')] });
    await deploy(gateway, { routes: [route('shop')] });
    await post(gateway, 'rollback', { to });
    assert.match((await deploy(gateway, { routes: [route('shop')] })).output, /deleted route default\/debug[^]*: reloaded/);
}));

const withCors = (name) => ({ ...route(name), policies: { ...route(name).policies, cors: { origins: ['*'] } } });
const policiesOf = async (gateway, name) => Object.keys((await gateway.admin('GET', `/api/v1/route/${name}`)).json.data.policies).sort();

test('the file removes a policy from a backup again, if the admin API had removed it first', () => withGateway({ workers: 1 }, async (gateway) => {
    await deploy(gateway, { routes: [withCors('r')] });
    const backup = (await gateway.admin('GET', '/api/v1/backup')).json;
    const file = { routes: [route('r')] };
    await deploy(gateway, file);
    const { revision: to } = await post(gateway, 'restore', backup);
    await gateway.put('route', route('r'));
    await deploy(gateway, file);
    await post(gateway, 'rollback', { to });
    assert.deepEqual(await policiesOf(gateway, 'r'), ['cors', 'respond']);
    await deploy(gateway, file);
    assert.deepEqual(await policiesOf(gateway, 'r'), ['respond']);
}));

test("the file removes a policy again, if another node's file had removed it first", () => withServers(async (servers) => {
    const first = await servers.node('n1');
    const second = await servers.node('n2', first, { cluster: { non_voting: true } });
    const { revision: to } = await deploy(first, { routes: [withCors('r')] });
    const file = { routes: [route('r')] };
    for (const node of [second, first]) {
        await settled([first, second]);
        await deploy(node, file);
    }
    await post(first, 'rollback', { to });
    assert.deepEqual(await policiesOf(first, 'r'), ['cors', 'respond']);
    await deploy(first, file);
    assert.deepEqual(await policiesOf(first, 'r'), ['respond']);
}));

test('a rotated dataFile secret keeps its value', () => withGateway({ workers: 1 }, async (gateway) => {
    const dataFile = join(gateway.dir, 'secret');
    const value = async () => (await gateway.proxy(SECRET_ROUTE.routes[0].paths[0])).text;
    writeFileSync(dataFile, 'leaked');
    const { revision: to } = await deploy(gateway, { ...SECRET_ROUTE, secrets: [{ name: 's', dataFile }] });
    writeFileSync(dataFile, 'rotated');
    await until('the new value is in effect', async () => (await value()) === 'rotated');
    await gateway.put('route', route('later'));
    const plan = await post(gateway, 'rollback', { to });
    assert.match(String(plan.warnings), /secret default\/s keeps the value of its dataFile/);
    assert.deepEqual([plan.delete, plan.update, await value()], [1, 0, 'rotated']);
}));
