// Parsed JSON and YAML stay within their limits, and reading the change log costs what is shown.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, coded } from '../lib/errors.mjs';
import { SANITIZED, until } from '../lib/gateway.mjs';
import { Events } from '../lib/events.mjs';
import { withTwoTeams } from '../lib/teams.mjs';

const MIB = 1024 * 1024;
// The JSON that takes most memory for its size: 77 times as much.
const dense = (bytes) => `[${'{},'.repeat(Math.floor((bytes - 4) / 3))}{}]`;

async function rejected(response, status, error) {
    const { status: got, json } = await response;
    assert.equal(got, status, json.error);
    assertError(json, error);
}

test('a body over its limits gets 413 and is not parsed', () =>
    withTwoTeams({}, async (teams) => {
        const peak = teams.memory('VmHWM');
        const body = (bytes) => `{"tags":${dense(bytes)}}`;
        for (const method of ['PUT', 'PATCH', 'DELETE']) {
            await rejected(teams.call('a', method, 'route/a/r', body(5 * MIB)), 413, coded('too_large', '4194304'));
            await rejected(teams.call('a', method, 'route/a/r', body(3 * MIB)), 413, coded('too_large'));
        }
        await rejected(teams.call('a', 'PUT', 'document/d?namespace=a&collection=c', dense(3 * MIB)), 413, coded('too_large'));
        await rejected(teams.call('a', 'POST', 'rollback?namespace=a', body(3 * MIB)), 413, coded('too_large', '65536'));
        for (const path of ['plan', 'apply'])
            await rejected(teams.call('a', 'POST', `${path}?namespace=a`, body(15 * MIB)), 413, coded('too_large', 'memory', 'limits.admin_body_max'));
        assert.ok(teams.memory('VmHWM') - peak < 100, `the peak grew from ${peak} to ${teams.memory('VmHWM')} MiB`);
        await rejected(teams.call('root', 'POST', 'restore', body(70 * MIB)), 413, coded('too_large'));
    }));

test('large input that is within the limits works, and control returns the memory', { skip: SANITIZED && 'ASan changes how memory is used' }, () =>
    withTwoTeams({}, async (teams) => {
        const heap = teams.memory('RssAnon');
        await teams.ok('a', 'PUT', 'collection/a/c', {});
        await teams.ok('a', 'PUT', 'document/a/c/spaced', `{"data":${' '.repeat(5 * MIB)}1}`);
        await teams.ok('a', 'PUT', 'document/a/c/dense', `{"data":${dense(MIB)}}`);
        assert.equal((await teams.ok('a', 'GET', 'document/a/c/dense')).data.data.length, 349525);
        const documents = Array.from({ length: 15 }, (_, i) => ({ id: `d${i}`, collection: 'c', data: 'x'.repeat(MIB - 2) }));
        assert.equal((await teams.ok('a', 'POST', 'apply?namespace=a', { documents })).data.create, 15);
        await teams.ok('root', 'POST', 'restore', (await teams.call('root', 'GET', 'backup')).text);
        await until('the heap is small again', () => teams.memory('RssAnon') < heap + 20);
    }));

test('stored documents that take much memory end a page early and bound a plan or an export', () =>
    withTwoTeams({}, async (teams) => {
        const ids = ['0', '1', '2', '3', '4', '5', '6'];
        const set = (list, data) => `{"set":"s","documents":[${list.map((id) => `{"id":"${id}","collection":"c","data":${data}}`)}]}`;
        await teams.ok('a', 'PUT', 'collection/a/c', {});
        for (const id of ids) await teams.ok('a', 'POST', 'apply?namespace=a', set([id], dense(MIB)));
        const page = await teams.ok('a', 'GET', 'document?namespace=a&collection=c');
        assert.deepEqual([page.data.length, page.count], [4, 7]);
        const log = await teams.ok('root', 'GET', 'changelog');
        assert.equal(log.data.length, 2);
        await rejected(teams.call('a', 'POST', 'plan?namespace=a', set(ids, 1)), 413, coded('too_large', 'resources', 'memory'));
        await rejected(teams.call('a', 'GET', 'export?namespace=a&set=s'), 413, coded('too_large', 'export'));
        await teams.ok('a', 'POST', 'apply?namespace=a', set(['0'], 1));
    }));

test('a module cannot make control parse too many values', () =>
    withTwoTeams({}, async (teams) => {
        await teams.ok('a', 'PUT', 'collection/a/c', {});
        await teams.ok('a', 'PUT', 'module/a/m', { limits: { cpuMs: 1000 }, payloadRaw: `
            import { addDocument } from 'dgate/state';
            import * as storage from 'dgate/storage';
            export const requestHandler = async () => {
                const data = new Array(500000).fill({});
                const results = await Promise.allSettled([addDocument({ id: 'd', collection: 'c', data }), storage.put('k', data)]);
                return Response.json(results.map((result) => result.reason?.message));
            };` });
        await teams.ok('a', 'PUT', 'route/a/m', { paths: ['/m'], methods: ['GET'], modules: ['m'] });
        const peak = teams.memory('VmHWM');
        const response = await teams.get('a', '/m');
        assert.equal(response.status, 200, response.text);
        for (const message of response.json) assert.match(message, /too many values/);
        assert.ok(teams.memory('VmHWM') - peak < 50);
    }));

test('YAML has limits on directives and nested merge keys', () =>
    withTwoTeams({}, async (teams) => {
        const plan = (text) => teams.call('a', 'POST', 'plan?namespace=a', text);
        const tags = (n, end = '\n') => Array.from({ length: n }, (_, i) => `%TAG !t${i}! x${end}`).join('');
        assert.equal((await plan(`%YAML 1.1\n${tags(32)}---\nroutes: []\n`)).status, 200);
        await rejected(plan(`${tags(33)}---\nroutes: []\n`), 400, coded('invalid_body', 'line 33', '32', '%TAG'));
        for (const end of ['\r', '\u0085', '\u2028', '\u2029'])
            await rejected(plan(`${tags(33, end)}---\nroutes: []\n`), 400, coded('invalid_body', '32', '%TAG'));
        await rejected(plan(`routes: []\n...\n${tags(33)}---\n`), 400, coded('invalid_body', '32', '%TAG'));
        await rejected(plan(`%TAG !t! ${'x'.repeat(300)}\n---\nroutes: []\n`), 400, coded('invalid_body', 'up', '256'));
        const members = Array.from({ length: 50000 }, (_, i) => `k${i}: 1`).join(', ');
        await rejected(plan(`x: ${'{<<: '.repeat(60)}{${members}}${'}'.repeat(60)}\n`), 400, coded('invalid_body', 'keys'));
    }));

test('history and events do not parse the resources that they do not show', () =>
    withTwoTeams({}, async (teams) => {
        const names = ['one', 'with "quotes" and \\'];
        await teams.ok('a', 'PUT', 'collection/a/c', {});
        await teams.ok('b', 'PUT', 'collection/b/c', {});
        await teams.ok('b', 'POST', 'apply?namespace=b', { documents: names.map((id) => ({ id, collection: 'c', data: 1 })) });
        for (let n = 0; n < 3; n++) await teams.ok('a', 'PUT', 'document/a/c/d', `{"data":${dense(MIB - 3 * n)}}`);
        await teams.ok('a', 'POST', 'apply?namespace=a', `{"documents":[{"id":"d","collection":"c","data":1},{"id":"one","collection":"c","data":1}]}`);
        for (let n = 0; n < 5; n++) await teams.ok('a', 'PUT', 'document/a/c/text', { data: String(n).repeat(MIB - 2) });
        await teams.gateway.stop();
        teams.gateway.log = '';
        teams.gateway.exit = undefined;
        await teams.gateway.startFile(); // a new peak of memory
        const peak = teams.memory('VmHWM');

        for (let round = 0; round < 2; round++) { // the second one finds the index filled
            const history = await teams.ok('b', 'GET', 'history?namespace=b&limit=1');
            assert.equal(history.count, 4);
            assert.deepEqual(history.data[0].changes.map((change) => change.name), names);
            const count = async (query) => (await teams.ok('root', 'GET', `history?offset=100&${query}`)).count;
            assert.equal(await count('name=one'), 2);
            assert.equal(await count(`name=${encodeURIComponent(names[1])}`), 1);
            assert.equal(await count('namespace=a&resource=document'), 9);
            assert.equal(await count('namespace=a&resource=route'), 0);
        }
        const plan = await teams.ok('b', 'POST', 'plan?namespace=b', { documents: [{ id: 'one', collection: 'c', data: 2 }] });
        assert.equal(plan.data.changes[0].last.author, 'token:b');

        // The catch-up of a takes several slices; a change that is made meanwhile comes last.
        const events = await new Events(teams.gateway, 'namespace=a&topics=changes', '0-0', teams.headers.a).opened;
        await teams.ok('a', 'PUT', 'document/a/c/last', { data: 1 });
        await events.next('change', (change) => change.name === 'last');
        events.close();
        assert.deepEqual(events.of('change').map(({ data }) => data.name ?? data.items.map((item) => item.name)),
            ['a', 'main', 'c', 'd', 'd', 'd', ['d', 'one'], 'text', 'text', 'text', 'text', 'text', 'last']);
        assert.ok(teams.memory('VmHWM') - peak < 60, `the peak grew from ${peak} to ${teams.memory('VmHWM')} MiB`);

        // A page ends after the entry that passes its memory limit.
        const page = await teams.ok('a', 'GET', 'history?namespace=a&name=d');
        assert.deepEqual([page.data.length, page.count], [1, 4]);
        assert.equal(page.data[0].changes[0].fields.length, 1);
    }));
