// Users and keys in sites, and what a reload, apply and a rollback revoke or close.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { settled, withServers } from '../lib/cluster.mjs';
import { dgate, startDev } from '../lib/dgate.mjs';
import { freePort, request, temporaryDirectory, until, withGateway } from '../lib/gateway.mjs';

const host = 'app.localhost';
const NAMES = ['ann', 'bob', 'ci', 'cd'];
const hash = (password) => `{SHA}${createHash('sha1').update(password).digest('base64')}`;
const key = (name) => `secret-key-0123456789-${name}`;
const users = (...names) => Object.fromEntries(names.map((name) => [name, hash(name)]));
const keys = (...names) => Object.fromEntries(names.map((name) => [name, key(name)]));
const site = (settings) => ({ [`http://${host}`]: { respond: 'ok', ...settings } });
const guarded = (auth) => site({ auth: { failures: 1000, ...auth } });
const ALL = guarded({ users: users('ann', 'bob'), keys: keys('ci', 'cd') });
const HALF = guarded({ users: users('ann'), keys: keys('ci') });
const login = (name, password = name) => ({ host, authorization: `Basic ${btoa(`${name}:${password}`)}` });
const status = async (gateway, path, headers = { host }) => (await gateway.proxy(path, { headers })).status;
const names = async (gateway, kind) => (await gateway.admin('GET', `/api/v1/${kind}`)).json.data.map(({ name }) => name);

async function admitted(gateway) {
    const statuses = await Promise.all(NAMES.map((name) => status(gateway, '/', name.startsWith('c') ? { host, 'x-api-key': key(name) } : login(name))));
    return NAMES.filter((_, i) => statuses[i] === 200).join(' ');
}

function hidden(text) {
    assert.doesNotMatch(text, /secret-|\{SHA\}|key:[\w-]{20}/);
    return text;
}

function output(result, expected = 0) {
    assert.equal(result.status, expected, result.stderr);
    return hidden(result.stdout + result.stderr);
}

const run = async (gateway, line, input, expected) => output(await cli(gateway.adminUrl, line.trim().split(' '), { input }), expected);
const apply = (gateway, sites, options = '') => run(gateway, `apply -f - ${options}`, JSON.stringify({ sites }));
const revision = (text) => /applied: revision (\d+)/.exec(text)[1];

async function reload(gateway, sites, expected) {
    gateway.config.sites = sites;
    writeFileSync(gateway.file, JSON.stringify(gateway.config));
    return output(await dgate(gateway.dir, ['reload', '-c', gateway.file]), expected);
}

function folder(t) {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true, force: true }));
    return dir;
}

for (const proxy of [{}, { init_set: 'file' }]) {
    test(`a reload and a restart revoke deleted lines, with ${JSON.stringify(proxy)}`, () => withServers(async (servers) => {
        let gateway = await servers.start({ proxy, sites: ALL });
        assert.equal(await admitted(gateway), 'ann bob ci cd');
        const said = await reload(gateway, HALF);
        assert.match(said, /deleted document \S+\/key:cd,/);
        assert.doesNotMatch(said, /remain/);
        assert.equal(await admitted(gateway), 'ann ci');

        for (const name of ['ann', 'bob']) await gateway.put('document', { collection: `site-auth:${host}`, id: `user:${name}`, data: { password: hash('bob') } });
        await reload(gateway, HALF);
        assert.equal(await admitted(gateway), 'ann ci', 'the file undoes what others wrote');
        await reload(gateway, ALL);
        assert.equal(await admitted(gateway), 'ann bob ci cd');
        await gateway.stop();
        hidden(gateway.log);

        gateway = await servers.restart(gateway, { sites: guarded({ users: null, keys: keys('cd') }) });
        assert.equal(await admitted(gateway), 'cd');
        await reload(gateway, {});
        assert.deepEqual(await names(gateway, 'collection'), []);
    }));
}

test('apply revokes deleted lines and blocks', () => withGateway({ workers: 1 }, async (gateway) => {
    for (const options of ['', '--set s', '--set s --exact', '--set s --prune']) {
        await apply(gateway, ALL, options.includes('exact') ? options : '');
        assert.match(await run(gateway, `diff -f - -o json ${options}`, JSON.stringify({ sites: HALF }), 1), /"key:cd"/);
        assert.doesNotMatch(await apply(gateway, HALF, options), /warning: document/);
        assert.equal(await admitted(gateway), 'ann ci');
        await apply(gateway, guarded({ users: {} }), options);
        assert.equal(await admitted(gateway), '');
        await apply(gateway, HALF, options);
        assert.match(await run(gateway, 'apply -f -', await run(gateway, 'export')), /0 to delete/);
        await apply(gateway, { [`http://${host}`]: `127.0.0.1:${gateway.proxyPort}` }, options);
        assert.deepEqual(await names(gateway, 'collection'), []);
    }
    assert.match(await run(gateway, 'history'), /key:ci/);
    assert.match(hidden((await gateway.admin('GET', '/api/v1/changelog')).text), /key:ci/);
}));

test('a rollback removes added credentials, and only names revoked ones', () => withGateway({ workers: 1 }, async (gateway) => {
    const open = revision(await apply(gateway, site()));
    const half = revision(await apply(gateway, HALF));
    const added = revision(await apply(gateway, guarded({ users: users('ann', 'bob'), keys: keys('ci') })));
    await apply(gateway, ALL);
    await run(gateway, `revert ${added}`);
    assert.equal(await admitted(gateway), 'ann ci cd');

    const revoked = revision(await apply(gateway, guarded({ users: { ann: hash('new') }, keys: keys('cd') })));
    for (const [command, left] of [[`revert ${revoked}`, 'cd'], [`rollback --to ${half}`, '']]) {
        const said = await run(gateway, command);
        assert.equal(said.match(/key:ci was revoked, and is not restored/g).length, 1);
        assert.match(said, /user:ann was replaced/);
        assert.equal(await admitted(gateway), left);
        assert.equal(await status(gateway, '/', login('ann', 'new')), 200);
    }
    const removed = revision(await run(gateway, `rollback --to ${open}`));
    assert.deepEqual(await names(gateway, 'collection'), []);
    assert.match(await run(gateway, `revert ${removed}`), /user:ann was revoked/);
    assert.equal(await status(gateway, '/', login('ann', 'new')), 401);
}));

test('apply closes the removed paths of a site with direct guards', () => withGateway({ workers: 1 }, async (gateway) => {
    const admin = { '/admin/**': { auth: { users: users('ann') } } };
    const policies = { respond: { text: 'old' } };
    await apply(gateway, site({ respond: undefined, policies, '/admin/old/**': { policies } }));
    await gateway.put('route', { name: `${host}_theirs`, hosts: [host], paths: ['/other'], policies: { respond: { status: 204 } } });
    await apply(gateway, site(admin));
    assert.equal(await status(gateway, '/admin/old/a'), 401);

    const open = { '/admin/a': { auth: false }, '/admin/b': { name: 'probe', auth: false }, '/admin/c/**': [{ methods: ['GET'], auth: false }] };
    const statuses = () => Promise.all(['/admin/a', '/admin/b', '/admin/c/d', '/other'].map((path) => status(gateway, path)));
    for (const [options, name] of [[''], ['', 'shop'], ['--set s', 'shop']]) {
        await apply(gateway, site({ name, ...admin, ...open }));
        assert.deepEqual(await statuses(), [200, 200, 200, 204]);
        await apply(gateway, site({ name, ...admin }), options);
        assert.deepEqual(await statuses(), [401, 401, 401, 204]);
    }
    await apply(gateway, site({ name: 'shop', ...admin, ...open }), '--set s');
    assert.match(await run(gateway, 'apply -f - --set t --adopt', JSON.stringify({ sites: site({ name: 'shop', ...admin }) }), 1), /belongs to the set s/);
    for (const bad of ['probe', [{ resource: 'user', namespace: 'default', name: 'a' }], [{ resource: 'route', namespace: 'default', name: '' }]])
        assert.equal((await gateway.admin('POST', '/api/v1/apply', { delete: bad })).status, 400);
}));

test('apply closes a removed path on every address of its site', async () => {
    const ports = [await freePort(), await freePort(), await freePort()];
    const addresses = [`http://${host}, http://www.localhost, http://b.localhost:${ports[0]}`, `:${ports[1]}, :${ports[2]}`];
    const sites = (paths) => Object.fromEntries(addresses.map((address) => [address, { respond: 'ok', auth: { users: users('ann') }, ...paths }]));
    await withGateway({ workers: 1, proxy: { listener_ports: ports.map(String) } }, async (gateway) => {
        await apply(gateway, sites({ '/health': { auth: false }, '/hooks/**': { auth: false } }));
        assert.match(await apply(gateway, sites()), / 8 to delete/);
        assert.doesNotMatch(String(await names(gateway, 'route')), /health|hooks/);
    });
});

test('errors give the fix, and show no secret', async (t) => {
    const dir = folder(t);
    mkdirSync(join(dir, 'public'));
    writeFileSync(join(dir, 'public/users'), `ann:${hash('ann')}\n`);
    writeFileSync(join(dir, 'plain'), '# staff\nann:secret-1\n');
    for (const [sites, expected] of [
        [guarded({ users: { ann: 'secret-1' } }), /auth\.users\.ann: .*dgate hash-password/],
        [guarded({ users: { 'ann:secret-1': null } }), /entry 1/],
        [guarded({ users: ['ann:secret-1'] }), /expected a map such as/],
        [guarded({ usersFile: 'plain' }), /plain:2: .*dgate hash-password/],
        [guarded({ usersFile: 'missing' }), /cannot read/],
        [guarded({ usersFile: 'public/users', users: users('ann') }), /given twice/],
        [guarded({ keys: { ci: 'secret-1' } }), /at least 20 characters/],
        [guarded({ keys: { [key('ci')]: 'ci' } }), /entry 1: needs CALLER: KEY/],
        [guarded({ keys: { ci: key('ci'), cd: key('ci') } }), /same key/],
        [guarded({ keys: keys('ci'), credentials: 'staff' }), /combined with credentials/],
        [guarded({ keys: keys('ci'), groups: ['staff'] }), /combined with groups/],
        [site({ policies: { auth: { users: users('ann') } } }), /write auth directly/],
        [site({ auth: { usersFile: 'public/users' }, '/files/**': './public' }), /overlaps \S+public\/users/],
    ]) {
        writeFileSync(join(dir, 'dgate.yaml'), JSON.stringify({ sites }));
        const result = await dgate(dir, ['check']);
        assert.notEqual(result.status, 0);
        assert.match(hidden(result.stdout + result.stderr), expected);
    }
});

test('dgate dev watches usersFile', async (t) => {
    const dir = folder(t);
    const write = (...all) => writeFileSync(join(dir, 'htpasswd'), all.map((name) => `${name}:${hash(name)}:comment\r\n`).join(''));
    write('ann', 'bob');
    writeFileSync(join(dir, 'dgate.yaml'), JSON.stringify({ sites: guarded({ usersFile: './htpasswd' }) }));
    const dev = await startDev(t, dir);
    assert.equal(await admitted({ proxy: dev.get }), 'ann bob');
    await dev.save(() => write('ann'));
    assert.equal(await admitted({ proxy: dev.get }), 'ann');
    hidden(dev.output);
});

test('a node that returns with an old file restores no revoked credential', () => withServers(async (servers) => {
    const first = await servers.node('first', undefined, { sites: ALL });
    let second = await servers.node('second', first, { sites: ALL });
    await settled([first, second]);
    assert.equal(await admitted(second), 'ann bob ci cd');
    await reload(first, HALF);
    await until('the second node revokes them', async () => (await admitted(second)) === 'ann ci');
    await second.stop();
    second = await servers.restart(second);
    await second.logged('key:cd is missing');
    await settled([first, second]);
    assert.deepEqual([await admitted(first), await admitted(second)], ['ann ci', 'ann ci']);
    await reload(second, guarded({ users: users('ann') }));
    await until('the first node revokes the key', async () => (await admitted(first)) === 'ann');
    hidden(first.log + second.log);
}));

test('apply closes a further address that the site no longer has', () => withGateway({ workers: 1 }, async (gateway) => {
    await apply(gateway, { [`http://${host}, :80`]: { respond: 'ok' } });
    assert.equal(await status(gateway, '/', { host: 'other' }), 200);
    await apply(gateway, HALF);
    assert.deepEqual([await status(gateway, '/'), await status(gateway, '/', { host: 'other' })], [401, 404]);
}));

test('an edit of a stale file restores no user, password or exception', () => withServers(async (servers) => {
    const stale = (more, ...added) => site({ auth: { failures: 1000, users: users('ann', 'bob'), keys: keys('ci', ...added) }, '/open': { auth: false }, ...more });
    const first = await servers.node('first', undefined, { sites: stale() });
    const second = await servers.node('second', first, { sites: stale() });
    await settled([first, second]);
    await reload(first, guarded({ users: { ann: hash('new') }, keys: keys('ci') }));
    await until('the second node revokes them', async () => (await admitted(second)) === 'ci');
    await settled([first, second]);

    assert.match(await reload(second, stale({ compress: true }, 'cd'), 1), /user:bob is missing: another node/);
    assert.deepEqual([await admitted(second), await status(second, '/open'), await status(second, '/', login('ann', 'new'))], ['ci cd', 401, 200]);
    await reload(second, stale({ name: 'renamed' }, 'cd'), 1);
    assert.deepEqual([await admitted(second), await status(second, '/open')], ['ci cd', 401]);

    await settled([first, second]);
    await reload(first, stale({ name: 'renamed' }, 'cd'));
    assert.deepEqual([await admitted(first), await status(first, '/open')], ['ann bob ci cd', 200], 'the lines are back in all files');
}));

test('an edit of a stale file weakens no guard of an existing route', () => withServers(async (servers) => {
    const auth = { users: users('ann') };
    const modules = [{ name: 'deny', payload: btoa('export const requestModifier = () => new Response("", { status: 403 });') }];
    const access = '127.0.0.0/8';
    const stale = { '/a/**': { auth }, '/a/open': { auth: false }, '/b': { access }, '/c': { access }, '/d': { cors: '*' }, '/e': { guard: false } };
    const fresh = { ...stale, '/a/open': { cors: '*' }, '/b': { access: '10.0.0.0/8' }, '/c': { access, guard: 'deny' }, '/d': { auth }, '/e': { guard: 'deny' } };
    const statuses = (node) => Promise.all(['/a/open', '/b', '/c', '/d', '/e'].map((path) => status(node, path)));
    const config = () => ({ modules, sites: site({ ...stale, compress: true }) });
    const first = await servers.node('first', undefined, config());
    const second = await servers.node('second', first, config());
    await settled([first, second]);
    await reload(first, site({ ...fresh, compress: true }));
    await until('the second node closes the paths', async () => (await status(second, '/b')) === 403);
    await settled([first, second]);

    for (const edit of [{ compress: true, headers: { a: 'b' } }, {}]) {
        assert.match(await reload(second, site({ ...stale, ...edit }), 1), /differs in .*policies\.auth.*: another node/);
        assert.deepEqual(await statuses(second), [401, 403, 403, 401, 403]);
    }
    await reload(second, site(fresh));
    await reload(second, site(stale));
    assert.deepEqual(await statuses(second), [200, 200, 200, 200, 200], 'an edit of the guards themselves applies');
}));

test('apply lets no site take a named path from another', () => withGateway({ workers: 1 }, async (gateway) => {
    const other = { 'http://b.test': { '/api/**': { name: 'api', respond: 'b' } } };
    await apply(gateway, site({ '/api/**': { name: 'api', auth: { users: users('ann') } } }), '--set s');
    assert.match(await run(gateway, 'apply -f -', JSON.stringify({ sites: other }), 1), /route default\/api already serves .* app\.localhost/);
    assert.equal(await status(gateway, '/api/a'), 401);
    await apply(gateway, other, '--set s --prune --dry-run');
    await apply(gateway, { ...HALF, ...other });
    assert.equal(await status(gateway, '/api/a', { host: 'b.test' }), 200);
}));

test('apply replaces a site whose addresses change', async () => {
    const port = await freePort();
    const [a, b, c, far, any] = ['http://a.test', 'http://b.test', 'http://c.test', `http://d.test:${port}`, ':80'];
    const before = { respond: 'ok', auth: { failures: 1000, users: users('ann', 'bob') }, '/open': { auth: false }, '/named': { name: 'probe', auth: false } };
    const after = { respond: 'ok', auth: { failures: 1000, users: users('ann') } };
    await withGateway({ workers: 1, proxy: { port: await freePort(), listener_ports: [String(port)] } }, async (gateway) => {
        const get = async (address, path, user) => {
            const headers = { ...(user && login(user)), host: address === any ? 'other' : new URL(address).hostname };
            return (await request(`http://127.0.0.1:${address === far ? port : gateway.proxyPort}${path}`, { headers })).status;
        };
        await apply(gateway, HALF);
        for (const { from, to, name } of [
            { from: [a, b], to: [b, a] },
            { from: [a, b], to: [c, b] },
            { from: [far, b], to: [b] },
            { from: [b, far], to: [far, b] },
            { from: [any, b], to: [b] },
            { from: [far, b], to: [b, far], name: 'shop' },
            { from: [b], to: [c], name: 'shop' },
        ]) {
            await apply(gateway, { [from.join()]: { name, ...before } });
            await apply(gateway, { [to.join()]: { name, ...after } });
            for (const address of [...from, ...to]) {
                const statuses = await Promise.all([get(address, '/', 'ann'), get(address, '/', 'bob'), get(address, '/open'), get(address, '/named')]);
                assert.deepEqual(statuses, to.includes(address) ? [200, 401, 401, 401] : [404, 404, 404, 404], `${address} after ${from} became ${to}`);
            }
            assert.equal((await names(gateway, 'collection')).length, 2);
        }
        assert.equal(await admitted(gateway), 'ann ci', 'another site stays');
        const rejected = (address) => run(gateway, 'apply -f -', JSON.stringify({ sites: { [address]: after } }), 1);
        assert.match(await rejected(`:${port}`), /already serves any host .*delete it/);
        assert.match(await rejected(`:${gateway.proxyPort}`), /write its address as :80/);
    });
});

test('apply removes the last direct setting of a site', () => withGateway({ workers: 1 }, async (gateway) => {
    const upstream = `127.0.0.1:${gateway.proxyPort}`;
    const sites = (settings) => ({ [`http://${host}`]: { upstream, ...settings } });
    await apply(gateway, sites());
    const plain = await run(gateway, 'export');
    for (const settings of [{ cors: '*', when: { headers: { a: 'b' } } }, { rateLimit: '1/1m', limitBy: 'header:a' }, { access: '10.0.0.0/8' }, { '/a': { compress: true } }]) {
        await apply(gateway, sites(settings));
        await apply(gateway, sites());
        assert.equal(await run(gateway, 'export'), plain);
    }
}));

test('apply rejects a new guard that a route without the tag would bypass', () => withGateway({ workers: 1 }, async (gateway) => {
    const policies = { respond: { text: 'old' } };
    const closed = site({ '/admin/**': { auth: { users: users('ann') } } });
    const probe = { name: 'probe', hosts: [host], paths: ['/admin/a'], policies };
    await run(gateway, 'apply -f - --set s', JSON.stringify({ routes: [probe], sites: { [`http://${host}`]: { '/admin/b': { policies } } } }));
    assert.match(await run(gateway, 'apply -f -', JSON.stringify({ sites: closed }), 1), /route default\/probe .* without the guard of \/admin/);
    await run(gateway, 'diff -f -', JSON.stringify({ sites: closed }), 6);
    await apply(gateway, closed, '--set s --prune --dry-run');
    await run(gateway, 'route delete probe');
    await apply(gateway, closed);
    assert.deepEqual([await status(gateway, '/admin/a'), await status(gateway, '/admin/b')], [401, 401]);

    const later = { name: 'later', hosts: [host], paths: ['/admin/c'], policies };
    assert.match((await gateway.admin('PUT', '/api/v1/route', later)).text, /gets 403, because it needs the auth/);
    await gateway.put('route', { ...later, policies: { ...policies, auth: false } });
    assert.match(await apply(gateway, site({ '/admin/**': { auth: { users: {} } } })), /still serves/, 'a later route blocks no revocation');
}));
