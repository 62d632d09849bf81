// One namespace cannot fill the store for the others.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, coded } from '../lib/errors.mjs';
import { until } from '../lib/gateway.mjs';
import { withTeams } from '../lib/teams.mjs';

const STORE_BYTES = 32 * 2 ** 20;
const SIZE = 200_000;
const TOKENS = { a: 'a:editor', b: 'b:editor' };
const OVER_SHARE = coded('no_space', 'namespace a', 'share');
const documentOf = (ns, id, text = 'x'.repeat(SIZE)) => ({ namespace: ns, collection: 'c', id: String(id), data: { text } });

function withStore(limits, fn) {
    return withTeams(TOKENS, { limits: { store_map_mb: STORE_BYTES / 2 ** 20, ...limits } }, async (teams) => {
        for (const name of ['a', 'b']) {
            await teams.ok('root', 'PUT', 'namespace', { name });
            await teams.ok('root', 'PUT', 'collection', { name: 'c', namespace: name });
        }
        await fn(teams);
    });
}

// Repeats a write until it is rejected. Returns the number of accepted writes and the error.
async function fill(write) {
    for (let count = 0; count < 2 * STORE_BYTES / SIZE; count++) {
        const response = await write(count);
        if (response.status < 300) continue;
        assert.equal(response.status, 507, response.text);
        return { count, error: response.json };
    }
    return assert.fail('the store has no limit');
}

const fillWithDocuments = (teams, who, ns = who) => fill((i) => teams.call(who, 'PUT', 'document', documentOf(ns, i)));

test('a namespace that fills the store with documents leaves room for the others', () => withStore({ change_log_keep: 5 }, async (teams) => {
    const payload = Buffer.from(`import { setDocument } from 'dgate/state';
        export const requestHandler = (ctx) => setDocument({ id: 'm', collection: 'c', data: { text: 'x'.repeat(${SIZE}) } })
            .then(() => ctx.response().send('written'), (error) => ctx.response().send(error.message));`).toString('base64');
    await teams.ok('a', 'PUT', 'module', { name: 'm', namespace: 'a', payload });
    await teams.ok('a', 'PUT', 'route', { name: 'm', namespace: 'a', paths: ['/'], methods: ['GET'], modules: ['m'] });
    await teams.ok('root', 'PUT', 'domain', { name: 'a', namespace: 'a', patterns: ['a.test'] });
    await teams.ok('a', 'PUT', 'secret', { name: 's', namespace: 'a', data: 'one' });

    const { count, error } = await fillWithDocuments(teams, 'a');
    assertError(error, OVER_SHARE);
    assert.ok(count * SIZE > STORE_BYTES * 0.8, `only ${count} documents`);

    await teams.ok('b', 'PUT', 'document', documentOf('b', 0));
    await teams.ok('b', 'PUT', 'document', documentOf('b', 1));
    await teams.ok('root', 'PUT', 'document', documentOf('a', 'by-admin'));
    await teams.ok('root', 'PUT', 'document', documentOf('a', 'by-admin-2'));
    await teams.ok('root', 'PUT', 'document', documentOf('a', 'by-admin-3'));
    await teams.ok('root', 'PUT', 'document', documentOf('a', 'by-admin-4'));

    assert.match((await teams.gateway.proxy('/', { headers: { Host: 'a.test' } })).text, /namespace a .*share/);
    assertError(await teams.call('a', 'POST', 'apply', { documents: [documentOf('a', 'applied')] }), OVER_SHARE);
    assert.equal((await teams.call('a', 'GET', 'document/a/c/applied')).status, 404);

    // Overwrites, deletes and rollbacks still work.
    await teams.ok('a', 'PUT', 'document', documentOf('a', 0, 'y'.repeat(SIZE)));
    await teams.ok('a', 'DELETE', 'secret/a/s', undefined, { 'Idempotency-Key': 'delete' });
    await teams.ok('a', 'POST', 'rollback', { undo: (await teams.ok('root', 'GET', 'history?limit=1')).data[0].revision });
    await teams.ok('a', 'GET', 'secret/a/s');

    // The second namespace stops at its share too, and the first grows again after it has made room.
    assertError((await fillWithDocuments(teams, 'b')).error, coded('no_space', 'namespace b', 'share'));
    await teams.ok('root', 'PUT', 'namespace', { name: 'later' });
    for (let i = 0; i < 30; i++) await teams.ok('a', 'DELETE', `document/a/c/${i}`);
    await teams.ok('a', 'PUT', 'document', documentOf('a', 0));
}));

test('concurrent writes count together', () => withStore({ change_log_keep: 5 }, async (teams) => {
    const { count } = await fillWithDocuments(teams, 'a');
    const responses = await Promise.all(Array.from({ length: 30 }, (_, i) => teams.call('b', 'PUT', 'document', documentOf('b', i))));
    const errors = responses.filter((response) => response.status >= 300).map((response) => response.json);
    assert.ok(errors.length > 0 && errors.length < 30, `${errors.length} rejected after ${count} documents`);
    for (const error of errors) assertError(error, coded('no_space', 'namespace b', 'share'));
    // A namespace that has shrunk is counted again.
    for (const [i, response] of responses.entries()) if (response.status < 300) await teams.ok('b', 'DELETE', `document/b/c/${i}`);
    await until('b may write', async () => (await teams.call('b', 'PUT', 'document', documentOf('b', 0))).status < 300);
}));

test('idempotency records count for their namespace', () => withStore({}, async (teams) => {
    const { error } = await fill((i) => teams.call('a', 'PUT', 'document', documentOf('a', 0), { headers: { 'Idempotency-Key': `key-${i}` } }));
    assertError(error, OVER_SHARE);
    await teams.ok('b', 'PUT', 'document', documentOf('b', 0), { 'Idempotency-Key': 'key-0' });
}));

test('overwrites do not fill the store with change log entries', () => withStore({}, async (teams) => {
    for (let i = 0; i < STORE_BYTES / SIZE; i++) await teams.ok('a', 'PUT', 'document', documentOf('a', 0, String(i % 10).repeat(SIZE)));
    await teams.ok('b', 'PUT', 'document', documentOf('b', 0));
}));

test('the only namespace can use the whole store', () => withTeams({ team: 'default:editor' }, { limits: { store_map_mb: STORE_BYTES / 2 ** 20, change_log_keep: 5 } }, async (teams) => {
    await teams.ok('team', 'PUT', 'collection', { name: 'c', namespace: 'default' });
    const { count, error } = await fillWithDocuments(teams, 'team', 'default');
    assert.doesNotMatch(error.error, /share/);
    assert.ok(count * SIZE > STORE_BYTES * 0.9, `only ${count} documents`);
}));

test('an empty default namespace takes no share', () => withTeams({ a: 'a:editor' }, { limits: { store_map_mb: STORE_BYTES / 2 ** 20, change_log_keep: 5 } }, async (teams) => {
    await teams.ok('root', 'PUT', 'namespace', { name: 'a' });
    await teams.ok('a', 'PUT', 'collection', { name: 'c', namespace: 'a' });
    await teams.ok('root', 'PUT', 'collection', { name: 'c', namespace: 'default' });
    const shared = await fillWithDocuments(teams, 'a');
    assertError(shared.error, OVER_SHARE);
    await teams.ok('root', 'DELETE', 'collection/default/c');
    const alone = await fill((i) => teams.call('a', 'PUT', 'document', documentOf('a', `more-${i}`)));
    assert.doesNotMatch(alone.error.error, /share/);
    assert.ok(alone.count > 5, `only ${alone.count} more documents`);
}));

test('module storage has a share', () => withStore({}, async (teams) => {
    const payload = Buffer.from(`import * as storage from 'dgate/storage';
        let next = 0;
        export const requestHandler = async (ctx) => {
            const writes = Array.from({ length: 50 }, () => storage.put('k' + next++, 'x'.repeat(100000)));
            const failed = (await Promise.allSettled(writes)).find((write) => write.status === 'rejected');
            ctx.response().status(failed ? 507 : 200).json({ error: failed?.reason.message });
        };`).toString('base64');
    await teams.ok('a', 'PUT', 'module', { name: 'm', namespace: 'a', payload });
    await teams.ok('a', 'PUT', 'route', { name: 'm', namespace: 'a', paths: ['/'], methods: ['GET'], modules: ['m'] });
    await teams.ok('root', 'PUT', 'domain', { name: 'a', namespace: 'a', patterns: ['a.test'] });
    const { count, error } = await fill(() => teams.gateway.proxy('/', { headers: { Host: 'a.test' } }));
    assert.match(error.error, /share/); // the module's exception
    assert.ok(count >= 5, `only ${count} rounds`);
    await teams.ok('b', 'PUT', 'document', documentOf('b', 0));
}));

const SECRET_SIZE = 60_000;
const secretsOf = (text) => Array.from({ length: 4 }, (_, i) => ({ name: `s${i}`, namespace: 'a', data: text }));

test('overwrites do not fill the store with history', () => withStore({}, async (teams) => {
    for (let i = 0; i < 1.2 * STORE_BYTES / SIZE; i++) await teams.ok('a', 'POST', 'apply', { secrets: secretsOf(String(i % 10).repeat(SECRET_SIZE)) });
    await teams.ok('b', 'PUT', 'document', documentOf('b', 0));
    const { data } = await teams.ok('a', 'GET', 'history?limit=1&namespace=a');
    await teams.ok('a', 'POST', 'rollback', { undo: data[0].revision });
}));

test('applies of many small overwrites do not fill the store with change log entries', () => withStore({}, async (teams) => {
    const applyAll = (round) => teams.ok('a', 'POST', 'apply', {
        documents: Array.from({ length: 400 }, (_, i) => documentOf('a', String(i).padStart(200, 'd'), String(round % 10))),
    });
    for (let round = 0; round < 160; round++) await applyAll(round);
    await teams.ok('b', 'PUT', 'document', documentOf('b', 0));
}));

test('rollbacks do not fill the store', () => withStore({ change_log_keep: 5 }, async (teams) => {
    await teams.ok('a', 'POST', 'apply', { secrets: secretsOf('x'.repeat(SECRET_SIZE)) });
    await fillWithDocuments(teams, 'a');
    // The apply does not grow the namespace, and undoing it keeps the document.
    const { error } = await fill(async (i) => {
        const { data } = await teams.ok('a', 'POST', 'apply', { secrets: secretsOf('x'), documents: [documentOf('a', `traded-${i}`)] });
        return teams.call('a', 'POST', 'rollback', { undo: data.revision });
    });
    assertError(error, OVER_SHARE);
    await teams.ok('b', 'PUT', 'document', documentOf('b', 0));
}));

test('a nearly full store can be restarted and restored', () => withStore({ change_log_keep: 5 }, async (teams) => {
    const { count } = await fillWithDocuments(teams, 'a');
    const backup = (await teams.call('root', 'GET', 'backup')).text;
    for (let i = 0; i < 3; i++) await teams.ok('a', 'DELETE', `document/a/c/${i}`);
    await teams.ok('b', 'PUT', 'document', documentOf('b', 0));

    await teams.gateway.stop();
    Object.assign(teams.gateway, { exit: undefined, log: '' });
    await teams.gateway.start();
    await teams.ok('root', 'POST', 'restore', backup);
    for (const id of [0, count - 1]) await teams.ok('a', 'GET', `document/a/c/${id}`);
    assert.equal((await teams.call('b', 'GET', 'document/b/c/0')).status, 404);
    assertError((await fill((i) => teams.call('a', 'PUT', 'document', documentOf('a', `more-${i}`)))).error, OVER_SHARE);
    await teams.ok('b', 'PUT', 'document', documentOf('b', 0));
}));
