// The admin API reveals nothing that the caller may not read.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { assertError, coded } from '../lib/errors.mjs';
import { statusOf, Teams } from '../lib/teams.mjs';

let t;
before(async () => {
    t = await Teams.start({ viewerA: 'a:viewer', editorA: 'a:editor', editorB: 'b:editor', viewerAll: '*:viewer' });
    for (const name of ['a', 'b', 'hidden-namespace']) await t.ok('root', 'PUT', 'namespace', { name });
    await t.ok('editorB', 'POST', 'apply?namespace=b', { set: 'prod', secrets: [{ name: 'hidden-secret', data: 'x' }], collections: [{ name: 'hidden-public' }] });
    await t.ok('editorB', 'PUT', 'collection/b/hidden-private', { visibility: 'private' });
    await t.ok('editorA', 'PUT', 'secret/a/hidden-own', { data: 'x'.repeat(32) });
    await t.ok('editorA', 'POST', 'apply?namespace=a', {
        set: 'keys', collections: [{ name: 'keys', visibility: 'private' }], documents: [{ id: 'hidden-id', collection: 'keys', data: { pin: 1234 } }],
    });
});
after(() => t?.remove());

const lastRevision = async () => (await t.ok('root', 'GET', 'history?limit=1')).data[0].revision;

// Requests each name; all must be rejected alike.
async function sameRejection(who, names, requestOf) {
    const errors = [];
    for (const name of names) errors.push((await t.forbidden(who, ...requestOf(name))).replaceAll(name, 'NAME'));
    assert.equal(new Set(errors).size, 1, errors.join('\n'));
}

test('rollbacks name nothing that the caller may not read', async () => {
    await t.ok('editorB', 'PATCH', 'secret/b/hidden-secret', { tags: ['changed again'] });
    await t.ok('root', 'PUT', 'token/hidden-token', { roles: 'b:viewer' });
    const last = await lastRevision();
    const rejections = new Set();
    for (let revision = 1; revision <= last; revision++) {
        for (const [path, body] of [['rollback', { undo: revision }], ['rollback', { to: revision }], ['rollback?namespace=a', { to: revision }], ['rollback?namespace=b', { to: revision }]]) {
            const response = await t.call('viewerA', 'POST', path, { ...body, onlyPlan: true });
            assert.doesNotMatch(response.text, /hidden|tokens/, `${path} ${JSON.stringify(body)}`);
            if (body.to && !path.endsWith('=a')) rejections.add(`${path} ${response.text}`);
        }
        assert.doesNotMatch((await t.call('viewerAll', 'POST', 'rollback', { undo: revision, onlyPlan: true })).text, /hidden-(secret|own|id|token)/);
    }
    assert.equal(rejections.size, 2, [...rejections].join('\n'));
});

test('plans, exports and credentials reveal nothing about another namespace', async () => {
    await sameRejection('editorA', ['hidden-secret', 'absent'], (name) => ['POST', 'plan?namespace=b', { secrets: [{ name }] }]);
    await sameRejection('editorA', ['hidden-secret', 'absent'], (name) => ['POST', 'apply?namespace=b', { secrets: [{ name }], routes: [{}] }]);
    await sameRejection('editorA', ['hidden-public', 'hidden-private', 'absent'], (collection) => ['POST', 'credential', { namespace: 'b', collection, caller: 'x' }]);
    await sameRejection('editorA', ['hidden-namespace', 'absent'], (name) => ['GET', `export?namespace=${name}`]);
    assert.doesNotMatch(await t.forbidden('editorA', 'GET', 'export'), /hidden/);
    assert.doesNotMatch(await t.forbidden('viewerA', 'POST', 'plan', { set: 'prod', prune: true, allowEmpty: true }), /hidden/);
    assert.doesNotMatch(await t.forbidden('viewerAll', 'GET', 'export?set=prod'), /hidden/);
    for (const set of ['prod', 'absent']) assertError(await t.call('editorA', 'GET', `export?set=${set}`), coded('not_found', set));
});

test('a namespace in the body is authorized before the body is validated', async () => {
    await t.forbidden('editorA', 'PUT', 'route', { name: 'x', namespace: 'b', paths: 5 });
    await t.forbidden('editorA', 'PUT', 'document', { namespace: 'b', unknown: 5 });
    for (const path of ['route', 'document', 'namespace']) {
        const raw = await t.begin('viewerA', 'PUT', path, 1000);
        assert.equal(await statusOf(raw), 403);
        raw.close();
    }
});

test('a viewer learns nothing about private documents', async () => {
    const plan = (id, data) => ['POST', 'plan?namespace=a', { documents: [{ id, collection: 'keys', data }] }];
    await sameRejection('viewerA', ['hidden-id', 'absent'], (id) => plan(id));
    assert.equal(await t.forbidden('viewerA', ...plan('hidden-id', { pin: 1234 })), await t.forbidden('viewerA', ...plan('hidden-id', { pin: 1 })));
    assert.equal((await t.ok('editorA', ...plan('hidden-id', { pin: 1234 }))).data.unchanged, 1);
    assert.doesNotMatch(await t.forbidden('viewerA', 'GET', 'export?set=keys'), /hidden/);
    assert.doesNotMatch(await t.forbidden('viewerA', 'POST', 'plan', { set: 'keys', prune: true, allowEmpty: true }), /hidden/);
    // A collection that is yet to be made has no secrets.
    await t.ok('viewerA', 'POST', 'plan?namespace=a', { collections: [{ name: 'new' }], documents: [{ id: '1', collection: 'new', data: 1 }] });
});

test('history and events show the ids of private documents to editors only', async () => {
    await t.ok('editorA', 'PUT', 'collection/a/last', {});
    for (const [who, sees] of [['viewerA', false], ['editorA', true]]) {
        assert.equal((await t.call(who, 'GET', 'history?namespace=a')).text.includes('hidden-id'), sees);
        assert.equal((await t.ok(who, 'GET', 'history?namespace=a&name=hidden-id')).count, sees ? 1 : 0);
        const raw = await t.begin(who, 'GET', 'events?namespace=a&topics=changes', 0, { 'Last-Event-ID': '0-0' });
        await raw.see(/"last"/);
        raw.close();
        assert.equal(raw.text.includes('hidden-id'), sees);
    }
});

test('a viewer cannot look for secrets with a plan', async () => {
    const route = (secret, paths = ['/guarded']) => ({ name: 'guarded', paths, methods: ['GET'], policies: { auth: { jwt: { issuer: 'me', audience: 'api', secret } } } });
    await sameRejection('viewerA', ['hidden-own', 'absent'], (name) => ['POST', 'plan?namespace=a', { routes: [route(name)] }]);
    // Names that a stored route uses are already visible.
    await t.ok('editorA', 'PUT', 'route?namespace=a', route('hidden-own'));
    assert.equal((await t.ok('viewerA', 'POST', 'plan?namespace=a', { routes: [route('hidden-own', ['/moved'])] })).data.update, 1);
});

test('the change hash of all but global admins does not cover secrets', async () => {
    const hashes = async (who) => [(await t.ok(who, 'GET', '/changelog')).hash, (await t.call(who, 'GET', '/')).headers['x-dgate-changehash']];
    const [own, inHeader] = await hashes('viewerA');
    assert.equal(BigInt(inHeader).toString(36), own);
    assert.deepEqual(await hashes('viewerAll'), [own, inHeader]);
    assert.notEqual((await hashes('root'))[0], own);
    await t.ok('editorB', 'PUT', 'secret/b/other', { data: 'x' });
    assert.notEqual((await hashes('viewerA'))[0], own);
});

test('joining a set needs the role for its members', async () => {
    const ofB = { set: 'prod', prune: true, secrets: [{ name: 'hidden-secret' }], collections: [{ name: 'hidden-public' }] };
    for (const [path, more] of [['plan', {}], ['apply', {}], ['apply', { takeOver: true }]]) {
        const error = await t.forbidden('editorA', 'POST', `${path}?namespace=a`, { set: 'prod', collections: [{ name: 'keys', visibility: 'private' }], ...more });
        assert.match(error, /^to join the set prod needs the role for all its members/);
    }
    await t.ok('editorB', 'POST', 'apply?namespace=b', ofB);
    await t.ok('editorB', 'GET', 'export?set=prod');

    // Editors add to a set that has their namespace, and update their part of a shared set.
    await t.ok('root', 'POST', 'apply?namespace=a', { set: 'whole', namespaces: [{ name: 'a' }] });
    await t.ok('editorA', 'POST', 'apply?namespace=a', { set: 'whole', prune: true, namespaces: [{ name: 'a' }], collections: [{ name: 'added' }] });
    await t.ok('root', 'POST', 'apply', { set: 'shared', collections: [{ name: 's', namespace: 'a' }, { name: 's', namespace: 'b' }] });
    await t.ok('editorA', 'POST', 'apply?namespace=a', { set: 'shared', collections: [{ name: 's', tags: ['mine'] }] });
});

test('an idempotent replay needs the role too', async () => {
    await t.token('mover', 'a:editor');
    const request = ['PATCH', 'collection', { name: 'keys', namespace: 'a' }, { 'Idempotency-Key': 'one' }];
    await t.ok('mover', ...request);
    await t.ok('root', 'PATCH', 'token/mover', { roles: 'b:editor' });
    await t.forbidden('mover', ...request);
});

test('an account that is revoked while it sends the body changes nothing', async () => {
    await t.token('leaver', 'a:editor');
    const raw = await t.begin('leaver', 'PUT', 'collection/a/late', 2, { Expect: '100-continue' });
    await raw.see(/100 Continue/);
    await t.ok('root', 'DELETE', 'token/leaver');
    await raw.send('{}').see(/HTTP\/1\.1 [2-5]\d\d/);
    raw.close();
    assert.match(raw.text, /HTTP\/1\.1 401/);
    assert.equal((await t.call('root', 'GET', 'collection/a/late')).status, 404);
});

test('modules cannot tell a collection of another namespace from none, unless it is public', async () => {
    await t.ok('root', 'PUT', 'module/default/look', { payloadRaw: `
        import { getCollection } from "dgate/state";
        const look = (name) => getCollection("b/" + name).catch((e) => e.message.replace(name, "NAME"));
        export const requestHandler = async () => Response.json([await look("hidden-private"), await look("hidden-public"), await look("absent")]);` });
    await t.ok('root', 'PUT', 'route/default/look', { paths: ['/look'], methods: ['GET'], modules: ['look'] });
    const [ofPrivate, ofDefault, ofAbsent] = (await t.gateway.proxy('/look')).json;
    assert.match(ofPrivate, /not public or not found/);
    assert.deepEqual([ofDefault, ofAbsent], [ofPrivate, ofPrivate]);
});

test("only an editor of the namespace sees or revokes a site's users", async () => {
    const collection = { name: 'site-auth:app', visibility: 'private' };
    const named = { delete: [{ resource: 'collection', namespace: 'a', name: collection.name }] };
    await t.ok('editorA', 'POST', 'apply?namespace=a', { collections: [collection] });
    await t.ok('editorA', 'POST', 'apply?namespace=a', { documents: [{ id: 'user:hidden', collection: collection.name, data: {} }] });
    const undo = await lastRevision();
    for (const who of ['viewerA', 'editorB']) {
        for (const body of [named, { collections: [{ ...collection, tags: ['empty'] }] }])
            assert.doesNotMatch(await t.forbidden(who, 'POST', 'plan?namespace=a', body), /hidden/);
        const { status, text } = await t.call(who, 'POST', 'rollback', { undo, dryRun: true });
        assert.equal(status, 400);
        assert.doesNotMatch(text, /hidden/);
    }
    assert.equal((await t.ok('editorA', 'POST', 'apply', named)).data.delete, 2);
});
