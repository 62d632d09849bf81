// What the server's file wrote and now omits is removed. What others added stays.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import test from 'node:test';
import { withGateway } from '../lib/gateway.mjs';
import { withTwoTeams } from '../lib/teams.mjs';

const route = (name, more = {}) => ({ name, paths: [`/${name}`], ...more });
const service = (name, more = {}) => ({ name, urls: ['http://127.0.0.1:1'], ...more });
const respond = { text: 'ok' };
const read = async (gateway, path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
const names = async (gateway, kind) => (await read(gateway, `${kind}?namespace=*`)).map(({ name }) => name).join(' ');

async function patch(gateway, path, body) {
    const answer = await gateway.admin('PATCH', `/api/v1/${path}`, body);
    assert.equal(answer.status, 200, answer.text);
}

// Reloads with these top-level lists and proxy settings. Returns the log of that reload.
async function reload(gateway, lists, proxy = {}) {
    const { version, workers, storage, limits, admin } = gateway.config;
    const from = gateway.log.length;
    writeFileSync(gateway.file, JSON.stringify({
        version, workers, storage, limits, admin, ...lists,
        proxy: { host: '127.0.0.1', port: 0, ...proxy },
    }));
    process.kill(gateway.supervisorPid, 'SIGHUP');
    await gateway.logged('reloaded: control', from);
    return gateway.log.slice(from);
}

for (const place of ['the top level', 'init_resources']) {
    test(`a field that leaves ${place} is removed and logged`, () => withGateway({ workers: 1 }, async (gateway) => {
        const write = (lists) => (place === 'init_resources' ? reload(gateway, {}, { init_resources: lists }) : reload(gateway, lists));
        const modules = [{ name: 'm', payloadRaw: 'export const requestModifier = () => {};' }];
        await write({
            namespaces: [{ name: 'default', allowedHosts: ['*.example.com'] }],
            modules: [{ ...modules[0], optionsSchema: { type: 'object' } }],
            services: [service('s', { tlsSubjectNames: ['a.example.com'], urls: ['https://127.0.0.1:1'] })],
            routes: [
                route('all', {
                    methods: ['GET'], hosts: ['a.example.com'], when: { headers: { 'X-A': '1' } }, rateWindows: ['5/1h'], limitBy: 'route',
                    service: 's', modules: [{ name: 'm', options: { a: 1 } }], Policies: { auth: false },
                }),
                route('shared', { policies: { respond, auth: false, access: { allow: ['10.0.0.0/8'] } } }),
            ],
        });
        await patch(gateway, 'route/shared', { rateWindows: ['9/1h'], policies: { compress: {}, access: { allow: ['127.0.0.1'] } } });
        const log = await write({
            namespaces: [{ name: 'default' }], modules, services: [service('s')],
            routes: [route('all', { service: 's', modules: ['m'] }), route('shared'), route('fresh', { service: 's', modules: ['m'] })],
        });
        assert.deepEqual({ ...(await read(gateway, 'route/all')), name: 'fresh', paths: ['/fresh'] }, await read(gateway, 'route/fresh'));
        assert.equal((await read(gateway, 'namespace/default')).allowedHosts, undefined);
        assert.equal((await read(gateway, 'module/m')).optionsSchema, undefined);
        assert.equal((await read(gateway, 'service/s')).tlsSubjectNames, undefined);
        const shared = await read(gateway, 'route/shared');
        assert.deepEqual([Object.keys(shared.policies).sort(), shared.rateWindows], [['access', 'compress'], ['9/1h']]);
        assert.match(log, /warn .*removed from route default\/all: .*hosts, when, .*rateWindows, .*policies\.auth/);
        assert.match(log, /warn .*removed from namespace default: allowedHosts/);
    }));
}

test('a changed top-level entry keeps what others added, unless it conflicts', () => withGateway({
    workers: 1, services: [service('a'), service('b')], routes: [route('r', { policies: { respond } }), route('s')],
}, async (gateway) => {
    await patch(gateway, 'service/a', { retries: 7, tags: ['mine'] });
    await patch(gateway, 'route/r', { stripPath: true, policies: { access: { allow: ['127.0.0.1'] } } });
    await patch(gateway, 'route/s', { service: 'a', rateWindows: ['9/1h'] });
    const log = await reload(gateway, {
        services: [service('a', { tags: [] }), service('b')],
        routes: [route('r', { strip_path: false, policies: { respond: { text: 'new' } } }), route('s', { backends: [{ service: 'b' }] })],
    });
    const [a, r, s] = await Promise.all(['service/a', 'route/r', 'route/s'].map((path) => read(gateway, path)));
    assert.deepEqual([a.retries, a.tags ?? []], [7, []]);
    assert.deepEqual([r.stripPath ?? false, Object.keys(r.policies).sort()], [false, ['access', 'respond']]);
    assert.equal((await gateway.proxy('/r')).text, 'new');
    assert.deepEqual([s.service ?? '', s.rateWindows], ['', ['9/1h']]);
    assert.match(log, /removed from route default\/s: service/);
}));

test('a top-level resource is deleted with its entry, but data and what others use stay', () => withGateway({
    workers: 1,
    namespaces: [{ name: 'default', policies: { compress: {} } }, { name: 'bare' }, { name: 'stores' }],
    services: [service('used'), service('unused'), service('adopted'), service('remade'), service('moved')],
    collections: [{ name: 'notes' }, { name: 'empty' }],
    documents: [{ id: '1', collection: 'notes', data: 'text' }],
    routes: [route('old', { paths: ['/page'], service: 'unused' })],
    proxy: { init_resources: { services: [service('initial')] } },
}, async (gateway) => {
    await gateway.put('route', route('theirs', { service: 'used' }));
    await gateway.admin('POST', '/api/v1/apply', { set: 'other', services: [service('adopted')] });
    await gateway.admin('DELETE', '/api/v1/service/remade');
    await gateway.put('service', service('remade'));
    await gateway.put('domain', { name: 'd', namespace: 'stores', patterns: ['stores.test'] });
    await gateway.module('m', 'import { put } from "dgate/storage"; export const requestHandler = async () => { await put("key", 1); return new Response("ok"); };', { namespace: 'stores' });
    await gateway.put('route', route('m', { namespace: 'stores', modules: ['m'] }));
    assert.equal((await gateway.proxy('/m', { headers: { Host: 'stores.test' } })).text, 'ok');
    for (const path of ['route/m', 'module/m', 'domain/d']) await gateway.admin('DELETE', `/api/v1/${path}?namespace=stores`);

    for (const lists of [{}, { routes: [] }]) {
        assert.match(await reload(gateway, lists), /the configuration file no longer has .*route default\/old/);
        assert.equal(await names(gateway, 'route'), 'old theirs');
    }
    const file = { routes: [route('new', { paths: ['/page'], policies: { respond } })] };
    const log = await reload(gateway, file, { init_resources: { services: [service('moved')] } });
    assert.equal(await names(gateway, 'route'), 'new theirs');
    assert.equal(await names(gateway, 'service'), 'adopted moved remade used');
    assert.equal(await names(gateway, 'collection'), 'notes');
    assert.equal(await names(gateway, 'namespace'), 'default stores');
    assert.equal((await read(gateway, 'namespace/default')).policies, undefined);
    for (const line of [
        /deleted route default\/old, which the file no longer has/,
        /removed from namespace default: policies\.compress/,
        /service default\/used is no longer in the file, but stays: .*route default\/theirs/,
        /service default\/adopted is no longer in the file, but stays/,
        /namespace stores is no longer in the file, but stays: it has module storage/,
        /collection default\/notes is no longer in the file, but stays/,
        /no longer has document default\/notes\/1/,
    ]) assert.match(log, line);

    await gateway.admin('DELETE', '/api/v1/route/theirs');
    await gateway.admin('DELETE', '/api/v1/route/new');
    await reload(gateway, { ...file, set: 'shop' });
    assert.equal(await names(gateway, 'service'), 'adopted remade');
    assert.equal(await names(gateway, 'route'), 'new');
}));

test('an entry that leaves init_resources is deleted, but data and what others use stay', () => withGateway({
    workers: 1,
    proxy: {
        init_resources: {
            routes: [route('hello'), route('edited')], services: [service('used')], secrets: [{ name: 's', data: 'x' }],
            collections: [{ name: 'notes' }], documents: [{ id: '1', collection: 'notes', data: 'text' }],
        },
    },
}, async (gateway) => {
    await gateway.put('route', route('theirs', { service: 'used' }));
    await patch(gateway, 'route/edited', { tags: ['mine'] });
    await reload(gateway, {});
    assert.equal(await names(gateway, 'route'), 'edited hello theirs');
    const log = await reload(gateway, {}, { init_resources: { routes: [route('edited')] } });
    assert.match(log, /deleted route default\/hello, which the file no longer has/);
    assert.deepEqual(await Promise.all(['route', 'service', 'secret', 'collection'].map((kind) => names(gateway, kind))), ['edited theirs', 'used', 's', 'notes']);
    assert.deepEqual((await read(gateway, 'route/edited')).tags, ['mine']);
    await reload(gateway, {}, { init_resources: { routes: [route('hello')] } });
    assert.equal(await names(gateway, 'route'), 'hello theirs');
    await reload(gateway, {}, { init_resources: {} });
    assert.equal(await names(gateway, 'route'), 'theirs');
}));

test('top-level resources beside proxy.init_set', () => withGateway({
    workers: 1, routes: [route('a'), route('b')], proxy: { init_set: 'file', init_resources: { routes: [route('c'), route('d')] } },
}, async (gateway) => {
    const log = await reload(gateway, { routes: [route('a')] }, { init_set: 'file', init_resources: { routes: [route('c')] } });
    assert.equal(await names(gateway, 'route'), 'a c');
    assert.match(log, /deleted route default\/b, [^]*deleted route default\/d, /);
}));

test('an apply with a writer removes only what that writer wrote', () => withGateway({ workers: 1 }, async (gateway) => {
    const send = (path, body) => gateway.admin('POST', `/api/v1/${path}`, body);
    await send('apply', { writer: 'one', routes: [route('a', { policies: { auth: false } }), route('b')] });
    await send('apply', { writer: 'two', prune: true, routes: [route('c')] });
    await send('apply', { writer: 'one', prune: true });
    const body = { writer: 'one', prune: true, routes: [route('a')] };
    const planned = (await send('plan', body)).json.data;
    assert.deepEqual([planned.update, planned.delete, await names(gateway, 'route')], [1, 1, 'a b c']);
    const applied = await send('apply', body);
    assert.deepEqual(applied.json.warnings, ['removed from route default/a: policies.auth', 'deleted route default/b, which the file no longer has']);
    await gateway.logged('removed from route default/a: policies.auth');
    assert.equal(await names(gateway, 'route'), 'a c');
    assert.equal((await send('apply', body)).json.data.revision, applied.json.data.revision);
    for (const more of [{ set: 's' }, { exact: true }, { writer: 'x'.repeat(101) }, { writer: 1 }])
        assert.equal((await send('apply', { ...body, ...more })).status, 400);
}));

test('each account has its own writers', () => withTwoTeams({}, async (teams) => {
    const apply = (who, routes) => teams.call(who, 'POST', 'apply?namespace=a', { writer: 'w', prune: true, routes });
    assert.equal((await apply('root', [route('first')])).json.data.create, 1);
    assert.equal((await apply('b', [route('first')])).status, 403);
    assert.equal((await apply('a', [route('second')])).json.data.delete, 0);
    assert.equal((await apply('a', [route('third')])).json.data.delete, 1);
}));
