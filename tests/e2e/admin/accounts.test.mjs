// Admin API users and tokens, and the permissions of each role.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { Gateway, until } from '../lib/gateway.mjs';

const HASH = '$2y$05$abcdefghijklmnopqrstuu7nFISH/8YdwlXD3lw69A4iBUf6fvWAW'; // Hello world!
const basic = (user, password) => ({ Authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` });
const bearer = (token) => ({ Authorization: `Bearer ${token}` });
const ROOT = basic('root', 'Hello world!');

let gateway;
before(async () => {
    gateway = await new Gateway({ workers: 1, admin: { auth_method: 'basic', basic_auth: { users: [{ username: 'root', password: HASH }] } } }).start();
    for (const name of ['shop', 'billing']) await ok(ROOT, 'PUT', 'namespace', { name });
    for (const namespace of ['shop', 'billing', 'default']) {
        await ok(ROOT, 'PUT', 'service', { name: 's', namespace, urls: ['http://127.0.0.1:1'] });
        await ok(ROOT, 'PUT', 'secret', { name: 'key', namespace, data: `of ${namespace}` });
        await ok(ROOT, 'PUT', 'collection', { name: 'c', namespace });
        await ok(ROOT, 'PUT', 'document', { id: '1', collection: 'c', namespace, data: 1 });
    }
});
after(() => gateway?.remove());

const call = (headers, method, path, body) => gateway.admin(method, path.startsWith('/') ? path : `/api/v1/${path}`, body, { headers });
async function ok(headers, method, path, body) {
    const response = await call(headers, method, path, body);
    assert.ok(response.status < 300, `${method} ${path}: ${response.status} ${response.text}`);
    return response.json;
}
async function rejected(headers, method, path, body, message = coded('role_required')) {
    const response = await call(headers, method, path, body);
    assert.equal(response.status, 403, `${method} ${path}: ${response.text}`);
    assertError(response, message);
}
const user = async (name, roles) => {
    await ok(ROOT, 'PUT', 'user', { name, password: `of ${name}`, roles });
    return basic(name, `of ${name}`);
};

test('users of any role change their own password and keep their roles', async () => {
    const old = await user('gil', 'shop:viewer');
    const change = (headers, body) => call(headers, 'PUT', 'whoami/password', body);
    const body = { oldPassword: 'of gil', password: 'another one' };
    for (const [headers, sent, status, error] of [
        [old, { ...body, oldPassword: 'another one' }, 403, coded('old_password_invalid', 'oldPassword')],
        [old, { ...body, password: '' }, 400, invalid('password', 'invalid_value')],
        [old, { ...body, roles: 'admin' }, 400, invalid('roles', 'unknown_field', 'oldPassword', 'password')],
        [old, { password: 'x' }, 400, invalid('oldPassword', 'required')],
        [ROOT, body, 403, coded('password_not_changeable', 'password')],
        [bearer((await ok(ROOT, 'PUT', 'token/gil', { roles: 'admin' })).data.token), body, 403, coded('password_not_changeable', 'users', 'password')],
    ]) {
        const response = await change(headers, sent);
        assert.equal(response.status, status, response.text);
        assertError(response, error);
    }
    const changed = await change(old, body);
    assert.equal(changed.status, 200, changed.text);
    assert.deepEqual([changed.json.data.password, changed.json.data.roles], ['**redacted**', { shop: 'viewer' }]);
    assert.equal((await call(old, 'GET', 'whoami')).status, 401);
    assert.deepEqual((await ok(basic('gil', 'another one'), 'GET', 'whoami')).data.roles, { shop: 'viewer' });
    const [last] = (await ok(ROOT, 'GET', 'history?resource=user&name=gil&limit=1')).data;
    assert.equal(last.author, 'gil');
    for (const path of ['user/gil', 'token/gil']) await ok(ROOT, 'DELETE', path);
});

test('a user is created, updated and deleted, and only the password hash is stored', async () => {
    const made = await call(ROOT, 'PUT', 'user/ada', { password: 'first one', roles: 'viewer', tags: ['team-a'] });
    assert.equal(made.status, 201, made.text);
    assert.deepEqual({ ...made.json.data, createdAt: '', updatedAt: '' }, { name: 'ada', password: '**redacted**', roles: { '*': 'viewer' }, createdAt: '', updatedAt: '', tags: ['team-a'] });
    assert.deepEqual((await ok(basic('ada', 'first one'), 'GET', 'whoami')).data, { author: 'ada', authenticated: true, roles: { '*': 'viewer' } });

    // An equivalent PUT changes nothing.
    const etag = (await call(ROOT, 'GET', 'user/ada')).headers.etag;
    const again = await call(ROOT, 'PUT', 'user', { name: 'ada', password: 'first one', roles: { '*': 'viewer' }, tags: ['team-a'] });
    assert.equal(again.status, 200);
    assert.equal(again.headers.etag, etag);

    assert.deepEqual((await ok(ROOT, 'PATCH', 'user/ada', { roles: { shop: 'editor' } })).data.roles, { shop: 'editor', '*': 'viewer' });
    assert.equal((await call(basic('ada', 'first one'), 'GET', 'whoami')).json.data.roles.shop, 'editor');
    await ok(ROOT, 'PATCH', 'user/ada', { password: 'second one' });
    assert.equal((await call(basic('ada', 'first one'), 'GET', 'whoami')).status, 401);
    assert.equal((await call(basic('ada', 'second one'), 'GET', 'whoami')).status, 200);
    await ok(ROOT, 'PATCH', 'user/ada', { password: HASH }); // a hash is stored unchanged
    assert.equal((await call(basic('ada', 'Hello world!'), 'GET', 'whoami')).status, 200);

    const list = await ok(ROOT, 'GET', 'user');
    assert.deepEqual([list.count, list.data[0].name, list.data[0].password], [1, 'ada', '**redacted**']);
    const history = await call(ROOT, 'GET', 'history?resource=user&name=ada');
    assert.deepEqual(history.json.data.map(({ author, changes }) => [author, changes[0].action, changes[0].fields?.map(({ path }) => path)]),
        [['root', 'update', ['password']], ['root', 'update', ['password']], ['root', 'update', ['roles']], ['root', 'create', undefined]]);
    for (const path of ['history', 'changelog', 'export', 'user'])
        assert.doesNotMatch((await call(ROOT, 'GET', path)).text, /\$y\$|\$2y\$/, path);
    await ok(ROOT, 'DELETE', 'user/ada');
    assert.equal((await call(basic('ada', 'Hello world!'), 'GET', 'whoami')).status, 401);
    assert.equal((await call(ROOT, 'GET', 'user/ada')).status, 404);
});

test('a token is shown once, expires, and records its last use', async () => {
    const made = await ok(ROOT, 'PUT', 'token', { name: 'ci', roles: { shop: 'editor' }, expiresAt: '90d' });
    const { token } = made.data;
    assert.match(token, /^dgt_[\w-]{43}$/);
    const days = (Date.parse(made.data.expiresAt) - Date.now()) / 86400e3;
    assert.ok(days > 89.9 && days <= 90, made.data.expiresAt);
    const shown = await call(ROOT, 'GET', 'token/ci');
    assert.ok(!shown.text.includes(token.slice(4)) && !('token' in shown.json.data) && !('digest' in shown.json.data), shown.text);
    assert.equal(shown.json.data.lastUsedAt, undefined);

    for (const headers of [bearer(token), { 'X-DGate-Key': token }])
        assert.deepEqual((await ok(headers, 'GET', 'whoami')).data, { author: 'token:ci', authenticated: true, roles: { shop: 'editor' } });
    assert.equal((await call(bearer(`${token}x`), 'GET', 'whoami')).status, 401);
    assert.ok(Date.now() - Date.parse((await ok(ROOT, 'GET', 'token')).data[0].lastUsedAt) < 60e3);
    await ok(bearer(token), 'PATCH', 'service/shop/s', { retries: 1 });
    assert.equal((await ok(ROOT, 'GET', 'history?limit=1')).data[0].author, 'token:ci');

    // A change keeps the secret, and does not show it again.
    const changed = await ok(ROOT, 'PUT', 'token', { name: 'ci', roles: 'viewer' });
    assert.equal(changed.data.token, undefined);
    assert.deepEqual((await ok(bearer(token), 'GET', 'whoami')).data.roles, { '*': 'viewer' });
    await ok(ROOT, 'PATCH', 'token/ci', { expiresAt: '1s' });
    const late = await until('it has expired', async () => {
        const response = await call(bearer(token), 'GET', 'whoami');
        return response.status === 401 && response;
    });
    assert.equal(late.json.code, 'token_expired');
    await ok(ROOT, 'DELETE', 'token/ci');
    const other = await ok(ROOT, 'PUT', 'token', { name: 'ci', roles: 'viewer' });
    assert.notEqual(other.data.token, token);
    assert.equal(other.data.lastUsedAt, undefined);
    assert.equal((await call(bearer(token), 'GET', 'whoami')).status, 401);
});

test('viewers read everything but secrets, editors write in their namespaces, admins do the rest', async () => {
    const viewer = await user('vic', { '*': 'viewer' });
    const editor = await user('eve', { '*': 'viewer', shop: 'editor' });
    const owner = await user('olga', { shop: 'admin' });
    const admin = await user('amy', 'admin');
    const route = { name: 'r', paths: ['/r'], methods: ['GET'], service: 's' };

    for (const path of ['namespace', 'service?namespace=*', 'service/shop/s', 'document?collection=c&namespace=shop', 'document/shop/c/1', 'history', 'export', 'switched-off', 'service-health/shop/s', '/metrics', '/changelog', '/', '/healthz'])
        await ok(viewer, 'GET', path).catch(async (error) => assert.equal((await call(viewer, 'GET', path)).status, 200, error.message));
    await rejected(viewer, 'GET', 'secret', undefined, coded('role_required', 'editor', 'default', 'viewer'));
    await rejected(viewer, 'GET', 'secret/shop/key');
    assert.ok(!(await call(viewer, 'GET', 'export')).text.includes('secrets'));
    assert.ok(!(await call(viewer, 'GET', 'history')).text.includes('"secret"'));
    for (const [method, path, body] of [['PUT', 'route', route], ['PATCH', 'service/s', { retries: 5 }], ['DELETE', 'service/s'], ['DELETE', 'document?collection=c'], ['DELETE', 'switched-off/r'], ['PUT', 'namespace/new', {}], ['PATCH', 'secret/key', { tags: ['x'] }]])
        await rejected(viewer, method, path, body, coded('role_required', 'admin'));

    await ok(editor, 'PUT', 'route', { ...route, namespace: 'shop' });
    await ok(editor, 'GET', 'secret/shop/key');
    await ok(editor, 'PUT', 'secret/shop/key', { data: 'new' });
    await ok(editor, 'DELETE', 'route/shop/r');
    await rejected(editor, 'PUT', 'route', { ...route, namespace: 'billing' });
    await rejected(editor, 'PUT', 'route?namespace=billing', route);
    await rejected(editor, 'GET', 'secret?namespace=*');
    await rejected(editor, 'GET', 'secret/billing/key');
    await rejected(editor, 'PATCH', 'namespace/shop', { tags: ['x'] });

    await ok(owner, 'PATCH', 'namespace/shop', { tags: ['x'] });
    await rejected(owner, 'PUT', 'namespace/other', {});
    assert.deepEqual((await ok(owner, 'GET', 'namespace')).data.map(({ name }) => name), ['shop']);
    assert.deepEqual((await ok(owner, 'GET', 'namespace?limit=5')).count, 1);
    await rejected(owner, 'GET', 'service?namespace=*', undefined, coded('role_required', 'namespace'));
    await rejected(owner, 'GET', 'service');
    for (const path of ['logs', 'events?namespace=*']) await rejected(owner, 'GET', path, undefined, coded('role_required', 'namespaces', 'admin', 'namespace'));
    for (const path of ['/metrics', 'stats', 'user', 'backup']) await rejected(owner, 'GET', path, undefined, coded('role_required', 'namespaces', 'admin'));
    await ok(owner, 'GET', 'logs?namespace=shop');
    await rejected(owner, 'GET', 'logs?namespace=billing');
    await ok(owner, 'GET', 'service?namespace=shop');
    await rejected(owner, 'GET', 'history');
    await ok(owner, 'GET', 'history?namespace=shop');
    await rejected(owner, 'GET', 'export');
    assert.match((await call(owner, 'GET', 'export?namespace=shop')).text, /"secrets"/);

    for (const who of [viewer, editor, owner])
        for (const [method, path, body] of [['GET', 'user'], ['GET', 'token'], ['GET', 'user/vic'], ['PUT', 'user', { name: 'x', password: 'x', roles: 'admin' }], ['PATCH', 'user/vic', { roles: 'admin' }], ['PUT', 'token', { name: 'x', roles: 'admin' }], ['DELETE', 'user/vic'], ['GET', 'changelog'], ['GET', 'history?resource=user']])
            if (path === 'history?resource=user' && who !== owner) assert.equal((await ok(who, method, path)).count, 0);
            else await rejected(who, method, path, body);
    await ok(admin, 'PUT', 'namespace/made', {});
    await ok(admin, 'DELETE', 'namespace/made');
    await ok(admin, 'PUT', 'token', { name: 'mine', roles: 'viewer' });
    await ok(admin, 'GET', 'changelog');
    await ok(admin, 'DELETE', 'user/vic');
    assert.equal((await call(viewer, 'GET', 'whoami')).status, 401);
});

test('events are filtered by the reader\'s permissions', async () => {
    const viewer = await user('vito', 'viewer');
    const [{ revision }] = (await ok(ROOT, 'GET', 'history?limit=1')).data;
    await ok(ROOT, 'PATCH', 'secret/shop/key', { tags: ['y'] });
    await ok(ROOT, 'PUT', 'token', { name: 'told', roles: 'viewer' });
    await ok(ROOT, 'PATCH', 'service/shop/s', { retries: 7 });
    const read = async (headers) => {
        const leaving = new AbortController();
        const url = `${gateway.adminUrl}/api/v1/events?topics=changes`;
        const { body } = await fetch(url, { headers: { ...headers, 'Last-Event-ID': `0-${revision}` }, signal: leaving.signal });
        let text = '';
        for await (const chunk of body) {
            text += Buffer.from(chunk).toString();
            if (text.includes('"service"')) break;
        }
        leaving.abort();
        return [...text.matchAll(/"resource":"(\w+)"/g)].map(([, kind]) => kind);
    };
    assert.deepEqual(await read(ROOT), ['secret', 'token', 'service']);
    assert.deepEqual(await read(viewer), ['service']);

    // A deleted user or an expired token gets no more events.
    const ends = async (headers, act) => {
        const { body } = await fetch(`${gateway.adminUrl}/api/v1/events`, { headers, signal: AbortSignal.timeout(15000) });
        await act();
        let last = '';
        for await (const chunk of body) last += Buffer.from(chunk).toString();
        assert.match(last, /event: end\ndata: \{"reason":"accounts"\}/);
    };
    await ends(viewer, () => ok(ROOT, 'DELETE', 'user/vito'));
    const { token } = (await ok(ROOT, 'PUT', 'token', { name: 'short', roles: 'viewer', expiresAt: new Date(Date.now() + 2000).toISOString() })).data;
    await ends(bearer(token), () => {});
});

test('plans, applies and rollbacks are authorized as a whole', async () => {
    const viewer = await user('vera', 'viewer');
    const editor = await user('ed', { shop: 'editor' });
    const service = (namespace, name, port) => ({ name, namespace, urls: [`http://127.0.0.1:${port}`] });
    const before = (await call(ROOT, 'GET', 'export')).text;

    // One resource in another namespace rejects the whole change.
    const two = { services: [service('shop', 'a', 1), service('billing', 'a', 1)] };
    await rejected(editor, 'POST', 'apply', two, coded('role_required', 'service', 'billing/a'));
    await rejected(editor, 'POST', 'plan', two, coded('role_required', 'service', 'billing/a'));
    await rejected(editor, 'POST', 'apply', { services: [service('shop', 'a', 1)], namespaces: [{ name: 'more' }] }, coded('role_required', 'namespace', 'more'));
    assert.equal((await call(ROOT, 'GET', 'export')).text, before);
    // Unchanged resources may be listed.
    const done = await ok(editor, 'POST', 'apply', { set: 'shop', services: [service('shop', 'a', 1)] });
    assert.equal(done.data.create, 1);
    await ok(ROOT, 'POST', 'apply', { set: 'both', services: [service('shop', 'b', 1), service('billing', 'b', 1)] });
    await rejected(editor, 'POST', 'apply', { set: 'both', prune: true, services: [service('shop', 'b', 1)] }, coded('role_required', 'prune', 'both'));

    // Viewers can plan, but a plan reveals nothing about secrets.
    assert.equal((await ok(viewer, 'POST', 'plan', { services: [service('shop', 'a', 2)] })).data.update, 1);
    await rejected(viewer, 'POST', 'plan', { secrets: [{ name: 'key', namespace: 'billing', data: 'of billing' }] }, coded('role_required', 'secret', 'billing/key'));
    await rejected(viewer, 'POST', 'apply', { services: [service('shop', 'a', 2)] });

    // A file without the secrets of a set would delete them.
    await ok(ROOT, 'POST', 'apply', { set: 'both', takeOver: true, secrets: [{ name: 'ours', namespace: 'shop', data: 'x' }] });
    await rejected(viewer, 'GET', 'export?set=both', undefined, coded('role_required', 'export', 'both'));
    assert.match((await call(ROOT, 'GET', 'export?set=both')).text, /"ours"/);
    await ok(ROOT, 'DELETE', 'secret/shop/ours');
    await ok(ROOT, 'POST', 'apply', { set: 'both', services: [service('billing', 'b', 2)] });

    const [{ revision }] = (await ok(ROOT, 'GET', 'history?limit=1')).data;
    await rejected(editor, 'POST', 'rollback', { undo: revision }, coded('role_required', 'undo'));
    await rejected(viewer, 'POST', 'rollback', { undo: revision });
    await ok(ROOT, 'POST', 'rollback', { undo: revision });
    const own = (await ok(editor, 'GET', 'history?namespace=shop&author=ed&limit=1')).data[0].revision;
    await ok(editor, 'POST', 'rollback', { undo: own });
});

test('a rollback does not restore users or their earlier state', async () => {
    const [{ revision }] = (await ok(ROOT, 'GET', 'history?limit=1')).data;
    await user('gone', 'admin');
    await ok(ROOT, 'DELETE', 'user/gone');
    const [last] = (await ok(ROOT, 'GET', 'history?limit=1')).data;
    const undo = await call(ROOT, 'POST', 'rollback', { undo: last.revision });
    assert.equal(undo.status, 400, undo.text);
    assertError(undo, invalid('user gone', 'invalid_value', 'users'));
    await ok(ROOT, 'POST', 'rollback', { to: revision });
    assert.equal((await call(ROOT, 'GET', 'user/gone')).status, 404);
});

test('invalid input lists the allowed values and changes nothing', async () => {
    const count = (await ok(ROOT, 'GET', '/changelog')).count;
    for (const [kind, body, message] of [
        ['user', { name: 'x', roles: 'viewer' }, invalid('password', 'required')],
        ['user', { name: 'x', password: 'x' }, invalid('roles', 'required')],
        ['user', { name: 'x', password: 'x', roles: 'boss' }, invalid('roles', 'invalid_value', 'admin', 'viewer', '"boss"')],
        ['user', { name: 'x', password: 'x', roles: {} }, invalid('roles', 'invalid_value')],
        ['user', { name: 'x', password: 'x', roles: ['admin'] }, invalid('roles', 'invalid_value')],
        ['user', { name: 'x', password: 'x', roles: { shop: 1 } }, invalid('roles', 'invalid_value', 'shop', 'admin', 'viewer')],
        ['user', { name: 'x', password: 'x', roles: { '*': 'admin', shop: 'viewer' } }, invalid('roles', 'invalid_value', 'roles')],
        ['user', { name: 'x', password: 'a\nb', roles: 'viewer' }, invalid('password', 'invalid_value')],
        ...['$apr1$salt$0123456789012345678901', '$argon2id$v=19$m=65536,t=3,p=4$c2FsdA$aGFzaA', HASH.replace('$05$', '$15$'), HASH.slice(0, -1)]
            .map((password) => ['user', { name: 'x', password, roles: 'viewer' }, invalid('password', 'invalid_value', 'hash')]),
        ['user', { name: 'x', password: '**redacted**', roles: 'viewer' }, invalid('password', 'invalid_value')],
        ['user', { name: 'a:b', password: 'x', roles: 'viewer' }, invalid('name', 'invalid_value')],
        ['user', { name: 'root', password: 'x', roles: 'viewer' }, invalid('name', 'invalid_value', 'user')],
        ['user', { name: 'x', password: 'x', role: 'viewer' }, invalid('role', 'unknown_field', 'roles')],
        ['token', { name: 'x', roles: 'viewer', expiresAt: 'soon' }, invalid('expiresAt', 'invalid_value')],
        ['token', { name: 'x', roles: 'viewer', expiresAt: '2020-01-01' }, invalid('expiresAt', 'invalid_value')],
        ['token', { name: 'x', roles: 'viewer', digest: 'x' }, invalid('digest', 'unknown_field')],
    ]) {
        const response = await call(ROOT, 'PUT', kind, body);
        assert.equal(response.status, 400, response.text);
        assertError(response, message);
    }
    const listed = await call(ROOT, 'POST', 'apply', { users: [{ name: 'x', password: 'x', roles: 'admin' }] });
    assert.equal(listed.status, 400);
    assertError(listed, coded('validation_failed', 'users'));
    assert.equal((await ok(ROOT, 'GET', '/changelog')).count, count);
    assert.deepEqual((await ok(ROOT, 'PUT', 'user', { name: 'x', password: 'x', roles: { shpo: 'viewer' } })).warnings, ['namespace not found: shpo']);
});

test('accounts survive a restart, and are not required without auth_method', async () => {
    const { token } = (await ok(ROOT, 'PUT', 'token', { name: 'stays', roles: 'viewer' })).data;
    const ida = await user('ida', 'editor');
    await ok(bearer(token), 'GET', 'whoami');
    const { dir, config } = gateway;
    await gateway.stop();
    gateway = await new Gateway(config, { dir }).start();
    assert.equal((await ok(bearer(token), 'GET', 'whoami')).data.author, 'token:stays');
    assert.deepEqual((await ok(ida, 'GET', 'whoami')).data.roles, { '*': 'editor' });
    assert.ok((await ok(ROOT, 'GET', 'token/stays')).data.lastUsedAt);
    await gateway.stop();
    gateway = await new Gateway({ ...config, admin: {} }, { dir }).start();
    gateway.ownsDir = true;
    assert.deepEqual((await ok({}, 'GET', 'whoami')).data, { author: '', authenticated: false, roles: { '*': 'admin' } });
    assert.equal((await ok({}, 'GET', 'user/ida')).data.roles['*'], 'editor');
});
