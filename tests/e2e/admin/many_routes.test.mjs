// Conflicts, exports and diagnoses among thousands of routes. The apply is staged, and large enough that the store is reopened.
import assert from 'node:assert/strict';
import test from 'node:test';
import { until, withGateway } from '../lib/gateway.mjs';

const COUNT = 7000;
const PATIENT = { timeout: 120000 };
const route = (name, path) => ({ name, paths: [path], methods: ['GET'], service: 'up' });

test('writes among thousands of routes are checked after an apply, an undo and a restart', () => withGateway({ workers: 1 }, async (gateway) => {
    const send = async (method, path, body) => {
        const { status, text } = await gateway.admin(method, `/api/v1/${path}`, body, PATIENT);
        return { httpStatus: status, text, ...JSON.parse(text) };
    };
    const expectConflict = async (path) => {
        const { httpStatus, text } = await send('PUT', 'route', route('rival', path));
        assert.equal(httpStatus, 400, text);
        assert.match(text, /"route_conflict"/);
    };

    const routes = Array.from({ length: COUNT }, (_, i) => route(`r${i}`, `/r${i}/{id}`));
    const applied = await send('POST', 'apply', { set: 'all', services: [{ name: 'up', urls: ['http://up.invalid'] }], routes });
    assert.equal(applied.httpStatus, 200, applied.text.slice(0, 500));
    assert.equal(applied.data.create, COUNT + 1);
    assert.equal(applied.data.changes.length, COUNT + 1);
    assert.deepEqual(applied.data.changes[0], { action: 'create', resource: 'route', namespace: 'default', name: 'r0' });
    await expectConflict(`/r${COUNT - 1}/{other}`);

    const moved = await send('POST', 'apply', { routes: [route('r1', '/moved')] });
    assert.equal(moved.httpStatus, 200, moved.text);
    await expectConflict('/moved');
    const undone = await send('POST', 'rollback', { undo: moved.data.revision });
    assert.equal(undone.httpStatus, 200, undone.text);
    await expectConflict('/r1/{id}');

    const put = await send('PUT', 'route', { name: 'new', paths: ['/moved'], methods: ['GET'], policies: { respond: { text: 'new' } } });
    assert.equal(put.httpStatus, 201, put.text);
    await until('the new route is served', async () => (await gateway.proxy('/moved')).text === 'new', PATIENT.timeout);

    // These run on a thread. An export that overlaps changes has both routes of one change.
    const pair = (n) => ({ routes: ['r0', 'r999'].map((name) => ({ ...route(name, `/${name}/{id}`), tags: [`v${n}`] })) });
    await send('POST', 'apply', pair(0));
    const abandoned = ['export', 'doctor'].map((path) => gateway.admin('GET', `/api/v1/${path}`, undefined, { timeout: 10 }).catch(() => {}));
    let exported;
    const exporting = send('GET', 'export').then((response) => (exported = response));
    for (let n = 1; exported === undefined; n++) assert.equal((await send('POST', 'apply', pair(n))).httpStatus, 200);
    await Promise.all([exporting, ...abandoned]);
    const [first, last] = ['r0', 'r999'].map((name) => exported.routes.find((r) => r.name === name));
    assert.deepEqual(first.tags, last.tags);
    await send('POST', 'apply', pair('other'));
    const reapplied = await send('POST', 'apply', exported.text);
    assert.deepEqual([reapplied.data.update, reapplied.data.unchanged], [2, COUNT + (exported.namespaces?.length ?? 0)]);
    assert.equal((await send('POST', 'apply', exported.text.slice(0, -1))).code, 'invalid_body');
    assert.equal((await send('GET', 'export?namespace=none')).httpStatus, 404);
    assert.equal((await send('POST', 'route-explain', { url: 'http://localhost/r42/7' })).data.route.name, 'r42');
    await gateway.put('service', { name: 'spare', urls: ['http://up.invalid'] });
    assert.ok((await send('GET', 'doctor')).data.some((f) => f.check === 'service_unused' && f.name === 'spare'));

    const [control] = gateway.children('control');
    process.kill(control.pid, 'SIGKILL');
    await until('another control process runs', () => gateway.children('control').some((c) => c.pid !== control.pid), PATIENT.timeout);
    await until('it is ready', async () => (await gateway.admin('GET', '/readyz').catch(() => ({}))).status === 200, PATIENT.timeout);
    await Promise.all([expectConflict('/moved'), expectConflict('/r999/{id}')]);
}));
