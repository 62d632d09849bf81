// The server's file is the truth: a reload restores what it states, or says that it is not in effect.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { settled, withServers } from '../lib/cluster.mjs';
import { dgate } from '../lib/dgate.mjs';
import { childrenOf, until, withGateway } from '../lib/gateway.mjs';

const respond = { text: 'ok' };
const access = { allow: ['10.0.0.0/8'] };
const route = (name, policies = {}, more = {}) => ({ name, paths: [`/${name}`], policies: { respond, ...policies }, ...more });
const status = async (gateway, path, host = 'localhost') => (await gateway.proxy(path, { headers: { Host: host } })).status;
const read = async (gateway, path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
const doctor = async (gateway) => (await dgate(gateway.dir, ['--admin', gateway.adminUrl, 'doctor'])).stdout;
const write = (gateway, changes) => writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, ...changes }));

async function change(gateway, method, path, body) {
    const answer = await gateway.admin(method, `/api/v1/${path}`, body);
    assert.ok(answer.status < 300, answer.text);
}

async function expect(gateway, args, code, pattern) {
    const result = await dgate(gateway.dir, args);
    assert.match(result.stdout + result.stderr, pattern);
    assert.equal(result.status, code, result.stderr);
    return result.stderr;
}

const reload = (gateway, code, pattern) => expect(gateway, ['reload', '-c', gateway.file], code, pattern);

test('a reload of an unchanged file and a start restore what it states', () => withGateway({
    workers: 1,
    services: [{ name: 's', urls: ['http://127.0.0.1:1'] }],
    secrets: [{ name: 'key', data: 'value' }],
    modules: [{ name: 'm', payloadRaw: 'export const requestModifier = () => {};' }],
    routes: [route('gone', { access }), route('opened', { access, respond: { ...respond, afterValidation: true } }, { stripPath: false, modules: [{ name: 'm', options: { a: 1 } }] })],
    proxy: { init_resources: { routes: [route('initial', { access })] } },
}, async (gateway) => {
    const workers = () => childrenOf(gateway.supervisorPid).filter((c) => /worker/.test(JSON.stringify(c))).map((c) => c.pid);
    const before = workers();
    assert.equal(before.length, 1);
    await reload(gateway, 0, /^\S+: nothing to reload\n$/);
    await change(gateway, 'DELETE', 'route/gone');
    await change(gateway, 'PATCH', 'route/opened', { stripPath: true, tags: ['mine'], policies: { access: false, compress: {} } });
    await change(gateway, 'PATCH', 'route/initial', { policies: { access: false } });
    await change(gateway, 'PATCH', 'service/s', { urls: ['http://127.0.0.1:2'] });
    await expect(gateway, ['check', '-c', gateway.file], 0, /would restore route default\/gone/);
    await reload(gateway, 0, /service default\/s, in which others changed urls\n.*restored route default\/gone, which others deleted\n.*opened, .*stripPath.*policies\.access\n[^]*: reloaded/);
    assert.deepEqual([await status(gateway, '/gone'), await status(gateway, '/opened'), await status(gateway, '/initial')], [403, 403, 200]);
    const opened = await read(gateway, 'route/opened');
    assert.deepEqual([opened.tags, Object.keys(opened.policies).sort()], [['mine'], ['access', 'compress', 'respond']]);
    await reload(gateway, 0, /^\S+: nothing to reload\n$/);
    assert.deepEqual(workers(), before);

    await change(gateway, 'PATCH', 'route/opened', { policies: { access: false } });
    await gateway.stop();
    await withGateway(gateway.config, async (next) => assert.equal(await status(next, '/opened'), 403), { dir: gateway.dir });
}));

test('an entry that cannot be restored is reported, and the others are restored', () => withGateway({
    workers: 1, routes: [route('a'), route('b', { access })],
}, async (gateway) => {
    await change(gateway, 'PUT', 'service', { name: 'theirs', urls: ['http://127.0.0.1:1'] });
    write(gateway, { routes: [{ name: 'a', paths: ['/a'], service: 'theirs' }, route('b', { access })] });
    await reload(gateway, 0, /reloaded/);
    for (const path of ['route/a', 'route/b', 'service/theirs']) await change(gateway, 'DELETE', path);
    await reload(gateway, 1, /not in effect: route default\/a is missing: [^]*only partly in effect/);
    assert.equal(await status(gateway, '/b'), 403);
    assert.match(await doctor(gateway), /not in effect: route default\/a/);
}));

test('a node with another file undoes nothing, and says so', () => withServers(async (servers) => {
    const stale = [route('a'), route('old')];
    const newer = [route('a', { access }), route('new')];
    const first = await servers.node('first', undefined, { workers: 1, routes: stale });
    const second = await servers.node('second', first, { workers: 1, routes: newer });
    await settled([first, second]);
    await reload(second, 1, /default\/a differs in policies\.access: another node[^]*default\/new is missing[^]*default\/old is only in the file of another node/);
    assert.match(await doctor(second), /the file is not in effect/);
    assert.deepEqual(await Promise.all(['/a', '/old', '/new'].map((path) => status(second, path))), [200, 200, 404]);

    write(first, { routes: newer });
    await reload(first, 0, /reloaded/);
    await reload(second, 0, /nothing to reload/);
    assert.doesNotMatch(await doctor(second), /not in effect/);
    await change(second, 'DELETE', 'route/new');
    await reload(second, 0, /restored route default\/new/);

    await change(second, 'DELETE', 'route/new');
    write(first, { routes: [route('a', { access: { allow: ['10.1.0.0/16'] } })] });
    await reload(first, 0, /reloaded/);
    await reload(second, 1, /default\/a differs in policies\.access[^]*default\/new is missing/);
    assert.deepEqual([(await read(second, 'route/a')).policies.access.allow, await status(second, '/new')], [['10.1.0.0/16'], 404]);
}));

test('a field that the file keeps without a record of it is reported until it is settled', () => withGateway({ workers: 1 }, async (gateway) => {
    const bare = (name, more) => ({ name, paths: [`/${name}`], ...more });
    await gateway.put('route', bare('a', { hosts: ['a.test'], policies: { access: false } }));
    await gateway.put('route', bare('plain', { tags: ['replaced'] }));
    await gateway.put('route', bare('inner', { policies: { access: false } }));
    const save = (more) => write(gateway, {
        namespaces: [{ name: 'default' }], routes: [bare('a', more), bare('plain')], proxy: { ...gateway.config.proxy, init_resources: { routes: [bare('inner')] } },
    });
    save();
    const first = await reload(gateway, 0, /route default\/inner has policies\.access, which[^]*route default\/a has hosts, policies\.access, which the file lacks/);
    assert.equal(first.match(/which the file lacks/g).length, 2);
    await change(gateway, 'PATCH', 'route/inner', { policies: { access } });
    await change(gateway, 'PATCH', 'route/plain', { policies: { access } });
    save({ hosts: ['a.test'] });
    assert.equal((await reload(gateway, 0, /a has policies\.access, which/)).match(/which the file lacks/g).length, 1);
    await reload(gateway, 0, /a has policies\.access, which[^]*nothing to reload/);
    assert.match(await doctor(gateway), /route default\/a has policies\.access, which the file lacks/);
    save({ policies: { access: false } });
    await reload(gateway, 0, /removed from route default\/a: hosts/);
    assert.doesNotMatch(await doctor(gateway), /the file lacks/);
}));

const site = { policies: { respond } };

test('a reload adds no redirect to a closed port, and doctor names a pending restart', () => withGateway({
    workers: 1, sites: { 'http://a.localhost': site },
}, async (gateway) => {
    write(gateway, { sites: { 'a.localhost': site } });
    await reload(gateway, 1, /a\.localhost is redirected to HTTPS, but the TLS port is not open[^]*is not reloaded/);
    assert.equal(await status(gateway, '/', 'a.localhost'), 200);
    write(gateway, { workers: 2 });
    await reload(gateway, 1, /only partly in effect; restart/);
    await until('doctor reports it', async () => /workers needs a restart/.test(await doctor(gateway)));
}));

test('the last HTTPS site is deleted or kept whole, but never served in plain text', () => withGateway({
    workers: 1, proxy: { tls: { port: 0 } }, sites: { 'a.localhost': site },
}, async (gateway) => {
    write(gateway, { sites: undefined });
    await reload(gateway, 1, /would be served in plain text; write "sites: \{\}"/);
    assert.equal(await status(gateway, '/', 'a.localhost'), 307);
    write(gateway, { sites: {} });
    const checked = await expect(gateway, ['check', '-c', gateway.file], 0, /would delete route default\/a\.localhost/);
    assert.doesNotMatch(checked, /deleted/);
    await reload(gateway, 0, /deleted route default\/a\.localhost/);
    assert.equal(await status(gateway, '/', 'a.localhost'), 404);
    write(gateway, { sites: undefined, namespaces: [{ name: 'default' }] });
    assert.doesNotMatch(await reload(gateway, 0, /reloaded/), /removed/);
}));

test('an exact plan without --prune names the members that the file omits', () => withGateway({ workers: 1 }, async (gateway) => {
    const run = (words, code, pattern) => expect(gateway, ['--admin', gateway.adminUrl, ...words, '-f', 'p.json'], code, pattern);
    const save = (routes) => writeFileSync(join(gateway.dir, 'p.json'), JSON.stringify({ set: 'p', exact: true, routes }));
    save([route('a'), route('b')]);
    assert.doesNotMatch(await run(['apply'], 0, /2 to create/), /warning/);
    save([route('a')]);
    for (const command of ['diff', 'apply']) await run([command], 0, /route default\/b is in the set p but not in the files; it stays without --prune/);
    await run(['apply', '--prune'], 0, /1 to delete/);
}));

test('a deleted document returns only if its entry changes, and the reload says so', () => {
    const documents = (caller) => [{ id: 'd', collection: 'c', data: { caller } }];
    return withGateway({ workers: 1, collections: [{ name: 'c' }], documents: documents('a') }, async (gateway) => {
        const path = 'document/default/c/d';
        await change(gateway, 'DELETE', path);
        await reload(gateway, 0, /nothing to reload/);
        assert.equal(await read(gateway, path), undefined);
        write(gateway, { documents: documents('b') });
        await reload(gateway, 0, /restored document default\/c\/d, which others deleted, because its entry changed/);
        assert.deepEqual((await read(gateway, path)).data, { caller: 'b' });
    });
});

test('check and the reload reject a key without a value', () => withGateway({ workers: 1 }, async (gateway) => {
    const errors = /sites: has no value.*sites: \{\}[^]*routes: has no value.*routes: \[\]/;
    write(gateway, { sites: null, routes: null });
    await expect(gateway, ['check', '-c', gateway.file], 1, errors);
    await reload(gateway, 1, errors);
    write(gateway, { sites: {}, routes: [] });
    assert.doesNotMatch(await reload(gateway, 0, /reload/), /no value/);
}));
