// Correct passwords wait for their turn, and a full queue rejects only the client that fills it.
import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import test from 'node:test';
import { until, withGateway } from '../lib/gateway.mjs';

const basic = (user, password) => ({ Authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` });
const list = (n, make) => Array.from({ length: n }, (_, i) => make(i));
const statuses = async (responses) => (await Promise.all(responses)).map(({ status }) => status);
const metric = async (gateway, name, options) => Number(new RegExp(`^${name} (\\d+)$`, 'm').exec((await gateway.admin('GET', '/metrics', undefined, options)).text)[1]);
const findings = async (gateway, options) => (await gateway.admin('GET', '/api/v1/doctor', undefined, options)).json.data.filter(({ check }) => check === 'password_queue_full');

async function addUsers(gateway, count, failures) {
    await gateway.put('collection', { name: 'users', visibility: 'private' });
    await gateway.module('ok', 'export const requestHandler = (ctx) => ctx.response().send("ok");');
    await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], modules: ['ok'], policies: { auth: { credentials: 'users', basic: {}, failures } } });
    const created = list(count, (i) => gateway.admin('POST', '/api/v1/credential', { collection: 'users', user: `u${i}`, password: `password ${i}` }));
    assert.deepEqual(await statuses(created), list(count, () => 201));
}

test('20 correct passwords at once pass on two workers, with one wrong password left', () => withGateway({ workers: 2 }, async (gateway) => {
    await addUsers(gateway, 20, 2);
    const send = (i, password) => gateway.proxy('/', { headers: basic(`u${i}`, password) });
    assert.equal((await send(0, 'wrong')).status, 401);
    assert.deepEqual(await statuses(list(20, (i) => send(i, `password ${i}`))), list(20, () => 200));
    const guesses = await statuses(list(20, (i) => send(i, 'wrong')));
    assert.ok(guesses.filter((status) => status === 429).length >= 17, guesses.join()); // one more guess every 30 s
    assert.deepEqual([...new Set(guesses)].sort(), [401, 429]);
}));

// Sends guesses until one gets 503, and returns that response. The others stay until the signal aborts.
async function fill(send) {
    let full;
    for (let i = 0; i < 600; i++) send(`guess ${i}`).then((response) => response.status === 503 && (full = response), () => {});
    return until('the queue is full', () => full);
}

function leaving(t) {
    const controller = new AbortController();
    setMaxListeners(0, controller.signal);
    t.after(() => controller.abort());
    return controller;
}

test('a full queue of the proxy has a code, a metric and a finding, and serves other addresses', (t) => withGateway({ workers: 1 }, async (gateway) => {
    await addUsers(gateway, 2, 100000);
    const flood = leaving(t);
    assert.deepEqual(await findings(gateway), []);
    const full = await fill((password) => gateway.proxy('/', { headers: basic('u0', password), localAddress: '127.0.0.2', signal: flood.signal }));
    assert.deepEqual([full.json.code, full.headers['retry-after']], ['auth_busy', '1']);
    assert.equal((await gateway.proxy('/', { headers: basic('u0', 'password 0') })).status, 200);
    flood.abort();
    assert.ok((await metric(gateway, 'dgate_password_queue_full_total')) > 0);
    assert.match(JSON.stringify(await findings(gateway)), /the proxy's password queue was full/);
    assert.equal((await gateway.proxy('/', { headers: basic('u1', 'password 1'), localAddress: '127.0.0.2' })).status, 200);
}));

test('the admin API admits 20 users after failed logins, and reports a full queue', (t) => {
    const users = list(21, (i) => ({ username: `u${i}`, password: `password ${i}` }));
    return withGateway({ workers: 1, admin: { auth_method: 'basic', basic_auth: { users } } }, async (gateway) => {
        const send = (i, password, more) => gateway.admin('GET', '/changelog', undefined, { headers: basic(`u${i}`, password), ...more });
        for (let i = 0; i < 4; i++) assert.equal((await send(0, 'wrong')).status, 401);
        assert.deepEqual(await statuses(list(20, (i) => send(i, `password ${i}`))), list(20, () => 200));
        const flood = leaving(t);
        const full = await fill((password) => send(0, password, { localAddress: '127.0.0.2', signal: flood.signal }));
        assert.equal(full.json.code, 'busy');
        assert.equal((await send(20, 'password 20')).status, 200);
        flood.abort();
        const admin = { headers: basic('u20', 'password 20') };
        assert.ok((await metric(gateway, 'dgate_admin_password_queue_full_total', admin)) > 0);
        assert.match(JSON.stringify(await findings(gateway, admin)), /the admin API's password queue was full/);
    });
});
